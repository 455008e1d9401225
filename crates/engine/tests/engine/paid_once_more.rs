//! No event and no step back within a task leads to a second payment.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::PAID;

fn start(process: &str) -> Family {
    let mut family = Family::start(
        &format!("start s -> a\nuser a who=ann -> pay\n{process}\nend e outcome=paid"),
        IDLE,
    );
    family.members[0].may_stop = true;
    family.caller("complete a user=ann");
    family
}

#[test]
fn an_event_sub_process_does_not_pay_what_its_flow_has_paid() {
    let mut family = start(
        "job pay pays=true -> u\nuser u who=bob -> e
        sub late event {\nstart t duration=PT1H -> hand\nuser hand who=tom pays=true -> le\nend le outcome=paid\n}",
    );
    family.caller("complete-job pay; wait 3600000");
    says(&family.state(), PAID);
}

#[test]
fn the_vote_of_one_of_two_cashiers_does_not_open_again() {
    let mut family = start("user pay who=tom,tim +mode=all +order=sequential pays=true -> e");
    family.caller("complete pay user=tom");
    says(&family.caller("retract pay user=tom"), "RETRACT_NOT_POSSIBLE");
    says(&family.caller("return pay user=tim to=signer"), "RETURN_TARGET_NOT_ALLOWED");
    let it = family.member(0);
    let task = *it.instance.activities().keys().next().unwrap();
    assert_eq!(engine::returnable(&it.model, &it.instance, task).unwrap().signer, None);
}

#[test]
fn of_two_open_calls_only_one_pays_whichever_is_quicker() {
    for (first, second) in [(1, 2), (2, 1)] {
        let mut family = Family::start(
            "start s -> a\nuser a who=cfo -> c\nboundary t on=a duration=PT1H keep -> b\nuser b who=boss -> c
            CALL\nflow c -> e\nend e",
            "start s -> u\nuser u who=tom -> p\njob p pays=true -> e\nend e",
        );
        family.caller("wait 3600000; complete b user=boss; complete a user=cfo");
        family.members[second].may_stop = true;
        says(&family.run(first, "complete u user=tom"), "offer jobs p");
        says(&family.run(second, "complete u user=tom"), PAID);
    }
}
