//! Staff sign-in to a shop without HTTPS, from its own machine or through a tunnel.
//!
//! Browsers treat `localhost` as secure (W3C Secure Contexts, section 3.1), so they keep the session cookie and offer
//! passkeys there. Only the request shows the port at which a tunnel begins.
//!
//! A client can send any `Host`. It gains only the sign-in form, which a shop with HTTPS shows to everybody.

use http::header::HOST;
use http::uri::Authority;
use shopnode_gateway::Call;

pub const NAME: &str = "localhost";

/// The browser's own machine, as the address of the shop.
pub struct Localhost(Authority);

impl Localhost {
    /// Returns `None` if the shop has HTTPS, or the request names another host.
    pub fn of(call: &Call) -> Option<Self> {
        let host = call.headers.get(HOST).filter(|_| !call.app.staff_sign_in)?;
        let authority = Authority::try_from(host.as_bytes()).ok()?;
        matches!(authority.host(), NAME | "127.0.0.1" | "[::1]").then_some(Self(authority))
    }

    /// Returns whether the browser uses the name. An IP address cannot have passkeys.
    pub fn is_named(&self) -> bool {
        self.0.host() == NAME
    }

    /// Returns the origin with the name, and the request's port.
    pub fn origin(&self) -> String {
        match self.0.port_u16() {
            Some(port) => format!("http://{NAME}:{port}"),
            None => format!("http://{NAME}"),
        }
    }
}
