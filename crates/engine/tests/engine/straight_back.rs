//! Going straight back saves people a second decision. It never gives another result than the whole way would.

use crate::derived_values::IDLE;
use crate::one_account::Family;

const PAY: &str = "job pay -> e\nend e";

#[test]
fn the_task_that_has_returned_goes_to_those_whom_the_file_names_now() {
    let process = format!(
        "start s -> a\nuser a assignee=mia -> v
        user v assignee==if~amount>5000~then~\"cfo\"~else~\"lea\" -> pay\n{PAY}"
    );
    let back = "return v user=lea to=a resubmit=straight_back";
    for (acts, named, other) in [
        (format!("{back}; complete a user=mia $amount=90000"), "cfo", "lea"),
        (format!("{back} $amount=90000; complete a user=mia"), "cfo", "lea"),
        (format!("{back}; set $amount=90000; complete a user=mia"), "cfo", "lea"),
        (format!("{back}; complete a user=mia $amount=200"), "lea", "cfo"),
    ] {
        let mut family = Family::start(&process, IDLE);
        let printed = family.caller(&format!("complete a user=mia; {acts}"));
        assert_eq!(printed.contains("STRAIGHT_BACK_NOT_POSSIBLE"), named == "cfo", "{printed}");
        assert!(family.caller(&format!("complete v user={other}")).starts_with('!'), "{acts}");
        family.caller(&format!("complete v user={named}"));
        assert_eq!(family.state(), "pay", "{acts}");
    }
}

#[test]
fn a_second_refusal_takes_the_line_that_the_first_has_taken() {
    let process = format!(
        "start s -> a\nuser a assignee=mia -> x\nxor x -> d [= decision = \"reject\"], f default
        user d assignee=dir -> f\nuser f assignee=fin -> pay\n{PAY}"
    );
    for back in ["return d user=dir", "complete d user=dir; return f user=fin"] {
        let mut family = Family::start(&process, IDLE);
        let refuses = "complete a user=mia decision=reject";
        family.caller(&format!("{refuses}; {back} to=a resubmit=straight_back; {refuses}"));
        assert_eq!(family.state(), "d", "{back}");
    }
}
