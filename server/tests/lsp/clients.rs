//! One scenario for every editor: a finding is shown, becomes a test, moves with an unsaved edit, and is fixed. Each
//! client has the real editor's capabilities, from `clients/NAME.json` (`_source` gives their origin). The source has
//! CRLF line ends and an emoji before the finding, so that position encodings differ.

use crate::client::{
    Client,
    position::Encoding,
    profile,
    project::{Project, place},
    uri,
};
use serde_json::{Value, json};
use std::path::Path;

/// How a client gets the regression test.
#[derive(PartialEq)]
enum Way {
    /// A code action carries the edit.
    Action,
    /// The code action is a command, after which the server sends `workspace/applyEdit`.
    Command,
    /// There is none.
    None,
}

/// Waits for the only finding, checks its range, and returns it.
fn the_finding(client: &mut Client, vault: &Path, text: &str) -> Value {
    let mut found = client.diagnostics(vault);
    assert_eq!(found.len(), 1, "{found:#?}");
    let finding = found.remove(0);
    assert_eq!(finding["range"]["start"], client.encoding.position(text, "assert(address(this)"));
    let failing = "assert(address(this).balance >= totalShares + totalQueued)";
    assert_eq!(client.encoding.text_of(text, &finding["range"]), failing);
    finding
}

/// Asks for actions on a finding, and for the edit that writes a test, if there is one.
fn edit_of_action(client: &mut Client, vault: &Path, finding: &Value, way: &Way) -> Option<Value> {
    let params = json!({
        "textDocument": { "uri": uri(vault) },
        "range": finding["range"],
        "context": { "diagnostics": [finding], "only": ["quickfix"] },
    });
    let actions = client.request("textDocument/codeAction", params);
    if *way == Way::None {
        assert_eq!(actions, Value::Null);
        return None;
    }
    let actions = actions.as_array().unwrap();
    let (ignore, others) = actions.split_last().unwrap();
    assert_eq!(ignore["title"], "Ignore this finding…");
    let action = others.first()?;
    assert_eq!((others.len(), &action["title"]), (1, &json!("Generate regression test")));
    if action.get("disabled").is_some() {
        return None;
    }
    let (command, edit) = match way {
        Way::Action => {
            assert_eq!(action["diagnostics"], json!([finding]));
            let resolved = action.get("data").map(|_| client.request("codeAction/resolve", action.clone()));
            (&action["command"], Some(resolved.as_ref().unwrap_or(action)["edit"].clone()))
        }
        Way::Command | Way::None => (action, None),
    };
    // A client runs the command after the edit, if there is one.
    if !command.is_null() {
        let params = json!({ "command": command["command"], "arguments": command["arguments"] });
        client.request("workspace/executeCommand", params);
    }
    Some(edit.unwrap_or_else(|| client.edit()))
}

/// The client is asked to open the test, at its name, if it can.
fn check_opened(client: &mut Client, test: &Path, text: &str) {
    if client.offers("/window/showDocument/support") {
        let document = client.document();
        assert_eq!((&document["uri"], &document["takeFocus"]), (&json!(uri(test)), &json!(false)));
        let name = client.encoding.position(text, "test_skim_doesNotPanic");
        assert_eq!(document["selection"], json!({ "start": name, "end": name }));
    }
}

fn scenario(name: &str, encoding: Encoding, way: &Way) {
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    let plain = std::fs::read_to_string(&vault).unwrap();
    let marked = plain.replacen("assert(address(this)", "/* \u{1F514} \u{e9} */ assert(address(this)", 1);
    project.write("src/Vault.sol", &marked.replace('\n', "\r\n"));

    // Settings that `initialize` lacks come through `workspace/configuration`.
    let profile = profile(name);
    let mut client = Client::start();
    let options = match profile.get("initializationOptions") {
        Some(empty) => {
            client.settings = project.options();
            empty.clone()
        }
        None => project.options(),
    };
    let answer = client.initialize_as(profile, Some(&project.root()), options);
    assert_eq!(client.encoding, encoding, "{answer}");
    client.notify("initialized", json!({}));
    let text = client.open(&vault);

    // The finding and its hover.
    let finding = the_finding(&mut client, &vault, &text);
    let hover = client.request("textDocument/hover", place(&vault, &finding["range"]["start"]));
    assert_eq!(hover["range"], finding["range"]);
    let told = hover["contents"]["value"].as_str().unwrap();
    assert!(told.contains("skim()") && told.contains("panic 0x01"), "{told}");

    // The regression test is written only once.
    if let Some(edit) = edit_of_action(&mut client, &vault, &finding, way) {
        let creates = edit.pointer("/documentChanges/0/kind") == Some(&json!("create"));
        assert_eq!(creates, client.creates_files(), "{edit}");
        project.apply_in(encoding, &edit);
        let test = project.path("test/Vault.bellwether.t.sol");
        let written = std::fs::read_to_string(&test).unwrap();
        check_opened(&mut client, &test, &written);
        assert_eq!(edit_of_action(&mut client, &vault, &finding, way), None, "it is there already");

        // It is appended to an open file, after multi-byte characters.
        let other = written.replacen("function test_skim_doesNotPanic", "function other", 1);
        let other = other.replacen("Bellwether finding", "Once", 1);
        let (body, end) = other.trim_end().rsplit_once('}').unwrap();
        let other = format!("{body}/* \u{1F514} \u{e9} */ }}{end}\n");
        project.write("test/Vault.bellwether.t.sol", &other);
        client.open(&test);
        let edit = edit_of_action(&mut client, &vault, &finding, way).expect("not there any more");
        project.apply_in(encoding, &edit);
        let both = std::fs::read_to_string(&test).unwrap();
        check_opened(&mut client, &test, &both);
        assert!(both.contains("function test_skim_doesNotPanic") && both.contains("function other"), "{both}");
        assert!(both.trim_end().ends_with('}') && both.contains("/* \u{1F514} \u{e9} */"), "{both}");
        let document = edit.pointer("/documentChanges/0/textDocument/version");
        let versions = client.offers("/workspace/workspaceEdit/documentChanges");
        assert_eq!(document, versions.then_some(&json!(1)), "{edit}");
    }

    // An unsaved edit moves the finding.
    let (change, moved) = encoding.replacement(&text, "0.8.20;\r\n", "0.8.20; // \u{1F514}\r\n// more\r\n");
    client.change(&vault, change);
    let found = the_finding(&mut client, &vault, &moved);
    assert_eq!(found["message"], finding["message"]);

    // The fix clears it.
    let (change, fixed) =
        encoding.replacement(&moved, "balance - totalShares;", "balance - totalShares - totalQueued;");
    client.change(&vault, change);
    client.save(&vault, &fixed);
    assert_eq!(client.diagnostics(&vault), [] as [Value; 0]);
    let log = client.shut_down_while_fuzzing();
    // Without file watchers, the server may have noticed the test on disk.
    let asked = log.matches(" build reason=").count()
        - log.matches("a file changed on disk").count()
        - log.matches("reason=\"background\"").count();
    // It may also have noticed the saved file first.
    let is_merged = asked == 1 && log.contains("a file changed on disk");
    assert!(asked == 2 || is_merged, "once when opened, with all settings, and once when saved: {log}");
}

#[test]
fn vscode() {
    scenario("vscode", Encoding::Utf16, &Way::Action);
}

#[test]
fn neovim() {
    scenario("neovim", Encoding::Utf8, &Way::Action);
}

#[test]
fn helix() {
    scenario("helix", Encoding::Utf8, &Way::Action);
}

#[test]
fn zed() {
    scenario("zed", Encoding::Utf16, &Way::Action);
}

#[test]
fn emacs_eglot() {
    scenario("emacs-eglot", Encoding::Utf32, &Way::Action);
}

#[test]
fn emacs_lsp_mode() {
    scenario("emacs-lsp-mode", Encoding::Utf32, &Way::Action);
}

#[test]
fn a_client_that_knows_only_commands() {
    scenario("commands", Encoding::Utf16, &Way::Command);
}

#[test]
fn a_client_without_capabilities() {
    scenario("minimal", Encoding::Utf16, &Way::None);
}
