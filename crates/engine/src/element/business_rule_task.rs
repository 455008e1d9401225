//! Business rule task: evaluates a decision inside the step. The trace keeps the result and the
//! rules that matched.

use bpmn::{BusinessRule, DecisionMapping, ElementIndex};
use expr::{Scope, Value};

use super::call_activity;
use crate::account::calls;
use crate::command::Variables;
use crate::ctx::{Ctx, Move};
use crate::data::data_object;
use crate::data::evaluate::{self, text};
use crate::event::{DecisionEvaluated, IncidentCode, MatchedRules};
use crate::instance::{Change, Occasion, is_digest};
use crate::key::LocalId;
use crate::library;
use crate::rejection::Rejection;

/// Works like a synchronous service. A failure refuses the caller's command. If there is no caller,
/// there is an incident.
pub(super) fn work(
    ctx: &mut Ctx<'_>,
    branch: LocalId,
    element: ElementIndex,
    rule: &BusinessRule,
) -> Result<(), Rejection> {
    let decided = decide(ctx, branch, rule, &evaluate::scope(ctx, branch)).and_then(|found| {
        let mut variables = before_earlier_rounds(ctx, element, &found.outputs);
        variables.extend(variables_of(rule, found.result.clone()));
        let place = ctx.place_of_results(branch, element);
        data_object::check_computed(ctx, place, &variables)?;
        Ok((found, variables))
    });
    match decided {
        Ok((found, variables)) => {
            ctx.emit(DecisionEvaluated {
                branch,
                element,
                decision: found.decision,
                version: found.version,
                result: found.result,
                matched: found.matched,
            });
            ctx.bring(branch, element, &variables);
            ctx.push(Move::Leave { branch, element });
            Ok(())
        }
        Err(message) => {
            super::service_task::failed(ctx, branch, element, IncidentCode::DecisionFailed, message)
        }
    }
}

/// The variables that a result is stored in.
fn variables_of(rule: &BusinessRule, result: Value) -> Variables {
    match (rule.mapping, &rule.result, result) {
        (DecisionMapping::Variables, _, Value::Context(entries)) => entries.as_ref().clone(),
        (DecisionMapping::Variables, _, _) | (_, None, _) => Variables::new(),
        (_, Some(name), result) => Variables::from([(name.as_str().into(), result)]),
    }
}

/// What the outputs of Flowable's task were before it set them. They get that back if no rule matches any more. A round of
/// a drawn loop keeps them, as in Flowable, unless there are guards.
fn before_earlier_rounds(ctx: &Ctx<'_>, element: ElementIndex, outputs: &[String]) -> Variables {
    let state = ctx.state();
    if outputs.is_empty() || state.visits(element) < 2 {
        return Variables::new();
    }
    let mut keepers = Vec::from_iter(state.visits_that_stand().into_iter().map(|it| it.1));
    keepers.retain(|it| it.region.is_none() && (it.element != element || !calls::has_guards(ctx)));
    let is_own = |(at, change): &(u64, &Change)| {
        (change.occasion, &change.writer) == (Occasion::Other, &None)
            && keepers.iter().all(|it| !(it.gave..it.left).contains(at))
    };
    let changes = Vec::from_iter(state.account().changes_at(0));
    let before = |name: &String| {
        let of_name = |it: &Change| it.before.iter().find(|it| *it.0 == **name).cloned();
        let newest = changes.iter().rev().filter(|it| of_name(it.1).is_some());
        let (name, value) = of_name(newest.take_while(|it| is_own(it)).last()?.1)?;
        Some((name, value.filter(|it| !is_digest(it)).unwrap_or_default()))
    };
    outputs.iter().filter_map(before).collect()
}

struct Decided {
    decision: String,
    version: u32,
    result: Value,
    matched: Vec<MatchedRules>,
    /// The variables that Flowable's task sets if a rule matches.
    outputs: Vec<String>,
}

/// The present result of a decision for these inputs, as variables.
pub(crate) fn decided(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rule: &BusinessRule,
    inputs: &dyn Scope,
) -> Result<Variables, String> {
    let found = decide(ctx, branch, rule, inputs)?;
    // If no rule matches, nothing is set.
    let unset = found.outputs.iter().map(|it| (it.as_str().into(), Value::Null));
    Ok(unset.chain(variables_of(rule, found.result)).collect())
}

/// False if the library lacks the decision, as it does for those who only read an instance.
pub(crate) fn is_there(ctx: &Ctx<'_>, branch: LocalId, rule: &BusinessRule) -> bool {
    deployed(ctx, branch, rule).is_ok()
}

fn deployed(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rule: &BusinessRule,
) -> Result<(String, library::Decision), String> {
    let decision = text(ctx, branch, &rule.decision)?;
    let pick = call_activity::pick(ctx, branch, &rule.binding)?;
    let found = ctx.library.decision(&decision, &pick).ok_or_else(|| {
        format!("no deployed decision {decision} fits ({pick}); deploy it and try again")
    })?;
    Ok((decision, found))
}

fn decide(
    ctx: &Ctx<'_>,
    branch: LocalId,
    rule: &BusinessRule,
    inputs: &dyn Scope,
) -> Result<Decided, String> {
    let (decision, found) = deployed(ctx, branch, rule)?;
    let outcome = found.model.decide(&decision, inputs, &ctx.limits.decision);
    // A null that nobody intended must not decide where the process goes.
    let outcome =
        outcome.and_then(dmn::DecisionOutcome::sound).map_err(|error| error.to_string())?;
    let mapping = mapping_of(rule.mapping);
    let result = dmn::map_result(&outcome, mapping).map_err(|error| error.to_string())?;
    let matched = |rules: &dmn::TableHits| MatchedRules {
        decision: rules.decision.to_string(),
        rules: rules.rules.clone(),
    };
    let matched = outcome.matched.iter().map(matched).collect();
    let is_open = rule.mapping == DecisionMapping::Variables;
    let outputs = if is_open { found.model.output_names(&decision) } else { Vec::new() };
    let outputs = outputs.into_iter().map(str::to_owned).collect();
    Ok(Decided { decision, version: found.version, result, matched, outputs })
}

fn mapping_of(mapping: DecisionMapping) -> dmn::ResultMapping {
    match mapping {
        DecisionMapping::AsIs => dmn::ResultMapping::AsIs,
        DecisionMapping::SingleEntry => dmn::ResultMapping::SingleEntry,
        DecisionMapping::SingleResult | DecisionMapping::Variables => {
            dmn::ResultMapping::SingleResult
        }
        DecisionMapping::CollectEntries => dmn::ResultMapping::CollectEntries,
        DecisionMapping::ResultList => dmn::ResultMapping::ResultList,
    }
}
