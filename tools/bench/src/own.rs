//! Measures first pages of a person's own lists among very many finished requests.
//!
//! The times are those of a client on loopback with one request in flight, so the server takes less. A
//! program that may see everything reads only rows. For a person, the server also reads each line's instance,
//! to check what it may show.

use std::error::Error;
use std::time::Instant;

use futures::{StreamExt as _, TryStreamExt as _, stream};
use quorate_client::{Client, api as v1};
use uuid::Uuid;

use crate::approval::{connect, deploy_model};
use crate::server::Servers;
use crate::{Options, figure};

const MODEL: &str = r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL"
    xmlns:quorate="https://quorate.dev/bpmn" targetNamespace="https://quorate.dev/bench">
  <process id="expense" isExecutable="true">
    <extensionElements>
      <quorate:policies number="BX-{yyyy}{MM}-{seq:4}" title="= reason" searchable="amount"/>
    </extensionElements>
    <startEvent id="submitted"/>
    <sequenceFlow sourceRef="submitted" targetRef="manager"/>
    <userTask id="manager" name="Manager approves" quorate:assignee="= approver"/>
    <sequenceFlow sourceRef="manager" targetRef="approved"/>
    <endEvent id="approved" quorate:outcome="approved"/>
  </process>
</definitions>"#;
/// Each person has started so many requests, and has approved as many.
const REQUESTS_OF_PERSON: usize = 200;
/// Lines of a page.
const PAGE_ITEMS: u32 = 50;
/// Pages of one measurement, each of another person if there are enough.
const PAGES: usize = 300;
/// A prime, so that the pages reach the people in a mixed order.
const STRIDE: usize = 7_919;
/// Requests in flight while the server is filled.
const REQUESTS_MAX: usize = 256;
/// People who sign in at once.
const SIGN_INS_MAX: usize = 20;

type Done<T> = Result<T, Box<dyn Error>>;

pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    run(options).await.map_err(|error| error.to_string())
}

async fn run(options: &Options) -> Done<()> {
    let people = options.listed() / REQUESTS_OF_PERSON;
    if people < 2 {
        return Err(format!("--waiting must be at least {}", 2 * REQUESTS_OF_PERSON).into());
    }
    let servers = Servers::start_with_sign_in(1, options).await?;
    let root = connect(&servers.endpoints[0], servers.token.as_deref()).await?;
    deploy_model(&root, "expense.bpmn", MODEL).await?;
    let requests = (0..options.listed()).map(|at| request(&root, at, people));
    stream::iter(requests).buffer_unordered(REQUESTS_MAX).try_collect::<()>().await?;
    servers.rest().await;
    let mut turn = 0;
    for (list, is_person) in
        [("done", false), ("initiated", false), ("done", true), ("initiated", true)]
    {
        let (mut p50_ms, mut p99_ms) = (Vec::new(), Vec::new());
        for _ in 0..options.runs {
            let users = Vec::from_iter((turn..turn + PAGES).map(|it| person(it * STRIDE, people)));
            turn += PAGES;
            let client_of = async |user: &String| match is_person {
                true => sign_in(&servers, &root, user).await,
                false => Ok(root.clone()),
            };
            // A new token takes a while to hold everywhere, so many are made at once.
            let clients = stream::iter(&users).map(client_of).buffered(SIGN_INS_MAX);
            let clients: Vec<Client> = clients.try_collect().await?;
            let mut times = Vec::with_capacity(PAGES);
            for (client, user) in clients.iter().zip(users) {
                let since = Instant::now();
                page(client, list, user).await?;
                times.push(since.elapsed());
            }
            p50_ms.push(figure::quantile_ms(&mut times, 0.5));
            p99_ms.push(figure::quantile_ms(&mut times, 0.99));
        }
        let caller = if is_person { "person" } else { "program" };
        figure::print(&format!("own_{list}_{caller}_p50_ms"), &p50_ms, "ms");
        figure::print(&format!("own_{list}_{caller}_p99_ms"), &p99_ms, "ms");
    }
    Ok(())
}

fn person(number: usize, people: usize) -> String {
    format!("person-{}", number % people)
}

/// A client of a person without rights. As in the console, the counts are read before a list.
async fn sign_in(servers: &Servers, root: &Client, user: &str) -> Done<Client> {
    let token = v1::CreateTokenRequest { owner: user.into(), rights: Vec::new(), lasts_ms: None };
    let client = connect(&servers.endpoints[0], Some(&root.call(token).await?.secret)).await?;
    client.call(v1::CountInboxRequest { user: user.into(), ..Default::default() }).await?;
    Ok(client)
}

/// Starts a request, and lets the next person approve it.
async fn request(root: &Client, number: usize, people: usize) -> Done<()> {
    let approver = person(number + 1, people);
    let start = v1::StartInstanceRequest {
        request_id: Some(Uuid::now_v7().to_string()),
        definition_key: "expense".into(),
        initiator: Some(person(number, people)),
        variables_json: format!(
            r#"{{"amount":{number},"reason":"travel to a customer","approver":"{approver}"}}"#
        ),
        ..Default::default()
    };
    let standing = root.call(start).await?.standing.unwrap_or_default();
    let task = standing.current_nodes.first().ok_or("a start opened no task")?.key;
    let approval = v1::CompleteTaskRequest {
        task: Some(task.into()),
        act: Some(v1::Operator::new(&approver, &[]).into()),
        decision: Some("approve".into()),
        ..Default::default()
    };
    root.call(approval).await?;
    Ok(())
}

/// Reads the first page of a list, which must be full.
async fn page(client: &Client, list: &str, user: String) -> Done<()> {
    let page = Some(v1::Page { page_size: PAGE_ITEMS, cursor: None });
    let lines = if list == "done" {
        client.call(v1::ListDoneRequest { user, page, ..Default::default() }).await?.items.len()
    } else {
        let request = v1::ListInitiatedRequest { user, page, ..Default::default() };
        client.call(request).await?.instances.len()
    };
    if lines != PAGE_ITEMS as usize {
        return Err(format!("a page of {list} has {lines} lines").into());
    }
    Ok(())
}
