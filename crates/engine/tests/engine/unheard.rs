//! A rule or a timer that passes people overrules no refusal.

use crate::one_account::Family;
use crate::unread_answers::{ASKS, LATER, assert_stops, started};

const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const UNHEARD: &str = "has led to b, and nobody was asked there";

/// Mia refuses, and that leads to these tasks.
fn refused(appeal: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=mia +guarded=amount -> x
        xor x -> first [= decision = \"reject\"], last default\n{appeal}\n{PAY}"
    );
    let mut family = started(&process, ASKS);
    family.caller("complete a user=mia decision=reject");
    family
}

#[test]
fn a_task_that_asks_nobody_overrules_no_refusal() {
    for rules in
        ["who=ines +onSelf=skip", "who==deputy +onEmpty=pass", "who=cfo +autoSkip==amount<500"]
    {
        let appeal = |first, last| format!("{first} -> b\nuser b {rules} -> last\n{last} -> pay");
        let family = refused(&appeal("task first", "task last"));
        assert!(family.state().contains(UNHEARD), "{rules}: {}", family.state());

        for (first, who) in [("assignee=$INITIATOR", "ines"), ("assignee=sam", "sam")] {
            let first = format!("user first {first}");
            let mut family =
                refused(&format!("{first} -> b\nuser b {rules} -> last\nuser last who=fin -> pay"));
            family.caller(&format!("complete first user={who}; complete last user=fin"));
            assert!(family.state().contains(UNHEARD), "{first}, {rules}: {}", family.state());
            let incident = family.incident();
            family.caller(&format!("mend #{incident} user=root groups=admin reason=so skip"));
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn whoever_was_skipped_for_the_amount_can_be_asked() {
    let mut family =
        refused("task first -> b\nuser b who=cfo +autoSkip==amount<500 -> last\ntask last -> pay");
    assert_stops(&mut family, UNHEARD, "b");
    family.caller("complete b user=cfo");
    assert_eq!(family.state(), "pay");
}

#[test]
fn one_who_hears_the_appeal_is_enough() {
    let passed = "who=ines +onSelf=skip";
    for (first, second, node) in [("who=cfo", passed, "first"), (passed, "who=cfo", "b")] {
        let mut family = refused(&format!(
            "user first {first} -> m\njob m -> b\nuser b {second} -> last\ntask last -> pay"
        ));
        let (decides, mails) = (format!("complete {node} user=cfo"), "activate m; complete-job m");
        match node {
            "first" => family.caller(&format!("{decides}; {mails}")),
            _ => family.caller(&format!("{mails}; {decides}")),
        };
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_rejected_call_is_not_overruled_that_way_either() {
    let process = format!(
        "start s -> c\nCALL\nflow c -> x
        xor x -> b [= calledOutcomeClass = \"rejected\"], pay default
        user b who=ines +onSelf=skip -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, ASKS);
    family.members[0].may_stop = true;
    family.child("complete a user=tom decision=reject");
    assert!(family.state().contains(UNHEARD), "{}", family.state());
}

#[test]
fn a_timer_outvotes_no_reject_in_an_unfinished_vote() {
    let process = format!(
        "start s -> v\nuser v who=a,b,c,d,f +mode=vote +passAt=3 -> w
        boundary t on=v duration=PT1H -> w\ntimer w duration=PT1H -> pay\n{PAY}"
    );
    for (words, stops) in [
        ("reject", true),
        ("approve reject", true),
        ("approve reject approve", true),
        ("approve approve", false),
    ] {
        let mut family = started(&process, ASKS);
        for (user, word) in ["a", "b", "c"].into_iter().zip(words.split(' ')) {
            family.caller(&format!("complete v user={user} decision={word}"));
        }
        family.caller(&format!("{LATER}; {LATER}"));
        match stops {
            true => assert_stops(&mut family, "v lacks the approval, because an event", "v"),
            false => assert_eq!(family.state(), "pay", "{words}"),
        }
    }
}

#[test]
fn a_reject_outlasts_the_vote_or_the_call_that_a_timer_has_ended() {
    let vote = "user v who=a,b,c +mode=vote +passAt=2";
    let called = format!("start s -> v\n{vote} -> e\nend e");
    for (node, drawn) in [("v", vote), ("c", "call c of=child")] {
        let process = format!(
            "start s -> {node}\n{drawn} -> pay\nboundary t on={node} duration=PT1H -> pay\n{PAY}"
        );
        let mut family = started(&process, &called);
        family.child("complete v user=a decision=reject");
        for _ in 0..2 {
            family.caller(LATER);
            assert_stops(&mut family, &format!("{node} lacks the approval"), node);
        }
        family.child("complete v user=b; complete v user=c");
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_refusal_goes_on_to_its_end_or_its_refund() {
    let notice = "task first -> b\nuser b who=cfo +autoSkip==amount<500";
    let shared = "job last -> y\nxor y -> no [= decisions.a = \"reject\"], pay default";
    let mut family = refused(&format!("{notice} -> last\n{shared}\nend no outcome=no rejected"));
    family.caller("activate last; complete-job last");
    assert_eq!(family.state(), "rejected no");

    let refund = "job refund pays=true -> back\nend back outcome=refunded\ntask last -> pay";
    assert_eq!(refused(&format!("{notice} -> refund\n{refund}")).state(), "refund");
}

#[test]
fn a_plain_task_hears_an_appeal_if_it_sends_a_word() {
    let mut family = refused(
        "user first assignee=cfo -> b\nuser b who=ceo +autoSkip==amount<500 -> last\ntask last -> pay",
    );
    family.caller("complete first user=cfo decision=approve");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_third_person_does_not_route_a_request_away_from_its_refusal() {
    for (guarded, stops) in [("amount", true), ("amount,owner", false)] {
        let process = format!(
            "start s -> k\nand k -> x, f\nxor x -> a [= owner = \"ann\"], b default
            user a who=ann +guarded={guarded} -> m\nuser b who=bob +guarded=amount,owner -> m
            xor m -> j\nuser f who=fay -> j\nand j -> y
            xor y -> no [= decision = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
        );
        let mut family = started(&process, ASKS);
        family.caller(
            "complete a user=ann decision=reject; complete f user=fay $owner=bob; complete b user=bob",
        );
        match stops {
            true => assert!(family.state().contains("a lacks the approval"), "{}", family.state()),
            false => assert_eq!(family.state(), "pay"),
        }
    }
}

#[test]
fn only_what_a_node_guards_frees_a_request_of_its_refusal() {
    let by_line = "xor x -> l [= owner = \"ann\"], f default\nuser l who=law";
    let by_people =
        "task x -> l\nuser l who==if~owner=\"ann\"~then~\"law\"~else~null +onEmpty=pass";
    for (law, guarded, changes, stops) in [
        (by_line, "amount", "$owner=bob $amount=9000", true),
        (by_line, "owner", "$owner=bob $amount=9000", false),
        (by_people, "amount", "$owner=bob", true),
        (by_people, "owner", "$owner=bob", false),
    ] {
        let process = format!(
            "start s -> m\nuser m who=max +guarded=amount,owner -> x\n{law} +guarded={guarded} -> f
            user f who=fay -> g\nuser g who=gus -> y
            xor y -> no [= decisions.l = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
        );
        let mut family = started(&process, ASKS);
        family.caller(&format!(
            "complete m user=max; complete l user=law decision=reject; complete f user=fay {changes}"
        ));
        for (node, user) in [("m", "max"), ("f", "fay"), ("g", "gus")] {
            if family.state() == node {
                family.caller(&format!("complete {node} user={user}"));
            }
        }
        let wanted = if stops { "l lacks the approval, because it has refused" } else { "pay" };
        assert!(family.state().contains(wanted), "{law} {guarded}: {}", family.state());
    }
}

#[test]
fn somebody_who_signs_beside_the_initiator_is_a_third_person() {
    let process = format!(
        "start s -> k\nand k -> x, f\nxor x -> a [= owner = \"ann\"], b default
        user a who=ann +guarded=amount -> m\nuser b who=bob +guarded=amount,owner -> m
        xor m -> j\nuser f who=ines,fay -> j\nand j -> y
        xor y -> no [= decision = \"reject\"], pay default\nend no outcome=no rejected\n{PAY}"
    );
    for (user, wanted) in [("fay", "a lacks the approval"), ("ines", "pay")] {
        let mut family = started(&process, ASKS);
        family.caller(&format!(
            "complete a user=ann decision=reject; complete f user={user} $owner=bob; complete b user=bob"
        ));
        assert!(family.state().contains(wanted), "{user}: {}", family.state());
    }
}

#[test]
fn a_task_that_asks_nobody_answers_no_escalation() {
    for rules in ["who=ines +onSelf=skip", "who=cfo +autoSkip==amount<500"] {
        for (word, wanted) in [("escalate", UNHEARD), ("approve", "pay")] {
            let process = format!(
                "start s -> a\nuser a who=mia +guarded=amount -> x
                xor x -> b [= decision = \"escalate\"], pay default\nuser b {rules} -> pay\n{PAY}"
            );
            let mut family = started(&process, ASKS);
            family.caller(&format!("complete a user=mia decision={word}"));
            assert!(family.state().contains(wanted), "{rules}: {}", family.state());
        }
    }
}

#[test]
fn a_skip_in_the_next_round_is_no_appeal() {
    let process = format!(
        "start s -> d\nuser d assignee=ines -> x\nxor x -> g [= amount > 50], o default
        user g who=cfo +guarded=amount -> y\nxor y -> d [= decision = \"reject\"], o default
        or o -> a [= amount < 50], t [= amount < 50], j default\nuser a who=ann +guarded=amount -> j
        user t who=tom +guarded=amount +autoSkip==amount<10 -> j\nor j -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, ASKS);
    family.caller("complete d user=ines; complete g user=cfo decision=reject");
    family.caller("complete d user=ines $amount=5; complete a user=ann");
    assert_eq!(family.state(), "pay");
}

#[test]
fn an_approver_who_follows_anyway_overrules_no_undone_reject() {
    let timer = "g\nuser g who=cfo +guarded=amount -> b\nboundary t on=g duration=PT1H -> b";
    let ad_hoc = "p\n<adHocSubProcess id=\"p\" quorate:activeElements=\"= [&quot;g&quot;]\">
        user g who=cfo +guarded=amount\n<completionCondition>= false</completionCondition>\n</adHocSubProcess>\nflow p -> b";
    for (first, closes, ends) in [
        (timer, "", "wait 3600000"),
        (ad_hoc, "; complete-ad-hoc p cancel", "complete-ad-hoc p cancel"),
    ] {
        let process = format!(
            "start s -> {first}\nuser b who=bob -> x\nxor x -> no [= decisions.g = \"reject\"], pay default
            end no outcome=no rejected\n{PAY}"
        );
        for (word, wanted) in [("reject", "g lacks the approval"), ("approve", "pay")] {
            let mut family = started(&process, ASKS);
            family.caller(&format!("complete g user=cfo decision={word}{closes}"));
            family.caller(&format!(
                "return b user=bob to={}; {ends}; complete b user=bob",
                &first[..1]
            ));
            assert!(family.state().contains(wanted), "{first} {word}: {}", family.state());
        }
    }
}

#[test]
fn an_appeal_in_a_call_is_heard_by_a_person() {
    let caller =
        "start s -> a\nuser a who=ann -> x\nxor x -> c [= decision = \"reject\"], pay default
        CALL\nflow c -> pay\njob pay pays=true -> e\nend e";
    let by_deadline = "user k who=cfo deadline=PT1H/pass -> n";
    let skipped = "user k assignee=ines -> l\nuser l who=cfo +autoSkip==amount<500 -> n";
    for (tasks, act, stops) in [
        (by_deadline, "wait 3600000", true),
        (by_deadline, "complete k user=cfo", false),
        (skipped, "complete k user=ines", true),
    ] {
        for behind in ["end n", "job n pays=true -> e\nend e"] {
            let mut family = Family::start(caller, &format!("start s -> k\n{tasks}\n{behind}"));
            family.members[0].may_stop = true;
            family.caller("complete a user=ann decision=reject");
            family.child(act);
            let mut incidents =
                family.members.iter().flat_map(|it| it.instance.incidents().values());
            let has_stopped =
                incidents.any(|it| it.message.contains("the refusal at a has led to"));
            assert_eq!(has_stopped, stops, "{tasks} {behind}");
        }
    }
}

#[test]
fn neither_a_clerk_behind_an_appeal_nor_the_word_of_its_deadline_answers_a_refusal() {
    for (appeal, then) in [
        (
            "user d who=ceo +autoSkip==amount<500 -> b\nuser b assignee=kim -> pay",
            "complete b user=kim",
        ),
        ("user d who=ceo deadline=PT1H/line/timeout -> pay", "wait 3600000"),
    ] {
        let process = format!(
            "start s -> a\nuser a who=cfo -> x\nxor x -> d [= decision = \"reject\"], pay default\n{appeal}
            job pay pays=true -> e\nend e"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.members[0].may_stop = true;
        family.caller(&format!("complete a user=cfo decision=reject; {then}"));
        assert!(family.state().contains("the refusal at a has led to d"), "{}", family.state());
    }
}

#[test]
fn silence_that_is_escalated_to_nobody_approves_nothing() {
    let by_deadline = "user a who=mia +guarded=amount deadline=PT1H/line/escalate -> x
        xor x -> b [= decision = \"escalate\"], pay default";
    let by_timer = "user a who=mia +guarded=amount -> pay\nboundary late on=a duration=PT1H -> b";
    for (way, rules, wanted) in [
        (by_deadline, "who=ines +onSelf=skip", UNHEARD),
        (by_deadline, "who==deputy +onEmpty=pass", UNHEARD),
        (by_deadline, "who=cfo +autoSkip==amount<500", UNHEARD),
        (by_timer, "who=ines +onSelf=skip", UNHEARD),
        (by_timer, "who==deputy +onEmpty=pass", UNHEARD),
        (by_timer, "who=cfo +autoSkip==amount<500", "pay"),
        (by_timer, "who=cfo", "b"),
    ] {
        let mut family =
            started(&format!("start s -> a\n{way}\nuser b {rules} -> pay\n{PAY}"), ASKS);
        family.caller("wait 3600000");
        let state = family.state();
        assert!(
            state == wanted || (wanted == UNHEARD && state.contains(wanted)),
            "{rules}: {state}"
        );
    }
}

#[test]
fn a_late_approval_answers_a_timer_that_has_found_nobody() {
    let process = format!(
        "start s -> a\nuser a who=mia +guarded=amount -> pay\nboundary late on=a duration=PT1H -> b
        user b who==deputy +onEmpty=pass -> a\n{PAY}"
    );
    let mut family = started(&process, ASKS);
    family.caller("wait 3600000; complete a user=mia");
    assert_eq!(family.state(), "pay");
}
