//! Who may take a backup, and a backup of two tenants with their uploads that goes through S3.

use super::*;

/// All that `quorate backup` prints, with these variables in its environment.
fn backup(site: &Site, env: &[(&str, &str)], arguments: &str) -> String {
    let output = Command::new(server_binary())
        .arg("backup")
        .args(site.placed(arguments).split_whitespace())
        .envs(env.iter().copied())
        .env("QUORATE_ENDPOINT", site.url(1))
        .env("QUORATE_AUTHORITY", site.file("authority.pem"))
        .output()
        .unwrap();
    String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned()
}

#[track_caller]
fn has(said: &str, words: &str) {
    assert!(said.contains(words), "{said}");
}

#[test]
fn a_backup_needs_its_own_right_and_stands_in_the_audit() {
    let site = Site::start(1, "");
    let create = |token: String| backup(&site, &[("QUORATE_TOKEN", &token)], "create @/saved");
    has(&create(site.token("olga", "operate administer audit")), "lacks the right backup");
    assert!(!site.file("saved").exists());
    has(&create(site.token("bea", "backup")), "written and verified");
    for entry in ["olga TakeBackup NOT_AUTHORIZED", "bea TakeBackup OK"] {
        assert!(site.audit().contains(&entry.to_owned()), "{entry}");
    }
}

#[test]
fn no_backup_leaves_out_a_tenant_that_the_configuration_has_lost() {
    let site = Site::start(1, "[tenants.b.access]\nroot_token_file = '@/b'\n");
    site.cluster.kill(1);
    site.configure(1, "");
    site.cluster.spawn(1);
    let (token, root) = (root_token(""), site.root());
    wait_for("the node serves", || root.code("WhoAmI", json!({})) == "OK");
    let create =
        |place: &str| backup(&site, &[("QUORATE_TOKEN", &token)], &format!("create {place}"));
    has(&create("@/saved"), "has data of the tenant `b`");
    for place in ["s3:/files/saved", "s3:///saved"] {
        has(&create(place), "name a folder, or s3://BUCKET/FOLDER");
    }
    std::fs::remove_dir_all(site.cluster.data(1).join("tenants/b")).unwrap();
    has(&create("@/saved"), "written and verified");
}

#[test]
fn a_request_to_s3_is_repeated_after_a_failure_and_not_after_a_refusal() {
    use std::io::{BufRead as _, BufReader, Write as _};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let host = format!("http://{}", listener.local_addr().unwrap());
    std::thread::spawn(move || {
        for status in ["429 Slow Down", "503 Slow Down", "", "403 Forbidden", "500 Asked Again"] {
            let mut stream = listener.accept().unwrap().0;
            BufReader::new(&stream).lines().map_while(Result::ok).find(String::is_empty);
            if !status.is_empty() {
                write!(stream, "HTTP/1.1 {status}\r\nconnection: close\r\n\r\n").unwrap();
            }
        }
    });
    let output = Command::new(server_binary())
        .args(["backup", "create", "s3://files/saved", "-o", "json"])
        .envs([("AWS_ACCESS_KEY_ID", "a"), ("AWS_SECRET_ACCESS_KEY", CANARY)])
        .env("AWS_ENDPOINT_URL", host)
        .output()
        .unwrap();
    let said: Value = serde_json::from_slice(&output.stderr).unwrap();
    assert_eq!(said["error"]["code"], "BACKUP_PLACE_FAILED");
    has(text(&said["error"]["message"]), "it answers 403");
}

/// A server that gives each kind of credentials, and is a bucket that refuses every PUT. It has the
/// heads of all requests.
fn issuer() -> (u16, std::sync::Arc<Mutex<String>>) {
    use std::io::{BufRead as _, BufReader, Read as _, Write as _};
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let (port, heads) =
        (listener.local_addr().unwrap().port(), std::sync::Arc::new(Mutex::new(String::new())));
    let seen = heads.clone();
    std::thread::spawn(move || {
        for mut stream in listener.incoming().flatten() {
            let mut reader = BufReader::new(&stream);
            let head = Vec::from_iter(
                (&mut reader).lines().map_while(Result::ok).take_while(|it| !it.is_empty()),
            );
            let length =
                head.iter().find_map(|it| it.strip_prefix("content-length: ")?.parse().ok());
            reader.read_exact(&mut vec![0; length.unwrap_or(0)]).unwrap();
            let until = "2099-01-01T00:00:00Z";
            let role = |name| json!({"Code": "Success", "AccessKeyId": name, "SecretAccessKey": "s", "Token": name, "Expiration": until});
            let (status, body) = match head[0].split(' ').nth(1).unwrap() {
                "/" => (
                    200,
                    format!(
                        "<R><AssumeRoleWithWebIdentityResult><Credentials><AccessKeyId>web</AccessKeyId><SecretAccessKey>s</SecretAccessKey><SessionToken>web</SessionToken><Expiration>{until}</Expiration></Credentials></AssumeRoleWithWebIdentityResult></R>"
                    ),
                ),
                "/container" => (200, role("container").to_string()),
                "/latest/meta-data/iam/security-credentials/role" => {
                    (200, role("instance").to_string())
                }
                path if path.starts_with("/latest/") => (200, "role".to_owned()),
                _ => (
                    403,
                    "<Code>AccessDenied</Code><Message>may not s3:ListBucket</Message>".to_owned(),
                ),
            };
            *seen.lock().unwrap() += &(head.join("\n") + "\n");
            write!(stream, "HTTP/1.1 {status} -\r\nconnection: close\r\n\r\n{body}").unwrap();
        }
    });
    (port, heads)
}

#[test]
fn each_kind_of_credentials_signs_and_the_machine_is_asked_only_if_it_is_chosen() {
    let ((port, heads), folder) = (issuer(), tempfile::tempdir().unwrap());
    let (host, token) = (format!("http://127.0.0.1:{port}"), folder.path().join("token"));
    std::fs::write(&token, "jwt").unwrap();
    let verify = |bucket: &str, env: &[(&str, &str)]| {
        let mut command = Command::new(server_binary());
        command.args(["backup", "verify", &format!("s3://{bucket}/saved")]).env_clear();
        command
            .envs(["AWS_ENDPOINT_URL", "AWS_EC2_METADATA_SERVICE_ENDPOINT"].map(|it| (it, &host)));
        let output =
            command.env("AWS_DEFAULT_REGION", "cn-north-1").envs(env.iter().copied()).output();
        let said = String::from_utf8(output.unwrap().stderr).unwrap();
        (said, std::mem::take(&mut *heads.lock().unwrap()))
    };
    let (said, asked) = verify("files", &[]);
    has(&said, "BACKUP_PLACE_INVALID");
    assert_eq!(asked, "");
    let key = [
        ("AWS_ACCESS_KEY_ID", "key"),
        ("AWS_SECRET_ACCESS_KEY", "s"),
        ("AWS_SESSION_TOKEN", "key"),
    ];
    let web = [("AWS_ROLE_ARN", "arn"), ("AWS_WEB_IDENTITY_TOKEN_FILE", token.to_str().unwrap())];
    let container = format!("{host}/container");
    for (name, env) in [
        ("key", &key[..]),
        ("web", &web),
        ("container", &[("AWS_CONTAINER_CREDENTIALS_FULL_URI", &container)]),
        ("instance", &[("AWS_EC2_METADATA_DISABLED", "false")]),
    ] {
        let (said, asked) = verify("files", env);
        has(&said, "BACKUP_NOT_FOUND");
        has(&asked, &format!("Credential={name}/"));
        has(&asked, &format!("x-amz-security-token: {name}"));
        has(&asked, "/cn-north-1/s3/");
        assert_eq!(asked.contains("/latest/"), name == "instance");
    }
    // With the bucket in front, this host is 127.0.0.1.
    let rest = format!("http://0.0.1:{port}");
    let style = [("AWS_S3_ADDRESSING_STYLE", "virtual"), ("AWS_ENDPOINT_URL_S3", &rest)];
    has(&verify("127", &[&key[..], &style].concat()).1, "GET /saved/backup.json ");
}

#[test]
fn all_tenants_come_back_from_s3_with_their_uploads_people_and_tokens() {
    let Some(s3) = Bucket::start() else { return };
    let tenant = "[tenants.b.access]\nroot_token_file = '@/b'\n";
    let site = Site::start(1, &(s3.files("old") + tenant));
    let (token, host) = (site.token("ann", "backup"), format!("http://127.0.0.1:{}", s3.port));
    let tokens = [token.clone(), root_token("b")];
    let mut kept = Vec::new();
    for token in &tokens {
        let caller = site.at(1, token);
        wait_for("the tenant serves", || caller.code("WhoAmI", json!({})) == "OK");
        kept.push(caller.put(&token.as_bytes()[..12]).unwrap());
    }
    let content = json!({"people": [{"id": "bob", "name": "Bob of B"}]}).to_string().into_bytes();
    let import =
        v1::ImportDirectoryRequest { resource: "b.json".into(), content, ..Default::default() };
    RUNTIME.block_on(site.at(1, &tokens[1]).0.call(import)).unwrap();
    let lost = an_upload_that_the_bucket_has_lost(&site, &s3);

    let with = |token: &str, arguments: &str| {
        let env = [
            ("QUORATE_TOKEN", token),
            ("AWS_ENDPOINT_URL", &host),
            ("AWS_ACCESS_KEY_ID", &s3.key),
            ("AWS_SECRET_ACCESS_KEY", &s3.secret),
        ];
        backup(&site, &env, arguments)
    };
    for token in &tokens {
        has(&with(token, "create s3://files/saved"), "the root token of the server");
    }
    let said = with(&root_token(""), "create s3://files/saved");
    has(&said, "written and verified");
    has(&said, &format!("lacks the upload {lost}"));
    has(&with(&root_token(""), "create s3://files/saved"), "BACKUP_TARGET_NOT_EMPTY");
    has(&with("", "verify s3://files/saved"), "is whole");
    has(&with("", "verify s3://files/other"), "BACKUP_NOT_FOUND");
    has(&with("", "verify s3://nowhere/saved"), "BACKUP_PLACE_FAILED");

    site.cluster.kill(1);
    site.cluster.wipe(1);
    let restore = |more: &str| {
        site.configure(1, more);
        let text = std::fs::read_to_string(site.cluster.config(1)).unwrap();
        let text = text.replace("[cluster]", "[cluster]\ngeneration = 2");
        std::fs::write(site.cluster.config(1), text).unwrap();
        with("", "restore s3://files/saved --config @/node-1.toml")
    };
    has(&restore(&s3.files("new")), "configure [tenants.b]");
    has(&restore(tenant), "set files.s3_url");
    has(&restore(&(s3.files("old") + tenant)), "its uploads are in generation-2-");
    site.cluster.spawn(1);
    site.wait_ready(1);
    for (token, file) in tokens.iter().zip(&kept) {
        let caller = site.at(1, token);
        wait_for("the tenant serves", || caller.code("WhoAmI", json!({})) == "OK");
        assert_eq!(caller.get(file, None).unwrap(), &token.as_bytes()[..12]);
    }
    let bob = site.at(1, &tokens[1]).good("GetPerson", json!({"person_id": "bob"}));
    has(&bob.to_string(), "Bob of B");
    an_erasure_leaves_the_objects_of_the_old_cluster(&site, &s3, text(&kept[0]["digest"]));
    wait_for("it claims its folder", || s3.curl("").contains("/in-use<"));
    let exercise = "restore s3://files/saved --config @/node-1.toml --set node.data=@/exercise";
    has(&with("", exercise), "was started from this backup");
    assert!(!site.file("exercise").exists());

    site.cluster.kill(1);
    has(&with("", "create @/stopped --stopped-node @/node-1.toml"), "it has the tenant b");
    let manifest = std::fs::read_to_string(site.file("stopped/backup.json")).unwrap();
    has(&manifest, text(&kept[1]["digest"]));
}

#[test]
fn the_log_in_s3_brings_all_tenants_and_their_uploads_to_a_point_in_time() {
    let Some(s3) = Bucket::start() else { return };
    let (Bucket { port, key, .. }, secret) = (&s3, s3.folder.path().join("s3-secret"));
    let sections = format!(
        "{}[backup]\nplace = 's3://files/auto'\nlog_every_ms = 100\nkey_file = '@/b'\n\
         s3_server = 'http://127.0.0.1:{port}'\ns3_credentials = 'key'\ns3_key_id = '{key}'\n\
         s3_secret_file = {secret:?}\n[tenants.b.access]\nroot_token_file = '@/b'\n",
        s3.files("old")
    );
    let site = Site::start(1, &sections);
    let (tokens, place) =
        ([root_token(""), root_token("b")], "s3://files/auto --config @/node-1.toml");
    let ann = site.at(1, &site.token("ann", "backup"));
    wait_for("there is a backup", || {
        backup(&site, &[], &format!("list {place}")).contains("1 backup")
    });
    let erased = ann.put(b"erased").unwrap();
    wait_for("it is shipped", || s3.curl("").contains("-upload-"));
    site.root().good("ErasePerson", json!({"person_id": "ann"}));
    let kept = tokens.each_ref().map(|it| site.at(1, it).put(it.as_bytes()).unwrap());
    // Each upload is stored before its segment, so a later file shows that the segments are there.
    site.root().put(b"first").unwrap();
    wait_for("they are shipped", || s3.curl("").matches("-upload-").count() == 4);
    site.root().put(b"second").unwrap();
    wait_for("the next one is shipped", || s3.curl("").matches("-upload-").count() == 5);
    site.cluster.kill(1);
    site.cluster.wipe(1);
    has(&backup(&site, &[], &format!("verify {place}")), "is whole");

    let text_of = std::fs::read_to_string(site.cluster.config(1)).unwrap();
    let next = text_of.replace("[cluster]", "[cluster]\ngeneration = 2").replace("/old'", "/new'");
    std::fs::write(site.cluster.config(1), next).unwrap();
    let said = backup(&site, &[], &format!("restore {place}"));
    assert!(said.contains("is restored") && !said.contains("warning"), "{said}");
    site.cluster.spawn(1);
    site.wait_ready(1);
    for (token, file) in tokens.iter().zip(&kept) {
        let caller = site.at(1, token);
        wait_for("the tenant serves", || caller.code("WhoAmI", json!({})) == "OK");
        assert_eq!(caller.get(file, None).unwrap(), token.as_bytes());
    }
    assert!(!s3.curl("").contains(text(&erased["digest"])));
}

/// Returns its digest.
fn an_upload_that_the_bucket_has_lost(site: &Site, s3: &Bucket) -> String {
    let digest = text(&site.root().put(b"lost").unwrap()["digest"]).to_owned();
    let listed = s3.curl("");
    let mut objects = listed.split("<Key>").filter_map(|it| Some(it.split_once('<')?.0));
    let object = objects.find(|it| it.contains(&digest)).unwrap();
    s3.curl(&format!("/{object} -X DELETE"));
    digest
}

/// The restored cluster shares `files.s3_url` with the old one. `digest` is that of an upload of ann.
fn an_erasure_leaves_the_objects_of_the_old_cluster(site: &Site, s3: &Bucket, digest: &str) {
    let copies = || s3.curl("").matches(digest).count();
    let before = copies();
    site.root().good("ErasePerson", json!({"person_id": "ann"}));
    assert_eq!(copies(), before - 1);
    has(&s3.curl(""), &format!("<Key>old/{digest}-"));
}
