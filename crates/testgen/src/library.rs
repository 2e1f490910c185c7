//! The Solidity that generated tests may need beside the project's own: helper functions, small contracts such as the attacker, and
//! the built-in mocks. A test gets only the items that it uses.

use super::model::{Item, uses};
use bellwether_source::project::Project;
use bellwether_syntax::tokens::tokens;
use bellwether_world::world::MOCKS_SOURCE;
use semver::Version;
use std::path::{Path, PathBuf};

/// The contract in place of a missing dependency.
pub(super) const STUB: &str = "Stub";
/// The proxy in front of an upgradeable contract, where the project has none.
pub(super) const PROXY: &str = "MinimalProxy";

const SUPPORT_FILE: &str = "Support.bellwether.sol";
const SUPPORT_HEAD: &str =
    "// SPDX-License-Identifier: MIT OR Apache-2.0\npragma solidity ^0.8.0;\n\n// forgefmt: disable-start\n";

/// The contract members that `code` needs.
pub(super) fn helpers(code: &str) -> Vec<Item> {
    used(items(include_str!("library/helpers.sol")), code)
}

/// The small contracts that `code` needs.
pub(super) fn contracts(code: &str, solc: &Version) -> Vec<Item> {
    const CONSTRUCTOR: &str = "constructor(address implementation)";
    let source = include_str!("library/contracts.sol");
    // Before 0.7, a constructor needs a visibility.
    match solc.minor < 7 {
        true => used(items(&source.replace(CONSTRUCTOR, &format!("{CONSTRUCTOR} public"))), code),
        false => used(items(source), code),
    }
}

/// The mocks with these names, and their bases.
pub(super) fn mocks(names: &[String]) -> Vec<Item> {
    let definitions = &MOCKS_SOURCE[MOCKS_SOURCE.find("abstract contract").unwrap_or_default()..];
    used(items(definitions), &names.join(" "))
}

/// The file with the mocks of the test file at `test`.
pub(super) fn support_path(test: &Path, project: &Project) -> PathBuf {
    let folder = if test.starts_with(&project.tests) { &project.tests } else { test.parent().unwrap_or(test) };
    folder.join(SUPPORT_FILE)
}

/// The file with the wrapper that the test file at `test` loads by name.
pub(super) fn wrapper_path(test: &Path) -> PathBuf {
    let name = test.file_name().unwrap_or_default().to_string_lossy();
    test.with_file_name(format!("{}.wrapper.sol", name.trim_end_matches(".sol").trim_end_matches(".t")))
}

/// A support file with these mocks. What an `existing` file has stays, since earlier tests may use it.
pub(super) fn support_file(existing: Option<&str>, names: &[String]) -> String {
    let mut text = existing.unwrap_or(SUPPORT_HEAD).to_owned();
    let line_end = if text.contains("\r\n") { "\r\n" } else { "\n" };
    for mock in mocks(names).into_iter().filter(|mock| existing.is_none_or(|text| !uses(text, &mock.name))) {
        text += &format!("\n{}", mock.text).replace('\n', line_end);
    }
    text
}

/// Splits a source into its outermost declarations, each with the comment above it.
fn items(source: &str) -> Vec<Item> {
    let (tokens, mut items, mut start, mut name) = (tokens(source), Vec::new(), 0, None);
    for (at, token) in tokens.iter().enumerate().filter(|(_, token)| token.depth == 0) {
        match token.text {
            "contract" | "interface" | "function" | "struct" => {
                name = name.or(tokens.get(at + 1).map(|token| token.text));
            }
            "}" => {
                let text = format!("{}\n", source[start..token.end()].trim_start_matches(['\r', '\n']));
                items.extend(name.take().map(|name| Item { name: name.to_owned(), text: text.replace('\r', "") }));
                start = token.end();
            }
            _ => {}
        }
    }
    items
}

/// The items that `code` uses, directly or through each other, in their own order.
fn used(all: Vec<Item>, code: &str) -> Vec<Item> {
    let (mut is_used, mut open) = (vec![false; all.len()], vec![code]);
    while let Some(code) = open.pop() {
        for (item, is_used) in all.iter().zip(&mut is_used) {
            if !*is_used && code.contains(&item.name) && uses(code, &item.name) {
                *is_used = true;
                open.push(&item.text);
            }
        }
    }
    all.into_iter().zip(is_used).filter_map(|(item, is_used)| is_used.then_some(item)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names(items: Vec<Item>) -> Vec<String> {
        items.into_iter().map(|item| item.name).collect()
    }

    #[test]
    fn an_item_brings_what_it_uses_and_nothing_else() {
        assert_eq!(names(helpers("_hasLogged(word)")), ["RecordedLog", "_recordedLogs", "_hasLogged"]);
        assert_eq!(names(contracts("new Stub(); \"Attacker\"", &Version::new(0, 8, 0))), [STUB]);
        assert_eq!(names(mocks(&["BuiltinUSDC".to_owned()])), ["Mintable", "Fungible", "BuiltinERC20", "BuiltinUSDC"]);
    }

    #[test]
    fn a_support_file_keeps_its_text_and_gets_each_mock_once() {
        let first = support_file(None, &["BuiltinERC20".to_owned()]);
        assert!(first.lines().count() <= 120, "{first}");
        let second = support_file(Some(&first), &["BuiltinUSDC".to_owned(), "BuiltinVotes".to_owned()]);
        assert!(second.starts_with(&first));
        for contract in ["Mintable", "BuiltinERC20", "BuiltinUSDC", "BuiltinVotes"] {
            assert_eq!(second.matches(&format!("contract {contract} ")).count(), 1, "{contract}");
        }
    }
}
