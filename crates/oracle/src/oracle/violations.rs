//! [`Violations`] collects the reports of all oracles on one transaction, and locates its failures for them.

use super::{
    execution::Execution,
    place::{Located, Places, ReadSite, Sought},
};
use crate::{
    judge::block,
    proof::{Cause, Mover, Place, Violation},
};
use bellwether_source::compile::NodeKind;

/// The violations of one transaction, collected as the oracles run.
#[derive(Debug)]
pub struct Violations<'a> {
    pub(super) places: &'a mut Places,
    /// The location and cause of each failing check, by failure index. Computed on demand.
    checks: Vec<Option<Option<(Place, Cause)>>>,
    /// The call site of each trace event, by failure index. Computed on demand.
    calls: Vec<Option<Option<Place>>>,
    /// The running oracle.
    oracle: &'static str,
    /// Each violation with its failure index, or `usize::MAX` for the transaction as a whole.
    found: Vec<(usize, Violation)>,
}

impl<'a> Violations<'a> {
    pub(super) fn new(places: &'a mut Places) -> Self {
        Self { places, checks: Vec::new(), calls: Vec::new(), oracle: "", found: Vec::new() }
    }

    /// Attributes subsequent violations to `oracle`.
    pub(super) fn ask(&mut self, oracle: &'static str) {
        self.oracle = oracle;
    }

    /// Adds a violation that the transaction as a whole shows.
    pub fn add(&mut self, place: Place, cause: Cause) {
        self.add_failure(usize::MAX, place, cause);
    }

    /// Adds a violation that the failure with this index shows.
    pub fn add_failure(&mut self, failure: usize, place: Place, cause: Cause) {
        self.found.push((failure, Violation { oracle: self.oracle, place, cause }));
    }

    /// The location and cause of the failing check at this failure index. `None` if the trace event is not a failing
    /// check, or if the contract's author cannot influence the check.
    pub fn check(&mut self, execution: &Execution<'_>, failure: usize) -> Option<(Place, Cause)> {
        let failures = &execution.observation().failures;
        self.checks.resize(failures.len(), None);
        *self.checks[failure].get_or_insert_with(|| self.places.check(execution, &failures[failure]))
    }

    /// The call site of the trace event at this failure index.
    pub(super) fn call(&mut self, execution: &Execution<'_>, failure: usize) -> Option<Place> {
        let failures = &execution.observation().failures;
        self.calls.resize(failures.len(), None);
        let sought =
            Sought { fits: &|kind| kind == NodeKind::Call, includes_instruction: true, narrow: |_, node| node };
        *self.calls[failure].get_or_insert_with(|| self.places.expression(execution, &failures[failure], &sought))
    }

    /// The location of the sought expression around the failure with this index.
    pub(super) fn expression(
        &mut self,
        execution: &Execution<'_>,
        failure: usize,
        sought: &Sought<'_>,
    ) -> Option<Place> {
        self.places.expression(execution, &execution.observation().failures[failure], sought)
    }

    /// The location of the arithmetic that actually ran, given that the source map shows `mapped` at this failure
    /// index.
    pub(super) fn arithmetic(&mut self, execution: &Execution<'_>, failure: usize, mapped: Place) -> Place {
        let Some(mapped) = Located::of_arithmetic(execution.build, mapped) else { return mapped };
        let (source, span) =
            self.places.original(execution, &execution.observation().failures[failure], mapped, 0).range;
        Place::of(execution.build, source, span)
    }

    /// The transaction's first read of a block's hash or randomness, or else each read of its number or timestamp.
    /// Tests are free to derive their values from the block.
    pub(super) fn block_reads(&mut self, execution: &Execution<'_>, mover: Mover) -> Vec<Place> {
        let mut found = Vec::new();
        for visits in execution.observation().blocks.chunk_by(|one, next| one.program == next.program) {
            let program = visits[0].program;
            let sites_in = |block| {
                let reads = block::reads(execution.programs, program, block, mover);
                reads.filter(|read| !execution.build.source(read.range.0).is_test).map(move |read| {
                    let (source, span) = read.range;
                    ReadSite { block, place: Place::of(execution.build, source, span), is_random: read.is_random }
                })
            };
            let sites = self.places.block_reads.entry((program, mover as u8));
            let sites =
                sites.or_insert_with(|| execution.programs.get(program).code_blocks().flat_map(sites_in).collect());
            for site in sites.iter().filter(|site| visits.iter().any(|visit| visit.block == site.block)) {
                if site.is_random {
                    return vec![site.place];
                }
                found.push(site.place);
            }
        }
        found
    }

    /// The distinct violations with their failure indices, sorted by index.
    pub(super) fn finish(mut self) -> Vec<(usize, Violation)> {
        self.found.sort_by_key(|(failure, _)| *failure);
        let mut violations: Vec<(usize, Violation)> = Vec::new();
        for (failure, violation) in self.found {
            if violations.iter().all(|(_, known)| *known != violation) {
                violations.push((failure, violation));
            }
        }
        violations
    }
}
