//! Finds the people that a rule names: by name, from the directory, or by their earlier work.

use bpmn::{Approval, ElementKind, OnEmpty, Participant, ParticipantPart, Text, UserTask, Who};

use expr::Value;

use super::{CantFind, Desk, UnitSpec, earlier_work, resolver};
use crate::ctx::Ctx;
use crate::data::evaluate::{name, names, names_in_order, optional, value};
use crate::directory::Belonging;
use crate::event::IncidentCode;
use crate::key::LocalId;

/// The result of a rule.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Names {
    pub(super) users: Vec<String>,
    pub(super) groups: Vec<String>,
}

impl Names {
    pub(super) fn is_nobody(&self) -> bool {
        self.users.is_empty() && self.groups.is_empty()
    }
}

/// The units of a task by its rules, without people who may not act. Empty units are left out.
pub(super) fn units(desk: &Desk<'_, '_>, rules: &Approval) -> Result<Vec<UnitSpec>, CantFind> {
    if rules.participants.is_empty() {
        let ElementKind::UserTask(task) = &desk.ctx.element(desk.element).kind else {
            return Ok(Vec::new());
        };
        return candidates(desk, task);
    }
    let (mut units, mut lacking) = (Vec::new(), 0);
    for participant in &rules.participants {
        let found = find(desk, &participant.who, participant.as_one)?;
        lacking += usize::from(found.is_nobody() && names_somebody(desk, &participant.who)?);
        add(&mut units, participant, found);
    }
    let is_said = matches!(rules.on_empty.first(), Some(it) if *it != OnEmpty::Incident);
    if lacking == 0 || units.is_empty() || is_said {
        return Ok(units);
    }
    let node = &desk.ctx.element(desk.element).id;
    let message = format!(
        "{lacking} of the participants of {node} are nobody: a variable that is not set, or a group without \
         members; set or mend it and resolve this incident, or say in onEmpty that the others are enough"
    );
    Err((IncidentCode::NoParticipant, message))
}

/// True for a rule that names somebody, even if nobody is found. An empty list names nobody.
fn names_somebody(desk: &Desk<'_, '_>, who: &Who) -> Result<bool, CantFind> {
    match who {
        Who::Users(texts) => {
            let is_unset = |text: &Text| match text {
                Text::Literal(_) => Ok(false),
                Text::Expression(source) => {
                    value(desk.ctx, desk.branch, source).map(|it| it == Value::Null)
                }
            };
            let unset: Result<Vec<bool>, String> = texts.iter().map(is_unset).collect();
            Ok(unset.map_err(failed)?.contains(&true))
        }
        Who::Groups(texts) | Who::Roles(texts) | Who::Posts(texts) | Who::Departments(texts) => {
            Ok(!evaluated(desk, texts)?.is_empty())
        }
        _ => Ok(false),
    }
}

fn add(units: &mut Vec<UnitSpec>, participant: &Participant, found: Names) {
    let unit = |users, groups| UnitSpec {
        users,
        groups,
        weight: participant.weight,
        part: participant.part,
        approved: None,
    };
    let Names { users, groups } = found;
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
fn candidates(desk: &Desk<'_, '_>, task: &UserTask) -> Result<Vec<UnitSpec>, CantFind> {
    let Desk { ctx, branch, .. } = *desk;
    let assignee = optional(task.assignee.as_ref(), |it| name(ctx, branch, it));
    let assignee = assignee.map_err(failed)?.flatten().filter(|it| desk.directory.is_active(it));
    let mut unit = UnitSpec {
        users: assignee.into_iter().collect(),
        groups: Vec::new(),
        weight: 1,
        part: ParticipantPart::Voter,
        approved: None,
    };
    if unit.users.is_empty() {
        unit.users = names(ctx, branch, &task.candidate_users).map_err(failed)?;
        unit.users.retain(|user| desk.directory.is_active(user));
        unit.groups = names(ctx, branch, &task.candidate_groups).map_err(failed)?;
    }
    let has_somebody = !unit.is_everybody();
    Ok(if has_somebody || !task.names_people() { vec![unit] } else { Vec::new() })
}

fn failed(message: String) -> CantFind {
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

/// Finds the people that a rule names, each once. A group stays a group if it is one unit, or if
/// the directory has no people.
pub(super) fn find(desk: &Desk<'_, '_>, who: &Who, as_one: bool) -> Result<Names, CantFind> {
    let mut found = match who {
        Who::Users(texts) => users(evaluated(desk, texts)?),
        Who::Groups(texts) if as_one => {
            let mut groups = evaluated(desk, texts)?;
            groups.retain(|group| has_members(desk, group));
            Names { groups, users: Vec::new() }
        }
        Who::Groups(texts) => members(desk, Belonging::Group, texts)?,
        Who::Roles(texts) => members(desk, Belonging::Role, texts)?,
        Who::Posts(texts) => members(desk, Belonging::Post, texts)?,
        Who::Departments(texts) => members(desk, Belonging::Department, texts)?,
        Who::LeadersOfDepartments(texts) => {
            let departments = evaluated(desk, texts)?;
            let leaders =
                departments.iter().filter_map(|it| desk.directory.leader_of_department(it));
            users(leaders.map(str::to_owned).collect())
        }
        Who::Leader { of, level } => {
            let above = above(desk, of.as_ref())?;
            let at = usize::try_from(*level).unwrap_or(usize::MAX).saturating_sub(1);
            users(above.into_iter().nth(at).into_iter().collect())
        }
        Who::LeadersUpTo { of, level, title } => {
            let above = above(desk, of.as_ref())?;
            users(up_to(desk, above, *level, title.as_deref()))
        }
        Who::Initiator => {
            users(desk.ctx.state().initiator().map(str::to_owned).into_iter().collect())
        }
        Who::Handler(node) => users(earlier_work::handlers(desk.ctx.state(), desk.branch, *node)),
        Who::Resolver(name) => users(resolver::answer(desk, name)),
    };
    found.users.retain(|user| desk.directory.is_active(user));
    let mut seen = Vec::new();
    found.users.retain(|user| {
        let is_new = !seen.contains(user);
        if is_new {
            seen.push(user.clone());
        }
        is_new
    });
    Ok(found)
}

fn users(users: Vec<String>) -> Names {
    Names { users, groups: Vec::new() }
}

fn evaluated(desk: &Desk<'_, '_>, texts: &[Text]) -> Result<Vec<String>, CantFind> {
    names_in_order(desk.ctx, desk.branch, texts).map_err(failed)
}

/// The members of the named groups, roles, posts or departments. If the directory has no people,
/// the names are used as groups.
fn members(desk: &Desk<'_, '_>, belonging: Belonging, texts: &[Text]) -> Result<Names, CantFind> {
    let of = evaluated(desk, texts)?;
    if desk.directory.is_unknown() {
        return Ok(Names { users: Vec::new(), groups: of });
    }
    let members = of.iter().flat_map(|it| desk.directory.members(belonging, it));
    Ok(users(members.map(str::to_owned).collect()))
}

/// True if a member of a group may act, or if the directory has no people.
fn has_members(desk: &Desk<'_, '_>, group: &str) -> bool {
    let mut members = desk.directory.members(Belonging::Group, group);
    desk.directory.is_unknown() || members.any(|user| desk.directory.is_active(user))
}

/// All leaders above a person, or above the initiator.
fn above(desk: &Desk<'_, '_>, of: Option<&Text>) -> Result<Vec<String>, CantFind> {
    let named = optional(of, |it| name(desk.ctx, desk.branch, it)).map_err(failed)?;
    let initiator = || desk.ctx.state().initiator().map(str::to_owned);
    let person = if of.is_some() { named.flatten() } else { initiator() };
    let leaders = person.as_deref().map(|it| desk.directory.leaders_above(it)).unwrap_or_default();
    Ok(leaders.into_iter().map(str::to_owned).collect())
}

/// The nearest leaders up to a level. The first leader with a given title is the last one.
fn up_to(
    desk: &Desk<'_, '_>,
    above: Vec<String>,
    level: Option<u32>,
    title: Option<&str>,
) -> Vec<String> {
    let levels = level.and_then(|level| usize::try_from(level).ok()).unwrap_or(usize::MAX);
    let mut found = Vec::new();
    for leader in above.into_iter().take(levels) {
        let has_title = title.is_some() && {
            let person = desk.directory.people.get(&leader);
            person.and_then(|person| person.title.as_deref()) == title
        };
        found.push(leader);
        if has_title {
            break;
        }
    }
    found
}
