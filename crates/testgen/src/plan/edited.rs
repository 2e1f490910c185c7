//! Writes the body of a test from the lines of an [`Edit`].

use super::{
    Plan,
    wording::{bug_lines, outcome},
};
use crate::{
    error::RegressionError,
    model::{ExpectedEnd, Statement, TestStep},
    nearest::{Edit, Line, with_same_calls},
    script::{Needs, transaction},
    write::Writer,
};
use alloy_primitives::U256;
use bellwether_world::{harness::Harness, world::is_actor};
use std::{collections::BTreeMap, ops::Range, sync::Arc};

const LAST_IS_HELPER: RegressionError = RegressionError::NotVisible { why: "its last call is inside a helper" };

impl Plan<'_> {
    /// The plan that writes its steps as the lines of an edit, in the world of its test contract.
    pub(crate) fn edited(&self, edit: Arc<Edit>) -> Self {
        let mut balances = BTreeMap::<_, U256>::new();
        for call in self
            .script
            .own()
            .iter()
            .filter_map(transaction)
            .flat_map(|call| std::iter::once(call).chain(call.callback_calls()))
        {
            if is_actor(call.sender) && !call.value.is_zero() {
                *balances.entry(call.sender).or_default() += call.value;
            }
        }
        let blocks = self.harness.calls.block_reads.number;
        let (function, expectation) = self.name.trim_start_matches("test_").rsplit_once('_').unwrap_or_default();
        let expectation = self.finding().and_then(outcome).unwrap_or(expectation);
        let name = edit.name(function, expectation).unwrap_or_else(|| self.name.clone());
        let likeness = edit.comment();
        let bug = self.finding().map(|finding| bug_lines(finding, &self.replay.last, likeness.is_some()));
        // The rest of the comment has the rule and forge's settings.
        let settings = self.comment.iter().filter(|line| line.starts_with("forge-config")).cloned();
        let comment = likeness.into_iter().chain(bug.unwrap_or_default()).chain(settings).collect();
        Self { needs: Needs { balances, blocks, ..Needs::default() }, name, comment, edit: Some(edit), ..self.clone() }
    }

    /// A pin with the statements of the project's tests that make the same calls. `None` if there are none.
    pub(crate) fn with_quotes(&self, world: &Arc<Harness>) -> Option<Self> {
        let (edit, mut plan) = (with_same_calls(world, &self.script)?, self.clone());
        let is_mark = Vec::from_iter(self.script.steps.iter().map(|step| world.is_mark(step)));
        let mut marks = [is_mark.iter(), is_mark.iter()];
        plan.script.steps.retain(|_| marks[0].next() == Some(&false));
        plan.replay.steps.retain(|_| marks[1].next() == Some(&false));
        Some(Self { edit: Some(Arc::new(edit)), ..plan })
    }

    /// The lines with the index of their last step. A line without a call has that of the next one.
    fn positions<'e>(&self, edit: &'e Edit) -> impl Iterator<Item = (usize, &'e Line)> {
        edit.lines.iter().scan(self.script.inherited, |next, line| {
            *next += line.calls().len();
            Some((*next - usize::from(!line.calls().is_empty()), line))
        })
    }

    /// The steps for the lines that end in a range of the script, but for the last line.
    pub(super) fn edited_steps(&self, writer: &mut Writer<'_>, edit: &Edit, range: Range<usize>) -> Vec<TestStep> {
        let lines =
            Vec::from_iter(self.positions(edit).take(edit.lines.len() - 1).filter(|(at, _)| range.contains(at)));
        let mut steps = Vec::new();
        for run in lines.chunk_by(|one, next| matches!((one.1, next.1), (Line::Added(_), Line::Added(_)))) {
            match run[0] {
                (_, Line::Kept(quote)) => steps.push(writer.quote(quote)),
                (first, Line::Added(_)) => steps.extend(self.plain_steps(writer, first..first + run.len())),
            }
        }
        steps
    }

    /// The last step, if it is a call of a helper. Only a check that follows the whole helper can be written.
    pub(super) fn last_helper(
        &self,
        writer: &mut Writer<'_>,
        edit: &Edit,
    ) -> Result<Option<TestStep>, RegressionError> {
        let Some(Line::Kept(quote)) = edit.lines.last() else { return Ok(None) };
        if quote.call.is_some() {
            writer.last_call_text.clone_from(&quote.call);
            return Ok(None);
        }
        let (mut step, check) = (writer.quote(quote), self.check(writer)?);
        let reads_earlier = !check.earlier.is_empty() || !check.before.is_empty() && quote.calls.len() > 1;
        if check.ending != ExpectedEnd::Succeeds(None) || reads_earlier || check.again.is_some() || check.omits_call {
            return Err(LAST_IS_HELPER);
        }
        step.prepare.extend(check.before);
        step.then.extend((!check.after.is_empty()).then_some(Statement::Blank).into_iter().chain(check.after));
        Ok(Some(step))
    }
}
