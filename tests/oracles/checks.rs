//! The opt-in `checked-arithmetic` oracle. The other compiler checks are tested in `tests/oracles/weights.rs`.

use crate::support::{pipeline_settings, sandbox::Sandbox, told};
use bellwether_source::project::Config;
use expect_test::{Expect, expect};

/// Compares the findings with `checked-arithmetic` on, without and with the optimizer.
fn check(via_ir: bool, contract: &str, expected: Expect) {
    let (config, warnings) = Config::from_json(&serde_json::json!({ "oracles": { "checked-arithmetic": "warning" } }));
    assert_eq!(warnings, []);
    for settings in pipeline_settings(via_ir) {
        let mut sandbox = Sandbox::new("");
        sandbox.write("foundry.toml", &format!("[profile.default]\n{settings}"));
        sandbox.write("src/A.sol", &format!("pragma solidity ^0.8.20;\n{contract}"));
        expected.assert_eq(&told::findings_under(&mut sandbox, &config));
    }
}

#[test]
fn the_oracle_is_off_by_default() {
    expect![""].assert_eq(&told::findings(&mut Sandbox::single(INCREMENT)));
}

const INCREMENT: &str = "contract A { function f(uint256 x) external pure returns (uint256) {
        return x + 1; } }";

fn an_overflow_is_reported_when_enabled(via_ir: bool) {
    check(
        via_ir,
        INCREMENT,
        expect![[r#"
        warning[checked-arithmetic] 3: arithmetic can overflow: f(2^256 − 1)
          The result does not fit its type, so that the call reverts.
    "#]],
    );
}

fn each_operation_is_reported_at_its_line(via_ir: bool) {
    check(
        via_ir,
        "contract A { uint8 public small; int256 public signed; uint256 public last;
            function add(uint8 x) external { small += x; }
            function subtract(uint256 x) external { last = 1000 - x; }
            function multiply(uint256 x) external { last = x * 3; }
            function negate(int256 x) external { signed = -x; }
            function divide(int256 y) external { require(y != 0); signed = type(int256).min / y; }
            function count() external { require(small > 250); small++; } }",
        expect![[r#"
            warning[checked-arithmetic] 3: arithmetic can overflow: add(1), add(255)
              The result does not fit its type, so that the call reverts.
            warning[checked-arithmetic] 4: arithmetic can overflow: subtract(1001)
              The result does not fit its type, so that the call reverts.
            warning[checked-arithmetic] 5: arithmetic can overflow: multiply(2^255)
              The result does not fit its type, so that the call reverts.
            warning[checked-arithmetic] 6: arithmetic can overflow: negate(-2^255)
              The result does not fit its type, so that the call reverts.
            warning[checked-arithmetic] 7: arithmetic can overflow: divide(-1)
              The result does not fit its type, so that the call reverts.
            warning[checked-arithmetic] 8: arithmetic can overflow: add(255), count()
              The result does not fit its type, so that the call reverts.
        "#]],
    );
}

fn bounded_arithmetic_is_no_finding(via_ir: bool) {
    check(
        via_ir,
        "contract A { uint256 public total; mapping(address => uint256) public balances; uint8 public small;
            function add(uint8 x, uint16 y) external { total = uint256(x) + y; }
            function guard(uint256 x) external { require(x < 1000 && total < 1000, \"too much\"); total += x; }
            function pay(uint256 x) external {
                require(x <= balances[msg.sender], \"too much\");
                balances[msg.sender] -= x; }
            function share(uint256 x, uint256 all) external { require(all > 0 && x <= all && all < 2 ** 128, \"no share\"); total = x * 100 / all; }
            function cap(uint8 x) external { small = x > 255 - small ? 255 : small + x; }
            function loop(uint256[] calldata xs) external { for (uint256 i; i < xs.length; i++) total = xs[i] % 7; } }",
        expect![[""]],
    );
}

fn unchecked_arithmetic_is_no_finding(via_ir: bool) {
    check(
        via_ir,
        "contract A { uint256 public hash; uint256 public calls;
            function mix(uint256 x) external { unchecked { hash = uint256(keccak256(abi.encode(hash))) + x % 7; } }
            function low(uint256 x) external { hash = uint256(uint8(x)); }
            function count() external { unchecked { calls++; } } }",
        expect![[""]],
    );
}

fn a_panic_that_is_handled_is_no_finding(via_ir: bool) {
    check(
        via_ir,
        "contract A { uint256 public last;
            function twice(uint256 x) external view returns (uint256) { require(msg.sender == address(this)); return x * 2; }
            function attempt(uint256 x) external { try this.twice(x) returns (uint256 y) { last = y; } catch { last = 0; } }
            function low(uint256 x) external {
                (bool ok, bytes memory data) = address(this).call(abi.encodeCall(this.twice, (x)));
                last = ok ? abi.decode(data, (uint256)) : 0; } }",
        expect![[""]],
    );
}

crate::test_both_pipelines!(
    an_overflow_is_reported_when_enabled,
    each_operation_is_reported_at_its_line,
    bounded_arithmetic_is_no_finding,
    unchecked_arithmetic_is_no_finding,
    a_panic_that_is_handled_is_no_finding,
);
