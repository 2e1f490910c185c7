//! Recognises an implementation by how it is set up.

use bellwether_evm::evm::Status;
use bellwether_world::{harness::Harness, input::InstanceId, world::Blueprint};

/// Whether a contract works only behind a proxy, or its world sets it up with a call that succeeds only once.
pub(super) fn needs_initializing(harness: &Harness) -> bool {
    if matches!(harness.blueprint(InstanceId::MAIN), Blueprint::Proxy { .. }) {
        return true;
    }
    let (mut again, mut found) = (harness.executor(), false);
    harness.set_up(&mut harness.executor(), &harness.setup, |step| {
        let is_own = step.action.transaction().is_some_and(|it| it.call.target == InstanceId::MAIN);
        if is_own && step.outcome.status == Status::Success {
            found |=
                again.execute(step.after, &harness.call(step.action, step.after.moment())).status != Status::Success;
        }
    });
    found
}
