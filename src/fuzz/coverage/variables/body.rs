//! A [`Body`] lists the names that a function or modifier declares, uses and writes. It reads tokens, since a build keeps
//! only the spans of writes.

use super::path::INDEX;
use crate::{
    compile::{Node, NodeKind, Source, Span},
    syntax::tokens::{Token, tokens},
};
use alloy_primitives::U256;
use std::collections::{BTreeMap, BTreeSet};

/// The keywords that an expression may follow. After any other word, a name is being declared.
const BEFORE_EXPRESSION: [&str; 8] = ["return", "delete", "else", "do", "emit", "try", "if", "switch"];

#[derive(Default)]
pub(super) struct Body<'a> {
    /// Its parameters and local variables.
    pub(super) locals: BTreeSet<&'a str>,
    pub(super) uses: Vec<Use<'a>>,
    /// The steps and the range of each write through a storage pointer.
    pub(super) pointer_writes: Vec<(Vec<&'a str>, Span)>,
    /// Each member of a storage pointer or of a call's result, which may be a namespace.
    pub(super) pointer_uses: Vec<Use<'a>>,
    /// The slots that `sstore` writes by number.
    pub(super) stored_slots: Vec<U256>,
    /// Each `a.b`, with the token before the dot.
    pub(super) members: BTreeSet<(&'a str, &'a str)>,
}

/// A name that is not local, with the indices and members after it.
pub(super) struct Use<'a> {
    pub(super) name: &'a str,
    pub(super) steps: Vec<&'a str>,
    /// The range of the write, if it is written. For assembly, that of the function.
    pub(super) write: Option<Span>,
}

impl<'a> Body<'a> {
    pub(super) fn of(source: &'a Source, function: &Node) -> Self {
        let tokens = tokens(function.span.text(&source.text));
        let text = |at: usize| tokens.get(at).map_or("", |token| token.text);
        let writes = source.ast.nodes.iter().filter(|it| it.kind == NodeKind::Write && function.span.contains(it.span));
        let written = BTreeMap::from_iter(writes.flat_map(|it| {
            let start = tokens.partition_point(|token| token.start < (it.span.start - function.span.start) as usize);
            targets(&tokens, start).into_iter().map(|at| (at, it.span))
        }));
        let stores = tokens.iter().any(|token| matches!(token.text, "sstore" | "tstore"));
        let (mut body, mut pointers) = (Self::default(), BTreeSet::new());
        // The first two tokens are the keyword and the function's own name.
        for at in (2..tokens.len()).filter(|at| is_name(text(*at))) {
            let (before, name) = (text(at - 1), text(at));
            if before == "." {
                // `this.f.selector` does not call `f`.
                if (text(at + 1), text(at + 2)) != (".", "selector") {
                    body.members.insert((text(at - 2), name));
                }
            } else if is_name(before)
                && !BEFORE_EXPRESSION.contains(&before)
                && matches!(text(at + 1), "=" | "," | ")" | ";")
            {
                body.locals.insert(name);
                pointers.extend(matches!(before, "storage" | "var").then_some(name));
            } else {
                let (steps, has_call) = steps(&tokens, at + 1);
                let write = written.get(&at).copied().or((stores && steps == ["slot"]).then_some(function.span));
                // An assignment to the pointer itself only moves it.
                if !steps.is_empty() && (has_call || pointers.contains(name)) {
                    body.pointer_writes.extend(write.map(|span| (steps.clone(), span)));
                    body.pointer_uses.push(Use { name: steps[0], steps: steps[1..].to_vec(), write });
                }
                if name == "sstore" {
                    body.stored_slots.extend(text(at + 2).parse::<U256>().ok());
                }
                if !body.locals.contains(name) {
                    body.uses.push(Use { name, steps, write });
                }
            }
        }
        body
    }
}

fn is_name(text: &str) -> bool {
    text.starts_with(|it: char| it.is_ascii_alphabetic() || it == '_' || it == '$')
}

/// The first token of each target of the write that starts at `start`. A tuple has several.
fn targets(tokens: &[Token<'_>], start: usize) -> Vec<usize> {
    let (mut found, mut at, mut depth, mut is_first) = (Vec::new(), start, 0_usize, true);
    while let Some(token) = tokens.get(at) {
        match token.text {
            "delete" | "+" | "-" if is_first => {}
            "(" if is_first => depth += 1,
            "(" | "[" => at = closing(tokens, at),
            ")" => (depth, is_first) = (depth.saturating_sub(1), false),
            "," => is_first = true,
            _ => found.extend(std::mem::take(&mut is_first).then_some(at)),
        }
        if depth == 0 && !is_first {
            break;
        }
        at += 1;
    }
    found
}

/// The indices and members from `at` on, and whether they apply to the result of a call.
fn steps<'a>(tokens: &[Token<'a>], mut at: usize) -> (Vec<&'a str>, bool) {
    let (mut steps, mut has_call) = (Vec::new(), false);
    while let Some([token, next]) = tokens.get(at..at + 2) {
        match token.text {
            "." => steps.push(next.text),
            "[" => steps.push(INDEX),
            "(" => has_call |= !matches!(steps.last(), Some(&("push" | "pop"))),
            _ => break,
        }
        at = if token.text == "." { at + 2 } else { closing(tokens, at) + 1 };
    }
    (steps, has_call)
}

/// The bracket that closes the one at `open`.
fn closing(tokens: &[Token<'_>], open: usize) -> usize {
    let mut depth = 0;
    let length = tokens[open..].iter().position(|token| {
        depth += i32::from(matches!(token.text, "(" | "[")) - i32::from(matches!(token.text, ")" | "]"));
        depth == 0
    });
    length.map_or(tokens.len(), |length| open + length)
}
