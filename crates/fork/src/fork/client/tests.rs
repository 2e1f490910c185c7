//! The client against a scripted server on loopback.

use super::*;
use crate::fork::{http::may_follow, throttle::Limits};
use serde_json::json;
use std::{
    io::{BufRead, BufReader, Read, Write},
    net::TcpListener,
    sync::mpsc,
};

const SEVEN: (&str, &str) = ("200 OK", r#"{"jsonrpc":"2.0","id":1,"result":7}"#);

/// The result of one call, and the head of each request. A reply is a status line with headers, and a body.
fn call(replies: &[(&'static str, &'static str)], timeout: u64) -> (Result<u64, Failure>, Vec<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = format!("http://{}/key", listener.local_addr().unwrap()).parse().unwrap();
    let (replies, (send, heads)) = (replies.to_vec(), mpsc::channel());
    std::thread::spawn(move || {
        for ((status, body), stream) in replies.into_iter().zip(listener.incoming().flatten()) {
            let mut reader = BufReader::new(&stream);
            let lines = reader.by_ref().lines().map_while(Result::ok).take_while(|line| !line.is_empty());
            send.send(Vec::from_iter(lines).join("\n")).unwrap();
            serde_json::Deserializer::from_reader(reader).into_iter::<Value>().next();
            let head = format!("HTTP/1.1 {status}\r\nconnection: close\r\ncontent-length: {}", body.len());
            write!(&stream, "{head}\r\n\r\n{body}").unwrap();
        }
    });
    let timeout = Duration::from_secs(timeout);
    let limits = Limits { per_second: 1, per_second_on_loopback: u64::MAX, max_requests: 100, timeout };
    let throttle = Throttle::new(limits, true);
    let result = Client::new(&url, None, &throttle).unwrap().call("eth_chainId", &json!([]));
    (result, heads.try_iter().collect())
}

#[test]
fn passing_failures_are_retried_and_each_request_names_the_client() {
    let limit = ("429 Limit", r#"{"jsonrpc":"2.0","id":1,"error":{"code":-32029,"message":"Wait"}}"#);
    let lag = ("200 OK", r#"{"jsonrpc":"2.0","id":1,"error":{"code":-32000,"message":"header not found"}}"#);
    let (result, heads) = call(&[limit, ("503 Busy", "busy"), lag, SEVEN], 60);
    assert_eq!((result, heads.len()), (Ok(7), 4));
    assert!(heads.iter().all(|head| head.contains("user-agent: bellwether/")), "{heads:?}");
}

#[test]
fn a_rejected_key_is_not_retried() {
    assert_eq!(call(&[("401 Who", ""), SEVEN], 60).0, Err(Failure::Http(401)));
}

#[test]
fn retry_after_is_honoured_unless_it_is_too_long() {
    assert_eq!(call(&[("429 Limit\r\nretry-after: 1", ""), SEVEN], 60).0, Ok(7));
    for head in ["429 Limit\r\nretry-after: 3600", "429 Limit\r\nretry-after: 18446744073709551615"] {
        assert_eq!(call(&[(head, ""), SEVEN], 60).0, Err(Failure::RateLimited));
    }
}

#[test]
fn a_redirect_is_followed_only_to_the_same_node() {
    let (result, heads) = call(&[("308 Moved\r\nlocation: /new", ""), SEVEN], 60);
    assert!(result == Ok(7) && heads[1].starts_with("POST /new "), "{heads:?}");
    let follows = |from: &str, to: &str| may_follow(&from.parse().unwrap(), &to.parse().unwrap());
    assert!(follows("http://a.test/key", "https://a.test/key"));
    for other in ["https://b.test/key", "http://a.test/key", "https://a.test:8443/key"] {
        assert!(!follows("https://a.test/key", other), "{other}");
    }
}
