//! The prover finds what breaks a rule, shows it as a trial, and calls nothing sound that is not.

#[path = "../../proofs/fixture.rs"]
mod fixture;
mod answers;
mod walks;
mod drawn;

use engine::prove::{FindingKind, ProofBounds, ProofFinding, ProofReport, ProofVerdict};
use engine::{MoveKind, trial};
use serde_json::Value as Json;

use self::fixture::{Firm, NOW, changes, company, list, procurement, template, text};

/// The files of a changed template.
fn changed(all: &Json, change: &Json) -> Vec<String> {
    let mut files = template(&all["templates"][text(&change["template"])], true);
    let at = files[0].find(&format!(" id=\"{}\"", text(&change["at"]))).unwrap();
    let mut rest = files[0].split_off(at);
    for pair in list(&change["replace"]) {
        assert!(rest.contains(text(&pair[0])), "{change}");
        rest = rest.replacen(text(&pair[0]), text(&pair[1]), 1);
    }
    files[0] += &rest;
    files
}

/// Plays the case of a finding as a trial, which must show the same.
fn confirm(firm: &Firm, finding: &ProofFinding) {
    let Some(case) = &finding.case else { return assert_eq!(finding.kind, FindingKind::Unreached) };
    let (played, refused) =
        trial(firm.process(), firm, (&case.start, &case.moves), NOW, &firm.limits).unwrap();
    assert_eq!((refused, &played.way.problems), (None, &Vec::new()), "{finding:#?}");
    let shows = match finding.kind {
        FindingKind::RuleBroken => played
            .broken
            .iter()
            .any(|(node, it)| *node == finding.node && Some(&it.rule.id) == finding.rule.as_ref()),
        FindingKind::WithoutPerson => {
            // Only a detour can undo an approval.
            let approves = case.moves.iter().any(|it| it.kind == MoveKind::Approve);
            played.outcome.is_some() && (!approves || finding.detours > 0)
        }
        _ => played.outcome.is_none(),
    };
    assert!(shows, "{finding:#?}");
}

/// The findings and the gaps in short.
fn told(report: &ProofReport) -> String {
    let findings = report
        .findings
        .iter()
        .map(|it| format!("{} {}", it.kind.as_str(), it.rule.as_ref().unwrap_or(&it.node)));
    let gaps = report.gaps.iter().map(|it| {
        let about = it.detail.as_ref().or(it.node.as_ref());
        format!("{}: {}", it.kind.as_str(), about.map_or("", String::as_str))
    });
    Vec::from_iter([report.verdict.as_str().to_owned()].into_iter().chain(findings).chain(gaps))
        .join("; ")
}

/// Most steps of one search in the gate.
const STEPS_MAX: u64 = 10_000;

#[test]
fn each_change_of_a_template_is_found_and_its_case_is_a_trial() {
    let (all, people, mut missed) = (changes(), company(0), Vec::new());
    assert!(list(&all["changes"]).len() >= 50);
    for change in list(&all["changes"]) {
        let firm = Firm::of(&changed(&all, change), &people);
        let mut prover = firm.prover(ProofBounds::default());
        let found = loop {
            let (is_over, report) = (prover.advance(50), prover.report(None));
            let found = report
                .findings
                .into_iter()
                .find(|it| it.rule.as_deref() == Some(text(&change["rule"])));
            let steps = report.covered.steps;
            if found.is_some() || is_over || steps > STEPS_MAX {
                println!("{} {}: {steps} steps", change["template"], change["name"]);
                break found;
            }
        };
        found.iter().for_each(|it| confirm(&firm, it));
        missed.extend(found.is_none().then(|| format!("{change}: {}", told(&prover.report(None)))));
    }
    assert!(missed.is_empty(), "{}", missed.join("\n"));
}

#[test]
fn the_rules_of_the_prepared_templates_hold_within_few_steps() {
    let (all, people, mut failed) = (changes(), company(0), Vec::new());
    for (name, it) in all["templates"].as_object().unwrap() {
        let firm = Firm::of(&template(it, true), &people);
        let mut prover = firm.prover(ProofBounds::default());
        prover.advance(STEPS_MAX);
        let report = prover.report(None);
        println!("{name}: {} steps, {}", report.covered.steps, told(&report));
        let holds = report.verdict == ProofVerdict::Holds;
        failed.extend((!holds).then(|| format!("{name}: {} {:?}", told(&report), report.findings)));
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
}

#[test]
fn a_company_of_ten_thousand_has_few_kinds_of_people() {
    let firm = Firm::of(&template(&changes()["templates"]["leave"], true), &company(10_000));
    let report = firm.prove();
    assert_eq!((told(&report).as_str(), report.covered.people), ("holds", 10_028));
    assert!(report.covered.initiators.len() < 30, "{:?}", report.covered);
}

/// The benchmark has the seconds. In the large company, forty cards need more memory than a search has.
#[test]
#[ignore = "long"]
fn long_every_template_and_forty_cards_are_answered_within_their_steps() {
    let all = changes();
    let templates = all["templates"].as_object().unwrap().iter();
    let templates = templates.map(|(name, it)| (name.as_str(), template(it, false), 15_000));
    for (name, files, steps_max) in templates.chain([("procurement", vec![procurement()], 300_000)])
    {
        let large = (name != "procurement").then(|| company(10_000));
        for people in [company(0)].into_iter().chain(large) {
            let firm = Firm::of(&files, &people);
            let report = firm.prove();
            let engine::prove::ProofCoverage { steps, states, people, initiators, .. } =
                &report.covered;
            println!(
                "{name}, {people} people of {} kinds: {states} states, {steps} steps, {}",
                initiators.len(),
                told(&report)
            );
            report.findings.iter().for_each(|it| confirm(&firm, it));
            assert!(report.gaps.is_empty() && *steps < steps_max);
        }
    }
}
