//! [`Hooks`] occupies the `chain` field of revm's context. It holds the recorder and, if a harness needs it, the
//! cheatcode state.

use super::{
    cheatcode_state::Cheats, checker::Checker, features::Features, recorder::Recorder, snapshot::Snapshot,
    switch::Switch,
};
use revm::{
    Context, Journal,
    context::{BlockEnv, CfgEnv, TxEnv},
};

/// The context of our EVM.
pub(super) type Machine = Context<BlockEnv, TxEnv, CfgEnv, Snapshot, Journal<Snapshot>, Hooks>;

/// The engine's extensions to the EVM context.
pub(super) struct Hooks {
    pub(super) recorder: Recorder,
    /// `None` for most executors, which then skip the cheatcode hooks.
    pub(super) cheats: Option<Box<Cheats>>,
    /// `None` unless the build has annotations.
    pub(super) checker: Option<Box<Checker>>,
    /// `None` outside a fast run.
    pub(super) features: Option<Box<Features>>,
    /// The basic blocks that may run before the budget is charged again. Stays 0 once the budget is exhausted, so that
    /// every frame halts.
    pub(super) credit: u16,
    /// The state that the transaction began on, if a fork cheatcode has replaced it.
    pub(super) replaced: Option<Snapshot>,
    pub(super) switch: Switch,
}

impl Hooks {
    /// Charges the budget for work equivalent to `blocks` basic blocks. If it runs out, execution halts at the next
    /// block.
    pub(super) fn draw(&mut self, blocks: u64) {
        self.credit = match u64::from(self.credit).checked_sub(blocks) {
            Some(left) => left as u16,
            None => {
                bellwether_fork::budget::spend(blocks);
                0
            }
        };
    }
}
