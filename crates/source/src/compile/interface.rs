//! The [`Interface`] of a file is all that can affect an importer which inlines none of its code. It leaves out bodies,
//! modifiers, initial values, and the members of contracts that other contracts cannot see.

use alloy_primitives::keccak256;
use std::collections::BTreeSet;

/// The words of a function header that a caller's code can depend on.
const ATTRIBUTES: [&str; 9] =
    ["public", "external", "internal", "private", "pure", "view", "constant", "payable", "returns"];

/// The declarations of one file.
#[derive(Debug, Default)]
pub(super) struct Interface {
    pub(super) declarations: Vec<Declaration>,
}

#[derive(Debug)]
pub(super) struct Declaration {
    /// `None` if it matters without being named, as a constructor does, or if it was not understood.
    pub(super) name: Option<String>,
    pub(super) is_top_level: bool,
    /// A hash of its tokens, its contract and its file.
    pub(super) digest: u128,
    /// The identifiers in it.
    pub(super) mentions: BTreeSet<String>,
}

impl Interface {
    pub(super) fn read(file: &str, tokens: &[&str]) -> Self {
        let mut interface = Self::default();
        for (head, body) in items(tokens) {
            match head {
                [kind @ ("contract" | "library" | "interface"), contract, ..]
                | ["abstract", kind @ "contract", contract, ..] => {
                    let without_arguments = Vec::from_iter(groups(head).map(|group| group[0]));
                    interface.add([file, ""], Some((None, without_arguments)));
                    for (head, body) in items(body.get(1..).unwrap_or_default()) {
                        interface.add([file, contract], visible(head, body, *kind == "contract"));
                    }
                }
                ["import" | "pragma" | "using", ..] => interface.add([file, ""], Some((None, [head, body].concat()))),
                _ => interface.add([file, ""], visible(head, body, false)),
            }
        }
        interface
    }

    fn add(&mut self, scope @ [_, contract]: [&str; 2], declared: Option<Visible<'_>>) {
        let Some((name, tokens)) = declared else { return };
        let mentions = tokens.iter().filter(|token| tokens[0] != "import" && is_identifier(token));
        self.declarations.push(Declaration {
            name: name.map(str::to_owned),
            is_top_level: contract.is_empty(),
            digest: digest(&[&scope[..], &tokens].concat()),
            mentions: mentions.map(|token| (*token).to_owned()).collect(),
        });
    }
}

/// A hash that can be summed, so that the order of declarations does not matter.
pub(super) fn digest(parts: &[&str]) -> u128 {
    keccak256(parts.join("\n")).first_chunk().copied().map_or(0, u128::from_be_bytes)
}

pub(super) fn is_identifier(token: &str) -> bool {
    token.starts_with(|first: char| first.is_alphabetic() || matches!(first, '_' | '$'))
}

/// The name of a declaration, and those of its tokens that matter elsewhere.
type Visible<'a> = (Option<&'a str>, Vec<&'a str>);

fn visible<'a>(head: &[&'a str], body: &[&'a str], is_in_contract: bool) -> Option<Visible<'a>> {
    let words = Vec::from_iter(groups(head).map(|group| group[0]).take_while(|word| !matches!(*word, "=" | ";")));
    let has = |word| words.contains(&word);
    let all = || [head, body].concat();
    match head {
        ["modifier" | "using", ..] => None,
        ["function", name, "(", ..] if is_identifier(name) => {
            (!is_in_contract || !has("internal") && !has("private")).then(|| (Some(*name), signature(&head[1..])))
        }
        ["constructor" | "fallback" | "receive" | "function", "(", ..] if !body.is_empty() => {
            Some((None, signature(head))).filter(|(_, it)| *it != ["constructor", "(", ")"])
        }
        ["struct" | "enum", name] | ["event" | "error", name, "(", ..] | ["type", name, "is", ..] => {
            Some((Some(*name), all()))
        }
        [first, .., ";"] if is_identifier(first) && !matches!(*first, "function" | "fallback" | "receive") => {
            let declarator = groups(head).take(words.len()).flatten().copied();
            let tokens = if has("constant") { all() } else { declarator.collect() };
            (has("constant") || has("public")).then(|| (words.last().copied(), tokens))
        }
        _ => Some((None, all())),
    }
}

/// A function's header from its name on, without modifiers.
fn signature<'a>(head: &[&'a str]) -> Vec<&'a str> {
    let kept = groups(head).enumerate().filter(|(at, group)| *at == 0 || ATTRIBUTES.contains(&group[0]));
    kept.flat_map(|(_, group)| group).copied().collect()
}

/// Each token outside of parentheses, with the parentheses that follow it.
fn groups<'a, 'b>(tokens: &'b [&'a str]) -> impl Iterator<Item = &'b [&'a str]> {
    let mut depth = 0_usize;
    tokens.chunk_by(move |_, next| {
        depth += usize::from(*next == "(");
        let is_inside = depth > 0;
        depth = depth.saturating_sub(usize::from(*next == ")"));
        is_inside
    })
}

/// Splits tokens into declarations: each a head, and a body in braces unless the head ends with a semicolon.
pub(super) fn items<'a, 'b>(mut tokens: &'b [&'a str]) -> impl Iterator<Item = (&'b [&'a str], &'b [&'a str])> {
    std::iter::from_fn(move || {
        let may_have_body = !matches!(*tokens.first()?, "import" | "using");
        let (mut depth, mut body) = (0_usize, None);
        let last = tokens.iter().enumerate().position(|(at, token)| {
            if *token == "{" && depth == 0 && may_have_body {
                body = Some(at);
            }
            match *token {
                "{" | "(" => depth += 1,
                "}" | ")" => depth = depth.saturating_sub(1),
                _ => {}
            }
            depth == 0 && (*token == ";" || body.is_some())
        });
        let (item, rest) = tokens.split_at(last.map_or(tokens.len(), |last| last + 1));
        tokens = rest;
        Some(item.split_at(body.unwrap_or(item.len())))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_syntax::tokens::tokens;

    const VAULT: &str = "uint constant FEE = 1; struct P { uint a; }
        contract Vault is Base(P({c: 2})) {
            struct Q { uint b; }
            mapping(address => uint8) public owed;
            uint public total = 6;
            constructor(uint cap) Other(7) { x = 3; }
            function f(uint y) external only(P({c: 4})) returns (bool) { if (y > 5) { emit E(\"}\"); } }
        }";

    fn declarations(text: &str) -> BTreeSet<(String, u128)> {
        let interface = Interface::read("Vault.sol", &Vec::from_iter(tokens(text).iter().map(|token| token.text)));
        interface
            .declarations
            .into_iter()
            .map(|declaration| (declaration.name.unwrap_or_else(|| "all".to_owned()), declaration.digest))
            .collect()
    }

    #[test]
    fn an_edit_affects_only_the_users_of_its_declaration() {
        for (old, new, affected) in [
            ("x = 3", "x = 9", ""),
            ("c: 2", "c: 9", ""),
            ("= 6", "= 9", ""),
            ("Other(7)", "", ""),
            ("only(P({c: 4}))", "virtual override(A, B) locked", ""),
            ("struct Q", "function g() private {} modifier m() { _; } uint z = g(); struct Q", ""),
            ("struct Q", "function g() public {} struct Q", "g"),
            ("struct Q", "error Late(); struct Q", "Late"),
            ("FEE = 1", "FEE = 2", "FEE"),
            ("uint a", "int a", "P"),
            ("uint b", "int b", "Q"),
            ("uint8", "uint16", "owed"),
            ("public total", "total", "total"),
            ("external", "external view", "f"),
            ("uint y", "uint renamed", "f"),
            ("(bool)", "(uint)", "f"),
            ("uint cap", "uint cap, uint floor", "all"),
            ("Other(7)", "payable", "all"),
            ("is Base", "is Second, Base", "all"),
            ("struct Q", "receive() external payable {} struct Q", "all"),
            ("struct Q", "function(uint) external public hook; struct Q", "all"),
        ] {
            assert!(VAULT.contains(old), "{old}");
            let changed = &declarations(VAULT) ^ &declarations(&VAULT.replace(old, new));
            let names = BTreeSet::from_iter(changed.into_iter().map(|(name, _)| name));
            assert_eq!(String::from_iter(names), affected, "{new}");
        }
    }
}
