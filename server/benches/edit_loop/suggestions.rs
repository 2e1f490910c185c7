//! `--mutants N --suggestions SECONDS`: how many suggested annotations survive a run ten times as long, and how many mutants they
//! catch without the tests.

use crate::{
    Arguments,
    behaviour::killed,
    command::{Place, items, place, report},
    copy::ProjectCopy,
    mutants::Mutant,
};
use serde_json::Value;
use std::{collections::BTreeSet, fs, io::Write, path::Path};

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, work: &Path, all: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let (seconds, seed) = (arguments.suggestions.unwrap(), arguments.seed);
    let suggested = report(arguments, copy, "suggest", seconds, seed);
    let suggestions = Vec::from_iter(items(&suggested["suggestions"]));
    let files = BTreeSet::from_iter(suggestions.iter().map(|it| place(it).0));
    let originals = Vec::from_iter(files.iter().map(|file| (file, copy.read(file))));
    originals.iter().for_each(|(file, text)| copy.write(file, &annotated(file, text, &suggestions)));
    let refuted = broken(&report(arguments, copy, "fuzz", 10 * seconds, seed + 10));
    for (file, line) in &refuted {
        print(format!("refuted: {file}: {}", copy.read(file).lines().nth(*line as usize - 1).unwrap().trim()));
    }
    print(format!("{} of {} suggestions survive", suggestions.len().saturating_sub(refuted.len()), suggestions.len()));

    let forge = ProjectCopy::new(&arguments.folder, work.join("forge"));
    let mutants = Vec::from_iter(all.iter().filter(|it| !it.preserves()).take(count));
    let killed = killed(&forge, work, &mutants);
    copy.test_files().into_iter().for_each(|file| fs::remove_file(file).unwrap());
    // What the fuzzer refutes without a mutant catches nothing.
    let refuted = &refuted | &broken(&report(arguments, copy, "fuzz", seconds, seed));
    let caught = mutants.iter().filter_map(|mutant| {
        let (original, current) = (forge.read(&mutant.file), copy.read(&mutant.file));
        let label = Some(mutant.label(&original)).filter(|label| killed[label] == Some(true))?;
        // Without a suggestion there is nothing to catch it.
        let is_caught = !suggestions.is_empty() && {
            copy.write(&mutant.file, &annotated(&mutant.file, &mutant.apply(&original), &suggestions));
            !broken(&report(arguments, copy, "fuzz", seconds, seed)).is_subset(&refuted)
        };
        copy.write(&mutant.file, &current);
        print(format!("{}: {label}", if is_caught { "caught" } else { "missed" }));
        Some(is_caught)
    });
    let caught = Vec::from_iter(caught);
    print(format!("{} of {} killed mutants are caught", caught.iter().filter(|it| **it).count(), caught.len()));
}

/// A text with the suggestions for its file. A mutant keeps the numbers of the lines.
fn annotated(file: &str, text: &str, suggestions: &[&Value]) -> String {
    let lines = (1..).zip(text.split_inclusive('\n')).map(|(line, text)| {
        let above = suggestions.iter().filter(|it| place(it) == (file.to_owned(), line));
        String::from_iter(above.flat_map(|it| [it["comment"].as_str().unwrap(), "\n"]).chain([text]))
    });
    lines.collect()
}

fn broken(report: &Value) -> BTreeSet<Place> {
    let annotations = items(&report["contracts"]).flat_map(|contract| items(&contract["annotations"]));
    annotations.filter(|it| it["status"] == "broken").map(place).collect()
}
