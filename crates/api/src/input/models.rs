//! The files of a deployment: takes them out of archives, and names those that are no models. What
//! may be a model is left to the readers of BPMN, DMN and forms.

use std::collections::BTreeMap;

use actors::request::{Failure, Finding};
use bpmn::FormFile;
use proto::{text, v1};
use serde::de::IgnoredAny;

use super::{Archive, Packed, Unreadable, is_web_page, shown};
use crate::check::{MODEL_BYTES_MAX, RESOURCES_MAX};
use crate::error::{Answered, ApiError};

/// Rule: a file is something else than BPMN, DMN or a form.
const NOT_A_MODEL: &str = "file-not-a-model";
/// Rule: an archive has files that are not deployed.
const LEFT_OUT: &str = "archive-files-left-out";
/// Ends of the names of models.
const ENDS: [&str; 6] = [".bpmn", ".bpmn2", ".bpmn20.xml", ".dmn", ".dmn.xml", ".form"];
/// So many bytes show whether other XML or JSON is a model.
const HEAD_BYTES: usize = 4 * 1024;
/// Most files that the notice about an archive names.
const NAMED_MAX: usize = 10;
/// Most bytes of the name of a file.
const NAME_BYTES_MAX: usize = 256;

/// Members that show which program wrote a JSON file.
const WRITERS: [(&str, &str); 7] = [
    ("nodeConfig", "a process of FlowLong"),
    ("nodeList", "a process of Warm-Flow"),
    ("childShapes", "a drawing of the modeler of Flowable or Activiti"),
    ("childNode", "a process of a designer of cards"),
    ("people", "a directory, for `quorate directory import`"),
    ("calendar", "a calendar, for `quorate directory import`"),
    ("cases", "cases, for `quorate try --cases`"),
];

/// The files with the models of each ZIP archive in its place, and notices about the rest of these
/// archives.
pub(crate) fn unpacked(files: Vec<v1::Resource>) -> Answered<(Vec<v1::Resource>, Vec<Finding>)> {
    let mut all = Unpacking { files: Vec::new(), notices: Vec::new(), room: MODEL_BYTES_MAX };
    for file in files {
        match Archive::open(&file.content) {
            Ok(Some(archive)) if archive.kind() == Packed::Files => {
                all.take(&file.name, archive)?
            }
            // `check` says what it is.
            _ => all.files.push(file),
        }
    }
    Ok((all.files, all.notices))
}

struct Unpacking {
    files: Vec<v1::Resource>,
    notices: Vec<Finding>,
    /// Bytes that may still be unpacked.
    room: usize,
}

impl Unpacking {
    fn take(&mut self, resource: &str, mut archive: Archive<'_>) -> Answered<()> {
        let refused = |it: Unreadable| refusal(vec![finding(resource, it.problem.message, "")]);
        let (before, mut others, mut forms) = (self.files.len(), Vec::new(), Vec::new());
        for (number, name) in archive.files() {
            if !is_model(&mut archive, (number, &name)).map_err(refused)? {
                others.push(name);
                continue;
            }
            let content = archive.unpack((number, &name), self.room).map_err(refused)?;
            if content.len() > self.room || self.files.len() >= RESOURCES_MAX {
                let message = format!(
                    "{resource} unpacks to more than {RESOURCES_MAX} models or {MODEL_BYTES_MAX} \
                     bytes; deploy them in parts"
                );
                return Err(ApiError::new(crate::error::TOO_LARGE, message));
            }
            self.room -= content.len();
            if is_other_form(&name, &content) {
                forms.push(name);
                continue;
            }
            let is_long = name.len() > NAME_BYTES_MAX;
            let name = name.rsplit_once('/').filter(|_| is_long).map_or(&*name, |it| it.1).into();
            self.files.push(v1::Resource { name, content });
        }
        let hint = "Only BPMN and DMN files, and forms of Camunda, are deployed.";
        if self.files.len() == before {
            others.extend(forms);
            let rest = if others.is_empty() {
                String::new()
            } else {
                format!(", only {}", named(&others))
            };
            let message = format!("The ZIP archive has no model{rest}.");
            return Err(refusal(vec![finding(resource, message, hint)]));
        }
        let form_hint = "Nothing shows or checks their fields. Give the process a form of its own, \
                         or show them in your application.";
        for (names, what, hint) in
            [(forms, "form(s) that are not Camunda's", form_hint), (others, "other file(s)", hint)]
        {
            if !names.is_empty() {
                let message = format!("{} {what} are left out: {}.", names.len(), named(&names));
                let notice = finding(resource, message, hint);
                self.notices.push(Finding { is_notice: true, rule: LEFT_OUT.into(), ..notice });
            }
        }
        Ok(())
    }
}

/// The first of these names, for a message.
fn named(names: &[String]) -> String {
    let named = Vec::from_iter(names.iter().take(NAMED_MAX).map(|it| shown(it))).join(", ");
    if names.len() > NAMED_MAX { format!("{named}, …") } else { named }
}

/// True for a `.form` file of Flowable or Activiti, which is JSON without components, or HTML. A damaged
/// form of Camunda is neither, and still refuses its deployment.
fn is_other_form(name: &str, content: &[u8]) -> bool {
    if !name.to_lowercase().ends_with(".form") {
        return false;
    }
    let Ok(content) = text::decode(content) else { return false };
    let members = serde_json::from_str::<BTreeMap<String, IgnoredAny>>(&content.text);
    content.text.trim_start().starts_with('<')
        || members.is_ok_and(|it| !it.contains_key("components"))
}

fn is_model(archive: &mut Archive<'_>, (number, name): (usize, &str)) -> Result<bool, Unreadable> {
    let small = name.to_lowercase();
    if ENDS.iter().any(|it| small.ends_with(it)) {
        return Ok(true);
    }
    if !small.ends_with(".xml") {
        return Ok(false);
    }
    let head = archive.unpack((number, name), HEAD_BYTES)?;
    let head = String::from_utf8_lossy(&head);
    Ok(head.contains("omg.org/spec/BPMN/") || head.contains("omg.org/spec/DMN/"))
}

/// Refuses files that are plainly no models, and says what they are.
pub(crate) fn check(files: &[v1::Resource]) -> Answered<()> {
    let named = |file: &v1::Resource| {
        let (kind, hint) = kind(file)?;
        Some(finding(&file.name, format!("The file is {kind}."), hint))
    };
    let findings = Vec::from_iter(files.iter().filter_map(named));
    if findings.is_empty() { Ok(()) } else { Err(refusal(findings)) }
}

/// What a file is, and what to do. None if it may be a model.
fn kind(file: &v1::Resource) -> Option<(String, &'static str)> {
    const SEND: &str = "Send BPMN or DMN files, or a ZIP archive of them.";
    const TABLE: &str =
        "A staff list goes to `quorate directory import`; a decision table must be a DMN file.";
    match Archive::open(&file.content).map(|it| it.map(|it| it.kind())) {
        Err(_) => return Some(("a damaged ZIP archive".into(), "Pack or copy it again.")),
        Ok(Some(Packed::Files)) => return Some(("a ZIP archive".into(), "Unpack it first.")),
        Ok(Some(Packed::Workbook)) => return Some(("an Excel workbook".into(), TABLE)),
        Ok(Some(Packed::Document(kind))) => return Some((kind.into(), SEND)),
        Ok(None) => {}
    }
    if let Some(kind) = text::binary_kind(&file.content) {
        return Some((kind.into(), SEND));
    }
    let (name, content) = (file.name.to_lowercase(), text::decode(&file.content).ok()?.text);
    if is_web_page(&content) {
        return Some(("a web page".into(), "Download the raw file, not the page that shows it."));
    }
    if name.ends_with(".csv") && !content.trim_start().starts_with('<') {
        return Some(("a table in CSV".into(), TABLE));
    }
    if !content.trim_start().starts_with(['{', '[']) || FormFile::is_meant(&name, &file.content) {
        return None;
    }
    let members: BTreeMap<String, IgnoredAny> = serde_json::from_str(&content).unwrap_or_default();
    let writer = WRITERS.iter().find(|it| members.contains_key(it.0));
    let kind = writer.map_or_else(|| "JSON".into(), |it| format!("JSON: {}", it.1));
    Some((kind, "A process must be BPMN 2.0 XML: export it so, or draw it in the designer."))
}

fn finding(resource: &str, message: String, hint: &str) -> Finding {
    Finding {
        is_notice: false,
        resource: resource.to_owned(),
        rule: NOT_A_MODEL.to_owned(),
        element: None,
        line: 1,
        column: 1,
        message,
        hint: hint.to_owned(),
        about: Default::default(),
    }
}

fn refusal(findings: Vec<Finding>) -> ApiError {
    Failure::DefinitionInvalid { findings }.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::samples::{workbook, zipped};

    fn file(name: &str, content: impl Into<Vec<u8>>) -> v1::Resource {
        v1::Resource { name: name.into(), content: content.into() }
    }

    #[test]
    fn an_archive_gives_its_models_without_what_the_system_added() {
        let process = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"/>"#;
        let archive = zipped(&[
            ("flows/", ""),
            ("flows/请假.BPMN", process),
            ("__MACOSX/flows/._请假.BPMN", "\0\x05\x16\x07"),
            ("flows/.DS_Store", "\0"),
            ("flows\\rules\\level.dmn", "<definitions/>"),
            ("flows/plain.xml", process),
            ("pom.xml", "<project/>"),
        ]);
        let (files, notices) = unpacked(vec![file("all.zip", archive), file("b", "<")]).unwrap();
        let names = Vec::from_iter(files.iter().map(|it| it.name.as_str()));
        assert_eq!(names, ["flows/请假.BPMN", "flows/rules/level.dmn", "flows/plain.xml", "b"]);
        assert_eq!(files[0].content, process.as_bytes());
        assert_eq!(notices[0].message, "1 other file(s) are left out: `pom.xml`.");
    }

    #[test]
    fn forms_of_other_engines_are_left_out_of_an_archive_and_named() {
        let archive = zipped(&[
            ("leave.bpmn20.xml", "<definitions/>"),
            ("form-ask.form", "\u{feff}{\"key\": \"ask\", \"fields\": []}"),
            ("old.form", "<h1>Leave</h1>"),
            ("camunda.form", r#"{"components": []}"#),
            ("damaged.form", r#"{"components": ["#),
        ]);
        let (files, notices) = unpacked(vec![file("app.bar", archive)]).unwrap();
        let names = Vec::from_iter(files.iter().map(|it| it.name.as_str()));
        assert_eq!(names, ["leave.bpmn20.xml", "camunda.form", "damaged.form"]);
        let said = "2 form(s) that are not Camunda's are left out: `form-ask.form`, `old.form`.";
        assert_eq!(Vec::from_iter(notices.iter().map(|it| it.message.as_str())), [said]);
        let error = unpacked(vec![file("a.bar", zipped(&[("a.form", "{}")]))]).unwrap_err();
        assert!(error.refusal().findings[0].message.ends_with("no model, only `a.form`."));
    }

    #[test]
    fn an_archive_is_refused_without_models_or_with_too_much() {
        let code = |entries: &[(&str, &str)]| {
            unpacked(vec![file("a.zip", zipped(entries))]).unwrap_err().refusal().code.clone()
        };
        assert_eq!(code(&[("a.png", "")]), "DEFINITION_INVALID");
        let half = " ".repeat(MODEL_BYTES_MAX / 2 + 1);
        assert_eq!(code(&[("a.bpmn", &half), ("b.bpmn", &half)]), "TOO_LARGE");
    }

    #[test]
    fn a_file_that_is_no_model_is_named_as_what_it_is() {
        for (content, named) in [
            (workbook(&[("a", "")]), "an Excel workbook"),
            (zipped(&[("word/document.xml", "")]), "a Word document"),
            (b"\x89PNG\r\n".into(), "a PNG picture"),
            (b"\n<!DOCTYPE html><html>".into(), "a web page"),
            ("\u{feff}{\"nodeList\": []}".into(), "JSON: a process of Warm-Flow"),
            (b"[1]".into(), "JSON"),
        ] {
            let error = check(&[file("a.bpmn", content)]).unwrap_err();
            assert_eq!(error.refusal().findings[0].message, format!("The file is {named}."));
        }
        assert!(check(&[file("a.form", "{}"), file("b", "<a")]).is_ok());
    }
}
