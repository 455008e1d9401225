//! Garbage, silence and wrong certificates on all ports.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;

use cluster_tests::{Load, seed, take_turn};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

fn addresses(cluster: &Cluster) -> [String; 3] {
    [
        cluster.endpoint(1),
        format!("127.0.0.1:{}", cluster.peer_port(1)),
        cluster.admin(1).replace("http://", ""),
    ]
}

fn send(address: &str, bytes: &[u8]) -> TcpStream {
    let mut stream = TcpStream::connect(address).unwrap();
    let _closed = stream.write_all(bytes);
    stream
}

fn is_closed_soon(mut stream: TcpStream) -> bool {
    stream.set_read_timeout(Some(Duration::from_secs(20))).unwrap();
    !stream.read_to_end(&mut Vec::new()).is_err_and(|it| it.kind() == ErrorKind::WouldBlock)
}

/// Open files, and resident pages.
fn size(cluster: &Cluster) -> (usize, usize) {
    let folder = format!("/proc/{}", cluster.slot(1).as_ref().unwrap().pid().as_raw_nonzero());
    let pages = std::fs::read_to_string(format!("{folder}/statm")).unwrap();
    (
        std::fs::read_dir(format!("{folder}/fd")).unwrap().count(),
        pages.split(' ').nth(1).unwrap().parse().unwrap(),
    )
}

const BEGINNINGS: [&[u8]; 6] = [b"", b"\x16\x03\x01\x02\x00\x01\x00\x01\xfc\x03\x03", b"\x16\x03\x03\xff\xff", b"PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\0\0\0\x04\0\0\0\0\0", b"GET / HTTP/1.1\r\nX-Secret: CANARY", b"POST /v1/instances HTTP/1.1\r\nHost: x\r\nContent-Type: application/json\r\nContent-Length: 900\r\n\r\n{"];

#[test]
fn garbage_and_silence_leave_nothing_behind() {
    take_turn(Load::Heavy);
    let (site, plain) = (
        Site::start(1, "[limits]\nread_timeout_ms = 1000"),
        Cluster::start_with(Settings::quick(1).with("limits", "read_timeout_ms", 1_000)),
    );
    let mut random = StdRng::seed_from_u64(seed());
    for cluster in [&site.cluster, &plain] {
        let (files, cases) = (
            size(cluster).0,
            addresses(cluster).map(|address| BEGINNINGS.map(|it| (address.clone(), it))).concat(),
        );
        let mut round = || {
            for (address, beginning) in cases.iter().cycle().take(1_800) {
                let mut noise = vec![0_u8; random.random_range(0..2_000)];
                random.fill(&mut noise[..]);
                let stream = send(address, &[beginning, &noise[..]].concat());
                let _closed = stream.shutdown(std::net::Shutdown::Write);
                assert!(is_closed_soon(stream));
            }
            wait_for("all is closed", || size(cluster).0 <= files + 2);
            size(cluster).1
        };
        let pages = [round(), round()];
        assert!(pages[1] < pages[0] + 4_000, "{pages:?}");
        let silent: Vec<_> = cases.iter().map(|(address, it)| send(address, it)).collect();
        assert_eq!(silent.into_iter().position(|it| !is_closed_soon(it)), None);
        assert!(!cluster.printed(1).contains("panicked"));
    }
    site.root().good("GetStatus", json!({}));
    assert!(plain.is_ready(1));
}

#[test]
fn one_caller_has_only_its_share() {
    let site = Site::start(1, "[limits]\nrequests_per_s = 3\nconnections_per_address = 5");
    let ask = |token: &str, count| {
        site.curl(&format!(
            "--oauth2-bearer {token} {}/v1/tasks?page_size=[1-{count}]",
            site.url(1)
        ))
    };
    let [eve, ann] = ["eve", "ann"].map(|it| site.token(it, "see"));
    assert!(ask(&eve, 30).contains("OVERLOADED") && ask(&ann, 1).contains(r#""tasks":[]"#));
    // The connection of an earlier call may give its seat up late.
    let mut open = Vec::new();
    wait_for("the seats are taken", || {
        open.push(send(&site.cluster.endpoint(1), b""));
        !ask(&ann, 1).contains("tasks")
    });
    assert!(open.len() < 10, "{} connections were let in", open.len());
    wait_for("the log says why", || site.cluster.printed(1).contains("its address has too many"));
}

#[test]
fn a_node_with_a_wrong_certificate_is_neither_heard_nor_given_a_vote() {
    let site = Site::start(3, "");
    site.cluster.kill(3);
    // A greeting of node 3 of this cluster, as a frame of gRPC.
    std::fs::write(site.file("hello"), b"\0\0\0\0\x0c\x0a\x0a\x0a\x06secure\x10\x03").unwrap();
    let greet = |name: &str| {
        site.curl(&format!("-i --cert @/{name}.pem --key @/{name}.key --data-binary @@/hello https://127.0.0.1:{}/quorate.peer.v1.Peer/Connect", site.cluster.peer_port(1)))
    };
    assert!(
        greet("node-3").contains("PEER_ACCESS"),
        "the right certificate leads to the next check"
    );
    site.cert("client ann --organization Acme");
    site.cert("node 3 --cluster another");
    for wrong in ["node-2", "node-3", "client-ann"] {
        assert!(greet(wrong).contains("PEER_CERTIFICATE"), "{wrong}");
    }
    assert!(
        run(server_binary(), &site.placed("config check --config @/node-3.toml"))
            .contains("CONFIG_TLS")
    );

    // It trusts the others, but has an authority of its own.
    for what in ["authority", "node 3 --cluster secure"] {
        run(server_binary(), &site.placed(&format!("cert --dir @/own {what}")));
    }
    let read = |name| std::fs::read_to_string(site.file(name)).unwrap();
    let both = read("authority.pem") + &read("own/authority.pem");
    std::fs::write(site.file("own/authority.pem"), &both).unwrap();
    let config = ["node-3.pem", "node-3.key", "authority.pem"]
        .iter()
        .fold(read("node-3.toml"), |all, it| all.replace(it, &format!("own/{it}")));
    std::fs::write(site.file("node-3.toml"), config).unwrap();
    site.cluster.spawn(3);
    site.cluster.kill(2);
    assert_eq!(site.root().code("ListInstances", json!({})), "UNAVAILABLE");
    assert!(site.cluster.printed(1).contains("UnknownIssuer"));
    std::fs::write(site.file("authority.pem"), both).unwrap();
    wait_for("it counts once its authority does", || {
        site.root().call("ListInstances", json!({})).is_ok()
    });
}

#[test]
fn beyond_loopback_a_node_needs_tls_and_a_root_token() {
    let site = Site::start(1, "");
    let check = |without: &str| {
        let unset: String = without.split_whitespace().map(|it| format!(" --set {it}=")).collect();
        run(server_binary(), &site.placed(&format!("config check --config @/node-1.toml --set listen.peer=0.0.0.0:1 --set access.organization= --set tls.client_authority={unset}")))
    };
    assert!(check("").contains("is valid"));
    for without in ["access.root_token_file", "tls.key tls.certificate tls.authority"] {
        assert!(check(without).contains("LISTEN_INSECURE"));
    }
}

#[test]
fn a_node_without_a_root_token_is_kept_out() {
    let site = Site::start(3, "");
    site.cluster.kill(3);
    let file = std::fs::read_to_string(site.file("node-3.toml")).unwrap();
    let is_kept = |line: &&str| {
        !["root_token_file", "organization", "client_authority"].iter().any(|it| line.contains(it))
    };
    std::fs::write(
        site.file("node-3.toml"),
        Vec::from_iter(file.lines().filter(is_kept)).join("\n"),
    )
    .unwrap();
    site.cluster.spawn(3);
    wait_for("both sides refuse", || {
        [1, 3].iter().all(|it| site.cluster.printed(*it).contains("PEER_ACCESS"))
    });
}

#[test]
fn the_log_warns_before_a_certificate_expires() {
    let site = Site::start(1, "");
    site.cert("node 1 --cluster secure --days 2");
    wait_for("it warns", || site.cluster.printed(1).contains("certificate_expires"));
}

#[test]
fn a_stranger_keeps_neither_memory_nor_a_connection() {
    let site = Site::start(1, "[limits]\nread_timeout_ms = 2000");
    let health = |method: &str, bytes: u32| {
        std::fs::write(
            site.file("body"),
            [&[0][..], &bytes.to_be_bytes(), &vec![0; bytes as usize]].concat(),
        )
        .unwrap();
        site.curl(&format!("-i --max-time 50 -H content-type:application/grpc --data-binary @@/body {}/grpc.health.v1.Health/{method}", site.url(1)))
    };
    assert!(health("Check", 16 * 1024).contains("credentials"));
    assert!(health("Check", 0).contains("grpc-status: 0"));
    let watchers = site.curl(&format!("-i --max-time 120 -w (%{{exitcode}}) --parallel --parallel-max 70 -H content-type:application/grpc --data-binary @@/body {}/grpc.health.v1.Health/Watch?[1-70]", site.url(1)));
    assert!(watchers.contains("grpc-status: 8"), "{watchers}");
    // Curl ends a transfer with 28 when it gives up itself.
    assert!(watchers.contains("(0)") && !watchers.contains("(28)"), "{watchers}");
}
