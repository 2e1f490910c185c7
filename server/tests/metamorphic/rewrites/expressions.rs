//! The rewrite of a state variable's type, and what it and others ask about expressions.

use super::site::{Rewrite, Site};
use bellwether_source::compile::Span;
use bellwether_syntax::{Syntax, Tree};
use rand::seq::IteratorRandom;
use rand_chacha::ChaCha8Rng;

/// Gives a state variable a user-defined value type.
pub(super) fn value_type(site: &Site<'_>, random: &mut ChaCha8Rng) -> Option<Rewrite> {
    let is_stored = |member: &Tree<'_>| member.as_variable().is_some_and(|variable| variable.has_slot());
    let variables = site.contract.definitions().filter(|member| is_stored(member) && is_value_type(member.ty()));
    let variable = variables.filter(|variable| is_only_used_here(site, *variable)).choose(random)?;
    if site.solc < (8, 8) {
        return None;
    }
    let (file, name) = (&site.source().name, variable.name());
    let mut rewrite = Rewrite::new(format!("a value type for {name}"));
    rewrite.insert(file, site.after_imports(), format!(" type Boxed is {};", variable.ty()));
    rewrite.replace(file, variable.type_name().span()?, "Boxed");
    let wrap = |rewrite: &mut Rewrite, span: Span, before: &str| {
        rewrite.insert(file, span.start, format!("{before}("));
        rewrite.insert(file, span.end, ")");
    };
    if let Some(value) = variable.as_variable()?.value().span() {
        wrap(&mut rewrite, value, "Boxed.wrap");
    }
    for used in site.contract.descendants().filter(|node| node.referenced() == variable.id()) {
        match used.parent().syntax() {
            Syntax::Assignment { operator, left, right } if left == used => {
                let between = Span::new(left.span()?.end, right.span()?.start);
                let start = match operator.strip_suffix('=')? {
                    "" => " = Boxed.wrap((".to_owned(),
                    operator => format!(" = Boxed.wrap(Boxed.unwrap({name}) {operator} ("),
                };
                rewrite.replace(file, between, start);
                rewrite.insert(file, right.span()?.end, "))");
            }
            Syntax::Unary { operator: operator @ ("++" | "--"), .. } => {
                let text = format!("{name} = Boxed.wrap(Boxed.unwrap({name}) {} 1)", &operator[1..]);
                rewrite.replace(file, used.parent().span()?, text);
            }
            _ => wrap(&mut rewrite, used.span()?, "Boxed.unwrap"),
        }
    }
    Some(rewrite)
}

/// Whether only the contract's own Solidity code mentions a variable, and writes it in statements of their own. Another version of
/// the contract, an annotation or a test would have to change too.
fn is_only_used_here(site: &Site<'_>, variable: Tree<'_>) -> bool {
    let uses = Vec::from_iter(site.contract.descendants().filter(|node| node.referenced() == variable.id()));
    let is_plain = |used: &Tree<'_>| {
        let user = used.parent();
        !user.written().contains(used) || user.operator() != "delete" && user.parent().is_expression_statement()
    };
    let is_letter = |letter: char| letter.is_alphanumeric() || "_$".contains(letter);
    let code = site.sources.values().flat_map(|text| text.lines()).filter(|line| !is_prose(line));
    let mentions =
        code.flat_map(|line| line.split(|letter| !is_letter(letter))).filter(|word| *word == variable.name());
    uses.iter().all(is_plain) && mentions.count() == uses.len() + 1
}

/// Whether a line is a comment without an annotation.
fn is_prose(line: &str) -> bool {
    line.trim_start().starts_with(['/', '*']) && !line.contains('#')
}

pub(super) fn is_value_type(ty: &str) -> bool {
    let name = ty.trim_end_matches(|last: char| last.is_ascii_digit());
    matches!(name, "uint" | "int" | "address" | "bool") || ty == "bytes32"
}

pub(super) fn is_without_effects(expression: Tree<'_>) -> bool {
    let has_effect =
        |node: Tree<'_>| !node.written().is_empty() || node.as_call().is_some_and(|call| call.may_change_state());
    !expression.descendants().any(has_effect)
}
