//! A Foundry project that forks a [`Node`], with a home folder of its own for Bellwether's and forge's caches.

use super::node::{KEY, Node, SOLC};
use crate::support::{files::files, forge::forge_command};
use serde_json::Value;
use std::{collections::BTreeMap, fs, path::PathBuf, process::Command};
use tempfile::TempDir;

pub(super) const FOUNDRY: &str =
    "[rpc_endpoints]\nmainnet = '${NODE_URL}'\n[profile.default]\nsolc = '0.8.30'\nisolate = false\n";
pub(super) const SETTINGS: &str = "[fork]\nrequestsPerSecond = 1000\n";

pub(super) struct Workspace(TempDir);

pub(super) struct Run {
    pub(super) code: i32,
    pub(super) json: Value,
    /// Standard output and standard error.
    pub(super) text: String,
}

impl Workspace {
    pub(super) fn new(node: &Node, sources: &[(&str, &str)]) -> Self {
        let workspace = Self(tempfile::tempdir().unwrap());
        let names = bellwether_evm::evm::cheatcodes().map(|it| it.name());
        let used = Vec::from_iter(names.filter(|name| sources.iter().any(|it| it.1.contains(&format!("vm.{name}(")))));
        let (interface, address) =
            (bellwether_evm::evm::cheatcode_interface(&used), bellwether_evm::evm::CHEATCODE_ADDRESS);
        workspace
            .write("test/Vm.sol", &format!("pragma solidity ^0.8.20;\n{interface}Vm constant vm = Vm({address});"));
        workspace.write("src/Interfaces.sol", include_str!("Interfaces.sol"));
        for (name, text) in
            [("foundry.toml", FOUNDRY), ("bellwether.toml", SETTINGS), (".env", &node.variables)].iter().chain(sources)
        {
            workspace.write(name, text);
        }
        // Both tools find solc there.
        let forge = forge_command(workspace.0.path(), &[SOLC]);
        let shared = PathBuf::from(forge.get_envs().find(|(name, _)| *name == "HOME").unwrap().1.unwrap());
        fs::create_dir(workspace.home()).unwrap();
        crate::support::links::symlink(shared.join(".svm"), workspace.home().join(".svm")).unwrap();
        workspace
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path().canonicalize().unwrap().join("project").join(name)
    }

    pub(super) fn home(&self) -> PathBuf {
        self.0.path().join("home")
    }

    pub(super) fn write(&self, name: &str, text: &str) {
        fs::create_dir_all(self.path(name).parent().unwrap()).unwrap();
        fs::write(self.path(name), text).unwrap();
    }

    /// The files of Bellwether's fork cache.
    pub(super) fn cached(&self) -> Vec<PathBuf> {
        files(&self.home()).into_iter().filter(|file| file.extension().is_some_and(|it| it == "records")).collect()
    }

    pub(super) fn clear_cache(&self) {
        self.cached().iter().for_each(|file| fs::remove_file(file).unwrap());
    }

    pub(super) fn enter(&self, command: &mut Command) {
        command
            .current_dir(self.path(""))
            .env("HOME", self.home())
            .env_remove("XDG_CACHE_HOME")
            .env_remove("BELLWETHER_SOLC_SOURCE")
            // No compiler is downloaded.
            .env("HTTPS_PROXY", "http://127.0.0.1:1")
            .env("NO_PROXY", "127.0.0.1");
    }

    /// Runs Bellwether, and checks that the key is in none of its output.
    pub(super) fn run(&self, arguments: &str) -> Run {
        let mut command = crate::support::executable();
        self.enter(&mut command);
        let output = command.args(arguments.split_whitespace()).output().unwrap();
        let text = String::from_utf8_lossy(&[&output.stdout[..], &output.stderr].concat()).into_owned();
        assert!(!has_key(&text) && !text.contains("panicked"), "{text}");
        for file in self.cached().into_iter().chain(files(&self.path("corpus"))) {
            assert!(!has_key(&String::from_utf8_lossy(&fs::read(&file).unwrap())), "{file:?}");
        }
        Run {
            code: output.status.code().unwrap(),
            json: serde_json::from_slice(&output.stdout).unwrap_or_default(),
            text,
        }
    }

    pub(super) fn fuzz(&self, options: &str) -> Run {
        self.run(&format!("fuzz --workers 1 --seed 1 --executions 2000 --format json {options}"))
    }

    /// forge's verdicts, in the form of [`Run::verdicts`].
    pub(super) fn forge(&self) -> BTreeMap<String, String> {
        let mut command = forge_command(&self.path(""), &[SOLC]);
        self.enter(&mut command);
        let output = command.args(["test", "--json", "--fuzz-seed", "1"]).output().unwrap();
        let suites: BTreeMap<String, Value> =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{output:?}"));
        let tests = suites.values().flat_map(|suite| suite["test_results"].as_object().unwrap());
        tests
            .map(|(name, test)| {
                (name.clone(), if test["status"] == "Success" { "passed" } else { "failed" }.to_owned())
            })
            .collect()
    }
}

impl Run {
    /// The status of each test, by its signature.
    pub(super) fn verdicts(&self) -> BTreeMap<String, String> {
        let contracts = self.json["contracts"].as_array().unwrap_or_else(|| panic!("{}", self.text));
        let tests = contracts.iter().filter_map(|contract| contract["tests"].as_array()).flatten();
        tests.map(|test| ["signature", "status"].map(|key| test[key].as_str().unwrap().to_owned()).into()).collect()
    }

    #[track_caller]
    pub(super) fn assert_all(&self, status: &str, words: &str) {
        let verdicts = self.verdicts();
        let is_so = !verdicts.is_empty() && verdicts.values().all(|it| it == status) && self.text.contains(words);
        assert!(is_so && (status == "failed") == (self.code == 1), "expected {status}, {words}: {}", self.text);
    }
}

pub(super) fn has_key(text: &str) -> bool {
    text.contains(KEY) || text.contains(&String::from_iter(KEY.bytes().map(|byte| format!("{byte:02x}"))))
}
