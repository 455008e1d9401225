//! Keeps the directory in step with LDAP. The leader of partition 0 does it.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::time::Duration;

use access::{Company, LdapConfig};
use actors::ports::Clock;
use actors::request::{AnswerBody, Ask, DirectoryAsk};
use engine::{Contact, Department, DirectoryEdit, Person, folded_name};
use proto::v1;
use uuid::Uuid;

use super::audit;
use super::call::broken;
use super::rows::{self, LockedByLdap};
use crate::error::Answered;
use crate::{Api, check, reply};
use reads::queries::ListDirectory;

/// How often a node looks whether it leads.
const LOOK: Duration = Duration::from_secs(1);
/// Longest pause after a failure.
const RETRY_SECONDS: u64 = 30;

pub async fn follow(api: Api, config: LdapConfig, clock: Arc<dyn Clock>, leads: impl Fn() -> bool) {
    if config.url.is_empty() {
        return;
    }
    loop {
        while !leads() || api.serving().is_err() {
            tokio::time::sleep(LOOK).await;
        }
        let mut seconds = config.pause_seconds;
        if let Err(error) = Box::pin(take_over(&api, &config, &*clock)).await {
            let finding = error.0.findings.first().map(|it| format!("{}; {}", it.message, it.hint));
            tracing::error!(
                event = "ldap_not_taken",
                url = config.url,
                error = error.0.message,
                finding,
                "the directory stays as it is"
            );
            seconds = seconds.min(RETRY_SECONDS);
        }
        tokio::time::sleep(Duration::from_secs(seconds)).await;
    }
}

async fn take_over(api: &Api, config: &LdapConfig, clock: &dyn Clock) -> Answered<()> {
    let now_ms = clock.now().0;
    let (company, before) = (config.read(now_ms).await.map_err(broken)?, people(api).await?);
    let locked = rows::fitting::<LockedByLdap>(api, |_| true).await?;
    let locked = BTreeSet::from_iter(locked.into_iter().map(|it| it.0));
    let (mut edit, now_locked) = edit(company, &before, &locked);
    edit.removes_max = config.removes_max(has_none_left(&before, &edit));
    let effect = rows::before_edit(api, &edit).await?;
    let (_, AnswerBody::Directory(changed)) =
        api.ask(Ask::Directory(DirectoryAsk::Edit(edit))).await?
    else {
        return Err(reply::mismatch());
    };
    // If this fails, somebody stays disabled for too long. Before the edit, it could enable the wrong person.
    let marks = locked.symmetric_difference(&now_locked);
    let marks = Vec::from_iter(
        marks.map(|id| (id.clone(), now_locked.contains(id).then_some(LockedByLdap(now_ms)))),
    );
    if !marks.is_empty() {
        rows::write(api, marks).await?;
    }
    if changed.written + changed.removed == 0 {
        return Ok(());
    }
    tracing::info!(event = "ldap_taken", written = changed.written, removed = changed.removed);
    let entry = v1::AuditEntry {
        user: "ldap".into(),
        credentials: "configuration".into(),
        address: config.url.clone(),
        operation: "ImportDirectory".into(),
        request_json: "{}".into(),
        effect_json: Some(effect),
        act: Uuid::now_v7().to_string(),
        ..Default::default()
    };
    audit::write(api, clock.now(), &entry, "OK").await
}

async fn people(api: &Api) -> Answered<BTreeMap<String, Person>> {
    let (mut all, mut after) = (BTreeMap::new(), None);
    loop {
        let query = ListDirectory { after, entries_max: check::PAGE_ITEMS_MAX };
        let page = api.find(query).await?;
        after = page.last();
        all.extend(page.people);
        if !page.more {
            return Ok(all);
        }
    }
}

/// True if several people have groups, or a leader, and after the edit nobody has.
fn has_none_left(before: &BTreeMap<String, Person>, edit: &DirectoryEdit) -> bool {
    let kinds: [fn(&Person) -> bool; 2] = [|it| !it.groups.is_empty(), |it| it.leader.is_some()];
    kinds.into_iter().any(|has| {
        before.values().filter(|it| has(it)).count() > 1 && !edit.people.iter().any(|it| has(&it.1))
    })
}

/// The old id of each person whose name has only changed its letter case. Their work is kept under it.
fn old_spellings(company: &Company, before: &BTreeMap<String, Person>) -> BTreeMap<String, String> {
    let gone = before.keys().filter(|it| !company.people.contains_key(*it));
    let mut gone = BTreeMap::from_iter(gone.map(|it| (folded_name(it), it.clone())));
    let new = company.people.keys().filter(|it| !before.contains_key(*it));
    new.filter_map(|it| Some((it.clone(), gone.remove(&folded_name(it))?))).collect()
}

/// What LDAP does not know of a person stays. `locked` are those who are disabled only because LDAP said so.
/// Returns who they are after the edit.
fn edit(
    company: Company,
    before: &BTreeMap<String, Person>,
    locked: &BTreeSet<String>,
) -> (DirectoryEdit, BTreeSet<String>) {
    let spellings = old_spellings(&company, before);
    let spelt = |id: String| spellings.get(&id).cloned().unwrap_or(id);
    let mut edit = DirectoryEdit { replace: true, ..Default::default() };
    let mut now_locked = BTreeSet::new();
    for (id, it) in company.people {
        let id = spelt(id);
        let old = before.get(&id).cloned().unwrap_or_default();
        let is_disabled_here = old.disabled && !locked.contains(&id);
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
    (edit, now_locked)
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

    #[test]
    fn ldap_enables_only_those_whom_it_has_disabled() {
        let before = [("ann".to_owned(), Person { disabled: true, ..Person::default() })].into();
        let (first, locked) =
            edit(company(&[("ann", true), ("bob", true)]), &before, &BTreeSet::new());
        assert!(first.people.iter().all(|it| it.1.disabled));
        let before = first.people.into_iter().collect();
        let (second, locked) = edit(company(&[("ann", false), ("bob", false)]), &before, &locked);
        assert_eq!(Vec::from_iter(second.people.iter().map(|it| it.1.disabled)), [true, false]);
        assert!(locked.is_empty());
    }

    #[test]
    fn a_new_letter_case_makes_no_new_person_and_the_last_groups_are_missed() {
        let member = Person { groups: vec!["staff".into()], ..Person::default() };
        let before = ["JSmith", "ann"].map(|it| (it.to_owned(), member.clone())).into();
        let (edit, _) =
            edit(company(&[("ann", false), ("jsmith", false)]), &before, &BTreeSet::new());
        assert_eq!([edit.people[0].1.leader.as_deref().unwrap(), &edit.people[1].0], ["JSmith"; 2]);
        assert!(has_none_left(&before, &edit));
    }
}
