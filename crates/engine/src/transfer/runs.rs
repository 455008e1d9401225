//! Repeated activities of the past have the recorded runs, whatever their collections hold today.

use bpmn::{ElementIndex, MultiInstance, Repeat};
use expr::Value;

use super::family::{Hold, Replay};
use super::{INSTANCE_TOO_LARGE, ImportNote, PAST_ACCEPTED, PRESENT_DIFFERS};
use crate::ctx::{Ctx, Move};
use crate::data::run_copies;
use crate::element::{compensation, repetition};
use crate::{BranchEnded, Instance, LocalId, LocalsSet, LoopPlan, LoopRunDone, Place};

impl Replay<'_> {
    /// Opens a repeated activity, and begins its runs.
    pub(super) fn open_runs(
        &mut self,
        ctx: &mut Ctx<'_>,
        branch: LocalId,
        element: ElementIndex,
    ) -> Result<(), ImportNote> {
        let whole = self.stay_of.get(&branch).copied();
        self.keep_own(ctx, branch, element);
        let plan = match (&ctx.element(element).extras().repeat, whole) {
            (Some(Repeat::MultiInstance(rules)), Some(whole)) => {
                self.tell_of_missing_runs(rules, whole);
                self.plan(ctx, branch, rules, whole)?
            }
            (Some(Repeat::MultiInstance(rules)), None) => {
                LoopPlan { total: Some(0), items: None, sequential: rules.sequential }
            }
            (_, Some(whole)) if !self.past.stays[whole].runs.is_empty() => {
                LoopPlan { total: None, items: None, sequential: true }
            }
            _ => {
                ctx.push(Move::Route { branch, element });
                return Ok(());
            }
        };
        repetition::open_planned(ctx, branch, element, plan);
        if let Place::Activity(id) = ctx.state().branch(branch).at {
            self.holds.insert(branch, Hold::Runs(id));
        }
        Ok(())
    }

    /// Tells of an activity that has ended before all its runs, although no condition lets it.
    fn tell_of_missing_runs(&mut self, rules: &MultiInstance, whole: usize) {
        let stay = &self.past.stays[whole];
        let (element, recorded) = (stay.element, stay.runs.len());
        let needs_all = stay.is_completed() && rules.completion.is_none();
        if let Some(told) = self.past.runs_in_all(whole).filter(|it| needs_all && *it > recorded) {
            let reason =
                format!("it has ended after {recorded} of {told} runs; that holds nothing up here");
            self.notice(PAST_ACCEPTED, element, reason);
        }
    }

    fn plan(
        &mut self,
        ctx: &Ctx<'_>,
        branch: LocalId,
        rules: &MultiInstance,
        whole: usize,
    ) -> Result<LoopPlan, ImportNote> {
        let (element, is_open) =
            (self.past.stays[whole].element, self.past.stays[whole].end.is_none());
        let (recorded, told) = (self.past.stays[whole].runs.len(), self.past.runs_in_all(whole));
        let refuse = |replay: &Self, reason: String| {
            Err(replay.note(PRESENT_DIFFERS, Some(element), reason))
        };
        let mut present = Ctx::new(
            ctx.model,
            ctx.library,
            ctx.state(),
            ctx.now,
            ctx.limits,
            &crate::Command::Cancel,
        );
        present.emit(crate::VariablesSet {
            region: Instance::ROOT_REGION,
            variables: self.line.variables.0.clone(),
        });
        let today = repetition::plan(&present, branch, rules);
        let today_items = match today.as_ref().map(|it| &it.items) {
            Ok(Some(Value::List(items))) => items.as_slice(),
            _ => &[],
        };
        let total = match (is_open, rules.sequential, told, &today) {
            (true, true, Some(told), _) => told.max(recorded),
            (true, true, None, Ok(today)) => today.total.map_or(0, |it| it as usize).max(recorded),
            (true, true, None, Err(why)) => {
                return refuse(self, format!("no step says how many `runs` it has, and {why}"));
            }
            (true, false, Some(told), _) if told > recorded => {
                return refuse(self, format!("it has {told} runs, and steps for {recorded}"));
            }
            (true, false, None, Ok(today))
                if today.total.is_some_and(|it| it as usize > recorded) =>
            {
                return refuse(
                    self,
                    "today it has more runs than steps, and none says `runs`".to_owned(),
                );
            }
            _ => recorded,
        };
        if total > ctx.limits.loop_runs_max {
            let reason = format!("it has {total} runs, the limit is {}", ctx.limits.loop_runs_max);
            return Err(self.note(INSTANCE_TOO_LARGE, Some(element), reason));
        }
        if rules.collection.is_some() && total > recorded && total > today_items.len() {
            let why =
                today.as_ref().err().map_or("its collection has fewer items today", String::as_str);
            return refuse(
                self,
                format!("{} of its runs are still to come, but {why}", total - recorded),
            );
        }
        let runs = &self.past.stays[whole].runs;
        let has_ended = |it: &usize| self.past.stays[*it].is_completed();
        if is_open && rules.output_collection.is_some() && runs.iter().any(has_ended) {
            return refuse(self, "the results of its ended runs are not known".to_owned());
        }
        Ok(self.keep_runs(rules, whole, total, today_items))
    }

    /// Plans the runs that count. One that was removed from an open activity counts for nothing.
    fn keep_runs(
        &mut self,
        rules: &MultiInstance,
        whole: usize,
        total: usize,
        today_items: &[Value],
    ) -> LoopPlan {
        let mut runs = self.past.stays[whole].runs.clone();
        let (is_open, recorded) = (self.past.stays[whole].end.is_none(), runs.len());
        let counts = |run: &usize| !(is_open && self.past.stays[*run].is_broken_off());
        let kept = runs.iter().enumerate().filter(|it| counts(it.1));
        let mut items: Vec<Value> =
            kept.map(|(at, run)| self.item(rules, *run, today_items.get(at))).collect();
        runs.retain(counts);
        items.extend(today_items.iter().take(total).skip(recorded).cloned());
        let total = u32::try_from(total - (recorded - runs.len())).ok();
        self.past.stays[whole].runs = runs;
        let items = rules.collection.as_ref().map(|_| Value::List(items.into()));
        LoopPlan { total, items, sequential: rules.sequential }
    }

    /// The item of a run: the recorded one, or else its person if the collection has people.
    fn item(&self, rules: &MultiInstance, run: usize, today: Option<&Value>) -> Value {
        let stay = &self.past.stays[run];
        let own = stay
            .step
            .zip(rules.element_variable.as_deref())
            .and_then(|(step, name)| step.variables.0.get(name));
        let person = stay.task().and_then(|it| it.owner.as_deref().or(it.assignee.as_deref()));
        let person = person
            .filter(|_| !stay.is_open && today.is_none_or(|it| matches!(it, Value::String(_))));
        own.cloned().or(person.map(Value::from)).or_else(|| today.cloned()).unwrap_or_default()
    }

    /// The stay of a branch that is a run.
    pub(super) fn stay_of_run(&self, state: &Instance, run: LocalId) -> Option<usize> {
        let region = state.region(state.branch(run).region);
        let whole = &self.past.stays[*self.stay_of.get(&region.parent?)?];
        whole.runs.get(region.branches.binary_search(&run).ok()?).copied()
    }

    /// A run has ended. The next one begins if there is a stay for it.
    pub(super) fn end_run(&self, ctx: &mut Ctx<'_>, branch: LocalId, element: ElementIndex) {
        let Some((activity, _)) = repetition::loop_of(ctx.state(), branch) else { return };
        let variables = match compensation::remember(ctx, branch, element) {
            true => ctx.state().branch(branch).locals.clone(),
            false => run_copies::at_the_end(ctx, branch),
        };
        let region = ctx.state().region(ctx.state().branch(branch).region);
        let index = region
            .branches
            .binary_search(&branch)
            .ok()
            .and_then(|it| u32::try_from(it).ok())
            .unwrap_or(0);
        let whole = region.parent.and_then(|it| self.stay_of.get(&it));
        let has_next =
            whole.is_some_and(|it| self.past.stays[*it].runs.len() > region.branches.len());
        ctx.emit(BranchEnded { branch });
        if !variables.is_empty() {
            ctx.emit(LocalsSet { branch, variables });
        }
        ctx.emit(LoopRunDone { activity, index, output: None });
        if has_next {
            repetition::make_runs(ctx, activity);
        }
    }
}
