//! The [`Annotations`] of a build: their locations, their compile results, and the entry points of contract-level
//! annotations.

use super::contract_id::ContractId;
use crate::spec::{Annotation, AnnotationId, Expression, Operand};
use alloy_primitives::U256;
use bellwether_syntax::{SourceId, SourceRange};
use std::collections::{BTreeMap, BTreeSet};

#[derive(Debug, Default)]
pub struct Annotations {
    pub all: BTreeMap<AnnotationId, Compiled>,
    /// The selectors to call before and after each call of a contract.
    pub entries: BTreeMap<ContractId, [Vec<[u8; 4]>; 2]>,
    /// The numbers and the hashed strings of the annotated files, which may be constant keys. `None` if no annotation ranges over keys.
    pub literals: Option<BTreeSet<U256>>,
}

/// An annotation of a build.
#[derive(Debug)]
pub struct Compiled {
    pub source: SourceId,
    pub written: Annotation,
    /// Its operands, or why it is not checked.
    pub operands: Result<Vec<Operand>, String>,
}

impl Compiled {
    pub fn range(&self) -> SourceRange {
        (self.source, self.written.span)
    }
}

impl Annotations {
    /// Whether an annotation of this contract or function has each clause of a condition.
    pub fn states(&self, (source, definition): SourceRange, condition: &Expression) -> bool {
        let own = self.all.values().filter(|it| (it.source, it.written.anchor) == (source, definition.start));
        let written = Vec::from_iter(own.filter_map(|it| it.written.kind.condition()).flat_map(Expression::clauses));
        condition.clauses().iter().all(|clause| written.contains(clause))
    }
}
