//! The outline of a text that has no build: its contracts and their members. solang-parser reads the declarations. Where it cannot
//! (newer syntax, or a half-typed edit), they are recovered from the tokens.

use super::{
    span::Span,
    tokens::{Token, tokens},
    tree::ContractKind,
};
use solang_parser::pt::{self, CodeLocation, ContractPart, ContractTy, SourceUnitPart};

/// The longest declaration, in tokens, that is parsed. It bounds the depth of the parser's tree, which is dropped recursively.
const MAX_TOKENS: usize = 1_000;

/// A contract, interface or library with a closed body.
#[derive(Debug, PartialEq, Eq)]
pub struct ContractOutline {
    pub name: String,
    pub kind: ContractKind,
    pub span: Span,
    pub inherits: bool,
    pub members: Vec<MemberOutline>,
}

/// A declaration in a contract.
#[derive(Debug, PartialEq, Eq)]
pub struct MemberOutline {
    /// Empty for a constructor, `receive`, `fallback` and `using`.
    pub name: String,
    /// The whole definition, for a function or modifier with a body.
    pub function: Option<Span>,
}

/// The contracts of a text, in order.
pub fn outline(text: &str) -> Vec<ContractOutline> {
    let tokens = tokens(text);
    parse(text, &tokens).unwrap_or_else(|| recover(&tokens))
}

/// Whether the parser reads all declarations of a text. Otherwise its outline may lack members.
pub fn has_exact_outline(text: &str) -> bool {
    declarations(text, &tokens(text)).is_some()
}

/// Parses a source with its function bodies blanked, so that errors in them are ignored. Offsets are preserved.
pub(super) fn declarations(text: &str, tokens: &[Token<'_>]) -> Option<pt::SourceUnit> {
    let (mut skeleton, mut run) = (String::with_capacity(text.len()), 0);
    let (mut parentheses, mut is_free_function) = (0_usize, false);
    for token in tokens {
        if token.depth > usize::from(!is_free_function) {
            continue;
        }
        match token.text {
            "function" if token.depth == 0 => is_free_function = true,
            "(" => parentheses += 1,
            ")" => parentheses = parentheses.saturating_sub(1),
            ";" | "}" if parentheses == 0 => is_free_function = false,
            _ => {}
        }
        run = if parentheses == 0 && matches!(token.text, ";" | "function") { 0 } else { run + 1 };
        if run > MAX_TOKENS {
            return None;
        }
        skeleton.extend(std::iter::repeat_n(' ', token.start - skeleton.len()));
        // Keywords of solang's other targets, which Solidity allows as parameter names.
        if parentheses > 0 && matches!(token.text, "instance" | "persistent" | "temporary") {
            skeleton.push_str(&token.text.to_uppercase());
            continue;
        }
        skeleton.extend(token.text.bytes().map(|byte| if byte.is_ascii() { char::from(byte) } else { '?' }));
    }
    solang_parser::parse(&skeleton, 0).ok().map(|(unit, _)| unit)
}

fn parse(text: &str, tokens: &[Token<'_>]) -> Option<Vec<ContractOutline>> {
    let unit = declarations(text, tokens)?;
    let contracts = unit.0.iter().filter_map(|part| match part {
        SourceUnitPart::ContractDefinition(contract) => Some(contract),
        _ => None,
    });
    Some(contracts.map(|contract| parsed_contract(contract)).collect())
}

fn parsed_contract(contract: &pt::ContractDefinition) -> ContractOutline {
    let text = |name: &Option<pt::Identifier>| name.as_ref().map(|name| name.name.clone()).unwrap_or_default();
    let span = |first: pt::Loc, last: pt::Loc| Span::new(first.start() as u32, last.end() as u32);
    let member = |part: &ContractPart| {
        let (name, function) = match part {
            ContractPart::FunctionDefinition(it) => (&it.name, it.body.as_ref().map(|body| span(it.loc, body.loc()))),
            ContractPart::VariableDefinition(it) => (&it.name, None),
            ContractPart::StructDefinition(it) => (&it.name, None),
            ContractPart::EnumDefinition(it) => (&it.name, None),
            ContractPart::EventDefinition(it) => (&it.name, None),
            ContractPart::ErrorDefinition(it) => (&it.name, None),
            ContractPart::TypeDefinition(it) => (&Some(it.name.clone()), None),
            _ => (&None, None),
        };
        MemberOutline { name: text(name), function }
    };
    let kind = match contract.ty {
        ContractTy::Abstract(_) => ContractKind::Abstract,
        ContractTy::Contract(_) => ContractKind::Contract,
        ContractTy::Interface(_) => ContractKind::Interface,
        ContractTy::Library(_) => ContractKind::Library,
    };
    ContractOutline {
        name: text(&contract.name),
        kind,
        span: span(contract.loc, contract.loc),
        inherits: !contract.base.is_empty(),
        members: contract.parts.iter().map(member).collect(),
    }
}

fn recover(tokens: &[Token<'_>]) -> Vec<ContractOutline> {
    let contract = |item: &[Token<'_>]| {
        let (start, kind) = item.iter().enumerate().find_map(|(at, token)| match (token.depth, token.text) {
            (0, "abstract") => Some((at, ContractKind::Abstract)),
            (0, "contract") => Some((at, ContractKind::Contract)),
            (0, "interface") => Some((at, ContractKind::Interface)),
            (0, "library") => Some((at, ContractKind::Library)),
            _ => None,
        })?;
        let item = &item[start..];
        let (_, rest) = item.split_last().filter(|(last, _)| (last.depth, last.text) == (0, "}"))?;
        let (head, body) = rest.split_at(rest.iter().rposition(|token| token.depth == 0)? + 1);
        Some(ContractOutline {
            name: head.get(1 + usize::from(kind == ContractKind::Abstract))?.text.to_owned(),
            kind,
            span: span_of(item)?,
            inherits: head.iter().any(|token| token.text == "is"),
            members: items(body, 1).map(recover_member).collect(),
        })
    };
    items(tokens, 0).filter_map(contract).collect()
}

fn recover_member(item: &[Token<'_>]) -> MemberOutline {
    let words: Vec<&str> = item.iter().map(|token| token.text).collect();
    let (name, is_function) = match words[..] {
        ["constructor" | "receive" | "fallback", ..] | ["function", "(", .., "}"] => ("", true),
        ["function" | "modifier", name, .., last] if name != "(" => (name, last == "}"),
        ["struct" | "enum" | "event" | "error" | "type", name, ..] => (name, false),
        ["using", ..] => ("", false),
        _ => {
            let value = words.windows(2).position(|pair| pair[0] == "=" && pair[1] != ">");
            (words[..value.unwrap_or(words.len() - 1)].last().copied().unwrap_or(""), false)
        }
    };
    MemberOutline { name: name.to_owned(), function: span_of(item).filter(|_| is_function) }
}

/// Splits tokens into the declarations at a depth of braces.
fn items<'t, 'a>(tokens: &'t [Token<'a>], depth: usize) -> impl Iterator<Item = &'t [Token<'a>]> {
    tokens.chunk_by(move |last, next| {
        last.depth > depth || !matches!(last.text, ";" | "}") || matches!(next.text, "(" | ")")
    })
}

fn span_of(tokens: &[Token<'_>]) -> Option<Span> {
    Some(Span::new(tokens.first()?.start as u32, tokens.last()?.end() as u32))
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const SOURCE: &str = r#"pragma solidity ^0.8.0; import {B} from "b"; // é contract No {
        function free() { if (true) { half typed } }
        abstract contract A is B(P({a: 1})) {
            using L for uint; struct S { uint a; } enum E { X } event V(uint a); type T is uint;
            mapping(uint => Token) public tokens; string text = unicode"} é";
            constructor() {} modifier only() { _; }
            function f() public only { assembly { let instance := 1 } }
            function g(address instance) public virtual;
        } library L {}"#;

    #[test]
    fn the_parser_and_the_fallback_agree() {
        let parsed = parse(SOURCE, &tokens(SOURCE)).unwrap();
        let names: Vec<&str> = parsed[0].members.iter().map(|member| member.name.as_str()).collect();
        assert_eq!(names, ["", "S", "E", "V", "T", "tokens", "text", "", "only", "f", "g"]);
        assert_eq!(parsed, recover(&tokens(SOURCE)));
    }

    #[test]
    fn unparsable_text_has_an_outline() {
        let deep = format!("contract A {{ uint x = {}1; }}", "1+".repeat(100_000));
        for text in ["contract A layout at 7 { uint transient x; }", "oops contract A { uint x; function ( }", &deep] {
            assert_eq!(parse(text, &tokens(text)), None);
            assert_eq!(outline(text)[0].members[0].name, "x");
        }
    }

    proptest! {
        #[test]
        fn a_contract_ends_at_a_brace_whatever_is_deleted(at in 0..SOURCE.len(), length in 0..20_usize) {
            let text: String = SOURCE.chars().take(at).chain(SOURCE.chars().skip(at + length)).collect();
            for contract in outline(&text) {
                prop_assert_eq!(contract.span.text(&text).chars().last(), Some('}'));
            }
        }
    }
}
