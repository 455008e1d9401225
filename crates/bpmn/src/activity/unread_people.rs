//! User tasks that seem to name nobody, because only their application knows how they do it.
//!
//! Such a task must never be open to everybody. Unless it is the initiator's, a worker names its people.

use roxmltree::Node;

use crate::definition::{Approval, Participant, ParticipantPart, UserTask, Who};
use crate::dialect::{
    At, Context, QUORATE, Spot, ZEEBE, all_extensions, attribute, bpmn_name, elements, extensions,
    shown, text_of,
};
use crate::rules;
use crate::text::initiator;

/// The resolver that is asked.
pub(super) const RESOLVER: &str = "people";

/// An attribute, element or property is about people if its name contains one of these.
const STEMS: [&str; 17] = [
    "assign",
    "asign",
    "candidat",
    "approver",
    "auditor",
    "reviewer",
    "participant",
    "performer",
    "resource",
    "user",
    "group",
    "role",
    "dept",
    "department",
    "审批人",
    "办理人",
    "处理人",
];

/// Looks at a task whose people have been read.
pub(crate) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>, task: &mut UserTask) {
    if task.names_people() || context.is_of_first_release {
        return;
    }
    if is_marked_for_initiator(context, node) {
        task.assignee = Some(initiator(spot.position));
    } else if extensions(node).any(is_create_listener) {
        task.is_left_to_listener = true;
        let message = "It names nobody, so its create listener has to.";
        let hint = "Let the worker answer with assignee, candidateUsers or candidateGroups, or name people in the file.";
        context.report(rules::PEOPLE_NOT_READ, spot, message, hint);
    } else if let Some(name) = about_people(node) {
        let who = ask_worker(context, spot, &shown(name), RESOLVER);
        rules_of(task).participants.push(participant(who, true));
    }
}

/// True if a designer has noted that the task is the initiator's.
fn is_marked_for_initiator<'a>(context: &Context<'a>, task: Node<'a, '_>) -> bool {
    let is_mark = |it: Node<'_, '_>| {
        it.tag_name().name() == "activiti-idm-initiator" && text_of(it) == "true"
    };
    all_extensions(task).any(is_mark) || super::ruoyi::data_type(context, task) == "INITIATOR"
}

fn is_create_listener(node: Node<'_, '_>) -> bool {
    node.tag_name().name() == "taskListener"
        && matches!(attribute(node, "event"), Some("create" | "all"))
}

/// The first thing in a task that seems to say who does it.
fn about_people<'a>(task: Node<'a, 'a>) -> Option<&'a str> {
    let says = |(name, value): &(&str, &str)| {
        let name = name.to_lowercase();
        // The designers of the RuoYi family say the kind of people in `dataType`.
        (name == "datatype" || STEMS.iter().any(|stem| name.contains(stem)))
            && !matches!(value.trim_matches([' ', ',']), "" | "false" | "[]" | "{}")
    };
    let attributes = |node: Node<'a, 'a>| node.attributes().map(|it| (it.name(), it.value()));
    let is_form = |node: &Node<'_, '_>| node.tag_name().name().to_lowercase().contains("form");
    let inside = all_extensions(task).filter(|it| !is_form(it)).filter_map(|node| {
        let name = node.tag_name().name();
        let is_ours = matches!(node.tag_name().namespace(), Some(QUORATE | ZEEBE));
        if name == "properties" {
            let pair = |it| Some((attribute(it, "name")?, attribute(it, "value")?));
            return elements(node).filter_map(pair).find(says);
        }
        let has_content = !text_of(node).is_empty()
            || elements(node).next().is_some()
            || attributes(node).any(|(_, value)| !value.is_empty());
        (has_content && !is_ours).then_some((name, name))
    });
    let performers = elements(task).filter(|it| elements(*it).next().is_some());
    let mut performers = performers.filter_map(bpmn_name);
    let performer = performers.find(|it| matches!(*it, "humanPerformer" | "potentialOwner"));
    attributes(task).chain(inside).find(says).map(|(name, _)| name).or(performer)
}

/// Gives the notice that a resolver has to name the people whom `what` means.
pub(super) fn ask_worker(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    what: &str,
    resolver: &str,
) -> Who {
    let message =
        format!("It is not known whom {what} means, so a job of type resolver:{resolver} asks.");
    let hint = "Name an assignee, candidates or participants, or run a worker that answers this job with participants.";
    context.report(rules::PEOPLE_NOT_READ, spot, message, hint);
    Who::Resolver(resolver.to_owned())
}

/// The rules of a task, to which those of another application are added.
pub(super) fn rules_of(task: &mut UserTask) -> &mut Approval {
    task.approval
        .get_or_insert_with(|| Box::new(Approval { is_foreign: true, ..Approval::default() }))
}

/// A plain voter.
pub(super) fn participant(who: Who, as_one: bool) -> Participant {
    Participant { who, as_one, weight: 1, part: ParticipantPart::Voter }
}
