//! Security slips: mechanical [`Mutant`]s of guards, debits, nonces, signed fields, accounts, the order of writes, and rounding.
//! Each keeps the numbers of the lines.

use crate::{
    mutants::{Mutant, shuffled, words},
    sites::production_code,
};
use bellwether::{
    compile::{Build, Node, NodeKind, Source, Span},
    project::Project,
};

const SENDERS: [&str; 2] = ["msg.sender", "_msgSender()"];
const ROUNDINGS: [[&str; 2]; 2] = [["Up", "Down"], ["Ceil", "Floor"]];

/// All slips in a seeded order, in which the kinds take turns. Some do not compile.
pub(crate) fn slips(project: &Project, build: &Build, seed: u64) -> Vec<Mutant> {
    let functions = production_code(project, build, &[NodeKind::Function, NodeKind::Modifier]).into_iter();
    let of_function = |(source, function): (&Source, &Node)| {
        let mut planter = Planter { source, function: function.span, slips: Vec::new() };
        if !planter.text(function.span).starts_with("constructor") {
            planter.guards();
            planter.writes();
            planter.calls();
            planter.accounts();
        }
        planter.slips
    };
    shuffled(functions.flat_map(of_function).collect(), seed)
}

struct Planter<'a> {
    source: &'a Source,
    function: Span,
    slips: Vec<Mutant>,
}

impl<'a> Planter<'a> {
    fn text(&self, span: Span) -> &'a str {
        span.text(&self.source.text)
    }

    fn nodes(&self, kind: NodeKind) -> Vec<&'a Node> {
        self.source.ast.nodes.iter().filter(|it| it.kind == kind && self.function.contains(it.span)).collect()
    }

    fn add(&mut self, kind: &'static str, span: Span, replacement: &str) {
        let lost = self.text(span).matches('\n').count() - replacement.matches('\n').count();
        if replacement != self.text(span) {
            self.slips.push(Mutant::new(kind, self.source, span, replacement.to_owned() + &"\n".repeat(lost)));
        }
    }

    /// A guard is a modifier, or a check that reads the sender, the time, a signer or an entry of a mapping.
    fn guards(&mut self) {
        self.nodes(NodeKind::Invocation).into_iter().for_each(|it| self.add("drop a guard", it.span, ""));
        let (source, function) = (self.source, self.function);
        for decision in source.ast.decisions.iter().filter(|it| function.contains(it.span)) {
            let reverts = decision.when_true.and_then(|it| words(self.text(it)).find(|it| !it.is_empty()));
            let (passes, strict, loose) = match self.text(decision.span) {
                check if check.starts_with("require") => ("true", "&&", "||"),
                _ if reverts == Some("revert") => ("false", "||", "&&"),
                _ => continue,
            };
            let condition = self.text(decision.condition);
            if ["sender", "block.", "sign", "recover", "["].iter().any(|it| condition.to_lowercase().contains(it)) {
                self.add("drop a guard", decision.condition, passes);
                self.add("weaken a guard", decision.condition, &condition.replacen(strict, loose, 1));
                self.add("weaken a guard", decision.condition, &condition.replace("msg.sender", "tx.origin"));
            }
        }
    }

    /// The writes to entries of mappings and to members of structs.
    fn writes(&mut self) {
        for write in self.nodes(NodeKind::Write) {
            let code = self.text(write.span);
            if !code.split('=').next().unwrap_or_default().contains(['[', '.']) {
                continue;
            }
            if code.contains("++") {
                self.add("drop a nonce", write.span, &code.replace("++", ""));
            } else if code.ends_with("= true") {
                self.add("drop a nonce", write.span, "0");
            } else if let Some((left, amount)) = code.split_once(" -= ") {
                self.add("drop a debit", write.span, "0");
                self.add("weaken a debit", write.span, &format!("{left} -= ({amount}) / 2"));
            } else if code.starts_with("delete") || code.ends_with(" = 0") || code.contains(" - ") {
                self.add("drop a debit", write.span, "0");
            }
            let is_later_statement = |it: &&Node| {
                let rest = &self.source.text[it.span.end as usize..];
                let is_external = self.text(it.span).split('(').next().is_some_and(|head| head.contains('.'));
                it.span.start > write.span.end && rest.starts_with(';') && is_external
            };
            if let Some(call) = self.nodes(NodeKind::Call).into_iter().rfind(is_later_statement) {
                let moved = format!("0{}; {code}", self.text(Span::new(write.span.end, call.span.end)));
                self.add("move a write behind a call", Span::new(write.span.start, call.span.end), &moved);
            }
        }
    }

    fn calls(&mut self) {
        for call in self.nodes(NodeKind::Call) {
            let code = self.text(call.span);
            let fields = code.strip_prefix("abi.encode(").and_then(|it| it.strip_suffix(')'));
            let fields = Vec::from_iter(fields.filter(|it| it.contains("TYPEHASH")).unwrap_or_default().split(','));
            for dropped in 1..fields.len() {
                let kept = [&fields[..dropped], &fields[dropped + 1..]].concat().join(",");
                self.add("drop a signed field", call.span, &format!("abi.encode({kept})"));
            }
            for [from, to] in ROUNDINGS.into_iter().flat_map(|[up, down]| [[up, down], [down, up]]) {
                if let Some(word) = words(code).filter(|it| it.ends_with(from)).last() {
                    self.add("flip a rounding", call.span, &code.replace(word, &word.replace(from, to)));
                }
            }
        }
    }

    /// Swaps the sender and the address parameters, in a call or a write.
    fn accounts(&mut self) {
        let parameters = self.text(self.function).split(['(', ')']).nth(1).unwrap_or_default().split(',');
        let named =
            Vec::from_iter(parameters.filter_map(|it| it.trim().strip_prefix("address ")?.split(' ').next_back()));
        let events = self.nodes(NodeKind::Emit);
        for node in [NodeKind::Write, NodeKind::Call].map(|it| self.nodes(it)).concat() {
            let code = self.text(node.span);
            for account in named.iter().filter(|_| !events.iter().any(|it| it.span.contains(node.span))) {
                SENDERS
                    .iter()
                    .for_each(|it| self.add("use another account", node.span, &code.replacen(it, account, 1)));
                self.add("use another account", node.span, &code.replace(&format!("[{account}]"), "[msg.sender]"));
            }
        }
    }
}
