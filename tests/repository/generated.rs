//! Compares a file with the text that is generated for it. `BELLWETHER_UPDATE=1` rewrites the file.

use std::path::{Path, PathBuf};

pub(crate) fn path(file: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join(file)
}

/// Checks the part of a page between the comments that start with `name`.
pub(crate) fn same_section(page: &str, name: &str, should: &str) {
    let begin = format!("<!-- {name}: written by `BELLWETHER_UPDATE=1 cargo test --test repository {name}` -->");
    let end = format!("<!-- {name} end -->");
    let text = std::fs::read_to_string(path(page)).unwrap();
    let (before, rest) = text.split_once(&begin).unwrap_or_else(|| panic!("{page} has no line {begin}"));
    let (_, after) = rest.split_once(&end).unwrap_or_else(|| panic!("{page} has no line {end}"));
    same(page, &text, &format!("{before}{begin}\n\n{should}\n{end}{after}"));
}

pub(crate) fn same(file: &str, is: &str, should: &str) {
    if is == should {
        return;
    }
    if std::env::var_os("BELLWETHER_UPDATE").is_some() {
        std::fs::write(path(file), should).unwrap();
        return;
    }
    let differ = is.lines().zip(should.lines()).enumerate().find(|(_, (is, should))| is != should);
    let place = differ.map_or_else(
        || "at its end".to_owned(),
        |(line, (is, should))| format!("in line {}:\n  {is}\nshould be\n  {should}", line + 1),
    );
    panic!("{file} differs from its source {place}\nBELLWETHER_UPDATE=1 regenerates it");
}
