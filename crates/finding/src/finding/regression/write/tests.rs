use super::*;
use alloy_primitives::address;
use expect_test::expect;

fn suite() -> Suite {
    Suite {
        style: Default::default(),
        support: String::new(),
        contract: "Vault".to_owned(),
        name: "VaultBellwetherTest".to_owned(),
        pragmas: vec!["solidity ^0.8.20".to_owned()],
        import: Some(Import { alias: "Vault".to_owned(), path: "../src/Vault.sol".to_owned() }),
        parent: None,
        artifacts: Vec::new(),
        accounts: vec![Account {
            name: "owner".to_owned(),
            address: address!("0x000000000000000000000000000000000000f00d"),
            balance: U256::from(1_000_000) * U256::from(10).pow(U256::from(18)),
        }],
        start: Moment::new(1_700_000_000, 18_500_000),
        chain_id: 1,
        note: String::new(),
    }
}

fn code<const N: usize>(arguments: [&str; N]) -> Code {
    Code::New { alias: "Vault".to_owned(), arguments: arguments.map(str::to_owned).to_vec() }
}

fn creation(code: Code) -> Creation {
    Creation { sender: "owner".to_owned(), value: U256::ZERO, code }
}

fn call<const N: usize>(arguments: [&str; N]) -> Call {
    let data = Data::Encoded("abi.encodeWithSignature", arguments.map(str::to_owned).to_vec());
    Call {
        target: "target".to_owned(),
        sender: "owner".to_owned(),
        value: U256::ZERO,
        form: Form::LowLevel(data),
        expect: Expect::Success,
        stop: None,
        moment: None,
        creates: None,
        reaction: None,
        statements: Vec::new(),
        repeats: None,
    }
}

fn test(code: Code, mut calls: Vec<Call>, evidence: Evidence) -> Test {
    if let Some(last) = calls.last_mut() {
        last.expect = Expect::Finding(evidence);
    }
    Test {
        imports: Default::default(),
        name: "test_regression_assertion_skim".to_owned(),
        comment: vec![
            "Finding 00: assertion can fail, src/Vault.sol:7.".to_owned(),
            "  1. owner: skim() → panic".to_owned(),
        ],
        before: Vec::new(),
        creation: Some(creation(code)),
        given: None,
        after: Vec::new(),
        calls,
        evidence,
        subject: "target".to_owned(),
        question: None,
        pin: None,
        message: "assertion can fail: src/Vault.sol:7".to_owned(),
        origin: false,
        variables: vec!["target".to_owned()],
        abi: Default::default(),
    }
}

/// The lines between the function's braces.
fn body(test: &Test) -> String {
    let function = test.function();
    let (_, body) = function.split_once("public {\n").unwrap();
    body.strip_suffix("    }\n").unwrap().to_owned()
}

#[test]
fn a_whole_file() {
    let deposit = Call { value: U256::from(1), ..call(["\"deposit()\""]) };
    let moment = Some((Moment::new(1_700_086_400, 18_507_200), "1 day".to_owned()));
    let skim = Call { moment, form: Form::LowLevel(Data::Raw(vec![0xab])), ..call([]) };
    let expected = expect![[r#"
        // SPDX-License-Identifier: UNLICENSED
        pragma solidity ^0.8.20;

        import {Vault} from "../src/Vault.sol";

        interface Vm {
            function chainId(uint256 id) external;
            function coinbase(address account) external;
            function deal(address account, uint256 balance) external;
            function etch(address account, bytes calldata code) external;
            function fee(uint256 amount) external;
            function getCode(string calldata artifact) external view returns (bytes memory code);
            function prank(address sender) external;
            function prank(address sender, address origin) external;
            function prevrandao(uint256 word) external;
            function roll(uint256 number) external;
            function setNonceUnsafe(address account, uint64 nonce) external;
            function stopBroadcast() external;
            function stopPrank() external;
            function store(address account, bytes32 slot, bytes32 value) external;
            function warp(uint256 timestamp) external;
        }

        // Bellwether's regression tests for Vault. Each fails until its bug is fixed.
        // If the fix makes a preparing call revert, change the test to expect that revert.
        contract VaultBellwetherTest {
            Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);

            address constant owner = 0x000000000000000000000000000000000000F00D;

            address target;

            function setUp() public {
                vm.chainId(1);
                vm.warp(1_700_000_000);
                vm.roll(18_500_000);
                vm.deal(owner, 1_000_000 ether);
            }

            // Finding 00: assertion can fail, src/Vault.sol:7.
            //   1. owner: skim() → panic
            function test_regression_assertion_skim() public {
                bool success;
                bytes memory result;

                vm.prank(owner);
                target = address(new Vault());

                vm.prank(owner);
                (success,) = target.call{value: 1 wei}(abi.encodeWithSignature("deposit()"));
                require(success, "a preparing call reverted");

                // 1 day later
                vm.warp(1_700_086_400);
                vm.roll(18_507_200);
                bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
                vm.prank(owner);
                (success, result) = target.call(hex"ab");
                require(success || keccak256(result) != keccak256(panic), "assertion can fail: src/Vault.sol:7");
            }
        }
    "#]];
    expected.assert_eq(&suite().file(&test(code([]), vec![deposit, skim], Evidence::Reverts(1))));
}

#[test]
fn a_contract_for_an_older_compiler_is_deployed_from_its_artifact() {
    let code = Code::Bytes {
        creation: "vm.getCode(\"src/Vault.sol:Vault\")".to_owned(),
        arguments: Data::Encoded("abi.encode", vec![]),
    };
    let test = test(code, vec![call(["\"skim()\""])], Evidence::Burns);
    let suite = Suite { import: None, note: "Run them with `forge test --contracts .`.".to_owned(), ..suite() };
    let file = suite.file(&test);
    assert!(file.contains("function getCode(") && !file.contains("import"));
    assert!(file.contains("that revert.\n// Run them with `forge test --contracts .`.\ncontract"));
    let expected = expect![[r#"
                bool success;
                bytes memory code;

                code = vm.getCode("src/Vault.sol:Vault");
                vm.prank(owner);
                target = _deploy(code, 0);

                uint256 gas = gasleft();
                vm.prank(owner);
                (success,) = target.call{gas: 10_000_000}(abi.encodeWithSignature("skim()"));
                require(gas - gasleft() < 9_000_000, "assertion can fail: src/Vault.sol:7");
    "#]];
    expected.assert_eq(&unindented(&test));
    assert!(file.contains("    function _deploy("));
}

#[test]
fn a_deployment_must_succeed() {
    let expected = expect![[r#"
                bool success;

                vm.prank(owner);
                target = address(new Vault{value: 2 ether}(payable(owner), uint256(1)));

                _recordLogs();
                vm.prank(owner);
                (success,) = target.call(abi.encodeWithSignature("skim()"));
                require(!_hasLoggedFailure(), "assertion can fail: src/Vault.sol:7");
    "#]];
    let mut test = test(code(["payable(owner)", "uint256(1)"]), vec![call(["\"skim()\""])], Evidence::Logs);
    test.creation.as_mut().unwrap().value = U256::from(2_000_000_000_000_000_000u64);
    expected.assert_eq(&unindented(&test));
}

#[test]
fn a_constructor_that_fails() {
    let reverts = expect![[r#"
                bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x12);
                vm.prank(owner, owner);
                try new Vault(uint256(1)) {}
                catch (bytes memory reason) {
                    require(keccak256(reason) != keccak256(panic), "assertion can fail: src/Vault.sol:7");
                }
    "#]];
    let one = Test { origin: true, ..test(code(["uint256(1)"]), Vec::new(), Evidence::Reverts(0x12)) };
    reverts.assert_eq(&unindented(&one));
    let bytes = || Code::Bytes { creation: "type(Vault).creationCode".to_owned(), arguments: Data::Raw(vec![1, 2]) };
    let raw = expect![[r#"
                bytes memory result;
                bytes memory code;

                bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
                code = abi.encodePacked(type(Vault).creationCode, hex"0102");
                vm.prank(owner);
                (target, result) = _create(code, 0);
                require(target != address(0) || keccak256(result) != keccak256(panic), "assertion can fail: src/Vault.sol:7");
    "#]];
    raw.assert_eq(&unindented(&test(bytes(), Vec::new(), Evidence::Reverts(1))));
    let burns = expect![[r#"
                bytes memory result;
                bytes memory code;

                uint256 gas = gasleft();
                code = abi.encodePacked(type(Vault).creationCode, hex"0102");
                vm.prank(owner);
                (target, result) = _create(code, 0);
                require(gasleft() > gas / 32, "assertion can fail: src/Vault.sol:7");
    "#]];
    burns.assert_eq(&unindented(&test(bytes(), Vec::new(), Evidence::Burns)));
    let inside = expect![[r#"
                bytes memory panic = abi.encodeWithSignature("Panic(uint256)", 0x01);
                _recordAccesses();
                vm.prank(owner);
                try new Vault() {} catch {}
                require(!_revertsInside(panic), "assertion can fail: src/Vault.sol:7");
    "#]];
    inside.assert_eq(&unindented(&test(code([]), Vec::new(), Evidence::RevertsInside(1))));
}

#[test]
fn long_calls_break_as_forge_fmt_breaks_them() {
    let one = "uint256(1)";
    let line = |count: usize, value: u64| {
        let mut arguments = vec!["\"f(uint256,uint256)\"".to_owned()];
        arguments.extend(vec![one.to_owned(); count]);
        let call = Call {
            value: U256::from(value),
            form: Form::LowLevel(Data::Encoded("abi.encodeWithSignature", arguments)),
            expect: Expect::Any,
            ..call([])
        };
        let body = body(&test(code([]), vec![call, self::call(["\"skim()\""])], Evidence::Logs));
        let (_, rest) = body.split_once("Vault());\n\n        vm.prank(owner);\n").unwrap();
        rest.split_once("\n\n").unwrap().0.to_owned()
    };
    let list = |count: usize| vec![one; count].join(", ");
    assert_eq!(
        line(3, 0),
        format!("        (success,) = target.call(abi.encodeWithSignature(\"f(uint256,uint256)\", {}));", list(3))
    );
    assert_eq!(
        line(4, 0),
        format!(
            "        (success,) =\n            target.call(abi.encodeWithSignature(\"f(uint256,uint256)\", {}));",
            list(4)
        )
    );
    let broken = |count| {
        format!(
            "        (success,) = target.call(\n            abi.encodeWithSignature(\"f(uint256,uint256)\", {})\n        );",
            list(count)
        )
    };
    assert_eq!(line(5, 0), broken(5));
    assert_eq!(line(4, 1), broken(4).replace("call(", "call{value: 1 wei}("));
    assert_eq!(
        line(7, 0),
        format!(
            "        (success,) = target.call(\n            abi.encodeWithSignature(\n                \"f(uint256,uint256)\", {}\n            )\n        );",
            list(7)
        )
    );
    assert_eq!(line(8, 0).lines().count(), 13);
}

#[test]
fn only_missing_members_are_added() {
    let test = test(code([]), vec![call(["\"skim()\""])], Evidence::Logs);
    let all = suite().members(&test, |_| false);
    assert!(
        all.starts_with("    address constant owner")
            && all.contains("setUp")
            && all.contains("_hasLoggedFailure() internal")
    );
    assert_eq!(suite().members(&test, |_| true), test.function());
}

#[test]
fn imports_are_aliased_and_their_paths_escaped() {
    let suite = Suite {
        contract: "Test".to_owned(),
        import: Some(Import { alias: "TestSubject".to_owned(), path: "../src/ö \"b\".sol".to_owned() }),
        ..suite()
    };
    let file = suite.file(&test(code([]), vec![call(["\"skim()\""])], Evidence::Reverts(1)));
    assert!(file.contains("import {Test as TestSubject} from \"../src/\\u00f6 \\\"b\\\".sol\";\n"));
}

#[test]
fn comments_are_escaped_and_truncated() {
    assert_eq!(comment_line("  1. x\u{2028}y\nz\u{202e}é  "), "   1. x\\u{2028}y\\u{a}z\\u{202e}é");
    assert_eq!(comment_line(""), "");
    assert_eq!(comment_line(&"é".repeat(301)), format!(" {} …", "é".repeat(300)));
}

#[test]
fn digits_are_grouped_in_threes() {
    assert_eq!(
        ["1", "12", "123", "1234", "1000000 ether", "1.5 ether"].map(grouped),
        ["1", "12", "123", "1_234", "1_000_000 ether", "1.5 ether"]
    );
}

/// The body without its indentation, which `expect!` strips too.
fn unindented(test: &Test) -> String {
    body(test).split_inclusive('\n').map(|line| line.strip_prefix("        ").unwrap_or(line)).collect()
}
