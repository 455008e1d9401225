//! Mappings and field rights change what a task shows and tells. No repeated approval, temporary step or added run gets
//! round that.

use crate::one_account::Family;
use crate::owed_people::{after, says};

const FORM: &str = r#"<extensionElements><fields xmlns="https://quorate.dev/form"><field name="amount" type="number"/><field name="deposit" type="number"/><field name="items" type="table" columns="what, price"/><field name="notes" type="table" columns="what, price"/></fields></extensionElements>"#;
const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";

fn mapping(kind: &str, source: &str, target: &str) -> String {
    format!(
        "<zeebe:ioMapping><zeebe:{kind} source=\"= {source}\" target=\"{target}\"/></zeebe:ioMapping>"
    )
}

fn task(id: &str, rules: &str, more: &str, next: &str) -> String {
    format!(
        "<userTask id=\"{id}\"><extensionElements><quorate:approval {rules}><quorate:participant users=\"ann\"/>\
         </quorate:approval>{more}</extensionElements></userTask>\nflow {id} -> {next}"
    )
}

#[test]
fn a_repeated_approver_is_asked_if_the_earlier_task_may_have_shown_other_values() {
    let hidden = |name: &str| format!("<quorate:field name=\"{name}\" access=\"hidden\"/>");
    for (more, wanted) in [
        (String::new(), "= pay"),
        (mapping("input", "deposit", "label"), "= pay"),
        (hidden("notes.price"), "= pay"),
        (mapping("input", "deposit", "amount"), "= z"),
        (mapping("output", "amount * 9", "amount"), "= z"),
        (hidden("items.price"), "= z"),
    ] {
        let z = task("z", "guarded=\"amount,items\" dedupe=\"all\"", "", "pay");
        let process = format!("{FORM}\nstart s -> q\n{}\n{z}\n{PAY}", task("q", "", &more, "z"));
        says(&after(&process, "start $amount=100 $deposit=5; complete q user=ann"), wanted);
    }
}

#[test]
fn a_repeated_approver_is_asked_about_a_local_variable_unless_both_tasks_share_it() {
    let z = task("z", "guarded=\"sum\" dedupe=\"all\"", "", "pe");
    let scope = |first: &str, inner: &str| {
        format!(
            "<subProcess id=\"p\"><extensionElements>{}</extensionElements>
            start ps -> {first}\n{inner}\n{z}\nend pe\n</subProcess>\nflow p -> pay\n{PAY}",
            mapping("input", "amount", "sum")
        )
    };
    let outside = format!("start s -> q\nuser q who=ann -> b\nuser b -> p\n{}", scope("z", ""));
    says(&after(&outside, "start $amount=100; complete q user=ann; complete b $amount=900"), "= z");
    let inside = format!("start s -> p\n{}", scope("q", "user q who=ann -> z"));
    says(&after(&inside, "start $amount=100; complete q user=ann"), "= pay");
}

#[test]
fn lines_read_the_refusal_of_a_temporary_step_through_the_mappings_of_its_node() {
    let verdict = "<quorate:verdict variable=\"v\"/>".to_owned();
    for (more, refused) in
        [(mapping("output", "decision", "v"), "v = \"reject\""), (verdict, "v = false")]
    {
        for rules in ["onReject=\"line\"", ""] {
            let process = format!(
                "start s -> a\nuser a who=bob -> z\n{}\nxor x -> no [= {refused}], pay default
                end no outcome=no rejected\n{PAY}",
                task("z", rules, &more, "x")
            );
            for (place, own) in [("before", ""), ("after", "complete z user=ann; ")] {
                let acts = format!(
                    "start by=ines; insert {place}=z who=cy user=bob; complete a user=bob; {own}complete z user=cy"
                );
                says(&after(&process, &format!("{acts} decision=reject")), "finished Rejected");
            }
        }
    }
}

#[test]
fn no_run_is_added_for_an_item_that_the_guard_of_its_collection_has_not_seen() {
    let runs = r#"<multiInstanceLoopCharacteristics quorate:collection="= items" quorate:elementVariable="it"/>"#;
    let job = format!("<serviceTask id=\"p\" quorate:jobType=\"pay\">{runs}</serviceTask>");
    let task = format!("<userTask id=\"p\">{runs}</userTask>");
    for (guarded, activity, is_refused) in
        [("items", &job, true), ("amount", &job, false), ("items", &task, false)]
    {
        let process = format!(
            "start s -> a\nuser a who=cfo +guarded={guarded} -> f\nand f -> p, b\nuser b who=bob -> j
            {activity}\nflow p -> j\nand j -> e\nend e"
        );
        let printed =
            after(&process, "start $items=[1]; complete a user=cfo; add-run p item=900 user=bob");
        assert_eq!(printed.contains("a guards its collection"), is_refused, "{printed}");
        assert_eq!(printed.starts_with('!'), is_refused, "{printed}");
    }
}

/// Tom, and then a task whose people send only to an output mapping.
fn with_output(people: &str, guarded: &str, output: &str) -> Family {
    let process = format!(
        "start s -> m\nuser m who=tom -> a\n<userTask id=\"a\"><extensionElements>\
         <quorate:approval mode=\"all\" {guarded}><quorate:participant users=\"{people}\"/></quorate:approval>\
         <zeebe:ioMapping><zeebe:output source=\"= {output}\" target=\"{output}\"/></zeebe:ioMapping>\
         </extensionElements></userTask>\nflow a -> pay\njob pay pays=true -> e\nend e"
    );
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller("complete m user=tom");
    family
}

#[test]
fn a_guard_of_everything_approves_no_value_that_stays_in_its_task() {
    for (output, sent, wanted) in [
        ("note", "$amount=50", "a"),
        ("note", "$amount=50 decision=reject", "rejected a"),
        ("note", "$amount=100 $other=1", "pay"),
        ("amount", "$amount=50", "pay"),
    ] {
        let mut family = with_output("cfo", "guarded=\"*\"", output);
        let printed = family.caller(&format!("complete a user=cfo {sent}"));
        assert_eq!(family.state(), wanted, "{output}: {sent}");
        assert_eq!(printed.contains("FIELD_NOT_ALLOWED"), wanted == "a", "{printed}");
    }
}

#[test]
fn a_vote_is_not_kept_without_what_it_has_sent() {
    for (guarded, output, wanted) in
        [("guarded=\"*\"", "amount", "a"), ("", "amount", "a"), ("", "note", "pay")]
    {
        let mut family = with_output("cfo,fin", guarded, output);
        family.caller(
            "complete a user=cfo $amount=50; return a user=fin to=m resubmit=straight_back",
        );
        family.caller("complete m user=tom; complete a user=fin");
        assert_eq!(family.state(), wanted, "{guarded}, {output}");
    }
}
