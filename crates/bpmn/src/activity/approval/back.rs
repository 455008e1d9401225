//! `quorate:return`: going back from a task and to it.

use roxmltree::Node;

use super::words::{flag, known, not_allowed, word};
use super::{Named, NamingRule, return_to};
use crate::definition::{
    Approval, Resubmit, ReturnParticipant, ReturnRules, ReturnStrategy, Siblings,
};
use crate::dialect::{At, Context};
use crate::separators::{has_separator, split_keeping_commas};
use crate::text::split_at_commas;

/// The word for the person who decided before in the same task.
const SIGNER: &str = "signer";
/// The word that forbids every return. It stands alone.
const NONE: &str = "none";

/// Reads the element.
pub(super) fn read<'a>(
    context: &mut Context<'a>,
    (node, spot): At<'a>,
    named: &mut Vec<Named<'a>>,
) -> ReturnRules {
    known(
        context,
        (node, spot),
        &[
            "to",
            "strategy",
            "participant",
            "resubmit",
            "outOfParallel",
            "siblings",
            "reasonRequired",
            "restore",
            "onlyDissenters",
            "retractable",
            "readBlocksRetract",
        ],
    );
    let to = context.plain(node, "to");
    let entries = to.map(|found| targets(node, found.value)).unwrap_or_default();
    let returnable_to = to.map(|found| {
        let is_none = found.value.trim() == NONE;
        let entries = entries.iter().filter(|entry| !is_none && **entry != SIGNER).enumerate();
        entries
            .map(|(at, entry)| return_to(entry, found, NamingRule::Returnable(at), named))
            .collect()
    });
    let strategies =
        [("any_one", ReturnStrategy::AnyOne), ("last_submitter", ReturnStrategy::LastSubmitter)];
    let participants =
        [("original", ReturnParticipant::Original), ("compete", ReturnParticipant::Compete)];
    let resubmits = [("replay", Resubmit::Replay), ("straight_back", Resubmit::StraightBack)];
    let siblings = [("cancel", Siblings::Cancel), ("keep", Siblings::Keep)];
    let plain = &Approval::PLAIN.back;
    let back = ReturnRules {
        returnable_to,
        to_signer: to.is_none() || entries.contains(&SIGNER),
        strategy: word(context, (node, spot), "strategy", &strategies).unwrap_or_default(),
        participant: word(context, (node, spot), "participant", &participants).unwrap_or_default(),
        resubmit: word(context, (node, spot), "resubmit", &resubmits).unwrap_or_default(),
        out_of_parallel: flag(context, (node, spot), "outOfParallel", plain.out_of_parallel),
        siblings: word(context, (node, spot), "siblings", &siblings),
        reason_required: flag(context, (node, spot), "reasonRequired", plain.reason_required),
        restore: flag(context, (node, spot), "restore", plain.restore),
        only_dissenters: flag(context, (node, spot), "onlyDissenters", plain.only_dissenters),
        retractable: flag(context, (node, spot), "retractable", plain.retractable),
        read_blocks_retract: flag(
            context,
            (node, spot),
            "readBlocksRetract",
            plain.read_blocks_retract,
        ),
    };
    if back.siblings.is_some() && !back.out_of_parallel {
        let why = "siblings remain only if outOfParallel is true";
        not_allowed(context, (node, spot), "siblings", why);
    }
    back
}

/// The entries of `to`. The id of a node may itself contain a Chinese separator.
fn targets<'a>(node: Node<'_, '_>, listed: &'a str) -> Vec<&'a str> {
    let is_id = |id: &str| node.document().descendants().any(|it| it.attribute("id") == Some(id));
    let pieces = |entry| match has_separator(entry) && is_id(entry) {
        true => vec![entry],
        false => split_keeping_commas(entry).collect(),
    };
    split_at_commas(listed).flat_map(pieces).collect()
}
