//! A [`Replayed`] finding was replayed in detail, so that a test can be written from what each step did.

use super::observed::Ended;
use crate::{last_step::Replay, progress::PrankCall};
use alloy_primitives::{Address, B256, Bytes, U256};
use bellwether_evm::evm::{CallEvent, CallKind, CallTree, Instruments, Snapshot, Status, signatures::Signature};
use bellwether_oracle::{experiment::Term, oracle};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence, Value},
};
use revm::bytecode::opcode;
use std::{collections::BTreeSet, rc::Rc};

/// A `TLOAD` or `TSTORE` that a call ran.
#[derive(Debug, Clone, Copy)]
pub(super) struct TransientAccess {
    pub(super) stores: bool,
    pub(super) range: SourceRange,
}

/// A finding, replayed in detail.
#[derive(Clone)]
pub(super) struct Replayed<'a> {
    /// All steps, starting with the setup.
    pub(super) steps: Vec<ReplayedStep>,
    /// The last call.
    pub(super) last: Rc<Replay<'a>>,
    pub(super) transients: Vec<TransientAccess>,
    /// The keys of the mappings that the last call uses.
    pub(super) hashed_keys: Vec<U256>,
}

/// One replayed step.
#[derive(Clone)]
pub(super) struct ReplayedStep {
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
    pub(super) succeeded: bool,
    /// The chain's gas cap, if the call breaks an annotation by exceeding it.
    pub(super) exceeded_gas: Option<u64>,
    /// Whether code that ran reads `msg.sender`.
    pub(super) reads_sender: bool,
    /// Whether it starts a prank itself, which a prank of its caller would forbid.
    pub(super) pranks: bool,
    /// Whether it reads `tx.origin`.
    pub(super) reads_origin: bool,
    pub(super) signatures: Vec<Signature>,
    pub(super) output: Bytes,
    /// The arguments that later calls use as keys of mappings, each with the name of its parameter.
    pub(super) later_keys: Vec<(Value, String)>,
    /// The new contracts that it returns.
    pub(super) created: Vec<CreatedContract>,
}

/// A contract that a call created and returned.
#[derive(Debug, Clone, Copy)]
pub(super) struct CreatedContract {
    pub(super) address: Address,
    /// The index of its word in the return data.
    pub(super) output: usize,
    /// The instance that represents created contracts with this code.
    pub(super) kind: Option<InstanceId>,
}

impl CreatedContract {
    fn all_in(harness: &Harness, output: &[u8], [before, after]: [&Snapshot; 2]) -> Vec<Self> {
        let mut contracts = Vec::<Self>::new();
        for (output, word) in output.as_chunks::<32>().0.iter().enumerate() {
            let address = Address::from_slice(&word[12..]);
            let is_new = after.created().any(|new| new == address) && !before.has_code(address);
            if is_new && contracts.iter().all(|known| known.address != address) {
                contracts.push(Self { address, output, kind: harness.kind_at(after, address) });
            }
        }
        contracts
    }
}

impl<'a> Replayed<'a> {
    /// Replays the finding's sequence from a clean world; `None` if its last call is not reached.
    pub(super) fn of(harness: &'a Harness, oracle: Option<&str>, sequence: &Sequence) -> Option<Self> {
        let mut executor = harness.executor();
        executor.set_detailed(true);
        let (build, programs) = (&harness.build, &harness.programs);
        let arithmetic = Some(programs.arithmetic(build).clone());
        let mut instruments = Instruments { arithmetic, ..Instruments::ALL };
        if let Some(oracle) = oracle.and_then(oracle::find) {
            instruments.add(oracle.needs_on(build, programs).instruments);
        }
        executor.set_instruments(&instruments);
        let (mut steps, mut last, mut transients) = (Vec::new(), None, Vec::new());
        let (mut own_slots, mut hashed_keys) = (BTreeSet::new(), Vec::new());
        // An inherited `setUp()` runs before the test starts recording.
        let recorded = harness.suite().map_or(usize::MAX, |_| sequence.transactions.len());
        harness.run(&mut executor, sequence, |step| {
            let observation = step.executor.observation();
            let runs = |opcode: u8| {
                observation.blocks.iter().any(|visit| {
                    let program = programs.get(visit.program);
                    program
                        .instructions_of(program.block(visit.block))
                        .iter()
                        .any(|instruction| instruction.opcode == opcode)
                })
            };
            if step.left < recorded {
                own_slots.extend(used_by_own_code(&observation.calls));
            }
            let output = if step.action.transaction().is_some() { &step.outcome.output[..] } else { &[] };
            let created = CreatedContract::all_in(harness, output, [step.before, step.after]);
            if let Some(call) = step.action.transaction() {
                let is_key = |word: B256| {
                    observation.preimages.iter().any(|it| it.bytes.len() == 64 && it.bytes.starts_with(&word[..]))
                };
                let arguments = call.arguments.iter().zip(&harness.calls.function(call.call).inputs);
                let keys = arguments.filter(|(value, _)| value.as_word().is_some_and(is_key));
                let keys = Vec::from_iter(keys.map(|(value, input)| (value.clone(), input.name.clone())));
                steps.iter_mut().for_each(|earlier: &mut ReplayedStep| earlier.later_keys.extend(keys.clone()));
            }
            steps.push(ReplayedStep {
                output: step.outcome.output.clone(),
                later_keys: Vec::new(),
                before: step.before.clone(),
                after: step.after.clone(),
                reads_sender: runs(opcode::CALLER),
                reads_origin: runs(opcode::ORIGIN),
                pranks: observation.calls.nodes().iter().any(|node| PrankCall::of(node).is_some()),
                succeeded: step.outcome.status == Status::Success,
                exceeded_gas: step.executor.exceeds_gas_cap().then(|| step.executor.gas_cap()),
                signatures: step.executor.signatures().to_vec(),
                created,
            });
            if step.left == 0 {
                let entries = observation.preimages.iter().filter(|preimage| preimage.bytes.len() == 64);
                hashed_keys.extend(entries.map(|preimage| U256::from_be_slice(&preimage.bytes[..32])));
                for visit in &observation.blocks {
                    let program = programs.get(visit.program);
                    let instructions = program.instructions_of(program.block(visit.block)).iter();
                    let accesses =
                        instructions.filter(|instruction| matches!(instruction.opcode, opcode::TLOAD | opcode::TSTORE));
                    transients.extend(accesses.filter_map(|access| {
                        Some(TransientAccess {
                            stores: access.opcode == opcode::TSTORE,
                            range: program.range(access.pc)?,
                        })
                    }));
                }
                last = Some(Replay {
                    harness,
                    is_deployment: step.action.transaction().is_none(),
                    outcome: step.outcome.clone(),
                    calls: observation.calls.nodes().to_vec(),
                    failures: observation.failures.clone(),
                    writes: observation.writes.clone(),
                    before: step.before.clone(),
                    after: step.after.clone(),
                    call: harness.call(step.action, step.before.moment()),
                    transaction: step.action.transaction().cloned(),
                    own_slots: std::mem::take(&mut own_slots),
                });
            }
        });
        Some(Self { steps, last: Rc::new(last?), transients, hashed_keys })
    }

    /// The state before the step at an index, or after the last one.
    pub(super) fn before(&self, at: usize) -> &Snapshot {
        self.steps.get(at).map_or(&self.last.after, |step| &step.before)
    }

    /// The state after the last step, then those before it and before the earlier steps.
    pub(super) fn states(&self) -> Vec<&Snapshot> {
        std::iter::once(&self.last.after).chain(self.steps.iter().rev().map(|step| &step.before)).collect()
    }

    /// The value of a term at the end; `None` if a getter fails.
    pub(super) fn value(&self, term: &Term) -> Option<U256> {
        let ended = Ended { states: &self.states(), outcome: &self.last.outcome, moved: &Default::default() };
        ended.value(&mut self.last.harness.executor(), term)
    }
}

/// The slots, each with its account, that a contract's own code accesses before its first external call.
fn used_by_own_code(calls: &CallTree) -> impl Iterator<Item = (Address, U256)> + '_ {
    let frames = calls.nodes().iter().zip(calls.events());
    let own = frames.filter(|(node, _)| !matches!(node.kind, CallKind::Delegate | CallKind::CallCode));
    own.flat_map(|(node, events)| {
        let before_calls = events.into_iter().take_while(|event| !matches!(event, CallEvent::Call(_)));
        let accesses = before_calls.filter_map(|event| match event {
            CallEvent::Storage(at) => node.storage.get(at),
            _ => None,
        });
        accesses.map(|access| (node.target, access.slot))
    })
}
