//! Files that would take long if an import did more than linear work. The tests check what is said
//! about them, and the example `import_speed` checks how long that takes.

use crate::common::{file, process, through};

/// Files that are refused before they are parsed, each with the rule that refuses it.
pub(crate) fn bombs() -> [(&'static str, String); 2] {
    let attributes: String = (0..10_000).map(|n| format!(" a{n}='1'")).collect();
    let nested: String = (0..99).map(|n| format!("<a xmlns:n{n}='urn:{n}'>")).collect();
    [
        ("xml-too-many-attributes", format!("<definitions{attributes}/>")),
        ("xml-too-many-namespaces", format!("{nested}{}", "<b xmlns:m='urn:m'/>".repeat(19_000))),
    ]
}

/// Files just below the limits: what each has much of, whether it is accepted, and its text.
pub(crate) fn at_the_limits() -> [(&'static str, bool, String); 10] {
    let long_line: String =
        (0..9_000).map(|n| format!("<scriptTask id='t{n}' name='{}'/>", "n".repeat(300))).collect();
    let candidates = format!("<userTask id='x' c:candidateUsers='{}'/>", "a,".repeat(30_000));
    let expressions = format!("<serviceTask id='x' c:expression='{}'/>", "${a}".repeat(16_000));
    let extensions: String = (0..19_000).map(|n| format!("<c:e{n}/>")).collect();
    let extensions =
        format!("<task id='x'><extensionElements>{extensions}</extensionElements></task>");
    let processes: String = (0..19_000).map(|n| format!("<process id='p{n}'/>")).collect();
    let namespaced: String = (0..55).map(|n| format!(" xmlns:n{n}='urn:{n}'")).collect();
    let namespaced = format!(
        "<startEvent id='s'/><sequenceFlow sourceRef='s' targetRef='e'/><endEvent id='e'/><group{namespaced}>{}</group>",
        "<b xmlns:m='urn:m'/>".repeat(19_000)
    );
    let links: String = (0..4_000)
        .map(|n| {
            format!("<intermediateCatchEvent id='c{n}'><linkEventDefinition name='l{n}'/></intermediateCatchEvent>")
        })
        .collect();
    let undone: String = (0..4_000)
        .map(|n| {
            format!("<boundaryEvent id='b{n}' attachedToRef='x'><compensateEventDefinition/></boundaryEvent><association sourceRef='b{n}' targetRef='x'/>")
        })
        .collect();
    let data: String = (0..19_000).map(|n| format!("<dataObject id='d{n}'/>")).collect();
    let ad_hoc: String = (0..9_000)
        .map(|n| format!("<adHocSubProcess id='a{n}'><task id='t{n}'/></adHocSubProcess>"))
        .collect();
    [
        ("links", false, process(&links)),
        ("compensations", false, through(&format!("<task id='x'/>{undone}"))),
        ("data objects", true, through(&format!("<task id='x'/>{data}"))),
        ("ad-hoc sub-processes", true, through(&format!("<task id='x'/>{ad_hoc}"))),
        ("problems on one line", false, process(&long_line)),
        ("candidates", true, through(&candidates)),
        ("expressions", true, through(&expressions)),
        ("extensions", true, through(&extensions)),
        ("processes", false, file(&processes)),
        ("namespaces", true, process(&namespaced)),
    ]
}
