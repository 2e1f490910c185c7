//! A [`SlotExpression`] is a constant expression for a storage slot: numbers, strings, hashes, arithmetic and named
//! constants. It is read from the Solidity or Yul AST, and before 0.6 from assembly text. The caller resolves names.

use super::tree::{Call, CallKind, Literal, Syntax, Tree};
use alloy_primitives::{U256, keccak256};
use serde::{Deserialize, Serialize};

/// The maximum nesting of an expression. A heuristic.
const MAX_DEPTH: usize = 16;
/// The maximum length of a hashed string, in bytes. A heuristic.
const MAX_BYTES: usize = 1024;

/// An expression that gives a slot.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum SlotExpression {
    /// A number.
    Word(U256),
    /// A string or bytes.
    Bytes(Vec<u8>),
    /// A constant, `POSITION` or `Storage.POSITION`, or a function without parameters that returns one: `position()`.
    Named(String),
    /// `keccak256(…)`
    Hash(Box<Self>),
    /// `abi.encode(…)`
    Encoded(Vec<Self>),
    /// `abi.encodePacked(…)` of words and strings.
    Packed(Vec<Self>),
    /// `~x`
    Not(Box<Self>),
    /// A binary operation.
    Operation(SlotOperator, Box<[Self; 2]>),
    /// An expression whose value is known only at run time.
    Unknown,
}

/// An operator of a [`SlotExpression`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[allow(missing_docs, reason = "their names say what they are")]
pub enum SlotOperator {
    Add,
    Subtract,
    Multiply,
    And,
    Or,
    Xor,
    ShiftLeft,
    ShiftRight,
}

/// The value of a [`SlotExpression`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SlotValue {
    /// A word.
    Word(U256),
    /// Bytes of any length.
    Bytes(Vec<u8>),
}

impl SlotValue {
    /// The value as a word. A string of up to 32 bytes is left-aligned.
    pub fn word(&self) -> Option<U256> {
        match self {
            Self::Word(word) => Some(*word),
            Self::Bytes(bytes) if bytes.len() <= 32 => {
                let mut word = [0; 32];
                word[..bytes.len()].copy_from_slice(bytes);
                Some(U256::from_be_bytes(word))
            }
            Self::Bytes(_) => None,
        }
    }
}

impl SlotExpression {
    /// Evaluates it, resolving constants with `named`. `None` if the value is known only at run time.
    pub fn value(&self, named: &mut dyn FnMut(&str) -> Option<SlotValue>) -> Option<SlotValue> {
        let mut word = |expression: &Self| expression.value(named)?.word();
        Some(match self {
            Self::Word(known) => SlotValue::Word(*known),
            Self::Bytes(bytes) => SlotValue::Bytes(bytes.clone()),
            Self::Named(name) => named(name)?,
            Self::Not(inner) => SlotValue::Word(!word(inner)?),
            Self::Operation(operator, sides) => SlotValue::Word(operator.apply(word(&sides[0])?, word(&sides[1])?)),
            Self::Hash(inner) => match inner.value(named)? {
                SlotValue::Bytes(bytes) if bytes.len() <= MAX_BYTES => {
                    SlotValue::Word(U256::from_be_bytes(keccak256(bytes).0))
                }
                _ => return None,
            },
            Self::Encoded(parts) => SlotValue::Bytes(encode(&values(parts, named)?)),
            Self::Packed(parts) => {
                let packed = values(parts, named)?.into_iter().flat_map(|value| match value {
                    SlotValue::Word(word) => word.to_be_bytes::<32>().to_vec(),
                    SlotValue::Bytes(bytes) => bytes,
                });
                SlotValue::Bytes(packed.collect())
            }
            Self::Unknown => return None,
        })
    }

    /// The names of the constants that the expression refers to.
    pub fn names(&self) -> Vec<&str> {
        match self {
            Self::Named(name) => vec![name],
            Self::Hash(inner) | Self::Not(inner) => inner.names(),
            Self::Encoded(parts) | Self::Packed(parts) => parts.iter().flat_map(Self::names).collect(),
            Self::Operation(_, sides) => sides.iter().flat_map(Self::names).collect(),
            Self::Word(_) | Self::Bytes(_) | Self::Unknown => Vec::new(),
        }
    }

    /// Reads a Solidity expression. `local` resolves local variables.
    pub fn of_solidity(node: Tree<'_>, local: &dyn Fn(&str) -> Option<Self>) -> Self {
        Self::read_solidity(node, local, 0).unwrap_or(Self::Unknown)
    }

    fn read_solidity(node: Tree<'_>, local: &dyn Fn(&str) -> Option<Self>, depth: usize) -> Option<Self> {
        let depth = depth + 1;
        if depth > MAX_DEPTH {
            return None;
        }
        let read = |node: Tree<'_>| Self::read_solidity(node, local, depth);
        match node.syntax() {
            Syntax::Literal(value) => literal(value),
            Syntax::Identifier(name) => Some(local(name).unwrap_or_else(|| Self::Named(name.to_owned()))),
            Syntax::Member { base, .. } if base.is_namespace() => Some(Self::Named(node.dotted_name())),
            Syntax::Tuple(parts) => read(parts.only()?),
            Syntax::Unary { operator: "~", operand } => Some(Self::Not(Box::new(read(operand)?))),
            Syntax::Binary { operator, left, right } => {
                Some(Self::Operation(SlotOperator::of_solidity(operator)?, Box::new([read(left)?, read(right)?])))
            }
            Syntax::Call(call) => Self::read_call(call, &read),
            _ => None,
        }
    }

    fn read_call(call: Call<'_>, read: &dyn Fn(Tree<'_>) -> Option<Self>) -> Option<Self> {
        let arguments = call.arguments;
        let only = || read(arguments.only()?);
        let all = || arguments.iter().map(read).collect::<Option<_>>();
        match call.callee.syntax() {
            _ if call.kind == CallKind::Conversion => converted(only()?, call.node.ty()),
            Syntax::Identifier("keccak256" | "sha3") => Some(Self::Hash(Box::new(only()?))),
            Syntax::Identifier("erc7201") => only().map(Self::namespace),
            Syntax::Member { name: "encode", .. } => all().map(Self::Encoded),
            Syntax::Member { name: "encodePacked", .. }
                if arguments.iter().all(|argument| is_word(argument.ty()) || is_text(argument.ty())) =>
            {
                all().map(Self::Packed)
            }
            Syntax::Member { name: "wrap" | "unwrap", .. } => only(),
            _ if arguments.count() > 0 => None,
            Syntax::Identifier(name) => Some(Self::Named(format!("{name}()"))),
            Syntax::Member { base, .. } if base.is_namespace() => {
                Some(Self::Named(format!("{}()", call.callee.dotted_name())))
            }
            _ => None,
        }
    }

    /// The formula of ERC-7201 for the name of a namespace.
    fn namespace(name: Self) -> Self {
        let word = |number: u64| Self::Word(U256::from(number));
        let operation = |operator, left, right| Self::Operation(operator, Box::new([left, right]));
        let inner = operation(SlotOperator::Subtract, Self::Hash(Box::new(name)), word(1));
        let outer = Self::Hash(Box::new(Self::Encoded(vec![inner])));
        operation(SlotOperator::And, outer, Self::Not(Box::new(word(0xff))))
    }

    /// Reads a Yul expression.
    pub(super) fn of_assembly(node: Tree<'_>, local: &dyn Fn(&str) -> Option<Self>) -> Self {
        Self::read_assembly(node, local, 0).unwrap_or(Self::Unknown)
    }

    fn read_assembly(node: Tree<'_>, local: &dyn Fn(&str) -> Option<Self>, depth: usize) -> Option<Self> {
        if depth > MAX_DEPTH {
            return None;
        }
        match node.syntax() {
            Syntax::YulLiteral(value) => literal(value),
            Syntax::YulIdentifier(name) => Some(local(name).unwrap_or_else(|| Self::Named(name.to_owned()))),
            Syntax::YulCall { name, arguments } => {
                let arguments = arguments.iter().map(|argument| Self::read_assembly(argument, local, depth + 1));
                Self::called(name, arguments.collect::<Option<_>>()?)
            }
            _ => None,
        }
    }

    /// A call of a Yul builtin.
    fn called(name: &str, arguments: Vec<Self>) -> Option<Self> {
        match (name, <[Self; 2]>::try_from(arguments)) {
            ("not", Err(inner)) => Some(Self::Not(Box::new(inner.into_iter().next()?))),
            ("shl", Ok([by, of])) => Some(Self::Operation(SlotOperator::ShiftLeft, Box::new([of, by]))),
            ("shr", Ok([by, of])) => Some(Self::Operation(SlotOperator::ShiftRight, Box::new([of, by]))),
            (_, Ok(sides)) => Some(Self::Operation(SlotOperator::of_assembly(name)?, Box::new(sides))),
            _ => None,
        }
    }

    /// Parses an expression from assembly text.
    pub(super) fn of_text(written: &str, local: &dyn Fn(&str) -> Option<Self>) -> Self {
        Self::read_text(written, local, 0).unwrap_or(Self::Unknown)
    }

    fn read_text(written: &str, local: &dyn Fn(&str) -> Option<Self>, depth: usize) -> Option<Self> {
        let written = written.trim();
        if depth > MAX_DEPTH {
            return None;
        }
        if written.starts_with(|letter: char| letter.is_ascii_digit()) {
            return number(written).map(Self::Word);
        }
        if let Some((name, rest)) = written.split_once('(') {
            let arguments = arguments(rest.strip_suffix(')')?);
            let arguments = arguments.into_iter().map(|argument| Self::read_text(argument, local, depth + 1));
            return Self::called(name.trim(), arguments.collect::<Option<_>>()?);
        }
        let is_name = !written.is_empty() && written.chars().all(is_letter);
        is_name.then(|| local(written).unwrap_or_else(|| Self::Named(written.to_owned())))
    }
}

impl SlotOperator {
    fn of_solidity(operator: &str) -> Option<Self> {
        Some(match operator {
            "+" => Self::Add,
            "-" => Self::Subtract,
            "*" => Self::Multiply,
            "&" => Self::And,
            "|" => Self::Or,
            "^" => Self::Xor,
            "<<" => Self::ShiftLeft,
            ">>" => Self::ShiftRight,
            _ => return None,
        })
    }

    fn of_assembly(name: &str) -> Option<Self> {
        Some(match name {
            "add" => Self::Add,
            "sub" => Self::Subtract,
            "mul" => Self::Multiply,
            "and" => Self::And,
            "or" => Self::Or,
            "xor" => Self::Xor,
            _ => return None,
        })
    }

    fn apply(self, left: U256, right: U256) -> U256 {
        match self {
            Self::Add => left.wrapping_add(right),
            Self::Subtract => left.wrapping_sub(right),
            Self::Multiply => left.wrapping_mul(right),
            Self::And => left & right,
            Self::Or => left | right,
            Self::Xor => left ^ right,
            Self::ShiftLeft => left.wrapping_shl(right.saturating_to()),
            Self::ShiftRight => left.wrapping_shr(right.saturating_to()),
        }
    }
}

fn values(parts: &[SlotExpression], named: &mut dyn FnMut(&str) -> Option<SlotValue>) -> Option<Vec<SlotValue>> {
    parts.iter().map(|part| part.value(named)).collect()
}

/// `abi.encode` for words and strings.
fn encode(values: &[SlotValue]) -> Vec<u8> {
    let (mut head, mut tail) = (Vec::new(), Vec::new());
    for value in values {
        match value {
            SlotValue::Word(word) => head.extend(word.to_be_bytes::<32>()),
            SlotValue::Bytes(bytes) => {
                head.extend(U256::from(32 * values.len() + tail.len()).to_be_bytes::<32>());
                tail.extend(U256::from(bytes.len()).to_be_bytes::<32>());
                tail.extend(bytes);
                tail.resize(tail.len().next_multiple_of(32), 0);
            }
        }
    }
    [head, tail].concat()
}

/// The value of a literal.
fn literal(literal: Literal<'_>) -> Option<SlotExpression> {
    match literal.hex().filter(|hex| hex.len() <= 2 * MAX_BYTES) {
        Some(hex) => alloy_primitives::hex::decode(hex).ok().map(SlotExpression::Bytes),
        None => number(literal.number()?).map(SlotExpression::Word),
    }
}

/// Parses an integer literal.
fn number(written: &str) -> Option<U256> {
    let digits = written.replace('_', "");
    if digits.is_empty() {
        return None;
    }
    if let Some(hex) = digits.strip_prefix("0x") {
        return U256::from_str_radix(hex, 16).ok();
    }
    let (digits, zeros) = digits.split_once(['e', 'E']).unwrap_or((&digits, "0"));
    let scale = U256::from(10).checked_pow(U256::from(zeros.parse::<u8>().ok()?))?;
    U256::from_str_radix(digits, 10).ok()?.checked_mul(scale)
}

/// Applies a type conversion, if it preserves the value.
fn converted(inner: SlotExpression, ty: &str) -> Option<SlotExpression> {
    match (inner, ty) {
        (SlotExpression::Bytes(bytes), "bytes32") if bytes.len() <= 32 => {
            SlotValue::Bytes(bytes).word().map(SlotExpression::Word)
        }
        (inner @ SlotExpression::Bytes(_), ty) => is_text(ty).then_some(inner),
        (inner, ty) if is_word(ty) => Some(inner),
        (SlotExpression::Word(word), ty) => {
            let bits: usize = ty.strip_prefix("uint")?.parse().ok()?;
            (word.bit_len() <= bits).then_some(SlotExpression::Word(word))
        }
        _ => None,
    }
}

fn is_word(ty: &str) -> bool {
    matches!(ty, "uint256" | "int256" | "bytes32")
}

fn is_text(ty: &str) -> bool {
    ty.starts_with("literal_string") || ty.starts_with("string") || ty.split(' ').next() == Some("bytes")
}

fn is_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '$')
}

/// The arguments of a call, as they are written.
pub(super) fn arguments(inside: &str) -> Vec<&str> {
    let (mut depth, mut start, mut found) = (0_usize, 0, Vec::new());
    for (at, letter) in inside.char_indices() {
        match letter {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            ',' if depth == 0 => {
                found.push(&inside[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    if !inside.trim().is_empty() {
        found.push(&inside[start..]);
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(expression: &SlotExpression) -> Option<U256> {
        expression.value(&mut |name| (name == "FIVE").then_some(SlotValue::Word(U256::from(5))))?.word()
    }

    #[test]
    fn namespaces_follow_erc_7201() {
        let expected = "0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500".parse().ok();
        let name = SlotExpression::Bytes(b"example.main".to_vec());
        assert_eq!(value(&SlotExpression::namespace(name)), expected);
    }

    #[test]
    fn assembly_text_is_evaluated() {
        let read = |written: &str| value(&SlotExpression::of_text(written, &|_| None));
        let word = |number: u64| Some(U256::from(number));
        for (written, expected) in [
            ("7", word(7)),
            (" 0x10 ", word(16)),
            ("FIVE", word(5)),
            ("OTHER", None),
            ("add(FIVE, 0x02)", word(7)),
            ("add(FIVE, not(0))", word(4)),
            ("shl(4, sub(FIVE, 1))", word(64)),
            ("shr(1, 9)", word(4)),
            ("keccak256(0, 64)", None),
            ("sload(0)", None),
            ("add(1)", None),
            ("", None),
        ] {
            assert_eq!(read(written), expected, "{written:?}");
        }
    }

    #[test]
    fn integer_literals_are_parsed() {
        for (written, expected) in [
            ("1_000", Some(1_000_u64)),
            ("0xff_ff", Some(0xffff)),
            ("2e3", Some(2_000)),
            ("1.5", None),
            ("1e90", None),
            ("", None),
        ] {
            assert_eq!(number(written), expected.map(U256::from), "{written:?}");
        }
    }

    #[test]
    fn strings_are_encoded_in_the_tail() {
        let word = |number: u64| U256::from(number).to_be_bytes::<32>().to_vec();
        let mut padded = b"abc".to_vec();
        padded.resize(32, 0);
        let values = [SlotValue::Word(U256::from(9)), SlotValue::Bytes(b"abc".to_vec())];
        assert_eq!(encode(&values), [word(9), word(64), word(3), padded].concat());
    }
}
