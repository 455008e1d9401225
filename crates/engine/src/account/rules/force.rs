//! The rules that hold for an instance now: those of every version that it has run, of its callers, and of the
//! company. So neither a migration nor a call leaves a rule behind.

use std::collections::BTreeSet;
use std::sync::Arc;

use bpmn::{ElementIndex, RequestRule, Text};
use expr::Value;

use super::below::{self, Origin};
use super::condition::Condition;
use super::reach::{self, Stake};
use crate::account::{called, calls, copies};
use crate::command::{DefinitionRef, Variables};
use crate::ctx::Ctx;
use crate::data::computed::ByNow;
use crate::data::evaluate;
use crate::data::fields::calculate;
use crate::directory::Directory;
use crate::event::RulesInherited;
use crate::instance::Instance;
use crate::key::LocalId;
use crate::model::Model;

/// A rule that holds.
pub(super) struct Binding {
    pub(super) rule: RequestRule,
    /// None for a rule of the company.
    pub(super) file: Option<DefinitionRef>,
    pub(super) condition: Condition,
    /// How many calls above this instance its request is. It is checked at the end of that one.
    pub(super) height: usize,
    /// True if the rule is not for this process, unless an expression gives the name of one of its payments.
    pub(super) is_dormant: bool,
    /// For the rule of a process that its request has called.
    pub(super) origin: Option<Origin>,
}

/// The rules of an instance, and what they are read against.
pub(super) struct Force {
    pub(super) bindings: Vec<Binding>,
    /// The nearest first.
    pub(super) callers: Vec<(Arc<Model>, Instance)>,
    pub(super) directory: Arc<Directory>,
    /// The variables that any rule may read. A rule of the company may be for a process that is called later.
    pub(super) names: BTreeSet<Arc<str>>,
}

/// The models of the versions that an instance has left.
pub(super) fn earlier_models(ctx: &Ctx<'_>, state: &Instance) -> Vec<(DefinitionRef, Arc<Model>)> {
    let earlier = state.definitions().filter(|it| it != state.definition());
    earlier.filter_map(|it| ctx.library.model(&it).map(|model| (it, model))).collect()
}

/// True if a file has rules for an instance.
pub(super) fn has_own(ctx: &Ctx<'_>, model: &Model, state: &Instance) -> bool {
    !model.definition().rules.is_empty()
        || (model.has_calls() && calls::has_rules(ctx, model))
        || state.account().rules().is_some_and(|it| it.is_inherited)
        || (state.parent().is_some() && state.imported().is_some())
        || earlier_models(ctx, state).iter().any(|it| !it.1.definition().rules.is_empty())
}

/// A called instance starts. It notes that its caller has rules, so that others need not look at every step.
pub(crate) fn inherit(ctx: &mut Ctx<'_>) {
    let caller = ctx.state().parent().and_then(|it| ctx.library.instance(it.instance));
    let model = caller.as_ref().and_then(|it| ctx.library.model(it.definition()));
    if caller.zip(model).is_some_and(|(caller, model)| has_own(ctx, &model, &caller)) {
        ctx.emit(RulesInherited {});
    }
}

/// The variables that the rules of an instance read.
pub(crate) fn names_read(ctx: &Ctx<'_>) -> BTreeSet<String> {
    Force::of(ctx).iter().flat_map(|it| &it.names).map(ToString::to_string).collect()
}

/// The rules of the processes that an instance has called, and of the others that its callers have.
fn of_calls(ctx: &Ctx<'_>, callers: &[(Arc<Model>, Instance)]) -> Vec<Binding> {
    let mut found = if ctx.model.has_calls() { below::bindings(ctx, 0, None) } else { Vec::new() };
    let mut own = ctx.state();
    for (height, (_, caller)) in (1..).zip(callers) {
        let call = own.parent().and_then(|it| caller.activity(it.call)).map(|it| it.branch);
        let read = |there: &Ctx<'_>| {
            below::seen_from(there, below::bindings(there, height, Some(own.key())), call)
        };
        found.extend(called::inside(ctx, caller.key(), read).unwrap_or_default());
        own = caller;
    }
    found
}

/// The copy of a variable that sub-processes around a branch have under another name. It counts if it is mapped back,
/// or if it has changed and is no working value of a script.
fn copy(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Option<Value> {
    let (state, mut own) = (ctx.state(), name);
    let at = state.branch(branch).path.last().map(|it| it.element);
    for scope in Vec::from_iter(ctx.model.around(at).skip(1)).into_iter().rev() {
        let counts = |it: &&str| {
            let mut changes = state.account().changes_since(0).flat_map(|it| &it.before);
            calls::outputs(ctx, scope).any(|out| out.target == [own] && ctx.model.copies(out, it))
                || (!copies::is_computed_in(ctx, scope, it)
                    && changes.any(|(name, before)| &**name == *it && before.is_some()))
        };
        own = calls::renamed(ctx.model, scope, own).filter(counts).unwrap_or(own);
    }
    state.variable(branch, own).filter(|_| own != name).cloned()
}

/// The same around the call of an instance that has not changed the variable itself.
fn copy_in_callers(ctx: &Ctx<'_>, name: &str) -> Option<Value> {
    let parent = ctx.state().parent().filter(|_| !ctx.state().has_changed_since_start(name))?;
    called::inside(ctx, parent.instance, |caller| {
        let call = caller.state().activity(parent.call)?;
        copy(caller, call.branch, name).or_else(|| copy_in_callers(caller, name))
    })?
}

impl Force {
    /// None if neither a file nor the company has any rule.
    pub(super) fn of(ctx: &Ctx<'_>) -> Option<Self> {
        if ctx.ignores_rules { None } else { Self::also_for_the_past(ctx) }
    }

    /// The same while an import is replayed.
    pub(super) fn also_for_the_past(ctx: &Ctx<'_>) -> Option<Self> {
        let directory = ctx.library.directory();
        if directory.rules.is_empty() && !has_own(ctx, ctx.model, ctx.state()) {
            return None;
        }
        let caller = |of: &Instance| {
            let state = ctx.library.instance(of.parent()?.instance)?;
            Some((ctx.library.model(state.definition())?, state))
        };
        let callers: Vec<_> =
            std::iter::successors(caller(ctx.state()), |it| caller(&it.1)).collect();
        let above = callers.iter().map(|(model, state)| (model.as_ref(), state));
        let line: Vec<(&Model, &Instance)> =
            [(ctx.model, ctx.state())].into_iter().chain(above).collect();
        let (mut bindings, mut names) = (Vec::<Binding>::new(), BTreeSet::new());
        for (height, (model, state)) in line.iter().enumerate() {
            let earlier = earlier_models(ctx, state);
            let earlier = earlier.iter().map(|(file, model)| (file, model.as_ref()));
            for (file, model) in [(state.definition(), *model)].into_iter().chain(earlier) {
                for rule in model.definition().rules.iter().map(|it| &it.rule) {
                    if !bindings.iter().any(|it| it.height == height && it.rule == *rule) {
                        let (condition, file) =
                            (Condition::in_file(rule, model), Some(file.clone()));
                        names.extend(condition.names().cloned());
                        bindings.push(Binding {
                            rule: rule.clone(),
                            file,
                            condition,
                            height,
                            is_dormant: false,
                            origin: None,
                        });
                    }
                }
            }
        }
        for rule in &directory.rules {
            let condition = Condition::of(rule, ctx.limits);
            names.extend(condition.names().cloned());
            let is_for = |(model, state): &(&Model, &Instance)| {
                let is_set = |name: &str| of_process(state, name).is_some();
                let is_for = |model: &Model| reach::is_for(model, rule, &condition, &is_set);
                is_for(model) || earlier_models(ctx, state).iter().any(|it| is_for(&it.1))
            };
            let found = line.iter().rposition(is_for);
            if found.is_some() || (!rule.payments.is_empty() && reach::may_be_for(ctx.model, rule))
            {
                let (height, is_dormant) = (found.unwrap_or(0), found.is_none());
                bindings.push(Binding {
                    rule: rule.clone(),
                    file: None,
                    condition,
                    height,
                    is_dormant,
                    origin: None,
                });
            }
        }
        let of_calls = of_calls(ctx, &callers);
        names.extend(of_calls.iter().flat_map(|it| it.condition.names()).cloned());
        bindings.extend(of_calls);
        Some(Self { bindings, callers, directory, names })
    }

    /// The person whose request it is.
    pub(super) fn initiator<'a>(&'a self, ctx: &'a Ctx<'_>) -> Option<&'a str> {
        let mut callers = self.callers.iter().rev();
        callers.find_map(|it| it.1.initiator()).or(ctx.state().initiator())
    }

    /// A variable as a branch sees it.
    pub(super) fn value(&self, ctx: &Ctx<'_>, branch: Option<LocalId>, name: &str) -> Value {
        self.calculated_anew(ctx, branch, name)
            .unwrap_or_else(|| self.stored_value(ctx, branch, name))
    }

    /// If the instance has no variable of that name, its callers may have. Their calls may have handed it in under
    /// another, and then people see that copy.
    fn stored_value(&self, ctx: &Ctx<'_>, branch: Option<LocalId>, name: &str) -> Value {
        let state = ctx.state();
        let own =
            |name| branch.map_or_else(|| of_process(state, name), |it| state.variable(it, name));
        let of_callers = || {
            let height = self.callers.iter().position(|it| of_process(&it.1, name).is_some())?;
            let (mut name, mut found) = (name, of_process(&self.callers[height].1, name));
            for (at, (model, caller)) in self.callers[..=height].iter().enumerate().rev() {
                let below = at.checked_sub(1).map(|it| &self.callers[it].1);
                let call = below.unwrap_or(state).parent().and_then(|it| caller.activity(it.call));
                name = call.and_then(|it| calls::renamed(model, it.element, name)).unwrap_or(name);
                found = below.map_or_else(|| own(name), |it| of_process(it, name)).or(found);
            }
            found
        };
        let of_calls = || self.bindings.iter().find_map(|it| it.origin.as_ref()?.values.get(name));
        let copy = branch.and_then(|it| copy(ctx, it, name).or_else(|| copy_in_callers(ctx, name)));
        copy.or_else(|| own(name).or_else(of_callers).or_else(of_calls).cloned())
            .unwrap_or(Value::Null)
    }

    /// The value that a calculated field would have with the copies of its sources that a branch sees. None if
    /// that is its present value.
    fn calculated_anew(&self, ctx: &Ctx<'_>, branch: Option<LocalId>, name: &str) -> Option<Value> {
        let callers = self.callers.iter().map(|(model, state)| (model.as_ref(), state));
        let mut line = [(ctx.model, ctx.state())].into_iter().chain(callers);
        let (model, state) =
            line.find(|it| it.0.field(name).is_some_and(|it| it.calculate.is_some()))?;
        let stored = |name: &str| self.stored_value(ctx, branch, name);
        calculate::result_for(model, ctx.limits, name, stored)
            .filter(|it| of_process(state, name).is_some_and(|present| it != present))
    }

    /// The values of a rule's request. If a branch sees other ones, as its own variables or in a called instance,
    /// these follow. The rule has to hold for all.
    pub(super) fn views(
        &self,
        ctx: &Ctx<'_>,
        of: &Binding,
        branch: Option<LocalId>,
    ) -> Vec<Variables> {
        if let Some(origin) = &of.origin {
            return vec![origin.values.clone()];
        }
        let request = of.height.checked_sub(1).map_or(ctx.state(), |it| &self.callers[it].1);
        let names = of.condition.names();
        let seen: Variables = names.map(|it| (it.clone(), self.value(ctx, branch, it))).collect();
        let mut whole = seen.clone();
        for (name, value) in &mut whole {
            of_process(request, name).into_iter().for_each(|it| value.clone_from(it));
        }
        // A changed copy of a calculated field may differ from what the copies of its sources give.
        let mut written = seen.clone();
        for (name, value) in &mut written {
            let stored = self.stored_value(ctx, branch, name);
            if stored != whole[name] {
                *value = stored;
            }
        }
        let mut views = vec![whole, written, seen];
        views.dedup();
        views
    }

    /// True if the instance or a caller has a variable, or its file names it.
    pub(super) fn knows(&self, ctx: &Ctx<'_>, branch: Option<LocalId>, name: &str) -> bool {
        self.value(ctx, branch, name) != Value::Null
            || of_process(ctx.state(), name).is_some()
            || ctx.model.knows(name)
            || self.callers.iter().any(|it| it.0.knows(name))
    }
}

impl Binding {
    /// What a step of an instance is to this rule: the most that any of its versions says.
    pub(super) fn stake(&self, ctx: &Ctx<'_>, element: ElementIndex) -> Stake {
        let earlier = earlier_models(ctx, ctx.state());
        self.stake_after(ctx.model, element, earlier.iter().map(|it| it.1.as_ref()))
    }

    /// The same for a step of any version that comes after some others.
    pub(super) fn stake_after<'m>(
        &self,
        model: &Model,
        element: ElementIndex,
        earlier: impl Iterator<Item = &'m Model>,
    ) -> Stake {
        let of = |model: &Model, it| reach::stake(model, it, &self.rule, self.file.is_none());
        let step = model.definition().element(element);
        let earlier = earlier.flat_map(|model| {
            reach::counterparts(model, step).into_iter().map(move |it| of(model, it))
        });
        earlier.fold(of(model, element), Stake::max)
    }

    /// True if a job type or message is among the payments of this rule. It may be an expression.
    pub(super) fn pays_by(&self, ctx: &Ctx<'_>, branch: LocalId, name: &Text) -> bool {
        let payments = &self.rule.payments;
        !payments.is_empty()
            && evaluate::text(ctx, branch, name).is_ok_and(|it| reach::is_among(payments, &it))
    }
}

/// These values of an instance as its scripts and tables would compute them now, if people have changed a source since.
pub(super) fn with_scripts_run_again(ctx: &Ctx<'_>, values: &Variables) -> Option<Variables> {
    let state = ctx.state();
    if !state.account().has_changes()
        || !calls::computed(ctx).iter().any(|it| values.contains_key(&**it))
    {
        return None;
    }
    let changes = state.account().changes_since(0).filter(|it| it.is_by_person());
    let entered = BTreeSet::from_iter(changes.flat_map(|it| &it.before).map(|it| it.0.clone()));
    let (way, given) = (state.way(), Variables::new());
    let mut now = ByNow::new(ctx, &way, &given, entered);
    for (branch, index) in way {
        now.pass(ctx, branch, &state.branch(branch).path[index]);
    }
    let mut made = now.values();
    made.retain(|name, value| {
        *value != Value::Null && values.contains_key(name) && now.touches([name].into_iter())
    });
    Some(values.clone().into_iter().chain(made).collect()).filter(|it| it != values)
}

/// A variable of the process itself.
pub(super) fn of_process<'a>(state: &'a Instance, name: &str) -> Option<&'a Value> {
    state.variable_in(Instance::ROOT_REGION, name)
}
