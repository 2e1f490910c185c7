//! Loaded compilers for all test executables, and for the runs of forge and Bellwether that they start. Loading solc takes
//! about a second, and Node spends ten more on optimising it, while a test's contract compiles in a small part of that.
//!
//! `shared_solc.cjs` is the server, which the first executable starts. `shared_solc.sh` stands in for `node` and connects to it.

use super::{
    cache::{cache, lock, provide_script},
    search_path::on_path,
};
use alloy_primitives::{hex, keccak256};
use bellwether_source::compile::default_cache;
use std::{
    collections::BTreeMap,
    env,
    ffi::OsString,
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    process::{Command, Stdio},
    sync::LazyLock,
    time::Duration,
};

const SERVER: &str = include_str!("shared_solc.cjs");
const CLIENT: &str = include_str!("shared_solc.sh");
const WORKER: &str = include_str!("../../crates/source/src/compile/solc_worker.js");

/// The `node` that uses the shared compilers. There is none on Windows, which cannot run the script.
pub fn node() -> Option<PathBuf> {
    static CONNECTION: LazyLock<(PathBuf, TcpStream)> = LazyLock::new(connect);
    cfg!(unix).then(|| CONNECTION.0.join("node"))
}

/// The variables with which a command uses the shared compilers.
pub fn environment() -> BTreeMap<&'static str, OsString> {
    let Some(node) = node() else { return BTreeMap::new() };
    let path = env::var_os("PATH").unwrap();
    let folders = [node.parent().unwrap().to_owned()].into_iter().chain(env::split_paths(&path));
    BTreeMap::from([("PATH", env::join_paths(folders).unwrap())])
}

/// The engine's script that runs a solc package.
pub fn worker_script() -> PathBuf {
    // Search upwards, since the server crate's tests also include this file.
    let folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    folders.map(|folder| folder.join("crates/source/src/compile/solc_worker.js")).find(|path| path.is_file()).unwrap()
}

/// The folder of a running server, and a connection that keeps it alive.
fn connect() -> (PathBuf, TcpStream) {
    let node = on_path("node").unwrap();
    let compilers = default_cache().join("solc");
    let client = CLIENT.replace("@NODE@", node.to_str().unwrap()).replace("@COMPILERS@", compilers.to_str().unwrap());
    // An edited script gets a new server.
    let version = hex::encode(&keccak256([SERVER, &client, WORKER].concat())[..6]);
    let folder = cache().join("shared-solc").join(version);

    let _lock = lock("shared-solc");
    for (name, text) in [("node", client.as_str()), ("server.cjs", SERVER), ("solc_worker.js", WORKER)] {
        provide_script(&folder.join(name), text);
    }
    let connection = hold(&folder).unwrap_or_else(|| {
        start_server(&node, &folder, &compilers);
        hold(&folder).expect("shared_solc.cjs answers")
    });
    (folder, connection)
}

/// Connects to the server of a folder; `None` if it has ended.
fn hold(folder: &Path) -> Option<TcpStream> {
    let port: u16 = fs::read_to_string(folder.join("port")).ok()?.trim().parse().ok()?;
    let mut server = TcpStream::connect(("127.0.0.1", port)).ok()?;
    server.set_read_timeout(Some(Duration::from_secs(10))).ok()?;
    server.write_all(b"hold\n").ok()?;
    let mut answer = [0; 5];
    server.read_exact(&mut answer).ok()?;
    (&answer == b"held\n").then_some(server)
}

#[allow(clippy::zombie_processes, reason = "the server outlives this process")]
fn start_server(node: &Path, folder: &Path, compilers: &Path) {
    let mut command = Command::new(node);
    command.args(["server.cjs", "./solc_worker.js"]).arg(compilers).current_dir(folder);
    // Ctrl-C in one run of the tests must not end the compilers of another.
    #[cfg(unix)]
    std::os::unix::process::CommandExt::process_group(&mut command, 0);
    let mut server = command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut port = String::new();
    BufReader::new(server.stdout.take().unwrap()).read_line(&mut port).unwrap();
    fs::write(folder.join("port"), port).unwrap();
}
