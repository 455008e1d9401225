//! Evaluates texts and expressions of a definition with the variables of a branch.

use std::collections::BTreeMap;
use std::sync::Arc;

use bpmn::{ElementKind, Expression, Mapping, MappingSource, Text};
use expr::Value;

use crate::account::{choices, combined, words};
use crate::back::first_decision;
use crate::command::Variables;
use crate::ctx::Ctx;
use crate::data::clock::{Clock, OnlyTime};
use crate::element::{io_mapping, repetition};
use crate::instance::{DECISION, is_digest};
use crate::key::LocalId;
use crate::limits::Limits;
use crate::model::Model;

/// No additional variables.
const NOTHING: &Variables = &Variables::new();

/// The variable by which files of the Java engines refer to their instance.
const EXECUTION: &str = "execution";

/// The name by which every expression can read who started the instance.
pub(crate) const INITIATOR: &str = "initiator";

/// The name by which expressions read the decision of each task, by node. A variable with that name
/// is never visible, so nobody can hide a refusal with it.
pub(crate) const DECISIONS: &str = "decisions";

/// The names that an expression can read: additional variables, then those of a branch or scope,
/// then data of the instance itself (who started it, the decisions, the counters of the loop around
/// it).
pub(crate) struct Seen<'a> {
    ctx: &'a Ctx<'a>,
    from: From,
    more: &'a Variables,
    clock: Clock<'a>,
}

/// The place of an expression.
#[derive(Clone, Copy)]
enum From {
    Branch(LocalId),
    Scope(LocalId),
}

impl expr::Scope for Seen<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        if let Some(value) = self.more.get(name) {
            return Some(value.clone());
        }
        if name.starts_with("${") {
            return self.ctx.answers.needed(name);
        }
        self.variable(name).or_else(|| self.of_instance(name))
    }

    fn now_millis(&self) -> Option<i64> {
        self.clock.millis()
    }

    fn time_zone(&self) -> Option<String> {
        Some(self.clock.time_zone())
    }

    fn draw(&self) -> Option<Vec<u64>> {
        let branch = match self.from {
            From::Branch(branch) => Some(branch),
            From::Scope(_) => None,
        };
        Some(self.ctx.dice.draw(self.ctx.state(), branch, self.clock.now))
    }
}

/// Only these variables, with the time and the dice of a step.
struct Only<'a>(&'a Ctx<'a>, &'a Variables);

impl expr::Scope for Only<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        self.1.get(name).cloned()
    }

    fn now_millis(&self) -> Option<i64> {
        i64::try_from(self.0.clock.0).ok()
    }

    fn time_zone(&self) -> Option<String> {
        Some(Clock::of(self.0).time_zone())
    }

    fn draw(&self) -> Option<Vec<u64>> {
        Some(self.0.dice.draw(self.0.state(), None, self.0.clock))
    }
}

/// True for a name that has a value without a variable; see [`Seen`].
pub(crate) fn is_told_by_instance(name: &str) -> bool {
    [INITIATOR, DECISION, DECISIONS, EXECUTION].contains(&name) || is_counter(name)
}

fn is_counter(name: &str) -> bool {
    name.starts_with("nrOf") || name.starts_with("numberOf")
}

impl Seen<'_> {
    fn variable(&self, name: &str) -> Option<Value> {
        if let (DECISION, From::Branch(branch)) = (name, self.from)
            && let Some(word) = combined::call_words::read(self.ctx, branch)
            && (!self.is_undecided(branch) || first_decision::is_made(self.ctx))
        {
            return Some(word);
        }
        if let From::Branch(branch) = self.from
            && let Some(own) = combined::verdicts::read(self.ctx, branch, name)
        {
            return Some(own).filter(|it| *it != Value::Null);
        }
        match (name, self.from) {
            (DECISIONS, _) => None,
            (DECISION, From::Branch(branch)) => {
                self.ctx.state().variable_decision(branch).filter(|_| !self.is_undecided(branch))
            }
            (_, From::Branch(branch)) => self.ctx.state().variable(branch, name),
            (_, From::Scope(scope)) => self.ctx.state().variable_in(scope, name),
        }
        .cloned()
    }

    /// True if the last task of a branch was to be approved, and ended without a decision. A variable
    /// from before that does not decide in its place.
    fn is_undecided(&self, branch: LocalId) -> bool {
        let mut tasks = self.ctx.state().branch(branch).path.iter().rev().filter_map(|visit| {
            let ElementKind::UserTask(task) =
                &self.ctx.model.definition().element(visit.element).kind
            else {
                return None;
            };
            Some(
                task.approval.is_some()
                    && visit.done.is_none()
                    && visit.region.is_none()
                    && self.ctx.state().changed_at(DECISION) < visit.gave,
            )
        });
        tasks.next() == Some(true)
    }

    /// Data of the instance that can be read like a variable. A missing person is null.
    fn of_instance(&self, name: &str) -> Option<Value> {
        match (name, self.from) {
            (INITIATOR, _) => Some(self.ctx.state().initiator().map_or(Value::Null, Value::from)),
            (DECISIONS, _) => Some(self.decisions()),
            (DECISION, From::Branch(branch)) => {
                combined::decision_after(self.ctx, branch, usize::MAX)
                    .map(|it| Value::from(words::as_read(self.ctx.model, it)))
            }
            (EXECUTION, From::Branch(_)) => Some(self.execution()),
            (_, From::Branch(branch)) => self.counter(branch, name),
            (_, From::Scope(_)) => None,
        }
    }

    /// The decision of each task of people, by the id of its node. Null if there is none, or if it has lapsed.
    fn decisions(&self) -> Value {
        let from = match self.from {
            From::Branch(branch) => Some(branch),
            From::Scope(_) => None,
        };
        let mut said = self.ctx.state().decisions_by_node(from);
        for node in choices::lapsed(self.ctx, from) {
            said.remove(&node);
        }
        let elements = self.ctx.model.definition().indexed();
        let tasks = elements.filter(|(_, it)| matches!(it.kind, ElementKind::UserTask(_)));
        let entries = tasks.map(|(index, task)| {
            let word = said.get(&index).map(|word| combined::of_node(self.ctx, from, index, word));
            let word = word.map_or(Value::Null, |it| words::as_read(self.ctx.model, it).into());
            (Arc::from(task.id.as_str()), word)
        });
        Value::Context(entries.collect::<BTreeMap<Arc<str>, Value>>().into())
    }

    /// Data about the instance that expressions of the Java engines read.
    fn execution(&self) -> Value {
        let business_key = self.ctx.state().business_key().map_or(Value::Null, Value::from);
        let key = Value::from(self.ctx.state().key().to_string().as_str());
        let entries = [
            ("businessKey", business_key.clone()),
            ("processBusinessKey", business_key.clone()),
            ("processInstanceBusinessKey", business_key),
            ("processInstanceId", key),
        ];
        let entries = entries.map(|(name, value)| (Arc::from(name), value));
        Value::Context(BTreeMap::from(entries).into())
    }

    fn counter(&self, branch: LocalId, name: &str) -> Option<Value> {
        if !is_counter(name) {
            return None;
        }
        let (activity, _) = repetition::loop_of(self.ctx.state(), branch)?;
        let done = repetition::state_of(self.ctx.state(), activity)?.done;
        repetition::counters(self.ctx.state(), activity, done).remove(name)
    }
}

fn evaluated(
    ctx: &Ctx<'_>,
    from: From,
    source: &Expression,
    more: &Variables,
) -> Result<Value, String> {
    let mut lost = more.iter().filter(|it| is_digest(it.1)).map(|it| it.0);
    if let Some(name) = lost.find(|name| ctx.model.read_by(source).any(|it| it == *name)) {
        return Err(format!("the earlier value of {name} was too large to keep"));
    }
    raw(ctx, from, source, more).map_err(|error| failed(source, &error))
}

fn raw(
    ctx: &Ctx<'_>,
    from: From,
    source: &Expression,
    more: &Variables,
) -> Result<Value, expr::EvalError> {
    expr::evaluate(ctx.model.program(source), &seen(ctx, from, more), &ctx.limits.expr)
}

fn seen<'a>(ctx: &'a Ctx<'_>, from: From, more: &'a Variables) -> Seen<'a> {
    let clock = Clock { now: ctx.clock, library: ctx.library };
    Seen { ctx, from, more, clock }
}

fn failed(source: &Expression, error: &expr::EvalError) -> String {
    format!("expression `{}`: {error}", source.source)
}

/// Everything that a branch sees.
pub(crate) fn scope<'a>(ctx: &'a Ctx<'_>, branch: LocalId) -> Seen<'a> {
    scope_with(ctx, branch, NOTHING)
}

/// Everything that a branch sees, and some more variables that hide those of the branch.
pub(crate) fn scope_with<'a>(ctx: &'a Ctx<'_>, branch: LocalId, more: &'a Variables) -> Seen<'a> {
    seen(ctx, From::Branch(branch), more)
}

/// The variable or decision that an expression in a branch reads by this name.
pub(crate) fn read(ctx: &Ctx<'_>, branch: LocalId, name: &str) -> Option<Value> {
    let seen = scope(ctx, branch);
    let decided =
        || [DECISION, DECISIONS].contains(&name).then(|| seen.of_instance(name)).flatten();
    seen.variable(name).or_else(decided)
}

/// Evaluates an expression with the variables of a branch and some more.
pub(crate) fn value_with(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: &Expression,
    more: &Variables,
) -> Result<Value, String> {
    evaluated(ctx, From::Branch(branch), source, more)
}

/// Evaluates an expression with the variables of a branch. Errors name the expression.
pub(crate) fn value(ctx: &Ctx<'_>, branch: LocalId, source: &Expression) -> Result<Value, String> {
    evaluated(ctx, From::Branch(branch), source, NOTHING)
}

/// Fails if an expression has a value only because it takes a missing one as neither greater nor less.
pub(crate) fn check_no_guess(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: &Expression,
) -> Result<(), String> {
    let program = ctx.model.program(source);
    match expr::evaluate_strictly(program, &scope(ctx, branch), &ctx.limits.expr) {
        Err(error) if value(ctx, branch, source).is_ok() => Err(format!(
            "{}; set the value and resolve this incident, or compare it with null first",
            failed(source, &error)
        )),
        _ => Ok(()),
    }
}

/// Evaluates an expression with the variables of a scope.
pub(crate) fn value_in(
    ctx: &Ctx<'_>,
    scope: LocalId,
    source: &Expression,
) -> Result<Value, String> {
    evaluated(ctx, From::Scope(scope), source, NOTHING)
}

/// Evaluates a condition, which must be true or false.
pub(crate) fn condition(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: &Expression,
) -> Result<bool, String> {
    condition_with(ctx, branch, source, NOTHING)
}

/// Evaluates a condition with the variables of a branch and some more.
pub(crate) fn condition_with(
    ctx: &Ctx<'_>,
    branch: LocalId,
    source: &Expression,
    more: &Variables,
) -> Result<bool, String> {
    let from = From::Branch(branch);
    answer(ctx, &seen(ctx, from, more), source, evaluated(ctx, from, source, more)?)
}

/// Evaluates a condition with the variables of a scope.
pub(crate) fn condition_in(
    ctx: &Ctx<'_>,
    scope: LocalId,
    source: &Expression,
) -> Result<bool, String> {
    answer(ctx, &seen(ctx, From::Scope(scope), NOTHING), source, value_in(ctx, scope, source)?)
}

fn answer(
    ctx: &Ctx<'_>,
    seen: &Seen<'_>,
    source: &Expression,
    value: Value,
) -> Result<bool, String> {
    let answer = as_truth(ctx.model.program(source), &value, seen, ctx.limits);
    answer.map_err(|why| format!("condition `{}` {why}", source.source))
}

/// The value of a condition. If it is neither true nor false, the error names the variables that
/// have no value.
pub(crate) fn as_truth(
    program: &expr::Program,
    value: &Value,
    seen: &dyn expr::Scope,
    limits: &Limits,
) -> Result<bool, String> {
    let lacking = match value {
        Value::Bool(answer) => return Ok(*answer),
        Value::Null => program.lacking(seen, &limits.expr).join(", "),
        _ => String::new(),
    };
    let colon = if lacking.is_empty() { "" } else { ": " };
    Err(format!("gave {}, expected true or false{colon}{lacking}", value.type_name()))
}

/// Evaluates a watched condition with the variables of a branch. It is false as long as a variable
/// that it reads does not exist.
pub(crate) fn watched(ctx: &Ctx<'_>, branch: LocalId, source: &Expression) -> Result<bool, String> {
    watched_from(ctx, From::Branch(branch), source)
}

/// Evaluates a watched condition with the variables of a scope.
pub(crate) fn watched_in(
    ctx: &Ctx<'_>,
    scope: LocalId,
    source: &Expression,
) -> Result<bool, String> {
    watched_from(ctx, From::Scope(scope), source)
}

fn watched_from(ctx: &Ctx<'_>, from: From, source: &Expression) -> Result<bool, String> {
    match raw(ctx, from, source, NOTHING) {
        Ok(Value::Null) => Ok(false),
        Ok(value) => answer(ctx, &seen(ctx, from, NOTHING), source, value),
        Err(error) if error.kind == expr::EvalErrorKind::UnknownVariable => Ok(false),
        Err(error) => Err(failed(source, &error)),
    }
}

/// Evaluates a text to a value of any type, with the variables of a branch and some more.
pub(crate) fn any_with(
    ctx: &Ctx<'_>,
    branch: LocalId,
    text: &Text,
    more: &Variables,
) -> Result<Value, String> {
    match text {
        Text::Literal(literal) => Ok(Value::from(literal.as_str())),
        Text::Expression(source) => evaluated(ctx, From::Branch(branch), source, more),
    }
}

/// Evaluates a collection. This is an expression, or the name of a variable.
pub(crate) fn collection(ctx: &Ctx<'_>, branch: LocalId, text: &Text) -> Result<Value, String> {
    match text {
        Text::Expression(source) => value(ctx, branch, source),
        Text::Literal(name) => {
            let found = ctx.state().variable(branch, name).cloned();
            found.ok_or_else(|| format!("the collection {name} is not a variable"))
        }
    }
}

/// Evaluates mappings that see only these variables.
pub(crate) fn mappings_over(
    ctx: &Ctx<'_>,
    variables: &Variables,
    mappings: &[Mapping],
) -> Result<Variables, String> {
    let mut made = Variables::new();
    for mapping in mappings {
        let found = over(ctx, variables, &mapping.source)?;
        io_mapping::put(&mut made, &mapping.target, found, |_| None);
    }
    Ok(made)
}

fn over(ctx: &Ctx<'_>, variables: &Variables, source: &MappingSource) -> Result<Value, String> {
    let value = |source: &Expression| {
        expr::evaluate(ctx.model.program(source), &Only(ctx, variables), &ctx.limits.expr)
            .map_err(|error| failed(source, &error))
    };
    match source {
        MappingSource::Text(Text::Literal(literal)) => Ok(Value::from(literal.as_str())),
        MappingSource::Text(Text::Expression(source)) => value(source),
        MappingSource::List(items) => {
            let items: Result<Vec<Value>, String> =
                items.iter().map(|item| over(ctx, variables, item)).collect();
            Ok(Value::List(items?.into()))
        }
        MappingSource::Map(entries) => {
            let mut map = BTreeMap::new();
            for (name, item) in entries {
                map.insert(map_key(name, value)?, over(ctx, variables, item)?);
            }
            Ok(Value::Context(map.into()))
        }
    }
}

/// Evaluates the key of an entry of a map.
pub(crate) fn map_key(
    key: &Text,
    evaluate: impl FnOnce(&Expression) -> Result<Value, String>,
) -> Result<Arc<str>, String> {
    match key {
        Text::Literal(literal) => Ok(literal.as_str().into()),
        Text::Expression(source) => as_text(source, evaluate(source)?).map(Arc::from),
    }
}

/// Evaluates a text that is required.
pub(crate) fn text(ctx: &Ctx<'_>, branch: LocalId, text: &Text) -> Result<String, String> {
    match text {
        Text::Literal(literal) => Ok(literal.clone()),
        Text::Expression(source) => as_text(source, value(ctx, branch, source)?),
    }
}

/// Evaluates a text that may be missing, or be null.
pub(crate) fn text_unless_null(
    ctx: &Ctx<'_>,
    branch: LocalId,
    text: Option<&Text>,
) -> Result<Option<String>, String> {
    match text {
        None => Ok(None),
        Some(Text::Literal(literal)) => Ok(Some(literal.clone())),
        Some(Text::Expression(source)) => match value(ctx, branch, source)? {
            Value::Null => Ok(None),
            found => as_text(source, found).map(Some),
        },
    }
}

/// Evaluates a correlation key. A number is the same key with any count of zeros at its end.
pub(crate) fn key(ctx: &Ctx<'_>, branch: LocalId, text: &Text) -> Result<String, String> {
    match text {
        Text::Literal(literal) => Ok(literal.clone()),
        Text::Expression(source) => as_text(source, value(ctx, branch, source)?.canonical()),
    }
}

pub(crate) fn as_text(source: &Expression, value: Value) -> Result<String, String> {
    match value {
        found @ (Value::String(_)
        | Value::Number(_)
        | Value::Bool(_)
        | Value::Date(_)
        | Value::Time(_)
        | Value::DateTime(_)
        | Value::DayTimeDuration(_)
        | Value::YearMonthDuration(_)) => Ok(found.to_text()),
        other => Err(format!(
            "expression `{}` gave {}, expected a text",
            source.source,
            other.type_name()
        )),
    }
}

/// Evaluates a text before an instance exists. It sees only the time. `shown` writes a value as text.
pub(crate) fn text_over_nothing(
    model: &Model,
    limits: &Limits,
    text: &Text,
    time: &OnlyTime<'_>,
    shown: fn(&Expression, Value) -> Result<String, String>,
) -> Result<String, String> {
    match text {
        Text::Literal(literal) => Ok(literal.clone()),
        Text::Expression(source) => {
            let found = expr::evaluate(model.program(source), time, &limits.expr);
            shown(source, found.map_err(|error| failed(source, &error))?)
        }
    }
}

/// Evaluates the name of a person. Null and the empty text mean nobody.
pub(crate) fn name(ctx: &Ctx<'_>, branch: LocalId, text: &Text) -> Result<Option<String>, String> {
    let mut found = names(ctx, branch, std::slice::from_ref(text))?;
    match found.len() {
        0 | 1 => Ok(found.pop()),
        count => Err(format!("expected one name, found {count}")),
    }
}

/// Evaluates names like [`names_in_order`]. The result is sorted and has no duplicates.
pub(crate) fn names(ctx: &Ctx<'_>, branch: LocalId, texts: &[Text]) -> Result<Vec<String>, String> {
    let mut found = names_in_order(ctx, branch, texts)?;
    found.sort();
    found.dedup();
    Ok(found)
}

/// Evaluates names. Each text is one name, a comma-separated list, or an expression that returns
/// one of these or a list of names.
pub(crate) fn names_in_order(
    ctx: &Ctx<'_>,
    branch: LocalId,
    texts: &[Text],
) -> Result<Vec<String>, String> {
    let mut found = Vec::new();
    for text in texts {
        match text {
            Text::Literal(literal) => found.extend(bpmn::split_names(literal).map(str::to_owned)),
            Text::Expression(source) => {
                let value = value(ctx, branch, source)?;
                found.extend(names_of(&value).map_err(|wrong| wrong_names(source, wrong))?);
            }
        }
    }
    Ok(found)
}

/// The names in a value, or the part of it that is no name.
pub(crate) fn names_of(value: &Value) -> Result<Vec<String>, &Value> {
    match value {
        Value::Null => Ok(Vec::new()),
        Value::String(list) => Ok(bpmn::split_names(list).map(str::to_owned).collect()),
        Value::List(items) => items.iter().map(|it| as_name(it).ok_or(it)).collect(),
        other => Ok(vec![as_name(other).ok_or(other)?]),
    }
}

/// One name. Many applications have whole numbers as ids.
pub(crate) fn as_name(value: &Value) -> Option<String> {
    match value {
        Value::String(name) => Some(name.trim().to_owned()),
        Value::Number(_) => {
            let text = value.to_text();
            let (whole, fraction) = text.split_once('.').unwrap_or((&text, ""));
            fraction.bytes().all(|digit| digit == b'0').then(|| whole.to_owned())
        }
        _ => None,
    }
}

fn wrong_names(source: &Expression, value: &Value) -> String {
    format!(
        "expression `{}` gave {}, expected a name or a list of names",
        source.source,
        value.type_name()
    )
}

/// Evaluates a whole number.
pub(crate) fn number(ctx: &Ctx<'_>, branch: LocalId, source: &Text) -> Result<i32, String> {
    let found = text(ctx, branch, source)?;
    found.trim().parse().map_err(|_| format!("expected a whole number, found `{found}`"))
}

/// Evaluates a text that may be missing.
pub(crate) fn optional<T>(
    text: Option<&Text>,
    evaluate: impl FnOnce(&Text) -> Result<T, String>,
) -> Result<Option<T>, String> {
    text.map(evaluate).transpose()
}
