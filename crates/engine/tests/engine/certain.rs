//! A step of the way ahead is certain only if nothing that is still open can change it.

use engine::ahead;

use crate::support::Driver;

/// The steps after `a` that have a doubt, as `node: doubt`.
fn doubts(tasks: &str) -> Vec<String> {
    let driver = Driver::started(&format!("start s -> a\n{tasks}\nend e"), &[]);
    let Driver { model, library, instance, now, limits, .. } = &driver;
    let way = ahead(model, library, instance, None, *now, limits).expect("a way");
    assert!(way.outcome.is_some(), "{:?}", way.stops);
    let doubted = way.steps.into_iter().filter_map(|it| Some((it.node, it.doubt?)));
    doubted.map(|(node, doubt)| format!("{node}: {doubt}")).collect()
}

const ON_A: [&str; 1] = ["b: it depends on who decides a"];
const NONE: [&str; 0] = [];

#[test]
fn a_repeated_approver_depends_on_who_of_several_decides() {
    for first in [
        "who=ann,bob",
        "who=bob,ann",
        "who.users=bob,ann/asOne",
        "who=bob,carl,ann +mode=vote +passAt=2",
        "groups=staff",
    ] {
        let tasks =
            format!("user a {first} -> b\nuser b who=ann +dedupe=all -> c\nuser c who=dan -> e");
        assert_eq!(doubts(&tasks), ON_A, "{first}");
    }
}

#[test]
fn it_is_certain_if_nobody_else_can_decide_or_it_makes_no_difference() {
    for first in
        ["who=ann", "who=ann,bob +mode=all", "who=bob,carl", "who=ann,bob +order=sequential"]
    {
        let tasks = format!("user a {first} -> b\nuser b who=ann +dedupe=all -> e");
        assert_eq!(doubts(&tasks), NONE, "{first}");
    }
    let apart =
        "user a who=ann,bob -> c\nuser c who=carl -> b\nuser b who=ann +dedupe=adjacent -> e";
    assert_eq!(doubts(apart), NONE);
}

#[test]
fn the_handler_of_such_a_task_is_not_known_either() {
    let next = "user a who=ann,bob -> b\nuser b who.handlerOf=previous -> c\nuser c who=bob +dedupe=adjacent -> e";
    assert_eq!(doubts(next), [ON_A[0], "c: it depends on who decides b"]);
    let named = "user a who=ann,bob -> c\nuser c who=carl -> b\nuser b who.handlerOf=a -> e";
    assert_eq!(doubts(named), ON_A);
}

#[test]
fn a_step_that_reads_a_variable_without_a_value_is_not_certain() {
    let told = ["b: b reads x, which has no value yet"];
    assert_eq!(doubts("user a who=ann -> b\nuser b who=bob +autoSkip==x~=~null -> e"), told);
    assert_eq!(doubts("user a who=ann -> b\nuser b who==x +onEmpty=pass -> e"), told);
}

#[test]
fn the_way_stops_at_an_end_that_is_not_earned() {
    let vote = "start s -> a\nuser a who=ann,bob +mode=all -> e\nend e";
    let Driver { model, library, instance, now, limits, .. } = Driver::started(vote, &[]);
    let look = || ahead(&model, &library, &instance, None, now, &limits).expect("a way");
    let way = planted::with(planted::Lapse::OneVoteForAll, look);
    let stops: Vec<&str> = way.stops.iter().map(|it| it.node.as_str()).collect();
    assert_eq!((way.outcome.is_none(), stops), (true, vec!["e"]));
}
