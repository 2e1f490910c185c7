//! Names the instances of a world.

use crate::{input::Instance, world::actors::ACTORS};

/// The name of a new instance. The main one has its contract's name. Others have it in lower camel case, with a number
/// if it is taken.
pub(in crate::world) fn name(contract: &str, others: &[Instance]) -> String {
    if others.is_empty() {
        return contract.to_owned();
    }
    let mut letters = contract.chars();
    // Strip the interface prefix: `IPriceFeed` becomes `PriceFeed`.
    let bare = match (letters.next(), letters.next(), letters.next()) {
        (Some('I'), Some(second), Some(third)) if second.is_uppercase() && !third.is_uppercase() => &contract[1..],
        _ => contract,
    };
    let small = bare.chars().take_while(|letter| letter.is_uppercase()).count();
    // `USDToken` becomes `usdToken`, `Token` becomes `token`, `WETH` becomes `weth`, `ERC20` becomes `erc20`.
    let is_word = bare[small..].starts_with(char::is_lowercase);
    let small = if small > 1 && is_word { small - 1 } else { small };
    let plain = bare[..small].to_lowercase() + &bare[small..];
    let is_taken = |name: &str| {
        others.iter().any(|other| other.name.eq_ignore_ascii_case(name))
            || ACTORS.iter().any(|actor| actor.name == name)
    };
    if !is_taken(&plain) {
        return plain;
    }
    (2..).map(|number| format!("{plain}{number}")).find(|name| !is_taken(name)).unwrap_or(plain)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::input::CallTable;

    #[test]
    fn instances_are_named_like_their_contracts() {
        let mut others: Vec<Instance> = Vec::new();
        for (contract, expected) in [
            ("Market", "Market"),
            ("Token", "token"),
            ("USDToken", "usdToken"),
            ("WETH", "weth"),
            ("Token", "token2"),
            ("Token", "token3"),
            ("Alice", "alice2"),
            ("market", "market2"),
            ("IPriceFeed", "priceFeed"),
            ("IERC20", "ierc20"),
            ("Index", "index"),
            ("ERC20", "erc20"),
        ] {
            let name = name(contract, &others);
            assert_eq!(name, expected);
            others.push(Instance { name, ..CallTable::sample(&[]).main().clone() });
        }
    }
}
