//! Whose approval counts, and for what.

use engine::{Command, Terms, step_with};

use super::{CFO, PAY, before_start, cases, last_check, place, run, started};
use crate::support::script;

fn one_task(rule: &str, task: &str) -> String {
    format!("{rule}\nstart s -> a\nuser a {task} -> z\nuser z assignee=zed -> pay\n{PAY}")
}

const STOPPED: &str = "pay: cfo broken";

#[test]
fn only_a_decision_of_a_person_approves() {
    for (task, commands) in [
        ("who=fay +autoSkip==true", "complete z user=zed"),
        ("who=fay deadline=PT1H/pass", "wait 3600000; complete z user=zed"),
        ("who=ann,fay!assist", "complete a user=fay; complete a user=ann; complete z user=zed"),
        ("who=ann,fay", "complete a user=ann; complete z user=zed"),
        ("who=fay", "transfer a user=fay to=bob; complete a user=bob; complete z user=zed"),
        ("who=fay", "handover from=fay to=bob ADMIN; complete a user=bob; complete z user=zed"),
        (
            "who=ann",
            "delegate a user=ann to=fay; give-back a user=fay; complete a user=ann; complete z user=zed",
        ),
        ("who=fay +onReject=line", "complete a user=fay decision=reject; complete z user=zed"),
    ] {
        cases(&one_task(CFO, task), &[(commands, STOPPED)]);
    }
    let helped = "delegate a user=fay to=bob; give-back a user=bob; complete a user=fay; complete z user=zed";
    cases(&one_task(CFO, "who=fay"), &[(helped, "pay")]);
}

#[test]
fn a_submit_of_the_initiator_is_no_approval() {
    let stopped = "pay: two broken +zed";
    cases(
        &one_task("rule id=two kind=different_people", "users=ines,ann"),
        &[
            ("complete a user=ines; complete z user=zed", stopped),
            ("complete a user=ines decision=submit; complete z user=zed", stopped),
            ("complete a user=ines decision=approve; complete z user=zed", "pay"),
            ("complete a user=ann; complete z user=zed", "pay"),
        ],
    );
}

#[test]
fn an_approval_is_for_the_values_and_the_roles_of_its_time() {
    cases(
        &one_task(CFO, "users=fay,ann"),
        &[
            ("complete a user=fay; complete z user=zed $amount=90001", STOPPED),
            ("complete a user=fay; complete z user=zed $amount=90000.0 $note=1", "pay"),
            ("complete a user=fay $amount=70000; complete z user=zed", "pay"),
            ("complete a user=fay; complete z user=zed; set $amount=95000", STOPPED),
            ("complete a user=fay; person fay; complete z user=zed", "pay"),
            ("complete a user=ann; person ann roles=CFO; complete z user=zed", STOPPED),
            ("complete a user=ann groups=CFO; complete z user=zed", STOPPED),
        ],
    );
    // Nobody else can say what a person is whom the directory lacks.
    cases(
        &one_task(CFO, "groups=CFO"),
        &[("complete a user=new groups=CFO; complete z user=zed", "pay")],
    );
    let twice = format!(
        "{CFO}\nstart s -> a\nuser a who=fay -> b\nuser b who=fay +onReject=line -> pay\n{PAY}"
    );
    cases(&twice, &[("complete a user=fay; complete b user=fay decision=reject", STOPPED)]);
}

#[test]
fn a_stand_in_counts_only_if_the_rule_says_so() {
    for (rule, wanted) in [(CFO.to_owned(), STOPPED), (format!("{CFO} standIns=true"), "pay")] {
        let away = "person fay roles=CFO away=bob:0:60000; start by=ines $amount=90000";
        let file = one_task(&rule, "who=fay");
        let commands = format!("{away}; complete a user=bob; complete z user=zed");
        assert_eq!(run(&mut before_start(&file), &commands), wanted);
        let commands =
            format!("{away}; transfer a user=bob to=ann; complete a user=ann; complete z user=zed");
        assert_eq!(run(&mut before_start(&file), &commands), STOPPED);
        let commands = format!("{away}; wait 60001; complete a user=bob; complete z user=zed");
        assert_eq!(run(&mut before_start(&file), &commands), STOPPED);
    }
}

#[test]
fn neither_the_initiator_nor_anybody_in_her_place_approves() {
    let own = "rule id=own kind=not_initiator";
    let file = one_task(own, "who=ines +onSelf=approve");
    let mend =
        "reroute to=a ADMIN; reassign a to=ann ADMIN; complete a user=ann; complete z user=zed";
    cases(
        &file,
        &[
            ("complete a user=ines; complete z user=zed", "pay: own broken +zed -ines"),
            (
                "complete a user=ines decision=submit; complete z user=zed",
                "pay: own broken +zed -ines",
            ),
            (
                "transfer a user=ines to=bob; complete a user=bob; complete z user=zed",
                "pay: own broken +zed -bob",
            ),
            (
                "handover from=ines to=bob ADMIN; complete a user=bob; complete z user=zed",
                "pay: own broken +zed -bob",
            ),
            ("reassign a to=bob ADMIN; complete a user=bob; complete z user=zed", "pay"),
            (&format!("complete a user=ines; complete z user=zed; {mend}"), "pay"),
        ],
    );
    let commands =
        "person ines away=bob:0:60000; start by=ines; complete a user=bob; complete z user=zed";
    for task in ["who=ines +onSelf=approve", "who=bob"] {
        assert_eq!(
            run(&mut before_start(&one_task(own, task)), commands),
            "pay: own broken +zed -bob"
        );
    }
    // What she does in her own tasks is the request.
    let again = "return a user=ann to=initiator; complete s user=ines; complete a user=ann; complete z user=zed";
    cases(&one_task(own, "who=ann"), &[(again, "pay")]);
    cases(
        &one_task(own, "assignee==initiator"),
        &[("complete a user=ines; complete z user=zed", "pay")],
    );
}

#[test]
fn one_person_is_never_two() {
    let two = "rule id=two kind=different_people";
    for (task, first, wanted) in [
        ("who=ann", "complete a user=ann", "pay"),
        ("who=zed", "complete a user=zed", "pay: two broken +zed"),
        ("who=ZED", "complete a user=ZED", "pay: two broken +ZED"),
        ("who=bob", "complete a user=zed", "pay: two broken +zed"),
        ("assignee==initiator", "complete a user=ines", "pay: two broken +zed"),
    ] {
        let commands =
            format!("person bob away=zed:0:60000; start by=ines; {first}; complete z user=zed");
        assert_eq!(run(&mut before_start(&one_task(two, task)), &commands), wanted, "{task}");
    }
}

#[test]
fn a_person_who_acts_under_another_name_is_not_that_person() {
    for (through, wanted) in [("erp", "pay"), ("FAY", "pay"), ("ines", STOPPED)] {
        let mut driver = started(&one_task(CFO, "who=fay"));
        let command: Command = script::command(&driver, &["complete", "a", "user=fay"]).unwrap();
        let terms = Terms { through: Some(through), ..Terms::default() };
        let (model, library, limits) = (&driver.model, &driver.library, &driver.limits);
        let step =
            step_with(model, library, &driver.instance, &command, driver.now, limits, &terms);
        driver.instance = step.unwrap().after;
        assert_eq!(run(&mut driver, "complete z user=zed"), wanted, "{through}");
    }
}

#[test]
fn who_approves_does_not_pay() {
    let file = |payers: &str| {
        format!(
            "rule id=duties kind=approver_does_not_pay payments=pay
            start s -> a\nuser a assignee=cas -> pay\nuser pay {payers} -> z\nuser z users=zed,cy -> e\nend e"
        )
    };
    cases(
        &file("groups=cash"),
        &[
            ("complete a user=cas; claim pay user=cas groups=cash", "RULE_BROKEN pay"),
            ("complete a user=cas; complete pay user=cas groups=cash", "RULE_BROKEN pay"),
            ("complete a user=cas; return pay user=cas groups=cash to=a", "RULE_BROKEN pay"),
            ("complete a user=cas; return pay user=cy groups=cash to=a", "a"),
            (
                "complete a user=cas; complete pay user=cy groups=cash; complete z user=zed",
                "completed",
            ),
            (
                "complete a user=cas; complete pay user=cy groups=cash; complete z user=cy",
                "e: duties broken +cas -cy",
            ),
            ("person cy off; complete a user=cas", "pay: duties broken -cas"),
        ],
    );
    let spared = "person ines groups=cash; person cy off; complete a user=cas";
    cases(&file("groups=cash +onSelf=superior"), &[(spared, "pay: duties broken -cas")]);
    let mut driver = started(&file("assignee=cas"));
    assert_eq!(run(&mut driver, "complete a user=cas"), "pay: duties broken -cas");
    assert_eq!(run(&mut driver, "resolve INCIDENT"), "pay: duties broken -cas");
    assert_eq!(run(&mut driver, "reassign pay to=cy ADMIN"), "pay");
    run(&mut driver, "reassign pay to=cas ADMIN; waive duties user=bob reason=alone");
    run(&mut driver, "complete pay user=cas; complete z user=zed");
    assert_eq!(
        (place(&driver), last_check(&driver)),
        ("completed".into(), vec!["duties waived +zed -cas".into()])
    );
}

#[test]
fn work_from_the_initiator_stays_hers_when_it_comes_back() {
    let file = one_task("rule id=own kind=not_initiator", "who=ines +onSelf=approve");
    for back in ["retract a user=bob", "return z user=zed to=previous"] {
        for (then, wanted) in [
            ("complete a user=bob", "pay: own broken +zed -bob"),
            ("transfer a user=bob to=ann; complete a user=ann", "pay: own broken +zed -ann"),
            ("reassign a to=ann ADMIN; complete a user=ann", "pay"),
        ] {
            let first = "transfer a user=ines to=bob; complete a user=bob";
            cases(&file, &[(&format!("{first}; {back}; {then}; complete z user=zed"), wanted)]);
        }
    }
}

#[test]
fn work_that_she_has_handed_on_stays_hers_when_its_task_opens_again() {
    let file = one_task("rule id=own kind=not_initiator", "who=ines +onSelf=approve");
    let back = "return a user=bob to=initiator resubmit=straight_back; complete s user=ines";
    for (first, wanted) in [
        ("transfer a user=ines to=bob", "pay: own broken +zed -bob"),
        ("reassign a to=bob ADMIN", "pay"),
    ] {
        let commands = format!("{first}; {back}; complete a user=bob; complete z user=zed");
        cases(&file, &[(&commands, wanted)]);
    }
}

#[test]
fn an_expression_that_falls_back_on_the_initiator_makes_her_an_approver() {
    let task = "assignee==if~amount~>~0~then~initiator~else~boss";
    cases(
        &one_task("rule id=own kind=not_initiator", task),
        &[("complete a user=ines; complete z user=zed", "pay: own broken +zed -ines")],
    );
}

#[test]
fn an_earlier_approval_does_not_count_as_a_payment() {
    let file =
        "start s -> a\nuser a who=ann -> t\nuser t who=ann +dedupe=adjacent pays=true -> e\nend e";
    assert_eq!(run(&mut started(file), "complete a user=ann"), "t");
}

#[test]
fn a_reminder_that_is_ticked_off_is_no_approval() {
    let reminder =
        "boundary t on=a duration=PT1H keep -> r\nuser r who=fay -> z\nend z outcome=reminded";
    let mut driver = started(&format!(
        "{CFO}\nstart s -> a\nuser a who=ann -> pay\n{reminder}\n{PAY} outcome=paid"
    ));
    let place =
        run(&mut driver, "wait 3600000; complete r user=fay decision=done; complete a user=ann");
    assert!(place.starts_with("pay: cfo"), "{place}");
}

#[test]
fn a_vote_that_an_added_approver_has_turned_into_a_reject_is_no_approval() {
    let file =
        format!("{CFO}\nstart s -> a\nuser a who=fay,ann,bob +mode=vote +passAt=2 -> pay\n{PAY}");
    for (word, is_paid) in [("reject", false), ("approve", true)] {
        let added = format!(
            "add a user=fay who=zed at=after; complete a user=fay; complete a user=zed decision={word}"
        );
        let others = if is_paid {
            "complete a user=ann"
        } else {
            "complete a user=ann; complete a user=bob"
        };
        let place = run(&mut started(&file), &format!("{added}; {others}"));
        assert!(if is_paid { place == "pay" } else { place.starts_with("pay: cfo") }, "{place}");
    }
}

#[test]
fn a_word_with_a_way_of_its_own_meets_no_rule() {
    let file = format!(
        "{CFO}\nstart s -> c\nuser c who=fay +words=abstain -> x
        xor x -> pay [= decision = \"approve\"], a default\nuser a who=ann -> pay\n{PAY}"
    );
    assert_eq!(run(&mut started(&file), "complete c user=fay"), "pay");
    let stopped =
        run(&mut started(&file), "complete c user=fay decision=abstain; complete a user=ann");
    assert!(stopped.starts_with("pay: cfo"), "{stopped}");
}

#[test]
fn an_approval_does_not_count_over_a_later_reject_of_long_ago() {
    let file = format!(
        "{CFO}\nstart s -> a\nuser a who=fay -> b\nuser b who=ann -> c
        user c who=fay,bob,zed +onReject=b -> pay\n{PAY}"
    );
    let rounds = "complete c user=zed decision=reject; complete b user=ann; ".repeat(11);
    for (refuser, last, wanted) in
        [("fay", "bob", "pay: cfo"), ("fay", "fay", "pay"), ("zed", "bob", "pay")]
    {
        let acts = format!(
            "complete a user=fay; complete b user=ann; complete c user={refuser} decision=reject; \
             complete b user=ann; {rounds}complete c user={last}"
        );
        let place = run(&mut started(&file), &acts);
        assert_eq!(place.split(" broken").next(), Some(wanted), "{refuser} {last}");
    }
}
