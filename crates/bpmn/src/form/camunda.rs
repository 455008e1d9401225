//! Gives a node the form of Camunda that it names: one that stands in the file as
//! `zeebe:userTaskForm`, or one that was deployed with the file.
//!
//! Nothing here is an error. What can't be obeyed gets a notice.

use std::collections::BTreeMap;
use std::sync::Arc;

use xml::Particulars;

use super::components::FormFile;
use super::link::{self, bundled_form};
use crate::definition::{FieldAccess, FieldRole, NodeField, UserTask};
use crate::dialect::{At, Context, attribute, extensions, is_bpmn, shown, text_of};
use crate::rules;

/// A form key that names a form of the same file begins with this.
const IN_FILE: &str = "camunda-forms:bpmn:";
/// A form key of Camunda 7 that names a page of HTML begins with this.
const OF_HTML: &str = "embedded:";

/// The forms that were read, by the words that name them. Many nodes may share one.
pub(super) type Known = BTreeMap<String, Arc<[NodeField]>>;

/// The fields of the form that a node names, if it is there.
pub(super) fn read<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    known: &mut Known,
) -> Option<Arc<[NodeField]>> {
    let link = link::of(node);
    let name = match &link {
        Some(link) => link.to_string(),
        None => link::key_of(node)
            .filter(|it| it.starts_with(IN_FILE) || it.starts_with(OF_HTML))?
            .to_owned(),
    };
    if let Some(fields) = known.get(&name) {
        return Some(fields.clone());
    }
    let file = match &link {
        Some(link) => bundled_form(context.forms, link).and_then(|it| FormFile::read(it).ok()),
        None => name.strip_prefix(IN_FILE).and_then(|id| {
            let process = node.ancestors().find(|it| is_bpmn(*it, "process"))?;
            let form = extensions(process).find(|it| attribute(*it, "id") == Some(id))?;
            FormFile::read(text_of(form).as_bytes()).ok()
        }),
    };
    let Some(FormFile { fields, lost, .. }) = file else {
        let (rule, why, hint) = match link {
            Some(_) => (
                rules::FORM_NOT_DEPLOYED,
                "is not deployed",
                "Deploy its .form file, with this file or after it.",
            ),
            None if name.starts_with(OF_HTML) => (
                rules::FORM_NOT_OBEYED,
                "is a page of HTML",
                "Link a .form file, or describe the fields in form:fields of the process.",
            ),
            None => (
                rules::FORM_NOT_OBEYED,
                "is missing in this file, or is no form",
                "Put its JSON into a zeebe:userTaskForm of the process, or link a .form file.",
            ),
        };
        let message =
            format!("The form {} {why}, so it is neither shown nor checked.", shown(&name));
        context.report_about(rule, spot, message, hint, Particulars::name(&name));
        return None;
    };
    for what in lost {
        let message = format!("In the form {}, {what}.", shown(&name));
        let about = Particulars::name(&name);
        context.report_about(rules::FORM_NOT_OBEYED, spot, message, FormFile::LOST_HINT, about);
    }
    Some(known.entry(name).or_insert(fields.into()).clone())
}

/// Gives a task the rights that its form means. What its own rules say of a field, or of the object
/// around it, comes first.
pub(super) fn give_rights(task: &mut UserTask, fields: &[NodeField]) {
    let mut rights = task.fields().clone();
    let said = &task.rules().fields.named;
    for it in fields.iter().filter(|it| it.role != FieldRole::Shown) {
        let name = &it.field.name;
        let mut around = name.match_indices('.').filter_map(|(end, _)| said.get(&name[..end]));
        if said.contains_key(name) || around.any(|it| !it.may_write()) {
            continue;
        }
        let access = if it.is_locked && it.role == FieldRole::Entered {
            FieldAccess::Read
        } else if it.field.required && it.hidden_if.is_empty() && it.locked_if.is_empty() {
            FieldAccess::Required
        } else {
            FieldAccess::Write
        };
        // A form may show a variable in one place, and ask for it in another.
        let right = rights.named.entry(name.clone()).or_insert(access);
        if *right == FieldAccess::Read || access == FieldAccess::Required {
            *right = access;
        }
    }
    task.form = Some(rights);
}
