//! Released members that the engine no longer uses.

use super::{
    keys::{UNKNOWN, UNSUPPORTED},
    warning::ProjectWarning,
};

impl ProjectWarning {
    /// Whether the warning is about an unsupported key of another tool, which need not be a mistake.
    pub fn is_advisory(&self) -> bool {
        // A warning alone has only its message. The engine asks the project, which has the kind.
        [UNSUPPORTED, UNKNOWN].iter().any(|words| self.message.contains(words))
    }
}
