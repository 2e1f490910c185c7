//! [`AccountCode`] is an account's analysed bytecode.

use alloy_primitives::{B256, Bytes};
use revm::bytecode::Bytecode;

/// An account's code. Its jump table and hash are computed once and shared by clones.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct AccountCode {
    pub(super) bytecode: Bytecode,
    pub(super) hash: B256,
}

impl AccountCode {
    /// The bytes.
    pub fn bytes(&self) -> Bytes {
        self.bytecode.original_bytes()
    }
}

impl From<Bytes> for AccountCode {
    fn from(code: Bytes) -> Self {
        let bytecode = Bytecode::new_raw(code);
        Self { hash: bytecode.hash_slow(), bytecode }
    }
}
