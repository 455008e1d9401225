//! Instances come in as lines, and go out as lines.

mod writing;

pub(crate) mod cases;
mod round_trip;
mod votes;

use std::collections::BTreeMap;
use std::sync::Arc;

use engine::transfer::{ImportNote, ImportTerms, ImportedFamily, InstanceLine, replay};
use engine::{
    DefinitionRef, Directory, Instance, Key, Library, Limits, Millis, Model, Partition, Pick,
};

/// The first versions of some processes.
#[derive(Default)]
struct Files {
    models: BTreeMap<DefinitionRef, Arc<Model>>,
    directory: Arc<Directory>,
}

impl Files {
    fn with(mut self, key: &str, model: &Arc<Model>) -> Self {
        self.models.insert(DefinitionRef { key: key.into(), version: 1 }, model.clone());
        self
    }

    /// Replays a line, and checks that its facts lead to sound instances that send nothing.
    fn import(&self, line: &InstanceLine, now: Millis) -> Result<ImportedFamily, ImportNote> {
        let keys = (1..).map(|it| Key::instance_of(Partition(0), it));
        let keys: Vec<Key> = keys.take(line.members().len()).collect();
        let (limits, version) = (&Limits::default(), &|_: &str, version| Some(version));
        let terms = ImportTerms { library: self, limits, now, source: "old", by: "root", version };
        let family = replay(line, &keys, &terms)?;
        for (member, key) in family.members.iter().zip(keys) {
            let mut state = Instance::unborn(key);
            member.steps.iter().flat_map(|it| &it.1).for_each(|it| state.apply(it));
            assert_eq!(state, member.instance);
            assert_eq!(
                engine::check(&self.models[state.definition()], &state),
                Vec::<String>::new()
            );
            assert_eq!(state.imported().map(|it| it.revision), Some(state.revision()));
            assert!(
                state.parcels().values().all(|it| matches!(it, engine::Parcel::Subscribe { .. }))
            );
            assert!(state.dispatches().values().all(|it| it.phase() == "call"));
        }
        Ok(family)
    }
}

impl Library for Files {
    fn definition(&self, _key: &str, _pick: &Pick) -> Option<u32> {
        Some(1)
    }

    fn decision(&self, _id: &str, _pick: &Pick) -> Option<engine::DeployedDecision> {
        None
    }

    fn directory(&self) -> Arc<Directory> {
        self.directory.clone()
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<Model>> {
        self.models.get(definition).cloned()
    }
}
