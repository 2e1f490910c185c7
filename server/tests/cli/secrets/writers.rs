//! Each command and code action that writes meets a secret and a concurrent save. A new command fails these tests until it is
//! listed here, and `tests/repository/writers.rs` keeps it from writing past the gate.

use super::planted::Planted;
use crate::{
    client::{Client, uri},
    support::{files::files, poll::poll},
};
use serde_json::{Value, json};
use std::{
    collections::BTreeSet,
    fs,
    io::Write,
    path::{Path, PathBuf},
    sync::atomic::{AtomicBool, Ordering},
    time::Duration,
};

const FEED: &str = "contract Feed {
    string header; string key; address owner = msg.sender; uint public asked;
    constructor(string memory header_, string memory key_) { header = header_; key = key_; }
    function request() external returns (string memory) { asked += 1; return header; }
    function reset(uint to) external { require(msg.sender == owner); asked = to; }
    function limit(uint8 x) external view returns (string memory) { require(x < 9, key); return key; }
    function count(uint8 x) external view { assert(x != 7 || bytes(header).length < 40); }
}";
const TEST: &str = "import '../src/Feed.sol'; import './Vm.sol';
contract FeedTest {
    Feed feed;
    function setUp() public {
        feed = new Feed(string.concat('Bearer ', vm.envString('SERVICE')), vm.readFile('.env.key'));
    }
    function test_request() public { feed.request(); feed.limit(1); feed.count(1); require(feed.asked() == 1); }
}
";
const SEARCH: &str = "--workers=1 --seed=1 --executions=1500 --trust";

/// The runs of each command that writes a user's file or an output. `FINDING` is the id of the broken assertion.
const WRITERS: [&str; 9] = [
    "accept src/Feed.sol:7 intended",
    "fuzz SEARCH --findings out/findings --corpus out/corpus --html out/a.html --lcov out/lcov --write-tests",
    "test FINDING --trust --in-place",
    "test FINDING --trust --out test/Notes.t.sol",
    "diff SEARCH --out out/diff.txt",
    "check --workers=1 --seed=1 --trust",
    "mutate SEARCH --since HEAD --write-tests --out out/mutants.txt --html out/mutants.html",
    "corpus export forge out/corpus out/exported --trust",
    "record -- true",
];
/// The commands that write only caches.
const READERS: [&str; 9] = ["lsp", "dap", "replay", "suggest", "explain", "doctor", "fleet", "completions", "help"];

/// The server's commands that edit files.
const EDITING_COMMANDS: [&str; 9] = [
    "writeRegressionTest",
    "writeIgnoreComment",
    "pinBehaviour",
    "ignoreChange",
    "suggestAnnotations",
    "keepFact",
    "pinFact",
    "writeMutantTest",
    "finishTest",
];
/// Its other commands. `record` runs the command of that name.
const OTHER_COMMANDS: [&str; 14] = [
    "askForTrust",
    "pause",
    "resume",
    "clear",
    "showTargets",
    "acceptBehaviour",
    "undoAcceptance",
    "hideRun",
    "showRegressionTest",
    "showFinding",
    "explain",
    "mutate",
    "record",
    "showRun",
];

/// A project with an edit, whose test passes a secret from the environment and one from a file to the contract.
fn feed() -> Planted {
    let planted = Planted::new();
    let repository = &planted.repository;
    for file in ["src/Safe.sol", "test/Safe.t.sol"] {
        fs::remove_file(planted.path(file)).unwrap();
    }
    repository.write("foundry.toml", "[profile.default]\nfs_permissions = [{ access = 'read', path = '.env.key' }]");
    repository.write(".env.key", super::planted::IN_FILE);
    repository.write("src/Feed.sol", FEED);
    repository.write("test/Feed.t.sol", TEST);
    repository.write("test/Notes.t.sol", "");
    repository.commit("");
    repository.edit("src/Feed.sol", "x < 9", "x < 8");
    planted
}

fn sources(planted: &Planted) -> Vec<PathBuf> {
    let all = [files(&planted.path("src")), files(&planted.path("test"))].concat();
    all.into_iter().filter(|file| !file.ends_with("Vm.sol")).collect()
}

/// Saves a line more in each file again and again while `work` runs. Returns the lines.
fn while_saving(files: &[PathBuf], label: &str, work: impl FnOnce()) -> Vec<String> {
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let saver = scope.spawn(|| {
            let mut lines = Vec::new();
            while !is_done.load(Ordering::SeqCst) && lines.len() < 1_000 {
                let line = format!("// saved during {label}, {}\n", lines.len());
                for file in files {
                    fs::File::options()
                        .append(true)
                        .open(file)
                        .unwrap()
                        .write_all(format!("\n{line}").as_bytes())
                        .unwrap();
                }
                lines.push(line);
                std::thread::sleep(Duration::from_millis(100));
            }
            lines
        });
        work();
        is_done.store(true, Ordering::SeqCst);
        saver.join().unwrap()
    })
}

fn run(planted: &Planted, arguments: &str) -> String {
    let findings = fs::read_dir(planted.path("out/findings")).into_iter().flatten();
    let finding = findings.flatten().next().map(|file| file.path().display().to_string()).unwrap_or_default();
    let mut command = crate::support::executable();
    planted.enter(command.args(arguments.replace("SEARCH", SEARCH).replace("FINDING", &finding).split(' ')));
    let output = command.output().unwrap();
    let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
    planted.assert_clean(arguments, &text);
    text
}

#[test]
fn each_command_is_known_to_write_or_not() {
    let help = String::from_utf8(crate::support::executable().arg("-h").output().unwrap().stdout).unwrap();
    let listed = help.lines().skip_while(|line| *line != "Commands:").skip(1).take_while(|line| !line.is_empty());
    let commands = BTreeSet::from_iter(
        listed.filter(|line| !line.starts_with("   ")).filter_map(|line| line.split_whitespace().next()),
    );
    let writers = WRITERS.iter().filter_map(|run| run.split(' ').next());
    assert_eq!(commands, writers.chain(READERS).collect());

    // A client without code action literals is offered commands in their place.
    let mut commands = BTreeSet::new();
    for capabilities in [crate::client::vscode(), json!({ "workspace": { "applyEdit": true } })] {
        let mut client = Client::start();
        let offer = client.initialize(capabilities, None, json!({}));
        let offered = offer["capabilities"]["executeCommandProvider"]["commands"].as_array().unwrap();
        commands.extend(offered.iter().map(|command| command.as_str().unwrap().to_owned()));
        client.shut_down();
    }
    assert_eq!(
        commands,
        EDITING_COMMANDS.iter().chain(&OTHER_COMMANDS).map(|name| format!("bellwether.{name}")).collect()
    );
}

#[test]
fn no_command_loses_a_save_or_writes_a_secret() {
    let planted = feed();
    let mut refusals = String::new();
    for arguments in WRITERS {
        let files = sources(&planted);
        let lines = while_saving(&files, &arguments[..4], || refusals += &run(&planted, arguments));
        for file in &files {
            let text = fs::read_to_string(file).unwrap();
            assert!(lines.iter().all(|line| text.contains(line)), "{arguments}: {text}");
        }
    }
    assert!(refusals.contains("Feed.t.sol has changed meanwhile"), "{refusals}");

    let mut said = String::new();
    for arguments in WRITERS {
        // Each command starts without what the others wrote.
        for file in sources(&planted).iter().filter(|file| file.to_string_lossy().ends_with(".bellwether.t.sol")) {
            fs::remove_file(file).unwrap();
        }
        planted.repository.write("src/Feed.sol", &FEED.replace("x < 9", "x < 8"));
        planted.repository.write("test/Feed.t.sol", TEST);
        planted.repository.write("test/Notes.t.sol", "");
        said += &run(&planted, arguments);
        planted.assert_clean_files(&planted.path("src"));
        planted.assert_clean_files(&planted.path("test"));
    }
    assert!(said.contains(" written to "), "{said}");
    assert!(planted.assert_clean_files(&planted.path("out")).contains("[secret .env.key]"));
    planted.assert_clean_files(&planted.cache());
}

fn actions(client: &mut Client, file: &Path) -> Vec<Value> {
    let mut all = Vec::new();
    for line in 0..fs::read_to_string(file).unwrap().lines().count() {
        let at = json!({ "line": line, "character": 15 });
        client.request("textDocument/hover", json!({ "textDocument": { "uri": uri(file) }, "position": at }));
        let range = json!({ "start": at, "end": at });
        let params = json!({ "textDocument": { "uri": uri(file) }, "range": range, "context": { "diagnostics": [] } });
        all.extend(client.request("textDocument/codeAction", params).as_array().into_iter().flatten().cloned());
    }
    all
}

/// The commands with this name that the actions in a file offer, once there is one.
fn offered(client: &mut Client, file: &Path, name: &str) -> Vec<Value> {
    poll(name, || {
        let commands = actions(client, file).into_iter().map(|action| action["command"].clone());
        let commands = Vec::from_iter(commands.filter(|command| command["command"] == format!("bellwether.{name}")));
        (!commands.is_empty()).then_some(commands)
    })
}

/// Asserts that an edit has no secret, and that the client would refuse it for another version of an open file.
#[track_caller]
fn assert_safe(planted: &Planted, edit: &Value) {
    planted.assert_clean("an edit", &edit.to_string());
    for change in edit["documentChanges"].as_array().unwrap() {
        let document = &change["textDocument"];
        let is_open =
            ["src/Feed.sol", "test/Feed.t.sol"].iter().any(|file| document["uri"] == uri(&planted.path(file)));
        assert_eq!(document["version"].is_number(), is_open, "{edit}");
    }
}

#[test]
fn no_code_action_loses_a_save_or_writes_a_secret() {
    let planted = feed();
    let options = json!({ "trusted": true, "workers": 1, "seed": 1 });
    let mut client = Client::start_with(|command| planted.enter(command)).initialized(&planted.path(""), options);
    let (source, test) = (planted.path("src/Feed.sol"), planted.path("test/Feed.t.sol"));
    // Each test that it asks for is opened, and followed by offers.
    client.ignores_offers = true;
    let text = client.open(&source);
    client.open(&test);
    let is_assertion = |shown: &&Value| shown["code"] == "assertion";
    let found = client.diagnostics_with(&source, "the assertion", |all| all.iter().any(|it| is_assertion(&it)));
    let finding = &found.iter().find(is_assertion).unwrap()["data"];
    for check in
        offered(&mut client, &source, "mutate").into_iter().filter(|it| it["title"].to_string().contains("limit"))
    {
        client.request("workspace/executeCommand", check);
    }

    let mut said = String::new();
    for name in EDITING_COMMANDS {
        let commands = match name {
            "writeRegressionTest" | "writeIgnoreComment" => {
                vec![json!({ "command": format!("bellwether.{name}"), "arguments": [finding] })]
            }
            "finishTest" => {
                let write = json!({ "command": "bellwether.writeRegressionTest", "arguments": [finding] });
                client.request("workspace/executeCommand", write);
                let edit = client.edit();
                planted.repository.0.apply(&edit);
                client.change(&test, json!([{ "text": fs::read_to_string(&test).unwrap() }]));
                client.question();
                let fixed = text.replace("assert(", "require(");
                client.change(&source, json!([{ "text": fixed }]));
                client.save(&source, &fixed);
                offered(&mut client, &test, name)
            }
            _ => offered(&mut client, &source, name),
        };
        for command in commands {
            match client.try_request("workspace/executeCommand", command) {
                Ok(_) => client.edits_so_far().iter().for_each(|edit| assert_safe(&planted, edit)),
                Err(error) => said += &error.to_string(),
            }
        }
        if name == "pinFact" {
            // Its test goes to a file that is not open, so no version protects that.
            let pins = offered(&mut client, &source, name);
            let file = planted.path("test/FeedInFeedTest.bellwether.t.sol");
            fs::write(&file, "").unwrap();
            while_saving(std::slice::from_ref(&file), name, || {
                for pin in pins {
                    match client.try_request("workspace/executeCommand", pin) {
                        Ok(_) => client.edits_so_far().iter().for_each(|edit| assert_safe(&planted, edit)),
                        Err(error) => said += &error.to_string(),
                    }
                }
            });
            fs::remove_file(file).unwrap();
        }
        for action in actions(&mut client, &source).iter().filter(|action| action["edit"].is_object()) {
            assert_safe(&planted, &action["edit"]);
        }
    }
    assert!(said.contains("would contain [secret ") && said.contains("has changed meanwhile"), "{said}");
    assert!(!said.contains("would not compile"), "{said}");
    planted.assert_clean("the log", &client.shut_down_while_fuzzing());
    planted.assert_clean_files(&planted.cache());
}
