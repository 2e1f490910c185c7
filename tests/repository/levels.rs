//! Checks that `docs/levels.md` matches the table of reasons, and that nothing else lowers a finding.

use crate::{
    files::files,
    generated::{path, same_section},
};
use bellwether_oracle::proof::{Reason, Scope};
use bellwether_source::project::Level;

const SECTIONS: [(Scope, &str, &str); 3] = [
    (
        Scope::World,
        "The world",
        "The JSON report lists these as `assumptions`. The fuzzer keeps looking for a sequence that does not need them.",
    ),
    (Scope::Sequence, "The calls", "The fuzzer keeps looking for a sequence that does not need these."),
    (Scope::Project, "The code", "These follow from your code and files, whatever the calls."),
];

fn lowering_reasons() -> impl Iterator<Item = Reason> {
    Reason::ALL.iter().copied().filter(|reason| reason.cap() != Level::Error)
}

#[test]
fn the_levels_page_is_up_to_date() {
    let mut text = String::new();
    for (scope, title, introduction) in SECTIONS {
        text += &format!("\n### {title}\n\n{introduction}\n\n| At most | Because |\n|---|---|\n");
        for reason in lowering_reasons().filter(|reason| reason.scope() == scope) {
            let level = match reason.cap() {
                Level::Off => "Not reported".to_owned(),
                level => format!("`{level}`"),
            };
            text += &format!("| {level} | {} |\n", reason.description());
        }
    }
    same_section("docs/levels.md", "levels", &text[1..]);
}

#[test]
fn few_reasons_lower_a_finding() {
    assert!(lowering_reasons().count() <= 25, "fix the oracle or its judge, or use a reason that exists");
}

#[test]
fn only_the_table_of_reasons_lowers_a_finding() {
    let sources = ["oracle", "finding", "upgrade", "fuzzer"].map(|name| files(&path(&format!("crates/{name}/src"))));
    let mut lowering = Vec::new();
    for file in sources.into_iter().flatten().filter(|file| file.extension() == Some("rs".as_ref())) {
        let text = std::fs::read_to_string(&file).unwrap();
        let code = text.split("#[cfg(test)]").next().unwrap();
        if !file.ends_with("tests.rs") && (code.contains("Level::Information") || code.contains("Level::Hint")) {
            lowering.push(file.file_name().unwrap().to_string_lossy().into_owned());
        }
    }
    // A finding that was saved without its level counts as information.
    assert_eq!(lowering, ["saved.rs"]);
}
