//! Inspects deployed code without its source: whether it uses cheatcodes, and which ABI it has.

use bellwether_evm::evm::CHEATCODE_ADDRESS;
use bellwether_source::compile::{Build, ContractId, ContractKind};
use memchr::memmem;
use revm::bytecode::opcode;

/// The preimage of the cheatcode address, which code contains if the compiler did not fold the hash.
const CHEATCODE_PHRASE: &[u8] = b"hevm cheat code";

/// Whether code refers to the cheatcode address, and so may reach states that are impossible on a chain.
pub fn may_cheat(code: &[u8]) -> bool {
    let has = |part: &[u8]| memmem::find(code, part).is_some();
    has(CHEATCODE_ADDRESS.as_slice()) || has(CHEATCODE_PHRASE)
}

/// The contract with the most functions whose selectors all occur in `code`. This gives an ABI to code outside the
/// build, from a dependency or another compiler version. `None` for scripts and other code with cheatcodes.
pub(super) fn by_selectors(code: &[u8], build: &Build) -> Option<ContractId> {
    if may_cheat(code) {
        return None;
    }
    let is_pushed = |selector: &[u8]| {
        let digits = &selector[selector.iter().take_while(|byte| **byte == 0).count()..];
        memmem::find(code, &[&[opcode::PUSH0 + digits.len() as u8], digits].concat()).is_some()
    };
    let fits = |id: &ContractId| {
        let contract = build.contract(*id);
        contract.kind == ContractKind::Contract
            && !contract.abi.functions.is_empty()
            && contract.abi.functions().all(|function| is_pushed(function.selector().as_slice()))
    };
    build.contract_ids().filter(fits).max_by_key(|id| build.contract(*id).abi.functions().count())
}
