//! Reads the times of a run from the lines of `--progress plain`. They come once a second, which limits the precision.

use std::time::Duration;

/// One line such as `fuzzing 2 contracts · 3 s · 1,200 transactions (400/s) · compiling A.t.sol`.
struct Tick {
    at: Duration,
    /// The time since fuzzing began, rounded down.
    elapsed: Duration,
    transactions: u64,
    is_compiling: bool,
}

impl Tick {
    fn parse(at: Duration, line: &str) -> Option<Self> {
        let fields = Vec::from_iter(line.strip_prefix("fuzzing ")?.split(" · "));
        let count = fields.iter().find_map(|field| field.split_once(" transaction"))?.0;
        let is_compiling = fields.iter().any(|field| field.starts_with("compiling "));
        let elapsed = Duration::from_secs(fields.iter().find_map(|field| field.strip_suffix(" s")?.parse().ok())?);
        Some(Self { at, elapsed, transactions: count.replace(',', "").parse().ok()?, is_compiling })
    }
}

/// Times since the start of the process.
pub(crate) struct Timeline {
    pub(crate) first_transaction: Option<Duration>,
    /// When the first complete build arrived, which starts the budget. If it came between two lines, the earlier one counts.
    pub(crate) built: Option<Duration>,
    /// The longest time without a change of the transaction count, from the first transaction or the complete build to the end of
    /// the budget.
    pub(crate) stall: Option<Duration>,
}

impl Timeline {
    pub(crate) fn of(lines: &[(Duration, String)], budget: Duration, end: Duration) -> Self {
        let ticks = Vec::from_iter(lines.iter().filter_map(|(at, line)| Tick::parse(*at, line)));
        let built = ticks.iter().position(|tick| !tick.is_compiling).map(|index| match index {
            0 => ticks[0].at.saturating_sub(ticks[0].elapsed),
            _ => ticks[index - 1].at,
        });
        let end = built.map_or(end, |built| end.min(built + budget));
        let mut changes = Vec::from_iter(ticks.iter().skip_while(|tick| tick.transactions == 0));
        changes.dedup_by_key(|tick| tick.transactions);
        let mut times = Vec::from_iter(changes.iter().map(|tick| tick.at.min(end)).chain([end]));
        if let Some(built) = built.filter(|built| *built < times[0]) {
            times.insert(0, built);
        }
        let stall = times.windows(2).map(|pair| pair[1] - pair[0]).max();
        Self { first_transaction: changes.first().map(|tick| tick.at), built, stall }
    }
}

/// Whether the line only says how far the run is.
pub(crate) fn is_progress(line: &str) -> bool {
    ["fuzzing ", "compiling ", "fetching "].iter().any(|start| line.starts_with(start))
}
