//! An SMTP server (RFC 5321) that counts messages and discards them.
//!
//! It has two commands of its own. `XCOUNT` returns the number of accepted messages, and of their different
//! recipients. `XPDFS` returns the number of messages with a PDF.

use std::collections::HashSet;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, ensure};
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Mutex;

/// With its line break (section 4.5.3.1.6).
const MAX_LINE_BYTES: u64 = 1_000;
/// More than the sandbox has payments.
const MAX_RECIPIENTS: usize = 1_000_000;

#[derive(Default)]
struct Accepted {
    messages: u64,
    with_pdf: u64,
    recipients: HashSet<Vec<u8>>,
}

pub async fn serve(listener: TcpListener, latency: Duration) -> Result<()> {
    let accepted = Arc::new(Mutex::new(Accepted::default()));
    loop {
        let (stream, _) = listener.accept().await?;
        // A session that fails shows in the counts.
        tokio::spawn(session(stream, latency, accepted.clone()));
    }
}

async fn session(stream: TcpStream, latency: Duration, accepted: Arc<Mutex<Accepted>>) -> Result<()> {
    stream.set_nodelay(true)?;
    let mut stream = BufReader::new(stream);
    let mut line = Vec::new();
    let mut recipient = None;
    stream.write_all(b"220 localhost\r\n").await?;
    loop {
        read_line(&mut stream, &mut line).await?;
        let counts;
        let reply = match line.get(..4).unwrap_or_default().to_ascii_uppercase().as_slice() {
            b"EHLO" => "250-localhost\r\n250-PIPELINING\r\n250 8BITMIME\r\n",
            b"NOOP" => "250 OK\r\n",
            b"MAIL" | b"RSET" => {
                recipient = None;
                "250 OK\r\n"
            }
            b"RCPT" => {
                recipient = Some(line.clone());
                "250 OK\r\n"
            }
            b"DATA" => match recipient.take() {
                Some(recipient) => {
                    let has_pdf = receive(&mut stream, latency).await?;
                    let mut accepted = accepted.lock().await;
                    ensure!(accepted.recipients.len() < MAX_RECIPIENTS, "too many recipients");
                    accepted.messages += 1;
                    accepted.with_pdf += u64::from(has_pdf);
                    accepted.recipients.insert(recipient);
                    "250 OK\r\n"
                }
                None => "503 No recipient\r\n",
            },
            b"XCOU" => {
                let accepted = accepted.lock().await;
                counts = format!("250 {} {}\r\n", accepted.messages, accepted.recipients.len());
                &counts
            }
            b"XPDF" => {
                counts = format!("250 {}\r\n", accepted.lock().await.with_pdf);
                &counts
            }
            b"QUIT" => return Ok(stream.write_all(b"221 Bye\r\n").await?),
            _ => "502 Not implemented\r\n",
        };
        stream.write_all(reply.as_bytes()).await?;
    }
}

/// Reads a message to its end, and lets the latency pass. Returns whether it has a PDF.
async fn receive(stream: &mut BufReader<TcpStream>, latency: Duration) -> Result<bool> {
    stream.write_all(b"354 Go ahead\r\n").await?;
    let mut line = Vec::new();
    let mut has_pdf = false;
    while line != b".\r\n" {
        read_line(stream, &mut line).await?;
        has_pdf |= line.starts_with(b"Content-Type: application/pdf");
    }
    if !latency.is_zero() {
        tokio::time::sleep(latency).await;
    }
    Ok(has_pdf)
}

async fn read_line(stream: &mut BufReader<TcpStream>, line: &mut Vec<u8>) -> Result<()> {
    line.clear();
    stream.take(MAX_LINE_BYTES).read_until(b'\n', line).await?;
    ensure!(line.ends_with(b"\n"), "the connection has ended, or a line is too long");
    Ok(())
}
