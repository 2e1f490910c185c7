//! Severity and its explanation: a check that only rejects bad arguments is information, and a failure that earlier
//! calls caused is a bug.

use crate::support::{recordings, sandbox::Sandbox, told};
use bellwether_finding::patterns;
use bellwether_source::project::Config;
use expect_test::{Expect, expect};

/// Compares the level, oracle, line, message and explanation of each finding.
fn check_file(source: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/A.sol", source);
    expected.assert_eq(&told::findings(&mut sandbox));
}

fn check_contract(contract: &str, expected: Expect) {
    expected.assert_eq(&told::findings(&mut Sandbox::single(contract)));
}

#[test]
fn a_bad_index_argument_is_information() {
    check_contract(
        "contract A { uint256[] xs;
            constructor() { xs.push(7); xs.push(8); }
            function item(uint256 i) external view returns (uint256) { return xs[i]; } }",
        expect![[r#"
            information[compiler-check] 5: index can be out of bounds: item(2)
              The check only rejects invalid arguments: `item(0)` passes.
        "#]],
    );
}

#[test]
fn a_zero_divisor_argument_is_information() {
    check_contract(
        "contract A { uint256 public last;
            function ratio(uint256 a, uint256 b) external { last = a / b; } }",
        expect![[r#"
            information[compiler-check] 4: division by zero: ratio(0, 0)
              The check only rejects invalid arguments: `ratio(0, 1)` passes.
        "#]],
    );
}

#[test]
fn a_bad_enum_argument_is_information() {
    check_contract(
        "contract A { enum Kind { One, Two } Kind public kind;
            function set(uint8 to) external { kind = Kind(to); } }",
        expect![[r#"
            information[compiler-check] 4: value can be out of the enum's range: set(2)
              The check only rejects invalid arguments: `set(0)` passes.
        "#]],
    );
}

#[test]
fn a_failure_in_the_initial_state_is_information() {
    check_contract(
        "contract A { uint256[] xs;
            function add(uint256 x) external { xs.push(x); }
            function first() external view returns (uint256) { return xs[0]; } }",
        expect![[r#"
            information[compiler-check] 5: index can be out of bounds: first()
              The same call also fails right after setup, so no earlier call caused the failure.
        "#]],
    );
}

#[test]
fn a_failure_caused_by_earlier_calls_is_a_warning() {
    check_contract(
        "contract A { uint256 public shares = 10; uint256 assets = 1000;
            function burn(uint256 amount) external { require(amount <= shares); shares -= amount; }
            function priced(uint256 amount) external view returns (uint256) { return amount * assets / shares; } }",
        expect![[r#"
            warning[compiler-check] 5: division by zero: burn(10), priced(0)
              Earlier calls caused the failure: the same call does not fail here right after setup, and of 4 calls with other arguments none passes now.
        "#]],
    );
}

#[test]
fn a_failure_for_one_emptied_entry_is_a_warning() {
    check_contract(
        "contract A { mapping(uint256 => uint256) public totals;
            constructor() { totals[1] = 5; totals[2] = 5; }
            function empty() external { totals[1] = 0; }
            function share(uint256 id) external view returns (uint256) { require(id == 1 || id == 2); return 100 / totals[id]; } }",
        expect![[r#"
            warning[compiler-check] 6: division by zero: empty(), share(1)
              Earlier calls caused the failure: the same call does not fail here right after setup, and of 4 calls with other arguments none passes now.
        "#]],
    );
}

#[test]
fn a_panic_that_locks_another_user_out_is_a_warning() {
    let levels = |reader: &str| {
        let source = format!(
            "contract A {{ address[] queue; mapping(address => uint256) place; mapping(address => address) seen;
                function join() external {{ require(place[msg.sender] == 0); queue.push(msg.sender); place[msg.sender] = queue.length; }}
                function leave() external {{ require(place[msg.sender] != 0); place[msg.sender] = 0; queue.pop(); }}
                function look() external {reader} }}"
        );
        let told = told::findings_under(&mut Sandbox::single(&source), &Config::default());
        Vec::from_iter(told.lines().filter_map(|line| Some(line.split_once("[compiler-check]")?.0.to_owned())))
    };
    let entry = "require(place[msg.sender] != 0); address entry = queue[place[msg.sender] - 1];";
    assert_eq!(levels(&format!("{{ {entry} seen[msg.sender] = entry; }}")), ["warning"]);
    assert_eq!(levels(&format!("view returns (address) {{ {entry} return entry; }}")), ["information"]);
}

#[test]
fn a_bad_constructor_argument_is_information() {
    check_contract(
        "contract A { uint256 public rate; constructor(uint256 by) { rate = 1000 / by; } }",
        expect![[r#"
            information[compiler-check] 3: division by zero: new A(0)
              It fails during setup, so the contract cannot be deployed this way.
        "#]],
    );
}

#[test]
fn a_check_whose_failure_is_handled_is_no_finding() {
    check_contract(
        "contract A { uint256 public last;
            function divide(uint256 a, uint256 b) external view returns (uint256) { require(msg.sender == address(this)); return a / b; }
            function tried(uint256 a, uint256 b) external { try this.divide(a, b) returns (uint256 c) { last = c; } catch { last = 0; } } }",
        expect![[""]],
    );
}

#[test]
fn an_assertion_on_an_argument_is_an_error() {
    check_contract(
        "contract A { uint256 public n; int256 debt;
            function f(uint256 x) external { n = x % 100; assert(n != 42); }
            function g(int8 x) external { debt = x; assert(debt > -5); }
            function h(bool ok) external pure { assert(ok); } }",
        expect![[r#"
            error[assertion] 4: assertion can fail: f(42)
              These calls make the assertion fail.
            error[assertion] 5: assertion can fail: g(-5)
              These calls make the assertion fail.
            error[assertion] 6: assertion can fail: h(false)
              These calls make the assertion fail.
        "#]],
    );
}

#[test]
fn an_assertion_on_the_sender_is_an_error() {
    check_contract(
        "contract A { address owner = msg.sender; address last; uint256 paid;
            receive() external payable { assert(msg.sender == owner); }
            function f() external { last = msg.sender; assert(last == owner); }
            function g() external { paid++; assert(msg.sender != owner); } }",
        expect![[r#"
            error[assertion] 4: assertion can fail: receive()
              These calls make the assertion fail.
            error[assertion] 5: assertion can fail: f()
              These calls make the assertion fail.
            error[assertion] 6: assertion can fail: g()
              These calls make the assertion fail.
        "#]],
    );
}

#[test]
fn equal_expressions_in_other_functions_are_grouped_only_as_information() {
    let mut sandbox = Sandbox::single(
        "contract A { uint256[] xs; uint256 total = 5;
            function first(uint256[] calldata path) external view returns (uint256) { return path[0] + total; }
            function twice(uint256[] calldata path) external view returns (uint256) { return path[0] * 2 ** 0 + path[1]; }
            function more(uint256[] calldata path) external { xs.push(path[0]); }
            function low(uint256 x) external view { require(x < 9); assert(x != 7); }
            function high(uint256 x) external view { require(x > 5); assert(x != 7); } }",
    );
    let found = recordings::findings(&sandbox.build(), &Config::default(), &[]);
    let told = patterns(&found).into_iter().map(|pattern| {
        let lines: Vec<String> = pattern.copies.iter().map(|copy| copy.lines.line.to_string()).collect();
        format!("{} {}: {}\n", pattern.finding.level.name(), pattern.finding.lines.line, lines.join(" "))
    });
    expect![[r#"
        information 4: 6
        information 5: 
        error 7: 
        error 8: 
    "#]]
    .assert_eq(&told.collect::<String>());
}

#[test]
fn a_library_guard_is_reported_at_its_call_site() {
    let library = "// SPDX-License-Identifier: MIT
pragma solidity >=0.5.0 <0.8.0;
library SafeMath {
    function add(uint256 a, uint256 b) internal pure returns (uint256 c) { c = a + b; assert(c >= a); }
    function sub(uint256 a, uint256 b) internal pure returns (uint256) { assert(b <= a); return a - b; }
}
contract A { using SafeMath for uint256; uint256 public total = 5; uint256 public fees = 3;
    function add(uint256 x) external { total = total.add(x); }
    function pay(uint256 x) external { require(x <= total); total -= x; }
    function net() external view returns (uint256) { return total.sub(fees); }
    function own(uint256 x) external pure { assert(x != 7); } }";
    check_file(
        library,
        expect![[r#"
            information[assertion] 8: a library's guard can refuse this: add(2^256 − 5)
              The check only rejects invalid arguments: `add(0)` passes.
            warning[assertion] 10: a library's guard can refuse this: pay(3), net()
              Earlier calls caused the failure: the same call does not fail here right after setup, and no other arguments avoid it.
            error[assertion] 11: assertion can fail: own(7)
              These calls make the assertion fail.
        "#]],
    );
}

/// A bank with an ether theft and a failing assertion.
fn open_bank(name: &str) -> String {
    format!(
        "contract {name} {{ uint256 calls;
            constructor() payable {{}}
            function pay() external payable {{ calls++; assert(calls < 3); }}
            function take() external {{ payable(msg.sender).transfer(address(this).balance); }} }}"
    )
}

/// Compares the findings in a project with a mock and these files. `include` names mocks that count as production code.
fn check_mock(files: &[(&str, &str)], include: &[&str], expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/mocks/MockBank.sol", &open_bank("MockBank"));
    files.iter().for_each(|(path, text)| sandbox.write(path, text));
    let include = include.iter().map(|&pattern| pattern.to_owned()).collect();
    let config = Config { include: Some(include), ..Config::default() };
    expected.assert_eq(&told::findings_under(&mut sandbox, &config));
}

const PRODUCT: (&str, &str) =
    ("src/Counter.sol", "contract Counter { uint256 public n; function up() external { n++; } }");

#[test]
fn findings_in_a_mock_are_information() {
    check_mock(
        &[PRODUCT],
        &[],
        expect![[r#"
            information[assertion] 3: assertion can fail: pay(), pay(), pay()
              These calls make the assertion fail. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
            information[ether-theft] 4: anyone can take ether: take()
              The net gain of alice is 7020247488783957455133 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more. It needs this setup, which is not the default one. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
        "#]],
    );
}

#[test]
fn an_assertion_in_a_mock_callee_is_information() {
    let mut sandbox = Sandbox::new("");
    sandbox.write(
        "src/Pool.sol",
        "interface IPayer { function pay(int256 amount) external; }
        contract Pool { uint256 public n; function swap(IPayer payer) external { n++; payer.pay(int256(n)); } }",
    );
    sandbox.write(
        "src/mocks/PayerMock.sol",
        "import \"../Pool.sol\";
        contract PayerMock is IPayer { int256 public last;
            function pay(int256 amount) external override { assert(amount >= 0); last = amount; }
            function check(int256 amount) external { assert(amount != 7); last = amount; } }",
    );
    expect![[r#"
        information[assertion] 3: assertion can fail: pay(-1)
          These calls make the assertion fail. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
        information[assertion] 4: assertion can fail: check(7)
          These calls make the assertion fail. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
    "#]].assert_eq(&told::findings_under(&mut sandbox, &Config::default()));
}

/// A library with a precondition, and a mock that exposes it.
const AVERAGE: &str = "library Average {
            struct Data { uint256 sum; uint256 count; }
            // Only once something was counted.
            function mean(Data storage data) internal view returns (uint256) { return data.sum / data.count; } }";
const AVERAGE_MOCK: &str = "import \"../Average.sol\";
        contract AverageMock { Average.Data data; uint256 public last; constructor() { data.count = 1; }
            function count(uint256 amount) external { data.sum += amount % 100; data.count++; }
            function forget() external { require(data.count > 1); delete data; }
            function average() external { last = Average.mean(data); } }";

/// Compares the findings in a project with that library, that mock and this file.
fn check_average(path: &str, text: &str, expected: Expect) {
    let mut sandbox = Sandbox::new("");
    sandbox.write("src/Average.sol", AVERAGE);
    sandbox.write("src/mocks/AverageMock.sol", AVERAGE_MOCK);
    sandbox.write(path, text);
    expected.assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn a_library_failure_through_a_mock_is_information() {
    check_average(
        "src/Grades.sol",
        "import \"./Average.sol\";
        contract Grades { Average.Data data; uint256 public last; constructor() { data.count = 1; }
            function grade(uint256 amount) external { data.sum += amount % 100; data.count++; last = Average.mean(data); } }",
        expect![[r#"
            information[compiler-check] 4: division by zero: count(0), forget(), average()
              Earlier calls caused the failure: the same call does not fail here right after setup, and no other arguments avoid it. Reported as information: it is shown only by calling functions of a test, a mock or an example, as `src/mocks` says; add its file to `include` if it is production code.
        "#]],
    );
}

#[test]
fn a_library_failure_through_production_code_keeps_its_level() {
    check_average(
        "src/Grades.sol",
        "import \"./Average.sol\";
        contract Grades { Average.Data data; uint256 public last; constructor() { data.count = 1; }
            function grade(uint256 amount) external { data.sum += amount % 100; data.count++; }
            function forget() external { require(data.count > 1); delete data; }
            function average() external { last = Average.mean(data); } }",
        expect![[r#"
            warning[compiler-check] 4: division by zero: grade(2), forget(), average()
              Earlier calls caused the failure: the same call does not fail here right after setup, and no other arguments avoid it.
        "#]],
    );
}

#[test]
fn a_deliberate_failure_in_a_mock_is_information() {
    let mut sandbox = Sandbox::new("");
    let (path, product) = PRODUCT;
    sandbox.write(path, product);
    sandbox.write(
        "src/mocks/CallMock.sol",
        "contract CallMock { uint256 calls;
            function fails() external pure { assert(false); }
            function failsLater() external { if (++calls > 2) { assert(false); } } }",
    );
    expect![[r#"
        information[assertion] 2: assertion can fail: fails()
          These calls make the assertion fail. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
        information[assertion] 3: assertion can fail: failsLater(), failsLater(), failsLater()
          These calls make the assertion fail. Reported as information: `src/mocks` says that this is a test, a mock or an example; add its file to `include` if it is production code.
    "#]].assert_eq(&told::findings(&mut sandbox));
}

#[test]
fn a_lone_mock_counts_as_production_code() {
    check_mock(
        &[],
        &[],
        expect![[r#"
            error[assertion] 3: assertion can fail: pay(), pay(), pay()
              These calls make the assertion fail.
            warning[ether-theft] 4: anyone can take ether: take()
              The net gain of alice is 1 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn an_included_mock_counts_as_production_code() {
    check_mock(
        &[PRODUCT],
        &["src/mocks"],
        expect![[r#"
            error[assertion] 3: assertion can fail: pay(), pay(), pay()
              These calls make the assertion fail.
            warning[ether-theft] 4: anyone can take ether: take()
              The net gain of alice is 7020247488783957455133 wei; without the attacker's calls, it is 0. Any unprivileged account can do this, and takes more when others deposit more. It needs this setup, which is not the default one.
        "#]],
    );
}

#[test]
fn a_check_that_needs_an_extreme_constructor_argument_is_information() {
    check_contract(
        "contract A { uint256 weight; uint256 total; constructor(uint256 w) { weight = w; }
            function add() external { total++; }
            function share() external view returns (uint256) { return 1 / (total == 0 || weight >> 200 == 0 ? 1 : 0 * total); } }",
        expect![[r#"
            information[compiler-check] 5: division by zero: add(), share()
              Earlier calls caused the failure: the same call does not fail here right after setup, and no other arguments avoid it. Reported as information: it needs a deployment with extreme numbers.
        "#]],
    );
}
