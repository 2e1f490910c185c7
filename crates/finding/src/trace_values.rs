//! What a finding keeps of its trace.

use bellwether_source::compile::{Source, SourceId, Span};
use std::{fmt, sync::Arc};

/// The values on one line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct LineValues {
    /// The source.
    pub source: SourceId,
    /// The line, from 1.
    pub line: u32,
    /// The formatted values, in order: `97 <= 100`, `total: 0 → 5`.
    pub values: Vec<String>,
}

/// A sentence around a location. Code is in backticks.
#[derive(Debug, Clone)]
pub struct CauseLine {
    pub before: String,
    pub source: Arc<Source>,
    pub span: Span,
    pub after: String,
}

impl CauseLine {
    /// `src/Vault.sol:12`.
    pub fn location(&self) -> String {
        format!("{}:{}", self.source.name, self.source.lines.line(self.span.start))
    }
}

impl fmt::Display for CauseLine {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}{}{}", self.before, self.location(), self.after)
    }
}
