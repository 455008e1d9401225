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
/// A word that contains one of these says no.
const STEMS_OF_NO: [&str; 16] = [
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
/// A variable whose name ends with one of these may hold the word of a decision.
const NAMES_OF_WORDS: [&str; 6] = ["decision", "outcome", "result", "verdict", "action", "status"];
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
    let mut doubts = Vec::new();
    collect(sent, "", &mut doubts);
    // Beside a word of the caller, only a variable that can mean nothing else is a contradiction.
    if request.decision.is_some() {
        doubts.retain(|it| {
            let name = plain(&it.0);
            name == "rejected" || NAMES_OF_APPROVAL.contains(&name.as_str())
        });
    }
    if doubts.is_empty() || request.decision.as_deref().is_some_and(says_no) {
        return Ok(());
    }
    let as_sent = tried(engine, request, sent).await?;
    if as_sent.decisions.last().and_then(|it| it.decision.as_deref()).is_some_and(says_no) {
        return Ok(());
    }
    for (number, (pointer, opposites)) in doubts.into_iter().enumerate() {
        if number == DOUBTS_MAX
            || !is_read(engine, request, (sent, &as_sent), &pointer, opposites).await?
        {
            let name = &pointer[1..];
            let message = format!(
                "{name} seems to say no, but this completion would count as an approval, and lead where a yes \
                 does; send the action `reject` or `approve`, or bind the variable with \
                 <quorate:verdict variable=\"{name}\"/> in the task"
            );
            return Err(refusal(Code::FailedPrecondition, "OPERATION_NOT_POSSIBLE", message));
        }
    }
    Ok(())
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

/// Adds the JSON pointer of each member that seems to say no, with the values that would say yes.
fn collect(object: &Value, around: &str, doubts: &mut Vec<(String, Vec<Value>)>) {
    for (name, value) in object.as_object().into_iter().flatten() {
        let pointer = format!("{around}/{}", name.replace('~', "~0").replace('/', "~1"));
        let name = plain(name);
        let is_of_no = STEMS_OF_NO.iter().any(|it| name.contains(it));
        let is_of_yes = !is_of_no
            && (STEMS_OF_YES.iter().any(|it| name.contains(it))
                || NAMES_OF_YES.contains(&name.as_str()));
        let has_word = is_of_yes || NAMES_OF_WORDS.iter().any(|it| name.ends_with(it));
        let opposites = match value {
            Value::Bool(true) if is_of_no => vec![false.into()],
            Value::Bool(false) if has_word => vec![true.into()],
            Value::Number(it)
                if is_of_yes && it.as_u64() == Some(0) && !name.contains("amount") =>
            {
                vec![1.into()]
            }
            Value::String(word) if has_word && says_no(word) => {
                WORDS_OF_YES.map(Value::from).into()
            }
            Value::Null | Value::Number(_) | Value::String(_)
                if NAMES_OF_APPROVAL.contains(&name.as_str()) && !says_yes(value) =>
            {
                WORDS_OF_YES.map(Value::from).into_iter().chain([true.into(), 1.into()]).collect()
            }
            _ => {
                collect(value, &pointer, doubts);
                continue;
            }
        };
        doubts.push((pointer, opposites));
    }
}

fn says_yes(value: &Value) -> bool {
    let word = value.to_string().trim_matches('"').to_lowercase();
    WORDS_OF_YES.contains(&word.as_str()) || ["1", "y", "同意", "通过"].contains(&word.as_str())
}

fn says_no(word: &str) -> bool {
    let word = plain(word);
    WORDS_OF_NO.contains(&word.as_str()) || STEMS_OF_NO.iter().any(|it| word.contains(it))
}

/// A name or word in lower case, with only its letters and digits.
fn plain(text: &str) -> String {
    text.chars().filter(|it| it.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}
