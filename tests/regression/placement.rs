//! Where a finding is shown, and how serious it is, when dependencies and mocks take part.

use crate::{
    support::recordings,
    workplace::{FOUNDRY, Workplace, deployed, step},
};
use bellwether_finding::Saved;
use bellwether_source::project::{Config, Level};

const LIBRARY: &str = "pragma solidity ^0.8.20;
abstract contract Capped {
    function _hook() internal virtual;
    function _check(uint256 amount) internal {
        _hook();
        assert(amount < 10);
    }
    function inherited(uint256 amount) external { _check(amount); }
}
";

const USER: &str = r#"pragma solidity ^0.8.20;
import "../lib/capped/Capped.sol";
contract Jar is Capped {
    uint256 calls;
    function _hook() internal override { calls += 1; }
    function put(uint256 amount) external {
        _check(1);
        _check(amount);
    }
}
"#;

#[test]
fn a_failure_in_a_dependency_is_shown_at_its_call_site() {
    let finding = |library: &str, user: &str, function| {
        let place = Workplace::of_files([FOUNDRY, ("lib/capped/Capped.sol", library), ("src/Jar.sol", user)]);
        place.finding("Jar", deployed([]), [step("alice", function, ["10"])]).under(&place.project.config)
    };
    let [put, inherited] = ["put(uint256)", "inherited(uint256)"].map(|function| finding(LIBRARY, USER, function));
    assert_eq!(
        (put.file.as_str(), put.span.text(USER), inherited.span.text(USER)),
        ("src/Jar.sol", "_check(amount)", "Jar")
    );
    assert_eq!(put.dependency_line(), Some(("lib/capped/Capped.sol", 6)));
    assert_eq!(put.id, inherited.id, "the id is that of the dependency's line");
    assert_eq!(put.ignored, None);

    let mut old = put.to_json(".");
    old["file"] = old.as_object_mut().unwrap().remove("dependency").unwrap()["file"].take();
    for json in [put.to_json("."), old] {
        assert_eq!(Saved::read(&json).unwrap().recognise(&put.harness.build, &[put.violation]), [put.violation]);
    }
    let ignoring =
        |text: &str, line: &str| text.replace(line, &format!("{line} // bellwether-ignore assertion: capped"));
    assert!(finding(&ignoring(LIBRARY, "< 10);"), USER, "put(uint256)").ignored.is_some());
    assert!(finding(LIBRARY, &ignoring(USER, "_check(amount);"), "put(uint256)").ignored.is_some());
}

const MOCK: &str = "pragma solidity ^0.8.20;
contract MockCoin {
    mapping(address => uint256) public balanceOf;
    uint256 public price = 1;
    function mint(address to, uint64 amount) external { balanceOf[to] += amount; }
    function wipe(address from) external { balanceOf[from] = 0; }
    function crash() external { price = 0; }
}
";

const POOL: &str = r#"pragma solidity ^0.8.20;
import "./mocks/MockCoin.sol";
contract Pool {
    MockCoin coin;
    uint256 booked;
    constructor(MockCoin coin_) { coin = coin_; }
    function sync() external { booked = coin.balanceOf(address(this)); }
    function solvent() external view { assert(coin.balanceOf(address(this)) >= booked); }
    function empty() external view { assert(booked == 0); }
    function quote() external view returns (uint256) { return 100 / coin.price(); }
}
"#;

#[test]
fn a_helper_of_a_mock_causes_no_error() {
    let levels = |name: &str, folder: &str| {
        let [coin, pool, path] =
            [MOCK, POOL, "src/mocks/MockCoin.sol"].map(|text| text.replace("MockCoin", name).replace("mocks", folder));
        let place = Workplace::of_files([FOUNDRY, (&path, &coin), ("src/Pool.sol", &pool)]);
        let config = Config { fails_on_patterns: true, ..place.project.config.clone() };
        let found = recordings::findings(&place.build, &config, &["Pool"]);
        ["solvent()", "empty()", "quote()"]
            .map(|last| found.iter().find(|it| it.message.ends_with(last)).map(|it| it.level <= Level::Warning))
    };
    assert_eq!(levels("Coin", "coins"), [Some(true); 3]);
    assert_eq!(levels("MockCoin", "mocks"), [None, Some(true), Some(false)]);
}
