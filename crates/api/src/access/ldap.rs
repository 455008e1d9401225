//! Keeps the directory in step with LDAP. The leader of partition 0 does it.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use access::{Company, LdapConfig};
use actors::ports::Clock;
use actors::request::{AnswerBody, Ask, DirectoryAsk};
use engine::{Contact, Department, DirectoryEdit, Person};
use proto::v1;
use uuid::Uuid;

use super::audit;
use super::call::broken;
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
            let finding =
                error.0.findings.first().map(|it| format!("{}: {}", it.element(), it.message));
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
    let (company, before) = (config.read().await.map_err(broken)?, people(api).await?);
    let edit = DirectoryEdit { removes_max: config.removes_max, ..edit(company, before) };
    let effect = super::rows::before_edit(api, &edit).await?;
    let (_, AnswerBody::Directory(changed)) =
        api.ask(Ask::Directory(DirectoryAsk::Edit(edit))).await?
    else {
        return Err(reply::mismatch());
    };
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

/// What LDAP does not know of a person stays.
fn edit(company: Company, mut before: BTreeMap<String, Person>) -> DirectoryEdit {
    let keep_absences = company.people.keys().cloned().collect();
    let people = company.people.into_iter().map(|(id, it)| {
        let old = before.remove(&id).unwrap_or_default();
        let contact = Contact {
            mail: it.mail,
            language: it.language.or(old.contact.language),
            ..old.contact
        };
        (
            id,
            Person {
                name: it.name,
                title: it.title,
                groups: it.groups,
                department: it.department,
                leader: it.leader,
                contact,
                muted: None,
                absences: Vec::new(),
                ..old
            },
        )
    });
    let departments = company
        .departments
        .into_iter()
        .map(|(id, it)| (id, Department { name: it.name, parent: it.parent, leader: it.leader }));
    DirectoryEdit {
        replace: true,
        keep_absences,
        people: people.collect(),
        departments: departments.collect(),
        ..Default::default()
    }
}
