//! A proxy's life: templates, successors, migrations, and one finding for each loss.

use crate::{
    proxies::{UUPS, check, contract, notes, project, upgrade},
    support::executable,
};
use serde_json::Value;

fn serious(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter().filter(|it| it["severity"] != "information");
    findings.map(|it| it["message"].as_str().unwrap().split(": ").next().unwrap().to_owned()).collect()
}

const LOCKER: &str = "mapping(uint => address) holders;
    mapping(address => uint) public deposits;
    function contact() external view returns (address) { return holders[deposits[address(0)] + 1]; }
    function support() external view returns (address) { return holders[deposits[address(0)] + 1]; }
    function deposit() external payable { deposits[msg.sender] += msg.value; }
    function withdraw() external { uint amount = deposits[msg.sender]; deposits[msg.sender] = 0; /**/ payable(msg.sender).transfer(amount); }";

#[test]
fn each_lost_variable_has_one_finding_and_earlier_suppressions_cover_all() {
    let new = LOCKER.replace("+ 1]", "+ 2]").replace("+= msg.value;", "+= msg.value; total += msg.value;");
    let new = contract("A", "holders[2] = owner;", &(new.replace("/**/", "total -= amount;") + "\nuint total;"));
    let repository = upgrade(&contract("A", "holders[1] = owner;", LOCKER), &new);
    let report = repository.run_for("fuzz", 24_000);
    let findings = report["findings"].as_array().unwrap();
    let of_line = |line: u64| findings.iter().find(|it| it["line"] == line).unwrap()["message"].as_str().unwrap();
    assert_eq!(findings.len(), 2, "{report}");
    assert!(of_line(6).contains("returns another value"), "{report}");
    assert!(of_line(12).starts_with("`withdraw` reverts"), "{report}");

    repository.edit(
        "src/A.sol",
        "address public owner;",
        "address public owner; // bellwether-ignore proxy-state: known",
    );
    let report = repository.run_for("fuzz", 24_000);
    assert_eq!((serious(&report).len(), report["ignored"].as_array().unwrap().len()), (0, 2), "{report}");
}

#[test]
fn a_migration_may_assign_a_setting_but_not_reset_what_users_need() {
    let season = "uint public start; mapping(address => uint) public points;
        function checkIn() external { points[msg.sender] += block.timestamp < start + 30 days ? 2 : 1; }";
    let pool = "uint public total; mapping(address => uint) held;
        function add(uint32 amount) external { held[msg.sender] += amount; total += amount; }
        function remove(uint32 amount) external { held[msg.sender] -= amount; total -= amount; }";
    let counter = "uint public visits; function visit() external { visits += 1; }";
    let contracts = |[start, total, visits]: [&str; 3]| {
        let migration = |body: &str| match body {
            "" => String::new(),
            _ => format!("function migrate() external reinitializer(2) {{ require(msg.sender == owner); {body} }}"),
        };
        contract("Season", "start = block.timestamp;", &(season.to_owned() + &migration(start)))
            + &contract("Pool", "", &(pool.to_owned() + &migration(total)))
            + &contract("Counter", "", &(counter.to_owned() + &migration(visits)))
    };
    let repository =
        upgrade(&contracts([""; 3]), &contracts(["start = block.timestamp;", "total = 0;", "visits = 0;"]));
    check(
        &repository,
        &[
            "information Counter: `visits` returns another value after an upgrade from the last commit",
            "warning Pool: `remove` reverts after an upgrade from the last commit",
        ],
    );
}

#[test]
fn the_arguments_of_a_migration_are_fuzzed_unless_the_settings_give_them() {
    let members = "bool isLegacy; uint rate;
        function migrate(uint32 given) external reinitializer(2) { require(msg.sender == owner); rate = given % 8; }
        function audit() external view { assert(!isLegacy || rate != 3); }";
    let repository = upgrade(&contract("A", "isLegacy = true;", "bool isLegacy;"), &contract("A", "", members));
    check(&repository, &["warning A: assertion can fail after an upgrade from the last commit"]);
    repository.0.write("bellwether.toml", "[world.A]\ncalls = [\"initialize()\", \"migrate(100)\"]");
    check(&repository, &[]);
}

#[test]
fn a_successor_without_an_initializer_runs_on_its_predecessors_storage() {
    let successor = "contract QuotaV2 is Initializable { address public owner; uint public limit;
        function raise(uint8 by) external { require(msg.sender == owner); limit += by; }
        function audit() external view { assert(limit > 0); } }";
    let report = check(&project(&(contract("Quota", "limit = 100;", "uint public limit;") + successor)), &[]);
    assert_eq!(serious(&report), [""; 0]);
    assert!(!notes(&report).contains("never succeeded"), "{}", notes(&report));
}

#[test]
fn a_reinitializer_that_gives_a_stranger_a_role_on_a_new_proxy_is_reported() {
    let members = "address keeper; uint public fee;
        function appoint(address given) external reinitializer(2) { /**/ keeper = given; }
        function setFee(uint next) external { require(msg.sender == keeper); fee = next; }";
    let titles = |members: &str| serious(&project(&contract("A", "", members)).run_for("fuzz", 8_000));
    assert_eq!(titles(members), ["anyone can take a privileged role"]);
    assert_eq!(titles(&members.replace("/**/", "require(msg.sender == owner);")), [""; 0]);
}

#[test]
fn the_template_of_a_factorys_proxies_is_no_victim() {
    let contracts = "contract Stall is Initializable { address public owner;
            function initialize(address keeper) external initializer { owner = keeper; } }
        contract StallProxy { Market immutable beacon = Market(msg.sender);
            constructor(bytes memory data) { (bool ok,) = Market(msg.sender).implementation().delegatecall(data); require(ok); }
            fallback(bytes calldata data) external returns (bytes memory) {
                (bool ok, bytes memory result) = beacon.implementation().delegatecall(data); require(ok); return result; } }
        contract Market is Initializable { address public implementation;
            function initialize() external initializer { implementation = address(new Stall()); }
            function open(bytes32 licence) external returns (address) {
                require(keccak256(abi.encode(licence)) == 0);
                return address(new StallProxy(abi.encodeCall(Stall.initialize, (msg.sender)))); } }";
    assert_eq!(serious(&project(contracts).run_for("fuzz --contract Stall", 3_000)), [""; 0]);
}

#[test]
fn an_upgrade_that_the_old_version_refuses_is_reported() {
    let old = contract("A", "", UUPS);
    let report = upgrade(&old, &old.replace("return 0;", "return bytes32(uint(1));")).run_for("fuzz", 500);
    assert_eq!(serious(&report), ["a proxy of the last commit refuses the upgrade to A"]);
}

#[test]
fn a_script_can_allow_an_initial_value() {
    let members = "uint fee = 30; function cost(uint32 amount) external view returns (uint) { return amount * fee; }";
    let repository = project(&contract("Fees", "", members));
    check(&repository, &["warning Fees: `fee` is not set behind a proxy"]);
    repository
        .0
        .write("scripts/deploy.js", "upgrades.deployProxy(Fees, [], { unsafeAllow: ['state-variable-assignment'] });");
    check(&repository, &[]);
}

#[test]
fn an_implementation_with_facets_is_paired_with_no_other_contract() {
    let forwarder = |members: &str| {
        format!(
            "contract Router {{ address facet; {members}
                fallback() external {{ (bool ok,) = facet.delegatecall(msg.data); require(ok); }} }}"
        )
    };
    let other = "contract Counter is Initializable { uint public count;
        function initialize() external initializer {} function add() external { count += 1; } }";
    let collisions = |members: &str| {
        let repository = project(other);
        repository.write("src/Router.sol", &forwarder(members));
        let report = repository.run_for("fuzz", 500);
        serious(&report).iter().filter(|message| message.contains("shares storage")).count()
    };
    assert_eq!(collisions("constructor(address to) { facet = to; }"), 1);
    assert_eq!(collisions("function initialize(address to) external { require(facet == address(0)); facet = to; }"), 0);
}

/// A proxy whose constructor calls the initializer, and an implementation that only works behind it.
const ROUTER: &str = "contract RouterProxy {
        constructor(address logic, bytes memory data) {
            assembly { sstore(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc, logic) }
            if (data.length > 0) { (bool ok,) = logic.delegatecall(data); require(ok); } }
        fallback(bytes calldata data) external returns (bytes memory) {
            address logic;
            assembly { logic := sload(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc) }
            (bool ok, bytes memory result) = logic.delegatecall(data); require(ok); return result; } }
    contract Router is Initializable { address public owner; address immutable self = address(this); Router next;
        constructor() { _disableInitializers(); }
        function initialize() external reinitializer(1) { owner = msg.sender; }
        function upgradeToAndCall(address to, bytes calldata data) external {
            require(msg.sender == owner && address(this) != self && to.code.length > 0);
            assembly { sstore(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc, to) }
            if (data.length > 0) { (bool ok,) = to.delegatecall(data); require(ok); } }
        function ping() external view { require(address(this) != self); }
        function setNext(Router router) external { require(msg.sender == owner); next = router; }
        function forward() external view { if (address(next) != address(0)) next.ping(); } }";

#[test]
fn a_first_reinitializer_that_the_proxys_constructor_calls_is_not_open() {
    assert_eq!(serious(&project(ROUTER).run_for("fuzz", 8_000)), [""; 0]);
}

#[test]
fn an_owner_does_not_pass_an_implementation_in_place_of_its_proxy() {
    let repository = project(ROUTER);
    let script = "import '../src/A.sol';
        contract Deploy { function run() external {
            RouterProxy proxy = new RouterProxy(address(new Router()), abi.encodeCall(Router.initialize, ()));
            Router(address(proxy)).upgradeToAndCall(address(new Router()), ''); } }";
    repository.write("script/Deploy.s.sol", script);
    assert_eq!(serious(&repository.run_for("fuzz --trust", 12_000)), [""; 0]);
}

#[test]
fn a_renamed_placeholder_with_a_getter_is_information() {
    let level = |old: &str, new: &str| {
        let report = upgrade(&contract("A", "", old), new).run_for("fuzz", 500);
        report["findings"][0]["severity"].as_str().unwrap().to_owned()
    };
    assert_eq!(level("uint public fee;", &contract("A", "", "uint public feeDeprecated;")), "information");
    assert_eq!(level("uint public fee;", &contract("A", "cap = 5;", "uint public cap;")), "warning");
}

#[test]
fn the_slots_of_a_projects_own_proxy_have_the_names_of_its_implementation() {
    let proxy = ROUTER.split("contract Router is").next().unwrap();
    let router = "contract Router { uint8 count; mapping(address => uint) held;
        address immutable self = address(this);
        function add() external { require(address(this) != self); count += 1; held[msg.sender] += 1; }
        function take() external { require(address(this) != self); unchecked { count -= 1; } }
        function audit() external view { assert(count != 2 || held[msg.sender] == 0); } }";
    let repository = project(&format!("{proxy}{router}"));
    let arguments = "fuzz -v --contract RouterProxy --workers 1 --seed 1 --executions 4000".split(' ');
    let output = executable().args(arguments).current_dir(repository.0.root()).output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    for named in ["count: 1 → 2", "held[", "`count` becomes 255"] {
        assert!(text.contains(named), "{named}\n{text}");
    }
    assert!(!text.contains("slot 0x"), "{text}");
}

#[test]
fn an_uncalled_initializer_is_reported_once_for_each_contract_that_must_call_it() {
    let fees = "abstract contract Fees is Initializable { uint fee;
        function __Fees_init() internal onlyInitializing { fee = 30; }
        function cost(uint32 amount) external view returns (uint) { return amount * fee; } }\n";
    let with_fees = |name: &str| contract(name, "", "").replace("is Initializable", "is Fees");
    let heirs = "contract Left is Shop { uint public left; }\ncontract Right is Shop { uint public right; }\n";
    let report = check(
        &project(&format!("{fees}abstract {}{heirs}{}", with_fees("Shop"), with_fees("Stall"))),
        &["warning Left: `fee` is not set behind a proxy", "warning Stall: `fee` is not set behind a proxy"],
    );
    let because = report["findings"][0]["because"].as_str().unwrap();
    assert!(because.contains("A fix in `Shop` covers all its heirs."), "{because}");
    let right = report["contracts"].as_array().unwrap().iter().find(|contract| contract["name"] == "Right").unwrap();
    assert_eq!(right["verdict"]["summary"], "1 finding", "{right}");
}
