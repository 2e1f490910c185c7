//! A [`Recording`] holds a test's actions as transactions of another harness: calls (with pranked sender, value and
//! warped time), deployments, and state-changing cheatcodes.

use super::{Harness, RecordedRun};
use crate::{
    input::{EnvStep, InstanceId, Transaction, Value, resigned::with_placeholders},
    world::foundry::{CheatStep, DEPLOY, may_cheat},
};
use alloy_primitives::{Address, B256, Bytes, U256};
use bellwether_evm::evm::{
    CHEATCODE_ADDRESS, CallKind, CallNode, Constructor, Moment, Snapshot, TEST_ADDRESS,
    selectors::{ROLL, WARP},
    signatures::{ECRECOVER, made_by_cheatcode, placeholder_of_key},
};
use std::{collections::BTreeMap, sync::Arc};

/// The maximum number of calls of one view function recorded per test. Heuristic.
const MAX_VIEWS: usize = 3;

/// A call that a test made, with its outcome in the test.
#[derive(Debug, Clone, PartialEq)]
pub struct RecordedCall {
    pub transaction: Transaction,
    pub succeeded: bool,
    /// Whether only a test can make this call: it uses a cheatcode, or its sender is neither an account nor an instance.
    pub is_cheat: bool,
    /// The contracts that it created, each with the length of its code.
    pub creates: Vec<(Address, usize)>,
    /// Its index among the calls of the run.
    pub node: usize,
}

/// The calls of one test contract, translated into the world of `to`.
#[derive(Clone)]
pub struct Recording {
    /// The instance of `to` for each address in the test's world.
    instances: BTreeMap<Address, InstanceId>,
    /// The kind of each contract that a recorded call created.
    created: BTreeMap<Address, InstanceId>,
    /// The key of each signature that the test has made, by its `r`.
    keys: BTreeMap<B256, U256>,
    /// The block of the last recorded call.
    pub last: Moment,
    pub calls: Vec<RecordedCall>,
}

impl Harness {
    /// Whether an account can send any call. A contract of the world makes only the calls in its code.
    pub fn can_send(&self, account: Address, state: &Snapshot) -> bool {
        !account.is_zero() && !self.is_called(account) && self.kind_at(state, account).is_none()
    }
}

impl Recording {
    /// Instances of the same contract correspond in the order of their creation.
    pub fn new(suite: &Harness, to: &Harness) -> Self {
        let is_callable = |id: &InstanceId| to.is_called(to.calls.instance(*id).address);
        let mut free: Vec<_> = (0..to.calls.instances().len() as u16).map(InstanceId).filter(is_callable).collect();
        let is_own = to.suite().is_some_and(|own| Arc::ptr_eq(own, suite.compiled()));
        let instances = suite.as_set_up_world().contracts().into_iter().filter_map(|(address, contract)| {
            let fits = |id: &InstanceId| match is_own {
                true => to.calls.instance(*id).address == address,
                false => to.contract_of(*id) == Some(contract),
            };
            let at = free.iter().position(fits)?;
            Some((address, free.remove(at)))
        });
        Self {
            instances: instances.collect(),
            created: BTreeMap::new(),
            keys: BTreeMap::new(),
            last: suite.world.genesis.moment(),
            calls: Vec::new(),
        }
    }

    /// Adds the calls of a run.
    pub fn add(&mut self, to: &Harness, run: &RecordedRun) {
        let mut now = run.moment;
        // Whether each call is recorded or belongs to the world, or is inside such a call.
        let mut is_inside = vec![false; run.nodes.len()];
        for (at, node) in run.nodes.iter().enumerate() {
            is_inside[at] = node.parent.is_some_and(|parent| is_inside[parent]);
            if node.target == CHEATCODE_ADDRESS {
                follow_clock(node, &mut now);
                self.keys.extend(made_by_cheatcode(&node.input));
            }
            if is_inside[at] {
                continue;
            }
            let instance = self.instances.get(&node.target).copied();
            let transaction = match (node.kind, instance, self.created.get(&node.target)) {
                _ if node.target == CHEATCODE_ADDRESS => {
                    self.add_cheatcode(to, node, at);
                    continue;
                }
                (CallKind::Call | CallKind::Static, Some(id), _) => {
                    Transaction::decode(&self.calldata(run, at), id, &to.calls).ok()
                }
                (CallKind::Call | CallKind::Static, None, Some(kind)) => {
                    let call = Transaction::decode(&self.calldata(run, at), *kind, &to.calls).ok();
                    call.map(|call| Transaction { at: Some(node.target), ..call })
                }
                (CallKind::Create, None, _) if node.success && node.parent.is_some() => self.deployment(to, run, at),
                _ => None,
            };
            is_inside[at] = instance.is_some() || transaction.is_some();
            if let Some(transaction) = transaction {
                self.add_call(to, transaction, (run, at), now);
            }
        }
    }

    /// The calldata of the call at `at`, with placeholders for the test's signatures that the call recovers.
    fn calldata(&self, run: &RecordedRun, at: usize) -> Bytes {
        let node = &run.nodes[at];
        let inner = run.nodes[at + 1..].iter().take_while(|inner| inner.depth > node.depth);
        let recoveries = inner.filter(|inner| inner.code == ECRECOVER);
        let recovered = Vec::from_iter(recoveries.filter_map(|recovery| recovery.input.get(64..96)));
        if recovered.is_empty() {
            return node.input.clone();
        }
        let placeholder = |r: B256, serial| {
            let key = self.keys.get(&r).filter(|_| recovered.contains(&&r[..]))?;
            Some(placeholder_of_key(*key, serial))
        };
        with_placeholders(&node.input, placeholder).map_or_else(|| node.input.clone(), Bytes::from)
    }

    fn add_cheatcode(&mut self, to: &Harness, node: &CallNode, at: usize) {
        let step = CheatStep::called(&node.input).filter(|it| !matches!(it, CheatStep::Mark | CheatStep::Deploy));
        let Some((step, vm)) = step.zip(to.cheatcodes()).filter(|_| node.success) else { return };
        let Ok(mut transaction) = Transaction::decode(&node.input, vm, &to.calls) else { return };
        transaction.sender = TEST_ADDRESS;
        self.translate(to, &mut transaction);
        if step == CheatStep::Store {
            // forge-std finds a slot by writing to it several times.
            let is_probe = |it: &RecordedCall| {
                it.transaction.call == transaction.call || !to.calls.can_change_state(it.transaction.call)
            };
            let start = self.calls.len() - self.calls.iter().rev().take_while(|call| is_probe(call)).count();
            let is_overwritten = |it: &mut RecordedCall| {
                it.transaction.call == transaction.call && it.transaction.arguments[..2] == transaction.arguments[..2]
            };
            self.calls.extract_if(start.., is_overwritten).for_each(drop);
        }
        self.calls.push(RecordedCall { transaction, succeeded: true, is_cheat: true, creates: Vec::new(), node: at });
    }

    /// The creation at `at` as a call of `deployCode`. Handlers and scripts are not deployed: their own calls are recorded.
    fn deployment(&self, to: &Harness, run: &RecordedRun, at: usize) -> Option<Transaction> {
        let Constructor { program, arguments, .. } =
            run.constructors.iter().find(|constructor| constructor.call == at)?;
        let program = to.programs.get(*program);
        if may_cheat(&program.code) {
            return None;
        }
        let (file, name) = to.build.qualified_name(program.contract);
        let (artifact, value) = (Value::String(format!("{file}:{name}")), Value::Uint(run.nodes[at].value, 256));
        to.cheat_call(DEPLOY, vec![artifact, Value::Bytes(arguments.to_vec()), value])
    }

    fn add_call(&mut self, to: &Harness, mut transaction: Transaction, (run, at): (&RecordedRun, usize), now: Moment) {
        let (calls, node) = (&to.calls, &run.nodes[at]);
        let changes_state = calls.can_change_state(transaction.call);
        let is_deployment = node.kind == CallKind::Create;
        self.translate(to, &mut transaction);
        transaction.sender = match self.instances.get(&node.caller) {
            Some(id) => calls.instance(*id).address,
            // A handler's address may be that of a contract under test in the other world.
            None if self.instances.values().any(|id| calls.instance(*id).address == node.caller) => TEST_ADDRESS,
            None => node.caller,
        };
        let is_impersonated = !to.can_send(transaction.sender, &run.after);
        if is_impersonated && !(changes_state && node.success) {
            return;
        }
        transaction.value = if is_deployment { U256::ZERO } else { node.value };
        let blocks = now.number.saturating_sub(self.last.number);
        let step = EnvStep::default().with_seconds(now.timestamp.saturating_sub(self.last.timestamp));
        transaction.env = if blocks > 0 { step.with_blocks(blocks) } else { step };
        if !changes_state && self.repeats_view(to, &transaction) {
            return;
        }
        if changes_state && node.success {
            self.last = now;
        }
        let inner = run.nodes[at + 1..].iter().take_while(|it| it.depth > node.depth);
        let made = [node].into_iter().chain(inner).filter(|it| it.kind == CallKind::Create && node.success);
        let creates = Vec::from_iter(made.map(|it| (it.target, run.after.code(it.target).len())));
        for (address, _) in creates.iter().filter(|(address, _)| !self.instances.contains_key(address)) {
            self.created.extend(to.kind_at(&run.after, *address).map(|kind| (*address, kind)));
        }
        let is_cheat = is_deployment || is_impersonated && !to.is_sent_by_contract(&transaction);
        self.calls.push(RecordedCall { transaction, succeeded: node.success, is_cheat, creates, node: at });
    }

    /// Whether this view call was already recorded on the same state, or its function has reached `MAX_VIEWS`.
    fn repeats_view(&self, to: &Harness, view: &Transaction) -> bool {
        let known = || self.calls.iter().rev().map(|call| &call.transaction);
        known().take_while(|it| !to.calls.can_change_state(it.call)).any(|it| it == view)
            || known().filter(|it| it.call == view.call).count() >= MAX_VIEWS
    }

    fn translate(&self, to: &Harness, transaction: &mut Transaction) {
        let moved = |address| self.instances.get(&address).map(|id| to.calls.instance(*id).address);
        move_addresses(to, transaction, moved);
    }
}

/// Replaces addresses in the arguments of a call, also in the ABI-encoded bytes that cheatcodes take.
pub fn move_addresses(to: &Harness, transaction: &mut Transaction, moved: impl Fn(Address) -> Option<Address>) {
    let other = |word: U256| moved(Address::from_word(word.into())).filter(|_| word.bit_len() <= 160);
    if to.cheat_step(transaction.call).is_none() {
        transaction.replace_arguments(&to.calls, |word| other(word).map(|it| it.into_word().into()));
        return;
    }
    for argument in &mut transaction.arguments {
        match argument {
            Value::Address(address) => *address = moved(*address).unwrap_or(*address),
            // From the end, because calldata starts with a selector.
            Value::Bytes(bytes) => {
                for word in bytes.rchunks_exact_mut(32) {
                    if let Some(address) = other(U256::from_be_slice(word)) {
                        word[12..].copy_from_slice(address.as_slice());
                    }
                }
            }
            _ => {}
        }
    }
}

/// Applies a call of `vm.warp` or `vm.roll` to a block.
pub fn follow_clock(node: &CallNode, now: &mut Moment) {
    match (node.selector(), node.input.get(4..36).map(U256::from_be_slice)) {
        (Some(WARP), Some(word)) => now.timestamp = word.saturating_to(),
        (Some(ROLL), Some(word)) => now.number = word.saturating_to(),
        _ => {}
    }
}
