//! Finds the people for a task. This happens once, when the task opens, and the facts keep the
//! result.
//!
//! The rules are applied in this order: the named people, and who is missing among them; the rule
//! for the initiator; the fallbacks if nobody is left; and earlier approvals that count here too.
//! After that, [`seat`] decides who gets each work item.

mod nobody_left;
mod last_round;
mod initiator_rule;
mod earlier_work;
mod repeated;
mod said_since;
mod resolver;
pub(crate) mod listener;
mod eligibility;
mod skip_rule;
pub(crate) mod starters;
mod named_people;
mod leaders;
mod leavers;
pub(crate) mod gaps;
pub(crate) mod reasons;
pub(crate) mod today;

pub(crate) use earlier_work::is_submission;
pub(crate) use initiator_rule::would_skip;
pub(crate) use last_round::{mean_more_than, mean_others_than};
pub(crate) use leavers::add_places_of_leavers;

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{Approval, ElementIndex, Mode, OnSelf, ParticipantPart, Veto};

use crate::APPROVE;
use crate::approval::{self, vote};
use crate::ctx::Ctx;
use crate::data::form::lacks_fields;
use crate::directory::Directory;
use crate::event::{Automatic, IncidentCode, TaskData, TaskOrigin, VotePart};
use crate::instance::Task;
use crate::key::LocalId;
use crate::model::Model;
use crate::rejection::Rejection;

pub(crate) use eligibility::{Opening, Seat, check_active, has_part};
pub(crate) use named_people::{Heir, check_choice, leaders_above, next_leader, people_of};
pub(crate) use repeated::{guarded_now, keep_guarded};
pub(crate) use resolver::{answered, ask, forget, has_resolver, resolver_in, resolver_of};

/// Why the participants can't be found. The incident says this.
pub(crate) type CantFind = (IncidentCode, String);

/// The result for a task.
#[derive(Debug, Default)]
pub(crate) struct Found {
    /// Units that vote, in order.
    pub(crate) units: Vec<UnitSpec>,
    /// Set if the node is passed without a task.
    pub(crate) automatic: Option<Outright>,
    /// True if the participants name the initiator, who may not decide.
    pub(crate) has_spared_initiator: bool,
    /// The entry of `onEmpty` that has helped, if one was needed.
    pub(crate) fallback: Option<&'static str>,
}

/// A unit of a vote: one person, or several of whom one claims and decides.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct UnitSpec {
    /// The people. A single person without a group has the work item. Otherwise they are
    /// candidates.
    pub(crate) users: Vec<String>,
    /// Candidate groups.
    pub(crate) groups: Vec<String>,
    /// Weight of its vote.
    pub(crate) weight: u32,
    /// Its part in the vote.
    pub(crate) part: ParticipantPart,
    /// Set if it counts as approved without asking its only person.
    pub(crate) approved: Option<Automatic>,
    /// True if its person decides in the place of somebody with a veto.
    pub(crate) inherits_veto: bool,
}

/// How a node is passed without a task.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Outright {
    /// The reason.
    pub(crate) why: Automatic,
    /// The decision that it counts as. None if it was skipped.
    pub(crate) decision: Option<String>,
    /// The person who counts as having decided, if there is one.
    pub(crate) by: Option<String>,
}

impl UnitSpec {
    /// True for a unit without people and groups. Then everybody may act, because the file names
    /// nobody.
    fn is_everybody(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }

    /// True if its only person has left.
    fn is_vacant(&self, directory: &Directory) -> bool {
        self.person().is_some_and(|person| !directory.is_active(person))
    }

    /// The only person of the unit.
    fn person(&self) -> Option<&str> {
        match (&self.users[..], &self.groups[..]) {
            ([only], []) => Some(only),
            _ => None,
        }
    }
}

/// The data that all rules of one task use.
struct Desk<'c, 'a> {
    ctx: &'c Ctx<'a>,
    branch: LocalId,
    element: ElementIndex,
    directory: Arc<Directory>,
}

impl Desk<'_, '_> {
    /// True if no rule may approve in the place of a person.
    fn needs_person(&self) -> bool {
        self.needs_signature() || self.moves_money() || self.must_open()
    }

    fn moves_money(&self) -> bool {
        crate::account::paid_before::moves_money(self.ctx, self.element)
    }

    /// True if the engine has undone a refusal at the node by itself, its person has not answered since, and no
    /// value has a say in who is asked there.
    fn has_lost_refusal(&self) -> bool {
        !approval::lost_refusals::objectors_at(self.ctx, self.element).is_empty()
            && !may_vary(self.ctx.model, self.element)
    }

    /// True if an approval of the node needs a signature.
    fn needs_signature(&self) -> bool {
        crate::account::words::signs_approvals(crate::back::rules_of(self.ctx, self.element))
    }

    /// True if the node may not be passed without a task: a handler forbids it, or a required field
    /// is empty.
    fn must_open(&self) -> bool {
        self.ctx.why_not_passed(self.element).is_some()
            || lacks_fields(self.ctx, self.branch, self.element)
    }
}

/// Why a node that is about to open a task was not passed without one. None if no rule wanted that.
pub(crate) fn why_not_skipped(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
) -> Option<String> {
    if let Some(why) = ctx.why_not_passed(element) {
        return Some(why.clone());
    }
    rules.auto_skip.as_ref()?;
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let why = if desk.must_open() {
        "a required field is empty"
    } else {
        "the next task has no participants"
    };
    skip_rule::is_wanted(&desk, rules)
        .ok()?
        .then(|| Rejection::NeedsHumanChoice(why.to_owned()).with_code())
}

/// Finds the people for a task that a branch is about to open.
pub(crate) fn participants(
    ctx: &Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rules: &Approval,
) -> Result<Found, CantFind> {
    let directory = ctx.library.directory();
    let desk = Desk { ctx, branch, element, directory };
    if skip_rule::skips(&desk, rules)? {
        let skipped = Outright { why: Automatic::Skipped, decision: None, by: None };
        return Ok(Found { automatic: Some(skipped), ..Found::default() });
    }
    let mut named = named_people::units(&desk, rules)?;
    let is_initiator = |user: &String| Some(user.as_str()) == ctx.state().initiator();
    let has_spared_initiator = rules.on_self != OnSelf::Approve
        && named.units.iter().flat_map(|it| &it.users).any(is_initiator);
    named = initiator_rule::apply(&desk, rules, named)?;
    for (_, heir) in named.replaced.iter().filter(|it| vote::has_veto(rules, &it.0)) {
        let own =
            named.units.iter_mut().filter(|it| heir.is_some() && it.person() == heir.as_deref());
        own.for_each(|it| it.inherits_veto = true);
    }
    let mut found = nobody_left::fill(&desk, rules, named)?;
    if found.automatic.is_none() {
        found.units = one_unit_each(&desk, &found.units);
        repeated::apply(&desk, rules, &mut found.units);
        found.automatic = outcome(rules, &found.units);
        if found.automatic.is_some() {
            // Approvals that nobody is asked for pass only a vote that real ones could pass.
            approval::drafted(ctx, element, rules, &TaskData::default(), &found.units)?;
        }
    }
    Ok(Found { has_spared_initiator, ..found })
}

/// True if a task has as many named places of a part as these rules would give it now. Those that an administrator
/// has removed count. That of an initiator who is skipped does not, because nobody decides there.
pub(crate) fn has_all_places(
    ctx: &Ctx<'_>,
    site: (LocalId, ElementIndex),
    rules: &Approval,
    (task, part): (&Task, VotePart),
) -> bool {
    let skipped = ctx.state().initiator().filter(|_| rules.on_self == OnSelf::Skip);
    let counts = |person: Option<&str>| skipped.is_none() || person != skipped;
    let held = task.named_places(part).filter(|it| counts(it.1.person())).count();
    participants(ctx, site.0, site.1, rules).is_ok_and(|found| {
        let meant = found.units.iter().filter(|it| part == it.part.into() && counts(it.person()));
        meant.count() <= held + ctx.state().places_removed_at(site, part)
    })
}

/// Keeps one unit of each person, because nobody votes twice in one task: the first of those in which
/// they have the most say. A unit that they share with others counts if it has a greater part, but
/// not in the place of a veto.
fn one_unit_each(desk: &Desk<'_, '_>, units: &[UnitSpec]) -> Vec<UnitSpec> {
    let say = |unit: &UnitSpec| match unit.part {
        ParticipantPart::Assist => (0, 0),
        ParticipantPart::Voter => (1, unit.weight),
        ParticipantPart::Lead => (2, 0),
    };
    let mut best = BTreeMap::new();
    for (at, unit) in units.iter().enumerate() {
        let kept = best.entry(unit.person()).or_insert(at);
        if say(unit) > say(&units[*kept]) {
            *kept = at;
        }
    }
    let shares = |unit: &UnitSpec, person: &str| {
        let groups = desk.directory.people.get(person).into_iter().flat_map(|it| &it.groups);
        unit.users.iter().any(|it| it == person)
            || groups.into_iter().any(|it| unit.groups.contains(it))
    };
    let rules = crate::back::rules_of(desk.ctx, desk.element);
    let has_veto = |unit: &UnitSpec, person: &str| {
        unit.part != ParticipantPart::Assist
            && (rules.veto == Veto::Everybody
                || unit.inherits_veto
                || vote::has_veto(rules, person))
    };
    let shared = Vec::from_iter(units.iter().filter(|it| it.person().is_none()));
    let is_kept = |(at, unit): &(usize, &UnitSpec)| {
        unit.person().is_none_or(|person| {
            best[&Some(person)] == *at
                && (has_veto(unit, person)
                    || !shared.iter().any(|it| say(it).0 > say(unit).0 && shares(it, person)))
        })
    };
    units.iter().enumerate().filter(is_kept).map(|(_, unit)| unit.clone()).collect()
}

/// The result if nobody has to be asked any more. If one decision is enough, the first earlier
/// approval counts; otherwise all units must have one.
fn outcome(rules: &Approval, units: &[UnitSpec]) -> Option<Outright> {
    let lead = units.iter().any(|unit| unit.part == ParticipantPart::Lead);
    let counts = if lead { ParticipantPart::Lead } else { ParticipantPart::Voter };
    let may_stop = |unit: &UnitSpec| {
        unit.part == ParticipantPart::Assist
            && unit.approved.is_none()
            && (unit.inherits_veto || unit.person().is_some_and(|it| vote::has_veto(rules, it)))
    };
    if lead && !rules.lead_ends_assist && units.iter().any(may_stop) {
        return None;
    }
    let mut deciding = units.iter().filter(|unit| unit.part == counts);
    let standing = if rules.mode == Mode::Any {
        deciding.find(|unit| unit.approved.is_some())?
    } else {
        let last = deciding.clone().next_back()?;
        deciding.all(|unit| unit.approved.is_some()).then_some(last)?
    };
    Some(Outright {
        why: standing.approved.clone()?,
        decision: Some(APPROVE.to_owned()),
        by: standing.person().map(str::to_owned),
    })
}

/// True if a resolver, a listener or a bean may name the people of a node.
pub(crate) fn are_named_by_worker(model: &Model, node: ElementIndex) -> bool {
    has_resolver(crate::approval::rules_at(model, node, &TaskOrigin::Flow))
        || listener::may_name(model, node)
        || model.asks_at(node).any(|it| model.has_bean_call(it))
}

/// True if other values may give a node other people.
pub(crate) fn may_vary(model: &Model, node: ElementIndex) -> bool {
    model.asks_at(node).next().is_some()
        || model.collection_of(node).is_some()
        || are_named_by_worker(model, node)
}
