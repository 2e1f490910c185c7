//! Finds the records that deployment tools leave in a project.

use super::openzeppelin::{files, manifests};
use std::path::Path;

/// The folders of forge's scripts, hardhat-deploy and Hardhat Ignition.
const FOLDERS: [&str; 3] = ["broadcast", "deployments", "ignition/deployments"];
/// The subfolders of local chains and of simulations.
const LOCAL: [&str; 7] = ["31337", "1337", "chain-31337", "chain-1337", "localhost", "hardhat", "dry-run"];
/// Heuristic.
const MAX_DEPTH: usize = 4;

/// Whether a project has a record of a deployment to a chain that is not local.
pub fn has_deployment_record(root: &Path) -> bool {
    let is_local = |record: &Path| {
        let mut folders = record.strip_prefix(root).unwrap_or(record).iter();
        folders.any(|folder| LOCAL.iter().any(|local| folder == *local))
    };
    let mut records = FOLDERS.iter().flat_map(|folder| files(&root.join(folder), &["json", "md"], MAX_DEPTH));
    !manifests(root).is_empty() || records.any(|record| !is_local(&record))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_real_chain_counts() {
        for (file, expected) in [
            ("broadcast/Deploy.s.sol/1/run-latest.json", true),
            ("broadcast/Deploy.s.sol/31337/run-latest.json", false),
            ("broadcast/Deploy.s.sol/1/dry-run/run-latest.json", false),
            ("deployments/base/Vault.json", true),
            ("deployments/localhost/Vault.json", false),
            (".openzeppelin/mainnet.json", true),
            ("script/input.json", false),
        ] {
            let root = tempfile::tempdir().unwrap();
            let path = root.path().join(file);
            std::fs::create_dir_all(path.parent().unwrap()).unwrap();
            std::fs::write(path, "{}").unwrap();
            assert_eq!(has_deployment_record(root.path()), expected, "{file}");
        }
    }
}
