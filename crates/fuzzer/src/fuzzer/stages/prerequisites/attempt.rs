//! An [`Attempt`] is a call of a goal's function, with the calls that prepare and carry it.

use super::{
    forward,
    step::{Path, Runner, Slot},
};
use bellwether_search::corpus::PrefixHash;
use bellwether_world::input::Transaction;

#[derive(Clone)]
pub(super) struct Attempt {
    pub(super) prefix: Path,
    /// Calls after the prefix that have not run yet.
    pub(super) enablers: Vec<Transaction>,
    /// A slot that the enablers must change.
    pub(super) wanted: Option<Slot>,
    /// A solution that makes the call in place of the one that it forwarded. Empty for a direct call.
    pub(super) carrier: Path,
    pub(super) call: Transaction,
}

impl Attempt {
    pub(super) fn new(prefix: Path, call: Transaction) -> Self {
        Self { prefix, enablers: Vec::new(), wanted: None, carrier: Path::new(), call }
    }

    pub(super) fn with_call(&self, call: Transaction) -> Self {
        Self { call, ..self.clone() }
    }

    pub(super) fn after(&self, enablers: Vec<Transaction>) -> Self {
        Self { enablers, ..self.clone() }
    }

    pub(super) fn hash(&self) -> u64 {
        let of = |path: &Path| path.last().map_or_else(PrefixHash::default, |it| it.hash);
        let own = self.enablers.iter().chain([&self.call]).fold(of(&self.prefix), PrefixHash::then);
        own.0 ^ of(&self.carrier).0 ^ self.wanted.as_ref().map_or(0, |it| it.slot.wrapping_to())
    }

    /// Moves the enablers into the prefix, and makes the call. Returns all steps, and whether the call succeeded; `None`
    /// if it was not reached.
    pub(super) fn run(&mut self, runner: &mut Runner<'_, '_>) -> Option<(Path, bool)> {
        let wanted = self.wanted.take();
        for enabler in std::mem::take(&mut self.enablers) {
            let step = runner.extend(&mut self.prefix, enabler)?;
            if !step.succeeded || wanted.as_ref().is_some_and(|slot| !step.writes.iter().any(|write| write.is(slot))) {
                return None;
            }
        }
        let mut path = self.prefix.clone();
        let succeeded = match self.carrier.is_empty() {
            true => runner.extend(&mut path, self.call.clone())?.succeeded,
            false => forward::carry(runner, &mut path, &self.carrier, &self.call)?,
        };
        Some((path, succeeded))
    }
}
