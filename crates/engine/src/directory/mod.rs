//! The built-in directory: people, and their relations to each other. Like the library, it is an
//! input of a step. What a step finds in it is stored in the facts, so the same question is never
//! asked twice.

mod calendar;
mod change;
mod circle;
pub(crate) mod contact;
pub(crate) mod groups;
mod long_list;
mod losses;
pub(crate) mod names;
mod problem;
pub(crate) mod rules;

use std::collections::BTreeSet;
use std::sync::OnceLock;

use bpmn::Handler;
use serde::{Deserialize, Serialize};

pub use self::calendar::{CALENDAR_DATES_MAX, Calendar, WEEKDAYS, problems_of_calendar, weekday};
pub use self::change::{
    ABSENCES_MAX, DEPARTMENTS_MAX, DIRECTORY_TEXT_BYTES_MAX, DirectoryChange, DirectoryEdit,
    PEOPLE_MAX, problems_of_absences, problems_of_department, problems_of_person,
};
pub use self::losses::{TooMany, is_large_share};
pub use self::problem::EntryProblem;
use crate::instance::SharedMap;
use crate::key::Millis;

/// Entries by id. Revisions share what has not changed. A page of people notes all that they belong to.
pub type ById<T> = SharedMap<String, T, OnceLock<BTreeSet<String>>>;

/// People and departments, and the days on which people work.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Directory {
    /// Number of imports and changes.
    pub revision: u64,
    /// People by id.
    pub people: ById<Person>,
    /// Ids of removed people, with the revision that removed them. They get no work, under whatever
    /// name they are still known. Only the newest removals are kept.
    pub removed: ById<u64>,
    /// Departments by id.
    pub departments: ById<Department>,
    /// The working days.
    pub calendar: Calendar,
    /// Handlers that the API has set, by definition key. Those for all definitions have the empty key.
    /// They stand here because every partition needs them, as it needs the people.
    pub handlers: ById<Vec<Handler>>,
    /// The rules of the company, in the order of their ids.
    #[serde(default)]
    pub rules: Vec<bpmn::RequestRule>,
}

/// A person.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Person {
    /// Name for display.
    pub name: Option<String>,
    /// True if the person has left, or may not act for another reason. Such a person gets no work.
    pub disabled: bool,
    /// Groups.
    pub groups: Vec<String>,
    /// Roles.
    pub roles: Vec<String>,
    /// Posts.
    pub posts: Vec<String>,
    /// Department.
    pub department: Option<String>,
    /// The direct leader. If none is given, the leader of the department.
    pub leader: Option<String>,
    /// Title, such as `director`.
    pub title: Option<String>,
    /// Times in which another person gets this person's work.
    pub absences: Vec<Absence>,
    /// Where notices reach the person.
    pub contact: contact::Contact,
    /// Notices that the person does not want: kinds, channels, or `kind:channel`. None until the person
    /// chooses; an edit with none keeps the choice.
    pub muted: Option<Vec<String>>,
}

/// An out-of-office rule.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Absence {
    /// The person who gets the work.
    pub substitute: String,
    /// Start of the absence.
    pub from: Millis,
    /// End of the absence; this moment is no longer part of it.
    pub until: Millis,
    /// Only for these definition keys. If empty, for all.
    pub definitions: Vec<String>,
    /// True if the absent person also keeps access to the work.
    pub keeps_access: bool,
}

/// A department.
#[derive(Debug, Clone, PartialEq, Eq, Default, Serialize, Deserialize)]
pub struct Department {
    /// Name for display.
    pub name: Option<String>,
    /// The department that it is part of.
    pub parent: Option<String>,
    /// Its leader.
    pub leader: Option<String>,
}

/// Most levels of leaders or departments that are searched above a person.
const LEVELS_MAX: usize = 64;

/// Most substitutes of substitutes that are followed.
const SUBSTITUTES_MAX: usize = 16;

/// Groups of people that a task can name.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Belonging {
    /// A group.
    Group,
    /// A role.
    Role,
    /// A post.
    Post,
    /// A department. Only direct members count.
    Department,
}

impl Directory {
    /// True if the directory has nobody. Then every name is accepted.
    pub(crate) fn is_unknown(&self) -> bool {
        self.people.is_empty() && self.departments.is_empty()
    }

    /// True if a person may get work. People who are not in the directory are accepted unchanged.
    #[must_use]
    pub fn is_active(&self, user: &str) -> bool {
        match self.people.get(user) {
            Some(person) => !person.disabled,
            None => !self.removed.contains_key(user),
        }
    }

    /// True for a name that the directory never had, although it has people.
    pub(crate) fn is_stranger(&self, user: &str) -> bool {
        !self.people.is_empty() && !self.people.contains_key(user) && self.is_active(user)
    }

    /// False for a person who has left, and for a name that a directory with people does not have.
    /// The work of such a person counts as held by nobody.
    #[must_use]
    pub fn is_reachable(&self, user: &str) -> bool {
        self.is_active(user) && !self.is_stranger(user)
    }

    /// The members of a group, role, post or department, in order of their ids.
    pub(crate) fn members<'a>(
        &'a self,
        belonging: Belonging,
        name: &'a str,
    ) -> impl Iterator<Item = &'a str> {
        let belongs = move |person: &Person| {
            let names = match belonging {
                Belonging::Group => &person.groups,
                Belonging::Role => &person.roles,
                Belonging::Post => &person.posts,
                Belonging::Department => return person.department.as_deref() == Some(name),
            };
            names.iter().any(|it| it == name)
        };
        let near = self.people_near(move |names| names.contains(name));
        near.filter(move |(_, person)| belongs(person)).map(|(id, _)| id.as_str())
    }

    /// The people of the pages whose groups, roles, posts and departments are of interest, in order of their ids.
    pub(crate) fn people_near(
        &self,
        is_of_interest: impl Fn(&BTreeSet<String>) -> bool,
    ) -> impl Iterator<Item = &(String, Person)> {
        let names_in = |page: &[(String, Person)]| {
            let people = page.iter().map(|it| &it.1);
            let names = people.flat_map(|it| {
                it.groups.iter().chain(&it.roles).chain(&it.posts).chain(&it.department)
            });
            BTreeSet::from_iter(names).into_iter().cloned().collect()
        };
        let pages = self.people.pages();
        let pages =
            pages.filter(move |(page, names)| is_of_interest(names.get_or_init(|| names_in(page))));
        pages.flat_map(|(page, _)| page)
    }

    /// The leader of a department, or of the nearest one above it that has a leader. The leaders
    /// above that person follow, and then those of the departments above.
    pub(crate) fn leaders_of_department(&self, department: &str) -> Vec<&str> {
        let mut of_departments = self.upward(department).filter_map(|it| it.leader.as_deref());
        let Some(first) = of_departments.next() else { return Vec::new() };
        [first].into_iter().chain(self.leaders_above(first)).chain(of_departments).collect()
    }

    /// The direct leader of a person: the person's own leader, or else the leader of the nearest
    /// department above, if that is another person.
    pub(crate) fn leader_of(&self, user: &str) -> Option<&str> {
        let person = self.people.get(user)?;
        let of_department = || {
            let leaders = self.upward(person.department.as_deref()?);
            leaders.filter_map(|it| it.leader.as_deref()).find(|leader| *leader != user)
        };
        let own = person.leader.as_deref().filter(|leader| *leader != user);
        own.or_else(of_department)
    }

    /// True if another works under a person's leader too, or if that person is a head without one.
    pub(crate) fn ranks_with(&self, user: &str, other: &str) -> bool {
        match self.leader_of(user) {
            Some(leader) => self.leaders_above(other).contains(&leader),
            None => {
                user == other || self.may_be_head(user) || self.leaders_above(other).contains(&user)
            }
        }
    }

    /// True for somebody who is their own leader, or who has none entered and leads a top department.
    pub(crate) fn may_be_head(&self, user: &str) -> bool {
        let mut tops = self.departments.values().filter(|it| it.parent.is_none());
        match self.people.get(user).and_then(|it| it.leader.as_deref()) {
            Some(leader) => leader == user,
            None => tops.any(|it| it.leader.as_deref() == Some(user)),
        }
    }

    /// All leaders above a person, nearest first. A cycle of leaders ends where it closes. If the
    /// directory no longer says who led a leader who has left, the departments lead on.
    pub(crate) fn leaders_above(&self, user: &str) -> Vec<&str> {
        let mut found: Vec<&str> = Vec::new();
        let mut next = self.leader_of(user);
        while let Some(leader) = next.filter(|leader| found.len() < LEVELS_MAX && *leader != user) {
            if found.contains(&leader) {
                break;
            }
            found.push(leader);
            let of_departments = || {
                let mut below = found.iter().rev().chain([&user]);
                let department =
                    below.find_map(|it| self.people.get(*it)?.department.as_deref())?;
                let mut leaders = self.upward(department).filter_map(|it| it.leader.as_deref());
                leaders.find(|it| *it != user && !found.contains(it))
            };
            next = self.leader_of(leader);
            if next.is_none() && !self.is_active(leader) {
                next = of_departments();
            }
        }
        found
    }

    /// A department and those that it is part of, nearest first.
    pub(crate) fn upward<'a>(
        &'a self,
        department: &str,
    ) -> impl Iterator<Item = &'a Department> + use<'a> {
        let first = self.departments.get(department);
        let above = |it: &&'a Department| self.departments.get(it.parent.as_deref()?);
        std::iter::successors(first, above).take(LEVELS_MAX)
    }

    /// The person who gets the work of an absent person, after following all substitutes. None if
    /// the person is not absent. If the substitutes form a cycle, or end at somebody who may not
    /// act, the work stays with its person.
    pub(crate) fn substitute_of(
        &self,
        user: &str,
        definition: &str,
        now: Millis,
    ) -> Option<Substitute> {
        let mut seen = vec![user];
        let mut keeps_access = None;
        let mut at = user;
        while let Some(absence) = self.absence_of(at, definition, now) {
            // Only the person to whom the work belongs can keep access to it.
            keeps_access.get_or_insert(absence.keeps_access);
            at = &absence.substitute;
            if seen.contains(&at) || seen.len() > SUBSTITUTES_MAX {
                return None;
            }
            seen.push(at);
        }
        let keeps_access = keeps_access.filter(|_| self.is_active(at))?;
        Some(Substitute { user: at.to_owned(), keeps_access })
    }

    /// The rule that covers this time and definition, if there is one.
    fn absence_of(&self, user: &str, definition: &str, now: Millis) -> Option<&Absence> {
        let covers = |absence: &&Absence| {
            let definitions = &absence.definitions;
            (absence.from..absence.until).contains(&now)
                && (definitions.is_empty() || definitions.iter().any(|it| it == definition))
        };
        self.people.get(user)?.absences.iter().find(covers)
    }
}

/// The substitute for an absent person.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Substitute {
    /// The substitute.
    pub(crate) user: String,
    /// True if the absent person also keeps access.
    pub(crate) keeps_access: bool,
}

#[cfg(test)]
mod tests {
    use super::*;

    fn directory(people: &[(&str, Person)], departments: &[(&str, Department)]) -> Directory {
        let people = people.iter().map(|(id, person)| ((*id).to_owned(), person.clone()));
        let departments = departments.iter().map(|(id, it)| ((*id).to_owned(), it.clone()));
        Directory {
            revision: 1,
            people: people.collect(),
            departments: departments.collect(),
            ..Directory::default()
        }
    }

    fn led_by(leader: &str) -> Person {
        Person { leader: Some(leader.to_owned()), ..Person::default() }
    }

    fn in_department(department: &str) -> Person {
        Person { department: Some(department.to_owned()), ..Person::default() }
    }

    fn away(substitute: &str, from: u64, until: u64) -> Person {
        let absence = Absence {
            substitute: substitute.to_owned(),
            from: Millis(from),
            until: Millis(until),
            definitions: Vec::new(),
            keeps_access: false,
        };
        Person { absences: vec![absence], ..Person::default() }
    }

    fn substitute(directory: &Directory, user: &str, now: u64) -> Option<String> {
        directory.substitute_of(user, "p", Millis(now)).map(|it| it.user)
    }

    #[test]
    fn members_are_found_on_every_page_and_after_a_change() {
        let person = |number: usize| in_department(if number % 400 == 7 { "few" } else { "many" });
        let people = (1000..2000).map(|number| (number.to_string(), person(number))).collect();
        let before = Directory { people, ..Directory::default() };
        let few =
            |it: &Directory| Vec::from_iter(it.members(Belonging::Department, "few")).join(" ");
        assert_eq!(few(&before), "1207 1607");
        let mut after = before.clone();
        after.people.insert("1000".to_owned(), in_department("few"));
        after.people.remove("1607");
        assert_eq!([few(&before), few(&after)], ["1207 1607", "1000 1207"]);
    }

    #[test]
    fn f_54_a_chain_of_leaders_ends_at_the_top_and_where_it_closes() {
        let line = directory(&[("ann", led_by("bob")), ("bob", led_by("carl"))], &[]);
        assert_eq!(line.leaders_above("ann"), ["bob", "carl"]);
        assert!(line.leaders_above("carl").is_empty() && line.leaders_above("nobody").is_empty());
        let circle = directory(
            &[("ann", led_by("bob")), ("bob", led_by("carl")), ("carl", led_by("bob"))],
            &[],
        );
        assert_eq!(circle.leaders_above("ann"), ["bob", "carl"]);
        assert!(directory(&[("ann", led_by("ann"))], &[]).leaders_above("ann").is_empty());
    }

    #[test]
    fn f_54_a_department_without_a_leader_has_that_of_the_one_around_it() {
        let department = |leader: Option<&str>, parent: Option<&str>| Department {
            name: None,
            parent: parent.map(str::to_owned),
            leader: leader.map(str::to_owned),
        };
        let found = directory(
            &[("ann", in_department("team")), ("bob", in_department("house"))],
            &[
                ("team", department(None, Some("house"))),
                ("house", department(Some("bob"), Some("group"))),
                ("group", department(Some("carl"), Some("house"))),
            ],
        );
        assert_eq!(found.leaders_of_department("team")[..2], ["bob", "carl"]);
        assert_eq!(found.leaders_above("ann"), ["bob", "carl"]);
        // The leader of a department is led by the leader of the department above.
        assert_eq!(found.leader_of("bob"), Some("carl"));
        assert!(found.leaders_of_department("nowhere").is_empty());
    }

    #[test]
    fn f_54_the_departments_lead_on_above_a_leader_who_was_removed() {
        let ann = Person { department: Some("team".to_owned()), ..led_by("bob") };
        let team = Department { leader: Some("carl".to_owned()), ..Department::default() };
        let mut found = directory(&[("ann", ann), ("carl", Person::default())], &[("team", team)]);
        assert_eq!(found.leaders_above("ann"), ["bob"]);
        assert!(!found.is_reachable("bob") && found.is_reachable("carl"));
        found.removed.insert("bob".to_owned(), 1);
        assert_eq!(found.leaders_above("ann"), ["bob", "carl"]);
    }

    #[test]
    fn f_18_an_absence_is_half_open_and_a_chain_is_followed() {
        let found = directory(&[("ann", away("bob", 10, 20)), ("bob", away("carl", 10, 15))], &[]);
        assert_eq!(substitute(&found, "ann", 9), None);
        assert_eq!(substitute(&found, "ann", 10).as_deref(), Some("carl"));
        assert_eq!(substitute(&found, "ann", 15).as_deref(), Some("bob"));
        assert_eq!(substitute(&found, "ann", 20), None);
    }

    #[test]
    fn f_18_a_circle_of_substitutes_leaves_the_work_where_it_is() {
        let found = directory(&[("ann", away("bob", 0, 9)), ("bob", away("ann", 0, 9))], &[]);
        assert_eq!(substitute(&found, "ann", 1), None);
        let gone = Person { disabled: true, ..Person::default() };
        let found = directory(&[("ann", away("bob", 0, 9)), ("bob", gone)], &[]);
        assert_eq!(substitute(&found, "ann", 1), None);
    }

    #[test]
    fn f_18_a_rule_for_some_definitions_is_for_those_only() {
        let mut person = away("bob", 0, 9);
        person.absences[0].definitions = vec!["leave".to_owned()];
        let found = directory(&[("ann", person)], &[]);
        assert_eq!(substitute(&found, "ann", 1), None);
        let found = found.substitute_of("ann", "leave", Millis(1));
        assert_eq!(found, Some(Substitute { user: "bob".to_owned(), keeps_access: false }));
    }
}
