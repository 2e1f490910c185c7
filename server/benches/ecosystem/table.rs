//! Prints a run as Markdown: a table for each part, then the notes of each project. A value that misses its goal is bold.

use crate::{
    Part,
    results::{Column, Measured, Run},
};
use clap::ValueEnum;

/// With an earlier run, a changed cell shows both values, and only the notes that came or went are listed.
pub(crate) fn print(run: &Run, earlier: Option<&Run>) {
    for &part in Part::value_variants() {
        print_table(part, run, earlier);
    }
    for (project, parts) in &run.projects {
        let notes = parts.iter().flat_map(|(part, now)| notes(now, earlier.and_then(|run| run.get(project, *part))));
        let notes = Vec::from_iter(notes);
        if !notes.is_empty() {
            println!("### {project}\n\n{}\n", notes.join("\n"));
        }
    }
}

/// One part of one project in a line.
pub(crate) fn summary(part: Part, measured: &Measured) -> String {
    let cells = part.columns().iter().map(|column| format!("{} {}", column.title, cell(column, measured)));
    format!("{}: {}; {}", name(part), outcome(measured), Vec::from_iter(cells).join(", "))
}

fn print_table(part: Part, run: &Run, earlier: Option<&Run>) {
    let rows = Vec::from_iter(run.projects.keys().filter_map(|project| Some((project, run.get(project, part)?))));
    if rows.is_empty() {
        return;
    }
    let titles = Vec::from_iter(part.columns().iter().map(|column| column.title));
    println!("## {}\n", name(part));
    println!("| project | outcome | {} |\n|---|---|{}", titles.join(" | "), "---:|".repeat(titles.len()));
    for (project, now) in rows {
        let before = earlier.and_then(|run| run.get(project, part));
        let both = |show: &dyn Fn(&Measured) -> String| match before.map(show) {
            Some(before) if before != show(now) => format!("{before} → {}", show(now)),
            _ => show(now),
        };
        let cells = part.columns().iter().map(|column| both(&|measured| cell(column, measured)));
        println!("| {project} | {} | {} |", both(&outcome), Vec::from_iter(cells).join(" | "));
    }
    println!();
}

fn name(part: Part) -> String {
    part.to_possible_value().unwrap().get_name().to_owned()
}

fn outcome(measured: &Measured) -> String {
    let kind = measured.failures.first().and_then(|failure| failure.split(':').next());
    kind.map_or_else(|| "ran".to_owned(), |kind| format!("**{kind}**"))
}

fn cell(column: &Column, measured: &Measured) -> String {
    match measured.get(column) {
        None => "–".to_owned(),
        Some(value) if column.is_missed_by(value) => format!("**{value:.*}**", column.decimals),
        Some(value) => format!("{value:.*}", column.decimals),
    }
}

fn notes(now: &Measured, before: Option<&Measured>) -> Vec<String> {
    let Some(before) = before else {
        return now.failures.iter().chain(&now.notes).map(|note| format!("- {note}")).collect();
    };
    let only_in = |these: &Measured, those: &Measured, word: &str| {
        let notes = these.failures.difference(&those.failures).chain(these.notes.difference(&those.notes));
        Vec::from_iter(notes.map(|note| format!("- {word} {note}")))
    };
    [only_in(now, before, "(new)"), only_in(before, now, "(gone)")].concat()
}
