//! The example for nginx works as it is shipped.

use super::*;

const EXAMPLE: &str = include_str!("../../../../packaging/nginx.conf");

fn nginx(site: &Site, port: u16) -> Helper {
    site.cert("node 1 --cluster secure --host 127.0.0.1,work.example.com");
    let example = EXAMPLE
        .replace("127.0.0.1:7400", &site.cluster.endpoint(1).to_string())
        .replace("listen 443", &format!("listen 127.0.0.1:{port}"))
        .replace("/etc/nginx/work", "@/node-1")
        .replace("/etc/quorate/", "@/");
    let folders = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let folders = folders.map(|it| format!("{it}_temp_path @/{it};")).concat();
    let config = format!(
        "daemon off; master_process off; pid @/nginx.pid; events {{}} http {{ access_log off; {folders}\n{example}}}"
    );
    std::fs::write(site.file("nginx.conf"), site.placed(&config)).unwrap();
    Helper::on(
        port,
        Command::new("/usr/sbin/nginx").args(["-e", "stderr", "-c"]).arg(site.file("nginx.conf")),
    )
}

#[test]
fn below_a_path_of_nginx_ids_files_and_addresses_arrive() {
    if !is_installed("nginx", "test -x /usr/sbin/nginx") {
        return;
    }
    let site = Site::start(1, "[console]\nurl = 'https://work.example.com/approvals'");
    let config = std::fs::read_to_string(site.cluster.config(1)).unwrap();
    site.cluster.kill(1);
    std::fs::write(
        site.cluster.config(1),
        config.replace("[listen]\n", "[listen]\nproxies = ['127.0.0.1']\n"),
    )
    .unwrap();
    let port = ports::free(1)[0];
    let _nginx = nginx(&site, port);
    site.cluster.spawn(1);
    site.wait_ready(1);
    let (url, root) = (format!("https://127.0.0.1:{port}/approvals"), root_token(""));
    let ask =
        |what: &str| site.curl(&format!("--interface 127.0.0.9 --oauth2-bearer {root} {what}"));
    assert!(ask(&format!("{url}/")).contains("=\"/approvals/"));

    std::fs::write(site.file("people"), r#"{"departments": [{"id": "Sales/East"}]}"#).unwrap();
    run("gzip", &site.placed("@/people"));
    let headers =
        "-H content-type:application/json -H content-encoding:gzip -H x-forwarded-for:192.0.2.1";
    ask(&format!("{headers} -X POST -T @/people.gz {url}/v1/directory"));
    let department = ask(&format!("{url}/v1/directory/departments/Sales%2FEast"));
    assert!(department.contains(r#""id":"Sales/East""#), "{department}");
    assert_eq!(site.root().good("ReadAudit", json!({}))["entries"][0]["address"], "127.0.0.9");

    std::fs::write(site.file("large"), vec![b'a'; 2 << 20]).unwrap();
    let stored = ask(&format!("-X POST -T @/large {url}/v1/files"));
    assert!(stored.contains("file:"), "{stored}");
}
