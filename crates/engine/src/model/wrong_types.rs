//! Finds expressions whose types are wrong for all data: a condition that is never true or false, and
//! a date field that is used as a date, though its value is a text.

use std::collections::BTreeSet;

use bpmn::{Element, ElementKind, Expression, FieldType, Repeat, SubProcessKind, Trigger};

use super::{Model, ModelProblem, sources};

impl ModelProblem {
    /// Rule: a condition can never be true or false.
    pub const NEVER_BOOLEAN: &'static str = "condition-never-boolean";
    /// Rule of the notice for a date field that FEEL reads without `date(…)`.
    pub const DATE_IS_TEXT: &'static str = "date-is-text";
}

impl Model {
    /// Refuses a model for a deployment if one of its conditions can only raise an incident. A stored
    /// definition may have such a condition, so [`Model::new`] takes it.
    ///
    /// # Errors
    /// Each of these conditions.
    pub fn with_sound_conditions(self) -> Result<Self, Vec<ModelProblem>> {
        let definition = &self.definition;
        let of_lines = definition.flows.iter().filter(|flow| {
            let source = definition.element(flow.source);
            !matches!(
                source.kind,
                ElementKind::ParallelGateway | ElementKind::EventBasedGateway { .. }
            ) && source.default_flow.is_none_or(|it| definition.flow(it).id != flow.id)
        });
        let of_lines = of_lines.filter_map(|flow| Some((&flow.id, flow.condition.as_ref()?)));
        let of_elements = (definition.elements.iter())
            .flat_map(|element| conditions(element).into_iter().map(move |it| (&element.id, it)));
        let problem = |(owner, condition): (&String, &Expression)| {
            let gives = self.program(condition).never_boolean()?;
            let hint = match condition.source.matches('{').count() {
                0 | 1 => "Compare the value with another, as in amount > 100.",
                _ => "Write the whole condition inside one ${…}, as in ${days > 3 && paid}.",
            };
            Some(ModelProblem {
                rule: ModelProblem::NEVER_BOOLEAN,
                element: Some(owner.clone()),
                position: condition.position,
                message: format!(
                    "the condition `{}` always gives {gives}, never true or false",
                    condition.source
                ),
                hint: hint.to_owned(),
                about: Box::default(),
            })
        };
        let problems: Vec<ModelProblem> = of_elements.chain(of_lines).filter_map(problem).collect();
        if problems.is_empty() { Ok(self) } else { Err(problems) }
    }
}

/// The conditions of an element, without those of its lines.
fn conditions(element: &Element) -> Vec<&Expression> {
    let mut found = Vec::from_iter(&element.extras().skip);
    match &element.extras().repeat {
        Some(Repeat::MultiInstance(rules)) => found.extend(&rules.completion),
        Some(Repeat::Loop { condition, .. }) => found.extend(condition),
        None => {}
    }
    let mut triggers: &[Trigger] = &[];
    match &element.kind {
        ElementKind::UserTask(task) => {
            found.extend(&task.rules().auto_skip);
            found.extend(task.rules().copies.iter().flat_map(|it| &it.condition));
        }
        ElementKind::ComplexGateway { activation } => found.push(activation),
        ElementKind::SubProcess { kind: SubProcessKind::AdHoc(ad_hoc), .. } => {
            found.extend(&ad_hoc.completion);
        }
        ElementKind::StartEvent(start) => triggers = &start.triggers,
        ElementKind::CatchEvent(catch) | ElementKind::BoundaryEvent { catch, .. } => {
            triggers = &catch.triggers;
        }
        _ => {}
    }
    found.extend(triggers.iter().filter_map(|trigger| match trigger {
        Trigger::Condition { condition, .. } => Some(condition),
        _ => None,
    }));
    found
}

/// A notice for each expression that uses the text of a date field as a date.
pub(super) fn notices(model: &Model) -> Vec<ModelProblem> {
    let form = &model.definition.form;
    let fields = form.iter().flat_map(|it| it.columns.iter().chain([it]));
    let dates = fields.filter(|it| it.kind == FieldType::Date).map(|it| it.name.as_str());
    let dates: BTreeSet<&str> = dates.collect();
    // The rows of a table are read under any name, as in `row.day`.
    let is_column = |name: &str| form.iter().flat_map(|it| &it.columns).any(|it| it.name == name);
    let is_text = |path: &str| {
        let last = path.rsplit('.').next().unwrap_or(path);
        dates.contains(path) || (dates.contains(last) && is_column(last))
    };
    let notice = |(owner, expression): (String, Expression)| {
        let name = model.program(&expression).used_as_date(&is_text)?;
        Some(ModelProblem {
            rule: ModelProblem::DATE_IS_TEXT,
            element: Some(owner),
            position: expression.position,
            message: format!(
                "the expression `{}` uses {name} as a date, but a date field holds a text",
                expression.source
            ),
            hint: format!("Write date({name})."),
            about: Box::new(bpmn::Particulars::name(&name)),
        })
    };
    sources::expressions(&model.definition).into_iter().filter_map(notice).collect()
}
