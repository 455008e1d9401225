//! The process rules: what a command does to an instance.
//!
//! [`step`] decides and returns facts; [`Instance::apply`] changes the state by facts. Both are
//! pure: no I/O, no clock, no randomness, no hash order. Time and ids are inputs. Modules stand in
//! reading order.

mod key;
mod command;
mod event;
mod instance;
pub mod mailbox;
mod record;
mod rejection;
mod directory;
mod library;
mod limits;
mod model;
mod step;
mod ctx;
mod walk;
mod operation;
mod account;
mod approval;
mod back;
mod element;
mod flow;
mod data;
mod time;
mod people;
mod rights;
mod view;
mod audit_record;
pub mod search;
pub mod prove;
#[path = "../../earlier/included/engine.rs"]
pub mod earlier;

pub mod transfer;

/// The decision that refuses.
pub const REJECT: &str = "reject";
/// The group whose members may administer every instance.
pub const ADMIN_GROUP: &str = "admin";
/// With the key of a definition behind it: the group of those who administer only that one.
pub const ADMIN_OF: &str = "admin:";
/// The decision of a vote of several people that passes.
pub const APPROVE: &str = "approve";
/// The decision under which a return is kept, as long as others still have to decide.
pub const RETURN: &str = "return";

/// The level of the newest facts; see [`Event::level`].
pub const LEVEL: u32 = 2;

pub use account::rules::{
    RuleReach, escaped_rules, rule_condition_fault, rule_notices, rule_reach, rules_for,
    unknown_to_directory,
};
pub use account::words::is_refusal;
pub(crate) use account::words::is_yes;
pub use account::{Debt, LateChange, changes_after_approval, owed};
pub use approval::vote::{EqualVoters, Voice, Voting, voting};
pub use audit_record::{SealedRecord, audit_record, seal_record};
pub use back::{RefusedNode, ReturnTarget, Returnable, changed_names, returnable, returnable_with};
pub use command::*;
pub use ctx::Warning;
pub use data::divergence::divergences;
pub use data::fields::FieldProblem;
pub use data::fields::calculate::add_calculated;
pub use data::fields::claims::{CLAIMS_MAX, Claimed, claims, may_claim};
pub use data::form::{Form, absent_with, fields_of, form_of, unsettled_tables, visible};
pub use data::node_form::{ShownField, fields_of_nodes, node_fields_with};
pub use directory::contact::{Contact, problem_of_muted};
pub use directory::groups::{acting_groups, is_admin_group};
pub use directory::names::{folded_name, is_same_name};
pub use directory::rules::RulesChange;
pub use directory::{
    ABSENCES_MAX, Absence, ById, CALENDAR_DATES_MAX, Calendar, DEPARTMENTS_MAX,
    DIRECTORY_TEXT_BYTES_MAX, Department, Directory, DirectoryChange, DirectoryEdit, EntryProblem,
    PEOPLE_MAX, Person, TooMany, WEEKDAYS, is_large_share, problems_of_absences,
    problems_of_calendar, problems_of_department, problems_of_person, weekday,
};
pub use element::job::CONTINUATION;
pub use element::user_task::PRIORITY_DEFAULT;
pub use event::*;
pub use flow::reason::{Reason, ReasonKind};
pub use instance::{
    Acknowledge, Activity, ActivityState, Added, Branch, Call, Carried, Compensable, Copy,
    Decision, Decisions, Duty, Holder, ImportOrigin, Incident, Instance, ItemState, Job, Kept,
    Lease, Loop, Measure, Measured, PastOutcome, Place, Region, SharedMap, Stage, Status,
    Subscription, Task, TimerState, Transition, Undoer, Visit, WorkItem, Write,
};
pub use key::{Key, LocalId, Millis, Partition};
pub use library::{Decision as DeployedDecision, Library, NoLibrary, Pick};
pub use limits::Limits;
pub use model::reach::{Reach, Reaching};
pub use model::{Model, ModelProblem};
pub use operation::dispatch::{
    ACK_ALL, CardPress, PressVerdict, instance_of_token, request_for_app, verdict,
};
pub use operation::migrate::Migration;
pub use operation::number::{is_number, series_for};
pub use people::starters::may_start;
pub use people::today::{People, StepPeople, Unknown, people_today};
pub use record::agreement::{
    Agreement, BUILT_IN_AGREEMENT, Objections, agreed_by, built_in_agreement,
};
pub use record::draft_book::{Around, DraftBook, DraftEffect};
pub use record::import::{FamilyRecord, ImportChange, MemberFacts, OldName};
pub use record::kept::{KeptChange, PIECE_BYTES, UPLOAD_BYTES_MAX, Upload, UploadRoom};
pub use record::process_draft::{
    DraftChange, DraftVersion, NamedPeople, PROCESS_DRAFTS_MAX, ProcessDraft, ProcessRights,
    Publication, PublicationEnd, PublicationResult,
};
pub use record::stored_family::StoredFamily;
pub use record::switch::StartSwitch;
pub use record::{
    AccessChange, Applied, Batch, DefinitionRow, Deploy, Digest, Finished, FirstReply,
    GrowthChange, INSTANCE_BYTES_MAX, NumberSeries, RECORD_BYTES_MAX, Record, Replied, Request,
    stored_bytes,
};
pub use rejection::Rejection;
pub use rights::{Denied, Shown, Sight, Work, check_own_start, problems_of_own_start};
pub use step::{Effect, Step, Terms, step, step_with};
pub use time::retention::Retention;
pub use view::actions::{actions, demands, other_words};
pub use view::advice::{Advice, VoteCount, advice, votes_today};
pub use view::ahead::{
    Case, CaseFailure, CaseResult, Expectation, Made, MoveKind, TableResult, Trial, TrialMove,
    TrialWait, TrialWork, Tried, TriedStart, Way, WayKind, WayReason, WayStep, WayStop, ahead,
    preview, run_case, trial,
};
pub use view::check::check;
pub use view::deciding::deciding_fields;
pub use view::graph::{Graph, GraphLine, GraphNode, NodeState, graph};
pub use view::lines::{Line, lines};
pub use view::standing::{
    CURRENT_MAX, Closed, ClosedKind, Current, Ending, Forgotten, LastTransition, Plan, PlanVisit,
    Reply, Standing, Trouble, View, WaitsFor, WorkFacts,
};
