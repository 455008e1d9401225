//! The compiled form of a DMN file, with the files that it imports. It never changes.
//!
//! Everything is reached by index. A model exists only if it is valid: every index is in range, and
//! no decision requires itself.

use std::collections::BTreeMap;
use std::sync::Arc;

use expr::{Program, Type, Value};

use crate::cell::Cell;

/// Index of a decision of a model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct DecisionIndex(pub(crate) u32);

/// Index of a function of a model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct FunctionIndex(pub(crate) u32);

/// Index of input data of a model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct InputIndex(pub(crate) u32);

/// Index of an expression of a model.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct ExpressionIndex(pub(crate) u32);

/// A checked and compiled file. Threads can share it.
#[derive(Debug, Clone)]
pub struct DecisionModel {
    /// Name for display.
    pub name: Option<String>,
    /// The namespace of the file. It may be empty.
    pub namespace: String,
    /// Everything that callers can ask for: decisions, services and functions of the file itself.
    pub(crate) offers: Vec<Offer>,
    pub(crate) decisions: Vec<Decision>,
    /// All decisions, each behind those that it requires.
    pub(crate) order: Vec<DecisionIndex>,
    pub(crate) inputs: Vec<InputData>,
    pub(crate) functions: Vec<Function>,
    pub(crate) expressions: Vec<Expression>,
    /// For each file, the names that its texts see without a requirement: functions, and a context
    /// of functions for each import.
    pub(crate) globals: Vec<BTreeMap<Arc<str>, Value>>,
}

/// Something that callers can ask for: a decision, a decision service or a business knowledge
/// model.
#[derive(Debug, Clone)]
pub struct Offer {
    /// Id from the file, unique in it.
    pub id: Arc<str>,
    /// Name from the file.
    pub name: Option<Arc<str>>,
    pub(crate) what: Offered,
}

/// The target of an [`Offer`].
#[derive(Debug, Clone, Copy)]
pub(crate) enum Offered {
    Decision(DecisionIndex),
    Function(FunctionIndex),
}

/// One decision.
#[derive(Debug, Clone)]
pub(crate) struct Decision {
    pub(crate) id: Arc<str>,
    pub(crate) name: Option<Arc<str>>,
    /// The variable that takes the result.
    pub(crate) variable: Arc<str>,
    /// The number of its file.
    pub(crate) file: usize,
    /// The decisions that it requires directly, in document order.
    pub(crate) required: Vec<Required<DecisionIndex>>,
    pub(crate) inputs: Vec<Required<InputIndex>>,
    pub(crate) logic: ExpressionIndex,
}

/// Something required, with the name of the import if it is in another file.
#[derive(Debug, Clone)]
pub(crate) struct Required<T> {
    pub(crate) index: T,
    pub(crate) import: Option<Arc<str>>,
}

/// A variable that the caller has to give.
#[derive(Debug, Clone)]
pub(crate) struct InputData {
    pub(crate) name: Arc<str>,
    pub(crate) kind: Type,
    /// True if the file declares the type `Any`. False if it declares no type.
    pub(crate) is_any: bool,
    /// The name of the import, if the data is in another file.
    pub(crate) import: Option<Arc<str>>,
}

/// A function: a business knowledge model, a decision service or a boxed function.
#[derive(Debug, Clone)]
pub(crate) struct Function {
    pub(crate) name: Arc<str>,
    pub(crate) file: usize,
    pub(crate) parameters: Arc<[(Arc<str>, Type)]>,
    /// The declared type of the result, if there is one.
    pub(crate) result: Option<Type>,
    /// The names that the body reads from outside. A business knowledge model has none: it sees
    /// only its parameters and the functions of its file.
    pub(crate) captures: Vec<Arc<str>>,
    pub(crate) body: FunctionBody,
}

/// What a function does.
#[derive(Debug, Clone)]
pub(crate) enum FunctionBody {
    Expression(ExpressionIndex),
    /// Evaluates decisions. The arguments take the place of input data and of other decisions.
    Service {
        /// For each parameter, the decision whose result it replaces. `None` for input data.
        given: Vec<Option<DecisionIndex>>,
        outputs: Vec<DecisionIndex>,
    },
}

/// The logic of a decision or function, or a part of it.
#[derive(Debug, Clone)]
pub(crate) enum Expression {
    /// A FEEL text.
    Literal(Program),
    /// Something that could not be compiled, and why.
    Faulty(Arc<str>),
    /// An expression with a declared type.
    Typed {
        inner: ExpressionIndex,
        kind: Type,
    },
    Table(Box<Table>),
    Context {
        entries: Vec<Entry>,
        /// The expression whose value is the result. Without it, the entries are the result.
        result: Option<ExpressionIndex>,
    },
    /// A boxed function as a value.
    Function(FunctionIndex),
    Invocation {
        /// Names and expressions of the arguments.
        arguments: Vec<(Arc<str>, ExpressionIndex)>,
        call: Program,
    },
    List(Vec<ExpressionIndex>),
    Relation {
        columns: Vec<Arc<str>>,
        rows: Vec<Vec<ExpressionIndex>>,
    },
    Conditional {
        condition: ExpressionIndex,
        then: ExpressionIndex,
        otherwise: ExpressionIndex,
    },
    For {
        variable: Arc<str>,
        domain: ExpressionIndex,
        body: ExpressionIndex,
    },
    Quantified {
        every: bool,
        variable: Arc<str>,
        domain: ExpressionIndex,
        body: ExpressionIndex,
    },
    Filter {
        base: ExpressionIndex,
        condition: ExpressionIndex,
    },
}

/// An entry of a boxed context. Later entries see it.
#[derive(Debug, Clone)]
pub(crate) struct Entry {
    pub(crate) name: Arc<str>,
    pub(crate) value: ExpressionIndex,
}

/// A decision table with its rules as rows.
#[derive(Debug, Clone)]
pub(crate) struct Table {
    /// Id from the file. It may be empty.
    pub(crate) id: Arc<str>,
    pub(crate) hit_policy: HitPolicy,
    pub(crate) inputs: Vec<Input>,
    /// At least one.
    pub(crate) outputs: Vec<Output>,
    pub(crate) rules: Vec<Rule>,
    /// Makes one value of `outputs`, if the hit policy aggregates.
    pub(crate) aggregate: Option<Program>,
}

/// How the matching rules make the result.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum HitPolicy {
    Unique,
    Any,
    Priority,
    First,
    RuleOrder,
    OutputOrder,
    Collect(Option<Aggregation>),
}

impl HitPolicy {
    /// True if the value is a list with one item per matching rule.
    pub(crate) fn gives_list(self) -> bool {
        match self {
            Self::RuleOrder | Self::OutputOrder | Self::Collect(None) => true,
            Self::Unique | Self::Any | Self::Priority | Self::First | Self::Collect(Some(_)) => {
                false
            }
        }
    }
}

/// How the outputs of a COLLECT table become one number.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Aggregation {
    Sum,
    Min,
    Max,
    Count,
}

/// A column of conditions.
#[derive(Debug, Clone)]
pub(crate) struct Input {
    pub(crate) expression: Program,
    /// The name of the input's value in its cells. They can also use `?`.
    pub(crate) variable: Arc<str>,
    pub(crate) kind: Type,
    /// The types of the constants that its cells compare the value with, each once.
    pub(crate) tested: Vec<Type>,
    /// True if its cells do nothing else with the value.
    pub(crate) has_only_constants: bool,
    /// What stands for a value that is missing. Flowable takes false for a boolean.
    pub(crate) missing: Value,
}

/// A column of results.
#[derive(Debug, Clone)]
pub(crate) struct Output {
    /// The name of the entry. A single output may have none.
    pub(crate) name: Option<Arc<str>>,
    /// The possible values, best first.
    pub(crate) values: Option<Program>,
    /// The value if no rule matches.
    pub(crate) default: Option<Program>,
}

/// A row. It has a cell for each input, and a value for each output.
#[derive(Debug, Clone)]
pub(crate) struct Rule {
    pub(crate) cells: Vec<Cell>,
    pub(crate) outputs: Vec<Program>,
}

/// The expressions of one decision that is a table or a single expression.
#[derive(Debug)]
pub struct DecisionTexts<'m> {
    /// The name by which other decisions read its result.
    pub variable: &'m str,
    /// The expression of each column, the names by which its cells read the value, and these cells.
    pub columns: Vec<(&'m Program, [&'m str; 2], Vec<&'m Program>)>,
    /// What it may give, each with the name of its output.
    pub results: Vec<(Option<&'m str>, &'m Program)>,
    /// True if the results of several rules become one number.
    pub aggregates: bool,
}

impl DecisionModel {
    /// The expressions of a decision, and then of all that it requires. None if there is no such
    /// decision, or if one of them has other logic, such as a boxed expression.
    #[must_use]
    pub fn texts(&self, id_or_name: &str) -> Option<Vec<DecisionTexts<'_>>> {
        let Offered::Decision(first) = self.offer(id_or_name)?.what else { return None };
        let (mut all, mut found) = (vec![first], Vec::new());
        while let Some(decision) = all.get(found.len()).map(|it| self.decision(*it)) {
            for required in &decision.required {
                if !all.contains(&required.index) {
                    all.push(required.index);
                }
            }
            found.push(self.texts_of(decision)?);
        }
        Some(found)
    }

    /// The names of the outputs of a decision's table. A service or a function has one, under its own name.
    #[must_use]
    pub fn output_names(&self, id_or_name: &str) -> Vec<&str> {
        let Some(offer) = self.offer(id_or_name) else { return Vec::new() };
        let Offered::Decision(index) = offer.what else {
            return vec![offer.name.as_ref().unwrap_or(&offer.id)];
        };
        let outputs = self.table_of(self.decision(index)).into_iter().flat_map(|it| &it.outputs);
        outputs.filter_map(|it| it.name.as_deref()).collect()
    }

    fn texts_of<'m>(&'m self, decision: &'m Decision) -> Option<DecisionTexts<'m>> {
        let (variable, columns) = (&*decision.variable, Vec::new());
        let mut texts = DecisionTexts { variable, columns, results: Vec::new(), aggregates: false };
        if let Expression::Literal(program) = self.plain(decision.logic) {
            texts.results.push((None, program));
            return Some(texts);
        }
        let table = self.table_of(decision)?;
        for (at, input) in table.inputs.iter().enumerate() {
            let cells = table.rules.iter().filter_map(|it| it.cells[at].program()).collect();
            texts.columns.push((&input.expression, [&*input.variable, crate::juel::INPUT], cells));
        }
        for (at, output) in table.outputs.iter().enumerate() {
            let given = table.rules.iter().map(|it| &it.outputs[at]).chain(&output.default);
            texts.results.extend(given.map(|it| (output.name.as_deref(), it)));
        }
        Some(DecisionTexts { aggregates: table.aggregate.is_some(), ..texts })
    }

    /// Everything that callers can ask for, in document order: decisions, then services and
    /// functions.
    #[must_use]
    pub fn offers(&self) -> &[Offer] {
        &self.offers
    }

    /// Finds an offer by its id, or by its name if no id fits. The id may begin with the namespace
    /// of its file and `#`.
    #[must_use]
    pub fn offer(&self, id_or_name: &str) -> Option<&Offer> {
        let id = id_or_name.rsplit('#').next().unwrap_or_default();
        let by_id = self.offers.iter().find(|offer| &*offer.id == id);
        by_id.or_else(|| self.offers.iter().find(|offer| offer.name.as_deref() == Some(id_or_name)))
    }

    /// The decision table of a decision, if its logic is one.
    pub(crate) fn table_of(&self, decision: &Decision) -> Option<&Table> {
        let Expression::Table(table) = self.plain(decision.logic) else { return None };
        Some(table)
    }

    /// The expression inside its declared types.
    pub(crate) fn plain(&self, index: ExpressionIndex) -> &Expression {
        let mut expression = self.expression(index);
        while let Expression::Typed { inner, .. } = expression {
            expression = self.expression(*inner);
        }
        expression
    }

    pub(crate) fn expression(&self, index: ExpressionIndex) -> &Expression {
        &self.expressions[index.0 as usize]
    }

    pub(crate) fn decision(&self, index: DecisionIndex) -> &Decision {
        &self.decisions[index.0 as usize]
    }

    pub(crate) fn input(&self, index: InputIndex) -> &InputData {
        &self.inputs[index.0 as usize]
    }
}
