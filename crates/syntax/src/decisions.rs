//! A [`Decision`] is a branch in a source, read from the AST: `if`, a loop, `? :`, `&&`, `||`, `try`, `require` or
//! `assert`.

use super::{
    span::Span,
    tree::{Syntax, Tree},
};
use serde::{Deserialize, Serialize};

/// The kind of a branch.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Decider {
    /// The condition of an `if`, a loop or `? :`.
    Condition,
    /// The left operand of `&&` or `||`, which may short-circuit.
    FirstOfTwo,
    /// The condition of a `require` or an `assert`.
    Check,
    /// The external call of a `try`.
    Call,
}

/// A branch in a source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Decision {
    /// The whole statement or expression.
    pub span: Span,
    /// Its kind.
    pub decider: Decider,
    /// The condition, or the call.
    pub condition: Span,
    /// The code that runs only if the condition is true, if any.
    pub when_true: Option<Span>,
    /// The code that runs only if the condition is false, if any.
    pub when_false: Option<Span>,
}

impl Decision {
    /// The value of the condition that leads to a successor block. `ranges` are the block's spans, each with whether it
    /// is in the decision's source. `None` if uncertain, as for reverting code, which the compiler shares between
    /// locations.
    pub fn leads_to(&self, ranges: &[(Span, bool)], fails: bool) -> Option<bool> {
        let is_within = |part: Span| ranges.iter().any(|(range, is_own)| *is_own && part.contains(*range));
        let stays = ranges.iter().all(|(range, is_own)| *is_own && self.span.contains(*range));
        match self.decider {
            _ if ranges.is_empty() => None,
            Decider::Check => Some(!stays).filter(|holds| !(*holds && fails)),
            _ if self.when_true.is_some_and(is_within) => Some(true),
            _ if self.when_false.is_some_and(is_within) => Some(false),
            Decider::Condition if self.when_false.is_none() && !stays && !fails => Some(false),
            _ => None,
        }
    }
}

/// The decisions of a source, outer before inner.
pub(super) fn read(tree: Tree<'_>) -> Vec<Decision> {
    tree.descendants().filter_map(decision).collect()
}

fn decision(node: Tree<'_>) -> Option<Decision> {
    let none = Tree::EMPTY;
    let (decider, condition, when_true, when_false) = match node.syntax() {
        Syntax::If { condition, then, otherwise } | Syntax::Conditional { condition, then, otherwise } => {
            (Decider::Condition, condition, then, otherwise)
        }
        Syntax::Loop { condition, body } => (Decider::Condition, condition, body, none),
        Syntax::Binary { operator: "&&", left, right } => (Decider::FirstOfTwo, left, right, none),
        Syntax::Binary { operator: "||", left, right } => (Decider::FirstOfTwo, left, none, right),
        Syntax::Try { call, then, catch } => (Decider::Call, call, then, catch),
        Syntax::Call(call) if matches!(call.callee.name(), "require" | "assert") => {
            (Decider::Check, call.arguments.get(0), none, none)
        }
        _ => return None,
    };
    let (when_true, when_false) = (when_true.span(), when_false.span());
    Some(Decision { span: node.span()?, decider, condition: condition.span()?, when_true, when_false })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::tree::SyntaxTree;
    use serde_json::json;

    fn span((start, end): (u32, u32)) -> Span {
        Span::new(start, end)
    }

    #[test]
    fn a_decision_has_its_condition_and_branches() {
        let at = |src: &str| json!({ "nodeType": "Block", "src": src });
        let [condition, yes, no] = ["13:5:0", "20:10:0", "36:4:0"].map(at);
        for (tree, decider, when_true, when_false) in [
            (
                json!({ "nodeType": "IfStatement", "condition": condition, "trueBody": yes, "falseBody": no }),
                Decider::Condition,
                Some((20, 30)),
                Some((36, 40)),
            ),
            (
                json!({ "nodeType": "IfStatement", "condition": condition, "trueBody": yes, "falseBody": null }),
                Decider::Condition,
                Some((20, 30)),
                None,
            ),
            (
                json!({ "nodeType": "ForStatement", "condition": condition, "body": yes }),
                Decider::Condition,
                Some((20, 30)),
                None,
            ),
            (
                json!({
                    "nodeType": "BinaryOperation", "operator": "||", "leftExpression": condition, "rightExpression": no,
                }),
                Decider::FirstOfTwo,
                None,
                Some((36, 40)),
            ),
            (
                json!({ "nodeType": "TryStatement", "externalCall": condition, "clauses": [
                    { "block": yes }, { "block": no },
                ] }),
                Decider::Call,
                Some((20, 30)),
                Some((36, 40)),
            ),
            (
                json!({
                    "nodeType": "FunctionCall", "expression": { "name": "require" }, "arguments": [condition, yes],
                }),
                Decider::Check,
                None,
                None,
            ),
        ] {
            let mut tree = tree;
            tree["src"] = json!("10:30:0");
            let found = Decision {
                span: span((10, 40)),
                decider,
                condition: span((13, 18)),
                when_true: when_true.map(span),
                when_false: when_false.map(span),
            };
            assert_eq!(read(Tree::new(&SyntaxTree::of_json(&tree))), [found], "{tree}");
        }
        for tree in [
            json!({ "nodeType": "ForStatement", "src": "10:30:0", "condition": null, "body": yes }),
            json!({ "nodeType": "BinaryOperation", "operator": "<", "src": "10:30:0" }),
            json!({ "nodeType": "FunctionCall", "src": "10:30:0", "expression": { "name": "f" } }),
        ] {
            assert_eq!(read(Tree::new(&SyntaxTree::of_json(&tree))), [], "{tree}");
        }
    }

    #[test]
    fn a_successor_block_implies_the_condition_only_when_certain() {
        use Decider::{Check, Condition, FirstOfTwo};
        let (yes, no) = (Some((20, 30)), Some((36, 40)));
        let whole = (10, 40);
        for (decider, when_true, when_false, ranges, fails, result) in [
            (Condition, yes, no, vec![whole, (22, 24)], false, Some(true)),
            (Condition, yes, no, vec![(22, 24)], true, Some(true)),
            (Condition, yes, no, vec![(36, 38)], false, Some(false)),
            (Condition, yes, None, vec![whole, (50, 60)], false, Some(false)),
            (Condition, yes, None, vec![(50, 60)], true, None),
            (Condition, yes, no, vec![(50, 60)], false, None),
            (Condition, yes, None, vec![whole], false, None),
            (FirstOfTwo, None, no, vec![(36, 38)], false, Some(false)),
            (FirstOfTwo, None, no, vec![(50, 60)], false, None),
            (FirstOfTwo, yes, None, vec![(50, 60)], false, None),
            (Check, None, None, vec![whole, (50, 60)], false, Some(true)),
            (Check, None, None, vec![whole, (15, 18)], true, Some(false)),
            (Check, None, None, vec![(50, 60)], true, None),
            (Check, None, None, vec![], false, None),
        ] {
            let (when_true, when_false) = (when_true.map(span), when_false.map(span));
            let decision = Decision { span: span(whole), decider, condition: span((13, 18)), when_true, when_false };
            let spans: Vec<(Span, bool)> = ranges.iter().map(|range| (span(*range), true)).collect();
            assert_eq!(decision.leads_to(&spans, fails), result, "{decider:?} {when_true:?} {when_false:?} {ranges:?}");
        }
        let when_true = yes.map(span);
        let decision =
            Decision { span: span(whole), decider: Condition, condition: span((13, 18)), when_true, when_false: None };
        let elsewhere = [(span(whole), true), (span((22, 24)), false)];
        assert_eq!(decision.leads_to(&elsewhere, false), Some(false), "in another source, a range is not within");
    }
}
