//! An approval that lines have read needs grounds: its task has given it, and it still speaks for this round.

use bpmn::{ElementIndex, ElementKind};
use expr::Value;

use super::inputs::{Answer, Inputs, before, mapped_values};
use super::{other_lines, unread, verdicts};
use crate::account::{Entry, Point, can_approve, choices, interrupted, recount};
use crate::back::Spot;
use crate::ctx::Ctx;
use crate::event::Automatic;
use crate::instance::{Change, Visit};
use crate::{REJECT, is_refusal};

/// What has come of a visit that was to answer.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Said {
    Nothing,
    /// A deadline or a rule has answered.
    ByFile,
    Yes,
    No,
}

/// What an approval lacks, and when that matters.
enum Doubt {
    /// It may not outvote a refusal.
    Weak(&'static str),
    /// It may not leave out a guard either.
    Foreign,
    /// It may not turn any line.
    Unanswered,
}

/// The lines of a visit, and the way to them.
struct Round<'c> {
    spot: Spot,
    /// The oldest comes first.
    earlier: Vec<&'c Visit>,
    /// The refusals that the lines have read, or that have led to them.
    refusals: Vec<&'c Visit>,
}

/// The debt of lines that an approval without grounds has turned.
pub(super) fn lacking(ctx: &Ctx<'_>, spot: Spot) -> Option<Entry> {
    let visit = spot.visit(ctx.state());
    let inputs = Inputs::of_lines(ctx, spot, visit.decision.as_ref()?);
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
        let told = match doubt {
            Doubt::Weak(why) => {
                format!("the approval in {name} {why}, and outvotes a refusal at {own}")
            }
            Doubt::Unanswered => format!(
                "the lines of {own} have read {name}, whose task has timed out since it approved"
            ),
            Doubt::Foreign => {
                let guard = *choices::guards_for(ctx, spot.branch, visit, &values).first()?;
                format!(
                    "the approval in {name} {FOREIGN}, and has left out {}",
                    ctx.element(guard).id
                )
            }
        };
        unread(
            ctx,
            spot,
            vec![answer.name.to_string()],
            told,
            Some(other_lines(ctx, spot, &values)),
        )
    })
}

const FOREIGN: &str = "is from no decision of its task that stands";

/// What a refusal would have given in the place of an answer. None if that is no approval.
fn refusal_for(ctx: &Ctx<'_>, answer: &Answer) -> Option<Value> {
    let Answer { spot, name, node, value } = answer;
    if *value == Value::Null || node.is_some() {
        return (*value != Value::Null && !is_refusal(&value.to_text())).then(|| REJECT.into());
    }
    let mut pairs = verdicts::pairs(ctx, name);
    if ctx.model.stands_for_decisions(name) {
        pairs.extend(choices::all(ctx).filter_map(|it| mapped_values(ctx, spot.branch, it, name)));
    }
    pairs.into_iter().find(|[yes, no]| yes == value && no != value).map(|[_, no]| no)
}

/// None for a visit that has no part in an answer, or is skipped.
fn said_for(ctx: &Ctx<'_>, visit: &Visit, answer: &Answer) -> Option<Said> {
    let source = ctx.element(visit.element);
    let is_source = match &answer.node {
        Some(node) => *source.id == **node,
        None if !matches!(source.kind, ElementKind::UserTask(_)) => {
            return verdicts::said_by_call(ctx, visit, &answer.name);
        }
        None => gives(ctx, visit.element, &answer.name),
    };
    said_by_task(ctx, visit).filter(|_| is_source)
}

fn said_by_task(ctx: &Ctx<'_>, visit: &Visit) -> Option<Said> {
    match (visit.done.as_deref(), ctx.state().decision_at(visit)) {
        (_, Some(word)) if is_refusal(word) => Some(Said::No),
        (Some(done), _) if done.automatic == Some(Automatic::Skipped) => None,
        (Some(done), _) if done.automatic.is_some() => Some(Said::ByFile),
        (_, Some(_)) => Some(Said::Yes),
        (_, None) => Some(Said::Nothing),
    }
}

impl<'c> Round<'c> {
    fn of(ctx: &'c Ctx<'_>, spot: Spot, answers: &[Answer]) -> Self {
        let mut earlier = before(ctx, spot);
        earlier.sort_by_key(|it| it.gave);
        let mut round = Self { spot, earlier, refusals: Vec::new() };
        let read = answers.iter().filter_map(|it| round.source_of(ctx, it));
        let decided = round.earlier.iter().rfind(|it| it.done.is_some() && !it.decided.is_empty());
        let last = decided.and_then(|it| Some((*it, said_by_task(ctx, it)?)));
        round.refusals = read.chain(last).filter(|it| it.1 == Said::No).map(|it| it.0).collect();
        round
    }

    /// The last visit that was to give an answer before that was read.
    fn source_of(&self, ctx: &Ctx<'_>, answer: &Answer) -> Option<(&'c Visit, Said)> {
        let read_at = answer.spot.visit(ctx.state()).gave;
        let mut earlier = self.earlier.iter().rev().filter(|it| it.gave <= read_at);
        earlier.find_map(|it| Some((*it, said_for(ctx, it, answer)?)))
    }

    fn doubt(&self, ctx: &Ctx<'_>, answer: &Answer) -> Option<Doubt> {
        let Some((source, said)) = self.source_of(ctx, answer) else {
            return self.doubt_without_source(ctx, answer).filter(|_| answer.node.is_none());
        };
        match said {
            Said::Yes if !self.refusals.is_empty() => {
                let lapsed = choices::lapsed(ctx, Some(self.spot.branch));
                if answer.node.is_none() && lapsed.contains(&source.element) {
                    return Some(Doubt::Weak("was for other values"));
                }
                let has_stood_in =
                    self.refusals.iter().any(|it| self.has_stood_in(ctx, source, it));
                has_stood_in.then_some(Doubt::Weak("stood in for an earlier round"))
            }
            // A verdict variable has lost its approval by then, but what a mapping has made stays.
            Said::Nothing
                if answer.node.is_none() && verdicts::pairs(ctx, &answer.name).is_empty() =>
            {
                // Either may have sent the same value again.
                let is_answered = |it: &&Visit| {
                    let is_deputy = || {
                        interrupted::has_approved(ctx, it)
                            && can_approve(
                                ctx.model.definition(),
                                Point::Out(source.element),
                                Some(it.element),
                            )
                    };
                    it.gave > source.gave && (verdicts::sets(ctx, it, &answer.name) || is_deputy())
                };
                let (at, change) = changed_before(ctx, answer)?;
                (at < source.gave
                    && is_by_its_task(ctx, change, &answer.name)
                    && !self.earlier.iter().any(is_answered))
                .then_some(Doubt::Unanswered)
            }
            _ => None,
        }
    }

    /// True if the lines have chosen between an approval and a refusal, and the node of that had not answered by then.
    fn has_stood_in(&self, ctx: &Ctx<'_>, approval: &Visit, refusal: &Visit) -> bool {
        let lines = self.spot.visit(ctx.state()).element;
        let mut between =
            self.earlier.iter().filter(|it| (approval.gave..refusal.gave).contains(&it.gave));
        let Some(choice) = between.find(|it| it.element == lines) else { return false };
        let then =
            self.earlier.iter().rfind(|it| it.element == refusal.element && it.gave < choice.gave);
        then.is_none_or(|it| match ctx.element(it.element).kind {
            ElementKind::UserTask(_) => {
                !matches!(said_by_task(ctx, it), Some(Said::Yes | Said::No))
            }
            _ => ctx.state().account().broken_off(it).is_some(),
        })
    }

    /// The file, a worker, a message or a caller may set such a variable, and so may somebody who overrules a refusal.
    fn doubt_without_source(&self, ctx: &Ctx<'_>, answer: &Answer) -> Option<Doubt> {
        let (state, name) = (ctx.state(), &answer.name);
        if self.earlier.iter().any(|it| verdicts::sets(ctx, it, name)) {
            return None;
        }
        let weak = || (!self.refusals.is_empty()).then_some(Doubt::Weak(FOREIGN));
        let Some((_, change)) = changed_before(ctx, answer) else {
            return weak()
                .filter(|_| state.parent().is_none() && !state.has_changed_since_start(name));
        };
        let vote = change.writer.as_ref().map(|it| it.vote);
        let approver = self.earlier.iter().find(|it| {
            it.decided.iter().any(|it| Some(it.revision) == vote)
                && interrupted::has_approved(ctx, it)
        });
        match approver {
            _ if !change.is_by_person() => None,
            Some(own) => weak().filter(|_| self.refusals.iter().any(|it| it.gave > own.gave)),
            None if is_by_its_task(ctx, change, name) || recount::is_offered(ctx, name) => weak(),
            None => weak().or(Some(Doubt::Foreign)),
        }
    }
}

fn gives(ctx: &Ctx<'_>, task: ElementIndex, name: &str) -> bool {
    ctx.model.computing(name).any(|it| it.at.element() == task)
}

fn is_by_its_task(ctx: &Ctx<'_>, change: &Change, name: &str) -> bool {
    let (vote, mut all) =
        (change.writer.as_ref().map(|it| it.vote), ctx.state().decisions().iter());
    all.any(|it| Some(it.revision) == vote && gives(ctx, it.element, name))
}

/// The last change of a variable before it was read.
fn changed_before<'c>(ctx: &'c Ctx<'_>, answer: &Answer) -> Option<(u64, &'c Change)> {
    let reader = answer.spot.visit(ctx.state());
    let changes =
        ctx.state().account().changes_at(0).take_while(|it| it.0 < reader.gave.max(reader.left));
    changes.filter(|it| it.1.before.iter().any(|it| it.0 == answer.name)).last()
}
