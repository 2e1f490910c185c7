//! Rewrites that move operations out of a contract.

use super::{
    expressions::{is_value_type, is_without_effects},
    site::{Rewrite, Site},
};
use bellwether_source::compile::Span;
use bellwether_syntax::{Syntax, Tree};
use rand::RngExt;
use rand_chacha::ChaCha8Rng;

/// Moves about half of the contract's arithmetic, comparisons and assertions into a library.
pub(super) fn library(site: &Site<'_>, random: &mut ChaCha8Rng) -> Option<Rewrite> {
    let (mut rewrite, functions) = moved(site, random, "Moved.", "internal")?;
    let file = &site.source().name;
    rewrite.insert(&site.beside("Moved.sol"), 0, format!("{}library Moved {{\n{functions}}}\n", site.pragma()));
    rewrite.insert(file, site.after_imports(), " import {Moved} from \"./Moved.sol\";");
    Some(rewrite)
}

/// Like [`library`], into free functions.
pub(super) fn free_function(site: &Site<'_>, random: &mut ChaCha8Rng) -> Option<Rewrite> {
    let (mut rewrite, functions) = moved(site, random, "", "")?;
    rewrite.insert(&site.source().name, site.source().text.len() as u32, format!("\n{functions}"));
    (site.solc >= (7, 1)).then_some(rewrite)
}

/// Replaces operations by calls. Returns the definitions of the called functions too, one for each operation.
fn moved(site: &Site<'_>, random: &mut ChaCha8Rng, qualifier: &str, visibility: &str) -> Option<(Rewrite, String)> {
    if site.solc < (5, 0) {
        return None;
    }
    let (mut rewrite, mut functions, mut count) = (Rewrite::default(), String::new(), 0);
    let code = site
        .contract
        .definitions()
        .filter(|member| member.body().exists())
        .flat_map(|member| member.body().descendants());
    for operation in code.filter(|node| is_movable(*node) && random.random_bool(0.5)) {
        let Syntax::Binary { operator, left, right } = operation.syntax() else { continue };
        let assertion = operation.parent().as_call().filter(|call| call.callee.name() == "assert");
        let (whole, left_span, right_span) =
            (assertion.map_or(operation, |call| call.node).span()?, left.span()?, right.span()?);
        count += 1;
        let file = &site.source().name;
        rewrite.replace(file, Span::new(whole.start, left_span.start), format!("{qualifier}step{count}("));
        rewrite.replace(file, Span::new(left_span.end, right_span.start), ", ");
        rewrite.replace(file, Span::new(right_span.end, whole.end), ")");
        let ty =
            |side: Tree<'_>, other: Tree<'_>| if is_value_type(side.ty()) { side.ty() } else { other.ty() }.to_owned();
        let head = format!("function step{count}({} a, {} b) {visibility} pure", ty(left, right), ty(right, left));
        functions += &match assertion {
            Some(_) => format!("{head} {{ assert(a {operator} b); }}\n"),
            None => format!("{head} returns ({}) {{ return a {operator} b; }}\n", operation.ty()),
        };
    }
    rewrite.description = format!("{count} operations of {} moved", site.contract.name());
    (count > 0).then_some((rewrite, functions))
}

/// Whether an operation computes the same in another function, from operands that may be evaluated in any order.
fn is_movable(node: Tree<'_>) -> bool {
    let Syntax::Binary { operator, left, right } = node.syntax() else { return false };
    let is_operand = |side: Tree<'_>| is_value_type(side.ty()) || side.ty().starts_with("int_const");
    (node.is_comparison() || matches!(operator, "+" | "-" | "*" | "/" | "%"))
        && (is_value_type(left.ty()) || is_value_type(right.ty()))
        && is_operand(left)
        && is_operand(right)
        && is_without_effects(node)
        && !node.ancestors().any(|outer| matches!(outer.syntax(), Syntax::Unchecked))
}
