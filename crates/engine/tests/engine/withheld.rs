//! A guard in a called process can't approve what the call has not handed in.

use crate::one_account::Family;

const CFO: &str = "start s -> a\nuser a who=cfo +guarded=amount -> e\nend e";
const COMPUTES: &str = "start s -> f\neval f do==order*2 result=amount -> a
    user a who=cfo +guarded=amount -> e\nend e";
const BY_KIND: &str = "start s -> x\nxor x -> h [= kind = \"goods\"], a default
    user h who=hal +guarded=order -> e\nuser a who=cfo +guarded=amount -> e\nend e";
const STOPS: &str = "guards amount, but the call has not handed that in";

/// A request for 9,000 with a call that has these extensions, after the commands for the called instance.
fn after(extensions: &str, called: &str, commands: &str) -> Family {
    let caller = format!(
        "start s -> c\n<callActivity id=\"c\" calledElement=\"child\"><extensionElements>{extensions}\
        </extensionElements></callActivity>\nflow c -> pay\njob pay -> e\nend e"
    );
    let mut family = Family::of(&caller, called);
    family.members[0].may_stop = true;
    family.caller("start by=ines $amount=9000 $order=7");
    if !commands.is_empty() {
        family.child(commands);
    }
    family
}

fn input(source: &str, target: &str) -> String {
    format!("<camunda:in source=\"{source}\" target=\"{target}\"/>")
}

#[test]
fn the_caller_stops_until_an_administrator_waives_it() {
    let by_amount = "start s -> x\nxor x -> a [= amount != null and amount > 1000], e default
        user a who=cfo +guarded=amount -> e\nend e";
    for (extensions, called, commands) in [
        (String::new(), CFO, "complete a user=cfo"),
        (String::new(), CFO, "complete a user=cfo $amount=100"),
        (input("order", "order"), CFO, "complete a user=cfo"),
        (input("amount", "sum"), CFO, "complete a user=cfo"),
        (input("amout", "amount"), CFO, "complete a user=cfo"),
        (input("order", "order"), COMPUTES, "complete a user=cfo"),
        (String::new(), by_amount, ""),
    ] {
        let mut family = after(&extensions, called, commands);
        assert!(family.state().contains(STOPS), "{extensions} {commands}: {}", family.state());
        family
            .caller(&format!("mend #{} skip user=root groups=admin reason=so", family.incident()));
        assert_eq!(family.state(), "pay");
    }
}

#[test]
fn a_called_process_may_get_the_value_in_any_way() {
    let out = "<camunda:out source=\"amount\" target=\"amount\"/>";
    for (extensions, called, commands) in [
        (input("amount", "amount"), CFO, "complete a user=cfo"),
        (input("order", "amount"), CFO, "complete a user=cfo"),
        (input("order", "order") + out, COMPUTES, "complete a user=cfo"),
        (String::new(), CFO, "complete a user=cfo $amount=9000"),
        (input("amount", "amount"), BY_KIND, "complete a user=cfo"),
        (String::new(), &CFO.replace("amount", "discount"), "complete a user=cfo"),
    ] {
        assert_eq!(after(&extensions, called, commands).state(), "pay", "{extensions} {called}");
    }
}

#[test]
fn it_does_not_matter_how_the_call_ends_or_when_the_value_comes() {
    let call = "start s -> c\n<callActivity id=\"c\" calledElement=\"child\"/>";
    let throws = CFO.replace("end e", "end e error=URGENT");
    let escalates = CFO.replace("end e", "end e escalation=URGENT");
    for (behind, called, start) in [
        ("flow c -> e\nboundary x on=c error=URGENT -> k", &*throws, "$amount=9000"),
        ("flow c -> e\nboundary x on=c escalation=URGENT -> k", &*escalates, "$amount=9000"),
        ("flow c -> k", CFO, ""),
    ] {
        let caller = format!("{call}\n{behind}\nuser k who=kim -> pay\njob pay -> e\nend e");
        let mut family = Family::of(&caller, called);
        family.members[0].may_stop = true;
        family.caller(format!("start by=ines {start}").trim());
        family.child("complete a user=cfo");
        family.caller("complete k user=kim $amount=9000");
        assert!(family.state().contains(STOPS), "{behind}: {}", family.state());
    }
}

#[test]
fn a_star_guards_all_that_the_start_has_brought_whatever_forms_there_are() {
    let of_task = "<userTask id=\"b\" camunda:assignee=\"bob\"><extensionElements><camunda:formData>\
                   <camunda:formField id=\"note\" type=\"string\"/></camunda:formData></extensionElements></userTask>";
    let own = "<extensionElements><form:fields xmlns:form=\"https://quorate.dev/form\">\
               <form:field name=\"note\" type=\"text\"/></form:fields></extensionElements>";
    for (form, task) in [("", of_task), (own, "<userTask id=\"b\" camunda:assignee=\"bob\"/>")] {
        let process = format!(
            "{form}\nstart s -> a\nuser a who=cfo +guarded=* -> b\n{task}\nflow b -> pay\njob pay -> e\nend e"
        );
        let mut family = Family::start(&process, "start s -> e\nend e");
        family.caller("complete a user=cfo; complete b user=bob $amount=9000");
        assert_eq!(family.state(), "a", "{process}");
    }
}
