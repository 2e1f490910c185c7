//! A [`Build`] is the result of one compilation of a project: sources with their syntax trees, contracts with their bytecode,
//! and the compiler's diagnostics. Its code never changes.

use super::{annotations::Annotations, code_generation::CodeGeneration, derived::Derived};
pub use super::{
    contract_id::ContractId,
    source_map::{Jump, SourceElement, SourceMap},
};
use crate::project::{PropertyConfigs, TestConfig, ToolSettings, read_bytes};
use alloy_json_abi::JsonAbi;
use alloy_primitives::{Address, Bytes};
use bellwether_syntax::{ContractKind, LineIndex, Span, file_semantics::FileSemantics, tokens::find_word};
pub use bellwether_syntax::{SourceId, SourceRange};
use foundry_compilers::artifacts::{EvmVersion, StorageLayout};
use parking_lot::Mutex;
use semver::Version;
use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    path::{Path, PathBuf},
    sync::{Arc, OnceLock},
};

/// The result of one compilation.
#[derive(Default)]
pub struct Build {
    /// Hash over compiler versions, settings and sources: two builds with one id behave alike.
    pub id: String,
    /// The project's root, absolute.
    pub root: PathBuf,
    /// How forge runs tests.
    pub test_config: TestConfig,
    /// How Echidna and Medusa call contracts with properties.
    pub properties: PropertyConfigs,
    /// All sources, sorted by name.
    pub sources: Vec<Arc<Source>>,
    /// Every contract that has an ABI, sorted by source and name.
    pub contracts: Vec<Arc<Contract>>,
    /// Errors and warnings, including the cached ones of unchanged files.
    pub diagnostics: Vec<Diagnostic>,
    /// The names of the project sources that have no bytecode because they or their imports have errors.
    pub failed: BTreeSet<String>,
    /// The reasons why files are missing from the build, one line each.
    pub left_out: Vec<LeftOut>,
    /// Notes on deviations from the configuration, such as a fallback to another compiler.
    pub notes: Vec<String>,
    /// The files in `failed` that are only waiting for a compiler download, by compiler version.
    pub pending: BTreeMap<Version, BTreeSet<String>>,
    /// The names of the tests that have no bytecode yet and are deferred to the next build: see
    /// [`Compiler::build_before_tests`](super::Compiler::build_before_tests).
    pub later: BTreeSet<String>,
    pub(super) tools: Arc<ToolSettings>,
    pub(super) annotations: Arc<Annotations>,

    pub(super) on_demand: Option<Box<dyn MoreContracts>>,
    pub(super) slow_compilers: Vec<String>,
    /// The last mode that any file needed after "stack too deep"; `Configured` if none did.
    pub(super) fallback: CodeGeneration,
    /// The artifacts that cheatcodes asked for, by the contract that was being run.
    pub(super) used_artifacts: Mutex<BTreeMap<ContractId, BTreeSet<String>>>,
    pub(super) setup_facts: Mutex<BTreeSet<(ContractId, SetupFact)>>,
    pub(super) provisional: OnceLock<BTreeSet<SourceId>>,
    pub(super) derived: Derived,
}

/// Compiles the contracts that a build has no code for.
pub(super) trait MoreContracts: Send + Sync {
    /// See [`Build::compile_on_demand`].
    fn contracts(
        &self,
        build: &Build,
        is_wanted: &dyn Fn(&str, &str) -> bool,
    ) -> Result<Vec<(&str, &Arc<Contract>)>, String>;
}

/// Something that is known about the setup of a test contract.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum SetupFact {
    /// It fails in a cheatcode, as for a missing endpoint. That does not depend on the build.
    CheatcodeError,
    /// It may work under forge, but needs a cheatcode or the state of a fork that is not available here.
    Unsupported,
    /// It has worked before, so that a revert in it is a fault of the code. Record this before the world is planned.
    HasWorked,
}

/// Leaves out the settings, which hold the environment.
impl fmt::Debug for Build {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Build").field("id", &self.id).field("root", &self.root).finish_non_exhaustive()
    }
}

impl Build {
    /// A build of code that no compiler has made.
    pub fn of(sources: Vec<Arc<Source>>, contracts: Vec<Arc<Contract>>) -> Self {
        Self { sources, contracts, ..Self::default() }
    }

    /// The source with this id.
    #[inline]
    pub fn source(&self, id: SourceId) -> &Arc<Source> {
        &self.sources[id.0 as usize]
    }

    /// The contract with this id.
    #[inline]
    pub fn contract(&self, id: ContractId) -> &Arc<Contract> {
        &self.contracts[id.0 as usize]
    }

    /// The range of the name in the definition of a contract. If the compiler gave no syntax tree, it is the first occurrence of
    /// the name in the file.
    pub fn name_span(&self, contract: ContractId) -> Span {
        let contract = self.contract(contract);
        let source = self.source(contract.source);
        source.name_in(Span::new(contract.span.start, source.text.len() as u32), &contract.name)
    }

    /// The name of the custom error with this selector, of any contract.
    pub fn error_name(&self, selector: [u8; 4]) -> Option<&str> {
        self.error(selector).map(|error| error.name.as_str())
    }

    /// The custom error with this selector, of any contract.
    pub fn error(&self, selector: [u8; 4]) -> Option<&alloy_json_abi::Error> {
        let positions = self.derived("error positions", || Arc::new(self.error_positions()));
        let (contract, position) = *positions.get(&selector)?;
        self.contracts.get(contract)?.abi.errors().nth(position)
    }

    /// By selector, the index of the first contract with the error, and the error's position in that contract's ABI.
    fn error_positions(&self) -> BTreeMap<[u8; 4], (usize, usize)> {
        let mut positions = BTreeMap::new();
        // Contracts inherit most of their errors, so this saves most of the hashing.
        let mut seen = alloy_primitives::map::HashSet::<_>::default();
        for (index, contract) in self.contracts.iter().enumerate() {
            for (position, error) in contract.abi.errors().enumerate() {
                if seen.insert(error) {
                    positions.entry(error.selector().0).or_insert((index, position));
                }
            }
        }
        positions
    }

    /// The id of the source at this absolute path.
    pub fn source_at(&self, path: &Path) -> Option<SourceId> {
        // Sources are sorted by name. Fall back to a scan if the name is not the path relative to the root.
        let name = path.strip_prefix(&self.root).ok().and_then(Path::to_str);
        let found = name.and_then(|name| self.sources.binary_search_by(|source| source.name.as_str().cmp(name)).ok());
        let found = found.filter(|at| self.sources[*at].path == path);
        let is_it = |source: &Arc<Source>| source.path.as_os_str() == path.as_os_str();
        found.or_else(|| self.sources.iter().position(is_it)).map(|index| SourceId(index as u32))
    }

    /// The contracts that a source defines.
    pub fn contracts_in(&self, source: SourceId) -> impl Iterator<Item = &Arc<Contract>> {
        let first = self.contracts.partition_point(|contract| contract.source < source);
        self.contracts[first..].iter().take_while(move |contract| contract.source == source)
    }

    /// For each source, whether it is `source` or imports it transitively.
    pub fn dependents_of(&self, source: SourceId) -> Vec<bool> {
        let mut importers = vec![Vec::new(); self.sources.len()];
        for (importer, at) in self.sources.iter().zip((0..).map(SourceId)) {
            importer.imports.iter().for_each(|imported| importers[imported.0 as usize].push(at));
        }
        let (mut dependents, mut queue) = (vec![false; self.sources.len()], vec![source]);
        while let Some(id) = queue.pop() {
            if !std::mem::replace(&mut dependents[id.0 as usize], true) {
                queue.extend(&importers[id.0 as usize]);
            }
        }
        dependents
    }

    /// All contract ids, in order.
    pub fn contract_ids(&self) -> impl Iterator<Item = ContractId> + use<> {
        (0..self.contracts.len() as u32).map(ContractId)
    }

    /// The contract named `name` in the source named `file`, or the only contract of that name where `file` is empty.
    pub fn find_contract(&self, file: &str, name: &str) -> Option<ContractId> {
        if !file.is_empty() {
            let wanted = (file, name);
            let first = self.contracts.partition_point(|contract| self.names_of(contract) < wanted);
            let found = self.contracts.get(first).filter(|contract| self.names_of(contract) == wanted);
            return found.map(|_| ContractId(first as u32));
        }
        self.contract_ids().find(|id| self.contract(*id).name == name)
    }

    fn names_of<'a>(&'a self, contract: &'a Contract) -> (&'a str, &'a str) {
        (&self.source(contract.source).name, &contract.name)
    }

    /// A contract's source name and contract name. The pair is unique within a build and stable across builds.
    pub fn qualified_name(&self, id: ContractId) -> (&str, &str) {
        self.names_of(self.contract(id))
    }

    /// Whether any diagnostic is an error.
    pub fn has_errors(&self) -> bool {
        self.diagnostics.iter().any(|diagnostic| diagnostic.severity == Severity::Error)
    }
}

/// One Solidity file as the compiler saw it.
#[derive(Debug)]
pub struct Source {
    /// Absolute path.
    pub path: PathBuf,
    /// Name in the compiler's input: relative to the root with forward slashes, absolute where it lies outside.
    pub name: String,
    /// The text, byte for byte as on disk.
    pub text: Arc<str>,
    /// The offsets of its line starts.
    pub lines: LineIndex,
    /// The files that it imports directly.
    pub imports: Vec<SourceId>,
    /// Its part of the semantic model.
    pub semantics: Arc<FileSemantics>,
    /// Whether it is a dependency or a test, so that its contracts are not fuzzed themselves.
    pub foreign: bool,
    /// Whether it is a test file.
    pub is_test: bool,
}

impl Source {
    /// Whether it is neither a contract nor a test of the project.
    pub fn is_dependency(&self) -> bool {
        self.foreign && !self.is_test
    }

    /// Whether it holds regression tests that Bellwether wrote.
    pub fn is_generated_test(&self) -> bool {
        self.name.ends_with(".bellwether.t.sol")
    }

    /// The first occurrence of an identifier in a range, outside of comments and strings. Empty if there is none.
    pub fn name_in(&self, range: Span, name: &str) -> Span {
        let start = find_word(range.text(&self.text), name).map(|offset| range.start + offset as u32);
        start.map_or(Span::default(), |start| Span::new(start, start + name.len() as u32))
    }

    /// The span of a one-based line without surrounding whitespace; `None` if there is no such line.
    pub fn code_on(&self, line: u32) -> Option<Span> {
        let start = self.lines.start(line)?;
        let text = LineIndex::split(&self.text[start as usize..]).next()?;
        let indent = text.len() - text.trim_start().len();
        Some(Span::new(start + indent as u32, start + text.trim_end().len().max(indent) as u32))
    }
}

/// One compiled contract.
#[derive(Debug, Clone)]
pub struct Contract {
    /// Its name.
    pub name: String,
    /// The source that defines it.
    pub source: SourceId,
    /// The span of its definition.
    pub span: Span,
    /// Contract, abstract, interface or library.
    pub kind: ContractKind,
    /// Its ABI.
    pub abi: JsonAbi,
    /// Creation code, without constructor arguments.
    pub creation: Bytecode,
    /// Runtime code, with zeros where immutables and library addresses go.
    pub runtime: Bytecode,
    /// Byte ranges `(start, length)` of immutables in the runtime code.
    pub immutables: Vec<(usize, usize)>,
    /// The storage layout, where the compiler gives one (0.5.13 and newer).
    pub storage: Option<Arc<StorageLayout>>,
    /// The compiler, with its commit.
    pub solc: Version,
    /// The EVM version that it was compiled for.
    pub evm_version: EvmVersion,
    /// The compiler's settings that affect the code, as JSON.
    pub settings: Arc<str>,
}

impl Contract {
    /// Whether it has code that can be deployed by itself.
    pub fn is_deployable(&self) -> bool {
        self.kind == ContractKind::Contract && !self.creation.code.is_empty()
    }

    /// Whether it was compiled via-IR.
    pub fn is_through_ir(&self) -> bool {
        self.settings.contains("\"viaIR\":true")
    }
}

/// Bytecode with its link references and source map.
#[derive(Debug, Clone, Default)]
pub struct Bytecode {
    /// The bytes; zeros where a library's address goes.
    pub code: Bytes,
    /// The link references.
    pub links: Vec<Link>,
    /// The source range of each instruction.
    pub map: SourceMap,
}

impl Bytecode {
    /// The code with library addresses filled in. Unknown libraries stay zero.
    pub fn linked(&self, addresses: &BTreeMap<(String, String), Address>) -> Bytes {
        if self.links.is_empty() {
            return self.code.clone();
        }
        let mut code = self.code.to_vec();
        for link in &self.links {
            if let (Some(address), Some(place)) =
                (addresses.get(&(link.file.clone(), link.library.clone())), code.get_mut(link.offset..link.offset + 20))
            {
                place.copy_from_slice(address.as_slice());
            }
        }
        code.into()
    }

    /// The addresses of the libraries that a deployed copy of the code is linked to, by file and name.
    pub fn libraries_in(&self, code: &[u8]) -> BTreeMap<(String, String), Address> {
        let links = self.links.iter().filter_map(|link| {
            let address = Address::from_slice(code.get(link.offset..link.offset + 20)?);
            Some(((link.file.clone(), link.library.clone()), address))
        });
        links.collect()
    }

    /// The constructor's arguments, if `init_code` starts with this creation code.
    pub fn arguments_in<'a>(&self, init_code: &'a [u8]) -> Option<&'a [u8]> {
        let (code, arguments) = init_code.split_at_checked(self.code.len())?;
        (self.linked(&self.libraries_in(code)) == *code).then_some(arguments)
    }
}

/// The position of a library's address in bytecode.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Link {
    /// The source name of the library.
    pub file: String,
    /// Its name.
    pub library: String,
    /// Byte offset of the 20 bytes.
    pub offset: usize,
}

/// The severity of a diagnostic.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
pub enum Severity {
    /// Compilation fails.
    Error,
    /// A warning, which does not stop compilation.
    Warning,
    /// For information.
    Info,
}

/// A message about a file, from solc or from the compiler lookup.
#[derive(Debug, Clone, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct Diagnostic {
    /// Absolute path of the file, or the root where no file can be named.
    pub file: PathBuf,
    /// Byte range, where known.
    pub span: Option<Span>,
    /// The severity.
    pub severity: Severity,
    /// The compiler's code, such as `2314`.
    pub code: Option<String>,
    /// The message.
    pub message: String,
}

/// A reason why files are missing from a build, reported once for all affected files.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LeftOut {
    /// The absolute path of the first file with the problem.
    pub file: PathBuf,
    /// The location in that file, if known.
    pub span: Option<Span>,
    /// One line with the problem, the number of blocked files, and the fix.
    pub message: String,
}

impl LeftOut {
    /// The line of the problem, from 1. A file that does not compile is not part of the build, so it is read again.
    pub fn line_on_disk(&self) -> Option<u32> {
        let start = self.span?.start;
        let bytes = read_bytes(&self.file).ok()?;
        Some(LineIndex::new(&String::from_utf8_lossy(&bytes)).line(start))
    }
}
