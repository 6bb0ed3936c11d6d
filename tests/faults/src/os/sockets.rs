//! TCP and UDP on one simulated loopback address. Nothing reaches a real network.
//!
//! A socket is an eventfd, so that epoll can watch it, and becomes a Unix socket when it is connected. Only
//! datagrams, which are the traffic between nodes, are delayed, lost, duplicated and cut off.

use std::collections::{BTreeMap, BTreeSet, VecDeque};
use std::hash::Hash;
use std::time::Duration;

use libc::c_int;
use net::sim::Direction;

use super::{ProcessId, Timer, World, calls};
use crate::platform::Noise;

/// The datagrams that a socket buffers.
const MAX_WAITING: usize = 1_024;
const EPHEMERAL_PORTS: u16 = 32_768;

#[derive(Default)]
pub struct Network {
    /// The pairs of machines between which nothing arrives, from the first to the second.
    pub cuts: BTreeSet<(usize, usize)>,
    pub links: BTreeMap<(usize, usize), Direction>,
    pub noise: Noise,
    pub traffic: Traffic,
    sockets: BTreeMap<c_int, Socket>,
    /// By whether they are TCP, and by port.
    bound: BTreeMap<(bool, u16), c_int>,
    last_port: u16,
}

/// Counts of datagrams.
#[derive(Debug, Default)]
pub struct Traffic {
    cut_off: u64,
    lost: u64,
    duplicated: u64,
    reordered: u64,
}

impl Traffic {
    pub fn counts(&self) -> [(String, u64); 4] {
        [
            ("cut off", self.cut_off),
            ("lost", self.lost),
            ("duplicated", self.duplicated),
            ("reordered", self.reordered),
        ]
        .map(|(fate, count)| (format!("datagram {fate}"), count))
    }
}

pub struct Socket {
    pub port: u16,
    pub peer: Option<u16>,
    pub inbox: VecDeque<Datagram>,
    /// The connections that wait to be accepted.
    pub backlog: VecDeque<c_int>,
    process: ProcessId,
    is_tcp: bool,
    /// When the newest of the datagrams that have arrived was sent.
    newest: Duration,
}

#[derive(Clone)]
pub struct Datagram {
    pub from: u16,
    pub bytes: Vec<u8>,
    to: u16,
    sent: Duration,
}

impl World {
    pub(super) fn socket(&mut self, fd: c_int) -> Option<&mut Socket> {
        self.network.sockets.get_mut(&fd)
    }

    pub(super) fn add_socket(&mut self, fd: c_int, is_tcp: bool) -> &mut Socket {
        let (inbox, backlog, newest) = Default::default();
        let process = self.threads.running().process;
        let socket = Socket { port: 0, peer: None, inbox, backlog, process, is_tcp, newest };
        self.network.sockets.entry(fd).insert_entry(socket).into_mut()
    }

    /// Returns the port, or an error number.
    pub(super) fn bind(&mut self, fd: c_int, mut port: u16) -> Result<u16, c_int> {
        let Network { sockets, bound, last_port, .. } = &mut self.network;
        let socket = sockets.get_mut(&fd).ok_or(libc::EBADF)?;
        while port == 0 {
            *last_port = last_port.wrapping_add(1).max(EPHEMERAL_PORTS);
            port = if bound.contains_key(&(socket.is_tcp, *last_port)) { 0 } else { *last_port };
        }
        if *bound.entry((socket.is_tcp, port)).or_insert(fd) != fd {
            return Err(libc::EADDRINUSE);
        }
        socket.port = port;
        Ok(port)
    }

    pub(super) fn connect(&mut self, fd: c_int, to: u16) -> Result<(), c_int> {
        let socket = self.socket(fd).ok_or(libc::EBADF)?;
        socket.peer = Some(to);
        let port = socket.port;
        let is_tcp = socket.is_tcp;
        let from = self.bind(fd, port)?;
        if !is_tcp {
            return Ok(());
        }
        let listening = *self.network.bound.get(&(true, to)).ok_or(libc::ECONNREFUSED)?;
        let listener = self.socket(listening).ok_or(libc::EBADF)?;
        let other_end = calls::pair_with(fd)?;
        listener.backlog.push_back(other_end);
        let process = listener.process;
        let accepted = self.add_socket(other_end, true);
        accepted.process = process;
        accepted.port = to;
        accepted.peer = Some(from);
        calls::notify(listening);
        Ok(())
    }

    pub(super) fn send(&mut self, from: u16, to: u16, bytes: Vec<u8>) {
        (from, to, &bytes).hash(&mut self.trace);
        let receiver = self.network.bound.get(&(false, to)).and_then(|fd| self.network.sockets.get(fd));
        let Some(receiver) = receiver.map(|socket| self.processes[socket.process].machine) else { return };
        let path = (self.machine(), receiver);
        if self.network.cuts.contains(&path) {
            return self.network.traffic.cut_off += 1;
        }
        let arrival = match self.network.links.get_mut(&path) {
            Some(link) => link.send(self.now, bytes.len(), &mut self.random),
            None => Some(self.now),
        };
        let Some(arrival) = arrival.filter(|_| !self.random.chance(self.network.noise.loss_per_mille)) else {
            return self.network.traffic.lost += 1;
        };
        let is_duplicated = self.random.chance(self.network.noise.duplicates_per_mille);
        self.network.traffic.duplicated += u64::from(is_duplicated);
        let datagram = Datagram { from, bytes, to, sent: self.now };
        for datagram in is_duplicated.then(|| datagram.clone()).into_iter().chain([datagram]) {
            let arrival = arrival + Duration::from_micros(200) + self.up_to(self.network.noise.max_delay);
            self.set_timer(arrival, Timer::Deliver(datagram));
        }
    }

    pub(super) fn deliver(&mut self, datagram: Datagram) {
        let Network { sockets, bound, traffic, .. } = &mut self.network;
        let Some(fd) = bound.get(&(false, datagram.to)) else { return };
        let Some(socket) = sockets.get_mut(fd).filter(|socket| socket.inbox.len() < MAX_WAITING) else {
            return;
        };
        traffic.reordered += u64::from(datagram.sent < socket.newest);
        socket.newest = socket.newest.max(datagram.sent);
        socket.inbox.push_back(datagram);
        calls::notify(*fd);
    }

    /// Forgets a socket, and ends its connections.
    pub(super) fn close_socket(&mut self, fd: c_int) {
        let Some(socket) = self.network.sockets.remove(&fd) else { return };
        if self.network.bound.get(&(socket.is_tcp, socket.port)) == Some(&fd) {
            self.network.bound.remove(&(socket.is_tcp, socket.port));
        }
        calls::hang_up(fd);
        socket.backlog.into_iter().for_each(|waiting| self.close_socket(waiting));
    }

    pub(super) fn close_sockets_of(&mut self, process: ProcessId) {
        let own = self.network.sockets.iter().filter(|(_, socket)| socket.process == process);
        own.map(|(fd, _)| *fd).collect::<Vec<_>>().into_iter().for_each(|fd| self.close_socket(fd));
    }
}
