//! Measures how long the prover takes for each template, in a small company and in one of 10,000 people,
//! and for a process of 40 cards in the small one. It needs no server: a server runs the same search on one thread.

#[path = "../../../crates/engine/tests/proofs/fixture.rs"]
mod fixture;

use std::time::Instant;

use self::fixture::{Firm, changes, company, procurement, template};
use crate::{Options, figure};

pub(crate) fn measure(options: &Options) -> Result<(), String> {
    let all = changes();
    let templates = all["templates"].as_object().into_iter().flatten();
    let templates =
        templates.map(|(name, it)| (name.as_str(), template(it, false), &[0, 10_000][..]));
    for (name, files, sizes) in templates.chain([("40_cards", vec![procurement()], &[0][..])]) {
        for &more in sizes {
            let (firm, mut seconds) = (Firm::of(&files, &company(more)), Vec::new());
            for _ in 0..options.runs {
                let began = Instant::now();
                let report = firm.prove();
                seconds.push(began.elapsed().as_secs_f64());
                if let Some(gap) = report.gaps.first() {
                    return Err(format!("the proof of {name} is not finished: {gap:?}"));
                }
            }
            let people = firm.directory.people.len();
            figure::print(&format!("proof_{name}_{people}_people"), &seconds, "s");
        }
    }
    Ok(())
}
