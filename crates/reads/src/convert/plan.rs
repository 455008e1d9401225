//! Converts the effects of a command that moves tokens, and the lines that the flow can take.

use engine::{Closed, ClosedKind, Forgotten, Plan, PlanVisit, RefusedNode, Warning};
use proto::v1;

use super::key;

/// Something that the caller should know.
pub fn warning(warning: Warning) -> v1::Warning {
    v1::Warning { code: warning.code, message: warning.message, node: warning.node }
}

/// The effects of a move.
pub fn plan(plan: Plan) -> v1::Plan {
    v1::Plan {
        dry_run: plan.dry_run,
        closed: plan.closed.into_iter().map(closed).collect(),
        path: plan.path.into_iter().map(undone).collect(),
        missing: plan.missing,
        forgotten: plan.forgotten.into_iter().map(forgotten).collect(),
        compensated: plan.compensated,
    }
}

fn forgotten(Forgotten { node, operator, decision }: Forgotten) -> v1::ForgottenDecision {
    v1::ForgottenDecision { node, operator, decision }
}

fn closed(closed: Closed) -> v1::ClosedPlace {
    let kind = match closed.kind {
        ClosedKind::Task => v1::ClosedKind::Task,
        ClosedKind::Job => v1::ClosedKind::Job,
        ClosedKind::Timer => v1::ClosedKind::Timer,
        ClosedKind::Subscription => v1::ClosedKind::Subscription,
        ClosedKind::Child => v1::ClosedKind::Child,
        ClosedKind::Place => v1::ClosedKind::Place,
    };
    v1::ClosedPlace {
        key: key(closed.key),
        node: closed.node,
        kind: kind.into(),
        holder: closed.holder,
    }
}

/// A visit that is undone.
fn undone(visit: PlanVisit) -> v1::UndoneVisit {
    v1::UndoneVisit {
        node: visit.node,
        visit: visit.visit,
        branch: visit.branch,
        operators: visit.operators,
        decision: visit.decision,
        is_target: visit.is_target,
    }
}

/// A node that is refused as a target, and why.
pub fn refused(RefusedNode { node, reason, cause }: RefusedNode) -> v1::RefusedNode {
    v1::RefusedNode { node, reason, cause }
}
