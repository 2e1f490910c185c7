//! Ends a test at the call that the fixed code rejects, and expects its error.

use super::test_text::{TestText, TextEdit, start};
use crate::{
    check,
    draft::{Draft, Functions, Target},
    model::{simple, uses},
    nearest::in_pattern,
    old_version::OldForm,
    placement,
    script::{Needs, Script},
    verify::{CompiledTest, FailedCall},
    write::Writer,
};
use bellwether_source::project::Project;
use bellwether_syntax::{Syntax, Tree, tokens::tokens};
use bellwether_world::{harness::Harness, input::Sequence};
use heck::ToSnakeCase;
use std::path::Path;

/// The text of a file in which a test expects an error.
pub(super) struct Expecting {
    pub(super) text: String,
    /// The test's name in that text.
    pub(super) name: String,
    pub(super) error: String,
}

/// Makes a test expect the error of a call. `others` are the file's other generated tests.
pub(super) fn pinned(
    test: &CompiledTest<'_>,
    written: &TestText<'_>,
    call: &FailedCall,
    file: (&Path, &Project),
    others: &[String],
) -> Result<Expecting, String> {
    let (expectation, error, draft) = expectation(test, &call.node.output, file).ok_or("its setup fails")?;
    if let Some(other) = test.test_of_broken_function(&call.node, others) {
        return Err(format!("{other} now fails with {error} too, and no test gets through that function"));
    }
    let at = call.statement.ok_or("a modifier reverts")?;
    let mut edits = ending_at(written, at, &expectation);
    let old_name = written.function.name();
    let name = new_name(written, at).filter(|name| !uses(written.text, name));
    edits.extend(head(written, name.as_deref()));
    if written.body[at + 1..].iter().any(|later| state_changing_function(*later).is_some()) {
        edits.extend(comparison_with_model(written).map(|range| (range, String::new())));
    }
    let text = placement::with_imports_and_cheatcodes(&written.edited(edits), &draft)?;
    Ok(Expecting { text, name: name.unwrap_or_else(|| old_name.to_owned()), error })
}

/// The statement that expects some revert data, its argument, and a draft with the imports for that.
fn expectation(
    test: &CompiledTest<'_>,
    data: &[u8],
    (path, project): (&Path, &Project),
) -> Option<(String, String, Draft)> {
    let harness = Harness::new(test.build.clone(), test.programs.clone(), test.contract).ok()?;
    let script = Script::of(&harness, &Sequence { setup: harness.setup.clone(), transactions: Vec::new() });
    let target = Target {
        project,
        path,
        is_in_place: true,
        is_self_contained: true,
        imports_types: true,
        uses_framework: true,
        old_form: OldForm::Inline,
        old_versions: &[],
    };
    let (frame, needs) = (target.frame(&harness, &script).ok()?, Needs::default());
    let mut writer = Writer::new((&harness, project, &frame.framework), (&script, &needs), frame.types(&harness), None);
    writer.only_inherit(&harness.set_up(&mut harness.executor(), &harness.setup, |_| {}).1?);
    let error = if data.is_empty() { String::new() } else { check::error(&writer, data).argument };
    let test = Some(("test", &[][..], vec![simple!("vm.expectRevert({error})")]));
    let functions =
        Functions { set_up: Vec::new(), test, parameter: String::new(), attributes: String::new(), message: "" };
    let draft = frame.draft(&writer, &script, functions);
    let lines =
        Vec::from_iter(draft.test.as_ref()?.text.lines().map(|line| line.strip_prefix("        ").unwrap_or(line)));
    let statement = lines[1..lines.len() - 1].join("\n");
    Some((statement, if error.is_empty() { "an empty error".to_owned() } else { error }, draft))
}

/// The edits after which a test ends with the statement at an index, after an expectation. That may replace an open one.
fn ending_at(test: &TestText<'_>, at: usize, expectation: &str) -> Vec<TextEdit> {
    let statement = test.body[at];
    let is_low_level = statement.descendants().filter_map(Tree::as_call).any(|call| call.is_low_level());
    let call = match statement.syntax() {
        // An expected revert counts as a success, which the next statement requires.
        _ if is_low_level => {
            test.text[start(statement)..test.end(*test.body.get(at + 1).unwrap_or(&statement))].to_owned()
        }
        Syntax::Let { value, .. } if value.exists() => format!("{};", test.code(value)),
        _ => test.text[start(statement)..test.end(statement)].to_owned(),
    };
    let newline = test.newline(statement);
    let first = test.body[at - usize::from(test.expects_any_revert(at))];
    test.ending(start(first), format!("{}{newline}{call}", expectation.replace('\n', &newline)))
}

/// The name of the function that a statement calls in a contract, unless that is a view or a cheatcode.
fn state_changing_function(statement: Tree<'_>) -> Option<&str> {
    let is_cheatcode = |function: Tree<'_>| matches!(function.syntax(), Syntax::Member { base, .. } if matches!(base.name(), "vm" | "cheatcodes"));
    let calls = statement.descendants().filter_map(Tree::as_call);
    let mut calls = calls.filter(|call| call.is_external() && !call.is_low_level() && call.may_change_state());
    calls.find(|call| !is_cheatcode(call.function())).map(|call| call.function().last_name())
}

/// A name that says which function reverts. `None` if the test has such a name.
fn new_name(test: &TestText<'_>, at: usize) -> Option<String> {
    let function = state_changing_function(test.body[at])?;
    let name = test.function.name();
    let words = name.to_snake_case();
    let rest = words.strip_prefix(&format!("test_{}_", function.to_snake_case())).unwrap_or_default();
    if rest.starts_with("reverts") {
        return None;
    }
    // The name may state the call that causes the failure.
    let mut earlier = test.body[..at].iter().rev().filter_map(|statement| state_changing_function(*statement));
    let cause = earlier.find(|earlier| rest.starts_with(&format!("after_{}_", earlier.to_snake_case())));
    let expectation = match cause {
        Some(cause) => format!("reverts after {cause}"),
        None if rest.starts_with("twice_") => "reverts the second time".to_owned(),
        None => "reverts".to_owned(),
    };
    Some(in_pattern(name, function, &[expectation]))
}

/// The edits of a test's head: its new name, and no `view`, since an expectation changes state.
fn head(test: &TestText<'_>, new_name: Option<&str>) -> Vec<TextEdit> {
    let offset = start(test.function);
    let mut edits = Vec::new();
    for token in tokens(&test.text[offset..start(test.body[0])]) {
        let range = offset + token.start..offset + token.end();
        match new_name {
            Some(name) if token.text == test.function.name() => edits.push((range, name.to_owned())),
            _ if matches!(token.text, "view" | "pure") => edits.push((range.start - 1..range.end, String::new())),
            _ => {}
        }
    }
    edits
}

/// The line of a test's comment that compares it with its model. That is false once the test has lost its last call.
fn comparison_with_model(test: &TestText<'_>) -> Option<std::ops::Range<usize>> {
    let before = &test.text[..start(test.function)];
    let comment = before.rfind('}').unwrap_or_default();
    let line = comment + before[comment..].find("/// Like ")?;
    let rest = &before[line + before[line..].find('\n')?..];
    Some(line..before.len() - rest.trim_start().len())
}
