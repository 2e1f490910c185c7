//! A machine's Foundry tests replay its witness and run an invariant campaign. The campaign's handler is derived from
//! function headers alone, never from function bodies or the witness. The tests do not need forge-std.

use super::component::WitnessStep;
use super::compose::Composition;
use super::contract::Function;
use super::names::substitute;

const TEMPLATE: &str = r#"// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;

import "../src/@.sol";

interface @Vm {
    struct Log { bytes32[] topics; bytes data; address emitter; }
    function deal(address, uint256) external;
    function warp(uint256) external;
    function roll(uint256) external;
    function startPrank(address, address) external;
    function stopPrank() external;
    function recordLogs() external;
    function getRecordedLogs() external returns (Log[] memory);
}

abstract contract @Chain {
    @Vm constant vm = @Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    address constant DEPLOYER = address(0x10000);
    address constant ALICE = address(0x20000);
    address constant BOB = address(0x30000);
    @ main;
    uint256 time = 1_700_000_000;
    uint256 height = 18_500_000;

    function start(bytes memory code) internal {
        wait(0);
        vm.startPrank(DEPLOYER, DEPLOYER);
        address created;
        assembly { created := create(0, add(code, 32), mload(code)) }
        vm.stopPrank();
        require(created != address(0), "the deployment failed");
        main = @(created);
    }

    function wait(uint256 duration) internal {
        vm.warp(time += duration);
        vm.roll(height += (duration + 11) / 12);
    }
}

contract @Witness is @Chain {
    bytes32[20] ids;
    uint256[20] numbers;
    uint256[][4] scratch;

    function test_witness() external {
        start(type(@).creationCode);
        vm.deal(DEPLOYER, 33 ether);
        vm.deal(ALICE, 33 ether);
        vm.deal(BOB, 33 ether);
        vm.recordLogs();
#STEPS        try this.last() {
            revert("the assertion held");
        } catch Panic(uint256 code) {
            require(code == 1, "not an assertion failure");
        }
    }

    function last() external {
#LAST    }

    function logged() internal returns (bytes32) {
        @Vm.Log[] memory logs = vm.getRecordedLogs();
        return bytes32(logs[logs.length - 1].data);
    }
}

contract @Handler is @Chain {
    bool public panicked;
    address[] accounts;

    constructor() {
        start(type(@).creationCode);
        accounts = [DEPLOYER, ALICE, BOB, address(main)#ACCOUNTS];
    }
#FORWARDERS
    // Of eight address arguments, six are actors, one is an actor or a contract, and one is unchanged.
    function account(address fuzzed) internal view returns (address) {
        uint256 choice = uint256(keccak256(abi.encode(fuzzed)));
        if (choice % 8 == 0) return fuzzed;
        return accounts[choice / 8 % (choice % 8 == 1 ? accounts.length : 3)];
    }

    // Half of the calls wait. A revert undoes the wait. Return data goes to forge, for its dictionary.
    function forward(uint256 choice, uint256 duration, uint256 value, address target, bytes memory data) internal {
        choice = uint256(keccak256(abi.encode(choice)));
        uint24[8] memory longest = [0, 0, 0, 0, 1 hours, 1 days, 7 days, 60 days];
        wait(duration % (longest[choice % 8] + 1));
        address sender = accounts[choice / 8 % 3];
        vm.deal(sender, 100 ether);
        vm.startPrank(sender, sender);
        (bool success, bytes memory output) = target.call{value: value % (100 ether + 1)}(data);
        vm.stopPrank();
        if (success) assembly { return(add(output, 32), mload(output)) }
        require(keccak256(output) == keccak256(abi.encodeWithSignature("Panic(uint256)", 1)));
        panicked = true;
    }
}

contract @Invariant {
    @Handler handler;

    function setUp() external {
        handler = new @Handler();
    }

    function targetContracts() external view returns (address[] memory targets) {
        targets = new address[](1);
        targets[0] = address(handler);
    }

    function invariant_assertion() external view {
        require(!handler.panicked(), "machine broken");
    }
}
"#;

/// Prints the test file.
pub fn tests(composition: &Composition) -> String {
    let (last, steps) = composition.witness.split_last().expect("a witness ends in the failing call");
    let mut accounts = String::new();
    let mut forwarders: String =
        composition.main.functions.iter().map(|function| forwarder("main", function)).collect();
    for (getter, contract) in &composition.dependencies {
        let target = format!("main.{getter}()");
        accounts += &format!(", address({target})");
        forwarders.extend(contract.functions.iter().map(|function| forwarder(&target, function)));
    }
    substitute(&TEMPLATE.replace('@', &composition.main.name), '#', |placeholder| match placeholder {
        "STEPS" => steps.iter().map(print_step).collect(),
        "LAST" => print_step(last),
        "ACCOUNTS" => accounts.clone(),
        "FORWARDERS" => forwarders.clone(),
        _ => unreachable!("the template has no placeholder {placeholder}"),
    })
}

fn print_step(WitnessStep { sender, statement }: &WitnessStep) -> String {
    match sender {
        Some(sender) => format!("        vm.startPrank({sender}, {sender}); {statement}; vm.stopPrank();\n"),
        None => format!("        {statement};\n"),
    }
}

fn forwarder(target: &str, Function { name, parameters, attributes, .. }: &Function) -> String {
    let (value, value_parameter) =
        if attributes.contains("payable") { ("_value", ", uint256 _value") } else { ("0", "") };
    let mut inputs = format!("uint256 _choice, uint32 _wait{value_parameter}");
    let mut arguments = String::new();
    for (type_name, parameter) in parameters.split(", ").filter_map(|parameter| parameter.rsplit_once(' ')) {
        inputs += &format!(", {type_name} {parameter}");
        arguments += &if type_name == "address" { format!(", account({parameter})") } else { format!(", {parameter}") };
    }
    let returns = attributes.find(" returns").map_or("", |start| &attributes[start..]);
    format!(
        "
    function {name}({inputs}) external{returns} {{
        bytes memory _data = abi.encodeWithSelector({target}.{name}.selector{arguments});
        forward(_choice, _wait, {value}, address({target}), _data);
    }}
"
    )
}
