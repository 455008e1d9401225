//! The part of `quorate.v1.ProcessDraftService` that publishes.
//!
//! All that an owner may do is checked here, before the publication is stored. `api::agreement` carries it out.

use std::collections::BTreeMap;

use access::Right;
use actors::decisions;
use actors::request::{AnswerBody, Deployed};
use engine::{
    ADMIN_GROUP, DraftChange, ProcessDraft, ProcessRights, Publication, PublicationResult, Reaching,
};
use proto::v1;
use uuid::Uuid;

use super::process_draft::{self, conflict, opened};
use super::{Methods, definition, trial};
use crate::access::{Part, lacks};
use crate::error::{Answered, ApiError};
use crate::{Api, agreement, check, reply};
use reads::convert;
use reads::queries::{DraftState, ListPublications, ListReached, ReachedProcess};

/// Most bytes of a note.
const NOTE_BYTES_MAX: usize = 4 * 1024;
/// Most bytes of all changes in words.
const CHANGES_BYTES_MAX: usize = 32 * 1024;

pub(super) fn methods(to: &mut Methods) {
    to.method(publish).method(withdraw).method(list);
}

pub(super) fn pending() -> ApiError {
    let message = "a publication of this process waits for agreement; wait for it, or withdraw it";
    ApiError::new("PUBLICATION_PENDING", message)
}

async fn publish(
    api: Api,
    it: v1::PublishProcessDraftRequest,
) -> Answered<v1::PublishProcessDraftReply> {
    let mut state = opened(&api, it.definition_key.clone(), Part::Owner).await?;
    if let Some(call) = &api.call {
        call.check_has_not_left().await?;
    }
    let (key, version) = (state.draft.key.clone(), it.version);
    if !is_asked(&state, version) {
        let asked = Box::new(checked(&api, &state, it).await?);
        let (id, rights) = (asked.id, state.draft.rights);
        api.change_draft(&key, DraftChange::Ask(asked, rights)).await?;
        state = api.process_draft(&key).await?;
        if !is_asked(&state, version)
            && state.draft.publication.as_ref().is_none_or(|it| it.id != id)
        {
            return Err(state
                .draft
                .waiting()
                .map_or(conflict(state.draft.version()), |_| pending()));
        }
    }
    if state.draft.waiting().is_some_and(|it| it.draft_version == version) {
        agreement::advance(&api, &state.draft).await?;
        state = api.process_draft(&key).await?;
    }
    let own = state.draft.publication.as_ref().filter(|it| it.draft_version == version);
    if let Some(PublicationResult::Failed(why)) = own.and_then(|it| Some(&it.end.as_ref()?.result))
    {
        return Err(ApiError::new("PUBLICATION_FAILED", format!("nothing was published: {why}")));
    }
    Ok(v1::PublishProcessDraftReply { draft: Some(shown_now(&api, state).await) })
}

/// True if this version of the draft waits already, or is what runs now.
fn is_asked(state: &DraftState, version: u32) -> bool {
    let last = state.draft.publication.as_ref().filter(|it| it.draft_version == version);
    let runs = PublicationResult::Published(state.deployed);
    last.is_some_and(|it| it.end.as_ref().is_none_or(|end| end.result == runs))
}

/// Makes the publication, if nothing speaks against it.
async fn checked(
    api: &Api,
    state: &DraftState,
    it: v1::PublishProcessDraftRequest,
) -> Answered<Publication> {
    let DraftState { draft, deployed } = state;
    let changes_bytes = it.changes.iter().map(|it| it.len() + 1).sum();
    let sizes =
        [("note", it.note.len(), NOTE_BYTES_MAX), ("changes", changes_bytes, CHANGES_BYTES_MAX)];
    if let Some((what, bytes, bytes_max)) = sizes.into_iter().find(|it| it.1 > it.2) {
        return Err(ApiError::too_large(what, bytes, bytes_max));
    }
    let content = api.draft_content(&draft.key, draft.version()).await?;
    if it.version != draft.version() {
        return Err(conflict(draft.version()));
    }
    if draft.waiting().is_some() {
        return Err(pending());
    }
    if draft.base_version != *deployed {
        let message = format!(
            "version {deployed} was published after the draft began; take its changes into the \
             draft, and save that with base_version {deployed}"
        );
        return Err(ApiError::new("DRAFT_OUTDATED", message));
    }
    let mut expected = check_files(api, draft, &content.files).await?;
    expected.insert(draft.key.clone(), *deployed);
    let objections =
        trial::objections(&api.unchecked(), &draft.key, &content.files, &content.cases).await?;
    if let Some(first) = objections.first() {
        let message =
            format!("the trials have found {} problem(s), first: {first}", objections.len());
        return Err(ApiError::new("TRIAL_FAILED", message));
    }
    Box::pin(check_approvers(api, &draft.rights)).await?;
    Ok(Publication {
        id: Uuid::new_v4(),
        draft_version: it.version,
        name: if draft.name.is_empty() { &draft.key } else { &draft.name }.clone(),
        approvers: draft.rights.approvers.clone(),
        by: check::optional_id("user", Some(it.user))?.unwrap_or_default(),
        at: api.now()?,
        note: it.note,
        changes: it.changes,
        expected,
        agreement: agreement::definition(api, &draft.rights).await?,
        instance: None,
        withdrawn_by: None,
        end: None,
    })
}

/// The built-in agreement would leave out an approver who finds nobody, so fewer people would agree. It would wait
/// for ever for a group in which nobody has a vote left.
async fn check_approvers(api: &Api, rights: &ProcessRights) -> Answered<()> {
    let approvers = &rights.approvers;
    // The administrators alone need no members, because they get the work that finds nobody.
    let has_others =
        !approvers.users.is_empty() || approvers.groups.iter().any(|it| it != ADMIN_GROUP);
    if rights.agreement_key.is_some() || !has_others {
        return Ok(());
    }
    let name = format!("{}.bpmn", engine::BUILT_IN_AGREEMENT);
    let file = v1::Resource { name, content: engine::built_in_agreement(approvers).into() };
    let found = trial::participants(&api.unchecked(), file).await?;
    let users =
        approvers.users.iter().map(|it| format!("the approver {it} is disabled or removed"));
    let groups = approvers.groups.iter().map(|it| format!("the group {it} has no active member"));
    let empty = users.chain(groups).zip(&found).find(|it| it.1.is_nobody).map(|it| it.0);
    let mut places = (approvers.users.len()..found.len()).zip(&approvers.groups);
    let used_up = places.find(|it| is_used_up(&found, it.0)).map(|(_, group)| {
        format!("the group {group} has only members who must agree in another place")
    });
    match empty.or(used_up) {
        None => Ok(()),
        Some(why) => Err(ApiError::new(
            "TRIAL_FAILED",
            format!("{why}, and can't agree; change the approvers, or the directory"),
        )),
    }
}

/// True if each person of one participant is the only person of another one. Nobody has two votes.
fn is_used_up(all: &[v1::People], own: usize) -> bool {
    let is_needed = |user: &String| {
        all.iter().enumerate().any(|(at, it)| at != own && it.users == std::slice::from_ref(user))
    };
    !all[own].users.is_empty() && all[own].users.iter().all(is_needed)
}

/// Checks the files as a deployment does. Returns the newest version of each key that they bring.
async fn check_files(
    api: &Api,
    draft: &ProcessDraft,
    files: &[v1::Resource],
) -> Answered<BTreeMap<String, u32>> {
    let ask = definition::deployment(v1::DeployRequest { resources: files.into(), dry_run: true })?;
    let AnswerBody::Deployed(all) = api.unchecked().ask(ask).await?.1 else {
        return Err(reply::mismatch());
    };
    let first = &files[0].name;
    if !all.iter().any(|it| it.key == draft.key && it.resource == *first) {
        let message = format!("{first} has no process {}; give the process this id", draft.key);
        return Err(ApiError::new("DEFINITION_INVALID", message));
    }
    let drafts = api.process_drafts().await?;
    for other in all.iter().filter(|it| it.created && it.key != draft.key) {
        check_other(api, draft, other, &drafts)?;
    }
    for changed in all.iter().filter(|it| it.created) {
        check_agreements(api, draft, &changed.key, &drafts)?;
    }
    check_reach(api, draft, files, &drafts).await?;
    Ok(all.into_iter().map(|it| (it.key, it.version - u32::from(it.created))).collect())
}

/// Whoever changes the process in which people agree could leave them out. So an owner does that only with the
/// same agreement.
fn check_agreements(
    api: &Api,
    own: &ProcessDraft,
    changed: &str,
    drafts: &[DraftState],
) -> Answered<()> {
    let mut agreed = drafts
        .iter()
        .map(|it| &it.draft)
        .filter(|it| it.rights.agreement_key.as_deref() == Some(changed));
    let may = |it: &ProcessDraft| {
        own.rights.keep_agreement_of(&it.rights)
            || [changed, &it.key].iter().any(|key| api.has_any(&[Right::Deploy], key))
    };
    agreed.find(|it| !may(it)).map_or(Ok(()), |it| {
        let right = format!("deploy for {}, whose publications are agreed in {changed}", it.key);
        Err(lacks(api.caller_name(), &right))
    })
}

/// Messages and signals go by name to every process of the tenant. So an owner may share a name only with
/// processes that they could change anyway. To send, the right `publish` is enough too.
async fn check_reach(
    api: &Api,
    own: &ProcessDraft,
    files: &[v1::Resource],
    drafts: &[DraftState],
) -> Answered<()> {
    if api.has_for_all(Right::Deploy) {
        return Ok(());
    }
    let query = ListReached { files: files.iter().map(|it| it.content.clone()).collect() };
    for ReachedProcess { definition, way, name } in api.read_drafts(query).await? {
        let key = &*definition.key;
        let holds = |it: &ProcessDraft| it.holds(key, definition.version);
        let owns = |it: &DraftState| holds(&it.draft) && api.part_in(&it.draft) == Part::Owner;
        let (does, other_right) = match way {
            Reaching::TakesMessage => (format!("takes the message {name}"), None),
            Reaching::TakesSignal => (format!("takes the signal {name}"), None),
            Reaching::SendsMessage => (format!("sends the message {name}"), Some(Right::Publish)),
            Reaching::SendsSignal => (format!("sends the signal {name}"), Some(Right::Publish)),
            Reaching::NamesInitiator => ("names its initiator".to_owned(), Some(Right::ActFor)),
        };
        let may = holds(own)
            || drafts.iter().any(owns)
            || api.has_any(&[Right::Deploy], key)
            || other_right.is_some_and(|it| api.has_any(&[it], key));
        if !may {
            let right = format!("deploy for {key}, which the draft reaches when it {does}");
            return Err(lacks(api.caller_name(), &right));
        }
    }
    Ok(())
}

/// An owner changes other things only with the right to deploy them, or if they have come with this process.
/// A decision or form that does not exist yet takes nothing from anybody.
fn check_other(
    api: &Api,
    own: &ProcessDraft,
    other: &Deployed,
    drafts: &[DraftState],
) -> Answered<()> {
    let (key, latest) = (&other.key, other.version - 1);
    let decision = decisions::id_of(key).or(actors::forms::id_of(key));
    let holders = drafts.iter().map(|it| &it.draft);
    let holders = Vec::from_iter(holders.filter(|it| it.key != own.key && it.holds(key, latest)));
    let name = decision.unwrap_or(key);
    let is_own =
        holders.is_empty() && (own.holds(key, latest) || decision.is_some() && latest == 0);
    if !is_own && !api.has_any(&[Right::Deploy], name) {
        let right = format!("deploy for {name}, which {} would change", other.resource);
        return Err(lacks(api.caller_name(), &right));
    }
    match holders.into_iter().find(|it| it.rights.needs_agreement()) {
        None => Ok(()),
        Some(holder) => Err(ApiError::new(
            "AGREEMENT_REQUIRED",
            format!(
                "people must agree before {name} changes; publish it from the draft of {}",
                holder.key
            ),
        )),
    }
}

async fn withdraw(
    api: Api,
    it: v1::WithdrawPublicationRequest,
) -> Answered<v1::WithdrawPublicationReply> {
    let mut state = opened(&api, it.definition_key, Part::Owner).await?;
    if let Some(waiting) = state.draft.waiting() {
        // Where nobody signs in, the request may name nobody. The engine wants a name for its trace.
        let user = [api.caller_name(), &waiting.by].into_iter().find(|it| !it.is_empty());
        let change = DraftChange::Withdraw(waiting.id, user.unwrap_or("quorate").to_owned());
        let key = state.draft.key.clone();
        api.change_draft(&key, change).await?;
        agreement::advance(&api, &api.process_draft(&key).await?.draft).await?;
        state = api.process_draft(&key).await?;
    }
    Ok(v1::WithdrawPublicationReply { draft: Some(process_draft::shown(&api, state)) })
}

async fn list(api: Api, it: v1::ListPublicationsRequest) -> Answered<v1::ListPublicationsReply> {
    let key = check::id("definition_key", it.definition_key)?;
    if !api.has_any(&[Right::See, Right::Start], &key) {
        api.need_part(&api.process_draft(&key).await?.draft, Part::Approver)?;
    }
    let query = ListPublications { key, from: it.version.unwrap_or(u32::MAX) };
    let all = api.read_drafts(query).await?.into_iter().map(shown);
    let publications =
        all.filter(|one| it.version.is_none() || one.version == it.version).collect();
    Ok(v1::ListPublicationsReply { publications })
}

/// A draft with the people who have agreed so far. It is shown without them if their instance can't be read.
pub(super) async fn shown_now(api: &Api, state: DraftState) -> v1::ProcessDraft {
    let instance = state.draft.waiting().and_then(|it| it.instance);
    let mut draft = process_draft::shown(api, state);
    if let (Some(instance), Some(waiting)) = (instance, &mut draft.publication)
        && let Ok(standing) = agreement::standing(api, instance).await
        && let Ok(agreed_by) = agreement::agreed_by(api, &standing).await
    {
        waiting.agreed_by = agreed_by;
    }
    draft
}

pub(super) fn shown(it: Publication) -> v1::Publication {
    let (state, version, problem) = match it.end.as_ref().map(|end| &end.result) {
        None => ("waiting", None, None),
        Some(PublicationResult::Published(version)) => ("published", Some(*version), None),
        Some(PublicationResult::Rejected) => ("rejected", None, None),
        Some(PublicationResult::Withdrawn) => ("withdrawn", None, None),
        Some(PublicationResult::Failed(why)) => ("failed", None, Some(why.clone())),
    };
    v1::Publication {
        state: state.to_owned(),
        draft_version: it.draft_version,
        version,
        asked_by: it.by,
        asked_at_ms: convert::millis(it.at),
        note: it.note,
        changes: it.changes,
        instance_key: it.instance.map(convert::key),
        ended_at_ms: it.end.as_ref().map(|end| convert::millis(end.at)),
        agreed_by: it.end.map(|end| end.agreed_by).unwrap_or_default(),
        problem,
    }
}
