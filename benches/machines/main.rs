//! Counts the generated state machines whose assertion the fuzzer breaks, with one worker and the default oracles.
//!
//! `cargo bench --bench machines -- FOLDER [--held-out] [--machines N] [--seeds N] [--executions N]`
//!
//! It writes the machines into `FOLDER` as a Foundry project, with a witness and an invariant test for each, so that
//! forge can run on the same code. With `--bellwether PROGRAM --forge PROGRAM --halmos PROGRAM`, it gives each of these
//! `--seconds N` for each machine.

mod generator;
mod rivals;
#[path = "../support/mod.rs"]
mod support;

use bellwether_evm::code::Programs;
use bellwether_source::{
    compile::{Compiler, default_cache},
    project::Project,
};
use bellwether_world::harness::Harness;
use generator::{Machine, Part, generate};
use rivals::Rivals;
use std::{fs, io, path::Path, process::ExitCode, sync::Arc};
use support::{
    Planted,
    arguments::Arguments,
    report::{exit_code, line},
    runs::Runs,
};

const USAGE: &str =
    "usage: cargo bench --bench machines -- FOLDER [--held-out] [--machines N] [--seeds N] [--executions N]";

/// The fuzzer's chain, and 50,000 handler calls for each invariant. Only forge reads `forge`, as its folder of tests.
const FOUNDRY_TOML: &str = r#"[profile.default]
evm_version = "cancun"
block_timestamp = 1700000000
block_number = 18500000

[profile.forge]
test = "forge"

[invariant]
runs = 500
depth = 100
shrink_run_limit = 0
"#;

fn main() -> ExitCode {
    exit_code(run(), USAGE)
}

fn run() -> Result<(), String> {
    let mut arguments = Arguments::of_process();
    let part = if arguments.flag("--held-out") { Part::HeldOut } else { Part::Development };
    let machines = Vec::from_iter((1..=arguments.number("--machines", 40)?).map(|seed| generate(part, seed)));
    let (seeds, cap) = (arguments.seeds()?, arguments.number("--executions", 50_000)?);
    let programs = (arguments.path("--bellwether")?, arguments.path("--forge")?, arguments.path("--halmos")?);
    let seconds = arguments.number("--seconds", 10)?;
    let [folder] = arguments.paths()?;
    match programs {
        (None, None, None) => {}
        (Some(bellwether), Some(forge), Some(halmos)) => {
            let rivals = Rivals { bellwether, forge, halmos, seconds, seed: seeds.start };
            return rivals.compare(&folder, &machines).map_err(|error| format!("{}: {error}", folder.display()));
        }
        _ => return Err("give --bellwether, --forge and --halmos together".to_owned()),
    }
    write_project(&folder, &machines).map_err(|error| format!("{}: {error}", folder.display()))?;
    let project = Project::load(&folder).map_err(|error| error.to_string())?;
    let build = Arc::new(Compiler::new(&default_cache(), &project.root, true).build(&project));
    let programs = Arc::new(Programs::of(&build));

    line("| Machine | Kinds | Calls | Broken | Median transactions |\n|---|---|---:|---:|---:|");
    let mut searches = Vec::new();
    for Machine { name, kinds, calls, .. } in &machines {
        let id = build.find_contract("", name).ok_or_else(|| format!("no {name}: {:#?}", build.diagnostics))?;
        let harness = Arc::new(Harness::new(build.clone(), programs.clone(), id).map_err(|error| error.to_string())?);
        let first = searches.len();
        for seed in seeds.clone() {
            let fuzzer = support::fuzzer(&harness, seed);
            searches.push(support::search(fuzzer, &mut harness.executor(), &Planted::of(&harness), |executions, _| {
                executions >= cap
            }));
        }
        let runs = Runs::new(cap, &searches[first..]);
        line(&format!("| {name} | {} | {calls} | {} | {} |", kinds.join(", "), runs.found(), runs.shown_median()));
    }
    let all = Runs::new(cap, &searches);
    line(&format!("| All | | | {} | {} |", all.found(), all.shown_median()));
    Ok(())
}

fn write_project(folder: &Path, machines: &[Machine]) -> io::Result<()> {
    let config = folder.join("foundry.toml");
    if fs::read_to_string(&config).is_ok_and(|text| text != FOUNDRY_TOML) {
        return Err(io::Error::other("it holds another project; name an empty folder"));
    }
    fs::create_dir_all(folder.join("src"))?;
    fs::create_dir_all(folder.join("forge"))?;
    for Machine { name, source, forge_tests, .. } in machines {
        fs::write(folder.join(format!("src/{name}.sol")), source)?;
        fs::write(folder.join(format!("forge/{name}.t.sol")), forge_tests)?;
    }
    fs::write(config, FOUNDRY_TOML)
}
