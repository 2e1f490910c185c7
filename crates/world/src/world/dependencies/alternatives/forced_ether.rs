//! Decides whether a world needs an instance that forces ether into accounts.

use crate::{
    code::{Programs, Stage},
    compile::{Build, ContractId, NodeKind, SourceRange},
    spec::hook,
};
use bellwether_source::syntax::{BinaryComparison, arguments};
use revm::bytecode::opcode::{BALANCE, SELFBALANCE};
use std::collections::BTreeSet;

/// Whether a contract reads an ether balance, and has an annotation or an `assert` that more ether may break.
pub(super) fn may_break_a_check(build: &Build, programs: &Programs, contract: ContractId) -> bool {
    let program = programs.get(programs.id(contract, Stage::Runtime));
    let instructions = &program.instructions[..program.mapped_instructions()];
    let mut reads = instructions.iter().filter(|it| matches!(it.opcode, BALANCE | SELFBALANCE));
    if hook::is_in(&build.contract(contract).runtime.code) {
        return reads.next().is_some();
    }
    // A library such as OpenZeppelin's `Address` reads the balance only to see whether it can pay.
    let own_range = |pc| program.range(pc).filter(|it| !build.source(it.0).foreign);
    let reads = Vec::from_iter(reads.filter_map(|it| own_range(it.pc)));
    if reads.is_empty() {
        return false;
    }
    let carriers = BTreeSet::from_iter(reads.iter().flat_map(|it| carriers(build, *it)));
    let ranges = BTreeSet::from_iter(instructions.iter().filter_map(|it| own_range(it.pc)));
    BTreeSet::from_iter(ranges.iter().map(|it| it.0)).into_iter().any(|id| {
        let source = build.source(id);
        let mut asserts = source.ast.nodes.iter().filter(|it| it.kind == NodeKind::Assert);
        asserts.any(|node| {
            let scope = source.ast.function_at(node.span).unwrap_or(node).span;
            let sees_balance = reads.iter().any(|it| it.0 == id && scope.contains(it.1))
                || identifiers(scope.text(&source.text)).any(|it| carriers.contains(it));
            sees_balance
                && !is_lower_bound(node.span.text(&source.text))
                && ranges.iter().any(|it| it.0 == id && node.span.contains(it.1))
        })
    })
}

/// The names through which a balance reaches other functions: the function that reads it, and the variable that it is assigned to.
fn carriers(build: &Build, (source, read): SourceRange) -> impl Iterator<Item = &str> {
    let source = build.source(source);
    let write = source.ast.smallest(read, |it| it.kind == NodeKind::Write);
    let variable = write.and_then(|it| identifiers(it.span.text(&source.text)).next());
    source.ast.function_at(read).map(|it| it.name.as_str()).into_iter().chain(variable)
}

fn identifiers(code: &str) -> impl Iterator<Item = &str> {
    code.split(|it: char| !it.is_alphanumeric() && !"_$".contains(it)).filter(|it| !it.is_empty())
}

/// Whether an `assert` only demands a minimum of the contract's balance.
fn is_lower_bound(assertion: &str) -> bool {
    let comparison = arguments(assertion).and_then(|it| BinaryComparison::parse(it.first()?));
    comparison.is_some_and(|it| match (it.left, it.operator, it.right) {
        (larger, ">" | ">=", _) | (_, "<" | "<=", larger) => matches!(larger, "address(this).balance" | "this.balance"),
        _ => false,
    })
}
