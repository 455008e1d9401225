//! Opens the try that a step needs, or asks an earlier one again.

use super::request::Data;
use super::{record, reservation};
use crate::command::Command;
use crate::ctx::Ctx;
use crate::event::{Dispatch, StartProposed};
use crate::key::LocalId;
use crate::rejection::Rejection;
use crate::step::Terms;

/// A try that a step needs.
pub(crate) struct Question {
    pub(super) dispatch: Dispatch,
    pub(super) data: Data,
    /// The earlier try for the same event.
    pub(super) earlier: Option<(LocalId, Again)>,
}

/// What becomes of an earlier try.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Again {
    /// It keeps its key, and so its request, even if details such as the opinion are others now.
    AsItWas,
    /// It keeps its key if the request is the same.
    IfTheSame,
    /// It is over.
    Never,
}

impl Question {
    /// True if the try `id` has this very request.
    pub(super) fn repeats(&self, ctx: &Ctx<'_>, id: LocalId) -> bool {
        record::is_repeat(ctx, id, &self.dispatch, &self.data)
    }

    /// Opens the try, on the instance as it was before the command.
    pub(crate) fn ask(
        self,
        ctx: &mut Ctx<'_>,
        command: &Command,
        terms: &Terms<'_>,
    ) -> Result<LocalId, Rejection> {
        if let (Command::Start(start), 0) = (command, ctx.state().revision()) {
            let (definition, business_key) = (start.definition.clone(), start.business_key.clone());
            ctx.emit(StartProposed {
                proposal: terms.proposal,
                definition,
                business_key,
                at: ctx.now,
            });
        }
        let id = match self.earlier {
            Some((id, again)) => self.ask_again(ctx, id, again),
            None => record::open(ctx, self.dispatch, self.data),
        };
        record::advance_queues(ctx)?;
        Ok(id)
    }

    fn ask_again(mut self, ctx: &mut Ctx<'_>, id: LocalId, again: Again) -> LocalId {
        let (old, is_same) = (ctx.state().dispatches()[&id].clone(), self.repeats(ctx, id));
        // Without a cancel, only the key of the operation tells the handler what the new try replaces.
        let is_replaced = old.progress.may_have_acted && !old.options.cancel;
        match again {
            Again::AsItWas if !is_same => record::send_again(ctx, id),
            Again::AsItWas | Again::IfTheSame if is_same || is_replaced => {
                record::rewrite(ctx, id, self.dispatch, self.data)
            }
            _ => {
                // What was reserved for other data is given back first. After a block there is nothing
                // to give back, and the attempts at the operation count on.
                self.dispatch.after = reservation::cancel(ctx, &[id], "changed");
                if self.dispatch.after.is_none() {
                    self.dispatch.progress.attempts = old.progress.attempts;
                }
                record::open(ctx, self.dispatch, self.data)
            }
        }
    }
}
