//! Distinguished names. RFC 4514 allows many spellings of one name, and servers keep the one that was written.

/// The one spelling of a name: in small letters, without idle blanks, and with the parts of each level in
/// order. Its only commas are those between levels.
pub(super) fn plain(dn: &str) -> String {
    let (mut levels, mut parts, mut sides) = (Vec::new(), Vec::new(), Vec::new());
    let (mut text, mut is_quoted, mut rest) = (Vec::new(), false, dn.as_bytes());
    loop {
        let byte = rest.split_off_first().copied();
        match byte {
            Some(b'\\') => text.extend(escaped(&mut rest)),
            Some(b'"') => is_quoted = !is_quoted,
            Some(b'=') if sides.is_empty() => sides.push(value(&mut text)),
            Some(other) if is_quoted || !b",+".contains(&other) => text.push(other),
            _ => {
                sides.push(value(&mut text));
                parts.push(std::mem::take(&mut sides).join("="));
                if byte != Some(b'+') {
                    parts.sort();
                    levels.push(std::mem::take(&mut parts).join("+"));
                }
                if byte.is_none() {
                    return levels.join(",");
                }
            }
        }
    }
}

/// A value of `uniqueMember` may end with bits, as in `#'0101'B`.
pub(super) fn without_uid(member: &str) -> &str {
    member.strip_suffix("'B").and_then(|it| it.rsplit_once("#'")).map_or(member, |it| it.0)
}

/// Takes what follows a backslash: two hexadecimal digits, or the sign itself.
fn escaped(rest: &mut &[u8]) -> Option<u8> {
    let digit = |at: usize| char::from(*rest.get(at)?).to_digit(16);
    let Some((high, low)) = digit(0).zip(digit(1)) else { return rest.split_off_first().copied() };
    *rest = &rest[2..];
    Some((high * 16 + low) as u8)
}

fn value(bytes: &mut Vec<u8>) -> String {
    let text = String::from_utf8_lossy(&std::mem::take(bytes)).to_lowercase();
    let text = Vec::from_iter(text.split_whitespace()).join(" ");
    text.replace('\\', r"\5c").replace(',', r"\2c").replace('+', r"\2b")
}
