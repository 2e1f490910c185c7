//! JUnit, lcov and HTML reports of real runs, also checked by third-party readers, and what all formats share.

use crate::support::{debian, forge, given, pypi, redact::redact, search_path::on_path};
use expect_test::expect;
use serde_json::Value;
use std::{
    path::Path,
    process::{Command, Output},
};

const BRIEFLY: [&str; 6] = ["--executions", "20000", "--workers", "1", "--seed", "1"];

/// A contract with a bug and an unreachable branch, a contract that cannot be deployed, and a file that does not
/// compile.
const FILES: [(&str, &str); 3] = [
    (
        "src/Counter.sol",
        "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Counter {
    uint256 n;
    function add(uint256 by) external {
        require(by < 9);
        n += by;
    }
    function check() external view {
        assert(n != 5);
    }
    function never(uint256 x) external {
        if (x > 3 && x < 3) {
            n = 0;
        }
    }
}
",
    ),
    (
        "src/Refuses.sol",
        "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
contract Refuses {
    uint256 x;
    constructor() {
        revert(\"never\");
    }
    function f() external {
        x = 1;
    }
}
",
    ),
    ("src/Broken.sol", "pragma solidity ^0.8.20;\n\ncontract Broken { uint x = \"\"; }\n"),
];

fn project(files: &[(&str, &str)]) -> tempfile::TempDir {
    let folder = tempfile::tempdir().unwrap();
    for (file, text) in files {
        let path = folder.path().join(file);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(path, text).unwrap();
    }
    std::fs::write(folder.path().join("foundry.toml"), "[profile.default]\n").unwrap();
    folder
}

fn fuzz(folder: &Path, options: &[&str]) -> Output {
    let arguments = ["fuzz", "."].iter().chain(&BRIEFLY).chain(options);
    crate::support::executable().args(arguments).current_dir(folder).output().unwrap()
}

/// Fuzzes, and returns what was written to a file.
pub(super) fn written(folder: &Path, options: &[&str], file: &str) -> String {
    let output = fuzz(folder, options);
    assert_eq!(output.status.code(), Some(1), "{output:?}");
    std::fs::read_to_string(folder.join(file)).unwrap()
}

/// The project of `FILES`, with the calls that break its assertion in the folder `corpus`.
pub(super) fn given_project() -> tempfile::TempDir {
    let folder = project(&FILES);
    given::store(&folder.path().join("corpus"), folder.path(), "Counter", "add(5); check()");
    folder
}

/// Text with `…` for times.
fn timeless(text: &str, attribute: &str) -> String {
    let mut parts = text.split(attribute);
    let first = parts.next().unwrap_or_default().to_owned();
    let cut =
        |part: &str| format!("{attribute}…{}", part.trim_start_matches(|it: char| it.is_ascii_digit() || it == '.'));
    parts.fold(first, |text, part| text + &cut(part))
}

#[test]
fn junit_has_a_suite_for_each_contract_and_skips_what_was_not_fuzzed() {
    let folder = given_project();
    let text = written(folder.path(), &["--corpus=corpus", "--format", "junit", "--out", "junit.xml"], "junit.xml");
    expect![[r#"
        <?xml version="1.0" encoding="UTF-8"?>
        <testsuites name="bellwether" tests="4" skipped="1" failures="1" errors="1" time="…">
            <testsuite name="src/Counter.sol:Counter" tests="2" skipped="0" errors="0" failures="1">
                <testcase name="fuzzed" classname="src/Counter.sol:Counter" file="src/Counter.sol" line="3">
                    <system-out>87 % of branches, 20,000 transactions</system-out>
                </testcase>
                <testcase name="assertion: assertion can fail (895da6f2e1548cd9)" classname="src/Counter.sol:Counter" file="src/Counter.sol" line="10">
                    <failure message="assertion can fail: add(5), check()" type="assertion">error[assertion]: assertion can fail: add(5), check()
        src/Counter.sol:10:9
        5 != 5: n is 5
          1. owner: new Counter() → ok
          2. alice: add(5) → ok
               n: 0 → 5
          3. bob: check() → panic 0x01: assertion failed
        These calls make the assertion fail.
        </failure>
                </testcase>
            </testsuite>
            <testsuite name="src/Refuses.sol:Refuses" tests="1" skipped="1" errors="0" failures="0">
                <testcase name="fuzzed" classname="src/Refuses.sol:Refuses" file="src/Refuses.sol" line="3">
                    <skipped message="not fuzzed: its constructor always fails: revert &quot;never&quot;. To have it fuzzed, add a test contract whose `setUp()` deploys it, or give its arguments in `[world]` of bellwether.toml; `--exclude` leaves its file out."/>
                </testcase>
            </testsuite>
            <testsuite name="src/Broken.sol" tests="1" skipped="0" errors="1" failures="0">
                <testcase name="compiles" classname="src/Broken.sol" file="src/Broken.sol" line="3">
                    <error message="Type literal_string &quot;&quot; is not implicitly convertible to expected type uint256." type="compiling"/>
                </testcase>
            </testsuite>
        </testsuites>
    "#]].assert_eq(&timeless(&redact(&text, folder.path()), "time=\""));
}

#[test]
fn reports_name_the_library_and_not_its_wrapper() {
    let library = "pragma solidity ^0.8.20; library L { function f(uint x) internal pure { assert(x != 7); } }";
    let folder = project(&[("src/L.sol", library)]);
    for arguments in [&["--format", "sarif", "--out", "report"][..], &["--lcov", "report"]] {
        let text = written(folder.path(), arguments, "report");
        assert!(text.contains("src/L.sol") && !text.contains("sol#") && !text.contains("sol%23"), "{text}");
    }
}

#[test]
#[ignore = "needs Python and junitparser"]
fn junitparser_reads_the_report() {
    let python = pypi::python("junitparser==5.0.3", "junitparser");
    let folder = given_project();
    written(folder.path(), &["--corpus=corpus", "--format", "junit", "--out", "junit.xml"], "junit.xml");
    let script = "\
from junitparser import JUnitXml
report = JUnitXml.fromfile('junit.xml')
print(report.tests, report.failures, report.errors, report.skipped)
for suite in report:
    print(suite.name)
    for case in suite:
        print(' ', case.name, *(f'{type(it).__name__}: {it.message}'.split('.')[0] for it in case.result))
";
    let output = Command::new(python).args(["-c", script]).current_dir(folder.path()).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    expect![[r#"
        4 1 1 1
        src/Counter.sol:Counter
          fuzzed
          assertion: assertion can fail (895da6f2e1548cd9) Failure: assertion can fail: add(5), check()
        src/Refuses.sol:Refuses
          fuzzed Skipped: not fuzzed: its constructor always fails: revert "never"
        src/Broken.sol
          compiles Error: Type literal_string "" is not implicitly convertible to expected type uint256
    "#]]
    .assert_eq(&String::from_utf8(output.stdout).unwrap());
}

#[test]
fn lcov_lists_covered_and_uncovered_code() {
    let folder = project(&FILES);
    let text = written(folder.path(), &["--lcov", "lcov.info"], "lcov.info");
    expect![[r##"
        # not fuzzed: src/Refuses.sol:Refuses: its constructor always fails: revert "never". To have it fuzzed, add a test contract whose `setUp()` deploys it, or give its arguments in `[world]` of bellwether.toml; `--exclude` leaves its file out.
        # not compiled: src/Broken.sol:3: Type literal_string "" is not implicitly convertible to expected type uint256.
        TN:
        SF:src/Counter.sol
        FN:5,Counter.add
        FN:9,Counter.check
        FN:12,Counter.never
        FNDA:1,Counter.add
        FNDA:1,Counter.check
        FNDA:1,Counter.never
        FNF:3
        FNH:3
        BRDA:6,0,0,1
        BRDA:6,0,1,1
        BRDA:10,1,0,1
        BRDA:10,1,1,1
        BRDA:13,2,0,0
        BRDA:13,2,1,1
        BRDA:13,3,0,1
        BRDA:13,3,1,1
        BRF:8
        BRH:7
        DA:5,1
        DA:6,1
        DA:7,1
        DA:9,1
        DA:10,1
        DA:12,1
        DA:13,1
        DA:14,0
        LF:8
        LH:7
        end_of_record
        TN:
        SF:src/Refuses.sol
        FN:5,Refuses.constructor
        FN:8,Refuses.f
        FNDA:1,Refuses.constructor
        FNDA:0,Refuses.f
        FNF:2
        FNH:1
        BRF:0
        BRH:0
        DA:5,1
        DA:6,1
        DA:8,0
        DA:9,0
        LF:4
        LH:2
        end_of_record
        TN:
        SF:src/Broken.sol
        DA:3,0
        LF:1
        LH:0
        end_of_record
    "##]].assert_eq(&text);
}

#[test]
fn each_format_marks_known_and_suppressed_findings() {
    let ignored = FILES[0]
        .1
        .replace("        assert(n != 5);", "        assert(n != 5); // bellwether-ignore assertion: a puzzle");
    let folder = project(&[FILES[0], ("src/Puzzle.sol", &ignored.replace("Counter", "Puzzle"))]);
    fuzz(folder.path(), &["--format", "json", "--out", "before.json"]);
    let options = ["--baseline", "before.json", "--format"];
    let run = |form: &str| {
        let output = fuzz(folder.path(), &[&options[..], &[form]].concat());
        assert_eq!(output.status.code(), Some(0), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let log: Value = serde_json::from_str(&run("sarif")).unwrap();
    let results = log["runs"][0]["results"].as_array().unwrap();
    let told: Vec<_> =
        results.iter().map(|result| (&result["baselineState"], &result["suppressions"][0]["justification"])).collect();
    assert_eq!(told, [(&"unchanged".into(), &Value::Null), (&"new".into(), &"a puzzle".into())]);
    let junit = run("junit");
    assert!(junit.contains("skipped=\"2\" failures=\"0\" errors=\"0\""), "{junit}");
    assert!(junit.contains("<skipped message=\"known, in the baseline: assertion can fail"), "{junit}");
    assert!(junit.contains("<skipped message=\"ignored: a puzzle\"/>"), "{junit}");
    let page = folder.path().join("page.html");
    fuzz(folder.path(), &["--baseline", "before.json", "--html", page.to_str().unwrap()]);
    let page = std::fs::read_to_string(page).unwrap();
    assert!(
        page.contains("No new finding")
            && page.contains("Not new: in the baseline.")
            && page.contains("Ignored: a puzzle")
    );
}

#[test]
fn each_format_shows_that_nothing_was_fuzzed() {
    let folder = project(&FILES[1..]);
    let run = |options: &[&str]| {
        let output = fuzz(folder.path(), options);
        assert_eq!(output.status.code(), Some(2), "{output:?}");
        String::from_utf8(output.stdout).unwrap()
    };
    let junit = run(&["--format", "junit"]);
    assert!(junit.contains("<error message=\"nothing was fuzzed"), "{junit}");
    let log: Value = serde_json::from_str(&run(&["--format", "sarif"])).unwrap();
    assert_eq!(log["runs"][0]["invocations"][0]["executionSuccessful"], false);
    run(&["--lcov", "lcov.info", "--html", "page.html"]);
    let lcov = std::fs::read_to_string(folder.path().join("lcov.info")).unwrap();
    // Deploying was tried: the constructor did run up to where it reverts, and nothing else.
    let ran: Vec<&str> = lcov.lines().filter(|line| line.starts_with("FNDA:1")).collect();
    assert_eq!(ran, ["FNDA:1,Refuses.constructor"], "{lcov}");
    assert!(
        lcov.contains("SF:src/Refuses.sol\n") && lcov.contains("SF:src/Broken.sol\nDA:3,0\nLF:1\nLH:0\n"),
        "{lcov}"
    );
    let page = std::fs::read_to_string(folder.path().join("page.html")).unwrap();
    assert!(page.contains("<h1 class=\"bad\">Nothing was fuzzed</h1>"), "{page}");
}

/// A source with HTML injection in a comment and a revert string. solc requires that its bidirectional overrides end on
/// their line.
const HOSTILE: &str = "// SPDX-License-Identifier: MIT
pragma solidity ^0.8.20;
// </code><script>window.hostile = 1</script><img src=x onerror=\"window.hostile = 1\">
contract Hostile {
    uint256 n;
    function f(string calldata said) external {
        n = bytes(said).length;
    }
    function check() external view {
        require(n < 40, \"</pre><script>window.hostile = 1</script>\");
        assert(n < 20); // \u{2067}\u{202e}turned\u{202c}\u{2069}
    }
}
";

/// A project with that source, and with HTML in a constructor's revert string and in a file name.
fn hostile() -> tempfile::TempDir {
    project(&[
        ("src/Hostile.sol", HOSTILE),
        ("src/Refuses.sol", &FILES[1].1.replace("\"never\"", "\"<script>window.hostile = 1</script>\"")),
        ("src/<b onclick=hostile>.sol", &FILES[0].1.replace("Counter", "Named")),
    ])
}

#[test]
fn html_in_sources_is_escaped() {
    let folder = hostile();
    let page = written(folder.path(), &["--html", "page.html"], "page.html");
    for part in ["<script", "<img", "<b onclick", "onerror=\"", "\u{202e}", "\u{2067}"] {
        assert!(!page.contains(part), "{part}");
    }
    assert!(page.contains("&lt;script&gt;window.hostile = 1&lt;/script&gt;"));
    assert!(page.contains("\u{27e8}U+202E\u{27e9}turned"));
    assert_eq!(page.matches("<details").count(), page.matches("</details>").count());
}

#[test]
fn bad_output_paths_are_rejected_before_the_run() {
    let folder = project(&FILES[..1]);
    for (options, said) in [
        (&["--lcov", "none/lcov.info"][..], "error: --lcov none/lcov.info: there is no folder none; make it first\n"),
        (&["--html", "src"], "error: --html src: is a folder; give a file\n"),
        (&["--out", "a", "--lcov", "a"], "error: --lcov a: --out writes to the same file; give another file\n"),
    ] {
        let output = fuzz(folder.path(), options);
        assert_eq!(output.status.code(), Some(2));
        assert_eq!(String::from_utf8(output.stderr).unwrap(), said);
        assert!(output.stdout.is_empty());
    }
}

/// A program of lcov: the one on PATH, or else Debian's.
fn lcov(program: &str) -> Command {
    if on_path(program).is_some() {
        return Command::new(program);
    }
    let folder = debian::unpacked("lcov", &["libjson-perl"]);
    let mut command = Command::new("perl");
    command.arg("-I").arg(folder.join("usr/share/perl5")).arg(folder.join("usr/bin").join(program));
    command
}

#[test]
#[ignore = "needs lcov"]
fn lcov_and_genhtml_read_the_report() {
    let folder = project(&FILES[..2]);
    written(folder.path(), &["--lcov", "lcov.info"], "lcov.info");
    let run = |program: &str, arguments: &[&str]| {
        let output = lcov(program).args(arguments).current_dir(folder.path()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr)
    };
    let rates = |text: &str| {
        let rates = text.lines().filter(|line| line.contains("%")).map(str::trim);
        rates.map(str::to_owned).collect::<Vec<_>>()
    };
    let branches = ["--rc", "lcov_branch_coverage=1"];
    let summary = rates(&run("lcov", &[&["--summary", "lcov.info"], &branches[..]].concat()));
    expect![[r#"
        lines......: 75.0% (9 of 12 lines)
        functions..: 80.0% (4 of 5 functions)
        branches...: 87.5% (7 of 8 branches)"#]]
    .assert_eq(&summary.join("\n"));
    run("genhtml", &["lcov.info", "--branch-coverage", "--output-directory", "html"]);
    assert!(
        folder.path().join("html/src/Counter.sol.gcov.html").is_file()
            || folder.path().join("html/index.html").is_file()
    );
}

#[test]
#[ignore = "needs Chromium"]
fn the_html_report_works_in_a_browser() {
    let folder = hostile();
    written(folder.path(), &["--html", "page.html"], "page.html");
    let pictures = Path::new(env!("CARGO_TARGET_TMPDIR")).with_file_name("html");
    let status = Command::new("node")
        .arg(Path::new(env!("CARGO_MANIFEST_DIR")).join("../tests/html/page.test.js"))
        .env("BELLWETHER_PAGE", folder.path().join("page.html"))
        .env("BELLWETHER_TEST_CACHE", forge::cache())
        .env("BELLWETHER_TEST_OUTPUT", &pictures)
        .status()
        .unwrap_or_else(|error| panic!("node cannot be started ({error}): install Node 26 or newer"));
    assert!(status.success(), "pictures are in {}", pictures.display());
}
