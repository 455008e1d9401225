//! What a person may do with an open work item now.
//!
//! No rule is stated here. Each action is tried on a copy with the checks of its own command, so
//! the list can't disagree with them. No token moves on, and nobody is called.

use crate::account::{self, words};
use crate::approval::{self, vote::VOICES_MAX};
use crate::back::returnable_with;
use crate::command::{
    ActOnItem, Command, CompleteTask, Operator, Position, ReturnTask, TaskRef, Variables,
    WorkAction,
};
use crate::ctx::Ctx;
use crate::event::{BackTo, SiblingPolicy};
use crate::instance::Instance;
use crate::key::{LocalId, Millis};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;
use crate::step::carry_out;
use crate::{APPROVE, REJECT};

/// Stands for the person whom the operator has still to choose. It is refused after all checks of
/// the operator.
const SOMEBODY: &str = "";

/// The names of the actions that a person may take with an open work item.
#[must_use]
pub fn actions(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    item: LocalId,
    operator: &Operator,
    now: Millis,
    limits: &Limits,
) -> Vec<&'static str> {
    let may = |command: Command| {
        let mut ctx = Ctx::new(model, library, instance, now, limits, &command);
        match carry_out(&mut ctx, instance, &command) {
            // To claim one's own work is no error, but it does nothing.
            Ok(()) => !ctx.events().is_empty(),
            Err(refusal) => !bars_the_person(&refusal),
        }
    };
    let (task, operator) = (|| TaskRef::Task(item), || operator.clone());
    let work = |action| {
        let (task, operator) = (task(), operator());
        let act = ActOnItem { task, operator, action, expected_version: None, dry_run: true };
        may(Command::Work(act))
    };
    let (to, note) = (|| SOMEBODY.to_owned(), || None);
    let position = Position::Before;
    let mut removable = pending_people(instance, item, &operator().user).into_iter();
    let all = [
        ("claim", may(Command::ClaimTask { task: task(), operator: operator() })),
        ("unclaim", may(Command::UnclaimTask { task: task(), operator: operator() })),
        ("approve", may(decision(task(), operator(), APPROVE))),
        ("reject", may(decision(task(), operator(), REJECT))),
        ("return", returns(model, library, instance, item).any(work)),
        ("transfer", work(WorkAction::Transfer { to: to(), note: note() })),
        ("delegate", work(WorkAction::Delegate { to: to(), note: note() })),
        ("resolve", work(WorkAction::Resolve { opinion: None, variables: Variables::new() })),
        ("add_approver", work(WorkAction::AddApprover { users: vec![to()], position, note: None })),
        ("remove_approver", removable.any(|user| work(WorkAction::RemoveApprover { user }))),
    ];
    all.into_iter().filter_map(|(name, is_allowed)| is_allowed.then_some(name)).collect()
}

/// The decisions of an open task that need an opinion, and those that need a signature.
#[must_use]
pub fn demands<'m>(
    model: &'m Model,
    instance: &Instance,
    task: LocalId,
) -> Option<(&'m [String], Vec<String>)> {
    let rules = approval::rules_of(model, instance.activity(task)?);
    let mut signed = rules.signature_for.clone();
    let is_said = signed.iter().any(|it| it == APPROVE || it == words::EVERY);
    signed.extend((words::signs_approvals(rules) && !is_said).then(|| APPROVE.to_owned()));
    Some((&rules.opinion_for, signed))
}

/// The words besides `approve` and `reject` that an open task takes, and that its file names for its people.
#[must_use]
pub fn other_words(model: &Model, instance: &Instance, task: LocalId) -> Vec<String> {
    let named = instance.activity(task).map(|it| words::for_people(model, it.element));
    account::reading(model, instance, |ctx| {
        let is_taken = |word: &&str| approval::check_word(ctx, task, word).is_ok();
        named.into_iter().flatten().filter(is_taken).map(str::to_owned).collect()
    })
}

/// False for a refusal that the person can overcome by what they enter.
fn bars_the_person(refusal: &Rejection) -> bool {
    match refusal {
        Rejection::AssigneeNotAllowed { user, .. } => user != SOMEBODY,
        other => matches!(
            other,
            Rejection::InstanceFinished(_)
                | Rejection::InstanceSuspended { .. }
                | Rejection::TaskNotOpen(_)
                | Rejection::NotAuthorized { .. }
                | Rejection::AlreadyClaimed { .. }
                | Rejection::NotYourTurn(_)
                | Rejection::VoteClosed { .. }
                | Rejection::TaskDelegated { .. }
                | Rejection::NotDelegated(_)
                | Rejection::DuplicateApprover { .. }
                | Rejection::RuleBroken { .. }
                | Rejection::SignNotRemovable { .. }
                | Rejection::ReturnTargetNotAllowed { .. }
                | Rejection::CrossReturnMultiInstanceForbidden { .. }
                | Rejection::OperationNotPossible { .. }
        ),
    }
}

fn decision(task: TaskRef, operator: Operator, word: &str) -> Command {
    Command::CompleteTask(CompleteTask {
        task,
        operator,
        decision: Some(word.to_owned()),
        opinion: None,
        signature: None,
        variables: Variables::new(),
        expected_version: None,
        batch: false,
        dry_run: true,
    })
}

/// A return to the nearest node that is allowed, and one to the previous signer.
fn returns(
    model: &Model,
    library: &dyn Library,
    instance: &Instance,
    item: LocalId,
) -> impl Iterator<Item = WorkAction> {
    let nearest = returnable_with(model, library, instance, item)
        .and_then(|it| it.inside_calls.into_iter().map(|it| it.1).chain(it.allowed).next());
    let targets = nearest.map(|it| BackTo::Node(it.node)).into_iter().chain([BackTo::Signer]);
    targets.map(|to| {
        WorkAction::Return(ReturnTask {
            to,
            reason: Some("a reason".to_owned()),
            siblings: Some(SiblingPolicy::Cancel),
            resubmit: None,
            variables: Variables::new(),
        })
    })
}

/// The first people who have still to decide the task of a work item. Those whom `adder` has added
/// come first.
fn pending_people(instance: &Instance, item: LocalId, adder: &str) -> Vec<String> {
    let task = instance.item(item).and_then(|(task, _)| instance.task(task));
    let items = task.into_iter().flat_map(|task| task.items.values());
    let mut pending: Vec<_> = items.filter(|it| it.is_pending()).collect();
    pending.sort_by_key(|it| it.added.as_ref().is_none_or(|added| added.by != adder));
    let people = pending
        .into_iter()
        .filter_map(|it| it.owner().or(it.data.candidate_users.first().map(String::as_str)));
    people.take(VOICES_MAX).map(str::to_owned).collect()
}
