//! Turns refusals and faults into [`Failure`]s. No decision is made here.

use engine::{Instance, Key, Model, Rejection, Standing, View};
use uuid::Uuid;

use crate::ports::{ProposeError, StoreError};
use crate::request::{Failure, Remedy};

/// Code for something that is larger than allowed.
pub(crate) const TOO_LARGE: &str = "TOO_LARGE";
/// Code for a command that a suspended instance refuses.
pub(crate) const INSTANCE_SUSPENDED: &str = "INSTANCE_SUSPENDED";
/// Code for something that could not be read back from the log.
const NOT_STORABLE: &str = "NOT_STORABLE";
/// Code of a refusal because the level of the partition does not allow what would be written.
pub(crate) const LEVEL_TOO_LOW: &str = "LEVEL_TOO_LOW";

/// True for the codes of requests that were refused because of the data they would write.
pub(crate) fn is_not_written(code: &str) -> bool {
    [TOO_LARGE, NOT_STORABLE, LEVEL_TOO_LOW].contains(&code)
}

/// A refusal of the engine, with the instance that it was decided on.
#[must_use]
pub fn rejected(rejection: &Rejection, on: Option<(&Model, &Instance, View)>) -> Failure {
    let retryable = matches!(
        rejection,
        Rejection::ExclusiveBusy(_)
            | Rejection::JobNotAvailable(_)
            | Rejection::NotYourTurn(_)
            | Rejection::InstanceSuspended { .. }
            | Rejection::RemindedAlready { .. }
            | Rejection::PreEventFailed(_)
    );
    let correctable = matches!(
        rejection,
        Rejection::NodeMismatch { known: true, .. } | Rejection::VoteClosed { .. }
    );
    let mut remedy = remedy(rejection);
    if let Some((_, instance, _)) = on.filter(|(_, instance, _)| instance.proposal().is_some()) {
        remedy.get_or_insert_default().proposed = Some(instance.key());
    }
    Failure::Rejected {
        code: rejection.code().to_owned(),
        message: rejection.to_string(),
        retryable,
        correctable,
        standing: on
            .filter(|(_, instance, _)| instance.has_started())
            .map(|(model, instance, view)| Box::new(Standing::in_view(model, instance, view))),
        remedy: remedy.map(Box::new),
    }
}

/// Further data of the refusal, so that the caller needs no second request.
fn remedy(rejection: &Rejection) -> Option<Remedy> {
    match rejection {
        Rejection::ReturnTargetNotAllowed { allowed, refused, .. } => {
            Some(Remedy { allowed: allowed.clone(), refused: refused.clone(), ..Remedy::default() })
        }
        Rejection::FieldInvalid { problems } => {
            Some(Remedy { problems: problems.clone(), ..Remedy::default() })
        }
        Rejection::WeakBlocked { ack_token, .. } => {
            Some(Remedy { ack_token: Some(ack_token.clone()), ..Remedy::default() })
        }
        Rejection::MissingTargetData { missing, .. }
        | Rejection::FieldRequired { fields: missing, .. } => {
            Some(Remedy { missing: missing.clone(), ..Remedy::default() })
        }
        _ => None,
    }
}

/// No instance has this key.
pub(crate) fn no_instance(key: Key) -> Failure {
    Failure::NotFound {
        code: "INSTANCE_NOT_FOUND".to_owned(),
        message: format!(
            "there is no instance {key}; check the key, or it was finished and removed"
        ),
    }
}

/// A start was repeated after its instance was removed.
pub(crate) fn removed(key: Key) -> Failure {
    let message = format!(
        "the business key belongs to instance {key}, which has finished and was removed; nothing was \
         started"
    );
    not_written("ALREADY_STARTED", message)
}

/// An instance can't run again, because it gave its business key back and another one took it.
pub(crate) fn replaced(by: Key) -> Failure {
    let message =
        format!("reopen is not possible: instance {by} has the business key now; use that one");
    not_written("OPERATION_NOT_POSSIBLE", message)
}

/// Something else was written between a decision and its record.
pub(crate) fn overtaken() -> Failure {
    Failure::Unavailable {
        message: "another decision about the instance came first, nothing was done; try again"
            .to_owned(),
    }
}

/// A request id was used again with another command.
pub(crate) fn request_conflict(id: Uuid, instance: Option<Key>) -> Failure {
    Failure::IdempotencyConflict {
        message: format!(
            "request id {id} was used for another command; take a new id for a new command"
        ),
        instance,
    }
}

/// The failure for a proposal or barrier that was not acknowledged.
pub(crate) fn not_proposed(error: ProposeError) -> Failure {
    match error {
        ProposeError::NotLeader { leader } => Failure::NotLeader { leader },
        ProposeError::TooLarge { bytes, bytes_max } => not_written(
            TOO_LARGE,
            format!(
                "what this would write has {bytes} bytes, the limit is {bytes_max}; send it in \
                 parts, or send references instead of content"
            ),
        ),
        ProposeError::NotStorable(why) => not_written(
            NOT_STORABLE,
            format!("what this would write could not be read back: {why}; report this"),
        ),
        low @ ProposeError::LevelTooLow { .. } => not_written(
            LEVEL_TOO_LOW,
            format!("{low}; finish the upgrade of all nodes, and take upgrade.level_max away"),
        ),
        ProposeError::Unknown(why) => Failure::Unavailable {
            message: format!("the outcome is unknown, repeat with the same request id: {why}"),
        },
    }
}

/// A refusal because of the data that would be written, not because of the state of an instance.
pub(crate) fn not_written(code: &str, message: String) -> Failure {
    Failure::Rejected {
        code: code.to_owned(),
        message,
        retryable: false,
        correctable: false,
        standing: None,
        remedy: None,
    }
}

/// The state can't be read.
pub(crate) fn unreadable(error: StoreError) -> Failure {
    Failure::Unavailable { message: format!("this node can't read its state: {error}") }
}

/// The actor that had the request is gone.
pub(crate) fn lost() -> Failure {
    Failure::Unavailable {
        message: "leadership ended or the actor failed before the outcome was known; repeat with \
                  the same request id"
            .to_owned(),
    }
}

/// True for failures that depend on the state. They are valid only if this node still leads.
pub(crate) fn rests_on_state(failure: &Failure) -> bool {
    match failure {
        Failure::Rejected { .. }
        | Failure::NotFound { .. }
        | Failure::IdempotencyConflict { .. } => true,
        Failure::DefinitionInvalid { .. }
        | Failure::DirectoryInvalid { .. }
        | Failure::Invalid { .. }
        | Failure::Overloaded { .. }
        | Failure::NotLeader { .. }
        | Failure::Unavailable { .. }
        | Failure::Quarantined { .. } => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::LocalId;

    #[test]
    fn a_refused_target_says_which_ones_are_allowed() {
        let rejection = Rejection::ReturnTargetNotAllowed {
            target: "c".into(),
            allowed: vec!["b".into(), "a".into()],
            refused: vec![engine::RefusedNode {
                node: "c".into(),
                reason: "it was never visited".into(),
                cause: "not_passed".into(),
            }],
        };
        let Failure::Rejected { remedy, .. } = rejected(&rejection, None) else {
            panic!("a refusal stays a refusal");
        };
        let remedy = remedy.expect("it says what would be accepted");
        assert_eq!(remedy.allowed, ["b", "a"]);
        assert_eq!(remedy.refused[0].node, "c");
    }

    #[test]
    fn only_what_can_pass_later_is_retryable_and_only_known_nodes_are_correctable() {
        let table = [
            (Rejection::ExclusiveBusy(LocalId(3)), true, false),
            (Rejection::JobNotAvailable(LocalId(3)), true, false),
            (Rejection::NodeMismatch { node: "a".into(), known: true }, false, true),
            (Rejection::NodeMismatch { node: "a".into(), known: false }, false, false),
            (Rejection::TaskNotOpen(LocalId(3)), false, false),
            (Rejection::VoteClosed { item: LocalId(3), how: "bob".into() }, false, true),
            (Rejection::NotYourTurn(LocalId(3)), true, false),
            (Rejection::InstanceSuspended { by: "root".into() }, true, false),
            (Rejection::RemindedAlready { again_in_ms: 5 }, true, false),
            (Rejection::ReasonRequired, false, false),
            (Rejection::LeaseLost { attempt: 1, newest: 2 }, false, false),
        ];
        for (rejection, retry, correct) in table {
            let Failure::Rejected { code, retryable, correctable, .. } = rejected(&rejection, None)
            else {
                panic!("a refusal stays a refusal");
            };
            assert_eq!((code.as_str(), retryable, correctable), (rejection.code(), retry, correct));
        }
    }
}
