//! The check of a law about an [`Effect`]: what a test records before the last call, and asserts afterwards.

use super::{
    annotation, old_slot, repeats, shared_slot,
    terms::Terms,
    transient,
    values::{bytes32, number},
};
use crate::{
    error::RegressionError,
    model::{Check, Claim, ExpectedEnd, Statement, code_of, simple, uses},
    write::Writer,
};
use alloy_primitives::hex;
use bellwether_evm::evm::Status;
use bellwether_finding::Finding;
use bellwether_oracle::experiment::{CheckFailure, Effect, Query, Term};
use bellwether_source::spec::Class;
use bellwether_world::{input::print::solidity_string, world::World};

type Result<T> = std::result::Result<T, RegressionError>;

/// Gas given to a call that may burn all of it, and the least gas such a call burns. Heuristic.
const GAS: (&str, &str) = ("10_000_000", "9_000_000");
const RECORD_CALLS: &str = "vm.startStateDiffRecording()";
const RECORD_LOGS: &str = "vm.recordLogs()";

pub(super) fn check(terms: &mut Terms<'_, '_>, finding: &Finding, effect: &Effect, is_wanted: bool) -> Result<Check> {
    let (writer, replayed, proof) = (terms.writer, terms.replayed, &finding.proof);
    let mut check = Check::default();
    let mut explained = |comment: &str, name: &str, value: String| {
        let name = writer.local(name);
        check.after.extend([Statement::comment(comment), simple!("bytes32 {name} = {value}")]);
        name
    };
    let (recording, condition) = match effect {
        Effect::Success if is_wanted => return Ok(Check { ending: ExpectedEnd::Succeeds(None), ..check }),
        // The last two lack a guard.
        Effect::Success | Effect::Delegation(_) | Effect::Destruction => {
            return Ok(Check { ending: ExpectedEnd::Reverts(None), ..check });
        }
        Effect::FailedCheck(failure) => return Ok(no_failure(terms, *failure)),
        Effect::StaleRead(query) => return no_stale_read(terms, query),
        Effect::LockedEther(count) => return Ok(no_locked_ether(terms, *count)),
        Effect::SameResults => return Ok(repeats::check(terms, finding)),
        Effect::BrokenAnnotation => {
            let broken = proof.annotation().ok_or(RegressionError::Gone)?;
            return annotation::check(writer, (finding, broken), replayed)
                .map_err(|why| RegressionError::NotVisible { why });
        }
        Effect::Collision => {
            return match (proof.old_slot(), proof.shared_slot()) {
                (Some(old), _) => Ok(old_slot::check(writer, old)),
                (_, Some(shared)) => Ok(shared_slot::check(writer, shared)),
                _ => transient::check(writer, finding, replayed),
            };
        }
        Effect::Event(event) => {
            let (topics, data) = event.topics_and_data();
            let topic = format!("keccak256({})", solidity_string(event.signature));
            let mut words = format!("abi.encode({})", [vec![topic], terms.all(topics)].concat().join(", "));
            if !data.is_empty() {
                words = format!("abi.encodePacked({words}, abi.encode({}))", terms.all(data).join(", "));
            }
            let name = writer.local("expectedLog");
            check.after.push(simple!("bytes memory {name} = {words}"));
            (Some(RECORD_LOGS), format!("_hasEmitted({name})"))
        }
        Effect::Answer(query) => {
            let (callee, name) = (writer.address(query.contract), writer.local("answers"));
            check.after.push(simple!("(bool {name},) = {callee}.staticcall({})", terms.calldata(query)));
            (None, name)
        }
        Effect::Leak { word, argument: None } => {
            let wrapped = explained("The value that is logged after the overflow.", "wrapped", bytes32(*word));
            (Some(RECORD_LOGS), format!("_hasLogged({wrapped})"))
        }
        Effect::Leak { word, argument: Some((selector, position)) } => {
            check.after.push(Statement::comment("The argument that the overflow results in."));
            (Some(RECORD_CALLS), format!("_hasPassed({}, {position}, {})", function(writer, *selector), number(*word)))
        }
        Effect::SharedSlot(account, slot) => {
            let slot = explained("The slot of a variable that the contract's own code uses.", "slot", bytes32(*slot));
            (None, format!("_shares({}, {slot})", writer.address(*account)))
        }
        Effect::Callback(_) | Effect::Payment(_) => (None, terms.term(&Term::Has(effect.clone()), Class::Bool).code),
    };
    check.before.extend(recording.map(|code| simple!("{code}")));
    check.after.push(Statement::Assert(if is_wanted { Claim::True(condition) } else { Claim::False(condition) }));
    check.ending = ExpectedEnd::Succeeds(uses(&code_of(&check.after), "result").then(|| terms.returned.clone()));
    Ok(check)
}

fn no_failure(terms: &Terms<'_, '_>, failure: CheckFailure) -> Check {
    let (writer, mut check) = (terms.writer, Check::default());
    let claim = match failure {
        // The call itself fails the test.
        _ if terms.replayed.last.outcome.status != Status::Success => return check,
        CheckFailure::Panic(_) => return check,
        CheckFailure::BurntGas => {
            check.before =
                vec![Statement::comment("A failing assertion consumes all gas."), simple!("uint256 gas = gasleft()")];
            check.gas = Some(GAS.0);
            Claim::Compare("gas - gasleft()".into(), "<", GAS.1.into())
        }
        CheckFailure::CaughtPanic(code, None) => {
            check.before.push(simple!("{RECORD_CALLS}"));
            Claim::False(format!("_revertsInside(abi.encodeWithSignature(\"Panic(uint256)\", {code:#04x}))"))
        }
        // The call is made twice: to find the callees of the function, and then with a contract in front of each that passes its
        // revert data on.
        CheckFailure::CaughtPanic(code, Some(selector)) => {
            let snapshot = writer.local("snapshot");
            check.before = vec![simple!("uint256 {snapshot} = vm.snapshotState()"), simple!("{RECORD_CALLS}")];
            check.again = Some(vec![
                Statement::comment("The contract hides why an inner call reverts."),
                simple!("_watchReverts({snapshot}, {})", function(writer, selector)),
            ]);
            Claim::False(format!("_hasPassed(bytes4(keccak256(\"Panic(uint256)\")), 0, {code:#04x})"))
        }
        CheckFailure::Log => {
            check.before.push(simple!("{RECORD_LOGS}"));
            Claim::False("_hasLoggedFailure()".to_owned())
        }
    };
    Check { after: vec![Statement::Assert(claim)], ..check }
}

/// During the callback, a view must revert, or return what it returns before or after the call.
fn no_stale_read(terms: &mut Terms<'_, '_>, query: &Query) -> Result<Check> {
    let (writer, call) = (terms.writer, terms.replayed.last.transaction.as_ref());
    let attacker = call.and_then(|call| call.callback.as_ref()).ok_or(RegressionError::Gone)?.account;
    let (callee, data) = (writer.address(query.contract), terms.calldata(query));
    let [before, afterwards, seen, is_stable] = ["before", "afterwards", "seen", "isStable"].map(|it| writer.local(it));
    Ok(Check {
        before: vec![simple!("bytes32 {before} = _outputHash({callee}, {data})")],
        after: vec![
            simple!("bytes32 {afterwards} = _outputHash({callee}, {data})"),
            simple!("bytes memory {seen} = Attacker(payable({})).seen()", writer.address(attacker)),
            simple!("bool {is_stable} = keccak256({seen}) == {before} || keccak256({seen}) == {afterwards}"),
            Statement::Assert(Claim::True(format!("{seen}.length == 0 || {is_stable}"))),
        ],
        read_in_callback: Some((callee, data)),
        ..Check::default()
    })
}

/// A contract that accepts the call's ether must be able to send some.
fn no_locked_ether(terms: &Terms<'_, '_>, instructions: Option<usize>) -> Check {
    let (writer, last) = (terms.writer, &terms.replayed.last);
    let callee = writer.address(last.calls.first().map_or(writer.harness.calls.main().address, |call| call.target));
    let (comment, condition) = match instructions {
        Some(count) => (
            "A contract that accepts ether needs code that can send it.",
            format!("_sendingInstructions({callee}) > {count}"),
        ),
        None => {
            let pays = [last.call.sender, World::owner()]
                .map(|sender| format!("_paysOut({callee}, {})", writer.address(sender)));
            ("A contract that accepts ether needs a function that sends it.", pays.join(" || "))
        }
    };
    Check {
        // A typed call would no longer compile once the function is not payable.
        ending: ExpectedEnd::Captured { success: true, output: false },
        after: vec![Statement::comment(comment), Statement::Assert(Claim::True(format!("!success || {condition}")))],
        ..Check::default()
    }
}

/// An expression for a selector, with the function's signature if the build has it.
fn function(writer: &Writer<'_>, selector: [u8; 4]) -> String {
    let mut functions = writer.harness.build.contracts.iter().flat_map(|contract| contract.abi.functions());
    match functions.find(|function| function.selector().0 == selector) {
        Some(function) => format!("bytes4(keccak256(\"{}\"))", function.signature()),
        None => hex::encode_prefixed(selector),
    }
}
