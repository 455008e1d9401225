//! What a task says of itself is what its commands do: the actions of each person, and the approvals
//! that are enough. Both are compared in every state that a few commands lead to.

use std::collections::BTreeSet;

use engine::{
    ActOnItem, BackTo, Command, CompleteTask, EqualVoters, Event, Instance, InstanceAction,
    LocalId, Operator, Position, ReturnTask, SiblingPolicy, Step, TaskEvent, TaskRef, WorkAction,
    actions, step, voting,
};

use crate::support::Driver;

const PEOPLE: [&str; 6] = ["ann", "bob", "carl", "new", "ines", "root"];
/// Attributes of the task `b`.
const TASKS: [&str; 12] = [
    "assignee=ann +opinionFor=*",
    "assignee=ann +addDepth=0 back.to=signer",
    "groups=staff back.reasonRequired=true",
    "groups=staff +onSelf=skip",
    "",
    "who=ann,bob +mode=any",
    "who=ann,bob,carl +mode=all +order=sequential back.to=signer",
    "who=ann,bob +mode=all back.strategy=last_submitter",
    "who=ann,bob*5,carl +mode=vote +passAt=50%",
    "who=ann,bob*2,carl*3 +mode=vote +passAt=weight~4",
    "who=ann*2,bob*2,carl*2 +mode=vote +passAt=weight~3",
    "who=ann!lead,bob!assist",
];

fn operator(user: &str) -> Operator {
    let group = if user == "root" { "admin" } else { "staff" };
    Operator { user: user.to_owned(), groups: vec![group.to_owned()] }
}

/// Real commands with all that they may need, each with its action.
fn commands(item: LocalId, user: &str) -> Vec<(&'static str, Command)> {
    let (task, operator) = (|| TaskRef::Task(item), || operator(user));
    let work = |action| {
        let (task, operator) = (task(), operator());
        Command::Work(ActOnItem { task, operator, action, expected_version: None, dry_run: false })
    };
    let decide = |word: &str| {
        Command::CompleteTask(CompleteTask {
            task: task(),
            operator: operator(),
            decision: Some(word.to_owned()),
            opinion: Some("so".to_owned()),
            signature: None,
            variables: Default::default(),
            expected_version: None,
            batch: false,
            dry_run: false,
        })
    };
    let mut all = vec![
        ("claim", Command::ClaimTask { task: task(), operator: operator() }),
        ("unclaim", Command::UnclaimTask { task: task(), operator: operator() }),
        ("approve", decide("approve")),
        ("reject", decide("reject")),
        ("resolve", work(WorkAction::Resolve { opinion: None, variables: Default::default() })),
    ];
    for to in [BackTo::Previous, BackTo::Initiator, BackTo::Signer] {
        let (reason, siblings) = (Some("so".to_owned()), Some(SiblingPolicy::Cancel));
        let back =
            ReturnTask { to, reason, siblings, resubmit: None, variables: Default::default() };
        all.push(("return", work(WorkAction::Return(back))));
    }
    // One of these has no part in the task yet.
    for to in ["new", "other", "third"].map(str::to_owned) {
        all.push(("transfer", work(WorkAction::Transfer { to: to.clone(), note: None })));
        all.push(("delegate", work(WorkAction::Delegate { to: to.clone(), note: None })));
        for position in [Position::Before, Position::Parallel] {
            let add = WorkAction::AddApprover { users: vec![to.clone()], position, note: None };
            all.push(("add_approver", work(add)));
        }
    }
    for user in PEOPLE.into_iter().chain(["other", "third"]).map(str::to_owned) {
        all.push(("remove_approver", work(WorkAction::RemoveApprover { user })));
    }
    all
}

/// Compares a state, and those that follow it. Returns the actions that somebody had.
fn compare(driver: &Driver, state: &Instance, task: LocalId, depth: u32) -> BTreeSet<&'static str> {
    let Driver { model, library, now, limits, .. } = driver;
    let mut seen = BTreeSet::new();
    let mut followed = BTreeSet::new();
    for (item, _) in state.task(task).into_iter().flat_map(|it| it.open_items()) {
        for user in PEOPLE {
            let mut done = BTreeSet::new();
            for (name, command) in commands(item, user) {
                let result = step(model, library, state, &command, *now, limits);
                let Some(step) = result.ok().filter(|it| !it.events.is_empty()) else { continue };
                done.insert(name);
                if name == "approve" {
                    compare_votes(driver, state, task, &step);
                }
                // One command of a kind is followed; of additions, one for each position.
                let units = step.after.task(task).map(|it| it.units.len());
                if depth > 0 && followed.insert((name, units)) {
                    seen.extend(compare(driver, &step.after, task, depth - 1));
                }
            }
            let listed = actions(model, library, state, item, &operator(user), *now, limits);
            assert_eq!(BTreeSet::from_iter(listed), done, "{user}: {:#?}", state.task(task));
            seen.extend(done);
        }
    }
    seen
}

/// An approval passes the task exactly if it brings the weight that is needed.
fn compare_votes(driver: &Driver, state: &Instance, task: LocalId, approval: &Step) {
    let shown = voting(&driver.model, state, task).expect("it is open");
    let (open, activity) = (state.task(task).unwrap(), state.activity(task).unwrap());
    let is_added = |id: LocalId| open.items[&id].added.is_some();
    let has_added = shown.voices.iter().any(|it| is_added(it.key.local()));
    if let Some(voters) = EqualVoters::of(open).filter(|_| !has_added) {
        let needed = voters.needed(&driver.model, activity.element, &open.origin);
        assert_eq!(u64::from(needed), shown.needed.div_ceil(shown.voices[0].weight), "{shown:#?}");
    }
    let item = approval.events.iter().find_map(Event::touches).expect("it has a vote");
    let own = shown.voices.iter().find(|it| it.key.local() == item).expect("it is shown");
    let is_last =
        shown.voices.iter().all(|it| it.unit != own.unit || it == own || it.state == "approved");
    // An approver who was added has to decide as well.
    let is_owed = |it: &engine::Voice| {
        it != own
            && it.weight > 0
            && is_added(it.key.local())
            && ["open", "waiting"].contains(&it.state.as_str())
    };
    let brings = if is_last { own.weight } else { 0 };
    let is_enough = shown.approved + brings >= shown.needed && !shown.voices.iter().any(is_owed);
    let passes = approval.events.iter().any(|event| {
        matches!(event, Event::Task(TaskEvent::Decided(it)) if it.decision.as_deref() == Some("approve"))
    });
    assert_eq!(passes, is_enough, "{own:?} of {shown:#?}");
}

fn at_b(attributes: &str) -> (Driver, LocalId) {
    let text = format!("start s -> a\nuser a assignee=dora -> b\nuser b {attributes} -> e\nend e");
    let mut driver = Driver::started(&text, &[]);
    driver.complete_as("dora", "a", None, &[]).expect("it is hers");
    let task = driver.open("b").expect("it is open");
    (driver, task)
}

#[test]
fn an_action_is_listed_exactly_if_its_command_is_taken() {
    let mut seen = BTreeSet::new();
    for attributes in TASKS {
        let (mut driver, task) = at_b(attributes);
        driver.limits.helpers_max = 1;
        seen.extend(compare(&driver, &driver.instance, task, 2));
        driver.govern(InstanceAction::Suspend { timers_run: false }).expect("it runs");
        assert_eq!(compare(&driver, &driver.instance, task, 0), BTreeSet::new());
    }
    assert_eq!(seen.len(), 10, "{seen:?}");
}
