//! Carries publications out: starts the instance in which people agree, waits for its end, and deploys.
//!
//! The request that asks for a publication does the first steps, and the leader of partition 0 does whatever is
//! left. Both may do a step at the same time, and a new leader may do it again: the store lets it count once.

use std::sync::Arc;
use std::time::Duration;

use actors::request::{AnswerBody, Ask, Publishing, Start};
use engine::{
    ADMIN_GROUP, ActOnInstance, Agreement, BUILT_IN_AGREEMENT, Command, DefinitionRef, DraftChange,
    InstanceAction, Key, Objections, Operator, ProcessDraft, ProcessRights, Publication,
    PublicationEnd, PublicationResult, Standing, View, built_in_agreement,
};
use proto::v1;
use serde_json::json;

use super::access::audit;
use super::error::Answered;
use super::{Api, check, reply};
use cluster::router::Router;
use reads::queries::{GetDefinition, GetInstance, GetTrace, TracePage};
use reads::request::DefinitionName;

/// Pause between two looks at the publications that wait.
const PAUSE: Duration = Duration::from_millis(500);

/// Works for ever.
pub async fn run(api: Api, router: Arc<Router>) {
    let group = &router.groups.first;
    loop {
        tokio::time::sleep(PAUSE).await;
        let drafts = group.actors().and_then(|_| group.reader.kept(|it| it.process_drafts()).ok());
        for draft in drafts.iter().flatten() {
            if let Err(error) = advance(&api, draft).await {
                let error = &error.refusal().message;
                tracing::warn!(event = "publication_waits", definition = draft.key, error);
            }
        }
    }
}

/// Takes the publication that waits as far as it can go now. A refusal that would not pass ends it as failed.
pub(super) async fn advance(api: &Api, draft: &ProcessDraft) -> Answered<()> {
    let (api, Some(asked)) = (&api.unchecked(), draft.waiting()) else { return Ok(()) };
    match Box::pin(next_steps(api, draft, asked)).await {
        Err(error) if !error.is_passing() => {
            let result = PublicationResult::Failed(error.refusal().message.clone());
            end(api, &draft.key, asked, Vec::new(), result).await
        }
        other => other,
    }
}

async fn next_steps(api: &Api, draft: &ProcessDraft, asked: &Publication) -> Answered<()> {
    let key = &draft.key;
    let instance = match (asked.instance, &asked.agreement) {
        (Some(instance), _) => instance,
        (None, Some(definition)) => start(api, draft, asked, definition).await?,
        (None, None) => return deploy(api, key, asked, Vec::new()).await,
    };
    if let Some(user) = &asked.withdrawn_by {
        end_instance(api, instance, user).await?;
        return end(api, key, asked, Vec::new(), PublicationResult::Withdrawn).await;
    }
    let standing = standing(api, instance).await?;
    if standing.outcome.is_none() {
        return Ok(());
    }
    let (agreed_by, objections) =
        (agreed_by(api, &standing).await?, objections(api, instance).await?);
    let query = GetInstance { instance, with_variables: true };
    let variables = api.find(query).await?.variables.unwrap_or_default();
    let agreement =
        Agreement { standing: &standing, variables: &variables, objections: &objections };
    match asked.check_agreed(key, &agreement) {
        Ok(()) => deploy(api, key, asked, agreed_by).await,
        Err(failed @ PublicationResult::Failed(_)) => {
            end(api, key, asked, Vec::new(), failed).await
        }
        Err(result) => end(api, key, asked, agreed_by, result).await,
    }
}

/// Reads the objections of an agreement and of all that it has called from their traces.
async fn objections(api: &Api, agreement: Key) -> Answered<Vec<Objections>> {
    let (mut instances, mut all) = (vec![agreement], Vec::new());
    while let Some(instance) = instances.pop() {
        let mut found = Objections::default();
        for entry in whole_trace(api, instance).await? {
            match entry.kind.as_str() {
                "call.child_started" => {
                    instances.extend(entry.related_key.map(|it| Key(it.cast_unsigned())));
                }
                "task.retracted" => {
                    entry.path.into_iter().for_each(|it| found.retracted(it.node, it.visit));
                }
                "task.completed" | "task.auto_rejected" => found.decided(
                    entry.node.unwrap_or_default(),
                    entry.visit.unwrap_or_default(),
                    entry.decision.as_deref(),
                ),
                _ => {}
            }
        }
        all.push(found);
    }
    Ok(all)
}

async fn whole_trace(api: &Api, instance: Key) -> Answered<Vec<v1::TraceEntry>> {
    let (mut entries, mut next) = (Vec::new(), Some(0));
    while let Some(after) = next {
        let query = GetTrace { instance, after, entries_max: check::PAGE_ITEMS_MAX };
        let TracePage { entries: page, more } = api.find(query).await?;
        next = page.last().filter(|_| more).map(|it| it.sequence);
        entries.extend(page);
    }
    Ok(entries)
}

async fn end(
    api: &Api,
    key: &str,
    asked: &Publication,
    agreed_by: Vec<String>,
    result: PublicationResult,
) -> Answered<()> {
    let end = PublicationEnd { at: api.now()?, agreed_by, result };
    api.change_draft(key, DraftChange::End(asked.id, end)).await
}

async fn deploy(api: &Api, key: &str, asked: &Publication, agreed_by: Vec<String>) -> Answered<()> {
    // No call of a person makes this deployment, so none has put it into the audit.
    if api.is_guarded && asked.agreement.is_some() {
        let request = json!({
            "definition_key": key, "version": asked.draft_version, "agreed_by": agreed_by
        });
        let entry = v1::AuditEntry {
            user: asked.by.clone(),
            credentials: "agreement".into(),
            operation: "PublishProcessDraft".into(),
            request_json: request.to_string(),
            act: uuid::Uuid::now_v7().to_string(),
            ..Default::default()
        };
        audit::write(api, api.now()?, &entry, "AGREED").await?;
    }
    let files = api.draft_content(key, asked.draft_version).await?.files;
    let files = files.into_iter().map(|it| (it.name, it.content)).collect();
    let publishing = Publishing { key: key.to_owned(), id: asked.id, agreed_by };
    api.ask(Ask::PublishDraft(Box::new(publishing), files)).await.map(drop)
}

/// Starts the instance, or finds it again.
async fn start(
    api: &Api,
    draft: &ProcessDraft,
    asked: &Publication,
    definition: &DefinitionRef,
) -> Answered<Key> {
    let start = Start {
        definition: definition.key.to_string(),
        version: Some(definition.version),
        business_key: None,
        initiator: Some(asked.by.clone()).filter(|it| !it.is_empty()),
        // The starters of another process hold. Those of the built-in one only keep people out.
        groups: (*definition.key != *BUILT_IN_AGREEMENT).then(Vec::new),
        variables: asked.variables(&draft.key),
        request_id: Some(asked.id),
        at: None,
        view: View::Brief,
        ack_token: None,
        made: None,
        is_repeat: false,
    };
    let AnswerBody::Reply(started) = api.ask(Ask::Start(start)).await?.1 else {
        return Err(reply::mismatch());
    };
    let instance = started.standing.instance;
    api.change_draft(&draft.key, DraftChange::Started(asked.id, instance)).await?;
    Ok(instance)
}

/// Takes the work out of people's lists. A process may forbid a withdrawal, and it may be over already.
async fn end_instance(api: &Api, instance: Key, user: &str) -> Answered<()> {
    for action in [InstanceAction::Withdraw, InstanceAction::Terminate] {
        let command = Command::Govern(ActOnInstance {
            operator: Operator { user: user.to_owned(), groups: vec![ADMIN_GROUP.to_owned()] },
            action,
            reason: Some("The publication was withdrawn.".to_owned()),
            expected_version: None,
            dry_run: false,
        });
        let (request_id, view) = (Some(uuid::Uuid::new_v4()), View::None);
        let ack_token = Some(engine::ACK_ALL.to_owned());
        let ask = Ask::Command { instance, command, request_id, view, ack_token, made: None };
        match api.ask(ask).await {
            Err(error) if !error.is_passing() => {}
            other => return other.map(drop),
        }
    }
    Ok(())
}

/// Where an agreement stands.
pub(super) async fn standing(api: &Api, instance: Key) -> Answered<Standing> {
    let query = GetInstance { instance, with_variables: false };
    Ok(api.unchecked().find(query).await?.standing)
}

/// The people whose approvals count, in their order.
pub(super) async fn agreed_by(api: &Api, standing: &Standing) -> Answered<Vec<String>> {
    if standing.decisions.is_empty() {
        return Ok(Vec::new());
    }
    let query =
        GetTrace { instance: standing.instance, after: 0, entries_max: check::PAGE_ITEMS_MAX };
    let first = api.unchecked().find(query).await?.entries;
    let start = first.into_iter().find_map(|it| it.node);
    Ok(engine::agreed_by(standing, start.as_deref()))
}

/// The newest version of a process.
pub(super) async fn newest(api: &Api, key: &str) -> Answered<DefinitionRef> {
    let which = DefinitionName::Key { key: key.to_owned(), version: None };
    let found = api.unchecked().find(GetDefinition { which, with_file: false }).await?;
    Ok(DefinitionRef { key: key.into(), version: found.definition.version })
}

/// The version of the process in which people must agree. The built-in one is deployed each time, so the version
/// has exactly this file, whatever else was deployed under its key.
pub(super) async fn definition(
    api: &Api,
    rights: &ProcessRights,
) -> Answered<Option<DefinitionRef>> {
    if !rights.needs_agreement() {
        return Ok(None);
    }
    if let Some(key) = &rights.agreement_key {
        return newest(api, key).await.map(Some);
    }
    let resources =
        vec![(format!("{BUILT_IN_AGREEMENT}.bpmn"), built_in_agreement(&rights.approvers).into())];
    let AnswerBody::Deployed(all) =
        api.unchecked().ask(Ask::Deploy { resources, dry_run: false }).await?.1
    else {
        return Err(reply::mismatch());
    };
    let version = all.first().ok_or_else(reply::mismatch)?.version;
    Ok(Some(DefinitionRef { key: BUILT_IN_AGREEMENT.into(), version }))
}
