//! [`Products`] separates production contracts from support code (tests, mocks, harnesses, examples and scripts) by
//! folder, file and contract name. Support code is fuzzed last. The names of folders above the project's root are
//! ignored.

use super::exclude::Globs;
use crate::names;
use std::sync::Arc;

/// The rules that identify production contracts.
#[derive(Debug, Clone)]
pub struct Products {
    include: Globs,
    /// The file and name of each known production contract, sorted. Some are named like support code.
    known: Arc<[(String, String)]>,
}

impl Products {
    /// Files that `include` matches are production code, whatever their names.
    pub(super) fn new(include: &[String]) -> Self {
        Self { include: Globs::new(include), known: Arc::default() }
    }

    pub(crate) fn with_known(self, mut known: Vec<(String, String)>) -> Self {
        known.sort();
        Self { known: known.into(), ..self }
    }

    /// The folder, file or contract name that marks a contract as support code; `None` for a production contract.
    /// `file` is relative to the project's root, with forward slashes.
    pub fn support<'a>(&self, file: &'a str, contract: &'a str) -> Option<&'a str> {
        if self.known.binary_search_by_key(&(file, contract), |(file, name)| (file, name)).is_ok() {
            return None;
        }
        // An absolute path leads out of the project, where names mean nothing.
        if file.starts_with('/') || self.include.matches(file) {
            return None;
        }
        for (end, _) in file.match_indices('/') {
            let folder = &file[..end];
            let name = folder.rsplit('/').next().unwrap_or(folder);
            if names::SUPPORT_FOLDERS.is_in(name) {
                return Some(folder);
            }
        }
        let name = file.rsplit('/').next().unwrap_or(file);
        if name.ends_with(".t.sol") || name.ends_with(".s.sol") {
            return Some(file);
        }
        let words = names::words(contract);
        let is_support = |word: Option<&String>| word.is_some_and(|word| names::SUPPORT_CONTRACTS.has(word));
        (is_support(words.first()) || is_support(words.last())).then_some(contract)
    }

    /// Whether a file is in a folder such as `contracts/test` or `src/mocks`, where projects keep the Solidity code of their tests.
    pub fn is_in_test_folder(file: &str) -> bool {
        file.split('/').rev().skip(1).any(|folder| names::TEST_FOLDERS.is_in(folder))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn support_code_is_recognised_by_folder_file_or_contract_name() {
        let products = Products::new(&[]);
        for (file, contract, support) in [
            ("contracts/Vault.sol", "Vault", None),
            ("contracts/test/Vault.sol", "Vault", Some("contracts/test")),
            ("contracts/TestContracts/A.sol", "A", Some("contracts/TestContracts")),
            ("contracts/test-helpers/deep/A.sol", "A", Some("contracts/test-helpers")),
            ("mocks/A.sol", "A", Some("mocks")),
            ("certora/specs/A.sol", "A", Some("certora")),
            ("src/echidna_fuzz/A.sol", "A", Some("src/echidna_fuzz")),
            ("src/examples2/A.sol", "A", Some("src/examples2")),
            ("src/Vault.t.sol", "Vault", Some("src/Vault.t.sol")),
            ("src/Deploy.s.sol", "Deploy", Some("src/Deploy.s.sol")),
            ("src/A.sol", "MockToken", Some("MockToken")),
            ("src/A.sol", "TokenMock", Some("TokenMock")),
            ("src/A.sol", "TestHelper", Some("TestHelper")),
            ("src/A.sol", "ERC20Mock", Some("ERC20Mock")),
            ("src/A.sol", "FooHarness", Some("FooHarness")),
            // Names that only resemble support code.
            ("src/latest/Contest.sol", "Contest", None),
            ("src/attestation/A.sol", "Attester", None),
            ("src/specification/A.sol", "Inspector", None),
            ("src/A.sol", "LatestTestament", None),
            ("src/A.sol", "Protest", None),
            // Outside of the project.
            ("/home/somebody/tests/lib/A.sol", "A", None),
        ] {
            assert_eq!(products.support(file, contract), support, "{file} {contract}");
        }
    }

    #[test]
    fn included_files_are_production_code() {
        let products = Products::new(&["examples/token".to_owned(), "MockToken.sol".to_owned()]);
        assert_eq!(products.support("examples/token/Token.sol", "Token"), None);
        assert_eq!(products.support("src/mocks/MockToken.sol", "MockToken"), None);
        assert_eq!(products.support("examples/vault/Vault.sol", "Vault"), Some("examples"));
    }
}
