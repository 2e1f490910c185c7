//! A [`Span`] is a byte range of a source; a [`LineIndex`] turns its ends into lines and columns. Neither holds text.

/// Index of a source in the sources of a build.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct SourceId(pub u32);

/// A range in the text of a source.
pub type SourceRange = (SourceId, Span);

/// A half-open byte range.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Default, serde::Serialize, serde::Deserialize)]
pub struct Span {
    /// First byte.
    pub start: u32,
    /// One past the last byte.
    pub end: u32,
}

impl Span {
    /// The range from `start` to `end`, in bytes.
    pub const fn new(start: u32, end: u32) -> Self {
        Self { start, end }
    }

    /// The range that the compiler writes as `start:length:file`.
    pub(super) fn of_src(src: &str) -> Option<Self> {
        let mut parts = src.split(':');
        let start: u32 = parts.next()?.parse().ok()?;
        let length: u32 = parts.next()?.parse().ok()?;
        Some(Self::new(start, start.checked_add(length)?))
    }

    /// Length in bytes.
    pub const fn len(self) -> u32 {
        self.end.saturating_sub(self.start)
    }

    /// Whether it holds no byte.
    pub const fn is_empty(self) -> bool {
        self.end <= self.start
    }

    /// Whether `inner` lies within it.
    pub const fn contains(self, inner: Span) -> bool {
        self.start <= inner.start && inner.end <= self.end
    }

    /// Whether both have a byte in common.
    pub const fn overlaps(self, other: Span) -> bool {
        self.start < other.end && other.start < self.end
    }

    /// The covered text. Empty if the span is out of bounds or splits a character.
    pub fn text(self, source: &str) -> &str {
        source.get(self.start as usize..self.end as usize).unwrap_or("")
    }
}

/// Byte offsets at which lines start.
#[derive(Debug, Clone, Default)]
pub struct LineIndex {
    starts: Vec<u32>,
}

impl LineIndex {
    /// Indexes a text whose lines end in `\n`, `\r\n` or `\r`, as for solc's scanner and in LSP.
    pub fn new(text: &str) -> Self {
        let ends = memchr::memchr2_iter(b'\n', b'\r', text.as_bytes()).filter(|at| !text[*at..].starts_with("\r\n"));
        Self { starts: std::iter::once(0).chain(ends.map(|at| at as u32 + 1)).collect() }
    }

    /// The lines of a text without their ends: [`str::lines`] for all three line ends.
    pub fn split(mut text: &str) -> impl Iterator<Item = &str> {
        std::iter::from_fn(move || {
            let (line, rest) = text.split_at(text.find(['\n', '\r']).unwrap_or(text.len()));
            let exists = !text.is_empty();
            text = rest.strip_prefix("\r\n").or(rest.get(1..)).unwrap_or_default();
            exists.then_some(line)
        })
    }

    /// The line (from 1) that holds this byte.
    pub fn line(&self, offset: u32) -> u32 {
        self.starts.partition_point(|start| *start <= offset).max(1) as u32
    }

    /// The start offset of a one-based line; `None` if there is no such line.
    pub fn start(&self, line: u32) -> Option<u32> {
        self.starts.get((line as usize).checked_sub(1)?).copied()
    }

    /// Line and column, both from 1, the column in Unicode scalars.
    pub fn position(&self, text: &str, offset: u32) -> (u32, u32) {
        let line = self.line(offset);
        let start = self.starts.get(line as usize - 1).copied().unwrap_or(0);
        let column = Span::new(start, offset.max(start)).text(text).chars().count() as u32 + 1;
        (line, column)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn columns_count_scalars_not_bytes() {
        let text = "a\n\u{1F600}é x\r\nend";
        let lines = LineIndex::new(text);
        let x = text.find('x').unwrap() as u32;
        assert_eq!(lines.position(text, x), (2, 4));
        assert_eq!(lines.position(text, text.find("end").unwrap() as u32), (3, 1));
        assert_eq!(lines.position(text, 0), (1, 1));
    }

    #[test]
    fn every_line_end_counts_once() {
        let text = "a\rb\r\nc\n\r\rd\r";
        assert_eq!(LineIndex::split(text).collect::<Vec<_>>(), ["a", "b", "c", "", "", "d"]);
        let lines = LineIndex::new(text);
        assert_eq!(['a', 'b', 'c', 'd'].map(|it| lines.line(text.find(it).unwrap() as u32)), [1, 2, 3, 6]);
    }

    #[test]
    fn an_offset_past_the_end_is_on_the_last_line() {
        let lines = LineIndex::new("a\nb");
        assert_eq!(lines.line(99), 2);
    }
}
