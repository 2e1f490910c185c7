//! Seeds in which another call prepares the last one. A change in `decreaseAllowance(bob, 1)` shows only after an `approve` with the
//! same sender and account, which random calls rarely share.

use alloy_primitives::U256;
use bellwether_world::{
    harness::Harness,
    input::{EnvStep, Generator, Sequence, Transaction, Value},
};
use rand::Rng;

// These limits are heuristics.
/// The most sequences that are prepared, and the most functions that are tried for each.
const MAX_SEQUENCES: usize = 4;
const MAX_FUNCTIONS: usize = 24;

/// For the first sequences and each function of the called contract, the sequence with that function before its last call.
pub(super) fn prepared(
    (harness, generator): (&Harness, &Generator),
    sequences: &[Sequence],
    rng: &mut impl Rng,
) -> Vec<Sequence> {
    let mut found = Vec::new();
    for sequence in sequences.iter().take(MAX_SEQUENCES) {
        let Some((last, earlier)) = sequence.transactions.split_last() else { continue };
        let mut last = last.clone();
        // Nothing changes for an amount of zero.
        for argument in &mut last.arguments {
            if let Value::Uint(number, _) = argument {
                *number = U256::ONE.max(*number);
            }
        }
        let functions = harness.calls.state_changing().iter().filter(|it| it.target == last.call.target);
        for call in functions.filter(|function| !harness.is_test_call(**function)).take(MAX_FUNCTIONS) {
            let drawn = generator.transaction(rng, *call);
            let mut first = Transaction {
                sender: last.sender,
                at: last.at,
                env: EnvStep::default(),
                gas_limit: None,
                callback: None,
                ..drawn
            };
            let mut unused = last.arguments.clone();
            for argument in &mut first.arguments {
                if let Some(at) = unused.iter().position(|it| it.as_type() == argument.as_type()) {
                    *argument = unused.remove(at);
                }
            }
            let transactions = [earlier, &[first, last.clone()]].concat();
            found.push(Sequence { setup: sequence.setup.clone(), transactions });
        }
    }
    found.retain(|it| harness.calls.allows_all(it));
    found
}
