//! Drops items from the front and the middle of arrays. Lowering a length drops only the last ones.

use super::attempt::Attempt;
use bellwether_world::input::Value;

impl Attempt<'_> {
    /// Drops each item of a call's arrays: from all arrays of that length, which may be parallel, or else from one.
    pub(super) fn drop_items(&mut self, call: usize) {
        for argument in 0..self.best.transactions[call].arguments.len() {
            let length = |it: &Self| it.best.transactions[call].arguments[argument].as_array().map_or(0, <[_]>::len);
            for item in (0..length(self).saturating_sub(1)).rev() {
                let mut candidates = Vec::from([true, false].map(|are_parallel| {
                    let mut shorter = self.best.clone();
                    for (at, value) in shorter.transactions[call].arguments.iter_mut().enumerate() {
                        if let Value::Array(items) = value
                            && (at == argument || are_parallel && items.len() == length(self))
                        {
                            items.remove(item);
                        }
                    }
                    shorter
                }));
                candidates.dedup();
                let _ = candidates.into_iter().any(|candidate| self.keep(candidate));
            }
        }
    }
}
