//! A [`CallTable`] lists the calls that are possible in one world: its instances, each with an address and an [`Interface`],
//! and their functions. It knows no state and runs nothing.

use alloy_primitives::Address;
use foundry_compilers::artifacts::StorageLayout;
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use super::env::BlockReads;
use super::interface::{Function, FunctionId, Interface};
use super::property::PropertyKind;
use super::proxy_rules::ProxyRules;
use super::test_rules::TestRules;
use super::value::Fitting;

pub use super::ids::{CallId, InstanceId};
use super::payloads::{Format, Payloads};

/// A deployed contract of a world.
#[derive(Clone, Debug)]
pub struct Instance {
    /// Its name in counterexamples, tests and JSON, unique in its world. The main instance has its contract's name.
    pub name: String,
    /// The name of its contract.
    pub contract: String,
    /// Its address. It is known before the deployment, so that two instances can refer to each other.
    pub address: Address,
    /// Its functions.
    pub interface: Arc<Interface>,
    /// The layout of its storage, where the compiler gives one.
    pub layout: Option<Arc<StorageLayout>>,
    /// How it is created.
    pub origin: Origin,
}

/// How an instance is created.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Origin {
    /// A contract of the build, or a built-in mock, was deployed.
    Deployed,
    /// A stub for a contract that the build does not have.
    StandIn,
    /// A proxy was deployed that delegates to this instance.
    Proxy(InstanceId),
    /// Another contract of the world creates it, any number of times. A transaction gives the address of the copy that
    /// it calls.
    Created,
    /// The `setUp()` of a test contract creates it, always at the same address.
    SetUp,
}

/// The maximum delay before a call.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Delays {
    /// Seconds.
    pub seconds: u64,
    /// Blocks.
    pub blocks: u64,
}

/// A test, invariant or other property function.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Property {
    /// The function.
    pub call: CallId,
    /// The kind of property.
    pub kind: PropertyKind,
}

/// The properties of a world and the configured limits on its calls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CallRules {
    /// The property functions.
    pub properties: Vec<Property>,
    /// The calls allowed between the setup and a property; `None` allows all that may change state.
    pub allowed: Option<BTreeSet<CallId>>,
    /// The sender of property calls.
    pub caller: Option<Address>,
    /// The senders of other calls; empty for all actors.
    pub senders: Vec<Address>,
    /// If set, calls send no ether and have at most these delays, as in Foundry's invariant tests.
    pub bare: Option<Delays>,
    /// The maximum seconds and blocks before a call, if configured.
    pub max_delay: (Option<u64>, Option<u64>),
    /// The maximum call value in wei, if configured.
    pub max_value: Option<u64>,
    /// The maximum number of calls in a sequence, if configured.
    pub max_calls: Option<usize>,
    /// Whether a call that reverts breaks every property.
    pub fail_on_revert: bool,
}

/// The calls of a world.
#[derive(Clone, Debug)]
pub struct CallTable {
    /// The block fields that the code reads. Others are not fuzzed.
    pub block_reads: BlockReads,
    instances: Vec<Instance>,
    calls: Vec<CallId>,
    state_changing: Vec<CallId>,
    fitting: Fitting,
    rules: CallRules,
    /// `None` in the world of a production contract, where nothing is restricted.
    test_rules: Option<Arc<TestRules>>,
    /// The instances that the planned setup does not deploy. Stored sequences may still deploy them.
    unused: BTreeSet<InstanceId>,
    /// Whether the main instance may check signatures.
    pub signs: bool,
    /// The arguments of the main instance's constructor that a configuration fixes, by their index.
    pub(crate) fixed_arguments: Vec<(usize, super::value::Value)>,
    /// The instances that a configuration adds, each with its constructor arguments if they are fixed.
    pub(crate) added: BTreeMap<InstanceId, Option<Vec<super::value::Value>>>,
    /// The address of the main instance in stored sequences that deploy it, if a factory creates it now.
    pub(crate) former_main: Option<Address>,
    /// The fixed steps of a world that was made for a proxy.
    pub(crate) proxy: Option<Arc<ProxyRules>>,
    pub(crate) payloads: Payloads,
}

impl CallTable {
    /// A table for these instances, the main one first. `fitting` lists the instances of each contract type, and
    /// `block_reads` the block fields that the code reads.
    ///
    /// # Panics
    ///
    /// If `instances` is empty.
    #[must_use]
    pub fn new(instances: Vec<Instance>, fitting: Fitting, block_reads: BlockReads) -> Self {
        assert!(!instances.is_empty(), "a world has a main instance");
        let all = |pick: fn(&Interface) -> Vec<FunctionId>| {
            let targets = (0..).map(InstanceId).zip(&instances);
            targets
                .flat_map(|(target, instance)| {
                    pick(&instance.interface).into_iter().map(move |function| CallId { target, function })
                })
                .collect()
        };
        let calls = all(|interface| interface.functions.iter().map(|function| function.id).collect());
        let state_changing = all(|interface| interface.state_changing().to_vec());
        Self {
            block_reads,
            instances,
            calls,
            state_changing,
            fitting,
            rules: CallRules::default(),
            test_rules: None,
            unused: BTreeSet::new(),
            signs: false,
            fixed_arguments: Vec::new(),
            added: BTreeMap::new(),
            former_main: None,
            proxy: None,
            payloads: Payloads::new(),
        }
    }

    /// Restricts the drawn calls to the fuzzed functions of used instances.
    pub(crate) fn restricted(
        mut self,
        unused: BTreeSet<InstanceId>,
        is_fuzzed: impl Fn(InstanceId, &Function) -> bool,
    ) -> Self {
        for calls in [&mut self.calls, &mut self.state_changing] {
            calls.retain(|CallId { target, function }| {
                let interface = &self.instances[usize::from(target.0)].interface;
                !unused.contains(target) && is_fuzzed(*target, interface.function(*function))
            });
        }
        Self { unused, ..self }
    }

    /// Adds an instance whose functions are not drawn.
    pub(crate) fn add_uncalled(&mut self, instance: Instance) -> InstanceId {
        self.instances.push(instance);
        InstanceId(self.instances.len() as u16 - 1)
    }

    /// Keeps the fuzzer from calling an instance, and from passing its address.
    pub(crate) fn hide(&mut self, id: InstanceId) {
        self.unused.insert(id);
        for calls in [&mut self.calls, &mut self.state_changing] {
            calls.retain(|call| call.target != id);
        }
    }

    pub fn proxy_rules(&self) -> Option<&ProxyRules> {
        self.proxy.as_deref()
    }

    /// The formats with which a function decodes the `bytes` in an argument.
    pub(super) fn formats(&self, call: CallId, argument: usize) -> &[Format] {
        self.payloads.get(&(call, argument)).map_or(&[], Vec::as_slice)
    }

    /// Whether an instance belongs to the planned world.
    pub(crate) fn is_used(&self, id: InstanceId) -> bool {
        !self.unused.contains(&id)
    }

    /// The instances that exist after the planned setup, the main one first.
    pub fn deployed(&self) -> impl Iterator<Item = (InstanceId, &Instance)> {
        (0..).map(InstanceId).zip(&self.instances).filter(|(id, _)| self.is_used(*id) && !self.is_created(*id))
    }

    /// Applies the rules. Only allowed calls and fuzz tests are drawn, and a property never precedes another call.
    #[must_use]
    pub fn with_rules(self, rules: CallRules) -> Self {
        let kind = |call: &CallId| {
            rules.properties.iter().find(|property| property.call == *call).map(|property| property.kind)
        };
        let is_allowed = |call: &CallId| rules.allowed.as_ref().is_none_or(|allowed| allowed.contains(call));
        let is_drawn = |call: &CallId| kind(call).map_or_else(|| is_allowed(call), PropertyKind::is_drawn);
        let calls = self.calls.iter().copied().filter(is_drawn).collect();
        let may_precede = |call: &CallId| kind(call).is_none() && is_allowed(call);
        let state_changing = self.state_changing.iter().copied().filter(may_precede).collect();
        Self { calls, state_changing, rules, ..self }
    }

    /// Attaches the rules of a test harness, which are then enforced.
    pub(crate) fn with_test_rules(self, rules: TestRules) -> Self {
        Self { test_rules: Some(Arc::new(rules)), ..self }
    }

    pub fn test_rules(&self) -> Option<&TestRules> {
        self.test_rules.as_deref()
    }

    /// Whether the functions are test code, and not production code.
    pub fn has_handlers(&self) -> bool {
        self.test_rules().is_some_and(|rules| rules.has_handlers)
    }

    /// The properties and the configured limits.
    #[must_use]
    pub const fn rules(&self) -> &CallRules {
        &self.rules
    }

    /// The kind of property that a call is, if any.
    #[must_use]
    pub fn property(&self, call: CallId) -> Option<PropertyKind> {
        self.rules.properties.iter().find(|property| property.call == call).map(|property| property.kind)
    }

    /// Whether a call may change state for later calls. A property never does.
    #[must_use]
    pub fn can_change_state(&self, call: CallId) -> bool {
        self.function(call).can_change_state() && self.property(call).is_none()
    }

    /// Sets the block fields that the code reads.
    #[must_use]
    pub fn with_block_reads(self, block_reads: BlockReads) -> Self {
        Self { block_reads, ..self }
    }

    /// The instances that fit each contract type, by their addresses.
    #[must_use]
    pub const fn fitting(&self) -> &Fitting {
        &self.fitting
    }

    /// Whether an instance that is not a stand-in fits a contract type.
    pub fn has_real_instance_of(&self, ty: &str) -> bool {
        let mut fitting = self.fitting.get(ty).into_iter().flatten().filter_map(|address| self.at(*address));
        fitting.any(|id| self.instance(id).origin != Origin::StandIn)
    }

    /// All instances, the main one first.
    #[must_use]
    pub fn instances(&self) -> &[Instance] {
        &self.instances
    }

    /// The instance of the contract under test.
    #[must_use]
    pub fn main(&self) -> &Instance {
        &self.instances[0]
    }

    /// The instance with this id.
    ///
    /// # Panics
    ///
    /// If the id belongs to another table.
    #[must_use]
    pub fn instance(&self, id: InstanceId) -> &Instance {
        &self.instances[usize::from(id.0)]
    }

    /// Whether an instance has no address before a run creates it.
    #[must_use]
    pub fn is_created(&self, id: InstanceId) -> bool {
        id != InstanceId::MAIN && self.instance(id).origin == Origin::Created
    }

    /// The instance at this address.
    #[must_use]
    pub fn at(&self, address: Address) -> Option<InstanceId> {
        let there = self.deployed().find(|(_, instance)| instance.address == address).map(|(id, _)| id);
        there.or_else(|| self.unused.iter().copied().find(|id| self.instance(*id).address == address))
    }

    /// Whether the instance at an address is a stand-in.
    pub fn is_stand_in(&self, address: Address) -> bool {
        self.at(address).is_some_and(|id| self.instance(id).origin == Origin::StandIn)
    }

    /// The calls to the main instance. `calls` must be one of this table's sorted lists.
    #[must_use]
    pub fn of_main<'a>(&self, calls: &'a [CallId]) -> &'a [CallId] {
        &calls[..calls.partition_point(|call| call.target == InstanceId::MAIN)]
    }

    /// The instance of this name.
    #[must_use]
    pub fn named(&self, name: &str) -> Option<InstanceId> {
        (0..).map(InstanceId).zip(&self.instances).find(|(_, instance)| instance.name == name).map(|(id, _)| id)
    }

    /// The function of a call.
    ///
    /// # Panics
    ///
    /// If the call belongs to another table.
    #[must_use]
    pub fn function(&self, call: CallId) -> &Function {
        self.instance(call.target).interface.function(call.function)
    }

    /// Every call, by instance and function.
    #[must_use]
    pub fn calls(&self) -> &[CallId] {
        &self.calls
    }

    /// The calls that may change state, and so may precede the last call of a sequence.
    #[must_use]
    pub fn state_changing(&self) -> &[CallId] {
        &self.state_changing
    }

    /// Whether both tables allow exactly the same calls, so that their sequences are interchangeable.
    #[must_use]
    pub fn takes_the_same(&self, other: &Self) -> bool {
        let same = |a: &Instance, b: &Instance| {
            a.address == b.address && a.origin == b.origin && a.interface.takes_the_same(&b.interface)
        };
        self.block_reads == other.block_reads
            && self.rules == other.rules
            && self.test_rules == other.test_rules
            && self.unused == other.unused
            && self.proxy == other.proxy
            && self.fitting == other.fitting
            && self.instances.len() == other.instances.len()
            && self.instances.iter().zip(&other.instances).all(|(a, b)| same(a, b))
    }

    /// Gives the main instance another address.
    pub(crate) fn move_main_to(&mut self, address: Address) {
        let old = std::mem::replace(&mut self.instances[0].address, address);
        for fitting in self.fitting.values_mut().flatten().filter(|fitting| **fitting == old) {
            *fitting = address;
        }
    }

    /// The instances, to update what does not affect their calls.
    pub(crate) fn instances_mut(&mut self) -> &mut [Instance] {
        &mut self.instances
    }
}

// Constructors for unit tests, those of other crates included.
impl CallTable {
    /// The table of a single-contract world, built from the interface alone.
    pub fn of(contract: &str, interface: Interface) -> Self {
        let main = Instance {
            name: contract.to_owned(),
            contract: contract.to_owned(),
            address: Address::ZERO,
            interface: Arc::new(interface),
            layout: None,
            origin: Origin::Deployed,
        };
        Self::new(vec![main], Fitting::new(), BlockReads::default())
    }

    /// A world of one contract with these members.
    pub fn sample(items: &[&str]) -> Self {
        Self::of("Sample", Interface::sample(items))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn instance(name: &str, address: u8, items: &[&str]) -> Instance {
        let interface = Arc::new(Interface::sample(items));
        let (name, contract) = (name.to_owned(), name.to_owned());
        Instance {
            name,
            contract,
            address: Address::repeat_byte(address),
            interface,
            layout: None,
            origin: Origin::Deployed,
        }
    }

    #[test]
    fn lists_calls_of_all_instances_main_first() {
        let table = CallTable::new(
            vec![
                instance("Bank", 1, &["function pay()", "function total() view"]),
                instance("token", 2, &["function mint(address to)"]),
            ],
            Fitting::new(),
            BlockReads::default(),
        );
        let signatures = |calls: &[CallId]| -> Vec<String> {
            let named = |call: &CallId| {
                let name = &table.instance(call.target).name;
                format!("{name}.{}", table.function(*call).signature)
            };
            calls.iter().map(named).collect()
        };
        assert_eq!(signatures(table.calls()), ["Bank.pay()", "Bank.total()", "token.mint(address)"]);
        assert_eq!(signatures(table.state_changing()), ["Bank.pay()", "token.mint(address)"]);
        assert_eq!(table.at(Address::repeat_byte(2)), Some(InstanceId(1)));
        assert_eq!(
            [table.named("Bank"), table.named("token"), table.named("bank")],
            [Some(InstanceId::MAIN), Some(InstanceId(1)), None]
        );
    }

    #[test]
    fn a_moved_instance_makes_tables_incompatible() {
        let table = |address| {
            CallTable::new(vec![instance("Bank", address, &["function pay()"])], Fitting::new(), BlockReads::default())
        };
        assert!(table(1).takes_the_same(&table(1)));
        assert!(!table(1).takes_the_same(&table(2)));
    }
}
