//! `bellwether explain`.

use crate::{client::project::Project, dap::adapter::Adapter, support::executable};
use serde_json::{Value, json};

const MARKET: &str = r#"pragma solidity ^0.8.20;
contract Market {
    struct Offer { address maker; uint96 price; uint256 deadline; }
    address public owner = msg.sender;
    uint256 public feeRate;
    uint256 public fees;
    uint256 public count;
    bool public paused;
    mapping(uint256 => address) public holder;
    mapping(uint256 => Offer) public offers;
    mapping(address => uint256) public owed;
    error NotHolder(address who);
    function setFee(uint256 rate) external { require(msg.sender == owner, "owner"); require(rate <= 1000, "rate"); feeRate = rate; }
    function pause(bool on) external { require(msg.sender == owner, "owner"); paused = on; }
    function mint() external returns (uint256 id) { require(!paused, "paused"); id = ++count; holder[id] = msg.sender; }
    function offer(uint256 id) external payable {
        require(!paused, "paused");
        require(holder[id] != address(0) && offers[id].maker == address(0) && msg.value > 0, "bad");
        offers[id] = Offer(msg.sender, uint96(msg.value), block.timestamp + 7 days);
    }
    function accept(uint256 id) external {
        Offer memory it = offers[id];
        if (msg.sender != holder[id]) revert NotHolder(msg.sender);
        require(block.timestamp < it.deadline, "expired");
        uint256 fee = it.price * feeRate / 10000;
        fees += fee;
        owed[msg.sender] += it.price - fee;
        holder[id] = it.maker;
        delete offers[id];
    }
    function withdraw(uint256 amount) external {
        require(!paused, "paused");
        owed[msg.sender] -= amount;
        payable(msg.sender).transfer(amount);
    }
    function never(bytes32 code) external { require(keccak256(abi.encode(code)) == bytes32(uint256(7)), "code"); count = 0; }
}
"#;

fn explain(project: &Project, arguments: &str) -> (i32, String) {
    let mut command = executable();
    command.args(["explain", "--executions=20000", "--workers=1", "--seed=1"]).args(arguments.split(' '));
    let output = command.current_dir(project.root()).output().unwrap();
    (output.status.code().unwrap(), String::from_utf8([output.stdout, output.stderr].concat()).unwrap())
}

fn facts(project: &Project, subject: &str) -> Vec<Value> {
    let (code, text) = explain(project, &format!("{subject} --format=json"));
    assert_eq!(code, 0, "{text}");
    serde_json::from_str::<Value>(&text).unwrap()["functions"].as_array().unwrap().clone()
}

fn fact<'a>(function: &'a Value, topic: &str) -> &'a Value {
    let found = function["facts"].as_array().unwrap().iter().find(|fact| fact["topic"] == topic);
    found.unwrap_or_else(|| panic!("no `{topic}` in {function}"))
}

#[track_caller]
fn assert_has(function: &Value, topic: &str, part: &str) {
    let text = fact(function, topic)["text"].as_str().unwrap().replace('`', "");
    assert!(text.contains(part), "{topic}: {text}");
}

#[test]
fn the_facts_of_a_function_name_its_roles_boundaries_and_effects() {
    let project = Project::files(&[("src/Market.sol", MARKET)]);
    let all = facts(&project, "Market");
    let of = |name: &str| all.iter().find(|function| function["function"] == name).unwrap();
    assert!(all.iter().all(|function| function["facts"].as_array().unwrap().len() < 10));

    let accept = of("accept");
    assert_has(accept, "who", "(holder[1]); reverts for");
    assert_has(accept, "when", "succeeds at offers[1].deadline − 1, reverts at offers[1].deadline with \"expired\"");
    assert_has(accept, "rounds", "fees down");
    assert_has(accept, "clears", "all of offers[1]");
    assert_has(accept, "again", "reverts with NotHolder");
    assert_has(accept, "while", "paused is true, it still succeeds");
    assert_has(of("offer"), "while", "paused is true, it reverts with \"paused\"");
    assert_eq!(fact(accept, "who")["annotation"], "#reverts_if msg.sender != holder[id];");
    assert_eq!(fact(accept, "when")["annotation"], "#reverts_if block.timestamp >= offers[id].deadline;");
    assert_has(of("setFee"), "limits", "at 1000, reverts at 1000 + 1");
    assert_has(of("offer"), "moves", "market +1 ether");
    assert_has(of("never"), "blocked", "keccak256(abi.encode(code)) == bytes32(uint256(7)) was false");

    let mut command = executable();
    command.arg("dap").current_dir(project.root());
    let mut adapter = Adapter::start(command);
    let stopped = adapter.launch(json!({ "run": fact(accept, "when")["runs"][0]["run"] }));
    assert!(stopped["text"].as_str().unwrap().contains("block.timestamp < it.deadline was false"), "{stopped}");
}

#[test]
fn a_function_with_many_paths_and_a_wide_struct_says_what_is_left_out() {
    let members = String::from_iter((0..20).map(|at| format!("uint8 m{at}; ")));
    let paths = String::from_iter((0..12).map(|at| format!("if (kind == {at}) {{\nseen[{at}] = it.m{at} + 1;\n}}\n")));
    let source = format!(
        "pragma solidity ^0.8.20; contract A {{ struct Wide {{ {members} }} mapping(uint => uint) seen;
        function route(uint8 kind, Wide calldata it) external {{\n{paths} }} }}"
    );
    let route = &facts(&Project::files(&[("src/A.sol", &source)]), "A.route")[0];
    assert_has(route, "also", "sets seen[");
    let left_out = route["left_out"].to_string();
    assert!(left_out.contains("the paths through lines") && left_out.contains("the limits of structs"), "{left_out}");
}

#[test]
fn a_call_that_its_sender_cannot_pay_is_no_fact() {
    let source = r#"pragma solidity ^0.8.20; contract A { uint held;
        function put() external payable { require(msg.value > msg.sender.balance, "small"); held += msg.value; } }"#;
    let (code, text) = explain(&Project::files(&[("src/A.sol", source)]), "A.put");
    assert!(code == 0 && text.contains("held = ") && !text.contains("cannot pay"), "{text}");
}

#[test]
fn hashed_slots_and_inherited_functions_are_not_left_out_silently() {
    let base = "pragma solidity ^0.8.20; contract Base { uint n; function inherited() external { n++; } }";
    let source = "pragma solidity ^0.8.20; import '../lib/base/Base.sol';
        contract A is Base { function lock() external { assembly { sstore(0x123456789abcdef, 1) } } }";
    let project = Project::files(&[("src/A.sol", source), ("lib/base/Base.sol", base), ("foundry.toml", "")]);
    let (code, text) = explain(&project, "A");
    assert!(code == 0 && text.contains("storage without a name") && text.contains("`A.inherited`"), "{text}");
}

#[test]
fn a_wrong_name_gets_the_right_one() {
    let project = Project::files(&[("src/Market.sol", MARKET)]);
    for (subject, words) in [("Markt.mint", "did you mean `Market`"), ("Market.acept", "did you mean `accept`")] {
        let (code, text) = explain(&project, subject);
        assert!(code == 2 && text.contains(words), "{text}");
    }
}
