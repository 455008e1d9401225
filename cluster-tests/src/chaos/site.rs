//! Faults that destroy all nodes while clients work. A new generation is restored from the shipped log.
//!
//! These are the only faults that lose acknowledged commands: those behind the restored moment.

use std::path::PathBuf;

use jiff::Timestamp;

use super::rig::{Rig, Step};
use crate::checker::violation;
use crate::{Settings, rest};

/// Gives a cluster a place for its backups. It takes many, so that faults hit their removal too.
pub(super) fn with_backups(settings: Settings, place: &std::path::Path) -> Settings {
    settings.with("backup", "place", format!("{place:?}")).with("backup", "every_seconds", 20).with(
        "backup",
        "log_every_ms",
        300,
    )
}

/// Restores all that was shipped.
pub(super) async fn lose(rig: &mut Rig) -> Step {
    let promised = ships(rig).await?;
    rig.hold(0..1_000).await;
    restore(rig, promised, None)
}

/// Restores an earlier moment, although later commands were shipped too.
pub(super) async fn rewind(rig: &mut Rig) -> Step {
    let promised = ships(rig).await?;
    rig.hold(0..1_000).await;
    let wanted = Timestamp::now().max(promised);
    rig.serve(15).await?;
    ships(rig).await?;
    restore(rig, promised, Some(wanted))
}

/// Waits until a node says that a restore has all that has happened so far. Returns the time that it names.
async fn ships(rig: &Rig) -> Step<Timestamp> {
    let now = Timestamp::now();
    let of = |node| {
        let all = rest::get(&format!("{}/metrics", rig.cluster.admin(node))).ok()?.text;
        let value =
            all.lines().find_map(|it| it.strip_prefix("quorate_backup_shipped_seconds "))?;
        Timestamp::from_millisecond((value.parse::<f64>().ok()? * 1e3).round() as i64).ok()
    };
    let newest = async || rig.members().into_iter().filter_map(of).find(|it| *it > now);
    rig.until("the log is shipped", newest).await
}

fn restore(rig: &mut Rig, promised: Timestamp, wanted: Option<Timestamp>) -> Step {
    let (archive, members) = (archive(rig), rig.members());
    members.iter().for_each(|node| rig.cluster.kill(*node));
    rig.generation += 1;
    rig.founders.clone_from(&members);
    let mut until = wanted;
    for node in members {
        rig.cluster.wipe(node);
        let mut command = rig.command(node, &rig.cluster.data(node), &["backup", "restore"]);
        let time = until.map_or_else(|| "latest".to_owned(), |it| it.to_string());
        let output = command.arg(&archive).args(["--until", &time]).output().expect("it runs");
        let said = String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned();
        let reached = said.split("--until ").nth(1).filter(|_| output.status.success());
        let reached = reached.and_then(|it| it.split_whitespace().next()?.parse().ok());
        until = Some(reached.ok_or_else(|| violation("restores", format!("node {node}: {said}")))?);
    }
    let reached = until.expect("a cluster has a node");
    if wanted.is_some_and(|wanted| reached > wanted) {
        return Err(violation("restores", format!("it has reached {reached}, not {wanted:?}")));
    }
    // A cut behind which nothing has happened is not written.
    rig.lost_since = Some(reached.max(promised));
    Ok(())
}

/// The folder of the present generation in the place.
fn archive(rig: &Rig) -> PathBuf {
    let own = format!("generation-{}-", rig.generation);
    let mut all = std::fs::read_dir(rig.place.path()).expect("the place is there").flatten();
    let found = all.find(|it| it.file_name().to_string_lossy().starts_with(&own));
    found.expect("the generation has shipped its log").path()
}
