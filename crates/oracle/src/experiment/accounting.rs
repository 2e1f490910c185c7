//! An [`AccountingLayout`] measures how a call changes a contract's variables, the sums of its mappings and its assets. A [`Rule`]
//! relates two of these quantities. It needs no instrumentation, only the call's hash preimages.

use super::{
    ledger::{Amount, Asset, Ledger},
    state_names::StateNames,
};
use alloy_primitives::{Address, U256, U512};
use bellwether_evm::{
    code::{StorageField, StorageType},
    evm::{Preimage, Snapshot},
};
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::harness::Harness;
use std::{collections::BTreeMap, fmt};

/// The maximum number of slots attributed to a struct in a mapping. Later slots count as unknown. Heuristic.
const MAX_MEMBERS: u64 = 32;
const BALANCE: &str = ".balanceOf(address(this))";

/// A number that an annotation can name, with its text.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Quantity {
    Variable(String),
    Sum(String),
    /// Ether or a token, with the name that the world gives it.
    Held(String),
}

/// The change of each quantity over some calls. Summed from the deployment, the changes are the current values.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Movement(BTreeMap<Quantity, Amount>);

impl Movement {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Adds the changes of a later call.
    pub fn merge(&mut self, later: &Self) {
        for (quantity, amount) in &later.0 {
            self.add(quantity.clone(), *amount);
        }
    }

    /// The rules whose sides changed by the same amount. Changes of one unit are skipped, since they are often
    /// counters.
    pub fn rules(&self) -> impl Iterator<Item = Rule> {
        let pairs = self.0.iter().flat_map(|left| self.0.iter().map(move |right| (left, right)));
        pairs.filter_map(|((left, one), (right, other))| {
            let is_rule = matches!(
                (left, right),
                (Quantity::Sum(_), Quantity::Variable(_))
                    | (Quantity::Held(_), Quantity::Sum(_) | Quantity::Variable(_))
            );
            (is_rule && one == other && one.unsigned_abs() > U512::ONE).then(|| Rule(left.clone(), right.clone()))
        })
    }

    /// The movement with each amount replaced by its rank. Movements of equal shape suggest and preserve the same
    /// rules.
    pub fn shape(&self) -> Self {
        let mut all = Vec::from_iter(self.0.values().copied().chain([-Amount::ONE, Amount::ZERO, Amount::ONE]));
        all.sort();
        all.dedup();
        let rank = |amount: &Amount| Amount::from_raw(U512::from(all.partition_point(|other| other < amount)));
        Self(self.0.iter().map(|(quantity, amount)| (quantity.clone(), rank(amount) - rank(&Amount::ZERO))).collect())
    }

    fn add(&mut self, quantity: Quantity, amount: Amount) {
        let sum = self.0.remove(&quantity).unwrap_or_default() + amount;
        if !sum.is_zero() {
            self.0.insert(quantity, sum);
        }
    }
}

/// A sum equals a variable, or an asset covers a sum or a variable.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Rule(Quantity, Quantity);

impl Rule {
    /// Whether it equates a sum with a variable.
    pub fn is_total(&self) -> bool {
        matches!(self.0, Quantity::Sum(_))
    }

    /// The rule as an annotation states it. `balances` has the contract's expression for each token, by its name in the
    /// world. `None` if there is none for the rule's token.
    pub fn condition(&self, balances: &BTreeMap<String, String>) -> Option<String> {
        let token = if let Quantity::Held(text) = &self.0 { text.strip_suffix(BALANCE) } else { None };
        let Some(token) = token else { return Some(self.to_string()) };
        Some(Self(Quantity::Held(balances.get(token)?.clone()), self.1.clone()).to_string())
    }

    /// Whether the rule holds for these values, or is preserved by these changes.
    pub fn holds(&self, movement: &Movement) -> bool {
        let [left, right] = [&self.0, &self.1].map(|quantity| movement.0.get(quantity).copied().unwrap_or_default());
        left == right || left > right && matches!(self.0, Quantity::Held(_))
    }
}

impl fmt::Display for Rule {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [left, right] = [&self.0, &self.1].map(|quantity| match quantity {
            Quantity::Variable(text) | Quantity::Sum(text) | Quantity::Held(text) => text,
        });
        write!(f, "{left} {} {right}", if matches!(self.0, Quantity::Held(_)) { ">=" } else { "==" })
    }
}

/// An unsigned number in storage, or under each key of a mapping.
#[derive(Debug)]
struct Cell {
    quantity: Quantity,
    /// The slot of the state variable.
    root: U256,
    /// The number of enclosing mappings.
    depth: usize,
    /// The byte offset within the variable or mapping entry.
    offset: usize,
    /// The size in bytes.
    length: usize,
}

impl Cell {
    fn is_at(&self, slot: U256, preimages: &[Preimage]) -> bool {
        let parent = |slot: U256| {
            let found = preimages.iter().find(|preimage| U256::from_be_bytes(preimage.hash.0) == slot)?;
            Some(U256::from_be_bytes(*found.bytes.last_chunk::<32>()?))
        };
        let entry = slot.wrapping_sub(U256::from(self.offset / 32));
        (0..self.depth).try_fold(entry, |slot, _| parent(slot)) == Some(self.root)
    }

    fn value(&self, word: U256) -> Amount {
        let mask = U256::MAX >> (256 - self.length * 8);
        let shifted = word >> (self.offset % 32 * 8);
        Amount::from_raw(U512::from(shifted & mask))
    }
}

/// The quantities of one contract at one address.
#[derive(Debug)]
pub struct AccountingLayout {
    account: Address,
    cells: Vec<Cell>,
    /// The first slots of the variables, which are hashes in a namespace.
    roots: Vec<U256>,
}

impl AccountingLayout {
    /// Collects a contract's quantities; `None` if it stores no unsigned integer, or the compiler gives no layout.
    pub fn of(build: &Build, contract: ContractId, account: Address) -> Option<Self> {
        let names = StateNames::of(build, contract);
        let cells = Vec::from_iter(names.layout.fields.iter().flat_map(|field| cells(&names, field)));
        let roots = names.layout.fields.iter().map(|field| (field.begin >> 5_usize).saturating_to()).collect();
        (!cells.is_empty()).then_some(Self { account, cells, roots })
    }

    /// The mapping entries that a call changed: the text of each one's sum, and its old and new value.
    pub fn entries(&self, states: [&Snapshot; 2], preimages: &[Preimage]) -> Vec<(&str, [U512; 2])> {
        let sums = self.changed(states, preimages).into_iter().filter_map(|(quantity, values)| match quantity {
            Quantity::Sum(text) => Some((text.as_str(), values.map(Amount::into_raw))),
            _ => None,
        });
        sums.collect()
    }

    /// Whether a call that keeps a rule shows its variable to add up several entries. An entry that is only a copy of the
    /// variable, as a checkpoint of an index is, is never less than it after a write.
    pub fn adds_up(&self, Rule(sum, total): &Rule, states: [&Snapshot; 2], preimages: &[Preimage]) -> bool {
        let changed = self.changed(states, preimages);
        let new_value =
            |wanted: &Quantity| changed.iter().find(|(quantity, _)| *quantity == wanted).map(|(_, [_, new])| *new);
        new_value(sum).zip(new_value(total)).is_some_and(|(entry, total)| entry < total)
    }

    /// The old and new value of each cell that differs between two states.
    fn changed(&self, [before, after]: [&Snapshot; 2], preimages: &[Preimage]) -> Vec<(&Quantity, [Amount; 2])> {
        let own = before.changes(after).into_iter().filter(|(account, ..)| *account == self.account);
        let cells = own.flat_map(|(_, slot, old, new)| {
            let cells = self.cells.iter().filter(move |cell| cell.is_at(slot, preimages));
            cells.map(move |cell| (&cell.quantity, [old, new].map(|word| cell.value(word))))
        });
        cells.filter(|(_, [old, new])| old != new).collect()
    }

    /// Whether the contract has the variables of a rule.
    pub fn has(&self, Rule(left, right): &Rule) -> bool {
        let has = |quantity: &Quantity| {
            matches!(quantity, Quantity::Held(_)) || self.cells.iter().any(|cell| cell.quantity == *quantity)
        };
        has(left) && has(right)
    }

    /// The changes of one call, and whether they are complete: the optimizer hides the mapping of a constant key.
    pub fn movement(
        &self,
        harness: &Harness,
        [before, after]: [&Snapshot; 2],
        preimages: &[Preimage],
        ledger: &Ledger,
    ) -> (Movement, bool) {
        let mut own_changes = before.changes(after).into_iter().filter(|(account, ..)| *account == self.account);
        let is_complete = own_changes.all(|(_, slot, ..)| self.is_attributable(slot, preimages));
        let mut movement = Movement::default();
        for (quantity, [old, new]) in self.changed([before, after], preimages) {
            movement.add(quantity.clone(), new - old);
        }
        for (asset, _, amount) in ledger.entries().filter(|(_, holder, _)| *holder == self.account) {
            let text = match asset {
                Asset::Ether => Some("address(this).balance".to_owned()),
                Asset::Erc20(token) if token != self.account => {
                    harness.name_of(token).map(|name| format!("{name}{BALANCE}"))
                }
                _ => None,
            };
            if let Some(text) = text {
                movement.add(Quantity::Held(text), amount);
            }
        }
        (movement, is_complete)
    }

    /// Whether a slot is that of a plain variable, or lies just behind a known hash or the start of a namespace.
    fn is_attributable(&self, slot: U256, preimages: &[Preimage]) -> bool {
        let mut starts = preimages.iter().map(|preimage| preimage.hash.into()).chain(self.roots.iter().copied());
        slot.bit_len() <= 64 || starts.any(|start| slot.wrapping_sub(start) < U256::from(MAX_MEMBERS))
    }
}

/// The unsigned numbers in a state variable: itself, the values of a mapping, or the members of a struct.
fn cells(names: &StateNames, field: &StorageField) -> Vec<Cell> {
    let (mut item, mut depth) = (&field.ty, 0);
    while let StorageType::Mapping(_, inner) = item {
        (item, depth) = (inner, depth + 1);
    }
    let cell = |name: String, ty: &StorageType, start: usize| {
        let StorageType::Value(ty, length) = ty else { return None };
        let quantity = if depth == 0 { Quantity::Variable(name) } else { Quantity::Sum(names.sum(&name)) };
        let root = (field.begin >> 5_usize).saturating_to();
        ty.starts_with("uint").then_some(Cell { quantity, root, depth, offset: start, length: *length as usize })
    };
    let StorageType::Struct(name) = item else {
        return Vec::from_iter(cell(field.name.clone(), item, usize::from(field.begin.byte(0) % 32)));
    };
    let members = names.layout.structs.get(name).into_iter().flatten();
    members
        .filter_map(|member| cell(format!("{}.{}", field.name, member.name), &member.ty, member.begin.saturating_to()))
        .collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn movement([variable, sum, held]: [i64; 3]) -> Movement {
        let mut movement = Movement::default();
        let quantities = [Quantity::Variable, Quantity::Sum, Quantity::Held].map(|make| make(String::new()));
        for (quantity, amount) in quantities.into_iter().zip([variable, sum, held]) {
            movement.add(quantity, Amount::unchecked_from(amount));
        }
        movement
    }

    proptest! {
        #[test]
        fn a_movement_and_its_shape_agree_on_every_rule(amounts in [-9..9_i64, -9..9_i64, -9..9_i64]) {
            let (real, shape) = (movement(amounts), movement(amounts).shape());
            prop_assert!(real.rules().eq(shape.rules()));
            for rule in movement([2; 3]).rules() {
                prop_assert_eq!(rule.holds(&real), rule.holds(&shape));
            }
        }
    }
}
