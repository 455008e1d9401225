//! The form of a single node, as Camunda has it. Unlike the form of a process, it holds only for what is
//! entered at its node, and its expressions read all that the holder sees there.
//!
//! Who may see and set a field is in [`super::form`]. Without such a form, every function here returns at once.

mod paths;
mod sheet;
mod enter;
mod examine;
mod show;

use std::borrow::Cow;

use bpmn::{Approval, ElementIndex, ElementKind};

pub(crate) use self::enter::add_defaults;
pub(crate) use self::examine::Demand;
pub(crate) use self::paths::{root_of, value_at};
pub(crate) use self::sheet::{Sheet, VALUE, first_hidden};
pub use self::show::{ShownField, fields_of_nodes, node_fields_with};
use super::clock::Clock;
use super::fields::{FieldProblem, columns};
use super::form::fields_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::key::LocalId;
use crate::model::Model;
use crate::rejection::Rejection;

impl<'m> Sheet<'m> {
    /// The form of a task whose branch has these variables. None if its node has none.
    pub(crate) fn of_task(
        model: &'m Model,
        element: ElementIndex,
        held: impl FnOnce() -> Variables,
        now: Option<Clock<'m>>,
    ) -> Option<Self> {
        let fields = Some(model.node_form(element)).filter(|it| !it.is_empty())?;
        let (rights, mut seen) = (fields_of(model, element), held());
        columns::hide(rights, &mut seen);
        Some(Self::new(model, (fields, rights), Some(seen), now))
    }

    /// The form of a start. None if the start event has none.
    pub(crate) fn of_start(model: &'m Model, now: Option<Clock<'m>>) -> Option<Self> {
        let fields = Some(model.start_form()).filter(|it| !it.is_empty())?;
        Some(Self::new(model, (fields, &Approval::PLAIN.fields), None, now))
    }

    /// The same as [`Sheet::of_task`] within a step.
    pub(crate) fn at(ctx: &Ctx<'m>, branch: LocalId, element: ElementIndex) -> Option<Self> {
        Self::of_task(
            ctx.model,
            element,
            || ctx.state().variables_seen(branch),
            Some(Clock::of(ctx)),
        )
    }
}

/// What somebody has sent, as its form hands it in. Without a form, that is what was sent.
pub(crate) fn handed_in<'v>(sheet: Option<&Sheet<'_>>, sent: &'v Variables) -> Cow<'v, Variables> {
    sheet.map_or(Cow::Borrowed(sent), |it| Cow::Owned(it.handed_in(sent)))
}

/// What the expression fields of a node give now, with some values in place of the present ones.
pub(crate) fn calculated(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    instead: Variables,
) -> Variables {
    let (names, _) = ctx.model.calculated_at(element);
    if names.is_empty() {
        return Variables::new();
    }
    let mut values = ctx.state().variables_seen(branch);
    values.extend(instead);
    let sheet = Sheet::of_task(ctx.model, element, || values.clone(), Some(Clock::of(ctx)));
    values.extend(sheet.map(|it| it.handed_in(&Variables::new())).unwrap_or_default());
    values.retain(|name, _| names.contains(&&**name));
    values
}

/// Refuses the values that break a rule of a form. A preview examines its values by itself.
pub(crate) fn check(
    ctx: &Ctx<'_>,
    sheet: Option<&Sheet<'_>>,
    written: &Variables,
    demand: Demand,
) -> Result<(), Rejection> {
    let problems = sheet.filter(|_| !ctx.is_preview).map(|it| it.problems(written, demand));
    problems
        .filter(|it| !it.is_empty())
        .map_or(Ok(()), |problems| Err(Rejection::FieldInvalid { problems }))
}

/// Takes the variables with a wrong value out, so that a preview can go on without them.
pub(crate) fn leave_out(variables: &mut Variables, problems: &[FieldProblem]) {
    let wrong = problems.iter().filter(|it| !super::fields::only_asks(std::slice::from_ref(it)));
    for problem in wrong {
        variables.retain(|name, _| **name != *problem.field && **name != *root_of(&problem.field));
    }
}

/// The names of all fields, members and columns to which some task has a right.
pub(crate) fn named_by_rights(model: &Model) -> impl Iterator<Item = &str> {
    let tasks = model.definition().elements.iter().filter_map(|it| match &it.kind {
        ElementKind::UserTask(task) => Some(task),
        _ => None,
    });
    tasks.flat_map(|it| it.fields().named.keys()).map(String::as_str)
}
