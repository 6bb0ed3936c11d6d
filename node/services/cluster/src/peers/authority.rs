//! Asks another node which CA signed its certificate.
//!
//! ```text
//! question  version u8 = 1
//! answer    version u8 = 1 | SHA-256 of the authority's SubjectPublicKeyInfo 32
//! ```

use std::time::Duration;

use bytes::{BufMut, Bytes, BytesMut};
use net::NodeId;
use tokio::time::Instant;

use super::{OwnAuthority, Peers, kind};

const VERSION: u8 = 1;
const DEADLINE: Duration = Duration::from_millis(500);

impl Peers {
    /// Sets the source of this node's own authority. Only the first call has an effect.
    pub fn set_own_authority(&self, authority: impl Fn() -> Option<[u8; 32]> + Send + Sync + 'static) {
        // An error means that the source is already set.
        let _ = self.0.own_authority.set(Box::new(authority));
    }

    /// Returns the authority that signed the certificate of `node`. Returns `None` if the node does not answer, or is
    /// of a version that does not know the request.
    pub async fn authority(&self, node: NodeId) -> Option<[u8; 32]> {
        if node == self.node() {
            return self.0.own_authority.get().and_then(|source| source());
        }
        let deadline = Instant::now() + DEADLINE;
        let answer = self.call(node, kind::AUTHORITY, Bytes::from_static(&[VERSION]), deadline).await;
        decode(&answer.ok()?)
    }
}

/// Returns the answer to the request `body`.
pub(super) fn answer(source: Option<&OwnAuthority>, body: &[u8]) -> Result<Bytes, String> {
    if body.first() != Some(&VERSION) {
        return Err("unknown version of a CA request".to_owned());
    }
    let authority =
        source.and_then(|source| source()).ok_or_else(|| "this node's CA is unknown".to_owned())?;
    Ok(encode(&authority))
}

fn encode(authority: &[u8; 32]) -> Bytes {
    let mut out = BytesMut::with_capacity(33);
    out.put_u8(VERSION);
    out.put_slice(authority);
    out.freeze()
}

fn decode(body: &[u8]) -> Option<[u8; 32]> {
    match body.split_first() {
        Some((&VERSION, authority)) => authority.try_into().ok(),
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::{answer, decode, encode};
    use crate::peers::OwnAuthority;

    #[test]
    fn the_bytes_are_pinned() {
        let bytes = encode(&[7; 32]);
        assert_eq!(bytes.as_ref(), [&[1][..], &[7; 32]].concat());
        assert_eq!(decode(&bytes), Some([7; 32]));
        for strange in [&bytes[..32], &[], &[2; 33]] {
            assert_eq!(decode(strange), None);
        }
        let source: OwnAuthority = Box::new(|| Some([7; 32]));
        assert_eq!(answer(Some(&source), &[1]), Ok(bytes));
        assert!(answer(Some(&source), &[2]).is_err() && answer(None, &[1]).is_err());
    }
}
