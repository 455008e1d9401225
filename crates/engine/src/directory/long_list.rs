//! Decodes a list of people into its final place. A list that grew step by step would leave its shorter
//! copies behind, which are together as large as itself.

use std::fmt;

use serde::Deserializer;
use serde::de::{SeqAccess, Visitor};

use super::{PEOPLE_MAX, Person};

type People = Vec<(String, Person)>;

pub(super) fn deserialize<'de, D: Deserializer<'de>>(from: D) -> Result<People, D::Error> {
    from.deserialize_seq(AtOnce)
}

struct AtOnce;

impl<'de> Visitor<'de> for AtOnce {
    type Value = People;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a list of people")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<People, A::Error> {
        let mut people = Vec::with_capacity(list.size_hint().unwrap_or(0).min(PEOPLE_MAX));
        while let Some(person) = list.next_element()? {
            people.push(person);
        }
        Ok(people)
    }
}
