//! The built-in functions of FEEL.
//!
//! A function gives null if it cannot use an argument. The evaluator then notes a failure, unless
//! [`Builtin::means_null`]. Where a function takes a list, a single value counts as a list with one
//! item, and the other way round. Every function charges fuel in proportion to its input.

mod table;
mod lists;
mod statistics;
mod numbers;
mod objects;
mod strings;
mod patterns;
mod regexes;
mod temporal;
mod ranges;
mod chance;
pub(crate) mod flowable;

use std::sync::Arc;

use crate::error::Answer;
use crate::meter::Meter;
use crate::value::Value;
use table::BUILTINS;

pub(crate) use lists::{replace_at, sort as natural_sort};
pub(crate) use temporal::{literal as temporal_literal, now, today};

/// What a plain function does with its arguments.
type Run = fn(&mut Meter<'_>, &[Value]) -> Answer<Value>;

/// What a function needs to do its work.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Work {
    /// Only its arguments.
    Plain(Run),
    /// To call a function that compares.
    Sort,
    /// To call a function that picks items.
    Replace,
    /// The moment of the evaluation.
    Now,
    /// The day of the evaluation.
    Today,
    /// Numbers that no other call gets.
    Draw(fn(&[u64]) -> Value),
}

/// Parameters that take a list as it is.
const OF_LISTS: [&str; 8] =
    ["list", "item", "element", "newItem", "value", "default", "key", "keys"];

/// `context put` if its argument is named `key`, which is no path.
static PUT_ONE_KEY: Builtin = Builtin {
    name: "context put",
    signatures: "context, key, value",
    work: Work::Plain(objects::put_one),
};

/// One function.
#[derive(Debug)]
pub(crate) struct Builtin {
    name: &'static str,
    /// The parameters of every form, as `a, b? | list...`: `?` marks those that may be left out,
    /// `...` any count of them.
    signatures: &'static str,
    pub(crate) work: Work,
}

/// Functions are equal if they have one name: there are no two of a name.
impl PartialEq for Builtin {
    fn eq(&self, other: &Self) -> bool {
        self.name == other.name
    }
}

/// The function of that name.
pub(crate) fn find(name: &str) -> Option<&'static Builtin> {
    BUILTINS.binary_search_by(|builtin| builtin.name.cmp(name)).ok().map(|at| &BUILTINS[at])
}

const ANY: usize = usize::MAX;

impl Builtin {
    pub(crate) fn name(&self) -> &'static str {
        self.name
    }

    /// The parameters, as they are shown to a person.
    pub(crate) fn signatures(&self) -> &'static str {
        self.signatures
    }

    /// The function that a call with these names of arguments means.
    pub(crate) fn with_names(&'static self, names: &[Arc<str>]) -> &'static Builtin {
        let is_one_key = *self == PUT_ONE_KEY && names.iter().any(|name| &**name == "key");
        if is_one_key { &PUT_ONE_KEY } else { self }
    }

    /// The parameter of each of `count` arguments, as the table writes it.
    fn parameters(&self, count: usize) -> impl Iterator<Item = &'static str> {
        let mut forms = self.signatures.split(" | ").zip(self.counts());
        let form = forms.find(|(_, (min, max))| (*min..=*max).contains(&count));
        let names = form.map_or("", |(form, _)| form).split(", ");
        let last = names.clone().last().unwrap_or_default();
        names.chain(std::iter::repeat(last)).take(count)
    }

    /// The arguments, with the item in the place of each list of one item that stands for a single
    /// value. `None` if there is no such list.
    pub(crate) fn singled(&self, arguments: &[Value]) -> Option<Vec<Value>> {
        let mut singled = None;
        for (at, name) in self.parameters(arguments.len()).enumerate() {
            if let Value::List(items) = &arguments[at]
                && let [item] = items.as_slice()
                && !OF_LISTS.contains(&name.trim_end_matches('.'))
            {
                singled.get_or_insert_with(|| arguments.to_vec())[at] = item.clone();
            }
        }
        singled
    }

    /// True if null is the proper result for these arguments: one that is needed has no value, or
    /// there is nothing to find.
    pub(crate) fn means_null(&self, arguments: &[Value]) -> bool {
        let mut given = self.parameters(arguments.len()).zip(arguments);
        if given.any(|(name, value)| *value == Value::Null && !name.ends_with('?')) {
            return true;
        }
        let items = match arguments {
            [Value::List(items)] => items.as_slice(),
            _ => arguments,
        };
        match (self.name, arguments) {
            ("now" | "today", _) => true,
            ("min" | "max" | "sum" | "mean" | "median" | "product", _) => items.is_empty(),
            ("stddev", _) => matches!(items, [] | [Value::Number(_)]),
            ("all" | "any" | "and" | "or", _) => {
                items.iter().all(|item| matches!(item, Value::Null | Value::Bool(_)))
            }
            ("get value", [Value::Context(_), Value::String(_)]) => true,
            ("get value", [Value::Context(_), Value::List(keys)]) => {
                !keys.is_empty() && keys.iter().all(|key| matches!(key, Value::String(_)))
            }
            ("from json", [Value::String(text)]) => text.trim() == "null",
            _ => false,
        }
    }

    /// True if the function is there to deal with a first argument that is null.
    pub(crate) fn expects_null(&self) -> bool {
        matches!(self.name, "get or else" | "is defined")
    }

    /// The lowest and the highest number of arguments of each form.
    fn counts(&self) -> impl Iterator<Item = (usize, usize)> {
        self.signatures.split(" | ").map(|form| {
            let parameters = form.split(", ").filter(|parameter| !parameter.is_empty());
            let needed = parameters.clone().filter(|parameter| !parameter.ends_with('?')).count();
            let most = if form.ends_with("...") { ANY } else { parameters.count() };
            (needed, most)
        })
    }

    /// If the function does not take `count` arguments: a text that says what it takes.
    pub(crate) fn refuses_count(&self, count: usize) -> Option<String> {
        if self.counts().any(|(min, max)| (min..=max).contains(&count)) {
            return None;
        }
        let min = self.counts().map(|(min, _)| min).min().unwrap_or(0);
        let max = self.counts().map(|(_, max)| max).max().unwrap_or(0);
        Some(match (min, max) {
            (0, 0) => "no arguments".to_string(),
            (1, 1) => "1 argument".to_string(),
            (_, ANY) => format!("{min} or more arguments"),
            _ if min == max => format!("{min} arguments"),
            _ => format!("{min} to {max} arguments"),
        })
    }

    /// The positions of named arguments. They belong to a form that has all these names and needs
    /// no others. If several forms fit, as for `before`, the one with the names in the given order
    /// is used.
    pub(crate) fn places(&self, names: &[&str]) -> Option<Vec<usize>> {
        let mut forms = self.signatures.split(" | ").filter_map(|form| places_in(form, names));
        let first = forms.next()?;
        match first.is_sorted() {
            true => Some(first),
            false => Some(forms.find(|places| places.is_sorted()).unwrap_or(first)),
        }
    }
}

fn places_in(form: &str, names: &[&str]) -> Option<Vec<usize>> {
    let parameters: Vec<(&str, bool)> = form
        .split(", ")
        .map(|parameter| match parameter.strip_suffix('?') {
            Some(name) => (name, false),
            None => (parameter.trim_end_matches("..."), true),
        })
        .collect();
    let complete = parameters.iter().all(|(name, needed)| !needed || names.contains(name));
    let place = |wanted: &&str| parameters.iter().position(|(name, _)| name == wanted);
    let places = names.iter().map(place).collect::<Option<Vec<usize>>>();
    places.filter(|_| complete)
}

/// A hint that names the functions most like `name`.
pub(crate) fn near(name: &str) -> String {
    const NAMES_MAX: usize = 3;
    const NAME_BYTES_MAX: usize = 40;
    let name = name.to_lowercase();
    if name.len() > NAME_BYTES_MAX {
        return "use the built-in functions".to_string();
    }
    let mut scored: Vec<(usize, &str)> =
        BUILTINS.iter().map(|builtin| (distance(&name, builtin.name), builtin.name)).collect();
    scored.sort();
    let near: Vec<String> = scored
        .iter()
        .filter(|(distance, _)| *distance <= name.len() / 2 + 1)
        .take(NAMES_MAX)
        .map(|(_, name)| format!("`{name}`"))
        .collect();
    match near.is_empty() {
        true => "use the built-in functions".to_string(),
        false => format!("did you mean {}?", near.join(" or ")),
    }
}

/// How many letters must change to turn one name into the other. Blanks, `_` and case do not count,
/// so `stringLength` is close to `string length`.
fn distance(left: &str, right: &str) -> usize {
    let letters = |text: &str| -> Vec<char> {
        text.chars().filter(|letter| !matches!(letter, ' ' | '_')).collect()
    };
    let (left, right) = (letters(left), letters(right));
    let mut row: Vec<usize> = (0..=right.len()).collect();
    for (at, letter) in left.iter().enumerate() {
        let mut diagonal = row[0];
        row[0] = at + 1;
        for (column, other) in right.iter().enumerate() {
            let changed = diagonal + usize::from(letter != other);
            diagonal = row[column + 1];
            row[column + 1] = changed.min(diagonal + 1).min(row[column] + 1);
        }
    }
    row[right.len()]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_table_is_sorted_so_that_find_finds_everything() {
        for builtin in BUILTINS {
            assert_eq!(find(builtin.name).map(|found| found.name), Some(builtin.name));
        }
    }

    #[test]
    fn near_names_come_from_other_spellings() {
        assert_eq!(
            near("stringLength"),
            "did you mean `string length` or `string` or `string join`?"
        );
        assert_eq!(near("cuont"), "did you mean `count` or `not` or `put`?");
        assert_eq!(near("x".repeat(50).as_str()), "use the built-in functions");
    }
}
