//! Typed calls for a generated test that cannot import the project's types. The test declares the functions and structs that it uses, so that it needs no import for them and
//! works whichever compiler built the callee.

use super::{
    model::Item,
    print::wrap::wrapped,
    spelling::{integer, integer_argument},
};
use alloy_json_abi::{Event, EventParam};
use alloy_primitives::hex;
use bellwether_world::input::{
    Function, FunctionKind, Instance, Parameter, Type, Value,
    encode::encode,
    print::{Names, solidity_literal},
};
use std::collections::BTreeMap;

/// The most arguments, fields or array elements in one expression. More can be "stack too deep" without the optimizer.
const MAX_VALUES: usize = 8;

const GETTERS: &str = "Getters";

/// Identifiers of older Solidity that newer versions reserve, or warn about.
const KEYWORDS: &str = "alias apply auto calldata constructor copyof define emit fallback immutable implements macro mutable \
    override partial promise receive reference sealed sizeof supports typedef unchecked virtual at error layout leave super this transient";

/// An interface, a library or a struct at file level.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Declaration {
    pub(super) keyword: &'static str,
    pub(super) name: String,
    pub(super) members: Vec<String>,
}

impl Declaration {
    pub(super) fn item(&self) -> Item {
        let lines = self.members.iter().flat_map(|member| member.lines());
        let members: String = lines.map(|line| format!("    {line}\n")).collect();
        Item { name: self.name.clone(), text: format!("{} {} {{\n{members}}}\n", self.keyword, self.name) }
    }
}

/// The declarations that the expressions of one test need.
#[derive(Debug, Default)]
pub(super) struct Abi {
    structs: Vec<Declaration>,
    events: Vec<Declaration>,
    /// Function declarations by interface and signature.
    interfaces: BTreeMap<String, BTreeMap<String, String>>,
    /// Functions that build arrays, by name.
    pub(super) helpers: BTreeMap<String, String>,
}

impl Abi {
    /// Structs, each after those that it contains, then libraries and interfaces.
    pub(super) fn declarations(&self) -> Vec<Declaration> {
        let interfaces = self.interfaces.iter().map(|(name, functions)| Declaration {
            keyword: "interface",
            name: name.clone(),
            members: functions.values().cloned().collect(),
        });
        self.structs.iter().chain(&self.events).cloned().chain(interfaces).collect()
    }

    /// Declares a function, and returns the receiver and the arguments of its call; `None` if only a low-level call can make it.
    /// Return values are left out, so that solc checks that the callee has code, unless the test needs a `result` of that type.
    pub(super) fn call(
        &mut self,
        (instance, function): (&Instance, &Function),
        values: &[Value],
        (address, result): (&str, Option<&str>),
        names: Names<'_>,
    ) -> Option<(String, Vec<String>)> {
        let is_overload = |other: &Function| {
            other.id != function.id && other.name == function.name && other.inputs.len() == function.inputs.len()
        };
        if function.kind != FunctionKind::Function
            || !is_identifier(&function.name)
            || instance.interface.functions.iter().any(is_overload)
            || !fit(&function.inputs)
        {
            return None;
        }
        let arguments = self.arguments(values, function.inputs.iter().map(|input| &input.ty), names);
        let parameters: Vec<String> = function.inputs.iter().map(|input| self.located(&input.ty)).collect();
        let payable = if function.is_payable() { " payable" } else { "" };
        let returns = result.map(|ty| format!(" returns ({ty})")).unwrap_or_default();
        let head = format!("function {}", function.name);
        let declaration = wrapped(4, &head, &parameters, &format!(" external{payable}{returns};")).join("\n");
        let interface = format!("{}Abi", word(&instance.contract));
        let receiver = format!("{interface}({address})");
        let functions = self.interfaces.entry(interface).or_default();
        if result.is_some() || !functions.contains_key(&function.signature) {
            functions.insert(function.signature.clone(), declaration);
        }
        Some((receiver, arguments))
    }

    /// Declares an event, and returns the name of its library. Any compiler can emit a library's event, and it clashes with none that
    /// the test inherits.
    pub(super) fn event(&mut self, event: &Event) -> String {
        let parameter = |it: &EventParam| format!("{}{}", it.ty, if it.indexed { " indexed" } else { "" });
        let parameters = Vec::from_iter(event.inputs.iter().map(parameter));
        let members = vec![wrapped(4, &format!("event {}", event.name), &parameters, ";").join("\n")];
        let name = format!("{}Event", event.name);
        self.events.push(Declaration { keyword: "library", name: name.clone(), members });
        name
    }

    /// Declares a getter with these parameter types, and returns the name of its interface.
    pub(super) fn getter(&mut self, name: &str, types: &str, result: &str) -> &'static str {
        let declaration = format!("function {name}({}) external view returns ({result});", types.replace(',', ", "));
        self.interfaces.entry(GETTERS.to_owned()).or_default().insert(format!("{name}({types})"), declaration);
        GETTERS
    }

    /// Expressions with explicit types, for `abi.encode`; `None` if the values have to be written as bytes.
    pub(super) fn literals(&mut self, values: &[Value], inputs: &[Parameter], names: Names<'_>) -> Option<Vec<String>> {
        let pairs = values.iter().zip(inputs);
        fit(inputs).then(|| pairs.map(|(value, input)| self.literal(value, &input.ty, names)).collect())
    }

    /// Expressions for typed parameters, where integers need no conversion.
    fn arguments<'a>(
        &mut self,
        values: &[Value],
        types: impl Iterator<Item = &'a Type>,
        names: Names<'_>,
    ) -> Vec<String> {
        let argument = |(value, ty): (&Value, &Type)| match (value, self.literal(value, ty, names)) {
            (_, literal) if literal.starts_with("type(") => literal,
            (Value::Uint(number, _), _) => integer_argument(*number),
            (Value::Int(number, _), _) => number.to_string(),
            (_, literal) => literal,
        };
        values.iter().zip(types).map(argument).collect()
    }

    fn literal(&mut self, value: &Value, ty: &Type, names: Names<'_>) -> String {
        if let Some(literal) = solidity_literal(value, ty, names) {
            return literal;
        }
        let name = self.type_name(ty);
        match (value, ty) {
            (Value::Tuple(items), Type::Tuple { fields, .. }) if items.len() <= MAX_VALUES => {
                format!("{name}({})", self.arguments(items, fields.iter().map(|field| &field.ty), names).join(", "))
            }
            (Value::Array(items), _) if items.is_empty() => format!("new {name}(0)"),
            (Value::Array(items), Type::Array(inner)) | (Value::FixedArray(items), Type::FixedArray(inner, _))
                if items.len() <= MAX_VALUES =>
            {
                let helper = self.array_helper(ty, inner, items.len());
                format!("{helper}({})", self.arguments(items, std::iter::repeat(&**inner), names).join(", "))
            }
            _ => {
                let mut bytes = Vec::new();
                encode(std::slice::from_ref(value), &mut bytes);
                format!("abi.decode(hex\"{}\", ({name}))", hex::encode(bytes))
            }
        }
    }

    /// Declares a function that builds an array from its arguments, since dynamic arrays have no literals. Returns its name.
    fn array_helper(&mut self, ty: &Type, inner: &Type, length: usize) -> String {
        let (array, element) = (self.type_name(ty), self.located(inner));
        let name = format!("_{}Of{length}", word(&array.replace('[', "Array")));
        let letters = || ('a'..).take(length);
        let parameters: Vec<String> = letters().map(|letter| format!("{element} {letter}_")).collect();
        let (head, returns) = (format!("function {name}"), format!("returns ({array} memory items_)"));
        let mut lines = wrapped(4, &head, &parameters, &format!(" internal pure {returns} {{"));
        if lines.len() > 1 {
            lines = wrapped(4, &head, &parameters, "");
            lines.extend(["    internal", "    pure", &format!("    {returns}"), "{"].map(str::to_owned));
        }
        if matches!(ty, Type::Array(_)) {
            lines.push(format!("    items_ = new {array}({length});"));
        }
        lines.extend(letters().enumerate().map(|(index, letter)| format!("    items_[{index}] = {letter}_;")));
        lines.push("}".to_owned());
        self.helpers.insert(name.clone(), lines.iter().map(|line| format!("    {line}\n")).collect());
        name
    }

    /// A type with its data location.
    fn located(&mut self, ty: &Type) -> String {
        self.type_name(ty) + if is_value_type(ty) { "" } else { " memory" }
    }

    fn type_name(&mut self, ty: &Type) -> String {
        match ty {
            Type::Array(inner) => format!("{}[]", self.type_name(inner)),
            Type::FixedArray(inner, length) => format!("{}[{length}]", self.type_name(inner)),
            Type::Tuple { name, fields } => self.declare_struct(name, fields),
            _ => ty.to_string(),
        }
    }

    fn declare_struct(&mut self, name: &str, fields: &[Parameter]) -> String {
        let member = |(index, field): (usize, &Parameter)| match is_identifier(&field.name) {
            true => format!("{} {};", self.type_name(&field.ty), field.name),
            false => format!("{} field{index};", self.type_name(&field.ty)),
        };
        let members: Vec<String> = fields.iter().enumerate().map(member).collect();
        if let Some(known) = self.structs.iter().find(|known| known.members == members) {
            return known.name.clone();
        }
        let mut name = format!("{}Arg", word(name.rsplit('.').next().unwrap_or(name)));
        if self.structs.iter().any(|known| known.name == name) {
            name += &self.structs.len().to_string();
        }
        self.structs.push(Declaration { keyword: "struct", name: name.clone(), members });
        name
    }
}

fn is_value_type(ty: &Type) -> bool {
    !ty.is_dynamic() && !matches!(ty, Type::FixedArray(..) | Type::Tuple { .. })
}

/// Whether a test can declare these parameters and pass them in one expression.
fn fit(inputs: &[Parameter]) -> bool {
    let most = if inputs.iter().all(|input| is_value_type(&input.ty)) { MAX_VALUES + 3 } else { MAX_VALUES };
    inputs.len() <= most && inputs.iter().all(|input| !input.ty.to_string().contains("function"))
}

pub(super) fn is_identifier(name: &str) -> bool {
    !name.is_empty() && KEYWORDS.split(' ').all(|keyword| keyword != name)
}

fn word(text: &str) -> String {
    text.chars().filter(|letter| letter.is_ascii_alphanumeric() || *letter == '_').collect()
}

/// An expression without the conversion of a lone unsigned literal, for places that need no type.
pub(super) fn bare(code: &str) -> String {
    let inner = code.strip_prefix("uint").and_then(|it| it.split_once('(')?.1.strip_suffix(')'));
    match inner.filter(|inner| inner.starts_with(|first: char| first.is_ascii_digit())) {
        Some(digits) if digits.bytes().all(|byte| byte.is_ascii_digit()) => integer(digits),
        Some(literal) if literal.bytes().all(|byte| byte.is_ascii_digit() || b"_e".contains(&byte)) => {
            literal.to_owned()
        }
        _ => code.to_owned(),
    }
}
