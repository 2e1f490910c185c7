//! Chooses a function's example, and collects its facts.

use super::{
    access, amounts, books, effects, example,
    model::{Fact, Facts, Topic},
    names::{Names, first_of},
    region::Region,
    replayer::{Replayer, Run},
    survey::Survey,
    switches, time,
};
use crate::{cells::Cells, learn::Explored, reader::Reader, terms::Terms};
use bellwether_evm::evm::{Executor, Snapshot};
use bellwether_finding::{RevertCause, Signatures};
use bellwether_source::compile::SourceRange;
use bellwether_world::{
    harness::Harness,
    input::{InstanceId, Sequence, Transaction, Type},
};
use std::{cmp::Reverse, collections::BTreeSet, sync::Arc};

// These limits are heuristics.
/// With the example's own line, there are ten.
const MAX_FACTS: usize = 9;
/// The most worlds that are searched for an example, and the most candidates that are compared in one.
const MAX_WORLDS: usize = 2;
const MAX_CANDIDATES: usize = 40;
/// The most calls before the example that are named.
const MAX_EARLIER: usize = 6;
/// The topics that are left out first.
const LEAST_NEEDED: [Topic; 5] = [Topic::Emits, Topic::Returns, Topic::Also, Topic::Rounds, Topic::Again];

/// The code of a world as it was before an edit.
pub struct Baseline {
    /// It deploys the old code.
    pub executor: Executor,
    pub genesis: Snapshot,
    pub terms: Terms,
}

/// The function to explain.
pub struct Question<'a> {
    pub definition: SourceRange,
    pub seed: u64,
    /// Its edited lines, which the example should run.
    pub edited: &'a [u32],
    /// The calls in which the behaviour diff has seen a change, each with its world.
    pub changes: Vec<(Arc<Harness>, Sequence)>,
    pub baseline: &'a dyn Fn(&Harness) -> Option<Baseline>,
    /// Whether to end the search for an example.
    pub stop: &'a dyn Fn() -> bool,
}

/// The facts of a function in the best of its contract's worlds; `None` without a world.
pub fn explain(worlds: &[Explored], question: &Question<'_>) -> Option<Facts> {
    let mut worlds = Vec::from_iter(worlds.iter().filter(|world| world.harness.proxied().is_none()));
    // The project's own deployment comes first.
    worlds.sort_by_key(|world| world.harness.suite().is_none());
    let mut best: Option<Facts> = None;
    for world in worlds.into_iter().take(MAX_WORLDS) {
        let facts = in_world(world, question);
        let has_effect =
            |fact: &Fact| matches!(fact.topic, Topic::Moves | Topic::Sets | Topic::Clears | Topic::Returns);
        let is_enough = facts.facts.iter().any(has_effect);
        if is_enough || best.as_ref().is_none_or(|best| facts.facts.len() > best.facts.len()) {
            best = Some(facts);
        }
        if is_enough || (question.stop)() {
            break;
        }
    }
    best
}

fn in_world(world: &Explored, question: &Question<'_>) -> Facts {
    let harness = &world.harness;
    let terms = Arc::new(Terms::of(&harness.build, harness.contract));
    let region = Region::new(harness, question.definition);
    let survey = Survey::of(world, (&region, question.definition), &terms, question.seed, question.stop);
    let mut cells = Cells::default();
    let reader = Reader::new(harness, &terms, &mut cells, harness.executor());
    let mut replayer = Replayer::new(reader, harness.world.genesis.clone(), Some(&region));
    let mut facts = Facts {
        harness: harness.clone(),
        definition: question.definition,
        call: String::new(),
        after: Vec::new(),
        facts: Vec::new(),
        left_out: Vec::new(),
    };

    let sender = harness.senders().last().copied();
    let bare =
        survey.entry().zip(sender).map(|(entry, sender)| Transaction::with_nothing(entry, sender, &harness.calls));
    let bare = bare.map(|call| Sequence { setup: harness.setup.clone(), transactions: vec![call] });
    let of_corpus = world.sequences.iter().filter(|sequence| survey.ends_in_entry(sequence)).cloned();
    let sequences = survey.candidates().into_iter().chain(of_corpus).take(MAX_CANDIDATES).chain(bare);
    let runs = sequences.filter_map(|sequence| replayer.run(sequence)).filter(|run| !run.lines.is_empty());
    let (mut passing, failing): (Vec<_>, Vec<_>) = runs.partition(Run::succeeded);
    passing.sort_by_key(|run| {
        let edited = question.edited.iter().filter(|line| run.lines.contains(line)).count();
        let is_plain =
            run.sequence.setup == harness.setup && run.sequence.transactions.iter().all(Transaction::is_plain);
        // No contract makes the calls that a test makes in its name.
        let is_possible = run
            .sequence
            .setup
            .steps()
            .iter()
            .filter_map(|step| step.transaction())
            .chain(&run.sequence.transactions)
            .all(|call| harness.can_send(call.sender, &run.before));
        (run.has_effect(), is_possible, edited, is_plain, run.richness(), Reverse(run.sequence.transactions.len()))
    });
    let Some(best) = passing.pop() else {
        add_blocked(&mut facts, &replayer, failing);
        return facts;
    };

    let example = example::improved(&mut replayer, best);
    let mut example = example::with_details(&mut replayer, example);
    facts.facts = compared(&mut replayer, &example, question);
    if facts.facts.iter().all(|fact| fact.before.is_none()) {
        // The edit may matter only in another state.
        let own = question.changes.iter().filter(|(world, it)| Arc::ptr_eq(world, harness) && survey.ends_in_entry(it));
        let mut runs = own.filter_map(|(_, sequence)| replayer.run(sequence.clone()));
        if let Some(changed) = runs.find(|run| run.succeeded() && !run.lines.is_empty()) {
            example = example::with_details(&mut replayer, changed);
            facts.facts = compared(&mut replayer, &example, question);
        }
    }
    facts.facts.extend(books::books(&terms, &survey, &example));

    let mut unshown = BTreeSet::from_iter(passing.iter().flat_map(|run| &run.lines - &example.lines));
    let others = passing.into_iter().filter(|run| !run.lines.is_subset(&example.lines));
    if let Some(other) = others.max_by_key(|run| run.lines.difference(&example.lines).count()) {
        unshown.retain(|line| !other.lines.contains(line));
        facts.facts.push(books::also(&mut replayer, other));
    }
    if !unshown.is_empty() {
        let lines = first_of(unshown.iter().map(ToString::to_string).collect(), MAX_EARLIER);
        facts.left_out.push(format!("the paths through line{} {lines}", if unshown.len() > 1 { "s" } else { "" }));
    }
    add_example(&mut facts, Names { reader: &replayer.reader, run: &example });
    trim(&mut facts, &example, survey.entry().is_some());
    facts
}

/// The facts that one version of the code has by itself.
fn own_facts(replayer: &mut Replayer<'_>, example: &Run) -> Vec<Fact> {
    let build = &replayer.reader.harness.build;
    let signatures = build.derived("signatures of facts", || Arc::new(Signatures::of(build)));
    let is_view = !replayer.reader.harness.calls.can_change_state(example.last().call);
    let varied = [
        access::who(replayer, example).filter(|fact| !is_view || fact.runs.iter().any(|run| !run.succeeds)),
        time::when(replayer, example),
        switches::while_switched(replayer, example),
        amounts::limits(replayer, example),
        effects::moves(replayer, example),
        amounts::rounds(replayer, example),
        effects::again(replayer, example),
    ];
    let names = Names { reader: &replayer.reader, run: example };
    let seen = [
        effects::sets(names),
        effects::clears(names),
        effects::returns(names, &signatures),
        effects::emits(names, &signatures),
    ];
    varied.into_iter().chain(seen).flatten().collect()
}

/// The facts of an example, each with its text on the baseline if that is another.
fn compared(replayer: &mut Replayer<'_>, example: &Run, question: &Question<'_>) -> Vec<Fact> {
    let (mut facts, harness) = (own_facts(replayer, example), replayer.reader.harness);
    let Some(Baseline { executor, genesis, terms }) = (question.baseline)(harness) else { return facts };
    let mut cells = Cells::default();
    let mut earlier = Replayer::new(Reader::new(harness, &terms, &mut cells, executor), genesis, None);
    let Some(run) = earlier.run(example.sequence.clone()) else { return facts };
    if !run.succeeded() {
        let before = format!("reverts{}", Names { reader: &earlier.reader, run: &run }.reason(&run));
        facts.iter_mut().take(1).for_each(|fact| fact.before = Some(before.clone()));
        return facts;
    }
    let run = example::with_details(&mut earlier, run);
    let mut old_facts = own_facts(&mut earlier, &run);
    for fact in &mut facts {
        let old = old_facts.extract_if(.., |old| old.topic == fact.topic).next();
        fact.before = Some(old.map_or_else(|| NOTHING.to_owned(), |old| old.text)).filter(|old| *old != fact.text);
    }
    facts.extend(old_facts.into_iter().filter_map(|old| {
        let text = match old.topic {
            Topic::Moves | Topic::Sets | Topic::Clears | Topic::Emits => NOTHING,
            Topic::When if old.runs.iter().any(|run| !run.succeeds) => "succeeds at any time",
            _ => return None,
        };
        Some(Fact { before: Some(old.text), ..Fact::new(old.topic, text.to_owned(), vec![example.shown()]) })
    }));
    facts
}

const NOTHING: &str = "nothing";

/// The guard at which the call that got furthest reverts.
fn add_blocked(facts: &mut Facts, replayer: &Replayer<'_>, failing: Vec<Run>) {
    let Some(run) = failing.into_iter().max_by_key(|run| (run.lines.len(), Reverse(run.sequence.transactions.len())))
    else {
        return facts.left_out.push("no call has got to it yet; add a test that does".to_owned());
    };
    let names = Names { reader: &replayer.reader, run: &run };
    let cause = RevertCause::of(&facts.harness, &run.sequence).lines;
    let text = cause.first().map_or_else(|| format!("reverts{}", names.reason(&run)), ToString::to_string);
    facts.facts.push(Fact::new(Topic::Blocked, text, vec![run.shown()]));
    facts.left_out.push("no call has succeeded yet; set up the state that it needs in a test".to_owned());
    add_example(facts, names);
}

fn add_example(facts: &mut Facts, names: Names<'_>) {
    let Some((last, earlier)) = names.run.sequence.transactions.split_last() else { return };
    let harness = &facts.harness;
    let of_test = harness.test_steps(&names.run.sequence.setup).iter().filter_map(|step| step.transaction());
    let earlier = Vec::from_iter(of_test.filter(|call| harness.cheat_step(call.call).is_none()).chain(earlier));
    // The calls of other contracts mostly mint and approve.
    let mut order = Vec::from_iter(0..earlier.len());
    order.sort_by_key(|at| Reverse((earlier[*at].call.target == InstanceId::MAIN, *at)));
    let named = BTreeSet::from_iter(order.into_iter().take(MAX_EARLIER));
    let texts = Vec::from_iter((0..earlier.len()).map(|at| named.contains(&at).then(|| names.call(earlier[at]))));
    facts.call = names.call(last);
    facts.after.extend(harness.suite().map(|suite| format!("`{}.setUp()`", suite.name)));
    facts.after.extend(texts.chunk_by(|one, next| one.is_none() && next.is_none()).map(|calls| match calls {
        [Some(text)] => text.clone(),
        [None] => "1 other call".to_owned(),
        hidden => format!("{} other calls", hidden.len()),
    }));
}

/// Orders the facts, drops those that do not fit, and says what is missing.
fn trim(facts: &mut Facts, example: &Run, is_external: bool) {
    let mut dropped = Vec::new();
    for topic in LEAST_NEEDED {
        if facts.facts.len() > MAX_FACTS {
            dropped.extend(
                facts.facts.extract_if(.., |fact| fact.topic == topic && fact.before.is_none()).map(|_| topic.name()),
            );
        }
    }
    facts.facts.sort_by_key(|fact| (fact.before.is_none(), fact.topic));
    dropped.extend(facts.facts.drain(MAX_FACTS.min(facts.facts.len())..).map(|fact| fact.topic.name()));
    if !dropped.is_empty() {
        facts.left_out.push(format!("what it has under {}", dropped.join(" and ")));
    }
    let function = facts.harness.calls.function(example.last().call);
    let has_members = function
        .inputs
        .iter()
        .any(|input| matches!(input.ty, Type::Tuple { .. } | Type::Array(_) | Type::FixedArray(..)));
    if has_members || amounts::inputs(&facts.harness, example).len() > amounts::MAX_INPUTS {
        facts.left_out.push("the limits of structs, arrays and further amounts".to_owned());
    }
    if !is_external {
        // The annotations name the caller's parameters.
        facts.facts.iter_mut().for_each(|fact| fact.annotation = None);
    }
}
