//! A request with the instances that it has called, and what the oracle remembers of each. Carries
//! out one act as a server would, and shows its facts to the oracle or what it sends to the third
//! party.

use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::Arc;

use super::acts::{Act, Deed};
use super::fingerprint::Fingerprint;
use super::oracle::{File, Memory, Oracle};
use super::outside::Outside;
use super::{Breach, Cast, Law, NotSearchable};
use crate::command::{Command, DefinitionRef, HearChild, StartInstance, Variables};
use crate::directory::Directory;
use crate::event::{OutcomeClass, Parcel, Parent};
use crate::instance::Instance;
use crate::key::{Key, LocalId, Millis, Partition};
use crate::library::{Decision, Library, Pick};
use crate::limits::Limits;
use crate::model::Model;
use crate::rejection::Rejection;
use crate::step::{Terms, step_with};

/// When each request starts: 2026-01-01T00:00:00Z.
const BEGINNING: Millis = Millis(1_767_225_600_000);

/// What is the same in all states. The first model is that of the request.
pub(super) struct Stage<'a> {
    pub(super) models: &'a [Arc<Model>],
    /// What the oracle reads. None if the third party judges.
    pub(super) files: Option<Vec<File<'a>>>,
    pub(super) library: &'a dyn Library,
    pub(super) cast: &'a Cast,
    pub(super) limits: Limits,
}

impl<'a> Stage<'a> {
    pub(super) fn with_oracle(
        models: &'a [Arc<Model>],
        library: &'a dyn Library,
        cast: &'a Cast,
    ) -> Result<Self, NotSearchable> {
        let definitions: Vec<_> = models.iter().map(|model| model.definition()).collect();
        let files = definitions.iter().map(|definition| File::of(definition, &definitions));
        let files = Some(files.collect::<Result<_, _>>()?);
        Ok(Self { models, files, library, cast, limits: Limits::default() })
    }
}

/// One state of the search.
#[derive(Clone)]
pub(super) struct World {
    /// In the order of their starts. The sequence number in a key is the place here, from 1.
    pub(super) members: Vec<Member>,
    memories: Vec<Arc<Memory>>,
    pub(super) now: Millis,
    /// None if the oracle judges.
    pub(super) outside: Option<Arc<Outside>>,
}

#[derive(Clone)]
pub(super) struct Member {
    /// Index of its model.
    pub(super) model: usize,
    pub(super) instance: Arc<Instance>,
}

/// What an act leads to, if the engine does not refuse it.
pub(super) type Judged<T> = Result<Result<T, Breach>, Rejection>;

impl World {
    pub(super) fn start(stage: &Stage<'_>, variables: &Variables) -> Judged<Self> {
        let outside = stage.files.is_none().then(Arc::default);
        let mut world = Self { members: Vec::new(), memories: Vec::new(), now: BEGINNING, outside };
        let key = stage.models[0].definition().key.as_str().into();
        let start = world.newcomer(stage, DefinitionRef { key, version: 1 }, variables);
        let judged = world.carry_out(stage, 0, &Command::Start(start))?;
        Ok(judged.and_then(|()| world.judge_outside(stage)).map(|()| world))
    }

    pub(super) fn after(&self, stage: &Stage<'_>, act: &Act) -> Judged<Self> {
        let mut world = Self { now: Millis(self.now.0 + 1), ..self.clone() };
        let judged = match &act.deed {
            Deed::Deliver(parcel) => world.deliver(stage, act.member, *parcel),
            Deed::React(id, reaction) => world.react(stage, act.member, *id, *reaction),
            Deed::OnlyTry(command) => {
                world.attempt(stage, act.member, command, &[]).map(|it| it.map(drop))
            }
            Deed::Send(command) => {
                if let Command::FireTimer { due, .. } = command.as_ref() {
                    world.now = world.now.max(*due);
                }
                world.carry_out(stage, act.member, command)
            }
        };
        Ok(judged?.and_then(|()| world.judge_outside(stage)).map(|()| world))
    }

    /// The instance at a place, with its model.
    pub(super) fn member<'a>(
        &'a self,
        stage: &'a Stage<'_>,
        place: usize,
    ) -> (&'a Model, &'a Instance) {
        let Member { model, instance } = &self.members[place];
        (&stage.models[*model], instance)
    }

    /// Ids of the nodes where its instances are.
    pub(super) fn waits_at<'a>(&'a self, stage: &'a Stage<'_>) -> Vec<&'a str> {
        let nodes = (0..self.members.len()).flat_map(|member| {
            let (model, state) = self.member(stage, member);
            state.current_nodes().into_iter().map(|it| model.definition().element(it).id.as_str())
        });
        nodes.collect()
    }

    pub(super) fn is_approved(&self) -> bool {
        self.members[0].instance.outcome().is_some_and(|it| it.class == OutcomeClass::Completed)
    }

    pub(super) fn fingerprint(&self, print: &mut Fingerprint) -> u128 {
        for (Member { instance, .. }, memory) in self.members.iter().zip(&self.memories) {
            print.add(&(instance, memory), instance.revision());
        }
        if let Some(outside) = &self.outside {
            print.add(outside, 0);
        }
        print.take()
    }

    /// Adds an instance that has not started, and returns its start.
    fn newcomer(
        &mut self,
        stage: &Stage<'_>,
        definition: DefinitionRef,
        variables: &Variables,
    ) -> StartInstance {
        let model = stage.models.iter().position(|it| *it.definition().key == *definition.key);
        let model = model.expect("each called process was given");
        let key = Key::instance_of(Partition(0), self.members.len() as u64 + 1);
        self.members.push(Member { model, instance: Arc::new(Instance::unborn(key)) });
        self.memories.push(Arc::new(Memory::new(model)));
        StartInstance {
            key,
            definition,
            business_key: None,
            initiator: Some(stage.cast.initiator.clone()),
            variables: variables.clone(),
            at: None,
            parent: None,
            caller_path: None,
            root_caller: None,
            generation: 1,
        }
    }

    /// Sends a command, and sends it again after each try that it waits for.
    pub(super) fn carry_out(
        &mut self,
        stage: &Stage<'_>,
        member: usize,
        command: &Command,
    ) -> Judged<()> {
        let mut awaited = Vec::new();
        loop {
            match self.attempt(stage, member, command, &awaited)? {
                Ok(Some(id)) => awaited.push(id),
                done => return Ok(done.map(drop)),
            }
        }
    }

    /// One step, and the calls of handlers that follow from it.
    fn attempt(
        &mut self,
        stage: &Stage<'_>,
        member: usize,
        command: &Command,
        awaited: &[LocalId],
    ) -> Judged<Option<LocalId>> {
        let judged = self.step(stage, member, command, awaited)?;
        if self.outside.is_none() {
            return Ok(judged);
        }
        Ok(judged.and_then(|awaits| self.tell_handlers(stage, member).map(|()| awaits)))
    }

    /// Decides and applies one step. Returns the try that its command waits for.
    pub(super) fn step(
        &mut self,
        stage: &Stage<'_>,
        member: usize,
        command: &Command,
        awaited: &[LocalId],
    ) -> Judged<Option<LocalId>> {
        let Member { model, instance } = &self.members[member];
        let model = &stage.models[*model];
        let library = Family { stage, members: &self.members };
        let terms = Terms { awaited, ..Terms::default() };
        let decide =
            || step_with(model, &library, instance, command, self.now, &stage.limits, &terms);
        let Ok(decided) = catch_unwind(AssertUnwindSafe(decide)) else {
            let (node, message) = (String::new(), "the engine panics".to_owned());
            return Ok(Err(Breach { law: Law::NoPanic, node, message }));
        };
        let decided = decided?;
        if let Some(outside) = &mut self.outside {
            Arc::make_mut(outside).watch(stage, (member, model, instance), &decided);
        }
        self.members[member].instance = Arc::new(decided.after);
        let oracle = stage.files.as_deref().map(|files| Oracle { files, cast: stage.cast });
        let heard =
            oracle.map_or(Ok(()), |it| it.hear(&mut self.memories, member, &decided.events));
        Ok(heard.map(|()| decided.awaits))
    }

    /// Delivers a parcel and confirms that at once. A refusal counts as an answer, as on a server.
    /// Only for a suspended instance does the parcel wait.
    fn deliver(&mut self, stage: &Stage<'_>, sender: usize, parcel: LocalId) -> Judged<()> {
        let from = self.members[sender].instance.clone();
        let mut child = None;
        let told = match from.parcels()[&parcel].clone() {
            Parcel::StartChild { call, definition, version, variables, caller_path, .. } => {
                from.activity(call).map(|_| {
                    let definition = DefinitionRef { key: definition, version };
                    let depth = from.parent().map_or(1, |parent| parent.depth + 1);
                    let start = StartInstance {
                        parent: Some(Parent { instance: from.key(), call, depth }),
                        caller_path: Some(caller_path),
                        root_caller: Some(from.family()),
                        ..self.newcomer(stage, definition, &variables)
                    };
                    child = Some(start.key);
                    (start.key, Command::Start(start))
                })
            }
            Parcel::CancelChild { child } => Some((child, Command::Cancel)),
            Parcel::UndoChild { child, operator, reason } => {
                Some((child, Command::Undo { operator, reason }))
            }
            Parcel::RedoChild { child } => Some((child, Command::Redo)),
            Parcel::ReturnIntoChild { child, back } => Some((child, Command::ReturnInto(back))),
            Parcel::ToChild { child, order } => Some((child, Command::FromCaller(order))),
            Parcel::ToParent { parent, call, news } => {
                let (child, decided) = (Some(from.key()), from.last_transition().is_some());
                Some((parent, Command::ChildNews(HearChild { call, child, news, decided })))
            }
            Parcel::Message { .. }
            | Parcel::Subscribe { .. }
            | Parcel::Unsubscribe { .. }
            | Parcel::Signal { .. } => None,
        };
        if let Some((to, command)) = told {
            let told = self.carry_out(stage, place_of(to), &command);
            if matches!(told, Err(Rejection::InstanceSuspended { .. }) | Ok(Err(_))) {
                return told;
            }
        }
        self.carry_out(stage, sender, &Command::ParcelDelivered { parcel, child }).or(Ok(Ok(())))
    }
}

/// The library of the search, with the instances and models of a world.
struct Family<'a> {
    stage: &'a Stage<'a>,
    members: &'a [Member],
}

impl Library for Family<'_> {
    fn definition(&self, key: &str, _pick: &Pick) -> Option<u32> {
        self.stage.models.iter().any(|it| it.definition().key == key).then_some(1)
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<Model>> {
        self.stage.models.iter().find(|it| *it.definition().key == *definition.key).cloned()
    }

    fn instance(&self, key: Key) -> Option<Instance> {
        self.members.get(place_of(key)).map(|it| it.instance.as_ref().clone())
    }

    fn decision(&self, id: &str, pick: &Pick) -> Option<Decision> {
        self.stage.library.decision(id, pick)
    }

    fn directory(&self) -> Arc<Directory> {
        self.stage.library.directory()
    }

    fn level(&self) -> u32 {
        self.stage.library.level()
    }
}

/// The place of an instance among the members.
pub(super) fn place_of(key: Key) -> usize {
    key.sequence() as usize - 1
}
