//! A new submit, and what workers answer behind it, reach the branches that a return has kept, and cross calls.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const ABROAD: &str = "xor x -> f [= abroad = true], z default\nuser f who=cfo +guarded=amount -> z";

fn start(caller: &str, called: &str) -> Family {
    let mut family = Family::of(&caller.replace("CALL", CALL), called);
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=100 $abroad=false $owner=ann $owners=[\"ann\"]");
    family
}

const CALL: &str = "<callActivity id='x'><extensionElements><zeebe:calledElement processId='child'/>\
    </extensionElements></callActivity>\nflow x";

/// The draft and the steps `before` lead to a fork. Law can return from one branch, and keeps the other, from `x` to `z`.
fn forked(before: &str, kept: &str, called: &str) -> Family {
    let mut family = start(
        &format!(
            "start s -> d\nuser d who.initiator=true -> {before}\nand k -> x, l\n{kept}\nxor z -> j
            user l who=law +guarded=amount back.outOfParallel=true back.siblings=keep -> j\nand j -> pay\n{PAY}"
        ),
        called,
    );
    family.caller("complete d user=ines");
    family
}

#[test]
fn a_kept_branch_rests_on_no_old_answer_of_a_worker() {
    let called = format!("start s -> x\n{ABROAD}\nend z");
    let refuses = "xor x -> no [= abroad], z default\nend no outcome=no rejected terminate";
    for kept in [ABROAD, "CALL -> z", refuses] {
        for (answer, wanted) in [("true", "still rests on the old abroad"), ("false", "pay")] {
            let mut family = forked("b\njob b -> k", kept, &called);
            family.caller("complete-job b $abroad=false; return l user=law to=initiator");
            family.caller(&format!("complete d user=ines; complete-job b $abroad={answer}"));
            family.caller("complete l user=law");
            assert!(family.state().contains(wanted), "{kept}: {}", family.state());
        }
    }
}

#[test]
fn a_new_submit_reaches_the_choices_and_the_star_of_a_kept_call() {
    for (inner, change) in [
        (format!("user m who=ann +guarded=amount -> x\n{ABROAD}"), "$abroad=true"),
        ("user m who==owner +guarded=amount -> z".to_owned(), "$owner=bob"),
        ("user m who=ann +guarded=* -> z".to_owned(), "$fee=9000"),
    ] {
        for (change, wanted) in [(change, "x, j"), ("", "pay")] {
            let mut family = forked("k", "CALL -> z", &format!("start s -> m\n{inner}\nend z"));
            family.child("complete m user=ann");
            family
                .caller(&format!("return l user=law to=initiator; complete d user=ines {change}"));
            family.caller("complete l user=law");
            assert_eq!(family.state(), wanted, "{inner}");
        }
    }
}

#[test]
fn kept_runs_follow_a_new_list() {
    let runs = "sub x -> z {\n<multiInstanceLoopCharacteristics camunda:collection='owners' camunda:elementVariable='it'/>
        start xs -> m\nuser m who==it +guarded=amount -> xe\nend xe\n}";
    for (change, is_paid) in [("$owners=[\"ann\",\"bob\"]", false), ("$note=x", true)] {
        let mut family = forked("k", runs, IDLE);
        family.caller("complete m user=ann; return l user=law to=initiator");
        family.caller(&format!("complete d user=ines {change}; complete l user=law"));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
    }
}

#[test]
fn a_new_submit_in_a_call_counts_for_its_caller() {
    let called = "start s -> d\nuser d who.initiator=true -> l\nuser l who=law -> e\nend e";
    let threshold = "xor g -> m [= abroad], x default\nuser m who=cfo +guarded=amount -> x";
    for (first, before, change) in
        [("m", "user m who=cfo +guarded=* -> x", "$fee=9000"), ("g", threshold, "$abroad=true")]
    {
        for (change, wanted) in [(change, "m"), ("", "pay")] {
            let mut family =
                start(&format!("start s -> {first}\n{before}\nCALL -> pay\n{PAY}"), called);
            if first == "m" {
                family.caller("complete m user=cfo");
            }
            family.child("complete d user=ines; return l user=law to=d");
            family.child(&format!("complete d user=ines {change}; complete l user=law"));
            assert_eq!(family.state(), wanted, "{before}");
        }
    }
}

#[test]
fn a_star_covers_what_she_adds_in_any_drawn_rework() {
    for who in ["assignee=ines", "who.initiator=true"] {
        for line in ["", "rework"] {
            for (change, wanted) in [("$fee=9000", "m"), ("", "l")] {
                let model = format!(
                    "start s -> m\nuser m who=max +guarded=* -> l\nuser l who=law -> g
                    xor g -> r [= decision = \"reject\"], pay default\nuser r {who} -> l {line}\n{PAY}"
                );
                let mut family = Family::start(&model, IDLE);
                family.caller("complete m user=max; complete l user=law decision=reject");
                family.caller(&format!("complete r user=ines {change}"));
                assert_eq!(family.state(), wanted, "{who} {line}");
            }
        }
    }
}

#[test]
fn her_receipt_on_the_first_pass_is_no_rework() {
    let model = format!(
        "start s -> m\nuser m who=max +guarded=* -> w\njob w -> r\nuser r who.initiator=true -> l
        user l who=law -> g\nxor g -> m [= decision = \"reject\"], pay default\n{PAY}"
    );
    let mut family = Family::start(&model, IDLE);
    family.caller("complete m user=max; complete-job w; complete r user=ines $receipt=a");
    assert_eq!(family.state(), "l");
}

#[test]
fn a_first_note_in_a_new_submit_repeats_no_kept_call() {
    let mut family =
        forked("k", "CALL -> z", "start s -> m\nuser m who=ann -> w\njob w -> z\nend z");
    family.child("complete m user=ann; complete-job w");
    family.caller(
        "return l user=law to=initiator; complete d user=ines $note=x; complete l user=law",
    );
    assert_eq!(family.state(), "pay");
}

const SUBMITS: &str = "start s -> d\nuser d who.initiator=true -> l\nuser l who=law -> pay";
const STAR: &str = "start s -> m\nuser m who=cfo +guarded=* -> x";

/// Law has returned the request to her draft, in a call that is to pay it.
fn returned_in_call(before: &str, depth: usize) -> Family {
    let call = CALL.replace("'x'", "'c'").replace("flow x", "flow c -> e\nend e");
    let (caller, pays) =
        (format!("{}\n{call}", before.replace("-> x", "-> c")), format!("{SUBMITS}\n{PAY}"));
    let between = format!("start s -> c\n{}", call.replace("child", "inner"));
    let mut family = Family::of(&caller, if depth == 1 { &pays } else { &between });
    family.members[0].library.inner = Some(model(&pays));
    family.caller("deploy inner=1; start by=ines $amount=100 $abroad=false $owner=cfo");
    if family.state() == "m" {
        family.caller("complete m user=cfo");
    }
    family.child("complete d user=ines; return l user=law to=d");
    family
}

#[test]
fn a_call_pays_no_new_submit_for_which_its_caller_would_ask() {
    let line = |name: &str| {
        format!("start s -> g\nxor g -> f [= {name} = true], c default\nuser f who=cfo -> x")
    };
    for (before, change, is_paid) in [
        (STAR.to_owned(), "$fee=9000", false),
        (STAR.replace('*', "* +unguarded=fee"), "$fee=9000", true),
        (STAR.replace('*', "amount"), "$fee=9000", true),
        (STAR.replace("+guarded=*", ""), "$fee=9000", true),
        (STAR.replace("cfo +guarded=*", "=owner +guarded=amount"), "$owner=bob", false),
        (line("abroad"), "$abroad=true", false),
        (line("abroad"), "$note=x", true),
        (line("urgent"), "$urgent=true", false),
        (line("urgent"), "$urgent=false", true),
    ] {
        for depth in [1, 2] {
            let mut family = returned_in_call(&before, depth);
            let told = family.child(&format!("complete d user=ines {change}"));
            assert_eq!(told.contains("FIELD_NOT_ALLOWED"), !is_paid, "{before} {change}: {told}");
            if !is_paid {
                family.child("complete d user=ines");
            }
            says(&family.child("complete l user=law"), "offer jobs pay");
        }
    }
}

#[test]
fn a_call_without_a_payment_ahead_takes_a_new_variable_to_its_end() {
    for first in ["job p", "job p pays=true"] {
        let called = SUBMITS.replace("pay", "mail").replace("s -> d", "s -> p");
        let called = format!("{called}\n{first} -> d\njob mail -> e\nend e");
        let mut family = start(&format!("{STAR}\nCALL -> e\nend e"), &called);
        family.caller("complete m user=cfo");
        family.child("complete-job p; complete d user=ines; return l user=law to=d");
        family.child("complete d user=ines $receipt=a; complete l user=law; complete-job mail");
        assert_eq!(family.state(), "m", "{first}");
    }
}

#[test]
fn a_star_covers_what_she_adds_in_the_rework_of_a_call() {
    let rework =
        "start s -> l\nuser l who=law -> g\nxor g -> r [= decision = \"reject\"], z default
        user r who.initiator=true -> l";
    let rejected = |behind: &str| {
        let mut family =
            start(&format!("{STAR}\nCALL -> pay\n{PAY}"), &format!("{rework}\n{behind}"));
        family.caller("complete m user=cfo");
        family.child("complete l user=law decision=reject");
        family
    };
    for (hers, of_law, wanted) in [("$fee=9000", "", "m"), ("", "$note=x", "pay")] {
        let mut family = rejected("end z");
        family.child(&format!("complete r user=ines {hers}; complete l user=law {of_law}"));
        assert_eq!(family.state(), wanted);
    }
    let mut family = rejected("job z pays=true -> e\nend e");
    says(&family.child("complete r user=ines $fee=9000"), "FIELD_NOT_ALLOWED");
    says(&family.child("complete r user=ines; complete l user=law"), "offer jobs z");
}
