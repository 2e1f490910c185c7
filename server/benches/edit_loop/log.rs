//! Reads the [`Times`] of builds and the [`Timeline`] of a save from the server's log.

use std::time::Duration;

/// Durations, in the order of the log.
#[derive(Default)]
pub(crate) struct Times {
    /// Each run of solc.
    pub(crate) solc: Vec<Duration>,
    /// Each whole build: reading the sources, compiling, and processing solc's output.
    pub(crate) build: Vec<Duration>,
}

impl Times {
    pub(crate) fn of<'a>(lines: impl Iterator<Item = &'a str>) -> Self {
        let mut times = Self::default();
        for line in lines {
            let Some(took) = line.rsplit_once("took=").and_then(|(_, took)| duration(took)) else { continue };
            if line.contains(" solc answered ") {
                times.solc.push(took);
            } else if line.contains(" compiled ") {
                times.build.push(took);
            }
        }
        times
    }
}

/// The fields of a timeline, such as `solc=812ms`.
pub(crate) struct Timeline<'a>(pub(crate) &'a str);

impl<'a> Timeline<'a> {
    /// The first timeline of each save: the one after its build, which may be logged after the next save. It ends at the
    /// first finding, or earlier if the work after the build is done by then.
    pub(crate) fn of_saves(log: &'a str) -> impl Iterator<Item = Option<Self>> {
        log.match_indices(": saved ").map(|(at, _)| {
            let after_build = log[at..].split_once(": compiled project")?.1;
            after_build.split_once("timeline until=")?.1.lines().next().map(Self)
        })
    }

    pub(crate) fn time(&self, name: &str) -> Duration {
        self.0.split(' ').find_map(|field| duration(field.strip_prefix(name)?.strip_prefix('=')?)).unwrap()
    }
}

/// Parses the `Debug` format of a duration.
fn duration(text: &str) -> Option<Duration> {
    let text = text.trim();
    let unit = text.find(|character: char| character.is_alphabetic() || character == 'µ')?;
    let number: f64 = text[..unit].parse().ok()?;
    let seconds = match &text[unit..] {
        "s" => number,
        "ms" => number / 1e3,
        "µs" => number / 1e6,
        "ns" => number / 1e9,
        _ => return None,
    };
    Some(Duration::from_secs_f64(seconds))
}
