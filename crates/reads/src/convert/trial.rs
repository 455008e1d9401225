//! Converts the results of trials and cases, and the people that rules mean.

use std::collections::BTreeMap;

use engine::{
    Advice, Case, CaseFailure, CaseResult, Expectation, Made, MoveKind, People, Position, Reason,
    ReasonKind, Resubmission, ReturnTarget, StepPeople, TableResult, TrialMove, TrialWait,
    TrialWork, Unknown, VoteCount, WayKind,
};
use proto::v1;

use super::{access, json, outcome, voting};

/// The reply to a check, with the people of the steps and the advice. The advice names no file yet.
pub(crate) fn checked(
    people: Vec<StepPeople>,
    votes: &BTreeMap<String, VoteCount>,
    advice: Vec<Advice>,
) -> v1::CheckFilesReply {
    v1::CheckFilesReply {
        people: people.into_iter().map(|it| step_people(it, votes)).collect(),
        advice: advice.into_iter().map(finding).collect(),
        ..v1::CheckFilesReply::default()
    }
}

fn finding(advice: Advice) -> v1::Finding {
    v1::Finding {
        rule: advice.rule.to_owned(),
        element: Some(advice.element),
        line: advice.position.line,
        column: advice.position.column,
        message: advice.message,
        hint: advice.hint.to_owned(),
        severity: "notice".to_owned(),
        people: advice.people,
        elements: advice.elements,
        count: advice.count,
        needed: advice.needed,
        detail: advice.detail.map(str::to_owned),
        ..v1::Finding::default()
    }
}

fn step_people(step: StepPeople, votes: &BTreeMap<String, VoteCount>) -> v1::StepPeople {
    let vote = votes.get(&step.node);
    v1::StepPeople {
        votes: vote.map(|it| it.votes),
        needed: vote.map(|it| it.needed),
        is_by_weight: vote.is_some_and(|it| it.is_by_weight),
        is_reject_read: step.is_reject_read,
        node: step.node,
        deciders: step.deciders.map(people),
        participants: step.participants.into_iter().map(people).collect(),
        copies: step.copies.into_iter().map(people).collect(),
        reasons: step.reasons.into_iter().map(reason).collect(),
    }
}

fn people(people: People) -> v1::People {
    let word = |unknown| match unknown {
        Unknown::Form => "form",
        Unknown::EarlierStep => "earlier_step",
        Unknown::Worker => "worker",
        Unknown::Initiator => "initiator",
    };
    let stand_in = |(person, absent)| v1::StandIn { person, absent };
    v1::People {
        users: people.users,
        groups: people.groups,
        depends_on: people.depends_on.map(|it| word(it).to_owned()),
        stand_ins: people.stand_ins.into_iter().map(stand_in).collect(),
        is_everybody: people.is_everybody,
        is_nobody: people.is_nobody,
    }
}

pub fn reason(reason: Reason) -> v1::Reason {
    let kind = match reason.kind {
        ReasonKind::StandsIn => v1::ReasonKind::StandsIn,
        ReasonKind::OnEmpty => v1::ReasonKind::OnEmpty,
        ReasonKind::Repeated => v1::ReasonKind::Repeated,
        ReasonKind::Skipped => v1::ReasonKind::Skipped,
        ReasonKind::OnSelf => v1::ReasonKind::OnSelf,
        ReasonKind::OwnRequest => v1::ReasonKind::OwnRequest,
        ReasonKind::Taken => v1::ReasonKind::Taken,
        ReasonKind::NotTaken => v1::ReasonKind::NotTaken,
        ReasonKind::Nobody => v1::ReasonKind::Nobody,
        ReasonKind::Circle => v1::ReasonKind::Circle,
        ReasonKind::Stopped => v1::ReasonKind::Stopped,
        ReasonKind::OtherPerson => v1::ReasonKind::OtherPerson,
        ReasonKind::MoveLeftOut => v1::ReasonKind::MoveLeftOut,
        ReasonKind::ValueLeftOut => v1::ReasonKind::ValueLeftOut,
        ReasonKind::MayNotStart => v1::ReasonKind::MayNotStart,
    };
    v1::Reason {
        kind: kind.into(),
        node: reason.node,
        person: reason.person,
        detail: reason.detail,
        values_json: json::text(reason.values),
        is_warning: reason.kind.is_warning(),
        is_ahead: reason.is_ahead,
        message: reason.message,
    }
}

pub fn played((number, (kind, node, user)): (u32, Made)) -> v1::PlayedMove {
    v1::PlayedMove { number, kind: move_kind(kind).into(), node, user }
}

fn move_kind(kind: MoveKind) -> v1::MoveKind {
    match kind {
        MoveKind::Approve | MoveKind::AllApprove => v1::MoveKind::Approve,
        MoveKind::Reject => v1::MoveKind::Reject,
        MoveKind::Return => v1::MoveKind::Return,
        MoveKind::Result => v1::MoveKind::Result,
        MoveKind::Transfer => v1::MoveKind::Transfer,
        MoveKind::Delegate => v1::MoveKind::Delegate,
        MoveKind::GiveBack => v1::MoveKind::GiveBack,
        MoveKind::AddApprover => v1::MoveKind::AddApprover,
        MoveKind::Retract => v1::MoveKind::Retract,
        MoveKind::Withdraw => v1::MoveKind::Withdraw,
        MoveKind::Error => v1::MoveKind::Error,
    }
}

/// A case of a proof. It expects only that the request comes to an end.
pub(super) fn case(name: String, Case { start, moves, .. }: Case) -> v1::Case {
    v1::Case {
        name,
        initiator: start.initiator,
        variables_json: json::text(start.variables),
        moves: moves.into_iter().map(made).collect(),
        expect: None,
    }
}

fn made(it: TrialMove) -> v1::Move {
    let position = match it.position {
        None | Some(Position::Before) => v1::ApproverPosition::Before,
        Some(Position::After) => v1::ApproverPosition::After,
        Some(Position::Parallel) => v1::ApproverPosition::Parallel,
    };
    let resubmit = it.resubmit.map(|it| match it {
        Resubmission::Replay => v1::Resubmission::Replay,
        Resubmission::StraightBack => v1::Resubmission::StraightBack,
    });
    let has_variables = !it.variables.is_empty();
    v1::Move {
        kind: move_kind(it.kind).into(),
        node: it.node,
        user: it.user,
        decision: it.decision,
        variables_json: if has_variables { json::text(it.variables) } else { String::new() },
        opinion: it.opinion,
        is_signed: it.is_signed.then_some(true),
        to: it.to,
        position: (it.kind == MoveKind::AddApprover).then_some(position.into()),
        resubmit: resubmit.map(Into::into),
    }
}

pub fn work(work: TrialWork) -> v1::TrialWork {
    let field = |(name, right)| v1::Field { name, access: access(right).into() };
    v1::TrialWork {
        node: work.node,
        people: work.people,
        groups: work.groups,
        stands_in_for: work.stands_in_for,
        actions: work.actions,
        variables_json: json::text(work.variables),
        absent: work.absent,
        other_fields: access(work.fields.others).into(),
        fields: work.fields.named.into_iter().map(field).collect(),
        opinion_for: work.opinion_for,
        signature_for: work.signature_for,
        return_targets: work.return_targets.into_iter().map(return_target).collect(),
        reason_required: work.reason_required,
        voting: work.voting.map(voting),
        other_words: work.other_words,
    }
}

pub(crate) fn return_target(target: ReturnTarget) -> v1::ReturnTarget {
    let ReturnTarget { node, name, visit, handlers } = target;
    v1::ReturnTarget { node, name, visit, handlers }
}

pub fn way_kind(kind: WayKind) -> v1::WayKind {
    match kind {
        WayKind::Task => v1::WayKind::Task,
        WayKind::Passed => v1::WayKind::Passed,
        WayKind::Job => v1::WayKind::Job,
        WayKind::Timer => v1::WayKind::Timer,
        WayKind::Event => v1::WayKind::Event,
        WayKind::Call => v1::WayKind::Call,
    }
}

pub fn wait(wait: TrialWait) -> v1::TrialWait {
    let TrialWait { node, kind, name, outcomes, is_optional } = wait;
    v1::TrialWait { node, kind: way_kind(kind).into(), name, outcomes, is_optional }
}

pub fn table(table: TableResult) -> v1::TableResult {
    let TableResult { node, decision, result, is_ahead } = table;
    v1::TableResult { node, decision, result_json: json::value_text(&result), is_ahead }
}

pub fn expectation(of: Expectation) -> v1::Expectation {
    let reached = of.reached.into_iter().map(|(node, people)| v1::ReachedStep { node, people });
    v1::Expectation { outcome: of.outcome, reached: reached.collect(), not_reached: of.not_reached }
}

pub fn case_result(name: String, result: CaseResult) -> v1::CaseResult {
    let failure = |CaseFailure { kind, node, detail, message }| v1::CaseFailure {
        kind,
        node,
        detail,
        message,
    };
    v1::CaseResult {
        name,
        holds: result.failures.is_empty(),
        failures: result.failures.into_iter().map(failure).collect(),
        warnings: result.warnings.into_iter().map(reason).collect(),
        outcome: result.outcome.map(outcome),
        found: Some(expectation(result.found)),
    }
}
