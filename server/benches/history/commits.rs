//! Runs `bellwether diff` on each production file that a commit modifies, against the commit's parent.

use crate::{Arguments, checkout::Checkout, items, text};
use bellwether::project::FileRole;

/// The result for one edited function, or for a file that could not be compared.
struct Edit {
    name: String,
    summary: String,
}

impl Edit {
    fn has_changed(&self) -> bool {
        self.summary.starts_with("behaviour changed")
    }

    fn is_unchanged(&self) -> bool {
        self.summary.starts_with("no difference")
    }
}

/// A fix is shown if one of the `functions` has changed behaviour. Without names, any edited function counts.
pub(crate) fn fix(arguments: &Arguments, checkout: &Checkout, commit: &str, functions: &[&str]) {
    let edits = edits(arguments, checkout, commit);
    let is_fixed =
        |edit: &&Edit| functions.is_empty() || functions.iter().any(|it| edit.name.rsplit('.').next() == Some(it));
    let fixed = Vec::from_iter(edits.iter().filter(is_fixed));
    let verdict = match () {
        () if fixed.iter().any(|edit| edit.has_changed()) => "shown",
        () if !fixed.is_empty() && fixed.iter().all(|edit| edit.is_unchanged()) => "no difference",
        () => "inconclusive",
    };
    print("fix", commit, verdict, &edits);
}

pub(crate) fn refactoring(arguments: &Arguments, checkout: &Checkout, commit: &str) {
    let edits = edits(arguments, checkout, commit);
    let verdict = match () {
        () if edits.iter().any(Edit::has_changed) => "difference",
        () if !edits.is_empty() && edits.iter().all(Edit::is_unchanged) => "no difference",
        () => "inconclusive",
    };
    print("refactoring", commit, verdict, &edits);
}

fn edits(arguments: &Arguments, checkout: &Checkout, commit: &str) -> Vec<Edit> {
    checkout.switch(commit);
    let (project, seconds) = (checkout.project(), format!("--seconds={}", arguments.seconds));
    let mut files = checkout.modified();
    files.retain(|file| file.ends_with(".sol") && project.role(&checkout.root.join(file)) == FileRole::Contract);
    let is_product = |file: &String| project.config.products().support(file, "").is_none();
    if files.iter().any(is_product) {
        files.retain(is_product);
    }
    let mut edits = Vec::new();
    for path in if arguments.whole { vec![".".to_owned()] } else { files.clone() } {
        match arguments.run(checkout, &["diff", &path, "--base=HEAD^", &seconds]) {
            Ok(report) => {
                let is_asked =
                    |file: &str| if arguments.whole { files.iter().any(|it| it == file) } else { file == path };
                let asked = items(&report["edits"]).filter(|edit| is_asked(text(&edit["file"])));
                edits.extend(
                    asked.map(|it| Edit {
                        name: text(&it["name"]).to_owned(),
                        summary: text(&it["summary"]).to_owned(),
                    }),
                );
            }
            Err(summary) => edits.push(Edit { name: path, summary }),
        }
    }
    edits
}

fn print(kind: &str, commit: &str, verdict: &str, edits: &[Edit]) {
    println!("{kind} {commit}: {verdict}");
    for Edit { name, summary } in edits {
        println!("  {name}: {summary}");
    }
}
