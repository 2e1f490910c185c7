//! Writes the arguments of a call with the project's own types. Structs and arrays become local variables, of which only
//! the parts that are not zero are assigned.

use super::{ContractType, SourceTypes, source_type};
use crate::spelling::{as_hash_of_string, integer_argument};
use alloy_json_abi::{InternalType, Param};
use bellwether_world::input::{
    Transaction, Type, Value,
    encode::is_default,
    print::{Names, solidity_literal},
};

/// The longest `bytes` or `bytes32` expression that stays among several arguments.
const MAX_LITERAL: usize = 64;

/// An argument, or a field or element of one.
struct TypedValue<'v> {
    value: &'v Value,
    /// The parameter or field. An element has that of its array.
    declared: &'v Param,
    /// The type as Solidity names it.
    ty: String,
}

impl<'v> TypedValue<'v> {
    fn new(value: &'v Value, declared: &'v Param) -> Self {
        Self { value, declared, ty: source_type(declared) }
    }

    fn is_struct_or_array(&self) -> bool {
        matches!(self.value, Value::Tuple(_) | Value::Array(_) | Value::FixedArray(_))
    }

    /// Whether the type, or that of an array's elements, needs no import.
    fn is_elementary(&self) -> bool {
        self.ty.split(['[', ' ']).next() == self.declared.ty.split('[').next()
    }

    /// The fields or elements, each with the suffix that selects it, such as `.amount` or `[0]`.
    fn parts(&self) -> Option<Vec<(String, Self)>> {
        let mut parts = Vec::new();
        match self.value {
            Value::Tuple(values) => {
                for (value, field) in values.iter().zip(&self.declared.components) {
                    parts.push((format!(".{}", field.name), Self::new(value, field)));
                }
            }
            Value::Array(values) | Value::FixedArray(values) => {
                let (element_type, _) = self.ty.rsplit_once('[')?;
                for (index, value) in values.iter().enumerate() {
                    let element = Self { value, declared: self.declared, ty: element_type.to_owned() };
                    parts.push((format!("[{index}]"), element));
                }
            }
            _ => return None,
        }
        Some(parts)
    }
}

impl SourceTypes<'_> {
    /// An expression for each argument of a function of `owner`.
    pub(super) fn arguments(
        &mut self,
        owner: ContractType<'_>,
        values: &[Value],
        inputs: &[Param],
        names: Names<'_>,
    ) -> Option<Vec<String>> {
        let mut expressions = Vec::new();
        for (value, input) in values.iter().zip(inputs) {
            if let Some(known) = self.known.iter().rfind(|known| known.stands_for(value, &input.name)) {
                expressions.push(known.text.clone());
                continue;
            }
            let argument = TypedValue::new(value, input);
            if argument.is_struct_or_array() {
                expressions.push(self.struct_or_array(owner, &argument, names)?);
                continue;
            }
            let code = self.leaf(owner, &argument, names)?;
            // Beside other arguments, a signature or a hash would take a line for each.
            let is_long = matches!(&*argument.ty, "bytes" | "bytes32") && code.len() > MAX_LITERAL && inputs.len() > 2;
            if is_long && !input.name.is_empty() {
                let name = self.argument_variable(&input.name);
                let location = if argument.ty == "bytes" { " memory" } else { "" };
                self.statements.push(format!("{}{location} {name} = {code}", argument.ty));
                expressions.push(name);
            } else {
                expressions.push(code);
            }
        }
        Some(expressions)
    }

    /// Declares and fills a variable, and returns its name. An empty array needs none.
    fn struct_or_array(
        &mut self,
        owner: ContractType<'_>,
        argument: &TypedValue<'_>,
        names: Names<'_>,
    ) -> Option<String> {
        let TypedValue { value, declared, ty } = argument;
        self.import_base(owner, argument)?;
        if matches!(value, Value::Array(items) if items.is_empty()) {
            return Some(format!("new {ty}(0)"));
        }
        let type_name = ty.split('[').next().and_then(|base| base.rsplit('.').next()).unwrap_or_default();
        let name = self.argument_variable(if declared.name.is_empty() { type_name } else { &declared.name });
        self.statements.push(match value {
            Value::Array(items) => format!("{ty} memory {name} = new {ty}({})", items.len()),
            _ => format!("{ty} memory {name}"),
        });
        self.assign_parts(owner, &name, argument, names)?;
        Some(name)
    }

    fn argument_variable(&mut self, wanted: &str) -> String {
        self.locals += 1;
        self.local(wanted)
    }

    /// Imports the element type of an array, or the type itself, unless it is elementary.
    fn import_base(&mut self, owner: ContractType<'_>, value: &TypedValue<'_>) -> Option<()> {
        if value.is_elementary() { Some(()) } else { self.import_type(owner, &value.ty) }
    }

    /// Assigns the fields or elements of the variable at `path` that are not zero.
    fn assign_parts(
        &mut self,
        owner: ContractType<'_>,
        path: &str,
        whole: &TypedValue<'_>,
        names: Names<'_>,
    ) -> Option<()> {
        for (suffix, part) in whole.parts()? {
            if is_default(part.value) {
                continue;
            }
            let path = format!("{path}{suffix}");
            if let Value::Array(items) = part.value {
                self.import_base(owner, &part)?;
                self.statements.push(format!("{path} = new {}({})", part.ty, items.len()));
            }
            if part.is_struct_or_array() {
                self.assign_parts(owner, &path, &part, names)?;
            } else {
                let code = self.leaf(owner, &part, names)?;
                self.statements.push(format!("{path} = {code}"));
            }
        }
        Some(())
    }

    /// An expression for a value other than a struct or array.
    fn leaf(&mut self, owner: ContractType<'_>, leaf: &TypedValue<'_>, names: Names<'_>) -> Option<String> {
        let literal = self.literal(leaf.value, names)?;
        let ty = &leaf.ty;
        match (&leaf.declared.internal_type, leaf.value) {
            (Some(InternalType::AddressPayable(_)), _) => Some(format!("payable({literal})")),
            _ if leaf.is_elementary() => Some(literal),
            (Some(InternalType::Contract(_)), _) => self.cast_to_declared(owner, ty, &literal),
            (Some(InternalType::Enum { .. }), Value::Uint(number, _)) => {
                let enums = &self.harness.build.source(self.declarer(owner, ty)?).semantics.declarations.enums;
                let (_, members) = enums.iter().find(|(name, _)| name == ty)?;
                let member = members.get(usize::try_from(*number).ok()?)?;
                self.import_type(owner, ty)?;
                Some(format!("{ty}.{member}"))
            }
            _ => {
                self.import_type(owner, ty)?;
                Some(format!("{ty}.wrap({literal})"))
            }
        }
    }

    /// The most readable expression for a value of an ABI type.
    fn literal(&mut self, value: &Value, names: Names<'_>) -> Option<String> {
        let plain = solidity_literal(value, &Type::Bool, names)?;
        Some(match value {
            Value::Function(_) => return None,
            Value::Bytes(bytes) if bytes.is_empty() => "\"\"".to_owned(),
            Value::Bytes(bytes) => self.nested_call(bytes, names).unwrap_or(plain),
            _ if plain.starts_with("type(") => plain,
            Value::Uint(number, _) => integer_argument(*number),
            Value::Int(number, _) => number.to_string(),
            Value::FixedBytes(word, length) if word.is_zero() => format!("bytes{length}(0)"),
            Value::FixedBytes(word, 32) => as_hash_of_string(&self.harness.build, *word).unwrap_or(plain),
            _ => plain,
        })
    }

    /// Bytes that are a call of a contract of the world, as `abi.encodeCall(…)`.
    fn nested_call(&mut self, bytes: &[u8], names: Names<'_>) -> Option<String> {
        let calls = &self.harness.calls;
        let call = Transaction::encoded_by(bytes, calls)?;
        let address = names(calls.instance(call.call.target).address)?;
        self.encoded(&call, &address, names)
    }
}
