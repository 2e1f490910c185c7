//! The cheatcodes that a setup can repeat from a test. In a test contract's world they are functions of an instance, `vm`, which the
//! fuzzer never calls by itself.

use crate::{
    input::{Instance, Interface, Origin},
    world::dependencies::name,
};
use alloy_json_abi::JsonAbi;
use bellwether_evm::evm::CHEATCODE_ADDRESS;
use std::sync::{Arc, LazyLock};

/// The kind of a replayed cheatcode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CheatStep {
    /// Names the test that the steps come from.
    Mark,
    Deal,
    Store,
    Etch,
    Mock,
    /// Stands for a `new` in the test.
    Deploy,
}

pub(crate) const MARK: &str = "label(address,string)";
pub(crate) const DEAL: &str = "deal(address,uint256)";
pub const DEPLOY: &str = "deployCode(string,bytes,uint256)";

const STEPS: [(&str, CheatStep); 11] = [
    (MARK, CheatStep::Mark),
    (DEPLOY, CheatStep::Deploy),
    (DEAL, CheatStep::Deal),
    ("store(address,bytes32,bytes32)", CheatStep::Store),
    ("etch(address,bytes)", CheatStep::Etch),
    ("mockCall(address,bytes,bytes)", CheatStep::Mock),
    ("mockCall(address,bytes4,bytes)", CheatStep::Mock),
    ("mockCall(address,uint256,bytes,bytes)", CheatStep::Mock),
    ("mockCallRevert(address,bytes,bytes)", CheatStep::Mock),
    ("mockCallRevert(address,bytes4,bytes)", CheatStep::Mock),
    ("clearMockedCalls()", CheatStep::Mock),
];

static INTERFACE: LazyLock<Arc<Interface>> = LazyLock::new(|| {
    let functions = STEPS.map(|(signature, _)| format!("function {signature}"));
    let abi = JsonAbi::parse(functions.iter().map(String::as_str)).expect("the signatures are valid");
    Arc::new(Interface::new(&abi, &|_| None))
});

impl CheatStep {
    pub(crate) fn of(signature: &str) -> Option<Self> {
        STEPS.iter().find(|(known, _)| *known == signature).map(|(_, step)| *step)
    }

    /// Classifies a cheatcode call by its calldata.
    pub fn called(calldata: &[u8]) -> Option<Self> {
        Self::of(&INTERFACE.by_selector(*calldata.first_chunk()?)?.signature)
    }
}

/// The `vm` instance, with a name that is unique among `others`.
pub(in crate::world) fn instance(others: &[Instance]) -> Instance {
    Instance {
        name: name("Vm", others),
        contract: "Vm".to_owned(),
        address: CHEATCODE_ADDRESS,
        interface: INTERFACE.clone(),
        layout: None,
        origin: Origin::SetUp,
    }
}
