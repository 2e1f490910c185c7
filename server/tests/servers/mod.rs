//! Servers for corpus sync, on loopback. Those that are not on PATH are fetched once, into the test cache:
//!
//! ```text
//! <cache>/
//!   nats-server/usr/sbin/nats-server     Debian's package, unpacked
//!   pypi/moto-server--5.2.5/bin/         an emulator of S3 and Google Cloud Storage, from PyPI
//!   npm/azurite-3.37.0/node_modules/     an emulator of Azure, from npm
//! ```

#![allow(dead_code, reason = "each test uses a part")]

#[allow(dead_code, unreachable_pub, reason = "the engine's tests use it too")]
#[path = "../../../tests/support/cache.rs"]
mod cache;
#[allow(unreachable_pub, reason = "other tests use it too")]
#[path = "../../../tests/support/debian.rs"]
mod debian;
#[allow(unreachable_pub, reason = "other tests use it too")]
#[path = "../../../tests/support/npm.rs"]
mod npm;
#[allow(unreachable_pub, reason = "the engine's tests use it too")]
#[path = "../../../tests/support/poll.rs"]
pub(crate) mod poll;
#[allow(unreachable_pub, reason = "other tests use it too")]
#[path = "../../../tests/support/pypi.rs"]
mod pypi;
#[allow(unreachable_pub, reason = "other tests use it too")]
#[path = "../../../tests/support/search_path.rs"]
mod search_path;
#[allow(dead_code, unreachable_pub, reason = "other tests use it too")]
#[path = "../../../tests/support/tools.rs"]
mod tools;

pub(crate) mod operator;
mod process;
pub(crate) mod proxy;

pub(crate) use process::Server;

use search_path::on_path;
use std::{
    io::{Read, Write},
    net::TcpStream,
    path::{Path, PathBuf},
    process::Command,
};

const MOTO: &str = "moto[server]==5.2.5";
const AZURITE: &str = "azurite@3.37.0";

/// The bucket permissions that `docs/fleet.md` lists.
pub(crate) const READS: &[&str] = &["s3:ListBucket", "s3:GetObject"];
pub(crate) const FUZZES: &[&str] = &["s3:ListBucket", "s3:GetObject", "s3:PutObject", "s3:DeleteObject"];

/// A NATS server with JetStream, which keeps its streams in a folder.
pub(crate) fn nats(folder: &Path) -> Server {
    nats_configured(folder, "")
}

/// The same, with a configuration file.
pub(crate) fn nats_configured(folder: &Path, configuration: &str) -> Server {
    let file = folder.join("nats.conf");
    std::fs::write(&file, configuration).unwrap();
    Server::start(with_jetstream(Command::new(nats_server()), folder, &file))
}

/// A NATS server with the users of `docs/fleet.md`: `fuzzer:f` may do everything, and `reader:r` may only read.
pub(crate) fn nats_with_roles(folder: &Path) -> Server {
    let page = include_str!("../../../docs/fleet.md");
    let (_, configuration) = page.split_once("```text\nauthorization").unwrap();
    let configuration = configuration.split_once("```").unwrap().0.replace("$FUZZER", "f").replace("$READER", "r");
    nats_configured(folder, &format!("authorization{configuration}"))
}

/// Adds the arguments that enable JetStream with its store in a folder.
fn with_jetstream(mut command: Command, folder: &Path, configuration: &Path) -> Command {
    // With the port -1, the system chooses one.
    command.args(["-js", "-a", "127.0.0.1", "-p", "-1", "-sd"]).arg(folder).arg("-c").arg(configuration);
    command
}

/// A command that runs its further arguments with a tmpfs of this size on the folder. Needs user namespaces.
pub(crate) fn on_small_disk(folder: &Path, bytes: u64) -> Command {
    let unshared = ["--user", "--map-root-user", "--mount", "--kill-child", "sh", "-c"];
    let mount = format!("mount -t tmpfs -o size={bytes} tmpfs \"$0\"");
    let tried = Command::new("unshare").args(unshared).arg(&mount).arg(folder).output();
    let is_allowed = tried.as_ref().is_ok_and(|output| output.status.success());
    assert!(is_allowed, "cannot mount a tmpfs; allow user namespaces, or pass `--skip full_disk`: {tried:?}");
    let mut command = Command::new("unshare");
    command.args(unshared).arg(format!("{mount} && exec \"$@\"")).arg(folder);
    command
}

/// A NATS server whose store is a private tmpfs of this size.
pub(crate) fn nats_on_small_disk(folder: &Path, bytes: u64) -> Server {
    let configuration = tempfile::NamedTempFile::new().unwrap();
    // The server would otherwise see at its start that the disk is small, and refuse streams that could become larger.
    std::fs::write(&configuration, "jetstream { max_file_store: 4GB, max_memory_store: 256MB }").unwrap();
    let mut command = on_small_disk(folder, bytes);
    command.arg(nats_server());
    Server::start(with_jetstream(command, folder, configuration.path()))
}

/// The executable of NATS.
fn nats_server() -> PathBuf {
    on_path("nats-server").unwrap_or_else(|| debian::unpacked("nats-server", &[]).join("usr/sbin/nats-server"))
}

/// An S3 emulator with an empty bucket.
pub(crate) fn s3(bucket: &str) -> Server {
    with_bucket(moto(None), bucket)
}

/// A Google Cloud Storage emulator with an empty bucket.
pub(crate) fn google(bucket: &str) -> Server {
    let mut python = Command::new(pypi::python(MOTO, "moto.server"));
    python.args(["-c", include_str!("google.py"), "0"]);
    with_bucket(Server::start(python), bucket)
}

/// Creates an empty bucket, without authentication.
fn with_bucket(server: Server, bucket: &str) -> Server {
    let host = format!("127.0.0.1:{}", server.port());
    let (mut stream, mut answer) = (TcpStream::connect(&host).unwrap(), String::new());
    write!(stream, "PUT /{bucket} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n").unwrap();
    stream.read_to_string(&mut answer).unwrap();
    assert_eq!(answer.split(' ').nth(1), Some("200"), "{answer}");
    server
}

/// An S3 emulator with a user for each list of permissions. Returns each user's key id and secret.
pub(crate) fn s3_with_roles<const USERS: usize>(bucket: &str, may: [&[&str]; USERS]) -> (Server, [[String; 2]; USERS]) {
    // Authentication starts after the setup: one request for the bucket, and three for each user.
    let server = moto(Some(1 + 3 * USERS));
    let make = "import boto3, json, sys
_, endpoint, bucket, *users = sys.argv
open = lambda what: boto3.client(what, endpoint_url=endpoint, region_name='us-east-1', aws_access_key_id='test', aws_secret_access_key='test')
open('s3').create_bucket(Bucket=bucket)
iam = open('iam')
for number, actions in enumerate(users):
    name = f'user-{number}'
    policy = {'Version': '2012-10-17', 'Statement': [{'Effect': 'Allow', 'Action': actions.split(), 'Resource': '*'}]}
    iam.create_user(UserName=name)
    iam.put_user_policy(UserName=name, PolicyName=name, PolicyDocument=json.dumps(policy))
    key = iam.create_access_key(UserName=name)['AccessKey']
    print(key['AccessKeyId'], key['SecretAccessKey'])
";
    let mut python = Command::new(pypi::python(MOTO, "moto.server"));
    python.args(["-c", make, &format!("http://127.0.0.1:{}", server.port()), bucket]);
    let output = python.args(may.map(|actions| actions.join(" "))).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    let text = String::from_utf8(output.stdout).unwrap();
    let mut words = text.split_whitespace().map(str::to_owned);
    let keys = std::array::from_fn(|_| std::array::from_fn(|_| words.next().unwrap()));
    (server, keys)
}

/// An S3 emulator that requires authentication after this many requests, or never.
fn moto(without_keys: Option<usize>) -> Server {
    let mut command = Command::new(pypi::python(MOTO, "moto.server"));
    command.args(["-m", "moto.server", "-H", "127.0.0.1", "-p", "0"]);
    command.envs(without_keys.map(|count| ("INITIAL_NO_AUTH_ACTION_COUNT", count.to_string())));
    Server::start(command)
}

/// An Azure emulator with an empty container in its default account.
pub(crate) fn azure(container: &str) -> Server {
    let executable =
        on_path("azurite-blob").unwrap_or_else(|| npm::package(AZURITE).with_file_name(".bin/azurite-blob"));
    let mut command = Command::new(&executable);
    command.args(["--blobHost", "127.0.0.1", "--blobPort", "0"]);
    command.args(["--silent", "--skipApiVersionCheck", "--inMemoryPersistence", "--disableTelemetry"]);
    let server = Server::start(command);
    // "Create Container", signed with the emulator's shared key.
    let create = r"const [, constants, port, container] = process.argv;
        const { EMULATOR_ACCOUNT_NAME: account, EMULATOR_ACCOUNT_KEY: key } = require(constants);
        const date = new Date().toUTCString();
        const signed = `PUT${'\n'.repeat(12)}x-ms-date:${date}\n/${account}/${account}/${container}\nrestype:container`;
        const signature = require('crypto').createHmac('sha256', key).update(signed).digest('base64');
        const headers = { 'x-ms-date': date, authorization: `SharedKey ${account}:${signature}` };
        fetch(`http://127.0.0.1:${port}/${account}/${container}?restype=container`, { method: 'PUT', headers })
            .then(async (answer) => assert(answer.ok, await answer.text()));";
    let mut node = Command::new("node");
    node.args(["-e", create]).arg(executable.canonicalize().unwrap().with_file_name("utils/constants.js"));
    let output = node.args([&server.port().to_string(), container]).output().unwrap();
    assert!(output.status.success(), "{output:?}");
    server
}
