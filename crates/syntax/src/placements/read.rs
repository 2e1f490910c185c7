//! Reads [`Placements`] from the AST, function by function. A local variable's value is known only if it is assigned
//! once.

use super::{
    MemberWrite, Placements, PointerPlacement, RawAccess, SlotCall, SlotConstant, SlotMention, SlotParameter,
    StructUse, WrittenHash,
};
use crate::{
    slot_expression::{SlotExpression, arguments},
    span::Span,
    tree::{Assembly, Call, CallKind, Function, Syntax, Tree, Variable},
};
use std::collections::{BTreeMap, BTreeSet};

/// The suffixes that name a variable's slot in assembly: since 0.7, and before.
const SLOT_SUFFIXES: [&str; 2] = [".slot", "_slot"];

impl Placements {
    /// Reads the compact JSON tree.
    pub(crate) fn read(node: Tree<'_>) -> Self {
        let mut reader = Reader::default();
        reader.visit(node);
        reader.found
    }
}

/// A local variable of a function.
#[derive(Default)]
struct Local {
    /// The name of the struct, if the variable is a struct pointer.
    structure: Option<String>,
    /// Its initial value, with that value's span.
    value: Option<(SlotExpression, Option<Span>)>,
    /// Whether it is reassigned, or another local has the same name.
    varies: bool,
}

#[derive(Default)]
struct Reader {
    found: Placements,
    /// The name and parameters of the current function.
    function: (String, Vec<String>),
    /// The structs that the current function uses.
    used: BTreeSet<String>,
    /// The current contract.
    contract: String,
    /// The local variables of the current function.
    locals: BTreeMap<String, Local>,
}

impl Reader {
    fn visit(&mut self, node: Tree<'_>) {
        match node.syntax() {
            Syntax::Contract(_) => {
                node.name().clone_into(&mut self.contract);
                node.children().for_each(|child| self.visit(child));
                self.contract.clear();
            }
            Syntax::Function(function) | Syntax::Modifier(function) => {
                self.declare(node);
                let parameters = function.parameters().iter().map(|parameter| parameter.name().to_owned());
                self.function = (node.name().to_owned(), parameters.collect());
                self.record_getter(node, function);
                node.descendants().for_each(|inner| self.record(inner));
                self.locals.clear();
                if let Some(function) = node.span() {
                    let used = std::mem::take(&mut self.used).into_iter();
                    self.found.uses.extend(used.map(|structure| StructUse { function, structure }));
                }
            }
            _ => {
                self.record(node);
                node.children().for_each(|child| self.visit(child));
            }
        }
    }

    /// Collects the local variables of a function, in Solidity and in assembly.
    fn declare(&mut self, node: Tree<'_>) {
        match node.syntax() {
            Syntax::Variable(_) => self.add_local(node.name(), structure_of(node), None),
            Syntax::Let { variables, value } => {
                if let Some(variable) = variables.only() {
                    let value = (self.expression(value), value.span());
                    return self.add_local(variable.name(), structure_of(variable), Some(value));
                }
            }
            Syntax::Assignment { .. } | Syntax::Unary { .. } => {
                node.written().into_iter().flat_map(assigned).for_each(|name| self.vary(name));
            }
            Syntax::YulLet { variables, value } => {
                let value = variables.only().map(|_| (self.assembly(value), value.span()));
                return variables.iter().for_each(|variable| self.add_local(variable.name(), None, value.clone()));
            }
            Syntax::YulAssignment { variables, .. } => variables.iter().for_each(|variable| self.vary(variable.name())),
            // Parameters and return variables of Yul functions.
            Syntax::YulVariable(name) => self.add_local(name, None, None),
            Syntax::Assembly(block) => {
                for statement in Statement::all(block.text()) {
                    let value = SlotExpression::of_text(statement.value, &|name| self.local(name));
                    match statement.declares {
                        true => self.add_local(statement.name, None, Some((value, None))),
                        false => self.vary(statement.name),
                    }
                }
            }
            _ => {}
        }
        node.children().for_each(|child| self.declare(child));
    }

    fn add_local(&mut self, name: &str, structure: Option<&str>, value: Option<(SlotExpression, Option<Span>)>) {
        if name.is_empty() {
            return;
        }
        let is_known = self.locals.contains_key(name);
        let local = self.locals.entry(name.to_owned()).or_default();
        if is_known {
            local.varies = true;
        } else {
            (local.structure, local.value) = (structure.map(str::to_owned), value);
        }
    }

    fn vary(&mut self, name: &str) {
        if let Some(local) = self.locals.get_mut(name) {
            local.varies = true;
        }
    }

    /// The value of the local variable with this name, if one is declared.
    fn local(&self, name: &str) -> Option<SlotExpression> {
        let Local { value, varies, .. } = self.locals.get(name)?;
        let value = value.as_ref().filter(|_| !varies).map(|(value, _)| value.clone());
        Some(value.unwrap_or(SlotExpression::Unknown))
    }

    /// The span of an expression, or of its initializer if it is a local variable.
    fn written(&self, node: Tree<'_>) -> Option<Span> {
        let local = self.locals.get(node.name()).filter(|local| !local.varies);
        local.and_then(|local| local.value.as_ref()?.1).or_else(|| node.span())
    }

    fn record(&mut self, node: Tree<'_>) {
        for target in node.written() {
            self.record_write(node, target);
        }
        let Some(span) = node.span() else { return };
        match node.syntax() {
            Syntax::Variable(variable) if variable.is_constant() => {
                self.add_constant(node.name().to_owned(), node, self.expression(variable.value()));
            }
            Syntax::Assembly(assembly) if assembly.yul().exists() => self.record_assembly(assembly, span),
            Syntax::Assembly(assembly) => self.record_text(assembly.text(), span),
            Syntax::Call(call) if call.kind == CallKind::Function => {
                if matches!(call.callee.name(), "keccak256" | "sha3") {
                    self.found.hashes.push(WrittenHash { span, is_block: false });
                }
                self.record_call(call, span);
            }
            Syntax::Member { base, .. } => self.used.extend(structure(base.ty()).map(str::to_owned)),
            _ => {}
        }
    }

    fn expression(&self, node: Tree<'_>) -> SlotExpression {
        SlotExpression::of_solidity(node, &|name| self.local(name))
    }

    fn add_constant(&mut self, name: String, node: Tree<'_>, value: SlotExpression) {
        if let (Some(span), true) = (node.span(), value != SlotExpression::Unknown) {
            self.found.constants.push(SlotConstant { contract: self.contract.clone(), name, span, value });
        }
    }

    /// Records a function without parameters that only returns an expression.
    fn record_getter(&mut self, node: Tree<'_>, function: Function<'_>) {
        if function.parameters().count() == 0
            && matches!(function.returns().only().map(Tree::ty), Some("bytes32" | "uint256"))
            && let Some(Syntax::Return(value)) = function.statements().only().map(Tree::syntax)
        {
            self.add_constant(format!("{}()", node.name()), node, self.expression(value));
        }
    }

    /// Records the struct and member of a write through a storage pointer.
    fn record_write(&mut self, node: Tree<'_>, target: Tree<'_>) {
        let member = target.access_path().find_map(|part| Some((structure(part.receiver().ty())?, part.last_name())));
        let root = target.access_path().last().unwrap_or(target);
        let is_variable = matches!(root.syntax(), Syntax::Identifier(_)) && root.ty().ends_with(" storage ref");
        if let (Some(span), Some(target), Some((structure, member)), false) =
            (node.span(), target.span(), member, is_variable)
        {
            let (structure, member) = (structure.to_owned(), member.to_owned());
            self.found.members.push(MemberWrite { span, target, structure, member });
        }
    }

    /// Records a call that passes a constant which may be a slot.
    fn record_call(&mut self, call: Call<'_>, span: Span) {
        let function = call.callee.last_name();
        let bound = Some(call.callee.receiver()).filter(|bound| bound.exists() && !bound.is_namespace());
        let slot = |it: Tree<'_>| if it.ty() == "bytes32" { self.expression(it) } else { SlotExpression::Unknown };
        let arguments: Vec<SlotExpression> = bound.into_iter().chain(call.arguments.iter()).map(slot).collect();
        if !function.is_empty() && arguments.iter().any(|argument| *argument != SlotExpression::Unknown) {
            self.found.calls.push(SlotCall { span, function: function.to_owned(), arguments });
        }
    }

    /// Records that a parameter is used as a slot, if `name` is one.
    fn record_parameter(&mut self, name: &str, stores: bool, is_transient: bool) {
        let (function, parameters) = &self.function;
        let varies = self.locals.get(name).is_none_or(|local| local.varies);
        let Some(index) = parameters.iter().position(|parameter| parameter == name).filter(|_| !varies) else { return };
        let (count, index) = (parameters.len() as u32, index as u32);
        let parameter = SlotParameter { function: function.clone(), count, index, stores, is_transient };
        if !function.is_empty() && !self.found.parameters.contains(&parameter) {
            self.found.parameters.push(parameter);
        }
    }

    /// Records the storage accesses and hashes of an assembly block.
    fn record_assembly(&mut self, assembly: Assembly<'_>, block: Span) {
        self.record_yul(assembly.yul(), assembly, block);
        if assembly.yul().descendants().any(|node| matches!(node.syntax(), Syntax::YulCall { name: "keccak256", .. })) {
            self.found.hashes.push(WrittenHash { span: block, is_block: true });
        }
    }

    fn record_yul(&mut self, node: Tree<'_>, assembly: Assembly<'_>, block: Span) {
        match node.syntax() {
            Syntax::YulAssignment { variables, value } if variables.only().is_some_and(|it| assembly.is_slot(it)) => {
                self.record_parameter(value.name(), true, false);
                self.record_pointer(variables.get(0).name(), node.span(), self.assembly(value));
                return self.record_yul(value, assembly, block);
            }
            Syntax::YulIdentifier(name) if assembly.is_slot(node) => self.record_mention(name, node.span()),
            Syntax::YulCall { name: name @ ("sstore" | "tstore" | "sload" | "tload"), arguments } => {
                let (slot, stores, is_transient) = (arguments.get(0), name.ends_with("store"), name.starts_with('t'));
                if let (Some(span), Some(written), false) = (node.span(), self.written(slot), assembly.is_slot(slot)) {
                    self.record_parameter(slot.name(), stores, is_transient);
                    let slot = self.assembly(slot);
                    self.found.accesses.push(RawAccess { span, block, slot, written, stores, is_transient });
                }
            }
            _ => {}
        }
        node.children().for_each(|child| self.record_yul(child, assembly, block));
    }

    fn assembly(&self, node: Tree<'_>) -> SlotExpression {
        SlotExpression::of_assembly(node, &|name| self.local(name))
    }

    /// Like `record_assembly` for solc before 0.6, whose AST stores assembly as text.
    fn record_text(&mut self, operations: &str, block: Span) {
        let is_slot = |reader: &Self, word: &str| word.ends_with(SLOT_SUFFIXES[1]) && !reader.locals.contains_key(word);
        for (called, stores) in [("sstore(", true), ("sload(", false)] {
            for at in operations.match_indices(called).map(|(at, _)| at) {
                let inside = enclosed(&operations[at + called.len()..]);
                let slot = arguments(inside).first().map_or("", |slot| slot.trim());
                if is_slot(self, slot) {
                    continue;
                }
                self.record_parameter(slot, stores, false);
                let slot = SlotExpression::of_text(slot, &|name| self.local(name));
                let (span, written, is_transient) = (block, block, false);
                self.found.accesses.push(RawAccess { span, block, slot, written, stores, is_transient });
            }
        }
        for word in operations.split(|letter: char| !is_letter(letter)) {
            if is_slot(self, word) {
                self.record_mention(word, Some(block));
            }
        }
        if operations.contains("keccak256(") || operations.contains("sha3(") {
            self.found.hashes.push(WrittenHash { span: block, is_block: true });
        }
    }

    fn record_pointer(&mut self, name: &str, span: Option<Span>, slot: SlotExpression) {
        let structure = self.locals.get(strip_slot_suffix(name)).and_then(|local| local.structure.clone());
        if let (Some(span), Some(structure)) = (span, structure) {
            self.found.pointers.push(PointerPlacement { structure, slot, span });
        }
    }

    fn record_mention(&mut self, name: &str, span: Option<Span>) {
        let name = strip_slot_suffix(name);
        let variable = (!self.locals.contains_key(name)).then(|| name.to_owned());
        self.found.mentions.extend(span.map(|span| SlotMention { span, variable }));
    }
}

/// An assignment in assembly text.
struct Statement<'a> {
    name: &'a str,
    value: &'a str,
    /// Whether it declares the variable.
    declares: bool,
}

impl<'a> Statement<'a> {
    fn all(operations: &'a str) -> Vec<Self> {
        let of = |(at, _): (usize, &str)| {
            let before = operations[..at].trim_end();
            let start = before.rfind(|letter: char| !is_letter(letter)).map_or(0, |at| at + 1);
            let after = &operations[at + ":=".len()..];
            let end = after.find(['\n', '}']).unwrap_or(after.len());
            Self {
                name: &before[start..],
                value: value(&after[..end]),
                declares: before[..start].trim_end().ends_with("let"),
            }
        };
        operations.match_indices(":=").map(of).collect()
    }
}

/// The leading expression of a text: an identifier, a literal or a call.
fn value(written: &str) -> &str {
    let written = written.trim_start();
    let word = written.find(|letter: char| !is_letter(letter)).unwrap_or(written.len());
    match written[word..].strip_prefix('(') {
        Some(rest) => &written[..(word + enclosed(rest).len() + 2).min(written.len())],
        None => &written[..word],
    }
}

/// The text before the first unmatched `)`.
fn enclosed(written: &str) -> &str {
    let mut depth = 1_usize;
    let end = written.find(|letter: char| {
        depth = match letter {
            '(' => depth + 1,
            ')' => depth - 1,
            _ => depth,
        };
        depth == 0
    });
    &written[..end.unwrap_or(written.len())]
}

/// Strips `.slot` or `_slot`.
fn strip_slot_suffix(name: &str) -> &str {
    SLOT_SUFFIXES.iter().find_map(|end| name.strip_suffix(end)).unwrap_or(name)
}

/// The struct that a local variable points to.
fn structure_of(node: Tree<'_>) -> Option<&str> {
    let name = node.ty().strip_prefix("struct ").filter(|_| node.as_variable().is_some_and(Variable::is_pointer))?;
    Some(name.split(' ').next().unwrap_or(name))
}

/// The struct's name, if the type is a struct in storage.
fn structure(ty: &str) -> Option<&str> {
    let name = ty.strip_prefix("struct ")?;
    name.strip_suffix(" storage pointer").or_else(|| name.strip_suffix(" storage ref"))
}

/// The local variables that an expression assigns to.
fn assigned(node: Tree<'_>) -> Vec<&str> {
    match node.syntax() {
        Syntax::Identifier(name) => vec![name],
        Syntax::Tuple(parts) => parts.iter().flat_map(assigned).collect(),
        _ => Vec::new(),
    }
}

fn is_letter(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || matches!(letter, '_' | '$')
}
