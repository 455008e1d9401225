//! Finds misspelt names: those that one slip of the fingers makes of another.

/// Shorter names are alike by chance.
const LETTERS_MIN: usize = 5;

/// Whether two names differ by one letter: added, missing, wrong, or swapped with its neighbour.
///
/// Names that differ only at their end, such as `order` and `orders` or `rate1` and `rate2`, are
/// different names.
#[must_use]
pub fn is_one_slip(one: &str, other: &str) -> bool {
    if is_same_name(one, other) {
        return true;
    }
    let (one, other) = (letters(one), letters(other));
    let (short, long) = if one.len() <= other.len() { (&one, &other) } else { (&other, &one) };
    let same_start = short.iter().zip(long).take_while(|(left, right)| left == right).count();
    let (short_rest, long_rest) = (&short[same_start..], &long[same_start..]);
    let Some((first, behind)) = short_rest.split_first() else { return false };
    if short.len() < LETTERS_MIN || first.is_ascii_digit() || long_rest[0].is_ascii_digit() {
        return false;
    }
    match (long.len() - short.len(), behind.split_first()) {
        (0, Some((second, last))) => {
            let is_swapped = *first == long_rest[1] && *second == long_rest[0];
            behind == &long_rest[1..] || is_swapped && last == &long_rest[2..]
        }
        (1, _) => short_rest == &long_rest[1..],
        _ => false,
    }
}

/// Whether two names differ only in case, blanks and signs, as `riskLevel` and `Risk level` do.
#[must_use]
pub fn is_same_name(one: &str, other: &str) -> bool {
    let letters = letters(one);
    !letters.is_empty() && letters == self::letters(other)
}

/// The letters and digits of a name, in lower case.
fn letters(name: &str) -> Vec<char> {
    name.to_lowercase().chars().filter(|letter| letter.is_alphanumeric()).collect()
}

#[cfg(test)]
mod tests {
    use super::is_one_slip as slip;

    #[test]
    fn a_slip_is_told_from_another_name() {
        for (one, other) in [
            ("riskLevel", "risk-level"),
            ("Risk level", "risk_level"),
            ("aproved", "approved"),
            ("appproved", "approved"),
            ("apporved", "approved"),
            ("apprived", "approved"),
            ("approvd", "approved"),
        ] {
            assert!(slip(one, other) && slip(other, one), "{one} {other}");
        }
        for (one, other) in [
            ("order", "orders"),
            ("rate1", "rate2"),
            ("costA", "costB"),
            ("line1Total", "line2Total"),
            ("cost", "cast"),
            ("startDate", "endDate"),
            ("approved", "approver"),
            ("", ""),
        ] {
            assert!(!slip(one, other) && !slip(other, one), "{one} {other}");
        }
    }
}
