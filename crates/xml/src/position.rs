//! Lines and columns of a source file.

/// Bytes between two remembered positions. A look-up reads at most this many.
const CHECKPOINT_BYTES: usize = 128;

/// A place in a source file. Line and column are counted from 1.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct SourcePosition {
    /// Line.
    pub line: u32,
    /// Column, in characters.
    pub column: u32,
}

impl SourcePosition {
    /// The first character of a file.
    pub const START: Self = Self { line: 1, column: 1 };

    /// The position behind `bytes`, if they start here.
    fn behind(mut self, bytes: &[u8]) -> Self {
        for byte in bytes {
            if *byte == b'\n' {
                self = Self { line: self.line + 1, column: 1 };
            } else if byte & 0b1100_0000 != 0b1000_0000 {
                self.column += 1;
            }
        }
        self
    }
}

/// Turns byte offsets of a text into positions.
///
/// Every look-up costs the same, so a file of one very long line is as quick as any other.
pub struct Lines<'t> {
    bytes: &'t [u8],
    checkpoints: Vec<SourcePosition>,
}

impl<'t> Lines<'t> {
    /// Counts the lines of `text`.
    #[must_use]
    pub fn new(text: &'t str) -> Self {
        let bytes = text.as_bytes();
        let mut at = SourcePosition::START;
        let mut checkpoints = Vec::with_capacity(bytes.len() / CHECKPOINT_BYTES + 1);
        for chunk in bytes.chunks(CHECKPOINT_BYTES) {
            checkpoints.push(at);
            at = at.behind(chunk);
        }
        Self { bytes, checkpoints }
    }

    /// The position of the byte at `offset`. An offset behind the end gives the end.
    #[must_use]
    pub fn position(&self, offset: usize) -> SourcePosition {
        let offset = offset.min(self.bytes.len());
        // The end of the text may lie behind the last chunk.
        let chunk = (offset / CHECKPOINT_BYTES).min(self.checkpoints.len().saturating_sub(1));
        let start = self.checkpoints.get(chunk).copied().unwrap_or(SourcePosition::START);
        start.behind(&self.bytes[chunk * CHECKPOINT_BYTES..offset])
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn positions_count_lines_and_characters_across_checkpoints() {
        let text = format!("é{}\nx\u{1F600}y", "a".repeat(3 * CHECKPOINT_BYTES));
        let lines = Lines::new(&text);
        let of = |offset| {
            let at = lines.position(offset);
            (at.line, at.column)
        };
        assert_eq!(of(0), (1, 1));
        assert_eq!(of(2), (1, 2));
        assert_eq!(of(3 * CHECKPOINT_BYTES), (1, 3 * CHECKPOINT_BYTES as u32));
        let y = text.len() - 1;
        assert_eq!(of(y), (2, 3));
        assert_eq!(of(usize::MAX), (2, 4));
        assert_eq!(Lines::new("").position(0), SourcePosition::START);
        let full = "b".repeat(CHECKPOINT_BYTES);
        assert_eq!(
            Lines::new(&full).position(CHECKPOINT_BYTES).column,
            CHECKPOINT_BYTES as u32 + 1
        );
    }
}
