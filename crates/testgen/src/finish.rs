//! Finishes a regression test once its bug is fixed. A test states the likely fix. If the fixed code rejects one of its calls, the
//! test now ends there and expects that error.

use super::{
    check,
    draft::{Draft, Functions, Target},
    model::{simple, uses},
    old_version::OldForm,
    placement,
    progress::statements,
    script::{Needs, Script},
    verify::{CompiledTest, FailedCall, VerifiedEnd},
    write::Writer,
};
use bellwether_evm::evm::CHEATCODE_ADDRESS;
use bellwether_finding::ending;
use bellwether_source::{
    compile::{Compiler, Span},
    project::Project,
};
use bellwether_syntax::{Syntax, Tree, tokens::tokens};
use bellwether_world::{harness::Harness, input::Sequence};
use std::{ops::Range, path::Path};

/// What a test needs after the fix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finished {
    /// It passes, and has nothing to add.
    AsItIs,
    /// It passes with this text of its file, in which it expects `error`.
    Pinned { text: String, error: String },
}

/// Runs the test `name` of a file on the current code, and pins the error with which one of its calls reverts. `world` is a
/// world of the tested contract in the current build.
///
/// # Errors
///
/// Why the test cannot be finished, as a clause.
pub fn finish(
    world: &Harness,
    (path, text): (&Path, &str),
    name: &str,
    project: &Project,
    compiler: &mut Compiler,
) -> Result<Finished, String> {
    let mut run = |text: &str| compile_and_run(world, (path, text), name, project, compiler);
    let (test, end) = run(text)?;
    let body = statements(test.function());
    let is_open =
        |at: usize| at > 0 && span(body[at - 1]).text(text).trim_end_matches(';').ends_with(".expectRevert()");
    let (call, at) = match end {
        VerifiedEnd::NotRun(why) => return Err(why),
        VerifiedEnd::Passed(mut reverted) => match reverted.pop() {
            Some(call @ FailedCall { statement: Some(at), .. }) if is_open(at) && !call.node.output.is_empty() => {
                (call, at)
            }
            _ => return Ok(Finished::AsItIs),
        },
        VerifiedEnd::Failed(failure) => match failure.call {
            Some(call @ FailedCall { statement: Some(at), .. }) if call.node.target != CHEATCODE_ADDRESS => (call, at),
            _ => {
                return Err(format!(
                    "it still fails ({}); state there what the fixed code does",
                    ending(world, &failure.outcome)
                ));
            }
        },
    };

    let (expectation, error, draft) =
        expectation(&test, &call.node.output, (path, project)).ok_or("its setup fails")?;
    // The build has a file's text without its byte order mark.
    let source = &test.build.source(test.build.contract(test.contract).source).text;
    let changed = ending_at(source, &body, at, (&expectation, is_open(at)));
    let changed = placement::with_imports_and_cheatcodes(&changed, &draft)?;
    let changed = text[..text.len().saturating_sub(source.len())].to_owned() + &changed;
    match run(&changed)?.1 {
        VerifiedEnd::Passed(_) => Ok(Finished::Pinned { text: changed, error }),
        _ => Err(format!("a call inside of a helper or a loop now reverts with {error}; state that there")),
    }
}

/// Runs a test on the current code. Returns how it fails; `None` if it passes.
///
/// # Errors
///
/// Why it cannot be run, as a clause.
pub fn run_test(
    world: &Harness,
    file: (&Path, &str),
    name: &str,
    project: &Project,
    compiler: &mut Compiler,
) -> Result<Option<String>, String> {
    match compile_and_run(world, file, name, project, compiler)?.1 {
        VerifiedEnd::Passed(_) => Ok(None),
        VerifiedEnd::Failed(failure) => Ok(Some(ending(world, &failure.outcome))),
        VerifiedEnd::NotRun(why) => Err(why),
    }
}

fn compile_and_run<'a>(
    world: &'a Harness,
    file: (&Path, &str),
    name: &'a str,
    project: &Project,
    compiler: &mut Compiler,
) -> Result<(CompiledTest<'a>, VerifiedEnd), String> {
    let planned = Sequence { setup: world.setup.clone(), transactions: Vec::new() };
    let test = CompiledTest::of((world, &planned), project, compiler, &[file], name);
    let test = test.map_err(|error| error.reason())?.ok_or("its compiler is not installed")?;
    let end = test.run(0).map_err(|error| error.reason())?;
    Ok((test, end))
}

fn span(code: Tree<'_>) -> Span {
    code.span().unwrap_or_default()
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

/// A file's text in which a test ends with the statement at an index, after an expectation. That may replace an open one.
fn ending_at(text: &str, body: &[Tree<'_>], at: usize, (expectation, is_open): (&str, bool)) -> String {
    // A span may leave out its semicolon.
    let end = |code: Tree<'_>| span(code).end as usize + usize::from(text[span(code).end as usize..].starts_with(';'));
    let (start, last) = (span(body[at]).start as usize, body[body.len() - 1]);
    let indent = text[..start].rsplit('\n').next().filter(|line| line.trim().is_empty()).unwrap_or(" ");
    let newline = format!("{}{indent}", if text.contains("\r\n") { "\r\n" } else { "\n" });
    let is_low_level = body[at].descendants().filter_map(Tree::as_call).any(|call| call.is_low_level());
    let call = match body[at].syntax() {
        // An expected revert counts as a success, which the next statement requires.
        _ if is_low_level => text[start..end(*body.get(at + 1).unwrap_or(&last))].to_owned(),
        Syntax::Let { value, .. } if value.exists() => format!("{};", span(value).text(text)),
        _ => text[start..end(body[at])].to_owned(),
    };
    let first = span(body[at - usize::from(is_open)]).start as usize;
    let mut kept = format!("{}{newline}{call}", expectation.replace('\n', &newline));
    let mut edits: Vec<(Range<usize>, String)> = vec![(first..end(last), kept.clone())];

    // The values that only the removed assertions compared are no longer read.
    for earlier in (0..at - usize::from(is_open)).rev() {
        let statement = body[earlier];
        let changes_state = statement.descendants().filter_map(Tree::as_call).any(|call| call.may_change_state());
        let is_unused = statement.declares().next().is_some() && statement.declares().all(|it| !uses(&kept, it.name()));
        match statement.syntax() {
            Syntax::Let { value, .. } if is_unused && changes_state => {
                edits.push((span(statement).start as usize..span(value).start as usize, String::new()));
                kept += span(value).text(text);
            }
            _ if is_unused => {
                edits.push((span(statement).start as usize..span(body[earlier + 1]).start as usize, String::new()));
            }
            _ => kept += &format!(";{}", span(statement).text(text)),
        }
    }
    // An expectation changes state.
    let head = span(body[0].enclosing_function()).start as usize..span(body[0]).start as usize;
    let mutability = tokens(&text[head.clone()]).into_iter().find(|it| matches!(it.text, "view" | "pure"));
    edits.extend(mutability.map(|it| (head.start + it.start - 1..head.start + it.end(), String::new())));
    edits.into_iter().fold(text.to_owned(), |mut text, (range, new)| {
        text.replace_range(range, &new);
        text
    })
}
