//! The hook's log: one file per provider, one JSON event per line. It lasts for one command, so it has no version.

use alloy_primitives::{Address, B256, Bytes, U256};
use bellwether_world::recording::Action;
use serde::Deserialize;
use std::{
    fmt,
    fs::{self, File},
    io::{self, BufRead, BufReader, Read},
    path::Path,
};

/// The most bytes that are read from all logs together.
const MAX_BYTES: u64 = 1 << 30;

#[derive(Debug, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Event {
    /// An empty local chain, with the time of its genesis block.
    Start {
        chain_id: u64,
        accounts: Vec<Address>,
        time: u64,
    },
    Transaction(Transaction),
    Set {
        test: Test,
        action: Action,
    },
    /// A transaction of this block created the contract.
    Created {
        address: Address,
        block: u64,
    },
    Signed {
        r: B256,
        by: Address,
    },
    Snapshot(u64),
    Revert(u64),
    /// The command moved the clock.
    Travel,
    Ignored(Omission),
}

/// A mined transaction.
#[derive(Debug, Deserialize)]
pub(super) struct Transaction {
    pub(super) test: Test,
    pub(super) from: Address,
    pub(super) to: Option<Address>,
    /// The new contract, if there is no callee.
    pub(super) address: Option<Address>,
    pub(super) nonce: u64,
    pub(super) value: U256,
    pub(super) data: Bytes,
    pub(super) block: u64,
    pub(super) time: u64,
    #[serde(default)]
    pub(super) reverts: bool,
}

/// The running test or hook.
#[derive(Debug, PartialEq, Eq, Deserialize)]
pub(super) struct Test {
    pub(super) name: String,
    pub(super) fixture: bool,
    /// An absolute path.
    #[serde(default)]
    pub(super) file: Option<String>,
}

/// Why a part of the run is not stored as it happened.
#[derive(Debug, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Omission {
    Live,
    Fork,
    History,
    Limit,
    Unanswered,
    Delegation,
    Damaged,
    ChainId,
    /// The name of a contract whose creation code is an argument of a call.
    Embedded(String),
    /// The test that repeats one step too often.
    Repeats(String),
}

/// The most steps of a segment with the same function or contract. Heuristic: enough for a loop over a year's days.
pub(super) const MAX_REPEATS: usize = 500;

impl fmt::Display for Omission {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Live => "Transactions to a live network are not recorded. Run the command on Hardhat's own network.",
            Self::Fork => "Transactions on a fork are not recorded. Turn `forking` off.",
            Self::History => "A node with more than 10,000 earlier blocks is not recorded. Restart the node.",
            Self::Limit => "The log reached its size limit, so later transactions are missing. Record fewer tests at a time.",
            Self::Unanswered => "A node failed a query, or its log could not be written, so its later transactions are missing. Record again.",
            Self::Delegation => "EIP-7702 authorizations are not recorded. Use `hardhat_setCode` for such an account.",
            Self::Damaged => "A log has an unreadable entry, so its later transactions are missing. Record again.",
            Self::ChainId => "The chains have different ids, and only one is stored. Record each network by itself.",
            Self::Embedded(name) => {
                return write!(f, "A call passes the bytecode of {name}, so that instance is not fuzzed as {name}. Deploy it directly in at least one test.");
            }
            Self::Repeats(test) => {
                let test = if test.is_empty() { "The command".to_owned() } else { format!("`{test}`") };
                return write!(f, "{test} repeats a step more than {MAX_REPEATS} times. Only the first {MAX_REPEATS} are stored.");
            }
        })
    }
}

/// Passes on the events of each log in a folder, up to the log's first unreadable line.
pub(super) fn read(folder: &Path, mut apply: impl FnMut(Event)) -> io::Result<()> {
    let mut left = MAX_BYTES;
    for entry in fs::read_dir(folder)? {
        let mut log = BufReader::new(File::open(entry?.path())?).take(left);
        let mut lines = (&mut log).split(b'\n');
        let is_damaged = loop {
            let Some(line) = lines.next() else { break false };
            let Ok(event) = serde_json::from_slice(&line?) else { break true };
            apply(event);
        };
        left = log.limit();
        if left == 0 || is_damaged {
            apply(Event::Ignored(if left == 0 { Omission::Limit } else { Omission::Damaged }));
        }
    }
    Ok(())
}
