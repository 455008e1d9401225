//! Sets variables of a running instance.

use super::{activity_of, check_entered, check_version};
use crate::command::SetVariables;
use crate::ctx::Ctx;
use crate::data::data_object::Place;
use crate::event::LocalsSet;
use crate::instance::Holder;
use crate::rejection::Rejection;

pub(crate) fn set(ctx: &mut Ctx<'_>, command: &SetVariables) -> Result<(), Rejection> {
    let SetVariables { activity, local, variables, expected_version } = command;
    check_version(ctx, *expected_version)?;
    let place = match activity {
        None => Place::PROCESS,
        Some(id) => {
            let activity = ctx
                .state()
                .activity(activity_of(ctx, *id))
                .ok_or(Rejection::ActivityNotOpen(*id))?;
            match activity.state.region() {
                Some(region) if *local => Place::Scope(region),
                None if *local => Place::Own(activity.branch),
                _ => Place::Seen(activity.branch),
            }
        }
    };
    check_entered(ctx, place, variables)?;
    let variables = variables.clone();
    match place {
        Place::Scope(region) => ctx.write(None, Holder::Region(region), variables),
        Place::Own(branch) => ctx.emit(LocalsSet { branch, variables }),
        Place::Seen(branch) => ctx.set_variables(branch, &variables),
        Place::Around(branch) => ctx.set_variables_around(branch, &variables),
    }
    Ok(())
}
