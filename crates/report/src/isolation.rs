//! Says when invariants that hold here may fail under a newer forge, which isolates calls by default. Other tests are run both ways.

use bellwether_evm::code::disassemble;
use bellwether_source::{compile::Contract, project::ChainConfig};
use bellwether_world::harness::{Harness, HarnessKind};
use revm::bytecode::opcode;

/// The note for a test contract whose invariants run without isolation by a guess, if it imports code that uses transient storage.
pub(super) fn note(project: &str, harness: &Harness) -> Option<String> {
    let is_guessed = harness.world.genesis.chain().is_some_and(|chain| ChainConfig::is_isolation_guessed(chain));
    let has_invariants = harness.calls.rules().properties.iter().any(|property| property.kind.holds_in_all_states());
    if harness.kind() != HarnessKind::Test || !is_guessed || !has_invariants {
        return None;
    }
    let build = &harness.build;
    let imported = build.imported_by(harness.compiled().source);
    let mut contracts = imported.into_iter().flat_map(|source| build.contracts_in(source));
    contracts.any(|contract| writes_transient_storage(contract)).then(|| {
        format!(
            "{project}: invariants ran without isolation, as before forge 1.8; newer versions clear transient storage after \
             each call of a test, so set `isolate` in foundry.toml"
        )
    })
}

fn writes_transient_storage(contract: &Contract) -> bool {
    let runtime = &contract.runtime;
    // Data follows the instructions of the source map.
    let is_there = || disassemble(&runtime.code).iter().take(runtime.map.len()).any(|it| it.opcode == opcode::TSTORE);
    runtime.code.contains(&opcode::TSTORE) && is_there()
}
