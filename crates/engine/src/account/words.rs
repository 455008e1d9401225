//! What the word of a decision means. A word approves only if it plainly means yes, or if the file
//! names it.

use bpmn::{Approval, DeadlineAction, ElementIndex};

use crate::approval::rules_at;
use crate::event::TaskOrigin;
use crate::model::{Model, readers};
use crate::{APPROVE, REJECT};

/// In `words`: every word that does not mean no. In `guarded`: every field of the start.
pub(crate) const EVERY: &str = "*";

const YES: [&str; 27] = [
    "approve",
    "approved",
    "agree",
    "agreed",
    "accept",
    "accepted",
    "confirm",
    "confirmed",
    "pass",
    "passed",
    "yes",
    "ok",
    "fine",
    "sure",
    "sign",
    "signed",
    "submit",
    "done",
    "同意",
    "批准",
    "核准",
    "通过",
    "通過",
    "确认",
    "確認",
    "提交",
    "完成",
];
const NO: [&str; 40] = [
    "no",
    "n",
    "nope",
    "false",
    "0",
    "veto",
    "return",
    "returned",
    "fail",
    "failed",
    "nein",
    "否",
    "不",
    "不行",
    "不准",
    "ng",
    "nok",
    "nay",
    "never",
    "noway",
    "negative",
    "dismiss",
    "dismissed",
    "object",
    "objection",
    "oppose",
    "opposed",
    "against",
    "sendback",
    "rollback",
    "abort",
    "cancel",
    "cancelled",
    "canceled",
    "withdraw",
    "作废",
    "作廢",
    "退件",
    "取消",
    "终止",
];
/// A word that contains one of these means no.
const STEMS_OF_NO: [&str; 16] = [
    "reject",
    "refus",
    "declin",
    "deny",
    "denied",
    "abgelehnt",
    "ablehn",
    "拒",
    "驳回",
    "駁回",
    "退回",
    "打回",
    "否决",
    "否決",
    "反对",
    "反對",
];
/// So does a word that begins with one of these.
const STARTS_OF_NO: [&str; 16] = [
    "donot",
    "dont",
    "don't",
    "不批",
    "不可",
    "不予",
    "不要",
    "不允",
    "不许",
    "不能",
    "不接受",
    "不认可",
    "不支持",
    "不赞",
    "不合",
    "不符",
];
/// So does one of these before a word for yes.
const NEGATIONS: [&str; 13] =
    ["not", "no", "dis", "un", "don't", "dont", "can't", "cannot", "不", "未", "没", "沒", "无法"];

/// True for the words for yes with which somebody hands in a request.
pub(super) fn is_submit(word: &str) -> bool {
    ["submit", "提交"].contains(&plain(word).as_str())
}

/// True for a word with which a voter says neither yes nor no.
pub(crate) fn is_abstention(word: &str) -> bool {
    ["abstain", "abstained", "abstention", "弃权", "棄權"].contains(&plain(word).as_str())
}

/// True for a word that plainly asks for somebody higher.
pub(super) fn escalates(word: &str) -> bool {
    ["escalate", "escalated", "上报", "上報"].contains(&plain(word).as_str())
}

/// A word in lower case, with plain characters for the wide ones of a Chinese keyboard.
fn plain(word: &str) -> String {
    let narrow = |it: char| match it {
        '\u{3000}' => ' ',
        '！'..='～' => char::from_u32(u32::from(it) - 0xFEE0).unwrap_or(it),
        _ => it,
    };
    word.trim().chars().map(narrow).flat_map(char::to_lowercase).collect()
}

/// True for a word that plainly means yes.
pub(crate) fn is_yes(word: &str) -> bool {
    word == APPROVE || YES.contains(&plain(word).as_str())
}

/// True for `reject`, and for every other word that plainly means no.
#[must_use]
pub fn is_refusal(word: &str) -> bool {
    if word == APPROVE {
        return false;
    }
    let word = plain(word);
    let is_negated = |before: &str| {
        let before = before.trim_end_matches([' ', '_', '-']);
        let last = before.rsplit([' ', '_', '-']).next().unwrap_or(before);
        // Chinese has no blanks, and may put more between the two: 不予批准.
        last.ends_with("not")
            || NEGATIONS.iter().any(|no| last == *no || (!no.is_ascii() && before.contains(no)))
    };
    let joined = word.replace([' ', '_', '-'], "");
    NO.contains(&first_clause(&word).replace([' ', '_', '-'], "").as_str())
        || STARTS_OF_NO.iter().any(|start| joined.starts_with(start))
        || STEMS_OF_NO.iter().any(|stem| word.contains(stem))
        || YES.iter().any(|yes| word.find(yes).is_some_and(|at| is_negated(&word[..at])))
}

/// A text up to its first punctuation mark. One inside a word or a number does not count.
fn first_clause(text: &str) -> &str {
    let is_mark = |it: char| !it.is_alphanumeric() && !" _-".contains(it);
    let text = text.trim_start_matches(is_mark);
    let mut marks = text.match_indices(is_mark);
    let end = marks.find(|(at, mark)| {
        !text[at + mark.len()..].starts_with(|it: char| it.is_ascii_alphanumeric())
    });
    end.map_or(text, |it| &text[..it.0])
}

/// True for a decision that approves. So does a decision without a word.
pub(crate) fn is_approval(word: Option<&str>) -> bool {
    !word.is_some_and(is_refusal)
}

/// True if every approval of a node needs a signature. One word for yes stands for all.
pub(crate) fn signs_approvals(rules: &Approval) -> bool {
    rules.signature_for.iter().any(|it| it == EVERY || is_yes(it))
}

/// A word as expressions read it. If the file asks for `approve`, every word for yes that it does not
/// name is that.
pub(crate) fn as_read<'w>(model: &Model, word: &'w str) -> &'w str {
    let is_plain_yes = word != APPROVE && is_yes(word) && !model.compares_with(word);
    if is_plain_yes && model.has_text(APPROVE) { APPROVE } else { word }
}

/// True if a node takes this word. A word that only lines name is taken if it `reaches_lines`.
pub(crate) fn is_taken(model: &Model, node: ElementIndex, word: &str, reaches_lines: bool) -> bool {
    if word == REJECT || is_yes(word) {
        return true;
    }
    let listed = listed(model, node);
    let is_free = model.has_free_words() || listed.contains(&EVERY);
    (word != EVERY && listed.contains(&word))
        || (is_free && !is_refusal(word))
        || (reaches_lines && readers::words_behind(model, node).contains(word))
}

/// Why a node does not take a word, with the words to send.
pub(crate) fn why_not(
    model: &Model,
    node: ElementIndex,
    word: &str,
    reaches_lines: bool,
) -> String {
    if is_refusal(word) {
        return format!("`{word}` is no decision of this node; to refuse, write `reject`");
    }
    let mut known = vec![APPROVE, REJECT];
    let behind = readers::words_behind(model, node).into_iter().filter(|_| reaches_lines);
    for word in listed(model, node).into_iter().chain(behind) {
        if !known.contains(&word) {
            known.push(word);
        }
    }
    format!(
        "`{word}` is no decision of this node; write `{}`, or name the word in `words` of the file",
        known.join("`, `")
    )
}

/// The words besides `approve` and `reject` that a file means for the people of a node: not those of its deadlines.
pub(crate) fn for_people(model: &Model, node: ElementIndex) -> Vec<&str> {
    let rules = rules_at(model, node, &TaskOrigin::Flow);
    let is_late = |word: &&str| {
        rules
            .deadlines
            .iter()
            .any(|it| matches!(&it.action, DeadlineAction::Line(late) if late == word))
    };
    let own = rules.words.iter().chain(&model.definition().policies.words).map(String::as_str);
    let mut found = Vec::new();
    for word in
        own.chain(readers::words_in_lines(model, node).into_iter().filter(|it| !is_late(it)))
    {
        if ![APPROVE, REJECT, EVERY, ""].contains(&word) && !found.contains(&word) {
            found.push(word);
        }
    }
    found
}

/// The words in `words` of a node and of its process, and those of its deadlines.
pub(super) fn are_listed(model: &Model, node: ElementIndex) -> impl Iterator<Item = &String> {
    let rules = rules_at(model, node, &TaskOrigin::Flow);
    let late = rules.deadlines.iter().filter_map(|it| match &it.action {
        DeadlineAction::Line(word) => Some(word),
        _ => None,
    });
    rules.words.iter().chain(&model.definition().policies.words).chain(late)
}

/// Those, and the other words that the rules of a node name.
fn listed(model: &Model, node: ElementIndex) -> Vec<&str> {
    let rules = rules_at(model, node, &TaskOrigin::Flow);
    let asked = rules.opinion_for.iter().chain(&rules.signature_for).filter(|it| *it != EVERY);
    are_listed(model, node).chain(asked).map(String::as_str).collect()
}

#[cfg(test)]
mod tests {
    use super::{YES, is_refusal, is_yes};

    #[test]
    fn words_for_no_are_known_however_they_are_written() {
        let words = "reject|Rejected| no |0|return|disagree|not approved|NOT_OK|unapproved|do not agree|\
            abgelehnt|不批准|不同意|未通过|退回|反对|不予批准|駁回|拒絕|暂不通过|无法批准|doNotApprove|sendBack|send_back|不批|不可以|不合格|do_not_pay|nok|退件|作废|ＮＯ|ｎｏｔ\u{3000}ＯＫ|\
            no.|No!|\"no\"|不行。|否。|no, too dear|不行，太贵";
        for word in words.split('|') {
            assert!(is_refusal(word) && !is_yes(word), "{word}");
        }
    }

    #[test]
    fn other_words_are_no_refusals() {
        for word in YES.into_iter().chain([
            "urgent",
            "note approved",
            "unknown",
            "不适用",
            "runok",
            "0.5",
            "n/a",
            "no problem",
        ]) {
            assert!(!is_refusal(word), "{word}");
        }
    }
}
