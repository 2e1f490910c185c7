//! An [`OracleMeta`] describes an oracle for the docs, the extension's manifest and the command line.

use bellwether_source::project::Level;

/// The description of an oracle.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct OracleMeta {
    /// The stable id, used in settings, JSON, docs and ignore files.
    pub id: &'static str,
    /// The key of the oracle's level setting: `oracles.` and the id.
    pub setting: &'static str,
    /// A short heading for the bug class.
    pub title: &'static str,
    /// The SWC registry number, without the prefix: `110`.
    pub swc: &'static str,
    /// The default level of the oracle's findings.
    pub level: Level,
    /// One sentence for the settings page, the SWC entry included.
    pub description: &'static str,
    /// The documentation page, in Markdown.
    pub page: &'static str,
}

/// Makes an [`OracleMeta`] from an id and a title, with the oracle's setting and page.
macro_rules! oracle_meta {
    ($id:literal, $title:literal) => {{
        let setting =
            bellwether_source::project::OracleSetting::of($id).expect("add the oracle to project/oracle_settings.rs");
        OracleMeta {
            id: $id,
            setting: setting.key,
            title: $title,
            swc: setting.swc,
            level: setting.level,
            description: setting.description,
            page: include_str!(concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/oracles/", $id, ".md")),
        }
    }};
}
pub(super) use oracle_meta;

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeSet;

    #[test]
    fn default_levels() {
        for (oracle, level) in [
            ("assertion", Some(Level::Error)),
            ("compiler-check", Some(Level::Warning)),
            ("checked-arithmetic", Some(Level::Off)),
            ("arbitrary-write", Some(Level::Error)),
            ("assertions", None),
            ("reentrancy", Some(Level::Warning)),
            ("timestamp", Some(Level::Information)),
        ] {
            assert_eq!(OracleMeta::of(oracle).map(|meta| meta.level), level, "{oracle}");
        }
    }

    #[test]
    fn the_settings_list_the_same_oracles_in_the_same_order() {
        let keys =
            bellwether_source::project::SETTINGS.iter().filter_map(|setting| setting.key.strip_prefix("oracles."));
        assert_eq!(Vec::from_iter(keys), Vec::from_iter(OracleMeta::ids()));
    }

    #[test]
    fn ids_are_unique_and_descriptions_end_with_the_swc_id() {
        let mut ids = BTreeSet::new();
        for meta in OracleMeta::all() {
            assert!(ids.insert(meta.id), "{} twice", meta.id);
            assert_eq!(meta.setting, format!("oracles.{}", meta.id));
            assert!(meta.description.ends_with(&format!(" (SWC-{}).", meta.swc)), "{}", meta.description);
        }
    }
}
