//! A step asks several times what is outdated before it records the next fact. Finding that out is most of its work.

use std::cell::RefCell;

use crate::account::Entry;
use crate::ctx::Ctx;
use crate::key::{LocalId, Millis};

/// All that can change within a step and alter the answer: the revision, the branch, and the two clocks.
type Question = (u64, Option<LocalId>, [Millis; 2]);
type Answered = (Question, Vec<Entry>);

/// The last questions with their answers: one about the whole instance, and one about a branch.
#[derive(Default)]
pub(crate) struct LastFound([RefCell<Option<Answered>>; 2]);

pub(super) fn or_find(
    ctx: &Ctx<'_>,
    to: Option<LocalId>,
    find: impl FnOnce() -> Vec<Entry>,
) -> Vec<Entry> {
    // The answers of Java code hold for one move only.
    if !ctx.answers.is_empty() {
        return find();
    }
    let question = (ctx.state().revision(), to, [ctx.now, ctx.clock]);
    let last = &ctx.outdated.0[usize::from(to.is_some())];
    let found = last.take().filter(|it| it.0 == question).map_or_else(find, |it| it.1);
    last.replace(Some((question, found.clone())));
    found
}
