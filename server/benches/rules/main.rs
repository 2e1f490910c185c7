//! Measures annotations on the rules of real projects: `cargo bench --bench rules -- FOLDER`. Each subfolder is a project
//! with a `rules.json` (see `subject.rs`). Times are the fuzzer's CPU time without solc, so it needs Linux.

#![allow(clippy::disallowed_macros, reason = "a benchmark's output is not the protocol")]

mod run;
mod subject;

use anyhow::{Context, Result, ensure};
use clap::{Parser, ValueEnum};
use run::{Fuzzer, Run};
use std::{fs, path::PathBuf};
use subject::{Rule, Subject};

#[derive(Parser)]
struct Arguments {
    /// The folder of projects, or one project. It is only read.
    folder: PathBuf,
    /// What to measure.
    #[arg(long, value_delimiter = ',', default_value = "alarms,slips")]
    measure: Vec<Measure>,
    /// Plants only the slips of these rules.
    #[arg(long, value_delimiter = ',')]
    only: Vec<String>,
    /// The CPU seconds in which a slip must be reported.
    #[arg(long, default_value_t = 30.0)]
    seconds: f64,
    /// The transactions of each run on correct code.
    #[arg(long, default_value_t = 100_000)]
    executions: u64,
    #[command(flatten)]
    fuzzer: Fuzzer,
    /// Passed by cargo.
    #[arg(long, hide = true)]
    bench: bool,
}

#[derive(Clone, Copy, PartialEq, ValueEnum)]
enum Measure {
    /// The verdict on each rule in the correct code, with all rules of a project in one run.
    Alarms,
    /// The time until each rule, on its own, reports its slip.
    Slips,
    /// The transactions per second with all rules of a project, relative to none.
    Speed,
}

#[derive(Default)]
struct Totals {
    rules: usize,
    written: usize,
    held: usize,
    alarms: usize,
    slips: usize,
    reported: usize,
}

fn main() -> Result<()> {
    let arguments = Arguments::parse();
    let entries = fs::read_dir(&arguments.folder).with_context(|| arguments.folder.display().to_string())?;
    let mut roots = Vec::from_iter(entries.flatten().map(|it| it.path()).chain([arguments.folder.clone()]));
    roots.retain(|root| root.join(subject::FILE).is_file());
    roots.sort();
    ensure!(!roots.is_empty(), "no project in {} has a {}", arguments.folder.display(), subject::FILE);
    let mut totals = Totals::default();
    for root in roots {
        println!("{}", root.display());
        let subject = Subject::read(root)?;
        for measure in &arguments.measure {
            match measure {
                Measure::Alarms => alarms(&arguments, &subject, &mut totals)?,
                Measure::Slips => slips(&arguments, &subject, &mut totals)?,
                Measure::Speed => speed(&arguments, &subject)?,
            }
        }
    }
    let Totals { rules, written, held, alarms, slips, reported } = totals;
    if rules > 0 {
        println!("{written} of {rules} rules written; {held} held, {alarms} raised an alarm");
    }
    if slips > 0 {
        println!("{reported} of {slips} slips reported within {} s", arguments.seconds);
    }
    Ok(())
}

fn alarms(arguments: &Arguments, subject: &Subject, totals: &mut Totals) -> Result<()> {
    let copy = subject.copy(&subject.rules, None)?;
    let run = arguments.fuzzer.for_executions(copy.path(), &subject.contracts(), arguments.executions)?;
    totals.rules += subject.rules.len() + subject.unwritten.len();
    for rule in &subject.rules {
        let verdict = run.verdict(&rule.contract, &rule.file, rule.line_in(copy.path())?);
        println!("  rule  {}: {}", rule.name, verdict.unwrap_or("no verdict"));
        totals.written += usize::from(verdict.is_some_and(|it| !it.starts_with("invalid")));
        totals.held += usize::from(verdict == Some("holds"));
        totals.alarms += usize::from(verdict == Some("broken"));
    }
    subject.unwritten.iter().for_each(|(name, why)| println!("  rule  {name}: not written: {why}"));
    run.violations().for_each(|message| println!("  alarm {message}"));
    Ok(())
}

fn slips(arguments: &Arguments, subject: &Subject, totals: &mut Totals) -> Result<()> {
    for rule in subject.rules.iter().filter(|it| arguments.only.is_empty() || arguments.only.contains(&it.name)) {
        let Some(slip) = &rule.slip else { continue };
        let copy = subject.copy(std::slice::from_ref(rule), Some(slip))?;
        let run = arguments.fuzzer.until_report(copy.path(), &rule.contract, arguments.seconds)?;
        let message = run.violations().next().filter(|_| run.seconds <= arguments.seconds);
        let outcome = message.unwrap_or("missed");
        println!("  slip  {}: {:.1} s, {} transactions: {outcome:.160}", rule.name, run.seconds, run.executions());
        totals.slips += 1;
        totals.reported += usize::from(message.is_some());
    }
    Ok(())
}

fn speed(arguments: &Arguments, subject: &Subject) -> Result<()> {
    let rate = |rules: &[Rule]| -> Result<f64> {
        let copy = subject.copy(rules, None)?;
        let run: Run = arguments.fuzzer.for_executions(copy.path(), &subject.contracts(), arguments.executions)?;
        for rule in rules {
            let verdict = run.verdict(&rule.contract, &rule.file, rule.line_in(copy.path())?);
            ensure!(verdict.is_some_and(|it| !it.starts_with("invalid")), "{} was not checked: {verdict:?}", rule.name);
        }
        Ok(run.executions() as f64 / run.seconds)
    };
    let (plain, annotated, count) = (rate(&[])?, rate(&subject.rules)?, subject.rules.len());
    println!("  speed {plain:.0}/s, and {annotated:.0}/s with {count} annotations: {:.2}", annotated / plain);
    Ok(())
}
