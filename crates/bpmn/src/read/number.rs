//! Reads the rule by which the requests of a process are numbered.

use crate::definition::{NumberPart, NumberRule};
use crate::dialect::{At, Context, shown};
use crate::rules;

/// Most bytes of a rule.
const RULE_BYTES_MAX: usize = 64;
/// Most digits that a counter is filled up to.
const DIGITS_MAX: u8 = 9;
/// What a text may have beside letters and digits. A search ends a word at a space.
const SIGNS: &str = "-_./#";

/// What is wrong with a rule, and how to mend it.
type Fault = (String, String);

/// Reads the attribute `number` of the policies.
pub(super) fn read<'a>(context: &mut Context<'a>, (node, spot): At<'a>) -> Option<NumberRule> {
    let found = context.plain(node, "number")?;
    let report = |(what, hint): Fault| {
        let message = format!("The number {} {what}.", shown(found.value));
        context.report(rules::NUMBER_RULE_INVALID, spot.at(found.position), message, hint);
    };
    parse(found.value).map_err(report).ok()
}

fn parse(rule: &str) -> Result<NumberRule, Fault> {
    if rule.len() > RULE_BYTES_MAX {
        let hint = format!("Shorten it to {RULE_BYTES_MAX} bytes.");
        return Err((format!("has {} bytes", rule.len()), hint));
    }
    let Some((mut rest, digits)) = rule.strip_suffix('}').and_then(|it| it.rsplit_once("{seq:"))
    else {
        let hint = "End it with the counter and its digits, as in BX-{yyyy}{MM}-{seq:4}.";
        return Err(("does not end with a counter".to_owned(), hint.to_owned()));
    };
    let Some(digits) = (1..=DIGITS_MAX).find(|it| it.to_string() == digits) else {
        let hint = format!("End it with one counter, from {{seq:1}} to {{seq:{DIGITS_MAX}}}.");
        return Err((format!("has a counter with {} digits", shown(digits)), hint));
    };
    let mut parts = Vec::new();
    while !rest.is_empty() {
        let end = match rest.find('{') {
            Some(0) => rest.find('}').map_or(rest.len(), |close| close + 1),
            open => open.unwrap_or(rest.len()),
        };
        parts.push(part(&rest[..end])?);
        rest = &rest[end..];
    }
    Ok(NumberRule { parts, digits })
}

fn part(text: &str) -> Result<NumberPart, Fault> {
    match text {
        "{yyyy}" => Ok(NumberPart::Year),
        "{yy}" => Ok(NumberPart::ShortYear),
        "{MM}" => Ok(NumberPart::Month),
        "{dd}" => Ok(NumberPart::Day),
        _ if text.starts_with('{') => {
            let hint =
                "Before the counter, write {yyyy}, {yy}, {MM} or {dd}, each in its own braces.";
            Err((format!("has the unknown part {}", shown(text)), hint.to_owned()))
        }
        _ => match text.chars().find(|it| !it.is_alphanumeric() && !SIGNS.contains(*it)) {
            Some(sign) => {
                let hint = format!("Use only letters, digits and these signs: {SIGNS}");
                Err((format!("has the sign {sign:?}"), hint))
            }
            None => Ok(NumberPart::Text(text.to_owned())),
        },
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_rule_has_texts_and_dates_before_its_counter() {
        use NumberPart::{Day, Month, ShortYear, Text, Year};
        let parts = vec![Text("报销-".into()), Year, ShortYear, Month, Day, Text("/".into())];
        assert_eq!(parse("报销-{yyyy}{yy}{MM}{dd}/{seq:4}"), Ok(NumberRule { parts, digits: 4 }));
        assert_eq!(parse("{seq:9}"), Ok(NumberRule { parts: Vec::new(), digits: 9 }));
    }

    #[test]
    fn anything_else_is_refused_with_its_fault() {
        for (rule, fault) in [
            ("BX-{yyyy}", "does not end with a counter"),
            ("{seq:4}-BX", "does not end with a counter"),
            ("BX{seq:0}", "has a counter with"),
            ("BX{seq:10}", "has a counter with"),
            ("{seq:2}{seq:2}", "has the unknown part"),
            ("{yyyyMM}{seq:4}", "has the unknown part"),
            ("{yyyy{seq:4}", "has the unknown part"),
            ("B X{seq:4}", "has the sign ' '"),
            ("yyyy}{seq:4}", "has the sign '}'"),
            (&format!("{}{{seq:4}}", "a".repeat(58)), "has 65 bytes"),
        ] {
            let (what, _) = parse(rule).unwrap_err();
            assert!(what.starts_with(fault), "{rule}: {what}");
        }
    }
}
