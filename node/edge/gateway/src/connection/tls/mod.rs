//! TLS for clients. A new certificate replaces the old one while the node serves.

mod certificate;
mod challenge;
mod issued;
#[cfg(any(test, feature = "testing"))]
pub mod testing;
mod watch;

use std::sync::Arc;

use arc_swap::ArcSwapOption;
use rustls::ServerConfig;
use rustls::crypto::aws_lc_rs::{Ticketer, default_provider};
use rustls::server::{Acceptor, ClientHello, ResolvesServerCert};
use rustls::sign::CertifiedKey;
use tokio::io::{self, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::LazyConfigAcceptor;
use tokio_rustls::server::TlsStream;

pub use certificate::{Certificate, CertificateError};
pub use challenge::Answers;
pub use issued::IssuedCertificate;
pub use watch::CertificateWatch;

/// The protocols that clients may choose by ALPN (RFC 7301), the preferred one first.
const ALPN: [&[u8]; 2] = [b"h2", b"http/1.1"];

/// The server side of TLS 1.2 and 1.3.
#[derive(Clone)]
pub struct Tls {
    config: Arc<ServerConfig>,
    served: Arc<Served>,
    /// The responses to a certificate authority that checks the shop's names.
    answers: Option<Answers>,
}

/// The certificate that new handshakes use. Without one, the node refuses them.
#[derive(Debug, Default)]
struct Served(ArcSwapOption<CertifiedKey>);

impl ResolvesServerCert for Served {
    fn resolve(&self, _: ClientHello<'_>) -> Option<Arc<CertifiedKey>> {
        self.0.load_full()
    }
}

impl Tls {
    /// Returns a server without a certificate.
    ///
    /// # Errors
    /// When rustls refuses its defaults, or the operating system gives no random bytes.
    pub fn new(answers: Option<Answers>) -> Result<Tls, rustls::Error> {
        let served = Arc::<Served>::default();
        let mut config = ServerConfig::builder_with_provider(Arc::new(default_provider()))
            .with_safe_default_protocol_versions()?
            .with_no_client_auth()
            .with_cert_resolver(served.clone());
        config.alpn_protocols = ALPN.map(<[u8]>::to_vec).to_vec();
        // A client keeps its session itself and resumes it, so the node stores nothing.
        config.ticketer = Ticketer::new()?;
        Ok(Tls { config: Arc::new(config), served, answers })
    }

    /// Uses this certificate for all later handshakes. Open connections stay.
    fn replace(&self, certificate: &Certificate) {
        self.served.0.store(Some(Arc::clone(&certificate.key)));
    }

    /// Runs the handshake. Returns `None` if the client was an authority with a challenge, which has its response. The
    /// caller sets the deadline.
    pub async fn accept(&self, stream: TcpStream) -> io::Result<Option<TlsStream<TcpStream>>> {
        let started = LazyConfigAcceptor::new(Acceptor::default(), stream).await?;
        let answers = self.answers.as_ref();
        let proof = answers.and_then(|answers| challenge::answer(&started.client_hello(), answers));
        match proof {
            Some(config) => {
                // The certificate was the response. Nothing else is sent (RFC 8737, section 3).
                let mut answered = started.into_stream(Arc::new(config)).await?;
                // An authority may close first.
                let _ = answered.shutdown().await;
                Ok(None)
            }
            None => started.into_stream(Arc::clone(&self.config)).await.map(Some),
        }
    }
}
