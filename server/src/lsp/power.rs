//! [`Power`] detects whether the machine is on battery. It checks on demand and at most once a minute, so it costs
//! nothing once the search has ended.

use std::time::{Duration, Instant};

/// How long the power state is cached. Heuristic.
const ANSWER_LIFETIME: Duration = Duration::from_secs(60);

/// The cached power state.
#[derive(Debug, Default)]
pub(super) struct Power {
    seen: Option<(Instant, bool)>,
}

impl Power {
    /// Whether the machine is on battery. Checks again if the cached state has expired.
    pub(super) fn is_battery(&mut self, now: Instant) -> bool {
        self.ask(now, on_battery)
    }

    fn ask(&mut self, now: Instant, look: impl FnOnce() -> bool) -> bool {
        match self.seen {
            Some((at, battery)) if now < at + ANSWER_LIFETIME => battery,
            _ => self.seen.insert((now, look())).1,
        }
    }

    /// Clears the cached state.
    pub(super) fn forget(&mut self) {
        self.seen = None;
    }

    /// The time at which the cached state expires.
    pub(super) fn due(&self) -> Option<Instant> {
        self.seen.map(|(at, _)| at + ANSWER_LIFETIME)
    }
}

#[cfg(target_os = "linux")]
use linux::on_battery;

#[cfg(target_os = "linux")]
mod linux {
    use std::path::{Path, PathBuf};

    /// Reads the kernel's list of power supplies. As in other tools, `SYSFS_PATH` overrides the sysfs mount point.
    pub(super) fn on_battery() -> bool {
        let sys = std::env::var_os("SYSFS_PATH").map_or_else(|| PathBuf::from("/sys"), PathBuf::from);
        supplied_by_battery(&sys.join("class/power_supply"))
    }

    /// Whether a system battery is discharging and no other supply is online.
    pub(super) fn supplied_by_battery(supplies: &Path) -> bool {
        let supplies: Vec<PathBuf> =
            std::fs::read_dir(supplies).into_iter().flatten().filter_map(|entry| Some(entry.ok()?.path())).collect();
        let has_value = |supply: &Path, what: &str, value: &str| {
            std::fs::read_to_string(supply.join(what)).is_ok_and(|text| text.trim() == value)
        };
        let is_battery = |supply: &Path| has_value(supply, "type", "Battery");
        // Ignore the batteries of peripherals, such as a mouse.
        let empties =
            |supply: &Path| has_value(supply, "status", "Discharging") && !has_value(supply, "scope", "Device");
        supplies.iter().any(|supply| is_battery(supply) && empties(supply))
            && !supplies.iter().any(|supply| !is_battery(supply) && has_value(supply, "online", "1"))
    }
}

#[cfg(windows)]
fn on_battery() -> bool {
    use windows::System::Power::{BatteryStatus, PowerManager};
    PowerManager::BatteryStatus().is_ok_and(|status| status == BatteryStatus::Discharging)
}

/// Asks macOS for its power source. A system without `pmset` is not on battery.
#[cfg(not(any(target_os = "linux", windows)))]
fn on_battery() -> bool {
    let output = std::process::Command::new("/usr/bin/pmset").args(["-g", "ps"]).output();
    output.is_ok_and(|it| String::from_utf8_lossy(&it.stdout).contains("'Battery Power'"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn power_state_is_cached_for_a_minute() {
        let start = Instant::now();
        let mut power = Power::default();
        assert_eq!(power.due(), None, "nobody asked");
        assert!(power.ask(start, || true));
        assert!(power.ask(start + ANSWER_LIFETIME / 2, || unreachable!()));
        assert_eq!(power.due(), Some(start + ANSWER_LIFETIME));
        assert!(!power.ask(start + ANSWER_LIFETIME, || false));
        power.forget();
        assert_eq!(power.due(), None);
        assert!(power.ask(start + ANSWER_LIFETIME, || true));
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn discharging_battery_counts_unless_mains_is_online() {
        let battery = |status| vec![("type", "Battery"), ("status", status)];
        let mains = |online| vec![("type", "Mains"), ("online", online)];
        let mouse = vec![("type", "Battery"), ("status", "Discharging"), ("scope", "Device")];
        for (supplies, expected) in [
            (vec![], false),
            (vec![battery("Discharging")], true),
            (vec![battery("Charging"), mains("1")], false),
            (vec![battery("Discharging"), mains("0")], true),
            (vec![battery("Discharging"), mains("1")], false), // a weak charger
            (vec![battery("Full"), battery("Discharging"), mains("0")], true),
            (vec![battery("Unknown")], false),
            (vec![mouse.clone()], false),
            (vec![mouse, mains("1")], false),
        ] {
            let folder = tempfile::tempdir().unwrap();
            for (number, supply) in supplies.iter().enumerate() {
                let path = folder.path().join(format!("supply{number}"));
                std::fs::create_dir(&path).unwrap();
                supply.iter().for_each(|(what, value)| std::fs::write(path.join(what), format!("{value}\n")).unwrap());
            }
            assert_eq!(linux::supplied_by_battery(folder.path()), expected, "{supplies:?}");
        }
        assert!(!linux::supplied_by_battery(std::path::Path::new("/no/such/folder")));
    }
}
