//! A check on a function's arguments says little while each successful call has passed zero or an empty list.

use super::model::WAIT;
use crate::coverage::survey::ContractSurvey;
use bellwether_evm::evm::UsedArguments;
use bellwether_oracle::proof::Skip;
use bellwether_source::compile::SourceRange;
use bellwether_syntax::{
    Syntax,
    tokens::{find_word, tokens},
};
use bellwether_world::{harness::Harness, input::Type};

impl ContractSurvey {
    /// Why a check in or on a function is only partly checked, if its `condition` reads an argument that was always trivial.
    pub(super) fn trivial_argument(&self, (source, span): SourceRange, condition: &str) -> Option<Skip> {
        let function = self.harness.build.source(source).semantics.function_at(span)?;
        let definition = (source, function.span);
        let selector = function.selector?;
        let used = self.used_arguments(definition, selector)?;
        let describe = |name: &str, value: &str| {
            let never_ran = self.loop_over(definition, name).map(|place| format!(", so the loop at {place} never ran"));
            let reason = format!("`{name}` was {value} in each successful call{}", never_ran.unwrap_or_default());
            Skip::new(Skip::PARTLY_CHECKED, reason, WAIT)
        };

        let external = self.harness.interface().by_selector(selector)?;
        let mut word = 0;
        for parameter in &external.inputs {
            if find_word(condition, &parameter.name).is_some() {
                match parameter.ty {
                    Type::Uint(_) | Type::Int(_) if !used.has_amount(word) => {
                        return Some(describe(&parameter.name, "zero"));
                    }
                    Type::Array(_) | Type::Bytes | Type::String if !used.has_items(word) => {
                        return Some(describe(&parameter.name, "empty"));
                    }
                    _ => {}
                }
            }
            word += parameter.ty.head_words();
        }
        let words = Vec::from_iter(tokens(condition).into_iter().map(|token| token.text));
        let reads_value = words.windows(3).any(|three| three == ["msg", ".", "value"]);
        (reads_value && external.is_payable() && !used.has_value).then(|| describe("msg.value", "zero"))
    }

    /// The arguments of a function's successful calls, in each contract that has it. `None` if it was only called internally.
    fn used_arguments(&self, (source, span): SourceRange, selector: [u8; 4]) -> Option<UsedArguments> {
        let Harness { build, programs, .. } = &*self.harness;
        let owner = build.source(source).semantics.contract_name_at(span);
        let mut all: Option<UsedArguments> = None;
        for ((program, _), used) in self.tallies.arguments.iter().filter(|((_, called), _)| *called == selector) {
            if let Some(program) = programs.find(*program)
                && build.semantics().inherits(build.contract(program.contract), source, owner)
            {
                all.get_or_insert_default().merge(*used);
            }
        }
        all
    }

    /// The file and line of a function's first loop whose condition reads a parameter.
    fn loop_over(&self, function: SourceRange, parameter: &str) -> Option<String> {
        let build = &self.harness.build;
        let is_over_it = |node: &bellwether_syntax::Tree<'_>| match node.syntax() {
            Syntax::Loop { condition, .. } => condition
                .descendants()
                .any(|part| matches!(part.syntax(), Syntax::Identifier(name) if name == parameter)),
            _ => false,
        };
        let span = build.semantics().at(function).descendants().find(is_over_it)?.span()?;
        let source = build.source(function.0);
        Some(format!("{}:{}", source.name, source.lines.line(span.start)))
    }
}
