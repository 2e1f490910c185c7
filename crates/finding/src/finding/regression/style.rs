//! A [`Style`] selects which imports a generated test uses from the project and the support file. The plainest style
//! uses none.

/// How a test is written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Style {
    /// The contract inherits its accounts and helpers from the support file.
    pub(super) shares_support: bool,
    /// The contract inherits forge-std's `vm`.
    pub(super) has_forge_std: bool,
    /// The test imports the project's types instead of declaring interfaces and structs.
    pub(super) imports_types: bool,
    /// Contracts may be deployed at different addresses than in the finding.
    pub(super) frees_addresses: bool,
}

impl Style {
    /// The styles to try for a file that shares the support file, the most readable first.
    pub(super) fn shared(has_forge_std: bool) -> [Self; 3] {
        let plain = Self { shares_support: true, has_forge_std, ..Self::default() };
        let typed = Self { imports_types: true, ..plain };
        [Self { frees_addresses: true, ..typed }, typed, plain]
    }
}
