//! Reads the directory.

use std::sync::Arc;

use actors::request::Failure;
use engine::Directory;

use serde::{Deserialize, Serialize};

use super::query::{Query, Subject, queries};
use super::{Answered, Reading, unreadable};
use crate::request::{DirectoryView, EntryName};

queries!(GetPerson, GetDepartment, GetDirectory, ListDirectory);

/// A person, or `PERSON_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetPerson {
    pub id: String,
}

impl Query for GetPerson {
    type Answer = DirectoryView;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let directory = on.reader.directory().map_err(unreadable)?;
        let found = directory.people.get(&self.id);
        let found = found.ok_or_else(|| missing("PERSON_NOT_FOUND", "person", &self.id))?;
        Ok(DirectoryView { people: vec![(self.id.clone(), found.clone())], ..empty(&directory) })
    }
}

/// A department, or `DEPARTMENT_NOT_FOUND`.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDepartment {
    pub id: String,
}

impl Query for GetDepartment {
    type Answer = DirectoryView;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let directory = on.reader.directory().map_err(unreadable)?;
        let found = directory.departments.get(&self.id);
        let found = found.ok_or_else(|| missing("DEPARTMENT_NOT_FOUND", "department", &self.id))?;
        let departments = vec![(self.id.clone(), found.clone())];
        Ok(DirectoryView { departments, ..empty(&directory) })
    }
}

/// The whole directory. Ask for it with a stale read: then it is shared, and does not travel.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct GetDirectory {}

impl Query for GetDirectory {
    type Answer = Arc<Directory>;

    fn subject(&self) -> Subject<'_> {
        Subject::Tenant
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        on.reader.directory().map_err(unreadable)
    }
}

/// Departments by id, then people by id.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct ListDirectory {
    /// The last entry of the previous page.
    pub after: Option<EntryName>,
    pub entries_max: u32,
}

impl Query for ListDirectory {
    type Answer = DirectoryView;

    fn subject(&self) -> Subject<'_> {
        Subject::Own
    }

    fn find(&self, on: &Reading<'_>) -> Answered<Self::Answer> {
        let directory = on.reader.directory().map_err(unreadable)?;
        let calendar = Some(directory.calendar.clone());
        let mut view = DirectoryView { calendar, ..empty(&directory) };
        list(&directory, self.after.as_ref(), self.entries_max as usize, &mut view);
        Ok(view)
    }
}

/// An answer without entries.
fn empty(directory: &Directory) -> DirectoryView {
    DirectoryView { revision: directory.revision, ..DirectoryView::default() }
}

fn missing(code: &str, word: &str, id: &str) -> Failure {
    Failure::NotFound {
        code: code.to_owned(),
        message: format!("there is no {word} {id} in the directory"),
    }
}

/// A page of the directory: all departments by id, then all people by id.
fn list(
    directory: &Directory,
    after: Option<&EntryName>,
    count_max: usize,
    view: &mut DirectoryView,
) {
    let (departments, people) = match after {
        None => (Some(""), ""),
        Some(EntryName::Department(id)) => (Some(id.as_str()), ""),
        Some(EntryName::Person(id)) => (None, id.as_str()),
    };
    if let Some(from) = departments {
        let range = directory.departments.iter_from(from.to_owned()).skip_while(|it| it.0 == from);
        let page = range.take(count_max + 1).map(|(id, row)| (id.clone(), row.clone()));
        view.departments.extend(page);
    }
    let left = (count_max + 1).saturating_sub(view.departments.len());
    let range = directory.people.iter_from(people.to_owned()).skip_while(|it| it.0 == people);
    view.people.extend(range.take(left).map(|(id, row)| (id.clone(), row.clone())));
    // One entry more than requested was read, to know whether there are more.
    view.more = view.departments.len() + view.people.len() > count_max;
    if view.more && view.people.pop().is_none() {
        view.departments.pop();
    }
}

#[cfg(test)]
mod tests {
    use engine::{Department, Person};

    use super::*;

    #[test]
    fn pages_join_to_the_whole() {
        let mut directory = Directory::default();
        for id in ["a", "b", "c"] {
            directory.departments.insert(id.into(), Department::default());
        }
        for id in ["ann", "bob", "carl", "dora"] {
            directory.people.insert(id.into(), Person::default());
        }
        for count_max in 1..9 {
            let (mut seen, mut after) = (Vec::new(), None);
            loop {
                let mut view = DirectoryView::default();
                list(&directory, after.as_ref(), count_max, &mut view);
                assert!(view.departments.len() + view.people.len() <= count_max);
                seen.extend(view.departments.iter().map(|(id, _)| id.clone()));
                seen.extend(view.people.iter().map(|(id, _)| id.clone()));
                if !view.more {
                    break;
                }
                after = view.last();
            }
            assert_eq!(seen, ["a", "b", "c", "ann", "bob", "carl", "dora"], "{count_max}");
        }
    }
}
