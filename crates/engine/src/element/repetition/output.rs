//! The part of a run in the collected output of a repeated activity.
//!
//! The variables that the output reads belong to each run. So each run contributes its own values,
//! never those of another run, and they are removed afterwards.

use std::sync::Arc;

use bpmn::{ElementIndex, MultiInstance, Repeat};
use expr::Value;

use super::{loop_of, state_of};
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::instance::SharedMap;
use crate::key::LocalId;

/// These variables as a run begins. What the output hands on under its own name has no value yet: it is what
/// the run is to give. The others have the values around the activity, since the output may calculate with
/// them.
pub(super) fn begun(
    ctx: &Ctx<'_>,
    activity: LocalId,
    element: ElementIndex,
    rules: &MultiInstance,
) -> Variables {
    let (Some(_), Some(source)) = (&rules.output_collection, &rules.output_element) else {
        return Variables::new();
    };
    let branch = ctx.state().activity(activity).map(|open| open.branch);
    let program = ctx.model.program(source);
    // Output mappings set their variables around the run, directly before the output is read.
    let mapped = |name: &str| {
        let mut outputs = ctx.element(element).extras().outputs.iter();
        outputs.any(|output| output.target.first().is_some_and(|target| target == name))
    };
    let own = program.names().iter().filter(|it| !evaluate::is_told_by_instance(it) && !mapped(it));
    let given = program.hands_on();
    let around = |name: &str| {
        let branch = branch.filter(|_| !given.contains(name))?;
        ctx.state().variable(branch, name).cloned()
    };
    own.map(|name| (name.clone(), around(name).unwrap_or(Value::Null))).collect()
}

/// The collection as a completion condition sees it when a run ends: with the results of this pass, never an earlier one.
pub(crate) fn so_far(ctx: &Ctx<'_>, run: LocalId) -> Variables {
    let state = ctx.state();
    let found = loop_of(state, run).and_then(|(activity, element)| {
        let Some(Repeat::MultiInstance(rules)) = &ctx.element(element).extras().repeat else {
            return None;
        };
        let (name, open) = (rules.output_collection.as_ref()?, state_of(state, activity)?);
        let runs = &state.region(state.branch(run).region).branches;
        let (mut outputs, index) = (open.outputs.clone(), runs.binary_search(&run).ok()?);
        let own = rules.output_element.as_ref().and_then(|it| evaluate::value(ctx, run, it).ok());
        outputs.insert(u32::try_from(index).ok()?, own.unwrap_or(Value::Null));
        Some(collected(name, open.plan.total?, &outputs))
    });
    found.unwrap_or_default()
}

/// The results in the order of the runs. Null for one that has not ended.
pub(super) fn collected(name: &str, made: u32, outputs: &SharedMap<u32, Value>) -> Variables {
    let items: Vec<Value> =
        (0..made).map(|index| outputs.get(&index).cloned().unwrap_or(Value::Null)).collect();
    let name: Arc<str> = name.into();
    Variables::from([(name, Value::List(items.into()))])
}
