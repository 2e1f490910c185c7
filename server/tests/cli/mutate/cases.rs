//! What the score counts, and what it says that it left out.

use super::{BANK, BANK_TESTS, mutate, outcomes, project, report};

const TOLL: &str = "pragma solidity ^0.8.20;
contract Bank { function total(uint256 price, uint256 fee) external pure returns (uint256) { return price + fee; } }";

#[test]
fn a_file_that_does_not_compile_fails_min_score() {
    let repository = project(TOLL, "function test_total() public { require(new Bank().total(10, 3) == 13); }");
    let options = ["--executions=0", "--min-score=100"];
    assert_eq!(mutate(&repository, &options).0, 0);
    repository.write("p/src/Door.sol", "pragma solidity ^0.8.20; contract {");
    let (code, _, error) = mutate(&repository, &options);
    assert!(code == 2 && error.contains("src/Door.sol is left out"), "{code}: {error}");
}

#[test]
fn ignored_assertions_javascript_tests_and_misspelt_suppressions_get_a_note() {
    let tests = "bool public IS_TEST = true; bool public failed;
        function test_total() public { if (new Bank().total(10, 3) != 13) failed = true; }";
    let repository = project(&format!("{TOLL}\n// bellwether-ignore mutnat: known\ncontract Other {{}}"), tests);
    repository.write("p/test/bank.js", "it('adds', () => {});");
    let (_, text, _) = mutate(&repository, &["--executions=0"]);
    for note in ["BankTest.test_total sets `failed` with a mutant", "test/bank.js was not run", "mutnat"] {
        assert!(text.contains(note), "{note}: {text}");
    }
}

#[test]
fn invariants_get_the_projects_depth() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    uint256 public cursor;
    function advance() external { cursor += 1; if (cursor == 128) cursor = 0; }
}";
    let tests = "Bank bank; function setUp() public { bank = new Bank(); }
    function invariant_inside() public view { require(bank.cursor() < 128); }";
    let repository = project(source, tests);
    for (depth, outcome) in [(50, "not-covered"), (200, "killed")] {
        repository.write("p/foundry.toml", &format!("[profile.default]\n[invariant]\nruns = 2\ndepth = {depth}\n"));
        let outcomes = outcomes(&report(&repository, &["--executions=0"]));
        assert!(outcomes.contains(&format!("delete `cursor = 0;` => {outcome}")), "{depth}: {outcomes}");
    }
    // A gap that is shown before all inputs have run says so.
    let (_, text, _) = mutate(&repository, &["--executions=4000", "--fresh"]);
    assert!(text.contains("have inputs left"), "{text}");
}

#[test]
fn results_depend_on_the_files_and_variables_that_tests_read() {
    let tests = "function test_vector() public {
        Vm vm = Vm(address(uint160(uint256(keccak256(\"hevm cheat code\")))));
        uint256 fee = vm.parseUint(vm.readFile(\"test/fee.txt\")) * vm.envOr(\"FEE_FACTOR\", 1);
        require(new Bank().total(10, fee) == 10 + fee);
    } } interface Vm {
    function readFile(string calldata) external view returns (string memory);
    function parseUint(string calldata) external pure returns (uint256);
    function envOr(string calldata, uint256) external view returns (uint256);";
    let repository = project(TOLL, tests);
    repository.write("p/foundry.toml", "[profile.default]\nfs_permissions = [{ access = 'read', path = 'test' }]\n");
    let summary = |fee: &str, dotenv: &str| {
        repository.write("p/test/fee.txt", fee);
        repository.write("p/.env", dotenv);
        let (_, text, _) = mutate(&repository, &["--executions=0", "--trust"]);
        (text.contains("(100%"), text.contains("Reused 1"))
    };
    assert_eq!(summary("3", ""), (true, false));
    assert_eq!(summary("3", "UNREAD=1"), (true, true));
    assert_eq!(summary("0", "UNREAD=1"), (false, false));
    assert_eq!(summary("3", ""), (true, false));
    assert_eq!(summary("3", "FEE_FACTOR=0"), (false, false));
}

#[test]
fn asking_for_rpc_aliases_needs_no_trust_if_there_are_none() {
    let tests = "uint256 aliases = Vm(address(uint160(uint256(keccak256(\"hevm cheat code\"))))).rpcUrls().length;
    function test_total() public { require(new Bank().total(10, 3) == 13); }
    } interface Vm { function rpcUrls() external view returns (string[2][] memory);";
    let (_, text, _) = mutate(&project(TOLL, tests), &["--executions=0"]);
    assert!(text.contains("Tests catch 1 of 1"), "{text}");
}

#[test]
fn written_tests_name_the_error_the_text_and_the_function_that_makes_a_struct() {
    let source = "pragma solidity ^0.8.20;
contract Bank {
    error TooEarly();
    function enter(uint256 day) external pure { if (day < 5) revert TooEarly(); }
    function sign(bool isOpen) external pure returns (string memory) { if (isOpen) return \"open\"; return \"shut\"; }
}";
    let window = "pragma solidity ^0.8.20;
library Window {
    struct View { uint256 start; }
    function over(bytes memory data) internal pure returns (View memory made) { assembly { mstore(made, add(data, 0x20)) } }
    function isLetter(View memory text) internal pure returns (bool) {
        uint256 first;
        assembly { first := byte(0x0, mload(mload(text))) }
        return first >= 0x61 && first <= 0x7a;
    }
}";
    let tests = "Bank bank;
    function setUp() public { bank = new Bank(); }
    function unused() internal {}
    function test_all() public { unused(); bank.enter(9); bank.sign(true); }";
    let repository = project(source, tests);
    repository.write("p/src/Window.sol", window);
    let test = "import '../src/Window.sol'; contract WindowTest { function test_m() public { require(Window.isLetter(Window.over('m'))); } }";
    repository.write("p/test/Window.t.sol", test);
    let (_, out, _) = mutate(&repository, &["--executions=3000", "--write-tests"]);
    let read =
        |name: &str| std::fs::read_to_string(repository.path(&format!("p/test/{name}.bellwether.t.sol"))).expect(&out);
    let (bank, window) = (read("BankInBankTest"), read("WindowWrapper"));
    for code in ["function test_enter_revertsWithTooEarly()", "expectRevert(Bank.TooEarly.selector)", "bytes(\"open\")"]
    {
        assert!(bank.contains(code), "{code}: {bank}");
    }
    assert!(bank.contains("is BankTest") && !bank.contains("unused"), "{bank}");
    assert!(window.contains("Window.isLetter(Window.over(") && !window.contains("View memory"), "{window}");
}

#[test]
fn the_page_has_each_function_with_its_gaps_and_loads_nothing() {
    let repository = project(BANK, BANK_TESTS);
    mutate(&repository, &["--executions=2000", "--html=page.html"]);
    let page = std::fs::read_to_string(repository.path("p/page.html")).unwrap();
    for text in
        ["Tests catch 5 of 11", "Bank.setLimit", "delete `onlyOwner`", "amount &lt;= limit", "default-src 'none'"]
    {
        assert!(page.contains(text), "{text}: {page}");
    }
    assert!(!page.contains("<script") && !page.contains("http://") && !page.contains("https://"), "{page}");
}
