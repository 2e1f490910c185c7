//! An [`Existing`] is a read-only view of a test file, which the user may have edited: its contract's declarations, and
//! the insertion point for another test.

use super::abi::Declaration;
use crate::syntax::{
    ContractKind, ContractOutline, Span, outline,
    tokens::{Token, tokens},
};
use std::ops::Range;

/// A test file that exists.
#[derive(Debug)]
pub(super) struct Existing<'a> {
    text: &'a str,
    tokens: Vec<Token<'a>>,
    /// The tokens between the braces of the contract that takes the tests.
    body: Range<usize>,
    contract: ContractOutline,
}

impl<'a> Existing<'a> {
    /// Parses a file. Tests go into the contract with this name, or else into the last contract.
    ///
    /// # Errors
    ///
    /// The problem, as a verb phrase about the file.
    pub(super) fn read(text: &'a str, contract: &str) -> Result<Self, &'static str> {
        let (tokens, mut contracts) = (tokens(text), outline(text));
        let end = contracts.last().map_or(0, |last| last.span.end as usize);
        contracts.retain(|it| it.kind == ContractKind::Contract);
        let named = contracts.iter().position(|it| it.name == contract);
        let mut unfinished = tokens.iter().skip_while(|token| token.start < end || token.text != "contract");
        if named.is_none() && unfinished.nth(1).is_some() {
            return Err(match unfinished.any(|token| token.text == "{") {
                true => "has a brace that is never closed",
                false => "has a contract without a body",
            });
        }
        let contract = contracts.swap_remove(named.or(contracts.len().checked_sub(1)).ok_or("has no contract")?);
        let close = within(&tokens, contract.span).end - 1;
        let open = tokens[..close].iter().rposition(|token| token.depth == 0).ok_or("has a contract without a body")?;
        Ok(Self { text, tokens, body: open + 1..close, contract })
    }

    /// Whether the contract itself declares this name.
    pub(super) fn declares(&self, name: &str) -> bool {
        self.contract.members.iter().any(|member| member.name == name)
    }

    /// Whether the contract has base contracts.
    pub(super) fn inherits(&self) -> bool {
        self.contract.inherits
    }

    /// Whether this word occurs anywhere in the file.
    pub(super) fn mentions(&self, word: &str) -> bool {
        self.tokens.iter().any(|token| token.text == word)
    }

    /// Whether the file can use this name: it imports or declares it, or imports everything of `path`.
    pub(super) fn knows(&self, name: &str, path: &str) -> bool {
        let whole = |import: &&[Token<'_>]| {
            import[0].text == "import" && import[1].is_string() && import[1].text.contains(path)
        };
        self.tokens.iter().any(|token| token.depth <= 1 && token.text == name)
            || self.tokens.windows(2).any(|pair| whole(&pair))
    }

    /// Whether the file declares this interface without this cheatcode.
    pub(super) fn lacks(&self, interface: &str, cheatcode: &str) -> bool {
        self.members_of("interface", interface)
            .is_some_and(|body| !body.windows(2).any(|pair| pair == ["function", cheatcode]))
    }

    /// The name of a matching declaration in the file, or else an unused name.
    pub(super) fn name_for(&self, Declaration { keyword, name, members }: &Declaration) -> String {
        let members: Vec<Vec<&str>> =
            members.iter().map(|member| tokens(member).iter().map(|token| token.text).collect()).collect();
        let fits = |body: Vec<&str>| match *keyword {
            "struct" => body == members.concat(),
            _ => members.iter().all(|member| body.windows(member.len()).any(|window| window == member)),
        };
        let mut names = std::iter::once(name.clone()).chain((2..).map(|number| format!("{name}{number}")));
        names.find(|name| !self.mentions(name) || self.members_of(keyword, name).is_some_and(fits)).unwrap_or_default()
    }

    /// The tokens between the braces of a declaration at file level.
    fn members_of(&self, keyword: &str, name: &str) -> Option<Vec<&'a str>> {
        let declares = |pair: &[Token<'_>]| pair[0].depth == 0 && pair[0].text == keyword && pair[1].text == name;
        let start = self.tokens.windows(2).position(declares)?;
        let body = self.tokens[start..].iter().skip_while(|token| token.text != "{").skip(1);
        Some(body.take_while(|token| token.depth > 0).map(|token| token.text).collect())
    }

    /// Names of the contract's functions whose body is the same as that of `function`, apart from line numbers in messages.
    pub(super) fn twins(&self, function: &str) -> impl Iterator<Item = &str> {
        let wanted = tokens(function);
        self.functions().filter(move |(_, body)| alike(body, body_of(&wanted))).map(|(name, _)| name)
    }

    /// The name of a test with the same body as `function`.
    pub(super) fn twin_test(&self, function: &str) -> Option<String> {
        self.twins(function).find(|name| name.starts_with("test")).map(str::to_owned)
    }

    /// An unused name: `name` itself, or `name` with the first free numeric suffix.
    pub(super) fn free_name(&self, name: &str) -> String {
        let numbered = (2..).map(|number| format!("{name}_{number}"));
        let mut names = std::iter::once(name.to_owned()).chain(numbered);
        names.find(|name| !self.mentions(name)).unwrap_or_default()
    }

    fn functions(&self) -> impl Iterator<Item = (&str, &[Token<'a>])> {
        let named = self.contract.members.iter().filter(|member| !member.name.is_empty());
        named.filter_map(|it| Some((it.name.as_str(), body_of(&self.tokens[within(&self.tokens, it.function?)]))))
    }

    /// The offset and text that insert `members` at the end of the contract. Each member must be indented and end with
    /// a newline.
    pub(super) fn insertion(&self, members: &str) -> (usize, String) {
        let brace = self.tokens[self.body.end].start;
        let line = self.text[..brace].rfind(['\n', '\r']).map_or(0, |at| at + 1);
        let own_line = self.text[line..brace].trim().is_empty();
        let gap = if self.body.is_empty() { "" } else { "\n" };
        let gap = if own_line { gap } else { "\n\n" };
        let text = format!("{gap}{}\n", members.trim_end());
        let text = if self.text.contains("\r\n") { text.replace('\n', "\r\n") } else { text };
        (if own_line { line } else { brace }, text)
    }
}

/// The indices of the tokens in a span.
fn within(tokens: &[Token<'_>], span: Span) -> Range<usize> {
    let index = |offset: u32| tokens.partition_point(|token| token.start < offset as usize);
    index(span.start)..index(span.end)
}

/// The tokens from the first brace on.
fn body_of<'t, 'a>(function: &'t [Token<'a>]) -> &'t [Token<'a>] {
    let brace = function.iter().position(|token| token.text == "{").unwrap_or(function.len());
    &function[brace..]
}

fn alike(one: &[Token<'_>], other: &[Token<'_>]) -> bool {
    fn text<'a>(token: &Token<'a>) -> &'a str {
        // A message ends with a line number, which moves.
        if token.is_string() && token.text.contains(':') {
            token.text.trim_end_matches(|c: char| c.is_ascii_digit() || c == '"')
        } else {
            token.text
        }
    }
    one.len() == other.len() && one.iter().zip(other).all(|(one, other)| text(one) == text(other))
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILE: &str = r#"// SPDX-License-Identifier: MIT
pragma solidity ^0.8.0;

import {A} from "../src/A.sol"; // } contract Not {
import "../src/B.sol";

interface Vm {
    function prank(address sender) external;
}

abstract contract Base { uint256 constant carol = 1; }

contract ATest {
    Vm constant vm = Vm(address(1));
    /* address constant bob = address(2); */
    address constant alice = address(3);
    string text = "} contract Fake {";

    function test_a(uint256 dave) public {
        uint256 erin = 1;
        if (erin == 1) { require(true, "fails: A.sol:12"); }
    }
}

library Last {}
"#;

    fn read(text: &str) -> Existing<'_> {
        Existing::read(text, "ATest").unwrap()
    }

    #[test]
    fn declares_only_direct_members() {
        let file = read(FILE);
        let declared: Vec<_> = ["vm", "alice", "text", "test_a", "bob", "carol", "dave", "erin", "Fake"]
            .into_iter()
            .filter(|name| file.declares(name))
            .collect();
        assert_eq!(declared, ["vm", "alice", "text", "test_a"]);
        assert!(!file.inherits());
        assert!(!file.declares("Vm"), "a type is not a member");
        assert!(read("contract ATest is Test {}").inherits());
    }

    #[test]
    fn finds_available_imports_and_cheatcodes() {
        let file = read(FILE);
        assert!(file.knows("A", "../src/A.sol") && file.knows("B", "../src/B.sol") && !file.knows("C", "../src/C.sol"));
        assert!(!file.lacks("Vm", "prank") && file.lacks("Vm", "getCode"));
        assert!(!read("contract ATest is Test {}").lacks("Vm", "prank"));
    }

    #[test]
    fn duplicate_tests_may_differ_in_line_numbers() {
        let file = read(FILE);
        let twin = |text: &str| file.twins(text).next().map(str::to_owned);
        let body = |line: u32| {
            format!("function f() {{ uint256 erin = 1; if (erin == 1) {{ require(true, \"fails: A.sol:{line}\"); }} }}")
        };
        assert_eq!(twin(&body(12)).as_deref(), Some("test_a"));
        assert_eq!(twin(&body(345)).as_deref(), Some("test_a"));
        assert_eq!(twin(&body(12).replace("fails", "failed")), None);
        assert_eq!(twin(&body(12).replace('1', "2")), None);
    }

    fn inserted(text: &str) -> String {
        let (offset, members) = read(text).insertion("    uint256 x;\n");
        format!("{}{members}{}", &text[..offset], &text[offset..])
    }

    #[test]
    fn members_go_before_the_contracts_last_brace() {
        let expected = FILE.replace("    }\n}\n\nlibrary", "    }\n\n    uint256 x;\n}\n\nlibrary");
        assert_ne!(expected, FILE);
        assert_eq!(inserted(FILE), expected);
    }

    #[test]
    fn members_are_inserted_in_any_formatting() {
        let cases = [
            ("contract ATest {\n}", "contract ATest {\n    uint256 x;\n}"),
            ("contract ATest {}", "contract ATest {\n\n    uint256 x;\n}"),
            ("contract ATest { uint256 y; }", "contract ATest { uint256 y; \n\n    uint256 x;\n}"),
            (
                "contract ATest {\r\n    uint256 y;\r\n}\r\n",
                "contract ATest {\r\n    uint256 y;\r\n\r\n    uint256 x;\r\n}\r\n",
            ),
            (
                "contract ATest {\n    uint256 y; // }\n  } contract B {}",
                "contract ATest {\n    uint256 y; // }\n\n    uint256 x;\n  } contract B {}",
            ),
            ("contract B { /* é { */ }", "contract B { /* é { */ \n\n    uint256 x;\n}"),
        ];
        for (text, expected) in cases {
            assert_eq!(inserted(text), expected);
        }
    }

    #[test]
    fn unusable_files_report_the_reason() {
        let why = |text: &str| Existing::read(text, "ATest").map(|_| ()).unwrap_err().to_owned();
        assert_eq!(why("// contract A {}\nlibrary L {}"), "has no contract");
        assert_eq!(why("abstract contract A {}"), "has no contract");
        assert_eq!(why("contract"), "has no contract");
        assert_eq!(why("contract ATest"), "has a contract without a body");
        assert_eq!(why("contract ATest { function f() {"), "has a brace that is never closed");
    }
}
