//! "Did you mean" suggestions for unknown names.

/// The known name with the least edit distance from `name`, ignoring case. The distance may be a third of the known
/// name's length, or two if that is more.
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
pub fn suggestion<'a>(name: &str, known: impl IntoIterator<Item = &'a str>) -> String {
    nearest(name, known).map(|closest| format!("; did you mean `{closest}`?")).unwrap_or_default()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typos_match_the_nearest_name() {
        let known = ["workers", "memory", "run", "budget.seconds", "pauseOnBattery"];
        for (typed, expected) in [
            ("worker", Some("workers")),
            ("wrokers", Some("workers")),
            ("memroy", Some("memory")),
            ("pauseonbatery", Some("pauseOnBattery")),
            ("budget.second", Some("budget.seconds")),
            ("runs", Some("run")),
            ("threads", None),
            ("", None),
        ] {
            assert_eq!(nearest(typed, known), expected, "{typed}");
        }
    }
}
