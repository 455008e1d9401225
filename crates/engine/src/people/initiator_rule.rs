//! The rule for a participant who is the initiator.

use bpmn::{Approval, ElementIndex, Mode, OnSelf, ParticipantPart, Threshold};

use super::gaps::{Gap, GapKind};
use super::named_people::{self, Named};
use super::{CantFind, Desk, UnitSpec, leaders, one_unit_each, reasons};
use crate::account::rests::her_values;
use crate::approval::is_approval;
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::{Automatic, IncidentCode};
use crate::key::LocalId;

/// A ratio of 1, in hundredths of a percent.
const WHOLE: usize = 10_000;

/// Applies the rule. If a superior should decide but the initiator has none, the initiator is left
/// out. A superior who has left or is unknown is missing, like any other participant.
pub(super) fn apply(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    mut named: Named,
) -> Result<Named, CantFind> {
    let Some(initiator) = desk.ctx.state().initiator() else { return Ok(named) };
    if rules.on_self == OnSelf::Approve {
        return Ok(named);
    }
    let is_own = |unit: &UnitSpec| unit.person() == Some(initiator);
    for unit in &mut named.units {
        if rules.on_self == OnSelf::Superior && is_only_member(desk, unit, initiator) {
            (unit.users, unit.groups) = (vec![initiator.to_owned()], Vec::new());
        } else if unit.users.len() > 1 || !unit.groups.is_empty() {
            // If several people could act, the initiator is left out.
            unit.users.retain(|user| user != initiator);
        }
    }
    named.units = one_unit_each(desk, &named.units);
    let Some(at) = named.units.iter().position(is_own) else { return Ok(named) };
    let (own, is_skipped) = (named.units[at].clone(), rules.on_self == OnSelf::Skip);
    let mut is_lost = named.left_to_initiator.contains(&own.part);
    let instead = if is_skipped && (is_lost || would_decide_for_others(rules, &named, &own)) {
        Vec::new()
    } else if !is_skipped || needs_superior(desk, rules, &named, initiator) {
        let superior = leaders::instead_of(desk, rules, initiator);
        is_lost =
            superior.users.is_empty() && (is_lost || superior.gaps.iter().any(Gap::forbids_pass));
        named.add_gaps(superior.gaps);
        named.replaced.push((initiator.to_owned(), superior.users.first().cloned()));
        superior.users
    } else if let Some(why) = desk.ctx.why_not_passed(desk.element) {
        // The initiator may not vote in person, and the vote must not get lost.
        let message = format!(
            "onSelf may not approve for {initiator}: {why}; resolve this incident to ask again"
        );
        return Err((IncidentCode::PreEventBlocked, message));
    } else if desk.needs_person() {
        // Somebody has to fill in the missing fields.
        Vec::new()
    } else {
        named.units[at].approved = Some(Automatic::Initiator);
        return Ok(named);
    };
    if instead.is_empty() {
        named.units.remove(at);
    } else {
        named.units[at].users = instead;
    }
    if is_lost { named_people::without(desk, rules, named, (at, &own)) } else { Ok(named) }
}

/// True if `skip` may not speak for her: an approval needs a signature or moves money, the values are not hers, or her
/// superior has refused in her place.
fn needs_superior(desk: &Desk<'_, '_>, rules: &Approval, named: &Named, initiator: &str) -> bool {
    let has_refused = |person: &String| {
        let mut said = desk.ctx.state().decisions().iter();
        let last = said.rfind(|it| it.element == desk.element && it.operator == *person);
        last.is_some_and(|it| !is_approval(it.decision.as_deref()))
            && named.units.iter().all(|it| it.person() != Some(person))
    };
    desk.needs_signature()
        || desk.moves_money()
        || her_values::has_others(desk.ctx, desk.branch, desk.element)
        || (desk.ctx.state().visits(desk.element) > 1
            && leaders::instead_of(desk, rules, initiator).users.iter().any(has_refused))
}

/// True if the rules of a node give the initiator a place that `skip` would count as approved.
pub(crate) fn would_skip(ctx: &Ctx<'_>, branch: LocalId, element: ElementIndex) -> bool {
    let (rules, initiator) = (rules_of(ctx, element), ctx.state().initiator());
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    named_people::units(&desk, rules).is_ok_and(|named| {
        let own = named.units.iter().find(|it| initiator.is_some() && it.person() == initiator);
        own.is_some_and(|own| !would_decide_for_others(rules, &named, own))
    })
}

/// True for a unit of groups in which the directory has nobody but this person.
fn is_only_member(desk: &Desk<'_, '_>, unit: &UnitSpec, person: &str) -> bool {
    let mut members = reasons::members(&desk.directory, &unit.groups).peekable();
    members.peek().is_some()
        && members.all(|it| it == person)
        && unit.users.iter().all(|it| it == person)
}

/// True if the vote of the initiator alone would approve, although the rules mean others too.
fn would_decide_for_others(rules: &Approval, named: &Named, own: &UnitSpec) -> bool {
    let deciding = named.units.iter().filter(|unit| unit.part != ParticipantPart::Assist);
    let others = deciding.filter(|unit| unit.person() != own.person()).count();
    let is_enough = match (own.part, rules.mode) {
        (ParticipantPart::Assist, _) | (ParticipantPart::Voter, Mode::All) => false,
        (ParticipantPart::Lead, _) | (ParticipantPart::Voter, Mode::Any) => true,
        (ParticipantPart::Voter, Mode::Vote { pass_at, .. }) => match pass_at {
            Threshold::Count(count) => count <= 1,
            Threshold::Weight(weight) => weight <= own.weight,
            Threshold::Ratio(ratio) => (ratio as usize).saturating_mul(others + 1) <= WHOLE,
        },
    };
    if others > 0 {
        return is_enough;
    }
    // She may be alone only because somebody is missing.
    own.part != ParticipantPart::Assist
        && (!named.replaced.is_empty() || named.gaps.iter().any(|it| it.kind != GapKind::Settled))
}
