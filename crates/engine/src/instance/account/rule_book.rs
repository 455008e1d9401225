//! What an instance remembers for its rules. The module [`crate::account::rules`] says what it means.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::ElementIndex;
use serde::{Deserialize, Serialize};

use super::Account;
use crate::event::{
    AssignedHow, NewItem, RuleEvent, RuleResult, RuleWaived, RulesChecked, TaskOpened, VoteNoted,
};
use crate::{IncidentCode, Instance, LocalId, is_same_name};

/// The part of the account that is about rules.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
pub(crate) struct RuleBook {
    /// True if the file of a caller has rules.
    pub(crate) is_inherited: bool,
    /// By the revision of the decision.
    pub(crate) notes: BTreeMap<u64, Arc<VoteNoted>>,
    /// Work items that have left the initiator: true if somebody has them in the initiator's place.
    pub(crate) handed: BTreeMap<LocalId, bool>,
    /// The newest check at each node, oldest first.
    pub(crate) checks: Vec<Arc<RulesChecked>>,
    pub(crate) waivers: Vec<Arc<RuleWaived>>,
}

impl Account {
    /// None for an instance that has had nothing to do with rules.
    pub(crate) fn rules(&self) -> Option<&RuleBook> {
        self.seldom.as_ref()?.rules.as_deref()
    }

    fn rules_mut(&mut self) -> &mut RuleBook {
        Arc::make_mut(self.seldom().rules.get_or_insert_default())
    }
}

impl Instance {
    /// The newest check of the rules at each node, oldest first.
    pub fn rule_checks(&self) -> impl DoubleEndedIterator<Item = &RulesChecked> {
        self.account.rules().into_iter().flat_map(|it| &it.checks).map(AsRef::as_ref)
    }

    /// The rules that the newest check at a node has found broken, or could not evaluate.
    pub fn rules_stopping<'a>(&'a self, node: &'a str) -> impl Iterator<Item = &'a RuleResult> {
        let checks = self.rule_checks().filter(move |it| it.node == node);
        checks.flat_map(|it| &it.results).filter(|it| it.verdict.stops())
    }

    /// Every waiver of a rule, oldest first. Those that no longer hold are among them.
    pub fn rule_waivers(&self) -> impl Iterator<Item = &RuleWaived> {
        self.account.rules().into_iter().flat_map(|it| &it.waivers).map(AsRef::as_ref)
    }

    /// True while a rule stops the instance.
    #[must_use]
    pub fn is_stopped_by_rule(&self) -> bool {
        self.incidents.values().any(|it| it.code == IncidentCode::RuleBroken)
    }

    pub(in crate::instance) fn apply_rule(&mut self, event: &RuleEvent) {
        let book = self.account.rules_mut();
        match event {
            RuleEvent::Inherited(_) => book.is_inherited = true,
            RuleEvent::Noted(it) => _ = book.notes.insert(it.vote, Arc::new(it.clone())),
            RuleEvent::Checked(it) => {
                book.checks.retain(|earlier| earlier.node != it.node);
                book.checks.push(Arc::new(it.clone()));
            }
            RuleEvent::Waived(it) => book.waivers.push(Arc::new(it.clone())),
        }
    }

    /// Who has decided a node in the initiator's place. A retract or return gives them a new work item there.
    fn stand_ins_at(&self, node: ElementIndex) -> impl Iterator<Item = &str> {
        let book = self.account.rules();
        let votes = book.into_iter().flat_map(move |book| {
            self.decisions().at(node).filter(|it| {
                book.handed.get(&it.task) == Some(&true)
                    || book.notes.get(&it.revision).is_some_and(|it| it.for_initiator)
            })
        });
        votes.map(|it| it.operator.as_str())
    }

    /// True if a person has decided a node in the initiator's place, even if that was undone.
    pub(crate) fn has_stood_in(&self, node: ElementIndex, user: &str) -> bool {
        self.stand_ins_at(node).any(|it| is_same_name(it, user))
    }

    /// A task opens again for its earlier people. They have their work as they had it.
    pub(super) fn enter_handed_again(&mut self, task: &TaskOpened) {
        let earlier = self.branch(task.branch).readmission.as_ref().and_then(|it| it.vote.as_ref());
        let (Some(earlier), Some(book)) = (earlier, self.account.rules()) else { return };
        let as_before = |new: &NewItem| {
            let mut own = earlier.items.iter().filter(|it| it.1.person() == new.item.person());
            Some((new.id, *own.find_map(|it| book.handed.get(it.0))?))
        };
        let found = Vec::from_iter(task.items.iter().filter_map(as_before));
        self.account.rules_mut().handed.extend(found);
    }

    /// Whoever gets work from the initiator stands in. Whom another administrator or a deadline names does not.
    pub(super) fn enter_handing(&mut self, item: LocalId, how: AssignedHow, by: Option<&str>) {
        let Some((task, found)) = self.item(item) else { return };
        let (holder, node) = (found.owner(), self.activities()[&task].element);
        let is_new = self.account.rules().is_none_or(|it| !it.handed.contains_key(&item));
        let is_hers =
            |it: &str| Some(it) == self.initiator() || (is_new && self.has_stood_in(node, it));
        let stands_in = match how {
            AssignedHow::HandedOver | AssignedHow::Reassigned
                if by.is_some() && by == self.initiator() =>
            {
                true
            }
            AssignedHow::Transferred | AssignedHow::HandedOver | AssignedHow::Substituted
                if holder.is_some_and(is_hers) =>
            {
                true
            }
            AssignedHow::Reassigned | AssignedHow::Escalated
                if self.is_initiators(item, None) || self.stand_ins_at(node).next().is_some() =>
            {
                false
            }
            _ => return,
        };
        self.account.rules_mut().handed.insert(item, stands_in);
    }
}
