//! The hello: the first exchange on every connection, on its first stream.
//!
//! ```text
//! hello    version u8 = 1 | cluster 16 | node u64 | protocol u16 | group u32
//! answer   version u8 = 1 | status u8 (0 welcome, 1 other cluster, 2 other node, 3 other protocol,
//!          4 removed) | protocol u16
//! ```
//!
//! The hello proposes the highest protocol of the dialling node. A welcome contains the protocol to use: the
//! highest that both nodes speak. With *other protocol*, the answer contains a protocol that the answering
//! node accepts. If the dialling node speaks it too, it dials again and proposes that one.

use std::ops::RangeInclusive;

use quinn::{Connection, RecvStream, SendStream};

use crate::{
    error::NetError,
    identity::ClusterId,
    transport::{GroupId, NodeId},
};

const VERSION: u8 = 1;

/// The protocols that this program speaks. A protocol defines the meaning of the frames after the hello.
/// Raise the last number when older nodes cannot understand the new frames. Raise the first number when no
/// supported node is that old.
pub const PROTOCOLS: RangeInclusive<u16> = 1..=1;

const HELLO_BYTES: usize = 31;
const ANSWER_BYTES: usize = 4;

/// The message of the dialling node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Hello {
    pub cluster: ClusterId,
    pub node: NodeId,
    /// The highest protocol of the dialling node, or the one that the peer asked for.
    pub protocol: u16,
    pub group: GroupId,
}

/// The verdict of the answering node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HelloStatus {
    Welcome,
    OtherCluster,
    /// The hello names another node than its certificate.
    OtherNode,
    OtherProtocol,
    /// The node was removed from the cluster.
    Removed,
}

impl Hello {
    fn encode(self) -> [u8; HELLO_BYTES] {
        let mut bytes = [0; HELLO_BYTES];
        bytes[0] = VERSION;
        bytes[1..17].copy_from_slice(&self.cluster.0);
        bytes[17..25].copy_from_slice(&self.node.to_be_bytes());
        bytes[25..27].copy_from_slice(&self.protocol.to_be_bytes());
        bytes[27..31].copy_from_slice(&self.group.0.to_be_bytes());
        bytes
    }

    fn decode(bytes: [u8; HELLO_BYTES]) -> Result<Hello, NetError> {
        let version = bytes[0];
        let rest = &bytes[1..];
        if version != VERSION {
            return Err(NetError::BadFrame(format!("hello of version {version}")));
        }
        let mut cluster = [0; 16];
        let mut node = [0; 8];
        let mut protocol = [0; 2];
        let mut group = [0; 4];
        cluster.copy_from_slice(&rest[..16]);
        node.copy_from_slice(&rest[16..24]);
        protocol.copy_from_slice(&rest[24..26]);
        group.copy_from_slice(&rest[26..30]);
        Ok(Hello {
            cluster: ClusterId(cluster),
            node: u64::from_be_bytes(node),
            protocol: u16::from_be_bytes(protocol),
            group: GroupId(u32::from_be_bytes(group)),
        })
    }

    /// Checks a hello from a peer whose certificate names `certified`.
    fn check(
        self,
        cluster: ClusterId,
        certified: NodeId,
        removed: bool,
        protocols: &RangeInclusive<u16>,
    ) -> Answer {
        let protocol = self.protocol.min(*protocols.end());
        let status = if self.cluster != cluster {
            HelloStatus::OtherCluster
        } else if self.node != certified {
            HelloStatus::OtherNode
        } else if removed {
            HelloStatus::Removed
        } else if protocol < *protocols.start() {
            HelloStatus::OtherProtocol
        } else {
            HelloStatus::Welcome
        };
        let protocol = if status == HelloStatus::Welcome { protocol } else { *protocols.start() };
        Answer { status, protocol }
    }
}

/// The message of the answering node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Answer {
    pub status: HelloStatus,
    /// With a welcome, the protocol to use; otherwise a protocol that the answering node accepts.
    pub protocol: u16,
}

/// What the dialling node does after an answer.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum NextStep {
    Proceed(u16),
    /// Dial again, and propose this protocol.
    Retry(u16),
    GiveUp,
}

impl Answer {
    /// Decides what to do after the answer to a hello that proposed `proposed`. Each new proposal is lower
    /// than the one before, so the negotiation ends.
    fn next_step(self, proposed: u16, protocols: &RangeInclusive<u16>) -> NextStep {
        let speaks = protocols.contains(&self.protocol);
        match self.status {
            HelloStatus::Welcome if speaks && self.protocol <= proposed => NextStep::Proceed(self.protocol),
            HelloStatus::OtherProtocol if speaks && self.protocol < proposed => {
                NextStep::Retry(self.protocol)
            }
            _ => NextStep::GiveUp,
        }
    }

    fn encode(self) -> [u8; ANSWER_BYTES] {
        let status = match self.status {
            HelloStatus::Welcome => 0,
            HelloStatus::OtherCluster => 1,
            HelloStatus::OtherNode => 2,
            HelloStatus::OtherProtocol => 3,
            HelloStatus::Removed => 4,
        };
        let protocol = self.protocol.to_be_bytes();
        [VERSION, status, protocol[0], protocol[1]]
    }

    fn decode(bytes: [u8; ANSWER_BYTES]) -> Result<Answer, NetError> {
        let [version, status, p0, p1] = bytes;
        let status = match (version, status) {
            (VERSION, 0) => HelloStatus::Welcome,
            (VERSION, 1) => HelloStatus::OtherCluster,
            (VERSION, 2) => HelloStatus::OtherNode,
            (VERSION, 3) => HelloStatus::OtherProtocol,
            (VERSION, 4) => HelloStatus::Removed,
            _ => return Err(NetError::BadFrame(format!("hello response {bytes:?}"))),
        };
        Ok(Answer { status, protocol: u16::from_be_bytes([p0, p1]) })
    }
}

/// The result of a hello.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum HelloOutcome {
    /// The peer accepted the connection, with this protocol.
    Accepted(u16),
    /// The peer accepts this protocol, on a new connection.
    Retry(u16),
}

/// Sends a hello on a new connection. The connection is usable only after [`HelloOutcome::Accepted`].
pub(super) async fn send_hello(
    connection: &Connection,
    peer: NodeId,
    hello: Hello,
    protocols: &RangeInclusive<u16>,
) -> Result<HelloOutcome, NetError> {
    let lost = |why: String| NetError::Lost { peer, why };
    let (mut tx, mut rx) = connection.open_bi().await.map_err(|error| lost(error.to_string()))?;
    tx.write_all(&hello.encode()).await.map_err(|error| lost(error.to_string()))?;
    // An error means that the peer has closed the stream. Its answer can still be read.
    let _ = tx.finish();
    let mut answer = [0; ANSWER_BYTES];
    rx.read_exact(&mut answer).await.map_err(|error| lost(error.to_string()))?;
    let answer = Answer::decode(answer)?;
    match answer.next_step(hello.protocol, protocols) {
        NextStep::Proceed(protocol) => return Ok(HelloOutcome::Accepted(protocol)),
        NextStep::Retry(protocol) => return Ok(HelloOutcome::Retry(protocol)),
        NextStep::GiveUp => {}
    }
    let why = match answer.status {
        HelloStatus::OtherCluster => "the peer belongs to another cluster".into(),
        HelloStatus::OtherNode => "this node's certificate identifies another node".into(),
        HelloStatus::Welcome | HelloStatus::OtherProtocol => format!(
            "the peer uses protocol {}, but this node supports {} to {}: upgrade the older of the two",
            answer.protocol,
            protocols.start(),
            protocols.end()
        ),
        HelloStatus::Removed => return Err(NetError::Removed { peer }),
    };
    Err(NetError::Refused { peer, why })
}

/// Reads a hello and answers it. Returns the answer, which says whether the peer may continue.
pub(super) async fn answer_hello(
    (mut tx, mut rx): (SendStream, RecvStream),
    cluster: ClusterId,
    certified: NodeId,
    removed: bool,
    protocols: &RangeInclusive<u16>,
) -> Result<Answer, NetError> {
    let lost = |why: String| NetError::Lost { peer: certified, why };
    let mut bytes = [0; HELLO_BYTES];
    rx.read_exact(&mut bytes).await.map_err(|error| lost(error.to_string()))?;
    let answer = Hello::decode(bytes)?.check(cluster, certified, removed, protocols);
    tx.write_all(&answer.encode()).await.map_err(|error| lost(error.to_string()))?;
    let _ = tx.finish();
    if answer.status != HelloStatus::Welcome {
        // The caller closes the connection next, which would discard an answer that has not arrived.
        let _ = tx.stopped().await;
    }
    Ok(answer)
}

#[cfg(test)]
mod tests {
    use super::*;

    const CLUSTER: ClusterId = ClusterId([7; 16]);
    const HELLO: Hello = Hello { cluster: CLUSTER, node: 1, protocol: 1, group: GroupId(1) };

    #[test]
    fn the_bytes_are_pinned_and_fuzzed() {
        let expect = [[1].as_slice(), &[7; 16], &[0, 0, 0, 0, 0, 0, 0, 1], &[0, 1], &[0, 0, 0, 1]].concat();
        assert_eq!(HELLO.encode().as_slice(), expect);
        assert_eq!(Hello::decode(HELLO.encode()), Ok(HELLO));
        for status in [
            HelloStatus::Welcome,
            HelloStatus::OtherCluster,
            HelloStatus::OtherNode,
            HelloStatus::OtherProtocol,
            HelloStatus::Removed,
        ] {
            let answer = Answer { status, protocol: 0x102 };
            assert_eq!(Answer::decode(answer.encode()), Ok(answer));
        }
        let pinned = |status, protocol, expect| {
            assert_eq!(Answer { status, protocol }.encode(), expect);
        };
        pinned(HelloStatus::OtherNode, 1, [1, 2, 0, 1]);
        pinned(HelloStatus::Welcome, 2, [1, 0, 0, 2]);
        pinned(HelloStatus::OtherProtocol, 0x102, [1, 3, 1, 2]);
        assert!(Answer::decode([1, 9, 0, 1]).is_err());
        shopnode_fuzz::fuzz(&[expect], |bytes| {
            bytes.try_into().is_ok_and(|bytes| Hello::decode(bytes).is_ok())
        });
    }

    #[test]
    fn a_claim_beyond_the_certificate_is_refused() {
        let judge = |hello: Hello, removed| hello.check(CLUSTER, 1, removed, &(1..=1)).status;
        let check = |hello: Hello, expect| assert_eq!(judge(hello, false), expect);
        check(HELLO, HelloStatus::Welcome);
        check(Hello { cluster: ClusterId([8; 16]), ..HELLO }, HelloStatus::OtherCluster);
        check(Hello { node: 2, ..HELLO }, HelloStatus::OtherNode);
        check(Hello { protocol: 0, ..HELLO }, HelloStatus::OtherProtocol);
        assert_eq!(judge(HELLO, true), HelloStatus::Removed);
        // A peer that claims another node's id learns nothing about that node.
        assert_eq!(judge(Hello { node: 2, ..HELLO }, true), HelloStatus::OtherNode);
    }

    /// Returns the protocol that two programs agree on, and the number of dials.
    fn agree(dials: RangeInclusive<u16>, answer: impl Fn(Hello) -> Answer) -> Option<(u16, u32)> {
        let mut proposed = *dials.end();
        for dial in 1..10 {
            match answer(Hello { protocol: proposed, ..HELLO }).next_step(proposed, &dials) {
                NextStep::Proceed(protocol) => return Some((protocol, dial)),
                NextStep::Retry(protocol) => proposed = protocol,
                NextStep::GiveUp => return None,
            }
        }
        panic!("{dials:?} dials without end");
    }

    #[test]
    fn two_programs_use_the_newest_common_protocol() {
        let check = |dials: RangeInclusive<u16>, answers: RangeInclusive<u16>, expect: Option<u16>| {
            let agreed = agree(dials.clone(), |hello| hello.check(CLUSTER, 1, false, &answers));
            assert_eq!(agreed, expect.map(|protocol| (protocol, 1)), "{dials:?} dials {answers:?}");
        };
        check(1..=1, 1..=1, Some(1));
        check(1..=1, 1..=2, Some(1));
        check(1..=2, 1..=1, Some(1));
        check(1..=2, 1..=2, Some(2));
        check(1..=3, 2..=4, Some(3));
        check(2..=4, 1..=3, Some(3));
        // The two have no protocol in common.
        check(2..=3, 1..=1, None);
        check(1..=1, 2..=3, None);
    }

    /// The first programs accept only their own protocol, and answer with its number.
    #[test]
    fn a_program_without_negotiation_is_dialled_again() {
        let first_program = |hello: Hello| {
            let status = if hello.protocol == 1 { HelloStatus::Welcome } else { HelloStatus::OtherProtocol };
            Answer { status, protocol: 1 }
        };
        assert_eq!(agree(1..=1, first_program), Some((1, 1)));
        assert_eq!(agree(1..=2, first_program), Some((1, 2)));
        assert_eq!(agree(2..=3, first_program), None);
    }

    /// A nonsensical answer is neither accepted nor retried forever.
    #[test]
    fn an_answer_above_the_proposal_is_rejected() {
        let check = |status, protocol, expect| {
            assert_eq!(Answer { status, protocol }.next_step(2, &(1..=3)), expect);
        };
        check(HelloStatus::Welcome, 3, NextStep::GiveUp);
        check(HelloStatus::Welcome, 0, NextStep::GiveUp);
        check(HelloStatus::OtherProtocol, 2, NextStep::GiveUp);
        check(HelloStatus::OtherProtocol, 3, NextStep::GiveUp);
        check(HelloStatus::OtherProtocol, 1, NextStep::Retry(1));
        check(HelloStatus::Removed, 1, NextStep::GiveUp);
    }
}
