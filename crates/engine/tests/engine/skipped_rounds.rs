//! A skip in a second round does not carry an approval over to another amount.

use crate::computed_values::computes;
use crate::rework_loops::state_after;

/// `a` guards the amount of 100 and is skipped on a condition. Mia's reject leads back to the draft.
fn process(skip: &str, behind: &str) -> String {
    let count = computes("k", "round", "if round = null then 1 else round + 1");
    format!(
        "start s -> d\nuser d who.initiator=true -> k\n{count}\nflow k -> a
        user a who=ann +guarded=amount +autoSkip=={skip} -> {behind}
        user m who=mia -> y\nxor y -> d [= decision = \"reject\"], pay default
        job pay pays=true -> e\nend e"
    )
}

const APPROVED: &str = "complete d user=ines; complete a user=ann";
const REJECTED: &str =
    "complete d user=ines; complete a user=ann; complete m user=mia decision=reject";

#[test]
fn a_skip_of_second_rounds_holds_only_for_the_approved_amount() {
    for skip in ["decisions.a=\"approve\"", "round>1", "(round>1)or(amount<60)"] {
        let process = process(skip, "m");
        for (draft, review, wanted) in
            [("", "", "pay"), (" $amount=9000", "", "a"), ("", " $amount=9000", "a")]
        {
            let acts =
                format!("{REJECTED}; complete d user=ines{draft}; complete m user=mia{review}");
            assert_eq!(state_after(&process, &acts), wanted, "{skip}: {acts}");
            if wanted == "a" {
                assert_eq!(state_after(&process, &format!("{acts}; complete a user=ann")), "pay");
            }
        }
    }
}

#[test]
fn a_skip_that_a_new_request_would_get_holds() {
    let acts = format!("{REJECTED}; complete d user=ines $amount=50; complete m user=mia");
    assert_eq!(state_after(&process("(round>1)or(amount<60)", "m"), &acts), "pay");
}

#[test]
fn lines_do_not_read_the_old_approval_of_a_node_that_the_new_amount_skips() {
    let behind = "g\nxor g -> m [= decisions.a = \"approve\"], cfo default
        user cfo who=cfo +guarded=amount -> m";
    let process = process("amount>=6000", behind);
    for (amount, wanted) in [(9000, "cfo"), (200, "a")] {
        let draft = format!("{REJECTED}; complete d user=ines $amount={amount}");
        assert_eq!(state_after(&process, &draft), wanted);
        let review = format!("{APPROVED}; complete m user=mia $amount={amount}");
        assert_eq!(state_after(&process, &review), wanted);
    }
}

#[test]
fn a_first_task_that_is_skipped_and_maps_its_guarded_value_over_the_limit_is_asked() {
    let task = "<userTask id=\"a\"><extensionElements>\
        <quorate:approval guarded=\"amount\" autoSkip=\"= amount &lt; 200\"><quorate:participant users=\"ann\"/>\
        </quorate:approval><zeebe:ioMapping><zeebe:output source=\"= 500\" target=\"amount\"/></zeebe:ioMapping>\
        </extensionElements></userTask>";
    let process = format!("start s -> a\n{task}\nflow a -> pay\njob pay pays=true -> e\nend e");
    assert_eq!(state_after(&process, "complete a user=ann"), "pay");
}

#[test]
fn a_retract_does_not_go_straight_back_over_a_way_that_was_walked_again() {
    let process = format!(
        "start s -> d\nuser d who=ines -> k\n{}\nflow k -> a\nuser a who=ann -> x
        xor x -> cfo [= total >= 10000], pay default\nuser cfo who=cfo +guarded=amount -> pay
        job pay pays=true -> e\nend e",
        computes("k", "total", "amount * 2")
    );
    let again = "complete d user=ines; return a user=ann to=d resubmit=straight_back; \
        complete d user=ines $amount=103; retract d user=ines; complete d user=ines";
    let acts = format!("{again}; complete a user=ann $amount=9000");
    assert_eq!(state_after(&process, &format!("{acts}; complete a user=ann")), "cfo");
}
