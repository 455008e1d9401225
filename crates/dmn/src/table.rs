//! Reads decision tables and checks that they are complete.

use std::sync::Arc;

use expr::{Program, Type, Value};
use roxmltree::Node;

use crate::dialect::{At, Origin, Spot, attribute, camunda, child, children, shown, text_of};
use crate::model::{Aggregation, Expression, HitPolicy, Input, Output, Rule, Table};
use crate::reader::Reader;
use crate::{juel, rules};

impl<'a> Reader<'_, 'a> {
    /// Reads a `decisionTable`. `None` after a problem.
    pub(crate) fn table(&mut self, (node, owner): At<'a>) -> Option<Expression> {
        let spot = self.context.spot(node).or(owner);
        let errors_before = self.context.errors;
        self.check_orientation((node, spot));
        let hit_policy = self.hit_policy((node, spot));
        let inputs: Vec<_> = children(node, "input").collect();
        let outputs: Vec<_> = children(node, "output").collect();
        let columns_max = self.context.limits.columns_max;
        if inputs.len() + outputs.len() > columns_max {
            let count = inputs.len() + outputs.len();
            let message = format!("The table has {count} inputs and outputs.");
            let hint = format!("Use at most {columns_max}; split the table.");
            self.context.report(rules::COLUMNS_TOO_MANY, spot, message, hint);
            return None;
        }
        let inputs: Vec<_> = inputs.into_iter().map(|input| self.input((input, spot))).collect();
        let outputs = self.outputs(outputs, node, (spot, hit_policy));
        let rules = self.rules((node, spot), (inputs.len(), outputs.len()));
        let hit_policy = self.checked_policy(hit_policy?, &outputs, spot);
        if self.context.errors > errors_before {
            return None;
        }
        let mut table = Table {
            id: attribute(node, "id").unwrap_or_default().into(),
            aggregate: aggregate(hit_policy),
            hit_policy,
            inputs: inputs.into_iter().flatten().collect(),
            outputs,
            rules,
        };
        self.columns(&mut table, (node, spot));
        Some(Expression::Table(Box::new(table)))
    }

    fn check_orientation(&mut self, (node, spot): At<'a>) {
        let orientation = attribute(node, "preferredOrientation").unwrap_or("Rule-as-Row");
        if !["Rule-as-Row", "Rule-as-Column"].contains(&orientation) {
            let message = format!("The orientation is {}.", shown(orientation));
            let hint = "Write the rules as rows or as columns.";
            self.context.report(rules::ORIENTATION_NOT_EXECUTED, spot, message, hint);
        }
    }

    fn hit_policy(&mut self, (node, spot): At<'a>) -> Option<HitPolicy> {
        let name = attribute(node, "hitPolicy").unwrap_or("UNIQUE");
        let aggregation = attribute(node, "aggregation");
        let policy = match name {
            "UNIQUE" => HitPolicy::Unique,
            "ANY" => HitPolicy::Any,
            "PRIORITY" => HitPolicy::Priority,
            "FIRST" => HitPolicy::First,
            "RULE ORDER" | "RULE_ORDER" => HitPolicy::RuleOrder,
            "OUTPUT ORDER" | "OUTPUT_ORDER" => HitPolicy::OutputOrder,
            "COLLECT" => HitPolicy::Collect(None),
            _ => {
                let message = format!("The hit policy is {}.", shown(name));
                let hint = "Use UNIQUE, ANY, PRIORITY, FIRST, RULE ORDER, OUTPUT ORDER or COLLECT.";
                self.context.report(rules::HIT_POLICY_UNKNOWN, spot, message, hint);
                return None;
            }
        };
        let Some(aggregation) = aggregation else { return Some(policy) };
        let found = match aggregation {
            "SUM" => Aggregation::Sum,
            "MIN" => Aggregation::Min,
            "MAX" => Aggregation::Max,
            "COUNT" => Aggregation::Count,
            _ => {
                let message = format!("The aggregation is {}.", shown(aggregation));
                let hint = "Use SUM, MIN, MAX or COUNT.";
                self.context.report(rules::AGGREGATION_UNKNOWN, spot, message, hint);
                return None;
            }
        };
        if policy != HitPolicy::Collect(None) {
            let message = format!("{aggregation} is used with the hit policy {name}.");
            let hint = "Use COLLECT, or remove the aggregation.";
            self.context.report(rules::AGGREGATION_NOT_ALLOWED, spot, message, hint);
        }
        Some(HitPolicy::Collect(Some(found)))
    }

    /// Checks that the outputs fit the hit policy.
    fn checked_policy(
        &mut self,
        policy: HitPolicy,
        outputs: &[Output],
        spot: Spot<'_>,
    ) -> HitPolicy {
        match policy {
            HitPolicy::Collect(Some(_)) if outputs.len() > 1 => {
                let message = format!("The table aggregates {} outputs.", outputs.len());
                let hint = "Give it one output, or remove the aggregation.";
                self.context.report(rules::AGGREGATION_NOT_ALLOWED, spot, message, hint);
            }
            HitPolicy::Priority | HitPolicy::OutputOrder
                if outputs.iter().all(|output| output.values.is_none()) =>
            {
                let message = "The table ranks its outputs, but none has output values.";
                let hint = "List the possible values of an output, best first.";
                self.context.report(rules::OUTPUT_VALUES_MISSING, spot, message, hint);
            }
            HitPolicy::Unique
            | HitPolicy::Any
            | HitPolicy::Priority
            | HitPolicy::First
            | HitPolicy::RuleOrder
            | HitPolicy::OutputOrder
            | HitPolicy::Collect(_) => {}
        }
        policy
    }

    fn input(&mut self, (node, owner): At<'a>) -> Option<Input> {
        let spot = self.context.spot(node).or(owner);
        let holder = child(node, "inputExpression");
        let values = child(node, "inputValues").and_then(|values| child(values, "text"));
        if values.is_some_and(|values| !text_of(values).is_empty()) {
            let message = "The input lists its values.";
            let hint = "Add a rule for other values, if they should be refused.";
            self.context.report(rules::INPUT_VALUES_NOT_ENFORCED, spot, message, hint);
        }
        let variable = variable_of_input(node);
        let type_ref = holder.and_then(|holder| attribute(holder, "typeRef"));
        let kind = type_ref.map_or(Type::Any, |type_ref| self.declared(type_ref, spot));
        // Without an expression, Camunda 7 tests the variable that the input names.
        let expression = match (expression_of_input(node), variable) {
            (Some(holder), _) => self.text((holder, spot))?,
            (None, Some(path)) if path.contains('.') => self.part((node, spot), path)?,
            (None, Some(name)) => self.part((node, spot), &format!("`{name}`"))?,
            (None, None) => self.part((node, spot), "null")?,
        };
        let is_false = self.context.origin == Origin::Flowable && kind == Type::Boolean;
        Some(Input {
            expression,
            variable: variable.unwrap_or(juel::INPUT).into(),
            kind,
            tested: Vec::new(),
            has_only_constants: true,
            missing: if is_false { Value::Bool(false) } else { Value::Null },
        })
    }

    fn outputs(
        &mut self,
        nodes: Vec<Node<'a, 'a>>,
        table: Node<'a, 'a>,
        (spot, hit_policy): (Spot<'a>, Option<HitPolicy>),
    ) -> Vec<Output> {
        if nodes.is_empty() {
            let hint = "Add an output: a column with what the rules give.";
            self.context.report(rules::OUTPUT_MISSING, spot, "The table has no output.", hint);
        }
        let is_single = nodes.len() == 1;
        let mut outputs: Vec<Output> = Vec::new();
        for node in nodes {
            let at = self.context.spot(node).or(spot);
            let name = attribute(node, "name");
            if let Some(name) = name
                && outputs.iter().any(|output| output.name.as_deref() == Some(name))
            {
                let message = format!("Two outputs are named {}.", shown(name));
                self.context.report(rules::NAME_DUPLICATE, at, message, "Rename one of them.");
            }
            if name.is_none() && !is_single {
                let message = "This output has no name.";
                let hint = "Name it: the result is a context with one entry per output.";
                self.context.report(rules::OUTPUT_NAME_MISSING, at, message, hint);
            }
            // A single output has the type of the whole table.
            let type_ref =
                attribute(node, "typeRef").or(attribute(table, "typeRef").filter(|_| is_single));
            let ranks = matches!(hit_policy, Some(HitPolicy::Priority | HitPolicy::OutputOrder));
            let values = if ranks { self.output_values(node, type_ref, at) } else { None };
            let default = child(node, "defaultOutputEntry").filter(|entry| {
                child(*entry, "text").is_some_and(|text| !text_of(text).is_empty())
            });
            let default = default.and_then(|entry| self.text((entry, at)));
            outputs.push(Output { name: name.map(Arc::from), values, default });
        }
        outputs
    }

    /// The possible values of an output, best first. Only tables that rank their outputs need them.
    fn output_values(
        &mut self,
        node: Node<'a, 'a>,
        type_ref: Option<&str>,
        spot: Spot<'a>,
    ) -> Option<Program> {
        let allowed = type_ref.and_then(|type_ref| self.types.allowed_values(self.file, type_ref));
        let values = child(node, "outputValues").or(allowed)?;
        self.texts.values(self.context, (values, spot))
    }

    fn rules(&mut self, (node, spot): At<'a>, (inputs, outputs): (usize, usize)) -> Vec<Rule> {
        let count = children(node, "rule").count();
        let rules_max = self.context.limits.rules_max;
        if count > rules_max {
            let message = format!("The table has {count} rules.");
            let hint = format!("Use at most {rules_max}; split the table.");
            self.context.report(rules::RULES_TOO_MANY, spot, message, hint);
            return Vec::new();
        }
        let mut made = Vec::with_capacity(count);
        for rule in children(node, "rule") {
            let at = self.context.spot(rule).or(spot);
            let cells: Vec<_> = children(rule, "inputEntry").collect();
            let entries: Vec<_> = children(rule, "outputEntry").collect();
            if cells.len() != inputs || entries.len() != outputs {
                let message = format!(
                    "This rule has {} input and {} output entries, the table {inputs} inputs and \
                     {outputs} outputs.",
                    cells.len(),
                    entries.len()
                );
                let hint = "Give the rule an entry for each input and each output.";
                self.context.report(rules::RULE_WIDTH, at, message, hint);
                continue;
            }
            let cells = cells.into_iter().filter_map(|cell| self.cell((cell, at))).collect();
            let outputs = entries.into_iter().filter_map(|entry| self.text((entry, at)));
            made.push(Rule { cells, outputs: outputs.collect() });
        }
        made
    }
}

/// The `inputExpression` of an input, if it has a text.
pub(crate) fn expression_of_input<'a>(input: Node<'a, 'a>) -> Option<Node<'a, 'a>> {
    let holder = child(input, "inputExpression")?;
    (!text_of(child(holder, "text")?).is_empty()).then_some(holder)
}

/// The name that an input gives its value.
pub(crate) fn variable_of_input<'a>(input: Node<'a, 'a>) -> Option<&'a str> {
    camunda(input, "inputVariable").or(attribute(input, "inputVariable"))
}

/// The expression that makes one value of `outputs`, which are the outputs of the matching rules.
fn aggregate(policy: HitPolicy) -> Option<Program> {
    let HitPolicy::Collect(Some(aggregation)) = policy else { return None };
    let source = match aggregation {
        Aggregation::Sum => "sum(outputs)",
        Aggregation::Min => "min(outputs)",
        Aggregation::Max => "max(outputs)",
        Aggregation::Count => "count(outputs)",
    };
    let program = expr::parse(expr::Language::Feel, source, &expr::Limits::default());
    Some(program.expect("a call of one function is FEEL"))
}
