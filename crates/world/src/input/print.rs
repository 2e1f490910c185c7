//! Formats values, amounts and calls for display and as Solidity expressions. The format that is parsed again is in
//! `text`. Whole test files are written elsewhere.

use super::raw_string;
use bellwether_evm::evm::signatures::{is_mirrored, is_placeholder_s, placeholder_signer};
use std::fmt::Write;

use alloy_primitives::{Address, I256, U256, hex};

use super::brief::short;
use super::calls::CallTable;
use super::encode::is_default;
use super::interface::FunctionKind;
use super::number;
use super::transaction::Transaction;
use super::types::{Parameter, Type};
use super::value::Value;

/// The name of an address, if it has one: `alice`, or in Solidity any expression of type `address`.
pub type Names<'a> = &'a dyn Fn(Address) -> Option<String>;

/// A value for display: decimal numbers, named addresses, quoted strings, structs with field names. Nothing is
/// abbreviated.
#[must_use]
pub fn display(value: &Value, ty: &Type, names: Names<'_>) -> String {
    let word = |whole| if whole == U256::MAX.to_string() { "type(uint256).max".to_owned() } else { whole };
    displayed(value, ty, Form { names, word: &word, is_brief: false, calls: None })
}

/// A value for display, with long words [abbreviated](short) and the zero fields of a large struct omitted.
#[must_use]
pub fn brief(value: &Value, ty: &Type, names: Names<'_>) -> String {
    displayed(value, ty, Form::brief(names))
}

/// Structs with at most this many fields are shown in full, including zero fields.
pub const FEW_FIELDS: usize = 3;

/// How values are shown.
#[derive(Clone, Copy)]
struct Form<'a> {
    names: Names<'a>,
    word: &'a dyn Fn(String) -> String,
    is_brief: bool,
    /// The call table used to decode `bytes` as calldata.
    calls: Option<&'a CallTable>,
}

impl<'a> Form<'a> {
    fn brief(names: Names<'a>) -> Self {
        Self { names, word: &|whole| short(&whole), is_brief: true, calls: None }
    }
}

/// The name of a signature placeholder.
fn signature(value: &Value) -> Option<String> {
    let encoding = |bytes: &[u8]| match bytes.len() {
        _ if is_mirrored(bytes) => ", with the high s",
        64 => ", compact",
        _ => "",
    };
    match value {
        Value::FixedBytes(word, _) if is_placeholder_s(&word[..]) => Some("<s>".to_owned()),
        Value::FixedBytes(word, _) => Some(format!("<r of {}{}>", placeholder_signer(&word[..])?, encoding(&word[..]))),
        Value::Bytes(bytes) if !bytes.is_empty() => {
            let names: Option<Vec<_>> = bytes.chunks(65).map(placeholder_signer).collect();
            Some(format!("<signed by {}{}>", names?.join(", "), encoding(bytes)))
        }
        _ => None,
    }
}

fn displayed(value: &Value, ty: &Type, form: Form<'_>) -> String {
    let Form { names, word, .. } = form;
    if let Some((bytes, calls)) = value.as_bytes().zip(form.calls)
        && let Some(inner) = Transaction::encoded_by(bytes, calls)
    {
        return display_call(&inner, calls, names);
    }
    if let Some(signature) = signature(value) {
        return signature;
    }
    let list = |items: &[Value], inner: &Type| -> String {
        items.iter().map(|item| displayed(item, inner, form)).collect::<Vec<_>>().join(", ")
    };
    match (value, ty) {
        (Value::Address(address), _) => names(*address).unwrap_or_else(|| word(address.to_string())),
        (Value::String(string), _) if raw_string::is_raw(string) => {
            format!("\"{}\"", raw_string::to_bytes(string).escape_ascii())
        }
        (Value::String(string), _) => format!("{string:?}"),
        (Value::Array(items), Type::Array(inner)) | (Value::FixedArray(items), Type::FixedArray(inner, _)) => {
            format!("[{}]", list(items, inner))
        }
        (Value::Tuple(items), Type::Tuple { name, fields }) => {
            let named = !name.is_empty() && fields.iter().all(|field| !field.name.is_empty());
            let hides_zeros = named && form.is_brief && items.len() > FEW_FIELDS;
            let mut fields: Vec<_> = items
                .iter()
                .zip(fields)
                .filter(|(item, _)| !(hides_zeros && is_default(item)))
                .map(|(item, field)| match displayed(item, &field.ty, form) {
                    text if named => format!("{}: {text}", field.name),
                    text => text,
                })
                .collect();
            if fields.len() < items.len() {
                fields.push("…".to_owned());
            }
            if named { format!("{name}({{{}}})", fields.join(", ")) } else { format!("({})", fields.join(", ")) }
        }
        _ => word(super::text::to_text(value)),
    }
}

/// A call for display, with long words [abbreviated](short): `deposit(1)`, `buy{value: 1 ether}(alice)`.
#[must_use]
pub fn display_call(transaction: &Transaction, calls: &CallTable, names: Names<'_>) -> String {
    let function = calls.function(transaction.call);
    let arguments: Vec<_> = transaction
        .arguments
        .iter()
        .zip(&function.inputs)
        .map(|(argument, parameter)| {
            displayed(argument, &parameter.ty, Form { calls: Some(calls), ..Form::brief(names) })
        })
        .collect();
    let value = (!transaction.value.is_zero()).then(|| format!("value: {}", short(&amount(transaction.value))));
    let options = Vec::from_iter(value.into_iter().chain(transaction.gas_limit.map(|gas| format!("gas: {gas}"))));
    let options = if options.is_empty() { String::new() } else { format!("{{{}}}", options.join(", ")) };
    format!("{}{options}({})", function.name, arguments.join(", "))
}

/// An amount of wei in the unit in which it is shortest, exactly; also a Solidity literal: `1.5 ether`, `3 gwei`.
#[must_use]
pub fn amount(wei: U256) -> String {
    let gwei = U256::from(1_000_000_000u64);
    let milliether = U256::from(1_000_000_000_000_000u64);
    if wei.is_zero() {
        "0".to_owned()
    } else if (wei % milliether).is_zero() {
        let (whole, thousandths) = (wei / milliether).div_rem(U256::from(1_000));
        let digits = format!("{thousandths:03}");
        match digits.trim_end_matches('0') {
            "" => format!("{whole} ether"),
            digits => format!("{whole}.{digits} ether"),
        }
    } else if (wei % gwei).is_zero() {
        format!("{} gwei", wei / gwei)
    } else {
        format!("{wei} wei")
    }
}

/// Collapses each run of whitespace into one space.
#[must_use]
pub fn on_one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Inserts thousands separators into a number. A suffix, such as a unit, is unchanged.
#[must_use]
pub fn grouped(text: &str, separator: char) -> String {
    let digits = text.find(|c: char| !c.is_ascii_digit()).unwrap_or(text.len());
    let mut grouped = String::new();
    for (index, digit) in text[..digits].chars().enumerate() {
        if index > 0 && (digits - index).is_multiple_of(3) {
            grouped.push(separator);
        }
        grouped.push(digit);
    }
    grouped + &text[digits..]
}

/// A number of things: `1 contract`, `12,345 transactions`.
pub fn counted(count: u64, noun: &str) -> String {
    format!("{} {noun}{}", grouped(&count.to_string(), ','), if count == 1 { "" } else { "s" })
}

/// The first names in backticks, and the number of the others: `` `a`, `b`, `c` and 4 more ``.
pub fn listed(names: &[impl AsRef<str>]) -> String {
    const MAX_NAMED: usize = 3;
    let (named, rest) = names.split_at(names.len().min(MAX_NAMED));
    let more = if rest.is_empty() { String::new() } else { format!(" and {} more", rest.len()) };
    Vec::from_iter(named.iter().map(|name| format!("`{}`", name.as_ref()))).join(", ") + &more
}

/// A time in the largest unit that measures it exactly; also a Solidity literal: `2 days`, `90 seconds`.
#[must_use]
pub fn duration(seconds: u64) -> String {
    let units = [(604_800, "weeks"), (86_400, "days"), (3_600, "hours"), (60, "minutes")];
    match units.iter().find(|(unit, _)| seconds > 0 && seconds.is_multiple_of(*unit)) {
        Some((unit, name)) => plural(seconds / unit, name),
        None => plural(seconds, "seconds"),
    }
}

/// `1 day`, `2 days`.
fn plural(count: u64, name: &str) -> String {
    let name = if count == 1 { name.trim_end_matches('s') } else { name };
    format!("{count} {name}")
}

/// A typed Solidity 0.8 expression for the `abi.encode*` functions; `None` for arrays and structs. Enums are written as
/// `uint8`, which allows out-of-range values.
#[must_use]
pub fn solidity_literal(value: &Value, ty: &Type, names: Names<'_>) -> Option<String> {
    Some(match (value, ty) {
        (Value::Bool(bit), _) => bit.to_string(),
        (Value::Uint(x, bits), _) if *x == number::mask(*bits) => format!("type(uint{bits}).max"),
        (Value::Uint(x, bits), _) => format!("uint{bits}({x})"),
        (Value::Int(x, bits), _) => {
            let min = number::sign_extend(U256::ONE << (bits - 1), *bits);
            if *x == I256::from_raw(min) {
                format!("type(int{bits}).min")
            } else if *x == I256::from_raw(number::mask(bits - 1)) {
                format!("type(int{bits}).max")
            } else {
                format!("int{bits}({x})")
            }
        }
        (Value::Address(address), _) => names(*address).unwrap_or_else(|| address.to_string()),
        (Value::FixedBytes(word, n), _) => format!("bytes{n}(hex\"{}\")", hex::encode(&word[..*n])),
        (Value::Function(pointer), _) => format!("bytes24(hex\"{}\")", hex::encode(pointer)),
        (Value::Bytes(bytes), _) => format!("hex\"{}\"", hex::encode(bytes)),
        (Value::String(string), _) if raw_string::is_raw(string) => {
            format!("string(bytes(hex\"{}\"))", hex::encode(raw_string::to_bytes(string)))
        }
        (Value::String(string), _) => solidity_string(string),
        _ => return None,
    })
}

/// A Solidity expression of type `bytes` that is the calldata of a call: readable where all its arguments have
/// literals, raw otherwise.
#[must_use]
pub fn solidity_calldata(transaction: &Transaction, calls: &CallTable, names: Names<'_>) -> String {
    let function = calls.function(transaction.call);
    match solidity_literals(&transaction.arguments, &function.inputs, names) {
        Some(literals) if function.kind == FunctionKind::Function => {
            let arguments: String = literals.iter().map(|literal| format!(", {literal}")).collect();
            format!("abi.encodeWithSignature(\"{}\"{arguments})", function.signature)
        }
        _ => format!("hex\"{}\"", hex::encode(transaction.calldata(calls))),
    }
}

/// A Solidity expression for each argument; `None` if one of them has no literal.
#[must_use]
pub fn solidity_literals(arguments: &[Value], parameters: &[Parameter], names: Names<'_>) -> Option<Vec<String>> {
    let pairs = arguments.iter().zip(parameters);
    pairs.map(|(argument, parameter)| solidity_literal(argument, &parameter.ty, names)).collect()
}

/// A Solidity string literal: plain if it is ASCII, `unicode` otherwise.
#[must_use]
pub fn solidity_string(string: &str) -> String {
    let mut literal = String::from(if string.is_ascii() { "\"" } else { "unicode\"" });
    for c in string.chars() {
        match c {
            '"' | '\\' => literal.extend(['\\', c]),
            '\n' => literal.push_str("\\n"),
            '\r' => literal.push_str("\\r"),
            '\t' => literal.push_str("\\t"),
            ' '..='~' => literal.push(c),
            // solc rejects raw line terminators and bidirectional controls. All are in the Basic Multilingual Plane, so
            // `\u` can escape them.
            '\0'..='\u{a0}' | '\u{2028}'..='\u{202e}' | '\u{2066}'..='\u{2069}' | '\u{feff}' => {
                let _ = write!(literal, "\\u{:04x}", u32::from(c));
            }
            _ => literal.push(c),
        }
    }
    literal.push('"');
    literal
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::{calls::InstanceId, text::parse};

    const ALICE: Address = Address::repeat_byte(0x11);

    fn names(address: Address) -> Option<String> {
        (address == ALICE).then(|| "alice".to_owned())
    }

    fn order() -> Type {
        let field = |name: &str, ty| Parameter { name: name.to_owned(), ty };
        let fields = vec![field("maker", Type::Address), field("tags", Type::Array(Box::new(Type::String)))];
        Type::Tuple { name: "Market.Order".to_owned(), fields }
    }

    #[test]
    fn values_for_display() {
        let alice = ALICE.to_string();
        let cases = [
            (Type::Uint(256), U256::MAX.to_string(), "type(uint256).max".to_owned()),
            (Type::Address, alice.clone(), "alice".to_owned()),
            (Type::String, "a\"\u{202e}é".to_owned(), r#""a\"\u{202e}é""#.to_owned()),
            (order(), format!("({alice}, [\"x\"])"), r#"Market.Order({maker: alice, tags: ["x"]})"#.to_owned()),
        ];
        for (ty, text, expected) in cases {
            assert_eq!(display(&parse(&text, &ty).expect("a value"), &ty, &names), expected);
        }
    }

    #[test]
    fn values_as_solidity() {
        let cases = [
            (Type::Uint(8), "3", "uint8(3)"),
            (Type::Uint(8), "255", "type(uint8).max"),
            (Type::Int(16), "-32768", "type(int16).min"),
            (Type::Int(16), "32767", "type(int16).max"),
            (Type::Int(256), "-5", "int256(-5)"),
            (Type::Bool, "true", "true"),
            (Type::Address, "0x1111111111111111111111111111111111111111", "alice"),
            (Type::Address, "0x5aaeb6053f3e94c9b9a09f33669435e7ef1beaed", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAed"),
            (Type::FixedBytes(4), "0xdeadbeef", "bytes4(hex\"deadbeef\")"),
            (Type::Bytes, "0x", "hex\"\""),
            (Type::String, "a\"b\\\n\u{1}", r#""a\"b\\\n\u0001""#),
            (Type::String, "🦀\u{202e}", r#"unicode"🦀\u202e""#),
            (Type::Enum { name: "E".to_owned(), members: 3 }, "7", "uint8(7)"),
        ];
        for (ty, text, expected) in cases {
            let value = parse(text, &ty).expect("a value");
            assert_eq!(solidity_literal(&value, &ty, &names).as_deref(), Some(expected));
        }
        assert_eq!(solidity_literal(&order().zero(), &order(), &names), None);
    }

    #[test]
    fn calls() {
        let market = CallTable::sample(&[
            "function put(uint8 x) payable",
            "function all(uint8[] xs)",
            "receive() external payable",
        ]);
        let cases = [
            ("put(uint8)", 1_500_000_000_000_000_000u64, "put{value: 1.5 ether}(0)"),
            ("all(uint8[])", 0, "all([])"),
            ("receive()", 1, "receive{value: 1 wei}()"),
        ];
        let mut solidity = Vec::new();
        for (signature, wei, expected) in cases {
            let function = market.main().interface.by_signature(signature).expect("a function");
            let start = function.selector.map(Vec::from).unwrap_or_default();
            let mut call = Transaction::decode(&start, InstanceId::MAIN, &market).expect("a call");
            call.value = U256::from(wei);
            assert_eq!(display_call(&call, &market, &names), expected);
            solidity.push(solidity_calldata(&call, &market, &names));
        }
        let all = format!("hex\"9a183037{:064x}{:064x}\"", 32, 0);
        assert_eq!(solidity, ["abi.encodeWithSignature(\"put(uint8)\", uint8(0))", &all, "hex\"\""]);
    }

    #[test]
    fn amounts_and_durations() {
        let amounts = [0, 1, 3_000_000_000, 1_000_000_000_000_000, 20_000_000_000_000_000_000u128].map(U256::from);
        assert_eq!(amounts.map(amount), ["0", "1 wei", "3 gwei", "0.001 ether", "20 ether"]);
        assert_eq!([0, 61, 120, 172_800].map(duration), ["0 seconds", "61 seconds", "2 minutes", "2 days"]);
    }
}
