//! The check of a test that pins a call's behaviour.

use super::{comparison, event, output, terms::Terms};
use crate::{
    assertion::Assertion,
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    replay::Replayed,
    write::Writer,
};
use alloy_primitives::{B256, keccak256};
use bellwether_oracle::experiment::Law;

/// `laws` stand for the assertions on balances and slots.
pub(crate) fn of_pins(
    writer: &Writer<'_>,
    (assertions, laws): (&[Assertion], &[Law]),
    replayed: &Replayed<'_>,
) -> Check {
    let (mut check, mut claims) = (Check::default(), Vec::new());
    for assertion in assertions {
        match assertion {
            Assertion::Ends(true, None) => check.ending = ExpectedEnd::Succeeds(None),
            Assertion::Ends(true, Some(data)) => {
                let (ending, own) = output::returns(writer, &replayed.last, data, true);
                check.ending = ending;
                claims.extend(own);
            }
            Assertion::Ends(false, data) => {
                check.ending = ExpectedEnd::Reverts(data.as_ref().map(|data| output::error(writer, data)));
            }
            Assertion::Balance(..) | Assertion::Stores(..) | Assertion::Holds(_) => {}
            Assertion::Emits(logs) | Assertion::Event(logs, _) => {
                if let Assertion::Event(_, at) = assertion
                    && let Some(expectation) = event::expectation(writer, &logs[*at])
                {
                    check.before.extend(expectation);
                    continue;
                }
                check.before.push(simple!("vm.recordLogs()"));
                let digest = logs.iter().fold(B256::ZERO, |digest, log| {
                    let words = std::iter::once(&digest).chain(log.topics()).flat_map(|word| word.0);
                    keccak256(words.chain(log.data.data.iter().copied()).collect::<Vec<u8>>())
                });
                claims.push(Claim::Compare("_logsHash()".into(), "==", format!("bytes32({digest})")));
            }
        }
    }
    let mut terms = Terms::new(writer, replayed);
    check.after.extend(claims.into_iter().map(Statement::Assert));
    for law in laws {
        check.after.extend(comparison::assertion(&mut terms, law));
    }
    terms.around(check)
}
