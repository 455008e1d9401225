//! What the engine sends to hosts and endpoints, when it tries again, and who may answer for them.

use engine::{
    AttemptFailed, Attempted, Command, DispatchAction, DispatchEvent, Event, FailJob, Millis,
    ThrowError, ThrowEscalation, Variables,
};
use serde_json::{Value, json};

use crate::support::notation::escape;
use crate::support::{self, Driver, EPOCH};

/// An instance that has come to the service task `call`.
fn calling(attributes: &str, inside: &str, variables: &[&str]) -> Driver {
    let mut driver = Driver::new(support::model_of_file(&format!(
        r#"<definitions xmlns="http://www.omg.org/spec/BPMN/20100524/MODEL" xmlns:q="https://quorate.dev/bpmn"
            xmlns:flowable="http://flowable.org/bpmn" xmlns:zeebe="http://camunda.org/schema/zeebe/1.0"
            xmlns:camunda="http://camunda.org/schema/1.0/bpmn">
        <process id="test" isExecutable="true"><startEvent id="s"/><endEvent id="e"/>
        <serviceTask id="call" {attributes}><extensionElements>{inside}</extensionElements></serviceTask>
        <sequenceFlow sourceRef="s" targetRef="call"/><sequenceFlow sourceRef="call" targetRef="e"/>
        </process></definitions>"#
    )));
    driver.start(variables).expect("it starts");
    driver
}

fn flowable(fields: &[(&str, &str)], variables: &[&str]) -> Driver {
    let field = |(name, text): &(&str, &str)| {
        let text = escape(text);
        format!(
            r#"<flowable:field name="{name}"><flowable:expression>{text}</flowable:expression></flowable:field>"#
        )
    };
    calling(r#"flowable:type="http""#, &String::from_iter(fields.iter().map(field)), variables)
}

fn camunda_8(inputs: &[(&str, &str)], variables: &[&str]) -> Driver {
    let input = |(name, text): &(&str, &str)| {
        format!(r#"<zeebe:input target="{name}" source="{}"/>"#, escape(text))
    };
    let inputs = String::from_iter(inputs.iter().map(input));
    let inside = format!(
        r#"<zeebe:taskDefinition type="io.camunda:http-json:1"/><zeebe:ioMapping>{inputs}</zeebe:ioMapping>"#
    );
    calling("", &inside, variables)
}

/// A member of the newest request, or `incident` if the task has made none.
fn sent(driver: &Driver, member: &str) -> String {
    let request = driver.events.iter().rev().find_map(|it| match it {
        Event::Dispatch(DispatchEvent::Opened(opened)) => opened.request.parse::<Value>().ok(),
        _ => None,
    });
    let Some(request) = request else {
        let (_, incident) = driver.instance.incidents().iter().next().expect("it says why");
        assert!(incident.message.contains("does not fit"), "{}", incident.message);
        return "incident".to_owned();
    };
    request[member].as_str().expect("it is a text").to_owned()
}

fn x(text: &str) -> String {
    format!("x={}", json!(text))
}

#[test]
fn a_value_stays_in_its_place_of_a_url() {
    for (written, value, url) in [
        ("http://h/s/${x}/check", "acme", "http://h/s/acme/check"),
        ("http://h/s/${x}/check", "../pay/7?x=", "http://h/s/..%2Fpay%2F7%3Fx%3D/check"),
        ("http://h/s/${x}/check", "张 %2e\\", "http://h/s/%E5%BC%A0%20%252e%5C/check"),
        ("http://h/s/${x}/check", "..", "incident"),
        ("http://h/s/${x}${x}/check", ".", "incident"),
        ("http://h/s/${x}", "", "incident"),
        ("http://h/s/all${x}", "", "http://h/s/all"),
        ("http://h/s${x}", "/../pay", "http://h/s%2F..%2Fpay"),
        ("http://h/s?a=${x}&b=1", "1&b=2#", "http://h/s?a=1%26b%3D2%23&b=1"),
        ("http://${x}/s", "erp.example:8080", "http://erp.example:8080/s"),
        ("http://${x}.example/s", "h/pay?", "incident"),
        ("http://h${x}", "@other", "incident"),
        ("http://h/${empty x ? 'a/b' : x}", "", "http://h/a/b"),
        // The model leaves the URL, its beginning or its path to a value.
        ("${x}", "http://h/a/b?c=d&e", "http://h/a/b?c=d&e"),
        ("${x}/s/${x}", "http://h/a", "http://h/a/s/http%3A%2F%2Fh%2Fa"),
        ("${x}&b=1", "http://h/s?a=1", "http://h/s?a=1&b=1"),
        ("${x}/check", "http://h/pay?a=", "incident"),
        ("http://h${x}", "/a/b?c=d", "http://h/a/b?c=d"),
        ("${base}${x}", "/a/b", "http://h/api/a/b"),
        ("${base}${x}", "/%2E./pay", "incident"),
        ("${base}/${x}", "/a", "http://h/api/%2Fa"),
    ] {
        let driver = flowable(&[("requestUrl", written)], &[&x(value), "base=http://h/api"]);
        assert_eq!(sent(&driver, "url"), url, "{written} with {value}");
    }
}

#[test]
fn every_way_to_join_a_url_encodes_its_values() {
    let (value, url) = (x("a/b"), "http://h/s/a%2Fb");
    for written in [
        r#"="http://h/s/" + x"#,
        r#"=("http://h" + "/s/") + string(x)"#,
        r#"=if x = null then "http://h" else "http://h/s/" + x"#,
        r#"=string join(["http://h", null, "s", x], "/")"#,
    ] {
        assert_eq!(sent(&camunda_8(&[("url", written)], &[&value]), "url"), url, "{written}");
    }
    let renamed = camunda_8(&[("link", r#"="http://h/s/" + x"#), ("url", "=link")], &[&value]);
    assert_eq!(sent(&renamed, "url"), url);
    let connector = r#"<camunda:connector><camunda:connectorId>http-connector</camunda:connectorId>
        <camunda:inputOutput><camunda:inputParameter name="url">http://h/s/${x}</camunda:inputParameter>
        </camunda:inputOutput></camunda:connector>"#;
    assert_eq!(sent(&calling("", connector, &[&value]), "url"), url);
}

#[test]
fn a_value_stays_in_its_place_of_a_body() {
    let (json, form) = ("application/json", "application/x-www-form-urlencoded");
    for (media_type, written, value, body) in [
        (json, r#"{"a": "${x}"}"#, x(r#"", "b": "\"#), r#"{"a": "\", \"b\": \"\\"}"#),
        ("", r#"{"a": "\"${x}\""}"#, x("1\n2"), r#"{"a": "\"1\n2\""}"#),
        ("text/plain", r#"["${x}"]"#, x("\""), r#"["\""]"#),
        (json, "{'a': '${x}'}", x("'"), r"{'a': '\u0027'}"),
        (json, r#"{"a": "${x}"}"#, r#"x={"b":1}"#.into(), r#"{"a": "{\"b\":1}"}"#),
        (json, r#"{"a": ${x}}"#, r#"x={"b":1}"#.into(), r#"{"a": {"b":1}}"#),
        (json, r#"{"a": ${x}}"#, x("12"), r#"{"a": 12}"#),
        (json, r#"{"a": ${x}}"#, "x=null".into(), r#"{"a": null}"#),
        (json, r#"{"a": ${x}}"#, x(r#"1, "b": true"#), "incident"),
        (json, "${x}", x(r#"{"a": "b"}"#), r#"{"a": "b"}"#),
        (form, "a=${x}&b=1", x("1&b=2"), "a=1%26b%3D2&b=1"),
        ("", "<a>${x}</a>", x("</a>&"), "<a>&lt;/a&gt;&amp;</a>"),
        ("", "<a><![CDATA[${x}]]></a>", x("]]>"), "<a><![CDATA[]]]]><![CDATA[>]]></a>"),
        ("", "<a b='${x}'/>", x("1\t2\r\n"), "<a b='1&#9;2&#13;&#10;'/>"),
        ("", "<a><![CDATA[${x}]]></a>", x("\r\n"), "<a><![CDATA[]]>&#13;<![CDATA[\n]]></a>"),
        ("", "<a>${x}</a>", x("\u{1}"), "incident"),
        ("", "<a><![CDATA[${x}]]></a>", x("\u{ffff}"), "incident"),
        ("", "[${x}] is \"${x}\"", x("a\"b"), "[a\"b] is \"a\"b\""),
    ] {
        let header = format!("Content-Type:{media_type}");
        let fields =
            [("requestUrl", "http://h"), ("requestBody", written), ("requestHeaders", &header)];
        assert_eq!(sent(&flowable(&fields, &[&value]), "body"), body, "{written} with {value}");
    }
}

#[test]
fn a_value_that_does_not_fit_is_mended_at_its_incident() {
    let mut driver = flowable(&[("requestUrl", "http://h/s/${x}")], &["x=.."]);
    let incident = *driver.instance.incidents().keys().next().unwrap();
    let variables = support::variables(&["x=acme"]);
    driver.command(&Command::ResolveIncident { incident, variables }).unwrap();
    assert_eq!(sent(&driver, "url"), "http://h/s/acme");
}

/// The pause after the first attempt of the only dispatch, in milliseconds.
fn pause_after(mut driver: Driver, answer: Result<String, AttemptFailed>) -> u64 {
    let (id, dispatch) = driver.instance.dispatches().iter().next().unwrap();
    let (id, fence) = (*id, dispatch.progress.fence);
    let attempt = Attempted { fence, owner: "node 1".into(), took_ms: 0, answer };
    driver.command(&Command::Dispatch(id, DispatchAction::Answer(attempt))).unwrap();
    let Millis(due) = driver.instance.dispatches()[&id].progress.until.expect("it is paused");
    due - EPOCH.0
}

#[test]
fn a_pause_lasts_as_long_as_the_receiver_asks_up_to_two_days() {
    for (retry_after_ms, pause_ms) in
        [(0, 1_000), (5, 1_000), (8_000, 8_000), (u64::MAX, 172_800_000)]
    {
        let busy = AttemptFailed { retry_after_ms, .."busy".to_owned().into() };
        assert_eq!(pause_after(calling(r#"q:endpoint="erp""#, "", &[]), Err(busy)), pause_ms);
    }
    let busy = json!({"status": 429, "body": "", "retry_after_ms": 8_000}).to_string();
    for task in [
        camunda_8(&[("url", "http://h")], &[]),
        flowable(&[("requestUrl", "http://h"), ("failStatusCodes", "4XX")], &[]),
    ] {
        assert_eq!(pause_after(task, Ok(busy.clone())), 8_000);
    }
}

#[test]
fn nobody_reports_a_call_that_the_engine_makes() {
    let calls = [calling(r#"q:endpoint="erp""#, "", &[]), camunda_8(&[("url", "http://h")], &[])];
    for mut driver in calls {
        let (job, none) = (driver.open("call").unwrap(), Variables::new);
        let (code, message) = (|| "NO".to_owned(), String::new);
        for report in [
            Command::CompleteJob { job, attempt: None, variables: none() },
            Command::FailJob(FailJob {
                job,
                attempt: None,
                attempts_left: Some(0),
                backoff_ms: 0,
                message: message(),
                variables: none(),
            }),
            Command::ThrowError(ThrowError {
                activity: job,
                attempt: None,
                code: code(),
                message: message(),
                variables: none(),
            }),
            Command::ThrowEscalation(ThrowEscalation {
                activity: job,
                code: code(),
                variables: none(),
            }),
        ] {
            assert_eq!(driver.command(&report).unwrap_err().code(), "JOB_NOT_AVAILABLE");
        }
    }
}
