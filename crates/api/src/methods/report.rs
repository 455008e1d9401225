//! `quorate.v1.ReportService`: figures about the work of a definition.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use engine::Key;
use proto::v1;
use raft_store::CardKind;

use super::search::search;
use super::{Answered, Methods};
use crate::{Api, check};
use reads::queries::{CountVersions, GetReport};
use reads::request::{Figures, Hit, Report, VersionCounts};

/// Most instances of a report.
const INSTANCES_MAX: u32 = 5_000;
/// Instances that one query reads. So each query is short, and a caller who leaves ends the work.
const PORTION_INSTANCES: u32 = 250;
/// Most people that a report names.
const PEOPLE_MAX: usize = 10_000;

pub(super) fn methods(to: &mut Methods) {
    to.method(get_report).method(count_instances);
}

async fn get_report(api: Api, request: v1::GetReportRequest) -> Answered<v1::GetReportReply> {
    let v1::GetReportRequest { definition_key, since_ms, before_ms, freshness } = request;
    let definition = check::id("definition_key", definition_key)?;
    let definition_key = Some(definition.clone());
    let filter = v1::Filter { definition_key, since_ms, before_ms, ..Default::default() };
    let mut search = search(CardKind::Instance, Some(filter), None, None)?;
    (search.backwards, search.items_max) = (true, PORTION_INSTANCES);
    let mut report = Report::default();
    for _ in 0..INSTANCES_MAX / PORTION_INSTANCES {
        let (_, page) = api.read_all(search.clone(), freshness.clone()).await?;
        let keys = page.items.into_iter().filter_map(|(_, hit)| match hit {
            Hit::Instance(it) => Some(Key(it.key.cast_unsigned())),
            _ => None,
        });
        let query = GetReport { key: definition.clone(), instances: keys.collect() };
        report = report.and(api.read_all(query, freshness.clone()).await?.1);
        search.behind = page.next;
        if report.capped || page.next.is_none() {
            break;
        }
    }
    report.capped |= search.behind.is_some();
    Ok(reply_of(report))
}

/// Steps stand in the order of the file, and people with the most work come first.
fn reply_of(report: Report) -> v1::GetReportReply {
    let (mut steps, mut people) = (Vec::from_iter(report.steps), Vec::from_iter(report.people));
    steps.sort_by_key(|(_, it)| it.place);
    people.sort_by_key(|(_, it)| Reverse(it.done + it.open));
    v1::GetReportReply {
        instances: report.instances,
        capped: report.capped || people.len() > PEOPLE_MAX,
        steps: steps.into_iter().map(|(id, it)| line(id, it.name, &it.figures)).collect(),
        people: people.into_iter().take(PEOPLE_MAX).map(|(id, it)| line(id, None, &it)).collect(),
    }
}

fn line(id: String, name: Option<String>, figures: &Figures) -> v1::ReportLine {
    let Figures { done, rejected, returned, late, open, overdue, total_ms, longest_ms } = *figures;
    let mean_ms = total_ms.checked_div(done.into()).unwrap_or(0);
    v1::ReportLine { id, name, done, rejected, returned, late, open, overdue, mean_ms, longest_ms }
}

async fn count_instances(
    api: Api,
    request: v1::CountInstancesRequest,
) -> Answered<v1::CountInstancesReply> {
    let v1::CountInstancesRequest { definition_key, freshness, by_node } = request;
    let definition_key = Some(check::id("definition_key", definition_key)?);
    let all = v1::Filter { definition_key, ..Default::default() };
    let running = v1::Filter { state: Some("running".to_owned()), ..all.clone() };
    let running = search(CardKind::Instance, Some(running), None, None)?;
    let query = CountVersions { search: running, by_node };
    let mut counts = api.read_all(query, freshness.clone()).await?.1;
    let mut hanging = VersionCounts::default();
    if by_node {
        let incidents = search(CardKind::Incident, Some(all), None, None)?;
        hanging = api.read_all(CountVersions { search: incidents, by_node }, freshness).await?.1;
    }
    let versions = counts.by_version.into_iter().rev().map(|(version, running)| {
        let (standing, hanging) =
            (counts.by_node.remove(&version), hanging.by_node.remove(&version));
        let nodes = node_counts(&standing.unwrap_or_default(), &hanging.unwrap_or_default());
        v1::VersionCount { version, running, nodes }
    });
    Ok(v1::CountInstancesReply {
        versions: versions.collect(),
        capped: counts.capped || hanging.capped,
    })
}

/// An incident may be at a node without a token, such as a boundary event. Its instance counts there too.
fn node_counts(
    standing: &BTreeMap<String, u32>,
    hanging: &BTreeMap<String, u32>,
) -> Vec<v1::NodeCount> {
    let nodes: BTreeSet<_> = standing.keys().chain(hanging.keys()).collect();
    let line = |node: &String| {
        let [running, hanging] = [standing, hanging].map(|it| it.get(node).copied().unwrap_or(0));
        v1::NodeCount { node: node.clone(), running: running.max(hanging), hanging }
    };
    nodes.into_iter().map(line).collect()
}
