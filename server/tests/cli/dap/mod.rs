//! `bellwether dap`, and the causes that a report gives.

pub(crate) mod adapter;
mod watches;

use crate::{client::project::Project, support::executable};
use adapter::Adapter;
use bellwether_source::compile::project_folder;
use expect_test::expect;
use serde_json::json;

const SHOP: &str = r#"pragma solidity ^0.8.20;
contract Shop {
    enum Kind { Plain, Gift }
    struct Order { uint64 count; int32 discount; Kind kind; string note; }
    Order[] orders;
    mapping(address => uint256) public owed;
    modifier below(uint256 count, uint256 limit) {
        require(count > 0 && count < limit, "count");
        _;
    }
    function order(uint64 count, string calldata note) external below(count, 50) {
        Order memory made = Order(count, -3, Kind.Gift, note);
        uint256[] memory prices = new uint256[](2);
        for (uint256 i; i < 2; i++) {
            prices[i] = price(count + i);
        }
        orders.push(made);
        Order storage kept = orders[orders.length - 1];
        owed[msg.sender] += prices[1] + kept.count;
    }
    function price(uint256 count) internal pure returns (uint256 total) {
        total = count * 10;
    }
    function spin(uint256 rounds) external pure returns (uint256 sum) {
        for (uint256 i; i < rounds; i++) sum += i;
        assembly { sum := add(sum, 1) }
        require(sum < 7, "spun");
    }
}
contract ShopTest {
    Shop shop;
    function setUp() public { shop = new Shop(); }
    function test_order() public {
        shop.order(4, "tea");
        shop.order(50, "more");
    }
    function test_spin() public view {
        shop.spin(150_000);
    }
}
"#;

fn start(project: &Project) -> Adapter {
    let mut command = executable();
    command.arg("dap").current_dir(project.root());
    Adapter::start(command)
}

fn shop(configuration: &str) -> Project {
    Project::files(&[("foundry.toml", configuration), ("test/Shop.t.sol", SHOP)])
}

fn run(project: &Project, arguments: &str) -> String {
    let output = executable().args(arguments.split(' ')).current_dir(project.root()).output().unwrap();
    String::from_utf8(output.stdout).unwrap()
}

fn call_stack(adapter: &mut Adapter) -> String {
    adapter.frames().iter().map(|frame| format!("{}: {}\n", frame["line"], frame["name"].as_str().unwrap())).collect()
}

fn scope(adapter: &mut Adapter, name: &str) -> String {
    adapter.scope(name).iter().map(|(name, value)| format!("{name} = {value}\n")).collect()
}

#[test]
fn a_test_stops_at_its_revert_and_shows_the_same_locals_in_every_kind_of_build() {
    for configuration in
        ["", "[profile.default]\noptimizer = true", "[profile.default]\noptimizer = true\nvia_ir = true"]
    {
        let project = shop(configuration);
        let mut adapter = start(&project);
        let stopped = adapter.launch(json!({ "test": "ShopTest.test_order" }));
        assert_eq!(stopped["text"], "reverts at test/Shop.t.sol:8: count < limit was false (50 < 50)");
        expect![[r#"
            8: Shop.below
            11: Shop.order(50, "more")
            35: ShopTest.test_order()
            0: 3. forge: test_order() → revert "count"  (test/Shop.t.sol:33)
        "#]]
        .assert_eq(&call_stack(&mut adapter));

        adapter.set_breakpoints(&project.path("test/Shop.t.sol"), json!([{ "line": 19 }]));
        assert_eq!(adapter.go("reverseContinue"), "breakpoint");
        expect![[r#"
            count = 4
            note = "tea"
            made = {count: 4, discount: -3, kind: Gift, note: "tea"}
            prices = [40, 50]
            kept = {count: 4, discount: -3, kind: Gift, note: "tea"}
        "#]]
        .assert_eq(&scope(&mut adapter, "Locals"));
        assert_eq!(adapter.evaluate("prices[1] + kept.count").as_deref(), Ok("54"));
        assert!(adapter.evaluate("nothing").unwrap_err().contains("nothing"));
    }
}

#[test]
fn steps_go_into_over_and_out_of_calls_and_a_condition_picks_a_round_of_a_loop() {
    let project = shop("");
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "ShopTest.test_order", "stopOnEntry": true }));
    let file = project.path("test/Shop.t.sol");
    let set = adapter.set_breakpoints(&file, json!([{ "line": 15, "condition": "i == 1" }, { "line": 25 }]));
    assert_eq!((&set[0]["verified"], &set[1]["verified"]), (&json!(true), &json!(false)));
    assert_eq!(adapter.go("continue"), "breakpoint");
    assert_eq!(adapter.evaluate("prices").as_deref(), Ok("[40, 0]"));
    adapter.set_breakpoints(&file, json!([]));
    let lines = ["stepIn", "stepOut", "stepBack", "next"].map(|step| {
        adapter.go(step);
        adapter.frames()[0]["line"].as_u64().unwrap()
    });
    assert_eq!(lines, [22, 15, 15, 14]);

    // The run keeps the text that it was made from.
    project.write("test/Shop.t.sol", &format!("\n{SHOP}"));
    let source = adapter.frames()[0]["source"].clone();
    let text = adapter.request("source", json!({ "sourceReference": source["sourceReference"] }));
    assert_eq!(text["content"], SHOP);
}

#[test]
fn a_finding_is_stepped_backwards_into_the_transaction_that_wrote_the_value() {
    const DUES: &str = "pragma solidity ^0.8.20;
contract Dues {
    uint256 paid;
    function pay(bool late) external {
        credit(late ? 1030 : 1000);
    }
    function credit(uint256 amount) private {
        paid = amount;
    }
    function close() external view {
        assert(paid <= 1000);
    }
}
";
    let project = Project::files(&[("Dues.sol", DUES)]);
    let report = run(&project, "fuzz --seed=1 --workers=1 --executions=2000 --fail-fast");
    assert!(report.contains("paid became 1030 at Dues.sol:8, in credit(1030), called by pay(true)"), "{report}");
    let id = report.split_once("; id ").unwrap().1.lines().next().unwrap();
    let mut adapter = start(&project);
    assert_eq!(adapter.launch(json!({ "finding": id }))["reason"], "exception");
    expect![[r#"
        paid = 1030  (written at Dues.sol:8)
    "#]]
    .assert_eq(&scope(&mut adapter, "State"));
    adapter.set_breakpoints(&project.path("Dues.sol"), json!([{ "line": 8 }]));
    adapter.go("reverseContinue");
    expect![[r#"
        8: Dues.credit(1030)
        5: Dues.pay(true)
        0: 2. alice: pay(true) → ok  (Dues.sol:4)
    "#]]
    .assert_eq(&call_stack(&mut adapter));
    assert_eq!(adapter.evaluate("paid").as_deref(), Ok("0"));
    assert_eq!(adapter.go("continue"), "exception");
}

#[test]
fn the_parameters_of_a_constructor_that_starts_with_a_constant_are_right() {
    const CLOCK: &str = "pragma solidity ^0.8.20;
uint32 constant SHORTEST = 2 * 1 hours;
contract Clock {
    constructor(uint32 length, uint32 offset) {
        if (length < SHORTEST) revert();
        require(offset == 0);
    }
}
contract ClockTest {
    function test_new() public { new Clock(86400, 5); }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("test/Clock.t.sol", CLOCK)]);
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "ClockTest.test_new" }));
    assert_eq!(scope(&mut adapter, "Locals"), "length = 86400\noffset = 5\n");
}

#[test]
fn a_proxy_that_the_failing_test_creates_has_a_name_and_named_storage() {
    const TILL: &str = "pragma solidity ^0.8.20;
contract Till {
    mapping(uint256 => uint256) cash;
    function put(uint256 drawer) external { cash[drawer] = 9; }
    function close(uint256 drawer) external view { require(cash[drawer] == 0); }
}
contract Forwarder {
    address immutable code = address(new Till());
    fallback() external {
        (bool ok,) = code.delegatecall(msg.data);
        require(ok);
    }
}
contract TillTest {
    function test_close() public {
        Till till = Till(address(new Forwarder()));
        till.put(2);
        till.close(2);
    }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("test/Till.t.sol", TILL)]);
    let stopped = start(&project).launch(json!({ "test": "TillTest.test_close" }));
    expect![[r#"
        reverts at test/Till.t.sol:5: cash[drawer] == 0 was false (9 == 0)
        cash[2] became 9 at test/Till.t.sol:4, in Till.put(2)"#]]
    .assert_eq(stopped["text"].as_str().unwrap());
}

#[test]
fn code_that_compiles_only_via_ir_has_its_place_and_its_storage_but_unknown_locals() {
    let names = Vec::from_iter((0..18).map(|index| format!("v{index}")));
    let declarations = String::from_iter(names.iter().map(|name| format!("uint256 {name} = seed++; ")));
    let wide = format!(
        "pragma solidity ^0.8.20;
contract WideTest {{
    uint256 seed = 1;
    function test_sum() public {{
        {declarations}
        require({} == 0);
    }}
}}",
        names.join(" ^ ")
    );
    let configuration = "[profile.default]\noptimizer = true\nvia_ir = true";
    let project = Project::files(&[("foundry.toml", configuration), ("test/Wide.t.sol", &wide)]);
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "WideTest.test_sum" }));
    assert_eq!(adapter.frames()[0]["line"], 6);
    assert_eq!(adapter.scope("Locals"), Vec::from_iter(names.into_iter().map(|name| (name, "unknown".to_owned()))));
    assert!(adapter.evaluate("seed").unwrap().starts_with("19"));
}

#[test]
fn a_run_of_more_than_ten_million_steps_keeps_its_end() {
    let project = shop("");
    let mut adapter = start(&project);
    let stopped = adapter.launch(json!({ "test": "ShopTest.test_spin" }));
    assert!(stopped["text"].as_str().unwrap().contains("sum < 7"), "{stopped}");
    assert_eq!(adapter.evaluate("sum").as_deref(), Ok("11249925001"));
}

#[test]
fn a_bad_launch_gets_an_error_and_may_be_repeated() {
    let project = shop("");
    let mut adapter = start(&project);
    let configurations =
        [json!({}), json!({ "test": "test_order" }), json!({ "test": "ShopTest.missing" }), json!({ "finding": 7 })];
    let errors = configurations.map(|configuration| adapter.try_request("launch", configuration).unwrap_err());
    expect![[r#"
        the launch configuration needs either `finding` or `test`, or the `run` of a fact
        `test` must read `Contract.test_name`
        ShopTest has no test `missing`
        `finding` is invalid: field `oracle` is missing or malformed; was the file written by `bellwether fuzz --findings`?"#]].assert_eq(&errors.join("\n"));
    assert_eq!(adapter.launch(json!({ "test": "ShopTest.test_order" }))["reason"], "exception");
}

#[test]
fn a_function_that_always_calls_address_zero_is_not_blamed_on_the_setup() {
    const LOCKERS: &str = "pragma solidity ^0.8.20;
interface Token { function transfer(address to, uint256 amount) external; }
contract Lockers {
    Token token = Token(address(this));
    bool isVacant;
    function vacate() external {
        isVacant = true;
        delete token;
    }
    function refund() external {
        require(isVacant);
        token.transfer(msg.sender, 1);
    }
}
";
    let report = run(&Project::files(&[("Lockers.sol", LOCKERS)]), "fuzz --seed=1 --workers=1 --executions=3000");
    for part in ["no setup can help", "Lockers.sol:12: it calls address(0)", "address(0) at Lockers.sol:8"] {
        assert!(report.contains(part), "no {part}: {report}");
    }
}

#[test]
fn the_label_of_a_transaction_decodes_both_errors_of_an_unmet_expect_revert() {
    const KILN: &str = "pragma solidity ^0.8.20;
interface Vm { function expectRevert(bytes calldata) external; }
contract Kiln {
    error TooHot(uint256 limit);
    function fire() external pure { revert TooHot(900); }
}
contract KilnTest {
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);
    function test_limit() public {
        Kiln kiln = new Kiln();
        vm.expectRevert(abi.encodeWithSelector(Kiln.TooHot.selector, 950));
        kiln.fire();
    }
}
";
    let project = Project::files(&[("foundry.toml", ""), ("test/Kiln.t.sol", KILN)]);
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "KilnTest.test_limit" }));
    let stack = call_stack(&mut adapter);
    assert!(stack.contains("test_limit() → revert TooHot(900), but the test expects revert TooHot(950)"), "{stack}");
}

const GATE: &str = "pragma solidity ^0.8.20;
contract Gate {
    function pass(uint8 code) external pure { assert(code != 7); }
}";

/// The number of results of the compiler in a project's cache.
fn cached_results(project: &Project) -> usize {
    let files = walkdir::WalkDir::new(project_folder(&project.cache(), &project.root()).join("build"));
    files.into_iter().flatten().filter(|entry| entry.file_type().is_file()).count()
}

#[test]
fn only_the_file_of_a_test_or_finding_is_compiled_with_its_imports() {
    let test = "pragma solidity ^0.8.20;
import '../src/Gate.sol';
contract GateTest {
    function test_pass() public { new Gate().pass(7); }
}";
    let files = [("foundry.toml", ""), ("src/Gate.sol", GATE), ("test/Gate.t.sol", test)];
    let found = Project::files(&files[..2]);
    run(&found, "fuzz --seed=1 --workers=1 --executions=2000 --fail-fast --findings=found");
    let finding = found.path("found").read_dir().unwrap().next().unwrap().unwrap().path();

    for configuration in [json!({ "test": "GateTest.test_pass" }), json!({ "finding": finding, "project": "." })] {
        let results_with = |others: &[(&str, &str)]| {
            let project = Project::files(&[&files, others].concat());
            let mut command = executable();
            project.write("bellwether.toml", &format!("cache = {:?}", project.cache()));
            command.args(["dap", "--trust"]).current_dir(project.root());
            let mut adapter = Adapter::start(command);
            adapter.launch(configuration.clone());
            assert_eq!(adapter.frames()[0]["name"], "Gate.pass(7)");
            cached_results(&project)
        };
        let alone = results_with(&[]);
        assert!(alone > 0);
        assert_eq!(results_with(&[("src/Other.sol", "contract Other {}"), ("test/Shop.t.sol", SHOP)]), alone);
    }
}

#[test]
fn a_contract_that_a_test_deploys_by_name_has_its_source() {
    let test = "pragma solidity ^0.8.20;
interface Vm { function deployCode(string calldata) external returns (IGate); }
interface IGate { function pass(uint8) external; }
contract GateTest {
    function test_pass() public { Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D).deployCode('Gate.sol').pass(7); }
}";
    let project = Project::files(&[("foundry.toml", ""), ("src/Gate.sol", GATE), ("test/Gate.t.sol", test)]);
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "test/Gate.t.sol:GateTest:test_pass()" }));
    assert_eq!(adapter.frames()[0]["name"], "Gate.pass(7)");
}

#[test]
fn a_cause_names_only_the_members_of_a_slot_that_its_check_reads() {
    const LOCKS: &str = "pragma solidity ^0.8.20;
/// #invariant sum(locks.amount) == 0;
/// #invariant locks[1].end == 0;
contract Locks {
    struct Lock { uint64 start; uint64 amount; uint64 end; }
    mapping(uint256 => Lock) locks;
    function lock() external { locks[1] = Lock(3, 5, 7); }
}
contract Single {
    struct Lock { uint64 start; uint64 end; uint64 amount; }
    Lock single;
    function lock() external { single = Lock(3, 7, 5); }
    function check() external view { assert(single.amount == 0); }
}
";
    // The optimizer writes all members at once.
    for settings in ["", "optimizer = true", "optimizer = true\nvia_ir = true"] {
        let configuration = format!("[profile.default]\n{settings}");
        let project = Project::files(&[("foundry.toml", &configuration), ("src/Locks.sol", LOCKS)]);
        let report = run(&project, "fuzz --seed=1 --workers=1 --executions=500");
        let writes = report.lines().filter(|line| line.contains(" became ") || line.contains(" was set to "));
        let expected = [
            "= locks[1].amount became 5 at src/Locks.sol:7, in lock()",
            "= locks[1].end became 7 at src/Locks.sol:7, in lock()",
            "= single.amount became 5 at src/Locks.sol:12, in lock()",
        ];
        assert_eq!(Vec::from_iter(writes.map(str::trim)), expected, "{report}");
    }
}

#[test]
fn a_run_stops_after_the_last_statement_of_a_function() {
    let project = shop("");
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "ShopTest.test_order" }));
    adapter.set_breakpoints(&project.path("test/Shop.t.sol"), json!([{ "line": 19 }]));
    adapter.go("reverseContinue");
    assert_eq!(adapter.evaluate("owed[msg.sender]").as_deref(), Ok("0"));
    adapter.go("next");
    assert_eq!(adapter.frames()[0]["line"], 20);
    assert_eq!(adapter.evaluate("owed[msg.sender]").as_deref(), Ok("54  (written at test/Shop.t.sol:19)"));
}
