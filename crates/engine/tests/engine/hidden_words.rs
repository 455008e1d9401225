//! A variable `decision` takes the place of no word that still has its way to go.

use crate::derived_values::IDLE;
use crate::guarded_results::script;
use crate::one_account::Family;
use crate::owed_people::says;

const MIA: &str = "user a who=mia +guarded=amount +words=escalate";
const LINES: &str = "xor x -> v [= decision = \"escalate\"], pay default";
const REST: &str = "user v who=vp +guarded=amount -> pay\njob pay pays=true -> e\nend e";
const HIDDEN: &str = "has said `escalate`, but";

#[test]
fn a_worker_does_not_take_an_escalation_back() {
    let by_script =
        script("x", "up", "decision = \"escalate\"", "y") + "\nxor y -> v [= up], pay default";
    for lines in [LINES, &by_script] {
        for (word, answer, wanted) in [
            ("escalate", "$decision=clear", HIDDEN),
            ("escalate", "$decision=null", HIDDEN),
            ("escalate", "$decision=escalate", "v"),
            ("escalate", "$note=1", "v"),
            ("approve", "$decision=clear", "pay"),
        ] {
            let text = format!("start s -> a\n{MIA} -> k\njob k -> x\n{lines}\n{REST}");
            let mut family = Family::start(&text, IDLE);
            family.members[0].may_stop = wanted == HIDDEN;
            family.caller(&format!("complete a user=mia decision={word}; complete-job k {answer}"));
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn resolving_takes_the_line_of_the_word() {
    let text = format!("start s -> a\n{MIA} -> k\njob k -> x\n{LINES}\n{REST}");
    let mut family = Family::start(&text, IDLE);
    family.members[0].may_stop = true;
    family.caller("complete a user=mia decision=escalate; complete-job k $decision=clear");
    family.caller(&format!("resolve #{}; complete v user=vp", family.incident()));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_word_that_lines_have_read_leaves_the_variable_free() {
    let text = format!(
        "start s -> a\n{MIA} -> w\nxor w -> k [= decision = \"escalate\"], pay default
        job k -> x\nxor x -> pay [= decision = \"clear\"], v default\n{REST}"
    );
    let mut family = Family::start(&text, IDLE);
    family.caller("complete a user=mia decision=escalate; complete-job k $decision=clear");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_call_without_people_hides_no_word() {
    let caller = format!("start s -> a\n{MIA} -> c\nCALL\nflow c -> x\n{LINES}\n{REST}");
    for (answer, wanted) in [("$decision=clear", HIDDEN), ("$note=1", "v")] {
        let mut family = Family::start(&caller, "start s -> k\njob k -> e\nend e");
        family.members[0].may_stop = wanted == HIDDEN;
        family.caller("complete a user=mia decision=escalate");
        family.child(&format!("complete-job k {answer}"));
        says(&family.state(), wanted);
    }
}

#[test]
fn the_word_of_a_called_process_is_not_hidden_there_or_in_its_caller() {
    let caller = format!("start s -> c\nCALL\nflow c -> k\njob k -> x\n{LINES}\n{REST}");
    let called = format!("start s -> a\n{MIA} -> k\njob k -> e\nend e");
    for at in [0, 1] {
        let mut family = Family::start(&caller, &called);
        family.members.iter_mut().for_each(|it| it.may_stop = true);
        family.child("complete a user=mia decision=escalate");
        if at == 0 {
            family.child("complete-job k");
        }
        says(&family.run(at, "complete-job k $decision=clear"), HIDDEN);
    }
}
