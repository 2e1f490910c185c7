//! Reads the [`Timeline`] of a save from the server's log.

use std::time::Duration;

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

/// The log from the build of one save to the next save.
pub(crate) struct AfterBuild<'a>(&'a str);

impl<'a> AfterBuild<'a> {
    pub(crate) fn of_saves(log: &'a str) -> impl Iterator<Item = Self> {
        log.split(": saved ").skip(1).map(|save| Self(save.split_once(": compiled project").unwrap_or_default().1))
    }

    /// The CPU time until the log first names an event, such as `first transaction`.
    pub(crate) fn time_until(&self, event: &str) -> Option<Duration> {
        cpu_time(self.0.split_once(event)?.1)?.checked_sub(cpu_time(self.0)?)
    }

    /// The transactions on the edited code until then.
    pub(crate) fn transactions_until(&self, event: &str) -> Option<u64> {
        let fields = self.0.split_once(event)?.1;
        fields.split_once(" transactions=")?.1.split_whitespace().next()?.parse().ok()
    }

    /// Each line that divides the CPU time since the build, with that time.
    pub(crate) fn shares(&self) -> impl DoubleEndedIterator<Item = (Duration, &'a str)> {
        self.0.lines().filter_map(|line| Some((cpu_time(line)?, line.split_once("timeline shares ")?.1)))
    }

    /// The CPU time until a test fails that did not before. If tests were compiled later, it counts from their build.
    pub(crate) fn failing_test(&self) -> Option<Duration> {
        let (before, after) = self.0.split_once("until=failing-test")?;
        let since_first_build = cpu_time(after.split_once("timeline shares")?.1)?;
        let last_build = before.rsplit(": compiled project").next()?;
        Some(since_first_build.saturating_sub(cpu_time(last_build)? - cpu_time(self.0)?))
    }
}

/// The first `cpu` field.
fn cpu_time(log: &str) -> Option<Duration> {
    duration(log.split_once(" cpu=")?.1.split_whitespace().next()?)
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
