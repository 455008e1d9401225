//! A variable that the file uses for two stages has its earlier value when the first is looked at again.

use crate::computed_values::computes;
use crate::guarded_results::script;
use crate::one_account::Family;
use crate::one_item::holders;

const NOBODY: &str = "start s -> e\nend e";
const PAY: &str = "job pay -> e\nend e";

#[test]
fn a_guard_is_not_asked_of_the_people_of_a_later_stage() {
    let process = format!(
        "start s -> w\neval w do==\"cfo\" result=who -> a\nuser a assignee==who +guarded=amount -> v\n\
         eval v do==\"clerk\" result=who -> b\nuser b assignee==who -> pay\n{PAY}"
    );
    for change in [
        "complete b user=clerk $amount=9000",
        "return b user=clerk to=a $amount=9000",
        "return b user=clerk to=a resubmit=straight_back $amount=9000",
        "reroute to=a user=root groups=admin reason=so",
    ] {
        let mut family = Family::start(&process, NOBODY);
        family.caller(&format!("complete a user=cfo; {change}"));
        assert_eq!(holders(&family), ["cfo"], "{change}");
        family.caller("complete a user=cfo");
        assert_eq!(holders(&family), ["clerk"], "{change}");
    }
}

#[test]
fn the_limit_of_a_later_stage_spares_no_guard() {
    let first = [
        "xor x -> a [= amount > limit], v default\nuser a who=cfo +guarded=amount -> v",
        "user x who=cfo +guarded=amount +autoSkip==amount<limit -> v",
        "eval x do==amount*2 result=gross -> g\nxor g -> a [= gross > limit], v default\n\
         user a who=cfo +guarded=amount -> v",
    ];
    for stage in first {
        let process = format!(
            "start s -> w\neval w do==1000 result=limit -> x\n{stage}\neval v do==50000 result=limit -> y\n\
             xor y -> top [= amount > limit], b default\nuser top who=ceo +guarded=amount -> b\n\
             user b assignee=clerk -> pay\n{PAY}"
        );
        for (amount, wanted) in [(200, vec![]), (9000, vec!["cfo"])] {
            let mut family = Family::start(&process, NOBODY);
            family.caller(&format!("complete b user=clerk $amount={amount}"));
            assert_eq!(holders(&family), wanted, "{stage}");
        }
    }
}

#[test]
fn a_call_is_not_made_again_with_the_input_of_a_later_one() {
    let call = |id: &str, input: &str| {
        format!(
            "<callActivity id=\"{id}\" calledElement=\"child\"><extensionElements>\
             <camunda:in variables=\"all\"/>{input}<camunda:out variables=\"all\"/>\
             </extensionElements></callActivity>"
        )
    };
    let (c, d) =
        (call("c", ""), call("d", "<camunda:in sourceExpression=\"cfo\" target=\"who\"/>"));
    let mut family = Family::of(
        &format!("start s -> c\n{c}\nflow c -> d\n{d}\nflow d -> pay\n{PAY}"),
        "start s -> a\nuser a assignee==who +guarded=amount -> e\nend e",
    );
    family.caller("start by=ines $amount=100 $who=\"tom\"");
    family.child("complete a user=tom");
    family.child("complete a user=cfo $amount=9000");
    assert!(!family.child("complete a user=tom").starts_with('!'));
    assert_eq!(family.state(), "d");
}

#[test]
fn a_return_to_the_second_stage_leaves_the_first_its_people() {
    let stage = |id: &str, who: &str, next: &str| {
        format!(
            "eval w{id} do==\"{who}\" result=who -> {id}\nuser {id} assignee==who +guarded=amount -> {next}\n"
        )
    };
    let stages =
        [stage("a", "tom", "wb"), stage("b", "cfo", "wc"), stage("c", "clerk", "pay")].concat();
    let mut family = Family::start(&format!("start s -> wa\n{stages}{PAY}"), NOBODY);
    family.caller("complete a user=tom; complete b user=cfo; return c user=clerk to=b");
    family.caller("complete b user=cfo $amount=9000");
    assert_eq!(holders(&family), ["tom"]);
}

#[test]
fn no_jump_puts_an_earlier_answer_in_the_place_of_a_later() {
    let answers = |id: &str, user: &str, guard: &str| {
        format!(
            "<userTask id=\"{id}\" camunda:assignee=\"{user}\"><extensionElements><zeebe:ioMapping>\
             <zeebe:output source=\"=answer\" target=\"ok\"/></zeebe:ioMapping>{guard}</extensionElements></userTask>"
        )
    };
    let (a, b) =
        (answers("a", "tom", "<quorate:approval guarded=\"amount\"/>"), answers("b", "cfo", ""));
    let process = format!(
        "start s -> a\n{a}\nflow a -> b\n{b}\nflow b -> c\nuser c who=cy -> x\n\
         xor x -> pay [= ok], no default\n{PAY} outcome=paid\nend no outcome=no rejected"
    );
    for (answer, wanted) in [(true, "c"), (false, "b")] {
        let mut family = Family::start(&process, NOBODY);
        family.caller(&format!(
            "complete a user=tom $answer=true; complete b user=cfo $answer={answer}"
        ));
        family.caller(
            "return c user=cy to=a resubmit=straight_back; complete a user=tom $answer=true",
        );
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_step_before_kept_branches_is_no_later_stage() {
    let total = |id: &str| format!("{}\nflow {id} -> a", computes(id, "total", "amount * 2"));
    let either =
        format!("y\nxor y -> u [= amount > 500], t default\n{}\n{}", total("t"), total("u"));
    let in_turn = format!("z\n{}\nflow z -> t\n{}", computes("z", "total", "0"), total("t"));
    for scripts in [format!("t\n{}", total("t")), either, in_turn] {
        let process = format!(
            "start s -> d\nuser d assignee=ines -> {scripts}\nuser a who=ann +guarded=amount -> f\nand f -> b, x
            user b who=bob +guarded=amount back.outOfParallel=true -> j\nxor x -> g [= total > 12000], m default
            user g who=cfo +guarded=amount -> m\nxor m -> j\nand j -> pay\n{PAY}"
        );
        let mut family = Family::start(&process, NOBODY);
        family.caller(
            "complete d user=ines; complete a user=ann; return b user=bob to=d siblings=keep",
        );
        family
            .caller("complete d user=ines $amount=9000; complete a user=ann; complete b user=bob");
        assert_eq!(holders(&family), ["cfo"], "{scripts}");
    }
}

#[test]
fn a_kept_branch_gets_the_new_limit_of_its_stage() {
    let first = script("k", "limit", "if amount > 500 then 10 else 1000", "f");
    let second = format!(
        "{}\nxor y -> h [= cost > limit], n default\nuser h who=ceo +guarded=cost -> n",
        script("l", "limit", "5000", "y")
    );
    let [inside, behind] =
        ["xor m -> l\nxor n -> j\nand j -> pay", "xor m -> j\nand j -> l\nxor n -> pay"];
    for (rest, amount, asks) in [(inside, 900, true), (behind, 900, true), (behind, 200, false)] {
        let process = format!(
            "start s -> d\nuser d who.initiator=true -> k\n{first}\nand f -> b, w
            user b who=bob back.outOfParallel=true -> j\njob w -> x\nxor x -> g [= cost > limit], m default
            user g who=cfo +guarded=amount,cost -> m\n{second}\n{rest}\njob pay pays=true -> e\nend e"
        );
        let mut family = Family::start(&process, NOBODY);
        family.caller("complete d user=ines $cost=50; complete-job w");
        family.caller("return b user=bob to=d siblings=keep");
        family.caller(&format!("complete d user=ines $amount={amount}; complete b user=bob"));
        assert_eq!(family.state() != "pay", asks, "{rest}");
        if asks {
            family.caller("complete g user=cfo");
            assert_eq!(family.state(), "pay", "{rest}");
        }
    }
}

#[test]
fn a_status_that_only_the_file_sets_is_no_part_of_the_request() {
    let status = |id, text: &str, next| crate::guarded_results::script(id, "status", text, next);
    let text = format!(
        "start s -> k\n{}\nuser a who=ann +guarded=* -> l\n{}\nuser b who=bob -> pay\njob pay pays=true -> e\nend e",
        status("k", "\"open\"", "a"),
        status("l", "\"approved\"", "b")
    );
    for (change, wanted) in [("", "pay"), ("$status=urgent", "a")] {
        let mut family = Family::start(&text, crate::derived_values::IDLE);
        family.caller(&format!("complete a user=ann; complete b user=bob {change}"));
        assert_eq!(family.state(), wanted);
    }
}

#[test]
fn a_value_of_the_start_is_no_status_because_the_file_could_set_it() {
    let rate = |id, amount: &str| script(id, "amount", amount, "a");
    let text = format!(
        "start s -> x\nxor x -> k [= kind = 1], l [= kind = 2], a default\n{}\n{}
        user a who=ann +guarded=* -> w\njob w -> pay\njob pay pays=true -> e\nend e",
        rate("k", "100"),
        rate("l", "5000")
    );
    let mut family = Family::start(&text, crate::derived_values::IDLE);
    family.caller("complete a user=ann; complete-job w $amount=5000");
    assert_eq!(family.state(), "a");
}
