//! Notifies systemd that the service is ready, alive or stopping. The protocol is that of sd_notify(3): datagrams of
//! `NAME=VALUE` lines to the socket that `NOTIFY_SOCKET` names. Without that variable, the node sends nothing.
//!
//! The crate `sd-notify` (0.5) does not replace this: it waits for a manager that does not read, and cannot reach a
//! socket in the abstract namespace.

use std::io;
use std::os::linux::net::SocketAddrExt;
use std::os::unix::net::{SocketAddr, UnixDatagram};
use std::time::Duration;

/// The connection to the service manager.
#[derive(Debug)]
pub struct ServiceManager {
    socket: UnixDatagram,
    /// The watchdog timeout. The manager restarts a service that is silent for longer.
    watchdog: Option<Duration>,
}

impl ServiceManager {
    /// Returns the manager that started this process, if it expects notifications.
    pub fn of_process() -> Option<Self> {
        let variable = |name: &str| std::env::var(name).ok();
        let address = variable("NOTIFY_SOCKET")?;
        let watchdog = watchdog(
            variable("WATCHDOG_USEC").as_deref(),
            variable("WATCHDOG_PID").as_deref(),
            std::process::id(),
        );
        match Self::at(&address, watchdog) {
            Ok(manager) => Some(manager),
            Err(error) => {
                tracing::warn!(%error, address, "cannot notify the service manager");
                None
            }
        }
    }

    /// # Errors
    /// When no process listens at the address.
    fn at(address: &str, watchdog: Option<Duration>) -> io::Result<Self> {
        let socket = UnixDatagram::unbound()?;
        // The prefix @ marks a name in the abstract namespace.
        let address = match address.strip_prefix('@') {
            Some(name) => SocketAddr::from_abstract_name(name)?,
            None => SocketAddr::from_pathname(address)?,
        };
        socket.connect_addr(&address)?;
        // The node must not wait for a manager that does not read.
        socket.set_nonblocking(true)?;
        Ok(Self { socket, watchdog })
    }

    /// Reports that the service accepts requests.
    pub fn ready(&self, status: &str) {
        self.notify(&format!("READY=1\nSTATUS={status}"));
    }

    /// Reports that the service is stopping.
    pub fn stopping(&self) {
        self.notify("STOPPING=1\nSTATUS=finishing in-flight requests");
    }

    /// Sends a watchdog message twice per timeout while the node is `healthy`. Returns only if the manager expects
    /// none.
    pub async fn live(&self, healthy: impl Fn() -> bool) {
        let Some(within) = self.watchdog else { return };
        let mut tick = tokio::time::interval(within / 2);
        tick.set_missed_tick_behavior(tokio::time::MissedTickBehavior::Delay);
        loop {
            tick.tick().await;
            if healthy() {
                self.notify("WATCHDOG=1");
            }
        }
    }

    fn notify(&self, message: &str) {
        if let Err(error) = self.socket.send(message.as_bytes()) {
            tracing::debug!(%error, message, "the service manager was not notified");
        }
    }
}

/// Returns the watchdog timeout, if it is meant for this process (sd_watchdog_enabled(3)). `usec` is in microseconds.
/// `pid` names the process that it is meant for; unset, it is meant for every process.
fn watchdog(usec: Option<&str>, pid: Option<&str>, own: u32) -> Option<Duration> {
    let usec = usec?.parse().ok().filter(|usec| *usec > 0)?;
    let ours = pid.is_none_or(|pid| pid.parse() == Ok(own));
    ours.then(|| Duration::from_micros(usec))
}

#[cfg(test)]
mod tests {
    use std::cell::Cell;
    use std::io::ErrorKind;
    use std::os::unix::net::UnixDatagram;
    use std::time::Duration;

    use super::{ServiceManager, watchdog};

    #[test]
    fn signs_of_life_are_for_the_process_that_is_asked() {
        let check = |usec, pid, expect: Option<u64>| {
            assert_eq!(watchdog(usec, pid, 7), expect.map(Duration::from_micros), "{usec:?} {pid:?}");
        };
        check(Some("30000000"), None, Some(30_000_000));
        check(Some("30000000"), Some("7"), Some(30_000_000));
        check(Some("30000000"), Some("8"), None);
        check(Some("30000000"), Some("x"), None);
        for wrong in ["0", "", "-1", "soon"] {
            check(Some(wrong), None, None);
        }
        check(None, Some("7"), None);
    }

    fn heard(socket: &UnixDatagram) -> Option<String> {
        let mut buffer = [0; 256];
        match socket.recv(&mut buffer) {
            Ok(length) => Some(String::from_utf8_lossy(&buffer[..length]).into_owned()),
            Err(error) => {
                assert_eq!(error.kind(), ErrorKind::WouldBlock);
                None
            }
        }
    }

    #[tokio::test]
    async fn a_manager_hears_of_the_service_for_as_long_as_it_is_healthy() {
        let home = tempfile::tempdir().unwrap();
        let path = home.path().join("notify");
        let socket = UnixDatagram::bind(&path).unwrap();
        socket.set_nonblocking(true).unwrap();
        let address = path.to_str().unwrap();
        let manager = ServiceManager::at(address, Some(Duration::from_millis(20))).unwrap();
        manager.ready("serving");
        assert_eq!(heard(&socket).as_deref(), Some("READY=1\nSTATUS=serving"));

        let healthy = Cell::new(true);
        let asked = Cell::new(0);
        let live = || {
            asked.set(asked.get() + 1);
            healthy.get()
        };
        let wait = || async {
            asked.set(0);
            let enough = async {
                while asked.get() < 3 {
                    tokio::time::sleep(Duration::from_millis(1)).await;
                }
            };
            tokio::select! {
                () = manager.live(live) => panic!("it goes on for as long as the node does"),
                () = enough => {}
            }
        };
        wait().await;
        for sign in 1..=3 {
            assert_eq!(heard(&socket).as_deref(), Some("WATCHDOG=1"), "sign {sign}");
        }
        while heard(&socket).is_some() {}
        healthy.set(false);
        wait().await;
        assert_eq!(heard(&socket), None, "no sign of life of a node that is not healthy");

        manager.stopping();
        assert!(heard(&socket).unwrap().starts_with("STOPPING=1\n"));
        drop(socket);
        manager.ready("nobody listens");
    }

    #[tokio::test]
    async fn abstract_names_are_names_and_nobody_need_ask() {
        use std::os::linux::net::SocketAddrExt;
        use std::os::unix::net::SocketAddr;
        let name = format!("shopnode-test-{}", std::process::id());
        let address = SocketAddr::from_abstract_name(&name).unwrap();
        let socket = UnixDatagram::bind_addr(&address).unwrap();
        let manager = ServiceManager::at(&format!("@{name}"), None).unwrap();
        manager.ready("x");
        assert!(heard(&socket).is_some());
        manager.live(|| true).await;
        assert!(ServiceManager::at("/nonexistent/socket", None).is_err());
    }
}
