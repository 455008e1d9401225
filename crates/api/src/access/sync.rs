//! The one way in which LDAP, a chat app or SCIM changes the directory.
//!
//! What a source does not know of a person stays, and it enables only those whom a source has disabled.

pub(crate) mod single;
pub(crate) mod provisioned;

use std::collections::{BTreeMap, BTreeSet};

use access::Company;
use actors::request::{AnswerBody, Ask, DirectoryAsk};
use engine::{AccessChange, Contact, Department, Directory, DirectoryEdit, Person, folded_name};
use proto::v1;
use uuid::Uuid;

use super::audit;
use super::rows::{self, LockedBySource};
use crate::directory::stored::{aside, stored};
use crate::error::{Answered, ApiError};
use crate::{Api, reply};

/// How often a sync is planned again because somebody else has changed the directory meanwhile.
pub(crate) const REPLANS_MAX: usize = 8;

/// True if a plan was made for a directory that has changed since.
pub(crate) fn is_outdated(error: &ApiError) -> bool {
    error.refusal().code == DirectoryAsk::OUTDATED
}

/// Where people come from, as the audit names it.
pub(crate) struct PeopleSource {
    pub(crate) user: String,
    pub(crate) credentials: String,
    pub(crate) address: String,
}

/// How much of its company a source has told.
#[derive(Clone, Copy, PartialEq)]
pub(crate) enum Told {
    /// All others are removed, as far as the guard of the directory allows.
    Everybody,
    /// All others stay as they are.
    Some,
}

/// A change of the directory that is not made yet.
pub(crate) struct SyncPlan {
    /// A source may add what only it knows, such as addresses or single removals.
    pub(crate) edit: DirectoryEdit,
    /// People who are disabled only because of their source from now on (true), or no longer (false).
    marks: Vec<(String, bool)>,
    /// That of the directory from which it was worked out.
    revision: u64,
}

/// The people who are disabled only because their source said so.
pub(crate) async fn locked(api: &Api) -> Answered<BTreeSet<String>> {
    let all = rows::fitting::<LockedBySource>(api, |_| true).await?;
    Ok(all.into_iter().map(|it| it.0).collect())
}

impl SyncPlan {
    /// What makes `before` agree with a company, whose ids are those of the directory.
    pub(crate) fn new(
        company: Company,
        told: Told,
        before: &Directory,
        locked: &BTreeSet<String>,
    ) -> Self {
        let replace = told == Told::Everybody;
        let spellings = if replace { old_spellings(&company, before) } else { BTreeMap::new() };
        let spelt = |id: String| spellings.get(&id).cloned().unwrap_or(id);
        let mut edit = DirectoryEdit { replace, ..Default::default() };
        let mut now_locked = if replace { BTreeSet::new() } else { locked.clone() };
        for (id, it) in company.people {
            let id = spelt(id);
            let old = before.people.get(&id).cloned().unwrap_or_default();
            let is_disabled_here = old.disabled && !locked.contains(&id);
            now_locked.remove(&id);
            if it.is_locked && !is_disabled_here {
                now_locked.insert(id.clone());
            }
            let contact = Contact {
                mail: it.mail,
                language: it.language.or(old.contact.language),
                ..old.contact
            };
            let person = Person {
                name: it.name,
                disabled: it.is_locked || is_disabled_here,
                title: it.title,
                groups: it.groups,
                department: it.department,
                leader: it.leader.map(spelt),
                contact,
                muted: None,
                absences: Vec::new(),
                ..old
            };
            edit.keep_absences.insert(id.clone());
            edit.people.push((id, person));
        }
        for (id, it) in company.departments {
            edit.departments.push((
                id,
                Department { name: it.name, parent: it.parent, leader: it.leader.map(spelt) },
            ));
        }
        let marks = locked.symmetric_difference(&now_locked);
        let marks = marks.map(|id| (id.clone(), now_locked.contains(id))).collect();
        Self { edit, marks, revision: before.revision }
    }

    /// Makes the change, and puts it into the audit. Returns how many entries were written and removed.
    ///
    /// # Errors
    /// One that [`is_outdated`] if the directory has changed since the plan, which would undo that.
    pub(crate) async fn take(self, api: &Api, source: PeopleSource) -> Answered<(u32, u32)> {
        let (Self { edit, marks, revision }, now) = (self, api.now()?);
        let (_, directory) = stored(api).await?;
        if directory.revision != revision {
            let message = "the directory keeps changing; sync again";
            return Err(ApiError::new(DirectoryAsk::OUTDATED, message));
        }
        let (is_same, edit) =
            aside(move || Ok((matches!(directory.change(&edit, now), Ok(None)), edit))).await?;
        if is_same && marks.is_empty() {
            return Ok((0, 0));
        }
        let effect = rows::before_edit(api, &edit).await?;
        let mark = |(id, is_set): (String, bool)| (id, is_set.then_some(LockedBySource(now.0)));
        let marks = rows::encoded(marks.into_iter().map(mark).collect());
        let level = api.local()?.router.groups.first.reader.level();
        let level = level.map_err(|it| ApiError::internal(it.to_string()))?;
        let (ask, late_marks) = if level < AccessChange::WITH_DIRECTORY_LEVEL {
            (DirectoryAsk::Edit(edit), marks)
        } else {
            let rows = AccessChange { id: Uuid::now_v7(), rows: marks, audit: None };
            (DirectoryAsk::EditAt { revision, edit, rows }, Vec::new())
        };
        let (_, AnswerBody::Directory(changed)) = api.ask(Ask::Directory(ask)).await? else {
            return Err(reply::mismatch());
        };
        // If this fails, somebody stays disabled for too long. Before the edit, it could enable the wrong person.
        if !late_marks.is_empty() {
            rows::write_encoded(api, late_marks).await?;
        }
        if changed.written + changed.removed > 0 {
            let entry = v1::AuditEntry {
                user: source.user,
                credentials: source.credentials,
                address: source.address,
                operation: "ImportDirectory".into(),
                request_json: "{}".into(),
                effect_json: Some(effect),
                act: Uuid::now_v7().to_string(),
                ..Default::default()
            };
            audit::write(api, api.now()?, &entry, "OK").await?;
        }
        Ok((changed.written, changed.removed))
    }

    /// True if several people have groups, or a leader, and after an edit of everybody nobody has.
    pub(super) fn has_none_left(&self, before: &Directory) -> bool {
        let kinds: [fn(&Person) -> bool; 2] =
            [|it| !it.groups.is_empty(), |it| it.leader.is_some()];
        kinds.into_iter().any(|has| {
            before.people.values().filter(|it| has(it)).count() > 1
                && !self.edit.people.iter().any(|it| has(&it.1))
        })
    }
}

/// The old id of each person whose name has only changed its letter case. Their work is kept under it.
fn old_spellings(company: &Company, before: &Directory) -> BTreeMap<String, String> {
    let gone = before.people.keys().filter(|it| !company.people.contains_key(*it));
    let mut gone = BTreeMap::from_iter(gone.map(|it| (folded_name(it), it.clone())));
    let new = company.people.keys().filter(|it| !before.people.contains_key(*it));
    new.filter_map(|it| Some((it.clone(), gone.remove(&folded_name(it))?))).collect()
}

#[cfg(test)]
mod tests {
    use access::Employee;

    use super::*;

    fn company(people: &[(&str, bool)]) -> Company {
        let employee = |is_locked| Employee {
            name: None,
            mail: None,
            title: None,
            language: None,
            groups: Vec::new(),
            department: None,
            leader: Some("jsmith".into()),
            is_locked,
        };
        let people = people.iter().map(|(id, is_locked)| ((*id).to_owned(), employee(*is_locked)));
        Company { people: people.collect(), departments: BTreeMap::new() }
    }

    fn directory(people: Vec<(String, Person)>) -> Directory {
        Directory { people: people.into_iter().collect(), ..Directory::default() }
    }

    #[test]
    fn a_source_enables_only_those_whom_it_has_disabled() {
        let before =
            directory(vec![("ann".into(), Person { disabled: true, ..Person::default() })]);
        let both = |is_locked| company(&[("ann", is_locked), ("bob", is_locked)]);
        let first = SyncPlan::new(both(true), Told::Everybody, &before, &BTreeSet::new());
        assert!(first.edit.people.iter().all(|it| it.1.disabled));
        assert_eq!(first.marks, [("bob".to_owned(), true)]);
        let (before, locked) = (directory(first.edit.people), ["bob".to_owned()].into());
        let second = SyncPlan::new(both(false), Told::Everybody, &before, &locked);
        assert_eq!(
            Vec::from_iter(second.edit.people.iter().map(|it| it.1.disabled)),
            [true, false]
        );
        assert_eq!(second.marks, [("bob".to_owned(), false)]);
        let part = SyncPlan::new(company(&[("ann", false)]), Told::Some, &before, &locked);
        assert!(part.marks.is_empty() && !part.edit.replace);
    }

    #[test]
    fn a_new_letter_case_makes_no_new_person_and_the_last_groups_are_missed() {
        let member = Person { groups: vec!["staff".into()], ..Person::default() };
        let before = directory(["JSmith", "ann"].map(|it| (it.to_owned(), member.clone())).into());
        let company = company(&[("ann", false), ("jsmith", false)]);
        let plan = SyncPlan::new(company, Told::Everybody, &before, &BTreeSet::new());
        let people = &plan.edit.people;
        assert_eq!([people[0].1.leader.as_deref().unwrap(), &people[1].0], ["JSmith"; 2]);
        assert!(plan.has_none_left(&before));
    }
}
