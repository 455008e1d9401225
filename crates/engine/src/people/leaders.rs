//! Finds leaders. A leader who has left means the next leader.

use bpmn::{Approval, Text};

use super::gaps::{Gap, GapKind};
use super::named_people::{Names, evaluated, failed};
use super::{CantFind, Desk, reasons};
use crate::data::evaluate::{name, optional};
use crate::directory::{Department, Directory};

/// The leader of a person at a level, from 1.
pub(super) fn at_level(
    desk: &Desk<'_, '_>,
    of: Option<&Text>,
    level: u32,
) -> Result<Names, CantFind> {
    let mut found = Names::default();
    let Some(person) = subject(desk, of, &mut found)? else { return Ok(found) };
    let chain = desk.directory.leaders_above(&person);
    match chain.get(levels(level).saturating_sub(1)..).filter(|rest| !rest.is_empty()) {
        Some(rest) => {
            take_first(&desk.directory, rest, &mut found);
            found.gaps.extend(forgotten(&desk.directory, &person, &chain, levels(level)));
        }
        None => found.gaps.push(too_short(&desk.directory, &person, &chain)),
    }
    Ok(found)
}

/// The nearest leaders of a person up to a level. The first leader with the title is the last one.
pub(super) fn up_to(
    desk: &Desk<'_, '_>,
    of: Option<&Text>,
    level: Option<u32>,
    title: Option<&str>,
) -> Result<Names, CantFind> {
    let (directory, mut found) = (&desk.directory, Names::default());
    let Some(person) = subject(desk, of, &mut found)? else { return Ok(found) };
    let chain = directory.leaders_above(&person);
    let has_title = |leader: &&str| {
        let own = directory.people.get(*leader).and_then(|it| it.title.as_deref());
        title.is_some() && own == title
    };
    let to_title = chain.iter().position(has_title).map_or(chain.len(), |at| at + 1);
    let count = level.map_or(usize::MAX, levels).min(to_title);
    for at in 0..count {
        take_first(directory, &chain[at..], &mut found);
    }
    found.gaps.extend(forgotten(directory, &person, &chain, count));
    let end = end_of(directory, &person, &chain);
    let end = chain
        .last()
        .filter(|_| !end.forbids_pass())
        .and_then(|it| below_head(directory, it))
        .unwrap_or(end);
    let is_reached = chain.iter().any(has_title)
        || match level {
            Some(level) => levels(level) <= chain.len(),
            None => title.is_none() && !chain.is_empty() && !end.forbids_pass(),
        };
    let needs_head = !is_reached && (chain.is_empty() || title.is_some());
    let end = if needs_head { too_short(directory, &person, &chain) } else { end };
    if !is_reached && !found.gaps.contains(&end) {
        found.gaps.push(end);
    }
    Ok(found)
}

/// The leader of each of these departments.
pub(super) fn of_departments(desk: &Desk<'_, '_>, texts: &[Text]) -> Result<Names, CantFind> {
    let (directory, mut found) = (&desk.directory, Names::default());
    for department in &evaluated(desk, texts)? {
        let chain = directory.leaders_of_department(department);
        if chain.is_empty() {
            let no_leader = || Gap::new(GapKind::Empty, format!("{department} has no leader"));
            found.gaps.push(unknown_from(directory, department).unwrap_or_else(no_leader));
        }
        take_first(directory, &chain, &mut found);
    }
    Ok(found)
}

/// The leader of the initiator's department at a level, from 1, or those of all levels up to it. A
/// department without a leader has that of the one around it.
pub(super) fn heads(desk: &Desk<'_, '_>, level: u32, with_lower: bool) -> Result<Names, CantFind> {
    let (directory, mut found) = (&desk.directory, Names::default());
    let Some(person) = subject(desk, None, &mut found)? else { return Ok(found) };
    let departments = departments_of(directory, &person);
    let Some(top) = departments.last() else {
        let words = format!("the directory does not know the department of {person}");
        found.gaps.push(Gap::new(GapKind::Lost, words));
        return Ok(found);
    };
    let last = levels(level).clamp(1, departments.len()) - 1;
    let has_head = !heads_of(&departments[last..]).is_empty();
    if let Some(parent) = &top.parent
        && (levels(level) > departments.len() || !has_head)
    {
        found.gaps.extend(unknown_from(directory, parent));
    }
    let first = if with_lower { 0 } else { last };
    for at in first..=last {
        take_first(directory, &heads_of(&departments[at..]), &mut found);
    }
    if !has_head {
        let words = format!("the department of {person} has no leader at level {}", last + 1);
        found.gaps.push(Gap::new(GapKind::Settled, words));
    }
    Ok(found)
}

/// The gap if the directory lacks a department, or one above it.
fn unknown_from(directory: &Directory, department: &str) -> Option<Gap> {
    let top = directory.upward(department).last();
    let next = top.map_or(Some(department), |it| it.parent.as_deref())?;
    (!directory.departments.contains_key(next)).then(|| Gap::unknown_department(next))
}

/// The department of a person and those above it, nearest first.
fn departments_of<'d>(directory: &'d Directory, person: &str) -> Vec<&'d Department> {
    let own = directory.people.get(person).and_then(|it| it.department.as_deref());
    own.into_iter().flat_map(|it| directory.upward(it)).collect()
}

fn heads_of<'d>(departments: &[&'d Department]) -> Vec<&'d str> {
    departments.iter().filter_map(|it| it.leader.as_deref()).collect()
}

/// Who decides in the place of the initiator. yudao, whose rules are the only foreign ones to ask this,
/// means the leader of a department. Without one, it is the initiator's own leader.
pub(super) fn instead_of(desk: &Desk<'_, '_>, rules: &Approval, initiator: &str) -> Names {
    let mut chain = heads_of(&departments_of(&desk.directory, initiator));
    chain.retain(|it| *it != initiator);
    if !rules.is_foreign || chain.is_empty() {
        return superior(desk);
    }
    let mut found = Names::default();
    take_first(&desk.directory, &chain, &mut found);
    found
}

/// The nearest leader of the initiator who may act.
pub(super) fn superior(desk: &Desk<'_, '_>) -> Names {
    at_level(desk, None, 1).expect("no expression is evaluated")
}

/// The person whose leaders are meant. If there is none, `found` gets the gap.
fn subject(
    desk: &Desk<'_, '_>,
    of: Option<&Text>,
    found: &mut Names,
) -> Result<Option<String>, CantFind> {
    let named = optional(of, |it| name(desk.ctx, desk.branch, it)).map_err(failed)?;
    let initiator = desk.ctx.state().initiator().map(str::to_owned);
    let lacks_initiator =
        initiator.is_none() && of.is_some_and(|it| reasons::reads_initiator(desk.ctx.model, it));
    let (person, kind, words) = match named.filter(|it| it.is_some() || !lacks_initiator) {
        Some(named) => (named, GapKind::Empty, "the person whose leader is meant is not set"),
        None => {
            (initiator, GapKind::Lost, "the instance has no initiator whose leader could decide")
        }
    };
    if person.is_none() {
        found.gaps.push(Gap::new(kind, words.to_owned()));
    }
    Ok(person)
}

/// Takes the first leader of a chain who may act.
fn take_first(directory: &Directory, chain: &[&str], found: &mut Names) {
    let Some(meant) = chain.first() else { return };
    let next = chain.iter().find(|leader| directory.is_active(leader));
    found.users.extend(next.map(|it| (*it).to_owned()));
    let left = chain.iter().take_while(|it| Some(*it) != next);
    found.replaced.extend(left.map(|it| ((*it).to_owned(), next.map(|it| (*it).to_owned()))));
    found.gaps.extend(match next {
        Some(next) if next == meant => None,
        Some(next) => Some(Gap::new(GapKind::Settled, next_decides(meant, next))),
        None => Some(Gap::new(GapKind::Lost, format!("{meant} has left, and no leader is above"))),
    });
}

/// The words for a leader who decides in the place of one who has left.
pub(super) fn next_decides(leaver: &str, next: &str) -> String {
    format!("{leaver} has left, so the next leader decides: {next}")
}

/// Why a chain lacks the leader who is meant. Nothing is owed only if it ends at the head of the company.
fn too_short(directory: &Directory, person: &str, chain: &[&str]) -> Gap {
    let (end, last) = (end_of(directory, person, chain), chain.last().copied().unwrap_or(person));
    if end.forbids_pass() || own_leader(directory, last) == Some(last) {
        return end;
    }
    if directory.leader_of(last).is_some() {
        return circle(last);
    }
    other_top(directory, last).map_or(end, |it| {
        wrong_leader(&format!("{last} has no leader, but the head of the company may be {it}"))
    })
}

/// The gap if somebody has no leader, although the directory plainly shows another head of the company.
fn below_head(directory: &Directory, last: &str) -> Option<Gap> {
    if directory.may_be_head(last) || directory.leader_of(last).is_some() {
        return None;
    }
    let tops = Vec::from_iter(directory.departments.values().filter(|it| it.parent.is_none()));
    let of_only_top = tops.first().filter(|_| tops.len() == 1).and_then(|it| it.leader.as_deref());
    let own = directory.people.iter().filter(|it| it.1.leader.as_ref() == Some(it.0));
    let mut heads = of_only_top.into_iter().chain(own.map(|it| it.0.as_str()));
    let head = heads.find(|it| directory.is_active(it) && directory.may_be_head(it))?;
    Some(wrong_leader(&format!("{last} has no leader, but the head of the company is {head}")))
}

fn circle(last: &str) -> Gap {
    wrong_leader(&format!("the leaders above {last} form a circle"))
}

/// The leader who is entered for a person, and does not follow from a department.
fn own_leader<'d>(directory: &'d Directory, person: &str) -> Option<&'d str> {
    directory.people.get(person)?.leader.as_deref()
}

fn wrong_leader(why: &str) -> Gap {
    Gap::new(GapKind::Lost, format!("{why} (enter the right leader; only a head is their own)"))
}

/// The gap if the first `count` leaders of a chain go on above somebody's own leader who was removed. The
/// departments give that one a successor, but do not say who was above.
fn forgotten(directory: &Directory, person: &str, chain: &[&str], count: usize) -> Option<Gap> {
    let led = [person].into_iter().chain(chain.iter().copied());
    let (_, removed) = led.zip(chain).take(count.saturating_sub(1)).find(|(led, leader)| {
        directory.removed.contains_key(**leader) && own_leader(directory, led) == Some(leader)
    })?;
    Some(wrong_leader(&format!("{removed} was removed, so nobody knows the leaders above")))
}

/// Somebody besides this person who leads others and has no leader.
fn other_top<'d>(directory: &'d Directory, person: &str) -> Option<&'d str> {
    let active = directory.people.iter().filter(|it| !it.1.disabled);
    let of_people = active.filter_map(|(id, it)| it.leader.as_deref().filter(|it| it != id));
    let of_departments = directory.departments.values().filter_map(|it| it.leader.as_deref());
    of_departments.chain(of_people).find(|it| {
        *it != person
            && directory.people.get(*it).is_some_and(|it| !it.disabled)
            && directory.leader_of(it).is_none()
    })
}

/// Why a chain of leaders ends. It is complete only if it ends at a person who is there, and not in a circle.
fn end_of(directory: &Directory, person: &str, chain: &[&str]) -> Gap {
    let last = chain.last().copied().unwrap_or(person);
    if !directory.is_active(last) {
        return Gap::new(GapKind::Lost, format!("{last} has left, and no leader is above"));
    }
    let Some(known) = directory.people.get(last) else {
        let words = format!("the directory does not know {last}, nor a leader above");
        return Gap::new(GapKind::Lost, words);
    };
    let has_head = || chain.iter().chain([&person]).any(|it| directory.may_be_head(it));
    if directory.leader_of(last).is_some() && !has_head() {
        return circle(last);
    }
    let of_people = directory.people.iter().filter(|it| it.0 != last).map(|it| &it.1.leader);
    let mut leaders = directory.departments.values().map(|it| &it.leader).chain(of_people);
    let leads = !chain.is_empty() || leaders.any(|it| it.as_deref() == Some(last));
    // Where only people name their leaders, the department of the head is a label.
    let department =
        known.department.as_deref().filter(|_| !leads || !directory.departments.is_empty());
    // The head of the company has no leader, but is one.
    let kind = if leads { GapKind::Settled } else { GapKind::Lost };
    let unknown = department.and_then(|it| unknown_from(directory, it));
    unknown.unwrap_or_else(|| Gap::new(kind, format!("{last} has no leader")))
}

fn levels(level: u32) -> usize {
    usize::try_from(level).unwrap_or(usize::MAX)
}
