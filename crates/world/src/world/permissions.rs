//! [`Permissions`] edits a setup so that its instances accept each other's calls. An instance gets a permission from a
//! call of the deployer, or takes the deployer's place in the arguments of a constructor or initializer.
//!
//! An edit counts if the denied call then gets further, and does not if the edit names an unrelated account instead.

mod denial;

use super::{
    action::Action, actors::STRANGERS_CONTRACT, attempts::Attempts, defaults::Defaults, environment::World, plan::Plan,
};
use crate::input::{CallId, Field, FunctionKind, Generator, Setup, SetupStep, Transaction, Type};
use alloy_primitives::{Address, U256};
use bellwether_evm::{
    code::Programs,
    evm::{Call, CallTarget, Executor, Snapshot, Status},
};
use denial::Denial;
pub(super) use denial::looked_up_keys;
use std::{collections::BTreeSet, sync::Arc};

/// The transactions and the gas that the search may spend on one world. Heuristics that bound the time of planning.
const MAX_RUNS: u64 = 2_000;
const MAX_GAS: u64 = 1_000_000_000;

/// The search for the permissions of one world.
pub(super) struct Permissions {
    executor: Executor,
    generator: Generator,
    gas: u64,
    /// The caller, callee and selector of each denial that was examined.
    examined: BTreeSet<(Address, Address, Option<[u8; 4]>)>,
}

/// How far a call got.
#[derive(Clone, Copy)]
struct Progress {
    succeeds: bool,
    branches: usize,
    accesses: usize,
}

impl Progress {
    /// Building a revert message can take more branches than the code after the check, so storage accesses count too.
    fn passes(self, denied: Self) -> bool {
        self.succeeds || self.branches > denied.branches || self.accesses > denied.accesses
    }
}

/// A denial that also occurs right after the setup.
struct Case<'a> {
    plan: &'a Plan,
    /// The state before each step of the setup, and after the last.
    states: &'a [Snapshot],
    denial: Denial,
    denied: Progress,
}

/// A change of a setup.
#[derive(Default)]
struct Edit {
    /// The step and the field of an argument, and its new value.
    argument: Option<(usize, Field, U256)>,
    /// A call after the last step.
    grant: Option<Transaction>,
}

impl Permissions {
    pub(super) fn new(plan: &Plan, programs: &Arc<Programs>) -> Self {
        let mut executor = plan.world.executor(programs);
        executor.set_detailed(true);
        let generator = Generator::new(Arc::new(plan.calls.clone()), World::senders(), Vec::new());
        Self { executor, generator, gas: 0, examined: BTreeSet::new() }
    }

    /// The plan's setup with one more permission that a blocked function lacks.
    pub(super) fn next_setup(&mut self, plan: &Plan, attempts: &Attempts) -> Option<Setup> {
        let mut states = vec![plan.world.genesis.clone()];
        for (call, state) in attempts.blocked() {
            if !self.has_budget() {
                return None;
            }
            self.act(plan, Action::Call(call), state);
            let Some(denial) = Denial::of(self.executor.observation(), plan) else { continue };
            if !self.examined.insert((denial.call.caller, denial.call.target, denial.call.selector())) {
                continue;
            }
            for step in &plan.setup.steps()[states.len() - 1..] {
                let after = self.act(plan, Action::of(step), states.last()?)?;
                states.push(after);
            }
            let denied = self.progress(&denial, states.last()?);
            let case = Case { plan, states: &states, denial, denied };
            for grantee in case.denial.grantees.iter().filter(|_| !denied.succeeds) {
                if let Some(setup) = self.by_grant(&case, *grantee).or_else(|| self.by_argument(&case, *grantee)) {
                    return Some(setup);
                }
            }
        }
        None
    }

    /// Appends a call such as `grantRole(role, grantee)`. If the setup chose the key that was looked up, that argument
    /// may become a key that the call writes.
    fn by_grant(&mut self, case: &Case<'_>, grantee: Address) -> Option<Setup> {
        let Case { plan, states, denial, .. } = case;
        let chosen = arguments(plan, |call, ty, word| {
            plan.calls.instance(call.target).address == grantee
                && *ty == Type::FixedBytes(32)
                && denial.keys.contains(&word)
        });
        let functions = plan.calls.state_changing().iter().filter(|it| denial.authorities.contains(&it.target));
        let mut grants = Vec::from_iter(functions.flat_map(|call| {
            let keys = denial.keys.iter().copied().chain([U256::ZERO]);
            keys.filter_map(|key| grant(&self.generator, *call, key, grantee))
        }));
        grants.dedup();
        // A role comes before the ownership, which the deployer would lose.
        let mut ranked = Vec::new();
        for grant in grants {
            let Some(after) = self.act(plan, Action::Call(&grant), states.last()?) else { continue };
            let hashed =
                self.executor.observation().preimages.iter().filter_map(|preimage| preimage.bytes.first_chunk::<32>());
            let keys = BTreeSet::from_iter(hashed.map(|key| U256::from_be_bytes(*key)));
            ranked.push((self.act(plan, Action::Call(&grant), &after).is_none(), grant, keys));
        }
        ranked.sort_by_key(|(is_final, ..)| *is_final);
        ranked.into_iter().find_map(|(_, grant, keys)| {
            let rekeyed = chosen.iter().flat_map(|(step, field)| keys.iter().map(|key| (*step, field.clone(), *key)));
            [None].into_iter().chain(rekeyed.map(Some)).find_map(|argument| {
                self.confirmed(case, grantee, |account| {
                    let mut grant = grant.clone();
                    grant.put_in_place(grantee, account, &plan.calls);
                    Edit { argument: argument.clone(), grant: Some(grant) }
                })
            })
        })
    }

    /// Passes the grantee in the deployer's place. Its address is known before it is deployed.
    fn by_argument(&mut self, case: &Case<'_>, grantee: Address) -> Option<Setup> {
        let owner: U256 = World::owner().into_word().into();
        let places = arguments(case.plan, |call, ty, word| {
            let is_funding = matches!(&case.plan.calls.function(call).inputs[..], [_, amount] if amount.ty == Type::Uint(256))
                && case.plan.calls.function(call).kind == FunctionKind::Function
                && case.plan.calls.instance(call.target).interface.is_token();
            case.denial.authorities.contains(&call.target) && ty.is_address() && word == owner && !is_funding
        });
        places.into_iter().find_map(|(step, field)| {
            self.confirmed(case, grantee, |account| Edit {
                argument: Some((step, field.clone(), account.into_word().into())),
                ..Edit::default()
            })
        })
    }

    /// The edited setup, if the edit lifts the denial only when it names the grantee.
    fn confirmed(&mut self, case: &Case<'_>, grantee: Address, edit: impl Fn(Address) -> Edit) -> Option<Setup> {
        let mut steps = self.lifting(case, edit(grantee))?;
        if self.lifting(case, edit(STRANGERS_CONTRACT)).is_some() || !self.has_budget() {
            return None;
        }
        // The denied function is the grantee's job now. Tokens that the deployer minted with it would be unbacked.
        let (calls, denied) = (&case.plan.calls, &case.denial.call);
        let is_taken_over = |step: &SetupStep| {
            matches!(step, SetupStep::Call(it) if it.sender == World::owner()
                && calls.instance(it.call.target).address == denied.target
                && calls.function(it.call).selector == denied.selector()
                && !it.names(grantee, calls))
        };
        if denied.caller == grantee && steps.iter().any(is_taken_over) {
            steps.retain(|step| !is_taken_over(step));
            (steps, _) = self.run_steps(case, &steps, case.states[0].clone())?;
        }
        Setup::new(steps)
    }

    /// The steps of the edited setup, if the denied call gets further after them.
    fn lifting(&mut self, case: &Case<'_>, Edit { argument, grant }: Edit) -> Option<Vec<SetupStep>> {
        let Plan { setup, calls, .. } = case.plan;
        let (mut edited, mut first) = (setup.clone(), setup.steps().len());
        if let Some((step, field, word)) = argument {
            let mut as_calls = setup.as_calls();
            let function = calls.function(as_calls[step].call);
            as_calls[step].set_word(function, &field, word);
            (edited, first) = (setup.with_words_of(&as_calls), step);
        }
        let (kept, changed) = edited.steps().split_at(first);
        let changed = Vec::from_iter(changed.iter().cloned().chain(grant.map(SetupStep::Call)));
        let (changed, state) = self.run_steps(case, &changed, case.states[first].clone())?;
        self.progress(&case.denial, &state).passes(case.denied).then(|| [kept, &changed].concat())
    }

    /// The steps that succeed, and the state after them. Only calls of an authority may fail, since the deployer may
    /// have lost a permission there.
    fn run_steps(
        &mut self,
        case: &Case<'_>,
        steps: &[SetupStep],
        mut state: Snapshot,
    ) -> Option<(Vec<SetupStep>, Snapshot)> {
        let mut kept = Vec::new();
        for step in steps {
            match (self.act(case.plan, Action::of(step), &state), step) {
                (Some(after), _) => {
                    state = after;
                    kept.push(step.clone());
                }
                (None, SetupStep::Call(it)) if case.denial.authorities.contains(&it.call.target) => {}
                (None, _) => return None,
            }
        }
        (self.has_budget() && state.has_code(case.plan.calls.main().address)).then_some((kept, state))
    }

    /// Repeats the denied call as a transaction of its caller.
    fn progress(&mut self, Denial { call, .. }: &Denial, state: &Snapshot) -> Progress {
        let state = state.with_balance(call.caller, state.balance(call.caller).max(call.value));
        let target = CallTarget::Account(call.target, call.input.clone());
        let call = Call {
            sender: call.caller,
            target,
            value: call.value,
            moment: state.moment(),
            gas_limit: None,
            scripted: None,
        };
        let outcome = self.executor.execute(&state, &call);
        self.gas += outcome.gas;
        let seen = self.executor.observation();
        let branches = BTreeSet::from_iter(seen.branches.iter().map(|branch| (branch.program, branch.pc))).len();
        Progress {
            succeeds: outcome.status == Status::Success,
            branches,
            accesses: seen.reads.len() + seen.writes.len(),
        }
    }

    /// The state after an action, if it succeeds within the budget.
    fn act(&mut self, plan: &Plan, action: Action<'_>, state: &Snapshot) -> Option<Snapshot> {
        if !self.has_budget() {
            return None;
        }
        let (outcome, after) = plan.world.act(&mut self.executor, &plan.calls, action, state);
        self.gas += outcome.gas;
        (outcome.status == Status::Success).then_some(after)
    }

    fn has_budget(&self) -> bool {
        self.executor.runs() < MAX_RUNS && self.gas < MAX_GAS
    }
}

/// The deployer's call of a function that takes the grantee. Amounts are zero, so it transfers no assets.
pub(super) fn grant(generator: &Generator, id: CallId, key: U256, grantee: Address) -> Option<Transaction> {
    let calls = &generator.calls;
    let (function, instance) = (calls.function(id), calls.instance(id.target));
    if function.kind != FunctionKind::Function {
        return None;
    }
    let mut call = Transaction::with_nothing(id, World::owner(), calls);
    let mut defaults = Defaults::new(generator, instance.address);
    defaults.replace_all(&mut call.arguments, &function.inputs);
    call.replace_words(calls, |field, _| match field.leaf(function)? {
        Type::FixedBytes(32) => Some(key),
        Type::Uint(65..) | Type::Int(_) => Some(U256::ZERO),
        Type::Address => Some(grantee.into_word().into()),
        _ => None,
    });
    call.names(grantee, calls).then_some(call)
}

/// The step and the field of each wanted argument of a setup.
fn arguments(plan: &Plan, is_wanted: impl Fn(CallId, &Type, U256) -> bool) -> Vec<(usize, Field)> {
    let mut found = Vec::new();
    for (step, call) in plan.setup.as_calls().iter().enumerate() {
        for (field, word) in call.words(&plan.calls) {
            if field.leaf(plan.calls.function(call.call)).is_some_and(|ty| is_wanted(call.call, ty, word)) {
                found.push((step, field));
            }
        }
    }
    found
}
