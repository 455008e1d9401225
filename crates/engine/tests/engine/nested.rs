//! What stops a payment stops it also if a step is moved into a sub-process or a called process.

use crate::computed_values::computes;
use crate::derived_values::IDLE;
use crate::one_account::Family;

const PAY: &str = "job pay pays=true -> e\nend e outcome=paid";

/// Plays commands three times: with the step `c` where the process has it, in a sub-process and in a call. `STEP`
/// stands for its line, and `@` for its id in a command.
fn stops_everywhere(
    process: &str,
    (kind, rules, next): (&str, &str, &str),
    commands: &str,
    why: &str,
) {
    let inner = format!("start ws -> w\n{kind} w {rules} -> we\nend we");
    for (line, called, id) in [
        (format!("{kind} c {rules} -> {next}"), IDLE, "c"),
        (format!("sub c -> {next} {{\n{inner}\n}}"), IDLE, "w"),
        (format!("CALL\nflow c -> {next}"), &*inner, "w"),
    ] {
        let mut family = Family::start(&process.replace("STEP", &line), called);
        family.members[0].may_stop = true;
        for command in commands.split("; ") {
            let is_called = called != IDLE && command.contains('@');
            let at = if is_called { family.members.len() - 1 } else { 0 };
            let printed = family.run(at, &command.replace('@', id));
            assert!(!printed.starts_with('!'), "{line}\n{command}: {printed}");
        }
        assert!(family.state().contains(why), "{line}\n{}", family.state());
    }
}

#[test]
fn an_approver_behind_a_message_is_owed_after_the_flow_has_gone_back() {
    stops_everywhere(
        &format!(
            "start s -> a\nuser a who=cfo +guarded=amount -> b\nuser b who=bob -> pay
            boundary m on=b message=objection keep -> c\nSTEP\nend x outcome=heard\n{PAY}"
        ),
        ("user", "who=law", "x"),
        "complete a user=cfo; message m name=objection; complete b user=bob $amount=101; complete a user=cfo",
        "the event m that led there has not come again",
    );
}

#[test]
fn a_level_of_a_chain_that_has_missed_a_change_stops_the_payment() {
    stops_everywhere(
        "start s -> d\nuser d assignee=ines -> a\nuser a who==next +guarded=amount -> x
        xor x -> a [= next != null], c default\nSTEP\nend e",
        ("job", "pays=true", "e"),
        r#"complete d user=ines $next="ann"; complete a user=ann $next="bob"; complete a user=bob $next=null $amount=900"#,
        "amount has changed since ann approved",
    );
}

#[test]
fn a_terminate_end_spares_no_guard_of_a_first_value() {
    stops_everywhere(
        &format!(
            "start s -> p\nsub p -> b {{\nstart ps -> f\nand f -> a, c\nuser a who=cfo +guarded=amount -> t
            STEP\nend t terminate\nend pe\n}}\nuser b who=bob -> pay\n{PAY}"
        ),
        ("user", "who=law +guarded=amount,iban", "pe"),
        "complete @ user=law; complete a user=cfo $iban=7; complete b user=bob",
        "lacks the approval",
    );
}

#[test]
fn a_terminate_end_of_the_request_spares_no_guard_that_is_asked_again() {
    stops_everywhere(
        "start s -> f\nand f -> c, b\nSTEP\nuser b who=bob -> t
        end t terminate outcome=approved\nend e outcome=paid",
        ("user", "who=cfo +guarded=amount", "e"),
        "complete @ user=cfo; complete b user=bob $amount=900",
        "was to be asked again, and t has ended the request",
    );
}

#[test]
fn the_timer_of_a_sub_process_answers_no_word_that_asks_for_more() {
    for (word, behind) in
        [("escalate", "user v who=vp -> pe"), ("rework", "user v assignee=ines -> c")]
    {
        stops_everywhere(
            &format!(
                "start s -> p\nsub p -> pay {{\nstart ps -> c\nSTEP
                xor x -> v [= decision = \"{word}\"], pe default\n{behind}\nend pe\n}}
                boundary t on=p duration=PT1H -> pay\n{PAY}"
            ),
            ("user", &format!("who=mia +words={word}"), "x"),
            &format!("complete @ user=mia decision={word}; wait 3600000"),
            "its objection was cut off",
        );
    }
}

#[test]
fn an_approver_who_moves_the_level_of_a_chain_ahead_spares_nobody() {
    let [first, next] = [("k", "0"), ("n", "level + 1")].map(|it| computes(it.0, "level", it.1));
    stops_everywhere(
        &format!(
            "start s -> k\n{first}\nflow k -> c\nSTEP\n{next}\nflow n -> x
            xor x -> c [= level < 3], pay default\n{PAY}"
        ),
        ("user", "who=ann +guarded=amount", "n"),
        "complete @ user=ann $level=2",
        "only because level was overwritten",
    );
}
