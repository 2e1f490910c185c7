//! A [`Scope`] resolves the constants in a slot expression, as the contract that holds the expression sees them.

use crate::code::layout::Lineage;
use alloy_primitives::{U256, uint};
use bellwether_source::compile::{
    Build, DeclaredContract, Semantics, SlotConstant, SlotExpression, SlotValue, SourceId, SourceRange,
};
use std::{
    cell::RefCell,
    collections::{BTreeSet, HashMap},
    rc::Rc,
};

/// The longest chain of constant references followed. Heuristic.
const MAX_DEPTH: usize = 16;

/// Standard proxy slots, which any contract may use: ERC-1967 implementation, admin, beacon and rollback; ERC-1822
/// code; ZeppelinOS implementation and admin.
const STANDARD: [U256; 7] = uint!([
    0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc_U256,
    0xb53127684a568b3173ae13b9f8a6016e243e63b6e8ee1178d6a717850b5d6103_U256,
    0xa3f0ad74e5423aebfd80d3ef4346578335a9a72aeaee59ff6cb3582b35133d50_U256,
    0x4910fdfa16fed3260ed0e7147f7cc6da11a60208b5b9406d12a635614ffd9143_U256,
    0xc5f16f0fcc639fa48a6947836d9850f504798523bf8c9a3a87d5876cf622bcf7_U256,
    0x7050c9e0f4ca769c69bd3a8ef740bc37934f8e2c036e5a723fd8ee048ed3f8c3_U256,
    0x10d6a54a4754c8869d6886b5f5d7fbfa5b4522237ea5c60d11bc4e7a1ff9390b_U256,
]);

/// An evaluated slot expression, and the constants that it depends on.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StatedSlot {
    /// The slot.
    pub slot: U256,
    /// The constant in the expression, if there is exactly one.
    pub constant: Option<SourceRange>,
    /// Whether the expression is only the name of a constant.
    pub(super) is_constant_alone: bool,
    /// All constants that it depends on, transitively.
    roots: BTreeSet<SourceRange>,
}

impl StatedSlot {
    /// Whether it is a standard proxy slot, under any name.
    pub fn is_standard(&self) -> bool {
        STANDARD.contains(&self.slot)
    }

    /// Whether either slot is derived from the other slot's constant, in which case an overlap is intended.
    pub fn is_related_to(&self, other: &Self) -> bool {
        let is_made_of =
            |one: &Self, other: &Self| other.constant.is_some_and(|constant| one.roots.contains(&constant));
        is_made_of(self, other) || is_made_of(other, self)
    }
}

/// A cache of inheritance chains, for name resolution.
pub(super) struct Names<'a> {
    build: &'a Build,
    pub(super) semantics: Semantics<'a>,
    lineages: RefCell<HashMap<(SourceId, &'a str), Rc<Lineage<'a>>>>,
}

impl<'a> Names<'a> {
    pub(super) fn of(build: &'a Build) -> Self {
        Self { build, semantics: build.semantics(), lineages: RefCell::default() }
    }

    /// A contract and its bases; empty at file level.
    pub(super) fn lineage(&self, source: SourceId, contract: &'a str) -> Rc<Lineage<'a>> {
        let mut lineages = self.lineages.borrow_mut();
        let made = || Rc::new(Lineage::of(self.build, source, contract));
        lineages.entry((source, contract)).or_insert_with(made).clone()
    }
}

/// The scope of an expression.
#[derive(Clone)]
pub(super) struct Scope<'n, 'a> {
    names: &'n Names<'a>,
    source: SourceId,
    /// The contract; empty outside of contracts.
    contract: &'a str,
    /// That contract and its bases.
    lexical: Rc<Lineage<'a>>,
    /// The deployed contract and its bases, for resolving overrides.
    deployed: Rc<Lineage<'a>>,
}

impl<'n, 'a> Scope<'n, 'a> {
    pub(super) fn of(names: &'n Names<'a>, source: SourceId, contract: &'a str, deployed: &Rc<Lineage<'a>>) -> Self {
        Self { names, source, contract, lexical: names.lineage(source, contract), deployed: deployed.clone() }
    }

    fn at(&self, source: SourceId, contract: &'a str) -> Self {
        Self::of(self.names, source, contract, &self.deployed)
    }

    /// Evaluates a slot expression; `None` if it is not constant.
    pub(super) fn slot(&self, expression: &SlotExpression) -> Option<StatedSlot> {
        let mut roots = BTreeSet::new();
        let slot = self.value(expression, &mut roots, 0)?.word()?;
        let is_constant_alone = matches!(expression, SlotExpression::Named(_));
        Some(StatedSlot { slot, constant: self.constant_of(expression, 0), is_constant_alone, roots })
    }

    /// The constants that the contract, its bases and its sources declare, with their values.
    pub(super) fn constants(&self) -> Vec<(SourceRange, U256)> {
        let inside = self.lexical.contracts.iter().map(|(source, contract)| (*source, contract.name.as_str()));
        let outside = self.lexical.sources.iter().map(|source| (*source, ""));
        let declared = inside.chain(outside).flat_map(|(source, contract)| {
            let of_contract = move |constant: &&SlotConstant| constant.contract == contract;
            self.constants_of(source).iter().filter(of_contract).map(move |constant| (source, constant))
        });
        let valued = declared.filter_map(|(source, constant)| {
            let value = self.at(source, &constant.contract).value(&constant.value, &mut BTreeSet::new(), 0)?;
            Some(((source, constant.span), value.word()?))
        });
        valued.collect()
    }

    fn value(&self, expression: &SlotExpression, roots: &mut BTreeSet<SourceRange>, depth: usize) -> Option<SlotValue> {
        if depth > MAX_DEPTH {
            return None;
        }
        expression.value(&mut |name| {
            let (source, constant) = self.find(name)?;
            roots.insert((source, constant.span));
            self.at(source, &constant.contract).value(&constant.value, roots, depth + 1)
        })
    }

    /// The only constant in an expression, with aliases resolved.
    fn constant_of(&self, expression: &SlotExpression, depth: usize) -> Option<SourceRange> {
        let names: BTreeSet<&str> = expression.names().into_iter().collect();
        let only = names.iter().next().filter(|_| names.len() == 1 && depth <= MAX_DEPTH)?;
        let (source, constant) = self.find(only)?;
        let stands_for_another = matches!(constant.value, SlotExpression::Named(_));
        let other = stands_for_another
            .then(|| self.at(source, &constant.contract).constant_of(&constant.value, depth + 1))
            .flatten();
        Some(other.unwrap_or((source, constant.span)))
    }

    /// Resolves a constant by name.
    fn find(&self, name: &str) -> Option<(SourceId, &'a SlotConstant)> {
        // A function of a deployed contract may be overridden.
        let is_own = |(source, contract): &DeclaredContract<'_>| {
            (*source, contract.name.as_str()) == (self.source, self.contract)
        };
        if name.ends_with("()")
            && self.deployed.contracts.iter().any(is_own)
            && let Some(overriding) = self.in_lineage(&self.deployed, name)
        {
            return Some(overriding);
        }
        let semantics = &self.names.semantics;
        let file = semantics.tree(self.source);
        let contract =
            file.definitions().find(|definition| !self.contract.is_empty() && definition.name() == self.contract);
        semantics.lookup(contract.unwrap_or(file), name.trim_end_matches("()")).into_iter().find_map(|definition| {
            let (source, span) = definition.range()?;
            Some((source, self.constants_of(source).iter().find(|constant| constant.span == span)?))
        })
    }

    /// The constant of this name in the most derived contract that has one.
    fn in_lineage(&self, lineage: &Lineage<'a>, name: &str) -> Option<(SourceId, &'a SlotConstant)> {
        let mut contracts = lineage.contracts.iter().rev();
        contracts.find_map(|(source, contract)| Some((*source, self.constant_in(*source, &contract.name, name)?)))
    }

    fn constant_in(&self, source: SourceId, contract: &str, name: &str) -> Option<&'a SlotConstant> {
        self.constants_of(source).iter().find(|constant| constant.contract == contract && constant.name == name)
    }

    fn constants_of(&self, source: SourceId) -> &'a [SlotConstant] {
        &self.names.build.source(source).semantics.placements.constants
    }
}
