//! A field that was left out counts like an empty one, however deep in calls its approver is.

use std::ops::Range;

use engine::ActivityState;

use crate::one_account::Family;
use crate::support::model;

const TOTAL: &str = "<scriptTask id='t'><extensionElements><zeebe:script resultVariable='total' \
    expression='= amount + (if freight = null then 0 else freight)'/></extensionElements></scriptTask>\nflow t -> a";

/// `approval` lies `depth` calls down, and reads `V`. That is the freight, or a total that the level `script` makes of it.
fn start(approval: &str, depth: usize, script: Option<usize>, behind: &str) -> Family {
    let level = |at: usize| {
        let own = match at < depth {
            true => format!(
                "<callActivity id='a'><extensionElements><zeebe:calledElement processId='{}'/>\
                 </extensionElements></callActivity>\nflow a -> z",
                ["child", "inner"][at]
            ),
            false => approval.replace('V', if script.is_some() { "total" } else { "freight" }),
        };
        match script == Some(at) {
            true => format!("start s -> t\n{TOTAL}\n{own}"),
            false => format!("start s -> a\n{own}"),
        }
    };
    let caller = format!("{}\nxor z -> k\n{behind}\njob pay pays=true -> e\nend e", level(0));
    let mut family = Family::of(&caller, &format!("{}\nend z", level(1)));
    family.members[0].library.inner = Some(model(&format!("{}\nend z", level(2))));
    family.caller("deploy inner=1; start by=ines $amount=5");
    family
}

fn places() -> impl Iterator<Item = (usize, Option<usize>)> {
    (0..3).flat_map(|depth| (0..=depth).map(Some).chain([None]).map(move |script| (depth, script)))
}

/// True if the newest instance waits at a node.
fn waits_at(family: &Family, node: &str) -> bool {
    family.members[if node == "pay" { 0 } else { family.members.len() - 1 }].open(node).is_some()
}

#[test]
fn a_first_value_asks_its_guard_and_whom_a_threshold_chooses() {
    let threshold = "xor a -> b [= V != null and V > 1000], z default\nuser b who=cfo";
    for (approval, is_always_asked, asked) in [
        ("user a who=cfo +guarded=V -> z", true, "a"),
        (&format!("{threshold} +guarded=V -> z"), false, "b"),
        (&format!("{threshold} -> z"), false, "b"),
        ("user a who=cfo +autoSkip==V~=~null~or~V~<~1000 -> z", false, "a"),
    ] {
        for (depth, script) in places() {
            for (entered, wanted) in [("$freight=9000", asked), ("$note=a", "pay")] {
                let mut family =
                    start(approval, depth, script, "user k who=max +guarded=freight -> pay");
                if is_always_asked {
                    family.child("complete a user=cfo");
                }
                family.caller(&format!("complete k user=max {entered}"));
                assert!(waits_at(&family, wanted), "{approval} {depth} {script:?} {entered}");
            }
        }
    }
}

#[test]
fn a_star_covers_what_the_initiator_adds_in_a_rework() {
    let rework = "user k who=max -> x\nxor x -> fix [= decision = \"reject\"], pay default
        user fix assignee=ines -> k";
    for depth in 0..3 {
        let mut family = start("user a who=cfo +guarded=* -> z", depth, None, rework);
        family.child("complete a user=cfo");
        family.caller("complete k user=max decision=reject; complete fix user=ines $iban=B");
        assert!(waits_at(&family, "a"), "{depth}");
    }
}

#[test]
fn a_called_process_enters_the_value_whose_lack_has_called_it() {
    let mut family = Family::start(
        "start s -> x\nxor x -> c [= account = null], pay default\nCALL\nflow c -> pay\njob pay pays=true -> e\nend e",
        "start s -> k\nuser k assignee=clerk -> a\nuser a who=cfo +guarded=account -> w\njob w -> e\nend e",
    );
    family.child("complete k user=clerk $account=7; complete a user=cfo; complete-job w");
    assert_eq!(family.state(), "pay");
}

/// True if the payment goes out after her task, the approval and the entry of a clerk. The steps of a range lie in a call.
fn pays((form, offered): (&str, &str), is_draft: bool, called: Range<usize>, entry: &str) -> bool {
    let draft = format!("user d assignee=ines {offered}");
    let mut own = vec![
        ("d", draft.as_str()),
        ("a", "user a who=cfo +guarded=*"),
        ("k", "user k assignee=clerk"),
        ("pay", "job pay pays=true"),
    ];
    let mut acts = ["d user=ines", "a user=cfo", &format!("k user=clerk {entry}")];
    if !is_draft {
        own.swap(0, 1);
        acts.swap(0, 1);
    }
    let inner = Vec::from_iter(own.splice(called.clone(), [("c", "CALL\nflow c")]));
    let row = |steps: Vec<(&str, &str)>| {
        let lines = steps.iter().map(|(id, line)| format!(" -> {id}\n{line}"));
        format!("start s{} -> e\nend e", String::from_iter(lines))
    };
    let mut family = Family::start(&format!("{form}\n{}", row(own)), &row(inner));
    for (at, act) in acts.iter().enumerate() {
        family.run(usize::from(called.contains(&at)), &format!("complete {act}"));
    }
    let mut open = family.members.iter().flat_map(|it| it.instance.activities().iter());
    open.any(|it| matches!(it.1.state, ActivityState::Job(_)))
}

#[test]
fn a_star_guards_a_field_that_she_has_left_empty_wherever_the_steps_lie() {
    let form = "<extensionElements><form:fields xmlns:form='https://quorate.dev/form'>\
        <form:field name='amount' type='number'/><form:field name='iban' type='text'/></form:fields></extensionElements>";
    for fields in [("", "field=amount:write,iban:write"), (form, "")] {
        for called in (0..4).flat_map(|first| (first + 1..=4).map(move |end| first..end)) {
            assert!(!pays(fields, true, called.clone(), "$iban=X"), "{fields:?} {called:?}");
            assert!(pays(fields, true, called.clone(), ""), "{fields:?} {called:?}");
            let is_offered_later = fields.0.is_empty();
            assert_eq!(
                pays(fields, false, called.clone(), "$iban=X"),
                is_offered_later,
                "{called:?}"
            );
        }
    }
}
