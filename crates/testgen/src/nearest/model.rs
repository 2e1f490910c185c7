//! The [`Model`] of an edit is the test that it is most like. Their [`Difference`] names the edit.

use super::{
    line::Line,
    recorded::{Suite, Test},
    replayer::Replayer,
};
use bellwether_world::{
    harness::Harness,
    input::{CallId, InstanceId},
};
use std::cmp::Reverse;

/// The most functions in which an edit that is still like its model differs from it. Heuristic.
const MAX_DIFFERENCE: usize = 2;

#[derive(Debug, Clone)]
pub(crate) struct Model {
    /// Its index among the tests of its suite.
    index: usize,
    pub(crate) name: String,
    /// The name whose separators and case the edit follows.
    pub(super) pattern: String,
    pub(crate) visibility: &'static str,
    pub(crate) indent: String,
    /// Whether it calls the failing function.
    pub(super) calls_last: bool,
    /// Whether it makes the same calls, and fails.
    pub(crate) fails_alike: bool,
    /// `None` if a comparison would not help a reader.
    pub(super) difference: Option<Difference>,
    /// The function without whose call the failure goes away.
    pub(super) cause: Option<String>,
}

/// What an edit does before its last call, unlike its model.
#[derive(Debug, Clone)]
pub(super) enum Difference {
    /// Nothing that matters: the model breaks the rule too, but does not check it.
    OnlyCheck,
    Added(Vec<String>),
    Dropped(Vec<String>),
}

impl Model {
    /// The model of lines that end with a call of `last`.
    pub(super) fn of(suite: &Suite, lines: &[Line], last: CallId) -> Option<Self> {
        let likeness = |test: &Test| {
            let calls_last = test.quotes.iter().flat_map(|quote| &quote.calls).any(|call| call.call == last);
            (calls_last, shared(test, lines), Reverse(test.quotes.len()))
        };
        let (index, test) = suite.tests.iter().enumerate().rev().max_by_key(|(_, test)| likeness(test))?;
        let (calls_last, shared, _) = likeness(test);
        (calls_last || shared > 0).then(|| Self {
            index,
            name: test.name.clone(),
            pattern: pattern(suite, &test.name).to_owned(),
            visibility: test.visibility,
            indent: test.indent.clone(),
            calls_last,
            fails_alike: !test.has_passed && shared == lines.len(),
            difference: None,
            cause: None,
        })
    }

    /// Finds what makes these lines fail where the model does not.
    pub(super) fn compare(&mut self, suite: &Suite, lines: &[Line], replayer: &mut Replayer<'_>) {
        let world = &suite.world;
        let Some((last, earlier)) = lines.split_last() else { return };
        let test = &suite.tests[self.index];
        let theirs = Vec::from_iter(test.quotes.iter().cloned().map(Line::Kept));
        let end = theirs.iter().rposition(|line| line.function(world) == last.function(world));
        let theirs_earlier = &theirs[..end.unwrap_or(theirs.len())];
        let added = only_in(world, earlier, theirs_earlier);
        let mut dropped = only_in(world, theirs_earlier, earlier);
        let remaining = only_in(world, lines, &[]);
        dropped.retain(|function| !remaining.contains(function));

        let shared = shared(test, lines);
        let is_subset = shared == lines.len();
        let has_much_in_common = shared > 0 && lines.len() - shared <= shared + 1;
        self.difference = if !self.calls_last || !has_much_in_common {
            None
        } else if added.is_empty() && replayer.is_evident && replayer.up_to_violation(theirs.clone()).is_some() {
            Some(Difference::OnlyCheck)
        } else if (1..=MAX_DIFFERENCE).contains(&added.len()) {
            Some(Difference::Added(added.clone()))
        } else if is_subset && (1..=MAX_DIFFERENCE).contains(&dropped.len()) {
            Some(Difference::Dropped(dropped))
        } else {
            None
        };
        let cause = replayer.cause(lines).and_then(|line| only_in(world, std::slice::from_ref(line), &[]).pop());
        self.cause = cause.filter(|cause| added.contains(cause));
    }
}

/// The number of lines that are statements of a test.
fn shared(test: &Test, lines: &[Line]) -> usize {
    lines.iter().filter(|line| test.quotes.iter().any(|quote| line.is(quote))).count()
}

/// A name such as `testClaim` does not show how its project separates the parts of longer ones, so another test's does.
fn pattern<'s>(suite: &'s Suite, model: &'s str) -> &'s str {
    let has_parts = |name: &&str| name.trim_start_matches("test").trim_start_matches('_').contains('_');
    let with_parts = Vec::from_iter(suite.tests.iter().map(|test| test.name.as_str()).filter(has_parts));
    let is_usual = 3 * with_parts.len() >= suite.tests.len();
    with_parts.first().filter(|_| is_usual && !has_parts(&model)).map_or(model, |name| name)
}

/// The names of the contract's functions that some lines call more often than others do.
fn only_in(world: &Harness, lines: &[Line], others: &[Line]) -> Vec<String> {
    let functions = |lines: &[Line]| {
        let calls = lines.iter().flat_map(Line::calls).map(|call| call.call);
        let is_own = |call: &CallId| {
            world.cheat_step(*call).is_none()
                && (call.target == InstanceId::MAIN || !world.calls.instance(call.target).interface.is_token())
        };
        Vec::from_iter(calls.filter(is_own).map(|call| world.calls.function(call).name.clone()))
    };
    let (mut left, mut names) = (functions(others), Vec::new());
    for name in functions(lines) {
        match left.iter().position(|other| *other == name) {
            Some(at) => drop(left.remove(at)),
            None if names.contains(&name) => {}
            None => names.push(name),
        }
    }
    names
}
