//! The rules that a request must meet, whatever its diagram draws: those of its file, and those of the company.
//!
//! They are a part of the last check. [`reach`] says which processes and steps a rule is about, [`force`] which
//! rules hold for an instance, [`below`] adds those of its calls, and [`votes`] says who has approved what. [`judge`] compares these, and changes
//! nothing. [`gate`] stops what it finds broken, and [`ways_on`] has what people can do then.
//!
//! No move knows about rules, and no rule reads why the flow has come where it is.

mod condition;
mod reach;
mod findings;
mod force;
mod below;
mod votes;
mod refusal_path;
mod judge;
mod gate;
mod parts;
mod ways_on;
pub(crate) mod migration;

pub use condition::rule_condition_fault;
pub(crate) use findings::faults_of_conditions;
pub use findings::{escaped_rules, rule_notices, unknown_to_directory};
pub(crate) use force::{inherit, names_read};
pub(crate) use gate::{
    check_payer, decided, go_on, objection_to_call, objection_to_pass, stops_end, stops_lease,
    stops_listener, stops_work, watch,
};
pub(super) use parts::misses_change;
pub use reach::{RuleReach, rule_reach, rules_for};
pub(crate) use votes::{Voter, is_request};
pub(crate) use ways_on::{ask, stop_at, waive};
