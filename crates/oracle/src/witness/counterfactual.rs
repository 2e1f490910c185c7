//! A [`Counterfactual`] is the result of the experiment that decided a finding. The explanation prints its observable in both
//! runs, and the regression test asserts its relation. Neither knows which oracle ran the experiment.

use super::{
    evidence::{Evidence, Getter, Replay, StoredWord},
    sentinel::sentinel_near,
};
use crate::experiment::{Asset, Compared, Divergence, Relation};
use alloy_primitives::{Log, U256};
use bellwether_evm::evm::{FailureKind, Preimage};
use bellwether_world::input::InstanceId;

/// A violated relation between two runs.
#[derive(Debug, Clone)]
pub struct Counterfactual {
    /// The counterfactual run in words: "without reentrancy".
    pub condition: &'static str,
    pub(crate) relation: Relation,
    pub divergences: Vec<Divergence>,
    /// The last call's hash preimages, used to name the slots.
    pub preimages: Vec<Preimage>,
}

impl Counterfactual {
    pub(crate) fn new(condition: &'static str, compared: Compared) -> Self {
        let Compared { relation, divergences, actual, .. } = compared;
        Self { condition, relation, divergences, preimages: actual.preimages }
    }

    /// A counterfactual with a single divergence, for a verdict that was drawn from many runs.
    pub(crate) fn of(condition: &'static str, divergence: Divergence) -> Self {
        Self { condition, relation: Relation::Equal, divergences: vec![divergence], preimages: Vec::new() }
    }

    /// The assertion on the first divergence that a test can observe. The fuzzed contract's storage is preferred to
    /// that of its dependencies.
    pub(crate) fn evidence(&self, replay: &Replay<'_>) -> Option<Evidence> {
        let all = self.divergences.iter().filter_map(|divergence| self.assertion(divergence, replay));
        all.min_by_key(|evidence| match evidence {
            Evidence::Stores(stored) => u8::from(stored.instance != InstanceId::MAIN),
            Evidence::Leaves(..) | Evidence::Says(_) => 2,
            _ => 0,
        })
    }

    fn assertion(&self, divergence: &Divergence, replay: &Replay<'_>) -> Option<Evidence> {
        let calls = &replay.harness.calls;
        match *divergence {
            Divergence::Balance { asset, ref accounts, changes: [actual, _] } => {
                let (account, is_gain) =
                    (*accounts.first()?, self.relation == Relation::NoGreater && actual.is_positive());
                match asset {
                    Asset::Ether if is_gain && accounts.len() <= 2 => {
                        Some(Evidence::Gains(account, accounts.get(1).copied()))
                    }
                    Asset::Ether => Some(Evidence::Leaves(account, replay.after.balance(account))),
                    Asset::Erc20(token) | Asset::Erc721(token) if is_gain => {
                        Some(Evidence::GainsTokens(Getter::balance(calls.at(token)?, account)))
                    }
                    _ => None,
                }
            }
            Divergence::Slot { account, slot, .. } => {
                let (instance, word) = (calls.at(account)?, replay.after.slot(account, slot));
                // A fix that reverts leaves the old value, so only a changed slot distinguishes the bug from the fix.
                (word != replay.before.slot(account, slot)).then_some(Evidence::Stores(StoredWord {
                    instance,
                    slot,
                    word,
                }))
            }
            Divergence::Events([ref actual, ref other]) => {
                words(actual).find(|word| words(other).all(|known| known != *word)).map(Evidence::Says)
            }
            Divergence::FailedCalls(callee) => replay
                .calls
                .iter()
                .any(|call| call.target == callee && !call.success)
                .then_some(Evidence::Unnoticed(callee)),
            Divergence::Recipient { account, token, block } => {
                let tokens = match token {
                    Some(token) => Some(Getter::balance(calls.at(token)?, account)),
                    None => None,
                };
                Some(Evidence::Moved { moment: block, who: account, tokens })
            }
            Divergence::Operation([actual, _]) => replay.operation(|kind| kind == actual).ok(),
            Divergence::Outcome(_) | Divergence::ReturnData(_) | Divergence::Calls | Divergence::Frames => None,
        }
    }
}

impl Replay<'_> {
    /// The assertion that the call does not perform the first privileged operation that `is_sought` accepts.
    pub(crate) fn operation(&self, is_sought: impl Fn(FailureKind) -> bool) -> Result<Evidence, &'static str> {
        let failure =
            self.failures.iter().find(|failure| is_sought(failure.kind)).ok_or("the call no longer does it")?;
        match failure.kind {
            FailureKind::Delegate { code, .. } => Ok(Evidence::Delegates(code)),
            FailureKind::Destroy { .. } => Ok(Evidence::Destroys),
            FailureKind::WildJump { .. } if failure.depth == 0 => Ok(Evidence::Burns),
            FailureKind::Write(_) => {
                let main = self.harness.calls.main().address;
                let mut own = self.writes.iter().filter(|write| write.address == main && !write.value.is_zero());
                let write = own.find(|it| it.slot == sentinel_near(it.slot));
                write.map(|it| Evidence::Writes(it.slot)).ok_or("it writes the storage of another contract")
            }
            _ => Err("a contract around it may hide that it fails"),
        }
    }
}

fn words(logs: &[Log]) -> impl Iterator<Item = U256> {
    let chunks =
        logs.iter().flat_map(|log| log.topics().iter().map(|topic| &topic[..]).chain(log.data.data.chunks_exact(32)));
    chunks.map(U256::from_be_slice)
}
