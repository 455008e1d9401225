//! Going back, taking back and stopping: moves that do not follow the flow.
//!
//! A move is planned on region visits, branches and active paths, and carried out with the same
//! facts as ordinary steps. So a plan and its execution are the same code.

mod ask_again;
mod tied_branches;
mod later_rounds;
mod take_back_results;
mod reopen_around;
mod ended_sub_process;
mod ended_call;
mod passed_joins;
mod set_aside;
mod event_branches;
mod end_instance;
pub(crate) mod first_decision;
pub(crate) mod return_to_caller;
mod leave;
mod enter_node;
mod earlier_people;
mod locate;
mod correct;
mod reroute;
mod restore_variables;
mod retract;
mod return_task;
mod returnable;
mod rework;
mod previous_signer;
mod straight_back;
mod suspend;
mod target;
mod refusal;
mod undo;
mod later_work;
mod moved;
pub(crate) mod effects;

pub use ask_again::changed_names;
pub(crate) use ask_again::{
    ASKED_AGAIN, for_debt as ask_again, go_back_if_due, holds_up, is_asked_again, is_going_back,
    repeated_work, target as way_back_to, work_left_behind, would_pay_again,
};
pub(crate) use correct::{correct, reopen, why_not_correct};
pub(crate) use end_instance::{
    conclude, finish_with, revoke, tell_caller, terminate, void_instance, withdraw,
};
pub(crate) use ended_call::returned_into;
pub(crate) use leave::{all_undone, is_under, visits_from, visits_left};
pub(crate) use reroute::{jump, reroute};
pub(crate) use retract::retract;
pub(crate) use return_task::{reject, return_task, rules_of};
pub(crate) use return_to_caller::{
    caller_path, child_returned, end as end_undone, undone_by_caller,
};
pub use returnable::{RefusedNode, ReturnTarget, Returnable, returnable, returnable_with};
pub(crate) use rework::forget;
pub(crate) use set_aside::{
    ahead_of, awaited, give_up_one, pass_again, pass_by, who_comes_back, with_joined,
};
pub(crate) use straight_back::{kept_payment, resume as resume_straight_back, with_kept_ways};
pub(crate) use suspend::{hold, hold_called, release, resume, resume_after_end, suspend};
pub(crate) use take_back_results::sums;
pub(crate) use take_back_results::take_back_outdated;
pub(crate) use target::Spot;
pub(crate) use undo::{Held, start as start_undoing};
