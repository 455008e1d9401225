//! Writes down the work of people: who decided on which values and in whose place, and what passed without them.

use bpmn::ElementIndex;
use serde_json::{Value as Json, json};

use super::history::History;
use super::parts::{self, bare, time};
use crate::account::{self, weight};
use crate::data::fields::columns;
use crate::instance::DECISION;
use crate::{
    Assigned, AssignedHow, Automatic, CallEvent, Carried, ClosedHow, DecisionsUndone, Event,
    ItemChange, ItemChanged, ItemState, LocalId, NewItem, RETURN, SignatureKind, TaskData,
    TaskEvent, VariableEvent, Variables, VotePart, WorkItem, approval, fields_of, is_refusal,
};

/// People who have got a work item in the place of somebody else.
pub(super) struct Seat {
    people: Vec<String>,
    of: String,
    how: AssignedHow,
}

/// A decision whose variables are being written.
pub(super) struct Voted {
    revision: u64,
    branch: LocalId,
    element: ElementIndex,
    opinion: Option<String>,
    /// True if the output mappings of the node follow at once.
    maps: bool,
    /// The variables before the newest write that may be that of these mappings.
    unmapped: Option<Variables>,
}

impl History {
    pub(super) fn note_work(&mut self, event: &TaskEvent) {
        match event {
            TaskEvent::Opened(it) => self.note_items(self.node(it.element), &it.items),
            TaskEvent::ItemsAdded(it) => {
                let node = self.node_of(it.task);
                let people = Vec::from_iter(it.items.iter().flat_map(|it| holders(&it.item.data)));
                self.add("added", Some(&it.by), json!({"node": node, "people": people}));
                self.note_items(node, &it.items);
            }
            TaskEvent::ItemChanged(it) => self.note_item(it),
            TaskEvent::Decided(it) => match &it.automatic {
                Some(why) => self.passed(self.node_of(it.task), why, None, it.decision.as_deref()),
                None if it.is_vote => {
                    self.note_vote(it.task, it.by.as_deref(), (&it.decision, &it.opinion), true);
                }
                None => {}
            },
            TaskEvent::NodePassed(it) => {
                let (person, word) = (it.by.as_deref(), it.decision.as_deref());
                self.passed(self.node(it.element), &it.automatic, person, word);
            }
            TaskEvent::StepInserted(it) => {
                let step = &it.inserted;
                let node = self.node(step.element);
                let entry = json!({"node": node, "people": step.users, "reason": step.reason});
                self.add("added", Some(&step.by), entry);
            }
            TaskEvent::StepRemoved(it) => {
                let step = self.state.inserted().get(&it.step);
                let node = step.map(|it| self.node(it.element));
                let entry = json!({"node": node, "people": step.map(|it| &it.users)});
                self.add("removed", Some(&it.by), entry);
            }
            _ => {}
        }
    }

    fn note_items(&mut self, node: Json, items: &[NewItem]) {
        for NewItem { id, item } in items {
            if let Some(absent) = item.substituted_from.clone() {
                let (people, how) = (holders(&item.data), AssignedHow::Substituted);
                self.seats.entry(*id).or_default().push(Seat { people, of: absent, how });
            }
            if let ItemState::Decided {
                by, decision, carried: Some(Carried::Automatic(why)), ..
            } = &item.state
            {
                self.passed(node.clone(), why, Some(by), decision.as_deref());
            }
        }
    }

    fn note_item(&mut self, ItemChanged { item, change, by, .. }: &ItemChanged) {
        let (node, by) = (self.node_of(*item), by.as_deref());
        match change {
            ItemChange::Decided { decision, opinion } => {
                self.note_vote(*item, by, (decision, opinion), false);
            }
            ItemChange::Passed(why) => self.passed(node, why, by, None),
            ItemChange::Assigned(to) => self.note_handing(*item, to, by),
            ItemChange::Closed(ClosedHow::Removed) => {
                let people = self.state.item(*item).map(|it| holders(&it.1.data));
                self.add("removed", by, json!({"node": node, "people": people}));
            }
            ItemChange::Signed { signature, .. } => {
                let kind = match signature.kind {
                    SignatureKind::Picture => "picture",
                    SignatureKind::Certificate => "certificate",
                };
                self.signature = Some(bare(json!({"kind": kind, "digest": signature.digest})));
            }
            _ => {}
        }
    }

    fn note_handing(&mut self, item: LocalId, to: &Assigned, by: Option<&str>) {
        let from = self.state.item(item).and_then(|it| it.1.data.assignee.clone());
        let people = Vec::from_iter(to.assignee.iter().chain(&to.candidate_users).cloned());
        let (node, how) = (self.node_of(item), handing_word(to.how));
        self.add("handed", by, json!({"node": node, "how": how, "from": from, "people": people}));
        let seat = match &to.substituted_from {
            Some(absent) => Some((absent.clone(), AssignedHow::Substituted)),
            None => from.filter(|_| to.how != AssignedHow::Resolved).map(|it| (it, to.how)),
        };
        self.seats.entry(item).or_default().extend(seat.map(|(of, how)| Seat { people, of, how }));
    }

    /// `person` counts as having decided, but was not asked.
    fn passed(&mut self, node: Json, why: &Automatic, person: Option<&str>, word: Option<&str>) {
        let why = match why {
            Automatic::Repeated { .. } => "repeated",
            Automatic::Initiator => "initiator",
            Automatic::Nobody => "nobody",
            Automatic::Skipped => "skipped",
            Automatic::Deadline => "deadline",
        };
        let people = Vec::from_iter(person.filter(|it| !it.is_empty()));
        self.add("passed", None, json!({"node": node, "why": why, "people": people, "word": word}));
    }

    fn note_vote(
        &mut self,
        item: LocalId,
        by: Option<&str>,
        (word, opinion): (&Option<String>, &Option<String>),
        is_plain: bool,
    ) {
        let Some((task, held)) = self.state.item(item) else { return };
        let open = &self.state.activities()[&task];
        let (branch, element, revision) = (open.branch, open.element, self.state.revision() + 1);
        let is_step = approval::step_of(&self.state, task).is_some();
        let unit = self.state.task(task).and_then(|it| it.unit_of(item));
        let what = match word.as_deref() {
            _ if unit.is_some_and(|it| it.part == VotePart::Assist) => "advised",
            Some(RETURN) => "held_back",
            Some(word) if is_refusal(word) => "refused",
            word if is_step => self.yes(element, word, "approved"),
            _ if self.is_request(element, held, by) => "submitted",
            word if self.model.definition().element(element).extras().pays == Some(true) => {
                self.yes(element, word, "paid")
            }
            word => self.yes(element, word, "approved"),
        };
        let mut seats = self.seats.get(&item).into_iter().flatten().rev();
        let seat = seats.find(|it| it.people.iter().any(|it| Some(&**it) == by));
        let seat = seat.filter(|it| Some(&*it.of) != by);
        let entry = json!({
            "node": self.node(element),
            "word": word,
            "temporary_step": is_step,
            "in_place_of": seat.map(|it| json!({"person": it.of, "how": handing_word(it.how)})),
            "signature": self.signature.take(),
        });
        self.decisions.insert(revision, self.entries.len());
        self.add(what, by, entry);
        let (opinion, maps) = (opinion.clone(), is_plain && !is_step);
        self.voted = Some(Voted { revision, branch, element, opinion, maps, unmapped: None });
    }

    /// What a word that is no refusal amounts to.
    fn yes(&self, node: ElementIndex, word: Option<&str>, plain: &'static str) -> &'static str {
        let holds_back = |word| {
            account::reading(&self.model, &self.state, |it| weight::holds_back(it, node, word))
        };
        if word.is_some_and(holds_back) { "held_back" } else { plain }
    }

    /// True for a decision in a task that the file gives to the initiator.
    fn is_request(&self, node: ElementIndex, item: &WorkItem, by: Option<&str>) -> bool {
        let is_hers = [by, item.substituted_from.as_deref()]
            .into_iter()
            .any(|it| it.is_some() && it == self.state.initiator());
        account::reading(&self.model, &self.state, |it| {
            account::rules::is_request(it, node, is_hers)
        })
    }

    /// Looks at a fact before it is applied. What a person sends with a decision is written right after it.
    pub(super) fn follow_vote(&mut self, event: &Event) {
        let Some(voted) = &mut self.voted else { return };
        match event {
            Event::Variable(VariableEvent::Set(set)) => {
                let outputs = &self.model.definition().element(voted.element).extras().outputs;
                let mut targets = outputs.iter().filter_map(|it| it.target.first());
                if voted.maps && targets.any(|it| set.variables.contains_key(it.as_str())) {
                    voted.unmapped = Some(self.state.variables_seen(voted.branch));
                }
            }
            Event::Variable(
                VariableEvent::LocalsSet(_)
                | VariableEvent::ValuesKept(_)
                | VariableEvent::GuardedKept(_),
            )
            | Event::Note(crate::NoteEvent::CopySent(_))
            | Event::Activity(crate::ActivityEvent::Cancelled(_))
            | Event::Incident(crate::IncidentEvent::Resolved(_))
            | Event::Call(CallEvent::ParcelQueued(_))
            | Event::Rule(_) => {}
            _ => self.close_vote(),
        }
    }

    /// Gives the newest decision its values: those that its form showed, with what the person has entered.
    pub(super) fn close_vote(&mut self) {
        let Some(Voted { revision, branch, element, opinion, unmapped, .. }) = self.voted.take()
        else {
            return;
        };
        let mut seen = unmapped.unwrap_or_else(|| self.state.variables_seen(branch));
        if self.state.variable(branch, DECISION).is_none() {
            seen.remove(DECISION);
        }
        columns::hide(fields_of(&self.model, element), &mut seen);
        let entry = &mut self.entries[self.decisions[&revision]];
        entry["values"] = self.written.values(&seen, &self.open_to_all, revision);
        // It may quote whatever its author saw.
        if let Some(opinion) = opinion {
            entry["opinion"] = parts::text(&opinion, seen.keys());
        }
    }

    /// Looks at this fact after it is applied.
    pub(super) fn note_undone(&mut self, told: &DecisionsUndone) {
        let how = told.operation.as_str();
        let undone = bare(json!({"how": how, "by": told.operator, "at": time(told.at)}));
        for (revision, at) in &self.decisions {
            let decision = self.state.decisions().get(*revision);
            let Some(decision) = decision.filter(|it| it.changed == self.state.revision()) else {
                continue;
            };
            let Some(entry) = self.entries[*at].as_object_mut() else { continue };
            if decision.undone.is_none() {
                entry.remove("undone");
            } else {
                entry.entry("undone").or_insert_with(|| undone.clone());
            }
        }
    }

    /// Another engine may have kept no verdict. Then nobody knows that the person approved.
    pub(super) fn mark_imported(&mut self) {
        for entry in &mut self.entries {
            entry["imported"] = json!(true);
            if entry["what"] == "approved" && entry.get("word").is_none() {
                entry["what"] = json!("completed");
            }
        }
    }

    fn node_of(&self, item: LocalId) -> Json {
        let task = self.state.item(item).map_or(item, |it| it.0);
        json!(self.state.activity(task).map(|it| self.node(it.element)))
    }
}

fn holders(data: &TaskData) -> Vec<String> {
    let all = data.assignee.iter().chain(&data.candidate_users).chain(&data.candidate_groups);
    all.cloned().collect()
}

fn handing_word(how: AssignedHow) -> &'static str {
    match how {
        AssignedHow::Transferred => "transferred",
        AssignedHow::Delegated => "delegated",
        AssignedHow::Resolved => "resolved",
        AssignedHow::Reassigned => "reassigned",
        AssignedHow::HandedOver => "handed_over",
        AssignedHow::Escalated => "escalated",
        AssignedHow::Substituted => "substituted",
    }
}
