//! The last check holds alone: with a fault in any part of the account, the instance stops.

use engine::{DebtKind, IncidentCode, owed};
use planted::Lapse;

use crate::support::{Driver, script};

/// For each part: the fault, the tasks, the commands that would end in an approval, and what is missing.
const CASES: [(Lapse, &str, &str, DebtKind, &str); 5] = [
    (
        Lapse::RefusalLost,
        "user a assignee=ann -> b",
        "complete a user=ann decision=reject",
        DebtKind::Refusal,
        "the refusal of ann at a stands",
    ),
    (
        Lapse::AnyWord,
        "user a assignee=ann -> b",
        "complete a user=ann decision=rejcet",
        DebtKind::Word,
        "the word `rejcet` of ann at a is no approval",
    ),
    (
        Lapse::ChangeUnnoticed,
        "user a who=ann +guarded=amount -> b",
        "complete a user=ann\nset $amount=90000",
        DebtKind::Value,
        "amount has changed since a was decided",
    ),
    (
        Lapse::OneVoteForAll,
        "user a who=ann,cy +mode=all -> b",
        "complete a user=ann",
        DebtKind::Decision,
        "a lacks the approval of cy",
    ),
    (
        Lapse::LeaverDropped,
        "user a who=ann,cy +mode=all +order=sequential -> b",
        "person cy off\ncomplete a user=ann",
        DebtKind::Decision,
        "a lacks the approval of cy",
    ),
];

/// What can stand behind the last task.
const LAST: [&str; 4] = [
    "job out type=pay -> e\nend e",
    "call out of=child -> e\nend e",
    "throw out signal=paid -> e\nend e",
    "end out",
];

fn run(task: &str, last: &str, commands: &str) -> Driver {
    let text = format!(
        "start s -> a\n{task}\nuser b assignee=bob -> out\n{last}\n---\n\
         deploy child=1\nstart by=ines $amount=100\n{commands}"
    );
    script::run(&text, |line, printed| assert!(!printed.starts_with('!'), "{line}: {printed}"))
        .unwrap()
}

fn for_each_stop(check: impl Fn(&str, &str, String, DebtKind, &str)) {
    for (lapse, task, commands, kind, missing) in CASES {
        for last in LAST {
            planted::with(lapse, || {
                check(task, last, format!("{commands}\ncomplete b user=bob"), kind, missing)
            });
        }
    }
}

fn incident(driver: &Driver) -> (u32, &engine::Incident) {
    let (id, incident) = driver.instance.incidents().iter().next().expect("it has stopped");
    (id.0, incident)
}

#[test]
fn a_fault_in_any_part_stops_the_request_and_names_what_is_missing() {
    for_each_stop(|task, last, commands, kind, missing| {
        let driver = run(task, last, &commands);
        let (_, incident) = incident(&driver);
        assert_eq!(incident.code, IncidentCode::NotEarned);
        assert!(incident.message.contains(missing), "{}", incident.message);
        assert_eq!(driver.outcome(), None);
        assert!(
            driver.instance.parcels().is_empty()
                && driver.instance.activities().sum(engine::Measure::Jobs) == 0
        );
        let owed = owed(&driver.model, &driver.library, &driver.instance);
        assert_eq!(
            owed.iter().map(|it| (it.kind, it.node.as_str())).collect::<Vec<_>>(),
            [(kind, "a")]
        );
    });
}

#[test]
fn a_job_that_is_open_is_stopped_too() {
    let commands = "complete a user=ann\ncomplete b user=bob\nset $amount=90000";
    let driver = planted::with(Lapse::ChangeUnnoticed, || run(CASES[2].1, LAST[0], commands));
    assert_eq!(incident(&driver).1.code, IncidentCode::NotEarned);
    assert_eq!(driver.instance.activities().sum(engine::Measure::Jobs), 0);
}

#[test]
fn a_retry_at_the_end_goes_straight_on() {
    let commands = "complete a user=ann decision=rejcet\ncomplete b user=bob";
    planted::with(Lapse::AnyWord, || {
        let id = incident(&run(CASES[1].1, LAST[3], commands)).0;
        let again = format!("{commands}\nmend #{id} user=root groups=admin\ncomplete a user=ann");
        assert_eq!(run(CASES[1].1, LAST[3], &again).outcome(), Some("out"));
    });
}

#[test]
fn a_retry_asks_again() {
    for_each_stop(|task, last, commands, _, _| {
        let id = incident(&run(task, last, &commands)).0;
        let driver = run(task, last, &format!("{commands}\nmend #{id} user=root groups=admin"));
        assert_eq!(driver.nodes(), ["a"]);
        assert!(driver.instance.incidents().is_empty());
    });
}

#[test]
fn a_skip_waives_by_name_and_goes_on() {
    for_each_stop(|task, last, commands, kind, _| {
        let id = incident(&run(task, last, &commands)).0;
        let driver =
            run(task, last, &format!("{commands}\nmend #{id} skip user=root groups=admin"));
        assert!(driver.instance.incidents().is_empty());
        assert!(driver.outcome().is_some() || driver.nodes() == ["out"]);
        let waived = driver.events.iter().find_map(|event| match event {
            engine::Event::Back(engine::BackEvent::DebtsWaived(it)) => {
                Some((it.by.as_str(), it.debts[0].kind))
            }
            _ => None,
        });
        assert_eq!(waived, Some(("root", kind)));
    });
}
