//! An approval that lines have read needs grounds: its task has given it, and it still speaks for this round.

use bpmn::{ElementIndex, FlowIndex};
use expr::Value;

use super::inputs::{Answer, Inputs, Skip, before};
use super::said::{self, Said};
use super::{other_lines, unread, verdicts};
use crate::account::recount::Retry;
use crate::account::{
    Entry, Point, by_people, can_approve, can_reach, choices, interrupted, recount, tokens, way,
};
use crate::approval::verdict;
use crate::back::{Spot, rules_of};
use crate::ctx::Ctx;
use crate::data::evaluate;
use crate::flow::route;
use crate::instance::{Change, Visit};
use crate::{APPROVE, REJECT, is_refusal};

const FOREIGN: &str = "is from no decision of its task that stands";
const SKIP: &str = "is a skip";

/// What an approval lacks, and when that matters.
enum Doubt {
    /// It has outvoted a refusal, if it has turned the lines.
    Outvotes(&'static str),
    /// It may not leave out a guard.
    Foreign,
    /// It may not turn any line.
    Unanswered,
    /// A bystander has written it over the refusal of this node, so it may not turn any line.
    Overwrites(ElementIndex),
}

/// The lines of a visit, and the way to them.
struct Round<'c> {
    spot: Spot,
    /// The oldest comes first.
    earlier: Vec<&'c Visit>,
    /// The refusals that the lines have read, each with its answer, and the one that has led to them.
    refusals: Vec<(&'c Visit, Option<&'c Answer>)>,
}

/// The debt of lines that an approval without grounds has turned.
pub(super) fn lacking(ctx: &Ctx<'_>, spot: Spot, inputs: &Inputs<'_>) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let answers = inputs.answers();
    let approvals =
        Vec::from_iter(answers.iter().filter_map(|it| Some((it, refusal_for(ctx, it)?))));
    approvals.first()?;
    let round = Round::of(ctx, spot, &answers);
    approvals.into_iter().find_map(|(answer, refusal)| {
        let doubt = round.doubt(ctx, answer)?;
        let values = inputs.with(ctx, answer, &refusal);
        choices::would_take(ctx, spot.branch, visit, Some(&values)).first()?;
        let (own, name) =
            (&ctx.element(visit.element).id, answer.node.as_ref().unwrap_or(&answer.name));
        if matches!(doubt, Doubt::Outvotes(SKIP))
            && round.needs_anyway(ctx, inputs, (answer, refusal))
        {
            return None;
        }
        let told = match doubt {
            Doubt::Outvotes(why) => {
                format!("the approval in {name} {why}, and outvotes a refusal at {own}")
            }
            Doubt::Unanswered => format!(
                "the lines of {own} have read {name}, whose task has timed out since it approved"
            ),
            Doubt::Overwrites(node) => format!(
                "the approval in {name} {FOREIGN}, and has replaced the refusal of {} at {own}",
                ctx.element(node).id
            ),
            Doubt::Foreign => {
                let guard = *choices::guards_for(ctx, spot.branch, visit, &values).first()?;
                format!(
                    "the approval in {name} {FOREIGN}, and has left out {}",
                    ctx.element(guard).id
                )
            }
        };
        let retry = other_lines(ctx, spot, &values);
        unread(ctx, spot, vec![answer.name.to_string()], told, Some(retry))
    })
}

/// The debt of a task that is skipped for an approval in its own verdict variable, which no approver has sent.
pub(super) fn spared(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let (state, visit) = (ctx.state(), spot.visit(ctx.state()));
    let source = ctx.element(visit.element);
    let (name, refusal) = verdict::variable(source, REJECT)?;
    let skip = match said::by_task(ctx, visit) {
        None => source.extras().skip.as_ref(),
        Some(Said::Skipped) => rules_of(ctx, visit.element).auto_skip.as_ref(),
        Some(_) => None,
    }?;
    let inputs = Inputs::of_skip(ctx, spot, Skip::If(skip))?;
    let answer = inputs
        .answers()
        .into_iter()
        .find(|it| it.name == name && refusal_for(ctx, it).is_some())?;
    let values = inputs.with(ctx, &answer, &refusal);
    let earlier = before(ctx, spot);
    let is_sent = match changed_before(ctx, &answer) {
        Some((_, change)) => is_by_bystander(ctx, &earlier, change, &name),
        None => state.parent().is_none() && !state.has_changed_since_start(&name),
    };
    let last = sources(ctx, &answer).into_iter().find(|it| it.1 != Said::Skipped);
    let since = last.map_or(0, |it| it.0.gave);
    if !is_sent
        || last.is_some_and(|it| matches!(it.1, Said::Yes | Said::ByFile))
        || earlier.iter().any(|it| it.gave > since && said::is_set_by_file(ctx, it, &name))
        || evaluate::condition_with(ctx, spot.branch, skip, &values) != Ok(false)
    {
        return None;
    }
    let told = format!("the approval in {name} {FOREIGN}, and has skipped {}", source.id);
    unread(
        ctx,
        spot,
        vec![name.to_string()],
        told,
        visit.done.is_none().then_some(Retry::Impossible),
    )
}

/// True if a person has changed a variable, but not with an approval among some visits, nor in a task or call that gives it.
fn is_by_bystander(ctx: &Ctx<'_>, visits: &[&Visit], change: &Change, name: &str) -> bool {
    let vote = change.writer.as_ref().map(|it| it.vote);
    let is_in_other_call = |it: &&Visit| {
        Some(it.gave) == vote
            && said::in_variable(ctx, it, name).is_none()
            && by_people::is_theirs(ctx, change, name)
    };
    (change.is_by_person() || visits.iter().any(is_in_other_call))
        && !verdicts::is_forgotten(ctx, vote)
        && !is_of_task(ctx, vote, name)
        && approver(ctx, visits, vote).is_none()
}

/// True for the vote of a task that gives a variable, even if it is undone.
fn is_of_task(ctx: &Ctx<'_>, vote: Option<u64>, name: &str) -> bool {
    vote.and_then(|it| ctx.state().decisions().get(it))
        .is_some_and(|it| said::gives(ctx, it.element, name) && !said::is_request(ctx, it, name))
}

/// The one among some visits that has approved with a vote.
fn approver<'c>(ctx: &Ctx<'_>, visits: &[&'c Visit], vote: Option<u64>) -> Option<&'c Visit> {
    let has_it = |it: &&Visit| {
        it.decided.iter().any(|it| Some(it.revision) == vote)
            || (!it.called.is_empty() && Some(it.gave) == vote)
    };
    let approves = |visit: &&Visit| {
        interrupted::has_approved(ctx, visit)
            && !visit.decided.iter().any(|it| said::is_hers(ctx, it))
    };
    visits.iter().copied().find(has_it).filter(approves)
}

/// What a refusal would have given in the place of an answer. None if that is no approval.
fn refusal_for(ctx: &Ctx<'_>, answer: &Answer) -> Option<Value> {
    let Answer { name, node, value, .. } = answer;
    if *value == Value::Null || node.is_some() {
        return (*value != Value::Null && !is_refusal(&value.to_text())).then(|| REJECT.into());
    }
    let calls = if ctx.model.has_calls() { said::standing(ctx) } else { Vec::new() };
    let mut pairs = said::values(ctx, &calls, name).into_iter();
    pairs.find(|[yes, no]| yes == value && no != value).map(|[_, no]| no)
}

fn said_for(ctx: &Ctx<'_>, visit: &Visit, answer: &Answer) -> Option<Said> {
    match &answer.node {
        Some(node) => {
            (*ctx.element(visit.element).id == **node).then(|| said::by_task(ctx, visit))?
        }
        None => said::in_variable(ctx, visit, &answer.name).filter(|it| {
            *it != Said::Yes
                || !visit.decided.iter().any(|it| said::is_request(ctx, it, &answer.name))
        }),
    }
}

/// The visits that were to give an answer before it was read, the last one first.
fn sources<'c>(ctx: &'c Ctx<'_>, answer: &Answer) -> Vec<(&'c Visit, Said)> {
    let earlier = before(ctx, answer.spot).into_iter();
    let mut found = Vec::from_iter(earlier.filter_map(|it| Some((it, said_for(ctx, it, answer)?))));
    found.sort_by_key(|it| std::cmp::Reverse(it.0.gave));
    found
}

impl<'c> Round<'c> {
    fn of(ctx: &'c Ctx<'_>, spot: Spot, answers: &'c [Answer]) -> Self {
        let mut earlier = before(ctx, spot);
        earlier.sort_by_key(|it| it.gave);
        let read = answers.iter().filter(|it| it.value != Value::Null).filter_map(|answer| {
            let last = sources(ctx, answer).into_iter().find(|it| it.1 != Said::Nothing)?;
            (last.1 == Said::No).then_some((last.0, Some(answer)))
        });
        let last = earlier.iter().rfind(|it| it.done.is_some() && !it.decided.is_empty());
        let last = last.filter(|it| said::by_task(ctx, it) == Some(Said::No));
        let refusals = read.chain(last.map(|it| (*it, None))).collect();
        Self { spot, earlier, refusals }
    }

    fn outvotes(&self, why: &'static str) -> Option<Doubt> {
        (!self.refusals.is_empty()).then_some(Doubt::Outvotes(why))
    }

    /// True if the lines would turn without an approval even if nobody had refused. Then it outvotes nobody.
    fn needs_anyway(&self, ctx: &Ctx<'_>, inputs: &Inputs<'_>, without: (&Answer, Value)) -> bool {
        let approval_for = |answer: &Answer| match answer.node {
            Some(_) => Some(APPROVE.into()),
            None => said::values(ctx, &self.earlier, &answer.name)
                .into_iter()
                .next()
                .map(|[yes, _]| yes),
        };
        let lifted = self.refusals.iter().filter_map(|it| Some((it.1?, approval_for(it.1?)?)));
        let (mut others, element) = (Vec::from_iter(lifted), self.spot.visit(ctx.state()).element);
        let chosen = |others: &[(&Answer, Value)]| {
            let choice =
                route::choose(ctx, self.spot.branch, element, &inputs.with_all(ctx, others));
            choice.ok().flatten().map(|it| it.flows)
        };
        let with_it = chosen(&others);
        others.push(without);
        chosen(&others) != with_it
    }

    fn doubt(&self, ctx: &Ctx<'_>, answer: &Answer) -> Option<Doubt> {
        let sources = sources(ctx, answer);
        let is_skipped = sources.first().is_some_and(|it| it.1 == Said::Skipped);
        match sources.into_iter().find(|it| it.1 != Said::Skipped) {
            Some((source, Said::Yes)) => {
                self.refusals.first()?;
                let lapsed = choices::lapsed(ctx, Some(self.spot.branch));
                if answer.node.is_none() && lapsed.contains(&source.element) {
                    return self.outvotes("was for other values");
                }
                self.refusals.iter().find(|it| self.has_stood_in(ctx, source, **it))?;
                self.outvotes("stood in for an earlier round")
            }
            // A skip behind the line of a refusal may be meant to overrule it.
            _ if is_skipped => {
                self.refusals.iter().find(|it| it.1.is_some())?;
                self.outvotes(SKIP)
            }
            _ if answer.node.is_some() => None,
            Some((source, Said::Nothing)) => self.doubt_of_writer(ctx, answer, Some(source)),
            Some((source, Said::No)) => {
                let (at, change) = changed_before(ctx, answer)?;
                let is_reset =
                    |it: &&Visit| it.gave > at && said::is_set_by_file(ctx, it, &answer.name);
                let vote = change.writer.as_ref()?.vote;
                let is_from_call = |it: &&Visit| {
                    it.gave == vote && said::hands_back_request(ctx, it, &answer.name)
                };
                ((is_by_bystander(ctx, &self.earlier, change, &answer.name)
                    || self.earlier.iter().any(is_from_call))
                    && !self.earlier.iter().any(is_reset)
                    && !self.asks_anew(ctx, source.element, (&answer.name, at, vote)))
                .then_some(Doubt::Overwrites(source.element))
            }
            Some(_) => None,
            None => self.doubt_of_writer(ctx, answer, None),
        }
    }

    /// True if a variable that was written at a revision has only said that the request goes on: the lines lead back to
    /// the node that has refused, other values have left that out, or somebody decides in its place.
    fn asks_anew(
        &self,
        ctx: &Ctx<'_>,
        refused: ElementIndex,
        (name, at, vote): (&str, u64, u64),
    ) -> bool {
        let (definition, lines) = (ctx.model.definition(), self.spot.visit(ctx.state()));
        let reach = |from: Vec<Point>| can_reach(definition, from, Some(lines.element));
        let leads_back = |flows: &[FlowIndex]| {
            let targets = flows.iter().map(|it| Point::In(definition.flow(*it).target));
            reach(targets.collect()).contains(&Point::In(refused))
        };
        let has_left_it_out = |it: &Visit| {
            said::has_chosen_by_data(ctx, it)
                && leads_back(&ctx.element(it.element).outgoing)
                && !it.decision.iter().any(|it| leads_back(&it.flows))
        };
        // Lines that no answer comes to but hers were drawn for that.
        let has_written =
            |it: &&&Visit| it.gave == vote || it.decided.iter().any(|it| it.revision == vote);
        let is_for_her = self.earlier.iter().rfind(has_written).is_some_and(|her| {
            let others = ctx.model.computing(name).map(|it| it.at.element());
            let others = others.filter(|it| *it != her.element).chain([refused]).map(Point::Out);
            !can_reach(definition, others, Some(her.element)).contains(&Point::In(lines.element))
        });
        let stands_in = |node| {
            is_for_her
                || said::gives(ctx, node, name)
                || can_approve(definition, Point::Out(refused), Some(node))
        };
        let has_stood_in = |it: &Visit| interrupted::has_approved(ctx, it) && stands_in(it.element);
        let mut between = self.earlier.iter().filter(|it| it.gave > at);
        let ahead = reach(tokens(ctx.state()).into_iter().map(|it| it.1).collect());
        let mut ahead = ahead.into_iter().map(Point::element);
        lines.decision.iter().any(|it| leads_back(&it.flows))
            || between.any(|it| has_stood_in(it) || has_left_it_out(it))
            || way::since(definition, ctx.state(), lines).into_iter().any(has_stood_in)
            || ahead.any(|it| way::is_decision(ctx.element(it)) && stands_in(it))
    }

    /// True if the lines have chosen between an approval and a refusal, and the node of that had not answered by then.
    fn has_stood_in(
        &self,
        ctx: &Ctx<'_>,
        approval: &Visit,
        (refusal, answer): (&Visit, Option<&Answer>),
    ) -> bool {
        let lines = self.spot.visit(ctx.state()).element;
        let mut between =
            self.earlier.iter().filter(|it| (approval.gave..refusal.gave).contains(&it.gave));
        let Some(choice) = between.find(|it| it.element == lines) else { return false };
        let mut then =
            self.earlier.iter().filter(|it| it.element == refusal.element && it.gave < choice.gave);
        let said =
            |it| answer.map_or_else(|| said::by_task(ctx, it), |answer| said_for(ctx, it, answer));
        !then.next_back().is_some_and(|it| matches!(said(it), Some(Said::Yes | Said::No)))
    }

    /// The task has not answered, or was cut off at this visit. The file, a worker, a message or a caller may set its
    /// variable, and so may a deputy or somebody who overrules a refusal. An operator does not answer for an open task.
    fn doubt_of_writer(
        &self,
        ctx: &Ctx<'_>,
        answer: &Answer,
        cut_off: Option<&Visit>,
    ) -> Option<Doubt> {
        let (state, name, since) = (ctx.state(), &answer.name, cut_off.map_or(0, |it| it.gave));
        // Either may have sent the same value again.
        let answers_instead = |it: &&Visit| {
            let is_deputy = |task: &Visit| {
                interrupted::has_approved(ctx, it)
                    && can_approve(
                        ctx.model.definition(),
                        Point::Out(task.element),
                        Some(it.element),
                    )
            };
            it.gave > since
                && (said::is_set_by_file(ctx, it, name) || cut_off.is_some_and(is_deputy))
        };
        if self.earlier.iter().any(answers_instead) {
            return None;
        }
        let Some((at, change)) = changed_before(ctx, answer) else {
            let is_of_start = state.parent().is_none() && !state.has_changed_since_start(name);
            return self.outvotes(FOREIGN).filter(|_| is_of_start);
        };
        let vote = change.writer.as_ref().map(|it| it.vote);
        if verdicts::is_forgotten(ctx, vote) {
            return None;
        }
        let is_by_call = vote.is_some() && !change.is_by_person();
        if is_of_task(ctx, vote, name) || is_by_call {
            let is_of_this_call = self.earlier.iter().any(|it| {
                !it.called.is_empty() && (it.gave..it.left).contains(&at) && it.gave >= since
            });
            // A verdict variable has lost its approval by now, but what a mapping has made stays.
            let stays = at < since && verdicts::pairs(ctx, name).is_empty();
            return if stays {
                Some(Doubt::Unanswered)
            } else {
                self.outvotes(FOREIGN).filter(|_| !is_of_this_call)
            };
        }
        // No listener answers while its task is open.
        let is_by_operator = |task: &Visit| {
            state.set_by_listener_at(name) == Some(at)
                && state
                    .account()
                    .opening(task.element)
                    .is_some_and(|it| (it.at..since).contains(&at))
        };
        match approver(ctx, &self.earlier, vote) {
            _ if cut_off.is_some_and(is_by_operator) => self.outvotes(FOREIGN),
            _ if !change.is_by_person() => None,
            Some(own) => self
                .refusals
                .iter()
                .any(|it| it.0.gave > own.gave)
                .then_some(Doubt::Outvotes(FOREIGN)),
            None => self
                .outvotes(FOREIGN)
                .or((!recount::is_offered(ctx, name)).then_some(Doubt::Foreign)),
        }
    }
}

/// The last change of a variable before it was read.
fn changed_before<'c>(ctx: &'c Ctx<'_>, answer: &Answer) -> Option<(u64, &'c Change)> {
    let reader = answer.spot.visit(ctx.state());
    let changes =
        ctx.state().account().changes_at(0).take_while(|it| it.0 < reader.gave.max(reader.left));
    changes.filter(|it| it.1.before.iter().any(|it| it.0 == answer.name)).last()
}
