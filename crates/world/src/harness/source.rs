//! A [`WorldSource`] says where a world comes from, and so how much it says about the real deployment.

/// The origin of a world, the most real first.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum WorldSource {
    /// `[world]`, or a `setUp()` or harness written for the fuzzer.
    Stated,
    /// A test, a deploy script or a recording.
    Observed,
    /// The planner's setup.
    Inferred,
    /// A variation by the fuzzer: other arguments, a step left out, a stand-in's answer, an account in a contract's role.
    Varied,
}

impl WorldSource {
    /// Its name in reports.
    pub fn name(self) -> &'static str {
        match self {
            Self::Stated => "stated",
            Self::Observed => "observed",
            Self::Inferred => "inferred",
            Self::Varied => "varied",
        }
    }

    /// Whether the project supplies the world.
    pub fn is_real(self) -> bool {
        self <= Self::Observed
    }
}
