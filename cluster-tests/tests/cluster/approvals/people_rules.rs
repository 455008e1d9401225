//! Rules about people where two of them meet, as a client sees them. Each test has the number of its row in
//! `docs/spec/people.md`.

use cluster_tests::models::Draft;
use serde_json::{Value, json};

use super::case::*;

const TWO_OF_THREE: &str = r#"mode="vote" passAt="2""#;

/// What people do, a line each: `who node what`, and behind `=` the work items that are open then. `what` is an
/// operation with its target, or the word of a decision; `-` completes without a word. A line that ends with a
/// code in capitals is refused.
#[track_caller]
pub(crate) fn play(case: &Case, steps: &str) {
    for line in steps.lines().map(str::trim).filter(|line| !line.is_empty()) {
        if let Some(open) = line.strip_prefix('=') {
            let open: Vec<&str> = open.split_whitespace().collect();
            assert_eq!(case.open(), open, "{steps}");
            continue;
        }
        let words: Vec<&str> = line.split_whitespace().collect();
        let [who, node, what, more @ ..] = words.as_slice() else { panic!("{line}") };
        let code =
            more.last().filter(|word| word.chars().all(|it| it == '_' || it.is_ascii_uppercase()));
        let answer = act(case, who, node, what, more);
        match code {
            Some(code) => assert_eq!(refused(&answer), **code, "{line} of {steps}"),
            None => assert!(answer.status < 300, "{line}: {} of {steps}", answer.text),
        }
    }
}

fn act(
    case: &Case,
    who: &str,
    node: &str,
    what: &str,
    more: &[&str],
) -> cluster_tests::rest::Answer {
    let first = more.first().copied().unwrap_or_default();
    match what {
        "return" => {
            let mut body = to_of(json!({ "reason": "look again" }), first);
            if more.contains(&"straight_back") {
                body["resubmit"] = json!("straight_back");
            }
            case.work(node, who, "return", body)
        }
        "retract" => case.govern(who, "retract", json!({ "node": node })),
        "transfer" | "delegate" => case.work(node, who, what, json!({ "to": first })),
        "terminate" => case.govern(who, "terminate", json!({ "reason": "no" })),
        "before" | "parallel" => {
            let body = json!({ "users": [first], "position": what });
            case.work(node, who, "add-approver", body)
        }
        "step" => {
            let body = json!({ "node": node, "before": true, "users": [first], "reason": "more" });
            case.govern(who, "steps", body)
        }
        word => {
            let mut body = json!({ "opinion": "said" });
            if word != "-" {
                body["decision"] = json!(word);
            }
            if let Some((name, value)) = first.split_once('=') {
                let value: Value = serde_json::from_str(value).unwrap_or_else(|_| json!(value));
                body["variables"] = json!({ name: value });
            }
            case.work(node, who, "complete", body)
        }
    }
}

/// `d` of ines, the vote `a` of u1, u2 and u3, and `c` of carl.
fn vote(id: &str, approval: &str, rules: &str) -> Draft {
    Draft::new(id)
        .node(&person("d", "ines", ""))
        .node(&people("a", "u1, u2, u3", approval, rules))
        .node(&person("c", "carl", ""))
        .end("done")
        .path("start -> d -> a -> c -> done")
}

#[test]
fn p_01_straight_back_reopens_the_vote_for_who_had_still_to_speak() {
    let case = Case::start(&vote("p-01", r#"mode="all""#, ""));
    play(
        &case,
        "ines d -
         u1 a approve
         u2 a return d straight_back
         = d:ines
         ines d -
         = a:u2 a:u3
         u2 a approve
         = a:u3
         u3 a approve
         = c:carl",
    );
}

#[test]
fn p_02_p_03_a_vote_that_is_taken_back_reopens_the_vote() {
    let line = r#"mode="vote" passAt="2" onReject="line""#;
    let case = Case::start(&vote("p-02", line, ""));
    play(
        &case,
        "ines d -
         u1 a reject
         u2 a reject
         u2 a retract
         u2 a approve
         = a:u3
         u3 a approve
         = c:carl",
    );
    let case = Case::start(&vote("p-03", TWO_OF_THREE, ""));
    play(
        &case,
        "ines d -
         u1 a approve
         u2 a approve
         u2 a retract
         u2 a reject
         = a:u3
         u3 a reject",
    );
    assert_eq!(case.outcome()["class"], "rejected");
}

#[test]
fn p_04_p_05_p_06_a_return_asks_who_took_part() {
    let dissenters = r#"<quorate:return onlyDissenters="true"/>"#;
    let case = Case::start(&vote("p-04", TWO_OF_THREE, dissenters));
    play(
        &case,
        "ines d -
         u1 a reject
         u2 a approve
         u3 a approve
         carl c return a
         = a:u1
         u1 a reject
         = c:carl",
    );
    let case = Case::start(&vote("p-05", r#"mode="all""#, ""));
    play(
        &case,
        "ines d -
         u1 a before x
         x a approve
         u1 a approve
         u2 a approve
         u3 a approve
         carl c return a
         = a:u2 a:u3 a:x
         x a approve
         = a:u1 a:u2 a:u3",
    );
    let deadline = r#"<quorate:deadline after="PT1S" action="pass"/>"#;
    let case = Case::start(&vote("p-06", r#"mode="all""#, deadline));
    play(&case, "ines d -\n u1 a approve");
    wait_for("the deadline", || (case.open() == ["c:carl"]).then_some(()));
    play(&case, "carl c return a\n = a:u1 a:u2 a:u3");
}

#[test]
fn p_07_p_08_nobody_approves_what_is_not_there() {
    let rules = r#"<quorate:deadline after="PT1S" action="pass"/><quorate:field name="cost" access="required"/>"#;
    let case = Case::start(&vote("p-07", r#"mode="any""#, rules));
    play(&case, "ines d -");
    wait_for("an incident", || {
        let troubles = case.standing()["incidents"].as_array().map_or(0, Vec::len);
        (troubles > 0).then_some(())
    });
    play(&case, "= a:u1 a:u2 a:u3\n u1 a approve cost=5\n = c:carl");

    let case = Case::start(&vote("p-08", r#"mode="all" guarded="amount""#, ""));
    play(
        &case,
        "ines d - amount=1
         u1 a approve
         u2 a approve amount=9
         = a:u1 a:u3
         u3 a approve
         u1 a approve
         = c:carl",
    );
}

/// Takes people in; the rest of the directory stays.
#[track_caller]
fn import(people: Value) {
    good(post("/v1/directory", &json!({ "people": people })));
}

fn away(substitute: &str) -> Value {
    json!([{ "substitute": substitute, "from": "2020-01-01T00:00:00Z", "until": "9000-01-01T00:00:00Z" }])
}

#[test]
fn p_09_p_15_p_20_who_left_and_who_is_away() {
    let _imports = imports_a_directory();
    let known = |id: &str| json!({ "id": id });
    import(json!([known("p9-a"), known("p9-b"), known("p9-c"), known("p9-d"), known("p9-x")]));
    let draft = Draft::new("p-09")
        .node(&people("a", "p9-a, p9-b, p9-c", TWO_OF_THREE, ""))
        .node(&person("c", "p9-d", ""))
        .end("done")
        .path("start -> a -> c -> done");
    let case = Case::start(&draft);
    play(&case, "p9-a a approve\n p9-b a approve");
    import(json!([{ "id": "p9-a", "disabled": true }, { "id": "p9-b", "disabled": true }]));
    play(&case, "p9-d c return a");
    assert_eq!(case.standing()["incidents"][0]["code"], "NO_PARTICIPANT", "two are wanted");

    import(json!([known("p9-a"), { "id": "p9-b", "absences": away("p9-x") }]));
    let in_order = r#"mode="all" order="sequential""#;
    let draft = Draft::new("p-15")
        .node(&people("a", "p9-a, p9-c, p9-b", in_order, ""))
        .end("done")
        .path("start -> a -> done");
    let case = Case::start(&draft);
    import(json!([{ "id": "p9-c", "disabled": true }]));
    play(&case, "p9-a a approve\n = a:p9-x");
}

#[test]
fn p_10_p_12_p_13_no_second_vote_and_none_about_the_own_request() {
    let _imports = imports_a_directory();
    import(json!([
        { "id": "p10-a", "absences": away("p10-b") }, { "id": "p10-b" },
        { "id": "p10-c", "absences": away("ines") }, { "id": "ines" }
    ]));
    let draft = |id: &str, users: &str, rules: &str| {
        let task = people("a", users, rules, "");
        Draft::new(id).node(&task).end("done").path("start -> a -> done")
    };
    let case = Case::start(&draft("p-10", "p10-a, p10-b", r#"mode="all""#));
    play(&case, "= a:p10-a a:p10-b");
    let case = Case::start(&draft("p-12", "p10-c", r#"onSelf="superior""#));
    play(
        &case,
        "= a:p10-c\n p10-c a transfer ines ASSIGNEE_NOT_ALLOWED\n p10-c a before ines ASSIGNEE_NOT_ALLOWED",
    );
}

#[test]
fn p_11_p_22_deadlines_and_transfers_keep_votes_apart() {
    let deadline = r#"<quorate:deadline after="PT1S" action="transfer" to="boss"/>"#;
    let case = Case::start(&vote("p-11", r#"mode="all""#, deadline));
    play(&case, "ines d -");
    wait_for("the deadline", || case.open().contains(&"a:boss".to_owned()).then_some(()));
    play(&case, "= a:boss a:u2 a:u3");
    let case = Case::start(&vote("p-22", r#"mode="vote" passAt="1" veto="u1""#, ""));
    play(&case, "ines d -\n u1 a transfer u9\n u9 a reject");
    assert_eq!(case.outcome()["class"], "rejected");
}

#[test]
fn p_14_p_18_one_person_speaks_once_also_through_groups() {
    let groups = |id: &str, rules: &str| {
        let one = |group: &str| format!(r#"<quorate:participant groups="{group}" asOne="true"/>"#);
        let task = format!(
            r#"<userTask id="a"><extensionElements><quorate:approval {rules}>{}{}</quorate:approval></extensionElements></userTask>"#,
            one("law"),
            one("finance")
        );
        Draft::new(id).node(&task).end("done").path("start -> a -> done")
    };
    let complete = |case: &Case, user: &str| {
        let operator = json!({ "user": user, "groups": ["law", "finance"] });
        let key = text(&case.standing()["current_nodes"][0]["key"]).to_owned();
        post(&format!("/v1/tasks/{key}/complete"), &json!({ "operator": operator }))
    };
    let case = Case::start(&groups("p-18", r#"mode="all""#));
    good(complete(&case, "u1"));
    assert_eq!(refused(&complete(&case, "u1")), "DUPLICATE_APPROVER");
    good(complete(&case, "u2"));
    assert_eq!(case.outcome()["code"], "done");
    let case = Case::start(&groups("p-14", r#"mode="all" onSelf="superior""#));
    assert_eq!(refused(&complete(&case, "ines")), "ASSIGNEE_NOT_ALLOWED");
}

#[test]
fn p_16_assistants_and_helpers_do_not_move_the_flow() {
    let task = r#"<userTask id="a"><extensionElements><quorate:approval><quorate:participant users="lead" part="lead"/><quorate:participant users="help" part="assist"/></quorate:approval></extensionElements></userTask>"#;
    let draft = Draft::new("p-16")
        .node(&person("d", "ines", ""))
        .node(task)
        .end("done")
        .path("start -> d -> a -> done");
    let case = Case::start(&draft);
    play(
        &case,
        "ines d -
         help a return d NOT_AUTHORIZED
         help a terminate NOT_AUTHORIZED
         lead a delegate friend
         friend a return d TASK_DELEGATED
         friend a terminate NOT_AUTHORIZED",
    );
}

#[test]
fn p_17_p_19_nobody_never_means_everybody() {
    let _imports = imports_a_directory();
    import(
        json!([{ "id": "p17-boss" }, { "id": "ines" }, { "id": "p17-x", "groups": ["p17-law"], "disabled": true }]),
    );
    let task = |rules: &str, who: &str| {
        format!(
            r#"<userTask id="a"><extensionElements><quorate:approval {rules}><quorate:participant {who}/></quorate:approval></extensionElements></userTask>"#
        )
    };
    for (id, rules, who) in [
        ("p-17", r#"onSelf="superior""#, r#"users="ines""#),
        ("p-19", "", r#"groups="p17-law" asOne="true""#),
    ] {
        let draft = Draft::new(id).node(&task(rules, who)).end("done").path("start -> a -> done");
        let case = Case::start(&draft);
        assert_eq!(case.standing()["incidents"][0]["code"], "NO_PARTICIPANT", "{id}");
    }
}

#[test]
fn p_21_a_handover_says_what_it_leaves() {
    let case = Case::start(&vote("p-21", r#"mode="all" reassignable="false""#, ""));
    play(&case, "ines d -\n u1 c step u1");
    let body = json!({ "from": "u1", "to": "u9", "reason": "left" });
    let reply = good(case.govern("root", "handover", body));
    assert_eq!(each(&reply["warnings"], "code"), ["NOT_REASSIGNABLE"]);
    play(&case, "u1 a -\n u2 a -\n u3 a -\n = c:u9");
}

#[test]
fn p_23_p_24_p_25_p_26_a_rejection_is_a_refusal() {
    let contract = |id: &str, more: &str| {
        let draft = Draft::new(id)
            .node(&person("d", "ines", ""))
            .parallel("fork")
            .node(&person("law", "lea", ""))
            .node(&person("fin", "fred", ""))
            .parallel("join")
            .end("signed");
        let draft = draft.path("start -> d -> fork -> law -> join").path("fork -> fin -> join");
        match more {
            "" => draft.path("join -> signed"),
            condition => draft
                .choice("gate", "signed")
                .node(&person("redo", "ines", ""))
                .path("join -> gate")
                .line_if("gate", "redo", condition)
                .path("redo -> signed"),
        }
    };
    let case = Case::start(&contract("p-23", ""));
    play(&case, "ines d -\n lea law reject");
    assert_eq!(case.outcome()["class"], "rejected", "nothing reads it");
    let case = Case::start(&contract("p-26", r#"decision = "reject""#));
    play(&case, "ines d -\n lea law reject\n fred fin approve\n = redo:ines");
    let by_node = r#"decisions.fin = "reject" and decisions.law = "approve""#;
    let case = Case::start(&contract("p-25", by_node));
    play(&case, "ines d -\n fred fin reject\n lea law -\n = redo:ines");
}

#[test]
fn p_27_every_word_that_approves_needs_what_an_approval_needs() {
    let case = Case::start(&vote("p-27", r#"signatureFor="approve""#, ""));
    play(&case, "ines d -\n u1 a ok SIGNATURE_REQUIRED\n u1 a - SIGNATURE_REQUIRED\n u1 a reject");
}

#[test]
fn p_29_p_30_p_31_a_temporary_step_is_part_of_its_node() {
    let case = Case::start(&vote("p-30", r#"mode="any""#, ""));
    play(
        &case,
        "ines d -
         u1 c step x
         u1 a approve
         = c:x
         x c approve
         u1 a retract RETRACT_NOT_POSSIBLE
         carl c return a
         u1 a approve
         = c:x
         x c reject",
    );
    assert_eq!(case.outcome()["class"], "rejected");
}

#[test]
fn p_32_p_33_p_34_p_35_what_approved_already_means() {
    let one = |id: &str, user: &str, rules: &str| people(id, user, rules, "");
    let again = r#"dedupe="all""#;
    let draft = Draft::new("p-32")
        .node(&one("a", "bob", ""))
        .node(&one("b", "bob", r#"onReject="line""#))
        .node(&one("c", "bob", again))
        .end("done")
        .path("start -> a -> b -> c -> done");
    play(&Case::start(&draft), "bob a -\n bob b reject\n = c:bob");
    let draft = Draft::new("p-33")
        .node(&one("a", "bob", ""))
        .node(&person("t", "tom", ""))
        .node(&one("b", "bob", again))
        .node(&one("c", "bob", r#"dedupe="all" guarded="amount""#))
        .end("done")
        .path("start -> a -> t -> b -> c -> done");
    play(&Case::start_with(&draft, json!({ "amount": 1 })), "bob a -\n tom t - amount=9\n = c:bob");
    let draft = Draft::new("p-34")
        .node(&person("d", "${initiator}", ""))
        .node(&one("a", "ines", again))
        .end("done")
        .path("start -> d -> a -> done");
    play(&Case::start(&draft), "ines d -\n = a:ines");
    let assists = r#"<userTask id="a"><extensionElements><quorate:approval><quorate:participant users="lead" part="lead"/><quorate:participant users="bob" part="assist"/></quorate:approval></extensionElements></userTask>"#;
    let draft = Draft::new("p-35")
        .node(assists)
        .node(&one("b", "bob", again))
        .end("done")
        .path("start -> a -> b -> done");
    play(&Case::start(&draft), "bob a -\n lead a -\n = b:bob");
}

#[test]
fn p_40_p_41_going_straight_back_keeps_the_steps_it_skips() {
    let draft = Draft::new("p-40")
        .node(&person("d", "ines", ""))
        .node(&person("a", "ann", ""))
        .node(&person("b", "bob", ""))
        .end("done")
        .path("start -> d -> a -> b -> done");
    play(
        &Case::start(&draft),
        "ines d -
         ann a -
         bob b return d straight_back
         ines d -
         = b:bob
         ines d retract
         ines d -
         = b:bob
         bob b return a
         = a:ann",
    );
}
