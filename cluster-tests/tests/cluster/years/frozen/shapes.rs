//! Finds the shape of a type by pretending to decode it, again and again until every variant has come up.
//!
//! The encoding has no names: it counts on the order of fields and variants. So a shape says this order, and a
//! change shows even where it would leave the bytes of every sample as they are.

use std::any::type_name;
use std::collections::{BTreeMap, BTreeSet};

use raft_store::{Formats, encode};
use serde::Serialize;
use serde::de::value::{Error, U32Deserializer};
use serde::de::{self, DeserializeOwned, DeserializeSeed, Visitor};

/// Types that are stored as a text, each with one that it accepts.
const TEXTS: [(&str, &str); 6] = [
    ("Decimal", "1.5"),
    ("Date", "2027-03-01"),
    ("Time", "10:30:00"),
    ("DateTime", "2027-03-01T10:30:00Z"),
    ("DayTimeDuration", "P1DT2H"),
    ("YearMonthDuration", "P1Y2M"),
];

/// Bincode writes a list of `u8` as it writes bytes, so a shape does not tell them apart.
pub(super) fn as_encoded(shape: &str) -> String {
    shape.replace("list(u8)", "bytes")
}

/// An encoded value.
pub(super) struct Sample {
    /// The name of its type.
    pub(super) of: String,
    pub(super) bytes: Vec<u8>,
    /// The lines of the variants that came up in it.
    pub(super) variants: Vec<String>,
}

#[derive(Default)]
pub(super) struct Shapes {
    /// One line for each struct and each variant, and for each type that was added.
    pub(super) lines: BTreeSet<String>,
    pub(super) samples: Vec<Sample>,
    /// For each enum, whether all that can be inside each variant has come up.
    done: BTreeMap<&'static str, Vec<bool>>,
    /// True if an enum inside the present value has variants left.
    has_more: bool,
    /// The types around the present value.
    around: Vec<&'static str>,
    /// True inside a value that has nothing new to show. It is made as small as it can be.
    is_brief: bool,
    /// The shapes of the parts so far.
    parts: Vec<String>,
    variants: Vec<String>,
    number: u8,
}

impl Formats for Shapes {
    fn add<T: Serialize + DeserializeOwned>(&mut self, name: &str) {
        self.has_more = true;
        while std::mem::take(&mut self.has_more) {
            let value = T::deserialize(&mut *self)
                .unwrap_or_else(|error| panic!("{name}, in {:?}: {error}", self.around));
            let shape = self.parts.pop().unwrap();
            self.lines.insert(format!("{name} = {shape}"));
            let variants = std::mem::take(&mut self.variants);
            self.samples.push(Sample { of: name.into(), bytes: encode(&value), variants });
        }
    }
}

impl Shapes {
    /// Numbers differ, so that a sample shows where each of them goes.
    fn number(&mut self) -> u8 {
        self.number = self.number % 100 + 1;
        self.number
    }

    /// The shapes from a place on, with their names if they have any.
    fn parts_from(&mut self, first: usize, names: &[&str]) -> String {
        let names =
            names.iter().map(|it| format!("{it}: ")).chain(std::iter::repeat(String::new()));
        let parts = names.zip(self.parts.drain(first..)).map(|(name, part)| name + &part);
        Vec::from_iter(parts).join(", ")
    }

    /// Makes a value without a name of its own.
    fn plain<T>(
        &mut self,
        kind: &str,
        names: &[&str],
        make: impl FnOnce(&mut Self) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let first = self.parts.len();
        let value = make(self)?;
        let parts = self.parts_from(first, names);
        self.parts.push(as_encoded(&format!("{kind}({parts})")));
        Ok(value)
    }

    /// Makes a struct or a variant, and notes its line. A type inside itself is brief, so that it ends.
    fn named<T>(
        &mut self,
        (name, variant): (&str, &str),
        is_brief: bool,
        make: impl FnOnce(&mut Self) -> Result<T, Error>,
    ) -> Result<T, Error> {
        let was_brief = self.is_brief;
        self.is_brief |= is_brief || self.around.contains(&type_name::<T>());
        self.around.push(type_name::<T>());
        let value = make(self)?;
        self.around.pop();
        let line = format!("{name}{variant} {}", self.parts.pop().unwrap());
        if !std::mem::replace(&mut self.is_brief, was_brief) {
            self.variants.extend((!variant.is_empty()).then(|| line.clone()));
            self.lines.insert(line);
        }
        self.parts.push(name.into());
        Ok(value)
    }

    fn fields<'de, V: Visitor<'de>>(
        &mut self,
        count: usize,
        names: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.plain("", names, |it| visitor.visit_seq(Items(it, count)))
    }
}

macro_rules! numbers {
    ($($ask:ident $visit:ident $kind:ty,)*) => {$(
        fn $ask<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
            self.parts.push(stringify!($kind).into());
            visitor.$visit(self.number() as $kind)
        }
    )*};
}

impl<'de> de::Deserializer<'de> for &mut Shapes {
    type Error = Error;

    numbers! {
        deserialize_u8 visit_u8 u8, deserialize_u16 visit_u16 u16, deserialize_u32 visit_u32 u32,
        deserialize_u64 visit_u64 u64, deserialize_u128 visit_u128 u128, deserialize_i8 visit_i8 i8,
        deserialize_i16 visit_i16 i16, deserialize_i32 visit_i32 i32, deserialize_i64 visit_i64 i64,
        deserialize_i128 visit_i128 i128, deserialize_f32 visit_f32 f32, deserialize_f64 visit_f64 f64,
        deserialize_char visit_char char,
    }

    serde::forward_to_deserialize_any! { identifier ignored_any }

    fn is_human_readable(&self) -> bool {
        false
    }

    fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Error> {
        Err(de::Error::custom("the encoding can't say what comes next"))
    }

    fn deserialize_bool<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.parts.push("bool".into());
        visitor.visit_bool(true)
    }

    fn deserialize_str<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let special =
            TEXTS.iter().find(|it| type_name::<V::Value>().rsplit("::").next() == Some(it.0));
        self.parts.push(special.map_or("text", |it| it.0).into());
        visitor.visit_str(&special.map_or(format!("t{}", self.number()), |it| it.1.into()))
    }

    fn deserialize_string<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_str(visitor)
    }

    fn deserialize_bytes<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.parts.push("bytes".into());
        // An id has this many.
        visitor.visit_bytes(&[self.number(); 16])
    }

    fn deserialize_byte_buf<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.deserialize_bytes(visitor)
    }

    fn deserialize_option<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.plain("option", &[], |it| {
            if it.is_brief { visitor.visit_none() } else { visitor.visit_some(it) }
        })
    }

    fn deserialize_unit<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        self.plain("", &[], |_| visitor.visit_unit())
    }

    fn deserialize_unit_struct<V: Visitor<'de>>(
        self,
        _: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.deserialize_unit(visitor)
    }

    fn deserialize_newtype_struct<V: Visitor<'de>>(
        self,
        name: &str,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.plain(name, &[], |it| visitor.visit_newtype_struct(it))
    }

    fn deserialize_seq<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let count = usize::from(!self.is_brief);
        self.plain("list", &[], |it| visitor.visit_seq(Items(it, count)))
    }

    fn deserialize_map<V: Visitor<'de>>(self, visitor: V) -> Result<V::Value, Error> {
        let count = usize::from(!self.is_brief);
        // The voter of a membership must be one of its nodes, so that number comes again.
        self.number -=
            u8::from(self.around.last().is_some_and(|it| it.contains("MembershipFields")));
        self.plain("map", &[], |it| visitor.visit_map(Items(it, count)))
    }

    fn deserialize_tuple<V: Visitor<'de>>(
        self,
        count: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.fields(count, &[], visitor)
    }

    fn deserialize_tuple_struct<V: Visitor<'de>>(
        self,
        name: &str,
        count: usize,
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.named((name, ""), false, |it| it.fields(count, &[], visitor))
    }

    fn deserialize_struct<V: Visitor<'de>>(
        self,
        name: &str,
        names: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.named((name, ""), false, |it| it.fields(names.len(), names, visitor))
    }

    fn deserialize_enum<V: Visitor<'de>>(
        self,
        name: &str,
        variants: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        let of = type_name::<V::Value>();

        let next = self
            .done
            .entry(of)
            .or_insert_with(|| vec![false; variants.len()])
            .iter()
            .position(|it| !it);
        let next = next.filter(|_| !self.is_brief && !self.around.contains(&of));
        // A range of values needs ends that can be compared.
        let brief = variants.iter().position(|it| (name, *it) == ("Value", "Number")).unwrap_or(0);
        let (number, had_more) = (next.unwrap_or(brief), std::mem::take(&mut self.has_more));
        let variant = format!(".{number:03}.{}", variants[number]);
        let value = self
            .named((name, &variant), next.is_none(), |it| visitor.visit_enum(Items(it, number)))?;
        if next.is_some() {
            let done = self.done.get_mut(of).unwrap();
            done[number] = !self.has_more;
            self.has_more = done.contains(&false);
        }
        self.has_more |= had_more;
        Ok(value)
    }
}

/// A number of parts, or the number of a variant.
struct Items<'a>(&'a mut Shapes, usize);

impl<'de> de::SeqAccess<'de> for Items<'_> {
    type Error = Error;

    fn next_element_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        let Some(left) = self.1.checked_sub(1) else { return Ok(None) };
        self.1 = left;
        seed.deserialize(&mut *self.0).map(Some)
    }
}

impl<'de> de::MapAccess<'de> for Items<'_> {
    type Error = Error;

    fn next_key_seed<T: DeserializeSeed<'de>>(
        &mut self,
        seed: T,
    ) -> Result<Option<T::Value>, Error> {
        de::SeqAccess::next_element_seed(self, seed)
    }

    fn next_value_seed<T: DeserializeSeed<'de>>(&mut self, seed: T) -> Result<T::Value, Error> {
        seed.deserialize(&mut *self.0)
    }
}

impl<'de> de::EnumAccess<'de> for Items<'_> {
    type Error = Error;
    type Variant = Self;

    fn variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<(T::Value, Self), Error> {
        Ok((seed.deserialize(U32Deserializer::<Error>::new(u32::try_from(self.1).unwrap()))?, self))
    }
}

impl<'de> de::VariantAccess<'de> for Items<'_> {
    type Error = Error;

    fn unit_variant(self) -> Result<(), Error> {
        self.0.plain("", &[], |_| Ok(()))
    }

    fn newtype_variant_seed<T: DeserializeSeed<'de>>(self, seed: T) -> Result<T::Value, Error> {
        self.0.plain("", &[], |it| seed.deserialize(it))
    }

    fn tuple_variant<V: Visitor<'de>>(self, count: usize, visitor: V) -> Result<V::Value, Error> {
        self.0.fields(count, &[], visitor)
    }

    fn struct_variant<V: Visitor<'de>>(
        self,
        names: &[&str],
        visitor: V,
    ) -> Result<V::Value, Error> {
        self.0.fields(names.len(), names, visitor)
    }
}
