//! A [`Level`] is the severity of an oracle's findings. The default levels are in `oracle_settings.rs`.

use super::names::names;

names! {
    /// The severity of a finding, from most to least severe. `Off` disables the oracle.
    pub enum Level {
        /// A check that the author wrote is broken, or storage is corrupted.
        Error = "error",
        /// A replay shows harm. Like `Error`, it makes `bellwether fuzz` exit with 1.
        Warning = "warning",
        /// A pattern without shown harm.
        Information = "information",
        /// Shown discreetly.
        Hint = "hint",
        /// The oracle does not run.
        Off = "off",
    }
}

impl Level {
    /// Whether it is an error or a warning, which fail a run.
    pub fn is_serious(self) -> bool {
        self <= Self::Warning
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn levels_round_trip_through_their_names() {
        for name in Level::NAMES {
            let level = Level::from_name(name).unwrap();
            assert_eq!(level.name(), *name);
            assert_eq!(serde_json::to_value(level).unwrap(), *name);
        }
        assert!(Level::Error < Level::Warning && Level::Hint < Level::Off);
    }
}
