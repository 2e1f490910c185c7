//! An [`Adapted`] sequence was made for an earlier world, and records how far it still makes the same calls. A stored
//! sequence describes that world only by the contracts and signatures in its calls.

mod addresses;

use super::{
    adapt::Adaptation,
    calls::{CallTable, Instance, InstanceId, Origin},
    env::BlockReads,
    error::InputError,
    identity::{Identity, successors},
    interface::Interface,
    sequence::Sequence,
    value::Fitting,
};
use alloy_primitives::Address;
use serde_json::Value as Json;
use std::{collections::BTreeSet, iter, sync::Arc};

/// The maximum length and nesting of a stored signature. Heuristic: beyond any that a compiler emits.
const MAX_SIGNATURE: usize = 4096;
const MAX_NESTING: usize = 64;
/// The maximum number of instances in a stored sequence. Heuristic: beyond any world.
const MAX_INSTANCES: usize = 4096;
/// The path from a call to its reentrant call.
const CALLBACK: &str = "/reaction/call";

/// A sequence of an earlier world, converted to the current one.
#[derive(Debug, Clone)]
pub struct Adapted {
    /// The sequence, without calls of removed functions and instances.
    pub sequence: Sequence,
    /// Whether it was read from JSON, and each call found its contract and signature.
    pub is_whole: bool,
    /// Whether it had transactions, and none is left.
    pub is_emptied: bool,
    /// Whether the function of its last call was deleted.
    pub is_last_deleted: bool,
    /// Whether its address arguments followed their instances. JSON may lack the addresses, or name two instances of a contract only by their order.
    pub knows_addresses: bool,
    /// A contract whose calls go to another contract now, or whose transactions were dropped with it.
    pub replaced: Option<String>,
    /// A contract of its setup that the world no longer has.
    pub removed: Option<String>,
}

impl Adapted {
    /// Converts a sequence from one call table to another.
    pub fn between(from: &CallTable, to: &CallTable, sequence: &Sequence) -> Self {
        Self::by(&Adaptation::between(from, to), from, to, sequence)
    }

    /// Reads the JSON array of a sequence. `main` is the name that the fuzzed contract had.
    ///
    /// # Errors
    ///
    /// Names the call and the field that are malformed.
    pub fn read(json: &Json, main: &str, now: &CallTable) -> Result<Self, String> {
        let stored = StoredWorld::of(json, main, now)?;
        let found = successors(&stored.instances, now);
        let parse = |names: Vec<&str>, table: &CallTable| {
            let sequence = Sequence::from_json(&stored.renamed(json, &names), table);
            sequence.map_err(|error: InputError| error.within("sequence").to_string())
        };
        if let Some(names) = stored.names_if_unchanged(&found, now) {
            return Ok(Self {
                sequence: parse(names, now)?,
                is_whole: true,
                is_emptied: false,
                is_last_deleted: false,
                knows_addresses: false,
                replaced: None,
                removed: None,
            });
        }
        let was = stored.table(&found, now).ok_or("a `function` that is not a signature")?;
        let sequence = parse(stored.instances.iter().map(|instance| instance.name).collect(), &was)?;
        Ok(Self { knows_addresses: false, ..Self::by(&Adaptation::with(&was, now, found), &was, now, &sequence) })
    }

    fn by(adaptation: &Adaptation, from: &CallTable, to: &CallTable, before: &Sequence) -> Self {
        let contract = |id: InstanceId| from.instance(id).contract.clone();
        let is_removed = |id: &InstanceId| adaptation.successor(*id).is_none();
        let is_other = |id: &InstanceId| {
            let names = |is| [&from.instance(*id).contract, &to.instance(is).contract];
            let mains = [&from.main().contract, &to.main().contract];
            adaptation.successor(*id).map(names).is_some_and(|[was, is]| was != is && [was, is] != mains)
        };
        let in_setup = Vec::from_iter(before.setup.as_calls().iter().map(|call| call.call.target));
        let calls = before
            .transactions
            .iter()
            .flat_map(|transaction| iter::once(transaction).chain(transaction.callback_calls()));
        let called = calls.map(|call| call.call.target).find(|id| is_removed(id) || is_other(id));
        let sequence = adaptation.sequence(before);
        Self {
            is_whole: false,
            is_emptied: sequence.transactions.is_empty() && !before.transactions.is_empty(),
            is_last_deleted: before.transactions.last().is_some_and(|last| {
                let mut targets = iter::once(last).chain(last.callback_calls()).map(|it| it.call.target);
                adaptation.transaction(last).is_none() && !targets.any(|id| is_removed(&id) || is_other(&id))
            }),
            knows_addresses: true,
            replaced: called.or_else(|| in_setup.iter().copied().find(is_other)).map(contract),
            removed: in_setup.iter().copied().find(is_removed).map(contract),
            sequence,
        }
    }
}

/// The instances that a stored sequence calls, the main one first.
struct StoredWorld<'a> {
    instances: Vec<Identity<'a>>,
    /// The constructor of each instance, if the sequence deploys it.
    constructors: Vec<Option<&'a str>>,
    /// The instance of each call and reentrant call, in order.
    targets: Vec<usize>,
}

impl<'a> StoredWorld<'a> {
    fn of(json: &'a Json, main: &'a str, now: &'a CallTable) -> Result<Self, &'static str> {
        let steps = json.as_array().ok_or("no array `sequence`")?;
        let own = now.main();
        let first = Identity { name: &own.name, contract: main, is_created: false, functions: BTreeSet::new() };
        let mut world = Self { instances: vec![first], constructors: vec![None], targets: Vec::new() };
        for call in steps.iter().flat_map(|step| iter::successors(Some(step), |call| call.pointer(CALLBACK))) {
            let unnamed =
                if world.targets.is_empty() { "no `function` in `sequence[0]`" } else { "a call without `function`" };
            let signature = call["function"].as_str().ok_or(unnamed)?;
            let (name, is_created) = (call["contract"].as_str().unwrap_or(&own.name), call.get("address").is_some());
            let (contract, namesake) = (call["target_contract"].as_str(), now.named(name));
            let is_renamed_main = match contract {
                None => name == main || now.instances().len() == 1,
                // A test names the main instance after its variable.
                Some(contract) => contract == main && own.origin == Origin::SetUp && !is_created,
            };
            let name = if is_renamed_main && namesake.is_none() { &own.name } else { name };
            let at = world.instances.iter().position(|instance| instance.name == name).unwrap_or(world.instances.len());
            if at == MAX_INSTANCES {
                return Err("too many contracts in `sequence`");
            } else if at == world.instances.len() {
                let contract = contract.or(namesake.map(|id| now.instance(id).contract.as_str())).unwrap_or(name);
                world.instances.push(Identity { name, contract, is_created, functions: BTreeSet::new() });
                world.constructors.push(None);
            }
            if signature.starts_with("constructor(") {
                world.constructors[at] = Some(signature);
            } else {
                world.instances[at].functions.insert(signature);
            }
            world.targets.push(at);
        }
        if steps.is_empty() { Err("an empty `sequence`") } else { Ok(world) }
    }

    /// The current name of each instance, if all have kept their contracts and signatures.
    fn names_if_unchanged(&self, found: &[Option<InstanceId>], now: &'a CallTable) -> Option<Vec<&'a str>> {
        let name = |at: usize| {
            let (was, is) = (&self.instances[at], now.instance(found[at]?));
            let deploys = self.constructors[at].is_none_or(|it| it == is.interface.constructor.signature);
            ((at == 0 || was.contract == is.contract) && deploys && was.fits(is)).then_some(is.name.as_str())
        };
        (0..found.len()).map(name).collect()
    }

    /// The JSON with these names for the instances.
    fn renamed(&self, json: &Json, names: &[&str]) -> Json {
        let (mut json, mut targets) = (json.clone(), self.targets.iter());
        for step in json.as_array_mut().into_iter().flatten() {
            let mut next = Some(step);
            while let Some(call) = next {
                call["contract"] = targets.next().map(|at| names[*at]).into();
                next = call.pointer_mut(CALLBACK);
            }
        }
        json
    }

    /// A call table with exactly the stored functions. Each instance takes the address of its successor.
    fn table(&self, found: &[Option<InstanceId>], now: &CallTable) -> Option<CallTable> {
        let is_sane =
            |signature: &&str| signature.len() <= MAX_SIGNATURE && signature.matches('(').count() <= MAX_NESTING;
        let instance = |at: usize| {
            let (was, constructor) = (&self.instances[at], self.constructors[at].unwrap_or("constructor()"));
            let all_are = was.functions.iter().chain([&constructor]).all(is_sane);
            let interface = all_are.then(|| Interface::of_signatures(constructor, &was.functions)).flatten()?;
            let known = found[at].map(|id| now.instance(id));
            Some(Instance {
                name: was.name.to_owned(),
                contract: was.contract.to_owned(),
                address: known.map_or(Address::ZERO, |it| it.address),
                interface: Arc::new(interface),
                layout: None,
                origin: known.map_or(Origin::Deployed, |it| it.origin),
            })
        };
        let instances = (0..found.len()).map(instance).collect::<Option<_>>()?;
        Some(CallTable::new(instances, Fitting::new(), BlockReads::default()))
    }
}
