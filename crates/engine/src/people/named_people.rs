//! Finds the people that a rule names: by name, from the directory, or by their earlier work.

use bpmn::{
    Approval, ElementIndex, ElementKind, Mode, OnEmpty, OnSelf, Participant, ParticipantPart, Text,
    UserTask, Who,
};

use expr::Value;

use super::gaps::{self, Gap, GapKind};
use super::{CantFind, Desk, UnitSpec, earlier_work, leaders, nobody_left, resolver};
use crate::ctx::Ctx;
use crate::data::evaluate::{
    as_name, check_no_guess, name, names, names_in_order, optional, value,
};
use crate::directory::{Belonging, Directory};
use crate::event::IncidentCode;
use crate::key::LocalId;

/// The result of a rule.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Names {
    pub(super) users: Vec<String>,
    pub(super) groups: Vec<String>,
    /// Whom it means and does not find.
    pub(super) gaps: Vec<Gap>,
    pub(super) replaced: Vec<Replaced>,
    /// The users whom it means more than once, as a leader who also decides for one who has left.
    pub(super) again: Vec<String>,
}

/// A leader or a member who does not take part, with the person who decides instead.
pub(super) type Replaced = (String, Option<String>);

impl Names {
    pub(super) fn is_nobody(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }

    fn has(&self, kind: GapKind) -> bool {
        self.gaps.iter().any(|gap| gap.kind == kind)
    }

    /// True if somebody but this person may act. A group that the directory lacks may have members elsewhere.
    fn has_other_than(&self, directory: &Directory, person: Option<&str>) -> bool {
        let is_other = |user: &str| directory.is_active(user) && Some(user) != person;
        self.users.iter().any(|it| is_other(it))
            || self.groups.iter().any(|group| {
                let mut members = directory.members(Belonging::Group, group).peekable();
                members.peek().is_none() || members.any(is_other)
            })
    }

    /// True if somebody is missing, and nobody has taken the place.
    fn is_thinned(&self) -> bool {
        self.gaps.iter().any(|gap| gap.kind != GapKind::Settled)
            || self.replaced.iter().any(|it| it.1.is_none())
    }
}

/// The result of all rules of a task that name people.
#[derive(Debug, Default)]
pub(super) struct Named {
    /// The units, in order. Where everybody counts, a person who has left keeps a unit.
    pub(super) units: Vec<UnitSpec>,
    /// Who is missing.
    pub(super) gaps: Vec<Gap>,
    pub(super) replaced: Vec<Replaced>,
    /// The entry of `onEmpty` that has filled the place of a participant, if one did.
    pub(super) fallback: Option<&'static str>,
    /// The parts in which somebody is missing who would have decided instead of the initiator.
    pub(super) left_to_initiator: Vec<ParticipantPart>,
}

impl Named {
    /// Adds the gaps that are not known yet.
    pub(super) fn add_gaps(&mut self, mut gaps: Vec<Gap>) {
        gaps.retain(|gap| !self.gaps.contains(gap));
        self.gaps.append(&mut gaps);
    }

    /// A group is only smaller without those who have left, but they may be why nobody remains.
    pub(super) fn add_leavers(&mut self, directory: &Directory) {
        if !self.gaps.iter().any(Gap::forbids_pass) {
            let gone = self.replaced.iter().filter(|it| !directory.is_active(&it.0));
            self.add_gaps(gone.map(|it| Gap::left(&it.0)).collect());
        }
    }
}

/// A participant who is not found, and without whom the others do not simply decide.
struct Lack {
    weight: u32,
    part: ParticipantPart,
    /// Index that its units would have.
    at: usize,
    /// True if the task would pass more easily without it.
    is_owed: bool,
}

/// The units of a task by its rules. Empty units are left out.
pub(super) fn units(desk: &Desk<'_, '_>, rules: &Approval) -> Result<Named, CantFind> {
    if rules.participants.is_empty() {
        let ElementKind::UserTask(task) = &desk.ctx.element(desk.element).kind else {
            return Ok(Named::default());
        };
        return candidates(desk, &super::listener::with_named(desk.ctx, desk.branch, task));
    }
    check_choice(desk.ctx, desk.branch, rules)?;
    let all = rules.participants.iter().map(|it| Ok((it, meant(desk, &it.who, it.as_one)?)));
    let mut all = all.collect::<Result<Vec<_>, CantFind>>()?;
    for (participant, found) in &mut all {
        if let Who::Handler(node) = participant.who
            && participant.part != ParticipantPart::Assist
            && rules.mode != Mode::All
        {
            earlier_work::keep_deciders(desk, node, &mut found.users);
        }
    }
    let initiator = desk.ctx.state().initiator().filter(|_| rules.on_self != OnSelf::Approve);
    let has_somebody = |it: &Names| it.has_other_than(&desk.directory, initiator);
    let has_lead = all.iter().any(|it| it.0.part == ParticipantPart::Lead && has_somebody(&it.1));
    let all_count = gaps::counts_everybody(rules) && !has_lead;
    let (mut named, mut lacks, mut lost_lead) = (Named::default(), Vec::new(), None);
    for (participant, mut found) in all {
        let counts = all_count && participant.part == ParticipantPart::Voter;
        if !counts || participant.as_one {
            found.users.retain(|user| desk.directory.is_active(user));
        }
        let (weight, part, at) = (participant.weight, participant.part, named.units.len());
        let unfilled = found.gaps.iter().filter(|gap| gap.is_unfilled()).count();
        let is_gone = found.is_nobody() && (unfilled > 0 || found.has(GapKind::Left));
        let is_amiss = is_gone && (found.has(GapKind::Lost) || found.has(GapKind::Empty));
        let owed = if participant.as_one { usize::from(is_gone) } else { unfilled };
        if counts && owed > 0 {
            lacks.extend((0..owed).map(|_| Lack { weight, part, at, is_owed: true }));
        } else if is_amiss && names_groups_or_users(&participant.who) {
            lacks.push(Lack { weight, part, at, is_owed: false });
        }
        if is_gone && participant.part == ParticipantPart::Lead {
            lost_lead.get_or_insert(Lack { weight, part, at, is_owed: true });
        }
        let is_hers = participant.as_one && !found.is_nobody() && !has_somebody(&found);
        let is_heir = |it: &Replaced| initiator.is_some() && it.1.as_deref() == initiator;
        if (found.is_thinned() && (is_hers || part == ParticipantPart::Lead))
            || found.replaced.iter().any(is_heir)
        {
            named.left_to_initiator.push(part);
        }
        if part == ParticipantPart::Assist && !is_amiss {
            // Nobody owes an opinion.
            found.gaps.iter_mut().for_each(|gap| gap.kind = GapKind::Settled);
            found.replaced.clear();
        }
        named.gaps.append(&mut found.gaps);
        named.replaced.append(&mut found.replaced);
        add(&mut named.units, participant, found);
    }
    if named.units.iter().all(|unit| unit.part != ParticipantPart::Lead) {
        lacks.extend(lost_lead);
    }
    make_up(desk, rules, named, &lacks)
}

/// Fails if a participant would be chosen by the size of a missing value. Files of other engines choose as they do there.
pub(crate) fn check_choice(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rules: &Approval,
) -> Result<(), CantFind> {
    let own = rules.participants.iter().filter(|_| !rules.is_foreign);
    let mut texts = own.flat_map(|it| match &it.who {
        Who::Leader { of, .. } | Who::LeadersUpTo { of, .. } => of.as_slice(),
        other => other.texts(),
    });
    texts.try_for_each(|text| match text {
        Text::Expression(source) => check_no_guess(ctx, branch, source).map_err(failed),
        Text::Literal(_) => Ok(()),
    })
}

/// Goes on without the unit that had an index, whose person can't be found.
pub(super) fn without(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    mut named: Named,
    (at, lost): (usize, &UnitSpec),
) -> Result<Named, CantFind> {
    let UnitSpec { weight, part, .. } = *lost;
    named.add_leavers(&desk.directory);
    let has_lead = named.units.iter().any(|it| it.part == ParticipantPart::Lead);
    let is_owed = match part {
        ParticipantPart::Voter => gaps::counts_everybody(rules) && !has_lead,
        ParticipantPart::Lead => !has_lead,
        ParticipantPart::Assist => false,
    };
    make_up(desk, rules, named, is_owed.then_some(Lack { weight, part, at, is_owed }).as_slice())
}

fn names_groups_or_users(who: &Who) -> bool {
    matches!(who, Who::Users(_)) || names_groups(who)
}

pub(super) fn names_groups(who: &Who) -> bool {
    matches!(who, Who::Groups(_) | Who::Roles(_) | Who::Posts(_) | Who::Departments(_))
}

/// Lets `onEmpty` help where some participants are found and others are not. A fallback takes the
/// place of one who is owed. `pass` says that the others are enough.
fn make_up(
    desk: &Desk<'_, '_>,
    rules: &Approval,
    mut named: Named,
    lacks: &[Lack],
) -> Result<Named, CantFind> {
    if lacks.is_empty() || named.units.iter().all(|unit| unit.is_vacant(&desk.directory)) {
        return Ok(named);
    }
    let mut owed = Vec::from_iter(lacks.iter().filter(|lack| lack.is_owed));
    let is_counted = matches!(rules.mode, Mode::Vote { .. });
    if let Some(lead) = owed.iter().find(|lack| lack.part == ParticipantPart::Lead) {
        owed = vec![lead];
    } else if !is_counted {
        owed.truncate(1);
    }
    for fallback in rules.on_empty.iter().take_while(|it| **it != OnEmpty::Incident) {
        let passes = *fallback == OnEmpty::Pass && !named.gaps.iter().any(Gap::forbids_pass);
        while let Some(&&Lack { weight, part, at, .. }) = owed.last()
            && let Some((word, mut found)) =
                nobody_left::stand_ins(desk, rules, fallback, part, &mut named)
        {
            // Where votes are counted, one place has one vote.
            if is_counted {
                let users = Vec::from_iter(found.iter().flat_map(|it| it.users.clone()));
                found = vec![UnitSpec { users, ..found.swap_remove(0) }];
            }
            named.units.splice(at..at, found.into_iter().map(|it| UnitSpec { weight, part, ..it }));
            named.fallback = Some(word);
            owed.pop();
        }
        if passes || owed.is_empty() {
            return Ok(named);
        } else if *fallback == OnEmpty::Reject {
            break;
        }
    }
    let (count, node) = (lacks.len(), &desk.ctx.element(desk.element).id);
    let verb = if count == 1 { "is" } else { "are" };
    let message = format!(
        "{count} of the participants of {node} {verb} nobody: {}; mend that and resolve this incident, \
         or say in onEmpty who takes their place",
        gaps::listed(named.gaps.iter().filter(|gap| gap.kind != GapKind::Settled))
    );
    Err((IncidentCode::NoParticipant, message))
}

pub(super) fn add(units: &mut Vec<UnitSpec>, participant: &Participant, found: Names) {
    let unit = |users, groups| UnitSpec {
        users,
        groups,
        weight: participant.weight,
        part: participant.part,
        approved: None,
        inherits_veto: false,
    };
    let Names { users, groups, .. } = found;
    if participant.as_one {
        if !users.is_empty() || !groups.is_empty() {
            units.push(unit(users, groups));
        }
        return;
    }
    units.extend(users.into_iter().map(|user| unit(vec![user], Vec::new())));
    units.extend(groups.into_iter().map(|group| unit(Vec::new(), vec![group])));
}

/// The assignee, otherwise the candidates, as one unit. If the file names nobody, the task is open
/// to everybody, and its unit is empty.
fn candidates(desk: &Desk<'_, '_>, task: &UserTask) -> Result<Named, CantFind> {
    let Desk { ctx, branch, .. } = *desk;
    let mut gaps = Vec::new();
    let mut is_there = |user: &String| {
        let is_active = desk.directory.is_active(user);
        gaps.extend((!is_active).then(|| Gap::left(user)));
        is_active
    };
    let assignee = optional(task.assignee.as_ref(), |it| name(ctx, branch, it));
    let assignee = assignee.map_err(failed)?.flatten().filter(&mut is_there);
    let mut unit = UnitSpec {
        users: assignee.into_iter().collect(),
        groups: Vec::new(),
        weight: 1,
        part: ParticipantPart::Voter,
        approved: None,
        inherits_veto: false,
    };
    if unit.users.is_empty() {
        unit.users = names(ctx, branch, &task.candidate_users).map_err(failed)?;
        unit.users.retain(is_there);
        unit.groups = names(ctx, branch, &task.candidate_groups).map_err(failed)?;
        gaps.extend(unset(desk, &task.candidate_users, true)?);
        gaps.extend(unset(desk, &task.candidate_groups, false)?);
    }
    let has_somebody = !unit.is_everybody();
    let units = if has_somebody || !task.names_people() { vec![unit] } else { Vec::new() };
    Ok(Named { units, gaps, ..Named::default() })
}

pub(super) fn failed(message: String) -> CantFind {
    (IncidentCode::ExpressionFailed, message)
}

/// The people that a rule names, each once. This is for copies, and for the people of a deadline. A
/// group that is not in the directory gives nobody.
pub(crate) fn people_of(
    ctx: &Ctx<'_>,
    branch: LocalId,
    who: &Who,
) -> Result<Vec<String>, CantFind> {
    let directory = ctx.library.directory();
    let element = ctx.state().branch(branch).path.last().map(|visit| visit.element);
    let Some(element) = element else { return Ok(Vec::new()) };
    let desk = Desk { ctx, branch, element, directory };
    find(&desk, who, false).map(|found| found.users)
}

/// The leaders above a person, nearest first.
pub(crate) fn leaders_above(ctx: &Ctx<'_>, person: &str) -> Vec<String> {
    let directory = ctx.library.directory();
    directory.leaders_above(person).into_iter().map(str::to_owned).collect()
}

/// Who decides in the place of somebody who has left.
pub(crate) struct Heir {
    pub(crate) user: String,
    /// The reason, as a sentence.
    pub(crate) why: String,
    /// True if the rules mean that person for another vote too.
    pub(crate) is_meant_twice: bool,
}

/// The next leader who may act, for a person who has left and whom the rules mean only as a leader.
pub(crate) fn next_leader(
    ctx: &Ctx<'_>,
    (branch, element): (LocalId, ElementIndex),
    rules: &Approval,
    leaver: &str,
) -> Option<Heir> {
    let desk = Desk { ctx, branch, element, directory: ctx.library.directory() };
    let deciding = rules.participants.iter().filter(|it| it.part != ParticipantPart::Assist);
    let found = |it: &Participant| meant(&desk, &it.who, it.as_one).ok();
    let all = Vec::from_iter(deciding.filter_map(|it| Some((it.as_one, found(it)?))));
    if all.iter().flat_map(|it| &it.1.users).any(|it| it == leaver) {
        return None;
    }
    let alone = all.iter().filter(|(as_one, it)| !as_one || it.users.len() == 1);
    let mut voters = Vec::from_iter(alone.flat_map(|it| it.1.users.iter().chain(&it.1.again)));
    let initiator = ctx.state().initiator().filter(|_| rules.on_self == OnSelf::Superior);
    let initiator = initiator.filter(|her| voters.iter().any(|it| it == her));
    let superior = initiator.map(|it| leaders::instead_of(&desk, rules, it)).unwrap_or_default();
    voters.extend(&superior.users);
    let replaced = rules.participants.iter().filter_map(found).flat_map(|it| it.replaced);
    let mut replaced = replaced.chain(superior.replaced.iter().cloned());
    let user = replaced.find_map(|(left, next)| next.filter(|_| left == leaver))?;
    Some(Heir {
        is_meant_twice: voters.iter().filter(|it| ***it == user).count() > 1,
        why: leaders::next_decides(leaver, &user),
        user,
    })
}

/// Finds the people that a rule names and who may act, each once. A group stays a group if it is one
/// unit, or if the directory has no people.
pub(super) fn find(desk: &Desk<'_, '_>, who: &Who, as_one: bool) -> Result<Names, CantFind> {
    let mut found = meant(desk, who, as_one)?;
    found.users.retain(|user| desk.directory.is_active(user));
    Ok(found)
}

/// Does the same as [`find`], and keeps the people who are named and have left.
pub(super) fn meant(desk: &Desk<'_, '_>, who: &Who, as_one: bool) -> Result<Names, CantFind> {
    let mut found = match who {
        Who::Users(texts) => users(evaluated(desk, texts)?),
        Who::Groups(texts) if as_one => {
            let (mut groups, mut gaps) = (evaluated(desk, texts)?, Vec::new());
            groups.retain(|group| {
                let gap = lacks_members(desk, Belonging::Group, group);
                gap.map(|gap| gaps.push(gap)).is_none()
            });
            let Names { replaced, .. } = members(desk, Belonging::Group, texts)?;
            Names { groups, gaps, replaced, ..Names::default() }
        }
        Who::Groups(texts) => members(desk, Belonging::Group, texts)?,
        Who::Roles(texts) => members(desk, Belonging::Role, texts)?,
        Who::Posts(texts) => members(desk, Belonging::Post, texts)?,
        Who::Departments(texts) => members(desk, Belonging::Department, texts)?,
        Who::LeadersOfDepartments(texts) => leaders::of_departments(desk, texts)?,
        Who::Leader { of, level } => leaders::at_level(desk, of.as_ref(), *level)?,
        Who::LeadersUpTo { of, level, title } => {
            leaders::up_to(desk, of.as_ref(), *level, title.as_deref())?
        }
        Who::DepartmentHeads { level, with_lower } => leaders::heads(desk, *level, *with_lower)?,
        Who::Initiator => {
            let initiator = desk.ctx.state().initiator().map(str::to_owned);
            users_or(Vec::from_iter(initiator), GapKind::Empty, "the instance has no initiator")
        }
        Who::Handler(node) => {
            let handlers = earlier_work::handlers(desk, *node);
            let is_waived =
                node.is_some_and(|it| desk.ctx.state().account().is_passed_over_since(it, 0));
            let kind = if is_waived { GapKind::Lost } else { GapKind::Settled };
            users_or(handlers, kind, "nobody has handled the task of handlerOf")
        }
        Who::Resolver(name) => users(resolver::answer(desk, name)),
    };
    found.gaps.append(&mut unset(desk, who.texts(), matches!(who, Who::Users(_)))?);
    for user in std::mem::take(&mut found.users) {
        let list = if found.users.contains(&user) { &mut found.again } else { &mut found.users };
        list.push(user);
    }
    let leavers = found.users.iter().filter(|user| !desk.directory.is_active(user));
    found.gaps.extend(leavers.map(|user| Gap::left(user)));
    Ok(found)
}

fn users(users: Vec<String>) -> Names {
    Names { users, ..Names::default() }
}

/// These people, or a gap if there are none.
fn users_or(found: Vec<String>, kind: GapKind, words: &str) -> Names {
    let gap = found.is_empty().then(|| Gap::new(kind, words.to_owned()));
    Names { gaps: Vec::from_iter(gap), ..users(found) }
}

pub(super) fn evaluated(desk: &Desk<'_, '_>, texts: &[Text]) -> Result<Vec<String>, CantFind> {
    let mut names = names_in_order(desk.ctx, desk.branch, texts).map_err(failed)?;
    names.retain(|it| !it.is_empty());
    Ok(names)
}

/// The expressions that give null or a blank name. They name somebody who is not found; an empty list
/// names nobody.
fn unset(desk: &Desk<'_, '_>, texts: &[Text], are_people: bool) -> Result<Vec<Gap>, CantFind> {
    let mut gaps = Vec::new();
    for text in texts {
        let Text::Expression(source) = text else { continue };
        let kind = match value(desk.ctx, desk.branch, source).map_err(failed)? {
            Value::Null if are_people => GapKind::Empty,
            Value::Null => GapKind::Blank,
            Value::String(names) if bpmn::split_names(&names).next().is_none() => GapKind::Blank,
            Value::List(names) if names.iter().any(|it| as_name(it).as_deref() == Some("")) => {
                GapKind::Blank
            }
            _ => continue,
        };
        gaps.push(Gap::new(kind, format!("`{}` is not set", source.source)));
    }
    Ok(gaps)
}

/// The members of the named groups, roles, posts or departments who may act. If the directory has no
/// people, the names are used as groups.
fn members(desk: &Desk<'_, '_>, belonging: Belonging, texts: &[Text]) -> Result<Names, CantFind> {
    let of = evaluated(desk, texts)?;
    if desk.directory.is_unknown() {
        return Ok(Names { groups: of, ..Names::default() });
    }
    let members = of.iter().flat_map(|it| desk.directory.members(belonging, it));
    let (members, left): (Vec<_>, Vec<_>) =
        members.map(str::to_owned).partition(|user| desk.directory.is_active(user));
    let gaps = of.iter().filter_map(|it| lacks_members(desk, belonging, it)).collect();
    Ok(Names { gaps, replaced: left.into_iter().map(|it| (it, None)).collect(), ..users(members) })
}

/// The gap of a group in which nobody may act. None if the directory has no people.
fn lacks_members(desk: &Desk<'_, '_>, belonging: Belonging, group: &str) -> Option<Gap> {
    let mut members = desk.directory.members(belonging, group).peekable();
    if desk.directory.is_unknown() {
        return None;
    }
    if members.peek().is_none() {
        if belonging == Belonging::Department && !desk.directory.departments.contains_key(group) {
            return Some(Gap::unknown_department(group));
        }
        // The directory does not remember the groups of people who were removed.
        let had_somebody = desk.ctx.state().decisions().at(desk.element).next().is_some();
        let kind = if (had_somebody && !desk.directory.removed.is_empty())
            || desk.directory.people.is_empty()
        {
            GapKind::Lost
        } else {
            GapKind::Empty
        };
        return Some(Gap::new(kind, format!("{group} has no members")));
    }
    let words = || Gap::new(GapKind::Lost, format!("all members of {group} have left"));
    (!members.any(|user| desk.directory.is_active(user))).then(words)
}
