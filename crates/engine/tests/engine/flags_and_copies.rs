//! Flags and counts do not outlive what they record, and the copies of a call agree with what was approved.

use crate::computed_values::computes;
use crate::derived_values::{BUY, IDLE, mapping};
use crate::one_account::Family;
use crate::owed_people::says;
use crate::rework_loops::{CFO, state_after};

const PAY: &str = "job pay -> e\nend e";
const DRAFT: &str = "start s -> d\nuser d assignee=ines";

/// The lines `h` set `small` for a small amount, and lead to a node.
fn sets_small(next: &str) -> String {
    let script = computes("k", "small", "true");
    format!("xor h -> k [= amount < 1000], {next} default\n{script}\nflow k -> {next}")
}

/// The lines `g` leave the CFO out if a condition holds, and lead to a node.
fn spares_cfo(condition: &str, next: &str) -> String {
    format!("xor g -> {next} [= {condition}], a default\n{CFO} -> {next}")
}

fn called_at(family: &Family) -> String {
    family.members.last().unwrap().nodes().join(", ")
}

#[test]
fn a_flag_of_an_undone_call_or_script_is_taken_back() {
    let called = format!("start s -> h\n{}\nend e", sets_small("e")).leak();
    let tail = format!("{}\n{BUY}", spares_cfo("small = true", "b"));
    for step in ["c\nCALL\nflow c -> g".to_owned(), format!("h\n{}", sets_small("g"))] {
        for first in ["", " $small=false"] {
            for (back, wanted) in [
                ("return b user=bob to=d; complete d user=ines $amount=90000", "a"),
                ("return b user=bob to=d; complete d user=ines $amount=200", "b"),
                ("return b user=bob to=initiator; complete d user=ines $amount=90000", "a"),
                ("complete b user=bob $amount=90000", "a"),
            ] {
                let mut family = Family::start(&format!("{DRAFT} -> {step}\n{tail}"), called);
                family.caller(&format!("complete d user=ines{first}; {back}"));
                assert_eq!(family.state(), wanted, "{step}{first}: {back}");
            }
        }
    }
}

#[test]
fn a_flag_that_only_a_called_process_reads_is_taken_back() {
    let reads = format!("{}\nend e", spares_cfo("small = true", "e"));
    for (step, called) in [
        (format!("h\n{}", sets_small("c")), format!("start s -> g\n{reads}")),
        ("c".to_owned(), format!("start s -> h\n{}\n{reads}", sets_small("g"))),
    ] {
        let caller = format!("{DRAFT} -> {step}\nCALL\nflow c -> b\n{BUY}");
        let mut family = Family::start(&caller, called.leak());
        family.caller("complete d user=ines; return b user=bob to=d");
        family.caller("complete d user=ines $amount=90000");
        assert_eq!(called_at(&family), "a", "{step}");
    }
}

#[test]
fn a_flag_that_only_the_caller_reads_is_taken_back() {
    let called = format!("{DRAFT} -> h\n{}\nuser z assignee=zed -> e\nend e", sets_small("z"));
    let caller =
        format!("start s -> c\nCALL\nflow c -> g\n{}\n{BUY}", spares_cfo("small = true", "b"));
    let mut family = Family::start(&caller, called.leak());
    family.child("complete d user=ines; return z user=zed to=d");
    family.child("complete d user=ines $amount=90000; complete z user=zed");
    assert_eq!(family.state(), "a");
}

#[test]
fn a_called_process_goes_on_counting_rounds() {
    let count = computes("k", "round", "round + 1");
    let called = format!("start s -> k\n{count}\nflow k -> e\nend e");
    let caller =
        format!("{DRAFT} -> c\nCALL\nflow c -> g\n{}\n{BUY}", spares_cfo("round < 2", "b"));
    let mut family = Family::start(&caller, called.leak());
    family.caller("complete d user=ines $round=0; return b user=bob to=d; complete d user=ines");
    assert_eq!(family.state(), "a");
}

const COUNT: &str = "if decision = \"approve\" then yes + 1 else yes";

/// A guarding task that counts its approval with a mapping.
fn voter(id: &str, user: &str, runs: &str) -> String {
    let rules = format!(
        "<extensionElements><quorate:approval guarded='amount' onReject='line'>\
         <quorate:participant users='{user}'/></quorate:approval>"
    );
    let body = mapping("output", &COUNT.replace('"', "&quot;"), "yes");
    format!("<userTask id='{id}'>{}{runs}</userTask>", body.replace("<extensionElements>", &rules))
}

/// Ann and Cy vote from the node `v` on, and Bob buys if both have approved. Each process comes with Cy's task.
fn ballots() -> Vec<(String, &'static str)> {
    let runs = |is_sequential: bool| {
        let runs = format!(
            "<multiInstanceLoopCharacteristics isSequential='{is_sequential}' \
             quorate:elementVariable='it' quorate:collection='= [\"ann\", \"cy\"]'/>"
        );
        (format!("{}\nflow v -> z", voter("v", "= it", &runs)), "v")
    };
    let scripted = |id: &str, user: &str, next: &str| {
        let script = computes(&format!("{id}1"), "yes", COUNT);
        format!(
            "user {id} who={user} +guarded=amount +onReject=line -> {id}1\n{script}\nflow {id}1 -> {next}"
        )
    };
    let [ann, cy] = [voter("v", "ann", ""), voter("w", "cy", "")];
    let ballots = [
        runs(true),
        runs(false),
        (format!("{ann}\nflow v -> w\n{cy}\nflow w -> z"), "w"),
        (format!("{}\n{}", scripted("v", "ann", "w"), scripted("w", "cy", "z")), "w"),
    ];
    let process = |(votes, tasks)| {
        let process = format!(
            "{DRAFT} -> v\n{votes}\nuser z assignee=zed -> x\nxor x -> b [= yes = 2], no default
            end no outcome=no rejected\n{BUY} outcome=e"
        );
        (process, tasks)
    };
    ballots.map(process).into()
}

/// Ann and Cy vote after these commands.
fn vote_after(family: &mut Family, acts: &str, words: [&str; 2]) {
    let mut printed = family.caller(acts);
    for (user, word) in ["ann", "cy"].into_iter().zip(words) {
        assert!(!printed.starts_with('!'), "{printed}");
        let instance = &family.members[0].instance;
        let task = instance.activities().keys().find(|it| instance.task(**it).is_some()).unwrap().0;
        printed = family.caller(&format!("complete #{task} user={user} decision={word}"));
    }
}

#[test]
fn a_count_does_not_outlive_its_approvals() {
    for (process, _) in ballots() {
        for back in [
            "complete z user=zed $amount=90000",
            "return z user=zed to=d; complete d user=ines $amount=90000",
        ] {
            for (words, yes) in
                [(["reject", "reject"], 0), (["approve", "reject"], 1), (["reject", "approve"], 1)]
            {
                let mut family = Family::start(&process, IDLE);
                vote_after(&mut family, "complete d user=ines $yes=0", ["approve"; 2]);
                vote_after(&mut family, back, words);
                let counted = family.members[0].instance.variables()["yes"].to_text();
                assert_eq!(counted, yes.to_string(), "{process}\n{back}: {words:?}");
            }
        }
    }
}

#[test]
fn a_retracted_approval_is_not_counted() {
    for (process, last) in ballots() {
        let mut family = Family::start(&process, IDLE);
        vote_after(&mut family, "complete d user=ines $yes=0", ["approve"; 2]);
        family.caller(&format!(
            "retract {last} user=cy; complete {last} user=cy decision=reject; complete z user=zed"
        ));
        assert_eq!(family.state(), "rejected no", "{process}");
    }
}

#[test]
fn the_counts_of_other_branches_stay() {
    let process = format!(
        "{DRAFT} -> f\nand f -> v, w, z\n{}\nflow v -> j\n{}\nflow w -> j
        user z assignee=zed -> j\nand j -> x\nxor x -> b [= yes = 1], no default
        end no outcome=no rejected\n{BUY} outcome=e",
        voter("v", "ann", ""),
        voter("w", "cy", "")
    );
    let first = "complete d user=ines $yes=0; complete v user=ann; complete w user=cy";
    for again in [
        "retract v user=ann; complete v user=ann decision=reject; complete z user=zed",
        "complete z user=zed $amount=90000; complete v user=ann decision=reject; complete w user=cy",
    ] {
        assert_eq!(state_after(&process, &format!("{first}; {again}")), "b", "{again}");
    }
}

#[test]
fn rounds_are_counted_behind_a_guard_too() {
    let process = format!(
        "{DRAFT} -> a\n{CFO} -> k\n{}\nflow k -> g\nxor g -> z [= round > 1], b default
        user z assignee=zed -> b\n{BUY}",
        computes("k", "round", "round + 1")
    );
    let acts = "complete d user=ines $round=0; complete a user=cfo; return b user=bob to=d; \
        complete d user=ines $amount=90000; complete a user=cfo";
    assert_eq!(state_after(&process, acts), "z");
}

/// Three ways to spare the CFO once `cfoOk` is set.
fn spared() -> [String; 3] {
    let tail = format!("{}\nflow k -> b\n{BUY}", computes("k", "cfoOk", "true"));
    let task = |outside: &str, inside: &str| {
        format!(
            "{DRAFT} -> a\n<userTask id='a' {outside}><extensionElements>\
             <quorate:approval guarded='amount' {inside}><quorate:participant users='cfo'/>\
             </quorate:approval></extensionElements></userTask>\nflow a -> k\n{tail}"
        )
    };
    [
        format!("{DRAFT} -> g\nxor g -> b [= cfoOk], a default\n{CFO} -> k\n{tail}"),
        task("flowable:skipExpression='${cfoOk}'", ""),
        task("", "autoSkip='= cfoOk'"),
    ]
}

#[test]
fn a_flag_spares_an_approver_only_for_the_approved_value() {
    let first = "complete d user=ines $cfoOk=false $_FLOWABLE_SKIP_EXPRESSION_ENABLED=true; \
        complete a user=cfo";
    let again = "return b user=bob to=d; complete d user=ines";
    for process in spared() {
        for (acts, wanted) in [
            (again.to_owned(), "b"),
            (format!("{again} $amount=90000"), "a"),
            (format!("{again} $amount=90000; complete a user=cfo; {again}"), "b"),
            (format!("{again}; complete b user=bob $amount=90000"), "a"),
            ("return b user=bob to=d $amount=90000; complete d user=ines".to_owned(), "a"),
            ("complete b user=bob $amount=90000".to_owned(), "a"),
            ("complete b user=bob $amount=90000; complete a user=cfo".to_owned(), "b"),
            ("retract a user=cfo".to_owned(), "a"),
            ("retract a user=cfo; return a user=cfo to=d; complete d user=ines".to_owned(), "a"),
        ] {
            let state = state_after(&process, &format!("{first}; {acts}"));
            assert_eq!(state.replace("pay", "b"), wanted, "{process}\n{acts}");
        }
    }
}

fn call(more: &str, mappings: &str) -> String {
    format!(
        "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child' {more}/>\
         <zeebe:ioMapping>{mappings}</zeebe:ioMapping></extensionElements></callActivity>"
    )
}

#[test]
fn a_called_process_does_not_pay_a_value_of_its_own_under_an_approved_name() {
    let field = |more: &str| {
        format!(
            "<extensionElements><fields xmlns='https://quorate.dev/form'>\
             <field name='price' type='number'/><field name='amount' type='number' {more}/>\
             </fields></extensionElements>\nstart s -> b\nuser b -> pay\n{PAY}"
        )
    };
    let marked = field("").replace("job pay", "job pay pays=true");
    let inside = |source: &str| {
        let local = mapping("input", source, "amount");
        format!(
            "start s -> b\nuser b -> p\nsub p -> e {{\n{local}\nstart ps -> pay\njob pay pays=true -> pe\nend pe\n}}\nend e"
        )
    };
    let own = |source: &str| {
        let local = mapping("input", source, "amount");
        format!(
            "start s -> b\nuser b -> pay\n<serviceTask id='pay' quorate:jobType='pay' quorate:pays='true'>{local}</serviceTask>\nflow pay -> e\nend e"
        )
    };
    let given =
        |source: &str| call("", &format!("<zeebe:input source='= {source}' target='amount'/>"));
    let (all, nothing) = (|| "CALL".to_owned(), call("propagateAllParentVariables='false'", ""));
    for (call, called, stops) in [
        (all(), field("calculate='= price * 900'"), true),
        (all(), field("calculate='= price'"), false),
        (nothing, field("default='90000'"), true),
        (all(), field("default='90000'"), false),
        (all(), inside("amount * 900"), true),
        (all(), inside("amount"), false),
        (all(), own("price * 900"), true),
        (all(), own("amount * 100"), false),
        (given("price * 900"), marked.clone(), true),
        (given("amount / 2"), marked, false),
        (given("price * 900"), field(""), false),
    ] {
        let caller = format!("start s -> a\n{CFO} -> c\n{call}\nflow c -> e\nend e");
        let mut family = Family::start(&caller, called.clone().leak());
        family.caller("complete a user=cfo $price=100");
        family.members[1].may_stop = true;
        family.child("complete b");
        let incidents = family.members[1].instance.incidents();
        assert_eq!(incidents.len(), usize::from(stops), "{call}\n{called}");
        incidents.values().for_each(|it| says(&it.message, "a calling process has approved"));
    }
}

#[test]
fn a_caller_does_not_pay_its_own_value_after_a_person_has_lowered_the_copy() {
    let runs = |is_sequential: bool, all_out: bool| {
        format!(
            "<callActivity id='c'><extensionElements><zeebe:calledElement processId='child' \
             propagateAllChildVariables='{all_out}'/></extensionElements>\
             <multiInstanceLoopCharacteristics isSequential='{is_sequential}' \
             quorate:elementVariable='amount' quorate:collection='= amounts'/></callActivity>"
        )
    };
    let verdict = call("", "<zeebe:output source='= amount &lt; 1000' target='small'/>");
    let always = format!("start s -> b\nuser b assignee=bob -> a\n{CFO} -> e\nend e");
    let tiers = format!(
        "start s -> b\nuser b assignee=bob -> g\n{}\nend e",
        spares_cfo("amount < 1000", "e")
    );
    let calls =
        ["ONE_WAY".to_owned(), verdict, runs(true, true), runs(true, false), runs(false, true)];
    let mut wrong = Vec::new();
    for (call, called) in calls.iter().flat_map(|it| [(it, &always), (it, &tiers)]) {
        for amount in [90_000, 100] {
            let caller = format!("{DRAFT} -> c\n{call}\nflow c -> pay\n{PAY}");
            let mut family = Family::start(&caller, called.clone().leak());
            family.members[0].may_stop = true;
            family.caller("complete d user=ines $amount=90000 $amounts=[90000,5000]");
            family.run(1, &format!("complete b user=bob $amount={amount}"));
            for at in [1, 2] {
                for (node, user) in [("b", "bob"), ("a", "cfo")] {
                    if family.members.get(at).is_some_and(|it| it.nodes() == [node]) {
                        family.run(at, &format!("complete {node} user={user}"));
                    }
                }
            }
            let wanted = if amount == 100 { "in the process that c called" } else { "pay" };
            if !family.state().contains(wanted) {
                wrong.push(format!("{call}\n{called}\n{amount}: {}", family.state()));
            }
        }
    }
    assert!(wrong.is_empty(), "{}", wrong.join("\n\n"));
}

#[test]
fn a_condition_sees_the_value_that_its_activity_is_completed_with() {
    for interrupts in [true, false] {
        let process = format!(
            "start s -> b\n{BUY} outcome=e\n<boundaryEvent id='t' attachedToRef='b' cancelActivity='{interrupts}'>\
             <conditionalEventDefinition><condition>=amount > 1000</condition>\
             </conditionalEventDefinition></boundaryEvent>\nflow t -> a\n{CFO} -> z\nend z outcome=z"
        );
        assert_eq!(state_after(&process, "complete b user=bob $amount=200"), "pay");
        let raised = "complete b user=bob $amount=90000";
        if interrupts {
            assert_eq!(state_after(&process, raised), "a");
        } else {
            says(&state_after(&process, raised), "b");
            let acts = format!("{raised}; complete a user=cfo; complete b user=bob");
            assert_eq!(state_after(&process, &acts), "pay");
        }
    }
}

#[test]
fn a_person_does_not_leave_out_a_guard_by_overwriting_a_result() {
    let process = format!(
        "{DRAFT} -> k\n{}\nflow k -> z\nuser z assignee=zed -> g\n{}\n{BUY}",
        computes("k", "small", "amount < 1000"),
        spares_cfo("small", "b")
    );
    let mut family = Family::start(&process, IDLE);
    family.caller("complete d user=ines $amount=90000");
    says(&family.caller("complete z user=zed $small=true"), "! FIELD_NOT_ALLOWED");
    family.caller("complete z user=zed $small=true $amount=100");
    assert_eq!(family.state(), "b");
    assert_eq!(
        state_after(&process, "complete d user=ines; complete z user=zed $small=false"),
        "a"
    );
}

#[test]
fn the_runs_of_a_changed_collection_come_to_an_end() {
    let process = format!(
        "{DRAFT} -> p\nsub p -> b {{
            <multiInstanceLoopCharacteristics isSequential='true' quorate:elementVariable='item' \
            quorate:collection='= items'/>
            start ps -> a\nuser a who=cfo +guarded=item -> z\nuser z assignee=zed -> pe\nend pe
        }}\n{BUY}"
    );
    let alone = process.replace("item -> z\nuser z assignee=zed", "item");
    let mut wrong = Vec::new();
    let changes = [" $items=[3,4]", " $items=[1,4]", " $items=[1]"];
    let cases = (0..5).flat_map(|at| changes.map(|it| (at, it)));
    for (process, (changes_at, change)) in cases.flat_map(|it| [(&process, it), (&alone, it)]) {
        let mut family = Family::start(process, IDLE);
        family.caller("complete d user=ines $items=[1,2]");
        let mut way = Vec::new();
        for step in 0..11 {
            let node = family.state();
            let users = [("a", "cfo"), ("z", "zed"), ("b", "bob")];
            let Some((_, user)) = users.into_iter().find(|it| it.0 == node) else { break };
            let change = if step == changes_at { change } else { "" };
            family.caller(&format!("complete {node} user={user}{change}"));
            way.push(node);
        }
        if family.state() != "pay" {
            wrong.push((changes_at, change, way));
        }
    }
    assert!(wrong.is_empty(), "{wrong:?}");
}

#[test]
fn what_records_a_payment_is_not_taken_back() {
    let again = "return b user=bob to=d; complete d user=ines; complete a user=cfo";
    let tail = "user b assignee=bob -> e\nend e";
    let total = format!(
        "{DRAFT} -> a\n{CFO} -> g\nxor g -> p [= paid < amount], b default\njob p -> k\n{}\nflow k -> b\n{tail}",
        computes("k", "paid", "paid + amount")
    );
    let acts =
        format!("complete d user=ines $paid=0; complete a user=cfo; complete-job p; {again}");
    assert_eq!(state_after(&total, &acts), "b");

    let once = format!(
        "start s -> g\nxor g -> e [= paid = true], p default\njob p -> k\n{}\nflow k -> e\nend e",
        computes("k", "paid", "true")
    );
    let caller = format!("{DRAFT} -> a\n{CFO} -> c\nCALL\nflow c -> b\n{tail}");
    let mut family = Family::start(&caller, once.leak());
    family.caller("complete d user=ines $paid=false; complete a user=cfo");
    family.child("complete-job p");
    family.caller(again);
    assert_eq!(family.state(), "b");
}

#[test]
fn a_list_of_comments_and_a_count_of_approved_rounds_stay() {
    for (first, next, read) in [("[]", "append(seen, 1)", "count(seen)"), ("0", "seen + 1", "seen")]
    {
        let process = format!(
            "start s -> i\n{}\nflow i -> d\nuser d assignee=ines -> a\n{CFO} -> x
            xor x -> k [= decision = \"approve\"], b default\n{}\nflow k -> g
            xor g -> m [= {read} = 2], b default\nuser m assignee=mia -> b\n{BUY}",
            computes("i", "seen", first),
            computes("k", "seen", next)
        );
        let round = "complete d user=ines; complete a user=cfo";
        assert_eq!(
            state_after(&process, &format!("{round}; return b user=bob to=d; {round}")),
            "m"
        );
    }
}

#[test]
fn a_called_process_does_not_pay_what_it_has_set_under_a_name_that_it_did_not_get() {
    let call = call("propagateAllParentVariables='false'", "");
    let caller = format!("start s -> a\n{CFO} -> c\n{call}\nflow c -> e\nend e");
    for (amount, stops) in [(100, false), (90_000, true)] {
        let called = "start s -> b\nuser b -> pay\njob pay pays=true -> e\nend e";
        let mut family = Family::start(&caller, called);
        family.caller("complete a user=cfo");
        family.members[1].may_stop = true;
        family.child(&format!("complete b $amount={amount}"));
        assert_eq!(family.members[1].instance.incidents().len(), usize::from(stops));
    }
}

#[test]
fn a_call_that_pays_does_not_go_out_before_the_line_that_reads_a_refusal() {
    let caller = "start s -> a\nuser a assignee=ann -> c\nCALL\nflow c -> x
        xor x -> no [= decisions.a = \"reject\"], e default\nend e\nend no rejected";
    for (called, word, stops) in [
        ("start s -> pay\njob pay pays=true -> e\nend e", "reject", true),
        ("start s -> pay\njob pay pays=true -> e\nend e", "approve", false),
        ("start s -> mail\njob mail -> e\nend e", "reject", false),
    ] {
        let mut family = Family::start(caller, called);
        family.members[0].may_stop = true;
        family.caller(&format!("complete a user=ann decision={word}"));
        assert_eq!(family.state().contains("the refusal of ann"), stops, "{called}: {word}");
        assert_eq!(family.members.len(), if stops { 1 } else { 2 });
    }
}

#[test]
fn a_cashier_does_not_retract_a_payment() {
    for (mark, wanted) in [(" quorate:pays='true'", "! RETRACT_NOT_POSSIBLE"), ("", "= p")] {
        let process = format!(
            "start s -> p\n<userTask id='p' quorate:assignee='cy'{mark}/>\nflow p -> b\nuser b -> e\nend e"
        );
        let acts = "start; complete p user=cy; retract p user=cy";
        says(&crate::owed_people::after(&process, acts), wanted);
    }
}
