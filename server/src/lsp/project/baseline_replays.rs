//! [`BaselineReplays`] run the calls of new findings on the baseline, so that an edit is not blamed for an old failure that was
//! found after it. They have a thread of their own, since one sequence may take seconds.

use super::event::{BaselineReplay, EventSink, ProjectEvent};
use bellwether_campaign::Campaign;
use bellwether_finding::Finding;
use bellwether_fork::panics::contain;
use std::sync::Arc;

/// Runs one batch of findings at a time.
#[derive(Debug, Default)]
pub(super) struct BaselineReplays {
    is_running: bool,
    is_asked_again: bool,
}

impl BaselineReplays {
    /// Starts a batch, which ends with [`ProjectEvent::ReplayedOnBaseline`].
    pub(super) fn start(
        &mut self,
        campaign: &Arc<Campaign>,
        findings: Vec<Arc<Finding>>,
        generation: u64,
        events: EventSink,
    ) {
        if findings.is_empty() {
            return;
        }
        if self.is_running {
            self.is_asked_again = true;
            return;
        }
        let campaign = Arc::downgrade(campaign);
        let work = move || {
            let replay = |finding: &Arc<Finding>| {
                let fails_on_baseline = campaign.upgrade()?.reverts_on_baseline(finding)?;
                Some(BaselineReplay { finding: finding.id.clone(), fails_on_baseline })
            };
            let replays = contain(|| findings.iter().filter_map(replay).collect());
            events.emit(ProjectEvent::ReplayedOnBaseline { generation, replays: replays.unwrap_or_default() });
        };
        match std::thread::Builder::new().name("old-failures".to_owned()).spawn(work) {
            Ok(_) => self.is_running = true,
            Err(error) => tracing::error!("cannot start the thread that replays findings on the base: {error}"),
        }
    }

    /// Ends the batch. Returns whether another one was asked for in the meantime.
    pub(super) fn finish(&mut self) -> bool {
        self.is_running = false;
        std::mem::take(&mut self.is_asked_again)
    }
}
