//! [`AccountCode`] is an account's analysed bytecode.

use alloy_primitives::{B256, Bytes, map::B256Map};
use parking_lot::Mutex;
use revm::bytecode::Bytecode;
use std::sync::LazyLock;

/// The bytes of recently deployed code that are kept for sharing. Heuristic.
const MAX_SHARED_BYTES: usize = 2 << 20;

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

/// Recently deployed code, by its hash.
#[derive(Default)]
struct Deployed {
    codes: B256Map<Bytecode>,
    bytes: usize,
}

/// An earlier copy of this code, if there is one. Thousands of kept states deploy the same few contracts.
pub(super) fn shared(hash: B256, code: Bytecode) -> Bytecode {
    static DEPLOYED: LazyLock<Mutex<Deployed>> = LazyLock::new(Mutex::default);
    let mut deployed = DEPLOYED.lock();
    if let Some(known) = deployed.codes.get(&hash) {
        return known.clone();
    }
    if deployed.bytes > MAX_SHARED_BYTES {
        *deployed = Deployed::default();
    }
    deployed.bytes += size_of::<(B256, Bytecode)>() + code.len();
    deployed.codes.insert(hash, code.clone());
    code
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn equal_code_is_kept_once() {
        let [first, second] = [(); 2].map(|()| {
            let code = Bytecode::new_raw(Bytes::from(vec![0x5b; 77]));
            shared(code.hash_slow(), code)
        });
        assert_eq!(first.bytes_slice().as_ptr(), second.bytes_slice().as_ptr());
    }
}
