//! `compile` turns a [`Project`] into a [`Build`]: it finds a compiler for each file, compiles what changed since the last
//! build, and reads the output. It does not look into bytecode (that is `code`).

mod annotated;
mod annotations;
mod artifacts;
mod assemble;
mod batch;
mod build;
mod build_facts;
mod build_inputs;
mod cache;
mod cache_files;
mod cache_merge;
mod closures;
mod code_generation;
mod compilation;
mod compiled;
mod compiler;
mod contract_id;
mod deep_json;
mod derived;
mod evict;
mod fallback;
mod fetch;
mod file;
mod gas_reads;
mod graph;
mod hardhat_cache;
mod header;
mod imports;
mod incremental;
mod inlining;
mod interface;
mod known_files;
mod left_out;
mod link;
mod linked;
mod mentions;
mod message;
mod metadata;
mod names;
mod native;
mod needed;
mod on_demand;
mod optional;
mod output_store;
mod pragma;
mod process;
mod production;
mod progress;
mod published;
mod read_annotations;
mod releases;
mod search_path;
mod semantics;
mod shifted_maps;
mod side_by_side;
mod solc;
mod solc_input;
mod source_map;
mod standard_json;
mod stub;
mod test_heirs;
mod toolchain;
mod unescape;
mod usage;
mod versions;
mod wrapped_files;
mod wrappers;

pub use crate::spec::{
    AnnotationFix, NameKind, annotation_completions, annotation_mistakes, annotation_snippets, annotation_word,
    wrong_word,
};
pub use annotations::{Annotations, Compiled as CompiledAnnotation};
pub use artifacts::has_rewritten_tests;
pub use bellwether_syntax::{
    AddressFlow, Comments, ContractDeclaration, ContractKind, Decider, Decision, Declarations, FileSemantics, Holder,
    IntegerType, LineIndex, MemberWrite, Node, NodeKind, Operation, OperationKind, Parameters, Placements,
    PointerPlacement, RawAccess, SlotCall, SlotConstant, SlotExpression, SlotMention, SlotOperator, SlotParameter,
    SlotValue, Span, StructDeclaration, StructUse, Uses, VariableDeclaration, WrittenHash, is_gap, used_as,
    value_bytes,
};
pub use bellwether_syntax::{Indirect, TRANSFERRED_TOKEN, used_indirectly};
pub use build::SetupFact;
pub use build::{
    Build, Bytecode, Contract, ContractId, Diagnostic, Jump, LeftOut, Link, Severity, Source, SourceElement, SourceId,
    SourceMap, SourceRange,
};
pub use build_inputs::BuildInputs;
pub use cache::{cache_folder, default_cache, folder_of_spelling, hash, project_folder, tagged};
pub use cache_files::sweep;
pub use compiler::Compiler;
pub use evict::{StoredFile, folders, surplus};
pub use fallback::SlowCompiler;
pub use incremental::{CompilerEvent, IncrementalCompiler};
pub use incremental::{Unsaved, is_complete};
pub use mentions::{Callers, Mentions};
pub use needed::{NeededCompiler, WantedCompiler};
pub use progress::{CompileStage, Listener};
pub use search_path::{command, programs_in};
pub use semantics::{Access, ContractView, DeclaredContract, Reference, Semantics};
pub use solc::{Files, NO_ANSWER, SolcError, Timeouts};
pub use solc_input::{SolcInput, solc_inputs};
pub use standard_json::read_source_map;
pub use stub::Stub;
pub use toolchain::{NoCompiler, Toolchain, has_compiler_failed};
pub use wrappers::wrapped_file;

use crate::project::{Project, SolcChoice, release_of};
use cache::PACKAGES;
use compilation::{PendingFile, units};
use graph::Graph;
use std::path::Path;

/// The compilers that the project's files need, and where they are installed. Nothing is run, downloaded or compiled.
pub fn needed_compilers(project: &Project, trusted: bool, cache: &Path) -> Vec<NeededCompiler> {
    let graph = Graph::read(project, trusted);
    let own = graph.files.iter().filter(|(_, file)| !file.foreign).map(|(name, _)| name.as_str());
    let wanted = |unit: PendingFile| {
        let wanted = match (&project.compiler.solc, unit.candidates.front()) {
            (Some(SolcChoice::Path(path)), _) => WantedCompiler::Executable(path.clone()),
            (Some(SolcChoice::Version(version)), _) if !version.pre.is_empty() => {
                WantedCompiler::Release(version.clone())
            }
            (_, Some(version)) => WantedCompiler::Release(release_of(version)),
            (choice, None) => {
                let asked = unit.requirements.iter().map(ToString::to_string);
                let set = match choice {
                    Some(SolcChoice::Version(version)) => Some(format!("`solc` {version}")),
                    Some(SolcChoice::Requirement(requirement)) => Some(format!("`solc` {requirement}")),
                    Some(SolcChoice::Path(_)) | None => None,
                };
                WantedCompiler::Impossible(asked.chain(set).collect::<Vec<_>>().join(" and "))
            }
        };
        (wanted, graph.closures.name(unit.id).to_owned())
    };
    let packages = cache.join(PACKAGES);
    let units = units(project, &graph, own.collect(), &|| published::stored(&packages));
    needed::gather(units.into_iter().map(wanted), &packages)
}
