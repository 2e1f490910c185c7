//! `docs/report.schema.json` describes every key of the JSON report.

use crate::{client::project::Project, support::tools};
use serde_json::{Value, json};
use std::process::Command;

/// The published schema allows keys of later versions. Here it does not, so that a new key has to be documented.
const VALIDATE: &str = "const [ajv, schema, report] = process.argv.slice(1);
    const close = (_, it) => (it?.properties ? { ...it, additionalProperties: false } : it);
    const validate = new (require(ajv))({ allErrors: true }).compile(JSON.parse(schema, close));
    validate(JSON.parse(require('fs').readFileSync(report)));
    for (const it of validate.errors ?? []) console.log(it.instancePath, it.keyword, ...Object.values(it.params));";

/// A line for each place where a report differs from the schema.
pub(crate) fn violations(report: &Value) -> String {
    let file = tempfile::NamedTempFile::new().unwrap();
    std::fs::write(&file, report.to_string()).unwrap();
    let mut node = Command::new("node");
    node.args(["-e", VALIDATE]).arg(tools::packages().join("ajv"));
    let output = node.arg(include_str!("../../../docs/report.schema.json")).arg(file.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
#[ignore = "a long search"]
fn reports_fit_the_schema_and_altered_ones_do_not() {
    for fixture in ["system", "mill"] {
        let project = Project::fixture(fixture);
        project.write("src/Broken.sol", "pragma solidity ^0.8.20; contract {");
        project.write("src/Reverts.sol", "pragma solidity ^0.8.20; contract Reverts { constructor() { revert(); } }");
        let mut fuzz = crate::support::executable();
        fuzz.args(["fuzz", "--workers", "1", "--seed", "1", "--executions", "10000", "--format", "json"]);
        let output = fuzz.current_dir(project.root()).output().unwrap();
        let mut report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_eq!(violations(&report), "", "{fixture}");

        report["contracts"][0]["extra"] = json!(1);
        report["errors"][0]["line"] = json!("1");
        assert_eq!(violations(&report), "/contracts/0 additionalProperties extra\n/errors/0/line type integer\n");
    }
}
