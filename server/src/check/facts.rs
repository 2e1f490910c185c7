//! Adds the facts of the new and edited functions to a check, so that its reader can compare them with the task.

use super::subject::Subject;
use bellwether_campaign::Campaign;
use bellwether_diff::DiffReport;
use bellwether_fork::panics::Activity;
use bellwether_report::check::CheckOutput;
use bellwether_source::compile::Build;

/// The most functions that are explained. Heuristic: each takes up to a second, and a dozen lines.
const MAX_FUNCTIONS: usize = 5;

pub(super) fn report(
    subject: &Subject,
    build: &Build,
    campaign: &Campaign,
    diff: &DiffReport,
    result: &mut CheckOutput,
) {
    let Some(edits) = &subject.edits else { return };
    let (survey, changed) = (campaign.survey(), edits.targets(build));
    let mut functions = Vec::new();
    for lines in &changed {
        let Some(source) = build.source_at(&lines.file).map(|id| build.source(id)).filter(|source| !source.is_test)
        else {
            continue;
        };
        let is_changed = |span: bellwether_source::compile::Span| {
            let is_edit = diff
                .edits
                .iter()
                .any(|it| it.edit.source.path == source.path && it.edit.definition().is_some_and(|it| it.1 == span));
            let is_in_new_file =
                diff.edits.iter().all(|it| it.edit.source.path != source.path) && edits.is_new(&source.path);
            lines.lines.contains(&(source.lines.line(span.start) as usize)) && (is_edit || is_in_new_file)
        };
        let nodes = source.semantics.nodes.iter().filter(|node| !node.name.is_empty() && is_changed(node.span));
        functions.extend(nodes.filter_map(|node| Some((node, survey.home_of(source, node.span)?))));
    }
    // State-changing external functions come first.
    functions.sort_by_key(|(node, (home, function))| {
        let is_view = matches!(home.harness.build.semantics().at(function.definition).mutability(), "view" | "pure");
        (node.selector.is_none(), is_view, function.definition)
    });
    functions.dedup_by_key(|(_, (_, function))| function.definition);
    for (at, (node, (home, function))) in functions.into_iter().enumerate() {
        let name = home.harness.build.qualified_name(home.harness.contract);
        if at >= MAX_FUNCTIONS {
            result.unexplained.push(format!("{}.{}", name.1, node.name));
            continue;
        }
        let explain = || diff.facts(&home.explored(), function.definition, result.report.seed, &|| false);
        match Activity::LearningRules.run(name.1, explain) {
            Ok(facts) => result.add_facts(&subject.name, facts),
            Err(error) => campaign.report_panic(name, &error),
        }
    }
}
