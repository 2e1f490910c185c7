//! The dictionary with which a fuzzer starts.

use crate::session::Session;
use bellwether_evm::code::Stage;
use bellwether_source::compile::ContractId;
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::Dictionary,
    world::STRANGERS_CONTRACT,
};
use std::collections::BTreeSet;

/// The constants and string literals of the contracts under test, and the address of an unprivileged contract.
pub fn dictionary(session: &Session) -> Dictionary {
    dictionary_of(&session.harness)
}

/// The same without a session.
pub fn dictionary_of(harness: &Harness) -> Dictionary {
    let (build, programs) = (&harness.build, &harness.programs);
    let (mut words, mut strings) = (BTreeSet::new(), Vec::new());
    for contract in subjects(harness) {
        let own = [Stage::Creation, Stage::Runtime].map(|stage| programs.get(programs.id(contract, stage)));
        let constants = || own.iter().flat_map(|program| program.constants());
        let arithmetic = programs.arithmetic(build).of_program(programs.id(contract, Stage::Runtime));
        let boundary_words = arithmetic.map(|arithmetic| arithmetic.telling_words(constants())).unwrap_or_default();
        words.extend(constants().copied().chain(boundary_words));
        strings.extend(&build.source(build.contract(contract).source).semantics.strings);
    }
    let mut dictionary = Dictionary::from_words(words);
    dictionary.insert_stranger(STRANGERS_CONTRACT);
    for string in strings {
        dictionary.insert_string(string.clone());
    }
    dictionary
}

/// The contracts under test: the session's own, and for a test contract also its targets.
fn subjects(harness: &Harness) -> BTreeSet<ContractId> {
    let called = harness.calls.calls().iter().filter_map(|call| harness.contract_of(call.target));
    let called = called.filter(|_| harness.kind() != HarnessKind::Contract);
    called.chain([harness.contract]).collect()
}
