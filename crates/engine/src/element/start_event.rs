//! Start event: the beginning of a process or sub-process. The flow passes it at once.

use bpmn::ElementIndex;

use crate::ctx::{Ctx, Move};
use crate::key::LocalId;

pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}
