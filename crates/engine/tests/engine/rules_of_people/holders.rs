//! Who gets work and who must not, told from the state after a step and that before it.

use std::collections::BTreeSet;

use engine::{Instance, ItemState, LocalId, Status, Task, TaskOrigin, WorkItem};

use super::laws::{Laws, Scene, is_assist, name, owner, tasks};
use super::process::Person;

/// Who has more than one part in a task.
fn doubles(task: &Task) -> BTreeSet<String> {
    let owners: Vec<&str> = task.items.values().filter_map(|item| owner(item)).collect();
    let again = owners.iter().enumerate().filter(|(at, who)| owners[..*at].contains(who));
    again.map(|(_, who)| (*who).to_owned()).collect()
}

impl Laws {
    /// The state after a step, against that before it.
    pub(crate) fn look(&mut self, scene: &Scene<'_>, before: &Instance, after: &Instance) {
        for (id_of_task, task, element) in tasks(after) {
            let node = name(scene, element);
            let had = before.task(id_of_task).map(doubles).unwrap_or_default();
            for who in doubles(task).difference(&had) {
                self.broken("once", format!("{who} has two parts in {node}"));
            }
            for (id, item) in task.open_items() {
                let had = before.item(id).map(|it| it.1).filter(|it| it.is_open());
                let is_new = had.is_none_or(|it| it.data.assignee != item.data.assignee);
                // An administrator has been told that somebody has to be found.
                let is_told = after.incidents().values().any(|it| it.activity == Some(id_of_task));
                if is_new && node != "draft" && !is_told {
                    self.may_have(scene, node, task, id, item, had.is_none());
                }
                if before.task(id_of_task).is_none() && task.origin == TaskOrigin::Flow {
                    self.stands_already(node, item);
                }
            }
        }
        let is_stuck = |state: &Instance| {
            state.status() == Status::Running
                && state.incidents().is_empty()
                && state.activities().values().all(|it| match &it.state {
                    engine::ActivityState::Task(task) => task.open_items().next().is_none(),
                    engine::ActivityState::Timer(_) => false,
                    _ => true,
                })
        };
        if is_stuck(after) {
            self.broken("stuck", "nobody can act, no timer runs, and no incident says why".into());
        }
    }

    /// Somebody got a work item.
    fn may_have(
        &mut self,
        scene: &Scene<'_>,
        node: &str,
        task: &Task,
        id: LocalId,
        item: &WorkItem,
        is_opened: bool,
    ) {
        let Some((rules, _)) = self.process.rules(node) else { return };
        // Who assists or helps does not decide.
        let decides = !is_assist(task, id) && item.duties.is_empty();
        let is_barred = |who: &str| who == "ines" && rules.bars_initiator() && decides;
        let others = task.items.iter().filter(|(it, _)| **it != id);
        let others: Vec<&str> = others.filter_map(|(_, item)| owner(item)).collect();
        let may = |who: &str| !scene.is_off(who) && !is_barred(who) && !others.contains(&who);
        let Some(who) = item.data.assignee.as_deref() else {
            let (users, groups) = (&item.data.candidate_users, &item.data.candidate_groups);
            let is_in = |person: &Person| {
                person.groups().iter().any(|it| groups.iter().any(|group| group == it))
            };
            let members = scene.people.iter().filter(|(_, person)| is_in(person));
            let mut offered = users.iter().map(String::as_str).chain(members.map(|it| *it.0));
            if item.data.is_open_to_all() {
                self.broken("everybody", format!("{node} is open to everybody"));
            } else if !offered.any(may) {
                self.broken(
                    "nobody",
                    format!("{node} is offered to {users:?} {groups:?}, and none may have it"),
                );
            }
            return;
        };
        // What a person gives to somebody by name is theirs to decide; the rest goes to substitutes.
        let by_name = item.added.is_some()
            || !item.duties.is_empty()
            || !is_opened
            || scene.by_right
            || who == scene.user;
        // Who helps with another vote of the task, or whose own one was passed over, is in it already.
        let has_part = |item: &WorkItem, who: &str| {
            let decided = matches!(&item.state, ItemState::Decided { by, .. } if by == who);
            decided || item.data.assignee.as_deref() == Some(who)
        };
        let holds = |who: &str| task.items.values().any(|it| has_part(it, who));
        let substitute = scene.substitute(who).filter(|it| !by_name && may(it) && !holds(it));
        let is_barred = is_barred(who);
        if scene.is_off(who) {
            self.broken("left", format!("{who} has left, and gets {node}"));
        } else if is_barred {
            self.broken("initiator", format!("{who} gets the own request at {node}"));
        }
        if let Some(substitute) = substitute {
            self.broken("away", format!("{who} is away and gets {node}, not {substitute}"));
        }
    }

    /// Who approved before, and has seen nothing else since, is not asked again where the node says so.
    /// Told only while nobody went back, and of nodes that all had to pass. Whether it stands for
    /// somebody whose substitute the person is, is not said.
    fn stands_already(&mut self, node: &str, item: &WorkItem) {
        let Some((rules, stage)) = self.process.rules(node) else { return };
        let Some(who) = item.data.assignee.as_deref() else { return };
        if rules.dedupe != "all"
            || rules.needs_cost
            || self.went_back
            || item.added.is_some()
            || item.substituted_from.is_some()
        {
            return;
        }
        let newest = self.votes.iter().rev().find(|it| it.who == who && !it.is_undone);
        let Some(vote) = newest.filter(|vote| vote.is_yes && vote.as_approver && !vote.in_step)
        else {
            return;
        };
        // After a no of anybody it is no fault to ask once more.
        let mut since = self.votes.iter().rev().take_while(|it| !std::ptr::eq(*it, vote));
        if since.any(|it| !it.is_yes) {
            return;
        }
        let is_before = self.process.rules(&vote.node).is_some_and(|(_, at)| {
            // Not said is whether the way through a fork counts behind its join, and an approval of what
            // the others rejected.
            self.decided.get(&vote.node) == Some(&false)
                && at < stage
                && self.process.stages[at].tasks.len() == 1
        });
        if is_before && (!rules.is_guarded || vote.saw == self.amount) {
            let how = format!("{who} approved {}, and is asked at {node}", vote.node);
            self.broken("asked_twice", how);
        }
    }
}
