//! Coordinates consumer groups by Kafka's classic protocol: all members join, one of them assigns the partitions, and all
//! get their share.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::MutexGuard;
use std::time::{Duration, Instant};

use bytes::Bytes;
use kafka_protocol::ResponseError;
use kafka_protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use kafka_protocol::messages::join_group_request::JoinGroupRequestProtocol;
use kafka_protocol::messages::join_group_response::JoinGroupResponseMember;
use kafka_protocol::messages::list_groups_response::ListedGroup;
use kafka_protocol::messages::{
    DescribeGroupsRequest, DescribeGroupsResponse, GroupId, HeartbeatRequest, HeartbeatResponse,
    JoinGroupRequest, JoinGroupResponse, LeaveGroupRequest, LeaveGroupResponse, ListGroupsResponse,
    SyncGroupRequest, SyncGroupResponse,
};
use shop::broker::KafkaGroups;
use storage::{Read, Span};
use tokio::sync::oneshot::{Receiver, Sender, channel};

use crate::Broker;
use crate::connection::failed;

/// The most members of all groups together.
const MAX_MEMBERS: usize = 1_000;
const MAX_NAME_BYTES: usize = 255;
const MAX_PROTOCOLS: usize = 16;
/// The bounds of a session, in milliseconds. The upper one is Kafka's default, and bounds a rebalance too.
const TIMEOUTS: (i32, i32) = (1_000, 1_800_000);
/// A new group waits for more members, because consumers often start together.
const FIRST_DELAY: Duration = Duration::from_millis(300);
const PROTOCOL_TYPE: &str = "consumer";

type Outcome<T> = Result<T, ResponseError>;

pub fn code(outcome: Outcome<()>) -> i16 {
    outcome.err().map_or(0, |error| error.code())
}

pub fn check_name(group: &str) -> Outcome<()> {
    (1..=MAX_NAME_BYTES).contains(&group.len()).ok_or(ResponseError::InvalidGroupId)
}

impl Broker {
    pub fn coordinated(&self, group: &str) -> Outcome<MutexGuard<'_, Groups>> {
        check_name(group)?;
        self.is_coordinator().then(|| self.groups()).ok_or(ResponseError::NotCoordinator)
    }

    pub async fn join(&self, request: JoinGroupRequest, client: Client) -> anyhow::Result<JoinGroupResponse> {
        let id = self.app.fresh_request().map_err(failed)?.to_string();
        let known = request.member_id.clone();
        let waiting = self
            .coordinated(&request.group_id)
            .and_then(|mut groups| groups.join(request, id, client, Instant::now()));
        let refused = JoinGroupResponse::default().with_member_id(known);
        Ok(wait(waiting).await.unwrap_or_else(|error| refused.with_error_code(error.code())))
    }

    pub async fn sync(&self, request: SyncGroupRequest) -> SyncGroupResponse {
        let waiting =
            self.coordinated(&request.group_id).and_then(|mut groups| groups.sync(request, Instant::now()));
        match wait(waiting).await {
            Ok(assignment) => SyncGroupResponse::default().with_assignment(assignment),
            Err(error) => SyncGroupResponse::default().with_error_code(error.code()),
        }
    }

    pub fn heartbeat(&self, request: &HeartbeatRequest) -> HeartbeatResponse {
        let heard = self.coordinated(&request.group_id).and_then(|mut groups| {
            groups.heartbeat(&request.group_id, &request.member_id, request.generation_id, Instant::now())
        });
        HeartbeatResponse::default().with_error_code(code(heard))
    }

    pub fn leave(&self, request: &LeaveGroupRequest) -> LeaveGroupResponse {
        let left = self
            .coordinated(&request.group_id)
            .and_then(|mut groups| groups.leave(&request.group_id, &request.member_id, Instant::now()));
        LeaveGroupResponse::default().with_error_code(code(left))
    }

    /// Clients add up the lists of all brokers, so only the coordinator names any group.
    pub async fn list_groups(&self) -> anyhow::Result<ListGroupsResponse> {
        if !self.is_coordinator() {
            return Ok(ListGroupsResponse::default());
        }
        let mut names = self.groups_with_offsets().await?;
        names.extend(self.groups().0.keys().cloned());
        let listed = |name: String| {
            ListedGroup::default()
                .with_group_id(GroupId(name.into()))
                .with_protocol_type(PROTOCOL_TYPE.into())
        };
        Ok(ListGroupsResponse::default().with_groups(names.into_iter().map(listed).collect()))
    }

    pub async fn describe_groups(
        &self,
        mut request: DescribeGroupsRequest,
    ) -> anyhow::Result<DescribeGroupsResponse> {
        let stored = self.groups_with_offsets().await?;
        let mut seen = BTreeSet::new();
        // Repeating a name must not multiply the response.
        request.groups.retain(|name| seen.insert(name.to_string()));
        let describe = |name: GroupId| {
            let described = match self.coordinated(&name) {
                Ok(groups) => groups.describe(&name, stored.contains(name.as_str())),
                Err(error) => DescribedGroup::default().with_error_code(error.code()),
            };
            described.with_group_id(name)
        };
        Ok(DescribeGroupsResponse::default().with_groups(request.groups.into_iter().map(describe).collect()))
    }

    async fn groups_with_offsets(&self) -> anyhow::Result<BTreeSet<String>> {
        let read = self.app.read_local(|view| {
            let names = view.scan::<KafkaGroups>(Span::all()).map(|row| row.map(|(name, _)| name));
            Ok(names.collect::<Result<BTreeSet<String>, _>>()?)
        });
        Ok(read.await.map_err(failed)?.value)
    }
}

/// A waiting request is dropped when a rebalance begins or this node stops coordinating. Its member then joins again.
async fn wait<T>(waiting: Outcome<Receiver<T>>) -> Outcome<T> {
    waiting?.await.map_err(|_| ResponseError::RebalanceInProgress)
}

#[derive(Default)]
pub struct Groups(BTreeMap<String, Group>);

struct Group {
    generation: i32,
    phase: Phase,
    /// How this generation assigns partitions.
    protocol: String,
    /// The first one assigns the partitions.
    members: BTreeMap<String, Member>,
}

#[derive(Clone, Copy, PartialEq)]
enum Phase {
    Joining { from: Instant },
    Assigning,
    Stable,
}

/// What tools show of a member.
#[derive(Default)]
pub struct Client {
    pub id: String,
    pub host: String,
}

struct Member {
    client: Client,
    protocols: Vec<JoinGroupRequestProtocol>,
    session: Duration,
    /// How long it may take to join again.
    rebalance: Duration,
    heard_at: Instant,
    joining: Option<Sender<JoinGroupResponse>>,
    syncing: Option<Sender<Bytes>>,
    assignment: Bytes,
}

impl Member {
    fn metadata(&self, protocol: &str) -> Option<&Bytes> {
        self.protocols.iter().find(|known| known.name.as_str() == protocol).map(|known| &known.metadata)
    }
}

impl Groups {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// As in Kafka, only a stable group shows its protocol and assignments, and an unknown one is `Dead`.
    fn describe(&self, name: &str, has_offsets: bool) -> DescribedGroup {
        let described = DescribedGroup::default().with_protocol_type(PROTOCOL_TYPE.into());
        let Some(group) = self.0.get(name) else {
            return described.with_group_state(if has_offsets { "Empty" } else { "Dead" }.into());
        };
        let (state, protocol) = match group.phase {
            Phase::Joining { .. } => ("PreparingRebalance", String::new()),
            Phase::Assigning => ("CompletingRebalance", String::new()),
            Phase::Stable => ("Stable", group.protocol.clone()),
        };
        let members = Vec::from_iter(group.members.iter().map(|(id, member)| {
            let shown = DescribedGroupMember::default()
                .with_member_id(id.clone().into())
                .with_client_id(member.client.id.clone().into())
                .with_client_host(member.client.host.clone().into());
            match member.metadata(&protocol) {
                Some(metadata) => shown
                    .with_member_metadata(metadata.clone())
                    .with_member_assignment(member.assignment.clone()),
                None => shown,
            }
        }));
        described.with_group_state(state.into()).with_protocol_data(protocol.into()).with_members(members)
    }

    fn join(
        &mut self,
        request: JoinGroupRequest,
        new_id: String,
        client: Client,
        now: Instant,
    ) -> Outcome<Receiver<JoinGroupResponse>> {
        let name = request.group_id.to_string();
        let is_new = request.member_id.is_empty();
        let id = if is_new { new_id } else { request.member_id.to_string() };
        let members = self.0.get(&name).map(|group| &group.members);
        let others = || members.into_iter().flatten().filter(|(other, _)| **other != id);
        let is_shared =
            |own: &JoinGroupRequestProtocol| others().all(|(_, other)| other.metadata(&own.name).is_some());
        if !(TIMEOUTS.0..=TIMEOUTS.1).contains(&request.session_timeout_ms) {
            return Err(ResponseError::InvalidSessionTimeout);
        } else if !is_new && !members.is_some_and(|members| members.contains_key(&id)) {
            return Err(ResponseError::UnknownMemberId);
        } else if request.protocols.len() > MAX_PROTOCOLS || !request.protocols.iter().any(is_shared) {
            return Err(ResponseError::InconsistentGroupProtocol);
        } else if is_new && self.0.values().map(|group| group.members.len()).sum::<usize>() >= MAX_MEMBERS {
            return Err(ResponseError::GroupMaxSizeReached);
        }
        let (joining, joined) = channel();
        let millis = |millis: i32| Duration::from_millis(millis as u64);
        let member = Member {
            client,
            protocols: request.protocols,
            session: millis(request.session_timeout_ms),
            rebalance: millis(request.rebalance_timeout_ms.clamp(request.session_timeout_ms, TIMEOUTS.1)),
            heard_at: now,
            joining: Some(joining),
            syncing: None,
            assignment: Bytes::new(),
        };
        let phase = Phase::Joining { from: now + FIRST_DELAY };
        let group = self.0.entry(name).or_insert(Group {
            generation: 0,
            phase,
            protocol: String::new(),
            members: BTreeMap::new(),
        });
        group.members.insert(id, member);
        group.rebalance(now);
        group.advance(now);
        Ok(joined)
    }

    /// Returns the group of a member of the current generation.
    fn of(&mut self, group: &str, member: &str, generation: i32, now: Instant) -> Outcome<&mut Group> {
        let group = self.0.get_mut(group).ok_or(ResponseError::UnknownMemberId)?;
        group.members.get_mut(member).ok_or(ResponseError::UnknownMemberId)?.heard_at = now;
        (group.generation == generation).then_some(group).ok_or(ResponseError::IllegalGeneration)
    }

    fn sync(&mut self, request: SyncGroupRequest, now: Instant) -> Outcome<Receiver<Bytes>> {
        let id = request.member_id.as_str();
        let (syncing, synced) = channel();
        let group = self.of(&request.group_id, id, request.generation_id, now)?;
        if matches!(group.phase, Phase::Joining { .. }) {
            return Err(ResponseError::RebalanceInProgress);
        }
        group.members.get_mut(id).ok_or(ResponseError::UnknownMemberId)?.syncing = Some(syncing);
        if group.phase == Phase::Assigning && group.members.keys().next().is_some_and(|first| first == id) {
            group.phase = Phase::Stable;
            for share in request.assignments {
                if let Some(member) = group.members.get_mut(share.member_id.as_str()) {
                    member.assignment = share.assignment;
                }
            }
        }
        if group.phase == Phase::Stable {
            for member in group.members.values_mut() {
                if let Some(syncing) = member.syncing.take() {
                    member.heard_at = now;
                    let _ = syncing.send(member.assignment.clone());
                }
            }
        }
        Ok(synced)
    }

    fn heartbeat(&mut self, group: &str, member: &str, generation: i32, now: Instant) -> Outcome<()> {
        match self.of(group, member, generation, now)?.phase {
            Phase::Joining { .. } => Err(ResponseError::RebalanceInProgress),
            Phase::Assigning | Phase::Stable => Ok(()),
        }
    }

    fn leave(&mut self, group: &str, member: &str, now: Instant) -> Outcome<()> {
        let group = self.0.get_mut(group).ok_or(ResponseError::UnknownMemberId)?;
        group.members.remove(member).ok_or(ResponseError::UnknownMemberId)?;
        group.rebalance(now);
        self.advance(now);
        Ok(())
    }

    /// A consumer that chooses its own partitions commits without a generation, which only an empty group allows.
    pub fn may_commit(&mut self, group: &str, member: &str, generation: i32) -> Outcome<()> {
        if generation < 0 && !self.0.contains_key(group) {
            return Ok(());
        }
        match self.of(group, member, generation, Instant::now())?.phase {
            Phase::Assigning => Err(ResponseError::RebalanceInProgress),
            Phase::Joining { .. } | Phase::Stable => Ok(()),
        }
    }

    pub fn advance(&mut self, now: Instant) {
        self.0.values_mut().for_each(|group| group.advance(now));
        self.0.retain(|_, group| !group.members.is_empty());
    }
}

impl Group {
    fn rebalance(&mut self, now: Instant) {
        if !matches!(self.phase, Phase::Joining { .. }) {
            self.phase = Phase::Joining { from: now };
            self.members.values_mut().for_each(|member| member.syncing = None);
        }
    }

    /// Removes the members that are silent or late, and begins the next generation once all others have joined.
    fn advance(&mut self, now: Instant) {
        let before = self.members.len();
        let phase = self.phase;
        self.members.retain(|_, member| {
            if member.joining.is_some() || member.syncing.is_some() {
                member.heard_at = now;
                return true;
            }
            let is_late = matches!(phase, Phase::Joining { from } if now > from + member.rebalance);
            now <= member.heard_at + member.session && !is_late
        });
        if self.members.len() < before {
            self.rebalance(now);
        }
        let have_joined = self.members.values().all(|member| member.joining.is_some());
        if have_joined && matches!(self.phase, Phase::Joining { from } if from <= now) {
            self.begin_generation();
        }
    }

    fn begin_generation(&mut self) {
        let Some((leader, first)) = self.members.first_key_value() else { return };
        let mut protocols = first.protocols.iter().map(|protocol| &protocol.name);
        let shared =
            protocols.find(|name| self.members.values().all(|member| member.metadata(name).is_some()));
        let protocol = shared.cloned().unwrap_or_default();
        self.protocol = protocol.as_str().to_owned();
        let members = self.members.iter().map(|(id, member)| {
            let metadata = member.metadata(&protocol).cloned().unwrap_or_default();
            JoinGroupResponseMember::default().with_member_id(id.clone().into()).with_metadata(metadata)
        });
        let mut members = Vec::from_iter(members);
        let response = JoinGroupResponse::default()
            .with_leader(leader.clone().into())
            .with_protocol_name(Some(protocol));
        self.generation = self.generation % i32::MAX + 1;
        self.phase = Phase::Assigning;
        for (id, member) in &mut self.members {
            let own = response.clone().with_generation_id(self.generation).with_member_id(id.clone().into());
            // Only the first member gets the list.
            if let Some(joining) = member.joining.take() {
                let _ = joining.send(own.with_members(std::mem::take(&mut members)));
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use kafka_protocol::messages::GroupId;
    use kafka_protocol::messages::sync_group_request::SyncGroupRequestAssignment;

    use super::{
        Client, Duration, Groups, Instant, JoinGroupRequest, JoinGroupRequestProtocol, ResponseError,
        SyncGroupRequest,
    };

    fn join(member: &'static str, protocol: &'static str) -> JoinGroupRequest {
        let protocols = vec![JoinGroupRequestProtocol::default().with_name(protocol.into())];
        let request =
            JoinGroupRequest::default().with_group_id(GroupId("g".into())).with_member_id(member.into());
        request.with_session_timeout_ms(10_000).with_rebalance_timeout_ms(60_000).with_protocols(protocols)
    }

    fn sync(member: &'static str, generation: i32) -> SyncGroupRequest {
        let share =
            SyncGroupRequestAssignment::default().with_member_id("b".into()).with_assignment("0-3".into());
        let request =
            SyncGroupRequest::default().with_group_id(GroupId("g".into())).with_member_id(member.into());
        request.with_generation_id(generation).with_assignments(vec![share])
    }

    #[test]
    fn members_share_the_work_until_one_falls_silent() {
        let mut groups = Groups::default();
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut a = groups.join(join("", "range"), "a".into(), Client::default(), at(0)).unwrap();
        let mut b = groups.join(join("", "range"), "b".into(), Client::default(), at(0)).unwrap();
        assert_eq!(
            groups.join(join("", "sticky"), "c".into(), Client::default(), at(0)).err(),
            Some(ResponseError::InconsistentGroupProtocol)
        );
        groups.advance(at(1));
        assert_eq!((a.try_recv().unwrap().members.len(), b.try_recv().unwrap().members.len()), (2, 0));

        let mut share = groups.sync(sync("b", 1), at(1)).unwrap();
        assert!(share.try_recv().is_err(), "only the first member assigns");
        groups.sync(sync("a", 1), at(1)).unwrap();
        assert_eq!(share.try_recv().unwrap(), "0-3");
        assert_eq!(groups.heartbeat("g", "b", 1, at(9)), Ok(()));
        let described = groups.describe("g", false);
        assert_eq!((described.group_state.as_str(), described.protocol_data.as_str()), ("Stable", "range"));
        assert_eq!(described.members[1].member_assignment, "0-3");

        groups.advance(at(12));
        assert_eq!(groups.heartbeat("g", "b", 1, at(12)), Err(ResponseError::RebalanceInProgress));
        assert_eq!(groups.may_commit("g", "a", 1), Err(ResponseError::UnknownMemberId));
        let again = groups
            .join(join("b", "range"), "unused".into(), Client::default(), at(12))
            .unwrap()
            .try_recv()
            .unwrap();
        assert_eq!((again.generation_id, again.leader.as_str()), (2, "b"));
        assert_eq!(groups.may_commit("g", "b", 1), Err(ResponseError::IllegalGeneration));
        assert!(groups.may_commit("g", "", -1).is_err());
        groups.leave("g", "b", at(13)).unwrap();
        assert!(groups.is_empty() && groups.may_commit("g", "", -1).is_ok());
        assert_eq!(groups.describe("g", false).group_state.as_str(), "Dead");
    }
}
