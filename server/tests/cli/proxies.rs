//! Contracts behind a proxy: state that it never gets, and upgrades as a step of a sequence.

use crate::base::Repository;
use serde_json::Value;

const INITIALIZABLE: &str = "abstract contract Initializable {
    uint8 private version;
    modifier initializer() { require(version == 0); version = 1; _; }
    modifier reinitializer(uint8 next) { require(version < next); version = next; _; }
    modifier onlyInitializing() { _; }
    function _disableInitializers() internal { version = 255; }
}";

pub(crate) const UUPS: &str = "function proxiableUUID() external pure returns (bytes32) { return 0; }
    function upgradeToAndCall(address next, bytes calldata) external {
        require(msg.sender == owner);
        assembly { sstore(0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc, next) }
    }";

/// An implementation with an owner, whose `initialize` also runs `setup`.
pub(crate) fn contract(name: &str, setup: &str, members: &str) -> String {
    format!(
        "contract {name} is Initializable {{ address public owner;
            constructor() {{ _disableInitializers(); }}
            function initialize() external initializer {{ owner = msg.sender; {setup} }}
            {members} }}\n"
    )
}

fn source(contracts: &str) -> String {
    format!("import './Initializable.sol';\n{contracts}")
}

pub(crate) fn project(contracts: &str) -> Repository {
    Repository::of(&[("src/Initializable.sol", INITIALIZABLE), ("src/A.sol", &source(contracts))])
}

/// A project whose last commit has the old contracts.
pub(crate) fn upgrade(old: &str, new: &str) -> Repository {
    let repository = project(old);
    repository.write("src/A.sol", &source(new));
    repository
}

/// The level, contract and title of each finding that needs a proxy.
fn titles(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter().filter(|finding| finding.get("proxy").is_some());
    let title = |finding: &Value| {
        let text = |field: &str| finding[field].as_str().unwrap();
        format!("{} {}: {}", text("severity"), text("contract"), text("message").split(": ").next().unwrap())
    };
    let mut titles = Vec::from_iter(findings.map(title));
    titles.sort();
    titles
}

#[track_caller]
pub(crate) fn check(repository: &Repository, expected: &[&str]) -> Value {
    let report = repository.run_for("fuzz", 24_000);
    crate::support::assert_fuzzed(&report);
    assert_eq!(titles(&report), expected, "{}", report["findings"]);
    report
}

pub(crate) fn notes(report: &Value) -> String {
    report["not_checked"].to_string()
}

const PUMP: &str = "uint public pumped; function pump() external { pumped += 5; assert(pumped > 0); }";
const PUMP_BY_STEP: &str =
    "uint public pumped; uint step; function pump() external { pumped += step; assert(pumped > 0); }";

#[test]
fn the_first_step_of_an_upgrade_names_the_old_contract() {
    let repository = upgrade(&contract("A", "", PUMP), &contract("A", "step = 5;", PUMP_BY_STEP));
    let mut command = crate::support::executable();
    command.args(["fuzz", "--workers=1", "--seed=1", "--executions=24000"]);
    let output = command.current_dir(repository.0.root()).output().unwrap();
    let report = String::from_utf8(output.stdout).unwrap();
    assert!(report.contains(": new proxy of the old A → ok"), "{report}");
}

#[test]
fn a_variable_that_only_the_initializer_sets_is_found_by_calls_after_the_upgrade() {
    let repository = upgrade(&contract("A", "", PUMP), &contract("A", "step = 5;", PUMP_BY_STEP));
    let report = check(
        &repository,
        &[
            "error A: assertion can fail after an upgrade from the last commit",
            "warning A: `step` is not set after an upgrade from the last commit",
        ],
    );
    let finding = &report["findings"][0];
    assert_eq!((&finding["format"], &finding["upgraded_from"]), (&4.into(), &"the last commit".into()));
    assert!(finding["because"].as_str().unwrap().contains(". If nothing is deployed yet"), "{finding}");

    repository.0.write("bellwether.toml", "upgrade.from = \"none\"");
    check(&repository, &[]);
}

#[test]
fn a_saved_finding_is_replayed_and_a_reinitializer_fixes_it() {
    let repository = upgrade(&contract("A", "", PUMP), &contract("A", "step = 5;", PUMP_BY_STEP));
    let report = repository.run_for("fuzz --findings found", 3_000);
    let replays = || {
        let ids = report["findings"].as_array().unwrap().iter().map(|finding| finding["id"].as_str().unwrap());
        let replay = |id| {
            let mut command = crate::support::executable();
            command.args(["replay", &format!("found/{id}.json")]).current_dir(repository.0.root());
            command.output().unwrap().status.code().unwrap()
        };
        Vec::from_iter(ids.map(replay))
    };
    assert_eq!(replays(), [0, 0]);
    repository.edit("src/A.sol", "uint step;", "uint step; function resume() external reinitializer(2) { step = 5; }");
    assert_eq!(replays(), [1, 1]);
}

#[test]
fn the_deployed_revision_can_be_older_than_the_last_commit() {
    let repository = project(&contract("A", "", PUMP));
    repository.git("tag v1");
    repository.write("src/A.sol", &source(&contract("A", "step = 5;", &PUMP_BY_STEP.replace("assert", "require"))));
    repository.commit("");
    check(&repository, &[]);
    repository.0.write("bellwether.toml", "upgrade.from = \"v1\"");
    check(&repository, &["warning A: `step` is not set after an upgrade from revision v1"]);
    repository.0.write("bellwether.toml", "upgrade.from = \"v0\"");
    assert!(notes(&check(&repository, &[])).contains("cannot read revision `v0`"));
}

const DEPOSITS: &str = "mapping(address => uint) held;
    function deposit(uint64 amount) external { held[msg.sender] += amount; }
    function balanceOf(address account) external view returns (uint) { return held[account]; }";

#[test]
fn getters_are_compared_after_calls_on_the_old_version() {
    let scaled = DEPOSITS.replace("+= amount", "+= uint(amount) * 100").replace("held[account]", "held[account] / 100");
    let with_fee = DEPOSITS.replace("+= amount", "+= amount / 2");
    let converted = format!(
        "{scaled} function convert(address account) external {{ require(msg.sender == owner); held[account] *= 100; }}"
    );
    let names = ["Scaled", "WithFee", "Converted"];
    let old = names.map(|name| contract(name, "", DEPOSITS)).concat();
    let new =
        String::from_iter(names.iter().zip([scaled, with_fee, converted]).map(|(name, it)| contract(name, "", &it)));
    let report = check(
        &upgrade(&old, &new),
        &[
            "information Converted: `balanceOf` returns another value after an upgrade from the last commit",
            "warning Scaled: `balanceOf` returns another value after an upgrade from the last commit",
        ],
    );
    let message =
        report["findings"].as_array().unwrap().iter().find(|it| it["contract"] == "Scaled").unwrap()["message"]
            .to_string();
    assert!(message.contains(": deposit(1), upgradeTo(newImplementation), balanceOf("), "{message}");
}

#[test]
fn a_uups_predecessor_in_the_tree_is_upgraded_by_its_own_function() {
    let stakes = "uint public staked; function stake(uint32 amount) external { staked += amount; }";
    let old = contract("VaultV1", "", &format!("{UUPS} {stakes}"));
    // The new version has no initializer, and counts stakes from zero.
    let new = format!(
        "contract VaultV2 is Initializable {{ address public owner; uint public staked; uint counted; {UUPS}
            function stake(uint32 amount) external {{ staked += amount; counted += amount; }}
            function audit() external view {{ assert(counted == staked); }} }}"
    );
    let report = check(&project(&(old + &new)), &["error VaultV2: assertion can fail after an upgrade from VaultV1"]);
    let message = report["findings"][0]["message"].as_str().unwrap();
    assert!(message.ends_with(": stake(1), upgradeToAndCall(newImplementation, 0x), audit()"), "{message}");
}

#[test]
fn a_bug_that_a_new_deployment_has_too_does_not_need_the_upgrade() {
    let report = check(&upgrade(&contract("A", "", PUMP), &contract("A", "", &PUMP.replace("> 0", "< 9"))), &[]);
    assert_eq!(report["findings"][0]["message"], "assertion can fail: pump(), pump()");
}

#[test]
fn state_that_only_the_implementation_gets_is_reported() {
    let fee = "function cost(uint32 amount) external view returns (uint) { return amount * fee; }";
    let allowed = "\n/// @custom:oz-upgrades-unsafe-allow state-variable-assignment\n";
    let contracts = [
        contract("Initial", "", &format!("uint fee = 30; {fee}")),
        contract("Allowed", "", &format!("{allowed} uint fee = 30; {fee}")),
        contract("SetAgain", "fee = 30;", &format!("uint fee = 30; {fee}")),
        contract("Unread", "", "uint fee = 30;"),
        contract("Constructed", "", &format!("uint fee; {fee}"))
            .replace("_disableInitializers();", "_disableInitializers(); fee = 3;"),
    ];
    check(
        &project(&contracts.concat()),
        &["warning Constructed: `fee` is not set behind a proxy", "warning Initial: `fee` is not set behind a proxy"],
    );
}

#[test]
fn a_base_initializer_that_is_never_called_is_reported_if_it_matters() {
    let bases = "abstract contract Named is Initializable { string public name;
            function __Named_init(string memory given) internal onlyInitializing { name = given; } }
        abstract contract Guarded is Initializable { uint status; bool public paused;
            function __Guarded_init() internal onlyInitializing { status = 1; paused = false; }
            function enter() external { require(status != 2); status = 2; status = 1; } }";
    let heir = |name, setup| contract(name, setup, "").replace("is Initializable", "is Named, Guarded");
    let contracts = [bases.to_owned(), heir("Forgetful", ""), heir("Sound", "__Named_init('a');")];
    let report = check(&project(&contracts.concat()), &["warning Forgetful: `name` is not set behind a proxy"]);
    assert!(report["findings"][0]["because"].as_str().unwrap().contains("`__Named_init` sets it, but is never called"));
}

#[test]
fn an_open_reinitializer_is_safe_only_in_the_upgrades_transaction() {
    let new =
        "address public keeper; function initializeV2(address given) external reinitializer(2) { keeper = given; }";
    let repository = upgrade(&contract("A", "", ""), &contract("A", "", new));
    let title = "A: anyone can call `initializeV2` after an upgrade from the last commit";
    check(&repository, &[&format!("information {title}")]);
    repository
        .0
        .write("scripts/upgrade.js", "const a = await upgrades.upgradeProxy(proxy, A);\nawait a.initializeV2(keeper);");
    check(&repository, &[&format!("warning {title}")]);
    repository.0.write(
        "scripts/upgrade.js",
        "await upgrades.upgradeProxy(proxy, A, { call: { fn: 'initializeV2', args: [keeper] } });",
    );
    check(&repository, &[]);
}

#[test]
fn wrong_version_numbers_are_reported() {
    let migration =
        |version| format!("uint public limit; function resume() external reinitializer({version}) {{ limit = 5; }}");
    let old = contract("Stale", "", "") + &contract("Reopened", "", "");
    let reopened = contract("Reopened", "", &migration(2)).replace("external initializer", "external reinitializer(3)");
    check(
        &upgrade(&old, &(contract("Stale", "", &migration(1)) + &reopened)),
        &[
            "warning Reopened: anyone can call `initialize` after an upgrade from the last commit",
            "warning Stale: `limit` is not set after an upgrade from the last commit",
            "warning Stale: `resume` reverts after an upgrade from the last commit",
        ],
    );
}

#[test]
fn a_variable_that_the_project_can_still_set_is_no_warning() {
    let names = ["WithSetter", "Lazy", "Cooldown"];
    let new = [
        contract(
            "WithSetter",
            "cap = given;",
            "uint public cap; function setCap(uint next) external { require(msg.sender == owner); cap = next; }",
        )
        .replace("initialize()", "initialize(uint given)"),
        contract(
            "Lazy",
            "index = 1e18;",
            "uint public index; function accrue() external { if (index == 0) index = 1e18; index += 1; }",
        ),
        contract(
            "Cooldown",
            "last = block.timestamp;",
            "uint public last; function poke() external { require(block.timestamp > last + 1 days); last = block.timestamp; }",
        ),
    ];
    check(
        &upgrade(&names.map(|name| contract(name, "", "")).concat(), &new.concat()),
        &["information WithSetter: `cap` is not set after an upgrade from the last commit"],
    );
}

#[test]
fn a_facet_is_replaced_with_its_diamonds_owner_in_place() {
    let facet = |stored: &str, read: &str| {
        format!(
            "library Diamond {{ struct Data {{ address owner; mapping(uint => uint) rates; }}
                function data() internal pure returns (Data storage $) {{ bytes32 slot = keccak256('diamond'); assembly {{ $.slot := slot }} }} }}
            contract RateFacet {{
                function setRate(uint8 id, uint32 rate) external {{ require(msg.sender == Diamond.data().owner); Diamond.data().rates[{stored}] = rate; }}
                function rateOf(uint8 id) external view returns (uint) {{ return Diamond.data().rates[{read}]; }} }}"
        )
    };
    check(
        &upgrade(&facet("id", "id"), &facet("uint(id) + 256", "uint(id) + 256")),
        &["warning RateFacet: `rateOf` returns another value after an upgrade from the last commit"],
    );
}

#[test]
fn an_entry_of_a_mapping_is_not_taken_for_a_diamonds_owner() {
    let token = "/// @custom:oz-upgrades\ncontract Token { struct Data { mapping(uint => address) ownerOf; }
        function data() private pure returns (Data storage $) { assembly { $.slot := 0x100 } }
        function burn(uint id) external { require(data().ownerOf[id] == msg.sender); assert(false); } }";
    let report = check(&upgrade(token, &token.replace("assert(false);", "assert(id == 1);")), &[]);
    assert_eq!(report["findings"], serde_json::json!([]));
}

#[test]
fn an_old_initializer_may_have_no_guard() {
    let version = |setup, members| {
        format!(
            "/// @custom:oz-upgrades\ncontract A {{ bool ready; function initialize() external {{ {setup} ready = true; }} {members} }}"
        )
    };
    let repository = upgrade(&version("", ""), &version("require(!ready); step = 5;", "uint public step;"));
    check(&repository, &["warning A: `step` is not set after an upgrade from the last commit"]);
}

#[test]
fn an_upgrade_that_cannot_be_run_is_not_checked() {
    let secret = "require(keccak256(abi.encode(key)) == bytes32(uint(7)));";
    let locked = contract("Locked", secret, "").replace("initialize()", "initialize(uint key)");
    let migration = format!("function resume(uint key) external reinitializer(2) {{ {secret} }}");
    let repository = upgrade(
        &(locked + &contract("Keyed", "", "")),
        &(contract("Locked", "", "") + &contract("Keyed", "", &migration)),
    );
    let notes = notes(&check(&repository, &[]));
    assert!(notes.contains(r#""kind":"upgrade""#), "{notes}");
    assert!(notes.contains("could not be deployed and initialized behind a proxy"), "{notes}");
    assert!(notes.contains("no call of `resume` succeeded after the upgrade from the last commit"), "{notes}");
}

#[test]
fn an_old_version_that_does_not_compile_is_not_checked() {
    let repository = upgrade(&contract("A", "", "uint broken = missing;"), &contract("A", "step = 5;", PUMP_BY_STEP));
    assert!(notes(&check(&repository, &[])).contains("does not compile in the last commit"));
}

#[test]
fn an_old_version_may_have_annotations_and_a_linked_library() {
    let library = "library Steps { function next(uint value) public pure returns (uint) { return value + 5; } }";
    let old = format!(
        "{library}\n/// #invariant pumped % 5 == 0;\n{}",
        contract("A", "pumped = Steps.next(0);", "uint public pumped;")
    );
    let new = contract("A", "pumped = 5; step = 5;", "uint public pumped; uint public step;");
    check(&upgrade(&old, &new), &["warning A: `step` is not set after an upgrade from the last commit"]);
}

#[test]
fn an_upgrade_that_a_stand_in_permits_is_no_error() {
    let contracts = "interface IDao { function allows(address who) external view returns (bool); }
        contract A is Initializable { IDao dao;
            constructor() { _disableInitializers(); }
            function initialize(IDao given) external initializer { dao = given; }
            function upgradeToAndCall(address next, bytes calldata data) external {
                require(dao.allows(msg.sender));
                (bool success,) = next.delegatecall(data);
                require(success);
            } }";
    let level = |contracts: &str| {
        let report = check(&project(contracts), &[]);
        let findings = report["findings"].as_array().unwrap();
        findings.iter().find(|finding| finding["oracle"] == "delegatecall").unwrap()["severity"].clone()
    };
    assert_eq!(level(contracts), "information");
    assert_eq!(level(&contracts.replace("require(dao", "require(!dao")), "warning");
}

#[test]
fn an_initializer_is_sent_by_the_factory_that_it_expects() {
    let contracts = "interface IFactory { function fee() external view returns (uint); }
        contract A is Initializable { IFactory immutable factory; string public name;
            constructor(IFactory given) { factory = given; _disableInitializers(); }
            function initialize(bytes calldata data) external initializer {
                require(msg.sender == address(factory));
                (name,) = abi.decode(data, (string, uint[]));
            } }";
    let report = check(&project(contracts), &[]);
    assert!(!notes(&report).contains("never succeeded"), "{}", notes(&report));
}
