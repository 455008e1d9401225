//! The evaluator of both languages. It calls itself once per level of the expression, which the
//! parser limits. Each node costs one step of fuel.

mod access;
mod calls;
mod iterate;
mod methods;
mod misfits;
pub(crate) mod pieces;
mod tests;

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

use crate::ast::{ArithmeticOp, CompareOp, Node, NodeId};
use crate::error::{Answer, EvalError, EvalErrorKind};
use crate::function::{Function, FunctionKind};
use crate::limits::Limits;
use crate::meter::{Fuel, Meter};
use crate::parse::{INPUT, not_temporal};
use crate::program::{Language, Program};
use crate::scope::Scope;
use crate::value::Value;
use crate::{feel_operators as feel, uel_operators as uel};

/// Evaluates a program with the variables of `scope`. Functions in the result become null, so that
/// the caller gets plain data. Errors: see [`crate::EvalErrorKind`].
pub fn evaluate(program: &Program, scope: &dyn Scope, limits: &Limits) -> Answer<Value> {
    plain(program, scope, limits, false)
}

/// Like [`evaluate`], but it is also an error to ask whether null is greater or less than something.
/// Both languages would go on as if the answer were no.
pub fn evaluate_strictly(program: &Program, scope: &dyn Scope, limits: &Limits) -> Answer<Value> {
    plain(program, scope, limits, true)
}

fn plain(program: &Program, scope: &dyn Scope, limits: &Limits, is_strict: bool) -> Answer<Value> {
    let fuel = Fuel::new(limits);
    let (value, has_functions) = run(program, scope, Meter::new(limits, &fuel), is_strict)?;
    fuel.take_failure().map_or(Ok(()), Err)?;
    Ok(if has_functions { value.without_functions() } else { value })
}

/// Like [`evaluate`], but other evaluations can share the fuel, and functions in the result stay.
/// They can be variables of other evaluations.
///
/// In FEEL, a division by zero, a number that is too large, a literal that is no date or time, and
/// a value that an operator or function cannot use give null. [`Fuel::take_failure`] says why.
pub fn evaluate_with(
    program: &Program,
    scope: &dyn Scope,
    limits: &Limits,
    fuel: &Fuel,
) -> Answer<Value> {
    run(program, scope, Meter::new(limits, fuel), false).map(|(value, _)| value)
}

/// The value, and whether there may be functions in it.
fn run(
    program: &Program,
    scope: &dyn Scope,
    meter: Meter<'_>,
    is_strict: bool,
) -> Answer<(Value, bool)> {
    let meant = program.meant(scope, meter.limits, meter.fuel);
    let program = meant.as_ref().unwrap_or(program);
    let mut evaluator = Evaluator { is_strict, ..Evaluator::new(program, scope, meter) };
    let value = meter.fuel.deeper(program.levels, || evaluator.eval(program.root))?;
    if matches!(value, Value::List(_) | Value::Context(_)) {
        let checked = evaluator.meter.check_value(&value);
        checked.map_err(|error| evaluator.placed(error, program.root))?;
    }
    Ok((value, evaluator.functions_made))
}

/// Whether `input` passes unary tests, which [`crate::parse_unary_tests`] has read. In the tests,
/// `?` is the input. If a test is neither true nor false, the input does not pass, not even with
/// `not(…)`.
///
/// A comparison, or an expression that reads `?`, passes if it is true. Any other value passes if
/// it equals the input, or if it is a list or range that contains the input. If the input is no
/// boolean, a computed `true` passes as well. Errors as [`evaluate`].
pub fn evaluate_unary_tests(
    program: &Program,
    input: &Value,
    scope: &dyn Scope,
    limits: &Limits,
) -> Answer<bool> {
    let fuel = Fuel::new(limits);
    let holds = evaluate_unary_tests_with(program, input, scope, limits, &fuel)?;
    fuel.take_failure().map_or(Ok(holds), Err)
}

/// Like [`evaluate_unary_tests`], but other evaluations can share the fuel. Null is treated as in
/// [`evaluate_with`].
pub fn evaluate_unary_tests_with(
    program: &Program,
    input: &Value,
    scope: &dyn Scope,
    limits: &Limits,
    fuel: &Fuel,
) -> Answer<bool> {
    let read = |name: &str| if name == INPUT { Some(input.clone()) } else { scope.get(name) };
    let meant = program.meant(&read, limits, fuel);
    let program = meant.as_ref().unwrap_or(program);
    let mut evaluator = Evaluator::new(program, scope, Meter::new(limits, fuel));
    evaluator.frames.push(Frame::Named(INPUT, input.clone()));
    let value = fuel.deeper(program.levels, || evaluator.eval(program.root))?;
    Ok(value == Value::Bool(true))
}

/// Searching this many frames for a name costs one step.
const STEP_FRAMES: usize = 16;

/// Names that the expression itself defines, innermost last.
enum Frame<'p> {
    Named(&'p str, Value),
    /// The item of a filter. It is named `item`, and its entries are visible by their names.
    Item(Value),
    /// The captured values of the running function, and its own name.
    Function(Arc<Function>),
}

struct Evaluator<'p> {
    program: &'p Program,
    scope: &'p dyn Scope,
    language: Language,
    meter: Meter<'p>,
    frames: Vec<Frame<'p>>,
    /// False in the body of a function. It reads captured values instead of variables.
    sees_variables: bool,
    /// True if the result may contain functions, or ranges that are never stored.
    functions_made: bool,
    /// True if it is a misfit to compare the size of null.
    is_strict: bool,
}

impl<'p> Evaluator<'p> {
    fn new(program: &'p Program, scope: &'p dyn Scope, meter: Meter<'p>) -> Self {
        Evaluator {
            program,
            scope,
            language: program.language,
            meter,
            frames: Vec::new(),
            sees_variables: true,
            functions_made: false,
            is_strict: false,
        }
    }

    fn eval(&mut self, id: NodeId) -> Answer<Value> {
        self.eval_node(id, self.program.node(id)).or_else(|error| self.failed(error, id))
    }

    /// The value of a node that failed. Some failures are null in FEEL. Then the reason is noted.
    #[cold]
    fn failed(&self, error: EvalError, id: NodeId) -> Answer<Value> {
        let error = self.placed(error, id);
        let is_null = matches!(
            error.kind,
            EvalErrorKind::DivisionByZero
                | EvalErrorKind::Overflow
                | EvalErrorKind::NotTemporal
                | EvalErrorKind::Misfit
        );
        if !is_null || self.language != Language::Feel {
            return Err(error);
        }
        self.meter.fuel.note(error);
        Ok(Value::Null)
    }

    #[cold]
    fn placed(&self, error: EvalError, id: NodeId) -> EvalError {
        error.at(&self.program.source, self.program.offsets[id as usize] as usize)
    }

    /// The value of a node for reading only. A literal is not cloned.
    fn look(&mut self, id: NodeId) -> Answer<Cow<'p, Value>> {
        match self.program.node(id) {
            Node::Literal(value) => {
                self.meter.charge(1)?;
                Ok(Cow::Borrowed(value))
            }
            _ => self.eval(id).map(Cow::Owned),
        }
    }

    fn eval_node(&mut self, id: NodeId, node: &'p Node) -> Answer<Value> {
        self.meter.charge(1)?;
        match node {
            Node::Literal(value) => Ok(value.clone()),
            Node::NotTemporal(text) => {
                Err(EvalError::new(EvalErrorKind::NotTemporal, not_temporal(text)))
            }
            Node::Name(name) => self.name(name),
            Node::Path { base, name } => self.path(*base, name),
            Node::Descendants { base, name } => self.descendants(*base, name),
            Node::Index { base, index } => {
                let base = self.eval(*base)?;
                uel::index(&base, &*self.look(*index)?)
            }
            Node::Filter { base, condition } => self.filter(*base, *condition),
            Node::Negate(operand) => self.negate(*operand),
            Node::Arithmetic { first, rest } => self.arithmetic(*first, rest),
            Node::Compare { op, left, right } => self.compare(*op, *left, *right),
            Node::All(parts) => self.junction(parts, false),
            Node::Any(parts) => self.junction(parts, true),
            Node::Not(operand) => self.not(*operand),
            Node::Empty(operand) => Ok(Value::Bool(uel::is_empty(&*self.look(*operand)?))),
            Node::If { condition, then, otherwise } => self.choice(*condition, *then, *otherwise),
            Node::Between { value, low, high } => {
                let found = self.eval(*value)?;
                self.within((Some(*value), &found), (Some(*low), true), (Some(*high), true))
            }
            Node::In { value, tests } => self.member(*value, tests),
            Node::Test { op, operand } => self.around(*op, *operand),
            // Only iterations contain it. They read it without evaluating it.
            Node::Steps { .. } => Ok(Value::Null),
            Node::Condition(condition) => self.eval(*condition),
            Node::Range { low, high, low_included, high_included } => {
                self.range((*low, *low_included), (*high, *high_included))
            }
            Node::UnaryTests { tests, negated } => self.unary_tests(tests, *negated),
            Node::List(items) => self.list(items),
            Node::Context(entries) => self.context(entries),
            Node::For { iterations, body, reads_partial } => {
                self.collect(iterations, *body, *reads_partial)
            }
            Node::Quantified { every, iterations, body } => {
                self.quantify(*every, iterations, *body)
            }
            Node::InstanceOf { value, kind } => {
                let value = self.or_null(*value)?;
                self.meter.charge(kind.steps(&value))?;
                Ok(Value::Bool(kind.has(&value)))
            }
            Node::Call { builtin, arguments } => self.call_by_name(builtin, arguments),
            Node::Function { captures, .. } => self.close(id, captures),
            Node::FunctionName { name, builtin } => self.variable_or_builtin(name, builtin),
            Node::Invoke { callee, arguments, names, fallback } => {
                self.invoke(*callee, arguments, names, *fallback)
            }
            Node::Method { method, arguments } => self.method(*method, arguments),
            Node::Template(parts) => self.template(parts),
        }
    }

    fn all(&mut self, ids: &'p [NodeId]) -> Answer<Vec<Value>> {
        ids.iter().map(|id| self.eval(*id)).collect()
    }

    fn name(&mut self, name: &str) -> Answer<Value> {
        match (self.find(name)?, self.language) {
            (Some(value), _) => Ok(value),
            (None, Language::Feel) => Ok(Value::Null),
            (None, Language::Uel) => Err(uel::unknown(name)),
        }
    }

    /// The value of a name. The innermost frame with this name counts. Without one, it is a
    /// variable.
    fn find(&mut self, name: &str) -> Answer<Option<Value>> {
        if !self.frames.is_empty()
            && let Some(value) = self.find_local(name)?
        {
            return Ok(Some(value));
        }
        Ok(if self.sees_variables { self.scope.get(name) } else { None })
    }

    fn find_local(&mut self, name: &str) -> Answer<Option<Value>> {
        self.meter.charge(self.frames.len() / STEP_FRAMES)?;
        for frame in self.frames.iter().rev() {
            match frame {
                Frame::Named(bound, value) if *bound == name => return Ok(Some(value.clone())),
                Frame::Named(..) => {}
                Frame::Item(value) => {
                    if let Value::Context(entries) = value
                        && let Some(entry) = entries.get(name)
                    {
                        return Ok(Some(entry.clone()));
                    }
                    if name == "item" {
                        return Ok(Some(value.clone()));
                    }
                }
                Frame::Function(function) => {
                    self.meter.charge(function.captured().len() / STEP_FRAMES)?;
                    if let Some(value) = captured(function, name) {
                        return Ok(Some(value));
                    }
                }
            }
        }
        Ok(None)
    }

    fn negate(&mut self, id: NodeId) -> Answer<Value> {
        let operand = self.look(id)?;
        match self.language {
            Language::Feel => self.usable(feel::negate(&operand), "-", &[(Some(id), &operand)]),
            Language::Uel => uel::negate(&operand),
        }
    }

    fn not(&mut self, operand: NodeId) -> Answer<Value> {
        let operand = self.look(operand)?;
        match self.language {
            Language::Feel => Ok(feel::not(&operand)),
            Language::Uel => Ok(Value::Bool(!uel::boolean(&operand, "!")?)),
        }
    }

    fn arithmetic(&mut self, first: NodeId, rest: &'p [(ArithmeticOp, NodeId)]) -> Answer<Value> {
        let mut result = self.look(first)?;
        let mut left = Some(first);
        for (op, id) in rest {
            let operand = self.look(*id)?;
            let value = match self.language {
                Language::Feel => {
                    let value = feel::arithmetic(&mut self.meter, *op, &result, &operand)?;
                    let operands = [(left.take(), &*result), (Some(*id), &*operand)];
                    self.usable(value, op.symbol(), &operands)?
                }
                Language::Uel => uel::arithmetic(&mut self.meter, *op, &result, &operand)?,
            };
            result = Cow::Owned(value);
        }
        Ok(result.into_owned())
    }

    fn compare(&mut self, op: CompareOp, left: NodeId, right: NodeId) -> Answer<Value> {
        let asks_for_null = self.is_null(left) || self.is_null(right);
        let mut side = |id| match asks_for_null {
            true => self.or_null(id).map(Cow::Owned),
            false => self.look(id),
        };
        let (one, other) = (side(left)?, side(right)?);
        match self.language {
            Language::Feel => self.compared(op, (Some(left), &one), (right, &other)),
            Language::Uel => {
                self.check_order(op, (Some(left), &one), (right, &other));
                uel::compare(&mut self.meter, op, &one, &other)
            }
        }
    }

    /// `and` or `or`. The first false decides `and`, the first true decides `or`. In FEEL, a part
    /// that is neither true nor false makes the result null, unless another part decides.
    fn junction(&mut self, parts: &'p [NodeId], decides: bool) -> Answer<Value> {
        if self.language == Language::Feel {
            return self.decided(parts, decides, Self::eval);
        }
        for part in parts {
            if uel::boolean(&self.eval(*part)?, if decides { "||" } else { "&&" })? == decides {
                return Ok(Value::Bool(decides));
            }
        }
        Ok(Value::Bool(!decides))
    }

    fn choice(&mut self, condition: NodeId, then: NodeId, otherwise: NodeId) -> Answer<Value> {
        let chosen = if self.holds(condition)? { then } else { otherwise };
        self.eval(chosen)
    }

    fn holds(&mut self, id: NodeId) -> Answer<bool> {
        let condition = self.eval(id)?;
        match self.language {
            Language::Feel => Ok(self.truth(id, &condition) == Some(true)),
            Language::Uel => uel::boolean(&condition, "?:"),
        }
    }

    fn list(&mut self, items: &'p [NodeId]) -> Answer<Value> {
        self.meter.check_items(items.len())?;
        let items = self.all(items)?;
        self.meter.list(items)
    }

    fn context(&mut self, entries: &'p [(Arc<str>, NodeId)]) -> Answer<Value> {
        let frames_before = self.frames.len();
        let mut context = BTreeMap::new();
        for (name, value) in entries {
            let value = self.named(name, *value)?;
            self.frames.push(Frame::Named(name, value.clone()));
            context.insert(name.clone(), value);
        }
        self.frames.truncate(frames_before);
        self.meter.context(context)
    }

    fn template(&mut self, parts: &'p [NodeId]) -> Answer<Value> {
        let mut text = String::new();
        for part in parts {
            let part = self.look(*part)?;
            let part = uel::text(&mut self.meter, &part)?;
            self.meter.check_text(text.len() + part.len())?;
            text.push_str(&part);
        }
        self.meter.text(text)
    }
}

/// The value of a name in a running function: the function itself, or a captured value.
fn captured(function: &Arc<Function>, name: &str) -> Option<Value> {
    let FunctionKind::Closure { own_name, captured, .. } = &function.kind else { return None };
    if own_name.as_deref() == Some(name) {
        return Some(Value::Function(function.clone()));
    }
    captured.iter().find(|(captured, _)| **captured == *name).map(|(_, value)| value.clone())
}
