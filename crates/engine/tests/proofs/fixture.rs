//! The processes and the company that the prover is tried on. Its tests and its benchmark share them.
#![allow(clippy::disallowed_methods, reason = "the templates are read from their files")]

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::sync::Arc;

use engine::prove::{ProofBounds, ProofReport, Prover};
use engine::{
    Absence, DefinitionRef, DeployedDecision, Directory, Library, Limits, Millis, Model, Person,
    Pick,
};
use serde_json::Value as Json;

/// 2026-01-31T10:00:00Z.
pub(crate) const NOW: Millis = Millis(1_769_853_600_000);

/// A process with the files that it uses, in a company.
pub(crate) struct Firm {
    /// The first is the one that is proven.
    pub(crate) models: Vec<Arc<Model>>,
    decisions: BTreeMap<String, DeployedDecision>,
    pub(crate) directory: Arc<Directory>,
    pub(crate) limits: Limits,
}

impl Firm {
    pub(crate) fn of(files: &[String], directory: &Arc<Directory>) -> Self {
        let (mut models, mut decisions, limits) = (Vec::new(), BTreeMap::new(), Limits::default());
        for file in files {
            if file.contains("<decision ") {
                let read = dmn::import(file.as_bytes(), &dmn::Limits::default());
                let model = Arc::new(read.expect("the table is valid").model);
                let deployed = || DeployedDecision { version: 1, model: model.clone() };
                decisions.extend(model.offers().iter().map(|it| (it.id.to_string(), deployed())));
                continue;
            }
            let read = bpmn::import(file.as_bytes(), &bpmn::Limits::default());
            for it in read.expect("the process is valid").definitions {
                models.push(Arc::new(Model::new(it, &limits).expect("its expressions are valid")));
            }
        }
        Self { models, decisions, directory: directory.clone(), limits }
    }

    pub(crate) fn process(&self) -> (&Model, DefinitionRef) {
        let model = &*self.models[0];
        (model, DefinitionRef { key: model.definition().key.as_str().into(), version: 1 })
    }

    pub(crate) fn prover(&self, bounds: ProofBounds) -> Prover<'_> {
        Prover::new(self.process(), self, NOW, &self.limits, bounds)
    }

    pub(crate) fn prove(&self) -> ProofReport {
        let mut prover = self.prover(ProofBounds::default());
        while !prover.advance(1_000) {}
        prover.report(None)
    }
}

impl Library for Firm {
    fn definition(&self, key: &str, _: &Pick) -> Option<u32> {
        self.models.iter().any(|it| it.definition().key == key).then_some(1)
    }

    fn decision(&self, id: &str, _: &Pick) -> Option<DeployedDecision> {
        self.decisions.get(id).cloned()
    }

    fn model(&self, definition: &DefinitionRef) -> Option<Arc<Model>> {
        self.models.iter().find(|it| *it.definition().key == *definition.key).cloned()
    }

    fn directory(&self) -> Arc<Directory> {
        self.directory.clone()
    }
}

/// The templates with rules that hold, and changes of them that break one.
pub(crate) fn changes() -> Json {
    let path =
        concat!(env!("CARGO_MANIFEST_DIR"), "/../../crates/engine/tests/proofs/changes.json");
    serde_json::from_slice(&std::fs::read(path).expect("it is there")).expect("it is JSON")
}

pub(crate) fn text(json: &Json) -> &str {
    json.as_str().expect("it is a text")
}

pub(crate) fn list(json: &Json) -> &[Json] {
    json.as_array().map_or(&[], Vec::as_slice)
}

/// The files of a template in English, with its rules. If `is_prepared`, they hold.
pub(crate) fn template(template: &Json, is_prepared: bool) -> Vec<String> {
    let read = |name: &Json| {
        let folder = concat!(env!("CARGO_MANIFEST_DIR"), "/../../console/src/designer/templates");
        let file = std::fs::read_to_string(format!("{folder}/{}", text(name)));
        let file = file.expect("the template is there");
        let english = |part: &str| match part.split_once('»') {
            Some((both, rest)) => format!("{}{rest}", both.split('|').next().unwrap_or_default()),
            None => part.to_owned(),
        };
        file.split('«').map(english).collect()
    };
    let mut files: Vec<String> = list(&template["files"]).iter().map(read).collect();
    for pair in list(&template["prepare"]).iter().filter(|_| is_prepared) {
        files[0] = files[0].replace(text(&pair[0]), text(&pair[1]));
    }
    let with_rules = format!("{}<form:fields>", text(&template["rules"]));
    files[0] = files[0].replacen("<form:fields>", &with_rules, 1);
    files
}

/// The people of `directory.json`, and so many more. Each of these has a leader, who leads eight. One in
/// ten is in a group that approves, and one in fifty is away.
pub(crate) fn company(more: usize) -> Arc<Directory> {
    const GROUPS: [&str; 5] = ["law", "finance", "personnel", "seal-keepers", "quality"];
    let away = |substitute: String| Absence {
        substitute,
        from: Millis(0),
        until: Millis(2 * NOW.0),
        definitions: Vec::new(),
        keeps_access: false,
    };
    let file: Json = serde_json::from_str(include_str!("directory.json")).expect("it is JSON");
    let texts = |json: &Json| list(json).iter().map(|it| text(it).to_owned()).collect();
    let listed = list(&file["people"]).iter().map(|it| {
        let person = Person {
            leader: it["leader"].as_str().map(str::to_owned),
            groups: texts(&it["groups"]),
            roles: texts(&it["roles"]),
            disabled: it["disabled"] == true,
            absences: list(&it["absences"])
                .iter()
                .map(|it| away(text(&it["substitute"]).to_owned()))
                .collect(),
            ..Person::default()
        };
        (text(&it["id"]).to_owned(), person)
    });
    let id = |number: usize| format!("staff-{number}");
    let staff = (1..=more).map(|number| {
        let person = Person {
            leader: Some(if number < 8 { "hugo".to_owned() } else { id(number / 8) }),
            groups: GROUPS.get(number % 47).map(|it| (*it).to_owned()).into_iter().collect(),
            absences: Vec::from_iter((number % 53 == 20).then(|| away(id(number - 1)))),
            ..Person::default()
        };
        (id(number), person)
    });
    Arc::new(Directory { people: listed.chain(staff).collect(), ..Directory::default() })
}

/// Draws a process as the designer does: a row of cards, some of which hold further rows.
#[derive(Default)]
pub(crate) struct Cards {
    xml: String,
    nodes: usize,
    pub(crate) steps: usize,
}

/// The first and the last node of a part of a process.
pub(crate) type Part = (String, String);

impl Cards {
    /// Adds an element with these attributes and children.
    pub(crate) fn node(&mut self, tag: &str, attributes: &str, inner: &str) -> Part {
        self.nodes += 1;
        self.steps += usize::from(tag.ends_with("ask"));
        let id = format!("n{}", self.nodes);
        let _ = write!(
            self.xml,
            r#"<{tag} id="{id}" {attributes}><extensionElements>{inner}</extensionElements></{tag}>"#
        );
        (id.clone(), id)
    }

    /// An approval as the templates have it.
    pub(crate) fn ask(&mut self, who: &str, how: &str, attributes: &str) -> Part {
        let inner = format!(
            r#"<quorate:approval onReject="finish" guarded="*" onSelf="superior" onEmpty="admins" {how}><quorate:participant {who}/></quorate:approval>
            <quorate:return to="initiator" outOfParallel="true" siblings="cancel"/>
            <quorate:deadline after="P2D" action="remind"/><quorate:field name="*" access="read"/>"#
        );
        self.node("userTask", attributes, &inner)
    }

    pub(crate) fn group(&mut self, group: &str) -> Part {
        self.ask(&format!(r#"groups="{group}" asOne="true""#), "", "")
    }

    fn line(&mut self, from: &str, to: &str, condition: &str) {
        let inner = match condition.replace('<', "&lt;") {
            none if none.is_empty() => none,
            some => format!("<conditionExpression>= {some}</conditionExpression>"),
        };
        let _ = write!(
            self.xml,
            r#"<sequenceFlow id="{from}-{to}" sourceRef="{from}" targetRef="{to}">{inner}</sequenceFlow>"#
        );
    }

    pub(crate) fn row(&mut self, parts: &[Part]) -> Part {
        parts.windows(2).for_each(|it| self.line(&it[0].1, &it[1].0, ""));
        (parts[0].0.clone(), parts[parts.len() - 1].1.clone())
    }

    /// Branches that are taken side by side. If they have conditions, the first that holds is, or none.
    pub(crate) fn branches(&mut self, branches: &[(&str, Part)]) -> Part {
        let is_choice = !branches[0].0.is_empty();
        let tag = if is_choice { "exclusiveGateway" } else { "parallelGateway" };
        let default = format!(r#"default="n{}-n{}""#, self.nodes + 1, self.nodes + 2);
        let (fork, _) = self.node(tag, if is_choice { &default } else { "" }, "");
        let (join, _) = self.node(tag, "", "");
        for (condition, (first, last)) in branches {
            self.line(&fork, first, condition);
            self.line(last, &join, "");
        }
        if is_choice {
            self.line(&fork, &join, "");
        }
        (fork, join)
    }

    /// The file of a row of parts. `head` has its rules and its form.
    pub(crate) fn file(mut self, head: &str, parts: &[Part]) -> String {
        let ends = ["startEvent", "endEvent"].map(|it| self.node(it, "", ""));
        self.row(&[&ends[..1], parts, &ends[1..]].concat());
        format!(
            r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:quorate="https://quorate.dev/bpmn"
            xmlns:form="https://quorate.dev/form" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0" targetNamespace="https://example.com">
            <process id="drawn" isExecutable="true"><extensionElements>{head}</extensionElements>{}</process></definitions>"#,
            self.xml
        )
    }
}

const PROCUREMENT: &str = r#"
    <quorate:rule id="cfo" kind="approval" when="= amount &gt; 50000" roles="CFO"/>
    <quorate:rule id="law" kind="approval_before_payment" groups="law"/>
    <quorate:rule id="two" kind="different_people" count="2"/>
    <form:fields>
      <form:field name="amount" type="money" currency="EUR" required="true" check="= amount &gt; 0"/>
      <form:field name="kind" type="choice" required="true">
        <form:option value="goods"/><form:option value="services"/><form:option value="software"/><form:option value="building"/>
      </form:field>
      <form:field name="months" type="number" required="true" check="= months &gt; 0"/>
      <form:field name="new_supplier" type="yesno" default="false"/>
      <form:field name="abroad" type="yesno" default="false"/>
      <form:field name="personal_data" type="yesno" default="false"/>
      <form:field name="prepaid" type="yesno" default="false"/>
    </form:fields>"#;

/// A procurement of 40 cards, with thirteen conditions on seven fields, two parallel blocks, two votes and
/// three rules.
pub(crate) fn procurement() -> String {
    let mut it = Cards::default();
    let chain = |it: &mut Cards, groups: &str| {
        let parts = Vec::from_iter(groups.split(' ').map(|group| it.group(group)));
        it.row(&parts)
    };
    let when = |it: &mut Cards, branches: &[(&str, &str)]| {
        let parts = Vec::from_iter(
            branches.iter().map(|(condition, groups)| (*condition, chain(it, groups))),
        );
        it.branches(&parts)
    };
    let fixed = r#"transferable="false""#;
    let senior = it.ask(r#"leader="2""#, r#"dedupe="all""#, "");
    let law = [it.ask(r#"groups="law" asOne="true""#, fixed, ""), it.group("quality")];
    let checks =
        [("", it.row(&law)), ("", chain(&mut it, "finance finance")), ("", it.group("personnel"))];
    let heads = it.ask(r#"groups="heads""#, r#"mode="vote" passAt="66%""#, "");
    let chief = it.ask(r#"groups="directors" asOne="true""#, fixed, "");
    let board = it.ask(r#"groups="board""#, r#"mode="all""#, "");
    let kinds = [
        (r#"kind = "goods""#, "quality finance"),
        (r#"kind = "services""#, "personnel law"),
        (r#"kind = "software""#, "quality law"),
        (r#"kind = "building""#, "quality law finance"),
    ];
    let parts = [
        it.ask(r#"leader="1""#, "", ""),
        it.branches(&[("amount > 1000", senior)]),
        when(&mut it, &kinds),
        when(&mut it, &[("new_supplier", "quality finance law")]),
        it.branches(&checks),
        when(&mut it, &[("abroad", "law finance")]),
        when(&mut it, &[("personal_data", "law personnel")]),
        when(&mut it, &[("months > 12", "finance law")]),
        it.branches(&[("amount > 10000", heads)]),
        it.branches(&[("amount > 50000", chief)]),
        it.branches(&[("amount > 500000", board)]),
        when(&mut it, &[("prepaid", "finance finance")]),
        when(&mut it, &[("", "seal-keepers"), ("", "time-keeping")]),
        it.node("serviceTask", "", r#"<zeebe:taskDefinition type="order"/>"#),
        chain(&mut it, "quality finance"),
        it.ask(r#"groups="finance" asOne="true""#, "", r#"quorate:pays="true""#),
        it.node("serviceTask", "", r#"<zeebe:taskDefinition type="book"/>"#),
        it.node("task", "", r#"<quorate:copy groups="archive" when="passed"/>"#),
        it.group("seal-keepers"),
        it.group("time-keeping"),
    ];
    assert_eq!(it.steps, 40);
    it.file(PROCUREMENT, &parts)
}
