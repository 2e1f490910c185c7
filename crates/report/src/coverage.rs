//! [`FileCoverage`] is a file's line, function and branch coverage. Selected contracts that were not fuzzed count as
//! uncovered. Lines without code, tests, scripts and dependencies are excluded.

use bellwether_campaign::{BranchSurvey, BranchSurveys, Campaign, add_branches};
use bellwether_evm::code::{BlockId, ProgramOutline, Programs, Stage};
use bellwether_fuzzer::{BlockState, Callers, Survey};
use bellwether_source::{
    compile::{Build, ContractId, SourceId, SourceRange, wrapped_file},
    project::{FileRole, Project},
};
use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

/// The coverage of a file.
#[derive(Debug, Clone)]
pub struct FileCoverage {
    /// The project's root, as the user gave it.
    pub project: String,
    /// The source's name, relative to the root.
    pub file: String,
    /// The text that was compiled.
    pub text: Arc<str>,
    /// The best state of the code on each line that has any, by line, from 1.
    pub lines: BTreeMap<u32, BlockState>,
    /// Its functions and modifiers with code, in the order of the file.
    pub functions: Vec<FunctionCoverage>,
    /// Its branches, in the order of the file.
    pub branches: Vec<BranchCoverage>,
}

/// The coverage of a function or a modifier.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct FunctionCoverage {
    /// The qualified name, such as `Vault.deposit`. Overloads after the first get a numeric suffix.
    pub name: String,
    /// The line that it begins on, from 1.
    pub line: u32,
    /// Whether any of its code was run.
    pub is_reached: bool,
}

/// The coverage of a branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct BranchCoverage {
    /// The line that it begins on, from 1.
    pub line: u32,
    /// The outcomes that were taken.
    pub went: BranchSurvey,
}

impl FileCoverage {
    /// The numbers of covered and total lines with code.
    pub fn line_counts(&self) -> (usize, usize) {
        let reached = self.lines.values().filter(|state| **state == BlockState::Reached).count();
        (reached, self.lines.len())
    }

    /// The numbers of taken and total branch outcomes.
    pub fn branch_counts(&self) -> (usize, usize) {
        let gone = |branch: &BranchCoverage| usize::from(branch.went.was_true) + usize::from(branch.went.was_false);
        (self.branches.iter().map(gone).sum(), self.branches.len() * 2)
    }

    /// The numbers of covered and total functions.
    pub fn function_counts(&self) -> (usize, usize) {
        (self.functions.iter().filter(|function| function.is_reached).count(), self.functions.len())
    }
}

/// Accumulates the coverage of a build's sources.
#[derive(Default)]
struct Reached {
    lines: BTreeMap<(SourceId, u32), BlockState>,
    functions: BTreeMap<SourceRange, bool>,
    branches: BranchSurveys,
}

impl FileCoverage {
    /// The coverage of a project's own files. Any of the selected `contracts` that the campaign did not run, or all
    /// without a campaign, count as uncovered.
    pub fn of_project(
        name: &str,
        project: &Project,
        build: &Arc<Build>,
        contracts: &[ContractId],
        campaign: Option<&Campaign>,
        callers: Callers,
    ) -> Vec<Self> {
        let mut reached = Reached::default();
        let mut surveyed = BTreeSet::new();
        if let Some(campaign) = campaign {
            let mut survey = campaign.survey();
            if callers != Callers::All {
                let entered = campaign.entered(build, callers);
                for (id, program) in survey.programs.iter_mut().filter(|(_, it)| Arc::ptr_eq(&it.build, build)) {
                    let blocks = program.blocks.iter_mut().zip((0..).map(BlockId));
                    for (state, block) in blocks.filter(|(state, _)| **state != BlockState::Unreachable) {
                        *state = if entered(*id, block) { BlockState::Reached } else { BlockState::Open };
                    }
                }
            }
            surveyed.extend(survey.contracts.iter().map(|contract| contract.harness.contract));
            reached.add_survey(&survey, build);
            reached.branches = campaign.branches_of(build, callers);
        }
        let rest: Vec<ContractId> = contracts.iter().copied().filter(|id| !surveyed.contains(id)).collect();
        if !rest.is_empty() {
            reached.add_unreached(build, &rest);
        }
        reached.into_files(name, project, build)
    }
}

impl Reached {
    fn add_survey(&mut self, survey: &Survey, build: &Arc<Build>) {
        for program in survey.programs.values().filter(|program| Arc::ptr_eq(&program.build, build)) {
            let state_of = |block: BlockId| program.blocks.get(block.0 as usize).copied();
            self.add_outline(&program.outline, state_of);
        }
    }

    /// Adds the code of these contracts as uncovered.
    fn add_unreached(&mut self, build: &Build, contracts: &[ContractId]) {
        let programs = Programs::of(build);
        for contract in contracts {
            for id in [Stage::Creation, Stage::Runtime].map(|stage| programs.id(*contract, stage)) {
                self.add_outline(&ProgramOutline::of(build, &programs, id), |_| Some(BlockState::Open));
                add_branches(&mut self.branches, build, programs.get(id), |_, _| false);
            }
        }
    }

    fn add_outline(&mut self, outline: &ProgramOutline, state_of: impl Fn(BlockId) -> Option<BlockState>) {
        for (line, state) in outline.line_states(&state_of) {
            let known = self.lines.entry(line).or_insert(state);
            *known = (*known).min(state);
        }
        for function in &outline.functions {
            let is_reached = function.blocks.iter().any(|block| state_of(*block) == Some(BlockState::Reached));
            *self.functions.entry(function.definition).or_default() |= is_reached;
        }
    }

    /// The files of the project's own contracts, in the order of their names.
    fn into_files(self, name: &str, project: &Project, build: &Build) -> Vec<FileCoverage> {
        let mut files: BTreeMap<SourceId, FileCoverage> = BTreeMap::new();
        for ((id, line), state) in self.lines {
            let source = build.source(id);
            let empty = || FileCoverage {
                project: name.to_owned(),
                file: source.name.clone(),
                text: source.text.clone(),
                lines: BTreeMap::new(),
                functions: Vec::new(),
                branches: Vec::new(),
            };
            files.entry(id).or_insert_with(empty).lines.insert(line, state);
        }
        files.retain(|id, file| {
            wrapped_file(&file.file) == file.file && project.role(&build.source(*id).path) == FileRole::Contract
        });
        for ((id, span), is_reached) in self.functions {
            if let Some(file) = files.get_mut(&id) {
                let line = build.source(id).lines.line(span.start);
                file.functions.push(FunctionCoverage { name: function_name(build, (id, span)), line, is_reached });
            }
        }
        for ((id, span), went) in self.branches {
            if let Some(file) = files.get_mut(&id) {
                file.branches.push(BranchCoverage { line: build.source(id).lines.line(span.start), went });
            }
        }
        let mut files: Vec<FileCoverage> = files.into_values().collect();
        files.iter_mut().for_each(|file| number_equal_names(&mut file.functions));
        files
    }
}

/// The name of a function with that of its contract.
pub(super) fn function_name(build: &Build, (id, span): SourceRange) -> String {
    let semantics = &build.source(id).semantics;
    let function = semantics.function_name_at(span);
    match semantics.contract_at(span) {
        Some(contract) => format!("{}.{function}", contract.name),
        None => function.to_owned(),
    }
}

/// Gives overloads distinct names.
fn number_equal_names(functions: &mut [FunctionCoverage]) {
    let mut seen: BTreeMap<String, usize> = BTreeMap::new();
    for function in functions {
        let count = seen.entry(function.name.clone()).or_default();
        *count += 1;
        if *count > 1 {
            function.name = format!("{}.{count}", function.name);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overloads_are_numbered() {
        let function = |name: &str| FunctionCoverage { name: name.to_owned(), line: 1, is_reached: false };
        let mut functions = ["A.f", "A.g", "A.f", "A.f"].map(function);
        number_equal_names(&mut functions);
        assert_eq!(functions.map(|function| function.name), ["A.f", "A.g", "A.f.2", "A.f.3"]);
    }
}
