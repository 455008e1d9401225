//! The way to an endpoint: forms, TLS, secrets, addresses, limits, and a configuration that changes.

use std::path::Path;
use std::sync::Arc;

use rustls::pki_types::{CertificateDer, PrivateKeyDer, pem::PemObject};

use super::*;

#[test]
fn a_model_with_a_wrong_handler_is_refused_with_place_and_hint() {
    let _own =
        own_cluster(Settings::quick(1).endpoint("endpoints.erp", "kafka://127.0.0.1/events"));
    let at_task = |events, options| person("n2", "bob", &handler(events, options));
    for (node, rule, hint) in [
        (at_task(SUBMIT, ""), "endpoint-cannot-answer", "HTTP or gRPC"),
        (at_task(SUBMIT, "").replace("erp", "crm"), "endpoint-unknown", "one of these: erp"),
        (
            r#"<serviceTask id="n2" quorate:endpoint="crm"/>"#.to_owned(),
            "endpoint-unknown",
            "[endpoints.crm]",
        ),
        (at_task("task.submited", ""), "handler-invalid", "task.submitted"),
        (at_task("process.started", ""), "handler-invalid", "of the process"),
        (at_task("task.submitted", RESERVES), "handler-invalid", "needs a pre-event"),
        (at_task("task.submitted", r#"timeout="soon""#), "handler-invalid", "PT5S"),
        (at_task("task.submitted", r#"retry="3""#), "approval-attribute-not-allowed", "retries"),
    ] {
        let found = deploy(&around("wrong", &node)).json["findings"][0].take();
        assert!(
            found["rule"] == rule
                && found["element"] == "n2"
                && found["line"] == 5
                && text(&found["hint"]).contains(hint),
            "{node}: {found}"
        );
    }
}

#[test]
fn an_answer_that_is_not_as_agreed_is_a_failure_that_says_so() {
    let case = behind_n1("not-agreed", &handler(SUBMIT, r#"timeout="PT2S""#));
    for (reaction, said) in [
        (Reaction::Status(200, "x".repeat(2 << 20)), "too large"),
        (Reaction::Hang, "no answer within 2000 ms"),
        (Reaction::Status(200, "<html>".into()), "no JSON object"),
        (Reaction::Answer(json!({"alertMesage": "no"})), "`alertMesage`"),
        (Reaction::Answer(json!({"weakBlock": "yes"})), "wrong type"),
        (Reaction::Reset, "no connection"),
        (Reaction::Status(307, String::new()), "no redirect is followed"),
    ] {
        ERP.on("not-agreed", move |_| reaction.clone());
        let answer = case.submit(json!({}));
        assert!(
            refused(&answer) == "PRE_EVENT_FAILED" && answer.text.contains(said),
            "{said}: {}",
            answer.text
        );
    }
    assert_eq!(case.told().len(), 7);
}

#[test]
fn a_name_that_leads_to_loopback_is_refused_until_the_file_allows_it() {
    let _own = own_cluster(Settings::quick(1).with(
        "endpoints.erp",
        "url",
        json!(ERP.url().replace("127.0.0.1", "localhost")),
    ));
    let case = behind_n1("reloaded", &handler(SUBMIT, ""));
    assert!(
        case.submit(json!({})).text.contains("outbound.allow_networks") && case.told().is_empty()
    );
    let file = std::fs::read_to_string(cluster().config(1)).unwrap();
    for (network, event) in
        [("nonsense", "endpoints_not_reloaded"), ("127.0.0.0/8", "endpoints_reloaded")]
    {
        std::fs::write(
            cluster().config(1),
            format!("{file}\n[outbound]\nallow_networks = [\"{network}\"]\n"),
        )
        .unwrap();
        wait_for(event, || cluster().printed(1).contains(event).then_some(()));
    }
    good(case.submit(json!({})));
}

#[test]
fn events_have_both_forms_and_no_secret_comes_back() {
    let token = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&token, "top-secret\n").unwrap();
    let settings = Settings::quick(1)
        .endpoint("endpoints.erp", &ERP.url())
        .endpoint("endpoints.plain", &ERP.url());
    let _own = own_cluster(settings.with("endpoints.erp", "binary", true).with(
        "endpoints.erp",
        "token",
        format!("{{ file = {:?} }}", token.path()),
    ));
    ERP.on("forms", |call| {
        call.headers
            .get("authorization")
            .map_or(PASS, |it| Reaction::Status(401, format!("{it} is wrong")))
    });
    let case =
        behind_n1("forms", &(handler(SUBMIT, "").replace("erp", "plain") + &handler(SUBMIT, "")));
    let answer = case.submit(json!({})).text;
    let [structured, binary] = &case.told()[..] else { panic!("two calls") };
    let event: Value = structured.body.parse().unwrap();
    for name in ["specversion", "source", "type", "subject"] {
        assert_eq!(text(&event[name]), binary.headers[&format!("ce-{name}")]);
    }
    assert_eq!(
        [&event["specversion"], &event["id"], &event["type"]],
        ["1.0", structured.key(), "quorate.task.before_submit"]
    );
    assert_eq!(
        [&structured.headers["content-type"], &binary.headers["authorization"]],
        ["application/cloudevents+json", "Bearer top-secret"]
    );
    assert_eq!(
        (&structured.headers["traceparent"][..35], binary.headers["traceparent"].len()),
        (&binary.headers["traceparent"][..35], 55)
    );
    let dump = cli(&["config", "dump", "--config", cluster().config(1).to_str().unwrap()]).1;
    let all = [
        answer,
        dump,
        case.dispatches().to_string(),
        json!(case.trace("dispatch.failed")).to_string(),
        cluster().printed(1),
    ]
    .concat();
    assert!(all.contains("Bearer *** is wrong") && !all.contains("top-secret"), "{all}");
}

/// Serves the third party with TLS, with the key and certificate in a folder.
async fn with_tls(listener: tokio::net::TcpListener, folder: impl AsRef<Path>) {
    let certificate = CertificateDer::from_pem_file(folder.as_ref().join("certificate")).unwrap();
    let key = PrivateKeyDer::from_pem_file(folder.as_ref().join("key")).unwrap();
    #[expect(deprecated, reason = "the program has only one provider")]
    let config = rustls::ServerConfig::builder()
        .with_no_client_auth()
        .with_single_cert(vec![certificate], key);
    let acceptor = tokio_rustls::TlsAcceptor::from(Arc::new(config.unwrap()));
    while let Ok((stream, _)) = listener.accept().await {
        let Ok(mut outer) = acceptor.accept(stream).await else { continue };
        let mut inner = tokio::net::TcpStream::connect(ERP.address()).await.unwrap();
        tokio::spawn(async move { tokio::io::copy_bidirectional(&mut outer, &mut inner).await });
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn tls_is_used_with_a_trusted_certificate_only() {
    if !cluster_tests::is_installed("openssl", "command -v openssl") {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let arguments = "req -x509 -newkey rsa:2048 -nodes -keyout key -out certificate -subj /CN=test \
                     -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=CA:FALSE";
    assert!(
        std::process::Command::new("openssl")
            .args(arguments.split(' '))
            .current_dir(&folder)
            .output()
            .unwrap()
            .status
            .success()
    );
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let (address, trusted) =
        (listener.local_addr().unwrap(), json!(folder.path().join("certificate")));
    tokio::spawn(with_tls(listener, folder));
    let mut settings = Settings::quick(1).endpoint("endpoints.erp", &format!("https://{address}"));
    for (section, scheme) in [("endpoints.https", "https"), ("endpoints.grpcs", "grpcs")] {
        settings = settings
            .endpoint(section, &format!("{scheme}://{address}"))
            .with(section, "ca_file", &trusted);
    }
    let _own = own_cluster(settings);
    let case = behind_n1(
        "tls",
        &["https", "grpcs", "erp"].map(|name| handler(SUBMIT, "").replace("erp", name)).concat(),
    );
    let answer = case.submit(json!({})).text;
    assert!(
        answer.contains("certificate") && words(&case.told(), "handler") == ["https", "grpcs"],
        "{answer}"
    );
}
