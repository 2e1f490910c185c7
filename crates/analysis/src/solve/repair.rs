//! Chooses among the repairs of a violated condition, for the linear and modular solvers.

use rand::{Rng, RngExt};

/// The repair that violates the fewest conditions, or one time in eight a random one, to escape cycles. `None` if there
/// is no repair.
pub(super) fn least_broken<T: Copy, R: Rng + ?Sized>(
    mut repairs: Vec<T>,
    rng: &mut R,
    mut broken: impl FnMut(&T) -> usize,
) -> Option<T> {
    if repairs.is_empty() {
        return None;
    }
    if rng.random_range(0..8_u32) == 0 {
        return Some(repairs[rng.random_range(0..repairs.len())]);
    }
    // Ties are broken at random.
    let first = rng.random_range(0..repairs.len());
    repairs.rotate_left(first);
    repairs.into_iter().min_by_key(|repair| broken(repair))
}
