//! What separates the entries of a list beside the comma: the semicolon, and the signs that a
//! Chinese or Japanese keyboard gives for both.

const SEPARATORS: [char; 8] = [';', '，', '、', '；', '､', '﹐', '﹑', '﹔'];

/// The names in a list that commas, semicolons or their Chinese forms separate. They are trimmed,
/// and empty ones are left out.
pub fn split_names(list: &str) -> impl Iterator<Item = &str> {
    list.split(',').flat_map(split_keeping_commas)
}

/// Does the same as [`split_names`] for a list whose names may contain a plain comma. Nothing
/// separates inside brackets, as in `财务（华东、华南）`, or inside `${…}`.
pub fn split_keeping_commas(list: &str) -> impl Iterator<Item = &str> {
    let mut rest = Some(list);
    let pieces = std::iter::from_fn(move || {
        let text = rest.take()?;
        let Some((at, sign)) = first_separator(text) else { return Some(text) };
        rest = Some(&text[at + sign.len_utf8()..]);
        Some(&text[..at])
    });
    pieces.map(str::trim).filter(|piece| !piece.is_empty())
}

/// True if a text has a separator other than the comma.
pub(crate) fn has_separator(text: &str) -> bool {
    first_separator(text).is_some()
}

fn first_separator(text: &str) -> Option<(usize, char)> {
    let (mut brackets, mut expression_end) = (0_usize, 0);
    for (at, sign) in text.char_indices() {
        match sign {
            _ if at < expression_end => {}
            '$' | '#' if text[at + 1..].starts_with('{') => {
                expression_end = crate::uel::closing(text, at + 2)?;
            }
            '(' | '（' => brackets += 1,
            ')' | '）' => brackets = brackets.saturating_sub(1),
            _ if brackets == 0 && SEPARATORS.contains(&sign) => return Some((at, sign)),
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_separator_splits_outside_of_brackets() {
        let split = |list| split_names(list).collect::<Vec<_>>();
        assert_eq!(split("a, b，c、d；e; f，，　"), ["a", "b", "c", "d", "e", "f"]);
        assert_eq!(split("财务（华东、华南）、法务"), ["财务（华东、华南）", "法务"]);
        assert_eq!(split("${a ? '甲、乙' : b}、c"), ["${a ? '甲、乙' : b}", "c"]);
        assert_eq!(split_keeping_commas("cn=a,o=b；c").collect::<Vec<_>>(), ["cn=a,o=b", "c"]);
    }
}
