//! Finds substitutes who would pass work around in a circle, so that nobody gets it.

use std::collections::{BTreeMap, BTreeSet};

use super::{Absence, Directory, DirectoryChange, Person, SUBSTITUTES_MAX};
use crate::key::Millis;

/// Most absences that the search of one change looks at.
const SEARCH_STEPS_MAX: usize = 1_000_000;

/// A chain of substitutes, and for what all of its absences hold.
struct Chain<'d> {
    people: Vec<&'d str>,
    from: Millis,
    until: Millis,
    /// Keys of definitions. None means all.
    definitions: Option<BTreeSet<&'d str>>,
}

impl<'d> Chain<'d> {
    /// The chain with the substitute of its last person. None if the absence holds at no time and
    /// for no definition at which the others hold.
    fn through(&self, absence: &'d Absence) -> Option<Self> {
        let (from, until) = (self.from.max(absence.from), self.until.min(absence.until));
        let own: BTreeSet<&str> = absence.definitions.iter().map(String::as_str).collect();
        let definitions = match &self.definitions {
            all if own.is_empty() => all.clone(),
            Some(others) => Some(others & &own),
            None => Some(own),
        };
        let holds = from < until && definitions.as_ref().is_none_or(|it| !it.is_empty());
        let people = || [&self.people[..], &[absence.substitute.as_str()]].concat();
        holds.then(|| Self { people: people(), from, until, definitions })
    }
}

impl Directory {
    /// A text about a circle of substitutes that a new absence of this change closes, now or later.
    /// None if there is none.
    #[must_use]
    pub fn new_circle(&self, change: &DirectoryChange) -> Option<String> {
        let changed: BTreeMap<&str, &Person> =
            change.people.iter().map(|(id, person)| (id.as_str(), person)).collect();
        let removed: BTreeSet<&str> = change.removed_people.iter().map(String::as_str).collect();
        let mut open = Vec::new();
        for (id, person) in &changed {
            let (people, from, until) = (vec![*id], change.now, Millis(u64::MAX));
            let start = Chain { people, from, until, definitions: None };
            let before = self.people.get(*id).map_or(&[][..], |it| &it.absences);
            let new = person.absences.iter().filter(|absence| !before.contains(absence));
            open.extend(new.filter_map(|absence| start.through(absence)));
        }
        let mut steps = 0;
        while let Some(chain) = open.pop().filter(|_| steps < SEARCH_STEPS_MAX) {
            let (last, earlier) = chain.people.split_last()?;
            if earlier.first() == Some(last) {
                return Some(format!(
                    "the work would go round in a circle of substitutes, and nobody would get it: \
                     {}; end one of these absences first",
                    chain.people.join(" → ")
                ));
            }
            if earlier.contains(last) || earlier.len() > SUBSTITUTES_MAX || removed.contains(last) {
                continue;
            }
            let person = changed.get(last).copied().or_else(|| self.people.get(*last));
            let absences = person.map_or(&[][..], |it| &it.absences);
            steps += absences.len();
            open.extend(absences.iter().filter_map(|absence| chain.through(absence)));
        }
        None
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::directory::DirectoryEdit;

    /// Sets the only absence of a person at the time 5, and returns the circle that this closes.
    fn away(
        directory: &mut Directory,
        (id, substitute): (&str, &str),
        (from, until): (u64, u64),
        definitions: &[&str],
    ) -> Option<String> {
        let absence = Absence {
            substitute: substitute.to_owned(),
            from: Millis(from),
            until: Millis(until),
            definitions: definitions.iter().map(|it| (*it).to_owned()).collect(),
            keeps_access: false,
        };
        let person = Person { absences: vec![absence], ..Person::default() };
        let edit = DirectoryEdit { people: vec![(id.to_owned(), person)], ..Default::default() };
        let change = directory.change(&edit, Millis(5)).expect("it is small").expect("it differs");
        let circle = directory.new_circle(&change);
        directory.apply(&change);
        circle
    }

    #[test]
    fn f_19_a_circle_is_found_where_all_of_its_absences_hold_at_once() {
        let directory = &mut Directory::default();
        assert_eq!(away(directory, ("ann", "bob"), (0, 20), &["leave"]), None);
        assert_eq!(away(directory, ("bob", "carl"), (0, 99), &[]), None);
        assert_eq!(away(directory, ("carl", "ann"), (20, 30), &[]), None, "ann is back");
        assert_eq!(away(directory, ("carl", "ann"), (0, 5), &[]), None, "that is over");
        assert_eq!(away(directory, ("carl", "ann"), (10, 30), &["trip"]), None, "other work");
        let circle = away(directory, ("carl", "ann"), (10, 30), &[]).expect("it closes");
        assert!(circle.contains("carl → ann → bob → carl"), "{circle}");
        assert_eq!(away(directory, ("dora", "ann"), (10, 30), &[]), None, "it was there before");
    }
}
