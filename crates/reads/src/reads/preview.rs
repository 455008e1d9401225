//! Tries out a start, and files that are not deployed. Nothing is kept.

use actors::ports::Clock;
use actors::{Deployed, UNSTORED_VERSION};
use bpmn::ElementIndex;
use engine::{DefinitionRef, Limits, fields_of};
use proto::v1;

use super::{Answered, Reading, definitions, unreadable};
use crate::convert;
use crate::request::{Found, HIDDEN, Preview, Question, Shown, TrialQuery};
use crate::store::GroupStore;

impl Reading<'_> {
    pub(super) fn preview(&self, asked: &Preview) -> Answered<Found> {
        let Preview { key, version, groups, tried, respects_forms } = asked;
        let directory = self.reader.directory().map_err(unreadable)?;
        let user = tried.initiator.as_deref();
        let definition = definitions::resolve(self.reader, key, *version)?;
        definitions::row(self.reader, &definition)?;
        // As at a start, the starters of the newest version hold too.
        let newest = self.model(&definitions::resolve(self.reader, key, None)?)?;
        actors::check_starter(&newest, &directory, user, groups)?;
        let model = self.model(&definition)?;
        actors::check_starter(&model, &directory, user, groups)?;
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models);
        let (now, limits) = (self.reads.clock.now(), Limits::default());
        let way = engine::preview((&model, definition), &library, tried, now, &limits);
        library.outcome()?;
        let mut way = way.map_err(|refusal| actors::rejected(&refusal, None))?;
        let mut nodes = (0..model.definition().elements.len() as u32).map(ElementIndex);
        if *respects_forms && nodes.any(|it| Shown::by(fields_of(&model, it)) != Shown::ALL) {
            way.stops.iter_mut().for_each(|stop| stop.reason = HIDDEN.to_owned());
        }
        Ok(Found::Way(Box::new(way)))
    }

    pub(super) fn trial(&self, asked: &TrialQuery) -> Answered<Found> {
        let TrialQuery { key, files, question } = asked;
        let files = self.reads.models.unstored(files.clone())?;
        let (model, definition) = match files.process(key) {
            Some(own) => {
                (own.clone(), DefinitionRef { key: key.as_str().into(), version: UNSTORED_VERSION })
            }
            None => {
                let definition = definitions::resolve(self.reader, key, None)?;
                (self.model(&definition)?, definition)
            }
        };
        let store = GroupStore(self.reader.clone());
        let library = Deployed::new(&store, &self.reads.models).with(&files);
        let (now, limits) = (self.reads.clock.now(), Limits::default());
        let found = match question {
            Question::People(initiator) => {
                let people =
                    engine::people_today(&model, &library, initiator.as_deref(), now, &limits);
                Ok(Found::Checked(Box::new(v1::CheckFilesReply {
                    findings: Vec::new(),
                    form: model.definition().form.iter().map(convert::form::field).collect(),
                    people: people.into_iter().map(convert::trial::step_people).collect(),
                    deciding_fields: engine::deciding_fields(&model, &library, &limits),
                })))
            }
            Question::Trial(start, moves) => {
                let found =
                    engine::trial((&model, definition), &library, (start, moves), now, &limits);
                found.map(|(trial, refused)| {
                    let refused = refused
                        .map(|(number, why)| Box::new((number, actors::rejected(&why, None))));
                    Found::Trial(Box::new(trial), refused)
                })
            }
            Question::Cases(cases) => {
                let run = |case| {
                    engine::run_case((&model, definition.clone()), &library, case, now, &limits)
                };
                Ok(Found::Cases(cases.iter().map(run).collect()))
            }
        };
        library.outcome()?;
        found.map_err(|refusal| actors::rejected(&refusal, None))
    }
}
