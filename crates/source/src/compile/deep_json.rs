//! Reads solc's output. Its syntax trees nest once for each `else if` or operator, and so can exceed the 128 levels that
//! `serde_json` accepts. As a [`Value`], a tree takes ten times the memory of its text, so each stays text until [`tree`] reads it.

use serde::de::{DeserializeOwned, Error as _, IgnoredAny};
use serde_json::{Deserializer, Error, Map, Value};
use std::borrow::Cow;

/// The maximum nesting depth.
const MAX_DEPTH: usize = 2048;
/// The stack size for parsing, walking and dropping a tree of maximum depth. Only used pages take memory.
const STACK_BYTES: usize = 64 << 20;

/// Runs `work` with enough stack for the values that [`parse`] returns.
pub(super) fn with_stack<T>(work: impl FnOnce() -> T) -> T {
    stacker::grow(STACK_BYTES, work)
}

/// Parses an output, in which the `ast` of each source becomes a string.
///
/// # Errors
/// A data error if the text nests too deeply, and a syntax error if it is not JSON.
pub(super) fn parse(text: &[u8]) -> Result<Value, Error> {
    // This checks the syntax at any depth.
    serde_json::from_slice::<IgnoredAny>(text)?;
    Reader(text).value(Place::Elsewhere, 0)
}

/// The syntax tree in an entry of an output's `sources`.
pub(super) fn tree(source: &Value) -> Cow<'_, Value> {
    let Value::String(text) = &source["ast"] else { return Cow::Borrowed(&source["ast"]) };
    let parsed = serde_json::from_str(text).or_else(|_| parse(text.as_bytes()));
    Cow::Owned(parsed.unwrap_or_default())
}

/// Replaces the text of each tree in an output by its value.
pub(super) fn parse_trees(output: &mut Value) {
    let Some(sources) = output.get_mut("sources").and_then(Value::as_object_mut) else { return };
    for source in sources.values_mut().filter(|source| source["ast"].is_string()) {
        source["ast"] = tree(source).into_owned();
    }
}

/// Where a value stands in solc's output.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Place {
    Sources,
    Source,
    Tree,
    Elsewhere,
}

impl Place {
    fn of_member(self, key: &str) -> Self {
        match (self, key) {
            (Self::Sources, _) => Self::Source,
            (Self::Source, "ast") => Self::Tree,
            (Self::Elsewhere, "sources") => Self::Sources,
            _ => Self::Elsewhere,
        }
    }
}

fn check_depth(depth: usize) -> Result<(), Error> {
    if depth > MAX_DEPTH {
        return Err(Error::custom(format!(
            "the syntax tree is more than {MAX_DEPTH} levels deep; split the longest expression or `else if` chain"
        )));
    }
    Ok(())
}

/// The unread remainder of a valid JSON text.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn value(&mut self, place: Place, depth: usize) -> Result<Value, Error> {
        check_depth(depth)?;
        let value = if place == Place::Tree && self.0.trim_ascii_start().starts_with(b"{") {
            Value::String(self.object_text(depth)?)
        } else if self.eat(b'{') {
            let mut entries = Map::new();
            while !self.eat(b'}') {
                let key: String = self.scalar()?;
                self.eat(b':');
                let member = self.value(place.of_member(&key), depth + 1)?;
                entries.insert(key, member);
            }
            Value::Object(entries)
        } else if self.eat(b'[') {
            let mut elements = Vec::new();
            while !self.eat(b']') {
                elements.push(self.value(Place::Elsewhere, depth + 1)?);
            }
            Value::Array(elements)
        } else {
            self.scalar()?
        };
        self.eat(b',');
        Ok(value)
    }

    /// The text of the object that comes next, at this depth.
    fn object_text(&mut self, depth: usize) -> Result<String, Error> {
        let text = self.0.trim_ascii_start();
        let mut open = 0;
        let mut is_in_string = false;
        let mut end = 0;
        while let Some(&byte) = text.get(end) {
            end += 1;
            match byte {
                b'\\' => end += 1,
                b'"' => is_in_string = !is_in_string,
                b'{' | b'[' if !is_in_string => {
                    open += 1;
                    check_depth(depth + open)?;
                }
                b'}' | b']' if !is_in_string && open == 1 => break,
                b'}' | b']' if !is_in_string => open -= 1,
                _ => {}
            }
        }
        self.0 = &text[end..];
        Ok(String::from_utf8_lossy(&text[..end]).into_owned())
    }

    fn scalar<T: DeserializeOwned>(&mut self) -> Result<T, Error> {
        let mut values = Deserializer::from_slice(self.0).into_iter();
        let value = values.next().unwrap_or_else(|| Err(Error::custom("the output ends early")));
        self.0 = &self.0[values.byte_offset()..];
        value
    }

    fn eat(&mut self, byte: u8) -> bool {
        self.0.trim_ascii_start().strip_prefix(&[byte]).map(|rest| self.0 = rest).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_the_trees_of_sources_stay_text() {
        let ast = json!({ "nodes": [{ "value": "\\\"}]é\\" }, []] });
        let whole =
            json!({ "sources": { "sources": { "ast": ast, "id": 0 } }, "contracts": { "A.sol": { "ast": {} } } });
        let mut output = parse(format!("{whole:#}").as_bytes()).unwrap();
        assert!(output["sources"]["sources"]["ast"].is_string());
        assert_eq!(*tree(&output["sources"]["sources"]), ast);
        assert_eq!(parse(output.to_string().as_bytes()).unwrap(), output, "a stored output is read again");
        parse_trees(&mut output);
        assert_eq!(output, whole);
    }

    #[test]
    fn deep_values_round_trip_up_to_the_limit() {
        let nested = |depth| format!("{}true{}", r#"{"a\"":[-1,"]",{},"#.repeat(depth), r#"],"b":null}"#.repeat(depth));
        with_stack(|| {
            assert_eq!(parse(nested(1000).replace(',', " , ").as_bytes()).unwrap().to_string(), nested(1000));
            assert!(parse(nested(100_000).as_bytes()).unwrap_err().is_data());
            let with_tree = |depth| format!(r#"{{"sources":{{"A.sol":{{"ast":{}}}}}}}"#, nested(depth));
            let output = parse(with_tree(1000).as_bytes()).unwrap();
            assert_eq!(tree(&output["sources"]["A.sol"]).to_string(), nested(1000));
            assert!(parse(with_tree(100_000).as_bytes()).unwrap_err().is_data());
            assert!(parse(&nested(1000).as_bytes()[1..]).unwrap_err().is_syntax());
        });
    }
}
