//! What is deployed in a test: definitions by key and newest version, decisions by file.
#![allow(clippy::disallowed_methods, reason = "decisions are read from files")]

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

use engine::{DeployedDecision, Directory, Library, Pick};

/// A library that a test fills.
#[derive(Default)]
pub struct Shelf {
    definitions: BTreeMap<String, u32>,
    tags: BTreeMap<(String, String), u32>,
    decisions: BTreeMap<String, DeployedDecision>,
    pub directory: Arc<Directory>,
    /// The level of the partition, if it is not the highest.
    pub level: Option<u32>,
    /// The version that instances are migrated to.
    pub next: Option<Arc<engine::Model>>,
    /// The versions that it has left.
    pub earlier: Vec<(engine::DefinitionRef, Arc<engine::Model>)>,
    /// The instances of a family, with their models.
    pub family: Vec<(Arc<engine::Model>, engine::Instance)>,
    /// The process `child`, also before it has an instance.
    pub child: Option<Arc<engine::Model>>,
    /// The process `inner`, which that one may call.
    pub inner: Option<Arc<engine::Model>>,
    /// The endpoints that bring notices, each with its channel.
    pub channels: Vec<(String, &'static str)>,
}

impl Shelf {
    /// `key=version` deploys a definition, `key:tag=version` gives a version a tag, `file.dmn` is a
    /// file of `tests/decisions`.
    pub fn deploy(&mut self, named: &[&str]) -> Result<(), String> {
        for name in named {
            if let Some((key, version)) = name.split_once('=') {
                let version = version.parse().map_err(|_| "a version")?;
                match key.split_once(':') {
                    Some((key, tag)) => {
                        self.tags.insert((key.to_owned(), tag.to_owned()), version);
                    }
                    None => {
                        self.definitions.insert(key.to_owned(), version);
                    }
                }
                continue;
            }
            let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/decisions").join(name);
            let xml =
                std::fs::read(&path).map_err(|error| format!("{}: {error}", path.display()))?;
            self.deploy_decisions(&xml)?;
        }
        Ok(())
    }

    /// Deploys a DMN file.
    pub fn deploy_decisions(&mut self, xml: &[u8]) -> Result<(), String> {
        let import = dmn::import(xml, &dmn::Limits::default()).map_err(|it| format!("{it:?}"))?;
        let model = Arc::new(import.model);
        for decision in model.offers() {
            let deployed = DeployedDecision { version: 1, model: model.clone() };
            self.decisions.insert(decision.id.to_string(), deployed);
        }
        Ok(())
    }
}

impl Library for Shelf {
    fn definition(&self, key: &str, pick: &Pick) -> Option<u32> {
        let newest = *self.definitions.get(key)?;
        match pick {
            Pick::Latest | Pick::DeployedWith(_) => Some(newest),
            Pick::Version(version) => (*version <= newest && *version > 0).then_some(*version),
            Pick::Tag(tag) => self.tags.get(&(key.to_owned(), tag.clone())).copied(),
        }
    }

    fn decision(&self, id: &str, _pick: &Pick) -> Option<DeployedDecision> {
        self.decisions.get(id).cloned()
    }

    fn model(&self, definition: &engine::DefinitionRef) -> Option<Arc<engine::Model>> {
        let member = self.family.iter().find(|(_, it)| it.definition() == definition);
        let child = self.child.clone().filter(|_| &*definition.key == "child");
        let inner = self.inner.clone().filter(|_| &*definition.key == "inner");
        let earlier = self.earlier.iter().find(|it| it.0 == *definition).map(|it| it.1.clone());
        let is_next = self.earlier.last().is_some_and(|it| it.0.key == definition.key);
        let next = self.next.clone().filter(|_| is_next);
        member
            .map(|(model, _)| model.clone())
            .or(earlier)
            .or(next)
            .or(child)
            .or(inner)
            .or(self.next.clone())
    }

    fn instance(&self, key: engine::Key) -> Option<engine::Instance> {
        self.family.iter().map(|(_, it)| it).find(|it| it.key() == key).cloned()
    }

    fn channels(&self) -> Vec<(String, &'static str)> {
        self.channels.clone()
    }

    fn level(&self) -> u32 {
        self.level.unwrap_or(engine::LEVEL)
    }

    fn directory(&self) -> Arc<Directory> {
        self.directory.clone()
    }
}
