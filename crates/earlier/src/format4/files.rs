//! Compiles the stored files of format 4 as today's program will.
//!
//! Today's checks refuse some things that the old program did not read at all. These are taken out of
//! the file. Nothing that the old program obeyed may be changed, and no element that has a number.

use std::ops::Range;

use bpmn::SourcePosition;
use engine::Model;
use roxmltree::{Document, Node};

use super::Reason;

/// How our own namespaces begin.
const QUORATE: &str = "https://quorate.dev/";
/// Beginnings of the rules about elements of our own that the old program did not have.
const LATER_RULES: [&str; 4] = ["form-", "handler-", "verdict-", "number-"];

/// Why today's program refuses a file.
pub(super) struct Refused {
    rule: &'static str,
    position: SourcePosition,
    pub(super) message: String,
}

/// The processes of a file.
pub(super) fn compile(file: &[u8]) -> Result<Vec<Model>, Refused> {
    let import = bpmn::import_of_first_release(file, &bpmn::Limits::default()).map_err(|all| {
        let first = all.iter().find(|it| it.severity == bpmn::Severity::Error).unwrap_or(&all[0]);
        let (position, message) = (first.position, first.message.clone());
        Refused { rule: first.rule.as_str(), position, message }
    })?;
    let model = |definition| {
        let model = Model::new(definition, &engine::Limits::default()).map(Model::with_free_words);
        model.map_err(|mut all| {
            let first = all.swap_remove(0);
            Refused { rule: first.rule, position: first.position, message: first.message }
        })
    };
    import.definitions.into_iter().map(model).collect()
}

/// Changes a file until today's program takes it. Returns what was changed.
pub(super) fn mend(file: &mut Vec<u8>) -> Result<Vec<String>, Reason> {
    let mut changes = Vec::new();
    // Each round takes one cause away, and none adds one.
    while let Err(refused) = compile(file) {
        let (line, message) = (refused.position.line, &refused.message);
        let text = String::from_utf8_lossy(file);
        let mut text = text.trim_start_matches('\u{feff}').to_owned();
        let Some((range, new, what)) = change(&text, &refused) else {
            return Err(format!("today's program refuses line {line}: {message}"));
        };
        text.replace_range(range, &new);
        changes.push(format!("{what} in line {line}, which had no effect: {message}"));
        *file = text.into_bytes();
    }
    Ok(changes)
}

/// The part of a file that has to change, its new text, and that in words.
fn change(text: &str, refused: &Refused) -> Option<(Range<usize>, String, &'static str)> {
    let SourcePosition { line, column } = refused.position;
    let lines = text.split_inclusive('\n').take((line as usize).checked_sub(1)?);
    let start: usize = lines.map(str::len).sum();
    let at = start + text[start..].char_indices().nth((column as usize).checked_sub(1)?)?.0;
    let document = Document::parse(text).ok()?;
    let node = document.descendants().rfind(|it| it.is_element() && it.range().contains(&at))?;
    // Lines keep their numbers.
    let removed = |range: Range<usize>| {
        let breaks = text[range.clone()].matches('\n').collect();
        Some((range, breaks, "left something out"))
    };
    if LATER_RULES.iter().any(|it| refused.rule.starts_with(it)) {
        let is_own =
            |it: &Node<'_, '_>| it.tag_name().namespace().is_some_and(|it| it.starts_with(QUORATE));
        return removed(node.ancestors().take_while(is_own).last()?.range());
    }
    // The old program let everybody start.
    if refused.rule == "name-not-constant" && node.has_tag_name("process") {
        let attribute = node.attributes().find(|it| it.name().starts_with("candidateStarter"));
        let element = node.descendants().find(|it| it.tag_name().name() == "potentialStarter");
        return removed(attribute.map(|it| it.range()).or(element.map(|it| it.range()))?);
    }
    let range = node.attribute_node("name").filter(|_| node.has_tag_name("userTask"))?.range();
    let plain = text[range.clone()].replace("${", "$ {").replace("#{", "# {");
    (plain.len() > range.len()).then_some((range, plain, "made plain text of a name"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn file(process: &str, task: &str, inside: &str) -> Vec<u8> {
        format!(
            "\u{feff}<definitions xmlns='http://www.omg.org/spec/BPMN/20100524/MODEL' xmlns:q='{QUORATE}bpmn'\r\n\
             xmlns:f='http://flowable.org/bpmn' targetNamespace='t'><process id='p' name='报销' {process}>\r\n\
             <startEvent id='s'/><sequenceFlow id='f' sourceRef='s' targetRef='t'/>\r\n\
             <userTask id='t' {task}><extensionElements>{inside}</extensionElements></userTask>\
             </process></definitions>"
        )
        .into_bytes()
    }

    #[test]
    fn what_the_old_program_did_not_read_is_taken_out() {
        let starters = "f:candidateStarterUsers='${boss}'";
        let mut old = file(starters, "name='Pay ${a +}'", "<q:handler events='never'/>");
        assert_eq!(mend(&mut old).unwrap().len(), 3);
        assert_eq!(old, file("", "name='Pay $ {a +}'", "")["\u{feff}".len()..]);
    }

    #[test]
    fn what_it_obeyed_is_never_changed() {
        for mut old in [file("", "f:assignee='${a +}'", ""), file("", "", "<q:approval mode='x'/>")]
        {
            assert!(mend(&mut old).unwrap_err().starts_with("today's program refuses line 4"));
        }
    }
}
