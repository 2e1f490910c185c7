//! Groups the new findings of a report by their likely cause.

use super::{Report, ReportedFinding, causes::Cause};

/// New findings that are shown together: the first in full, and the others in a line each.
pub(super) struct Group<'a> {
    /// Their likely cause, if tests point to one.
    pub(super) title: Option<&'a str>,
    pub(super) first: &'a ReportedFinding,
    pub(super) others: Vec<&'a ReportedFinding>,
}

impl Report {
    /// The new findings in groups, the worst first.
    pub(super) fn groups(&self) -> Vec<Group<'_>> {
        let mut groups: Vec<(Option<usize>, Group<'_>)> = Vec::new();
        let mut new = Vec::from_iter(self.findings.iter().filter(|found| found.known.is_none()));
        new.sort_by_key(|found| (found.finding.level, !found.finding.blocks_users()));
        for found in new {
            let is_its = |cause: &Cause| cause.project == found.project && cause.findings.contains(&found.finding.id);
            let cause = self.causes.iter().position(is_its);
            match groups.iter_mut().find(|(of, _)| of.is_some() && *of == cause) {
                Some((_, group)) => group.others.push(found),
                None => {
                    let title = cause.map(|at| self.causes[at].title.as_str());
                    groups.push((cause, Group { title, first: found, others: Vec::new() }));
                }
            }
        }
        groups.into_iter().map(|(_, group)| group).collect()
    }
}
