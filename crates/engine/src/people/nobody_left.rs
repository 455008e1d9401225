//! What happens if a task has nobody who could decide it.

use bpmn::{Approval, ElementKind, OnEmpty, OnSelf, ParticipantPart, Text, Who};

use super::gaps::{self, Gap};
use super::named_people::Named;
use super::{CantFind, Desk, Found, Outright, UnitSpec, leaders};
use crate::data::form;
use crate::event::{Automatic, IncidentCode};
use crate::{ADMIN_GROUP, APPROVE, REJECT};

/// Tries the fallbacks in order if nobody can decide. The last one is an incident. `pass` is left
/// out if somebody who should decide is unknown or has left, and where approving needs a signature.
pub(super) fn fill(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    mut named: Named,
) -> Result<Found, CantFind> {
    let is_open_to_all = |unit: &UnitSpec| unit.is_everybody() && !rules.on_empty.is_empty();
    named.units.retain(|unit| !is_open_to_all(unit));
    let assists = |unit: &UnitSpec| unit.part == ParticipantPart::Assist;
    if named.units.iter().any(|unit| !assists(unit) && !unit.is_vacant(&desk.directory)) {
        return Ok(Found { units: named.units, fallback: named.fallback, ..Found::default() });
    }
    named.units.retain(assists);
    named.add_leavers(&desk.directory);
    let node = &desk.ctx.element(desk.element).id;
    let mut why = why_nobody(desk, rules, &named);
    for fallback in &rules.on_empty {
        if let Some((word, found)) =
            stand_ins(desk, rules, fallback, ParticipantPart::Voter, &mut named)
        {
            named.units.splice(0..0, found);
            return Ok(Found { units: named.units, fallback: Some(word), ..Found::default() });
        }
        match fallback {
            OnEmpty::Users(_) | OnEmpty::Admins | OnEmpty::Superior => {}
            OnEmpty::Pass if named.gaps.iter().any(Gap::forbids_pass) => {
                let gaps = gaps::listed(named.gaps.iter().filter(|gap| gap.forbids_pass()));
                why = format!("{gaps}, and onEmpty does not approve for that reason");
            }
            OnEmpty::Pass if desk.needs_signature() => {
                "onEmpty does not approve where a signature is needed".clone_into(&mut why);
            }
            OnEmpty::Pass if desk.moves_money() => {
                "onEmpty does not say that the money has moved".clone_into(&mut why);
            }
            OnEmpty::Pass if desk.has_lost_refusal() => {
                "onEmpty does not approve what somebody has refused there".clone_into(&mut why);
            }
            OnEmpty::Pass if form::lacks_fields(desk.ctx, desk.branch, desk.element) => {
                let message = format!(
                    "nobody takes part in {node}, whose onEmpty approves it, and a required field is empty; \
                     set it and resolve this incident"
                );
                return Err((IncidentCode::TargetDataMissing, message));
            }
            OnEmpty::Pass => return outright(desk, "pass", APPROVE),
            OnEmpty::Reject => return outright(desk, "reject", REJECT),
            OnEmpty::Incident => break,
        }
    }
    let other = if rules.on_empty.is_empty() { ", or give the node an onEmpty rule" } else { "" };
    let message = format!(
        "nobody takes part in {node}: {why}; mend the directory or the variables and resolve this \
         incident{other}"
    );
    Err((IncidentCode::NoParticipant, message))
}

/// Says who is missing, or else which expressions and resolvers have named nobody who may act.
fn why_nobody(desk: &Desk<'_, '_>, rules: &Approval, named: &Named) -> String {
    let mut texts: Vec<&Text> = Vec::new();
    if let ElementKind::UserTask(task) = &desk.ctx.element(desk.element).kind
        && rules.participants.is_empty()
    {
        texts.extend(task.assignee.iter().chain(&task.candidate_users));
        texts.extend(&task.candidate_groups);
    }
    let mut asked = Vec::new();
    for participant in &rules.participants {
        if let Who::Users(users) = &participant.who {
            texts.extend(users);
        } else if let Who::Resolver(name) = &participant.who {
            asked.push(format!("the resolver {name}"));
        }
    }
    asked.extend(texts.into_iter().filter_map(|text| match text {
        Text::Expression(it) => Some(format!("`{}`", it.source)),
        Text::Literal(_) => None,
    }));
    let why = "its participants are nobody, or may not act";
    if !named.gaps.is_empty() {
        format!("{why} ({})", gaps::listed(&named.gaps))
    } else if asked.is_empty() {
        why.to_owned()
    } else {
        format!("{why} (they come from {})", gaps::joined(asked.iter().map(String::as_str), ", "))
    }
}

/// The units that a fallback brings for a part, with its word. None if it brings nobody. Whom it means and does
/// not find is added to the gaps.
pub(super) fn stand_ins(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    fallback: &OnEmpty,
    part: ParticipantPart,
    named: &mut Named,
) -> Option<(&'static str, Vec<UnitSpec>)> {
    let (word, users) = match fallback {
        OnEmpty::Users(users) => {
            let leavers = users.iter().filter(|user| !desk.directory.is_active(user));
            named.gaps.extend(leavers.map(|user| Gap::left(user)));
            ("users", users.clone())
        }
        OnEmpty::Admins => return Some(("admins", vec![stand_in(Vec::new(), admins(desk))])),
        OnEmpty::Superior => {
            let superior = leaders::superior(desk);
            named.add_gaps(superior.gaps);
            ("superior", superior.users)
        }
        OnEmpty::Pass | OnEmpty::Reject | OnEmpty::Incident => return None,
    };
    let has_place =
        |user: &str| named.units.iter().any(|it| it.part == part && it.person() == Some(user));
    let may = users.into_iter().filter(|user| may_decide(desk, rules, user) && !has_place(user));
    let found: Vec<UnitSpec> = may.map(|user| stand_in(vec![user], Vec::new())).collect();
    (!found.is_empty()).then_some((word, found))
}

fn may_decide(desk: &Desk<'_, '_>, rules: &Approval, user: &str) -> bool {
    let is_own_request = desk.ctx.state().initiator() == Some(user);
    desk.directory.is_active(user) && !(is_own_request && rules.on_self != OnSelf::Approve)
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
    let part = ParticipantPart::Voter;
    UnitSpec { users, groups, weight: 1, part, approved: None, inherits_veto: false }
}

/// The groups whose members may administer the instance.
fn admins(desk: &Desk<'_, '_>) -> Vec<String> {
    let own = &desk.ctx.model.definition().policies.admins;
    let mut groups: Vec<String> = own.iter().cloned().chain([ADMIN_GROUP.to_owned()]).collect();
    groups.sort();
    groups.dedup();
    groups
}
