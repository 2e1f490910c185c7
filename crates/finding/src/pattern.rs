//! A [`Pattern`] groups the copies of one bug: findings in several contracts with the same level, oracle, cause, function
//! name and source text. Informational findings are grouped across function names too. A pattern is reported once, with all
//! its locations. The grouping is textual; each copy is confirmed by its own finding.

use super::model::Finding;
use bellwether_oracle::oracle::{Cause, traits};
use bellwether_source::{compile::NodeKind, project::Level};
use std::{collections::BTreeMap, sync::Arc};

/// A finding and its copies in other contracts.
#[derive(Debug, Clone)]
pub struct Pattern<'a> {
    /// The first finding.
    pub finding: &'a Arc<Finding>,
    /// The other findings, ordered by file and line.
    pub copies: Vec<&'a Arc<Finding>>,
}

impl<'a> Pattern<'a> {
    /// One view of the pattern for each file: its first finding there, with all others as copies.
    pub fn in_each_file(&self) -> Vec<Self> {
        let all = || std::iter::once(&self.finding).chain(&self.copies).copied();
        let mut files: Vec<Self> = Vec::new();
        for finding in all() {
            if files.iter().all(|listed| listed.finding.path != finding.path) {
                files.push(Self { finding, copies: all().filter(|other| other.id != finding.id).collect() });
            }
        }
        files
    }
}

/// The grouping key: level, oracle, cause, function, text without whitespace, and the index among identical locations in one
/// contract.
type Key = (Level, &'static str, Cause, String, String, usize);

/// Findings, each with its index in the input.
type Group<'a> = Vec<(usize, &'a Arc<Finding>)>;

/// Groups distinct findings, in the order of each group's main finding.
pub fn patterns<'a>(findings: impl IntoIterator<Item = &'a Arc<Finding>>) -> Vec<Pattern<'a>> {
    let mut groups: BTreeMap<Key, Group<'_>> = BTreeMap::new();
    let mut seen: BTreeMap<_, usize> = BTreeMap::new();
    for (index, finding) in findings.into_iter().enumerate() {
        let (oracle, cause) = (finding.violation.oracle, finding.violation.cause);
        let place = finding.violation.place.names(&finding.harness.build);
        // A line with its own comment may need different triage from its copies. An attack is reported at a function
        // header, which does not identify the bug.
        let attack =
            if traits(oracle).is_sampled { finding.what.clone() + &attacked_code(finding) } else { String::new() };
        let text = format!("{}{}{attack}", place.expression, comment(finding)).split_whitespace().collect::<String>();
        // Equal text outside functions does not indicate a copy, and neither do two tests with the same name.
        let function = if is_in_function(finding)
            && !(traits(oracle).user_check.is_some() && place.expression == place.function)
        {
            place.function.to_owned()
        } else {
            finding.id.clone()
        };
        let key = (finding.level, oracle, cause, function, text);
        let number = seen.entry((key.clone(), place.file.to_owned(), place.contract.to_owned())).or_default();
        let (level, oracle, cause, function, text) = key;
        groups.entry((level, oracle, cause, function, text, *number)).or_default().push((index, finding));
        *number += 1;
    }
    let mut patterns: Vec<(usize, Pattern<'_>)> = merge_informational(groups).filter_map(pattern).collect();
    patterns.sort_by_key(|(index, _)| *index);
    patterns.into_iter().map(|(_, pattern)| pattern).collect()
}

/// Merges the informational groups that share oracle, cause and text.
fn merge_informational(groups: BTreeMap<Key, Group<'_>>) -> impl Iterator<Item = Group<'_>> {
    let mut together: BTreeMap<_, Group<'_>> = BTreeMap::new();
    for ((level, oracle, cause, function, text, number), group) in groups {
        let is_for_information = !level.is_serious() && group.iter().all(|(_, finding)| is_in_function(finding));
        let (function, number) = if is_for_information { (String::new(), 0) } else { (function, number) };
        together.entry((level, oracle, cause, text, function, number)).or_default().extend(group);
    }
    together.into_values()
}

/// The source of the functions that the last call runs in the finding's file. Empty unless the finding is an error or a
/// warning.
fn attacked_code(finding: &Finding) -> String {
    let id = finding.violation.place.source;
    let source = finding.harness.build.source(id);
    let functions =
        source.semantics.nodes.iter().filter(|node| node.kind == NodeKind::Function && finding.level.is_serious());
    let run = functions.filter(|node| {
        let lines = source.lines.line(node.span.start)..=source.lines.line(node.span.end);
        finding.passed.iter().any(|(file, line)| *file == id && lines.contains(line))
    });
    run.map(|node| node.span.text(&source.text)).collect()
}

/// The comment that ends the line of an error or a warning.
fn comment(finding: &Finding) -> &str {
    if !finding.level.is_serious() {
        return "";
    }
    let place = finding.violation.place;
    let rest = finding.harness.build.source(place.source).text.get(place.span.end as usize..).unwrap_or_default();
    let comment = rest.split(['\n', '\r']).next().and_then(|line| line.split_once("//"));
    comment.map_or("", |(_, comment)| comment)
}

fn is_in_function(finding: &Finding) -> bool {
    !finding.violation.place.names(&finding.harness.build).function.is_empty()
}

fn pattern(mut group: Group<'_>) -> Option<(usize, Pattern<'_>)> {
    group.sort_by_key(|(index, _)| *index);
    let &(first, finding) = group.first()?;
    let copies = group.into_iter().filter(|(index, _)| *index != first).map(|(_, finding)| finding).collect();
    Some((first, Pattern { finding, copies }))
}
