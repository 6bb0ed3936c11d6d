//! Lasting links between real machines. Their packets for each other go through TUN devices and this relay, because not
//! every kernel has `netem`. Clients still reach each machine directly.

use std::collections::BTreeMap;
use std::fs::File;
use std::io::{self, Read, Write};
use std::sync::Arc;

use anyhow::Result;
use net::sim::{Direction, Link, Random};
use shopnode_tests::network::Machine;
use tokio::io::Interest;
use tokio::io::unix::AsyncFd;
use tokio::sync::mpsc;
use tokio::time::{Instant, sleep_until};

const MTU: usize = 1_500;
/// More than a link and its queue hold.
const MAX_IN_FLIGHT: usize = 65_536;

type Device = Arc<AsyncFd<File>>;
/// A packet and the time of its arrival.
type InFlight = (Instant, Vec<u8>);
/// The links from one machine, by the address at their other end.
type Routes = BTreeMap<[u8; 4], (Direction, mpsc::Sender<InFlight>)>;

/// Connects each two machines by such a link, until the runtime ends.
pub fn start(machines: &[Machine], link: Link, mut random: Random) -> Result<()> {
    let open = |machine: &Machine| Ok(register(machine.divert(machines)?)?);
    let devices: Vec<Device> = machines.iter().map(open).collect::<Result<_>>()?;
    for source in &devices {
        let mut routes = Routes::new();
        for (machine, target) in machines.iter().zip(&devices) {
            let (sender, receiver) = mpsc::channel(MAX_IN_FLIGHT);
            routes.insert(machine.address.octets(), (Direction::new(link), sender));
            tokio::spawn(deliver(receiver, target.clone()));
        }
        tokio::spawn(send(source.clone(), routes, random.fork()));
    }
    Ok(())
}

#[allow(unsafe_code, reason = "tokio has deprecated the safe way")]
fn register(device: File) -> io::Result<Device> {
    // SAFETY: a `File` keeps its descriptor open until it is dropped.
    Ok(Arc::new(unsafe { AsyncFd::register(device) }?))
}

async fn send(source: Device, mut routes: Routes, mut random: Random) -> io::Result<()> {
    let began = Instant::now();
    let mut buffer = [0; MTU];
    loop {
        let length = source.async_io(Interest::READABLE, |mut file| file.read(&mut buffer)).await?;
        let packet = &buffer[..length];
        // The destination of an IPv4 packet (RFC 791).
        let destination = packet.get(16..20).filter(|_| packet[0] >> 4 == 4);
        if let Some((direction, sender)) = destination.and_then(|address| routes.get_mut(address))
            && let Some(arrival) = direction.send(began.elapsed(), length, &mut random)
        {
            let _ = sender.try_send((began + arrival, packet.to_vec()));
        }
    }
}

async fn deliver(mut packets: mpsc::Receiver<InFlight>, target: Device) -> io::Result<()> {
    while let Some((arrival, packet)) = packets.recv().await {
        sleep_until(arrival).await;
        target.get_ref().write_all(&packet)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use shopnode_tests::network::with_network;

    use super::*;

    #[test]
    fn machines_reach_each_other_only_over_the_link() -> Result<()> {
        with_network(|mut network| async move {
            for (loss_per_mille, patience_ms, arrives) in [(0, 30_000, true), (1_000, 200, false)] {
                let machines = [network.machine()?, network.machine()?];
                start(&machines, Link::new(20, 20, loss_per_mille), Random::new(1))?;
                let bind = || std::net::UdpSocket::bind("0.0.0.0:7080");
                let one = machines[0].enter(bind)?;
                let other = machines[1].enter(bind)?;
                other.set_read_timeout(Some(Duration::from_millis(patience_ms)))?;
                one.send_to(b"x", (machines[1].address, 7080))?;
                assert_eq!(other.recv(&mut [0]).is_ok(), arrives);
            }
            Ok(())
        })
    }
}
