//! The error for a name that solc does not know in an annotation, with the nearest name that it could use.

use super::{annotation::Annotation, expression::Expression, keywords::BUILT_INS, visible::Visible};
use crate::project::suggestion;

/// Rewords solc's `message` about the text `marked`; `None` if it is not about an unknown name.
pub(crate) fn describe(message: &str, marked: &str, annotation: &Annotation, visible: &Visible<'_>) -> Option<String> {
    let parts = annotation.kind.all_parts();
    if message.starts_with("Undeclared identifier") || message.starts_with("Identifier not found") {
        let names = visible.names(annotation.anchor as usize);
        let found = names.iter().find(|name| name.name == marked);
        return Some(match found.map(|it| it.detail.as_str()) {
            None if marked == "$result" => {
                "`$result` needs an `#if_succeeds` on a function that returns a value".to_owned()
            }
            Some(head) if head.contains(" external") => {
                format!("`{marked}` is external; did you mean `this.{marked}`?")
            }
            Some(_) => format!("`{marked}` is not visible in this annotation"),
            None => {
                let bound = visible.bound_names(annotation.span.start as usize..annotation.span.end as usize);
                let known = names.iter().chain(&bound).map(|it| it.name).chain(BUILT_INS.iter().map(|it| it.0));
                format!("`{marked}` is not declared{}", suggestion(marked, known.filter(|it| *it != marked)))
            }
        });
    }
    let (member, _) = message.strip_prefix("Member \"")?.split_once("\" not found")?;
    let base = parts.iter().find_map(|it| match it {
        Expression::Member(base, name) if name == member => Some(base.to_string()),
        _ => None,
    })?;
    let members = visible.members(annotation.anchor as usize, &base);
    let near = suggestion(member, members.iter().map(|member| member.name).filter(|it| *it != member));
    Some(format!("`{member}` is not a member of `{base}`{near}"))
}

/// The unknown name and its replacement in an error of [`describe`].
pub(super) fn proposal(error: &str) -> Option<(&str, &str)> {
    let (first, last) = error.split_once("; did you mean `")?;
    Some((first.split('`').nth(1)?, last.strip_suffix("`?")?))
}
