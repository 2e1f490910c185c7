//! Errors in external inputs: corpus entries, FINDING.json files and raw calldata. Generated inputs are always valid,
//! so nothing else in this module fails.

use thiserror::Error;

/// Why a saved input cannot be read back.
#[derive(Clone, Debug, PartialEq, Eq, Error)]
pub enum InputError {
    /// A field of the JSON form is absent.
    #[error("{field}: is missing")]
    Missing {
        /// The path of the field, such as `sequence[1].args`.
        field: String,
    },
    /// A JSON field has an invalid value.
    #[error("{field}: {problem}")]
    Invalid {
        /// The path of the field, such as `sequence[1].args[0]`.
        field: String,
        /// The mistake, and what was expected.
        problem: String,
    },
    /// The contract has no such function (any more).
    #[error("{field}: this contract has no function `{signature}` that can be called; was it renamed or removed?")]
    UnknownFunction {
        /// The path of the field, such as `sequence[1].function`.
        field: String,
        /// The signature that was asked for.
        signature: String,
    },
    /// No function, `receive` or `fallback` of the contract takes this calldata.
    #[error("{field}: no function of this contract takes calldata that starts with `{start}`")]
    UnknownCalldata {
        /// The path of the field, such as `sequence[1].calldata`.
        field: String,
        /// Its first bytes, at most four, as hex.
        start: String,
    },
}

impl InputError {
    /// An error for a field with an invalid value.
    pub(super) fn invalid(field: impl Into<String>, problem: impl Into<String>) -> Self {
        Self::Invalid { field: field.into(), problem: problem.into() }
    }

    /// Prefixes the field's path with the path of the enclosing object.
    #[must_use]
    pub fn within(mut self, outer: &str) -> Self {
        let (Self::Missing { field }
        | Self::Invalid { field, .. }
        | Self::UnknownFunction { field, .. }
        | Self::UnknownCalldata { field, .. }) = &mut self;
        *field = match field.chars().next() {
            None => outer.to_owned(),
            Some('[') => format!("{outer}{field}"),
            Some(_) => format!("{outer}.{field}"),
        };
        self
    }
}
