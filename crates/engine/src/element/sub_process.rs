//! Sub-processes: scopes inside the instance. An embedded sub-process or a transaction has a branch
//! at its start event, and ends when nothing is open in it any more. An ad-hoc sub-process waits
//! for its activities to be started.

use bpmn::{ElementIndex, SubProcessKind};

use super::{ad_hoc, boundary_event, event_sub_process, io_mapping};
use crate::ctx::{Ctx, Move};
use crate::data::data_object;
use crate::event::{IncidentCode, RegionOpened, RegionReopened, SubProcessOpened};
use crate::key::LocalId;

pub(crate) fn work(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    start: Option<ElementIndex>,
    kind: &SubProcessKind,
) {
    let start = match kind {
        SubProcessKind::Embedded | SubProcessKind::Transaction => start,
        SubProcessKind::Event => ctx.model.start_of_event_sub_process(element),
        SubProcessKind::AdHoc(ad_hoc) => {
            let scope = open(ctx, branch, element, false);
            return ad_hoc::opened(ctx, scope, element, ad_hoc);
        }
    };
    let scope = open(ctx, branch, element, start.is_some());
    if let (Some(element), Some(inner)) = (start, ctx.state().region(scope).branches.first()) {
        ctx.push(Move::Enter { branch: *inner, element });
    }
}

/// Opens the scope for a token that is moved to a node inside. The first branch has this token.
pub(crate) fn open_for(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) -> LocalId {
    let scope = open(ctx, branch, element, true);
    let first = ctx.state().region(scope).branches.first().copied();
    first.expect("it was opened with a branch")
}

/// Reopens an ended scope with its earlier branches and variables. One of the branches becomes
/// active again.
pub(crate) fn open_again(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    (region, inner): (LocalId, LocalId),
) {
    let activity = ctx.next_id();
    let taken_in = io_mapping::take_in(ctx, branch, element);
    ctx.emit(SubProcessOpened { activity, branch, element, at: ctx.now });
    let branches = ctx.state().region(region).branches.len();
    let branches = u32::try_from(branches).expect("branches are counted in 32 bits");
    let (done, outputs) = (0, Default::default());
    ctx.emit(RegionReopened { region, activity, branches, done, outputs });
    if let Err(message) = taken_in {
        ctx.raise(Some(activity), branch, element, IncidentCode::ExpressionFailed, message);
    }
    boundary_event::arm_all(ctx, activity, branch, element);
    if !event_sub_process::stands_in(ctx, inner) {
        event_sub_process::arm_all(ctx, region);
    }
}

/// Opens the scope, with one branch if it has a start. Starts the events that watch it, and its
/// event sub-processes. If one can't start, the scope still runs.
fn open(ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex, has_branch: bool) -> LocalId {
    let activity = ctx.next_id();
    ctx.emit(SubProcessOpened { activity, branch, element, at: ctx.now });
    let region = ctx.next_id();
    let branches = has_branch.then(|| LocalId(region.0 + 1)).into_iter().collect();
    ctx.emit(RegionOpened { region, element, parent: branch, activity: Some(activity), branches });
    data_object::declare(ctx, region, Some(element));
    boundary_event::arm_all(ctx, activity, branch, element);
    event_sub_process::arm_all(ctx, region);
    region
}
