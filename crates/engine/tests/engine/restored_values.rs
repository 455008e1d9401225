//! A return that restores variables keeps no step whose result it has erased, and erases none of a step that stays.

use crate::one_account::Family;

/// The flow is at `c`, which comes straight back from `a`. `b` lies between them.
fn at_c(b: &str, work: &str) -> Family {
    let process = format!(
        "start s -> a\nuser a who=ann back.restore=true -> b\n{b} -> c
        user c who=cfo back.resubmit=straight_back -> x\nxor x -> ceo [= big = true], pay default
        user ceo who=ceo +guarded=amount -> pay\njob pay pays=true -> e\nend e"
    );
    let mut family = Family::start(&process, "start s -> e\nend e");
    family.caller(&format!("complete a user=ann $note=1{work}"));
    assert_eq!(family.state(), "c");
    family
}

#[test]
fn a_step_whose_result_is_restored_is_done_again() {
    for (b, work) in [
        ("eval b do==amount>50 result=big", ""),
        ("job b", "; activate b; complete-job b $big=true"),
        ("user b who=bob", "; complete b user=bob $big=true"),
    ] {
        let mut family = at_c(b, work);
        let told = family.caller("return c user=cfo to=a");
        assert!(told.contains("big is restored, and a later step had set it"), "{told}");
        family.caller(&format!("complete a user=ann{work}; complete c user=cfo"));
        assert_eq!(family.state(), "ceo", "{b}");
    }
}

#[test]
fn what_the_task_itself_had_set_does_not_keep_it_from_going_straight_back() {
    let mut family = at_c("user b who=bob", "; complete b user=bob");
    for _ in 0..2 {
        family.caller("return c user=cfo to=a; complete a user=ann $note=2");
        assert_eq!(family.state(), "c");
    }
}

#[test]
fn the_word_of_a_call_is_no_lost_result() {
    let caller = "start s -> a\nuser a who=ann back.restore=true -> c\nCALL\nflow c -> f
        user f who=cfo back.resubmit=straight_back -> e\nend e";
    let mut family = Family::start(caller, "start s -> b\nuser b who=bob -> e\nend e");
    family.caller("complete a user=ann");
    family.child("complete b user=bob decision=approve");
    family.caller("return f user=cfo to=a; complete a user=ann");
    assert_eq!(family.state(), "f");
}

#[test]
fn a_call_that_is_opened_again_hands_back_what_it_has_taken_away() {
    let caller = "start s -> c\nCALL\nflow c -> x
        xor x -> cfo [= calledOutcomeClass = \"rejected\"], y default\nuser cfo who=cfo -> no
        xor y -> plain [= bonus = null], extra default
        job plain -> e\njob extra -> e\nend e outcome=paid\nend no outcome=no rejected";
    let called = "start s -> a\nuser a who=ann back.restore=true -> b
        user b who=bob +guarded=bonus -> e\nend e";
    for (again, wanted) in [("", "plain"), ("$bonus=9000", "extra")] {
        let mut family = Family::start(caller, called);
        family.child("complete a user=ann $bonus=9000; complete b user=bob decision=reject");
        family.caller("return cfo user=cfo to=a");
        family.child(&format!("complete a user=ann {again}; complete b user=bob"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_call_beside_the_way_does_not_write_what_it_has_only_received() {
    let caller = "start s -> p\nand p -> a, m\nuser a who=ann back.restore=true -> b
        user b who=bob -> j\nuser m who=max -> c\nCALL\nflow c -> j\nand j -> x
        xor x -> big [= amount > 500], small default\njob big -> e\njob small -> e\nend e";
    for (sent, wanted) in [("", "small"), ("$amount=800", "big")] {
        let mut family = Family::start(caller, "start s -> l\nuser l who=law -> e\nend e");
        family.caller("complete a user=ann $amount=900; complete m user=max");
        family.child(&format!("complete l user=law {sent}"));
        family.caller("return b user=bob to=a; complete a user=ann; complete b user=bob");
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_task_before_the_target_keeps_what_it_set_on_its_way_straight_back() {
    let process = "start s -> a\nuser a who=ann -> b\nuser b who=bob back.restore=true -> c
        user c who=cfo back.resubmit=straight_back -> x\nxor x -> ceo [= big = true], e default
        user ceo who=ceo -> e\nend e";
    let mut family = Family::start(process, "start s -> e\nend e");
    family.caller("complete a user=ann; complete b user=bob; return c user=cfo to=a");
    family.caller("complete a user=ann $big=true; return c user=cfo to=b");
    family.caller("complete b user=bob; complete c user=cfo");
    assert_eq!(family.state(), "ceo");
}
