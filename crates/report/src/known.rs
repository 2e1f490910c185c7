//! A [`Known`] finding is pre-existing according to `--baseline` or `--new-since`. It is still reported.

/// Why a finding is not new.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Known {
    /// An earlier run reported the finding.
    Baseline,
    /// The finding reproduces on the base revision too.
    Unchanged,
}

impl Known {
    /// Its name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Self::Baseline => "baseline",
            Self::Unchanged => "unchanged",
        }
    }

    /// The label shown in brackets after the finding.
    pub(super) fn words(self) -> &'static str {
        match self {
            Self::Baseline => "in the baseline",
            Self::Unchanged => "also on the base revision",
        }
    }
}
