//! Parses the files of a configuration, and numbers their lines consecutively, so that one number names a file and a line.

use crate::project::{document, warning::ProjectWarning};
use oxc_allocator::Allocator;
use oxc_ast::ast::{Expression, Program};
use oxc_parser::{ParseOptions, Parser};
use oxc_span::SourceType;
use std::path::{Path, PathBuf};

/// The largest file that is parsed, in KiB. Heuristic.
const MAX_KIB: usize = 256;
/// The deepest nesting of brackets that is parsed. Heuristic.
const MAX_BRACKETS: usize = 256;
/// oxc recurses without a limit, and each byte can open a level. Only used pages take memory.
const STACK_PER_BYTE: usize = 2 << 10;
const MIN_STACK: usize = 2 << 20;

/// The loaded files, with their lines numbered consecutively. The first file keeps its original line numbers.
#[derive(Default)]
pub(in crate::project) struct SourceMap(Vec<Source>);

struct Source {
    path: PathBuf,
    /// The total line count of all earlier files.
    lines_before: usize,
    /// The offsets of its line breaks.
    breaks: Vec<usize>,
}

/// A parsed file.
pub(super) enum Syntax<'a> {
    Script(&'a Program<'a>),
    Json(&'a Expression<'a>),
}

/// A syntax error: its offset and message.
pub(super) type SyntaxError = (usize, String);

impl SourceMap {
    /// A warning at a line of the map, or about the first file.
    pub(in crate::project) fn warning(&self, line: Option<usize>, message: String) -> ProjectWarning {
        let source = self.0.iter().rfind(|source| source.lines_before < line.unwrap_or(1));
        let line = line.zip(source).map(|(line, source)| line - source.lines_before);
        ProjectWarning { file: source.map(|source| source.path.clone()), line, message }
    }

    /// Adds a file, and returns its index.
    pub(super) fn add(&mut self, path: &Path, text: &str) -> usize {
        let lines_before = self.0.last().map_or(0, |last| last.lines_before + last.breaks.len() + 1);
        let breaks = memchr::memchr2_iter(b'\n', b'\r', text.as_bytes()).filter(|at| !text[*at..].starts_with("\r\n"));
        self.0.push(Source { path: path.to_owned(), lines_before, breaks: breaks.collect() });
        self.0.len() - 1
    }

    pub(super) fn line(&self, file: usize, offset: usize) -> usize {
        let source = &self.0[file];
        source.lines_before + 1 + source.breaks.partition_point(|at| *at < offset)
    }

    pub(super) fn path(&self, file: usize) -> &Path {
        &self.0[file].path
    }
}

/// The text of a file that is small enough to be parsed.
pub(super) fn read(path: &Path) -> Result<String, String> {
    match document::read(path) {
        Ok(text) if text.len() > MAX_KIB << 10 => Err(format!("it is larger than {MAX_KIB} KiB")),
        result => result.map_err(|error| error.to_string()),
    }
}

/// The syntax tree, unless an error ended the parse, and the first error.
pub(super) fn parse<'a>(
    allocator: &'a Allocator,
    path: &Path,
    text: &str,
) -> (Option<Syntax<'a>>, Option<SyntaxError>) {
    if let Some(offset) = too_deep(text) {
        return (None, Some((offset, format!("brackets nest more than {MAX_BRACKETS} deep"))));
    }
    let text = allocator.alloc_str(text);
    let source_type = SourceType::from_path(path).unwrap_or(SourceType::unambiguous());
    let options = ParseOptions { allow_return_outside_function: true, ..ParseOptions::default() };
    let parser = Parser::new(allocator, text, source_type).with_options(options);
    let (syntax, errors) = stacker::grow(MIN_STACK + text.len() * STACK_PER_BYTE, || {
        if path.extension().is_some_and(|extension| extension == "json") {
            match parser.parse_expression() {
                Ok(expression) => (Some(Syntax::Json(allocator.alloc(expression))), Default::default()),
                Err(errors) => (None, errors),
            }
        } else {
            let parsed = parser.parse();
            let script = Syntax::Script(allocator.alloc(parsed.program));
            ((!parsed.fatal_error).then_some(script), parsed.diagnostics)
        }
    });
    let error = errors.first().map(|error| {
        let offset = error.labels.iter().map(|label| label.offset() as usize).max();
        (offset.unwrap_or(0), error.message.to_string())
    });
    (syntax, error)
}

/// The offset of the first bracket that nests too deeply.
fn too_deep(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    text.bytes().position(|byte| {
        match byte {
            b'(' | b'[' | b'{' => depth += 1,
            b')' | b']' | b'}' => depth = depth.saturating_sub(1),
            _ => {}
        }
        depth > MAX_BRACKETS
    })
}
