//! Whether a compiled contract reads the remaining gas. Its sources may mention `gasleft()` in code that it never uses, as
//! every copy of ds-test does.

use super::build::{Build, Contract, SourceRange};
use crate::syntax::NodeKind;

/// Whether the contract's bytecode holds a function or modifier that calls `gasleft()`.
pub(super) fn reads_gas(build: &Build, contract: &Contract) -> bool {
    let mut readers: Vec<SourceRange> = Vec::new();
    for id in build.imported_by(contract.source) {
        let ast = &build.source(id).ast;
        let calls = ast.nodes.iter().filter(|node| node.kind == NodeKind::Call && node.name == "gasleft");
        readers.extend(calls.map(|call| (id, ast.function_at(call.span).unwrap_or(call).span)));
    }
    let mut code = contract.creation.map.iter().chain(&contract.runtime.map);
    code.any(|element| readers.iter().any(|(id, span)| element.source == Some(*id) && span.contains(element.span)))
}
