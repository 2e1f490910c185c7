//! `fuzz FILE` compiles the file with its imports, and fuzzes only its contracts.

use crate::client::project::Project;
use crate::support::assert_fuzzed;
use serde_json::Value;

#[test]
fn only_the_contracts_of_the_given_file_are_fuzzed() {
    let project = Project::files(&[
        ("foundry.toml", "[profile.default]\n"),
        ("src/Asked.sol", "import './Part.sol'; contract Asked { uint n; function add() external { n++; } }"),
        ("src/Part.sol", "contract Part { function f(uint8 n) external { assert(n != 7); } }"),
        ("src/Math.sol", "library Math { function half(uint n) internal pure { assert(n != 4); } }"),
        ("src/Broken.sol", "import './Missing.sol'; contract {"),
        ("test/A.t.sol", "contract Helper { function f() external {} } contract ATest { function test_a() public {} }"),
        ("script/D.s.sol", "contract D { function run() external {} }"),
    ]);
    let fuzz = |file: &str| {
        let mut command = crate::support::executable();
        command.args(["fuzz", file, "--workers=1", "--seed=1", "--executions=500", "--format=json"]);
        command.current_dir(project.root()).output().unwrap()
    };
    for (file, code, contract) in
        [("src/Asked.sol", 0, "Asked"), ("src/Math.sol", 1, "MathWrapper"), ("test/A.t.sol", 0, "ATest")]
    {
        let output = fuzz(file);
        let report: Value = serde_json::from_slice(&output.stdout).unwrap();
        assert_fuzzed(&report);
        let fuzzed: Vec<&Value> = report["contracts"].as_array().unwrap().iter().map(|it| &it["name"]).collect();
        assert_eq!((output.status.code(), fuzzed), (Some(code), vec![&Value::from(contract)]), "{report:#}");
        assert_eq!(report.to_string().contains("Broken.sol"), file.starts_with("test"), "{report:#}");
    }
    let script = fuzz("script/D.s.sol");
    assert_eq!(script.status.code(), Some(2));
    assert!(String::from_utf8(script.stderr).unwrap().contains("not among the sources and tests of its project"));
}
