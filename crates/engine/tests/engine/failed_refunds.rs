//! A payment is made again only if its handler has really refunded it.

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::setbacks::PAID;

/// A request that was paid and then returned.
fn returned(handler: &str, called: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=ann +guarded=amount -> pay\njob pay pays=true -> z
        boundary pb on=pay compensate=refund\nuser z who=zed -> e\nend e\n{handler}"
    );
    let mut family = Family::start(&process, called);
    family.members[0].may_stop = true;
    family.caller("complete a user=ann; complete-job pay; return z user=zed to=a");
    family
}

fn pays_again(mut family: Family, is_refunded: bool) {
    family.caller("complete a user=ann");
    match is_refunded {
        true => assert_eq!(family.state(), "pay"),
        false => says(&family.state(), PAID),
    }
}

#[test]
fn a_refund_that_an_event_has_ended_counts_only_if_another_has_followed() {
    for (mark, next, acts, is_refunded) in [
        ("pays=true", "n", "complete-job back", true),
        ("pays=true", "n", "error back code=NO; complete-job n", false),
        ("pays=true", "hand", "error back code=NO; complete hand user=tom", true),
        ("pays=true", "inner", "error back code=NO; complete hand user=tom", true),
        ("", "n", "error back code=NO; complete-job n", false),
        ("", "back", "error back code=NO; complete-job back", true),
    ] {
        let other = match next {
            "n" => "job n -> re",
            "hand" => "user hand who=tom pays=true -> re",
            "inner" => {
                "sub inner -> re {\nstart is -> hand\nuser hand who=tom pays=true -> ie\nend ie\n}"
            }
            _ => "",
        };
        let handler = format!(
            "sub refund undoes {{\nstart rs -> back\njob back {mark} -> re
            boundary rb on=back error=NO -> {next}\n{other}\nend re\n}}"
        );
        let mut family = returned(&handler, IDLE);
        family.caller(acts);
        pays_again(family, is_refunded);
    }
}

#[test]
fn each_of_two_refunds_has_to_succeed() {
    for (first, is_refunded) in [("complete-job one", true), ("error one code=NO", false)] {
        let handler = "sub refund undoes {\nstart rs -> one\njob one pays=true -> two
            boundary rb on=one error=NO -> two\njob two pays=true -> re\nend re\n}";
        let mut family = returned(handler, IDLE);
        family.caller(&format!("{first}; complete-job two"));
        pays_again(family, is_refunded);
    }
}

#[test]
fn a_called_process_refunds_unless_its_job_fails() {
    let handler =
        "<callActivity id=\"refund\" isForCompensation=\"true\" calledElement=\"child\"/>";
    for mark in ["pays=true", ""] {
        let called = format!(
            "start s -> back\njob back {mark} -> e\nboundary b on=back error=NO -> e\nend e"
        );
        for (act, is_refunded) in [("complete-job back", true), ("error back code=NO", false)] {
            let mut family = returned(handler, &called);
            family.child(act);
            pays_again(family, is_refunded);
        }
    }
}

#[test]
fn a_skipped_task_refunds_nothing() {
    pays_again(returned("user refund who=tom undoes +autoSkip==true", IDLE), false);
}

#[test]
fn a_called_refund_that_somebody_refuses_is_none() {
    let handler =
        "<callActivity id=\"refund\" isForCompensation=\"true\" calledElement=\"child\"/>";
    let called =
        "start s -> r\nuser r who=tom -> x\nxor x -> e [= decision = \"reject\"], back default
        job back -> e\nend e";
    for (acts, is_refunded) in [("; complete-job back", true), (" decision=reject", false)] {
        let mut family = returned(handler, called);
        family.child(&format!("complete r user=tom{acts}"));
        pays_again(family, is_refunded);
    }
}
