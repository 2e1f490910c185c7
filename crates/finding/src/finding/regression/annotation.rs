//! Translates an annotation's failing clause into test assertions. The test reads state through getters or raw storage.
//! Values that a fix cannot change are taken from the finding as constants.

use super::{
    layout::{Data, Lines, WIDTH},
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
    spec::{Class, Ending, Expression, Kind, Quantifier},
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
const WIDE: &str = "a number in the annotation needs more than 256 bits";
const KEYS: &str = "a test cannot list the keys of the mapping";
const NESTED: &str = "the annotation has a quantifier or `old()` for each element of a range";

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
        Kind::IfSucceeds(_) | Kind::Outcome(..) => {
            called.is_some_and(|called| annotated.map_or(inside.is_none(), |it| it == called.name))
        }
        _ => false,
    };
    if !is_at_the_end {
        return Err("the annotation is checked in the middle of a call");
    }
    let layout = harness.programs.layout(&harness.build, broken.contract).ok_or(HIDDEN)?;
    let called = called.filter(|_| annotated.is_some());
    let (lines, variables) = Default::default();
    let mut writer = Writer {
        replay,
        broken,
        layout: &layout,
        called,
        name,
        lines,
        variables,
        is_old: false,
        depth: 0,
        bound: None,
    };
    if matches!(annotation.kind, Kind::Outcome(..)) {
        return Ok(writer.outcome(&clause, message));
    }
    if broken.is_wide {
        return Err(WIDE);
    }
    writer.lines[1].line("if (!success) return;");
    for guard in &guards {
        let guard = writer.term(guard)?.code;
        writer.lines[1].line(&format!("if (!({guard})) return;"));
    }
    let condition = writer.term(&clause)?.code;
    let [before, mut after] = writer.lines;
    after.line(&format!("// {clause}"));
    after.require(&condition, message);
    Ok(tidied(&layout, [before, after]))
}

/// Names the slots of namespaces, and exempts the statements that are still too long from `forge fmt`.
fn tidied(layout: &Layout, lines: [Lines; 2]) -> Pin {
    let (mut texts, mut slots) = (lines.map(|it| it.text), Lines::default());
    for field in layout.namespaces.values().flatten() {
        let slot = field.begin >> 5_usize;
        if slot.bit_len() > 192 && texts.iter().any(|it| it.contains(&slot.to_string())) {
            let name = unused_name(&format!("{}Slot", field.name.trim_start_matches('_')), &slots);
            slots.line(&format!("uint256 {name} = {slot:#x};"));
            texts = texts.map(|it| it.replace(&slot.to_string(), &name));
        }
    }
    let exempted = |line: &str| match line.len() > WIDTH && line.ends_with(';') {
        true => format!("{}// forgefmt: disable-next-line\n{line}\n", &line[..line.len() - line.trim_start().len()]),
        false => format!("{line}\n"),
    };
    let [before, after] = texts.map(|it| String::from_iter(it.lines().map(exempted)));
    Pin { before: slots.text + &before, after }
}

fn unused_name(stem: &str, lines: &Lines) -> String {
    let mut names = std::iter::once(stem.to_owned()).chain((2..).map(|number| format!("{stem}{number}")));
    names.find(|it| !lines.text.contains(&format!(" {it} ="))).unwrap_or_default()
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
    /// Inside of a quantifier, its variable and that variable's value.
    bound: Option<(String, Term)>,
}

impl<'a> Writer<'a> {
    /// Asserts that the call ends the other way. A fix may instead change the condition, so the test reads it if it can.
    fn outcome(mut self, condition: &Expression, message: &str) -> Pin {
        self.is_old = true;
        // On entry, a balance already includes the call's value.
        let is_readable = !self.broken.is_wide
            && !condition.any(&|it| matches!(it, Expression::Member(_, name) if name == "balance"));
        let code = self.term(condition).ok().filter(|_| is_readable && !self.variables.is_empty()).map(|it| it.code);
        let is_iff = self
            .broken
            .written(self.replay.harness)
            .is_some_and(|it| matches!(it.kind, Kind::Outcome(Ending::RevertsIff, _)));
        let [before, mut after] = if code.is_some() { self.lines } else { Default::default() };
        let ending = if self.broken.has_reverted { "success" } else { "!success" };
        let assertion = match code {
            Some(code) if is_iff => format!("success != ({code})"),
            Some(code) => {
                after.line(&format!("if (!({code})) return;"));
                ending.to_owned()
            }
            None => ending.to_owned(),
        };
        after.require(&assertion, message);
        tidied(self.layout, [before, after])
    }

    fn term(&mut self, expression: &Expression) -> Result<Term> {
        let term = |code: String, class| Ok(Term { code, class });
        let root = root(expression);
        let variable = self.root_variable(expression);
        if let Some((name, value)) = &self.bound {
            match expression {
                Expression::Name(it) if it == name => return Ok(value.clone()),
                Expression::Old(inner) if !self.is_old && inner.mentions(name) => return Err(NESTED),
                _ if matches!(expression, Expression::Forall { .. }) || expression.summed().is_some() => {
                    return Err(NESTED);
                }
                _ => {}
            }
        }
        match expression {
            Expression::Literal(text) => {
                term(text.clone(), if matches!(&**text, "true" | "false") { Class::Bool } else { Class::Unsigned })
            }
            Expression::Old(inner) if self.is_old => self.term(inner),
            Expression::Old(inner) => {
                let bound = self.bound.take();
                self.is_old = true;
                self.term(inner).inspect(|_| (self.is_old, self.bound) = (false, bound))
            }
            Expression::Forall { quantifier, name, range, body, .. } => self.quantified(*quantifier, name, range, body),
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
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if variable.is_some() => {
                let (code, class) = self.read(expression)?;
                Ok(self.variable(variable.map_or("", |it| &it.name), code, class))
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if root.is_some() => {
                let text = expression.to_string();
                let (operand, word) = self.broken.operands.iter().find(|(it, _)| it.text == text).ok_or(HIDDEN)?;
                term(self.literal(operand.class, *word), operand.class)
            }
            Expression::Call(callee, arguments) => {
                match expression.summed().filter(|it| self.root_variable(it).is_some()) {
                    Some(summed) => self.sum(summed),
                    None => self.call(callee, arguments),
                }
            }
            Expression::Unary(..) | Expression::Binary(..) | Expression::Conditional(_) => self.operation(expression),
            _ => Err(HIDDEN),
        }
    }

    fn operation(&mut self, expression: &Expression) -> Result<Term> {
        let expression = &without_subtraction(expression);
        let parts = expression.parts().into_iter().map(|part| self.term(part)).collect::<Result<Vec<_>>>()?;
        let is_signed = match expression {
            Expression::Unary("-", _) => true,
            Expression::Binary("**" | "<<" | ">>", _) => false,
            _ => parts.iter().any(|it| it.class == Class::Signed),
        };
        let codes =
            Vec::from_iter(parts.iter().map(|Term { code, class }| match is_signed && *class == Class::Unsigned {
                true if code.parse::<U256>().is_err() => format!("int256({code})"),
                _ => code.clone(),
            }));
        let class = match expression {
            _ if expression.comparison().is_some() => Class::Bool,
            Expression::Conditional(_) if !is_signed => parts[1].class,
            _ if is_signed => Class::Signed,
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
            let Term { code, class } = self.term(&body.substituted(&passed)).inspect(|_| self.depth -= 1)?;
            return Ok(Term { code: if code.contains(' ') { format!("({code})") } else { code }, class });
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

    /// Folds the body over a range of numbers, or over the keys that a mapping has in the finding.
    fn quantified(
        &mut self,
        quantifier: Quantifier,
        name: &str,
        range: &[Expression],
        body: &Expression,
    ) -> Result<Term> {
        let index = || vec![Term { code: "index_".to_owned(), class: Class::Unsigned }];
        let (values, ends) = match range {
            [start, end] => (index(), Some((self.term(start)?.code, self.term(end)?.code))),
            _ => match self.stored(&range[0])? {
                Stored { ty: StorageType::Array(_, length), slot, .. } => {
                    let end =
                        length.map_or_else(|| format!("_wordAt({}, {slot})", self.account()), |it| it.to_string());
                    (index(), Some(("0".to_owned(), end)))
                }
                // The fix of an `exists` may add any key.
                Stored { ty: StorageType::Mapping(key, _), slot, .. } if quantifier != Quantifier::Any => {
                    let (class, state) =
                        (class_of(key)?, if self.is_old { &self.replay.before } else { &self.replay.after });
                    let keys =
                        BTreeSet::from_iter(state.mapping_keys(self.broken.account, slot.parse().map_err(|_| KEYS)?));
                    (keys.into_iter().map(|key| Term { code: self.literal(class, key), class }).collect(), None)
                }
                _ => return Err(KEYS),
            },
        };
        let terms = values.into_iter().map(|value| {
            self.bound = Some((name.to_owned(), value));
            self.term(body).inspect(|_| self.bound = None)
        });
        let terms = terms.collect::<Result<Vec<_>>>()?;
        let (stem, start, operator) = match quantifier {
            Quantifier::All => ("all", "true", "&&"),
            Quantifier::Any => ("any", "false", "||"),
            Quantifier::Sum => ("sum", "0", "+"),
        };
        let total = self.variable(stem, start.to_owned(), terms.first().ok_or(KEYS)?.class);
        self.variables.retain(|_, it| it.code != total.code);
        let lines = &mut self.lines[usize::from(!self.is_old)];
        for step in terms.iter().map(|it| format!("{0} = {0} {operator} ({1});", total.code, it.code)) {
            match &ends {
                Some((start, end)) => {
                    lines.line(&format!("for (uint256 index_ = {start}; index_ < {end}; index_++) {{"));
                    lines.line(&format!("    {step}"));
                    lines.line("}");
                }
                None => lines.line(&step),
            }
        }
        Ok(total)
    }

    /// Sums a mapping over the keys that it has before or after the call, and over the accounts in that call.
    fn sum(&mut self, summed: &Expression) -> Result<Term> {
        let (mut mapping, mut members) = (summed, Vec::new());
        while let Expression::Member(base, member) = mapping
            && self.state_variable(mapping).is_none()
        {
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
        if let Some(variable) = self.state_variable(path) {
            return field(std::slice::from_ref(variable), &variable.name, None);
        }
        match path {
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

    /// Declares a variable initialized to `code`. Inside `old()`, the declaration precedes the call. Inside of
    /// a quantifier there is none, to spare the stack.
    fn variable(&mut self, stem: &str, code: String, class: Class) -> Term {
        if self.bound.is_some() {
            let is_typed = matches!(class, Class::Address | Class::Bytes(_));
            return Term { code: if is_typed { code } else { format!("{}({code})", type_name(class)) }, class };
        }
        if let Some(known) = self.variables.get(&(self.is_old, code.clone())) {
            return known.clone();
        }
        let lines = &mut self.lines[usize::from(!self.is_old)];
        let first = format!("{}{}", stem.trim_start_matches('_'), if self.is_old { "Before" } else { "After" });
        let name = unused_name(&first, lines);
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

    /// The variable that `name` or `Base.name` means.
    fn state_variable(&self, expression: &Expression) -> Option<&'a StorageField> {
        let (owner, name) = expression.qualified()?;
        let is_parameter =
            self.called.is_some_and(|it| it.inputs.iter().any(|input| input.name == owner.unwrap_or(name)));
        let all = self.layout.namespaces.values().flatten().chain(&self.layout.fields);
        let mut named = all.filter(|it| it.name == name && !is_parameter);
        named.rfind(|it| owner.is_none_or(|owner| it.is_declared_by(&self.replay.harness.build, owner)))
    }

    /// The variable at the start of a chain of members and indices.
    fn root_variable(&self, expression: &Expression) -> Option<&'a StorageField> {
        self.state_variable(expression).or_else(|| match expression {
            Expression::Member(..) | Expression::Index(_) => self.root_variable(expression.parts()[0]),
            _ => None,
        })
    }
}

/// Moves the subtracted terms of a comparison to its other side, since a negative difference would revert in a test.
fn without_subtraction(expression: &Expression) -> Expression {
    fn sort(term: &Expression, side: usize, sides: &mut [Vec<Expression>; 2]) {
        match term {
            Expression::Binary(operator @ ("+" | "-"), parts) if term.any(&|it| it.name().is_some()) => {
                sort(&parts[0], side, sides);
                sort(&parts[1], side ^ usize::from(*operator == "-"), sides);
            }
            _ => sides[side].push(term.clone()),
        }
    }
    let Some((operator, written)) = expression.comparison() else { return expression.clone() };
    // Adding to the highest value of a type would overflow instead.
    if expression.mentions("type") {
        return expression.clone();
    }
    let mut sides = Default::default();
    written.iter().enumerate().for_each(|(side, it)| sort(it, side, &mut sides));
    match sides.map(|terms| terms.into_iter().reduce(|sum, term| Expression::Binary("+", [sum, term].into()))) {
        [Some(left), Some(right)] => Expression::Binary(operator, [left, right].into()),
        _ => expression.clone(),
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
