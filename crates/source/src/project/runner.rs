//! The tool that runs a project's Solidity tests.

use super::model::{Layout, Project};

impl Project {
    /// The command that runs the Solidity test with this name.
    pub fn test_command(&self, name: &str) -> String {
        if self.layout == Layout::Hardhat && !self.is_hardhat_2 {
            format!("npx hardhat test solidity --grep {name}")
        } else {
            format!("forge test --match-test {name}")
        }
    }

    /// A sentence for a project whose own test command does not run Solidity tests.
    pub fn test_runner_note(&self) -> Option<&'static str> {
        (self.layout == Layout::Hardhat && self.is_hardhat_2)
            .then_some("Hardhat 2 does not run Solidity tests, but Bellwether and forge do")
    }
}
