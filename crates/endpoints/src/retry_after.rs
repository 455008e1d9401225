//! Reads the header `Retry-After` (RFC 9110, 10.2.3): seconds, or a date. gRPC and Feishu have
//! headers of their own for it.

use hyper::HeaderMap;
use hyper::header::{DATE, RETRY_AFTER};
use jiff::Timestamp;
use jiff::fmt::rfc2822::DateTimeParser;

/// The milliseconds for which an answer asks its caller to wait. 0 if it does not, or not readably.
pub(crate) fn asked_ms(headers: &HeaderMap) -> u64 {
    let text = |name: &str| Some(headers.get(name)?.to_str().ok()?.trim());
    let date = |text| DateTimeParser::new().parse_timestamp(text).ok();
    let pushback_ms = text("grpc-retry-pushback-ms").and_then(|it| it.parse().ok());
    let Some(asked) = text(RETRY_AFTER.as_str()).or_else(|| text("x-ogw-ratelimit-reset")) else {
        return pushback_ms.unwrap_or(0);
    };
    if let Ok(seconds) = asked.parse::<f64>() {
        // The cast saturates, and makes 0 of what is negative.
        return (seconds * 1_000.0).ceil() as u64;
    }
    // The clock of the receiver may differ from ours, so its own date counts if it sends one.
    let now = text(DATE.as_str()).and_then(date).unwrap_or_else(Timestamp::now);
    date(asked).and_then(|it| it.duration_since(now).as_millis().try_into().ok()).unwrap_or(0)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn grpc_and_feishu_have_their_own_headers() {
        for (name, asked) in [("grpc-retry-pushback-ms", "3000"), ("x-ogw-ratelimit-reset", "3")] {
            let mut headers = HeaderMap::new();
            headers.insert(name, asked.parse().unwrap());
            assert_eq!(asked_ms(&headers), 3_000, "{name}");
        }
    }

    #[test]
    fn it_is_seconds_or_a_date_on_the_clock_of_the_receiver() {
        for (asked, ms) in [
            ("8", 8_000),
            ("0.5", 500),
            ("99999999999999999999999", u64::MAX),
            ("Sun, 06 Nov 1994 08:51:00 GMT", 120_000),
            ("Sun, 06 Nov 1994 08:00:00 GMT", 0),
            ("-3", 0),
            ("soon", 0),
        ] {
            let headers = [(RETRY_AFTER, asked), (DATE, "Sun, 06 Nov 1994 08:49:00 GMT")];
            let headers = headers.map(|(name, text)| (name, text.parse().unwrap()));
            assert_eq!(asked_ms(&HeaderMap::from_iter(headers)), ms, "{asked}");
        }
    }
}
