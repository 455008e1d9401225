//! The file lines of an import.

use actors::import::{ArrivingFile, FileArrival, FilesAsk, ImportAsk, OldVersion};
use actors::request::{AnswerBody, Ask};
use proto::v1::{self, ImportState};

use super::import::{Import, Pending, explain, notice, refuse};
use crate::error::{Answered, ApiError};
use crate::{check, reply};
use reads::convert;

/// Most files that are checked and stored together. Other deployments wait meanwhile.
const FILES_MAX: usize = 16;

pub(super) async fn take(
    import: &mut Import,
    mut lines: Pending<'_, ArrivingFile>,
) -> Answered<()> {
    for part in lines.chunks_mut(FILES_MAX) {
        let all = deploy(import, part.iter().map(|it| it.1.clone()).collect()).await;
        match all {
            Ok(all) => part.iter_mut().zip(all).for_each(|(it, arrival)| fill(it.0, arrival)),
            Err(error) if error.is_passing() => return Err(error),
            // The log has refused one of them, and so all.
            Err(_) => {
                for (result, file) in part {
                    alone(import, result, file).await?;
                }
            }
        }
    }
    if import.is_dry_run {
        import.files.extend(lines.into_iter().map(|it| it.1));
    }
    Ok(())
}

async fn alone(
    import: &mut Import,
    result: &mut v1::ImportResult,
    file: &ArrivingFile,
) -> Answered<()> {
    let error = match deploy(import, vec![file.clone()]).await {
        Ok(mut one) => return one.pop().map(|it| fill(result, it)).ok_or_else(reply::mismatch),
        Err(error) => error,
    };
    for definition in &file.definitions {
        let old = OldVersion {
            key: definition.key.clone(),
            version: Some(definition.version),
            here: Err(error.0.message.clone()),
            digest: Some(file.digest()),
        };
        result.versions.push(version(old.clone()));
        import.versions.push(old);
    }
    refuse(result, error)
}

async fn deploy(import: &mut Import, files: Vec<ArrivingFile>) -> Answered<Vec<FileArrival>> {
    let asked = FilesAsk { files, versions: import.versions.clone(), dry_run: import.is_dry_run };
    let (_, body) = import.api.ask(Ask::Import(ImportAsk::Files(asked))).await?;
    let AnswerBody::Files(all) = body else { return Err(reply::mismatch()) };
    import.versions.extend(all.iter().flat_map(|it| it.versions.iter().cloned()));
    Ok(all)
}

fn fill(result: &mut v1::ImportResult, arrival: FileArrival) {
    let FileArrival { versions, is_new, refusal, findings, notices } = arrival;
    result.versions = versions.into_iter().map(version).collect();
    result.findings = findings.into_iter().map(convert::finding).collect();
    result.notices = notices.into_iter().map(notice).collect();
    match refusal {
        Some(why) => explain(result, ImportState::Refused, why),
        None if is_new => result.set_state(ImportState::Imported),
        None => result.set_state(ImportState::Unchanged),
    }
}

fn version(it: OldVersion) -> v1::ImportedVersion {
    v1::ImportedVersion {
        key: it.key,
        version: it.version,
        version_here: it.here.as_ref().ok().copied(),
        digest: it.digest.map(|it| it.to_string()),
        problem: it.here.err(),
    }
}

pub(super) fn old_version(it: v1::ImportedVersion) -> Answered<OldVersion> {
    let unreadable = |_| ApiError::invalid("versions.digest is not as a result has given it");
    Ok(OldVersion {
        key: check::text("versions.key", it.key)?,
        version: it.version,
        here: it.version_here.ok_or(it.problem.unwrap_or_default()),
        digest: it.digest.map(|it| it.parse().map_err(unreadable)).transpose()?,
    })
}
