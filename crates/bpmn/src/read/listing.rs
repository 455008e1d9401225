//! Reads `quorate:listing`, which says how a process is offered to people. It never changes a run.

use crate::activity::approval::{known, word};
use crate::definition::Listing;
use crate::dialect::{At, Context};
use crate::rules;

/// Longest name of a group.
const GROUP_CHARS_MAX: usize = 40;
/// Longest description.
const DESCRIPTION_CHARS_MAX: usize = 200;
/// The icons that the console can draw.
const ICONS: [&str; 14] = [
    "document", "calendar", "clock", "pin", "plane", "receipt", "money", "card", "cart",
    "contract", "seal", "person", "exit", "box",
];

pub(super) fn read<'a>(context: &mut Context<'a>, at: At<'a>) -> Listing {
    known(context, at, &["group", "icon", "description"]);
    Listing {
        group: limited(context, at, "group", GROUP_CHARS_MAX),
        icon: word(context, at, "icon", &ICONS.map(|it| (it, it))),
        description: limited(context, at, "description", DESCRIPTION_CHARS_MAX),
    }
}

fn limited<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    name: &str,
    chars_max: usize,
) -> Option<String> {
    let found = context.plain(node, name)?;
    let chars = found.value.chars().count();
    if chars > chars_max {
        let message = format!("{name} has {chars} characters.");
        let hint = format!("Write at most {chars_max}.");
        let spot = spot.at(found.position);
        context.report(rules::APPROVAL_ATTRIBUTE_NOT_ALLOWED, spot, message, hint);
    }
    Some(found.value.to_owned())
}
