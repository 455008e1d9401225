//! Reads and writes the stored values of format 4 as JSON, by their description in `types.txt`.
//!
//! A stored value is the byte 1 and then bincode. Its JSON is what serde would make of it.
//!
//! | notation | type |
//! |---|---|
//! | `Name TYPE;` | a definition |
//! | `n`, `int`, `bool`, `text`, `uuid` | plain values |
//! | `bytes` | a text with one character for each byte |
//! | `?T`, `[T]`, `<K V>`, `(A B)` | option, list, map and tuple |
//! | `{name:T name name=JSON }` | a struct; a name alone is a number, and a constant has no bytes |
//! | `\|A \|B T` | an enum |

use std::collections::BTreeMap;
use std::iter::Peekable;
use std::sync::LazyLock;

use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use uuid::Uuid;

use super::Reason;

/// The first byte of every stored value.
const VERSION: u8 = 1;
/// Most nested types in a value, so that damaged bytes can't overflow the stack. Variables have at
/// most 64 levels, and each takes up to four.
const DEPTH_MAX: usize = 320;

static TYPES: LazyLock<BTreeMap<&str, Type>> = LazyLock::new(|| {
    let lines = include_str!("types.txt").lines().filter(|it| !it.starts_with('#'));
    let mut words = Vec::from_iter(lines.flat_map(words_of)).into_iter().peekable();
    let mut all = BTreeMap::new();
    while let Some(name) = words.next() {
        all.insert(name, parse(&mut words));
        assert_eq!(words.next(), Some(";"), "the description of {name} ends");
    }
    all
});

enum Type {
    Named(&'static str),
    Optional(Box<Type>),
    List(Box<Type>),
    Map(Box<Type>, Box<Type>),
    Tuple(Vec<Type>),
    Struct(Vec<(&'static str, Type)>),
    Enum(Vec<(&'static str, Option<Type>)>),
    Constant(Value),
}

/// Reads a stored value of the type with this name.
pub(super) fn decode(name: &'static str, stored: &[u8]) -> Result<Value, Reason> {
    let value = stored.strip_prefix(&[VERSION]).and_then(|mut rest| {
        read(&Type::Named(name), &mut rest, DEPTH_MAX).filter(|_| rest.is_empty())
    });
    value.ok_or_else(|| format!("a stored {name} is damaged"))
}

/// The stored form of a value. None if the type with this name can't hold it.
pub(super) fn encode(name: &'static str, value: &Value) -> Option<Vec<u8>> {
    let mut out = vec![VERSION];
    write(&Type::Named(name), value, &mut out).map(|()| out)
}

/// A value as a type of today.
pub(super) fn today<T: DeserializeOwned>(value: &Value) -> Result<T, Reason> {
    T::deserialize(value).map_err(|error| format!("a value does not fit today's type: {error}"))
}

/// A value of the type `n`.
pub(super) fn number(value: &Value) -> u64 {
    value.as_u64().unwrap_or_default()
}

/// A value of the type `text`.
pub(super) fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of a list.
pub(super) fn list(value: &Value) -> &[Value] {
    value.as_array().map_or(&[], Vec::as_slice)
}

/// A value of the type `bytes`.
pub(super) fn bytes(value: &Value) -> Vec<u8> {
    text(value).chars().filter_map(|it| u8::try_from(it).ok()).collect()
}

/// The name and the content of a value of an enum.
pub(super) fn variant(value: &Value) -> (&str, &Value) {
    let first = value.as_object().and_then(|it| it.iter().next());
    first.map_or((text(value), &Value::Null), |(name, content)| (name, content))
}

fn words_of(mut line: &'static str) -> Vec<&'static str> {
    let mut words = Vec::new();
    while let Some(first) = line.chars().next() {
        let is_of_name = |it: char| it.is_ascii_alphanumeric() || "_.".contains(it);
        let end = match first {
            '=' => line.find(' '),
            _ if is_of_name(first) => line.find(|it| !is_of_name(it)),
            _ => Some(1),
        };
        let (word, rest) = line.split_at(end.unwrap_or(line.len()));
        words.extend((word != " ").then_some(word));
        line = rest;
    }
    words
}

type Words = Peekable<std::vec::IntoIter<&'static str>>;

fn parse(words: &mut Words) -> Type {
    let next = |words: &mut Words| words.next().expect("the description goes on");
    let inner = |words: &mut Words| Box::new(parse(words));
    let closed = |found: Type, words: &mut Words| {
        assert!(["]", ">"].contains(&next(words)), "a list or map is closed");
        found
    };
    match next(words) {
        "?" => Type::Optional(inner(words)),
        "[" => closed(Type::List(inner(words)), words),
        "<" => closed(Type::Map(inner(words), inner(words)), words),
        "(" => {
            let item = || words.next_if_eq(&")").is_none().then(|| parse(words));
            Type::Tuple(std::iter::from_fn(item).collect())
        }
        "{" => {
            let member = || {
                let name = words.next().filter(|it| *it != "}")?;
                let found = match words.next_if(|it| it.starts_with([':', '='])) {
                    None => Type::Named("n"),
                    Some(":") => parse(words),
                    Some(json) => Type::Constant(json[1..].parse().expect("a constant is JSON")),
                };
                Some((name, found))
            };
            Type::Struct(std::iter::from_fn(member).collect())
        }
        "|" => {
            let mut all = Vec::new();
            while all.is_empty() || words.next_if_eq(&"|").is_some() {
                let name = next(words);
                let is_bare = words.peek().is_some_and(|it| "|;]>}".contains(it));
                all.push((name, (!is_bare).then(|| parse(words))));
            }
            Type::Enum(all)
        }
        name => Type::Named(name),
    }
}

fn read(of: &Type, rest: &mut &[u8], depth: usize) -> Option<Value> {
    let depth = depth.checked_sub(1)?;
    Some(match of {
        Type::Named("n") => read_number(rest)?.into(),
        Type::Named("int") => {
            let folded = read_number(rest)?;
            ((folded >> 1).cast_signed() ^ -(folded & 1).cast_signed()).into()
        }
        Type::Named("bool") => read_flag(rest)?.into(),
        Type::Named("text") => str::from_utf8(read_bytes(rest)?).ok()?.into(),
        Type::Named("uuid") => Uuid::from_slice(read_bytes(rest)?).ok()?.to_string().into(),
        Type::Named("bytes") => {
            String::from_iter(read_bytes(rest)?.iter().copied().map(char::from)).into()
        }
        Type::Named(name) => read(&TYPES[name], rest, depth)?,
        Type::Optional(inner) if read_flag(rest)? => read(inner, rest, depth)?,
        Type::Optional(_) => Value::Null,
        Type::List(item) => {
            (0..read_number(rest)?).map(|_| read(item, rest, depth)).collect::<Option<_>>()?
        }
        Type::Map(key, value) => {
            let mut all = Map::new();
            for _ in 0..read_number(rest)? {
                let key = read(key, rest, depth)?;
                let key = key.as_str().map_or_else(|| key.to_string(), str::to_owned);
                all.insert(key, read(value, rest, depth)?);
            }
            all.into()
        }
        Type::Tuple(items) => {
            items.iter().map(|it| read(it, rest, depth)).collect::<Option<_>>()?
        }
        Type::Struct(members) => {
            let all = members.iter().map(|(name, it)| Some((*name, read(it, rest, depth)?)));
            all.collect::<Option<_>>()?
        }
        Type::Enum(variants) => match variants.get(usize::try_from(read_number(rest)?).ok()?)? {
            (name, None) => (*name).into(),
            (name, Some(content)) => Value::from_iter([(*name, read(content, rest, depth)?)]),
        },
        Type::Constant(value) => value.clone(),
    })
}

fn read_number(rest: &mut &[u8]) -> Option<u64> {
    let length = match *rest.split_off_first()? {
        small @ ..=250 => return Some(small.into()),
        long @ 251..=253 => 2 << (long - 251),
        _ => return None,
    };
    Some(rest.split_off(..length)?.iter().rev().fold(0, |sum, it| sum << 8 | u64::from(*it)))
}

fn read_flag(rest: &mut &[u8]) -> Option<bool> {
    rest.split_off_first().filter(|it| **it < 2).map(|it| *it == 1)
}

fn read_bytes<'a>(rest: &mut &'a [u8]) -> Option<&'a [u8]> {
    let length = usize::try_from(read_number(rest)?).ok()?;
    rest.split_off(..length)
}

/// Only maps with texts as keys can be written.
fn write(of: &Type, value: &Value, out: &mut Vec<u8>) -> Option<()> {
    match of {
        Type::Named("n") => write_number(value.as_u64()?, out),
        Type::Named("int") => {
            let signed = value.as_i64()?;
            write_number((signed << 1 ^ signed >> 63).cast_unsigned(), out);
        }
        Type::Named("bool") => out.push(value.as_bool()?.into()),
        Type::Named("text") => write_bytes(value.as_str()?.as_bytes(), out),
        Type::Named("uuid") => write_bytes(text(value).parse::<Uuid>().ok()?.as_bytes(), out),
        Type::Named("bytes") => write_bytes(&bytes(value), out),
        Type::Named(name) => write(&TYPES[name], value, out)?,
        Type::Optional(_) if value.is_null() => out.push(0),
        Type::Optional(inner) => {
            out.push(1);
            write(inner, value, out)?;
        }
        Type::List(item) => {
            write_number(value.as_array()?.len() as u64, out);
            list(value).iter().try_for_each(|it| write(item, it, out))?;
        }
        Type::Map(key, item) => {
            let sorted = BTreeMap::from_iter(value.as_object()?);
            write_number(sorted.len() as u64, out);
            for (name, it) in sorted {
                write(key, &json!(name), out)?;
                write(item, it, out)?;
            }
        }
        Type::Tuple(items) => {
            items.iter().enumerate().try_for_each(|(at, it)| write(it, value.get(at)?, out))?;
        }
        Type::Struct(members) => {
            members.iter().try_for_each(|(name, it)| write(it, &value[name], out))?;
        }
        Type::Enum(variants) => {
            let (name, content) = variant(value);
            let at = variants.iter().position(|it| it.0 == name)?;
            write_number(at as u64, out);
            variants[at].1.iter().try_for_each(|it| write(it, content, out))?;
        }
        Type::Constant(constant) => return (constant == value).then_some(()),
    }
    Some(())
}

fn write_number(number: u64, out: &mut Vec<u8>) {
    let (mark, length) = match number {
        ..=250 => (None, 1),
        251..=0xffff => (Some(251), 2),
        0x1_0000..=0xffff_ffff => (Some(252), 4),
        _ => (Some(253), 8),
    };
    out.extend(mark);
    out.extend(&number.to_le_bytes()[..length]);
}

fn write_bytes(bytes: &[u8], out: &mut Vec<u8>) {
    write_number(bytes.len() as u64, out);
    out.extend(bytes);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_have_the_bytes_of_bincode() {
        for (due, priority) in [(250, 0), (251, -1), (0x1_0000, i32::MAX), (u64::MAX, i32::MIN)] {
            let (due, assignee) = (Some(engine::Millis(due)), Some("张三".to_owned()));
            let data = engine::TaskData { assignee, due, priority, ..Default::default() };
            let stored = raft_store::encode(&data);
            assert_eq!(decode("TaskData", &stored), Ok(json!(data)));
            assert_eq!(encode("TaskData", &json!(data)), Some(stored));
        }
    }

    #[test]
    fn damaged_bytes_are_refused() {
        let too_deep = [&[VERSION][..], &[4, 1].repeat(100_000), &[0]].concat();
        let too_long = [&[VERSION, 4, 253][..], &[0xff; 8]].concat();
        for stored in [&[][..], &[2, 0], &[1, 0, 0], &[1, 1, 2], &[1, 99], &too_deep, &too_long] {
            assert_eq!(decode("Value", stored), Err("a stored Value is damaged".to_owned()));
        }
    }
}
