//! A [`Graph`] holds the sources of a project and what they import, found by following imports from the project's own
//! files. It resolves and reads; it neither picks a compiler nor compiles.

use super::{
    build::{Diagnostic, Severity},
    cache::hash,
    closures::{Closures, FileId},
    file::File,
    header::Header,
    imports::{
        ForgeRules, add_remappings, apply_remappings, in_stored_case, relative_remappings, resolve, source_name,
    },
    optional,
    wrapped_files::{self, Wrapped},
    wrappers,
};
use crate::{
    project::{FileMap, FileRole, MAX_MIB, Project, read_bytes},
    spec::Macros,
};
use bellwether_syntax::Span;
use foundry_compilers::artifacts::remappings::Remapping;
use std::{
    collections::{BTreeMap, BTreeSet},
    io::ErrorKind,
    path::{Path, PathBuf},
    sync::Arc,
};

/// The advice for an import whose remapping is spelled as on Windows.
pub(super) const BACKSLASH_REMEDY: &str = "its remapping has backslashes, so write `/` between the folders";

/// An unresolved import.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct MissingImport {
    /// The name of the importing file.
    pub(super) importer: String,
    /// The span of the import in that file.
    pub(super) span: Span,
    /// The imported path, as written.
    pub(super) target: String,
}

impl MissingImport {
    pub(super) fn is_remapped_with_backslashes(&self, project: &Project) -> bool {
        let place = apply_remappings(&project.remappings, &self.importer, &self.target);
        place.contains('\\') && !self.target.contains('\\')
    }
}

/// Sources by name, with the errors from reading them.
#[derive(Debug, Default)]
pub(super) struct Graph {
    /// Every file that could be read, by its name in the compiler's input.
    pub(super) files: BTreeMap<String, File>,
    /// Files that cannot be read or whose imports cannot be found, by name.
    pub(super) broken: BTreeMap<String, Vec<Diagnostic>>,
    /// Unresolved imports. Each also has a diagnostic in `broken`.
    pub(super) missing: Vec<MissingImport>,
    /// Remappings for solc, relative to the root, including those added for imports from libraries.
    pub(super) remappings: Vec<Remapping>,
    /// The closure of each file.
    pub(super) closures: Closures,
    /// Notes on code for which no wrapper could be generated.
    pub(super) notes: Vec<String>,
    /// The names of the files that are compiled only for worlds.
    pub(super) optional: BTreeSet<String>,
    /// Whether annotations were read.
    has_annotations: bool,
    /// The generated wrappers, by a hash of the files that they were generated from.
    generated: BTreeMap<String, Generated>,
}

/// The wrappers of one file by name, and the notes on its skipped code.
#[derive(Debug, Clone, Default)]
struct Generated {
    files: Vec<(String, File)>,
    notes: Vec<String>,
}

impl Graph {
    /// Follows imports from the project's files, its tests included. In a workspace that is not `trusted` nothing outside of its own folders is read.
    pub(super) fn read(project: &Project, trusted: bool) -> Self {
        let none = Self::default();
        Self::of_project(project, trusted, &BTreeMap::new(), &none).with_wrappers(project, &BTreeSet::new(), &none)
    }

    /// The whole project without wrappers, with `texts` overriding the files on disk. Every file is read, but analysed only
    /// if its text differs in the `earlier` graph.
    pub(super) fn of_project(
        project: &Project,
        trusted: bool,
        texts: &BTreeMap<PathBuf, Arc<str>>,
        earlier: &Self,
    ) -> Self {
        let files = project.files_and_tests();
        let follow = |optional: &dyn Fn(&Self) -> Vec<PathBuf>| {
            Self::follow_with(project, trusted, files.clone(), texts, earlier, optional)
        };
        let mut graph = follow(&|graph| optional::files(project, &graph.files));
        let (whole, broken): (Vec<_>, Vec<_>) =
            graph.optional.iter().partition(|name| graph.files.contains_key(*name) && graph.is_whole(name));
        if !broken.is_empty() {
            let notes = Vec::from_iter(broken.iter().map(|name| optional::unused(name, "an import cannot be read")));
            let whole = Vec::from_iter(whole.into_iter().map(|name| graph.files[name].path.clone()));
            graph = Self { notes, ..follow(&|_| whole.clone()) };
        }
        graph
    }

    /// The graph of one project file, without wrappers. Production files are added if contracts may be named without an
    /// import, or if they create the file's contracts. If it has no deployable contract, `with_callers` adds the
    /// contracts that import it.
    pub(super) fn of_file(project: &Project, trusted: bool, file: &Path, with_callers: bool) -> Self {
        let own: BTreeSet<PathBuf> = project.files_and_tests().into_iter().collect();
        let names_others = project.role(file) == FileRole::Test || !project.config.world.is_empty();
        let mut files = if names_others { project.files() } else { Vec::new() };
        files.extend(own.get(file).cloned());
        let bounds = (!trusted).then(|| project.own_folders());
        let header = read_source(file, bounds.as_deref()).ok().and_then(|text| Header::read(&text).ok());
        let contracts = header.map(|header| header.contracts).unwrap_or_default();
        if !names_others && (with_callers || !contracts.is_empty()) {
            let production = Self::follow(project, trusted, project.files(), &BTreeMap::new());
            let is_needed = |name: &String| contracts.is_empty() || production.creates(name, &contracts);
            let callers = production.callers(project, file).into_iter();
            files.extend(callers.filter(|path| is_needed(&source_name(&project.root, path))));
        }
        let mut graph = Self::follow(project, trusted, files, &BTreeMap::new());
        graph.files.values_mut().for_each(|file| file.foreign = !own.contains(&file.path));
        graph
    }

    /// Whether a file can be compiled, and it or a direct import, such as a base, deploys one of these contracts.
    fn creates(&self, name: &str, contracts: &[String]) -> bool {
        let deploys = |file: &File| contracts.iter().any(|contract| file.header.deploys.contains(contract));
        let is_base = |file: &&File| !contracts.iter().any(|contract| file.header.contracts.contains(contract));
        self.files.get(name).is_some_and(|file| {
            let mut bases = file.imports.iter().filter_map(|import| self.files.get(import)).filter(is_base);
            self.is_whole(name) && (deploys(file) || bases.any(deploys))
        })
    }

    /// The production files with deployable contracts that import this one.
    fn callers(&self, project: &Project, file: &Path) -> Vec<PathBuf> {
        let Some(asked) = self.closures.id(&source_name(&project.root, file)) else { return Vec::new() };
        let deployable = wrapped_files::deployable(&self.files, project).filter_map(|name| self.closures.id(name));
        deployable.filter(|id| self.depends_on(*id, asked)).map(|id| self.file(id).path.clone()).collect()
    }

    /// Adds the wrappers that the project needs, and those of the `edited` files.
    pub(super) fn with_wrappers(self, project: &Project, edited: &BTreeSet<PathBuf>, earlier: &Self) -> Self {
        let chosen = wrapped_files::choose(&self.files, &self.closures, project, edited);
        self.wrap(project, &chosen, earlier)
    }

    /// Adds wrappers for these files.
    pub(super) fn wrap(mut self, project: &Project, files: &BTreeMap<String, Wrapped>, earlier: &Self) -> Self {
        let mut added = Vec::new();
        for (name, wrapped) in files {
            let is_read = self.files.contains_key(name) && self.is_whole(name);
            let Some(closure) = self.closures.of_file(name).filter(|_| is_read) else { continue };
            let names = std::iter::once(name.as_str()).chain(self.closures.names(closure).filter(|it| it != name));
            let sources = Vec::from_iter(names.map(|name| (name, &self.files[name])));
            let key = format!("{wrapped:?} {}", hash(sources.iter().map(|(_, file)| file.digest.as_str())));
            let generated =
                earlier.generated.get(&key).cloned().unwrap_or_else(|| generate(project, &sources, *wrapped));
            added.extend(generated.files.iter().cloned());
            self.notes.extend(generated.notes.iter().cloned());
            self.generated.insert(key, generated);
        }
        if !added.is_empty() {
            self.files.extend(added);
            self.closures =
                Closures::of(&self.files.iter().map(|(name, file)| (name.as_str(), &file.imports)).collect());
        }
        self
    }

    /// Follows imports from these files only, with `texts` overriding the files on disk.
    pub(super) fn follow(
        project: &Project,
        trusted: bool,
        files: Vec<PathBuf>,
        texts: &BTreeMap<PathBuf, Arc<str>>,
    ) -> Self {
        Self::follow_with(project, trusted, files, texts, &Self::default(), &|_| Vec::new())
    }

    /// Reads `files` and their imports, then the additional files that `optional` selects.
    fn follow_with(
        project: &Project,
        trusted: bool,
        files: Vec<PathBuf>,
        texts: &BTreeMap<PathBuf, Arc<str>>,
        earlier: &Self,
        optional: &dyn Fn(&Self) -> Vec<PathBuf>,
    ) -> Self {
        let (paths, macros) = (ForgeRules::of(project), Macros::of(project));
        let bounds = (!trusted).then(|| project.own_folders());
        let has_annotations = project.config.looks_for("annotation");
        let mut nested = BTreeMap::new();
        let mut graph = Self { remappings: relative_remappings(project), has_annotations, ..Self::default() };
        let texts = FileMap::from(texts.clone());
        let mut stored = BTreeMap::from_iter(files.iter().map(|path| (path.clone(), path.clone())));
        let mut queue: Vec<(PathBuf, bool)> = files.into_iter().map(|path| (path, false)).collect();
        let mut edges: Vec<(MissingImport, String)> = Vec::new();
        let mut unreadable: BTreeMap<String, Diagnostic> = BTreeMap::new();
        let mut optional = Some(optional);
        loop {
            if let Some(choose) = optional.take_if(|_| queue.is_empty()) {
                let chosen = choose(&graph);
                graph.optional = chosen.iter().map(|path| source_name(&project.root, path)).collect();
                queue.extend(chosen.into_iter().map(|path| (path, true)));
            }
            let Some((path, foreign)) = queue.pop() else { break };
            let name = source_name(&project.root, &path);
            if let Some(known) = graph.files.get_mut(&name) {
                known.foreign &= foreign;
                continue;
            }
            if !unreadable.contains_key(&name) {
                let text = texts.get(&path).map(|text| Ok(text.to_string()));
                let role = project.role_among(&path, &mut nested);
                let analyse = |text: String| {
                    // Annotations are read again, since macros come from other files.
                    let is_same = |it: &&File| {
                        *it.text == text && (&it.path, it.role) == (&path, role) && it.annotations.is_empty()
                    };
                    if let Some(known) = earlier.files.get(&name).filter(is_same)
                        && earlier.has_annotations == has_annotations
                    {
                        return Ok(known.clone());
                    }
                    let file = File::new(&name, role, path.clone(), text)
                        .map_err(|(span, message)| error_at(&path, Some(span), message))?;
                    Ok(if has_annotations && role != FileRole::Dependency {
                        file.annotated(&name, &macros)
                    } else {
                        file
                    })
                };
                match text.unwrap_or_else(|| read_source(&path, bounds.as_deref())).and_then(analyse) {
                    Ok(file) => {
                        let file = File { foreign, ..file };
                        graph.add((project, &paths), (&texts, &mut stored), (name, file), &mut queue, &mut edges);
                        continue;
                    }
                    Err(error) => drop(unreadable.insert(name.clone(), error)),
                }
            }
            // For a file that is only imported, the error is reported at each import: the file itself may be anywhere.
            if let Some(error) = unreadable.get(&name).filter(|_| !foreign) {
                graph.broken.insert(name, vec![error.clone()]);
            }
        }
        graph.report_unreadable(&edges, &unreadable);
        graph.report_missing(project);
        let imports: Vec<_> = edges.iter().map(|(it, found)| (&*it.importer, &*it.target, &**found)).collect();
        add_remappings(&mut graph.remappings, &imports);
        graph.remappings.sort_by(|a, b| (&a.context, &a.name, &a.path).cmp(&(&b.context, &b.name, &b.path)));
        let imports = graph.files.iter().map(|(name, file)| (name.as_str(), &file.imports));
        graph.closures = Closures::of(&imports.collect());
        graph
    }

    /// Adds a file and queues its imports. `stored` caches [`in_stored_case`].
    fn add(
        &mut self,
        (project, paths): (&Project, &ForgeRules),
        (texts, stored): (&FileMap<Arc<str>>, &mut BTreeMap<PathBuf, PathBuf>),
        (name, file): (String, File),
        queue: &mut Vec<(PathBuf, bool)>,
        edges: &mut Vec<(MissingImport, String)>,
    ) {
        let mut imports = BTreeSet::new();
        for (span, written) in &file.header.imports {
            let target = &super::unescape::import_path(Path::new(written));
            let statement =
                MissingImport { importer: name.clone(), span: *span, target: target.to_string_lossy().into_owned() };
            let is_overlaid = |path: &Path| texts.contains_key(path);
            let Some(found) = resolve(paths, &self.remappings, project, &file.path, target, &is_overlaid) else {
                self.missing.push(statement);
                continue;
            };
            let found = stored.entry(found).or_insert_with_key(|it| in_stored_case(project, it.clone())).clone();
            let found_name = source_name(&project.root, &found);
            edges.push((statement, found_name.clone()));
            imports.insert(found_name);
            queue.push((found, true));
        }
        self.files.insert(name, File { imports, ..file });
    }

    /// The file with this id.
    pub(super) fn file(&self, id: FileId) -> &File {
        &self.files[self.closures.name(id)]
    }

    /// Whether file `id` is `other` or imports it transitively.
    pub(super) fn depends_on(&self, id: FileId, other: FileId) -> bool {
        self.closures.of_id(id).contains(other)
    }

    /// Whether a file, and all that it imports, could be read.
    pub(super) fn is_whole(&self, name: &str) -> bool {
        let is_read = |name: &str| !self.broken.contains_key(name);
        self.broken.is_empty()
            || self.closures.of_file(name).is_some_and(|closure| self.closures.names(closure).all(is_read))
    }

    /// Reports the reason at each import of a file that could not be read.
    fn report_unreadable(&mut self, edges: &[(MissingImport, String)], unreadable: &BTreeMap<String, Diagnostic>) {
        for (MissingImport { importer, span, target }, imported) in edges {
            if let Some(why) = unreadable.get(imported) {
                let message = format!("import \"{target}\" {}", why.message);
                let error = error_at(&self.files[importer].path, Some(*span), message);
                self.broken.entry(importer.clone()).or_default().push(error);
            }
        }
    }

    fn report_missing(&mut self, project: &Project) {
        self.missing.sort_by(|a, b| (&a.importer, a.span).cmp(&(&b.importer, b.span)));
        for import in &self.missing {
            let MissingImport { importer, span, target } = import;
            let remedy = if target.starts_with('.') {
                "there is no such file; correct the path, or add the file"
            } else if import.is_remapped_with_backslashes(project) {
                BACKSLASH_REMEDY
            } else {
                "install what it names, or add a remapping for it"
            };
            let message = format!("import \"{target}\" cannot be found: {remedy}");
            let error = error_at(&self.files[importer].path, Some(*span), message);
            self.broken.entry(importer.clone()).or_default().push(error);
        }
    }

    /// The optional files, and the dependencies whose contracts tests deploy. They need code of their own, as targets and as artifacts.
    pub(super) fn deployed_dependencies(&self) -> Vec<&str> {
        let tests = self.files.values().filter(|file| matches!(file.role, FileRole::Test | FileRole::Script));
        let named = self.files.values().flat_map(|file| &file.header.artifacts);
        let deployed: BTreeSet<&String> = tests.flat_map(|file| &file.header.deploys).chain(named).collect();
        let is_deployed = |file: &File| {
            file.foreign
                && file.header.contracts.iter().any(|name| deployed.contains(name))
                && file.role == FileRole::Dependency
        };
        let files = self
            .files
            .iter()
            .filter(|(name, file)| (is_deployed(file) || self.optional.contains(*name)) && self.is_whole(name));
        files.map(|(name, _)| name.as_str()).collect()
    }
}

/// The wrappers of the first of `sources`. The rest are its imports.
fn generate(project: &Project, sources: &[(&str, &File)], wrapped: Wrapped) -> Generated {
    let (texts, mut notes) = (Vec::from_iter(sources.iter().map(|(name, file)| (*name, &*file.text))), Vec::new());
    let files = wrappers::generate(&texts, wrapped, &mut notes).into_iter().filter_map(|(name, text)| {
        let path = project.root.join(&name);
        let file = File::new(&name, project.role(&path), path, text).ok()?;
        Some((name, File { imports: [sources[0].0.to_owned()].into(), ..file }))
    });
    Generated { files: files.collect(), notes }
}

/// The text of a source, or the reason why there is none. With `bounds`, only files in one of these folders are read.
pub(super) fn read_source(path: &Path, bounds: Option<&[PathBuf]>) -> Result<String, Diagnostic> {
    if let Some(folders) = bounds {
        let real = path.canonicalize().unwrap_or_else(|_| path.to_owned());
        if !folders.iter().any(|folder| real.starts_with(folder)) {
            let message = format!(
                "is not read: it leads to {}, outside of the workspace, which is not trusted; trust the workspace \
                 (`--trust` on the command line), or copy the file into it",
                real.display()
            );
            return Err(error_at(path, None, message));
        }
    }
    let bytes = read_bytes(path).map_err(|error| {
        let is_limit = matches!(error.kind(), ErrorKind::FileTooLarge | ErrorKind::InvalidInput);
        let remedy =
            if is_limit { format!("; a source is a regular file of at most {MAX_MIB} MiB") } else { String::new() };
        error_at(path, None, format!("cannot be read: {error}{remedy}"))
    })?;
    String::from_utf8(bytes).map_err(|error| {
        let at = error.utf8_error().valid_up_to() as u32;
        error_at(path, Some(Span::new(at, at + 1)), format!("byte {at} is not UTF-8: save the file as UTF-8"))
    })
}

fn error_at(path: &Path, span: Option<Span>, message: String) -> Diagnostic {
    Diagnostic { file: path.to_owned(), span, severity: Severity::Error, code: None, message }
}
