//! The [`Samples`] of a session's calls, from which its hints are derived.

use bellwether_rules::Exceptions;
use bellwether_world::input::CallId;
use std::{collections::BTreeMap, sync::Arc};

#[derive(Debug, Default)]
pub(crate) struct Samples {
    /// The calls so far, by function and by whether the path was new.
    pub(super) counts: BTreeMap<(CallId, bool), u32>,
    /// `None` before the first sample.
    pub(super) exceptions: Option<Arc<Exceptions>>,
}
