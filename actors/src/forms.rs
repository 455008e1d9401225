//! Deployed forms are stored like definitions, under keys that no process can have. A version of a process is
//! stored with the forms that it links, so it never changes when one of them does.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{FormFile, FormLink};
use engine::{DefinitionRow, Digest, RECORD_BYTES_MAX};

use crate::ports::Store;
use crate::request::Failure;
use crate::{decisions, failure};

/// Start of the key of every form. The id of a process contains no colon.
const KEY_PREFIX: &str = "form:";
/// Definitions that are read at a time.
const PAGE: usize = 1_000;

/// The key that a form is stored under. One without an id goes by the name of its file.
pub(crate) fn key_of(form: &FormFile, resource: &str) -> String {
    format!("{KEY_PREFIX}{}", form.id.as_deref().unwrap_or(resource))
}

/// The id of the form that is stored under `key`. None if `key` belongs to something else.
#[must_use]
pub fn id_of(key: &str) -> Option<&str> {
    key.strip_prefix(KEY_PREFIX)
}

/// True for the key of a process.
#[must_use]
pub fn is_process(key: &str) -> bool {
    id_of(key).or(decisions::id_of(key)).is_none() && !engine::StartSwitch::owns(key)
}

/// A form among the files of a deployment.
struct Brought<'f> {
    key: String,
    resource: &'f str,
    tag: Option<String>,
    content: &'f [u8],
}

/// A stored file that a new form changes, with the processes whose newest version it is.
pub(crate) struct Relinked {
    pub(crate) resource: String,
    pub(crate) bundle: Vec<u8>,
    pub(crate) keys: BTreeSet<String>,
}

/// Finds the forms of links: among the files of a deployment, and else among those that are deployed.
pub struct Linker<'f> {
    store: &'f dyn Store,
    limits: &'f bpmn::Limits,
    versions_max: usize,
    brought: Vec<Brought<'f>>,
    /// The keys of the brought forms that something links.
    pub(crate) linked: BTreeSet<String>,
    bytes: usize,
}

impl<'f> Linker<'f> {
    pub(crate) fn new(
        store: &'f dyn Store,
        (limits, versions_max): (&'f bpmn::Limits, usize),
        resources: &'f [(String, Vec<u8>)],
    ) -> Self {
        let forms = resources.iter().filter(|(name, content)| FormFile::is_meant(name, content));
        let brought = forms.filter_map(|(resource, content)| {
            let form = FormFile::read(content).ok()?;
            Some(Brought { key: key_of(&form, resource), resource, tag: form.version_tag, content })
        });
        Self {
            store,
            limits,
            versions_max,
            brought: brought.collect(),
            linked: BTreeSet::new(),
            bytes: 0,
        }
    }

    /// The files, each BPMN file with the forms that it links.
    ///
    /// # Errors
    /// If the store can't be read, or the bundles would be too large.
    pub fn bundled(
        &mut self,
        resources: &[(String, Vec<u8>)],
    ) -> Result<Vec<(String, Vec<u8>)>, Failure> {
        let bundle = |(name, file): &(String, Vec<u8>)| {
            if bpmn::own_file(file).len() < file.len() {
                return Err(Failure::Invalid {
                    message: format!("{name} is no text; send a BPMN, DMN or form file"),
                });
            }
            let mut bundle = file.clone();
            for link in bpmn::form_links(file, self.limits) {
                // Files that come together belong together, in whatever folders they were.
                let has_name =
                    |path: &str, it: &Brought<'_>| names(path).next() == names(it.resource).next();
                let form = match self.of_deployment(&link, has_name)? {
                    None => self.stored(&link)?,
                    brought => brought,
                };
                self.add(&mut bundle, &link, form.as_deref())?;
            }
            Ok((name.clone(), bundle))
        };
        resources.iter().map(bundle).collect()
    }

    /// The newest versions of the processes that link a brought form and lack it, but for `skipped`.
    pub(crate) fn relinked(&mut self, skipped: &BTreeSet<&str>) -> Result<Vec<Relinked>, Failure> {
        if self.brought.is_empty() {
            return Ok(Vec::new());
        }
        let mut files = BTreeMap::<Digest, Vec<DefinitionRow>>::new();
        for row in self.newest("")? {
            if is_process(&row.key) && !skipped.contains(row.key.as_str()) {
                files.entry(row.digest).or_default().push(row);
            }
        }
        let mut relinked = Vec::new();
        for (digest, rows) in files {
            let Some(old) = self.store.file(digest).map_err(failure::unreadable)? else { continue };
            let own = bpmn::own_file(&old);
            let mut forms = Vec::new();
            for link in bpmn::form_links(own, self.limits) {
                let had = bpmn::bundled_form(&old, &link);
                let id = had.and_then(|it| FormFile::read(it).ok()?.id);
                let brought = self.of_deployment(&link, |_, it| id_of(&it.key) == id.as_deref())?;
                let is_bound = had.is_some() && matches!(link, FormLink::Deployment(_));
                forms.push((brought.filter(|it| !is_bound && Some(&it[..]) != had), had, link));
            }
            if forms.iter().any(|it| it.0.is_some()) {
                let mut bundle = own.to_vec();
                for (new, had, link) in &forms {
                    self.add(&mut bundle, link, new.as_deref().or(*had))?;
                }
                let resource = rows[0].resource.clone();
                relinked.push(Relinked {
                    resource,
                    bundle,
                    keys: rows.into_iter().map(|it| it.key).collect(),
                });
            }
        }
        Ok(relinked)
    }

    fn add(
        &mut self,
        bundle: &mut Vec<u8>,
        link: &FormLink,
        form: Option<&[u8]>,
    ) -> Result<(), Failure> {
        let Some(form) = form else { return Ok(()) };
        self.bytes += form.len();
        if self.bytes > RECORD_BYTES_MAX {
            let message = format!(
                "each file is stored with its forms, and these are more than {RECORD_BYTES_MAX} bytes; \
                 deploy fewer files at once, or take pictures out of the forms"
            );
            return Err(Failure::Invalid { message });
        }
        bpmn::bundle_form(bundle, link, form);
        Ok(())
    }

    /// The brought form of a link. If no file has the path that it names, the only one that `is_meant` counts.
    fn of_deployment(
        &mut self,
        link: &FormLink,
        is_meant: impl Fn(&str, &Brought<'_>) -> bool,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let with_id = |id: &str| self.brought.iter().find(|it| id_of(&it.key) == Some(id));
        let found = match link {
            FormLink::Latest(id) | FormLink::Deployment(id) => with_id(id),
            FormLink::Tag(id, tag) => with_id(id).filter(|it| it.tag.as_ref() == Some(tag)),
            FormLink::Version(id, version) => match with_id(id) {
                Some(it) if self.version_of(it)?.to_string() == *version => Some(it),
                _ => None,
            },
            FormLink::File(path) => {
                let fitting =
                    self.brought.iter().filter_map(|it| Some((fit(path, it.resource)?, it)));
                let mut meant = self.brought.iter().filter(|it| is_meant(path, it));
                let only = meant.next().filter(|_| meant.next().is_none());
                fitting.max_by_key(|it| it.0).map(|it| it.1).or(only)
            }
        };
        let found = found.map(|it| (it.key.clone(), it.content.to_vec()));
        Ok(found.map(|(key, content)| {
            self.linked.insert(key);
            content
        }))
    }

    /// The version that a brought form has or gets.
    fn version_of(&self, form: &Brought<'_>) -> Result<u32, Failure> {
        let Some(row) = self.versions(&form.key, 1)?.pop() else { return Ok(1) };
        let stored = self.store.file(row.digest).map_err(failure::unreadable)?;
        Ok(row.version + u32::from(stored.as_deref() != Some(form.content)))
    }

    fn stored(&self, link: &FormLink) -> Result<Option<Vec<u8>>, Failure> {
        let key = |id: &str| format!("{KEY_PREFIX}{id}");
        let row = match link {
            FormLink::Latest(id) | FormLink::Deployment(id) => self.versions(&key(id), 1)?.pop(),
            FormLink::Version(id, version) => match version.parse() {
                Ok(version) => {
                    self.store.definition(&key(id), version).map_err(failure::unreadable)?
                }
                Err(_) => None,
            },
            FormLink::Tag(id, tag) => {
                let mut rows = self.versions(&key(id), self.versions_max)?.into_iter();
                rows.find(|it| it.version_tag.as_ref() == Some(tag))
            }
            FormLink::File(path) => {
                let rows = self.newest(KEY_PREFIX)?.into_iter();
                let fitting = rows.filter_map(|it| Some((fit(path, &it.resource)?, it)));
                fitting.max_by_key(|(fit, it)| (*fit, it.deployed_at)).map(|it| it.1)
            }
        };
        row.map_or(Ok(None), |it| self.store.file(it.digest).map_err(failure::unreadable))
    }

    fn versions(&self, key: &str, count_max: usize) -> Result<Vec<DefinitionRow>, Failure> {
        self.store.versions(key, count_max).map_err(failure::unreadable)
    }

    /// The newest version of each key that begins like this.
    fn newest(&self, prefix: &str) -> Result<Vec<DefinitionRow>, Failure> {
        let (mut all, mut after) = (Vec::new(), None);
        loop {
            let page = self.store.newest(after.as_deref(), PAGE).map_err(failure::unreadable)?;
            let Some(last) = page.last() else { return Ok(all) };
            after = Some(last.key.clone());
            all.extend(page.into_iter().filter(|it| it.key.starts_with(prefix)));
        }
    }
}

/// How many names at the end of two paths are the same. None unless the shorter one is the end of the other,
/// because a client may send a file with more or fewer of its folders.
fn fit(one: &str, other: &str) -> Option<usize> {
    let pairs = || names(one).zip(names(other));
    pairs().all(|(one, other)| one == other).then(|| pairs().count())
}

/// The names in a path, last first.
fn names(path: &str) -> impl Iterator<Item = &str> {
    path.rsplit(['/', '\\']).filter(|it| !["", ".", ".."].contains(it))
}
