//! The group bots of DingTalk, WeCom and Feishu. A notice mentions its person in the group.

use base64::prelude::{BASE64_STANDARD, Engine};
use futures::future::BoxFuture;
use hyper::Request;
use ring::hmac;
use serde_json::{Value, json};
use url::Url;

use super::Protocol;
use super::http::{Http, exchange};
use crate::notice::{Channel, Worded};
use crate::secret::Secret;
use crate::{CallFailed, CloudEvent};

/// Most bytes of a text. WeCom takes 2,048.
const TEXT_BYTES_MAX: usize = 2_000;

pub(super) struct Bot(pub(super) Http);

fn signed(key: &str, text: &str) -> String {
    BASE64_STANDARD
        .encode(hmac::sign(&hmac::Key::new(hmac::HMAC_SHA256, key.as_bytes()), text.as_bytes()))
}

impl Bot {
    fn request(&self, Worded { channel, address, text }: Worded) -> (Url, Value) {
        let (to, now) = (&self.0.to, jiff::Timestamp::now());
        let (mut url, token) = (to.url.clone(), to.token.as_ref().map_or("", |it| &it.0));
        // A title must not mention anybody.
        let text = text.replace('<', "＜");
        let text = &text[..text.floor_char_boundary(TEXT_BYTES_MAX)];
        let body = match channel {
            Channel::DingTalk => {
                url.query_pairs_mut().append_pair("access_token", token);
                if let Some(Secret(secret)) = &to.secret {
                    let now = now.as_millisecond().to_string();
                    url.query_pairs_mut()
                        .append_pair("timestamp", &now)
                        .append_pair("sign", &signed(secret, &format!("{now}\n{secret}")));
                }
                json!({"msgtype": "text", "text": {"content": text}, "at": {"atUserIds": [address]}})
            }
            Channel::WeCom => {
                url.query_pairs_mut().append_pair("key", token);
                json!({"msgtype": "text", "text": {"content": text, "mentioned_list": [address]}})
            }
            Channel::Feishu => {
                url.set_path(&format!("{}/{token}", to.url.path().trim_end_matches('/')));
                let text = format!("<at user_id=\"{address}\"></at> {text}");
                let mut body = json!({"msg_type": "text", "content": {"text": text}});
                if let Some(Secret(secret)) = &to.secret {
                    body["timestamp"] = now.as_second().to_string().into();
                    body["sign"] = signed(&format!("{}\n{secret}", now.as_second()), "").into();
                }
                body
            }
            Channel::Mail => unreachable!("mail has another protocol"),
        };
        (url, body)
    }

    async fn post(&self, event: &CloudEvent) -> Result<String, CallFailed> {
        let Http { to, client, .. } = &self.0;
        let (url, body) = self.request(super::worded(to, event)?);
        let request = Request::post(url.as_str())
            .header("content-type", "application/json")
            .body(body.to_string());
        let (head, answer) = exchange(client, request, to.config.answer_bytes_max).await?;
        let answer = self.0.hidden(answer.unwrap_or_default());
        // All three refuse with status 200 and a code.
        let said: Value = serde_json::from_str(&answer).unwrap_or_default();
        if head.status.is_success() && (said["errcode"] == 0 || said["code"] == 0) {
            return Ok(answer);
        }
        let message = format!("the bot did not take it: {} {answer}", head.status);
        let mut failed = CallFailed::once(message).with_wait_of(&head.headers);
        if failed.retry_after_ms == 0 {
            failed.retry_after_ms = ban_ms(head.status.as_u16(), &said);
        }
        Err(failed)
    }
}

impl Protocol for Bot {
    fn send<'a>(&'a self, event: &'a CloudEvent) -> BoxFuture<'a, Result<String, CallFailed>> {
        Box::pin(self.post(event))
    }
}

/// How long a chat takes nothing after this answer. None of them says so in its body.
fn ban_ms(status: u16, said: &Value) -> u64 {
    match (status, said["errcode"].as_u64().or(said["code"].as_u64())) {
        // DingTalk shuts out a bot that is too fast for ten minutes.
        (_, Some(130_101 | 410_100)) => 600_000,
        // WeCom and Feishu count by the minute.
        (429, _) | (_, Some(45_009 | 11_232)) => 60_000,
        _ => 0,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_bot_that_was_too_fast_waits_as_long_as_its_chat_counts() {
        let codes = [("errcode", 130_101), ("errcode", 45_009), ("code", 11_232), ("code", 19_021)];
        let waits = codes.map(|(name, code)| ban_ms(200, &json!({name: code})));
        assert_eq!(waits, [600_000, 60_000, 60_000, 0]);
    }
}
