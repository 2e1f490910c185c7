//! Groups of findings. The results borrow the caller's findings, so the engine's are mapped back.

use crate::{convert::ToEngine, finding::Finding};
use bellwether_finding as engine;
use std::sync::Arc;

/// A finding and its copies in other contracts.
#[derive(Debug, Clone)]
pub struct Pattern<'a> {
    /// The first finding.
    pub finding: &'a Arc<Finding>,
    /// The other findings, ordered by file and line.
    pub copies: Vec<&'a Arc<Finding>>,
}

impl<'a> Pattern<'a> {
    /// One view of the pattern for each file: its first finding there, with all others as copies.
    pub fn in_each_file(&self) -> Vec<Self> {
        let all = Converted::of(std::iter::once(self.finding).chain(self.copies.iter().copied()));
        let pattern = engine::Pattern { finding: &all.engine[0], copies: all.engine[1..].iter().collect() };
        pattern.in_each_file().iter().map(|pattern| all.pattern(pattern)).collect()
    }
}

/// Groups distinct findings, in the order of each group's main finding.
pub fn patterns<'a>(findings: impl IntoIterator<Item = &'a Arc<Finding>>) -> Vec<Pattern<'a>> {
    let all = Converted::of(findings);
    engine::patterns(&all.engine).iter().map(|pattern| all.pattern(pattern)).collect()
}

/// One finding for each location and oracle, ordered by file and line. Disabled findings are omitted.
///
/// Errors and warnings come first, then the most real world, then the level. Ties go to the contract that declares the
/// line, then to the first by file and name.
/// In optimized code, a finding may be located only by its function. Such a finding is
/// dropped if another contract has a finding with the same cause at an expression in that function.
pub fn distinct<'a>(findings: impl IntoIterator<Item = &'a Arc<Finding>>) -> Vec<&'a Arc<Finding>> {
    let all = Converted::of(findings);
    engine::distinct(&all.engine).into_iter().map(|finding| all.original(finding)).collect()
}

/// Findings, and the engine's form of each.
struct Converted<'a> {
    released: Vec<&'a Arc<Finding>>,
    engine: Vec<Arc<engine::Finding>>,
}

impl<'a> Converted<'a> {
    fn of(findings: impl IntoIterator<Item = &'a Arc<Finding>>) -> Self {
        let released = Vec::from_iter(findings);
        Self { engine: released.iter().map(|finding| finding.to_engine()).collect(), released }
    }

    fn original(&self, finding: &Arc<engine::Finding>) -> &'a Arc<Finding> {
        let index = self.engine.iter().position(|known| std::ptr::eq(known, finding));
        self.released[index.expect("the engine returns only the findings that it was given")]
    }

    fn pattern(&self, pattern: &engine::Pattern<'_>) -> Pattern<'a> {
        let copies = pattern.copies.iter().map(|copy| self.original(copy)).collect();
        Pattern { finding: self.original(pattern.finding), copies }
    }
}
