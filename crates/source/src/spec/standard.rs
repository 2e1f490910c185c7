//! A [`Standard`] is a token standard as a file of annotations on external functions. Its expressions read getters, arguments and
//! events only, so they apply to any contract with that ABI. `docs/oracles/token-standard.md` describes the format.

use super::{
    expression::Expression,
    parser::{parse_condition, parse_expression},
};
use crate::project::DocumentNode;
use alloy_json_abi::Function;
use std::sync::LazyLock;

const FILES: [&str; 7] = [
    include_str!("standards/erc20.yaml"),
    include_str!("standards/erc2612.yaml"),
    include_str!("standards/erc721.yaml"),
    include_str!("standards/erc721_getters.yaml"),
    include_str!("standards/erc1155.yaml"),
    include_str!("standards/operators.yaml"),
    include_str!("standards/erc4626.yaml"),
];

/// The standards that are built in. A test checks that each file can be read.
pub static STANDARDS: LazyLock<Vec<Standard>> = LazyLock::new(|| FILES.into_iter().flat_map(Standard::read).collect());

#[derive(Debug)]
pub struct Standard {
    /// The signatures that a contract of this standard has.
    pub has: Vec<String>,
    /// The signatures that mark another standard.
    pub lacks: Vec<String>,
    getters: Vec<String>,
    events: Vec<String>,
    hooks: Vec<String>,
    pub functions: Vec<FunctionRules>,
}

/// The rules of one function, with definitions already substituted.
#[derive(Debug)]
pub struct FunctionRules {
    pub signature: String,
    pub parameters: Vec<String>,
    /// Other arguments to try, each as `name == value && …`.
    pub tries: Vec<Expression>,
    pub rules: Vec<Rule>,
}

#[derive(Debug)]
pub struct Rule {
    pub title: String,
    pub harm: String,
    pub demand: Demand,
    /// What the standard demands in full, where `demand` allows more to avoid false alarms. A regression test asserts this.
    pub in_full: Option<Expression>,
    /// Whether a violation gives or costs an account tokens, or the right to them. The other rules are conventions.
    pub shows_harm: bool,
}

#[derive(Debug)]
pub enum Demand {
    /// A postcondition of a successful call.
    IfSucceeds(Expression),
    /// A condition under which the call must succeed.
    SucceedsIf(Expression),
    /// The leading arguments that the call must pass if it reaches this hook of `$non_receiver`.
    Hook(Expression),
}

impl Standard {
    /// The signature of the getter with this name.
    pub fn getter(&self, name: &str) -> Option<&str> {
        named(self.has.iter().chain(&self.getters), name)
    }

    /// The signature of the event or hook with this name.
    pub fn event(&self, name: &str) -> Option<&str> {
        named(self.events.iter().chain(&self.hooks), name)
    }

    fn read(text: &str) -> Result<Self, String> {
        let file = DocumentNode::from_yaml(text).map_err(|(line, why)| format!("line {line}: {why}"))?;
        let [has, lacks, getters, events, hooks]: [Vec<String>; 5] =
            ["has", "lacks", "getters", "events", "hooks"].map(|key| texts(&file, key).map(str::to_owned).collect());
        let groups = file.get("groups").map_or(&[][..], DocumentNode::items);
        let functions = groups.iter().flat_map(|group| texts(group, "functions").map(move |head| (group, head)));
        let functions = functions.map(|(group, head)| FunctionRules::read(&file, group, head));
        Ok(Self { has, lacks, getters, events, hooks, functions: functions.collect::<Result<_, _>>()? })
    }
}

impl FunctionRules {
    /// For wildcard rules, which cover all other functions: the types of their named parameters. Each name binds the
    /// function's first parameter of that type.
    pub fn wildcard(&self) -> Option<impl Iterator<Item = &str>> {
        Some(self.signature.strip_prefix("$any(")?.split([',', ')']))
    }

    fn read(file: &DocumentNode, group: &DocumentNode, head: &str) -> Result<Self, String> {
        let function = Function::parse(head).map_err(|error| error.to_string())?;
        let parameters = Vec::from_iter(function.inputs.iter().map(|input| input.name.clone()));
        // Parameters shadow definitions, and a definition can use earlier definitions.
        let mut defined: Vec<(&str, Expression)> = Vec::new();
        let resolved = |defined: &[(&str, Expression)], it: &Expression| {
            it.substituted(&|name| defined.iter().find(|(known, _)| *known == name).map(|(_, value)| value.clone()))
        };
        let definitions = [group, file].into_iter().filter_map(|it| it.get("define")).flat_map(DocumentNode::entries);
        for (name, value) in definitions.filter(|(name, _)| !parameters.contains(name)) {
            defined.push((name, resolved(&defined, &parse_expression(value.text().unwrap_or_default())?)));
        }
        let rule = |property: &DocumentNode| {
            let text =
                |key| property.get(key).and_then(DocumentNode::text).ok_or_else(|| format!("{head}: no `{key}`"));
            let demand = match (text("succeeds_if"), text("hook")) {
                (Ok(text), _) => Demand::SucceedsIf(resolved(&defined, &parse_expression(text)?)),
                (_, Ok(text)) => Demand::Hook(resolved(&defined, &parse_expression(text)?)),
                _ => Demand::IfSucceeds(resolved(&defined, &parse_condition(text("prop")?)?)),
            };
            let shows_harm = text("level").is_ok_and(|it| it == "warning");
            let in_full = text("in_full").ok().map(parse_expression).transpose()?.map(|it| resolved(&defined, &it));
            Ok(Rule { title: text("msg")?.to_owned(), harm: text("harm")?.to_owned(), demand, in_full, shows_harm })
        };
        let properties = group.get("properties").map_or(&[][..], DocumentNode::items);
        let mut rules = properties.iter().map(rule).collect::<Result<Vec<_>, String>>()?;
        // The first broken rule is reported.
        rules.sort_by_key(|rule| !rule.shows_harm);
        let tries = texts(group, "try").map(|text| Ok(resolved(&defined, &parse_expression(text)?)));
        Ok(Self { signature: function.signature(), tries: tries.collect::<Result<_, String>>()?, parameters, rules })
    }
}

fn named<'a>(mut signatures: impl Iterator<Item = &'a String>, name: &str) -> Option<&'a str> {
    signatures.find(|signature| signature.split('(').next() == Some(name)).map(String::as_str)
}

fn texts<'a>(node: &'a DocumentNode, key: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    node.get(key).map_or(&[][..], DocumentNode::items).iter().filter_map(DocumentNode::text)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A rule with an unknown name would be skipped like one whose getter fails.
    #[test]
    fn every_rule_parses_and_uses_only_known_names() {
        let built_in = "i this msg block $result $succeeds $returns_false $same_digest $non_receiver \
            is_actor is_user has_code with emits logged argument answers exists sum sum_where";
        for text in FILES {
            let standard = Standard::read(text).unwrap();
            for function in &standard.functions {
                assert!(!function.rules.is_empty(), "{}", function.signature);
                let is_unknown = |name: &str| {
                    standard.getter(name).or(standard.event(name)).is_none()
                        && !function.parameters.iter().any(|parameter| parameter == name)
                        && !built_in.split_whitespace().any(|it| it == name)
                };
                let rules = function.rules.iter().map(|rule| match &rule.demand {
                    Demand::IfSucceeds(it) | Demand::SucceedsIf(it) | Demand::Hook(it) => it,
                });
                for it in rules.chain(&function.tries) {
                    assert!(!it.any(&|part| part.name().is_some_and(is_unknown)), "{it}");
                }
            }
        }
    }
}
