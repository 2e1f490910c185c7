//! `bellwether accept`: marks one change as intended, with a comment that is committed beside it.

use crate::{
    check, output,
    reported_changes::{ReportedChange, ReportedChanges, ReportedFile, Status},
    trust,
};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_diff::{Acceptance, Declaration};
use bellwether_report::check::accept_command;
use bellwether_source::{
    compile::Span,
    writes::{self, FileChange},
};
use bellwether_syntax::{LineIndex, tokens::tokens};
use std::{collections::BTreeSet, path::Path, process::ExitCode};

/// Options of `bellwether accept`.
#[derive(Debug, clap::Args)]
#[command(after_help = "Exit code: 0 the change is accepted, 2 could not run.")]
pub(crate) struct Arguments {
    /// The change, as `bellwether check` prints it, or the line of its warning
    #[arg(value_name = "FILE:CHANGE|FILE:LINE")]
    place: String,
    /// Why the change is intended
    reason: String,
}

/// Runs the command.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let Arguments { place, reason } = arguments;
    let Some((file, target)) = place.rsplit_once(':').filter(|(_, target)| is_name(target) || is_line(target)) else {
        bail!("{place}: give a place such as src/Vault.sol:42, or the change that `bellwether check` printed");
    };
    let path = Path::new(file);
    let reason = Vec::from_iter(reason.split_whitespace()).join(" ");
    if reason.is_empty() || reason.starts_with('<') && reason.ends_with('>') {
        bail!("the reason is missing; say why the change is intended");
    }
    let read = || {
        let text = writes::read(path).map_err(|why| anyhow!("{file} {why}; write the comment yourself"))?;
        text.with_context(|| format!("{file} does not exist; run this where you ran the check"))
    };
    let mut text = read()?;

    let project = trust::open(path, false)?;
    let mut reported = ReportedChanges::load(&project).into_file(&project, path);
    let names = match target.parse() {
        Ok(line) => {
            if reported.is_none() {
                output::note(&format!("note: no change of {file} is on record, so it is checked first"));
                reported = check::changes_in(path)?.into_file(&project, path);
                // The user may have saved during the check.
                text = read()?;
            }
            changes_at(file, &text, line, reported.as_ref()).map_err(|why| anyhow!("{place}: {why}"))?
        }
        Err(_) if is_accepted(&text, target, reported.as_ref()) => Vec::new(),
        Err(_) => vec![target],
    };
    if names.is_empty() {
        output::line(&format!("{place} is already accepted."));
        return Ok(ExitCode::SUCCESS);
    }

    let mut accepted = FileChange { path: path.to_owned(), before: Some(text.clone()), after: text };
    for name in &names {
        let declaration = Declaration::of_change(&accepted.after, name).with_context(|| {
            format!("{place}: the function of this change is gone or has another name; run `bellwether check` again")
        })?;
        let comment = declaration.acceptance(&accepted.after, name, &reason);
        let start = Span::new(declaration.start, declaration.start);
        accepted.after = FileChange::of_edits(path, &accepted.after, &[(start, comment)])?.after;
    }
    writes::save(&[accepted])?;
    output::line(&format!("Accepted {}. Commit the comment in {file} with the edit.", names.join(", ")));
    Ok(ExitCode::SUCCESS)
}

fn is_line(target: &str) -> bool {
    target.parse::<u32>().is_ok()
}

fn is_name(target: &str) -> bool {
    target.split_once('/').is_some_and(|(declaration, what)| !declaration.is_empty() && !what.is_empty())
        && target.chars().all(|letter| letter.is_ascii_alphanumeric() || "/._$-".contains(letter))
}

/// The names of the changes that a line means, without those that are accepted. It may mean several only if none fails the check.
fn changes_at<'a>(
    file: &str,
    text: &str,
    line: u32,
    reported: Option<&'a ReportedFile>,
) -> Result<Vec<&'a str>, String> {
    const NO_CHANGE: &str =
        "the last check found no change on this line; run `bellwether check`, and then the command that it prints";
    let reported = reported.ok_or(NO_CHANGE)?;
    let same_line = line_in(&reported.text, text, line)?;
    // Comments that were added since the check move the code, so the line may be the printed one or today's.
    let is_meant = |change: &&ReportedChange| change.lines.contains(&line) || change.lines.contains(&same_line);
    let mut here = Vec::from_iter(reported.changes.iter().filter(is_meant));
    let status = here.iter().map(|change| change.status).min().ok_or(NO_CHANGE)?;
    here.retain(|change| change.status == status && !is_accepted(text, &change.name, Some(reported)));

    let functions = BTreeSet::from_iter(here.iter().map(|change| change.name.split('/').next()));
    if here.len() > 1 && status == Status::Failing || functions.len() > 1 {
        let commands = here.iter().map(|it| format!("\n  {}\n    {}", it.message, accept_command(file, &it.name)));
        return Err(format!(
            "this line has {} changes; accept each by itself:{}",
            here.len(),
            String::from_iter(commands)
        ));
    }
    Ok(here.into_iter().map(|change| change.name.as_str()).collect())
}

/// The line of the checked text that has the code which is now on or after a line.
fn line_in(checked: &str, text: &str, line: u32) -> Result<u32, &'static str> {
    let [old, new] = [checked, text].map(tokens);
    if !old.iter().map(|token| token.text).eq(new.iter().map(|token| token.text)) {
        return Err(
            "the code has changed since the last check, so the line may have moved; run `bellwether check` again",
        );
    }
    let [old_lines, new_lines] = [checked, text].map(LineIndex::new);
    let first = new.iter().position(|token| new_lines.line(token.start as u32) >= line);
    Ok(first.map_or(0, |at| old_lines.line(old[at].start as u32)))
}

/// Whether a comment accepts a change. One that the last check has seen, and that did not count then, has lapsed.
fn is_accepted(text: &str, name: &str, reported: Option<&ReportedFile>) -> bool {
    let count = |text: &str| {
        let all = Acceptance::all_in(Path::new(""), &text.into());
        all.iter().filter(|acceptance| acceptance.change.as_deref() == Some(name)).count()
    };
    let last = reported.and_then(|file| Some((file, file.changes.iter().find(|change| change.name == name)?)));
    match last {
        Some((file, change)) if change.status == Status::Accepted => count(text) >= count(&file.text),
        Some((file, _)) => count(text) > count(&file.text),
        None => false,
    }
}
