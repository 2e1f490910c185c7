//! A [`Session`] fuzzes one contract of one build. A [`Campaign`] runs the sessions of a project on the threads of a
//! [`Pool`], and carries corpus, coverage and findings from build to build.

mod campaign;
mod event;
mod options;
mod progress;
mod session;

pub use self::{
    campaign::Campaign,
    event::{Event, EventSink},
    options::{Options, Targets},
    progress::{ContractSurvey, Progress, Survey, TargetReport},
    session::{Fuzzer, Session},
};
pub use crate::compat::fuzz::*;
pub use bellwether_campaign::{BranchSurvey, BranchSurveys, Focus, IdleIgnore, Pool, add_branches};
pub use bellwether_fuzzer::{
    AlwaysReverted, BlockState, Configuration, FileSurvey, FunctionSurvey, Lines, NeverSucceeded, ProgramSurvey,
    Remark, Share, Target, TargetState, Techniques,
};
