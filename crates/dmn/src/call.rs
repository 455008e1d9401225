//! Calls functions of a model: business knowledge models, boxed functions and decision services.
//! FEEL texts call them, or a caller asks for them directly.

use std::sync::Arc;

use expr::{EvalError, Foreign, Scope, Type, Value};

use crate::error::{Answer, Failure};
use crate::evaluate::{Evaluation, Results};
use crate::frame::{Base, Frame, Outer};
use crate::model::{DecisionIndex, Function, FunctionBody, FunctionIndex};

/// The variables of a decision service: its arguments by name. The time comes from the caller.
struct Arguments<'a> {
    names: Vec<(&'a str, Value)>,
    caller: &'a dyn Scope,
    /// True if the variables of the caller are visible as well.
    sees_variables: bool,
}

impl Scope for Arguments<'_> {
    fn get(&self, name: &str) -> Option<Value> {
        let own = self.names.iter().find(|(own, _)| *own == name).map(|(_, value)| value.clone());
        own.or_else(|| self.caller.get(name).filter(|_| self.sees_variables))
    }

    fn now_millis(&self) -> Option<i64> {
        self.caller.now_millis()
    }

    fn time_zone(&self) -> Option<String> {
        self.caller.time_zone()
    }

    fn draw(&self) -> Option<Vec<u64>> {
        self.caller.draw()
    }
}

impl Evaluation<'_> {
    /// Runs a function that a FEEL text calls.
    pub(crate) fn call(
        &self,
        foreign: &Foreign,
        arguments: Vec<Value>,
        caller: &dyn Scope,
    ) -> Result<Value, EvalError> {
        let function = &self.model.functions[foreign.number as usize];
        self.run(function, Some(foreign), arguments, (caller, false)).map_err(Failure::into_error)
    }

    /// The result of a function that a caller asks for. The variables with the names of its
    /// parameters are its arguments.
    pub(crate) fn asked(&self, index: FunctionIndex, scope: &dyn Scope) -> Answer {
        let function = &self.model.functions[index.0 as usize];
        let argument = |(name, kind): &(Arc<str>, Type)| {
            self.given(name, kind, scope.get(name).unwrap_or_default())
        };
        let arguments = function.parameters.iter().map(argument).collect();
        self.run(function, None, arguments, (scope, true))
    }

    fn run(
        &self,
        function: &Function,
        foreign: Option<&Foreign>,
        arguments: Vec<Value>,
        (caller, sees_variables): (&dyn Scope, bool),
    ) -> Answer {
        let value = match &function.body {
            FunctionBody::Expression(body) => {
                let globals = &self.model.globals[function.file];
                let base = Base { evaluation: self, globals, caller, sees_variables: false };
                let mut frame = Frame::new(Outer::Base(&base));
                if let Some(foreign) = foreign {
                    // A function sees itself and the values that it captured.
                    frame.bind(&function.name, Value::from(foreign.clone()));
                    foreign
                        .captured
                        .iter()
                        .for_each(|(name, value)| frame.bind(name, value.clone()));
                }
                for ((name, _), argument) in function.parameters.iter().zip(arguments) {
                    frame.bind(name, argument);
                }
                self.expression(*body, &frame)?
            }
            FunctionBody::Service { given, outputs } => {
                let names = function.parameters.iter().map(|(name, _)| &**name);
                let names = names.zip(arguments).collect();
                self.service(given, outputs, &Arguments { names, caller, sees_variables })?
            }
        };
        match &function.result {
            Some(kind) => {
                Ok(self.as_declared(kind, value, format_args!("what {} gives", function.name)))
            }
            None => Ok(value),
        }
    }

    /// The result of a decision service. With several output decisions it is a context of their
    /// results.
    fn service(
        &self,
        given: &[Option<DecisionIndex>],
        outputs: &[DecisionIndex],
        arguments: &Arguments<'_>,
    ) -> Answer {
        let mut results = Results::new();
        for (input, (_, value)) in given.iter().zip(&arguments.names) {
            if let Some(index) = input {
                results.insert(*index, value.clone());
            }
        }
        let results = self.results(outputs, results, arguments)?;
        let result = |index: &DecisionIndex| results.get(index).cloned().unwrap_or_default();
        if let [single] = outputs {
            return Ok(result(single));
        }
        let named =
            |index: &DecisionIndex| (self.model.decision(*index).variable.clone(), result(index));
        self.context_of(outputs.iter().map(named).collect())
    }
}
