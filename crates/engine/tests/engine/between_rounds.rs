//! What the file, a worker or the clock does between two rounds answers nobody who has said no.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;
use crate::owed_people::says;

const PAY: &str = "job pay pays=true -> e\nend e";
pub(crate) const HOUR: &str = "wait 3600000";
pub(crate) const VETO: &str = "user b who=ann,bob +veto=bob +guarded=amount";
pub(crate) const START: &str = "start by=ines $amount=100";
pub(crate) const CALL: &str = "<callActivity id='k'><extensionElements><zeebe:calledElement processId='child'/></extensionElements></callActivity>";

pub(crate) fn family(text: &str, called: &str, acts: &str) -> Family {
    let mut family = Family::of(&format!("{text}\n{PAY}"), called);
    family.members[0].may_stop = true;
    family.caller(acts);
    family
}

pub(crate) fn after(text: &str, acts: &str) -> String {
    family(text, IDLE, acts).state()
}

/// A reject leads to the initiator's task `fix`, and from there to a node.
pub(crate) fn back_to(node: &str) -> String {
    format!("xor x -> fix [= decision = \"reject\"], pay default\nuser fix assignee=ines -> {node}")
}

#[test]
fn a_fee_that_a_line_back_adds_again_gets_past_no_veto() {
    let fee = |next| script("t", "amount", "amount + 10", next);
    let called = format!("start s -> t\n{}\nend e", fee("e"));
    for steps in [
        script("k", "amount", "amount + 10", "b"),
        script("k", "amount", "amount * 9 / 10", "b"),
        format!("{CALL}\nflow k -> b"),
        format!("sub k -> b {{\nstart ks -> t\n{}\nend ke\n}}", fee("ke")),
    ] {
        for line in ["k", "k rework"] {
            for (change, state) in [("", "b"), ("$note=x", "b"), ("$amount=50", "pay")] {
                let text = format!("start s -> k\n{steps}\n{VETO} -> x\n{}", back_to(line));
                let mut family = family(&text, &called, START);
                family.caller(&format!(
                    "complete b user=bob decision=reject; complete fix user=ines {change}"
                ));
                family.caller("complete b user=ann");
                assert_eq!(family.state(), state, "{steps}\n{line} {change}");
            }
        }
    }
}

#[test]
fn what_is_made_of_such_a_fee_is_no_new_request_but_a_new_source_is() {
    let steps =
        [script("k", "amount", "amount + 10", "t"), script("t", "gross", "amount * qty", "b")];
    let text = format!("start s -> k\n{}\n{VETO},gross -> x\n{}", steps.join("\n"), back_to("k"));
    for (change, state) in [("", "b"), ("$qty=1", "pay")] {
        let round = format!("complete b user=bob decision=reject; complete fix user=ines {change}");
        assert_eq!(after(&text, &format!("{START} $qty=2; {round}; complete b user=ann")), state);
    }
}

#[test]
fn a_row_that_is_added_again_gets_past_no_veto() {
    let step = script("k", "rows", "append(rows, 1)", "b");
    let text = format!("start s -> k\n{step}\n{VETO},rows +onReject=initiator -> pay");
    let round = "complete b user=bob decision=reject; complete s user=ines";
    assert_eq!(after(&text, &format!("{START} $rows=[5]; {round}; complete b user=ann")), "b");
}

#[test]
fn a_fee_gets_past_no_veto_in_a_call() {
    let fee = |id, next| script(id, "amount", "amount + 10", next);
    let lines = back_to("t").replace("decision = \"reject\"", "calledOutcomeClass = \"rejected\"");
    for [outer, inner] in
        [[fee("t", "k"), "task t -> b".into()], ["task t -> k".into(), fee("t", "b")]]
    {
        for (change, is_paid) in [("", false), ("$amount=50", true)] {
            let text = format!("start s -> t\n{outer}\n{CALL}\nflow k -> x\n{lines}");
            let mut family =
                family(&text, &format!("start s -> t\n{inner}\n{VETO} -> e\nend e"), START);
            family.child("complete b user=bob decision=reject");
            family.caller(&format!("complete fix user=ines {change}"));
            family.child("complete b user=ann");
            assert_eq!(family.state() == "pay", is_paid, "{outer} {change}");
        }
    }
}

#[test]
fn less_that_the_line_of_a_reject_offers_is_a_new_request_and_more_is_not() {
    for (formula, state) in [("amount / 2", "pay"), ("amount + 10", "b")] {
        let step = script("k", "amount", formula, "b");
        let text = format!("start s -> b\n{VETO} -> x\n{}\n{step}", back_to("k"));
        let round = "complete b user=bob decision=reject; complete fix user=ines";
        assert_eq!(after(&text, &format!("{START}; {round}; complete b user=ann")), state);
    }
}

#[test]
fn a_status_spares_nobody_who_has_rejected() {
    for status in ["true", "\"reviewed\""] {
        let text = format!(
            "start s -> g\nxor g -> pay [= stage = {status}], a default\nuser a who=lia +guarded=amount -> k\n{}\n{}",
            script("k", "stage", status, "x"),
            back_to("g")
        );
        let acts = "complete a user=lia decision=reject; complete fix user=ines $amount=5000";
        says(
            &after(&text, &format!("{START}; {acts}")),
            "a has refused, and only the value of stage",
        );
    }
}

#[test]
fn the_answer_of_a_worker_in_the_rejected_round_spares_nobody() {
    let text = format!(
        "start s -> g\nxor g -> pay [= filed = true], a default\nuser a who=lia +guarded=amount -> k\njob k -> x\n{}",
        back_to("g")
    );
    let acts = "complete a user=lia decision=reject; complete-job k $filed=true; complete fix user=ines $note=x";
    says(&after(&text, &format!("{START}; {acts}")), "a has refused, and only the value of filed");
}

#[test]
fn a_veto_is_waited_for_even_if_a_reject_is_only_a_word_for_the_lines() {
    let text = format!("start s -> b\n{VETO} +onReject=line -> x\n{}", back_to("b"));
    for (change, state) in [("", "b"), ("$amount=50", "pay")] {
        let round = format!("complete b user=bob decision=reject; complete fix user=ines {change}");
        assert_eq!(after(&text, &format!("{START}; {round}; complete b user=ann")), state);
    }
}

#[test]
fn nobody_approves_in_time_what_their_manager_has_rejected_after_a_timer() {
    let first =
        "start s -> a\nuser a who=ann +guarded=amount -> pay\nboundary t on=a duration=PT1H -> d";
    for (rest, task) in
        [("+onReject=initiator -> pay".to_owned(), "s"), (format!("-> x\n{}", back_to("a")), "fix")]
    {
        let text = format!("{first}\nuser d who=dora +guarded=amount {rest}");
        let played = |people: &str, change: &str| {
            let round = format!(
                "{HOUR}; complete d user=dora decision=reject; complete {task} user=ines {change}"
            );
            after(&text, &format!("{people}; {START}; {round}; complete a user=ann"))
        };
        let people = "person dora; person max leader=dora; person ann leader=max";
        says(&played(people, ""), "d has refused, and the same request has gone past it");
        assert_eq!(played(people, "$amount=50"), "pay");
        assert_eq!(played("person ann; person dora leader=ann", ""), "pay");
    }
}

#[test]
fn two_deadlines_do_not_pay_a_rejected_request() {
    let late = "deadline=PT1H/line/late -> x\nxor x -> d [= decision = \"late\"], fix [= decision = \"reject\"], pay default
        user fix assignee=ines -> b\nuser d who=cfo +guarded=amount deadline=PT1H/pass -> pay";
    let reject = "complete b user=bob decision=reject";
    for (rules, acts) in [
        ("who=bob +onReject=initiator", format!("{reject}; complete s user=ines")),
        ("who=bob", format!("{reject}; complete fix user=ines")),
        ("who=bob,cy,dan +mode=vote +passAt=2", reject.to_owned()),
    ] {
        let text = format!("start s -> b\nuser b {rules} +guarded=amount {late}");
        says(
            &after(&text, &format!("{START}; {acts}; {HOUR}; {HOUR}")),
            "has led to d, and nobody has decided",
        );
        assert_eq!(after(&text, &format!("{START}; {acts}; {HOUR}; complete d user=cfo")), "pay");
        assert_eq!(after(&text, &format!("{START}; {HOUR}; {HOUR}")), "pay");
    }
}

#[test]
fn a_word_that_asks_for_the_director_pays_nothing_below_her_threshold() {
    let text = "start s -> a\nuser a who=ann +guarded=amount -> x
        xor x -> d [= decision = \"escalate\" and amount > 1000], pay default\nuser d who=dora +guarded=amount -> pay";
    let escalate = "complete a user=ann decision=escalate";
    let mut small = family(text, IDLE, &format!("{START}; {escalate}"));
    says(&small.state(), "`escalate` at a is no yes, and the lines have led it to nobody else");
    small.caller(&format!("resolve #{}; complete a user=ann", small.incident()));
    assert_eq!(small.state(), "pay");
    assert_eq!(
        after(text, &format!("start by=ines $amount=5000; {escalate}; complete d user=dora")),
        "pay"
    );
}

#[test]
fn an_earlier_approval_does_not_answer_a_timer() {
    let text =
        "start s -> a\nuser a who=cfo +guarded=amount -> b\nuser b who=law +guarded=amount -> pay
        boundary t on=b duration=PT1H -> d\nuser d who=cfo +guarded=amount +dedupe=all -> pay";
    assert_eq!(after(text, &format!("{START}; complete a user=cfo; {HOUR}")), "d");
}

#[test]
fn a_missing_answer_leaves_out_no_guard_at_a_second_gateway() {
    let text = "start s -> a
        <userTask id='a' quorate:assignee='ann'><extensionElements><quorate:verdict variable='ok'/></extensionElements></userTask>
        flow a -> x\nboundary late on=a duration=PT1H -> x\nxor x -> no [= ok = false], y default\nend no outcome=no rejected
        xor y -> b [= ok = true], order default\nuser b who=law +guarded=amount -> order\njob order -> e\nend e outcome=ok";
    let mut family = Family::of(text, IDLE);
    family.members[0].may_stop = true;
    family.caller(&format!("{START}; {HOUR}"));
    says(&family.state(), "the lines of y have left out b");
}

#[test]
fn a_count_of_rejects_outvotes_nobody() {
    let text = format!(
        "start s -> m\nxor m -> f\nand f -> a, b\nuser a who=ann +guarded=amount -> j\nuser b who=bob +guarded=amount -> j
        and j -> x\nxor x -> k [= decisions.a = \"reject\" or decisions.b = \"reject\"], pay default\n{}
        xor y -> d [= n >= 2], fix default\nuser fix who=ines -> m\nuser d who=dora +guarded=amount -> pay",
        script("k", "n", "n + 1", "y")
    );
    let round = "complete b user=bob; complete a user=ann decision=reject";
    let acts =
        format!("{START} $n=0; {round}; complete fix user=ines; {round}; complete d user=dora");
    assert_eq!(after(&text, &acts), "pay");
}

#[test]
fn a_chain_of_managers_does_not_end_below_the_head() {
    for level in ["2", "top"] {
        let text = format!(
            "start s -> a\nuser a who.leadersUpTo={level} +mode=all +guarded=amount -> pay"
        );
        let stops = |dora: &str| {
            let people = format!("person ann; person ines leader=ann; person dora {dora}");
            let family = family(&text, IDLE, &format!("{people}; {START}"));
            Vec::from_iter(
                family.members[0].instance.incidents().values().map(|it| it.message.clone()),
            )
        };
        says(&stops("leader=dora")[0], "ann has no leader, but the head of the company is dora");
        assert!(stops("").is_empty());
    }
}

#[test]
fn an_event_of_an_earlier_task_leads_past_nobody_who_has_rejected() {
    for (event, act) in [("duration=PT1H", HOUR), ("message=rush", "message t name=rush")] {
        for line in ["a", "a rework"] {
            let text = format!(
                "start s -> a\nuser a who=ann +guarded=amount -> b\nboundary t on=a {event} -> pay
                user b who=bob +guarded=amount -> x\n{}",
                back_to(line)
            );
            let played = |change: &str| {
                let round =
                    format!("complete b user=bob decision=reject; complete fix user=ines {change}");
                after(&text, &format!("{START}; complete a user=ann; {round}; {act}"))
            };
            says(&played(""), "b has refused");
            says(&played("$note=x"), "b has refused");
        }
    }
}

/// An error event leads from a rejected call back to the draft, and a timer to the clerk behind the call.
fn rejected_in_call(called: &str) -> Family {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{CALL}\nflow k -> c\nboundary no on=k error=rejected -> d
        boundary t on=k duration=PT1H -> c\nuser c assignee=clerk -> pay"
    );
    let mut family = family(&text, called, &format!("{START} $urgent=false; complete d user=ines"));
    family.child("complete a user=ann decision=reject");
    family
}

const UNLESS_URGENT: &str =
    "start s -> g\nxor g -> e [= urgent], a default\nuser a who=ann +guarded=amount -> e\nend e";

#[test]
fn a_reject_in_a_call_outlasts_the_error_event_that_leads_back() {
    for (change, goes_on) in [("", false), ("$amount=50", true)] {
        let mut family = rejected_in_call(UNLESS_URGENT);
        family.caller(&format!("complete d user=ines $urgent=true {change}"));
        assert_eq!(family.state() == "c", goes_on, "{change}");
    }
}

#[test]
fn a_timer_on_that_call_pays_nothing_behind_a_clerk() {
    let mut family = rejected_in_call(UNLESS_URGENT);
    family.caller(&format!("complete d user=ines; {HOUR}; complete c user=clerk"));
    says(&family.state(), "k lacks the approval");
}

#[test]
fn a_repeated_task_without_runs_spares_nobody_who_has_rejected() {
    let text = format!(
        "start s -> a\n<userTask id='a'><extensionElements><quorate:approval guarded='amount'><quorate:participant users='= it'/>\
        </quorate:approval></extensionElements><multiInstanceLoopCharacteristics isSequential='true' \
        quorate:collection='= if urgent then [] else [\"ann\"]' quorate:elementVariable='it'/></userTask>\nflow a -> x\n{}",
        back_to("a")
    );
    let acts = "complete a user=ann decision=reject; complete fix user=ines $urgent=true";
    says(&after(&text, &format!("{START} $urgent=false; {acts}")), "nobody was asked there");
}

#[test]
fn a_log_of_the_amount_makes_no_items_of_the_levels_of_a_chain() {
    let text = format!(
        "start s -> a\nuser a who==chain[n] +guarded=amount -> l\n{}\n{}\nxor x -> c [= n > count(chain)], a default
        user c assignee=clerk -> pay",
        script("l", "log", "append(log, amount)", "k"),
        script("k", "n", "n + 1", "x")
    );
    let levels = "complete a user=ann; complete a user=bob";
    let start = format!("{START} $n=1 $log=[] $chain=[\"ann\",\"bob\"]");
    let mut family =
        family(&text, IDLE, &format!("{start}; {levels}; complete c user=clerk $amount=5000"));
    family.caller(levels);
    assert_eq!(["amount", "log"].map(|it| value(&family, it)), ["5000", "[5000,5000]"]);
}

#[test]
fn other_words_of_the_file_still_approve_below_a_threshold() {
    let text = "start s -> a\nuser a who=ann +guarded=amount -> x
        xor x -> d [= decision = \"urgent\" and amount > 1000], pay default\nuser d who=dora +guarded=amount -> pay";
    assert_eq!(after(text, &format!("{START}; complete a user=ann decision=urgent")), "pay");
}

#[test]
fn a_list_of_finished_items_does_not_make_the_next_item_the_rejected_one() {
    let text = format!(
        "start s -> p\n{}\n{VETO} -> x\nxor x -> k [= decision = \"reject\"], pay default\n{}",
        script("p", "amount", "items[count(done) + 1]", "b"),
        script("k", "done", "append(done, true)", "p")
    );
    let acts =
        "$items=[5000,50] $done=[]; complete b user=bob decision=reject; complete b user=ann";
    assert_eq!(after(&text, &format!("{START} {acts}")), "pay");
}

#[test]
fn an_earlier_approval_does_not_count_for_a_place_that_has_rejected_since() {
    let text = "start s -> a\nuser a who=ann +guarded=amount -> b\nuser b who=ann,bob +mode=vote +passAt=1 -> c
        user c who=ann +dedupe=all +guarded=amount -> pay";
    let acts =
        "transfer b user=ann to=tom; complete b user=tom decision=reject; complete b user=bob";
    assert_eq!(after(text, &format!("{START}; complete a user=ann; {acts}")), "c");
}

/// Lines leave out `b` if the request is urgent. Each drawing leads a reject back to the draft `d`.
fn skipped_if_urgent(first: &str) -> Vec<Family> {
    let steps = |rules: &str, next: &str, end: &str| {
        format!(
            "{first} -> g\nxor g -> {end} [= urgent], b default\nuser b who=bob +guarded=amount {rules} -> {next}"
        )
    };
    let line = |condition: &str| format!("xor x -> d [= {condition}], pay default");
    let called = format!("start s -> a\n{}\nend e", steps("", "e", "e"));
    let drawings = [
        format!("a\n{}", steps("+onReject=initiator", "pay", "pay")),
        format!("a\n{}\n{}", steps("", "x", "pay"), line("decision = \"reject\"")),
        format!("k\n{CALL}\nflow k -> x\n{}", line("calledOutcomeClass = \"rejected\"")),
    ];
    let start = |it: String| {
        family(
            &format!("start s -> d\nuser d assignee=ines -> {it}"),
            &called,
            &format!("{START} $urgent=false"),
        )
    };
    drawings.map(start).into()
}

#[test]
fn whoever_has_approved_before_stands_in_for_nobody_in_a_call_either() {
    for mut family in skipped_if_urgent("user a who=ann +guarded=amount") {
        family.caller("complete d user=ines");
        family.child("complete a user=ann; complete b user=bob decision=reject");
        family.caller("complete d user=ines $urgent=true");
        family.child("complete a user=ann");
        says(&stop_of(&family), "b has refused");
    }
}

fn stop_of(family: &Family) -> String {
    let mut all = family.members.iter().flat_map(|it| it.instance.incidents().values());
    all.next().expect("it has stopped").message.clone()
}

#[test]
fn a_second_reject_does_not_erase_the_first() {
    for mut family in skipped_if_urgent("task a") {
        for change in ["", "$amount=90"] {
            family.caller(&format!("complete d user=ines {change}"));
            family.child("complete b user=bob decision=reject");
        }
        family.caller("complete d user=ines $amount=100 $urgent=true");
        says(&stop_of(&family), "b has refused");
    }
}

#[test]
fn the_timer_of_an_event_based_gateway_leads_past_no_reject() {
    let text = format!(
        "start s -> w\n<eventBasedGateway id='w'/>\nflow w -> m\nflow w -> t\ncatch m message=go -> b
        catch t duration=PT1H -> pay\nuser b who=bob +guarded=amount -> x\n{}",
        back_to("w")
    );
    let acts = "message m name=go; complete b user=bob decision=reject; complete fix user=ines";
    says(&after(&text, &format!("{START}; {acts}; {HOUR}")), "b has refused");
}

#[test]
fn an_event_that_cancels_a_rejected_request_leads_to_its_refund() {
    let text = format!(
        "start s -> a\nuser a who=ann -> b\nboundary t on=a message=stop -> refund\njob refund pays=true -> e
        user b who=bob +guarded=amount -> x\n{}",
        back_to("a")
    );
    let acts = "complete a user=ann; complete b user=bob decision=reject; complete fix user=ines";
    assert_eq!(after(&text, &format!("{START}; {acts}; message t name=stop")), "refund");
}

#[test]
fn a_return_does_not_erase_a_reject() {
    for mut family in skipped_if_urgent("task a") {
        for act in ["complete b user=bob decision=reject", "return b user=bob to=initiator"] {
            family.caller("complete d user=ines");
            family.child(act);
        }
        family.caller("complete d user=ines $urgent=true");
        says(&stop_of(&family), "has refused");
    }
}

#[test]
fn a_yes_to_less_does_not_erase_a_reject() {
    let text = "start s -> g\nxor g -> c [= urgent], b default
        user b who=bob +guarded=amount +onReject=initiator -> c\nuser c assignee=clerk -> pay";
    let played = |approved: u32| {
        let rounds = format!(
            "complete b user=bob decision=reject; complete s user=ines $amount={approved}; complete b user=bob; \
            return c user=clerk to=initiator; complete s user=ines $amount=100 $urgent=true; complete c user=clerk"
        );
        after(text, &format!("{START} $urgent=false; {rounds}"))
    };
    says(&played(90), "b has refused");
    assert_eq!(played(100), "pay");
}

#[test]
fn a_reject_in_a_call_is_about_the_amount_that_was_entered_there() {
    let called = "start s -> g\nxor g -> e [= urgent], c default\nuser c assignee=clerk -> b
        user b who=bob +guarded=amount -> e\nend e";
    let lines = back_to("k").replace("decision = \"reject\"", "calledOutcomeClass = \"rejected\"");
    let mut family = family(
        &format!("start s -> k\n{CALL}\nflow k -> x\n{lines}"),
        called,
        &format!("{START} $urgent=false"),
    );
    family.child("complete c user=clerk $amount=5000; complete b user=bob decision=reject");
    family.caller("complete fix user=ines $urgent=true");
    says(&stop_of(&family), "b has refused");
}

#[test]
fn the_message_that_a_gateway_waits_for_leads_past_whoever_was_to_do_without_it() {
    let text = format!(
        "start s -> w\n<eventBasedGateway id='w'/>\nflow w -> m\nflow w -> t\ncatch m message=receipt -> pay
        catch t duration=PT1H -> b\nuser b who=bob +guarded=amount -> x\n{}",
        back_to("w")
    );
    let acts =
        "complete b user=bob decision=reject; complete fix user=ines; message m name=receipt";
    assert_eq!(after(&text, &format!("{START}; {HOUR}; {acts}")), "pay");
}

#[test]
fn a_caller_does_not_leave_out_a_call_whose_reject_it_has_caught() {
    for line in ["d", "d rework"] {
        let text = format!(
            "start s -> d\nuser d assignee=ines -> g\nxor g -> pay [= urgent], k default\n{CALL}\nflow k -> pay
            boundary no on=k error=rejected -> {line}"
        );
        let played = |change: &str| {
            let mut family = family(
                &text,
                UNLESS_URGENT,
                &format!("{START} $urgent=false; complete d user=ines"),
            );
            family.child("complete a user=ann decision=reject");
            family.caller(&format!("complete d user=ines $urgent=true {change}"));
            family
        };
        let mut same = played("");
        says(&same.state(), "k has refused");
        same.caller(&format!("mend #{} skip user=root groups=admin reason=r", same.incident()));
        assert_eq!(same.state(), "pay");
        assert_eq!(played("$amount=50").state(), "pay");
    }
}

#[test]
fn the_item_behind_one_whose_reject_was_caught_is_paid() {
    let text = format!(
        "start s -> p\n{}\nxor g -> k [= amount > 1000], pay default\n{CALL}\nflow k -> pay\nboundary no on=k error=rejected -> n\n{}",
        script("p", "amount", "items[i]", "g"),
        script("n", "i", "i + 1", "p")
    );
    let mut family =
        family(&text, UNLESS_URGENT, &format!("{START} $urgent=false $i=1 $items=[5000,50]"));
    family.child("complete a user=ann decision=reject");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_fee_in_a_call_gets_past_no_veto_on_a_line_for_rework() {
    let called =
        format!("start s -> t\n{}\n{VETO} -> e\nend e", script("t", "amount", "amount + 10", "b"));
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{CALL}\nflow k -> x
        xor x -> d [= calledOutcomeClass = \"rejected\"] rework, pay default"
    );
    let mut family = family(&text, &called, &format!("{START}; complete d user=ines"));
    family.child("complete b user=bob decision=reject");
    family.caller("complete d user=ines");
    family.child("complete b user=ann");
    assert_eq!(family.state(), "k");
}
