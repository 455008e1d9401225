//! The fields of the form of a process: it refuses values that they do not take, and calculates.
//!
//! People and callers must keep all rules. Workers, events and mappings must keep the types. Without a
//! form, every function here returns at once. Who may see and set a field is in [`super::form`].

pub(crate) mod types;
pub(crate) mod range;
pub(crate) mod claims;
pub(crate) mod calculate;
pub(crate) mod borrowed;
pub(crate) mod examine;
pub(crate) mod columns;
pub(crate) mod members;
pub(crate) mod put_off;

use bpmn::{ElementKind, FieldAccess};
use serde::{Deserialize, Serialize};

use self::examine::{Examiner, Occasion, REQUIRED};
use super::data_object::{Place, scope_of};
use super::form::fields_of;
use super::node_form::{self, Demand, Sheet};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::instance::{Holder, Instance};
use crate::key::LocalId;
use crate::operation::check_bytes;
use crate::rejection::Rejection;
use crate::rights::writes::check_writes;

/// What is wrong with the value of a field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct FieldProblem {
    /// Name of the field. In a table it is written as `items.0.price`.
    pub field: String,
    /// `required`, `type`, `option`, `check`, `calculated`, `reserved` or `read_only`; or `range`,
    /// `no_duration`, `phone`, `account`, `picture` or `request` for fields of these types.
    pub rule: String,
    /// What to do. It never quotes a value.
    pub message: String,
}

/// Refuses the variables of a start that break a rule.
pub(crate) fn check_start(
    ctx: &Ctx<'_>,
    initiator: Option<&str>,
    variables: &Variables,
) -> Result<(), Rejection> {
    if ctx.is_preview || (is_unchecked(ctx) && !ctx.model.definition().is_form_closed) {
        return Ok(());
    }
    let examiner = Examiner { initiator, ..examiner(ctx, Occasion::Start) };
    check(&examiner, &Variables::new(), variables)
}

/// Refuses what the holder of an open task has entered, if it breaks a rule or is not theirs to write.
pub(crate) fn check_work(
    ctx: &Ctx<'_>,
    task: LocalId,
    occasion: Occasion,
    variables: &Variables,
) -> Result<(), Rejection> {
    if variables.is_empty() {
        return Ok(());
    }
    check_writes(ctx, task, variables)?;
    let activity = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(task))?;
    if occasion != Occasion::Types {
        borrowed::check_sent(ctx, (activity.branch, activity.element), variables)?;
    }
    let demand = if occasion == Occasion::Types { Demand::Types } else { Demand::Changes };
    let sheet = Sheet::at(ctx, activity.branch, activity.element);
    node_form::check(ctx, sheet.as_ref(), variables, demand)?;
    if is_unchecked(ctx) {
        return Ok(());
    }
    let (model, element) = (ctx.model, activity.element);
    let is_secret = |name: &str| match ctx.element(element).kind {
        ElementKind::UserTask(_) => fields_of(model, element).access(name) == FieldAccess::Hidden,
        // The initiator submits again, and must not learn what others have filled in.
        _ => {
            let variable = columns::meant(model, name).map_or(name, |(table, _)| &table.name);
            ctx.state().has_changed_since_start(variable)
                && model.hides(name)
                && !columns::is_sent(model, fields_of(model, element), variables, name)
        }
    };
    let examiner = Examiner { is_secret: &is_secret, ..examiner(ctx, occasion) };
    let seen = ctx.state().variables_seen(activity.branch);
    check(&examiner, &seen, variables)?;
    if !ctx.results_stay_local(element) {
        return Ok(());
    }
    // Only what the output mappings hand on reaches the process, so that must pass by itself.
    let outputs = &ctx.element(element).extras().outputs;
    let mut handed_on = variables.clone();
    handed_on.retain(|name, _| {
        outputs.iter().any(|it| it.target.first().is_some_and(|it| **it == **name))
    });
    check(&examiner, &seen, &handed_on)
}

/// Refuses what an administrator sets, if it breaks a rule.
pub(crate) fn check_set(
    ctx: &Ctx<'_>,
    place: Place,
    variables: &Variables,
) -> Result<(), Rejection> {
    check_at(ctx, place, Occasion::Change, variables)
}

/// Refuses values of the wrong type, whoever sends them.
pub(crate) fn check_types(
    ctx: &Ctx<'_>,
    place: Place,
    variables: &Variables,
) -> Result<(), Rejection> {
    check_at(ctx, place, Occasion::Types, variables)
}

/// True for a refusal that only asks for values that are still missing.
pub(crate) fn only_asks(problems: &[FieldProblem]) -> bool {
    problems.iter().all(|it| it.rule == REQUIRED)
}

/// Checks those variables that go into the process. One of the same name in another scope is no field.
fn check_at(
    ctx: &Ctx<'_>,
    place: Place,
    occasion: Occasion,
    variables: &Variables,
) -> Result<(), Rejection> {
    if ctx.model.definition().form.is_empty() || variables.is_empty() {
        return Ok(());
    }
    let mut fields = variables.clone();
    fields.retain(|name, _| scope_of(ctx, place, name) == Some(None));
    let held = ctx.state().held_by(Holder::Region(Instance::ROOT_REGION));
    check(&examiner(ctx, occasion), held.unwrap_or(&Variables::new()), &fields)
}

/// A preview examines its values by itself, and goes on without the wrong ones.
fn is_unchecked(ctx: &Ctx<'_>) -> bool {
    ctx.model.definition().form.is_empty() || ctx.is_preview
}

fn examiner<'a>(ctx: &'a Ctx<'_>, occasion: Occasion) -> Examiner<'a> {
    let Ctx { model, library, limits, now, .. } = *ctx;
    let initiator = ctx.state().initiator();
    Examiner { model, library, limits, now, initiator, occasion, is_secret: &|_| false }
}

fn check(examiner: &Examiner<'_>, held: &Variables, sent: &Variables) -> Result<(), Rejection> {
    let problems = examiner.examine(held, sent).problems;
    if !problems.is_empty() {
        return Err(Rejection::FieldInvalid { problems });
    }
    if examiner.occasion == Occasion::Types {
        return Ok(());
    }
    // A table grows by its calculated columns. The next person must be able to send it back.
    let (Examiner { model, limits, .. }, mut set) = (examiner, sent.clone());
    calculate::add_calculated(model, limits, held, &mut set);
    set.iter().try_for_each(|(name, value)| {
        check_bytes(&format!("variable {name}"), value.size_bytes(), limits.variable_bytes_max)
    })
}
