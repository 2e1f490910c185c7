//! Rewrites of names and of inheritance.

use super::site::{Rewrite, Site};
use bellwether_source::compile::{SourceId, Span};
use bellwether_syntax::{Syntax, Tree, tokens::tokens};
use rand::seq::IteratorRandom;
use rand_chacha::ChaCha8Rng;
use std::collections::BTreeSet;

/// The most identifiers that one rewrite renames.
const MAX_NAMES: usize = 12;

/// Uses the file-level names that the contract mentions under aliases. The file imports them from itself.
pub(super) fn alias(site: &Site<'_>, _: &mut ChaCha8Rng) -> Option<Rewrite> {
    let (source, span) = (site.source(), site.contract.span()?);
    let words = tokens(site.text(site.contract));
    let is_shadowed = |name: &str| site.contract.descendants().any(|node| node.id().is_some() && node.name() == name);
    let is_file_level = |name: &str| {
        let definitions = site.semantics.lookup(site.contract, name);
        definitions.first().is_some_and(|definition| !definition.parent().enclosing_contract().exists())
            && !is_shadowed(name)
    };
    let uses = words.windows(2).filter(|pair| pair[0].text != "." && pair[1].is_word() && is_file_level(pair[1].text));
    let (mut rewrite, mut names) = (Rewrite::default(), BTreeSet::new());
    for word in uses.map(|pair| &pair[1]) {
        names.insert(word.text);
        rewrite.insert(&source.name, span.start + word.end() as u32, "Aliased");
    }
    let file = source.name.rsplit('/').next()?;
    for name in &names {
        rewrite.insert(
            &source.name,
            site.after_imports(),
            format!(" import {{{name} as {name}Aliased}} from \"./{file}\";"),
        );
    }
    rewrite.description = format!("aliases for {names:?}");
    (!names.is_empty()).then_some(rewrite)
}

/// Adds an empty base with the name of another base, or else of the contract itself.
pub(super) fn namesake(site: &Site<'_>, random: &mut ChaCha8Rng) -> Option<Rewrite> {
    let (source, Syntax::Contract(header)) = (site.source(), site.contract.syntax()) else { return None };
    if site.solc < (6, 0) {
        return None;
    }
    let bases = site.semantics.with_bases(site.contract);
    let name = bases.iter().skip(1).choose(random).unwrap_or(&site.contract).name();
    let mut rewrite = Rewrite::new(format!("a second base named {name}"));
    rewrite.insert(&site.beside("Namesake.sol"), 0, format!("{}abstract contract {name} {{}}\n", site.pragma()));
    let first_definition = site.file().definitions().next()?.span()?;
    let at = if site.after_imports() == 0 { 0 } else { first_definition.end };
    rewrite.insert(&source.name, at, format!(" import {{{name} as Namesake}} from \"./Namesake.sol\";"));
    match header.base_specifiers().get(0).span() {
        Some(first) => rewrite.insert(&source.name, first.start, "Namesake, "),
        None => rewrite.insert(
            &source.name,
            source.name_in(site.contract.span()?, site.contract.name()).end,
            " is Namesake",
        ),
    }
    Some(rewrite)
}

/// Moves all code of the contract into a new abstract base.
pub(super) fn base(site: &Site<'_>, _: &mut ChaCha8Rng) -> Option<Rewrite> {
    let (source, span, name) = (site.source(), site.contract.span()?, site.contract.name());
    if site.solc < (7, 0) {
        return None;
    }
    let constructor = site
        .contract
        .definitions()
        .find(|member| member.as_function().is_some_and(|function| function.is_constructor()));
    let forwarding = constructor.and_then(|constructor| {
        let parameters = constructor.as_function()?.parameters();
        let declared = Vec::from_iter(parameters.iter().map(|parameter| site.text(parameter))).join(", ");
        let passed = Vec::from_iter(parameters.iter().map(Tree::name)).join(", ");
        let payable = if constructor.mutability() == "payable" { "payable" } else { "" };
        Some(format!("constructor({declared}) {payable} Core{name}({passed}) {{}}"))
    });
    // A NatSpec tag such as `oz-upgrades-from` has to stay with the deployed contract.
    let tags = site.contract.documentation().trim();
    let comment = if tags.is_empty() { String::new() } else { format!("/** {tags} */ ") };
    let mut rewrite = Rewrite::new(format!("the code of {name} in a base"));
    rewrite.insert(&source.name, span.start, "abstract ");
    rewrite.insert(&source.name, source.name_in(span, name).start, "Core");
    rewrite.insert(
        &source.name,
        span.end,
        format!(" {comment}contract {name} is Core{name} {{ {} }}", forwarding.unwrap_or_default()),
    );
    Some(rewrite)
}

/// Renames identifiers that no ABI has, in all files and in their annotations.
pub(super) fn rename(site: &Site<'_>, random: &mut ChaCha8Rng) -> Option<Rewrite> {
    let declared =
        site.contract.descendants().filter(|node| node.as_variable().is_some() || node.as_function().is_some());
    let mut names = BTreeSet::from_iter(declared.map(Tree::name).filter(|name| name.len() > 1));
    for (id, source) in (0..).map(SourceId).zip(&site.build.sources) {
        let is_own = site.sources.contains_key(&source.name);
        for node in site.semantics.tree(id).descendants() {
            let is_built_in = matches!(node.syntax(), Syntax::Member { .. }) && node.referenced().is_none();
            let is_of_dependency = !is_own && node.id().is_some() && !node.parent().enclosing_function().exists();
            if node.is_public() || is_built_in || is_of_dependency {
                names.remove(node.last_name());
            }
        }
    }
    // Settings name parameters, and `from` is a keyword in imports.
    let settings = std::fs::read_to_string(site.build.root.join("bellwether.toml")).unwrap_or_default();
    names.retain(|name| !settings.contains(name) && !name.starts_with("__gap") && *name != "from");
    let names = names.into_iter().sample(random, MAX_NAMES);
    let mut rewrite = Rewrite::new(format!("other names for {names:?}"));
    for (file, text) in site.sources {
        let strings = Vec::from_iter(
            tokens(text).into_iter().filter(|token| token.is_string()).map(|token| token.start..token.end()),
        );
        let is_letter = |letter: char| letter.is_alphanumeric() || "_$".contains(letter);
        for (number, name) in names.iter().enumerate() {
            for (start, _) in text.match_indices(name) {
                let end = start + name.len();
                let is_word = !text[..start].ends_with(is_letter)
                    && !text[..start].ends_with('@')
                    && !text[end..].starts_with(is_letter);
                if is_word && !strings.iter().any(|string| string.contains(&start)) {
                    rewrite.replace(file, Span::new(start as u32, end as u32), format!("q{number}z"));
                }
            }
        }
    }
    rewrite.old_names = names.iter().map(|name| (*name).to_owned()).collect();
    (!names.is_empty()).then_some(rewrite)
}
