//! How people decide together: the work items of a task, their holders, and how their decisions
//! become one.

mod acknowledge;
mod reopened_task;
mod approvers;
mod added_before;
pub(crate) mod earlier_call;
pub(crate) mod lost_refusals;
mod copies;
mod decide;
pub(crate) mod verdict;
pub(crate) mod valid_decisions;
mod delegation;
mod comments;
mod open;
mod outdated_votes;
mod reassign;
mod remind;
mod permissions;
mod runs;
mod absent_holder;
mod signature;
mod substitutes;

mod steps;
pub(crate) mod vote;

pub(crate) use absent_holder::{assigned, turn_comes};
pub(crate) use acknowledge::{
    acknowledge_by_deciding, acknowledge_due, acknowledge_overdue, acknowledge_start,
    await_acknowledge,
};
pub(crate) use added_before::still_owed;
pub(crate) use approvers::{add_approver, remove_approver};
pub(crate) use comments::{comment, drop_draft, mark_read, save_draft};
pub(crate) use copies::{copies_at, copies_at_end, copies_decided, read_copy, send_copy};
pub(crate) use decide::{
    ReturnVote, check_decision, check_word, conclude, decide, if_silence_approves, is_plain, leave,
    pass_open_items, return_vote, rules_at, rules_of, take_turns,
};
pub(crate) use delegation::{check_owner, delegate, resolve, transfer};

pub(crate) use open::{drafted, open};
pub(crate) use outdated_votes::{ask_all_again, end_writes};
pub(crate) use permissions::{check_decides, check_holder};
pub(crate) use reassign::{handover, reassign};
pub(crate) use remind::remind;
pub(crate) use reopened_task::{anew, before, interrupted, of_people, put_aside};
pub(crate) use runs::{add_run, runs_still_owed};
pub(crate) use signature::{check_signature, sign};
pub(crate) use steps::{
    earlier_steps, has_step_behind, insert_step, open_step, remove_step, step_of,
};
pub(crate) use substitutes::has_former_substitute;
pub(crate) use vote::{turns, verdict};

pub(crate) use crate::account::words::is_approval;
