//! The time until `bellwether mutate` prints its first gap, with an empty and with a warm cache.

use crate::{
    copy::ProjectCopy,
    process::{own_time, processor_time},
};
use bellwether_source::compile::{default_cache, project_folder};
use std::{
    io::{BufRead, BufReader},
    path::Path,
    process::{Command, Stdio},
    time::{Instant, UNIX_EPOCH},
};

pub(crate) fn measure(copy: &ProjectCopy, executable: &Path, seed: u64) -> String {
    let _ = std::fs::remove_dir_all(project_folder(&default_cache(), &copy.root));
    let [cold, warm] = [(); 2].map(|()| first_gap(copy, executable, seed));
    // The comments keep solc's answers of an earlier run from being reused.
    let now = UNIX_EPOCH.elapsed().unwrap().as_micros();
    copy.test_files().iter().for_each(|file| copy.write(file, &format!("{}\n// {now}\n", copy.read(file))));
    // Bellwether would reuse forge's artifacts, so forge comes last.
    let began = Instant::now();
    let built = copy.forge_with(&["build"]).env("FOUNDRY_LINT_LINT_ON_BUILD", "false").output().unwrap();
    assert!(String::from_utf8_lossy(&built.stdout).contains("Compiler run successful"), "{built:?}");
    format!("  forge builds in {:.1} s\n  cold: {cold}\n  warm: {warm}", began.elapsed().as_secs_f64())
}

fn first_gap(copy: &ProjectCopy, executable: &Path, seed: u64) -> String {
    let mut command = Command::new(executable);
    command.args(["mutate", "--trust", "--fresh", "--workers=1", &format!("--seed={seed}")]).current_dir(&copy.root);
    let began = Instant::now();
    let mut child = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines().map_while(Result::ok);
    let place = lines.find(|line| line.starts_with("  --> ")).unwrap_or_else(|| "no gap".to_owned());
    let (elapsed, own) = (began.elapsed().as_secs_f64(), own_time(child.id()).as_secs_f64());
    let compilers = processor_time(child.id()).as_secs_f64() - own;
    child.kill().unwrap();
    child.wait().unwrap();
    format!("{elapsed:.1} s, with {own:.1} CPU s of Bellwether and {compilers:.1} of solc; {}", place.trim())
}
