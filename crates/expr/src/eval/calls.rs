//! Makes functions of expressions and calls them. Calls built-in functions.

use std::cmp::Ordering;
use std::sync::Arc;

use super::{Evaluator, Frame};
use crate::ast::{Node, NodeId};
use crate::builtins::{self, Builtin, Work};
use crate::error::{Answer, EvalError};
use crate::function::{Function, FunctionKind};
use crate::program::Program;
use crate::types::Type;
use crate::value::Value;

/// A function that the caller runs counts as this many levels.
const FOREIGN_LEVELS: usize = 16;

/// A value that looks random costs this many steps.
const DRAW_STEPS: usize = 8;

impl<'p> Evaluator<'p> {
    /// Makes a function from its definition. It captures the values that it reads from outside.
    pub(super) fn close(&mut self, definition: NodeId, captures: &'p [Arc<str>]) -> Answer<Value> {
        let mut captured = Vec::new();
        for name in captures {
            self.meter.charge(1)?;
            if let Some(value) = self.find(name)? {
                captured.push((name.clone(), value));
            }
        }
        let kind = FunctionKind::Closure {
            program: self.program.clone(),
            definition,
            own_name: None,
            captured: captured.into(),
        };
        self.functions_made = true;
        let value = Value::Function(Arc::new(Function { kind }));
        self.meter.check_value(&value)?;
        Ok(value)
    }

    /// The value of the entry `name`. A function that is defined there can call itself by this
    /// name.
    pub(super) fn named(&mut self, name: &Arc<str>, id: NodeId) -> Answer<Value> {
        let value = self.eval(id)?;
        let is_definition = matches!(self.program.node(id), Node::Function { .. });
        Ok(if is_definition { value.with_own_name(name) } else { value })
    }

    pub(super) fn variable_or_builtin(
        &mut self,
        name: &str,
        builtin: &'static Builtin,
    ) -> Answer<Value> {
        if let Some(value) = self.find(name)? {
            return Ok(value);
        }
        self.functions_made = true;
        Ok(Value::Function(Arc::new(Function { kind: FunctionKind::Builtin(builtin) })))
    }

    /// Calls a built-in function with the values of these nodes.
    pub(super) fn call_by_name(
        &mut self,
        builtin: &'static Builtin,
        nodes: &'p [NodeId],
    ) -> Answer<Value> {
        let mut arguments = Vec::with_capacity(nodes.len());
        for node in nodes {
            let may_be_null = arguments.is_empty() && builtin.expects_null();
            arguments.push(if may_be_null { self.or_null(*node)? } else { self.eval(*node)? });
        }
        self.call_builtin(builtin, &arguments, nodes)
    }

    /// Fails if the function cannot use its arguments. `nodes` gave them, if that is known.
    fn call_builtin(
        &mut self,
        builtin: &'static Builtin,
        arguments: &[Value],
        nodes: &[NodeId],
    ) -> Answer<Value> {
        let mut value = self.work(builtin, arguments)?;
        if value != Value::Null {
            return Ok(value);
        }
        let singled = builtin.singled(arguments);
        if let Some(singled) = &singled {
            value = self.work(builtin, singled)?;
        }
        if value != Value::Null || builtin.means_null(singled.as_deref().unwrap_or(arguments)) {
            return Ok(value);
        }
        let operands = arguments.iter().enumerate().map(|(at, it)| (nodes.get(at).copied(), it));
        Err(self.cannot_use(&format!("`{}`", builtin.name()), &operands.collect::<Vec<_>>()))
    }

    fn work(&mut self, builtin: &'static Builtin, arguments: &[Value]) -> Answer<Value> {
        match builtin.work {
            Work::Plain(run) => run(&mut self.meter, arguments),
            Work::Sort => match arguments {
                [list, Value::Function(precedes)] => self.sort(list, precedes),
                [_, _] => Ok(Value::Null),
                _ => builtins::natural_sort(&mut self.meter, arguments),
            },
            Work::Replace => match arguments {
                [Value::List(items), Value::Function(matches), new] => {
                    self.replace_matching(items, matches, new)
                }
                _ => builtins::replace_at(&mut self.meter, arguments),
            },
            Work::Now => Ok(builtins::now(self.scope.now_millis())),
            Work::Today => {
                Ok(builtins::today(self.scope.now_millis(), self.scope.time_zone().as_deref()))
            }
            Work::Draw(make) => {
                self.meter.charge(DRAW_STEPS)?;
                let lacking =
                    || EvalError::misfit(format!("`{}` has no value here", builtin.name()));
                self.scope.draw().map(|drawn| make(&drawn)).ok_or_else(lacking)
            }
        }
    }

    pub(super) fn invoke(
        &mut self,
        callee: NodeId,
        arguments: &'p [NodeId],
        names: &'p [Arc<str>],
        fallback: Option<NodeId>,
    ) -> Answer<Value> {
        let function = match (self.eval(callee)?, fallback) {
            (Value::Function(function), _) => function,
            (_, Some(fallback)) => return self.eval(fallback),
            (other, None) => return Err(self.cannot_use("a call", &[(Some(callee), &other)])),
        };
        let arguments = self.all(arguments)?;
        if names.is_empty() {
            return self.call(&function, arguments);
        }
        match Self::in_order(&function, arguments, names) {
            Some(arguments) => self.call(&function, arguments),
            None => Err(EvalError::misfit("the function has no parameters with these names")),
        }
    }

    /// Named arguments in the order of the parameters. `None` if the names do not fit.
    fn in_order(
        function: &Function,
        arguments: Vec<Value>,
        names: &[Arc<str>],
    ) -> Option<Vec<Value>> {
        let places = match &function.kind {
            FunctionKind::Builtin(builtin) => {
                let names: Vec<&str> = names.iter().map(|name| &**name).collect();
                builtin.places(&names)?
            }
            FunctionKind::Closure { program, definition, .. } => {
                let Node::Function { parameters, .. } = program.node(*definition) else {
                    return None;
                };
                places_in(parameters, names)?
            }
            FunctionKind::Foreign(foreign) => places_in(&foreign.parameters, names)?,
        };
        let count = places.iter().max().map_or(0, |last| last + 1);
        let mut ordered = vec![Value::Null; count];
        for (place, argument) in places.into_iter().zip(arguments) {
            ordered[place] = argument;
        }
        Some(ordered)
    }

    /// Calls a function. Fails if the arguments do not fit.
    fn call(&mut self, function: &Arc<Function>, arguments: Vec<Value>) -> Answer<Value> {
        self.meter.charge(1)?;
        match &function.kind {
            FunctionKind::Builtin(builtin) => match builtin.refuses_count(arguments.len()) {
                None => self.call_builtin(builtin, &arguments, &[]),
                Some(_) => Err(wrong_count(arguments.len())),
            },
            FunctionKind::Closure { program, definition, .. } => {
                self.call_closure(function, program, *definition, arguments)
            }
            FunctionKind::Foreign(foreign) => {
                if foreign.parameters.len() != arguments.len() {
                    return Err(wrong_count(arguments.len()));
                }
                let mut fitting = Vec::with_capacity(arguments.len());
                for ((name, kind), argument) in foreign.parameters.iter().zip(arguments) {
                    fitting.push(self.fit(name, Some(kind), argument)?);
                }
                self.functions_made = true;
                self.meter.fuel.deeper(FOREIGN_LEVELS, || self.scope.call(foreign, fitting))
            }
        }
    }

    /// Calls a function that an expression defined. Its body sees its parameters and captured
    /// values, but no variables of its caller.
    fn call_closure(
        &mut self,
        function: &Arc<Function>,
        program: &Program,
        definition: NodeId,
        arguments: Vec<Value>,
    ) -> Answer<Value> {
        let Node::Function { parameters, body, body_levels, .. } = program.node(definition) else {
            return Ok(Value::Null);
        };
        if parameters.len() != arguments.len() {
            return Err(wrong_count(arguments.len()));
        }
        let mut frames = Vec::with_capacity(arguments.len() + 1);
        frames.push(Frame::Function(function.clone()));
        for ((name, kind), argument) in parameters.iter().zip(arguments) {
            frames.push(Frame::Named(name, self.fit(name, kind.as_deref(), argument)?));
        }
        let mut inner = Evaluator {
            program,
            scope: self.scope,
            language: program.language,
            meter: self.meter,
            frames,
            sees_variables: false,
            functions_made: false,
            is_strict: self.is_strict,
        };
        let result = self.meter.fuel.deeper(body_levels + 1, || inner.eval(*body));
        self.functions_made |= inner.functions_made;
        match Arc::ptr_eq(&program.nodes, &self.program.nodes) {
            true => result,
            // The place of the error belongs to another text.
            false => result.map_err(EvalError::without_place),
        }
    }

    /// Converts an argument to the type of its parameter. Fails if it does not fit. Then the function
    /// is not called.
    fn fit(&mut self, name: &str, kind: Option<&Type>, argument: Value) -> Answer<Value> {
        let Some(kind) = kind else { return Ok(argument) };
        self.meter.charge(2 * kind.steps(&argument))?;
        match kind.coerce(argument.clone()) {
            Value::Null if argument != Value::Null => {
                Err(self.cannot_use(&format!("the parameter {name}: {kind}"), &[(None, &argument)]))
            }
            fitting => Ok(fitting),
        }
    }

    /// Replaces every item for which `matches(item, new)` is true by `new`. Null if the result of
    /// `matches` is neither true nor false.
    fn replace_matching(
        &mut self,
        items: &[Value],
        matches: &Arc<Function>,
        new: &Value,
    ) -> Answer<Value> {
        let mut replaced = Vec::with_capacity(items.len());
        for item in items {
            match self.call(matches, vec![item.clone(), new.clone()])? {
                Value::Bool(is_matched) => {
                    replaced.push(if is_matched { new } else { item }.clone())
                }
                _ => return Ok(Value::Null),
            }
        }
        self.meter.list(replaced)
    }

    /// Sorts by a function that says whether its first argument comes before its second. It is a
    /// merge sort, which also ends if the function contradicts itself.
    fn sort(&mut self, list: &Value, precedes: &Arc<Function>) -> Answer<Value> {
        let Value::List(items) = list else { return Ok(Value::Null) };
        let mut sorted = items.to_vec();
        let mut width = 1;
        while width < sorted.len() {
            let mut merged = Vec::with_capacity(sorted.len());
            for pair in sorted.chunks(width.saturating_mul(2)) {
                let (left, right) = pair.split_at(width.min(pair.len()));
                self.merge(left, right, precedes, &mut merged)?;
            }
            sorted = merged;
            width = width.saturating_mul(2);
        }
        self.meter.list(sorted)
    }

    fn merge(
        &mut self,
        left: &[Value],
        right: &[Value],
        precedes: &Arc<Function>,
        merged: &mut Vec<Value>,
    ) -> Answer<()> {
        let (mut left, mut right) = (left.iter(), right.iter());
        let (mut first, mut second) = (left.next(), right.next());
        while let (Some(one), Some(other)) = (first, second) {
            self.meter.charge(1)?;
            // Equal items keep their order. The right one comes first only if the function says so.
            match self.order(one, other, precedes)? {
                Ordering::Greater => {
                    merged.push(other.clone());
                    second = right.next();
                }
                Ordering::Less | Ordering::Equal => {
                    merged.push(one.clone());
                    first = left.next();
                }
            }
        }
        merged.extend(first.into_iter().chain(left).chain(second).chain(right).cloned());
        Ok(())
    }

    fn order(&mut self, left: &Value, right: &Value, precedes: &Arc<Function>) -> Answer<Ordering> {
        let goes_first = self.call(precedes, vec![right.clone(), left.clone()])?;
        Ok(if goes_first == Value::Bool(true) { Ordering::Greater } else { Ordering::Equal })
    }
}

fn wrong_count(count: usize) -> EvalError {
    EvalError::misfit(format!("the function takes another number of arguments than {count}"))
}

/// The positions of named arguments among the parameters. `None` if a parameter does not exist.
fn places_in<T>(parameters: &[(Arc<str>, T)], names: &[Arc<str>]) -> Option<Vec<usize>> {
    let place = |name| parameters.iter().position(|(parameter, _)| parameter == name);
    names.iter().map(place).collect()
}
