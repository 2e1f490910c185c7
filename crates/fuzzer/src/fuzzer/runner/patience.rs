//! [`Patience`] decides which generated inputs wait for missing fork state. A function's first inputs wait, so that its
//! calls to on-chain contracts complete even in a short run. Later inputs that lack state are skipped.

use alloy_primitives::map::HashMap;
use bellwether_fork::fork::reads::OnMiss;
use bellwether_world::input::CallId;

/// How many inputs of a function wait for any missing fork state. Heuristic.
const FIRST_INPUTS: u32 = 4;
/// How many further inputs wait, but only for state that an earlier input needed too. Heuristic.
const MAX_WAITS: u32 = 16;

/// The number of waits that each function has used.
#[derive(Debug, Default)]
pub(crate) struct Patience(HashMap<CallId, u32>);

impl Patience {
    /// The policy for a function's next input.
    pub(crate) fn next(&mut self, call: CallId) -> OnMiss {
        match self.0.entry(call).or_default() {
            used if *used < FIRST_INPUTS => {
                *used += 1;
                OnMiss::Wait
            }
            used if *used < FIRST_INPUTS + MAX_WAITS => OnMiss::WaitIfRepeated,
            _ => OnMiss::PrefetchIfRepeated,
        }
    }

    pub(crate) fn count_wait(&mut self, call: CallId) {
        *self.0.entry(call).or_default() += 1;
    }
}
