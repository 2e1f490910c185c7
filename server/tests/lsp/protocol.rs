//! Position encodings, missing capabilities, malformed frames and a client that dies.

use crate::client::{
    Client,
    project::{FIX, Project, place, position, replacement},
    uri, vscode,
};
use serde_json::{Value, json};

#[test]
fn columns_use_the_clients_encoding() {
    let line = "/* \u{1F514} \u{e9} */ assert(times <= 12);";
    let source = format!(
        "pragma solidity ^0.8.20;\r\ncontract Bell {{\r\nfunction ring(uint256 times) external pure {{\r\n{line}\r\n}} }}\r\n"
    );
    let project = Project::files(&[("foundry.toml", "[profile.default]\n"), ("src/Bell.sol", &source)]);
    let bell = project.path("src/Bell.sol");
    let before = &line[..line.find("assert").unwrap()];
    for (encoding, column) in
        [("utf-8", before.len()), ("utf-16", before.encode_utf16().count()), ("utf-32", before.chars().count())]
    {
        let mut capabilities = vscode();
        capabilities["general"]["positionEncodings"] = json!([encoding]);
        let mut client = Client::start();
        let answer = client.initialize(capabilities, Some(&project.root()), project.options());
        assert_eq!(answer["capabilities"]["positionEncoding"], encoding);
        client.notify("initialized", json!({}));
        let found = client.diagnostics(&bell);
        let start = json!({ "line": 3, "character": column });
        assert_eq!(found[0]["range"]["start"], start, "{encoding}");
        // The same for a hover in the open file.
        client.open(&bell);
        let hover = client.request("textDocument/hover", place(&bell, &start));
        assert_eq!(hover["range"]["start"], start, "{encoding}");
        client.shut_down();
    }
}

#[test]
fn a_client_without_capabilities_gets_findings() {
    // The first failing call needs no shrinking, so the finding is published once.
    let source = "pragma solidity ^0.8.20; contract A { function f() external pure { assert(false); } }";
    let project = Project::files(&[("A.sol", source)]);
    let file = project.path("A.sol");
    let mut client = Client::start();
    let answer = client.initialize(json!({}), Some(&project.root()), project.options());
    assert_eq!(answer["capabilities"]["positionEncoding"], "utf-16");
    client.notify("initialized", json!({}));
    let text = client.open(&file);
    let found = client.diagnostics(&file);
    assert_eq!(found[0]["range"]["start"], position(&text, "assert(false)"));
    assert!(found[0].get("relatedInformation").is_none() && found[0].get("data").is_none(), "{found:#?}");
    let hover = client.request("textDocument/hover", place(&file, &found[0]["range"]["start"]));
    assert_eq!(hover["contents"]["kind"], "plaintext");
    let params =
        json!({ "textDocument": { "uri": uri(&file) }, "range": found[0]["range"], "context": { "diagnostics": [] } });
    assert_eq!(client.request("textDocument/codeAction", params), Value::Null);
    client.shut_down();
}

#[test]
fn the_server_survives_malformed_frames() {
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    let mut client = Client::start();
    client.send_raw(b"Content-Length: nonsense\r\n\r\n");
    assert_eq!(client.try_request("textDocument/hover", json!({})).unwrap_err()["code"], -32002, "before initialize");
    client.initialize(vscode(), Some(&project.root()), project.options());
    client.notify("initialized", json!({}));
    let text = client.open(&vault);
    let found = client.diagnostics(&vault);

    for (frame, code) in [
        (&b"Content-Length: 7\r\n\r\n{\"a\": \r"[..], -32700),
        (b"Content-Length: 4\r\n\r\n\"\xff\xfe\"", -32700),
        (b"Content-Length: 2\r\n\r\n[]", -32600),
    ] {
        client.send_raw(frame);
        assert_eq!(client.answer(&Value::Null).unwrap_err()["code"], code, "{frame:?}");
    }
    client.send_raw(b"Content-Length: 99999999999\r\n\r\n");
    client.send_raw(b"what is this?\r\n\r\n");
    let hover = client.request("textDocument/hover", place(&vault, &found[0]["range"]["start"]));
    assert!(hover["contents"]["value"].as_str().unwrap().contains("skim"));
    assert_eq!(client.try_request("no/such/method", json!({})).unwrap_err()["code"], -32601);
    assert!(client.try_request("textDocument/hover", json!({ "position": 5 })).is_err());

    // The server's state is intact.
    let (change, fixed) = replacement(&text, FIX.0, FIX.1);
    client.change(&vault, change);
    client.save(&vault, &fixed);
    assert_eq!(client.diagnostics(&vault), [] as [Value; 0]);
    // Three bad bodies and two bad headers were logged. The header before `initialize` could not be.
    assert!(client.complaints.len() >= 5, "{:#?}", client.complaints);
    client.complaints.clear();
    client.shut_down();
}

#[test]
fn an_editor_that_is_killed_leaves_no_server_behind() {
    let project = Project::fixture("vault");
    let mut client = Client::open_folder(&project.root(), project.options());
    client.diagnostics(&project.path("src/Vault.sol"));
    let log = client.hang_up();
    assert!(log.contains("the client ended without asking the server to shut down"), "{log}");

    // The same before `initialize`.
    Client::start().hang_up();
}
