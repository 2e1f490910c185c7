//! Formats counts and rates, for both reports and progress messages.

pub use bellwether_world::input::print::counted;

/// A number per second: `812/s`, `405,186/s`.
pub fn rate(per_second: u64) -> String {
    format!("{}/s", bellwether_world::input::print::grouped(&per_second.to_string(), ','))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counts_are_grouped_and_pluralized() {
        for (count, text) in [
            (0, "0 transactions"),
            (1, "1 transaction"),
            (999, "999 transactions"),
            (1_000, "1,000 transactions"),
            (12_345_678, "12,345,678 transactions"),
        ] {
            assert_eq!(counted(count, "transaction"), text);
        }
    }

    #[test]
    fn rates_are_written_like_counts() {
        assert_eq!([0, 999, 405_186, 1_234_567].map(rate), ["0/s", "999/s", "405,186/s", "1,234,567/s"]);
    }
}
