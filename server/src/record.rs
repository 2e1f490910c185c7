//! `bellwether record`: runs a command with a hook in its Node.js processes, and stores the transactions that it sends
//! to local chains. An unsuccessful run is stored beside the last good recording, never over it.

mod label;
mod preload;
mod process;

use self::{label::Label, process::CommandEnd};
use crate::{
    baseline::{first_error, without_via_ir},
    output,
};
use anyhow::{Context, Result, anyhow, bail, ensure};
use bellwether_recorder::{Capture, verify};
use bellwether_source::{
    compile::{Compiler, cache_folder},
    project::Project,
    writes::{self, FileChange},
};
use bellwether_world::recording::{FOLDER, Recording};
use std::{ffi::OsString, fs, path::Path, process::ExitCode, sync::Arc, time::Duration};

/// The arguments of `bellwether record`.
#[derive(Debug, clap::Args)]
#[command(
    after_help = "Exit code: 0 if the command succeeded, 1 if it failed or was stopped, 2 if nothing was recorded."
)]
pub(crate) struct Arguments {
    /// The name of the file in bellwether-recordings/ [default: derived from the command]
    #[arg(long, value_parser = label::parse_name)]
    name: Option<String>,
    /// Stop the command after this long
    #[arg(long, value_name = "SECONDS", default_value_t = 1800, value_parser = clap::value_parser!(u64).range(1..))]
    timeout: u64,
    /// For the language server: stop when standard input ends, and print the command's errors to standard output
    #[arg(long, hide = true)]
    supervised: bool,
    /// The project's tests or deployment, such as `npx hardhat test`
    #[arg(required = true, trailing_var_arg = true)]
    command: Vec<OsString>,
}

/// Runs the subcommand.
pub(crate) fn run(arguments: &Arguments) -> Result<ExitCode> {
    let project = Project::load(&Project::find_root(&std::env::current_dir()?, None))?;
    let folder = project.root.join(FOLDER);
    let is_usable = folder.symlink_metadata().map_or(true, |it| it.is_dir());
    ensure!(is_usable, "{} is a file or a link; replace it with a folder", folder.display());
    let Label { command, name } = Label::of(&arguments.command);
    let name = arguments.name.as_ref().unwrap_or(&name);

    let logs = tempfile::tempdir().context("cannot create a temporary folder")?;
    let timeout = Duration::from_secs(arguments.timeout);
    let ending = process::run(&arguments.command, logs.path(), timeout, arguments.supervised)?;
    let mut capture = Capture::read(logs.path(), &project).context("cannot read the recorded transactions")?;
    let recording = &mut capture.recording;
    (recording.command, recording.complete) = (command, ending == CommandEnd::Succeeded);
    recording.left_out.extend(ending.omission());
    recording.left_out.iter().for_each(|sentence| output::note(&format!("warning: {sentence}")));
    if recording.segments.is_empty() {
        bail!(
            "nothing was recorded, and earlier recordings are kept. The command must send transactions to a local \
             chain through Hardhat, and pass NODE_OPTIONS on to Node.js"
        );
    }
    if recording.contracts.values().all(|code| code.bytecode.is_some()) {
        output::note(&format!(
            "warning: no deployment matches a Hardhat artifact of the contracts in {}. Record in the project's folder.",
            project.root.display()
        ));
    }
    if ending == CommandEnd::Succeeded {
        verify_on_current_code(recording, &project);
    }
    // The command has had the variables, and a recording is committed.
    project.record_keys();
    store(&capture, &folder, name, ending)?;
    Ok(if ending == CommandEnd::Succeeded { ExitCode::SUCCESS } else { ExitCode::FAILURE })
}

/// The project's compiler is trusted, as its command has just run.
fn verify_on_current_code(recording: &mut Recording, project: &Project) {
    let build = Arc::new(Compiler::new(&cache_folder(project), &project.root, true).build(&without_via_ir(project)));
    match verify(recording, &build) {
        Some(0) => {}
        Some(steps) => output::note(&format!(
            "warning: {} in a replay, and so cannot show a later mistake.",
            if steps == 1 { "1 step ends differently".to_owned() } else { format!("{steps} steps end differently") }
        )),
        None => output::note(&format!(
            "warning: the recording was not replayed ({}), so a call that flips later is only a warning.",
            first_error(project, &build)
        )),
    }
}

fn store(capture: &Capture, folder: &Path, name: &str, ending: CommandEnd) -> Result<()> {
    let new = &capture.recording;
    let [good, partial] = ["json", "partial.json"].map(|extension| format!("{name}.{extension}"));
    let file = if new.complete { &good } else { &partial };
    let steps = |recording: &Recording| recording.segments.iter().map(|segment| segment.steps.len()).sum::<usize>();
    let was_stopped = matches!(ending, CommandEnd::TimedOut(_) | CommandEnd::Interrupted);
    output::note(&match Recording::read(&folder.join(file)) {
        Ok(old) if capture.repeats(&old) => format!("{FOLDER}/{file} is up to date."),
        Ok(old) if was_stopped && steps(&old) > steps(new) => format!("Kept {FOLDER}/{file}, which has more steps."),
        _ => {
            let path = folder.join(file);
            let before = writes::read(&path).map_err(|why| anyhow!("{} {why}; delete it", path.display()))?;
            writes::save(&[FileChange { path, before, after: new.to_text() }])?;
            format!("Recorded {FOLDER}/{file} (steps: {}, contracts: {}).", steps(new), new.contracts.len())
        }
    });
    if new.complete && folder.join(&partial).exists() {
        fs::remove_file(folder.join(&partial)).with_context(|| format!("{FOLDER}/{partial} cannot be deleted"))?;
    } else if !new.complete && folder.join(&good).exists() {
        output::note(&format!("Kept the last good recording, {FOLDER}/{good}."));
    }
    Ok(())
}
