//! A [`Meter`] pauses, resets and measures gas within one transaction.

use revm::interpreter::Gas;

/// The most unmetered gas per transaction, so that endless loops still terminate: four times forge's default limit.
const MAX_UNMETERED: u64 = 1 << 32;

/// A section whose gas is measured.
#[derive(Debug)]
pub(in crate::evm) struct Section {
    pub(in crate::evm) name: String,
    /// The depth of the measured frame's subcalls.
    pub(in crate::evm) depth: usize,
    pub(in crate::evm) used: u64,
    /// The gas that was left before the frame's last instruction.
    pub(in crate::evm) left: u64,
}

#[derive(Debug, Default)]
pub(in crate::evm) struct Meter {
    /// The gas of the last call that was not a cheatcode.
    pub(in crate::evm) last_call: Option<Gas>,
    /// The gas of the last non-cheatcode call or creation.
    pub(in crate::evm) last_frame: Option<Gas>,
    pub(in crate::evm) section: Option<Section>,
    /// Whether the running frame gets all its gas back.
    pub(in crate::evm) resets: bool,
    /// The depth and the gas left of each paused frame, the innermost last.
    frozen: Vec<(usize, u64)>,
    unmetered: u64,
}

impl Meter {
    /// Adjusts a frame's gas before an instruction.
    pub(in crate::evm) fn step(&mut self, gas: &mut Gas, depth: usize, is_paused: bool) {
        if std::mem::take(&mut self.resets) {
            self.refill(gas, gas.limit());
        }
        match self.frozen.last() {
            Some(&(of, left)) if of == depth => self.refill(gas, left),
            _ if is_paused => self.frozen.push((depth, gas.remaining())),
            _ => {}
        }
        if let Some(section) = self.section.as_mut().filter(|section| section.depth == depth) {
            section.used += section.left.saturating_sub(gas.remaining());
            section.left = gas.remaining();
        }
    }

    /// Drops the saved gas of paused frames at `depth` or deeper.
    pub(in crate::evm) fn thaw(&mut self, depth: usize) {
        self.frozen.retain(|(of, _)| *of < depth);
    }

    fn refill(&mut self, gas: &mut Gas, left: u64) {
        self.unmetered = self.unmetered.saturating_add(left.saturating_sub(gas.remaining()));
        if self.unmetered <= MAX_UNMETERED {
            gas.set_remaining(left);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_paused_loop_runs_out_of_gas() {
        let (mut meter, mut gas) = (Meter::default(), Gas::new(1 << 30));
        let paid = (0..100).take_while(|_| {
            meter.step(&mut gas, 1, true);
            gas.record_regular_cost(1 << 29)
        });
        assert_eq!(paid.count(), 10);
    }
}
