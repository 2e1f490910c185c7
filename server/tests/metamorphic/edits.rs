//! An [`Edit`] replaces a range of one source. Sabotages add no line, so a lens keeps its line number.

use solang_parser::pt::{
    CodeLocation, ContractPart, FunctionAttribute, FunctionTy, Mutability, SourceUnitPart, Visibility,
};
use std::{collections::BTreeMap, fmt, ops::Range};

/// Texts by their path from the project's root.
pub(super) type Sources = BTreeMap<String, String>;

/// The condition keeps solc from rejecting the code after it as unreachable.
pub(super) const REVERT: &str = "if (true) revert(\"sabotage\");";
pub(super) const ASSERT: &str = "assert(false);";
/// In DSTest, this sets a flag and does not revert.
pub(super) const FLAG: &str = "assertTrue(false);";

#[derive(Clone)]
pub(super) struct Edit {
    pub(super) file: String,
    /// The line of the affected lens, from 0.
    pub(super) line: usize,
    range: Range<usize>,
    text: String,
    place: String,
}

impl Edit {
    pub(super) fn sets_flag(&self) -> bool {
        self.text.trim() == FLAG
    }
}

impl fmt::Display for Edit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:{}: `{}` {}", self.file, self.line + 1, self.text.trim(), self.place)
    }
}

/// The sources after edits that do not overlap.
pub(super) fn applied<'a>(sources: &Sources, edits: impl IntoIterator<Item = &'a Edit>) -> Sources {
    let (mut sources, mut edits) = (sources.clone(), Vec::from_iter(edits));
    edits.sort_by_key(|edit| edit.range.start);
    for edit in edits.into_iter().rev() {
        sources.get_mut(&edit.file).unwrap().replace_range(edit.range.clone(), &edit.text);
    }
    sources
}

/// A named function with a body. Lines count from 0.
pub(super) struct Function {
    pub(super) file: String,
    pub(super) name: String,
    pub(super) line: usize,
    pub(super) contract_line: usize,
    /// Whether it is external or public, and may change state.
    pub(super) is_transaction: bool,
    start: usize,
    /// Without the braces.
    body: Range<usize>,
    may_leave_early: bool,
}

impl Function {
    pub(super) fn starting_with(&self, statement: &str) -> Edit {
        self.insert(self.body.start, format!(" {statement} "), "at the start of")
    }

    /// `None` if a successful call may not reach the end.
    pub(super) fn ending_with(&self, statement: &str) -> Option<Edit> {
        (!self.may_leave_early).then(|| self.insert(self.body.end, format!(" {statement} "), "at the end of"))
    }

    /// Adds a postcondition that is always true.
    pub(super) fn annotated(&self) -> Edit {
        // Without a tag of its own, the line would continue an `@inheritdoc` above it.
        self.insert(
            self.start,
            "/// @dev Always true.\n/// #if_succeeds old(block.number) <= block.number;\n".to_owned(),
            "above",
        )
    }

    fn insert(&self, at: usize, text: String, place: &str) -> Edit {
        Edit { file: self.file.clone(), line: self.line, range: at..at, text, place: format!("{place} {}", self.name) }
    }
}

/// The functions of all contracts in the files that parse.
pub(super) fn functions(sources: &Sources) -> Vec<Function> {
    let mut functions = Vec::new();
    for (file, text) in sources {
        let line = |offset: usize| text[..offset].matches('\n').count();
        for part in solang_parser::parse(text, 0).into_iter().flat_map(|(unit, _)| unit.0) {
            let SourceUnitPart::ContractDefinition(contract) = part else { continue };
            for part in &contract.parts {
                let ContractPart::FunctionDefinition(it) = part else { continue };
                let (FunctionTy::Function, Some(name), Some(body)) = (&it.ty, &it.name, &it.body) else { continue };
                let body = body.loc().start() + 1..body.loc().end() - 1;
                functions.push(Function {
                    file: file.clone(),
                    name: name.name.clone(),
                    line: line(it.loc.start()),
                    contract_line: line(contract.loc.start()),
                    is_transaction: !it.attributes.iter().any(rules_out_transactions),
                    start: it.loc.start(),
                    may_leave_early: ["return", "selfdestruct", "stop("]
                        .iter()
                        .any(|it| text[body.clone()].contains(it)),
                    body,
                });
            }
        }
    }
    functions
}

fn rules_out_transactions(attribute: &FunctionAttribute) -> bool {
    match attribute {
        FunctionAttribute::Visibility(it) => matches!(it, Visibility::Internal(_) | Visibility::Private(_)),
        FunctionAttribute::Mutability(it) => !matches!(it, Mutability::Payable(_)),
        _ => false,
    }
}

/// For each annotation that stands on one line, the edit that negates it.
pub(super) fn negations(sources: &Sources) -> Vec<Edit> {
    let mut edits = Vec::new();
    for (file, source) in sources {
        let mut offset = 0;
        for (line, text) in source.split_inclusive('\n').enumerate() {
            let start = offset;
            offset += text.len();
            let Some(range) = condition(text) else { continue };
            let subject = source[offset..].lines().next().unwrap_or_default().trim();
            edits.push(Edit {
                file: file.clone(),
                line,
                range: start + range.start..start + range.end,
                text: format!(" !({})", text[range].trim()),
                place: format!("in the annotation above `{subject}`"),
            });
        }
    }
    edits
}

/// The range of an annotation's condition in a line.
fn condition(line: &str) -> Option<Range<usize>> {
    let keywords = ["#if_succeeds", "#invariant", "#if_updated", "#assert"];
    let labelled = keywords.iter().find_map(|keyword| line.split_once(keyword))?.1.trim_start();
    let rest = match labelled.chars().next()? {
        '{' => labelled.split_once('}')?.1,
        '"' => labelled[1..].split_once('"')?.1,
        _ => labelled,
    };
    let start = line.len() - rest.len();
    Some(start..start + rest.find(';')?)
}
