//! What each oracle reports, and the near misses that it must not report.

#[path = "../support/mod.rs"]
mod support;

mod annotations;
mod attacks;
mod blocks;
mod callbacks;
mod callees;
mod checks;
mod collisions;
mod ether_theft;
mod exploits;
mod false_alarms;
mod funds;
mod histories;
mod hooks;
mod intended;
mod ledger;
mod levels;
mod markets;
mod metamorphic;
mod mocked_worlds;
mod namespaces;
mod oracle_pages;
mod overflow;
mod paid_again;
mod payments;
mod placement;
mod proxy_mistakes;
mod reentrancy;
mod releases;
mod slots;
mod storage;
mod token_theft;
mod truncation;
mod upgrades;
mod weights;

use support::given;
