//! Says for whom a substitute acted. An instance forgets this when the task closes, so it comes from
//! the facts.

use std::collections::BTreeMap;

use engine::{Event, ItemChange, LocalId, NewItem, TaskEvent, WorkItem};

/// The substitutes that the facts so far have named, by work item.
#[derive(Debug, Default)]
pub(crate) struct Substitutes(BTreeMap<LocalId, Vec<Seat>>);

#[derive(Debug)]
struct Seat {
    absent: String,
    substitutes: Vec<String>,
}

impl Substitutes {
    /// Looks at the next fact.
    pub(crate) fn note(&mut self, event: &Event) {
        match event {
            Event::Task(TaskEvent::Opened(it)) => self.add_items(&it.items),
            Event::Task(TaskEvent::ItemsAdded(it)) => self.add_items(&it.items),
            Event::Task(TaskEvent::ItemChanged(it)) => {
                if let ItemChange::Assigned(to) = &it.change {
                    let people = to.assignee.iter().chain(&to.candidate_users);
                    self.add(it.item, to.substituted_from.as_ref(), people);
                }
            }
            _ => {}
        }
    }

    /// The absent person in whose place `operator` has a work item. Whoever got it from a substitute
    /// by a transfer acts for themselves.
    pub(crate) fn absent(&self, item: LocalId, operator: &str) -> Option<String> {
        let mut seats = self.0.get(&item)?.iter().rev();
        let seat = seats.find(|seat| seat.substitutes.iter().any(|it| it == operator))?;
        Some(seat.absent.clone())
    }

    fn add_items(&mut self, items: &[NewItem]) {
        for NewItem { id, item } in items {
            let people = item.data.assignee.iter().chain(&item.data.candidate_users);
            self.add(*id, item.substituted_from.as_ref(), people);
        }
    }

    fn add<'a>(
        &mut self,
        item: LocalId,
        absent: Option<&String>,
        people: impl Iterator<Item = &'a String>,
    ) {
        let Some(absent) = absent else { return };
        let substitutes = people.filter(|it| *it != absent).cloned().collect();
        self.0.entry(item).or_default().push(Seat { absent: absent.clone(), substitutes });
    }
}

/// The absent person whose open work item somebody else has.
pub(crate) fn absent_of(item: &WorkItem) -> Option<String> {
    item.substituted_from.clone().filter(|absent| item.data.assignee.as_ref() != Some(absent))
}
