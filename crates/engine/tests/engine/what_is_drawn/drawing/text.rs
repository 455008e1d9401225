//! A drawing in the notation of the tests, as the engine reads it.

use std::fmt::Write as _;

use super::{Event, Keeps, Kind, Maker, Net, Node, Reads, Work};

impl Net {
    /// The process in the notation of the tests.
    pub(crate) fn text(&self) -> String {
        self.inside(None)
    }

    fn inside(&self, parent: Option<usize>) -> String {
        let mut text = String::new();
        for (index, node) in self.nodes.iter().enumerate().filter(|(_, it)| it.parent == parent) {
            let id = self.id(index);
            let next: Vec<String> = node.next.iter().map(|next| self.id(*next)).collect();
            let all = next.join(", ");
            let _ = match node.kind {
                Kind::Start => match parent.map(|parent| (parent, self.nodes[parent].kind)) {
                    Some((handler, Kind::Handler(event, keeps, _))) => {
                        writeln!(text, "start {id} {} -> {all}", happens(event, keeps, handler))
                    }
                    _ => writeln!(text, "start {id} -> {all}"),
                },
                Kind::End { refuses } => {
                    let class = if refuses { "rejected" } else { "" };
                    writeln!(text, "end {id} outcome={id} {class}")
                }
                Kind::Work(work) => {
                    writeln!(text, "{}\nflow {id} -> {all}", self.work(index, work))
                }
                Kind::Make(maker, way) => {
                    writeln!(text, "{}\nflow {id} -> {all}", make(&id, maker, way))
                }
                Kind::Split(reads) => {
                    let name = name(reads);
                    writeln!(text, "xor {id} -> {} [= {name} = true], {} default", next[0], next[1])
                }
                Kind::Merge => writeln!(text, "xor {id} -> {all}"),
                Kind::Fork if node.reads.is_empty() => writeln!(text, "and {id} -> {all}"),
                Kind::Fork => {
                    let others = next[1..].iter().zip(&node.reads);
                    let others: String = others
                        .map(|(next, reads)| format!(", {next} [= {} = true]", name(*reads)))
                        .collect();
                    writeln!(text, "or {id} -> {} [= true]{others}", next[0])
                }
                Kind::Join => writeln!(text, "and {id} -> {all}"),
                Kind::JoinOfSome => writeln!(text, "or {id} -> {all}"),
                Kind::First => {
                    writeln!(text, "complex {id} after=activationCount~>=~1 -> {all}")
                }
                Kind::Sub(_) => {
                    let (runs, inside) = (self.runs(index), self.inside(Some(index)));
                    let given = given(index);
                    writeln!(text, "sub {id} -> {all} {{\n{given}{runs}\n{inside}}}")
                }
                Kind::Handler(..) => {
                    writeln!(text, "sub {id} event {{\n{}}}", self.inside(Some(index)))
                }
                Kind::Boundary(event, keeps) => {
                    let hosts = |it: &Node| it.event == Some(index);
                    let host = self.nodes.iter().position(hosts).expect("it is on something");
                    let (host, event) = (self.id(host), happens(event, keeps, index));
                    writeln!(text, "boundary {id} on={host} {event} -> {all}")
                }
            };
        }
        text
    }

    fn work(&self, node: usize, work: Work) -> String {
        let (id, runs) = (self.id(node), self.runs(node));
        match work {
            Work::Task => format!(
                "<userTask id=\"{id}\"><extensionElements><quorate:return outOfParallel=\"true\"/>\
                 </extensionElements>{runs}</userTask>"
            ),
            Work::Job => {
                format!("<serviceTask id=\"{id}\" quorate:jobType=\"work\">{runs}</serviceTask>")
            }
            Work::Call => {
                format!("<callActivity id=\"{id}\" calledElement=\"child\">{runs}</callActivity>")
            }
            Work::Event(event) => format!("catch {id} {}", happens(event, false, node)),
        }
    }

    /// How often an activity runs. Each run has an item, and may give an answer.
    fn runs(&self, node: usize) -> String {
        let Some(runs) = self.nodes[node].runs else { return String::new() };
        let items: Vec<String> = (1..=runs.count).map(|item| item.to_string()).collect();
        let collects = match self.nodes[node].kind {
            Kind::Work(_) => {
                format!("quorate:outputCollection=\"all{node}\" quorate:outputElement=\"= answer\"")
            }
            _ => String::new(),
        };
        format!(
            "<multiInstanceLoopCharacteristics isSequential=\"{}\" \
             quorate:collection=\"= [{}]\" quorate:elementVariable=\"item{node}\" {collects}/>",
            runs.one_by_one,
            items.join(",")
        )
    }
}

/// Name of a variable that a gateway reads.
pub(crate) fn name(reads: Reads) -> String {
    match reads {
        Reads::Given(way) => format!("way{way}"),
        Reads::Made(way) => format!("made{way}"),
        Reads::Mapped(sub) => format!("seen{sub}"),
    }
}

/// What a sub-process is given as it begins.
fn given(sub: usize) -> String {
    format!(
        "<extensionElements><zeebe:ioMapping><zeebe:input source=\"= way0\" target=\"seen{sub}\"/>\
         </zeebe:ioMapping></extensionElements>"
    )
}

fn make(id: &str, maker: Maker, way: usize) -> String {
    match maker {
        Maker::Script => format!("eval {id} do==~not(way{way}) result=made{way}"),
        Maker::Decision => format!(
            "<businessRuleTask id=\"{id}\" quorate:decision=\"opposite{way}\" \
             quorate:resultVariable=\"made{way}\"/>"
        ),
        Maker::Job => format!(
            "<serviceTask id=\"{id}\" quorate:jobType=\"make\"><extensionElements>\
             <zeebe:ioMapping><zeebe:output source=\"= found\" target=\"made{way}\"/>\
             </zeebe:ioMapping></extensionElements></serviceTask>"
        ),
    }
}

fn happens(event: Event, keeps: Keeps, node: usize) -> String {
    let keeps = if keeps { "keep" } else { "" };
    match event {
        Event::Message => format!("message=m{node} key=1 {keeps}"),
        Event::Signal => format!("signal=g{node} {keeps}"),
        Event::Timer => format!("duration=PT1H {keeps}"),
    }
}
