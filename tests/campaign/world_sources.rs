//! Worlds that are made of more than the project's contracts and tests: clones, dependencies and deploy scripts.

use crate::support::{campaign::fuzz_contracts, running::Running, sandbox::Sandbox};

/// The lines of the assertions that fail in a contract.
fn failing_lines(files: &str, contract: &str) -> Vec<u32> {
    let mut sandbox = Sandbox::new(files);
    let ended = fuzz_contracts(&sandbox.build(), &sandbox.project().config, 1, 3_000, &[contract]);
    ended.findings.iter().filter(|it| it.violation.oracle == "assertion").map(|it| it.lines.line).collect()
}

#[test]
fn a_clone_has_the_immutable_arguments_that_its_factory_gives() {
    for (parameter, value) in [("", "address(new Meter())"), ("address code", "code"), ("Meter code", "address(code)")]
    {
        let files = format!(
            "//- Meter.sol\npragma solidity ^0.8.20;
            contract Meter {{
                function rate() internal view returns (uint value) {{ assembly {{ extcodecopy(address(), 0, 45, 32) value := mload(0) }} }}
                function direct() external view {{ assert(rate() == 12345); }}
                function cloned() external view {{ assert(rate() != 12345); }}
            }}
            contract Maker {{
                address immutable implementation;
                constructor({parameter}) {{ implementation = {value}; }}
                function make() external returns (address clone) {{
                    bytes memory code = abi.encodePacked(hex'3d604d80600a3d3981f3363d3d373d3d3d363d73', implementation, hex'5af43d82803e903d91602b57fd5bf3', uint(12345));
                    assembly {{ clone := create(0, add(code, 32), mload(code)) }}
                }}
            }}"
        );
        let lines = failing_lines(&files, "Meter");
        assert!(lines.contains(&5), "{parameter}: {lines:?}");
    }
}

const SHOP: &str = "//- foundry.toml\n//- src/Shop.sol\npragma solidity ^0.8.20;
    import '../lib/till/src/interfaces/ITill.sol';
    contract Shop {
        ITill till;
        constructor(ITill till_) { till = till_; }
        function sell() external { uint before = till.count(); till.ring(); require(till.count() == before + 1); assert(false); }
    }
    //- lib/till/src/interfaces/ITill.sol
    interface ITill { function ring() external; function count() external view returns (uint); }";

#[test]
fn a_library_contract_is_preferred_to_a_stub() {
    let till =
        "\n//- lib/till/src/Till.sol\ncontract Till { uint public count; function ring() external { count++; } }";
    assert_eq!(failing_lines(&format!("{SHOP}{till}"), "Shop"), [6]);
    assert_eq!(failing_lines(SHOP, "Shop"), [0; 0]);
    let aliased = SHOP.replace("ITill till", "Register till").replace("import ", "import {ITill as Register} from ");
    assert_eq!(failing_lines(&format!("{aliased}{till}"), "Shop"), [6]);
}

#[test]
fn a_dependency_that_does_not_compile_is_a_note() {
    for (till, why) in
        [("contract Till { nonsense }", "it does not compile"), ("import 'gone.sol'; contract Till {}", "an import")]
    {
        let build = Sandbox::new(&format!("{SHOP}\n//- lib/till/src/Till.sol\n{till}")).build();
        assert!(!build.has_errors() && build.failed.is_empty(), "{:?}", build.diagnostics);
        let note = format!("lib/till/src/Till.sol: not used for worlds: {why}");
        assert!(build.notes.iter().any(|it| it.starts_with(&note)), "{:?}", build.notes);
    }
}

#[test]
fn a_script_that_needs_a_number_from_the_environment_is_named() {
    let mut sandbox = Sandbox::new(
        "//- foundry.toml\n//- src/Gate.sol\ncontract Gate { function pass() external {} }
        //- script/Deploy.s.sol
        import '../src/Gate.sol';
        interface Vm { function envUint(string calldata) external returns (uint); }
        contract Deploy { function run() external { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).envUint('UNSET_FEE'); new Gate(); } }",
    );
    let running = Running::until_idle(1, &mut sandbox);
    let remarks = Vec::from_iter(running.campaign.remarks().into_iter().map(|it| it.message));
    let is_named = |it: &str| it.contains("`Deploy` is not used as a world: run() fails") && it.contains("UNSET_FEE");
    assert!(matches!(&remarks[..], [only] if is_named(only)), "{remarks:?}");
    assert_eq!(running.findings(), []);
}
