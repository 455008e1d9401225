//! Looks up the names that rules mention: variables, tasks, people and the inputs of HTTP tasks. A
//! rule whose name is misspelt does nothing, and nobody would notice.

use std::collections::BTreeSet;

use bpmn::{
    Approval, Definition, Element, ElementIndex, ElementKind, FieldAccess, HttpDialect,
    ServiceTask, SourcePosition, Text, Veto, Who,
};

use super::misspelt_names::{like, written};
use super::{Model, ModelProblem, readers, sources};
use crate::data::evaluate::{DECISIONS, is_told_by_instance};
use crate::{APPROVE, REJECT};

/// The fields of Flowable's HTTP task.
const FLOWABLE_INPUTS: &str = "requestMethod requestUrl requestHeaders requestBody \
    requestBodyEncoding requestTimeout disallowRedirects failStatusCodes handleStatusCodes \
    ignoreException saveRequestVariables saveResponseParameters saveResponseParametersTransient \
    saveResponseVariableAsJson responseVariableName resultVariablePrefix httpActivityBehaviorClass";
/// The inputs that the HTTP connectors of Camunda 7 and 8 send. Others are the task's own variables.
const CAMUNDA_INPUTS: &str = "method url headers payload body queryParameters authentication \
    readTimeoutInSeconds ignoreNullValues";

impl ModelProblem {
    /// Rule of the notice for a name in a rule that the file does not have.
    pub const NAME_UNKNOWN: &'static str = "name-unknown";
}

/// The names of a file, and the notices so far.
struct Lookup<'m> {
    model: &'m Model,
    /// Variables that the file sets, or that people write by its rules.
    written: BTreeSet<&'m str>,
    /// Variables that expressions read.
    read: BTreeSet<&'m str>,
    notices: Vec<ModelProblem>,
}

/// Where a name stands: the id of its element, and its place in the file.
type Place<'a> = (&'a str, SourcePosition);

/// A notice for each name that means nothing.
pub(super) fn notices(model: &Model) -> Vec<ModelProblem> {
    let definition = &model.definition;
    let programs = model.feel.values().chain(model.uel.values());
    let read = programs.flat_map(|it| it.names().iter().map(|name| &**name)).collect();
    let mut lookup = Lookup { model, written: written(definition), read, notices: Vec::new() };
    for (at, element) in definition.indexed() {
        match &element.kind {
            ElementKind::UserTask(task) => lookup.rules(at, task.rules()),
            ElementKind::ServiceTask(service) => lookup.http_inputs(element, service),
            _ => {}
        }
        for name in &element.extras().pays_for {
            lookup.variable((&element.id, element.position), "paysFor", name);
        }
    }
    let first = definition.elements.first().map(|it| it.position).unwrap_or_default();
    for name in &definition.policies.searchable {
        lookup.variable((&definition.key, first), "searchable", name);
    }
    for placed in &definition.handlers {
        for name in &placed.handler.options.variables {
            lookup.variable((&definition.key, placed.position), "a handler", name);
        }
    }
    for (owner, expression) in sources::expressions(definition) {
        if model.program(&expression).names().contains(DECISIONS) {
            lookup.decisions((&owner, expression.position), &expression.source);
        }
    }
    lookup.notices
}

impl Lookup<'_> {
    fn rules(&mut self, at: ElementIndex, rules: &Approval) {
        let element = self.model.definition.element(at);
        let place = (element.id.as_str(), element.position);
        for (rule, names) in [("guarded", &rules.guarded), ("unguarded", &rules.unguarded)] {
            for name in names.iter().filter(|name| *name != "*") {
                match self.column(name) {
                    Some(meant) => self.report(place, rule, name, "whole variable", Some(&meant)),
                    None => self.variable(place, rule, name),
                }
            }
        }
        for name in rules.requires.iter().filter(|name| *name != "*") {
            // This rule looks at whole variables.
            match name.split_once('.').filter(|_| !self.written.contains(name.as_str())) {
                Some((head, _)) => {
                    self.report(place, "requires", name, "whole variable", Some(head))
                }
                None => self.variable(place, "requires", name),
            }
        }
        for (name, access) in &rules.fields.named {
            self.field(place, name, *access);
        }
        let (model, words) = (self.model, BTreeSet::from([APPROVE, REJECT]));
        let is_named = |word: &String| {
            rules.words.contains(word) || readers::words_behind(model, at).contains(word.as_str())
        };
        for (rule, list) in
            [("opinionFor", &rules.opinion_for), ("signatureFor", &rules.signature_for)]
        {
            for word in list.iter().filter(|word| !words.contains(word.as_str())) {
                if let Some(meant) = like(word, &words).filter(|_| !is_named(word)) {
                    self.report(place, rule, word, "decision that a line reads", Some(meant));
                }
            }
        }
        self.veto(place, rules);
    }

    /// The full name of a column, if nothing else has its short one.
    fn column(&self, name: &str) -> Option<String> {
        let Definition { form, elements, .. } = &self.model.definition;
        let table = form.iter().find(|it| it.columns.iter().any(|it| it.name == name))?;
        let mut set = elements
            .iter()
            .flat_map(|it| super::results(it).chain(super::locals(it).map(String::as_str)));
        (self.model.field(name).is_none() && set.all(|it| it != name))
            .then(|| format!("{}.{name}", table.name))
    }

    /// Without a form, any variable may come with the start, so only a near miss gets a notice.
    fn variable(&mut self, place: Place<'_>, rule: &str, name: &str) {
        let (head, member) = name.split_once('.').map_or((name, None), |(a, b)| (a, Some(b)));
        let form = &self.model.definition.form;
        if let Some(table) = form.iter().find(|it| it.name == head && !it.columns.is_empty()) {
            let columns: BTreeSet<&str> = table.columns.iter().map(|it| it.name.as_str()).collect();
            if let Some(column) = member.filter(|it| !columns.contains(it)) {
                let meant = like(column, &columns).map(|it| format!("{head}.{it}"));
                self.report(place, rule, name, "column of that table", meant.as_deref());
            }
            return;
        }
        if self.written.contains(head) || self.written.contains(name) || is_told_by_instance(head) {
            return;
        }
        let is_read = self.read.contains(head);
        let meant =
            like(head, &self.written).or_else(|| like(head, &self.read).filter(|_| !is_read));
        // Spaces do not split a list.
        let list = (!is_read && name.contains(' '))
            .then(|| Vec::from_iter(name.split_whitespace()).join(","));
        let meant = meant.or(list.as_deref());
        if meant.is_some() || (!is_read && form.iter().any(|it| !it.is_foreign)) {
            self.report(place, rule, name, "field or variable of this file", meant);
        }
    }

    /// A field that may be written brings its variable, so it is wrong only beside a similar field.
    fn field(&mut self, place: Place<'_>, name: &str, access: FieldAccess) {
        let form = self.model.definition.form.iter();
        let fields: BTreeSet<&str> = form.map(|it| it.name.as_str()).collect();
        if !access.may_write() || name.contains('.') {
            self.variable(place, "field", name);
        } else if let Some(meant) = like(name, &fields).filter(|_| !fields.contains(name)) {
            self.report(place, "field", name, "field of the form", Some(meant));
        }
    }

    /// A veto belongs to a participant. Who takes part is certain only if all are named literally.
    fn veto(&mut self, place: Place<'_>, rules: &Approval) {
        let Veto::Users(vetoes) = &rules.veto else { return };
        let (mut named, mut is_all) = (BTreeSet::new(), rules.on_empty.is_empty());
        for participant in &rules.participants {
            let Who::Users(texts) = &participant.who else {
                is_all = false;
                continue;
            };
            for text in texts {
                match text {
                    Text::Literal(user) => _ = named.insert(user.as_str()),
                    Text::Expression(_) => is_all = false,
                }
            }
        }
        for user in vetoes.iter().filter(|user| !named.contains(user.as_str())) {
            let meant = like(user, &named).or_else(|| like(user, &BTreeSet::from(["everybody"])));
            if is_all || meant.is_some() {
                self.report(place, "veto", user, "participant of the task", meant);
            }
        }
    }

    fn http_inputs(&mut self, element: &Element, service: &ServiceTask) {
        let ServiceTask::Job(job) = service else { return };
        let Text::Literal(job_type) = &job.job_type else { return };
        let Some(dialect) = HttpDialect::of(job_type) else { return };
        let is_closed = dialect == HttpDialect::Flowable;
        let known = if is_closed { FLOWABLE_INPUTS } else { CAMUNDA_INPUTS };
        let known: BTreeSet<&str> = known.split(' ').collect();
        let names = element.extras().inputs.iter().filter_map(|input| input.target.first());
        for name in names.filter(|name| !known.contains(name.as_str())) {
            let stem = |it: &str| it.trim_end_matches('s').to_lowercase();
            let plural = || known.iter().copied().find(|it| stem(it) == stem(name));
            let meant = like(name, &known).or_else(plural);
            if is_closed || (meant.is_some() && !self.read.contains(name.as_str())) {
                let place = (element.id.as_str(), element.position);
                self.report(place, "the HTTP task", name, "input of such a task", meant);
            }
        }
    }

    /// Looks up the tasks in `decisions.law` and `decisions["law"]`.
    fn decisions(&mut self, place: Place<'_>, source: &str) {
        let elements = self.model.definition.elements.iter();
        let tasks = elements.filter(|it| matches!(it.kind, ElementKind::UserTask(_)));
        let tasks: BTreeSet<&str> = tasks.map(|it| it.id.as_str()).collect();
        let is_letter = |it: char| it.is_alphanumeric() || it == '_';
        for (at, _) in source.match_indices(DECISIONS) {
            let (before, rest) = (&source[..at], source[at + DECISIONS.len()..].trim_start());
            if before.ends_with(|it| is_letter(it) || it == '.') {
                continue;
            }
            let quoted = || rest.strip_prefix('[')?.trim_start().strip_prefix(['"', '\'']);
            let member = || rest.strip_prefix('.').map(|it| it.trim_start_matches([' ', '`']));
            let Some(rest) = quoted().or_else(member) else { continue };
            let is_here =
                |id: &&str| rest.strip_prefix(id).is_some_and(|it| !it.starts_with(is_letter));
            if !tasks.iter().any(is_here) {
                let name = rest.split(|it| !is_letter(it) && it != '-').next().unwrap_or(rest);
                self.report(
                    place,
                    DECISIONS,
                    name,
                    "user task of this process",
                    like(name, &tasks),
                );
            }
        }
    }

    fn report(
        &mut self,
        place: Place<'_>,
        rule: &str,
        name: &str,
        kind: &str,
        meant: Option<&str>,
    ) {
        self.notices.push(ModelProblem {
            rule: ModelProblem::NAME_UNKNOWN,
            element: Some(place.0.to_owned()),
            position: place.1,
            message: format!("{rule} names {name}, which is no {kind}"),
            hint: match meant {
                Some(meant) => format!("Write {meant}, if that is what you mean."),
                None => "Check the spelling. A name that means nothing has no effect.".to_owned(),
            },
            about: Box::new(bpmn::Particulars::name(name)),
        });
    }
}
