//! Goes through a file, its tables and its rules, and notes which element asks what about values.

use std::collections::BTreeSet;

use bpmn::{
    BusinessRule, DeadlineAction, Dedupe, Element, ElementIndex, ElementKind, Expression,
    FieldAccess, FieldRole, FormField, Mapping, MappingSource, OnEmpty, OnSelf, Repeat,
    ServiceTask, SubProcessKind, Text, Trigger, UserTask, Who,
};
use expr::{Formula, Making, Program, Value};

use super::super::stage::{Ground, triggers_of};
use super::borders::{Borders, Maker};
use super::paths::subjects;
use super::{COUNT, field_at, root_of};
use crate::data::evaluate::DECISIONS;
use crate::library::Pick;

/// The variables that let the skip expressions of Flowable count.
const SKIPS_ENABLED: [&str; 2] =
    ["_FLOWABLE_SKIP_EXPRESSION_ENABLED", "_ACTIVITI_SKIP_EXPRESSION_ENABLED"];

/// One thing that an element sees of some variables.
pub(super) struct Probe {
    pub(super) element: usize,
    pub(super) names: BTreeSet<String>,
    pub(super) asks: Asks,
}

pub(super) enum Asks {
    /// The value of a part of a condition.
    Answer(Program),
    /// Whether a cell holds for its column, which it reads by one of these names.
    Cell { column: Program, names: [String; 2], cell: Program },
    /// The value itself.
    Exact,
    /// Only whether there is a value.
    Filled,
}

/// What the elements of a file read.
pub(super) struct Readers<'a> {
    ground: &'a Ground<'a>,
    pub(super) borders: Borders<'a>,
    pub(super) probes: Vec<Probe>,
    /// For each element, the variables by which it steers.
    pub(super) steering: Vec<BTreeSet<String>>,
    /// The tasks whose decisions are read by name.
    pub(super) heard: BTreeSet<String>,
    /// The variables that some task requires.
    pub(super) required: BTreeSet<String>,
}

impl<'a> Readers<'a> {
    pub(super) fn of(ground: &'a Ground<'a>) -> Self {
        let (file, borders) =
            (ground.model.definition(), Borders::new(ground.model, ground.limits, ground.clock()));
        let steering = vec![BTreeSet::new(); ground.start_view() + 1];
        let (probes, heard, required) = (Vec::new(), BTreeSet::new(), BTreeSet::new());
        let mut all = Self { ground, borders, probes, steering, heard, required };
        all.calculations();
        file.elements.iter().enumerate().for_each(|(at, it)| all.makers(at, it));
        file.elements.iter().enumerate().for_each(|(at, it)| all.element(at, it));
        all.rules();
        all.checks();
        all.borders.finish();
        // What is made of a value and steers, steers by each of its digits.
        for key in all.borders.used.clone() {
            for Maker { term, element } in all.borders.makers[&key].clone() {
                let names = subjects(&term).into_iter().map(root_of);
                element.into_iter().for_each(|at| all.exactly(at, names.clone()));
            }
        }
        all
    }

    /// The expression as it is meant: `a-b` is one name if the form has it.
    fn meant(&self, program: &Program) -> Program {
        let model = self.ground.model;
        let fields = |name: &str| field_at(model, name).map(|_| Value::Null);
        program.among(&fields, &self.ground.limits.expr).unwrap_or_else(|| program.clone())
    }

    fn term(&self, expression: &Expression) -> Formula {
        self.meant(self.ground.model.program(expression)).term()
    }

    /// The term of an expression of a column, which reads the other cells of its row by their names.
    fn term_in(&self, table: Option<&FormField>, expression: &Expression) -> Formula {
        let cell = |path: &str| {
            let table = table.filter(|it| it.columns.iter().any(|it| it.name == root_of(path)))?;
            Some(Formula::Subject(format!("{}.{path}", table.name)))
        };
        replaced(&self.term(expression), &cell)
    }

    fn make(&mut self, path: String, term: Formula, element: Option<usize>) {
        if !matches!(&term, Formula::Subject(it) if *it == path) {
            self.borders.makers.entry(path).or_default().push(Maker { term, element });
        }
    }

    fn calculations(&mut self) {
        for (path, table, field) in slots(&self.ground.model.definition().form) {
            if let Some(expression) = &field.calculate {
                self.make(path, self.term_in(table, expression), None);
            }
        }
    }

    fn makers(&mut self, at: usize, element: &Element) {
        let (model, extras) = (self.ground.model, element.extras());
        let mut mappings: Vec<&Mapping> = extras.inputs.iter().chain(&extras.outputs).collect();
        match &element.kind {
            ElementKind::CallActivity(it) => {
                mappings.extend(it.outputs.iter().chain(&it.own.outputs))
            }
            ElementKind::BusinessRuleTask(rule) => self.results_of_table(at, rule),
            ElementKind::ServiceTask(service) => {
                if let ServiceTask::Expression { expression, result: Some(name) } = &**service {
                    self.make(name.clone(), self.term(expression), Some(at));
                }
            }
            _ => {}
        }
        for Mapping { target, source } in mappings {
            if let Some(term) = self.mapped(source) {
                self.make(target.join("."), term, Some(at));
            }
        }
        for it in model.node_form(ElementIndex(at as u32)) {
            if let FieldRole::Calculated(source) = &it.role
                && let Some(program) = model.node_program(source)
            {
                self.make(it.field.name.clone(), program.term(), Some(at));
            }
        }
        let Some(Repeat::MultiInstance(runs)) = &extras.repeat else { return };
        if let Some((name, list)) = runs.element_variable.as_ref().zip(runs.collection.as_ref()) {
            self.make(name.clone(), self.collection(list), Some(at));
        }
        let results = runs.output_element.iter().map(|it| self.term(it)).collect();
        let unknown = [(&runs.output_collection, results), (&runs.index_variable, Vec::new())];
        for (name, parts) in unknown {
            let term = Formula::Made(Making::Other, parts);
            name.iter().for_each(|it| self.make(it.clone(), term.clone(), Some(at)));
        }
    }

    fn mapped(&self, source: &MappingSource) -> Option<Formula> {
        let parts: Vec<&MappingSource> = match source {
            MappingSource::Text(Text::Expression(it)) => return Some(self.term(it)),
            MappingSource::Text(Text::Literal(text)) => {
                let quoted = serde_json::Value::from(text.as_str()).to_string();
                let parsed = expr::parse(expr::Language::Feel, &quoted, &self.ground.limits.expr);
                return parsed.ok().map(Formula::Closed);
            }
            MappingSource::List(items) => items.iter().collect(),
            MappingSource::Map(entries) => entries.iter().map(|it| &it.1).collect(),
        };
        let how =
            if matches!(source, MappingSource::List(_)) { Making::List } else { Making::Other };
        Some(Formula::Made(how, parts.into_iter().filter_map(|it| self.mapped(it)).collect()))
    }

    fn collection(&self, list: &Text) -> Formula {
        match list {
            Text::Literal(name) => Formula::Subject(name.clone()),
            Text::Expression(expression) => self.term(expression),
        }
    }

    /// The decision of a task. None if an expression chooses it or its version.
    fn decision(&self, rule: &BusinessRule) -> Option<(String, Option<crate::DeployedDecision>)> {
        let (Text::Literal(id), Ground { library, definition, .. }) = (&rule.decision, self.ground)
        else {
            return None;
        };
        let pick = match &rule.binding {
            bpmn::Binding::Latest => Pick::Latest,
            bpmn::Binding::Deployment => Pick::DeployedWith(definition.clone()),
            bpmn::Binding::Version(Text::Literal(it)) => Pick::Version(it.parse().ok()?),
            bpmn::Binding::VersionTag(Text::Literal(it)) => Pick::Tag(it.clone()),
            bpmn::Binding::Version(_) | bpmn::Binding::VersionTag(_) => return None,
        };
        Some((id.clone(), library.decision(id, &pick)))
    }

    fn results_of_table(&mut self, at: usize, rule: &BusinessRule) {
        let (id, found) = self.decision(rule).unwrap_or_default();
        let texts = found.as_ref().and_then(|it| it.model.texts(&id)).unwrap_or_default();
        if let Some(name) = rule.result.clone().filter(|_| texts.is_empty()) {
            self.make(name, Formula::Made(Making::Other, Vec::new()), Some(at));
        }
        for (number, it) in texts.iter().enumerate() {
            let variable = if number == 0 { rule.result.as_deref() } else { Some(it.variable) };
            for (output, program) in &it.results {
                let plain = program.term();
                let term =
                    if it.aggregates { Formula::Made(Making::Other, vec![plain]) } else { plain };
                let named =
                    output.map(|it| variable.map_or(it.to_owned(), |of| format!("{of}.{it}")));
                for path in variable.map(str::to_owned).into_iter().chain(named) {
                    self.make(path, term.clone(), Some(at));
                }
            }
        }
    }

    fn table(&mut self, at: usize, node: &str, rule: &BusinessRule) {
        let decision = self.decision(rule);
        // One that is not deployed stops every request, which the search finds.
        let texts = decision.as_ref().and_then(|(id, found)| match found {
            Some(found) => found.model.texts(id),
            None => Some(Vec::new()),
        });
        let Some(texts) = texts else {
            let (Text::Literal(source) | Text::Expression(Expression { source, .. })) =
                &rule.decision;
            self.borders.begin(Some(node), source, None);
            return self.borders.unknown();
        };
        for (column, names, cells) in texts.iter().flat_map(|it| &it.columns) {
            let column = self.meant(column);
            let is_input = |name: &str| name == "?" || names.contains(&name);
            for cell in cells {
                let term = replaced(&cell.term(), &|path| is_input(path).then(|| column.term()));
                let source = format!("{}: {}", column.source(), cell.source());
                self.borders.begin(Some(node), &source, None);
                self.borders.condition(&term);
                let read = subjects(&term).into_iter().map(|it| root_of(it).to_owned()).collect();
                let (column, names, cell) =
                    (column.clone(), names.map(str::to_owned), (*cell).clone());
                self.steer(at, read, Asks::Cell { column, names, cell });
            }
        }
    }

    fn element(&mut self, at: usize, element: &Element) {
        let (model, extras, node) = (self.ground.model, element.extras(), element.id.as_str());
        for flow in element.outgoing.iter().map(|it| model.definition().flow(*it)) {
            flow.condition.iter().for_each(|it| self.condition(at, &flow.id, it));
        }
        let mut conditions = Vec::from_iter(&extras.skip);
        for name in SKIPS_ENABLED.into_iter().take(usize::from(extras.skip.is_some())) {
            self.follow(at, (node, name), &Formula::Subject(name.to_owned()), Borders::condition);
        }
        match &extras.repeat {
            Some(Repeat::Loop { condition, .. }) => conditions.extend(condition),
            Some(Repeat::MultiInstance(runs)) => {
                conditions.extend(&runs.completion);
                if let Some(Text::Expression(it)) = &runs.cardinality {
                    self.follow(at, (node, &it.source), &self.term(it), Borders::runs);
                }
                if let Some(
                    list @ (Text::Literal(source) | Text::Expression(Expression { source, .. })),
                ) = &runs.collection
                {
                    let count = Formula::Made(Making::Count, vec![self.collection(list)]);
                    self.follow(at, (node, source), &count, Borders::runs);
                }
            }
            None => {}
        }
        match &element.kind {
            ElementKind::UserTask(task) => self.task(at, node, task),
            ElementKind::BusinessRuleTask(rule) => self.table(at, node, rule),
            ElementKind::ComplexGateway { activation } => conditions.push(activation),
            ElementKind::SubProcess { kind: SubProcessKind::AdHoc(it), .. } => {
                conditions.extend(&it.completion);
            }
            ElementKind::CallActivity(call) => {
                if let Text::Expression(it) = &call.called {
                    self.follow(at, (node, &it.source), &self.term(it), Borders::choice);
                }
            }
            _ => {}
        }
        conditions.into_iter().for_each(|it| self.condition(at, node, it));
        // Nothing enters an event before its condition holds, so that is asked from the start on.
        for trigger in triggers_of(element) {
            if let Trigger::Condition { condition, .. } = trigger {
                self.condition(self.ground.start_view(), node, condition);
            }
        }
        let others = model.expressions_at(ElementIndex(at as u32)).into_iter();
        for path in others.map(|it| self.term(it)).collect::<Vec<_>>().iter().flat_map(subjects) {
            self.filled(at, path);
        }
    }

    fn task(&mut self, at: usize, node: &str, task: &UserTask) {
        let rules = task.rules();
        rules.auto_skip.iter().for_each(|it| self.condition(at, node, it));
        let users = task.assignee.iter().chain(&task.candidate_users).map(|it| (it, true));
        let mut texts =
            Vec::from_iter(users.chain(task.candidate_groups.iter().map(|it| (it, false))));
        for participant in &rules.participants {
            match &participant.who {
                Who::Users(all) => texts.extend(all.iter().map(|it| (it, true))),
                Who::Groups(all)
                | Who::Roles(all)
                | Who::Posts(all)
                | Who::Departments(all)
                | Who::LeadersOfDepartments(all) => texts.extend(all.iter().map(|it| (it, false))),
                Who::Leader { of, .. } | Who::LeadersUpTo { of, .. } => {
                    texts.extend(of.iter().map(|it| (it, true)));
                }
                Who::DepartmentHeads { .. }
                | Who::Initiator
                | Who::Handler(_)
                | Who::Resolver(_) => {}
            }
        }
        for deadline in &rules.deadlines {
            if let DeadlineAction::Transfer(to) = &deadline.action {
                texts.push((to, true));
            }
        }
        for (text, are_users) in texts {
            let Text::Expression(it) = text else { continue };
            self.follow(at, (node, &it.source), &self.term(it), |all, it| {
                all.people(it, are_users)
            });
        }
        // An empty field that is required keeps a task from passing by itself.
        let may_pass = rules.auto_skip.is_some()
            || rules.dedupe != Dedupe::None
            || rules.on_self == OnSelf::Skip
            || rules.on_empty.contains(&OnEmpty::Pass)
            || rules
                .deadlines
                .iter()
                .any(|it| matches!(it.action, DeadlineAction::Pass | DeadlineAction::Line(_)));
        for (name, _) in task.fields().named.iter().filter(|it| *it.1 == FieldAccess::Required) {
            self.required.insert(name.clone());
            if may_pass {
                self.filled(at, name);
                self.steering[at].insert(name.clone());
            }
        }
    }

    /// A rule is asked where work goes out, and where a request may end.
    fn rules(&mut self) {
        let ground = self.ground;
        for rule in &ground.rules {
            let Some(source) = &rule.rule.when else { continue };
            self.borders.begin(None, source, None);
            let Some(program) = rule.when.as_ref().map(|it| self.meant(it)) else {
                self.borders.unknown();
                continue;
            };
            self.borders.condition(&program.term());
            let elements = ground.model.definition().elements.iter().enumerate();
            for (at, _) in elements.filter(|(at, it)| it.outgoing.is_empty() || rule.gates.has(*at))
            {
                self.questions(at, &program);
            }
        }
    }

    fn checks(&mut self) {
        for (path, table, field) in slots(&self.ground.model.definition().form) {
            let Some(check) = &field.check else { continue };
            self.borders.begin(None, &check.source, Some(root_of(&path)));
            self.borders.condition(&self.term_in(table, check));
        }
    }

    fn condition(&mut self, at: usize, owner: &str, condition: &Expression) {
        let program = self.meant(self.ground.model.program(condition));
        self.borders.begin(Some(owner), &condition.source, None);
        self.borders.condition(&program.term());
        self.questions(at, &program);
    }

    fn questions(&mut self, at: usize, program: &Program) {
        for question in program.questions() {
            self.hear(&question.term());
            let names = question.names().iter().map(ToString::to_string).collect();
            self.steer(at, names, Asks::Answer(question));
        }
    }

    fn hear(&mut self, term: &Formula) {
        let heard = subjects(term).into_iter().filter(|it| root_of(it) == DECISIONS);
        self.heard.extend(heard.map(|it| it.split('.').nth(1).unwrap_or_default().to_owned()));
    }

    /// Follows a term whose value itself steers.
    fn follow(
        &mut self,
        at: usize,
        (node, source): (&str, &str),
        term: &Formula,
        follow: impl FnOnce(&mut Borders<'a>, &Formula),
    ) {
        self.borders.begin(Some(node), source, None);
        follow(&mut self.borders, term);
        self.exactly(at, subjects(term).into_iter().map(root_of));
    }

    fn exactly<'n>(&mut self, at: usize, names: impl Iterator<Item = &'n str>) {
        for name in names {
            // Nobody knows which decisions a script tells apart.
            self.heard.extend((name == DECISIONS).then(String::new));
            self.steer(at, BTreeSet::from([name.to_owned()]), Asks::Exact);
        }
    }

    fn steer(&mut self, element: usize, names: BTreeSet<String>, asks: Asks) {
        self.steering[element].extend(names.iter().cloned());
        self.probes.push(Probe { element, names, asks });
    }

    /// Notes an expression that steers nothing, but may fail without a value.
    fn filled(&mut self, element: usize, path: &str) {
        let (model, root) = (self.ground.model, root_of(path));
        let names = BTreeSet::from([root.to_owned()]);
        let is_own = |it: &&String| root_of(it) == root;
        let key = self.borders.makers.keys().find(is_own).cloned();
        let mut paths = model.entered_behind(&names);
        if field_at(model, root).is_none() && self.borders.is_entered(root, key.as_deref()) {
            paths.extend(path.match_indices(['.', COUNT]).map(|it| path[..it.0].to_owned()));
            paths.push(path.to_owned());
        }
        for path in paths {
            self.borders.levers.entry(path).or_default().is_read = true;
        }
        self.probes.push(Probe { element, names, asks: Asks::Filled });
    }
}

/// Each field and column with its path, and with its table if it is a column.
pub(super) fn slots(form: &[FormField]) -> Vec<(String, Option<&FormField>, &FormField)> {
    let mut all = Vec::new();
    for field in form {
        all.push((field.name.clone(), None, field));
        all.extend(
            field.columns.iter().map(|it| (format!("{}.{}", field.name, it.name), Some(field), it)),
        );
    }
    all
}

fn replaced(term: &Formula, by: &dyn Fn(&str) -> Option<Formula>) -> Formula {
    match term {
        Formula::Closed(_) => term.clone(),
        Formula::Subject(path) => by(path).unwrap_or_else(|| term.clone()),
        Formula::Made(how, parts) => {
            Formula::Made(how.clone(), parts.iter().map(|it| replaced(it, by)).collect())
        }
    }
}
