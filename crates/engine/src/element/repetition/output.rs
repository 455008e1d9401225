//! The part of a run in the collected output of a repeated activity.
//!
//! The variables that the output reads belong to each run. So each run contributes its own values,
//! never those of another run, and they are removed afterwards.

use bpmn::{ElementIndex, MultiInstance};
use expr::Value;

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate;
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
