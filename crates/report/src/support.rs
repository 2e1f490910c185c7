//! The note about tests, mocks and examples, which are fuzzed last and for a small share of the time.

use super::count::counted;
use bellwether_fuzzer::Progress;
use bellwether_source::{compile::ContractKind, project::Products};

/// The maximum number of folders and contracts that the note lists. Heuristic.
const MAX_PLACES: usize = 3;

/// A note that lists the deprioritized contracts and how to change their priority. `None` if there are no such
/// contracts.
pub(super) fn note(project: &str, products: &Products, contracts: &[Progress]) -> Option<String> {
    let mut places: Vec<String> = Vec::new();
    let mut count = 0;
    for contract in contracts.iter().filter(|contract| contract.support) {
        let (file, name) = contract.harness.build.shown_name(contract.harness.contract);
        count += 1;
        let place = products.support(file, name).unwrap_or(name).to_owned();
        if !places.contains(&place) {
            places.push(place);
        }
    }
    (count > 0).then(|| {
        format!(
            "{project}: {} ({}) got less of the time and fewer oracles, as tests and mocks do; `--include` and `--exclude` change that",
            counted(count, "contract"),
            named(&places, "other place")
        )
    })
}

/// A note on the libraries that get no wrapper because of their folder.
pub(super) fn unwrapped_libraries(project: &str, products: &Products, contracts: &[Progress]) -> Option<String> {
    let build = &contracts.first()?.harness.build;
    let libraries = build.contracts.iter().filter(|contract| {
        let source = build.source(contract.source);
        contract.kind == ContractKind::Library
            && !source.foreign
            && !source.is_test
            && products.support(&source.name, "").is_some()
    });
    let names = Vec::from_iter(libraries.map(|library| library.name.clone()));
    (!names.is_empty()).then(|| {
        format!("{project}: libraries among mocks or examples ({}) ran only through their callers; `--include` changes that", named(&names, "other place"))
    })
}

/// `contracts/mocks, contracts/test and 4 other places`.
pub(super) fn named(places: &[String], other: &str) -> String {
    match places.len() {
        0..=MAX_PLACES => places.join(", "),
        more => {
            format!("{} and {}", places[..MAX_PLACES].join(", "), counted((more - MAX_PLACES) as u64, other))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn long_lists_are_abbreviated() {
        let places: Vec<String> = ["mocks", "test", "MockA", "MockB", "MockC"].map(str::to_owned).to_vec();
        assert_eq!(named(&places[..2], "other place"), "mocks, test");
        assert_eq!(named(&places[..4], "other place"), "mocks, test, MockA and 1 other place");
        assert_eq!(named(&places, "other place"), "mocks, test, MockA and 2 other places");
    }
}
