//! Trace entries about the work of people, and about the instance as a whole.

use engine::{
    APPROVE, AssignedHow, Attachment, Automatic, BackKind, Cause, ClosedHow, InstanceEvent,
    InstanceFinished, ItemChange, LocalId, NewItem, NoteEvent, REJECT, StepInserted, Task,
    TaskEvent, TaskOpened, TaskOrigin, WorkItem,
};

use proto::v1;

use super::{TraceEntry, Tracer, by, of, on};
use crate::convert::{self, json, key, millis};
use crate::substitutes::absent_of;

impl Tracer<'_> {
    pub(super) fn instance_entry(&self, event: &InstanceEvent) -> TraceEntry {
        match event {
            InstanceEvent::Started(it) => {
                let kind = if it.parent.is_some() { "process.called" } else { "process.started" };
                let related_key = it.parent.map(|parent| key(parent.instance));
                TraceEntry { operator: it.initiator.clone(), related_key, ..of(kind) }
            }
            InstanceEvent::Finished(it) => self.finished(it),
            InstanceEvent::Reopened(it) => by(&it.by, of("process.reopened")),
            InstanceEvent::Suspended(suspension) => TraceEntry {
                operator: Some(suspension.by.clone()),
                message: suspension.reason.clone(),
                ..of("process.suspended")
            },
            InstanceEvent::Resumed(it) => by(&it.by, of("process.resumed")),
            InstanceEvent::AcknowledgeAwaited(_) => of("process.acknowledge_awaited"),
            InstanceEvent::StartAcknowledged(_) => of("process.acknowledged"),
            InstanceEvent::CallerPath(_) => of("process.caller_path"),
            InstanceEvent::RootCaller(_) => of("process.root_caller"),
            InstanceEvent::Proposed(_) => of("process.proposed"),
            InstanceEvent::Described(it) => TraceEntry {
                name: it.title.clone(),
                variables_json: Some(crate::convert::json::text(it.fields.clone())),
                ..of("process.described")
            },
            InstanceEvent::Migrated(it) => TraceEntry {
                name: Some(format!("{} version {}", self.definition.key, it.version)),
                message: it.reason.clone(),
                ..by(&it.by, of("process.migrated"))
            },
            InstanceEvent::CalledAgain(_) => of("process.called_again"),
            InstanceEvent::PastAccepted(it) => TraceEntry {
                nodes: it.debts.iter().map(|it| self.id_of(it.element)).collect(),
                ..of("instance.past_accepted")
            },
            InstanceEvent::Imported(it) => TraceEntry {
                name: Some(it.source.clone()),
                message: Some(it.id.clone()),
                ..by(&it.by, of("instance.imported"))
            },
            InstanceEvent::Restarted(_) => of("process.restarted"),
        }
    }

    fn finished(&self, finished: &InstanceFinished) -> TraceEntry {
        let outcome = &finished.outcome;
        let conclusion = finished.conclusion.as_ref();
        let kind = conclusion.map_or("process.finished", |it| concluded_word(it.cause));
        let reason = conclusion.and_then(|it| it.reason.clone());
        TraceEntry {
            operator: conclusion.and_then(|it| it.operator.clone()),
            code: Some(outcome.code.clone()),
            message: Some(reason.unwrap_or_else(|| outcome.class.as_str().to_owned())),
            ..match outcome.end_node {
                Some(element) => self.at_element(element, kind),
                None => of(kind),
            }
        }
    }

    pub(super) fn task_entry(&self, event: &TaskEvent) -> TraceEntry {
        match event {
            TaskEvent::Opened(it) => self.task_opened(it),
            TaskEvent::Claimed(it) => by(&it.user, self.at_place(it.task, "task.claimed")),
            TaskEvent::Unclaimed(it) => by(&it.user, self.at_place(it.task, "task.unclaimed")),
            TaskEvent::FollowUp(it) => TraceEntry {
                due_at_ms: Some(millis(it.follow_up)),
                ..self.at_place(it.task, "task.follow_up_set")
            },
            TaskEvent::ZoneUsed(it) => TraceEntry {
                time_zone: Some(it.zone.clone()),
                ..self.at_place(it.task, "task.zone_used")
            },
            TaskEvent::Named(it) => self.at_place(it.task, "task.named"),
            TaskEvent::SkipFailed(it) => TraceEntry {
                message: Some(it.reason.clone()),
                ..self.at_place(it.task, "task.auto_skip_failed")
            },
            TaskEvent::ItemsAdded(it) => TraceEntry {
                operator: Some(it.by.clone()),
                people: people(&it.items),
                ..self.at_place(it.task, "task.approver_added")
            },
            TaskEvent::ItemChanged(it) => {
                let entry = self.change_entry(it.item, &it.change);
                let entry = TraceEntry { operator: it.by.clone(), ..entry };
                match it.change {
                    ItemChange::Assigned(_) => entry,
                    _ => self.as_substitute(Some(it.item), entry),
                }
            }
            TaskEvent::Decided(it) => {
                let kind = decided_word(it.automatic.as_ref(), it.decision.as_deref());
                let entry = TraceEntry {
                    operator: it.by.clone(),
                    decision: it.decision.clone(),
                    opinion: it.opinion.clone(),
                    ..self.automatic_entry(self.at_place(it.task, kind), it.automatic.as_ref())
                };
                let of_task = |item: &LocalId| self.places.get(item) == self.places.get(&it.task);
                let item = if it.is_vote { Some(it.task) } else { self.last_vote.filter(of_task) };
                self.as_substitute(item, entry)
            }
            TaskEvent::NodePassed(it) => {
                let kind = decided_word(Some(&it.automatic), it.decision.as_deref());
                let passed = TraceEntry {
                    branch: Some(it.branch.0),
                    operator: it.by.clone(),
                    decision: it.decision.clone(),
                    visit: self.visits.get(&it.element).copied(),
                    ..self.at_element(it.element, kind)
                };
                self.automatic_entry(passed, Some(&it.automatic))
            }
            TaskEvent::StepInserted(StepInserted { step, inserted }) => TraceEntry {
                operator: Some(inserted.by.clone()),
                people: inserted.users.clone(),
                code: Some(if inserted.before { "before" } else { "behind" }.to_owned()),
                message: inserted.reason.clone(),
                ..self.at_place(*step, "step.inserted")
            },
            TaskEvent::StepRemoved(it) => by(&it.by, self.at_place(it.step, "step.removed")),
            TaskEvent::StepTaken(it) => self.at_place(it.step, "step.taken"),
        }
    }

    fn task_opened(&self, it: &TaskOpened) -> TraceEntry {
        let opened = on(it.branch, self.at_place(it.task, "task.opened"));
        // Only a plain task has one time for all.
        let due = match it.items.as_slice() {
            [plain] if plain.id == it.task => plain.item.data.due,
            _ => None,
        };
        let substituted_from = match it.items.as_slice() {
            [only] => absent_of(&only.item),
            _ => None,
        };
        let (people, due_at_ms) = (people(&it.items), due.map(millis));
        TraceEntry { people, due_at_ms, substituted_from, ..opened }
    }

    /// Adds for whom the operator of an entry has a work item.
    pub(super) fn as_substitute(&self, item: Option<LocalId>, entry: TraceEntry) -> TraceEntry {
        let acting = item.zip(entry.operator.as_deref());
        let substituted_from = acting.and_then(|(item, by)| self.substitutes.absent(item, by));
        TraceEntry { substituted_from, ..entry }
    }

    fn change_entry(&self, item: LocalId, change: &ItemChange) -> TraceEntry {
        match change {
            ItemChange::Opened => self.at_place(item, "task.assigned"),
            ItemChange::Waits => self.at_place(item, "task.waits"),
            ItemChange::Assigned(assigned) => TraceEntry {
                people: match &assigned.assignee {
                    Some(user) => vec![user.clone()],
                    None => assigned.candidate_users.clone(),
                },
                message: assigned.note.clone(),
                substituted_from: assigned.substituted_from.clone(),
                ..self.at_place(item, assigned_word(assigned.how))
            },
            ItemChange::Decided { decision, opinion } => TraceEntry {
                decision: decision.clone(),
                opinion: opinion.clone(),
                ..self.at_place(item, "task.decided")
            },
            ItemChange::Closed(how) => {
                let (kind, code) = closed_words(*how);
                TraceEntry { code: Some(code.to_owned()), ..self.at_place(item, kind) }
            }
            ItemChange::Drafted(Some(_)) => self.at_place(item, "task.draft_saved"),
            ItemChange::Drafted(None) => self.at_place(item, "task.draft_dropped"),
            ItemChange::Saw(variables) => TraceEntry {
                variables_json: Some(json::text(variables.clone())),
                ..self.at_place(item, "task.seen")
            },
            ItemChange::Inherited(it) => TraceEntry {
                people: vec![it.from.clone()],
                message: Some(format!("{} has left, so {} decides for both", it.from, it.to)),
                ..self.at_place(item, "task.inherited")
            },
            ItemChange::Read => self.at_place(item, "task.read"),
            ItemChange::Reminded => self.at_place(item, "task.reminded"),
            ItemChange::Signed { decision, signature } => TraceEntry {
                decision: decision.clone(),
                signature: Some(convert::signature(signature.clone())),
                ..self.at_place(item, "task.signed")
            },
            ItemChange::Passed(automatic) => {
                let kind = decided_word(Some(automatic), Some(APPROVE));
                let passed =
                    TraceEntry { decision: Some(APPROVE.to_owned()), ..self.at_place(item, kind) };
                self.automatic_entry(passed, Some(automatic))
            }
        }
    }

    /// Adds why the task was decided automatically.
    fn automatic_entry(&self, entry: TraceEntry, automatic: Option<&Automatic>) -> TraceEntry {
        let Some(automatic) = automatic else { return entry };
        let code = Some(automatic_word(automatic).to_owned());
        let message = match automatic {
            Automatic::Repeated { element, visit } => {
                Some(format!("decided before at {}, visit {visit}", self.id_of(*element)))
            }
            _ => None,
        };
        TraceEntry { code, message, ..entry }
    }

    pub(super) fn note_entry(&self, event: &NoteEvent) -> TraceEntry {
        match event {
            NoteEvent::CopySent(copy) => {
                let kind = if copy.circulated { "copy.circulated" } else { "copy.sent" };
                TraceEntry {
                    operator: copy.by.clone(),
                    people: vec![copy.to.clone()],
                    message: copy.text.clone(),
                    visit: (copy.visit > 0).then_some(copy.visit),
                    ..match copy.element {
                        Some(element) => self.at_element(element, kind),
                        None => of(kind),
                    }
                }
            }
            NoteEvent::CopyRead(it) => TraceEntry {
                operator: Some(it.user.clone()),
                opinion: it.opinion.clone(),
                ..of("copy.read")
            },
            NoteEvent::RequestMade(it) => {
                TraceEntry { through: it.through.clone(), ..by(&it.by, of("request.made")) }
            }
            NoteEvent::Commented(it) => TraceEntry {
                operator: Some(it.by.clone()),
                message: Some(it.text.clone()),
                attachments: it.attachments.iter().map(attachment).collect(),
                ..match it.item {
                    Some(item) => self.at_place(item, "comment.added"),
                    None => of("comment.added"),
                }
            },
        }
    }
}

fn attachment(file: &Attachment) -> v1::Attachment {
    let Attachment { name, reference, digest } = file.clone();
    v1::Attachment { name, reference, digest }
}

/// The people who have the work items: the assignee of each, or its candidates.
fn people(items: &[NewItem]) -> Vec<String> {
    items.iter().flat_map(|new| holders(&new.item)).collect()
}

/// The people whose work items are not decided yet.
pub(super) fn still_to_act(task: &Task) -> Vec<String> {
    let pending = task.items.values().filter(|item| item.is_pending());
    pending.flat_map(|item| holders(item)).collect()
}

fn holders(item: &WorkItem) -> Vec<String> {
    match &item.data.assignee {
        Some(user) => vec![user.clone()],
        None => item.data.candidate_users.clone(),
    }
}

fn decided_word(automatic: Option<&Automatic>, decision: Option<&str>) -> &'static str {
    match (automatic, decision) {
        (None, _) => "task.completed",
        (Some(_), Some(REJECT)) => "task.auto_rejected",
        (Some(_), _) => "task.auto_approved",
    }
}

fn assigned_word(how: AssignedHow) -> &'static str {
    match how {
        AssignedHow::Transferred => "task.transferred",
        AssignedHow::Delegated => "task.delegated",
        AssignedHow::Resolved => "task.resolved",
        AssignedHow::Reassigned => "task.reassigned",
        AssignedHow::HandedOver => "task.handed_over",
        AssignedHow::Escalated => "task.escalated",
        AssignedHow::Substituted => "task.substituted",
    }
}

/// The kind and reason of the entry for a closed work item. A return has its own entry for the item that it closes.
fn closed_words(how: ClosedHow) -> (&'static str, &'static str) {
    match how {
        ClosedHow::Superseded => ("task.cancelled", "superseded"),
        ClosedHow::Terminated => ("task.cancelled", "terminated"),
        ClosedHow::Returned => ("task.closed", "returned"),
        ClosedHow::Removed => ("task.approver_removed", "removed"),
    }
}

pub fn automatic_word(automatic: &Automatic) -> &'static str {
    match automatic {
        Automatic::Repeated { .. } => "repeated",
        Automatic::Initiator => "initiator",
        Automatic::Nobody => "nobody",
        Automatic::Skipped => "skipped",
        Automatic::Deadline => "deadline",
    }
}

pub(super) fn back_cause(kind: BackKind) -> &'static str {
    match kind {
        BackKind::Return => "return",
        BackKind::ToCaller => "return_to_caller",
        BackKind::ByCaller => "return_of_caller",
        BackKind::Retract => "retract",
        BackKind::Reroute => "reroute",
        BackKind::Correct => "correct",
        BackKind::Reopen => "reopen",
        BackKind::Rejected => REJECT,
    }
}

/// The word for the reason why a task opened.
pub fn origin_word(origin: &TaskOrigin) -> &'static str {
    match origin {
        TaskOrigin::Flow => "flow",
        TaskOrigin::Back(kind) => back_cause(*kind),
        TaskOrigin::Inserted { .. } => "inserted",
    }
}

fn concluded_word(cause: Cause) -> &'static str {
    match cause {
        Cause::Withdraw => "process.withdrawn",
        Cause::Terminate => "process.terminated",
        Cause::Void => "process.voided",
        Cause::Revoke => "process.revoked",
        Cause::Deadline => "process.timed_out",
        Cause::Unacknowledged => "process.abandoned",
        Cause::Flow | Cause::Reject | Cause::Correction | Cause::Return | Cause::Caller => {
            "process.finished"
        }
    }
}

#[cfg(test)]
mod tests {
    use bpmn::{Definition, ElementIndex};
    use engine::{
        Event, ItemChanged, ItemUnit, Key, Millis, NodeEntered, NodePassed, Partition, TaskData,
        TaskDecided, TaskOrigin, Undone, WentBack,
    };

    use super::super::trace;
    use super::*;

    const FILE: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL">
        <process id="leave" isExecutable="true">
          <startEvent id="start"/><sequenceFlow id="f1" sourceRef="start" targetRef="ask"/>
          <userTask id="ask" name="Ask"/><sequenceFlow id="f2" sourceRef="ask" targetRef="all"/>
          <userTask id="all" name="All"/><sequenceFlow id="f3" sourceRef="all" targetRef="end"/>
          <endEvent id="end"/>
        </process></definitions>"#;
    const BRANCH: LocalId = LocalId(2);
    const AT: Millis = Millis(7);

    fn definition() -> Definition {
        let import = bpmn::import(FILE.as_bytes(), &bpmn::Limits::default());
        import.expect("the file is valid").definitions.remove(0)
    }

    fn element(definition: &Definition, id: &str) -> ElementIndex {
        definition.find(id).expect("there is such a node")
    }

    fn item(id: u32, user: &str) -> NewItem {
        let data = TaskData { assignee: Some(user.into()), ..TaskData::default() };
        NewItem { id: LocalId(id), item: WorkItem::of(data) }
    }

    fn opened(definition: &Definition) -> Vec<Event> {
        let all = element(definition, "all");
        vec![
            Event::from(NodeEntered { branch: BRANCH, element: all, flow: None, at: AT }),
            Event::from(TaskOpened {
                task: LocalId(3),
                branch: BRANCH,
                element: all,
                items: vec![item(4, "ann"), item(5, "bob")],
                units: vec![ItemUnit::of(LocalId(4)), ItemUnit::of(LocalId(5))],
                origin: TaskOrigin::Flow,
                directory: 0,
                at: AT,
            }),
        ]
    }

    fn entries(definition: &Definition, events: Vec<Event>) -> Vec<TraceEntry> {
        let facts = events.into_iter().zip(1..).map(|(event, sequence)| (sequence, AT, event));
        trace([definition], Key::instance_of(Partition(1), 9), facts, 0, 100, usize::MAX).0
    }

    fn changed(item: u32, change: ItemChange, by: Option<&str>) -> Event {
        Event::from(ItemChanged { item: LocalId(item), change, by: by.map(str::to_owned), at: AT })
    }

    #[test]
    fn s2_54_a_return_is_one_entry_and_siblings_are_cancelled() {
        let definition = definition();
        let (ask, all) = (element(&definition, "ask"), element(&definition, "all"));
        let undone = |element, is_target| Undone {
            branch: BRANCH,
            element,
            visit: 1,
            operators: vec!["ines".into()],
            decision: None,
            is_target,
        };
        let mut events = opened(&definition);
        events.push(Event::from(WentBack {
            kind: BackKind::Return,
            operator: "ann".into(),
            reason: Some("not mine".into()),
            item: Some(LocalId(4)),
            from: Some(all),
            to: ask,
            path: vec![undone(all, false), undone(ask, true)],
            generation: 1,
            at: AT,
        }));
        events.push(changed(4, ItemChange::Closed(ClosedHow::Returned), Some("ann")));
        events.push(changed(5, ItemChange::Closed(ClosedHow::Terminated), None));
        let entries = entries(&definition, events);
        let kinds: Vec<&str> = entries.iter().map(|entry| entry.kind.as_str()).collect();
        assert_eq!(
            kinds,
            ["node.entered", "task.opened", "task.returned", "task.closed", "task.cancelled"]
        );
        assert_eq!(entries[1].people, ["ann", "bob"]);
        let returned = &entries[2];
        assert_eq!((returned.node.as_deref(), returned.to.as_deref()), (Some("all"), Some("ask")));
        assert_eq!(returned.operator.as_deref(), Some("ann"));
        assert_eq!(returned.message.as_deref(), Some("not mine"));
        let path: Vec<(&str, bool)> =
            returned.path.iter().map(|it| (it.node.as_str(), it.is_target)).collect();
        assert_eq!(path, [("all", false), ("ask", true)]);
        assert_eq!(entries[4].code.as_deref(), Some("terminated"));
        assert_eq!(entries[4].node.as_deref(), Some("all"), "a work item is at its task's node");
    }

    #[test]
    fn votes_are_decided_and_the_task_is_completed_once() {
        let definition = definition();
        let decided =
            |decision: &str| ItemChange::Decided { decision: Some(decision.into()), opinion: None };
        let mut events = opened(&definition);
        events.push(changed(4, decided("approve"), Some("ann")));
        events.push(changed(5, decided("approve"), Some("bob")));
        events.push(Event::from(TaskDecided {
            task: LocalId(3),
            decision: Some("approve".into()),
            opinion: None,
            by: Some("bob".into()),
            is_vote: false,
            automatic: None,
            at: AT,
        }));
        let of_people = entries(&definition, events);
        assert_eq!(of_people.iter().filter(|it| it.kind == "task.decided").count(), 2);
        assert_eq!(of_people.last().map(|it| it.kind.as_str()), Some("task.completed"));

        let passed = |decision: &str| {
            Event::from(NodePassed {
                branch: BRANCH,
                element: element(&definition, "all"),
                by: None,
                decision: Some(decision.into()),
                automatic: Automatic::Repeated { element: element(&definition, "ask"), visit: 1 },
                at: AT,
            })
        };
        let automatic = entries(&definition, vec![passed("approve"), passed(REJECT)]);
        assert_eq!(automatic[0].kind, "task.auto_approved");
        assert_eq!(automatic[0].code.as_deref(), Some("repeated"));
        assert_eq!(automatic[1].kind, "task.auto_rejected");
    }
}
