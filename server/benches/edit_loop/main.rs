//! Save, squiggle, fix and regression test on any project, with the real server over stdio and the real forge:
//! `cargo bench --bench edit_loop -- FOLDER`. `BENCHMARKS.md` has the method. The folder itself is not changed.

mod assertions;
mod behaviour;
#[path = "../../tests/client/mod.rs"]
mod client;
mod command;
mod copy;
mod editor;
mod edits;
mod log;
mod lookahead;
mod mutants;
mod oracles;
mod plants;
#[allow(dead_code, reason = "shared with another benchmark")]
mod process;
mod saves;
mod sites;
mod suggestions;
#[path = "../../tests/support/mod.rs"]
mod support;
mod table;
mod timed_forge;
mod verdicts;

use bellwether::compile::{Build, Compiler, Contract, default_cache};
use clap::Parser;
use copy::ProjectCopy;
use editor::{Editor, Shown, unseen};
use plants::{Kind, Plant};
use std::{
    fs,
    path::{Path, PathBuf},
    time::{Duration, Instant},
};
use support::forge;
use table::{Row, Verdict};

#[derive(Parser)]
struct Arguments {
    /// A project with its dependencies in place, and without tests that fork or use FFI.
    folder: PathBuf,
    /// Chooses the plants, and seeds the server.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// Plants of each kind.
    #[arg(long, default_value_t = 10)]
    plants: usize,
    /// Measure the behaviour diff on this many mutants, in place of plants.
    #[arg(long)]
    mutants: Option<usize>,
    /// With `--mutants`: count the check marks on mutated functions once the tests have run, in place of the behaviour diff.
    #[arg(long, requires = "mutants")]
    verdicts: bool,
    /// With `--mutants`: measure the annotations that `bellwether suggest` finds in this many seconds, in place of the behaviour diff.
    #[arg(long, requires = "mutants", value_name = "SECONDS")]
    suggestions: Option<u64>,
    /// With `--mutants`: plant security slips, and give the built-in oracles this many seconds for each.
    #[arg(long, requires = "mutants", value_name = "SECONDS")]
    slips: Option<u64>,
    /// Print the timelines of this many edits of bodies, modifiers and state variables, beside forge's times.
    #[arg(long)]
    saves: Option<usize>,
    /// With `--saves`: start no further edit once the run would take longer than this.
    #[arg(long, requires = "saves")]
    seconds: Option<f64>,
    /// Save the assertions of this list, one at a time, and count the CPU time until each is underlined.
    #[arg(long, value_name = "LIST")]
    assertions: Option<PathBuf>,
    /// Trust the project.
    #[arg(long)]
    trust: bool,
    /// The build that is measured.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    executable: PathBuf,
    /// Before a plant is saved, pause typing for as long as a build of its file takes.
    #[arg(long)]
    pause: bool,
    /// Plant on the top-level statements of external functions, without asking forge what the tests reach.
    #[arg(long)]
    top_level: bool,
    /// Time the plants with lookahead and without, for this many seeds.
    #[arg(long)]
    lookahead: Option<u64>,
    /// Measure only the time until the server goes idle, for at most this many seconds.
    #[arg(long)]
    idle: Option<u64>,
    /// Switch the behaviour diff off.
    #[arg(long)]
    without_diff: bool,
    /// Delete the test contracts first.
    #[arg(long)]
    without_tests: bool,
    /// Run neither generated tests nor, for mutants, the project's own.
    #[arg(long)]
    skip_forge: bool,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() {
    let arguments = Arguments::parse();
    let Arguments { ref folder, seed, plants: count, without_tests, skip_forge, top_level, .. } = arguments;
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    let work = Path::new(env!("CARGO_TARGET_TMPDIR")).join("edit_loop").join(folder.file_name().unwrap());
    let copy = ProjectCopy::new(&folder, work.join("project"));
    if let Some(count) = arguments.saves {
        return saves::run(&arguments, &copy, &work, count);
    }
    if let Some(list) = &arguments.assertions {
        return assertions::run(&arguments, &copy, &work, list);
    }
    if let Some(seconds) = arguments.idle {
        return table::print_idle(Editor::open(&copy, &arguments).until_idle(Duration::from_secs(seconds)));
    }
    let mut compiler = Compiler::new(&default_cache(), &copy.root, false);
    let texts = copy.project().files().into_iter().map(|file| (file.clone(), copy.read(file)));
    let build = copy.compile(&mut compiler, texts);

    if without_tests {
        copy.test_files().into_iter().for_each(|file| fs::remove_file(file).unwrap());
    }
    if let Some(count) = arguments.mutants {
        drop(compiler);
        if arguments.slips.is_some() {
            return oracles::run(&arguments, &copy, &work, &mutants::slips(&copy.project(), &build, seed), count);
        }
        let all = mutants::mutants(&copy.project(), &build, seed);
        let run = match arguments {
            Arguments { suggestions: Some(_), .. } => suggestions::run,
            Arguments { verdicts: true, .. } => verdicts::run,
            _ => behaviour::run,
        };
        return run(&arguments, &copy, &work, &all, count);
    }

    let stored = work.join(format!("plants-{seed}-{}{}.json", build.id, if top_level { "-top" } else { "" }));
    if !stored.is_file() {
        let logging = ProjectCopy::new(&folder, work.join("logging"));
        let plants = plants::plants(&logging, sites::sites(&copy.project(), &build), seed, top_level);
        fs::write(&stored, serde_json::to_string_pretty(&plants).unwrap()).unwrap();
    }
    let all: Vec<Plant> = serde_json::from_slice(&fs::read(stored).unwrap()).unwrap();
    if let Some(seeds) = arguments.lookahead {
        let of_kind = |kind| all.iter().filter(move |plant| plant.kind == kind).take(count);
        let chosen = Vec::from_iter(of_kind(Kind::Line).chain(of_kind(Kind::Value)));
        return lookahead::run(&copy, compiler, &chosen, seeds);
    }
    let mut chosen = Vec::new();
    for kind in [Kind::Line].into_iter().chain((!without_tests).then_some(Kind::Value)) {
        let timed = |plant| Some((plant, solc_time(&copy, &mut compiler, &build, plant)?));
        chosen.extend(all.iter().filter(|plant| plant.kind == kind).filter_map(timed).take(count));
    }
    drop(compiler);

    let has_tests = !copy.test_files().is_empty();
    let mut editor = Editor::open(&copy, &arguments);
    chosen.iter().for_each(|(plant, solc)| editor.try_plant(plant, *solc, !skip_forge));
    let (shown, memory, log) = editor.close();
    fs::write(work.join("server.log"), log).unwrap();
    let rows = chosen.into_iter().zip(shown).map(|((plant, solc_alone), shown)| {
        let verdict = run_red(&copy, plant, &shown);
        Row { plant, solc_alone, shown, verdict }
    });
    let mut rows: Vec<Row<'_>> = rows.collect();
    run_green(&copy, &mut rows);
    table::print(&rows, has_tests, &memory);
}

/// What a warm solc needs for the planted file without via-IR; for a library or a base, with the smallest contract that has
/// its code. `None` if the plant does not compile.
fn solc_time(copy: &ProjectCopy, compiler: &mut Compiler, build: &Build, plant: &Plant) -> Option<Duration> {
    let path = copy.root.join(&plant.site.file);
    let source = build.source_at(&path);
    let has_code = |it: &&Contract| it.is_deployable() && it.runtime.map.iter().any(|element| element.source == source);
    let holders = build.contracts.iter().map(AsRef::as_ref).filter(has_code);
    let holder = holders.min_by_key(|it| (Some(it.source) != source, it.runtime.code.len()));
    let holder = holder.map(|it| build.source(it.source)).map(|it| (it.path.clone(), it.text.to_string()));
    let planted = (path, unseen(&plant.insert_into(&copy.read(&plant.site.file))));
    let started = Instant::now();
    let build = copy.compile(compiler, holder.into_iter().chain([planted]));
    (!build.has_errors()).then(|| started.elapsed())
}

/// Runs the generated test with the plant in place.
fn run_red(copy: &ProjectCopy, plant: &Plant, shown: &Shown) -> Option<Verdict> {
    let test = match shown.test.as_ref()? {
        Ok(test) => test,
        Err(why) => return Some(Verdict::Refused(why.clone())),
    };
    let original = copy.read(&plant.site.file);
    copy.write(&plant.site.file, &plant.insert_into(&original));
    test.files.iter().for_each(|(path, text)| copy.write(path, text));
    let results = run_generated(copy);
    copy.write(&plant.site.file, &original);
    test.files.iter().for_each(|(path, _)| fs::remove_file(path).unwrap());
    Some(match results {
        Err(output) => Verdict::DoesNotCompile(output),
        Ok(results) if results.iter().all(|(_, passed)| *passed) => Verdict::GreenWithBug,
        Ok(_) => Verdict::StaysRed,
    })
}

/// Runs all tests that were red on the original sources, in one compilation.
fn run_green(copy: &ProjectCopy, rows: &mut [Row<'_>]) {
    let mut red = Vec::new();
    for (number, row) in rows.iter_mut().enumerate() {
        if let (Some(Ok(test)), Some(Verdict::StaysRed)) = (&row.shown.test, &row.verdict) {
            let (name, support) =
                (format!("Plant{number}.bellwether.t.sol"), format!("Support{number}.bellwether.sol"));
            for ((path, text), name) in test.files.iter().zip([&name, &support]) {
                copy.write(path.with_file_name(name), &text.replace("Support.bellwether.sol", &support));
            }
            red.push((name, row));
        }
    }
    let results = if red.is_empty() { Vec::new() } else { run_generated(copy).unwrap() };
    for (name, row) in red {
        let mut own = results.iter().filter(|(test, _)| test.contains(&name)).peekable();
        if own.peek().is_some() && own.all(|(_, passed)| *passed) {
            row.verdict = Some(Verdict::RedThenGreen);
        }
    }
}

/// Whether each generated test passes.
fn run_generated(copy: &ProjectCopy) -> Result<Vec<(String, bool)>, String> {
    let mut forge = copy.forge();
    forge.args(["--match-path", "*.bellwether.t.sol"]);
    Ok(copy::results(forge)?.into_iter().map(|(test, result)| (test, result["status"] == "Success")).collect())
}
