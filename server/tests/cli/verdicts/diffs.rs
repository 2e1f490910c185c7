//! "No difference" needs calls that could have shown one.

#![cfg(unix)]

use crate::changed::{Repository, SOURCE};
use serde_json::Value;

/// A value that no search can steer to a boundary.
const ROLL: &str = "function roll(uint x) pure returns (uint) { return uint(sha256(abi.encode(x))) % 2e30; }";
const BOUNDARY: &str = "was not tried on both sides of its boundary";

/// A repository in which each `«old¦new»` of the source was committed as `old`, and is now `new`.
fn edited(source: &str) -> Repository {
    edited_with("", source)
}

fn edited_with(settings: &str, source: &str) -> Repository {
    let repository = Repository::new();
    repository.write("p/foundry.toml", settings);
    let write = |side: usize| {
        let text: String = source.split(['«', '»']).map(|part| part.split('¦').nth(side).unwrap_or(part)).collect();
        repository.write("p/src/A.sol", &format!("pragma solidity ^0.8.20; {text}\n{ROLL}"));
    };
    write(0);
    repository.commit();
    write(1);
    repository
}

fn diff(repository: &Repository, options: &str) -> (i32, String) {
    let mut command = crate::support::executable();
    command.args(["diff", "p", "--workers=1", "--seed=1"]).args(options.split(' '));
    let output = command.current_dir(repository.path("")).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

/// Checks the summary of each edit against the comment on its first changed line. `#` stands for that line's number.
fn check(source: &str) {
    check_in(&edited(source), source);
}

fn check_in(repository: &Repository, source: &str) {
    let (_, text) = diff(repository, "--executions=16000 --format=json");
    let report: Value = serde_json::Deserializer::from_str(&text).into_iter().next().unwrap().expect(&text);
    let edits = report["edits"].as_array().unwrap();
    assert_eq!(edits.len(), source.matches("// ").count(), "{text}");
    for edit in edits {
        let line = edit["line"].as_u64().unwrap() as usize;
        let (_, expected) = source.lines().nth(line - 1).unwrap().split_once("// ").expect(&text);
        let expected = expected.replace('#', &line.to_string()).replace("BOUNDARY", BOUNDARY);
        assert!(edit["summary"].as_str().unwrap().contains(&expected), "{expected}: {edit}");
    }
}

#[test]
fn a_moved_boundary_that_no_input_meets_is_inconclusive() {
    check(
        "contract A { uint n; bool won;
        function a(uint x) external { if (roll(x) «>¦>=» 1e30) n = 1; } // line # BOUNDARY
        function b(uint x) external { require(roll(x) «<¦<=» 1e30); n = 2; } // line # BOUNDARY
        function c(uint x) external { for (uint i = roll(x); i «<¦<=» 1e30; i += 1e30) n = 3; } // line # BOUNDARY
        function d(uint x) external { n = roll(x) > 1e30«¦ + 1» ? 4 : 5; } // line # BOUNDARY
        function e(uint x) external { if (x > 9 && roll(x) «>¦>=» 1e30 || x == 3) n = 6; } // line # BOUNDARY
        function f(uint x) external { won = roll(x) «>¦>=» 1e30; } // line # BOUNDARY
        function g(uint x) external pure returns (bool) { return roll(x) «>¦>=» 1e30; } // line # BOUNDARY
        function h(uint x) external pure returns (bool) { return roll(x) == «7¦8»; } // line # always had
        modifier lucky(uint x) { require(roll(x) «>¦>=» 1e30); _; } // line # BOUNDARY
        function i(uint x) external lucky(x) { n = 7; }
        function j(uint x) external { x = roll(x); assembly { sstore(0, gt(x, add(exp(10, 30), «1¦2»))) } } // line # BOUNDARY
        }",
    );
}

#[test]
fn boundaries_count_under_via_ir() {
    let source = "contract A { uint n;
        function a(uint x) external { if (roll(x) «>¦>=» 1e30) n = 1; } // BOUNDARY
        function b(uint x) external { require(roll(x) «<¦<=» 1e30); n = 2; } // BOUNDARY
        }";
    let repository = edited_with("[profile.default]\noptimizer = true\nvia_ir = true", source);
    check_in(&repository, source);
}

#[test]
fn a_condition_can_change_while_its_line_does_not() {
    check(
        "contract A { uint n;
        modifier rare(uint x) { require(roll(x) != 7); _; }
        modifier above(uint x, uint least) { require(roll(x) > least); _; }
        function a(uint x) external «rare(x)¦» { n = 1; } // line 2 of the base always had
        function b(uint x) external «¦rare(x)» { n = 2; } // line 2 always had
        function c(uint x) external above(x, 1e30«¦ + 1») { n = 3; } // line 3 BOUNDARY
        }",
    );
    check(
        "contract A { uint n; uint constant LIMIT = 1e30«¦ + 1»; // line 2 BOUNDARY
        function a(uint x) external { if (roll(x) > LIMIT) n = 1; } }",
    );
    check(
        "contract A { uint n; uint constant HALF = «5¦6»; uint constant LIMIT = 2 * HALF; // line 3 uses a changed value
        function a(uint x) external { if (roll(x) != 7) return;
            if (x > LIMIT) n = 1;
        } }",
    );
}

#[test]
fn a_refactored_condition_has_no_difference() {
    check(
        "contract A { uint n;
        modifier small(uint x) { require(x < 1000); _; }
        function a(uint x) external { if («roll(x) > 1e30¦!(1e30 >= roll(x))») n = 1; } // no difference
        function b(uint x) external { «require(roll(x) > 1e30)¦if (roll(x) < 1e30 + 1) revert()»; n = 2; } // no difference
        function c(uint x, uint y) external { n = x «<¦<=» y ? x : y; } // no difference
        function d(uint64 x) external { if («uint(x) * 10 > 5000¦x > 500») n = 3; } // no difference
        function e(uint x) external { require(x > 5« && ¦); require(»x < 900); n = 4; } // no difference
        function f(uint x) external «{ require(x < 1000);¦small(x) {» n = 5; } // no difference
        function g(uint x) external pure returns (bool) { return x «>¦!=» 0; } // no difference
        function h(uint x) external {
            n = «x¦x + 0»; // no difference
            require(gasleft() > 5000 && address(this).code.length > 0 && roll(x) != 7);
        } }",
    );
}

/// A contract that keeps these members in a namespace, and runs a statement on them.
fn namespaced(members: &str, statement: &str) -> Repository {
    edited(&format!(
        "contract A {{
        /// @custom:storage-location erc7201:example.main
        struct Main {{ {members} }}
        bytes32 constant SLOT = 0x183a6125c38840424c4a85fa12bab2ab606c4b6d0e7cc73c0c06ba5300eab500;
        function main() private pure returns (Main storage $) {{ assembly {{ $.slot := SLOT }} }}
        function add(uint8 x) external {{ {statement} }} }}"
    ))
}

#[test]
fn a_member_of_a_namespace_is_named() {
    let (code, text) = diff(&namespaced("uint total;", "main().total = «1¦2»;"), "--executions=2000");
    assert_eq!(code, 1, "{text}");
    assert!(text.contains("`total = 2` where it left `total = 1`"), "{text}");
}

#[test]
fn a_moved_member_has_no_difference_only_in_a_new_deployment() {
    let (code, text) = diff(&namespaced("«¦uint fee; »uint total;", "main().total += x;"), "--executions=2000");
    assert_eq!(code, 0, "{text}");
    assert!(text.contains("sequences from a new deployment"), "{text}");
}

#[test]
fn optimized_code_gets_the_same_verdicts() {
    let source = "contract A { uint n; uint[3] xs;
        function a(uint x) external { x = roll(x); assembly { sstore(0, gt(x, add(exp(10, 30), «1¦2»))) } } // BOUNDARY
        function b(uint x) external { if (x < 3) n = xs[x]«¦ + 0»; } // no difference
        function c(uint x, uint y) external { n = x «<¦<=» y ? x : y; } // no difference
        modifier rare(uint x) { require(roll(x) != 7); _; }
        function d(uint x) external «rare(x)¦» { n = 1; } // line 5 of the base always had
        }";
    let repository = edited(source);
    repository.write("p/foundry.toml", "[profile.default]\noptimizer = true");
    repository.git(&["add", "p/foundry.toml"]);
    repository.git(&["commit", "--message", "optimize"]);
    check_in(&repository, source);
}

#[test]
fn a_comparison_without_a_branch_is_steered_to_its_boundary() {
    check(
        "contract A { bool won;
        function a(uint x) external { won = x / 3 + 7 «>¦>=» 1_000_003; } // behaviour changed
        function b(int x) external pure returns (bool) { return x / 3 + 7 «>¦>=» -1_000_003; } // behaviour changed
        }",
    );
}

#[test]
fn code_that_was_rolled_back_is_no_evidence() {
    check(
        "contract A { uint n;
        function outer(uint x) external { try this.inner(x) {} catch {} }
        function inner(uint x) external {
            n = «1¦2»; // every call reverted
            require(roll(x) == 7);
        }
        function partly(uint x) external { if (x < 5) return;
            n = «1¦2»; // every call that reached line # reverted
            require(roll(x) == 7);
        } }",
    );
}

#[test]
fn strict_fails_for_what_the_closing_line_counts() {
    let repository = edited("contract A { bool won; function a(uint x) external { won = roll(x) «>¦>=» 1e30; } }");
    let (code, text) = diff(&repository, "--executions=2000");
    assert!(code == 0 && text.contains("Not checked: 1 edit.") && text.contains("add a test"), "{code}: {text}");
    assert_eq!(diff(&repository, "--executions=2000 --strict").0, 1);

    let repository =
        edited("contract A { uint n;\nfunction a() external { n = «2¦1 + 1»; }\n«¦function b() external {}» }");
    let (code, text) = diff(&repository, "--executions=2000 --strict");
    assert!(code == 0 && text.contains("No difference from HEAD") && !text.contains("Not checked"), "{code}: {text}");
}

#[test]
fn a_base_that_does_not_compile_is_inconclusive() {
    let repository = edited("contract A { uint n; function a() external { n = «one¦1»; } }");
    for (other, expected) in [("= 0;", 2), ("= 0; // A comment.", 2), ("= 1 - 1;", 0)] {
        repository.write("p/src/Gate.sol", &SOURCE.replace("= 0;", other));
        let (code, text) = diff(&repository, "--executions=2000");
        let words = ["src/A.sol does not compile in the base (", "--base", "Inconclusive", "Not checked: 1 edit."];
        assert!(code == expected && words.iter().all(|it| text.contains(it)), "{code}: {text}");
    }
}

#[test]
fn a_base_that_does_not_deploy_is_inconclusive() {
    check(
        "contract A { uint n;
        constructor() { require(n == «1¦0»); } // now succeeds
        function a() external { n = «1¦2»; } // not compared: A cannot be deployed on the base
        }",
    );
}
