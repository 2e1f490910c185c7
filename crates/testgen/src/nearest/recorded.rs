//! A [`Suite`] has the unit tests of one test contract as statements. Each [`Quote`] is a statement with the calls that it makes,
//! so a call of a helper is one step. Assertions, expectations and pranks are no quotes.

use crate::{
    progress::{PrankCall, Progress, statements},
    script::Script,
};
use alloy_primitives::Address;
use bellwether_evm::evm::{
    CHEATCODE_ADDRESS, CallKind, CallNode, DEFAULT_SENDER, Executor, Moment, Snapshot, TestResult, cheatcode_name,
};
use bellwether_source::compile::{Source, SourceRange, Span};
use bellwether_syntax::{Call, Syntax, Tree, tokens::without_comments};
use bellwether_world::{
    harness::{
        Action, Harness, RecordedRun,
        test_calls::{RecordedCall, Recording, follow_clock},
    },
    input::{EnvStep, PropertyKind, Sequence, Setup, Transaction, Value},
};
use std::{collections::BTreeSet, ops::Range, sync::Arc};

/// The most tests that are recorded. Heuristic.
const MAX_TESTS: usize = 64;

pub(super) struct Suite {
    /// The contract under test, in the world of the suite's `setUp()`.
    pub(super) world: Arc<Harness>,
    pub(super) setup: Setup,
    pub(super) start: Snapshot,
    /// The sender of a prank that `setUp()` leaves open.
    pub(super) open_prank: Option<Address>,
    pub(super) tests: Vec<Test>,
    /// The statements of all tests, without repeats.
    pub(super) quotes: Vec<Arc<Quote>>,
    pub(super) known: Vec<Known>,
}

pub(super) struct Test {
    pub(super) name: String,
    /// The visibility in its head.
    pub(super) visibility: &'static str,
    /// One level of its indentation.
    pub(super) indent: String,
    pub(super) has_passed: bool,
    /// Whether it runs the function in which the finding's check fails.
    pub(super) runs_failing: bool,
    /// Its statements that make calls or wait.
    pub(super) quotes: Vec<Arc<Quote>>,
}

/// A top-level statement of a test, or all modifiers of one.
#[derive(Debug, Default)]
pub(crate) struct Quote {
    /// As it is written, with four spaces for each level of indentation inside it.
    pub(crate) text: String,
    pub(crate) is_modifiers: bool,
    /// Whether a blank line precedes it.
    pub(crate) has_gap: bool,
    /// The variables that it declares, each with its declaration.
    pub(crate) declares: Vec<(String, String)>,
    /// The initial value of those.
    pub(crate) value: Option<String>,
    /// The expression, if the statement is one external call.
    pub(crate) call: Option<String>,
    /// The earlier statements that declare or change its variables, and theirs, in order.
    pub(crate) needs: Vec<Arc<Quote>>,
    /// The account that a prank makes its sender.
    pub(crate) prank: Option<Address>,
    /// Whether that prank is for more than one call.
    pub(crate) is_prank_open: bool,
    /// The sender of a prank that it leaves open itself.
    pub(crate) opens_prank: Option<Address>,
    /// Each waits only as long as the statement does before it.
    pub(crate) calls: Vec<Transaction>,
    /// Its wait after the last call.
    pub(crate) wait: EnvStep,
    /// Whether it asks a contract for a value.
    reads_state: bool,
    /// The time that it sets, whatever the time was.
    pub(crate) warps_to: Option<u64>,
}

impl Quote {
    /// Whether another statement reads the same, and does the same.
    pub(super) fn is_like(&self, other: &Self) -> bool {
        self.text == other.text && self.prank == other.prank && self.calls == other.calls
    }

    /// Whether it only computes values, so that it can stand wherever they are needed.
    pub(crate) fn is_pure(&self) -> bool {
        self.calls.is_empty() && self.wait == EnvStep::default() && self.opens_prank.is_none() && !self.is_modifiers
    }
}

/// An expression that a test passes or calls, with its value.
#[derive(Debug, Clone)]
pub(crate) struct Known {
    pub(crate) value: Value,
    pub(crate) text: String,
    /// The name of the parameter that takes it.
    pub(crate) parameter: String,
    /// The contract type of the expression, if it has one.
    pub(crate) contract: Option<String>,
    pub(crate) needs: Vec<Arc<Quote>>,
}

impl Known {
    /// Whether it may stand for an argument. A small number means something else in another parameter.
    pub(crate) fn stands_for(&self, value: &Value, parameter: &str) -> bool {
        let is_small =
            value.as_uint().is_some_and(|(number, _)| number.bit_len() <= 16) || matches!(value, Value::Bool(_));
        self.value == *value && (!is_small || self.parameter.trim_matches('_') == parameter.trim_matches('_'))
    }
}

impl Suite {
    /// Runs the unit tests that a test contract defines itself. `None` if its setup fails.
    pub(super) fn record(suite: &Harness, world: Arc<Harness>, failing: Option<SourceRange>) -> Option<Self> {
        let (mut executor, mut pranks) = (suite.executor(), Pranks::default());
        executor.set_detailed(true);
        let (_, start) = suite.set_up(&mut executor, &suite.setup, |step| {
            step.executor.observation().calls.nodes().iter().for_each(|node| pranks.follow(node));
        });
        let (start, source) = (start?, suite.build.source(suite.compiled().source));
        let planned = Script::of(&world, &Sequence { setup: world.setup.clone(), transactions: Vec::new() });
        let setup = Setup::new(planned.steps[..planned.inherited].to_vec())?;
        let own_start = world.set_up(&mut world.executor(), &setup, |_| {}).1?;
        let mut recorded = Self {
            world,
            setup,
            start: own_start,
            open_prank: pranks.open,
            tests: Vec::new(),
            quotes: Vec::new(),
            known: Vec::new(),
        };

        let tests = suite.calls.rules().properties.iter().filter(|test| test.kind == PropertyKind::UnitTest);
        let own = tests.filter_map(|test| Some((test.call, suite.definition(test.call)?)));
        let own =
            own.filter(|(_, (file, span))| *file == suite.compiled().source && suite.compiled().span.contains(*span));
        for (call, definition) in own.take(MAX_TESTS) {
            let function = suite.build.semantics().at(definition);
            let progress = Progress::watch(&mut executor, &suite.programs, function);
            let test = Transaction::with_nothing(call, DEFAULT_SENDER, &suite.calls);
            let (outcome, after) = suite.world.act(&mut executor, &suite.calls, Action::Call(&test), &start);
            let has_passed = TestResult::of(&outcome, executor.observation(), after.has_failed()) == TestResult::Passed;
            let runs_failing = failing.is_some_and(|failing| has_run(suite, &executor, failing));
            let run = RecordedRun::of(&executor, after);
            let mut recording = Recording::new(suite, &recorded.world);
            recording.add(&recorded.world, &run);
            let mut reader = Reader {
                world: &recorded.world,
                source,
                indent: indent_of(source, definition.1),
                now: run.moment,
                run: &run,
                calls: &recording.calls,
                pranks,
                prank_needs: Vec::new(),
                writers: Vec::new(),
                known: &mut recorded.known,
            };
            let quotes = reader.quotes(function, &progress.borrow());
            let visibility = if function.is_external() { "external" } else { "public" };
            let indent = reader.indent.to_owned();
            for quote in &quotes {
                let is_same = |other: &Arc<Quote>| other.is_like(quote) && is_same_code(&other.needs, &quote.needs);
                if !recorded.quotes.iter().any(is_same) {
                    recorded.quotes.push(quote.clone());
                }
            }
            recorded.tests.push(Test {
                name: function.name().to_owned(),
                visibility,
                indent,
                has_passed,
                runs_failing,
                quotes,
            });
        }
        Some(recorded)
    }
}

/// Whether the last call of an executor has run code in a range.
fn has_run(harness: &Harness, executor: &Executor, (source, span): SourceRange) -> bool {
    executor.observation().blocks.iter().any(|visit| {
        let program = harness.programs.get(visit.program);
        let last = program.instructions_of(program.block(visit.block)).last();
        last.and_then(|it| program.range(it.pc)).is_some_and(|range| range.0 == source && span.contains(range.1))
    })
}

fn is_expectation_of_revert(node: &CallNode) -> bool {
    node.target == CHEATCODE_ADDRESS
        && matches!(cheatcode_name(&node.input), Some("expectRevert" | "expectPartialRevert"))
}

/// The white space before a span on its line.
fn indent_of(source: &Source, span: Span) -> &str {
    let line = source.text[..span.start as usize].rsplit('\n').next().unwrap_or_default();
    if !line.is_empty() && line.trim().is_empty() { line } else { "    " }
}

/// The senders that cheatcodes have set for the test's own calls.
#[derive(Debug, Clone, Copy, Default)]
struct Pranks {
    once: Option<Address>,
    open: Option<Address>,
}

impl Pranks {
    fn follow(&mut self, node: &CallNode) {
        match PrankCall::of(node) {
            _ if node.depth != 1 => {}
            Some(PrankCall::Once(account)) => self.once = Some(account),
            Some(PrankCall::Start(account)) => self.open = Some(account),
            Some(PrankCall::Stop) => *self = Self::default(),
            None if node.target == CHEATCODE_ADDRESS => {}
            None => self.once = None,
        }
    }
}

/// Reads the statements of one test beside its run.
struct Reader<'a> {
    world: &'a Harness,
    source: &'a Source,
    indent: &'a str,
    run: &'a RecordedRun,
    calls: &'a [RecordedCall],
    now: Moment,
    pranks: Pranks,
    /// The statements that the sender of the current prank needs.
    prank_needs: Vec<Arc<Quote>>,
    /// The statements so far that set variables, each with their names. One that sets the test's state may matter to any other.
    writers: Vec<(Option<BTreeSet<String>>, Arc<Quote>)>,
    known: &'a mut Vec<Known>,
}

impl Reader<'_> {
    fn quotes(&mut self, function: Tree<'_>, progress: &Progress) -> Vec<Arc<Quote>> {
        let (total, mut quotes) = (self.run.nodes.len(), Vec::new());
        if progress.count() == 0 {
            return quotes;
        }
        let modifiers = function.children().filter(|it| matches!(it.syntax(), Syntax::Invocation { .. }));
        let text = Vec::from_iter(modifiers.map(|it| self.one_line(it))).join(" ");
        let head = Quote { text, is_modifiers: true, ..self.effects(1..progress.calls_of(0, total).start, None) };
        if !head.text.is_empty() {
            let head = Arc::new(Quote { prank: None, ..head });
            self.writers.push((None, head.clone()));
            quotes.push(head);
        }
        let (mut end, mut has_gap) = (None, false);
        for (at, statement) in statements(function).into_iter().enumerate().take(progress.count()) {
            let span = statement.span().unwrap_or_default();
            let between = end.replace(span.end).map_or("", |end| &self.source.text[end as usize..span.start as usize]);
            let lines = Vec::from_iter(between.split('\n'));
            has_gap |= lines.len() > 2 && lines[1..lines.len() - 1].iter().any(|line| line.trim().is_empty());
            let Some(quote) = self.quote(statement, progress.calls_of(at, total)) else { continue };
            let quote = Arc::new(Quote { has_gap: std::mem::take(&mut has_gap), ..quote });
            let written = statement.descendants().flat_map(Tree::written).filter_map(|it| it.access_path().last());
            let names = BTreeSet::from_iter(written.chain(statement.declares()).map(|it| it.name().to_owned()));
            let is_opaque = names.is_empty() && quote.is_pure() && progress.stores(at);
            self.writers.push(((!is_opaque).then_some(names), quote.clone()));
            // A helper that expects a revert fails in any state in which that call succeeds.
            let nodes = &self.run.nodes[progress.calls_of(at, total)];
            let expects_revert = quote.call.is_none() && nodes.iter().any(is_expectation_of_revert);
            quotes.extend((!quote.is_pure() && !expects_revert).then_some(quote));
        }
        quotes
    }

    /// `None` for a statement that only sets a sender.
    fn quote(&mut self, statement: Tree<'_>, nodes: Range<usize>) -> Option<Quote> {
        let value = match statement.syntax() {
            Syntax::Let { value, .. } => Some(value).filter(|value| value.exists()),
            _ => None,
        };
        let whole = value.or_else(|| statement.children().next().filter(|_| statement.is_expression_statement()));
        let call = whole.and_then(Tree::as_call);
        let last = nodes.clone().rfind(|at| self.run.nodes[*at].depth == 1);
        let is_direct = |call: &Call<'_>| {
            call.is_external() && last.is_some_and(|at| self.run.nodes[at].target != CHEATCODE_ADDRESS)
        };
        let direct = call.filter(is_direct).zip(last);
        let (before, mut needs) = (self.pranks, self.needs(statement));
        let mut quote = self.effects(nodes.clone(), direct.filter(|_| value.is_none()).map(|(_, at)| at));

        let is_cheap = nodes
            .clone()
            .all(|at| self.run.nodes[at].target == CHEATCODE_ADDRESS || self.run.nodes[at].kind == CallKind::Static);
        let sender = self.pranks.once.or(self.pranks.open);
        if is_cheap && (before.once, before.open) != (self.pranks.once, self.pranks.open) && value.is_none() {
            if let Some((account, argument)) =
                sender.zip(call.map(|call| call.arguments.get(0)).filter(|it| it.exists()))
            {
                self.know(argument, Value::Address(account), "");
                self.prank_needs = self.needs(argument);
            }
            // `hoax` also gives ether, which the search adds where it is needed.
            return None;
        }
        if let Some((call, at)) = direct {
            self.know_arguments(call, at);
        }
        if quote.prank.is_some() {
            needs = self.in_order([needs, self.prank_needs.clone()].concat());
        }
        let text = self.text(statement);
        let is_relative = !text.contains("warp") || text.to_lowercase().contains("timestamp");
        quote.warps_to =
            (quote.calls.is_empty() && quote.wait.seconds > 0 && !is_relative).then_some(self.now.timestamp);
        Some(Quote {
            declares: statement.declares().map(|it| (it.name().to_owned(), self.text(it))).collect(),
            value: value.map(|value| self.text(value)),
            call: direct.filter(|_| !quote.calls.is_empty()).map(|(call, _)| self.one_line(call.node)),
            text: if statement.is_expression_statement() || statement.declares().next().is_some() {
                text + ";"
            } else {
                text
            },
            needs,
            reads_state: nodes.into_iter().any(|at| self.run.nodes[at].target != CHEATCODE_ADDRESS),
            ..quote
        })
    }

    /// The calls, waits and pranks among some calls of the run. Views and failing calls count only if they are the `direct` one.
    fn effects(&mut self, nodes: Range<usize>, direct: Option<usize>) -> Quote {
        let (before, mut quote, mut last) = (self.pranks, Quote::default(), self.now);
        // A test may move the time without the block number.
        let since = |last: Moment, now: Moment| EnvStep {
            seconds: now.timestamp.saturating_sub(last.timestamp),
            blocks: now.number.saturating_sub(last.number),
            ..EnvStep::default()
        };
        for at in nodes {
            let node = &self.run.nodes[at];
            self.pranks.follow(node);
            if node.target == CHEATCODE_ADDRESS {
                follow_clock(node, &mut self.now);
            }
            let has_effect =
                |call: &RecordedCall| call.succeeded && self.world.calls.can_change_state(call.transaction.call);
            if let Some(call) = self
                .calls
                .iter()
                .find(|call| call.node == at && (direct == Some(at) || call.is_cheat || has_effect(call)))
            {
                quote.calls.push(Transaction { env: since(last, self.now), ..call.transaction.clone() });
                last = self.now;
            }
        }
        let has_sender = quote.calls.iter().any(|call| self.world.cheat_step(call.call).is_none());
        Quote {
            wait: since(last, self.now),
            prank: before.once.or(before.open).filter(|_| has_sender),
            is_prank_open: before.once.is_none(),
            opens_prank: self.pranks.open.filter(|_| self.pranks.open != before.open),
            ..quote
        }
    }

    /// The earlier statements that some code needs.
    fn needs(&self, code: Tree<'_>) -> Vec<Arc<Quote>> {
        let identifiers = code.descendants().filter(|it| matches!(it.syntax(), Syntax::Identifier(_)));
        let used = BTreeSet::from_iter(identifiers.map(|it| it.name().to_owned()));
        let writers =
            self.writers.iter().filter(|(names, _)| names.as_ref().is_none_or(|names| !names.is_disjoint(&used)));
        self.in_order(writers.flat_map(|(_, quote)| quote.needs.iter().chain([quote])).cloned().collect())
    }

    fn in_order(&self, quotes: Vec<Arc<Quote>>) -> Vec<Arc<Quote>> {
        let all = self.writers.iter().map(|(_, quote)| quote);
        all.filter(|quote| quotes.iter().any(|it| Arc::ptr_eq(it, quote))).cloned().collect()
    }

    /// Notes the receiver and the arguments of an external call.
    fn know_arguments(&mut self, call: Call<'_>, node: usize) {
        let Some(RecordedCall { transaction, .. }) = self.calls.iter().find(|call| call.node == node) else { return };
        if let Syntax::Member { base, .. } = call.function().syntax() {
            self.know(base, Value::Address(self.run.nodes[node].target), "");
        }
        let inputs = &self.world.calls.function(transaction.call).inputs;
        for (at, (input, value)) in inputs.iter().zip(&transaction.arguments).enumerate() {
            let named = call.named_arguments().find(|(name, _)| *name == input.name).map(|(_, it)| it);
            self.know(named.unwrap_or(call.arguments.get(at)), value.clone(), &input.name);
        }
    }

    fn know(&mut self, expression: Tree<'_>, value: Value, parameter: &str) {
        let text = self.one_line(expression);
        let mut needs = self.needs(expression);
        // A value from a getter is the same only after the same calls.
        if let Some(read) = needs.iter().rfind(|need| need.is_pure() && need.reads_state) {
            let earlier = self.writers.iter().map(|(_, quote)| quote).take_while(|quote| !Arc::ptr_eq(quote, read));
            let calls = earlier.filter(|quote| !quote.is_pure()).flat_map(|quote| quote.needs.iter().chain([quote]));
            needs = self.in_order(calls.chain(&needs).cloned().collect());
        }
        // The value of a call or of the clock depends on the moment.
        let calls = expression.descendants().any(|it| it.as_call().is_some_and(Call::is_external));
        let is_literal = expression.as_literal().is_some_and(|it| it.number().is_some_and(|digits| digits.len() < 4))
            && text.len() < 4;
        let is_same = |known: &Known| {
            known.text == text
                && known.value == value
                && known.parameter == parameter
                && is_same_code(&known.needs, &needs)
        };
        if expression.exists() && !calls && !is_literal && !text.contains("block.") && !self.known.iter().any(is_same) {
            let contract = expression.ty().strip_prefix("contract ").map(str::to_owned);
            self.known.push(Known { value, text, parameter: parameter.to_owned(), contract, needs });
        }
    }

    fn text(&self, code: Tree<'_>) -> String {
        let text = code.span().map_or("", |span| span.text(&self.source.text)).trim_end_matches(';');
        let lines = text.lines().enumerate().map(|(at, line)| {
            let rest = line.trim_start_matches(self.indent);
            let levels = if at == 0 { 0 } else { ((line.len() - rest.len()) / self.indent.len()).saturating_sub(2) };
            "    ".repeat(levels) + rest
        });
        Vec::from_iter(lines).join("\n")
    }

    fn one_line(&self, code: Tree<'_>) -> String {
        let text = code.span().map_or("", |span| span.text(&self.source.text));
        if !text.contains('\n') {
            return text.to_owned();
        }
        let joined = Vec::from_iter(without_comments(text).lines().map(str::trim)).join(" ");
        joined.replace("( ", "(").replace(" )", ")")
    }
}

fn is_same_code(one: &[Arc<Quote>], other: &[Arc<Quote>]) -> bool {
    one.iter().map(|quote| &quote.text).eq(other.iter().map(|quote| &quote.text))
}
