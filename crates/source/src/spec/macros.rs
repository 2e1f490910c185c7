//! [`Macros`] are sets of annotations in `*.scribble.yaml` files, which `#macro` applies to a contract.

use super::{
    annotation::{Annotation, Kind, Member},
    expression::Expression,
    parser::{Parsed, parse},
};
use crate::project::{DocumentNode, Project, read_unicode};
use std::cell::OnceCell;
use walkdir::{DirEntry, WalkDir};

/// The macros that every project has.
const STANDARD: &str = include_str!("macros.scribble.yaml");

/// The macros of a project. Its files are searched when the first macro is used.
#[derive(Debug)]
pub(crate) struct Macros<'a> {
    project: Option<&'a Project>,
    files: OnceCell<Vec<MacroFile>>,
}

#[derive(Debug)]
struct MacroFile {
    name: String,
    document: Result<DocumentNode, String>,
}

/// The variables of a macro, and the argument that one `#macro` passes for each.
struct Bindings<'a> {
    variables: Vec<&'a str>,
    arguments: &'a [String],
}

impl<'a> Macros<'a> {
    pub(crate) fn of(project: &'a Project) -> Self {
        Self { project: Some(project), files: OnceCell::new() }
    }

    #[cfg(test)]
    pub(super) fn standard() -> Self {
        Self { project: None, files: OnceCell::new() }
    }

    /// Expands a `#macro`. Any other annotation is returned unchanged.
    pub(super) fn expand(&self, written: Annotation) -> Vec<Annotation> {
        let Kind::Macro(name, arguments) = &written.kind else { return vec![written] };
        match self.instantiate(&written, name, arguments) {
            Ok(annotations) => annotations,
            Err(why) => vec![Annotation { kind: Kind::Invalid(why), ..written }],
        }
    }

    /// One annotation for each property of a macro, at the location of the `#macro` that is `written`.
    fn instantiate(&self, written: &Annotation, name: &str, arguments: &[String]) -> Result<Vec<Annotation>, String> {
        let (file, definition) = self.find(name)?;
        let variables: Vec<&str> =
            section(definition, "variables").iter().map(|(variable, _)| variable.as_str()).collect();
        if variables.len() != arguments.len() {
            return Err(format!("the macro takes these variables: `{name}({})`", variables.join(", ")));
        }
        let bindings = Bindings { variables, arguments };
        let mut annotations = Vec::new();
        for (target, properties) in section(definition, "properties") {
            let member = parse_target(target, &bindings);
            for property in properties.items() {
                let location = format!("{file}:{}", property.line.unwrap_or(1));
                let parsed = parse_property(property).map_err(|why| format!("{location}: {why}"))?;
                let Some(kind) = substitute(parsed.kind, &|name| bindings.replacement(name, member.as_ref())) else {
                    return Err(format!("{location}: a macro cannot hold this annotation"));
                };
                let label = property.get("msg").and_then(DocumentNode::text);
                let message = label.map(str::to_owned).or(parsed.message);
                annotations.push(Annotation { member: member.clone(), message, kind, ..written.clone() });
            }
        }
        if annotations.is_empty() {
            return Err(format!("{file}: the macro `{name}` has no `properties`"));
        }
        Ok(annotations)
    }

    /// The name of the file that defines a macro, and the definition.
    fn find(&self, name: &str) -> Result<(&str, &DocumentNode), String> {
        let files = self.files.get_or_init(|| self.read_files());
        for file in files {
            if let Ok(document) = &file.document
                && let Some(definition) = document.get(name)
            {
                return Ok((file.name.as_str(), definition));
            }
        }
        // The macro may be in a file that could not be read, so that error is the better hint.
        let remedy = match files.iter().find_map(|file| file.document.as_ref().err()) {
            Some(error) => error.as_str(),
            None => "define it in a `*.scribble.yaml` file of the project",
        };
        Err(format!("there is no macro `{name}`; {remedy}"))
    }

    /// The project's files come first, so that they can redefine a standard macro.
    fn read_files(&self) -> Vec<MacroFile> {
        let mut files = self.project.map(project_files).unwrap_or_default();
        files.push(MacroFile::new("standard macros".to_owned(), Ok(STANDARD.to_owned())));
        files
    }
}

impl MacroFile {
    fn new(name: String, text: std::io::Result<String>) -> Self {
        let document = match text {
            Ok(text) => DocumentNode::from_yaml(&text).map_err(|(line, why)| format!("{name}:{line}: {why}")),
            Err(error) => Err(format!("{name} cannot be read: {error}")),
        };
        Self { name, document }
    }
}

impl Bindings<'_> {
    /// The argument for a name, if that is a variable of the macro.
    fn argument(&self, name: &str) -> Option<String> {
        let index = self.variables.iter().position(|variable| *variable == name)?;
        Some(self.arguments[index].clone())
    }

    /// The replacement for a name in a property of `member`. A function's parameters shadow the macro's variables.
    fn replacement(&self, name: &str, member: Option<&Member>) -> Option<Expression> {
        let parameters = member.and_then(|member| member.parameters.as_deref()).unwrap_or_default();
        if parameters.iter().any(|parameter| parameter == name) {
            return None;
        }
        self.argument(name).map(Expression::Name)
    }
}

/// The macro files of a project. Links are not followed, so nothing outside the project is read.
fn project_files(project: &Project) -> Vec<MacroFile> {
    let walk = WalkDir::new(&project.root).sort_by_file_name().into_iter();
    let mut files = Vec::new();
    for entry in walk.filter_entry(is_searched).flatten() {
        if is_macro_file(&entry) {
            files.push(MacroFile::new(project.relative(entry.path()), read_unicode(entry.path())));
        }
    }
    files
}

/// Hidden files and installed dependencies are skipped. The root is searched whatever its name.
fn is_searched(entry: &DirEntry) -> bool {
    if entry.depth() == 0 {
        return true;
    }
    let name = entry.file_name().to_string_lossy();
    let is_dependency = name == "node_modules" || (entry.depth() == 1 && (name == "lib" || name == "dependencies"));
    !name.starts_with('.') && !is_dependency
}

fn is_macro_file(entry: &DirEntry) -> bool {
    let name = entry.file_name().to_string_lossy();
    entry.file_type().is_file() && (name.ends_with(".scribble.yaml") || name.ends_with(".scribble.yml"))
}

/// The entries under a key of a macro's definition; none if the key is missing.
fn section<'a>(definition: &'a DocumentNode, key: &str) -> &'a [(String, DocumentNode)] {
    definition.get(key).map(DocumentNode::entries).unwrap_or_default()
}

/// Parses a key of `properties`: `variable`, `function(a, b)`, or `<contract>`, which is no member.
fn parse_target(target: &str, bindings: &Bindings<'_>) -> Option<Member> {
    if target == "<contract>" {
        return None;
    }
    let Some((function, parameter_list)) = target.split_once('(') else {
        let name = bindings.argument(target).unwrap_or_else(|| target.to_owned());
        return Some(Member { name, parameters: None });
    };
    let mut parameters = Vec::new();
    for declaration in parameter_list.trim_end_matches(')').split(',') {
        // A type may come before the name.
        if let Some(name) = declaration.split_whitespace().last() {
            parameters.push(name.to_owned());
        }
    }
    Some(Member { name: function.trim().to_owned(), parameters: Some(parameters) })
}

/// Parses the annotation under a property's `prop`.
fn parse_property(property: &DocumentNode) -> Result<Parsed, String> {
    let text = property.get("prop").and_then(DocumentNode::text).unwrap_or_default().trim();
    if !text.starts_with('#') {
        return Err("`prop` must be an annotation".to_owned());
    }
    parse(text, 0).map_err(|error| error.message)
}

/// Replaces names in the expressions of an annotation. `None` if a macro cannot hold this kind of annotation.
fn substitute(kind: Kind, replacement: &dyn Fn(&str) -> Option<Expression>) -> Option<Kind> {
    Some(match kind {
        Kind::Invariant(condition) => Kind::Invariant(condition.substituted(replacement)),
        Kind::IfSucceeds(condition) => Kind::IfSucceeds(condition.substituted(replacement)),
        Kind::IfUpdated(condition) => Kind::IfUpdated(condition.substituted(replacement)),
        Kind::IfAssigned(path, condition) => Kind::IfAssigned(path, condition.substituted(replacement)),
        Kind::Outcome(keyword, condition) => Kind::Outcome(keyword, condition.substituted(replacement)),
        Kind::Require(condition) => Kind::Require(condition.substituted(replacement)),
        Kind::Try(hints) => Kind::Try(hints.iter().map(|hint| hint.substituted(replacement)).collect()),
        Kind::Const { name, ty, value } => Kind::Const { name, ty, value: value.substituted(replacement) },
        Kind::Define { name, parameters, returns, body } => {
            let body = body.substituted(&|used| {
                let is_shadowed = parameters.iter().any(|(_, parameter)| parameter == used);
                if is_shadowed { None } else { replacement(used) }
            });
            Kind::Define { name, parameters, returns, body }
        }
        Kind::Assert(_)
        | Kind::Let(..)
        | Kind::Ghost { .. }
        | Kind::Update(..)
        | Kind::Macro(..)
        | Kind::Invalid(_) => return None,
    })
}
