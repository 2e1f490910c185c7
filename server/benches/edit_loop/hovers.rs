//! `--mutants N --hovers`: for mutants that break a test, whether the start of the hover names the faulty or the deciding line, and how
//! often a calm lens changes its words for the save.

use crate::{Arguments, copy::ProjectCopy, editor::Editor, mutants::Mutant};
use std::io::Write;

/// The lines of a hover that need no scrolling.
const FIRST_LINES: usize = 8;

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, mutants: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let mut editor = Editor::open(copy, arguments);
    let (mut failures, mut faulty, mut deciding, mut lens_changes) = (0, 0, 0, Vec::new());
    for mutant in mutants.iter().filter(|mutant| !mutant.preserves()) {
        if failures == count {
            break;
        }
        let observed = editor.observe_mutant(mutant);
        lens_changes.push(observed.most_lens_changes);
        let Some(hover) = observed.hover else { continue };
        let start = Vec::from_iter(hover.lines().filter(|line| !line.is_empty()).take(FIRST_LINES)).join("\n    ");
        let names_faulty = start.contains(&format!("[{}:{}]", mutant.file, mutant.line));
        let names_deciding = ["reverts at [", "fails at ["].iter().any(|words| start.contains(words));
        failures += 1;
        faulty += usize::from(names_faulty);
        deciding += usize::from(names_deciding && !names_faulty);
        let label = mutant.label(&copy.read(&mutant.file));
        print(format!("{label}\n    faulty: {names_faulty}, deciding: {names_deciding}\n    {start}"));
    }
    editor.close();
    print(format!("{failures} failures: {faulty} name the faulty line, {deciding} more the deciding line"));
    print(format!("the most changes of one lens, for each save: {lens_changes:?}"));
}
