//! Address literals in the code, such as a hard-coded owner. A literal becomes a sender once a call has compared
//! `msg.sender` with it.

use crate::fuzzer::facts::{Facts, Feedback};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::Operator;
use bellwether_world::{
    harness::Harness,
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
        let harness = &facts.session.harness;
        let branches = &facts.observation().branches;
        let sender: U256 = facts.transaction.sender.into_word().into();
        let equalities = branches.iter().filter(|branch| matches!(branch.operator, Operator::Equal | Operator::Differ));
        let others =
            equalities.filter(|it| it.left == sender || it.right == sender).map(|it| it.left ^ it.right ^ sender);
        for account in others.filter(|word| word.bit_len() <= 160).map(|word| Address::from_word(word.into())) {
            let senders = &mut self.senders;
            // A test may have put code at the address, or forked a chain that has some.
            if senders.contains(&account) || !harness.is_literal(account) || facts.state.snapshot.has_code(account) {
                continue;
            }
            if senders.iter().filter(|sender| harness.is_literal(**sender)).count() < MAX_LITERALS {
                senders.push(account);
            }
        }
    }
}

/// Whether an address belongs to a party whose code the world lacks, and which may therefore make any call: a literal,
/// or a stub, such as a bridge's gateway.
pub(crate) fn is_outsider(harness: &Harness, account: Address) -> bool {
    harness.is_literal(account)
        || harness.calls.deployed().any(|(_, it)| it.address == account && it.origin == Origin::StandIn)
}
