//! A [`Server`] is a process that listens on a loopback port of the system's choice. Clients reach it through a proxy,
//! which holds their port while the process restarts.

use super::{poll::poll, proxy::Proxy};
use std::{
    fs,
    process::{Child, Command},
};

/// A server process, killed on drop.
pub(crate) struct Server {
    command: Command,
    child: Child,
    proxy: Proxy,
}

impl Server {
    /// Starts a command that prints `127.0.0.1:PORT` once it listens.
    pub(super) fn start(mut command: Command) -> Self {
        let (child, port) = spawn(&mut command);
        Self { command, child, proxy: Proxy::before(port) }
    }

    pub(crate) fn port(&self) -> u16 {
        self.proxy.port()
    }

    pub(crate) fn kill(&mut self) {
        self.proxy.forward_to(None);
        self.child.kill().unwrap();
        self.child.wait().unwrap();
    }

    /// Restarts it with the same port and data.
    pub(crate) fn restart(&mut self) {
        let (child, port) = spawn(&mut self.command);
        self.child = child;
        self.proxy.forward_to(Some(port));
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.proxy.forward_to(None);
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// Starts the command, and waits for its port.
fn spawn(command: &mut Command) -> (Child, u16) {
    let (file, log) = tempfile::NamedTempFile::new().unwrap().into_parts();
    let mut child = command.stdout(file.try_clone().unwrap()).stderr(file).spawn().unwrap();
    let port = poll("the server's port", || {
        let status = child.try_wait().unwrap();
        let output = String::from_utf8_lossy(&fs::read(&log).unwrap()).into_owned();
        assert_eq!(status, None, "{command:?} ended: {output}");
        announced_port(&output)
    });
    (child, port)
}

fn announced_port(output: &str) -> Option<u16> {
    let numbers = output.split("127.0.0.1:").skip(1).filter_map(|rest| rest.split_once(char::is_whitespace));
    // Azurite first repeats the port that it was given.
    numbers.filter_map(|(number, _)| number.parse().ok()).find(|port| *port != 0)
}
