//! The environment variables by which tests vary the search, also in an executable that they start. They are not
//! settings: CONTRIBUTING.md lists them, and no release promises them.

use rand::SeedableRng;
use rand_chacha::ChaCha8Rng;

/// The random generator of a search. `BELLWETHER_SEED_STREAM` selects an independent stream of the same seed, which
/// exposes a test that passes by luck.
pub fn search_rng(seed: u64) -> ChaCha8Rng {
    let mut rng = ChaCha8Rng::seed_from_u64(seed);
    if let Some(stream) = number("BELLWETHER_SEED_STREAM") {
        rng.set_stream(stream);
    }
    rng
}

/// A replacement for the default length of a coverage plateau, in transactions.
pub fn quiet_after() -> Option<u64> {
    number("BELLWETHER_QUIET_AFTER")
}

/// The factor by which `BELLWETHER_RULE_EFFORT` lengthens the attack on the rules of a base.
pub fn rule_effort() -> u64 {
    number("BELLWETHER_RULE_EFFORT").unwrap_or(1).clamp(1, 1_000)
}

/// The stages that `BELLWETHER_WITHOUT_STAGES` switches off for an ablation, separated by commas.
pub fn without() -> Vec<String> {
    std::env::var("BELLWETHER_WITHOUT_STAGES").unwrap_or_default().split_terminator(',').map(str::to_owned).collect()
}

fn number(variable: &str) -> Option<u64> {
    let text = std::env::var(variable).ok()?;
    text.parse().inspect_err(|_| tracing::warn!("{variable}={text} is ignored; give a whole number")).ok()
}
