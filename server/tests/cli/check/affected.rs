//! An edit affects whatever deploys or reads it, and the build is judged with the project's own settings.

use super::{GAUGE, Repository, assert_says, check, gauge};

const JAR: &str = "contract Jar { uint public level; function fill(uint8 n) external { level = n; } }";
const VM: &str = "interface Vm { function readFile(string calldata) external returns (string memory); function assume(bool) external;
    function deployCode(string calldata) external returns (address); }
    Vm constant vm = Vm(0x7109709ECfa91a80626fF3989D68f67F5b1DD12D);";
const SCRIPT: &str = "import '../src/Jar.sol'; contract Deploy { function go() external returns (Jar jar) { jar = new Jar(); jar.fill(10); } }";

fn with_test(members: &str, more: &[(&str, &str)]) -> Repository {
    let test =
        format!("{VM} interface IJar {{ function level() external returns (uint); }} contract JarTest {{ {members} }}");
    Repository::of(&[&[("src/Jar.sol", JAR), ("test/Jar.t.sol", &test)], more].concat())
}

#[test]
fn a_script_that_a_test_runs() {
    let test = "import '../script/Deploy.s.sol'; contract JarTest { function test_start() public { require(new Deploy().go().level() == 10); } }";
    let repository = Repository::of(&[("src/Jar.sol", JAR), ("script/Deploy.s.sol", SCRIPT), ("test/Jar.t.sol", test)]);
    repository.edit("script/Deploy.s.sol", "fill(10)", "fill(11)");
    assert_says(check(&repository, ""), 1, &["test_start"]);
}

#[test]
fn a_script_that_nothing_runs_is_compiled() {
    let repository = Repository::of(&[("src/Jar.sol", JAR), ("script/Deploy.s.sol", SCRIPT)]);
    repository.edit("script/Deploy.s.sol", "fill(10)", "fill(11)");
    assert_says(check(&repository, ""), 0, &["nothing runs this script"]);
    repository.commit("");
    repository.edit("src/Jar.sol", "fill", "pour");
    assert_says(check(&repository, ""), 1, &["script/Deploy.s.sol does not compile"]);
}

#[test]
fn data_that_a_test_or_its_setup_reads() {
    let settings = "[profile.default]\nfs_permissions = [{ access = 'read', path = 'data' }]";
    let members = "string name; function setUp() public { name = vm.readFile('data/name'); }
        function test_name() public view { require(bytes(name).length == 3); }";
    let repository = with_test(members, &[("foundry.toml", settings), ("data/name", "jar")]);
    repository.write("data/name", "pot");
    assert_says(check(&repository, "--trust --strict"), 0, &["1 passed"]);
    repository.write("data/name", "bottle");
    assert_says(check(&repository, "--trust"), 1, &["test_name"]);
    assert_says(check(&repository, ""), 0, &["not checked", "--trust"]);
    repository.git("rm --quiet --force data/name");
    assert_says(check(&repository, "--trust"), 1, &["JarTest", "data/name"]);
}

#[test]
fn a_committed_artifact_of_another_tool() {
    let settings = "[profile.default]\nfs_permissions = [{ access = 'read', path = '.' }]";
    let members = "IJar jar; function setUp() public { jar = IJar(vm.deployCode('artifacts/Jar.json')); }
        function test_level() public { require(jar.level() == 7); }";
    // Its code returns 7 for every call.
    let artifact = r#"{ "abi": [], "bytecode": "0x69600760005260206000f3600052600a6016f3" }"#;
    let repository = with_test(members, &[("foundry.toml", settings), ("artifacts/Jar.json", artifact)]);
    repository.write("out/Jar.json", artifact);
    assert_says(check(&repository, "--trust"), 0, &["no Solidity file or setting differs"]);
    repository.edit("artifacts/Jar.json", "6007", "6008");
    assert_says(check(&repository, "--trust"), 1, &["test_level"]);
    repository.edit("artifacts/Jar.json", " }", "");
    assert_says(check(&repository, "--trust"), 1, &["JarTest"]);
}

#[test]
fn a_contract_that_a_test_deploys_by_name() {
    let members = "function test_empty() public { require(IJar(vm.deployCode('Jar.sol:Jar')).level() == 0); }";
    let repository = with_test(members, &[]);
    repository.edit("src/Jar.sol", "level;", "level = 1;");
    assert_says(check(&repository, "--trust"), 1, &["test_empty"]);
}

#[test]
fn a_caller_that_knows_only_an_interface() {
    let repository = Repository::of(&[
        ("src/IRate.sol", "interface IRate { function rate() external view returns (uint); }"),
        ("src/Rate.sol", "import './IRate.sol'; contract Rate is IRate { function rate() external pure returns (uint) { return 5; } }"),
        ("src/Shop.sol", "import './IRate.sol'; contract Shop { IRate source; uint public paid; constructor(IRate given) { source = given; }
            function buy() external { paid = source.rate(); assert(paid < 10); } }"),
    ]);
    repository.edit("src/Rate.sol", "return 5", "return 50");
    assert_says(check(&repository, ""), 1, &["assert(paid < 10)"]);
}

#[test]
fn a_setting_counts_by_its_meaning() {
    let repository = with_test("function test_early() public view { require(block.timestamp < 9); }", &[]);
    repository.write("foundry.toml", "# A comment.\n[profile.other]\nblock_timestamp = 9");
    assert_says(check(&repository, ""), 0, &["no Solidity file or setting differs"]);
    repository.edit("foundry.toml", "other", "default");
    assert_says(check(&repository, ""), 1, &["test_early"]);
}

#[test]
fn a_fuzz_test_that_has_lost_all_its_inputs() {
    let repository = with_test("function testFuzz_small(uint8 n) public { vm.assume(n < 200); }", &[]);
    repository.edit("test/Jar.t.sol", "n < 200", "n > 255");
    assert_says(check(&repository, ""), 1, &["rejects every input of `testFuzz_small`"]);
}

#[test]
fn stack_too_deep_fails_unless_the_base_has_it_or_the_project_uses_via_ir() {
    let names = Vec::from_iter((0..18).map(|index| format!("a{index}")));
    let parameters = names.join(", uint ");
    let result = names.join(" ^ ");
    let repository = Repository::of(&[("src/Jar.sol", JAR)]);
    repository.write(
        "src/Mixer.sol",
        &format!(
            "contract Mixer {{ function mix(uint {parameters}) public pure returns (uint) {{ return {result}; }} }}"
        ),
    );
    assert_says(check(&repository, ""), 1, &["too deep", "src/Mixer.sol does not compile"]);
    repository.commit("");
    repository.edit("src/Mixer.sol", "public", "/* A comment. */ public");
    assert_says(check(&repository, ""), 0, &["check passed"]);
    repository.write("foundry.toml", "[profile.default]\nvia_ir = true\noptimizer = true");
    assert_says(check(&repository, "--base HEAD~1"), 0, &["check passed"]);
}

#[test]
fn a_test_that_fails_only_with_via_ir() {
    // The two code generators evaluate the operands in opposite orders.
    let members = "function test_order() public pure { uint a = 1; require(2 + a == 3); }";
    let repository = with_test(members, &[("foundry.toml", "[profile.default]\nvia_ir = true")]);
    repository.edit("test/Jar.t.sol", "2 + a", "++a + a");
    assert_says(check(&repository, ""), 1, &["test_order"]);
}

#[test]
fn a_denied_warning() {
    let repository = Repository::of(&[("src/Jar.sol", JAR), ("foundry.toml", "[profile.default]\ndeny = 'warnings'")]);
    repository.edit("src/Jar.sol", "level = n;", "uint unused; level = n;");
    assert_says(check(&repository, ""), 1, &["Unused local variable"]);
    repository.edit("foundry.toml", "deny", "ignored_error_codes = ['unused-var', 1878]\ndeny");
    assert_says(check(&repository, ""), 0, &["check passed"]);
}

#[test]
fn invariant_runs_send_ether_from_forge_1_8() {
    let test = "import '../src/Till.sol'; contract TillTest { Till till; function setUp() public { till = new Till(); }
        function invariant_empty() public view { require(till.taken() == 0); } }";
    let till = "contract Till { uint public taken; function pay() external payable { taken += msg.value; } }";
    let repository =
        Repository::of(&[("src/Till.sol", till), ("test/Till.t.sol", test), (".foundry-version", "1.7.1")]);
    repository.write(".foundry-version", "1.8.0");
    assert_says(check(&repository, "--contract TillTest"), 1, &["invariant_empty"]);
}

#[test]
fn a_hundred_reformatted_files_only_run_their_tests() {
    let repository = gauge();
    let files = Vec::from_iter((0..100).map(|index| format!("src/Jar{index}.sol")));
    files.iter().for_each(|file| repository.write(file, JAR));
    repository.commit("");
    files.iter().for_each(|file| repository.edit(file, "; ", ";\n"));
    repository.write("src/Gauge.sol", &GAUGE.replace("; ", ";\n"));
    assert_says(check(&repository, "--strict"), 0, &["1 passed", "1 contract,"]);
}
