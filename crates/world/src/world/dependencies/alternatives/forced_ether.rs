//! Decides whether a world needs an instance that forces ether into accounts.

use crate::world::assertions::own_assertions;
use bellwether_evm::code::{Programs, Stage};
use bellwether_source::{
    compile::{Build, ContractId, Semantics, SourceRange},
    spec::hook,
};
use bellwether_syntax::{Syntax, Tree};
use revm::bytecode::opcode::{BALANCE, SELFBALANCE};

/// Whether a contract reads an ether balance, and has an annotation or an `assert` that more ether may break.
pub(super) fn may_break_a_check(build: &Build, programs: &Programs, contract: ContractId) -> bool {
    let program = programs.get(programs.id(contract, Stage::Runtime));
    let instructions = &program.instructions[..program.mapped_instructions()];
    let mut reads = instructions.iter().filter(|instruction| matches!(instruction.opcode, BALANCE | SELFBALANCE));
    if hook::is_in(&build.contract(contract).runtime.code) {
        return reads.next().is_some();
    }
    // A library such as OpenZeppelin's `Address` reads the balance only to see whether it can pay.
    let own_range = |pc| program.range(pc).filter(|it| !build.source(it.0).foreign);
    let reads = Vec::from_iter(reads.filter_map(|read| own_range(read.pc)));
    if reads.is_empty() {
        return false;
    }
    let semantics = build.semantics();
    let carriers = Vec::from_iter(reads.iter().flat_map(|read| carriers(&semantics, *read)));
    let sees_balance = |assertion: Tree<'_>| {
        let function = assertion.enclosing_function();
        carriers.contains(&function)
            || semantics.references(function).iter().any(|used| carriers.contains(&used.definition))
    };
    let mut assertions = own_assertions(build, program).into_iter().map(|range| semantics.at(range));
    assertions.any(|assertion| sees_balance(assertion) && !is_lower_bound(assertion))
}

/// The definitions through which a balance reaches other functions: the function that reads it, and the variable that it is
/// assigned to.
fn carriers<'a>(semantics: &Semantics<'a>, read: SourceRange) -> Vec<Tree<'a>> {
    let read = semantics.around(read);
    let targets = read.ancestors().flat_map(Tree::written).filter_map(|target| target.access_path().last());
    targets.flat_map(|variable| semantics.definitions(variable)).chain([read.enclosing_function()]).collect()
}

/// Whether an `assert` only demands a minimum of the contract's balance.
fn is_lower_bound(assertion: Tree<'_>) -> bool {
    let Some(call) = assertion.as_call() else { return false };
    let (Syntax::Binary { operator: ">" | ">=", left: larger, .. }
    | Syntax::Binary { operator: "<" | "<=", right: larger, .. }) = call.arguments.get(0).bare().syntax()
    else {
        return false;
    };
    let account = larger.receiver();
    let account = account.as_call().map_or(account, |conversion| conversion.arguments.get(0));
    larger.last_name() == "balance" && account.name() == "this"
}
