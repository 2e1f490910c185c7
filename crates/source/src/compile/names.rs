//! The [`Names`] that a source file defines and uses, and a hash of its interface. They are read from tokens, so they are
//! known before anything is compiled, for every Solidity version.

use super::{cache::hash, file::File};
use solar_parse::Cursor;
use std::collections::BTreeSet;

/// Keywords that begin a member with a body.
const CALLABLES: [&str; 5] = ["function", "modifier", "constructor", "fallback", "receive"];

/// The names that one file defines and uses. The uses are over-approximated.
#[derive(Debug, Default)]
pub(super) struct Names {
    /// A hash of its tokens, without function bodies and without the internal functions of contracts.
    pub(super) interface: String,
    pub(super) contracts: BTreeSet<String>,
    interfaces: BTreeSet<String>,
    /// Libraries, free functions and constants, which are compiled into the code that references them.
    pub(super) inlinable: BTreeSet<String>,
    /// Whether it has `using ... global`, which importers use without naming it.
    pub(super) has_global_using: bool,
    /// Whether it defines tests, or the base of a test framework.
    pub(super) has_tests: bool,
    /// `(B, A)` for each `import {A as B}`.
    pub(super) aliases: Vec<(String, String)>,
    /// Identifiers outside of imports.
    pub(super) mentions: BTreeSet<String>,
    /// Identifiers in contract headers.
    pub(super) bases: BTreeSet<String>,
    /// `C` for each `new C`.
    pub(super) creates: BTreeSet<String>,
    /// `C` for each `type(C).creationCode` and `type(C).runtimeCode`.
    pub(super) copies: BTreeSet<String>,
}

impl Names {
    pub(super) fn read(text: &str) -> Self {
        let tokens = Cursor::new(text).with_position().filter(|(_, token)| !token.kind.is_trivial());
        let tokens: Vec<&str> = tokens.filter_map(|(at, token)| text.get(at..at + token.len as usize)).collect();
        let (mut names, mut interface) = (Self::default(), Vec::new());
        for (head, body) in items(&tokens) {
            interface.extend(head);
            match head {
                ["import", ..] => {
                    let aliases = head.windows(3).filter(|three| three[1] == "as");
                    names.aliases.extend(aliases.map(|three| (three[2].to_owned(), three[0].to_owned())));
                    continue;
                }
                ["contract", name, bases @ ..] | ["abstract", "contract", name, bases @ ..] => {
                    names.contracts.insert((*name).to_owned());
                    names.bases.extend(bases.iter().map(|base| (*base).to_owned()));
                    add_members(body, &["internal", "private"], &mut interface);
                }
                ["library", name, ..] => {
                    // A library's public functions run at its own address, so they are not inlined.
                    names.inlinable.extend(body.contains(&"internal").then(|| (*name).to_owned()));
                    add_members(body, &[], &mut interface);
                }
                ["interface", name, ..] => {
                    names.interfaces.insert((*name).to_owned());
                    interface.extend(body);
                }
                ["function", name, ..] => drop(names.inlinable.insert((*name).to_owned())),
                ["using", .., "global", ";"] => names.has_global_using = true,
                _ => {
                    let constant = head.windows(2).find(|two| two[0] == "constant");
                    names.inlinable.extend(constant.map(|two| two[1].to_owned()));
                    interface.extend(body);
                }
            }
            names.add_uses(head);
            names.add_uses(body);
        }
        Self { interface: hash(interface), ..names }
    }

    /// The names of a file, including the names in its annotations. An interface's annotations are compiled into its
    /// implementations.
    pub(super) fn of(file: &File) -> Self {
        let mut names = Self::read(&file.text);
        for expression in file.annotations.iter().flat_map(|it| it.kind.expressions()).map(ToString::to_string) {
            names.add_uses(&Vec::from_iter(crate::syntax::tokens::tokens(&expression).iter().map(|it| it.text)));
        }
        if !file.annotations.is_empty() {
            names.contracts.extend(names.interfaces.clone());
        }
        names
    }

    fn add_uses(&mut self, tokens: &[&str]) {
        for (at, token) in tokens.iter().enumerate() {
            match &tokens[at..] {
                ["new", path @ ..] => {
                    let qualifiers = path.chunks(2).take_while(|two| two.get(1) == Some(&".")).count();
                    self.creates.extend(path.get(2 * qualifiers).map(|name| (*name).to_owned()));
                }
                [name, ")", ".", "creationCode" | "runtimeCode", ..] => drop(self.copies.insert((*name).to_owned())),
                ["function", name, ..] => {
                    self.has_tests |= ["test", "invariant", "setUp"].iter().any(|start| name.starts_with(start));
                }
                ["IS_TEST" | "\"hevm cheat code\"", ..] => self.has_tests = true,
                _ => {}
            }
            let is_identifier = token.starts_with(|first: char| first.is_alphabetic() || matches!(first, '_' | '$'));
            if is_identifier && !self.mentions.contains(*token) {
                self.mentions.insert((*token).to_owned());
            }
        }
    }
}

/// Adds the members of a contract to an interface, without function bodies, and without functions of a `hidden` visibility.
fn add_members<'a>(body: &[&'a str], hidden: &[&str], interface: &mut Vec<&'a str>) {
    for (head, body) in items(body.get(1..).unwrap_or_default()) {
        let is_callable = !body.is_empty() && head.first().is_some_and(|first| CALLABLES.contains(first));
        if !is_callable {
            interface.extend(head.iter().chain(body));
        } else if !head.iter().any(|token| hidden.contains(token)) {
            interface.extend(head);
        }
    }
}

/// Splits tokens into declarations: each a head, and a body in braces unless the head ends with a semicolon.
fn items<'a, 'b>(mut tokens: &'b [&'a str]) -> impl Iterator<Item = (&'b [&'a str], &'b [&'a str])> {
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
    use proptest::prelude::*;

    const VAULT: &str = "uint constant FEE = 1; struct P { uint a; }
        contract Vault is Base(P({a: 2})) {
            struct Q { uint b; }
            constructor(uint cap) { x = 3; }
            function f(uint y) public only(P({a: 4})) { if (y > 5) { emit E(\"}\"); } }
        }";

    #[test]
    fn the_interface_changes_with_everything_but_bodies_and_comments() {
        for (old, new, is_same) in [
            ("x = 3", "x = 9", true),
            ("y > 5", "y >= 5", true),
            ("struct Q", "/* } */ struct Q", true),
            ("struct Q", "function g() private {} struct Q", true),
            ("struct Q", "function g() public {} struct Q", false),
            ("FEE = 1", "FEE = 2", false),
            ("uint a", "int a", false),
            ("uint b", "int b", false),
            ("uint cap", "uint cap, uint floor", false),
            ("public", "public payable", false),
        ] {
            let edited = Names::read(&VAULT.replace(old, new));
            assert_eq!(edited.interface == Names::read(VAULT).interface, is_same, "{new}");
        }
    }

    #[test]
    fn uses_are_found_behind_qualifiers() {
        let names = Names::read(
            "import {A as B, Unused} from 'a'; using {add as +} for U global;
             contract T is M.Base { function f() public { new M.N.C{salt: 0}(); type(M.D).creationCode; } }",
        );
        assert_eq!((names.creates, names.copies), (["C".to_owned()].into(), ["D".to_owned()].into()));
        assert_eq!(names.aliases, [("B".to_owned(), "A".to_owned())]);
        assert!(names.bases.contains("Base") && names.has_global_using && !names.mentions.contains("Unused"));
    }

    proptest! {
        #![proptest_config(ProptestConfig {
            failure_persistence: None, rng_seed: prop::test_runner::RngSeed::Fixed(1), ..ProptestConfig::default()
        })]

        #[test]
        fn a_comment_never_changes_the_interface(text in "(contract |function |new |import |[a{}();.é\" ]){0,30}") {
            prop_assert_eq!(Names::read(&format!("// {{\n{text}")).interface, Names::read(&text).interface);
        }
    }
}
