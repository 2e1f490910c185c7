//! Cheatcodes that create, select and roll forks, and that make accounts persistent.

use super::{
    mined,
    node::access,
    switch::{change_state, state_mut},
};
use crate::evm::{
    cheatcode_state::MAX_NAMED,
    cheatcodes::{
        arguments::Arguments,
        cheatcode::{Answer, CheatCall, CheatFamily, supported},
        error::{CheatError, ensure},
        journal, returns,
    },
    forks::{Fork, moment_of},
};
use alloy_primitives::{Address, B256, U256};
use bellwether_fork::fork::{FullBlock, Source};

/// The maximum number of forks of one state. A handler may create one in each call.
const MAX_FORKS: usize = 256;

#[rustfmt::skip]
pub(in crate::evm::cheatcodes) const FAMILY: CheatFamily = CheatFamily {
    title: "Forks",
    about: "A fork needs a trusted workspace. If its state is not available, the test is not run. See [Fork tests](forks.md).",
    cheatcodes: &[
        supported("createFork(string)", "uint256", |call, it| create(call, it, At::Latest, false), "Forks the latest block, a given one, or the state before a transaction."),
        supported("createFork(string,uint256)", "uint256", |call, it| create(call, it, At::block(it, 1)?, false), ""),
        supported("createFork(string,bytes32)", "uint256", |call, it| create(call, it, At::Transaction(it.b256(1)?), false), ""),
        supported("createSelectFork(string)", "uint256", |call, it| create(call, it, At::Latest, true), "The same, and selects the fork."),
        supported("createSelectFork(string,uint256)", "uint256", |call, it| create(call, it, At::block(it, 1)?, true), ""),
        supported("createSelectFork(string,bytes32)", "uint256", |call, it| create(call, it, At::Transaction(it.b256(1)?), true), ""),
        supported("selectFork(uint256)", "", |call, it| select(call, it.word(0)?), "Continues on a fork."),
        supported("activeFork()", "uint256", |call, _| Ok(returns::word(U256::from(find(call, None)?.0))), "The id of the selected fork."),
        supported("rollFork(uint256)", "", |call, it| roll(call, None, At::block(it, 0)?), "Moves a fork to a block or a transaction, and drops its changes."),
        supported("rollFork(bytes32)", "", |call, it| roll(call, None, At::Transaction(it.b256(0)?)), ""),
        supported("rollFork(uint256,uint256)", "", |call, it| roll(call, Some(it.word(0)?), At::block(it, 1)?), ""),
        supported("rollFork(uint256,bytes32)", "", |call, it| roll(call, Some(it.word(0)?), At::Transaction(it.b256(1)?)), ""),
        supported("transact(bytes32)", "", |call, it| transact(call, None, it.b256(0)?), "Runs a mined transaction on a fork, locally."),
        supported("transact(uint256,bytes32)", "", |call, it| transact(call, Some(it.word(0)?), it.b256(1)?), ""),
        supported("makePersistent(address)", "", |call, it| persist(call, &[it.word(0)?], true), "Keeps accounts when the fork changes."),
        supported("makePersistent(address,address)", "", |call, it| persist(call, &[it.word(0)?, it.word(1)?], true), ""),
        supported("makePersistent(address,address,address)", "", |call, it| persist(call, &[it.word(0)?, it.word(1)?, it.word(2)?], true), ""),
        supported("makePersistent(address[])", "", |call, it| persist(call, &it.words(0)?, true), ""),
        supported("revokePersistent(address)", "", |call, it| persist(call, &[it.word(0)?], false), "Undoes that."),
        supported("revokePersistent(address[])", "", |call, it| persist(call, &it.words(0)?, false), ""),
        supported("isPersistent(address)", "bool", is_persistent, "Whether an account is kept."),
    ],
};

/// Where a fork starts.
#[derive(Clone, Copy)]
enum At {
    Latest,
    Block(u64),
    /// Just before this transaction, within its block.
    Transaction(B256),
}

impl At {
    fn block(arguments: Arguments<'_>, index: usize) -> Result<Self, CheatError> {
        Ok(Self::Block(arguments.word(index)?.saturating_to()))
    }

    /// The block whose state is forked.
    fn number(self, source: &Source) -> Result<Option<u64>, CheatError> {
        Ok(match self {
            Self::Latest => None,
            Self::Block(number) => Some(number),
            Self::Transaction(hash) => Some(mined::find(source, hash)?.block_number.to::<u64>().saturating_sub(1)),
        })
    }
}

/// The fork with this id, or the selected one.
fn find(call: &CheatCall<'_>, id: Option<U256>) -> Result<(usize, Fork), CheatError> {
    let state = &call.machine.journaled_state.database;
    let id = id.map(|id| id.saturating_to()).or(state.active_fork()).ok_or(CheatError::new("no active fork"))?;
    let fork = state.forks().and_then(|forks| forks.list.get(id));
    Ok((id, fork.cloned().ok_or_else(|| CheatError::new(format!("Requested fork `{id}` does not exist")))?))
}

fn create(call: &mut CheatCall<'_>, arguments: Arguments<'_>, at: At, selects: bool) -> Answer {
    let (access, name) = (access(call)?, arguments.text(0)?);
    let (source, block) = access.open(&name, at.number(&*access.source(&name)?)?)?;
    persist_caller(call)?;
    let list = &mut state_mut(call).forks_mut().list;
    if list.len() >= MAX_FORKS {
        return Err(CheatError::Unsupported("there are already 256 forks; select or roll one of them".into()));
    }
    let id = U256::from(list.len());
    list.push(Fork::new(source, block));
    if matches!(at, At::Transaction(_)) {
        roll(call, Some(id), at)?;
    }
    if selects {
        select(call, id)?;
    }
    Ok(returns::word(id))
}

fn select(call: &mut CheatCall<'_>, id: U256) -> Answer {
    persist_caller(call)?;
    ensure(call.cheats.broadcast.is_none(), "cannot select forks during a broadcast")?;
    let (id, _) = find(call, Some(id))?;
    if call.machine.journaled_state.database.active_fork() != Some(id) {
        let stored = stored_before_any_fork(call);
        change_state(call, |state, created| {
            state.select_fork(id, created);
            Ok(())
        })?;
        for (address, slot, word) in stored {
            journal::store(call.machine, address, slot, word);
        }
    }
    Ok(returns::nothing())
}

/// The slots that this transaction wrote in accounts without code. As in forge, the first fork gets them.
fn stored_before_any_fork(call: &CheatCall<'_>) -> Vec<(Address, U256, U256)> {
    let journal = &call.machine.journaled_state;
    let is_first = journal.database.active_fork().is_none();
    let accounts = journal.state.iter().filter(|(_, it)| is_first && it.info.is_empty_code_hash() && !it.is_created());
    let mut stored = Vec::from_iter(accounts.flat_map(|(address, account)| {
        account.changed_storage_slots().map(move |(slot, word)| (*address, *slot, word.present_value))
    }));
    // The journal's iteration order is arbitrary.
    stored.sort_unstable();
    stored
}

fn roll(call: &mut CheatCall<'_>, id: Option<U256>, at: At) -> Answer {
    persist_caller(call)?;
    let (id, Fork { source, block, .. }) = find(call, id)?;
    let mut fork = Fork::new(source.clone(), source.block(at.number(&source)?, Some(block.chain_id))?);
    let mut earlier = None;
    if let At::Transaction(hash) = at {
        let FullBlock { header, transactions } = source.full_block(fork.block.number + 1)?;
        fork.moment = moment_of(&header, block.chain_id);
        earlier =
            Some((header, Vec::from_iter(transactions.into_iter().take_while(|transaction| transaction.hash != hash))));
    }
    let cfg = call.machine.cfg.clone();
    change_state(call, |state, created| {
        state.replace_fork(id, fork, created);
        earlier.map_or(Ok(()), |(header, transactions)| mined::run(state, id, &cfg, &header, &transactions).map(drop))
    })?;
    Ok(returns::nothing())
}

fn transact(call: &mut CheatCall<'_>, id: Option<U256>, hash: B256) -> Answer {
    let (id, Fork { source, .. }) = find(call, id)?;
    let transaction = mined::find(&source, hash)?;
    let (header, cfg, mut logs) = (source.header(transaction.block_number.to())?, call.machine.cfg.clone(), Vec::new());
    change_state(call, |state, _| mined::run(state, id, &cfg, &header, &[transaction]).map(|emitted| logs = emitted))?;
    logs.iter().try_for_each(|log| call.cheats.record_log(log)).map_err(CheatError::new)?;
    Ok(returns::nothing())
}

/// Makes the caller persistent, since it keeps running after the fork changes.
fn persist_caller(call: &mut CheatCall<'_>) -> Answer {
    persist(call, &[call.caller.into_word().into()], true)
}

fn persist(call: &mut CheatCall<'_>, accounts: &[U256], is_persistent: bool) -> Answer {
    for address in accounts.iter().map(|word| Address::from_word((*word).into())) {
        if call.machine.journaled_state.database.is_persistent(address) != is_persistent {
            let persistent = &mut state_mut(call).forks_mut().persistent;
            ensure(persistent.len() < MAX_NAMED, "too many accounts are persistent")?;
            persistent.insert(address, is_persistent);
        }
    }
    Ok(returns::nothing())
}

fn is_persistent(call: &mut CheatCall<'_>, arguments: Arguments<'_>) -> Answer {
    Ok(returns::boolean(call.machine.journaled_state.database.is_persistent(arguments.address(0)?)))
}
