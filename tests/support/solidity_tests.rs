//! Runs Solidity tests in the engine as forge would, with a fresh deployment and `setUp()` for each.

use super::sandbox::Sandbox;
use alloy_primitives::{U256, keccak256};
use bellwether_evm::{
    code::Programs,
    evm::{
        BuildArtifacts, Call, CallTarget, DEFAULT_SENDER, Executor, Outcome, Snapshot, Status, TEST_ADDRESS, TEST_GAS,
    },
};
use bellwether_source::compile::{Build, ContractId};
use bellwether_world::world::World;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{Arc, Mutex},
};

/// The solc version.
pub const SOLC: &str = "0.8.30";

/// The files that `Files.t.sol` reads.
const DATA: [(&str, &str); 5] = [
    (".env", "BELLWETHER_FROM_FILE=42"),
    ("data/text/lines.txt", "one\ntwo"),
    ("data/Tiny.json", r#"{"abi":[],"bytecode":{"object":"0x01"},"deployedBytecode":"0x0203"}"#),
    ("data/allocs.json", r#"{"0x0000000000000000000000000000000000000777":{"balance":"0x9","code":"0xff"}}"#),
    ("data/bindings.txt", r#"string constant schema_Mail = "Mail(uint256 id)";"#),
];

/// A build of tests.
pub struct Tests {
    pub sandbox: Mutex<Sandbox>,
    pub build: Arc<Build>,
    pub programs: Arc<Programs>,
    /// The test environment from the project's settings. If `None`, tests run as in an untrusted workspace.
    world: Option<World>,
}

/// An executor and the state after `setUp()`.
pub struct Ready {
    pub executor: Executor,
    pub state: Snapshot,
}

impl Tests {
    /// Compiles these files, to run as in an untrusted workspace.
    pub fn of(sources: &[(String, String)]) -> Self {
        Self { world: None, ..Self::configured("", sources) }
    }

    /// Like `of`, but for a trusted project with `settings` added to its `foundry.toml`.
    pub fn configured(settings: &str, sources: &[(String, String)]) -> Self {
        let mut tree = format!(
            "//- foundry.toml\n[profile.default]\nsrc = \"src\"\ntest = \"test\"\nlibs = [\"lib\"]\nsolc = \"{SOLC}\"\nbytecode_hash = \"none\"\n{settings}\n"
        );
        for (path, text) in sources {
            tree += &format!("//- {path}\n{text}\n");
        }
        let mut sandbox = Sandbox::new(&tree);
        let build = sandbox.build();
        assert!(!build.has_errors(), "{:#?}", build.diagnostics);
        let programs = Arc::new(Programs::of(&build));
        let world = Some(World::of_tests(&build, &programs, &[], build.test_config).unwrap());
        Self { sandbox: Mutex::new(sandbox), programs, build, world }
    }

    /// The tests in `tests/execution/cheatcodes/`.
    pub fn ours() -> Self {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/execution/cheatcodes");
        let mut files: Vec<PathBuf> = std::fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path()).collect();
        files.retain(|path| path.is_file());
        files.sort();
        let read = |path: &PathBuf| {
            let name = path.file_name().unwrap().to_string_lossy();
            (format!("src/{}", name.replace(".t.sol", ".sol")), std::fs::read_to_string(path).unwrap())
        };
        let sources: Vec<_> =
            files.iter().map(read).chain(DATA.map(|(path, text)| (path.into(), text.into()))).collect();
        let tests = Self::configured(
            "fs_permissions = [{ access = 'read', path = 'data' }]\nextra_output = ['storageLayout']\n\
             [bind_json]\nout = 'data/bindings.txt'",
            &sources,
        );
        super::links::symlink("../.env", tests.sandbox.lock().unwrap().root().join("data/link")).unwrap();
        tests
    }

    /// The tests in one source.
    pub fn single(source: &str) -> Self {
        let header = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;\n";
        Self::of(&[("src/A.sol".to_owned(), format!("{header}{source}"))])
    }

    /// The contracts with tests.
    fn contracts(&self) -> impl Iterator<Item = ContractId> {
        let has_tests = |id: &ContractId| !self.tests(*id).is_empty() && self.build.contract(*id).is_deployable();
        self.build.contract_ids().filter(has_tests)
    }

    /// The tests of a contract.
    fn tests(&self, id: ContractId) -> Vec<String> {
        let functions = self.build.contract(id).abi.functions();
        let tests = functions.filter(|function| function.name.starts_with("test") && function.inputs.is_empty());
        tests.map(|function| function.name.clone()).collect()
    }

    /// A test contract, deployed and set up as forge does it.
    pub fn ready(&self, id: ContractId) -> Result<Ready, String> {
        let contract = self.build.contract(id);
        let mut executor = Executor::new(self.programs.clone(), contract.evm_version);
        executor.set_cheatcodes(true);
        executor.set_call_gas(TEST_GAS);
        let artifacts = BuildArtifacts { build: self.build.clone(), libraries: BTreeMap::new() };
        executor.set_artifacts(Some(Arc::new(artifacts)));
        self.world.iter().for_each(|world| world.prepare(&mut executor));
        let genesis = self.world.as_ref().map_or_else(Snapshot::for_tests, |world| world.genesis.clone());
        let creation = CallTarget::Create(TEST_ADDRESS, contract.creation.code.clone());
        let outcome = executor.execute(&genesis, &call(&genesis, creation));
        if outcome.status != Status::Success {
            return Err(format!("constructor: {}", reason(&outcome)));
        }
        let mut state = executor.commit();
        if contract.abi.function("setUp").is_some() {
            let outcome = executor.execute(&state, &call(&state, function("setUp()")));
            if outcome.status != Status::Success {
                return Err(format!("setUp: {}", reason(&outcome)));
            }
            state = executor.commit();
        }
        Ok(Ready { executor, state })
    }

    /// Runs all tests. Maps `Contract::test` to its failure reason, or to `None` if it passes.
    pub fn run(&self) -> BTreeMap<String, Option<String>> {
        let mut ended = BTreeMap::new();
        for id in self.contracts() {
            for test in self.tests(id) {
                let name = format!("{}::{test}", self.build.contract(id).name);
                ended.insert(name, self.ready(id).map_or_else(Some, |mut ready| ready.fails(&test)));
            }
        }
        ended
    }
}

impl Ready {
    /// Runs a test and returns its failure reason, if any.
    fn fails(&mut self, test: &str) -> Option<String> {
        let outcome = self.call(&format!("{test}()"));
        if outcome.status != Status::Success {
            return Some(reason(&outcome));
        }
        self.executor.after().has_failed().then(String::new)
    }

    /// Calls a function of the test contract.
    pub fn call(&mut self, signature: &str) -> Outcome {
        self.executor.execute(&self.state, &call(&self.state, function(signature)))
    }
}

pub fn call(state: &Snapshot, target: CallTarget) -> Call {
    Call {
        sender: DEFAULT_SENDER,
        target,
        value: U256::ZERO,
        moment: state.moment(),
        gas_limit: None,
        is_batched: false,
        scripted: None,
    }
}

pub fn function(signature: &str) -> CallTarget {
    CallTarget::Account(TEST_ADDRESS, keccak256(signature)[..4].to_vec().into())
}

/// A revert reason as forge prints it.
pub fn reason(outcome: &Outcome) -> String {
    if outcome.output.starts_with(b"FOUNDRY::") {
        return String::from_utf8_lossy(&outcome.output).into_owned();
    }
    let told = outcome.told(|_| None);
    let text = told.strip_prefix("revert \"").and_then(|rest| rest.strip_suffix('"'));
    // Unescape the inner quotes.
    text.map_or(told.clone(), |text| text.replace("\\\"", "\""))
}

/// The failed tests with their reasons.
pub fn failed(ended: &BTreeMap<String, Option<String>>) -> Vec<(String, String)> {
    ended.iter().filter_map(|(test, why)| Some((test.clone(), why.clone()?))).collect()
}
