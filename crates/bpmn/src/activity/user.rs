//! User tasks: who may do them, until when, and with which form.
//!
//! If a file names people in several ways, attributes of a dialect count first, then elements of
//! Camunda 8, then the performers of BPMN.

use roxmltree::Node;

use super::approval;
use crate::definition::{Text, UserTask};
use crate::dialect::{
    At, Context, Found, Spot, attribute, bpmn_name, child, elements, is_bpmn, text_of, zeebe,
};
use crate::extension::Understood;
use crate::rules;
use crate::text::{expression, list, person, split, text, valid_text};
use crate::timer::{is_date_time, is_duration};

/// What user tasks understand of the dialects.
pub(crate) const UNDERSTOOD: Understood = Understood {
    attributes: &[
        "assignee",
        "candidateUsers",
        "candidateGroups",
        "formKey",
        "formRef",
        "formRefBinding",
        "formRefVersion",
        "dueDate",
        "followUpDate",
        "priority",
        "skipExpression",
    ],
    elements: &[
        "assignmentDefinition",
        "taskSchedule",
        "formDefinition",
        "formData",
        "formProperty",
        "priorityDefinition",
        "verdict",
        approval::ELEMENTS[0],
        approval::ELEMENTS[1],
        approval::ELEMENTS[2],
        approval::ELEMENTS[3],
        approval::ELEMENTS[4],
    ],
};

/// Reads a `userTask`.
pub(crate) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> UserTask {
    let assignment = |name| {
        let found = context.dialect(node, name);
        found.or_else(|| context.plain(zeebe(node, "assignmentDefinition")?, name))
    };
    let name = context.plain(node, "name").map(|found| Found { feel: false, ..found });
    let mut task = UserTask {
        title: name.and_then(expression),
        assignee: assignment("assignee").map(text),
        candidate_users: assignment("candidateUsers").map(list).unwrap_or_default(),
        candidate_groups: assignment("candidateGroups").map(list).unwrap_or_default(),
        form_key: form_key(context, node).map(text),
        due: None,
        follow_up: None,
        priority: None,
        approval: None,
        verdict: None,
        is_left_to_listener: false,
        form: None,
    };
    read_performers(context, (node, spot), &mut task);
    let named = |it| person(it, spot.position);
    task.assignee = task.assignee.map(named);
    task.candidate_users = task.candidate_users.into_iter().map(named).collect();
    let mut date = |name| {
        let found = context.dialect(node, name);
        let found = found.or_else(|| context.plain(zeebe(node, "taskSchedule")?, name));
        found.and_then(|found| read_date(context, spot, found, name))
    };
    task.due = date("dueDate");
    task.follow_up = date("followUpDate");
    let priority = context
        .dialect(node, "priority")
        .or_else(|| context.plain(zeebe(node, "priorityDefinition")?, "priority"));
    task.priority = priority.and_then(|found| read_priority(context, spot, found));
    task
}

/// The form of a task or start event, for the client.
pub(crate) fn form_key<'a>(context: &Context<'a>, node: Node<'a, '_>) -> Option<Found<'a>> {
    let of_attributes = ["formKey", "formRef"].iter().find_map(|name| context.dialect(node, name));
    of_attributes.or_else(|| {
        let form = zeebe(node, "formDefinition")?;
        ["formKey", "formId", "externalReference"].iter().find_map(|name| context.plain(form, name))
    })
}

fn read_date(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    found: Found<'_>,
    name: &str,
) -> Option<Text> {
    let is_valid = |text: &str| is_date_time(text) || is_duration(text);
    let hint = "Write a date-time such as 2030-01-31T09:30:00Z, a duration such as P3D, or an \
                expression.";
    let problem = (rules::DUE_DATE_INVALID, &*format!("The {name} is"), hint);
    valid_text(context, spot, found, is_valid, problem)
}

fn read_priority(context: &mut Context<'_>, spot: Spot<'_>, found: Found<'_>) -> Option<Text> {
    let hint = "Write a whole number (50 is usual), or an expression.";
    let problem = (rules::NUMBER_INVALID, "The priority is", hint);
    valid_text(context, spot, found, |text| text.parse::<i32>().is_ok(), problem)
}

/// Reads `humanPerformer` and `potentialOwner`. A resource is a group. The performer becomes the
/// assignee, unless the task has one. Owners are added to the candidates.
fn read_performers<'a>(context: &mut Context<'a>, (node, spot): At<'a>, task: &mut UserTask) {
    for performer in elements(node) {
        let Some(name @ ("humanPerformer" | "potentialOwner" | "performer" | "resourceRole")) =
            bpmn_name(performer)
        else {
            continue;
        };
        let here = spot.at(context.position(performer));
        if let Some(group) = resource(context, performer).filter(|_| name != "resourceRole") {
            task.candidate_groups.push(Text::Literal(group));
            continue;
        }
        let value = assignment_text(performer)
            .filter(|_| name == "humanPerformer" || name == "potentialOwner");
        let Some(value) = value else {
            assignment_ignored(context, (performer, spot));
            continue;
        };
        let found = Found { value: &value, position: here.position, feel: true };
        if name == "humanPerformer" {
            task.assignee.get_or_insert_with(|| text(found));
        } else {
            add_owners(found, task);
        }
    }
}

/// Reports a performer or starter that names nobody.
pub(crate) fn assignment_ignored<'a>(context: &mut Context<'a>, (performer, spot): At<'a>) {
    let message = format!("This {} names nobody.", performer.tag_name().name());
    let hint = "Name a group in resourceRef, or use a resourceAssignmentExpression with a formalExpression, such as user(ann), group(sales).";
    let here = spot.at(context.position(performer));
    context.report(rules::ASSIGNMENT_IGNORED, here, message, hint);
}

/// The name of the resource that a performer refers to. It is a group of people.
fn resource(context: &Context<'_>, performer: Node<'_, '_>) -> Option<String> {
    let reference = text_of(child(performer, "resourceRef")?);
    let found = context.roots.get(&reference).filter(|it| is_bpmn(*it, "resource"));
    let name = found.and_then(|resource| attribute(resource, "name"));
    Some(name.unwrap_or(&reference).to_owned()).filter(|name| !name.is_empty())
}

/// The text of `resourceAssignmentExpression/formalExpression` (or `expression`).
pub(crate) fn assignment_text(performer: Node<'_, '_>) -> Option<String> {
    let assignment = elements(performer)
        .find(|child| bpmn_name(*child) == Some("resourceAssignmentExpression"))?;
    let expression = elements(assignment)
        .find(|child| matches!(bpmn_name(*child), Some("formalExpression" | "expression")))?;
    Some(text_of(expression).into_owned()).filter(|value| !value.is_empty())
}

/// Adds the people in a text such as `user(a), group(b), c`. A name without a prefix is a group.
fn add_owners(found: Found<'_>, task: &mut UserTask) {
    if found.value.starts_with('=') {
        task.candidate_groups.push(text(found));
        return;
    }
    for entry in split(found.value) {
        let (names, is_user) = owner(entry);
        let candidates =
            if is_user { &mut task.candidate_users } else { &mut task.candidate_groups };
        candidates.extend(list(Found { value: names, ..found }));
    }
}

/// The names in `user(…)` or `group(…)`, and true for users. Without a prefix they are groups.
pub(crate) fn owner(entry: &str) -> (&str, bool) {
    match (inside(entry, "user"), inside(entry, "group")) {
        (Some(names), _) => (names, true),
        (None, Some(names)) => (names, false),
        (None, None) => (entry, false),
    }
}

/// The text in the brackets of `prefix(…)`.
fn inside<'a>(entry: &'a str, prefix: &str) -> Option<&'a str> {
    entry.strip_prefix(prefix)?.trim_start().strip_prefix('(')?.strip_suffix(')').map(str::trim)
}
