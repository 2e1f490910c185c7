//! Runs an Echidna harness in assertion mode under Recon's fuzzer and under forge, with one thread.

use crate::{
    copy::results_in,
    cpu_clock::CpuClock,
    forge,
    tools::{Attempt, Timeline, forget_failures, function_name, output_by_cpu_time},
};
use alloy_primitives::{hex, keccak256};
use serde_json::Value;
use std::{
    collections::BTreeMap,
    env,
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
    thread,
    time::Instant,
};

pub(crate) fn recon(attempt: &Attempt<'_>, executable: &Path) -> Timeline {
    let corpus = tempfile::tempdir().unwrap();
    let mut recon = Command::new(executable);
    // Recon builds with the `forge` on its path. Offline, its `npx recon-generate` downloads nothing.
    let forge = forge::forge();
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths(forge.parent().map(Path::to_owned).into_iter().chain(env::split_paths(&path)));
    recon.envs(attempt.copy.forge().get_envs().filter_map(|(name, value)| Some((name, value?))));
    recon.env("PATH", path.unwrap()).env("npm_config_offline", "true").current_dir(&attempt.copy.root);
    recon.args(["fuzz", ".", "--workers=1", "--shrink-limit=0", "--test-limit=1000000000"]);
    recon.args(["--contract", attempt.contract, &format!("--seed={}", attempt.seed)]);
    recon.args(attempt.config.map(|file| format!("--config={file}"))).arg("--corpus-dir").arg(corpus.path());

    let spawned = recon.stdout(Stdio::piped()).spawn();
    let mut child = spawned.unwrap_or_else(|error| panic!("{}: {error}", executable.display()));
    let lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let reader = thread::spawn(|| Vec::from_iter(lines.map(|line| (Instant::now(), line))));
    let clock = CpuClock::follow(&child, attempt.seconds as f64, "KILL", || reader.is_finished());
    child.wait().unwrap();

    let lines = reader.join().unwrap();
    assert!(lines.iter().any(|(_, line)| line.contains("Starting fuzzing campaign")), "Recon did not run: {lines:#?}");
    let mut failures = BTreeMap::new();
    for (moment, line) in &lines {
        if let Some((_, test)) = line.strip_suffix(" falsified!").and_then(|line| line.rsplit_once("Test ")) {
            failures.entry(function_name(test)).or_insert_with(|| clock.at(*moment));
        }
    }
    Timeline { failures, branches: None }
}

/// forge 1.7.1 stops at the first failure. So it starts again without that function, with its corpus, and is charged for only one
/// start-up.
pub(crate) fn forge(attempt: &Attempt<'_>) -> Timeline {
    let copy = attempt.copy;
    let file = attempt.file.expect("forge needs the harness as FILE.sol:CONTRACT");
    let campaign = include_str!("Campaign.sol").replace("HARNESS", attempt.contract).replace("FILE", file);
    copy.write(Path::new(file).with_file_name("BenchmarkCampaign.t.sol"), &campaign);
    let corpus = tempfile::tempdir().unwrap();
    let command = |runs: u32, failed: &[u8]| {
        forget_failures(copy);
        let mut forge = copy.forge();
        forge.args(["--match-contract", "^BenchmarkCampaign$", "--fuzz-seed", &attempt.seed.to_string()]);
        forge.env("FOUNDRY_INVARIANT_RUNS", runs.to_string()).env("FOUNDRY_INVARIANT_CORPUS_DIR", corpus.path());
        forge.env("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0").env("FOUNDRY_VERBOSITY", "0");
        forge.env("FAILED_SELECTORS", hex::encode_prefixed(failed));
        forge
    };
    // The first run compiles.
    command(0, &[]).output().unwrap();
    let start_up = output_by_cpu_time(&mut command(0, &[]), attempt.seconds as f64, "KILL").1.total();

    let mut failures = BTreeMap::new();
    let mut failed = Vec::new();
    let mut spent = start_up;
    loop {
        let left = attempt.seconds as f64 - spent + start_up;
        let (output, clock) = output_by_cpu_time(&mut command(u32::MAX, &failed), left, "KILL");
        if output.status.code().is_none() {
            return Timeline { failures, branches: None };
        }
        spent += (clock.total() - start_up).max(0.0);
        let results = results_in(&output).unwrap_or_else(|text| panic!("forge ran no test: {text}"));
        let signature = results.values().find_map(last_signature);
        let signature = signature.unwrap_or_else(|| panic!("forge ended without a counterexample: {results:?}"));
        assert!(failures.insert(function_name(signature), spent).is_none(), "forge has called {signature} again");
        failed.extend(&keccak256(signature)[..4]);
    }
}

/// The function that fails at the end of a test's counterexample.
fn last_signature(test: &Value) -> Option<&str> {
    test["counterexample"]["Sequence"][1].as_array()?.last()?["signature"].as_str()
}
