//! Whom the rules of every node mean today, also of nodes that no trial reaches.
//!
//! No rule is stated here. The functions that open a task are asked, in an instance that has only an
//! initiator. What they can't know there is taken out of the rules before.

use bpmn::{Approval, CopyRule, Dedupe, ElementIndex, ElementKind, OnEmpty, Text, UserTask, Who};
use serde::{Deserialize, Serialize};

use super::{Desk, Opening, named_people, participants, reasons};
use crate::approval;
use crate::command::{Command, DefinitionRef, Variables};
use crate::ctx::Ctx;
use crate::event::{IncidentCode, InstanceStarted, TaskData, VariablesSet, VotePart};
use crate::flow::reason::{Reason, ReasonKind};
use crate::instance::Instance;
use crate::key::{Key, Millis, Partition};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::operation::start;

/// Whom the rules of a node mean.
#[derive(Debug, Clone, PartialEq, Default, Serialize, Deserialize)]
pub struct StepPeople {
    /// Node id, or the key of the process for its own copies.
    pub node: String,
    /// Who would get the work. None if it is no user task.
    pub deciders: Option<People>,
    /// Whom each participant names.
    pub participants: Vec<People>,
    /// Whom each copy names.
    pub copies: Vec<People>,
    /// Why the deciders are not simply those whom the participants name.
    pub reasons: Vec<Reason>,
    /// True if a line can read their reject.
    pub is_reject_read: bool,
}

/// The people that a rule means.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct People {
    /// The people who are known, with the members of the groups.
    pub users: Vec<String>,
    /// The groups that the work is offered to.
    pub groups: Vec<String>,
    /// What further people depend on.
    pub depends_on: Option<Unknown>,
    /// Each person who gets the work of an absent one, with that one.
    pub stand_ins: Vec<(String, String)>,
    /// True if the file names nobody, so that everybody may act.
    pub is_everybody: bool,
    /// True if it is certain that nobody is found.
    pub is_nobody: bool,
}

/// What is not known before an instance runs.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Unknown {
    /// The value of a field.
    Form,
    /// Who handles an earlier node, or a variable that is no field.
    EarlierStep,
    /// The answer of a resolver.
    Worker,
    /// Who starts it.
    Initiator,
}

/// An imagined instance that the initiator has just started with an empty form.
pub(crate) fn just_started<'a>(
    model: &'a Model,
    library: &'a dyn Library,
    initiator: Option<&str>,
    now: Millis,
    limits: &'a Limits,
) -> Ctx<'a> {
    let key = Key::instance_of(Partition(0), 1);
    let mut ctx = Ctx::new(model, library, &Instance::unborn(key), now, limits, &Command::Cancel);
    ctx.emit(InstanceStarted {
        key,
        definition: DefinitionRef { key: model.definition().key.as_str().into(), version: 0 },
        business_key: None,
        initiator: initiator.map(str::to_owned),
        parent: None,
        at: now,
    });
    let variables = start::completed(model, initiator, &Variables::new());
    ctx.emit(VariablesSet { region: Instance::ROOT_REGION, variables });
    ctx
}

/// The people of every user task and of all copies, in document order.
#[must_use]
pub fn people_today(
    model: &Model,
    library: &dyn Library,
    initiator: Option<&str>,
    now: Millis,
    limits: &Limits,
) -> Vec<StepPeople> {
    let (file, ctx) = (model.definition(), just_started(model, library, initiator, now, limits));
    let desk = |element| {
        let (branch, directory) = (Instance::ROOT_BRANCH, library.directory());
        Desk { ctx: &ctx, branch, element, directory }
    };
    let mut all = Vec::new();
    for (element, node) in file.indexed() {
        match &node.kind {
            ElementKind::UserTask(task) => all.push(of_task(&desk(element), task)),
            ElementKind::PassThrough { copies } if !copies.is_empty() => {
                all.push(of_copies(&desk(element), &node.id, copies));
            }
            _ => {}
        }
    }
    if !file.policies.copies.is_empty() {
        all.push(of_copies(&desk(ElementIndex(0)), &file.key, &file.policies.copies));
    }
    all
}

fn of_copies(desk: &Desk<'_, '_>, node: &str, copies: &[CopyRule]) -> StepPeople {
    let copies = copies.iter().map(|it| named(desk, &it.to, false)).collect();
    StepPeople { node: node.to_owned(), copies, ..StepPeople::default() }
}

fn of_task(desk: &Desk<'_, '_>, task: &UserTask) -> StepPeople {
    let (ctx, element) = (desk.ctx, desk.element);
    let mut step = of_copies(desk, &ctx.element(element).id, &task.rules().copies);
    step.is_reject_read = ctx.model.is_reject_read(element);
    let opening = Opening { element, task: None, item: None, part: VotePart::Voter };
    for participant in &task.rules().participants {
        let mut people = named(desk, &participant.who, participant.as_one);
        // Candidates get no substitutes.
        let holders = people.users.iter().filter(|_| {
            !participant.as_one || (people.users.len() == 1 && people.groups.is_empty())
        });
        let stand_ins = holders.filter_map(|user| {
            let seat = opening.seat(ctx, user).ok()?;
            let mut all = seat.assignee.into_iter().chain(seat.candidate_users);
            Some((all.find(|it| it != user)?, user.clone()))
        });
        people.stand_ins = stand_ins.collect();
        step.participants.push(people);
    }
    step.deciders = Some(deciders(desk, task, &mut step.reasons));
    step
}

/// Who would get the work of a task that opens now.
fn deciders(desk: &Desk<'_, '_>, task: &UserTask, told: &mut Vec<Reason>) -> People {
    let Desk { ctx, branch, element, .. } = *desk;
    let node = ctx.element(element);
    let mut rules = Approval { auto_skip: None, dedupe: Dedupe::None, ..task.rules().clone() };
    let mut people = People::default();
    let texts = task.assignee.iter().chain(&task.candidate_users).chain(&task.candidate_groups);
    let mut texts = texts.filter(|_| task.rules().participants.is_empty());
    let of_listener = task.is_left_to_listener.then_some(Unknown::Worker);
    if let Some(unknown) = texts.find_map(|it| unknown_in(ctx, it)).or(of_listener) {
        return People { depends_on: Some(unknown), ..people };
    }
    for participant in &mut rules.participants {
        let unknown = keep_known(ctx, &mut participant.who);
        people.depends_on = people.depends_on.or(unknown);
    }
    if people.depends_on.is_some() {
        // Those who are not known yet may be enough, so no fallback counts, and no threshold.
        (rules.on_empty, rules.mode) = (vec![OnEmpty::Reject], bpmn::Mode::Any);
    }
    let drafted = participants(ctx, branch, element, &rules).and_then(|mut found| {
        found.fallback = found.fallback.filter(|_| people.depends_on.is_none());
        told.extend(reasons::of_rules(ctx, node, &rules, &found));
        let draft = || approval::drafted(ctx, element, &rules, &TaskData::default(), &found.units);
        found.automatic.is_none().then(draft).transpose()
    });
    let needs_initiator =
        ctx.state().initiator().is_none() && rules.on_empty.contains(&OnEmpty::Superior);
    match drafted {
        Ok(draft) => {
            for item in draft.iter().flat_map(|it| it.items.values()) {
                told.extend(reasons::of_item(ctx, node, task, item));
                let stand_in = reasons::stand_in(item);
                people.stand_ins.extend(stand_in.map(|(by, of)| (by.to_owned(), of.to_owned())));
                let opening = Opening { element, task: None, item: None, part: VotePart::Voter };
                let mut users = reasons::offered_to(&desk.directory, &item.data);
                users.retain(|it| opening.check(ctx, it).is_ok() && !people.users.contains(it));
                people.users.extend(users);
                people.groups.extend(item.data.candidate_groups.iter().cloned());
                people.is_everybody |= item.data.is_open_to_all();
            }
        }
        Err(_) if people.depends_on.is_some() => {}
        Err(_) if needs_initiator => people.depends_on = Some(Unknown::Initiator),
        Err((IncidentCode::TargetDataMissing, _)) => people.depends_on = Some(Unknown::Form),
        Err((IncidentCode::NoParticipant, message)) => {
            people.is_nobody = true;
            told.push(reasons::of_nobody(ctx, branch, element, &rules, &message));
        }
        Err((code, message)) => {
            people.is_nobody = true;
            told.push(Reason::at(node, ReasonKind::Stopped, &message).with(code.as_str()));
        }
    }
    people
}

/// The people that one rule names.
fn named(desk: &Desk<'_, '_>, who: &Who, as_one: bool) -> People {
    let mut who = who.clone();
    let depends_on = keep_known(desk.ctx, &mut who);
    let found = named_people::find(desk, &who, as_one).unwrap_or_default();
    let is_nobody = depends_on.is_none() && found.is_nobody();
    let (mut users, groups) = (found.users, found.groups);
    users.extend(reasons::members(&desk.directory, &groups));
    People { users, groups, depends_on, is_nobody, ..People::default() }
}

/// Takes out of a rule what is not known before an instance runs, and says what that is.
fn keep_known(ctx: &Ctx<'_>, who: &mut Who) -> Option<Unknown> {
    let unknown = match who {
        Who::Users(texts)
        | Who::Groups(texts)
        | Who::Roles(texts)
        | Who::Posts(texts)
        | Who::Departments(texts)
        | Who::LeadersOfDepartments(texts) => {
            let unknown = texts.iter().find_map(|it| unknown_in(ctx, it));
            texts.retain(|it| unknown_in(ctx, it).is_none());
            return unknown;
        }
        Who::Leader { of: Some(of), .. } | Who::LeadersUpTo { of: Some(of), .. } => {
            unknown_in(ctx, of)?
        }
        Who::Leader { of: None, .. }
        | Who::LeadersUpTo { of: None, .. }
        | Who::DepartmentHeads { .. }
        | Who::Initiator => ctx.state().initiator().is_none().then_some(Unknown::Initiator)?,
        Who::Handler(_) => Unknown::EarlierStep,
        Who::Resolver(_) => Unknown::Worker,
    };
    *who = Who::Users(Vec::new());
    Some(unknown)
}

fn unknown_in(ctx: &Ctx<'_>, text: &Text) -> Option<Unknown> {
    let Text::Expression(source) = text else { return None };
    if ctx.model.has_bean_call(source) {
        return Some(Unknown::Worker);
    }
    // The other names that it may read are guesses at names with a sign in them.
    ctx.model.program(source).names().iter().find_map(|name| {
        if reasons::is_initiator(ctx.model, name) {
            return ctx.state().initiator().is_none().then_some(Unknown::Initiator);
        }
        Some(if ctx.model.field(name).is_some() || ctx.model.is_in_node_form(name) {
            Unknown::Form
        } else {
            Unknown::EarlierStep
        })
    })
}
