//! The check that a call stores or returns the same in another block.

use super::{
    slot_getter,
    values::{load, number, type_name},
};
use crate::regression::{
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    write::Writer,
};
use bellwether_oracle::{oracle::Replay, witness::RandomWord};

pub(super) fn check(writer: &Writer<'_>, RandomWord { slot, other_block }: RandomWord, replay: &Replay<'_>) -> Check {
    let [snapshot, first] = ["snapshot", "first"].map(|it| writer.local(it));
    let (ending, kept, claim) = match slot {
        Some(at) => {
            let (ty, value) = match slot_getter::of_word(writer, replay, (at.address, at.slot)) {
                Some((getter, _)) => (type_name(getter.class), getter.code),
                None => ("uint256".to_owned(), load(&writer.address(at.address), &number(at.slot))),
            };
            (ExpectedEnd::Any, simple!("{ty} {first} = {value}"), Claim::Compare(value, "==", first))
        }
        None => (
            ExpectedEnd::Captured { success: false, output: true },
            simple!("bytes memory {first} = output"),
            Claim::SameBytes("output".to_owned(), first),
        ),
    };
    let again = [vec![kept], in_another_block(&snapshot, replay, other_block)].concat();
    Check {
        before: vec![simple!("uint256 {snapshot} = vm.snapshotState()")],
        ending,
        again: Some(again),
        after: vec![Statement::Assert(claim)],
        ..Check::default()
    }
}

/// The statements that undo the last call, and go to another block.
pub(super) fn in_another_block(
    snapshot: &str,
    replay: &Replay<'_>,
    block: bellwether_evm::evm::Moment,
) -> Vec<Statement> {
    let undo = [
        Statement::Blank,
        Statement::comment("The same call in another block."),
        simple!("vm.revertToState({snapshot})"),
    ];
    undo.into_iter().chain(Writer::jump(replay.call.moment, block)).collect()
}
