//! Says why a task has the people that it has. It changes nothing.

use bpmn::{Approval, Element, ElementIndex, OnSelf, Text, UserTask, Who};

use super::{Desk, Found, named_people};
use crate::ctx::Ctx;
use crate::data::evaluate::INITIATOR;
use crate::directory::Directory;
use crate::event::{Automatic, TaskData};
use crate::flow::reason::{Reason, ReasonKind, label};
use crate::instance::WorkItem;
use crate::key::LocalId;
use crate::model::Model;

/// The rules that have changed who is asked.
pub(crate) fn of_rules(
    ctx: &Ctx<'_>,
    node: &Element,
    rules: &Approval,
    found: &Found,
) -> Vec<Reason> {
    let mut all = Vec::new();
    if let Some(initiator) = ctx.state().initiator().filter(|_| found.has_spared_initiator) {
        let rule = if rules.on_self == OnSelf::Skip { "skip" } else { "superior" };
        let words = format!("{initiator} has started it and is not asked (onSelf is {rule})");
        all.push(Reason::at(node, ReasonKind::OnSelf, &words).about(initiator).with(rule));
    }
    if let Some(rule) = found.fallback {
        let words = format!("the rules find nobody, so onEmpty helps with {rule}");
        all.push(Reason::at(node, ReasonKind::OnEmpty, &words).with(rule));
    }
    for unit in &found.units {
        if let (Some(person), Some(Automatic::Repeated { element, .. })) =
            (unit.person(), &unit.approved)
        {
            let earlier = ctx.element(*element);
            let words = format!("{person} has approved {} and is not asked again", label(earlier));
            all.push(
                Reason::at(node, ReasonKind::Repeated, &words).about(person).with(&earlier.id),
            );
        }
    }
    all
}

/// The person who gets a work item in the place of an absent one, with that one.
pub(crate) fn stand_in(item: &WorkItem) -> Option<(&str, &str)> {
    let absent = item.substituted_from.as_deref()?;
    let mut people = item.data.assignee.iter().chain(&item.data.candidate_users);
    people.find(|it| *it != absent).map(|person| (person.as_str(), absent))
}

/// What is special about the people of a work item: a stand-in, or the initiator.
pub(crate) fn of_item(
    ctx: &Ctx<'_>,
    node: &Element,
    task: &UserTask,
    item: &WorkItem,
) -> Vec<Reason> {
    let mut all = Vec::new();
    if let Some((person, absent)) = stand_in(item) {
        let words = format!("{person} stands in for {absent}, who is away");
        all.push(Reason::at(node, ReasonKind::StandsIn, &words).about(person).with(absent));
    }
    if let Some(initiator) = ctx.state().initiator()
        && task.rules().on_self == OnSelf::Approve
        && !is_meant_for_initiator(ctx.model, task)
        && offered_to(&ctx.library.directory(), &item.data).iter().any(|it| it == initiator)
    {
        let words = format!("{initiator} may approve their own request");
        all.push(Reason::at(node, ReasonKind::OwnRequest, &words).about(initiator));
    }
    all
}

/// The holder of a work item. Without one, its candidates and the members of its groups who may act.
pub(crate) fn offered_to(directory: &Directory, data: &TaskData) -> Vec<String> {
    if let Some(holder) = &data.assignee {
        return vec![holder.clone()];
    }
    let mut people = data.candidate_users.clone();
    people.extend(
        members(directory, &data.candidate_groups).filter(|it| !data.candidate_users.contains(it)),
    );
    people
}

/// The people who act in one of these groups.
pub(super) fn members<'a>(
    directory: &'a Directory,
    groups: &'a [String],
) -> impl Iterator<Item = String> + 'a {
    let people = directory.people_near(move |names| groups.iter().any(|it| names.contains(it)));
    let members = people.filter(move |(_, person)| {
        !person.disabled && person.groups.iter().chain(&person.roles).any(|it| groups.contains(it))
    });
    members.map(|(id, _)| id.clone())
}

/// Why a task finds nobody. It names the first participant that is nobody.
pub(crate) fn of_nobody(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
    message: &str,
) -> Reason {
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let empty = rules.participants.iter().position(|it| {
        named_people::find(&desk, &it.who, it.as_one).is_ok_and(|found| found.is_nobody())
    });
    let reason = Reason::at(ctx.element(element), ReasonKind::Nobody, message);
    Reason { detail: empty.map(|at| (at + 1).to_string()), ..reason }
}

/// True for a name by which expressions read the initiator.
pub(super) fn is_initiator(model: &Model, name: &str) -> bool {
    name == INITIATOR || model.definition().initiator_variable.as_deref() == Some(name)
}

pub(super) fn reads_initiator(model: &Model, text: &Text) -> bool {
    match text {
        Text::Literal(_) => false,
        Text::Expression(source) => model.read_by(source).any(|name| is_initiator(model, name)),
    }
}

/// True if the file gives the task to the initiator on purpose, such as a form or a receipt.
fn is_meant_for_initiator(model: &Model, task: &UserTask) -> bool {
    let reads = |text: &Text| reads_initiator(model, text);
    let names = |who: &Who| match who {
        Who::Users(texts) => texts.iter().any(reads),
        other => matches!(other, Who::Initiator | Who::Handler(_)),
    };
    task.assignee.iter().any(reads) || task.rules().participants.iter().any(|it| names(&it.who))
}
