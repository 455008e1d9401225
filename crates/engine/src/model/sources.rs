//! Finds every expression of a definition.

use std::collections::BTreeSet;
use std::sync::Arc;

use crate::data::computed;
use crate::time::timer::source_of;
use bpmn::{
    Approval, Binding, CallActivity, Catch, Continuation, CopyRule, DeadlineAction, Definition,
    Element, ElementIndex, ElementKind, EndEvent, Expression, Extras, JobTask, Mapping,
    MappingSource, MessageTrigger, Repeat, ServiceTask, StartEvent, SubProcessKind, Text, Throw,
    Trigger, UserTask, Who,
};

/// Every expression with the id of the element or flow it belongs to, in document order.
pub(super) fn expressions(definition: &Definition) -> Vec<(String, Expression)> {
    let mut found = Vec::new();
    for element in &definition.elements {
        let named = of_element(element).into_iter().map(|it| (element.id.clone(), it.clone()));
        found.extend(named);
    }
    let mut of_process = Found::default();
    definition.policies.title.iter().for_each(|title| of_process.text(title));
    definition.policies.copies.iter().for_each(|copy| of_process.copy(copy));
    let timers = definition.handlers.iter().filter_map(|it| it.timer.as_ref());
    timers.for_each(|timer| of_process.text(source_of(timer)));
    for field in definition.form.iter().flat_map(|it| it.columns.iter().chain([it])) {
        of_process
            .expressions
            .extend(field.calculate.iter().chain(&field.check).chain(&field.show));
    }
    let named = of_process.expressions.into_iter();
    found.extend(named.map(|it| (definition.key.clone(), it.clone())));
    for flow in &definition.flows {
        if let Some(condition) = &flow.condition {
            found.push((flow.id.clone(), condition.clone()));
        }
    }
    found.sort_by_key(|(_, expression)| (expression.position.line, expression.position.column));
    found
}

/// The expressions of an element, without those of its lines.
pub(super) fn of_element(element: &Element) -> Vec<&Expression> {
    let mut own = Found::default();
    own.kind(&element.kind);
    own.extras(element.extras());
    own.expressions
}

/// The conditions that an event waits for.
pub(super) fn awaited_at(element: &Element) -> impl Iterator<Item = &Expression> {
    let triggers: &[Trigger] = match &element.kind {
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            &catch.triggers
        }
        ElementKind::StartEvent(start) => &start.triggers,
        _ => &[],
    };
    triggers.iter().filter_map(|it| match it {
        Trigger::Condition { condition, .. } => Some(condition),
        _ => None,
    })
}

/// Expressions that are evaluated after a call. If gateways follow the call, their lines count as
/// lines of the call.
pub(super) fn behind(definition: &Definition, call: ElementIndex, lines: bool) -> Vec<&Expression> {
    let mut found = Found::default();
    let element = definition.element(call);
    if let ElementKind::CallActivity(rules) = &element.kind {
        found.mappings(&rules.outputs);
        found.mappings(&rules.own.outputs);
    }
    found.mappings(&element.extras().outputs);
    found.results_of_runs(element.extras());
    let (mut open, mut seen) = (vec![call], BTreeSet::new());
    while let Some(source) = open.pop().filter(|_| lines) {
        for flow in &definition.element(source).outgoing {
            let flow = definition.flow(*flow);
            found.expressions.extend(&flow.condition);
            if is_gateway(&definition.element(flow.target).kind) && seen.insert(flow.target) {
                open.push(flow.target);
            }
        }
    }
    found.expressions
}

/// Expressions that decide whether and how often an element runs, who takes part, and what it
/// calls.
pub(super) fn asked_at(element: &Element) -> Vec<&Expression> {
    let mut found = Found::at_entry(element);
    match &element.kind {
        ElementKind::UserTask(task) => {
            let people =
                task.assignee.iter().chain(&task.candidate_users).chain(&task.candidate_groups);
            people.for_each(|text| found.text(text));
            task.rules().participants.iter().for_each(|participant| found.who(&participant.who));
        }
        ElementKind::CallActivity(call) => {
            found.text(&call.called);
            found.binding(&call.binding);
        }
        ElementKind::BusinessRuleTask(rule) => {
            found.text(&rule.decision);
            found.binding(&rule.binding);
        }
        _ => {}
    }
    if let Some(Repeat::MultiInstance(rules)) = &element.extras().repeat {
        found.texts(&rules.cardinality);
        found.texts(&rules.collection);
    }
    found.results_of_runs(element.extras());
    found.expressions
}

/// Those of them that name a department, a role, a post or a person whose leaders take part.
pub(super) fn looked_up_at(element: &Element) -> Vec<&Expression> {
    let mut found = Found::default();
    if let ElementKind::UserTask(task) = &element.kind {
        let all = task.rules().participants.iter().map(|it| &it.who);
        all.filter(|it| !matches!(it, Who::Users(_) | Who::Groups(_))).for_each(|it| found.who(it));
    }
    found.expressions
}

/// The expressions of an element that may change what it does, and whose effect the account can't compute
/// again. These are all that are not known to be followed, or to be for display and delivery alone.
pub(super) fn steering(element: &Element) -> Vec<&Expression> {
    let (mut all, mut others, extras) = (Found::default(), Found::default(), element.extras());
    all.kind(&element.kind);
    all.extras(extras);
    others.mappings(&extras.inputs);
    others.mappings(&extras.outputs);
    extras.handlers.iter().for_each(|handler| others.job(&handler.job));
    others.texts(&extras.continuation.retry_cycle);
    others.texts(&extras.continuation.priority);
    if let Some(Repeat::MultiInstance(rules)) = &extras.repeat {
        others.expressions.extend(&rules.output_element);
        if computed::gives(element) {
            others.texts(&rules.collection);
            others.texts(&rules.cardinality);
        }
    }
    match &element.kind {
        ElementKind::UserTask(task) => {
            others.user_task(task);
            others.expressions.extend(asked_at(element));
        }
        ElementKind::CallActivity(call) => {
            others.texts(&call.business_key);
            let mappings = [&call.inputs, &call.outputs, &call.own.inputs, &call.own.outputs];
            mappings.into_iter().for_each(|it| others.mappings(it));
        }
        ElementKind::EndEvent(EndEvent { throws, .. }) | ElementKind::ThrowEvent(throws) => {
            let is_sent = |it: &&Throw| matches!(it, Throw::Message { .. } | Throw::Job(_));
            throws.iter().filter(is_sent).for_each(|it| others.throw(it));
        }
        ElementKind::ServiceTask(_)
        | ElementKind::PassThrough { .. }
        | ElementKind::ReceiveTask { .. }
        | ElementKind::StartEvent(_)
        | ElementKind::CatchEvent(_)
        | ElementKind::BoundaryEvent { .. } => others.kind(&element.kind),
        _ => {}
    }
    all.expressions.retain(|it| !others.expressions.contains(it));
    all.expressions
}

/// The expressions that say when an event happens.
pub(super) fn of_event(event: &Element) -> Vec<&Expression> {
    let mut found = Found::default();
    found.kind(&event.kind);
    found.expressions
}

/// The expressions that an element evaluates when it begins its own work.
pub(super) fn at_work<'a>(definition: &'a Definition, element: &'a Element) -> Vec<&'a Expression> {
    match element.kind {
        // Their events are started from elsewhere.
        ElementKind::StartEvent(_) | ElementKind::BoundaryEvent { .. } => Vec::new(),
        ElementKind::EventBasedGateway { .. } => {
            let events = element.outgoing.iter().map(|it| definition.flow(*it).target);
            events.flat_map(|it| at_once(definition.element(it))).collect()
        }
        _ => at_once(element),
    }
}

/// The expressions of an element's kind, without those that wait for something or read another instance.
pub(super) fn at_once(element: &Element) -> Vec<&Expression> {
    let (mut all, mut later) = (Found::default(), Found::default());
    all.kind(&element.kind);
    match &element.kind {
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            for trigger in &catch.triggers {
                if let Trigger::Condition { condition, .. } = trigger {
                    later.expressions.push(condition);
                }
            }
        }
        ElementKind::UserTask(task) => {
            task.rules().copies.iter().for_each(|copy| later.copy(copy));
            for deadline in &task.rules().deadlines {
                if let DeadlineAction::Transfer(to) = &deadline.action {
                    later.text(to);
                }
            }
        }
        ElementKind::CallActivity(call) => {
            later.mappings(&call.own.inputs);
            later.mappings(&call.outputs);
            later.mappings(&call.own.outputs);
        }
        ElementKind::ComplexGateway { activation } => later.expressions.push(activation),
        ElementKind::SubProcess { kind: SubProcessKind::AdHoc(ad_hoc), .. } => {
            later.expressions.extend(&ad_hoc.completion);
        }
        _ => {}
    }
    all.expressions.retain(|it| !later.expressions.contains(it));
    all.expressions
}

/// The expressions of an element's runs and mappings, and the one that skips it.
pub(super) fn around_work(element: &Element) -> Vec<&Expression> {
    let (mut found, extras) = (Found::default(), element.extras());
    if let Some(Repeat::MultiInstance(rules)) = &extras.repeat {
        found.texts(&rules.cardinality);
        found.texts(&rules.collection);
    }
    found.results_of_runs(extras);
    found.mappings(&extras.inputs);
    found.mappings(&extras.outputs);
    found.expressions.extend(&extras.skip);
    found.expressions
}

/// Expressions of mappings.
pub(super) fn mapped(mappings: &[Mapping]) -> Vec<&Expression> {
    let mut found = Found::default();
    found.mappings(mappings);
    found.expressions
}

/// An expression that chooses where the flow goes on, or computes a variable that such an
/// expression may read.
pub(super) struct Chooser<'a> {
    pub(super) element: ElementIndex,
    /// True if it is evaluated when the element is left, false when it is entered.
    pub(super) at_exit: bool,
    pub(super) expression: &'a Expression,
    pub(super) role: Role,
}

/// What the value of a [`Chooser`] is for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Role {
    /// It is the condition of a line.
    Line,
    /// It chooses in another way whether the flow goes on, or a called process gets it.
    Choice,
    /// It says whether the element runs again.
    Again,
    /// It says whether the element is skipped.
    Skip,
    /// It becomes this variable.
    Computes(Option<Arc<str>>),
}

/// All expressions that can influence where the flow goes. Participants of a task, data for a
/// worker, and the completion condition of a repeated task do not.
pub(super) fn choosers<'a>(definition: &'a Definition) -> Vec<Chooser<'a>> {
    let mut all = Vec::new();
    for (element, it) in definition.indexed() {
        let mut add = |at_exit: bool, role: Role, found: Found<'a>| {
            let of = |expression| Chooser { element, at_exit, expression, role: role.clone() };
            all.extend(found.expressions.into_iter().map(of));
        };
        let flows = it.outgoing.iter().filter_map(|flow| definition.flow(*flow).condition.as_ref());
        add(true, Role::Line, Found { expressions: flows.collect() });
        if let Some(Repeat::Loop { condition, .. }) = &it.extras().repeat {
            add(true, Role::Again, Found { expressions: condition.iter().collect() });
        }
        let computes = |name: Option<&str>| Role::Computes(name.map(Arc::from));
        let expressions = Found::at_entry(it).expressions.into_iter();
        let (skips, choices) = expressions.partition(|expression| {
            matches!(it.kind, ElementKind::UserTask(_))
                || it.extras().skip.as_ref() == Some(*expression)
        });
        add(false, Role::Skip, Found { expressions: skips });
        add(false, Role::Choice, Found { expressions: choices });
        match &it.kind {
            ElementKind::ServiceTask(service) => {
                if let ServiceTask::Expression { expression, result } = service.as_ref() {
                    add(true, computes(result.as_deref()), Found { expressions: vec![expression] });
                }
            }
            ElementKind::BusinessRuleTask(rule) => {
                let mut given = Found::default();
                given.mappings(&it.extras().inputs);
                add(false, computes(rule.result.as_deref()), given);
            }
            _ => {}
        }
        let inputs = it.extras().inputs.iter().map(|mapping| (false, mapping));
        for (at_exit, mapping) in inputs.chain(it.extras().outputs.iter().map(|it| (true, it))) {
            let mut own = Found::default();
            own.mappings(std::slice::from_ref(mapping));
            add(at_exit, computes(mapping.target.first().map(String::as_str)), own);
        }
    }
    all
}

/// The expressions by which calls hand results back, and those that collect the results of their runs.
pub(super) fn results_of_calls(definition: &Definition) -> [Vec<Chooser<'_>>; 2] {
    let (mut handed, mut collected) = (Vec::new(), Vec::new());
    for (element, it) in definition.indexed() {
        let ElementKind::CallActivity(call) = &it.kind else { continue };
        let of = |name: Option<&String>, expression| {
            let role = Role::Computes(name.map(|it| it.as_str().into()));
            Chooser { element, at_exit: true, expression, role }
        };
        for mapping in call.outputs.iter().chain(&call.own.outputs) {
            let read = mapped(std::slice::from_ref(mapping));
            handed.extend(read.into_iter().map(|it| of(mapping.target.first(), it)));
        }
        if let Some(Repeat::MultiInstance(rules)) = &it.extras().repeat {
            let output = rules.output_element.iter();
            collected.extend(output.map(|it| of(rules.output_collection.as_ref(), it)));
        }
    }
    [handed, collected]
}

fn is_gateway(kind: &ElementKind) -> bool {
    matches!(
        kind,
        ElementKind::ExclusiveGateway
            | ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::ComplexGateway { .. }
    )
}

#[derive(Default)]
struct Found<'a> {
    expressions: Vec<&'a Expression>,
}

impl<'a> Found<'a> {
    /// An expression that is evaluated when an element is entered. A called process can decide with
    /// the variables that it gets.
    fn at_entry(element: &'a Element) -> Self {
        let mut found = Self::default();
        found.expressions.extend(&element.extras().skip);
        match &element.kind {
            ElementKind::UserTask(task) => {
                found.expressions.extend(&task.rules().auto_skip);
            }
            ElementKind::CallActivity(call) => {
                found.mappings(&call.inputs);
                found.mappings(&call.own.inputs);
            }
            ElementKind::ComplexGateway { activation } => found.expressions.push(activation),
            ElementKind::CatchEvent(Catch { triggers, .. }) => found.triggers(triggers),
            ElementKind::SubProcess { kind: SubProcessKind::AdHoc(ad_hoc), .. } => {
                found.expressions.extend(&ad_hoc.completion);
            }
            _ => {}
        }
        found
    }

    fn kind(&mut self, kind: &'a ElementKind) {
        match kind {
            ElementKind::StartEvent(StartEvent { triggers, form_key, .. }) => {
                self.triggers(triggers);
                self.texts(form_key);
            }
            ElementKind::EndEvent(EndEvent { throws, .. }) | ElementKind::ThrowEvent(throws) => {
                throws.iter().for_each(|throw| self.throw(throw));
            }
            ElementKind::CatchEvent(Catch { triggers, .. })
            | ElementKind::BoundaryEvent { catch: Catch { triggers, .. }, .. } => {
                self.triggers(triggers);
            }
            ElementKind::UserTask(task) => self.user_task(task),
            ElementKind::ServiceTask(service) => match service.as_ref() {
                ServiceTask::Job(job) => self.job(job),
                ServiceTask::Expression { expression, .. } => self.expressions.push(expression),
            },
            ElementKind::ReceiveTask { message, .. } => self.message(message),
            ElementKind::BusinessRuleTask(rule) => {
                self.text(&rule.decision);
                self.binding(&rule.binding);
            }
            ElementKind::CallActivity(call) => self.call(call),
            ElementKind::ComplexGateway { activation } => self.expressions.push(activation),
            ElementKind::SubProcess { kind: SubProcessKind::AdHoc(ad_hoc), .. } => {
                self.expressions.extend(&ad_hoc.completion);
                self.texts(&ad_hoc.active_elements);
            }
            ElementKind::PassThrough { copies } => copies.iter().for_each(|copy| self.copy(copy)),
            ElementKind::ExclusiveGateway
            | ElementKind::ParallelGateway
            | ElementKind::InclusiveGateway
            | ElementKind::EventBasedGateway { .. }
            | ElementKind::SubProcess { .. } => {}
        }
    }

    fn extras(&mut self, extras: &'a Extras) {
        match &extras.repeat {
            Some(Repeat::MultiInstance(rules)) => {
                self.texts(&rules.cardinality);
                self.texts(&rules.collection);
            }
            Some(Repeat::Loop { .. }) | None => {}
        }
        self.results_of_runs(extras);
        self.mappings(&extras.inputs);
        self.mappings(&extras.outputs);
        extras.handlers.iter().for_each(|handler| self.job(&handler.job));
        let Continuation { retry_cycle, priority, .. } = &extras.continuation;
        self.texts(retry_cycle);
        self.texts(priority);
        self.expressions.extend(&extras.skip);
    }

    /// Adds the conditions that a loop evaluates after each run.
    fn results_of_runs(&mut self, extras: &'a Extras) {
        match &extras.repeat {
            Some(Repeat::MultiInstance(rules)) => {
                self.expressions.extend(&rules.completion);
                self.expressions.extend(&rules.output_element);
            }
            Some(Repeat::Loop { condition, .. }) => self.expressions.extend(condition),
            None => {}
        }
    }

    fn triggers(&mut self, triggers: &'a [Trigger]) {
        for trigger in triggers {
            match trigger {
                Trigger::Message(message) => self.message(message),
                Trigger::Timer(timer) => self.text(source_of(timer)),
                Trigger::Signal { name, .. } => self.text(name),
                Trigger::Condition { condition, .. } => self.expressions.push(condition),
                Trigger::Error(_)
                | Trigger::Escalation(_)
                | Trigger::Compensation
                | Trigger::Cancel
                | Trigger::Link { .. } => {}
            }
        }
    }

    fn throw(&mut self, throw: &'a Throw) {
        match throw {
            Throw::Message { name, correlation_key, time_to_live, variables } => {
                self.text(name);
                self.texts(correlation_key);
                self.texts(time_to_live);
                self.mappings(variables);
            }
            Throw::Job(job) => self.job(job),
            Throw::Signal { name, variables, .. } => {
                self.text(name);
                self.mappings(variables);
            }
            Throw::Error { code, message } => {
                self.text(code);
                self.texts(message);
            }
            Throw::Escalation { code } => self.text(code),
            Throw::Compensation { .. } | Throw::Cancel | Throw::Terminate | Throw::Link { .. } => {}
        }
    }

    fn user_task(&mut self, task: &'a UserTask) {
        let texts = task
            .assignee
            .iter()
            .chain(&task.candidate_users)
            .chain(&task.candidate_groups)
            .chain(&task.form_key)
            .chain(&task.due)
            .chain(&task.follow_up)
            .chain(&task.priority);
        texts.for_each(|text| self.text(text));
        self.expressions.extend(&task.title);
        if let Some(rules) = task.approval.as_deref() {
            self.approval(rules);
        }
    }

    fn approval(&mut self, rules: &'a Approval) {
        self.expressions.extend(&rules.auto_skip);
        rules.participants.iter().for_each(|participant| self.who(&participant.who));
        for deadline in &rules.deadlines {
            self.text(&deadline.after);
            match &deadline.action {
                DeadlineAction::Transfer(to) => self.text(to),
                DeadlineAction::Remind
                | DeadlineAction::Pass
                | DeadlineAction::Reject
                | DeadlineAction::Escalate
                | DeadlineAction::Line(_) => {}
            }
        }
        rules.copies.iter().for_each(|copy| self.copy(copy));
    }

    fn copy(&mut self, copy: &'a CopyRule) {
        self.who(&copy.to);
        self.expressions.extend(&copy.condition);
    }

    fn who(&mut self, who: &'a Who) {
        who.texts().iter().for_each(|text| self.text(text));
        if let Who::Leader { of, .. } | Who::LeadersUpTo { of, .. } = who {
            self.texts(of);
        }
    }

    fn job(&mut self, job: &'a JobTask) {
        self.text(&job.job_type);
        self.texts(&job.attempts_max);
    }

    fn message(&mut self, message: &'a MessageTrigger) {
        self.text(&message.name);
        self.texts(&message.correlation_key);
    }

    fn call(&mut self, call: &'a CallActivity) {
        self.text(&call.called);
        self.binding(&call.binding);
        self.texts(&call.business_key);
        self.mappings(&call.inputs);
        self.mappings(&call.own.inputs);
        self.mappings(&call.outputs);
        self.mappings(&call.own.outputs);
    }

    fn binding(&mut self, binding: &'a Binding) {
        match binding {
            Binding::Latest | Binding::Deployment => {}
            Binding::Version(text) | Binding::VersionTag(text) => self.text(text),
        }
    }

    fn mappings(&mut self, mappings: &'a [Mapping]) {
        // Nested sources are searched with a list, not by recursion.
        let mut open: Vec<&MappingSource> =
            mappings.iter().map(|mapping| &mapping.source).collect();
        while let Some(source) = open.pop() {
            match source {
                MappingSource::Text(text) => self.text(text),
                MappingSource::List(items) => open.extend(items),
                MappingSource::Map(entries) => {
                    entries.iter().for_each(|(key, _)| self.text(key));
                    open.extend(entries.iter().map(|(_, source)| source));
                }
            }
        }
    }

    fn texts(&mut self, text: &'a Option<Text>) {
        text.iter().for_each(|text| self.text(text));
    }

    fn text(&mut self, text: &'a Text) {
        if let Text::Expression(expression) = text {
            self.expressions.push(expression);
        }
    }
}
