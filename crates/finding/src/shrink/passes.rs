//! The passes of the shrinker, in the order of one round. Rounds are repeated until one changes nothing.

use super::{attempt::Attempt, rounds::long_loop};
use bellwether_world::input::Sequence;

enum Pass {
    /// Removes calls.
    Length,
    Sequence(fn(&mut Attempt<'_>)),
    /// Runs only if the fuzzer generated the setup.
    Setup(fn(&mut Attempt<'_>)),
    /// Runs for each call.
    Call(fn(&mut Attempt<'_>, usize)),
}

const PASSES: [Pass; 20] = [
    Pass::Setup(|it| it.drop_unused_instances()),
    Pass::Sequence(|it| it.drop_test_steps()),
    Pass::Length,
    Pass::Call(|attempt, call| attempt.shrink_with_repair(call)),
    Pass::Sequence(|it| it.drop_callbacks()),
    Pass::Sequence(|it| it.rename_accounts()),
    Pass::Sequence(|it| it.rename_created()),
    Pass::Sequence(|it| it.lower_together()),
    Pass::Sequence(|it| it.scale()),
    Pass::Sequence(|it| it.trade()),
    Pass::Sequence(|it| it.balance()),
    Pass::Setup(|it| it.pay_by_calls()),
    Pass::Sequence(|it| it.shorten_together()),
    Pass::Sequence(|it| it.lower_hashed()),
    Pass::Sequence(|it| it.canonicalize_functions()),
    Pass::Sequence(|it| it.order_calls()),
    Pass::Call(|it, call| it.simplify_call(call)),
    Pass::Call(|it, call| it.drop_items(call)),
    Pass::Call(|it, call| it.simplify_nested(call)),
    Pass::Setup(|it| it.simplify_setup()),
];

/// The work that is repeated from its beginning after an interruption.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ShrinkUnit {
    /// The index of a pass, and the index of its current call.
    Pass(usize, usize),
    /// Large numbers are rounded after the last round.
    Rounding,
    /// The only step for an example.
    Ordinary,
}

impl ShrinkUnit {
    pub(super) const FIRST: Self = Self::Pass(0, 0);

    /// Whether the step sees one round of a long loop, and so changes all rounds alike.
    pub(super) fn folds_loop(self) -> bool {
        !matches!(self, Self::Pass(pass, _) if matches!(PASSES[pass], Pass::Length))
    }

    pub(super) fn make(self, attempt: &mut Attempt<'_>) {
        let (pass, call) = match self {
            Self::Pass(pass, call) => (pass, call),
            Self::Rounding => return attempt.round_large(),
            Self::Ordinary => return attempt.make_ordinary(),
        };
        match PASSES[pass] {
            Pass::Length => match long_loop(&attempt.best) {
                Some(of) => attempt.shorten_loop(of),
                None => attempt.drop_calls(),
            },
            Pass::Sequence(run) => run(attempt),
            Pass::Setup(run) if !attempt.harness.has_fixed_setup() => run(attempt),
            Pass::Call(run) if call < attempt.best.transactions.len() => run(attempt, call),
            Pass::Setup(_) | Pass::Call(_) => {}
        }
    }

    /// The next step, given this step's result `best`; `None` after the last step.
    pub(super) fn next(self, best: &Sequence, has_round_changed: bool) -> Option<Self> {
        let Self::Pass(pass, call) = self else { return None };
        Some(match PASSES[pass] {
            Pass::Call(_) if call + 1 < best.transactions.len() => Self::Pass(pass, call + 1),
            _ if pass + 1 < PASSES.len() => Self::Pass(pass + 1, 0),
            _ if has_round_changed => Self::FIRST,
            _ => Self::Rounding,
        })
    }
}
