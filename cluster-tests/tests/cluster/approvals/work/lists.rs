//! Random filters and orders against a plain filter over what the test has started.

use cluster_tests::{Load, take_turn};
use rand::rngs::StdRng;
use rand::{RngExt, SeedableRng};

use super::*;

/// More than the first budgets of a search.
const COUNT: usize = 1_500;

/// A filter, and whether it accepts the instance with a number.
type Rule = (&'static str, fn(usize) -> bool);

const SHARED: [Rule; 10] = [
    ("initiator=i1", |n| n % 2 == 1),
    ("business_key_prefix=k0", |n| n < 1_000),
    ("business_key_prefix=k14", |n| n >= 1_400),
    ("business_key=k0013", |n| n == 13),
    ("conditions=amount%3E%3D-5", |n| n >= 15),
    ("conditions=amount%3C10.0", |n| n < 30),
    ("conditions=to.city=c1", |n| n % 4 == 1),
    ("version=2", |n| n >= 700),
    ("node=n1", |n| n % 5 != 0),
    ("node=n2", |n| n % 10 == 5),
];
const OF_TASKS: [Rule; 3] = [
    ("holder=bob", |n| n % 10 == 5),
    ("state=unassigned", |n| n % 5 != 0),
    ("offered_to=staff", |n| n % 5 != 0),
];
const OF_INSTANCES: [Rule; 3] = [
    ("state=running", |n| n % 10 != 0),
    ("state=finished", |n| n % 10 == 0),
    ("state=rejected", |_| false),
];

fn draft(name: usize) -> Draft {
    Draft::new("listed").node(r#"<extensionElements><quorate:policies title="To ${to.city}" searchable="amount, to.city"/></extensionElements>"#)
.node(&format!(r#"<userTask id="n1" name="{name}" quorate:candidateGroups="staff" quorate:priority="= p" quorate:dueDate="= due"/>"#)).node(&person("n2", "bob", "")).end("done").path("start -> n1 -> n2 -> done")
}

fn fill() {
    for n in 0..COUNT {
        if n == 0 || n == 700 {
            good(deploy(&draft(n)));
        }
        let due = if n % 3 == 0 { String::new() } else { format!("P{}D", n % 11 + 1) };
        let variables = json!({"amount": n as i64 - 20, "to": {"city": format!("c{}", n % 4)}, "p": 47 + n % 7, "due": due});
        let started = good(post(
            "/v1/instances",
            &json!({"definition_key": "listed", "business_key": format!("k{n:04}"), "initiator": format!("i{}", n % 2), "variables": variables}),
        ));
        for (node, _) in [("n1", 5), ("n2", 10)].iter().filter(|(_, every)| n % every == 0) {
            good(post(
                "/v1/process/complete-task",
                &json!({"instance_key": started["instance_key"], "node": node, "operator": {"user": "bob", "groups": ["staff"]}}),
            ));
        }
    }
}

#[test]
fn every_filter_and_order_gives_exactly_what_fits() {
    take_turn(Load::Heavy);
    let _own = own_cluster(Settings::quick(1));
    fill();
    let mut random = StdRng::seed_from_u64(cluster_tests::seed());
    let number = |line: &Value| text(&line["business_key"])[1..].parse::<usize>().unwrap();
    for (kind, own, time, sorts) in [
        ("tasks", OF_TASKS, "opened_at", &["time", "due", "priority"][..]),
        ("instances", OF_INSTANCES, "started_at", &["time"]),
    ] {
        let all = list(kind, "");
        assert_eq!(all.len(), if kind == "tasks" { COUNT / 10 * 9 } else { COUNT });
        assert!(all.iter().all(|it| it["title"] == format!("To c{}", number(it) % 4)
            && it["fields"]["amount"] == number(it) as i64 - 20));
        for _ in 0..100 {
            let mut rules: Vec<_> =
                SHARED.iter().chain(&own).filter(|_| random.random_bool(0.15)).collect();
            rules.dedup_by_key(|it| {
                it.0.split('=').next().filter(|name| *name != "conditions").unwrap_or(it.0)
            });
            let (sort, descending, size) = (
                sorts[random.random_range(0..sorts.len())],
                random.random(),
                random.random_range(10..200),
            );
            let (since, before) = (
                &all[random.random_range(0..9)][time],
                &all[all.len() - random.random_range(1..60)][time],
            );
            let query: String = rules.iter().map(|it| format!("&{}", it.0)).collect();
            let query = format!(
                "definition_key=listed&sort={sort}&descending={descending}&page_size={size}&since={}&before={}{query}",
                text(since),
                text(before)
            );
            let mut found = list(kind, &query);
            let place = |it: &Value| {
                let value = match sort {
                    "time" => Some(ms(&it[time])),
                    "due" => it["due_at"].is_string().then(|| ms(&it["due_at"])),
                    _ => it["priority"].as_i64(),
                };
                value.map_or(i64::MAX, |it| if descending { -it } else { it })
            };
            assert!(found.is_sorted_by_key(place), "{query}");
            found.sort_by_key(number);
            let fitting = all
                .iter()
                .filter(|it| (ms(since)..ms(before)).contains(&ms(&it[time])))
                .map(number);
            let mut wanted: Vec<_> = fitting.filter(|n| rules.iter().all(|it| it.1(*n))).collect();
            wanted.sort_unstable();
            assert_eq!(found.iter().map(number).collect::<Vec<_>>(), wanted, "{query}");
        }
    }
}

#[test]
fn what_a_list_can_not_do_is_refused_with_what_it_can() {
    good(deploy(&draft(0)));
    for (path, hint) in [
        ("incidents?holder=ann", "code, cause"),
        ("jobs?sort=due", "time, priority"),
        ("tasks?state=open", "assigned, unassigned"),
        ("incidents?code=BROKEN", "JOB_EXHAUSTED"),
        ("instances?conditions=a=1", "definition_key"),
        ("instances?definition_key=listed&conditions=p=1", "amount, to.city"),
        ("tasks?definition_key=listed&node=n9", "n1, n2"),
    ] {
        let answer = get(&format!("/v1/{path}"));
        assert!(answer.status == 400 && answer.text.contains(hint), "{path}: {}", answer.text);
    }
}
