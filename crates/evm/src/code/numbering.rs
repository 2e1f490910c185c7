//! A [`Numbering`] keeps contract numbers, and thus program ids, stable across builds, so that data keyed by id stays
//! valid when other contracts are added or removed. Unchanged contracts keep their decoded programs, with their analyses.

use super::{
    program::{Program, Stage},
    programs::Programs,
};
use alloy_primitives::{B256, keccak256};
use bellwether_source::compile::{Build, Contract, ContractId, Source, SourceId};
use std::{
    collections::{BTreeMap, BTreeSet, VecDeque},
    sync::Arc,
};

/// The source and the name of a contract.
type QualifiedName = (String, String);

/// The numbers given so far.
#[derive(Debug, Default)]
pub struct Numbering {
    given: BTreeMap<QualifiedName, Given>,
    /// The contracts of the last build, by id.
    last: Vec<Decoded>,
    sources: Vec<Arc<Source>>,
}

#[derive(Debug)]
struct Decoded {
    contract: Arc<Contract>,
    /// The hash of the creation code.
    code: B256,
    /// By stage.
    programs: [Arc<Program>; 2],
}

#[derive(Debug, Clone, Copy)]
struct Given {
    number: u32,
    /// The hash of the contract's creation code.
    code: B256,
}

impl Numbering {
    /// Numbers the programs of the next build. Contracts in files that currently fail to compile keep their numbers. A
    /// new contract with exactly the code of a removed contract counts as renamed or moved, and inherits its number.
    pub fn programs(&mut self, build: &Build) -> Programs {
        let unchanged = self.unchanged_sources(build);
        self.sources.clone_from(&build.sources);
        let last = std::mem::take(&mut self.last);
        let known = |id: ContractId| last.get(id.0 as usize).filter(|it| Arc::ptr_eq(&it.contract, build.contract(id)));
        let contracts: Vec<(QualifiedName, B256)> = build
            .contract_ids()
            .map(|id| {
                let (file, name) = build.qualified_name(id);
                let code = known(id).map_or_else(|| keccak256(&build.contract(id).creation.code), |it| it.code);
                ((file.to_owned(), name.to_owned()), code)
            })
            .collect();
        let here: BTreeSet<&QualifiedName> = contracts.iter().map(|(key, _)| key).collect();
        let before = std::mem::take(&mut self.given);
        let (waiting, left): (BTreeMap<_, _>, BTreeMap<_, _>) =
            before.into_iter().partition(|(key, _)| here.contains(key) || build.failed.contains(&key.0));
        let mut gone: BTreeMap<B256, VecDeque<Given>> = BTreeMap::new();
        // Empty code is shared by all interfaces, so it cannot identify a rename.
        for given in left.into_values().filter(|given| given.code != keccak256([])) {
            gone.entry(given.code).or_default().push_back(given);
        }
        self.given = waiting;
        for (key, code) in &contracts {
            if let Some(given) = self.given.get_mut(key) {
                given.code = *code;
            } else if let Some(given) = gone.get_mut(code).and_then(VecDeque::pop_front) {
                self.given.insert(key.clone(), given);
            }
        }
        let taken: BTreeSet<u32> = self.given.values().map(|given| given.number).collect();
        let mut free = (0..).filter(|number| !taken.contains(number));
        let numbers = contracts.iter().cloned().map(|(key, code)| {
            let fresh = |free: &mut dyn Iterator<Item = u32>| free.next().unwrap_or(u32::MAX);
            self.given.entry(key).or_insert_with(|| Given { number: fresh(&mut free), code }).number
        });
        let decoded = |id, stage: Stage| {
            let program = &known(id)?.programs[stage as usize];
            program.sources().is_subset(&unchanged).then(|| program.clone())
        };
        let programs = Programs::numbered(build, numbers.collect(), &decoded);
        self.last.extend(build.contract_ids().zip(contracts).map(|(id, (_, code))| Decoded {
            contract: build.contract(id).clone(),
            code,
            programs: [Stage::Creation, Stage::Runtime].map(|stage| programs.get(programs.id(id, stage)).clone()),
        }));
        programs
    }

    fn unchanged_sources(&self, build: &Build) -> BTreeSet<SourceId> {
        let pairs = (0..).map(SourceId).zip(self.sources.iter().zip(&build.sources));
        pairs.filter(|(_, (old, new))| old.foreign == new.foreign && old.text == new.text).map(|(id, _)| id).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_source::compile::{Bytecode, ContractKind, Jump, LineIndex, SourceElement, Span};

    /// A build in which each contract has its own file and one byte of code.
    fn build(contracts: &[(&str, u8)], failed: &[&str]) -> Build {
        let mut build = Build::default();
        build.failed.extend(failed.iter().map(|name| (*name).to_owned()));
        for (at, (name, code)) in (0..).zip(contracts) {
            build.sources.push(Arc::new(Source {
                path: format!("/{name}").into(),
                name: (*name).to_owned(),
                text: "".into(),
                lines: LineIndex::new(""),
                imports: Vec::new(),
                semantics: Arc::default(),
                foreign: false,
                is_test: false,
            }));
            let bytecode = || Bytecode { code: vec![*code].into(), ..Bytecode::default() };
            build.contracts.push(Arc::new(Contract {
                name: (*name).to_owned(),
                source: SourceId(at),
                span: Span::default(),
                kind: ContractKind::Contract,
                abi: Default::default(),
                creation: bytecode(),
                runtime: bytecode(),
                immutables: Vec::new(),
                storage: None,
                solc: semver::Version::new(0, 8, 0),
                evm_version: Default::default(),
                settings: "".into(),
            }));
        }
        build
    }

    #[test]
    fn only_changed_contracts_are_decoded_again() {
        let (old, mut new) = (build(&[("A", 1), ("B", 2)], &[]), build(&[("A", 1), ("B", 3)], &[]));
        new.contracts[0] = old.contracts[0].clone();
        let mut numbering = Numbering::default();
        let [old, new] = [old, new].map(|it| numbering.programs(&it));
        assert!(new.iter().map(|(id, it)| Arc::ptr_eq(it, old.get(id))).eq([true, true, false, false]));
    }

    fn edit(edited: &mut Build, source: usize) {
        edited.sources[source] = build(&[(&edited.sources[source].name, 0)], &[]).sources.remove(0);
        Arc::get_mut(&mut edited.sources[source]).unwrap().text = " ".into();
    }

    #[test]
    fn an_analysis_is_kept_until_a_source_of_its_program_changes() {
        let mut build = build(&[("A", 1), ("B", 2)], &[]);
        let element = SourceElement { source: Some(SourceId(0)), span: Span::default(), jump: Jump::Regular };
        Arc::get_mut(&mut build.contracts[0]).unwrap().runtime.map = [element].into_iter().collect();
        let mut numbering = Numbering::default();
        let mut analysis = |build: &Build, result: u8| {
            let programs = numbering.programs(build);
            *programs.get(programs.id(ContractId(0), Stage::Runtime)).analysis(|| result)
        };
        assert_eq!(analysis(&build, 1), 1);
        edit(&mut build, 1);
        assert_eq!(analysis(&build, 2), 1);
        edit(&mut build, 0);
        assert_eq!(analysis(&build, 3), 3);
    }

    #[test]
    fn contract_numbers_are_stable_across_builds() {
        let mut numbering = Numbering::default();
        let mut numbers = |contracts: &[(&str, u8)], failed: &[&str]| -> String {
            let build = build(contracts, failed);
            let programs = numbering.programs(&build);
            let number = |id| programs.id(id, Stage::Creation).0 / 2;
            let each = build.contract_ids().map(|id| format!("{}{}", build.contract(id).name, number(id)));
            each.collect::<Vec<_>>().join(" ")
        };
        assert_eq!(numbers(&[("B", 1), ("D", 2)], &[]), "B0 D1");
        assert_eq!(numbers(&[("A", 3), ("B", 1), ("C", 4), ("D", 2)], &[]), "A2 B0 C3 D1", "others come");
        assert_eq!(numbers(&[("A", 3), ("D", 9)], &["C"]), "A2 D1", "B goes, C does not compile");
        assert_eq!(numbers(&[("A", 3), ("C", 4), ("D", 9), ("E", 5)], &[]), "A2 C3 D1 E0", "C is back, B's is free");
        assert_eq!(numbers(&[("C", 4), ("D", 9), ("E", 5), ("F", 3)], &[]), "C3 D1 E0 F2", "A is called F now");
        assert_eq!(numbers(&[("F", 7)], &[]), "F2");
    }
}
