//! An [`OwnProxy`] is the proxy of OpenZeppelin's contracts that a project uses. A test deploys that, as the project would, in place of
//! a proxy of ours.

use bellwether_source::project::{Project, openzeppelin::deployment_files, read_text};
use bellwether_syntax::tokens::{find_word, pragmas};
use bellwether_world::{harness::Harness, world::proxied::PROXY_ADMIN};
use foundry_compilers::resolver::parse::SolData;
use semver::Version;
use std::path::{Path, PathBuf};

pub(super) const ERC1967_PROXY: &str = "ERC1967Proxy";
pub(super) const TRANSPARENT_PROXY: &str = "TransparentUpgradeableProxy";
pub(super) const TRANSPARENT_INTERFACE: &str = "ITransparentUpgradeableProxy";
pub(super) const PROXY_ADMIN_CONTRACT: &str = "ProxyAdmin";
pub(super) const BEACON_PROXY: &str = "BeaconProxy";
pub(super) const BEACON: &str = "UpgradeableBeacon";

/// OpenZeppelin's folder of proxies, from the folders that remappings usually name.
const FOLDERS: [&str; 3] = ["proxy", "contracts/proxy", "@openzeppelin/contracts/proxy"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum ProxyKind {
    Erc1967,
    Transparent,
    Beacon,
}

#[derive(Clone)]
pub(super) struct OwnProxy {
    folder: PathBuf,
    pub(super) kind: ProxyKind,
    /// Whether its constructor reverts without a call of an initializer.
    pub(super) needs_initializer: bool,
    /// From version 5 on, a transparent proxy creates its own admin, and a beacon is given its owner.
    pub(super) is_version_5: bool,
    /// Whether a transparent proxy is upgraded through an interface, as from version 4.8.3 on.
    pub(super) has_interface: bool,
}

impl OwnProxy {
    /// `None` if the project has none that this compiler accepts.
    pub(super) fn of(project: &Project, solc: &Version, kind: ProxyKind) -> Option<Self> {
        let remapped = project.remappings.iter().filter(|remapping| remapping.context.is_none());
        let roots =
            remapped.map(|remapping| project.root.join(&remapping.path)).chain(project.libraries.iter().cloned());
        let accepts = |pragma: &&str| SolData::parse_version_req(pragma).is_ok_and(|it| it.matches(solc));
        roots.flat_map(|root| FOLDERS.map(|folder| root.join(folder))).find_map(|folder| {
            let read = |name| read_text(&file_of(&folder, name)).ok();
            let text = read(ERC1967_PROXY).filter(|text| pragmas(text).iter().all(accepts))?;
            let transparent = read(TRANSPARENT_PROXY).unwrap_or_default();
            let is_installed = read(kind.contract()).is_some_and(|text| pragmas(&text).iter().all(accepts));
            Some(Self {
                kind: if is_installed { kind } else { ProxyKind::Erc1967 },
                needs_initializer: text.contains("ERC1967ProxyUninitialized"),
                is_version_5: text.contains("ERC1967Utils"),
                has_interface: transparent.contains(TRANSPARENT_INTERFACE),
                folder,
            })
        })
    }

    /// The file that declares one of the names above.
    pub(super) fn path_of(&self, name: &str) -> PathBuf {
        file_of(&self.folder, name)
    }
}

impl ProxyKind {
    /// The kind that a world's test needs. An implementation that cannot upgrade itself is behind a beacon if the project's files
    /// name it beside one, and otherwise behind a transparent proxy.
    pub(super) fn of(harness: &Harness, project: &Project) -> Self {
        let upgrade = harness.calls.proxy_rules().and_then(|rules| rules.upgrade.as_ref());
        let is_facet =
            harness.setup.as_calls().iter().any(|call| call.sender == PROXY_ADMIN && call.arguments.len() == 2);
        let Some(old) =
            harness.upgraded_from().filter(|_| upgrade.is_some_and(|it| it.call.sender == PROXY_ADMIN) && !is_facet)
        else {
            return Self::Erc1967;
        };
        let names = [&harness.compiled().name, &old.build.contract(old.contract).name];
        let is_beside_beacon = |text: &str| {
            [BEACON, "deployBeacon", "upgradeBeacon"].iter().any(|word| find_word(text, word).is_some())
                && text
                    .split(|it: char| !it.is_alphanumeric() && it != '_')
                    .any(|word| names.iter().any(|name| *name == word))
        };
        let files = deployment_files(&project.root, |name| !name.contains(".bellwether."));
        if files.iter().any(|(_, text)| is_beside_beacon(text)) { Self::Beacon } else { Self::Transparent }
    }

    pub(super) fn contract(self) -> &'static str {
        match self {
            Self::Erc1967 => ERC1967_PROXY,
            Self::Transparent => TRANSPARENT_PROXY,
            Self::Beacon => BEACON_PROXY,
        }
    }
}

fn file_of(folder: &Path, name: &str) -> PathBuf {
    match name {
        TRANSPARENT_PROXY | TRANSPARENT_INTERFACE => folder.join(format!("transparent/{TRANSPARENT_PROXY}.sol")),
        PROXY_ADMIN_CONTRACT => folder.join(format!("transparent/{name}.sol")),
        BEACON_PROXY | BEACON => folder.join(format!("beacon/{name}.sol")),
        _ => folder.join(format!("ERC1967/{name}.sol")),
    }
}
