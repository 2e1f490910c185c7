//! The support file holds what all generated tests of a project share: accounts, helpers, the attacker's contract and mocks.

use super::support::{CHEATCODES, MOCKS, Support};
use crate::world;
use crate::{
    evm::CHEATCODE_ADDRESS,
    project::Project,
    syntax::tokens::{renamed, tokens},
};
use std::{
    fmt::Write,
    path::{Path, PathBuf},
};

const FILE_NAME: &str = "Support.bellwether.sol";
const FORGE_STD: &str = "forge-std/Test.sol";
/// The base of a test that deploys its own world.
pub(super) const BASE: &str = "BellwetherTest";
/// The base with the helpers alone, for a test that inherits a test contract of the project.
pub(super) const HELPERS: &str = "BellwetherHelpers";
/// The cheatcodes under a name that no test framework uses.
pub(super) const OWN_VM: &str = "bw";
/// The contract that stands in for a missing dependency.
pub(super) const STAND_IN: &str = "StandIn";
/// The proxy in front of an upgradeable contract, where the project has none.
pub(super) const PROXY: &str = "BuiltinProxy";

/// The support file for the test file at `test`.
pub(super) fn path(test: &Path, project: &Project) -> PathBuf {
    let folder = if test.starts_with(&project.tests) { &project.tests } else { test.parent().unwrap_or(test) };
    folder.join(FILE_NAME)
}

/// Whether a test file inherits from the support file.
pub(super) fn is_used_by(test: &str) -> bool {
    tokens(test).iter().any(|token| [BASE, HELPERS].contains(&token.text))
}

/// Whether the base contract inherits forge-std's `vm`. An `existing` support file decides; otherwise, true if
/// forge-std is installed.
pub(super) fn has_forge_std(existing: Option<&str>, project: &Project) -> bool {
    let is_installed = || project.libraries.iter().any(|folder| folder.join("forge-std/src/Test.sol").is_file());
    existing.map_or_else(is_installed, |text| text.contains(FORGE_STD))
}

/// A new support file. `members` are the accounts and `setUp()` of the base contract.
pub(super) fn text(has_forge_std: bool, members: &str) -> String {
    let mut text = String::from("// SPDX-License-Identifier: MIT OR Apache-2.0\npragma solidity ^0.8.0;\n\n");
    if has_forge_std {
        let _ = writeln!(text, "import {{Test}} from \"{FORGE_STD}\";\n");
    }
    text += "// The cheatcodes that generated tests use. Older versions of forge-std lack some of them.\ninterface BellwetherVm {\n";
    for cheatcode in CHEATCODES.into_iter().chain(MOCKS) {
        let _ = writeln!(text, "    function {cheatcode};");
    }
    let _ = writeln!(text, "}}\n\n// Helpers of the tests that Bellwether generates.\nabstract contract {HELPERS} {{");
    let _ = writeln!(text, "    BellwetherVm internal constant {OWN_VM} = BellwetherVm({CHEATCODE_ADDRESS});");
    for helper in Support::ALL.map(Support::text).into_iter().chain(super::pin::SUPPORT.map(|(_, text)| text)) {
        let _ = write!(text, "\n{}", with_attacker(&renamed(helper, "vm", OWN_VM)));
    }
    let (base, vm) = match has_forge_std {
        true => ("Test, ", String::new()),
        false => ("", format!("    BellwetherVm internal constant vm = {OWN_VM};\n\n")),
    };
    let _ = writeln!(text, "}}\n\n// The accounts and the block that the fuzzer starts with.");
    let _ = writeln!(text, "abstract contract {BASE} is {base}{HELPERS} {{\n{vm}{members}}}");
    text + "\n// forgefmt: disable-start\n" + definitions(world::attacker::SOURCE, "// The attacker")
}

/// The support file with the mocks that a test imports from it.
pub(super) fn with_imported<'a>(mut text: String, names: impl Iterator<Item = &'a str>) -> String {
    for name in names {
        let source = match name {
            _ if tokens(&text).iter().any(|token| token.text == name) => continue,
            PROXY => include_str!("support/proxy.sol"),
            STAND_IN => definitions(world::stand_in::SOURCE, "// Stands in"),
            _ => &missing_mocks(&text),
        };
        let _ = write!(text, "\n{source}");
    }
    text
}

/// The mocks that a support file lacks. The file of an earlier release has only some of them.
fn missing_mocks(text: &str) -> String {
    let declared = |source: &str| -> Vec<String> {
        let tokens = tokens(source);
        let heads = tokens.windows(2).filter(|pair| pair[0].text == "contract" || pair[0].text == "interface");
        heads.map(|pair| pair[1].text.to_owned()).collect()
    };
    let (present, all) = (declared(text), definitions(world::MOCKS_SOURCE, "abstract contract"));
    all.split_inclusive("\n}\n").filter(|mock| declared(mock).iter().all(|name| !present.contains(name))).collect()
}

/// A source without its licence and pragma.
fn definitions(source: &'static str, first: &str) -> &'static str {
    &source[source.find(first).unwrap_or_default()..]
}

/// Replaces the attacker's bytecode in a helper with `type(Attacker).runtimeCode`.
fn with_attacker(helper: &str) -> String {
    let code = format!("hex\"{}\"", world::attacker::CODE.trim());
    let Some((before, rest)) = helper.split_once(&format!("(\n            account,\n            {code},\n")) else {
        return helper.to_owned();
    };
    let (script, after) = rest.split_once("\n        )").unwrap_or((rest, ""));
    format!("{before}(account, type(Attacker).runtimeCode, {}){after}", script.trim())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_with_some_mocks_gets_only_the_others() {
        let (earlier, _) = world::MOCKS_SOURCE.split_once("contract BuiltinVotes").unwrap();
        let text = with_imported(earlier.to_owned(), ["BuiltinVotes"].into_iter());
        for contract in ["Mintable", "BuiltinERC20", "BuiltinVotes"] {
            assert_eq!(text.matches(&format!("contract {contract} ")).count(), 1, "{contract}");
        }
    }

    #[test]
    fn the_attacker_and_the_mocks_are_source_code() {
        let text = with_imported(text(true, ""), ["BuiltinERC20", "BuiltinUSDC", STAND_IN, PROXY].into_iter());
        assert!(tokens(&text).iter().all(|token| token.text.len() < 120), "{text}");
        for contract in ["Attacker", "BuiltinUSDC", STAND_IN, PROXY] {
            assert_eq!(text.matches(&format!("\ncontract {contract} ")).count(), 1, "{contract}");
        }
    }
}
