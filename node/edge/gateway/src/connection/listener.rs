//! The sockets for clients, and the protocol of each.

use serde::{Deserialize, Serialize};
use tokio::io;
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use super::tls::Tls;

/// The first byte of a TLS connection: the type of a handshake record (RFC 8446, section 5.1).
const TLS_HANDSHAKE: u8 = 22;

/// A socket that accepts clients, with its protocol.
pub struct Listener {
    pub(super) socket: TcpListener,
    pub(super) protocol: Protocol,
}

/// The protocol of a listener.
#[derive(Clone)]
pub(super) enum Protocol {
    Http,
    Https(Tls),
    /// Plain HTTP that redirects to https.
    Redirect,
}

/// The way by which a request reached this node. Peers send it by position.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Channel {
    Http,
    Https,
    /// Plain HTTP on a port that redirects to https.
    Redirect,
    /// Plain HTTP on a port for https.
    HttpOnHttpsPort,
}

/// A plain or an encrypted connection. The latter is boxed because it is large.
pub(super) type Stream = Either<TcpStream, Box<TlsStream<TcpStream>>>;

impl Listener {
    /// Returns a listener for plain HTTP.
    pub fn http(socket: TcpListener) -> Listener {
        Listener { socket, protocol: Protocol::Http }
    }

    /// Returns a listener for HTTP over TLS.
    pub fn https(socket: TcpListener, tls: Tls) -> Listener {
        Listener { socket, protocol: Protocol::Https(tls) }
    }

    /// Returns a listener that redirects clients to https.
    pub fn redirect(socket: TcpListener) -> Listener {
        Listener { socket, protocol: Protocol::Redirect }
    }
}

impl Protocol {
    /// Prepares a connection for requests. The caller sets the deadline, because a silent client never finishes a
    /// handshake. Returns `None` if the handshake was all that the client wanted.
    pub(super) async fn open(&self, stream: TcpStream) -> io::Result<Option<(Stream, Channel)>> {
        Ok(match self {
            Protocol::Http => Some((Either::Left(stream), Channel::Http)),
            Protocol::Redirect => Some((Either::Left(stream), Channel::Redirect)),
            Protocol::Https(tls) => {
                let mut first = [0];
                // A client that has closed already was a health check of the port, not a failed handshake.
                if stream.peek(&mut first).await? == 0 || first[0] != TLS_HANDSHAKE {
                    return Ok(Some((Either::Left(stream), Channel::HttpOnHttpsPort)));
                }
                let encrypted = tls.accept(stream).await?;
                encrypted.map(|encrypted| (Either::Right(Box::new(encrypted)), Channel::Https))
            }
        })
    }
}
