//! `bellwether corpus export`: writes a corpus in the format of forge, Echidna or Medusa, to seed those fuzzers.

use super::{harnesses::Subject, left_out, store::open_store};
use crate::output;
use anyhow::{Context, Result, bail};
use bellwether_fork::panics::Activity;
use bellwether_report::counted;
use bellwether_search::corpus::{
    formats::{self, Expressed, Inexpressible, write},
    store::CorpusStore,
};
use bellwether_source::secrets;
use bellwether_source::writes;
use bellwether_world::{harness::Harness, input::Sequence};
use clap::ValueEnum;
use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
};

#[derive(Debug, clap::Args)]
pub(super) struct Arguments {
    /// The fuzzer to export for
    #[arg(value_name = "FUZZER")]
    format: Format,
    /// The corpus folder, as given to `bellwether fuzz --corpus`
    #[arg(value_name = "DIR")]
    corpus: PathBuf,
    /// The folder to write into: the fuzzer's `corpus_dir`, `corpusDir` or `corpusDirectory`. Each of several projects has its own, below it
    #[arg(value_name = "OUT")]
    out: PathBuf,
    #[command(flatten)]
    subject: Subject,
}

#[derive(Debug, Clone, Copy, ValueEnum)]
enum Format {
    /// Foundry's invariant and fuzz tests
    Forge,
    /// Echidna
    Echidna,
    /// Medusa
    Medusa,
}

/// Runs the command.
pub(super) fn run(Arguments { format, corpus, out, subject }: &Arguments) -> Result<()> {
    if !corpus.is_dir() {
        bail!("{}: no such folder; give one that `bellwether fuzz --corpus` wrote", corpus.display());
    }
    let format = match format {
        Format::Forge => formats::Format::Forge,
        Format::Echidna => formats::Format::Echidna,
        Format::Medusa => formats::Format::Medusa,
    };
    let projects = subject.harnesses()?;
    let alone = projects.len() == 1;
    let mut read = 0;
    for (project, harnesses) in &projects {
        let store = open_store(&project.kept_in(corpus), &project.name)?;
        // With several projects, each gets a subfolder.
        let out = if alone { out.clone() } else { out.join(&project.folder) };
        for harness in harnesses {
            let exported = || export(format, harness, &store, &out);
            read += left_out::on_panic(Activity::Replaying, &harness.compiled().name, exported).unwrap_or(Ok(0))?;
        }
    }
    if read == 0 {
        bail!(
            "{}: holds no sequence for a contract of this project; check the folder, PATH and --contract",
            corpus.display()
        );
    }
    Ok(())
}

/// Exports a contract's corpus entries and counterexamples. Returns the number of sequences read.
fn export(format: formats::Format, harness: &Harness, store: &CorpusStore, out: &Path) -> Result<usize> {
    let kept = store.load(&harness.key(), &harness.calls);
    let shown = kept.findings.into_iter().filter_map(|finding| finding.sequence);
    let sequences: Vec<Sequence> = kept.sequences.into_iter().chain(shown).collect();
    let mut refused: BTreeMap<Inexpressible, u64> = BTreeMap::new();
    let mut written = 0;
    // Other fuzzers could not resolve a reference.
    let (with_secrets, others): (Vec<_>, Vec<_>) =
        sequences.iter().partition(|sequence| secrets::is_sealed(&sequence.to_json(&harness.calls)));
    for sequence in others {
        match write(format, harness, sequence) {
            Ok(Expressed { files, text }) => {
                written += 1;
                files.iter().try_for_each(|file| put(&out.join(file), &text))?;
            }
            Err(why) => *refused.entry(why).or_default() += 1,
        }
    }
    let name = harness.key().name;
    if written > 0 {
        output::line(&format!("{}: {} for {name}", out.display(), counted(written, "sequence")));
    }
    if !with_secrets.is_empty() {
        let count = counted(with_secrets.len() as u64, "sequence");
        output::note(&format!("note: {name}: {count} left out: a call has a secret from the environment"));
    }
    for (why, count) in refused {
        output::note(&format!("note: {name}: {} left out: {why}", counted(count, "sequence")));
    }
    Ok(sequences.len())
}

/// Writes a file, creating its parent folders.
fn put(file: &Path, text: &str) -> Result<()> {
    let folder = file.parent().unwrap_or(file);
    std::fs::create_dir_all(folder).with_context(|| format!("{}: cannot be written", file.display()))?;
    Ok(writes::write_output(file, text)?)
}
