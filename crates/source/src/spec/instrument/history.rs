//! Writes the code for what spans calls: payments, ghost variables, and what an account could withdraw. The EVM keeps the values.

use super::{
    scope::{Result, Scope, Value, all, invalid},
    writer::Writer,
};
use crate::spec::{
    expression::Expression,
    hook::Operation,
    types::{Class, Type},
};
use alloy_primitives::keccak256;

/// The name suffix of the function that gives a ghost variable's key.
pub(super) const KEY: &str = "$key";
/// The name suffix of the function that reads an entry of a ghost mapping.
pub(super) const ENTRY: &str = "$entry";
/// The name suffix of the function that turns a value of a ghost variable into a word.
pub(super) const WORD: &str = "$word";

impl<'a> Writer<'a> {
    /// The code of a built-in on payments, or of an entry of a ghost mapping. `None` for any other expression.
    pub(super) fn history(&mut self, expression: &'a Expression, scope: &Scope<'a>) -> Result<Option<Value>> {
        if let Expression::Index(parts) = expression
            && let Some(entry) = ghost_function(&parts[0], ENTRY, scope)?
        {
            return Ok(Some(Value::untyped(format!("{entry}({})", self.code(&parts[1], scope)?))));
        }
        let Expression::Call(callee, arguments) = expression else { return Ok(None) };
        if !expression.reads_payments() {
            return Ok(None);
        }
        if scope.is_rewound {
            return invalid(format!("`{callee}` has no old value for a bound variable or `$result`"));
        }
        let code = match (callee.name(), &arguments[..]) {
            (Some("$withdrawable"), [account, Expression::Call(exit, values), token @ ..]) if token.len() <= 1 => {
                self.withdrawable([Some(account), token.first()], (exit, values), scope)?
            }
            (Some("$withdrawable"), _) => {
                return invalid(
                    "`$withdrawable` takes an account, a call of this contract, and a token unless it is ether",
                );
            }
            (name, [account, token @ ..]) if token.len() <= 1 => {
                let words = self.addresses([Some(account), token.first()], scope)?;
                let operation = if name == Some("$paid") { Operation::Paid } else { Operation::Received };
                let is_old = scope.outside_old.is_some();
                self.runtime.hook(self.hook(operation, u16::from(is_old)), [&words[0], &words[1]])
            }
            _ => return invalid(format!("`{callee}` takes an account, and a token unless it is ether")),
        };
        Ok(Some(Value::typed(code, Type::read("uint256"))))
    }

    /// The functions of a ghost variable.
    pub(super) fn ghost(&self, name: &str, key: Option<&str>, ty: &str) -> Result<String> {
        if Class::of(ty).is_none() || key.is_some_and(|key| Class::of(key).is_none()) {
            return invalid("a ghost variable holds a number, an address, a `bool` or fixed bytes, and so does a key");
        }
        let function = format!("{}${name}", self.runtime.prefix);
        let (seed, suffix) = (keccak256(&function), if key.is_some() { ENTRY } else { "" });
        let (parameter, argument) = key.map_or((String::new(), ""), |key| (format!("{key} k$"), "k$"));
        let hashed = if key.is_some() { "k$" } else { "uint256(0)" };
        let read = self.runtime.hook(self.hook(Operation::Ghost, 0), [&format!("{function}{KEY}({argument})"), "0"]);
        Ok(format!(
            "function {function}{KEY}({parameter}) internal pure returns (uint256) {{
    return uint256(keccak256(abi.encode(uint256({seed}), {hashed})));
}}
function {function}{WORD}({ty} x$) internal pure returns (uint256 w$) {{ assembly {{ w$ := x$ }} }}
function {function}{suffix}({parameter}) internal view returns ({ty} x$) {{ uint256 w$ = {read}; assembly {{ x$ := w$ }} }}
"
        ))
    }

    /// The statement of an `#update`.
    pub(super) fn update(
        &mut self,
        target: &'a Expression,
        value: &'a Expression,
        scope: &Scope<'a>,
    ) -> Result<String> {
        let (variable, index) = match target {
            Expression::Index(parts) => (&parts[0], self.code(&parts[1], scope)),
            other => (other, Ok(String::new())),
        };
        let Some((key, word)) = ghost_function(variable, KEY, scope)?.zip(ghost_function(variable, WORD, scope)?)
        else {
            return invalid(format!("`{variable}` is no ghost variable; declare it with `#ghost` before the contract"));
        };
        let codes = all(vec![index, self.code(value, scope)])?;
        let arguments = [format!("{key}({})", codes[0]), format!("{word}({})", codes[1])];
        Ok(self.runtime.hook(self.hook(Operation::SetGhost, 0), [&arguments[0], &arguments[1]]) + ";")
    }

    /// A function that makes a call for an account, and returns the payout.
    fn withdrawable(
        &mut self,
        account_and_token: [Option<&'a Expression>; 2],
        (exit, values): (&Expression, &'a [Expression]),
        scope: &Scope<'a>,
    ) -> Result<String> {
        let Some((None | Some("this"), name)) = exit.qualified() else {
            return invalid(format!("`{exit}` is no function of this contract"));
        };
        let words = self.addresses(account_and_token, scope);
        let values = all(values.iter().map(|value| self.code(value, scope)).collect());
        let (words, values) = (words?, String::from_iter(values?.iter().map(|value| format!(", {value}"))));
        let pretend = self.runtime.hook(self.hook(Operation::Pretend, 0), ["a$", "0"]);
        let payout = self.runtime.hook(self.hook(Operation::Payout, 0), ["t$", "0"]);
        let body = format!(
            "uint256 a$ = {}; uint256 t$ = {}; address c$ = address(this);
bytes memory d$ = abi.encodeWithSelector(this.{name}.selector{values}); {pretend};
assembly {}{{ pop(staticcall(not(0), c$, add(d$, 32), mload(d$), 0, 0)) }} return {payout};",
            words[0],
            words[1],
            self.runtime.memory_safe()
        );
        Ok(self.function(scope, "uint256", &body))
    }

    /// Addresses as words. A missing one is zero.
    fn addresses(&mut self, addresses: [Option<&'a Expression>; 2], scope: &Scope<'a>) -> Result<Vec<String>> {
        let words = addresses.map(|address| match address {
            Some(address) => self.code(address, scope).map(|code| format!("uint256(uint160(address({code})))")),
            None => Ok("0".to_owned()),
        });
        all(words.into())
    }
}

/// The code for one of a ghost variable's functions; `None` if the expression names no such variable.
fn ghost_function(variable: &Expression, suffix: &str, scope: &Scope<'_>) -> Result<Option<String>> {
    let Some(name) = variable.name() else { return Ok(None) };
    // A parameter or a bound variable may hide it.
    let at = scope.position(&format!("{name}{suffix}")).filter(|at| scope.position(name).is_none_or(|own| own < *at));
    at.map(|at| Ok(scope.variables[at].value.clone()?.code)).transpose()
}
