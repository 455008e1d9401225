//! Forms of Camunda: a version of a process is stored with those that it links.

use actors::request::{AnswerBody, Ask, Failure};
use actors::{Options, PartitionHandle};

use crate::world::*;

type File = (&'static str, Vec<u8>);

/// A process whose task links a form with these attributes of Camunda 7.
fn process(key: &str, link: &str) -> File {
    let space = r#"xmlns:c="http://camunda.org/schema/1.0/bpmn""#;
    ("p.bpmn", single(key, &user_task("a").replace("/>", &format!(" {space} {link}/>"))))
}

fn form(key: &str) -> File {
    let components = format!(r#"[{{"type": "number", "key": "{key}"}}, {{"type": "iframe"}}]"#);
    ("ask.form", format!("\u{feff}{{\"id\": \"ask\", \"components\": {components}}}").into_bytes())
}

async fn tried(partition: &PartitionHandle, files: &[File]) -> Result<AnswerBody, Failure> {
    let resources = files.iter().map(|(name, file)| ((*name).to_owned(), file.clone())).collect();
    partition.ask(Ask::Deploy { resources, dry_run: false }).await.map(|it| it.body)
}

/// Each key with its version, and the rules of its notices about forms.
async fn deployed(partition: &PartitionHandle, files: &[File]) -> String {
    let Ok(AnswerBody::Deployed(all)) = tried(partition, files).await else { panic!("refused") };
    let words = all.iter().map(|it| {
        let rules = it.notices.iter().filter_map(|it| it.rule.strip_prefix("form-"));
        format!("{} {} {:?}", it.key, it.version, Vec::from_iter(rules)).replace('"', "")
    });
    Vec::from_iter(words).join("; ")
}

/// The field of the form in a stored version.
fn field(world: &World, key: &str, version: u32) -> Option<String> {
    let data = world.data();
    let row = data.definitions.values().find(|it| it.key == key && it.version == version).unwrap();
    let file = bpmn::import(&data.files[&row.digest], &bpmn::Limits::default()).unwrap();
    Some(file.definitions[0].node_forms.first()?.fields[0].field.name.clone())
}

#[tokio::test(start_paused = true)]
async fn a_form_comes_before_with_or_after_its_process() {
    let world = World::new();
    let on = &world.lead(Options::default());
    let by_id = [process("p", r#"c:formRef="ask" c:formRefBinding="latest""#)];
    assert_eq!(deployed(on, &by_id).await, "p 1 [not-deployed]");
    assert_eq!(deployed(on, &[form("days")]).await, "form:ask 1 []; p 2 [not-obeyed]");
    assert_eq!(deployed(on, &[form("days")]).await, "form:ask 1 []");
    assert_eq!(deployed(on, &by_id).await, "p 2 [not-obeyed]");

    let by_file = process("q", r#"c:formKey="camunda-forms:deployment:forms/ask.form""#);
    assert_eq!(deployed(on, &[by_file]).await, "q 1 [not-obeyed]");
    let bound = process("r", r#"c:formRef="ask" c:formRefBinding="deployment""#);
    let first = process("t", r#"c:formRef="ask" c:formRefBinding="version" c:formRefVersion="1""#);
    deployed(on, &[bound]).await;
    deployed(on, &[first, form("hours")]).await;

    let versions = [("p", 1), ("p", 2), ("p", 3), ("q", 2), ("r", 1), ("t", 1)];
    let fields = versions.map(|(key, version)| field(&world, key, version).unwrap_or_default());
    assert_eq!(fields, ["", "days", "hours", "hours", "days", "days"]);
    let elsewhere = |key| ("/tmp/ask.form", form(key).1);
    let by_file = process("u", r#"c:formKey="camunda-forms:app:forms/ask.form""#);
    deployed(on, &[by_file, elsewhere("hours")]).await;
    deployed(on, &[elsewhere("weeks")]).await;
    assert_eq!([1, 2].map(|it| field(&world, "u", it).unwrap()), ["hours", "weeks"]);
    assert_eq!(start(on, "r").await.standing.definition.version, 1);
}

#[tokio::test(start_paused = true)]
async fn a_form_alone_says_so_and_a_broken_one_says_where() {
    let world = World::new();
    let on = &world.lead(Options::default());
    assert_eq!(deployed(on, &[form("days")]).await, "form:ask 1 [not-linked, not-obeyed]");
    for (content, line) in [("{\n\"components\": [}", 2), (r#"{"fields": []}"#, 1)] {
        let refused = tried(on, &[("a.form", content.into())]).await;
        let Err(Failure::DefinitionInvalid { findings }) = refused else { panic!("{refused:?}") };
        assert_eq!((findings[0].rule.as_str(), findings[0].line), ("form-file-invalid", line));
    }
}

#[tokio::test(start_paused = true)]
async fn no_form_is_stored_while_an_old_node_could_meet_it() {
    let world = World::new();
    world.data().is_held = true;
    let refused = tried(&world.lead(Options::default()), &[form("days")]).await;
    assert!(matches!(&refused, Err(Failure::Rejected { code, .. }) if code == "LEVEL_TOO_LOW"));
}
