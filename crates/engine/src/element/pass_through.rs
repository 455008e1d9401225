//! Undefined and manual tasks: work outside of the engine. The flow passes them at once. They may
//! send copies.

use bpmn::{CopyMoment, ElementIndex};

use crate::approval;
use crate::ctx::{Ctx, Move};
use crate::key::LocalId;

pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    approval::copies_at(ctx, branch, element, CopyMoment::Passed);
    ctx.push(Move::Leave { branch, element });
}
