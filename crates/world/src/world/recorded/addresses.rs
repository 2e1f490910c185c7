//! Finds and replaces addresses in calldata, at any offset: packed encodings and nested calls do not align them.

use alloy_primitives::{Address, map::AddressMap};

/// Each offset of `data` at which a key of `known` starts, with its value.
pub(super) fn find<'a, T: Copy>(data: &'a [u8], known: &'a AddressMap<T>) -> impl Iterator<Item = (usize, T)> + 'a {
    // Most windows start in padding.
    let windows = data.windows(20).enumerate().filter(|(_, window)| window[..4] != [0; 4]);
    windows.filter_map(|(at, window)| Some((at, *known.get(&Address::from_slice(window))?)))
}

/// `data` with all addresses in `moved` replaced at once.
pub(super) fn replaced(data: &[u8], moved: &AddressMap<Address>) -> Vec<u8> {
    let mut copy = data.to_vec();
    if !moved.is_empty() {
        find(data, moved).for_each(|(at, to)| copy[at..at + 20].copy_from_slice(to.as_slice()));
    }
    copy
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn two_addresses_swap_at_any_offset(before: Vec<u8>, between: Vec<u8>, nonce in 0..1000_u64) {
            let [one, other] = [nonce, nonce + 1].map(|it| Address::ZERO.create(it));
            let data = |first: Address, second: Address| [&before, &first[..], &between, &second[..]].concat();
            let swap = AddressMap::from_iter([(one, other), (other, one)]);
            prop_assert_eq!(replaced(&data(one, other), &swap), data(other, one));
        }
    }
}
