//! A TCP [`Proxy`] that keeps its port through an outage or a restart of its server.

use std::{
    io::{Read, Write},
    net::{Shutdown, TcpListener, TcpStream},
    sync::{Arc, Mutex},
};

/// The server's port; `None` during an outage.
type Upstream = Mutex<Option<u16>>;

/// Forwards a loopback port to a server.
pub(crate) struct Proxy {
    port: u16,
    upstream: Arc<Upstream>,
}

impl Proxy {
    /// Starts forwarding to this port.
    pub(crate) fn before(server: u16) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let upstream = Arc::new(Mutex::new(Some(server)));
        let proxy = Self { port: listener.local_addr().unwrap().port(), upstream: upstream.clone() };
        std::thread::spawn(move || {
            for client in listener.incoming().flatten() {
                // During an outage, new connections are dropped.
                let Some(server) = connect(&upstream) else { continue };
                for (from, to) in [(&client, &server), (&server, &client)] {
                    let (from, to, upstream) = (from.try_clone().unwrap(), to.try_clone().unwrap(), upstream.clone());
                    std::thread::spawn(move || carry(from, to, &upstream));
                }
            }
        });
        proxy
    }

    pub(crate) fn port(&self) -> u16 {
        self.port
    }

    /// Changes the server's port. `None` starts an outage, which also breaks open connections.
    pub(crate) fn forward_to(&self, server: Option<u16>) {
        *self.upstream.lock().unwrap() = server;
    }
}

fn connect(upstream: &Upstream) -> Option<TcpStream> {
    let port = (*upstream.lock().unwrap())?;
    TcpStream::connect(("127.0.0.1", port)).ok()
}

/// Copies bytes until either side closes or an outage starts.
fn carry(mut from: TcpStream, mut to: TcpStream, upstream: &Upstream) {
    let _ = to.set_nodelay(true);
    let mut bytes = [0; 1 << 14];
    while let Ok(count @ 1..) = from.read(&mut bytes) {
        let is_outage = upstream.lock().unwrap().is_none();
        if is_outage || to.write_all(&bytes[..count]).is_err() {
            break;
        }
    }
    // The other direction may still hold the peer's last words, such as the reason why it hangs up.
    let _ = to.shutdown(Shutdown::Write);
}
