//! A check gets no ✓ until it has been reached, and each write of what it reads has had an effect.

use crate::client::project::Project;

/// `damage` stays zero unless `GUARD` lets a call set it.
const RENTALS: &str = "contract A {
    uint held; uint damage;
    function pledge(uint64 amount) external { held += amount; }
    function inspect(string calldata code) external { damage = GUARD ? 1000 : 0; }
    function settle() external { held -= damage; }
    CHECK
}";
const SECRET: &str = "sha256(bytes(code)) == 0";

fn report(source: &str) -> String {
    let project =
        Project::files(&[("foundry.toml", ""), ("src/A.sol", &format!("pragma solidity ^0.8.20;\n{source}"))]);
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--executions=2000"]);
    String::from_utf8(command.current_dir(project.root()).output().unwrap().stdout).unwrap()
}

#[test]
fn a_write_that_only_ran_idle_is_named() {
    for check in [
        "function check() external view { uint copy = held; assert(copy < 1 << 128); }",
        "/** #if_succeeds held < 2 ** 128; */ function check() external {}",
    ] {
        let source = RENTALS.replace("CHECK", check);
        let idle = report(&source.replace("GUARD", SECRET));
        assert!(!idle.contains('✓'), "{idle}");
        assert!(idle.contains("the write in `settle` at src/A.sol:6 has never changed the stored value"), "{idle}");
        let effective = report(&source.replace("GUARD", "bytes(code).length > 0"));
        assert!(effective.contains('✓'), "{effective}");
    }
}

#[test]
fn an_idle_write_behind_another_contracts_getter_is_named() {
    let rentals = RENTALS
        .replace("contract A", "contract Rentals")
        .replace("CHECK", "function total() external view returns (uint) { return held; }");
    for check in [
        "function check() external { calls++; assert(rentals.total() < 1 << 128); }",
        "/** #if_succeeds rentals.total() < 2 ** 128; */ function check() external { calls++; }",
    ] {
        let source = format!(
            "{rentals}\ncontract A {{ uint calls; Rentals rentals; constructor(Rentals given) {{ rentals = given; }} {check} }}"
        );
        let names_write =
            |guard| report(&source.replace("GUARD", guard)).contains("the write in `settle` at src/A.sol:6");
        assert!(names_write(SECRET), "{check}");
        assert!(!names_write("bytes(code).length > 0"), "{check}");
    }
}

#[test]
fn an_assertion_that_no_call_evaluates_is_named() {
    let with = |condition: &str| {
        report(&format!(
            "contract A {{ uint x; function f(string calldata code) external {{ x++; if ({SECRET}) assert({condition}); }} }}"
        ))
    };
    let unreached = with("x < 9");
    assert!(unreached.contains("src/A.sol:2: not reached: no call has evaluated it"), "{unreached}");
    let intended = with("false");
    assert!(intended.contains("no findings"), "{intended}");
}
