//! The nearest of some known names to one that is not known, for "did you mean" in warnings. It corrects nothing by itself.

/// The known name that differs from `name` least, if it is near enough to have been meant: at most a third of its letters
/// (and at least two) changed, added, removed or swapped with a neighbour. Case does not count.
pub(super) fn nearest<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let letters: String = name.to_lowercase().chars().take(64).collect();
    known
        .into_iter()
        .map(|candidate| (strsim::osa_distance(&letters, &candidate.to_lowercase()), candidate))
        .filter(|(distance, candidate)| *distance <= (candidate.len() / 3).max(2).min(candidate.len() - 1))
        .min()
        .map(|(_, candidate)| candidate)
}

/// `; did you mean …?`, or nothing: the end of a warning.
pub(crate) fn suggestion<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    nearest(name, known).map(|meant| format!("; did you mean `{meant}`?")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn slips_are_understood() {
        let known = ["workers", "memory", "run", "budget.seconds", "pauseOnBattery"];
        for (typed, meant) in [
            ("worker", Some("workers")),
            ("wrokers", Some("workers")),
            ("memroy", Some("memory")),
            ("pauseonbatery", Some("pauseOnBattery")),
            ("budget.second", Some("budget.seconds")),
            ("runs", Some("run")),
            ("threads", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed, known), meant, "{typed}");
        }
    }
}
