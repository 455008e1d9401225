//! A request with a long table is judged like one with a short table.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;

const PAY: &str = "job pay pays=true -> e\nend e";
const VOTE: &str =
    "start s -> b\nuser b who=ann,bob +veto=bob +guarded=rows +onReject=initiator -> pay";

/// A table with these prices. Each row also has a text of that length, and these further cells.
fn table(prices: &[u32], length: usize, more: &str) -> String {
    let row = |price: &u32| format!(r#"{{"price":{price},"text":"{}"{more}}}"#, "x".repeat(length));
    format!("[{}]", Vec::from_iter(prices.iter().map(row)).join(","))
}

/// Where a request is after bob has rejected it, its initiator has sent another table, and ann has approved.
fn after_reject(family: &mut Family, again: &str) -> String {
    family.caller(&format!(
        "complete b user=bob decision=reject; complete s user=ines $rows={again}"
    ));
    family.caller("complete b user=ann");
    family.state()
}

fn started(steps: &str, variables: &str) -> Family {
    let mut family = Family::of(&format!("{steps}\n{PAY}"), IDLE);
    family.caller(&format!("start by=ines {variables}"));
    family
}

#[test]
fn an_empty_cell_or_another_order_makes_no_new_request() {
    for length in [1, 600, 20_000] {
        for (again, wanted) in [
            (table(&[1, 2, 2], length, r#","note":"""#), "b"),
            (table(&[2, 1, 2], length, ""), "b"),
            (table(&[2, 1, 1], length, ""), "pay"),
        ] {
            let mut family = started(VOTE, &format!("$rows={}", table(&[1, 2, 2], length, "")));
            assert_eq!(after_reject(&mut family, &again), wanted, "{length}");
        }
    }
}

#[test]
fn a_list_that_the_file_extends_is_taken_back_before_a_second_walk() {
    let steps = format!(
        "start s -> x\nxor x -> g [= amount > 500], k default\nuser g who=cfo +guarded=amount -> k\n{}\nuser b who=bob -> pay",
        script("k", "rows", "append(rows, 7)", "b")
    );
    for length in [1, 600] {
        let rows = table(&[1], length, "");
        let mut family = started(&steps, &format!("$amount=100 $rows={rows}"));
        family.caller("complete b user=bob $amount=900; complete g user=cfo");
        assert_eq!(value(&family, "rows").matches(",7").count(), 1, "{length}");
    }
}

#[test]
fn beyond_its_room_the_account_still_tells_whether_a_table_is_the_same() {
    let (rows, size) = (
        |price| table(&[price], 60_000, ""),
        |it: &Family| {
            bincode::serde::encode_to_vec(&it.members[0].instance, bincode::config::standard())
                .unwrap()
                .len()
        },
    );
    let mut family =
        started("start s -> a\nuser a who=ann +guarded=rows -> b\nuser b who=bob -> pay", "");
    family.caller(&format!("set $rows={}", rows(0)));
    for price in 1..=30 {
        family.caller(&format!("complete a user=ann; set $rows={}", rows(price)));
        assert_eq!(family.state(), "a");
    }
    assert!(size(&family) < 1_400_000, "{}", size(&family));
    family.caller(&format!("complete a user=ann; complete b user=bob $rows={}", rows(30)));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_new_total_chooses_the_approver_anew_however_long_the_table_is() {
    let steps = r#"start s -> g
user g who.users==if~sum(rows.price)~<=~1000~then~"max"~else~"cy" +guarded=rows -> b
        user b who=bob -> pay"#;
    for length in [1, 600, 70_000] {
        let mut family = started(steps, &format!("$rows={}", table(&[300], length, "")));
        let dear = table(&[9000], length, "");
        family.caller(&format!("complete g user=max; complete b user=bob $rows={dear}"));
        assert!(family.caller("complete g user=max").starts_with('!'), "{length}");
        assert!(!family.caller("complete g user=cy").starts_with('!'), "{length}");
    }
}

#[test]
fn a_deep_object_is_compared_level_by_level() {
    let deep = |inner: &str| format!("{}{inner}{}", r#"{"a":"#.repeat(60), "}".repeat(60));
    let mut family = started(VOTE, &format!("$rows={}", deep("1")));
    assert_eq!(after_reject(&mut family, &deep(r#""1""#)), "b");
}

#[test]
fn a_table_in_another_order_is_not_paid_again() {
    let text = "start s -> k\nuser k who=ann -> pay\njob pay pays=true paysFor=rows -> b\nuser b who=bob -> x
        xor x -> k [= decision = \"again\"], e default\nend e";
    for (prices, is_paid) in [([2, 1], false), ([2, 3], true)] {
        let mut family = Family::of(text, IDLE);
        family.members[0].may_stop = true;
        family
            .caller(&format!("start by=ines $rows={}; complete k user=ann", table(&[1, 2], 1, "")));
        family.caller("complete-job pay; complete b user=bob decision=again");
        family.caller(&format!(
            "complete k user=ann $rows={}",
            table(&prices, 1, r#","urgent":false,"files":[]"#)
        ));
        assert_eq!(family.state() == "pay", is_paid, "{}", family.state());
    }
}

#[test]
fn a_number_may_come_as_text_but_two_texts_are_not_one_number() {
    for (first, again, wanted) in [
        (r#"[{"n":"0100"},{"n":20}]"#, r#"[{"n":"20"},{"n":100}]"#, "b"),
        (r#"[{"n":1234567890123456789}]"#, r#"[{"n":"1234567890123456789"}]"#, "b"),
        (r#"[{"of":{"id":1}},{"of":{"id":2}}]"#, r#"[{"of":{"id":"2"}},{"of":{"id":1}}]"#, "b"),
        (r#"[{"n":"4400.1"}]"#, r#"[{"n":"4400.10"}]"#, "pay"),
    ] {
        assert_eq!(
            after_reject(&mut started(VOTE, &format!("$rows={first}")), again),
            wanted,
            "{again}"
        );
    }
}
