//! The check of a test that pins a call's behaviour.

use super::{
    event,
    values::{Expr, load, number},
};
use crate::regression::{
    assertion::Assertion,
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    write::Writer,
};
use alloy_dyn_abi::DynSolType;
use alloy_primitives::{B256, U256, hex, keccak256};
use bellwether_source::spec::Class;
use bellwether_world::input::print::solidity_string;

pub(crate) fn of_pins(writer: &Writer<'_>, assertions: &[Assertion]) -> Check {
    let (mut check, mut claims) = (Check::default(), Vec::new());
    for assertion in assertions {
        match assertion {
            Assertion::Ends(success, output) => {
                check.ending = ExpectedEnd::Captured { success: true, output: output.is_some() };
                claims.push(if *success { Claim::True("success".into()) } else { Claim::False("success".into()) });
                claims.extend(output.as_ref().map(|output| Claim::SameBytes("output".into(), expression(output))));
            }
            Assertion::Returns(result) => {
                check.ending = ExpectedEnd::Succeeds(result.as_ref().map(|(ty, _)| ty.clone()));
                claims.extend(result.as_ref().and_then(|(ty, word)| returns(writer, ty, *word)));
            }
            Assertion::Reverts => check.ending = ExpectedEnd::Reverts,
            Assertion::Prepared => {}
            Assertion::Balance(account, wei) => {
                claims.push(Claim::Compare(format!("{}.balance", writer.address(*account)), "==", number(*wei)));
            }
            Assertion::Stores(account, slot, word) => {
                claims.push(Claim::Compare(load(&writer.address(*account), &number(*slot)), "==", number(*word)));
            }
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
    Check { after: claims.into_iter().map(Statement::Assert).collect(), ..check }
}

/// The claim that `result`, of this ABI type, has a value.
fn returns(writer: &Writer<'_>, ty: &str, word: U256) -> Option<Claim> {
    let Expr { code, class } = Expr::of_type("result".to_owned(), ty)?;
    Some(match class {
        Class::Bool if word.is_zero() => Claim::False(code),
        Class::Bool => Claim::True(code),
        Class::Unsigned => Claim::Compare(code, "==", number(word)),
        _ => Claim::Compare(code, "==", writer.literal(class, word).code),
    })
}

/// Return or revert data as Solidity: readable if it is a revert string or a few words.
pub(super) fn expression(data: &[u8]) -> String {
    let reason = data.strip_prefix(&keccak256("Error(string)")[..4]).and_then(|encoded| {
        let value = DynSolType::String.abi_decode(encoded).ok().filter(|value| value.abi_encode() == encoded)?;
        value.as_str().map(solidity_string)
    });
    match (reason, data.len()) {
        (Some(reason), _) => format!("abi.encodeWithSignature(\"Error(string)\", {reason})"),
        (None, 32 | 64 | 96 | 128) => {
            let words = data.chunks(32).map(|word| format!("uint256({})", U256::from_be_slice(word)));
            format!("abi.encode({})", Vec::from_iter(words).join(", "))
        }
        _ => format!("hex\"{}\"", hex::encode(data)),
    }
}
