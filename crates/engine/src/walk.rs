//! Moves the tokens: does all moves on the work list until nothing moves.

use crate::back;
use crate::back::effects::Watch;
use crate::ctx::{Automatism, Ctx, Move};
use crate::element::{self, beans::Answers};
use crate::event::{FlowTaken, IncidentCode, NodeEntered};
use crate::flow::{check_joins, route};
use crate::instance::Stage;
use crate::rejection::Rejection;

/// Does all moves on the list, then delivers a thrown signal or checks the joins, and repeats this until
/// nothing moves.
pub(crate) fn run(ctx: &mut Ctx<'_>, effects: &mut Watch<'_>) -> Result<(), Rejection> {
    let (mut moves, mut held) = (0, Vec::new());
    loop {
        effects.follow(ctx);
        while let Some(next) = ctx.next_move() {
            // Every way around a cycle enters an element, so only these moves are counted.
            moves += usize::from(matches!(next, Move::Take { .. } | Move::Enter { .. }));
            ctx.moves.push(ctx.events().len());
            back::take_back_outdated(ctx, Some(next));
            let stopped = ctx.stopped.get(&Automatism::Move(ctx.moves.len())).map(|why| {
                let message = format!(
                    "the instance may not finish or go back: {why}; resolve this incident to ask again"
                );
                (IncidentCode::PreEventBlocked, message)
            });
            match stopped.or_else(|| ctx.exhausted(moves)) {
                Some((code, message)) => park(ctx, next, code, message),
                None if back::holds_up(ctx, next) => held.push(next),
                None => carry_out(ctx, next)?,
            }
            ctx.answers = Answers::default();
            effects.follow(ctx);
        }
        if !ctx.unheard.is_empty() && !back::is_going_back(ctx) && check_joins::fire_inclusive(ctx)
        {
            continue;
        }
        if let Some(signal) = ctx.unheard.pop_front() {
            element::throw_event::hear(ctx, signal);
            continue;
        }
        back::take_back_outdated(ctx, None);
        let went_back = back::go_back_if_due(ctx)?;
        if went_back.is_some() || !held.is_empty() {
            // Their work waits for a node that is asked again only once a token is on its way there.
            let goes_on = held.drain(..).filter(|it| Some(it.branch()) != went_back);
            goes_on.for_each(|next| ctx.push_last(next));
            continue;
        }
        if !check_joins::settle(ctx) {
            return Ok(());
        }
    }
}

pub(crate) fn carry_out(ctx: &mut Ctx<'_>, next: Move) -> Result<(), Rejection> {
    match next {
        Move::Take { branch, flow } => {
            ctx.emit(FlowTaken { branch, flow });
            back::forget(ctx, branch, flow);
            let target = ctx.model.definition().flow(flow).target;
            back::pass_by(ctx, branch, target);
            element::arrive(ctx, branch, target, flow);
        }
        Move::Enter { branch, element } => {
            back::pass_by(ctx, branch, element);
            element::enter(ctx, branch, element, None);
        }
        Move::Prepare { branch, element } => element::prepare(ctx, branch, element),
        Move::Begin { branch, element } => element::begin(ctx, branch, element),
        Move::Depart { branch, element } => route::depart(ctx, branch, element),
        Move::Work { branch, element } => return element::work(ctx, branch, element),
        Move::Leave { branch, element } => element::leave(ctx, branch, element),
        Move::Finish { branch, element } => element::finish(ctx, branch, element),
        Move::EndRun { branch, element, has_worked } => {
            element::repetition::run_done(ctx, branch, element, has_worked);
        }
        Move::Route { branch, element } => route::leave(ctx, branch, element),
    }
    Ok(())
}

/// Stops a branch where its next move would begin.
fn park(ctx: &mut Ctx<'_>, next: Move, code: IncidentCode, message: String) {
    let (branch, element, stage) = match next {
        Move::Take { branch, flow } => {
            // The flow is taken before the branch stops, so that a new attempt enters its target.
            ctx.emit(FlowTaken { branch, flow });
            let element = ctx.model.definition().flow(flow).target;
            ctx.emit(NodeEntered { branch, element, flow: Some(flow), at: ctx.now });
            (branch, element, Stage::Entering)
        }
        Move::Enter { branch, element } => {
            ctx.emit(NodeEntered { branch, element, flow: None, at: ctx.now });
            (branch, element, Stage::Entering)
        }
        Move::Begin { branch, element } | Move::Prepare { branch, element } => {
            (branch, element, Stage::Entering)
        }
        Move::Work { branch, element } => (branch, element, Stage::Working),
        Move::Leave { branch, element }
        | Move::Finish { branch, element }
        | Move::EndRun { branch, element, .. } => (branch, element, Stage::Finishing),
        Move::Depart { branch, element } | Move::Route { branch, element } => {
            (branch, element, Stage::Leaving)
        }
    };
    ctx.stop(branch, element, stage, code, message);
}
