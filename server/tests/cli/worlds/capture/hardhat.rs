//! The projects of `tests/hardhat`, with Hardhat from npm and npm's solc.

use crate::{
    client::project::Project,
    support::{executable, npm},
};
use bellwether_world::recording::{Action, RecordedStep, Recording};
use std::{path::Path, process::Command};

const TWO: &str = "hardhat@2.29.1 ethers@6.17.0 @nomicfoundation/hardhat-ethers@3.1.3 \
    @nomicfoundation/hardhat-network-helpers@1.1.2 @openzeppelin/contracts@5.1.0 solc@0.8.37";

pub(super) struct Hardhat {
    pub(super) project: Project,
}

impl Hardhat {
    pub(super) fn two() -> Self {
        Self::new("v2", TWO)
    }

    pub(super) fn three() -> Self {
        Self::new("v3", npm::HARDHAT_3)
    }

    /// Records a command that has to succeed, and returns standard error.
    pub(super) fn record(&self, words: &str) -> String {
        let mut command = executable();
        without_telemetry(&mut command);
        command.args(["record", "--"]).args(words.split(' '));
        let output = command.current_dir(self.project.root()).output().unwrap();
        assert!(output.status.success(), "{output:?}");
        String::from_utf8(output.stderr).unwrap()
    }

    fn new(folder: &str, pins: &str) -> Self {
        let (project, sources) = (Project::files(&[]), Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/hardhat"));
        project.add_copy(&sources.join(folder), "");
        project.add_copy(&sources.join("contracts"), "contracts");
        let packages = npm::packages(&Vec::from_iter(pins.split(' ')));
        std::os::unix::fs::symlink(packages, project.path("node_modules")).unwrap();
        Self { project }
    }
}

/// Under `CI`, neither Hardhat nor npm sends telemetry or looks for updates.
pub(super) fn without_telemetry(command: &mut Command) {
    command.env("CI", "true").env("HARDHAT_DISABLE_TELEMETRY", "true");
}

pub(super) fn stored(project: &Project, name: &str) -> Recording {
    Recording::read(&project.path(&format!("bellwether-recordings/{name}.json"))).unwrap()
}

/// One line per segment.
pub(super) fn outline(recording: &Recording) -> String {
    let lines = recording.segments.iter().enumerate().map(|(index, segment)| {
        let parent = segment.parent.map(|parent| format!(" after {parent}")).unwrap_or_default();
        let steps = Vec::from_iter(segment.steps.iter().map(|step| describe(recording, step))).join(", ");
        format!("{index}{parent} {}{}: {steps}\n", segment.name, if segment.fixture { " (fixture)" } else { "" })
    });
    lines.collect()
}

fn describe(recording: &Recording, step: &RecordedStep) -> String {
    let mut words = Vec::new();
    match &step.action {
        Action::Deploy(deploy) => {
            let code = &recording.contracts[&deploy.contract];
            words.push(match (&code.name, &code.constructor, &code.bytecode) {
                (Some(name), Some(constructor), None) => format!("new {name}{constructor}"),
                _ => format!("new bytecode with {} bytes of arguments", deploy.arguments.len()),
            });
            words.extend(deploy.libraries.keys().map(|library| format!("with {library}")));
            words.extend(deploy.create2.map(|_| "by CREATE2".to_owned()));
        }
        Action::Call(call) => {
            words.push(call.function.as_deref().unwrap_or("data").to_owned());
            let sender = format!("by {:?}", call.from);
            words.extend((!recording.accounts.contains(&call.from)).then(|| sender[..9].to_owned()));
        }
        Action::SetBalance { .. } => words.push("balance".to_owned()),
        Action::SetStorage { .. } => words.push("storage".to_owned()),
        Action::SetCode { contract, .. } => {
            words.push(contract.as_ref().map_or("code".to_owned(), |it| format!("code of {it}")));
        }
    }
    let day = (step.time + 3600 - recording.segments[0].steps[0].time) / 86_400;
    words.extend((day > 0).then(|| format!("on day {day}")));
    words.extend((!step.created.is_empty()).then(|| format!("creating {}", step.created.len())));
    words.extend(step.reverts.then(|| "reverts".to_owned()));
    words.join(" ")
}
