//! The released [`Saved`] finding.

use crate::{
    compile::{Build, ContractId},
    convert::{IntoReleased, ToEngine, mirror},
    finding::{Discovery, FindingError},
    input::{CallTable, InputError, Sequence},
    oracle::Violation,
};
use bellwether_finding as engine;
use serde_json::Value;

mirror! {
    /// A finding as it was saved, with everything needed to replay it.
    #[derive(Debug, Clone)]
    pub struct Saved wraps engine::Saved {
        /// Its id.
        pub id: String,
        /// The oracle that reported it.
        pub oracle: &'static str,
        /// The project's root, as it was given.
        pub project: String,
        /// The contract that was fuzzed.
        pub contract: String,
        /// The source that holds that contract, relative to the root.
        pub contract_file: String,
        /// The source and the name of the test contract whose `setUp()` makes the world; `None` for the contract's own
        /// world.
        pub suite: Option<(String, String)>,
        /// Its message. Empty in a fleet's record, which holds no source code.
        pub message: String,
        /// The source of the failing expression.
        pub file: String,
        /// Its first line.
        pub line: u32,
        /// When it was found.
        pub discovery: Discovery,
        /// Whether shrinking has finished.
        pub shrunk: bool,
    }
}

impl Saved {
    /// Reads the JSON form.
    ///
    /// # Errors
    ///
    /// Names the field that is missing or malformed.
    pub fn read(json: &Value) -> Result<Self, FindingError> {
        engine::Saved::read(json).into_released().map_err(|error| match error {
            engine::ReadError::Invalid(error) => error,
            // The released error cannot take another variant.
            engine::ReadError::Newer(newer) => {
                InputError::Invalid { field: String::new(), problem: newer.to_string() }.into()
            }
        })
    }

    /// Whether the finding compares the storage layouts of two builds, so that replaying its calls cannot reproduce it.
    pub fn is_of_layouts(&self) -> bool {
        self.to_engine().is_of_layouts()
    }

    /// The contract in a build, even if its file was moved.
    ///
    /// # Errors
    ///
    /// If it does not exist any more.
    pub fn contract(&self, build: &Build) -> Result<ContractId, FindingError> {
        self.to_engine().contract(build)
    }

    /// The test contract whose `setUp()` makes the world, in a build; `None` for the contract's own world.
    ///
    /// # Errors
    ///
    /// If it does not exist any more.
    pub fn suite(&self, build: &Build) -> Result<Option<ContractId>, FindingError> {
        self.to_engine().suite(build)
    }

    /// The sequence, for a world with these calls.
    ///
    /// # Errors
    ///
    /// Names the call and the field that do not fit.
    pub fn sequence(&self, calls: &CallTable) -> Result<Sequence, FindingError> {
        self.to_engine().sequence(calls).into_released()
    }

    /// The violations that may be the saved one: those of the same oracle in the same file, unless that was moved.
    /// The nearest line comes first, and a matching cause breaks ties.
    pub fn recognise(&self, build: &Build, violations: &[Violation]) -> Vec<Violation> {
        self.to_engine().recognise(build, violations)
    }
}
