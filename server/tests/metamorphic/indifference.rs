//! An indifferent change must leave test verdicts and stored findings as they are. Each change starts from the same
//! sources and cache, in a new server with a new seed.

use super::{
    edits::{ASSERT, Edit, REVERT, Sources, applied, functions},
    plan::{Plan, Tally},
    server::{Server, Tests},
    titles::Shown,
    workspace::Workspace,
};
use crate::support::links::symlink;
use rand::{
    SeedableRng,
    seq::{IndexedRandom, SliceRandom},
};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;
use std::{collections::BTreeSet, fs, path::Path, time::Instant};

pub(crate) const KINDS: [&str; 8] = ["edits", "mock", "link", "rename", "restart", "contract", "cold", "warm"];
/// Names that have a meaning inside a project, and must have none for its root.
const FOLDERS: [&str; 5] = ["test", "mocks", "lib", "script", "Renamed"];
const UNRELATED: &str = "contract Aardvark { uint256 public count; function bump() external { count = 1; } }";
/// It has the name of a built-in mock.
const MOCK: &str = "contract MockToken {
    uint256 public totalSupply;
    mapping(address => uint256) public balanceOf;
    mapping(address => mapping(address => uint256)) public allowance;
    function mint(address to, uint256 n) external { totalSupply += n; balanceOf[to] += n; }
    function approve(address to, uint256 n) external returns (bool) { allowance[msg.sender][to] = n; return true; }
    function transfer(address to, uint256 n) external returns (bool) { return move(msg.sender, to, n); }
    function transferFrom(address from, address to, uint256 n) external returns (bool) {
        allowance[from][msg.sender] -= n;
        return move(from, to, n);
    }
    function move(address from, address to, uint256 n) private returns (bool) {
        balanceOf[from] -= n;
        balanceOf[to] += n;
        return true;
    }
}";

/// A project with a planted bug, and its results before any change.
struct Baseline<'a> {
    workspace: &'a Workspace<'a>,
    plant: Edit,
    sources: Sources,
    tests: Tests,
    planted: Value,
    findings: Vec<Value>,
    /// Edits that make a clean function revert.
    detours: Vec<Edit>,
}

pub(crate) fn check(plan: &Plan<'_>, tally: &mut Tally) {
    let (workspace, mut random) = (Workspace::new(plan), ChaCha8Rng::seed_from_u64(plan.seed));
    let Some(baseline) = Baseline::plant(&workspace, &mut random) else {
        return tally.skip("no planted assertion gives a finding and leaves a test passing".to_owned());
    };
    eprintln!("planted {}: {} tests, {} findings", baseline.plant, baseline.tests.len(), baseline.findings.len());
    if let Err(why) = workspace.replay(&workspace.root(), &baseline.planted) {
        tally.violation(format!("no change: {}: {why}", baseline.plant));
    }
    workspace.save_cache();
    for (kind, seed) in KINDS.into_iter().cycle().take(plan.count).zip(plan.seed + 1..) {
        workspace.restore_cache();
        let (started, mut steps) = (Instant::now(), vec![format!("with {} and seed {seed}", baseline.plant)]);
        let differences = baseline.change(kind, seed, &mut random, &mut steps);
        let outcome = if differences.is_empty() { Ok("the same".to_owned()) } else { Err(differences.join("; ")) };
        tally.record(kind, steps.join(", "), started, outcome);
    }
}

impl<'a> Baseline<'a> {
    /// Prefers the end of a state-changing function, where the finding depends on the whole world.
    fn plant(workspace: &'a Workspace<'a>, random: &mut ChaCha8Rng) -> Option<Self> {
        let original = workspace.sources();
        let mut server = Server::paused(workspace, &workspace.root(), &original, workspace.plan.seed);
        server.settle();
        let (mut clean, tests) = (functions(&original), server.tests());
        clean.shuffle(random);
        clean.retain(|it| server.test_at(&tests, &it.file, it.line).is_none());
        clean.retain(|it| Shown::of(&server.title(&it.file, it.line)) == Shown::Clean);
        clean.sort_by_key(|it| (!it.is_transaction, it.ending_with(ASSERT).is_none()));
        let stored = |server: &mut Server<'_>| {
            Vec::from_iter(workspace.stored_findings().iter().filter_map(|id| server.finding(id)))
        };
        let baseline = clean.iter().find_map(|function| {
            let plant = function.ending_with(ASSERT).unwrap_or_else(|| function.starting_with(ASSERT));
            let sources = applied(&original, [&plant]);
            let mut lines = sources[&plant.file].lines().zip(original[&plant.file].lines());
            let line = lines.position(|(new, old)| new != old)? + 1;
            let is_planted = |it: &Value| it["oracle"] == "assertion" && it["file"] == plant.file && it["line"] == line;
            server.save(&sources);
            server.wait(|server| stored(server).iter().any(is_planted));
            server.settle();
            let (findings, tests) = (stored(&mut server), server.tests());
            let planted = findings.iter().find(|it| is_planted(it))?.clone();
            let mut others = functions(&sources);
            others.retain(|it| clean.iter().any(|other| other.file == it.file && other.line == it.line));
            let detours = others.iter().map(|it| it.starting_with(REVERT)).collect();
            let is_usable = tests.values().any(|test| test["state"] == "passed");
            is_usable.then_some(Self { workspace, plant, sources, tests, planted, findings, detours })
        });
        server.stop();
        baseline
    }

    /// Makes one change and undoes it. Adds its description to `steps`, and returns the differences.
    fn change(&self, kind: &str, seed: u64, random: &mut ChaCha8Rng, steps: &mut Vec<String>) -> Vec<String> {
        let (workspace, home) = (self.workspace, self.workspace.root());
        let mut root = home.clone();
        if matches!(kind, "link" | "rename") {
            root = workspace.beside(FOLDERS.choose(random).unwrap());
            steps.push(format!("root {}", root.display()));
        }
        match kind {
            "link" => symlink(&home, &root).unwrap(),
            "rename" => fs::rename(&home, &root).unwrap(),
            "cold" => workspace.clear_cache(),
            "warm" => workspace.clear_corpus(),
            _ => {}
        }
        // A renamed root has another cache, and an edit may fix a finding for a time. The plant must then be found again.
        let is_stored = !matches!(kind, "rename" | "cold" | "warm" | "edits");
        let findings = if is_stored { &self.findings[..] } else { std::slice::from_ref(&self.planted) };

        let (mut server, mut differences) = (Server::paused(workspace, &root, &self.sources, seed), Vec::new());
        if is_stored && !server.wait(|server| lost(workspace, server, std::slice::from_ref(&self.planted)).is_empty()) {
            differences.push("the planted finding is not restored before fuzzing".to_owned());
        }
        server.resume();
        let added = self.new_file(kind, random);
        steps.extend(added.keys().map(|file| format!("new file {file}")));
        server.save(&added);
        if kind == "edits" {
            self.edit_and_undo(&mut server, random, steps);
        }
        server.wait(|server| {
            self.changed_tests(&server.tests()).is_empty() && lost(workspace, server, findings).is_empty()
        });
        differences.extend(lost(workspace, &mut server, findings));
        let tests = server.tests();
        let failure = |name: &String| server.finding(tests.get(name)?["finding"].as_str()?);
        let changed = self.changed_tests(&tests);
        let failures = Vec::from_iter(changed.iter().map(failure));

        let log = server.stop();
        // The fuzzer finds a wrongly cleared finding again at once, so only the log shows it.
        let cleared = log.lines().filter(|line| is_stored && line.contains("no longer fails"));
        differences.extend(cleared.filter(|line| findings.iter().any(|it| line.contains(id(it)))).map(str::to_owned));
        differences.extend(workspace.replay(&root, &self.planted).err());
        match kind {
            "link" => fs::remove_file(&root).unwrap(),
            "rename" => fs::rename(&root, &home).unwrap(),
            _ => added.keys().for_each(|file| fs::remove_file(home.join(file)).unwrap()),
        }
        for (name, failure) in changed.iter().zip(failures) {
            if failure.is_some_and(|it| self.is_new_counterexample(name, &it)) {
                steps.push(format!("a new counterexample to {name} also fails without the change"));
            } else {
                let (before, now) = (state(&self.tests, name), state(&tests, name));
                let message = tests.get(name).and_then(|it| it["message"].as_str()).unwrap_or_default();
                differences.push(format!("{name} was {before} and is {now} {message}"));
            }
        }
        differences
    }

    /// Whether more fuzzing explains why a test fails now. It cannot for a test without inputs.
    fn is_new_counterexample(&self, test: &str, finding: &Value) -> bool {
        let is_unit = test.contains("::test") && test.ends_with("()");
        !is_unit
            && state(&self.tests, test) == "passed"
            && self.workspace.replay(&self.workspace.root(), finding).is_ok()
    }

    /// A contract beside the plant, or a mock beside a test, if the change adds one.
    fn new_file(&self, kind: &str, random: &mut ChaCha8Rng) -> Sources {
        let tests = Vec::from_iter(self.tests.values().filter_map(|test| test["file"].as_str()));
        let (beside, name, code) = match kind {
            "contract" => (self.plant.file.as_str(), "Aardvark.sol", UNRELATED),
            "mock" => (*tests.choose(random).unwrap(), "AddedMock.sol", MOCK),
            _ => return Sources::new(),
        };
        let pragma = self.sources[beside].lines().find(|line| line.starts_with("pragma solidity")).unwrap_or_default();
        let file = Path::new(beside).with_file_name(name).display().to_string();
        Sources::from([(file, format!("// SPDX-License-Identifier: MIT\n{pragma}\n{code}\n"))])
    }

    /// Saves a revert, a syntax error and moved lines in random order, some without waiting, and then the first text.
    fn edit_and_undo(&self, server: &mut Server<'_>, random: &mut ChaCha8Rng, steps: &mut Vec<String>) {
        let (detour, file) = (self.detours.choose(random).unwrap(), &self.plant.file);
        let prefixed = |prefix: &str| {
            let mut sources = self.sources.clone();
            sources.get_mut(file).unwrap().insert_str(0, prefix);
            (format!("{prefix:?} at the start of {file}"), sources)
        };
        let mut versions = [(detour.to_string(), applied(&self.sources, [detour])), prefixed("{"), prefixed("\n\n")];
        versions.shuffle(random);
        server.wait(Server::has_run_tests);
        for (step, sources) in versions {
            let waits = *[true, true, false].choose(random).unwrap();
            steps.push(format!("save {step}{}", if waits { " and wait" } else { "" }));
            server.save(&sources);
            server.wait(|server| !waits || server.is_rejected || server.has_run_tests());
        }
        server.save(&self.sources);
    }

    /// The tests that differ from the baseline, or have no verdict.
    fn changed_tests(&self, now: &Tests) -> BTreeSet<String> {
        let differs = |name: &&String| state(now, name) != state(&self.tests, name) || state(now, name) == "pending";
        self.tests.keys().chain(now.keys()).filter(differs).cloned().collect()
    }
}

/// Describes the findings that the server does not show at their line and level. Of several at one location, it shows
/// only one, so a finding that is still stored may give way to a new one.
fn lost(workspace: &Workspace<'_>, server: &mut Server<'_>, findings: &[Value]) -> Vec<String> {
    let brief = |it: &Value| format!("{} {} at {}:{}", it["severity"], it["oracle"], it["file"], it["line"]);
    let difference = |finding: &Value| {
        let (before, now) = (brief(finding), server.finding(id(finding)).as_ref().map_or("gone".to_owned(), brief));
        let mut has_given_way = || {
            let stored = workspace.stored_findings();
            stored.iter().any(|it| it == id(finding))
                && stored.iter().filter_map(|it| server.finding(it)).any(|it| brief(&it) == before)
        };
        (now != before && !has_given_way()).then(|| format!("the finding {before} is {now}").replace('"', ""))
    };
    findings.iter().filter_map(difference).collect()
}

fn id(finding: &Value) -> &str {
    finding["id"].as_str().unwrap()
}

fn state<'a>(tests: &'a Tests, name: &str) -> &'a str {
    tests.get(name).and_then(|test| test["state"].as_str()).unwrap_or("missing")
}
