//! Who may export and import whole instances, and what the audit keeps of that.

use super::*;

fn export(caller: &Caller) -> Result<String, Error> {
    let (mut text, mut cursor) = (String::new(), Value::Null);
    loop {
        let mut page = caller.call("ExportLines", json!({"cursor": cursor}))?;
        let lines = page["lines"].as_array().unwrap().iter();
        text.extend(lines.flat_map(|it| [super::text(it), "\n"]));
        cursor = page["next_cursor"].take();
        if cursor.is_null() {
            return Ok(text);
        }
    }
}

#[test]
fn only_administrators_of_a_whole_tenant_move_its_instances() {
    let site = Site::start(1, "[tenants.b.access]\nroot_token_file = '@/b'");
    site.root().deploy(&raise("raise")).unwrap();
    let (instance, _) = ask_for_raise(&site.root(), "raise");
    let lines = export(&site.caller("ada", "administer")).unwrap();
    assert!(lines.contains(CANARY), "an administrator sees every field");
    let import = json!({"content": lines, "source": "moved"});
    for rights in ["see deploy manage-people", "administer:raise deploy manage-people"] {
        let caller = site.caller("eve", rights);
        assert_eq!(export(&caller).unwrap_err().code, "NOT_AUTHORIZED", "{rights}");
        assert_eq!(caller.code("ImportLines", import.clone()), "NOT_AUTHORIZED", "{rights}");
    }
    for rights in ["administer deploy", "administer manage-people"] {
        let caller = site.caller("ada", rights);
        assert_eq!(caller.code("ImportLines", import.clone()), "NOT_AUTHORIZED", "{rights}");
    }
    site.caller("ada", "administer deploy manage-people").good("ImportLines", import.clone());
    let audit = site.audit();
    for entry in ["ada ExportLines OK", "ada ImportLines OK", "eve ImportLines NOT_AUTHORIZED"] {
        assert!(audit.iter().any(|it| it == entry), "{entry}: {audit:?}");
    }

    let message = json!({"type": "message", "number": 1, "name": "paid", "correlation_key": "b1"});
    let message = json!({"content": message.to_string(), "source": "moved"});
    assert_eq!(
        site.caller("ada", "administer").code("ImportLines", message.clone()),
        "NOT_AUTHORIZED"
    );
    site.caller("ada", "administer publish").good("ImportLines", message);

    let other = site.at(1, &root_token("b"));
    wait_for("the other tenant serves", || other.call("ListDefinitions", json!({})).is_ok());
    assert!(!export(&other).unwrap().contains("raise"));
    other.good("ImportLines", import);
    let find = json!({"id": instance, "source": "moved"});
    assert_eq!(other.good("FindImported", find.clone())["instances"][0]["instance_key"], instance);
    assert_eq!(site.root().good("FindImported", find)["instances"], json!([]));
}
