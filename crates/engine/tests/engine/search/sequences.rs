//! Sequences that only the long search reaches, and that have broken a law once.

use engine::NoLibrary;
use engine::search::{NotSearchable, Replayed, replay};

use super::processes::variant;
use super::{EVERYBODY, cast};

fn replayed(name: &str, acts: &str) -> Result<Replayed, NotSearchable> {
    let (variant, lines) = (variant(name), Vec::from_iter(acts.lines().map(str::trim)));
    replay(&variant.model, &variant.called, &NoLibrary, &cast(EVERYBODY), &lines)
}

/// No law is broken, and the request ends up at these nodes.
#[track_caller]
fn leads_to(nodes: &[&str], name: &str, acts: &str) {
    let waits_at = nodes.iter().map(|it| (*it).to_owned()).collect();
    assert_eq!(replayed(name, acts), Ok(Replayed::Sound { waits_at }));
}

#[test]
fn a_correction_after_a_withdraw_waives_the_draft_of_the_second_round() {
    leads_to(
        &["pay"],
        "loop, guarded",
        "start by=ines $amount=100
         complete draft user=ines
         complete a user=ann decision=reject
         withdraw user=ines reason=search
         correct pay reopen user=root groups=admin reason=search",
    );
}

#[test]
fn an_approval_in_a_temporary_step_counts_for_a_repeated_approver() {
    leads_to(
        &[],
        "repeated approver",
        "start by=ines $amount=100
         insert before=b who=ann user=ann reason=search
         complete a user=ann decision=approve
         complete b user=ann decision=approve $amount=900
         complete b user=bob decision=approve",
    );
}

#[test]
fn a_removed_approver_stays_removed_if_a_retract_lets_the_flow_come_straight_back() {
    leads_to(
        &["pay"],
        "all in order, with a deadline, guarded",
        "start by=ines $amount=100
         remove v user=root groups=admin who=ann
         return v user=bob to=initiator resubmit=straight_back
         complete s user=ines $amount=900
         retract s user=ines reason=search
         complete s user=ines $amount=100
         complete v user=bob decision=approve",
    );
}

#[test]
fn a_call_that_was_kept_is_asked_again_when_the_initiator_changes_its_value_back() {
    leads_to(
        &["j", "c"],
        "call beside an approver",
        "start by=ines $amount=100
         deliver the start of called
         return a user=ann to=initiator resubmit=replay siblings=keep $amount=900
         [2] complete b user=bob decision=approve $amount=900
         [2] deliver news to the caller
         complete s user=ines $amount=100
         complete a user=ann decision=approve",
    );
}

#[test]
fn a_payment_that_has_waited_for_a_guard_also_waits_for_a_step_that_was_inserted_meanwhile() {
    leads_to(
        &["j", "b", "pay"],
        "approver behind a fork, guarded",
        "start by=ines $amount=100
         complete a user=ann decision=approve
         reroute to=c from=j siblings=keep $amount=900 user=root groups=admin reason=search
         complete c user=cy decision=approve
         insert before=c who=ann user=ann reason=search
         complete a user=ann decision=approve",
    );
}

#[test]
fn a_replay_names_a_line_that_is_refused_or_that_is_no_act() {
    let after_start = |act| replayed("sequence", &format!("start by=ines $amount=100\n{act}"));
    let odd = "complete a user=ann decision=perhaps";
    assert!(matches!(after_start(odd), Ok(Replayed::Refused(line, _)) if line == odd));
    let early = "complete b user=bob decision=approve";
    assert_eq!(after_start(early), Err(NotSearchable::ActIsUnknown(early.into())));
}

#[test]
fn a_correction_in_a_called_process_waives_no_value_of_its_caller() {
    let correction = "[2] correct b $amount=900 user=root groups=admin reason=search";
    let acts = format!(
        "start by=ines $amount=100
         complete a user=ann decision=approve
         deliver the start of called
         {correction}"
    );
    let found = replayed("payment in the called process, guarded", &acts);
    assert!(matches!(found, Ok(Replayed::Refused(line, _)) if line == correction));
}

#[test]
fn a_correction_names_a_step_that_has_approved_another_value() {
    leads_to(
        &["pay"],
        "loop, guarded",
        "start by=ines $amount=100
         insert before=a who=cy user=root groups=admin reason=search
         complete draft user=ines
         complete a user=cy decision=approve
         complete a user=ann decision=reject
         correct pay $amount=900 user=root groups=admin reason=search",
    );
}

#[test]
fn a_step_of_the_first_round_sees_what_is_changed_in_the_second() {
    leads_to(
        &["a"],
        "loop, guarded",
        "start by=ines $amount=100
         insert before=a who=cy user=root groups=admin reason=search
         complete draft user=ines
         complete a user=cy decision=approve
         complete a user=ann decision=reject
         complete draft user=ines
         complete a user=ann decision=approve $amount=900",
    );
}

#[test]
fn a_correction_of_one_part_of_a_split_flow_names_what_only_the_other_comes_to() {
    leads_to(
        &["s", "pay"],
        "fork, guarded",
        "start by=ines $amount=100
         return a user=ann to=initiator resubmit=replay siblings=keep
         reroute to=a from=b siblings=keep user=root groups=admin reason=search
         correct pay user=root groups=admin reason=search",
    );
}

#[test]
fn a_call_that_was_returned_into_hands_back_the_value_that_it_first_had() {
    leads_to(
        &["a"],
        "approver behind a call, guarded",
        "start by=ines $amount=100
         deliver the start of called
         [2] complete b user=bob decision=approve
         [2] deliver news to the caller
         return a user=ann to=b resubmit=replay $amount=900
         deliver the return to [2]
         [2] complete b user=bob decision=approve $amount=100
         [2] deliver news to the caller",
    );
}

#[test]
fn a_move_past_a_call_waives_what_was_approved_there_after_it_was_broken_off() {
    leads_to(
        &["pay"],
        "call, guarded",
        "start by=ines $amount=100
         complete a user=ann decision=approve
         deliver the start of called
         withdraw user=ines reason=search
         [2] complete b user=bob decision=approve $amount=900
         correct pay reopen user=root groups=admin reason=search",
    );
}

/// The initiator has the request, and the token of `b` was moved into a part of its own.
const SPLIT: &str = "start by=ines $amount=100
    return a user=ann to=initiator resubmit=replay siblings=keep
    reroute to=a from=b siblings=keep user=root groups=admin reason=search";

#[test]
fn a_part_may_stop_for_its_waiver_while_the_other_comes_to_the_node() {
    let acts = "correct pay $amount=900 user=root groups=admin reason=search\ncomplete s user=ines $amount=100";
    leads_to(&["a", "pay"], "fork, guarded", &format!("{SPLIT}\n{acts}"));
}

#[test]
fn a_called_process_pays_only_a_value_that_was_waived() {
    let (name, admin) =
        ("payment in the called process, guarded", "user=root groups=admin reason=search");
    let waived = format!("start by=ines $amount=100\ncorrect c {admin}");
    let approved = "deliver the start of called\n[2] complete b user=bob decision=approve";
    leads_to(&["c", "pay"], name, &format!("{waived}\nset $amount=900\n{approved}"));
    let again = format!("correct c $amount=900 {admin}\n[2] complete-job pay");
    leads_to(&["c"], name, &format!("{waived}\n{approved}\n{again}"));
}

#[test]
fn the_last_check_may_stop_for_a_guard_that_only_an_undone_move_has_led_to() {
    leads_to(
        &["pay"],
        "line by amount, guarded",
        "start by=ines $amount=100
         reroute to=a user=root groups=admin reason=search
         return a user=ann to=initiator resubmit=replay
         complete s user=ines
         complete b user=bob decision=approve",
    );
}

#[test]
fn each_of_two_temporary_steps_is_for_the_values_of_its_own_vote() {
    leads_to(
        &["a"],
        "loop, guarded",
        "start by=ines $amount=100
         insert after=a who=cy user=root groups=admin reason=search
         insert after=a who=bob user=root groups=admin reason=search
         complete draft user=ines
         complete a user=ann decision=approve
         complete a user=cy decision=approve
         complete a user=bob decision=reject $amount=900
         complete draft user=ines
         complete a user=ann decision=approve
         complete a user=bob decision=approve",
    );
}

#[test]
fn a_late_approval_in_a_waived_call_stops_nothing() {
    leads_to(
        &[],
        "call, guarded",
        "start by=ines $amount=100
         correct c user=root groups=admin reason=search
         deliver the start of called
         withdraw user=ines reason=search
         correct pay reopen $amount=900 user=root groups=admin reason=search
         [2] complete b user=bob decision=approve
         complete-job pay",
    );
}

/// The token of `b` was moved to `a`, and the initiator has the request from one of the two tasks there.
const RETURNED_WITHOUT_B: &str = "start by=ines $amount=100
    reroute to=a from=b siblings=keep user=root groups=admin reason=search
    return #7 user=ann to=initiator resubmit=replay siblings=keep";

#[test]
fn no_step_is_inserted_in_a_branch_that_the_fork_will_not_open_again() {
    let insert = "insert before=b who=cy user=ann reason=search";
    for acts in [SPLIT, RETURNED_WITHOUT_B] {
        let replayed = replayed("fork, guarded", &format!("{acts}\n{insert}"));
        assert!(matches!(replayed, Ok(Replayed::Refused(line, _)) if line == insert), "{acts}");
    }
}

#[test]
fn a_move_that_splits_the_flow_names_the_branch_that_the_fork_will_not_open_again() {
    let acts = "reroute to=b from=a siblings=keep user=root groups=admin reason=search
        complete s user=ines
        complete a user=ann decision=approve";
    leads_to(&["pay", "b"], "fork, guarded", &format!("{RETURNED_WITHOUT_B}\n{acts}"));
}

#[test]
fn a_waiver_for_one_part_holds_while_the_other_has_the_task_open() {
    leads_to(
        &["b", "pay"],
        "fork, guarded",
        "start by=ines $amount=100
         complete a user=ann decision=approve
         return b user=bob to=initiator resubmit=replay siblings=keep
         reroute to=b from=j siblings=keep $amount=900 user=root groups=admin reason=search
         correct pay user=root groups=admin reason=search
         complete s user=ines",
    );
}

#[test]
fn a_payment_waits_for_the_step_that_another_token_has_at_its_node() {
    let acts = "start by=ines $amount=100
        return a user=ann to=initiator resubmit=replay siblings=keep
        insert before=a who=cy user=bob reason=search
        reroute to=a from=b siblings=keep user=root groups=admin reason=search
        complete s user=ines
        complete #19 user=ann decision=approve";
    leads_to(&["pay", "a"], "fork, guarded", acts);
    leads_to(&[], "fork, guarded", &format!("{acts}\ncomplete a user=cy decision=reject"));
}

#[test]
fn somebody_who_was_taken_out_of_one_task_may_be_asked_in_another_of_its_node() {
    leads_to(
        &["pay"],
        "fork, guarded",
        "start by=ines $amount=100
         add a user=ann who=cy at=before
         remove a user=root groups=admin who=ann
         reroute to=a from=b siblings=keep user=root groups=admin reason=search
         complete #13 user=ann decision=approve
         complete a user=cy decision=approve",
    );
}

#[test]
fn the_return_of_a_token_that_was_moved_into_a_fork_ends_the_waiver_of_its_branch() {
    leads_to(
        &["pay"],
        "fork, guarded",
        "start by=ines $amount=100
         reroute to=a from=b siblings=keep user=root groups=admin reason=search
         complete #12 user=ann decision=approve
         reroute to=a from=j siblings=keep user=root groups=admin reason=search
         return #15 user=ann to=initiator resubmit=replay siblings=keep
         complete s user=ines $amount=900
         complete a user=ann decision=approve
         complete b user=bob decision=approve",
    );
}

#[test]
fn somebody_who_was_taken_out_is_asked_about_a_new_value_by_each_token() {
    let acts = "start by=ines $amount=100
        add a user=ann who=cy at=before
        complete a user=cy decision=approve
        remove a user=root groups=admin who=ann
        reroute to=a from=b siblings=keep $amount=900 user=root groups=admin reason=search
        complete #14 user=cy decision=approve
        complete #13 user=ann decision=approve";
    leads_to(&["pay"], "fork, guarded", &format!("{acts}\ncomplete a user=ann decision=approve"));
}

#[test]
fn a_temporary_step_comes_again_if_the_value_that_it_has_brought_is_set_back() {
    let acts = "start by=ines $amount=100
        insert after=a who=cy user=root groups=admin reason=search
        complete draft user=ines
        complete a user=ann decision=reject
        complete a user=cy decision=approve $amount=900
        complete draft user=ines $amount=100
        complete a user=ann decision=approve";
    leads_to(&["a"], "loop, guarded", acts);
    leads_to(&["pay"], "loop, guarded", &format!("{acts}\ncomplete a user=cy decision=approve"));
}

#[test]
fn a_correction_to_an_end_asks_again_for_the_tokens_that_outlast_it() {
    leads_to(
        &["a", "b"],
        "fork, guarded",
        "start by=ines $amount=100
         complete a user=ann decision=approve
         reroute to=a from=b siblings=keep user=root groups=admin reason=search
         reroute to=b from=a siblings=keep user=root groups=admin reason=search
         correct e $amount=900 user=root groups=admin reason=search",
    );
}
