//! The driver of gossip: passes datagrams, timers and commands to foca, and executes foca's actions.

use std::{
    collections::{BTreeMap, BTreeSet},
    convert::Infallible,
    sync::Arc,
    time::Duration,
};

use bytes::{BufMut, Bytes, BytesMut};
use foca::{AccumulatingRuntime, Codec, Foca, Member, OwnedNotification, PostcardCodec, State};
use rand_core::TryRng;
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, sleep_until},
};

use super::{
    Command, GossipConfig,
    announcement::{Announcement, Announcements},
    identity::Identity,
    timers::Timers,
};
use crate::{
    members::{Liveness, Members, Peer, Profile},
    sim::Random,
    transport::{NodeId, Transport},
};

/// The first byte of each datagram. Datagrams of other versions are dropped.
const VERSION: u8 = 1;

/// How often this node announces itself to members that are not alive.
const ANNOUNCE_EVERY: Duration = Duration::from_secs(1);

/// How often this node repeats an unchanged profile, for nodes that joined later.
const PROFILE_EVERY: Duration = Duration::from_secs(5);

/// The random generator for foca. The choice of nodes to probe must be spread evenly, not secret.
struct FocaRandom(Random);

impl TryRng for FocaRandom {
    type Error = Infallible;

    fn try_next_u32(&mut self) -> Result<u32, Infallible> {
        Ok((self.0.number() >> 32) as u32)
    }

    fn try_next_u64(&mut self) -> Result<u64, Infallible> {
        Ok(self.0.number())
    }

    fn try_fill_bytes(&mut self, bytes: &mut [u8]) -> Result<(), Infallible> {
        for chunk in bytes.chunks_mut(8) {
            let number = self.0.number().to_le_bytes();
            chunk.copy_from_slice(number.get(..chunk.len()).unwrap_or_default());
        }
        Ok(())
    }
}

pub(super) struct Driver {
    foca: Foca<Identity, PostcardCodec, FocaRandom, Announcements>,
    actions: AccumulatingRuntime<Identity>,
    timers: Timers,
    transport: Arc<dyn Transport>,
    publish: watch::Sender<Members>,
    announcements: Announcements,
    /// The members of the cluster and their addresses, as the log names them.
    members: BTreeMap<NodeId, String>,
    removed: BTreeSet<NodeId>,
    /// The peer addresses that gossip last gave to the transport.
    gossip_addresses: BTreeMap<NodeId, String>,
    profile: Option<Profile>,
    /// Counts the announcements of this process.
    announced: u64,
    started_ms: u64,
}

impl Driver {
    pub(super) fn new(
        config: GossipConfig,
        transport: Arc<dyn Transport>,
        publish: watch::Sender<Members>,
    ) -> Driver {
        let identity = Identity::new(config.node, config.started_ms, &config.address);
        let announcements = Announcements::default();
        let random = FocaRandom(Random::new(config.seed));
        let foca = Foca::with_custom_broadcast(
            identity,
            config.probe_timings.foca_config(),
            random,
            PostcardCodec,
            announcements.clone(),
        );
        Driver {
            foca,
            actions: AccumulatingRuntime::new(),
            timers: Timers::default(),
            transport,
            publish,
            announcements,
            members: BTreeMap::new(),
            removed: BTreeSet::new(),
            gossip_addresses: BTreeMap::new(),
            profile: None,
            announced: 0,
            started_ms: config.started_ms,
        }
    }

    /// Runs until the last [`Gossip`](super::Gossip) handle is dropped, or this node leaves.
    pub(super) async fn run(
        mut self,
        mut commands: mpsc::Receiver<Command>,
        mut datagrams: mpsc::Receiver<(NodeId, Bytes)>,
    ) {
        let mut announce = tokio::time::interval(ANNOUNCE_EVERY);
        let mut broadcast = tokio::time::interval(PROFILE_EVERY);
        self.publish();
        loop {
            let due = self.timers.next();
            let next_timer = async {
                match due {
                    Some(at) => sleep_until(at).await,
                    None => std::future::pending().await,
                }
            };
            tokio::select! {
                command = commands.recv() => match command {
                    None => return,
                    Some(Command::Leave(done)) => {
                        self.leave();
                        // An error means that the caller no longer waits.
                        let _ = done.send(());
                        return;
                    }
                    Some(command) => self.handle_command(command),
                },
                datagram = datagrams.recv() => match datagram {
                    None => return,
                    Some((from, datagram)) => self.handle_datagram(from, &datagram),
                },
                () = next_timer => self.handle_timers(),
                _ = announce.tick() => self.announce_to_inactive(),
                _ = broadcast.tick() => self.broadcast_profile(),
            }
            self.run_actions();
        }
    }

    fn handle_command(&mut self, command: Command) {
        match command {
            Command::AddMember(node, address) => {
                if node != self.foca.identity().node && !self.removed.contains(&node) {
                    let is_new = self.members.insert(node, address.clone()).is_none();
                    if is_new {
                        // The log's address is the first guess. Gossip may replace it later.
                        self.transport.add_peer_address(node, &address);
                        self.announce_to(node, &address);
                    }
                }
            }
            Command::RemoveMember(node) => {
                self.removed.insert(node);
                self.members.remove(&node);
                self.announcements.forget(node);
                let known =
                    self.foca.iter_membership_state().find(|member| member.id().node == node).cloned();
                if let Some(known) = known {
                    let down = std::iter::once(Member::down(known.id().clone()));
                    let applied = self.foca.apply_many(down, true, &mut self.actions);
                    log("remove a member", applied);
                }
            }
            Command::SetProfile(profile) => {
                if self.profile.replace(profile) != Some(profile) {
                    self.broadcast_profile();
                }
            }
            // `run` has handled this command.
            Command::Leave(_) => {}
        }
    }

    /// Handles a datagram. It counts only if it names the sender whose certificate it came with.
    fn handle_datagram(&mut self, from: NodeId, datagram: &[u8]) {
        if self.removed.contains(&from) {
            return;
        }
        let Some((&VERSION, packet)) = datagram.split_first() else {
            return tracing::debug!(from, "dropped a datagram of another version");
        };
        match Codec::<Identity>::decode_header(&mut PostcardCodec, packet) {
            Ok(header) if header.src.node == from => {
                let handled = self.foca.handle_data(packet, &mut self.actions);
                log("handle a datagram", handled);
            }
            Ok(header) => {
                tracing::warn!(
                    from,
                    claims = header.src.node,
                    "dropped a datagram that claims another sender"
                )
            }
            Err(error) => tracing::debug!(from, error = %error, "dropped a datagram that is not gossip"),
        }
    }

    fn handle_timers(&mut self) {
        let now = Instant::now();
        while let Some(timer) = self.timers.take(now) {
            let handled = self.foca.handle_timer(timer, &mut self.actions);
            log("handle a timer", handled);
        }
    }

    /// Announces this node to members that gossip does not know or considers down. foca contacts nodes that
    /// are down too, but not while it considers all nodes down. After a partition heals, both sides may be in
    /// that state.
    fn announce_to_inactive(&mut self) {
        let active: BTreeSet<NodeId> = self.foca.iter_members().map(|member| member.id().node).collect();
        let lost = self.members.iter().filter(|(node, _)| !active.contains(node));
        let lost: Vec<(NodeId, String)> = lost.map(|(node, address)| (*node, address.clone())).collect();
        for (node, address) in lost {
            self.announce_to(node, &address);
        }
    }

    fn announce_to(&mut self, node: NodeId, address: &str) {
        let announced = self.foca.announce(Identity::from_log(node, address), &mut self.actions);
        log("announce this node", announced);
    }

    fn broadcast_profile(&mut self) {
        let Some(profile) = self.profile else { return };
        self.announced += 1;
        let age = (self.started_ms, self.announced);
        let node = self.foca.identity().node;
        let added = self.foca.add_broadcast(&Announcement { node, age, profile }.encode());
        log("broadcast the profile", added.map(drop));
    }

    fn leave(&mut self) {
        let left = self.foca.leave_cluster(&mut self.actions);
        log("leave", left);
        self.run_actions();
    }

    /// Executes foca's actions: sends packets, sets timers and handles notifications.
    fn run_actions(&mut self) {
        while let Some((to, packet)) = self.actions.to_send() {
            let mut datagram = BytesMut::with_capacity(packet.len() + 1);
            datagram.put_u8(VERSION);
            datagram.put_slice(&packet);
            self.transport.send_datagram(to.node, datagram.freeze());
        }
        while let Some((after, timer)) = self.actions.to_schedule() {
            self.timers.set(after, timer);
        }
        while let Some(news) = self.actions.to_notify() {
            self.handle_notification(&news);
        }
        self.publish();
    }

    fn handle_notification(&mut self, news: &OwnedNotification<Identity>) {
        match news {
            OwnedNotification::MemberUp(member) | OwnedNotification::Rename(_, member) => {
                tracing::debug!(node = member.node, address = member.address, "peer is alive");
                self.update_address(member);
            }
            OwnedNotification::MemberDown(member) => tracing::info!(node = member.node, "peer is down"),
            OwnedNotification::Rejoin(_) => {
                tracing::info!("other nodes considered this node down; it refuted that")
            }
            _ => {}
        }
    }

    /// Passes a peer's own address to the transport. It may differ from the one in the log.
    fn update_address(&mut self, member: &Identity) {
        let known = self.gossip_addresses.get(&member.node).or_else(|| self.members.get(&member.node));
        if !member.address.is_empty()
            && known != Some(&member.address)
            && !self.removed.contains(&member.node)
        {
            self.transport.add_peer_address(member.node, &member.address);
            self.gossip_addresses.insert(member.node, member.address.clone());
        }
    }

    /// Publishes the members if anything has changed.
    fn publish(&self) {
        let this = self.foca.identity();
        let mut peers = BTreeMap::new();
        let mut add = |identity: &Identity, liveness, profile| {
            let node = identity.node;
            let address = identity.address.clone();
            peers.insert(node, Peer { node, liveness, address, profile });
        };
        for member in self.foca.iter_membership_state() {
            let identity = member.id();
            if identity.node == this.node || self.removed.contains(&identity.node) {
                continue;
            }
            let liveness = match member.state() {
                State::Alive => Liveness::Alive,
                State::Suspect => Liveness::Suspect,
                State::Down => Liveness::Down,
            };
            add(identity, liveness, self.announcements.of(identity.node));
        }
        add(this, Liveness::Alive, self.profile);
        let members = Members::new(peers);
        self.publish.send_if_modified(|known| {
            let is_news = *known != members;
            *known = members;
            is_news
        });
    }
}

/// Logs an error of foca. It rejects stale, foreign and malformed packets, which are normal on a network.
fn log(doing: &'static str, result: Result<(), foca::Error>) {
    if let Err(error) = result {
        tracing::debug!(doing, error = %error, "foca returned an error");
    }
}
