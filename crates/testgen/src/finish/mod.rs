//! Finishes a regression test once its bug is fixed. A test states the likely fix. If the fixed code rejects one of its calls, the
//! test now ends there and [expects that error](revert). If it only knew the values that the bug leaves, it now asserts
//! [the right ones](values).

mod revert;
mod test_text;
mod values;

use super::verify::{CompiledTest, FailedCall, VerifiedEnd};
use bellwether_evm::evm::CHEATCODE_ADDRESS;
use bellwether_finding::ending;
use bellwether_source::{compile::Compiler, project::Project};
use bellwether_world::{harness::Harness, input::Sequence};
use std::{fmt, path::Path};
use test_text::TestText;

/// What a test needs after the fix.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Finished {
    /// It passes, and has nothing to add.
    AsItIs,
    /// It passes with this text of its file, in which it has this name.
    Pinned { text: String, name: String, behaviour: Behaviour },
}

/// What the fixed code does.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Behaviour {
    /// It reverts with this error.
    Reverts(String),
    /// It leaves other values. Each is an equation in Solidity.
    Leaves(Vec<String>),
}

impl fmt::Display for Behaviour {
    /// Writes a predicate, such as `reverts with Vault.Locked.selector`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Reverts(error) => write!(f, "reverts with {error}"),
            Self::Leaves(values) => write!(f, "leaves {}", values.join(" and ")),
        }
    }
}

/// Runs the test `name` of a file on the current code, and pins what that does. `world` is a world of the tested contract in the
/// current build, and `others` are the other tests that were generated for the file.
///
/// # Errors
///
/// Why the test cannot be finished, as a clause.
pub fn finish(
    world: &Harness,
    (path, text): (&Path, &str),
    name: &str,
    others: &[String],
    project: &Project,
    compiler: &mut Compiler,
) -> Result<Finished, String> {
    let (test, end) = compile_and_run(world, (path, text), name, project, compiler)?;
    // The build has a file's text without its byte order mark.
    let source = &test.build.source(test.build.contract(test.contract).source).text;
    let byte_order_mark = &text[..text.len().saturating_sub(source.len())];
    let written = TestText::new(source, test.function());
    let mut run = |text: &str, name: &str| compile_and_run(world, (path, text), name, project, compiler).map(|it| it.1);

    let rejected = match end {
        VerifiedEnd::NotRun(why) => return Err(why),
        VerifiedEnd::Passed(mut pass) => pass.reverted.pop().filter(|call| {
            call.statement.is_some_and(|at| written.expects_any_revert(at)) && !call.node.output.is_empty()
        }),
        VerifiedEnd::Failed(failure) => {
            let is_rejected = |call: &FailedCall| call.statement.is_some() && call.node.target != CHEATCODE_ADDRESS;
            let ending = ending(world, &failure.outcome);
            let call = failure.call.filter(is_rejected);
            Some(call.ok_or_else(|| format!("it still fails ({ending}); state there what the fixed code does"))?)
        }
    };
    let (changed, name, behaviour) = match rejected {
        Some(call) => {
            let expecting = revert::pinned(&test, &written, &call, (path, project), others)?;
            (expecting.text, expecting.name, Behaviour::Reverts(expecting.error))
        }
        None => match values::pinned(&written, |probe| run(probe, name)) {
            Some((changed, values)) => (changed, name.to_owned(), Behaviour::Leaves(values)),
            None => return Ok(Finished::AsItIs),
        },
    };
    match (run(&changed, &name)?, behaviour) {
        (VerifiedEnd::Passed(_), behaviour) => {
            Ok(Finished::Pinned { text: byte_order_mark.to_owned() + &changed, name, behaviour })
        }
        (_, Behaviour::Reverts(error)) => {
            Err(format!("a call inside of a helper or a loop now reverts with {error}; state that there"))
        }
        (_, Behaviour::Leaves(_)) => Ok(Finished::AsItIs),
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
