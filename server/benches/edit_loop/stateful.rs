//! Saves [`Chain`]s in a running server with one worker, and times each from the build to its squiggle.

use crate::{
    Arguments,
    chains::{Chain, chains},
    client::Client,
    copy::ProjectCopy,
    process::own_time,
};
use serde_json::{Value, json};
use std::{
    io::Write,
    path::Path,
    process::Command,
    time::{Duration, Instant},
};

const LIMIT: Duration = Duration::from_secs(10);
/// The server's CPU time before the first edit.
const WARM_UP: Duration = Duration::from_secs(15);
/// On a busy machine, the wait for an amount of the server's CPU time may take this many times as long.
const MAX_SLOWDOWN: u32 = 4;
const POLL: Duration = Duration::from_millis(100);

enum Ending {
    DoesNotCompile,
    Missed,
    Underlined { wall: Duration, cpu: Duration },
}

pub(crate) fn run(arguments: &Arguments, copy: &ProjectCopy) {
    let options = json!({ "workers": 1, "seed": arguments.seed });
    let mut client = Client::start_command(Command::new(&arguments.executable)).initialized(&copy.root, options);
    warm_up(&mut client);
    let (mut out, mut planted, mut in_time) = (std::io::stdout().lock(), 0, 0);
    for chain in chains(copy, arguments.seed) {
        let original = client.open(&chain.path);
        let ending = time(&mut client, &chain);
        planted += usize::from(!matches!(ending, Ending::DoesNotCompile));
        in_time += usize::from(matches!(ending, Ending::Underlined { wall, .. } if wall <= LIMIT));
        let result = match ending {
            Ending::DoesNotCompile => "does not compile".to_owned(),
            Ending::Missed => "missed".to_owned(),
            Ending::Underlined { wall, cpu } => format!("{wall:.2?}, CPU {cpu:.2?}"),
        };
        writeln!(out, "{}: {result}", chain.name).unwrap();
        if planted >= arguments.plants {
            break;
        }
        save(&mut client, &chain.path, &original);
        client.diagnostics_within(&chain.path, LIMIT / 5, |all| verdict(all, &chain).is_none().then_some(()));
    }
    writeln!(out, "{in_time} of {planted} underlined within {LIMIT:?} of the build").unwrap();
    client.discard_unread();
    client.complaints.clear();
    client.shown.clear();
    std::fs::write(copy.root.with_file_name("server.log"), client.shut_down_while_fuzzing()).unwrap();
}

fn warm_up(client: &mut Client) {
    let mut compiled = Instant::now();
    loop {
        std::thread::sleep(POLL);
        client.discard_unread();
        if client.statuses.last().is_none_or(|status| status.to_string().contains("compiling")) {
            compiled = Instant::now();
        } else if own_time(client.id()) >= WARM_UP && compiled.elapsed() >= WARM_UP / 3
            || compiled.elapsed() >= MAX_SLOWDOWN * WARM_UP
        {
            return;
        }
    }
}

fn time(client: &mut Client, chain: &Chain) -> Ending {
    let built = save(client, &chain.path, &chain.text);
    let before = own_time(client.id());
    loop {
        let compiles = client.diagnostics_within(&chain.path, POLL, |all| verdict(all, chain));
        let (wall, cpu) = (built.elapsed(), own_time(client.id()).saturating_sub(before));
        match compiles {
            Some(true) => return Ending::Underlined { wall, cpu },
            Some(false) => return Ending::DoesNotCompile,
            None if wall >= LIMIT && cpu >= LIMIT || wall >= MAX_SLOWDOWN * LIMIT => return Ending::Missed,
            None => {}
        }
    }
}

/// True if the assertion has an error or a warning, false if the file does not compile.
fn verdict(diagnostics: &[Value], chain: &Chain) -> Option<bool> {
    diagnostics.iter().find_map(|it| {
        let is_planted = it["code"] == "assertion"
            && it["range"]["start"]["line"] == chain.line
            && it["severity"].as_u64() <= Some(2);
        (is_planted || it["source"] == "solc" && it["severity"] == 1).then_some(is_planted)
    })
}

/// Returns the time of the build.
fn save(client: &mut Client, path: &Path, text: &str) -> Instant {
    client.discard_unread();
    client.skip_builds();
    client.change(path, json!([{ "text": text }]));
    client.save(path, text);
    client.next_build()
}
