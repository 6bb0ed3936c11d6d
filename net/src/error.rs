//! Errors of the exchange between two nodes.

use std::io::{self, ErrorKind};
use std::time::Duration;

use crate::transport::NodeId;

/// A call or channel that failed. No error says whether the peer processed the request: only an answer does.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum NetError {
    /// There is no connection, and none could be made. The peer is down or cut off, or its address is
    /// unknown.
    #[error("node {peer} is not reachable: {why}")]
    Unreachable { peer: NodeId, why: String },
    /// The deadline passed. The peer may still have processed the request.
    #[error("node {peer} did not respond within {waited:?}")]
    Timeout { peer: NodeId, waited: Duration },
    /// The peer answered that it refuses the request.
    #[error("node {peer} rejected the request: {why}")]
    Refused { peer: NodeId, why: String },
    /// The peer says that this node was removed from the cluster. That is permanent.
    #[error("node {peer} reports that this node was removed from the cluster")]
    Removed { peer: NodeId },
    /// The channel or connection ended before the exchange was complete.
    #[error("the connection to node {peer} was lost: {why}")]
    Lost { peer: NodeId, why: String },
    /// Bytes that are not a frame of a known version.
    #[error("malformed frame: {0}")]
    BadFrame(String),
    /// A frame above [`crate::frame::MAX_FRAME_BYTES`].
    #[error("a frame of {bytes} bytes exceeds the limit of {limit}")]
    TooLarge { bytes: usize, limit: usize },
    /// The endpoint could not start: the address is in use, or the certificate is unusable.
    #[error("the endpoint cannot start: {0}")]
    Endpoint(String),
}

impl NetError {
    /// Returns the stable code for logs, metrics and `explain`.
    pub fn code(&self) -> &'static str {
        match self {
            NetError::Unreachable { .. } => "net_unreachable",
            NetError::Timeout { .. } => "net_timeout",
            NetError::Refused { .. } => "net_refused",
            NetError::Removed { .. } => "net_removed",
            NetError::Lost { .. } => "net_lost",
            NetError::BadFrame(_) => "net_bad_frame",
            NetError::TooLarge { .. } => "net_frame_too_large",
            NetError::Endpoint(_) => "net_endpoint",
        }
    }
}

/// Explains why an address cannot be bound, and what to do about it.
pub fn explain_bind_error(error: &io::Error) -> String {
    let advice = match error.kind() {
        ErrorKind::AddrInUse => {
            "another process uses that port: find it with `ss -lntup` and stop it, or choose another port"
        }
        ErrorKind::AddrNotAvailable => {
            "this machine has no such address (`ip address` lists its addresses): correct the address, or \
             wait for the network to come up"
        }
        ErrorKind::PermissionDenied => "a port below 1024 requires privileges: choose a higher port",
        _ => return error.to_string(),
    };
    format!("{error}; {advice}")
}
