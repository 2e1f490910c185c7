//! The name and the comment of an edited test. Both state its difference from its model, and the name follows the model's pattern.

use super::{
    edit::Edit,
    model::{Difference, Model},
};
use bellwether_world::input::print::listed;
use heck::{ToLowerCamelCase, ToSnakeCase, ToUpperCamelCase};

/// The longest name that states both the difference and the expectation. Heuristic.
const MAX_NAME: usize = 64;

impl Edit {
    /// The name for a test of a function, with what it expects as words in camel case.
    pub(crate) fn name(&self, function: &str, expectation: &str) -> Option<String> {
        let model = self.model.as_ref()?;
        let difference = match (&model.cause, &model.difference) {
            (Some(cause), _) => after(cause, function),
            (None, Some(Difference::Added(added))) => after(added.last()?, function),
            (None, Some(Difference::Dropped(dropped))) => format!("without {}", dropped.last()?),
            (None, Some(Difference::OnlyCheck) | None) => String::new(),
        };
        let parts = match expectation {
            "reverts" if difference == "twice" => vec!["reverts the second time".to_owned()],
            "reverts" | "succeeds" => vec![format!("{expectation} {difference}")],
            _ => vec![difference, expectation.to_owned()],
        };
        let name = in_pattern(&model.pattern, function, &parts);
        // The comment has the difference too.
        Some(if name.len() > MAX_NAME { in_pattern(&model.pattern, function, &[expectation.to_owned()]) } else { name })
    }

    pub(crate) fn comment(&self) -> Option<String> {
        let Model { name, difference, .. } = self.model.as_ref()?;
        let calls =
            |names: &[String]| format!("{} of {}", if names.len() > 1 { "calls" } else { "a call" }, listed(names));
        Some(match difference.as_ref()? {
            Difference::OnlyCheck => format!("Like {name}, which does not check this."),
            Difference::Added(added) => format!("Like {name}, after {}.", calls(added)),
            Difference::Dropped(dropped) => format!("Like {name}, without {}.", calls(dropped)),
        })
    }
}

fn after(earlier: &str, function: &str) -> String {
    if earlier == function { "twice".to_owned() } else { format!("after {earlier}") }
}

/// A test's name with the separators and the case of another one.
pub(crate) fn in_pattern(model: &str, function: &str, parts: &[String]) -> String {
    let rest = model.strip_prefix("test").unwrap_or(model);
    let parts = Vec::from_iter(parts.iter().map(|part| part.to_snake_case()).filter(|part| !part.is_empty()));
    let pieces = Vec::from_iter(rest.trim_start_matches('_').split('_'));
    let is_upper = |piece: &str| piece.starts_with(char::is_uppercase);
    let cased = |words: &str, like: &str| {
        if is_upper(like) { words.to_upper_camel_case() } else { words.to_lower_camel_case() }
    };
    let function = if is_upper(pieces[0]) { function.to_upper_camel_case() } else { function.to_owned() };
    let start = format!("test{}{function}", &rest[..rest.len() - rest.trim_start_matches('_').len()]);
    match pieces[..] {
        [_] if !rest.starts_with('_') => start + &parts.join("_").to_upper_camel_case(),
        [_, _, _, ..] if !rest.contains(char::is_uppercase) => format!("{start}_{}", parts.join("_")),
        [.., last] => start + &String::from_iter(parts.iter().map(|part| format!("_{}", cased(part, last)))),
        [] => start,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_the_pattern_of_its_model() {
        let parts = ["without draw".to_owned(), "staysSolvent".to_owned()];
        for (model, name) in [
            ("test_stop_refundsTheRest", "test_topUp_withoutDraw_staysSolvent"),
            ("test_Stop_RefundsTheRest", "test_TopUp_WithoutDraw_StaysSolvent"),
            ("test_stop_refunds_the_rest", "test_topUp_without_draw_stays_solvent"),
            ("test_stop", "test_topUp_withoutDraw_staysSolvent"),
            ("test__stop", "test__topUp_withoutDraw_staysSolvent"),
            ("testStopRefunds", "testTopUpWithoutDrawStaysSolvent"),
            ("testStop_refunds", "testTopUp_withoutDraw_staysSolvent"),
        ] {
            assert_eq!(in_pattern(model, "topUp", &parts), name);
        }
    }
}
