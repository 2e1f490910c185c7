//! A [`Site`] is a line of production code that begins a statement, so that an assertion can be inserted before it.

use bellwether_source::{
    compile::{Build, Node, NodeKind, Source, Span},
    project::Project,
};
use serde::{Deserialize, Serialize};

#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct Site {
    pub(crate) file: String,
    /// From 0.
    pub(crate) line: usize,
    /// The first `uint256` parameter of its function.
    pub(crate) parameter: Option<String>,
    /// Whether it is directly in the body of an external function, where a successful call passes.
    pub(crate) is_on_success_path: bool,
}

pub(crate) fn sites(project: &Project, build: &Build) -> Vec<Site> {
    let functions = production_code(project, build, &[NodeKind::Function]).into_iter();
    functions.flat_map(|(source, node)| of_function(source, node.span, node.selector.is_some())).collect()
}

/// The nodes of these kinds outside of dependencies, tests and mocks.
pub(crate) fn production_code<'a>(
    project: &Project,
    build: &'a Build,
    kinds: &[NodeKind],
) -> Vec<(&'a Source, &'a Node)> {
    let products = project.config.products();
    let sources = build.sources.iter().filter(|source| !source.foreign);
    let nodes = sources.flat_map(|source| source.semantics.nodes.iter().map(move |node| (&**source, node)));
    let own = nodes.filter(|(source, node)| {
        let contract = || source.semantics.contract_name_at(node.span);
        kinds.contains(&node.kind) && products.support(&source.name, contract()).is_none()
    });
    own.collect()
}

fn of_function(source: &Source, span: Span, is_external: bool) -> Vec<Site> {
    let text = span.text(&source.text);
    let parameters = text.split(['(', ')']).nth(1).unwrap_or_default();
    let parameter = parameters.split(',').find_map(|it| match it.split_whitespace().collect::<Vec<_>>()[..] {
        ["uint256" | "uint", name] => Some(name.to_owned()),
        _ => None,
    });
    let (mut sites, mut braces, mut parentheses, mut follows_statement) = (Vec::new(), 0, 0, false);
    for (line, text) in (source.lines.line(span.start) as usize - 1..).zip(text.lines()) {
        let code = text.split("//").next().unwrap_or_default().trim();
        if code.is_empty() || code.starts_with(['/', '*']) {
            continue;
        }
        let opens = ["if (", "for (", "assembly", "unchecked"].iter().any(|start| code.starts_with(start));
        let continues = code.starts_with('}') || code.starts_with("else");
        if follows_statement && parentheses == 0 && !continues && (opens || code.ends_with(';')) {
            let (file, parameter) = (source.name.clone(), parameter.clone());
            sites.push(Site { file, line, parameter, is_on_success_path: is_external && braces == 1 });
        }
        let count = |bracket: char| code.matches(bracket).count() as i32;
        braces += count('{') - count('}');
        parentheses += count('(') - count(')');
        follows_statement = code.ends_with([';', '{', '}']);
    }
    sites
}
