//! A golden script is cut after each command. What is exported there is refused with a reason, or it
//! stands the same after its import, and goes on the same.

#![allow(clippy::disallowed_methods, reason = "the scripts are read from files")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use engine::transfer::{InstanceLine, readable};
use engine::{ActivityState, Event, Instance, ItemState, Millis, Model, Place};

use super::Files;
use crate::support::{self, Driver, script};

/// So many of a hundred cuts are imported at least.
const ACCEPTED_PERCENT_MIN: usize = 65;

/// The dice of the first depend on the number of facts. In the second, two branches write one variable within
/// a millisecond, and a line does not say which came first.
const LEFT_OUT: [&str; 2] = [
    "each_uuid_is_another_also_within_one_millisecond",
    "p_36_the_other_branch_keeps_what_it_wrote",
];

/// All that is open in an instance, without ids.
fn standing(model: &Model, state: &Instance) -> Vec<String> {
    let node = |it| &model.definition().element(it).id;
    let mut all = vec![
        format!("outcome {:?}", state.outcome().map(|it| (it.class, &it.code))),
        format!("suspended {}", state.suspension().is_some()),
    ];
    let json = |it: &engine::Variables| {
        it.iter().map(|(name, value)| format!("{name}={}", value.to_json())).collect::<Vec<_>>()
    };
    all.extend(json(&state.region(Instance::ROOT_REGION).variables));
    for open in state.activities().values() {
        let what = match &open.state {
            ActivityState::Task(task) => {
                let items = task.items.values().filter_map(|it| {
                    let state = match &it.state {
                        ItemState::Decided { by, decision, .. } => {
                            return Some(format!(
                                "{by} {}",
                                decision.as_deref().unwrap_or("approve")
                            ));
                        }
                        ItemState::Closed(_) => return None,
                        state => state,
                    };
                    Some(format!(
                        "{state:?} {:?} {:?} {:?} {:?}",
                        it.data.assignee,
                        it.owner(),
                        it.data.candidate_users,
                        it.data.candidate_groups
                    ))
                });
                let mut items: Vec<String> = items.collect();
                items.sort();
                items.join(", ")
            }
            ActivityState::Job(job) => format!("{} {}", job.job_type, job.attempts_left),
            ActivityState::Timer(timer) => format!("{:?} {:?}", timer.due, timer.repeats_left),
            ActivityState::Subscription(it) => format!("{:?}", it.wait),
            ActivityState::Loop(it) => format!("{} of {:?}", it.done, it.plan.total),
            ActivityState::Parked { stage } => format!("{stage:?}"),
            _ => String::new(),
        };
        all.push(format!("{}: {what}", node(open.element)));
    }
    for branch in state.branches().values() {
        if let Place::Arrived(join, flow) = branch.at {
            all.push(format!("{} by {flow:?}", node(join)));
        }
    }
    all.sort();
    all
}

/// The commands of a script, up to the first that is meant for a called instance.
fn commands(script: &str) -> Vec<Vec<&str>> {
    let lines = script.split_once("\n---\n").expect("commands").1.lines();
    let commands =
        lines.filter(|it| !it.is_empty() && !it.starts_with(['+', '>', '=', '!', '~', '#']));
    let words = commands.map(|it| it.split_whitespace().collect::<Vec<_>>());
    words
        .take_while(|it| it[0] != "limit" && !it.iter().any(|it| it.starts_with("parent=")))
        .collect()
}

/// A line with one of several faults, which a number chooses.
fn spoiled(line: &InstanceLine, number: usize) -> InstanceLine {
    let mut line = InstanceLine { needs_stored: Vec::new(), ..line.clone() };
    let count = line.past.len();
    if count == 0 {
        return line;
    }
    let (one, other) = (number / 10 % count, line.past[number / 7 % count].clone());
    let step = &mut line.past[one];
    match number % 10 {
        0 => drop(line.past.remove(one)),
        1 => step.node = other.node,
        2 => step.within = Some(other.id),
        3 => step.end = engine::transfer::StepEnd::Moved,
        4 => step.end = engine::transfer::StepEnd::Cancelled,
        5 => step.run = Some(0),
        6 => line.open.push(line.past.remove(one)),
        7 => line.past.push(engine::transfer::LineStep { id: "again".into(), ..other }),
        8 => line.past.reverse(),
        _ => line.past.append(&mut line.open),
    }
    line
}

/// Cuts a script after each command. Says for each cut why it is refused, or how it differs.
fn cuts(script: &str) -> Vec<Result<Option<String>, &'static str>> {
    let model = support::model(script.split_once("\n---\n").expect("a model").0);
    let (commands, mut driver) = (commands(script), Driver::new(model.clone()));
    let (mut batches, mut states): (Vec<(Millis, Vec<Event>)>, Vec<_>) = (Vec::new(), Vec::new());
    for words in &commands {
        script::carry_out(&mut driver, words).expect("a sound script");
        batches.push((driver.now, std::mem::take(&mut driver.events)));
        states.push(driver.instance.has_started().then(|| standing(&model, &driver.instance)));
    }
    let cuts =
        (0..commands.len()).filter(|cut| states[*cut].is_some() && !batches[*cut].1.is_empty());
    let results = cuts.map(|cut| {
        let mut copy = Driver::new(model.clone());
        for words in &commands[..=cut] {
            if words[0] == "deploy" {
                script::carry_out(&mut copy, words).expect("it deploys");
            }
            support::approvals::directory(&mut copy, words);
        }
        let files = Files { directory: copy.library.directory.clone(), ..Files::default() }
            .with("test", &model);
        let text =
            serde_json::to_string(&readable(&[(driver.instance.key(), &batches[..=cut])], &files))
                .expect("JSON");
        let line: InstanceLine = serde_json::from_str(&text).expect("it reads its own line");
        // Whatever is wrong with a line, it is refused, or gives sound instances.
        let _ = files.import(&spoiled(&line, text.len()), batches[cut].0);
        let family = files.import(&line, batches[cut].0).map_err(|it| it.code)?;
        (copy.instance, copy.now, copy.may_stop) =
            (family.members[0].instance.clone(), batches[cut].0, true);
        for (at, words) in commands.iter().enumerate().skip(cut) {
            // Ids, versions and leases are not the same after an import.
            let is_bound = |it: &&str| {
                it.contains('#') || it.starts_with("version=") || it.starts_with("attempt=")
            };
            let was_leased =
                commands[..=cut].iter().any(|it| ["activate", "fail-job"].contains(&it[0]));
            if at > cut
                && (words.iter().any(is_bound)
                    || (was_leased && copy.instance.activities().sum(engine::Measure::Jobs) > 0))
            {
                break;
            }
            let printed = (at > cut).then(|| script::carry_out(&mut copy, words));
            let own = Some(standing(&model, &copy.instance));
            if own != states[at] {
                return Ok(Some(format!(
                    "cut after {cut} `{}`, at `{}`: {printed:?}\n  {own:?}\n  {:?}",
                    commands[cut].join(" "),
                    words.join(" "),
                    states[at]
                )));
            }
        }
        Ok(None)
    });
    results.collect()
}

#[test]
fn what_is_exported_anywhere_is_refused_or_goes_on_the_same() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/scripts");
    let entries = |folder: &Path| {
        std::fs::read_dir(folder).expect("a folder").map(|it| it.expect("an entry").path())
    };
    let (mut refused, mut accepted, mut wrong) = (BTreeMap::<&str, usize>::new(), 0, Vec::new());
    let paths: BTreeSet<_> = entries(&root).flat_map(|it| entries(&it)).collect();
    for path in paths {
        if LEFT_OUT.iter().any(|it| path.ends_with(it)) {
            continue;
        }
        let results = cuts(&std::fs::read_to_string(&path).expect("readable"));
        accepted += results.iter().flatten().count();
        results
            .iter()
            .filter_map(|it| it.as_ref().err())
            .for_each(|code| *refused.entry(code).or_default() += 1);
        wrong.extend(
            results
                .into_iter()
                .flatten()
                .flatten()
                .next()
                .map(|it| format!("{}: {it}", path.display())),
        );
    }
    println!("{accepted} cuts are accepted, refused are {refused:?}");
    assert!(wrong.is_empty(), "{} differ:\n{}", wrong.len(), wrong.join("\n"));
    assert!(accepted * 100 >= (accepted + refused.values().sum::<usize>()) * ACCEPTED_PERCENT_MIN);
}
