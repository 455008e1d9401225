//! People do random things at the same time, and handlers answer at random. The ledger must add up.

use cluster_tests::ledger::{self, EVENTS};
use rand::rngs::StdRng;
use rand::seq::IndexedRandom;
use rand::{RngExt, SeedableRng};

use super::*;

/// The same number from 0 to 9 for the same attempt.
fn lot(call: &Call) -> u64 {
    (u64::from_str_radix(&call.key()[..8], 16).unwrap()
        + 3 * call.data["attempt"].as_u64().unwrap())
        % 10
}

fn process() -> Draft {
    let back = r#"<quorate:return outOfParallel="true" siblings="cancel"/>"#;
    let draft = Draft::new("walk")
        .node(&person("n1", "ann", ""))
        .parallel("fork")
        .node(&people(
            "n2",
            "ann, bob, carl",
            r#"mode="all" dedupe="all" guarded="amount" onReject="n1""#,
            back,
        ))
        .node(&people(
            "n3",
            "dora, eve",
            r#"mode="any""#,
            &format!(r#"{back}<quorate:deadline after="PT0.1S" action="pass"/>"#),
        ))
        .parallel("join")
        .node(&person("n4", "dora", r#"<quorate:approval autoSkip="= amount = 1"/>"#))
        .node(&people("n5", "bob, eve", r#"mode="all" order="sequential""#, ""))
        .end("done")
        .path("start -> n1 -> fork -> n2 -> join -> n4 -> n5 -> done")
        .path("fork -> n3 -> join");
    having(
        draft,
        &two_handlers(&EVENTS.map(|(pre, post)| format!("{pre}, {post}"))[1..].join(", ")),
    )
}

/// One random command. It may be refused.
fn act(case: &Case, random: &mut StdRng) {
    let standing = case.standing();
    let items: Vec<&Value> = standing["current_nodes"]
        .as_array()
        .unwrap()
        .iter()
        .filter(|it| it["waits_for"]["kind"] == "task")
        .collect();
    let Some(item) = items.choose(random) else { return };
    let (key, user, last) =
        (text(&item["key"]), text(&item["waits_for"]["assignee"]), &standing["last_transition"]);
    let token = random.random_bool(0.6).then_some("*");
    let work = |how, body| case.work_at(key, user, how, body);
    let answer = match random.random_range(0..30) {
        0 => work("complete", json!({"decision": "reject", "ack_token": token})),
        1 | 2 => work(
            "return",
            json!({"to": (["previous", "initiator"].choose(random)), "ack_token": token}),
        ),
        3 => work("transfer", json!({"to": "zoe"})),
        4 => work(
            "add-approver",
            json!({"users": ["max"], "position": (["before", "after", "parallel"].choose(random))}),
        ),
        5 | 6 => work(
            "complete",
            json!({"variables": {"amount": random.random_range(1..3)}, "ack_token": token}),
        ),
        7..=9 => case.govern(
            text(&last["operator"]),
            "retract",
            json!({"node": last["node"], "ack_token": token}),
        ),
        10 => case.govern(
            "root",
            "correct",
            json!({"to": (["n1", "n4"].choose(random)), "reason": "a walk"}),
        ),
        11 => {
            post(&format!("/v1/reservations/{key}/give-up"), &json!({"operator": operator(user)}))
        }
        _ => work("complete", json!({"ack_token": token})),
    };
    assert!(answer.status < 500, "{}", answer.text);
}

#[test]
fn every_reservation_is_confirmed_or_cancelled_as_its_operation_went() {
    ERP.on("walk", |call| match (call.text("phase"), lot(call)) {
        ("try", 0) => strong(),
        ("try", 1 | 2) => weak(),
        ("try", 3) => broken(),
        _ => PASS,
    });
    good(deploy(&process()));
    for seed in (cluster_tests::seed()..).take(30) {
        let case = &Case::of("walk", json!({"amount": 1}));
        std::thread::scope(|scope| {
            for mut random in [seed, seed + 1_000].map(StdRng::seed_from_u64) {
                scope.spawn(move || (0..20).for_each(|_| act(case, &mut random)));
            }
        });
        wait_for("the end", || {
            case.govern(
                "root",
                ["withdraw", "terminate"][seed as usize % 2],
                json!({"reason": "over"}),
            );
            case.outcome().as_object().map(drop)
        });
        case.rest();
    }
    let calls = ERP.calls("walk");
    assert_eq!(ledger::violations(&calls, |call| lot(call) != 0), [""; 0]);
    let seen = words(&calls, "phase event");
    for wanted in [
        "confirm task.before_retract",
        "confirm process.before_finish",
        "cancel task.before_return",
        "cancel task.before_submit",
    ] {
        assert!(seen.iter().any(|it| it == wanted), "the walks never had {wanted}");
    }
}
