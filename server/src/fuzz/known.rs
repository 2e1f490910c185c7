//! A finding is known if an earlier run reported it (`--baseline`) or it reproduces on a base revision (`--new-since`).
//! Known findings are reported separately and do not affect the exit code.

use super::arguments::Arguments;
use crate::{
    baseline::{Base, OldFindings},
    trust,
};
use anyhow::{Context, Result, anyhow, bail};
use bellwether_finding::{Finding, Saved, check_format};
use bellwether_report::Known;
use bellwether_source::{
    compile::{BuildInputs, Toolchain},
    project::{Project, read_unicode},
};
use serde_json::Value;
use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
};

/// The findings of an earlier run, by their ids.
#[derive(Debug)]
pub(super) struct Baseline {
    ids: BTreeSet<String>,
    /// The test contracts in whose worlds they were found.
    suites: BTreeSet<String>,
}

impl Baseline {
    /// Reads the `--baseline` file or folder, if given.
    pub(super) fn read(arguments: &Arguments) -> Result<Option<Self>> {
        let Some(path) = &arguments.baseline else { return Ok(None) };
        let shown = || format!("--baseline {}", path.display());
        if !path.exists() {
            bail!("{}: no such file or folder; write one with `bellwether fuzz --format json --out FILE`", shown());
        }
        let files = if path.is_dir() { saved_findings(path).with_context(shown)? } else { vec![path.clone()] };
        let (mut ids, mut suites) = (BTreeSet::new(), BTreeSet::new());
        for file in files {
            let in_file = || format!("--baseline {}", file.display());
            let text = read_unicode(&file).with_context(|| format!("{}: cannot be read", in_file()))?;
            let json: Value = serde_json::from_str(&text).with_context(|| format!("{}: is not JSON", in_file()))?;
            let listed = ["findings", "ignored"].into_iter().filter_map(|key| json[key].as_array()).flatten();
            for finding in listed.chain([&json]) {
                check_format(finding, Saved::NEWEST_FORMAT).with_context(in_file)?;
            }
            ids.extend(ids_of(&json).ok_or_else(|| {
                anyhow!(
                    "{}: is neither a report of `bellwether fuzz --format json` nor a finding of `--findings`; write it again",
                    in_file()
                )
            })?);
            let findings = json["findings"].as_array().into_iter().flatten().chain([&json]);
            suites.extend(findings.filter_map(|finding| finding["suite"].as_str()).map(str::to_owned));
        }
        Ok(Some(Self { ids, suites }))
    }

    /// A finding stays known when it is shown from another world.
    fn has(&self, finding: &Finding) -> bool {
        let worlds = self.suites.iter().map(|suite| Some(suite.as_str())).chain([None]);
        let in_worlds = worlds.flat_map(|world| finding.ids_in(world));
        finding.ids().into_iter().chain(finding.former_id()).chain(in_worlds).any(|id| self.ids.contains(&id))
    }
}

/// The JSON files in a findings folder.
fn saved_findings(folder: &Path) -> std::io::Result<Vec<PathBuf>> {
    let files = folder.read_dir()?.map(|entry| Ok(entry?.path())).collect::<std::io::Result<Vec<_>>>()?;
    Ok(files.into_iter().filter(|file| file.extension().is_some_and(|extension| extension == "json")).collect())
}

/// The finding ids in a report or a single finding, including those of secondary locations.
fn ids_of(json: &Value) -> Option<Vec<String>> {
    let id = |json: &Value| json.get("id").and_then(Value::as_str).map(str::to_owned);
    let of_one = |finding: &Value| {
        let places = finding.get("places").and_then(Value::as_array).into_iter().flatten().filter_map(id);
        finding.get("oracle").and(id(finding)).map(|id| places.chain([id]).collect::<Vec<_>>())
    };
    let all = |list: &Value| Some(list.as_array()?.iter().map(of_one).collect::<Option<Vec<_>>>()?.concat());
    match (json.get("findings"), json.get("ignored")) {
        (Some(findings), Some(ignored)) => Some([all(findings)?, all(ignored)?].concat()),
        (Some(findings), None) => all(findings),
        (None, _) => of_one(json),
    }
}

/// Reads the revision of `--new-since`.
pub(super) fn old_findings(
    revision: &str,
    project: &Project,
    toolchain: &Toolchain,
    arguments: &Arguments,
) -> Result<OldFindings> {
    let trusted = arguments.trust;
    let open = |root: &Path| {
        let mut project = trust::open(root, trusted)?;
        arguments.configure(&mut project)?;
        Ok(project)
    };
    let base = Base::read(project, &BuildInputs::of(project, trusted), revision, None, &open, trusted)?;
    Ok(OldFindings::on(base.into(), project, toolchain, trusted))
}

/// The reason why a finding counts as known; `None` if it is new.
pub(super) fn known(baseline: Option<&Baseline>, old: Option<&OldFindings>, finding: &Finding) -> Option<Known> {
    if baseline.is_some_and(|baseline| baseline.has(finding)) {
        return Some(Known::Baseline);
    }
    old.filter(|old| old.has(finding)).map(|_| Known::Unchanged)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn ids_are_read_only_from_reports_and_findings() {
        let finding = |id: &str| json!({ "oracle": "assertion", "id": id });
        let report = json!({ "findings": [finding("a"), finding("b")], "ignored": [finding("c")] });
        for (json, ids) in [
            (report, Some(vec!["a", "b", "c"])),
            (json!({ "findings": [] }), Some(vec![])),
            (finding("a"), Some(vec!["a"])),
            (
                json!({ "oracle": "assertion", "id": "a", "places": [{ "id": "a" }, { "id": "b" }] }),
                Some(vec!["a", "b", "a"]),
            ),
            (json!({ "id": "a" }), None),
            (json!({ "findings": [{}] }), None),
            (json!({ "findings": {} }), None),
            (json!([]), None),
        ] {
            assert_eq!(ids_of(&json), ids.map(|ids| ids.into_iter().map(str::to_owned).collect()), "{json}");
        }
    }
}
