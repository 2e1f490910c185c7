//! Saves edits in the real server, over stdio: `cargo bench --bench edit_loop -- FOLDER OPTION`. `BENCHMARKS.md` has the
//! method. The folder itself is not changed.

mod assertions;
mod behaviour;
#[path = "../../tests/client/mod.rs"]
mod client;
mod command;
mod copy;
mod editor;
mod edits;
mod hovers;
mod log;
mod mutants;
mod oracles;
#[allow(dead_code, reason = "shared with another benchmark")]
mod process;
mod profile;
mod saves;
mod sites;
#[path = "../../tests/support/mod.rs"]
mod support;
mod suspects;
mod timed_forge;

use bellwether_source::compile::{Compiler, default_cache};
use clap::{ArgGroup, Parser};
use copy::ProjectCopy;
use std::{
    collections::BTreeSet,
    fs,
    io::Write,
    path::{Path, PathBuf},
};
use support::forge;

#[derive(Clone, Parser)]
#[command(group(ArgGroup::new("measure").required(true).args(["mutants", "saves", "assertions", "suspects"])))]
struct Arguments {
    /// A project with its dependencies in place, and without tests that fork or use FFI.
    folder: PathBuf,
    /// Take each subfolder for a project.
    #[arg(long)]
    each: bool,
    /// Chooses the edits, and seeds the server.
    #[arg(long, default_value_t = 1)]
    seed: u64,
    /// The seconds of fuzzing before the first edit.
    #[arg(long, default_value_t = 20)]
    warm_up: u64,
    /// With `--assertions`: the most assertions to save.
    #[arg(long, default_value_t = 10)]
    plants: usize,
    /// With `--assertions`: also save an assertion that holds, and divide the time after it with `perf`.
    #[arg(long, requires = "assertions")]
    perf: bool,
    /// Measure the behaviour diff on this many mutants.
    #[arg(long)]
    mutants: Option<usize>,
    /// With `--mutants`: plant security slips, and give the built-in oracles this many seconds for each.
    #[arg(long, requires = "mutants", value_name = "SECONDS")]
    slips: Option<u64>,
    /// With `--mutants`: print the hovers of that many mutants that break a test, with calm lenses.
    #[arg(long, requires = "mutants")]
    hovers: bool,
    /// Print the timelines of this many edits of bodies, modifiers and state variables, beside forge's times.
    #[arg(long)]
    saves: Option<usize>,
    /// With `--saves`: start no further edit once the run would take longer than this.
    #[arg(long, requires = "saves")]
    seconds: Option<f64>,
    /// Save the assertions of this list, one at a time, and count the CPU time until each is underlined. A folder has a list for
    /// each project.
    #[arg(long, value_name = "LIST")]
    assertions: Option<PathBuf>,
    /// Print the hovers of the mistakes that this list has for the project, and count those that name the faulty function.
    #[arg(long, value_name = "LIST")]
    suspects: Option<PathBuf>,
    /// Trust the project.
    #[arg(long)]
    trust: bool,
    /// The build that is measured.
    #[arg(long, default_value = env!("CARGO_BIN_EXE_bellwether"))]
    executable: PathBuf,
    /// Switch the behaviour diff off.
    #[arg(long)]
    without_diff: bool,
    /// Do not run the project's tests under forge.
    #[arg(long)]
    skip_forge: bool,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

fn main() {
    let arguments = Arguments::parse();
    let folder = &arguments.folder;
    let folder = folder.canonicalize().unwrap_or_else(|error| panic!("{}: {error}", folder.display()));
    if !arguments.each {
        return measure(&Arguments { folder, ..arguments });
    }
    let entries = fs::read_dir(folder).unwrap().flatten();
    for folder in BTreeSet::from_iter(entries.map(|entry| entry.path()).filter(|path| path.is_dir())) {
        writeln!(std::io::stdout().lock(), "{}", folder.display()).unwrap();
        measure(&Arguments { folder, ..arguments.clone() });
    }
}

fn measure(arguments: &Arguments) {
    let name = arguments.folder.file_name().unwrap();
    let work = Path::new(env!("CARGO_TARGET_TMPDIR")).join("edit_loop").join(name);
    if let Some(list) = &arguments.suspects {
        return suspects::run(arguments, &work.join("project"), list);
    }
    let copy = ProjectCopy::new(&arguments.folder, work.join("project"));
    if let Some(count) = arguments.saves {
        return saves::run(arguments, &copy, &work, count);
    }
    if let Some(list) = &arguments.assertions {
        let list = if list.is_dir() { list.join(name).with_extension("json") } else { list.clone() };
        return assertions::run(arguments, &copy, &work, &list);
    }
    let (project, count) = (copy.project(), arguments.mutants.unwrap());
    let texts = project.files().into_iter().map(|file| (file.clone(), copy.read(file)));
    let build = copy.compile(&mut Compiler::new(&default_cache(), &copy.root, false), texts);
    if arguments.slips.is_some() {
        oracles::run(arguments, &copy, &work, &mutants::slips(&project, &build, arguments.seed), count);
    } else if arguments.hovers {
        hovers::run(arguments, &copy, &mutants::mutants(&project, &build, arguments.seed), count);
    } else {
        behaviour::run(arguments, &copy, &work, &mutants::mutants(&project, &build, arguments.seed), count);
    }
}
