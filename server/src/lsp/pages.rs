//! The oracle documentation that diagnostic codes link to. It is embedded in the executable, so it matches its version
//! and works offline, and is written to the user's cache folder on first use.

use bellwether_source::compile::default_cache;
use std::{
    io,
    path::{Path, PathBuf},
    sync::OnceLock,
};
use tower_lsp_server::ls_types::Uri;

/// The oracle pages and the pages that they link to, by path relative to `docs`.
const PAGES: &[(&str, &str)] = &[
    ("annotations.md", include_str!("../../../docs/annotations.md")),
    ("experiments.md", include_str!("../../../docs/experiments.md")),
    ("funds.md", include_str!("../../../docs/funds.md")),
    ("guide/record.md", include_str!("../../../docs/guide/record.md")),
    ("guide/upgrades.md", include_str!("../../../docs/guide/upgrades.md")),
    ("levels.md", include_str!("../../../docs/levels.md")),
    ("names.md", include_str!("../../../docs/names.md")),
    ("properties.md", include_str!("../../../docs/properties.md")),
    ("search.md", include_str!("../../../docs/search.md")),
    ("settings.md", include_str!("../../../docs/settings.md")),
    ("worlds.md", include_str!("../../../docs/worlds.md")),
    ("oracles/README.md", include_str!("../../../docs/oracles/README.md")),
    ("oracles/access-control.md", include_str!("../../../docs/oracles/access-control.md")),
    ("oracles/annotation.md", include_str!("../../../docs/oracles/annotation.md")),
    ("oracles/arbitrary-jump.md", include_str!("../../../docs/oracles/arbitrary-jump.md")),
    ("oracles/arbitrary-write.md", include_str!("../../../docs/oracles/arbitrary-write.md")),
    ("oracles/assertion.md", include_str!("../../../docs/oracles/assertion.md")),
    ("oracles/block-number.md", include_str!("../../../docs/oracles/block-number.md")),
    ("oracles/blocked-exit.md", include_str!("../../../docs/oracles/blocked-exit.md")),
    ("oracles/checked-arithmetic.md", include_str!("../../../docs/oracles/checked-arithmetic.md")),
    ("oracles/compiler-check.md", include_str!("../../../docs/oracles/compiler-check.md")),
    ("oracles/delegatecall.md", include_str!("../../../docs/oracles/delegatecall.md")),
    ("oracles/ether-theft.md", include_str!("../../../docs/oracles/ether-theft.md")),
    ("oracles/exception-disorder.md", include_str!("../../../docs/oracles/exception-disorder.md")),
    ("oracles/frozen-ether.md", include_str!("../../../docs/oracles/frozen-ether.md")),
    ("oracles/layout-change.md", include_str!("../../../docs/oracles/layout-change.md")),
    ("oracles/layout-collision.md", include_str!("../../../docs/oracles/layout-collision.md")),
    ("oracles/overflow.md", include_str!("../../../docs/oracles/overflow.md")),
    ("oracles/profit.md", include_str!("../../../docs/oracles/profit.md")),
    ("oracles/property.md", include_str!("../../../docs/oracles/property.md")),
    ("oracles/proxy-state.md", include_str!("../../../docs/oracles/proxy-state.md")),
    ("oracles/reentrancy.md", include_str!("../../../docs/oracles/reentrancy.md")),
    ("oracles/requirement.md", include_str!("../../../docs/oracles/requirement.md")),
    ("oracles/self-destruct.md", include_str!("../../../docs/oracles/self-destruct.md")),
    ("oracles/signature-replay.md", include_str!("../../../docs/oracles/signature-replay.md")),
    ("oracles/slot-collision.md", include_str!("../../../docs/oracles/slot-collision.md")),
    ("oracles/timestamp.md", include_str!("../../../docs/oracles/timestamp.md")),
    ("oracles/token-standard.md", include_str!("../../../docs/oracles/token-standard.md")),
    ("oracles/unchecked-call.md", include_str!("../../../docs/oracles/unchecked-call.md")),
    ("oracles/uninitialized-storage.md", include_str!("../../../docs/oracles/uninitialized-storage.md")),
];

/// The URI of an oracle's page; `None` if the oracle is unknown or the cache folder is not writable.
pub(crate) fn of_oracle(oracle: &str) -> Option<Uri> {
    static FOLDER: OnceLock<Option<PathBuf>> = OnceLock::new();
    let page = format!("oracles/{oracle}.md");
    if !PAGES.iter().any(|(path, _)| *path == page) {
        return None;
    }
    let folder = FOLDER.get_or_init(|| {
        let folder = default_cache().join("docs");
        write(&folder).ok().map(|()| folder)
    });
    Uri::from_file_path(folder.as_ref()?.join(page))
}

/// Writes the missing and outdated pages, each atomically.
fn write(folder: &Path) -> io::Result<()> {
    for (path, text) in PAGES {
        let path = folder.join(path);
        if std::fs::read(&path).is_ok_and(|there| there == text.as_bytes()) {
            continue;
        }
        bellwether_source::writes::write_cache(&path, text)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_oracle::oracle;

    #[test]
    fn each_oracle_has_a_page_whose_links_resolve() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path()).unwrap();
        for oracle in oracle::all() {
            let page = format!("oracles/{}.md", oracle.meta().id);
            assert!(folder.path().join(&page).is_file(), "{page}");
        }
        for (path, text) in PAGES.iter().filter(|(path, _)| path.starts_with("oracles/")) {
            let links = text.match_indices("](").map(|(at, _)| text[at + 2..].split_once(')').unwrap().0);
            for link in links {
                let file = link.split('#').next().unwrap();
                let target = folder.path().join(path).parent().unwrap().join(file);
                assert!(file.is_empty() || link.contains("://") || target.exists(), "{path}: {link}");
            }
        }
    }

    #[test]
    fn pages_of_another_version_are_replaced() {
        let folder = tempfile::tempdir().unwrap();
        write(folder.path()).unwrap();
        let page = folder.path().join("oracles/overflow.md");
        let text = std::fs::read(&page).unwrap();
        std::fs::write(&page, "of yesterday").unwrap();
        write(folder.path()).unwrap();
        assert_eq!(std::fs::read(&page).unwrap(), text);
    }
}
