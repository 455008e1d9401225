//! The laws, as a user would state them: "follow the diagram with the request as it is now. Has
//! everybody whom you meet said yes to this?"
//!
//! The way that the tokens really took plays no part, so no return or move can make a law forget
//! somebody.

use std::sync::Arc;

use bpmn::{ElementIndex, ElementKind, Mode, OnReject, Threshold, Veto};
use expr::{Scope, Value};

use super::file::refuses;
use super::history::{History, Passing};
use super::votes::{Ballot, Seat};
use super::{Breach, File, Memory, Oracle, Values};
use crate::APPROVE;
use crate::command::Variables;
use crate::key::LocalId;
use crate::search::Law;

/// Something that has to be earned.
#[derive(Clone, Copy)]
pub(super) enum Occasion {
    JobGoesOut(ElementIndex),
    JobIsDone(ElementIndex, LocalId),
    Approved,
}

/// Judges an occasion in the instance at `place`. A job also needs what its callers owe.
pub(super) fn judge(
    oracle: &Oracle<'_>,
    family: &[Arc<Memory>],
    mut place: usize,
    occasion: Occasion,
) -> Result<(), Breach> {
    let (file, mut values) = (&oracle.files[family[place].file], &family[place].values);
    let told = |Breach { law, node, message }| {
        let what = match occasion {
            Occasion::JobGoesOut(job) => format!("{} goes out", file.id(job)),
            Occasion::JobIsDone(job, _) => format!("{} is done", file.id(job)),
            Occasion::Approved => format!("{} ends as approved", file.definition.key),
        };
        Breach { law, node, message: format!("{what}, but {message}") }
    };
    let mut goal = match occasion {
        Occasion::JobGoesOut(job) | Occasion::JobIsDone(job, _) => Some(job),
        Occasion::Approved => None,
    };
    let mut job = match occasion {
        Occasion::JobIsDone(_, id) => Some(id),
        Occasion::JobGoesOut(_) | Occasion::Approved => None,
    };
    loop {
        Case { job: job.take(), ..Case::of(oracle, family, place, values, goal) }
            .judge()
            .map_err(told)?;
        // A caller that has left the call has only a parcel to stop its child with.
        let open = |(caller, call): (usize, _)| Some((caller, family[caller].calls.get(&call)?));
        let Some((caller, (call, _))) =
            family[place].caller.filter(|_| goal.is_some()).and_then(open)
        else {
            return Ok(());
        };
        if family[place].has_own_values {
            values = &family[caller].values;
        }
        (place, goal) = (caller, Some(*call));
    }
}

/// One instance, held against some values.
struct Case<'a> {
    oracle: &'a Oracle<'a>,
    family: &'a [Arc<Memory>],
    memory: &'a Memory,
    file: &'a File<'a>,
    values: &'a Values,
    /// The node that has to be earned. None for the end.
    goal: Option<ElementIndex>,
    /// The job that is done, if that is the goal.
    job: Option<LocalId>,
}

impl<'a> Case<'a> {
    fn of(
        oracle: &'a Oracle<'a>,
        family: &'a [Arc<Memory>],
        place: usize,
        values: &'a Values,
        goal: Option<ElementIndex>,
    ) -> Self {
        let memory = family[place].as_ref();
        Self { oracle, family, memory, file: &oracle.files[memory.file], values, goal, job: None }
    }

    fn judge(&self) -> Result<(), Breach> {
        for (node, it) in self.memory.nodes.iter().filter(|(node, _)| self.counts(**node)) {
            let may_be_read = self.goal.is_some_and(|it| self.file.is_asked_behind(it, *node));
            let is_free = self.file.rules(*node).on_reject == OnReject::Line;
            let is_read = it.history.present().is_some_and(|it| it.is_read);
            let is_settled = is_read || it.history.is_waived() || is_free || may_be_read;
            if refuses(it.history.word()) && !is_settled {
                return self.breach(Law::NoRejectStands, *node, "the reject at {} stands");
            }
        }
        if self.follow_the_lines()? {
            return Ok(());
        }
        let mut on_the_way = self.memory.nodes.iter().filter(|(node, _)| self.counts(**node));
        match on_the_way.find(|(_, it)| refuses(it.history.word()) && !it.history.is_waived()) {
            Some((node, _)) => {
                self.breach(Law::NoRejectStands, *node, "the reject at {} leads elsewhere")
            }
            None if self.memory.was_moved => Ok(()),
            None => {
                self.breach(Law::LinesLeadHere, self.file.order[0], "no line from {} leads here")
            }
        }
    }

    /// True for a node that has a say about the goal.
    fn counts(&self, node: ElementIndex) -> bool {
        self.goal.is_none_or(|goal| self.file.comes_before(node, goal))
    }

    /// Judges each node on the way. True if the way leads to the goal.
    fn follow_the_lines(&self) -> Result<bool, Breach> {
        let definition = self.file.definition;
        // For each node that is reached, the decision that comes to it.
        let mut reached: Vec<Option<Option<&str>>> = vec![None; definition.elements.len()];
        reached[self.file.order[0].0 as usize] = Some(None);
        let mut has_ended = false;
        for node in self.file.order.iter().copied() {
            let Some(before) = reached[node.0 as usize] else { continue };
            if Some(node) == self.goal {
                return Ok(true);
            }
            let history = self.memory.nodes.get(&node).map(|it| &it.history);
            let own =
                if self.is_waived(node) { Some(APPROVE) } else { history.and_then(History::word) };
            let record = history.and_then(History::present);
            let chosen = record.and_then(|it| it.lines.as_ref());
            if self.counts(node) {
                self.judge_node(
                    node,
                    history.unwrap_or(&History::default()),
                    &self.scope(before, record.map(|it| &it.met), &[node]),
                )?;
                self.judge_steps(node, refuses(own))?;
            }
            let element = definition.element(node);
            has_ended |= element.outgoing.is_empty()
                && !matches!(&element.kind, ElementKind::EndEvent(end) if end.rejected);
            let word = own.or(before);
            let next = match history.and_then(History::standing) {
                Some(Passing::Interrupted(event)) => vec![*event],
                _ => {
                    let scope = self.scope(word, chosen.map(|it| &it.1), &self.file.order);
                    let lines = match chosen {
                        // A choice that was waived stays as it was made.
                        Some((lines, _))
                            if self.is_waived(node)
                                && !refuses(history.and_then(History::word)) =>
                        {
                            lines.clone()
                        }
                        _ => self.file.lines(node, &scope),
                    };
                    lines.into_iter().map(|line| definition.flow(line).target).collect()
                }
            };
            for next in next {
                // Behind a join, a reject wins.
                let known = reached[next.0 as usize].get_or_insert(word);
                if !refuses(*known) {
                    *known = word.or(*known);
                }
            }
        }
        Ok(has_ended && self.goal.is_none())
    }

    fn is_waived(&self, node: ElementIndex) -> bool {
        self.memory.nodes.get(&node).is_some_and(|it| it.history.is_waived())
    }

    /// What a choice has to hold for. A variable counts with its present value if one of `guards`
    /// guards it, or if the initiator has changed it. Other changes since `then` are only shown.
    fn scope<'s>(
        &'s self,
        word: Option<&'s str>,
        then: Option<&'s Arc<Variables>>,
        guards: &'s [ElementIndex],
    ) -> impl Scope + 's {
        move |name: &str| {
            let is_guarded =
                || guards.iter().any(|it| self.file.guards(*it, name, &self.memory.given));
            match (name, then) {
                ("decision", _) => word.map(Value::from),
                ("decisions", _) => Some(self.memory.decisions(self.file, |it| self.is_waived(it))),
                (_, Some(then))
                    if name != "initiator"
                        && !is_guarded()
                        && !self.values.resubmitted.contains(name) =>
                {
                    then.get(name).cloned()
                }
                _ => self.oracle.value(self.values, name),
            }
        }
    }

    fn judge_node(
        &self,
        node: ElementIndex,
        history: &History,
        scope: &dyn Scope,
    ) -> Result<(), Breach> {
        let kind = &self.file.definition.element(node).kind;
        let is_asked = matches!(kind, ElementKind::UserTask(_) | ElementKind::CallActivity(_));
        let skip = self.file.rules(node).auto_skip.as_ref();
        if !is_asked || skip.is_some_and(|it| self.file.holds(it, scope)) {
            return Ok(());
        }
        // In a split flow, one part may open a node that was waived for the other.
        if history.is_waived() || (self.memory.is_split && history.is_waived_or_open_again()) {
            return self.judge_waiver(node, history);
        }
        match if self.memory.is_split { history.last_passing() } else { history.standing() } {
            None => self.breach(Law::NobodyIsOwed, node, "{} has not approved"),
            Some(Passing::Interrupted(_)) => Ok(()),
            Some(Passing::Decided(word, _)) if refuses(word.as_deref()) => Ok(()),
            Some(Passing::Decided(_, ballot)) => self.count(ballot, self.file.people(node, scope)),
            Some(Passing::Skipped) if self.file.people(node, scope).is_empty() => Ok(()),
            Some(Passing::Skipped) => {
                self.breach(Law::NobodyIsOwed, node, "{} was skipped for other values")
            }
            Some(Passing::Called(child)) if self.family[*child].is_approved => {
                Case::of(self.oracle, self.family, *child, self.values, None).judge()
            }
            Some(Passing::Called(_)) => self.breach(
                Law::NoRejectStands,
                node,
                "the process that {} called was not approved",
            ),
        }
    }

    /// The oracle does not tell the parts of a split flow apart, and one of them may ask the node.
    fn judge_waiver(&self, node: ElementIndex, history: &History) -> Result<(), Breach> {
        let unseen = |then: &Arc<Variables>| {
            let mut changed = self.values.now.iter().filter(|it| then.get(it.0) != Some(it.1));
            changed.find_map(|it| self.had_to_see(node, it.0))
        };
        let laws: Option<Vec<Law>> = history.waived_for().iter().map(unseen).collect();
        let counts = !self.file.is_draft(node) && !history.is_left_behind();
        match laws.and_then(|mut it| it.pop()).filter(|_| counts) {
            Some(law) => self.breach(law, node, "{} was waived for other values"),
            None => Ok(()),
        }
    }

    /// On the way that the file draws for a refusal, the steps of that node are not owed. Nor are they by a part of
    /// the flow that does not wait for the node.
    fn judge_steps(&self, node: ElementIndex, is_refused: bool) -> Result<(), Breach> {
        if self.memory.nodes.get(&node).is_some_and(|it| it.history.is_left_behind()) {
            return Ok(());
        }
        let steps =
            self.memory.steps.iter().filter(|it| it.inserted.element == node && !is_refused);
        // In a split flow, a step that is inserted later waits for the other part.
        let is_later = |id: LocalId| self.memory.is_split && self.job.is_some_and(|job| job < id);
        for step in steps.filter(|it| !it.history.is_waived() && !is_later(it.ids[0])) {
            match step.history.standing() {
                Some(Passing::Decided(_, ballot)) => {
                    ballot.seats.values().try_for_each(|seat| self.approves(ballot, seat))?;
                }
                _ => return self.breach(Law::NobodyIsOwed, node, "a step at {} has not approved"),
            }
        }
        Ok(())
    }

    /// Counts the votes of a task that the engine has passed. `named` are the people whom the file
    /// names now.
    fn count(&self, ballot: &Ballot, mut named: Vec<String>) -> Result<(), Breach> {
        let (rules, node) = (self.file.rules(ballot.node), &self.memory.nodes[&ballot.node]);
        named.retain(|user| !node.removed.contains(user) && !ballot.removed.contains(user));
        let is_vote = matches!(rules.mode, Mode::Vote { .. });
        let (mut missing, mut doubt) = (named.clone(), None);
        for unit in &ballot.units {
            let seats = || unit.iter().filter_map(|id| ballot.seats.get(id));
            let says_no =
                |seat: &&Seat| seat.vote.as_ref().is_some_and(|it| refuses(it.word.as_deref()));
            if let Some(seat) = seats().find(says_no) {
                let has_veto = match &rules.veto {
                    Veto::Nobody => false,
                    Veto::Everybody => true,
                    Veto::Users(users) => users.contains(&seat.owner),
                };
                if is_vote && !has_veto {
                    continue;
                }
                let message = format!("the reject of {} at {{}} stands", seat.owner);
                return self.breach(Law::NoRejectStands, ballot.node, &message);
            }
            let approved = seats().try_for_each(|seat| self.approves(ballot, seat));
            match (seats().find(|seat| seat.added_by.is_none()), approved) {
                (None, approved) => approved?,
                (Some(seat), Err(why)) if seat.vote.is_some() => doubt = Some(why),
                (Some(_), Err(_)) => {}
                (Some(Seat { owner, .. }), Ok(())) => {
                    let stands_for =
                        |it: &String| node.stands_for.contains(&(owner.clone(), it.clone()));
                    let own = missing.iter().position(|it| it == owner);
                    if let Some(place) = own.or_else(|| missing.iter().position(stands_for)) {
                        missing.remove(place);
                    }
                }
            }
        }
        let (approved, all) = (named.len() - missing.len(), named.len());
        let is_enough = match rules.mode {
            Mode::Any => approved >= all.min(1),
            Mode::All => approved == all,
            Mode::Vote { pass_at: Threshold::Ratio(share), .. } => {
                approved * 10_000 >= all * share as usize
            }
            Mode::Vote { pass_at: Threshold::Count(count) | Threshold::Weight(count), .. } => {
                approved >= all.min(count as usize)
            }
        };
        if is_enough {
            return Ok(());
        }
        let message = format!("{{}} lacks the approval of {}", missing.join(", "));
        doubt.map_or_else(|| self.breach(Law::NobodyIsOwed, ballot.node, &message), Err)
    }

    /// Whether a seat has said yes to the request as it is.
    fn approves(&self, ballot: &Ballot, seat: &Seat) -> Result<(), Breach> {
        let (node, user) = (ballot.node, &seat.owner);
        let rules = self.file.rules(node);
        let breach = |law, what: &str| self.breach(law, node, &format!("{user} at {{}} {what}"));
        let Some(vote) = &seat.vote else { return breach(Law::NobodyIsOwed, "has not decided") };
        let word = vote.word.as_deref();
        if !self.file.approves(node, word) {
            return breach(Law::NobodyIsOwed, &format!("said {}", word.unwrap_or_default()));
        }
        let asks = |it: &String| it == "*" || it == APPROVE || Some(it.as_str()) == word;
        if ballot.step.is_none() && !vote.is_signed && rules.signature_for.iter().any(asks) {
            return breach(Law::NobodyIsOwed, "has not signed");
        }
        // At a draft the request is written. Only a step behind it can approve what it says.
        let mut behind = self.memory.steps.iter().filter(|it| !it.inserted.before);
        let looks = !self.file.is_draft(node)
            || ballot.step.is_some_and(|id| behind.any(|it| it.ids.contains(&id)));
        let Some(seen) = vote.seen.as_ref().filter(|_| looks) else { return Ok(()) };
        for (name, value) in self.values.now.iter().filter(|(name, it)| seen.get(*name) != Some(it))
        {
            if let Some(law) = self.had_to_see(node, name) {
                return breach(law, &format!("did not see that {name} is {}", value.to_text()));
            }
        }
        Ok(())
    }

    /// The law by which the people of a node have to see the present value of a variable.
    fn had_to_see(&self, node: ElementIndex, name: &str) -> Option<Law> {
        if self.file.guards(node, name, &self.memory.given) {
            return Some(Law::GuardedWasSeen);
        }
        let is_resubmitted = self.values.resubmitted.contains(name);
        (self.file.rules(node).guarded.is_empty() && is_resubmitted && self.file.shows(node, name))
            .then_some(Law::ChangeWasSeen)
    }

    /// `{}` in the message stands for the node.
    fn breach(&self, law: Law, node: ElementIndex, message: &str) -> Result<(), Breach> {
        let node = self.file.id(node).to_owned();
        Err(Breach { law, message: message.replace("{}", &node), node })
    }
}
