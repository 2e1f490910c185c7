//! A [`Judgement`] is the result of one judge, or of several in turn.

use crate::{
    attack::Lab,
    proof::{Checked, Proof},
};

pub type Judgement<V = Proof> = Checked<(), V>;

/// The result of an experiment that ran and found its law intact.
pub(crate) const HELD: Option<Judgement> = Some(Checked::Held(()));

/// Runs a judge's experiment, which returns `None` if a precondition is absent. A run that could not be made looks like a
/// call that reverts, so after one the experiment is skipped, unless it found an exploit without that run.
pub(crate) fn judged<'a, V>(
    lab: &mut Lab<'a>,
    experiment: impl FnOnce(&mut Lab<'a>) -> Option<Judgement<V>>,
) -> Judgement<V> {
    let unfunded = lab.runner.unfunded();
    let judgement = experiment(lab).unwrap_or(Checked::NotApplicable);
    if judgement.is_violated() {
        return judgement;
    }
    lab.gap(lab.runner.unfunded() > unfunded).map_or(judgement, Checked::Skipped)
}

/// The first violation among the judgements of some items.
pub(crate) fn first_violation<T, V>(
    items: impl IntoIterator<Item = T>,
    mut judge: impl FnMut(T) -> Judgement<V>,
) -> Judgement<V> {
    items.into_iter().fold(Checked::NotApplicable, |so_far, item| so_far.or_try(|| judge(item)))
}

impl<V> Judgement<V> {
    /// The result of an experiment that ran.
    pub(crate) fn of(violation: Option<V>) -> Self {
        violation.map_or(Self::Held(()), Self::Violated)
    }

    /// Asks the next judge unless this is a violation. A violation outranks a skip, and a skip outranks a pass.
    #[must_use]
    pub fn or_try(self, next: impl FnOnce() -> Self) -> Self {
        if self.is_violated() {
            return self;
        }
        match (self, next()) {
            (_, next @ Self::Violated(_)) => next,
            (first @ Self::Skipped(_), _) | (first, Self::NotApplicable) => first,
            (_, next) => next,
        }
    }

    /// Like `or_try`, for a judge with a precondition.
    pub(crate) fn or_try_if(self, applies: bool, next: impl FnOnce() -> Self) -> Self {
        if applies { self.or_try(next) } else { self }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_highest_rank_wins_in_any_order() {
        let ranked: [Judgement; 4] = [
            Checked::NotApplicable,
            Checked::Held(()),
            Checked::skipped("", "", ""),
            Checked::Violated(Proof::default()),
        ];
        for ranks in (0..64_usize).map(|it| [it % 4, it / 4 % 4, it / 16]) {
            let combined = first_violation(ranks, |rank| ranked[rank].clone());
            let highest = &ranked[ranks.into_iter().max().unwrap()];
            assert_eq!(std::mem::discriminant(&combined), std::mem::discriminant(highest), "{ranks:?}");
        }
    }
}
