//! The extensions of RuoYi-Flowable, an application on top of Flowable. `dataType` says what kind of
//! people a task names, and `text` repeats their names for the designer.

use roxmltree::Node;

use super::unread_people::{participant, rules_of};
use super::yudao::{has_participants, mode};
use crate::definition::{Mode, Text, UserTask, Who};
use crate::dialect::{Context, attribute, child, is_bpmn, text_of};
use crate::extension::{NOTHING, Understood};
use crate::text::list;

/// The collection by which a task gets a run for each of its candidates.
const CANDIDATES: &str = "${multiInstanceHandler.getUserIds(execution)}";

/// What is read of an element, beyond what its kind understands.
pub(crate) fn understood<'a>(context: &Context<'a>, node: Node<'a, '_>) -> &'static Understood {
    match data_type(context, node) {
        "ROLES" | "DEPTS" if participants(context, node).is_none() => {
            &Understood { attributes: &["text"], elements: &[] }
        }
        "ROLES" | "DEPTS" | "USERS" | "INITIATOR" | "fixed" | "dynamic" => {
            &Understood { attributes: &["dataType", "userType", "text"], elements: &[] }
        }
        _ => &NOTHING,
    }
}

/// True for a user task whose loop characteristics only say how its candidates vote.
pub(crate) fn has_votes<'a>(context: &Context<'a>, node: Node<'a, '_>) -> bool {
    participants(context, node).is_some() && vote(context, node).is_some()
}

/// Turns the candidates of a user task into participants, where they are roles or departments, or vote.
pub(crate) fn read<'a>(context: &Context<'a>, node: Node<'a, '_>, task: &mut UserTask) {
    let Some(who) = participants(context, node) else { return };
    (task.assignee, task.candidate_users, task.candidate_groups) = (None, Vec::new(), Vec::new());
    let (rules, vote) = (rules_of(task), vote(context, node));
    rules.participants.push(participant(who, vote.is_none()));
    if let Some(vote) = vote {
        (rules.mode, rules.sequential) = vote;
    }
}

/// The kind of people of a user task. Empty if it does not say, or if other rules come first.
pub(super) fn data_type<'a>(context: &Context<'a>, node: Node<'a, '_>) -> &'a str {
    let counts = |_: &_| {
        is_bpmn(node, "userTask")
            && !context.is_of_first_release
            && !has_participants(node)
            && !super::yudao::has_votes(context, node)
    };
    context.dialect(node, "dataType").filter(counts).map_or("", |found| found.value)
}

/// Whom the candidates mean. `None` if the task is read as Flowable reads it.
fn participants<'a>(context: &Context<'a>, node: Node<'a, '_>) -> Option<Who> {
    let has = |name| context.dialect(node, name).is_some();
    let ids = |prefix| {
        let groups = list(context.dialect(node, "candidateGroups")?);
        let is_alone = vote(context, node).is_some() || !(has("assignee") || has("candidateUsers"));
        let ids: Option<Vec<_>> = groups.iter().map(|it| id(it, prefix)).collect();
        ids.filter(|_| is_alone)
    };
    Some(match data_type(context, node) {
        "ROLES" => Who::Roles(ids("ROLE")?),
        "DEPTS" => Who::Departments(ids("DEPT")?),
        "USERS" if vote(context, node).is_some() => {
            Who::Users(list(context.dialect(node, "candidateUsers")?))
        }
        _ => return None,
    })
}

/// The id in `ROLE2` or `DEPT102`. `None` for an expression, whose value may have the prefix or not.
fn id(group: &Text, prefix: &str) -> Option<Text> {
    let Text::Literal(name) = group else { return None };
    let id = name.strip_prefix(prefix).filter(|it| it.starts_with(char::is_alphanumeric));
    Some(Text::Literal(id.unwrap_or(name).to_owned()))
}

/// How the candidates vote, and whether they do it one after the other.
fn vote<'a>(context: &Context<'a>, node: Node<'a, '_>) -> Option<(Mode, bool)> {
    let marker = child(node, "multiInstanceLoopCharacteristics")?;
    context.dialect(marker, "collection").filter(|found| found.value == CANDIDATES)?;
    let condition = child(marker, "completionCondition").map(text_of).unwrap_or_default();
    Some((mode(&condition)?, attribute(marker, "isSequential") == Some("true")))
}
