//! Small processes, and the whole answer for each.

use std::sync::Arc;

use engine::prove::{GapKind, ProofBounds, ProofReport};
use engine::{Absence, Directory, Millis, MoveKind, Person};

use super::fixture::{Cards, Firm, NOW, changes, company, list, template};
use super::{changed, confirm, told};

const FORM: &str = r#"<form:fields>
    <form:field name="amount" type="money" currency="EUR" required="true" check="= amount &gt; 0"/>
    <form:field name="days" type="number" required="true" check="= days &gt; 0"/>
    <form:field name="code" type="text" required="true"/>
    <form:field name="bonus" type="number"/>
    <form:field name="score" type="number" later="true"/>
    <form:field name="checker" type="people" required="true"/>
    <form:field name="items" type="table" required="true">
      <form:field name="units" type="number" required="true"/>
      <form:field name="price" type="money" currency="EUR" required="true"/>
      <form:field name="line" type="money" currency="EUR" calculate="= units * price"/>
    </form:field>
    <form:field name="total" type="money" currency="EUR" calculate="= sum(items.line)"/>
    <form:field name="fee" type="money" currency="EUR" calculate="= days * 1"/>
    <form:field name="share" type="money" currency="EUR" calculate="= amount / 1000"/>
    </form:fields>"#;
const FIXED: &str = r#"transferable="false" addDepth="0""#;

fn answer(file: String) -> ProofReport {
    let firm = Firm::of(&[file], &company(0));
    let report = firm.prove();
    report.findings.iter().for_each(|it| confirm(&firm, it));
    report
}

/// A worker, a lawyer, and then the CFO under a condition. The rule wants her `when`.
fn with_cfo(condition: &str, when: &str) -> String {
    let mut it = Cards::default();
    let chief = it.ask(r#"groups="directors" asOne="true""#, FIXED, "");
    let parts = [
        it.node("serviceTask", r#"quorate:pays="false""#, r#"<zeebe:taskDefinition type="rate"/>"#),
        it.ask(r#"groups="law" asOne="true""#, FIXED, ""),
        it.branches(&[(condition, chief)]),
    ];
    let when = when.replace('<', "&lt;");
    it.file(
        &format!(r#"<quorate:rule id="cfo" kind="approval" when="= {when}" roles="CFO"/>{FORM}"#),
        &parts,
    )
}

#[test]
fn borders_are_found_through_calculations_and_results() {
    for (condition, when, wanted) in [
        ("total > 1000", "total > 1000", "holds"),
        ("total > 1000", "total >= 1000", "broken; rule_broken cfo"),
        ("amount * days > 900", "amount * days > 1000", "holds"),
        ("amount * days > 900 and days < 30", "amount * days > 1000", "broken; rule_broken cfo"),
        ("amount > days", "amount > 10 and days < 10", "holds"),
        ("amount > days", "amount >= 10 and days <= 10", "broken; rule_broken cfo"),
        ("days >= 3", "days > 2", "broken; rule_broken cfo"),
        ("fee > 100", "days > 100", "broken; rule_broken cfo"),
        ("fee >= 100", "days >= 100", "holds"),
        ("share > 10", "amount > 10000", "broken; rule_broken cfo"),
        ("share >= 10", "amount > 10000", "holds"),
        ("score > 5 or amount > 10", "amount > 10", "holds"),
        ("score > 5 and amount > 10", "amount > 10", "broken; rule_broken cfo"),
        ("bonus > 5", "false", "broken; stops n4"),
        ("amount > 5 and amount < 3", "false", "broken; unreached n1"),
    ] {
        assert_eq!(told(&answer(with_cfo(condition, when))), wanted, "{condition}, {when}");
    }
}

#[test]
fn an_expression_without_known_borders_is_named_and_nothing_holds() {
    for condition in
        ["string length(code) > 3", "amount * amount > 50", "count(items[price > 9]) > 0"]
    {
        let report = answer(with_cfo(&format!("amount > 10 or {condition}"), "amount > 10"));
        assert_eq!(told(&report), format!("not_finished; expression: amount > 10 or {condition}"));
    }
}

#[test]
fn what_the_samples_cannot_stand_for_is_a_gap() {
    let sum = with_cfo("total > 95", "sum(items.price) > 100");
    let worker = r#"<zeebe:taskDefinition type="rate"/>"#;
    let script = r#"<zeebe:script expression="= days * 7" resultVariable="days"/>"#;
    let texts =
        r#"<form:field name="k" type="text"/><form:field name="l" type="text"/></form:fields>"#;
    for file in [
        sum.replace("units * price", "price - 5"),
        sum.replace("units * price", "if price &lt; 10 then 0 else price"),
        with_cfo("code = k", "code != k and k != l and code != l").replace("</form:fields>", texts),
        with_cfo("days > 1100", "days > 1000")
            .replace("serviceTask", "scriptTask")
            .replace(r#"quorate:pays="false""#, "")
            .replace(worker, script),
    ] {
        let report = answer(file.clone());
        assert!(report.gaps.iter().any(|it| it.kind == GapKind::Expression), "{file}");
    }
}

#[test]
fn without_a_rule_it_finds_what_passes_unseen_or_stands_still() {
    let mut it = Cards::default();
    let law = it.group("law");
    let parts = [it.branches(&[("amount > 10", law)])];
    assert_eq!(told(&answer(it.file(FORM, &parts))), "broken; without_person n5");

    let mut it = Cards::default();
    let parts = [it.node(
        "userTask",
        "",
        r#"<quorate:approval><quorate:participant leader="1"/></quorate:approval>"#,
    )];
    let report = answer(it.file("", &parts));
    assert_eq!(told(&report), "broken; nobody_decides n1");
    let initiator = report.findings[0].case.as_ref().unwrap().start.initiator.as_deref();
    assert!(matches!(initiator, Some("dora" | "nina")), "{initiator:?}");

    let mut it = Cards::default();
    let law = it.group("law");
    let parts = [it.group("finance"), it.branches(&[("amount > 10", law)])];
    let file = it.file(FORM, &parts).replace(
        r#"<exclusiveGateway id="n4" ><extensionElements></extensionElements></exclusiveGateway>"#,
        r#"<parallelGateway id="n4"/>"#,
    );
    assert_eq!(told(&answer(file)), "broken; deadlock n4");
}

#[test]
fn a_person_who_is_picked_may_be_the_one_who_approves_again() {
    let mut it = Cards::default();
    let parts = [
        it.ask(r#"users="= checker""#, FIXED, ""),
        it.ask(r#"groups="law" asOne="true""#, FIXED, ""),
    ];
    let report = answer(it.file(
        &format!(r#"<quorate:rule id="two" kind="different_people" count="2"/>{FORM}"#),
        &parts,
    ));
    assert_eq!(told(&report), "broken; rule_broken two");
    assert_eq!(report.findings[0].detours, 0);
}

#[test]
fn a_person_who_is_picked_may_be_the_stand_in_of_the_initiator() {
    let mut it = Cards::default();
    let parts = [it.ask(r#"users="= checker""#, FIXED, "")];
    let rule = r#"<quorate:rule id="own" kind="not_initiator"/>"#;
    assert_eq!(told(&answer(it.file(&format!("{rule}{FORM}"), &parts))), "broken; rule_broken own");
}

const CFO: &str = r#"<quorate:rule id="cfo" kind="approval" roles="CFO"/>"#;

#[test]
fn an_absence_that_begins_or_ends_later_is_named_if_it_breaks_a_rule() {
    const DAY: u64 = 24 * 60 * 60 * 1000;
    for (asked, (absent, substitute), (from, until), wanted) in [
        ("dirk", ("dirk", "bob"), (11, 20), "not_finished; absence: dirk"),
        ("dirk", ("dirk", "dora"), (11, 20), "holds"),
        ("dirk", ("dirk", "bob"), (1, 9), "holds"),
        ("dirk", ("ann", "bob"), (11, 20), "holds"),
        ("bob", ("bob", "dirk"), (9, 20), "not_finished; absence: bob"),
    ] {
        let mut it = Cards::default();
        let parts = [it.ask(&format!(r#"users="{asked}""#), FIXED, "")];
        let file = it.file(CFO, &parts).replace("superior", "approve");
        let [from, until] = [from, until].map(|day| Millis(NOW.0 + day * DAY - 10 * DAY));
        let (substitute, definitions) = (substitute.to_owned(), Vec::new());
        let absences = vec![Absence { substitute, from, until, definitions, keeps_access: false }];
        let mut directory = Directory::clone(&company(0));
        let person = Person { absences, ..directory.people[absent].clone() };
        directory.people.insert(absent.to_owned(), person);
        let report = Firm::of(&[file], &Arc::new(directory)).prove();
        assert_eq!(told(&report), wanted, "{asked}, {absent}");
    }
}

#[test]
fn an_approver_who_is_added_to_a_vote_can_take_her_approval_back() {
    let mut it = Cards::default();
    let parts = [
        it.ask(r#"groups="directors" asOne="true""#, FIXED, ""),
        it.ask(r#"groups="heads""#, r#"mode="vote" passAt="66%""#, ""),
    ];
    let report = answer(it.file(CFO, &parts));
    assert_eq!(told(&report), "broken; rule_broken cfo");
    let moves = &report.findings[0].case.as_ref().unwrap().moves;
    let rejects = moves.iter().find(|it| it.kind == MoveKind::Reject).unwrap();
    assert_eq!(rejects.user, moves[0].user);
}

#[test]
fn escalations_are_one_detour_together() {
    let mut it = Cards::default();
    let parts = [(); 2].map(|()| it.ask(r#"users="dirk""#, FIXED, ""));
    let file = it.file(CFO, &parts).replace("remind", "escalate").replace("superior", "approve");
    let mut directory = Directory::clone(&company(0));
    let person = Person { leader: Some("bea".to_owned()), ..directory.people["dirk"].clone() };
    directory.people.insert("dirk".to_owned(), person);
    let report = Firm::of(&[file], &Arc::new(directory)).prove();
    assert_eq!(
        (told(&report).as_str(), report.findings[0].detours),
        ("broken; rule_broken cfo", 1)
    );
}

#[test]
fn two_escalations_may_lead_to_one_leader() {
    let mut it = Cards::default();
    let parts = ["fay", "leo"].map(|user| it.ask(&format!(r#"users="{user}""#), FIXED, ""));
    let file = it.file(r#"<quorate:rule id="two" kind="different_people"/>"#, &parts);
    let file = file.replace("superior", "approve");
    assert_eq!(told(&answer(file.clone())), "holds");
    assert_eq!(told(&answer(file.replace("remind", "escalate"))), "broken; rule_broken two");
}

#[test]
fn work_of_a_group_that_escalates_once_it_is_claimed_is_not_proven() {
    let mut it = Cards::default();
    let parts = [it.ask(r#"groups="directors" asOne="true""#, FIXED, "")];
    let file = it.file(CFO, &parts).replace("remind", "escalate");
    assert_eq!(told(&answer(file)), "not_finished; not_played: n1");
}

#[test]
fn a_payment_beside_an_approval_is_found_among_many_branches() {
    let mut it = Cards::default();
    let mut branches = Vec::from_iter(
        ["quality", "personnel", "heads", "law"]
            .map(|group| ("", it.ask(&format!(r#"groups="{group}" asOne="true""#), FIXED, ""))),
    );
    let paying = [
        it.ask(r#"users="fay""#, FIXED, ""),
        it.node("serviceTask", "", r#"<zeebe:taskDefinition type="pay"/>"#),
    ];
    branches.push(("", it.row(&paying)));
    let parts = [it.branches(&branches)];
    let firm = Firm::of(
        &[it.file(
            r#"<quorate:rule id="law" kind="approval_before_payment" groups="law"/>"#,
            &parts,
        )],
        &company(0),
    );
    let mut prover = firm.prover(ProofBounds { detours_max: 0, ..ProofBounds::default() });
    assert!(prover.advance(u64::MAX));
    let report = prover.report(None);
    assert_eq!(
        (told(&report).as_str(), report.covered.side_by_side_max),
        ("broken; rule_broken law", Some(3))
    );
}

#[test]
fn the_case_of_a_way_straight_back_is_the_shortest() {
    let all = changes();
    let is_it = |it: &&serde_json::Value| {
        it["template"] == "advance" && it["name"] == "a way straight back passes the approver"
    };
    let report =
        Firm::of(&changed(&all, list(&all["changes"]).iter().find(is_it).unwrap()), &company(0))
            .prove();
    assert_eq!(told(&report), "broken; rule_broken cfo", "{report:?}");
    let kinds =
        Vec::from_iter(report.findings[0].case.iter().flat_map(|it| &it.moves).map(|it| it.kind));
    use MoveKind::{Approve, Return};
    assert_eq!(
        (report.findings[0].detours, &kinds[..4]),
        (1, &[Approve, Approve, Return, Approve][..]),
        "{kinds:?}"
    );
    assert!(kinds.len() <= 5, "{kinds:?}");
}

#[test]
fn a_search_that_is_cut_short_names_its_bound() {
    let firm = Firm::of(&template(&changes()["templates"]["payment"], true), &company(0));
    let mut prover = firm.prover(ProofBounds::default());
    assert!(!prover.advance(20));
    assert_eq!(told(&prover.report(Some(GapKind::Cancelled))), "not_finished; cancelled: ");
    let mut prover = firm.prover(ProofBounds { bytes_max: 50_000, ..ProofBounds::default() });
    assert!(prover.advance(u64::MAX));
    assert_eq!(told(&prover.report(None)), "not_finished; memory: ");
}
