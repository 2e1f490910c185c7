//! Lays out the steps of a `setUp()`: consecutive steps of one sender share a prank, and steps that repeat for each
//! account become a loop.

use crate::{finding::regression::layout::Lines, syntax::tokens::renamed, world::ACTORS};

/// The state variable with all accounts.
pub(super) const ACCOUNTS: &str = "accounts";
/// The most steps in the body of a loop. Heuristic: a mint and an approval for each spender.
const MAX_REPEATED: usize = 8;

/// The statements of one step.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Block {
    /// The sender, as an expression.
    pub(super) sender: String,
    pub(super) text: String,
    /// Whether it makes exactly one call or deployment, which uses up a `vm.prank`.
    pub(super) is_one_call: bool,
}

/// The statements of all steps. `origin` makes each sender `tx.origin` too.
pub(super) fn body(blocks: &[Block], origin: bool) -> String {
    let (mut parts, mut done, mut at) = (Vec::new(), 0, 0);
    while at < blocks.len() {
        let mut shapes = (0..2).flat_map(|first| (1..=MAX_REPEATED).map(move |length| (first, length)));
        let Some((first, steps)) =
            shapes.find_map(|(first, length)| Some((first, repeated(&blocks[at..], first, length)?)))
        else {
            at += 1;
            continue;
        };
        parts.extend(pranked(&blocks[done..at], origin));
        let head = format!("for (uint256 i = {first}; i < {ACCOUNTS}.length; i++) ");
        parts.push(in_braces(&head, &pranked(&steps, origin).concat()));
        at += steps.len() * (ACTORS.len() - first);
        done = at;
    }
    parts.extend(pranked(&blocks[done..], origin));
    parts.join("\n")
}

/// Statements in a scope of their own.
pub(super) fn in_braces(head: &str, statements: &str) -> String {
    let inner = String::from_iter(statements.lines().map(|line| format!("    {line}\n")));
    format!("        {head}{{\n{inner}        }}\n")
}

/// The body of a loop, if `blocks` start with the same `length` steps for each account from index `first` on.
fn repeated(blocks: &[Block], first: usize, length: usize) -> Option<Vec<Block>> {
    let actors = &ACTORS[first..];
    let rounds = blocks.get(..length * actors.len())?.chunks(length);
    // The last round is the pattern, since the owner also sends steps for the others.
    let (pattern, last) = (rounds.clone().next_back()?, actors.last()?.name);
    let round = |account: &str| {
        let rename = |text: &str| renamed(text, last, account);
        Vec::from_iter(pattern.iter().map(|it| Block { sender: rename(&it.sender), text: rename(&it.text), ..*it }))
    };
    rounds.zip(actors).all(|(steps, actor)| steps == round(actor.name)).then(|| round(&format!("{ACCOUNTS}[i]")))
}

/// The statements of each run of steps with one sender.
fn pranked(blocks: &[Block], origin: bool) -> Vec<String> {
    let run = |run: &[Block]| {
        let (mut lines, senders) = (Lines::default(), vec![run[0].sender.clone(); 1 + usize::from(origin)]);
        let is_single = matches!(run, [only] if only.is_one_call);
        lines.call(if is_single { "vm.prank" } else { "vm.startPrank" }, &senders, ";");
        lines.text.extend(run.iter().map(|it| it.text.as_str()));
        if !is_single {
            lines.line("vm.stopPrank();");
        }
        lines.text
    };
    blocks.chunk_by(|one, next| one.sender == next.sender).map(run).collect()
}
