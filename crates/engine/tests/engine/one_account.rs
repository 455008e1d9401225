//! All branches and called instances have one account. The golden scripts have the cases of one instance that
//! need no incident.

use std::sync::Arc;

use engine::{
    Command, DefinitionRef, HearChild, IncidentCode, Instance, Key, Model, Parcel, Parent,
    Partition, StartInstance,
};

use crate::support::{Driver, model, script};

/// A caller, and the instances that it has called.
pub(crate) struct Family {
    called: Arc<Model>,
    pub(crate) members: Vec<Driver>,
    /// While false, parcels stay on their way.
    pub(crate) delivers: bool,
}

impl Family {
    /// Starts with an amount of 100. `CALL` is a call `c` that hands all in and out, `ONE_WAY` one that hands
    /// nothing back.
    pub(crate) fn start(caller: &str, called: &str) -> Self {
        let call = |all_out: bool| {
            format!(
                "<callActivity id=\"c\"><extensionElements><zeebe:calledElement processId=\"child\" \
                 propagateAllChildVariables=\"{all_out}\"/></extensionElements></callActivity>"
            )
        };
        let caller = caller.replace("CALL", &call(true)).replace("ONE_WAY", &call(false));
        let mut family = Self::of(&caller, called);
        family.caller("start by=ines $amount=100");
        family
    }

    /// A caller that has not started.
    pub(crate) fn of(caller: &str, called: &str) -> Self {
        let (mut members, called) = (vec![Driver::new(model(caller))], model(called));
        members[0].library.child = Some(called.clone());
        let mut family = Self { called, members, delivers: true };
        family.caller("deploy child=1");
        family
    }

    pub(crate) fn member(&mut self, at: usize) -> &mut Driver {
        let started = self.members.iter().filter(|it| it.instance.has_started());
        let family = started.map(|it| (it.model.clone(), it.instance.clone())).collect();
        self.members[at].library.family = family;
        &mut self.members[at]
    }

    /// Returns what the last of the commands has printed.
    pub(crate) fn run(&mut self, at: usize, commands: &str) -> String {
        let mut printed = String::new();
        for line in commands.split("; ") {
            assert!(!printed.starts_with('!'), "before {line}: {printed}");
            let words: Vec<&str> = line.split_whitespace().collect();
            printed = script::carry_out(self.member(at), &words).unwrap();
            while self.delivers && self.deliver() {
                assert!(self.members.len() < 200, "after {line}, calls start without end");
            }
        }
        printed
    }

    pub(crate) fn caller(&mut self, commands: &str) -> String {
        self.run(0, commands)
    }

    /// Commands for the newest called instance.
    pub(crate) fn child(&mut self, commands: &str) -> String {
        self.run(self.members.len() - 1, commands)
    }

    pub(crate) fn deliver(&mut self) -> bool {
        let mut queues = self.members.iter().enumerate();
        let first =
            queues.find_map(|(at, it)| Some((at, it.instance.parcels().first_key_value()?)));
        let Some((sender, (&parcel, content))) = first else { return false };
        let (from, mut child) = (self.members[sender].instance.key(), None);
        let (to, command) = match content.clone() {
            Parcel::StartChild { call, definition, version, variables, caller_path, .. } => {
                let key = Key::instance_of(Partition(0), self.members.len() as u64 + 1);
                let (instance, may_stop) = (Instance::unborn(key), self.members[0].may_stop);
                let inner =
                    self.members[0].library.inner.clone().filter(|_| &*definition == "inner");
                let model = inner.unwrap_or_else(|| self.called.clone());
                let mut driver = Driver { instance, may_stop, ..Driver::new(model) };
                driver.library.inner = self.members[0].library.inner.clone();
                driver.library.child = Some(self.called.clone());
                driver.library.deploy(&["child=1", "inner=1"]).unwrap();
                let start = StartInstance {
                    definition: DefinitionRef { key: definition, version },
                    parent: Some(Parent { instance: from, call, depth: 1 }),
                    caller_path: Some(caller_path),
                    root_caller: Some(self.members[sender].instance.family()),
                    variables,
                    ..driver.start_of(&[])
                };
                self.members.push(driver);
                child = Some(key);
                (key, Command::Start(start))
            }
            Parcel::ToParent { parent, call, news } => {
                let decided = self.members[sender].instance.last_transition().is_some();
                let heard = HearChild { call, child: Some(from), news, decided };
                (parent, Command::ChildNews(heard))
            }
            Parcel::CancelChild { child } => (child, Command::Cancel),
            Parcel::UndoChild { child, operator, reason } => {
                (child, Command::Undo { operator, reason })
            }
            Parcel::RedoChild { child } => (child, Command::Redo),
            Parcel::ReturnIntoChild { child, back } => (child, Command::ReturnInto(back)),
            Parcel::ToChild { child, order } => (child, Command::FromCaller(order)),
            _ => (from, Command::ParcelDelivered { parcel, child }),
        };
        // A refusal counts as an answer.
        let _ = self.member(to.sequence() as usize - 1).command(&command);
        let _ = self.member(sender).command(&Command::ParcelDelivered { parcel, child });
        true
    }

    /// The outcome of the caller, or where it is. `pay` stands for a job that has gone out.
    pub(crate) fn state(&self) -> String {
        let caller = &self.members[0];
        match (caller.instance.outcome(), caller.instance.incidents().values().next()) {
            (Some(outcome), _) => format!("{} {}", outcome.class.as_str(), outcome.code),
            (_, Some(it)) if it.code == IncidentCode::NotEarned => it.message.clone(),
            _ => caller.nodes().join(", "),
        }
    }

    pub(crate) fn incident(&self) -> u32 {
        self.members[0].instance.incidents().keys().next().expect("it has stopped").0
    }
}

const PAY: &str = "job pay -> e\nend e";
const WITH_TIMER: &str = "start s -> c\nCALL\nflow c -> b\nboundary t on=c duration=PT1H -> b
    user b assignee=bob -> pay\njob pay -> e\nend e";
const CFO_THEN_ZED: &str =
    "start s -> a\nuser a who=cfo +guarded=amount -> z\nuser z assignee=zed -> e\nend e";
const CFO: &str = "start s -> a\nuser a who=cfo +guarded=amount -> e\nend e";
const READ_LATER: &str = "start s -> a\nuser a assignee=ann -> z\nuser z assignee=zed -> x
    xor x -> no [= decisions.a = \"reject\"], e default
    end e outcome=e\nend no outcome=no rejected";
const HOUR: &str = "wait 3600000";

#[test]
fn a_timer_on_a_call_carries_no_refusal_away() {
    let both = "start s -> a\nuser a who=ann,cy +mode=all +waitAll=true -> e\nend e";
    for called in [READ_LATER, both] {
        for (word, wanted) in [("reject", "rejected c"), ("approve", "b")] {
            let mut family = Family::start(WITH_TIMER, called);
            family.child(&format!("complete a user=ann decision={word}"));
            family.caller(HOUR);
            assert_eq!(family.state(), wanted, "{called}");
        }
    }
}

#[test]
fn a_rejection_counts_while_its_news_is_on_the_way() {
    let mut family = Family::start(WITH_TIMER, CFO);
    family.delivers = false;
    family.child("complete a user=cfo decision=reject");
    family.caller(HOUR);
    assert_eq!(family.state(), "rejected c");
}

#[test]
fn an_error_event_that_names_the_rejection_has_read_it() {
    let caller = WITH_TIMER.replace("duration=PT1H", "error=rejected");
    let mut family = Family::start(&caller, CFO);
    family.child("complete a user=cfo decision=reject");
    family.caller("complete b user=bob");
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_guard_outlasts_its_call_if_it_was_approved() {
    // Silence is for the old amount too, unless the buyer answers for the new one.
    let guarding = WITH_TIMER.replace("assignee=bob", "assignee=bob +guarded=amount");
    for (caller, in_child, wanted) in [
        (WITH_TIMER, "complete a user=cfo", "c, t"),
        (WITH_TIMER, "set $note=1", "c, t"),
        (&guarding, "complete a user=cfo", "c, t"),
        (&guarding, "set $note=1", "pay"),
    ] {
        let mut family = Family::start(caller, CFO_THEN_ZED);
        family.child(in_child);
        family.caller(&format!("{HOUR}; complete b user=bob $amount=90000"));
        assert!(wanted.starts_with(&family.state()), "{}", family.state());
    }
}

#[test]
fn a_value_that_stays_in_the_called_instance_approves_no_other() {
    let one_way = format!("start s -> c\nONE_WAY\nflow c -> pay\n{PAY}");
    let mut family = Family::start(&one_way, CFO);
    family.child("complete a user=cfo");
    assert_eq!(family.state(), "pay");

    let mut family = Family::start(&one_way, CFO);
    family.members[0].may_stop = true;
    family.child("complete a user=cfo $amount=50");
    assert!(family.state().contains("in the process that c called"), "{}", family.state());
    family.caller(&format!("resolve #{} $amount=50", family.incident()));
    family.child("complete a user=cfo");
    assert_eq!(family.state(), "pay");

    let mut family = Family::start(WITH_TIMER, CFO_THEN_ZED);
    family.members[0].may_stop = true;
    family.child("complete a user=cfo $amount=50");
    family.caller(&format!("{HOUR}; complete b user=bob"));
    assert!(family.state().contains("in the process that c called"), "{}", family.state());
}

#[test]
fn nobody_retracts_over_what_a_running_call_has_sent() {
    let caller = "start s -> a\nuser a assignee=cfo -> c\nCALL\nflow c -> e\nend e";
    let by_endpoint = "start s -> b\ntimer b duration=PT1H -> pay
        <serviceTask id=\"pay\" quorate:endpoint=\"erp\"/>\nflow pay -> e\nend e";
    let by_signal = "start s -> b\ntimer b duration=PT1H -> pay
        throw pay signal=paid -> z\nuser z -> e\nend e";
    for called in [by_endpoint, by_signal] {
        for (has_sent, delivers) in [(false, true), (true, true), (true, false)] {
            let mut family = Family::start(caller, called);
            family.caller("complete a user=cfo");
            family.delivers = delivers;
            family.child(if has_sent { HOUR } else { "wait 1" });
            let printed = family.caller("retract a user=cfo");
            assert_eq!(printed.starts_with("! RETRACT_NOT_POSSIBLE"), has_sent, "{printed}");
        }
    }
}

#[test]
fn a_call_that_was_taken_back_pays_nothing_while_the_news_is_on_its_way() {
    let caller = "start s -> a\nuser a assignee=cfo -> c\nCALL\nflow c -> e\nend e";
    let called = format!("start s -> b\ntimer b duration=PT1H -> pay\n{PAY}");
    for takes_back in ["retract a user=cfo", "withdraw user=ines"] {
        let mut family = Family::start(caller, &called);
        family.caller("complete a user=cfo");
        family.delivers = false;
        assert!(!family.caller(takes_back).starts_with('!'));
        family.child(HOUR);
        assert!(family.members[1].instance.outcome().is_some(), "{takes_back}");
        let state = family.state();
        while family.deliver() {}
        assert_eq!(family.state(), state);
    }
}

#[test]
fn an_event_that_replaces_the_flow_pays_no_other_amount() {
    let caller =
        "start s -> a\nuser a who=cfo +guarded=amount -> b\nuser b -> done\nend done outcome=done
        sub p event {\nstart ps signal=stop -> pay\njob pay -> e\nend e outcome=e\n}";
    let mut family = Family::start(caller, CFO);
    family.members[0].may_stop = true;
    family.caller("complete a user=cfo; signal stop $amount=90000");
    assert!(family.state().contains("an event has ended that flow"), "{}", family.state());
    family.caller(&format!("resolve #{}", family.incident()));
    assert!(family.state().contains("an event has ended that flow"), "{}", family.state());
    family.caller(&format!("resolve #{} $amount=100", family.incident()));
    assert_eq!(family.state(), "pay");
}

#[test]
fn a_local_variable_does_not_hide_the_approved_one() {
    let caller = "start s -> a\nuser a who=cfo +guarded=amount -> p
        sub p -> e {\nstart ps -> b\nuser b -> pay\njob pay -> pe\nend pe\n}\nend e";
    let mut family = Family::start(caller, CFO);
    family.members[0].may_stop = true;
    family.caller("complete a user=cfo; set in=p local $amount=90000; complete b");
    assert!(family.state().contains("amount has changed since a"), "{}", family.state());
}

#[test]
fn a_rejected_call_goes_on_only_if_a_line_has_read_that() {
    let caller = |condition: &str| {
        format!(
            "start s -> c\nCALL\nflow c -> x\nxor x -> fix [= {condition}], pay default
            user fix -> e\n{PAY}"
        )
    };
    for (condition, wanted) in [
        ("calledOutcomeClass = \"rejected\"", "fix"),
        ("calledOutcome != \"e\"", "fix"),
        ("amount > 1000 and calledOutcomeClass = \"rejected\"", "rejected c"),
    ] {
        let mut family = Family::start(&caller(condition), CFO);
        family.child("complete a user=cfo decision=reject");
        assert_eq!(family.state(), wanted, "{condition}");
    }
}

/// A call that maps how it has ended to the variable `ended`.
fn mapping_call(id: &str) -> String {
    format!(
        "<callActivity id=\"{id}\"><extensionElements><zeebe:calledElement processId=\"child\"/>\
         <zeebe:ioMapping><zeebe:output source=\"= calledOutcomeClass\" target=\"ended\"/>\
         </zeebe:ioMapping></extensionElements></callActivity>"
    )
}

#[test]
fn no_variable_hides_a_rejected_call() {
    let caller = |condition: &str| {
        format!(
            "start s -> c\n{}\nflow c -> b\nuser b assignee=bob -> x
            xor x -> fix [= {condition}], pay default\nuser fix -> e\n{PAY}",
            mapping_call("c")
        )
    };
    for (condition, written, wanted) in [
        ("ended = \"rejected\"", "", "fix"),
        ("ended != \"completed\"", "", "fix"),
        ("ended = \"rejected\"", "$ended=completed", "rejected c"),
        ("ended = \"withdrawn\"", "", "rejected c"),
    ] {
        let mut family = Family::start(&caller(condition), CFO);
        family.child("complete a user=cfo decision=reject");
        family.caller(&format!("complete b user=bob {written}"));
        assert_eq!(family.state(), wanted, "{condition} {written}");
    }
}

#[test]
fn a_second_call_does_not_hide_the_rejection_of_the_first() {
    let caller = format!(
        "start s -> c\n{}\nflow c -> d\n{}\nflow d -> x
        xor x -> fix [= ended = \"rejected\"], pay default\nuser fix -> e\n{PAY}",
        mapping_call("c"),
        mapping_call("d")
    );
    for (words, wanted) in [
        (["reject", "approve"], "rejected c"),
        (["approve", "reject"], "fix"),
        (["reject", "reject"], "fix"),
        (["approve", "approve"], "pay"),
    ] {
        let mut family = Family::start(&caller, CFO);
        for word in words {
            family.child(&format!("complete a user=cfo decision={word}"));
        }
        assert_eq!(family.state(), wanted, "{words:?}");
    }
}

#[test]
fn a_new_submit_in_a_called_instance_voids_the_approvals_of_its_caller() {
    let caller = format!("start s -> a\nuser a assignee=cfo -> c\nCALL\nflow c -> pay\n{PAY}");
    let mut family = Family::start(
        &caller,
        "start s -> d\nuser d assignee=ines -> b\nuser b assignee=bob -> e\nend e",
    );
    family.caller("complete a user=cfo");
    family.child("complete d user=ines; return b user=bob to=d reason=r");
    family.child("complete d user=ines $amount=90000");
    family.child("complete b user=bob");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_guard_holds_for_a_value_that_the_call_did_not_get() {
    let caller = format!("start s -> c\nCALL\nflow c -> b\nuser b -> pay\n{PAY}");
    let mut family =
        Family::start(&caller, "start s -> a\nuser a who=cfo +guarded=fee -> e\nend e");
    family.child("complete a user=cfo");
    family.caller("complete b $fee=90000");
    assert_eq!(family.state(), "c");
}

#[test]
fn a_call_beside_an_approver_sends_nothing_against_him() {
    let caller =
        "start s -> f\nand f -> a, c\nuser a who=cfo +guarded=amount -> x\nCALL\nflow c -> e
        xor x -> no [= decision = \"reject\"], e default
        end e outcome=e\nend no outcome=no rejected";
    let called = "start s -> b\nuser b -> pay\njob pay -> e\nend e";
    let mut family = Family::start(caller, called);
    family.caller("complete a user=cfo decision=reject");
    assert_eq!(family.state(), "rejected no");

    let mut family = Family::start(caller, called);
    family.members[1].may_stop = true;
    family.caller("complete a user=cfo $amount=50");
    let printed = family.child("complete b");
    assert!(printed.contains("amount is not what a calling process has approved"), "{printed}");
}

#[test]
fn a_compensation_handler_sends_only_what_its_own_approver_saw() {
    let caller = "policy compensate=all\nstart s -> book\njob book -> a
        boundary undo on=book compensate=h\nsub h undoes {\nstart hs -> y
        user y who=dan +guarded=amount -> z\nuser z assignee=bob -> refund\njob refund -> he\nend he\n}
        user a assignee=cfo -> e\nend e";
    let mut family = Family::start(caller, CFO);
    family.members[0].may_stop = true;
    family.caller("complete-job book; complete a user=cfo decision=reject; complete y user=dan");
    family.caller("complete z user=bob $amount=90000");
    let stopped = family.members[0].instance.incidents().values().map(|it| it.code);
    assert_eq!(stopped.collect::<Vec<_>>(), [IncidentCode::NotEarned]);
    family.caller(&format!("resolve #{}", family.incident()));
    assert_eq!(family.members[0].nodes(), ["y"]);
    family.caller("complete y user=dan; complete-job refund");
    assert_eq!(family.state(), "rejected a");
}

const FAILS_ON_REJECT: &str = "start s -> a\nuser a who=cfo -> x
    xor x -> z [= decision = \"reject\"], e default\nuser z assignee=zed -> no
    end no outcome=no error=NO\nend e outcome=e";

#[test]
fn a_timer_does_not_take_a_refusal_off_its_way_to_an_error() {
    let mut family = Family::start(WITH_TIMER, FAILS_ON_REJECT);
    family.child("complete a user=cfo decision=reject");
    family.caller(HOUR);
    assert_eq!(family.state(), "rejected c");
}

#[test]
fn other_branches_wait_while_the_refusal_of_a_call_is_on_its_way() {
    const REJECTS: &str = "start s -> a\nuser a who=cfo -> e\nend e";
    let caught = "flow c -> ok\nboundary t on=c error=NO -> d";
    let read = "flow c -> x\nxor x -> d [= calledOutcomeClass = \"rejected\"], ok default";
    for (behind, called) in [(caught, FAILS_ON_REJECT), (read, REJECTS)] {
        let caller = format!(
            "start s -> f\nand f -> c, b\nCALL\n{behind}\nend ok outcome=ok\nuser d -> no
            end no outcome=no rejected\nuser b assignee=bob -> pay\n{PAY} outcome=paid"
        );
        let mut family = Family::start(&caller, called);
        family.child("complete a user=cfo decision=reject");
        if called == FAILS_ON_REJECT {
            family.child("complete z user=zed");
        }
        let printed = family.caller("complete b user=bob") + &family.caller("complete d");
        assert!(!printed.contains("+ job"), "{printed}");
        assert_eq!(family.state(), "rejected no");
    }
}

#[test]
fn a_call_is_made_again_if_its_people_saw_a_value_that_the_caller_had_for_a_while() {
    let caller = "start s -> f\nand f -> a, c
        user a assignee=ann +guarded=amount back.outOfParallel=true -> j
        CALL\nflow c -> j\nand j -> e\nend e";
    let mut family = Family::start(caller, "start s -> b\nuser b assignee=bob -> e\nend e");
    family.caller("return a user=ann to=initiator siblings=keep $amount=900");
    family.child("complete b user=bob $amount=900");
    family.caller("complete s user=ines $amount=100; complete a user=ann");
    assert_eq!(family.members.len(), 3, "{}", family.state());
}

#[test]
fn nobody_in_a_call_changes_an_amount_that_its_caller_has_paid_for_good() {
    let undone = "boundary u on=pay compensate=refund\njob refund undoes";
    for (handler, is_refused) in [("", true), (undone, false)] {
        let caller = format!(
            "start s -> a\nuser a who=cfo +guarded=amount -> pay\njob pay -> c\n{handler}
            CALL\nflow c -> e\nend e"
        );
        let mut family = Family::start(&caller, "start s -> d\nuser d assignee=dan -> e\nend e");
        family.caller("complete a user=cfo; complete-job pay");
        let printed = family.child("complete d user=dan $amount=900");
        assert_eq!(printed.starts_with("! FIELD_NOT_ALLOWED"), is_refused, "{printed}");
    }
}

#[test]
fn a_guard_does_not_approve_a_local_variable_for_the_outer_one() {
    for guarded in ["amount", "*"] {
        for (local, wanted) in [(100, "pay"), (9, "amount has changed since a was decided")] {
            let caller = format!(
                "start s -> p\nsub p -> pay {{\nstart ps -> a\nuser a who=cfo +guarded={guarded} -> pe
                end pe\n}}\n{PAY}"
            );
            let mut family = Family::start(&caller, CFO);
            family.members[0].may_stop = true;
            family.caller(&format!("set in=p local $amount={local}; complete a user=cfo"));
            assert!(family.state().contains(wanted), "{guarded}: {}", family.state());
            if local != 100 {
                family.caller(&format!("resolve #{}; complete a user=cfo", family.incident()));
                assert_eq!(family.state(), "pay");
            }
        }
    }
}

#[test]
fn a_cancelled_transaction_carries_no_refusal_away() {
    let caller = format!(
        "start s -> p\nsub p transaction -> pay {{\nstart ps -> f\nand f -> a, r
        user a who=ann,bob +mode=all +waitAll=true -> pe\nuser r -> ce\nend ce cancel\nend pe\n}}
        boundary x on=p cancel -> pay\n{PAY}"
    );
    for (word, wanted) in [("reject", "rejected a"), ("approve", "pay")] {
        let mut family = Family::start(&caller, CFO);
        family.caller(&format!("complete a user=ann decision={word}; complete r"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_waiver_names_the_refusal_in_an_open_task_or_call() {
    let both = "start s -> c\nuser c who=ann,bob +mode=all +waitAll=true -> e\nend e";
    let calls = "start s -> c\nCALL\nflow c -> e\nend e";
    for (caller, member) in [(both, 0), (calls, 1)] {
        for word in ["reject", "approve"] {
            let mut family = Family::start(&caller.replace("-> e", "-> d\nuser d -> e"), both);
            family.run(member, &format!("complete c user=ann decision={word}"));
            let printed = family.caller("reroute from=c to=d user=root groups=admin reason=so");
            assert_eq!(printed.contains("after its refusal"), word == "reject", "{printed}");
        }
    }
}

#[test]
fn a_reject_on_its_own_line_takes_no_line_to_a_payment() {
    let caller = "start s -> a\nuser a who=mgr -> o
        or o -> n [= decision = \"reject\"], c [= decision = \"approve\" and amount > 1000], pay [= amount <= 1000]
        end n rejected outcome=no\nuser c who=cfo -> pay\njob pay pays=true -> e\nend e outcome=ok";
    for (word, wanted) in [("reject", "rejected no"), ("approve", "pay")] {
        let mut family = Family::start(caller, CFO);
        family.caller(&format!("complete a user=mgr decision={word}"));
        assert_eq!(family.state(), wanted);
    }
}
