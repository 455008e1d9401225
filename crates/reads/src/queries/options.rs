//! Reads what is needed to list and to confirm the options that a file does not list.

use bpmn::OptionSource;
use engine::{Claimed, Key, Operator, OutcomeClass, Variables};
use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, definitions, unreadable};
use crate::request::DefinitionName;

queries!(GetOptionSource, ListClaims, GetLinkable);

fn subject_of(form: &DefinitionName) -> Subject<'_> {
    match form {
        DefinitionName::Key { key, .. } => Subject::Definition(key),
        DefinitionName::OfInstance(key) => Subject::Instance(*key),
    }
}

/// The definition key, and where the options of a field or column come from. None if there is no such
/// field, or it is hidden from the person.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetOptionSource {
    pub form: DefinitionName,
    /// A name such as `project` or `items.project`.
    pub path: String,
    pub person: Operator,
}

impl Query for GetOptionSource {
    type Answer = Option<(String, OptionSource)>;

    fn subject(&self) -> Subject<'_> {
        subject_of(&self.form)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let model = on.model(&on.name(&self.form)?)?;
        match &self.form {
            DefinitionName::Key { key, .. } => {
                let directory = on.reader.directory().map_err(unreadable)?;
                let newest = on.model(&definitions::resolve(on.reader, key, None)?)?;
                let Operator { user, groups } = &self.person;
                actors::check_starter(&newest, &directory, Some(user), groups)?;
            }
            DefinitionName::OfInstance(key) => {
                let (instance, _) = on.loaded(*key)?;
                if !on.seen_by(&instance, Some(&self.person))?.1.has(&self.path) {
                    return Ok(None);
                }
            }
        }
        let file = model.definition();
        let (mut fields, mut source) = (&file.form, None);
        for name in self.path.split('.') {
            let Some(field) = fields.iter().find(|it| it.name == name) else { return Ok(None) };
            (fields, source) = (&field.columns, field.source.clone());
        }
        Ok(source.map(|it| (file.key.clone(), it)))
    }
}

/// The definition key, and what must be confirmed before these variables are written.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListClaims {
    pub form: DefinitionName,
    pub variables: Variables,
}

impl Query for ListClaims {
    type Answer = (String, Vec<Claimed>);

    fn subject(&self) -> Subject<'_> {
        subject_of(&self.form)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let model = on.model(&on.name(&self.form)?)?;
        let held = match &self.form {
            DefinitionName::Key { .. } => Variables::new(),
            DefinitionName::OfInstance(key) => on.loaded(*key)?.0.variables(),
        };
        Ok((model.definition().key.clone(), engine::claims(&model, &held, &self.variables)))
    }
}

/// The words by which a link names an instance. None if there is no such instance, or the source does
/// not offer it.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetLinkable {
    pub instance: Key,
    pub source: OptionSource,
}

impl Query for GetLinkable {
    type Answer = Option<String>;

    fn subject(&self) -> Subject<'_> {
        Subject::Instance(self.instance)
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let found = on.reader.instance(self.instance).map_err(unreadable)?;
        let Some(instance) = found.filter(|it| it.has_started()) else { return Ok(None) };
        let model = on.model(instance.definition())?;
        let file = model.definition();
        let is_approved = instance.outcome().is_some_and(|it| it.class == OutcomeClass::Completed);
        let number =
            instance.business_key().map_or_else(|| self.instance.to_string(), str::to_owned);
        let title = instance.description().and_then(|it| it.title.as_deref());
        let parts =
            [number.as_str(), file.name.as_deref().unwrap_or(&file.key)].into_iter().chain(title);
        Ok(self.source.offers(&file.key, is_approved).then(|| Vec::from_iter(parts).join(" · ")))
    }
}
