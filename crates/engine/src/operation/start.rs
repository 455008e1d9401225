//! Start: creates an instance and runs it to its first wait states.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::{check_bytes, check_variables};
use crate::approval;
use crate::command::{StartInstance, Variables};
use crate::ctx::{Ctx, Move};
use crate::data::clock::Clock;
use crate::data::data_object;
use crate::data::fields::{self, calculate};
use crate::data::node_form::{self, Demand, Sheet};
use crate::element::event_sub_process;
use crate::event::{
    InstanceRestarted, InstanceStarted, LocalsSet, NodeEntered, RootCaller, VariablesSet,
};
use crate::instance::Instance;
use crate::model::Model;
use crate::rejection::Rejection;

pub(crate) fn start(ctx: &mut Ctx<'_>, command: &StartInstance) -> Result<(), Rejection> {
    let StartInstance {
        key,
        definition,
        business_key,
        initiator,
        variables,
        at,
        parent,
        caller_path,
        root_caller,
        generation,
    } = command;
    if ctx.state().has_started() {
        return Err(Rejection::AlreadyStarted);
    }
    let id_bytes_max = ctx.limits.id_bytes_max;
    let bytes = |text: &Option<String>| text.as_ref().map_or(0, String::len);
    check_bytes("the business key", bytes(business_key), id_bytes_max)?;
    check_bytes("the initiator", bytes(initiator), id_bytes_max)?;
    let element = entrance(ctx, at.as_deref())?;
    let mut given = completed(ctx.model, initiator.as_deref(), variables);
    // Nobody could fill in the form for an event or a call.
    if parent.is_none() && (at.is_none() || ctx.model.definition().start == Some(element)) {
        let sheet = Sheet::of_start(ctx.model, Some(Clock::of(ctx)));
        given = node_form::handed_in(sheet.as_ref(), &given).into_owned();
        node_form::check(ctx, sheet.as_ref(), &given, Demand::Whole)?;
        fields::check_start(ctx, initiator.as_deref(), &given)?;
    }
    check_variables(ctx, data_object::Place::PROCESS, variables)?;
    // A called instance needs no acknowledgement, because its caller waits for it.
    let acknowledge = match parent {
        None => approval::acknowledge_due(ctx)?,
        Some(_) => None,
    };

    let (key, definition) = (*key, definition.clone());
    let (business_key, initiator) = (business_key.clone(), initiator.clone());
    let (parent, at) = (*parent, ctx.now);
    ctx.emit(InstanceStarted { key, definition, business_key, initiator, parent, at });
    if *generation > 1 {
        ctx.emit(InstanceRestarted { generation: *generation });
    }
    if let Some(path) = caller_path {
        ctx.emit(path.clone());
    }
    if let Some(root) = *root_caller {
        ctx.emit(RootCaller { root });
    }
    crate::account::rules::inherit(ctx);
    approval::earlier_call::take_over_steps(ctx);
    begin(ctx, element, given);
    approval::earlier_call::other_calls::take_over_refused_steps(ctx);
    if let Some(due) = acknowledge {
        approval::await_acknowledge(ctx, element, due);
    }
    Ok(())
}

/// The variables of a start, with the defaults of the form and the name of the initiator.
pub(crate) fn completed(model: &Model, initiator: Option<&str>, given: &Variables) -> Variables {
    let mut variables = given.clone();
    for (name, value) in &model.form().defaults {
        variables.entry(name.clone()).or_insert_with(|| value.clone());
    }
    node_form::add_defaults(model, &mut variables);
    if let (Some(name), Some(user)) = (&model.definition().initiator_variable, initiator) {
        variables.insert(name.as_str().into(), Value::from(user));
    }
    variables
}

/// Sets the variables that came with an event. If the file keeps them for the mappings of the start
/// event, they are set in its branch, otherwise in the process.
pub(crate) fn begin(ctx: &mut Ctx<'_>, element: ElementIndex, mut variables: Variables) {
    let (region, branch) = (Instance::ROOT_REGION, Instance::ROOT_BRANCH);
    if !variables.is_empty() {
        if ctx.element(element).extras().results_stay_local {
            ctx.emit(LocalsSet { branch, variables });
        } else {
            calculate::follow(ctx, &mut variables);
            ctx.emit(VariablesSet { region, variables });
        }
    }
    data_object::declare(ctx, region, None);
    calculate::renew(ctx);
    event_sub_process::arm_all(ctx, region);
    match &ctx.element(element).kind {
        ElementKind::StartEvent(_) => ctx.push(Move::Enter { branch, element }),
        // The message that started the instance is the one that this element waits for.
        _ => {
            ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
            ctx.push(Move::Leave { branch, element });
        }
    }
}

/// The element where the instance begins: the start event without a trigger, or the named event.
fn entrance(ctx: &Ctx<'_>, at: Option<&str>) -> Result<ElementIndex, Rejection> {
    let definition = ctx.model.definition();
    let Some(id) = at else {
        return definition.start_by_key().ok_or_else(|| Rejection::StartNotPossible {
            reason: format!("{} has no start event: a message starts it", definition.key),
        });
    };
    let found = definition.find(id).filter(|element| ctx.model.is_entrance(*element));
    found.ok_or_else(|| Rejection::StartNotPossible {
        reason: format!("{} has no start event {id}", definition.key),
    })
}
