//! The entries and texts that an expression mentions.

use expr::{Language, Limits, Program, parse};

fn feel(source: &str) -> Program {
    parse(Language::Feel, source, &Limits::default()).unwrap()
}

#[test]
fn an_entry_is_named_by_a_path_a_filter_or_a_key() {
    for (source, is_named) in [
        ("sum(items.price)", true),
        ("items[price > 5]", true),
        ("some it in items satisfies it.price > 5", true),
        ("get value(item, \"price\")", true),
        ("item.kind = \"price\"", false),
        ("item.price_list /* price */", false),
    ] {
        assert_eq!(feel(source).entry_names().contains("price"), is_named, "{source}");
    }
}

#[test]
fn a_computed_key_may_read_any_entry() {
    for (source, reads_any) in [
        ("get value(item, key)", true),
        ("get entries(item)", true),
        ("get value(item, [\"a\", \"b\"])", false),
        ("items[1].price", false),
    ] {
        assert_eq!(feel(source).reads_unnamed_entries(), reads_any, "{source}");
    }
}

#[test]
fn texts_belong_to_the_variable_that_they_are_compared_with() {
    for (source, wanted) in [
        ("word = \"a\" and unit = \"b\"", "a"),
        ("not(word in (\"a\", \"c\") or unit = \"b\")", "a c"),
        ("if word = \"a\" then \"b\" else \"c\"", "a"),
        ("list contains([\"a\"], lower case(word))", "a"),
        ("some it in word satisfies it = \"a\"", "a"),
    ] {
        let program = feel(source);
        let found = Vec::from_iter(program.texts_compared_with(|it| it == "word"));
        assert_eq!(found.join(" "), wanted, "{source}");
    }
}
