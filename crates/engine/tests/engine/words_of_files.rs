//! A file names a word by comparing a decision with it, and not by having it somewhere in a condition.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

fn asked(task: &str, condition: &str) -> Family {
    let text = format!(
        "start s -> a\nuser a {task} -> x\nxor x -> v [{condition}], pay default
        user v who=vp -> pay\njob pay pays=true -> e\nend e"
    );
    Family::start(&text, IDLE)
}

#[test]
fn a_text_that_is_compared_with_something_else_is_no_word() {
    let mut family = asked("who=mia", "= decision = \"escalate\" or status = \"blocked\"");
    says(&family.caller("complete a user=mia decision=blocked"), "is no decision of this node");
    family.caller("complete a user=mia decision=escalate");
    assert_eq!(family.state(), "v");
}

#[test]
fn a_task_lists_the_words_that_its_people_can_say() {
    for (task, condition, wanted) in [
        ("who=mia", "= decision = \"reject\"", ""),
        ("who=mia", "= decision in (\"up\", \"later\") and unit = \"IT\"", "later up"),
        ("who=mia", "= decisions.a = \"up\"", "up"),
        ("who=mia", "${execution.getVariable('decision') == 'up'}", "up"),
        ("who=mia +words=noted", "= amount > 5", "noted"),
        ("who=mia deadline=PT1H/line/late", "= decision = \"late\"", ""),
        ("who=mia,max +mode=all", "= decision = \"up\"", ""),
    ] {
        let family = asked(task, condition);
        let it = &family.members[0];
        let found = engine::other_words(&it.model, &it.instance, it.open("a").unwrap());
        assert_eq!(found.join(" "), wanted, "{task} {condition}");
    }
}

#[test]
fn the_input_of_a_call_reads_a_refusal_only_if_it_differs_for_it() {
    for (word, wanted) in [("urgent", "rejected a"), ("reject", "c")] {
        let text = format!(
            "start s -> a\nuser a who=mia -> c
            <callActivity id='c'><extensionElements><zeebe:calledElement processId='child'/><zeebe:ioMapping>\
            <zeebe:input target='flag' source='= decision = \"{word}\" and amount > 5'/></zeebe:ioMapping>\
            </extensionElements></callActivity>\nflow c -> e\nend e"
        );
        let mut family = Family::start(&text, IDLE);
        family.caller("complete a user=mia decision=reject");
        says(&family.state(), wanted);
    }
}
