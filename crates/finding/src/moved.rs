//! Finds a contract whose file was renamed or moved.

use bellwether_source::compile::{Build, ContractId, wrapped_file};

/// The contract `name` of `file`. If it has left that file, the one namesake whose path ends most like the old one.
pub(super) fn find_contract(build: &Build, file: &str, name: &str) -> Option<ContractId> {
    build.find_contract(file, name).or_else(|| {
        let likeness = |id: &ContractId| {
            let parts = build.qualified_name(*id).0.rsplit('/').zip(file.rsplit('/'));
            (!build.source(build.contract(*id).source).foreign, parts.take_while(|(one, other)| one == other).count())
        };
        let is_namesake = |id: &ContractId| build.contract(*id).name == name && build.contract(*id).is_deployable();
        let namesakes = Vec::from_iter(build.contract_ids().filter(is_namesake));
        let best = namesakes.iter().map(likeness).max().filter(|_| knows_contracts_of(build, file))?;
        let mut likeliest = namesakes.into_iter().filter(|id| likeness(id) == best);
        likeliest.next().filter(|_| likeliest.next().is_none())
    })
}

/// Whether a file was compiled or is gone. A build may hold only a part of the project.
fn knows_contracts_of(build: &Build, file: &str) -> bool {
    let path = build.root.join(wrapped_file(file));
    // A saved finding is untrusted, and must not name a path outside the project.
    let is_gone = || path.starts_with(&build.root) && !path.exists();
    !build.failed.contains(wrapped_file(file)) && (build.sources.iter().any(|source| source.name == file) || is_gone())
}
