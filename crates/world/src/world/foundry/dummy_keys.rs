//! A deploy script often reads its private key from the environment. If that variable is not set, the script gets a dummy
//! key. A variable counts as a key only if the script then passes its value to a cheatcode that takes one.

use crate::{
    input::{CallTable, Setup, Value, encode::encode},
    world::{action::Action, environment::World},
};
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{Address, B256, U256, keccak256};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, Call, CallNode, CallTarget, Executor, Status};

/// The most keys of one script. Heuristic.
const MAX_KEYS: usize = 4;
const READERS: [&str; 2] = ["envUint(string)", "envBytes32(string)"];
const KEY_TAKERS: [&str; 6] = [
    "startBroadcast(uint256)",
    "broadcast(uint256)",
    "addr(uint256)",
    "rememberKey(uint256)",
    "createWallet(uint256)",
    "sign(uint256,bytes32)",
];

/// The variables with which a failing script succeeds, each with its key.
pub(super) fn find(
    world: &World,
    calls: &CallTable,
    setup: &Setup,
    mut executor: Executor,
) -> Option<Vec<(String, B256)>> {
    executor.set_detailed(true);
    let mut keys = Vec::new();
    while keys.len() <= MAX_KEYS {
        let mut state = world.clone().with_dummy_keys(&keys, &mut executor).genesis;
        let mut cheatcodes = Vec::new();
        let succeeds = setup.steps().iter().all(|step| {
            let (outcome, after) = world.act(&mut executor, calls, Action::of(step), &state);
            cheatcodes.extend(
                executor.observation().calls.nodes().iter().filter(|node| node.target == CHEATCODE_ADDRESS).cloned(),
            );
            state = after;
            outcome.status == Status::Success
        });
        if succeeds {
            cheatcodes.retain(|node| is_one_of(node, &KEY_TAKERS));
            let are_keys =
                keys.iter().all(|(_, key)| cheatcodes.iter().any(|node| node.input[4..].starts_with(key.as_slice())));
            return are_keys.then_some(keys);
        }
        let failed = cheatcodes.last().filter(|node| !node.success && is_one_of(node, &READERS))?;
        let name = DynSolType::String.abi_decode(&failed.input[4..]).ok()?.as_str()?.to_owned();
        keys.push((name, B256::from(U256::from(0xdead_0001 + keys.len()))));
    }
    None
}

fn is_one_of(call: &CallNode, signatures: &[&str]) -> bool {
    signatures.iter().any(|signature| call.input.starts_with(&keccak256(signature)[..4]))
}

impl World {
    /// Sets these environment variables before the setup.
    pub(super) fn with_dummy_keys(mut self, keys: &[(String, B256)], executor: &mut Executor) -> Self {
        for (name, key) in keys {
            let mut data = keccak256("setEnv(string,string)")[..4].to_vec();
            encode(&[Value::String(name.clone()), Value::String(key.to_string())], &mut data);
            let target = CallTarget::Account(CHEATCODE_ADDRESS, data.into());
            let moment = self.genesis.moment();
            executor.execute(
                &self.genesis,
                &Call {
                    sender: Address::ZERO,
                    target,
                    value: U256::ZERO,
                    moment,
                    gas_limit: None,
                    is_batched: false,
                    scripted: None,
                },
            );
            self.genesis = executor.commit();
        }
        self.dummy_keys = keys.to_vec();
        self
    }
}
