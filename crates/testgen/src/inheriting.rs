//! A generated test joins or inherits the test contract whose `setUp()` makes the world. This module finds the expressions by which it refers
//! to that world: addresses change whenever `setUp()` deploys one more contract.

use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Call, CallTarget, DEFAULT_SENDER, Snapshot, Status, TEST_ADDRESS};
use bellwether_finding::{Finding, shows};
use bellwether_oracle::oracle::{self, OracleSet};
use bellwether_source::{
    compile::{Build, Contract, ContractId},
    project::Project,
};
use bellwether_syntax::{CallKind, Tree};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::{CallId, Sequence, SetupStep},
    world::foundry::has_tests,
};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    path::PathBuf,
};

/// The test contract that the test of a finding inherits, if any.
pub(super) fn parent(harness: &Harness) -> Option<&Contract> {
    let own = (harness.kind() == HarnessKind::Test).then(|| harness.compiled());
    harness.suite().or(own).map(|contract| &**contract)
}

/// The sequence to write. The test contract calls handlers itself if that fails in the same way: a handler cannot start a prank while
/// its caller is pranked.
pub(super) fn sequence(finding: &Finding) -> Sequence {
    let harness = &*finding.harness;
    let mut sequence = finding.sequence.clone();
    if harness.kind() != HarnessKind::Test {
        return sequence;
    }
    for transaction in &mut sequence.transactions {
        if harness.calls.property(transaction.call).is_none() {
            transaction.sender = TEST_ADDRESS;
        }
    }
    let mut oracles = OracleSet::of(&finding.harness, oracle::all());
    let is_shown = shows(harness, &mut harness.executor(), &mut oracles, &sequence, &finding.violation);
    if is_shown { sequence } else { finding.sequence.clone() }
}

/// The id of the [`parent`].
pub(super) fn parent_id(harness: &Harness) -> Option<ContractId> {
    let parent = parent(harness)?;
    harness.build.find_contract(&harness.build.source(parent.source).name, &parent.name)
}

/// The name and the type of each state variable of a contract.
pub(super) fn state_variables(contract: &Contract) -> impl Iterator<Item = (&str, &str)> {
    contract.storage.iter().flat_map(|layout| {
        layout
            .storage
            .iter()
            .filter_map(|it| Some((it.label.as_str(), layout.types.get(&it.storage_type)?.label.as_str())))
    })
}

/// Whether a derived contract can call this function internally.
pub(super) fn is_public(harness: &Harness, call: CallId) -> bool {
    let Some(definition) = harness.definition(call).map(|range| harness.build.semantics().at(range)) else {
        return false;
    };
    definition.is_public() && !definition.is_external()
}

/// Whether the parent or one of its bases in the project uses `msg.sender`, which an external call of a test would change.
pub(super) fn reads_sender(harness: &Harness) -> bool {
    let Some(parent) = parent(harness) else { return false };
    let bases = harness.build.semantics().view(parent).bases.into_iter();
    let own = bases.filter(|base| !harness.build.source(base.source()).foreign);
    own.flat_map(Tree::descendants).any(|node| node.is_global("msg", "sender"))
}

/// The names of the addresses in the parent's visible constants.
pub(super) fn constants(
    build: &Build,
    parent: &Contract,
    is_shadowed: impl Fn(&str) -> bool,
) -> BTreeMap<Address, String> {
    let mut names = BTreeMap::new();
    let view = build.semantics().view(parent);
    let members =
        view.members().filter(|member| !member.is_private() && !build.source(member.source()).is_dependency());
    for constant in members.chain(file_constants(build, parent)).filter(|it| !is_shadowed(it.name())) {
        if let Some(address) = literal_address(constant).filter(|address| !address.is_zero()) {
            names.entry(address).or_insert_with(|| constant.name().to_owned());
        }
    }
    names
}

/// Adds to these `names` the parent itself, and the addresses in its state variables.
pub(super) fn variables(
    build: &Build,
    parent: &Contract,
    state: &Snapshot,
    mut names: BTreeMap<Address, String>,
    is_shadowed: impl Fn(&str) -> bool,
) -> BTreeMap<Address, String> {
    names.extend([TEST_ADDRESS, state.test_address()].map(|it| (it, "address(this)".to_owned())));
    let view = build.semantics().view(parent);
    let Some(layout) = &parent.storage else { return names };
    let is_private = |name: &str| view.members().any(|member| member.name() == name && member.is_private());
    for variable in &layout.storage {
        let (Some(ty), Ok(slot)) = (layout.types.get(&variable.storage_type), variable.slot.parse::<U256>()) else {
            continue;
        };
        let name = &variable.label;
        let expression = match ty.label.as_str() {
            "address" | "address payable" => name.clone(),
            label if label.starts_with("contract ") && !label.ends_with(']') => format!("address({name})"),
            _ => continue,
        };
        let word: U256 = state.slot(state.test_address(), slot) >> (8 * variable.offset as usize);
        let address = Address::from_word(word.into());
        if !address.is_zero() && !is_shadowed(name) && !is_private(name) {
            names.entry(address).or_insert(expression);
        }
    }
    names
}

/// The constants outside of contracts that the project declares, and that a test contract can use.
pub(super) fn file_constants<'a>(build: &'a Build, contract: &Contract) -> Vec<Tree<'a>> {
    let semantics = build.semantics();
    let sources = build.imported_by(contract.source).into_iter().filter(|id| !build.source(*id).is_dependency());
    let constants = sources.flat_map(|id| semantics.tree(id).definitions()).filter(|it| it.as_variable().is_some());
    constants.filter(|constant| semantics.is_visible(contract.source, constant.name())).collect()
}

/// The value of a constant such as `address constant ALICE = address(0xA11CE)`.
fn literal_address(constant: Tree<'_>) -> Option<Address> {
    let variable = constant.as_variable().filter(|it| it.is_constant() && constant.ty() == "address")?;
    let mut value = variable.value();
    while let Some(conversion) = value.as_call().filter(|call| call.kind == CallKind::Conversion) {
        value = conversion.arguments.only()?;
    }
    Some(Address::from_word(value.as_literal()?.number()?.parse::<U256>().ok()?.into()))
}

/// Whether the test contract calls handlers itself in these steps.
pub(super) fn calls_handlers(harness: &Harness, steps: &[SetupStep]) -> bool {
    harness.kind() == HarnessKind::Test
        && steps.iter().any(|step| matches!(step, SetupStep::Call(call) if call.sender == TEST_ADDRESS))
}

/// A function without parameters that returns an address.
pub(super) struct Getter {
    pub(super) owner: Address,
    pub(super) signature: String,
}

/// The instances that getters lead to from the `known` addresses, each after the owner of its getter.
pub(super) fn getters(
    harness: &Harness,
    state: &Snapshot,
    known: impl Iterator<Item = Address>,
) -> Vec<(Address, Getter)> {
    let (mut executor, mut found) = (harness.executor(), Vec::new());
    let mut seen = BTreeSet::from_iter(known);
    let mut open = VecDeque::from_iter(seen.iter().copied());
    while let Some(owner) = open.pop_front() {
        let Some(id) = harness.calls.at(owner) else { continue };
        for function in &harness.calls.instance(id).interface.functions {
            let is_getter = !function.can_change_state()
                && function.inputs.is_empty()
                && function.outputs.first().is_some_and(|output| output.ty.is_address());
            let Some(selector) = function.selector.filter(|_| is_getter) else { continue };
            let target = CallTarget::Account(owner, selector.into());
            let call = Call {
                sender: DEFAULT_SENDER,
                target,
                value: U256::ZERO,
                moment: state.moment(),
                gas_limit: None,
                is_batched: false,
                scripted: None,
            };
            let outcome = executor.execute(state, &call);
            let Some(word) = outcome.output.first_chunk::<32>().filter(|_| outcome.status == Status::Success) else {
                continue;
            };
            let address = Address::from_word(word.into());
            if harness.calls.at(address).is_some() && seen.insert(address) {
                found.push((address, Getter { owner, signature: function.signature.clone() }));
                open.push_back(address);
            }
        }
    }
    found
}

/// The project's own test file that sets up a world, if a test can join the contract there. In a base of other test contracts, it
/// would run once for each.
pub fn host_of(harness: &Harness, project: &Project) -> Option<PathBuf> {
    if harness.is_scripted() {
        return None;
    }
    let build = &harness.build;
    let host = parent(harness)?;
    let is_heir = |other: &Contract| {
        other.name != host.name
            && !build.source(other.source).is_generated_test()
            && build.semantics().inherits(other, host.source, &host.name)
    };
    if !has_tests(host) && build.contracts.iter().any(|other| is_heir(other)) {
        return None;
    }
    let source = build.source(host.source);
    let is_own = source.is_test && source.path.starts_with(&project.root) && project.may_write_test(&source.path);
    let is_library = project.libraries.iter().any(|folder| source.path.starts_with(folder));
    (is_own && !is_library).then(|| source.path.clone())
}
