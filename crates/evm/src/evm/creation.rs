//! A [`Creation`] replaces the init code of a contract without moving its address.

use alloy_primitives::Bytes;
use revm::interpreter::{CreateInputs, CreateScheme};

/// Chooses the code for each contract that is created.
pub(crate) type Substitute = Box<dyn Fn(&Bytes) -> Creation>;

/// The init code to run, and the init code from which CREATE2 derives the address.
pub struct Creation {
    pub code: Bytes,
    pub addressed_as: Bytes,
}

impl Creation {
    pub(super) fn apply(self, create: &mut CreateInputs) {
        let scheme = match create.scheme() {
            CreateScheme::Create2 { salt } if self.code != self.addressed_as => CreateScheme::Custom {
                address: create.caller().create2_from_code(salt.to_be_bytes(), &self.addressed_as),
            },
            scheme => scheme,
        };
        *create = CreateInputs::new(
            create.caller(),
            scheme,
            create.value(),
            self.code,
            create.gas_limit(),
            create.reservoir(),
        );
    }
}
