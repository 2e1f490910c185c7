//! A [`Workplace`] is a temporary project in which regression tests are written and run by forge. A [`Step`] is one
//! call of a counterexample.

use crate::support::{
    campaign::first_finding,
    compilers::compiler,
    fixture,
    forge::{ForgeOutcome, forge_test, unformatted_lines},
};
use alloy_dyn_abi::DynSolType;
use bellwether_evm::code::Programs;
use bellwether_finding::{Discovery, Finding, describe, last_violations, tell};
use bellwether_oracle::oracle::{self, OracleSet, Violation};
use bellwether_source::{
    compile::{Build, Compiler, Severity},
    project::{Level, Project},
};
use bellwether_testgen::{Finished, Subject, TestFiles, Verified, finish, regression_path};
use bellwether_world::{harness::Harness, input::Sequence, world::World};
use serde_json::{Value, json};
use std::{path::Path, sync::Arc};
use tempfile::TempDir;

/// The solc release for fixtures.
pub const SOLC: &str = "0.8.37";

/// A call, or the deployment.
pub struct Step {
    sender: &'static str,
    function: &'static str,
    arguments: Vec<String>,
    value: &'static str,
    seconds: u64,
    /// An account that gets code which accepts any call.
    accepted_by: Option<&'static str>,
}

impl Step {
    pub fn value(self, value: &'static str) -> Self {
        Self { value, ..self }
    }

    pub fn after(self, seconds: u64) -> Self {
        Self { seconds, ..self }
    }

    pub fn accepted_by(self, account: &'static str) -> Self {
        Self { accepted_by: Some(account), ..self }
    }

    pub fn json(&self) -> Value {
        let mut json = json!({
            "function": self.function, "args": self.arguments, "sender": address(self.sender), "value": self.value,
            "delay_seconds": self.seconds, "delay_blocks": self.seconds / 12,
        });
        if let Some(account) = self.accepted_by {
            json["reaction"] = json!({ "account": address(account), "deed": "answer" });
        }
        json
    }
}

pub fn step<const N: usize>(sender: &'static str, function: &'static str, arguments: [&str; N]) -> Step {
    Step {
        sender,
        function,
        arguments: arguments.map(str::to_owned).to_vec(),
        value: "0",
        seconds: 0,
        accepted_by: None,
    }
}

pub fn deployed<const N: usize>(arguments: [&str; N]) -> Step {
    step("owner", "", arguments)
}

/// The address of a named account.
pub fn address(name: &str) -> String {
    let index = ["owner", "alice", "bob", "carol"].iter().position(|account| *account == name).unwrap();
    World::senders()[index].to_string()
}

/// A project in a folder of its own, compiled.
pub struct Workplace {
    _folder: TempDir,
    pub project: Project,
    pub build: Arc<Build>,
    programs: Arc<Programs>,
}

impl Workplace {
    pub fn of_fixture(name: &str) -> Self {
        Self::with(|root| copy(&fixture(name), root))
    }

    pub fn of_files<const N: usize>(files: [(&str, &str); N]) -> Self {
        Self::with(|root| {
            for (name, text) in files {
                write(&root.join(name), text);
            }
        })
    }

    pub fn with(fill: impl FnOnce(&Path)) -> Self {
        let folder = tempfile::tempdir().unwrap();
        let root = folder.path().canonicalize().unwrap();
        fill(&root);
        let project = Project::load(&root).unwrap();
        let build = Arc::new(compiler(&root, true).build(&project));
        let errors: Vec<_> = build.diagnostics.iter().filter(|it| it.severity == Severity::Error).collect();
        assert!(errors.is_empty(), "{errors:?}");
        let programs = Arc::new(Programs::of(&build));
        Self { _folder: folder, project, build, programs }
    }

    /// The harness of a contract.
    pub fn harness(&self, file: &str, contract: &str) -> Arc<Harness> {
        let id = self.build.find_contract(file, contract).unwrap();
        Arc::new(Harness::new(self.build.clone(), self.programs.clone(), id).unwrap())
    }

    /// The finding that the last of these calls shows.
    pub fn finding<const N: usize>(&self, contract: &str, deployment: Step, calls: [Step; N]) -> Finding {
        self.finding_of(&self.harness("", contract), deployment, calls)
    }

    pub fn finding_of<const N: usize>(&self, harness: &Arc<Harness>, deployment: Step, calls: [Step; N]) -> Finding {
        let mut sequence: Value = std::iter::once(&deployment).chain(&calls).map(Step::json).collect();
        sequence[0]["function"] = json!(harness.interface().constructor.signature);
        self.finding_by(harness, &sequence)
    }

    /// The finding that the last call of a sequence as JSON shows.
    pub fn finding_by(&self, harness: &Arc<Harness>, sequence: &Value) -> Finding {
        let sequence = Sequence::from_json(sequence, &harness.calls).unwrap();
        let mut oracles = OracleSet::of(harness, oracle::enabled(&self.project.config));
        let violations = last_violations(harness, &mut harness.executor(), &mut oracles, &sequence);
        let mut describe = |violation: &Violation| {
            describe(harness, &mut oracles, sequence.clone(), *violation, Level::Error, Discovery::default()).ok()
        };
        // Candidates that triage cannot prove are dropped.
        let mut findings: Vec<Finding> = violations.iter().filter_map(&mut describe).collect();
        // A call that overwrites the owner, or trusts `tx.origin`, also breaks access control.
        if findings.len() > 1 {
            findings.retain(|finding| finding.violation.oracle != "access-control");
        }
        let told: Vec<&str> = findings.iter().map(|finding| &*finding.what).collect();
        assert_eq!(told.len(), 1, "{told:?}\n{}", tell(harness, &sequence).to_text());
        findings.remove(0)
    }

    /// The first shrunk finding that is `wanted` while this contract is fuzzed. The campaign stops there.
    pub fn first_found(&self, contract: &str, wanted: impl Fn(&Finding) -> bool) -> Option<Finding> {
        first_finding(&self.build, &self.project.config, contract, wanted).map(Arc::unwrap_or_clone)
    }

    /// A compiler for this project.
    pub fn compiler(&self) -> Compiler {
        compiler(&self.project.root, true)
    }

    /// Verifies and writes the finding's test. Returns its full name, and the message with which it must fail.
    pub fn add(&self, finding: &Finding) -> (String, String) {
        self.add_to(&regression_path(finding, &self.project), finding)
    }

    /// The same in a given file. The first draft has to work, since the editor writes it unchecked.
    pub fn add_to(&self, path: &Path, finding: &Finding) -> (String, String) {
        let files =
            || TestFiles::read(path, &self.project, |path| Ok::<_, ()>(std::fs::read_to_string(path).ok())).unwrap();
        let subject = &Subject::plain(finding);
        let test = files().drafts(subject, &self.project).unwrap().remove(0);
        let text = &test.changes.first().expect("the test is new").after;
        match files().verified(vec![test.clone()], subject, &self.project, &mut self.compiler()) {
            Ok((_, Verified::Red | Verified::RedAtTheseAddresses)) => {}
            Ok((_, Verified::NotRun(why))) if why.contains("StateDiff") => {}
            other => panic!("{:?}\n{text}", other.map(|it| it.1)),
        }
        assert_eq!(test.changes[0].path, path);
        test.changes.iter().for_each(|change| write(&change.path, &change.after));
        let again = files().drafts(subject, &self.project).unwrap().remove(0);
        assert_eq!((again.changes, &again.name), (Vec::new(), &test.name));
        let is_ours = test.changes[0].before.is_none() || path.to_string_lossy().contains(".bellwether.");
        if is_ours {
            let sources = Vec::from_iter(finding.harness.build.sources.iter().map(|source| &*source.text));
            assert_eq!(unformatted_lines(path, &sources), [""; 0], "{text}");
        }
        let (head, body) = text.split_once(&format!(" {}(", test.name)).unwrap();
        let own = body.split("\n    }\n").next().unwrap();
        assert!(!own.contains("try ") && !own.contains(" return;"), "{text}");
        let contract = head.rsplit_once("\ncontract ").unwrap().1.split(' ').next().unwrap();
        let label = finding.proof.annotation().and_then(|broken| broken.written(&finding.harness)?.message.as_deref());
        let message = match own {
            body if body.contains(&finding.what) => finding.what.clone(),
            body if body.contains("\"expected ") => {
                format!("expected {}", body.split("\"expected ").nth(1).unwrap().split('"').next().unwrap())
            }
            body if label.is_some_and(|label| body.contains(&format!("{label:?})"))) => label.unwrap().to_owned(),
            body if body.contains("expectRevert") => "next call did not revert as expected".to_owned(),
            _ => forge_reason(finding),
        };
        (format!("{contract}::{}", test.name), message)
    }

    /// Writes all tests and checks that they fail. Then applies `fix`, finishes them, and checks that they pass.
    pub fn check(&self, findings: &[Finding], solc: &[&str], options: &[&str], fix: impl Fn(&Path)) {
        let written = Vec::from_iter(findings.iter().map(|finding| self.add(finding)));
        let mut expected = written.clone();
        expected.sort();
        assert_red(&forge_test(&self.project.root, solc, options), &expected);
        fix(&self.project.root);
        let mut names = Vec::from_iter(written.into_iter().map(|(name, _)| name));
        let mut green = forge_test(&self.project.root, solc, options);
        if !green.failed.is_empty() {
            let paths = findings.iter().map(|finding| regression_path(finding, &self.project));
            let drafts = Vec::from_iter(paths.map(|path| (std::fs::read_to_string(&path).unwrap(), path)));
            for (finding, name) in findings.iter().zip(&mut names) {
                if green.failed.iter().any(|(failed, _)| failed == name) {
                    *name =
                        self.finish(&finding.harness.compiled().name, &regression_path(finding, &self.project), name);
                }
            }
            green = forge_test(&self.project.root, solc, options);
            // Callers read the tests as they were first written.
            drafts.iter().for_each(|(text, path)| write(path, text));
        }
        names.sort();
        assert_eq!(green.passed, names, "{}", green.output);
    }

    /// Pins what the current code does in a test of a contract. Returns its new name, qualified like the old one.
    pub fn finish(&self, contract: &str, path: &Path, qualified: &str) -> String {
        let name = qualified.rsplit("::").next().unwrap();
        match self.try_to_finish(contract, path, name) {
            Ok(Finished::Pinned { text, name: new_name, .. }) => {
                write(path, &text);
                qualified.replace(name, &new_name)
            }
            other => panic!("{name}: {other:?}\n{}", std::fs::read_to_string(path).unwrap()),
        }
    }

    pub fn try_to_finish(&self, contract: &str, path: &Path, name: &str) -> Result<Finished, String> {
        let build = Arc::new(self.compiler().build(&self.project));
        let contract = build.find_contract("", contract).unwrap();
        let world = Harness::new(build.clone(), Arc::new(Programs::of(&build)), contract).unwrap();
        finish(&world, (path, &std::fs::read_to_string(path).unwrap()), name, &[], &self.project, &mut self.compiler())
    }
}

/// Asserts that exactly the `expected` tests ran, and failed with these messages. The list must be sorted.
pub fn assert_red(red: &ForgeOutcome, expected: &[(String, String)]) {
    assert_eq!((red.failed.len(), red.passed.len()), (expected.len(), 0), "{expected:?}\n{}", red.output);
    for ((failed, reason), (name, message)) in red.failed.iter().zip(expected) {
        // forge-std appends the compared values to the message.
        let has_message = reason == message
            || message.starts_with("(0x") && reason.ends_with(message)
            || reason.starts_with(&format!("{message}: "));
        assert!(failed == name && has_message, "{expected:?}\n{}", red.output);
    }
    let complaint = red.output.lines().find(|line| line.contains("--> ") && line.contains(".bellwether.t.sol"));
    assert_eq!(complaint, None, "{}", red.output);
}

/// What forge reports for a test without an assertion, which fails as the finding's last call does.
fn forge_reason(finding: &Finding) -> String {
    let mut last = None;
    let harness = &finding.harness;
    harness.run(&mut harness.executor(), &finding.sequence, |step| last = Some(step.outcome.output.clone()));
    match &last.unwrap()[..] {
        [0x4e, 0x48, 0x7b, 0x71, .., 0x01] => "panic: assertion failed (0x01)".to_owned(),
        [0x4e, 0x48, 0x7b, 0x71, .., 0x11] => "panic: arithmetic underflow or overflow (0x11)".to_owned(),
        [0x4e, 0x48, 0x7b, 0x71, .., code] => format!("({code:#04x})"),
        [0x08, 0xc3, 0x79, 0xa0, data @ ..] => {
            DynSolType::String.abi_decode(data).unwrap().as_str().unwrap().to_owned()
        }
        [] => "EvmError: Revert".to_owned(),
        selector => format!("{}()", harness.build.error_name(selector.try_into().unwrap()).unwrap()),
    }
}

pub fn copy(from: &Path, to: &Path) {
    std::fs::create_dir_all(to).unwrap();
    for entry in std::fs::read_dir(from).unwrap() {
        let (path, target) = {
            let entry = entry.unwrap();
            (entry.path(), to.join(entry.file_name()))
        };
        if path.is_dir() { copy(&path, &target) } else { write(&target, &std::fs::read_to_string(path).unwrap()) }
    }
}

pub fn write(path: &Path, text: &str) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, text).unwrap();
}

/// Replaces `folder/name.sol` with its fixed twin.
pub fn take_twin(folder: &Path, name: &str) {
    let twin = std::fs::read_to_string(folder.join(format!("{name}Fixed.sol"))).unwrap();
    std::fs::remove_file(folder.join(format!("{name}Fixed.sol"))).unwrap();
    // Every contract of the file has `Fixed` at the end of its name.
    write(&folder.join(format!("{name}.sol")), &twin.replace("Fixed", ""));
}

/// Fixes a file by turning each `assert` into a `require`.
pub fn require_instead(file: &Path) {
    let text = std::fs::read_to_string(file).unwrap();
    write(file, &text.replace("assert(", "require("));
}

pub const FOUNDRY: (&str, &str) =
    ("foundry.toml", "[profile.default]\nsrc = \"src\"\nout = \"out\"\nlibs = [\"lib\"]\n");

/// A minimal forge-std.
pub const FORGE_STD: [(&str, &str); 2] =
    [("lib/forge-std/src/Test.sol", include_str!("Test.sol")), ("lib/forge-std/src/Vm.sol", include_str!("Vm.sol"))];
