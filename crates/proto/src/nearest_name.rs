//! Finds the known name that the writer of an unknown name most likely meant.

/// Most edits between an unknown name and the name that was meant.
const EDITS_MAX: usize = 2;
/// Only so many letters of a name are compared.
const LETTERS_MAX: usize = 64;

/// The nearest of the known names, if one is near enough.
#[must_use]
pub fn near<'a>(unknown: &str, known: &'a [String]) -> Option<&'a str> {
    let (count, name) = known.iter().map(|name| (edits(unknown, name), name.as_str())).min()?;
    (count <= EDITS_MAX).then_some(name)
}

/// Number of letters to add, remove or change to get from one name to the other. Upper case and
/// underscores do not count, so `definitionKey` is near `definition_key`.
fn edits(left: &str, right: &str) -> usize {
    let letters = |name: &str| -> Vec<u8> {
        let letters = name.bytes().take(LETTERS_MAX).filter(|byte| *byte != b'_');
        letters.map(|byte| byte.to_ascii_lowercase()).collect()
    };
    distance(&letters(left), &letters(right))
}

/// The distance between two lists: number of entries to add, remove or change to get from one list to the other.
#[must_use]
pub fn distance<T: PartialEq>(left: &[T], right: &[T]) -> usize {
    let mut row: Vec<usize> = (0..=right.len()).collect();
    for (above, l) in left.iter().enumerate() {
        let mut diagonal = above;
        row[0] = above + 1;
        for (column, r) in right.iter().enumerate() {
            let changed = diagonal + usize::from(l != r);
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
    fn edits_are_counted() {
        assert_eq!(edits("decison", "decision"), 1);
        assert_eq!(edits("definitionKey", "definition_key"), 0);
        assert_eq!(edits("", "abc"), 3);
    }
}
