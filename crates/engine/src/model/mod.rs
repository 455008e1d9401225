//! A definition with its parsed expressions. [`crate::step`] works with it.

pub(crate) mod form;
mod node_forms;
mod misspelt_names;
pub(crate) mod readers;
mod unknown_names;
mod wrong_types;
mod plain_ends;
mod second_payments;
mod empty_calls;
pub(crate) mod parallel_runs;
mod unbound_verdicts;
pub(crate) mod beans;
pub(crate) mod reach;
mod sources;
mod dependence;
mod side_branches;
mod table_outputs;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, OnceLock};

use bpmn::{
    Approval, Definition, ElementIndex, ElementKind, Expression, ExpressionLanguage, JobTask,
    Mapping, OnReject, SourcePosition, SubProcessKind, Trigger,
};
use expr::Program;

use crate::data::computed;
use crate::limits::Limits;

pub(crate) use dependence::formulas;
use form::ReadyForm;
use parallel_runs::RunNames;
use readers::Reader;
pub(crate) use sources::Role;
pub(crate) use table_outputs::has_unknown_outputs;

/// A compiled definition whose expressions are parsed. It never changes; share it behind an `Arc`.
#[derive(Debug)]
pub struct Model {
    definition: Definition,
    feel: BTreeMap<String, Program>,
    uel: BTreeMap<String, Program>,
    /// The conditions of its rules that can be parsed.
    pub(crate) rule_conditions: BTreeMap<String, Program>,
    /// Start events of the event sub-processes of each scope, in document order.
    event_starts: BTreeMap<Option<ElementIndex>, Vec<ElementIndex>>,
    /// Variables that some node guards.
    guarded: BTreeSet<String>,
    /// Those that stand for the decision of a task.
    verdicts: BTreeSet<String>,
    /// The expressions that can read a decision.
    readers: Vec<Reader>,
    /// Those that can read how a call has ended.
    end_readers: Vec<Reader>,
    /// The elements of the main flow.
    main: BTreeSet<ElementIndex>,
    /// The tasks and calls beside it that guard a value, or whose branches can end it, join it, or choose its way.
    decisive: BTreeSet<ElementIndex>,
    has_free_words: bool,
    has_calls: bool,
    has_guarded_copies: bool,
    /// True if an expression calls Java code.
    calls_beans: bool,
    /// True if a node guards a variable that may be made of others, such as the item of a run or the result of a call.
    guards_derived: bool,
    /// True if a node restores variables when the flow returns to it.
    gives_back: bool,
    /// The variables of each sub-process with parallel runs.
    runs: BTreeMap<ElementIndex, RunNames>,
    /// Found when they are first needed, once all expressions are parsed.
    derivations: OnceLock<Vec<dependence::Derivation>>,
    /// For each element, which ones a token can enter behind it. Found when that is first asked.
    behind: Vec<OnceLock<Box<[bool]>>>,
    /// The tasks whose variables only their decisions name.
    open_tables: Vec<ElementIndex>,
    /// The same model with other such names.
    variant: OnceLock<Box<Model>>,
    form: ReadyForm,
    node_forms: node_forms::ReadyNodeForms,
}

/// An expression of a file that has a syntax error, or probably does not mean what its author
/// intended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ModelProblem {
    /// Id of the rule.
    pub rule: &'static str,
    /// The element or flow it belongs to.
    pub element: Option<String>,
    /// Its place in the file.
    pub position: SourcePosition,
    /// What is wrong.
    pub message: String,
    /// What to do.
    pub hint: String,
    /// What it is about.
    pub about: Box<bpmn::Particulars>,
}

impl ModelProblem {
    /// Rule: the expression has a syntax error.
    pub const RULE: &'static str = "expression-invalid";
    /// Rule: a name is probably misspelt.
    pub const DOUBT: &'static str = "variable-unknown";
    /// Rule of the notice for tasks whose reject ends the instance.
    pub const REFUSAL: &'static str = "reject-ends-instance";

    /// True if the file can be deployed in spite of it.
    #[must_use]
    pub fn is_notice(&self) -> bool {
        ![Self::RULE, Self::NEVER_BOOLEAN, Self::RULE_ESCAPED].contains(&self.rule)
            && !form::RULES.contains(&self.rule)
    }
}

impl Model {
    /// Parses every expression of a definition.
    ///
    /// # Errors
    /// All expressions with a syntax error, in document order. If there are none, what is wrong with the form.
    pub fn new(definition: Definition, limits: &Limits) -> Result<Self, Vec<ModelProblem>> {
        let event_starts = event_starts(&definition);
        let (feel, uel) = (BTreeMap::new(), BTreeMap::new());
        let guarded = guarded(&definition);
        let has_calls =
            definition.elements.iter().any(|it| matches!(it.kind, ElementKind::CallActivity(_)));
        let has_guarded_copies = (has_calls || !guarded.is_empty())
            && definition.elements.iter().any(|it| {
                matches!(it.kind, ElementKind::SubProcess { .. }) && locals(it).next().is_some()
            });
        let guards_derived =
            (has_calls && !guarded.is_empty()) || dependence::may_make_any(&definition, &guarded);
        let gives_back = rules(&definition).any(|rules| rules.back.restore);
        let (main, form) = (readers::main_flow(&definition), ReadyForm::default());
        let condition = |it: &bpmn::PlacedRule| {
            let source = it.rule.when.as_ref()?;
            Some((source.clone(), expr::parse(expr::Language::Feel, source, &limits.expr).ok()?))
        };
        let mut model = Self {
            node_forms: node_forms::ReadyNodeForms::of(&definition, limits),
            rule_conditions: definition.rules.iter().filter_map(condition).collect(),
            verdicts: definition
                .elements
                .iter()
                .filter_map(crate::approval::verdict::name)
                .map(str::to_owned)
                .collect(),
            open_tables: table_outputs::open_tables(&definition),
            variant: OnceLock::new(),
            behind: vec![OnceLock::new(); definition.elements.len()],
            definition,
            feel,
            uel,
            event_starts,
            guarded,
            derivations: OnceLock::new(),
            readers: Vec::new(),
            end_readers: Vec::new(),
            main,
            decisive: BTreeSet::new(),
            has_free_words: false,
            has_calls,
            has_guarded_copies,
            calls_beans: false,
            guards_derived,
            runs: BTreeMap::new(),
            gives_back,
            form,
        };
        let problems = model.parse(limits);
        if !problems.is_empty() {
            return Err(problems);
        }
        model.form = ReadyForm::of(&model)?;
        model.decisive = model.decisive_nodes();
        model.runs = parallel_runs::of(&model);
        model.readers = readers::of_decisions(&model, limits);
        model.end_readers = readers::of_ends(&model, limits);
        Ok(model)
    }

    /// Parses the expressions, and returns what is wrong with them.
    fn parse(&mut self, limits: &Limits) -> Vec<ModelProblem> {
        let mut problems = Vec::new();
        for (owner, expression) in sources::expressions(&self.definition) {
            let language = language(expression.language);
            let parsed = expr::parse(language, &expression.source, &limits.expr);
            let parsed = parsed.and_then(|program| match program.wrong_literal() {
                Some(error) => Err(error),
                None => Ok(program),
            });
            match parsed {
                Ok(program) => {
                    let programs = match expression.language {
                        ExpressionLanguage::Feel => &mut self.feel,
                        ExpressionLanguage::Uel => &mut self.uel,
                    };
                    programs.insert(expression.source, program);
                }
                Err(error) => problems.push(ModelProblem {
                    rule: ModelProblem::RULE,
                    element: Some(owner),
                    position: expression.position,
                    message: format!(
                        "the expression `{}` is not valid: {error}",
                        expression.source
                    ),
                    hint: error.hint.unwrap_or_else(|| "see the expression reference".to_owned()),
                    about: Box::default(),
                }),
            }
        }
        problems.extend(crate::account::rules::faults_of_conditions(self, limits));
        if problems.is_empty() {
            self.calls_beans = self.uel.values().any(|it| !it.bean_calls().is_empty());
            problems.extend(beans::findings(self, limits).into_iter().filter(|it| !it.is_notice()));
        }
        problems
    }

    /// The same model, as if its file said `words="*"`. This is for definitions that release 0.1.0 stored.
    #[must_use]
    pub fn with_free_words(self) -> Self {
        Self { has_free_words: true, ..self }
    }

    pub(crate) fn has_calls(&self) -> bool {
        self.has_calls
    }

    /// True if there are guards or calls, and a sub-process begins with local variables.
    pub(crate) fn has_guarded_copies(&self) -> bool {
        self.has_guarded_copies
    }

    pub(crate) fn has_parallel_runs(&self) -> bool {
        !self.runs.is_empty()
    }

    /// The variables of a sub-process, if it has parallel runs.
    pub(crate) fn run_names(&self, element: ElementIndex) -> Option<&RunNames> {
        self.runs.get(&element)
    }

    pub(crate) fn guards_derived(&self) -> bool {
        self.guards_derived
    }

    pub(crate) fn has_free_words(&self) -> bool {
        self.has_free_words
    }

    /// The definition.
    #[must_use]
    pub fn definition(&self) -> &Definition {
        &self.definition
    }

    /// Constant headers of a job: of the element's own work, or of one of its handlers.
    #[must_use]
    pub fn headers_of(&self, element: ElementIndex, handler: Option<u32>) -> &[(String, String)] {
        self.job_of(element, handler).map_or(&[], |job| &job.headers)
    }

    /// The settings of a job in the file: of the element's own work, or of one of its handlers.
    #[must_use]
    pub fn job_of(&self, element: ElementIndex, handler: Option<u32>) -> Option<&JobTask> {
        self.definition.job_of(element, handler)
    }

    /// The variable that a repeated element runs over, if the file gives its name.
    pub(crate) fn collection_of(&self, element: ElementIndex) -> Option<&str> {
        match &self.definition.element(element).extras().repeat {
            Some(bpmn::Repeat::MultiInstance(rules)) => match &rules.collection {
                Some(bpmn::Text::Literal(name)) => Some(name),
                _ => None,
            },
            _ => None,
        }
    }

    /// What happens after a task of people is rejected.
    pub(crate) fn on_reject(&self, element: ElementIndex) -> OnReject {
        let ElementKind::UserTask(task) = &self.definition.element(element).kind else {
            return OnReject::Line;
        };
        match task.rules().on_reject {
            OnReject::Unsaid
                if self.speaks_for_request(element)
                    && !readers::may_read(
                        self,
                        element,
                        vec![readers::Carrier::behind(element)],
                    ) =>
            {
                OnReject::Finish
            }
            OnReject::Unsaid => OnReject::Line,
            said => said,
        }
    }

    /// Variables that some node guards.
    pub(crate) fn guarded(&self) -> &BTreeSet<String> {
        &self.guarded
    }

    pub(crate) fn verdicts(&self) -> &BTreeSet<String> {
        &self.verdicts
    }

    /// True if a node restores variables when the flow returns to it.
    pub(crate) fn gives_back(&self) -> bool {
        self.gives_back
    }

    /// Start events of the event sub-processes of a scope, in document order.
    pub(crate) fn event_starts(&self, scope: Option<ElementIndex>) -> &[ElementIndex] {
        self.event_starts.get(&scope).map_or(&[], Vec::as_slice)
    }

    /// The start event of an event sub-process.
    pub(crate) fn start_of_event_sub_process(&self, element: ElementIndex) -> Option<ElementIndex> {
        let scope = self.definition.element(element).parent;
        let starts = self.event_starts(scope).iter().copied();
        starts.into_iter().find(|start| self.definition.element(*start).parent == Some(element))
    }

    /// True for an element where an event may start an instance: a start event, a receive task that
    /// can create an instance, or an event after a gateway that can.
    #[must_use]
    pub fn is_entrance(&self, element: ElementIndex) -> bool {
        let source = self.definition.element(element);
        if source.parent.is_some() {
            return false;
        }
        let instantiates = |it: &bpmn::Element| match it.kind {
            ElementKind::EventBasedGateway { instantiate }
            | ElementKind::ReceiveTask { instantiate, .. } => instantiate,
            _ => false,
        };
        let gateways = source.incoming.iter().map(|flow| self.definition.flow(*flow).source);
        matches!(source.kind, ElementKind::StartEvent(_))
            || instantiates(source)
            || gateways.into_iter().any(|it| instantiates(self.definition.element(it)))
    }

    /// Activities of an ad-hoc sub-process that no flow leads to. These can be started.
    pub(crate) fn ad_hoc_activities(&self, element: ElementIndex) -> Vec<ElementIndex> {
        let ElementKind::SubProcess { kind: SubProcessKind::AdHoc(_), .. } =
            self.definition.element(element).kind
        else {
            return Vec::new();
        };
        let can_start = |it: &bpmn::Element| {
            it.parent == Some(element)
                && it.incoming.is_empty()
                && !it.extras().is_for_compensation
                && !it.is_event_sub_process()
                && !matches!(
                    it.kind,
                    ElementKind::BoundaryEvent { .. } | ElementKind::StartEvent(_)
                )
        };
        let all = self.definition.indexed();
        all.filter(|(_, it)| can_start(it)).map(|(index, _)| index).collect()
    }

    /// Ids of the activities of an ad-hoc sub-process that can be started; empty for anything else.
    pub(crate) fn startable(&self, element: ElementIndex) -> Vec<String> {
        let found = self.ad_hoc_activities(element);
        found.into_iter().map(|it| self.definition.element(it).id.clone()).collect()
    }

    /// A condition that an event waits for, and the variables whose changes count. If none are
    /// named, all count.
    pub(crate) fn condition_of(
        &self,
        element: ElementIndex,
        trigger: u32,
    ) -> Option<(&Expression, &[String])> {
        let triggers: &[Trigger] = match &self.definition.element(element).kind {
            ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
                &catch.triggers
            }
            ElementKind::StartEvent(start) => &start.triggers,
            _ => return None,
        };
        match triggers.get(trigger as usize)? {
            Trigger::Condition { condition, variables } => Some((condition, variables)),
            _ => None,
        }
    }

    /// The source of a condition that an event waits for.
    pub(crate) fn condition_source(&self, element: ElementIndex, trigger: u32) -> String {
        let found = self.condition_of(element, trigger);
        found.map_or_else(String::new, |(condition, _)| condition.source.clone())
    }

    /// True if something that is evaluated after a call reads one of these variables: its output
    /// mappings, the conditions of its loop, and with `lines` the conditions of the lines after it.
    pub(crate) fn reads_behind(&self, call: ElementIndex, lines: bool, names: &[&str]) -> bool {
        let expressions = sources::behind(&self.definition, call, lines);
        let mut read = expressions.into_iter().flat_map(|it| self.program(it).names());
        read.any(|name| names.contains(&name.as_ref()))
    }

    /// The expressions that an element evaluates before its own work: who takes part, whether it is
    /// skipped, how often it runs, and what it calls. Mappings and the lines after it are not
    /// included.
    pub(crate) fn asks_at(&self, element: ElementIndex) -> impl Iterator<Item = &Expression> {
        sources::asked_at(self.definition.element(element)).into_iter()
    }

    /// True if an element looks its people up in the directory by a variable.
    pub(crate) fn looks_up_by(&self, element: ElementIndex, name: &str) -> bool {
        sources::looked_up_at(self.definition.element(element))
            .iter()
            .any(|it| self.is_only(it, name))
    }

    /// An element, and the sub-processes around it from the inside out.
    pub(crate) fn around(
        &self,
        element: impl Into<Option<ElementIndex>>,
    ) -> impl Iterator<Item = ElementIndex> + Clone {
        std::iter::successors(element.into(), |it| self.definition.element(*it).parent)
    }

    /// True if an element is a scope, or lies in it at any depth.
    pub(crate) fn is_inside(
        &self,
        element: impl Into<Option<ElementIndex>>,
        scope: ElementIndex,
    ) -> bool {
        self.around(element).any(|it| it == scope)
    }

    /// All elements.
    pub(crate) fn indices(&self) -> impl Iterator<Item = ElementIndex> + use<> {
        self.definition.indices()
    }

    /// All expressions of an element, without those of its lines.
    pub(crate) fn expressions_at(&self, element: ElementIndex) -> Vec<&Expression> {
        sources::of_element(self.definition.element(element))
    }

    /// Names of the variables that say which runs a repeated element has.
    pub(crate) fn read_by_runs(&self, element: ElementIndex) -> Vec<&str> {
        let Some(bpmn::Repeat::MultiInstance(rules)) =
            &self.definition.element(element).extras().repeat
        else {
            return Vec::new();
        };
        let mut names = Vec::from_iter(self.collection_of(element));
        for text in rules.collection.iter().chain(&rules.cardinality) {
            if let bpmn::Text::Expression(expression) = text {
                names.extend(self.read_by(expression).map(|it| &**it));
            }
        }
        names
    }

    /// Names of the variables that may decide the way or the people.
    pub(crate) fn deciding_names(&self) -> BTreeSet<String> {
        let choosers = sources::choosers(&self.definition).into_iter().map(|it| it.expression);
        let asked = self.definition.elements.iter().flat_map(sources::asked_at);
        choosers.chain(asked).flat_map(|it| self.read_by(it)).map(ToString::to_string).collect()
    }

    /// True if any expression may read a variable of this name.
    pub(crate) fn reads(&self, name: &str) -> bool {
        self.feel.values().chain(self.uel.values()).any(|it| it.names().contains(name))
    }

    /// True if the file has a variable: as a field, or in something that reads, writes or guards it.
    pub(crate) fn knows(&self, name: &str) -> bool {
        self.reads(name)
            || self.guarded.contains(name)
            || self.definition.policies.searchable.iter().any(|it| it == name)
            || misspelt_names::written(&self.definition).contains(name)
    }

    /// Names of the variables that an expression may read.
    pub(crate) fn read_by(&self, expression: &Expression) -> impl Iterator<Item = &Arc<str>> {
        let program = self.program(expression);
        program.names().iter().chain(program.signed_names())
    }

    /// Does the same as [`Model::read_by`] for mappings.
    pub(crate) fn read_by_mappings<'a>(
        &'a self,
        mappings: &'a [Mapping],
    ) -> impl Iterator<Item = &'a Arc<str>> {
        sources::mapped(mappings).into_iter().flat_map(|it| self.read_by(it))
    }

    /// The parsed form of an expression of this definition.
    pub(crate) fn program(&self, expression: &Expression) -> &Program {
        let programs = match expression.language {
            ExpressionLanguage::Feel => &self.feel,
            ExpressionLanguage::Uel => &self.uel,
        };
        programs.get(&expression.source).expect("every expression was parsed in Model::new")
    }
}

fn language(language: ExpressionLanguage) -> expr::Language {
    match language {
        ExpressionLanguage::Feel => expr::Language::Feel,
        ExpressionLanguage::Uel => expr::Language::Uel,
    }
}

fn event_starts(definition: &Definition) -> BTreeMap<Option<ElementIndex>, Vec<ElementIndex>> {
    let mut starts: BTreeMap<Option<ElementIndex>, Vec<ElementIndex>> = BTreeMap::new();
    for (index, element) in definition.indexed() {
        let (ElementKind::StartEvent(_), Some(parent)) = (&element.kind, element.parent) else {
            continue;
        };
        let parent = definition.element(parent);
        if parent.is_event_sub_process() {
            starts.entry(parent.parent).or_default().push(index);
        }
    }
    starts
}

/// The rules of all nodes.
fn rules(definition: &Definition) -> impl Iterator<Item = &Approval> {
    definition.elements.iter().filter_map(|element| match &element.kind {
        ElementKind::UserTask(task) => Some(task.rules()),
        _ => None,
    })
}

fn guarded(definition: &Definition) -> BTreeSet<String> {
    let rules = rules(definition);
    rules.flat_map(|rules| rules.guarded.iter().cloned()).collect()
}

/// The names of the variables that the script, the table or the output mappings of an element set.
pub(crate) fn results(element: &bpmn::Element) -> impl Iterator<Item = &str> {
    let mapped = element.extras().outputs.iter().filter_map(|it| it.target.first());
    mapped.map(String::as_str).chain(computed::makes(element))
}

/// The names of the local variables that an element begins with.
pub(crate) fn locals(element: &bpmn::Element) -> impl Iterator<Item = &String> {
    let item = match &element.extras().repeat {
        Some(bpmn::Repeat::MultiInstance(rules)) => rules.element_variable.as_ref(),
        _ => None,
    };
    element.extras().inputs.iter().filter_map(|it| it.target.first()).chain(item)
}
