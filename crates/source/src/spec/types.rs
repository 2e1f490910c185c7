//! The [`Type`] of an expression, read from solc's name for it.

use serde::{Deserialize, Serialize};

/// How a word is converted and printed.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Class {
    /// An unsigned integer or an enum.
    Unsigned,
    Signed,
    /// An address or a contract.
    Address,
    Bool,
    /// This many bytes, aligned to the left.
    Bytes(u8),
}

impl Class {
    /// The class of an elementary type.
    pub fn of(name: &str) -> Option<Self> {
        Type::read(&if matches!(name, "uint" | "int") { format!("{name}256") } else { name.to_owned() }).class()
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Type {
    /// A value type, which takes one word. A user-defined value type has no class.
    Value(String, Option<Class>),
    /// A struct, a string or `bytes`, and whether it is in storage.
    Reference(String, bool),
    /// An array: its element type, its length as written, and whether it is in storage.
    Array(Box<Self>, String, bool),
    Mapping(Box<[Self; 2]>),
    Tuple(Vec<Self>),
    /// Something that is not a value, such as a function or the name of a type.
    Other(String),
}

impl Type {
    /// Parses solc's type name. Number literals become 256-bit integers, and string literals become strings.
    pub(super) fn read(name: &str) -> Self {
        let name = name.strip_suffix(" slice").filter(|array| array.ends_with(" calldata")).unwrap_or(name);
        let locations = [" storage ref", " storage pointer", " storage", " memory", " calldata"];
        let bare = locations.iter().find_map(|location| name.strip_suffix(location)).unwrap_or(name);
        let is_stored = !name.ends_with(" memory") && !name.ends_with(" calldata");
        let inside = |prefix| bare.strip_prefix(prefix)?.strip_suffix(')');
        let value = |name: &str, class| Self::Value(name.to_owned(), Some(class));
        let bits = |prefix| bare.strip_prefix(prefix)?.parse::<u16>().ok();
        match bare.split_once(' ') {
            Some(("literal_string", _)) => return Self::Reference("string".to_owned(), false),
            Some(("int_const", number)) if number.starts_with('-') => return value("int256", Class::Signed),
            Some(("int_const", _)) => return value("uint256", Class::Unsigned),
            _ => {}
        }
        if let Some((element, length)) = bare.strip_suffix(']').and_then(|it| it.rsplit_once('[')) {
            return Self::Array(Self::read(element).into(), length.to_owned(), is_stored);
        }
        if let Some((key, value)) = inside("mapping(").and_then(|it| it.split_once(" => ")) {
            return Self::Mapping([Self::read(key).copied(), Self::read(value)].into());
        }
        if let Some(components) = inside("tuple(") {
            return Self::Tuple(components.split(',').filter(|it| !it.is_empty()).map(Self::read).collect());
        }
        match bare.split_once(' ').unwrap_or((bare, "")) {
            ("struct", name) => Self::Reference(name.to_owned(), is_stored),
            ("string" | "bytes", "") => Self::Reference(bare.to_owned(), is_stored),
            ("enum", name) => value(name, Class::Unsigned),
            ("contract", name) => value(name, Class::Address),
            ("address", _) => value("address", Class::Address),
            ("bool", _) => value(bare, Class::Bool),
            _ if bits("uint").is_some() => value(bare, Class::Unsigned),
            _ if bits("int").is_some() => value(bare, Class::Signed),
            _ if bare.contains([' ', '(']) || matches!(bare, "msg" | "block" | "tx" | "abi") => {
                Self::Other(bare.to_owned())
            }
            _ => Self::Value(
                bare.to_owned(),
                bits("bytes").filter(|bit| *bit <= 32).map(|length| Class::Bytes(length as u8)),
            ),
        }
    }

    /// The type of a copy in memory.
    pub(super) fn copied(self) -> Self {
        match self {
            Self::Reference(name, _) => Self::Reference(name, false),
            Self::Array(element, length, _) => Self::Array(element.copied().into(), length, false),
            Self::Tuple(components) => Self::Tuple(components.into_iter().map(Self::copied).collect()),
            other => other,
        }
    }

    /// The Solidity type name, without a data location.
    pub(super) fn name(&self) -> String {
        match self {
            Self::Value(name, _) | Self::Reference(name, _) | Self::Other(name) => name.clone(),
            Self::Array(element, length, _) => format!("{}[{length}]", element.name()),
            Self::Mapping(parts) => format!("mapping({} => {})", parts[0].name(), parts[1].name()),
            Self::Tuple(components) => Vec::from_iter(components.iter().map(Self::name)).join(", "),
        }
    }

    /// The data location of a variable of this type, with a space before it.
    pub(super) fn location(&self, solc: &semver::Version) -> &'static str {
        match self {
            Self::Mapping(_) if solc.minor < 5 => "",
            Self::Mapping(_) | Self::Reference(_, true) | Self::Array(_, _, true) => " storage",
            Self::Reference(..) | Self::Array(..) => " memory",
            Self::Value(..) | Self::Tuple(_) | Self::Other(_) => "",
        }
    }

    /// Whether an integer type is signed, and its bits.
    pub(super) fn integer(&self) -> Option<(bool, u16)> {
        let Self::Value(name, Some(class)) = self else { return None };
        Some((*class == Class::Signed, name.trim_start_matches('u').strip_prefix("int")?.parse().ok()?))
    }

    pub(super) fn class(&self) -> Option<Class> {
        if let Self::Value(_, class) = self { *class } else { None }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn solc_type_names_become_declarations() {
        for (name, declared, class) in [
            ("int_const -1", "int256", Some(Class::Signed)),
            ("contract IERC20", "IERC20", Some(Class::Address)),
            ("bytes4", "bytes4", Some(Class::Bytes(4))),
            ("Price", "Price", None),
            ("bytes calldata slice", "bytes memory", None),
            ("literal_string \"a[1]\"", "string memory", None),
            ("struct A.S calldata[2] calldata[] calldata", "A.S[2][] memory", None),
            (
                "mapping(string memory => struct A.S storage ref[] storage ref)",
                "mapping(string => A.S[]) storage",
                None,
            ),
        ] {
            let ty = Type::read(name);
            assert_eq!(
                (ty.name() + ty.location(&semver::Version::new(0, 8, 0)), ty.class()),
                (declared.to_owned(), class)
            );
        }
    }
}
