//! Trace entries about going back.

use engine::{BackEvent, BackKind, DebtsWaived, REJECT, Undone, WentBack};
use proto::v1;

use super::people::{back_cause, still_to_act};
use super::{TraceEntry, Tracer, by, of, on};

impl Tracer<'_> {
    pub(super) fn back_entry(&self, event: &BackEvent) -> TraceEntry {
        match event {
            BackEvent::WentBack(went) => self.as_substitute(went.item, self.went_back(went)),
            BackEvent::PathCut(it) => on(it.branch, of("path.cut")),
            BackEvent::Readmitted(it) => TraceEntry {
                branch: Some(it.branch.0),
                people: it.readmission.vote.as_deref().map(still_to_act).unwrap_or_default(),
                code: Some(back_cause(it.readmission.kind).to_owned()),
                ..of("branch.readmitted")
            },
            BackEvent::BranchExcused(it) => self.at_region(it.region, "branch.excused"),
            BackEvent::SetAside(it) => on(it.branch, of("branch.set_aside")),
            BackEvent::PassedAgain(it) => TraceEntry {
                branches: it.lines.iter().map(|(_, branch)| branch.0).collect(),
                ..self.at_region(it.region, "region.passed_again")
            },
            BackEvent::RegionReopened(it) => self.at_region(it.region, "region.reopened"),
            BackEvent::StraightBackPlanned(it) => TraceEntry {
                branch: Some(it.branch.0),
                people: it.plan.vote.as_deref().map(still_to_act).unwrap_or_default(),
                to: it.plan.between.last().map(|visit| self.id_of(visit.element)),
                ..of("task.straight_back_planned")
            },
            BackEvent::StraightBackMissed(it) => on(it.branch, of("task.straight_back_missed")),
            BackEvent::WentStraightBack(it) => on(it.branch, of("task.went_straight_back")),
            BackEvent::DebtsWaived(it) => self.waived(it),
            BackEvent::DecisionsUndone(told) if told.undone.is_empty() => of("decisions.restored"),
            BackEvent::DecisionsUndone(told) => TraceEntry {
                operator: told.operator.clone(),
                message: Some(told.operation.as_str().to_owned()),
                ..of("decisions.undone")
            },
        }
    }

    /// A move that passes over nothing says so too. Its entry is no waiver, but the sequence has no gaps.
    fn waived(&self, waived: &DebtsWaived) -> TraceEntry {
        let mut nodes: Vec<String> = Vec::new();
        for node in waived.debts.iter().map(|it| self.id_of(it.element)) {
            if !nodes.contains(&node) {
                nodes.push(node);
            }
        }
        let kind = if nodes.is_empty() { "debt.checked" } else { "debt.waived" };
        TraceEntry { nodes, ..by(&waived.by, of(kind)) }
    }

    /// A move is one entry, however much it closes.
    fn went_back(&self, went: &WentBack) -> TraceEntry {
        let kind = back_word(went.kind);
        let opens = !matches!(went.kind, BackKind::ToCaller | BackKind::ByCaller);
        let entry = match (went.item, went.from) {
            (Some(item), _) => self.at_place(item, kind),
            (None, Some(from)) => self.at_element(from, kind),
            (None, None) => of(kind),
        };
        // If the engine asks again by itself, its reason says which variables have changed.
        let is_own = went.kind == BackKind::Return && went.operator.is_empty();
        let reason = went.reason.as_deref().filter(|_| is_own);
        let names = reason.map(engine::changed_names).unwrap_or_default();
        TraceEntry {
            operator: (!is_own).then(|| went.operator.clone()),
            message: went.reason.clone(),
            code: match went.kind {
                _ if is_own && names.is_empty() => Some("not_earned".to_owned()),
                _ if is_own => Some("outdated".to_owned()),
                BackKind::Rejected => Some(REJECT.to_owned()),
                BackKind::ToCaller => Some("caller".to_owned()),
                _ => None,
            },
            to: opens.then(|| self.id_of(went.to)),
            path: went.path.iter().map(|undone| self.undone(undone)).collect(),
            names,
            ..entry
        }
    }

    fn undone(&self, undone: &Undone) -> v1::UndoneVisit {
        v1::UndoneVisit {
            node: self.id_of(undone.element),
            visit: undone.visit,
            branch: undone.branch.0,
            operators: undone.operators.clone(),
            decision: undone.decision.clone(),
            is_target: undone.is_target,
        }
    }
}

fn back_word(kind: BackKind) -> &'static str {
    match kind {
        BackKind::Return | BackKind::Rejected | BackKind::ToCaller => "task.returned",
        BackKind::ByCaller => "process.undone",
        BackKind::Retract => "task.retracted",
        BackKind::Reroute => "process.rerouted",
        BackKind::Correct => "process.corrected",
        BackKind::Reopen => "process.reopened_at",
    }
}
