//! Arithmetic for input prediction.

pub use crate::compat::solve::*;
pub use bellwether_analysis::solve::{
    Comparison, Condition, Constraint, Difference, Integer, Problem, Relation, StepRange, Sum, System, WorkBudget,
    curve, secant,
};
