//! Finds the formats of payloads: it follows each `bytes` parameter through local variables and internal calls to
//! `abi.decode`. A wrong format only wastes some inputs.

use crate::input::{
    CallTable, InstanceId, Parameter, Type,
    payloads::{Format, MAX_NESTING, Payloads},
};
use bellwether_source::compile::{Build, ContractId, ContractView};
use bellwether_syntax::{Call, Syntax, Tree};

/// The deepest nesting of structs and arrays in a format. A struct may hold an array of itself.
const MAX_TYPE_DEPTH: usize = 6;
/// The most formats of one value, and the most words of one member. Heuristics.
const MAX_FORMATS: usize = 8;
const MAX_MEMBER_WORDS: usize = 128;

/// The payloads of the functions that the fuzzer calls.
pub(super) fn find(
    build: &Build,
    calls: &CallTable,
    contract_of: impl Fn(InstanceId) -> Option<ContractId>,
) -> Payloads {
    let mut payloads = Payloads::new();
    for call in calls.calls() {
        let function = calls.function(*call);
        let (Some(contract), Some(selector)) = (contract_of(call.target), function.selector) else { continue };
        for (index, _) in function.inputs.iter().enumerate().filter(|(_, input)| holds_bytes(&input.ty)) {
            let view = build.semantics().view(build.contract(contract));
            let definition = view.selected(selector).first().map(|range| view.semantics.at(*range));
            let Some(definition) = definition.and_then(Tree::as_function) else { continue };
            let formats = formats_of(&view, vec![definition.parameters().get(index)], MAX_NESTING);
            if !formats.is_empty() {
                payloads.insert((*call, index), formats);
            }
        }
    }
    payloads
}

fn holds_bytes(ty: &Type) -> bool {
    match ty {
        Type::Array(item) | Type::FixedArray(item, _) => holds_bytes(item),
        Type::Tuple { fields, .. } => fields.iter().any(|field| holds_bytes(&field.ty)),
        _ => *ty == Type::Bytes,
    }
}

/// The formats with which the values of some local variables are decoded.
fn formats_of<'a>(view: &ContractView<'a>, mut holders: Vec<Tree<'a>>, nesting: usize) -> Vec<Format> {
    let mut formats = Vec::new();
    let mut next = 0;
    while nesting > 0 && next < holders.len() {
        let holder = holders[next];
        next += 1;
        for node in holder.enclosing_function().descendants() {
            if let Some(call) = node.as_call()
                && call.callee.is_global("abi", "decode")
                && is_part_of(call.arguments.get(0), holder)
                && formats.len() < MAX_FORMATS
            {
                formats.extend(format_of(view, call, nesting).filter(|format| !formats.contains(format)));
            }
            for receiver in receivers(view, node, holder) {
                if !holders.contains(&receiver) {
                    holders.push(receiver);
                }
            }
        }
    }
    formats
}

/// Whether an expression is a variable, or a member or an element of it.
fn is_part_of(expression: Tree<'_>, variable: Tree<'_>) -> bool {
    let root = expression.access_path().last().and_then(Tree::referenced);
    root.is_some() && root == variable.id()
}

/// The variables and parameters to which a node passes the value of `holder`.
fn receivers<'a>(view: &ContractView<'a>, node: Tree<'a>, holder: Tree<'a>) -> Vec<Tree<'a>> {
    let (callee, arguments) = match node.syntax() {
        Syntax::Let { variables, value } if is_part_of(value, holder) => return variables.iter().collect(),
        Syntax::Invocation { arguments, .. } => (node, Vec::from_iter(arguments.iter())),
        Syntax::Call(call) => {
            let attached = call.is_attached().then(|| call.function().receiver());
            (call.function(), attached.into_iter().chain(call.arguments.iter()).collect())
        }
        _ => return Vec::new(),
    };
    let mut parameters = Vec::new();
    for (index, _) in arguments.iter().enumerate().filter(|(_, argument)| is_part_of(**argument, holder)) {
        let functions = view.targets(callee).into_iter().filter_map(Tree::as_function);
        parameters.extend(functions.map(|function| function.parameters().get(index)));
    }
    parameters
}

fn format_of<'a>(view: &ContractView<'a>, decode: Call<'a>, nesting: usize) -> Option<Format> {
    let Syntax::Tuple(types) = decode.arguments.get(1).syntax() else { return None };
    let mut members = Vec::new();
    for node in types.iter() {
        let written = node.ty().strip_prefix("type(")?.strip_suffix(')')?;
        members.push(Parameter { name: String::new(), ty: abi_type(view, node, written, MAX_TYPE_DEPTH)? });
    }
    let nested = match decode.node.parent().syntax() {
        Syntax::Let { variables, .. } => formats_of(view, variables.iter().collect(), nesting - 1),
        _ => Vec::new(),
    };
    (!members.is_empty()).then_some(Format { members, nested })
}

/// The type that solc describes with this text, such as `struct Market.Order memory[] memory`.
fn abi_type<'a>(view: &ContractView<'a>, context: Tree<'a>, text: &str, depth: usize) -> Option<Type> {
    let depth = depth.checked_sub(1)?;
    let suffixes = [" pointer", " ref", " storage", " memory", " calldata", " payable"];
    let text = suffixes.iter().fold(text, |text, suffix| text.trim_end_matches(suffix));
    if let Some((item, length)) = text.strip_suffix(']').and_then(|text| text.rsplit_once('[')) {
        let item = Box::new(abi_type(view, context, item, depth)?);
        let array = if length.is_empty() { Type::Array(item) } else { Type::FixedArray(item, length.parse().ok()?) };
        return (array.element_words() <= MAX_MEMBER_WORDS).then_some(array);
    }
    if let Some(name) = text.strip_prefix("contract ") {
        return Some(Type::Contract { name: name.to_owned(), is_declared: true });
    }
    if let Some(elementary) = Type::elementary(text) {
        return Some(elementary);
    }
    let name = text.rsplit(' ').next()?;
    // The contract that declares an inherited type need not be imported.
    let mut paths = [name, name.rsplit('.').next()?].into_iter();
    let definition = paths.find_map(|path| view.semantics.lookup(context, path).first().copied())?;
    match definition.syntax() {
        Syntax::Enum { members } => {
            Some(Type::Enum { name: name.to_owned(), members: u16::try_from(members.count()).ok()? })
        }
        Syntax::ValueType { underlying } => Type::elementary(underlying.ty()),
        Syntax::Struct { members } => {
            let mut fields = Vec::new();
            for member in members.iter() {
                let ty = abi_type(view, member, member.ty(), depth)?;
                fields.push(Parameter { name: member.name().to_owned(), ty });
            }
            Some(Type::Tuple { name: name.to_owned(), fields })
        }
        _ => None,
    }
}
