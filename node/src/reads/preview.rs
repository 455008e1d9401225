//! Tries a start out. Nothing is kept.

use actors::Deployed;
use actors::ports::Clock;
use bpmn::ElementIndex;
use engine::{DefinitionRef, Limits, fields_of};

use super::{Answered, Reading, definitions, unreadable};
use crate::request::{Found, HIDDEN, Preview, Shown};
use crate::store::GroupStore;

impl Reading<'_> {
    pub(super) fn preview(&self, asked: &Preview) -> Answered<Found> {
        let Preview { key, version, file, groups, tried, respects_forms } = asked;
        let directory = self.reader.directory().map_err(unreadable)?;
        let user = tried.initiator.as_deref();
        let (model, definition) = match file {
            Some(file) => {
                let model = self.reads.models.of_file(file.as_bytes(), key)?;
                (model, DefinitionRef { key: key.as_str().into(), version: 0 })
            }
            None => {
                let definition = definitions::resolve(self.reader, key, *version)?;
                definitions::row(self.reader, &definition)?;
                // As at a start, the starters of the newest version hold too.
                let newest = self.model(&definitions::resolve(self.reader, key, None)?)?;
                actors::check_starter(&newest, &directory, user, groups)?;
                (self.model(&definition)?, definition)
            }
        };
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
}
