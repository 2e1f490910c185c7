//! `solve` predicts inputs that flip a branch. A difference is the signed distance between a comparison's operands. A
//! few runs show how it depends on each parameter; the solvers then compute values that flip one branch and preserve
//! the earlier ones. With one parameter and one difference this is HARVEY's secant method (§IV-B), which the other
//! solvers generalise. The module is pure arithmetic: it runs nothing, and knows neither transactions nor states.

mod climb;
mod curve;
mod difference;
mod integer;
mod invert;
mod linear;
mod modular;
mod propagate;
mod repair;
mod secant;
mod walk;
mod work_budget;

pub use curve::curve;
pub use difference::{Difference, Relation};
pub use integer::Integer;
pub use linear::{Constraint, Problem, StepRange};
pub use modular::{Comparison, Condition, Sum, System};
pub use secant::secant;
pub use work_budget::WorkBudget;

pub use climb::climb;
pub use difference::{signed, unsigned, word};
pub use linear::centered;
pub use modular::{inverse, mask};
pub use propagate::propagate;
pub use walk::MAX_INPUTS;
