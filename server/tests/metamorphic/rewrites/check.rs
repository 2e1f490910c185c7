//! Applies rewrites in turn, and compares the findings of `bellwether fuzz`.

use super::{
    code, declarations, expressions,
    site::{Rewrite, Site},
};
use crate::metamorphic::{
    edits::Sources,
    plan::{Plan, Tally},
    workspace::Workspace,
};
use bellwether_source::compile::{Build, Contract};
use rand::{SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use serde_json::Value;
use std::{collections::BTreeMap, fs, time::Instant};

pub(crate) const KINDS: [&str; 7] = ["alias", "namesake", "base", "library", "free function", "value type", "rename"];
const REWRITES: [fn(&Site<'_>, &mut ChaCha8Rng) -> Option<Rewrite>; 7] = [
    declarations::alias,
    declarations::namesake,
    declarations::base,
    code::library,
    code::free_function,
    expressions::value_type,
    declarations::rename,
];
/// The transactions in the search for the original's findings, and in a second one if that finds none.
const SEARCHES: [u64; 2] = [20_000, 100_000];
/// The transactions in each later run.
const EXECUTIONS: u64 = 3_000;

struct Original<'a> {
    workspace: Workspace<'a>,
    sources: Sources,
}

/// Stops after `plan.count` rewrites, or when no kind has applied for a round.
pub(crate) fn check(plan: &Plan<'_>, tally: &mut Tally) {
    let (workspace, mut random) = (Workspace::new(plan), ChaCha8Rng::seed_from_u64(plan.seed));
    let original = Original { sources: workspace.sources(), workspace };
    let findings = match original.search() {
        Ok(findings) => findings,
        Err(why) => return tally.skip(why),
    };
    let build = original.workspace.build();
    original.workspace.save_cache();
    let contracts =
        Vec::from_iter(build.contracts.iter().filter(|contract| original.has_finding(&build, contract, &findings)));
    let (mut baselines, mut failures) = (BTreeMap::new(), 0);
    let first_kind = *Vec::from_iter(0..KINDS.len()).choose(&mut random).unwrap();
    for (kind, rewriter) in KINDS.into_iter().zip(REWRITES).cycle().skip(first_kind) {
        if tally.total() >= plan.count || failures >= 2 * KINDS.len() {
            break;
        }
        failures += 1;
        let mut candidates = contracts.sample(&mut random, contracts.len()).collect::<Vec<_>>().into_iter();
        let found =
            candidates.find_map(|contract| Some((contract, rewriter(&original.site(&build, contract), &mut random)?)));
        let Some((contract, rewrite)) = found else { continue };
        let (file, started) = (&build.source(contract.source).name, Instant::now());
        let (scope, before) = baselines.entry(file).or_insert_with(|| original.baseline(file));
        let case = format!("{file}:{}, {}", contract.name, rewrite.description);
        match original.differences(scope, before, &rewrite) {
            Ok(differences) if differences.is_empty() => {
                tally.record(kind, case, started, Ok(format!("{} findings", before.len())));
            }
            Ok(differences) => tally.record(kind, case, started, Err(differences.join("; "))),
            Err(why) => {
                tally.skip(format!("{kind}: {case}: {why}"));
                continue;
            }
        }
        failures = 0;
    }
}

impl Original<'_> {
    fn search(&self) -> Result<Vec<Value>, String> {
        let findings = self.workspace.fuzz("", SEARCHES[0])?;
        if findings.is_empty() { self.workspace.fuzz("", SEARCHES[1]) } else { Ok(findings) }
    }

    fn has_finding(&self, build: &Build, contract: &Contract, findings: &[Value]) -> bool {
        let source = build.source(contract.source);
        let lines = source.lines.line(contract.span.start)..=source.lines.line(contract.span.end);
        let is_in_it = |finding: &Value| {
            finding["file"] == source.name && lines.contains(&(finding["line"].as_u64().unwrap() as u32))
        };
        contract.is_deployable()
            && !source.is_test
            && self.sources.contains_key(&source.name)
            && findings.iter().any(is_in_it)
    }

    /// What to fuzz for a rewrite in a file, and its findings. That is the whole project if the file cannot be fuzzed alone.
    fn baseline(&self, file: &str) -> (String, Vec<Value>) {
        let run = |scope: &str| {
            self.workspace.restore_cache();
            self.workspace.fuzz(scope, EXECUTIONS).map(|findings| (scope.to_owned(), findings))
        };
        let baseline = run(file).ok().filter(|(_, findings)| !findings.is_empty()).unwrap_or_else(|| run("").unwrap());
        // The rewritten code starts with every sequence that showed a finding here.
        self.workspace.save_cache();
        baseline
    }

    fn site<'a>(&'a self, build: &'a Build, contract: &Contract) -> Site<'a> {
        let (semantics, solc) = (build.semantics(), (contract.solc.minor, contract.solc.patch));
        Site { build, contract: semantics.definition_of(contract), semantics, solc, sources: &self.sources }
    }

    /// The findings in `file` that a rewrite loses or adds. An error if the rewritten code does not compile.
    fn differences(&self, file: &str, before: &[Value], rewrite: &Rewrite) -> Result<Vec<String>, String> {
        let (workspace, changed) = (&self.workspace, rewrite.apply(&self.sources));
        workspace.restore_cache();
        workspace.write(&changed);
        let after = workspace.fuzz(file, EXECUTIONS);
        for file in changed.keys() {
            match self.sources.get(file) {
                Some(text) => fs::write(workspace.root().join(file), text).unwrap(),
                None => fs::remove_file(workspace.root().join(file)).unwrap(),
            }
        }
        let after = after?;
        let (mut lost, mut added) = (without(before, &after), without(&after, before));
        if !added.is_empty() {
            // The search may have been luckier. The original then has the finding too, given the new sequences.
            let again = workspace.fuzz(file, EXECUTIONS)?;
            let (gained, known) = (without(&again, before), without(before, &again));
            added = without(&added, &gained);
            lost = without(&lost, &known);
        }
        // A documented name may decide a finding's level, if the report says so.
        let is_by_name = |finding: &Value| {
            !rewrite.old_names.is_empty() && finding["because"].as_str().is_some_and(|why| why.contains(" name"))
        };
        for finding in lost.extract_if(.., |finding| is_by_name(finding)).collect::<Vec<_>>() {
            added.retain(|other| other["oracle"] != finding["oracle"] || other["line"] != finding["line"]);
        }
        let describe = |change: &str, finding: &Value| {
            let Value::Object(fields) = finding else { unreachable!("a finding is an object") };
            let [severity, oracle, file, line, message, because] =
                ["severity", "oracle", "file", "line", "message", "because"].map(|key| &fields[key]);
            format!("{change} {severity} {oracle} at {file}:{line}, {message} {because}").replace('"', "")
        };
        Ok(lost
            .iter()
            .map(|finding| describe("lost", finding))
            .chain(added.iter().map(|finding| describe("added", finding)))
            .collect())
    }
}

/// `findings`, less one for each of `others` with the same oracle and level. Code has moved, so locations only break ties.
fn without(findings: &[Value], others: &[Value]) -> Vec<Value> {
    let (mut left, mut others) = (findings.to_vec(), Vec::from_iter(others));
    for keys in [&["oracle", "severity", "file", "line"][..], &["oracle", "severity"]] {
        left.retain(|finding| {
            let partner = others.iter().position(|other| keys.iter().all(|key| other[key] == finding[key]));
            partner.map(|position| others.remove(position)).is_none()
        });
    }
    left
}
