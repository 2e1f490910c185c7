//! An [`OwnProxy`] is the `ERC1967Proxy` of the project's dependencies. A test deploys that, as the project would, in place of a proxy
//! of ours.

use bellwether_source::project::{Project, read_text};
use bellwether_syntax::tokens::pragmas;
use foundry_compilers::resolver::parse::SolData;
use semver::Version;
use std::path::PathBuf;

pub(super) const NAME: &str = "ERC1967Proxy";
/// The file in OpenZeppelin's contracts, from the folders that remappings usually name.
const FILES: [&str; 3] = [
    "proxy/ERC1967/ERC1967Proxy.sol",
    "contracts/proxy/ERC1967/ERC1967Proxy.sol",
    "@openzeppelin/contracts/proxy/ERC1967/ERC1967Proxy.sol",
];

#[derive(Clone)]
pub(super) struct OwnProxy {
    pub(super) path: PathBuf,
    /// Whether its constructor reverts without a call of an initializer.
    pub(super) needs_initializer: bool,
}

impl OwnProxy {
    /// `None` if the project has none that this compiler accepts.
    pub(super) fn of(project: &Project, solc: &Version) -> Option<Self> {
        let remapped = project.remappings.iter().filter(|remapping| remapping.context.is_none());
        let folders =
            remapped.map(|remapping| project.root.join(&remapping.path)).chain(project.libraries.iter().cloned());
        let accepts = |pragma: &&str| SolData::parse_version_req(pragma).is_ok_and(|it| it.matches(solc));
        folders.flat_map(|folder| FILES.map(|file| folder.join(file))).find_map(|path| {
            let text = read_text(&path).ok().filter(|text| pragmas(text).iter().all(accepts))?;
            Some(Self { path, needs_initializer: text.contains("ERC1967ProxyUninitialized") })
        })
    }
}
