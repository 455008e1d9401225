//! What belongs to the request of the initiator: `onSelf="skip"` speaks for no more, and `guarded="*"` for no less.

use crate::one_account::Family;
use crate::unread_answers::ASKS;

const PAY: &str = "job pay pays=true -> e\nend e";
const OWN: &str = "user a who=ines +onSelf=skip +guarded=amount";

fn started(process: &str) -> Family {
    let mut family = Family::of(&format!("{process}\n{PAY}"), ASKS);
    family.caller("person boss; person bob; person ines leader=boss; start by=ines $amount=100");
    family
}

#[test]
fn her_manager_decides_about_a_value_that_another_person_has_changed() {
    for process in [
        format!("start s -> a\n{OWN} -> b\nuser b who=bob -> pay"),
        format!("start s -> b\nuser b who=bob -> a\n{OWN} -> pay"),
    ] {
        for sent in ["$amount=100", "$note=1"] {
            let mut family = started(&process);
            family.caller(&format!("complete b user=bob {sent}"));
            assert_eq!(family.state(), "pay", "{sent}");
        }
        let mut family = started(&process);
        family.caller("complete b user=bob $amount=9000");
        assert_eq!(family.state(), "a");
        assert!(family.caller("complete a user=ines").starts_with('!'));
        family.caller("complete a user=boss");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn one_of_two_who_sign_does_not_raise_the_amount_alone() {
    let mut family =
        started("start s -> a\nuser a who=ines,bob +mode=all +onSelf=skip +guarded=amount -> pay");
    family.caller("complete a user=bob $amount=9000");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=bob; complete a user=boss");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_value_to_which_she_has_agreed_is_hers() {
    let process = format!(
        "start s -> b\nuser b who=bob -> c\nuser c assignee=$INITIATOR +onReject=line -> a\n{OWN} -> pay"
    );
    for (word, wanted) in [("approve", "pay"), ("reject", "a")] {
        let mut family = started(&process);
        family.caller(&format!(
            "complete b user=bob $amount=900; complete c user=ines decision={word}"
        ));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_star_guards_what_she_first_enters_in_a_rework() {
    let process = "start s -> a\nuser a who=boss +guarded=* -> b\nuser b who=bob -> x
        xor x -> fix [= decision = \"reject\"], last default\nuser fix assignee=$INITIATOR -> b
        user last assignee=$INITIATOR -> pay";
    let refused = "complete a user=boss; complete b user=bob decision=reject";
    let mut family = started(process);
    family.caller(&format!("{refused}; complete fix user=ines $extra=900"));
    assert_eq!(family.state(), "a");

    let mut family = started(process);
    family.caller(&format!(
        "{refused}; complete fix user=ines; complete b user=bob; complete last user=ines $receipt=7"
    ));
    assert_eq!(family.state(), "pay");
}
