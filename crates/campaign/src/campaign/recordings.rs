//! [`Recordings`] are the project's recordings on one build: the worlds that they give, the calls that have flipped, and
//! the parts that cannot be used.

use super::planning::Planning;
use bellwether_fork::{budget::Budget, panics::Activity};
use bellwether_fuzzer::{Remark, session::sessions::is_product};
use bellwether_source::{
    compile::{Build, ContractId},
    project::Products,
};
use bellwether_world::{
    harness::{Harness, HarnessKind},
    input::print::{counted, listed},
    recording,
    world::recorded::{Flip, History, Problem, ProblemKind},
};
use rayon::iter::{IntoParallelRefIterator, ParallelIterator};
use std::{cmp::Reverse, path::Path, sync::Arc};

/// The most recordings that are used, and the most problems that are listed for each. Heuristic.
const MAX_FILES: usize = 8;
const MAX_PROBLEMS: usize = 12;

const RECORD_AGAIN: &str = "if the code or the tests have changed, run `bellwether record` again";

#[derive(Default)]
pub(super) struct Recordings {
    pub(super) worlds: Vec<Harness>,
    pub(super) flips: Vec<(Arc<History>, Vec<Flip>)>,
    pub(super) remarks: Vec<Remark>,
    /// The remarks on recorded tests that were not checked.
    pub(super) gaps: Vec<Remark>,
    pub(super) is_interrupted: bool,
}

impl Recordings {
    /// Reads and replays the recordings, and plans the worlds of the `selected` contracts.
    pub(super) fn plan(planning: &Planning<'_>, selected: &[ContractId]) -> Self {
        let (mut all, build) = (Self::default(), planning.build);
        let Some(root) = root_of(build) else { return all };
        for (index, path) in recording::files(root).into_iter().enumerate() {
            let file = format!("{}/{}", recording::FOLDER, path.file_name().unwrap_or_default().to_string_lossy());
            let whole = Remark { path, file, line: 1, message: String::new() };
            let result = match index < MAX_FILES {
                true => Activity::Replaying
                    .run(&whole.file, || all.add(planning, selected, (root, &whole)))
                    .unwrap_or_else(|error| Err(format!("the recording is not used: {error}"))),
                false => Err(format!(
                    "the recording is not used, since only {MAX_FILES} are; delete those that are outdated"
                )),
            };
            all.gaps.extend(result.err().map(|message| Remark { message, ..whole }));
        }
        all
    }

    /// Adds one recording. `whole` is the location of its file.
    fn add(
        &mut self,
        planning: &Planning<'_>,
        selected: &[ContractId],
        (root, whole): (&Path, &Remark),
    ) -> Result<(), String> {
        let Planning { plans, build, programs, config, stop, panics, .. } = planning;
        let file = &whole.file;
        let recording = plans.replays().read(&whole.path)?;
        let history =
            planning.in_turn(Budget::until(stop.clone()), || plans.replays().replay(build, programs, file, &recording));
        self.is_interrupted |= history.is_err();
        let history =
            history.map_err(|_| "the run ended while the recording was being replayed; allow more `--seconds`")?;
        let history = Arc::new(history.map_err(|error| format!("the recording is not used: {error}"))?);
        let products = build.products(config);
        let wanted = selected.par_iter().filter(|id| has_production_code(build, &products, **id));
        let plan = |id| panics.contain(Activity::Planning, id, || Harness::recorded_in(&history, id)).ok()?;
        let worlds: Vec<Harness> = wanted.copied().filter_map(plan).collect();

        let remark = |contract: Option<ContractId>, message: String| {
            let own = contract.map(|id| build.contract(id)).filter(|it| !build.source(it.source).foreign);
            match own.map(|it| (build.source(it.source), it.span.start)) {
                Some((it, start)) => {
                    Remark { path: it.path.clone(), file: it.name.clone(), line: it.lines.line(start), message }
                }
                None => Remark { message, ..whole.clone() },
            }
        };
        let left_out = recording.left_out.iter().take(MAX_PROBLEMS).map(|it| it.replace(char::is_control, " "));
        self.remarks.extend(left_out.map(|sentence| remark(None, format!("left out of the recording: {sentence}"))));
        let changed = recording.changed_files(root);
        if !changed.is_empty() {
            let files = listed(&Vec::from_iter(changed.iter().cloned()));
            let message = format!("the recording is stale, since {files} changed; run `bellwether record` again");
            self.gaps.push(remark(None, message));
        }
        // Files that are compiled later are not missing.
        for Problem { contract, why, steps, kind } in
            largest(&history.problems).into_iter().filter(|_| build.later.is_empty())
        {
            let lost = format!("{} of {file} cannot be replayed: {why}", counted(steps as u64, "step"));
            match kind {
                ProblemKind::Inherent => {
                    self.remarks.push(remark(contract, format!("{lost}, as when it was recorded")));
                }
                _ => self.gaps.push(remark(contract, format!("{lost}; {RECORD_AGAIN}"))),
            }
        }
        for harness in &worlds {
            if let Some(count @ 1..) = harness.recorded().map(|it| it.left_out) {
                let name = &harness.compiled().name;
                let message = format!(
                    "{count} of the tests of `{name}` are not fully used as seeds: they are too large, or deploy it in another way; record them under another `--name`"
                );
                self.remarks.push(remark(None, message));
            }
        }
        let current = history.flips.iter().filter(|flip| !recording.is_stale(flip.step.0, &changed));
        self.flips.push((history.clone(), current.cloned().collect()));
        self.worlds.extend(worlds);
        Ok(())
    }
}

/// Whether a recorded world has a contract whose file has no code in this build.
pub(super) fn lacks_code(harness: &Harness, is_missing: impl Fn(&String) -> bool) -> bool {
    let contracts = harness.calls.deployed().flat_map(|(id, _)| harness.blueprint(id).code());
    let mut files = contracts.map(|id| &harness.build.source(harness.build.contract(id).source).name);
    harness.recorded().is_some() && files.any(is_missing)
}

/// The problems that cost the most steps, and one that sums up the rest. A flip has its finding.
fn largest(problems: &[Problem]) -> Vec<Problem> {
    let mut problems = Vec::from_iter(problems.iter().filter(|problem| problem.kind != ProblemKind::Flipped).cloned());
    problems.sort_by_key(|problem| Reverse(problem.steps));
    if problems.len() > MAX_PROBLEMS + 1 {
        let rest = problems.split_off(MAX_PROBLEMS);
        let (why, steps) = (format!("{} further causes", rest.len()), rest.iter().map(|it| it.steps).sum());
        problems.push(Problem { contract: None, why, steps, kind: ProblemKind::Other });
    }
    problems
}

/// The project's root: the folder that the names of its own sources are relative to.
fn root_of(build: &Build) -> Option<&Path> {
    let own = build.sources.iter().filter(|source| !source.foreign && source.path.ends_with(&source.name));
    own.filter_map(|it| it.path.ancestors().nth(Path::new(&it.name).components().count())).next()
}

/// Whether a contract is production code, or a test's subclass or wrapper of some.
fn has_production_code(build: &Build, products: &Products, id: ContractId) -> bool {
    let contract = build.contract(id);
    let sources = std::collections::BTreeSet::from_iter(contract.runtime.map.elements().filter_map(|it| it.source));
    let mut others = sources.into_iter().filter(|source| *source != contract.source).map(|source| build.source(source));
    is_product(build, products, id)
        || HarnessKind::of(build, id) == HarnessKind::Contract
            && others.any(|other| !other.foreign && products.support(&other.name, "").is_none())
}
