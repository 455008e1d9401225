//! Reads bincode into a tagged tree and writes it back, led by the shape of the old type.

use std::collections::BTreeMap;

use bincode::config::standard;
use bincode::{BorrowDecode, Encode};
use rmpv::Value;
use serde::Deserialize;

/// Most shapes inside each other. A variable needs five for each level of its own.
const DEPTH_MAX: usize = 768;

/// How a value stands in bincode, with the names that it has in the tagged encoding.
#[derive(Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Shape {
    Unit,
    Bool,
    U8,
    /// 16 to 64 bits. Bincode writes them all alike.
    Unsigned,
    Signed,
    U128,
    Text,
    Bytes,
    Option(Box<Shape>),
    List(Box<Shape>),
    Map(Box<(Shape, Shape)>),
    Tuple(Vec<Shape>),
    Struct(Vec<(String, Shape)>),
    /// The variants in the order of their numbers. One without content has no shape.
    Enum(Vec<(String, Option<Shape>)>),
    /// One of the [`Types`].
    Type(String),
    /// A text that only the tagged encoding has: the name of a query.
    Name(String),
    /// A value behind numbers that only bincode has: those of the variants that were around it.
    Behind(Vec<u32>, Box<Shape>),
}

impl Shape {
    /// False if this is the shape of another query than the one in the tree.
    pub(super) fn is_named_as(&self, tree: &Value) -> bool {
        match self {
            Self::Tuple(parts) => parts.first().is_none_or(|it| it.is_named_as(&tree[0])),
            Self::Name(name) => tree.as_str() == Some(name),
            _ => true,
        }
    }
}

/// The shapes that have a name.
#[derive(Deserialize)]
pub(super) struct Types(BTreeMap<String, Shape>);

impl Types {
    /// Takes one value from the front of `old`.
    pub(super) fn read(
        &self,
        shape: &Shape,
        old: &mut &[u8],
        depth: usize,
    ) -> Result<Value, String> {
        if depth > DEPTH_MAX {
            return Err("the value is nested too deeply".into());
        }
        let inner = |shape, old: &mut &[u8]| self.read(shape, old, depth + 1);
        Ok(match shape {
            Shape::Unit => Value::Nil,
            Shape::Bool => take::<bool>(old)?.into(),
            Shape::U8 => take::<u8>(old)?.into(),
            Shape::Unsigned => take::<u64>(old)?.into(),
            Shape::Signed => take::<i64>(old)?.into(),
            Shape::U128 => Value::Binary(take::<u128>(old)?.to_be_bytes().into()),
            Shape::Text => take::<&str>(old)?.into(),
            Shape::Bytes => take::<&[u8]>(old)?.into(),
            Shape::Option(shape) if take::<bool>(old)? => inner(shape, old)?,
            Shape::Option(_) => Value::Nil,
            Shape::List(item) => Value::Array(all(0..count(old)?, |_| inner(item, old))?),
            Shape::Map(entry) => Value::Map(all(0..count(old)?, |_| {
                Ok((inner(&entry.0, old)?, inner(&entry.1, old)?))
            })?),
            Shape::Tuple(parts) => Value::Array(all(parts, |part| inner(part, old))?),
            Shape::Struct(fields) => Value::Map(all(fields, |(name, shape)| {
                Ok((name.as_str().into(), inner(shape, old)?))
            })?),
            Shape::Enum(variants) => match variants.get(take::<usize>(old)?) {
                Some((name, None)) => name.as_str().into(),
                Some((name, Some(shape))) => {
                    Value::Map(vec![(name.as_str().into(), inner(shape, old)?)])
                }
                None => return Err("there is no such variant".into()),
            },
            Shape::Type(name) => inner(&self.0[name], old)?,
            Shape::Name(name) => name.as_str().into(),
            Shape::Behind(numbers, shape) => {
                if all(numbers, |_| take::<u32>(old))? != *numbers {
                    return Err("it is another variant".into());
                }
                inner(shape, old)?
            }
        })
    }

    /// Adds one value to `old`. Fields that the shape does not have are left out.
    pub(super) fn write(
        &self,
        shape: &Shape,
        new: &Value,
        old: &mut Vec<u8>,
    ) -> Result<(), String> {
        match (shape, new) {
            (Shape::Unit, Value::Nil) | (Shape::Name(_), _) => Ok(()),
            (Shape::Bool, Value::Boolean(it)) => put(Some(it), old),
            (Shape::U8, _) => put(new.as_u64().and_then(|it| u8::try_from(it).ok()), old),
            (Shape::Unsigned, _) => put(new.as_u64(), old),
            (Shape::Signed, _) => put(new.as_i64(), old),
            (Shape::U128, Value::Binary(it)) => {
                put(it[..].try_into().ok().map(u128::from_be_bytes), old)
            }
            (Shape::Text, _) => put(new.as_str(), old),
            (Shape::Bytes, Value::Binary(it)) => put(Some(it), old),
            (Shape::List(item), Value::Binary(it)) if matches!(**item, Shape::U8) => {
                put(Some(it), old)
            }
            (Shape::Option(_), Value::Nil) => put(Some(false), old),
            (Shape::Option(shape), _) => {
                put(Some(true), old)?;
                self.write(shape, new, old)
            }
            (Shape::List(item), Value::Array(items)) => {
                put(Some(items.len()), old)?;
                items.iter().try_for_each(|it| self.write(item, it, old))
            }
            (Shape::Map(entry), Value::Map(entries)) => {
                put(Some(entries.len()), old)?;
                entries.iter().try_for_each(|(key, value)| {
                    self.write(&entry.0, key, old)?;
                    self.write(&entry.1, value, old)
                })
            }
            (Shape::Tuple(parts), Value::Array(items)) if parts.len() == items.len() => {
                parts.iter().zip(items).try_for_each(|(shape, it)| self.write(shape, it, old))
            }
            (Shape::Struct(fields), Value::Map(_)) => {
                fields.iter().try_for_each(|(name, shape)| {
                    self.write(shape, &new[name.as_str()], old)
                        .map_err(|why| format!("{name}: {why}"))
                })
            }
            (Shape::Enum(variants), _) => {
                let entry = new.as_map().and_then(|it| it.first());
                let (name, content) = entry.map_or((new, &Value::Nil), |it| (&it.0, &it.1));
                let number = variants.iter().position(|it| name.as_str() == Some(&it.0));
                let number = number.ok_or_else(|| format!("the variant {name}"))?;
                put(Some(number), old)?;
                self.write(variants[number].1.as_ref().unwrap_or(&Shape::Unit), content, old)
            }
            (Shape::Type(name), _) => self.write(&self.0[name], new, old),
            (Shape::Behind(numbers, shape), _) => {
                numbers.iter().try_for_each(|it| put(Some(it), old))?;
                self.write(shape, new, old)
            }
            _ => Err(OTHER_TYPE.into()),
        }
    }
}

const OTHER_TYPE: &str = "a value of another type";

fn all<I: IntoIterator, T>(
    of: I,
    each: impl FnMut(I::Item) -> Result<T, String>,
) -> Result<Vec<T>, String> {
    of.into_iter().map(each).collect()
}

fn take<'a, T: BorrowDecode<'a, ()>>(old: &mut &'a [u8]) -> Result<T, String> {
    let (value, bytes) =
        bincode::borrow_decode_from_slice(old, standard()).map_err(|it| it.to_string())?;
    *old = &old[bytes..];
    Ok(value)
}

/// The length of a list. Each item takes a byte or more, so a damaged length is found at once.
fn count(old: &mut &[u8]) -> Result<usize, String> {
    let count = take(old)?;
    if count > old.len() { Err("a list is longer than the payload".into()) } else { Ok(count) }
}

/// Adds a value. None stands for one that does not fit its shape.
fn put(value: Option<impl Encode>, old: &mut Vec<u8>) -> Result<(), String> {
    let written = bincode::encode_into_std_write(value.ok_or(OTHER_TYPE)?, old, standard());
    written.map(drop).map_err(|it| it.to_string())
}
