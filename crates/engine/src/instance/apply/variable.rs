//! Applies facts about variables, and about writes of branches, which are kept so that returns can
//! restore variables.

use std::sync::Arc;

use crate::command::Variables;
use crate::event::{ValuesKept, VariableEvent};
use crate::instance::{Holder, Instance, Write};

impl Instance {
    pub(super) fn apply_variable(&mut self, event: &VariableEvent) {
        match event {
            VariableEvent::Set(set) => self.set(Holder::Region(set.region), &set.variables),
            VariableEvent::LocalsSet(set) => self.set(Holder::Branch(set.branch), &set.variables),
            VariableEvent::LocalsCleared(cleared) => {
                self.branch_mut(cleared.branch).locals.clear();
            }
            VariableEvent::Replaced(replaced) => {
                let variables = &replaced.variables;
                let before = &self.region(replaced.region).variables;
                let names =
                    before.keys().chain(variables.keys().filter(|it| !before.contains_key(*it)));
                let differs = |name: &&Arc<str>| before.get(*name) != variables.get(*name);
                let changed: Vec<Arc<str>> = names.filter(differs).cloned().collect();
                self.enter_change(Holder::Region(replaced.region), &changed, true);
                self.keep_for_effects(Holder::Region(replaced.region), &changed);
                self.region_mut(replaced.region).variables.clone_from(variables);
                self.note_changed(changed);
            }
            VariableEvent::ValuesKept(kept) => self.keep_values(kept),
            VariableEvent::WritesUndone(undone) => {
                for number in undone.writes.iter().rev() {
                    self.undo_write(*number);
                }
            }
            VariableEvent::GuardedKept(kept) => {
                self.visit_mut(kept.branch).guarded = Some(Arc::new(kept.variables.clone()));
            }
        }
    }

    fn set(&mut self, holder: Holder, variables: &Variables) {
        let held = self.held_by(holder).expect("the holder exists");
        let differs = |(name, value): &(&Arc<str>, &expr::Value)| held.get(*name) != Some(*value);
        let changed: Vec<Arc<str>> =
            variables.iter().filter(differs).map(|(name, _)| name.clone()).collect();
        self.enter_change(holder, &changed, false);
        self.keep_for_effects(holder, &changed);
        let held = match holder {
            Holder::Region(region) => &mut self.region_mut(region).variables,
            Holder::Branch(branch) => &mut self.branch_mut(branch).locals,
        };
        held.extend(variables.iter().map(|(name, value)| (name.clone(), value.clone())));
        self.note_changed(changed);
    }

    /// Notes which variables have new values.
    fn note_changed(&mut self, names: Vec<Arc<str>>) {
        let revision = self.revision;
        self.changed.extend(names.into_iter().map(|name| (name, revision)));
    }

    fn keep_values(&mut self, kept: &ValuesKept) {
        let (by, holder) = (kept.by, kept.holder);
        for name in &kept.names {
            let before = self.held_by(holder).and_then(|held| held.get(name)).cloned();
            self.writes_made += 1;
            let (number, name) = (self.writes_made, name.clone());
            self.writes.push(Arc::new(Write { number, by, holder, name, before }));
        }
    }

    /// Removes a write. If somebody wrote the same variable later, that write gets the value that
    /// was there before this one.
    fn undo_write(&mut self, number: u32) {
        let Some(at) = self.writes.iter().position(|write| write.number == number) else { return };
        let undone = self.writes.remove(at);
        let mut later = self.writes[at..].iter_mut();
        if let Some(next) = later.find(|it| it.holder == undone.holder && it.name == undone.name) {
            Arc::make_mut(next).before.clone_from(&undone.before);
        }
    }
}
