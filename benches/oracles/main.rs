//! The oracles' hits, misses and false alarms: `cargo bench --bench oracles`.
//!
//! ```text
//! cargo bench --bench oracles
//! cargo bench --bench oracles -- fixtures --seeds 3
//! cargo bench --bench oracles -- speed [--folder PROJECT] [--executions N] [--only CONTRACT,...]
//! cargo bench --bench oracles -- dataset --folder smartbugs-curated [--executions N] [--only PATH,...]
//! ```
//!
//! - `fixtures` compares the findings in `fixtures/` with the notes in the sources, for several seeds.
//! - `speed` compares the throughput with all oracles and with `assertion` alone.
//!
//! Without an argument these two run. The output is Markdown.

#[allow(dead_code, reason = "shared with the tests")]
#[path = "../../tests/support/cache.rs"]
mod cache;
#[allow(dead_code, reason = "the tests use it too")]
#[path = "../../tests/support/campaign.rs"]
mod campaign;
#[path = "../../tests/support/compilers.rs"]
mod compilers;
mod dataset;
mod fixtures;
#[path = "../../tests/support/search_path.rs"]
mod search_path;
#[allow(dead_code, reason = "shared with the tests")]
#[path = "../../tests/support/shared_solc.rs"]
mod shared_solc;
mod speed;
#[path = "../support/mod.rs"]
mod support;
#[allow(dead_code, reason = "shared with the tests")]
#[path = "../../tests/support/tools.rs"]
mod tools;

use std::{path::PathBuf, process::ExitCode};
use support::report::say;

const PARTS: [&str; 3] = ["dataset", "fixtures", "speed"];

fn main() -> ExitCode {
    let wanted = match Wanted::of(std::env::args().skip(1)) {
        Ok(wanted) => wanted,
        Err(why) => {
            say(&why);
            return ExitCode::FAILURE;
        }
    };
    let executions = wanted.executions.unwrap_or(100_000);
    if let Some(folder) = wanted.folder.as_ref().filter(|_| wanted.has("dataset"))
        && let Err(error) = dataset::measure(folder, executions, |path| wanted.matches(path))
    {
        say(&format!("{}: cannot read vulnerabilities.json and its sources: {error}", folder.display()));
        return ExitCode::FAILURE;
    }
    if wanted.has("fixtures") {
        fixtures::measure(wanted.seeds);
    }
    if wanted.has("speed") {
        speed::measure(wanted.folder.as_deref(), wanted.seeds, executions, |name| wanted.matches(name));
    }
    ExitCode::SUCCESS
}

/// The parsed arguments.
#[derive(Default)]
struct Wanted {
    /// The parts; all, if there are none.
    parts: Vec<String>,
    seeds: u64,
    executions: Option<u64>,
    folder: Option<PathBuf>,
    /// Parts of file or contract names, separated by commas; empty for all.
    only: String,
}

impl Wanted {
    fn of(mut arguments: impl Iterator<Item = String>) -> Result<Self, String> {
        let mut wanted = Self { seeds: 3, ..Self::default() };
        while let Some(word) = arguments.next() {
            let mut number = |option: &str| {
                let number = arguments.next().and_then(|number| number.parse().ok()).filter(|number| *number > 0);
                number.ok_or_else(|| format!("{option} takes a number above 0"))
            };
            match word.as_str() {
                "--bench" => {}
                "--executions" => wanted.executions = Some(number("--executions")?),
                "--folder" => wanted.folder = Some(arguments.next().ok_or("--folder takes a path")?.into()),
                "--only" => wanted.only = arguments.next().ok_or("--only takes parts of names")?,
                "--seeds" => wanted.seeds = number("--seeds")?,
                part if PARTS.contains(&part) => wanted.parts.push(word),
                _ => return Err(format!("{word} is none of {}", PARTS.join(", "))),
            }
        }
        if wanted.folder.is_none() && wanted.parts.iter().any(|part| part == "dataset") {
            return Err("dataset needs --folder".to_owned());
        }
        Ok(wanted)
    }

    fn matches(&self, name: &str) -> bool {
        self.only.split(',').any(|part| name.contains(part))
    }

    fn has(&self, part: &str) -> bool {
        self.parts.is_empty() || self.parts.iter().any(|wanted| wanted == part)
    }
}
