//! With `withdraw="before_first_decision"`, a decision counts wherever in the family it was made.

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::{
    ActOnInstance, Command, DeployedDecision, Directory, Instance, InstanceAction, Key, Library,
    Operator, Pick,
};

use crate::support::{Driver, script};

const POLICY: &str = "policy withdraw=before_first_decision";
const CALLS: &str = "start s -> c\ncall c of=inner -> z\nuser z who=zed -> e\nend e";
const CALLED: &str = "start s -> j\njob j -> d\nuser d who=ines -> x\nuser x who=bob -> y\nuser y who=carl -> e\nend e";

/// Called instances by their keys.
struct Family(BTreeMap<Key, Instance>);

impl Library for Family {
    fn definition(&self, _: &str, _: &Pick) -> Option<u32> {
        None
    }

    fn decision(&self, _: &str, _: &Pick) -> Option<DeployedDecision> {
        None
    }

    fn directory(&self) -> Arc<Directory> {
        Arc::default()
    }

    fn instance(&self, key: Key) -> Option<Instance> {
        self.0.get(&key).cloned()
    }
}

fn run(model: &str, commands: &str) -> Driver {
    let commands = commands.replace("; ", "\n");
    let text = format!("{model}\n---\ndeploy inner=1\nstart by=ines\n{commands}\n");
    script::run(&text, |line, printed| assert!(!printed.starts_with('!'), "{line}: {printed}"))
        .expect("it runs")
}

/// The called instances have the keys from 7 on.
fn may_withdraw(model: &str, commands: &str, called: &[&Driver]) -> bool {
    let Driver { model, instance, now, limits, .. } = run(&format!("{POLICY}\n{model}"), commands);
    let family = Family((7..).map(Key).zip(called.iter().map(|it| it.instance.clone())).collect());
    let command = Command::Govern(ActOnInstance {
        operator: Operator { user: "ines".into(), groups: Vec::new() },
        action: InstanceAction::Withdraw,
        reason: None,
        expected_version: None,
        dry_run: false,
    });
    let done = engine::step(&model, &family, &instance, &command, now, &limits);
    done.inspect_err(|refused| assert_eq!(refused.code(), "OPERATION_NOT_POSSIBLE")).is_ok()
}

const RUNS: &str = "child c key=7 worked";
const HAS_ENDED: &str = "child c key=7 finished";
const SUBMITTED: &str = "complete-job j; complete d user=ines";

#[test]
fn a_decision_in_a_called_process_counts_whether_it_runs_or_has_ended() {
    let decided = run(CALLED, &format!("{SUBMITTED}; complete x user=bob"));
    assert!(!may_withdraw(CALLS, RUNS, &[&decided]));
    assert!(!may_withdraw(CALLS, HAS_ENDED, &[&decided]));
    assert!(!may_withdraw(CALLS, RUNS, &[&run(CALLS, "child c key=8 finished"), &decided]));
}

#[test]
fn a_job_and_a_task_of_the_initiator_are_no_decisions() {
    let submitted = run(CALLED, SUBMITTED);
    assert!(may_withdraw(CALLS, RUNS, &[&submitted]));
    assert!(may_withdraw(CALLS, HAS_ENDED, &[&submitted]));
}

#[test]
fn a_decision_that_was_undone_does_not_count() {
    let retracted = run(CALLED, &format!("{SUBMITTED}; complete x user=bob; retract x user=bob"));
    assert!(may_withdraw(CALLS, RUNS, &[&retracted]));
    let decided = run(CALLED, &format!("{SUBMITTED}; complete x user=bob"));
    let returned = format!("{HAS_ENDED}; return z user=zed to=initiator");
    assert!(may_withdraw(CALLS, &returned, &[&decided]));
}

#[test]
fn a_temporary_step_and_a_vote_before_a_deadline_count() {
    let step =
        "insert before=d who=cfo user=root groups=admin; complete-job j; complete d user=cfo";
    assert!(!may_withdraw(CALLED, step, &[]));
    let vote =
        "start s -> a\nuser a who=ann,bob +mode=all deadline=PT1H/pass -> z\nuser z -> e\nend e";
    assert!(may_withdraw(vote, "wait 3600000", &[]));
    assert!(!may_withdraw(vote, "complete a user=ann; wait 3600000", &[]));
}
