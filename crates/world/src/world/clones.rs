//! Clones: a few bytes of code that delegate every call to a fixed implementation. Immutable arguments follow those bytes.

use alloy_primitives::Address;
use bellwether_evm::code::{Programs, Stage};
use bellwether_source::compile::{Build, ContractId};
use revm::bytecode::opcode;

/// A clone delegates within this many bytes. The longest known form, Solady's with a `receive` that logs, takes 98.
const MAX_CODE: usize = 128;
/// `GAS DELEGATECALL RETURNDATASIZE` in hex, as it appears in clone libraries.
const DELEGATES: [&str; 2] = ["5af43d", "5AF43D"];

/// The implementation of a clone with this code, with or without immutable arguments.
pub(crate) fn implementation_of(code: &[u8]) -> Option<Address> {
    let delegates = |part: &&[u8]| part[0] == opcode::PUSH20 && part[21..] == [opcode::GAS, opcode::DELEGATECALL];
    code[..code.len().min(MAX_CODE)].windows(23).find(delegates).map(|part| Address::from_slice(&part[1..21]))
}

/// Whether a contract uses `CREATE` or `CREATE2` and imports a clone library.
pub(super) fn may_clone(build: &Build, programs: &Programs, contract: ContractId) -> bool {
    let (program, compiled) = (programs.get(programs.id(contract, Stage::Runtime)), build.contract(contract));
    [opcode::CREATE, opcode::CREATE2].iter().any(|it| program.has_opcode(*it)) && {
        let sources = programs.contract_types(build).closure(build, compiled.source);
        sources.iter().any(|id| DELEGATES.iter().any(|code| build.source(*id).text.contains(code)))
    }
}

/// The production contracts that may clone `main`: they import its file, or are named after it.
pub(super) fn cloners(build: &Build, programs: &Programs, main: ContractId) -> Vec<ContractId> {
    let wanted = build.contract(main);
    let clones_it = |id: &ContractId| {
        let contract = build.contract(*id);
        let imports_it = || programs.contract_types(build).closure(build, contract.source).contains(&wanted.source);
        *id != main
            && contract.is_deployable()
            && !build.source(contract.source).foreign
            && may_clone(build, programs, *id)
            && (contract.name.starts_with(&wanted.name) || imports_it())
    };
    build.contract_ids().filter(clones_it).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use alloy_primitives::hex;

    #[test]
    fn the_implementation_is_found_in_each_form_of_clone() {
        let implementation = Address::repeat_byte(0xbe);
        for (before, after) in [
            ("363d3d373d3d3d363d73", "5af43d82803e903d91602b57fd5bf3"),
            ("5f5f365f5f37365f73", "5af43d5f5f3e6029573d5ffd5b3d5ff3"),
            ("3d3d3d3d363d3d376100226037363936610022013d73", "5af43d3d93803e603557fd5bf3c0ffee0005"),
        ] {
            let code = hex::decode(format!("{before}{}{after}", hex::encode(implementation))).unwrap();
            assert_eq!(implementation_of(&code), Some(implementation), "{before}");
            assert_eq!(implementation_of(&code[..code.len() - after.len() / 2]), None);
        }
    }
}
