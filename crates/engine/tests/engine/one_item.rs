//! What people do about one item or one payment does not count for another.

use crate::one_account::Family;

/// Tom and Uma each check their item at `m`, and then the CFO decides it.
fn items(cfo: &str) -> Family {
    let process = format!(
        "start s -> p\nsub p -> e {{\n<multiInstanceLoopCharacteristics \
         quorate:collection=\"= items\" quorate:elementVariable=\"it\"/>\nstart ps -> m\n\
         user m who==it -> a\nuser a who=cfo {cfo} -> pay\njob pay pays=true -> pe\nend pe\n}}\nend e"
    );
    let mut family = Family::of(&process, "start s -> e\nend e");
    family.caller("start by=ines $items=[\"tom\",\"uma\"]");
    family
}

/// Who has open work, in the order in which it was given.
pub(crate) fn holders(family: &Family) -> Vec<&str> {
    let instance = &family.members[0].instance;
    let tasks = instance.activities().keys().filter_map(|it| instance.task(*it));
    tasks.flat_map(|it| it.open_items()).filter_map(|it| it.1.owner()).collect()
}

#[test]
fn a_temporary_step_waits_for_the_run_of_its_author() {
    let mut family = items("");
    family.caller("insert before=a who=law user=tom; complete #16 user=uma");
    assert_eq!(holders(&family), ["tom", "cfo"]);
    family.caller("complete a user=cfo; complete m user=tom");
    assert_eq!(holders(&family), ["law"]);
    family.caller("complete a user=law; complete a user=cfo");
    assert_eq!(family.members[0].nodes(), ["pay"]);
    assert!(family.members[0].instance.incidents().is_empty());
}

#[test]
fn a_temporary_step_comes_again_in_the_run_that_it_has_rejected() {
    let mut family = items("+onReject=m");
    family
        .caller("insert before=a who=law user=root groups=admin reason=so; complete #11 user=tom");
    family.caller("complete a user=law decision=reject; complete #16 user=uma");
    assert_eq!(holders(&family), ["tom", "cfo"]);
    family.caller("complete m user=tom");
    assert_eq!(holders(&family), ["cfo", "law"]);
}

#[test]
fn the_approval_of_one_item_does_not_pass_a_guard_of_the_list() {
    let process = "start s -> p\nsub p -> z {\n<multiInstanceLoopCharacteristics \
        quorate:collection=\"= items\" quorate:elementVariable=\"it\"/>\nstart ps -> x\n\
        xor x -> a [= it > 1000], pe default\nuser a who=cfo +guarded=it -> pe\nend pe\n}\n\
        user z who=cfo +dedupe=all +guarded=items -> pay\njob pay -> e\nend e";
    let mut family = Family::of(process, "start s -> e\nend e");
    family.caller("start by=ines $items=[5000,100]; complete a user=cfo");
    assert_eq!(family.state(), "z");
}

#[test]
fn a_payment_uses_an_approval_up() {
    for (pays, wanted) in [("pays=true", "f"), ("", "pay")] {
        let process = format!(
            "start s -> m\nuser m who=tom -> f\nuser f who=fay +dedupe=all -> pay\n\
             job pay {pays} -> x\nxor x -> m [= amount > 0], e default\nend e"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller(
            "complete m user=tom; complete f user=fay; complete-job pay; complete m user=tom",
        );
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn whoever_has_returned_the_request_is_asked_again() {
    let process = "start s -> a\nuser a who=tom -> m\nuser m who=clerk -> b\n\
                   user b who=tom +dedupe=all field=receipt:required -> pay\njob pay -> e\nend e";
    let mut family = Family::start(process, "start s -> e\nend e");
    family.caller("complete a user=tom; complete m user=clerk; return b user=tom to=m");
    family.caller("complete m user=clerk $receipt=1");
    assert_eq!(holders(&family), ["tom"]);
}

#[test]
fn whoever_pays_changes_no_copy_of_what_was_approved() {
    let runs = "<multiInstanceLoopCharacteristics quorate:collection=\"= lines\" quorate:elementVariable=\"due\"/>";
    let mapped = "<extensionElements><zeebe:ioMapping><zeebe:input source=\"=lines[1]\" target=\"due\"/>\
                  </zeebe:ioMapping></extensionElements>";
    for copy in [runs, mapped] {
        let process = format!(
            "start s -> a\nuser a who=cfo +guarded=lines -> p\n<userTask id=\"p\" quorate:assignee=\"bob\" \
             quorate:pays=\"true\">{copy}</userTask>\nflow p -> e\nend e"
        );
        let mut family = Family::of(&process, "start s -> e\nend e");
        let printed = family
            .caller("start by=ines $lines=[1]; complete a user=cfo; complete p user=bob $due=900");
        assert!(printed.starts_with("! FIELD_NOT_ALLOWED"), "{printed}");
        family.caller("complete p user=bob $due=1");
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn nobody_changes_an_item_of_a_guarded_list_that_says_who_is_asked() {
    for (review, is_refused) in [
        ("xor x -> a [= item > 10], pe default\nuser a who=cfo +guarded=items -> pe", true),
        ("user x who.users==if~item>10~then~\"cfo\"~else~\"bob\" +guarded=items -> pe", true),
        ("user x who=cfo +guarded=items -> pe", false),
        ("xor x -> a [= item > 10], pe default\nuser a who=cfo -> pe", false),
    ] {
        let process = format!(
            "start s -> p\nsub p -> pay {{\n<multiInstanceLoopCharacteristics quorate:collection=\"= items\" \
             quorate:elementVariable=\"item\"/>\nstart ps -> b\nuser b who=bob -> x\n{review}\nend pe\n}}
             job pay pays=true -> e\nend e"
        );
        let mut family = Family::of(&process, "start s -> e\nend e");
        let printed = family.caller("start by=ines $items=[5000]; complete b user=bob $item=5");
        assert_eq!(printed.contains("says who is asked"), is_refused, "{review}: {printed}");
    }
}

#[test]
fn a_member_of_an_item_that_chooses_nobody_can_change() {
    let process = "start s -> p\nsub p -> e {\n<multiInstanceLoopCharacteristics quorate:collection=\"= items\" \
        quorate:elementVariable=\"item\"/>\nstart ps -> b\nuser b who=bob -> a
        user a who.users==item.owner +guarded=items -> pe\nend pe\n}\nend e";
    for (sent, wanted) in [(r#"{"owner":"ann","note":1}"#, "a"), (r#"{"owner":"bob"}"#, "b")] {
        let mut family = Family::of(process, "start s -> e\nend e");
        family.caller(&format!(
            r#"start by=ines $items=[{{"owner":"ann"}}]; complete b user=bob $item={sent}"#
        ));
        assert_eq!(family.state(), wanted);
    }
}
