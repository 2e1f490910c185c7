//! Builds each chain's tree of segments from its events. A revert to a snapshot starts a branch.

use super::{
    artifacts::{Artifacts, Creation},
    create2,
    log::{Event, MAX_REPEATS, Omission, Test, Transaction},
};
use alloy_primitives::{Address, B256, Bytes, hex};
use bellwether_world::recording::{Action, Call, Code, Create2, Deploy, RecordedStep, Segment};
use std::collections::{BTreeMap, BTreeSet};

/// The chains of all logs. Events apply to the last one.
pub(super) struct Chains<'a> {
    artifacts: &'a Artifacts,
    pub(super) chains: Vec<Chain>,
    pub(super) contracts: BTreeMap<String, Code>,
    pub(super) signers: BTreeMap<B256, Address>,
    pub(super) omissions: BTreeSet<Omission>,
}

#[derive(Default)]
pub(super) struct Chain {
    pub(super) id: u64,
    pub(super) accounts: Vec<Address>,
    pub(super) parts: Vec<Part>,
    head: Head,
    snapshots: BTreeMap<u64, Head>,
    /// The test that may extend the last part.
    running: Option<Test>,
    /// The number of steps of each [`kind`] in the last part.
    repeats: BTreeMap<String, usize>,
}

/// A segment, and for each of its steps whether the command moved the clock before it.
#[derive(Debug, Default)]
pub(super) struct Part {
    pub(super) segment: Segment,
    pub(super) travels: Vec<bool>,
}

/// The position of the chain in its tree.
#[derive(Clone, Copy, Default)]
struct Head {
    part: Option<usize>,
    block: u64,
    time: u64,
    has_travelled: bool,
}

impl<'a> Chains<'a> {
    pub(super) fn new(artifacts: &'a Artifacts) -> Self {
        let (chains, contracts, signers, omissions) = Default::default();
        Self { artifacts, chains, contracts, signers, omissions }
    }

    pub(super) fn apply(&mut self, event: Event) {
        match (event, self.chains.last_mut()) {
            (Event::Start { chain_id, accounts, time }, _) => {
                let head = Head { time, ..Head::default() };
                self.chains.push(Chain { id: chain_id, accounts, head, ..Chain::default() });
            }
            (Event::Ignored(omission), _) => self.omissions.extend([omission]),
            (Event::Signed { r, by }, _) => self.signers.extend([(r, by)]),
            (_, None) => self.omissions.extend([Omission::Damaged]),
            (Event::Transaction(transaction), Some(chain)) => {
                (chain.head.block, chain.head.time) = (transaction.block, transaction.time);
                let action = self.identify(&transaction);
                self.push(transaction.test, action, transaction.reverts);
            }
            (Event::Set { test, mut action }, _) => {
                if let Action::SetCode { contract, code, .. } = &mut action
                    && let Some((key, entry)) = self.artifacts.runtime(code)
                {
                    (*contract, *code) = (Some(key.clone()), Bytes::new());
                    self.contracts.insert(key, entry);
                }
                self.push(test, action, false);
            }
            (Event::Created { address, block }, Some(chain)) => chain.attribute(address, block),
            (Event::Travel, Some(chain)) => chain.head.has_travelled = true,
            (Event::Snapshot(id), Some(chain)) => {
                chain.snapshots.insert(id, chain.head);
                chain.running = None;
                if let Some(part) = chain.head.part {
                    chain.parts[part].segment.fixture = true;
                }
            }
            (Event::Revert(id), Some(chain)) => {
                chain.head = chain.snapshots.get(&id).copied().unwrap_or(chain.head);
                chain.running = None;
            }
        }
    }

    fn identify(&mut self, transaction: &Transaction) -> Action {
        let &Transaction { from, to, address, nonce, value, ref data, .. } = transaction;
        let (creation, address, create2) = match to {
            None => {
                let creation = self.artifacts.creation(data).unwrap_or_else(|| Creation::foreign(data));
                (creation, address.unwrap_or_else(|| from.create(nonce)), None)
            }
            Some(to) => {
                let chain_id = self.chains.last().map_or(0, |chain| chain.id);
                let recognised = create2::salt_and_code(from, to, data, chain_id)
                    .and_then(|(salt, code)| Some((self.artifacts.creation(&code)?, salt, code)));
                let Some((creation, salt, code)) = recognised else {
                    self.omissions
                        .extend(self.artifacts.embedded(data).map(|name| Omission::Embedded(name.to_owned())));
                    let function = self.artifacts.signature(data);
                    return Action::Call(Call { function, from, to, value, data: data.clone() });
                };
                (creation, to.create2_from_code(salt, code), Some(Create2 { factory: to, salt }))
            }
        };
        let Creation { key: contract, code, arguments, libraries } = creation;
        self.contracts.insert(contract.clone(), code);
        Action::Deploy(Deploy { contract, address, from, nonce, value, arguments, libraries, create2 })
    }

    fn push(&mut self, test: Test, action: Action, reverts: bool) {
        self.omissions.extend(self.chains.last_mut().and_then(|chain| chain.push(test, action, reverts).err()));
    }
}

impl Chain {
    /// Orders chains by their contents. Inputs come last, since they may hold the time of day.
    pub(super) fn sort_key(&self) -> (Vec<String>, Vec<String>, Vec<Vec<u8>>) {
        let names = self.parts.iter().map(|part| part.segment.name.clone()).collect();
        let steps = self.parts.iter().flat_map(|part| &part.segment.steps);
        let (kinds, inputs) = steps.map(|step| (kind(&step.action), step.action.input().to_vec())).unzip();
        (names, kinds, inputs)
    }

    fn push(&mut self, test: Test, action: Action, reverts: bool) -> Result<(), Omission> {
        if self.running.as_ref() != Some(&test) {
            let parent = self.head.part.replace(self.parts.len());
            let segment = Segment {
                parent,
                name: test.name.clone(),
                file: test.file.clone(),
                fixture: test.fixture,
                steps: Vec::new(),
            };
            self.parts.push(Part { segment, travels: Vec::new() });
            self.running = Some(test);
            self.repeats.clear();
        }
        let part = self.parts.last_mut().expect("a running test has a part");
        let repeats = self.repeats.entry(kind(&action)).or_default();
        *repeats += 1;
        if *repeats > MAX_REPEATS {
            return Err(Omission::Repeats(part.segment.name.clone()));
        }
        part.travels.push(is_transaction(&action) && std::mem::take(&mut self.head.has_travelled));
        part.segment.steps.push(RecordedStep { reverts, ..RecordedStep::new(action, self.head.block, self.head.time) });
        Ok(())
    }

    /// Adds a contract to the creations of the latest transaction of `block` on the current branch.
    fn attribute(&mut self, address: Address, block: u64) {
        let mut next = self.head.part;
        while let Some(index) = next {
            let segment = &mut self.parts[index].segment;
            next = segment.parent;
            let mut steps = segment.steps.iter_mut().rev();
            let Some(step) = steps.find(|step| step.block <= block && is_transaction(&step.action) && !step.reverts)
            else {
                continue;
            };
            let is_deployed = matches!(&step.action, Action::Deploy(deploy) if deploy.address == address);
            if step.block == block && !is_deployed && !step.created.contains(&address) {
                step.created.push(address);
            }
            return;
        }
    }
}

/// An action without its accounts and arguments.
pub(super) fn kind(action: &Action) -> String {
    match action {
        Action::Deploy(deploy) => deploy.contract.clone(),
        Action::Call(call) => hex::encode(call.data.get(..4).unwrap_or_default()),
        Action::SetBalance { .. } => "balance".to_owned(),
        Action::SetCode { .. } => "code".to_owned(),
        Action::SetStorage { .. } => "storage".to_owned(),
    }
}

fn is_transaction(action: &Action) -> bool {
    matches!(action, Action::Deploy(_) | Action::Call(_))
}
