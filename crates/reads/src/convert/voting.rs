//! Converts how far the people of a task have come.

use engine::{Voice, Voting};
use proto::v1;

pub fn voting(it: Voting) -> v1::Voting {
    let Voting { mode, sequential, needed, approved, rejected, voices } = it;
    let voices = voices.into_iter().map(voice).collect();
    v1::Voting { mode, sequential, needed, approved, rejected, voices }
}

fn voice(it: Voice) -> v1::Voice {
    let Voice { key, person, candidates, state, weight, is_read, has_veto, unit } = it;
    let (key, substituted_from) = (super::key(key), None);
    v1::Voice { key, person, candidates, state, weight, is_read, has_veto, unit, substituted_from }
}
