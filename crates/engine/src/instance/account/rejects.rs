//! Each run or level of a node is a task of its own. So a reject is kept with its place and its item, and with the later
//! tasks that had that place.

use bpmn::ElementIndex;
use expr::Value;
use serde::{Deserialize, Serialize};

use super::{Account, kept};
use crate::instance::{Instance, Visit, WorkItem};
use crate::key::LocalId;

/// The reject of a person, unless it was retracted.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub(crate) struct Reject {
    pub(super) node: ElementIndex,
    /// Its revision.
    pub(crate) at: u64,
    pub(crate) person: String,
    /// The users and the groups to whom its work item was offered.
    offered_to: [Vec<String>; 2],
    /// The items of the runs around it, from the inside outward.
    items: Vec<Value>,
    /// The tasks with its place that were decided since, each with whether it was for the same items.
    tasks: Vec<(LocalId, bool)>,
}

impl Reject {
    /// True if the task of a visit had its place.
    pub(crate) fn was_heard_at(&self, visit: &Visit) -> bool {
        self.tasks.iter().any(|it| is_task_of(visit, it.0))
    }

    /// True if that was for its items too.
    pub(crate) fn was_item_heard_at(&self, visit: &Visit) -> bool {
        self.tasks.iter().any(|it| it.1 && is_task_of(visit, it.0))
    }

    /// True if it was said in a run for an item.
    pub(crate) fn is_of_run(&self) -> bool {
        !self.items.is_empty()
    }

    /// True if it was said in a run for the items that a branch has.
    pub(crate) fn is_for_items_of(&self, state: &Instance, branch: LocalId) -> bool {
        self.is_of_run() && self.items == state.items_around(branch)
    }

    /// True if it was said in the run for an item, and no other run was around that.
    pub(crate) fn is_for(&self, item: &Value) -> bool {
        self.items == [kept(item)]
    }

    fn has_place(&self, state: &Instance, item: &WorkItem) -> bool {
        state.is_place_of(self.node, item, &self.person)
            || (self.offered_to.iter().any(|it| !it.is_empty()) && self.offered_to == offer(item))
    }
}

impl Account {
    /// Those of a node, oldest first.
    pub(crate) fn rejects_at(&self, node: ElementIndex) -> impl Iterator<Item = &Reject> {
        let all = self.seldom.iter().flat_map(|it| &it.objections.rejects);
        all.filter(move |it| it.node == node)
    }
}

impl Instance {
    /// A person rejects in a work item.
    pub(super) fn enter_reject(&mut self, item: LocalId, by: Option<&str>) {
        let Some(((task, item), person)) = self.item(item).zip(by) else { return };
        let open = &self.activities[&task];
        let reject = Reject {
            node: open.element,
            at: self.revision,
            person: person.to_owned(),
            offered_to: offer(item),
            items: self.items_around(open.branch),
            tasks: Vec::new(),
        };
        self.account.seldom().objections.rejects.push(reject);
    }

    /// A task is about to be decided.
    pub(super) fn enter_hearing(&mut self, id: LocalId) {
        let (node, branch) = (self.activities[&id].element, self.activities[&id].branch);
        if self.account.rejects_at(node).next().is_none() {
            return;
        }
        let mut all = std::mem::take(&mut self.account.seldom().objections.rejects);
        for reject in all.iter_mut().filter(|it| it.node == node) {
            let mut items = self.task(id).into_iter().flat_map(|it| it.items.values());
            if items.any(|it| reject.has_place(self, it)) {
                reject.tasks.push((id, reject.is_for_items_of(self, branch)));
            }
        }
        self.account.seldom().objections.rejects = all;
    }

    fn items_around(&self, branch: LocalId) -> Vec<Value> {
        let item = |run: LocalId| {
            let Some(Value::List(all)) = &self.plan_of(run)?.items else { return None };
            let place = self.region(self.branch(run).region).branches.binary_search(&run).ok()?;
            all.get(place).map(kept)
        };
        self.branches_around(branch).filter_map(item).collect()
    }
}

fn offer(item: &WorkItem) -> [Vec<String>; 2] {
    [item.data.candidate_users.clone(), item.data.candidate_groups.clone()]
}

fn is_task_of(visit: &Visit, task: LocalId) -> bool {
    visit.done.as_ref().is_some_and(|it| it.task == Some(task))
}
