//! Generated wrappers for libraries, free functions and abstract contracts.

use crate::support::{campaign::fuzz_build, sandbox::Sandbox};
use bellwether_evm::code::Programs;
use bellwether_source::{compile::Build, project::Config};
use bellwether_world::harness::Harness;
use std::sync::Arc;

const STACK: &str = "library Stack { struct S { uint[] items; }
    function push(S storage s, uint x) internal { s.items.push(x); }
    function check(S storage s) internal view { assert(s.items.length < 2); }
    function run(address code) internal { (bool ok,) = code.delegatecall(''); require(ok); } }";

fn build(files: &[(&str, &str)]) -> Arc<Build> {
    let mut sandbox = Sandbox::new("");
    for (name, text) in files {
        sandbox.write(&format!("src/{name}.sol"), &format!("pragma solidity ^0.8.20; {text}"));
    }
    sandbox.build()
}

fn wrappers(build: &Build) -> Vec<&str> {
    build.contract_ids().filter(|id| build.is_wrapper(*id)).map(|id| build.qualified_name(id).1).collect()
}

#[test]
fn unused_code_is_fuzzed_and_a_precondition_is_no_error() {
    let build = build(&[
        (
            "Base",
            "abstract contract Base { constructor(string memory name) {} function hook() internal virtual returns (uint); }",
        ),
        (
            "Capped",
            "import {Base} from './Base.sol'; abstract contract Capped is Base { function f(uint x) public { assert(x != hook()); } }",
        ),
        ("Free", "function share(uint a, uint b) pure returns (uint) { return a / b; }"),
        ("Stack", STACK),
    ]);
    assert_eq!(wrappers(&build), ["CappedWrapper", "FreeFunctionsWrapper", "StackWrapper"], "{:?}", build.notes);
    assert!(build.diagnostics.iter().all(|it| it.file.extension().unwrap() == "sol"));
    let findings = fuzz_build(&build, &Config::default(), 1, 6_000).findings;
    let found: Vec<_> = findings.iter().map(|it| (it.level.name(), it.file.as_str(), it.lines.line)).collect();
    assert_eq!(
        found,
        [("warning", "src/Capped.sol", 1), ("information", "src/Free.sol", 1), ("warning", "src/Stack.sol", 3)]
    );
    let (source, span) = build.shown_at(findings[2].harness.contract);
    assert_eq!(span.text(&build.source(source).text), "Stack");
}

#[test]
fn imported_code_gets_no_wrapper() {
    assert_eq!(wrappers(&build(&[("Stack", STACK), ("User", "import './Stack.sol'; contract User {}")])), [""; 0]);
}

#[test]
fn a_wrapper_that_does_not_compile_is_a_note() {
    let build = build(&[
        ("Stack", STACK),
        ("Odd", "library Odd { function f(uint8) internal {} function f(uint) internal {} }"),
    ]);
    assert_eq!(wrappers(&build), ["StackWrapper"]);
    assert!(!build.has_errors() && build.failed.is_empty() && build.left_out.is_empty());
    assert!(
        build.notes[0].starts_with("src/Odd.sol: not fuzzed: its generated wrapper does not compile"),
        "{:?}",
        build.notes
    );
}

#[test]
fn an_error_in_the_wrapped_file_is_reported_once() {
    let build = build(&[("Bad", "library Bad { function f() internal { missing(); } }")]);
    assert_eq!((build.failed.len(), build.left_out.len(), build.notes.len()), (1, 1, 0));
    assert!(!build.left_out[0].message.contains("imports this one"));
}

#[test]
fn a_wrapper_is_no_dependency_of_other_contracts() {
    let build = build(&[
        ("IFeed", "interface IFeed { function price() external returns (uint); }"),
        (
            "Feed",
            "import './IFeed.sol'; abstract contract Feed is IFeed { function price() external returns (uint instance) {} }",
        ),
        ("User", "import './IFeed.sol'; contract User { constructor(IFeed feed) { feed.price(); } }"),
    ]);
    assert_eq!(wrappers(&build), ["FeedWrapper"]);
    let (programs, user) = (Arc::new(Programs::of(&build)), build.find_contract("", "User").unwrap());
    assert!(Harness::new(build, programs, user).unwrap().members().iter().all(|it| it.contract != "FeedWrapper"));
}

#[test]
fn a_tested_library_is_wrapped_and_code_with_real_callers_gets_only_hints() {
    let build = Sandbox::new(
        "//- foundry.toml\n//- src/Range.sol\npragma solidity ^0.8.20; library Range {
            function used(uint x) internal pure { assert(x != 300); }
            function unused(uint x) internal pure { assert(x != 400); } }\n\
        //- src/User.sol\npragma solidity ^0.8.20; import './Range.sol';
            contract User { function f(uint8 x) external pure { Range.used(x); } }\n\
        //- test/Range.t.sol\npragma solidity ^0.8.20; import '../src/Range.sol';
            contract RangeTest { function test_one() public pure { Range.unused(1); } }",
    )
    .build();
    let findings = fuzz_build(&build, &Config::default(), 1, 6_000).findings;
    let found = Vec::from_iter(findings.iter().map(|it| (it.level.name(), it.lines.line)));
    assert_eq!(found, [("hint", 2), ("warning", 3)]);
}
