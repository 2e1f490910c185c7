//! Mistakes in the editor's settings and in `bellwether.toml`.

use crate::client::{
    Client,
    project::{Project, place},
};
use serde_json::{Value, json};

#[test]
fn settings_change_live_and_mistakes_name_the_key() {
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    let mut options = project.options();
    options["oracels"] = json!({});
    options["trusted"] = json!(false);
    let mut client = Client::open_folder(&project.root(), options.clone());
    let shown = client.notification("window/showMessage");
    assert!(shown["message"].as_str().unwrap().contains("`oracels`"), "{shown}");
    let found = client.diagnostics(&vault);
    assert_eq!(found[0]["severity"], 1);

    // VS Code pushes unchanged settings after `initialized`, which must cause no build.
    options.as_object_mut().unwrap().remove("trusted");
    client.notify("workspace/didChangeConfiguration", json!({ "settings": { "bellwether": options } }));
    options.as_object_mut().unwrap().remove("oracels");
    options["oracles"] = json!({ "assertion": "warning" });
    client.notify("workspace/didChangeConfiguration", json!({ "settings": { "bellwether": options } }));
    assert_eq!(client.diagnostics(&vault)[0]["severity"], 2);

    // An empty push makes the server pull the settings.
    options["oracles"] = json!({ "assertion": "off" });
    client.settings = options;
    client.notify("workspace/didChangeConfiguration", json!({ "settings": null }));
    assert_eq!(client.diagnostics(&vault), [] as [Value; 0]);
    let log = client.shut_down();
    assert_eq!(log.matches("compiled").count(), 3, "{log}");
}

#[test]
fn a_broken_configuration_is_shown_in_its_file() {
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    let toml = project.path("foundry.toml");
    let mut client = Client::open_folder(&project.root(), project.options());
    let found = client.diagnostics(&vault);
    let good = std::fs::read_to_string(&toml).unwrap();
    client.save(&toml, &format!("{good}src = [\n"));
    let shown = client.diagnostics(&toml);
    assert_eq!((&shown[0]["source"], &shown[0]["severity"]), (&json!("bellwether"), &json!(1)), "{shown:#?}");
    client.complaints.clear();

    // The last good project stays loaded until a file event reloads it.
    client.send_changed(&toml, &good);
    assert_eq!(client.diagnostics(&toml), [] as [Value; 0]);
    let hover = client.request("textDocument/hover", place(&vault, &found[0]["range"]["start"]));
    assert!(!hover.is_null());
    client.complaints.clear();
    client.shut_down();
}
