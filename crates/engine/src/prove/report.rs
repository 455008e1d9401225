//! What a proof is given, and what it answers. All of it is codes and fields, never sentences.

use bpmn::RequestRule;
use expr::Value;

use crate::view::ahead::Case;

/// How far a proof goes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ProofBounds {
    /// Most detours of one request. A detour is a transfer, a delegation, an added approver, a
    /// return, a retract, a withdrawal, a change of values, or any number of escalations. At most one of
    /// them is a change.
    pub detours_max: u8,
    /// The search stops when it holds about so much.
    pub bytes_max: usize,
}

impl Default for ProofBounds {
    fn default() -> Self {
        Self { detours_max: 1, bytes_max: 256 << 20 }
    }
}

/// How far a proof has come.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct ProofProgress {
    /// Commands that the engine has decided.
    pub steps: u64,
    /// Different states that were explored.
    pub states: usize,
    /// States that wait for their turn. The number rises and falls.
    pub waiting: usize,
    /// An estimate of the memory that it holds.
    pub bytes: usize,
    /// Every request with fewer detours than this is explored.
    pub detours: u8,
    /// Findings so far.
    pub findings: usize,
}

/// The answer.
#[derive(Debug, Clone, PartialEq)]
pub struct ProofReport {
    /// The answer for the whole process.
    pub verdict: ProofVerdict,
    /// The answer for each rule in force.
    pub rules: Vec<RuleAnswer>,
    /// What is wrong, broken rules first. It is true even if there are gaps.
    pub findings: Vec<ProofFinding>,
    /// Why the search is not complete.
    pub gaps: Vec<ProofGap>,
    /// What was explored, if there are no gaps; otherwise what was meant to be.
    pub covered: ProofCoverage,
}

/// The three answers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ProofVerdict {
    /// All that is covered was explored, and nothing was found.
    Holds,
    /// Something was found.
    Broken,
    /// Nothing was found, but there are gaps.
    NotFinished,
}

impl ProofVerdict {
    /// Its code.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Holds => "holds",
            Self::Broken => "broken",
            Self::NotFinished => "not_finished",
        }
    }
}

/// The answer for one rule.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RuleAnswer {
    /// The rule.
    pub rule: RequestRule,
    /// False for a rule of the file.
    pub is_of_company: bool,
    /// The answer.
    pub verdict: ProofVerdict,
}

/// Something that is wrong with a process.
#[derive(Debug, Clone, PartialEq)]
pub struct ProofFinding {
    /// What is wrong.
    pub kind: FindingKind,
    /// Id of the node where it shows.
    pub node: String,
    /// Id of the rule that is broken.
    pub rule: Option<String>,
    /// True if that is a rule of the company.
    pub is_of_company: bool,
    /// The code of the incident or refusal. For a rule whose condition can't be evaluated, `unknown`.
    pub detail: Option<String>,
    /// How many detours its case has. No case has fewer.
    pub detours: u8,
    /// The shortest case with so many detours. A step that nobody reaches has none.
    pub case: Option<Case>,
}

/// Kinds of findings.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum FindingKind {
    /// The last check stops a request for a rule.
    RuleBroken,
    /// A request ends as approved, and no person has approved it.
    WithoutPerson,
    /// A request waits for something that never comes.
    Deadlock,
    /// Nobody of today's directory can decide a step.
    NobodyDecides,
    /// A request stops with another incident, or a script refuses it.
    Stops,
    /// No request comes to a step.
    Unreached,
}

impl FindingKind {
    /// Its code.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::RuleBroken => "rule_broken",
            Self::WithoutPerson => "without_person",
            Self::Deadlock => "deadlock",
            Self::NobodyDecides => "nobody_decides",
            Self::Stops => "stops",
            Self::Unreached => "unreached",
        }
    }
}

/// Something that was not explored.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct ProofGap {
    /// Why not.
    pub kind: GapKind,
    /// Id of the node or line that it is about.
    pub node: Option<String>,
    /// See the kinds.
    pub detail: Option<String>,
}

/// Kinds of gaps.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum GapKind {
    /// The caller's time was over.
    Time,
    /// The caller has cancelled.
    Cancelled,
    /// [`ProofBounds::bytes_max`] was reached.
    Memory,
    /// The borders of an expression are not known. The detail is its source.
    Expression,
    /// Fields have too many combinations, or none that the form takes. The detail has their names.
    Values,
    /// A request has more moves than a trial takes. The detail is that number.
    Length,
    /// The search can't bring about what a node waits for, or what starts it.
    NotPlayed,
    /// The engine refuses what the search enters at a node. The detail is the code of the refusal.
    Refused,
    /// A rule is met only if somebody approves in a called process. The detail is the id of the rule.
    Call,
    /// Two requests that the search took for alike have gone different ways at a node.
    Unlike,
    /// Something is found at a node once a planned absence has begun or ended. The detail is whose it is.
    Absence,
}

impl GapKind {
    /// Its code.
    #[must_use]
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Time => "time",
            Self::Cancelled => "cancelled",
            Self::Memory => "memory",
            Self::Expression => "expression",
            Self::Values => "values",
            Self::Length => "length",
            Self::NotPlayed => "not_played",
            Self::Refused => "refused",
            Self::Call => "call",
            Self::Unlike => "unlike",
            Self::Absence => "absence",
        }
    }
}

/// What a proof is about.
#[derive(Debug, Clone, PartialEq, Default)]
pub struct ProofCoverage {
    /// Each field that decides something, with one value for each range that the process and its rules
    /// can tell apart. Null means that it is left empty.
    pub values: Vec<(String, Vec<Value>)>,
    /// How many people of the directory may start it.
    pub people: usize,
    /// One of them for each kind.
    pub initiators: Vec<String>,
    /// The acts that the engine has accepted, each with how often: `approve`, `reject`, `other_word`,
    /// `result`, `deadline`, `error`, `transfer`, `delegate`, `give_back`, `add_approver`, `return`,
    /// `retract`, `withdraw`, `change` and `resubmit`.
    pub acts: Vec<(&'static str, u64)>,
    /// See [`ProofBounds::detours_max`].
    pub detours_max: u8,
    /// Set if more steps were open at once than this. Any so many of them were tried in every order.
    pub side_by_side_max: Option<usize>,
    /// Ids of the calls. Each of their outcomes is tried, but they are not entered.
    pub calls: Vec<String>,
    /// Different states that were explored.
    pub states: usize,
    /// Commands that the engine has decided.
    pub steps: u64,
}
