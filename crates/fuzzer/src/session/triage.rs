//! [`Triage`] turns the violations of a session into findings. `confirm.rs` has its steps.

use super::model::Session;

#[derive(Debug, Clone, Copy)]
pub struct Triage<'a> {
    pub(super) session: &'a Session,
}

impl<'a> Triage<'a> {
    pub fn of(session: &'a Session) -> Self {
        Self { session }
    }
}
