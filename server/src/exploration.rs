//! A short campaign that fills the corpus of some contracts, for the commands that read one.

use crate::{deadline::Deadline, output, run_setup::RunSetup};
use anyhow::Result;
use bellwether_campaign::Campaign;
use bellwether_fuzzer::{Event, Options};
use bellwether_source::compile::{Build, ContractId};
use std::{sync::Arc, time::Duration};

/// A campaign that has fuzzed the contracts, and ended. `seconds` applies unless the options limit the transactions.
pub(crate) fn explore(
    setup: &RunSetup,
    (build, contracts): (&Arc<Build>, &[ContractId]),
    options: Options,
    seconds: u32,
) -> Result<Campaign> {
    let time = options.executions.is_none().then_some(Duration::from_secs(seconds.into()));
    let names = contracts.iter().map(|id| build.qualified_name(*id)).map(|(file, name)| format!("{file}:{name}"));
    let (campaign, events) =
        Campaign::start_with_events(Options { until_quiet: true, contracts: names.collect(), ..options })?;
    let mut deadline = Deadline::new(time, &setup.interrupted);
    campaign.set_paused(true);
    campaign.rebase_until(build, &setup.project.config, 1, deadline.stop());
    campaign.set_paused(false);
    deadline.start_if(true);
    while !deadline.has_passed() && !deadline.is_final() {
        match events.recv_timeout(Deadline::TICK) {
            Ok(Event::Quiet { .. }) => break,
            Ok(Event::Panicked { contract, report, .. }) => output::panic(&contract, &report),
            _ => {}
        }
    }
    campaign.end();
    campaign.wind_up(Deadline::WIND_UP);
    Ok(campaign)
}
