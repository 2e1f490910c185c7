//! [`Settled`] remembers what a project's search has had enough time for. It lasts across saves, so that the lenses of code that a
//! save has not touched stay as they are.

use bellwether_evm::code::Stage;
use bellwether_fuzzer::{ContractSurvey, FunctionSurvey, Survey};
use std::collections::{BTreeMap, BTreeSet};

/// The transactions after which an inconclusive verdict seldom changes. Heuristic.
const ENOUGH_TRANSACTIONS: u64 = 20_000;
/// The same for a contract whose edit has had its search. With fewer, most of that went to another contract. Heuristic.
const ENOUGH_AFTER_EDIT: u64 = 1_000;

/// A file and a contract's name.
type Name = (String, String);

/// How far the search was at a measurement.
pub(super) struct SearchProgress {
    pub(super) is_over: bool,
    /// Whether the last save still has its share of the search.
    pub(super) is_searching_edit: bool,
    /// The contracts whose own edit has had that share.
    pub(super) searched: BTreeSet<Name>,
}

impl SearchProgress {
    fn is_enough_for(&self, contract: &ContractSurvey) -> bool {
        let enough = if self.searched.contains(&name(contract)) { ENOUGH_AFTER_EDIT } else { ENOUGH_TRANSACTIONS };
        self.is_over || !self.is_searching_edit && contract.executions >= enough
    }
}

#[derive(Debug, Clone, Default)]
pub(crate) struct Settled {
    /// The hash of each contract's code when it last settled.
    contracts: BTreeMap<Name, u64>,
    /// The functions of settled contracts that no call has got through, each by its first line.
    unreached: BTreeSet<(Name, String)>,
}

impl Settled {
    pub(super) fn update(&mut self, survey: &Survey, progress: &SearchProgress) {
        for contract in &survey.contracts {
            if progress.is_enough_for(contract) {
                self.contracts.insert(name(contract), hash(contract));
            }
            let is_settled = self.has_contract(contract);
            for function in &contract.functions {
                if contract.has_passed(function) {
                    self.unreached.remove(&key(contract, function));
                } else if is_settled {
                    self.unreached.insert(key(contract, function));
                }
            }
        }
    }

    pub(crate) fn has_contract(&self, contract: &ContractSurvey) -> bool {
        self.contracts.get(&name(contract)) == Some(&hash(contract))
    }

    pub(crate) fn is_unreached(&self, contract: &ContractSurvey, function: &FunctionSurvey) -> bool {
        self.unreached.contains(&key(contract, function))
    }
}

fn name(contract: &ContractSurvey) -> Name {
    let (file, name) = contract.harness.build.qualified_name(contract.harness.contract);
    (file.to_owned(), name.to_owned())
}

fn hash(contract: &ContractSurvey) -> u64 {
    let programs = &contract.harness.programs;
    programs.get(programs.id(contract.harness.contract, Stage::Runtime)).hash()
}

fn key(contract: &ContractSurvey, function: &FunctionSurvey) -> (Name, String) {
    let (source, span) = function.definition;
    let head = span.text(&contract.harness.build.source(source).text).lines().next().unwrap_or_default();
    (name(contract), head.to_owned())
}
