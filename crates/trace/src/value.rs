//! A [`Value`] is a copy of a variable's content. Long arrays and strings are cut off.

use alloy_primitives::{Address, I256, U256, hex};
use bellwether_world::input::{brief::short, print::Names};

/// The most items or members that a brief text shows.
const BRIEF_ITEMS: usize = 4;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Value {
    Unsigned(U256),
    Signed(I256),
    Bool(bool),
    Address(Address),
    FixedBytes(Vec<u8>),
    /// A member of an enum, with its number.
    Member(String, usize),
    /// The first bytes of a `bytes` or a `string`.
    Bytes {
        start: Vec<u8>,
        length: U256,
        is_text: bool,
    },
    /// The first items of an array.
    Array {
        items: Vec<Value>,
        length: U256,
    },
    Struct(Vec<(String, Value)>),
    Mapping,
    Unknown,
}

impl Value {
    /// The value with all its digits.
    pub fn exact(&self, names: Names<'_>) -> String {
        self.text(names, false)
    }

    /// The value with long numbers and lists abbreviated.
    pub fn brief(&self, names: Names<'_>) -> String {
        self.text(names, true)
    }

    fn text(&self, names: Names<'_>, is_brief: bool) -> String {
        let number = |digits: String| if is_brief { short(&digits) } else { digits };
        let most = if is_brief { BRIEF_ITEMS } else { usize::MAX };
        match self {
            Self::Unsigned(value) => number(value.to_string()),
            Self::Signed(value) => number(value.to_string()),
            Self::Bool(value) => value.to_string(),
            Self::Address(address) if address.is_zero() => "address(0)".to_owned(),
            Self::Address(address) => names(*address).unwrap_or_else(|| number(address.to_string())),
            Self::FixedBytes(bytes) => number(hex::encode_prefixed(bytes)),
            Self::Member(name, _) => name.clone(),
            Self::Bytes { start, length, is_text } => {
                let text = match std::str::from_utf8(start) {
                    Ok(text) if *is_text => format!("{text:?}"),
                    _ => number(hex::encode_prefixed(start)),
                };
                if U256::from(start.len()) < *length { format!("{text}… {length} bytes") } else { text }
            }
            Self::Array { items, length } => {
                let mut shown = Vec::from_iter(items.iter().take(most).map(|item| item.text(names, is_brief)));
                if U256::from(shown.len()) < *length {
                    shown.push(format!("… {length} items"));
                }
                format!("[{}]", shown.join(", "))
            }
            Self::Struct(members) => {
                let member = |(name, value): &(String, Self)| format!("{name}: {}", value.text(names, is_brief));
                let mut shown = Vec::from_iter(members.iter().take(most).map(member));
                if shown.len() < members.len() {
                    shown.push("…".to_owned());
                }
                format!("{{{}}}", shown.join(", "))
            }
            Self::Mapping => "mapping".to_owned(),
            Self::Unknown => "unknown".to_owned(),
        }
    }

    /// The memory that it takes, roughly.
    pub(crate) fn bytes(&self) -> usize {
        let parts = match self {
            Self::Bytes { start, .. } => start.len(),
            Self::Array { items, .. } => items.iter().map(Self::bytes).sum(),
            Self::Struct(members) => members.iter().map(|(name, value)| name.len() + value.bytes()).sum(),
            _ => 0,
        };
        size_of::<Self>() + parts
    }
}
