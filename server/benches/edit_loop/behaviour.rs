//! `--mutants`: how many mechanical edits the behaviour diff shows, and how many of them the project's own tests kill.

use crate::{
    Arguments,
    copy::{ProjectCopy, results},
    editor::{Callback, Editor},
    mutants::Mutant,
};
use std::{
    collections::{BTreeMap, BTreeSet},
    fs,
    io::Write,
    path::Path,
    time::Duration,
};

/// One preserving edit is tried for this many mutants.
const MUTANTS_PER_REFACTORING: usize = 4;

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, work: &Path, all: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let (mut editor, mut rows) = (Editor::open(copy, arguments), Vec::new());
    for (preserves, count) in [(false, count), (true, count / MUTANTS_PER_REFACTORING)] {
        let tried = all.iter().filter(|it| it.preserves() == preserves).filter_map(|mutant| {
            let callback = editor.try_mutant(mutant)?;
            print(format!("{}\n    {:.2?} {}", mutant.label(&copy.read(&mutant.file)), callback.shown, callback.text));
            Some((mutant, callback))
        });
        rows.extend(tried.take(count));
    }
    let (memory, log) = editor.close();
    fs::write(work.join("server.log"), log).unwrap();

    let (preserving, mutants): (Vec<_>, Vec<_>) = rows.iter().partition(|(mutant, _)| mutant.preserves());
    print(format!("mutants: {}\npreserving edits: {}", share(&mutants), share(&preserving)));
    print(format!("server's peak memory: {:.0} MiB", memory.most));
    if !arguments.skip_forge {
        let killed = killed(
            &ProjectCopy::new(&arguments.folder, work.join("forge")),
            work,
            &Vec::from_iter(mutants.iter().map(|it| it.0)),
        );
        let label = |mutant: &Mutant| mutant.label(&copy.read(&mutant.file));
        let with =
            |is_killed| Vec::from_iter(mutants.iter().copied().filter(|it| killed[&label(it.0)] == Some(is_killed)));
        let (killed, survivors) = (with(true), with(false));
        print(format!("killed by the tests: {}\nnot killed: {}", share(&killed), share(&survivors)));
        for (title, rows, is_shown) in [("only the tests", killed, false), ("only the diff", survivors, true)] {
            let rows = rows.iter().filter(|(_, callback)| callback.shown.is_some() == is_shown);
            rows.for_each(|(mutant, _)| print(format!("{title}: {}", label(mutant))));
        }
    }
}

fn share(rows: &[&(&Mutant, Callback)]) -> String {
    let mut times: Vec<Duration> = rows.iter().filter_map(|(_, callback)| callback.shown).collect();
    times.sort();
    let median = times.get(times.len() / 2).map(|time| format!(", median {time:.2?} after the build"));
    format!("{} of {} shown{}", times.len(), rows.len(), median.unwrap_or_default())
}

/// Whether forge fails a test with each mutant that passes without it; `None` if the tests do not compile with it. The answers
/// are kept for later runs.
pub(crate) fn killed(copy: &ProjectCopy, work: &Path, mutants: &[&Mutant]) -> BTreeMap<String, Option<bool>> {
    let stored = work.join("killed.json");
    let mut known: BTreeMap<String, Option<bool>> =
        fs::read(&stored).map(|it| serde_json::from_slice(&it).unwrap()).unwrap_or_default();
    let failing = || -> Result<BTreeSet<String>, String> {
        let mut forge = copy.forge();
        forge.args(["--fuzz-seed", "1", "--no-match-test", "testFail"]);
        forge.envs([
            ("FOUNDRY_VIA_IR", "false"),
            (
                "FOUNDRY_DYNAMIC_TEST_LINKING",
                if copy.test_files().iter().any(|it| copy.read(it).contains(".creationCode")) {
                    "false"
                } else {
                    "true"
                },
            ),
            ("FOUNDRY_FUZZ_RUNS", "64"),
        ]);
        forge.envs([("FOUNDRY_INVARIANT_RUNS", "4"), ("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0")]);
        Ok(results(forge)?.into_iter().filter(|(_, it)| it["status"] == "Failure").map(|(test, _)| test).collect())
    };
    let mut anyway = None;
    for mutant in mutants {
        let original = copy.read(&mutant.file);
        known.entry(mutant.label(&original)).or_insert_with(|| {
            let anyway =
                anyway.get_or_insert_with(|| failing().unwrap_or_else(|output| panic!("forge ran no test: {output}")));
            copy.write(&mutant.file, &mutant.apply(&original));
            let is_killed = failing().ok().map(|tests| !tests.is_subset(anyway));
            copy.write(&mutant.file, &original);
            is_killed
        });
        fs::write(&stored, serde_json::to_string_pretty(&known).unwrap()).unwrap();
    }
    known
}
