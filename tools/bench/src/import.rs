//! Measures the import of a staff list that fills the directory, and the refusal of longer ones.

use std::time::Instant;

use engine::PEOPLE_MAX;
use quorate_client::api as v1;

use crate::server::Servers;
use crate::{Options, approval, figure};

/// Rows of the shortest kind that fit into one request.
const SHORT_ROWS: usize = 1_000_000;

/// Each import has a fresh node, so that its peak of memory is its own.
pub(crate) async fn measure(options: &Options) -> Result<(), String> {
    let short = format!("id\n{}", String::from_iter((0..SHORT_ROWS).map(|it| format!("u{it}\n"))));
    let json = format!("{{\"people\": [{}{{}}]}}", "{},".repeat(2 * SHORT_ROWS));
    let files = [
        ("import", staff(PEOPLE_MAX), true),
        ("import_one_more", staff(PEOPLE_MAX + 1), false),
        ("import_short_rows", short, false),
        ("import_json_entries", json, false),
    ];
    for (name, file, fits) in files {
        let (mut times_ms, mut peaks_mib, mut added_mib) = (Vec::new(), Vec::new(), Vec::new());
        for _ in 0..options.runs {
            let servers = Servers::start(1, options).await?;
            let client = approval::connections(&servers, 1).await?.remove(0);
            let content = file.clone().into_bytes();
            let request = v1::ImportDirectoryRequest { content, ..Default::default() };
            let (empty, since) = (servers.resident_mib(), Instant::now());
            match client.call(request).await {
                Ok(reply) if fits && reply.people as usize == PEOPLE_MAX => {}
                Err(error) if !fits && error.code == "DIRECTORY_INVALID" => {}
                Ok(reply) => return Err(format!("{name}: {} people were taken", reply.people)),
                Err(error) => return Err(format!("{name}: {error}")),
            }
            times_ms.push(since.elapsed().as_secs_f64() * 1_000.0);
            peaks_mib.push(servers.peak_mib());
            added_mib.push(servers.peak_mib() - empty);
        }
        figure::print(&format!("{name}_ms"), &times_ms, "ms");
        figure::print(&format!("{name}_peak_mib"), &peaks_mib, "MiB");
        figure::print(&format!("{name}_added_mib"), &added_mib, "MiB");
    }
    Ok(())
}

/// A list as an HR system gives it: departments are paths, and managers have names.
fn staff(people: usize) -> String {
    let row = |it: usize| {
        let (area, team, manager) = (it / 5_000, it / 100, it / 10);
        format!("u{it},员工{it},区{area}/组{team},员工{manager},clerk,u{it}@example.com\r\n")
    };
    format!("工号,姓名,部门,直属上级,角色,邮箱\r\n{}", String::from_iter((0..people).map(row)))
}
