//! `--mutants N --hovers`: for mutants that break a test, whether the start of the hover names the faulty or the deciding line, and how
//! often a calm lens changes its words for the save.

use crate::{Arguments, copy::ProjectCopy, editor::Editor, mutants::Mutant};
use bellwether_source::project::FileRole;
use std::{
    collections::{BTreeMap, BTreeSet},
    io::Write,
};

/// The lines of a hover that need no scrolling.
const FIRST_LINES: usize = 8;

/// A line that a hover names.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Named {
    FaultyByTrace,
    /// The faulty line, because the server knows that it was edited.
    FaultyAsEdit,
    /// The line of production code that reverts.
    Deciding,
    /// The line at which the test itself fails.
    CheckOfTest,
}

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy, mutants: &[Mutant], count: usize) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let mut editor = Editor::open(copy, arguments);
    let mut failures = 0;
    let mut named = BTreeMap::<Named, usize>::new();
    let mut lens_changes = Vec::new();
    for mutant in mutants.iter().filter(|mutant| !mutant.preserves()) {
        if failures == count {
            break;
        }
        let observed = editor.observe_mutant(mutant);
        lens_changes.push(observed.most_lens_changes);
        let Some(hover) = observed.hover else { continue };
        let start = Vec::from_iter(hover.lines().filter(|line| !line.is_empty()).take(FIRST_LINES));
        let lines = Named::in_hover(&start, mutant, copy);
        failures += 1;
        lines.iter().for_each(|line| *named.entry(*line).or_default() += 1);
        print(format!("{}\n    {lines:?}\n    {}", mutant.label(&copy.read(&mutant.file)), start.join("\n    ")));
    }
    editor.close();
    print(format!("{failures} failures, whose hovers name: {named:?}"));
    print(format!("the most changes of one lens, for each save: {lens_changes:?}"));
}

impl Named {
    fn in_hover(lines: &[&str], mutant: &Mutant, copy: &ProjectCopy) -> BTreeSet<Self> {
        let project = copy.project();
        let faulty = format!("[{}:{}]", mutant.file, mutant.shown_line(&copy.read(&mutant.file)));
        let mut named = BTreeSet::new();
        for line in lines {
            if line.contains(&faulty) {
                named.insert(if line.starts_with("runs the edit") { Self::FaultyAsEdit } else { Self::FaultyByTrace });
            }
            let place = ["reverts at [", "fails at ["].iter().find_map(|words| line.strip_prefix(words));
            if let Some((file, _)) = place.and_then(|place| place.split_once(':')) {
                let is_test = project.role(&copy.root.join(file)) == FileRole::Test;
                named.insert(if is_test { Self::CheckOfTest } else { Self::Deciding });
            }
        }
        named
    }
}
