//! Reads another node's clock, and confirms that it is right on behalf of an operator.
//!
//! ```text
//! question  version u8 = 1
//! answer    version u8 = 1 | milliseconds since the Unix epoch u64 BE
//! confirm   version u8 = 1, answered with nothing
//! ```
//!
//! A node that does not know the request rejects it. Its clock is then ignored.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use net::{NetError, NodeId};
use raft::Host;
use tokio::time::Instant;

use super::{Peers, kind};

const VERSION: u8 = 1;

impl Peers {
    /// Returns the time that this node reports to others.
    pub(crate) fn own_clock(&self) -> u64 {
        self.0.clock.now_ms()
    }

    /// Returns the time that the clock of `node` showed at some moment between request and answer.
    ///
    /// # Errors
    /// When the node does not answer by `deadline`.
    pub async fn clock(&self, node: NodeId, deadline: Instant) -> Result<u64, NetError> {
        let question = Bytes::from_static(&[VERSION]);
        let answer = self.call(node, kind::CLOCK, question, deadline).await?;
        decode(answer).ok_or_else(|| NetError::BadFrame("unknown format of a clock response".to_owned()))
    }

    /// Confirms to `node` that its clock is right, however far it is ahead of the log.
    ///
    /// # Errors
    /// When the node does not answer by `deadline`, or is of a version that does not know the request.
    pub async fn confirm_clock(&self, node: NodeId, deadline: Instant) -> Result<(), NetError> {
        self.call(node, kind::CONFIRM_CLOCK, Bytes::from_static(&[VERSION]), deadline).await.map(drop)
    }
}

/// Confirms this node's clock, and returns the answer to that request.
pub(super) fn confirm(question: &[u8], host: &Host) -> Result<Bytes, String> {
    if question.first() != Some(&VERSION) {
        return Err(format!("unsupported clock confirmation: expected version {VERSION}"));
    }
    host.confirm_clock();
    tracing::warn!("an operator confirmed this node's clock");
    Ok(Bytes::new())
}

/// Returns the answer of a node whose clock shows `now_ms`.
pub(super) fn answer(question: &[u8], now_ms: u64) -> Result<Bytes, String> {
    if question.first() != Some(&VERSION) {
        return Err(format!("unsupported clock request: expected version {VERSION}"));
    }
    let mut out = BytesMut::with_capacity(9);
    out.put_u8(VERSION);
    out.put_u64(now_ms);
    Ok(out.freeze())
}

fn decode(mut answer: Bytes) -> Option<u64> {
    (answer.try_get_u8().ok()? == VERSION).then(|| answer.try_get_u64().ok())?
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::{answer, decode};

    #[test]
    fn the_bytes_are_pinned() {
        let bytes = [1, 0, 0, 0, 0, 0, 0, 1, 2];
        assert_eq!(answer(&[1], 258).unwrap().as_ref(), bytes);
        assert_eq!(decode(Bytes::copy_from_slice(&bytes)), Some(258));
        // Later versions may append bytes, which this version ignores.
        assert_eq!(decode(Bytes::from_static(&[1, 0, 0, 0, 0, 0, 0, 1, 2, 9])), Some(258));
        assert_eq!(decode(Bytes::from_static(&[2, 0, 0, 0, 0, 0, 0, 1, 2])), None);
        assert_eq!(decode(Bytes::from_static(&[1, 0])), None);
        assert!(answer(&[2], 1).is_err() && answer(&[], 1).is_err());
    }
}
