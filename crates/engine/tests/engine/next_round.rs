//! What an earlier round has approved, marked or waived does not speak for the next one.

use crate::between_rounds::{CALL, HOUR, START, VETO, after, back_to, family};
use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;
use crate::owed_people::says;

const ROOT: &str = "user=root groups=admin reason=x";
const GUARD: &str = "user b who=bob +guarded=amount";
const REJECT: &str = "complete b user=bob decision=reject";
const BELOW: &str = "person bob; person ann leader=bob";
const IS_REJECTED: &str = "calledOutcomeClass = \"rejected\"";

#[test]
fn a_kept_branch_counts_no_approval_whose_person_has_rejected_since() {
    let played = |work: &str, done: &str, again: &str| {
        let text = format!(
            "start s -> a\nuser a who=ann,dan +guarded=amount +onReject=initiator -> f\nand f -> b, c
            user b who=ann +dedupe=all +guarded=amount -> k\n{work} k -> j
            user c who=cy back.outOfParallel=true -> j\nand j -> pay"
        );
        let back = "return c user=cy to=initiator siblings=keep; complete s user=ines";
        let acts = format!("{START}; complete a user=ann; {done}{back}; {again}");
        after(&text, &format!("{acts}; complete c user=cy"))
    };
    let rejects = "complete a user=ann decision=reject; complete s user=ines";
    for (work, done, stop) in
        [("task", "", "b, j"), ("job", "complete-job k; ", "b lacks the approval of ann")]
    {
        says(&played(work, done, &format!("{rejects}; complete a user=dan")), stop);
        assert_eq!(played(work, done, &format!("{rejects}; complete a user=ann")), "pay");
        assert_eq!(played(work, done, "complete a user=dan"), "pay");
    }
}

#[test]
fn what_her_helper_adds_in_a_rework_belongs_to_the_request() {
    let text = "start s -> a\nuser a who=ann +guarded=* -> b\nuser b who=bob -> x
        xor x -> fix [= decision = \"reject\"], pay default\nuser fix who.initiator=true -> b";
    let help =
        "delegate fix user=ines to=sam; give-back fix user=sam $fee=9000; complete fix user=ines";
    assert_eq!(after(text, &format!("{START}; complete a user=ann; {REJECT}; {help}")), "a");
}

#[test]
fn a_call_gets_no_verdict_of_a_task_that_has_timed_out_since() {
    let text = format!(
        "start s -> a\n<userTask id='a' quorate:assignee='ann'><extensionElements><quorate:verdict variable='ok'/></extensionElements></userTask>
        flow a -> b\nboundary t on=a duration=PT1H -> b\nuser b who=bob -> x
        xor x -> fix [= decision = \"reject\"], k default\nuser fix assignee=ines -> a\n{CALL}\nflow k -> pay"
    );
    let called = "start s -> x\nxor x -> e [= ok = true], no default\nend no outcome=no rejected\nend e outcome=ok";
    for (act, state) in [(HOUR, "rejected no"), ("complete a user=ann", "pay")] {
        let first = format!("{START}; complete a user=ann; {REJECT}; complete fix user=ines");
        let family = family(&text, called, &format!("{first}; {act}; complete b user=bob"));
        assert_eq!(family.state(), state);
    }
}

#[test]
fn a_waiver_for_another_amount_frees_no_rejected_one() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> g\nxor g -> k [= urgent], b default
        {GUARD} +onReject=initiator -> k\nuser k assignee=kim -> pay"
    );
    let played = |amount: u32| {
        let first = format!("{START} $urgent=false; complete d user=ines; {REJECT}");
        let waived = format!("complete d user=ines $amount=40; reroute to=k {ROOT}");
        let again =
            format!("return k user=kim to=d; complete d user=ines $amount={amount} $urgent=true");
        after(&text, &format!("{first}; {waived}; {again}; complete k user=kim"))
    };
    says(&played(100), "b has refused");
    assert_eq!(played(40), "pay");
}

#[test]
fn a_change_beside_a_vote_does_not_end_its_wait_for_a_veto() {
    let text = "start s -> b\nuser b who=ann,bob +veto=bob +onReject=initiator -> pay";
    let waits =
        format!("{START}; {REJECT}; complete s user=ines; complete b user=ann; set $amount=5");
    assert_eq!(after(text, &waits), "b");
    assert_eq!(after(text, &format!("{waits}; complete b user=bob")), "pay");
    assert_eq!(after(text, &format!("{waits}; {REJECT}")), "s");
}

#[test]
fn a_new_answer_of_a_worker_spares_no_guard_if_a_clerk_has_mended_nothing() {
    let text = format!(
        "start s -> k\njob k -> g\nxor g -> b [= risk > 5], pay default\n{GUARD} -> x\n{}",
        back_to("k").replace("ines", "kim")
    );
    let played = |change: &str| {
        let first = format!("{START}; complete-job k $risk=9; {REJECT}");
        after(&text, &format!("{first}; complete fix user=kim {change}; complete-job k $risk=1"))
    };
    says(&played(""), "b has refused, and the same request has gone past it");
    assert_eq!(played("$receipt=r"), "pay");
}

#[test]
fn a_task_whose_word_the_lines_read_is_no_such_rework() {
    let text = format!(
        "start s -> g\nxor g -> h [= again], b default\n{GUARD} -> x
        xor x -> m [= decision = \"reject\"], pay default\n{}
        user h assignee=ceo -> y\nxor y -> g [= decision = \"return\"], pay default",
        script("m", "again", "true", "g")
    );
    let acts = format!("{START} $again=false; {REJECT}; complete h user=ceo decision=approve");
    assert_eq!(after(&text, &acts), "pay");
}

#[test]
fn to_overrule_whoever_rejected_after_a_timer_one_must_rank_with_them() {
    let late = "user a who=ann +guarded=amount -> pay\nboundary t on=a duration=PT1H -> b";
    let text = format!("start s -> a\n{late}\n{GUARD} +onReject=initiator -> pay");
    let round = format!("{HOUR}; {REJECT}");
    let played = |people: &str| {
        after(
            &text,
            &format!("{people}; {START}; {round}; complete s user=ines; complete a user=ann"),
        )
    };
    says(&played("person max; person ann leader=max; person bob"), "b has refused");
    assert_eq!(played("person max; person ann leader=max; person bob leader=max"), "pay");
    // Who has no leader need not be the head.
    says(&played("person max"), "b has refused");
    says(&played("person max; person ann; person bob leader=max"), "b has refused");
    assert_eq!(played("person ann; person bob leader=ann"), "pay");
    assert_eq!(played("person ann leader=ann; person bob"), "pay");
}

#[test]
fn that_holds_if_a_call_has_both_tasks_or_the_second() {
    let late = |next: &str, event: &str| {
        format!(
            "user a who=ann +guarded=amount -> {next}\nboundary t on=a duration=PT1H -> {event}"
        )
    };
    let back = format!("{CALL}\nflow k -> x\nxor x -> d [= {IS_REJECTED}], pay default");
    let first = format!("{START}; complete d user=ines");
    let draft = "start s -> d\nuser d assignee=ines";

    let called = format!("start s -> a\n{}\n{GUARD} -> e\nend e", late("e", "b"));
    let mut both = family(&format!("{draft} -> k\n{back}"), &called, &first);
    both.child(&format!("{HOUR}; {REJECT}"));
    both.caller("complete d user=ines");
    both.child(&format!("{BELOW}; complete a user=ann"));
    says(&stop_below(&both), "b has refused, and the same request has gone past it");

    let text = format!("{draft} -> a\n{}\n{back}", late("pay", "k"));
    let called = format!("start s -> b\n{GUARD} -> e\nend e");
    let mut second = family(&text, &called, &format!("{first}; {HOUR}"));
    second.child(REJECT);
    second.caller(&format!("{BELOW}; complete d user=ines; complete a user=ann"));
    says(&second.state(), "k has refused, and the same request has gone past it");
}

fn stop_below(family: &Family) -> String {
    let incidents = family.members.iter().flat_map(|it| it.instance.incidents().values());
    incidents.map(|it| it.message.clone()).collect()
}

#[test]
fn the_reject_of_a_call_takes_a_fee_back_on_a_line_for_rework() {
    for back in [
        format!("flow k -> x\nxor x -> d [= {IS_REJECTED}] rework, pay default"),
        "flow k -> pay\nboundary n on=k error=no -> d rework".to_owned(),
    ] {
        let fee = script("t", "amount", "amount + 10", "k");
        let text = format!("start s -> d\nuser d assignee=ines -> t\n{fee}\n{CALL}\n{back}");
        let called = format!(
            "start s -> b\n{VETO} -> x\nxor x -> no [= decision = \"reject\"], e default
            end no outcome=no rejected\nend e outcome=ok"
        );
        let mut family = family(&text, &called, &format!("{START}; complete d user=ines"));
        family.child(REJECT);
        family.caller("complete d user=ines");
        family.child("complete b user=ann; complete b user=bob");
        assert_eq!([family.state(), value(&family, "amount")], ["pay", "110"], "{back}");
    }
}

#[test]
fn a_second_reject_does_not_erase_the_first_two_calls_deep() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{CALL}\nflow k -> x
        xor x -> d [= {IS_REJECTED}], pay default\njob pay pays=true -> e\nend e"
    );
    let middle = format!("start s -> k\n{}\nflow k -> e\nend e", CALL.replace("child", "inner"));
    let inner = format!("start s -> g\nxor g -> e [= urgent], b default\n{GUARD} -> e\nend e");
    let mut family = Family::of(&text, &middle);
    family.members[0].library.inner = Some(crate::support::model(&inner));
    family.members[0].may_stop = true;
    family.caller(&format!("deploy child=1 inner=1; {START} $urgent=false"));
    for amount in [100, 40] {
        family.caller(&format!("complete d user=ines $amount={amount}"));
        family.child(REJECT);
    }
    family.caller("complete d user=ines $amount=100 $urgent=true");
    says(&stop_below(&family), "b has refused");
}

#[test]
fn whoever_has_overruled_a_reject_in_a_call_may_do_so_again() {
    let text = format!(
        "start s -> d\nuser d assignee=ines -> k\n{CALL}\nflow k -> c\nuser c assignee=kim -> pay"
    );
    let called = format!(
        "start s -> g\nxor g -> h [= appeal], b default\n{GUARD} -> x
        xor x -> h [= decision = \"reject\"], e default\nuser h who=dora +guarded=amount -> e\nend e"
    );
    let mut family =
        family(&text, &called, &format!("{START} $appeal=false; complete d user=ines"));
    family.child(&format!("{REJECT}; complete h user=dora"));
    family.caller("return c user=kim to=d; complete d user=ines $appeal=true");
    family.child("complete h user=dora");
    family.caller("complete c user=kim");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_chain_of_managers_does_not_end_below_who_leads_the_only_top_department() {
    let text = "start s -> a\nuser a who.leadersUpTo=top +mode=all +guarded=amount -> pay";
    let stop = |more: &str| {
        let people =
            "person dora; department house leader=dora; person ann; person ines leader=ann";
        stop_below(&family(text, IDLE, &format!("{people}; {more}{START}")))
    };
    says(&stop(""), "the head of the company is dora");
    assert_eq!(stop("department abroad; "), "");
}

#[test]
fn the_chinese_word_for_escalate_is_no_yes_either() {
    let text = format!(
        "start s -> b\n{GUARD} -> x\nxor x -> d [= decision = \"上报\" and amount > 1000], pay default
        user d who=dora +guarded=amount -> pay"
    );
    says(&after(&text, &format!("{START}; complete b user=bob decision=上报")), "is no yes");
}
