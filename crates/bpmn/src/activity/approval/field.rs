//! `quorate:field`: which fields of a form the holder of a task may see and change.

use xml::Particulars;

use super::words::{known, word};
use crate::definition::{FieldAccess, Fields};
use crate::dialect::{At, Context, Spot, shown};
use crate::rules;
use crate::separators::{has_separator, split_keeping_commas};
use crate::text::split_at_commas;

/// The name that means all fields without an element of their own.
const OTHERS: &str = "*";
/// How many fields a task may name.
const FIELDS_MAX: usize = 1_000;

/// Reads the element into `fields`. `others_said` is true once an element for `*` was read.
pub(super) fn read<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    fields: &mut Fields,
    others_said: &mut bool,
) {
    known(context, (node, spot), &["name", "access"]);
    let words = [
        ("read", FieldAccess::Read),
        ("write", FieldAccess::Write),
        ("hidden", FieldAccess::Hidden),
        ("required", FieldAccess::Required),
    ];
    if context.plain(node, "access").is_none() {
        let hint = "Add access: read, write, hidden or required.";
        invalid(context, spot, "A field has no access.", hint);
    }
    let Some(access) = word(context, (node, spot), "access", &words) else { return };
    let Some(found) = context.plain(node, "name") else {
        let hint = "Add name: names of variables, separated by commas, or * for all others.";
        return invalid(context, spot, "A field has no name.", hint);
    };
    let spot = spot.at(found.position);
    for name in split_at_commas(found.value) {
        let is_new = match name {
            OTHERS if access == FieldAccess::Required => {
                let hint = "Name each field that must have a value.";
                invalid(context, spot, "All other fields cannot be required.", hint);
                continue;
            }
            OTHERS => {
                fields.others = access;
                !std::mem::replace(others_said, true)
            }
            _ => fields.named.insert(name.to_owned(), access).is_none(),
        };
        if !is_new {
            let message = format!("The field {} is named twice.", shown(name));
            invalid(context, spot, &message, "Name each field once.");
        }
    }
    if fields.named.len() > FIELDS_MAX {
        let message = format!("The task names more than {FIELDS_MAX} fields.");
        invalid(context, spot, &message, "Name those that differ, and use * for all others.");
    }
}

/// Splits the names with Chinese separators, once all elements are read. What contradicts another
/// element is no error here, because stored files have to be read again. True if there was one.
pub(super) fn split_joined(
    context: &mut Context<'_>,
    spot: Spot<'_>,
    fields: &mut Fields,
    mut others_said: bool,
) -> bool {
    let joined: Vec<_> = fields.named.extract_if(.., |name, _| has_separator(name)).collect();
    for &(ref list, access) in &joined {
        for name in split_keeping_commas(list) {
            let kept = if name != OTHERS {
                *fields.named.entry(name.to_owned()).or_insert(access)
            } else {
                if access != FieldAccess::Required && !std::mem::replace(&mut others_said, true) {
                    fields.others = access;
                }
                fields.others
            };
            if kept != access {
                let message = format!(
                    "The field {} does not get the access of {}.",
                    shown(name),
                    shown(list)
                );
                let hint = "Name each field once, and separate the names with commas.";
                context.report_about(
                    rules::LIST_UNCLEAR,
                    spot,
                    message,
                    hint,
                    Particulars::name(name),
                );
            }
        }
    }
    !joined.is_empty()
}

fn invalid(context: &mut Context<'_>, spot: Spot<'_>, message: &str, hint: &str) {
    context.report(rules::FIELD_INVALID, spot, message.to_owned(), hint);
}
