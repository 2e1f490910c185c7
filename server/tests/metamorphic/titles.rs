//! Classifies the titles of code lenses.

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Shown {
    /// `✓`, checks that held, or "no findings".
    Clean,
    Failing,
    /// No verdict on the current code.
    Pending,
    /// More fuzzing may still make it clean.
    Inconclusive,
}

impl Shown {
    pub(crate) fn of(title: &str) -> Self {
        let starts = |words: &[&str]| words.iter().any(|it| title.starts_with(it));
        if starts(&["✓", "no findings"]) || title.split('·').next().is_some_and(|it| it.trim_end().ends_with(" held"))
        {
            Self::Clean
        } else if starts(&["✗", "not reached: every call", "likely cause", "runs in"]) {
            Self::Failing
        } else if title.is_empty() || starts(&["stale", "pending"]) {
            Self::Pending
        } else {
            Self::Inconclusive
        }
    }
}
