//! An [`Edit`] changes a body, a modifier or the state variables of a production contract. It also plants a failing
//! assertion at the start of a function, so that each save has an answer to wait for.

use crate::copy::ProjectCopy;
use rand::{SeedableRng, seq::SliceRandom};
use solang_parser::pt::{
    CodeLocation, ContractDefinition, ContractPart, FunctionAttribute, FunctionDefinition, FunctionTy, Mutability,
    SourceUnitPart, Visibility,
};
use std::{collections::BTreeMap, ops::Range, time::UNIX_EPOCH};

pub(crate) struct Edit {
    pub(crate) kind: &'static str,
    pub(crate) file: String,
    pub(crate) function: String,
    /// The offset of the assertion.
    at: usize,
    /// The other part of the edit: a range, and its new text.
    replacement: (Range<usize>, &'static str),
}

impl Edit {
    /// The edited text, and the line of the assertion from 0. Its code differs each time, so that no cache has it.
    pub(crate) fn apply(&self, text: &str) -> (String, usize) {
        let assertion = format!(" assert(msg.data.length > {});", UNIX_EPOCH.elapsed().unwrap().as_micros());
        let mut parts = [(self.at..self.at, assertion.as_str()), self.replacement.clone()];
        parts.sort_by_key(|(range, _)| range.start);
        let mut text = text.to_owned();
        parts.into_iter().rev().for_each(|(range, new)| text.replace_range(range, new));
        let line = text.lines().position(|line| line.contains(&assertion)).unwrap();
        (text, line)
    }
}

/// The edits of state-changing external functions, in a seeded order in which the kinds take turns. If the project has
/// tests or recordings, one of them must name both the contract and the function.
pub(crate) fn edits(copy: &ProjectCopy, seed: u64) -> Vec<Edit> {
    let (project, mut all) = (copy.project(), Vec::new());
    let products = project.config.products();
    let recordings = std::fs::read_dir(copy.root.join("bellwether-recordings")).into_iter().flatten().flatten();
    let tests = Vec::from_iter(recordings.map(|it| it.path()).chain(copy.test_files()).map(|it| copy.read(it)));
    let is_tested = |contract: &str, edit: &Edit| {
        let calls = |test: &str| ['.', '"'].iter().any(|before| test.contains(&format!("{before}{}(", edit.function)));
        tests.is_empty() || tests.iter().any(|test| test.contains(contract) && calls(test))
    };
    for file in project.files().iter().map(|path| project.relative(path)) {
        let Ok((unit, _)) = solang_parser::parse(&copy.read(&file), 0) else { continue };
        for part in &unit.0 {
            let SourceUnitPart::ContractDefinition(contract) = part else { continue };
            let name = contract.name.as_ref().map_or("", |it| it.name.as_str());
            for part in contract.parts.iter().filter(|_| products.support(&file, name).is_none()) {
                let ContractPart::FunctionDefinition(function) = part else { continue };
                all.extend(
                    of_function(&file, contract, function).into_iter().flatten().filter(|it| is_tested(name, it)),
                );
            }
        }
    }
    all.shuffle(&mut rand_chacha::ChaCha8Rng::seed_from_u64(seed));
    let mut turns = BTreeMap::<&str, usize>::new();
    all.sort_by_cached_key(|edit| (*turns.entry(edit.kind).and_modify(|turn| *turn += 1).or_default(), edit.kind));
    all
}

fn of_function(file: &str, contract: &ContractDefinition, function: &FunctionDefinition) -> Option<Vec<Edit>> {
    let (name, at) = (&function.name.as_ref()?.name, function.body.as_ref()?.loc().start() + 1);
    let edit =
        |kind, range, new| Edit { kind, file: file.to_owned(), function: name.clone(), at, replacement: (range, new) };
    let end = contract.loc.end() - 1;
    let mut edits = vec![edit("body", 0..0, ""), edit("state variable", end..end, "uint256 private addedVariable;")];
    for attribute in &function.attributes {
        match attribute {
            FunctionAttribute::Mutability(Mutability::View(_) | Mutability::Pure(_) | Mutability::Constant(_))
            | FunctionAttribute::Visibility(Visibility::Internal(_) | Visibility::Private(_)) => return None,
            FunctionAttribute::BaseOrModifier(at, _) => edits.push(edit("modifier", at.start()..at.end(), "")),
            _ => {}
        }
    }
    (function.ty == FunctionTy::Function).then_some(edits)
}
