//! A file has one identity, whatever its spelling. A link in another case stands for a file system that ignores case.
#![cfg(unix)]

use crate::{
    base::Repository,
    client::{Client, project::Project, uri},
};
use bellwether_source::compile::{folder_of_spelling, project_folder};
use serde_json::{Value, json};
use std::{
    fs,
    os::unix::fs::symlink,
    path::{Path, PathBuf},
};

/// Fails only once `Fee` is doubled.
const TILL: &str = "import 'fee/Fee.sol';
    contract Till { uint public last; function set(uint8 a) external { last = Fee.net(a); assert(last <= 255); } }";
const FEE: &str = "library Fee { function net(uint a) internal pure returns (uint) { return a; } }";
const FAILING: &str = "// SPDX-License-Identifier: MIT\npragma solidity ^0.8.20;
contract A {
    uint public last;
    function set(uint8 a) external { last = a; assert(a != 7); }
}\n";

fn double(repository: &Repository, file: &str) {
    repository.edit(file, "return a;", "return a * 2;");
}

/// A link beside the project's root to one of its folders.
fn link_to(project: &Project, folder: &str) -> PathBuf {
    let link = project.root().with_file_name("linked");
    symlink(project.path(folder), &link).unwrap();
    link
}

fn failing() -> (Project, PathBuf) {
    let project = Project::files(&[("foundry.toml", ""), ("src/A.sol", FAILING)]);
    let link = link_to(&project, "");
    (project, link)
}

fn finding(client: &mut Client, file: &Path) -> Value {
    client.diagnostics_with(file, "one finding", |all| all.len() == 1).remove(0)
}

#[test]
fn imports_resolve_alike_below_a_linked_root() {
    let repository = Repository::of(&[
        ("remappings.txt", "fee/=lib/v1/\nlib/shop/:fee/=lib/v2/"),
        ("src/Till.sol", &TILL.replace("fee/Fee.sol", "lib/shop/src/Shop.sol")),
        ("lib/shop/src/Shop.sol", "import 'src/Inner.sol';"),
        ("lib/shop/src/Inner.sol", "import 'fee/Fee.sol';"),
        ("lib/v1/Fee.sol", FEE),
        ("lib/v2/Fee.sol", FEE),
    ]);
    double(&repository, "lib/v2/Fee.sol");
    link_to(&repository.0, "");
    assert_eq!(repository.findings("../linked --new-since HEAD"), ["assertion new"]);
}

#[test]
fn the_base_has_a_file_under_every_spelling() {
    for folder in ["Math", "alias"] {
        let till = TILL.replace("fee/", &format!("./{folder}/"));
        let repository = Repository::of(&[("src/Till.sol", &till), ("src/math/Fee.sol", FEE)]);
        let link = repository.0.path("src").join(folder);
        if !link.exists() {
            symlink("math", link).unwrap();
        }
        double(&repository, "src/math/Fee.sol");
        assert_eq!(repository.findings("--new-since HEAD"), ["assertion new"], "{folder}");

        repository.commit("");
        repository.edit("src/math/Fee.sol", "a * 2", "a + a");
        assert_eq!(repository.findings("--new-since HEAD"), ["assertion unchanged"], "{folder}");
    }
}

#[test]
fn the_base_has_the_folders_beside_the_root() {
    let repository = Repository::of(&[
        ("app/foundry.toml", "[profile.default]\nremappings = ['fee/=../fees/'] # old"),
        ("app/src/Till.sol", TILL),
        ("fees/Fee.sol", FEE),
    ]);
    double(&repository, "fees/Fee.sol");
    assert_eq!(repository.findings("app --new-since HEAD"), ["assertion new"]);

    repository.edit("app/foundry.toml", "old", "new");
    let summaries = repository.summaries("app");
    assert!(summaries.iter().any(|it| it.contains("`set` now")), "{summaries:?}");
    link_to(&repository.0, "app");
    assert_eq!(repository.summaries("../linked --trust"), summaries);
}

#[test]
fn the_base_has_a_linked_package() {
    let till = TILL.replace("fee/", "@our/fee/");
    let repository = Repository::of(&[
        ("app/hardhat.config.js", "module.exports = {};"),
        ("app/contracts/Till.sol", &till),
        ("fees/Fee.sol", FEE),
    ]);
    fs::create_dir_all(repository.0.path("node_modules/@our")).unwrap();
    symlink("../../fees", repository.0.path("node_modules/@our/fee")).unwrap();
    double(&repository, "fees/Fee.sol");
    assert_eq!(repository.findings("app --new-since HEAD"), ["assertion new"]);
}

#[test]
fn the_editor_gets_results_once_under_the_spelling_that_it_opened() {
    let (project, link) = failing();
    for (workspace, opened) in [(project.root(), link.clone()), (link, project.root())] {
        project.write("src/A.sol", FAILING);
        let [other, file] = [&workspace, &opened].map(|root| root.join("src/A.sol"));
        let mut client = Client::open_folder(&workspace, project.options());
        let found = finding(&mut client, &other);
        client.open(&file);
        assert_eq!(finding(&mut client, &file)["data"], found["data"]);
        client.diagnostics_with(&other, "nothing", <[Value]>::is_empty);
        let status = client.status_with(|it| it["state"] == "quiet" && it["findings"] != 0, "the end of fuzzing");
        assert_eq!([&status["contracts"], &status["findings"]], [1, 1]);

        let document = json!({ "uri": uri(&file) });
        assert!(client.request("textDocument/codeLens", json!({ "textDocument": document }))[0].is_object());
        let at = json!({ "textDocument": document, "range": found["range"], "context": { "diagnostics": [] } });
        let actions = client.request("textDocument/codeAction", at).to_string();
        assert!(actions.contains(&uri(&file)) && !actions.contains(&uri(&other)), "{actions}");

        client.save(&file, &FAILING.replace("a != 7", "a == last"));
        client.diagnostics_with(&file, "nothing", <[Value]>::is_empty);
        client.shut_down_while_fuzzing();
    }
}

#[test]
fn two_open_spellings_keep_their_own_texts() {
    let (project, link) = failing();
    let [file, other] = [project.root(), link].map(|root| root.join("src/A.sol"));
    let mut client = Client::open_folder(&project.root(), project.options());
    client.open(&other);
    finding(&mut client, &other);
    client.change(&other, json!([{ "text": format!("\n{FAILING}") }]));
    client.open(&file);
    assert_eq!(finding(&mut client, &file)["range"]["start"]["line"], 4);
    client.diagnostics_with(&other, "nothing", <[Value]>::is_empty);
    client.notify("textDocument/didClose", json!({ "textDocument": { "uri": uri(&file) } }));
    assert_eq!(finding(&mut client, &other)["range"]["start"]["line"], 5);
    client.shut_down_while_fuzzing();
}

#[test]
fn findings_stored_under_another_spelling_of_the_root_are_found() {
    let (project, link) = failing();
    let shown = |root: &Path, run: &str| {
        let mut options = project.options();
        options["run"] = json!(run);
        let mut client = Client::open_folder(root, options);
        let found = finding(&mut client, &root.join("src/A.sol"));
        client.shut_down_while_fuzzing();
        found["data"].clone()
    };
    let id = shown(&link, "onSave");
    // Earlier releases named the folder after the root's text.
    fs::rename(project_folder(&project.cache(), &link), folder_of_spelling(&project.cache(), &link)).unwrap();
    assert_eq!(shown(&link, "manual"), id);
    assert_eq!(shown(&project.root(), "manual"), id);
}

#[test]
fn the_corpora_of_two_spellings_are_merged_once() {
    let (project, link) = failing();
    let [real, linked] = [&project.root(), &link].map(|root| folder_of_spelling(&project.cache(), root));
    let corpus = "archive/1/A-001122334455/corpus";
    for (folder, name) in [(&real, "a"), (&real, "b"), (&linked, "b"), (&linked, "c")] {
        fs::create_dir_all(folder.join(corpus)).unwrap();
        fs::write(folder.join(corpus).join(name), name).unwrap();
    }
    assert_eq!(project_folder(&project.cache(), &link), real);
    assert_eq!([real, linked].map(|it| fs::read_dir(it.join(corpus)).unwrap().count()), [3, 0]);
}

#[test]
fn no_spelling_lets_an_import_leave_an_untrusted_workspace() {
    let project = Project::files(&[
        ("app/foundry.toml", "[profile.default]\nremappings = ['fee/=../fees/']"),
        ("app/src/Till.sol", TILL),
        ("fees/Fee.sol", FEE),
    ]);
    for root in [project.path("app"), link_to(&project, "app")] {
        let output = crate::support::executable().args(["fuzz", "--executions=1"]).arg(root).output().unwrap();
        let said = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert!(said.contains("outside of the workspace, which is not trusted"), "{said}");
    }
}

#[test]
fn remappings_are_read_with_any_line_ending() {
    let project = Project::files(&[("remappings.txt", "a/=x/\rb/=y/\r\nc/=z/\n")]);
    let remappings = bellwether_source::project::Project::load(&project.root()).unwrap().remappings;
    assert_eq!(Vec::from_iter(remappings.iter().map(|it| &it.name)), ["a/", "b/", "c/"]);
}
