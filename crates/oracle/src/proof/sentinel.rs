//! The storage slot that proves an arbitrary write.

use alloy_primitives::U256;

/// A slot that no contract uses, since it has no known hash preimage. A caller who makes a contract write there can
/// make it write anywhere (HARVEY §IV-C, memory accesses). The slot is constant, so that replays are deterministic.
pub const SENTINEL_SLOT: U256 =
    U256::from_limbs([0x3a0c_9d4e_71b5_f268, 0x86e1_2b7f_c05d_934a, 0xd17a_40f3_9b6c_e825, 0x5c92_e6a8_1f37_0bd4]);

/// The sentinel slot with its lowest three bits taken from `slot`. Structs and packed arrays advance by powers of two,
/// so they may never hit the sentinel exactly.
#[inline]
pub fn sentinel_near(slot: U256) -> U256 {
    let low = U256::from(7);
    (SENTINEL_SLOT & !low) | (slot & low)
}

/// The distance of a slot from the closest one that counts as the sentinel.
pub fn distance_from_sentinel(slot: U256) -> U256 {
    slot.abs_diff(sentinel_near(slot))
}
