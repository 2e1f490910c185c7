//! A [`Chain`] is a planted assertion that needs at least two earlier calls. Three state-changing functions of one contract are
//! drawn. The first two advance a counter in a spare slot, and the third asserts at its end that they have not. A step counts only
//! if its first `uint256` parameter is not zero, so a withdrawal needs its deposit too. Nothing proves that the three calls can
//! succeed in this order, so the share that is found is a lower bound.

use crate::copy::ProjectCopy;
use rand::{
    SeedableRng,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;
use solang_parser::pt::{
    ContractPart, ContractTy, Expression, FunctionAttribute, FunctionDefinition, Mutability, SourceUnitPart, Statement,
    Type, Visibility,
};
use std::path::PathBuf;

/// A slot that no variable has.
const SLOT: &str = "0x706c616e746564706c616e746564";
const ASSERTION: &str = "assert(plantedStep != 2);";

pub(crate) struct Chain {
    pub(crate) path: PathBuf,
    /// The contract and its three functions.
    pub(crate) name: String,
    /// The file with the plant.
    pub(crate) text: String,
    /// The line of the assertion, from 0.
    pub(crate) line: usize,
}

/// A function that changes state, and that its own file does not call.
struct Function {
    name: String,
    /// Opens the block of a step.
    guard: String,
    /// The offset after the opening brace of its body.
    start: usize,
    /// The offset of its final `return`, or else of the closing brace.
    end: usize,
}

/// One chain that ends in each function of the production contracts, in random order.
pub(crate) fn chains(copy: &ProjectCopy, seed: u64) -> Vec<Chain> {
    let (project, mut rng, mut chains) = (copy.project(), ChaCha8Rng::seed_from_u64(seed), Vec::new());
    let products = project.config.products();
    for path in project.files() {
        let (text, file) = (copy.read(&path), path.strip_prefix(&copy.root).unwrap_or(&path).to_string_lossy());
        for (contract, functions) in
            contracts(&text).into_iter().filter(|(name, _)| products.support(&file, name).is_none())
        {
            for last in &functions {
                let others = Vec::from_iter(functions.iter().filter(|it| it.start != last.start));
                let Some([first, second]) = others.sample_array(&mut rng) else { continue };
                let text = planted(&text, [first, second, last]);
                let line = text.lines().position(|line| line.contains(ASSERTION)).unwrap();
                let name = format!("{contract}: {}, {}, {}", first.name, second.name, last.name);
                chains.push(Chain { path: path.clone(), name, text, line });
            }
        }
    }
    chains.shuffle(&mut rng);
    chains
}

fn planted(text: &str, [first, second, last]: [&Function; 3]) -> String {
    let step = |from: u8| format!("assembly {{ if eq(sload({SLOT}), {from}) {{ sstore({SLOT}, {}) }} }}", from + 1);
    let check = format!("uint256 plantedStep; assembly {{ plantedStep := sload({SLOT}) }}\n{ASSERTION}");
    let mut insertions = [(first.start, first, step(0)), (second.start, second, step(1)), (last.end, last, check)];
    insertions.sort_by_key(|(at, ..)| *at);
    let mut text = text.to_owned();
    for (at, function, code) in insertions.into_iter().rev() {
        text.insert_str(at, &format!("\n{} {code} }}\n", function.guard));
    }
    text
}

/// The deployable contracts of a file, each with its functions.
fn contracts(text: &str) -> Vec<(String, Vec<Function>)> {
    let parts = solang_parser::parse(text, 0).map(|(unit, _)| unit.0).unwrap_or_default();
    let contracts = parts.into_iter().filter_map(|part| match part {
        SourceUnitPart::ContractDefinition(contract) if matches!(contract.ty, ContractTy::Contract(_)) => {
            Some(*contract)
        }
        _ => None,
    });
    let of_part = |part: &ContractPart| match part {
        ContractPart::FunctionDefinition(definition) => function(text, definition),
        _ => None,
    };
    contracts.filter_map(|it| Some((it.name?.name, it.parts.iter().filter_map(of_part).collect()))).collect()
}

fn function(text: &str, definition: &FunctionDefinition) -> Option<Function> {
    let name = definition.name.as_ref()?.name.clone();
    let is_called = text.matches(&format!(" {name}(")).count() > text.matches(&format!("function {name}(")).count();
    let excludes = |attribute: &FunctionAttribute| match attribute {
        FunctionAttribute::Mutability(mutability) => !matches!(mutability, Mutability::Payable(_)),
        FunctionAttribute::Visibility(Visibility::Public(_)) => is_called,
        FunctionAttribute::Visibility(visibility) => !matches!(visibility, Visibility::External(_)),
        _ => false,
    };
    // Modifiers have no visibility, and an initializer can only come first.
    let is_visible = definition.attributes.iter().any(|it| matches!(it, FunctionAttribute::Visibility(_)));
    if !is_visible || definition.attributes.iter().any(excludes) || name.starts_with("initialize") {
        return None;
    }
    let Statement::Block { loc, statements, .. } = definition.body.as_ref()? else { return None };
    let end = match statements.last()? {
        Statement::Return(at, _) => at.start(),
        Statement::Revert(..) => return None,
        _ => loc.end() - 1,
    };
    let parameters = definition.params.iter().filter_map(|(_, parameter)| parameter.as_ref());
    let amount =
        parameters.filter(|it| matches!(it.ty, Expression::Type(_, Type::Uint(256)))).find_map(|it| it.name.as_ref());
    let guard = amount.map_or("{".to_owned(), |amount| format!("if ({} != 0) {{", amount.name));
    Some(Function { name, guard, start: loc.start() + 1, end })
}
