//! The values that assertions compare: literals, the results of getters, and words of storage.

use crate::regression::{
    abi::{bare, integer},
    write::Writer,
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, I256, U256, hex};
use bellwether_oracle::oracle::Replay;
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
        let code = match class {
            Class::Unsigned if word == U256::MAX => "type(uint256).max".to_owned(),
            Class::Unsigned => format!("uint256({word})"),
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
        let id = self.instance_at(address);
        let built_in = id.and_then(|id| self.harness.blueprint(id).built_in()).map(|(_, abi)| abi);
        let compiled = || Some(&self.harness.build.contract(self.harness.contract_of(id?)?).abi);
        built_in.or_else(compiled).into_iter().flat_map(|abi| abi.functions())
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
        let argument = |(value, ty): (&Expr, &str)| {
            let (class, code) = (Class::of(ty).unwrap_or(value.class), bare(&value.code));
            match class {
                Class::Unsigned
                    if value.class == class
                        && code.starts_with(|it: char| it.is_ascii_digit())
                        && !code.contains(' ') =>
                {
                    code
                }
                Class::Unsigned | Class::Signed if !ty.ends_with("256") => {
                    format!("{ty}({})", value.clone().to(class).code)
                }
                _ => value.clone().to(class).code,
            }
        };
        let arguments = Vec::from_iter(arguments.iter().zip(types.split(',')).map(argument));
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
