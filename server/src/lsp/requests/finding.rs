//! `bellwether/trace` and `bellwether/finding`: a finding by its id, as the trace of its calls or as JSON.

use crate::lsp::{project::results::Results, view::View};
use bellwether_finding::Finding;
use bellwether_source::project::Project;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use tower_lsp_server::ls_types::Uri;

/// The name of the request for a trace.
pub(crate) const TRACE: &str = "bellwether/trace";
/// The name of the request for JSON.
pub(crate) const FINDING: &str = "bellwether/finding";

/// The parameters of both requests.
#[derive(Debug, Deserialize)]
pub(crate) struct FindingParams {
    id: String,
}

/// The answer to `bellwether/trace`.
#[derive(Debug, Serialize)]
pub(crate) struct Trace {
    /// The tab title: the oracle, the file and the line.
    title: String,
    text: String,
    /// The line of the text at which the last call ends, from 0.
    failure: usize,
    /// The folder that paths in the text are relative to.
    root: Option<Uri>,
}

/// Replays a finding and returns its trace.
pub(crate) fn trace(view: &View, params: &FindingParams) -> Result<Trace, String> {
    let (_, finding, project) = find(view, &params.id)?;
    let file = finding.path.file_name().map(|name| name.to_string_lossy()).unwrap_or_default();
    let title = format!("{} in {file}:{}", finding.violation.oracle, finding.lines.line);
    let (text, failure) = finding.trace_with_failure();
    Ok(Trace { title, text, failure, root: view.documents.uri(&project.root) })
}

/// The JSON form of a finding, as `bellwether replay` reads it.
pub(crate) fn json(view: &View, params: &FindingParams) -> Result<Value, String> {
    let (_, finding, project) = find(view, &params.id)?;
    Ok(finding.to_json(&project.root.to_string_lossy()))
}

/// Looks up a finding by id. Also returns its project and that project's results.
pub(super) fn find<'a>(view: &'a View, id: &str) -> Result<(&'a Results, &'a Finding, &'a Project), String> {
    let found = view.projects.iter().find_map(|results| {
        let compiled = results.compiled.as_ref()?;
        let finding = results.findings().find(|finding| finding.id == id)?;
        Some((&**results, &**finding, &*compiled.project))
    });
    found.ok_or_else(|| format!("there is no finding {id} any more"))
}
