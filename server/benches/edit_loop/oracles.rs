//! `--mutants N --slips SECONDS`: how many of the security slips that the project's tests kill are reported by a built-in oracle.

use crate::{
    Arguments,
    behaviour::killed,
    command::{items, place, report},
    copy::ProjectCopy,
    mutants::Mutant,
};
use std::{collections::BTreeMap, io::Write, path::Path};

/// The oracles that check what the project states itself.
const STATED: [&str; 3] = ["annotation", "assertion", "property"];

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, work: &Path, all: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let alarms = |seconds| -> BTreeMap<_, _> {
        let report = report(arguments, copy, "fuzz", seconds, arguments.seed);
        let alarms = items(&report["findings"]).filter_map(|it| {
            let [level, oracle, message] = ["severity", "oracle", "message"].map(|key| it[key].as_str().unwrap());
            (matches!(level, "error" | "warning") && !STATED.contains(&oracle))
                .then(|| ((oracle.to_owned(), place(it)), format!("{level}[{oracle}] {message}")))
        });
        alarms.collect()
    };
    let seconds = arguments.slips.unwrap();
    let anyway = alarms(2 * seconds);
    anyway.values().for_each(|alarm| print(format!("without a slip: {alarm}")));

    let forge = ProjectCopy::new(&arguments.folder, work.join("forge"));
    let slips = Vec::from_iter(all.iter().take(count));
    let killed = killed(&forge, work, &slips);
    let reported = Vec::from_iter(slips.iter().filter_map(|slip| {
        let original = copy.read(&slip.file);
        let label = Some(slip.label(&original)).filter(|label| killed[label] == Some(true))?;
        copy.write(&slip.file, &slip.apply(&original));
        let new = Vec::from_iter(alarms(seconds).into_iter().filter(|(key, _)| !anyway.contains_key(key)));
        copy.write(&slip.file, &original);
        let label = Vec::from_iter(label.split_whitespace()).join(" ");
        print(format!("{}: {label}", if new.is_empty() { "missed" } else { "reported" }));
        new.iter().for_each(|(_, alarm)| print(format!("    {alarm}")));
        Some(!new.is_empty())
    }));
    print(format!("{} of {} killed slips are reported", reported.iter().filter(|it| **it).count(), reported.len()));
}
