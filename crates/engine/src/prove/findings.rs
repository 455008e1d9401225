//! What a search has found so far, and the report that is made of it.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{ElementIndex, ElementKind, Trigger};
use expr::Value;

use super::acts::SIDE_BY_SIDE_MAX;
use super::bits::Bits;
use super::print::has_entered;
use super::report::{
    FindingKind, GapKind, ProofCoverage, ProofFinding, ProofGap, ProofReport, ProofVerdict,
    RuleAnswer,
};
use super::stage::{Stage, place, tasks, triggers_of};
use super::values::value_of;
use super::world::World;
use crate::event::{IncidentCode, OutcomeClass, RuleVerdict};
use crate::view::ahead::Case;

/// Something wrong that a state shows.
pub(super) struct Sign {
    kind: FindingKind,
    element: ElementIndex,
    /// The place of a rule among those in force.
    rule: Option<usize>,
    detail: Option<&'static str>,
}

impl Sign {
    pub(super) fn new(
        kind: FindingKind,
        element: ElementIndex,
        detail: Option<&'static str>,
    ) -> Self {
        Self { kind, element, rule: None, detail }
    }

    /// Each rule is told once, and anything else once for each node.
    fn key(&self) -> (FindingKind, usize) {
        (self.kind, self.rule.unwrap_or(place(self.element)))
    }
}

/// The detours and the moves of a request.
pub(super) type Cost = (u8, usize);

#[derive(Default)]
pub(super) struct Notes {
    found: BTreeMap<(FindingKind, usize), (Cost, ProofFinding)>,
    gaps: BTreeSet<ProofGap>,
    pub(super) reached: Bits,
    /// Where requests have stopped, or were given up. Nothing is said about what only follows these.
    stops: Bits,
    pub(super) acts: BTreeMap<&'static str, u64>,
    pub(super) has_cut_orders: bool,
}

impl Notes {
    pub(super) fn count(&self) -> usize {
        self.found.len()
    }

    pub(super) fn gap(
        &mut self,
        stage: &Stage<'_>,
        kind: GapKind,
        element: ElementIndex,
        detail: Option<String>,
    ) {
        self.stops.insert(place(element));
        self.gaps.insert(ProofGap { kind, node: Some(id_of(stage, place(element))), detail });
    }

    /// What a world shows by itself.
    pub(super) fn signs(&mut self, stage: &Stage<'_>, world: &World) -> Vec<Sign> {
        let (state, mut all) = (&world.state, Vec::new());
        for it in state.incidents().values() {
            let kind = match it.code {
                IncidentCode::RuleBroken => {
                    all.extend(self.broken_rules(stage, world, it.element));
                    continue;
                }
                // A deadline that can't do its work leaves the task to its people.
                _ if it.activity.is_some_and(|id| state.task(id).is_some()) => continue,
                IncidentCode::StuckJoin => FindingKind::Deadlock,
                IncidentCode::NoParticipant => FindingKind::NobodyDecides,
                _ => FindingKind::Stops,
            };
            all.push(Sign::new(kind, it.element, Some(it.code.as_str())));
        }
        let end = state.outcome().filter(|it| it.class == OutcomeClass::Completed);
        let is_for_people =
            || tasks(stage.ground.elements()).next().is_some() && !has_entered(state, &stage.calls);
        if let Some(end) = end.filter(|_| !world.company.has_approval() && is_for_people()) {
            let node = end.end_node.or(stage.ground.model.definition().start_by_key());
            all.extend(node.map(|it| Sign::new(FindingKind::WithoutPerson, it, None)));
        }
        all
    }

    fn broken_rules(
        &mut self,
        stage: &Stage<'_>,
        world: &World,
        element: ElementIndex,
    ) -> Vec<Sign> {
        let mut all = Vec::new();
        for result in world.state.rules_stopping(&stage.ground.elements()[place(element)].id) {
            let mut rules = stage.ground.rules.iter();
            let Some(at) = rules
                .position(|it| it.rule == result.rule && it.is_of_company == result.file.is_none())
            else {
                continue;
            };
            let is_unknown = result.verdict == RuleVerdict::Unknown;
            if !is_unknown && has_entered(&world.state, &stage.cast.helping_calls[at]) {
                self.gap(stage, GapKind::Call, element, Some(result.rule.id.clone()));
                continue;
            }
            let detail = is_unknown.then(|| result.verdict.as_str());
            all.push(Sign { kind: FindingKind::RuleBroken, element, rule: Some(at), detail });
        }
        all
    }

    /// True if a sign is worth its case: no shorter one is known.
    pub(super) fn wants(&mut self, stage: &Stage<'_>, sign: &Sign, cost: Cost) -> bool {
        self.stops.insert(place(sign.element));
        // An expression may have failed only because the search did not know what to give it.
        if let Some(name) = stage
            .values
            .guessed
            .get(&place(sign.element))
            .filter(|_| sign.kind == FindingKind::Stops)
        {
            self.gap(stage, GapKind::Values, sign.element, Some(name.clone()));
            return false;
        }
        self.found.get(&sign.key()).is_none_or(|it| cost < it.0)
    }

    pub(super) fn keep(&mut self, stage: &Stage<'_>, sign: &Sign, cost: Cost, case: Case) {
        let rule = sign.rule.map(|it| &stage.ground.rules[it]);
        let finding = ProofFinding {
            kind: sign.kind,
            node: id_of(stage, place(sign.element)),
            rule: rule.map(|it| it.rule.id.clone()),
            is_of_company: rule.is_some_and(|it| it.is_of_company),
            detail: sign.detail.map(str::to_owned),
            detours: cost.0,
            case: Some(case),
        };
        self.found.insert(sign.key(), (cost, finding));
    }

    /// `cut` is why the search has not come to its end. The verdicts say nothing of the gaps yet.
    pub(super) fn report(
        &self,
        stage: &Stage<'_>,
        cut: Option<GapKind>,
        covered: ProofCoverage,
    ) -> ProofReport {
        let mut findings = Vec::from_iter(self.found.values().map(|it| it.1.clone()));
        let mut gaps = &self.gaps | &stage.values.gaps;
        gaps.extend(cut.map(|kind| ProofGap { kind, node: None, detail: None }));
        if cut.is_none() && stage.values.gaps.is_empty() {
            self.unreached(stage, &mut findings, &mut gaps);
        }
        let verdict =
            |is_broken| if is_broken { ProofVerdict::Broken } else { ProofVerdict::Holds };
        let rules = stage.ground.rules.iter().enumerate().map(|(at, it)| RuleAnswer {
            rule: it.rule.clone(),
            is_of_company: it.is_of_company,
            verdict: verdict(self.found.contains_key(&(FindingKind::RuleBroken, at))),
        });
        let covered = ProofCoverage {
            values: values(stage),
            // Without a directory, the people are made up.
            people: if stage.ground.directory.people.is_empty() { 0 } else { stage.cast.starters },
            initiators: (0..stage.cast.axis.size)
                .map(|it| stage.cast.initiator(it).to_owned())
                .collect(),
            acts: self.acts.iter().map(|(name, count)| (*name, *count)).collect(),
            side_by_side_max: self.has_cut_orders.then_some(SIDE_BY_SIDE_MAX),
            calls: stage.calls.iter().map(|it| id_of(stage, it)).collect(),
            ..covered
        };
        let (verdict, rules) = (verdict(!findings.is_empty()), rules.collect());
        ProofReport { verdict, rules, findings, gaps: gaps.into_iter().collect(), covered }
    }

    /// The steps that no request has come to, and the events that the search can't bring about.
    fn unreached(
        &self,
        stage: &Stage<'_>,
        findings: &mut Vec<ProofFinding>,
        gaps: &mut BTreeSet<ProofGap>,
    ) {
        let elements = stage.ground.elements().iter().enumerate();
        let unreached = Vec::from_iter(elements.filter(|it| !self.reached.has(it.0)));
        let mut excused = self.stops.clone();
        for (at, element) in &unreached {
            let is_armed = match &element.kind {
                ElementKind::BoundaryEvent { host, .. } => self.reached.has(place(*host)),
                kind => matches!(kind, ElementKind::StartEvent(_)),
            };
            let has = |is: fn(&Trigger) -> bool| triggers_of(element).iter().any(is);
            let is_entrance = element.parent.is_none()
                && stage.ground.model.is_entrance(ElementIndex(*at as u32));
            let is_foreign = has(|it| {
                matches!(
                    it,
                    Trigger::Condition { .. }
                        | Trigger::Signal { .. }
                        | Trigger::Escalation(_)
                        | Trigger::Error(_)
                )
            });
            if (is_entrance && !self.reached.is_empty()) || (is_armed && is_foreign) {
                gaps.insert(ProofGap {
                    kind: GapKind::NotPlayed,
                    node: Some(element.id.clone()),
                    detail: None,
                });
                excused.insert(*at);
            } else if is_entrance
                || element.extras().is_for_compensation
                || has(|it| matches!(it, Trigger::Compensation | Trigger::Cancel))
            {
                excused.insert(*at);
            }
        }
        let excused = stage.ground.ahead(excused.iter());
        let is_step = |kind: &ElementKind| {
            use ElementKind::{
                BusinessRuleTask, CallActivity, PassThrough, ReceiveTask, ServiceTask, UserTask,
            };
            matches!(
                kind,
                UserTask(_)
                    | ServiceTask(_)
                    | ReceiveTask { .. }
                    | BusinessRuleTask(_)
                    | PassThrough { .. }
                    | CallActivity(_)
            )
        };
        let steps = unreached.iter().filter(|(at, it)| !excused.has(*at) && is_step(&it.kind));
        findings.extend(steps.map(|(_, it)| ProofFinding {
            kind: FindingKind::Unreached,
            node: it.id.clone(),
            rule: None,
            is_of_company: false,
            detail: None,
            detours: 0,
            case: None,
        }));
    }
}

/// The values of each field that steers.
fn values(stage: &Stage<'_>) -> Vec<(String, Vec<Value>)> {
    let mut all = Vec::new();
    for dimension in &stage.values.dimensions {
        for entry in dimension.entries.iter().filter(|it| it.steers) {
            let mut values = Vec::new();
            for sample in &dimension.samples {
                let value = stage.cast.named(value_of(&sample.values, &entry.name), 0);
                values.extend((!values.contains(&value)).then_some(value));
            }
            values.sort_by_key(
                |it| if let Value::Number(number) = it { Some(*number) } else { None },
            );
            all.push((entry.name.clone(), values));
        }
    }
    all
}

fn id_of(stage: &Stage<'_>, element: usize) -> String {
    stage.ground.elements()[element].id.clone()
}
