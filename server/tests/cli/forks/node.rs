//! A real anvil with Uniswap, WETH and Safe, behind a relay that records requests and can misbehave. Both listen on loopback.

use crate::support::{forge::forge_command, npm::package, poll::poll, search_path::on_path};
use serde_json::{Value, json};
use std::{
    fs,
    io::{BufRead, BufReader, Read, Write},
    net::{TcpListener, TcpStream},
    path::{Path, PathBuf},
    process::{Child, Command},
    sync::{Arc, LazyLock, Mutex},
};
use tempfile::TempDir;

pub(super) const SOLC: &str = "0.8.30";
/// The secret that the relay expects in its URL or in a header.
pub(super) const KEY: &str = "s3cr3tK";
const OWNER: &str = "0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266";
const MARKET: &str = "0x5FbDB2315678afecb367f032d93F642f64180aa3";
const WETH: &str = "0xa16E02E87b7454126E5E10d957A927A7F5B5d2be";
const DEPOSIT: &str = "0xd0e30db0";
const ARTIFACTS: [(&str, &str); 6] = [
    ("@uniswap/v2-periphery@1.1.0-beta.0", "build/WETH9.json"),
    ("@uniswap/v2-core@1.0.1", "build/ERC20.json"),
    ("@uniswap/v2-core@1.0.1", "build/UniswapV2Factory.json"),
    ("@uniswap/v3-core@1.0.1", "artifacts/contracts/UniswapV3Factory.sol/UniswapV3Factory.json"),
    ("@safe-global/safe-contracts@1.4.1", "build/artifacts/contracts/Safe.sol/Safe.json"),
    ("@safe-global/safe-contracts@1.4.1", "build/artifacts/contracts/proxies/SafeProxy.sol/SafeProxy.json"),
];

pub(super) static MARKET_CODE: LazyLock<String> = LazyLock::new(|| {
    let constants = ARTIFACTS.map(|(pin, file)| {
        let artifact: Value = serde_json::from_slice(&fs::read(package(pin).join(file)).unwrap()).unwrap();
        let code = artifact["bytecode"].as_str().unwrap().trim_start_matches("0x");
        format!("bytes constant {} = hex\"{code}\";\n", Path::new(file).file_stem().unwrap().display())
    });
    let folder = tempfile::tempdir().unwrap();
    for (name, text) in [
        ("foundry.toml", "[profile.default]\nsrc = '.'"),
        ("Code.sol", &constants.concat()),
        ("Interfaces.sol", include_str!("Interfaces.sol")),
        ("Market.sol", include_str!("Market.sol")),
    ] {
        fs::write(folder.path().join(name), text).unwrap();
    }
    let output = forge_command(folder.path(), &[SOLC]).args(["inspect", "Market", "bytecode"]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap().trim().to_owned()
});

/// What the relay does in place of asking anvil.
#[derive(Debug, Clone)]
pub(super) enum Fault {
    Silence,
    Status(u16),
    Garbage,
    Result(Value),
    Error(&'static str),
}

#[derive(Default)]
struct Relay {
    /// anvil's address while it runs.
    upstream: Option<String>,
    requests: Vec<String>,
    /// With the method that it applies to, and how many more times.
    fault: Option<(&'static str, Fault, usize)>,
}

pub(super) struct Node {
    anvil: Child,
    folder: TempDir,
    relay: Arc<Mutex<Relay>>,
    pub(super) url: String,
    /// The lines of a `.env` with its URL, the hash of block 2, and that of the second transaction in block 3.
    pub(super) variables: String,
}

impl Node {
    pub(super) fn start() -> Self {
        let (code, folder) = (&*MARKET_CODE, tempfile::tempdir().unwrap());
        let log = folder.path().join("log");
        let options =
            "--port 0 --chain-id 1 --no-mining --gas-limit 100000000 --disable-code-size-limit --dump-state state.json";
        let mut command = Command::new(on_path("anvil").unwrap_or_else(download_anvil));
        command.args(options.split(' ')).current_dir(&folder).env("HOME", folder.path());
        let anvil = command.stdout(fs::File::create(&log).unwrap()).spawn().unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let url = format!("http://{}/{KEY}", listener.local_addr().unwrap());
        let mut node = Self { anvil, folder, relay: Arc::default(), url, variables: String::new() };

        let address = poll("anvil to listen", || {
            Some(fs::read_to_string(&log).ok()?.split_once("Listening on ")?.1.split_once('\n')?.0.to_owned())
        });
        node.variables = format!("NODE_URL={}\n{}", node.url, populate(&address, code));
        node.relay.lock().unwrap().upstream = Some(address);
        let relay = node.relay.clone();
        std::thread::spawn(move || {
            for (stream, relay) in listener.incoming().flatten().zip(std::iter::repeat(relay)) {
                std::thread::spawn(move || serve(&stream, &relay));
            }
        });
        node
    }

    /// anvil's own host and port.
    pub(super) fn address(&self) -> String {
        self.relay.lock().unwrap().upstream.clone().unwrap()
    }

    /// Stops anvil, and returns its state file. The relay keeps its port, and hangs up from now on.
    pub(super) fn stop(&mut self) -> PathBuf {
        self.relay.lock().unwrap().upstream = None;
        assert!(Command::new("sh").args(["-c", &format!("kill {}", self.anvil.id())]).status().unwrap().success());
        self.anvil.wait().unwrap();
        self.folder.path().join("state.json")
    }

    pub(super) fn fail(&self, method: &'static str, fault: Fault, times: usize) {
        self.relay.lock().unwrap().fault = Some((method, fault, times));
    }

    /// The method and the parameters of each request since the last call.
    pub(super) fn take_requests(&self) -> Vec<String> {
        std::mem::take(&mut self.relay.lock().unwrap().requests)
    }
}

fn download_anvil() -> PathBuf {
    let packages = package("@foundry-rs/anvil@1.7.1").parent().unwrap().read_dir().unwrap();
    packages.map(|entry| entry.unwrap().path().join("bin/anvil")).find(|path| path.is_file()).unwrap()
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.anvil.kill().and_then(|()| self.anvil.wait());
    }
}

/// Mines three blocks, and returns the variables with their hashes.
fn populate(address: &str, code: &str) -> String {
    let call = |method: &str, params: Value| {
        let reply = post(address, &json!({ "jsonrpc": "2.0", "id": 1, "method": method, "params": params })).unwrap();
        reply.get("result").unwrap_or_else(|| panic!("{reply}")).clone()
    };
    let mut receipts = Vec::new();
    for block in
        [&[(None, 0, code)][..], &[(Some(MARKET), 300, "0x")], &[(Some(WETH), 1, DEPOSIT), (Some(WETH), 2, DEPOSIT)]]
    {
        let hashes = Vec::from_iter(block.iter().map(|(to, ether, data)| {
            let value = format!("{:#x}", ether * 10_u128.pow(18));
            call(
                "eth_sendTransaction",
                json!([{ "from": OWNER, "to": to, "value": value, "data": data, "gas": "0x2800000" }]),
            )
        }));
        call("evm_mine", json!([]));
        receipts.extend(hashes.iter().map(|hash| call("eth_getTransactionReceipt", json!([hash]))));
    }
    assert!(receipts.iter().all(|receipt| receipt["status"] == "0x1"), "{receipts:?}");
    format!("HASH_2={}\nSECOND={}\n", receipts[1]["blockHash"], receipts[3]["transactionHash"])
}

fn serve(mut stream: &TcpStream, relay: &Mutex<Relay>) -> Option<()> {
    let (head, request) = receive(stream)?;
    if !head.contains(KEY) {
        return send(stream, "HTTP/1.1 401 Unauthorized", "");
    }
    let mut state = relay.lock().unwrap();
    state.requests.push(format!("{} {}", request["method"].as_str()?, request["params"]));
    let upstream = state.upstream.clone()?;
    let fault = state.fault.as_mut().filter(|(method, _, times)| request["method"] == *method && *times > 0);
    let fault = fault.map(|(_, fault, times)| {
        *times -= 1;
        fault.clone()
    });
    drop(state);
    let reply = |key: &str, value| json!({ "jsonrpc": "2.0", "id": request["id"], key: value }).to_string();
    let (status, body) = match fault {
        None => (200, post(&upstream, &request)?.to_string()),
        Some(Fault::Silence) => return stream.read_exact(&mut [0]).ok(),
        Some(Fault::Status(status)) => (status, KEY.to_owned()),
        Some(Fault::Garbage) => (200, format!("<html>{KEY}")),
        Some(Fault::Result(value)) => (200, reply("result", value)),
        Some(Fault::Error(message)) => {
            (200, reply("error", json!({ "code": -32000, "message": format!("{message} {KEY}") })))
        }
    };
    send(stream, &format!("HTTP/1.1 {status} Reply"), &body)
}

fn post(address: &str, request: &Value) -> Option<Value> {
    let stream = TcpStream::connect(address).ok()?;
    send(&stream, &format!("POST / HTTP/1.1\r\nhost: {address}"), &request.to_string())?;
    Some(receive(&stream)?.1)
}

fn send(mut stream: &TcpStream, head: &str, body: &str) -> Option<()> {
    let fields = format!("connection: close\r\ncontent-type: application/json\r\ncontent-length: {}", body.len());
    stream.write_all(format!("{head}\r\n{fields}\r\n\r\n{body}").as_bytes()).ok()
}

/// The head and the body of a message.
fn receive(stream: &TcpStream) -> Option<(String, Value)> {
    let mut reader = BufReader::new(stream);
    let head = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty()).collect();
    Some((head, serde_json::Deserializer::from_reader(reader).into_iter().next()?.ok()?))
}
