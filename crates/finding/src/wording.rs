//! Puts a confirmed violation into words: its title, its message and its comparison. Nothing is decided here.

use super::{
    behind_proxy,
    compared::compared,
    confirmed::Confirmed,
    explain::because,
    identity,
    ignore::ignored,
    model::{Discovery, Finding, TextRange},
    overwritten::owner,
    story::Story,
    summary::Summary,
};
use bellwether_evm::{
    code::{Line, Lines},
    evm::BlockVisit,
};
use bellwether_oracle::{
    oracle::{Cause, Violation},
    witness::Witness,
};
use bellwether_source::{
    compile::{SourceId, Span},
    project::Level,
};
use bellwether_world::{
    harness::Harness,
    input::{Sequence, SetupStep},
};
use std::{collections::BTreeSet, sync::Arc};

pub(super) fn finding(
    harness: &Arc<Harness>,
    confirmed: Confirmed,
    story: Story,
    summary: Summary,
    level: Level,
    discovery: Discovery,
) -> Finding {
    let Confirmed { sequence, violation, witness, replay, call_site, is_open_upgrade, turning_point } = confirmed;
    let place = call_site.unwrap_or(violation.place);
    let source = harness.build.source(place.source);
    let plain_title = title(harness, &violation, &witness, is_open_upgrade);
    let what = behind_proxy::title(harness, &witness, sequence.transactions.last(), plain_title);
    let comparison = match &witness.annotation {
        Some(annotation) => super::annotation::comparison(annotation, harness),
        None => compared(harness, &violation, &witness.values),
    };
    Finding {
        id: identity::id(harness, &violation),
        violation,
        level: level.max(witness.most()),
        most: witness.most(),
        ignored: ignored(&harness.build, &violation, &[]),
        because: because(harness, &sequence, &witness, &comparison),
        witness: Arc::new(witness),
        comparison,
        contract: harness.compiled().name.clone(),
        file: source.name.clone(),
        path: source.path.clone(),
        span: place.span,
        lines: text_range(harness, place.source, place.span),
        message: format!("{what}: {}{}", setup_prefix(harness, &sequence), story.calls(", ")),
        what,
        discovery,
        summary: summary.of(harness, &sequence, &story),
        call_site,
        sequence,
        passed: lines_of(harness, &replay.last_blocks),
        blocks: replay.blocks,
        line_values: Arc::default(),
        cause: Arc::default(),
        shrunk: false,
        story,
        turning_point,
        stored: None,
        harness: harness.clone(),
    }
}

fn title(harness: &Harness, violation: &Violation, witness: &Witness, is_open_upgrade: bool) -> String {
    if let Some(title) =
        witness.annotation.as_ref().and_then(|annotation| super::annotation::title(annotation, harness))
    {
        return title;
    }
    match &witness.blame {
        _ if is_open_upgrade => "anyone can upgrade the contract".to_owned(),
        Some(blame) => blame.title.to_owned(),
        None => title_of_cause(harness, violation.cause),
    }
}

/// The lines of these blocks, in order.
fn lines_of(harness: &Harness, blocks: &[BlockVisit]) -> Vec<Line> {
    let lines = Lines::of(&harness.build, &harness.programs);
    let all: BTreeSet<Line> = blocks.iter().flat_map(|visit| lines.of_block(visit.program, visit.block)).collect();
    all.into_iter().collect()
}

/// The title for a cause. A collision's title names both variables.
fn title_of_cause(harness: &Harness, cause: Cause) -> String {
    let Cause::Collision(own, written) = cause else { return cause.describe().to_owned() };
    format!("{} is written as {}", owner(harness, own), owner(harness, written))
}

/// The range in lines and columns.
pub(super) fn text_range(harness: &Harness, source: SourceId, span: Span) -> TextRange {
    let source = harness.build.source(source);
    let (line, column) = source.lines.position(&source.text, span.start);
    let (end_line, end_column) = source.lines.position(&source.text, span.end);
    TextRange { line, column, end_line, end_column }
}

/// The test functions that build a finding's state, as a prefix for its list of calls.
fn setup_prefix(harness: &Harness, Sequence { setup, transactions }: &Sequence) -> String {
    if transactions.is_empty() && harness.repeated_test(setup).is_none() {
        return String::new();
    }
    if harness.recorded().is_some() {
        let test = harness.repeated_test(setup).map(|test| format!("part of the test {test:?}, "));
        return format!("recorded fixture, {}", test.unwrap_or_default());
    }
    let Some(suite) = harness.suite() else { return String::new() };
    let whole = setup.steps().iter().filter_map(|step| match step {
        SetupStep::Call(call) if harness.is_test_call(call.call) => {
            Some(format!("{}.{}(), ", suite.name, harness.calls.function(call.call).name))
        }
        _ => None,
    });
    whole.chain(harness.repeated_test(setup).map(|test| format!("part of {}(), ", test.escape_debug()))).collect()
}
