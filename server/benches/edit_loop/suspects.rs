//! `--suspects LIST`: whether the visible part of a failure's hover names the faulty function. Each mistake gets a new server, which
//! cannot know the edit.

use crate::{Arguments, copy::ProjectCopy, editor::Editor};
use serde::Deserialize;
use std::{collections::BTreeMap, fs, io::Write, path::Path};

/// The rows of a hover that need no scrolling in VS Code, and the characters of one row.
const ROWS: usize = 10;
const COLUMNS: usize = 100;

#[derive(Deserialize)]
struct List {
    projects: Vec<Project>,
}

#[derive(Deserialize)]
struct Project {
    name: String,
    file: String,
    /// The file of the tests that catch the mistakes. Without it, each mistake names one of the `checks`.
    tests: Option<String>,
    config: Option<String>,
    #[serde(default)]
    checks: BTreeMap<String, Check>,
    mistakes: Vec<Mistake>,
}

#[derive(Deserialize)]
struct Check {
    edits: Vec<Insertion>,
}

#[derive(Deserialize)]
struct Insertion {
    before: String,
    insert: Vec<String>,
}

#[derive(Deserialize)]
struct Mistake {
    id: String,
    faulty_function: String,
    old: String,
    new: String,
    #[serde(default)]
    occurrence: usize,
    check: String,
}

impl Project {
    /// The text of its file with a mistake and the check that catches it.
    fn with_mistake(&self, original: &str, mistake: &Mistake) -> String {
        let mut text = original.to_owned();
        let (start, old) = original.match_indices(&mistake.old).nth(mistake.occurrence).unwrap();
        text.replace_range(start..start + old.len(), &mistake.new);
        for Insertion { before, insert } in self.checks.get(&mistake.check).into_iter().flat_map(|check| &check.edits) {
            let line_start = text[..text.find(before).unwrap()].rfind('\n').map_or(0, |at| at + 1);
            text.insert_str(line_start, &(insert.join("\n") + "\n"));
        }
        text
    }
}

pub(crate) fn run(arguments: &Arguments, root: &Path, list: &Path) {
    let print = |line: String| writeln!(std::io::stdout().lock(), "{line}").unwrap();
    let text = fs::read(list).unwrap_or_else(|error| panic!("{}: {error}", list.display()));
    let List { projects } = serde_json::from_slice(&text).unwrap_or_else(|error| panic!("{}: {error}", list.display()));
    let project = projects.iter().find(|project| arguments.folder.ends_with(&project.name));
    let project = project.expect("the list has no project with the name of the folder");

    let mut named = 0;
    for mistake in &project.mistakes {
        let copy = ProjectCopy::new(&arguments.folder, root.to_owned());
        copy.write(&project.file, &project.with_mistake(&copy.read(&project.file), mistake));
        if let Some(config) = &project.config {
            copy.write("bellwether.toml", config);
        }
        let mut editor = Editor::start(&copy, arguments);
        let hover = match &project.tests {
            Some(file) => editor.hover_of_failing_test(file, &mistake.check),
            None => editor.hover_of_failing_check(&project.file),
        };
        editor.close();

        let rows = visible_rows(hover.as_deref().unwrap_or("no failure"));
        let words = || rows.iter().flat_map(|row| row.split(|letter: char| !letter.is_alphanumeric() && letter != '_'));
        let is_named = words().any(|word| word == mistake.faulty_function);
        named += usize::from(is_named);
        let verdict = if is_named { "named" } else { "missed" };
        print(format!("{} `{}` {verdict}\n    {}", mistake.id, mistake.faulty_function, rows.join("\n    ")));
    }
    print(format!("{named} of {} hovers name the faulty function", project.mistakes.len()));
}

/// The first lines of a hover as they are rendered, without the targets of links.
fn visible_rows(hover: &str) -> Vec<String> {
    let pieces = hover.split("(<").map(|piece| piece.split_once(">)").map_or(piece, |(_, rest)| rest));
    let text = String::from_iter(pieces).replace(['`', '\\', '[', ']', '*'], "");
    let mut rows = 0;
    let visible = text.lines().filter(|line| !line.is_empty()).take_while(|line| {
        rows += line.chars().count().div_ceil(COLUMNS);
        rows <= ROWS
    });
    visible.map(str::to_owned).collect()
}
