//! The events that compare the instance before a command with the one after it: decisions that count no
//! more or count again, and the variables of the process.

use std::collections::BTreeSet;

use bpmn::EventName;
use serde_json::{Value as Json, json};

use super::{Happening, Reader};
use crate::approval::valid_decisions::{self, Held};
use crate::command::Variables;
use crate::instance::{Holder, Instance, Transition};
use crate::model::Model;
use crate::operation::dispatch::request;

impl Reader<'_> {
    /// Tells what differs from `then`, after all facts are read. A receiver may close its books at the end
    /// of the instance, so these events come before that.
    pub(super) fn compare_with(&mut self, model: &Model, then: &Instance) {
        use EventName::{Finished, Revoked, Terminated, Withdrawn};
        let is_end = |it: &Happening| {
            matches!(it.event, Finished | Terminated | Withdrawn | Revoked | EventName::Ended)
        };
        let end = self.found.iter().position(is_end).unwrap_or(self.found.len());
        let ends = self.found.split_off(end);
        if self.is_heard(EventName::DecisionUndone) || self.is_heard(EventName::DecisionRestored) {
            self.compare_decisions(model, then);
        }
        if self.is_heard(EventName::VariablesChanged) {
            self.compare_variables(then);
        }
        self.found.extend(ends);
    }

    /// True if any handler names the event.
    fn is_heard(&self, event: EventName) -> bool {
        let definition = self.ctx.model.definition();
        let by_api = [definition.key.as_str(), ""].map(|key| self.directory.handlers.get(key));
        let in_file = definition.handlers.iter().map(|it| &it.handler);
        in_file.chain(by_api.into_iter().flatten().flatten()).any(|it| it.events.contains(&event))
    }

    fn compare_decisions(&mut self, model: &Model, then: &Instance) {
        let mut told = std::mem::take(&mut self.decided);
        if then.has_started() {
            told.extend(valid_decisions::held(model, then));
        }
        let holds = valid_decisions::held(self.ctx.model, self.ctx.state());
        let only_in = |one: &Held, other: &Held| -> Vec<_> {
            one.values().filter(|it| !other.contains_key(&it.revision)).cloned().collect()
        };
        told.retain(|id, _| holds.contains_key(id) || !planted::has(planted::Lapse::UndoingUntold));
        for it in only_in(&told, &holds).iter().rev() {
            self.tell_decision(EventName::DecisionUndone, model, it);
        }
        for it in only_in(&holds, &told) {
            self.tell_decision(EventName::DecisionRestored, self.ctx.model, &it);
        }
    }

    /// `model` has the node of the decision. After a migration, the instance's own may not.
    fn tell_decision(&mut self, event: EventName, model: &Model, decision: &Transition) {
        // A vote that was carried over is known by the work item in which it was made.
        let cast = self.state.decisions().get(decision.revision);
        let node = &model.definition().element(decision.element).id;
        let it = Happening {
            visit: self.ctx.model.definition().find(node).map(|element| (element, 0)),
            item: Some(cast.unwrap_or(decision).task),
            ..Happening::new(event)
        };
        let place = json!({"node_id": node, "visit": Json::Null});
        self.add(it.by(Some(&decision.operator)).with(request::decision(decision)).with(place));
    }

    fn compare_variables(&mut self, then: &Instance) {
        let (state, none) = (self.ctx.state(), Variables::new());
        let [was, is] = [then, state]
            .map(|it| it.held_by(Holder::Region(Instance::ROOT_REGION)).unwrap_or(&none));
        let names = was.keys().chain(is.keys()).filter(|name| was.get(*name) != is.get(*name));
        let changed: BTreeSet<&str> = names.map(AsRef::as_ref).collect();
        let plain = Happening::new(EventName::VariablesChanged);
        for named in self.handlers(&plain, plain.event) {
            let wanted = &named.handler.options.variables;
            let own: Vec<_> = changed.iter().filter(|it| request::is_wanted(wanted, it)).collect();
            if !own.is_empty() {
                self.found.push(Happening {
                    fact: self.fact,
                    identity: request::identity(self.ctx, state, None, None),
                    variables: is.clone(),
                    told: vec![named.clone()],
                    ..plain.clone().with(json!({"changed": own}))
                });
            }
        }
    }
}
