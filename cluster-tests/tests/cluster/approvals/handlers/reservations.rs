//! A try has acted, and its submit never comes.

use super::*;

/// Bob was warned at `n2`, and the third party has reserved.
fn reserved(id: &str, options: &str) -> (Case, Value) {
    ERP.on(id, |_| weak());
    let case = behind_n1(id, &handler(SUBMIT, &format!("{RESERVES} {options}")));
    let token = case.submit(json!({})).json["ack_token"].take();
    (case, token)
}

fn give_up(key: &str, user: &str) -> Answer {
    post(&format!("/v1/reservations/{key}/give-up"), &json!({"operator": operator(user)}))
}

#[track_caller]
fn is_cancelled_once(case: &Case, cause: &str) {
    case.dispatch("cancelled");
    let calls = case.told();
    assert_eq!(words(&calls, "phase cause"), ["try null".to_owned(), format!("cancel {cause}")]);
    assert_eq!(calls[1].text("event_key"), calls[0].key());
}

#[test]
fn s1_47_s1_50_who_gives_up_keeps_the_task_and_the_reservation_is_cancelled() {
    let (case, token) = reserved("s1-50", "");
    let key = case.key("n2", "bob");
    assert_eq!(refused(&give_up(&key, "eve")), "NOT_AUTHORIZED");
    good(give_up(&key, "bob"));
    assert_eq!(each(&good(give_up(&key, "bob"))["warnings"], "code"), ["NOTHING_RESERVED"]);
    is_cancelled_once(&case, "given_up");
    assert_eq!(refused(&case.submit(json!({"ack_token": token}))), "WEAK_BLOCKED");
    assert_ne!(
        tries("s1-50")[0].key(),
        tries("s1-50")[1].key(),
        "a cancelled key is never tried again"
    );
}

#[test]
fn s1_51_a_try_is_confirmed_by_its_submit_and_cancelled_by_everything_else() {
    let (case, token) = reserved("s1-51", "");
    good(case.submit(json!({"ack_token": token})));
    good(case.govern("ines", "withdraw", json!({})));
    assert_eq!(words(&case.told(), "phase"), ["try", "confirm"]);
    for how in ["return", "transfer", "retract", "withdraw", "terminate", "void"] {
        let (case, _) = reserved(&format!("s1-51-{how}"), "");
        good(match how {
            "return" => case.back("n2", "bob", "n1"),
            "transfer" => case.work("n2", "bob", how, json!({"to": "eve"})),
            "retract" => case.govern("ann", how, json!({"node": "n1"})),
            _ => case.govern("root", how, json!({"reason": "over"})),
        });
        is_cancelled_once(&case, if how == "transfer" { "transferred" } else { "closed" });
    }
    is_cancelled_once(&reserved("s1-51-expires", r#"expires="PT1S""#).0, "expired");
}

#[test]
fn s1_51_a_cancel_overtakes_its_try_and_the_late_answer_counts_for_nothing() {
    let case = behind_n1("overtaken", &handler(SUBMIT, &format!(r#"{RESERVES} timeout="PT1M""#)));
    let gate = hold(&ERP, "overtaken", "try");
    std::thread::scope(|scope| {
        let submit = scope.spawn(|| case.submit(json!({})));
        arrived(&ERP, "overtaken", 1);
        good(give_up(&case.instance, "bob"));
        assert_eq!(refused(&submit.join().unwrap()), "PRE_EVENT_FAILED");
    });
    is_cancelled_once(&case, "given_up");
    drop(gate);
    good(case.submit(json!({})));
    assert_eq!(case.rest(), ["cancelled", "delivered", "confirmed", "delivered"]);
}

#[test]
fn s1_54_reservations_are_cancelled_in_reverse_order_and_a_block_needs_no_cancel() {
    ERP.on("reverse", |call| if call.text("handler") == "erp" { strong() } else { PASS });
    let case = behind_n1("reverse", &(two_handlers(SUBMIT) + &handler(SUBMIT, RESERVES)));
    refused(&case.submit(json!({})));
    good(give_up(&case.instance, "bob"));
    assert_eq!(
        words(&case.told(), "phase handler"),
        ["try one", "try two", "try erp", "cancel two", "cancel one"]
    );
}

#[test]
fn x_02_a_reservation_outlasts_a_failed_submit_and_ends_when_another_signer_returns() {
    ERP.on("x-02", |call| if call.text("handler") == "two" { strong() } else { PASS });
    let case = Case::start(&around(
        "x-02",
        &people("n2", "bob, eve", r#"mode="all""#, &two_handlers(SUBMIT)),
    ));
    case.walk(&["n1"]);
    refused(&case.submit(json!({})));
    refused(&case.submit(json!({})));
    assert_eq!(case.rest(), ["reserved", "strong_blocked"]);
    good(case.back("n2", "eve", "n1"));
    assert_eq!(
        words(&case.told(), "phase handler"),
        ["try one", "try two", "try two", "cancel one"]
    );
}

#[test]
fn x_03_a_correction_and_a_reroute_cancel_the_reservations_of_their_tokens() {
    for how in ["correct", "reroute"] {
        let (case, _) = reserved(&format!("x-03-{how}"), "");
        good(case.govern("root", how, json!({"to": "n3", "reason": "the business is there"})));
        is_cancelled_once(&case, "closed");
    }
}

#[test]
fn an_answer_and_its_token_hold_only_for_what_was_asked() {
    for (id, mut other) in [
        ("other-amount", json!({"variables": {"amount": 900}})),
        ("other-decision", json!({"decision": "reject"})),
    ] {
        let (case, token) = reserved(id, "");
        other["ack_token"] = token;
        assert_eq!(refused(&case.submit(other)), "WEAK_BLOCKED");
        assert_eq!(words(&case.told(), "phase cause"), ["try null", "cancel changed", "try null"]);
    }
}
