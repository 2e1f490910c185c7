//! Puts a draft into a file: a new one, or one that has tests already. Text is only ever inserted.

use super::{
    abi::Declaration,
    draft::{Draft, Import},
    existing::Existing,
    model::Item,
    print::wrap::{WIDTH, comment_line},
};
use bellwether_syntax::{ContractOutline, tokens::renamed};

/// The change that adds a test to a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum TestChange {
    /// The file is absent or empty; this is its whole text.
    Create(String),
    /// Insert a text at an offset.
    Insert {
        /// Bytes of the existing text before the insertion.
        offset: usize,
        /// The inserted text.
        text: String,
    },
    /// The file already has an equivalent test.
    Present,
}

impl TestChange {
    /// The file's text with the change made.
    pub fn apply(&self, existing: &str) -> String {
        match self {
            Self::Create(text) => text.clone(),
            Self::Insert { offset, text } => [&existing[..*offset], text, &existing[*offset..]].concat(),
            Self::Present => existing.to_owned(),
        }
    }
}

/// A placed test.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Placed {
    pub(super) name: String,
    /// Texts with their offsets, in order. There are none if the file has the test already.
    pub(super) insertions: Vec<(usize, String)>,
}

impl Placed {
    fn with_line_ends_of(mut self, text: &str) -> Self {
        for (_, inserted) in self.insertions.iter_mut().filter(|_| text.contains("\r\n")) {
            *inserted = inserted.replace('\n', "\r\n");
        }
        self
    }

    pub(super) fn apply(&self, existing: &str) -> String {
        let mut text = existing.to_owned();
        self.insertions.iter().rev().for_each(|(offset, inserted)| text.insert_str(*offset, inserted));
        text
    }
}

/// A new file.
pub(super) fn file(draft: &Draft) -> String {
    let pragmas = String::from_iter(draft.pragmas.iter().map(|it| format!("pragma {it};\n")));
    let cheatcodes = draft.cheatcodes.as_ref().map(Declaration::item);
    let declarations = spaced(cheatcodes.iter().chain(&draft.declarations));
    let imports = Some(imports(&draft.imports, None)).filter(|it| !it.is_empty()).map(|it| format!("\n{it}"));
    format!(
        "// SPDX-License-Identifier: UNLICENSED\n{pragmas}{}\n{}{declarations}",
        imports.unwrap_or_default(),
        contract(draft)
    )
}

/// Adds a test to a file. It joins a contract with the same `setUp()`, or else gets a new one. With `is_one_insertion`, whatever
/// cannot be added in one place goes to the end of the file.
///
/// # Errors
///
/// The problem, as a verb phrase about the file.
pub(super) fn place(text: &str, draft: &Draft, is_one_insertion: bool) -> Result<Placed, String> {
    let existing = Existing::read(text)?;
    if let Some(name) = draft.finding.as_ref().and_then(|id| existing.earlier_test(id)) {
        return Ok(Placed { name: name.to_owned(), insertions: Vec::new() });
    }
    let mut placed = insert(&existing, text, draft.clone(), true)?;
    if is_one_insertion && placed.insertions.len() > 1 {
        placed = insert(&existing, text, draft.clone(), false)?;
    }
    Ok(placed.with_line_ends_of(text))
}

fn insert(existing: &Existing<'_>, text: &str, mut draft: Draft, may_share: bool) -> Result<Placed, String> {
    let mut insertions = Vec::new();
    if let Some(cheatcodes) = draft.cheatcodes.take() {
        match existing.contract(&cheatcodes.name).filter(|_| may_share) {
            Some(interface) => insertions.push(extension(existing, interface, &cheatcodes)),
            None => draft.declarations.insert(0, cheatcodes.item()),
        }
    }
    name_declarations(existing, &mut draft);
    let has_test = |it| draft.test.as_ref().is_some_and(|test| existing.twin(it, &test.text).is_some());
    let host = match draft.is_in_place {
        true => Some(existing.contract(&draft.contract).ok_or_else(|| format!("has no contract {}", draft.contract))?),
        false => numbered(&draft.contract, "")
            .map_while(|name| existing.contract(&name))
            .find(|it| shares_world(existing, it, &draft) && (may_share || has_test(it))),
    };
    let mut test = draft.test.take().ok_or("has no test")?;
    if let Some(twin) = host.and_then(|host| existing.twin(host, &test.text)) {
        return Ok(Placed { name: twin.to_owned(), insertions: Vec::new() });
    }
    let is_free = |name: &String| !existing.mentions(name) && !draft.in_scope.contains(name);
    let name = numbered(&test.name, "_").find(is_free).unwrap_or_default();
    test.text = renamed(&test.text, &test.name, &name);
    let (imports, mut end) = (imports(&draft.imports, Some(existing)), String::new());
    match may_share || imports.is_empty() {
        true => insertions.push((existing.after_imports(), imports)),
        false => end = format!("\n{imports}"),
    }
    if let Some(host) = host {
        let is_new = |it: &&Item| {
            host.members.iter().all(|member| member.name != it.name) && !existing.has(Some(host), &it.text)
        };
        let variables = String::from_iter(draft.variables.iter().filter(is_new).map(|variable| variable.text.as_str()));
        let (offset, gap) = existing.end_of(host);
        let model =
            draft.model.as_ref().and_then(|(name, indent)| Some((existing.after_function(host, name)?, indent)));
        let own = std::iter::once(&test).filter(|_| model.is_none());
        let members = spaced(own.chain(draft.helpers.iter().filter(is_new)));
        let members = reindented(&members, existing.indent_of(host).unwrap_or("    "));
        insertions.push((existing.after_variables(host), variables));
        insertions.extend(model.map(|(offset, indent)| (offset, format!("\n{}", reindented(&test.text, indent)))));
        insertions.extend((!members.is_empty()).then(|| (offset, format!("{gap}{members}"))));
    } else {
        draft.contract = numbered(&draft.contract, "").find(|it| !existing.mentions(it)).unwrap_or_default();
        draft.test = Some(test);
        end += &format!("\n{}", contract(&draft));
    }
    end += &spaced(draft.declarations.iter());
    insertions.push((text.len(), if end.is_empty() || text.ends_with('\n') { end } else { format!("\n{end}") }));
    insertions.retain(|(_, text)| !text.is_empty());
    insertions.sort_by_key(|(offset, _)| *offset);
    Ok(Placed { name, insertions })
}

/// A file with the imports and the cheatcodes that a draft needs, but without its test.
///
/// # Errors
///
/// As [`place`].
pub(super) fn with_imports_and_cheatcodes(text: &str, draft: &Draft) -> Result<String, String> {
    let existing = Existing::read(text)?;
    let mut insertions = vec![(existing.after_imports(), imports(&draft.imports, Some(&existing)))];
    if let Some((cheatcodes, host)) = draft.cheatcodes.as_ref().zip(existing.contract(&draft.contract)) {
        let is_new = |it: &&Item| host.members.iter().all(|member| member.name != it.name);
        let variables = draft.variables.iter().filter(is_new).map(|variable| variable.text.as_str());
        insertions.push((existing.after_variables(host), variables.collect()));
        let interface =
            existing.contract(&cheatcodes.name).map(|interface| extension(&existing, interface, cheatcodes));
        insertions.push(interface.unwrap_or_else(|| (text.len(), format!("\n{}", cheatcodes.item().text))));
    }
    insertions.sort_by_key(|(offset, _)| *offset);
    Ok(Placed { name: String::new(), insertions }.with_line_ends_of(text).apply(text))
}

/// The insertion of the functions that an interface lacks. Overloads are told apart by their first parameter.
fn extension(existing: &Existing<'_>, interface: &ContractOutline, wanted: &Declaration) -> (usize, String) {
    let is_new = |member: &&String| {
        let parameters = member.find('(').unwrap_or_default();
        let end = member[parameters..].find([' ', ')']).map_or(member.len(), |at| parameters + at + 1);
        !existing.has(Some(interface), &member[..end])
    };
    let members = String::from_iter(wanted.members.iter().filter(is_new).map(|member| format!("    {member}\n")));
    let (offset, gap) = existing.end_of(interface);
    (offset, if members.is_empty() { members } else { format!("{gap}{members}") })
}

/// Removes the declarations that the file has, and renames those whose name means something else there.
fn name_declarations(existing: &Existing<'_>, draft: &mut Draft) {
    let mut open = std::mem::take(&mut draft.declarations);
    while !open.is_empty() {
        let Item { name: own, text } = open.remove(0);
        let is_present = |name: &str| existing.has(None, &renamed(&text, &own, name));
        let is_free = |name: &str| !existing.mentions(name) && !draft.in_scope.contains(name);
        let name = numbered(&own, "").find(|it| is_present(it) || is_free(it)).unwrap_or_default();
        if !is_present(&name) {
            draft.declarations.push(Item { text: renamed(&text, &own, &name), name: name.clone() });
        }
        let members =
            draft.variables.iter_mut().chain(&mut draft.set_up).chain(&mut draft.test).chain(&mut draft.helpers);
        for item in members.chain(&mut open).filter(|_| name != own) {
            item.text = renamed(&item.text, &own, &name);
        }
    }
}

/// Whether a contract has the draft's base, `setUp()` and variables, as far as it has those at all.
fn shares_world(existing: &Existing<'_>, contract: &ContractOutline, draft: &Draft) -> bool {
    let declares = |name: &str| contract.members.iter().any(|member| member.name == name);
    let has = |code: &str| existing.has(Some(contract), code);
    has(&head(&contract.name, draft))
        && draft.set_up.as_ref().map_or_else(|| !declares("setUp"), |it| has(&it.text))
        && draft.variables.iter().all(|variable| !declares(&variable.name) || has(&variable.text))
}

fn head(name: &str, draft: &Draft) -> String {
    format!("contract {name}{} {{", draft.base.as_ref().map(|base| format!(" is {base}")).unwrap_or_default())
}

fn contract(draft: &Draft) -> String {
    let comment = String::from_iter(draft.comment.iter().map(|it| format!("//{}\n", comment_line(it))));
    let variables = String::from_iter(draft.variables.iter().map(|variable| variable.text.as_str()));
    let members = variables + &spaced(draft.set_up.iter().chain(&draft.test).chain(&draft.helpers));
    format!("{comment}{}\n{}}}\n", head(&draft.contract, draft), members.trim_start_matches('\n'))
}

/// The import directives, without what an existing file has.
fn imports(imports: &[Import], existing: Option<&Existing<'_>>) -> String {
    let is_new = |word: &str| existing.is_none_or(|existing| !existing.mentions(word));
    let is_in_scope = |name: &str| existing.is_some_and(|existing| existing.has_in_scope(name));
    let mut aliases = numbered("Artifacts", "").filter(|it| is_new(it));
    let directive = |import: &Import| match import {
        Import::Names(names, path) => {
            let names = Vec::from_iter(names.iter().map(String::as_str).filter(|it| !is_in_scope(it)));
            let line = format!("import {{{}}} from {path};\n", names.join(", "));
            let broken = || format!("import {{\n    {}\n}} from {path};\n", names.join(",\n    "));
            (!names.is_empty()).then(|| if line.len() > WIDTH + 1 { broken() } else { line })
        }
        Import::Whole(path) => {
            Some(format!("import {path};\n")).filter(|line| existing.is_none_or(|existing| !existing.has(None, line)))
        }
        Import::Artifacts(path) => is_new(path)
            .then(|| format!("import {path} as {}; // For vm.getCode.\n", aliases.next().unwrap_or_default())),
    };
    imports.iter().filter_map(directive).collect()
}

/// A text with another unit in place of each four leading spaces.
fn reindented(text: &str, indent: &str) -> String {
    let line = |line: &str| {
        let rest = line.trim_start_matches("    ");
        indent.repeat((line.len() - rest.len()) / 4) + rest
    };
    text.split_inclusive('\n').map(line).collect()
}

/// Items, each after a blank line.
fn spaced<'a>(items: impl Iterator<Item = &'a Item>) -> String {
    items.map(|item| format!("\n{}", item.text)).collect()
}

/// A name, then the same with each number from 2.
fn numbered(name: &str, separator: &'static str) -> impl Iterator<Item = String> + use<> {
    let name = name.to_owned();
    (1_u32..).map(move |number| if number == 1 { name.clone() } else { format!("{name}{separator}{number}") })
}

#[cfg(test)]
mod tests;
