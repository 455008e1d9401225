//! The rule for a participant who is the initiator.

use bpmn::OnSelf;

use super::{CantFind, Desk, UnitSpec};
use crate::event::{Automatic, IncidentCode};

/// Applies the rule. If a superior should decide but the initiator has none, the initiator is left
/// out. If nobody else takes part, the rules for an empty task follow.
pub(super) fn apply(
    desk: &Desk<'_, '_>,
    on_self: OnSelf,
    units: &mut Vec<UnitSpec>,
) -> Result<(), CantFind> {
    let Some(initiator) = desk.ctx.state().initiator() else { return Ok(()) };
    if on_self == OnSelf::Approve {
        return Ok(());
    }
    // The initiator may not vote in person, and the vote must not get lost.
    let is_skipped =
        on_self == OnSelf::Skip && units.iter().any(|it| it.person() == Some(initiator));
    if let Some(why) = desk.ctx.why_not_passed(desk.element).filter(|_| is_skipped) {
        let message = format!(
            "onSelf may not approve for {initiator}: {why}; resolve this incident to ask again"
        );
        return Err((IncidentCode::PreEventBlocked, message));
    }
    let lacks = desk.needs_person();
    units.retain_mut(|unit| {
        // This comes before anybody is removed, because a unit that becomes empty is not open to
        // everybody.
        if unit.is_everybody() {
            return true;
        }
        if unit.person() != Some(initiator) {
            leave_to_others(unit, initiator);
        } else {
            match on_self {
                OnSelf::Approve => {}
                // Somebody has to fill in the missing fields.
                OnSelf::Skip if lacks => unit.users.clear(),
                OnSelf::Skip => unit.approved = Some(Automatic::Initiator),
                OnSelf::Superior => unit.users = superior(desk, initiator).into_iter().collect(),
            }
        }
        !unit.is_everybody()
    });
    Ok(())
}

/// If several people could act, the initiator is left out.
fn leave_to_others(unit: &mut UnitSpec, initiator: &str) {
    if unit.users.len() > 1 || !unit.groups.is_empty() {
        unit.users.retain(|user| user != initiator);
    }
}

/// The nearest leader of a person who may act.
pub(super) fn superior(desk: &Desk<'_, '_>, user: &str) -> Option<String> {
    let above = desk.directory.leaders_above(user);
    above.into_iter().find(|leader| desk.directory.is_active(leader)).map(str::to_owned)
}
