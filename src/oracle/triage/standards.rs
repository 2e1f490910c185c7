//! The rules of the token standards, as laws of one call. They allow fees, rebasing and any revert but that of `maxWithdraw`.

use super::moves::{is_user, sized};
use crate::{
    experiment::{
        Intervention::Replace,
        Law::{self, AtMost, Equal},
        Query, Record, Runner,
        Term::{self, Account, After, Before, Number, Returned, Sum},
    },
    input::{Function, Interface, Value},
    world::is_actor,
};
use alloy_primitives::{Address, U256};

/// The rounding error of a rebasing balance, in the smallest unit.
const ROUNDING: u64 = 2;
/// The least amount of which a fee or rounding leaves something. Heuristic.
const VISIBLE: u64 = 1_000_000;
/// Amounts of this many bits may mean "unlimited" or "everything".
const UNLIMITED_BITS: usize = 96;
const BALANCE: &str = "balanceOf(address)";
const ALLOWANCE: &str = "allowance(address,address)";
const OPERATOR: &str = "isApprovedForAll(address,address)";
const ZERO: Term = Number(U256::ZERO);
const ONE: Term = Number(U256::ONE);

pub(in crate::oracle) struct Rule {
    pub(in crate::oracle) law: Law,
    pub(in crate::oracle) title: &'static str,
    pub(in crate::oracle) harm: &'static str,
}

/// An executed call of the token.
pub(in crate::oracle) struct TokenCall<'a, 'h> {
    pub(in crate::oracle) runner: &'a mut Runner<'h>,
    pub(in crate::oracle) record: &'a Record,
}

type Rules = fn(&mut TokenCall<'_, '_>) -> Option<Vec<Rule>>;

/// The rules for a function, by the standard that the ABI shows.
pub(in crate::oracle) fn rules_of(interface: &Interface, function: &Function) -> Option<Rules> {
    let has = |signature| interface.by_signature(signature).is_some();
    let is_erc20 = || has(BALANCE) && has(ALLOWANCE) && !has("ownerOf(uint256)");
    Some(match function.signature.as_str() {
        "transfer(address,uint256)" | "transferFrom(address,address,uint256)" if is_erc20() => transfer,
        "approve(address,uint256)" if is_erc20() => approve,
        "permit(address,address,uint256,uint256,uint8,bytes32,bytes32)" if is_erc20() => permit,
        "transferFrom(address,address,uint256)" | "safeTransferFrom(address,address,uint256)"
            if has("ownerOf(uint256)") && !has(ALLOWANCE) =>
        {
            transfer_nft
        }
        "safeTransferFrom(address,address,uint256,uint256,bytes)" if has(OPERATOR) => transfer_multi,
        "deposit(uint256,address)"
        | "mint(uint256,address)"
        | "withdraw(uint256,address,address)"
        | "redeem(uint256,address,address)"
            if has("asset()") && has("totalAssets()") =>
        {
            vault
        }
        _ => return None,
    })
}

impl TokenCall<'_, '_> {
    fn query<const N: usize>(&self, signature: &'static str, arguments: [Term; N]) -> Query {
        Query { contract: self.runner.harness.calls.main().address, signature, arguments: arguments.into() }
    }

    fn before<const N: usize>(&mut self, signature: &'static str, arguments: [Term; N]) -> Option<U256> {
        Before(self.query(signature, arguments)).value(self.runner, self.record)
    }

    /// The sender, the addresses and the numbers among the arguments; `None` if the call fails or returns `false`.
    fn accepted(&self) -> Option<(Address, Vec<Address>, Vec<U256>)> {
        (self.record.succeeded() && self.record.outcome.output[..] != [0; 32]).then(|| self.words())
    }

    fn words(&self) -> (Address, Vec<Address>, Vec<U256>) {
        let call = &self.record.transaction;
        let numbers = call.arguments.iter().filter_map(|it| Some(it.as_uint()?.0));
        (call.sender, call.arguments.iter().filter_map(Value::as_address).collect(), numbers.collect())
    }
}

fn rule(applies: bool, law: Law, title: &'static str, harm: &'static str) -> Option<Rule> {
    applies.then_some(Rule { law, title, harm })
}

fn all<const N: usize>(rules: [Option<Rule>; N]) -> Option<Vec<Rule>> {
    Some(rules.into_iter().flatten().collect())
}

fn transfer(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (sender, accounts, numbers) = call.accepted()?;
    let (from, to, amount) = (if accounts.len() == 2 { accounts[0] } else { sender }, *accounts.last()?, numbers[0]);
    if amount.is_zero() || amount.bit_len() >= UNLIMITED_BITS || !is_actor(from) || !is_actor(to) {
        return None;
    }
    let [source, target] = [from, to].map(|account| call.query(BALANCE, [Account(account)]));
    let both = |when: fn(Query) -> Term| {
        Sum([when(source.clone())].into_iter().chain((from != to).then(|| when(target.clone()))).collect())
    };
    // A token that settles interest or rewards on each transfer does so for the smallest one too.
    let table = &call.runner.harness.calls;
    let least = call.runner.run(
        &call.record.scenario().with(table, &[Replace(0, vec![sized(table, &call.record.transaction, U256::ONE)])]),
    )?;
    let conserves = AtMost(both(After), both(Before).plus(ROUNDING));
    let is_still = conserves.breach(call.runner, least.last()).is_none();
    let allowance = call.query(ALLOWANCE, [from, sender].map(Account));
    let allowed = call.before(ALLOWANCE, [from, sender].map(Account))?;
    let is_visible = from != to && amount >= U256::from(VISIBLE);
    let is_limited = from != sender && is_user(sender) && !allowed.is_zero() && allowed.bit_len() < UNLIMITED_BITS;
    all([
        rule(is_still, conserves, "transfer creates tokens", "Every other holder is diluted."),
        rule(
            is_still && is_visible,
            AtMost(After(source.clone()).plus(1), Before(source)),
            "transfer succeeds without debiting the sender",
            "A contract that accepts this token credits a payment that it never got.",
        ),
        rule(
            is_limited && is_visible,
            AtMost(After(allowance.clone()).plus(1), Before(allowance)),
            "`transferFrom` does not spend the allowance",
            "The spender can repeat it until the owner has nothing left.",
        ),
    ])
}

fn sets_allowance(call: &TokenCall<'_, '_>, owner: Address, spender: Address, amount: U256) -> Option<Rule> {
    let law = Equal(After(call.query(ALLOWANCE, [owner, spender].map(Account))), Number(amount));
    let applies = is_user(spender) && owner != spender && amount.bit_len() < UNLIMITED_BITS;
    rule(applies, law, "approval does not set the allowance", "The owner cannot grant or revoke an exact allowance.")
}

fn approve(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (sender, accounts, numbers) = call.accepted()?;
    all([sets_allowance(call, sender, accounts[0], numbers[0])])
}

fn permit(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (_, accounts, numbers) = call.accepted()?;
    let nonce = call.query("nonces(address)", [Account(accounts[0])]);
    let is_expired = !numbers[1].is_zero() && numbers[1] < U256::from(call.record.after.moment().timestamp);
    all([
        rule(
            is_actor(accounts[0]) && !call.record.before.has_code(accounts[0]),
            Law::Reverts,
            "`permit` accepts a wrong signature",
            "Anyone can spend the owner's tokens.",
        ),
        sets_allowance(call, accounts[0], accounts[1], numbers[0]),
        rule(
            true,
            Equal(After(nonce.clone()), Before(nonce).plus(1)),
            "`permit` does not use up the nonce",
            "The spender can renew its allowance with the same signature.",
        ),
        rule(
            is_expired,
            Law::Reverts,
            "`permit` accepts an expired signature",
            "The owner's old signatures stay valid.",
        ),
    ])
}

fn transfer_nft(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (_, accounts, numbers) = call.accepted()?;
    let (from, to) = (accounts[0], accounts[1]);
    let [owner, approved] = ["ownerOf(uint256)", "getApproved(uint256)"].map(|it| call.query(it, [Number(numbers[0])]));
    let [source, target] = [from, to].map(|account| call.query(BALANCE, [Account(account)]));
    let (moves, miscount) =
        (is_actor(from) && is_actor(to) && from != to, "Votes and rewards that count tokens go to the wrong account.");
    all([
        rule(
            true,
            Equal(Before(owner.clone()), Account(from)),
            "transfer accepts a `from` that is not the owner",
            "The owner loses the token.",
        ),
        rule(
            moves,
            Equal(After(owner), Account(to)),
            "transfer does not change the owner",
            "The recipient does not get the token.",
        ),
        rule(
            moves,
            Equal(After(approved), ZERO),
            "approval survives a transfer",
            "The approved account can take the token from its new owner.",
        ),
        rule(
            moves,
            Equal(After(source.clone()).plus(1), Before(source)),
            "transfer does not debit the sender",
            miscount,
        ),
        rule(
            moves,
            Equal(After(target.clone()), Before(target).plus(1)),
            "transfer does not credit the recipient",
            miscount,
        ),
    ])
}

fn transfer_multi(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (_, accounts, numbers) = call.accepted()?;
    let [source, target] =
        [0, 1].map(|at| call.query("balanceOf(address,uint256)", [Account(accounts[at]), Number(numbers[0])]));
    let moved = Number(if accounts[0] == accounts[1] { U256::ZERO } else { numbers[1] });
    let (applies, harm) = (is_actor(accounts[1]), "Tokens appear or vanish.");
    all([
        rule(
            applies,
            Equal(Sum(vec![After(source.clone()), moved.clone()]), Before(source)),
            "transfer debits a wrong amount",
            harm,
        ),
        rule(
            applies,
            Equal(After(target.clone()), Sum(vec![Before(target), moved])),
            "transfer credits a wrong amount",
            harm,
        ),
    ])
}

fn vault(call: &mut TokenCall<'_, '_>) -> Option<Vec<Rule>> {
    let (sender, accounts, numbers) = call.words();
    let name = call.runner.harness.calls.function(call.record.transaction.call).name.as_str();
    let totals = [call.before("totalAssets()", [])?, call.before("totalSupply()", [])?, numbers[0]];
    if totals.iter().any(|it| it.is_zero() || it.bit_len() >= UNLIMITED_BITS) {
        return None;
    }
    let is_offered = name == "withdraw"
        && accounts == [sender; 2]
        && call.before("maxWithdraw(address)", [Account(sender)]) == Some(numbers[0]);
    let (amount, of) = (Number(numbers[0]), |signature, term: &Term| Before(call.query(signature, [term.clone()])));
    // What the call gives or takes, and a getter that converts the result back.
    let (preview, back) = match name {
        "deposit" => ("previewDeposit(uint256)", "previewMint(uint256)"),
        "redeem" => ("previewRedeem(uint256)", "previewWithdraw(uint256)"),
        "mint" => ("previewMint(uint256)", "convertToShares(uint256)"),
        _ => ("previewWithdraw(uint256)", "convertToAssets(uint256)"),
    };
    let (quoted, charges) = (of(preview, &amount), matches!(name, "mint" | "withdraw"));
    let ordered = |low, high| if charges { AtMost(high, low) } else { AtMost(low, high) };
    let (rounds, drains) =
        ("vault rounds in the caller's favour", "Each such call takes value from the other shareholders.");
    all([
        rule(
            true,
            ordered(quoted.clone(), Returned),
            "vault gives less than its preview",
            "A caller that relies on the preview loses the difference.",
        ),
        rule(charges, AtMost(ONE, Returned), rounds, drains),
        rule(true, ordered(of(back, &quoted), amount), rounds, drains),
        rule(
            is_offered,
            Law::Succeeds,
            "`withdraw` rejects the amount of `maxWithdraw`",
            "A caller that relies on the maximum cannot withdraw.",
        ),
    ])
}
