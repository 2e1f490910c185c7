//! A [`SetupDeposit`] is a payment in a `setUp()`, a test step or a configured call, which a contract credits to an account. It is read
//! from the call trees of the setup, since one transaction of a test contract makes many calls.

use super::{effects::is_entry, subject::instance_at};
use crate::experiment::Asset;
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{
    CHEATCODE_ADDRESS, CallKind, CallNode, Instruments, Moment, Snapshot,
    selectors::{ROLL, TRANSFER_FROM, WARP},
};
use bellwether_world::{
    harness::{Action, Harness},
    input::{Setup, SetupStep, Transaction},
};
use std::sync::{Arc, OnceLock};

/// The most deposits of one setup that are followed. Heuristic.
const MAX_DEPOSITS: usize = 16;

#[derive(Debug, Clone)]
pub(crate) struct SetupDeposit {
    /// The account that the call names as its beneficiary, or else its sender.
    pub(crate) holder: Address,
    pub(crate) contract: Address,
    pub(crate) asset: Asset,
    pub(crate) amount: U256,
    pub(crate) call: Transaction,
    /// The mapping and array entries that the deposit wrote, outside of its token.
    pub(crate) credits: Vec<(Address, U256)>,
    /// Whether the setup does nothing that may explain the deposit's loss, such as an order, a loan or a new price. A judge
    /// drops such calls from a sequence, but cannot drop them from a setup.
    pub(crate) is_at_rest: bool,
    /// The block of the deposit.
    pub(crate) made_at: Moment,
}

/// Keeps the deposits of a world's planned setup, which may take long to run.
#[derive(Debug, Clone, Default)]
pub(super) struct SetupDeposits(Arc<OnceLock<(Setup, Replayed)>>);

impl SetupDeposits {
    pub(super) fn of(&self, harness: &Harness, setup: &Setup) -> Vec<SetupDeposit> {
        // The planner itself only funds and approves.
        if !harness.has_fixed_setup() && harness.configured_calls == 0 {
            return Vec::new();
        }
        let state = &harness.world.genesis;
        let genesis =
            || Replayed { state: state.clone(), now: state.moment(), deposits: Vec::new(), active: Vec::new() };
        // Not `get_or_init`: a long setup yields to other tasks on this thread.
        if self.0.get().is_none() {
            let _ = self.0.set((harness.setup.clone(), genesis().then(harness, harness.setup.steps())));
        }
        let continued = self.0.get().and_then(|(planned, replayed)| {
            let rest = setup.steps().strip_prefix(planned.steps())?;
            Some((replayed.clone(), rest))
        });
        let (replayed, rest) = continued.unwrap_or_else(|| (genesis(), setup.steps()));
        replayed.then(harness, rest).deposits
    }
}

/// The result of the first steps of a setup.
#[derive(Debug, Clone)]
struct Replayed {
    state: Snapshot,
    /// The block of the call that is being read.
    now: Moment,
    deposits: Vec<SetupDeposit>,
    /// The accounts that made other calls than deposits and calls of tokens.
    active: Vec<Address>,
}

impl Replayed {
    fn then(mut self, harness: &Harness, steps: &[SetupStep]) -> Self {
        if steps.is_empty() {
            return self;
        }
        let mut executor = harness.executor();
        executor.set_instruments(&Instruments { calls: true, storage: true, ..Instruments::default() });
        for step in steps {
            self.now = harness.call(Action::of(step), self.state.moment()).moment;
            (_, self.state) = harness.world.act(&mut executor, &harness.calls, Action::of(step), &self.state);
            let mut nodes = executor.observation().calls.nodes();
            while let [node, rest @ ..] = nodes {
                let subcalls = rest.iter().take_while(|inner| inner.depth > node.depth).count();
                let (call, later) = nodes.split_at(1 + subcalls);
                let skips_subcalls = !node.success || self.record(harness, call);
                nodes = if skips_subcalls { later } else { rest };
            }
        }
        self
    }

    /// Records a call, given with its subcalls. Returns false for test code, whose subcalls count in its place.
    fn record(&mut self, harness: &Harness, nodes: &[CallNode]) -> bool {
        let (node, table) = (&nodes[0], &harness.calls);
        self.follow_clock(node);
        let id = instance_at(harness, &self.state, node.target);
        let Some(id) = id.filter(|id| table.is_created(*id) || harness.is_called(node.target)) else { return false };
        if node.kind != CallKind::Call || writes(nodes).next().is_none() {
            return true;
        }
        let call = Transaction::decode(&node.input, id, table).ok();
        if let Some(deposit) = call.and_then(|call| self.deposit(call, nodes)) {
            if self.deposits.len() < MAX_DEPOSITS {
                self.deposits.push(deposit);
            }
            return true;
        }
        let interface = &table.instance(id).interface;
        let is_of_token = interface.is_token()
            && interface.by_signature("approve(address,uint256)").is_some()
            && harness.contract_of(id) != Some(harness.contract);
        if !is_of_token {
            self.disturb(nodes);
        }
        true
    }

    /// Applies `vm.warp` and `vm.roll`.
    fn follow_clock(&mut self, node: &CallNode) {
        if node.target != CHEATCODE_ADDRESS {
            return;
        }
        let Some(argument) = node.input.get(4..36).map(U256::from_be_slice) else { return };
        match node.selector() {
            Some(WARP) => self.now.timestamp = argument.saturating_to(),
            Some(ROLL) => self.now.number = argument.saturating_to(),
            _ => {}
        }
    }

    /// Marks the deposits whose loss a call may explain.
    fn disturb(&mut self, nodes: &[CallNode]) {
        let (node, inner) = (&nodes[0], &nodes[1..]);
        // A switch, such as one that closes deposits, moves nothing and sets no price.
        let is_flag = |word: &[u8]| U256::from_be_slice(word) <= U256::ONE;
        let arguments = node.input.get(4..).unwrap_or_default();
        let is_switch = inner.iter().all(|call| call.kind != CallKind::Call) && arguments.chunks(32).all(is_flag);
        for deposit in &mut self.deposits {
            if !is_switch || deposit.holder == node.caller {
                deposit.is_at_rest = false;
            }
        }
        self.active.push(node.caller);
    }

    /// The call as a deposit: it takes one payment from its caller, and writes an entry outside of that token.
    fn deposit(&self, call: Transaction, nodes: &[CallNode]) -> Option<SetupDeposit> {
        let (node, inner) = nodes.split_first()?;
        let mut payments = Vec::from_iter(inner.iter().filter_map(|subcall| pulled_from(node.caller, subcall)));
        payments.push((Asset::Ether, node.value));
        payments.retain(|(_, amount)| !amount.is_zero());
        let [(asset, amount)] = payments[..] else { return None };

        let is_credit = |(account, slot): &(Address, U256)| is_entry(*slot) && Some(*account) != asset.token();
        let credits = Vec::from_iter(writes(nodes).filter(is_credit));
        if credits.is_empty() {
            return None;
        }
        let mut named = call.arguments.iter().filter_map(|argument| argument.as_address());
        let holder = named.find(|account| !account.is_zero() && !self.state.has_code(*account)).unwrap_or(node.caller);
        Some(SetupDeposit {
            holder,
            contract: node.target,
            asset,
            amount,
            call: Transaction { sender: holder, ..call },
            credits,
            is_at_rest: !self.active.contains(&holder),
            made_at: self.now,
        })
    }
}

/// The token and amount, if a call is a successful `transferFrom(payer, …)`.
pub(crate) fn pulled_from(payer: Address, call: &CallNode) -> Option<(Asset, U256)> {
    if !call.success || call.kind != CallKind::Call || call.selector() != Some(TRANSFER_FROM) {
        return None;
    }
    let (from, amount) = (call.input.get(16..36)?, call.input.get(68..100)?);
    (from == payer.as_slice()).then(|| (Asset::Erc20(call.target), U256::from_be_slice(amount)))
}

/// The accounts and slots that some calls write.
fn writes(nodes: &[CallNode]) -> impl Iterator<Item = (Address, U256)> {
    nodes.iter().flat_map(|node| {
        let stores = node.storage.iter().filter(|access| access.stored.is_some());
        stores.map(|store| (node.target, store.slot))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_json_abi::JsonAbi;
    use bellwether_evm::code::Programs;
    use bellwether_source::compile::{
        Build, Bytecode, Contract, ContractId, ContractKind, LineIndex, Source, SourceId, Span,
    };

    /// A contract whose setup has one configured call. That credits its ether to the entry in slot 2^256 - 1.
    fn harness() -> Harness {
        let bytecode = |code: &[u8]| Bytecode { code: code.to_vec().into(), ..Bytecode::default() };
        let source = Source {
            path: "/A.sol".into(),
            name: "A.sol".to_owned(),
            text: "".into(),
            lines: LineIndex::new(""),
            imports: Vec::new(),
            semantics: Arc::default(),
            foreign: false,
            is_test: false,
        };
        let contract = Contract {
            name: "A".to_owned(),
            source: SourceId(0),
            span: Span { start: 0, end: 0 },
            kind: ContractKind::Contract,
            abi: JsonAbi::parse(["function deposit() payable"]).unwrap(),
            creation: bytecode(&alloy_primitives::hex!("65 346000195500 6000 52 6006 601a f3")),
            // `sstore(not(0), callvalue())`
            runtime: bytecode(&alloy_primitives::hex!("346000195500")),
            immutables: Vec::new(),
            storage: None,
            solc: "0.8.30".parse().unwrap(),
            evm_version: Default::default(),
            settings: "".into(),
        };
        let build = Build::of(vec![Arc::new(source)], vec![Arc::new(contract)]);
        let programs = Arc::new(Programs::of(&build));
        let mut harness = Harness::new(Arc::new(build), programs, ContractId(0)).unwrap();
        (harness.setup, harness.configured_calls) = (with_deposit(&harness, 5), 1);
        harness
    }

    /// The planned setup, followed by a deposit.
    fn with_deposit(harness: &Harness, wei: u64) -> Setup {
        let call = Transaction::with_nothing(harness.calls.state_changing()[0], harness.senders()[1], &harness.calls);
        let step = SetupStep::Call(Transaction { value: U256::from(wei), ..call });
        Setup::new([harness.setup.steps(), &[step]].concat()).unwrap()
    }

    #[test]
    fn the_planned_setup_runs_once() {
        let (harness, mut cache) = (harness(), SetupDeposits::default());
        let amounts = |cache: &SetupDeposits, setup: &Setup| {
            Vec::from_iter(cache.of(&harness, setup).iter().map(|deposit| deposit.amount.to::<u64>()))
        };
        assert_eq!(amounts(&cache, &harness.setup), [5]);

        // Another run of the setup would restore the amount.
        let (_, replayed) = Arc::get_mut(&mut cache.0).unwrap().get_mut().expect("the first run is cached");
        replayed.deposits[0].amount = U256::from(6);
        assert_eq!(amounts(&cache.clone(), &harness.setup), [6]);
        assert_eq!(amounts(&cache, &with_deposit(&harness, 7)), [6, 7]);
    }
}
