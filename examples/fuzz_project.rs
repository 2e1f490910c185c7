//! Compiles a project, fuzzes it and prints the findings: `cargo run --example fuzz_project -- fixtures/vault`.

use bellwether::{
    compile::{Compiler, Severity, default_cache},
    finding::Finding,
    fuzz::{Campaign, Event, Options},
    project::Project,
};
use std::{
    error::Error,
    io::Write,
    path::Path,
    sync::{Arc, mpsc},
};

fn main() -> Result<(), Box<dyn Error>> {
    let root = std::env::args_os().nth(1).ok_or("usage: fuzz_project FOLDER")?;
    for finding in fuzz(Path::new(&root))? {
        writeln!(std::io::stdout(), "{}:{}: {}", finding.file, finding.lines.line, finding.message)?;
    }
    Ok(())
}

fn fuzz(root: &Path) -> Result<Vec<Arc<Finding>>, Box<dyn Error>> {
    let project = Project::load(&root.canonicalize()?)?;
    // A trusted project may name the solc executable to run.
    let trusted = true;
    let build = Arc::new(Compiler::new(&default_cache(), &project.root, trusted).build(&project));
    if let Some(error) = build.diagnostics.iter().find(|diagnostic| diagnostic.severity == Severity::Error) {
        return Err(error.message.clone().into());
    }

    let options = Options { workers: 1, seed: 1, executions: Some(50_000), until_quiet: true, ..Options::default() };
    let (sender, events) = mpsc::channel();
    let campaign = Campaign::start(options, Arc::new(move |event| drop(sender.send(event))))?;
    // After an edit, call `rebase` again with the new build and the next generation number.
    campaign.rebase(&build, &project.config, 1);
    while !matches!(events.recv()?, Event::Quiet { .. }) {}
    let findings = campaign.findings();
    campaign.stop();
    Ok(findings)
}

#[test]
fn reports_the_bug_in_the_vault() {
    let findings = fuzz(Path::new("fixtures/vault")).unwrap();
    assert!(findings.iter().any(|finding| finding.contract == "Vault" && finding.violation.oracle == "assertion"));
}
