//! A migration does not overrule anybody: a request that is refused, or sent back, stays so in the new version.

use std::collections::BTreeSet;

use bpmn::{ElementIndex, OnReject};

use super::waits::Versions;
use super::waived::ahead::{asks, is_approved};
use crate::account::{self, Point, can_approve, last_check, words};
use crate::approval::vote;
use crate::back::rules_of;
use crate::ctx::Ctx;
use crate::event::DebtKind;
use crate::model::readers::{self, Carrier};
use crate::{ActivityState, Instance, Way, is_refusal};

/// What speaks against a request in the old version.
pub(super) struct Objections {
    /// The nodes that have said something other than a plain yes, or can only refuse, each with its word.
    words: Vec<(ElementIndex, String)>,
    /// The nodes whose refusals stand.
    standing: Vec<ElementIndex>,
    /// What else the last check misses, each with its reason.
    debts: Vec<((DebtKind, u64), String)>,
}

impl Objections {
    pub(super) fn of(ctx: &Ctx<'_>) -> Self {
        let state = ctx.state();
        let decided = state.decisions_by_node(None).into_iter().map(|it| (it.0, it.1.to_owned()));
        let open = state.activities().values().filter_map(|it| {
            let ActivityState::Task(task) = &it.state else { return None };
            Some((it.element, vote::if_silence_approves(rules_of(ctx, it.element), task)))
        });
        let words = decided.chain(open).filter(|it| !words::is_yes(&it.1)).collect();
        let standing = account::refusals::standing(ctx, None);
        let standing = standing.iter().map(|it| it.entry.element).collect();
        let debts =
            last_check::missing(ctx, None).into_iter().filter(|it| it.kind != DebtKind::Refusal);
        Self { words, standing, debts: debts.map(|it| ((it.kind, it.id), it.told(ctx))).collect() }
    }

    /// The last check must miss as much in the new version, which `ctx` has.
    pub(super) fn check_debts(&self, ctx: &Ctx<'_>) -> Result<(), String> {
        let kept =
            BTreeSet::from_iter(last_check::missing(ctx, None).iter().map(|it| (it.kind, it.id)));
        match self.debts.iter().find(|it| !kept.contains(&it.0)) {
            Some((_, told)) => Err(format!(
                "{told}, and the new version would forget that; reroute the instance to before that node first"
            )),
            None => Ok(()),
        }
    }

    /// `ways` are the ways ahead in the old and in the new version, if they are known.
    pub(super) fn check(
        &self,
        versions: &Versions<'_>,
        before: &Instance,
        ways: [Option<&Way>; 2],
    ) -> Result<(), String> {
        let id = |node| &versions.old.definition().element(node).id;
        let tokens = Vec::from_iter(account::tokens(before).into_iter().map(|it| it.1));
        if let Some(node) = tokens.iter().find_map(|it| is_rescued(versions, *it)) {
            return Err(format!(
                "{} leads only to a rejected end, and in the new version to an approval; let the instance go on as it is",
                id(node)
            ));
        }
        let lost = self.words.iter().find(|it| is_word_lost(versions, &tokens, it)).map(|it| it.0);
        match lost.or_else(|| self.overruled(versions, ways)) {
            Some(node) => Err(format!(
                "{} has not approved, and the new version would go on as if it had; let the instance go on as it is",
                id(node)
            )),
            None => Ok(()),
        }
    }

    /// A node that objects, if the old way ahead ends without an approval or asks it again, and the new one does neither.
    fn overruled(
        &self,
        versions: &Versions<'_>,
        [old, new]: [Option<&Way>; 2],
    ) -> Option<ElementIndex> {
        let (old, new) = (old?, new?);
        let nodes = self.words.iter().map(|it| it.0).chain(self.standing.iter().copied());
        BTreeSet::from_iter(nodes).into_iter().find(|node| {
            let id = &versions.old.definition().element(*node).id;
            is_approved(new) == Some(true)
                && (is_approved(old) == Some(false) || asks(old, id))
                && versions.pair(*node).is_some_and(|it| !asks(new, &it.1.id))
        })
    }
}

/// The node of a token that can only be refused, if it can be approved in the new version.
fn is_rescued(versions: &Versions<'_>, at: Point) -> Option<ElementIndex> {
    let (node, new) = (at.element(), versions.indexes.element(at.element())?);
    let is_rescued = versions.old.is_main(node)
        && !can_approve(versions.old.definition(), Point::In(node), None)
        && can_approve(versions.new.definition(), Point::In(new), None);
    is_rescued.then_some(node)
}

/// True if a line ahead may still read a word, and the new version does not know it or lets that refusal pass.
fn is_word_lost(
    versions: &Versions<'_>,
    tokens: &[Point],
    (node, word): &(ElementIndex, String),
) -> bool {
    let Some(new) = versions.indexes.element(*node) else { return false };
    let is_free = |it: &bpmn::Element| matches!(&it.kind, bpmn::ElementKind::UserTask(task) if task.rules().on_reject == OnReject::Line);
    let carriers = tokens.iter().map(|at| Carrier { at: *at, is_last: true, is_computed: false });
    let is_freed = versions.pair(*node).is_some_and(|(old, new)| !is_free(old) && is_free(new));
    (is_refusal(word) && is_freed || !words::is_taken(versions.new, new, word, true))
        && readers::may_read(versions.old, *node, carriers.collect())
}
