//! Address literals in the code, such as a hard-coded owner. A literal becomes a sender once a call has compared
//! `msg.sender` with it.

use super::feedback::{Facts, Feedback};
use alloy_primitives::{Address, U256};
use bellwether_evm::{code::Stage, evm::Operator};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{Generator, Origin},
};

/// The most literals that become senders. Heuristic.
const MAX_LITERALS: usize = 3;

impl Feedback for Generator {
    /// Adds the literal that a call compared its sender with.
    fn observe(&mut self, facts: &Facts<'_>) {
        if !facts.novelty.covers_more {
            return;
        }
        let (call, branches) = (facts.transaction, &facts.observation().branches);
        let sender: U256 = call.sender.into_word().into();
        let equalities = branches.iter().filter(|branch| matches!(branch.operator, Operator::Equal | Operator::Differ));
        let others =
            equalities.filter(|it| it.left == sender || it.right == sender).map(|it| it.left ^ it.right ^ sender);
        for account in others.filter(|word| word.bit_len() <= 160).map(|word| Address::from_word(word.into())) {
            let (senders, harness) = (&mut self.senders, &facts.session.harness);
            // A test may have put code at the address, or forked a chain that has some.
            if senders.contains(&account) || !is_literal(harness, account) || facts.state.snapshot.has_code(account) {
                continue;
            }
            if senders.iter().filter(|sender| is_literal(harness, **sender)).count() < MAX_LITERALS {
                senders.push(account);
            }
        }
    }
}

/// Whether an address belongs to a party whose code the world lacks, and which may therefore make any call: a literal,
/// or a stub, such as a bridge's gateway.
pub(super) fn is_outsider(harness: &Harness, account: Address) -> bool {
    is_literal(harness, account)
        || harness.calls.deployed().any(|(_, it)| it.address == account && it.origin == Origin::StandIn)
}

/// Whether the contract's code holds this address, and its world has no contract there.
fn is_literal(harness: &Harness, account: Address) -> bool {
    let word: U256 = account.into_word().into();
    let holds = |stage| harness.programs.get(harness.programs.id(harness.contract, stage)).constants().contains(&word);
    harness.kind() == HarnessKind::Contract
        && word.bit_len() > 128
        && harness.calls.at(account).is_none()
        && (holds(Stage::Runtime) || holds(Stage::Creation))
}
