//! [`WebSocket`] sends requests to a node with a `ws` or `wss` URL, one at a time. It reconnects after any failure, so that a late
//! response is never taken for that of the next request.

use super::{
    endpoint::{Secret, USER_AGENT},
    failure::Failure,
    http::Reply,
};
use base64::{Engine, engine::general_purpose::STANDARD};
use percent_encoding::percent_decode_str;
use reqwest::Url;
use std::{
    cell::Cell,
    io::ErrorKind,
    net::TcpStream,
    time::{Duration, Instant},
};
use tungstenite::{ClientRequestBuilder, Error, HandshakeError, Message, stream::MaybeTlsStream};

type Connection = Box<tungstenite::WebSocket<MaybeTlsStream<TcpStream>>>;

pub(super) struct WebSocket {
    /// The URL without its credentials.
    url: Url,
    auth: Option<Secret>,
    connection: Cell<Option<Connection>>,
}

impl WebSocket {
    pub(super) fn new(url: &Url, auth: Option<&Secret>) -> Self {
        let credentials = format!("{}:{}", url.username(), url.password().unwrap_or_default());
        let basic = || Secret(format!("Basic {}", STANDARD.encode(Vec::from_iter(percent_decode_str(&credentials)))));
        let (auth, mut url) = (auth.cloned().or_else(|| (credentials != ":").then(basic)), url.clone());
        // Both fail only for a URL without a host.
        let _ = (url.set_username(""), url.set_password(None));
        Self { url, auth, connection: Cell::new(None) }
    }

    pub(super) fn send(&self, body: &str, timeout: Duration) -> Result<Reply, Failure> {
        let (start, slow) = (Instant::now(), Failure::Slow(timeout.as_secs()));
        let failure = |error: Error| match error {
            Error::Io(error) if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) => slow,
            Error::Http(response) => Failure::of(response.status().as_u16(), None),
            _ => Failure::Down,
        };
        let mut connection = self.connection.take().map_or_else(|| self.connect(timeout), Ok).map_err(failure)?;
        connection.send(Message::text(body)).map_err(failure)?;
        while start.elapsed() < timeout {
            if let message @ (Message::Text(_) | Message::Binary(_)) = connection.read().map_err(failure)? {
                self.connection.set(Some(connection));
                return Ok(Reply { status: 200, retry_after: None, body: message.into_data().into() });
            }
        }
        Err(slow)
    }

    fn connect(&self, timeout: Duration) -> Result<Connection, Error> {
        let addresses = self.url.socket_addrs(|| None)?;
        let stream = addresses.iter().find_map(|address| TcpStream::connect_timeout(address, timeout).ok());
        let stream = stream.ok_or(Error::ConnectionClosed)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(timeout))?;
        stream.set_write_timeout(Some(timeout))?;
        let mut request = ClientRequestBuilder::new(self.url.as_str().parse()?).with_header("User-Agent", USER_AGENT);
        if let Some(auth) = &self.auth {
            request = request.with_header("Authorization", &auth.0);
        }
        match tungstenite::client_tls(request, stream) {
            Ok((connection, _)) => Ok(Box::new(connection)),
            Err(HandshakeError::Failure(error)) => Err(error),
            Err(HandshakeError::Interrupted(_)) => Err(Error::Io(ErrorKind::TimedOut.into())),
        }
    }
}
