//! `bellwether accept`: marks a change as intended, with a comment that is committed beside it.

use crate::{output, user_file};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_finding::{BEHAVIOUR, ignored_lines};
use bellwether_syntax::{LineIndex, outline};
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
    let (name, accepted) = with_comment(&text, line, &reason)
        .with_context(|| format!("{place} is in no contract or function; give the place that the check printed"))?;
    user_file::write(file, &accepted).with_context(|| format!("{} cannot be written", file.display()))?;
    output::line(&format!("Accepted the changes of {name}. Commit the comment in {} with them.", file.display()));
    Ok(ExitCode::SUCCESS)
}

fn parse_place(place: &str) -> Option<(&Path, u32)> {
    let (file, line) = place.rsplit_once(':')?;
    Some((Path::new(file), line.parse().ok()?))
}

/// The name of the innermost declaration around a line, and the text with the comment before that declaration.
fn with_comment(text: &str, line: u32, reason: &str) -> Option<(String, String)> {
    let (lines, contracts) = (LineIndex::new(text), outline(text));
    let members = contracts.iter().flat_map(|contract| &contract.members);
    let functions = members.filter_map(|member| Some((&member.name, member.function?)));
    let mut declarations = functions.chain(contracts.iter().map(|contract| (&contract.name, contract.span)));
    let (name, span) =
        declarations.find(|(_, span)| (lines.line(span.start)..=lines.line(span.end)).contains(&line))?;

    let (before, after) = text.split_at(span.start as usize);
    let own_line = before.rsplit(['\n', '\r']).next().unwrap_or_default();
    let indent = &own_line[..own_line.len() - own_line.trim_start_matches([' ', '\t']).len()];
    let end = ["\r\n", "\r"].into_iter().find(|end| text.contains(end)).unwrap_or("\n");
    // A comment that follows code would apply to that line alone.
    let start =
        if own_line.trim_start_matches('\u{feff}') == indent { String::new() } else { format!("{end}{indent}") };
    let name = if name.is_empty() { "this function".to_owned() } else { format!("`{name}`") };
    Some((name, format!("{before}{start}// bellwether-ignore {BEHAVIOUR}: {reason}{end}{indent}{after}")))
}
