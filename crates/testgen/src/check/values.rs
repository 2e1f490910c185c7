//! The values that assertions compare: literals, the results of getters, and words of storage.

use crate::{
    abi::bare,
    last_step::Replay,
    model::{Destructuring, Statement},
    slot_getter::functions_of,
    source_types::source_type,
    spelling::{as_hash_of_string, integer},
    write::Writer,
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, I256, U256, hex};
use bellwether_oracle::experiment::{Place, Query};
use bellwether_source::spec::Class;

/// An expression of a test that needs no parentheses as an argument. Its integers have 256 bits.
#[derive(Clone)]
pub(super) struct Expr {
    pub(super) code: String,
    pub(super) class: Class,
}

impl Expr {
    /// An expression of this ABI type, widened if that is a short integer.
    pub(super) fn of_type(code: String, ty: &str) -> Option<Self> {
        let class = Class::of(ty)?;
        let is_short = matches!(class, Class::Unsigned | Class::Signed) && !ty.ends_with("256");
        Some(Self { code: if is_short { format!("{}({code})", type_name(class)) } else { code }, class })
    }

    /// The same word as a value of another class.
    pub(super) fn to(self, class: Class) -> Self {
        let Self { code, class: own } = self;
        let word = match own {
            _ if own == class => return Self { code, class },
            Class::Unsigned => code,
            Class::Signed => format!("uint256({code})"),
            Class::Address => format!("uint256(uint160({code}))"),
            Class::Bool => format!("uint256({code} ? 1 : 0)"),
            Class::Bytes(_) => format!("uint256(bytes32({code}))"),
        };
        let code = match class {
            Class::Unsigned => word,
            Class::Signed => format!("int256({word})"),
            Class::Address => format!("address(uint160({word}))"),
            Class::Bool => format!("({word} != 0)"),
            Class::Bytes(length) => format!("bytes{length}(bytes32({word}))"),
        };
        Self { code, class }
    }
}

impl Writer<'_> {
    pub(super) fn literal(&self, class: Class, word: U256) -> Expr {
        if class == Class::Bytes(32)
            && let Some(code) = as_hash_of_string(&self.harness.build, word.into())
        {
            return Expr { code, class };
        }
        let code = match class {
            Class::Unsigned if word == U256::MAX => "type(uint256).max".to_owned(),
            Class::Unsigned => format!("uint256({})", integer(&word.to_string())),
            Class::Signed => format!("int256({})", I256::from_raw(word)),
            Class::Address => self.address(Address::from_word(word.into())),
            Class::Bool => (!word.is_zero()).to_string(),
            Class::Bytes(length) => {
                format!("bytes{length}(hex\"{}\")", hex::encode(&word.to_be_bytes::<32>()[..length.into()]))
            }
        };
        Expr { code, class }
    }

    /// The functions of the contract at an address.
    pub(super) fn functions_at(&self, address: Address) -> impl Iterator<Item = &Function> {
        self.instance_at(address).into_iter().flat_map(|id| functions_of(self.harness, id))
    }

    fn declaration(&self, query: &Query) -> Option<&Function> {
        self.functions_at(query.contract).find(|function| function.signature() == query.signature)
    }

    /// Whether a query stands for all results of a getter that has several, or one that is no word.
    pub(super) fn has_only_whole_result(&self, query: &Query) -> bool {
        query.output.is_none() && self.declaration(query).is_some_and(|function| result_class(function).is_none())
    }

    /// The class of the value that a query reads.
    pub(super) fn result_class(&self, query: &Query) -> Class {
        let result =
            self.declaration(query).and_then(|function| function.outputs.get(query.output.unwrap_or_default()));
        match self.has_only_whole_result(query) {
            true => Class::Bytes(32),
            false => result.and_then(|result| Class::of(&result.ty)).unwrap_or(Class::Unsigned),
        }
    }

    /// A word for the value of a place, from which variables are named.
    pub(super) fn noun(&self, place: &Place) -> String {
        let query = match place {
            Place::Ether(_) => return "balance".to_owned(),
            Place::Slot { .. } => return "value".to_owned(),
            Place::Getter(query) => query,
        };
        let outputs = self.declaration(query).map(|function| &function.outputs).filter(|outputs| outputs.len() > 1);
        let field = outputs.zip(query.output).map(|(outputs, at)| &*outputs[at].name).filter(|name| !name.is_empty());
        field.unwrap_or(query.name().trim_end_matches("Of")).to_owned()
    }

    /// The value that a query reads. One of several results needs a declaration first.
    pub(super) fn read_query(&self, query: &Query, arguments: &[Expr]) -> (Option<Statement>, Expr) {
        let has_several_results = self.declaration(query).is_some_and(|function| function.outputs.len() > 1);
        if !has_several_results || query.output.is_none() {
            let callee = (Some(query.contract), &*self.address(query.contract));
            return (None, self.read(callee, &query.signature, arguments, self.result_class(query)));
        }
        let name = self.local(&self.noun(&Place::Getter(query.clone())));
        let (declaration, value) = self.read_output(query, arguments, name);
        (Some(Statement::Tuple(declaration)), value)
    }

    /// The declaration of a variable for one of a getter's results, and that variable.
    pub(super) fn read_output(&self, query: &Query, arguments: &[Expr], name: String) -> (Destructuring, Expr) {
        let (callee, class) = (self.address(query.contract), self.result_class(query));
        let at = query.output.unwrap_or_default();
        let types = parameter_types(&query.signature);
        let arguments = converted(arguments, types);
        let outputs = self.declaration(query).map_or(&[][..], |function| &function.outputs);
        let is_elementary = outputs.get(at).is_some_and(|output| source_type(output) == output.ty);
        let typed = self.instance_at(query.contract).filter(|_| is_elementary);
        let typed = typed.and_then(|id| self.types.borrow_mut().view_call(id, &callee, &query.signature, &arguments));
        let (call, result_count) = typed.map(|(call, _)| (call, outputs.len())).unwrap_or_else(|| {
            let results = "uint256, ".repeat(at) + &type_name(class);
            let interface = self.abi.borrow_mut().getter(query.name(), types, &results);
            (format!("{interface}({callee}).{}({})", query.name(), arguments.join(", ")), at + 1)
        });
        let mut variables = vec![None; result_count];
        variables[at] = Some(format!("{} {name}", type_name(class)));
        (Destructuring { variables, call }, Expr { code: name, class })
    }

    /// The call of a getter that returns a value of this class first. `callee` is an expression for `address`, if that is known.
    pub(super) fn read(
        &self,
        (address, callee): (Option<Address>, &str),
        signature: &str,
        arguments: &[Expr],
        class: Class,
    ) -> Expr {
        let (name, types) = signature.trim_end_matches(')').split_once('(').unwrap_or((signature, ""));
        let arguments = converted(arguments, types);
        let instance = address.and_then(|address| self.instance_at(address));
        let typed = instance.and_then(|id| self.types.borrow_mut().getter(id, callee, signature, &arguments));
        let typed = typed.and_then(|(call, output)| {
            Expr::of_type(if output.contract.is_some() { format!("address({call})") } else { call }, &output.ty)
        });
        typed.map(|it| it.to(class)).unwrap_or_else(|| {
            let interface = self.abi.borrow_mut().getter(name, types, &type_name(class));
            Expr { code: format!("{interface}({callee}).{name}({})", arguments.join(", ")), class }
        })
    }
}

/// The parameter types in a signature, with commas between them.
fn parameter_types(signature: &str) -> &str {
    signature.trim_end_matches(')').split_once('(').map_or("", |(_, types)| types)
}

/// Expressions as arguments for parameters of these types.
fn converted(arguments: &[Expr], types: &str) -> Vec<String> {
    let argument = |(value, ty): (&Expr, &str)| {
        let (class, code) = (Class::of(ty).unwrap_or(value.class), bare(&value.code));
        match class {
            Class::Unsigned
                if value.class == class && code.starts_with(|it: char| it.is_ascii_digit()) && !code.contains(' ') =>
            {
                code
            }
            Class::Unsigned | Class::Signed if !ty.ends_with("256") => {
                format!("{ty}({})", value.clone().to(class).code)
            }
            _ => value.clone().to(class).code,
        }
    };
    arguments.iter().zip(types.split(',')).map(argument).collect()
}

/// The bits of a mask in an expression of type `bytes32`, as an unsigned integer.
pub(super) fn bits(word: &str, mask: U256) -> String {
    match (mask.count_ones(), mask.trailing_zeros()) {
        (256, _) => format!("uint256({word})"),
        (bits, 0) => format!("uint{bits}(uint256({word}))"),
        (bits, shift) => format!("uint{bits}(uint256({word}) >> {shift})"),
    }
}

/// The word in a slot, which is an expression of type `uint256`.
pub(super) fn load(account: &str, slot: &str) -> String {
    let hash = slot.strip_prefix("uint256(").filter(|it| it.starts_with("keccak256(") && it.ends_with(")))"));
    match hash.and_then(|hash| hash.strip_suffix(')')) {
        Some(hash) => format!("uint256(vm.load({account}, {hash}))"),
        None => format!("uint256(vm.load({account}, bytes32(uint256({slot}))))"),
    }
}

/// A word as a number literal.
pub(super) fn number(word: U256) -> String {
    if word.bit_len() > 160 { format!("{word:#066x}") } else { integer(&word.to_string()) }
}

/// A word as an expression of type `bytes32`.
pub(super) fn bytes32(word: U256) -> String {
    if word.bit_len() > 160 { number(word) } else { format!("bytes32(uint256({}))", number(word)) }
}

/// The ABI type of the first word that the last call returns.
pub(super) fn returned_type(replay: &Replay<'_>) -> String {
    let declared = replay.transaction.as_ref().and_then(|call| {
        let output = replay.harness.calls.function(call.call).outputs.first()?;
        Some(output.ty.to_string()).filter(|ty| Class::of(ty).is_some())
    });
    declared.unwrap_or_else(|| "uint256".to_owned())
}

pub(super) fn result_class(function: &Function) -> Option<Class> {
    if let [only] = &function.outputs[..] { Class::of(&only.ty) } else { None }
}

pub(super) fn type_name(class: Class) -> String {
    match class {
        Class::Unsigned => "uint256".to_owned(),
        Class::Signed => "int256".to_owned(),
        Class::Address => "address".to_owned(),
        Class::Bool => "bool".to_owned(),
        Class::Bytes(length) => format!("bytes{length}"),
    }
}
