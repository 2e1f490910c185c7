//! A sabotage is an edit after which a clean verdict is certainly wrong. Each is saved alone in a running server.

use super::{
    edits::{ASSERT, Edit, FLAG, REVERT, Sources, applied, functions, negations},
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
    forge: Forge<'a>,
    tally: &'a mut Tally,
    /// Forge does not read the flag of an old DSTest, so setting it breaks no test.
    is_flag_ignored: bool,
    /// The tests that fail without sabotage.
    failing: BTreeSet<String>,
    /// Sabotages of functions after which no other test failed.
    unnoticed: Vec<Edit>,
}

pub(crate) fn check(plan: &Plan<'_>, forge: Forge<'_>, tally: &mut Tally) {
    let (workspace, mut random) = (Workspace::new(plan), ChaCha8Rng::seed_from_u64(plan.seed));
    let sources = workspace.sources();
    let mut server = Server::paused(&workspace, &workspace.root(), &sources, plan.seed);
    server.settle();
    let failing = server.tests().into_iter().filter(|(_, it)| it["state"] == "failed").map(|(name, _)| name).collect();
    let mut run =
        Run { workspace: &workspace, server, forge, tally, is_flag_ignored: false, failing, unnoticed: Vec::new() };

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
        open.retain(|it| !(run.is_flag_ignored && it.edit.sets_flag()));
        if open.is_empty() || run.tally.total() >= plan.count {
            break;
        }
        if let Some(at) = open.iter().position(|it| it.kind == kind) {
            run.attempt(&sources, open.remove(at));
        }
    }
    if let Err(why) = run.compare_with_forge(&sources) {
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
                let flag = (function.is_transaction && sources[&function.file].contains("assertEq(")).then_some(FLAG);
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
        // A check gets its ✓ only after the search of the save.
        if !self.server.wait_for(3 * self.workspace.plan.patience, |server| shown(server, edit) == Shown::Clean) {
            let title = self.server.title(&edit.file, edit.line);
            return self.tally.skip(format!("{edit}: before the edit, the lens says {title:?}"));
        }
        self.server.save(&applied(sources, [edit]));
        self.server.wait(|server| server.is_rejected || shown(server, edit) != Shown::Pending);
        // A function that always reverts may rightly stay inconclusive, and then uses the whole wait.
        let patience = self.workspace.plan.patience / if sabotage.kind == "revert" { 3 } else { 1 };
        self.server.wait_for(patience, |server| {
            server.is_rejected || matches!(shown(server, edit), Shown::Clean | Shown::Failing)
        });
        if self.server.is_rejected {
            return self.tally.skip(format!("{edit}: it does not compile"));
        }
        let outcome = self.judge(&sabotage);
        if outcome.is_err() && edit.sets_flag() && self.passes_under_forge(sources, edit) {
            self.is_flag_ignored = true;
            return self.tally.skip(format!("{edit}: the test passes under forge too"));
        }
        if matches!(sabotage.kind, "revert" | "assert") {
            self.server.wait(|server| breaks_a_test(server, &self.failing) || server.has_run_tests());
            // An invariant passes until it is broken, and a little more fuzzing costs less than asking forge.
            if self.server.tests().keys().any(|name| name.contains("::invariant")) {
                self.server.wait_for(LAG, |server| breaks_a_test(server, &self.failing));
            }
            if !breaks_a_test(&mut self.server, &self.failing) {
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

    fn passes_under_forge(&mut self, sources: &Sources, edit: &Edit) -> bool {
        self.server.pause();
        let (copy, tests) = (Workspace::new(self.workspace.plan), self.server.tests());
        let Some(test) = self.server.test_at(&tests, &edit.file, edit.line) else { return false };
        let name = format!("::{}", test["name"].as_str().unwrap());
        copy.write(&applied(sources, [edit]));
        (self.forge)(&copy.root()).is_ok_and(|failed| !failed.iter().any(|test| test.contains(&name)))
    }

    /// Forge gets all unnoticed sabotages in one build, and halves of them only if a test fails.
    fn compare_with_forge(&mut self, sources: &Sources) -> Result<(), String> {
        let (copy, unnoticed) = (Workspace::new(self.workspace.plan), std::mem::take(&mut self.unnoticed));
        let forge = self.forge;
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
                    if !self.server.wait(|server| breaks_a_test(server, &self.failing)) {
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

fn breaks_a_test(server: &mut Server<'_>, failing: &BTreeSet<String>) -> bool {
    server.tests().iter().any(|(name, test)| test["state"] == "failed" && !failing.contains(name))
}
