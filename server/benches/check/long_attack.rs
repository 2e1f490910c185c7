//! A [`LongAttack`] learns the rules of a base again with more work, and says which reported rules survive that.

use crate::checkout::Checkout;
use anyhow::Result;

pub(crate) struct LongAttack<'a> {
    checkout: &'a Checkout<'a>,
    factor: u64,
    /// The rules that its checks have learned, and their reports.
    output: String,
}

impl<'a> LongAttack<'a> {
    /// Forgets the cached rules. `None` without `--attack-rules`.
    pub(crate) fn start(checkout: &'a Checkout<'a>) -> Option<Self> {
        let factor = checkout.arguments.attack_rules?;
        checkout.forget_rules();
        Some(Self { checkout, factor, output: String::new() })
    }

    /// Prints a line for each of the messages that the check of the working tree has given.
    pub(crate) fn judge(&mut self, messages: &[String], options: &[&str]) -> Result<()> {
        if !messages.iter().all(|message| self.has_kept(message)) {
            self.output += &self.checkout.check_with_effort(self.factor, options)?;
        }
        for message in messages {
            let result = if self.has_kept(message) { "survives" } else { "is lost with" };
            eprintln!("  {result} {} times the work: {message}", self.factor);
        }
        Ok(())
    }

    /// The longer search may report the edit for a stronger rule, so the learned rules decide.
    fn has_kept(&self, message: &str) -> bool {
        if let Some((function, rest)) = message.split_once(" no longer updates ") {
            let variable = rest.split_once(", as it did").map_or(rest, |(variable, _)| variable);
            let (start, end) = (format!("{function} keeps "), format!("without updating {variable}"));
            return self.output.split([';', '\n']).any(|rule| rule.contains(&start) && rule.ends_with(&end));
        }
        let rule = message.split_once(" breaks ").and_then(|(_, rest)| rest.rsplit_once(", which held at "));
        self.output.contains(rule.map_or(message, |(rule, _)| rule))
    }
}
