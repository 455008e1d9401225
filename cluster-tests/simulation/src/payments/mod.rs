//! The course of a seed with `--payments`: people take orders through `order.bpmn` during faults, and
//! the third party of the engine's search judges what was paid and told. Then the cluster is restored
//! from a backup out of the time of faults, and all that happens once more.

mod people;
mod audit;
mod backup;

use std::sync::Arc;

use engine::Model;

use self::backup::Backup;
use crate::clients::{self, Client};
use crate::ledger::Kind;
use crate::run::{Cluster, PEOPLE};

const FILE: &[u8] = include_bytes!("order.bpmn");
/// The key of the process that people start.
const ORDER: &str = "order";
/// How long there are faults before the restore, and after it.
const FAULTS_MS: [u64; 2] = [12_000, 6_000];
/// Each works on one job at a time.
const WORKERS: usize = 2;
/// Names under which the report counts.
const REFUNDS: &str = "refunds";
const RESTORES: &str = "restores";
const COPIES: &str = "copies compared";

/// What must happen in every seed, on average.
pub(crate) fn needed() -> Vec<String> {
    let kinds = [Kind::Start, Kind::Decision, Kind::Return, Kind::Job, Kind::Read];
    let others = [REFUNDS, RESTORES, COPIES, "warning: EFFECT_UNDONE", "warning: EFFECT_STAYS"];
    kinds.map(Kind::counted_as).into_iter().chain(others.map(str::to_owned)).collect()
}

pub(crate) fn run(cluster: &mut Cluster) {
    cluster.found();
    // Below level 2 a refund does not name its payment.
    cluster.raise_level();
    cluster.deploy(FILE);
    let model = clients::model(FILE, ORDER);
    for _ in 0..WORKERS {
        cluster.outside.runtime.spawn(Client::new(&cluster.world).tax_office());
    }
    let [before_ms, after_ms] = FAULTS_MS;
    let backup_ms = {
        let mut world = cluster.world.lock();
        world.now_ms + world.within(before_ms / 4..before_ms * 3 / 4)
    };
    let mut backup = None;
    work(cluster, &model, before_ms, |cluster| {
        if backup.is_none() && cluster.world.lock().now_ms >= backup_ms {
            backup = Backup::take(cluster);
        }
    });
    if let Some(backup) = backup.filter(|_| !cluster.world.lock().has_violations()) {
        backup.restore(cluster);
        work(cluster, &model, after_ms, |_| {});
    }
}

/// Lets people work during faults and until all is over, and closes the books.
fn work(cluster: &mut Cluster, model: &Arc<Model>, span_ms: u64, meanwhile: impl FnMut(&Cluster)) {
    let person = || Client::new(&cluster.world).buyer(model.clone());
    let people: Vec<_> = (0..PEOPLE).map(|_| cluster.outside.runtime.spawn(person())).collect();
    cluster.suffer(span_ms, meanwhile);
    let histories = cluster.heal(&people);
    audit::all(&mut cluster.world.lock(), &histories, model);
}
