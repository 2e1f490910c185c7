//! `--mutants N --verdicts`: what the lens of a mutated function says once the tests have run, beside forge's verdict.

use crate::{Arguments, behaviour::killed, copy::ProjectCopy, editor::Editor, mutants::Mutant};
use std::{fs, io::Write, path::Path};

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, work: &Path, all: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let mut editor = Editor::open(copy, arguments);
    editor.wait_for_tests();
    let tried = all.iter().filter(|it| !it.preserves()).filter_map(|mutant| Some((mutant, editor.lenses_on(mutant)?)));
    let rows = Vec::from_iter(tried.take(count));
    fs::write(work.join("server.log"), editor.close().2).unwrap();

    let mutants = Vec::from_iter(rows.iter().map(|(mutant, _)| *mutant));
    let killed = killed(&ProjectCopy::new(&arguments.folder, work.join("forge")), work, &mutants);
    let (mut all, mut green, mut blamed) = (0, 0, 0);
    for (mutant, lenses) in &rows {
        let label = mutant.label(&copy.read(&mutant.file));
        print(format!("{label}\n    killed by forge: {:?}; {}", killed[&label], lenses.join(" | ")));
        if killed[&label] == Some(true) {
            all += 1;
            green += usize::from(lenses.iter().any(|title| title.starts_with('✓')));
            blamed += usize::from(lenses.iter().any(|title| title.contains("breaks ")));
        }
    }
    print(format!(
        "of {} mutants, forge kills {all}: {green} have a check mark, and {blamed} say that they break tests",
        rows.len()
    ));
}
