//! Who has approved what in a family of instances, and in which capacity.
//!
//! Only a decision that a person has made, and that still stands, is found here. A skip, the pass of a deadline
//! and the move of an administrator leave none.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Text};
use expr::Value;

use super::force::{Force, of_process};
use super::reach::Stake;
use crate::account::objections::{self, Called, Refused};
use crate::account::weight::Weight;
use crate::account::{self, beside, called, choices, rests, weight, words};
use crate::approval::lost_refusals::refuses;
use crate::back::{Spot, rules_of};
use crate::command::{Operator, Variables};
use crate::ctx::Ctx;
use crate::data::evaluate::INITIATOR;
use crate::directory::Directory;
use crate::event::{Automatic, Capacity, CountedVote, Done, RuleWaived, VoteNoted, VotePart};
use crate::instance::{Carried, Instance, ItemState, Measure, Task, Transition, kept};
use crate::key::{Key, LocalId, Millis};
use crate::{RETURN, approval, is_same_name, people};

/// A decision that stands, with what was true when it was made.
pub(super) struct Cast {
    pub(super) counted: CountedVote,
    pub(super) note: VoteNoted,
    /// False for a refusal, and for a word that holds the request back.
    pub(super) approves: bool,
    /// True for a word with a way of its own, such as `abstain`, and for no word right after one's own refusal.
    /// Nobody knows if it means yes.
    pub(super) is_unclear: bool,
    /// True if the initiator has made it in the first task, where it may be no more than her request.
    pub(super) may_be_request: bool,
    /// For each rule in force: true if it was made at a step that pays.
    pub(super) pays: Vec<bool>,
    /// True if it is of another run of a repeated activity than the place that is checked.
    pub(super) is_of_another_run: bool,
    /// The processes of its instance and of those between, if that has ended and its work has gone out under rules.
    pub(super) spent_in: Vec<Arc<str>>,
}

impl Cast {
    /// True for an approval in a task or call that would be asked again, if the lines still led there.
    fn is_void_at(&self, ctx: &Ctx<'_>, spot: Spot) -> bool {
        self.approves && !self.pays.contains(&true) && choices::is_outdated_and_left_out(ctx, spot)
    }
}

/// The time and the revision of a decision.
type Moment = (Millis, u64);

/// Who has refused when.
pub(super) struct Refusal {
    pub(super) people: Vec<String>,
    moment: Moment,
    /// The called instance, if its call is undone. The revision is then that of its caller.
    undone_call: Option<Key>,
}

impl Refusal {
    pub(super) fn follows(&self, vote: &CountedVote) -> bool {
        let is_of_later_call = self.undone_call.is_some_and(|it| vote.instance > it);
        self.moment > (vote.at, if is_of_later_call { u64::MAX } else { vote.vote })
    }
}

/// The decisions and waivers of a family that still hold.
#[derive(Default)]
pub(super) struct Evidence {
    pub(super) casts: Vec<Cast>,
    pub(super) waivers: Vec<Arc<RuleWaived>>,
    /// The refusals outside of runs and without a retract, even if others have decided the node since.
    pub(super) refusals: Vec<Refusal>,
    /// True if `onSelf` has counted a place of the initiator as approved.
    pub(super) has_own_skip: bool,
}

impl Evidence {
    /// Reads the instance, its callers, and all that these have called.
    pub(super) fn of(ctx: &Ctx<'_>, force: &Force, branch: Option<LocalId>) -> Self {
        let mut found = Self::default();
        found.add(ctx, force, (branch, false), None);
        let mut below = ctx.state();
        for (_, caller) in &force.callers {
            let call = below.parent().and_then(|it| caller.activity(it.call)).map(|it| it.branch);
            let read = |there: &Ctx<'_>| found.add(there, force, (call, false), Some(below.key()));
            called::inside(ctx, caller.key(), read);
            below = caller;
        }
        found
    }

    /// Adds an instance as a branch of it sees it, and those that it has called, but for one that was read already.
    fn add(
        &mut self,
        ctx: &Ctx<'_>,
        force: &Force,
        (from, is_apart): (Option<LocalId>, bool),
        read: Option<Key>,
    ) {
        let state = ctx.state();
        let is_apart = |it| is_apart || from.is_some_and(|from| state.is_of_another_run(it, from));
        // A no beside the flow, as at a reminder, stops nothing. So a yes there approves nothing in the flow.
        let place = from.and_then(|it| state.branch(it).path.last());
        let is_for_flow = place.is_none_or(|it| ctx.model.is_main(it.element));
        let cast = |branch, task, vote: &Transition| {
            let is_beside = is_for_flow && !ctx.model.is_main(vote.element);
            cast(ctx, force, branch, task, vote)
                .filter(|it| !is_beside || !it.approves || it.pays.contains(&true))
        };
        for spot in account::current(ctx.model.definition(), state, None) {
            let visit = spot.visit(state);
            let task = visit.done.as_ref().and_then(|it| it.vote.as_deref());
            let casts = visit.decided.iter().filter_map(|it| cast(spot.branch, task, it));
            let casts = casts.filter(|it| !it.is_void_at(ctx, spot));
            self.casts
                .extend(casts.map(|it| Cast { is_of_another_run: is_apart(spot.branch), ..it }));
            self.has_own_skip |=
                !is_apart(spot.branch) && visit.done.as_deref().is_some_and(is_own_skip);
        }
        for (id, open) in state.activities().having(Measure::Tasks) {
            let votes = state.votes_of(*id);
            let casts = votes.iter().filter_map(|it| cast(open.branch, state.task(*id), it));
            self.casts
                .extend(casts.map(|it| Cast { is_of_another_run: is_apart(open.branch), ..it }));
        }
        let standing = called::instances(ctx);
        if !is_apart(Instance::ROOT_BRANCH) {
            self.add_refusals(ctx, |child| standing.iter().all(|it| it.0 != child));
        }
        let is_unchanged = |(name, then): (&Arc<str>, &Value)| {
            of_process(state, name).map_or(Value::Null, kept) == *then
        };
        let waivers = state.account().rules().into_iter().flat_map(|it| &it.waivers);
        self.waivers.extend(waivers.filter(|it| it.data.iter().all(is_unchanged)).cloned());
        for (child, call) in standing.into_iter().filter(|it| Some(it.0) != read) {
            called::inside(ctx, child, |there| {
                let (own, known) = (there.state(), self.casts.len());
                self.add(there, force, (None, is_apart(call.branch)), None);
                let casts = self.casts.split_off(known).into_iter();
                self.casts.extend(casts.filter(|it| !it.is_void_at(ctx, call)));
                if own.outcome().is_some() && own.rule_checks().any(|it| !it.is_end) {
                    let key = &own.definition().key;
                    self.casts[known..].iter_mut().for_each(|it| it.spent_in.push(key.clone()));
                }
            });
        }
    }

    /// Adds the refusals of an instance, and those in its calls that are undone.
    fn add_refusals(&mut self, ctx: &Ctx<'_>, is_undone: impl Fn(Key) -> bool) {
        let mut add = |refused: Refused, call: Option<&Called>| {
            let moment = (refused.at, call.map_or(refused.revision, |it| it.at));
            let (people, undone_call) = (refused.people, call.map(|it| it.child));
            self.refusals.push(Refusal { people, moment, undone_call });
        };
        objections::refusals(ctx, is_single).into_iter().for_each(|it| add(it, None));
        let calls = objections::calls(ctx).into_iter();
        for call in calls.filter(|it| is_undone(it.child) && is_single(ctx, it.call)) {
            for refused in objections::refusals_in(ctx, call.child, is_single) {
                add(refused, Some(&call));
            }
        }
    }
}

/// False in the runs of a repeated activity.
fn is_single(ctx: &Ctx<'_>, node: ElementIndex) -> bool {
    ctx.model.around(node).all(|it| ctx.element(it).extras().repeat.is_none())
}

fn is_own_skip(done: &Done) -> bool {
    let carried =
        done.vote.iter().flat_map(|it| it.items.values()).filter_map(|it| match &it.state {
            ItemState::Decided { carried, .. } => carried.as_ref().and_then(Carried::automatic),
            _ => None,
        });
    done.automatic.iter().chain(carried).any(|it| *it == Automatic::Initiator)
}

/// None for what is neither an approval nor a refusal: an opinion, the request itself, an import without a verdict.
fn cast(
    ctx: &Ctx<'_>,
    force: &Force,
    branch: LocalId,
    task: Option<&Task>,
    vote: &Transition,
) -> Option<Cast> {
    let (state, word) = (ctx.state(), vote.decision.as_deref());
    let noted = state.account().rules().and_then(|it| it.notes.get(&vote.revision));
    let mut note = noted.map_or_else(|| unnoted(ctx, force, vote), |it| it.as_ref().clone());
    let pays =
        |of: &super::force::Binding| !note.is_step && of.stake(ctx, vote.element) == Stake::Payment;
    let pays: Vec<bool> = force.bindings.iter().map(pays).collect();
    let is_opinion =
        task.and_then(|it| it.unit_of(vote.task)).is_some_and(|it| it.part == VotePart::Assist);
    let is_unknown = word.is_none() && (ctx.ignores_rules || state.is_imported(vote.revision));
    let is_hers = note.for_initiator || state.initiator() == Some(&vote.operator);
    let is_request =
        !note.is_step && !pays.contains(&true) && is_request(ctx, vote.element, is_hers);
    if is_opinion || is_unknown || is_request {
        return None;
    }
    // A rule may be younger than the vote. The account knows the values of that time too.
    if force.names.iter().any(|it| !note.values.contains_key(it)) {
        let changed = rests::changed(state, branch, vote.revision, vote.revision);
        for name in &force.names {
            let then = changed.iter().find(|it| it.name == *name).map(rests::Changed::old);
            let then = then.unwrap_or_else(|| state.variable(branch, name));
            note.values.entry(name.clone()).or_insert_with(|| then.map_or(Value::Null, kept));
        }
    }
    let holds_back = |word: &str| word == RETURN || weight::holds_back(ctx, vote.element, word);
    let counted = CountedVote {
        instance: state.key(),
        vote: vote.revision,
        item: vote.task,
        node: ctx.element(vote.element).id.clone(),
        by: vote.operator.clone(),
        in_place_of: note.in_place_of.as_ref().map(|it| it.user.clone()),
        at: vote.at,
        is_noted: noted.is_some(),
    };
    let approves = words::is_approval(word)
        && !word.is_some_and(holds_back)
        && !task.is_some_and(|it| is_overruled(it, vote.task));
    let may_be_request = is_hers && !note.is_step && is_draft(ctx, vote.element, word);
    let follows_own_refusal = || {
        let earlier = state.decisions().before(vote.revision);
        let own = earlier
            .take_while(|it| it.element != vote.element)
            .find(|it| it.operator == vote.operator);
        own.is_some_and(|it| refuses(it) && beside::is_next(ctx, (it.element, it.revision), vote))
    };
    let is_unclear = word.map_or_else(
        || !note.is_step && state.account().has_refusal() && follows_own_refusal(),
        |it| weight::of(ctx, vote.element, it) > Weight::Plain,
    );
    Some(Cast {
        counted,
        note,
        approves,
        is_unclear,
        may_be_request,
        pays,
        is_of_another_run: false,
        spent_in: Vec::new(),
    })
}

/// True for a decision whose word says that it submits, and for one without a word in the first task.
fn is_draft(ctx: &Ctx<'_>, node: ElementIndex, word: Option<&str>) -> bool {
    word.map_or_else(|| beside::first_decided(ctx, node) == Some(node), words::is_submit)
}

/// True if somebody who was added behind a work item has rejected, which is then its vote.
fn is_overruled(task: &Task, item: LocalId) -> bool {
    let mut behind =
        task.unit_of(item).into_iter().flat_map(|it| &it.items).skip_while(|it| **it != item);
    behind.any(|it| {
        matches!(&task.items[it].state, ItemState::Decided { decision: Some(word), .. } if crate::is_refusal(word))
    })
}

/// True for a decision in a task that the file gives to the initiator, such as a new submit. `is_hers` says that the
/// initiator or a stand-in has made it.
pub(crate) fn is_request(ctx: &Ctx<'_>, node: ElementIndex, is_hers: bool) -> bool {
    let ElementKind::UserTask(task) = &ctx.element(node).kind else { return true };
    let is_first = || beside::first_decided(ctx, node).is_none_or(|it| it == node);
    // An expression that reads more may choose an approver, and a task for everybody may well be an approval.
    let variable = ctx.model.definition().initiator_variable.as_deref();
    let names_her = |assignee: &Text| {
        let is_her = |it: &Arc<str>| &**it == INITIATOR || Some(&**it) == variable;
        matches!(assignee, Text::Expression(it) if ctx.model.program(it).names().iter().all(is_her))
    };
    people::is_submission(ctx, node)
        && (!rules_of(ctx, node).participants.is_empty()
            || (is_hers && task.assignee.as_ref().map_or_else(is_first, names_her)))
}

/// What is known of a vote that is older than the rules.
fn unnoted(ctx: &Ctx<'_>, force: &Force, vote: &Transition) -> VoteNoted {
    let by = &vote.operator;
    let stands_in = |initiator| stands_in(ctx, &force.directory, (by, initiator), vote.at);
    let handed = ctx.state().account().rules().and_then(|it| it.handed.get(&vote.task));
    VoteNoted {
        vote: vote.revision,
        by: capacity(&force.directory, by, &[]),
        in_place_of: None,
        for_initiator: handed
            .copied()
            .unwrap_or_else(|| ctx.state().has_stood_in(vote.element, by))
            || ctx.state().initiator().is_some_and(stands_in),
        through: None,
        is_step: false,
        values: Variables::new(),
    }
}

/// The directory says what a person is. Only for somebody whom it lacks, the caller is believed.
fn capacity(directory: &Directory, user: &str, claimed: &[String]) -> Capacity {
    let person = directory.id_of(user).and_then(|id| directory.people.get(id));
    let (roles, groups) = person.map_or((claimed, claimed), |it| (&it.roles, &it.groups));
    Capacity { user: user.to_owned(), roles: roles.to_vec(), groups: groups.to_vec() }
}

/// True if the directory gives the work of an absent person to this one at a time.
fn stands_in(
    ctx: &Ctx<'_>,
    directory: &Directory,
    (user, absent): (&str, &str),
    at: Millis,
) -> bool {
    let substitute = directory.substitute_of(absent, &ctx.state().definition().key, at);
    substitute.is_some_and(|it| is_same_name(&it.user, user))
}

/// The person who has signed in and acts under another name. A system is nobody: the directory does not have it.
pub(super) fn through(ctx: &Ctx<'_>, directory: &Directory, user: &str) -> Option<String> {
    let caller = directory.id_of(ctx.through.filter(|it| !is_same_name(it, user))?)?;
    directory.people.contains_key(caller).then(|| caller.to_owned())
}

/// A person who is about to decide a work item. Afterwards the item may be gone.
pub(crate) struct Voter<'o> {
    pub(super) operator: &'o Operator,
    item: LocalId,
    pub(super) branch: LocalId,
    pub(super) element: ElementIndex,
    opened_at: Millis,
    meant_for: Option<String>,
    /// Who has added the person, or has inserted their step.
    asked_by: Option<String>,
    pub(super) is_step: bool,
}

impl<'o> Voter<'o> {
    /// The holder of an open work item.
    pub(crate) fn of(ctx: &Ctx<'_>, item: LocalId, operator: &'o Operator) -> Self {
        let (task, found) = ctx.state().item(item).expect("the caller has found it");
        let open = &ctx.state().activities()[&task];
        let step =
            approval::step_of(ctx.state(), task).and_then(|it| ctx.state().inserted().get(&it));
        Self {
            operator,
            item,
            branch: open.branch,
            element: open.element,
            opened_at: open.opened_at,
            meant_for: found.substituted_from.clone(),
            asked_by: found.added.as_ref().map(|it| &it.by).or(step.map(|it| &it.by)).cloned(),
            is_step: approval::step_of(ctx.state(), task).is_some(),
        }
    }

    /// What is true now that the person has decided, and the variables of the decision are written.
    pub(super) fn note(&self, ctx: &Ctx<'_>, force: &Force, vote: u64) -> VoteNoted {
        let (state, directory, user) = (ctx.state(), &force.directory, self.operator.user.as_str());
        let stands_in = |absent: &str, since: Millis| {
            [since, ctx.now].into_iter().any(|at| stands_in(ctx, directory, (user, absent), at))
        };
        // A no counts for the absent person even if they are back, a yes only while they are away.
        let word = state.decisions().last().and_then(|it| it.decision.as_deref());
        let since = if words::is_approval(word) { ctx.now } else { self.opened_at };
        let absent = self.meant_for.as_deref().filter(|it| stands_in(it, since));
        let handed = state.account().rules().and_then(|it| it.handed.get(&self.item)).copied();
        let for_initiator = force.initiator(ctx).is_some_and(|initiator| {
            let meant_for = self.meant_for.as_deref();
            let is_back = |it: &str| !self.is_step && state.has_stood_in(self.element, it);
            handed.unwrap_or(
                meant_for == Some(initiator) || is_back(user) || meant_for.is_some_and(is_back),
            ) || stands_in(initiator, state.started_at())
                || self.asked_by.as_deref() == Some(initiator)
        });
        let branch = Some(self.branch).filter(|it| state.branches().contains_key(it));
        let value = |name: &Arc<str>| (name.clone(), kept(&force.value(ctx, branch, name)));
        VoteNoted {
            vote,
            by: capacity(directory, user, &self.operator.groups),
            in_place_of: absent.map(|it| capacity(directory, it, &[])),
            for_initiator,
            through: through(ctx, directory, user),
            is_step: self.is_step,
            values: force.names.iter().map(value).collect(),
        }
    }
}
