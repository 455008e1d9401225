//! The names and types that an expression knows when it is parsed. FEEL needs them because its
//! names may contain signs, as in `pre-bureau risk`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use crate::parse::{name_parts, name_tokens};
use crate::types::Type;

/// Names and types that an expression knows from outside. At first there are none. Copies share
/// their content until one of them changes.
#[derive(Debug, Clone, Default)]
pub struct KnownNames {
    all: Arc<All>,
}

#[derive(Debug, Clone, Default)]
struct All {
    names: BTreeSet<Arc<str>>,
    /// Names of more than plain words, by their first token.
    signed: BTreeMap<String, Vec<Spelled>>,
    types: BTreeMap<String, Vec<Spelled>>,
    types_by_name: BTreeMap<Arc<str>, Arc<Type>>,
}

/// A name and the texts of its tokens.
#[derive(Debug, Clone)]
pub(crate) struct Spelled {
    pub(crate) name: Arc<str>,
    pub(crate) tokens: Vec<String>,
}

impl Spelled {
    pub(crate) fn new(name: Arc<str>) -> Self {
        Self { tokens: name_parts(&name), name }
    }
}

impl KnownNames {
    /// Adds the name of a variable, of a function or of an entry that contexts have.
    pub fn add_name(&mut self, name: &str) {
        let name = Spelled::new(name.into());
        let all = Arc::make_mut(&mut self.all);
        if all.names.insert(name.name.clone())
            && let Some(first) = name.tokens.first()
        {
            all.signed.entry(first.clone()).or_default().push(name);
        }
    }

    /// Adds a type, or replaces the one of that name.
    pub fn add_type(&mut self, name: &str, kind: Type) {
        let name: Arc<str> = name.into();
        let tokens = name_tokens(&name);
        let all = Arc::make_mut(&mut self.all);
        let is_new = all.types_by_name.insert(name.clone(), Arc::new(kind)).is_none();
        if let Some(first) = tokens.first().filter(|_| is_new) {
            all.types.entry(first.clone()).or_default().push(Spelled { name, tokens });
        }
    }

    /// Whether there is such a name.
    pub(crate) fn has_name(&self, name: &str) -> bool {
        self.all.names.contains(name)
    }

    /// The names of several tokens whose first one is `token`.
    pub(crate) fn names_from(&self, token: &str) -> &[Spelled] {
        self.all.signed.get(token).map_or(&[], Vec::as_slice)
    }

    /// The types whose names begin with `token`.
    pub(crate) fn types_from(&self, token: &str) -> &[Spelled] {
        self.all.types.get(token).map_or(&[], Vec::as_slice)
    }

    pub(crate) fn type_of(&self, name: &str) -> Option<&Arc<Type>> {
        self.all.types_by_name.get(name)
    }
}
