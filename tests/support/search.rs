//! Budgets and rates that do not depend on a lucky seed.

/// Runs a search with a growing number of transactions until its result `is_found`, and returns the last result. A
/// usual seed is then quick, and an unlucky one passes too.
pub fn search_until<T>(search: impl Fn(u64) -> T, is_found: impl Fn(&T) -> bool) -> T {
    [3_000, 20_000].into_iter().map(&search).find(is_found).unwrap_or_else(|| search(100_000))
}

/// Asserts that a search succeeds with at least `needed` of the seeds from 1 to `seeds`, and returns that many results.
#[track_caller]
pub fn assert_rate<T>(needed: usize, seeds: u64, search: impl FnMut(u64) -> Option<T>) -> Vec<T> {
    let found = Vec::from_iter((1..=seeds).filter_map(search).take(needed));
    assert!(found.len() == needed, "{} of {seeds} seeds succeed, and {needed} have to", found.len());
    found
}
