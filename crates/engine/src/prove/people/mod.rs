//! The people with whom requests are tried: those of today's directory, sorted into kinds.
//!
//! Two people are of one kind if neither the file nor a rule can tell them apart. So the number of kinds
//! follows from the file, and hardly from the size of the company.

mod seats;
mod initiators;
mod company;
mod absences;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;
use std::sync::Arc;

use bpmn::{ElementKind, RequestRule, RuleKind, Text};
use expr::Value;

pub(super) use self::absences::other_days;
pub(super) use self::company::{Company, Look};
use self::initiators::{BELOW, CHAIN, Circle, HERSELF, REPLACED, STAND_IN};
use self::seats::{Labels, Seats, Usher};
use super::bits::{Axis, Bits};
use super::stage::{Ground, tasks};
use crate::command::DefinitionRef;
use crate::directory::{Belonging, Directory, Person};
use crate::library::Pick;
use crate::{is_admin_group, is_same_name};

/// How a pick begins. Its number follows.
const PICK: char = '\0';
/// The people of a directory that has none.
const STRANGERS: [&str; 4] = ["initiator", "somebody-1", "somebody-2", "somebody-3"];
/// Those who decide for the administrators, if the directory has no person of that name.
pub(super) const ADMINISTRATORS: [&str; 3] = ["admin", "administrator", "administrator-2"];
/// Most people of one kind who are kept at hand. A request needs no more who have no part in it yet.
const POOL_MAX: usize = 48;

/// People of one kind each.
type Pools = Rc<[Vec<String>]>;

/// All that a file and its rules can see of a person.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Profile {
    /// The number of their [`Marks`].
    marks: usize,
    /// The same without their roles. It is all that shows of an initiator who never decides.
    marks_aside: usize,
    /// The number of the roles of their nearest leaders, if a deadline escalates.
    above: usize,
    /// True if they are there, and neither they nor those leaders help to meet a rule.
    is_plain: bool,
    /// The number of their marks and leaders together with the labels of tasks that remember.
    kind: usize,
    labels: Bits,
    /// The labels of those whose work comes to them: by an absence, or by an escalation.
    through: Bits,
    /// The labels of their stand-in.
    handed_to: Bits,
    /// Their title if the file names it, and whether the directory has them and their department.
    standing: (Option<String>, bool, bool),
}

/// What makes one approver another than the next, wherever they are asked.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Marks {
    has_left: bool,
    /// The rules whose people they are among.
    roles: Bits,
    /// Their id, if a condition compares the initiator with it.
    name: Option<String>,
    /// The roles of their stand-in today, and whether they keep access.
    stand_in: Option<(Bits, bool)>,
    /// The rules that they meet for those whose stand-in they are today.
    stands_in: Bits,
}

/// Somebody who may be chosen in a field.
enum Picked {
    OfKind(usize),
    /// The person at this place around the initiator.
    Around(u16),
    Named(String),
}

#[derive(Default)]
pub(super) struct Cast {
    directory: Arc<Directory>,
    /// By the place of their task.
    seats: BTreeMap<usize, Seats>,
    /// The most different people that a rule asks for.
    count_max: usize,
    /// True if some task lets the initiator decide.
    asks_initiator: bool,
    /// True if a rule says that she must not.
    bars_initiator: bool,
    /// The people with whom a condition compares the initiator.
    told_apart: BTreeSet<String>,
    /// The first is that of people whom nothing names.
    profiles: Vec<Profile>,
    profile_of: BTreeMap<String, usize>,
    /// Who gets the work of each person who is away today.
    stand_ins: BTreeMap<String, String>,
    pools: Pools,
    groups: RefCell<BTreeMap<Vec<String>, Pools>>,
    picked: Vec<Picked>,
    /// One initiator of each kind, the commonest first.
    circles: Vec<Circle>,
    pub(super) axis: Axis,
    /// How many people may start.
    pub(super) starters: usize,
    /// One department of each kind.
    pub(super) departments: Vec<String>,
    /// For each rule, the calls in which somebody could meet it.
    pub(super) helping_calls: Vec<Bits>,
}

impl Cast {
    /// `names` may be named by expressions, and the initiator is compared with those `told_apart`.
    pub(super) fn of(
        ground: &Ground<'_>,
        (names, told_apart): (&BTreeSet<String>, &BTreeSet<String>),
        has_departments: bool,
    ) -> Self {
        let (model, directory) = (ground.model, &*ground.directory);
        let departments = departments(ground);
        let names =
            &names.iter().chain(departments.iter().filter(|_| has_departments)).cloned().collect();
        let mut labels = Labels::default();
        let mut usher = Usher { model, directory, names, labels: &mut labels };
        let mut seats: BTreeMap<usize, Seats> =
            tasks(ground.elements()).map(|(at, it)| (at, usher.seats(it))).collect();
        // Whoever pays may not have approved, and may not approve later.
        let duties = ground.rules.iter().filter(|it| it.rule.kind == RuleKind::ApproverDoesNotPay);
        let behind = ground
            .ahead(duties.flat_map(|it| it.payments.iter()).filter(|it| seats.contains_key(it)));
        seats.iter_mut().for_each(|(at, it)| it.remembers |= behind.has(*at));
        let mut cast = Self {
            directory: ground.directory.clone(),
            count_max: ground.rules.iter().map(|it| it.rule.count as usize).max().unwrap_or(0),
            helping_calls: ground.rules.iter().map(|it| helping_calls(ground, &it.rule)).collect(),
            asks_initiator: seats.values().any(|it| !it.spares_initiator),
            bars_initiator: ground.rules.iter().any(|it| it.rule.kind == RuleKind::NotInitiator),
            told_apart: told_apart.clone(),
            seats,
            departments,
            ..Self::default()
        };
        let named = ground
            .rules
            .iter()
            .flat_map(|it| &it.rule.people)
            .chain(told_apart)
            .chain(labels.users());
        let strangers = STRANGERS.into_iter().filter(|_| directory.people.is_empty());
        let ids = strangers.chain(directory.people.keys().chain(named).map(String::as_str));
        let mut known = BTreeSet::new();
        let ids = Vec::from_iter(ids.filter(|it| known.insert(*it)));
        cast.sort(ground, &ids, &labels);
        cast.pools = cast.pooled(ids.iter().copied().filter(|it| directory.is_reachable(it)));
        (cast.circles, cast.axis, cast.starters) = initiators::kinds(ground, &cast, &ids);
        cast.picked =
            (0..cast.pools.len()).map(Picked::OfKind).chain([Picked::Around(HERSELF)]).collect();
        cast.picked.extend(cast.tells_apart().then_some(Picked::Around(CHAIN)));
        let near = [STAND_IN, REPLACED].into_iter().filter(|_| cast.bars_initiator);
        cast.picked.extend(near.map(Picked::Around));
        if cast.seats.values().any(|it| it.follows_a_pick) {
            let kinds = cast.circles.iter().map(|it| Picked::Named(it.initiator().to_owned()));
            cast.picked.extend(kinds.chain([Picked::Around(BELOW)]));
        }
        cast
    }

    /// Gives everybody a profile.
    fn sort(&mut self, ground: &Ground<'_>, ids: &[&str], labels: &Labels) {
        let (directory, nobody) = (&*ground.directory, Person::default());
        let person = |id: &str| directory.people.get(id).unwrap_or(&nobody);
        let roles = |id: &str| roles_of(ground, id, &person(id).roles, &person(id).groups);
        let (escalated, remembered) = (
            self.labels(&|it| it.escalations > 0),
            self.labels(&|it| it.remembers || self.count_max > 0),
        );
        let escalates = self.seats.values().any(|it| it.escalations > 0);
        let above = |id: &str| {
            if escalates { directory.leaders_above(id) } else { Vec::new() }.into_iter().take(2)
        };
        let own = Vec::from_iter(ids.iter().map(|id| labels.of(id, person(id))));
        let stand_ins = Vec::from_iter(
            ids.iter().map(|id| directory.substitute_of(id, &ground.definition.key, ground.now)),
        );
        let mut lent: BTreeMap<&str, Bits> = BTreeMap::new();
        for (id, stand_in) in
            ids.iter().zip(&stand_ins).filter_map(|it| Some((*it.0, it.1.as_ref()?)))
        {
            let lends = |it: &usize| ground.rules[*it].rule.stand_ins;
            lent.entry(&stand_in.user).or_default().add(&roles(id).iter().filter(lends).collect());
            self.stand_ins.insert(id.to_owned(), stand_in.user.clone());
        }
        let mut through: BTreeMap<&str, Bits> = BTreeMap::new();
        for ((id, own), stand_in) in
            ids.iter().zip(&own).zip(&stand_ins).filter(|it| !it.0.1.is_empty())
        {
            stand_in.iter().for_each(|it| through.entry(&it.user).or_default().add(own));
            above(id).for_each(|it| through.entry(it).or_default().add(&own.and(&escalated)));
        }
        let (mut all_marks, mut leaders, mut kinds) = (numbering(), numbering(), numbering());
        let mut profiles = numbering();
        for ((id, own), stand_in) in ids.iter().zip(own).zip(&stand_ins) {
            let aside = Marks {
                has_left: !directory.is_active(id),
                name: self.told_apart.get(*id).cloned(),
                stand_in: stand_in.as_ref().map(|it| (roles(&it.user), it.keeps_access)),
                ..Marks::default()
            };
            let stands_in = lent.remove(*id).unwrap_or_default();
            let marks = Marks { roles: roles(id), stands_in, ..aside.clone() };
            let [marks, marks_aside] = [marks, aside].map(|it| number(&mut all_marks, it));
            let above = Vec::from_iter(above(id).map(roles));
            let is_plain = marks == 0 && above.iter().all(Bits::is_empty);
            let above = number(&mut leaders, above);
            let handed_to = stand_in
                .as_ref()
                .map(|it| labels.of(&it.user, person(&it.user)))
                .unwrap_or_default();
            let kind = (marks, above, own.and(&remembered), handed_to.and(&remembered));
            let profile = Profile {
                marks,
                marks_aside,
                above,
                is_plain,
                kind: number(&mut kinds, kind),
                labels: own,
                through: through.remove(*id).unwrap_or_default(),
                handed_to,
                standing: self.standing(ground, id),
            };
            self.profile_of.insert((*id).to_owned(), number(&mut profiles, profile));
        }
        self.profiles = in_order(profiles);
    }

    /// The numbers of a person's marks and leaders, as far as they can show at this place around the initiator.
    fn marks(&self, id: &str, slot: Option<u16>, escalates: bool) -> (usize, usize) {
        let profile = self.profile(id);
        if slot == Some(HERSELF) && !self.asks_initiator {
            return (profile.marks_aside, 0);
        }
        (profile.marks, if escalates { profile.above } else { 0 })
    }

    /// A title that a task asks for, whether the directory has the person, and whether it has their department.
    fn standing(&self, ground: &Ground<'_>, id: &str) -> (Option<String>, bool, bool) {
        let person = ground.directory.people.get(id);
        let is_asked_for = |title: &String| self.seats.values().any(|it| it.titles.contains(title));
        let title = person.and_then(|it| it.title.clone()).filter(is_asked_for);
        let department = person.and_then(|it| it.department.as_ref());
        let is_placed = department.is_none_or(|it| ground.directory.departments.contains_key(it));
        (title, person.is_some(), is_placed)
    }

    /// The labels of some tasks.
    fn labels(&self, is_meant: &dyn Fn(&Seats) -> bool) -> Bits {
        self.seats.values().filter(|it| is_meant(it)).flat_map(|it| it.labels.iter()).collect()
    }

    /// True if it matters anywhere whether two approvers are one person.
    fn tells_apart(&self) -> bool {
        self.count_max > 0 || self.seats.values().any(|it| it.remembers)
    }

    fn profile(&self, id: &str) -> &Profile {
        &self.profiles[self.profile_of.get(id).copied().unwrap_or(0)]
    }

    /// The first people of each kind. The kind with the most comes first, so a case has ordinary people.
    fn pooled<'n>(&self, ids: impl Iterator<Item = &'n str>) -> Pools {
        let mut all: BTreeMap<usize, Vec<String>> = BTreeMap::new();
        for id in ids {
            let pool = all.entry(self.profile(id).kind).or_default();
            pool.extend((pool.len() < POOL_MAX).then(|| id.to_owned()));
        }
        let mut all = Vec::from_iter(all.into_values());
        all.sort_by_key(|it| std::cmp::Reverse(it.len()));
        all.into()
    }

    /// The same among the members of some groups. No directory makes anybody an administrator.
    fn members(&self, groups: &[String]) -> Pools {
        if let Some(known) = self.groups.borrow().get(groups) {
            return known.clone();
        }
        let listed = groups.iter().filter(|it| !is_admin_group(it));
        let all = listed.flat_map(|group| {
            [Belonging::Group, Belonging::Role].map(|it| self.directory.members(it, group))
        });
        let active: BTreeSet<&str> =
            all.flatten().filter(|it| self.directory.is_active(it)).collect();
        let pools = self.pooled(active.into_iter());
        self.groups.borrow_mut().insert(groups.to_vec(), pools.clone());
        pools
    }

    /// The initiator of a kind.
    pub(super) fn initiator(&self, kind: usize) -> &str {
        self.circles[kind].initiator()
    }

    /// What stands for each kind of person in a field, until the initiator is known.
    pub(super) fn picks(&self) -> impl Iterator<Item = Value> {
        (0..self.picked.len()).map(pick)
    }

    /// For a pick, one of the next picks. Another value stays.
    pub(super) fn pick_after(&self, value: &Value, steps: usize) -> Value {
        number_of_pick(value)
            .map_or_else(|| value.clone(), |it| pick((it + steps) % self.picked.len()))
    }

    /// Somebody of a pool. If it can be, neither they nor their stand-in are near the initiator.
    fn one_of<'p>(&self, pool: &'p [String], circle: &Circle) -> &'p str {
        let is_apart = |id: &&String| {
            [*id].into_iter().chain(self.stand_ins.get(*id)).all(|it| circle.slot_of(it).is_none())
        };
        pool.iter().find(is_apart).unwrap_or(&pool[0])
    }

    /// A value with people in place of its picks, for an initiator of this kind.
    pub(super) fn named(&self, value: &Value, initiator: usize) -> Value {
        let circle = &self.circles[initiator];
        match (value, number_of_pick(value).and_then(|it| self.picked.get(it))) {
            (_, Some(Picked::Named(id))) => id.as_str().into(),
            (_, Some(Picked::Around(slot))) => circle
                .at(*slot)
                .filter(|it| self.directory.is_reachable(it))
                .unwrap_or(circle.initiator())
                .into(),
            (_, Some(Picked::OfKind(kind))) => self.one_of(&self.pools[*kind], circle).into(),
            (Value::List(items), _) => {
                Value::List(Arc::new(items.iter().map(|it| self.named(it, initiator)).collect()))
            }
            (Value::Context(parts), _) => Value::Context(Arc::new(
                parts.iter().map(|(name, it)| (name.clone(), self.named(it, initiator))).collect(),
            )),
            _ => value.clone(),
        }
    }
}

fn pick(number: usize) -> Value {
    format!("{PICK}{number}").as_str().into()
}

fn number_of_pick(value: &Value) -> Option<usize> {
    let Value::String(text) = value else { return None };
    text.strip_prefix(PICK)?.parse().ok()
}

/// Things with their numbers. The default has the first.
fn numbering<T: Default + Ord>() -> BTreeMap<T, usize> {
    BTreeMap::from([(T::default(), 0)])
}

fn in_order<T>(known: BTreeMap<T, usize>) -> Vec<T> {
    let mut all = Vec::from_iter(known);
    all.sort_by_key(|it| it.1);
    all.into_iter().map(|it| it.0).collect()
}

/// The number of something among those seen so far.
fn number<T: Ord>(known: &mut BTreeMap<T, usize>, it: T) -> usize {
    let next = known.len();
    *known.entry(it).or_insert(next)
}

/// The rules whose people somebody is among.
fn roles_of(ground: &Ground<'_>, id: &str, roles: &[String], groups: &[String]) -> Bits {
    let fits = |rule: &RequestRule| {
        rule.roles.iter().any(|it| roles.contains(it))
            || rule.groups.iter().any(|it| groups.contains(it))
            || rule.people.iter().any(|it| is_same_name(it, id))
    };
    ground.rules.iter().enumerate().filter(|it| fits(&it.1.rule)).map(|it| it.0).collect()
}

/// One department for each way in which its leader and its members stand to the rules.
fn departments(ground: &Ground<'_>) -> Vec<String> {
    const MEMBERS_MAX: usize = 3;
    let directory = &*ground.directory;
    let seen = |id: &str| {
        let roles = |id: &str| {
            directory.people.get(id).map(|it| roles_of(ground, id, &it.roles, &it.groups))
        };
        let stand_in = directory.substitute_of(id, &ground.definition.key, ground.now);
        (roles(id), stand_in.map(|it| roles(&it.user)))
    };
    let mut members: BTreeMap<&str, BTreeMap<_, usize>> = BTreeMap::new();
    for (id, person) in directory.people.iter().filter(|it| !it.1.disabled) {
        let Some(department) = &person.department else { continue };
        let count = members.entry(department).or_default().entry(seen(id)).or_default();
        *count = MEMBERS_MAX.min(*count + 1);
    }
    let mut kinds = BTreeSet::new();
    let is_new = |id: &&String| {
        let leader =
            directory.leaders_of_department(id).into_iter().find(|it| directory.is_active(it));
        kinds.insert((leader.map(seen), members.remove(id.as_str())))
    };
    let found = Vec::from_iter(directory.departments.keys().filter(is_new).cloned());
    if found.is_empty() { vec!["department".to_owned()] } else { found }
}

/// The search enters no called process, so it does not see an approval there that meets a rule.
fn helping_calls(ground: &Ground<'_>, rule: &RequestRule) -> Bits {
    let may_help = |called: &Text| {
        let Text::Literal(key) = called else { return Some(true) };
        let version = ground.library.definition(key, &Pick::Latest)?;
        let model = &*ground.library.model(&DefinitionRef { key: key.as_str().into(), version })?;
        let (elements, directory, mut labels) =
            (&model.definition().elements, &*ground.directory, Labels::default());
        let mut usher = Usher { model, directory, names: &BTreeSet::new(), labels: &mut labels };
        let seats = Vec::from_iter(tasks(elements).map(|it| usher.seats(it.1)));
        let is_asked = |(id, person): (&String, &Person)| {
            let roles = roles_of(ground, id, &person.roles, &person.groups);
            roles.iter().any(|it| ground.rules[it].rule == *rule)
                && !labels.of(id, person).is_empty()
        };
        Some(
            elements.iter().any(|it| matches!(it.kind, ElementKind::CallActivity(_)))
                || seats.iter().any(|it| rule.count > 0 || it.is_open || it.levels + it.heads > 0)
                || directory.people.iter().any(is_asked),
        )
    };
    let wants_more = !matches!(rule.kind, RuleKind::NotInitiator | RuleKind::ApproverDoesNotPay);
    let helps = |it: &bpmn::Element| matches!(&it.kind, ElementKind::CallActivity(call) if wants_more && may_help(&call.called) == Some(true));
    ground.elements().iter().enumerate().filter(|it| helps(it.1)).map(|it| it.0).collect()
}
