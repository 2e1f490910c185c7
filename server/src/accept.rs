//! `bellwether accept`: marks a change as intended, with a comment that is committed beside it.

use crate::{output, user_file};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_finding::{BEHAVIOUR, ignored_lines};
use bellwether_syntax::{LineIndex, Span, has_exact_outline, outline};
use std::{path::Path, process::ExitCode};

/// Options of `bellwether accept`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 the change is accepted, 2 could not run.")]
pub(crate) struct Arguments {
    /// The place of the warning, as `bellwether check` prints it
    #[arg(value_name = "FILE:LINE")]
    place: String,
    /// Why the change is intended
    reason: String,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let Arguments { place, reason } = arguments;
    let (file, line) = parse_place(place).with_context(|| format!("{place}: give a place such as src/Vault.sol:42"))?;
    let reason = Vec::from_iter(reason.split_whitespace()).join(" ");
    if reason.is_empty() || reason.starts_with('<') && reason.ends_with('>') {
        bail!("the reason is missing; say why the change is intended");
    }
    let text = user_file::read(file).map_err(|why| anyhow!("{} {why}; write the comment yourself", file.display()))?;
    let text = text.with_context(|| format!("{} does not exist; run this where you ran the check", file.display()))?;
    if ignored_lines(&text).contains(&(line, BEHAVIOUR)) {
        output::line(&format!("{place} is already accepted."));
        return Ok(ExitCode::SUCCESS);
    }
    let (name, span) = declaration_around(&text, line).map_err(|why| anyhow!("{place} {why}"))?;
    let name = if name.is_empty() { "this function".to_owned() } else { format!("`{name}`") };
    let accepted = with_comment(&text, span, &reason);
    user_file::write(file, &accepted).with_context(|| format!("{} cannot be written", file.display()))?;
    output::line(&format!("Accepted the changes of {name}. Commit the comment in {} with them.", file.display()));
    Ok(ExitCode::SUCCESS)
}

fn parse_place(place: &str) -> Option<(&Path, u32)> {
    let (file, line) = place.rsplit_once(':')?;
    Some((Path::new(file), line.parse().ok()?))
}

/// The name and the span of the innermost function or contract around a line.
fn declaration_around(text: &str, line: u32) -> Result<(String, Span), &'static str> {
    let lines = LineIndex::new(text);
    let has_line = |span: Span| (lines.line(span.start)..=lines.line(span.end)).contains(&line);
    let contract = outline(text).into_iter().find(|contract| has_line(contract.span));
    let contract = contract.ok_or("is in no contract or function; give the place that the check printed")?;
    for member in contract.members {
        if let Some(span) = member.function.filter(|span| has_line(*span)) {
            return Ok((member.name, span));
        }
    }
    // A function that is not recognised must not make this accept its whole contract.
    if !has_exact_outline(text) && line != lines.line(contract.span.start) {
        return Err("is in no function that could be parsed; fix the file's syntax, or write the comment yourself");
    }
    Ok((contract.name, contract.span))
}

/// The text with the comment before a declaration.
fn with_comment(text: &str, span: Span, reason: &str) -> String {
    let (before, after) = text.split_at(span.start as usize);
    let own_line = before.rsplit(['\n', '\r']).next().unwrap_or_default();
    let indent = &own_line[..own_line.len() - own_line.trim_start_matches([' ', '\t']).len()];
    let end = ["\r\n", "\r"].into_iter().find(|end| text.contains(end)).unwrap_or("\n");
    // A comment that follows code would apply to that line alone.
    let start =
        if own_line.trim_start_matches('\u{feff}') == indent { String::new() } else { format!("{end}{indent}") };
    format!("{before}{start}// bellwether-ignore {BEHAVIOUR}: {reason}{end}{indent}{after}")
}
