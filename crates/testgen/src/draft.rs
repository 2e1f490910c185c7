//! A [`Draft`] is a printed test in parts, ready to be placed in a file. Its [`Frame`] is what surrounds the functions: the
//! compiler, the test framework and the base contract.

use super::{
    abi::Declaration,
    artifacts,
    error::RegressionError,
    framework::{CHEATCODES, Framework},
    inheriting, library,
    model::{Item, Statement, UPGRADE_HELPER, code_of, uses},
    old_version::{OldForm, OldVersionFile, Request},
    own_proxy::{OwnProxy, ProxyKind},
    print::{
        Printer,
        wrap::{self, comment_line, path_string},
    },
    script::Script,
    secrets::read_from_environment,
    source_types::{Provider, SourceTypes},
    write::Writer,
};
use bellwether_evm::evm::CHEATCODE_ADDRESS;
use bellwether_source::{
    compile::{Build, Contract, NodeKind, Source, SourceId},
    project::{Layout, Project, SolcChoice},
    secrets::mask,
};
use bellwether_syntax::{
    Tree,
    tokens::{pragmas, tokens},
};
use bellwether_world::{
    harness::Harness,
    input::{Instance, Origin, SetupStep, print::on_one_line},
    world::foundry::has_tests,
};
use foundry_compilers::resolver::parse::SolData;
use semver::{Version, VersionReq};
use std::{
    collections::{BTreeMap, BTreeSet},
    path::{Component, Path, PathBuf},
    rc::Rc,
};

/// The oldest compiler for a test that loads its contracts by name: the first with both `abicoder v2` and `unicode` strings.
pub(super) const OLDEST: Version = Version::new(0, 7, 5);
/// The oldest compiler whose contracts are imported: the first with `type(uint256).max`.
const OLDEST_IMPORTED: Version = Version::new(0, 6, 8);

/// Where and how a test is written.
#[derive(Debug, Clone, Copy)]
pub(super) struct Target<'a> {
    pub(super) project: &'a Project,
    pub(super) path: &'a Path,
    /// The test joins the test contract of its world, in place of inheriting it.
    pub(super) is_in_place: bool,
    /// The mocks go into the test file, and not into the support file.
    pub(super) is_self_contained: bool,
    /// The test imports the project's types, in place of declaring interfaces and structs.
    pub(super) imports_types: bool,
    /// The test uses the project's forge-std.
    pub(super) uses_framework: bool,
    pub(super) old_form: OldForm,
    /// The texts of the files with old versions that the test file has so far.
    pub(super) old_versions: &'a [String],
}

/// The surroundings of a test's functions.
pub(super) struct Frame<'a> {
    target: Target<'a>,
    pub(super) framework: Framework,
    solc: Version,
    pragmas: Vec<String>,
    /// Whether the test has the compiler of its contracts, and so can import them.
    shares_compiler: bool,
}

/// The functions of a draft.
pub(super) struct Functions<'a> {
    pub(super) set_up: Vec<Statement>,
    /// The name, the comment and the body of the test.
    pub(super) test: Option<(&'a str, &'a [String], Vec<Statement>)>,
    /// The parameter of a fuzz test.
    pub(super) parameter: String,
    /// The visibility and the modifiers of the test.
    pub(super) attributes: String,
    /// The message of failing assertions.
    pub(super) message: &'a str,
}

/// A test in parts.
#[derive(Debug, Clone, Default)]
pub(super) struct Draft {
    /// The id of the test's finding.
    pub(super) finding: Option<String>,
    /// The test after which it stands, and one level of that test's indentation.
    pub(super) model: Option<(String, String)>,
    /// The number of its last statements at which it may fail. `None` if its setup fails.
    pub(super) checked: Option<usize>,
    pub(super) pragmas: Vec<String>,
    pub(super) imports: Vec<Import>,
    /// The lines above the contract.
    pub(super) comment: Vec<String>,
    pub(super) contract: String,
    pub(super) base: Option<String>,
    /// Whether the test must join the existing contract of this name.
    pub(super) is_in_place: bool,
    pub(super) variables: Vec<Item>,
    pub(super) set_up: Option<Item>,
    pub(super) test: Option<Item>,
    pub(super) helpers: Vec<Item>,
    /// The interface of the cheatcodes that the framework lacks.
    pub(super) cheatcodes: Option<Declaration>,
    /// What follows the contract in the file, each item after those that it uses.
    pub(super) declarations: Vec<Item>,
    /// The names that it imports from the support file.
    pub(super) mocks: Vec<String>,
    /// The file with the wrapper of a library, if that needs an older compiler than the test.
    pub(super) wrapper: Option<String>,
    /// The file with the old version of an upgrade.
    pub(super) old_version: Option<Rc<OldVersionFile>>,
    /// Names that the file may have in scope without mentioning them, and those of the functions of the contract's heirs.
    pub(super) in_scope: BTreeSet<String>,
}

/// An import directive, with its path as a string literal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Import {
    Names(Vec<String>, String),
    Whole(String),
    /// A file that is imported only so that forge compiles it.
    Artifacts(String),
}

impl<'a> Target<'a> {
    /// The frame for the test of a script.
    pub(super) fn frame(self, harness: &Harness, script: &Script) -> Result<Frame<'a>, RegressionError> {
        let (build, parent) = (&harness.build, inheriting::parent(harness));
        let host = parent.unwrap_or(harness.compiled());
        let (own, is_wrapper) = (Version::new(0, host.solc.minor, host.solc.patch), build.is_wrapper(harness.contract));
        let has_mocks = (script.own().iter())
            .any(|step| matches!(step, SetupStep::Deploy(it) if harness.blueprint(it.instance).built_in().is_some()));
        let old = vec![format!("solidity ^{own}"), "experimental ABIEncoderV2".to_owned()];
        let (solc, pragmas, shares_compiler) = match own_compiler(self.project) {
            _ if own.minor >= 8 => {
                let source = parent.map_or_else(|| build.shown_at(harness.contract).0, |it| it.source);
                (
                    own,
                    own_pragmas(&build.source(source).text).iter().map(|pragma| format!("solidity {pragma}")).collect(),
                    true,
                )
            }
            _ if parent.is_some() => (own, old, true),
            // The mocks need solc 0.8.
            Ok(solc)
                if own < OLDEST_IMPORTED || !is_wrapper && (!self.imports_types || has_mocks && solc.minor >= 8) =>
            {
                let oldest = if solc.minor >= 8 { &solc } else { &OLDEST };
                (solc.clone(), vec![format!("solidity >={oldest} <0.9.0"), "abicoder v2".to_owned()], false)
            }
            Err(error) if own < OLDEST_IMPORTED => return Err(error),
            _ => (own, old, true),
        };
        let framework = match parent {
            _ if !self.uses_framework => Framework::default(),
            Some(parent) => Framework::of_contract(build, parent, self.is_in_place),
            None => Framework::of_project(self.project, &solc),
        };
        let imports_types = shares_compiler && (self.imports_types || is_wrapper);
        let frame = Frame { target: Self { imports_types, ..self }, framework, solc, pragmas, shares_compiler };
        match frame.wrapper_path(harness) {
            Some(path) if path.starts_with(&self.project.root) && !self.project.may_write_test(&path) => {
                Err(RegressionError::Outside { path })
            }
            _ => Ok(frame),
        }
    }
}

impl Frame<'_> {
    /// The project's types, with the names that the test contract has already.
    pub(super) fn types<'h>(&self, harness: &'h Harness) -> SourceTypes<'h> {
        let (build, parent) = (&harness.build, inheriting::parent(harness));
        let contracts = harness.calls.instances().iter().map(|instance| instance.contract.clone());
        let mut taken = BTreeSet::from_iter(self.framework.names().cloned().chain(contracts));
        for base in parent.map(|parent| build.semantics().view(parent).bases).unwrap_or_default() {
            if !build.source(base.source()).is_dependency() || !self.framework.has_vm() {
                taken.extend(base.definitions().map(|member| member.name().to_owned()));
            }
        }
        let constants = parent.into_iter().flat_map(|parent| inheriting::file_constants(build, parent));
        taken.extend(constants.map(|constant| constant.name().to_owned()));
        let inherited = Vec::from_iter(parent.into_iter().flat_map(inheriting::state_variables));
        taken.extend(inherited.iter().map(|(name, _)| (*name).to_owned()));
        let project = self.target.project;
        let mut types = SourceTypes::new(harness, &self.solc, self.target.imports_types, taken);
        if self.target.imports_types && self.target.uses_framework && harness.calls.instances().iter().any(is_proxy) {
            types.own_proxy = OwnProxy::of(project, &self.solc, ProxyKind::of(harness, project));
        }
        let import_path = |path: &Path, is_dependency| self.path_literal(path, is_dependency);
        let (test, existing) = (self.target.path, self.target.old_versions);
        let request = Request { harness, project, test, solc: &self.solc, existing, import_path: &import_path };
        types.old_file = OldVersionFile::of(&request, self.target.old_form).map(Rc::new);
        for (name, ty) in inherited {
            if let Some(contract) = ty.strip_prefix("contract ") {
                types.know(name, contract);
            }
        }
        types
    }

    /// The file from which the test loads a wrapper that it cannot contain.
    pub(super) fn wrapper_path(&self, harness: &Harness) -> Option<PathBuf> {
        (harness.build.is_wrapper(harness.contract) && !self.shares_compiler)
            .then(|| library::wrapper_path(self.target.path))
    }

    /// Prints the functions, and gathers all that they use.
    pub(super) fn draft(&self, writer: &Writer<'_>, script: &Script, functions: Functions<'_>) -> Draft {
        let (harness, parent) = (writer.harness, inheriting::parent(writer.harness));
        let (variable, interface) = match &self.framework.own_interface {
            Some(interface) => ("vm", interface.as_str()),
            None if parent.is_some() || self.framework.has_vm() => ("cheatcodes", "Cheatcodes"),
            None => ("vm", "Vm"),
        };
        let rewrite = |code: &str| self.with_cheatcodes_of(variable, &read_from_environment(code));
        let message = mask(functions.message);
        let printer = Printer {
            framework: &self.framework,
            message: &message,

            has_unicode_literals: self.solc.minor >= 7,
            rewrite: &rewrite,
        };
        let set_up = Some(writer.with_locals(functions.set_up)).filter(|body| !body.is_empty());
        let set_up =
            set_up.map(|body| Item { name: "setUp".into(), text: printer.function("function setUp() public", &body) });
        let test = functions.test.map(|(name, comment, body)| {
            let body = writer.with_locals(body);
            let view = if writer.changes_state || !self.is_view(&code_of(&body)) { "" } else { " view" };
            // NatSpec takes an `@` for a tag.
            let slashes = if comment.concat().contains('@') { "//" } else { "///" };
            let comment =
                String::from_iter(comment.iter().map(|it| format!("    {slashes}{}\n", comment_line(&mask(it)))));
            Item {
                name: name.to_owned(),
                text: comment
                    + &printer.function(
                        &format!("function {name}({}) {}{view}", functions.parameter, functions.attributes),
                        &body,
                    ),
            }
        });
        let upgrade = writer.upgrade.clone().map(|body| Item {
            name: UPGRADE_HELPER.to_owned(),
            text: printer.function(&format!("function {UPGRADE_HELPER}() internal"), &writer.with_locals(body)),
        });
        let mut code = String::from_iter(set_up.iter().chain(&test).chain(&upgrade).map(|it| it.text.as_str()));
        let abi = writer.abi.borrow();
        let arrays = abi.helpers.iter().map(|(name, text)| Item { name: name.clone(), text: text.clone() });
        let helpers = library::helpers(&code).into_iter().map(|helper| Item { text: rewrite(&helper.text), ..helper });
        let helpers =
            Vec::from_iter(upgrade.into_iter().chain(helpers).chain(arrays.filter(|array| uses(&code, &array.name))));
        code.extend(helpers.iter().map(|helper| helper.text.as_str()));

        // A contract that the test joins may have derived ones.
        let visibility = if parent.is_some() { "private " } else { "" };
        let constant = format!("{interface} {visibility}constant {variable} = {interface}({CHEATCODE_ADDRESS})");
        let own = uses(&code, variable).then_some((variable, constant.as_str()));
        let variables = Vec::from_iter(
            own.filter(|_| self.framework.own_interface.is_none())
                .into_iter()
                .chain(writer.state_variables(&code))
                .map(|(name, declaration)| Item {
                    name: name.to_owned(),
                    text: String::from_iter(wrap::statement(4, declaration).iter().map(|line| format!("    {line}\n"))),
                }),
        );
        code.extend(variables.iter().map(|variable| variable.text.as_str()));
        let is_called = |declaration: &&str| {
            let (name, parameters) = declaration.split_once('(').unwrap_or_default();
            let call = format!("{variable}.{name}(");
            code.split(&call).skip(1).any(|arguments| arguments.starts_with(')') == parameters.starts_with(')'))
        };
        let members = CHEATCODES.into_iter().filter(is_called).map(|it| format!("function {it};")).collect();
        let contract = &harness.compiled().name;
        let mut draft = Draft {
            pragmas: self.pragmas.clone(),
            comment: Vec::from_iter(note(self.target.project, harness, &code)),
            contract: format!(
                "{contract}{}RegressionTest",
                harness.suite().map(|it| format!("In{}", it.name)).unwrap_or_default()
            ),
            cheatcodes: own.map(|_| Declaration { keyword: "interface", name: interface.to_owned(), members }),
            declarations: abi
                .declarations()
                .iter()
                .filter(|declaration| declaration.keyword != "interface" || uses(&code, &declaration.name))
                .map(Declaration::item)
                .chain(library::contracts(&code, &self.solc))
                .collect(),
            variables,
            set_up,
            test,
            helpers,
            ..Draft::default()
        };
        self.add_base(&mut draft, harness, parent, (&code, writer.has_quotes()));
        self.add_imports(&mut draft, writer, script, &code);

        draft
    }

    /// Sends the cheatcodes that the framework lacks to the test's own variable.
    fn with_cheatcodes_of(&self, variable: &str, code: &str) -> String {
        let (tokens, mut code) = (tokens(code), code.to_owned());
        for (at, token) in tokens
            .iter()
            .enumerate()
            .rev()
            .filter(|(at, it)| it.text == "vm" && (*at == 0 || tokens[at - 1].text != "."))
        {
            let is_inherited = match &tokens[at + 1..] {
                [dot, name, ..] if dot.text == "." => self.framework.has_cheatcode(name.text),
                _ => self.framework.has_vm(),
            };
            if !is_inherited {
                code.replace_range(token.start..token.end(), variable);
            }
        }
        code
    }

    /// Whether a function with this code and only calls of views is itself a view. Otherwise solc would warn.
    fn is_view(&self, code: &str) -> bool {
        let writes = |word: &str| {
            matches!(word, "vm" | "skip" | "makeAddr" | "call" | "delegatecall")
                || word.starts_with('_')
                || word.ends_with("Abi")
        };
        (self.framework.has_native_assertions() || !self.framework.has("assertTrue"))
            && !code.is_empty()
            && tokens(code).iter().all(|token| !writes(token.text))
    }

    fn add_base(
        &self,
        draft: &mut Draft,
        harness: &Harness,
        parent: Option<&Contract>,
        (code, is_edited): (&str, bool),
    ) {
        let build = &harness.build;
        let Some(parent) = parent else {
            if self.framework.has_vm() {
                let names = ["Test", "stdError"].into_iter().filter(|it| *it == "Test" || uses(code, it));
                draft
                    .imports
                    .push(Import::Names(names.map(str::to_owned).collect(), "\"forge-std/Test.sol\"".to_owned()));
                draft.base = Some("Test".to_owned());
            }
            return;
        };
        let sources = build.imported_by(parent.source);
        let errors =
            sources.iter().find(|id| build.source(**id).name.ends_with("/StdError.sol") && uses(code, "stdError"));
        draft
            .imports
            .extend(errors.map(|id| Import::Names(vec!["stdError".to_owned()], self.import_path(build.source(*id)))));
        if self.target.is_in_place {
            let declared = sources.iter().flat_map(|id| &build.source(*id).semantics.declarations.contracts);
            draft.in_scope = declared.map(|it| it.name.clone()).collect();
            let heirs = build.contracts.iter().filter(|it| build.semantics().inherits(it, parent.source, &parent.name));
            draft.in_scope.extend(heirs.flat_map(|heir| heir.abi.functions()).map(|function| function.name.clone()));
            (draft.contract, draft.is_in_place) = (parent.name.clone(), true);
            return;
        }
        // Kept statements may use any name of the parent's file.
        let words = BTreeSet::from_iter(tokens(code).into_iter().filter(|it| it.is_word()).map(|it| it.text));
        let constants = inheriting::file_constants(build, parent).into_iter().filter(|it| it.ty() == "address");
        let constants = Vec::from_iter(constants.map(Tree::name));
        let used = words.into_iter().filter(|word| {
            (is_edited || constants.contains(word))
                && uses(code, word)
                && build.semantics().is_visible(parent.source, word)
        });
        let names = BTreeSet::from_iter(used.chain([parent.name.as_str()]).map(str::to_owned));
        draft.imports.push(Import::Names(names.into_iter().collect(), self.import_path(build.source(parent.source))));
        draft.base = Some(parent.name.clone());
        if has_tests(parent) {
            draft.comment.push(format!("It inherits {} for its setUp(), so those tests run here too.", parent.name));
        }
    }

    fn add_imports(&self, draft: &mut Draft, writer: &Writer<'_>, script: &Script, code: &str) {
        let (harness, build) = (writer.harness, &writer.harness.build);
        let wrapper = build.is_wrapper(harness.contract).then_some(harness.compiled().source);
        let mut by_path: BTreeMap<String, Vec<String>> = BTreeMap::new();
        for (name, provider) in &writer.types.borrow().imports {
            match provider {
                _ if !uses(code, name)
                    || draft.imports.iter().any(|it| matches!(it, Import::Names(names, _) if names.contains(name))) => {
                }
                Provider::Source(id) if Some(*id) == wrapper => {}
                Provider::Source(id) => {
                    by_path.entry(self.import_path(build.source(*id))).or_default().push(name.clone());
                }
                Provider::OwnProxy => {
                    let path = writer.types.borrow().own_proxy.as_ref().map(|proxy| proxy.path_of(name));
                    by_path.entry(self.path_literal(&path.unwrap_or_default(), true)).or_default().push(name.clone());
                }
                Provider::OldVersion => {
                    draft.old_version.clone_from(&writer.types.borrow().old_file);
                    let path = draft.old_version.as_ref().map(|file| file.path.clone());
                    by_path.entry(self.path_literal(&path.unwrap_or_default(), false)).or_default().push(name.clone());
                }
                Provider::SupportFile => draft.mocks.push(name.clone()),
            }
        }
        draft.imports.extend(by_path.into_iter().map(|(path, names)| Import::Names(names, path)));
        if wrapper.is_some() && !self.shares_compiler {
            draft.wrapper = Some(self.wrapper_file(build, harness.compiled()));
        } else if let Some(source) = wrapper.map(|id| build.source(id)) {
            draft.imports.extend(source.imports.iter().map(|id| Import::Whole(self.import_path(build.source(*id)))));
            draft.declarations.push(unformatted(Item {
                name: harness.compiled().name.clone(),
                text: wrapper_text(build, harness.compiled().source, code),
            }));
        }
        let artifacts = artifacts::sources(harness, script, code, self.shares_compiler.then_some(&self.solc));
        draft
            .imports
            .extend(artifacts.into_iter().map(|id: SourceId| Import::Artifacts(self.import_path(build.source(id)))));
        if self.target.is_self_contained {
            draft.declarations.extend(library::mocks(&std::mem::take(&mut draft.mocks)).into_iter().map(unformatted));
        } else if !draft.mocks.is_empty() {
            let support = library::support_path(self.target.path, self.target.project);
            draft
                .imports
                .push(Import::Names(draft.mocks.clone(), path_string(&import_path(self.target.path, &support))));
        }
    }

    /// The text of the file at [`Self::wrapper_path`]. It has all functions, since several tests share it.
    fn wrapper_file(&self, build: &Build, wrapper: &Contract) -> String {
        let (source, Version { minor, patch, .. }) = (build.source(wrapper.source), &wrapper.solc);
        let imports = source.imports.iter().map(|id| format!("import {};\n", self.import_path(build.source(*id))));
        format!(
            "// forgefmt: disable-start\npragma solidity ^0.{minor}.{patch};\npragma experimental ABIEncoderV2;\n{}{}",
            String::from_iter(imports),
            source.text.find("\ncontract ").map_or("", |at| &source.text[at..])
        )
    }

    fn import_path(&self, source: &Source) -> String {
        self.path_literal(&source.path, source.foreign)
    }

    /// The path by which the test imports a file, as a string literal. Hardhat takes a package's file only by the package's name.
    fn path_literal(&self, path: &Path, is_dependency: bool) -> String {
        let relative = import_path(self.target.path, path);
        let in_package = relative.rsplit_once("/node_modules/").or_else(|| relative.rsplit_once("/forge-std/src/"));
        path_string(&match in_package {
            Some((_, file)) if relative.contains("/forge-std/src/") => {
                format!("forge-std/{}", file.trim_start_matches("forge-std/src/"))
            }
            Some((_, file)) => file.to_owned(),
            None => remapped(self.target.project, path).filter(|_| is_dependency).unwrap_or(relative),
        })
    }
}

/// The path of a file by the project's remapping that leads nearest to it.
fn remapped(project: &Project, path: &Path) -> Option<String> {
    let remappings = || project.remappings.iter().filter(|remapping| remapping.context.is_none());
    let paths = remappings().filter_map(|remapping| {
        let rest = path.strip_prefix(project.root.join(&remapping.path)).ok()?.to_str()?.replace('\\', "/");
        let import = format!("{}/{rest}", remapping.name.trim_end_matches('/'));
        // solc takes the longest prefix.
        let is_shadowed =
            remappings().any(|other| other.name.len() > remapping.name.len() && import.starts_with(&other.name));
        (!is_shadowed && !rest.is_empty()).then_some((rest.len(), import))
    });
    paths.min().map(|(_, import)| import)
}

fn is_proxy(instance: &Instance) -> bool {
    matches!(instance.origin, Origin::Proxy(_))
}

/// Exempts a declaration from `forge fmt`.
fn unformatted(item: Item) -> Item {
    Item { text: format!("// forgefmt: disable-next-item\n{}", item.text), ..item }
}

/// The contract of a wrapper's source, without the functions that `code` does not call. Those of a pure function become pure, or
/// solc would warn.
fn wrapper_text(build: &Build, wrapper: SourceId, code: &str) -> String {
    let source = build.source(wrapper);
    let exposed = source
        .semantics
        .nodes
        .iter()
        .filter(|node| node.kind == NodeKind::Function && node.name.starts_with("exposed_"));
    let (mut text, called) = (source.text.to_string(), tokens(code));
    for function in BTreeMap::from_iter(exposed.map(|it| (it.span.start, it))).into_values().rev() {
        let range = function.span.start as usize..function.span.end as usize;
        let wrapped = build.shown_range((wrapper, function.span));
        if !called.iter().any(|token| token.text == function.name) {
            text.replace_range(text[..range.start].trim_end().len()..range.end, "");
        } else if build.semantics().at(wrapped).mutability() == "pure" && !text[range.clone()].contains("stored") {
            text.replace_range(range.clone(), &text[range].replacen(" view ", " pure ", 1));
        }
    }
    text.split_off(text.find("\ncontract ").map_or(0, |at| at + 1))
}

/// The compiler of a test that imports no contract.
fn own_compiler(project: &Project) -> Result<Version, RegressionError> {
    // Forge does not read the compiler setting of `bellwether.toml` or of an editor.
    match (&project.compiler.solc, &project.config.solc) {
        (Some(SolcChoice::Version(version)), None) if *version < OLDEST => {
            Err(RegressionError::Compiler { version: version.to_string() })
        }
        (Some(SolcChoice::Version(version)), None) if version.minor < 8 => Ok(version.clone()),
        _ => Ok(Version::new(0, 8, 0)),
    }
}

/// The source's own pragmas, if they require 0.8 or newer.
fn own_pragmas(text: &str) -> Vec<String> {
    let pragmas: Vec<String> = pragmas(text).into_iter().map(on_one_line).collect();
    let requirements: Vec<VersionReq> =
        pragmas.iter().filter_map(|pragma| SolData::parse_version_req(pragma).ok()).collect();
    let older = [Version::new(0, 7, 6), Version::new(0, 6, 12), Version::new(0, 5, 17), Version::new(0, 4, 26)];
    let admits = |version: &Version| requirements.iter().all(|requirement| requirement.matches(version));
    if requirements.len() < pragmas.len() || pragmas.is_empty() || older.iter().any(admits) {
        return vec!["^0.8.0".to_owned()];
    }
    pragmas
}

/// A note for a test that loads its contract by name in a project without a `foundry.toml`, where forge compiles only the imports of
/// tests, and `src` or else `contracts`.
fn note(project: &Project, harness: &Harness, code: &str) -> Option<String> {
    let source = harness.build.source(harness.compiled().source);
    let usual = ["src", "contracts"].into_iter().map(|name| project.root.join(name)).find(|folder| folder.is_dir());
    let is_compiled = project.layout == Layout::Foundry || usual.is_some_and(|folder| source.path.starts_with(folder));
    let folder = source.path.parent().map(|folder| project.relative(folder)).filter(|it| !it.is_empty());
    (!is_compiled && (code.contains(".getCode(") || uses(code, "deployCode")))
        .then(|| format!("Run it with `forge test --contracts {}`.", folder.as_deref().unwrap_or(".")))
}

/// The import path from the file at `from` to the file at `to`.
pub(crate) fn import_path(from: &Path, to: &Path) -> String {
    let (from, to): (Vec<_>, Vec<_>) =
        (from.parent().unwrap_or(from).components().collect(), to.components().collect());
    let shared = from.iter().zip(&to).take_while(|(from, to)| from == to).count();
    let name = |part: &Component<'_>| part.as_os_str().to_string_lossy().into_owned();
    let up = if from.len() == shared { vec![".".to_owned()] } else { vec!["..".to_owned(); from.len() - shared] };
    up.into_iter().chain(to[shared..].iter().map(name)).collect::<Vec<_>>().join("/")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn source_pragmas_are_kept_if_they_require_0_8() {
        let cases = [
            ("pragma solidity ^0.8.20;", vec!["^0.8.20"]),
            ("pragma solidity >=0.8.4\n  <0.9.0; pragma solidity !=0.8.5;", vec!["^0.8.0"]),
            ("pragma solidity >=0.8.4 <0.9.0; pragma solidity ^0.8.10;", vec![">=0.8.4 <0.9.0", "^0.8.10"]),
            ("pragma solidity 0.8.19;", vec!["0.8.19"]),
            ("pragma solidity >=0.6.0;", vec!["^0.8.0"]),
            ("// pragma solidity 0.8.1;\ncontract A {}", vec!["^0.8.0"]),
        ];
        for (text, expected) in cases {
            assert_eq!(own_pragmas(text), expected, "{text}");
        }
    }

    #[test]
    fn imports_are_relative() {
        let path = |from: &str, to: &str| import_path(Path::new(from), Path::new(to));
        assert_eq!(path("/p/test/A.t.sol", "/p/src/A.sol"), "../src/A.sol");
        assert_eq!(path("/p/test/src/A/A.t.sol", "/p/src/A.sol"), "../../../src/A.sol");
        assert_eq!(path("/p/A.t.sol", "/p/A.sol"), "./A.sol");
        assert_eq!(path("/p/A.t.sol", "/p/src/deep/A.sol"), "./src/deep/A.sol");
    }

    #[test]
    fn a_pinned_compiler_may_be_too_old() {
        let root = tempfile::tempdir().unwrap();
        let check = |toml: &str| {
            std::fs::write(root.path().join("foundry.toml"), toml).unwrap();
            own_compiler(&Project::load(root.path()).unwrap()).map(drop)
        };
        assert_eq!(check(""), Ok(()));
        assert_eq!(check("[profile.default]\nsolc = \"0.7.6\"\n"), Ok(()));
        let old = Err(RegressionError::Compiler { version: "0.6.12".to_owned() });
        assert_eq!(check("[profile.default]\nsolc = \"0.6.12\"\n"), old);
    }
}
