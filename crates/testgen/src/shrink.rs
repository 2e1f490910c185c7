//! Shrinks a test as a sequence is shrunk: each circumstance, setup step and wait is left out if a [rehearsal](rehearsal) without it
//! agrees with the finding. The sender of a call that changes state always stays, since a fix may check it.

mod chain_id;
mod rehearsal;

use super::{
    observed::Observed,
    script::{Needs, Script, is_hard_coded, mentions, sender, transaction},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Snapshot, signatures::Signer};
use bellwether_source::names::is_called_initializer;
use bellwether_world::{
    harness::Harness,
    input::{CallbackAction, EnvStep, InstanceId, SetupStep},
};
use chain_id::may_read_chain_id;
use rehearsal::{Rehearsal, RehearsalResult};
use revm::bytecode::opcode;

/// The gas after which no further step or wait is tried. It takes about a third of a second.
const GAS_BUDGET: u64 = 150_000_000;

/// The units of a round wait, in seconds.
const WAIT_UNITS: [u64; 3] = [86_400, 3_600, 60];

/// What a test may leave out.
#[derive(Debug, Clone, Copy)]
pub(super) struct Freedom<'a> {
    /// The deployer and the chain.
    pub(super) world: bool,
    /// Steps of the setup. A call that reverts now may need more of them once it gets further.
    pub(super) steps: bool,
    /// Contracts that other steps name but do not call. An account then stands for each.
    pub(super) dependencies: bool,
    /// The absolute time and block number.
    pub(super) clock: bool,
    /// The deployer and the addresses that these needs have must stay.
    pub(super) kept: &'a Needs,
}

struct Shrinker<'a> {
    harness: &'a Harness,
    rehearsal: Rehearsal<'a>,
    script: Script,
    needs: Needs,
    /// The run of the finding, and the contracts that each of its steps creates.
    expected: RehearsalResult,
    created: Vec<Vec<Address>>,
}

/// The smallest script and needs that were found. `start` is the state before the script's own steps.
pub(super) fn shrink(
    harness: &Harness,
    (script, needs): (Script, Needs),
    start: &Snapshot,
    observed: Observed<'_>,
    freedom: Freedom<'_>,
) -> (Script, Needs) {
    let (mut rehearsal, mut created) = (Rehearsal::new(harness, start, observed), Vec::new());
    let Some(expected) = rehearsal.run(&script, &needs, &mut created) else { return (script, needs) };
    let mut shrinker = Shrinker { harness, rehearsal, script, needs, expected, created };
    shrinker.drop_circumstances(freedom);
    shrinker.rehearsal.gas = 0;
    if freedom.steps {
        shrinker.drop_steps(freedom);
    }
    shrinker.simplify_waits();
    shrinker.lower_balances();
    (shrinker.script, shrinker.needs)
}

impl Shrinker<'_> {
    /// Makes a change, if the test still agrees with the finding.
    fn attempt(&mut self, change: impl FnOnce(&mut Script, &mut Needs)) -> bool {
        let (mut script, mut needs) = (self.script.clone(), self.needs.clone());
        change(&mut script, &mut needs);
        let agrees = self.rehearsal.run(&script, &needs, &mut self.created).is_some_and(|run| run == self.expected);
        if agrees {
            (self.script, self.needs) = (script, needs);
        }
        agrees
    }

    fn has_gas(&self) -> bool {
        self.rehearsal.gas < GAS_BUDGET
    }

    fn drop_circumstances(&mut self, Freedom { world, clock, kept, .. }: Freedom<'_>) {
        let may_be_test =
            world && self.script.deployer().is_some_and(|it| Signer::at(it).is_none() && !self.reacts(it));
        // The user's own choice of a chain stays.
        let is_configured = self.harness.world.genesis.chain_id() != 1;
        let keeps_chain = !world && self.may_need_chain_id();
        let [keeps_time, keeps_blocks] =
            [opcode::TIMESTAMP, opcode::NUMBER].map(|opcode| !world && self.may_run(opcode));
        let changes: [&dyn Fn(&mut Needs); 7] = [
            &|it| it.chain_id = keeps_chain || is_configured,
            &|it| it.start_time = keeps_time || !clock,
            &|it| (it.start_block, it.blocks) = (keeps_blocks, keeps_blocks),
            &|it| it.start_block &= keeps_blocks || !clock,
            &|it| it.contract_addresses = kept.contract_addresses,
            // A contract's address follows from its deployer's.
            &|it| it.deployer = it.contract_addresses || kept.deployer || !may_be_test,
            &|it| it.account_addresses = it.contract_addresses || kept.account_addresses,
        ];
        if !self.attempt(|_, needs| changes.iter().for_each(|change| change(needs))) {
            for change in changes {
                self.attempt(|_, needs| change(needs));
            }
        }
    }

    /// Whether any code of the world may have an instruction, also beyond the point at which the last call reverts now.
    fn may_run(&self, opcode: u8) -> bool {
        let harness = self.harness;
        let mut programs = harness.code().iter().map(|id| harness.programs.get(*id));
        harness.has_fixed_setup() || programs.any(|program| program.has_opcode(opcode))
    }

    /// Nearly every token reads the chain id for `permit`, so only code that the last call can reach counts.
    fn may_need_chain_id(&self) -> bool {
        self.harness.has_fixed_setup() || self.may_run(opcode::CHAINID) && may_read_chain_id(self.harness, &self.script)
    }

    /// Whether an account gets the attacker's code.
    fn reacts(&self, account: Address) -> bool {
        let mut callbacks = self.script.own().iter().filter_map(|step| transaction(step)?.callback.as_deref());
        callbacks.any(|callback| callback.account == account)
    }

    /// Removes runs of setup steps, long ones and late ones first.
    fn drop_steps(&mut self, freedom: Freedom<'_>) {
        let mut length = (self.script.first_call() - self.script.inherited).next_power_of_two();
        while length > 0 {
            let mut end = self.script.first_call();
            while end > self.script.inherited && self.has_gas() {
                let start = end.saturating_sub(length).max(self.script.inherited);
                self.drop_range(start..end, freedom);
                end = start;
            }
            length /= 2;
        }
    }

    fn drop_range(&mut self, range: std::ops::Range<usize>, freedom: Freedom<'_>) {
        let (harness, Script { steps, inherited, .. }) = (self.harness, &self.script);
        let own = range.start - inherited..range.end - inherited;
        let is_mentioned = |address| {
            let mut others = steps[*inherited..range.start].iter().chain(&steps[range.end..]);
            others.any(|step| mentions(harness, step, address))
        };
        let is_needed = |step: &SetupStep| match step {
            SetupStep::Deploy(it) => {
                let may_be_account = freedom.dependencies && !is_hard_coded(harness, it.instance);
                let address = harness.calls.instance(it.instance).address;
                it.instance == InstanceId::MAIN || !may_be_account && is_mentioned(address)
            }
            // A reader expects the contract to be initialized, and a fix may rely on that.
            SetupStep::Call(call) => {
                call.call.target == InstanceId::MAIN && is_called_initializer(&harness.calls.function(call.call).name)
            }
        };
        let mut created = self.created[own.clone()].iter().flatten();
        if steps[range.clone()].iter().any(is_needed) || created.any(|it| is_mentioned(*it)) {
            return;
        }
        let (kept, deployer) = ((self.expected.clone(), self.created.clone()), self.script.deployer());
        self.expected.paths.drain(own.clone());
        self.created.drain(own);
        let mut script = self.script.clone();
        script.steps.drain(range);
        if script.deployer() != deployer || !self.attempt(|it, _| *it = script) {
            (self.expected, self.created) = kept;
        }
    }

    /// Removes the waits of the setup, and rounds those that stay.
    fn simplify_waits(&mut self) {
        fn set(step: &mut SetupStep, change: impl Fn(EnvStep) -> EnvStep) {
            if let SetupStep::Call(call) = step {
                call.env = change(call.env);
            }
        }
        let without = |env| EnvStep { seconds: 0, blocks: 0, ..env };
        let setup = self.script.inherited..self.script.first_call();
        let waits = |step: &SetupStep| transaction(step).is_some_and(|it| it.env != without(it.env));
        if self.script.steps[setup.clone()].iter().any(waits) {
            self.attempt(|script, _| script.steps[setup.clone()].iter_mut().for_each(|step| set(step, without)));
        }
        for at in self.script.inherited..self.script.steps.len() {
            let step = &self.script.steps[at];
            let seconds = transaction(step).map_or(0, |it| it.env.seconds);
            // The rounds of a loop must stay equal.
            if seconds == 0 || !self.has_gas() || self.script.steps.iter().filter(|it| *it == step).count() > 1 {
                continue;
            }
            if setup.contains(&at) && self.attempt(|script, _| set(&mut script.steps[at], without)) {
                continue;
            }
            let units = WAIT_UNITS.into_iter().filter(|unit| seconds > *unit / 2);
            for round in units.filter_map(|unit| seconds.checked_next_multiple_of(unit)) {
                let rounded = |env| EnvStep { seconds: round, ..env };
                if round == seconds || self.attempt(|script, _| set(&mut script.steps[at], rounded)) {
                    break;
                }
            }
        }
    }

    /// Gives each account only the ether that it sends.
    fn lower_balances(&mut self) {
        let sent = Vec::from_iter(self.needs.balances.iter().map(|(it, all)| (*it, self.sent_by(*it).min(*all))));
        if !self.attempt(|_, needs| needs.balances.extend(sent.iter().copied())) {
            for account in sent {
                self.attempt(|_, needs| needs.balances.extend([account]));
            }
        }
        self.needs.balances.retain(|_, wei| !wei.is_zero());
    }

    fn sent_by(&self, account: Address) -> U256 {
        let mut values = Vec::new();
        for step in self.script.own() {
            let value = match step {
                SetupStep::Deploy(deployment) => deployment.value,
                SetupStep::Call(call) => call.value,
            };
            values.extend((sender(step) == account).then_some(value));
            let Some(call) = transaction(step) else { continue };
            if let Some(callback) = call.callback.as_ref().filter(|callback| callback.account == account) {
                values.extend(call.callback_calls().map(|call| call.value));
                values.extend((callback.action == CallbackAction::Repeat).then_some(value));
            }
        }
        values.into_iter().fold(U256::ZERO, U256::saturating_add)
    }
}
