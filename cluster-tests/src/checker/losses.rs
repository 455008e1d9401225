//! Takes out of the checks what a restore has lost. What remains must be kept, and nothing else.

use std::collections::BTreeSet;
use std::ops::Range;
use std::time::Duration;

use jiff::Timestamp;

use crate::checker::{Done, End};
use crate::history::Line;
use crate::replicas::Replica;
use crate::third_party::Call;

/// The clock of a cluster may differ from that of the test by so much.
const MARGIN: Duration = Duration::from_millis(20);

/// The operations that were sent before each cut, or after its restore. One that was answered only behind a
/// cut may have happened or not.
pub(super) fn kept<'a>(mut done: Vec<Done<'a>>, history: &[Line]) -> Vec<Done<'a>> {
    let margin = MARGIN.as_nanos() as u64;
    for (cut, restored) in history.iter().filter_map(|line| Some((line.lost_since?, line.t))) {
        done.retain(|it| !(cut + margin..restored).contains(&it.invoked_at));
        for operation in &mut done {
            if matches!(operation.end, End::Ok(_, at) if (cut.saturating_sub(margin)..restored).contains(&at))
            {
                operation.end = End::Open;
            }
        }
    }
    done
}

/// The calls that a business keeps in its books, and the instances that they must agree with. An instance is
/// left out if one of its calls came too close to a cut to tell on which side it was.
#[must_use]
pub fn without_losses(
    mut calls: Vec<Call>,
    replica: &Replica,
    losses: &[Range<Timestamp>],
) -> (Vec<Call>, Replica) {
    let at = |call: &Call| Timestamp::from_millisecond(call.at_ms).unwrap_or_default();
    let is_close = |call: &&Call| {
        losses.iter().any(|it| at(call).duration_since(it.start).unsigned_abs() <= MARGIN)
    };
    let unsure = BTreeSet::from_iter(
        calls.iter().filter(is_close).map(|it| it.text("business_id").to_owned()),
    );
    calls.retain(|call| {
        !unsure.contains(call.text("business_id"))
            && !losses.iter().any(|it| it.contains(&at(call)))
    });
    let mut replica = replica.clone();
    replica
        .instances
        .retain(|_, it| it.business_key.as_ref().is_none_or(|key| !unsure.contains(key)));
    (calls, replica)
}
