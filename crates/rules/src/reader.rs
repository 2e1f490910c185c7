//! A [`Reader`] runs calls in one world, and turns them into [`ObservedCall`]s of its main instance.

use crate::{
    call::ObservedCall,
    cells::{Cell, Cells},
    effect::{Action, Effect, Store, Write},
    lock::Lock,
    role::Role,
    storage::Storage,
    terms::{Origin, Sort, Terms},
    values::{Values, amount},
};
use alloy_primitives::{Address, Bytes, U256};
use bellwether_evm::evm::{
    Call, CallKind, CallTarget, Executor, Moment, Outcome, Snapshot, Status, selectors::BALANCE_OF,
};
use bellwether_oracle::experiment::{Amount, Asset, Balances, Ledger};
use bellwether_world::{
    harness::{Action as Step, Harness},
    input::{InstanceId, Sequence, Transaction},
    world::STRANGER,
};
use std::{collections::BTreeSet, sync::Arc};

/// Gas for one view. Heuristic.
const VIEW_GAS: u64 = 1_000_000;
/// The gas that stands for the work around a call, and around a view. Heuristics.
const CALL_OVERHEAD: u64 = 50_000;
const VIEW_OVERHEAD: u64 = 5_000;
/// The most stores of a call whose order is kept. Heuristic.
const MAX_STORES: usize = 64;

pub struct Reader<'a> {
    pub(crate) harness: &'a Harness,
    pub(crate) terms: &'a Terms,
    pub(crate) cells: &'a mut Cells,
    pub(crate) account: Address,
    /// Holds the observation of the last call.
    pub(crate) executor: Executor,
    views: Executor,
    balances: Balances,
    /// Whether calls are observed with what the rules about the order of updates need.
    pub(crate) records_order: bool,
    /// The work so far, in gas.
    pub gas: u64,
}

/// The result of one call.
pub(crate) struct Executed {
    pub(crate) call: Call,
    pub(crate) outcome: Outcome,
    pub(crate) snapshot: Snapshot,
    pub(crate) values: Arc<Values>,
    /// `None` if it reverted, changed no term, only concerned other contracts, or is a test or a cheatcode.
    pub(crate) observed: Option<ObservedCall>,
}

impl<'a> Reader<'a> {
    /// `executor` may deploy another version of the world's code, to which `terms` then belong.
    pub fn new(harness: &'a Harness, terms: &'a Terms, cells: &'a mut Cells, mut executor: Executor) -> Self {
        executor.skip_annotations();
        executor.keep_preimages(true);
        let mut views = harness.executor();
        views.skip_annotations();
        views.set_call_gas(VIEW_GAS);
        let account = harness.calls.main().address;
        Self {
            harness,
            terms,
            cells,
            account,
            executor,
            views,
            balances: Balances::default(),
            records_order: true,
            gas: 0,
        }
    }

    /// Transactions so far, without views.
    pub fn runs(&self) -> u64 {
        self.executor.runs()
    }

    /// Runs a sequence from a fresh deployment, and shows `each` step to the caller. Returns the deployment and each transaction
    /// as observed, with the last state; `None` if the setup fails.
    pub fn replay(
        &mut self,
        genesis: &Snapshot,
        sequence: &Sequence,
        mut each: impl FnMut(&Executor, &Outcome),
    ) -> Option<(Vec<Option<ObservedCall>>, Snapshot)> {
        let mut snapshot = genesis.clone();
        for action in sequence.setup.steps().iter().map(Step::of) {
            let (outcome, after) = self.harness.world.act(&mut self.executor, &self.harness.calls, action, &snapshot);
            self.gas += CALL_OVERHEAD + outcome.gas / 8;
            let is_required = action.transaction().is_none() || self.harness.has_fixed_setup();
            if is_required && outcome.status != Status::Success {
                return None;
            }
            name_writes(self.cells, self.terms, self.account, [&snapshot, &after], &self.executor);
            each(&self.executor, &outcome);
            snapshot = after;
        }
        let mut values = self.values_in(&snapshot);
        let mut calls = vec![self.deployment(&values)];
        for transaction in &sequence.transactions {
            let executed = self.execute(&snapshot, &values, transaction);
            each(&self.executor, &executed.outcome);
            calls.push(executed.observed);
            snapshot = executed.snapshot;
            values = executed.values;
        }
        Some((calls, snapshot))
    }

    /// Records the call tree from now on. A stranger's call that a stand-in has approved or paid for is then not held against a rule.
    pub fn watch_stand_ins(&mut self) {
        self.executor.set_detailed(true);
    }

    /// The values in a state whose written cells are all known.
    pub(crate) fn values_in(&mut self, snapshot: &Snapshot) -> Arc<Values> {
        let mut values = Values::default();
        for cell in self.cells.all().filter(|cell| self.terms.get(cell.term).sort() == Sort::Number) {
            values.write(cell.term, U256::ZERO, cell.read(snapshot.slot(self.account, cell.slot)));
        }
        self.read_computed(snapshot, &mut values);
        Arc::new(values)
    }

    /// The end of a setup. `None` for that of a test, which may write to storage with cheatcodes.
    pub(crate) fn deployment(&self, values: &Arc<Values>) -> Option<ObservedCall> {
        (!self.harness.has_fixed_setup()).then(|| ObservedCall {
            function: "constructor".to_owned(),
            changed: values.nonzero().map(|(term, _)| term).collect(),
            after: values.clone(),
            ..ObservedCall::default()
        })
    }

    pub(crate) fn execute(&mut self, before: &Snapshot, values: &Arc<Values>, transaction: &Transaction) -> Executed {
        let call = self.harness.call(Step::Call(transaction), before.moment());
        let outcome = self.executor.execute(before, &call);
        let snapshot = self.executor.commit();
        self.gas += CALL_OVERHEAD + outcome.gas;
        let mut executed = Executed { call, outcome, snapshot, values: values.clone(), observed: None };
        if executed.outcome.status == Status::Success {
            let observed = self.observe(before, &executed, transaction);
            executed.values = observed.after.clone();
            let is_scaffolding =
                self.harness.is_test_call(transaction.call) || self.harness.cheat_step(transaction.call).is_some();
            // A mock token may let anyone burn the contract's balance.
            let is_own = transaction.call.target == InstanceId::MAIN || !observed.writes.is_empty();
            if is_own && !is_scaffolding && !observed.changed.is_empty() {
                executed.observed = Some(observed);
            }
        }
        executed
    }

    fn observe(&mut self, before: &Snapshot, executed: &Executed, transaction: &Transaction) -> ObservedCall {
        let Executed { snapshot: after, values: old_values, call, .. } = executed;
        let mut observed = ObservedCall { before: Some(old_values.clone()), ..ObservedCall::default() };
        let changes = before.changes(after);
        for (_, slot, old, new) in changes.iter().filter(|change| change.0 == self.account) {
            let cells = self.cells.written(self.terms, *slot, &self.executor.observation().preimages);
            if cells.is_empty() {
                observed.unnamed.push(amount(*new) - amount(*old));
            }
            for cell in cells.iter().filter(|cell| cell.read(*old) != cell.read(*new)) {
                let is_clock = [call.moment.timestamp, call.moment.number].map(U256::from).contains(&cell.read(*new));
                observed.writes.push(Write {
                    cell: cell.clone(),
                    old: cell.read(*old),
                    new: cell.read(*new),
                    is_clock,
                });
            }
        }
        observed.writes.sort_by_key(|write| write.cell.term);
        if self.records_order {
            observed.stores = self.stores();
            observed.current_clocks = self.current_clocks(before, call.moment);
        }

        let mut values = Values::clone(old_values);
        for write in observed.writes.iter().filter(|write| self.terms.get(write.cell.term).sort() == Sort::Number) {
            values.write(write.cell.term, write.old, write.new);
        }
        let changes_others = changes.iter().any(|change| change.0 != self.account);
        let may_move_assets = changes_others || before.balance(self.account) != after.balance(self.account);
        let changes_account = observed.writes.iter().any(|write| {
            let term = self.terms.get(write.cell.term);
            term.sort() == Sort::Account && !term.is_keyed()
        });
        let mut ledger = Ledger::default();
        if may_move_assets || changes_account || !observed.unnamed.is_empty() {
            let tokens = self.read_computed(after, &mut values);
            ledger = self.balances.ledger(self.harness, before, after, &executed.outcome.logs);
            self.add_other_tokens(&ledger, &tokens, &mut values);
        }

        observed.changed = values.since(old_values).nonzero().map(|(term, _)| term).collect();
        observed.changed.extend(observed.writes.iter().map(|write| write.cell.term));
        observed.after = Arc::new(values);
        observed.function = self.function_name(transaction);
        if transaction.is_plain() && !transaction.is_signed(&self.harness.calls) {
            self.add_effects(before, call, &ledger, &mut observed);
        }
        observed
    }

    /// The numbers that the last call has stored.
    fn stores(&self) -> Vec<Store> {
        let writes = Vec::from_iter(self.executor.kept_writes().filter(|write| write.address == self.account));
        if writes.len() > MAX_STORES {
            return Vec::new();
        }
        let mut stores = Vec::new();
        for write in writes {
            let mut cells = match self.cells.in_slot(write.slot) {
                [] => Cell::all_in(self.terms, write.slot, &self.executor.observation().preimages),
                known => known.to_vec(),
            };
            cells.retain(|cell| self.terms.get(cell.term).sort() == Sort::Number);
            stores.extend(cells.into_iter().map(|cell| Store { value: cell.read(write.value), cell }));
        }
        stores
    }

    /// The cells that the last call has read, and that held its time before it.
    fn current_clocks(&self, before: &Snapshot, moment: Moment) -> Vec<Cell> {
        let storage = self.storage(before);
        let clocks = [moment.timestamp, moment.number].map(U256::from);
        let mut cells = Vec::new();
        for cell in storage.read_cells().filter(|cell| clocks.contains(&storage.value(cell))) {
            if !cells.contains(cell) {
                cells.push(cell.clone());
            }
        }
        cells
    }

    pub(crate) fn function_name(&self, transaction: &Transaction) -> String {
        let signature = &self.harness.calls.function(transaction.call).signature;
        match transaction.call.target {
            InstanceId::MAIN => signature.clone(),
            other => format!("{}.{signature}", self.harness.calls.instance(other).contract),
        }
    }

    /// Adds what the sender did, and with which roles and locks.
    fn add_effects(&self, before: &Snapshot, call: &Call, ledger: &Ledger, observed: &mut ObservedCall) {
        let sender: U256 = call.sender.into_word().into();
        observed.effects.extend(observed.writes.iter().flat_map(|write| write.effects(self.terms, sender)));
        let changes = observed.after.since(observed.before.as_deref().unwrap_or(&observed.after));
        let is_paid = ledger.entries().any(|(asset, holder, change)| {
            holder == call.sender && change.is_positive() && ledger.change(asset, self.account).is_negative()
        });
        for (term, change) in changes.nonzero() {
            let mut add = |action| observed.effects.insert(Effect { term, action });
            match self.terms.get(term).origin {
                // A getter stands for the storage that no variable names.
                Origin::View(_) if !observed.unnamed.is_empty() => {
                    add(Action::Changes);
                    if self.terms.get(term).sort() == Sort::Number {
                        add(if change.is_positive() { Action::Raises } else { Action::Lowers });
                    }
                }
                Origin::Ether | Origin::Token(_) | Origin::OtherTokens if change.is_negative() => {
                    add(Action::PaysOut);
                    if is_paid {
                        add(Action::PaysSender);
                    }
                }
                _ => {}
            }
        }
        if observed.effects.is_empty() {
            return;
        }
        observed.is_by_stranger = call.sender == STRANGER && call.value.is_zero() && !self.has_asked_stand_in(before);
        observed.roles = Role::of_sender(&self.storage(before), sender, observed.before.as_deref());
        observed.locks = Lock::closed(&self.storage(before), call, &observed.writes);
    }

    /// Whether the last call reached a stand-in, or called a function of an account without code.
    fn has_asked_stand_in(&self, before: &Snapshot) -> bool {
        self.executor.observation().calls.nodes().iter().filter(|node| node.depth > 0).any(|node| {
            let is_codeless = node.kind == CallKind::Call && !node.input.is_empty() && !before.has_code(node.target);
            is_codeless || self.harness.calls.is_stand_in(node.code)
        })
    }

    /// The storage that the last call has met.
    pub(crate) fn storage<'b>(&'b self, before: &'b Snapshot) -> Storage<'b> {
        let observation = self.executor.observation();
        Storage { terms: self.terms, cells: self.cells, account: self.account, before, observation }
    }

    /// Sets the terms that are not stored. Returns the named tokens.
    pub(crate) fn read_computed(&mut self, snapshot: &Snapshot, values: &mut Values) -> BTreeSet<Address> {
        let mut tokens = BTreeSet::new();
        for (id, term) in self.terms.iter() {
            let value = match &term.origin {
                Origin::Storage | Origin::OtherTokens => continue,
                Origin::Constant(word) => Some(*word),
                Origin::View(data) => self.view(snapshot, snapshot.moment(), self.account, data.clone()),
                Origin::Ether => Some(snapshot.balance(self.account)),
                Origin::Token(name) => {
                    self.gas += VIEW_OVERHEAD;
                    let token = name.address(self.harness, &mut self.views, snapshot);
                    let balance = token.and_then(|token| self.balance_of(snapshot, token));
                    tokens.extend(balance.and(token));
                    balance
                }
            };
            values.set(id, value);
        }
        values.tokens = tokens.len();
        tokens
    }

    /// `None` if a stand-in would make up the balance.
    fn balance_of(&mut self, snapshot: &Snapshot, token: Address) -> Option<U256> {
        if !snapshot.has_code(token) || self.harness.calls.is_stand_in(token) {
            return None;
        }
        let data = [&BALANCE_OF[..], &self.account.into_word()[..]].concat();
        self.view(snapshot, snapshot.moment(), token, data.into())
    }

    fn add_other_tokens(&self, ledger: &Ledger, named: &BTreeSet<Address>, values: &mut Values) {
        let is_other = |asset| match asset {
            Asset::Ether => false,
            Asset::Erc20(token) | Asset::Erc721(token) | Asset::Erc1155(token, _) => {
                token != self.account && !named.contains(&token)
            }
        };
        let held = ledger.entries().filter(|(asset, holder, _)| *holder == self.account && is_other(*asset));
        let change: Amount = held.map(|(.., change)| change).sum();
        if let Some((id, _)) = self.terms.iter().find(|(_, term)| matches!(term.origin, Origin::OtherTokens)) {
            values.add(id, change);
        }
    }

    /// The word that a view returns to the contract.
    pub(crate) fn view(&mut self, snapshot: &Snapshot, moment: Moment, to: Address, data: Bytes) -> Option<U256> {
        let call = Call {
            sender: self.account,
            target: CallTarget::Account(to, data),
            value: U256::ZERO,
            moment,
            gas_limit: None,
            is_batched: false,
            scripted: None,
        };
        let outcome = self.views.execute(snapshot, &call);
        self.gas += VIEW_OVERHEAD + outcome.gas;
        (outcome.status == Status::Success && outcome.output.len() == 32).then(|| U256::from_be_slice(&outcome.output))
    }

    /// The address of a named token.
    pub(crate) fn token(&mut self, snapshot: &Snapshot, origin: &Origin) -> Option<Address> {
        let Origin::Token(name) = origin else { return None };
        name.address(self.harness, &mut self.views, snapshot)
    }
}

/// Remembers the cells that the executor's last call has written between two states.
pub(crate) fn name_writes(
    cells: &mut Cells,
    terms: &Terms,
    account: Address,
    states: [&Snapshot; 2],
    executor: &Executor,
) {
    for (_, slot, ..) in states[0].changes(states[1]).into_iter().filter(|change| change.0 == account) {
        cells.written(terms, slot, &executor.observation().preimages);
    }
}
