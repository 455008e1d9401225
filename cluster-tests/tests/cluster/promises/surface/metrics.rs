//! The names, types and labels of the metrics. Values of labels are left out: they depend on the work done.

use super::Lines;

pub(super) fn lines(metrics: &str) -> Lines {
    let mut lines = Lines::new();
    for line in metrics.lines() {
        if let Some((name, kind)) = line.strip_prefix("# TYPE ").and_then(|it| it.split_once(' ')) {
            lines.insert(format!("{name}: {kind}"));
        } else if let Some((name, labels)) = line.split_once('{').filter(|_| !line.starts_with('#'))
        {
            let labels = labels.split("\",").filter_map(|label| label.split_once("=\""));
            lines.extend(labels.map(|(label, _)| format!("{name} has the label {label}")));
        }
    }
    lines
}
