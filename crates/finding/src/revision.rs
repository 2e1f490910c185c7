//! The remedy of a finding that takes the base revision for the deployed one.

use bellwether_oracle::proof::BaseRevision;

const NAME_THE_REVISION: &str = "If that version is not the deployed one, set `upgrade.from` in bellwether.toml to the deployed revision, or to `none`.";
const SAY_NONE: &str = "If nothing is deployed yet, set `upgrade.from = \"none\"` in bellwether.toml.";

/// An explanation, followed by the remedy.
pub fn with_remedy(because: &str, base: BaseRevision) -> String {
    match base {
        BaseRevision::Deployed => format!("{because} {NAME_THE_REVISION}"),
        BaseRevision::Assumed => format!("{because} {SAY_NONE} If another revision is deployed, name it there."),
    }
}
