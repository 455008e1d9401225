//! Files that would take long if an import did more than linear work. The tests check what they
//! decide, and the example `decision_speed` checks how long they take.

use crate::common::{decision, file, literal, table};

/// Variables that only the last rule of [`long_table`] matches.
pub(crate) const FOR_THE_LAST_RULE: &str = r#"{"n":9999.5,"c":"c9999"}"#;

/// A table of ten thousand rules.
pub(crate) fn long_table() -> String {
    let rules: Vec<String> =
        (0..10_000).map(|n| format!("[{n}..{}] | \"c{n}\" | {n}", n + 1)).collect();
    let rules: Vec<&str> = rules.iter().map(String::as_str).collect();
    decision(&table("hitPolicy=\"FIRST\"", &["in n", "in c", "out r"], &rules))
}

/// Files with many links between their parts: what each has much of, and its text.
pub(crate) fn wide_graphs() -> [(&'static str, String); 2] {
    let functions: String = (0..900)
        .map(|n| format!("<businessKnowledgeModel id=\"k{n}\" name=\"k{n}\"><encapsulatedLogic>{}</encapsulatedLogic></businessKnowledgeModel>", literal("1")))
        .collect();
    let calls: String = (0..9_000)
        .map(|n| format!("<invocation>{}</invocation>", literal(&format!("k{}", n % 900))))
        .collect();
    let requirements: String = (0..200)
        .map(|n| format!("<informationRequirement><requiredDecision href=\"#d{n}\"/></informationRequirement>"))
        .collect();
    let decisions: String =
        (0..200).map(|n| format!("<decision id=\"d{n}\">{}</decision>", literal("1"))).collect();
    let users: String = (0..200)
        .map(|n| format!("<decision id=\"u{n}\">{requirements}{}</decision>", literal("d7")))
        .collect();
    [
        (
            "invocations",
            file(&format!("{functions}<decision id=\"d\"><list>{calls}</list></decision>")),
        ),
        ("requirements", file(&format!("{decisions}{users}"))),
    ]
}

/// Files with one large context: what each has much of, and its text.
pub(crate) fn large_contexts() -> [(&'static str, String); 3] {
    let entries: String = (0..30_000)
        .map(|n| format!("<contextEntry><variable name=\"e{n}\"/>{}</contextEntry>", literal("1")))
        .collect();
    let functions: String = (0..900)
        .map(|n| format!("<contextEntry><variable name=\"f{n}\"/><functionDefinition>{}</functionDefinition></contextEntry>", literal("1")))
        .collect();
    let calls: String = (0..9_000)
        .map(|n| {
            format!(
                "<contextEntry><variable name=\"c{n}\"/>{}</contextEntry>",
                literal(&format!("1 + f{}()", n % 900))
            )
        })
        .collect();
    let bindings: String =
        (0..30_000).map(|n| format!("<binding><parameter name=\"p{n}\"/></binding>")).collect();
    let invocation = format!(
        "<contextEntry><variable name=\"c\"/><invocation>{}{bindings}</invocation></contextEntry>",
        literal("f1")
    );
    [
        ("entries", decision(&format!("<context>{entries}</context>"))),
        ("calls", decision(&format!("<context>{functions}{calls}</context>"))),
        ("bindings", decision(&format!("<context>{functions}{invocation}</context>"))),
    ]
}
