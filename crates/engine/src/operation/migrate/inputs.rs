//! Work that has failed gets the inputs of the new version. Often they are why it is migrated.

use bpmn::Repeat;

use super::waits::{Versions, words};
use crate::ctx::Ctx;
use crate::element::io_mapping;
use crate::{ActivityState, Instance, LocalsSet, Stage};

impl Versions<'_> {
    /// Computes changed inputs anew, for work that has failed or was replaced.
    pub(super) fn renew_inputs(&self, ctx: &mut Ctx<'_>, before: &Instance) -> Result<(), String> {
        for (id, activity) in before.activities().iter() {
            let begins_again = match &activity.state {
                ActivityState::Parked { stage } => *stage == Stage::Working,
                ActivityState::Job(job) if job.attempts_left == 0 => {
                    job.continues.is_none() && job.handler.is_none()
                }
                other => other.host().is_none() && ctx.state().activity(*id).is_none(),
            };
            let Some(element) = self.indexes.element(activity.element) else { continue };
            let (old, new) =
                (self.old.definition().element(activity.element), ctx.element(element));
            if !begins_again || words(&old.extras().inputs) == words(&new.extras().inputs) {
                continue;
            }
            let branch = activity.branch;
            let mut variables = ctx.state().branch(branch).locals.clone();
            for name in old.extras().inputs.iter().filter_map(|it| it.target.first()) {
                if matches!(&old.extras().repeat, Some(Repeat::MultiInstance(it)) if it.element_variable.as_ref() == Some(name))
                {
                    return Err(format!(
                        "an input of {} has replaced the item {name}; mend that run first",
                        old.id
                    ));
                }
                variables.remove(name.as_str());
            }
            ctx.clear_locals(branch);
            if !variables.is_empty() {
                ctx.emit(LocalsSet { branch, variables });
            }
            io_mapping::take_in(ctx, branch, element)
                .map_err(|why| format!("the new inputs of {} fail: {why}", new.id))?;
        }
        Ok(())
    }
}
