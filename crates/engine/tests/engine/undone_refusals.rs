//! A refusal outlasts what other people undo, up to the next new submit.

use engine::IncidentCode;

use crate::derived_values::IDLE;
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const MANAGER: &str = "start s -> m\nuser m who=max +guarded=amount";
const STOPPED: &str = "l lacks the approval, because it has refused and was left out";

/// Law is asked on a condition, and the lines read its refusal only behind finance.
fn review(condition: &str, guard: &str, on: &str) -> String {
    format!(
        "xor x0 -> l [= {condition}], f default\nuser l who=law {guard} -> f\nuser f who=fay -> x
        xor x -> no [= decisions.l = \"reject\"], {on} default\nend no outcome=no rejected"
    )
}

/// Law has refused, in the process itself or in a call.
struct Request {
    family: Family,
    is_called: bool,
}

impl Request {
    fn refused(condition: &str, guard: &str, is_called: bool) -> Self {
        let called =
            format!("start s -> x0\n{}\nend e outcome=approved", review(condition, guard, "e"));
        let caller = match is_called {
            true => format!("{MANAGER} -> c\nCALL\nflow c -> pay\n{PAY}"),
            false => format!("{MANAGER} -> x0\n{}\n{PAY}", review(condition, guard, "pay")),
        };
        let mut request = Self { family: Family::start(&caller, &called), is_called };
        request.family.members[0].may_stop = true;
        request.family.caller("complete m user=max $terms=1 $risky=true");
        request.review("complete l user=law decision=reject");
        request
    }

    fn review(&mut self, act: &str) {
        let told = if self.is_called { self.family.child(act) } else { self.family.caller(act) };
        assert!(!told.starts_with('!'), "{told}");
    }

    /// The state after a second round without law.
    fn second_round(mut self, change: &str) -> String {
        self.family.caller(&format!("complete m user=max {change}"));
        self.family.members.last_mut().unwrap().may_stop = true;
        self.review("complete f user=fay");
        let last = self.family.members.last().unwrap().instance.incidents().values().next();
        last.map_or_else(|| self.family.state(), |it| it.message.clone())
    }
}

#[test]
fn a_return_does_not_route_a_request_away_from_a_refusal() {
    for is_called in [false, true] {
        for (condition, guard, change) in [
            ("amount > 50", "+guarded=terms", "$amount=10"),
            ("risky", "+guarded=amount", "$risky=false"),
            ("risky", "", "$risky=false"),
        ] {
            let mut request = Request::refused(condition, guard, is_called);
            request.review("return f user=fay to=m");
            let state = request.second_round(change);
            assert!(state.contains(STOPPED), "{is_called} {condition} {guard}: {state}");
        }
    }
}

#[test]
fn a_new_value_that_the_node_guards_frees_the_request() {
    for is_called in [false, true] {
        let mut request = Request::refused("amount > 50", "+guarded=amount", is_called);
        request.review("return f user=fay to=m");
        assert_eq!(request.second_round("$amount=10"), "pay", "{is_called}");
    }
}

#[test]
fn a_new_submit_is_a_new_request() {
    for is_called in [false, true] {
        let mut request = Request::refused("amount > 50", "+guarded=terms", is_called);
        request.review("return f user=fay to=initiator");
        request.family.caller("complete s user=ines $amount=10");
        assert_eq!(request.second_round(""), "pay", "{is_called}");
    }
}

#[test]
fn the_reject_of_another_that_sends_the_request_back_is_such_a_return() {
    let review = review("amount > 50", "+guarded=terms", "pay").replace("fay", "fay +onReject=m");
    let mut family =
        Family::start(&format!("{MANAGER} -> x0\n{review}\n{PAY}"), "start s -> e\nend e");
    family.members[0].may_stop = true;
    family.caller("complete m user=max; complete l user=law decision=reject");
    family.caller("complete f user=fay decision=reject; complete m user=max $amount=10");
    family.caller("complete f user=fay");
    assert!(family.state().contains(STOPPED), "{}", family.state());
}

/// Ann has approved at `a`, and has her say again at `v`, in the process itself or in a call. Cy approves there in the
/// second round.
fn after_her_word(head: &str, behind: &str, is_called: bool, act: &str) -> Family {
    let vote = "user v who=ann,cy +onReject=previous";
    let step = if is_called { "c\nCALL\nflow c".to_owned() } else { format!("v\n{vote}") };
    let caller = format!(
        "{head}\nstart s -> a\nuser a who=ann -> m\nuser m who=max -> {step} -> {behind}\n{PAY}"
    );
    let family = Family::start(&caller, &format!("start s -> v\n{vote} -> e\nend e"));
    let mut request = Request { family, is_called };
    request.family.caller("complete a user=ann; complete m user=max");
    request.review(act);
    request.family.caller("complete m user=max");
    request.review("complete v user=cy");
    request.family
}

#[test]
fn an_older_approval_is_not_repeated_for_somebody_who_has_objected_since() {
    let own = "d\nuser d who=ann +guarded=amount +dedupe=all -> pay";
    for is_called in [false, true] {
        for (act, wanted) in [
            ("complete v user=ann decision=reject", "d"),
            ("return v user=ann to=m", "d"),
            ("complete v user=cy decision=reject", "pay"),
            ("return v user=cy to=m", "pay"),
        ] {
            let state = after_her_word("", own, is_called, act).state();
            assert_eq!(state, wanted, "{is_called} {act}");
        }
    }
}

#[test]
fn a_rule_counts_no_approval_of_somebody_who_has_refused_since() {
    for is_called in [false, true] {
        for (person, is_stopped) in [("ann", true), ("cy", false)] {
            let act = format!("complete v user={person} decision=reject");
            let family =
                after_her_word("rule id=r kind=approval people=ann", "pay", is_called, &act);
            let mut incidents = family.members[0].instance.incidents().values();
            let is_broken = incidents.any(|it| it.code == IncidentCode::RuleBroken);
            assert_eq!(is_broken, is_stopped, "{is_called} {person}");
        }
    }
}

#[test]
fn time_does_not_approve_what_a_reject_has_sent_back() {
    let task = "user b who=bob deadline=PT1H/pass";
    for is_called in [false, true] {
        for (back, change, is_stopped) in
            [("m", "", true), ("initiator", "", true), ("initiator", "$amount=5", false)]
        {
            let task = format!("{task} +onReject={back}");
            let step = if is_called { "c\nCALL\nflow c".to_owned() } else { format!("b\n{task}") };
            let caller = format!("{MANAGER} -> {step} -> pay\n{PAY}");
            let called = format!("start s -> b\n{} -> e\nend e", task.replace("=m", "=previous"));
            let mut request = Request { family: Family::start(&caller, &called), is_called };
            request.family.caller("complete m user=max");
            request.review("complete b user=bob decision=reject");
            if back == "initiator" {
                request.family.caller(&format!("complete s user=ines {change}"));
            }
            request.family.caller("complete m user=max");
            request.review("wait 3600001");
            assert_eq!(request.family.state() != "pay", is_stopped, "{is_called} {back} {change}");
        }
    }
}

/// The task `v` lies behind the manager, in the process itself or in a call, and is asked if the request is risky.
fn risky(task: &str, is_called: bool) -> Request {
    let (first, step) = match is_called {
        true => ("c", "CALL\nflow c".to_owned()),
        false => ("v", format!("user v {task}")),
    };
    let caller =
        format!("{MANAGER} -> x\nxor x -> {first} [= risky], pay default\n{step} -> pay\n{PAY}");
    let mut family = Family::start(&caller, &format!("start s -> v\nuser v {task} -> e\nend e"));
    family.members[0].may_stop = true;
    family.caller("complete m user=max $risky=true");
    Request { family, is_called }
}

#[test]
fn a_flag_does_not_leave_out_a_guard_that_has_sent_the_request_back() {
    for is_called in [false, true] {
        for (guard, is_stopped) in [("+guarded=amount", true), ("", false)] {
            let mut request = risky(&format!("who=ann +onReject=previous {guard}"), is_called);
            request.review("complete v user=ann decision=reject");
            request.family.caller("complete m user=max $risky=false");
            let state = request.family.state();
            assert!(state.contains(if is_stopped { "has refused" } else { "pay" }), "{state}");
        }
    }
}

#[test]
fn the_approval_of_a_colleague_in_a_later_round_answers_no_refusal() {
    let task = "who=ann,bob,cy +mode=all +waitAll=true +guarded=amount deadline=PT1H/pass";
    for is_called in [false, true] {
        for change in ["$risky=false", ""] {
            let mut request = risky(task, is_called);
            request.review("complete v user=ann decision=reject; return v user=bob to=m");
            request.family.caller("complete m user=max");
            request.review("complete v user=cy; return v user=bob to=m");
            request.family.caller(&format!("complete m user=max {change}"));
            if change.is_empty() {
                request.review("wait 3600001");
                let last = &request.family.members.last().unwrap().instance;
                assert!(last.incidents().values().any(|it| it.code == IncidentCode::NoParticipant));
            } else {
                assert!(
                    request.family.state().contains("has refused"),
                    "{}",
                    request.family.state()
                );
            }
        }
    }
}

#[test]
fn a_timer_pays_nothing_that_a_reject_has_sent_back() {
    for (behind, wanted) in
        [("pay", "v lacks the approval"), ("boss\nuser boss who=bo -> pay", "boss")]
    {
        let process = format!(
            "{MANAGER} -> v\nuser v who=ann +onReject=previous -> pay
            boundary t on=v duration=PT1H -> {behind}\n{PAY}"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.members[0].may_stop = true;
        family.caller("complete m user=max; complete v user=ann decision=reject");
        family.caller("complete m user=max; wait 3600001");
        assert!(family.state().contains(wanted), "{}", family.state());
        if wanted == "boss" {
            family.caller("complete boss user=bo");
            assert_eq!(family.state(), "pay");
        }
    }
}

#[test]
fn a_deadline_still_takes_a_line_that_approves_nothing() {
    for (late, wanted) in [("boss", "boss"), ("no", "rejected no"), ("pay", "v")] {
        let process = format!(
            "{MANAGER} -> v\nuser v who=ann +onReject=m deadline=PT1H/line/late -> x
            xor x -> {late} [= decision = \"late\"], boss [= amount > 500], no [= amount < 0], pay default
            user boss who=bo -> pay\nend no outcome=no rejected\n{PAY}"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller("complete m user=max; complete v user=ann decision=reject");
        family.caller("complete m user=max; wait 3600001");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn the_approval_of_a_guard_that_a_new_value_leaves_out_counts_nowhere() {
    let (guard, own) = ("user a who=ann +guarded=amount", "g\nuser g who=ann +dedupe=all -> pay");
    let rule = "rule id=r kind=approval people=ann";
    for (head, behind, is_called) in [(rule, "pay", false), (rule, "pay", true), ("", own, false)] {
        let (first, step) = if is_called { ("c", "CALL\nflow c") } else { ("a", guard) };
        let process = format!(
            "{head}\nstart s -> y\nxor y -> {first} [= amount < 500], b default\n{step} -> b
            user b who=bob -> x\nxor x -> d [= decision = \"reject\"], z default
            user d assignee=$INITIATOR -> y\nxor z -> {behind}\n{PAY}"
        );
        for amount in [200, 9000] {
            let family = Family::start(&process, &format!("start s -> a\n{guard} -> e\nend e"));
            let mut request = Request { family, is_called };
            request.review("complete a user=ann");
            request.family.caller("complete b user=bob decision=reject");
            request.family.caller(&format!("complete d user=ines $amount={amount}"));
            if amount == 200 {
                request.review("complete a user=ann");
            }
            request.family.caller("complete b user=bob");
            let mut incidents = request.family.members[0].instance.incidents().values();
            let is_held = incidents.any(|it| it.code == IncidentCode::RuleBroken)
                || request.family.state() == "g";
            assert_eq!(is_held, amount == 9000, "{head} {is_called} {amount}");
        }
    }
}

#[test]
fn the_approval_of_a_colleague_elsewhere_does_not_overrule_a_reject() {
    let process = format!(
        "start s -> m\nuser m who=moe -> v\nuser v who=ann,max +dedupe=all +onReject=m -> pay\n{PAY}"
    );
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller("complete m user=moe; complete v user=ann decision=reject");
    family.caller("transfer m user=moe to=max; complete m user=max");
    assert_eq!(family.state(), "v");
}

#[test]
fn time_does_not_approve_what_an_administrator_has_opened_again_after_a_reject() {
    let process = format!("start s -> v\nuser v who=ann deadline=PT1H/pass -> pay\n{PAY}");
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller("complete v user=ann decision=reject");
    family.caller("reopen v user=root groups=admin reason=so; wait 3600001");
    assert_eq!(family.state(), "v");
    family.caller("complete v user=ann");
    assert_eq!(family.state(), "pay");
}

#[test]
fn no_rule_about_people_passes_a_node_that_has_refused() {
    let process = format!(
        "{MANAGER} -> v\nuser v who.users==boss +guarded=amount +dedupe=all +onSelf=skip +onReject=previous -> pay\n{PAY}"
    );
    for (boss, wanted) in
        [("max", "v"), ("ines", "the approval is not earned: v lacks the approval")]
    {
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.members[0].may_stop = true;
        family.caller("complete m user=max $boss=\"ann\"; complete v user=ann decision=reject");
        family.caller(&format!("complete m user=max $boss=\"{boss}\""));
        assert_eq!(family.state().split(',').next(), Some(wanted));
    }
}

#[test]
fn the_undone_reject_of_a_stand_in_is_that_of_the_absent_person() {
    let own = "d\nuser d who=ann +guarded=amount +dedupe=all -> pay";
    for (head, behind) in [("rule id=r kind=approval people=ann", "pay"), ("", own)] {
        let process = format!(
            "{head}\nstart s -> a\nuser a who=ann -> m\nuser m who=max -> v
            user v who=ann,cy +onReject=previous -> {behind}\n{PAY}"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller("person ann; person sam; person cy; person max; complete a user=ann");
        family.caller("person ann away=sam:0:1000; complete m user=max");
        family.caller("complete v user=sam decision=reject; wait 2000");
        family.caller("complete m user=max; complete v user=cy");
        let mut incidents = family.members[0].instance.incidents().values();
        assert_eq!(incidents.any(|it| it.code == IncidentCode::RuleBroken), !head.is_empty());
        assert_eq!(family.state() == "d", head.is_empty());
    }
}

#[test]
fn the_move_that_the_incident_names_lets_the_node_decide() {
    for (word, wanted) in [("approve", "pay"), ("reject", "rejected no")] {
        let mut request = Request::refused("amount > 50", "+guarded=terms", false);
        request
            .review("return f user=fay to=m $amount=10; complete m user=max; complete f user=fay");
        assert!(request.family.state().contains("reroute the instance to l,"));
        request.review("reroute to=l user=root groups=admin reason=so");
        request.review(&format!("complete l user=law decision={word}; complete f user=fay"));
        assert_eq!(request.family.state(), wanted);
    }
}

#[test]
fn an_approval_in_a_step_or_of_an_added_person_answers_no_refusal() {
    let process = format!(
        "{MANAGER} -> v\nuser v who=ann,bob +onReject=previous deadline=PT1H/pass -> pay\n{PAY}"
    );
    for acts in [
        "insert user=max who=zed before=v; complete m user=max; complete v user=zed",
        "complete m user=max; add v user=bob who=zed at=before; complete v user=zed",
    ] {
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller("complete m user=max; complete v user=ann decision=reject");
        let told = family.caller(acts);
        assert!(!told.contains('!'), "{told}");
        family.caller("wait 3600001");
        let mut incidents = family.members[0].instance.incidents().values();
        assert!(incidents.any(|it| it.code == IncidentCode::NoParticipant), "{acts}");
    }
}

#[test]
fn a_refusal_outlasts_more_decisions_than_an_instance_keeps() {
    let board = Vec::from_iter((0..21).map(|it| format!("p{it}")));
    let round = |change: &str| {
        Vec::from_iter(board.iter().map(|it| format!("complete m user={it} {change}"))).join("; ")
    };
    for (task, change) in [
        ("deadline=PT1H/pass -> pay", ""),
        ("-> pay\nboundary t on=v duration=PT1H -> pay", ""),
        ("+guarded=amount -> pay", "$risky=false"),
    ] {
        for (act, is_paid) in
            [("complete v user=ann decision=reject", false), ("return v user=ann to=m", true)]
        {
            let process = format!(
                "start s -> m\nuser m who={} +mode=all -> x\nxor x -> v [= risky], pay default
                user v who=ann +onReject=previous {task}\n{PAY}",
                board.join(",")
            );
            let mut family = Family::start(&process, "start s -> e\nend e");
            family.members[0].may_stop = true;
            family.caller(&format!("{}; {act}; {}", round("$risky=true"), round(change)));
            family.caller("wait 3600001");
            assert_eq!(family.state() == "pay", is_paid, "{task} {act}: {}", family.state());
        }
    }
}

#[test]
fn the_value_that_comes_with_a_reject_is_refused_too() {
    for rules in ["+mode=all +waitAll=true", "+mode=vote +passAt=2"] {
        for (word, wanted) in [("reject", "c lacks the approval"), ("approve", "pay")] {
            let text = format!(
                "start s -> m\nuser m who=mia +guarded=amount -> x\nxor x -> c [= amount > 50], pay default
                user c who=cfo,ceo,coo {rules} +guarded=amount -> pay\njob pay pays=true -> e\nend e"
            );
            let mut family = Family::start(&text, IDLE);
            family.members[0].may_stop = word == "reject";
            family.caller(&format!(
                "complete m user=mia; complete c user=cfo decision={word} $amount=40"
            ));
            family.caller("complete m user=mia");
            says(&family.state(), wanted);
        }
    }
}

#[test]
fn a_correction_of_the_initiator_is_not_owed_after_many_rounds() {
    let text = "start s -> f\nand f -> a, b\nuser a who=ann +guarded=amount -> x
        xor x -> d [= decision = \"reject\"], j default\nuser d assignee==initiator -> a
        user b who=bob +guarded=amount -> j\nand j -> z\nuser z who=zed -> e\nend e";
    let mut family = Family::start(text, IDLE);
    family.caller("complete a user=ann decision=reject; complete d user=ines");
    for amount in [1, 2, 3, 4, 5, 6, 7, 7] {
        family.caller("complete a user=ann; complete b user=bob");
        family.caller(&format!("complete z user=zed $amount={amount}"));
    }
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_deadline_passes_a_node_that_has_never_refused_after_many_decisions() {
    let board = Vec::from_iter((0..21).map(|it| format!("p{it}")));
    let round = Vec::from_iter(board.iter().map(|it| format!("complete m user={it}"))).join("; ");
    let process = format!(
        "start s -> m\nuser m who={} +mode=all -> v\nuser v who=ann deadline=PT1H/pass -> w
        user w who=bob +onReject=m -> pay\n{PAY}",
        board.join(",")
    );
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller(&format!(
        "{round}; complete v user=ann; complete w user=bob decision=reject; {round}"
    ));
    family.caller("wait 3600001; complete w user=bob");
    assert_eq!(family.state(), "pay");
}
