//! A return that is to come straight back begins no new round for the nodes that it undoes, even if they are asked again.

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::people::Site;
use crate::event::{BackKind, Renumbering, WentBack};
use crate::instance::Instance;

/// The nodes that moves back have undone. Parallel runs each have their own.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Promises(Vec<Promise>);

#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
struct Promise {
    node: ElementIndex,
    /// Where the flow has gone back to.
    target: Site,
    /// None until a fact says that the newest move is to come straight back.
    at: Option<u64>,
}

impl Promises {
    /// The flow is about to go back. If that undoes the target of an earlier move, it takes that move over.
    pub(super) fn enter(&mut self, went: &WentBack) {
        self.0.retain(|it| it.at.is_some());
        let Some(target) = went.path.iter().find(|it| it.is_target) else { return };
        let target = (target.branch, target.element);
        let is_by_engine = went.kind == BackKind::Return && went.operator.is_empty();
        let may_begin_round = !is_by_engine && went.kind != BackKind::Retract;
        let is_undone = |site: Site| went.path.iter().any(|it| (it.branch, it.element) == site);
        for earlier in self.0.iter_mut().filter(|it| is_undone(it.target)) {
            (earlier.target, earlier.at) = (target, earlier.at.filter(|_| !may_begin_round));
        }
        self.0
            .splice(..0, went.path.iter().map(|it| Promise { node: it.element, target, at: None }));
        self.0.sort_by_key(|it| (it.node, it.target));
        self.0.dedup_by_key(|it| (it.node, it.target));
    }

    /// The newest move is to come straight back.
    pub(super) fn give(&mut self, revision: u64) {
        self.0.iter_mut().for_each(|it| it.at = it.at.or(Some(revision)));
    }

    pub(super) fn renumber(&mut self, new: &Renumbering) {
        let renumbered = |it: &Promise| {
            let target = (it.target.0, new.element(it.target.1)?);
            Some(Promise { node: new.element(it.node)?, target, at: it.at })
        };
        self.0 = self.0.iter().filter_map(renumbered).collect();
    }
}

impl Instance {
    /// When a move back over a node last promised to come straight back, unless a new round has begun before its target.
    pub(crate) fn promised_at(&self, (branch, node): Site) -> Option<u64> {
        let stands = |(then, target): Site| {
            let mut path = self.branches().get(&then).into_iter().flat_map(|it| &it.path);
            path.any(|it| it.element == target && self.account.came_back_at(it).is_some())
                && !self.is_of_another_run(then, branch)
        };
        let all = self.account.seldom.iter().flat_map(|it| &it.promises.0);
        all.filter(|it| it.node == node && stands(it.target)).filter_map(|it| it.at).max()
    }
}
