//! The options of `bellwether fuzz`.

use super::{cost::CostLimit, wanted::Wanted};
use crate::{exchange::Address, fork_arguments::ForkArguments, output, roots::roots};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_fuzzer::{Options, Techniques};
use bellwether_oracle::oracle::OracleMeta;
use bellwether_search::corpus::store::CorpusStore;
use bellwether_source::project::{Config, Level, Project, check_glob};
use clap::{ArgAction, ValueEnum};
use std::{
    io::IsTerminal,
    path::{Path, PathBuf},
    thread::available_parallelism,
    time::Duration,
};

/// How results are written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// Human-readable text
    Text,
    /// One JSON object
    Json,
    /// SARIF 2.1.0, for code hosts and editors
    Sarif,
    /// JUnit's XML, for CI servers
    Junit,
}

/// How progress is shown.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum ProgressStyle {
    /// A line that changes on a terminal, nothing elsewhere
    Auto,
    /// One plain line a second
    Plain,
    /// Nothing
    None,
}

/// When colours are used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum When {
    /// On a terminal
    Auto,
    /// Always
    Always,
    /// Never
    Never,
}

const WHAT: &str = "What to fuzz";
const HOW_LONG: &str = "How long";
const HOW: &str = "How to fuzz";
const COMPILING: &str = "Compiling";
const RESULTS: &str = "Results";
const SHOWN: &str = "What is shown";

const EXAMPLES: &str = "\
Examples:
  bellwether fuzz                                        the project here, for a minute
  bellwether fuzz src/Vault.sol --until-quiet            one file, until nothing new is found
  bellwether fuzz --target changed --seconds 30          what differs from the last commit
  bellwether fuzz --base origin/main                     fail only on what this branch adds
  bellwether fuzz --match-test test_deposit -v           one test, with its trace and console.log
  bellwether fuzz --contract Vault --oracle checked-arithmetic=warning
  bellwether fuzz --executions 100000 --workers 1 --seed 1 --format json --out result.json
  bellwether fuzz --format sarif --out bellwether.sarif --lcov lcov.info --html report.html

Exit code: 0 nothing found at level warning or above, 1 something found, 2 nothing that was asked for could be fuzzed,
130 interrupted. What is ignored, or known by --baseline or --new-since, does not count.";

/// Options of `bellwether fuzz`.
#[derive(Debug, clap::Args)]
#[command(after_help = EXAMPLES)]
pub(crate) struct Arguments {
    /// Folders or .sol files [default: the current folder]. A folder that holds several projects means all of them
    #[arg(value_name = "PATH")]
    paths: Vec<PathBuf>,

    /// Fuzz only these contracts
    #[arg(long, value_name = "NAME|FILE.sol:NAME", help_heading = WHAT)]
    pub(crate) contract: Vec<String>,
    /// Run only the Foundry tests whose signature matches, and fuzz no other contract
    #[arg(long, visible_alias = "mt", value_name = "REGEX", help_heading = WHAT)]
    pub(crate) match_test: Option<String>,
    /// Reach these lines, or `changed`: what differs from git HEAD. Only contracts with code from such a line are fuzzed
    #[arg(long, value_name = "FILE:LINE[-LINE]|changed", help_heading = WHAT)]
    target: Vec<String>,
    /// Treat matching tests, mocks and examples as production contracts
    #[arg(long, value_name = "GLOB", help_heading = WHAT)]
    include: Vec<String>,
    /// Leave out the contracts of matching files and folders
    #[arg(long, value_name = "GLOB", help_heading = WHAT)]
    exclude: Vec<String>,
    /// Run Echidna and Medusa harnesses with this YAML or JSON file [default: the one nearest to each harness]
    #[arg(long, value_name = "FILE", help_heading = WHAT)]
    harness_config: Option<PathBuf>,

    /// Stop after this many seconds of fuzzing, shared by the contracts; 0 is no limit [default: 60, or no limit with
    /// --executions, --until-quiet or --max-cost]
    #[arg(long, value_name = "N", help_heading = HOW_LONG)]
    seconds: Option<u64>,
    /// Stop after this many transactions in all (exact with --workers 1)
    #[arg(long, value_name = "N", help_heading = HOW_LONG)]
    pub(crate) executions: Option<u64>,
    /// Stop at a coverage plateau: when each contract has run this many transactions without new coverage
    /// [default: a million]
    #[arg(long, value_name = "N", num_args = 0..=1, require_equals = true, help_heading = HOW_LONG)]
    until_quiet: Option<Option<u64>>,
    /// Stop when this machine, or the whole fleet with --join, has cost AMOUNT at PRICE per machine hour
    #[arg(long, value_name = "AMOUNT@PRICE", help_heading = HOW_LONG)]
    pub(crate) max_cost: Option<CostLimit>,
    /// Stop at the first finding of level warning or above
    #[arg(long, help_heading = HOW_LONG)]
    pub(crate) fail_fast: bool,

    #[arg(long, value_name = "NAME=LEVEL", help = oracle_help(), help_heading = HOW)]
    oracle: Vec<String>,
    /// Use this many threads [default: all cores]
    #[arg(long, value_name = "N", help_heading = HOW)]
    pub(crate) workers: Option<usize>,
    /// Make all random choices from this seed [default: random, printed]
    #[arg(long, value_name = "N", help_heading = HOW)]
    pub(crate) seed: Option<u64>,
    #[arg(long, value_name = "TECHNIQUE", help = technique_help(), help_heading = HOW)]
    without: Vec<String>,
    /// For benchmarks: steer the search by static analysis (B or D), or do not (A or C) [default: B]
    #[arg(long, value_name = "A|B|C|D", value_parser = ["A", "B", "C", "D"], hide_possible_values = true, help_heading = HOW)]
    lookahead_config: Option<String>,

    /// Compile with this compiler: an executable or a version
    #[arg(long, value_name = "PATH|VERSION", help_heading = COMPILING)]
    pub(crate) solc: Option<String>,
    /// Compile for this EVM version
    #[arg(long, value_name = "NAME", help_heading = COMPILING)]
    evm_version: Option<String>,
    /// Trust the project: allow its own compiler, cache and artifacts, and its tests' forks, files and environment variables
    #[arg(long, help_heading = COMPILING)]
    pub(crate) trust: bool,
    #[command(flatten)]
    pub(crate) fork: ForkArguments,

    /// Write the result in this format
    #[arg(long, value_enum, default_value = "text", help_heading = RESULTS)]
    pub(crate) format: Format,
    /// Write the result to a file
    #[arg(long, value_name = "FILE", help_heading = RESULTS)]
    pub(crate) out: Option<PathBuf>,
    /// Write line, function and branch coverage to an lcov file
    #[arg(long, value_name = "FILE", help_heading = RESULTS)]
    pub(crate) lcov: Option<PathBuf>,
    /// Write an HTML report with findings and source coverage
    #[arg(long, value_name = "FILE", help_heading = RESULTS)]
    pub(crate) html: Option<PathBuf>,
    /// Show the coverage of the fuzzer's own calls apart from that of the project's tests
    #[arg(long, help_heading = RESULTS)]
    pub(crate) split_coverage: bool,
    /// Write each finding to a FINDING.json in a folder, for `bellwether replay` and `bellwether test`
    #[arg(long, value_name = "DIR", help_heading = RESULTS)]
    pub(crate) findings: Option<PathBuf>,
    /// Write a regression test for each new error and warning
    #[arg(long, help_heading = RESULTS)]
    pub(crate) write_tests: bool,
    /// Keep the corpus in a folder, which is read before the run and written during it
    #[arg(long, value_name = "DIR", help_heading = RESULTS)]
    pub(crate) corpus: Option<PathBuf>,
    /// Share corpus and findings with other machines during the run: a folder, s3://BUCKET/PREFIX (gs://, az://), or nats://HOST:PORT/CAMPAIGN
    #[arg(long, value_name = "URL", help_heading = RESULTS)]
    pub(crate) join: Option<Address>,
    /// Do not fail on the findings of an earlier run: a JSON report, or a folder of FINDING.json
    #[arg(long, value_name = "FILE|DIR", help_heading = RESULTS)]
    pub(crate) baseline: Option<PathBuf>,
    /// Do not fail on findings that also fail where the work branched off this git revision
    #[arg(long, visible_alias = "base", value_name = "REV", help_heading = RESULTS)]
    pub(crate) new_since: Option<String>,
    /// Also exit with 1 if something was not checked, such as a test that could not run or an invalid annotation
    #[arg(long, help_heading = RESULTS)]
    pub(crate) strict: bool,

    /// Show information, mocks and the trace of each finding, and with --match-test that of each test
    #[arg(short, long, visible_alias = "trace", action = ArgAction::Count, help_heading = SHOWN)]
    verbose: u8,
    /// Show the result only
    #[arg(long, help_heading = SHOWN)]
    quiet: bool,
    /// Show progress as one line that changes, as plain lines, or not at all
    #[arg(long, value_enum, default_value = "auto", help_heading = SHOWN)]
    progress: ProgressStyle,
    /// Use colours
    #[arg(long, value_enum, value_name = "WHEN", default_value = "auto", action = ArgAction::Set, help_heading = SHOWN)]
    color: When,
}

impl Arguments {
    /// Validates the values that clap does not check: techniques, oracles, levels, EVM versions and target syntax.
    pub(crate) fn check(&self) -> Result<()> {
        self.options(0, None)?;
        self.wanted()?;
        self.evm_version()?;
        self.config()?;
        if self.is_verbose() && self.format != Format::Text {
            bail!("-v needs --format text; `bellwether replay --trace` shows the trace of a saved finding");
        }
        self.check_files()
    }

    /// Checks that the output files are writable, so that a long run does not fail at the end.
    fn check_files(&self) -> Result<()> {
        let files = [("--out", &self.out), ("--lcov", &self.lcov), ("--html", &self.html)];
        let files: Vec<(&str, &PathBuf)> =
            files.into_iter().filter_map(|(option, file)| Some((option, file.as_ref()?))).collect();
        for (index, (option, file)) in files.iter().enumerate() {
            let folder = file.parent().filter(|folder| !folder.as_os_str().is_empty());
            if let Some(folder) = folder.filter(|folder| !folder.is_dir()) {
                bail!("{option} {}: there is no folder {}; make it first", file.display(), folder.display());
            }
            if file.is_dir() {
                bail!("{option} {}: is a folder; give a file", file.display());
            }
            if let Some((other, _)) = files[..index].iter().find(|(_, before)| before == file) {
                bail!("{option} {}: {other} writes to the same file; give another file", file.display());
            }
            output::check_file(option, file)?;
        }
        for (option, folder) in [("--findings", &self.findings), ("--corpus", &self.corpus)] {
            let Some(folder) = folder else { continue };
            CorpusStore::check_folder(folder).with_context(|| {
                format!(
                    "{option} {}: cannot be written; give a folder that can be written or created",
                    folder.display()
                )
            })?;
        }
        Ok(())
    }

    /// Whether traces are shown. Forge's `-vvv` counts as `-v`.
    pub(crate) fn is_verbose(&self) -> bool {
        self.verbose > 0
    }

    /// Whether an output needs per-file coverage.
    pub(crate) fn wants_coverage(&self) -> bool {
        self.lcov.is_some() || self.html.is_some()
    }

    /// The selected contracts of a file, in `--contract` syntax.
    pub(super) fn contracts_in(&self, file: &Path) -> Vec<String> {
        let names = self.contract.iter().map(|it| it.rsplit_once(':').map_or(it.as_str(), |(_, name)| name));
        let names = names.chain(self.contract.is_empty().then_some("*"));
        names.map(|name| format!("{}:{name}", file.display())).collect()
    }

    /// The project roots under the given paths.
    pub(crate) fn roots(&self) -> Result<Vec<PathBuf>> {
        if self.paths.is_empty() { roots(&[PathBuf::from(".")]) } else { roots(&self.paths) }
    }

    /// The targets that were given.
    pub(super) fn wanted(&self) -> Result<Vec<Wanted>> {
        self.target.iter().map(|target| target.parse()).collect()
    }

    /// The total time budget, if any. `gone` is the time since startup, which counts against `--max-cost`.
    pub(crate) fn time(&self, gone: Duration) -> Option<Duration> {
        let unlimited = self.executions.is_some() || self.until_quiet.is_some() || self.max_cost.is_some();
        let seconds = self.seconds.or((!unlimited).then_some(60)).filter(|seconds| *seconds > 0);
        let paid_for = self.max_cost.map(|limit| limit.time.saturating_sub(gone));
        seconds.map(Duration::from_secs).into_iter().chain(paid_for).min()
    }

    /// Whether fuzzing may start before compilation has finished. A run with a transaction limit, target lines or a
    /// fleet needs a single build throughout.
    pub(super) fn starts_early(&self) -> Result<bool> {
        Ok(self.executions.is_none()
            && self.contract.len() <= 1
            && self.match_test.is_none()
            && self.until_quiet.is_none()
            && self.join.is_none()
            && self.max_cost.is_none()
            && self.wanted()?.is_empty())
    }

    /// The number of worker threads.
    pub(crate) fn workers(&self) -> usize {
        self.workers.unwrap_or_else(|| available_parallelism().map_or(1, usize::from)).max(1)
    }

    /// The campaign options for one project.
    pub(crate) fn options(&self, seed: u64, executions: Option<u64>) -> Result<Options> {
        let lookahead = !matches!(self.lookahead_config.as_deref(), Some("A" | "C"));
        let mut techniques = Techniques { lookahead, ..Techniques::default() };
        for name in &self.without {
            if !techniques.switch_off(name) {
                bail!("--without {name}: no such technique; give one of {}", Techniques::NAMES.join(", "));
            }
        }
        let defaults = Options::default();
        Ok(Options {
            techniques,
            workers: self.workers(),
            seed,
            executions,
            until_quiet: self.until_quiet.is_some(),
            quiet_after: self.until_quiet.flatten().unwrap_or(defaults.quiet_after),
            contracts: self.contract.clone(),
            ..defaults
        })
    }

    /// The settings from the command line, which override the project's.
    pub(crate) fn config(&self) -> Result<Config> {
        let mut config =
            Config { seed: self.seed, workers: self.workers, solc: self.solc.clone(), ..Config::default() };
        for (option, globs) in [("--include", &self.include), ("--exclude", &self.exclude)] {
            for glob in globs {
                check_glob(glob).map_err(|reason| anyhow!("{option} {glob}: not a glob pattern: {reason}"))?;
            }
        }
        for setting in &self.oracle {
            let Some((name, level)) = setting.split_once('=') else {
                bail!("--oracle {setting}: write NAME=LEVEL, such as assertion=error");
            };
            if OracleMeta::of(name).is_none() {
                bail!("--oracle {name}: no such oracle; give one of {}", oracle_names());
            }
            let Some(level) = Level::from_name(level) else {
                bail!("--oracle {setting}: no such level; give one of {}", Level::NAMES.join(", "));
            };
            config.oracles.insert(name.to_owned(), level);
        }
        Ok(config)
    }

    /// Applies the command line to a project. Glob lists are extended; other settings are overridden.
    pub(crate) fn configure(&self, project: &mut Project) -> Result<()> {
        let joined = |own: &Option<Vec<String>>, more: &[String]| {
            (!more.is_empty()).then(|| own.iter().flatten().chain(more).cloned().collect())
        };
        let include = joined(&project.config.include, &self.include);
        let exclude = joined(&project.config.exclude, &self.exclude);
        project.configure(Config { include, exclude, ..self.config()? });
        self.fork.configure(project);
        if let Some(regex) = &self.match_test {
            project
                .match_test(regex)
                .map_err(|why| anyhow!("--match-test {regex}: not a regular expression: {why}"))?;
        }
        if let Some(file) = &self.harness_config {
            project.use_harness_config(file).map_err(|error| anyhow!("--harness-config {error}"))?;
        }
        if let Some(version) = self.evm_version()? {
            project.compiler.evm_version = Some(version);
        }
        Ok(())
    }

    /// The EVM version that was given.
    pub(crate) fn evm_version(&self) -> Result<Option<bellwether_source::project::EvmVersion>> {
        self.evm_version
            .as_deref()
            .map(|name| {
                name.parse().map_err(|_| {
                    anyhow!("--evm-version {name}: no such EVM version; give one such as paris, cancun or prague")
                })
            })
            .transpose()
    }

    /// Whether text is coloured.
    pub(crate) fn color(&self) -> bool {
        match self.color {
            When::Always => true,
            When::Never => false,
            When::Auto => output::has_colors() && self.out.is_none(),
        }
    }

    /// The effective progress style.
    pub(crate) fn progress(&self) -> ProgressStyle {
        match self.progress {
            _ if self.quiet => ProgressStyle::None,
            ProgressStyle::Auto if !std::io::stderr().is_terminal() => ProgressStyle::None,
            style => style,
        }
    }
}

fn oracle_names() -> String {
    OracleMeta::ids().collect::<Vec<_>>().join(", ")
}

fn oracle_help() -> String {
    format!("Set the level of an oracle's findings. Names: {}. Levels: {}", oracle_names(), Level::NAMES.join(", "))
}

fn technique_help() -> String {
    format!("Switch a technique off: {}", Techniques::NAMES.join(", "))
}
