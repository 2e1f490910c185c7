//! Decides whether a world needs an instance that forces ether into accounts.

use crate::{
    code::{Programs, Stage},
    compile::{Build, ContractId, NodeKind},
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
    if !reads.any(|it| own_range(it.pc).is_some()) {
        return false;
    }
    let ranges = BTreeSet::from_iter(instructions.iter().filter_map(|it| own_range(it.pc)));
    BTreeSet::from_iter(ranges.iter().map(|it| it.0)).into_iter().any(|id| {
        let source = build.source(id);
        let mut asserts = source.ast.nodes.iter().filter(|it| it.kind == NodeKind::Assert);
        asserts.any(|node| {
            // SafeMath guards its operands with `assert`.
            let is_in_library =
                source.ast.contract_at(node.span).is_some_and(|it| it.span.text(&source.text).starts_with("library"));
            let text = node.span.text(&source.text);
            (!is_in_library || text.contains(".balance"))
                && !is_lower_bound(text)
                && ranges.iter().any(|it| it.0 == id && node.span.contains(it.1))
        })
    })
}

/// Whether an `assert` only demands a minimum of the contract's balance.
fn is_lower_bound(assertion: &str) -> bool {
    let comparison = arguments(assertion).and_then(|it| BinaryComparison::parse(it.first()?));
    comparison.is_some_and(|it| match (it.left, it.operator, it.right) {
        (larger, ">" | ">=", _) | (_, "<" | "<=", larger) => matches!(larger, "address(this).balance" | "this.balance"),
        _ => false,
    })
}
