//! A caller returns to a task inside a call that has ended. The golden scripts show what the called
//! instance does then.

use engine::returnable_with;

use crate::one_account::Family;

const CALLER: &str = "start s -> a\nuser a assignee=ann -> c\nCALL\nflow c -> z
    user z assignee=zed -> e\nend e";
const CALLED: &str = "start s -> x\nuser x assignee=xia -> y\nuser y assignee=yan -> e\nend e";

/// A family in which the call has ended, and `z` is open.
fn behind_the_call(caller: &str, called: &'static str) -> Family {
    let mut family = Family::start(caller, called);
    family.caller("complete a user=ann");
    family.child("complete x user=xia; complete y user=yan");
    family
}

/// The targets of `z`, each with the people who handled it.
fn targets(family: &mut Family) -> Vec<String> {
    let caller = family.member(0);
    let task = caller.open("z").expect("it is open");
    let list = returnable_with(&caller.model, &caller.library, &caller.instance, task).unwrap();
    let told = |it: &engine::ReturnTarget| format!("{}:{}", it.node, it.handlers.join(","));
    let inside = list.inside_calls.iter().map(|(call, it)| format!("in {call} {}", told(it)));
    inside.chain(list.allowed.iter().map(told)).collect()
}

/// Who has decided in a member, of the decisions that count.
fn deciders(family: &Family, member: usize) -> Vec<&str> {
    let decisions = family.members[member].instance.decisions().iter();
    decisions.filter(|it| it.undone.is_none()).map(|it| it.operator.as_str()).collect()
}

#[test]
fn the_same_instance_goes_on_at_the_target_and_keeps_what_came_before() {
    for to in ["y", "c/y", "previous"] {
        let mut family = behind_the_call(CALLER, CALLED);
        assert_eq!(targets(&mut family), ["in c y:yan", "in c x:xia", "c:", "a:ann", "s:ines"]);
        family.caller(&format!("return z user=zed to={to} $note=1"));
        assert_eq!((family.state().as_str(), family.members.len()), ("c", 2));
        assert_eq!(family.members[1].nodes(), ["y"]);
        assert_eq!(deciders(&family, 1), ["xia"]);
        assert!(family.members[1].instance.variables().contains_key("note"));

        family.child("complete y user=yan $note=2");
        assert_eq!(family.members[0].instance.variables()["note"].to_json(), 2);
        family.caller("return z user=zed to=x");
        assert_eq!(deciders(&family, 1), [""; 0]);
        family.child("complete x user=xia; complete y user=yan");
        family.caller("complete z user=zed");
        assert_eq!(family.state(), "completed e");
    }
}

#[test]
fn a_reject_there_rejects_the_caller() {
    let mut family = behind_the_call(CALLER, CALLED);
    family.caller("return z user=zed to=y");
    family.child("complete y user=yan decision=reject");
    assert!(family.state().starts_with("rejected"), "{}", family.state());
}

#[test]
fn from_there_the_flow_can_go_further_back_in_the_caller() {
    let mut family = behind_the_call(CALLER, CALLED);
    family.caller("return z user=zed to=y");
    family.child("return y user=yan to=a");
    assert_eq!((family.state().as_str(), deciders(&family, 1)), ("a", vec![]));
}

#[test]
fn a_return_to_the_call_itself_begins_with_a_new_instance() {
    let mut family = behind_the_call(CALLER, CALLED);
    family.caller("return z user=zed to=c");
    assert_eq!(deciders(&family, 1), [""; 0]);
    assert_eq!(family.members[2].nodes(), ["x"]);
}

#[test]
fn a_value_that_was_approved_before_the_call_leads_back_to_there() {
    let caller = CALLER.replace("a assignee=ann", "a who=ann +guarded=amount");
    let mut family = behind_the_call(&caller, CALLED);
    family.caller("return z user=zed to=y $amount=900");
    assert_eq!(family.state(), "a");
    assert!(family.members[1].instance.outcome().is_some());
    assert_eq!(deciders(&family, 1), [""; 0]);
}

#[test]
fn an_id_that_the_caller_has_too_needs_that_of_the_call() {
    let caller = CALLER.replace("-> z\n", "-> y\nuser y assignee=own -> z\n");
    let mut family = behind_the_call(&caller, CALLED);
    family.caller("complete y user=own");
    assert_eq!(targets(&mut family)[..4], ["in c c/y:yan", "in c x:xia", "y:own", "c:"]);
    family.caller("return z user=zed to=y");
    assert_eq!(family.state(), "y");
    family.caller("return y user=own to=previous");
    assert_eq!(family.members[1].nodes(), ["y"]);
}

#[test]
fn a_list_of_targets_lets_only_previous_lead_into_a_call() {
    for (list, wanted) in [("previous", ["in c y:yan"]), ("a", ["a:ann"])] {
        let caller = CALLER.replace("assignee=zed", &format!("assignee=zed back.to={list}"));
        assert_eq!(targets(&mut behind_the_call(&caller, CALLED)), wanted);
    }
}

#[test]
fn a_call_with_a_handler_of_its_own_begins_again_as_a_whole() {
    let caller = format!("{CALLER}\nboundary u on=c compensate=undo\njob undo undoes");
    let mut family = behind_the_call(&caller, CALLED);
    assert_eq!(targets(&mut family), ["c:", "a:ann", "s:ines"]);
    family.caller("return z user=zed to=previous");
    let caller = &family.members[0].instance;
    let job = caller.activities().keys().find(|id| caller.job(**id).is_some()).unwrap();
    family.caller(&format!("complete-job #{job}"));
    assert_eq!(family.members[2].nodes(), ["x"]);
}

#[test]
fn a_call_that_runs_several_times_offers_no_task() {
    let repeated = "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
        </extensionElements><multiInstanceLoopCharacteristics isSequential=\"true\">\
        <loopCardinality>2</loopCardinality></multiInstanceLoopCharacteristics></callActivity>";
    let mut family = behind_the_call(&CALLER.replace("CALL", repeated), CALLED);
    family.child("complete x user=xia; complete y user=yan");
    assert_eq!(targets(&mut family), ["a:ann", "s:ines"]);
    assert!(family.caller("return z user=zed to=y").starts_with('!'));
}

#[test]
fn it_leads_through_a_sub_process_and_the_call_of_a_call() {
    let caller = "start s -> p\nsub p -> z {\nstart ps -> c\nCALL\nflow c -> pe\nend pe\n}
        user z assignee=zed -> e\nend e";
    let calls_itself = "start s -> x\nuser x -> g\nxor g -> d [= amount = 1], e default
        <callActivity id=\"d\"><extensionElements><zeebe:calledElement processId=\"child\"/></extensionElements></callActivity>
        flow d -> e\nend e";
    let mut family = Family::start(caller, calls_itself);
    family.child("deploy child=1; complete x user=xia $amount=1");
    family.child("complete x user=yan $amount=2");
    assert_eq!(
        targets(&mut family),
        ["in c c/d/x:yan", "in c d:", "in c c/x:xia", "c:", "p:", "s:ines"]
    );
    family.caller("return z user=zed to=previous");
    let places: Vec<String> = family.members.iter().map(|it| it.nodes().join(",")).collect();
    assert_eq!(places, ["c", "d", "x"]);
    family.child("complete x user=yan");
    assert_eq!(family.state(), "z");
}
