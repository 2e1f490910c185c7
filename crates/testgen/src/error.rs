//! Reasons why a finding has no test.

use std::path::PathBuf;

/// A reason why a finding has no test.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum RegressionError {
    /// The sequence does not even deploy the contract.
    #[error("the calls of the finding cannot be replayed; run `bellwether fuzz` again")]
    Gone,
    /// A test cannot detect the bug.
    #[error("no test can show this bug, because {why}; check a fix with `bellwether replay`")]
    NotVisible {
        /// Why the bug is not observable.
        why: &'static str,
    },
    /// A unit test of the project fails because of the finding.
    #[error("{test} already fails because of this, so it needs no second test")]
    AlreadyFails {
        /// The name of that test.
        test: String,
    },
    /// The file exists, and another test cannot be added to it.
    #[error("{path} cannot take another test: it {why}; fix it, or move it away so that a new one is written")]
    Existing {
        /// The test file.
        path: PathBuf,
        /// The problem, as a verb phrase about the file.
        why: String,
    },
    /// The file is outside of the workspace, behind a symbolic link.
    #[error("{path} leads out of the workspace through a symbolic link, so no test is written there; remove the link")]
    Outside {
        /// The test file.
        path: PathBuf,
    },
    /// The project compiles everything with a compiler too old for tests.
    #[error(
        "the project is compiled with solc {version}, and a test needs 0.7.5 or newer; leave `solc` out of its configuration, so that each file's pragma decides"
    )]
    Compiler {
        /// The compiler's version.
        version: String,
    },
}
