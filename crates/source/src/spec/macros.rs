//! [`Macros`] are sets of annotations in `*.scribble.yaml` files, which `#macro` applies to a contract.

use super::{
    annotation::{Annotation, Kind, Member},
    expression::Expression,
    parser::parse,
};
use crate::project::{DocumentNode, Project, read_text};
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
        self.instances(&written, name, arguments)
            .unwrap_or_else(|why| vec![Annotation { kind: Kind::Invalid(why), ..written }])
    }

    fn instances(&self, written: &Annotation, name: &str, arguments: &[String]) -> Result<Vec<Annotation>, String> {
        let (file, definition) = self.find(name)?;
        let entries = |key| definition.get(key).map_or(&[][..], DocumentNode::entries);
        let variables = Vec::from_iter(entries("variables").iter().map(|(name, _)| name.as_str()));
        if variables.len() != arguments.len() {
            return Err(format!("the macro takes these variables: `{name}({})`", variables.join(", ")));
        }
        let actual =
            |name: &str| variables.iter().position(|variable| *variable == name).map(|at| arguments[at].clone());
        let mut all = Vec::new();
        for (target, properties) in entries("properties") {
            let member = member(target, actual);
            let parameters = member.iter().flat_map(|it| &it.parameters).flatten();
            let renamed = |name: &str| {
                actual(name).filter(|_| parameters.clone().all(|parameter| parameter != name)).map(Expression::Name)
            };
            for property in properties.items() {
                let place = format!("{file}:{}", property.line.unwrap_or(1));
                let text =
                    property.get("prop").and_then(DocumentNode::text).map(str::trim).filter(|it| it.starts_with('#'));
                let text = text.ok_or_else(|| format!("{place}: `prop` must be an annotation"))?;
                let parsed = parse(text, 0).map_err(|error| format!("{place}: {}", error.message))?;
                let kind = substituted(parsed.kind, &renamed)
                    .ok_or_else(|| format!("{place}: a macro cannot hold this annotation"))?;
                let message = property.get("msg").and_then(DocumentNode::text).map(str::to_owned).or(parsed.message);
                all.push(Annotation { member: member.clone(), message, kind, ..written.clone() });
            }
        }
        if all.is_empty() { Err(format!("{file}: the macro `{name}` has no `properties`")) } else { Ok(all) }
    }

    /// The definition of a macro with the name of its file. The project's own come before the standard ones.
    fn find(&self, name: &str) -> Result<(&str, &DocumentNode), String> {
        let files = self.files.get_or_init(|| {
            let standard = MacroFile::new("standard macros".to_owned(), Ok(STANDARD.to_owned()));
            self.project.into_iter().flat_map(own_files).chain([standard]).collect()
        });
        let found = files.iter().find_map(|file| Some((file.name.as_str(), file.document.as_ref().ok()?.get(name)?)));
        found.ok_or_else(|| {
            let unreadable = files.iter().find_map(|file| file.document.as_ref().err());
            let remedy = unreadable.map_or("define it in a `*.scribble.yaml` file of the project", String::as_str);
            format!("there is no macro `{name}`; {remedy}")
        })
    }
}

impl MacroFile {
    fn new(name: String, text: std::io::Result<String>) -> Self {
        let text = text.map_err(|error| format!("{name} cannot be read: {error}"));
        let parse = |text: String| DocumentNode::from_yaml(text.trim_start_matches('\u{feff}'));
        let document = text.and_then(|text| parse(text).map_err(|(line, why)| format!("{name}:{line}: {why}")));
        Self { name, document }
    }
}

/// Links are not followed, so nothing outside the project is read.
fn own_files(project: &Project) -> impl Iterator<Item = MacroFile> {
    let is_own = |entry: &DirEntry| {
        let name = entry.file_name().to_string_lossy();
        let is_installed = name == "node_modules" || entry.depth() == 1 && ["lib", "dependencies"].contains(&&*name);
        entry.depth() == 0 || !name.starts_with('.') && !is_installed
    };
    let entries = WalkDir::new(&project.root).sort_by_file_name().into_iter().filter_entry(is_own).flatten();
    let is_macro_file = |entry: &DirEntry| {
        let name = entry.file_name().to_string_lossy();
        entry.file_type().is_file() && [".scribble.yaml", ".scribble.yml"].iter().any(|end| name.ends_with(end))
    };
    entries.filter(is_macro_file).map(|entry| MacroFile::new(project.relative(entry.path()), read_text(entry.path())))
}

/// Reads `<contract>`, `variable` or `function(a, b)`.
fn member(target: &str, actual: impl Fn(&str) -> Option<String>) -> Option<Member> {
    match target.split_once('(') {
        None if target == "<contract>" => None,
        None => Some(Member { name: actual(target).unwrap_or_else(|| target.to_owned()), parameters: None }),
        Some((name, parameters)) => {
            let names = parameters.trim_end_matches(')').split(',').filter_map(|it| it.split_whitespace().last());
            Some(Member { name: name.trim().to_owned(), parameters: Some(names.map(str::to_owned).collect()) })
        }
    }
}

fn substituted(kind: Kind, renamed: &dyn Fn(&str) -> Option<Expression>) -> Option<Kind> {
    Some(match kind {
        Kind::Invariant(it) => Kind::Invariant(it.substituted(renamed)),
        Kind::IfSucceeds(it) => Kind::IfSucceeds(it.substituted(renamed)),
        Kind::IfUpdated(it) => Kind::IfUpdated(it.substituted(renamed)),
        Kind::IfAssigned(path, it) => Kind::IfAssigned(path, it.substituted(renamed)),
        Kind::Outcome(ending, it) => Kind::Outcome(ending, it.substituted(renamed)),
        Kind::Require(it) => Kind::Require(it.substituted(renamed)),
        Kind::Try(all) => Kind::Try(all.iter().map(|it| it.substituted(renamed)).collect()),
        Kind::Const { name, ty, value } => Kind::Const { name, ty, value: value.substituted(renamed) },
        Kind::Define { name, parameters, returns, body } => {
            let body = body.substituted(&|it| renamed(it).filter(|_| parameters.iter().all(|(_, name)| name != it)));
            Kind::Define { name, parameters, returns, body }
        }
        Kind::Assert(_) | Kind::Let(..) | Kind::Macro(..) | Kind::Invalid(_) => return None,
    })
}
