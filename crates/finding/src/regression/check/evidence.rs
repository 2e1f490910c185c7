//! The check of the [`Evidence`] that an oracle names: what a test records before the failing call, and asserts afterwards.

use super::{
    random::in_another_block,
    slot_getter,
    values::{Expr, bytes32, number, result_class, type_name},
};
use crate::regression::{
    abi::bare,
    error::RegressionError,
    model::{Check, Claim, ExpectedEnd, Statement, simple},
    print::wrap::grouped,
    sign::Word,
    write::Writer,
};
use alloy_json_abi::Function;
use alloy_primitives::{Address, U256};
use bellwether_oracle::oracle::{Compared, Evidence, Expected, Getter, Replay, StoredRead};
use bellwether_source::spec::Class;
use bellwether_world::input::{InstanceId, print::amount};

type Result<T> = std::result::Result<T, RegressionError>;

/// Gas given to a call that may burn all of it, and the least gas such a call burns. Heuristic.
const GAS: (&str, &str) = ("10_000_000", "9_000_000");

pub(super) fn check(writer: &Writer<'_>, evidence: Evidence, replay: &Replay<'_>) -> Result<Check> {
    let mut check = Check::default();
    let instance = |id: InstanceId| writer.address(writer.harness.calls.instance(id).address);
    let (before, after) = (&mut check.before, &mut check.after);
    let mut explained = |comment: &str, ty: &str, name: &str, value: String| {
        let name = writer.local(name);
        after.extend([Statement::comment(comment), simple!("{ty} {name} = {value}")]);
        name
    };
    let claim = match evidence {
        Evidence::Reverts(code) => return Ok(Check { ending: ExpectedEnd::NoPanic(code), ..check }),
        Evidence::Unnoticed(_) | Evidence::Broken(Expected::Revert) => {
            return Ok(Check { ending: ExpectedEnd::Reverts, ..check });
        }
        Evidence::Refused | Evidence::Broken(Expected::Success) => {
            return Ok(Check { ending: ExpectedEnd::Succeeds(None), ..check });
        }
        Evidence::Moved { moment, who, tokens } => return moved(writer, (moment, who, tokens), replay),
        Evidence::Reads(read) => return Ok(reads(&instance(InstanceId::MAIN), read)),
        Evidence::Tells(getter) => return read_only_reentrancy(writer, getter, replay),
        Evidence::Broken(Expected::True) => {
            check.ending = ExpectedEnd::Succeeds(Some("bool".to_owned()));
            Claim::True("result".to_owned())
        }
        Evidence::RevertsInside(code) => {
            before.push(simple!("vm.startStateDiffRecording()"));
            Claim::False(format!("_revertsInside(abi.encodeWithSignature(\"Panic(uint256)\", {code:#04x}))"))
        }
        Evidence::Burns => {
            before.push(Statement::comment("A failing assertion consumes all gas."));
            before.push(simple!("uint256 gas = gasleft()"));
            check.gas = Some(GAS.0);
            // A failed creation leaves its creator 1/64 of the gas.
            match replay.is_deployment {
                true => Claim::Compare("gasleft()".into(), ">", "gas / 32".into()),
                false => Claim::Compare("gas - gasleft()".into(), "<", GAS.1.into()),
            }
        }
        Evidence::Logs => {
            before.push(simple!("vm.recordLogs()"));
            Claim::False("_hasLoggedFailure()".to_owned())
        }
        Evidence::Says(word) => {
            before.push(simple!("vm.recordLogs()"));
            let wrapped =
                explained("The value that is logged after the overflow.", "bytes32", "wrapped", bytes32(word));
            Claim::False(format!("_hasLogged({wrapped})"))
        }
        Evidence::Writes(slot) => {
            let comment = "No variable uses this slot: a caller who can write it can write any slot.";
            let slot = explained(comment, "bytes32", "slot", bytes32(slot));
            Claim::Compare(format!("vm.load({}, {slot})", instance(InstanceId::MAIN)), "==", "bytes32(0)".into())
        }
        Evidence::Stores(stored) | Evidence::Keeps(stored) => {
            let account = writer.harness.calls.instance(stored.instance).address;
            return Ok(leaves(writer, Word { account, slot: stored.slot, value: stored.word }, replay));
        }
        Evidence::Leaves(account, wei) => {
            after.push(Statement::comment("The balance that the bug leaves."));
            Claim::Compare(format!("{}.balance", writer.address(account)), "!=", grouped(&amount(wei)))
        }
        Evidence::Freezes(count) => {
            let comment = "A contract that accepts ether needs code that can send it.";
            return Ok(if_paid(writer, replay, comment, |callee| {
                Claim::Compare(format!("_sendingInstructions({callee})"), ">", count.to_string())
            }));
        }
        Evidence::Shares(id, slot) => {
            let slot = explained(
                "The slot of a variable that the contract's own code uses.",
                "bytes32",
                "slot",
                bytes32(slot),
            );
            Claim::False(format!("_shares({}, {slot})", instance(id)))
        }
        Evidence::Delegates(code) => {
            before.push(simple!("vm.startStateDiffRecording()"));
            Claim::False(format!("_delegatesTo({})", writer.address(code)))
        }
        Evidence::Destroys => {
            before.push(simple!("vm.startStateDiffRecording()"));
            Claim::False("_destroys()".to_owned())
        }
        Evidence::Gains(one, other) => {
            let accounts = || std::iter::once(one).chain(other);
            let wealth = Vec::from_iter(accounts().map(|account| format!("{}.balance", writer.address(account))));
            let dealt = accounts().filter_map(|account| writer.needs.balances.get(&account)).sum::<U256>();
            Claim::Compare(wealth.join(" + "), "<=", grouped(&amount(dealt)))
        }
        Evidence::Alters(getter) | Evidence::GainsTokens(getter) => {
            let (function, value) = read(writer, getter)?;
            let name = writer.local(&format!("{}_before", function.name.trim_end_matches("Of")));
            before.push(simple!("{} {name} = {}", type_name(value.class), value.code));
            Claim::Compare(value.code, "==", name)
        }
    };
    after.push(Statement::Assert(claim));
    Ok(check)
}

/// The check of a claim about the callee, if that accepts the ether of the last call.
pub(super) fn if_paid(
    writer: &Writer<'_>,
    replay: &Replay<'_>,
    comment: &str,
    claim: impl FnOnce(&str) -> Claim,
) -> Check {
    let callee = writer.address(replay.calls.first().map_or(writer.harness.calls.main().address, |it| it.target));
    Check {
        // A typed call would no longer compile once the function is not payable.
        ending: ExpectedEnd::Captured { success: true, output: false },
        after: vec![simple!("if (!success) return"), Statement::comment(comment), Statement::Assert(claim(&callee))],
        ..Check::default()
    }
}

/// The last call must not leave this word.
pub(super) fn leaves(writer: &Writer<'_>, Word { account, slot, value }: Word, replay: &Replay<'_>) -> Check {
    let mut after = vec![Statement::comment("The value that the bug leaves in storage.")];
    let other = Some(replay.before.slot(account, slot)).filter(|it| *it != value).unwrap_or(!value);
    if let Some(assertion) = slot_getter::assertion(writer, replay, (account, slot), "!=", [value, other]) {
        after.extend(assertion);
    } else {
        let [wrong, at] = ["wrong", "slot"].map(|it| writer.local(it));
        let word = format!("vm.load({}, {at})", writer.address(account));
        after.extend([
            simple!("bytes32 {wrong} = {}", bytes32(value)),
            simple!("bytes32 {at} = {}", bytes32(slot)),
            Statement::Assert(Claim::Compare(word, "!=", wrong)),
        ]);
    }
    Check { after, ..Check::default() }
}

/// The address of a getter's contract, the getter, and its argument.
fn resolve<'a>(writer: &'a Writer<'_>, getter: Getter) -> Result<(Address, &'a Function, Option<Expr>)> {
    let address = writer.harness.calls.instance(getter.instance).address;
    let function = writer.functions_at(address).find(|function| function.selector().0 == getter.selector);
    let function = function.ok_or(RegressionError::Gone)?;
    let class = function.inputs.first().and_then(|input| Class::of(&input.ty)).unwrap_or(Class::Unsigned);
    Ok((address, function, getter.key.map(|key| writer.literal(class, key))))
}

/// The call of a getter. If that returns more than one word, the hash of its output.
fn read<'a>(writer: &'a Writer<'_>, getter: Getter) -> Result<(&'a Function, Expr)> {
    let (address, function, key) = resolve(writer, getter)?;
    let callee = writer.address(address);
    let value = match result_class(function) {
        Some(class) => writer.read((Some(address), &callee), &function.signature(), key.as_slice(), class),
        None => Expr { code: format!("_outputHash({callee}, {})", calldata(function, key)), class: Class::Bytes(32) },
    };
    Ok((function, value))
}

fn calldata(function: &Function, key: Option<Expr>) -> String {
    let arguments = [format!("\"{}\"", function.signature())].into_iter().chain(key.map(|it| bare(&it.code)));
    format!("abi.encodeWithSignature({})", Vec::from_iter(arguments).join(", "))
}

/// During the callback, a view must revert, or return what it returns before or after the call.
fn read_only_reentrancy(writer: &Writer<'_>, getter: Getter, replay: &Replay<'_>) -> Result<Check> {
    let (address, function, key) = resolve(writer, getter)?;
    let attacker = replay
        .transaction
        .as_ref()
        .and_then(|transaction| transaction.reaction.as_ref())
        .ok_or(RegressionError::Gone)?
        .account;
    let (callee, data) = (writer.address(address), calldata(function, key));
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

/// The last call is made once more in another block, where the same account has to be paid.
fn moved(
    writer: &Writer<'_>,
    (moment, who, tokens): (bellwether_evm::evm::Moment, Address, Option<Getter>),
    replay: &Replay<'_>,
) -> Result<Check> {
    let balance = match tokens {
        Some(getter) => read(writer, getter)?.1.code,
        None => format!("{}.balance", writer.address(who)),
    };
    let [snapshot, before, is_paid] = ["snapshot", "balanceBefore", "isPaid"].map(|it| writer.local(it));
    let again =
        [vec![simple!("bool {is_paid} = {balance} > {before}")], in_another_block(&snapshot, replay, moment)].concat();
    Ok(Check {
        before: vec![simple!("uint256 {snapshot} = vm.snapshotState()"), simple!("uint256 {before} = {balance}")],
        again: Some(again),
        after: vec![Statement::Assert(Claim::Compare(format!("({balance} > {before})"), "==", is_paid))],
        ..Check::default()
    })
}

/// A getter must read storage as the previous version wrote it.
fn reads(contract: &str, StoredRead { slot, list, word, compared }: StoredRead) -> Check {
    let store = |slot, word| simple!("vm.store({contract}, {}, {})", bytes32(slot), bytes32(word));
    let mut before = vec![Statement::comment("Storage as the previous version left it.")];
    before.extend(list.map(|list| store(list, U256::ONE)).into_iter().chain([store(slot, word)]));
    let (again, mut after) = match compared {
        Compared::With(other) => (Some(vec![simple!("bytes memory expected = output"), store(slot, other)]), vec![]),
        Compared::Output(word) => {
            (None, vec![simple!("bytes memory expected = abi.encode(uint256({}))", number(word))])
        }
    };
    after.push(Statement::Assert(Claim::SameBytes("output".into(), "expected".into())));
    Check { before, ending: ExpectedEnd::Captured { success: false, output: true }, again, after, ..Check::default() }
}
