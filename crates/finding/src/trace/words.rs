//! The words for the frames, writes and decisions of a [`TracedRun`], which all its views share.

use super::run::TracedRun;
use crate::{
    compared::{Compared, is_self_evident},
    slots::Slots,
    story::{Change, ending, sender},
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{CHEATCODE_ADDRESS, CallKind, CallNode, Outcome, Status, cheatcode_with_secrets};
use bellwether_oracle::proof::operands::operands;
use bellwether_source::compile::SourceRange;
use bellwether_trace::{Callee, Clause, Decision, DefinitionKind, Frame, Input, Value, Write};
use bellwether_world::input::{
    brief::short,
    print::{amount, on_one_line},
};

/// The most characters that are quoted of a statement or a clause. Heuristic.
const MAX_QUOTED: usize = 90;

impl TracedRun<'_> {
    /// `src/Vault.sol:12`.
    pub fn location(&self, range: SourceRange) -> String {
        format!("{}:{}", self.trace.build.source(range.0).name, self.trace.line(range))
    }

    /// A call with its arguments: `token.transfer(alice, 5)`, or `_credit(1, 30)`.
    pub fn call(&self, frame: &Frame) -> String {
        match &frame.callee {
            Callee::Account(call) => self.message(call),
            Callee::Code { definition, arguments, .. } => match (definition.kind, arguments) {
                (DefinitionKind::Modifier | DefinitionKind::StateVariable, _) => definition.name.clone(),
                (_, Some(arguments)) => format!("{}({})", definition.name, self.values(arguments)),
                (_, None) => format!("{}(…)", definition.name),
            },
        }
    }

    fn message(&self, call: &CallNode) -> String {
        let names = |address| self.name(address);
        if call.kind == CallKind::Create {
            return sender(&names, call.target);
        }
        if let Some(name) = (call.code == CHEATCODE_ADDRESS).then(|| cheatcode_with_secrets(&call.input)).flatten() {
            return format!("vm.{name}(…)");
        }
        let has_value = call.kind == CallKind::Call && !call.value.is_zero();
        let options = if has_value { format!("{{value: {}}}", short(&amount(call.value))) } else { String::new() };
        format!("{}.{}", sender(&names, call.code), self.signatures.call(&call.input, &options, &names))
    }

    /// How the call of an account has ended.
    pub(super) fn result(&self, frame: &Frame, call: &CallNode) -> String {
        let names = |address| self.name(address);
        let Some(end) = frame.ending() else { return "not finished".to_owned() };
        let is_secret = call.code == CHEATCODE_ADDRESS && cheatcode_with_secrets(&call.input).is_some();
        if is_secret {
            return if end.success { "ok" } else { "revert" }.to_owned();
        }
        if end.success {
            let result =
                (call.kind != CallKind::Create).then(|| self.signatures.result(&call.input, &end.output, &names));
            return result.flatten().unwrap_or_else(|| "ok".to_owned());
        }
        match self.signatures.error(&end.output, &names) {
            Some(error) => format!("revert {error}"),
            None => ending(self.replay.harness, &Outcome::failed(Status::Revert, end.output.clone(), 0)),
        }
    }

    pub(super) fn values(&self, values: &[Value]) -> String {
        Vec::from_iter(values.iter().map(|value| value.brief(&|address| self.name(address)))).join(", ")
    }

    /// The variables that a write changes. If it changes none, those in its slot.
    pub(super) fn changes(
        &self,
        transaction: usize,
        frame: &Frame,
        (address, slot): (Address, U256),
        old: Option<U256>,
        new: U256,
    ) -> Vec<Change> {
        let old = old.unwrap_or_else(|| self.trace.transactions[transaction].before.slot(address, slot));
        let changes = self.with_slots(frame, address, |slots| {
            if old != new {
                return slots.describe(slot, old, new);
            }
            slots.held(slot, new).into_iter().map(|(name, value)| (name, value.clone(), value)).collect()
        });
        changes.into_iter().flatten().map(|(name, before, after)| Change { name, before, after }).collect()
    }

    /// The variables of a write that an input has used: those that the write changes, or else those that it sets to their old value.
    pub(super) fn used_changes(&self, input: Input) -> Vec<Change> {
        let Write { address, slot, old, new, ref frame, transaction, .. } = self.trace.writes[input.write];
        let unused =
            self.with_slots(frame, address, |slots| slots.names_outside(slot, input.mask())).unwrap_or_default();
        for old in [old, Some(new)] {
            let mut changes = self.changes(transaction, frame, (address, slot), old, new);
            changes.retain(|change| !unused.contains(&change.name));
            if !changes.is_empty() {
                return changes;
            }
        }
        Vec::new()
    }

    /// The variables in a slot with their values: `total is 5, open is true`.
    pub(super) fn held(&self, frame: &Frame, address: Address, slot: U256, word: U256) -> Option<Vec<String>> {
        let describe = |(name, value): (String, String)| {
            if is_self_evident(&name, &value) { name } else { format!("{name} is {value}") }
        };
        self.with_slots(frame, address, |slots| slots.held(slot, word).into_iter().map(describe).collect())
    }

    /// `None` for attackers and mocks, whose scripts the call already shows.
    fn with_slots<T>(&self, frame: &Frame, address: Address, read: impl FnOnce(&Slots<'_>) -> T) -> Option<T> {
        let of_world = self.created.storage(self.replay.harness, address)?.layout;
        // The world does not know a contract that a test creates, or what runs behind its proxy.
        let storage = |frame: &Frame| frame.message().map(|(_, call)| call.target);
        let running = frame.ancestors().take_while(|outer| storage(outer) == storage(frame));
        let of_code = running.filter_map(|outer| self.trace.build.contract(outer.contract?).storage.as_deref());
        let layout = of_world.into_iter().chain(of_code).find(|layout| !layout.storage.is_empty()).or(of_world);
        Some(read(&Slots::new(layout, &self.trace.preimages, &|address| self.name(address))))
    }

    /// The clauses that decided, with their values: `` `count >= _free()` was true (`37 >= 37`) ``.
    pub(super) fn decision(&self, decision: &Decision) -> String {
        if decision.clauses.is_empty() {
            return format!("`{}` was {}", self.code(decision.condition), decision.holds);
        }
        let clause = |clause: &Clause| {
            let compared = match self.compared(decision, clause) {
                Some(Compared::Sides([left, right], operator)) => {
                    format!(" (`{} {operator} {}`)", short(&left.value), short(&right.value))
                }
                Some(Compared::Words([one, other])) => format!(" (compared: {} and {})", short(&one), short(&other)),
                None => String::new(),
            };
            format!("`{}` was {}{compared}", self.code(clause.range), clause.holds)
        };
        Vec::from_iter(decision.clauses.iter().map(clause)).join(", and ")
    }

    pub(super) fn compared(&self, decision: &Decision, clause: &Clause) -> Option<Compared> {
        let (build, (operator, words)) = (&self.trace.build, clause.compared?);
        let words = operands(build, clause.range, operator, words, clause.holds)?;
        Compared::of(build, &|address| self.name(address), clause.range, words, clause.holds, || decision.is_optimized)
    }

    /// Source text on one line.
    pub(super) fn code(&self, (source, span): SourceRange) -> String {
        let text = on_one_line(span.text(&self.trace.build.source(source).text)).replace('`', "'");
        match text.char_indices().nth(MAX_QUOTED) {
            Some((end, _)) => format!("{}…", &text[..end]),
            None => text,
        }
    }
}
