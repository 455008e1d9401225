//! Fills a cluster with data, for the measurements that move all of it.

use quorate_client::{Client, api as v1};
use uuid::Uuid;

use crate::approval::{MODEL, deploy_model, start_all, start_request};

/// Size of the text that each instance has in its variables.
const TEXT_BYTES: u64 = 16_000;

/// Starts waiting approvals whose variables have `megabytes` in all. They are random, so that the
/// store can't compress them away. Also deploys the usual approval, whose inbox stays empty.
pub(crate) async fn fill(client: &Client, megabytes: u64) -> Result<(), String> {
    deploy_model(client, "approval.bpmn", MODEL).await?;
    let archive = MODEL.replace(r#"id="approval""#, r#"id="archive""#);
    deploy_model(client, "archive.bpmn", &archive.replace("managers", "archivists")).await?;
    let count = (megabytes * 1_000_000).div_ceil(TEXT_BYTES);
    let count = usize::try_from(count).map_err(|error| error.to_string())?;
    start_all(std::slice::from_ref(client), count, |_| v1::StartInstanceRequest {
        definition_key: "archive".into(),
        variables_json: format!(r#"{{"scan":"{}"}}"#, random_text()),
        ..start_request()
    })
    .await
}

/// Characters from `#` to `~`, without the backslash. JSON needs no escape for them.
fn random_text() -> String {
    let mut state = Uuid::now_v7().as_u64_pair().1 | 1;
    let character = |_| {
        state ^= state << 13;
        state ^= state >> 7;
        state ^= state << 17;
        match b'#' + (state % 92).to_le_bytes()[0] {
            b'\\' => '!',
            byte => char::from(byte),
        }
    };
    (0..TEXT_BYTES).map(character).collect()
}
