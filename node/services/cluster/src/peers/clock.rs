//! Reads another node's clock, and confirms that it is right on behalf of an operator.
//!
//! ```text
//! question  version u8 = 1
//! answer    version u8 = 1 | milliseconds since the Unix epoch u64 BE | flags u8 | step in milliseconds i64 BE
//!           flags: 1 synchronized, 2 confirmed, 4 refused, 8 doubted. Older nodes end after the time.
//! confirm   version u8 = 1, answered with nothing
//! ```
//!
//! A node that does not know the request rejects it. Its clock is then ignored.

use bytes::{Buf, BufMut, Bytes, BytesMut};
use net::{NetError, NodeId};
use raft::Host;
use tokio::time::Instant;

use super::{Peers, Shared, kind};

const VERSION: u8 = 1;
const SYNCHRONIZED: u8 = 1;
const CONFIRMED: u8 = 2;
const REFUSED: u8 = 4;
const DOUBTED: u8 = 8;

/// A node's answer about its clock.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ClockReport {
    pub now_ms: u64,
    /// `None` from an older node.
    pub condition: Option<ClockCondition>,
}

/// What a node knows about its own clock.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ClockCondition {
    pub is_synchronized: bool,
    pub is_confirmed: bool,
    /// Whether the clock is too far ahead of the log to stamp commands.
    pub is_refused: bool,
    /// See [`Host::doubts_time`].
    pub is_doubted: bool,
    /// How far the machine's clock is ahead of the node's.
    pub stepped_ms: i64,
}

impl Shared {
    pub(super) fn clock_condition(&self) -> ClockCondition {
        ClockCondition {
            is_synchronized: self.clock.is_synchronized(),
            is_confirmed: self.host.is_clock_confirmed(),
            is_refused: self.host.excessive_clock_skew().is_some(),
            is_doubted: self.host.doubts_time(),
            stepped_ms: self.clock.stepped_ms(),
        }
    }
}

impl Peers {
    /// Returns the time that this node reports to others.
    pub(crate) fn own_clock(&self) -> u64 {
        self.0.clock.now_ms()
    }

    pub(crate) fn own_clock_condition(&self) -> ClockCondition {
        self.0.clock_condition()
    }

    /// Returns the time that the clock of `node` showed at some moment between request and answer.
    ///
    /// # Errors
    /// When the node does not answer by `deadline`.
    pub async fn clock(&self, node: NodeId, deadline: Instant) -> Result<ClockReport, NetError> {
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
pub(super) fn answer(question: &[u8], now_ms: u64, condition: ClockCondition) -> Result<Bytes, String> {
    if question.first() != Some(&VERSION) {
        return Err(format!("unsupported clock request: expected version {VERSION}"));
    }
    let flag = |is_set: bool, flag: u8| if is_set { flag } else { 0 };
    let mut out = BytesMut::with_capacity(18);
    out.put_u8(VERSION);
    out.put_u64(now_ms);
    out.put_u8(
        flag(condition.is_synchronized, SYNCHRONIZED)
            | flag(condition.is_confirmed, CONFIRMED)
            | flag(condition.is_refused, REFUSED)
            | flag(condition.is_doubted, DOUBTED),
    );
    out.put_i64(condition.stepped_ms);
    Ok(out.freeze())
}

fn decode(mut answer: Bytes) -> Option<ClockReport> {
    if answer.try_get_u8().ok()? != VERSION {
        return None;
    }
    let now_ms = answer.try_get_u64().ok()?;
    Some(ClockReport { now_ms, condition: decode_condition(answer) })
}

fn decode_condition(mut rest: Bytes) -> Option<ClockCondition> {
    let flags = rest.try_get_u8().ok()?;
    Some(ClockCondition {
        is_synchronized: flags & SYNCHRONIZED != 0,
        is_confirmed: flags & CONFIRMED != 0,
        is_refused: flags & REFUSED != 0,
        is_doubted: flags & DOUBTED != 0,
        stepped_ms: rest.try_get_i64().ok()?,
    })
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::{ClockCondition, ClockReport, answer, decode};

    #[test]
    fn the_bytes_are_pinned() {
        let condition =
            ClockCondition { is_synchronized: true, is_doubted: true, stepped_ms: 7, ..Default::default() };
        let bytes = [1, 0, 0, 0, 0, 0, 0, 1, 2, 9, 0, 0, 0, 0, 0, 0, 0, 7];
        let report = ClockReport { now_ms: 258, condition: Some(condition) };
        assert_eq!(answer(&[1], 258, condition).unwrap().as_ref(), bytes);
        assert_eq!(decode(Bytes::copy_from_slice(&bytes)), Some(report));
        // Later versions may append bytes, which this version ignores.
        assert_eq!(decode(Bytes::from_iter(bytes.into_iter().chain([9]))), Some(report));
        assert_eq!(
            decode(Bytes::copy_from_slice(&bytes[..9])),
            Some(ClockReport { condition: None, ..report })
        );
        assert_eq!(decode(Bytes::from_static(&[2, 0, 0, 0, 0, 0, 0, 1, 2])), None);
        assert_eq!(decode(Bytes::from_static(&[1, 0])), None);
        assert!(answer(&[2], 1, condition).is_err() && answer(&[], 1, condition).is_err());
    }
}
