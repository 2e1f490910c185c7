//! A [`Rerun`] holds one call for the next step to rerun under other conditions, such as with a callback or more ether.

use crate::session::findings::is_due;
use bellwether_world::input::CallId;
use std::collections::HashMap;

/// Selects calls to rerun: calls on a new path, and a decreasing sample of each function's other calls.
#[derive(Debug)]
pub(crate) struct Rerun<T> {
    next: Option<T>,
    times: HashMap<CallId, u64>,
}

impl<T> Default for Rerun<T> {
    fn default() -> Self {
        Self { next: None, times: HashMap::default() }
    }
}

impl<T> Rerun<T> {
    /// Offers a call of a function. `call` gets the number of such calls so far, this one included, and returns `None`
    /// if it cannot be rerun.
    pub(crate) fn record(&mut self, function: CallId, new_path: bool, call: impl FnOnce(u64) -> Option<T>) {
        let times = self.times.entry(function).or_default();
        *times += 1;
        if self.next.is_none() && (new_path || is_due(*times)) {
            self.next = call(*times);
        }
    }

    pub(crate) fn is_waiting(&self) -> bool {
        self.next.is_some()
    }

    /// Takes the waiting call.
    pub(crate) fn take(&mut self) -> Option<T> {
        self.next.take()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_world::input::FunctionId;

    fn function(number: u16) -> CallId {
        CallId::main(FunctionId(number))
    }

    /// Offers `calls` calls of one function, and returns the ordinals of the calls selected for a rerun.
    fn rerun(calls: u64, is_new: impl Fn(u64) -> bool) -> Vec<u64> {
        let mut rerun = Rerun::default();
        let recorded = (1..=calls).filter_map(|call| {
            rerun.record(function(0), is_new(call), Some);
            rerun.take()
        });
        recorded.collect()
    }

    #[test]
    fn reruns_back_off() {
        assert_eq!(rerun(100, |_| false), [1, 2, 4, 8, 16, 27, 32, 64]);
    }

    #[test]
    fn a_new_path_is_always_rerun() {
        assert_eq!(rerun(8, |call| call > 5), [1, 2, 4, 6, 7, 8]);
    }

    #[test]
    fn counts_are_per_function_and_at_most_one_call_waits() {
        let mut rerun = Rerun::default();
        rerun.record(function(0), false, |times| Some(("first", times)));
        rerun.record(function(1), true, |times| Some(("second", times)));
        assert_eq!(rerun.take(), Some(("first", 1)));
        assert_eq!(rerun.take(), None);
        rerun.record(function(1), false, |times| Some(("second", times)));
        assert_eq!(rerun.take(), Some(("second", 2)));
    }
}
