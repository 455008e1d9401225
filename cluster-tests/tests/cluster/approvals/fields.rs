//! The form of a process: its rules, its calculations, and previews of a start.

use cluster_tests::models::Draft;
use cluster_tests::rest::Answer;
use serde_json::{Value, json};

use super::case::*;

const PURCHASE: &str = r#"
  <field name="subject" label="What for" type="text" required="true" section="Purchase"/>
  <field name="payment" type="choice" options="on delivery, in parts" default="in parts"/>
  <field name="amount" type="money" currency="CNY" calculate="= sum(items.total)" check="= amount &lt; 1000000"/>
  <field name="items" type="table">
    <field name="item" type="text" required="true"/>
    <field name="units" type="number" check="= units &gt; 0" message="At least one"/>
    <field name="price" type="money"/><field name="total" type="money" calculate="= units * price"/>
    <field name="share" type="number" calculate="= total / amount"/>
  </field>
  <field name="from" type="date"/><field name="until" type="date" check="= date(until) &gt;= date(from)"/>
  <field name="budget_item" type="text" later="true"/>"#;
const SUM: &str = r#"<field name="a" type="number"/><field name="b" type="number"/>
  <field name="both" type="number" calculate="= a + b"/>"#;

pub(super) fn with_form(id: &str, fields: &str, more: &str) -> Draft {
    Draft::new(id).node(&format!(
        r#"<extensionElements><fields xmlns="https://quorate.dev/form">{fields}</fields>{more}</extensionElements>"#
    ))
}

/// ann, then carl if the amount is above 100.
fn purchase(id: &str, rules: &str) -> Draft {
    with_form(id, PURCHASE, r#"<quorate:policies title="= string(amount)" searchable="amount"/>"#)
        .node(&person("n1", "ann", rules))
        .node(&person("n3", "carl", ""))
        .choice("x", "done")
        .end("done")
        .path("start -> n1 -> x")
        .line_if("x", "n3", "amount > 100")
        .path("n3 -> done")
}

fn pens(units: i64) -> Value {
    json!({ "subject": "pens", "items": [{ "item": "pen", "units": units, "price": 10 }] })
}

/// `field rule` for each problem.
fn problems(of: &Value) -> Vec<String> {
    let all = of["problems"].as_array().into_iter().flatten();
    all.map(|it| format!("{} {}", text(&it["field"]), text(&it["rule"]))).collect()
}

#[track_caller]
pub(super) fn invalid(answer: Answer) -> Vec<String> {
    assert_eq!(
        (refused(&answer).as_str(), answer.status),
        ("FIELD_INVALID", 422),
        "{}",
        answer.text
    );
    problems(&answer.json)
}

pub(super) fn start(id: &str, variables: Value) -> Answer {
    post("/v1/instances", &json!({ "definition_key": id, "variables": variables }))
}

pub(super) fn set(case: &Case, variables: Value) -> Answer {
    post(&format!("/v1/instances/{}/variables", case.instance), &json!({ "variables": variables }))
}

#[test]
fn a_start_is_told_all_its_problems_at_once() {
    good(deploy(&purchase("form-start", "")));
    let rows = json!([{ "item": "a", "units": 0, "price": 1.005 }, { "units": 1 }]);
    let wrong = json!({ "payment": "never", "items": rows, "from": "2027-02-30" });
    let expected = [
        "items.0.price type",
        "from type",
        "subject required",
        "payment option",
        "items.0.units check",
        "items.1.item required",
    ];
    assert_eq!(invalid(start("form-start", wrong)), expected);
    let with = |name: &str, value: Value| {
        let mut variables = pens(2);
        variables[name] = value;
        start("form-start", variables)
    };
    assert_eq!(invalid(with("amount", json!(19))), ["amount calculated"]);
    let cheap = json!([{ "item": "a", "units": 2, "price": 10, "total": 1 }]);
    assert_eq!(invalid(with("items", cheap)), ["items.0.total calculated"]);
    assert_eq!(invalid(with("items", json!([{ "itme": "a" }]))), ["items type"]);
    assert_eq!(invalid(start("form-start", pens(100_000))), ["amount check"]);
    good(with("amount", json!(20.0)));
    good(with("amount", Value::Null));

    let form = &good(get("/v1/definitions/form-start"))["form"];
    assert_eq!(each(form, "type")[..4], ["text", "choice", "money", "table"]);
    assert_eq!((&form[0]["label"], &form[1]["default"]), (&json!("What for"), &json!("in parts")));
    assert_eq!(form[3]["columns"][3]["calculate"], "units * price");
}

#[test]
fn a_calculated_field_follows_its_inputs_into_gateways_and_titles() {
    let rights = r#"<quorate:field name="amount" access="read"/>"#;
    let case = Case::start_with(&purchase("form-follows", rights), pens(2));
    let variables = case.variables();
    assert_eq!((&variables["amount"], &variables["payment"]), (&json!(20), &json!("in parts")));
    assert_eq!(variables["items"][0]["share"], 1);
    let complete =
        |variables| case.work("n1", "ann", "complete", json!({ "variables": variables }));
    let mut more = pens(20);
    more["amount"] = json!(21);
    assert_eq!(invalid(complete(more.clone())), ["amount calculated"]);
    let preview = json!({ "node": "n1", "variables": { "items": more["items"], "from": 1 } });
    let preview = good(post(&format!("/v1/instances/{}/preview", case.instance), &preview));
    assert_eq!(
        (&preview["variables"]["amount"], problems(&preview)),
        (&json!(200), vec!["from type".into()])
    );
    assert_eq!(preview["way"]["steps"][0]["because"][0]["condition"], "amount > 100");
    more["amount"] = json!(200);
    good(complete(more));
    assert_eq!(case.open(), ["n3:carl"]);
    let found = &good(get("/v1/instances?definition_key=form-follows"))["instances"][0];
    assert_eq!((&found["title"], &found["fields"]["amount"]), (&json!("200"), &json!(200)));
    let warned = good(set(&case, pens(1)));
    assert_eq!(each(&warned["warnings"], "code"), ["ROUTE_DIVERGENCE"]);
}

#[test]
fn everybody_keeps_the_rules_for_what_they_change_and_a_reject_empties_nothing() {
    let mut variables = pens(20);
    (variables["from"], variables["until"]) = (json!("2027-01-01"), json!("2027-01-31"));
    let case = Case::start_with(&purchase("form-change", ""), variables);
    case.approve("n1", "ann");
    let late = json!({ "from": "2027-02-01", "subject": " " });
    let body = json!({ "variables": late });
    let reroute = json!({ "to": "n1", "reason": "why", "variables": late });
    for answer in [
        case.work("n3", "carl", "complete", body.clone()),
        case.back_with("n3", "carl", "n1", body.clone()),
        case.govern("root", "reroute", reroute),
        set(&case, late),
    ] {
        assert_eq!(invalid(answer), ["subject required", "until check"]);
    }
    good(case.work("n3", "carl", "draft", body));
    let mistyped = json!({ "variables": { "from": true } });
    assert_eq!(invalid(case.work("n3", "carl", "draft", mistyped)), ["from type"]);
    let reject = json!({ "decision": "reject", "variables": { "subject": null } });
    assert_eq!(invalid(case.work("n3", "carl", "complete", reject)), ["subject required"]);
    case.reject("n3", "carl");
}

#[test]
fn a_required_result_can_not_be_emptied_where_it_is_hidden() {
    let fields = SUM.replace("calculate=", r#"required="true" calculate="#);
    let task = person("n1", "ann", r#"<quorate:field name="both" access="hidden"/>"#);
    let draft = with_form("form-emptied", &fields, "").node(&task).end("done");
    let case = Case::start_with(&draft.path("start -> n1 -> done"), json!({ "a": 1, "b": 2 }));
    let emptied = case.work("n1", "ann", "complete", json!({ "variables": { "a": null } }));
    assert_eq!(invalid(emptied), ["both required"]);
}

#[test]
fn output_mappings_hand_on_only_what_passes_and_see_the_new_results() {
    let fields = SUM.replace(r#"name="a""#, r#"name="a" check="= a &lt;= b""#);
    let outputs = r#"<zeebe:ioMapping><zeebe:output source="= a" target="a"/><zeebe:output source="= both" target="seen"/></zeebe:ioMapping>"#;
    let draft =
        with_form("form-mapped", &fields, "").node(&person("n1", "ann", outputs)).end("done");
    let case = Case::start_with(&draft.path("start -> n1 -> done"), json!({ "a": 1, "b": 10 }));
    let send = |variables| case.work("n1", "ann", "complete", json!({ "variables": variables }));
    assert_eq!(invalid(send(json!({ "a": 90, "b": 99 }))), ["a check"]);
    good(send(json!({ "a": 5, "both": null })));
    assert_eq!([&case.variables()["seen"], &case.variables()["both"]], [15, 15]);
}

#[test]
fn a_worker_keeps_the_types_and_its_values_are_calculated_with() {
    let draft = with_form("form-worker", SUM, "")
        .job("work", "form-worker", "")
        .expression("double", "= both * 2", "b")
        .node(&person("n1", "ann", ""))
        .end("done")
        .path("start -> work -> double -> n1 -> done");
    let case = Case::start_with(&draft, json!({ "b": 1 }));
    assert_eq!(case.variables()["both"], Value::Null);
    let job = &lease("form-worker", 1)[0];
    assert_eq!(invalid(finish(job, json!({ "a": "2" }))), ["a type"]);
    good(finish(job, json!({ "a": 2, "both": 77 })));
    assert_eq!(case.variables(), json!({ "a": 2, "b": 6, "both": 8 }));
}

#[test]
fn a_calculated_field_is_true_after_a_return_and_after_a_migration() {
    let draft = |fields: &str| {
        with_form("form-back", fields, "")
            .node(&person("n1", "ann", r#"<quorate:return restore="true"/>"#))
            .node(&person("n2", "bob", ""))
            .end("done")
            .path("start -> n1 -> n2 -> done")
    };
    let case = Case::start_with(&draft(SUM), json!({ "a": 2, "b": 3 }));
    good(case.work("n1", "ann", "complete", json!({ "variables": { "a": 10 } })));
    good(set(&case, json!({ "b": 5 })));
    good(case.back("n2", "bob", "n1"));
    assert_eq!(case.variables(), json!({ "a": 2, "b": 5, "both": 7 }));
    good(deploy(&draft(&SUM.replace('+', "*"))));
    let order = json!({ "operator": operator("root"), "reason": "new", "definition_key": "form-back", "version": 1 });
    good(post("/v1/orders/migrate", &order));
    wait_for("the new calculation", || (case.variables()["both"] == 10).then_some(()));
}

#[test]
fn a_vote_that_guards_a_calculated_field_is_asked_again() {
    let draft = with_form("form-guard", SUM, "")
        .node(&people("vote", "ann, bob", r#"mode="all" guarded="both""#, ""))
        .end("done")
        .path("start -> vote -> done");
    let case = Case::start_with(&draft, json!({ "a": 2, "b": 3 }));
    case.approve("vote", "ann");
    good(case.work("vote", "bob", "complete", json!({ "variables": { "a": 4 } })));
    assert_eq!(case.open(), ["vote:ann"]);
}

#[test]
fn a_deployment_finds_what_only_the_expressions_show() {
    let rules = |fields: &str| {
        let draft =
            with_form("form-wrong", &format!(r#"<field name="pay" type="money"/>{fields}"#), "")
                .node(&person("n1", "ann", r#"<quorate:field name="pay" access="hidden"/>"#))
                .end("done");
        let answer = deploy(&draft.path("start -> n1 -> done"));
        each(&answer.json["findings"], "rule").join(" ")
    };
    let number = |more: &str| rules(&format!(r#"<field name="a" type="number" {more}/>"#));
    assert_eq!(number(r#"calculate="= 1 +""#), "expression-invalid");
    assert_eq!(number(r#"calculate="= a + 1""#), "form-circle");
    assert_eq!(number(r#"calculate="= pya""#), "form-reads-unknown");
    assert_eq!(number(r#"calculate="= today().year""#), "form-reads-unknown");
    assert_eq!(number(r#"default="many""#), "form-default-invalid");
    assert_eq!(number(r#"check="= a &lt; pay""#), "form-check-hidden");
    let sound = r#"<field name="t" type="table"><field name="n" type="number"/></field>
      <field name="a" type="number" calculate="= sum(for row in t[n &gt; 0 and item.n &lt; 9] return {x: row.n, y: x}.y)"
        check="= every row in t satisfies row.n != null and initiator != null"/>"#;
    assert_eq!(rules(sound), "");
}

#[test]
fn the_form_of_another_engine_is_checked_like_our_own() {
    let data = r#"<camunda:formData><camunda:formField id="the-days" type="long"><camunda:validation>
      <camunda:constraint name="required"/><camunda:constraint name="max" config="30"/>
      </camunda:validation></camunda:formField></camunda:formData>"#;
    let draft = Draft::new("form-camunda").node(&person("n1", "ann", data)).end("done");
    let case = Case::start(&draft.path("start -> n1 -> done"));
    let complete =
        |days| case.work("n1", "ann", "complete", json!({ "variables": { "the-days": days } }));
    assert_eq!(refused(&complete(Value::Null)), "FIELD_REQUIRED");
    assert_eq!([json!(31), json!(1.5)].map(|it| invalid(complete(it))), [["the-days check"]; 2]);
    good(complete(json!(30)));
}

/// `round node people` for each step.
fn steps(preview: &Value) -> Vec<String> {
    let step = |it: &Value| {
        let people = Vec::from_iter(it["people"].as_array().expect("a list").iter().map(text));
        format!("{} {} {}", it["round"], text(&it["node"]), people.join(","))
    };
    preview["way"]["steps"].as_array().expect("a list").iter().map(step).collect()
}

#[test]
fn a_preview_tells_the_way_of_a_form_that_is_not_complete() {
    let draft = with_form("form-preview", PURCHASE, "")
        .parallel("fork")
        .node(&people("skipped", "eve", r#"autoSkip="= true""#, ""))
        .node(&people("vote", "ann, bob, carl", r#"mode="vote" passAt="2" order="sequential""#, ""))
        .user("law", "lawyers")
        .parallel("join")
        .choice("x", "done")
        .node(&person("n4", "dora", ""))
        .end("done")
        .path("start -> fork -> law -> join -> x")
        .path("fork -> skipped -> vote -> join")
        .line_if("x", "n4", "amount > 100")
        .path("n4 -> done");
    let preview = |body: Value| post("/v1/preview", &body);
    let variables = json!({ "items": pens(20)["items"], "payment": 1 });
    let start = json!({ "definition_key": "form-preview", "variables": variables });
    assert_eq!(refused(&preview(start.clone())), "DEFINITION_NOT_FOUND");
    good(deploy(&draft));
    let begun = good(preview(start));
    assert_eq!(problems(&begun), ["payment type", "subject required"]);
    assert_eq!(begun["variables"]["amount"], 200);
    assert_eq!(steps(&begun), ["1 skipped ", "2 law ", "2 vote ann,bob,carl", "3 n4 dora"]);
    let way = &begun["way"]["steps"];
    assert_eq!(way[0]["passed_by"], "skipped");
    assert_eq!((&way[2]["needed"], &way[2]["sequential"]), (&json!(2), &json!(true)));
    assert_eq!(
        (&way[2]["because"], &way[3]["because"][0]["condition"]),
        (&json!([]), &json!("amount > 100"))
    );

    let after = |moves: Value| {
        post(
            "/v1/trials",
            &json!({ "definition_key": "form-preview", "variables": pens(20), "moves": moves }),
        )
    };
    let law = json!({ "node": "law", "user": "lea", "variables": pens(1) });
    let later = good(after(json!([{ "node": "vote", "user": "ann" }, law])));
    assert_eq!(
        (steps(&later), &later["variables"]["amount"]),
        (vec!["1 vote bob,carl".into()], &json!(10))
    );
    assert_eq!(later["way"]["steps"][0]["needed"], 1);
    let rejected = good(after(json!([{ "kind": "reject", "node": "law", "user": "lea" }])));
    assert_eq!(
        (steps(&rejected).len(), &rejected["way"]["outcome"]["class"]),
        (0, &json!("rejected"))
    );
    assert_eq!(good(get("/v1/instances?definition_key=form-preview"))["instances"], json!([]));
}

#[test]
fn a_preview_and_a_form_know_the_directory() {
    let _imports = imports_a_directory();
    let away = json!([{ "substitute": "fd-b", "from": "2020-01-01T00:00:00Z", "until": "9000-01-01T00:00:00Z" }]);
    let people = json!([{ "id": "fd-a", "absences": away }, { "id": "fd-b" }, { "id": "fd-c", "disabled": true }]);
    good(post("/v1/directory", &json!({ "people": people })));
    let draft =
        with_form("form-people", r#"<field name="who" type="people" required="true"/>"#, "")
            .node(&person("n1", "= who", ""))
            .end("done");
    good(deploy(&draft.path("start -> n1 -> done")));
    for who in ["fd-c", "fd-x"] {
        assert_eq!(invalid(start("form-people", json!({ "who": who }))), ["who option"]);
    }
    let preview = |variables| {
        good(post(
            "/v1/preview",
            &json!({ "definition_key": "form-people", "variables": variables }),
        ))
    };
    let step = &preview(json!({ "who": "fd-a" }))["way"]["steps"][0];
    assert_eq!(step["stand_ins"], json!([{ "person": "fd-b", "absent": "fd-a" }]));
    assert_eq!(each(&preview(json!({}))["way"]["stops"], "node"), ["n1"]);
}
