//! Computes storage layouts from the AST for solc before 0.5.13, in the format that later releases emit. Variables are
//! laid out from the most basic contract to the most derived, and packed into a slot while they fit.

use super::tree::{Syntax, SyntaxTree, Tree, Variable};
use semver::Version;
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, HashMap};

/// The first release that emits `storageLayout`.
const EMITTED_SINCE: Version = Version::new(0, 5, 13);
/// Bytes of a slot.
const SLOT: u128 = 32;
/// The maximum nesting of types. A heuristic.
const MAX_DEPTH: usize = 64;

/// Whether this release emits storage layouts.
pub fn is_emitted_by(solc: &Version) -> bool {
    (solc.major, solc.minor, solc.patch) >= (EMITTED_SINCE.major, EMITTED_SINCE.minor, EMITTED_SINCE.patch)
}

/// Adds `storageLayout` to each contract in solc's output, which must have the ASTs of all sources. A contract with an
/// unsupported type gets none.
pub fn add(output: &mut Value) {
    let layouts = {
        let trees = Vec::from_iter(sources(output));
        let definitions = Definitions::of(trees.iter().map(|(_, tree)| Tree::new(tree)));
        let mut layouts = Vec::new();
        for (file, source) in &trees {
            for contract in Tree::new(source).definitions() {
                let layout = definitions.layout(contract);
                layouts.extend(layout.map(|layout| ((*file).clone(), contract.name().to_owned(), layout)));
            }
        }
        layouts
    };
    for (file, name, layout) in layouts {
        let contract = output.get_mut("contracts").and_then(|contracts| contracts.get_mut(file)?.get_mut(name));
        if let Some(Value::Object(contract)) = contract {
            contract.insert("storageLayout".to_owned(), layout);
        }
    }
}

/// The definitions of all sources, by AST id.
struct Definitions<'a> {
    by_id: HashMap<i64, Tree<'a>>,
}

/// The types that variables of a contract have, by their identifiers.
type Types = BTreeMap<String, Value>;

/// A type's identifier and size in bytes.
struct Measured {
    identifier: String,
    bytes: u128,
    /// Whether a value of this type can share a slot with other values.
    is_packed: bool,
}

impl<'a> Definitions<'a> {
    fn of(sources: impl Iterator<Item = Tree<'a>>) -> Self {
        let all = sources.flat_map(Tree::definitions).flat_map(|node| node.definitions().chain([node]));
        Self { by_id: all.filter_map(|node| Some((node.id()?, node))).collect() }
    }

    fn layout(&self, contract: Tree<'a>) -> Option<Value> {
        let mut types = Types::new();
        let Syntax::Contract(contract) = contract.syntax() else { return None };
        let mut variables = Vec::new();
        for base in contract.linearized().rev() {
            let members = self.by_id.get(&base)?.definitions();
            variables.extend(members.filter(|member| member.as_variable().is_some_and(Variable::has_slot)));
        }
        let (storage, _) = self.place(variables.into_iter(), &mut types, 0)?;
        Some(json!({ "storage": storage, "types": types.into_iter().collect::<Map<_, _>>() }))
    }

    /// Lays out variables in order. Returns their entries in solc's format, and the number of slots.
    fn place(
        &self,
        variables: impl Iterator<Item = Tree<'a>>,
        types: &mut Types,
        depth: usize,
    ) -> Option<(Vec<Value>, u128)> {
        let (mut placed, mut next) = (Vec::new(), 0_u128);
        for variable in variables {
            let Measured { identifier, bytes, is_packed } = self.sized(variable.type_name(), types, depth)?;
            let fits = is_packed && next % SLOT + bytes <= SLOT;
            let begin = if fits { next } else { next.checked_next_multiple_of(SLOT)? };
            next = begin.checked_add(bytes)?;
            placed.push(json!({
                "astId": variable.id(),
                "contract": "",
                "label": variable.name(),
                "offset": (begin % SLOT) as u64,
                "slot": (begin / SLOT).to_string(),
                "type": identifier,
            }));
        }
        Some((placed, next.div_ceil(SLOT)))
    }

    /// Measures a type, and adds it and its component types to `types`.
    fn sized(&self, name: Tree<'a>, types: &mut Types, depth: usize) -> Option<Measured> {
        if depth > MAX_DEPTH {
            return None;
        }
        let label = name.ty();
        let label =
            [" storage ref", " storage pointer"].iter().find_map(|end| label.strip_suffix(end)).unwrap_or(label);
        let identifier = plain(name.type_identifier());
        let inside = |name: Tree<'a>, types: &mut Types| self.sized(name, types, depth + 1);
        let mut entry = json!({ "label": label });
        let (bytes, is_packed) = match name.syntax() {
            Syntax::ElementaryType if matches!(label, "string" | "bytes") => {
                entry["encoding"] = json!("bytes");
                (SLOT, false)
            }
            Syntax::ElementaryType => (value_bytes(label)?.into(), true),
            Syntax::FunctionType { is_external } => (if is_external { 24 } else { 8 }, true),
            Syntax::MappingType { key, value } => {
                let key = inside(key, types)?;
                let value = inside(value, types)?;
                entry["encoding"] = json!("mapping");
                entry["key"] = json!(key.identifier);
                entry["value"] = json!(value.identifier);
                (SLOT, false)
            }
            Syntax::ArrayType { element } => {
                let base = inside(element, types)?;
                entry["base"] = json!(base.identifier);
                let length = label.strip_suffix(']')?.rsplit_once('[')?.1;
                if length.is_empty() {
                    entry["encoding"] = json!("dynamic_array");
                    (SLOT, false)
                } else {
                    let length: u128 = length.parse().ok()?;
                    let slots = match base.is_packed {
                        true => length.div_ceil(SLOT / base.bytes),
                        false => length.checked_mul(base.bytes / SLOT)?,
                    };
                    (slots.checked_mul(SLOT)?, false)
                }
            }
            Syntax::UserType => {
                match self.by_id.get(&name.referenced()?)?.syntax() {
                    Syntax::Contract(_) => (20, true),
                    Syntax::Enum { members } => (if members.count() > 256 { 2 } else { 1 }, true),
                    Syntax::Struct { members } => {
                        if let Some(known) = types.get(&identifier) {
                            // A struct can contain itself only through a mapping or dynamic array, where its size does
                            // not matter.
                            let bytes = known["numberOfBytes"].as_str().and_then(|bytes| bytes.parse().ok());
                            return Some(Measured { identifier, bytes: bytes.unwrap_or(SLOT), is_packed: false });
                        }
                        types.insert(identifier.clone(), Value::Null);
                        let (members, slots) = self.place(members.iter(), types, depth + 1)?;
                        entry["members"] = json!(members);
                        (slots.checked_mul(SLOT)?, false)
                    }
                    _ => return None,
                }
            }
            _ => return None,
        };
        entry["numberOfBytes"] = json!(bytes.to_string());
        if entry.get("encoding").is_none() {
            entry["encoding"] = json!("inplace");
        }
        types.insert(identifier.clone(), entry);
        Some(Measured { identifier, bytes, is_packed })
    }
}

/// The length of an elementary type, in bytes; none for any other name.
pub fn value_bytes(name: &str) -> Option<u32> {
    let bits = |digits: &str| if digits.is_empty() { Some(256) } else { digits.parse::<u32>().ok() };
    match name {
        "bool" => Some(1),
        "address" | "address payable" => Some(20),
        _ => match name.strip_prefix("uint").or_else(|| name.strip_prefix("int")) {
            Some(digits) => bits(digits).filter(|bits| bits % 8 == 0 && (8..=256).contains(bits)).map(|bits| bits / 8),
            None => name.strip_prefix("bytes")?.parse().ok().filter(|bytes| (1..=32).contains(bytes)),
        },
    }
}

/// Unescapes a type identifier: `t_mapping$_t_address_$_t_uint256_$` becomes `t_mapping(t_address,t_uint256)`. A
/// storage pointer gets the type that it points to.
fn plain(identifier: &str) -> String {
    let mut rest = identifier.strip_suffix("_ptr").unwrap_or(identifier);
    let mut plain = String::new();
    while let Some(letter) = rest.chars().next() {
        // A comma is followed by a type, and a closing parenthesis is not.
        let (length, written) = match rest {
            comma if comma.starts_with("_$_t_") => (3, ','),
            closed if closed.starts_with("_$") => (2, ')'),
            open if open.starts_with("$_") => (2, '('),
            _ => (letter.len_utf8(), letter),
        };
        plain.push(written);
        rest = &rest[length..];
    }
    plain
}

fn sources(output: &Value) -> impl Iterator<Item = (&String, SyntaxTree)> {
    output["sources"]
        .as_object()
        .into_iter()
        .flatten()
        .map(|(file, source)| (file, SyntaxTree::of_json(&source["ast"])))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn identifiers_are_written_as_in_layouts() {
        for (escaped, plain) in [
            ("t_uint256", "t_uint256"),
            ("t_mapping$_t_address_$_t_uint256_$", "t_mapping(t_address,t_uint256)"),
            ("t_struct$_Position_$12_storage_ptr", "t_struct(Position)12_storage"),
            ("t_array$_t_uint8_$3_storage_ptr", "t_array(t_uint8)3_storage"),
            (
                "t_mapping$_t_address_$_t_mapping$_t_bytes4_$_t_bool_$_$",
                "t_mapping(t_address,t_mapping(t_bytes4,t_bool))",
            ),
        ] {
            assert_eq!(super::plain(escaped), plain, "{escaped}");
        }
    }

    #[test]
    fn solc_emits_layouts_since_0_5_13() {
        for (release, expected) in [("0.4.26", false), ("0.5.12", false), ("0.5.13", true), ("0.8.37", true)] {
            assert_eq!(is_emitted_by(&Version::parse(release).unwrap()), expected, "{release}");
        }
    }
}
