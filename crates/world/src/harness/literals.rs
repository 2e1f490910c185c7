//! Address literals in a contract's code, such as a hard-coded owner or bridge. They may send calls, and so need ether.

use super::{Harness, HarnessKind};
use crate::world::INITIAL_BALANCE;
use alloy_primitives::{Address, U256};
use bellwether_evm::code::{Program, Stage};
use revm::bytecode::opcode;

/// A shorter constant is taken for a number.
const MIN_ADDRESS_BITS: usize = 129;

impl Harness {
    /// Whether the contract's code holds this address, and its world has no contract there.
    pub fn is_literal(&self, account: Address) -> bool {
        let word: U256 = account.into_word().into();
        self.kind == HarnessKind::Contract
            && word.bit_len() >= MIN_ADDRESS_BITS
            && self.calls.at(account).is_none()
            && self.own_programs().any(|program| program.constants().contains(&word))
    }

    /// Gives the literals as much ether as the actors have, if the contract accepts ether. Where code reads the balances of
    /// other accounts they stay empty, since a check may take them for that.
    pub(super) fn fund_literals(&mut self) {
        let accepts_ether = self.interface().functions.iter().any(|function| function.is_payable());
        let is_stated = self.has_fixed_setup() || self.world.genesis.forked_block().is_some();
        if !accepts_ether || is_stated || super::reads(&self.programs, &self.code, opcode::BALANCE) {
            return;
        }
        let constants = self.own_programs().flat_map(Program::constants).filter(|word| word.bit_len() <= 160);
        let accounts = constants.map(|word| Address::from_word((*word).into()));
        for literal in Vec::from_iter(accounts.filter(|account| self.is_literal(*account))) {
            if !self.world.genesis.has_code(literal) {
                self.world.genesis = self.world.genesis.with_balance(literal, INITIAL_BALANCE);
            }
        }
    }

    fn own_programs(&self) -> impl Iterator<Item = &Program> {
        [Stage::Runtime, Stage::Creation]
            .into_iter()
            .map(|stage| &**self.programs.get(self.programs.id(self.contract, stage)))
    }
}
