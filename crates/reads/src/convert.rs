//! Converts types of the engine and the router to types of the API. It decides nothing.

mod decision;
pub mod form;
pub mod json;
pub mod trial;
pub mod proof;
pub mod plan;
pub mod rule;
mod voting;
mod wait;

pub use decision::{decision, deployed_decision};
pub use plan::{plan, refused, warning};
pub use voting::voting;
pub use wait::current;

use actors::request::{Arrears, Deployed, Finding, LeasedJob};
use bpmn::FieldAccess;
use engine::{
    Cause, Debt, Draft, Ending, Key, LastTransition, LateChange, Millis, Order, OrderAction,
    OrderItem, OutcomeClass, Partition, Signature, SignatureKind, Standing, Suspension, Trouble,
    Undoer,
};
use proto::v1;

use crate::request::InstanceView;

/// A key. The highest bit of a key is always zero.
pub fn key(key: Key) -> i64 {
    key.0.cast_signed()
}

/// A time. The year 292,000,000 is the latest one.
pub fn millis(at: Millis) -> i64 {
    i64::try_from(at.0).unwrap_or(i64::MAX)
}

/// Keys.
pub fn keys(keys: Vec<Key>) -> Vec<i64> {
    keys.into_iter().map(key).collect()
}

/// A position in a log.
pub fn position((partition, index): (Partition, u64)) -> v1::Position {
    v1::Position { partition: partition.0.into(), index }
}

/// The state of an instance.
pub fn standing(standing: Standing) -> v1::Standing {
    v1::Standing {
        instance_key: key(standing.instance),
        definition_key: standing.definition.key.as_ref().to_owned(),
        definition_version: standing.definition.version,
        business_key: standing.business_key,
        initiator: standing.initiator,
        started_at_ms: millis(standing.started_at),
        version: standing.version,
        generation: standing.generation,
        outcome: standing.outcome.map(outcome),
        current_nodes: standing.current.into_iter().map(current).collect(),
        incidents: standing.incidents.into_iter().map(incident).collect(),
        last_transition: standing.last_transition.map(last_transition),
        parent_key: standing.parent.map(key),
        current_count: standing.current_count,
        incident_count: standing.incident_count,
        decisions: standing.decisions.into_iter().map(last_transition).collect(),
        past_outcomes: standing.past_outcomes.into_iter().map(outcome).collect(),
        suspension: standing.suspension.map(suspension),
        unacknowledged: standing.unacknowledged,
        decisions_truncated: standing.decisions_gap > 0,
        ..v1::Standing::default()
    }
}

fn suspension(suspension: Suspension) -> v1::Suspension {
    v1::Suspension {
        operator: suspension.by,
        reason: suspension.reason,
        timers_run: suspension.timers_run,
        at_ms: millis(suspension.at),
    }
}

/// How an instance finished.
pub fn outcome(ending: Ending) -> v1::Outcome {
    v1::Outcome {
        class: outcome_class(ending.class).into(),
        code: ending.code,
        end_node: ending.end_node,
        finished_at_ms: millis(ending.at),
        cause: cause(ending.cause).into(),
        operator: ending.operator,
        reason: ending.reason,
        last: ending.last.map(last_transition),
    }
}

/// A class of outcomes.
pub(crate) fn outcome_class(class: OutcomeClass) -> v1::OutcomeClass {
    match class {
        OutcomeClass::Completed => v1::OutcomeClass::Completed,
        OutcomeClass::Rejected => v1::OutcomeClass::Rejected,
        OutcomeClass::Terminated => v1::OutcomeClass::Terminated,
        OutcomeClass::Withdrawn => v1::OutcomeClass::Withdrawn,
        OutcomeClass::Revoked => v1::OutcomeClass::Revoked,
        OutcomeClass::Voided => v1::OutcomeClass::Voided,
        OutcomeClass::TimedOut => v1::OutcomeClass::TimedOut,
        OutcomeClass::Abandoned => v1::OutcomeClass::Abandoned,
    }
}

fn cause(cause: Cause) -> v1::OutcomeCause {
    match cause {
        Cause::Flow => v1::OutcomeCause::Flow,
        Cause::Withdraw => v1::OutcomeCause::Withdraw,
        Cause::Terminate => v1::OutcomeCause::Terminate,
        Cause::Void => v1::OutcomeCause::Void,
        Cause::Revoke => v1::OutcomeCause::Revoke,
        Cause::Reject => v1::OutcomeCause::Reject,
        Cause::Correction => v1::OutcomeCause::Correction,
        Cause::Deadline => v1::OutcomeCause::Deadline,
        Cause::Unacknowledged => v1::OutcomeCause::Unacknowledged,
        Cause::Return => v1::OutcomeCause::Return,
        Cause::Caller => v1::OutcomeCause::Caller,
    }
}

/// An open incident.
pub(crate) fn incident(trouble: Trouble) -> v1::Incident {
    v1::Incident {
        key: key(trouble.key),
        code: trouble.code,
        message: trouble.message,
        node: trouble.node,
        activity_key: trouble.activity.map(key),
        raised_at_ms: millis(trouble.raised_at),
    }
}

/// A decision of a person.
pub fn last_transition(transition: LastTransition) -> v1::LastTransition {
    v1::LastTransition {
        task_key: key(transition.task),
        node: transition.node,
        operator: transition.operator,
        decision: transition.decision,
        at_ms: millis(transition.at),
        version: transition.version,
        undone: transition.undone.map(undone),
        substituted_from: None,
        imported: false,
    }
}

/// How a decision was undone.
pub(crate) fn undone(undone: Undoer) -> v1::DecisionUndone {
    v1::DecisionUndone {
        operation: undone.operation.as_str().to_owned(),
        operator: undone.operator,
        at_ms: millis(undone.at),
        version: undone.revision,
    }
}

/// What an instance owes, and what has changed after an approval.
pub fn account(account: Arrears) -> (Vec<v1::Debt>, Vec<v1::LateChange>) {
    let debt = |Debt { kind, node, people, names, needs_move }| v1::Debt {
        kind: kind.as_str().to_owned(),
        node,
        people,
        names,
        needs_move,
    };
    let change =
        |LateChange { name, node, approver, by }| v1::LateChange { name, node, approver, by };
    (
        account.owed.into_iter().map(debt).collect(),
        account.changes.into_iter().map(change).collect(),
    )
}

/// The state of an instance with what only a read of it finds.
pub fn read_standing(view: &InstanceView) -> v1::Standing {
    let mut standing = standing(view.standing.clone());
    (standing.rules, standing.waivers) = rule::of_account(&view.account);
    (standing.owed, standing.changed_after_approval) = account(view.account.clone());
    let outcomes = standing.outcome.iter_mut().chain(&mut standing.past_outcomes);
    let decisions = standing.decisions.iter_mut().chain(&mut standing.last_transition);
    for decision in decisions.chain(outcomes.filter_map(|it| it.last.as_mut())) {
        decision.substituted_from = view.substituted.get(&decision.version).cloned();
        decision.imported = view.imported.as_ref().is_some_and(|it| decision.version <= it.1);
    }
    standing
}

/// A finding of a deployment check.
pub fn finding(finding: Finding) -> v1::Finding {
    v1::Finding {
        resource: finding.resource,
        rule: finding.rule,
        element: finding.element,
        line: finding.line,
        column: finding.column,
        message: finding.message,
        hint: finding.hint,
        severity: if finding.is_notice { "notice" } else { "error" }.to_owned(),
        names: finding.about.names,
        people: finding.about.people,
        elements: finding.about.elements,
        count: finding.about.count,
        needed: finding.about.needed,
        detail: finding.about.detail,
    }
}

/// A deployed definition.
pub fn deployed(deployed: Deployed) -> v1::DeployedDefinition {
    v1::DeployedDefinition {
        key: deployed.key,
        version: deployed.version,
        name: deployed.name,
        resource: deployed.resource,
        created: deployed.created,
        notices: deployed.notices.into_iter().map(finding).collect(),
    }
}

/// A leased job.
pub fn job(job: LeasedJob) -> v1::Job {
    let header = |(name, value): (String, String)| v1::Header { name, value };
    v1::Job {
        key: key(job.key),
        job_type: job.job_type,
        attempt: job.attempt,
        attempts_left: job.attempts_left,
        worker: job.worker,
        deadline_ms: millis(job.deadline),
        variables_json: json::text(job.variables),
        headers: job.headers.into_iter().map(header).collect(),
        instance_key: key(job.key.instance()),
        node: job.node,
        definition_key: job.definition,
        definition_version: job.version,
        business_key: job.business_key,
        idempotency_key: job.idempotency_key.to_string(),
        listens_to: job.listens_to,
    }
}

/// A signature under a decision.
pub(crate) fn signature(signature: Signature) -> v1::Signature {
    let kind = match signature.kind {
        SignatureKind::Picture => v1::SignatureKind::Picture,
        SignatureKind::Certificate => v1::SignatureKind::Certificate,
    };
    v1::Signature {
        kind: kind.into(),
        reference: signature.reference,
        digest: signature.digest,
        form_sha256: signature.form,
    }
}

/// A draft in the form of the API.
pub(crate) fn draft(draft: Draft) -> v1::Draft {
    v1::Draft {
        decision: draft.decision,
        opinion: draft.opinion,
        variables_json: draft.variables_json,
        saved_at_ms: millis(draft.at),
    }
}

/// The access to a field in the form of the API.
pub(crate) fn access(access: FieldAccess) -> v1::FieldAccess {
    match access {
        FieldAccess::Read => v1::FieldAccess::Read,
        FieldAccess::Write => v1::FieldAccess::Write,
        FieldAccess::Hidden => v1::FieldAccess::Hidden,
        FieldAccess::Required => v1::FieldAccess::Required,
    }
}

/// An order without its progress.
pub fn order(order: &Order, state: &str, items: usize) -> v1::Order {
    let action = match &order.action {
        OrderAction::Mend(it) if it.skips => "skip incidents",
        OrderAction::Mend(_) => "retry incidents",
        OrderAction::RetryDispatch => "retry dispatches",
        OrderAction::SkipDispatch => "skip dispatches",
        OrderAction::Suspend => "suspend instances",
        OrderAction::Resume => "resume instances",
        OrderAction::Terminate => "terminate instances",
        OrderAction::Reroute(it) => &format!("reroute to {}", it.to),
        OrderAction::Migrate(it) => &format!("migrate to version {}", it.version),
    };
    v1::Order {
        action: action.to_owned(),
        state: state.to_owned(),
        operator: order.operator.user.clone(),
        reason: order.reason.clone(),
        items: items as u32,
        ..Default::default()
    }
}

/// An item of an order. It has this state unless it was refused.
pub fn order_result(item: OrderItem, state: &str) -> v1::OrderResult {
    v1::OrderResult {
        key: key(item.key),
        instance_key: key(item.key.instance()),
        state: if item.refusal.is_some() { "refused" } else { state }.to_owned(),
        refusal: item.refusal,
        message: item.message,
        warnings: Vec::new(),
        nodes: Vec::new(),
        incident_code: None,
        incident_node: None,
    }
}
