//! Writes the statements that a test keeps from the project's tests, and gives added calls the names that those use.

use super::{THIS, Writer};
use crate::{
    model::{Statement, TestStep, code_of, simple, uses},
    nearest::{Edit, Known, Line, Quote},
};
use alloy_primitives::Address;
use bellwether_evm::evm::Snapshot;
use bellwether_world::input::Value;

impl Writer<'_> {
    /// Prepares for the lines of an edit. `end` is the state after them.
    pub(crate) fn start_edit(&mut self, edit: &Edit, end: &Snapshot) {
        self.may_prank = false;
        self.unknown.clone_from(&edit.known);
        for line in &edit.lines {
            if let Line::Kept(quote) = line {
                quote.declares.iter().for_each(|(name, _)| self.types.borrow_mut().reserve(name));
            }
        }
        let accounts = edit.known.iter().filter_map(|known| known.value.as_address());
        self.kinds.extend(accounts.filter_map(|address| Some((address, self.harness.kind_at(end, address)?))));
        self.learn();
    }

    pub(crate) fn has_quotes(&self) -> bool {
        !self.quoted.is_empty() || self.last_call_text.is_some() || !self.spelled.is_empty() || !self.unknown.is_empty()
    }

    /// Takes over the expressions whose variables are declared by now.
    fn learn(&mut self) {
        let is_ready = |known: &mut Known| known.needs.iter().all(|need| self.quoted.contains(&need.text));
        for known in Vec::from_iter(self.unknown.extract_if(.., is_ready)) {
            match (&known.value, &known.contract) {
                (Value::Address(address), _) if self.inherited.contains_key(address) || address.is_zero() => {}
                (Value::Address(address), _) if self.spelled.contains(address) => {}
                (Value::Address(address), contract) => {
                    contract.iter().for_each(|contract| self.types.borrow_mut().know(&known.text, contract));
                    let name = if contract.is_some() { format!("address({})", known.text) } else { known.text.clone() };
                    self.named.insert(*address, name);
                    self.spelled.insert(*address);
                }
                _ => self.types.borrow_mut().known.push(known),
            }
        }
    }

    /// A kept statement as a step.
    pub(crate) fn quote(&mut self, quote: &Quote) -> TestStep {
        self.changes_state = true;
        let prank = quote.prank.and_then(|sender| self.plain_prank(sender));
        self.quoted.insert(quote.text.clone());
        self.learn();
        if !quote.calls.is_empty() {
            self.waited = Default::default();
        }
        self.waited.seconds += quote.wait.seconds;
        self.waited.blocks += quote.wait.blocks;
        TestStep {
            prepare: Vec::from_iter(quote.has_gap.then_some(Statement::Blank)),
            act: Vec::from_iter((!quote.is_modifiers).then(|| Statement::Quoted(quote.text.clone()))),
            has_several_calls: quote.is_prank_open && quote.call.is_none() && prank.is_some(),
            has_no_sender: quote.calls.is_empty(),
            opens_prank: quote.opens_prank.map(|sender| self.address(sender)),
            prank,
            ..TestStep::default()
        }
    }

    /// Adapts steps to the pranks that `setUp()` and helpers leave open. Such a prank serves its sender, and is stopped for another.
    pub(crate) fn respect_open_pranks(&self, steps: &mut [TestStep], open: Option<Address>) {
        let mut open = open.map(|sender| self.address(sender));
        for step in steps {
            if open.as_deref() == Some(step.prank.as_deref().unwrap_or(THIS)) {
                step.prank = None;
            } else if !step.has_no_sender
                && (step.prank.is_some() || step.opens_prank.is_none())
                && open.take().is_some()
            {
                step.prepare.insert(0, simple!("vm.stopPrank()"));
            }
            open = step.opens_prank.clone().or(open);
        }
    }
}

/// Removes the variables of kept statements that nothing uses any more, since solc would warn.
pub(crate) fn without_unused(mut body: Vec<Statement>, edit: &Edit) -> Vec<Statement> {
    for at in (0..body.len()).rev() {
        let is_here =
            |quote: &&std::sync::Arc<Quote>| matches!(&body[at], Statement::Quoted(text) if *text == quote.text);
        let mut quotes =
            edit.lines.iter().filter_map(|line| if let Line::Kept(quote) = line { Some(quote) } else { None });
        let Some(quote) = quotes.find(is_here) else { continue };
        let later = code_of(&body[at + 1..]);
        let unused = Vec::from_iter(quote.declares.iter().filter(|(name, _)| !uses(&later, name)));
        match &quote.value {
            _ if unused.is_empty() => {}
            _ if unused.len() < quote.declares.len() => {
                let text =
                    unused.iter().fold(quote.text.clone(), |text, (_, declaration)| text.replacen(declaration, "", 1));
                body[at] = Statement::Quoted(text.replace(", ,", ",,").replace(", )", ",)"));
            }
            Some(value) if !quote.is_pure() => body[at] = Statement::Quoted(format!("{value};")),
            _ => drop(body.remove(at)),
        }
    }
    body
}
