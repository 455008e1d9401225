//! What happens if a task has nobody who could decide it.

use bpmn::{Approval, OnEmpty, OnSelf, ParticipantPart};

use super::{CantFind, Desk, Found, Outright, UnitSpec, initiator_rule};
use crate::data::form;
use crate::event::{Automatic, IncidentCode};
use crate::{ADMIN_GROUP, APPROVE, REJECT};

/// Tries the fallbacks in order if nobody can decide. The last one is an incident.
pub(super) fn fill(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    mut units: Vec<UnitSpec>,
) -> Result<Found, CantFind> {
    let is_open_to_all = |unit: &UnitSpec| unit.is_everybody() && !rules.on_empty.is_empty();
    units.retain(|unit| !is_open_to_all(unit));
    if units.iter().any(|unit| unit.part != ParticipantPart::Assist) {
        return Ok(Found { units, ..Found::default() });
    }
    for fallback in &rules.on_empty {
        let (word, found): (_, Vec<UnitSpec>) = match fallback {
            OnEmpty::Users(users) => {
                let may = users.iter().filter(|user| may_decide(desk, rules, &units, user));
                ("users", may.map(|user| stand_in(vec![user.clone()], Vec::new())).collect())
            }
            OnEmpty::Admins => ("admins", vec![stand_in(Vec::new(), admins(desk))]),
            OnEmpty::Superior => {
                let initiator = desk.ctx.state().initiator();
                let superior = initiator.and_then(|it| initiator_rule::superior(desk, it));
                let superior = superior.filter(|it| may_decide(desk, rules, &units, it));
                ("superior", Vec::from_iter(superior.map(|user| stand_in(vec![user], Vec::new()))))
            }
            OnEmpty::Pass if form::lacks_fields(desk.ctx, desk.branch, desk.element) => {
                let node = &desk.ctx.element(desk.element).id;
                let message = format!(
                    "nobody takes part in {node}, whose onEmpty approves it, and a required field is empty; \
                     set it and resolve this incident"
                );
                return Err((IncidentCode::TargetDataMissing, message));
            }
            OnEmpty::Pass => return outright(desk, "pass", APPROVE),
            OnEmpty::Reject => return outright(desk, "reject", REJECT),
            OnEmpty::Incident => break,
        };
        if !found.is_empty() {
            units.splice(0..0, found);
            return Ok(Found { units, fallback: Some(word), ..Found::default() });
        }
    }
    let node = &desk.ctx.element(desk.element).id;
    let message = format!(
        "nobody takes part in {node}: its participants are nobody, or may not act; mend the \
         directory or the variables and resolve this incident, or give the node an onEmpty rule"
    );
    Err((IncidentCode::NoParticipant, message))
}

/// True for a person who may decide and is not an assistant already.
fn may_decide(desk: &Desk<'_, '_>, rules: &Approval, units: &[UnitSpec], user: &str) -> bool {
    let is_own_request = desk.ctx.state().initiator() == Some(user);
    desk.directory.is_active(user)
        && !(is_own_request && rules.on_self != OnSelf::Approve)
        && units.iter().all(|unit| unit.person() != Some(user))
}

fn outright(desk: &Desk<'_, '_>, word: &'static str, decision: &str) -> Result<Found, CantFind> {
    if let Some(why) = desk.ctx.why_not_passed(desk.element) {
        let message = format!(
            "nobody takes part, and onEmpty may not decide: {why}; resolve this incident to ask again"
        );
        return Err((IncidentCode::PreEventBlocked, message));
    }
    let decision = Some(decision.to_owned());
    let automatic = Some(Outright { why: Automatic::Nobody, decision, by: None });
    Ok(Found { automatic, fallback: Some(word), ..Found::default() })
}

fn stand_in(users: Vec<String>, groups: Vec<String>) -> UnitSpec {
    UnitSpec { users, groups, weight: 1, part: ParticipantPart::Voter, approved: None }
}

/// The groups whose members may administer the instance.
fn admins(desk: &Desk<'_, '_>) -> Vec<String> {
    let own = &desk.ctx.model.definition().policies.admins;
    let mut groups: Vec<String> = own.iter().cloned().chain([ADMIN_GROUP.to_owned()]).collect();
    groups.sort();
    groups.dedup();
    groups
}
