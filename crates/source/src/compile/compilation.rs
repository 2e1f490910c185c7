//! A [`Compilation`] is the state of a build in progress: the pending files with their candidate compilers, and the
//! results so far.

use super::{
    batch::Output, closures::FileId, code_generation::CodeGeneration, graph::Graph, inlining::Inlining,
    left_out::Reasons, message::Message, pragma::Pragma, solc::Solc, standard_json::code_settings,
    toolchain::NoCompiler, versions,
};
use crate::project::{FileRole, InlineConfig, Layout, ProfileId, Project, SolcChoice, release_of};
use semver::{Version, VersionReq};
use std::{
    collections::{BTreeMap, BTreeSet, HashMap, HashSet, VecDeque},
    ops::ControlFlow,
    sync::Arc,
};

/// A project file that is not compiled yet.
#[derive(Clone)]
pub(super) struct PendingFile {
    pub(super) id: FileId,
    pub(super) requirements: Vec<VersionReq>,
    /// The untried solc releases, best first. Empty if the project configures the compiler.
    pub(super) candidates: VecDeque<Version>,
    pub(super) profile: ProfileId,
    /// Whether no compiler profile meets the restrictions on the file and its imports.
    pub(super) lacks_profile: bool,
    pub(super) how: CodeGeneration,
    /// The errors of the first compiler that was tried.
    pub(super) first: Option<FailedAttempt>,
}

/// Why a file does not compile.
#[derive(Clone)]
pub(super) struct FailedAttempt {
    pub(super) solc: Version,
    pub(super) errors: Arc<[Message]>,
}

/// Why a file has no compiler.
pub(super) enum Unavailable {
    /// This release is being fetched.
    Pending(Version),
    Missing(NoCompiler),
}

/// The intermediate results of one build.
pub(super) struct Compilation<'a> {
    pub(super) project: &'a Project,
    pub(super) graph: &'a Graph,
    pub(super) reasons: Reasons<'a>,
    /// The names of the files without code.
    pub(super) failed: BTreeSet<String>,
    /// The files in `failed` that are deferred to a later build.
    pub(super) later: BTreeSet<String>,
    pub(super) uncached: Vec<Uncached>,
    /// The files that were compiled without the configured via-IR, for speed.
    pub(super) fast: BTreeSet<FileId>,
    /// The names of the files whose fast build failed with "stack too deep".
    pub(super) too_deep: BTreeSet<String>,
    pub(super) compiled: BTreeMap<FileId, Output>,
    /// Deviations from the configuration, each with the affected files.
    pub(super) notes: BTreeMap<String, BTreeSet<FileId>>,
    /// The last mode that any file needed after "stack too deep"; `Configured` if none did.
    pub(super) fallback: CodeGeneration,
    /// The files that wait for a compiler that is being fetched.
    pub(super) pending: BTreeMap<Version, BTreeSet<String>>,
}

/// How files are compiled for an incremental build.
#[derive(Clone, Copy)]
pub(super) struct Incremental<'a> {
    pub(super) inlining: &'a Inlining,
    pub(super) is_cancelled: &'a dyn Fn() -> bool,
    /// Whether to skip solc. Cache misses then become [`Uncached`].
    pub(super) only_cached: bool,
    /// Whether no save follows, so that a cached test is as good without links.
    pub(super) is_last: bool,
}

/// A file that is not in the cache, and how it is to be compiled.
pub(super) struct Uncached {
    pub(super) id: FileId,
    pub(super) key: String,
    pub(super) solc: Arc<Solc>,
    pub(super) profile: ProfileId,
    pub(super) how: CodeGeneration,
    pub(super) is_via_ir: bool,
}

impl Uncached {
    pub(super) fn all(
        project: &Project,
        solc: &Arc<Solc>,
        profile: ProfileId,
        how: CodeGeneration,
        keys: BTreeMap<FileId, String>,
    ) -> Vec<Self> {
        let is_via_ir = how.is_via_ir(&project.code_options(profile, solc.version()));
        keys.into_iter().map(|(id, key)| Self { id, key, solc: solc.clone(), profile, how, is_via_ir }).collect()
    }
}

impl PendingFile {
    /// The next attempt after the file failed to compile, or the first attempt's errors if none is left.
    pub(super) fn after(
        mut self,
        project: &Project,
        solc: &Version,
        errors: Arc<[Message]>,
        last_resort: CodeGeneration,
    ) -> ControlFlow<(FileId, Arc<[Message]>), Self> {
        if self.how == CodeGeneration::Fast {
            // Only the project's own settings decide whether a file has errors.
            return ControlFlow::Continue(Self { how: CodeGeneration::Configured, ..self });
        }
        let too_deep = errors.iter().any(Message::is_stack_too_deep);
        let first = self.first.get_or_insert_with(|| FailedAttempt { solc: solc.clone(), errors }).errors.clone();
        let next = self.how.next(&project.code_options(self.profile, solc), solc);
        if let Some(how) = next.filter(|how| too_deep && *how <= last_resort) {
            self.how = how;
            return ControlFlow::Continue(self);
        }
        self.how = CodeGeneration::Configured;
        self.candidates.pop_front();
        if self.candidates.is_empty() { ControlFlow::Break((self.id, first)) } else { ControlFlow::Continue(self) }
    }
}

impl Compilation<'_> {
    /// Adds the output of a batch. A requested file may also appear in other batches as an import, without bytecode.
    pub(super) fn add(&mut self, compiled: BTreeMap<FileId, Output>) {
        for (id, output) in compiled {
            if output.asked_for || !self.compiled.contains_key(&id) {
                self.compiled.insert(id, output);
            }
        }
    }

    /// Records the restrictions and the inline configuration that a file cannot follow.
    pub(super) fn record_ignored_settings(&mut self, unit: &PendingFile) {
        let mut notes = Vec::new();
        if unit.lacks_profile {
            notes.push("no profile meets its `compilation_restrictions`, so the main settings are used; add one to `additional_compiler_profiles`".to_owned());
        }
        for (comment, on_function) in &self.graph.file(unit.id).header.inline_configs {
            notes.extend(InlineConfig::read(comment, self.project.tools.profile.as_deref()).unsupported(*on_function));
        }
        for note in notes {
            self.notes.entry(note).or_default().insert(unit.id);
        }
    }

    /// Records how the compilation of a file differs from what is configured.
    pub(super) fn record_fallback(&mut self, unit: &PendingFile, solc: &Version) {
        let settings = |how| code_settings(&self.project.code_options(unit.profile, solc), solc, how);
        if unit.how == CodeGeneration::Fast && settings(unit.how) != settings(CodeGeneration::Configured) {
            self.fast.insert(unit.id);
        }
        let Some(first) = &unit.first else { return };
        self.fallback = self.fallback.max(unit.how);
        let what = if unit.how == CodeGeneration::Configured {
            format!("solc {} reports errors, so compiled with solc {}", release_of(&first.solc), release_of(solc))
        } else {
            format!("stack too deep as configured, so compiled {}", unit.how.describe())
        };
        self.notes.entry(what).or_default().insert(unit.id);
    }
}

/// The project's own files that can be read, each with the compilers that it may be compiled with.
pub(super) fn units(
    project: &Project,
    graph: &Graph,
    names: Vec<&str>,
    published: &dyn Fn() -> Vec<Version>,
) -> Vec<PendingFile> {
    let choice = project.compiler.solc.as_ref();
    let mut hints = None;
    let mut known: HashMap<Vec<Pragma>, VecDeque<Version>> = HashMap::new();
    let unit = |name: &str| {
        let id = graph.closures.id(name)?;
        let closure: Vec<&str> = graph.closures.names(graph.closures.of_id(id)).collect();
        let profile = project.profile_of(name, &closure);
        let (lacks_profile, (profile, restricted)) = (profile.is_none(), profile.unwrap_or_default());
        let asked = closure.iter().flat_map(|name| graph.files[*name].header.pragmas.iter());
        let mut seen = HashSet::new();
        let asked = asked.filter(|pragma| seen.insert(*pragma)).cloned();
        let mut requirements: Vec<Pragma> = asked.chain(restricted.into_iter().map(Pragma::from)).collect();
        requirements.sort_by_cached_key(|pragma| pragma.around(None).to_string());
        requirements.dedup();
        let candidates = known.entry(requirements.clone()).or_insert_with(|| match choice {
            Some(SolcChoice::Path(_)) => VecDeque::new(),
            Some(SolcChoice::Version(version)) => {
                let fits = requirements.iter().all(|requirement| requirement.matches(version));
                fits.then(|| version.clone()).into_iter().collect()
            }
            Some(SolcChoice::Requirement(_)) | None => {
                let mut requirements = requirements.clone();
                requirements.extend(choice.and_then(SolcChoice::requirement).cloned().map(Pragma::from));
                let hints = hints.get_or_insert_with(|| versions::preferred(project));
                versions::candidates(&requirements, hints, published).into()
            }
        });
        let candidates = candidates.clone();
        let requirements = requirements.iter().map(|pragma| pragma.around(candidates.front())).collect();
        Some(PendingFile {
            id,
            requirements,
            candidates,
            profile,
            lacks_profile,
            how: CodeGeneration::Configured,
            first: None,
        })
    };
    let mut units: Vec<_> = names.into_iter().filter_map(unit).collect();
    // forge compiles all files with one release if it can.
    if let Some(hints) = hints.filter(|_| project.layout == Layout::Foundry && choice.is_none()) {
        let usable = known.iter().filter(|(_, candidates)| !candidates.is_empty());
        let all = Vec::from_iter(usable.flat_map(|(requirements, _)| requirements).cloned());
        if let Some(common) = versions::candidates(&all, &hints, published).first() {
            units.iter_mut().filter(|unit| !unit.candidates.is_empty()).for_each(|unit| unit.prefer(common));
        }
    }
    follow_tests(graph, &mut units);
    units
}

impl PendingFile {
    /// Tries a release first.
    fn prefer(&mut self, version: &Version) {
        self.candidates.retain(|candidate| candidate != version);
        self.candidates.push_front(version.clone());
    }
}

/// Compiles files with the same solc release as their tests, if their pragmas allow it. Otherwise a test would deploy
/// bytecode that is not in the build and cannot be mapped to source lines.
fn follow_tests(graph: &Graph, units: &mut [PendingFile]) {
    if units.iter().all(|unit| unit.candidates.front() == units[0].candidates.front()) {
        return;
    }
    let tests = units.iter().filter(|unit| graph.file(unit.id).role == FileRole::Test);
    let mut open: Vec<_> = tests.filter_map(|test| Some((test.id, test.candidates.front()?.clone()))).collect();
    while let Some((id, version)) = open.pop() {
        for unit in units.iter_mut().filter(|unit| graph.depends_on(id, unit.id) || graph.depends_on(unit.id, id)) {
            let is_newer = unit.candidates.front().is_some_and(|own| own.minor == version.minor && *own > version);
            if is_newer && unit.requirements.iter().all(|requirement| requirement.matches(&version)) {
                unit.prefer(&version);
                open.push((unit.id, version.clone()));
            }
        }
    }
}

/// The first of `count` files by name, and the number of the others.
pub(super) fn and_others(first: &str, count: usize) -> String {
    match count {
        ..=1 => first.to_owned(),
        2 => format!("{first} and 1 other file"),
        _ => format!("{first} and {} other files", count - 1),
    }
}
