//! A server that gives scripted responses to the Stripe client.

#![allow(clippy::unwrap_used, clippy::expect_used, clippy::panic, reason = "test support")]

use super::{Stripe, StripeConfig};
use crate::payment::{Authorize, CaptureMode, IdempotencyKey, Operation};
use secrecy::SecretString;
use shop::{Currency, Money};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;

/// Starts a server that reads one request, answers these bytes, and then keeps the connection open or closes
/// it.
pub async fn server(answer: Vec<u8>, hang: bool) -> (Stripe, tokio::task::JoinHandle<String>) {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let stripe = adapter(format!("http://{}", listener.local_addr().unwrap()), hang);
    let request = tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        let mut request = Vec::new();
        let mut buffer = [0; 4096];
        while !String::from_utf8_lossy(&request).contains("expand") {
            let read = stream.read(&mut buffer).await.unwrap();
            assert!(read > 0, "a whole request");
            request.extend_from_slice(&buffer[..read]);
        }
        // The client may close the connection early.
        let _ = stream.write_all(&answer).await;
        if hang {
            tokio::time::sleep(Duration::from_secs(30)).await;
        }
        String::from_utf8(request).unwrap()
    });
    (stripe, request)
}

pub fn http(status: &str, body: &str) -> Vec<u8> {
    format!("HTTP/1.1 {status}\r\ncontent-length: {}\r\n\r\n{body}", body.len()).into_bytes()
}

pub fn authorize() -> Authorize {
    Authorize {
        key: IdempotencyKey::new("pay_1", Operation::Authorize, 1),
        attempt_id: "pay_1".to_owned(),
        order_id: "ord_1".to_owned(),
        amount: Money::new(1998, Currency::EUR),
        method: "pm_card_visa".to_owned(),
        capture: CaptureMode::Manual,
        confirm_key: None,
        return_path: None,
        traceparent: Some("00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01".to_owned()),
    }
}

/// The deadline is short where no response will come, and otherwise long enough for a slow machine.
pub(super) fn adapter(base_url: String, in_vain: bool) -> Stripe {
    let config = StripeConfig::new("stripe", base_url, SecretString::from("sk_canary"));
    let total_timeout = if in_vain { Duration::from_millis(500) } else { Duration::from_secs(20) };
    Stripe::new(StripeConfig { total_timeout, ..config }).unwrap()
}
