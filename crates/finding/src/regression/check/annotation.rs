//! Translates an annotation's failing clause into test assertions. The test reads state through getters or raw storage.
//! Values that a fix cannot change are taken from the finding as constants.

use super::{
    condition::{is_constant, negated, without_subtraction},
    values::{Expr, load, result_class, type_name},
};
use crate::{
    annotation::failed_clause,
    model::Finding,
    regression::{
        abi::bare,
        model::{self, Check, Claim, Statement, code_of, simple, uses},
        write::Writer,
    },
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, U256, U512};
use bellwether_evm::{
    code::{Layout, StorageField, StorageType},
    evm::CallTarget,
};
use bellwether_oracle::{oracle::Replay, witness::BrokenAnnotation};
use bellwether_source::{
    compile::Span,
    spec::{Class, Expression, Kind, Quantifier, RevertKeyword},
};
use std::collections::{BTreeMap, BTreeSet};

/// The maximum nesting depth of inlined `#define` functions.
const MAX_DEPTH: usize = 8;
/// The longest read that stays inside the assertion, in bytes.
const MAX_INLINE: usize = 40;
/// The variable for the keys of a summed mapping. No annotation can name it.
const KEY: &str = "#key";

/// The error says why a test cannot check an annotation, as a clause that follows "because ".
type Result<T> = std::result::Result<T, &'static str>;

const HIDDEN: &str = "the annotation uses an internal function or a value that a test cannot read";
const WIDE: &str = "a number in the annotation needs more than 256 bits";
const KEYS: &str = "a test cannot list the keys of the mapping";
const NESTED: &str = "the annotation has a quantifier or `old()` for each element of a range";

/// The checks around the last call of a finding.
pub(super) fn check(
    writer: &Writer<'_>,
    (finding, broken): (&Finding, &BrokenAnnotation),
    replay: &Replay<'_>,
) -> Result<Check> {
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
            .find(|function| data.starts_with(function.selector().as_slice())),
        _ => None,
    };
    let source = harness.build.source(finding.violation.place.source);
    let inside = source.ast.function_at(Span::new(annotation.anchor, annotation.anchor + 1));
    let annotated = inside.filter(|it| it.span.start == annotation.anchor).map(|it| it.name.as_str());
    let annotated = annotated.or(annotation.member.as_ref().map(|member| member.name.as_str()));
    let is_at_the_end = match annotation.kind {
        Kind::Invariant(_) => true,
        Kind::IfSucceeds(_) | Kind::Outcome(..) => {
            called.is_some_and(|called| annotated.map_or(inside.is_none(), |it| it == called.name))
        }
        Kind::IfUpdated(_) => broken.holds_until_the_end(replay),
        _ => false,
    };
    if !is_at_the_end {
        return Err("the annotation is checked in the middle of a call");
    }
    let layout = harness.programs.layout(&harness.build, broken.contract).ok_or(HIDDEN)?;
    let called = called.filter(|_| annotated.is_some());
    let (lines, variables) = Default::default();
    let mut clauses = Clauses {
        replay,
        broken,
        layout: &layout,
        called,
        writer,
        lines,
        variables,
        is_old: false,
        depth: 0,
        bound: None,
    };
    if matches!(annotation.kind, Kind::Outcome(..)) {
        return Ok(clauses.outcome(&clause));
    }
    if broken.is_wide {
        return Err(WIDE);
    }
    if matches!(annotation.kind, Kind::IfUpdated(_)) {
        let is_annotated =
            |field: &&StorageField| field.declaration.is_some_and(|(_, span)| span.start == annotation.anchor);
        let variable = Expression::Name(layout.fields.iter().find(is_annotated).ok_or(HIDDEN)?.name.clone());
        let is_kept = Expression::Binary("==", Box::new([variable.clone(), Expression::Old(Box::new(variable))]));
        // A fix may leave the variable alone.
        let is_kept = clauses.term(&is_kept)?.code;
        clauses.lines[1].push(simple!("if ({is_kept}) return"));
    }
    for guard in &guards {
        let is_false = clauses.term(&negated(guard))?.code;
        // A condition on the call's own arguments is true, as it was in the finding.
        if !is_constant(&is_false) {
            clauses.lines[1].push(simple!("if ({is_false}) return"));
        }
    }
    let claim = clauses.claim(&clause)?;
    clauses.lines[1].push(Statement::Assert(claim));
    let result =
        called.and_then(|called| called.outputs.first()).filter(|_| uses(&code_of(&clauses.lines[1]), "result"));
    let ending = match annotation.kind {
        // An invariant held before the call.
        Kind::Invariant(_) if replay.before.moment() == replay.after.moment() => model::ExpectedEnd::Any,
        _ => model::ExpectedEnd::IfSucceeds(result.map(|it| it.ty.clone())),
    };
    Ok(clauses.finish(ending))
}

/// A storage location: its slot as an expression, its byte offset, and its type.
struct Stored<'a> {
    slot: String,
    byte: usize,
    ty: &'a StorageType,
}

/// Translates the clauses of one annotation.
struct Clauses<'a, 'w> {
    replay: &'a Replay<'a>,
    broken: &'a BrokenAnnotation,
    layout: &'a Layout,
    /// The annotated function.
    called: Option<&'a Function>,
    writer: &'a Writer<'w>,
    /// The statements before the call and after it.
    lines: [Vec<Statement>; 2],
    /// The variables declared so far, keyed by `is_old` and their initializer expression.
    variables: BTreeMap<(bool, String), Expr>,
    is_old: bool,
    depth: usize,
    /// Inside of a quantifier, its variable and that variable's value.
    bound: Option<(String, Expr)>,
}

impl<'a> Clauses<'a, '_> {
    /// The check, with names for the slots of namespaces.
    fn finish(self, ending: model::ExpectedEnd) -> Check {
        let (mut lines, mut slots) = (self.lines, Vec::new());
        for field in self.layout.namespaces.values().flatten() {
            let slot = field.begin >> 5_usize;
            if slot.bit_len() > 192 && lines.iter().any(|line| code_of(line).contains(&slot.to_string())) {
                let name = self.writer.local(&format!("{}_slot", field.name));
                slots.push(simple!("uint256 {name} = {slot:#x}"));
                let rename = |code: &str| code.replace(&slot.to_string(), &name);
                lines = lines.map(|line| line.iter().map(|statement| statement.map(&rename)).collect());
            }
        }
        let [before, after] = lines;
        Check { before: [slots, before].concat(), ending, after, ..Check::default() }
    }

    /// A clause as a comparison of two values where it is one, so that a failure shows both.
    fn claim(&mut self, clause: &Expression) -> Result<Claim> {
        let clause = &without_subtraction(clause);
        let Some((operator, sides)) = clause.comparison() else { return Ok(Claim::True(self.term(clause)?.code)) };
        let (parts, codes) = self.operands(clause)?;
        let is_ordered = parts.iter().all(|part| matches!(part.class, Class::Unsigned | Class::Signed));
        let is_plain =
            |side: &Expression| !matches!(side, Expression::Conditional(_) | Expression::Binary("&" | "|" | "^", _));
        let codes = [0, 1].map(|at| bare(&codes[at]));
        let is_constant = codes.iter().all(|code| code.starts_with(|first: char| first.is_ascii_digit()));
        let has_overload = is_ordered || parts[0].class == Class::Address && matches!(operator, "==" | "!=");
        let [left, right] = codes.clone();
        Ok(match has_overload && !is_constant && sides.iter().all(is_plain) {
            true => Claim::Compare(left, operator, right),
            false => Claim::True(clause.compose(&codes)),
        })
    }

    /// Asserts that the call ends the other way. A fix may instead change the condition, so the test reads it if it can.
    fn outcome(mut self, condition: &Expression) -> Check {
        self.is_old = true;
        // On entry, a balance already includes the call's value.
        let is_readable = !self.broken.is_wide
            && !condition.any(&|it| matches!(it, Expression::Member(_, name) if name == "balance"));
        let code = self.term(condition).ok().filter(|_| is_readable && !self.lines[0].is_empty()).map(|it| it.code);
        let is_iff = self
            .broken
            .written(self.replay.harness)
            .is_some_and(|it| matches!(it.kind, Kind::Outcome(RevertKeyword::RevertsIff, _)));
        let Some(code) = code else {
            let ending = if self.broken.has_reverted {
                model::ExpectedEnd::Succeeds(None)
            } else {
                model::ExpectedEnd::Reverts(None)
            };
            return Check { ending, ..Check::default() };
        };
        let claim = match (is_iff, self.broken.has_reverted) {
            (true, _) => Claim::True(format!("success != ({code})")),
            (false, true) => Claim::True("success".to_owned()),
            (false, false) => Claim::False("success".to_owned()),
        };
        self.lines[1].extend((!is_iff).then(|| simple!("if (!({code})) return")));
        self.lines[1].push(Statement::Assert(claim));
        self.finish(model::ExpectedEnd::Captured { success: true, output: false })
    }

    fn term(&mut self, expression: &Expression) -> Result<Expr> {
        let term = |code: String, class| Ok(Expr { code, class });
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
                let called = self.called.filter(|it| it.outputs.len() == 1).ok_or(HIDDEN)?;
                Expr::of_type("result".to_owned(), &called.outputs[0].ty).ok_or(HIDDEN)
            }
            Expression::Member(base, member) if member == "balance" && self.stored(expression).is_err() => {
                let account = self.term(base)?.code;
                Ok(self.variable("balance", format!("{account}.balance"), Class::Unsigned))
            }
            Expression::Member(base, _) if base.to_string().starts_with("type(") => {
                term(expression.to_string(), Class::Unsigned)
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if variable.is_some() => {
                let Expr { code, class } = self.read(expression)?;
                Ok(self.variable(variable.map_or("", |it| &it.name), code, class))
            }
            Expression::Name(_) | Expression::Member(..) | Expression::Index(_) if root.is_some() => {
                let text = expression.to_string();
                let Some((operand, word)) = self.broken.operands.iter().find(|(it, _)| it.text == text) else {
                    // A public immutable or constant has a getter.
                    return if expression.name().is_some() { self.call(expression, &[]) } else { Err(HIDDEN) };
                };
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

    /// The operands of an operation, and their code, in which integers are signed if one of them is.
    fn operands(&mut self, expression: &Expression) -> Result<(Vec<Expr>, Vec<String>)> {
        let parts = expression.parts().into_iter().map(|part| self.term(part)).collect::<Result<Vec<_>>>()?;
        let is_signed = is_signed(expression, &parts);
        let codes =
            Vec::from_iter(parts.iter().map(|Expr { code, class }| match is_signed && *class == Class::Unsigned {
                true if code.parse::<U256>().is_err() => format!("int256({code})"),
                _ => code.clone(),
            }));
        Ok((parts, codes))
    }

    fn operation(&mut self, expression: &Expression) -> Result<Expr> {
        let expression = &without_subtraction(expression);
        let (parts, codes) = self.operands(expression)?;
        let is_signed = is_signed(expression, &parts);
        let class = match expression {
            _ if expression.comparison().is_some() => Class::Bool,
            Expression::Conditional(_) if !is_signed => parts[1].class,
            _ if is_signed => Class::Signed,
            _ => parts.iter().map(|part| part.class).find(|it| *it != Class::Unsigned).unwrap_or(Class::Unsigned),
        };
        let code = match expression {
            Expression::Binary("==>", _) => format!("(!({}) || ({}))", codes[0], codes[1]),
            _ => expression.compose(&codes),
        };
        Ok(Expr { code, class })
    }

    fn call(&mut self, callee: &Expression, arguments: &[Expression]) -> Result<Expr> {
        let (harness, own) = (self.replay.harness, callee.name().unwrap_or_default());
        let mut definitions = harness.programs.annotations().all.values().filter_map(|it| match &it.written.kind {
            Kind::Define { name, parameters, body, .. } if name == own => Some((parameters, body)),
            _ => None,
        });
        if let (Some((parameters, body)), None, ..MAX_DEPTH) = (definitions.next(), definitions.next(), self.depth) {
            let passed = |name: &str| arguments.get(parameters.iter().position(|(_, it)| it == name)?).cloned();
            self.depth += 1;
            let Expr { code, class } = self.term(&body.substituted(&passed)).inspect(|_| self.depth -= 1)?;
            return Ok(Expr { code: if code.contains(' ') { format!("({code})") } else { code }, class });
        }
        let values = arguments.iter().map(|argument| self.term(argument)).collect::<Result<Vec<_>>>()?;
        match (Class::of(own), &values[..]) {
            (Some(Class::Address), [only]) if only.class == Class::Address => return Ok(only.clone()),
            (Some(class), [only]) => {
                let narrow = format!("{own}({})", only.code);
                let is_narrow = matches!(class, Class::Unsigned | Class::Signed)
                    && own.ends_with(char::is_numeric)
                    && !own.ends_with("256");
                return Ok(Expr {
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
            .flat_map(|contract| contract.abi.function(name))
            .flatten()
            .filter(|it| it.inputs.len() == values.len());
        let mut signatures = BTreeSet::from_iter(functions.clone().map(Function::signature)).into_iter();
        let (Some(signature), None) = (signatures.next(), signatures.next()) else { return Err(HIDDEN) };
        let class = functions.filter_map(result_class).next().ok_or(HIDDEN)?;
        let address = Some(self.broken.account).filter(|_| account == self.account());
        let code = self.writer.read((address, &account), &signature, &values, class).code;
        Ok(self.variable(name, code, class))
    }

    /// Folds the body over a range of numbers, or over the keys that a mapping has in the finding.
    fn quantified(
        &mut self,
        quantifier: Quantifier,
        name: &str,
        range: &[Expression],
        body: &Expression,
    ) -> Result<Expr> {
        let index = || vec![Expr { code: "index_".to_owned(), class: Class::Unsigned }];
        let (values, ends) = match range {
            [start, end] => (index(), Some((self.term(start)?.code, self.term(end)?.code))),
            _ => match self.stored(&range[0])? {
                Stored { ty: StorageType::Array(_, length), slot, .. } => {
                    let end = length.map_or_else(|| load(&self.account(), &slot), |it| it.to_string());
                    (index(), Some(("0".to_owned(), end)))
                }
                // The fix of an `exists` may add any key.
                Stored { ty: StorageType::Mapping(key, _), slot, .. } if quantifier != Quantifier::Any => {
                    let (class, state) =
                        (class_of(key)?, if self.is_old { &self.replay.before } else { &self.replay.after });
                    let keys =
                        BTreeSet::from_iter(state.mapping_keys(self.broken.account, slot.parse().map_err(|_| KEYS)?));
                    (keys.into_iter().map(|key| Expr { code: self.literal(class, key), class }).collect(), None)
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
        let total = self.declare(stem, start, terms.first().ok_or(KEYS)?.class);
        let lines = &mut self.lines[usize::from(!self.is_old)];
        for step in terms.iter().map(|term| simple!("{0} = {0} {operator} ({1})", total.code, term.code)) {
            lines.push(match &ends {
                Some((start, end)) => {
                    Statement::Block(format!("for (uint256 index_ = {start}; index_ < {end}; index_++)"), vec![step])
                }
                None => step,
            });
        }
        Ok(total)
    }

    /// Sums a mapping over the keys that it has before or after the call, and over the accounts in that call.
    fn sum(&mut self, summed: &Expression) -> Result<Expr> {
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
                words.filter(|word| {
                    word.bit_len() <= 160 && harness.name_of(Address::from_word((*word).into())).is_some()
                }),
            );
            keys.insert(call.sender.into_word().into());
        }
        let element = Expression::Index([mapping.clone(), Expression::Name(KEY.to_owned())].into());
        let element = members.iter().fold(element, |it, member| Expression::Member(it.into(), (*member).clone()));
        let mut parts = Vec::new();
        for key in keys {
            self.bound = Some((KEY.to_owned(), self.writer.literal(class, key)));
            parts.push(self.read(&element).inspect(|_| self.bound = None)?);
        }
        let class = parts.first().map_or(Class::Unsigned, |it| it.class);
        let total = self.declare("sum", parts.first().map_or("0", |it| &it.code), class);
        let added = parts.iter().skip(1).map(|part| simple!("{} += {}", total.code, part.code));
        self.lines[usize::from(!self.is_old)].extend(added);
        Ok(total)
    }

    /// The code that reads a state variable, element or member. Prefers the getter, since a fix may move the slot.
    fn read(&mut self, path: &Expression) -> Result<Expr> {
        let (mut base, mut keys) = (path, Vec::new());
        while let Expression::Index(parts) = base {
            keys.insert(0, self.term(&parts[1])?);
            base = &parts[0];
        }
        let abi = &self.replay.harness.build.contract(self.broken.contract).abi;
        let getter =
            base.name().and_then(|name| abi.function(name)?.first()).filter(|it| it.inputs.len() == keys.len());
        if let Some((getter, class)) = getter.and_then(|getter| Some((getter, result_class(getter)?))) {
            return Ok(self.writer.read(
                (Some(self.broken.account), &self.account()),
                &getter.signature(),
                &keys,
                class,
            ));
        }
        let Stored { slot, byte, ty } = self.stored(path)?;
        let (class, bits) = (class_of(ty)?, 8 * ty.packed_bytes().ok_or(HIDDEN)?);
        let shift = if byte == 0 { String::new() } else { format!(" >> {}", 8 * byte) };
        let word = format!("{}{shift}", load(&self.account(), &slot));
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

    fn stored(&mut self, path: &Expression) -> Result<Stored<'a>> {
        static LENGTH: std::sync::LazyLock<StorageType> =
            std::sync::LazyLock::new(|| StorageType::Value("uint256".to_owned(), 32));
        let field = |fields: &'a [StorageField], name: &str, base: Option<String>| {
            let field = fields.iter().rfind(|field| field.name == name).ok_or(HIDDEN)?;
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

    /// A value as an expression. It gets a variable if it is long, or read before the call. Inside of a quantifier there is none, to
    /// spare the stack.
    fn variable(&mut self, stem: &str, code: String, class: Class) -> Expr {
        if self.bound.is_some() || !self.is_old && code.len() <= MAX_INLINE {
            return Expr { code, class };
        }
        if let Some(known) = self.variables.get(&(self.is_old, code.clone())) {
            return known.clone();
        }
        let variable = self.declare(stem, &code, class);
        self.variables.entry((self.is_old, code)).or_insert(variable).clone()
    }

    /// Declares a variable. Inside `old()`, the declaration precedes the call.
    fn declare(&mut self, stem: &str, value: &str, class: Class) -> Expr {
        let name = self.writer.local(&format!("{stem}_{}", if self.is_old { "before" } else { "after" }));
        self.lines[usize::from(!self.is_old)].push(simple!("{} {name} = {value}", type_name(class)));
        Expr { code: name, class }
    }

    fn literal(&self, class: Class, word: U256) -> String {
        self.writer.literal(class, word).code
    }

    fn account(&self) -> String {
        self.writer.address(self.broken.account)
    }

    fn is_result(&self, name: &str) -> bool {
        self.called.is_some_and(|called| called.outputs.iter().any(|output| output.name == name))
    }

    /// The variable that `name` or `Base.name` means.
    fn state_variable(&self, expression: &Expression) -> Option<&'a StorageField> {
        let (owner, name) = expression.qualified()?;
        let is_parameter =
            self.called.is_some_and(|called| called.inputs.iter().any(|input| input.name == owner.unwrap_or(name)));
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

/// The name at the start of a chain of members and indices.
fn root(expression: &Expression) -> Option<&str> {
    match expression {
        Expression::Member(..) | Expression::Index(_) => root(expression.parts()[0]),
        _ => expression.name(),
    }
}

/// Whether an operation calculates with signed integers.
fn is_signed(expression: &Expression, operands: &[Expr]) -> bool {
    match expression {
        Expression::Unary("-", _) => true,
        Expression::Binary("**" | "<<" | ">>", _) => false,
        _ => operands.iter().any(|operand| operand.class == Class::Signed),
    }
}

fn class_of(ty: &StorageType) -> Result<Class> {
    match ty {
        StorageType::Value(name, _) => Class::of(name).ok_or(HIDDEN),
        StorageType::Contract => Ok(Class::Address),
        StorageType::Enum(_) => Ok(Class::Unsigned),
        _ => Err(HIDDEN),
    }
}
