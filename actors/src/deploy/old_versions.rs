//! Deploys the files of an import, as one record.
//!
//! An old version gets the next version here that has the same file, or else a new one. So the order stays,
//! and a repeat deploys nothing. What people use here must not change unnoticed: a version that the import
//! does not know stays the newest, and new start timers do not run until somebody switches them on.

use std::collections::BTreeMap;

use engine::mailbox::StartRow;
use engine::{DefinitionRow, Deploy, Digest};

use super::check::{Candidate, check, of_first_release};
use crate::context::{Answered, Context, Outcome};
use crate::forms::{self, Linker};
use crate::ports::ProposeError;
use crate::request::import::{
    ArrivingDefinition, ArrivingFile, FileArrival, FilesAsk, OldVersion, told,
};
use crate::request::{AnswerBody, Failure};
use crate::{decisions, failure, retry, switch, words};

/// The record while it is made.
struct Plan<'a> {
    context: &'a Context,
    is_dry_run: bool,
    /// All old versions so far.
    versions: Vec<OldVersion>,
    /// The forms so far, newest first.
    forms: Vec<(String, Vec<u8>)>,
    deploy: Deploy,
    /// For each key with a new version: the place of its last file, and what that says of the switch.
    newest: BTreeMap<String, (usize, Option<bool>)>,
}

pub(super) async fn store(context: &Context, asked: FilesAsk) -> Outcome {
    let FilesAsk { files, versions, dry_run } = asked;
    let (level, needed) = (context.ports.store.level(), engine::InstanceImported::LEVEL);
    let level = level.map_err(failure::unreadable)?;
    if level < needed {
        return Err(failure::not_proposed(ProposeError::LevelTooLow { needed, level }));
    }
    let mut plan = Plan {
        context,
        is_dry_run: dry_run,
        versions,
        forms: Vec::new(),
        deploy: Deploy { now: context.now(), files: BTreeMap::new(), definitions: Vec::new() },
        newest: BTreeMap::new(),
    };
    let mut arrivals = Vec::new();
    for (place, file) in files.iter().enumerate() {
        arrivals.push(match plan.add(place, file) {
            Err(failure) if retry::is_final(&failure) => plan.refuse(file, failure),
            other => other?,
        });
    }
    for (key, (place, is_off)) in std::mem::take(&mut plan.newest) {
        plan.protect(&key, is_off, &mut arrivals[place])?;
    }
    let position = if dry_run { None } else { super::propose(context, plan.deploy).await? };
    Ok(Answered::new(position, AnswerBody::Files(arrivals)))
}

fn is_named(candidate: &Candidate, name: &str) -> bool {
    let key = candidate.key.as_str();
    key == name || decisions::id_of(key).or(forms::id_of(key)) == Some(name)
}

fn has_timers(row: &DefinitionRow) -> bool {
    row.starts.iter().any(|it| matches!(it, StartRow::Timer { .. }))
}

impl Plan<'_> {
    fn is_open(&self, definition: &ArrivingDefinition) -> bool {
        OldVersion::find(&self.versions, &definition.key, definition.version).is_none()
    }

    /// Checks a file, and gives its definitions their versions. After an error nothing of it is planned.
    fn add(&mut self, place: usize, file: &ArrivingFile) -> Result<FileArrival, Failure> {
        let mut arrival = FileArrival::default();
        if !file.definitions.is_empty() && !file.definitions.iter().any(|it| self.is_open(it)) {
            return Ok(arrival);
        }
        let (content, mut candidates) = self.checked(file)?;
        let wanted = self.wanted(file, &candidates)?;
        arrival.findings.extend(candidates.iter_mut().flat_map(|it| it.notices.drain(..)));
        for (at, ArrivingDefinition { version, switched_off, .. }) in wanted {
            let candidate = &candidates[at];
            let key = candidate.key.clone();
            if OldVersion::find(&self.versions, &key, version).is_some() {
                continue;
            }
            let digest = match file.has_free_words {
                true => candidate.digest,
                false => words::digest_at(engine::LEVEL, candidate.digest),
            };
            let own = (content != file.content).then_some(file.content.as_slice());
            let here = match self.same(&key, version, digest, own)? {
                Some(here) => here,
                None => {
                    arrival.is_new = true;
                    self.newest.insert(key.clone(), (place, switched_off));
                    self.deploy.files.entry(digest).or_insert_with(|| content.clone());
                    self.add_version(file, candidate, digest)?
                }
            };
            let (version, digest) = (Some(version), Some(file.digest()));
            let old = OldVersion { key, version, here: Ok(here), digest };
            self.versions.push(old.clone());
            arrival.versions.push(old);
        }
        if bpmn::FormFile::is_meant(&file.name, &file.content) {
            self.forms.insert(0, (file.name.clone(), content));
        }
        Ok(arrival)
    }

    /// The file as it is stored, and all that it defines.
    fn checked(&self, file: &ArrivingFile) -> Result<(Vec<u8>, Vec<Candidate>), Failure> {
        let (context, options) = (self.context, &self.context.options);
        let mut own = vec![(file.name.clone(), file.content.clone())];
        if !file.is_as_stored {
            let limits = (&options.import, options.versions_max);
            own = Linker::new(context.ports.store.as_ref(), limits, &self.forms).bundled(&own)?;
        }
        let candidates = match check(context, &own, self.deploy.now) {
            Err(refusal) if file.has_free_words => {
                of_first_release(context, &own[0].1).ok_or(refusal)?
            }
            checked => checked?,
        };
        Ok((own.swap_remove(0).1, candidates))
    }

    /// The old versions of a file, each with the place of its candidate.
    fn wanted(
        &self,
        file: &ArrivingFile,
        candidates: &[Candidate],
    ) -> Result<Vec<(usize, ArrivingDefinition)>, Failure> {
        if file.definitions.is_empty() {
            let next = |candidate: &Candidate| {
                let known = self.versions.iter().filter(|it| it.key == candidate.key);
                let known = known.filter(|it| it.digest.is_some()).filter_map(|it| it.version);
                let version = known.max().unwrap_or(0).saturating_add(1);
                ArrivingDefinition { key: candidate.key.clone(), version, switched_off: None }
            };
            return Ok(candidates.iter().map(next).enumerate().collect());
        }
        let find = |it: &ArrivingDefinition| {
            let at = candidates.iter().position(|candidate| is_named(candidate, &it.key));
            let message = format!("{} does not define {}", file.name, it.key);
            Ok((at.ok_or(Failure::Invalid { message })?, it.clone()))
        };
        file.definitions.iter().map(find).collect()
    }

    /// The old versions of a key that have come with a file, each with its version here.
    fn mapped(&self, key: &str) -> impl Iterator<Item = (u32, u32)> {
        let all = self.versions.iter().filter(move |it| it.key == key && it.digest.is_some());
        all.filter_map(|it| Some((it.version?, *it.here.as_ref().ok()?)))
    }

    /// The first stored version with this file behind those of older versions. `own` is the file without
    /// its forms, if it has any: they may be newer now than at the first import.
    fn same(
        &self,
        key: &str,
        version: u32,
        digest: Digest,
        own: Option<&[u8]>,
    ) -> Result<Option<u32>, Failure> {
        let store = self.context.ports.store.as_ref();
        let older = self.mapped(key).filter(|it| it.0 < version).map(|it| it.1).max();
        let latest = store.latest(key).map_err(failure::unreadable)?.unwrap_or(0);
        for here in older.unwrap_or(0).saturating_add(1)..=latest {
            let found = store.definition(key, here).map_err(failure::unreadable)?;
            let Some(row) = found else { continue };
            let stored = own.map(|_| store.file(row.digest)).transpose();
            let stored = stored.map_err(failure::unreadable)?.flatten();
            let is_own = stored.is_some_and(|it| Some(bpmn::own_file(&it)) == own);
            if is_own || words::is_same_file(row.digest, digest) {
                return Ok(Some(here));
            }
        }
        Ok(None)
    }

    fn add_version(
        &mut self,
        file: &ArrivingFile,
        candidate: &Candidate,
        digest: Digest,
    ) -> Result<u32, Failure> {
        let (key, now) = (&candidate.key, self.deploy.now);
        let stored = self.context.ports.store.latest(key).map_err(failure::unreadable)?;
        let planned = self.mapped(key).map(|it| it.1).max();
        // Only a dry run has versions of earlier requests that are not stored.
        let own = self.deploy.definitions.iter().filter(|it| it.key == *key).map(|it| it.version);
        let latest = if self.is_dry_run { planned } else { own.max() }.max(stored);
        let version = latest.unwrap_or(0).saturating_add(1);
        self.deploy.definitions.push(DefinitionRow {
            key: key.clone(),
            version,
            name: candidate.name.clone(),
            resource: file.name.clone(),
            digest,
            deployed_at: file.deployed_at.unwrap_or(now).min(now),
            version_tag: candidate.version_tag.clone(),
            starts: candidate.starts.clone(),
        });
        Ok(version)
    }

    /// Notes the reason for the instances of a file.
    fn refuse(&mut self, file: &ArrivingFile, failure: Failure) -> FileArrival {
        let (why, findings) = match failure {
            Failure::DefinitionInvalid { findings } => {
                let first = findings.iter().find(|it| !it.is_notice);
                let told = first.map(|it| format!("line {}, {}: {}", it.line, it.rule, it.message));
                (format!("{}, {}", file.name, told.unwrap_or_default()), findings)
            }
            other => (retry::text_of(&other), Vec::new()),
        };
        let refused = |it: &ArrivingDefinition| OldVersion {
            key: it.key.clone(),
            version: Some(it.version),
            here: Err(why.clone()),
            digest: Some(file.digest()),
        };
        let open = file.definitions.iter().filter(|it| self.is_open(it));
        let versions = Vec::from_iter(open.map(refused));
        self.versions.extend(versions.iter().cloned());
        let refusal = Some(told("DEFINITION_INVALID", why));
        FileArrival { versions, refusal, findings, ..FileArrival::default() }
    }

    /// Keeps what new starts of a key do, or says how it changes.
    fn protect(
        &mut self,
        key: &str,
        is_off: Option<bool>,
        arrival: &mut FileArrival,
    ) -> Result<(), Failure> {
        let (store, now) = (self.context.ports.store.as_ref(), self.deploy.now);
        let in_use = store.versions(key, 1).map_err(failure::unreadable)?.pop();
        let new = self.deploy.definitions.iter().rfind(|it| it.key == key).cloned();
        let Some(new) = new else { return Ok(()) };
        let mut tell = |code, message| arrival.notices.push(told(code, message));
        match &in_use {
            Some(old) if words::is_same_file(old.digest, new.digest) => return Ok(()),
            Some(old) if self.mapped(key).all(|it| it.1 != old.version) => {
                let (was, version) = (old.version, new.version.saturating_add(1));
                self.deploy.definitions.push(DefinitionRow {
                    version,
                    deployed_at: now,
                    ..old.clone()
                });
                let message = format!(
                    "{key} version {was} is in use here and stays the newest, as version {version}"
                );
                tell("NEWEST_KEPT", message);
                return Ok(());
            }
            Some(old) => {
                let (was, is) = (old.version, new.version);
                tell("NEWEST_CHANGED", format!("the newest version of {key} is {is}, not {was}"));
            }
            None => {}
        }
        let brings_timers = has_timers(&new) && !in_use.as_ref().is_some_and(has_timers);
        let mut switch = switch::of(store, key).map_err(failure::unreadable)?;
        let is_off = is_off.unwrap_or(brings_timers || switch.is_off());
        if forms::is_process(key) && is_off != switch.is_off() {
            let turn = switch.turn(now);
            self.deploy.files.extend(turn.files);
            self.deploy.definitions.extend(turn.definitions);
        }
        if has_timers(&new) && is_off {
            let message = format!(
                "{key} starts by a timer, so it is switched off; when the old system no longer \
                 starts it, run `quorate definition on {key}`"
            );
            tell("SWITCHED_OFF", message);
        } else if has_timers(&new) {
            tell("START_TIMER_RUNS", format!("{key} starts by a timer, from now on also here"));
        }
        Ok(())
    }
}
