//! An [`UnsetVariable`] is zero in a proxy, although the source gives it a value. It is only a candidate: an oracle has to show a call
//! that it changes.

use super::{
    allowed::is_allowed,
    assignments::{Assignments, Write, Writer, declares, is_base_initializer, is_constructor},
    old_version::OldVersion,
    proxy_plan::ProxyPlan,
};
use crate::{
    input::{CallId, Function, FunctionId, SetupStep, Transaction, addresses_mut},
    world::{
        action::Action,
        environment::World,
        initializer::{is_first_initializer, is_initializer},
    },
};
use alloy_primitives::{Address, U256, U512};
use bellwether_evm::{
    code::{Layout, PathStep, Programs, StorageField, StorageType, StoredValue, upgrade_layouts},
    evm::{Executor, Preimage, START, SlotAccess, Snapshot},
};
use bellwether_source::compile::{Build, ContractId, SourceRange};
use bellwether_syntax::Tree;
use std::collections::{BTreeMap, BTreeSet};

/// The most slots of a struct or an array that are searched for a mapping's value. Heuristic.
const MAX_MEMBERS: u64 = 64;

/// A variable that nothing has set.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct UnsetVariable {
    pub name: String,
    pub declaration: SourceRange,
    /// What it should hold.
    pub words: Vec<UnsetWord>,
    /// Whether the words are made up, because the code that sets them never ran.
    pub is_made_up: bool,
    pub cause: UnsetCause,
    /// Whether ordinary calls write it too, so that zero may only mean "never".
    pub is_maintained: bool,
    /// A function with which the project may set it after the upgrade.
    pub setter: Option<String>,
}

impl UnsetVariable {
    /// Whether it is still zero in a proxy.
    pub fn is_zero_in(&self, state: &Snapshot, proxy: Address) -> bool {
        self.words.iter().all(|word| (state.slot(proxy, word.slot) & word.mask).is_zero())
    }

    /// A state in which it is set, unless a call has set it already.
    pub fn set_in(&self, state: &Snapshot, proxy: Address) -> Snapshot {
        let words = self.words.iter().filter(|_| self.is_zero_in(state, proxy));
        words.fold(state.clone(), |state, word| {
            state.with_slot(proxy, word.slot, state.slot(proxy, word.slot) | word.value)
        })
    }

    /// Whether it should hold the time or the block of the deployment.
    pub fn is_moment(&self) -> bool {
        let is_start = |word: &UnsetWord| {
            [START.timestamp, START.number].map(U256::from).contains(&(word.value >> word.mask.trailing_zeros()))
        };
        self.words.iter().all(is_start)
    }

    /// Whether a call has read it.
    pub fn is_among(&self, reads: &[SlotAccess], proxy: Address) -> bool {
        self.words.iter().any(|word| reads.contains(&SlotAccess { address: proxy, slot: word.slot }))
    }
}

/// Some bits of a slot.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UnsetWord {
    pub slot: U256,
    pub mask: U256,
    /// The value, in the position of the mask.
    pub value: U256,
}

/// The code that should have set a variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum UnsetCause {
    InitialValue,
    Constructor,
    /// This initializer, which an upgraded proxy refuses.
    Initializer(String),
    /// This initializer of a base, which nothing calls.
    UncalledInitializer(String),
}

/// A variable with a value that it has somewhere else than in the proxy.
struct Candidate {
    name: String,
    declaration: SourceRange,
    ty: StorageType,
    words: Vec<UnsetWord>,
    origin: ValueOrigin,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum ValueOrigin {
    /// The implementation's own storage.
    Implementation,
    /// The storage of a new proxy.
    NewProxy,
    MadeUp,
}

/// What an upgraded proxy has seen.
pub(crate) struct Upgraded<'a> {
    pub(crate) from: &'a OldVersion,
    /// The plan of a new proxy.
    pub(crate) new: &'a ProxyPlan,
    /// The new version's initializers that the upgraded proxy refuses.
    pub(crate) refused: &'a BTreeSet<FunctionId>,
}

/// Whether a new proxy of a contract may have an unset variable. It runs nothing.
pub(crate) fn may_have_unset_variables(build: &Build, contract: ContractId) -> bool {
    let view = build.semantics().view(build.contract(contract));
    view.members().any(|member| is_base_initializer(member) || is_constructor(member) || has_initial_value(member))
}

/// The unset variables after the setup of a finished plan. After an upgrade, only variables that the old version lacks count.
pub(crate) fn unset_variables(
    plan: &ProxyPlan,
    (build, programs, contract): (&Build, &Programs, ContractId),
    executor: &mut Executor,
    upgraded: Option<Upgraded<'_>>,
) -> Vec<UnsetVariable> {
    let layouts = match &upgraded {
        Some(Upgraded { from, .. }) => {
            upgrade_layouts([(&*from.build, &*from.programs, from.contract), (build, programs, contract)])
        }
        None => programs.layout(build, contract).map(|layout| [Layout::default(), Layout::clone(&layout)]),
    };
    let (Some([old_layout, layout]), Some(setup)) = (layouts, plan.setup()) else { return Vec::new() };
    let (state, preimages) = run(plan, executor, setup.steps());
    let proxy = plan.calls.main().address;
    let storage = ProxyStorage { layout: &layout, old_layout: &old_layout, state: &state, proxy };
    let assignments = Assignments::of(build, contract);

    let implementation = (&state, plan.address(plan.implementation));
    let mut candidates = storage.missing(&plan.world.genesis, implementation, &preimages, ValueOrigin::Implementation);
    if let Some(Upgraded { new, .. }) = &upgraded {
        let (fresh, preimages) = run(new, executor, &new.steps);
        candidates.extend(storage.missing(&new.world.genesis, (&fresh, proxy), &preimages, ValueOrigin::NewProxy));
    }
    candidates.extend(storage.empty_variables(&assignments));
    let mut seen = BTreeSet::new();
    candidates.retain(|candidate| seen.insert(candidate.name.clone()));

    let analysis = Analysis { plan, build, contract, assignments, upgraded };
    let mut unset = Vec::from_iter(candidates.into_iter().filter_map(|candidate| analysis.unset(candidate)));
    for variable in &mut unset {
        if needs_itself_to_be_set(plan, executor, &state, variable) {
            variable.setter = None;
        }
    }
    unset
}

/// Whether a variable's setter works only once the variable is set, as that of a role does which only its holder can pass on.
fn needs_itself_to_be_set(
    plan: &ProxyPlan,
    executor: &mut Executor,
    state: &Snapshot,
    variable: &UnsetVariable,
) -> bool {
    let functions = &plan.calls.main().interface.functions;
    let Some(setter) = functions.iter().find(|function| Some(&function.name) == variable.setter.as_ref()) else {
        return false;
    };
    let mut call = Transaction::with_nothing(CallId::main(setter.id), World::owner(), &plan.calls);
    for address in call.arguments.iter_mut().flat_map(addresses_mut) {
        *address = World::owner();
    }
    let mut senders = [World::owner()].into_iter().chain(plan.calls.deployed().map(|(_, it)| it.address));
    let set = variable.set_in(state, plan.calls.main().address);
    senders.any(|sender| {
        let call = Transaction { sender, ..call.clone() };
        plan.after(executor, state, &call).is_none() && plan.after(executor, &set, &call).is_some()
    })
}

/// The state after some steps, and all that they hashed.
fn run(plan: &ProxyPlan, executor: &mut Executor, steps: &[SetupStep]) -> (Snapshot, Vec<Preimage>) {
    let (mut state, mut preimages) = (plan.world.genesis.clone(), Vec::new());
    executor.keep_preimages(true);
    for step in steps {
        state = plan.world.act(executor, &plan.calls, Action::of(step), &state).1;
        preimages.extend_from_slice(&executor.observation().preimages);
    }
    executor.keep_preimages(false);
    (state, preimages)
}

/// The storage of the proxy after its setup.
struct ProxyStorage<'a> {
    layout: &'a Layout,
    old_layout: &'a Layout,
    state: &'a Snapshot,
    proxy: Address,
}

impl ProxyStorage<'_> {
    /// The new variables that are set in an account, and zero in the proxy.
    fn missing(
        &self,
        genesis: &Snapshot,
        (state, account): (&Snapshot, Address),
        preimages: &[Preimage],
        origin: ValueOrigin,
    ) -> Vec<Candidate> {
        let mut found: BTreeMap<String, Candidate> = BTreeMap::new();
        for (_, slot, _, word) in genesis.changes(state).into_iter().filter(|(address, ..)| *address == account) {
            let root = root_of(slot, preimages);
            for value in self.new_values(root) {
                let mask = if root == slot { value.mask() } else { U256::MAX };
                let word = UnsetWord { slot, mask, value: word & mask };
                let Some(candidate) = self.candidate(&value, word, origin) else { continue };
                found.entry(candidate.name.clone()).and_modify(|known| known.words.push(word)).or_insert(candidate);
            }
        }
        found.into_values().collect()
    }

    /// The new variables that some code sets, and that are zero in the proxy.
    fn empty_variables(&self, assignments: &Assignments<'_>) -> Vec<Candidate> {
        let is_written = |declaration| assignments.all().iter().any(|write| declares(write.variable, declaration));
        let mut found = Vec::new();
        for field in variables(self.layout).filter(|field| field.declaration.is_some_and(is_written)) {
            let slot = (field.begin / U512::from(32)).to::<U256>();
            for value in self.new_values(slot).into_iter().filter(|value| value.variable == field) {
                let Some(made_up) = made_up(value.ty) else { continue };
                let word = UnsetWord { slot, mask: value.mask(), value: made_up << (8 * value.byte) };
                found.extend(self.candidate(&value, word, ValueOrigin::MadeUp));
            }
        }
        found
    }

    /// The values in a slot whose bytes the old version does not use.
    fn new_values(&self, slot: U256) -> Vec<StoredValue<'_>> {
        let old = self.old_layout.values_in(variables(self.old_layout), slot);
        let mut values = self.layout.values_in(variables(self.layout), slot);
        values.retain(|value| old.iter().all(|old| (old.mask() & value.mask()).is_zero()));
        values
    }

    fn candidate(&self, value: &StoredValue<'_>, word: UnsetWord, origin: ValueOrigin) -> Option<Candidate> {
        if word.value.is_zero() || !(self.state.slot(self.proxy, word.slot) & word.mask).is_zero() {
            return None;
        }
        let name = value.name(|step| if let PathStep::Index(index) = step { index.to_string() } else { "…".into() });
        Some(Candidate {
            name,
            declaration: value.variable.declaration?,
            ty: value.ty.clone(),
            words: vec![word],
            origin,
        })
    }
}

fn variables(layout: &Layout) -> impl Iterator<Item = &StorageField> {
    layout.fields.iter().chain(layout.namespaces.values().flatten()).filter(|field| !field.is_gap())
}

/// The slot of the mapping that a slot is derived from, or else the slot itself.
pub(super) fn root_of(mut slot: U256, preimages: &[Preimage]) -> U256 {
    let hashes = preimages.iter().filter(|preimage| preimage.bytes.len() > 32);
    while let Some(preimage) = hashes.clone().find(|it| slot.wrapping_sub(it.hash.into()) < U256::from(MAX_MEMBERS)) {
        slot = U256::from_be_slice(&preimage.bytes[preimage.bytes.len() - 32..]);
    }
    slot
}

/// A value of a type that is not zero, as it is stored.
fn made_up(ty: &StorageType) -> Option<U256> {
    let owner = U256::from_be_slice(World::owner().as_slice());
    match ty {
        StorageType::Value(name, _) if name.starts_with("address") => Some(owner),
        StorageType::Contract => Some(owner),
        StorageType::Value(..) | StorageType::Alias(_) | StorageType::Enum(_) => Some(U256::ONE),
        // The string "a".
        StorageType::Bytes(_) => Some(U256::from(b'a') << 248_usize | U256::from(2)),
        _ => None,
    }
}

fn has_initial_value(member: Tree<'_>) -> bool {
    member.as_variable().is_some_and(|variable| variable.has_slot() && variable.value().exists())
}

/// Decides by the source why a candidate is zero.
struct Analysis<'a> {
    plan: &'a ProxyPlan,
    build: &'a Build,
    contract: ContractId,
    assignments: Assignments<'a>,
    upgraded: Option<Upgraded<'a>>,
}

/// The writes of one variable, by who makes them.
#[derive(Default)]
struct Writes<'a> {
    /// Initializers that ran or still can.
    possible: Vec<Write<'a>>,
    /// Initializers that the upgraded proxy refuses.
    refused: Vec<Write<'a>>,
    uncalled: Vec<Write<'a>>,
    /// All other functions.
    others: Vec<Write<'a>>,
}

impl<'a> Analysis<'a> {
    /// `None` if the variable may be zero.
    fn unset(&self, candidate: Candidate) -> Option<UnsetVariable> {
        let Candidate { name, declaration, ty, words, origin } = candidate;
        let writes = self.writes_of(declaration);
        let is_flag = matches!(&ty, StorageType::Value(name, _) if name == "bool");
        if !writes.possible.is_empty() || !is_flag && self.is_lock(&writes) {
            return None;
        }
        let name_of = |write: &Write<'_>| write.writer.function().name().to_owned();
        let cause = match (origin, &writes.refused[..], &writes.uncalled[..]) {
            (ValueOrigin::Implementation, ..) => self.constructor_cause(declaration, is_flag, &writes)?,
            (_, [refused, ..], _) => UnsetCause::Initializer(name_of(refused)),
            (_, _, [uncalled, ..]) if self.expects_base_initializers() => {
                // OpenZeppelin's `__X_init` calls `__X_init_unchained`, and an heir should call the former.
                let shortest = writes.uncalled.iter().map(name_of).min_by_key(String::len);
                UnsetCause::UncalledInitializer(shortest.unwrap_or_else(|| name_of(uncalled)))
            }
            _ => return None,
        };
        let mut setter = None;
        if let (UnsetCause::Initializer(_), [first, ..]) = (&cause, &writes.others[..]) {
            if self.assignments.handles_zero(first.variable) {
                return None;
            }
            setter = writes.others.iter().find(|write| self.may_set(write, &writes.refused)).map(name_of);
        }
        let is_maintained = matches!(cause, UnsetCause::Initializer(_))
            && setter.is_none()
            && writes.others.iter().any(|write| !write.stores_argument());
        Some(UnsetVariable {
            name,
            declaration,
            words,
            is_made_up: origin == ValueOrigin::MadeUp,
            cause,
            is_maintained,
            setter,
        })
    }

    fn writes_of(&self, declaration: SourceRange) -> Writes<'a> {
        let mut writes = Writes::default();
        for write in self.assignments.of_variable(declaration) {
            let initializers = Vec::from_iter(self.initializers(write.writer.function().name()));
            let is_refused = |it: &&Function| self.upgraded.as_ref().is_some_and(|up| up.refused.contains(&it.id));
            let list = match write.writer {
                Writer::Entry(_) if initializers.is_empty() => &mut writes.others,
                // An initializer that runs may leave the variable at zero on purpose.
                Writer::Entry(_) if !initializers.iter().all(is_refused) => &mut writes.possible,
                _ if write.clears() => continue,
                Writer::UncalledInitializer(_) => &mut writes.uncalled,
                Writer::Entry(_) => &mut writes.refused,
            };
            list.push(write);
        }
        writes
    }

    /// The contract's initializers of this name.
    fn initializers(&self, name: &str) -> impl Iterator<Item = &Function> {
        let named = self.plan.calls.main().interface.functions.iter().filter(move |function| function.name == name);
        named.filter(|function| is_initializer(self.build, Some(self.contract), function))
    }

    /// Whether a variable only switches between two constants around calls, as that of a reentrancy guard does.
    fn is_lock(&self, writes: &Writes<'a>) -> bool {
        let semantics = &self.assignments.view.semantics;
        let is_constant = |value: &Tree<'a>| {
            let mut definitions = semantics.definitions(*value).into_iter().filter_map(Tree::as_variable);
            value.as_literal().is_some() || definitions.any(|variable| variable.is_constant())
        };
        let mut values = BTreeMap::<&str, BTreeSet<&str>>::new();
        for write in &writes.others {
            let Some(value) = write.value().filter(is_constant) else { return false };
            values.entry(write.writer.function().name()).or_default().insert(semantics.text(value));
        }
        !values.is_empty() && values.values().all(|of_function| of_function.len() == 2)
    }

    /// `None` if the project allows the assignment, or it only locks the implementation.
    fn constructor_cause(&self, declaration: SourceRange, is_flag: bool, writes: &Writes<'a>) -> Option<UnsetCause> {
        let mut members = self.assignments.view.members();
        let allows = |declaration, kind| is_allowed(self.build, self.contract, declaration, kind);
        if members.any(|member| has_initial_value(member) && declares(member, declaration)) {
            return (!allows(Some(declaration), "state-variable-assignment")).then_some(UnsetCause::InitialValue);
        }
        let mut constructors = self.assignments.view.members().filter(|member| is_constructor(*member));
        let is_excused = constructors.any(|constructor| allows(constructor.range(), "constructor"));
        let can_be_set = !writes.others.is_empty() || !writes.refused.is_empty();
        // That annotation stands on nearly every constructor that disables the initializers, so it excuses no value that
        // a proxy can never get.
        let is_intended = if is_flag { is_excused || can_be_set } else { is_excused && can_be_set };
        (!is_intended).then_some(UnsetCause::Constructor)
    }

    /// Whether the contract had to initialize its bases by now. A version without an initializer leaves that to an earlier one.
    fn expects_base_initializers(&self) -> bool {
        let allows = |kind| is_allowed(self.build, self.contract, None, kind);
        if allows("missing-initializer-call") || allows("missing-initializer") {
            return false;
        }
        let mut called = self.plan.proxy_calls().map(|call| self.plan.calls.function(call.call));
        self.upgraded.is_some() || called.any(|function| is_first_initializer(self.build, self.contract, function))
    }

    /// Whether a write lets the project set what the `refused` writes would have: it is a setter of a value that the initializer
    /// takes as an argument too, or a function that the old version lacks.
    fn may_set(&self, write: &Write<'a>, refused: &[Write<'a>]) -> bool {
        let name = write.writer.function().name();
        let is_new = self
            .upgraded
            .as_ref()
            .is_some_and(|Upgraded { from, .. }| from.build.contract(from.contract).abi.function(name).is_none());
        match write.stores_argument() {
            true => refused.iter().any(Write::stores_argument),
            false => is_new && write.overwrites(),
        }
    }
}
