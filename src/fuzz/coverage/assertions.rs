//! The `assert`s that were evaluated in a successful call and have no finding.

use crate::{
    code::{FunctionOutline, ProgramId},
    compile::{NodeKind, SourceRange},
    evm::BlockSet,
    harness::Harness,
    oracle::Violation,
};

/// The assertions of a function that ran in these blocks, apart from those at one of the `violations`.
pub(super) fn held(
    harness: &Harness,
    (id, function): (ProgramId, &FunctionOutline),
    blocks: &BlockSet,
    violations: &[Violation],
) -> Vec<SourceRange> {
    let ((source, whole), program, is_entered) = (function.definition, harness.programs.get(id), blocks.of(id));
    let nodes = harness.build.source(source).ast.nodes.iter();
    let assertions = nodes.filter(|it| it.kind == NodeKind::Assert && whole.contains(it.span)).map(|it| it.span);
    let held = assertions.filter(|span| {
        let entered = function.blocks.iter().filter(|block| is_entered(**block));
        let instructions = entered.flat_map(|block| program.instructions_of(program.block(*block)));
        let mut places = violations.iter().filter(|it| it.oracle == "assertion").map(|it| it.place);
        instructions.filter_map(|it| program.range(it.pc)).any(|(of, part)| of == source && span.contains(part))
            && !places.any(|it| it.source == source && (it.span.contains(*span) || span.contains(it.span)))
    });
    held.map(|span| (source, span)).collect()
}
