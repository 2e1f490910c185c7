//! An [`Expectation`] is made when an annotated function starts, and judged when it returns or its frame ends.

use crate::evm::checker::{CheckResult, Checker, Evaluation, Expectation};
use alloy_primitives::Address;
use bellwether_source::spec::hook::Hook;

impl Checker {
    /// `is_mocked` is whether the running test mocks calls, which it may do to force a revert.
    pub(super) fn expect(&mut self, hook: Hook, evaluation: Evaluation, is_mocked: bool) {
        let Some((call, outer)) = self.calls.split_last_mut() else { return };
        // A reentrancy guard may reject a call that is valid on its own.
        let is_reentrant =
            outer.iter().rev().skip_while(|it| it.account == call.account).any(|it| it.account == call.account);
        let Evaluation { must_revert, operands, is_wide, has_called_stand_in, .. } = evaluation;
        let must_revert = must_revert.filter(|_| !has_called_stand_in);
        if must_revert == Some(false) && !is_reentrant && !is_mocked {
            self.must_succeed_for = Some(call.caller);
        }
        call.expected.push(Expectation { hook, must_revert, operands, is_wide, is_excused: is_reentrant || is_mocked });
    }

    /// Called when a call to `account` has ended. A function may revert if its own caller rejects a call, or on the
    /// made-up answer of that caller or of a stand-in.
    pub(super) fn excuse(&mut self, account: Address, has_failed: bool) {
        for call in self.calls.iter_mut().filter(|call| !call.expected.is_empty() && call.account != account) {
            if call.caller == account && (has_failed || self.attackers.contains(&account))
                || self.stand_ins.contains(&account)
            {
                call.expected.iter_mut().for_each(|it| it.is_excused = true);
            }
        }
    }
}

impl Expectation {
    pub(super) fn judge(self, has_reverted: bool) -> CheckResult {
        let Self { must_revert, operands, is_wide, is_excused, .. } = self;
        match must_revert {
            Some(expected) if expected == has_reverted => CheckResult::Held { is_changed: false },
            Some(must_revert) if must_revert || !is_excused => {
                CheckResult::Broken { clause: 0, operands, write: None, reads: 0..0, is_wide }
            }
            _ => CheckResult::Vacuous,
        }
    }
}
