//! The [`Names`] that a source file defines and uses, and its interface. They are read from tokens, so they are
//! known before anything is compiled, for every Solidity version.

use super::{
    file::File,
    interface::{Interface, is_identifier, items},
};
use solar_parse::Cursor;
use std::collections::BTreeSet;

/// The names that one file defines and uses. The uses are over-approximated.
#[derive(Debug, Default)]
pub(super) struct Names {
    pub(super) interface: Interface,
    pub(super) contracts: BTreeSet<String>,
    pub(super) interfaces: BTreeSet<String>,
    /// Libraries, free functions and constants, which are compiled into the code that references them.
    pub(super) inlinable: BTreeSet<String>,
    /// Whether it has `using ... global`, which importers use without naming it.
    pub(super) has_global_using: bool,
    /// Whether it defines tests, or the base of a test framework.
    pub(super) has_tests: bool,
    /// `(B, A)` for each `import {A as B}`.
    pub(super) aliases: Vec<(String, String)>,
    /// The tokens of its imports.
    pub(super) imported: BTreeSet<String>,
    /// Identifiers outside of imports.
    pub(super) mentions: BTreeSet<String>,
    /// Identifiers in the headers of contracts and interfaces.
    pub(super) bases: BTreeSet<String>,
    /// `C` for each `new C`.
    pub(super) creates: BTreeSet<String>,
    /// `C` for each `type(C).creationCode` and `type(C).runtimeCode`.
    pub(super) copies: BTreeSet<String>,
    /// `I` for each `type(I).interfaceId`.
    pub(super) identifies: BTreeSet<String>,
}

impl Names {
    fn read(file: &str, text: &str) -> Self {
        let tokens = Cursor::new(text).with_position().filter(|(_, token)| !token.kind.is_trivial());
        let tokens: Vec<&str> = tokens.filter_map(|(at, token)| text.get(at..at + token.len as usize)).collect();
        let mut names = Self { interface: Interface::read(file, &tokens), ..Self::default() };
        for (head, body) in items(&tokens) {
            match head {
                ["import", ..] => {
                    let aliases = head.windows(3).filter(|three| three[1] == "as");
                    names.aliases.extend(aliases.map(|three| (three[2].to_owned(), three[0].to_owned())));
                    names.imported.extend(head.iter().map(|token| (*token).to_owned()));
                    continue;
                }
                ["contract", name, bases @ ..] | ["abstract", "contract", name, bases @ ..] => {
                    names.contracts.insert((*name).to_owned());
                    names.bases.extend(bases.iter().map(|base| (*base).to_owned()));
                }
                ["library", name, ..] => {
                    // A library's public functions run at its own address, so they are not inlined.
                    names.inlinable.extend(body.contains(&"internal").then(|| (*name).to_owned()));
                }
                ["interface", name, bases @ ..] => {
                    names.bases.extend(bases.iter().map(|base| (*base).to_owned()));
                    names.interfaces.insert((*name).to_owned());
                }
                ["function", name, ..] => drop(names.inlinable.insert((*name).to_owned())),
                ["using", .., "global", ";"] => names.has_global_using = true,
                _ => {
                    let constant = head.windows(2).find(|two| two[0] == "constant");
                    names.inlinable.extend(constant.map(|two| two[1].to_owned()));
                }
            }
            names.add_uses(head);
            names.add_uses(body);
        }
        names
    }

    /// The names of a file, including the names in its annotations. An interface's annotations are compiled into its
    /// implementations.
    pub(super) fn of(name: &str, file: &File) -> Self {
        let mut names = Self::read(name, &file.text);
        for expression in
            file.annotations.iter().flat_map(|annotation| annotation.kind.expressions()).map(ToString::to_string)
        {
            names.add_uses(&Vec::from_iter(
                bellwether_syntax::tokens::tokens(&expression).iter().map(|token| token.text),
            ));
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
                [name, ")", ".", "interfaceId", ..] => drop(self.identifies.insert((*name).to_owned())),
                ["function", name, ..] => {
                    self.has_tests |= ["test", "invariant", "setUp"].iter().any(|start| name.starts_with(start));
                }
                ["IS_TEST" | "\"hevm cheat code\"", ..] => self.has_tests = true,
                _ => {}
            }
            if is_identifier(token) && !self.mentions.contains(*token) {
                self.mentions.insert((*token).to_owned());
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn uses_are_found_behind_qualifiers() {
        let names = Names::read(
            "T.sol",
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
            let digests = |text: &str| Vec::from_iter(Names::read("", text).interface.declarations.iter().map(|declaration| declaration.digest));
            let commented = format!("// {{\n{text}");
            prop_assert_eq!(digests(&commented), digests(&text));
        }
    }
}
