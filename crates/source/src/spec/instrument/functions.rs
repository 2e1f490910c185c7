//! Puts code before and after a function. A wrapper takes the function's name, and calls the original under a private one, so the
//! code sees the arguments as they were passed and the results after all modifiers.

use super::{
    edits::{Code, Edits, Location},
    runtime::DOCUMENTATION,
    targets::Host,
};
use bellwether_syntax::{
    Span,
    tokens::{Token, tokens},
    tree::{Function, Tree},
};

/// The keywords that move from a function's header to its wrapper.
const MOVED: [&str; 7] = ["public", "external", "internal", "private", "virtual", "payable", "override"];
const MUTABILITIES: [&str; 3] = ["view", "pure", "constant"];

/// The code around one function.
#[derive(Debug, Default)]
pub(super) struct Around {
    pub(super) before: Vec<Code>,
    pub(super) after: Vec<Code>,
}

impl Around {
    pub(super) fn extend(&mut self, other: Self) {
        self.before.extend(other.before);
        self.after.extend(other.after);
    }
}

/// A function without a name cannot be called, so it gets a modifier in place of a wrapper.
pub(super) fn is_wrapped(node: Tree<'_>, function: Function<'_>) -> bool {
    !node.name().is_empty() && !function.is_constructor()
}

/// The names of a function's parameters and return values in generated code.
pub(super) fn names(function: Function<'_>) -> Vec<String> {
    let variables = function.parameters().iter().chain(function.returns().iter()).enumerate();
    variables.map(|(at, it)| if it.name().is_empty() { format!("p${at}") } else { it.name().to_owned() }).collect()
}

/// Whether `function` overrides `base` or is `base` itself.
pub(super) fn has_signature_of(function: Function<'_>, base: Function<'_>) -> bool {
    let types = |it: Function<'_>| {
        Vec::from_iter(it.parameters().iter().map(|parameter| parameter.ty().replace(" calldata", " memory")))
    };
    function.label() == base.label() && types(function) == types(base)
}

/// Wraps a function, and returns the members to add to its contract.
pub(super) fn wrap(
    host: &Host<'_>,
    (node, function): (Tree<'_>, Function<'_>),
    around: Around,
    edits: &mut Edits,
) -> Vec<Code> {
    let span = node.span().unwrap_or_default();
    let own = |text: String| Code::new(text, Location::Source(span));
    let header = Span::new(span.start, node.body().span().map_or(span.end, |body| body.start));
    let (header, names) = (Header::read(header, host.text), names(function));
    let (count, number) =
        (function.parameters().count(), host.node.definitions().take_while(|other| *other != node).count());
    let inner = format!("{}$original{number}", host.runtime.prefix);
    let end_of_parameters = Span::new(header.parameters.end, header.parameters.end);
    if !is_wrapped(node, function) {
        let named = Vec::from_iter(function.parameters().iter().filter(|parameter| !parameter.name().is_empty()));
        let parameters =
            Vec::from_iter(named.iter().map(|it| format!("{} {}", host.declared(*it), it.name()))).join(", ");
        let arguments = Vec::from_iter(named.iter().map(|it| it.name())).join(", ");
        edits.replace(end_of_parameters, vec![own(format!(" {inner}({arguments}) "))]);
        let head = own(format!("modifier {inner}({parameters}) {{ "));
        return [vec![head], around.before, vec![own(" _; ".to_owned())], around.after, vec![own("}\n".to_owned())]]
            .concat();
    }
    let variables = function.parameters().iter().chain(function.returns().iter()).zip(&names);
    let declarations = Vec::from_iter(variables.map(|(it, name)| {
        let written = it.span().unwrap_or_default().text(host.text);
        if it.name().is_empty() { format!("{} {name}", declared_without_name(host, it)) } else { written.to_owned() }
    }));
    let (returns, assignment) = match names.len() - count {
        0 => Default::default(),
        _ => (format!("returns ({})", declarations[count..].join(", ")), format!("({}) = ", names[count..].join(", "))),
    };
    let words = Vec::from_iter(header.moved.iter().chain(&header.mutability).map(|it| it.text(host.text))).join(" ");
    let head =
        format!("{DOCUMENTATION}function {}({}) {words} {returns} {{ ", node.name(), declarations[..count].join(", "));
    let call = own(format!("{assignment}{inner}({}); ", names[..count].join(", ")));
    edits.wrap(
        span,
        [vec![own(head)], around.before, vec![call], around.after, vec![own("}\n".to_owned())]].concat(),
        Vec::new(),
    );
    edits.replace(header.name, vec![own(inner)]);
    edits.replace(end_of_parameters, vec![own(format!(" {} ", host.runtime.visibility("private")))]);
    header.moved.iter().for_each(|word| edits.replace(*word, Vec::new()));
    if !host.runtime.is_at_least(6, 9) {
        header.calldata.iter().for_each(|word| edits.replace(*word, vec![own("memory".to_owned())]));
    }
    Vec::new()
}

/// The range of an unnamed parameter ends before its data location in some releases.
fn declared_without_name(host: &Host<'_>, variable: Tree<'_>) -> String {
    let declared = host.declared(variable);
    let is_calldata = variable.located_ty().ends_with(" calldata");
    match declared.strip_suffix(" memory") {
        Some(ty) if !host.runtime.is_at_least(5, 0) => ty.to_owned(),
        Some(ty) if is_calldata => format!("{ty} calldata"),
        _ => declared,
    }
}

/// The parts of a function's header.
#[derive(Debug, Default)]
struct Header {
    name: Span,
    /// The parameter list, including the parentheses.
    parameters: Span,
    moved: Vec<Span>,
    mutability: Option<Span>,
    calldata: Vec<Span>,
}

impl Header {
    fn read(span: Span, source: &str) -> Self {
        let range = |token: &Token<'_>| Span::new(span.start + token.start as u32, span.start + token.end() as u32);
        let (mut header, mut depth, mut is_override) = (Self::default(), 0, false);
        for (at, token) in tokens(span.text(source)).iter().enumerate() {
            let is_behind_parameters = !header.parameters.is_empty();
            is_override &= depth > 0 || token.text == "(";
            depth += i32::from(token.text == "(") - i32::from(token.text == ")");
            match token.text {
                _ if is_override => header.moved.last_mut().into_iter().for_each(|it| it.end = range(token).end),
                "calldata" => header.calldata.push(range(token)),
                ")" if depth == 0 && !is_behind_parameters => {
                    header.parameters = Span::new(span.start, range(token).end);
                }
                word if depth == 0 && is_behind_parameters && MOVED.contains(&word) => {
                    header.moved.push(range(token));
                    is_override = word == "override";
                }
                word if depth == 0 && MUTABILITIES.contains(&word) => header.mutability = Some(range(token)),
                _ if at == 1 => header.name = range(token),
                _ => {}
            }
        }
        header
    }
}
