//! Each item of a list has its own run, with its own decisions and people.

use crate::derived_values::IDLE;
use crate::guarded_results::{script, value};
use crate::one_account::Family;
use crate::owed_people::says;

fn runs(is_sequential: bool) -> String {
    format!(
        "<multiInstanceLoopCharacteristics isSequential=\"{is_sequential}\" quorate:collection=\"= items\" \
        quorate:elementVariable=\"it\"/>"
    )
}

/// The task `a` with one run for each item.
fn repeated(rules: &str, who: &str, is_sequential: bool) -> String {
    format!(
        "<userTask id=\"a\"><extensionElements><quorate:approval {rules}><quorate:participant users=\"{who}\"/>\
        </quorate:approval></extensionElements>{}</userTask>",
        runs(is_sequential)
    )
}

fn started(process: &str, items: &str) -> Family {
    let mut family = Family::of(process, IDLE);
    family.caller(&format!("start by=ines $items={items}"));
    family
}

fn each_paid() -> String {
    format!(
        "sub p -> e {{\n{}\nstart ps -> a\nuser a who=mia +guarded=it -> pay\njob pay pays=true -> pe\nend pe\n}}\nend e",
        runs(false)
    )
}

#[test]
fn a_retract_drops_nobody_who_was_added_in_the_next_run() {
    let process = format!("start s -> a\n{}\nflow a -> e\nend e", repeated("", "= it", true));
    let mut family = started(&process, "[\"ann\",\"bob\"]");
    family.caller(
        "complete a user=ann; add a user=bob who=law; retract a user=ann; complete a user=ann",
    );
    family.caller("complete a user=law");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=bob");
    assert_eq!(family.state(), "completed e");
}

#[test]
fn a_retract_takes_back_the_work_item_that_it_names() {
    let mut family = started(&format!("start s -> p\n{}", each_paid()), "[100,200]");
    let items = |family: &Family| {
        let state = &family.members[0].instance;
        let open =
            state.activities().iter().filter_map(|(id, it)| Some((it.branch, state.task(*id)?)));
        Vec::from_iter(
            open.flat_map(|(branch, task)| task.items.keys().map(move |it| (branch, it.0))),
        )
    };
    let [first, second] = items(&family)[..] else { panic!("two runs") };
    family.caller(&format!("complete #{} user=mia; complete #{} user=mia", first.1, second.1));
    family.caller(&format!("retract #{} user=mia", first.1));
    assert_eq!(Vec::from_iter(items(&family).iter().map(|it| it.0)), [first.0]);
}

#[test]
fn a_changed_item_passes_no_threshold_on_its_list() {
    let process = format!(
        "start s -> x\nxor x -> g [= sum(items) > 700], p default\nuser g who=cfo +guarded=items -> p\n{}",
        each_paid()
    );
    for (item, stops) in [(9000, 1), (600, 0), (70, 0)] {
        let mut family = started(&process, "[100]");
        family.members[0].may_stop = true;
        family.caller(&format!("complete a user=mia $it={item}"));
        assert_eq!(family.members[0].instance.incidents().len(), stops, "{item}");
    }
}

#[test]
fn a_skipped_run_does_not_outdate_the_others() {
    let task = repeated("guarded=\"it\" autoSkip=\"= it &lt; 150\"", "mia", false);
    let mut family = started(
        &format!("start s -> a\n{task}\nflow a -> b\nuser b who=bob -> e\nend e"),
        "[100,200]",
    );
    family.caller("complete a user=mia; return b user=bob to=initiator; complete s user=ines $items=[100,300]");
    family.caller("complete a user=mia");
    assert_eq!(family.state(), "b");
}

#[test]
fn an_item_that_a_message_has_added_stays_when_the_flow_goes_back() {
    let process = format!(
        "start s -> a\n{}\nflow a -> w\nuser w who=kim -> e\nboundary m on=w message=m keep -> k\n{}\nend e",
        repeated("guarded=\"it\"", "mia", true),
        script("k", "items", "append(items, more)", "e")
    );
    let mut family = started(&process, "[100]");
    family.caller("complete a user=mia; message m $more=9000; complete a user=mia");
    assert_eq!(family.state(), "a");
    family.caller("complete a user=mia");
    assert_eq!(family.state(), "w");
}

#[test]
fn a_guarded_total_follows_its_list_below_the_threshold() {
    let process = format!(
        "start s -> k\n{}\nxor x -> g [= total > 700], a default\nuser g who=cfo +guarded=total -> a
        user a who=mia +guarded=items -> pay\njob pay pays=true -> e\nend e",
        script("k", "total", "sum(items)", "x")
    );
    let mut family = started(&process, "[400,200]");
    family.caller("complete a user=mia $items=[40,200]; complete a user=mia");
    assert_eq!((family.state(), value(&family, "total")), ("pay".into(), "240".into()));
}

#[test]
fn a_reject_returns_out_of_a_call_in_a_fork_if_its_task_may_leave_one() {
    let process = "start s -> d\nuser d assignee=ines -> f\nand f -> c, y\nCALL\nflow c -> j
        user y who=yan -> j\nand j -> e\nend e";
    for (rule, nodes) in [("back.outOfParallel=true", "d"), ("", "c, y")] {
        let called = format!("start s -> a\nuser a who=ann +onReject=initiator {rule} -> e\nend e");
        let mut family = Family::start(process, &called);
        family.caller("complete d user=ines");
        family.child("complete a user=ann decision=reject");
        says(&family.state(), nodes);
    }
}

const THRESHOLD: &str = "start s -> x\nxor x -> g [= sum(items) > 1000], p default\nuser g who=cfo +guarded=items -> p\nend e";

#[test]
fn a_call_pays_no_item_for_which_its_caller_would_have_asked_a_guard() {
    let repeated = format!(
        "<callActivity id=\"p\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements>{}</callActivity>\nflow p -> e",
        runs(true)
    );
    let inside =
        format!("sub p -> e {{\n{}\nstart ps -> c\nCALL\nflow c -> pe\nend pe\n}}", runs(true));
    let called = "start s -> b\nuser b who=bob -> pay\njob pay pays=true -> e\nend e";
    let call = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements></callActivity>";
    for work in [repeated, inside.replace("CALL", call)] {
        for (item, wanted) in [(9000, "b"), (9, "pay")] {
            let mut family = Family::of(&format!("{THRESHOLD}\n{work}"), called);
            family.caller("start by=ines $items=[1,2]");
            family.child(&format!("complete b user=bob $it={item}"));
            assert_eq!(family.members[1].nodes(), [wanted], "{work}");
        }
    }
}

#[test]
fn an_item_of_a_filtered_list_is_guarded_like_that_of_its_source() {
    let process = format!(
        "{THRESHOLD}\n{}\nsub q -> e {{\n{}\nstart qs -> b\nuser b who=bob -> pay\njob pay pays=true -> qe\nend qe\n}}",
        script("p", "due", "items[item != 0]", "q"),
        runs(true).replace("items", "due")
    );
    for start in ["$items=[1,2]", "$items=[1000,2]; complete g user=cfo"] {
        let mut family = Family::of(&process, IDLE);
        family.caller(&format!("start by=ines {start}"));
        says(&family.caller("complete b user=bob $it=9000"), "FIELD_NOT_ALLOWED");
        family.caller("complete b user=bob");
        assert!(family.members[0].open("pay").is_some());
    }
}
