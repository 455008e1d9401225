//! Counts the user instructions of an approval in the server.

use std::error::Error;
use std::path::Path;
use std::process::{Command, Stdio};

use futures::{StreamExt, TryStreamExt, stream};
use quorate_client::{Client, Credentials, api as v1};

use crate::approval::{ANSWER_MAX, MODEL, approve, deploy_model};
use crate::server::{free_ports, new_folder, program, stop};
use crate::{Options, compare, figure};

/// Approvals before the count, and in it.
const APPROVALS: [usize; 2] = [128, 640];
const SECURE: &str = "tls = { certificate = 'node-1.pem', key = 'node-1.key', authority = 'authority.pem' }\naccess.root_token_file = 'root'\n";

type Done<T> = Result<T, Box<dyn Error>>;

/// Counts in the release and in this program.
pub(crate) async fn release(options: &Options) -> Result<(), String> {
    let old = compare::of_release(options)?;
    let turn = async |options| count(options, false).await.map_err(|error| error.to_string());
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        turns.push([turn(&old).await?, turn(options).await?]);
    }
    figure::compare("release_instructions", ["old", "new"], "1", &turns, |it| *it);
    Ok(())
}

/// Counts with and without TLS and a token.
pub(crate) async fn secure(options: &Options) -> Result<(), String> {
    let mut turns = Vec::new();
    for _ in 0..options.runs {
        let count =
            async |is_secure| count(options, is_secure).await.map_err(|error| error.to_string());
        let (plain, secure) = (count(false).await?, count(true).await?);
        turns.push([plain, secure, secure / plain]);
    }
    for (at, name) in
        ["instructions", "secure_instructions", "secure_ratio"].into_iter().enumerate()
    {
        figure::print(
            &format!("approval_1n_{name}"),
            &Vec::from_iter(turns.iter().map(|it| it[at])),
            "1",
        );
    }
    Ok(())
}

fn run(program: impl AsRef<Path>, arguments: &str, folder: &Path) -> Done<()> {
    let output =
        Command::new(program.as_ref()).args(arguments.split(' ')).current_dir(folder).output()?;
    output
        .status
        .success()
        .then_some(())
        .ok_or_else(|| String::from_utf8_lossy(&output.stderr).into())
}

async fn count(options: &Options, is_secure: bool) -> Done<f64> {
    let (folder, ports, program) =
        (new_folder(options)?, free_ports(3)?, program(options)?.canonicalize()?);
    let (folder, [client, peer, admin]) =
        (folder.path(), [0, 1, 2].map(|at| format!("127.0.0.1:{}", ports[at])));
    let mut config = format!(
        "node.id = 1\nlimits.request_timeout_ms = 60000\ncluster = {{ id = 'bench', peers = [{{ id = 1, address = '{peer}' }}] }}\n\
         listen = {{ client = '{client}', peer = '{peer}', admin = '{admin}' }}\n"
    );
    let (mut credentials, mut endpoint) = (Credentials::default(), client);
    if is_secure {
        run(&program, "cert authority --dir .", folder)?;
        run(&program, "cert node 1 --cluster bench --dir .", folder)?;
        std::fs::write(
            folder.join("root"),
            credentials.token.insert(uuid::Uuid::new_v4().to_string()),
        )?;
        credentials.authority = Some(folder.join("authority.pem"));
        endpoint.insert_str(0, "https://");
        config += SECURE;
    }
    std::fs::write(folder.join("node.toml"), config)?;
    let mut server = Command::new("valgrind")
        .args(["--tool=callgrind", "--callgrind-out-file=counted", "--instr-atstart=no"])
        .arg(program)
        .args(["server", "--config", "node.toml"])
        .current_dir(folder)
        .stderr(Stdio::null())
        .spawn()
        .map_err(|error| format!("valgrind: {error}; install it"))?;
    let control = |what: &str| run("callgrind_control", &format!("{what} {}", server.id()), folder);
    let loaded = load(options, endpoint, credentials, control).await;
    stop(&mut server);
    loaded?;
    let counted = std::fs::read_to_string(folder.join("counted.1"))?;
    let total = counted
        .lines()
        .find_map(|it| it.strip_prefix("totals: "))
        .ok_or("callgrind wrote no total")?;
    Ok(total.parse::<f64>()? / APPROVALS[1] as f64)
}

async fn load(
    options: &Options,
    endpoint: String,
    mut credentials: Credentials,
    control: impl Fn(&str) -> Done<()>,
) -> Done<()> {
    let connect = |credentials| {
        Client::connect(
            vec![endpoint.clone()],
            quorate_client::Options {
                call_timeout: ANSWER_MAX,
                attempt_timeout: ANSWER_MAX,
                connect_timeout: ANSWER_MAX,
                credentials,
                ..Default::default()
            },
        )
    };
    let root = connect(credentials.clone()).await?;
    deploy_model(&root, "approval.bpmn", MODEL).await?;
    if let Some(token) = &mut credentials.token {
        *token = root
            .call(v1::CreateTokenRequest {
                owner: "erp".into(),
                rights: vec!["start".into(), "act-for".into()],
                lasts_ms: None,
            })
            .await?
            .secret;
    }
    let client = &connect(credentials).await?;
    for (count, then) in APPROVALS.into_iter().zip(["--instr=on", "--dump"]) {
        let approvals = (0..count).map(|at| async move {
            approve(client, &format!("user-{}", at % options.clients)).await
        });
        stream::iter(approvals).buffer_unordered(options.clients).try_collect::<()>().await?;
        control(then)?;
    }
    Ok(())
}
