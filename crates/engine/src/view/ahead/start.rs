//! The way of an instance that does not exist yet. It starts on a copy, and then goes ahead like any
//! other.

use serde::{Deserialize, Serialize};

use super::record::Record;
use super::{Walk, Way, WayStop};
use crate::command::{Command, DefinitionRef, StartInstance, TaskRef, Variables};
use crate::data::clock::Clock;
use crate::data::fields::calculate::{absent, add_calculated};
use crate::data::fields::examine::{Examined, Examiner, Occasion};
use crate::data::fields::range::measure;
use crate::data::form::fields_of;
use crate::data::node_form::{self, Demand, Sheet};
use crate::flow::reason::{Reason, ReasonKind};
use crate::instance::Instance;
use crate::key::{Key, Millis, Partition};
use crate::library::Library;
use crate::limits::Limits;
use crate::model::Model;
use crate::operation::start;
use crate::people::starters::may_start;
use crate::rejection::Rejection;

/// A start that is only tried out.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct TriedStart {
    /// User name of the person who would start it.
    pub initiator: Option<String>,
    /// Variables to start with.
    pub variables: Variables,
}

/// The way of a new instance: what would open, and all that would follow.
/// Its variables are those that were sent, with defaults and calculated fields. They have nothing that
/// the process itself computes.
///
/// # Errors
/// The refusal of the start, for another reason than its form or a service.
pub fn preview(
    (model, definition): (&Model, DefinitionRef),
    library: &dyn Library,
    tried: &TriedStart,
    now: Millis,
    limits: &Limits,
) -> Result<Way, Rejection> {
    let mut walk = Walk::begin((model, definition), library, tried, now, limits, None)?;
    if walk.state.has_started() {
        walk.on();
    }
    Ok(walk.finish())
}

impl<'a> Walk<'a> {
    /// A walk that has made its start. If a service has failed, it has not started, and its way stops there.
    pub(super) fn begin(
        (model, definition): (&'a Model, DefinitionRef),
        library: &'a dyn Library,
        tried: &TriedStart,
        now: Millis,
        limits: &'a Limits,
        record: Option<Record>,
    ) -> Result<Self, Rejection> {
        let initiator = tried.initiator.as_deref();
        let (occasion, is_secret) = (Occasion::Start, &|_: &str| false);
        let examiner = Examiner { model, library, limits, now, initiator, occasion, is_secret };
        let given = start::completed(model, initiator, &tried.variables);
        let sheet = Sheet::of_start(model, Some(Clock { now, library }));
        let given = node_form::handed_in(sheet.as_ref(), &given);
        let Examined { mut problems, mut sound } = examiner.examine(&Variables::new(), &given);
        let of_node = sheet.as_ref().map_or_else(Vec::new, |it| it.problems(&given, Demand::Whole));
        node_form::leave_out(&mut sound, &of_node);
        problems.extend(of_node);
        let mut variables = start::completed(model, initiator, &sound);
        measure(model, library, &Variables::new(), &mut variables);
        add_calculated(model, limits, &Variables::new(), &mut variables);
        let key = Key::instance_of(Partition(0), 1);
        let mut walk = Walk::new(model, library, Instance::unborn(key), now, limits);
        (walk.way.problems, walk.way.variables) = (problems, variables.clone());
        walk.way.absent = absent(model, limits, &[&variables]);
        if let Some(sheet) = sheet {
            walk.way.absent.extend(sheet.absent(&given));
            walk.way.fields = sheet.shown(&given);
        }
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
        walk.record = record;
        if !may_start(&model.definition().starters, &library.directory(), initiator, &[]) {
            let message =
                format!("{} may not start it", initiator.unwrap_or("somebody without a name"));
            let reason = Reason::new(walk.start_node(), ReasonKind::MayNotStart, message);
            walk.tell(Reason { person: tried.initiator.clone(), ..reason });
        }
        match walk.carry_out(&command, None) {
            Ok(_) => {}
            // A script often fails as long as the form is not complete.
            Err(Rejection::ServiceFailed { element, message }) => {
                let node = model.definition().element(element);
                walk.tell(Reason::at(node, ReasonKind::Stopped, &message));
                walk.way.stops.push(WayStop { node: node.id.clone(), reason: message });
            }
            Err(refusal) => return Err(refusal),
        }
        Ok(walk)
    }

    /// The id of the node where a person starts the process.
    pub(super) fn start_node(&self) -> &'a str {
        let file = self.model.definition();
        file.start_by_key().map_or("", |it| file.element(it).id.as_str())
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
        let held = self.state.variables_seen(activity.branch);
        let rights = fields_of(model, activity.element);
        let mut examined = examiner.examine_at(rights, &held, variables);
        // The form of a node may read any variable, so it says nothing to somebody who does not see them all.
        let mut names = held.keys().map(|it| &**it).chain(node_form::named_by_rights(model));
        let clock = Some(Clock { now, library });
        let sheet = Sheet::of_task(model, activity.element, || held.clone(), clock);
        if let Some(sheet) = sheet.filter(|_| !names.any(is_secret)) {
            let of_node = sheet.problems(&sheet.handed_in(&examined.sound), Demand::Changes);
            node_form::leave_out(&mut examined.sound, &of_node);
            examined.problems.extend(of_node);
        }
        self.way.problems.extend(examined.problems);
        examined.sound
    }
}
