//! Computes the present result of an element that computes something. Nothing is carried out.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{Element, ElementIndex, ElementKind, MultiInstance, Repeat, ServiceTask, Text, Throw};
use expr::{Scope, Value};

use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::evaluate::{self, Seen};
use crate::element::{business_rule_task, io_mapping, repetition};
use crate::key::LocalId;

/// The present result of an element.
pub(crate) struct Anew {
    /// Names of the variables that it depends on.
    pub(crate) read: BTreeSet<Arc<str>>,
    /// The variables for later elements, or why they are unknown.
    pub(crate) gives: Result<Variables, String>,
}

/// True for an element whose results come only from expressions and decisions.
pub(super) fn computes(element: &Element) -> bool {
    let is_within = match &element.kind {
        ElementKind::StartEvent(_)
        | ElementKind::EndEvent(_)
        | ElementKind::ThrowEvent(_)
        | ElementKind::ServiceTask(_)
        | ElementKind::BusinessRuleTask(_)
        | ElementKind::PassThrough { .. }
        | ElementKind::ExclusiveGateway
        | ElementKind::ParallelGateway
        | ElementKind::InclusiveGateway
        | ElementKind::EventBasedGateway { .. }
        | ElementKind::ComplexGateway { .. } => true,
        ElementKind::CatchEvent(_)
        | ElementKind::BoundaryEvent { .. }
        | ElementKind::UserTask(_)
        | ElementKind::ReceiveTask { .. }
        | ElementKind::CallActivity(_)
        | ElementKind::SubProcess { .. } => false,
    };
    is_within && !is_opaque(element)
}

/// True for such an element if it has any results.
pub(crate) fn gives(element: &Element) -> bool {
    let is_work =
        matches!(element.kind, ElementKind::ServiceTask(_) | ElementKind::BusinessRuleTask(_));
    (is_work || !element.extras().outputs.is_empty()) && computes(element)
}

/// True for work outside of the instance that can use every variable.
pub(super) fn is_opaque(element: &Element) -> bool {
    has_worker(element) || matches!(&element.kind, ElementKind::CallActivity(call) if call.all_in)
}

/// True if a worker does the work of an element, or listens to it.
pub(crate) fn has_worker(element: &Element) -> bool {
    let is_job = |throws: &[Throw]| throws.iter().any(|it| matches!(it, Throw::Job(_)));
    let is_work = match &element.kind {
        ElementKind::ServiceTask(service) => matches!(service.as_ref(), ServiceTask::Job(_)),

        ElementKind::ThrowEvent(throws) => is_job(throws),
        ElementKind::EndEvent(end) => is_job(&end.throws),
        _ => false,
    };
    is_work || !element.extras().handlers.is_empty()
}

/// Variables that an element computes, as far as the file names them.
pub(crate) fn makes(element: &Element) -> impl Iterator<Item = &str> {
    targets(element).filter(|_| computes(element))
}

/// True if an element has listeners, and only they can have set a variable there.
pub(crate) fn is_left_to_listeners(element: &Element, name: &str) -> bool {
    !element.extras().handlers.is_empty() && targets(element).all(|it| it != name)
}

fn targets(element: &Element) -> impl Iterator<Item = &str> {
    let extras = element.extras();
    let collected = match &extras.repeat {
        Some(Repeat::MultiInstance(rules)) => rules.output_collection.as_deref(),
        _ => None,
    };
    let mapped = extras.outputs.iter().filter_map(|it| it.target.first().map(String::as_str));
    let outputs = match &element.kind {
        ElementKind::BusinessRuleTask(rule) => rule.outputs.as_slice(),
        _ => &[],
    };
    let own = result_of(element).into_iter().chain(outputs.iter().map(String::as_str));
    own.chain(collected).chain(mapped)
}

/// Computes the results of an element again. `more` hides variables of its branch. None if it has
/// no results, or if only real work would show them.
pub(crate) fn anew(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    given: &Variables,
) -> Option<Anew> {
    let element = ctx.element(element);
    if !gives(element) {
        return None;
    }
    let mut work = Work { ctx, branch, element, given, read: BTreeSet::new() };
    let gives = match &element.extras().repeat {
        None => work.once(&Variables::new()).map(|(gives, _)| gives),
        Some(Repeat::MultiInstance(rules)) => work.runs(rules),
        Some(Repeat::Loop { .. }) => Err("each run builds on the one before".to_owned()),
    };
    // A version of a table that fails may not come to read what the earlier one has read.
    if let (Err(_), ElementKind::BusinessRuleTask(rule)) = (&gives, &element.kind)
        && business_rule_task::is_there(ctx, branch, rule)
    {
        work.read.extend(ctx.state().variables_seen(branch).into_keys());
    }
    Some(Anew { read: work.read, gives })
}

/// The state of one computation.
struct Work<'a> {
    ctx: &'a Ctx<'a>,
    branch: LocalId,
    element: &'a Element,
    given: &'a Variables,
    read: BTreeSet<Arc<str>>,
}

impl<'a> Work<'a> {
    /// The variables for later elements, and all variables that the element itself sees at its end.
    /// `own` are variables that only it sees.
    fn once(&mut self, own: &Variables) -> Result<(Variables, Variables), String> {
        let Self { ctx, branch, element, .. } = *self;
        let extras = element.extras();
        let mut own = own.clone();
        self.note(ctx.model.read_by_mappings(&extras.inputs), &own);
        let before = over(self.given, &own);
        own.extend(io_mapping::evaluated_with(ctx, branch, &extras.inputs, &before)?);
        let made = self.work(&own)?;
        // If the element has its own variable with this name, only that changes.
        let leave = |(name, _): &(&Arc<str>, &Value)| {
            !extras.results_stay_local && !own.contains_key(*name)
        };
        let mut gives: Variables =
            made.iter().filter(leave).map(|(name, value)| (name.clone(), value.clone())).collect();
        own.extend(made);
        self.note(ctx.model.read_by_mappings(&extras.outputs), &own);
        let seen = over(self.given, &own);
        let outputs = io_mapping::evaluated_with(ctx, branch, &extras.outputs, &seen)?;
        own.extend(outputs.clone());
        gives.extend(outputs);
        Ok((gives, own))
    }

    /// The element's own work.
    fn work(&mut self, own: &Variables) -> Result<Variables, String> {
        let Self { ctx, branch, element, .. } = *self;
        let first = over(self.given, own);
        let seen = evaluate::scope_with(ctx, branch, &first);
        let inputs = Noted { seen, read: RefCell::default() };
        let made = match &element.kind {
            ElementKind::ServiceTask(service) => match service.as_ref() {
                ServiceTask::Expression { expression, result: Some(name) } => {
                    let program = ctx.model.program(expression);
                    let value = expr::evaluate(program, &inputs, &ctx.limits.expr);
                    let value = value.map_err(|error| error.to_string());
                    value.map(|value| Variables::from([(name.as_str().into(), value)]))
                }
                ServiceTask::Expression { result: None, .. } | ServiceTask::Job(_) => {
                    Ok(Variables::new())
                }
            },
            ElementKind::BusinessRuleTask(rule) => {
                business_rule_task::decided(ctx, branch, rule, &inputs)
            }
            _ => Ok(Variables::new()),
        };
        self.note(&inputs.read.into_inner(), own);
        made
    }

    /// The common result of the runs of a repeated element.
    fn runs(&mut self, rules: &MultiInstance) -> Result<Variables, String> {
        let Self { ctx, branch, element, .. } = *self;
        let items = self.items(rules)?;
        if rules.completion.is_some() || items.len() > ctx.limits.loop_runs_per_step_max {
            return Err("it may end early, or has too many runs".to_owned());
        }
        let (mut gives, mut collected) = (Variables::new(), Vec::new());
        for (index, item) in (0..).zip(items) {
            let mut own = repetition::item_variables(element.extras().repeat.as_ref(), index, item);
            let output = rules.output_element.as_ref();
            let result = result_of(element).map(Arc::<str>::from);
            // The variables of the collected output stay in the run.
            let is_collected = |name: &Arc<str>| {
                output.is_some_and(|it| ctx.model.read_by(it).any(|read| read == name))
            };
            own.extend(result.filter(is_collected).map(|name| (name, Value::Null)));
            let (more, own) = self.once(&own)?;
            gives.extend(more);
            if let Some(output) = output {
                self.note(ctx.model.read_by(output), &own);
                let (text, seen) = (Text::Expression(output.clone()), over(self.given, &own));
                collected.push(evaluate::any_with(ctx, branch, &text, &seen)?);
            }
        }
        if let Some(name) = &rules.output_collection {
            gives.insert(name.as_str().into(), Value::List(collected.into()));
        }
        Ok(gives)
    }

    /// The items of the runs. If only their number is known, each item is none.
    fn items(&mut self, rules: &MultiInstance) -> Result<Vec<Option<Value>>, String> {
        let Self { ctx, branch, given, .. } = *self;
        let text = rules.collection.as_ref().or(rules.cardinality.as_ref()).ok_or("no runs")?;
        let found = match text {
            Text::Literal(name) if rules.collection.is_some() => {
                self.read.insert(name.as_str().into());
                let value = given.get(name.as_str()).or_else(|| ctx.state().variable(branch, name));
                value.cloned().unwrap_or(Value::Null)
            }
            Text::Literal(_) => evaluate::any_with(ctx, branch, text, given)?,
            Text::Expression(expression) => {
                self.note(ctx.model.read_by(expression), &Variables::new());
                evaluate::any_with(ctx, branch, text, given)?
            }
        };
        match found {
            Value::List(items) => Ok(items.iter().cloned().map(Some).collect()),
            other => {
                let count: usize = other.to_text().parse().map_err(|_| "no number of runs")?;
                Ok(vec![None; count.min(ctx.limits.loop_runs_max)])
            }
        }
    }

    /// Notes the variables that were read, except the element's own.
    fn note<'n>(&mut self, names: impl IntoIterator<Item = &'n Arc<str>>, own: &Variables) {
        let around = names.into_iter().filter(|name| !own.contains_key(*name));
        self.read.extend(around.cloned());
    }
}

/// The variable for the result of an element.
fn result_of(element: &Element) -> Option<&str> {
    match &element.kind {
        ElementKind::ServiceTask(service) => match service.as_ref() {
            ServiceTask::Expression { result, .. } => result.as_deref(),
            ServiceTask::Job(_) => None,
        },
        ElementKind::BusinessRuleTask(rule) => rule.result.as_deref(),
        _ => None,
    }
}

fn over(given: &Variables, own: &Variables) -> Variables {
    let mut all = given.clone();
    all.extend(own.iter().map(|(name, value)| (name.clone(), value.clone())));
    all
}

/// Everything that a branch sees. It notes which variables were read.
struct Noted<'a> {
    seen: Seen<'a>,
    read: RefCell<BTreeSet<Arc<str>>>,
}

impl Scope for Noted<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        self.read.borrow_mut().insert(name.into());
        self.seen.get(name)
    }

    fn now_millis(&self) -> Option<i64> {
        self.seen.now_millis()
    }

    fn time_zone(&self) -> Option<String> {
        self.seen.time_zone()
    }

    fn draw(&self) -> Option<Vec<u64>> {
        self.seen.draw()
    }
}
