//! The judges see every instance of a contract, and the deposits that a setup makes.

use crate::{client::project::Project, support::search::search_until};
use serde_json::Value;

const VM: &str = "interface Vm { function prank(address) external; function deal(address, uint) external; function warp(uint) external; }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";

const COIN: &str = "contract MockCoin { mapping(address => uint) public balanceOf; event Transfer(address indexed, address indexed, uint);
    constructor() { balanceOf[msg.sender] = 1e24; }
    function transfer(address to, uint n) external { balanceOf[msg.sender] -= n; balanceOf[to] += n; emit Transfer(msg.sender, to, n); } }";

/// The messages of the errors and warnings of a run on the contract `Bank`.
fn alarms(source: &str, test: &str, executions: &str) -> Vec<String> {
    let source = format!("pragma solidity ^0.8.24;\n{source}");
    let test = format!("pragma solidity ^0.8.24; import '../src/Bank.sol';\n{VM}\n{test}");
    let project = Project::files(&[("foundry.toml", ""), ("src/Bank.sol", &source), ("test/Bank.t.sol", &test)]);
    let output = crate::support::executable()
        .args(["fuzz", "--contract=Bank", "--workers=1", "--seed=1", "--format=json", "--executions", executions])
        .args(["--oracle=compiler-check=warning", "--oracle=token-standard=warning"])
        .current_dir(project.root())
        .output()
        .unwrap();
    let report: Value = serde_json::from_slice(&output.stdout).unwrap_or_else(|error| panic!("{error}: {output:?}"));
    assert!(report["executions"].as_u64() > Some(0), "{output:?}");
    let findings = report["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "information");
    findings.map(|it| it["message"].as_str().unwrap().to_owned()).collect()
}

/// The source has a finding with this title, and none once its `/*fix … */` comments are code.
#[track_caller]
fn check(title: &str, source: &str, test: &str) {
    let has_title = |found: &Vec<String>| found.iter().any(|message| message.starts_with(title));
    let found = search_until(|executions| alarms(source, test, &executions.to_string()), has_title);
    assert!(has_title(&found), "{found:?}");
    assert_eq!(alarms(&source.replace("/*fix", "").replace("*/", ""), test, "5000"), [""; 0]);
}

/// The members of a bank in which anyone can erase a deposit if `isShared`.
const ERASABLE: &str = "bool isShared; mapping(address => uint) held;
    function put() external payable { held[msg.sender] += msg.value; }
    function take() external { uint n = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(n); }
    function erase(address from) external {
        require(isShared || from == msg.sender); /*fix require(from == msg.sender); */
        held[from] = 0; }";
const SPOILED: &str = "anyone can lower another user's payout";

#[test]
fn a_second_instance_of_a_setup_or_a_test_is_judged() {
    let source = format!(
        "contract Bank {{ {ERASABLE} constructor(bool shared) {{ isShared = shared && msg.sender.code.length > 0; }} }}"
    );
    for (set_up, body) in [("new Bank(false); bank = new Bank(true);", ""), ("", "bank = new Bank(true);")] {
        let test = format!(
            "contract BankTest {{ Bank bank; receive() external payable {{}}
            function setUp() public {{ new Bank(false); {set_up} }}
            function test_it() public {{ {body} bank.put{{value: 1 ether}}(); bank.take(); }} }}"
        );
        check(SPOILED, &source, &test);
    }
}

#[test]
fn the_product_of_a_factory_is_judged() {
    let source = format!(
        "contract Branch {{ {ERASABLE} constructor() {{ isShared = true; }} }}
        contract Bank {{ function open() external returns (Branch) {{ return new Branch(); }} }}"
    );
    check(SPOILED, &source, "");
}

#[test]
fn a_product_behind_a_proxy_is_judged() {
    const SLOT: &str = "0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc";
    let in_slot = format!(
        "constructor(address to) {{ assembly {{ sstore({SLOT}, to) }} }}
        function logic() internal view returns (address to) {{ assembly {{ to := sload({SLOT}) }} }}"
    );
    let in_code = "address immutable kept; constructor(address to) { kept = to; }
        function logic() internal view returns (address) { return kept; }";
    for (proxy, logic) in [(&*in_slot, "; constructor(Branch given) { logic = given; }"), (in_code, "= new Branch();")]
    {
        let source = format!(
            "contract Branch {{ address immutable self = address(this); {} }}
            contract Front {{ {proxy} fallback() external payable {{ (bool ok,) = logic().delegatecall(msg.data); require(ok); }} }}
            contract Bank {{ Branch logic {logic} function open() external {{ new Front(address(logic)); }} }}",
            ERASABLE.replace("isShared ||", "self != address(this) ||")
        );
        check(SPOILED, &source, "");
    }
}

#[test]
fn a_product_that_needs_earlier_calls_is_judged() {
    let source = format!(
        "contract Branch {{ {ERASABLE} constructor() {{ isShared = true; }} }}
        contract Bank {{ mapping(address => bool) isMember; function join() external {{ isMember[msg.sender] = true; }}
            function open() external {{ require(isMember[msg.sender]); new Branch(); }} }}"
    );
    check(SPOILED, &source, "");
}

#[test]
fn a_product_is_held_to_its_token_standard() {
    let source = "contract Coin { mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
            event Transfer(address indexed, address indexed, uint); constructor(address first) { balanceOf[first] = 1e24; }
            function transfer(address to, uint n) external returns (bool) { uint had = balanceOf[to]; balanceOf[msg.sender] -= n;
                /*fix had = balanceOf[to]; */ balanceOf[to] = had + n; emit Transfer(msg.sender, to, n); return true; } }
        contract Bank { function issue() external { new Coin(msg.sender); } }";
    check("transfer creates tokens", source, "");
}

#[test]
fn a_multi_token_with_owners_is_not_held_to_erc721() {
    let source = "contract Bank { mapping(uint => address) public ownerOf; mapping(uint => address) public getApproved;
        constructor() { ownerOf[1] = msg.sender; } /*fix mapping(address => mapping(uint => uint)) public balanceOf; */
        function approve(address, uint id) external { require(ownerOf[id] == msg.sender); } }";
    check("approval is not recorded", source, "");
}

#[test]
fn the_creator_of_an_instance_is_no_attacker() {
    let source = "contract Branch { address public owner; uint public fee; constructor(address first) { owner = first; }
            function setFee(uint n) external { require(msg.sender == owner); fee = n; }
            function pass(address to) external { require(msg.sender == owner); owner = to; } }
        contract Bank { function open() external { new Branch(msg.sender); } function openFor(address to) external { new Branch(to); } }";
    assert_eq!(alarms(source, "", "5000"), [""; 0]);
}

/// A bank that takes deposits only during the `setUp()` of `savers`.
fn closed_bank(members: &str) -> String {
    format!(
        "contract Bank {{ bool isOpen = msg.sender.code.length > 0; address owner = msg.sender; mapping(address => uint) held;
        function put() external payable {{ require(isOpen); held[msg.sender] += msg.value; }}
        function close() external {{ require(msg.sender == owner); isOpen = false; }}
        {members} }}"
    )
}

fn savers(then: &str) -> String {
    format!(
        "contract BankTest {{ Bank bank; address ann = address(0xa0a0a0a0a0); address ben = address(0xb0b0b0b0b0);
        function save(address who) internal {{ vm.deal(who, 1 ether); vm.prank(who); bank.put{{value: 1 ether}}(); }}
        function setUp() public {{ bank = new Bank(); save(ann); save(ben); bank.close(); {then} }}
        function test_it() public {{}} }}"
    )
}

const TAKE: &str =
    "function take() external { uint n = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(n); }";

#[test]
fn a_deposit_of_the_setup_can_be_taken() {
    // Withdrawals are locked for years, so that the theft is the only finding.
    let members = "function take() external { require(block.timestamp > 3000 days); uint n = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(n); }
        function move(address from) external { /*fix require(from == msg.sender); */ uint n = held[from]; held[from] = 0; held[msg.sender] += n; }";
    check("anyone can take another account's deposit", &closed_bank(members), &savers(""));
}

#[test]
fn a_deposit_of_the_setup_can_be_spoiled() {
    let erase = "function erase(address who) external { /*fix require(who == msg.sender); */ held[who] = 0; }";
    check(SPOILED, &closed_bank(&[TAKE, erase].concat()), &savers(""));
}

#[test]
fn a_deposit_is_a_victim_after_a_wait_unless_it_has_expired() {
    let erase = "uint since = block.timestamp; function erase(address who) external {
        /*fix require(block.timestamp > since + 30 days); */ held[who] = 0; }";
    let source = closed_bank(&[TAKE, erase].concat());
    check(SPOILED, &source, &savers("vm.warp(block.timestamp + 60 days);"));
}

#[test]
fn the_depositors_of_the_setup_can_run_on_the_bank() {
    let take = "function take() external { uint n = held[msg.sender] * 3 / 2; /*fix n = held[msg.sender]; */
        held[msg.sender] = 0; payable(msg.sender).transfer(n); }";
    check("not all users can withdraw", &closed_bank(take), &savers(""));
}

#[test]
fn a_depositor_may_consent_in_the_setup() {
    let members = "mapping(address => bool) isWaived; function waive() external { isWaived[msg.sender] = true; }
        function erase(address who) external { require(isWaived[who]); held[who] = 0; }";
    let source = closed_bank(&[TAKE, members].concat());
    assert_eq!(alarms(&source, &savers("vm.prank(ann); bank.waive();"), "5000"), [""; 0]);
}

#[test]
fn a_reward_that_empties_the_contract_is_claimed_sooner() {
    let source = format!(
        "{COIN} contract Bank {{ MockCoin coin; address earner; uint since = block.timestamp; mapping(address => uint) owed;
        constructor(MockCoin paid) {{ coin = paid; if (msg.sender.code.length > 0) earner = msg.sender; }}
        function claim() external {{ require(msg.sender == earner);
            owed[msg.sender] += (block.timestamp - since) * 1e18; since = block.timestamp;
            uint n = owed[msg.sender]; /*fix owed[msg.sender] = 0; */ coin.transfer(msg.sender, n); }} }}"
    );
    let test = "contract BankTest { Bank bank;
        function setUp() public { MockCoin coin = new MockCoin(); bank = new Bank(coin); coin.transfer(address(bank), 1e24); }
        function test_it() public { vm.warp(block.timestamp + 1e6); bank.claim(); } }";
    check("a claim can be repeated", &source, test);
}

#[test]
fn a_division_by_zero_does_not_hide_an_exploit_that_passes_it() {
    let source = "contract Bank { address owner = msg.sender; uint parts = 2; mapping(address => uint) owed;
        function split(uint n) external { parts = n; }
        function award(address to) external payable { require(msg.sender == owner); owed[to] = msg.value / parts; }
        function claim() external { payable(msg.sender).transfer(owed[msg.sender]); } }";
    // Either of two oracles may report the exploit first.
    let has_both = |found: &Vec<String>| {
        found.iter().any(|it| it.starts_with("division by zero")) && found.iter().any(|it| it.ends_with("claim()"))
    };
    let found = search_until(|executions| alarms(source, "", &executions.to_string()), has_both);
    assert!(has_both(&found), "{found:?}");
}

#[test]
fn a_burn_that_is_only_logged_is_no_price() {
    let source = "contract Bank { mapping(address => uint) public balanceOf; event Transfer(address indexed, address indexed, uint);
        bool isOpen = msg.sender.code.length > 0; function close() external { isOpen = false; }
        function put() external payable { require(isOpen); balanceOf[msg.sender] += msg.value; emit Transfer(address(0), msg.sender, msg.value); }
        function take(uint n) external { /*fix balanceOf[msg.sender] -= n; */ emit Transfer(msg.sender, address(0), n); payable(msg.sender).transfer(n); } }";
    check("anyone can take ether", source, &savers(""));
}

#[test]
fn forced_ether_breaks_an_exact_balance() {
    let source = "contract Bank { mapping(address => uint) held; uint total;
        function put() external payable { held[msg.sender] += msg.value; total += msg.value; }
        function cash() internal view returns (uint) { return address(this).balance; }
        function take() external { uint funds = cash(); assert(funds == total /*fix || funds > total */);
            uint n = held[msg.sender]; held[msg.sender] = 0; total -= n; payable(msg.sender).transfer(n); } }";
    check("assertion can fail", source, "");
}
