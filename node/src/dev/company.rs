//! The small invented company of `quorate dev`: people, processes, waiting approvals, and a stand-in
//! for its ERP. It uses the public API only.

use clap::ValueEnum;
use quorate_client::{Client, Error, Job, JobFailure, Variables, api};
use serde::Deserialize;
use serde_json::{Value, json};

const PEOPLE: &str = include_str!("../../demo/company/people.json");
const REQUESTS: &str = include_str!("../../demo/company/requests.json");
const PROCESSES: [(&str, &str); 3] = [
    ("purchase.bpmn", include_str!("../../demo/company/purchase.bpmn")),
    ("time-off.bpmn", include_str!("../../demo/company/time-off.bpmn")),
    ("travel.bpmn", include_str!("../../demo/company/travel.bpmn")),
];

/// The language of the company.
#[derive(Debug, Clone, Copy, ValueEnum)]
pub enum CompanyLanguage {
    /// English
    En,
    /// Chinese
    Zh,
}

impl CompanyLanguage {
    /// The files have both languages, as in `«English|Chinese»`.
    fn choose(self, text: &str) -> String {
        let parts = text.split(['«', '»']).enumerate();
        let chosen = parts.map(|(at, part)| match (at % 2, part.split_once('|'), self) {
            (1, Some((english, _)), Self::En) => english,
            (1, Some((_, chinese)), Self::Zh) => chinese,
            _ => part,
        });
        chosen.collect()
    }
}

/// An instance, and what people have done in it.
#[derive(Deserialize)]
struct Request {
    process: String,
    key: String,
    by: String,
    variables: Value,
    acts: Vec<Act>,
}

#[derive(Deserialize)]
struct Act {
    node: String,
    user: String,
    decision: Option<String>,
    opinion: Option<String>,
    variables: Option<Value>,
    /// The reason, if the person returns it to the initiator.
    returns: Option<String>,
}

/// Fills an empty server.
pub(super) async fn found(client: &Client, language: CompanyLanguage) -> Result<(), Error> {
    let (resource, content) = ("people.json".to_owned(), language.choose(PEOPLE).into());
    client.call(api::ImportDirectoryRequest { resource, content, ..Default::default() }).await?;
    let resource = |(name, text): (&str, &str)| api::Resource {
        name: name.to_owned(),
        content: language.choose(text).into(),
    };
    client
        .call(api::DeployRequest { resources: PROCESSES.map(resource).into(), dry_run: false })
        .await?;
    let requests: Vec<Request> =
        serde_json::from_str(&language.choose(REQUESTS)).expect("the file has this form");
    futures::future::try_join_all(requests.into_iter().map(|it| play(client, it))).await.map(drop)
}

async fn play(client: &Client, request: Request) -> Result<(), Error> {
    let Request { process, key, by, variables, acts } = request;
    let start = json!({"definition_key": process, "business_key": key, "initiator": by, "variables": variables});
    let mut reply = client.call_json("StartInstance", start).await?;
    for act in acts {
        let mut waiting = reply["standing"]["current_nodes"].as_array().into_iter().flatten();
        let is_theirs = |it: &&Value| {
            let holder = it["waits_for"]["assignee"].as_str();
            it["node"] == act.node && holder.is_none_or(|holder| holder == act.user)
        };
        let task = waiting.find(is_theirs).unwrap_or(&Value::Null);
        let operator = json!({"user": act.user, "groups": task["waits_for"]["candidate_groups"]});
        let mut body = json!({"task_key": task["key"], "operator": operator});
        let method = if let Some(reason) = act.returns {
            (body["to"], body["reason"]) = ("initiator".into(), reason.into());
            "ReturnTask"
        } else {
            body["decision"] = act.decision.as_deref().unwrap_or("approve").into();
            (body["opinion"], body["variables"]) = (act.opinion.into(), act.variables.into());
            "TaskService.CompleteTask"
        };
        reply = client.call_json(method, body).await?;
    }
    Ok(())
}

/// The ERP books what has a cost centre of four digits. So some instances hang until somebody mends them.
pub(super) async fn erp(client: Client) {
    let book = async |job: Job| {
        let centre = job.variables.get("cost_centre").and_then(Value::as_str).unwrap_or_default();
        if centre.len() == 4 && centre.bytes().all(|it| it.is_ascii_digit()) {
            return Ok(Variables::new());
        }
        let message = "422 Unprocessable: cost_centre must have four digits, such as 4100";
        Err(JobFailure { attempts_left: Some(0), ..JobFailure::new(message) })
    };
    if let Err(error) = client.worker("company-erp").name("erp").run(book).await {
        tracing::warn!(event = "company_erp_stopped", %error);
    }
}

/// Seals every contract of the designer's purchase template.
pub(super) async fn seals(client: Client) {
    let seal = async |_: Job| Ok(Variables::new());
    if let Err(error) = client.worker("seal-contract").name("seals").run(seal).await {
        tracing::warn!(event = "company_seals_stopped", %error);
    }
}
