//! Reads who takes part in a task or gets a copy. A file can name people in many ways.

use super::UNRESOLVED;
use super::words::{flag, known, not_allowed, number, word};
use crate::definition::{Participant, ParticipantPart, Who};
use crate::dialect::{At, Context, Found, Spot, shown};
use crate::rules;
use crate::text::{list, person, text};

/// Attributes that name people. An element must have exactly one of them.
const KINDS: [&str; 11] = [
    "users",
    "groups",
    "roles",
    "posts",
    "departments",
    "leadersOf",
    "leader",
    "leadersUpTo",
    "initiator",
    "handlerOf",
    "resolver",
];
/// How many levels of leaders above a person a file can name.
const LEADER_LEVELS_MAX: u32 = 64;
/// Weight of one vote.
const WEIGHT_MAX: u32 = 1_000_000;
/// Job types of resolvers begin with this.
const RESOLVER_PREFIX: &str = "resolver:";

/// All attributes that name people, and `more`.
pub(super) fn attributes(more: &[&'static str]) -> Vec<&'static str> {
    [&KINDS[..], &["of", "title"], more].concat()
}

/// Reads a participant. If it names a node, `name` is called with it.
pub(super) fn participant<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    name: impl FnOnce(&'a str, Found<'a>),
) -> Option<Participant> {
    let is_all_known = known(context, (node, spot), &attributes(&["weight", "part", "asOne"]));
    let parts = [
        ("voter", ParticipantPart::Voter),
        ("lead", ParticipantPart::Lead),
        ("assist", ParticipantPart::Assist),
    ];
    let part = word(context, (node, spot), "part", &parts).unwrap_or_default();
    let weight = number(context, (node, spot), "weight", 1..=WEIGHT_MAX).unwrap_or(1);
    let as_one = flag(context, (node, spot), "asOne", false);
    Some(Participant { who: who(context, (node, spot), is_all_known, name)?, as_one, weight, part })
}

/// Reads who is meant. If the element does not name people in exactly one way, this is reported and
/// gives `None`. An unknown attribute may be a misspelt one that names people. It is reported
/// already.
pub(super) fn who<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    is_all_known: bool,
    name: impl FnOnce(&'a str, Found<'a>),
) -> Option<Who> {
    let is_off = |found: &Found<'_>| matches!(found.value, "false" | "0");
    let said: Vec<_> = KINDS
        .iter()
        .filter_map(|kind| Some((*kind, context.plain(node, kind)?)))
        .filter(|(kind, found)| *kind != "initiator" || !is_off(found))
        .collect();
    let element = node.tag_name().name();
    if said.is_empty() && !is_all_known {
        return None;
    }
    let [(kind, found)] = said[..] else {
        let message = match said.len() {
            0 => format!("The {element} names nobody."),
            count => format!("The {element} names people in {count} ways."),
        };
        let hint = "Use exactly one of users, groups, roles, posts, departments, leadersOf, leader, leadersUpTo, initiator, handlerOf and resolver; add a second element for others.";
        context.report(rules::PARTICIPANT_KIND_INVALID, spot, message, hint);
        return None;
    };
    if !matches!(kind, "leader" | "leadersUpTo") && context.plain(node, "of").is_some() {
        not_allowed(
            context,
            (node, spot),
            "of",
            "only leader and leadersUpTo are leaders of somebody",
        );
    }
    if kind != "leadersUpTo" && context.plain(node, "title").is_some() {
        not_allowed(context, (node, spot), "title", "only leadersUpTo stops at a title");
    }
    read(context, (node, spot), (kind, found), name)
}

fn read<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    (kind, found): (&str, Found<'a>),
    name: impl FnOnce(&'a str, Found<'a>),
) -> Option<Who> {
    let named = |it| person(it, found.position);
    let of = context.plain(node, "of").map(text).map(named);
    Some(match kind {
        "users" => Who::Users(list(found).into_iter().map(named).collect()),
        "groups" => Who::Groups(list(found)),
        "roles" => Who::Roles(list(found)),
        "posts" => Who::Posts(list(found)),
        "departments" => Who::Departments(list(found)),
        "leadersOf" => Who::LeadersOfDepartments(list(found)),
        "leader" => Who::Leader {
            of,
            level: number(context, (node, spot), "leader", 1..=LEADER_LEVELS_MAX)?,
        },
        "leadersUpTo" => {
            let level = match found.value {
                "top" => None,
                _ => Some(number(context, (node, spot), "leadersUpTo", 1..=LEADER_LEVELS_MAX)?),
            };
            let title = context.plain(node, "title").map(|found| found.value.to_owned());
            Who::LeadersUpTo { of, level, title }
        }
        "initiator" => {
            let at = spot.at(found.position);
            context.boolean(at, "initiator", Some(found.value), false).then_some(Who::Initiator)?
        }
        "handlerOf" if found.value == "previous" => Who::Handler(None),
        "handlerOf" => {
            name(found.value, found);
            Who::Handler(Some(UNRESOLVED))
        }
        _ => Who::Resolver(resolver(context, spot, found)?),
    })
}

/// Reads the name of a resolver. Workers ask for jobs of the type `resolver:` with this name.
fn resolver(context: &mut Context<'_>, spot: Spot<'_>, found: Found<'_>) -> Option<String> {
    let bytes_max = context.limits.id_bytes_max;
    if RESOLVER_PREFIX.len() + found.value.len() > bytes_max {
        let message = format!("The resolver {} has a long name.", shown(found.value));
        let hint = format!("Use at most {bytes_max} bytes, with \"{RESOLVER_PREFIX}\" before it.");
        context.report(rules::JOB_TYPE_TOO_LONG, spot.at(found.position), message, hint);
        return None;
    }
    Some(found.value.to_owned())
}
