//! Regression tests for contracts with dependencies.

use crate::{
    support::counterexamples::replay,
    workplace::{FOUNDRY, SOLC, Step, Workplace, address, step, take_twin, write},
};
use bellwether_finding::Finding;
use bellwether_world::{
    input::{InstanceId, Sequence},
    world::World,
};
use expect_test::{expect, expect_file};
use serde_json::json;

#[test]
fn circular_dependencies() {
    let system = Workplace::of_fixture("system");
    let harness = system.harness("", "Market");
    let step = |contract: &str, step: Step| {
        let mut json = step.json();
        json["contract"] = json!(contract);
        json
    };
    let [market, coin] = [0, 1].map(|id| World::address(InstanceId(id)).to_string());
    let sequence = json!([
        step("coin", self::step("owner", "constructor(address)", [&market])),
        step("Market", self::step("owner", "constructor(address)", [&coin])),
        step("Market", self::step("alice", "buy()", []).value("1")),
        step("coin", self::step("alice", "burn(uint256)", ["1"])),
        step("Market", self::step("bob", "audit()", [])),
    ]);
    let finding = system.finding_by(&harness, &sequence);
    system.check(&[finding], &[SOLC], &["--contracts", "."], |root| take_twin(root, "Market"));
    let text = std::fs::read_to_string(system.project.root.join("test/Market.bellwether.t.sol")).unwrap();
    expect_file!["Market.bellwether.t.sol"].assert_eq(&text);
}

#[test]
fn a_dependency_at_a_hard_coded_address() {
    let text = "pragma solidity ^0.8.20;
        interface IRegistry { function register(address who) external; function count() external view returns (uint256); }
        contract Registry { uint256 public count; constructor() { count = 1; }
            function register(address) external { count += 1; } }
        contract C {
            IRegistry constant REGISTRY = IRegistry(0x1820a4B7618BdE71Dce8cdc73aAB6C95905faD24);
            constructor() { REGISTRY.register(address(this)); }
            function check() external view { assert(REGISTRY.count() == 1); }
        }\n";
    let place = Workplace::of_files([("foundry.toml", ""), ("src/C.sol", text)]);
    let harness = place.harness("", "C");
    let step = |contract: &str, step: Step| {
        let mut json = step.json();
        json["contract"] = json!(contract);
        json
    };
    let finding = place.finding_by(
        &harness,
        &json!([
            step("registry", self::step("owner", "constructor()", [])),
            step("C", self::step("owner", "constructor()", [])),
            step("C", self::step("alice", "check()", [])),
        ]),
    );
    place.check(&[finding], &[SOLC], &[], |root| write(&root.join("src/C.sol"), &text.replace("== 1", "== 2")));
    let text = std::fs::read_to_string(place.project.root.join("test/C.bellwether.t.sol")).unwrap();
    let function = text.split("function test_").nth(1).unwrap();
    expect![[r#"
        check_doesNotPanic() public view {
                c.check();
            }

            // Runs creation code at a given address.
            function _deployAt(bytes memory code, uint256 value, address account) internal returns (address) {
                vm.etch(account, code);
                (bool success, bytes memory runtimeCode) = account.call{value: value}("");
                require(success, "a deployment reverted");
                vm.etch(account, runtimeCode);
                return account;
            }
        }

        interface Vm {
            function etch(address account, bytes calldata code) external;
            function getCode(string calldata artifact) external view returns (bytes memory code);
            function setNonceUnsafe(address account, uint64 nonce) external;
            function startPrank(address sender) external;
            function startPrank(address sender, address origin) external;
            function stopPrank() external;
        }
    "#]]
    .assert_eq(function);
}

/// Checks that the test of a fixture's bug fails, and passes with the fixed twin.
fn check_what_is_found(name: &str, contract: &str) {
    let system = Workplace::of_fixture(name);
    // A recorded counterexample keeps this independent of the search.
    let found = replay(name, &system.build, &system.project.config, 500).findings;
    let found = found.iter().find(|finding| finding.violation.oracle == "assertion" && finding.contract == contract);
    let found = Finding::clone(found.expect("its recorded counterexample shows it"));
    system.check(&[found], &[SOLC], &[], |root| take_twin(&root.join("src"), contract));
}

#[test]
fn a_pool_with_two_tokens() {
    check_what_is_found("pool", "StakingPool");
}

#[test]
fn a_market_with_a_price_feed_that_nothing_implements() {
    check_what_is_found("lending", "LendingMarket");
}

#[test]
fn a_treasury_behind_a_proxy() {
    check_what_is_found("treasury", "Treasury");
}

#[test]
fn a_governor_with_votes() {
    check_what_is_found("governor", "Governor");
}

#[test]
fn a_vault_on_a_vault() {
    check_what_is_found("wrapper", "Wrapper");
}

#[test]
fn a_pair_that_a_factory_creates() {
    let system = Workplace::of_fixture("pairs");
    let harness = system.harness("", "Factory");
    let tokens = ["token", "token2"].map(|name| harness.calls.instance(harness.calls.named(name).unwrap()).address);
    let [first, second] = tokens.map(|token| token.to_string());
    let call = |contract: &str, step: Step| {
        let mut json = step.json();
        json["contract"] = json!(contract);
        json
    };
    let deploy = |contract: &str| call(contract, step("owner", "constructor(string,string)", ["\"T\"", "\"T\""]));
    let mut sequence = vec![
        deploy("token"),
        deploy("token2"),
        call("Factory", step("owner", "constructor()", [])),
        call("Factory", step("alice", "createPair(address,address)", [&first, &second])),
    ];
    // The pair's address follows from the factory's and from the code.
    let mut created = None;
    let prefix = Sequence::from_json(&json!(sequence), &harness.calls).unwrap();
    harness.run(&mut harness.executor(), &prefix, |step| created = step.after.created().next());
    let pair = created.unwrap().to_string();
    let on_pair = |step: Step| {
        let mut json = call("pair", step);
        json["address"] = json!(pair);
        json
    };
    let (out0, out1, paid) = if tokens[0] < tokens[1] { ("0", "1", "token") } else { ("1", "0", "token2") };
    let paid = if tokens[0] < tokens[1] { paid } else { "token" };
    sequence.extend([
        call("token", step("owner", "mint(address,uint256)", [&pair, "2"])),
        call("token2", step("owner", "mint(address,uint256)", [&pair, "2"])),
        on_pair(step("alice", "mint(address)", [&address("alice")])),
        call(paid, step("owner", "mint(address,uint256)", [&pair, "1"])),
        on_pair(step("bob", "swap(uint256,uint256,address,bytes)", [out0, out1, &address("bob"), "0x"])),
    ]);
    let finding = system.finding_by(&harness, &json!(sequence));
    system.check(&[finding], &[SOLC], &[], |root| {
        take_twin(&root.join("src"), "Pair");
        std::fs::remove_file(root.join("src/FactoryFixed.sol")).unwrap();
    });
    let text = std::fs::read_to_string(system.project.root.join("test/Factory.bellwether.t.sol")).unwrap();
    expect_file!["Factory.bellwether.t.sol"].assert_eq(&text);
}

#[test]
fn a_vault_on_a_built_in_token() {
    let text = "pragma solidity ^0.8.20;
        interface IERC20 { function transferFrom(address, address, uint256) external; }
        library Lib { function pull(address t, uint256 n) internal {
            (bool ok,) = t.call(abi.encodeCall(IERC20.transferFrom, (msg.sender, address(this), n))); require(ok && t.code.length > 0); } }
        contract C { address t; uint256 held; constructor(address t_) { t = t_; }
            function put(uint256 n) external { Lib.pull(t, n); held += n; assert(held == 0); } }\n";
    let place = Workplace::of_files([("foundry.toml", ""), ("src/C.sol", text)]);
    let found = crate::support::campaign::fuzz_contracts(&place.build, &place.project.config, 1, 500, &["C"])
        .findings
        .remove(0);
    assert!(found.sequence.to_json(&found.harness.calls).to_string().contains("mockToken"));
    place
        .check(&[(*found).clone()], &[SOLC], &[], |root| write(&root.join("src/C.sol"), &text.replace("== 0", ">= n")));
}

/// Finds the `assert` of `A` that needs a working `Pair`, and checks its test under forge.
fn check_with_pair(pair: &str) {
    let source = format!(
        "pragma solidity ^0.8.20; interface ICoin {{ function tag() external view returns (uint); }}
        contract Coin {{ uint public tag = 1; }} contract Pair {{ uint public count; {pair} }}
        contract A {{ Pair pair; uint seen; constructor(Pair it) {{ pair = it; }}
            function step() external {{ uint had = pair.count(); pair.bump(); seen += pair.count() - had; }}
            function check() external view {{ assert(seen < 2); }} }}"
    );
    let place = Workplace::of_files([("foundry.toml", ""), ("src/A.sol", &source)]);
    let finding = place.first_found("A", |it| it.violation.oracle == "assertion").unwrap();
    place
        .check(&[finding], &[SOLC], &[], |root| write(&root.join("src/A.sol"), &source.replace("assert(", "require(")));
}

#[test]
fn a_locked_dependency_gets_a_proxy() {
    check_with_pair(
        "bool ready = true; uint size; modifier initializer() { require(!ready); ready = true; _; }
        function prepare() external initializer { size = 1; }
        function bump() external { require(size > 0); count += size; }",
    );
}

#[test]
fn a_dependency_gets_distinct_instances_for_types_that_overlap() {
    check_with_pair(
        "constructor(Coin one, ICoin other) { require(address(one) != address(other) && one.tag() == other.tag()); }
        function bump() external { count += 1; }",
    );
}

#[test]
fn tests_of_a_batch_a_crowd_an_unusual_token_and_the_gas_cap() {
    const SOURCE: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.28;
interface IERC20 {
    function transfer(address, uint256) external returns (bool);
    function transferFrom(address, address, uint256) external returns (bool);
}
contract Till {
    bool transient isFree;
    function tryOut() external { isFree = true; }
    function buy() external view { assert(!isFree); }
}
contract Club {
    uint256 size;
    mapping(address => bool) has;
    function join() external payable { require(!has[msg.sender] && msg.value == 1); has[msg.sender] = true; size++; }
    function draw() external view { assert(size != 7); }
}
contract Depot {
    IERC20 token;
    uint256 left;
    constructor(IERC20 token_) { token = token_; }
    function put() external {
        (bool ok,) = address(token).call(abi.encodeCall(token.transferFrom, (msg.sender, address(this), 1)));
        require(ok && address(token).code.length > 0);
        left++;
    }
    /// #succeeds_if left > 0;
    function take() external { left--; token.transfer(msg.sender, 1); }
}
contract Filler {
    uint256[] items;
    /// #succeeds_if true;
    function fill() external { for (uint256 i; i < 1400; i++) items.push(1); }
}
";
    let place = Workplace::of_files([FOUNDRY, ("src/All.sol", SOURCE)]);
    let found = |contract| place.first_found(contract, |finding| finding.level.is_serious()).expect(contract);
    place.check(&["Till", "Club", "Depot", "Filler"].map(found), &[SOLC], &[], |root| {
        let fixed = SOURCE
            .replace("isFree = true;", "")
            .replace("size != 7", "size < 1000")
            .replace(
                "token.transfer(msg.sender, 1);",
                "(bool ok,) = address(token).call(abi.encodeCall(token.transfer, (msg.sender, 1))); require(ok);",
            )
            .replace("1400", "14");
        write(&root.join("src/All.sol"), &fixed);
    });
}
