//! A sabotage is an edit after which a clean verdict is certainly wrong. Each is saved alone in a running server.

use super::{
    edits::{ASSERT, Edit, REVERT, Sources, applied, functions, negations},
    plan::{Plan, Tally},
    server::{LAG, Server},
    titles::Shown,
    workspace::Workspace,
};
use rand::{SeedableRng, seq::SliceRandom};
use rand_chacha::ChaCha8Rng;
use std::{collections::BTreeSet, path::Path, time::Instant};

pub(crate) const KINDS: [&str; 5] = ["revert", "assert", "test", "invariant", "annotation"];
/// The order in which kinds take turns. Tests get fewer, because they are slow to compile.
const TURNS: [&str; 8] = ["revert", "assert", "test", "invariant", "revert", "assert", "revert", "assert"];

/// Runs forge in a folder, and returns the tests that fail.
pub(crate) type Forge<'a> = &'a dyn Fn(&Path) -> Result<BTreeSet<String>, String>;

struct Sabotage {
    kind: &'static str,
    edit: Edit,
    /// The line of a contract that must lose its clean verdict too.
    contract_line: Option<usize>,
    /// A test contract on which the command line must fail too.
    suite: Option<String>,
}

struct Run<'a> {
    workspace: &'a Workspace<'a>,
    server: Server<'a>,
    tally: &'a mut Tally,
    /// The tests that pass without sabotage.
    passing: BTreeSet<String>,
    /// Sabotages of functions after which none of them failed.
    unnoticed: Vec<Edit>,
}

pub(crate) fn check(plan: &Plan<'_>, forge: Forge<'_>, tally: &mut Tally) {
    let (workspace, mut random) = (Workspace::new(plan), ChaCha8Rng::seed_from_u64(plan.seed));
    let sources = workspace.sources();
    let mut server = Server::paused(&workspace, &workspace.root(), &sources, plan.seed);
    server.settle();
    let passing = server.tests().into_iter().filter(|(_, it)| it["state"] == "passed").map(|(name, _)| name).collect();
    let mut run = Run { workspace: &workspace, server, tally, passing, unnoticed: Vec::new() };

    let (mut open, mut annotations) = run.candidates(&sources, &mut random);
    let share = plan.count / KINDS.len();
    annotations.truncate(share.saturating_sub(negations(&sources).len()));
    let annotated = applied(&sources, &annotations);
    let mut negations = negations(&annotated);
    negations.shuffle(&mut random);
    for edit in negations.into_iter().take(share) {
        run.attempt(&annotated, Sabotage { kind: "annotation", edit, contract_line: None, suite: None });
    }
    for kind in TURNS.into_iter().cycle() {
        if open.is_empty() || run.tally.total() >= plan.count {
            break;
        }
        if let Some(at) = open.iter().position(|it| it.kind == kind) {
            run.attempt(&sources, open.remove(at));
        }
    }
    if let Err(why) = run.compare_with_forge(&sources, forge) {
        run.tally.skip(format!("the comparison with forge: {why}"));
    }
    run.server.stop();
}

impl Run<'_> {
    /// The sabotages of clean functions and tests, and true annotations for those functions, both in random order.
    fn candidates(&mut self, sources: &Sources, random: &mut ChaCha8Rng) -> (Vec<Sabotage>, Vec<Edit>) {
        let (mut sabotages, mut annotations, tests) = (Vec::new(), Vec::new(), self.server.tests());
        for function in functions(sources).into_iter().filter(|it| !it.name.starts_with("testFail")) {
            if let Some(test) = self.server.test_at(&tests, &function.file, function.line) {
                let kind = if function.name.starts_with("test") { "test" } else { "invariant" };
                let suite = ["file", "contract"].map(|key| test[key].as_str().unwrap()).join(":");
                // DSTest's assertions set a flag and do not revert.
                let flag = sources[&function.file].contains("assertEq(").then_some("assertTrue(false);");
                for edit in [REVERT, ASSERT].into_iter().chain(flag).map(|it| function.starting_with(it)) {
                    sabotages.push(Sabotage { kind, edit, contract_line: None, suite: Some(suite.clone()) });
                }
                continue;
            }
            let contract_line = function.is_transaction.then_some(function.contract_line);
            for (kind, statement) in [("revert", REVERT), ("assert", ASSERT)] {
                let edits = function.ending_with(statement).into_iter().chain([function.starting_with(statement)]);
                sabotages.extend(edits.map(|edit| Sabotage { kind, edit, contract_line, suite: None }));
            }
            annotations.extend(function.is_transaction.then(|| function.annotated()));
        }
        // Shuffled before filtering, so that one more clean function leaves the order of the others as it is.
        sabotages.shuffle(random);
        annotations.shuffle(random);
        sabotages.retain(|it| shown(&mut self.server, &it.edit) == Shown::Clean);
        annotations.retain(|it| shown(&mut self.server, it) == Shown::Clean);
        (sabotages, annotations)
    }

    fn attempt(&mut self, sources: &Sources, sabotage: Sabotage) {
        let (started, edit) = (Instant::now(), &sabotage.edit);
        self.server.save(sources);
        if !self.server.wait(|server| shown(server, edit) == Shown::Clean) {
            let title = self.server.title(&edit.file, edit.line);
            return self.tally.skip(format!("{edit}: before the edit, the lens says {title:?}"));
        }
        self.server.save(&applied(sources, [edit]));
        self.server.wait(|server| server.is_rejected || matches!(shown(server, edit), Shown::Clean | Shown::Failing));
        if self.server.is_rejected {
            return self.tally.skip(format!("{edit}: it does not compile"));
        }
        let outcome = self.judge(&sabotage);
        if matches!(sabotage.kind, "revert" | "assert") {
            self.server.wait(|server| breaks_one_of(server, &self.passing) || server.has_run_tests());
            if !breaks_one_of(&mut self.server, &self.passing) {
                self.unnoticed.push(edit.clone());
            }
        }
        self.tally.record(sabotage.kind, edit, started, outcome);
    }

    fn judge(&mut self, Sabotage { kind, edit, contract_line, suite }: &Sabotage) -> Result<String, String> {
        let title = self.server.title(&edit.file, edit.line);
        let contract = contract_line.map(|line| self.server.title(&edit.file, line)).unwrap_or_default();
        let is_function = matches!(*kind, "revert" | "assert");
        let has_changed = match Shown::of(&title) {
            Shown::Clean => false,
            Shown::Failing => true,
            Shown::Inconclusive => is_function,
            // A contract whose deployment calls the function is no longer fuzzed, and its functions have no lenses.
            Shown::Pending => is_function && title.is_empty() && self.server.status()["notFuzzed"] != 0,
        };
        if !has_changed {
            let is_brief = self.server.wait_for(2 * LAG, |server| shown(server, edit) == Shown::Failing);
            let when = if is_brief { "at first " } else { "" };
            return Err(format!("{when}the lens says {title:?}; the status is {}", self.server.status()));
        }
        if Shown::of(&contract) == Shown::Clean {
            return Err(format!("the lens says {title:?}, but that of the contract says {contract:?}"));
        }
        if let Some(suite) = suite {
            self.server.pause();
            let (root, seed) = (self.workspace.root(), format!("--seed={}", self.workspace.plan.seed));
            let fuzz = ["fuzz", root.to_str().unwrap(), "--contract", suite, "--fail-fast", "--workers=1", &seed];
            self.workspace.expect_exit(1, &fuzz)?;
        }
        Ok(title)
    }

    /// Forge gets all unnoticed sabotages in one build, and halves of them only if a test fails.
    fn compare_with_forge(&mut self, sources: &Sources, forge: Forge<'_>) -> Result<(), String> {
        let (copy, unnoticed) = (Workspace::new(self.workspace.plan), std::mem::take(&mut self.unnoticed));
        let failures = |edits: &[Edit]| {
            copy.write(&applied(sources, edits));
            forge(&copy.root())
        };
        let (mut groups, mut untouched) = (vec![&unnoticed[..]], None);
        while let Some(group) = groups.pop().filter(|group| !group.is_empty()) {
            self.server.pause();
            let mut failed = failures(group)?;
            if !failed.is_empty() {
                failed = &failed - &untouched.get_or_insert_with(|| failures(&[])).clone()?;
            }
            eprintln!("forge fails {} tests with {} sabotages that broke none of ours", failed.len(), group.len());
            match group {
                _ if failed.is_empty() => {}
                [edit] => {
                    self.server.save(&applied(sources, group));
                    if !self.server.wait(|server| breaks_one_of(server, &self.passing)) {
                        self.tally.violation(format!("forge: {edit}: no test fails here, but forge fails {failed:?}"));
                    }
                }
                _ => groups.extend(group.chunks(group.len().div_ceil(2))),
            }
        }
        Ok(())
    }
}

fn shown(server: &mut Server<'_>, edit: &Edit) -> Shown {
    Shown::of(&server.title(&edit.file, edit.line))
}

fn breaks_one_of(server: &mut Server<'_>, tests: &BTreeSet<String>) -> bool {
    server.tests().iter().any(|(name, test)| test["state"] == "failed" && tests.contains(name))
}
