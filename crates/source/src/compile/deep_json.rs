//! Reads solc's output. Its syntax trees nest once for each `else if` or operator, and so can exceed the 128 levels that
//! `serde_json` accepts.

use serde::de::{DeserializeOwned, Error as _};
use serde_json::{Deserializer, Error, Map, Value};

/// The maximum nesting depth.
const MAX_DEPTH: usize = 2048;
/// The stack size for parsing, walking and dropping a tree of maximum depth. Only used pages take memory.
const STACK_BYTES: usize = 64 << 20;

/// Runs `work` with enough stack for the values that [`parse`] returns.
pub(super) fn with_stack<T>(work: impl FnOnce() -> T) -> T {
    stacker::grow(STACK_BYTES, work)
}

/// # Errors
/// A data error if the text nests too deeply, and a syntax error if it is not JSON.
pub(super) fn parse(text: &[u8]) -> Result<Value, Error> {
    serde_json::from_slice(text).or_else(|_| {
        // This checks the syntax at any depth.
        serde_json::from_slice::<serde::de::IgnoredAny>(text)?;
        Reader(text).value(0)
    })
}

/// The unread remainder of a valid JSON text.
struct Reader<'a>(&'a [u8]);

impl Reader<'_> {
    fn value(&mut self, depth: usize) -> Result<Value, Error> {
        if depth > MAX_DEPTH {
            return Err(Error::custom(format!(
                "the syntax tree is more than {MAX_DEPTH} levels deep; split the longest expression or `else if` chain"
            )));
        }
        let value = if self.eat(b'{') {
            let mut entries = Map::new();
            while !self.eat(b'}') {
                let key = self.scalar()?;
                self.eat(b':');
                entries.insert(key, self.value(depth + 1)?);
            }
            Value::Object(entries)
        } else if self.eat(b'[') {
            std::iter::from_fn(|| (!self.eat(b']')).then(|| self.value(depth + 1))).collect::<Result<_, _>>()?
        } else {
            self.scalar()?
        };
        self.eat(b',');
        Ok(value)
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

    #[test]
    fn deep_values_round_trip_up_to_the_limit() {
        let nested = |depth| format!("{}true{}", r#"{"a\"":[-1,"]",{},"#.repeat(depth), r#"],"b":null}"#.repeat(depth));
        with_stack(|| {
            assert_eq!(parse(nested(1000).replace(',', " , ").as_bytes()).unwrap().to_string(), nested(1000));
            assert!(parse(nested(100_000).as_bytes()).unwrap_err().is_data());
            assert!(parse(&nested(1000).as_bytes()[1..]).unwrap_err().is_syntax());
        });
    }
}
