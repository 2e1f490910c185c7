//! A budget that does not depend on a lucky seed.

/// Runs a search with a growing number of transactions until its result `is_found`, and returns the last result. A
/// usual seed is then quick, and an unlucky one passes too.
pub fn search_until<T>(search: impl Fn(u64) -> T, is_found: impl Fn(&T) -> bool) -> T {
    [3_000, 20_000].into_iter().map(&search).find(is_found).unwrap_or_else(|| search(100_000))
}
