//! Says how a request stands to its rules at one place. It changes nothing.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, Mode, OnSelf, RequestRule, RuleKind};
use expr::Value;

use super::force::{self, Binding, Force};
use super::reach::{self, Stake};
use super::refusal_path;
use super::votes::{Cast, Evidence, Refusal};
use crate::account::{Point, can_approve, still_to_come, way};
use crate::back::rules_of;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::directory::Belonging;
use crate::element::compensation;
use crate::element::handler::{self, Phase};
use crate::event::{Capacity, RuleResult, RuleVerdict, RuleWaived};
use crate::instance::kept;
use crate::key::LocalId;
use crate::{folded_name, is_same_name};

/// A place where rules are checked.
#[derive(Clone, Copy)]
pub(super) struct Gate<'a> {
    /// None at the end, where no token is left.
    pub(super) branch: Option<LocalId>,
    pub(super) element: ElementIndex,
    pub(super) payer: Payer<'a>,
}

/// Who would do a step.
#[derive(Clone, Copy)]
pub(super) enum Payer<'a> {
    /// No person, or none that is known yet.
    Nobody,
    /// These people together: the named one, and the one who acts under that name.
    People(&'a [String]),
    /// One of those who have this open task, or may claim it.
    HolderOf(LocalId),
    /// A deadline, in the place of all of them.
    DeadlineOf(LocalId),
    /// The listeners before or after the step.
    Listeners(Phase),
}

/// A result for each rule that is due at a place.
pub(super) fn results(ctx: &Ctx<'_>, force: &Force, gate: Gate<'_>) -> Vec<RuleResult> {
    let least = |of: &Binding| match &of.origin {
        Some(origin) if of.height == 0 => origin.stake_in(ctx, gate.branch),
        Some(origin) => Some(origin.stake),
        None => Some(Stake::Unsaid),
    };
    let is_for_payments = |of: &Binding| least(of) == Some(Stake::Payment);
    let is_due = |of: &Binding| match (gate.branch, gate.payer) {
        _ if least(of).is_none() => false,
        (None, _) => {
            of.height == 0
                && !of.is_dormant
                && !is_for_payments(of)
                && !refusal_path::has_end(ctx, gate.element)
        }
        (Some(branch), Payer::Listeners(phase)) => {
            let listeners = handler::job_types(ctx, gate.element, phase);
            listeners.iter().any(|it| of.pays_by(ctx, branch, it.1))
        }
        (Some(branch), _)
            if reach::sent(&ctx.element(gate.element).kind)
                .iter()
                .any(|it| of.pays_by(ctx, branch, it)) =>
        {
            true
        }
        (Some(_), _) if of.is_dormant => false,
        (Some(branch), _) => match of.stake(ctx, gate.element) {
            Stake::Free => false,
            Stake::Unsaid => {
                of.rule.kind != RuleKind::ApproverDoesNotPay
                    && !is_for_payments(of)
                    && !compensation::is_handler(ctx.state(), branch)
                    && !refusal_path::has_work(ctx, branch, gate.element)
            }
            Stake::Payment => true,
        },
    };
    let due: Vec<(usize, &Binding)> =
        force.bindings.iter().enumerate().filter(|it| is_due(it.1)).collect();
    if due.is_empty() {
        return Vec::new();
    }
    let evidence = Evidence::of(ctx, force, gate.branch);
    let mut found = Vec::new();
    for (index, of) in due {
        let views = force.views(ctx, of, gate.branch);
        let is_in_call = of.height > 0 && views.len() > 1;
        let paid = views
            .last()
            .filter(|_| is_in_call)
            .map(|all| all.iter().map(|it| (it.0.clone(), kept(it.1))).collect());
        let case = Case { ctx, force, gate, evidence: &evidence, of, index, paid };
        found.extend(views.iter().map(|it| case.result(it)));
    }
    found
}

/// One rule at one place.
struct Case<'a> {
    ctx: &'a Ctx<'a>,
    force: &'a Force,
    gate: Gate<'a>,
    evidence: &'a Evidence,
    of: &'a Binding,
    /// Its place among the rules in force.
    index: usize,
    /// The values of a called instance that differ from those of its request. Its work goes out with these.
    paid: Option<Variables>,
}

impl Case<'_> {
    fn result(&self, values: &Variables) -> RuleResult {
        let Self { ctx, of, .. } = *self;
        let mut result = RuleResult {
            rule: of.rule.clone(),
            file: of.file.clone(),
            verdict: RuleVerdict::Unknown,
            values: values.iter().map(|(name, it)| (name.clone(), kept(it))).collect(),
            approvals: Vec::new(),
            offenders: Vec::new(),
        };
        result.verdict = match self.applies(values) {
            None => RuleVerdict::Unknown,
            Some(false) => RuleVerdict::NotApplicable,
            Some(true) if self.is_met(&mut result) => RuleVerdict::Held,
            Some(true) => RuleVerdict::Broken,
        };
        result.values.retain(|name, it| of.condition.shows(name, it));
        if result.verdict.stops() && self.evidence.waivers.iter().any(|it| covers(it, &result)) {
            result.verdict = RuleVerdict::Waived;
        }
        let has_paid = || self.evidence.casts.iter().any(|it| it.approves && it.pays[self.index]);
        let is_over = self.gate.branch.is_none()
            && of.rule.kind.is_about_payments()
            && (of.rule.kind == RuleKind::ApprovalBeforePayment || !has_paid());
        if !is_over || !result.verdict.stops() {
            return result;
        }
        // Nothing is paid any more. What counts is how the request stood when something was.
        let earlier = ctx.state().rule_checks().filter(|it| !it.is_end).flat_map(|it| &it.results);
        let last = earlier.rev().find(|it| it.rule == of.rule && !it.verdict.stops()).cloned();
        last.unwrap_or(RuleResult { verdict: RuleVerdict::NotApplicable, ..result })
    }

    /// The value of the condition. A name that nobody knows may be misspelt, and would make it false in silence.
    fn applies(&self, values: &Variables) -> Option<bool> {
        let Self { ctx, force, of, .. } = *self;
        // In a filter, a name may be an entry of the items.
        let may_filter = values.values().any(|it| matches!(it, Value::List(_)));
        let is_known = |name: &str| match &of.origin {
            _ if may_filter => true,
            Some(origin) => origin.is_known,
            None => force.knows(ctx, self.gate.branch, name),
        };
        let holds_for = |it: &Variables| of.condition.holds(it, force.initiator(ctx), ctx.limits);
        // A result that a script has made of an old value frees no request.
        let holds_anew = || {
            let anew = (of.height == 0).then(|| force::with_scripts_run_again(ctx, values));
            anew.flatten().is_some_and(|it| holds_for(&it) == Some(true))
        };
        let holds = holds_for(values).map(|holds| holds || holds_anew());
        holds.filter(|_| of.condition.lacks(&is_known).is_empty())
    }

    /// Enters the approvals that count and the people who offend.
    fn is_met(&self, result: &mut RuleResult) -> bool {
        let rule = &self.of.rule;
        let mut counting: Vec<&Cast> =
            self.approvals().filter(|it| self.counts(it, &result.values)).collect();
        let is_met = match rule.kind {
            RuleKind::Approval | RuleKind::ApprovalBeforePayment => {
                counting.retain(|it| is_of_its_people(rule, it));
                !counting.is_empty()
            }
            RuleKind::DifferentPeople => {
                let mut seen = BTreeSet::new();
                counting.retain(|it| seen.insert(folded_name(actor(it).trim())));
                counting.len() >= rule.count as usize
            }
            RuleKind::NotInitiator => {
                result.offenders = self.for_the_initiator();
                result.offenders.is_empty()
            }
            RuleKind::ApproverDoesNotPay => {
                result.offenders = self.paying_approvers();
                result.offenders.is_empty()
            }
        };
        counting.retain(|it| !result.offenders.iter().any(|name| is_by(it, name)));
        result.approvals = counting.into_iter().map(|it| it.counted.clone()).collect();
        is_met
    }

    fn approvals(&self) -> impl Iterator<Item = &Cast> {
        let casts = self.evidence.casts.iter();
        casts.filter(|it| it.approves && !it.pays[self.index] && !it.is_of_another_run)
    }

    /// True for an approval of these values, if nobody has refused in the same place since.
    /// Each instance of a process needs approvals of its own for its payments.
    fn counts(&self, approval: &Cast, values: &Variables) -> bool {
        let moment = |it: &Cast| (it.counted.at, it.counted.vote);
        let people = |it: &'_ Cast| {
            [Some(it.counted.by.clone()), it.counted.in_place_of.clone()].into_iter().flatten()
        };
        let takes_it_back = |it: &Cast| {
            !it.approves
                && !it.is_of_another_run
                && people(it).any(|one| people(approval).any(|other| is_same_name(&one, &other)))
                && moment(it) > moment(approval)
        };
        let has_refused = |it: &Refusal| {
            it.people.iter().any(|one| people(approval).any(|other| is_same_name(one, &other)))
                && it.follows(&approval.counted)
        };
        let file = self.of.file.as_ref().filter(|_| self.of.origin.is_none());
        let is_spent = file.is_some_and(|it| approval.spent_in.contains(&it.key));
        let has = |values: &Variables| {
            values.iter().all(|(name, now)| approval.note.values.get(name) == Some(now))
        };
        // A step behind the calls of several items is asked for all of them.
        let is_behind_call = self.of.origin.as_ref().is_some_and(|it| {
            let is_here =
                self.of.height == 0 && approval.counted.instance == self.ctx.state().key();
            it.call.is_of_item
                && approval.note.is_step
                && is_here
                && approval.counted.vote > it.call.at
        });
        !approval.may_be_request
            && !approval.is_unclear
            && !is_spent
            && (is_behind_call || has(values) || self.paid.as_ref().is_some_and(has))
            && !self.evidence.casts.iter().any(takes_it_back)
            && !self.evidence.refusals.iter().any(has_refused)
    }

    fn for_the_initiator(&self) -> Vec<String> {
        let initiators = [self.force.initiator(self.ctx), self.ctx.state().initiator()];
        let is_hers = |it: &&Cast| {
            it.note.for_initiator || initiators.iter().flatten().any(|name| is_by(it, name))
        };
        let is_alone = self.evidence.has_own_skip
            && self.approvals().next().is_none()
            && !self.is_before_people();
        let skipped = initiators[0].filter(|_| is_alone);
        distinct(self.approvals().filter(is_hers).map(actor).chain(skipped))
    }

    /// True at work that is not known to pay, if somebody has to decide behind it.
    fn is_before_people(&self) -> bool {
        let Self { ctx, gate, .. } = *self;
        let (definition, here) = (ctx.model.definition(), Point::Out(gate.element));
        let is_owed = |at: ElementIndex| {
            way::is_decision(ctx.element(at)) && !can_approve(definition, here, Some(at))
        };
        gate.branch.is_some()
            && self.of.stake(ctx, gate.element) != Stake::Payment
            && still_to_come(definition, &[here]).into_iter().any(is_owed)
    }

    /// The approvers who have paid, or would.
    fn paying_approvers(&self) -> Vec<String> {
        let has_approved = |name: &&str| self.approvals().any(|it| is_by(it, name));
        let paid = self.evidence.casts.iter();
        let paid = paid.filter(|it| it.approves && it.pays[self.index] && !it.is_of_another_run);
        let mut payers: Vec<&str> =
            paid.flat_map(|it| [it.counted.by.as_str(), actor(it)]).collect();
        match self.gate.payer {
            Payer::Nobody | Payer::Listeners(_) => {}
            Payer::People(people) => payers.extend(people.iter().map(String::as_str)),
            Payer::HolderOf(task) | Payer::DeadlineOf(task) => {
                let one_is_enough = matches!(self.gate.payer, Payer::HolderOf(_))
                    && rules_of(self.ctx, self.gate.element).mode == Mode::Any;
                let task = self.ctx.state().task(task);
                let items = task.iter().flat_map(|it| it.open_items());
                let all = items.map(|it| self.holders(it.1));
                let (barred, free): (Vec<_>, Vec<_>) =
                    all.partition(|it| !it.is_empty() && it.iter().all(has_approved));
                if free.is_empty() || !one_is_enough {
                    payers.extend(barred.into_iter().flatten());
                }
            }
        }
        distinct(payers.into_iter().filter(has_approved))
    }

    /// Everybody who could decide a work item. None if that is not known.
    fn holders<'s>(&'s self, item: &'s crate::WorkItem) -> Vec<&'s str> {
        let (directory, data) = (&self.force.directory, &item.data);
        if let Some(owner) = item.owner() {
            return vec![owner];
        }
        let mut all: Vec<&str> = data.candidate_users.iter().map(String::as_str).collect();
        for group in &data.candidate_groups {
            let members =
                [Belonging::Group, Belonging::Role].map(|kind| directory.members(kind, group));
            let mut members = members.into_iter().flatten().peekable();
            if members.peek().is_none() {
                return Vec::new();
            }
            all.extend(members);
        }
        let is_spared = rules_of(self.ctx, self.gate.element).on_self != OnSelf::Approve;
        let spared = self.ctx.state().initiator().filter(|_| is_spared);
        all.retain(|it| directory.is_active(it) && Some(*it) != spared);
        all
    }
}

/// The person who has really decided.
fn actor(cast: &Cast) -> &str {
    cast.note.through.as_deref().unwrap_or(&cast.counted.by)
}

fn is_by(cast: &Cast, name: &str) -> bool {
    [&cast.counted.by, actor(cast)].iter().any(|it| is_same_name(it.trim(), name.trim()))
}

fn is_of_its_people(rule: &RequestRule, cast: &Cast) -> bool {
    let fits = |it: &Capacity| {
        rule.roles.iter().any(|role| it.roles.contains(role))
            || rule.groups.iter().any(|group| it.groups.contains(group))
            || rule.people.iter().any(|person| is_same_name(person, &it.user))
    };
    let note = &cast.note;
    note.through.is_none()
        && (fits(&note.by) || (rule.stand_ins && note.in_place_of.iter().any(fits)))
}

fn covers(waiver: &RuleWaived, result: &RuleResult) -> bool {
    let (found, owner) =
        (&waiver.found, |it: &RuleResult| it.file.as_ref().map(|it| it.key.clone()));
    found.rule == result.rule
        && owner(found) == owner(result)
        && found.values == result.values
        && result.offenders.iter().all(|it| found.offenders.contains(it))
}

fn distinct<'a>(names: impl Iterator<Item = &'a str>) -> Vec<String> {
    BTreeSet::from_iter(names).into_iter().map(str::to_owned).collect()
}
