//! Effects in golden scripts: how their facts are printed, and what receivers get and answer.

use engine::{
    Attempted, CallerOrder, Command, DispatchAction, DispatchEvent, EffectEvent, Event, Fate,
};
use serde_json::{Value as Json, json};

use super::Driver;
use super::print::node;
use super::script::Words;

/// `sees <job>`: the key and the variables that its worker or its endpoint gets.
pub fn sees(w: &Words<'_>) -> Result<String, String> {
    let (id, instance) = (w.id(1)?, &w.driver.instance);
    let open = instance.activity(id).ok_or("it is not open")?;
    let call = instance.job(id).ok_or("it is no job")?.dispatch;
    let sent = w.driver.events.iter().rev().find_map(|event| match event {
        Event::Dispatch(DispatchEvent::Opened(it)) if Some(it.id) == call => Some(&it.request),
        _ => None,
    });
    let (key, variables) = match sent {
        Some(request) => {
            let request: Json = serde_json::from_str(request).expect("a request is JSON");
            (request["event_key"].clone(), request["variables"].clone())
        }
        None => (
            json!(
                instance.job_key(None, node(w.driver, open.element), id).map(|it| it.to_string())
            ),
            expr::Value::Context(instance.variables_seen(open.branch).into()).to_json(),
        ),
    };
    Ok(format!("= key {key} with {variables}\n"))
}

/// `answer <job>`: its endpoint sets `$name=value`, or answers `error=CODE`, or `fails`.
pub fn answer(w: &Words<'_>) -> Result<Command, String> {
    let instance = &w.driver.instance;
    let id = instance.job(w.id(1)?).and_then(|it| it.dispatch).ok_or("it has no call")?;
    let body = match w.get("error") {
        Some(code) => json!({"error": {"code": code}}),
        None => json!({"variables": expr::Value::Context(w.set().into()).to_json()}),
    };
    let answer = if w.words.contains(&"refuses") {
        Err(engine::AttemptFailed { is_final: true, .."status 400".to_owned().into() })
    } else if w.words.contains(&"fails") {
        Err("no answer".to_owned().into())
    } else {
        Ok(body.to_string())
    };
    let attempt = Attempted {
        fence: instance.dispatches()[&id].progress.fence,
        owner: "node".to_owned(),
        took_ms: 0,
        answer,
    };
    Ok(Command::Dispatch(id, DispatchAction::Answer(attempt)))
}

pub fn fact(driver: &Driver, event: &EffectEvent) -> String {
    match event {
        EffectEvent::Dropped(it) => {
            format!("effect of {} visit {} {}", node(driver, it.element), it.visit, fate(it.fate))
        }
        EffectEvent::AnswerAwaited(it) => format!("b{} awaits job #{}", it.branch, it.job),
        EffectEvent::UndoingQueued(it) => {
            format!("{} visit {} is undone next", node(driver, it.element), it.visit)
        }
        EffectEvent::KeyKept(it) => format!("the key {} is kept", it.key),
        EffectEvent::Recalled(it) => format!("b{} has the data of {}", it.branch, it.node),
    }
}

pub fn order(order: &CallerOrder) -> String {
    match order {
        CallerOrder::Hold(_) => "hold".to_owned(),
        CallerOrder::Release(_) => "release".to_owned(),
        CallerOrder::Drop(it) => format!("its work {}", fate(*it)),
    }
}

fn fate(fate: Fate) -> &'static str {
    match fate {
        Fate::Stays => "stays",
        Fate::Undone => "is undone",
    }
}
