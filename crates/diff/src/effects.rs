//! Compares the observables of one call on both builds, and renders the differences as text and as test assertions.

use super::{builds::BuildPair, change::ChangeKind, storage::LayoutPair};
use alloy_primitives::{Address, U256, hex, keccak256};
use bellwether_evm::{
    code::named_layout,
    evm::{CHEATCODE_ADDRESS, Call, CallTarget, Executor, Outcome, Preimage, SlotWrite, Snapshot, Status},
};
use bellwether_finding::{Signatures, Slots, account_name};
use bellwether_oracle::experiment::{Asset, Balances, Ledger, magnitude};
use bellwether_source::compile::ContractId;
use bellwether_testgen::Assertion;
use bellwether_world::{
    harness::Harness,
    input::{brief::short, print::amount},
    world::is_actor,
};
use std::collections::{BTreeMap, BTreeSet};

/// Lines shown for each kind of observable.
const MAX_LINES: usize = 4;

/// One call on one build.
#[derive(Debug, Clone)]
pub(super) struct Effects {
    pub(super) before: Snapshot,
    pub(super) after: Snapshot,
    pub(super) outcome: Outcome,
    writes: Vec<SlotWrite>,
    pub(super) preimages: Vec<Preimage>,
}

impl Effects {
    pub(super) fn of(executor: &mut Executor, before: &Snapshot, call: &Call) -> Self {
        let outcome = executor.execute(before, call);
        let (after, observation) = (executor.commit(), executor.observation());
        let (writes, preimages) = (observation.writes.clone(), observation.preimages.clone());
        Self { before: before.clone(), after, outcome, writes, preimages }
    }

    pub(super) fn succeeded(&self) -> bool {
        self.outcome.status == Status::Success
    }
}

/// A state variable whose final value differs between the builds.
struct Stored {
    address: Address,
    name: String,
    values: [String; 2],
    /// The variable's slot; `None` if the storage layout changed.
    slot: Option<U256>,
}

/// One call on two builds, the baseline first.
pub(super) struct Comparison<'a> {
    pub(super) builds: &'a BuildPair,
    pub(super) harness: &'a Harness,
    pub(super) call: &'a Call,
    pub(super) sides: [&'a Effects; 2],
}

impl Comparison<'_> {
    /// The observables that differ, the most serious first.
    pub(super) fn kinds(&self) -> Vec<ChangeKind> {
        let [old, new] = self.sides;
        let has_other_output = old.outcome.output != new.outcome.output;
        let differs = match (old.succeeded(), new.succeeded()) {
            (false, true) => vec![(ChangeKind::NowSucceeds, true)],
            (true, false) => vec![(ChangeKind::NowReverts, true)],
            (false, false) => vec![(ChangeKind::RevertReason, has_other_output)],
            (true, true) => {
                let (stores, emits) = (!self.stored().is_empty(), old.outcome.logs != new.outcome.logs);
                // Reading token balances costs calls, so do it only if storage or ether differs. A missing `Transfer`
                // event alone moves nothing.
                let ledgers = (stores || !self.paid().is_empty()).then(|| self.ledgers());
                vec![
                    (ChangeKind::Assets, ledgers.is_some_and(|[old, new]| old != new)),
                    (ChangeKind::ReturnData, has_other_output && !self.returns_code()),
                    (ChangeKind::Storage, stores),
                    (ChangeKind::Events, emits),
                ]
            }
        };
        differs.into_iter().filter_map(|(kind, differs)| differs.then_some(kind)).collect()
    }

    fn ledgers(&self) -> [Ledger; 2] {
        self.sides.map(|it| Balances::default().ledger(self.harness, &it.before, &it.after, &it.outcome.logs))
    }

    /// The accounts that end with different amounts of ether.
    fn paid(&self) -> BTreeSet<Address> {
        let touched = self.sides.iter().flat_map(|side| side.before.touched(&side.after));
        touched.filter(|it| self.sides[0].after.balance(*it) != self.sides[1].after.balance(*it)).collect()
    }

    /// Whether the output is bytecode, or a hash of it.
    fn returns_code(&self) -> bool {
        let Effects { outcome, after, .. } = self.sides[1];
        let deployed = self.harness.calls.instances().iter().map(|instance| after.code_hash(instance.address));
        let creations = self.builds.baseline.contracts.values().map(|contract| keccak256(&contract.new.creation.code));
        outcome.created.is_some() || deployed.chain(creations).any(|hash| outcome.output[..] == hash[..])
    }

    /// The contract that declares an account's variables. For a proxy, this is the implementation that writes them.
    fn contract_at(&self, address: Address) -> Option<ContractId> {
        let Harness { build, programs, calls, .. } = self.harness;
        let writers = self.sides[1].writes.iter().filter(|write| write.address == address).filter_map(|write| write.at);
        let has_variables = |id: &ContractId| named_layout(build, *id).is_some_and(|layout| !layout.storage.is_empty());
        let writer = writers.map(|(program, _)| programs.get(program).contract).find(has_variables);
        writer.or_else(|| self.harness.contract_of(calls.at(address)?))
    }

    fn stored(&self) -> Vec<Stored> {
        let written = self.sides.iter().flat_map(|side| &side.writes).map(|write| (write.address, write.slot));
        let test = self.harness.test_address();
        let is_scaffolding = |address| is_actor(address) || [test, CHEATCODE_ADDRESS].contains(&address);
        let written = Vec::from_iter(written.filter(|(address, _)| !is_scaffolding(*address)).collect::<BTreeSet<_>>());
        let by_account = written.chunk_by(|one, next| one.0 == next.0);
        by_account.flat_map(|slots| self.stored_in(slots[0].0, slots.iter().map(|(_, slot)| *slot))).collect()
    }

    fn stored_in(&self, address: Address, slots: impl Iterator<Item = U256> + Clone) -> Vec<Stored> {
        let ([old, new], replaced) = (self.sides, &self.builds.baseline.contracts);
        let (contract, name) = (self.contract_at(address), &|address| account_name(self.harness, address));
        let Some(moved) = contract.and_then(|id| replaced.get(&id)).filter(|it| !it.layouts.is_same()) else {
            let is_known = contract.is_some() || replaced.values().all(|it| it.layouts.is_same());
            let slots =
                slots.filter(|slot| is_known && old.after.slot(address, *slot) != new.after.slot(address, *slot));
            let stored = slots.flat_map(|slot| {
                let preimages = &[&old.preimages[..], &new.preimages].concat();
                let [before, after] = self.sides.map(|side| side.after.slot(address, slot));
                let layout = contract.and_then(|id| named_layout(&self.harness.build, id));
                let slots = Slots::new(layout.as_deref(), preimages, name);
                let pairs = slots
                    .values(slot, before)
                    .into_iter()
                    .zip(slots.values(slot, after))
                    .filter(|(old, new)| old != new);
                let mut named =
                    Vec::from_iter(pairs.map(|((name, old), (_, new))| (name, [old, new].map(|it| exact(&it)))));
                if named.is_empty() {
                    named.push((
                        format!("slot {}", short(&format!("{slot:#x}"))),
                        [before, after].map(|word| word.to_string()),
                    ));
                }
                named.into_iter().map(move |(name, values)| Stored { address, name, values, slot: Some(slot) })
            });
            return stored.collect();
        };
        let sides = [(old, moved.storage[0].as_deref()), (new, moved.storage[1].as_deref())];
        let changed = sides.map(|(side, layout)| {
            changed(side, address, slots.clone(), &Slots::new(layout, &side.preimages, name), &moved.layouts)
        });
        let [Some(old), Some(new)] = changed else { return Vec::new() };
        let names: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
        let names = names.into_iter().filter(|name| old.get(*name).map(|it| it.0) != new.get(*name).map(|it| it.0));
        let values = |name| [&old, &new].map(|side| side.get(name).map_or("unchanged".to_owned(), exact));
        names.map(|name| Stored { address, name: name.clone(), values: values(name), slot: None }).collect()
    }

    /// Describes each build's behaviour, for one kind of observable.
    pub(super) fn describe(&self, kind: ChangeKind) -> [Vec<String>; 2] {
        let names = &|address| account_name(self.harness, address);
        let signatures = [&self.builds.baseline.build, &self.builds.build].map(|build| Signatures::of(build));
        let (CallTarget::Account(callee, data) | CallTarget::Create(callee, data)) = &self.call.target;
        let mut described = [0, 1].map(|side| {
            let (outcome, other) = (&self.sides[side].outcome, &self.sides[1 - side].outcome);
            let mut lines = match kind {
                ChangeKind::Assets => {
                    let ledgers = self.ledgers();
                    gains(self.harness, &ledgers[side], &ledgers[1 - side], self.call.sender)
                }
                ChangeKind::ReturnData => {
                    let result = signatures[1].result(data, &outcome.output, names);
                    vec![format!("returns {}", result.as_deref().unwrap_or("nothing"))]
                }
                ChangeKind::Storage => {
                    let line = |Stored { address, name, values, .. }| match address == *callee {
                        true => format!("{name} = {}", values[side]),
                        false => format!("{}.{name} = {}", account(self.harness, address), values[side]),
                    };
                    self.stored().into_iter().map(line).collect()
                }
                ChangeKind::Events => {
                    let same = outcome.logs.iter().zip(&other.logs).take_while(|(own, other)| own == other).count();
                    let logs = outcome.logs.iter().enumerate().skip(same).map(|(at, log)| {
                        let known = signatures[side].log(&log.data, names);
                        let text = if known.starts_with("log(") { signatures[1].log(&log.data, names) } else { known };
                        match other.logs.get(at).is_some_and(|it| it.data == log.data && it.address != log.address) {
                            true => format!("{text} in {}", account(self.harness, log.address)),
                            false => text,
                        }
                    });
                    let none = (outcome.logs.len() == same).then(|| "no such event".to_owned());
                    logs.chain(none).map(|log| format!("emits {log}")).collect()
                }
                _ if outcome.status == Status::Success => vec!["succeeds".to_owned()],
                _ => {
                    let description = outcome.told_in_words(|_| {
                        signatures.iter().find_map(|signature| signature.error(&outcome.output, names))
                    });
                    let reason = description.strip_prefix("revert").unwrap_or(&description).trim();
                    vec![format!("reverts with {}", if reason.is_empty() { "no reason" } else { reason })]
                }
            };
            lines.truncate(MAX_LINES);
            lines
        });
        // Long values are abbreviated, which can hide the difference.
        let [old, new] = self.sides.map(|Effects { outcome, .. }| match kind {
            ChangeKind::Events => outcome.logs.iter().flat_map(|log| log.data.data.to_vec()).collect(),
            _ => outcome.output[outcome.output.len() % 32..].to_vec(),
        });
        let words = old.chunks(32).zip(new.chunks(32)).find(|(old, new)| old != new);
        if let Some((old, new)) = words.filter(|_| described[0].first() == described[1].first()) {
            for (line, word) in described.iter_mut().filter_map(|lines| lines.first_mut()).zip([old, new]) {
                let is_hex = line.contains("0x");
                let word = if is_hex { hex::encode_prefixed(word) } else { U256::from_be_slice(word).to_string() };
                *line += &format!(" [exactly {word}]");
            }
        }
        described
    }

    /// For each build, the assertions that distinguish it from the other.
    pub(super) fn assertions(&self, kinds: &[ChangeKind]) -> [Vec<Assertion>; 2] {
        self.sides.map(|side| {
            let has_output = !side.succeeded() || kinds.contains(&ChangeKind::ReturnData);
            let mut all = vec![Assertion::Ends(side.succeeded(), has_output.then(|| side.outcome.output.clone()))];
            if kinds.contains(&ChangeKind::Assets) {
                all.extend(
                    self.paid().into_iter().map(|account| Assertion::Balance(account, side.after.balance(account))),
                );
            }
            if kinds.contains(&ChangeKind::Storage) {
                let slots = self.stored().into_iter().filter_map(|it| Some((it.address, it.slot?))).take(MAX_LINES);
                all.extend(
                    slots.map(|(address, slot)| Assertion::Stores(address, slot, side.after.slot(address, slot))),
                );
            }
            if all.len() == 1 && kinds.contains(&ChangeKind::Events) {
                all.push(Assertion::Emits(side.outcome.logs.clone()));
            }
            all.dedup();
            all
        })
    }
}

/// The new value of each compared variable that a call changed, raw and formatted. `None` if a changed slot has no
/// name, since the other build may name it.
fn changed(
    side: &Effects,
    address: Address,
    slots: impl Iterator<Item = U256>,
    names: &Slots<'_>,
    layouts: &LayoutPair,
) -> Option<BTreeMap<String, (U256, String)>> {
    let mut changed = BTreeMap::new();
    for slot in slots.filter(|slot| side.before.slot(address, *slot) != side.after.slot(address, *slot)) {
        let [before, after] = [&side.before, &side.after].map(|state| names.values(slot, state.slot(address, slot)));
        after.first()?;
        changed.extend(after.into_iter().filter(|it| !before.contains(it) && layouts.compares(&it.0)));
    }
    Some(changed)
}

/// Formats a value without rounding: two values may differ by one wei.
fn exact((word, text): &(U256, String)) -> String {
    if text.starts_with('≈') { word.to_string() } else { text.clone() }
}

fn account(harness: &Harness, address: Address) -> String {
    account_name(harness, address).unwrap_or_else(|| short(&address.to_string()))
}

/// The entries of a ledger that differ from another's, those of `sender` first: `alice +5 token`.
pub(super) fn gains(harness: &Harness, own: &Ledger, other: &Ledger, sender: Address) -> Vec<String> {
    let entries = own.entries().chain(other.entries()).map(|(asset, holder, _)| (holder != sender, holder, asset));
    let entries: BTreeSet<_> =
        entries.filter(|(_, it, asset)| own.change(*asset, *it) != other.change(*asset, *it)).collect();
    let lines = entries.into_iter().take(MAX_LINES).map(|(_, holder, asset)| {
        let change = own.change(asset, holder);
        let sign = if change.is_negative() { '-' } else { '+' };
        // Two rounded amounts could look the same.
        let units = Some(short(&magnitude(change).to_string())).filter(|it| !it.starts_with('≈'));
        let units = units.unwrap_or_else(|| magnitude(change).to_string());
        let what = match asset {
            Asset::Ether => amount(magnitude(change)),
            Asset::Erc20(token) | Asset::Erc721(token) => format!("{units} {}", account(harness, token)),
            Asset::Erc1155(token, id) => format!("{units} {} #{id}", account(harness, token)),
        };
        format!("{} {sign}{what}", account(harness, holder))
    });
    lines.collect()
}
