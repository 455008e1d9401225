//! The compiled form of one process. It never changes, and everything stands in document order.
//!
//! The engine reaches everything by index and needs no XML. A [`Definition`] exists only if the
//! file passed all checks, so its indexes are always in range.

mod approval;
mod event;
mod form;
mod handler;
mod kind;
mod number;
mod participant;
mod request_rule;

pub use approval::*;
pub use event::*;
pub use form::*;
pub use handler::*;
pub use kind::*;
pub use number::*;
pub use participant::*;
pub use request_rule::*;

use serde::{Deserialize, Serialize};
use xml::SourcePosition;

/// Index of an element in [`Definition::elements`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ElementIndex(pub u32);

/// Index of a sequence flow in [`Definition::flows`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct FlowIndex(pub u32);

/// One executable process, checked and compiled.
#[derive(Debug, Clone, PartialEq)]
pub struct Definition {
    /// Id of the `process` element: the definition key.
    pub key: String,
    /// Name for display.
    pub name: Option<String>,
    /// Tag that call activities may bind to.
    pub version_tag: Option<String>,
    /// Elements in document order. The elements of a sub-process stand behind it.
    pub elements: Vec<Element>,
    /// Sequence flows in document order.
    pub flows: Vec<Flow>,
    /// The none start event of the process. `None` if only events start it.
    pub start: Option<ElementIndex>,
    /// The variable that takes the id of the person who starts an instance (`initiator` in the Java
    /// engines).
    pub initiator_variable: Option<String>,
    /// Who may start an instance. If both lists are empty, everybody may.
    pub starters: Starters,
    /// Lanes in document order, for display.
    pub lanes: Vec<Lane>,
    /// Data objects of the process and its sub-processes, in document order.
    pub data_objects: Vec<DataObject>,
    /// The fields of its form, in order. Most processes have none.
    pub form: Vec<FormField>,
    /// The forms of Camunda that its nodes have, in document order.
    pub node_forms: Vec<NodeForm>,
    /// True if a person's start and new submit bring no variable that the form lacks.
    pub is_form_closed: bool,
    /// How its instances are printed, if the file says so.
    pub print: Option<PrintTemplate>,
    /// Rules for the whole process.
    pub policies: Policies,
    /// What its requests must meet, whatever the diagram draws.
    pub rules: Vec<PlacedRule>,
    /// Handlers of the process, its elements and its flows, in document order.
    pub handlers: Vec<PlacedHandler>,
}

/// Who may start an instance of a definition.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Starters {
    /// Users by name.
    pub users: Vec<String>,
    /// Groups by name.
    pub groups: Vec<String>,
}

/// How a process is shown among those that a person may start.
#[derive(Debug, Clone, PartialEq, Eq, Default)]
pub struct Listing {
    /// The heading under which it stands.
    pub group: Option<String>,
    /// The name of its icon.
    pub icon: Option<&'static str>,
    /// What it is for.
    pub description: Option<String>,
}

/// A lane shows who is responsible. It has no effect on the execution.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Lane {
    /// Id from the file.
    pub id: String,
    /// Name for display.
    pub name: Option<String>,
    /// Its elements.
    pub elements: Vec<ElementIndex>,
}

/// A data object: a variable with a type, which a scope has from its beginning.
#[derive(Debug, Clone, PartialEq)]
pub struct DataObject {
    /// Name of the variable: the object's name, or its id without one.
    pub name: String,
    /// The sub-process that it belongs to. `None` means the process.
    pub scope: Option<ElementIndex>,
    /// Type of its values.
    pub data_type: DataType,
    /// First value. It is of the right type: plain text for texts and date-times, JSON for all
    /// others. `None` means null.
    pub default: Option<String>,
    /// True if it holds a list of values of the type (`isCollection`).
    pub is_list: bool,
}

/// Types of data objects, named as in XML Schema.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DataType {
    /// No type is given, or `anyType`.
    Any,
    /// `string`.
    String,
    /// `boolean`.
    Boolean,
    /// `int`, 32 bits with a sign.
    Int,
    /// `long`, `integer`, 64 bits with a sign.
    Long,
    /// `double`, `float`.
    Double,
    /// `decimal`, 34 digits.
    Decimal,
    /// `dateTime`, `date`: ISO 8601 text.
    DateTime,
    /// `json`: an object or a list.
    Json,
}

/// A flow node of the process: an event, an activity or a gateway.
#[derive(Debug, Clone, PartialEq)]
pub struct Element {
    /// Id from the file, unique in it.
    pub id: String,
    /// Name for display, without expressions.
    pub name: Option<String>,
    /// What the element does.
    pub kind: ElementKind,
    /// The sub-process around it. `None` means the process itself.
    pub parent: Option<ElementIndex>,
    /// Flows that end here, in document order.
    pub incoming: Vec<FlowIndex>,
    /// Flows that start here, in document order. Routing uses this order.
    pub outgoing: Vec<FlowIndex>,
    /// The flow that is taken when no condition is true.
    pub default_flow: Option<FlowIndex>,
    /// Boundary events attached to this activity, in document order.
    pub boundary: Vec<ElementIndex>,
    /// What any element can have and few have. `None` if the file has nothing of it.
    pub extras: Option<Box<Extras>>,
    /// Place in the file.
    pub position: SourcePosition,
}

/// What any element can have, whatever its kind.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Extras {
    /// Lets the activity run several times: multi-instance or standard loop.
    pub repeat: Option<Repeat>,
    /// Local variables that are made before the work, in this order. Each one can use those before
    /// it.
    pub inputs: Vec<Mapping>,
    /// Variables that are made after the work, in this order.
    pub outputs: Vec<Mapping>,
    /// True if the results of a worker, person or message stay local, and only `outputs` leave the
    /// element. Camunda 8 does this for elements with output mappings.
    pub results_stay_local: bool,
    /// Listeners that the element waits for, in this order.
    pub handlers: Vec<Listener>,
    /// Transaction boundaries of the file. Jobs follow them.
    pub continuation: Continuation,
    /// The element is skipped if this is true. It is the skip expression of Flowable and Activiti,
    /// and is evaluated only while `_FLOWABLE_SKIP_EXPRESSION_ENABLED` or
    /// `_ACTIVITI_SKIP_EXPRESSION_ENABLED` is true.
    pub skip: Option<Expression>,
    /// True for a compensation handler. No flow leads to it.
    pub is_for_compensation: bool,
    /// The handler that undoes this activity.
    pub compensated_by: Option<ElementIndex>,
    /// Whether the step is a payment, if the file says so (`quorate:pays`).
    pub pays: Option<bool>,
    /// The variables, or their members, that tell one of its payments from the next (`quorate:paysFor`).
    pub pays_for: Vec<String>,
    /// The name that tells its payments from those of other steps (`quorate:paysPart`).
    pub pays_part: Option<String>,
}

/// How an activity runs several times.
#[derive(Debug, Clone, PartialEq)]
pub enum Repeat {
    /// Once for each item, or a fixed number of times.
    MultiInstance(Box<MultiInstance>),
    /// Again and again while a condition holds.
    Loop {
        /// True if the condition is also evaluated before the first run.
        test_before: bool,
        /// The loop continues while this is true. `None`: it continues up to `maximum`.
        condition: Option<Expression>,
        /// The highest number of runs.
        maximum: Option<u32>,
    },
}

/// Multi-instance characteristics.
#[derive(Debug, Clone, PartialEq)]
pub struct MultiInstance {
    /// True if the runs follow each other, false if all run at the same time.
    pub sequential: bool,
    /// The number of runs, if there is no collection.
    pub cardinality: Option<Text>,
    /// The items: an expression, or a literal that names a variable.
    pub collection: Option<Text>,
    /// Local variable that takes the item.
    pub element_variable: Option<String>,
    /// Ends the remaining runs as soon as it is true. It is evaluated after each run.
    pub completion: Option<Expression>,
    /// Variable that takes the results in order of the items.
    pub output_collection: Option<String>,
    /// The result of one run. `None` means null.
    pub output_element: Option<Expression>,
    /// Local variable that takes the item's index (Flowable `elementIndexVariable`).
    pub index_variable: Option<String>,
    /// First value of `loopCounter`: 1 in files of Camunda 8, 0 in those of the Java engines.
    pub first_counter: u32,
}

/// One variable that is made from others.
#[derive(Debug, Clone, PartialEq)]
pub struct Mapping {
    /// The variable and the entries inside it: `a.b` sets entry `b` of variable `a`.
    pub target: Vec<String>,
    /// Where the value comes from.
    pub source: MappingSource,
}

/// Where a mapped value comes from.
#[derive(Debug, Clone, PartialEq)]
pub enum MappingSource {
    /// A text or an expression.
    Text(Text),
    /// A list of these.
    List(Vec<MappingSource>),
    /// A context of these, each after its key, in document order.
    Map(Vec<(Text, MappingSource)>),
}

/// A listener that its element waits for: a job that runs at a certain moment of the element.
#[derive(Debug, Clone, PartialEq)]
pub struct Listener {
    /// When it runs.
    pub moment: Moment,
    /// The job.
    pub job: JobTask,
}

/// The moments at which handlers run, in this order. Handlers of the same moment run one after the
/// other, in document order.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    /// Before the element does its work (`start`).
    Start,
    /// Before a user task is open to people (`create`, `creating`).
    Create,
    /// Before a user task that names an assignee is open to people (`assignment`, `assigning`).
    Assignment,
    /// When a user task is done, before `End` (`complete`, `completing`).
    Complete,
    /// When the element is done, before it is left (`end`).
    End,
}

/// Asynchronous continuations of the Java engines. They are transaction boundaries.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct Continuation {
    /// Before the element (`asyncBefore`, `async`).
    pub before: bool,
    /// Behind the element (`asyncAfter`, `asyncLeave`).
    pub after: bool,
    /// Before each run of a repeated activity (a mark on its loop characteristics).
    pub each_run: bool,
    /// True if its jobs may run at the same time as exclusive ones (`exclusive="false"`).
    pub not_exclusive: bool,
    /// Retry cycle of the file, such as `R5/PT5M` or `PT10M,PT20M`.
    pub retry_cycle: Option<Text>,
    /// Priority of its jobs.
    pub priority: Option<Text>,
}

/// A sequence flow. People see it as a *line*.
#[derive(Debug, Clone, PartialEq)]
pub struct Flow {
    /// Id from the file. A flow without an id gets one: `source->target#n`.
    pub id: String,
    /// Name for display.
    pub name: Option<String>,
    /// Where it starts.
    pub source: ElementIndex,
    /// Where it ends.
    pub target: ElementIndex,
    /// The flow is taken only if this is true. `None` is always true.
    pub condition: Option<Expression>,
    /// True for a flow that leads back for rework (`quorate:rework`). A token that takes it forgets
    /// what it did since the node that it returns to.
    pub rework: bool,
    /// Place in the file.
    pub position: SourcePosition,
}

/// A text of the file that may be an expression.
#[derive(Debug, Clone, PartialEq)]
pub enum Text {
    /// A plain text.
    Literal(String),
    /// An expression to evaluate.
    Expression(Expression),
}

/// An expression and its language. The engine parses it when the file is deployed.
#[derive(Debug, Clone, PartialEq)]
pub struct Expression {
    /// Language.
    pub language: ExpressionLanguage,
    /// The source. FEEL has no leading `=` here. UEL keeps its `${…}`, because text may stand
    /// around it.
    pub source: String,
    /// Place in the file.
    pub position: SourcePosition,
}

/// Expression languages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ExpressionLanguage {
    /// FEEL, written `= …`.
    Feel,
    /// The `${…}` language of the Java engines. Text around `${…}` is joined with the value.
    Uel,
}

impl Extras {
    /// The extras of an element that has none.
    pub const NONE: &'static Self = &Self {
        repeat: None,
        inputs: Vec::new(),
        outputs: Vec::new(),
        results_stay_local: false,
        handlers: Vec::new(),
        continuation: Continuation {
            each_run: false,
            before: false,
            after: false,
            not_exclusive: false,
            retry_cycle: None,
            priority: None,
        },
        skip: None,
        is_for_compensation: false,
        compensated_by: None,
        pays: None,
        pays_for: Vec::new(),
        pays_part: None,
    };
}

impl Element {
    /// Its extras.
    #[must_use]
    pub fn extras(&self) -> &Extras {
        self.extras.as_deref().unwrap_or(Extras::NONE)
    }

    /// True for an event sub-process.
    #[must_use]
    pub fn is_event_sub_process(&self) -> bool {
        matches!(self.kind, ElementKind::SubProcess { kind: SubProcessKind::Event, .. })
    }
}

impl Definition {
    /// The indexes of all elements.
    pub fn indices(&self) -> impl Iterator<Item = ElementIndex> + Clone + use<> {
        (0u32..).map(ElementIndex).take(self.elements.len())
    }

    /// All elements with their indexes.
    pub fn indexed(&self) -> impl Iterator<Item = (ElementIndex, &Element)> + Clone {
        self.indices().zip(&self.elements)
    }

    /// The settings of a job: of the element's own work, or of one of its handlers.
    #[must_use]
    pub fn job_of(&self, element: ElementIndex, handler: Option<u32>) -> Option<&JobTask> {
        let element = self.element(element);
        if let Some(handler) = handler {
            return element.extras().handlers.get(handler as usize).map(|handler| &handler.job);
        }
        let throws = match &element.kind {
            ElementKind::ServiceTask(service) => {
                return match service.as_ref() {
                    ServiceTask::Job(job) => Some(job),
                    ServiceTask::Expression { .. } => None,
                };
            }
            ElementKind::ThrowEvent(throws) => throws,
            ElementKind::EndEvent(end) => &end.throws,
            _ => return None,
        };
        throws.iter().find_map(|throw| match throw {
            Throw::Job(job) => Some(job.as_ref()),
            _ => None,
        })
    }

    /// The element at `index`.
    #[must_use]
    pub fn element(&self, index: ElementIndex) -> &Element {
        &self.elements[index.0 as usize]
    }

    /// The flow at `index`.
    #[must_use]
    pub fn flow(&self, index: FlowIndex) -> &Flow {
        &self.flows[index.0 as usize]
    }

    /// Where an instance begins that no event starts: at the none start event, or at the first
    /// start event if there is no such event.
    #[must_use]
    pub fn start_by_key(&self) -> Option<ElementIndex> {
        let is_start = |element: &Element| {
            element.parent.is_none() && matches!(element.kind, ElementKind::StartEvent(_))
        };
        self.start.or_else(|| {
            let at = self.elements.iter().position(is_start)?;
            u32::try_from(at).ok().map(ElementIndex)
        })
    }

    /// True if an element or a flow has this id.
    #[must_use]
    pub fn has(&self, id: &str) -> bool {
        self.find(id).is_some() || self.flows.iter().any(|flow| flow.id == id)
    }

    /// Finds an element by its id from the file.
    #[must_use]
    pub fn find(&self, id: &str) -> Option<ElementIndex> {
        let at = self.elements.iter().position(|element| element.id == id)?;
        u32::try_from(at).ok().map(ElementIndex)
    }
}
