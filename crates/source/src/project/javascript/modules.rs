//! Loads CommonJS modules, ES modules and JSON files of the workspace. Packages are not read.

use super::{
    builtins::path_value,
    evaluator::Evaluator,
    sources::{self, Syntax},
    value::{Cause, Value},
};
use crate::project::paths::resolve;
use oxc_ast::ast::{
    Declaration, ExportDefaultDeclarationKind, ImportDeclaration, ImportDeclarationSpecifier, ModuleDeclaration,
    Program, Statement, TSImportEqualsDeclaration, TSModuleReference,
};
use oxc_span::GetSpan;
use std::path::{Path, PathBuf};

/// The maximum number of modules to load. Heuristic.
const MAX_MODULES: usize = 200;
/// The file extensions that a module specifier may omit, in resolution order.
const EXTENSIONS: [&str; 7] = ["js", "json", "ts", "cjs", "mjs", "cts", "mts"];

impl<'a> Evaluator<'a> {
    /// The configuration that a file exports. If the file is unreadable, records a problem and returns `undefined`.
    pub(super) fn entry_point(&mut self, file: &Path) -> Value {
        let module = sources::read(file).map(|text| self.module(file, &text));
        let (line, problem) = match module {
            Ok(Value::Unknown(unknown)) => (Some(unknown.cause.line), unknown.cause.reason.to_string()),
            Ok(module) => {
                let exports = self.get(&module, "exports");
                return self.default_export(exports);
            }
            Err(error) => {
                self.sources.add(file, "");
                (None, format!("cannot be read: {error}"))
            }
        };
        self.problems.push((line, format!("{problem}; the defaults are used until it is corrected")));
        Value::Undefined
    }

    /// The exports of a module.
    pub(super) fn require(&mut self, specifier: &Value) -> Value {
        match specifier {
            Value::Text(name) if name.starts_with('.') || Path::new(&**name).is_absolute() => self.require_file(name),
            Value::Text(name) if &**name == "dotenv/config" => self.load_dotenv(None),
            Value::Text(name) => Value::External(name.trim_start_matches("node:").into()),
            Value::Unknown(unknown) => {
                unknown.cause.assume(unknown.assumed.as_ref().map(|assumed| self.require(assumed)))
            }
            _ => self.unsupported(),
        }
    }

    fn require_file(&mut self, specifier: &str) -> Value {
        let failure = |this: &Self, why: &str| this.cause(&format!("`{specifier}` {why}")).assume(None);
        let named = resolve(self.sources.path(self.file).parent().unwrap_or(self.root), specifier);
        if !self.spend(100) {
            return self.unsupported();
        }
        let found = self.boundary.holds(&named).then(|| find_module(&named));
        let file = match found {
            Some(None) => {
                self.throw();
                return failure(self, "does not exist");
            }
            Some(Some(file)) if self.boundary.holds(&file) => file,
            _ => return failure(self, "is outside the workspace"),
        };
        let module = match self.modules.get(&file) {
            Some(module) => module.clone(),
            None if self.modules.len() >= MAX_MODULES => {
                failure(self, &format!("is not among the first {MAX_MODULES} imports"))
            }
            None => {
                let module = match sources::read(&file) {
                    Ok(text) => self.certainly(|this| this.module(&file, &text)),
                    Err(error) => failure(self, &format!("cannot be read: {error}")),
                };
                self.modules.insert(file, module.clone());
                module
            }
        };
        self.get(&module, "exports")
    }

    /// Evaluates a file, and returns its `module` object.
    fn module(&mut self, path: &Path, text: &str) -> Value {
        let file = self.sources.add(path, text);
        let (syntax, error) = sources::parse(self.allocator, path, text);
        let error = error.map(|(offset, message)| Cause {
            line: self.sources.line(file, offset),
            reason: format!("syntax error: {message}").into(),
        });
        let Some(syntax) = syntax else { return error.map_or_else(|| self.unsupported(), |it| it.assume(None)) };
        self.problems.extend(error.map(|it| (Some(it.line), format!("{}; correct it", it.reason))));

        let (module, exports) = (Value::Object(self.new_object()), Value::Object(self.new_object()));
        self.set(&module, &Value::text("exports"), Some(exports.clone()));
        // A cycle of imports sees the exports so far.
        self.modules.insert(path.to_owned(), module.clone());
        let outer = std::mem::replace(&mut self.file, file);
        self.scoped(0, true, |this| {
            this.declare("module", module.clone());
            this.declare("exports", exports);
            this.declare("__filename", path_value(path));
            this.declare("__dirname", path_value(path.parent().unwrap_or(path)));
            match syntax {
                Syntax::Script(program) => this.program(program),
                Syntax::Json(json) => {
                    let value = this.expression(json);
                    this.set(&module, &Value::text("exports"), Some(value));
                }
            }
        });
        self.file = outer;
        module
    }

    fn program(&mut self, program: &'a Program<'a>) {
        for statement in &program.body {
            if let Statement::ImportDeclaration(import) = statement {
                self.at(import.span, |this| this.import(import));
            }
        }
        self.body(&program.body);
        // Named exports are live bindings, so they have their variables' last values.
        for statement in &program.body {
            if let Some(declaration) = statement.as_module_declaration() {
                self.at(statement.span(), |this| this.export_names(declaration));
            }
        }
    }

    fn export_names(&mut self, declaration: &'a ModuleDeclaration<'a>) {
        match declaration {
            ModuleDeclaration::ExportDeclaration(export) => {
                for name in declared_names(&export.declaration) {
                    self.add_export(name, self.variable(name));
                }
            }
            ModuleDeclaration::ExportNamedDeclaration(export) => {
                for specifier in &export.specifiers {
                    self.add_export(&specifier.exported.name(), self.variable(&specifier.local.name()));
                }
            }
            ModuleDeclaration::ExportFromDeclaration(export) => {
                let exports = self.require(&self.string(&export.source));
                for specifier in &export.specifiers {
                    let value = self.imported(&exports, &specifier.local.name());
                    self.add_export(&specifier.exported.name(), value);
                }
            }
            _ => {}
        }
    }

    fn import(&mut self, import: &'a ImportDeclaration<'a>) {
        if import.import_kind.is_type() {
            return;
        }
        let exports = self.require(&self.string(&import.source));
        for specifier in import.specifiers.iter().flatten() {
            let (local, value) = match specifier {
                ImportDeclarationSpecifier::ImportSpecifier(it) => {
                    (&it.local, self.imported(&exports, &it.imported.name()))
                }
                ImportDeclarationSpecifier::ImportDefaultSpecifier(it) => {
                    (&it.local, self.default_export(exports.clone()))
                }
                ImportDeclarationSpecifier::ImportNamespaceSpecifier(it) => (&it.local, exports.clone()),
            };
            self.declare(local.name.as_str(), value);
        }
    }

    /// TypeScript's `import name = require("…")`.
    pub(super) fn import_equals(&mut self, import: &'a TSImportEqualsDeclaration<'a>) {
        if let TSModuleReference::ExternalModuleReference(module) = &import.module_reference {
            let exports = self.require(&self.string(&module.expression));
            self.declare(import.id.name.as_str(), exports);
        }
    }

    pub(super) fn export(&mut self, declaration: &'a ModuleDeclaration<'a>) {
        match declaration {
            ModuleDeclaration::ExportDeclaration(it) => self.declaration(&it.declaration),
            ModuleDeclaration::ExportDefaultDeclaration(it) => {
                let value = match (&it.declaration, it.declaration.as_expression()) {
                    (ExportDefaultDeclarationKind::FunctionDeclaration(function), _) => {
                        self.declare_function(function);
                        self.function(function)
                    }
                    (_, Some(expression)) => self.expression(expression),
                    (_, None) => self.unsupported(),
                };
                self.add_export("default", value);
            }
            ModuleDeclaration::ExportAllDeclaration(it) => {
                let source = self.require(&self.string(&it.source));
                match (&it.exported, self.own_exports()) {
                    (Some(name), _) => self.add_export(&name.name(), source),
                    (None, Value::Object(exports)) => {
                        let default = self.objects[exports].get("default").cloned();
                        self.spread(exports, &source);
                        self.set(&Value::Object(exports), &Value::text("default"), default);
                    }
                    _ => {}
                }
            }
            ModuleDeclaration::TSExportAssignment(it) => {
                let value = self.expression(&it.expression);
                self.set(&self.variable("module"), &Value::text("exports"), Some(value));
            }
            _ => {}
        }
    }

    fn own_exports(&mut self) -> Value {
        let module = self.modules.get(self.sources.path(self.file)).cloned().unwrap_or(Value::Undefined);
        self.get(&module, "exports")
    }

    fn add_export(&mut self, name: &str, value: Value) {
        let exports = self.own_exports();
        self.set(&exports, &Value::text(name), Some(value));
    }

    fn imported(&mut self, exports: &Value, name: &str) -> Value {
        if name == "default" { self.default_export(exports.clone()) } else { self.get(exports, name) }
    }

    /// An ES module's default export, or all exports of a CommonJS module.
    fn default_export(&mut self, exports: Value) -> Value {
        match exports.assumed() {
            Some(Value::Object(object)) if self.objects[object].get("default").is_some() => {
                self.get(&exports, "default")
            }
            _ => exports,
        }
    }

    /// The value of `await import(…)`.
    pub(super) fn namespace(&mut self, exports: Value) -> Value {
        if !matches!(exports, Value::Object(_)) {
            return exports;
        }
        let namespace = self.new_object();
        self.spread(namespace, &exports);
        let default = self.default_export(exports);
        self.write(namespace, "default".into(), default, self.line);
        Value::Object(namespace)
    }
}

fn declared_names<'a>(declaration: &'a Declaration<'a>) -> Vec<&'a str> {
    let identifiers = match declaration {
        Declaration::VariableDeclaration(it) => {
            it.declarations.iter().flat_map(|variable| variable.id.get_binding_identifiers()).collect()
        }
        other => Vec::from_iter(other.id()),
    };
    identifiers.into_iter().map(|identifier| identifier.name.as_str()).collect()
}

/// The file of a relative specifier, as Node and TypeScript find it. TypeScript names `x.ts` as `x.js`.
fn find_module(named: &Path) -> Option<PathBuf> {
    let extension = named.extension().and_then(|it| it.to_str()).filter(|it| EXTENSIONS.contains(it));
    let exact = extension.into_iter().flat_map(|it| [named.to_owned(), named.with_extension(it.replace("js", "ts"))]);
    let bases = [named.to_owned(), named.join("index")];
    let completed = bases.iter().flat_map(|base| EXTENSIONS.map(|extension| base.with_added_extension(extension)));
    exact.chain(completed).find(|file| file.is_file())
}
