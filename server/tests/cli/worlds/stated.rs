//! The worlds that a user states: instances in `[world]`, and the `setUp()` that the quick fix writes.

use crate::client::project::Project;
use serde_json::Value;
#[cfg(unix)]
use {
    crate::client::{Client, project::position, uri},
    serde_json::json,
};

/// The JSON report of a short run on one contract.
fn report(project: &Project, contract: &str) -> Value {
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--executions=3000", "--format=json", "--contract", contract]);
    serde_json::from_slice(&command.current_dir(project.root()).output().unwrap().stdout).unwrap()
}

fn failing_lines(report: &Value) -> Vec<u64> {
    crate::support::assert_fuzzed(report);
    report["findings"].as_array().unwrap().iter().map(|it| it["line"].as_u64().unwrap()).collect()
}

const DESK: &str = "pragma solidity ^0.8.20;
    interface IERC20 { function transfer(address, uint) external returns (bool); function decimals() external view returns (uint8); }
    contract Rate { uint public value; constructor(uint value_) { require(value_ > 0, 'zero rate'); value = value_; } }
    contract Doubled { uint public value; constructor(address rate, address) { value = 2 * Rate(rate).value(); } }
    contract Desk {
        uint price; uint decimals; Rate spare;
        constructor(Doubled source, IERC20 token) { price = source.value(); decimals = token.decimals(); }
        function initialize(Rate spare_) external { require(address(spare) == address(0)); spare = spare_; }
        function stated() external view { assert(price != 14 || decimals != 6 || spare.value() != 9); }
        function varied() external view { assert(price == 14); }
    }";

fn desk(world: &str) -> Value {
    let settings = format!("[world.Desk]\n{world}");
    report(&Project::files(&[("foundry.toml", ""), ("src/Desk.sol", DESK), ("bellwether.toml", &settings)]), "Desk")
}

#[test]
fn added_instances_serve_as_arguments_and_in_calls() {
    for key in ["constructor", "parameters"] {
        let report = desk(&format!(
            "instances = {{ doubled = 'Doubled(seven, Desk)', nine = 'Rate(9)', seven = 'Rate(7)', usdc = 'BuiltinUSDC' }}
            {key}.source = 'doubled'
            calls = ['initialize(nine)', 'usdc.mint(Desk, 5)']"
        ));
        assert_eq!(failing_lines(&report), [9], "{report:#}");
    }
}

#[test]
fn a_wrong_instance_is_reported_with_its_line_and_a_remedy() {
    for (entry, problem, remedy) in [
        ("a = 'Rat(1)'", "no deployable contract `Rat`", "`Rate`"),
        ("a = 'IERC20'", "no deployable contract `IERC20`", "write `Contract`"),
        ("a = 'Rate(1, 2)'", "`instances.a`", "give the arguments of `Rate(uint256 value_)`"),
        ("a = 'Rate(1'", "end with `)`", "give the arguments"),
        ("a = 'Doubled(b, Desk)'", "named `b`", "give the arguments"),
        ("a = 'Rate(0)'", "zero rate", "arguments that it accepts"),
        ("alice = 'Rate(1)'", "has this name", "choose another"),
        ("'a b' = 'Rate(1)'", "not an identifier", "choose one"),
    ] {
        let report = desk(&format!("instances.{entry}"));
        let errors = report["errors"].to_string();
        assert!(["bellwether.toml:2", problem, remedy].iter().all(|it| errors.contains(it)), "{entry}: {errors}");
        assert_eq!(report["executions"], 0, "{entry}");
    }
}

/// Applies the `setUp()` quick fix to `Sale`, whose `buy` needs a password, and adds the call that gives it. Checks that
/// `buy` then fails its assertion, both for the fuzzer and under forge. Returns the file as it was written.
#[cfg(unix)]
fn corrected_world(definitions: &str) -> String {
    use crate::{client::project::newest_compiler, support::forge};
    let source = format!(
        "pragma solidity ^0.8.20;
        abstract contract Gated {{
            bool isOpen;
            function open(uint code) external {{ require(sha256(abi.encode(code)) == 0x79b21cf063351a4e2df08b7f24585ffe410ffcd8bd9c3d299360364d60e9bb2c); isOpen = true; }}
            function buy() external {{ require(isOpen); pay(); assert(false); }}
            function pay() internal virtual;
        }}
        interface IERC20 {{ function transferFrom(address, address, uint) external returns (bool); }}
        {definitions}"
    );
    let project = Project::files(&[("foundry.toml", ""), ("src/Sale.sol", &source)]);
    let (sale, at) = (project.path("src/Sale.sol"), position(&source, "Sale is Gated"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&sale);
    let request = json!({ "textDocument": { "uri": uri(&sale) }, "range": { "start": at, "end": at }, "context": { "diagnostics": [] } });
    let action = crate::support::poll::poll("the quick fix", || {
        let actions = client.request("textDocument/codeAction", request.clone());
        actions.as_array()?.iter().find(|it| it["title"] == "Write a setUp() that deploys Sale").cloned()
    });
    client.shut_down_while_fuzzing();
    project.apply(&action["edit"]);
    let written = std::fs::read_to_string(project.path("test/SaleWorld.t.sol")).unwrap();
    assert_eq!(forge::forge_fmt(&project.path("test/SaleWorld.t.sol")), "");

    let corrected = written.replacen("\n    }\n", "\n        sale.open(7391256084);\n    }\n", 1);
    project.write("test/SaleWorld.t.sol", &corrected);
    let report = report(&project, "Sale");
    assert_eq!(failing_lines(&report), [5], "{written}\n{report:#}");
    assert_eq!(report["findings"][0]["suite"], "SaleWorld");

    let test = "import './SaleWorld.t.sol'; interface Pranks { function prank(address) external; }
        contract BuyTest is SaleWorld { function test_buy() public { Pranks(address(vm)).prank(bob); sale.buy(); } }";
    project.write("test/Buy.t.sol", test);
    let ran = forge::forge_test(&project.root(), &[newest_compiler().0.split('+').next().unwrap()], &[]);
    let expected = ("BuyTest::test_buy".to_owned(), "panic: assertion failed (0x01)".to_owned());
    assert_eq!(ran.failed, [expected], "{written}\n{}", ran.output);
    written
}

#[cfg(unix)]
#[test]
fn the_written_world_has_mocks_stubs_funding_and_predicted_addresses() {
    let written = corrected_world(
        "interface IRates { function rate(uint day) external view returns (uint); }
        contract Till { Sale immutable sale; constructor(Sale sale_) { sale = sale_; } function ring() external view { require(msg.sender == address(sale)); } }
        contract Sale is Gated {
            struct Terms { uint cap; address[] admins; }
            IERC20 token; IRates rates; Till till;
            constructor(IERC20 token_, IRates rates_, Till till_, Terms memory terms) { require(terms.cap > 0); token = token_; rates = rates_; till = till_; }
            function pay() internal override { require(token.transferFrom(msg.sender, address(this), 1) && rates.rate(1) > 0); till.ring(); }
        }",
    );
    for part in [
        "token = new BuiltinERC20();",
        "new Till(Sale(predictedSale))",
        "token.mint(accounts[i], 1e21);",
        "vm.mockCall(rates, ",
    ] {
        assert!(written.contains(part), "{part}: {written}");
    }
}

#[cfg(unix)]
#[test]
fn the_written_world_initializes_the_projects_proxy() {
    let written = corrected_world(
        "contract Front {
            address immutable logic;
            constructor(address logic_, bytes memory data) { logic = logic_; (bool ok,) = logic_.delegatecall(data); require(ok); }
            fallback(bytes calldata data) external returns (bytes memory) {
                (bool ok, bytes memory out) = logic.delegatecall(data);
                if (!ok) assembly { revert(add(out, 32), mload(out)) }
                return out;
            }
        }
        contract Sale is Gated {
            uint cap = 1;
            function initialize(uint cap_) external { require(cap == 0 && cap_ > 1); cap = cap_; }
            function pay() internal view override { require(cap > 1); }
        }",
    );
    assert!(written.contains("new Front(") && written.contains("abi.encodeCall(sale.initialize"), "{written}");
}

#[cfg(unix)]
#[test]
fn the_written_world_calls_the_factory() {
    let written = corrected_world(
        "contract Maker { uint public fee = 1; Sale public last; function make() external { last = new Sale(); } }
        contract Sale is Gated { uint fee = Maker(msg.sender).fee(); function pay() internal view override { require(fee == 1); } }",
    );
    assert!(written.contains("maker.make();"), "{written}");
}

#[cfg(unix)]
#[test]
fn the_written_world_has_the_answers_that_the_fuzzer_needed_to_deploy() {
    let written = corrected_world(
        "interface IGate { function version() external view returns (uint256); }
        contract Sale is Gated { constructor(IGate gate) { require(gate.version() == 47); } function pay() internal override {} }",
    );
    assert!(written.contains("vm.mockCall(") && written.contains("47"), "{written}");
}

#[test]
fn a_world_whose_set_up_reverts_is_reported() {
    let world = "import '../src/Desk.sol'; contract RateWorld { function setUp() public { new Rate(0); } }";
    let project = Project::files(&[("foundry.toml", ""), ("src/Desk.sol", DESK), ("test/RateWorld.t.sol", world)]);
    let report = report(&project, "Rate").to_string();
    assert!(report.contains("`RateWorld` is not used as a world") && report.contains("zero rate"), "{report}");
}
