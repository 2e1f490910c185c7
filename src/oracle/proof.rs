//! A [`Proof`] is the result of the experiment that decided a finding. The explanation prints its observable in both
//! runs, and the regression test asserts its relation. Neither knows which oracle ran the experiment.

use super::evidence::{Evidence, Getter, Replay, StoredWord};
use super::sentinel::sentinel_near;
use super::violation::Place;
use crate::{
    compile::{ContractId, SourceRange},
    evm::{FailureKind, Preimage, SlotWrite},
    experiment::{Asset, Compared, Divergence, Law, Relation},
    input::InstanceId,
    project::Level,
    spec::{AnnotationId, Operand},
};
use alloy_primitives::{Address, Log, U256};

/// What triage adds to a finding besides its weight.
#[derive(Debug, Clone, Default)]
pub(crate) struct Notes {
    pub(crate) proof: Option<Proof>,
    pub(crate) breach: Option<Breach>,
    /// The levels at which the finding is capped, each with the reason.
    pub(crate) caveats: Vec<(Level, String)>,
    /// A sentence on a setting that the finding depends on.
    pub(crate) hint: Option<String>,
    /// Whether the failing test passes under another version of forge, which the project may well use.
    pub(crate) is_undecided: bool,
    /// Other code that contributes to the bug, each with its role.
    pub(crate) related: Vec<(SourceRange, &'static str)>,
    /// The assertion or call at which a test fails.
    pub(crate) failing_check: Option<SourceRange>,
    pub(crate) annotation: Option<BrokenAnnotation>,
}

/// The check in which an annotation was false.
#[derive(Debug, Clone)]
pub(crate) struct BrokenAnnotation {
    pub(crate) id: AnnotationId,
    pub(crate) account: Address,
    /// The contract whose code ran, which is not that of the account behind a proxy.
    pub(crate) contract: ContractId,
    /// The index of the false clause.
    pub(crate) clause: usize,
    pub(crate) operands: Vec<(Operand, U256)>,
    /// The last write to storage that it reads.
    pub(crate) write: Option<SlotWrite>,
}

/// A law that the last call breaks.
#[derive(Debug, Clone)]
pub(crate) struct Breach {
    pub(crate) title: &'static str,
    /// Who loses what.
    pub(crate) loss: String,
    /// The function at fault, where the finding is shown.
    pub(crate) place: Place,
    /// `None` if a test cannot observe it.
    pub(crate) law: Option<Law>,
    /// The number of calls at the end of the sequence that a fix may reject.
    pub(crate) free_calls: usize,
}

/// A violated relation between two runs.
#[derive(Debug, Clone)]
pub(crate) struct Proof {
    /// The counterfactual run in words: "without reentrancy".
    pub(crate) counterfactual: &'static str,
    pub(crate) relation: Relation,
    pub(crate) divergences: Vec<Divergence>,
    /// The hashes of the last call, which name the slots.
    pub(crate) preimages: Vec<Preimage>,
}

impl Proof {
    pub(super) fn new(counterfactual: &'static str, compared: Compared) -> Self {
        let Compared { relation, divergences, actual, .. } = compared;
        Self { counterfactual, relation, divergences, preimages: actual.preimages }
    }

    /// The one observable that decided among many runs, in the actual run and in one other.
    pub(super) fn of(counterfactual: &'static str, divergence: Divergence) -> Self {
        Self { counterfactual, relation: Relation::Equal, divergences: vec![divergence], preimages: Vec::new() }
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
                // A fix that reverts leaves the old word, so only a changed one tells the two apart.
                (word != replay.before.slot(account, slot)).then_some(Evidence::Stores(StoredWord {
                    instance,
                    slot,
                    word,
                }))
            }
            Divergence::Events([ref actual, ref other]) => {
                words(actual).find(|word| words(other).all(|known| known != *word)).map(Evidence::Says)
            }
            Divergence::FailedCalls(callee) => {
                replay.calls.iter().any(|it| it.target == callee && !it.success).then_some(Evidence::Unnoticed(callee))
            }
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
    pub(super) fn operation(&self, is_sought: impl Fn(FailureKind) -> bool) -> Result<Evidence, &'static str> {
        let failure = self.failures.iter().find(|it| is_sought(it.kind)).ok_or("the call no longer does it")?;
        match failure.kind {
            FailureKind::Delegate { code, .. } => Ok(Evidence::Delegates(code)),
            FailureKind::Destroy { .. } => Ok(Evidence::Destroys),
            FailureKind::WildJump { .. } if failure.depth == 0 => Ok(Evidence::Burns),
            FailureKind::Write(_) => {
                let main = self.harness.calls.main().address;
                let mut own = self.writes.iter().filter(|it| it.address == main && !it.value.is_zero());
                let write = own.find(|it| it.slot == sentinel_near(it.slot));
                write.map(|it| Evidence::Writes(it.slot)).ok_or("it writes the storage of another contract")
            }
            _ => Err("a contract around it may hide that it fails"),
        }
    }
}

fn words(logs: &[Log]) -> impl Iterator<Item = U256> {
    let chunks =
        logs.iter().flat_map(|log| log.topics().iter().map(|it| &it[..]).chain(log.data.data.chunks_exact(32)));
    chunks.map(U256::from_be_slice)
}
