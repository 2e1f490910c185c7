//! A failure is old only if the base, as it really was, has it by the same way.

use super::{Repository, assert_says, check, report, violations};

const JAR: &str = "contract Jar { uint public level;
    function fill(uint8 n) external { require(level + n <= 100); _add(n); }
    function top(uint8 n) external { require(level + n <= 101); _add(n); }
    function _add(uint8 n) internal { level += n; assert(level <= 100); } }";

#[test]
fn a_finding_stays_old_across_renames() {
    let repository = Repository::of(&[("src/Jar.sol", JAR)]);
    for (old, new) in
        [("level", "amount"), ("_add", "_raise"), ("top", "topUp"), ("amount <= 100);", "100 >= amount);")]
    {
        repository.edit("src/Jar.sol", old, new);
    }
    repository.git("mv src/Jar.sol src/Pot.sol");
    assert_says(check(&repository, ""), 0, &["also on the base revision"]);
}

#[test]
fn a_new_way_to_an_old_failure_is_new() {
    let repository = Repository::of(&[("src/Jar.sol", JAR)]);
    // This stores the old way.
    repository.edit("src/Jar.sol", "level += n", "level = level + n");
    assert_says(check(&repository, ""), 0, &["top("]);
    let added = JAR.replace("function top", "function pour(uint8 n) external { _add(n); } function top");
    for (edited, call) in [
        (JAR.replace("require(level + n <= 100);", ""), "fill("),
        (JAR.replace("101", "102"), "top("),
        (added, "pour("),
    ] {
        repository.write("src/Jar.sol", &edited);
        assert_says(check(&repository, ""), 1, &[call]);
    }
}

#[test]
fn a_test_that_now_fails_where_another_one_did() {
    let test = "import '../src/Jar.sol'; contract JarTest { Jar jar = new Jar();
        function test_a() public { jar.top(101); } function test_b() public { jar.top(7); } }";
    let repository = Repository::of(&[("src/Jar.sol", JAR), ("test/Jar.t.sol", test)]);
    repository.edit("test/Jar.t.sol", "top(7)", "top(101)");
    assert_says(check(&repository, ""), 1, &["test_b"]);
}

#[test]
fn the_base_borrows_no_updated_package() {
    let lock = r#"{ "packages": {
        "node_modules/cuts": {
            "version": "1.0.0" },
        "": {},
        "node_modules/linter": {
            "version": "5.0.0" } } }"#;
    let repository = Repository::of(&[
        (".gitignore", "node_modules"),
        ("foundry.toml", "[profile.default]\nlibs = ['node_modules']"),
        ("package-lock.json", lock),
        ("node_modules/cuts/Cut.sol", "function cut(uint n) pure returns (uint) { return n / 10; }"),
        (
            "src/Till.sol",
            "import 'cuts/Cut.sol'; contract Till { function pay(uint n) external pure { assert(cut(n) <= n); } }",
        ),
    ]);
    repository.edit("package-lock.json", "5.0.0", "6.0.0");
    assert_says(check(&repository, ""), 0, &["no Solidity file or setting differs"]);
    repository.edit("package-lock.json", "1.0.0", "2.0.0");
    assert_says(check(&repository, "--strict"), 1, &["0 new findings", "not checked: node_modules/cuts"]);
    repository.edit("node_modules/cuts/Cut.sol", "n / 10", "n / 10 + 1");
    assert_says(check(&repository, ""), 1, &["pay(0)", "another version of node_modules/cuts"]);
}

#[test]
fn a_deleted_lock_file_is_compared_with_the_installed_package() {
    let repository = Repository::of(&[
        (".gitignore", "node_modules"),
        ("foundry.toml", "[profile.default]\nlibs = ['node_modules']"),
        ("package-lock.json", "\u{feff}{\"packages\":{\"node_modules/cuts\":{\"version\":\"1.0.0\"}}}"),
        ("node_modules/cuts/package.json", r#"{ "version": "1.0.0" }"#),
        ("node_modules/cuts/Cut.sol", "contract Cut { uint public rate; }"),
        (
            "src/Till.sol",
            "import 'cuts/Cut.sol'; contract Till is Cut { function set(uint to) external { rate = to; } }",
        ),
    ]);
    repository.git("rm --quiet package-lock.json");
    assert_says(check(&repository, "--strict"), 0, &["no Solidity file or setting differs"]);
    repository.edit("node_modules/cuts/package.json", "1.0.0", "2.0.0");
    assert_says(check(&repository, "--strict"), 1, &["not checked: node_modules/cuts"]);
}

#[test]
fn a_function_that_now_always_reverts_fails_unless_that_is_accepted() {
    let dial = "contract Dial { uint public at;\nfunction turn(uint8 to) external { require(to < 9); at = to; } }";
    let repository = Repository::of(&[("src/Dial.sol", dial)]);
    repository.edit("src/Dial.sol", "to < 9", "to == 5");
    assert_says(check(&repository, ""), 0, &["now reverts"]);
    repository.edit("src/Dial.sol", "to == 5", "to < at");
    let report = report(&repository, "");
    assert_eq!(report["passed"], false);
    assert_eq!(report["always_reverts"][0]["subject"], "src/Dial.sol:3");
    assert_eq!(violations(&report), "");
    repository.edit("src/Dial.sol", "function turn", "// bellwether-ignore behaviour: retired\nfunction turn");
    assert_says(check(&repository, ""), 0, &["check passed"]);
}

#[test]
fn a_constructor_that_now_always_reverts() {
    let dial =
        "contract Dial { uint public at; constructor() { require(at == 0); } function turn() external { at = 1; } }";
    let repository = Repository::of(&[("src/Dial.sol", dial)]);
    repository.edit("src/Dial.sol", "at == 0", "at != 0");
    assert_says(check(&repository, ""), 1, &["error[always-reverts]: `Dial` no longer runs"]);
}

#[test]
fn a_contract_that_loses_its_last_function_still_runs() {
    let dial = "contract Dial { uint at; constructor(uint to) { require(to != 7); at = to; } function turn() external { at = 1; } }";
    let repository = Repository::of(&[("src/Dial.sol", dial)]);
    repository.edit("src/Dial.sol", "external", "internal");
    assert_says(check(&repository, ""), 0, &["check passed"]);
}

#[test]
fn an_initializer_that_is_closed_on_the_implementation_still_works() {
    let vault = "/// @custom:oz-upgrades\ncontract Vault { bool initialized; address public owner;
        modifier initializer() { require(!initialized); initialized = true; _; }
        function initialize(address first) external initializer { owner = first; } }";
    let repository = Repository::of(&[("src/Vault.sol", vault)]);
    repository.edit("src/Vault.sol", "modifier", "constructor() { initialized = true; } modifier");
    assert_says(check(&repository, ""), 0, &["check passed"]);
}

#[test]
fn a_test_that_now_fails_at_a_suppressed_assertion() {
    let test = "import '../src/Jar.sol'; contract JarTest { function test_top() public { new Jar().top(7); } }";
    let jar = JAR.replace("assert(", "\n// bellwether-ignore assertion: known\nassert(");
    let repository = Repository::of(&[("src/Jar.sol", &jar), ("test/Jar.t.sol", test)]);
    repository.edit("src/Jar.sol", "level += n", "level += 20 * n");
    assert_says(check(&repository, ""), 1, &["test_top"]);
}

#[test]
fn an_old_finding_is_old_although_its_place_has_a_milder_one_too() {
    let pass = "interface IHook { function onERC721Received(address, address, uint, bytes calldata) external returns (bytes4); }
contract Pass {
    event Transfer(address indexed from, address indexed to, uint indexed id);
    uint count; uint public limit;
    mapping(uint => address) public ownerOf;
    mapping(address => uint) public balanceOf;
    mapping(address => uint) idOf;
    function join(address to) external {
        uint id = idOf[to];
        if (id == 0) {
            id = ++count; ownerOf[id] = to; balanceOf[to]++;
            emit Transfer(address(0), to, id);
            if (to.code.length > 0) require(IHook(to).onERC721Received(msg.sender, address(0), id, '') == 0x150b7a02);
        }
        idOf[to] = id;
        limit = 1;
    }
}";
    let repository = Repository::of(&[("src/Pass.sol", pass)]);
    repository.edit("src/Pass.sol", "limit = 1;", "limit = 2;");
    let report = report(&repository, "");
    let mut warnings = report["findings"].as_array().unwrap().iter().filter(|finding| finding["severity"] == "warning");
    assert!(warnings.any(|finding| finding["oracle"] == "reentrancy" && finding["known"].is_string()), "{report:#}");
    assert_eq!(report["passed"], true);
}
