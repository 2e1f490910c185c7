//! Loaded compilers for all the processes that a test executable starts: forge's runs and Bellwether's. Loading solc
//! takes about a second, and compiling a test's contract a small part of that.
//!
//! `shared_solc.sh` connects on loopback and names a release. The rest is the protocol of `solc_worker.js`.

use super::{
    cache::{cache, provide_script},
    search_path::on_path,
};
use bellwether::compile::default_cache;
use std::{
    collections::BTreeMap,
    env,
    ffi::OsString,
    io::{self, BufRead, BufReader, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::{Child, ChildStdout, Command, Stdio},
    sync::{LazyLock, Mutex},
};

/// The workers that are not compiling, by release. They end with this process, which holds their input.
static IDLE: Mutex<BTreeMap<String, Vec<Worker>>> = Mutex::new(BTreeMap::new());

/// The variables with which a command uses the shared compilers. There are none on Windows, which cannot run the script.
pub fn environment() -> BTreeMap<&'static str, OsString> {
    static VARIABLES: LazyLock<BTreeMap<&str, OsString>> = LazyLock::new(start);
    if cfg!(unix) { VARIABLES.clone() } else { BTreeMap::new() }
}

/// The engine's script that runs a solc package.
pub fn worker_script() -> PathBuf {
    // Search upwards, since the server crate's tests also include this file.
    let folders = Path::new(env!("CARGO_MANIFEST_DIR")).ancestors();
    folders.map(|folder| folder.join("crates/source/src/compile/solc_worker.js")).find(|path| path.is_file()).unwrap()
}

fn start() -> BTreeMap<&'static str, OsString> {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let port = listener.local_addr().unwrap().port();
    std::thread::spawn(move || {
        for client in listener.incoming().flatten() {
            // A client may be killed at any time.
            std::thread::spawn(move || drop(serve(&client)));
        }
    });
    let folder = cache().join("shared-solc");
    provide_script(&folder.join("node"), include_str!("shared_solc.sh"));
    let path = env::join_paths([folder].into_iter().chain(env::split_paths(&env::var_os("PATH").unwrap()))).unwrap();
    BTreeMap::from([
        ("PATH", path),
        ("SHARED_SOLC_NODE", on_path("node").unwrap().into()),
        ("SHARED_SOLC_PORT", port.to_string().into()),
        ("SHARED_SOLC_FOLDER", default_cache().join("solc").into()),
    ])
}

fn serve(mut client: &TcpStream) -> io::Result<()> {
    client.set_nodelay(true)?;
    let mut requests = BufReader::new(client);
    let release = read_line(&mut requests)?.trim().to_owned();
    // Any local user can connect, and must not choose the code that runs.
    if !release.split('.').all(|number| number.parse::<u8>().is_ok()) {
        return Err(io::ErrorKind::InvalidInput.into());
    }
    client.write_all(with_worker(&release, |worker| Ok(worker.greeting.clone()))?.as_bytes())?;
    loop {
        let request = read_line(&mut requests)?;
        client.write_all(with_worker(&release, |worker| worker.compile(&request))?.as_bytes())?;
    }
}

/// Runs `work` on an idle worker, or else on a new one.
fn with_worker(release: &str, work: impl FnOnce(&mut Worker) -> io::Result<String>) -> io::Result<String> {
    let idle = IDLE.lock().unwrap().get_mut(release).and_then(Vec::pop);
    let mut worker = idle.map_or_else(|| Worker::start(release), Ok)?;
    let answer = work(&mut worker)?;
    IDLE.lock().unwrap().entry(release.to_owned()).or_default().push(worker);
    Ok(answer)
}

struct Worker {
    process: Child,
    answers: BufReader<ChildStdout>,
    /// Its first line, which has its version.
    greeting: String,
}

impl Worker {
    fn start(release: &str) -> io::Result<Self> {
        let mut node = Command::new("node");
        node.arg(worker_script()).arg(default_cache().join("solc").join(release).join("node_modules/solc"));
        let mut process = node.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null()).spawn()?;
        let mut answers = BufReader::new(process.stdout.take().unwrap());
        Ok(Self { greeting: read_line(&mut answers)?, process, answers })
    }

    fn compile(&mut self, request: &str) -> io::Result<String> {
        self.process.stdin.as_mut().unwrap().write_all(request.as_bytes())?;
        read_line(&mut self.answers)
    }
}

/// A whole line, with its line break.
fn read_line(reader: &mut impl BufRead) -> io::Result<String> {
    let mut line = String::new();
    reader.read_line(&mut line)?;
    if line.ends_with('\n') { Ok(line) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}
