//! Gas griefing: an unprivileged account repeats one call to raise the cost of another, until that cost exceeds the gas
//! limit.

use super::judgement::{HELD, Judgement, judged};
use crate::{
    attack::{
        Lab,
        calls::by_outsider,
        effects::{has_effect, is_plain, is_user, spent},
    },
    experiment::{
        Intervention::{Repeat, Replace},
        Law, Run, Scenario,
    },
    proof::{Checked::Violated, Proof, Reason},
};
use alloy_primitives::U256;
use bellwether_evm::evm::TRANSACTION_GAS_CAP;

/// The gas of one more cold storage read.
const MIN_GROWTH: u64 = 2_100;
/// The maximum number of earlier calls that are repeated. Heuristic.
const MAX_TRIED: usize = 3;

/// The exploit in which each repetition of a free call adds a similar amount of gas to the last call.
pub(crate) fn judge(lab: &mut Lab<'_>, scenario: &Scenario, run: &Run) -> Judgement {
    judged(lab, |lab| {
        let table = &lab.harness.calls;
        let earlier = run.records[..scenario.last()].iter().enumerate().rev();
        let cheap = earlier
            .filter(|(_, it)| it.succeeded() && is_user(it.transaction.sender) && is_plain(table, &it.transaction));
        let mut is_measured = false;
        let growing = cheap.take(MAX_TRIED).find_map(|(at, record)| {
            let is_free =
                spent(lab.runner.ledger(record), record.transaction.sender).is_none_or(|it| it.1 <= U256::ONE);
            let is_open = !record.transaction.value.is_zero()
                || lab
                    .success(&record.scenario(), &[Replace(0, vec![by_outsider(table, &record.transaction)])])
                    .is_some_and(|it| has_effect(it.last()));
            let mut gas = |times| Some(lab.success(scenario, &[Repeat(at..at + 1, times)])?.last().outcome.gas);
            let once = (is_free && is_open).then(|| gas(1))??;
            is_measured = true;
            let growth = once.checked_sub(run.last().outcome.gas).filter(|it| *it >= MIN_GROWTH)?;
            // Repeat often enough to hit a small cap on the length.
            let times = (TRANSACTION_GAS_CAP / 4 / growth).clamp(2, 16);
            (gas(times as usize)? >= once + (times - 1) * growth / 2).then_some((at, growth))
        });
        let Some((at, growth)) = growing else { return HELD.filter(|_| is_measured) };
        let calls = TRANSACTION_GAS_CAP.saturating_sub(run.last().outcome.gas).div_ceil(growth);
        let name = &table.function(scenario.calls[at].call).name;
        let loss = format!(
            "Each call of `{name}` adds {growth} gas to it. After {calls} more, no transaction can pay for it."
        );
        let exploit = Proof::new(
            scenario.clone(),
            Law::succeeds(),
            "anyone can make this function run out of gas",
            loss,
            "Process the list in batches.",
        );
        Some(Violated(
            Proof { law: None, ..exploit }
                .assuming(Reason::IntendedEffect.as_in("that many calls were not run, and the code may limit them")),
        ))
    })
}
