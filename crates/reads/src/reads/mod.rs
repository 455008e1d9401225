//! Reads the applied state of one partition. The router makes sure that the state is new enough;
//! this module only finds data and brings it into shape.

mod access;
mod sight;
mod kept;
mod process_drafts;
mod decisions;
mod definitions;
mod directory;
mod dispatches;
mod feed;
mod form;
mod inbox;
mod orders;
mod merge;
mod people;
mod preview;
mod report;
mod route;
mod search;
mod starters;
mod workers;

pub(crate) use merge::{merge, merge_ranked};
pub(crate) use search::{DRAWERS_MAX, merge_groups};
pub(crate) use sight::changes::{Audience, Changed};

use std::cell::RefCell;
use std::sync::Arc;

use actors::Models;
use actors::request::Failure;
use engine::{DefinitionRef, Instance, Key, Model, Standing};
use proto::v1;
use raft_store::{HistoryRow, ItemRow, ReadError, StateReader};

use self::definitions::Kind;
use crate::clock::ClusterClock;

use crate::request::{DefinitionName, Found, InstanceView, LinesOf, Query};
use crate::store::GroupStore;
use crate::trace::trace;

/// A page of a trace or feed ends after this many bytes of facts, and a reply with jobs after this
/// many bytes of jobs. So a few large variables don't make a reply that nobody can receive.
pub(crate) const PAGE_BYTES_MAX: usize = 2 * 1024 * 1024;
/// Facts read at a time for a trace.
const FACTS_PAGE: usize = 1_000;

/// Reads partitions.
pub(crate) struct Reads {
    /// Compiled files, which never change. The actors of this node share them.
    pub(crate) models: Arc<Models>,
    clock: Arc<ClusterClock>,
    pub(crate) workers: workers::Workers,
    visits: process_drafts::Visits,
}

/// Finds an instance, or fails if there is none.
fn instance_of(reader: &StateReader, key: Key) -> Answered<Arc<Instance>> {
    reader
        .instance(key)
        .map_err(unreadable)?
        .filter(|it| it.has_started())
        .ok_or_else(|| no_instance(key))
}

fn no_instance(key: Key) -> Failure {
    Failure::NotFound {
        code: "INSTANCE_NOT_FOUND".into(),
        message: format!(
            "there is no instance {}; check the key, or it was finished and removed",
            key.instance()
        ),
    }
}

fn no_task(task: Key) -> Failure {
    Failure::NotFound {
        code: "TASK_NOT_FOUND".into(),
        message: format!("there is no open task {task}"),
    }
}

pub(crate) fn unreadable(error: impl ToString) -> Failure {
    Failure::Unavailable { message: error.to_string() }
}

impl Reads {
    pub(crate) fn new(clock: Arc<ClusterClock>) -> Self {
        Self {
            models: Arc::new(Models::new(&actors::Options::default())),
            clock,
            workers: Default::default(),
            visits: Default::default(),
        }
    }

    /// The models of all versions that an instance has run, oldest first.
    pub(crate) fn models_of(
        &self,
        reader: &StateReader,
        instance: &Instance,
    ) -> Answered<Vec<Arc<Model>>> {
        instance.definitions().map(|it| self.models.get(&GroupStore(reader.clone()), &it)).collect()
    }

    /// Carries out a query on one partition.
    ///
    /// # Errors
    /// If it is not found, or the state can't be read.
    pub(crate) fn find(&self, reader: &StateReader, query: &Query) -> Result<Found, Failure> {
        Reading { reads: self, reader, last: Default::default() }.find(query)
    }
}

/// The result of a query, or of a part of it.
type Answered<T> = Result<T, Failure>;

/// A query on one partition while it is carried out.
struct Reading<'a> {
    reads: &'a Reads,
    reader: &'a StateReader,
    /// The model that was used last. Most lines of a page have the same.
    last: RefCell<Option<(DefinitionRef, Arc<Model>)>>,
}

impl Reading<'_> {
    /// The compiled form of a version.
    fn model(&self, definition: &DefinitionRef) -> Answered<Arc<Model>> {
        if let Some((_, model)) = self.last.borrow().as_ref().filter(|(it, _)| it == definition) {
            return Ok(model.clone());
        }
        let model = self.reads.models.get(&GroupStore(self.reader.clone()), definition)?;
        self.last.replace(Some((definition.clone(), model.clone())));
        Ok(model)
    }

    fn with_model(&self, instance: Arc<Instance>) -> Answered<(Arc<Instance>, Arc<Model>)> {
        let model = self.model(instance.definition())?;
        Ok((instance, model))
    }

    /// An instance, with its compiled definition.
    fn loaded(&self, key: Key) -> Answered<(Arc<Instance>, Arc<Model>)> {
        self.with_model(instance_of(self.reader, key)?)
    }

    /// The same for the key of an open task.
    fn loaded_of_task(&self, task: Key) -> Answered<(Arc<Instance>, Arc<Model>)> {
        let instance = self.reader.instance(task).map_err(unreadable)?;
        self.with_model(instance.ok_or_else(|| no_task(task))?)
    }

    fn find(&self, query: &Query) -> Answered<Found> {
        let reader = self.reader;
        match query {
            Query::Instance { instance, with_variables } => self.view(*instance, *with_variables),
            Query::Task { task, user } => self.task(*task, user.as_ref()),
            Query::Form { task, user, decision, variables } => {
                self.form(*task, user, decision.as_deref(), variables)
            }
            Query::Trace { instance, after, entries_max } => {
                self.trace(*instance, *after, *entries_max)
            }
            Query::NodeLines { of, node, variables } => {
                self.node_lines(of, node, variables.as_ref())
            }
            Query::Definition { which, with_file } => self.definition(which, *with_file),
            Query::Trial(trial) => self.trial(trial),
            Query::Preview(preview) => self.preview(preview),
            Query::Definitions { key, after, definitions_max } => {
                let (key, count_max) = (key.as_deref(), *definitions_max as usize);
                definitions::list(reader, Kind::Process, key, after.as_ref(), count_max)
            }
            Query::Decision { id, version } => decisions::one(reader, id, *version),
            Query::Decisions { id, after, decisions_max } => {
                decisions::list(reader, id.as_deref(), after.as_ref(), *decisions_max as usize)
            }
            Query::Evaluate { id, version, variables } => self.evaluate(id, *version, variables),
            Query::Directory(query) => directory::find(reader, query),
            Query::Graph { instance } => self.graph(*instance),
            Query::Returnable { item } => self.returnable(*item),
            Query::RouteCheck { instance, variables } => self.route_check(*instance, variables),
            Query::Inbox(inbox) => self.inbox(inbox),
            Query::Counts(counts) => self.counts(counts),
            Query::Done(person) => self.done(person),
            Query::IsAnswered(_, id) => {
                Ok(Found::IsAnswered(self.reader.request(*id).map_err(unreadable)?.is_some()))
            }
            Query::Remarks(person) => self.remarks(person),
            Query::Copies(person, unread) => self.copies(person, *unread),
            Query::Unacknowledged(page) => self.unacknowledged(page),
            Query::Feed(feed) => self.feed(feed),
            Query::Search(search) => self.search(search),
            Query::IncidentGroups(search) => self.incident_groups(search),
            Query::VersionCounts(search) => self.version_counts(search),
            Query::Report(_, keys) => self.report(keys),
            Query::Order(query) => orders::one(reader, query),
            Query::Access(query) => access::find(reader, query),
            Query::Kept(query) => kept::find(reader, query),
            Query::ProcessDrafts(query) => self.process_drafts(query),
            Query::NamedUploads { instance, user, limit } => {
                self.named_uploads(*instance, user, limit.as_deref()).map(Found::Digests)
            }
            Query::Sight(key, person) => {
                Ok(Found::Sight(self.sight(*key, person.as_ref())?.map(Box::new)))
            }
            Query::Removal(key, held) => self.removal(*key, held).map(Found::Removal),
            Query::Orders => orders::list(reader),
            Query::Startable(person, after, count_max) => {
                self.startable(person, after.as_ref(), *count_max as usize)
            }
            Query::Starters(which, expand) => self.starters(which, *expand),
            Query::Dispatch(key) => dispatches::one(reader, *key),
            Query::Handlers(key) => dispatches::handlers(reader, key),
            Query::Status => {
                Err(Failure::Invalid { message: "a status is of no partition".into() })
            }
        }
    }

    fn view(&self, key: Key, with_variables: bool) -> Answered<Found> {
        let (instance, model) = self.loaded(key)?;
        let variables = with_variables.then(|| instance.variables());
        let standing = Standing::of(&model, &instance);
        let title = instance.description().and_then(|it| it.title.clone());
        Ok(Found::Instance(Box::new(InstanceView { standing, title, variables })))
    }

    fn trace(&self, key: Key, after: u64, entries_max: u32) -> Answered<Found> {
        let models = self.reads.models_of(self.reader, &*instance_of(self.reader, key)?)?;
        let mut facts = Facts::new(self.reader, key);
        let max = (entries_max as usize).min(raft_store::PAGE_ROWS_MAX);
        let key = key.instance();
        let (entries, more) = trace(
            models.iter().map(|it| it.definition()),
            key,
            &mut facts,
            after,
            max,
            PAGE_BYTES_MAX,
        );
        facts.check()?;
        // The instance may have been removed while its facts were read.
        if self.reader.runs(key).map_err(unreadable)?.is_none() {
            return Err(no_instance(key));
        }
        Ok(Found::Trace(entries, more))
    }

    fn node_lines(
        &self,
        of: &LinesOf,
        node: &str,
        given: Option<&engine::Variables>,
    ) -> Answered<Found> {
        let (definition, mut variables) = match of {
            LinesOf::Definition { key, version } => {
                (definitions::resolve(self.reader, key, *version)?, given.cloned())
            }
            LinesOf::Instance(key) => {
                let instance = instance_of(self.reader, *key)?;
                let mut variables = instance.variables();
                variables.extend(given.cloned().unwrap_or_default());
                (instance.definition().clone(), Some(variables))
            }
        };
        let model = self.model(&definition)?;
        if let Some(variables) = &mut variables {
            engine::add_calculated(&model, &Default::default(), &Default::default(), variables);
        }
        let element = model.definition().find(node).ok_or_else(|| Failure::NotFound {
            code: "NODE_NOT_FOUND".into(),
            message: format!(
                "{} version {} has no node `{node}`",
                definition.key, definition.version
            ),
        })?;
        let lines = engine::lines(&model, element, variables.as_ref(), &engine::Limits::default());
        Ok(Found::NodeLines(v1::NodeLinesReply {
            node: node.to_owned(),
            name: model.definition().element(element).name.clone(),
            lines: lines.into_iter().map(|line| line_of(&model, element, line)).collect(),
            definition_key: definition.key.as_ref().to_owned(),
            definition_version: definition.version,
            position: None,
        }))
    }

    fn name(&self, which: &DefinitionName) -> Answered<DefinitionRef> {
        match which {
            DefinitionName::Key { key, version } => {
                definitions::resolve(self.reader, key, *version)
            }
            DefinitionName::OfInstance(key) => {
                Ok(instance_of(self.reader, *key)?.definition().clone())
            }
        }
    }
}

/// An open task. None if the key belongs to something else.
fn task_view(model: &Model, instance: &Instance, key: Key) -> Option<v1::Task> {
    let task = inbox::task_of(model, key, ItemRow::of(instance, key.local())?);
    Some(v1::Task { instance_version: Some(instance.version()), ..task })
}

fn line_of(model: &Arc<Model>, of: bpmn::ElementIndex, line: engine::Line) -> v1::Line {
    let definition = model.definition();
    let flow = definition.flow(line.flow);
    let target = definition.element(flow.target);
    v1::Line {
        id: flow.id.clone(),
        name: flow.name.clone(),
        condition: flow.condition.as_ref().map(|condition| condition.source.clone()),
        target: target.id.clone(),
        target_name: target.name.clone(),
        is_default: definition.element(of).default_flow == Some(line.flow),
        taken: line.taken.filter(|_| line.error.is_none()),
        problem: line.error,
    }
}

/// All facts of an instance, read page by page.
struct Facts<'a> {
    reader: &'a StateReader,
    key: Key,
    page: std::vec::IntoIter<HistoryRow>,
    after: u64,
    error: Option<ReadError>,
}

impl<'a> Facts<'a> {
    fn new(reader: &'a StateReader, key: Key) -> Self {
        Self { reader, key, page: Vec::new().into_iter(), after: 0, error: None }
    }

    /// Fails if the facts could not be read to the end.
    fn check(self) -> Answered<()> {
        self.error.map_or(Ok(()), |error| Err(unreadable(error)))
    }
}

impl Iterator for &mut Facts<'_> {
    type Item = (u64, engine::Millis, engine::Event);

    fn next(&mut self) -> Option<Self::Item> {
        let row = match self.page.next() {
            Some(row) => row,
            None => match self.reader.history(self.key, self.after, FACTS_PAGE) {
                Ok(page) => {
                    self.page = page.into_iter();
                    self.page.next()?
                }
                Err(error) => {
                    self.error = Some(error);
                    return None;
                }
            },
        };
        self.after = row.revision;
        Some((row.revision, row.at, row.event))
    }
}
