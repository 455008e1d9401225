//! What may be written at the tasks for which the rights of a node say too much: the initiator's own task, and
//! a temporary step. To send a value back as it is held is always allowed.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, ElementKind, Fields, FormField};
use expr::Value;

use super::reserved::{
    Reserved, first_closed_cell, has_own_form, is_asked, is_deciding, is_named_at, is_of_node,
    is_same, reserved,
};
use crate::approval::step_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::fields::columns::{Refused, path};
use crate::data::fields::members;
use crate::data::fields::types::{items, member};
use crate::data::form::fields_of;
use crate::event::InsertedStep;
use crate::instance::{Activity, Instance};
use crate::key::LocalId;
use crate::model::Model;
use crate::rejection::Rejection;

const OF_OTHERS: &str = "somebody else has written it; leave it out, or send it back unchanged";
const BEYOND_INSERTER: &str = "whoever inserted this step could not write it; leave it out";

/// Refuses what the holder of an open task may not write, although its node would let them.
pub(crate) fn check_writes(
    ctx: &Ctx<'_>,
    task: LocalId,
    variables: &Variables,
) -> Result<(), Rejection> {
    let (model, state) = (ctx.model, ctx.state());
    let activity = state.activity(task).ok_or(Rejection::TaskNotOpen(task))?;
    let changes = variables.iter().filter_map(|(name, sent)| {
        let held = state.variable(activity.branch, name).unwrap_or(&Value::Null);
        (!is_same(held, sent)).then_some(Change { name, held, sent })
    });
    let fields: Vec<Refused> = if let Some(step) = step_of(state, task) {
        let nodes = nodes_of_inserters(state, step);
        let others = || nodes.iter().filter(|it| **it != activity.element);
        let refused =
            |it: Change<'_>| others().find_map(|at| it.beyond(model, fields_of(model, *at)));
        changes.filter_map(refused).collect()
    } else if has_own_form(model) && is_request(model, state, task, activity) {
        changes.filter_map(|it| it.of_initiator(model, state, activity.element)).collect()
    } else {
        return Ok(());
    };
    if fields.is_empty() {
        return Ok(());
    }
    Err(Rejection::FieldNotAllowed { node: ctx.element(activity.element).id.clone(), fields })
}

/// True for a task in which the initiator submits the request: the one at the start event, or the first task of
/// the process if it is theirs.
fn is_request(model: &Model, state: &Instance, task: LocalId, activity: &Activity) -> bool {
    if !is_user_task(model, activity.element) {
        return true;
    }
    let mut path = state.branch(Instance::ROOT_BRANCH).path.iter().map(|it| it.element);
    let mut items = state.task(task).into_iter().flat_map(|it| it.open_items());
    items.any(|(_, it)| it.owner().is_some_and(|owner| state.initiator() == Some(owner)))
        && path.find(|it| is_user_task(model, *it)) == Some(activity.element)
}

/// False for the start event, where the initiator submits again.
pub(crate) fn is_user_task(model: &Model, element: ElementIndex) -> bool {
    matches!(model.definition().element(element).kind, ElementKind::UserTask(_))
}

/// True if the last change of a variable came neither with the start nor with a decision of the initiator.
fn is_by_others(state: &Instance, name: &str) -> bool {
    let is_hers = state
        .writer_of(name)
        .is_some_and(|it| it.is_submit || state.initiator() == Some(&it.person));
    state.has_changed_since_start(name) && !is_hers
}

/// A variable that would get another value.
#[derive(Clone, Copy)]
struct Change<'a> {
    name: &'a str,
    held: &'a Value,
    sent: &'a Value,
}

impl Change<'_> {
    /// Why the initiator may not make it with their request at this element.
    fn of_initiator(self, model: &Model, state: &Instance, at: ElementIndex) -> Option<Refused> {
        let (name, is_draft) = (self.name, is_user_task(model, at));
        let refuse = |why| Some((name.to_owned(), why));
        // A first task may ask for more than the start. It takes what it names, and what is nobody else's.
        let is_lent =
            |name: &str| is_named_at(model, at, name) || (is_draft && !is_of_node(model, name));
        if !is_named_at(model, at, name) {
            let why = reserved(model, name).filter(|it| *it != Reserved::Later || !is_lent(name));
            if let Some(why) = why {
                return refuse(why.hint());
            }
            let is_hidden = !is_draft && model.hides(name);
            if (!is_asked(model, name) || is_hidden) && !is_calculated(model, name) {
                if is_by_others(state, name) {
                    return refuse(OF_OTHERS);
                }
                if !is_draft && *self.held == Value::Null && is_deciding(model, name) {
                    return refuse(Reserved::Deciding.hint());
                }
            }
        }
        let table = model.field(name)?;
        let is_closed = |column: &FormField| column.later && !is_lent(&path(table, column));
        let (_, column) = first_closed_cell(table, is_closed, self.held, self.sent)?;
        Some((path(table, &table.columns[column]), Reserved::Later.hint()))
    }

    /// What of it a holder with these rights could not make.
    fn beyond(self, model: &Model, rights: &Fields) -> Option<Refused> {
        let is_written = rights.access(self.name).may_write() || is_calculated(model, self.name);
        let Some(table) = model.table(self.name).filter(|it| !it.columns.is_empty()) else {
            let part = members::first_beyond(rights, self.name, self.held, self.sent);
            return part
                .filter(|_| !is_calculated(model, self.name))
                .map(|it| (it, BEYOND_INSERTER));
        };
        let (old, new) = (items(self.held), items(self.sent));
        if !is_written && old.len() != new.len() {
            return Some((self.name.to_owned(), BEYOND_INSERTER));
        }
        let is_closed = |column: &FormField| !rights.access(&path(table, column)).may_write();
        let column = if old.len() == new.len() {
            let mut entered = table.columns.iter().filter(|it| it.calculate.is_none());
            entered.find(|it| {
                let is_kept = |(old, new)| is_same(member(old, &it.name), member(new, &it.name));
                is_closed(it) && !old.iter().zip(new).all(is_kept)
            })
        } else {
            first_closed_cell(table, is_closed, self.held, self.sent).map(|it| &table.columns[it.1])
        };
        column.map(|it| (path(table, it), BEYOND_INSERTER))
    }
}

fn is_calculated(model: &Model, name: &str) -> bool {
    model.field(name).is_some_and(|it| it.calculate.is_some())
}

/// The nodes at which the inserter of a step has had work since then. If they are among the people of an earlier
/// step, those of its inserter count too. An administrator who takes no part has none.
fn nodes_of_inserters(state: &Instance, step: LocalId) -> BTreeSet<ElementIndex> {
    let visits = || state.branches().values().flat_map(|it| &it.path);
    let taken = visits().flat_map(|it| &it.steps).map(|(id, it)| (id, it));
    let mut steps: Vec<(&LocalId, &InsertedStep)> = taken.chain(state.inserted()).collect();
    steps.retain(|(id, _)| **id <= step);
    steps.sort_by_key(|(id, _)| **id);
    let (mut inserters, mut nodes) = (BTreeSet::new(), BTreeSet::new());
    for (id, InsertedStep { users, by, at, .. }) in steps.into_iter().rev() {
        if *id != step && !users.iter().any(|it| inserters.contains(it)) {
            continue;
        }
        inserters.insert(by);
        let decided = state.decisions().iter();
        nodes.extend(decided.filter(|it| it.operator == *by && it.at >= *at).map(|it| it.element));
        let takes_part = |task: &LocalId| {
            let mut items = state.task(*task).into_iter().flat_map(|it| it.items.values());
            items.any(|it| it.owner() == Some(by) || it.data.candidate_users.contains(by))
        };
        let open = state.activities().iter().filter(|(id, _)| takes_part(id));
        nodes.extend(open.map(|(_, it)| it.element));
    }
    nodes
}
