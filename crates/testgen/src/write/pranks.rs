//! Lays out steps: consecutive steps of one sender share a prank, and steps that repeat for each account become a loop.

use crate::model::{Statement, TestStep, simple};
use bellwether_syntax::tokens::renamed;
use bellwether_world::world::ACTORS;

/// The state variable with all accounts.
pub(crate) const ACCOUNTS: &str = "accounts";
/// The most steps in the body of a loop. Heuristic: a mint and an approval for each spender.
const MAX_REPEATED: usize = 8;

/// The statements of steps. If `may_stay_open`, the last prank is not stopped.
pub(crate) fn statements(steps: &[TestStep], may_stay_open: bool) -> Vec<Statement> {
    // A step without a sender may stand inside of a prank.
    let mut steps = steps.to_vec();
    for at in 1..steps.len() {
        let next = steps[at..].iter().find(|step| !step.has_no_sender);
        if steps[at].has_no_sender && next.is_some_and(|next| next.prank == steps[at - 1].prank) {
            steps[at].prank = steps[at - 1].prank.clone();
        }
    }
    let (mut all, mut runs) = (Vec::new(), steps.chunk_by(|one, next| one.prank == next.prank).peekable());
    while let Some(run) = runs.next() {
        let stays_open = may_stay_open && runs.peek().is_none();
        let is_long =
            run.iter().filter(|it| !it.has_no_sender).count() > 2 || run.iter().any(|it| it.has_several_calls);
        for (at, TestStep { prepare, prank, act, then, has_no_sender, .. }) in run.iter().enumerate() {
            all.extend(prepare.iter().cloned());
            match prank {
                Some(sender) if !is_long && !has_no_sender => all.push(simple!("vm.prank({sender})")),
                Some(sender) if is_long && at == 0 => all.push(simple!("vm.startPrank({sender})")),
                _ => {}
            }
            all.extend(act.iter().cloned());
            if prank.is_some() && is_long && !stays_open && at + 1 == run.len() {
                all.push(simple!("vm.stopPrank()"));
            }
            all.extend(then.iter().cloned());
        }
    }
    all
}

/// The statements of a `setUp()`, with a loop over [`ACCOUNTS`] where the same steps follow for each.
pub(crate) fn looped(steps: &[TestStep]) -> Vec<Statement> {
    let (mut all, mut done, mut at) = (Vec::new(), 0, 0);
    while at < steps.len() {
        let mut shapes = (0..2).flat_map(|first| (1..=MAX_REPEATED).map(move |length| (first, length)));
        let Some((first, body)) =
            shapes.find_map(|(first, length)| Some((first, repeated(&steps[at..], first, length)?)))
        else {
            at += 1;
            continue;
        };
        all.extend(statements(&steps[done..at], false));
        let head = format!("for (uint256 i = {first}; i < {ACCOUNTS}.length; i++)");
        all.extend([Statement::Blank, Statement::Block(head, statements(&body, false)), Statement::Blank]);
        at += body.len() * (ACTORS.len() - first);
        done = at;
    }
    all.extend(statements(&steps[done..], false));
    all
}

/// The body of a loop, if `steps` start with the same `length` steps for each account from index `first` on.
fn repeated(steps: &[TestStep], first: usize, length: usize) -> Option<Vec<TestStep>> {
    let actors = &ACTORS[first..];
    let rounds = steps.get(..length * actors.len())?.chunks(length);
    // The last round is the pattern, since the owner also sends steps for the others.
    let (pattern, last) = (rounds.clone().next_back()?, actors.last()?.name);
    let round = |account: &str| {
        let rename = |code: &str| renamed(code, last, account);
        let step = |it: &TestStep| TestStep {
            prank: it.prank.as_deref().map(rename),
            act: it.act.iter().map(|statement| statement.map(&rename)).collect(),
            ..it.clone()
        };
        Vec::from_iter(pattern.iter().map(step))
    };
    let is_repeated = round("") != pattern && rounds.zip(actors).all(|(steps, actor)| steps == round(actor.name));
    is_repeated.then(|| round(&format!("{ACCOUNTS}[i]")))
}
