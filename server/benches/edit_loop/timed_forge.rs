//! [`TimedForge`] times `forge test` with dynamic test linking after an edit of a project that it has built.

use crate::{client::project::copy, copy::ProjectCopy};
use std::{
    fs,
    hash::{BuildHasher, BuildHasherDefault, DefaultHasher},
    path::{Path, PathBuf},
    process::{Command, Stdio},
    time::{Duration, Instant},
};

/// The folder of forge's artifacts and cache, in the project.
const OUTPUT: &str = "forge-output";

pub(crate) struct TimedForge {
    project: ProjectCopy,
    /// The output for the original sources, which is kept between runs.
    built: PathBuf,
}

impl TimedForge {
    /// `None` if the project has no tests for forge.
    pub(crate) fn new(folder: &Path, work: &Path) -> Option<Self> {
        let settings = fs::read_to_string(folder.join("foundry.toml")).ok()?;
        let project = Some(ProjectCopy::new(folder, work.join("forge"))).filter(|it| !it.test_files().is_empty())?;
        let texts = String::from_iter(project.project().files_and_tests().iter().map(|file| project.read(file)));
        let hash = BuildHasherDefault::<DefaultHasher>::new().hash_one((settings, texts));
        let forge = Self { project, built: work.join(format!("forge-{hash:x}")) };
        if !forge.built.is_dir() {
            let output = forge.command().output().unwrap();
            crate::copy::results_in(&output).unwrap_or_else(|output| panic!("forge cannot run the tests: {output}"));
            fs::rename(forge.project.root.join(OUTPUT), &forge.built).unwrap();
        }
        Some(forge)
    }

    /// The time of a run with this text of a file; `None` if it exceeds `limit`.
    pub(crate) fn time(&self, file: &str, text: &str, limit: Duration) -> Option<Duration> {
        let (original, output) = (self.project.read(file), self.project.root.join(OUTPUT));
        copy(&self.built, &output);
        self.project.write(file, text);
        let (mut command, report) = (self.command(), output.join("report.json"));
        command.stdout(fs::File::create(&report).unwrap()).stdin(Stdio::null());
        #[cfg(unix)]
        std::os::unix::process::CommandExt::process_group(&mut command, 0);
        let (started, mut forge) = (Instant::now(), command.spawn().unwrap());
        while forge.try_wait().unwrap().is_none() && started.elapsed() < limit {
            std::thread::sleep(Duration::from_millis(10));
        }
        let took = forge.try_wait().unwrap().map(|_| started.elapsed());
        if took.is_none() {
            Command::new("kill").args(["--", &format!("-{}", forge.id())]).status().unwrap();
        }
        forge.wait().unwrap();
        assert!(took.is_none() || self.project.read(report).contains("test_results"), "forge ran no test");
        self.project.write(file, &original);
        fs::remove_dir_all(output).unwrap();
        took
    }

    fn command(&self) -> Command {
        let mut forge = self.project.forge();
        forge.env("FOUNDRY_DYNAMIC_TEST_LINKING", "true").env("FOUNDRY_INVARIANT_SHRINK_RUN_LIMIT", "0");
        forge.env("FOUNDRY_OUT", format!("{OUTPUT}/out")).env("FOUNDRY_CACHE_PATH", format!("{OUTPUT}/cache"));
        forge
    }
}
