//! Says which instances have changed since some positions, and who may know that.
//!
//! The result does not depend on who asks, so all streams of a node share it.

use std::collections::{BTreeMap, BTreeSet, HashMap};

use engine::{Event, Instance, InstanceEvent, Key, TaskData, Work};
use raft_store::StateReader;
use serde::{Deserialize, Serialize};

use crate::queries::{Answered, Facts, Reading, Reads, unreadable};

/// Entries of the feed that are read at a time.
const ENTRIES_PAGE: usize = 64;

/// A reason to hear of an instance.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Audience {
    /// Whoever sees all instances.
    SeesAll,
    /// Whoever sees the instances of this definition.
    Sees(String),
    Person(String),
    Group(String),
    /// It has work that anybody may claim, or has just had.
    Everybody,
}

/// What has changed up to some positions.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Changed {
    /// The index in the log of each partition.
    pub until: Vec<u64>,
    /// True if some changes are left out.
    pub missed: bool,
    pub instances: HashMap<Audience, Vec<Key>>,
}

impl Changed {
    /// No instances, at the positions that this node has applied.
    pub fn nothing(readers: &[StateReader], missed: bool) -> Self {
        let until = readers.iter().map(|it| it.applied().map_or(0, |id| id.index)).collect();
        Self { until, missed, instances: HashMap::new() }
    }
}

impl Reads {
    /// What this node has applied behind `from`. More than `steps_max` steps count as missed. The histories
    /// are read only `with_people`.
    pub fn changes(
        &self,
        readers: &[StateReader],
        from: &[u64],
        steps_max: usize,
        with_people: bool,
    ) -> Answered<Changed> {
        let (mut changed, mut steps, mut firsts) =
            (Changed::nothing(readers, false), 0, BTreeMap::new());
        for ((reader, from), until) in readers.iter().zip(from).zip(&changed.until) {
            let mut after = *from;
            while after < *until {
                let rows = reader.feed(after, ENTRIES_PAGE).map_err(unreadable)?;
                after = rows.last().map_or(*until, |it| it.index);
                for step in rows.into_iter().filter(|it| it.index <= *until).flat_map(|it| it.steps)
                {
                    firsts.entry(step.instance).or_insert((step.first, step.definition));
                    steps += 1;
                }
                if steps > steps_max {
                    return Ok(Changed::nothing(readers, true));
                }
            }
            changed.missed |= reader.feed_removed_until().map_err(unreadable)? > *from;
        }
        for (key, (first, definition)) in firsts {
            let reader = readers.iter().find(|it| it.partition() == key.partition());
            let reader = reader.expect("the key is from one of them");
            let reading = Reading { reads: self, reader, last: Default::default() };
            let people = if with_people { reading.audience(key, first) } else { Ok([].into()) };
            // An instance that can't be read must not hold up the others.
            changed.missed |= people.is_err();
            let by_right = [Audience::SeesAll, Audience::Sees(definition)];
            for audience in people.into_iter().flatten().chain(by_right) {
                changed.instances.entry(audience).or_default().push(key);
            }
        }
        Ok(changed)
    }
}

fn open_work(instance: &Instance) -> impl Iterator<Item = &TaskData> {
    let tasks = instance.activities().iter().filter_map(|(id, _)| instance.task(*id));
    tasks.flat_map(|it| &it.items).filter(|(_, it)| it.is_open()).map(|(_, it)| &it.data)
}

impl Reading<'_> {
    /// Who takes part in an instance, as [`Reading::sight`] says it, or did just before its fact `first`.
    fn audience(&self, key: Key, first: u64) -> Answered<BTreeSet<Audience>> {
        let Some(now) = self.reader.instance(key).map_err(unreadable)? else {
            return Ok(BTreeSet::new());
        };
        let (models, mut facts) =
            (self.reads.models_of(self.reader, &now)?, Facts::new(self.reader, key));
        let (mut work, mut before, mut version, mut old_offers) =
            (Work::default(), Instance::unborn(key), 0, 0);
        for (revision, _, fact) in (&mut facts).take_while(|it| it.0 <= now.revision()) {
            version += usize::from(matches!(fact, Event::Instance(InstanceEvent::Migrated(_))));
            if revision < first {
                before.apply(&fact);
            } else if revision == first {
                old_offers = work.offers().len();
            }
            work.note(&models[version], fact);
        }
        facts.check()?;
        let mut all = BTreeSet::from_iter(work.people(&now).map(|it| Audience::Person(it.into())));
        all.extend(
            models[version].definition().policies.admins.iter().cloned().map(Audience::Group),
        );
        let open = || open_work(&before).chain(open_work(&now));
        for offer in open().chain(work.offers()).filter(|it| it.assignee.is_none()) {
            all.extend(offer.candidate_users.iter().cloned().map(Audience::Person));
            all.extend(offer.candidate_groups.iter().cloned().map(Audience::Group));
        }
        if open().chain(&work.offers()[old_offers..]).any(TaskData::is_open_to_all) {
            all.insert(Audience::Everybody);
        }
        Ok(all)
    }
}
