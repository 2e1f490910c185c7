//! Kills the server at random points and restarts it on the same cache. It must work as before, and leave no process
//! behind.
//!
//! For twenty rounds:
//!
//! ```sh
//! BELLWETHER_ROUNDS=20 cargo test -p bellwether-server --test lsp kills -- --include-ignored --nocapture
//! ```

#![cfg(target_os = "linux")]

use crate::client::{
    Client,
    project::{Project, noted_line, replacement},
    uri, vscode,
};
use crate::raw::{Raw, children, initialize, server, wait_until_gone};
use serde_json::{Value, json};
use std::io::Write;

/// A deterministic random number generator.
struct Rng(u64);

impl Rng {
    fn below(&mut self, limit: u64) -> u64 {
        self.0 = self.0.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (self.0 >> 33) % limit
    }
}

#[test]
#[ignore = "a long run of random changes"]
fn the_server_recovers_from_a_kill_at_any_point() {
    let rounds = std::env::var("BELLWETHER_ROUNDS").map_or(5, |rounds| rounds.parse().unwrap());
    let project = Project::fixture("vault");
    let vault = project.path("src/Vault.sol");
    let original = std::fs::read_to_string(&vault).unwrap();
    let mut rng = Rng(42);
    for round in 0..rounds {
        // The server is killed after it has received and sent this many messages.
        let (heard, told) = (1 + rng.below(13), rng.below(8) as usize);
        let mut raw = Raw::start(server());
        let mut text = original.clone();
        for message in 0..heard {
            match message {
                0 => {
                    let own = raw.id();
                    let id = raw.ask("initialize", initialize(&project.root(), project.options(), vscode(), own));
                    // The protocol allows no other message before the response.
                    if heard > 1 {
                        raw.answer(&id);
                    }
                }
                1 => raw.notify("initialized", json!({})),
                _ => {
                    // Other code each time, so that something is compiled and written to the cache.
                    let limit = round * 100 + message;
                    text = replacement(
                        &original,
                        "contract Vault {",
                        &format!("contract Vault {{ uint256 constant LIMIT_{limit} = {limit};"),
                    )
                    .1;
                    std::fs::write(&vault, &text).unwrap();
                    raw.notify("textDocument/didSave", json!({ "textDocument": { "uri": uri(&vault) } }));
                }
            }
        }
        // Only the response, the registration and the first status are sure to arrive.
        let told = told.min(match heard {
            0 => 0,
            1 => 1,
            _ => 3 + usize::from(text == original),
        });
        while raw.read < told {
            raw.next().expect("it runs");
        }
        let workers = children(raw.id());
        raw.kill();
        wait_until_gone(&workers);

        let mut client = Client::open_folder(&project.root(), project.options());
        let found = client.diagnostics(&vault);
        assert_eq!(found[0]["range"]["start"]["line"], noted_line(&text), "round {round}: {found:#?}");
        // Saves still work.
        client.save(&vault, &original.replace("contract Vault {", &format!("contract Vault {{ // {round}\n")));
        let moved = client.diagnostics(&vault);
        assert_eq!(
            (moved.len(), &moved[0]["range"]["start"]["line"]),
            (1, &Value::from(noted_line(&original) + 1)),
            "round {round}"
        );
        let workers = children(client.process_id());
        // A damaged cache would log a warning, which fails the shutdown.
        client.shut_down();
        wait_until_gone(&workers);
        std::fs::write(&vault, &original).unwrap();
        writeln!(std::io::stdout(), "round {round}: killed after {heard} messages heard and {told} told; found again")
            .unwrap();
    }
    // Each killed server leaves at most one partial file, which is removed after an hour.
    let builds =
        std::fs::read_dir(project.cache().join("projects")).unwrap().next().unwrap().unwrap().path().join("build");
    let names = std::fs::read_dir(builds).unwrap().map(|entry| entry.unwrap().file_name().into_string().unwrap());
    let half_written = names.filter(|name| !name.ends_with(".json")).count() as u64;
    assert!(half_written <= rounds, "{half_written} files of {rounds} killed servers");
}
