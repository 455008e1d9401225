//! The way of an instance that does not exist yet. It starts on a copy, takes the decisions so far, and
//! then goes ahead like any other.

use serde::{Deserialize, Serialize};

use super::{Walk, Way, WayStop, next, operator_of};
use crate::APPROVE;
use crate::command::{Command, DefinitionRef, Operator, StartInstance, TaskRef, Variables};
use crate::data::fields::calculate::add_calculated;
use crate::data::fields::examine::{Examined, Examiner, Occasion};
use crate::instance::Instance;
use crate::key::{Key, Millis, Partition};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::operation::start;
use crate::rejection::Rejection;

/// A start that is only tried out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TriedStart {
    /// User name of the person who would start it.
    pub initiator: Option<String>,
    /// Variables to start with.
    pub variables: Variables,
    /// The decisions so far, in order.
    pub decisions: Vec<Assumed>,
}

/// A decision that a preview assumes.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Assumed {
    /// Node id.
    pub node: String,
    /// The person who decides.
    pub user: String,
    /// The decision. None approves.
    pub decision: Option<String>,
    /// Variables that are set with it.
    pub variables: Variables,
}

/// The way of a new instance: what would be open after the decisions so far, and all that would follow.
/// Its variables are those that were sent, with defaults and calculated fields. They have nothing that
/// the process itself computes.
///
/// # Errors
/// The refusal of an assumed decision, or of a start for another reason than its form or a service.
pub fn preview(
    (model, definition): (&Model, DefinitionRef),
    library: &dyn Library,
    tried: &TriedStart,
    now: Millis,
    limits: &Limits,
) -> Result<Way, Rejection> {
    let initiator = tried.initiator.as_deref();
    let (occasion, is_secret) = (Occasion::Start, &|_: &str| false);
    let examiner = Examiner { model, library, limits, now, initiator, occasion, is_secret };
    let given = start::completed(model, initiator, &tried.variables);
    let Examined { problems, sound } = examiner.examine(&Variables::new(), &given);
    let mut variables = start::completed(model, initiator, &sound);
    add_calculated(model, limits, &Variables::new(), &mut variables);
    let key = Key::instance_of(Partition(0), 1);
    let mut walk = Walk::new(model, library, Instance::unborn(key), now, limits);
    (walk.way.problems, walk.way.variables) = (problems, variables.clone());
    let command = Command::Start(StartInstance {
        key,
        definition,
        business_key: None,
        initiator: tried.initiator.clone(),
        variables,
        at: None,
        parent: None,
        caller_path: None,
        root_caller: None,
        generation: 1,
    });
    let begun = walk
        .carry_out(&command, None)
        .and_then(|_| tried.decisions.iter().try_for_each(|assumed| walk.assume(assumed)));
    match begun {
        Ok(()) => walk.on(),
        // A script often fails as long as the form is not complete.
        Err(Rejection::ServiceFailed { element, message }) => {
            let node = model.definition().element(element).id.clone();
            walk.way.stops.push(WayStop { node, reason: message });
        }
        Err(refusal) => return Err(refusal),
    }
    Ok(walk.finish())
}

impl Walk<'_> {
    /// Takes one decision. Jobs, timers and events before its node are assumed to pass.
    fn assume(&mut self, assumed: &Assumed) -> Result<(), Rejection> {
        let Assumed { node, user, decision, variables } = assumed;
        while self.holder(node).is_none() && self.commands < self.limits.ahead_commands_max {
            let Some(open) = self.next_among(|id| self.state.task(id).is_none()) else { break };
            self.pass(open);
        }
        let element = self.model.definition().find(node);
        let here = self.state.activities().iter().filter(|(_, it)| Some(it.element) == element);
        let tasks = here.filter_map(|(id, _)| self.state.task(*id));
        let items: Vec<_> = tasks.flat_map(|task| task.open_items()).collect();
        let own = items.iter().find(|(_, it)| it.data.assignee.as_ref() == Some(user));
        let offered = || items.iter().find(|(_, it)| it.data.candidate_users.contains(user));
        let free = || items.iter().find(|(_, it)| it.data.assignee.is_none());
        // Whoever is named counts as a member of the groups that the work is offered to.
        let (task, groups) = match own.or_else(offered).or_else(free) {
            Some((id, item)) => (TaskRef::Task(*id), operator_of(&item.data).groups),
            None => (TaskRef::Node(node.clone()), Vec::new()),
        };
        let decision = decision.as_deref().unwrap_or(APPROVE);
        let (sound, held) = (self.sound(&task, variables, &|_| false), &self.way.variables);
        let mut set = sound.clone();
        add_calculated(self.model, self.limits, held, &mut set);
        self.way.variables.extend(set);
        let operator = Operator { user: user.clone(), groups };
        let command = next::completion(task, operator, Some(decision.to_owned()), sound);
        let before = self.way.steps.len();
        self.carry_out(&command, None)?;
        self.forget_closed(before);
        Ok(())
    }

    /// The values for a work item without those that its form would refuse. It notes their problems.
    pub(super) fn sound(
        &mut self,
        task: &TaskRef,
        variables: &Variables,
        is_secret: &dyn Fn(&str) -> bool,
    ) -> Variables {
        let TaskRef::Task(item) = task else { return variables.clone() };
        let activity = self.state.item(*item).and_then(|(task, _)| self.state.activity(task));
        let Some(activity) = activity else { return variables.clone() };
        let Self { model, library, limits, now, .. } = *self;
        let occasion = Occasion::Change;
        let initiator = self.state.initiator();
        let examiner = Examiner { model, library, limits, now, initiator, occasion, is_secret };
        let examined = examiner.examine(&self.state.variables_seen(activity.branch), variables);
        self.way.problems.extend(examined.problems);
        examined.sound
    }
}
