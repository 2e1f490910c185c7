//! Reads the state that an annotation names. A getter is preferred, since a fix may move the slot.

use super::{Clauses, HIDDEN, Result};
use crate::{
    check::values::{Expr, load, type_name},
    model::{Destructuring, Statement},
    slot_getter,
};
use alloy_json_abi::Function;
use alloy_primitives::{U256, U512};
use bellwether_evm::code::{Layout, StorageField, StorageType, entry_slot};
use bellwether_oracle::experiment::Query;
use bellwether_source::spec::{Class, Expression};
use std::sync::LazyLock;

static LENGTH: LazyLock<StorageType> = LazyLock::new(|| StorageType::Value("uint256".to_owned(), 32));

/// A storage location: its slot as an expression, its byte offset, and its type.
pub(super) struct Stored<'a> {
    pub(super) slot: String,
    byte: usize,
    pub(super) ty: &'a StorageType,
    /// `None` inside of an array, whose elements may not exist.
    sample: Option<Sample>,
}

/// The same location for made-up keys, at which a getter can be tried.
struct Sample {
    slot: U256,
    /// Each made-up key, with the test's own.
    keys: Vec<(U256, Expr)>,
}

/// A call of a getter, and the index of the result that is wanted.
struct Reading<'a> {
    getter: &'a Function,
    keys: Vec<Expr>,
    output: usize,
}

impl<'a> Clauses<'a, '_> {
    /// Reads a state variable, an element or a member.
    pub(super) fn read(&mut self, path: &Expression) -> Result<Expr> {
        let variable = self.root_variable(path).ok_or(HIDDEN)?;
        let stem = match path {
            Expression::Member(_, name) if name == "length" => format!("{}_length", variable.name),
            Expression::Member(_, name) => name.clone(),
            _ => variable.name.clone(),
        };
        if let Some(reading) = self.public_getter(path)? {
            return self.call_getter(&stem, &reading);
        }
        let stored = self.stored(path)?;
        if let Some(reading) = self.getter_of(&stored) {
            return self.call_getter(&stem, &reading);
        }
        let Expr { code, class } = self.load(&stored)?;
        Ok(self.variable(&stem, code, class))
    }

    /// The getter that solc generates for a public variable. That of a struct returns each member that is a value.
    fn public_getter(&mut self, path: &Expression) -> Result<Option<Reading<'a>>> {
        let (mut base, member) = match path {
            Expression::Member(base, member) => (&**base, Some(member)),
            _ => (path, None),
        };
        let mut indices = Vec::new();
        while let Expression::Index(parts) = base {
            indices.insert(0, &parts[1]);
            base = &parts[0];
        }
        let abi = &self.replay.harness.build.contract(self.broken.contract).abi;
        let getter = base.name().and_then(|name| abi.function(name)?.first());
        let Some(getter) = getter.filter(|getter| getter.inputs.len() == indices.len()) else { return Ok(None) };
        let output = match member {
            Some(member) => getter.outputs.iter().position(|output| output.name == *member),
            None => (getter.outputs.len() == 1).then_some(0),
        };
        // A nested struct takes several words, so the later results are not at their indices.
        let is_word = |at: &usize| {
            Class::of(&getter.outputs[*at].ty).is_some()
                && getter.outputs[..*at].iter().all(|earlier| earlier.components.is_empty())
        };
        let Some(output) = output.filter(is_word) else { return Ok(None) };
        let keys = indices.into_iter().map(|index| self.term(index)).collect::<Result<_>>()?;
        Ok(Some(Reading { getter, keys, output }))
    }

    /// A function that the author wrote to return this location.
    fn getter_of(&self, stored: &Stored<'_>) -> Option<Reading<'a>> {
        let Sample { slot, keys } = stored.sample.as_ref()?;
        let (samples, keys): (Vec<_>, Vec<_>) = keys.iter().cloned().unzip();
        let class = class_of(stored.ty).ok()?;
        let bits = 8 * stored.byte..8 * (stored.byte + stored.ty.packed_bytes()? as usize);
        let getter = slot_getter::of_field(self.replayed, (self.broken.account, *slot), bits, &samples)?;
        (Class::of(&getter.outputs[0].ty) == Some(class)).then_some(Reading { getter, keys, output: 0 })
    }

    fn call_getter(&mut self, stem: &str, Reading { getter, keys, output }: &Reading<'_>) -> Result<Expr> {
        let class = Class::of(&getter.outputs[*output].ty).ok_or(HIDDEN)?;
        let account = self.broken.account;
        let signature = getter.signature();
        if getter.outputs.len() == 1 {
            let call = self.writer.read((Some(account), &self.account()), &signature, keys, class);
            return Ok(self.variable(stem, call.code, class));
        }
        // One of several results always needs a variable.
        let arguments = Vec::from_iter(keys.iter().map(|key| key.code.as_str()));
        let key = (self.is_old, format!("{signature} {output} {arguments:?}"));
        let is_shared = self.bound.is_empty();
        if is_shared && let Some(known) = self.variables.get(&key) {
            return Ok(known.clone());
        }
        let name = if self.is_old { self.local(stem) } else { self.writer.local(stem) };
        let query = Query { output: Some(*output), ..Query::new(account, signature, Vec::new()) };
        let (declaration, value) = self.writer.read_output(&query, keys, name);
        add_destructuring(self.statements(), declaration);
        if is_shared {
            self.variables.insert(key, value.clone());
        }
        Ok(value)
    }

    /// Reads a location with `vm.load`.
    fn load(&self, Stored { slot, byte, ty, .. }: &Stored<'_>) -> Result<Expr> {
        let class = class_of(ty)?;
        let bits = 8 * ty.packed_bytes().ok_or(HIDDEN)?;
        let shift = if *byte == 0 { String::new() } else { format!(" >> {}", 8 * byte) };
        let word = format!("{}{shift}", load(&self.account(), slot));
        let word = if bits == 256 { word } else { format!("uint{bits}({word})") };
        let code = match class {
            Class::Unsigned | Class::Signed if bits < 256 => {
                format!(
                    "{}({})",
                    type_name(class),
                    if class == Class::Signed { format!("int{bits}({word})") } else { word }
                )
            }
            Class::Unsigned => word,
            Class::Bool => format!("({word} != 0)"),
            Class::Signed | Class::Address | Class::Bytes(_) => format!("{}({word})", type_name(class)),
        };
        Ok(Expr { code, class })
    }

    pub(super) fn stored(&mut self, path: &Expression) -> Result<Stored<'a>> {
        if let Some(variable) = self.state_variable(path) {
            let (slot, byte) = start_of(variable);
            let sample = Some(Sample { slot, keys: Vec::new() });
            return Ok(Stored { slot: slot.to_string(), byte, ty: &variable.ty, sample });
        }
        match path {
            Expression::Member(base, member) => self.stored(base)?.member(self.layout, member),
            Expression::Index(parts) => self.stored(&parts[0])?.element(self.term(&parts[1])?),
            _ => Err(HIDDEN),
        }
    }

    /// The variable that `name` or `Base.name` means.
    pub(super) fn state_variable(&self, expression: &Expression) -> Option<&'a StorageField> {
        let (owner, name) = expression.qualified()?;
        let is_parameter = self
            .position
            .function()
            .is_some_and(|called| called.inputs.iter().any(|input| input.name == owner.unwrap_or(name)));
        let all = self.layout.namespaces.values().flatten().chain(&self.layout.fields);
        let mut named = all.filter(|it| it.name == name && !is_parameter);
        named.rfind(|it| owner.is_none_or(|owner| it.is_declared_by(&self.replay.harness.build, owner)))
    }

    /// The variable at the start of a chain of members and indices.
    pub(super) fn root_variable(&self, expression: &Expression) -> Option<&'a StorageField> {
        self.state_variable(expression).or_else(|| match expression {
            Expression::Member(..) | Expression::Index(_) => self.root_variable(expression.parts()[0]),
            _ => None,
        })
    }
}

impl<'a> Stored<'a> {
    fn member(self, layout: &'a Layout, name: &str) -> Result<Self> {
        match self.ty {
            StorageType::Struct(ty) => {
                let members = layout.structs.get(ty).ok_or(HIDDEN)?;
                let member = members.iter().rfind(|member| member.name == name).ok_or(HIDDEN)?;
                let (offset, byte) = start_of(member);
                let slot = match self.slot.parse::<u64>() {
                    _ if offset.is_zero() => self.slot,
                    Ok(first) => (U256::from(first) + offset).to_string(),
                    Err(_) => format!("{} + {offset}", self.slot),
                };
                let sample = self.sample.map(|it| Sample { slot: it.slot.wrapping_add(offset), ..it });
                Ok(Self { slot, byte, ty: &member.ty, sample })
            }
            StorageType::Array(_, None) if name == "length" => Ok(Self { ty: &LENGTH, ..self }),
            _ => Err(HIDDEN),
        }
    }

    fn element(self, index: Expr) -> Result<Self> {
        let Self { slot, ty, sample, .. } = self;
        match ty {
            StorageType::Mapping(key_type, ty) => {
                let class = class_of(key_type)?;
                let slot = format!("uint256(keccak256(abi.encode({}, {slot})))", index.code);
                Ok(Self { slot, byte: 0, ty, sample: sample.map(|sample| sample.entry(class, index)) })
            }
            StorageType::Array(ty, length) if ty.packed_bytes() > Some(16) => {
                let first = if length.is_some() { slot } else { format!("uint256(keccak256(abi.encode({slot})))") };
                Ok(Self { slot: format!("{first} + ({})", index.code), byte: 0, ty, sample: None })
            }
            _ => Err(HIDDEN),
        }
    }
}

impl Sample {
    /// The entry of this mapping. Each level gets another key, so that a getter must take them in their order.
    fn entry(mut self, class: Class, key: Expr) -> Self {
        let number = U256::from(self.keys.len() + 1);
        let word = match class {
            Class::Bool => U256::ONE,
            Class::Bytes(_) => number << 248,
            Class::Unsigned | Class::Signed | Class::Address => number,
        };
        self.slot = entry_slot(self.slot, &word.to_be_bytes::<32>());
        self.keys.push((word, key));
        self
    }
}

/// Adds a declaration such as `(, uint256 end) = getter()`, or joins it with an earlier one of the same call.
fn add_destructuring(statements: &mut Vec<Statement>, declaration: Destructuring) {
    for statement in statements.iter_mut() {
        if let Statement::Tuple(earlier) = statement
            && let Some(both) = earlier.joined(&declaration)
        {
            *earlier = both;
            return;
        }
    }
    statements.push(Statement::Tuple(declaration));
}

/// The slot and the byte at which a variable or a member starts.
pub(super) fn start_of(field: &StorageField) -> (U256, usize) {
    let (slot, byte) = field.begin.div_rem(U512::from(32));
    (slot.wrapping_to(), byte.to())
}

pub(super) fn class_of(ty: &StorageType) -> Result<Class> {
    match ty {
        StorageType::Value(name, _) => Class::of(name).ok_or(HIDDEN),
        StorageType::Contract => Ok(Class::Address),
        StorageType::Enum(_) => Ok(Class::Unsigned),
        _ => Err(HIDDEN),
    }
}
