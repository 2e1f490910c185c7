//! A [`Framework`] is what a generated test inherits from the project's forge-std, of whichever version: assertions, helpers and
//! cheatcodes. The test declares the cheatcodes that are missing.

use bellwether_source::{
    compile::{Build, Contract},
    project::{Project, read_text},
};
use bellwether_syntax::{
    Tree,
    tokens::{pragmas, tokens},
};
use foundry_compilers::resolver::parse::SolData;
use semver::Version;
use std::collections::BTreeSet;

/// The files of forge-std that declare what tests use, `Test.sol` first.
const FILES: [&str; 6] = [
    "src/Test.sol",
    "src/Vm.sol",
    "src/StdAssertions.sol",
    "src/StdCheats.sol",
    "src/StdError.sol",
    "src/StdUtils.sol",
];

/// The cheatcodes that generated tests call.
pub(super) const CHEATCODES: [&str; 43] = [
    "accesses(address account) external returns (bytes32[] memory reads, bytes32[] memory writes)",
    "chainId(uint256 id) external",
    "clearMockedCalls() external",
    "cloneAccount(address source, address target) external",
    "coinbase(address account) external",
    "computeCreateAddress(address deployer, uint256 nonce) external pure returns (address)",
    "deal(address account, uint256 balance) external",
    "deriveKey(string calldata mnemonic, string calldata path, uint32 index, string calldata language) external pure returns (uint256)",
    "envString(string calldata name) external view returns (string memory)",
    "envUint(string calldata name) external view returns (uint256)",
    "etch(address account, bytes calldata code) external",
    "expectEmit(bool topic1, bool topic2, bool topic3, bool data) external",
    "expectRevert() external",
    "expectRevert(bytes calldata data) external",
    "expectRevert(bytes4 selector) external",
    "fee(uint256 amount) external",
    "getCode(string calldata artifact) external view returns (bytes memory code)",
    "getDeployedCode(string calldata artifact) external view returns (bytes memory code)",
    "getNonce(address account) external view returns (uint64)",
    "load(address account, bytes32 slot) external view returns (bytes32)",
    "mockCall(address callee, bytes calldata data, bytes calldata result) external",
    "mockCall(address callee, uint256 value, bytes calldata data, bytes calldata result) external",
    "mockCallRevert(address callee, bytes calldata data, bytes calldata result) external",
    "parseUint(string calldata text) external pure returns (uint256)",
    "prank(address sender) external",
    "prank(address sender, address origin) external",
    "prevrandao(bytes32 word) external",
    "readFile(string calldata path) external view returns (string memory)",
    "record() external",
    "recordLogs() external",
    "revertToState(uint256 id) external returns (bool)",
    "roll(uint256 number) external",
    "setEnv(string calldata name, string calldata value) external",
    "setNonceUnsafe(address account, uint64 nonce) external",
    "snapshotState() external returns (uint256)",
    "startPrank(address sender) external",
    "startPrank(address sender, address origin) external",
    "startStateDiffRecording() external",
    "stopBroadcast() external",
    "stopPrank() external",
    "store(address account, bytes32 slot, bytes32 value) external",
    "txGasPrice(uint256 price) external",
    "warp(uint256 timestamp) external",
];

/// The names that a test contract inherits.
#[derive(Debug, Default)]
pub(super) struct Framework {
    /// The interface of the test contract's `vm`, if the test file declares it, and so can extend it.
    pub(super) own_interface: Option<String>,
    helpers: BTreeSet<String>,
    /// The functions of the inherited `vm`; empty if there is none.
    cheatcodes: BTreeSet<String>,
    /// Whether ds-test is so old that a failure only sets a variable, which forge does not read. A test that inherits
    /// such a ds-test uses `require`.
    fails_silently: bool,
}

impl Framework {
    /// What a new contract gets from the `Test` of the project's forge-std; nothing if that is missing or needs another compiler.
    pub(super) fn of_project(project: &Project, solc: &Version) -> Self {
        let accepts = |pragma: &&str| SolData::parse_version_req(pragma).is_ok_and(|it| it.matches(solc));
        let installed = project.libraries.iter().map(|folder| folder.join("forge-std")).find_map(|folder| {
            let test = read_text(&folder.join(FILES[0])).ok().filter(|text| pragmas(text).iter().all(accepts))?;
            // The copy of another dependency may take the place of forge-std's own.
            let remapped =
                project.remappings.iter().find(|remapping| remapping.name == "ds-test/" && remapping.context.is_none());
            let ds_test = remapped.map_or_else(|| folder.join("lib/ds-test/src"), |it| project.root.join(&it.path));
            let others = FILES[1..].iter().map(move |file| folder.join(file)).chain([ds_test.join("test.sol")]);
            Some((test, others.filter_map(|file| read_text(&file).ok())))
        });
        let mut framework = Self::default();
        if let Some((test, others)) = installed {
            std::iter::once(test).chain(others).for_each(|text| framework.read(&text));
        }
        framework
    }

    /// What a test contract of the project inherits from its dependencies.
    pub(super) fn of_contract(build: &Build, contract: &Contract, is_in_place: bool) -> Self {
        let (mut framework, semantics) = (Self::default(), build.semantics());
        let bases = semantics.bases_of(contract);
        let mut inherited =
            Vec::from_iter(bases.iter().map(|(source, _)| *source).filter(|id| build.source(*id).foreign));
        let declares_vm = is_in_place && build.source(contract.source).semantics.contract("Vm").is_some();
        inherited.retain(|id| !declares_vm || *id != contract.source);
        let is_vm = |member: Tree<'_>| member.name() == "vm" && member.ty() == "contract Vm";
        let has_vm =
            semantics.view(contract).members().any(|member| inherited.contains(&member.source()) && is_vm(member));
        for id in build.imported_by(contract.source) {
            let source = build.source(id);
            let is_used = |file: &str| has_vm && source.foreign && source.name.ends_with(file);
            if inherited.contains(&id) || is_used("/Vm.sol") || is_used("/StdError.sol") {
                framework.read(&source.text);
            }
        }
        // A project without forge-std declares the cheatcodes that it uses.
        let own_vm = semantics.view(contract).members().find(|member| member.name() == "vm" && !has_vm);
        let name = own_vm.and_then(|vm| vm.ty().strip_prefix("contract "));
        let mut interfaces =
            build.imported_by(contract.source).into_iter().flat_map(|id| semantics.tree(id).definitions());
        match interfaces.find(|it| Some(it.name()) == name) {
            Some(interface) if is_in_place && interface.source() == contract.source => {
                framework.own_interface = Some(interface.name().to_owned());
            }
            // It may lack an overload of `expectRevert`.
            Some(interface) if own_vm.is_some_and(|vm| !vm.is_private()) => {
                let names = interface.definitions().map(Tree::name).filter(|name| *name != "expectRevert");
                framework.cheatcodes.extend(names.map(str::to_owned));
            }
            _ => {}
        }
        framework
    }

    fn read(&mut self, text: &str) {
        self.fails_silently |= text.contains("contract DSTest {") && !text.contains("\"failed\"");
        let names = if text.contains("interface Vm") { &mut self.cheatcodes } else { &mut self.helpers };
        let tokens = tokens(text);
        let declared = tokens.windows(2).filter(|pair| matches!(pair[0].text, "function" | "library"));
        names.extend(declared.map(|pair| pair[1].text.to_owned()));
        // The first versions of `Vm` lack the overload that expects any error.
        if text.contains("interface Vm") && !text.contains("function expectRevert()") {
            self.cheatcodes.remove("expectRevert");
        }
    }

    /// Whether this assertion, helper or library exists, and works.
    pub(super) fn has(&self, name: &str) -> bool {
        let is_silent = self.fails_silently && name.starts_with("assert") && !self.has_cheatcode("assertNotEq");
        self.helpers.contains(name) && !is_silent
    }

    pub(super) fn has_vm(&self) -> bool {
        !self.cheatcodes.is_empty()
    }

    pub(super) fn has_cheatcode(&self, name: &str) -> bool {
        self.cheatcodes.contains(name)
    }

    /// Whether assertions are cheatcodes, as from forge-std 1.8 on. They then take `bytes`, and write no state.
    pub(super) fn has_native_assertions(&self) -> bool {
        self.has_cheatcode("assertNotEq") && self.has("assertNotEq")
    }

    /// The inherited names, which a variable must not shadow.
    pub(super) fn names(&self) -> impl Iterator<Item = &String> {
        self.helpers.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_vm_has_expect_revert_only_with_its_plainest_overload() {
        for (parameters, has_it) in [("bytes4", false), ("", true)] {
            let mut framework = Framework::default();
            framework.read(&format!("interface Vm {{ function expectRevert({parameters}) external; }}"));
            assert_eq!(framework.has_cheatcode("expectRevert"), has_it);
        }
    }
}
