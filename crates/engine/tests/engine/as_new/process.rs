//! Random processes that compute, copy and guard an amount and a quantity before they pay.

use std::collections::BTreeMap;

use crate::computed_values::computes;

/// Numbers that choose. When they are used up, each choice is the first.
pub(super) struct Picks<'p>(pub(super) std::slice::Iter<'p, u16>);

impl Picks<'_> {
    pub(super) fn below(&mut self, count: usize) -> usize {
        self.0.next().map_or(0, |it| usize::from(*it) % count)
    }

    pub(super) fn one<T: Clone>(&mut self, all: &[T]) -> T {
        all[self.below(all.len())].clone()
    }
}

/// The values of variables. One that could not be computed is missing.
pub(super) type Numbers = BTreeMap<String, f64>;

#[derive(Clone)]
pub(super) enum Formula {
    Copy(String),
    Fee(String),
    Times(String, String),
    Per(String, String),
}

impl Formula {
    fn text(&self) -> String {
        match self {
            Self::Copy(a) => a.clone(),
            Self::Fee(a) => format!("{a} + 50"),
            Self::Times(a, b) => format!("{a} * {b}"),
            Self::Per(a, b) => format!("{a} / {b}"),
        }
    }

    pub(super) fn value(&self, of: &Numbers) -> Option<f64> {
        let value = match self {
            Self::Copy(a) => *of.get(a)?,
            Self::Fee(a) => of.get(a)? + 50.0,
            Self::Times(a, b) => of.get(a)? * of.get(b)?,
            Self::Per(a, b) => of.get(a)? / of.get(b)?,
        };
        value.is_finite().then_some(value)
    }
}

/// A variable, and how it is made.
pub(super) type Making = (String, Formula);

/// A task of the person with its id, and maybe of a second one.
#[derive(Clone, Default)]
pub(super) struct Task {
    pub(super) id: String,
    pub(super) guard: Option<String>,
    pub(super) is_for_two: bool,
    /// `autoSkip` leaves it out unless what it guards is above [`LIMIT`].
    may_be_skipped: bool,
    is_behind_threshold: bool,
    pub(super) input: Option<Making>,
    pub(super) output: Option<Making>,
    /// The names under which the amount and the quantity can be changed here.
    pub(super) sources: [String; 2],
    /// A reject leads through a task of the initiator to this step.
    pub(super) rework: Option<String>,
}

impl Task {
    pub(super) fn people(&self) -> Vec<String> {
        let second = self.is_for_two.then(|| format!("{}b", self.id));
        [self.id.clone()].into_iter().chain(second).collect()
    }

    /// One number for what it guards.
    pub(super) fn guarded(&self, values: &Numbers) -> Option<f64> {
        match self.guard.as_deref()? {
            "*" => Some(values.get("amount")? + values.get("qty")? / 100.0),
            name => values.get(name).copied(),
        }
    }
}

pub(super) enum Step {
    Task(Task),
    Script(String, Making),
    /// A gateway chooses the first script if the variable is above [`LIMIT`].
    Either(String, String, [Making; 2]),
    /// Its worker answers with a rate of 2, in the variable with its id.
    Job(String),
    /// It may get the amount by an input mapping.
    Pay(Option<Making>),
    /// These steps are taken only if the variable is above [`LIMIT`].
    Above(String, String, Vec<Step>),
    Fork(String, [Vec<Step>; 2]),
    /// It may work on a copy of the amount, which it maps back.
    Sub(String, Option<Making>, Vec<Step>),
    Call(String, Option<Making>, Vec<Step>),
    /// A sub-process with two runs, one after the other.
    Twice(String, Vec<Step>),
}

const LIMIT: f64 = 1_000.0;

/// The variables at a place.
#[derive(Clone, Default)]
struct Names {
    sources: [String; 2],
    results: Vec<String>,
    rates: Vec<String>,
    /// True if nothing follows the steps here.
    is_last: bool,
    /// Behind a threshold, only its variable is guarded. Others alone would not reopen it.
    threshold: Option<String>,
}

impl Names {
    fn any(&self, picks: &mut Picks<'_>) -> String {
        let all = self.results.iter().rev().chain(&self.sources[..1]);
        picks.one(&Vec::from_iter(all)).clone()
    }

    fn formula(&self, picks: &mut Picks<'_>) -> Formula {
        let factors = Vec::from_iter(self.sources[1..].iter().chain(&self.rates));
        let (a, b) = (self.any(picks), picks.one(&factors).clone());
        match picks.below(4) {
            0 => Formula::Times(a, b),
            1 => Formula::Fee(a),
            2 => Formula::Per(a, b),
            _ => Formula::Copy(a),
        }
    }
}

#[derive(Default)]
pub(super) struct Process {
    pub(super) steps: Vec<Step>,
    pub(super) tasks: Vec<Task>,
    /// The name under which the payment gets the amount.
    pub(super) paid: Option<String>,
    ids: u32,
    has_call: bool,
}

impl Process {
    pub(super) fn of(picks: &mut Picks<'_>) -> Self {
        let (mut process, sources) = (Self::default(), ["amount", "qty"].map(String::from));
        let mut names = Names { sources, is_last: true, ..Names::default() };
        process.steps = process.steps(picks, &mut names, 0);
        process
    }

    fn id(&mut self, kind: &str) -> String {
        self.ids += 1;
        format!("{kind}{}", self.ids)
    }

    fn steps(&mut self, picks: &mut Picks<'_>, names: &mut Names, depth: usize) -> Vec<Step> {
        let (mut steps, is_last) = (Vec::<Step>::new(), names.is_last);
        for left in (0..=picks.below([6, 3, 2][depth])).rev() {
            names.is_last = is_last && left == 0;
            let mut step = self.step(picks, names, depth);
            if let Step::Task(task) = &mut step {
                let earlier = Vec::from_iter(steps.iter().map(Step::id).chain([task.id.as_str()]));
                task.rework = (picks.below(6) == 5).then(|| picks.one(&earlier).to_owned());
                self.tasks.push(task.clone());
            }
            steps.push(step);
        }
        if is_last && self.paid.is_none() {
            self.paid = Some(names.sources[0].clone());
            let copy = (names.sources[0].clone(), Formula::Copy(names.sources[0].clone()));
            steps.push(Step::Pay(picks.one(&[None, Some(copy)])));
        }
        steps
    }

    fn step(&mut self, picks: &mut Picks<'_>, names: &mut Names, depth: usize) -> Step {
        let mut inner = Names { is_last: false, ..names.clone() };
        match picks.below(if depth < 2 { 17 } else { 11 }) {
            6 => {
                let (name, result) = (names.any(picks), self.id("r"));
                let both = [(); 2].map(|()| (result.clone(), names.formula(picks)));
                names.results.push(result);
                Step::Either(self.id("x"), name, both)
            }
            7..=9 => {
                let making = (self.id("r"), names.formula(picks));
                names.results.push(making.0.clone());
                Step::Script(self.id("k"), making)
            }
            10 => {
                let id = self.id("j");
                names.rates.push(id.clone());
                Step::Job(id)
            }
            11 | 12 if names.threshold.is_none() => {
                let name = inner.threshold.insert(names.any(picks)).clone();
                Step::Above(self.id("x"), name, self.steps(picks, &mut inner, depth + 1))
            }
            13 => {
                names.is_last = false;
                let left = self.steps(picks, &mut inner, depth + 1);
                let right = self.steps(picks, names, depth + 1);
                inner.results.retain(|it| !names.results.contains(it));
                names.results.extend(inner.results);
                Step::Fork(self.id("and"), [left, right])
            }
            16 => Step::Twice(self.id("p"), self.steps(picks, &mut inner, depth + 1)),
            kind @ (14 | 15) => {
                let copy = [None, Some(self.id("sum")), Some(names.sources[0].clone())];
                let copy = picks.one(&copy).filter(|_| names.threshold.is_none());
                let copy = copy.map(|it| {
                    let source = std::mem::replace(&mut inner.sources[0], it.clone());
                    (it, Formula::Copy(source))
                });
                inner.is_last = names.is_last && picks.below(2) == 1;
                let is_call = kind == 15 && !std::mem::replace(&mut self.has_call, true);
                let steps = self.steps(picks, &mut inner, depth + 1);
                if !is_call || copy.is_none() {
                    names.results = inner.results;
                }
                (if is_call { Step::Call } else { Step::Sub })(self.id("p"), copy, steps)
            }
            _ => Step::Task(self.task(picks, names)),
        }
    }

    fn task(&mut self, picks: &mut Picks<'_>, names: &mut Names) -> Task {
        let mut task = Task { id: self.id("t"), sources: names.sources.clone(), ..Task::default() };
        let mut guard = names.any(picks);
        match picks.below(8) {
            5 => guard.clone_from(&task.input.insert((self.id("l"), names.formula(picks))).0),
            6 => {
                task.output = Some((self.id("r"), names.formula(picks)));
                names.results.extend(task.output.iter().map(|it| it.0.clone()));
                guard = names.any(picks);
            }
            7 if names.threshold.is_none() => {
                let copy = picks.one(&[self.id("l"), names.sources[0].clone()]);
                let source = std::mem::replace(&mut task.sources[0], copy.clone());
                task.input = Some((copy.clone(), Formula::Copy(source.clone())));
                task.output = Some((source, Formula::Copy(copy.clone())));
                guard = picks.one(&[copy, guard]);
            }
            4 if names.sources[0] == "amount" => "*".clone_into(&mut guard),
            3 => task.may_be_skipped = true,
            _ => {}
        }
        task.is_behind_threshold = names.threshold.is_some();
        task.is_for_two = task.output.is_none() && picks.below(4) == 3;
        task.guard = (picks.below(2) == 1).then(|| names.threshold.clone().unwrap_or(guard));
        task
    }

    /// The process and the one that it calls, in the notation of the tests.
    pub(super) fn files(&self) -> [String; 2] {
        let mut called = "start cs -> ce\nend ce".to_owned();
        let own = write(&self.steps, "e", &mut called);
        [format!("start s -> {}\n{own}end e", self.steps[0].id()), called]
    }

    /// What each guard would approve if a new request had these values, and nobody changed them.
    pub(super) fn shown(&self, mut values: Numbers) -> BTreeMap<String, Option<f64>> {
        let mut found = BTreeMap::new();
        run(&self.steps, &mut values, &mut found);
        found
    }
}

impl Step {
    fn id(&self) -> &str {
        match self {
            Self::Task(Task { id, .. })
            | Self::Script(id, _)
            | Self::Either(id, ..)
            | Self::Job(id)
            | Self::Above(id, ..)
            | Self::Fork(id, _)
            | Self::Twice(id, _)
            | Self::Sub(id, ..)
            | Self::Call(id, ..) => id,
            Self::Pay(_) => "pay",
        }
    }
}

pub(super) fn make<'m>(values: &mut Numbers, all: impl IntoIterator<Item = &'m Making>) {
    for (name, formula) in all {
        match formula.value(values) {
            Some(value) => values.insert(name.clone(), value),
            None => values.remove(name),
        };
    }
}

fn is_above(values: &Numbers, name: &str) -> bool {
    values.get(name).is_some_and(|it| *it > LIMIT)
}

fn run(steps: &[Step], values: &mut Numbers, found: &mut BTreeMap<String, Option<f64>>) {
    for step in steps {
        match step {
            Step::Task(task) => {
                make(values, task.input.iter().chain(&task.output));
                let is_met = |it: &String| !task.may_be_skipped || is_above(values, it);
                if task.guard.as_ref().map_or(!task.is_behind_threshold, is_met) {
                    found.extend(task.people().into_iter().map(|it| (it, task.guarded(values))));
                }
            }
            Step::Script(_, making) => make(values, [making]),
            Step::Either(_, name, both) => {
                make(values, [&both[usize::from(!is_above(values, name))]]);
            }
            Step::Above(_, name, steps) if is_above(values, name) => run(steps, values, found),
            Step::Job(id) => _ = values.insert(id.clone(), 2.0),
            Step::Above(..) | Step::Pay(_) => {}
            Step::Twice(_, steps) => run(steps, values, found),
            Step::Fork(_, both) => both.iter().for_each(|it| run(it, values, found)),
            Step::Sub(_, copy, steps) | Step::Call(_, copy, steps) => {
                make(values, copy);
                run(steps, values, found);
            }
        }
    }
}

fn mappings(input: Option<&Making>, outputs: &[Making]) -> String {
    let one = |kind, (name, of): &Making| {
        format!("<zeebe:{kind} source=\"= {}\" target=\"{name}\"/>", of.text())
    };
    let outputs = outputs.iter().map(|it| one("output", it));
    let all: String = input.map(|it| one("input", it)).into_iter().chain(outputs).collect();
    if all.is_empty() { all } else { format!("<zeebe:ioMapping>{all}</zeebe:ioMapping>") }
}

/// A call with mappings hands back nothing else, so it maps the quantity too.
fn there_and_back(copy: Option<&Making>, is_call: bool) -> String {
    let Some((name, of)) = copy else { return String::new() };
    let back = [(of.text(), name.as_str()), ("qty".to_owned(), "qty")];
    let back = back.map(|(to, from)| (to, Formula::Copy(from.to_owned())));
    mappings(copy, &back[..=usize::from(is_call)])
}

fn write_script(id: &str, (name, of): &Making, next: &str) -> String {
    format!("{}\nflow {id} -> {next}\n", computes(id, name, &of.text()))
}

fn write_task(task: &Task, next: &str) -> String {
    let id = &task.id;
    let guard = task.guard.as_ref().map(|it| format!(" guarded=\"{it}\"")).unwrap_or_default();
    let skip = task.guard.as_ref().filter(|_| task.may_be_skipped);
    let skip = skip.map(|it| format!(" autoSkip=\"= {it} &lt;= {LIMIT}\"")).unwrap_or_default();
    let skip = skip + if task.rework.is_none() { " onReject=\"initiator\"" } else { "" };
    let (maps, people) =
        (mappings(task.input.as_ref(), task.output.as_slice()), task.people().join(","));
    let lines = task.rework.as_ref().map_or(next.to_owned(), |to| {
        format!(
            "x{id}\nxor x{id} -> fix{id} [= decision = \"reject\"], {next} default\n\
             user fix{id} who=ines -> {to}"
        )
    });
    format!(
        "<userTask id=\"{id}\"><extensionElements><quorate:approval mode=\"all\"{guard}{skip}>\
         <quorate:participant users=\"{people}\"/></quorate:approval>\
         <quorate:return outOfParallel=\"true\"/>{maps}</extensionElements></userTask>\n\
         flow {id} -> {lines}\n"
    )
}

fn write_sub([id, head, next]: [&str; 3], steps: &[Step], called: &mut String) -> String {
    let (first, inside) = (steps[0].id(), write(steps, &format!("e{id}"), called));
    format!("sub {id} -> {next} {{\n{head}\nstart s{id} -> {first}\n{inside}end e{id}\n}}\n")
}

fn write(steps: &[Step], behind: &str, called: &mut String) -> String {
    let mut out = String::new();
    for (at, step) in steps.iter().enumerate() {
        let next = steps.get(at + 1).map_or(behind, Step::id);
        out += &match step {
            Step::Task(task) => write_task(task, next),
            Step::Script(id, making) => write_script(id, making, next),
            Step::Either(id, name, [high, low]) => {
                format!(
                    "xor {id} -> hi{id} [= {name} > {LIMIT}], lo{id} default\nxor m{id} -> {next}\n"
                ) + &write_script(&format!("hi{id}"), high, &format!("m{id}"))
                    + &write_script(&format!("lo{id}"), low, &format!("m{id}"))
            }
            Step::Job(id) => format!("job {id} -> {next}\n"),
            Step::Pay(copy) => format!(
                "<serviceTask id=\"pay\" quorate:jobType=\"pay\" quorate:pays=\"true\"><extensionElements>{}\
                 </extensionElements></serviceTask>\nflow pay -> {next}\n",
                mappings(copy.as_ref(), &[])
            ),
            Step::Above(id, name, steps) => {
                let (first, inside) = (steps[0].id(), write(steps, &format!("m{id}"), called));
                // The lines are those of a gateway, or of a task.
                let head = if steps.len() == 2 {
                    format!("user {id} who=ines")
                } else {
                    format!("xor {id}")
                };
                format!(
                    "{head} -> {first} [= {name} > {LIMIT}], m{id} default\n{inside}xor m{id} -> {next}\n"
                )
            }
            Step::Fork(id, both) => {
                let [left, right] = both.each_ref().map(|it| {
                    let merge = format!("m{}", it[0].id()) + "b";
                    write(it, &merge, called) + &format!("xor {merge} -> m{id}\n")
                });
                let [one, other] = both.each_ref().map(|it| it[0].id());
                format!(
                    "xor {id} -> a{id}\nand a{id} -> {one}, {other}\n{left}{right}and m{id} -> {next}\n"
                )
            }
            Step::Sub(id, copy, steps) => {
                let maps = there_and_back(copy.as_ref(), false);
                let head = format!("<extensionElements>{maps}</extensionElements>");
                write_sub([id, &head, next], steps, called)
            }
            Step::Twice(id, steps) => {
                let head = "<multiInstanceLoopCharacteristics isSequential=\"true\">\
                            <loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics>";
                write_sub([id, head, next], steps, called)
            }
            Step::Call(id, copy, steps) => {
                let inside = write(steps, "ce", &mut String::new());
                *called = format!("start cs -> {}\n{inside}end ce", steps[0].id());
                format!(
                    "<callActivity id=\"{id}\"><extensionElements><zeebe:calledElement processId=\"child\" \
                     propagateAllChildVariables=\"true\"/>{}</extensionElements></callActivity>\n\
                     flow {id} -> {next}\n",
                    there_and_back(copy.as_ref(), true)
                )
            }
        };
    }
    out
}
