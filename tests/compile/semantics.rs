//! `Semantics` on real compiler output. Definitions and their uses are in different files, as solc's ids do not reach there.

use crate::support::sandbox::Sandbox;
use bellwether_source::compile::{Build, SourceId};
use bellwether_syntax::{Syntax, Tree, hazards};
use std::sync::Arc;

const LIBRARY: &str = "
    type Price is uint128;
    using {plus as +} for Price global;
    function plus(Price a, Price b) pure returns (Price) { return Price.wrap(Price.unwrap(a) + Price.unwrap(b)); }
    function twice(uint256 a) pure returns (uint256) { return 2 * a; }
    function twice(bytes memory a) pure returns (bytes memory) { return bytes.concat(a, a); }
    uint256 constant LIMIT = 7;
    struct Account { uint256 debt; int64 delta; }
    library Math { function half(uint256 a) internal pure returns (uint256) { return a / 2; } }
    library Other { function half(int256 a) internal pure returns (int256) { return a / 2; } }
    interface Token { function pay(uint256 a) external; }
    contract Base {
        uint256 total;
        mapping(uint256 => Account) accounts;
        modifier guarded() virtual { _; }
        function hook() internal virtual {}
        function run() public guarded { hook(); }
        function unused() internal {}
    }
    contract Side is Base { function hook() internal virtual override { total++; } }";

const IMPORTS: &str = "import {Base as Root, Side, Account, Price, Token, twice as doubled, LIMIT as MOST} from './L.sol'; import './L.sol' as L;";

fn build(solc: &str, library: &str, main: &str) -> Arc<Build> {
    let pragma = format!("pragma solidity {solc};");
    let build =
        Sandbox::new(&format!("//- foundry.toml\n//- src/L.sol\n{pragma}{library}\n//- src/M.sol\n{pragma}{main}"))
            .build();
    assert!(!build.has_errors(), "{:?}", build.diagnostics);
    build
}

fn with_members(members: &str) -> Arc<Build> {
    build(
        "^0.8.20",
        LIBRARY,
        &format!("{IMPORTS} contract Main is Root {{ using L.Math for uint256; using L.Other for int256; {members} }}"),
    )
}

fn function<'a>(build: &'a Build, name: &str) -> Tree<'a> {
    let view = build.semantics().view(build.contract(build.find_contract("src/M.sol", "Main").unwrap()));
    view.members().find(|member| member.name() == name).unwrap()
}

/// `Owner.name`, with the parameters of a function.
fn describe(definition: Tree<'_>) -> String {
    let parameters = definition.as_function().map(|_| format!("({})", definition.parameter_types()));
    format!("{}.{}{}", definition.parent().name(), definition.name(), parameters.unwrap_or_default())
}

fn reachable(build: &Build, root: &str) -> Vec<String> {
    let view = build.semantics().view(build.contract(build.find_contract("src/M.sol", "Main").unwrap()));
    let mut names = Vec::from_iter(view.reachable([function(build, root)]).into_iter().skip(1).map(describe));
    names.sort();
    names
}

#[test]
fn references_are_followed_through_aliases_bases_and_using() {
    let cases = [
        ("doubled(1);", vec![".twice(uint256)"]),
        ("doubled(bytes(''));", vec![".twice(bytes)"]),
        ("L.twice(MOST);", vec![".LIMIT", ".twice(uint256)"]),
        ("total.half();", vec!["Base.total", "Math.half(uint256)"]),
        ("int256(1).half();", vec!["Other.half(int256)"]),
        ("accounts[1].debt;", vec!["Account.debt", "Base.accounts"]),
        ("Token(msg.sender).pay(1);", vec![".Token", "Token.pay(uint256)"]),
        ("assembly { sstore(total.slot, MOST) }", vec![".LIMIT", "Base.total"]),
    ];
    let build = with_members(&String::from_iter(
        cases.iter().enumerate().map(|(number, (code, _))| format!("function f{number}() public {{ {code} }}")),
    ));
    for (number, (code, expected)) in cases.iter().enumerate() {
        let references = build.semantics().references(function(&build, &format!("f{number}")));
        let foreign = references.iter().filter(|reference| reference.definition.source() == SourceId(0));
        let mut found = Vec::from_iter(foreign.map(|reference| describe(reference.definition)));
        found.sort();
        assert_eq!(&found, expected, "{code}");
    }
}

#[test]
fn calls_run_the_overrides_of_the_deployed_contract() {
    let main = "contract Middle is Root { function hook() internal virtual override { super.hook(); } }
        contract Main is Side, Middle {
            modifier guarded() override { _; }
            function hook() internal override(Side, Middle) { super.hook(); }
            function add(Price a) public pure returns (Price) { return a + a; }
            function other(Token token) public { token.pay(1); this.run.selector; }
        }";
    let build = build("^0.8.20", LIBRARY, &format!("{IMPORTS} {main}"));
    assert_eq!(reachable(&build, "run"), ["Main.guarded()", "Main.hook()", "Middle.hook()", "Side.hook()"]);
    assert_eq!(reachable(&build, "add"), [".plus(Price,Price)"]);
    assert_eq!(reachable(&build, "other"), [""; 0]);
}

#[test]
fn calls_are_followed_before_0_6() {
    let library = "contract Base { uint total; function hook() internal {} function run() public { hook(); } }";
    let main = "import {Base} from './L.sol'; contract Main is Base { function hook() internal { assembly { sstore(total_slot, 1) } } }";
    let build = build("^0.4.24", library, main);
    assert_eq!(reachable(&build, "run"), ["Main.hook()"]);
    let accesses = build.semantics().accesses(function(&build, "hook"));
    assert!(
        matches!(&accesses[..], [access] if access.variable.map(describe).unwrap() == "Base.total" && access.write.is_some())
    );
}

#[test]
fn reads_and_writes_name_their_variables() {
    let build = with_members(
        "function f(uint256 id) public {
            Account storage own = accounts[id];
            own.debt += total;
            (Root.total, id) = (1, MOST);
            { uint256 total = 2; total++; }
        }",
    );
    let semantics = build.semantics();
    let describe = |access: &bellwether_source::compile::Access<'_>| {
        let path = access.steps.last().map_or("", |last| semantics.text(*last));
        format!(
            "{} {} {path}",
            if access.write.is_some() { "write" } else { "read" },
            access.variable.map_or("pointer", Tree::name)
        )
    };
    let mut found = Vec::from_iter(semantics.accesses(function(&build, "f")).iter().map(describe));
    found.sort();
    assert_eq!(found, ["read accounts accounts[id]", "read total ", "write pointer own.debt", "write total "]);
}

#[test]
fn a_comparison_has_the_types_of_its_operands() {
    let build = with_members(
        "function f(uint256 a, Token token) public view {
            assert((accounts[a].delta == /* , */ 0)); assert(a.half() <= 1); assert(address(token) != msg.sender);
            assert(a > 1 && a < 9); assert((a > 1) == true);
        }",
    );
    let (semantics, function) = (build.semantics(), function(&build, "f"));
    let assertions = function.descendants().filter_map(Tree::as_call).filter(|call| call.callee.name() == "assert");
    let comparisons = assertions.map(|call| semantics.comparison(call.arguments.get(0).range().unwrap()));
    let found = Vec::from_iter(
        comparisons.map(|found| found.map(|found| (found.left, found.is_signed, found.compares_accounts))),
    );
    assert_eq!(
        found,
        [
            Some(("accounts[a].delta", true, false)),
            Some(("a.half()", false, false)),
            Some(("address(token)", false, true)),
            None,
            None
        ]
    );
}

#[test]
fn only_constructs_that_depend_on_the_build_are_hazards() {
    use hazards::Hazard::{Assembly, Bytecode, EvaluationOrder, Gas, Modifier};
    let cases = [
        ("assembly { a := keccak256(0, 32) }", Some(Assembly)),
        ("Account storage s; assembly { s.slot := MOST }", None),
        ("msg.sender.call{gas: 9}('');", Some(Gas)),
        ("assert(msg.sender.code.length < 24576);", Some(Bytecode)),
        ("assert(msg.sender.code.length > 0);", None),
        ("a = ++total + total;", Some(EvaluationOrder)),
        ("assert(take(doubled(1)) == total);", Some(EvaluationOrder)),
        ("assert(take(a + total) == 1); total += take(1); a = doubled(a) + total;", None),
        ("for (uint256 i; i < a; i++) { accounts[i].debt = bytes('assembly').length; }", None),
    ];
    let functions = cases
        .iter()
        .enumerate()
        .map(|(number, (code, _))| format!("function f{number}(uint256 a) public {{ {code} }}"));
    let others = "function take(uint256) internal returns (uint256) { return total = 1; } modifier repeated() { _; _; } modifier once() { _; }";
    let build = with_members(&(String::from_iter(functions) + others));
    let first = |name: &str| hazards::of(function(&build, name)).first().map(|(_, hazard)| *hazard);
    for (number, (code, expected)) in cases.iter().enumerate() {
        assert_eq!(first(&format!("f{number}")), *expected, "{code}");
    }
    assert_eq!([first("repeated"), first("once")], [Some(Modifier), None]);
}

#[test]
fn a_very_deep_expression_is_read() {
    let build = with_members(&format!(
        "function f() public view returns (uint256) {{ return total{}; }}",
        " + total".repeat(300)
    ));
    let function = function(&build, "f");
    assert_eq!(build.semantics().accesses(function).len(), 301);
    assert_eq!(function.descendants().filter(|node| matches!(node.syntax(), Syntax::Binary { .. })).count(), 300);
}
