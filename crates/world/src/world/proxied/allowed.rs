//! Reads `@custom:oz-upgrades-unsafe-allow`.

use bellwether_source::compile::{Build, ContractId, SourceRange};
use bellwether_syntax::Tree;

const TAG: &str = "@custom:oz-upgrades-unsafe-allow";

/// Whether the contract, a declaration or a definition around it allows a kind of upgrades-core's validation.
pub fn is_allowed(build: &Build, contract: ContractId, declaration: Option<SourceRange>, kind: &str) -> bool {
    let semantics = build.semantics();
    let around = declaration.into_iter().flat_map(|range| semantics.around(range).ancestors());
    let mut comments = around.chain([semantics.definition_of(build.contract(contract))]).map(Tree::documentation);
    comments.any(|comment| lists(comment, kind))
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
}
