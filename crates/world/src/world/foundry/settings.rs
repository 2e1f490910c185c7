//! The settings of one test contract: the project's settings, overridden by the inline configuration of the contract
//! and its tests.

use super::{
    suite::{is_suite, only_sets_up},
    symbolic::symbolic_tests,
};
use crate::input::PropertyKind;
use bellwether_source::{
    compile::{Build, ContractId},
    project::{ChainConfig, InlineConfig, TestConfig},
};

/// Whether a contract is a test contract without a test to run: it has none, or `match_*` and `no_match_*` leave none.
pub fn is_deselected(build: &Build, id: ContractId) -> bool {
    let (tools, (file, name)) = (build.tools(), build.qualified_name(id));
    let functions = build.contract(id).abi.functions();
    let symbolic = symbolic_tests(build, id);
    let is_test =
        |name: &str| PropertyKind::is_name_of_test(name) || name.starts_with("table") || symbolic.contains(name);
    let mut tests = functions.filter(|function| is_test(&function.name));
    (is_suite(build, id) || only_sets_up(build, id))
        && !(tools.filter.runs_contract(file, name) && tests.any(|test| tools.filter.runs_test(&test.signature())))
}

/// The settings of a test contract whose tests have these selectors.
pub(super) fn of_suite(build: &Build, main: ContractId, tests: &[[u8; 4]]) -> (TestConfig, ChainConfig) {
    let (tools, contract) = (build.tools(), build.contract(main));
    let source = build.source(contract.source);
    let inline_at = |at: u32| InlineConfig::read(comments_before(&source.text, at), tools.profile.as_deref());
    let of_contract = inline_at(contract.span.start);
    let (mut config, mut chain) = (build.test_config.with_inline(&of_contract), tools.chain.clone());
    of_contract.apply(&mut chain);
    let mut invariant_sizes = Vec::new();
    for node in source.semantics.nodes.iter().filter(|node| contract.span.contains(node.span)) {
        if let Some(selector) = node.selector.filter(|selector| tests.contains(selector)) {
            let of_test = inline_at(node.span.start);
            config = config.with_inline(&of_test);
            chain.isolate_overrides.extend(of_test.isolate().map(|isolate| (selector, isolate)));
            chain.fuzz_runs_overrides.extend(of_test.fuzz_runs().map(|runs| (selector, runs)));
            if node.name.starts_with("invariant") || node.name.starts_with("statefulFuzz") {
                invariant_sizes.push(of_test.invariant_size(&chain));
            }
        }
    }
    // The invariants of a contract share their sequences.
    chain.invariant_runs = invariant_sizes.iter().map(|(runs, _)| *runs).max().unwrap_or(chain.invariant_runs);
    chain.invariant_depth = invariant_sizes.iter().map(|(_, depth)| *depth).max().unwrap_or(chain.invariant_depth);
    (config, chain)
}

/// The comments between a declaration and the code before it.
fn comments_before(text: &str, at: u32) -> &str {
    let all = &text[..at as usize];
    let mut code = all.trim_end();
    loop {
        let line = code.rfind('\n').unwrap_or(0);
        let line_comment = code[line..].trim_start().starts_with("//").then_some(line);
        match line_comment.or_else(|| code.strip_suffix("*/")?.rfind("/*")) {
            Some(start) => code = code[..start].trim_end(),
            None => return &all[code.len()..],
        }
    }
}
