//! Which processes a rule of the company is for, and which steps wait for a rule.
//!
//! Work that goes out may be a payment unless somebody says otherwise. A file can say so for its own rules. For
//! those of the company it can only add payments, so that the owner of a process can't weaken them.

use bpmn::{
    ENDPOINT_JOB, Element, ElementIndex, ElementKind, RequestRule, ServiceTask, Text, Throw,
};
use serde::{Deserialize, Serialize};

use super::condition::Condition;
use crate::BUILT_IN_AGREEMENT;
use crate::account::{Point, can_approve, goes_out};
use crate::directory::Directory;
use crate::limits::Limits;
use crate::model::Model;

/// What a step is to a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Stake {
    /// It does not wait for the rule.
    Free,
    /// It reaches another system, and nobody has said what it does there.
    Unsaid,
    Payment,
}

/// What a rule means for a process.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct RuleReach {
    /// False if the rule is of the company, and not for this process.
    pub applies: bool,
    /// The variables that its condition reads, and that the file does not have.
    pub lacks: Vec<String>,
    /// The ids of the steps that are known to pay.
    pub payments: Vec<String>,
    /// The ids of the other steps that wait for the rule, because their work goes out.
    pub waiting: Vec<String>,
}

/// The rules of a file, and those of the company that are for its process. The latter come with true.
#[must_use]
pub fn rules_for(model: &Model, directory: &Directory) -> Vec<(RequestRule, bool)> {
    let own = model.definition().rules.iter().map(|it| (it.rule.clone(), false));
    let limits = Limits::default();
    let is_for = |it: &&RequestRule| is_for(model, it, &Condition::of(it, &limits), &|_| false);
    own.chain(directory.rules.iter().filter(is_for).map(|it| (it.clone(), true))).collect()
}

/// What a rule of the company, or of the file itself, means for a process.
#[must_use]
pub fn rule_reach(model: &Model, rule: &RequestRule, of_company: bool) -> RuleReach {
    let condition = Condition::of(rule, &Limits::default());
    let steps = |wanted: Stake| {
        let steps =
            model.indices().filter(|it| with_listeners(model, *it, rule, of_company) == wanted);
        let steps = steps.filter(|it| wanted == Stake::Payment || !only_takes_back(model, *it));
        steps.map(|it| model.definition().element(it).id.clone()).collect()
    };
    RuleReach {
        applies: !of_company || is_for(model, rule, &condition, &|_| false),
        lacks: condition.lacks(&|name| model.knows(name)),
        payments: steps(Stake::Payment),
        waiting: steps(Stake::Unsaid),
    }
}

/// True if a rule of the company is for a process. One that names no processes leaves out those that neither have
/// what its condition reads, nor pay. `is_set` tells the variables of a request.
pub(super) fn is_for(
    model: &Model,
    rule: &RequestRule,
    condition: &Condition,
    is_set: &dyn Fn(&str) -> bool,
) -> bool {
    if !rule.processes.is_empty() {
        return rule.processes.contains(&model.definition().key);
    }
    may_be_for(model, rule)
        && (condition.names().next().is_none()
            || condition.names().any(|name| is_set(name) || model.knows(name))
            || model.indices().any(|it| with_listeners(model, it, rule, true) == Stake::Payment))
}

/// True if a rule of the company names no processes, and does not leave this one out. The agreement to a
/// publication is no request.
pub(super) fn may_be_for(model: &Model, rule: &RequestRule) -> bool {
    let key = &model.definition().key;
    rule.processes.is_empty() && !rule.except.contains(key) && key != BUILT_IN_AGREEMENT
}

/// What a step is to a rule, if the payments of its listeners count as its own.
fn with_listeners(
    model: &Model,
    element: ElementIndex,
    rule: &RequestRule,
    of_company: bool,
) -> Stake {
    let listeners = &model.definition().element(element).extras().handlers;
    if listeners.iter().any(|it| is_in(&rule.payments, &it.job.job_type)) {
        return Stake::Payment;
    }
    stake(model, element, rule, of_company)
}

/// The step of another version that has the id of this one. Without one, those that send the same.
pub(super) fn counterparts(model: &Model, step: &Element) -> Vec<ElementIndex> {
    let (definition, names) = (model.definition(), sent(&step.kind));
    let sends_it =
        |it: &ElementIndex| sent(&definition.element(*it).kind).iter().any(|it| names.contains(it));
    definition
        .find(&step.id)
        .map_or_else(|| model.indices().filter(sends_it).collect(), |it| vec![it])
}

/// True if a list has a job type or message. The job of an endpoint also goes by the name of that.
pub(super) fn is_among(list: &[String], name: &str) -> bool {
    list.iter().any(|it| it == name || Some(it.as_str()) == name.strip_prefix(ENDPOINT_JOB))
}

fn is_in(list: &[String], name: &Text) -> bool {
    matches!(name, Text::Literal(name) if is_among(list, name))
}

/// True for a step that undoes other work, or from which every way leads to a refusal.
fn only_takes_back(model: &Model, element: ElementIndex) -> bool {
    let definition = model.definition();
    definition.element(element).extras().is_for_compensation
        || !can_approve(definition, Point::In(element), None)
}

/// What a step is to a rule.
pub(super) fn stake(
    model: &Model,
    element: ElementIndex,
    rule: &RequestRule,
    of_company: bool,
) -> Stake {
    let source = model.definition().element(element);
    let (sent, pays) = (sent(&source.kind), source.extras().pays);
    if pays == Some(true)
        || rule.payments.contains(&source.id)
        || sent.iter().any(|it| is_in(&rule.payments, it))
    {
        return Stake::Payment;
    }
    let reaches_out = match &source.kind {
        // The rules hold in the called process, and its steps wait.
        ElementKind::CallActivity(_) => false,
        ElementKind::ServiceTask(service) => match service.as_ref() {
            ServiceTask::Job(_) => true,
            ServiceTask::Expression { expression, .. } => {
                !model.program(expression).bean_calls().is_empty()
            }
        },
        kind => goes_out(kind),
    };
    let is_free = (pays == Some(false) && !of_company)
        || (!sent.is_empty() && sent.iter().all(|it| is_in(&rule.free, it)));
    if reaches_out && !is_free { Stake::Unsaid } else { Stake::Free }
}

/// The job types, messages and signals of a step. Another system acts on these, whatever the step is called.
pub(super) fn sent(kind: &ElementKind) -> Vec<&Text> {
    let throws = match kind {
        ElementKind::ServiceTask(service) => match service.as_ref() {
            ServiceTask::Job(job) => return vec![&job.job_type],
            ServiceTask::Expression { .. } => return Vec::new(),
        },
        ElementKind::ThrowEvent(throws) => throws,
        ElementKind::EndEvent(end) => &end.throws,
        _ => return Vec::new(),
    };
    let names = throws.iter().filter_map(|it| match it {
        Throw::Job(job) => Some(&job.job_type),
        Throw::Message { name, .. } | Throw::Signal { name, in_instance: false, .. } => Some(name),
        _ => None,
    });
    names.collect()
}
