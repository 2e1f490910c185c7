//! Bases are found as solc finds them, and a verdict follows the code into each contract that has it.

use crate::support::{report::report, sandbox::Sandbox};
use serde_json::Value;

/// A Foundry project of these files.
pub(crate) fn project(solc: &str, files: &[(&str, &str)]) -> Sandbox {
    let files = files.iter().map(|(path, text)| format!("//- {path}\npragma solidity {solc};\n{text}\n"));
    Sandbox::new(&format!("//- foundry.toml\n{}", String::from_iter(files)))
}

/// The linearization of `Heir`, as `FILE:NAME`.
fn bases(solc: &str, heir: &str) -> Vec<String> {
    let files = [
        ("src/Old.sol", "contract Shelf { uint256 a; } contract Lid {}"),
        ("src/New.sol", "contract Root {} contract Shelf is Root { uint256 b; } contract Door is Root {}"),
        ("src/All.sol", "import {Shelf as Rack} from './New.sol'; import './Old.sol';"),
        ("src/Heir.sol", heir),
    ];
    let build = project(solc, &files).build();
    let heir = build.find_contract("src/Heir.sol", "Heir").unwrap_or_else(|| panic!("{:?}", build.diagnostics));
    let bases = build.semantics().bases_of(build.contract(heir));
    bases
        .into_iter()
        .skip(1)
        .map(|(source, base)| format!("{}:{}", &build.source(source).name[4..], base.name))
        .collect()
}

#[test]
fn a_base_is_found_under_any_name() {
    for heir in [
        "import {Lid} from './Old.sol'; import {Shelf} from './New.sol'; contract Heir is Shelf {}",
        "import './Old.sol'; import {Shelf as Base} from './New.sol'; contract Heir is Base {}",
        "import './Old.sol'; import './New.sol' as Next; contract Heir is Next.Shelf {}",
        "import './All.sol'; contract Heir is Rack {}",
        "import {Rack as Shelf} from './All.sol'; contract Heir is Shelf {}",
    ] {
        assert_eq!(bases("^0.8.20", heir), ["New.sol:Shelf", "New.sol:Root"], "{heir}");
    }
}

#[test]
fn bases_are_in_the_compilers_order() {
    let heir = "import {Shelf as Old} from './Old.sol'; import {Shelf, Door} from './New.sol'; contract Heir is Shelf, Old, Door {}";
    assert_eq!(bases("^0.8.20", heir), ["New.sol:Door", "Old.sol:Shelf", "New.sol:Shelf", "New.sol:Root"]);
}

#[test]
fn an_old_compiler_names_an_aliased_base_by_its_type() {
    let heir = "import {Door as Base} from './New.sol'; contract Heir is Base {}";
    assert_eq!(bases("^0.4.24", heir), ["New.sol:Door", "New.sol:Root"]);
}

pub(crate) fn fuzz(files: &[(&str, &str)], executions: u64) -> Value {
    report(&mut project("^0.8.20", files), Vec::new(), executions)
}

/// The severity and oracle of each error and warning.
pub(crate) fn alarms(report: &Value) -> Vec<String> {
    let findings = report["findings"].as_array().unwrap().iter();
    let all = findings
        .map(|finding| format!("{} {}", finding["severity"].as_str().unwrap(), finding["oracle"].as_str().unwrap()));
    all.filter(|finding| finding.starts_with("error") || finding.starts_with("warning")).collect()
}

fn verdict<'a>(report: &'a Value, name: &str) -> &'a Value {
    let mut contracts = report["contracts"].as_array().unwrap().iter();
    &contracts.find(|contract| contract["name"] == name).unwrap_or_else(|| panic!("no {name}: {report:#}"))["verdict"]["state"]
}

#[test]
fn a_finding_counts_for_the_heirs_on_which_it_fails() {
    let shelf = "contract Shelf { uint256 stock;
        function add() public virtual { stock++; }
        function check() external view { assert(stock < 2); } }";
    let heirs = "import './Shelf.sol'; contract Same is Shelf {}
        contract Capped is Shelf { function add() public override { stock = 1; } }";
    let report = fuzz(&[("src/Shelf.sol", shelf), ("src/Heirs.sol", heirs)], 4_000);
    assert_eq!(alarms(&report), ["error assertion"]);
    assert_eq!(["Shelf", "Same", "Capped"].map(|name| verdict(&report, name) == "violated"), [true, true, false]);
}

/// A report on the file of an abstract purse with this `take`. `mock` holds the members of its heir in a test file.
fn purse(take: &str, mock: Option<&str>) -> Value {
    let purse = format!(
        "abstract contract Purse {{ mapping(address => uint256) held;
            function authorize() internal view virtual;
            function put() external payable {{ held[msg.sender] += msg.value; }}
            function take() external {{ {take} }} }}"
    );
    let test = mock.map(|members| {
        format!(
            "import '../src/Purse.sol'; contract MockPurse is Purse {{ function authorize() internal view override {{}} {members} }}
            contract PurseTest {{ function test_put() public {{ new MockPurse().put(); }} }}"
        )
    });
    let files = [("src/Purse.sol", Some(purse)), ("test/Purse.t.sol", test)];
    let files = Vec::from_iter(files.iter().filter_map(|(path, text)| Some((*path, text.as_deref()?))));
    report(&mut project("^0.8.20", &files), vec!["src/Purse.sol:*".to_owned()], 6_000)
}

const PAYS_AGAIN: &str = "payable(msg.sender).transfer(held[msg.sender]);";

#[test]
fn an_abstract_contract_is_attacked_through_its_tests_heir() {
    let report = purse(PAYS_AGAIN, Some(""));
    assert_eq!(alarms(&report), ["warning ether-theft"]);
    assert_eq!(verdict(&report, "PurseWrapper"), "violated");
}

#[test]
fn an_abstract_contract_is_not_blamed_for_what_its_mock_adds() {
    let pays_once = "uint256 amount = held[msg.sender]; held[msg.sender] = 0; payable(msg.sender).transfer(amount);";
    let sweeps = "authorize(); payable(msg.sender).transfer(address(this).balance);";
    for report in
        [purse(pays_once, Some("function credit() external { held[msg.sender] += 1; }")), purse(sweeps, Some(""))]
    {
        assert_eq!(alarms(&report), [""; 0], "{:#}", report["findings"]);
        assert!(report["findings"].as_array().unwrap().iter().any(|finding| finding["oracle"] == "ether-theft"));
    }
}

#[test]
fn a_token_is_checked_with_the_balances_that_its_own_code_mints_for_a_mock() {
    let report_with = |kind: &str, mint: &str| {
        let coin = format!(
            "{kind} Coin {{
                mapping(address => uint) public balanceOf; mapping(address => mapping(address => uint)) public allowance;
                function transfer(address to, uint amount) external returns (bool) {{
                    balanceOf[msg.sender] -= amount; balanceOf[to] += 2 * amount; return true;
                }}
                function _mint(address to, uint amount) internal {{ balanceOf[to] += amount; }}
            }}"
        );
        let mut tests = format!(
            "import '../src/Coin.sol';
            contract MockCoin is Coin {{ function mint(address to, uint64 amount) external {{ {mint} }} }}
            contract TransferTest {{
                MockCoin coin;
                function setUp() public {{ coin = new MockCoin(); }}
                function test_transfer() public {{ coin.transfer(address(1), 0); }}
            }}"
        );
        if kind == "contract" {
            tests += "contract EmptyTest { Coin coin; function setUp() public { coin = new Coin(); } function test_it() public {} }";
        }
        let mut sandbox = project("^0.8.20", &[("src/Coin.sol", &coin), ("test/Coin.t.sol", &tests)]);
        report(&mut sandbox, vec!["src/Coin.sol:*".to_owned()], 2_000)
    };
    for (kind, shown_as) in [("abstract contract", "CoinWrapper"), ("contract", "Coin")] {
        let report = report_with(kind, "_mint(to, amount);");
        assert!(alarms(&report).contains(&"warning token-standard".to_owned()), "{kind}: {:?}", alarms(&report));
        assert_eq!(verdict(&report, shown_as), "violated");
    }
    assert_eq!(alarms(&report_with("contract", "balanceOf[to] += amount;")), [""; 0]);
}

#[test]
fn attacks_on_an_abstract_contract_without_an_heir_are_listed_as_not_checked() {
    let report = purse(PAYS_AGAIN, None);
    assert_eq!(verdict(&report, "PurseWrapper"), "inconclusive");
    assert!(report["not_checked"].to_string().contains("no oracle looked for theft"), "{}", report["not_checked"]);
}

#[test]
fn an_abstract_contract_that_only_answers_needs_no_heir() {
    let receiver = "abstract contract Receiver { function received() external virtual returns (uint8) { return 7; } }";
    assert_eq!(verdict(&fuzz(&[("src/Receiver.sol", receiver)], 200), "ReceiverWrapper"), "no-findings");
}

#[test]
fn only_a_function_that_reverts_on_every_path_is_disabled() {
    let is_checked = |body: &str| {
        let board = format!(
            "contract Board {{ uint256 seats; error Never();
                function resize(uint8 to) external {{ seats = to; }} function leave() external {{ {body} }} }}"
        );
        verdict(&fuzz(&[("src/Board.sol", &board)], 1_500), "Board") != "inconclusive"
    };
    assert_eq!(["revert('never');", "seats = 0; revert Never();", "require(false);"].map(is_checked), [true; 3]);
    assert_eq!(
        ["require(seats > 300); seats = 0;", "if (seats > 300) return; revert Never();"].map(is_checked),
        [false; 2]
    );
}
