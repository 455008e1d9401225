//! Notices: tells people of new work, reminders, returns, results and copies.
//!
//! A notice is a post-event for one person on one channel. So it is sent once, and can't hold up the flow.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{HandlerOptions, Receiver};
use serde_json::{Value as Json, json};

use super::{record, request};
use crate::ctx::Ctx;
use crate::{
    BackEvent, BackKind, Directory, Dispatch, DispatchKind, DispatchState, Event, Instance,
    InstanceEvent, ItemChange, LocalId, NoteEvent, TaskEvent,
};

/// Most notices that an instance has open. Further ones are dropped with a warning.
const OPEN_MAX: usize = 2_000;
/// Most characters of a reason that a notice repeats.
const NOTE_CHARS_MAX: usize = 300;

/// The details of notices, by person, kind and work item.
type Notices = BTreeMap<(String, &'static str, Option<LocalId>), Json>;

/// Opens the notices that follow from a step.
pub(super) fn send(ctx: &mut Ctx<'_>, before: &Instance) {
    let channels = ctx.library.channels();
    if channels.is_empty() {
        return;
    }
    let (directory, definition) = (ctx.library.directory(), ctx.model.definition());
    cancel_outdated(ctx, &directory);
    let shown = |user: &str| {
        directory.people.get(user).and_then(|it| it.name.clone()).unwrap_or_else(|| user.to_owned())
    };
    for ((user, kind, item), details) in notices(ctx, before, &directory) {
        let Some(person) = directory.people.get(&user) else { continue };
        let state = ctx.state();
        let task = item.and_then(|item| state.activity(state.item(item)?.0));
        let mut data = request::identity(ctx, state, task.map(|it| (it.element, it.visit)), item);
        data.extend(request::object(json!({
            "kind": kind,
            "language": person.contact.language,
            "process": definition.name.as_ref().unwrap_or(&definition.key),
            "title": state.description().and_then(|it| it.title.as_ref()),
            "task": task.and_then(|it| it.name_or(ctx.element(it.element))),
            "initiator": state.initiator().map(shown),
            "by": details["by"].as_str().map(shown),
            "note": details["note"].as_str().map(|it| it.chars().take(NOTE_CHARS_MAX).collect::<String>()),
            "outcome": details["outcome"],
            "end": details["end"],
        })));
        for (endpoint, channel) in &channels {
            let Some(address) = person.address_for(kind, channel) else { continue };
            if ctx.state().dispatches().len() >= OPEN_MAX || ctx.exhausted(0).is_some() {
                let message = format!(
                    "some people get no notice: an instance has room for {OPEN_MAX} that are not sent yet"
                );
                return ctx.warn("NOTICES_DROPPED", None, message);
            }
            data.insert("address".into(), address.into());
            let (event, to) = (format!("notice.{kind}"), Receiver::Endpoint(endpoint.clone()));
            let dispatch = request::dispatch(
                &event,
                &data,
                format!("{endpoint}/{user}"),
                to,
                HandlerOptions::default(),
                DispatchKind::Notify,
            );
            let asks = item.filter(|_| kind != "return").map(|item| (item, user.clone()));
            record::open(ctx, Dispatch { asks, ..dispatch }, data.clone());
        }
    }
}

/// Nobody is asked for work that they no longer have.
fn cancel_outdated(ctx: &mut Ctx<'_>, directory: &Directory) {
    if ctx.events().iter().all(|it| matches!(it, Event::Dispatch(_))) {
        return;
    }
    let (state, mut known) = (ctx.state(), BTreeMap::new());
    let outdated = state.dispatches().iter().filter(|(_, it)| {
        it.asks.as_ref().is_some_and(|(item, user)| {
            !known.entry(*item).or_insert_with(|| holders(state, *item, directory)).contains(user)
        })
    });
    for id in outdated.map(|(id, _)| *id).collect::<Vec<_>>() {
        record::change(ctx, id, DispatchState::Cancelled, |it| {
            it.message = Some("the person no longer has this work".to_owned())
        });
    }
}

fn notices(ctx: &Ctx<'_>, before: &Instance, directory: &Directory) -> Notices {
    let (state, mut found) = (ctx.state(), Notices::new());
    let (mut items, mut returned) = (BTreeSet::new(), None);
    for fact in ctx.events() {
        match fact {
            Event::Task(TaskEvent::Opened(it)) => items.extend(it.items.iter().map(|it| it.id)),
            Event::Task(TaskEvent::ItemsAdded(it)) => items.extend(it.items.iter().map(|it| it.id)),
            Event::Task(TaskEvent::Unclaimed(it)) => items.extend([it.task]),
            Event::Task(TaskEvent::ItemChanged(it)) => match it.change {
                ItemChange::Opened | ItemChange::Assigned(_) => items.extend([it.item]),
                ItemChange::Reminded => {
                    for user in holders(state, it.item, directory) {
                        found.insert((user, "reminder", Some(it.item)), json!({"by": it.by}));
                    }
                }
                _ => {}
            },
            Event::Back(BackEvent::WentBack(it))
                if matches!(it.kind, BackKind::Return | BackKind::Rejected) =>
            {
                returned = Some(it)
            }
            Event::Note(NoteEvent::CopySent(it)) => {
                found.insert((it.to.clone(), "copy", None), json!({"by": it.by, "note": it.text}));
            }
            Event::Instance(InstanceEvent::Finished(it)) if state.parent().is_none() => {
                let (by, note) =
                    it.conclusion.as_ref().map(|it| (&it.operator, &it.reason)).unzip();
                let end = it
                    .outcome
                    .end_node
                    .map(|end| ctx.element(end).name.as_ref().unwrap_or(&it.outcome.code));
                let details = json!({"outcome": it.outcome.class.as_str(), "end": end, "by": by, "note": note});
                found.extend(
                    state.initiator().map(|user| ((user.to_owned(), "result", None), details)),
                );
            }
            _ => {}
        }
    }
    let why = returned.map_or(Json::Null, |it| json!({"by": it.operator, "note": it.reason}));
    for item in items {
        let task = state.item(item).and_then(|(task, _)| state.activity(task));
        let is_target = returned.zip(task).is_some_and(|(went, task)| went.to == task.element);
        let (kind, details) = if is_target { ("return", &why) } else { ("work", &Json::Null) };
        let is_assigned =
            |state: &Instance| state.item(item).is_some_and(|(_, it)| it.data.assignee.is_some());
        // A candidate who is given the work hears of it again.
        let knew = if is_assigned(state) && !is_assigned(before) {
            BTreeSet::new()
        } else {
            holders(before, item, directory)
        };
        for user in &holders(state, item, directory) - &knew {
            found.insert((user, kind, Some(item)), details.clone());
        }
    }
    if let Some(went) = returned {
        tell_of_return(state, went, &why, &mut found);
    }
    found
}

fn tell_of_return(state: &Instance, went: &crate::WentBack, why: &Json, found: &mut Notices) {
    let told: BTreeSet<_> =
        found.keys().filter(|it| it.1 == "return").map(|it| it.0.clone()).collect();
    // If the target opens only later, those who had it hear the reason now.
    let earlier =
        went.path.iter().filter(|it| it.is_target && told.is_empty()).flat_map(|it| &it.operators);
    for user in
        earlier.map(String::as_str).chain(state.initiator()).filter(|it| !told.contains(*it))
    {
        found.insert((user.to_owned(), "return", None), why.clone());
    }
}

/// The assignee of an open work item, or else its candidates.
fn holders(state: &Instance, item: LocalId, directory: &Directory) -> BTreeSet<String> {
    let Some((_, item)) = state.item(item).filter(|(_, it)| it.is_open()) else {
        return BTreeSet::new();
    };
    if let Some(assignee) = &item.data.assignee {
        return BTreeSet::from([assignee.clone()]);
    }
    let members = item.data.candidate_groups.iter().flat_map(|group| {
        directory
            .people
            .iter()
            .filter(|(_, it)| it.groups.contains(group) || it.roles.contains(group))
    });
    members.map(|(id, _)| id).chain(&item.data.candidate_users).cloned().collect()
}
