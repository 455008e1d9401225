//! Evaluates decisions. Required decisions come first, each is evaluated once, and all share one
//! fuel.
//!
//! Every evaluation ends with an outcome, whatever the model and the variables. What fails is null,
//! and the outcome says why. The evaluator calls itself once per level of boxed expressions and
//! once per called function. Limits bound both.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{Fuel, Limits, Program, Scope, Value};

use crate::error::{Answer, DecisionError, DecisionErrorCode, Failure};
use crate::frame::{Base, Frame, Outer};
use crate::model::{Decision, DecisionIndex, DecisionModel, Expression, HitPolicy, Offer, Offered};
use crate::outcome::{DecisionOutcome, TableHits};

/// How many failures of one evaluation are kept. The first ones are the most useful.
const FAILURES_MAX: usize = 20;

impl DecisionModel {
    /// Evaluates the decision, service or function with this id or name.
    ///
    /// `scope` has the variables. The arguments of a service or function are the variables with
    /// their names. The fuel of `limits` is for everything together, with required decisions and
    /// all their texts.
    ///
    /// What fails is null, and the outcome says why. [`DecisionErrorCode`] lists the reasons.
    ///
    /// # Errors
    ///
    /// The model has nothing with this id or name.
    pub fn decide(
        &self,
        id_or_name: &str,
        scope: &dyn Scope,
        limits: &Limits,
    ) -> Result<DecisionOutcome, DecisionError> {
        let Some(offer) = self.offer(id_or_name) else {
            let known: Vec<&str> = self.offers.iter().take(5).map(|known| &*known.id).collect();
            let message = format!("there is no such decision; there are {}", known.join(", "));
            let failure = Failure::new(DecisionErrorCode::DecisionUnknown, message);
            return Err(failure.in_decision(id_or_name));
        };
        let evaluation = Evaluation {
            model: self,
            limits,
            fuel: Fuel::new(limits),
            open_levels: Cell::new(0),
            matched: RefCell::default(),
            failures: RefCell::default(),
            decision: RefCell::new(offer.id.clone()),
        };
        let value = evaluation.offered(offer, scope).unwrap_or_else(|failure| {
            // A limit was reached.
            evaluation.note(failure);
            Value::Null
        });
        Ok(self.outcome(offer, plain(value), evaluation))
    }

    fn outcome(&self, offer: &Offer, value: Value, evaluation: Evaluation<'_>) -> DecisionOutcome {
        let matched = evaluation.matched.into_inner();
        let failures = evaluation.failures.into_inner();
        let mut outcome = DecisionOutcome {
            decision: offer.id.clone(),
            value,
            matched,
            failures,
            is_list: false,
            has_result: true,
            entry: None,
        };
        let Offered::Decision(index) = offer.what else {
            outcome.entry = offer.name.clone().or(Some(offer.id.clone()));
            return outcome;
        };
        let decision = self.decision(index);
        if let Some(table) = self.table_of(decision) {
            outcome.is_list = table.hit_policy.gives_list();
            // The last evaluated table is that of the decision itself.
            let hit = outcome.matched.last().is_some_and(|last| !last.rules.is_empty());
            let aggregates = matches!(table.hit_policy, HitPolicy::Collect(Some(_)));
            outcome.has_result = hit || aggregates || outcome.value != Value::Null;
            if let [single] = table.outputs.as_slice() {
                outcome.entry = single.name.clone().or(Some(decision.variable.clone()));
            }
        } else if !matches!(self.plain(decision.logic), Expression::Context { result: None, .. }) {
            outcome.entry = Some(decision.variable.clone());
        }
        outcome
    }
}

/// One evaluation, with everything that it requires.
pub(crate) struct Evaluation<'m> {
    pub(crate) model: &'m DecisionModel,
    pub(crate) limits: &'m Limits,
    pub(crate) fuel: Fuel,
    /// How many nested boxed expressions are being evaluated.
    pub(crate) open_levels: Cell<usize>,
    pub(crate) matched: RefCell<Vec<TableHits>>,
    failures: RefCell<Vec<DecisionError>>,
    /// Id of the decision that is being evaluated.
    pub(crate) decision: RefCell<Arc<str>>,
}

/// Values of decisions.
pub(crate) type Results = BTreeMap<DecisionIndex, Value>;

impl Evaluation<'_> {
    /// Notes why something is null.
    pub(crate) fn note(&self, failure: Failure) {
        let mut failures = self.failures.borrow_mut();
        if failures.len() < FAILURES_MAX {
            failures.push(failure.in_decision(&self.decision.borrow()));
        }
    }

    fn offered(&self, offer: &Offer, scope: &dyn Scope) -> Answer {
        match offer.what {
            Offered::Decision(index) => {
                let mut results = self.results(&[index], Results::new(), scope)?;
                Ok(results.remove(&index).unwrap_or_default())
            }
            Offered::Function(index) => self.asked(index, scope),
        }
    }

    /// The results of `targets` and of everything that they require. Results in `given` are not
    /// computed again.
    pub(crate) fn results(
        &self,
        targets: &[DecisionIndex],
        given: Results,
        scope: &dyn Scope,
    ) -> Answer<Results> {
        let mut results = given;
        let asking = self.decision.borrow().clone();
        for index in self.needed(targets, &results)? {
            let decision = self.model.decision(index);
            *self.decision.borrow_mut() = decision.id.clone();
            let value = self.decision(decision, &results, scope)?;
            results.insert(index, value);
        }
        *self.decision.borrow_mut() = asking;
        Ok(results)
    }

    /// The decisions that are still missing, in the order of evaluation.
    fn needed(&self, targets: &[DecisionIndex], given: &Results) -> Answer<Vec<DecisionIndex>> {
        let model = self.model;
        self.charge(1 + model.order.len() / DECISIONS_PER_STEP)?;
        let mut is_needed = vec![false; model.decisions.len()];
        targets.iter().for_each(|target| is_needed[target.0 as usize] = true);
        let mut order = Vec::new();
        // In reverse order, every decision comes after those that require it.
        for index in model.order.iter().rev() {
            if is_needed[index.0 as usize] && !given.contains_key(index) {
                order.push(*index);
                for required in &model.decision(*index).required {
                    is_needed[required.index.0 as usize] = true;
                }
            }
        }
        order.reverse();
        Ok(order)
    }

    fn decision(&self, decision: &Decision, results: &Results, scope: &dyn Scope) -> Answer {
        let globals = &self.model.globals[decision.file];
        let base = Base { evaluation: self, globals, caller: scope, sees_variables: true };
        let mut frame = Frame::new(Outer::Base(&base));
        self.bind(decision, results, scope, &mut frame)?;
        self.expression(decision.logic, &frame)
    }

    /// Evaluates a FEEL text. If a part failed and is null, this is noted. Fails if the whole text
    /// is null because of that, or has no value.
    pub(crate) fn text(&self, program: &Program, scope: &dyn Scope) -> Answer {
        if let Some(literal) = program.as_literal() {
            self.charge(1)?;
            return Ok(literal.clone());
        }
        let value = expr::evaluate_with(program, scope, self.limits, &self.fuel);
        match (value.map_err(Failure::of)?, self.fuel.take_failure()) {
            (Value::Null, Some(failure)) => Err(Failure::of(failure)),
            (value, failure) => {
                failure.into_iter().for_each(|failure| self.note(Failure::of(failure)));
                Ok(value)
            }
        }
    }
}

/// The value without functions, because nobody could call them any more. A context loses these
/// entries. Elsewhere they become null. The function calls itself once per level of the value.
fn plain(value: Value) -> Value {
    match value {
        Value::Context(entries) => {
            let data = entries.iter().filter(|(_, entry)| !matches!(entry, Value::Function(_)));
            let data = data.map(|(name, entry)| (name.clone(), plain(entry.clone())));
            Value::Context(Arc::new(data.collect()))
        }
        Value::List(items) => {
            Value::List(Arc::new(items.iter().map(|item| plain(item.clone())).collect()))
        }
        Value::Function(_) => Value::Null,
        Value::Range(range) => Value::from(range.stored()),
        data => data,
    }
}

/// One step of fuel pays for looking at this many decisions.
const DECISIONS_PER_STEP: usize = 16;

/// The kind of a value, with its article: `a number`.
pub(crate) fn kind_of(value: &Value) -> String {
    let name = value.type_name();
    let article = if name.starts_with(['a', 'e', 'i', 'o', 'u']) { "an" } else { "a" };
    format!("{article} {name}")
}
