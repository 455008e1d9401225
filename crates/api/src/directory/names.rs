//! Finds the people and departments that a table names. An id counts first, then a name, a mail
//! address or a path. A name that fits several is refused; one that fits nothing stays as it is, and
//! is reported like any id that is missing.

use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

use actors::request::Finding;
use engine::{
    DEPARTMENTS_MAX, DIRECTORY_TEXT_BYTES_MAX, Department, Directory, DirectoryEdit, EntryProblem,
    Person,
};

use super::file::{Origin, Place};
use super::notice::{self, Notice};
use super::{FINDINGS_MAX, LISTED_MAX, finding, listed};
use crate::input::shown;

/// What separates the names of a path.
const STEPS: [char; 6] = ['/', '\\', '>', '／', '＞', '→'];
/// What separates several values, where only one may stand.
const SEVERAL: [char; 4] = [';', '；', '、', '\n'];

/// Replaces names by ids, and adds the departments that only a path names. Returns notices.
///
/// # Errors
/// A finding for each name that is not clear.
pub(crate) fn resolve(
    edit: &mut DirectoryEdit,
    origin: &Origin,
    stored: &Directory,
) -> Result<Vec<Notice>, Vec<Finding>> {
    let mut findings = Vec::new();
    let mut wrong = |id: &str, (sheet, line): Place, problem: EntryProblem| {
        if findings.len() < FINDINGS_MAX {
            findings.push(finding(&origin.resources[sheet], Some(id), line, problem));
        }
    };
    let mut tree = Tree { adds_any: origin.adds_departments, ..Tree::of(edit, stored) };
    // A path can be followed only when the departments on it have their parents.
    let mut order = Vec::from_iter(edit.departments.iter_mut().zip(&origin.departments));
    order.sort_by_key(|it| it.0.1.parent.as_ref().map_or(0, |it| it.matches(STEPS).count()));
    for ((id, department), place) in order {
        match department.parent.as_deref().map(|it| tree.find(it)).transpose() {
            Ok(Some(parent)) if parent == *id => {
                let message = "parent is the department itself";
                wrong(id, *place, EntryProblem::new("own-parent", &[], message));
            }
            Ok(parent) => department.parent = parent,
            Err(problem) => wrong(id, *place, in_field("parent", problem)),
        }
        tree.put(id, department);
    }
    for ((id, person), place) in edit.people.iter_mut().zip(&origin.people) {
        match person.department.as_deref().map(|it| tree.find(it)).transpose() {
            Ok(department) => person.department = department,
            Err(problem) => wrong(id, *place, in_field("department", problem)),
        }
    }
    let leaders = People::of(edit, stored).leaders(edit, &tree);
    for (at, padded) in unpadded(edit, stored) {
        let id = &edit.people[at].0;
        let message = format!(
            "id is {id}, but the directory has {padded}; a spreadsheet drops zeros unless the \
             column is formatted as text. If this is another person, import it as JSON"
        );
        wrong(id, origin.people[at], EntryProblem::new("zeros-lost", &[id, &padded], message));
    }
    let people = edit.people.iter_mut().map(|(id, it)| (&*id, &mut it.leader));
    let departments = edit.departments.iter_mut().map(|(id, it)| (&*id, &mut it.leader));
    let places = origin.people.iter().chain(&origin.departments);
    for ((id, leader), place) in people.chain(departments).zip(places) {
        match leader.as_ref().and_then(|it| leaders.get(it)) {
            Some(Ok(found)) => *leader = Some(found.clone()),
            Some(Err(problem)) => wrong(id, *place, in_field("leader", problem.clone())),
            None => {}
        }
    }
    if findings.is_empty() { Ok(tree.add_to(edit)) } else { Err(findings) }
}

/// A problem with a name, with the field before it in which the name stands.
fn in_field(field: &str, mut problem: EntryProblem) -> EntryProblem {
    problem.names.insert(0, field.to_owned());
    EntryProblem { message: format!("{field} {}", problem.message), ..problem }
}

/// The only one of these ids. None if there is none.
fn only<T: AsRef<str>>(text: &str, ids: &[T]) -> Result<Option<String>, EntryProblem> {
    match ids {
        [] if text.contains(SEVERAL) => {
            let message = format!("{} names several; keep one", shown(text));
            Err(EntryProblem::new("names-several", &[text], message))
        }
        [] => Ok(None),
        [one] => Ok(Some(one.as_ref().to_owned())),
        several => {
            let message = format!(
                "{} fits {}; write the id, or the department before it, as in Sales/{text}",
                shown(text),
                listed(several)
            );
            let first = several.iter().take(LISTED_MAX).map(AsRef::as_ref);
            Err(EntryProblem::new(
                "name-ambiguous",
                &Vec::from_iter([text].into_iter().chain(first)),
                message,
            ))
        }
    }
}

/// The departments of the file and of the directory.
#[derive(Default)]
struct Tree {
    all: BTreeMap<String, Department>,
    /// Ids by name.
    named: HashMap<String, Vec<String>>,
    /// Ids by the id of the parent and the name.
    below: HashMap<(String, String), Vec<String>>,
    /// What each text so far has named.
    found: HashMap<String, Result<String, EntryProblem>>,
    /// Those that a name or path leads to.
    used: BTreeSet<String>,
    /// Those that only a path names.
    added: BTreeSet<String>,
    /// True if a single name counts as a path.
    adds_any: bool,
}

impl Tree {
    fn of(edit: &DirectoryEdit, stored: &Directory) -> Self {
        let mut all = stored.departments.clone();
        all.extend(edit.departments.iter().cloned());
        let mut tree = Self::default();
        let own = HashSet::<&String>::from_iter(edit.departments.iter().map(|it| &it.0));
        all.iter().for_each(|(id, department)| tree.put(id, department));
        // What replaces the directory has the first claim to its names.
        for ids in tree.named.values_mut().chain(tree.below.values_mut()).filter(|_| edit.replace) {
            if ids.iter().any(|it| own.contains(it)) {
                ids.retain(|it| own.contains(it));
            }
        }
        tree
    }

    /// Adds a department, or gives it its parent.
    fn put(&mut self, id: &str, department: &Department) {
        let old = self.all.insert(id.to_owned(), department.clone());
        let Some(name) = &department.name else { return };
        if old.is_none() {
            self.named.entry(name.clone()).or_default().push(id.to_owned());
        }
        let is_moved = old.is_none_or(|it| it.parent != department.parent);
        if let Some(parent) = department.parent.clone().filter(|_| is_moved) {
            self.below.entry((parent, name.clone())).or_default().push(id.to_owned());
        }
    }

    /// The id of the department that a text names.
    fn find(&mut self, text: &str) -> Result<String, EntryProblem> {
        if !self.found.contains_key(text) {
            let found = self.search(text);
            if let Ok(id) = &found
                && (id != text || text.contains(STEPS))
            {
                self.used.insert(id.clone());
            }
            self.found.insert(text.to_owned(), found);
        }
        self.found[text].clone()
    }

    fn search(&mut self, text: &str) -> Result<String, EntryProblem> {
        if let Some(id) = only(text, &self.fitting(text))? {
            return Ok(id);
        }
        let path = steps(text, if text.contains('>') { &['>'][..] } else { &STEPS[..] });
        if !(self.adds_any || text.contains(STEPS)) || path.is_empty() {
            return Ok(text.to_owned());
        }
        let (depth, ids) = self.walk(&path);
        if !text.contains('>') && path[depth.saturating_sub(1)..].windows(2).any(is_one_word) {
            let message = format!(
                "{} may be a name or a path; write `>` before each name, as in `> I/O Team`",
                shown(text)
            );
            return Err(EntryProblem::new("path-unclear", &[text], message));
        }
        let (rest, ids_of_rest) = self.walk(&path[1..]);
        if depth == 0 && rest > 0 && ids_of_rest.iter().any(|it| !self.added.contains(it)) {
            let names = [text, path[0], path[1]];
            let [text, first, second] = names.map(shown);
            let message = format!(
                "{text} begins with {first}, which is no department, but {second} is one; leave \
                 {first} out, or add it"
            );
            return Err(EntryProblem::new("path-begins-unknown", &names, message));
        }
        let mut parent = only(&path[..depth].join("/"), &ids)?;
        for name in &path[depth..] {
            let id =
                parent.as_ref().map_or_else(|| (*name).to_owned(), |it| format!("{it}/{name}"));
            if id.len() > DIRECTORY_TEXT_BYTES_MAX || self.added.len() >= DEPARTMENTS_MAX {
                let message =
                    format!("{} makes too long an id, or too many departments", shown(text));
                return Err(EntryProblem::new("path-too-long", &[text], message));
            }
            if !self.all.contains_key(&id) {
                self.put(&id, &Department { name: Some((*name).to_owned()), parent, leader: None });
                self.added.insert(id.clone());
            }
            parent = Some(id);
        }
        Ok(parent.expect("the path has a name"))
    }

    /// The departments that exist under this id, name or path. DingTalk writes paths with hyphens.
    fn fitting(&self, text: &str) -> Vec<String> {
        let whole = |path: Vec<&str>| {
            let (depth, ids) = self.walk(&path);
            (depth > 0 && depth == path.len()).then_some(ids)
        };
        whole(vec![text])
            .or_else(|| whole(steps(text, &['>'])))
            .or_else(|| whole(steps(text, &STEPS)))
            .or_else(|| whole(steps(text, &['-'])))
            .unwrap_or_default()
    }

    /// How many names of a path can be followed, and where they lead. A path may begin anywhere,
    /// but one from the top counts first.
    fn walk(&self, path: &[&str]) -> (usize, Vec<String>) {
        let Some(first) = path.first() else { return (0, Vec::new()) };
        let starts = match self.all.get_key_value(*first) {
            Some((id, _)) => std::slice::from_ref(id),
            None => self.named.get(*first).map_or(&[][..], Vec::as_slice),
        };
        let mut reached =
            Vec::from_iter(starts.iter().map(|it| (it, self.all[it].parent.is_none())));
        let mut depth = usize::from(!reached.is_empty());
        for name in &path[1..] {
            let mut next = Vec::new();
            for (parent, is_from_top) in &reached {
                let own = self.all.get_key_value(*name);
                let own = own.filter(|it| it.1.parent.as_ref() == Some(*parent)).map(|it| it.0);
                let named = self.below.get(&((*parent).clone(), (*name).to_owned()));
                let named = named.into_iter().flatten().filter(|_| own.is_none());
                next.extend(own.into_iter().chain(named).map(|it| (it, *is_from_top)));
            }
            if next.is_empty() {
                break;
            }
            (reached, depth) = (next, depth + 1);
        }
        if path.len() > 1 && reached.iter().any(|it| it.1) {
            reached.retain(|it| it.1);
        }
        (depth, reached.into_iter().map(|it| it.0.clone()).collect())
    }

    /// Adds the new departments to an edit. One that replaces the directory also gets those that it
    /// needs, since it names them.
    fn add_to(self, edit: &mut DirectoryEdit) -> Vec<Notice> {
        let mut wanted = BTreeSet::from_iter(&self.added);
        let mut open = Vec::from_iter(self.used.iter().filter(|_| edit.replace));
        let mut seen = HashSet::new();
        while let Some(id) = open.pop() {
            if let Some(department) = self.all.get(id).filter(|_| seen.insert(id)) {
                wanted.insert(id);
                open.extend(&department.parent);
            }
        }
        for (id, _) in &edit.departments {
            wanted.remove(id);
        }
        edit.departments.extend(wanted.into_iter().map(|id| (id.clone(), self.all[id].clone())));
        let added = Vec::from_iter(&self.added);
        let message = format!("paths add {} department(s): {}", added.len(), listed(&added));
        let notice = || notice::naming(notice::of("departments-added", message), &added);
        Vec::from_iter((!added.is_empty()).then(notice))
    }
}

/// True if the sign between two names may belong to an abbreviation, as in `I/O` and `UI/UX`.
fn is_one_word(pair: &[&str]) -> bool {
    let words = [pair[0].rsplit(' ').next(), pair[1].split(' ').next()];
    words.into_iter().flatten().all(|it| it.len() <= 2)
}

fn steps<'a>(text: &'a str, signs: &[char]) -> Vec<&'a str> {
    text.split(signs).map(str::trim).filter(|it| !it.is_empty()).collect()
}

/// The people that there are after an edit.
struct People<'a>(HashMap<&'a str, &'a Person>);

impl<'a> People<'a> {
    fn of(edit: &'a DirectoryEdit, stored: &'a Directory) -> Self {
        let staying = stored.people.iter().filter(|_| !edit.replace);
        let all = staying.chain(edit.people.iter().map(|(id, person)| (id, person)));
        Self(all.map(|(id, person)| (id.as_str(), person)).collect())
    }

    /// The id of each leader who is named in another way.
    fn leaders(
        &self,
        edit: &DirectoryEdit,
        tree: &Tree,
    ) -> HashMap<String, Result<String, EntryProblem>> {
        let leaders = edit.people.iter().map(|it| &it.1.leader);
        let leaders = leaders.chain(edit.departments.iter().map(|it| &it.1.leader)).flatten();
        let texts =
            HashSet::<&String>::from_iter(leaders.filter(|it| !self.0.contains_key(it.as_str())));
        let mut named: HashMap<String, Vec<&str>> = HashMap::new();
        for text in &texts {
            let last = text.rsplit(STEPS).next().unwrap_or_default();
            named.extend([key(text), key(last)].map(|it| (it, Vec::new())));
        }
        for (id, person) in self.0.iter().filter(|_| !texts.is_empty()) {
            let keys = [&person.name, &person.contact.mail].into_iter().flatten().map(|it| key(it));
            for key in BTreeSet::from_iter(keys) {
                named.entry(key).and_modify(|ids| ids.push(id));
            }
        }
        named.values_mut().for_each(|ids| ids.sort_unstable());
        let found = |text: &String| {
            let found = match &named[&key(text)][..] {
                [] => only(text, &self.described(text, &named, tree)),
                ids => only(text, ids),
            };
            Some((text.clone(), found.transpose()?))
        };
        texts.into_iter().filter_map(found).collect()
    }

    /// Those that a text such as `Ann Lee (ann)` or `Sales/Ann Lee` fits.
    fn described(
        &self,
        text: &str,
        named: &HashMap<String, Vec<&'a str>>,
        tree: &Tree,
    ) -> Vec<&'a str> {
        let bracketed = text.strip_suffix([')', '）']).and_then(|it| it.rsplit_once(['(', '（']));
        if let Some((name, id)) = bracketed
            && let Some((id, person)) = self.0.get_key_value(id.trim())
            && person.name.as_deref().map(key) == Some(key(name))
        {
            return vec![*id];
        }
        let Some((path, name)) = text.rsplit_once(STEPS) else { return Vec::new() };
        let departments = tree.fitting(path.trim());
        let is_there = |id: &&str| {
            let own = self.0[*id].department.as_ref();
            own.is_some_and(|it| it == path.trim() || departments.contains(it))
        };
        named[&key(name)].iter().copied().filter(is_there).collect()
    }
}

/// New people of an edit whose ids are those of others without their leading zeros.
fn unpadded(edit: &DirectoryEdit, stored: &Directory) -> Vec<(usize, String)> {
    let padded = stored.people.iter_from("0".to_owned()).map(|it| it.0);
    let padded = padded.take_while(|id| id.starts_with('0'));
    let padded = padded.filter(|id| id.bytes().all(|it| it.is_ascii_digit()));
    let mut padded =
        HashMap::<&str, &String>::from_iter(padded.map(|id| (id.trim_start_matches('0'), id)));
    // One that the file has too is another person.
    for (id, _) in edit.people.iter().filter(|it| it.0.starts_with('0')) {
        padded.remove(id.trim_start_matches('0'));
    }
    let new = edit.people.iter().enumerate().filter(|it| !stored.people.contains_key(&it.1.0));
    new.filter_map(|(at, (id, _))| Some((at, (*padded.get(id.as_str())?).clone()))).collect()
}

/// A name without its blanks, which lists put into short Chinese names, or a mail address in small
/// letters.
fn key(text: &str) -> String {
    let joined = String::from_iter(text.split_whitespace());
    if joined.contains('@') { joined.to_lowercase() } else { joined }
}
