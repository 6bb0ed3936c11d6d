//! Forwards a command to the leader, and returns the response.
//!
//! Nodes of different versions exchange these bytes; the tests below pin them. The envelope holds the trace, the
//! request id, and the data that recognises a repeated command. The message holds the remaining time instead of a
//! deadline, because the clocks of two nodes differ.
//!
//! ```text
//! request  version u8 = 1 | remaining ms u32 BE | envelope
//! answer   version u8 = 1 | tag u8 | what follows from the tag:
//!   0 done             index u64 BE | outcome of the state machine
//!   1 not leader       node id u64 BE of the leader, 0 if none is known
//!   2 no quorum        3 outcome unknown  why (UTF-8)      4 overloaded
//!   5 too large        bytes u64 BE | limit u64 BE         6 clock ahead  why (UTF-8)
//!   7 stopped          8 not understood   why (UTF-8)
//! ```
//!
//! Tag 4 may be followed by a byte 1: the disks are nearly full.
//!
//! Every response except 0 and 3 means that nothing was proposed.

use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use net::NodeId;
use raft::Applied;
use shopnode_base::unavailable::Unavailable;
use tokio::time::Instant;

use super::Peers;

const VERSION: u8 = 1;
/// Follows the tag of an overloaded node whose disks are nearly full.
const DISK_FULL: u8 = 1;

/// The leader answers before the deadline of the node that asks, so that the answer arrives in time. The margin is an
/// eighth of the remaining time, and at most this.
const MAX_RESERVED: Duration = Duration::from_millis(100);

/// The outcome of a forwarded command, or the reason why there is none.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Answer(pub Result<Applied, Unavailable>);

/// A forwarded command.
#[derive(Debug, PartialEq, Eq)]
pub(super) struct Request {
    pub remaining: Duration,
    pub envelope: Bytes,
}

impl Peers {
    /// Sends an encoded envelope to `leader` and waits for its outcome, at most until `deadline`.
    ///
    /// # Errors
    /// The leader's error. `NoQuorum` when the command was not sent. `OutcomeUnknown` when it was sent and no answer
    /// came back.
    pub async fn submit(
        &self,
        leader: NodeId,
        envelope: Bytes,
        deadline: Instant,
    ) -> Result<Applied, Unavailable> {
        let answer = self.0.forward_batchers.send(&self.0.transport, leader, envelope, deadline).await?;
        let Some(Answer(answer)) = Answer::decode(answer) else {
            let why = format!("node {leader} responded in an unknown format");
            return Err(Unavailable::OutcomeUnknown(why));
        };
        answer
    }
}

impl Request {
    /// Makes a request that the leader must answer before `deadline`.
    pub(super) fn within(deadline: Instant, envelope: Bytes) -> Request {
        let left = deadline.saturating_duration_since(Instant::now());
        Request { remaining: left - (left / 8).min(MAX_RESERVED), envelope }
    }

    pub(super) fn encode(&self) -> Bytes {
        let mut out = BytesMut::with_capacity(5 + self.envelope.len());
        out.put_u8(VERSION);
        out.put_u32(u32::try_from(self.remaining.as_millis()).unwrap_or(u32::MAX));
        out.put_slice(&self.envelope);
        out.freeze()
    }

    /// Decodes a request. `Err` says what is wrong with the bytes.
    pub(super) fn decode(mut body: Bytes) -> Result<Request, String> {
        if body.len() < 5 {
            return Err("a forwarded command is truncated".to_owned());
        }
        let version = body.get_u8();
        if version != VERSION {
            return Err(format!("a forwarded command has version {version}; this node supports {VERSION}"));
        }
        let remaining = Duration::from_millis(u64::from(body.get_u32()));
        Ok(Request { remaining, envelope: body })
    }
}

impl Answer {
    pub(super) fn encode(&self) -> Bytes {
        let mut out = BytesMut::new();
        out.put_u8(VERSION);
        match &self.0 {
            Ok(Applied { index, outcome }) => {
                out.put_u8(0);
                out.put_u64(*index);
                out.put_slice(outcome);
            }
            Err(Unavailable::NotLeader { leader }) => {
                out.put_u8(1);
                out.put_u64(leader.unwrap_or(0));
            }
            Err(Unavailable::NoQuorum) => out.put_u8(2),
            Err(Unavailable::OutcomeUnknown(why)) => put_text(&mut out, 3, why),
            Err(Unavailable::Overloaded) => out.put_u8(4),
            Err(Unavailable::DiskFull) => out.put_slice(&[4, DISK_FULL]),
            Err(Unavailable::TooLarge { bytes, limit }) => {
                out.put_u8(5);
                out.put_u64(*bytes);
                out.put_u64(*limit);
            }
            Err(Unavailable::ClockAhead(why)) => put_text(&mut out, 6, why),
            // `IndexNotReached` is an error of reads; no command returns it.
            Err(Unavailable::NotReady | Unavailable::Fault | Unavailable::IndexNotReached) => out.put_u8(7),
            Err(Unavailable::NotUnderstood(why)) => put_text(&mut out, 8, why),
        }
        out.freeze()
    }

    fn decode(mut body: Bytes) -> Option<Answer> {
        let version = body.try_get_u8().ok()?;
        let tag = body.try_get_u8().ok()?;
        if version != VERSION {
            return None;
        }
        let text = |body: &Bytes| String::from_utf8_lossy(body).into_owned();
        let error = match tag {
            0 => {
                let index = body.try_get_u64().ok()?;
                return Some(Answer(Ok(Applied { index, outcome: body })));
            }
            1 => Unavailable::NotLeader { leader: Some(body.try_get_u64().ok()?).filter(|id| *id != 0) },
            2 => Unavailable::NoQuorum,
            3 => Unavailable::OutcomeUnknown(text(&body)),
            4 if body.first() == Some(&DISK_FULL) => Unavailable::DiskFull,
            4 => Unavailable::Overloaded,
            5 => Unavailable::TooLarge { bytes: body.try_get_u64().ok()?, limit: body.try_get_u64().ok()? },
            6 => Unavailable::ClockAhead(text(&body)),
            7 => Unavailable::NotReady,
            8 => Unavailable::NotUnderstood(text(&body)),
            _ => return None,
        };
        Some(Answer(Err(error)))
    }
}

fn put_text(out: &mut BytesMut, tag: u8, text: &str) {
    out.put_u8(tag);
    out.put_slice(text.as_bytes());
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use bytes::Bytes;
    use raft::Applied;
    use shopnode_base::unavailable::Unavailable;

    use super::{Answer, Request};

    #[test]
    fn the_bytes_of_a_request_are_pinned() {
        let request =
            Request { remaining: Duration::from_millis(1_500), envelope: Bytes::from_static(&[7, 8]) };
        assert_eq!(request.encode().as_ref(), [1, 0, 0, 5, 0xdc, 7, 8]);
        assert_eq!(Request::decode(request.encode()), Ok(request));
        assert!(Request::decode(Bytes::from_static(&[2, 0, 0, 0, 0])).unwrap_err().contains("version 2"));
        assert!(Request::decode(Bytes::from_static(&[1, 0, 0])).is_err());
    }

    #[test]
    fn the_bytes_of_an_answer_are_pinned() {
        let check = |answer: Answer, expect: &[u8]| {
            assert_eq!(answer.encode().as_ref(), expect, "{answer:?}");
            assert_eq!(Answer::decode(Bytes::copy_from_slice(expect)), Some(answer));
        };
        check(
            Answer(Ok(Applied { index: 258, outcome: Bytes::from_static(b"ok") })),
            &[1, 0, 0, 0, 0, 0, 0, 0, 1, 2, b'o', b'k'],
        );
        let refused = |error| Answer(Err(error));
        check(refused(Unavailable::NotLeader { leader: Some(3) }), &[1, 1, 0, 0, 0, 0, 0, 0, 0, 3]);
        check(refused(Unavailable::NotLeader { leader: None }), &[1, 1, 0, 0, 0, 0, 0, 0, 0, 0]);
        check(refused(Unavailable::NoQuorum), &[1, 2]);
        check(refused(Unavailable::OutcomeUnknown("w".into())), &[1, 3, b'w']);
        check(refused(Unavailable::Overloaded), &[1, 4]);
        check(refused(Unavailable::DiskFull), &[1, 4, 1]);
        let too_large = Unavailable::TooLarge { bytes: 2, limit: 1 };
        check(refused(too_large), &[1, 5, 0, 0, 0, 0, 0, 0, 0, 2, 0, 0, 0, 0, 0, 0, 0, 1]);
        check(refused(Unavailable::ClockAhead("c".into())), &[1, 6, b'c']);
        check(refused(Unavailable::NotReady), &[1, 7]);
        check(refused(Unavailable::NotUnderstood("n".into())), &[1, 8, b'n']);
    }

    #[test]
    fn an_answer_that_is_not_known_is_no_refusal() {
        for strange in [&[][..], &[1], &[2, 0], &[1, 9], &[1, 0, 0], &[1, 5, 0]] {
            assert_eq!(Answer::decode(Bytes::copy_from_slice(strange)), None, "{strange:?}");
        }
    }

    #[test]
    fn fuzz_submissions() {
        shopnode_fuzz::fuzz(&[[1, 0, 0, 5, 0xdc, 7, 8]], |bytes| {
            Request::decode(bytes.to_vec().into()).is_ok()
        });
        let answers = [
            Ok(Applied { index: 258, outcome: "ok".into() }),
            Err(Unavailable::TooLarge { bytes: 2, limit: 1 }),
        ];
        shopnode_fuzz::fuzz(&answers.map(|answer| Answer(answer).encode()), |bytes| {
            Answer::decode(bytes.to_vec().into()).is_some()
        });
    }
}
