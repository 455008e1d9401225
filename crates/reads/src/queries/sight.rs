//! Reads what the engine needs to say what a person sees of an instance.

pub(super) mod changes;

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::Fields;
use engine::{Event, Instance, InstanceEvent, Key, Operator, Partition, Shown, Sight, Work};
use serde::{Deserialize, Serialize};

use super::query::{Partitions, Query, Subject, queries};
use super::{Answered, Facts, Reading, unreadable};
use crate::request::{JsonVariables, keep_shown};
use crate::trace::trace;

queries!(GetSight, ListSights);

/// So many sights take less time than a thread would.
const SHORT_MAX: usize = 4;

/// What a person has to do with an instance. None if there is no such instance.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetSight {
    pub instance: Key,
    /// Without one, the answer only says what the instance is.
    pub person: Option<Operator>,
}

impl Query for GetSight {
    type Answer = Option<Sight>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.instance.partition())
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.sight(self.instance, self.person.as_ref())
    }
}

/// What a person may read of those of these instances that exist. They are of one partition.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListSights {
    pub partition: Partition,
    pub instances: Vec<Key>,
    pub person: Operator,
}

impl Query for ListSights {
    type Answer = Vec<(Key, Sight)>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn partitions(&self) -> Partitions<Self> {
        Partitions::One(self.partition)
    }

    fn is_long(&self) -> bool {
        self.instances.len() > SHORT_MAX
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let mut found = Vec::new();
        for key in &self.instances {
            if let Some(instance) = on.reader.instance(*key).map_err(unreadable)? {
                found.push((*key, on.sight_of_reader(&instance, &self.person)?));
            }
        }
        Ok(found)
    }
}

impl Reading<'_> {
    fn work_in(&self, instance: &Instance) -> Answered<Work> {
        let models = self.reads.models_of(self.reader, instance)?;
        let (mut work, mut facts, mut version) =
            (Work::default(), Facts::new(self.reader, instance.key()), 0);
        for (.., fact) in (&mut facts).take_while(|it| it.0 <= instance.revision()) {
            version += usize::from(matches!(fact, Event::Instance(InstanceEvent::Migrated(_))));
            work.note(&models[version], fact);
        }
        facts.check().map(|()| work)
    }

    /// Everybody who has taken part or acted in an instance, in its callers, or in what it has called.
    pub(super) fn people_in(&self, key: Key) -> Answered<BTreeSet<String>> {
        let (mut people, mut todo) = (BTreeSet::new(), vec![(key, true, true)]);
        while let Some((key, up, down)) = todo.pop() {
            let Some(instance) = self.reader.instance(key).map_err(unreadable)? else { continue };
            let (work, models) =
                (self.work_in(&instance)?, self.reads.models_of(self.reader, &instance)?);
            let mut facts = Facts::new(self.reader, key);
            let (entries, _) = trace(
                models.iter().map(|it| it.definition()),
                key,
                &mut facts,
                0,
                usize::MAX,
                usize::MAX,
            );
            facts.check()?;
            people.extend(entries.into_iter().filter_map(|it| it.operator));
            people.extend(work.people(&instance).map(str::to_owned));
            todo.extend(instance.parent().filter(|_| up).map(|it| (it.instance, true, false)));
            todo.extend(work.called().iter().filter(|_| down).map(|it| (*it, false, true)));
        }
        Ok(people)
    }

    /// What every form allows, in all versions of an instance and of its callers. They hand their variables on.
    pub(super) fn open_to_all(
        &self,
        instance: &Arc<Instance>,
        allows: fn(&Fields) -> Shown,
    ) -> Answered<Shown> {
        let (mut shown, mut next) = (Shown::ALL, Some(instance.clone()));
        while let Some(at) = next.take() {
            for model in self.reads.models_of(self.reader, &at)? {
                shown = shown.and(&Shown::in_all_forms(&model, allows));
            }
            if let Some(caller) = at.parent() {
                next = self.reader.instance(caller.instance).map_err(unreadable)?;
                if next.is_none() {
                    return Ok(Shown::default());
                }
            }
        }
        Ok(shown)
    }

    fn sight(&self, key: Key, person: Option<&Operator>) -> Answered<Option<Sight>> {
        let Some(instance) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(None);
        };
        Ok(Some(match person {
            Some(person) => self.sight_of(&instance, person)?,
            None => Sight::of(&*self.model(instance.definition())?, &instance),
        }))
    }

    pub(super) fn sight_of(&self, instance: &Arc<Instance>, person: &Operator) -> Answered<Sight> {
        let (model, work) = (self.model(instance.definition())?, self.work_in(instance)?);
        let open_to_all =
            [self.open_to_all(instance, Shown::by)?, self.open_to_all(instance, Shown::writable)?];
        Ok(Sight::of_person(&model, instance, &work, open_to_all, person))
    }

    /// The same for a person who only reads. That needs no history for most of their own requests and work.
    pub(super) fn sight_of_reader(
        &self,
        instance: &Arc<Instance>,
        person: &Operator,
    ) -> Answered<Sight> {
        let plain = Sight::of_reader(instance, self.open_to_all(instance, Shown::by)?, person);
        plain.map_or_else(|| self.sight_of(instance, person), Ok)
    }

    /// The variables that a person sees, and what the forms show them. Without a person, these are all.
    pub(super) fn seen_by(
        &self,
        instance: &Arc<Instance>,
        person: Option<&Operator>,
    ) -> Answered<(JsonVariables, Shown)> {
        let mut variables = json_of(instance);
        // The history is read only if some form hides something.
        if let Some(person) = person
            && self.open_to_all(instance, Shown::by)? != Shown::ALL
            && let Some(sight) = Some(self.sight_of(instance, person)?).filter(|it| !it.administers)
        {
            keep_shown(&sight, &mut variables);
            return Ok((variables, sight.shown));
        }
        Ok((variables, Shown::ALL))
    }
}

/// All variables of the process.
pub(super) fn json_of(instance: &Instance) -> JsonVariables {
    instance.variables().iter().map(|(name, value)| (name.to_string(), value.to_json())).collect()
}
