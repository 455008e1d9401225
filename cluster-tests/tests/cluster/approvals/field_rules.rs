//! Fields that do not always appear, rights to the columns of a table, and checks that read a result.

use cluster_tests::models::Draft;
use cluster_tests::rest::Answer;
use serde_json::{Value, json};

use super::case::*;
use super::fields::{invalid, set, start, with_form};

const ADVANCE: &str = r#"
  <field name="rest" type="number" calculate="= if share = null then 100 else 100 - share"/>
  <field name="bank" type="text" later="true" show="= share &gt; 20"/>
  <field name="payment" type="choice" options="delivery, advance"/>
  <field name="share" type="percent" required="true" show='= payment = "advance"' check="= share &lt;= 50"/>"#;
const ITEMS: &str = r#"
  <field name="items" type="table">
    <field name="item" type="text"/><field name="units" type="number" check="= units &gt; 0"/>
    <field name="price" type="money" check="= price &gt; 0"/>
    <field name="total" type="money" calculate="= units * price"/>
    <field name="account" type="text" later="true"/>
  </field>"#;

fn rights(all: &[(&str, &str)]) -> String {
    let one = |(name, access): &(&str, &str)| {
        format!(r#"<quorate:field name="{name}" access="{access}"/>"#)
    };
    all.iter().map(one).collect()
}

/// ann, then carl if more than 20 percent are paid in advance.
fn advance(id: &str) -> Draft {
    with_form(id, ADVANCE, "")
        .node(&person("n1", "ann", &rights(&[("bank", "required")])))
        .node(&person("n3", "carl", ""))
        .choice("x", "done")
        .end("done")
        .path("start -> n1 -> x")
        .line_if("x", "n3", "share > 20")
        .path("n3 -> done")
}

/// ann with these rights, then bob with all.
fn table(id: &str, fields: &str, of_ann: &[(&str, &str)]) -> Draft {
    with_form(id, fields, "")
        .node(&person("n1", "ann", &rights(of_ann)))
        .node(&person("n2", "bob", ""))
        .end("done")
        .path("start -> n1 -> n2 -> done")
}

fn two_rows() -> Value {
    json!({ "items": [{ "item": "pen", "units": 1, "price": 2 }, { "item": "ink", "units": 3, "price": 5 }] })
}

fn complete(case: &Case, variables: Value) -> Answer {
    case.work("n1", "ann", "complete", json!({ "variables": variables }))
}

fn preview(case: &Case, variables: Value) -> Value {
    let path = format!("/v1/instances/{}/preview", case.instance);
    good(post(&path, &json!({ "node": "n1", "variables": variables })))
}

fn task(case: &Case) -> Value {
    good(get(&format!("/v1/tasks/{}", case.key("n1", "ann"))))
}

#[test]
fn a_field_that_does_not_appear_is_not_required_not_checked_and_not_kept() {
    let id = "show-start";
    good(deploy(&advance(id)));
    assert_eq!(invalid(start(id, json!({ "payment": "advance" }))), ["share required"]);
    assert_eq!(invalid(start(id, json!({ "payment": "advance", "share": 90 }))), ["share check"]);
    let absent = |variables| {
        good(post("/v1/preview", &json!({ "definition_key": id, "variables": variables })))["absent"].take()
    };
    assert_eq!(absent(json!({ "share": 30 })), json!(["bank", "share"]));
    assert_eq!(absent(json!({ "payment": "advance", "share": 30 })), json!([]));
    for stale in [json!(90), json!("no number")] {
        let case = Case::of(id, json!({ "payment": "delivery", "share": stale }));
        assert_eq!(
            [&case.variables()["share"], &case.variables()["rest"]],
            [&Value::Null, &json!(100)]
        );
        assert_eq!(task(&case)["absent"], json!(["bank", "share"]));
        assert_eq!(invalid(complete(&case, json!({ "payment": "advance" }))), ["share required"]);
        case.approve("n1", "ann");
        assert_eq!(case.open(), [""; 0]);
    }
}

#[test]
fn a_field_that_stops_appearing_decides_nothing() {
    let paid = json!({ "payment": "advance", "share": 30 });
    let case = Case::start_with(&advance("show-change"), paid.clone());
    assert_eq!(refused(&complete(&case, json!({}))), "FIELD_REQUIRED");
    assert_eq!(preview(&case, json!({ "share": 10 }))["absent"], json!(["bank"]));
    good(complete(&case, json!({ "payment": "delivery", "bank": "stale" })));
    assert_eq!(case.open(), [""; 0]);

    let case = Case::of("show-change", paid);
    good(complete(&case, json!({ "bank": "ours" })));
    assert_eq!(case.open(), ["n3:carl"]);
    good(set(&case, json!({ "payment": "delivery" })));
    assert_eq!(
        case.variables(),
        json!({ "payment": "delivery", "share": null, "bank": null, "rest": 100 })
    );
}

#[test]
fn hidden_cells_stay_with_their_rows() {
    let draft = table("columns-hidden", ITEMS, &[("items.price, items.total", "hidden")]);
    let case = Case::start_with(&draft, two_rows());
    assert_eq!(task(&case)["variables"]["items"][1], json!({ "item": "ink", "units": 3 }));
    for wrong in [
        json!([{ "price": 2 }, {}]),
        json!([{ "total": 2 }, {}]),
        json!([{ "item": "ink" }]),
        Value::Null,
    ] {
        assert_eq!(refused(&complete(&case, json!({ "items": wrong }))), "FIELD_NOT_ALLOWED");
    }
    assert_eq!(
        invalid(complete(&case, json!({ "items": [null, { "units": 0 }] }))),
        ["items.0.units check"]
    );
    let rows = json!({ "items": [null, { "units": 4 }, { "item": "pad" }] });
    let shown = json!([{ "item": "ink", "units": 4 }, { "item": "pad" }]);
    assert_eq!(preview(&case, rows.clone())["variables"]["items"], shown);
    let form = json!({ "user": "ann", "variables": rows });
    let form = good(post(&format!("/v1/tasks/{}/form", case.key("n1", "ann")), &form));
    assert!(text(&form["text"]).contains(&shown.to_string()), "{form}");
    let signature =
        json!({ "kind": "picture", "reference": "seal:1", "form_sha256": form["sha256"] });
    good(case.work("n1", "ann", "complete", json!({ "variables": rows, "signature": signature })));
    assert_eq!(
        case.variables()["items"],
        json!([{ "item": "ink", "units": 4, "price": 5, "total": 20 }, { "item": "pad", "total": null }])
    );
}

#[test]
fn rows_that_may_have_moved_need_a_version_and_leave_the_draft() {
    let draft = table("columns-stale", ITEMS, &[("items.price, items.total", "hidden")]);
    let case = Case::start_with(&draft, two_rows());
    let typed = json!({ "items": [null, { "units": 4 }], "note": "kept" });
    good(case.work("n1", "ann", "draft", json!({ "variables": typed })));
    let own = || good(get(&format!("/v1/tasks/{}?user=ann", case.key("n1", "ann"))));
    assert_eq!(own()["draft"]["variables"], typed);
    let rows = two_rows()["items"].take();
    good(set(&case, json!({ "items": [rows[1], rows[0]] })));
    assert_eq!(own()["draft"]["variables"], json!({ "note": "kept" }));
    assert_eq!(refused(&complete(&case, typed.clone())), "VERSION_CONFLICT");
    let back = json!({ "to": "initiator", "reason": "r", "variables": typed });
    assert_eq!(refused(&case.work("n1", "ann", "return", back)), "VERSION_CONFLICT");
    let read = json!({ "variables": typed, "expected_version": case.version() });
    good(case.work("n1", "ann", "complete", read));
    assert_eq!(
        case.variables()["items"],
        json!([{ "item": "pen", "units": 4, "price": 2, "total": 8 }])
    );

    let case = Case::of("columns-stale", two_rows());
    good(set(&case, json!({ "items": [rows[1]] })));
    good(complete(&case, json!({ "items": task(&case)["variables"]["items"] })));
    assert_eq!(case.variables()["items"][0]["price"], 5);
}

#[test]
fn one_column_of_a_table_that_is_only_read_can_be_required() {
    let draft = table("columns-fixed", ITEMS, &[("items.account", "required"), ("*", "read")]);
    let case = Case::start_with(&draft, two_rows());
    let send = |rows: Value| complete(&case, json!({ "items": rows }));
    assert_eq!(send(json!([{ "account": "a" }, {}])).json["missing"], json!(["items.1.account"]));
    for wrong in [json!([{}, {}, {}]), json!([null, {}]), json!([{ "units": 9 }, {}])] {
        assert_eq!(refused(&send(wrong)), "FIELD_NOT_ALLOWED");
    }
    good(send(json!([{ "account": "a", "units": 1 }, { "account": "b" }])));
    let second = json!({ "item": "ink", "units": 3, "price": 5, "total": 15, "account": "b" });
    assert_eq!(case.variables()["items"][1], second);
}

#[test]
fn a_deployment_refuses_rights_and_conditions_that_could_not_hold() {
    let rules = |fields: &str, of_ann: &[(&str, &str)]| {
        each(&deploy(&table("columns-wrong", fields, of_ann)).json["findings"], "rule").join(" ")
    };
    assert_eq!(rules(ITEMS, &[("items.prize", "hidden")]), "form-column-invalid");
    assert_eq!(rules(ITEMS, &[("items", "hidden"), ("items.item", "read")]), "form-column-invalid");
    for fields in [ITEMS, r#"<field name="goods" type="text"/>"#] {
        assert_eq!(rules(fields, &[("goods.price", "hidden")]), "form-column-invalid");
    }
    let hiding = person("n1", "ann", &rights(&[("items.price", "hidden")]));
    let formless =
        Draft::new("columns-formless").node(&hiding).end("done").path("start -> n1 -> done");
    assert_eq!(each(&deploy(&formless).json["findings"], "rule").join(" "), "form-column-invalid");
    let telling = ITEMS.replace("units &gt; 0", "units * price &lt; 100");
    assert_eq!(rules(&telling, &[("items.price", "hidden")]), "form-check-hidden");
    assert_eq!(rules(&telling, &[("items.price", "hidden"), ("items.units", "read")]), "");
    assert_eq!(rules(r#"<field name="a" type="yesno" show="= a"/>"#, &[]), "form-circle");
    assert_eq!(rules(r#"<field name="a" type="yesno" show="= b"/>"#, &[]), "form-reads-unknown");
}

#[test]
fn a_check_reads_the_result_of_an_earlier_step() {
    let fields = r#"<field name="limit" type="number" later="true"/>
      <field name="share" type="number" later="true" check="= share &lt;= limit"/>"#;
    let draft = with_form("check-result", fields, "")
        .expression("look", "= 10", "limit")
        .node(&person("n1", "ann", &rights(&[("limit", "read")])))
        .end("done");
    let case = Case::start(&draft.path("start -> look -> n1 -> done"));
    assert_eq!(invalid(complete(&case, json!({ "share": 11 }))), ["share check"]);
    good(complete(&case, json!({ "share": 10 })));
}
