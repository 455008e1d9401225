//! `quorate storage`: what takes the room, with sizes that people can read.

use serde_json::{Value, json};

use crate::cli::print::{list, table};

pub(super) fn text(reply: &Value) -> String {
    let items = |it: &Value| it.as_array().cloned().unwrap_or_default().into_iter();
    let folders = json!({
        "node": reply["node_id"],
        "state": size(&reply["state_bytes"]),
        "log": size(&reply["log_bytes"]),
        "snapshots": size(&reply["snapshot_bytes"]),
        "free": size(&reply["disk_free_bytes"]),
    });
    let partitions = items(&reply["partitions"]).map(|it| {
        let mut line = json!({"partition": it["partition"], "log": size(&it["log_bytes"])});
        for rows in items(&it["rows"]).filter(|rows| number(&rows["bytes"]) > 0) {
            line[rows["purpose"].as_str().unwrap_or_default()] = size(&rows["bytes"]).into();
        }
        line
    });
    let purposes = items(&reply["partitions"][0]["rows"]);
    let columns: String =
        purposes.map(|it| format!(", {}", it["purpose"].as_str().unwrap_or_default())).collect();
    let definitions = items(&reply["definitions"]).map(|mut it| {
        it["history"] = size(&it["history_bytes"]).into();
        it
    });
    format!(
        "{}\n\n{}\n\n{}{}",
        list(&folders, "node, state, log, snapshots, free"),
        table(&partitions.collect(), &format!("partition, log{columns}")),
        table(&definitions.collect(), "definition_key as definition, instances, history"),
        if reply["truncated"] == true { "\nsmaller definitions are left out" } else { "" }
    )
}

fn number(value: &Value) -> u64 {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).unwrap_or(0)
}

fn size(bytes: &Value) -> String {
    let bytes = number(bytes);
    let units = [(40, "TiB"), (30, "GiB"), (20, "MiB"), (10, "KiB")];
    match units.into_iter().find(|(bits, _)| bytes >> bits > 0) {
        Some((bits, unit)) => format!("{:.1} {unit}", bytes as f64 / (1_u64 << bits) as f64),
        None => format!("{bytes} B"),
    }
}
