//! A [`StateDiff`] lists the accesses to accounts and storage since `startStateDiffRecording()`, in order.

use alloy_primitives::{Address, Bytes, U256};

/// The size limit of a recording, in bytes.
const MAX_BYTES: usize = 16 << 20;

/// `Vm.AccountAccessKind`, in its order.
#[derive(Debug, Clone, Copy, Default, PartialEq)]
pub(in crate::evm) enum AccessKind {
    #[default]
    Call,
    DelegateCall,
    CallCode,
    StaticCall,
    Create,
    SelfDestruct,
    /// A frame resumes accessing storage after a subcall or another account access.
    Resume,
    Balance,
    Extcodesize,
    Extcodehash,
    Extcodecopy,
}

/// `Vm.AccountAccess`. Pairs are the values before and after.
#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::evm) struct AccountAccess {
    pub(in crate::evm) chain_id: u64,
    pub(in crate::evm) kind: AccessKind,
    pub(in crate::evm) account: Address,
    pub(in crate::evm) accessor: Address,
    pub(in crate::evm) initialized: bool,
    pub(in crate::evm) balance: [U256; 2],
    pub(in crate::evm) nonce: [u64; 2],
    pub(in crate::evm) deployed: Bytes,
    pub(in crate::evm) value: U256,
    pub(in crate::evm) data: Bytes,
    pub(in crate::evm) reverted: bool,
    pub(in crate::evm) storage: Vec<SlotUse>,
    pub(in crate::evm) depth: usize,
}

/// `Vm.StorageAccess`.
#[derive(Debug, Clone, PartialEq)]
pub(in crate::evm) struct SlotUse {
    pub(in crate::evm) account: Address,
    pub(in crate::evm) slot: U256,
    pub(in crate::evm) is_write: bool,
    pub(in crate::evm) values: [U256; 2],
    pub(in crate::evm) reverted: bool,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(in crate::evm) struct StateDiff {
    accesses: Vec<AccountAccess>,
    /// The indices of the calls that are running.
    open: Vec<usize>,
    pub(super) bytes: usize,
}

impl StateDiff {
    /// The accesses, unless the recording grew too large.
    pub(in crate::evm) fn accesses(&self) -> Option<&[AccountAccess]> {
        (self.bytes <= MAX_BYTES).then_some(&self.accesses)
    }

    /// Records an access that has no frame.
    pub(in crate::evm) fn push(&mut self, access: AccountAccess) {
        self.bytes += size_of::<AccountAccess>() + access.data.len();
        self.accesses.push(access);
        self.limit();
    }

    /// Records the start of a call or a creation.
    pub(in crate::evm) fn enter(&mut self, access: AccountAccess) {
        self.open.push(self.accesses.len());
        self.push(access);
    }

    /// Records the end of the frame at `depth`. Returns its access, unless it began before the recording.
    pub(in crate::evm) fn leave(&mut self, depth: usize, reverted: bool) -> Option<&mut AccountAccess> {
        let index = self.open.pop_if(|index| self.accesses[*index].depth == depth)?;
        if reverted {
            for access in &mut self.accesses[index..] {
                access.reverted = true;
                access.storage.iter_mut().for_each(|slot| slot.reverted = true);
            }
        }
        self.accesses.get_mut(index)
    }

    /// Records a use of storage by the innermost recorded frame.
    pub(in crate::evm) fn storage(&mut self, slot: SlotUse) {
        let Some(&index) = self.open.last() else { return };
        if self.accesses[index + 1..].last().is_some_and(|last| last.kind != AccessKind::Resume) {
            let AccountAccess { chain_id, account, accessor, initialized, depth, .. } = self.accesses[index];
            let kind = AccessKind::Resume;
            self.push(AccountAccess { chain_id, kind, account, accessor, initialized, depth, ..Default::default() });
        }
        if let Some(last) = self.accesses.last_mut() {
            last.storage.push(slot);
        }
        self.bytes += size_of::<SlotUse>();
        self.limit();
    }

    fn limit(&mut self) {
        if self.bytes > MAX_BYTES {
            *self = Self { bytes: MAX_BYTES + 1, ..Self::default() };
        }
    }
}
