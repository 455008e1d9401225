//! What stops a request in one process stops it if a part of that lies in a call.

use crate::guarded_results::script;
use crate::one_account::Family;
use crate::owed_people::says;
use crate::support::model;

const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";
const NO: &str = "end no outcome=no rejected";
const HOUR: &str = "wait 3600000";
const VERDICT: &str = "<userTask id='a' quorate:assignee='ann'><extensionElements><quorate:approval/>\
    <quorate:verdict variable='ok'/></extensionElements></userTask>";

/// The incidents of the family, or else where the caller is. Commands with `[c]` are for the called instance.
fn after(caller: &str, called: &str, commands: &str) -> String {
    let call = "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child' \
        propagateAllChildVariables='true'/></extensionElements></callActivity>\nflow c";
    let caller = format!("start s -> {}\n{PAY}", caller.replace("CALL", call));
    let mut family = Family::of(&caller, &format!("start s -> {called}\nend e outcome=done"));
    family.members[0].may_stop = true;
    for command in format!("start by=ines $amount=100 {commands}").split("; ") {
        let printed = match command.strip_prefix("[c] ") {
            Some(own) => family.child(own),
            None => family.caller(command),
        };
        assert!(!printed.starts_with('!'), "{command}: {printed}");
    }
    let mut incidents = family.members.iter().flat_map(|it| it.instance.incidents().values());
    incidents.next().map_or_else(|| family.state(), |it| it.message.clone())
}

#[test]
fn a_timeout_or_a_word_needs_somebody_in_the_call_that_it_leads_to() {
    let guard = "a\nuser a who=ann +guarded=amount +words=escalate";
    for (caller, act) in [
        (format!("{guard} -> pay\nboundary t on=a duration=PT1H -> c\nCALL -> pay"), HOUR),
        (
            format!(
                "{guard} -> x\nxor x -> c [= decision = \"escalate\"], pay default\nCALL -> pay"
            ),
            "complete a user=ann decision=escalate",
        ),
    ] {
        for nobody in ["who=ines +onSelf=skip", "who.users==boss +onEmpty=pass"] {
            let found = after(&caller, &format!("d\nuser d {nobody} -> e"), &format!("; {act}"));
            says(&found, "has led to c, and nobody was asked there");
        }
        let acts = format!("; {act}; [c] complete d user=dora");
        assert_eq!(after(&caller, "d\nuser d who=dora -> e", &acts), "pay");
    }
}

#[test]
fn so_does_a_word_that_comes_out_of_a_call() {
    let caller = "c\nCALL -> x\nxor x -> d [= decision = \"escalate\"], pay default\nuser d who=ines +onSelf=skip -> pay";
    let called = "a\nuser a who=ann +guarded=amount +words=escalate -> e";
    says(
        &after(caller, called, "; [c] complete a user=ann decision=escalate"),
        "the word at c has led to d",
    );
    assert_eq!(after(caller, called, "; [c] complete a user=ann"), "pay");
}

#[test]
fn a_guard_behind_a_message_is_owed_in_the_next_call() {
    let caller = "c\nCALL -> b\nuser b who=bob +onReject=initiator -> pay";
    let called = "a\nuser a who=ann +guarded=amount -> e\nboundary m on=a message=audit -> g
        user g who=gil +guarded=amount +onReject=initiator -> e";
    let approved = "[c] complete g user=gil; complete b user=bob decision=reject";
    for (first, change, wanted) in [
        (approved, "", "b"),
        (approved, "$amount=500", "g was to be asked again"),
        ("[c] complete g user=gil decision=reject", "", "g was to be asked again"),
        ("[c] return g user=gil to=initiator", "", "g was to be asked again"),
    ] {
        let acts = format!(
            "; [c] message m name=audit; {first}; complete s user=ines {change}; [c] complete a user=ann"
        );
        let found = after(caller, called, &acts);
        assert!(found == wanted || (wanted.len() > 1 && found.contains(wanted)), "{acts}: {found}");
    }
}

#[test]
fn a_rework_in_a_call_does_not_write_over_a_reject() {
    let caller =
        format!("a\n{VERDICT}\nflow a -> x\nxor x -> pay [= ok = true], c default\nCALL -> x");
    let acts = "; complete a user=ann decision=reject; [c] complete fix user=ines $ok=true";
    says(
        &after(&caller, "fix\nuser fix assignee=ines -> e", acts),
        "has replaced the refusal of a",
    );
}

#[test]
fn no_call_brings_back_the_verdict_of_a_task_that_has_timed_out() {
    let task = format!("a\n{VERDICT}\nflow a -> c\nboundary t on=a duration=PT1H -> c");
    for (act, wanted) in [(HOUR, "rejected"), ("complete a user=ann", "pay")] {
        let caller = format!("{task}\nCALL -> x\nxor x -> pay [= ok = true], no default\n{NO}");
        let acts = format!("$ok=true; {act}; [c] complete k user=kim");
        says(&after(&caller, "k\nuser k assignee=kim -> e", &acts), wanted);
    }
}

#[test]
fn a_missing_answer_leaves_out_no_guard_of_a_call() {
    let caller = "a\nuser a who=ann -> c\nboundary t on=a duration=PT1H -> c\nCALL -> pay";
    let called =
        "x\nxor x -> g [= decision = \"approve\"], e default\nuser g who=cfo +guarded=amount -> e";
    says(
        &after(caller, called, &format!("; {HOUR}")),
        "have left out g only because decision has no answer",
    );
}

#[test]
fn another_word_for_yes_leaves_out_no_called_approver() {
    let caller =
        "a\nuser a who=ann -> x\nxor x -> c [= decision = \"agree\"], pay default\nCALL -> pay";
    let act = "; complete a user=ann decision=ok";
    says(&after(caller, "b\nuser b who=bob -> e", act), "they ask for another word for yes");
    assert_eq!(after(caller, "b\nuser b assignee=bob -> e", act), "pay");
    for called in [
        "x\nxor x -> b [= amount > 50], e default\nuser b who=bob -> e",
        "x\nxor x -> b [= amount > 500], d default\nuser b who=bob -> e\nuser d who=dora -> e",
        "f\nand f -> b, d\nuser b who=bob -> j\nuser d who=dora -> j\nand j -> e",
    ] {
        says(&after(caller, called, act), "they ask for another word for yes");
    }
}

#[test]
fn a_call_that_only_sends_a_mail_hears_no_appeal() {
    let caller =
        "a\nuser a who=ann +guarded=amount -> x\nxor x -> c [= decision = \"reject\"], pay default
        CALL -> d\nuser d who=ines +onSelf=skip -> pay";
    let acts = "; complete a user=ann decision=reject; [c] complete-job mail";
    says(&after(caller, "mail\njob mail -> e", acts), "has led to d, and nobody was asked there");
}

#[test]
fn a_call_is_a_deputy_only_if_all_in_it_agree() {
    let caller = format!(
        "a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> c\nCALL -> x
        xor x -> pay [= ok = true], no default\n{NO}"
    );
    let called =
        "k\nuser k assignee=kim -> d\nuser d who=dora -> e\nboundary t on=d duration=PT1H -> e";
    for (act, wanted) in [("complete d user=dora", "pay"), (HOUR, "rejected no")] {
        let acts = format!("$ok=true; {HOUR}; [c] complete k user=kim; [c] {act}");
        assert_eq!(after(&caller, called, &acts), wanted);
    }
}

#[test]
fn a_deputy_in_a_call_may_follow_a_task_of_the_initiator() {
    let caller = format!(
        "a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> c\nCALL -> x
        xor x -> pay [= ok = true], no default\n{NO}"
    );
    let acts = format!("$ok=true; {HOUR}; [c] complete k user=ines; [c] complete d user=dora");
    for (hers, wanted) in [("assignee=ines", "pay"), ("who=ines", "rejected no")] {
        let called = format!("k\nuser k {hers} -> d\nuser d who=dora -> e");
        assert_eq!(after(&caller, &called, &acts), wanted);
    }
}

#[test]
fn a_deputy_who_times_out_two_calls_deep_has_not_agreed() {
    let caller = format!(
        "start s -> a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> c
        {}\nxor x -> pay [= ok = true], no default\n{NO}\n{PAY}",
        calls("child", "x")
    );
    let inner = "start s -> k\nuser k assignee=kim -> d\nuser d who=dora -> e
        boundary t on=d duration=PT1H -> e\nend e";
    for (act, wanted) in [("complete d user=dora", "pay"), (HOUR, "rejected no")] {
        let called = format!("start s -> c\n{}\nend e", calls("inner", "e"));
        let mut family = Family::of(&caller, &called);
        family.members[0].library.inner = Some(model(inner));
        family.caller(&format!("deploy inner=1; start by=ines $ok=true; {HOUR}"));
        family.child(&format!("complete k user=kim; {act}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn nobody_is_a_deputy_in_a_call_who_would_have_been_asked_anyway() {
    let caller = format!(
        "a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> c\nCALL -> x
        xor x -> pay [= ok = true], no default\n{NO}"
    );
    let late = |next| format!("user d who=dora -> {next}\nboundary t on=d duration=PT1H -> {next}");
    for called in [
        format!("f\nand f -> d, k\n{}\nxor m -> j\nuser k who=kim -> j\nand j -> e", late("m")),
        format!("d\n{}\nxor y -> k [= amount > 50], e default\nuser k who=kim -> e", late("y")),
    ] {
        let acts = format!("$ok=true; {HOUR}; [c] {HOUR}; [c] complete k user=kim");
        assert_eq!(after(&caller, &called, &acts), "rejected no", "{called}");
    }
}

#[test]
fn in_a_deputy_call_no_later_level_and_no_clerk_makes_up_for_an_approver() {
    let caller = format!(
        "a\n{VERDICT}\nflow a -> x\nboundary t on=a duration=PT1H -> c\nCALL -> x
        xor x -> pay [= ok = true], no default\n{NO}"
    );
    let chain = format!(
        "d\nuser d who.users==people[i] +onReject=line -> n\n{}\nxor y -> d [= i <= 2], e default",
        script("n", "i", "i + 1", "y")
    );
    let clerk =
        "d\nuser d who=dora -> e\nboundary t on=d duration=PT1H -> k\nuser k assignee=kim -> e";
    for (called, act, last, wanted) in [
        (&*chain, "complete d user=dora", "d", "pay"),
        (&chain, "complete d user=dora decision=reject", "d", "rejected no"),
        (clerk, HOUR, "k", "rejected no"),
    ] {
        let acts = format!(
            r#"$ok=true $i=1 $people=["dora","kim"]; {HOUR}; [c] {act}; [c] complete {last} user=kim"#
        );
        assert_eq!(after(&caller, called, &acts), wanted, "{act}");
    }
}

fn calls(process: &str, next: &str) -> String {
    format!(
        "<callActivity id='c'><extensionElements><zeebe:calledElement processId='{process}'/></extensionElements></callActivity>
        flow c -> {next}"
    )
}

#[test]
fn a_stop_names_the_called_guard_whom_a_timer_has_passed() {
    let called = "g\nuser g who=cfo +guarded=amount +onReject=initiator -> e\nboundary t on=g duration=PT1H -> e";
    let acts =
        format!("; [c] complete g user=cfo decision=reject; complete s user=ines; [c] {HOUR}");
    says(&after("c\nCALL -> pay", called, &acts), "its process has ended without g");
}

#[test]
fn a_call_before_a_payment_that_hands_nothing_in_gets_a_notice() {
    for (inside, work, has_notice) in [
        ("", "pays=true", true),
        ("", "", false),
        ("<quorate:in variables='all'/>", "pays=true", false),
        ("<quorate:in source='amount' target='sum'/>", "pays=true", false),
    ] {
        let file = model(&format!(
            "start s -> c\n<callActivity id='c' calledElement='child'><extensionElements>{inside}</extensionElements></callActivity>
            flow c -> pay\njob pay {work} -> e\nend e"
        ));
        let found = file.doubts(&engine::Limits::default());
        assert_eq!(found.iter().any(|it| it.rule == "call-without-data"), has_notice, "{inside}");
    }
}
