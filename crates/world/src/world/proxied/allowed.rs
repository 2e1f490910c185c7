//! Reads `@custom:oz-upgrades-unsafe-allow`, and the plugins' option `unsafeAllow` in scripts and tests.

use bellwether_source::{
    compile::{Build, ContractId, SourceRange},
    project::openzeppelin::upgrade_scripts,
};
use bellwether_syntax::Tree;
use std::sync::Arc;

const TAG: &str = "@custom:oz-upgrades-unsafe-allow";
const OPTION: &str = "unsafeAllow";

/// Whether a kind of upgrades-core's validation is allowed: by the contract, a declaration or a definition around it, or by a script
/// that names the contract.
pub fn is_allowed(build: &Build, contract: ContractId, declaration: Option<SourceRange>, kind: &str) -> bool {
    let semantics = build.semantics();
    let around = declaration.into_iter().flat_map(|range| semantics.around(range).ancestors());
    let mut comments = around.chain([semantics.definition_of(build.contract(contract))]).map(Tree::documentation);
    comments.any(|comment| lists(comment, kind)) || is_allowed_by_script(build, contract, kind)
}

fn is_allowed_by_script(build: &Build, contract: ContractId, kind: &str) -> bool {
    let scripts = build.derived("scripts with unsafeAllow", || {
        Arc::new(Vec::from_iter(
            upgrade_scripts(&build.root).map(|(_, text)| text).filter(|text| text.contains(OPTION)),
        ))
    });
    let name = &build.contract(contract).name;
    scripts.iter().any(|text| words(text).any(|word| word == name) && has_option(text, kind))
}

/// Whether the option is set to a list with this kind: `unsafeAllow: ['a', 'b']`, or `unsafeAllow = "a,b";` in Solidity.
fn has_option(script: &str, kind: &str) -> bool {
    script.split(OPTION).skip(1).any(|rest| {
        let Some(value) = rest.trim_start_matches(['"', '\'', ' ']).strip_prefix([':', '=']) else { return false };
        words(value.split([']', ';', '}']).next().unwrap_or_default()).any(|word| word == kind)
    })
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_alphanumeric() && !matches!(letter, '_' | '-'))
}

fn lists(comment: &str, kind: &str) -> bool {
    let mut tag = "";
    comment.split_whitespace().any(|word| {
        if word.starts_with('@') {
            tag = word;
        }
        tag == TAG && word == kind
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_counts_only_under_the_tag() {
        let comment = "@dev constructor\n@custom:oz-upgrades-unsafe-allow delegatecall selfdestruct\n@notice state-variable-immutable";
        let kinds = ["constructor", "delegatecall", "selfdestruct", "state-variable-immutable"];
        assert_eq!(kinds.map(|kind| lists(comment, kind)), [false, true, true, false]);
    }

    #[test]
    fn a_script_lists_kinds_in_its_option() {
        for (script, expected) in [
            ("deployProxy(A, [], { unsafeAllow: ['delegatecall',\n 'constructor'] })", true),
            ("opts.unsafeAllow = \"delegatecall,constructor\";", true),
            ("{ unsafeAllow: ['delegatecall'], kind: 'constructor' }", false),
            ("{ unsafeAllowRenames: true, constructor }", false),
        ] {
            assert_eq!(has_option(script, "constructor"), expected, "{script}");
        }
    }
}
