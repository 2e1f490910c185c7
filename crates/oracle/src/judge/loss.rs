//! Judges losses without consent: an account's assets or claims fall in a call that it neither sent nor signed. The
//! attacker spends its tokens, takes its deposit, makes it pay for a loan, or makes it grant an allowance.

use super::{
    judgement::{HELD, Judgement, first_violation, judged},
    privilege::asks_mock_authority,
};
use crate::{
    attack::{
        Lab, account_storage,
        calls::{self, donation, is_named},
        effects::{callee, is_customer, is_entry, is_plain, received, spent},
        numbers,
    },
    experiment::{Asset, Intervention::Replace, Law, Query, Record, Run, Scenario, Term, Transfer},
    funds::{
        cash_out::{Exits, withdrawable},
        history::History,
    },
    proof::{
        Checked::{NotApplicable, Violated},
        Proof,
    },
};
use alloy_primitives::{Address, U256};
use bellwether_evm::evm::{Snapshot, selectors::APPROVE};
use bellwether_world::{
    input::{
        CallTable, EnvStep, Transaction,
        packed::{self, has_part},
    },
    world::{ACTORS, World, is_actor, is_deployer},
};

/// The last call takes another account's tokens, or the claim that its deposit gave it.
pub(crate) fn judge(lab: &mut Lab<'_>, _: &Scenario, run: &Run) -> Judgement {
    judged(lab, |lab| {
        let of_tokens = judged(lab, |lab| stolen_tokens(lab, run));
        let judgement = of_tokens.or_try(|| any_stolen_deposit(lab, run));
        if judgement.is_violated() && asks_mock_authority(lab, run.last()) {
            return None;
        }
        Some(judgement)
    })
}

/// The calls of a run in one block, without those that may be the victim's consent: an order, a subscription or a loan.
/// It keeps the calls that fund the victim, and the deployer's calls before the first of them.
fn without_consent(
    lab: &Lab<'_>,
    run: &Run,
    victim: Address,
    funds_victim: impl Fn(&Record) -> bool,
) -> Option<Scenario> {
    let table = &lab.harness.calls;
    let (last, earlier) = run.records.split_last()?;
    let first_funding = earlier.iter().position(|record| funds_victim(record)).unwrap_or(0);

    let mut kept = Vec::new();
    for (index, record) in earlier.iter().enumerate() {
        let call = &record.transaction;
        let may_be_configuration = index < first_funding && !call.names(victim, table);
        let is_neutral = call.sender != victim && (!is_deployer(call.sender) || may_be_configuration);
        if is_plain(table, call) && (is_neutral || lab.subject.is_of_other_token(call.call) || funds_victim(record)) {
            kept.push(call.clone());
        }
    }
    kept.push(last.transaction.clone());
    for call in &mut kept {
        call.env = EnvStep::default();
    }
    lab.scenario_of(kept)
}

/// A test of whether the last call of a run causes a certain loss.
type LossTest<'t> = &'t dyn Fn(&mut Lab<'_>, &Run) -> bool;

/// The minimal scenario that causes a loss, if an unfunded account that no call mentions can cause it too.
fn unprivileged_attack(lab: &mut Lab<'_>, scenario: Scenario, is_loss: LossTest<'_>) -> Option<Scenario> {
    let outsider_scenario = by_outsider(lab, &scenario);
    if !causes_loss(lab, &outsider_scenario, is_loss) || !causes_loss(lab, &scenario, is_loss) {
        return None;
    }
    let attack = scenario.minimized(|shorter| causes_loss(lab, shorter, is_loss));
    let attacker = attack.calls.last()?.sender;
    if is_named(&lab.harness.calls, &attack, attacker) {
        return None;
    }
    let outsider_attack = by_outsider(lab, &attack);
    causes_loss(lab, &outsider_attack, is_loss).then_some(attack)
}

fn causes_loss(lab: &mut Lab<'_>, scenario: &Scenario, is_loss: LossTest<'_>) -> bool {
    let Some(run) = lab.success(scenario, &[]) else { return false };
    is_loss(lab, &run)
}

/// A payment to the contract that the last call goes to.
struct Deposit<'r> {
    victim: Address,
    asset: Asset,
    /// The mapping and array entries that it changed.
    credits: Vec<(Address, U256)>,
    /// `None` for a deposit in the setup.
    record: Option<&'r Record>,
}

impl<'r> Deposit<'r> {
    /// The deposit that a call makes, if its sender pays.
    fn of(lab: &mut Lab<'_>, record: &'r Record) -> Option<Self> {
        let victim = record.transaction.sender;
        let (asset, _) = spent(lab.runner.ledger(record), victim)?;
        let mut credits = Vec::new();
        for (contract, slot, ..) in record.before.changes(&record.after) {
            if is_entry(slot) && Some(contract) != asset.token() {
                credits.push((contract, slot));
            }
        }
        Some(Self { victim, asset, credits, record: Some(record) })
    }

    /// A credit that the last call lowers, if it passes the victim's address. One that is keyed by the victim is preferred.
    fn debited_credit(&self, table: &CallTable, run: &Run) -> Option<(Address, U256)> {
        let last = run.last();
        if !last.transaction.names(self.victim, table) {
            return None;
        }
        let debited = self.credits.iter().copied().filter(|(contract, slot)| lowers_slot(last, *contract, *slot));
        debited.max_by_key(|(_, slot)| account_storage::is_keyed_by(self.victim, *slot, &run.preimages))
    }

    /// Whether the deposit is part of a run or of its setup.
    fn is_made_in(&self, run: &Run) -> bool {
        let Some(deposit) = self.record else { return true };
        run.records.iter().any(|record| {
            let call = &record.transaction;
            record.succeeded() && call.sender == self.victim && call.call == deposit.transaction.call
        })
    }

    fn is_recorded_as(&self, record: &Record) -> bool {
        self.record.is_some_and(|own| std::ptr::eq(own, record))
    }
}

fn lowers_slot(record: &Record, contract: Address, slot: U256) -> bool {
    record.after.slot(contract, slot) < record.before.slot(contract, slot)
}

/// The deposits of other accounts than the last sender: those of the run, latest first, then those of the setup.
fn deposits<'r>(lab: &mut Lab<'_>, run: &'r Run) -> Vec<Deposit<'r>> {
    let last = &run.last().transaction;
    let mut deposits = Vec::new();
    for record in run.records.iter().rev() {
        let call = &record.transaction;
        if call.sender != last.sender && call.call.target == last.call.target {
            deposits.extend(Deposit::of(lab, record));
        }
    }
    for deposit in lab.setup_deposits() {
        if deposit.is_at_rest && deposit.holder != last.sender {
            let credits = deposit.credits.clone();
            deposits.push(Deposit { victim: deposit.holder, asset: deposit.asset, credits, record: None });
        }
    }
    deposits
}

fn any_stolen_deposit(lab: &mut Lab<'_>, run: &Run) -> Judgement {
    let deposits = deposits(lab, run);
    first_violation(deposits, |deposit| judged(lab, |lab| stolen_deposit(lab, run, &deposit)))
}

/// A call that may take a deposit.
struct DepositTheft<'t> {
    deposit: &'t Deposit<'t>,
    call: &'t Transaction,
    /// The credit that the call lowers. Without one, it can only take the funds behind the deposit.
    debited: Option<(Address, U256)>,
}

impl DepositTheft<'_> {
    /// Whether the last call of a run takes the deposit, and pays the victim nothing.
    fn happens_in(&self, lab: &mut Lab<'_>, run: &Run) -> bool {
        let Deposit { victim, asset, .. } = *self.deposit;
        let last = run.last();
        let attacker = last.transaction.sender;
        let ledger = lab.runner.ledger(last);
        let payout = ledger.taken(asset, &[attacker]);
        let attacker_entries = account_storage::changes(attacker, &last.before, run);
        let raises_own_entry =
            attacker_entries.into_iter().any(|(contract, old, new)| Some(contract) != asset.token() && new > old);

        let is_taken = if let Some((contract, slot)) = self.debited {
            lowers_slot(last, contract, slot) && (raises_own_entry || !payout.is_zero())
        } else {
            // A loan is recorded in storage, and the caller does not choose the size of a reward.
            let is_chosen = numbers(&lab.harness.calls, self.call).iter().any(|(_, number)| *number == payout);
            !raises_own_entry && payout > U256::ONE && is_chosen
        };
        let pays_victim = ledger.entries().any(|(_, account, change)| account == victim && !change.is_negative());
        is_taken && !pays_victim && self.deposit.is_made_in(run)
    }

    /// The amount that the victim can withdraw after a run.
    fn withdrawable(&self, lab: &mut Lab<'_>, run: &Run) -> Option<U256> {
        let history = History::of_all(lab, run);
        withdrawable(lab, &history, self.deposit.victim, self.deposit.asset, Exits::All)
    }

    /// The law that the credit does not fall, or else that the attacker's balance does not rise, after the run `before`.
    fn law(&self, lab: &mut Lab<'_>, before: &Run) -> Option<Law> {
        if let Some((contract, slot)) = self.debited {
            let credit = before.end().slot(contract, slot);
            return Some(Law::at_most(Term::Number(credit), Term::stored(contract, slot)));
        }
        let holding = Term::holding(self.deposit.asset, self.call.sender);
        let balance = holding.value(&mut lab.runner, before.last())?;
        Some(Law::at_most(holding, Term::Number(balance)))
    }
}

/// The attacker takes a deposit's credit or the funds behind it, and the depositor can no longer withdraw it.
fn stolen_deposit(lab: &mut Lab<'_>, run: &Run, deposit: &Deposit<'_>) -> Option<Judgement> {
    let table = &lab.harness.calls;
    let call = &run.last().transaction;
    if !is_plain(table, call) || deposit.credits.is_empty() {
        return None;
    }
    let theft = DepositTheft { deposit, call, debited: deposit.debited_credit(table, run) };
    if !theft.happens_in(lab, run) {
        return HELD;
    }
    let scenario = without_consent(lab, run, deposit.victim, |record| deposit.is_recorded_as(record))?;
    let attack = unprivileged_attack(lab, scenario, &|lab, run| theft.happens_in(lab, run))?;

    let without_theft = lab.vary(&attack, &[Replace(attack.last(), Vec::new())]);
    let before = lab.runner.run(&without_theft);
    let after = lab.runner.run(&attack)?;
    let before = match before {
        Some(before) => before,
        // The theft is the only call, and a scenario without calls has no run.
        None if attack.last() == 0 => after.undone(),
        None => return None,
    };
    let withdrawable_before = theft.withdrawable(lab, &before)?;
    let withdrawable_after = theft.withdrawable(lab, &after)?;
    let law = theft.law(lab, &before)?;
    if withdrawable_after >= withdrawable_before {
        return HELD;
    }

    let loss = format!(
        "{} could withdraw {}. After {}'s call, to which it did not agree, it gets {}.",
        lab.name(deposit.victim),
        deposit.asset.text(lab.harness, withdrawable_before),
        lab.name(call.sender),
        deposit.asset.text(lab.harness, withdrawable_after)
    );
    let remedy = "Check that the caller owns the deposit, or has its owner's approval.";
    Some(Violated(Proof::new(attack, law, "anyone can take another account's deposit", loss, remedy)))
}

/// The last call takes tokens from an account that the attacker chooses, by its address or by the id of its token.
fn stolen_tokens(lab: &mut Lab<'_>, run: &Run) -> Option<Judgement> {
    let call = &run.last().transaction;
    let transfer =
        Transfer::all(&run.last().outcome.logs).find(|transfer| is_from_chosen_victim(lab, call, transfer))?;
    let Transfer { from: victim, asset, .. } = transfer;
    // An account that handles a callback consents to the transfer.
    if call.callback.as_ref().is_some_and(|callback| callback.account == victim) {
        return None;
    }
    let is_own_token = asset.token() == Some(lab.subject.address);
    // A callback's direct call to another token is not this contract's fault.
    if !is_own_token && actor_calls_token(run, asset, victim) {
        return None;
    }

    let scenario = without_consent(lab, run, victim, |record| is_own_token && transfers_to(record, victim, asset))?;
    let attack = unprivileged_attack(lab, scenario, &|lab, run| tokens_lost(lab, run, victim, asset).is_some());
    let Some(attack) = attack else { return HELD };
    let attack_run = lab.runner.run(&attack)?;
    let amount = tokens_lost(lab, &attack_run, victim, asset)?;

    let law = keeps_balance(asset, victim)?;
    let loss = format!(
        "{} loses {} in a call by {}, without having agreed to it.",
        lab.name(victim),
        asset.text(lab.harness, amount),
        lab.name(call.sender)
    );
    let remedy = "Take tokens only from `msg.sender`, or check its allowance.";
    Some(Violated(Proof::new(attack, law, "anyone can spend another account's tokens", loss, remedy)))
}

/// Whether a transfer takes tokens from an actor or a test's account that the call's sender has chosen.
fn is_from_chosen_victim(lab: &Lab<'_>, call: &Transaction, transfer: &Transfer) -> bool {
    let harness = lab.harness;
    let holder = transfer.from;
    if holder == call.sender || transfer.amount.is_zero() {
        return false;
    }
    let is_test_account = holder == harness.test_address() || harness.world.people.contains(&holder);
    let may_be_victim = is_actor(holder) || (is_test_account && is_customer(harness, holder));
    let is_chosen_by_id = transfer.asset == Asset::Erc721(lab.subject.address) && !is_deployer(holder);
    may_be_victim && (call.names(holder, &harness.calls) || is_chosen_by_id)
}

/// Whether an actor calls a token directly during the last call, with success and with the victim's address.
fn actor_calls_token(run: &Run, asset: Asset, victim: Address) -> bool {
    let mut direct_calls = run.calls.iter().filter(|call| is_actor(call.caller) && Some(call.target) == asset.token());
    direct_calls.any(|call| call.success && has_part(&call.input, &victim[..]))
}

fn transfers_to(record: &Record, account: Address, asset: Asset) -> bool {
    Transfer::all(&record.outcome.logs).any(|transfer| transfer.to == account && transfer.asset == asset)
}

/// The amount of an asset that the victim loses in the last call.
fn tokens_lost(lab: &mut Lab<'_>, run: &Run, victim: Address, asset: Asset) -> Option<U256> {
    let ledger = lab.runner.ledger(run.last());
    let (spent_asset, amount) = spent(ledger, victim)?;
    // Shares that are redeemed for their holder are not lost.
    let is_redeemed = asset.token() == Some(lab.subject.address) && received(ledger, victim).is_some();
    (spent_asset == asset && !is_redeemed).then_some(amount)
}

/// Tokens that an account receives and repays with a fee, within one call.
struct FlashLoan {
    borrower: Address,
    asset: Asset,
    fee: U256,
}

impl FlashLoan {
    /// The first loan of a call to a borrower that the call passes as an argument, other than the callee.
    fn find(table: &CallTable, record: &Record) -> Option<Self> {
        let call = &record.transaction;
        let transfers: Vec<Transfer> = Transfer::all(&record.outcome.logs).collect();
        for (index, lent) in transfers.iter().enumerate() {
            let borrower = lent.to;
            if borrower == callee(table, call) || !call.names(borrower, table) {
                continue;
            }
            let repayment = transfers[index..]
                .iter()
                .find(|later| later.from == borrower && later.asset == lent.asset && later.amount > lent.amount);
            if let Some(repayment) = repayment {
                return Some(Self { borrower, asset: lent.asset, fee: repayment.amount - lent.amount });
            }
        }
        None
    }
}

/// The attacker names another contract as the borrower of a loan, and that contract pays the fee each time.
pub(crate) fn forced_loan(lab: &mut Lab<'_>, scenario: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let harness = lab.harness;
        let loan = FlashLoan::find(&harness.calls, last.last())?;
        if !is_actor(loan.borrower) {
            return Some(judged(lab, |lab| forced_fee(lab, scenario.clone(), loan.borrower)));
        }

        // The attacker has borrowed for itself, so each project contract is tried in its place.
        let mut contracts = Vec::new();
        for (id, instance) in harness.calls.deployed() {
            if harness.contract_of(id).is_some() {
                contracts.push(instance.address);
            }
        }
        let call = &last.last().transaction;
        Some(first_violation(contracts, |victim| loan_for(lab, scenario, call, &loan, victim)))
    })
}

/// Judges the scenario with another borrower in its last call, after funding that borrower with the fee.
fn loan_for(
    lab: &mut Lab<'_>,
    scenario: &Scenario,
    call: &Transaction,
    loan: &FlashLoan,
    victim: Address,
) -> Judgement {
    let mut request = Transaction { gas_limit: None, callback: None, ..call.clone() };
    request.put_in_place(loan.borrower, victim, &lab.harness.calls);
    request.sender = call.sender;
    let Some(funding) = donation(lab, loan.asset, (World::owner(), victim), loan.fee) else { return NotApplicable };
    let attack = lab.vary(scenario, &[Replace(scenario.last(), vec![funding, request])]);
    judged(lab, |lab| forced_fee(lab, attack, victim))
}

/// The exploit in which the last call costs a contract tokens, and its sender nothing.
fn forced_fee(lab: &mut Lab<'_>, scenario: Scenario, victim: Address) -> Option<Judgement> {
    let table = &lab.harness.calls;
    let last = scenario.calls.last()?;
    let attacker = last.sender;
    let lender = callee(table, last);
    let (asset, amount) = fee_paid(lab, &scenario, victim, attacker)?;
    if victim == lender {
        return None;
    }

    let attack = scenario.minimized(|shorter| fee_paid(lab, shorter, victim, attacker) == Some((asset, amount)));
    let outsider_attack = by_outsider(lab, &attack);
    if fee_paid(lab, &outsider_attack, victim, attacker).is_none() {
        return HELD;
    }
    // A direct call to the borrower may have requested the loan.
    if attack.calls.iter().any(|call| !is_plain(table, call) || callee(table, call) == victim) {
        return None;
    }

    let law = keeps_balance(asset, victim)?;
    let loss = format!(
        "{} pays a fee of {} for a loan that {} asked for.",
        lab.name(victim),
        asset.text(lab.harness, amount),
        lab.name(attacker)
    );
    let remedy = "Check the loan's initiator in the borrower's callback.";
    Some(Violated(Proof::new(attack, law, "anyone can make a borrower pay for a loan", loss, remedy)))
}

/// The victim's payment in the last call of a scenario, if it receives nothing and the attacker pays nothing.
fn fee_paid(lab: &mut Lab<'_>, scenario: &Scenario, victim: Address, attacker: Address) -> Option<(Asset, U256)> {
    let run = lab.success(scenario, &[])?;
    let ledger = lab.runner.ledger(run.last());
    if received(ledger, victim).is_some() || spent(ledger, attacker).is_some() {
        return None;
    }
    spent(ledger, victim)
}

/// The contract forwards the attacker's `approve` call to a token that it manages.
pub(crate) fn forced_approval(lab: &mut Lab<'_>, scenario: &Scenario, last: &Run) -> Judgement {
    judged(lab, |lab| {
        let table = &lab.harness.calls;
        let call = &last.last().transaction;
        let contract = callee(table, call);
        let approval = last.calls.iter().find(|inner| inner.caller == contract && inner.selector() == Some(APPROVE))?;
        let token = approval.target;
        let spender = Address::from_slice(approval.input.get(16..36)?);
        // A plain forwarder holds no funds, and knows no token.
        if !knows_token(&scenario.start, contract, token) {
            return None;
        }
        let passes_selector = has_part(call.calldata(table).get(4..)?, &APPROVE);
        if !passes_selector || !is_actor(spender) || call.call.target != lab.subject.id {
            return None;
        }

        let arguments = vec![Term::Account(contract), Term::Account(spender)];
        let allowance = Query::new(token, "allowance(address,address)", arguments);
        let law = Law::at_most(Term::after(allowance), Term::Number(U256::ZERO));
        let attack = scenario.clone().minimized(|shorter| breaks_law(lab, shorter, &law));
        for step in &attack.calls {
            let is_unaided = step.sender == call.sender || lab.subject.is_of_other_token(step.call);
            if !is_plain(table, step) || !is_unaided {
                return None;
            }
        }
        for actor in &ACTORS {
            let by_actor = with_sender_replaced(&attack, call.sender, actor.address);
            if !breaks_law(lab, &by_actor, &law) {
                return HELD;
            }
        }

        let token_name = Asset::Erc20(token).name(lab.harness);
        let loss = format!("{} can then take the contract's {token_name}.", lab.name(spender));
        let remedy = "Do not call an address and data that the caller chooses.";
        Some(Violated(Proof::new(attack, law, "anyone can make the contract approve them", loss, remedy)))
    })
}

/// Whether a contract has a token's address in its code or in its storage.
fn knows_token(state: &Snapshot, contract: Address, token: Address) -> bool {
    has_part(&state.code(contract), &token[..]) || state.words(contract).any(|word| packed::holds(word, token))
}

/// Whether the last call of a scenario succeeds and breaks a law.
fn breaks_law(lab: &mut Lab<'_>, scenario: &Scenario, law: &Law) -> bool {
    let Some(run) = lab.success(scenario, &[]) else { return false };
    law.breach(&mut lab.runner, run.last()).is_some()
}

/// The scenario with another sender for one account's calls. The arguments stay as they are.
fn with_sender_replaced(scenario: &Scenario, old: Address, new: Address) -> Scenario {
    let mut changed = scenario.clone();
    for call in &mut changed.calls {
        if call.sender == old {
            call.sender = new;
        }
    }
    changed
}

/// The law that an account's balance of a token does not fall.
fn keeps_balance(asset: Asset, account: Address) -> Option<Law> {
    let balance = Query::balance(asset, account)?;
    Some(Law::at_most(Term::before(balance.clone()), Term::after(balance)))
}

/// The scenario with its last call sent by an unfunded account that no call mentions.
fn by_outsider(lab: &Lab<'_>, scenario: &Scenario) -> Scenario {
    let last = calls::by_outsider(&lab.harness.calls, &scenario.calls[scenario.last()]);
    lab.vary(scenario, &[Replace(scenario.last(), vec![last])])
}
