//! Binds what a decision requires: the input data and the results of other decisions, under all
//! their names.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{Scope, Type, Value};

use crate::convert::{from_json, from_text};
use crate::error::Answer;
use crate::evaluate::{Evaluation, Results};
use crate::frame::Frame;
use crate::model::{Decision, InputIndex, Required};

/// Required values from imported files, by the name of the import.
type Imported = BTreeMap<Arc<str>, BTreeMap<Arc<str>, Value>>;

impl Evaluation<'_> {
    /// Binds all that `decision` requires.
    pub(crate) fn bind(
        &self,
        decision: &Decision,
        results: &Results,
        scope: &dyn Scope,
        frame: &mut Frame<'_>,
    ) -> Answer<()> {
        self.bind_outputs(decision, results, frame)?;
        let mut imported = Imported::new();
        for required in &decision.inputs {
            self.charge(1)?;
            let name = &self.model.input(required.index).name;
            let value = self.data(required, scope);
            bind_one(required.import.as_ref(), name, value, frame, &mut imported);
        }
        // Names of results are bound last, because they take precedence over names of outputs.
        for required in &decision.required {
            self.charge(1)?;
            let result = results.get(&required.index).cloned().unwrap_or_default();
            let from = self.model.decision(required.index);
            for name in [Some(&from.id), from.name.as_ref(), Some(&from.variable)] {
                let Some(name) = name else { continue };
                bind_one(required.import.as_ref(), name, result.clone(), frame, &mut imported);
            }
        }
        for (import, mut entries) in imported {
            // The functions of the imported file stay visible.
            if let Some(Value::Context(functions)) = self.model.globals[decision.file].get(&import)
            {
                for (name, function) in functions.iter() {
                    entries.entry(name.clone()).or_insert_with(|| function.clone());
                }
            }
            frame.bind(&import, Value::Context(Arc::new(entries)));
        }
        Ok(())
    }

    /// Binds the outputs of required tables by their names, as Camunda 7 does.
    fn bind_outputs(
        &self,
        decision: &Decision,
        results: &Results,
        frame: &mut Frame<'_>,
    ) -> Answer<()> {
        for required in decision.required.iter().filter(|required| required.import.is_none()) {
            let Some(table) = self.model.table_of(self.model.decision(required.index)) else {
                continue;
            };
            let result = results.get(&required.index).unwrap_or(&Value::Null);
            for name in table.outputs.iter().filter_map(|output| output.name.as_ref()) {
                let value = self.entry_of(result, name, table.outputs.len())?;
                frame.bind(name, value);
            }
        }
        Ok(())
    }

    /// The value of the output `name` in the result of a table. `outputs` is the number of its
    /// outputs.
    fn entry_of(&self, result: &Value, name: &str, outputs: usize) -> Answer {
        self.charge(1)?;
        if outputs == 1 {
            return Ok(result.clone());
        }
        match result {
            Value::List(items) => {
                self.list(items.iter().map(|item| item.get(name).unwrap_or_default()).collect())
            }
            single => Ok(single.get(name).unwrap_or_default()),
        }
    }

    /// The variable for required input data. Data of an imported file is first looked up in a
    /// context with the name of the import.
    fn data(&self, required: &Required<InputIndex>, scope: &dyn Scope) -> Value {
        let input = self.model.input(required.index);
        let mut imports = input.import.iter().chain(&required.import);
        let inside = imports.find_map(|import| scope.get(import)?.get(&input.name));
        let value = inside.or_else(|| scope.get(&input.name)).unwrap_or_default();
        if input.is_any {
            // In JSON, dates are text. The type `Any` does not ask for text.
            return from_text(&Type::Date, value);
        }
        self.given(&input.name, &input.kind, value)
    }

    /// A variable of the caller, converted to its declared type. If it does not fit, it is null and
    /// this is noted.
    pub(crate) fn given(&self, name: &str, kind: &Type, value: Value) -> Value {
        let data = from_json(kind, value.clone());
        self.fitted(kind, &value, data, format_args!("the variable {name}"))
    }
}

/// Binds a name. A value of an imported file becomes an entry of the import's context.
fn bind_one(
    import: Option<&Arc<str>>,
    name: &Arc<str>,
    value: Value,
    frame: &mut Frame<'_>,
    imported: &mut Imported,
) {
    match import.filter(|import| !import.is_empty()) {
        Some(import) => {
            imported.entry(import.clone()).or_default().insert(name.clone(), value);
        }
        None => frame.bind(name, value),
    }
}
