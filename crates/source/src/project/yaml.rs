//! Reads YAML and JSON files into [`DocumentNode`]s, with limits on nesting and on the expansion of aliases.

use super::document::{DocumentNode, Value};
use granit_parser::{Event, Parser, ScalarStyle, StrInput};
use std::collections::BTreeMap;

/// The deepest nesting of lists and tables.
const MAX_DEPTH: usize = 64;
/// The maximum size of a document in memory, with its aliases expanded.
const MAX_BYTES: usize = 32 << 20;

/// A line, counted from 1, and a message.
type Mistake = (usize, String);

impl DocumentNode {
    /// Reads the first document of a YAML text. `yes`, `no`, `on` and `off` are booleans, as they are for Echidna.
    pub(crate) fn from_yaml(text: &str) -> Result<Self, Mistake> {
        let mut reader = Reader { parser: Parser::new_from_str(text), anchors: BTreeMap::new(), bytes: 0 };
        Ok(reader.node(0)?.unwrap_or(Self { line: None, value: Value::Nothing }))
    }

    /// Reads a JSON text, and keeps its line numbers and its large integers.
    pub(super) fn from_json_text(text: &str) -> Result<Self, Mistake> {
        // YAML accepts more than JSON does.
        serde_json::from_str::<serde_json::Value>(text).map_err(|error| (error.line(), error.to_string()))?;
        Self::from_yaml(text)
    }
}

struct Reader<'a> {
    parser: Parser<'a, StrInput<'a>>,
    /// Anchored values with their sizes.
    anchors: BTreeMap<usize, (DocumentNode, usize)>,
    bytes: usize,
}

impl Reader<'_> {
    /// The next value, or `None` at the end of the enclosing list or table.
    fn node(&mut self, depth: usize) -> Result<Option<DocumentNode>, Mistake> {
        let Some(next) = self.parser.next() else { return Ok(None) };
        let (event, span) = next.map_err(|error| (error.marker().line(), error.info()))?;
        let (line, before) = (span.start.line(), self.bytes);
        let too_deep = || (line, format!("it is nested more than {MAX_DEPTH} levels deep"));
        if depth > MAX_DEPTH {
            return Err(too_deep());
        }
        if self.bytes > MAX_BYTES {
            return Err((line, format!("it expands to more than {} MiB", MAX_BYTES >> 20)));
        }
        self.bytes += size_of::<DocumentNode>();
        let (value, anchor) = match event {
            Event::StreamStart { .. } | Event::DocumentStart { .. } => return self.node(depth),
            Event::Scalar { value: text, style, anchor_id: anchor, .. } => {
                self.bytes += text.len();
                let is_plain = matches!(style, ScalarStyle::Plain { .. });
                (if is_plain { scalar(&text) } else { Value::Text(text.into_owned()) }, anchor)
            }
            Event::SequenceStart { anchor_id: anchor, .. } => (Value::List(self.children(depth)?), anchor),
            Event::MappingStart { anchor_id: anchor, .. } => (table(self.children(depth)?), anchor),
            Event::Alias { anchor_id: anchor, .. } => {
                let (node, bytes) =
                    self.anchors.get(&anchor).ok_or_else(|| (line, "an alias refers to itself".to_owned()))?;
                if depth + height(node) > MAX_DEPTH {
                    return Err(too_deep());
                }
                self.bytes += bytes;
                (node.value.clone(), 0)
            }
            _ => return Ok(None),
        };
        let node = DocumentNode { line: Some(line), value };
        if anchor != 0 {
            let bytes = self.bytes - before;
            self.anchors.insert(anchor, (node.clone(), bytes));
            self.bytes += bytes;
        }
        Ok(Some(node))
    }

    fn children(&mut self, depth: usize) -> Result<Vec<DocumentNode>, Mistake> {
        std::iter::from_fn(|| self.node(depth + 1).transpose()).collect()
    }
}

fn height(node: &DocumentNode) -> usize {
    let children = node.items().iter().chain(node.entries().iter().map(|(_, child)| child));
    children.map(|child| 1 + height(child)).max().unwrap_or(0)
}

/// A table of alternating keys and values. Entries that `<<` merges in come last, so that the table's own win.
fn table(children: Vec<DocumentNode>) -> Value {
    let (mut entries, mut merged, mut children) = (Vec::new(), Vec::new(), children.into_iter());
    while let (Some(key), Some(node)) = (children.next(), children.next()) {
        match key.text() {
            Some("<<") => merged.extend(node.items().iter().chain([&node]).flat_map(DocumentNode::entries).cloned()),
            name => entries
                .push((name.map_or_else(|| key.describe(), str::to_owned), DocumentNode { line: key.line, ..node })),
        }
    }
    entries.append(&mut merged);
    Value::Table(entries)
}

/// An unquoted scalar. Integers beyond 127 bits stay text, which [`DocumentNode::uint`] reads.
fn scalar(text: &str) -> Value {
    match text.to_ascii_lowercase().as_str() {
        "" | "~" | "null" => Value::Nothing,
        "true" | "yes" | "on" => Value::Boolean(true),
        "false" | "no" | "off" => Value::Boolean(false),
        lower => {
            let integer = lower.strip_prefix("0x").map_or_else(|| lower.parse(), |hex| i128::from_str_radix(hex, 16));
            integer.map_or_else(|_| Value::Text(text.to_owned()), Value::Integer)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_within_brackets_may_start_in_any_column() {
        let node = DocumentNode::from_yaml("a: [ # [\n\"f(uint[\",\n  \"g()\"\n]\nb:\n  c: {\nd: 1\n}\ne: 2").unwrap();
        assert_eq!(node.get("a").unwrap().items().len(), 2);
        assert_eq!(node.at("b.c.d").unwrap().u64(), Some(1));
        assert_eq!(node.get("e").unwrap().line, Some(9));
        assert!(DocumentNode::from_yaml("a: [\n1,\nb: 2").is_err());
    }

    #[test]
    fn json_keeps_its_lines_with_tabs_and_surrogate_escapes() {
        let node =
            DocumentNode::from_json_text("\t{\r\n\t\"a\":\t1,\r\n\t\"b\":[\r\n\t\t\"\\ud83c\\udf3e\\/\"\r\n\t]\r\n}")
                .unwrap();
        assert_eq!(node.get("a").unwrap().u64(), Some(1));
        assert_eq!(node.get("b").unwrap().texts(), Some(vec!["🌾/"]));
        assert_eq!(node.get("b").unwrap().line, Some(3));
        assert_eq!(DocumentNode::from_json_text("{\n\"a\": 1,\n}").unwrap_err().0, 3);
    }

    #[test]
    fn aliases_are_expanded_within_a_budget() {
        let node = DocumentNode::from_yaml("a: &a { b: no, c: 1.5e3 }\n<<: *a").unwrap();
        assert_eq!((node.get("b").unwrap().boolean(), node.get("c").unwrap().u64()), (Some(false), Some(1500)));
        let doubling: String = (0..40).map(|n| format!("- &a{} [*a{n}, *a{n}]\n", n + 1)).collect();
        assert_eq!(
            DocumentNode::from_yaml(&format!("- &a0 x\n{doubling}")).unwrap_err().1,
            "it expands to more than 32 MiB"
        );
    }
}
