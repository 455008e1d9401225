//! The form of a task: the variables that its holder sees, those that may be set, and the text that
//! a signature is bound to.
//!
//! These rules only hold for work items. They do not hold for starting, correcting and repairing an
//! instance, or for workers.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt::Write;

use bpmn::{Approval, ElementIndex, ElementKind, FieldAccess, Fields};
use expr::Value;
use serde::{Deserialize, Serialize};
use serde_json::Value as Json;
use sha2::{Digest, Sha256};

use super::fields::calculate::{absent, add_calculated, add_results};
use super::fields::columns;
use super::fields::types::is_empty;
use super::node_form::{self, Demand, Sheet, handed_in, value_at};

use crate::account::rests;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::instance::{DECISION, Instance};
use crate::key::LocalId;
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;

/// The text that a signature under a decision is bound to.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Form {
    /// A JSON object without blanks. Its members are in the order of their names: `decision`,
    /// `fields` (the variables that the holder sees, with the submitted values), `instance`,
    /// `node`, `task`, `user` and `visit`. Keys are decimal text.
    pub text: String,
    /// SHA-256 of the text's UTF-8 bytes: 64 lower-case hexadecimal digits.
    pub sha256: String,
}

#[derive(Serialize)]
struct Signed<'a> {
    decision: Option<&'a str>,
    fields: BTreeMap<&'a str, Json>,
    instance: String,
    node: &'a str,
    task: String,
    user: &'a str,
    visit: u32,
}

/// What the holder of a task of this node may do with the fields of its form. A temporary step has
/// the fields of its node.
#[must_use]
pub fn fields_of(model: &Model, element: ElementIndex) -> &Fields {
    match &model.definition().element(element).kind {
        ElementKind::UserTask(task) => task.fields(),
        _ => &Approval::PLAIN.fields,
    }
}

/// The variables that the holder of an open work item sees: all that its task sees, without hidden
/// fields and columns. None if there is no such work item.
#[must_use]
pub fn visible(model: &Model, instance: &Instance, item: LocalId) -> Option<Variables> {
    let (task, _) = instance.item(item)?;
    let activity = instance.activity(task)?;
    let fields = fields_of(model, activity.element);
    let mut seen = instance.variables_seen(activity.branch);
    // An earlier decision is not a field. Otherwise a form would send it back as if it were new.
    if instance.variable(activity.branch, DECISION).is_none() {
        seen.remove(DECISION);
    }
    columns::hide(fields, &mut seen);
    Some(seen)
}

/// The same once the holder has submitted these variables, with the fields that are calculated from them.
pub(crate) fn visible_with(
    model: &Model,
    instance: &Instance,
    item: LocalId,
    variables: &Variables,
) -> Option<Variables> {
    let activity = instance.activity(instance.item(item)?.0)?;
    let rules = fields_of(model, activity.element);
    let held = instance.variables_seen(activity.branch);
    let sheet = Sheet::of_task(model, activity.element, || held.clone(), None);
    let mut set = entered(model, rules, &held, &handed_in(sheet.as_ref(), variables));
    add_calculated(model, &Limits::default(), &held, &mut set);
    columns::hide(rules, &mut set);
    let mut seen = visible(model, instance, item)?;
    seen.extend(set);
    Some(seen)
}

/// The fields of an open work item that do not appear once its holder has submitted these variables.
/// Hidden ones are left out. None if there is no such work item.
#[must_use]
pub fn absent_with(
    model: &Model,
    instance: &Instance,
    item: LocalId,
    variables: &Variables,
) -> Option<Vec<String>> {
    let activity = instance.activity(instance.item(item)?.0)?;
    let (rules, held) =
        (fields_of(model, activity.element), instance.variables_seen(activity.branch));
    let sheet = Sheet::of_task(model, activity.element, || held.clone(), None);
    let set = entered(model, rules, &held, &handed_in(sheet.as_ref(), variables));
    let mut names = absent(model, &Limits::default(), &[&set, &held]);
    names.retain(|name| rules.access(name) != FieldAccess::Hidden);
    names.extend(sheet.iter().flat_map(|it| it.absent(&set)));
    Some(names)
}

/// Those of the submitted variables that the holder may write, with whole rows in each table.
fn entered(model: &Model, rules: &Fields, held: &Variables, sent: &Variables) -> Variables {
    let allowed = sent.iter().filter_map(|(name, value)| {
        let value = match columns::merged(model, rules, held, (name, value)) {
            Some(table) => table.ok()?,
            None => rules.access(name).may_write().then(|| value.clone())?,
        };
        Some((name.clone(), value))
    });
    allowed.collect()
}

/// The text that a signature is bound to if `user` decides an open work item and sets these
/// variables. None if there is no such work item.
#[must_use]
pub fn form_of(
    model: &Model,
    instance: &Instance,
    item: LocalId,
    user: &str,
    decision: Option<&str>,
    variables: &Variables,
) -> Option<Form> {
    let (task, _) = instance.item(item)?;
    let activity = instance.activity(task)?;
    let fields = visible_with(model, instance, item, variables)?;
    let signed = Signed {
        decision,
        fields: fields.iter().map(|(name, value)| (&**name, value.to_json())).collect(),
        instance: instance.key().to_string(),
        node: &model.definition().element(activity.element).id,
        task: instance.key().with_local(item).to_string(),
        user,
        visit: activity.visit,
    };
    let text = serde_json::to_string(&signed).expect("values are always valid JSON");
    let sha256 = Sha256::digest(&text).iter().fold(String::new(), |mut hex, byte| {
        write!(hex, "{byte:02x}").expect("a text takes what is written");
        hex
    });
    Some(Form { text, sha256 })
}

/// The tables whose rows the holder of an open work item knows by their places, and that were set
/// since its task opened. Rows that the holder has read before may have other places now.
#[must_use]
pub fn unsettled_tables<'i>(model: &Model, instance: &'i Instance, item: LocalId) -> Vec<&'i str> {
    let Some(activity) = instance.item(item).and_then(|it| instance.activity(it.0)) else {
        return Vec::new();
    };
    let rules = fields_of(model, activity.element);
    let changed = instance.changed_since(activity.revision).map(|name| &**name);
    changed.filter(|name| columns::goes_by_place(model, rules, name)).collect()
}

/// Refuses a change of such a table unless the request says which version it has read. Otherwise a
/// cell that the holder can't see could land in another row. A preview writes nothing.
pub(crate) fn check_places(
    ctx: &Ctx<'_>,
    item: LocalId,
    variables: &Variables,
    expected_version: Option<u64>,
) -> Result<(), Rejection> {
    if expected_version.is_some() || ctx.dry_run || variables.is_empty() {
        return Ok(());
    }
    let state = ctx.state();
    let is_changed = |name: &str| {
        variables.get(name).is_some_and(|sent| {
            visible(ctx.model, state, item).is_none_or(|seen| seen.get(name) != Some(sent))
        })
    };
    match state.item(item).and_then(|it| state.activity(it.0)) {
        Some(task) if unsettled_tables(ctx.model, state, item).into_iter().any(is_changed) => {
            Err(Rejection::VersionConflict { expected: task.revision, found: state.version() })
        }
        _ => Ok(()),
    }
}

/// The submitted variables that the holder of an open task may write. Forms send back everything
/// that they show, so fields that are only read are left out. If such a field has changed since the
/// task opened, there is a warning. If it has not changed but another value comes, that was never
/// shown and is refused. Hidden fields are refused too.
pub(crate) fn written(
    ctx: &mut Ctx<'_>,
    task: LocalId,
    variables: &Variables,
) -> Result<Variables, Rejection> {
    let activity = ctx.state().activity(task).ok_or(Rejection::TaskNotOpen(task))?;
    let (branch, element) = (activity.branch, activity.element);
    let variables = &*handed_in(Sheet::at(ctx, branch, element).as_ref(), variables);
    let is_newer = |name: &str| {
        let mut names = ctx.state().changed_since(activity.revision);
        names.any(|changed| changed.as_ref() == name)
    };
    let fields = fields_of(ctx.model, element);
    let is_calculated = |name: &str| ctx.model.field(name).is_some_and(|it| it.calculate.is_some());
    let held = ctx.state().variables_seen(branch);
    let mut seen = held.clone();
    columns::hide(fields, &mut seen);
    let (mut written, mut changed, mut refused) = (Variables::new(), Vec::new(), Vec::new());
    for (name, value) in variables {
        if let Some(table) = columns::merged(ctx.model, fields, &held, (name, value)) {
            match table {
                Ok(table) => written.extend([(name.clone(), table)]),
                Err(refusal) => refused.push(refusal),
            }
            continue;
        }
        match fields.access(name) {
            FieldAccess::Write | FieldAccess::Required => {
                written.insert(name.clone(), value.clone());
            }
            FieldAccess::Hidden => refused.push((name.to_string(), "hidden")),
            FieldAccess::Read if seen.get(name) == Some(value) => {}
            FieldAccess::Read if is_newer(name) && !is_calculated(name) => changed.push(name),
            // It follows from fields that may have changed without this holder.
            FieldAccess::Read if is_newer(name) => {}
            // The form compares it with its result.
            FieldAccess::Read if is_calculated(name) => {
                written.insert(name.clone(), value.clone());
            }
            FieldAccess::Read => refused.push((name.to_string(), "read only")),
        }
    }
    if !refused.is_empty() {
        let node = ctx.element(element).id.clone();
        return Err(Rejection::FieldNotAllowed { node, fields: refused });
    }
    for name in changed {
        let message = format!(
            "{name} is only read here and has changed since the task opened: what came with the request \
             was not written"
        );
        ctx.warn("FIELD_CHANGED", Some(element), message);
    }
    Ok(written)
}

/// Refuses to approve a task while a required field has no value, or the form of its node breaks a rule.
pub(crate) fn check_required(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    decision: Option<&str>,
    variables: &Variables,
) -> Result<(), Rejection> {
    if decision.is_some_and(crate::is_refusal) {
        return Ok(());
    }
    let missing = missing(ctx, branch, element, variables);
    if missing.is_empty() {
        let sheet = Sheet::at(ctx, branch, element);
        return node_form::check(ctx, sheet.as_ref(), variables, Demand::Whole);
    }
    Err(Rejection::FieldRequired { node: ctx.element(element).id.clone(), fields: missing })
}

/// Refuses an approval that comes with another value of a guarded field than the instance has, if its
/// holder can only read the field. The holder has seen an older form.
pub(crate) fn check_seen(
    ctx: &Ctx<'_>,
    task: LocalId,
    sent: &Variables,
    written: &Variables,
) -> Result<(), Rejection> {
    let (state, Some(open)) = (ctx.state(), ctx.state().activity(task)) else { return Ok(()) };
    let sent = handed_in(Sheet::at(ctx, open.branch, open.element).as_ref(), sent);
    if sent.keys().all(|name| written.contains_key(name)) {
        return Ok(());
    }
    let changed = rests::changed(state, open.branch, open.revision, 0);
    let shown =
        visible(ctx.model, state, task).unwrap_or_else(|| state.variables_seen(open.branch));
    let is_stale = changed.iter().any(|it| {
        !written.contains_key(&it.name)
            && sent.get(&it.name).is_some_and(|value| shown.get(&it.name) != Some(value))
            && rests::outdates(ctx, open.element, it)
    });
    if is_stale {
        return Err(Rejection::VersionConflict { expected: open.revision, found: state.version() });
    }
    Ok(())
}

/// True if a required field of the node has no value now. Then a person has to fill it in.
pub(crate) fn lacks_fields(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    !missing(ctx, branch, element, &Variables::new()).is_empty()
}

fn missing(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    variables: &Variables,
) -> Vec<String> {
    let (mut set, mut gone) = (Cow::Borrowed(variables), Vec::new());
    if !ctx.model.form().order.is_empty() {
        let held = ctx.state().variables_seen(branch);
        add_results(ctx, &held, set.to_mut());
        gone = absent(ctx.model, ctx.limits, &[&set, &held]);
    }
    let whole = |name: &str| set.get(name).or_else(|| ctx.state().variable(branch, name));
    let value = |name: &str| {
        whole(name)
            .or_else(|| name.split_once('.').and_then(|it| Some(value_at(whole(it.0)?, it.1))))
    };
    let has_value = |name: &str| match value(name) {
        Some(value) if ctx.model.field(name).is_some() => !is_empty(value),
        value => !matches!(value, None | Some(Value::Null)) && value != Some(&Value::from("")),
    };
    let lacking = |name: &String| match columns::meant(ctx.model, name) {
        Some((table, column)) => columns::first_empty(table, column, value(&table.name)?),
        None => (!has_value(name) && !gone.contains(name)).then(|| name.clone()),
    };
    let named = fields_of(ctx.model, element).named.iter();
    let required = named.filter(|(_, access)| **access == FieldAccess::Required);
    let mut names: Vec<String> = required.filter_map(|(name, _)| lacking(name)).collect();
    for name in Sheet::at(ctx, branch, element).iter().flat_map(|it| it.missing(variables)) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}
