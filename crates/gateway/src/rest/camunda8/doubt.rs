//! Stops a completion that seems to say no in a variable, and that the engine would take for a plain approval.
//!
//! In Camunda a completion decides nothing, so its clients send `approved: false`. This file never turns a
//! variable into a decision. It asks the engine whether the model makes anything of it, and refuses if not.

use proto::v1;
use serde_json::Value;
use tonic::Code;

use crate::engine::{Answered, Engine, is_passing, refusal};

/// A flag whose name contains one of these says yes.
const STEMS_OF_YES: [&str; 7] = ["approv", "accept", "agree", "granted", "同意", "通过", "批准"];
/// So does one with such a name.
const NAMES_OF_YES: [&str; 5] = ["ok", "pass", "passed", "confirmed", "allowed"];
/// A variable with such a name can mean nothing but the decision. All that is no plain yes is doubtful there.
const NAMES_OF_APPROVAL: [&str; 3] = ["approved", "isapproved", "approve"];
/// A no in a variable with such a name is the decision too, so it contradicts an approving action.
const NAMES_OF_DECISION: [&str; 9] = [
    "rejected",
    "isrejected",
    "decision",
    "verdict",
    "outcome",
    "approvalresult",
    "approvalstatus",
    "审批结果",
    "审核结果",
];
/// A number whose name contains one of these is no flag.
const STEMS_OF_NUMBERS: [&str; 5] = ["amount", "count", "times", "金额", "次数"];
/// These actions only say that a form was sent.
const ACTIONS_OF_FORMS: [&str; 4] = ["submit", "done", "提交", "完成"];
/// A word that contains one of these says no.
const STEMS_OF_NO: [&str; 23] = [
    "abgelehnt",
    "駁回",
    "否決",
    "退回",
    "打回",
    "反对",
    "未通过",
    "reject",
    "declin",
    "deny",
    "denied",
    "refus",
    "disapprov",
    "disagree",
    "unapprov",
    "notapprov",
    "notaccept",
    "拒",
    "驳回",
    "否决",
    "不同意",
    "不通过",
    "不批准",
];
/// So do these words.
const WORDS_OF_NO: [&str; 6] = ["no", "n", "false", "0", "nok", "否"];
/// These are no approval either, though a model may name them as decisions that go on.
const WORDS_OF_HALT: [&str; 14] = [
    "fail",
    "failed",
    "return",
    "returned",
    "sendback",
    "rework",
    "cancel",
    "cancelled",
    "canceled",
    "veto",
    "notok",
    "nein",
    "不行",
    "取消",
];
/// A variable whose name ends with one of these may hold the word of a decision.
const NAMES_OF_WORDS: [&str; 10] = [
    "decision", "outcome", "result", "verdict", "action", "status", "结果", "结论", "状态", "意见",
];
/// A longer text in Chinese is a sentence, and no longer the word of a decision.
const WORD_CHARS_MAX: usize = 6;
/// What a model may expect in place of a word for no.
const WORDS_OF_YES: [&str; 5] = ["approve", "approved", "APPROVED", "yes", "true"];
/// Most doubtful variables of one completion. Each costs some dry runs.
const DOUBTS_MAX: usize = 8;

/// Refuses a completion with a no that would have no effect. `sent` has its variables.
pub(super) async fn check(
    engine: &Engine,
    request: &v1::CompleteTaskRequest,
    sent: &Value,
) -> Answered<()> {
    let action = request.decision.as_deref();
    if action.is_some_and(says_no) {
        return Ok(());
    }
    let mut doubts = doubts_in(sent, true);
    let are_decisions = !doubts.is_empty();
    // Beside a word of the caller, only a variable that can mean nothing else is a contradiction.
    if !are_decisions && action.is_none_or(|it| ACTIONS_OF_FORMS.contains(&plain(it).as_str())) {
        doubts = doubts_in(sent, false);
    }
    if doubts.is_empty() {
        return Ok(());
    }
    let as_sent = tried(engine, request, sent).await?;
    if as_sent.decisions.last().and_then(|it| it.decision.as_deref()).is_some_and(says_no) {
        return Ok(());
    }
    let mut unread = None;
    for (number, (pointer, opposites)) in doubts.into_iter().enumerate() {
        if number == DOUBTS_MAX
            || !is_read(engine, request, (sent, &as_sent), &pointer, opposites).await?
        {
            unread.get_or_insert(pointer);
        } else if are_decisions {
            // The no has its effect, and the other variables only repeat it.
            return Ok(());
        }
    }
    let Some(pointer) = unread else { return Ok(()) };
    let name = &pointer[1..];
    let message = format!(
        "{name} seems to say no, but this completion would count as an approval, and lead where a yes \
         does; send the action `reject`, or `approve` without a variable that contradicts it, or bind \
         the variable with <quorate:verdict variable=\"{name}\"/> in the task"
    );
    Err(refusal(Code::FailedPrecondition, "OPERATION_NOT_POSSIBLE", message))
}

/// True if the instance would go another way with a yes in that place.
async fn is_read(
    engine: &Engine,
    request: &v1::CompleteTaskRequest,
    (sent, as_sent): (&Value, &v1::Standing),
    pointer: &str,
    opposites: Vec<Value>,
) -> Answered<bool> {
    let way = |it: &v1::Standing| {
        let nodes = Vec::from_iter(it.current_nodes.iter().map(|it| it.node.clone()));
        (nodes, it.outcome.as_ref().map(|it| it.code.clone()))
    };
    for opposite in opposites {
        let mut other = sent.clone();
        *other.pointer_mut(pointer).expect("the doubt was found there") = opposite;
        match tried(engine, request, &other).await {
            Ok(standing)
                if standing.incident_count <= as_sent.incident_count
                    && way(&standing) != way(as_sent) =>
            {
                return Ok(true);
            }
            Err(status) if is_passing(&status) => return Err(status),
            _ => {}
        }
    }
    Ok(false)
}

/// Where the instance would stand after the completion with these variables.
async fn tried(
    engine: &Engine,
    request: &v1::CompleteTaskRequest,
    variables: &Value,
) -> Answered<v1::Standing> {
    let act =
        request.act.clone().map(|it| v1::Act { dry_run: true, view: v1::View::Full.into(), ..it });
    let request =
        v1::CompleteTaskRequest { act, variables_json: variables.to_string(), ..request.clone() };
    Ok(engine.call(request).await?.standing.unwrap_or_default())
}

/// The JSON pointer of a value that seems to say no, and the values that would say yes.
type Doubt = (String, Vec<Value>);

/// What the name of a variable or member says about its value.
#[derive(Clone, Copy)]
enum Meaning {
    /// All that is no plain yes is doubtful.
    Approval,
    /// A flag that says yes.
    Yes,
    /// A flag that says no.
    No,
    /// It may hold the word of a decision.
    Word,
    Unknown,
}

impl Meaning {
    fn of(name: &str, value: &Value) -> Self {
        let name = plain(name);
        let has = |stems: &[&str]| stems.iter().any(|it| name.contains(it));
        if NAMES_OF_APPROVAL.contains(&name.as_str()) {
            Self::Approval
        } else if value.is_number() && has(&STEMS_OF_NUMBERS) {
            Self::Unknown
        } else if has(&STEMS_OF_NO) {
            Self::No
        } else if has(&STEMS_OF_YES) || NAMES_OF_YES.contains(&name.as_str()) {
            Self::Yes
        } else if NAMES_OF_WORDS.iter().any(|it| name.ends_with(it)) {
            Self::Word
        } else {
            Self::Unknown
        }
    }

    /// The values that would say yes, if this one seems to say no.
    fn opposites(self, value: &Value) -> Option<Vec<Value>> {
        let words = || WORDS_OF_YES.map(Value::from).into_iter();
        let has_word = matches!(self, Self::Approval | Self::Yes | Self::Word);
        Some(match (self, value) {
            (Self::No, Value::Bool(true)) => vec![false.into()],
            (Self::No, Value::Number(_) | Value::String(_)) if says_yes(value) => {
                vec![false.into(), 0.into(), "false".into(), "no".into()]
            }
            (_, Value::Bool(false)) if has_word => vec![true.into()],
            (Self::Approval | Self::Yes, Value::Number(it)) if it.as_u64() == Some(0) => {
                vec![1.into()]
            }
            (_, Value::String(word))
                if is_refusal(word)
                    || (has_word
                        && (says_no(word) || WORDS_OF_HALT.contains(&plain(word).as_str()))) =>
            {
                words().collect()
            }
            (Self::Approval, Value::Array(items)) if items.is_empty() => vec![words().collect()],
            (Self::Approval, Value::Null | Value::Number(_) | Value::String(_))
                if !says_yes(value) =>
            {
                words().chain([true.into(), 1.into()]).collect()
            }
            _ => return None,
        })
    }
}

/// The doubts in the variables that can only be the decision, or in the others.
fn doubts_in(sent: &Value, of_decisions: bool) -> Vec<Doubt> {
    let mut doubts = Vec::new();
    for (name, value) in sent.as_object().into_iter().flatten() {
        let word = plain(name);
        let is_decision = NAMES_OF_APPROVAL.iter().chain(&NAMES_OF_DECISION).any(|it| *it == word);
        if is_decision == of_decisions {
            collect(value, Meaning::of(name, value), &mut vec![name.clone()], &mut doubts);
        }
    }
    doubts
}

/// Adds the doubts in the value at `path`, until there are too many.
fn collect(value: &Value, meaning: Meaning, path: &mut Vec<String>, doubts: &mut Vec<Doubt>) {
    if doubts.len() > DOUBTS_MAX {
        return;
    }
    if let Some(opposites) = meaning.opposites(value) {
        let parts = path.iter().map(|it| it.replace('~', "~0").replace('/', "~1"));
        doubts.push((format!("/{}", Vec::from_iter(parts).join("/")), opposites));
        return;
    }
    // Camunda 7 wraps every variable in an object with `value`.
    let members = value.as_object().into_iter().flatten().map(|(name, it)| {
        (name.clone(), if name == "value" { meaning } else { Meaning::of(name, it) }, it)
    });
    let items = value.as_array().into_iter().flatten().enumerate();
    for (part, meaning, it) in members.chain(items.map(|(at, it)| (at.to_string(), meaning, it))) {
        path.push(part);
        collect(it, meaning, path, doubts);
        path.pop();
    }
}

fn says_yes(value: &Value) -> bool {
    let word = value.to_string().trim_matches('"').to_lowercase();
    WORDS_OF_YES.contains(&word.as_str())
        || ["1", "y", "ok", "是", "同意", "通过"].contains(&word.as_str())
}

/// True for a text that is nothing but a refusal, whatever its variable is called.
fn is_refusal(text: &str) -> bool {
    let word = plain(text);
    let is_short = word.chars().count() <= WORD_CHARS_MAX;
    STEMS_OF_NO.iter().any(|stem| match stem.is_ascii() {
        true => matches!(word.strip_prefix(stem), Some("" | "e" | "d" | "ed")),
        false => is_short && word.contains(stem),
    })
}

fn says_no(word: &str) -> bool {
    let word = plain(word);
    WORDS_OF_NO.contains(&word.as_str()) || STEMS_OF_NO.iter().any(|it| word.contains(it))
}

/// A name or word in lower case, with only its letters and digits.
fn plain(text: &str) -> String {
    text.chars().filter(|it| it.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
