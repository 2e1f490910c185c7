//! Translates an annotation's failing clause into test assertions. The test reads state through getters or raw storage.
//! Values that a fix cannot change are taken from the finding as constants.

use super::{
    layout::{Data, Lines},
    pin::Pin,
};
use crate::{
    code::{Layout, StorageField, StorageType},
    compile::Span,
    evm::CallTarget,
    finding::annotation::failed_clause,
    finding::model::Finding,
    input::print::solidity_string,
    oracle::Replay,
    spec::{Class, Expression, Kind},
    witness::BrokenAnnotation,
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, I256, U256, U512, hex};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum nesting depth of inlined `#define` functions.
const MAX_DEPTH: usize = 8;

/// The error says why a test cannot check an annotation, as a clause that follows "because ".
type Result<T> = std::result::Result<T, &'static str>;

const HIDDEN: &str = "the annotation uses an internal function or a value that a test cannot read";

/// The checks around the last call of a finding.
pub(super) fn pin(
    (finding, broken): (&Finding, &BrokenAnnotation),
    replay: &Replay<'_>,
    message: &str,
    name: &dyn Fn(Address) -> String,
) -> Result<Pin> {
    let harness = replay.harness;
    let (annotation, (guards, clause)) = broken.written(harness).zip(failed_clause(broken, harness)).ok_or(HIDDEN)?;
    let Some(transaction) = &replay.transaction else {
        return Err("the annotation is already false after the deployment");
    };
    if harness.calls.property(transaction.call).is_some() {
        return Err("it is false inside of a test, and forge does not check annotations");
    }
    let called = match &replay.call.target {
        CallTarget::Account(to, data) if *to == broken.account => harness
            .build
            .contract(broken.contract)
            .abi
            .functions()
            .find(|it| data.starts_with(it.selector().as_slice())),
        _ => None,
    };
    let source = harness.build.source(finding.violation.place.source);
    let inside = source.ast.function_at(Span::new(annotation.anchor, annotation.anchor + 1));
    let annotated = inside.filter(|it| it.span.start == annotation.anchor).map(|it| it.name.as_str());
    let annotated = annotated.or(annotation.member.as_ref().map(|it| it.name.as_str()));
    let is_at_the_end = match annotation.kind {
        Kind::Invariant(_) => true,
        Kind::IfSucceeds(_) => called.is_some_and(|called| annotated.map_or(inside.is_none(), |it| it == called.name)),
        _ => false,
    };
    if !is_at_the_end {
        return Err("the annotation is checked in the middle of a call");
    }
    let layout = harness.programs.layout(&harness.build, broken.contract).ok_or(HIDDEN)?;
    let called = called.filter(|_| annotated.is_some());
    let (lines, variables) = Default::default();
    let mut writer =
        Writer { replay, broken, layout: &layout, called, name, lines, variables, is_old: false, depth: 0 };
    writer.lines[1].line("if (!success) return;");
    for guard in &guards {
        let guard = writer.term(guard)?.code;
        writer.lines[1].line(&format!("if (!({guard})) return;"));
    }
    let condition = writer.term(&clause)?.code;
    let [before, mut after] = writer.lines;
    after.line(&format!("// {clause}"));
    after.require(&condition, message);
    Ok(Pin { before: before.text, after: after.text })
}

/// An expression of the test. Its integers have 256 bits.
#[derive(Clone)]
struct Term {
    code: String,
    class: Class,
}

/// A storage location: its slot as an expression, its byte offset, and its type.
struct Stored<'a> {
    slot: String,
    byte: usize,
    ty: &'a StorageType,
}

struct Writer<'a> {
    replay: &'a Replay<'a>,
    broken: &'a BrokenAnnotation,
    layout: &'a Layout,
    /// The annotated function.
    called: Option<&'a Function>,
    name: &'a dyn Fn(Address) -> String,
    /// The statements before the call and after it.
    lines: [Lines; 2],
    /// The variables declared so far, keyed by `is_old` and their initializer expression.
    variables: BTreeMap<(bool, String), Term>,
    is_old: bool,
    depth: usize,
}

impl<'a> Writer<'a> {
    fn term(&mut self, expression: &Expression) -> Result<Term> {
        let term = |code: String, class| Ok(Term { code, class });
        let root = root(expression);
        match expression {
            Expression::Literal(text) => {
                term(text.clone(), if matches!(&**text, "true" | "false") { Class::Bool } else { Class::Unsigned })
            }
            Expression::Old(inner) => {
                let outer = std::mem::replace(&mut self.is_old, true);
                self.term(inner).inspect(|_| self.is_old = outer)
            }
            Expression::Name(name) if name == "this" => term(self.account(), Class::Address),
            Expression::Name(name) if name == "$result" || self.is_result(name) => {
                let class = self.called.and_then(result_class).ok_or(HIDDEN)?;
                term(format!("abi.decode(result, ({}))", type_name(class)), class)
            }
            Expression::Member(base, member) if member == "balance" && self.stored(expression).is_err() => {
                let account = self.term(base)?.code;
                Ok(self.variable("balance", format!("{account}.balance"), Class::Unsigned))
            }
            Expression::Member(base, _) if base.to_string().starts_with("type(") => {
                term(expression.to_string(), Class::Unsigned)
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if self.is_state(root) => {
                let (code, class) = self.read(expression)?;
                Ok(self.variable(root.unwrap_or_default(), code, class))
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if root.is_some() => {
                let text = expression.to_string();
                let (operand, word) = self.broken.operands.iter().find(|(it, _)| it.text == text).ok_or(HIDDEN)?;
                term(self.literal(operand.class, *word), operand.class)
            }
            Expression::Call(callee, arguments) => match expression.summed().filter(|it| self.is_state(self::root(it)))
            {
                Some(summed) => self.sum(summed),
                None => self.call(callee, arguments),
            },
            Expression::Unary(..) | Expression::Binary(..) | Expression::Conditional(_) => self.operation(expression),
            _ => Err(HIDDEN),
        }
    }

    fn operation(&mut self, expression: &Expression) -> Result<Term> {
        let parts = expression.parts().into_iter().map(|part| self.term(part)).collect::<Result<Vec<_>>>()?;
        let codes = Vec::from_iter(parts.iter().map(|it| it.code.clone()));
        let class = match expression {
            _ if expression.comparison().is_some() => Class::Bool,
            Expression::Unary("-", _) => Class::Signed,
            Expression::Conditional(_) => parts[1].class,
            _ => parts.iter().map(|it| it.class).find(|it| *it != Class::Unsigned).unwrap_or(Class::Unsigned),
        };
        let code = match expression {
            Expression::Binary("==>", _) => format!("(!({}) || ({}))", codes[0], codes[1]),
            _ => expression.compose(&codes),
        };
        Ok(Term { code, class })
    }

    fn call(&mut self, callee: &Expression, arguments: &[Expression]) -> Result<Term> {
        let (harness, own) = (self.replay.harness, callee.name().unwrap_or_default());
        let mut definitions = harness.programs.annotations().all.values().filter_map(|it| match &it.written.kind {
            Kind::Define { name, parameters, body, .. } if name == own => Some((parameters, body)),
            _ => None,
        });
        if let (Some((parameters, body)), None, ..MAX_DEPTH) = (definitions.next(), definitions.next(), self.depth) {
            let passed = |name: &str| arguments.get(parameters.iter().position(|(_, it)| it == name)?).cloned();
            self.depth += 1;
            return self.term(&body.substituted(&passed)).inspect(|_| self.depth -= 1);
        }
        let values = arguments.iter().map(|it| self.term(it)).collect::<Result<Vec<_>>>()?;
        match (Class::of(own), &values[..]) {
            (Some(class), [only]) => {
                let narrow = format!("{own}({})", only.code);
                let is_narrow = matches!(class, Class::Unsigned | Class::Signed)
                    && own.ends_with(char::is_numeric)
                    && !own.ends_with("256");
                return Ok(Term {
                    code: if is_narrow { format!("{}({narrow})", type_name(class)) } else { narrow },
                    class,
                });
            }
            (None, [only]) if own == "payable" || harness.build.find_contract("", own).is_some() => {
                return Ok(only.clone());
            }
            _ => {}
        }
        let (account, name, contracts) = match callee {
            Expression::Member(receiver, name) => {
                (self.term(receiver)?.code, name.as_str(), &harness.build.contracts[..])
            }
            _ => (self.account(), own, std::slice::from_ref(harness.build.contract(self.broken.contract))),
        };
        let functions = contracts
            .iter()
            .flat_map(|it| it.abi.function(name))
            .flatten()
            .filter(|it| it.inputs.len() == values.len());
        let mut signatures = BTreeSet::from_iter(functions.clone().map(Function::signature)).into_iter();
        let (Some(signature), None) = (signatures.next(), signatures.next()) else { return Err(HIDDEN) };
        let class = functions.filter_map(result_class).next().ok_or(HIDDEN)?;
        let code = ask(&account, &signature, &values, class);
        Ok(self.variable(name, code, class))
    }

    /// Sums a mapping over the keys that it has before or after the call, and over the accounts in that call.
    fn sum(&mut self, summed: &Expression) -> Result<Term> {
        let (mut mapping, mut members) = (summed, Vec::new());
        while let Expression::Member(base, member) = mapping {
            members.insert(0, member);
            mapping = base;
        }
        let Stored { slot, ty: StorageType::Mapping(key, _), .. } = self.stored(mapping)? else { return Err(HIDDEN) };
        let (slot, class) = (slot.parse().map_err(|_| HIDDEN)?, class_of(key)?);
        let Replay { before, after, call, harness, .. } = self.replay;
        let mut keys =
            BTreeSet::from_iter([before, after].into_iter().flat_map(|it| it.mapping_keys(self.broken.account, slot)));
        if let (Class::Address, CallTarget::Account(_, data)) = (class, &call.target) {
            let words = data.get(4..).unwrap_or_default().chunks_exact(32).map(U256::from_be_slice);
            keys.extend(
                words.filter(|it| it.bit_len() <= 160 && harness.name_of(Address::from_word((*it).into())).is_some()),
            );
            keys.insert(call.sender.into_word().into());
        }
        let mut parts = Vec::new();
        for key in keys {
            let element = Expression::Index([mapping.clone(), Expression::Literal(self.literal(class, key))].into());
            parts.push(
                self.read(
                    &members.iter().fold(element, |it, member| Expression::Member(it.into(), (*member).clone())),
                )?,
            );
        }
        let class = parts.first().map_or(Class::Unsigned, |it| it.1);
        let total = self.variable("sum", parts.first().map_or("0", |it| &it.0).to_owned(), class);
        let lines = &mut self.lines[usize::from(!self.is_old)];
        // Evict the accumulator from the cache, since another sum may start with the same term.
        self.variables.retain(|_, it| it.code != total.code || parts.len() < 2);
        parts.iter().skip(1).for_each(|(code, _)| lines.line(&format!("{} += {code};", total.code)));
        Ok(total)
    }

    /// The code that reads a state variable, element or member. Prefers the getter, since a fix may move the slot.
    fn read(&mut self, path: &Expression) -> Result<(String, Class)> {
        let (mut base, mut keys) = (path, Vec::new());
        while let Expression::Index(parts) = base {
            keys.insert(0, self.term(&parts[1])?);
            base = &parts[0];
        }
        let abi = &self.replay.harness.build.contract(self.broken.contract).abi;
        let getter =
            base.name().and_then(|name| abi.function(name)?.first()).filter(|it| it.inputs.len() == keys.len());
        if let Some((getter, class)) = getter.and_then(|it| Some((it, result_class(it)?))) {
            return Ok((ask(&self.account(), &getter.signature(), &keys, class), class));
        }
        let Stored { slot, byte, ty } = self.stored(path)?;
        let (class, bits) = (class_of(ty)?, 8 * ty.packed_bytes().ok_or(HIDDEN)?);
        let shift = if byte == 0 { String::new() } else { format!(" >> {}", 8 * byte) };
        let word = format!("_wordAt({}, {slot}){shift}", self.account());
        let word = if bits == 256 { word } else { format!("uint{bits}({word})") };
        let code = match class {
            Class::Unsigned => word,
            Class::Signed => format!("int{bits}({word})"),
            Class::Bool => format!("{word} != 0"),
            Class::Address | Class::Bytes(_) => format!("{}({word})", type_name(class)),
        };
        Ok((code, class))
    }

    fn stored(&mut self, path: &Expression) -> Result<Stored<'a>> {
        static LENGTH: std::sync::LazyLock<StorageType> =
            std::sync::LazyLock::new(|| StorageType::Value("uint256".to_owned(), 32));
        let field = |fields: &'a [StorageField], name: &str, base: Option<String>| {
            let field = fields.iter().rfind(|it| it.name == name).ok_or(HIDDEN)?;
            let (slot, byte) = field.begin.div_rem(U512::from(32));
            let slot = match base {
                None => slot.to_string(),
                Some(base) if slot.is_zero() => base,
                Some(base) => format!("{base} + {slot}"),
            };
            Ok(Stored { slot, byte: byte.to(), ty: &field.ty })
        };
        let layout = self.layout;
        match path {
            Expression::Name(name) if self.is_state(Some(name)) => field(&layout.fields, name, None),
            Expression::Member(base, member) => match self.stored(base)? {
                Stored { slot, ty: StorageType::Struct(name), .. } => {
                    field(layout.structs.get(name).ok_or(HIDDEN)?, member, Some(slot))
                }
                Stored { slot, ty: StorageType::Array(_, None), .. } if member == "length" => {
                    Ok(Stored { slot, byte: 0, ty: &LENGTH })
                }
                _ => Err(HIDDEN),
            },
            Expression::Index(parts) => match (self.stored(&parts[0])?, self.term(&parts[1])?.code) {
                (Stored { slot, ty: StorageType::Mapping(key_type, ty), .. }, key) if class_of(key_type).is_ok() => {
                    Ok(Stored { slot: format!("uint256(keccak256(abi.encode({key}, {slot})))"), byte: 0, ty })
                }
                (Stored { slot, ty: StorageType::Array(ty, length), .. }, index) if ty.packed_bytes() > Some(16) => {
                    let first = if length.is_some() { slot } else { format!("uint256(keccak256(abi.encode({slot})))") };
                    Ok(Stored { slot: format!("{first} + ({index})"), byte: 0, ty })
                }
                _ => Err(HIDDEN),
            },
            _ => Err(HIDDEN),
        }
    }

    /// Declares a variable initialized to `code`. Inside `old()`, the declaration precedes the call.
    fn variable(&mut self, stem: &str, code: String, class: Class) -> Term {
        if let Some(known) = self.variables.get(&(self.is_old, code.clone())) {
            return known.clone();
        }
        let lines = &mut self.lines[usize::from(!self.is_old)];
        let first = format!("{}{}", stem.trim_start_matches('_'), if self.is_old { "Before" } else { "After" });
        let mut names = std::iter::once(first.clone()).chain((2..).map(|number| format!("{first}{number}")));
        let name = names.find(|it| !lines.text.contains(&format!(" {it} ="))).unwrap_or_default();
        lines.line(&format!("{} {name} = {code};", type_name(class)));
        self.variables.entry((self.is_old, code)).or_insert(Term { code: name, class }).clone()
    }

    fn literal(&self, class: Class, word: U256) -> String {
        match class {
            Class::Unsigned => format!("uint256({word})"),
            Class::Signed => format!("int256({})", I256::from_raw(word)),
            Class::Address => (self.name)(Address::from_word(word.into())),
            Class::Bool => (!word.is_zero()).to_string(),
            Class::Bytes(length) => {
                format!("bytes{length}(hex\"{}\")", hex::encode(&word.to_be_bytes::<32>()[..length.into()]))
            }
        }
    }

    fn account(&self) -> String {
        (self.name)(self.broken.account)
    }

    fn is_result(&self, name: &str) -> bool {
        self.called.is_some_and(|it| it.outputs.iter().any(|output| output.name == name))
    }

    fn is_state(&self, name: Option<&str>) -> bool {
        let is_parameter = |name: &str| self.called.is_some_and(|it| it.inputs.iter().any(|input| input.name == name));
        name.is_some_and(|name| !is_parameter(name) && self.layout.fields.iter().any(|it| it.name == name))
    }
}

/// The name at the start of a chain of members and indices.
fn root(expression: &Expression) -> Option<&str> {
    match expression {
        Expression::Member(..) | Expression::Index(_) => root(expression.parts()[0]),
        _ => expression.name(),
    }
}

/// A static call that returns one word.
fn ask(account: &str, signature: &str, arguments: &[Term], class: Class) -> String {
    let arguments = std::iter::once(solidity_string(signature)).chain(arguments.iter().map(|it| it.code.clone()));
    let word =
        format!("_ask({account}, {})", Data::Encoded("abi.encodeWithSignature", arguments.collect()).expression());
    match class {
        Class::Unsigned => word,
        Class::Signed => format!("int256({word})"),
        Class::Address => format!("address(uint160({word}))"),
        Class::Bool => format!("{word} != 0"),
        Class::Bytes(length) => format!("bytes{length}(bytes32({word}))"),
    }
}

fn result_class(function: &Function) -> Option<Class> {
    if let [only] = &function.outputs[..] { Class::of(&only.ty) } else { None }
}

fn class_of(ty: &StorageType) -> Result<Class> {
    match ty {
        StorageType::Value(name, _) => Class::of(name).ok_or(HIDDEN),
        StorageType::Contract => Ok(Class::Address),
        StorageType::Enum(_) => Ok(Class::Unsigned),
        _ => Err(HIDDEN),
    }
}

fn type_name(class: Class) -> String {
    match class {
        Class::Unsigned => "uint256".to_owned(),
        Class::Signed => "int256".to_owned(),
        Class::Address => "address".to_owned(),
        Class::Bool => "bool".to_owned(),
        Class::Bytes(length) => format!("bytes{length}"),
    }
}
