//! Lists the `assert`s that were compiled into a contract.

use bellwether_evm::code::Program;
use bellwether_source::compile::{Build, NodeKind, SourceRange};

/// The assertions in a program, apart from those of dependencies.
pub(crate) fn own_assertions(build: &Build, program: &Program) -> Vec<SourceRange> {
    let compiled = || {
        program.instructions[..program.mapped_instructions()]
            .iter()
            .filter_map(|instruction| program.range(instruction.pc))
    };
    let sources = build.nearest_imports(build.contract(program.contract).source);
    let mut found = Vec::new();
    for source in sources.into_iter().filter(|source| !build.source(*source).foreign) {
        for node in build.source(source).semantics.nodes_of(NodeKind::Assert) {
            if compiled().any(|(file, span)| file == source && node.span.contains(span)) {
                found.push((source, node.span));
            }
        }
    }
    found
}
