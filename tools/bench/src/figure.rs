//! Prints the results: medians to standard output, and all values to standard error.

use std::time::Duration;

/// Prints the median of several measurements, and their range.
pub(crate) fn print(name: &str, values: &[f64], unit: &str) {
    let mut sorted = values.to_vec();
    sorted.sort_by(f64::total_cmp);
    let (Some(low), Some(high)) = (sorted.first(), sorted.last()) else { return };
    let median = sorted[sorted.len() / 2];
    eprintln!("{name}: {} measurements from {low:.3} to {high:.3} {unit}", sorted.len());
    println!("figure {name} {} {unit}", rounded(median));
}

/// Prints a value of two sides that were measured in turns, and the median of the ratios of the second to the first.
pub(crate) fn compare<T>(
    name: &str,
    sides: [&str; 2],
    unit: &str,
    turns: &[[T; 2]],
    value: fn(&T) -> f64,
) {
    for (at, side) in sides.into_iter().enumerate() {
        let values = Vec::from_iter(turns.iter().map(|it| value(&it[at])));
        print(&format!("{name}_{side}"), &values, unit);
    }
    let ratios = Vec::from_iter(turns.iter().map(|it| value(&it[1]) / value(&it[0])));
    print(&format!("{name}_ratio"), &ratios, "times");
}

/// Rounds to four significant digits.
fn rounded(value: f64) -> String {
    match value.abs() {
        0.0..10.0 => format!("{value:.3}"),
        10.0..1_000.0 => format!("{value:.1}"),
        _ => format!("{value:.0}"),
    }
}

/// The latency that `share` of all values stay below, in milliseconds. Sorts the values.
pub(crate) fn quantile_ms(latencies: &mut [Duration], share: f64) -> f64 {
    latencies.sort_unstable();
    let last = latencies.len().saturating_sub(1);
    let at = ((latencies.len() as f64 * share) as usize).min(last);
    latencies.get(at).map_or(0.0, |latency| latency.as_secs_f64() * 1_000.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn quantiles_are_taken_from_sorted_latencies() {
        let mut latencies: Vec<Duration> = (1..=100).rev().map(Duration::from_millis).collect();
        assert_eq!(quantile_ms(&mut latencies, 0.5), 51.0);
        assert_eq!(quantile_ms(&mut latencies, 0.99), 100.0);
        assert_eq!(quantile_ms(&mut [], 0.5), 0.0);
        assert_eq!([rounded(0.1234), rounded(12.34), rounded(1234.5)], ["0.123", "12.3", "1234"]);
    }
}
