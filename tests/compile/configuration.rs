//! Projects compile, and their tests run, as under forge and Hardhat.

use crate::support::{
    campaign::fuzz_build,
    forge::{forge_command, forge_test},
    sandbox::Sandbox,
};
use alloy_primitives::{hex, keccak256};
use bellwether_source::{
    compile::{Build, Contract},
    project::EvmVersion,
};
use std::sync::Arc;

const FOUNDRY: &str = "//- foundry.toml\n[profile.default]\nsolc = '0.8.30'\n";

fn compiled(sandbox: &mut Sandbox) -> Arc<Build> {
    let build = sandbox.build();
    assert_eq!((&build.left_out, sandbox.project().warnings), (&vec![], vec![]));
    build
}

fn contract<'a>(build: &'a Build, name: &str) -> &'a Contract {
    build.contract(build.find_contract("", name).unwrap())
}

/// Asserts that `T.test_fails` is the only test that fails, here and under forge.
fn only_the_canary_fails(sandbox: &mut Sandbox) {
    let ended = fuzz_build(&compiled(sandbox), &sandbox.project().config, 1, 200);
    let messages: Vec<_> = ended.findings.iter().map(|finding| &finding.message).collect();
    assert!(matches!(messages[..], [only] if only.contains("test_fails")), "{messages:#?}");
    let forge = forge_test(&sandbox.root(), &["0.8.30"], &[]);
    assert!(matches!(&forge.failed[..], [(only, _)] if only == "T::test_fails"), "{}", forge.output);
}

#[test]
fn tests_run_on_the_configured_chain() {
    only_the_canary_fails(&mut Sandbox::new(&format!(
        "{FOUNDRY}extends = 'base.toml'
        chain_id = 10
        sender = '0x0000000000000000000000000000000000000011'
        gas_limit = '9000000000'
        libraries = ['test/T.t.sol:L:0x0000000000000000000000000000000000005005']
        no_match_test = 'wip'
        no_match_contract = '^Live'
        skip = ['*/draft/**']
        [profile.other]
        //- base.toml
        [profile.default]
        block_timestamp = 77
        block_number = 1000
        //- .env\nFOUNDRY_BLOCK_NUMBER=5
        //- src/draft/Half.sol
        contract {{
        //- test/T.t.sol
        library L {{ function f() public {{}} }}
        contract Latch {{ uint transient public n; function set() external {{ n = 1; }} }}
        contract LiveTest {{ function test_live() public pure {{ revert(); }} }}
        contract T {{
            Latch latch = new Latch();
            function test_block() public view {{ require(block.timestamp == 77 && block.number == 5 && block.chainid == 10); }}
            function test_call() public view {{ require(msg.sender == address(0x11) && gasleft() > 8e9); }}
            function test_address() public view {{
                require(address(this) == 0x3112881D2b752d513Cce716adC0B6cBc28C3Fb7d && address(this).balance > 0);
            }}
            function test_library() public pure {{ require(address(L) == address(0x5005)); }}
            /** forge-config: default.isolate = true */
            function test_isolated() public {{ latch.set(); require(latch.n() == 0); }}
            /// forge-config: other.isolate = true
            function test_not_isolated() public {{ latch.set(); require(latch.n() == 1); }}
            function test_wip() public pure {{ revert(); }}
            function test_fails() public pure {{ revert(); }}
        }}"
    )));
}

#[test]
fn a_test_contract_that_the_sender_moved_is_also_the_caller_of_its_targets() {
    only_the_canary_fails(&mut Sandbox::new(&format!(
        "{FOUNDRY}sender = '0x0000000000000000000000000000000000000011'
        //- src/Owned.sol
        contract Owned {{
            address owner = msg.sender;
            bool public breached;
            function poke() external {{ breached = breached || msg.sender != owner; }}
        }}
        //- test/T.t.sol
        import '../src/Owned.sol';
        contract T {{
            Owned owned = new Owned();
            function targetSenders() public view returns (address[] memory all) {{ all = new address[](1); all[0] = address(this); }}
            function invariant_only_the_owner_calls() public view {{ require(!owned.breached()); }}
            function test_fails() public pure {{ revert(); }}
        }}"
    )));
}

#[test]
fn code_whose_hash_is_in_the_sources_is_forges_byte_for_byte() {
    let mut sandbox = Sandbox::new(&format!(
        "{FOUNDRY}optimizer = true\n//- lib/kit/src/Kit.sol\ncontract Kit {{ uint public n; }}
        //- src/Pair.sol\nimport 'kit/Kit.sol'; contract Pair is Kit {{}}"
    ));
    let inspected = forge_command(&sandbox.root(), &["0.8.30"]).args(["inspect", "Pair", "bytecode"]).output().unwrap();
    let code = hex::decode(inspected.stdout.trim_ascii()).unwrap();
    assert_eq!(contract(&compiled(&mut sandbox), "Pair").creation.code.len(), code.len());
    let test = format!(
        "import '../src/Pair.sol';
        contract T {{
            function test_hash() public pure {{ require(keccak256(type(Pair).creationCode) == {}); }}
            function test_fails() public pure {{ revert(); }}
        }}",
        keccak256(&code)
    );
    sandbox.write("test/T.t.sol", &test);
    only_the_canary_fails(&mut sandbox);
}

#[test]
fn pasted_bytecode_keeps_its_metadata() {
    // Returns 42, and ends with a metadata trailer.
    let code = format!("602a60005260206000f3fea2646970667358221220{}64736f6c634300081a0033", "11".repeat(32));
    let hash = keccak256(hex::decode(&code).unwrap());
    let long = format!("{}{}", "5b".repeat(200), code.replace("1111", "2222"));
    let (long_hash, (head, tail)) = (keccak256(hex::decode(&long).unwrap()), long.split_at(long.len() - 60));
    only_the_canary_fails(&mut Sandbox::new(&format!(
        "{FOUNDRY}//- src/A.sol\ncontract A {{}}
        //- test/T.t.sol
        interface Vm {{ function etch(address, bytes calldata) external; }}
        contract T {{
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
            function test_pushed() public {{
                vm.etch(address(0xABCD), hex'{code}');
                require(address(0xABCD).codehash == {hash});
            }}
            function test_copied_from_two_parts() public {{
                bytes memory code = hex'{head}' hex'{tail}';
                vm.etch(address(0xABCD), code);
                require(address(0xABCD).codehash == {long_hash});
            }}
            function test_fails() public pure {{ revert(); }}
        }}"
    )));
}

#[test]
fn restrictions_apply_to_a_file_and_its_importers() {
    let build = compiled(&mut Sandbox::new(&format!(
        "{FOUNDRY}evm_version = 'paris'
        additional_compiler_profiles = [{{ name = 'a', optimizer_runs = 1 }}, {{ name = 'b', evm_version = 'cancun' }}]
        compilation_restrictions = [{{ paths = 'src/A.sol', min_evm_version = 'shanghai' }}]
        //- src/A.sol\ncontract A {{ uint transient public n; }}
        //- src/B.sol\nimport './A.sol'; contract B is A {{}}
        //- src/C.sol\ncontract C {{}}"
    )));
    assert_eq!(
        ["A", "B", "C"].map(|name| contract(&build, name).evm_version),
        [EvmVersion::Cancun, EvmVersion::Cancun, EvmVersion::Paris]
    );
}

#[test]
fn a_dependency_has_its_own_src_and_code_if_tests_deploy_it() {
    let build = compiled(&mut Sandbox::new(&format!(
        "{FOUNDRY}//- lib/a/src/A.sol\nimport 'src/Inner.sol'; contract A is Inner {{}}
        //- lib/a/src/Inner.sol\ncontract Inner {{}}
        //- src/Own.sol\ncontract Own {{}}
        //- test/T.t.sol\nimport 'a/A.sol'; import '../src/Own.sol'; contract T is Own {{ A a = new A(); }}"
    )));
    assert_eq!(["A", "Inner"].map(|name| contract(&build, name).is_deployable()), [true, false]);
}

#[test]
fn each_hardhat_compiler_and_override_has_its_settings() {
    let build = compiled(&mut Sandbox::new(
        r#"//- package.json
        { "devDependencies": { "hardhat": "^2.22.0" } }
        //- hardhat.config.js
        const main = { version: "0.8.30" };
        module.exports = { solidity: {
            compilers: [main, { version: "0.7.6", settings: { evmVersion: "byzantium" } }],
            overrides: { "contracts/C.sol": { ...main, settings: { evmVersion: "cancun" } } },
        } };
        //- contracts/A.sol
        contract A {}
        //- contracts/B.sol
        pragma solidity 0.6.12 || 0.7.6; contract B {}
        //- contracts/C.sol
        contract C {}"#,
    ));
    assert_eq!(
        ["A", "B", "C"].map(|name| contract(&build, name).evm_version),
        [EvmVersion::Paris, EvmVersion::Byzantium, EvmVersion::Cancun]
    );
}

#[test]
fn packages_resolve_from_their_importer() {
    let mut sandbox = Sandbox::new(
        r#"//- hardhat.config.js
        export default { solidity: "0.8.30" };
        //- contracts/A.sol
        import "kit/Kit.sol"; import "base/Base.sol"; import "both/Both.sol"; contract A is Both, Kit, Two {}
        //- node_modules/base/Base.sol
        contract Two {}
        //- node_modules/.pnpm/kit@1/node_modules/base/Base.sol
        contract One {}
        //- node_modules/.pnpm/kit@1/node_modules/both/Both.sol
        contract Both {}
        //- node_modules/.pnpm/kit@1/node_modules/kit/package.json
        { "exports": { "./*": "./js/*", "./*.sol": { "default": "./sol/*.sol" } } }
        //- node_modules/.pnpm/kit@1/node_modules/kit/sol/Kit.sol
        import "base/Base.sol"; import "alias/Both.sol"; contract Kit is Both, One {}
        //- node_modules/.pnpm/kit@1/node_modules/kit/remappings.txt
        alias/=node_modules/both/"#,
    );
    for name in ["kit", "both"] {
        crate::support::links::symlink(
            format!(".pnpm/kit@1/node_modules/{name}"),
            sandbox.root().join("node_modules").join(name),
        )
        .unwrap();
    }
    assert_eq!(compiled(&mut sandbox).sources.len(), 5);
}

#[test]
fn offline_downloads_no_compiler() {
    let build =
        Sandbox::new("//- foundry.toml\n[profile.default]\noffline = true\n//- src/A.sol\npragma solidity ^0.8.99;")
            .build();
    assert!(
        build.left_out[0].message.contains("no download, because Foundry's `offline` is set"),
        "{:?}",
        build.left_out
    );
}
