//! A finding names the cause that its proof shows, and no other.

use crate::{client::project::Project, support::given};

/// The report on the project's tests and on these call sequences of `A`.
fn fuzz(files: &[(&str, &str)], sequences: &[&str]) -> String {
    let project = Project::files(&[&[("foundry.toml", "")], files].concat());
    let entries = Vec::from_iter(sequences.iter().map(|calls| ("A", *calls)));
    given::store_all(&project.path("corpus"), &project.root(), &entries);
    report(&project)
}

fn report(project: &Project) -> String {
    let mut command = crate::support::executable();
    command
        .args(["fuzz", "--workers=1", "--seed=1", "--executions=200", "--corpus=corpus"])
        .current_dir(project.root());
    String::from_utf8(command.output().unwrap().stdout).unwrap()
}

const UPGRADEABLE: &str = "pragma solidity ^0.8.24;
abstract contract Upgradeable {
    function upgrade(address next, bytes calldata data) external {
        _before(next);
        _check();
        assembly { sstore(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc, next) }
        (bool ok,) = next.delegatecall(data);
        require(ok);
    }
    function _before(address next) internal virtual {}
    function _check() internal virtual;
}";

fn fuzz_heir(comment: &str, members: &str) -> String {
    let source = format!(
        "pragma solidity ^0.8.24; import '../lib/kit/Upgradeable.sol';\n{comment}\ncontract A is Upgradeable {{\n{members} }}"
    );
    fuzz(&[("lib/kit/Upgradeable.sol", UPGRADEABLE), ("src/A.sol", &source)], &["alice: upgrade(alice, 0x)"])
}

#[test]
fn an_open_upgrade_is_shown_at_the_only_empty_hook() {
    let hook = "function _check() internal override { /* Later. */ }";
    let text = fuzz_heir("", hook);
    let parts = ["anyone can upgrade the contract", "src/A.sol:4:1", "`_check` is empty", "ERC-1967 implementation: "];
    assert!(parts.iter().all(|part| text.contains(part)), "{text}");

    let text = fuzz_heir("", &format!("{hook} function _before(address) internal override {{}}"));
    assert!(text.contains("src/A.sol:3:10") && !text.contains("is empty"), "{text}");

    let text = fuzz_heir("// bellwether-ignore delegatecall: a sandbox", hook);
    assert!(text.contains("ignored[delegatecall]") && !text.contains("warning[delegatecall]"), "{text}");
}

#[test]
fn a_repeated_claim_names_the_variable_that_is_not_reset() {
    let source = "pragma solidity ^0.8.24;
        contract A { address owner = msg.sender; mapping(address => uint) awarded; mapping(address => uint) owed;
            function award(address to) external payable { require(msg.sender == owner); owed[to] = awarded[to] = msg.value; }
            function claim() external { require(awarded[msg.sender] < 2 ** 200); payable(msg.sender).transfer(owed[msg.sender]); } }";
    let project = Project::files(&[("foundry.toml", ""), ("src/A.sol", source)]);
    let calls = "award{value: 1000000}(bob); award{value: 1000000}(alice); alice: claim(); alice: claim()";
    given::store_finding(&project.path("corpus"), &project.root(), "A", calls, "profit");
    let text = report(&project);
    assert!(text.contains("The call pays `owed[") && text.contains("and does not reset it"), "{text}");
}

#[test]
fn a_stake_that_equals_the_reward_is_not_named_as_the_claim() {
    let source = "pragma solidity ^0.8.24;
        interface IERC20 { function transferFrom(address, address, uint) external returns (bool); }
        contract A { IERC20 token; mapping(address => uint) staked; constructor(IERC20 stake_) { token = stake_; }
            receive() external payable {}
            function stake(uint n) external { staked[msg.sender] += n; require(token.transferFrom(msg.sender, address(this), n)); }
            function claim() external { payable(msg.sender).transfer(staked[msg.sender]); } }";
    // Both oracles see this bug.
    let settings = ("bellwether.toml", "oracles.ether-theft = 'off'");
    let project = Project::files(&[("foundry.toml", ""), ("src/A.sol", source), settings]);
    let calls = "alice: stake(1); receive{value: 2}(); alice: claim(); alice: claim()";
    given::store_finding(&project.path("corpus"), &project.root(), "A", calls, "profit");
    let text = report(&project);
    assert!(text.contains("a claim can be repeated") && !text.contains("does not reset"), "{text}");
}

#[test]
fn a_likely_cause_is_named_only_if_one_function_stands_out() {
    let source = "pragma solidity ^0.8.24;
        contract A { uint public n; function up() external { n += 2; } function down() external { n -= 1; } }";
    let tests = |more: &str| {
        let test = format!(
            "pragma solidity ^0.8.24; import '../src/A.sol'; contract ATest {{ A a = new A();
            function test_both() public {{ a.up(); a.down(); revert('wrong'); }} {more} }}"
        );
        fuzz(&[("src/A.sol", source), ("test/A.t.sol", &test)], &[])
    };
    let text = tests("");
    assert!(text.contains("runs in 1 failing test") && !text.contains("likely cause"), "{text}");
    let text = tests("function test_up() public { a.up(); }");
    assert!(text.contains("likely cause of 1 failing test: `A.down`"), "{text}");
}

#[test]
fn the_worst_finding_comes_first() {
    let source = "pragma solidity ^0.8.24;
        contract A { uint n = 1; function set(uint m) external { n = m; }
            function share() external view returns (uint) { return 100 / n; }
            function check(uint m) external pure { assert(m != 77); } }";
    // The shorter sequence runs first, so the warning is found before the error.
    let files = [("src/A.sol", source), ("bellwether.toml", "oracles.compiler-check = 'warning'")];
    let text = fuzz(&files, &["set(0); share()", "set(2); set(3); check(77)"]);
    assert!(text.starts_with("error[assertion]") && text.contains("\nwarning[compiler-check]"), "{text}");
}
