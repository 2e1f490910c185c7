//! A [`FuzzedAmount`] is the parameter of a fuzz test. The test is written with a marker as its amount, which is then replaced.

use super::{
    model::{Statement, simple},
    spelling::integer_argument,
};
use alloy_primitives::U256;
use bellwether_syntax::tokens::tokens;
use bellwether_world::input::{CallbackAction, Transaction, Value};

/// Narrower parameters are seldom amounts. Heuristic.
const MIN_BITS: usize = 64;

#[derive(Debug, Clone, Copy)]
pub(super) struct FuzzedAmount {
    pub(super) marker: U256,
    pub(super) lowest: U256,
    pub(super) highest: U256,
    pub(super) bits: usize,
}

impl FuzzedAmount {
    /// The declaration of the parameter.
    pub(super) fn parameter(&self, name: &str) -> String {
        format!("uint{} {name}", self.bits)
    }

    /// The body of the fuzz test, given the one with the marker.
    pub(super) fn body(&self, name: &str, statements: &[Statement]) -> Vec<Statement> {
        let bounded = format!("bound({name}, {}, {})", integer_argument(self.lowest), integer_argument(self.highest));
        let first = match self.bits {
            256 => simple!("{name} = {bounded}"),
            bits => simple!("{name} = uint{bits}({bounded})"),
        };
        let replaced = statements.iter().map(|statement| statement.map(&|code| self.replace(code, name)));
        [first, Statement::Blank].into_iter().chain(replaced).collect()
    }

    fn replace(&self, code: &str, name: &str) -> String {
        let (digits, tokens, mut replaced) = (self.marker.to_string(), tokens(code), code.to_owned());
        for (at, token) in tokens.iter().enumerate().rev().filter(|(_, token)| token.text.replace('_', "") == digits) {
            let unit = tokens.get(at + 1).filter(|next| next.text == "wei");
            replaced.replace_range(token.start..unit.unwrap_or(token).end(), name);
        }
        replaced
    }
}

/// Visits the ether and the wide integer arguments of a call and its callback, each with its size in bits.
pub(super) fn each_amount(call: &mut Transaction, visit: &mut dyn FnMut(&mut U256, usize)) {
    visit(&mut call.value, 256);
    for argument in &mut call.arguments {
        if let Value::Uint(number, bits @ MIN_BITS..) = argument {
            visit(number, *bits);
        }
    }
    if let Some(CallbackAction::Call(callback)) = call.callback.as_mut().map(|callback| &mut callback.action) {
        each_amount(callback, visit);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_marker_is_replaced_in_each_spelling() {
        let fuzzed =
            FuzzedAmount { marker: U256::from(1_234_568), lowest: U256::ONE, highest: U256::from(u64::MAX), bits: 96 };
        let body = fuzzed.body("amount", &[simple!("vault.pay{{value: 1234568 wei}}(1_234_568, 12_345_680)")]);
        assert_eq!(body[0], simple!("amount = uint96(bound(amount, 1, type(uint64).max))"));
        assert_eq!(body[2], simple!("vault.pay{{value: amount}}(amount, 12_345_680)"));
    }
}
