//! A [`DocumentNode`] is a value of a configuration document, with its line. TOML, YAML and JSON are all read into this
//! form. The values are not interpreted here.

use alloy_primitives::{Address, U256, aliases::U160};
use std::{io, path::Path};

use super::regular_file::read_bytes;

use toml::{
    Spanned,
    de::{DeTable, DeValue},
};

/// The largest configuration file that is read, in MiB.
const MAX_CONFIG_MIB: u64 = 4;

/// A value and its line.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DocumentNode {
    /// One-based; `None` in an editor's JSON.
    pub(crate) line: Option<usize>,
    pub(super) value: Value,
}

/// The kinds of value that settings are made of.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Value {
    Table(Vec<(String, DocumentNode)>),
    List(Vec<DocumentNode>),
    Text(String),
    Integer(i128),
    Boolean(bool),
    /// JSON's `null`, equivalent to a missing key.
    Nothing,
    /// A value of another kind, described in words.
    Other(&'static str),
}

impl DocumentNode {
    /// Reads TOML.
    ///
    /// # Errors
    /// The line of the first mistake, counted from 1, and the parser's message.
    pub(super) fn from_toml(text: &str) -> Result<Self, (usize, String)> {
        let breaks: &[usize] = &memchr::memchr_iter(b'\n', text.as_bytes()).collect::<Vec<_>>();
        match DeTable::parse(text) {
            Ok(table) => Ok(Self { line: Some(1), value: from_table(table.get_ref(), breaks) }),
            Err(error) => {
                let line = line_of(breaks, error.span().map_or(0, |span| span.start));
                Err((line, error.message().lines().collect::<Vec<_>>().join("; ")))
            }
        }
    }

    /// The items of a list; none for any other value.
    pub(crate) fn items(&self) -> &[Self] {
        match &self.value {
            Value::List(items) => items,
            _ => &[],
        }
    }

    /// Converts JSON. Numbers such as `2.0`, which some clients send for integers, count as integers.
    pub(super) fn from_json(json: &serde_json::Value) -> Self {
        use serde_json::Value as Json;
        let value = match json {
            Json::Null => Value::Nothing,
            Json::Bool(boolean) => Value::Boolean(*boolean),
            Json::Number(number) => whole(number).map_or(Value::Other("a decimal number"), Value::Integer),
            Json::String(text) => Value::Text(text.clone()),
            Json::Array(items) => Value::List(items.iter().map(Self::from_json).collect()),
            Json::Object(entries) => {
                Value::Table(entries.iter().map(|(key, value)| (key.clone(), Self::from_json(value))).collect())
            }
        };
        Self { line: None, value }
    }

    /// The value as JSON, without the entries that JSON cannot hold.
    pub(super) fn to_json(&self) -> serde_json::Value {
        match &self.value {
            Value::Table(entries) => entries
                .iter()
                .map(|(key, node)| (key.clone(), node.to_json()))
                .filter(|(_, it)| !it.is_null())
                .collect(),
            Value::List(items) => items.iter().map(Self::to_json).collect(),
            Value::Text(text) => text.as_str().into(),
            Value::Integer(integer) => i64::try_from(*integer).ok().into(),
            Value::Boolean(boolean) => (*boolean).into(),
            Value::Nothing | Value::Other(_) => serde_json::Value::Null,
        }
    }

    /// The entries of a table in order; none for any other value.
    pub(crate) fn entries(&self) -> &[(String, Self)] {
        match &self.value {
            Value::Table(entries) => entries,
            _ => &[],
        }
    }

    /// The value under `key`, if this is a table that has one.
    pub(crate) fn get(&self, key: &str) -> Option<&Self> {
        self.entries().iter().find(|(name, _)| name == key).map(|(_, node)| node)
    }

    /// A document that has only this value, at a dotted path.
    pub(super) fn nested(self, path: &str) -> Self {
        path.rsplit('.')
            .fold(self, |inner, name| Self { line: inner.line, value: Value::Table(vec![(name.to_owned(), inner)]) })
    }

    /// The value at a dotted path.
    pub(super) fn at(&self, path: &str) -> Option<&Self> {
        path.split('.').try_fold(self, Self::get)
    }

    /// An unsigned number, also as a string in decimal, hexadecimal or scientific notation.
    pub(super) fn uint(&self) -> Option<U256> {
        match self.text().map(str::trim) {
            Some(text) if text.starts_with(|c: char| c.is_ascii_digit()) => {
                text.parse().ok().or_else(|| scientific(text))
            }
            _ => U256::try_from(self.integer()?).ok(),
        }
    }

    /// As [`Self::uint`], if the number fits 64 bits.
    pub(super) fn u64(&self) -> Option<u64> {
        self.uint()?.try_into().ok()
    }

    /// An address, whose leading zeros may be missing: `0x10000`.
    pub(super) fn address(&self) -> Option<Address> {
        let short = || U160::checked_from_limbs_slice(self.uint()?.as_limbs()).map(Address::from);
        self.text().and_then(|text| text.parse().ok()).or_else(short)
    }

    /// The value as a string.
    pub(crate) fn text(&self) -> Option<&str> {
        match &self.value {
            Value::Text(text) => Some(text),
            _ => None,
        }
    }

    /// The value as an integer.
    pub(super) fn integer(&self) -> Option<i128> {
        match self.value {
            Value::Integer(integer) => Some(integer),
            _ => None,
        }
    }

    /// The value as a boolean.
    pub(super) fn boolean(&self) -> Option<bool> {
        match self.value {
            Value::Boolean(boolean) => Some(boolean),
            _ => None,
        }
    }

    /// The value as a list of strings.
    pub(super) fn texts(&self) -> Option<Vec<&str>> {
        match &self.value {
            Value::List(items) => items.iter().map(Self::text).collect(),
            _ => None,
        }
    }

    /// The value in words, for messages: `"always"`, `7`, `a list`.
    pub(super) fn describe(&self) -> String {
        match &self.value {
            Value::Table(_) => "a table".to_owned(),
            Value::List(_) => "a list".to_owned(),
            Value::Text(text) => format!("{:?}", bellwether_fork::fork::masked(text).as_ref().unwrap_or(text)),
            Value::Integer(integer) => integer.to_string(),
            Value::Boolean(boolean) => boolean.to_string(),
            Value::Nothing => "null".to_owned(),
            Value::Other(words) => (*words).to_owned(),
        }
    }
}

/// As [`read_unicode`], with the size limit of a configuration file.
pub(super) fn read(file: &Path) -> io::Result<String> {
    if std::fs::metadata(file)?.len() > MAX_CONFIG_MIB << 20 {
        return Err(io::Error::new(io::ErrorKind::FileTooLarge, format!("it is larger than {MAX_CONFIG_MIB} MiB")));
    }
    read_unicode(file)
}

/// Reads a regular file of at most [`MAX_MIB`](super::MAX_MIB), and decodes it with [`decode_unicode`].
///
/// # Errors
///
/// If it cannot be read or decoded.
pub fn read_unicode(file: &Path) -> io::Result<String> {
    // Callers that only look for a hint discard the error.
    decode_unicode(&read_bytes(file)?).inspect_err(|error| tracing::warn!("{}: {error}", file.display()))
}

/// Decodes UTF-8, or UTF-16 with a byte-order mark, which PowerShell's `>` writes. The mark is dropped, so offsets into the
/// text are not those of the bytes.
///
/// # Errors
///
/// If the bytes have another encoding, or are no text.
pub fn decode_unicode(bytes: &[u8]) -> io::Result<String> {
    let (text, _, is_malformed) = encoding_rs::UTF_8.decode(bytes);
    // UTF-32, and UTF-16 without a mark, decode to text with NULs.
    if is_malformed || text.contains('\0') {
        return Err(io::Error::new(io::ErrorKind::InvalidData, "it is not UTF-8 text (save it as UTF-8)"));
    }
    Ok(text.into_owned())
}

fn from_table(table: &DeTable<'_>, breaks: &[usize]) -> Value {
    let mut entries: Vec<_> = table
        .iter()
        .map(|(key, value)| {
            let line = line_of(breaks, key.span().start);
            (
                key.span().start,
                key.get_ref().to_string(),
                DocumentNode { line: Some(line), value: from_value(value, breaks) },
            )
        })
        .collect();
    // Report warnings in source order.
    entries.sort_by_key(|(offset, ..)| *offset);
    Value::Table(entries.into_iter().map(|(_, key, node)| (key, node)).collect())
}

fn from_value(value: &Spanned<DeValue<'_>>, breaks: &[usize]) -> Value {
    match value.get_ref() {
        DeValue::Table(table) => from_table(table, breaks),
        DeValue::Array(items) => Value::List(
            items
                .iter()
                .map(|item| DocumentNode {
                    line: Some(line_of(breaks, item.span().start)),
                    value: from_value(item, breaks),
                })
                .collect(),
        ),
        DeValue::String(string) => Value::Text(string.to_string()),
        DeValue::Integer(integer) => i128::from_str_radix(integer.as_str(), integer.radix())
            .map_or(Value::Other("a number too large"), Value::Integer),
        DeValue::Boolean(boolean) => Value::Boolean(*boolean),
        DeValue::Float(_) => Value::Other("a decimal number"),
        DeValue::Datetime(_) => Value::Other("a date"),
    }
}

fn whole(number: &serde_json::Number) -> Option<i128> {
    let integer = number.as_i64().map(i128::from).or_else(|| number.as_u64().map(i128::from));
    // Above 2^53 a float cannot represent every integer.
    integer.or_else(|| {
        number.as_f64().filter(|f| f.fract() == 0.0 && f.abs() <= 9_007_199_254_740_992.0).map(|f| f as i128)
    })
}

/// The line of an offset, given the offsets of all line breaks.
fn line_of(breaks: &[usize], offset: usize) -> usize {
    1 + breaks.partition_point(|at| *at < offset)
}

/// A whole number such as `1e18` or `1.5e+18`.
fn scientific(text: &str) -> Option<U256> {
    let (mantissa, exponent) = text.split_once(['e', 'E']).unwrap_or((text, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let fraction = fraction.trim_end_matches('0');
    let zeros = exponent.parse::<usize>().ok()?.checked_sub(fraction.len())?;
    let digits = U256::from_str_radix(&format!("{whole}{fraction}"), 10).ok()?;
    digits.checked_mul(U256::from(10).checked_pow(U256::from(zeros))?)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn utf8_and_marked_utf16_are_decoded_and_other_encodings_are_refused() {
        for bytes in
            [&b"\xc3\xa9\r\n"[..], b"\xef\xbb\xbf\xc3\xa9\r\n", b"\xff\xfe\xe9\0\r\0\n\0", b"\xfe\xff\0\xe9\0\r\0\n"]
        {
            assert_eq!(decode_unicode(bytes).unwrap(), "é\r\n", "{bytes:?}");
        }
        for bytes in [&b"caf\xe9"[..], b"a\0b\0", b"\xff\xfea", b"\xff\xfe\0\0a\0\0\0"] {
            assert_eq!(decode_unicode(bytes).unwrap_err().to_string(), "it is not UTF-8 text (save it as UTF-8)");
        }
    }

    #[test]
    fn values_have_line_numbers() {
        let node = DocumentNode::from_toml("a = 1\n\n[t]\nb = [\n  'x',\n  'y',\n]\n").unwrap();
        assert_eq!(node.get("a").unwrap().line, Some(1));
        let list = node.get("t").and_then(|t| t.get("b")).unwrap();
        assert_eq!(list.line, Some(4));
        assert_eq!(list.texts(), Some(vec!["x", "y"]));
        let Value::List(items) = &list.value else { panic!("{list:?}") };
        assert_eq!(items[1].line, Some(6));
    }

    #[test]
    fn entries_keep_the_order_of_the_file() {
        let node = DocumentNode::from_toml("z = 1\na = 2\n[m]\n").unwrap();
        assert_eq!(node.entries().iter().map(|(key, _)| key.as_str()).collect::<Vec<_>>(), ["z", "a", "m"]);
    }

    #[test]
    fn integers_are_read_in_every_base_and_sign() {
        for (text, number) in [("0x10", 16), ("1_000", 1000), ("-3", -3), ("0b11", 3)] {
            let node = DocumentNode::from_toml(&format!("n = {text}")).unwrap();
            assert_eq!(node.get("n").unwrap().integer(), Some(number), "{text}");
        }
        assert_eq!(DocumentNode::from_json(&json!(2.0)).integer(), Some(2));
        assert_eq!(DocumentNode::from_json(&json!(2.5)).integer(), None);
        assert_eq!(DocumentNode::from_json(&json!(u64::MAX)).integer(), Some(i128::from(u64::MAX)));
    }

    #[test]
    fn a_syntax_error_has_its_line() {
        let (line, message) = DocumentNode::from_toml("a = 1\n[t\nb = 2\n").unwrap_err();
        assert_eq!(line, 2);
        assert!(!message.is_empty() && !message.contains('\n'), "{message}");
    }
}
