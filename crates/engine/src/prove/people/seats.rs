//! Whom the file can ask at a task, read from the file alone.

use std::collections::{BTreeMap, BTreeSet};

use bpmn::{DeadlineAction, Dedupe, Mode, OnEmpty, OnReject, OnSelf, Text, UserTask, Who};

use super::super::bits::Bits;
use crate::directory::{Directory, Person};
use crate::model::Model;

/// Most leaders above a person that the engine looks at.
const LEVELS_MAX: usize = 64;

/// What a name of a file means.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Label {
    User,
    Group,
    Role,
    Post,
    Department,
}

/// The names by which a file asks for people, each with a number.
#[derive(Default)]
pub(super) struct Labels(BTreeMap<Label, BTreeMap<String, usize>>, usize);

impl Labels {
    fn add(&mut self, label: Label, name: &str) -> usize {
        let number = *self.0.entry(label).or_default().entry(name.to_owned()).or_insert(self.1);
        self.1 += usize::from(number == self.1);
        number
    }

    pub(super) fn users(&self) -> impl Iterator<Item = &String> {
        self.0.get(&Label::User).into_iter().flat_map(BTreeMap::keys)
    }

    /// Those that fit a person.
    pub(super) fn of(&self, id: &str, person: &Person) -> Bits {
        let id = [id.to_owned()];
        let all = [
            (Label::User, &id[..]),
            (Label::Group, &person.groups),
            (Label::Role, &person.roles),
            (Label::Post, &person.posts),
            (Label::Department, person.department.as_slice()),
        ];
        let known = all.into_iter().filter_map(|(label, names)| Some((self.0.get(&label)?, names)));
        known
            .flat_map(|(known, names)| names.iter().filter_map(|it| known.get(it).copied()))
            .collect()
    }
}

/// Whom a task can ask.
#[derive(Default)]
pub(super) struct Seats {
    pub(super) labels: Bits,
    /// If it asks nothing but groups, of each of which any member decides: these.
    pub(super) teams: Vec<String>,
    /// How many leaders above somebody it can ask.
    pub(super) levels: usize,
    /// How many heads of the initiator's departments.
    pub(super) heads: usize,
    pub(super) titles: Vec<String>,
    /// True if it may ask somebody without a label, such as the initiator.
    pub(super) is_open: bool,
    /// True if it asks the leaders of somebody whom an expression names.
    pub(super) follows_a_pick: bool,
    /// True if the initiator's leader may decide in the initiator's place.
    pub(super) spares_initiator: bool,
    pub(super) is_sequential: bool,
    /// How many of its deadlines give the work to a leader.
    pub(super) escalations: usize,
    /// True if it matters there who has decided before.
    pub(super) remembers: bool,
    /// True if a request may be approved although somebody rejects it here.
    pub(super) forgives: bool,
}

fn teams(task: &UserTask) -> Option<Vec<String>> {
    let mut texts = Vec::from_iter(&task.candidate_groups);
    for it in &task.rules().participants {
        let Who::Groups(groups) = &it.who else { return None };
        texts.extend(it.as_one.then_some(groups)?);
    }
    let mut all = Vec::new();
    for text in texts {
        let Text::Literal(names) = text else { return None };
        all.extend(bpmn::split_names(names).map(str::to_owned));
    }
    (task.assignee.is_none() && task.candidate_users.is_empty()).then_some(all)
}

/// Reads the tasks of a file.
pub(super) struct Usher<'a> {
    pub(super) model: &'a Model,
    pub(super) directory: &'a Directory,
    /// All that an expression of the file may name.
    pub(super) names: &'a BTreeSet<String>,
    pub(super) labels: &'a mut Labels,
}

impl Usher<'_> {
    pub(super) fn seats(&mut self, task: &UserTask) -> Seats {
        let rules = task.rules();
        let mut seats = Seats {
            teams: teams(task).unwrap_or_default(),
            is_open: !task.names_people(),
            spares_initiator: rules.on_self != OnSelf::Approve,
            is_sequential: rules.sequential,
            remembers: rules.dedupe != Dedupe::None,
            forgives: matches!(rules.mode, Mode::Vote { .. })
                || matches!(rules.on_reject, OnReject::Line | OnReject::Unsaid),
            ..Seats::default()
        };
        self.name(&mut seats, &[Label::User], task.assignee.as_slice());
        self.name(&mut seats, &[Label::User], &task.candidate_users);
        self.name(&mut seats, &[Label::Group, Label::Role], &task.candidate_groups);
        rules.participants.iter().for_each(|it| self.participant(&mut seats, &it.who));
        let literal = |names: &[String]| Vec::from_iter(names.iter().cloned().map(Text::Literal));
        for fallback in &rules.on_empty {
            match fallback {
                OnEmpty::Users(users) => self.name(&mut seats, &[Label::User], &literal(users)),
                OnEmpty::Admins => {
                    let groups = literal(&self.model.definition().policies.admins);
                    self.name(&mut seats, &[Label::Group, Label::Role], &groups);
                }
                OnEmpty::Superior => seats.levels = seats.levels.max(1),
                OnEmpty::Pass | OnEmpty::Reject | OnEmpty::Incident => {}
            }
        }
        for deadline in &rules.deadlines {
            seats.escalations += usize::from(deadline.action == DeadlineAction::Escalate);
            if let DeadlineAction::Transfer(to) = &deadline.action {
                self.name(&mut seats, &[Label::User], std::slice::from_ref(to));
            }
        }
        // The rules of another engine put the head of a department in the initiator's place.
        seats.heads = seats.heads.max(2 * usize::from(rules.is_foreign && seats.spares_initiator));
        seats
    }

    fn participant(&mut self, seats: &mut Seats, who: &Who) {
        let levels = |level: u32| LEVELS_MAX.min(level as usize).max(1);
        match who {
            Who::Users(texts) => self.name(seats, &[Label::User], texts),
            Who::Groups(texts) => self.name(seats, &[Label::Group, Label::Role], texts),
            Who::Roles(texts) => self.name(seats, &[Label::Role], texts),
            Who::Posts(texts) => self.name(seats, &[Label::Post], texts),
            Who::Departments(texts) => self.name(seats, &[Label::Department], texts),
            Who::LeadersOfDepartments(texts) => {
                for department in self.meant(seats, texts) {
                    let mut leaders = self.directory.leaders_of_department(&department).into_iter();
                    let leader = leaders.find(|it| self.directory.is_active(it));
                    leader
                        .into_iter()
                        .for_each(|it| _ = seats.labels.insert(self.labels.add(Label::User, it)));
                }
            }
            Who::Leader { of, level } => {
                seats.levels = seats.levels.max(levels(*level));
                self.leaders_of(seats, of.as_ref());
            }
            Who::LeadersUpTo { of, level, title } => {
                seats.levels = seats.levels.max(level.map_or(LEVELS_MAX, levels));
                seats.titles.extend(title.clone());
                self.leaders_of(seats, of.as_ref());
            }
            Who::DepartmentHeads { level, .. } => seats.heads = seats.heads.max(levels(*level)),
            Who::Initiator | Who::Resolver(_) => seats.is_open = true,
            Who::Handler(_) => (seats.is_open, seats.remembers) = (true, true),
        }
    }

    fn leaders_of(&mut self, seats: &mut Seats, of: Option<&Text>) {
        let Some(of) = of else { return };
        seats.follows_a_pick |= matches!(of, Text::Expression(_));
        for person in self.meant(seats, std::slice::from_ref(of)) {
            for leader in self.directory.leaders_above(&person).into_iter().take(seats.levels) {
                seats.labels.insert(self.labels.add(Label::User, leader));
            }
        }
    }

    fn name(&mut self, seats: &mut Seats, labels: &[Label], texts: &[Text]) {
        for name in self.meant(seats, texts) {
            labels.iter().for_each(|it| _ = seats.labels.insert(self.labels.add(*it, &name)));
        }
    }

    fn meant(&self, seats: &mut Seats, texts: &[Text]) -> Vec<String> {
        let mut all = Vec::new();
        for text in texts {
            match text {
                Text::Literal(names) => all.extend(bpmn::split_names(names).map(str::to_owned)),
                Text::Expression(_) => {
                    seats.is_open = true;
                    all.extend(self.names.iter().cloned());
                }
            }
        }
        all
    }
}
