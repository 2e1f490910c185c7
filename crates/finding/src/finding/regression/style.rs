//! The [`Style`] of a generated test says what it takes from the project and from the support file. The plainest style needs neither.

/// How a test is written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Style {
    /// The contract inherits its accounts and helpers from the support file.
    pub(super) shares_support: bool,
    /// It inherits forge-std's `vm`.
    pub(super) has_forge_std: bool,
    /// It imports the project's types, in place of declaring interfaces and structs.
    pub(super) imports_types: bool,
    /// Its contracts may get other addresses than in the finding.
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
