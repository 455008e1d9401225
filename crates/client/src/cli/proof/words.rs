//! Says the answer of a proof in plain words.

use proto::v1::{self, MoveKind};
use serde_json::Value;

use crate::cli::print::escaped;

/// What the spinner says.
pub(super) fn progress(proof: &v1::Proof) -> String {
    match &proof.progress {
        None => "waiting for its turn".to_owned(),
        Some(it) => format!(
            "searching requests with {} detour(s): {} states explored, {} waiting, {} finding(s)",
            it.detours,
            it.states,
            it.waiting,
            proof.findings.len()
        ),
    }
}

/// The rules, what was found, what was not explored, what was covered, and the verdict.
pub(super) fn answer(proof: &v1::Proof) -> String {
    let rules = proof.rules.iter().filter_map(|it| {
        let (rule, owner) =
            (it.rule.as_ref()?, if it.is_of_company { "company rule" } else { "rule" });
        let verdict = if it.verdict == "broken" { "BROKEN" } else { &it.verdict.replace('_', " ") };
        Some(format!("{verdict:12}  {owner} {}: {}", rule.id, proto::rule_sentence(rule)))
    });
    let mut parts = vec![Vec::from_iter(rules)];
    parts.extend(proof.findings.iter().map(|it| finding(proof, it)));
    parts.push(listed("Not explored:", proof.gaps.iter().map(|it| gap(proof, it))));
    let head = if proof.gaps.is_empty() { "Covered:" } else { "Meant to be covered:" };
    parts.push(listed(head, proof.covered.iter().flat_map(|it| covered(proof, it))));
    parts.push(vec![verdict(proof)]);
    // A name or a value can't begin a line of its own, which might look like a verdict.
    let text =
        |lines: &Vec<String>| Vec::from_iter(lines.iter().map(|it| escaped(it, &[]))).join("\n");
    Vec::from_iter(parts.iter().filter(|it| !it.is_empty()).map(text)).join("\n\n")
}

fn listed(head: &str, lines: impl Iterator<Item = String>) -> Vec<String> {
    let mut lines = Vec::from_iter(lines.map(|it| format!("  {it}")));
    if !lines.is_empty() {
        lines.insert(0, head.to_owned());
    }
    lines
}

fn verdict(proof: &v1::Proof) -> String {
    let states = proof.progress.unwrap_or_default().states;
    match proof.verdict.as_str() {
        "holds" if proof.rules.is_empty() => {
            format!("holds: nothing is wrong in {states} states; the process has no rule")
        }
        "holds" => format!("holds: nothing is wrong in {states} states"),
        "broken" => format!("broken: {} finding(s) in {states} states", proof.findings.len()),
        _ => format!("not finished: nothing was found in {states} states, and nothing is proven"),
    }
}

fn element<'a>(proof: &'a v1::Proof, id: &str) -> Option<&'a v1::ProofElement> {
    proof.elements.iter().find(|it| it.id == id)
}

fn name(proof: &v1::Proof, id: &str) -> String {
    format!("\"{}\"", element(proof, id).and_then(|it| it.name.as_deref()).unwrap_or(id))
}

fn finding(proof: &v1::Proof, it: &v1::ProofFinding) -> Vec<String> {
    let (at, rule, detail) = (name(proof, &it.node), it.rule(), it.detail());
    let (head, end) = match it.kind.as_str() {
        "rule_broken" if detail == "unknown" => (
            format!("The condition of rule {rule} can't be evaluated."),
            format!("the last check stops it at {at}"),
        ),
        "rule_broken" => {
            (format!("Rule {rule} is broken."), format!("the last check stops it at {at}"))
        }
        "without_person" => {
            ("A request passes without any person.".to_owned(), format!("it is approved at {at}"))
        }
        "deadlock" => ("A request waits for ever.".to_owned(), format!("it is stuck at {at}")),
        "nobody_decides" => {
            (format!("Nobody can decide {at}."), "it waits for an administrator".to_owned())
        }
        "unreached" => return vec![format!("No request reaches {at}.")],
        _ => (format!("A request stops with {detail}."), format!("it stops at {at}")),
    };
    let Some(case) = &it.shortest_case else { return vec![head] };
    let initiator = case.initiator.as_deref().unwrap_or("somebody");
    let start = format!("{initiator} starts it{}", with(&case.variables_json));
    let steps = [start].into_iter().chain(case.moves.iter().map(|it| step(proof, it))).chain([end]);
    let numbered = steps.enumerate().map(|(at, step)| format!("{}. {step}", at + 1));
    listed(&format!("{head} The shortest case:"), numbered)
}

fn with(variables_json: &str) -> String {
    let variables: serde_json::Map<String, Value> =
        serde_json::from_str(variables_json).unwrap_or_default();
    let each = Vec::from_iter(variables.iter().map(|(name, value)| format!("{name} = {value}")));
    if each.is_empty() { String::new() } else { format!(" with {}", each.join(", ")) }
}

fn step(proof: &v1::Proof, it: &v1::Move) -> String {
    let (who, at, to) = (it.user.as_deref().unwrap_or("somebody"), name(proof, it.node()), it.to());
    let kind_of = |id| element(proof, id).map_or("", |it| it.kind.as_str());
    let deed = match (it.kind(), kind_of(it.node()), &it.decision) {
        (MoveKind::Unspecified | MoveKind::Approve, "start", _) => {
            format!("{who} submits it again")
        }
        (MoveKind::Unspecified | MoveKind::Approve, _, Some(word)) => {
            format!("{who} decides \"{word}\" at {at}")
        }
        (MoveKind::Unspecified | MoveKind::Approve, ..) => format!("{who} approves {at}"),
        (MoveKind::AllApprove, ..) => format!("everybody approves {at}"),
        (MoveKind::Reject, ..) => format!("{who} rejects {at}"),
        (MoveKind::Return, ..) => {
            let to = if kind_of(to) == "start" { "the initiator" } else { &name(proof, to) };
            let is_straight = it.resubmit() == v1::Resubmission::StraightBack;
            let then = if is_straight { ", to come straight back" } else { "" };
            format!("{who} returns it from {at} to {to}{then}")
        }
        (MoveKind::Result, "task", _) => format!("a deadline of {at} passes"),
        (MoveKind::Result, _, Some(outcome)) => format!("{at} ends as {outcome}"),
        (MoveKind::Result, ..) => format!("{at} is done"),
        (MoveKind::Error, ..) => format!("{at} throws the error {}", it.decision()),
        (MoveKind::Transfer, ..) => format!("{who} transfers {at} to {to}"),
        (MoveKind::Delegate, ..) => format!("{who} delegates {at} to {to}"),
        (MoveKind::GiveBack, ..) => format!("{who} gives {at} back"),
        (MoveKind::AddApprover, ..) => format!("{who} adds {to} as an approver of {at}"),
        (MoveKind::Retract, ..) => format!("{who} takes back their decision at {at}"),
        (MoveKind::Withdraw, ..) => format!("{who} withdraws it"),
    };
    deed + &with(&it.variables_json)
}

fn gap(proof: &v1::Proof, it: &v1::ProofGap) -> String {
    let (at, detail) = (name(proof, it.node()), it.detail());
    let words = match it.kind.as_str() {
        "time" => {
            let seconds = detail.parse::<f64>().unwrap_or_default() / 1000.0;
            format!("the time of {seconds} s was over; allow more with --wait, or fewer --detours")
        }
        "memory" => format!("the memory of {detail} MiB was full; allow more with --memory"),
        "cancelled" => "the search was cancelled".to_owned(),
        "length" => format!("a request has more than {detail} moves"),
        "expression" if detail.is_empty() => "the borders of its table are not known".to_owned(),
        "expression" => format!("the borders of `{detail}` are not known"),
        "values" => format!("too many combinations of {detail}, or none that the form takes"),
        "not_played" => "the search can't bring about what it waits for".to_owned(),
        "refused" => format!("the engine refuses what the search enters, with {detail}"),
        "call" => format!("rule {detail} depends on who approves in a called process"),
        "unlike" => "requests that seemed alike have gone different ways".to_owned(),
        "absence" => {
            format!("a request goes wrong here once the absence of {detail} begins or ends")
        }
        other => format!("{other} {detail}"),
    };
    if it.node.is_some() { format!("{at}: {words}") } else { words }
}

fn covered(proof: &v1::Proof, it: &v1::ProofCoverage) -> Vec<String> {
    let field = |it: &v1::CoveredField| {
        let values: Vec<Value> = serde_json::from_str(&it.values_json).unwrap_or_default();
        let word = |it: &Value| if it.is_null() { "empty".to_owned() } else { it.to_string() };
        format!("{}: {}", it.name, Vec::from_iter(values.iter().map(word)).join(", "))
    };
    let mut lines = Vec::from_iter(it.fields.iter().map(field));
    let (count, kinds) = (it.initiators.len(), it.initiators.join(", "));
    lines.push(match it.people {
        0 => "initiators: nobody of the directory; import it, and prove again".to_owned(),
        people => format!("initiators: {people} people of {count} kind(s), played by {kinds}"),
    });
    if !it.acts.is_empty() {
        lines.push(format!("acts: {}", it.acts.join(", ").replace('_', " ")));
    }
    lines.push(format!("detours of one request: at most {}", it.detours));
    lines.extend(it.side_by_side.map(|it| format!("steps side by side: any {it} in every order")));
    let call =
        |id: &String| format!("{}: each outcome, but not what happens inside", name(proof, id));
    lines.extend(it.calls.iter().map(call));
    lines
}
