//! A source against a scripted WebSocket node on loopback.

use super::*;
use crate::fork::reads::with_last_miss;
use alloy_primitives::{Address, B256, U256};
use std::{
    net::TcpListener,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};
use tungstenite::{
    Message,
    handshake::server::{ErrorResponse, Request, Response},
};

/// A node that has only the state of its latest block, in which each slot holds the block's number. It needs the credentials `a:b@`,
/// and hangs up after each slot.
fn node(latest: Arc<AtomicU64>) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let address = listener.local_addr().unwrap().to_string();
    #[allow(clippy::result_large_err, reason = "the type of tungstenite's callback")]
    let check = |request: &Request, response: Response| match request.headers().get("authorization") {
        Some(value) if value == "Basic YTpiQA==" => Ok(response),
        _ => Err::<_, ErrorResponse>(Response::builder().status(401).body(None).unwrap()),
    };
    std::thread::spawn(move || {
        for (stream, latest) in listener.incoming().flatten().zip(std::iter::repeat(latest)) {
            let Ok(mut socket) = tungstenite::accept_hdr(stream, check) else { continue };
            std::thread::spawn(move || {
                while let Ok(message) = socket.read() {
                    let Ok(request) = serde_json::from_slice::<Value>(&message.into_data()) else { continue };
                    let (key, value) = answer(&request, json!(U64::from(latest.load(Ordering::SeqCst))));
                    socket.send(Message::Ping(Vec::new().into())).unwrap();
                    socket.send(Message::text(json!({ "jsonrpc": "2.0", "id": 1, key: value }).to_string())).unwrap();
                    if request["method"] == "eth_getStorageAt" {
                        // Waits for the pong, since unread input would reset the connection.
                        return drop(socket.read());
                    }
                }
            });
        }
    });
    address
}

fn answer(request: &Value, latest: Value) -> (&'static str, Value) {
    let result = match (request["method"].as_str().unwrap(), &request["params"]) {
        ("eth_chainId", _) => json!("0x1"),
        (GET_BLOCK, params) => {
            json!({ "number": params[0], "hash": B256::ZERO, "timestamp": "0x1", "miner": Address::ZERO, "gasLimit": "0x1" })
        }
        ("eth_getStorageAt", params) if params[2] != latest => {
            return ("error", json!({ "code": -32000, "message": "missing trie node" }));
        }
        _ => latest,
    };
    ("result", result)
}

#[test]
fn the_latest_block_stays_until_the_node_prunes_it() {
    let (latest, cache) = (Arc::new(AtomicU64::new(5)), tempfile::tempdir().unwrap());
    let (address, timeout) = (node(latest.clone()), Duration::from_secs(60));
    let limits = Limits { per_second: 1, per_second_on_loopback: u64::MAX, max_requests: 100, timeout };
    let open = |user: &str| {
        Source::of_node(format!("ws://{user}{address}").parse().unwrap(), None, limits, cache.path(), None)
    };
    assert!(open("").block(None, None).unwrap_err().to_string().contains("HTTP status 401"));

    let source = open("a:b%40@");
    let read = |slot: u8| with_last_miss(|| source.block(None, None).unwrap().slot(Address::ZERO, U256::from(slot)));
    assert_eq!(read(0), (U256::from(5), None));
    latest.store(200, Ordering::SeqCst);
    assert_eq!(read(0), (U256::from(5), None));
    assert!(read(1).1.unwrap().to_string().contains("no longer has the state"));
    assert_eq!(read(1), (U256::from(200), None));
}
