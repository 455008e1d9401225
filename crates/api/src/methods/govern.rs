//! The part of `quorate.v1.ApprovalService` about whole instances.

use actors::request::Ask;
use engine::{
    ActOnInstance, AddComment, Attachment, Command, CorrectInstance, InsertStep, InstanceAction,
    Key, ReopenInstance, RerouteTokens, SendCopies, TaskRef,
};
use proto::v1;

use super::approval::{siblings, users};
use super::{Acting, Answered, Methods, acting, check_of, command_of, inner};
use crate::check;
use crate::error::ApiError;

/// Most references to files in a comment.
const ATTACHMENTS_MAX: usize = 100;

pub(super) fn methods(to: &mut Methods) {
    to.command(withdraw_instance)
        .command(terminate_instance)
        .command(void_instance)
        .command(revoke_instance)
        .command(reopen_instance)
        .command(reroute)
        .command(correct)
        .command(suspend_instance)
        .command(resume_instance)
        .command(handover_instance)
        .command(remind)
        .command(send_copy)
        .command(read_copy)
        .command(add_comment)
        .command(insert_step)
        .command(remove_step)
        .command(add_run)
        .command(acknowledge_start);
}

/// A command to an instance.
pub(super) fn govern(
    instance: Key,
    act: Option<v1::Act>,
    reason: Option<String>,
    action: InstanceAction,
) -> Answered<Ask> {
    let Acting { operator, expected_version, dry_run, request_id } = acting(act)?;
    let reason = check::optional_text("reason", reason)?;
    let command =
        Command::Govern(ActOnInstance { action, reason, operator, expected_version, dry_run });
    command_of(instance, command, request_id.as_deref())
}

/// A command to the instance whose key the request names.
fn whole(
    instance_key: i64,
    act: Option<v1::Act>,
    reason: Option<String>,
    action: InstanceAction,
) -> Answered<Ask> {
    govern(check::instance_key("instance_key", instance_key)?, act, reason, action)
}

/// Ends a running instance, as its initiator.
fn withdraw_instance(request: v1::WithdrawInstanceRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, request.reason, InstanceAction::Withdraw)
}

/// Ends a running instance, as an administrator or approver.
fn terminate_instance(request: v1::TerminateInstanceRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, request.reason, InstanceAction::Terminate)
}

/// Declares an instance void.
fn void_instance(request: v1::VoidInstanceRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, request.reason, InstanceAction::Void)
}

/// Undoes the effect of a finished instance.
fn revoke_instance(request: v1::RevokeInstanceRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, request.reason, InstanceAction::Revoke)
}

/// Reopens a finished instance.
fn reopen_instance(request: v1::ReopenInstanceRequest) -> Answered<Ask> {
    let variables = check::variables("variables", &request.variables_json)?;
    let action = InstanceAction::Reopen(ReopenInstance {
        node: check::id("node", request.node)?,
        variables,
    });
    whole(request.instance_key, request.act, request.reason, action)
}

/// Moves tokens.
fn reroute(request: v1::RerouteRequest) -> Answered<Ask> {
    let from = request.from.into_iter().map(|node| check::id("from", node));
    let action = InstanceAction::Reroute(RerouteTokens {
        from: from.collect::<Answered<_>>()?,
        to: check::id("to", request.to)?,
        siblings: siblings(request.siblings)?,
        variables: check::variables("variables", &request.variables_json)?,
    });
    whole(request.instance_key, request.act, request.reason, action)
}

/// Moves the instance to the node where the business already is.
fn correct(request: v1::CorrectRequest) -> Answered<Ask> {
    let action = InstanceAction::Correct(CorrectInstance {
        to: check::id("to", request.to)?,
        whole: request.whole,
        reopen: request.reopen,
        variables: check::variables("variables", &request.variables_json)?,
    });
    whole(request.instance_key, request.act, request.reason, action)
}

/// Suspends an instance.
fn suspend_instance(request: v1::SuspendInstanceRequest) -> Answered<Ask> {
    whole(
        request.instance_key,
        request.act,
        request.reason,
        InstanceAction::Suspend { timers_run: request.timers_run },
    )
}

/// Resumes a suspended instance.
fn resume_instance(request: v1::ResumeInstanceRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, request.reason, InstanceAction::Resume)
}

/// Gives the open work of one person to another.
fn handover_instance(request: v1::HandoverInstanceRequest) -> Answered<Ask> {
    let (from, to) = (check::id("from", request.from)?, check::id("to", request.to)?);
    whole(request.instance_key, request.act, request.reason, InstanceAction::Handover { from, to })
}

/// Reminds the holders of work items.
fn remind(request: v1::RemindRequest) -> Answered<Ask> {
    let task = item_of(request.instance_key, request.task_key)?;
    whole(request.instance_key, request.act, request.reason, InstanceAction::Remind { task })
}

/// Sends copies.
fn send_copy(request: v1::SendCopyRequest) -> Answered<Ask> {
    let action = InstanceAction::SendCopy(SendCopies {
        users: users("users", request.users)?,
        node: check::optional_id("node", request.node)?,
        circulate: request.circulate,
        text: check::optional_text("text", request.text)?,
    });
    whole(request.instance_key, request.act, None, action)
}

/// Records that a receiver has read the copies.
fn read_copy(request: v1::ReadCopyRequest) -> Answered<Ask> {
    let opinion = check::optional_text("opinion", request.opinion)?;
    whole(request.instance_key, request.act, None, InstanceAction::ReadCopy { opinion })
}

/// Adds a comment.
fn add_comment(request: v1::AddCommentRequest) -> Answered<Ask> {
    let task = item_of(request.instance_key, request.task_key)?;
    let text = check::optional_text("text", request.text)?.unwrap_or_default();
    if text.trim().is_empty() && request.attachments.is_empty() {
        return Err(ApiError::invalid("text is empty; say something, or attach a file"));
    }
    let count = request.attachments.len();
    if count > ATTACHMENTS_MAX {
        let message = format!("attachments has {count} files, send at most {ATTACHMENTS_MAX}");
        return Err(ApiError::invalid(message));
    }
    let attachments = request.attachments.into_iter().map(attachment);
    let attachments = attachments.collect::<Answered<_>>()?;
    whole(
        request.instance_key,
        request.act,
        None,
        InstanceAction::Comment(AddComment { task, text, attachments }),
    )
}

/// Inserts a temporary step before or after a node.
fn insert_step(request: v1::InsertStepRequest) -> Answered<Ask> {
    let action = InstanceAction::InsertStep(InsertStep {
        node: check::id("node", request.node)?,
        before: request.before,
        users: users("users", request.users)?,
    });
    whole(request.instance_key, request.act, request.reason, action)
}

/// Removes a temporary step.
fn remove_step(request: v1::RemoveStepRequest) -> Answered<Ask> {
    let (instance, step) = inner("step_key", request.step_key)?;
    check_of(request.instance_key, instance)?;
    govern(instance, request.act, request.reason, InstanceAction::RemoveStep { step })
}

/// Adds a run to a multi-instance activity.
fn add_run(request: v1::AddRunRequest) -> Answered<Ask> {
    let (instance, activity) = inner("activity_key", request.activity_key)?;
    let item = request.item_json.as_deref().map(|json| check::value("item", json)).transpose()?;
    govern(instance, request.act, request.reason, InstanceAction::AddRun { activity, item })
}

/// Acknowledges the start of an instance.
fn acknowledge_start(request: v1::AcknowledgeStartRequest) -> Answered<Ask> {
    whole(request.instance_key, request.act, None, InstanceAction::AcknowledgeStart)
}

/// The work item of a request that also names its instance. They must belong together.
fn item_of(instance_key: i64, task_key: Option<i64>) -> Answered<Option<TaskRef>> {
    let Some(task_key) = task_key else { return Ok(None) };
    let (instance, task): (Key, _) = inner("task_key", task_key)?;
    if instance != check::instance_key("instance_key", instance_key)? {
        let message =
            format!("task_key {task_key} is of instance {instance}; send one of this one");
        return Err(ApiError::invalid(message));
    }
    Ok(Some(TaskRef::Task(task)))
}

fn attachment(file: v1::Attachment) -> Answered<Attachment> {
    Ok(Attachment {
        name: check::id("attachments.name", file.name)?,
        reference: check::text("attachments.reference", file.reference)?,
        digest: check::optional_id("attachments.digest", file.digest)?,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use engine::{LocalId, Partition};

    const INSTANCE: Key = Key(1 << 21);

    fn act() -> Option<v1::Act> {
        Some(v1::Operator::new("root", &["admin"]).into())
    }

    #[test]
    fn a_correction_carries_all_that_was_said() {
        let request = v1::CorrectRequest {
            instance_key: INSTANCE.0.cast_signed(),
            act: act(),
            to: "c".into(),
            whole: true,
            reason: Some("the business is there".into()),
            variables_json: r#"{"cost": 5}"#.into(),
            ..Default::default()
        };
        let ask = correct(request).expect("it is valid");
        let Ask::Command {
            instance,
            command: Command::Govern(ActOnInstance { action, reason, .. }),
            ..
        } = ask
        else {
            panic!("it is about the instance");
        };
        assert_eq!((instance, reason.as_deref()), (INSTANCE, Some("the business is there")));
        let InstanceAction::Correct(CorrectInstance { to, whole, reopen, variables }) = action
        else {
            panic!("it is a correction");
        };
        assert_eq!((to.as_str(), whole, reopen, variables.len()), ("c", true, false, 1));
    }

    #[test]
    fn a_step_is_found_by_its_own_key() {
        let step = Key::instance_of(Partition(1), 4).with_local(LocalId(9));
        let request = v1::RemoveStepRequest {
            step_key: step.0.cast_signed(),
            act: act(),
            ..Default::default()
        };
        let ask = remove_step(request).expect("it is valid");
        let Ask::Command { instance, .. } = ask else { panic!("it is a command") };
        assert_eq!(instance, step.instance());
    }

    #[test]
    fn a_comment_is_about_a_work_item_of_its_instance() {
        let request = v1::AddCommentRequest {
            instance_key: INSTANCE.0.cast_signed(),
            act: act(),
            text: Some("well".into()),
            task_key: Some((1 << 22) + 3),
            ..Default::default()
        };
        let refused = add_comment(request).expect_err("the work item is of another instance");
        assert!(refused.refusal().message.contains("task_key"), "{}", refused.refusal().message);
        let silent = v1::AddCommentRequest {
            instance_key: INSTANCE.0.cast_signed(),
            act: act(),
            ..Default::default()
        };
        assert!(add_comment(silent).is_err());
    }
}
