//! SARIF reports of real runs, also checked by Microsoft's validator.

use crate::{
    reports::{given_project, written},
    support::{links, npm, search_path::on_path},
};
use expect_test::expect;
use serde_json::Value;
use std::process::Command;

#[test]
fn sarif_has_the_calls_as_a_code_flow_and_what_was_not_fuzzed_as_notifications() {
    let folder = given_project();
    let text = written(folder.path(), &["--corpus=corpus", "--format", "sarif", "--out", "run.sarif"], "run.sarif");
    let log: Value = serde_json::from_str(&text).unwrap();
    let run = &log["runs"][0];
    let mut result = run["results"][0].clone();
    result["properties"]["executions"] = "…".into();
    expect![[r#"
        {
          "ruleId": "assertion",
          "ruleIndex": 0,
          "level": "error",
          "message": {
            "text": "assertion can fail: add(5), check(). 5 != 5: n is 5. These calls make the assertion fail.",
            "markdown": "assertion can fail\n\n`5 != 5`: `n` is 5.\n\n1. **owner** deploys `new Counter()` → ok\n2. **alice** calls `add(5)` → ok\n   - `n`: 0 → 5\n3. **bob** calls `check()` → panic 0x01: assertion failed\n\nThese calls make the assertion fail."
          },
          "locations": [
            {
              "physicalLocation": {
                "artifactLocation": {
                  "uri": "src/Counter.sol",
                  "uriBaseId": "%SRCROOT%"
                },
                "region": {
                  "startLine": 10,
                  "startColumn": 9,
                  "endLine": 10,
                  "endColumn": 23,
                  "snippet": {
                    "text": "assert(n != 5)"
                  }
                }
              },
              "logicalLocations": [
                {
                  "name": "check",
                  "fullyQualifiedName": "Counter.check",
                  "kind": "function"
                }
              ]
            }
          ],
          "partialFingerprints": {
            "bellwetherFinding/v1": "895da6f2e1548cd9"
          },
          "codeFlows": [
            {
              "message": {
                "text": "The call sequence, from a fresh deployment."
              },
              "threadFlows": [
                {
                  "locations": [
                    {
                      "location": {
                        "physicalLocation": {
                          "artifactLocation": {
                            "uri": "src/Counter.sol",
                            "uriBaseId": "%SRCROOT%"
                          },
                          "region": {
                            "startLine": 3,
                            "startColumn": 1,
                            "endLine": 3,
                            "endColumn": 19
                          }
                        },
                        "message": {
                          "text": "1. owner: new Counter() → ok"
                        }
                      },
                      "executionOrder": 1,
                      "importance": "unimportant"
                    },
                    {
                      "location": {
                        "physicalLocation": {
                          "artifactLocation": {
                            "uri": "src/Counter.sol",
                            "uriBaseId": "%SRCROOT%"
                          },
                          "region": {
                            "startLine": 5,
                            "startColumn": 5,
                            "endLine": 5,
                            "endColumn": 40
                          }
                        },
                        "message": {
                          "text": "2. alice: add(5) → ok"
                        }
                      },
                      "executionOrder": 2,
                      "importance": "important",
                      "state": {
                        "n": {
                          "text": "5"
                        }
                      }
                    },
                    {
                      "location": {
                        "physicalLocation": {
                          "artifactLocation": {
                            "uri": "src/Counter.sol",
                            "uriBaseId": "%SRCROOT%"
                          },
                          "region": {
                            "startLine": 9,
                            "startColumn": 5,
                            "endLine": 9,
                            "endColumn": 37
                          }
                        },
                        "message": {
                          "text": "3. bob: check() → panic 0x01: assertion failed"
                        }
                      },
                      "executionOrder": 3,
                      "importance": "important"
                    },
                    {
                      "location": {
                        "physicalLocation": {
                          "artifactLocation": {
                            "uri": "src/Counter.sol",
                            "uriBaseId": "%SRCROOT%"
                          },
                          "region": {
                            "startLine": 10,
                            "startColumn": 9,
                            "endLine": 10,
                            "endColumn": 23,
                            "snippet": {
                              "text": "assert(n != 5)"
                            }
                          }
                        },
                        "logicalLocations": [
                          {
                            "name": "check",
                            "fullyQualifiedName": "Counter.check",
                            "kind": "function"
                          }
                        ],
                        "message": {
                          "text": "assertion can fail"
                        }
                      },
                      "executionOrder": 4,
                      "importance": "essential"
                    }
                  ]
                }
              ]
            }
          ],
          "properties": {
            "contract": "Counter",
            "executions": "…"
          }
        }"#]].assert_eq(&serde_json::to_string_pretty(&result).unwrap());
    expect![[r#"
        [
          {
            "executionSuccessful": true,
            "toolExecutionNotifications": [
              {
                "descriptor": {
                  "id": "not-fuzzed",
                  "index": 1
                },
                "level": "error",
                "message": {
                  "text": "Refuses was not fuzzed: its constructor always fails: revert \"never\". To have it fuzzed, add a test contract whose `setUp()` deploys it, or give its arguments in `[world]` of bellwether.toml; `--exclude` leaves its file out."
                },
                "locations": [
                  {
                    "physicalLocation": {
                      "artifactLocation": {
                        "uri": "src/Refuses.sol",
                        "uriBaseId": "%SRCROOT%"
                      },
                      "region": {
                        "startLine": 3
                      }
                    }
                  }
                ]
              },
              {
                "descriptor": {
                  "id": "not-compiled",
                  "index": 0
                },
                "level": "error",
                "message": {
                  "text": "Type literal_string \"\" is not implicitly convertible to expected type uint256."
                },
                "locations": [
                  {
                    "physicalLocation": {
                      "artifactLocation": {
                        "uri": "src/Broken.sol",
                        "uriBaseId": "%SRCROOT%"
                      },
                      "region": {
                        "startLine": 3
                      }
                    }
                  }
                ]
              }
            ]
          }
        ]"#]].assert_eq(&serde_json::to_string_pretty(&run["invocations"]).unwrap());
    assert_eq!(run["results"].as_array().unwrap().len(), 1);
    let rule = &run["tool"]["driver"]["rules"][result["ruleIndex"].as_u64().unwrap() as usize];
    assert_eq!(rule["id"], "assertion");
}

fn download_sarif_multitool() -> std::path::PathBuf {
    let package = npm::package("@microsoft/sarif-multitool@5.7.0");
    let system = match std::env::consts::OS {
        "windows" => "win32",
        "macos" => "darwin",
        other => other,
    };
    let program = package.with_file_name(format!("sarif-multitool-{system}")).join("Sarif.Multitool");
    links::make_executable(&program);
    program
}

#[test]
#[ignore = "needs the SARIF Multitool"]
fn sarif_multitool_accepts_the_report() {
    let folder = given_project();
    written(folder.path(), &["--corpus=corpus", "--format", "sarif", "--out", "run.sarif"], "run.sarif");
    let output = Command::new(on_path("sarif-multitool").unwrap_or_else(download_sarif_multitool))
        .args([
            "validate",
            "run.sarif",
            "--output",
            "validated.sarif",
            "--level",
            "Error;Warning",
            "--log",
            "ForceOverwrite",
            "--rule-kind",
            "Sarif;Ghas",
        ])
        .current_dir(folder.path())
        .output()
        .unwrap();
    let said = String::from_utf8_lossy(&output.stdout).into_owned() + &String::from_utf8_lossy(&output.stderr);
    let log = std::fs::read_to_string(folder.path().join("validated.sarif")).unwrap_or_else(|_| panic!("{said}"));
    let log: Value = serde_json::from_str(log.trim_start_matches('\u{feff}')).unwrap();
    let results = log["runs"][0]["results"].as_array().cloned().unwrap_or_default();
    // The repository has no public URL for `informationUri`.
    let is_address = |result: &Value| result["message"]["id"] == "Warning_ProvideToolnformationUri";
    let told: Vec<String> = results
        .iter()
        .filter(|result| !is_address(result))
        .map(|result| format!("{} {} {}", result["ruleId"], result["message"], result["locations"]))
        .collect();
    assert_eq!(told, [""; 0], "{said}");
    assert!(output.status.success(), "{said}");
}
