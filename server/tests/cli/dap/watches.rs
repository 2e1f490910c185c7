//! Watches against solc: an expression has the value that the compiled code computes, or both refuse it.

use super::start;
use crate::client::project::Project;
use proptest::{prelude::*, strategy::ValueTree, test_runner::TestRunner};
use serde_json::json;

const CASES: usize = 40;
/// The types, each with the values of the variables `a`, `b` and `c`.
const TYPES: [(&str, [&str; 3]); 4] = [
    ("uint8", ["200", "7", "0"]),
    ("int16", ["-300", "7", "-1"]),
    ("uint256", ["2 ** 255", "3", "1"]),
    ("int256", ["type(int256).min", "-1", "5"]),
];

/// An expression of one integer type, whose variables have this suffix.
fn expression(at: usize) -> impl Strategy<Value = String> {
    let ty = TYPES[at].0;
    let leaf = prop::sample::select(vec!["a", "b", "c"]).prop_map(move |name| format!("{name}{at}"));
    leaf.prop_recursive(3, 8, 2, move |inner| {
        let operators = prop::sample::select(vec!["+", "-", "*", "/", "%", "&", "|", "^"]);
        let unary = prop::sample::select(vec!["(~X)", "(X << 3)", "(X >> 2)", "(X ** 2)", "(X + 1)", "T(uint8(bytes1(0xf0)) > 0 ? X : X)"]);
        prop_oneof![
            3 => (inner.clone(), operators, inner.clone()).prop_map(|(left, operator, right)| format!("({left} {operator} {right})")),
            2 => (unary, inner.clone()).prop_map(move |(form, operand)| form.replace('T', ty).replace('X', &operand)),
            1 => (inner.clone(), inner).prop_map(|(left, right)| format!("({left} < {right} ? {left} : {right})")),
        ]
    })
}

#[test]
fn a_watch_agrees_with_the_compiled_expression() {
    let mut runner = TestRunner::deterministic();
    let cases = Vec::from_iter(
        (0..CASES)
            .map(|at| at % TYPES.len())
            .map(|at| (TYPES[at].0, expression(at).new_tree(&mut runner).unwrap().current())),
    );
    let mut source = "pragma solidity ^0.8.20;\ncontract WatchTest {\n".to_owned();
    for (at, (ty, values)) in TYPES.iter().enumerate() {
        source.extend(["a", "b", "c"].iter().zip(values).map(|(name, value)| format!("{ty} {name}{at} = {value};\n")));
    }
    let mut calls = String::new();
    for (at, (ty, expression)) in cases.iter().enumerate() {
        source += &format!(
            "{ty} result{at}; bool reverts{at} = true;
            function run{at}() external {{ result{at} = {expression}; reverts{at} = false; }}\n"
        );
        calls += &format!("try this.run{at}() {{}} catch {{}}\n");
    }
    source += &format!("function test_all() public {{ {calls} revert(); }} }}");
    let project = Project::files(&[("foundry.toml", ""), ("test/Watch.t.sol", &source)]);
    let mut adapter = start(&project);
    adapter.launch(json!({ "test": "WatchTest.test_all" }));

    let mut reverting = 0;
    for (at, (_, expression)) in cases.iter().enumerate() {
        let mut value = |code: &str| Some(adapter.evaluate(code).ok()?.split("  (written at").next()?.to_owned());
        let reverts = value(&format!("reverts{at}")).unwrap() == "true";
        let expected = (!reverts).then(|| value(&format!("result{at}")).unwrap());
        assert_eq!(value(expression), expected, "{expression}");
        reverting += usize::from(reverts);
    }
    assert!((1..CASES - 10).contains(&reverting), "{reverting} expressions revert");
}
