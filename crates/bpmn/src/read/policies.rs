//! Reads `quorate:policies`, and the copies that are sent when the process ends.

use crate::activity::approval::{
    Named, NamingRule, OF_PROCESS, copy, flag, known, names, number, repeated, whole_duration, word,
};
use crate::definition::{Compensate, FOREVER, Merge, Policies, Withdraw};
use crate::dialect::{At, Context, QUORATE, extensions, shown};
use crate::rules;
use crate::text::text;
use crate::timer::is_duration;

/// Longest time in which an ended instance can be revoked: a hundred years.
const REVOKE_DAYS_MAX: u32 = 36_525;
/// Most searchable variables of a process. Each is in every row of every list.
const SEARCHABLE_MAX: usize = 16;

/// The policies of a process as read.
#[derive(Default)]
pub(crate) struct ReadPolicies<'a> {
    pub(crate) policies: Policies,
    /// Nodes that copies name.
    pub(crate) named: Vec<Named<'a>>,
    /// True if the file has any of these elements.
    pub(crate) is_said: bool,
}

/// Reads the extension elements of a process.
pub(super) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> ReadPolicies<'a> {
    let mut read = ReadPolicies::default();
    let (mut has_policies, mut has_listing) = (false, false);
    for extension in extensions(node) {
        if extension.tag_name().namespace() != Some(QUORATE) {
            continue;
        }
        let here = spot.at(context.position(extension));
        match extension.tag_name().name() {
            "policies" if !std::mem::replace(&mut has_policies, true) => {
                read_policies(context, (extension, here), &mut read.policies);
            }
            "policies" => repeated(context, here, "policies"),
            // It is no rule, so it does not make the process one of approvals.
            "listing" if !std::mem::replace(&mut has_listing, true) => {
                read.policies.listing = super::listing::read(context, (extension, here));
                continue;
            }
            "listing" => repeated(context, here, "listing"),
            "copy" => {
                let place = NamingRule::Copy(read.policies.copies.len());
                let copy = copy(context, (extension, here), &OF_PROCESS, |id, found| {
                    read.named.push(Named { id, place, found });
                });
                read.policies.copies.extend(copy);
            }
            _ => continue,
        }
        read.is_said = true;
    }
    read
}

fn read_policies<'a>(context: &mut Context<'a>, (node, spot): At<'a>, policies: &mut Policies) {
    known(
        context,
        (node, spot),
        &[
            "withdraw",
            "revokeDays",
            "keepFinished",
            "admins",
            "acknowledgeWithin",
            "cancelUnacknowledged",
            "merge",
            "title",
            "number",
            "searchable",
            "words",
            "compensate",
        ],
    );
    let withdraws = [
        ("never", Withdraw::Never),
        ("before_first_decision", Withdraw::BeforeFirstDecision),
        ("any_time", Withdraw::AnyTime),
    ];
    policies.withdraw = word(context, (node, spot), "withdraw", &withdraws).unwrap_or_default();
    policies.revoke_days = number(context, (node, spot), "revokeDays", 1..=REVOKE_DAYS_MAX);
    let keep = context.plain(node, "keepFinished");
    policies.keep_finished = keep.as_ref().map(|found| found.value.to_owned());
    if let Some(found) = keep.filter(|found| found.value != FOREVER && !is_duration(found.value)) {
        let message = format!("keepFinished is {}.", shown(found.value));
        let hint = "Write an ISO 8601 duration such as P90D, or forever.";
        context.report(rules::DEADLINE_INVALID, spot.at(found.position), message, hint);
    }
    policies.admins = names(context, node, "admins");
    policies.title = context.plain(node, "title").map(text);
    policies.number = super::number::read(context, (node, spot));
    policies.searchable = searchable(context, (node, spot));
    policies.words = names(context, node, "words");
    policies.compensate = compensate(context, (node, spot));
    policies.acknowledge_within = whole_duration(context, (node, spot), "acknowledgeWithin");
    policies.cancel_unacknowledged = flag(context, (node, spot), "cancelUnacknowledged", false);
    let merges = [
        ("synchronize", Merge::Synchronize),
        ("multi_instance", Merge::MultiInstance),
        ("discriminator", Merge::Discriminator),
    ];
    policies.merge = word(context, (node, spot), "merge", &merges);
    if policies.cancel_unacknowledged && context.plain(node, "acknowledgeWithin").is_none() {
        let message = "cancelUnacknowledged is true, and no time to acknowledge is given.";
        let hint = "Add acknowledgeWithin, such as PT1H.";
        context.report(rules::DEADLINE_INVALID, spot, message, hint);
    }
}

fn compensate<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Vec<Compensate> {
    const ALL: &str = "all";
    let found = names(context, node, "compensate");
    let words = Compensate::ALL.map(|(_, word)| word);
    if let Some(unknown) = found.iter().find(|it| *it != ALL && !words.contains(&it.as_str())) {
        let message = format!("compensate names {}.", shown(unknown));
        let hint =
            format!("Write {ALL}, or some of these with commas between: {}.", words.join(", "));
        context.report(rules::APPROVAL_WORD_UNKNOWN, spot, message, hint);
    }
    let said =
        Compensate::ALL.iter().filter(|(_, word)| found.iter().any(|it| it == word || it == ALL));
    said.map(|(occasion, _)| *occasion).collect()
}

fn searchable<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Vec<String> {
    let found = names(context, node, "searchable");
    let is_name = |name: &String| {
        name.split('.').all(|part| {
            !part.is_empty() && part.chars().all(|it| it.is_alphanumeric() || "_-".contains(it))
        })
    };
    if found.len() > SEARCHABLE_MAX || !found.iter().all(is_name) {
        let message = format!("searchable is {}.", shown(&found.join(", ")));
        let hint = format!("Name up to {SEARCHABLE_MAX} variables, such as amount, supplier.name.");
        context.report(rules::APPROVAL_ATTRIBUTE_NOT_ALLOWED, spot, message, hint);
    }
    found
}
