//! Exclusive gateway: takes the first flow, in the order of its lines, whose condition is true. The
//! decision is kept with the variables that it read.

use bpmn::ElementIndex;

use crate::ctx::{Ctx, Move};
use crate::key::LocalId;

/// The choice is made when the branch leaves the gateway.
pub(super) fn work(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
    ctx.push(Move::Leave { branch, element });
}
