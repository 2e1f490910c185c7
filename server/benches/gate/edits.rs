//! Draws seeded edits of every kind of file in a Foundry project. A harmless one keeps the meaning if it compiles.

use bellwether_source::{
    compile::BuildInputs,
    project::{FileRole, Project},
};
use bellwether_syntax::tokens::{Token, tokens};
use rand::{RngExt, SeedableRng, seq::IndexedRandom};
use rand_chacha::ChaCha8Rng;
use std::{
    fs,
    path::{Path, PathBuf},
};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum FileKind {
    Source,
    Test,
    Script,
    Library,
    Data,
    Settings,
}

#[derive(Debug)]
pub(crate) struct Edit {
    pub(crate) file: PathBuf,
    pub(crate) kind: FileKind,
    pub(crate) name: &'static str,
    pub(crate) is_harmless: bool,
    /// `None` deletes the file.
    pub(crate) text: Option<String>,
}

/// Returns the edited text, or `None` if the edit does not apply.
type Operator = (&'static str, fn(&str, &mut ChaCha8Rng) -> Option<String>);

const HARMLESS_IN_CODE: &[Operator] = &[
    ("comment", |text, _| Some(format!("{text}\n// A comment.\n"))),
    ("reformat", |text, _| Some(text.replace(";\n", ";\n\n").replace("\n  ", "\n\t"))),
    ("rename", rename),
    ("parentheses", |text, rng| replace_token(text, rng, |it| number(it).map(|number| format!("({number})")))),
    ("unused function", |text, _| add_member(text, "function addedOne() private pure returns (uint256) { return 1; }")),
];
const HARMFUL_IN_CODE: &[Operator] = &[
    ("operator", flip_operator),
    ("operator", flip_operator),
    ("number", |text, rng| replace_token(text, rng, |it| number(it).map(|number| (number + 1).to_string()))),
    ("statement", delete_statement),
    ("statement", delete_statement),
    ("typo", |text, rng| replace_token(text, rng, |it| it.is_word().then(|| format!("{}x", it.text)))),
    ("stack too deep", add_deep_function),
];
const HARMLESS_IN_DATA: &[Operator] = &[("white space", |text, _| Some(text.replacen(':', " : ", 1)))];
const HARMFUL_IN_DATA: &[Operator] =
    &[("digits", change_digits), ("truncate", |text, _| Some(text.get(..text.len() / 2)?.to_owned()))];
const HARMLESS_IN_SETTINGS: &[Operator] = &[
    ("comment", |text, _| Some(format!("# A comment.\n{text}"))),
    ("other profile", |text, _| Some(format!("{text}\n[profile.unused]\nvia_ir = true\n"))),
    ("more gas", |text, _| set(text, "gas_limit", "2000000000")),
];
const HARMFUL_IN_SETTINGS: &[Operator] = &[
    ("less gas", |text, _| set(text, "gas_limit", "3000000")),
    ("time", |text, _| set(text, "block_timestamp", "9000000000000")),
    ("balance", |text, _| set(text, "initial_balance", "\"0x0\"")),
    ("revert strings", |text, _| set(text, "revert_strings", "\"strip\"")),
    ("remappings", |text, _| set(text, "auto_detect_remappings", "false")),
    ("deny", |text, _| set(text, "deny", "\"warnings\"")),
    ("old EVM", |text, _| set(text, "evm_version", "\"byzantium\"")),
];
/// One in this many harmful edits of a file other than the settings deletes it.
const DELETION_ODDS: u32 = 10;

/// Harmless and harmful edits in turn. The kinds of file take turns too, with sources three times as often.
pub(crate) fn draw(root: &Path, seed: u64, count: usize) -> Vec<Edit> {
    use FileKind::{Data, Library, Script, Settings, Source, Test};
    let files = files(root);
    let turns = [Source, Test, Script, Source, Library, Data, Settings, Source];
    let turns = Vec::from_iter(turns.into_iter().filter(|kind| files.iter().any(|(its, _)| its == kind)));
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    let mut edits = Vec::new();
    while edits.len() < count {
        let kind = turns[edits.len() / 2 % turns.len()];
        let is_harmless = edits.len() % 2 == 0;
        let candidates = Vec::from_iter(files.iter().filter(|(its, _)| *its == kind));
        let file = candidates.choose(&mut rng).unwrap().1.clone();
        if !is_harmless && kind != Settings && rng.random_ratio(1, DELETION_ODDS) {
            edits.push(Edit { file, kind, name: "delete", is_harmless, text: None });
            continue;
        }
        let operators = match (kind, is_harmless) {
            (Data, true) => HARMLESS_IN_DATA,
            (Data, false) => HARMFUL_IN_DATA,
            (Settings, true) => HARMLESS_IN_SETTINGS,
            (Settings, false) => HARMFUL_IN_SETTINGS,
            (_, true) => HARMLESS_IN_CODE,
            (_, false) => HARMFUL_IN_CODE,
        };
        let (name, operator) = operators.choose(&mut rng).unwrap();
        let before = fs::read_to_string(&file).unwrap();
        if let Some(text) = operator(&before, &mut rng).filter(|text| *text != before) {
            edits.push(Edit { file, kind, name, is_harmless, text: Some(text) });
        }
    }
    edits
}

/// The compiled files with code, the JSON files that a source names, and the settings. The test framework is left alone.
fn files(root: &Path) -> Vec<(FileKind, PathBuf)> {
    let project = Project::load(root).unwrap();
    let mut files = vec![(FileKind::Settings, root.join("foundry.toml"))];
    let mut code = String::new();
    for file in BuildInputs::of(&project, true).files() {
        let text = fs::read_to_string(file).unwrap();
        if file.iter().any(|part| part == "forge-std") || tokens(&text).iter().all(|token| token.depth < 2) {
            continue;
        }
        code += &text;
        let kind = match project.role(file) {
            FileRole::Contract => FileKind::Source,
            FileRole::Test => FileKind::Test,
            FileRole::Script => FileKind::Script,
            FileRole::Dependency => FileKind::Library,
        };
        files.push((kind, file.to_owned()));
    }
    for entry in walkdir::WalkDir::new(root).sort_by_file_name().into_iter().flatten() {
        let name = project.relative(entry.path());
        if name.ends_with(".json") && code.contains(&name) {
            files.push((FileKind::Data, entry.into_path()));
        }
    }
    files
}

fn number(token: &Token<'_>) -> Option<u64> {
    token.text.parse().ok()
}

/// Replaces one token in the body of a function.
fn replace_token(text: &str, rng: &mut ChaCha8Rng, replace: fn(&Token<'_>) -> Option<String>) -> Option<String> {
    let candidates = Vec::from_iter(tokens(text).into_iter().filter(|it| it.depth == 2 && replace(it).is_some()));
    let token = candidates.choose(rng)?;
    Some(format!("{}{}{}", &text[..token.start], replace(token)?, &text[token.end()..]))
}

/// Renames a parameter wherever the file has its name. A name that is also a member's or a function's is left alone.
fn rename(text: &str, rng: &mut ChaCha8Rng) -> Option<String> {
    let all = tokens(text);
    let is_parameter = |it: &&[Token<'_>]| {
        ["address", "uint256"].contains(&it[0].text) && it[1].is_word() && [",", ")"].contains(&it[2].text)
    };
    let name = Vec::from_iter(all.windows(3).filter(is_parameter)).choose(rng)?[1].text;
    let is_shared = |it: &[Token<'_>]| {
        it[1].text == name && ([".", "public"].contains(&it[0].text) || ["(", ":"].contains(&it[2].text))
    };
    if all.windows(3).any(is_shared) {
        return None;
    }
    let mut renamed = text.to_owned();
    all.iter().rev().filter(|token| token.text == name).for_each(|token| renamed.insert_str(token.end(), "Renamed"));
    for tag in ["@param", "@return"] {
        renamed = renamed.replace(&format!("{tag} {name} "), &format!("{tag} {name}Renamed "));
    }
    Some(renamed)
}

fn flip_operator(text: &str, rng: &mut ChaCha8Rng) -> Option<String> {
    const FLIPS: [(&str, &str); 9] = [
        (" == ", " != "),
        (" != ", " == "),
        (" < ", " <= "),
        (" > ", " >= "),
        (" <= ", " < "),
        (" >= ", " > "),
        (" + ", " - "),
        (" - ", " + "),
        (" += ", " = "),
    ];
    let mut candidates = Vec::new();
    for token in tokens(text).iter().filter(|token| token.depth >= 2) {
        let at = token.start - 1;
        candidates.extend(FLIPS.iter().filter(|(old, _)| text[at..].starts_with(old)).map(|flip| (at, flip)));
    }
    let (at, (old, new)) = *candidates.choose(rng)?;
    Some(format!("{}{new}{}", &text[..at], &text[at + old.len()..]))
}

fn delete_statement(text: &str, rng: &mut ChaCha8Rng) -> Option<String> {
    let all = tokens(text);
    let statements = all.split_inclusive(|token| [";", "{", "}"].contains(&token.text));
    let is_deletable = |statement: &&[Token<'_>]| match statement {
        [first, second, .., last] => last.depth >= 2 && last.text == ";" && first.is_word() && !second.is_word(),
        _ => false,
    };
    let statement = *Vec::from_iter(statements.filter(is_deletable)).choose(rng)?;
    Some(format!("{}{}", &text[..statement[0].start], &text[statement.last()?.end()..]))
}

/// Adds a member to the contract of the file's last function with a body.
fn add_member(text: &str, member: &str) -> Option<String> {
    let all = tokens(text);
    let body = all.windows(2).rposition(|pair| pair[0].depth == 2 && pair[0].text == ")" && pair[1].text == ";")?;
    let end = all[body..].iter().find(|token| token.depth == 0)?.start;
    Some(format!("{}    {member}\n{}", &text[..end], &text[end..]))
}

fn add_deep_function(text: &str, _: &mut ChaCha8Rng) -> Option<String> {
    let names = Vec::from_iter((0..18).map(|index| format!("a{index}")));
    let parameters = names.join(", uint256 ");
    add_member(
        text,
        &format!(
            "function deep(uint256 {parameters}) public pure returns (uint256) {{ return {}; }}",
            names.join(" ^ ")
        ),
    )
}

fn change_digits(text: &str, rng: &mut ChaCha8Rng) -> Option<String> {
    let digit = rng.random_range(1..9);
    Some(text.replace(&digit.to_string(), &(digit + 1).to_string()))
}

/// Sets a key of the default profile.
fn set(text: &str, key: &str, value: &str) -> Option<String> {
    let others = String::from_iter(text.split_inclusive('\n').filter(|line| !line.trim_start().starts_with(key)));
    let (before, after) = others.split_once("[profile.default]")?;
    Some(format!("{before}[profile.default]\n{key} = {value}{after}"))
}
