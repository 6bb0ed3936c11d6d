//! Operators' changes of the Raft group's members. Any node accepts a change and sends it to the leader, which executes
//! it.
//!
//! ```text
//! question  version u8 = 1 | remaining ms u32 | order u8 | node u64 | lag u64
//! answer    version u8 = 1 | 0: done
//!                          | 1: not the leader | the leader u64, 0 if it is not known
//!                          | 2: refused | length of the code u8 | code | detail
//! ```
//!
//! All numbers are big-endian. Each change names the wanted result and not a step, so it can be repeated without harm.

use std::time::Duration;

use bytes::{Buf, BufMut, Bytes, BytesMut};
use net::{NetError, NodeId};
use raft::{Host, MembershipError, Role, SubmitError};
use shop::Code;
use tokio::time::Instant;

use crate::membership::copies::Transition;
use crate::peers::Peers;

const VERSION: u8 = 1;
/// The longest time that a change is tried, even if the request would wait longer.
pub const ORDER_LIMIT: Duration = Duration::from_secs(10);
/// How long a change waits for copies of images and files, before it is rejected with their number.
const COPY_PATIENCE: Duration = Duration::from_secs(4);

/// A membership change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum MembershipChange {
    /// Makes a learner a voter, if it lacks at most `max_lag` entries.
    Promote { node: NodeId, max_lag: u64 },
    /// Makes a voter a learner.
    Demote { node: NodeId },
    /// Changes nothing. It checks that the quorum, the images and the files can do without the node.
    MayRemove { node: NodeId },
    /// Removes a member from the group.
    Remove { node: NodeId },
    /// Makes `to` the leader. `None`: the voter that is best able to take over from the current leader.
    Transfer { to: Option<NodeId> },
}

/// The reason why a change was not executed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangeRejected {
    pub code: Code,
    pub detail: String,
    /// The current leader, with [`Code::NotLeader`].
    pub leader: Option<NodeId>,
}

impl ChangeRejected {
    pub fn new(code: Code, detail: impl Into<String>) -> ChangeRejected {
        ChangeRejected { code, detail: detail.into(), leader: None }
    }

    pub(crate) fn not_leader(leader: Option<NodeId>) -> ChangeRejected {
        ChangeRejected { leader, ..ChangeRejected::new(Code::NotLeader, "this node is not the leader") }
    }
}

impl From<MembershipError> for ChangeRejected {
    fn from(error: MembershipError) -> ChangeRejected {
        match error {
            MembershipError::Submit(SubmitError::NotLeader { leader }) => ChangeRejected::not_leader(leader),
            MembershipError::Submit(SubmitError::Stopped) => {
                ChangeRejected::new(Code::NotReady, "the leader is stopping")
            }
            error => {
                let code = Code::find(error.code()).unwrap_or(Code::MembershipRefused);
                ChangeRejected::new(code, error.to_string())
            }
        }
    }
}

impl MembershipChange {
    /// Executes the change on this node, which must be the leader.
    pub(crate) async fn execute(
        self,
        host: &Host,
        peers: &Peers,
        deadline: Instant,
    ) -> Result<(), ChangeRejected> {
        if let Some(transition) = self.transition(host, deadline).await? {
            let patience = COPY_PATIENCE.min(deadline.saturating_duration_since(Instant::now()) / 2);
            transition.wait(host, peers, patience).await.map_err(|uncopied| uncopied.rejection)?;
        }
        let done = match self {
            MembershipChange::Promote { node, max_lag } => host.promote(node, max_lag, deadline).await,
            MembershipChange::Demote { node } => host.demote(node, deadline).await,
            MembershipChange::MayRemove { node } => host.may_remove(node, deadline).await,
            MembershipChange::Remove { node } => host.remove(node, deadline).await,
            MembershipChange::Transfer { to: Some(to) } => host.transfer_leader(to, deadline).await,
            MembershipChange::Transfer { to: None } => host.hand_over(deadline).await.map(drop),
        };
        done.map_err(ChangeRejected::from)
    }

    /// Returns what the change does to the members, if it has to wait for images and files.
    async fn transition(self, host: &Host, deadline: Instant) -> Result<Option<Transition>, ChangeRejected> {
        let status = host.status();
        match self {
            MembershipChange::Promote { .. } if status.role != Role::Leader => {
                Err(ChangeRejected::not_leader(status.leader))
            }
            MembershipChange::Promote { node, .. } => {
                let is_member = status.members.iter().any(|member| member.id == node);
                Ok(is_member.then(|| Transition::promoting(&status, node)))
            }
            MembershipChange::Demote { node } | MembershipChange::MayRemove { node } => {
                // Raft's reasons come first, because waiting does not end them.
                host.may_remove(node, deadline).await?;
                Ok(Some(Transition::without(&status, node)))
            }
            // By then the other nodes refuse the removed one, and can copy nothing from it.
            MembershipChange::Remove { .. } | MembershipChange::Transfer { .. } => Ok(None),
        }
    }

    /// Sends the change to `leader`, and returns its answer.
    pub(crate) async fn send(
        self,
        peers: &Peers,
        leader: NodeId,
        deadline: Instant,
    ) -> Result<(), ChangeRejected> {
        let remaining = deadline.saturating_duration_since(Instant::now());
        let answer = peers.order(leader, self.encode(remaining), deadline).await;
        match answer {
            Ok(answer) => decode_answer(answer),
            // The change was never sent. The caller may soon know another leader.
            Err(NetError::Unreachable { .. }) => Err(ChangeRejected::not_leader(None)),
            Err(NetError::Refused { why, .. }) => Err(ChangeRejected::new(Code::NotReady, why)),
            Err(error) => Err(ChangeRejected::new(Code::OutcomeUnknown, error.to_string())),
        }
    }

    fn encode(self, remaining: Duration) -> Bytes {
        let (tag, node, lag) = match self {
            MembershipChange::Promote { node, max_lag } => (1, node, max_lag),
            MembershipChange::Demote { node } => (2, node, 0),
            MembershipChange::MayRemove { node } => (3, node, 0),
            MembershipChange::Remove { node } => (4, node, 0),
            MembershipChange::Transfer { to } => (5, to.unwrap_or(0), 0),
        };
        let mut out = BytesMut::with_capacity(22);
        out.put_u8(VERSION);
        out.put_u32(u32::try_from(remaining.as_millis()).unwrap_or(u32::MAX));
        out.put_u8(tag);
        out.put_u64(node);
        out.put_u64(lag);
        out.freeze()
    }

    fn decode(mut body: Bytes) -> Option<(MembershipChange, Duration)> {
        if body.try_get_u8().ok()? != VERSION {
            return None;
        }
        let remaining = Duration::from_millis(body.try_get_u32().ok()?.into());
        let tag = body.try_get_u8().ok()?;
        let node = body.try_get_u64().ok()?;
        let lag = body.try_get_u64().ok()?;
        let order = match tag {
            1 => MembershipChange::Promote { node, max_lag: lag },
            2 => MembershipChange::Demote { node },
            3 => MembershipChange::MayRemove { node },
            4 => MembershipChange::Remove { node },
            5 => MembershipChange::Transfer { to: Some(node).filter(|node| *node != 0) },
            _ => return None,
        };
        Some((order, remaining))
    }
}

/// Executes a change that another node has forwarded.
pub(crate) async fn serve(host: &Host, peers: &Peers, body: Bytes) -> Result<Bytes, String> {
    let (order, remaining) = MembershipChange::decode(body)
        .ok_or_else(|| "this node does not support this membership change".to_owned())?;
    let done = order.execute(host, peers, Instant::now() + remaining.min(ORDER_LIMIT)).await;
    Ok(encode_answer(&done))
}

fn encode_answer(done: &Result<(), ChangeRejected>) -> Bytes {
    let mut out = BytesMut::new();
    out.put_u8(VERSION);
    match done {
        Ok(()) => out.put_u8(0),
        Err(refusal) if refusal.code == Code::NotLeader => {
            out.put_u8(1);
            out.put_u64(refusal.leader.unwrap_or(0));
        }
        Err(refusal) => {
            let code = refusal.code.as_str();
            out.put_u8(2);
            out.put_u8(code.len() as u8);
            out.put_slice(code.as_bytes());
            out.put_slice(refusal.detail.as_bytes());
        }
    }
    out.freeze()
}

fn decode_answer(body: Bytes) -> Result<(), ChangeRejected> {
    let strange = || ChangeRejected::new(Code::OutcomeUnknown, "unknown format of the leader's response");
    read_answer(body).unwrap_or_else(|| Err(strange()))
}

fn read_answer(mut body: Bytes) -> Option<Result<(), ChangeRejected>> {
    if body.try_get_u8().ok()? != VERSION {
        return None;
    }
    match body.try_get_u8().ok()? {
        0 => Some(Ok(())),
        1 => {
            let leader = body.try_get_u64().ok()?;
            Some(Err(ChangeRejected::not_leader(Some(leader).filter(|leader| *leader != 0))))
        }
        2 => {
            let length = usize::from(body.try_get_u8().ok()?);
            let code = (body.len() >= length).then(|| body.split_to(length))?;
            let code =
                std::str::from_utf8(&code).ok().and_then(Code::find).unwrap_or(Code::MembershipRefused);
            Some(Err(ChangeRejected::new(code, String::from_utf8_lossy(&body))))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_bytes_of_an_order_are_pinned() {
        let remaining = Duration::from_millis(258);
        let check = |order: MembershipChange, tail: [u8; 17]| {
            let bytes = order.encode(remaining);
            assert_eq!(bytes.as_ref(), [&[1, 0, 0, 1, 2][..], &tail].concat(), "{order:?}");
            assert_eq!(MembershipChange::decode(bytes), Some((order, remaining)));
        };
        let node = 3;
        check(
            MembershipChange::Promote { node, max_lag: 4 },
            [1, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 4],
        );
        check(MembershipChange::Demote { node }, [2, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0]);
        check(MembershipChange::MayRemove { node }, [3, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0]);
        check(MembershipChange::Remove { node }, [4, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0]);
        check(
            MembershipChange::Transfer { to: Some(node) },
            [5, 0, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 0, 0, 0, 0, 0],
        );
        check(MembershipChange::Transfer { to: None }, [5, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0]);
        for strange in [&[][..], &[2, 0, 0, 0, 0], &[1, 0, 0, 0, 0, 9]] {
            assert_eq!(MembershipChange::decode(Bytes::copy_from_slice(strange)), None);
        }
    }

    #[test]
    fn the_bytes_of_an_answer_are_pinned() {
        let check = |done: Result<(), ChangeRejected>, expect: &[u8]| {
            assert_eq!(encode_answer(&done).as_ref(), expect, "{done:?}");
            assert_eq!(decode_answer(Bytes::copy_from_slice(expect)), done);
        };
        check(Ok(()), &[1, 0]);
        check(Err(ChangeRejected::not_leader(Some(2))), &[1, 1, 0, 0, 0, 0, 0, 0, 0, 2]);
        check(Err(ChangeRejected::not_leader(None)), &[1, 1, 0, 0, 0, 0, 0, 0, 0, 0]);
        check(Err(ChangeRejected::new(Code::LastVoter, "why")), b"\x01\x02\x0alast_voterwhy");
        for strange in [&[][..], &[2, 0], &[1, 3], &[1, 2, 9, b'x']] {
            let answer = decode_answer(Bytes::copy_from_slice(strange)).unwrap_err();
            assert_eq!(answer.code, Code::OutcomeUnknown);
        }
    }

    #[test]
    fn every_refusal_of_raft_has_its_own_code_here() {
        let node = 2;
        let all = [
            MembershipError::UnknownMember { node },
            MembershipError::NotVoter { node },
            MembershipError::LosesQuorum { voters: 3, reachable: 1, needed: 2, silent: [3].into() },
            MembershipError::LastVoter { node },
            MembershipError::Behind { node, lag: 9, allowed: 1 },
            MembershipError::Silent { node },
            MembershipError::AddressTaken { address: "a:1".into(), other: 3 },
            MembershipError::NotTransferred { to: 2, why: "w".into() },
            MembershipError::Refused("r".into()),
            MembershipError::Submit(SubmitError::NoQuorum),
            MembershipError::Submit(SubmitError::OutcomeUnknown { why: "w" }),
        ];
        for error in all {
            assert_eq!(ChangeRejected::from(error.clone()).code.as_str(), error.code());
        }
    }
}
