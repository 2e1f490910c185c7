//! Some annotations say only whether a call has to succeed. Their test makes the call, and asserts nothing else.

use bellwether_finding::{Finding, failed_clause};
use bellwether_source::spec::{Expression, Kind};

/// Whether the last call has to succeed, if that is all that its broken annotation says. A postcondition on the earlier state
/// alone is a missing guard: only a revert can keep it.
pub(super) fn has_to_succeed(finding: &Finding) -> Option<bool> {
    let broken = finding.proof.annotation()?;
    let (guards, clause) = failed_clause(broken, &finding.harness)?;
    match broken.written(&finding.harness)?.kind {
        Kind::Outcome(..) => Some(broken.has_reverted),
        Kind::IfSucceeds(_) if guards.iter().chain([&clause]).all(precedes_call) => Some(false),
        _ => None,
    }
}

/// Whether nothing that the call does can change the value of an expression.
pub(super) fn precedes_call(expression: &Expression) -> bool {
    match expression {
        Expression::Old(_) | Expression::Literal(_) => true,
        Expression::Member(base, _) if matches!(base.name(), Some("msg" | "block" | "tx")) => true,
        Expression::Unary(..) | Expression::Binary(..) | Expression::Conditional(_) | Expression::Tuple(_) => {
            expression.parts().into_iter().all(precedes_call)
        }
        Expression::Call(callee, arguments) if callee.is_conversion() => arguments.iter().all(precedes_call),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use bellwether_source::spec::parse_expression;

    #[test]
    fn only_old_values_and_the_environment_precede_a_call() {
        for (text, precedes) in [
            ("!old(banned[user])", true),
            ("old(deadline) > block.timestamp + 1", true),
            ("old(owners[name]) == address(0)", true),
            ("total == old(total) + 1", false),
            ("$result > 0", false),
        ] {
            assert_eq!(precedes_call(&parse_expression(text).unwrap()), precedes, "{text}");
        }
    }
}
