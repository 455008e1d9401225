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

const COPY: &str =
    "<zeebe:ioMapping><zeebe:input source=\"= decision\" target=\"said\"/></zeebe:ioMapping>";
const BY_COPY: &str = "xor x -> v [= said = \"escalate\"], pay default";

#[test]
fn a_copy_of_the_variable_hides_no_word() {
    let inside = |first: &str| {
        format!(
            "sub p -> z {{\n<extensionElements>{COPY}</extensionElements>\nstart ps -> {first}\n{BY_COPY}\n{REST}\n}}\nend z"
        )
    };
    let by_bob = "b\nuser b who=bob -> x";
    for (reader, acts) in [
        (inside("x"), ""),
        (inside(by_bob), "; complete b user=bob"),
        (format!("{}\n{BY_COPY}\n{REST}", script("p", "said", "decision", "x")), ""),
        (
            format!("{}\n{BY_COPY}\n{REST}", script("p", "said", "decision", by_bob)),
            "; complete b user=bob",
        ),
    ] {
        for (word, answer, is_hidden) in [
            ("escalate", "$decision=clear", true),
            ("escalate", "$decision=escalate", false),
            ("escalate", "$note=1", false),
            ("approve", "$decision=clear", false),
        ] {
            let mut family =
                Family::start(&format!("start s -> a\n{MIA} -> k\njob k -> p\n{reader}"), IDLE);
            family.members[0].may_stop = is_hidden;
            family.caller(&format!(
                "complete a user=mia decision={word}; complete-job k {answer}{acts}"
            ));
            assert_eq!(family.state().contains(HIDDEN), is_hidden, "{reader}: {word} {answer}");
            if word == "escalate" && !is_hidden {
                family.caller("complete v user=vp; complete-job pay $decision=paid");
                says(&family.state(), "completed");
            }
        }
    }
}

#[test]
fn a_call_does_not_get_the_variable_in_the_place_of_a_word_that_it_asks_for() {
    let caller = format!(
        "start s -> a\n{MIA} -> k\njob k -> c\n<callActivity id=\"c\"><extensionElements>\
        <zeebe:calledElement processId=\"child\"/>{COPY}</extensionElements></callActivity>\nflow c -> e\nend e"
    );
    let asking = format!("start s -> x\n{BY_COPY}\n{REST}");
    for (called, answer, is_hidden) in [
        (asking.as_str(), "$decision=clear", true),
        (&asking, "$note=1", false),
        (IDLE, "$decision=clear", false),
    ] {
        let mut family = Family::start(&caller, called);
        family.members[0].may_stop = is_hidden;
        family.caller(&format!("complete a user=mia decision=escalate; complete-job k {answer}"));
        assert_eq!(family.state().contains(HIDDEN), is_hidden, "{called}: {answer}");
        assert_eq!(family.members.len() == 1, is_hidden);
    }
}
