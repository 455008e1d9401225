//! Whom a name from outside means. LDAP and identity providers ignore the letter case of a user name, and
//! each spells it in its own way. The spelling of the directory counts.

use super::Directory;

/// A name in small letters. A sign that only looks like a capital, such as the Kelvin sign, stays.
#[must_use]
pub fn folded_name(name: &str) -> String {
    name.chars().map(small).collect()
}

/// True if two names differ at most in their letter case.
#[must_use]
pub fn is_same_name(one: &str, other: &str) -> bool {
    one.chars().map(small).eq(other.chars().map(small))
}

fn small(letter: char) -> char {
    if letter.is_ascii() {
        return letter.to_ascii_lowercase();
    }
    letter.to_lowercase().next().filter(|it| it.to_uppercase().eq([letter])).unwrap_or(letter)
}

impl Directory {
    /// The id of the person, present or removed, whom a name means. A stranger keeps the name. None if it fits
    /// several people, and none of them exactly.
    #[must_use]
    pub fn id_of<'a>(&'a self, name: &'a str) -> Option<&'a str> {
        if self.people.contains_key(name) || self.removed.contains_key(name) {
            return Some(name);
        }
        let fits = |id: &&String| is_same_name(id, name);
        let mut present = self.people.keys().filter(fits);
        match present.next() {
            Some(id) => present.next().is_none().then_some(id.as_str()),
            None => Some(self.removed.keys().find(fits).map_or(name, String::as_str)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Person;

    #[test]
    fn a_name_means_its_person_in_any_letter_case_but_never_one_of_two() {
        let people = ["JSmith", "Özil", "kim", "Ann", "ann"];
        let directory = Directory {
            people: people.map(|it| (it.to_owned(), Person::default())).into_iter().collect(),
            removed: [("Gone".to_owned(), 1)].into_iter().collect(),
            ..Directory::default()
        };
        for (name, id) in [
            ("jsmith", Some("JSmith")),
            ("öZIL", Some("Özil")),
            ("GONE", Some("Gone")),
            ("ann", Some("ann")),
            ("ANN", None),
            ("Zoe", Some("Zoe")),
            ("\u{212a}im", Some("\u{212a}im")),
        ] {
            assert_eq!(directory.id_of(name), id, "{name}");
        }
    }
}
