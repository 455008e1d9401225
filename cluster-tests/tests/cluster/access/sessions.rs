//! The ways to sign in, and their ends.

use rustix::process::Signal;

use super::*;

#[test]
fn a_revoked_token_ends_on_every_node_even_one_that_missed_it() {
    let site = Site::start(3, "");
    let token = site.token("worker", "work");
    let callers = [1, 2, 3].map(|node| site.at(node, &token));
    let wanted =
        v1::ActivateJobsRequest { job_type: "t".into(), worker: "w".into(), ..Default::default() };
    let mut stream = RUNTIME.block_on(callers[1].0.stream_jobs(wanted)).unwrap();
    let codes = || callers.each_ref().map(|it| it.code("WhoAmI", json!({})));
    assert_eq!(codes(), ["OK"; 3]);
    site.cluster.signal(3, Signal::STOP);
    site.revoke(&token);
    site.cluster.signal(3, Signal::CONT);
    assert_eq!(codes(), ["UNAUTHENTICATED"; 3]);
    assert!(
        RUNTIME
            .block_on(async {
                tokio::time::timeout(Duration::from_secs(20), stream.receive()).await
            })
            .unwrap()
            .is_err()
    );

    let (kept, audit) = (site.token("erp", "see"), site.audit());
    site.cluster.ids().for_each(|node| site.cluster.kill(node));
    [1, 2].into_iter().for_each(|node| site.cluster.spawn(node));
    site.wait_ready(1);
    assert_eq!(
        [&kept, &token].map(|it| site.at(1, it).code("WhoAmI", json!({}))),
        ["OK", "UNAUTHENTICATED"]
    );
    assert_eq!(site.audit(), audit);
    let stored =
        |text: &str| run("grep", &format!("-rlF -e {text} {}", site.cluster.data(1).display()));
    assert_eq!(stored(kept.rsplit('.').next().unwrap()), "");
}

#[test]
fn a_session_ends_with_its_password_and_guesses_are_limited() {
    let site = Site::start(1, "");
    let (url, password) = (site.url(1), format!("{CANARY}-of-ann"));
    site.root().good("SetPassword", json!({"person_id": "ann", "password": password}));
    let basic = site.with(
        1,
        Credentials { password: Some(("ann".into(), password.clone())), ..Credentials::default() },
    );
    let ann = site.at(1, &site.keep_secret(text(&basic.good("SignIn", json!({}))["secret"])));
    assert_eq!(
        [basic.code("WhoAmI", json!({})), ann.code("SignIn", json!({}))],
        ["UNAUTHENTICATED", "INVALID_ARGUMENT"]
    );
    let sign_in = |pair: &str| {
        site.curl(&format!("-X POST -H X-Requested-With:x -c @/jar -u {pair} {url}/auth/password"))
    };
    sign_in(&format!("ann:{password}"));
    assert!(site.curl(&format!("-b @/jar {url}/v1/me")).contains(r#""ann""#));
    let change = |old: &str| {
        ann.code(
            "SetPassword",
            json!({"person_id": "ann", "password": "another long one", "old_password": old}),
        )
    };
    assert_eq!(
        [change("a guess"), change(&password), ann.code("WhoAmI", json!({}))],
        ["NOT_AUTHORIZED", "OK", "UNAUTHENTICATED"]
    );
    assert_eq!(sign_in("ann:guess"), sign_in(&format!("{CANARY}:guess")));
    assert!((0..20).any(|_| sign_in("ann:guess").contains("OVERLOADED")));
    wait_for("it is recorded", || site.audit().contains(&"ann SignIn UNAUTHENTICATED".to_owned()));
}

#[test]
fn a_browser_signs_in_at_a_real_provider_whose_keys_change() {
    let port = ports::free(1)[0];
    let Some(provider) = Helper::provider(port) else { return };
    let site = Site::start(
        1,
        &(oidc(port)
            + "client_id = 'console'\nclient_secret_file = '@/secret'\n[console]\nurl = 'https://console.test'"),
    );
    let (url, browser) =
        (site.url(1), |what: &str| site.curl(&format!("-b @/jar -c @/jar {what}")));
    let mut next = format!("{url}/auth/sign-in?then=/tasks");
    for form in ["", "", "-d prompt=login&login=mia&password=x", "", "-d prompt=consent", ""] {
        next = browser(&format!("-o /dev/null -w %{{redirect_url}} {form} {next}"));
    }
    let back = next.replace("https://console.test", &url);
    assert!(
        site.curl(&back).contains("another browser")
            && browser(&back.replace("state=", "state=0")).contains("another browser"),
        "{back}"
    );
    let headers = browser(&format!("-i {back}"));
    assert!(
        ["HttpOnly", "Secure", "SameSite", "https://console.test/tasks"]
            .iter()
            .all(|it| headers.contains(it)),
        "{headers}"
    );
    assert!(browser(&format!("{url}/v1/me")).contains(r#""user":"mia","groups":["managers"]"#));
    assert!(browser(&format!("-X DELETE {url}/v1/sessions/current")).contains("X-Requested-With"));
    assert!(browser(&format!("{url}/auth/sign-in?then=.evil.test")).contains("INVALID_ARGUMENT"));
    site.curl(&format!("-b @/jar -X POST -H X-Requested-With:x {url}/auth/sign-out"));
    assert!(browser(&format!("{url}/v1/me")).contains("UNAUTHENTICATED"));

    let old = forged(port, "");
    drop(provider);
    let _provider = Helper::provider(port);
    let new = site.at(1, &forged(port, ""));
    wait_for("the new key is known", || new.call("WhoAmI", json!({})).is_ok());
    assert_eq!(site.at(1, &old).code("WhoAmI", json!({})), "UNAUTHENTICATED");
}

#[test]
fn only_certificates_of_the_organization_sign_in() {
    let site = Site::start(1, "");
    site.cert("client ann --organization Acme");
    site.cert("client eve --organization Other");
    let code = |name| {
        let certificate =
            Some(["pem", "key"].map(|end| site.file(&format!("{name}.{end}"))).into());
        site.with(1, Credentials { certificate, ..Credentials::default() })
            .code("WhoAmI", json!({}))
    };
    assert_eq!(
        ["client-ann", "client-eve", "node-1"].map(code),
        ["OK", "UNAUTHENTICATED", "UNAUTHENTICATED"]
    );
}

#[test]
fn who_has_left_is_not_the_next_person_with_that_id() {
    let site = Site::start(1, "");
    let import = || {
        site.curl(&format!(r#"--oauth2-bearer {} -H content-type:application/json -d {{"people":[{{"id":"mia","groups":["buyers"]}}]}} {}/v1/directory"#, root_token(""), site.url(1)))
    };
    import();
    let (root, mia) = (site.root(), site.caller("mia", "see"));
    root.good("SetPassword", json!({"person_id": "mia", "password": "a-long-word-of-hers"}));
    let sign_in =
        || site.curl(&format!("-u mia:a-long-word-of-hers -X POST {}/v1/sessions", site.url(1)));
    root.good("RemovePerson", json!({"person_id": "mia"}));
    sign_in();
    wait_for("the refusal is recorded", || {
        site.audit().contains(&"mia SignIn UNAUTHENTICATED".to_owned())
    });
    import();
    assert!(
        sign_in().contains("UNAUTHENTICATED") && mia.code("WhoAmI", json!({})) == "UNAUTHENTICATED"
    );
    assert!(root.good("ReadAudit", json!({})).to_string().contains(r#""mia":["buyers"]"#));
}
