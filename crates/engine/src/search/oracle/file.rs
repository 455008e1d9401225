//! What the oracle reads in a definition: the order of its nodes, its lines, its people and its
//! words. It evaluates the expressions itself, and uses nothing that the engine has worked out.

use std::collections::BTreeMap;

use bpmn::{
    Approval, DeadlineAction, Definition, Element, ElementIndex, ElementKind, Expression,
    ExpressionLanguage, FieldAccess, FlowIndex, Mode, ParticipantPart, Text, Threshold, UserTask,
    Who,
};
use expr::{Language, Limits, Program, Scope, Value};

use crate::command::Variables;
use crate::search::NotSearchable;

/// Words that plainly mean yes, and words that plainly mean no.
const YES: [&str; 9] =
    ["approve", "approved", "agree", "accept", "yes", "ok", "submit", "同意", "批准"];
const NO: [&str; 9] =
    ["reject", "rejected", "refuse", "disagree", "no", "不同意", "不批准", "拒绝", "驳回"];

pub(in crate::search) struct File<'a> {
    pub(super) definition: &'a Definition,
    /// The nodes that the start leads to. Each stands after all that come before it.
    pub(super) order: Vec<ElementIndex>,
    /// For each node, whether each other node comes before it. Lines back do not count.
    before: Vec<Vec<bool>>,
    programs: BTreeMap<&'a str, Program>,
    limits: Limits,
}

impl<'a> File<'a> {
    pub(in crate::search) fn of(
        definition: &'a Definition,
        all: &[&Definition],
    ) -> Result<Self, NotSearchable> {
        let limits = Limits::default();
        let (order, before, programs) = (Vec::new(), Vec::new(), BTreeMap::new());
        let mut file = Self { definition, order, before, programs, limits };
        let mut expressions: Vec<&Expression> =
            definition.flows.iter().filter_map(|flow| flow.condition.as_ref()).collect();
        for element in &definition.elements {
            if let Some(what) = not_covered(element) {
                let (definition, element) = (definition.key.clone(), element.id.clone());
                return Err(NotSearchable::NotCovered { definition, element, what });
            }
            match &element.kind {
                ElementKind::UserTask(task) => {
                    expressions.extend(&task.rules().auto_skip);
                    expressions.extend(texts_of_people(task).filter_map(|text| match text {
                        Text::Expression(expression) => Some(expression),
                        Text::Literal(_) => None,
                    }));
                }
                ElementKind::CallActivity(call) => match &call.called {
                    Text::Literal(key) if all.iter().all(|it| it.key != *key) => {
                        return Err(NotSearchable::CalledIsMissing(key.clone()));
                    }
                    _ => {}
                },
                _ => {}
            }
        }
        for Expression { language, source, .. } in expressions {
            let language = match language {
                ExpressionLanguage::Feel => Language::Feel,
                ExpressionLanguage::Uel => Language::Uel,
            };
            let program = expr::parse(language, source, &file.limits);
            file.programs.insert(source, program.expect("the model has parsed it"));
        }
        file.sort();
        Ok(file)
    }

    fn sort(&mut self) {
        let count = self.definition.elements.len();
        let mut is_met = vec![false; count];
        let mut todo: Vec<(ElementIndex, bool)> =
            self.definition.start_by_key().map(|start| (start, false)).into_iter().collect();
        while let Some((node, is_through)) = todo.pop() {
            if is_through {
                self.order.push(node);
            } else if !std::mem::replace(&mut is_met[node.0 as usize], true) {
                todo.push((node, true));
                todo.extend(self.next(node).map(|next| (next, false)));
            }
        }
        self.order.reverse();
        self.before = vec![vec![false; count]; count];
        for (place, node) in self.order.iter().enumerate() {
            let mut earlier = self.before[node.0 as usize].clone();
            earlier[node.0 as usize] = true;
            for next in self.next(*node).filter(|it| !self.order[..=place].contains(it)) {
                for (known, is_earlier) in self.before[next.0 as usize].iter_mut().zip(&earlier) {
                    *known |= is_earlier;
                }
            }
        }
    }

    fn next(&self, node: ElementIndex) -> impl Iterator<Item = ElementIndex> + use<'a> {
        let (definition, element) = (self.definition, self.definition.element(node));
        let targets = element.outgoing.iter().map(move |flow| definition.flow(*flow).target);
        targets.chain(element.boundary.iter().copied())
    }

    pub(super) fn comes_before(&self, earlier: ElementIndex, later: ElementIndex) -> bool {
        self.before[later.0 as usize][earlier.0 as usize]
    }

    pub(super) fn id(&self, node: ElementIndex) -> &'a str {
        &self.definition.element(node).id
    }

    pub(super) fn task(&self, node: ElementIndex) -> Option<&'a UserTask> {
        match &self.definition.element(node).kind {
            ElementKind::UserTask(task) => Some(task),
            _ => None,
        }
    }

    pub(super) fn rules(&self, node: ElementIndex) -> &'a Approval {
        self.task(node).map_or(Approval::PLAIN, UserTask::rules)
    }

    pub(super) fn has_guards(&self, node: ElementIndex) -> bool {
        !self.rules(node).guarded.is_empty()
    }

    /// True if a node guards a variable. `given` are the variables of the start.
    pub(super) fn guards(&self, node: ElementIndex, name: &str, given: &Variables) -> bool {
        self.rules(node)
            .guarded
            .iter()
            .any(|it| it == name || (it == "*" && given.contains_key(name)))
    }

    pub(super) fn shows(&self, node: ElementIndex, name: &str) -> bool {
        self.task(node).is_none_or(|task| task.fields().access(name) != FieldAccess::Hidden)
    }

    /// True for the start, and for a task that is the initiator's alone: there the request is written.
    pub(super) fn is_draft(&self, node: ElementIndex) -> bool {
        let Some(task) = self.task(node) else { return Some(&node) == self.order.first() };
        match (task.rules().participants.as_slice(), &task.assignee) {
            ([], Some(Text::Expression(it))) => it.source.trim() == "initiator",
            ([only], _) => matches!(only.who, Who::Initiator),
            _ => false,
        }
    }

    pub(super) fn holds(&self, condition: &Expression, scope: &dyn Scope) -> bool {
        self.value(condition, scope) == Value::Bool(true)
    }

    fn value(&self, expression: &Expression, scope: &dyn Scope) -> Value {
        let program = &self.programs[expression.source.as_str()];
        expr::evaluate(program, scope, &self.limits).unwrap_or_default()
    }

    /// The lines that a node takes with these values.
    pub(super) fn lines(&self, node: ElementIndex, scope: &dyn Scope) -> Vec<FlowIndex> {
        let element = self.definition.element(node);
        let accepts = |flow: &FlowIndex| {
            let condition = self.definition.flow(*flow).condition.as_ref();
            Some(*flow) != element.default_flow && condition.is_none_or(|it| self.holds(it, scope))
        };
        let most =
            if matches!(element.kind, ElementKind::ExclusiveGateway) { 1 } else { usize::MAX };
        let lines: Vec<_> = element.outgoing.iter().copied().filter(accepts).take(most).collect();
        if lines.is_empty() { element.default_flow.into_iter().collect() } else { lines }
    }

    /// True if a line behind `place` can still ask what was decided at `node`.
    pub(super) fn is_asked_behind(&self, place: ElementIndex, node: ElementIndex) -> bool {
        let behind = self.definition.flows.iter();
        let behind = behind.filter(|it| it.source == place || self.comes_before(place, it.source));
        behind.filter_map(|flow| flow.condition.as_ref()).any(|condition| {
            let names = self.programs[condition.source.as_str()].names();
            let mut words = condition.source.split(|it: char| !it.is_alphanumeric() && it != '_');
            names.contains("decision")
                || (names.contains("decisions") && words.any(|word| word == self.id(node)))
        })
    }

    /// The people whom a task names with these values.
    pub(super) fn people(&self, node: ElementIndex, scope: &dyn Scope) -> Vec<String> {
        let Some(task) = self.task(node) else { return Vec::new() };
        let mut values: Vec<Value> = texts_of_people(task)
            .map(|text| match text {
                Text::Literal(name) => Value::from(name.as_str()),
                Text::Expression(expression) => self.value(expression, scope),
            })
            .collect();
        if task.rules().participants.iter().any(|it| matches!(it.who, Who::Initiator)) {
            values.extend(scope.get("initiator"));
        }
        let mut people = Vec::new();
        while let Some(value) = values.pop() {
            match value {
                Value::List(more) => values.extend(more.iter().cloned()),
                Value::String(names) => people.extend(names.split(',').map(|it| it.trim().into())),
                _ => {}
            }
        }
        people.sort();
        people.dedup();
        people
    }

    /// True for a word that approves at a node. No word at all does too.
    pub(super) fn approves(&self, node: ElementIndex, word: Option<&str>) -> bool {
        let Some(word) = word.filter(|word| !YES.contains(word)) else { return true };
        let rules = self.rules(node);
        let quoted = format!("\"{word}\"");
        let mut conditions = self.definition.flows.iter().filter_map(|it| it.condition.as_ref());
        let mut deadlines = rules.deadlines.iter();
        let is_named = conditions.any(|it| it.source.contains(&quoted))
            || rules.opinion_for.iter().chain(&rules.signature_for).any(|it| it == word)
            || deadlines.any(|it| matches!(&it.action, DeadlineAction::Line(own) if own == word));
        is_named && !refuses(Some(word))
    }
}

pub(super) fn refuses(word: Option<&str>) -> bool {
    word.is_some_and(|word| NO.contains(&word))
}

fn texts_of_people(task: &UserTask) -> impl Iterator<Item = &Text> {
    let participants = &task.rules().participants;
    let named = participants.iter().flat_map(|it| match &it.who {
        Who::Users(users) => users.as_slice(),
        _ => &[],
    });
    named.chain(task.assignee.iter().filter(|_| participants.is_empty()))
}

/// What an element has that the laws say nothing about.
fn not_covered(element: &Element) -> Option<&'static str> {
    let extras = element.extras();
    if extras.repeat.is_some() || extras.skip.is_some() || extras.is_for_compensation {
        return Some("repeated, skipped and compensating activities");
    }
    if !extras.inputs.is_empty() || !extras.outputs.is_empty() || !extras.handlers.is_empty() {
        return Some("mappings and listeners");
    }
    match &element.kind {
        ElementKind::UserTask(task) => {
            let rules = task.rules();
            let is_plain = rules.participants.iter().all(|it| {
                let is_named = matches!(it.who, Who::Users(_) | Who::Initiator);
                is_named && !it.as_one && it.part == ParticipantPart::Voter
            });
            let is_weighed = matches!(rules.mode, Mode::Vote { pass_at: Threshold::Weight(_), .. });
            let names_nobody = rules.participants.is_empty() && task.assignee.is_none();
            (!is_plain || is_weighed || names_nobody).then_some("other people than named voters")
        }
        ElementKind::CallActivity(call) => {
            let maps = !call.inputs.is_empty() || !call.outputs.is_empty();
            let is_named = matches!(call.called, Text::Literal(_));
            (maps || !call.all_in || !call.all_out || !is_named)
                .then_some("calls that choose their process or their variables")
        }
        ElementKind::BoundaryEvent { interrupting: false, .. } => Some("events beside an activity"),
        ElementKind::SubProcess { .. } => Some("sub-processes"),
        ElementKind::ThrowEvent(_) | ElementKind::ReceiveTask { .. } => {
            Some("messages and signals")
        }
        ElementKind::EventBasedGateway { .. } | ElementKind::ComplexGateway { .. } => {
            Some("event-based and complex gateways")
        }
        ElementKind::StartEvent(_)
        | ElementKind::EndEvent(_)
        | ElementKind::CatchEvent(_)
        | ElementKind::BoundaryEvent { .. }
        | ElementKind::ServiceTask(_)
        | ElementKind::BusinessRuleTask(_)
        | ElementKind::PassThrough { .. }
        | ElementKind::ExclusiveGateway
        | ElementKind::ParallelGateway
        | ElementKind::InclusiveGateway => None,
    }
}
