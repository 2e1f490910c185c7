//! Finds the upgrades that a test or deployment script performs. Scripts are not compiled and may be JavaScript, so this follows
//! tokens: a variable stands for the first contract that its type or value names.

use super::tokens::{Token, tokens};
use std::collections::BTreeMap;

/// Upgrade methods that are called on the proxy and take the new implementation.
const METHODS: [&str; 2] = ["upgradeTo", "upgradeToAndCall"];
/// Upgrade functions that take the proxy and the new implementation.
const FUNCTIONS: [&str; 6] =
    ["upgrade", "upgradeAndCall", "upgradeProxy", "upgradeBeacon", "prepareUpgrade", "proposeUpgrade"];
/// The maximum number of tokens read per expression. Heuristic.
const MAX_TOKENS: usize = 64;

/// The names of the old and the new contract in each upgrade that is expected to succeed. Rollbacks are left out.
pub fn upgrade_calls(text: &str, is_contract: impl Fn(&str) -> bool) -> Vec<(&str, &str)> {
    let tokens = tokens(text);
    let (mut variables, mut found) = (BTreeMap::new(), Vec::new());
    let mut expects_failure = false;
    for (at, token) in tokens.iter().enumerate() {
        let contract = |tokens: &[_]| {
            tokens
                .iter()
                .map(name)
                .find_map(|name| if is_contract(name) { Some(name) } else { variables.get(name).copied() })
        };
        let after = &tokens[at + 1..];
        match (token.text, after.first().map_or("", |next| next.text)) {
            ("expectRevert" | "try", _) => expects_failure = true,
            ("function" | "it", _) => expects_failure = false,
            (called, "(") if METHODS.contains(&called) || FUNCTIONS.contains(&called) => {
                let first = expression(text, &after[1..]);
                let second = expression(text, after.get(first.len() + 2..).unwrap_or_default());
                let receiver = receiver(&tokens[..at]);
                let (old, new) = if METHODS.contains(&called) { (receiver, first) } else { (first, second) };
                let is_rejected = after
                    .iter()
                    .take(MAX_TOKENS)
                    .take_while(|token| token.text != ";")
                    .any(|token| token.text.starts_with("rejected") || token.text.starts_with("reverted"));
                if !std::mem::take(&mut expects_failure)
                    && !is_rejected
                    && let Some((old, new)) = contract(old).zip(contract(new))
                    && old != new
                    && !found.contains(&(new, old))
                {
                    found.push((old, new));
                }
            }
            (variable, "=") if after.get(1).is_some_and(|next| !matches!(next.text, "=" | ">")) && token.is_word() => {
                let mut value = expression(text, &after[1..]);
                if let Some(call) = value.iter().position(|token| FUNCTIONS.contains(&token.text)) {
                    let arguments = value.get(call + 2..).unwrap_or_default();
                    // In `box = upgradeProxy(box, V2)`, the call is read later and needs the old binding of `box`.
                    if arguments.first().is_some_and(|first| first.text == variable) {
                        continue;
                    }
                    value = &arguments[expression(text, arguments).len()..];
                }
                match contract(value) {
                    Some(contract) => variables.insert(variable, contract),
                    None => variables.remove(variable),
                };
            }
            _ => {}
        }
    }
    found
}

/// An identifier, or the contract in a string: `Box` of `"Box"`, `"Box.sol"` and `"src/A.sol:Box"`.
fn name<'a>(token: &Token<'a>) -> &'a str {
    let text = token.text.trim_matches(['"', '\'']).trim_end_matches(".sol");
    text.rsplit([':', '/']).next().unwrap_or(text)
}

/// The expression that these tokens start with. JavaScript may end it with the line.
fn expression<'t, 'a>(text: &str, tokens: &'t [Token<'a>]) -> &'t [Token<'a>] {
    let mut depth = 0;
    for (at, token) in tokens.iter().enumerate().take(MAX_TOKENS) {
        match token.text {
            ";" | "," | ")" | "]" | "}" if depth == 0 => return &tokens[..at],
            "(" | "[" | "{" => depth += 1,
            ")" | "]" | "}" => depth -= 1,
            _ if depth == 0 && at > 0 && text[tokens[at - 1].end()..token.start].contains('\n') => {
                return &tokens[..at];
            }
            _ => {}
        }
    }
    &tokens[..tokens.len().min(MAX_TOKENS)]
}

/// The chain of calls and members that these tokens end with: `Box(proxy).` or `box.connect(admin).`
fn receiver<'t, 'a>(tokens: &'t [Token<'a>]) -> &'t [Token<'a>] {
    let mut depth = 0;
    for at in (1..tokens.len()).rev().take(MAX_TOKENS) {
        match tokens[at].text {
            ")" => depth += 1,
            "(" => depth -= 1,
            word if depth <= 0 && word != "." && tokens[at - 1].text != "." => return &tokens[at..],
            _ => {}
        }
    }
    &[]
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn upgrades_in_solidity_and_javascript() {
        let deploy = "Old a = new Old(); p = new ERC1967Proxy(address(a), ''); other = new Other();";
        for (script, is_upgrade) in [
            ("UUPS(address(p)).upgradeToAndCall(address(new New()), '');", true),
            ("admin.upgradeAndCall(IProxy(p), address(new New()), '');", true),
            ("q = Upgrades.deployUUPSProxy('Old.sol', ''); Upgrades.upgradeProxy(q, 'src/N.sol:New', '');", true),
            ("const F = await getContractFactory('New')\np = await upgrades.upgradeProxy(p.address, F)", true),
            ("p.upgradeTo(new New()); New(p).upgradeTo(a);", true),
            ("vm.expectRevert(); p.upgradeTo(new New());", false),
            ("await expect(upgrades.upgradeProxy(p, New)).to.be.rejected", false),
            ("p = load()\nnew Other()\np.upgradeTo(new New())", false),
            ("// p.upgradeTo(new New());\nx = upgrade(", false),
        ] {
            let text = format!("{deploy} {script}");
            let found = upgrade_calls(&text, |name| ["Old", "New", "Other"].contains(&name));
            assert_eq!(found, Vec::from_iter(is_upgrade.then_some(("Old", "New"))), "{script}");
        }
    }
}
