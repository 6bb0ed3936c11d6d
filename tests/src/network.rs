//! A network for one test: a bridge, and machines on it that are network namespaces. It is invisible from
//! outside. It disappears with the test, however the test ends, because a namespace without a name lives only
//! as long as a process in it.

use std::fs::File;
use std::future::Future;
use std::net::Ipv4Addr;
use std::os::fd::AsRawFd;
use std::os::unix::fs::OpenOptionsExt;
use std::os::unix::process::CommandExt;
use std::process::{Child, Command, Stdio};
use std::sync::Arc;
use std::sync::atomic::{AtomicU8, Ordering};

use anyhow::{Context, Result, ensure};

/// Runs a test in a network of its own. Needs root, and Debian's `iproute2` and `nftables`.
///
/// # Errors
/// What the test says, or what keeps the network from being made.
pub fn with_network<F: Future<Output = Result<()>>>(test: impl FnOnce(Network) -> F) -> Result<()> {
    leave_the_machines_network().context("a network of its own needs root")?;
    let network = Network::new()?;
    // This thread starts the runtime's threads, so they are in the same network.
    let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build()?;
    runtime.block_on(test(network))
}

/// The bridge, on which the test itself has the address 10.77.0.1. All clones share it.
#[derive(Clone)]
pub struct Network {
    next: Arc<AtomicU8>,
}

impl Network {
    fn new() -> Result<Network> {
        ip(&["link", "set", "lo", "up"])?;
        // With snooping, the bridge sends IGMP messages of its own at any time (RFC 4286: it joins the group
        // of all snoopers).
        ip(&["link", "add", "br0", "type", "bridge", "mcast_snooping", "0"])?;
        ip(&["address", "add", "10.77.0.1/24", "dev", "br0"])?;
        ip(&["link", "set", "br0", "up"])?;
        Ok(Network { next: Arc::new(AtomicU8::new(11)) })
    }

    /// Adds one more machine.
    ///
    /// # Errors
    /// When the namespace or its link cannot be made.
    pub fn machine(&mut self) -> Result<Machine> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        ensure!(number < 255, "too many machines");
        let machine = Machine { keeper: keep_a_namespace()?, address: Ipv4Addr::new(10, 77, 0, number) };
        let link = format!("m{number}");
        let pid = machine.keeper.id().to_string();
        ip(&["link", "add", &link, "type", "veth", "peer", "name", "eth0", "netns", &pid])?;
        ip(&["link", "set", &link, "master", "br0", "up"])?;
        let address = format!("{}/24", machine.address);
        machine.run(&["ip", "link", "set", "lo", "up"])?;
        machine.run(&["ip", "address", "add", &address, "dev", "eth0"])?;
        machine.run(&["ip", "link", "set", "eth0", "up"])?;
        // Cuts add rules to this chain. It exists from the start, so that a cut is a single rule.
        machine.run(&["nft", "add table ip cut"])?;
        machine.run(&["nft", "add chain ip cut in { type filter hook input priority 0; }"])?;
        Ok(machine)
    }
}

/// One machine: a network namespace with one address.
pub struct Machine {
    /// A process that does nothing but keep the namespace alive.
    keeper: Child,
    pub address: Ipv4Addr,
}

impl Machine {
    /// Returns a command that will run on this machine.
    pub fn command(&self, program: impl AsRef<std::ffi::OsStr>) -> Command {
        let mut command = Command::new("nsenter");
        command.args(["--target", &self.keeper.id().to_string(), "--net", "--"]).arg(program);
        command
    }

    /// Drops everything that `from` sends to this machine from now on. Packets in the other direction still
    /// arrive.
    ///
    /// # Errors
    /// When the rule cannot be set.
    pub fn refuse_from(&self, from: &Machine) -> Result<()> {
        self.run(&["nft", &format!("add rule ip cut in ip saddr {} drop", from.address)])
    }

    /// Drops the given number out of every 1,000 UDP datagrams that arrive from now on.
    ///
    /// # Errors
    /// When the rule cannot be set.
    pub fn lose_datagrams(&self, per_mille: u64) -> Result<()> {
        self.run(&[
            "nft",
            &format!("add rule ip cut in meta l4proto udp numgen random mod 1000 < {per_mille} drop"),
        ])
    }

    /// Listens on a port of this machine's loopback address.
    ///
    /// # Errors
    /// When the port is in use.
    pub fn listen(&self, port: u16) -> Result<tokio::net::TcpListener> {
        let listener = self.enter(move || std::net::TcpListener::bind((Ipv4Addr::LOCALHOST, port)))?;
        listener.set_nonblocking(true)?;
        Ok(tokio::net::TcpListener::from_std(listener)?)
    }

    /// Routes this machine's packets for these machines into a new TUN device, and returns it.
    ///
    /// # Errors
    /// When the kernel has no `/dev/net/tun`.
    pub fn divert(&self, to: &[Machine]) -> Result<File> {
        let device = self.enter(open_tun).context("/dev/net/tun")?;
        self.run(&["ip", "link", "set", "tun0", "txqueuelen", "10000", "up"])?;
        let source = self.address.to_string();
        for other in to.iter().filter(|other| other.address != self.address) {
            self.run(&["ip", "route", "add", &other.address.to_string(), "dev", "tun0", "src", &source])?;
        }
        Ok(device)
    }

    /// Opens a socket or a device in this machine's network.
    ///
    /// # Errors
    /// Those of `open`.
    #[allow(unsafe_code, reason = "setns(2) has no safe wrapper in std")]
    pub fn enter<T: Send + 'static>(
        &self,
        open: impl FnOnce() -> std::io::Result<T> + Send + 'static,
    ) -> Result<T> {
        let namespace = File::open(format!("/proc/{}/ns/net", self.keeper.id()))?;
        let inside = move || {
            // SAFETY: setns(2) takes integers, and changes the network of this short thread only.
            match unsafe { libc::setns(namespace.as_raw_fd(), libc::CLONE_NEWNET) } {
                0 => open(),
                _ => Err(std::io::Error::last_os_error()),
            }
        };
        Ok(std::thread::spawn(inside).join().ok().context("the thread has panicked")??)
    }

    /// Removes all cuts of this machine.
    ///
    /// # Errors
    /// When the rules cannot be removed.
    pub fn heal(&self) -> Result<()> {
        self.run(&["nft", "flush chain ip cut in"])
    }

    fn run(&self, command: &[&str]) -> Result<()> {
        let (program, arguments) = command.split_first().context("a command")?;
        run(self.command(program).args(arguments))
    }
}

impl Drop for Machine {
    fn drop(&mut self) {
        let _ = self.keeper.kill();
        let _ = self.keeper.wait();
    }
}

fn ip(arguments: &[&str]) -> Result<()> {
    run(Command::new("ip").args(arguments))
}

fn run(command: &mut Command) -> Result<()> {
    let done = command.stdin(Stdio::null()).output().with_context(|| format!("{command:?}"))?;
    ensure!(done.status.success(), "{command:?}: {}", String::from_utf8_lossy(&done.stderr));
    Ok(())
}

/// Creates a device for IP packets, as in Linux's `networking/tuntap.rst`. A network's first is named `tun0`.
#[allow(unsafe_code, reason = "ioctl(2) has no safe wrapper in std")]
fn open_tun() -> std::io::Result<File> {
    let device =
        File::options().read(true).write(true).custom_flags(libc::O_NONBLOCK).open("/dev/net/tun")?;
    // SAFETY: all zeros are a valid `ifreq`.
    let mut request: libc::ifreq = unsafe { std::mem::zeroed() };
    request.ifr_ifru.ifru_flags = (libc::IFF_TUN | libc::IFF_NO_PI) as libc::c_short;
    // SAFETY: TUNSETIFF reads and writes one `ifreq`, which outlives the call.
    match unsafe { libc::ioctl(device.as_raw_fd(), libc::TUNSETIFF, &raw mut request) } {
        0 => Ok(device),
        _ => Err(std::io::Error::last_os_error()),
    }
}

#[allow(unsafe_code, reason = "unshare(2) has no safe wrapper in std")]
fn leave_the_machines_network() -> std::io::Result<()> {
    // SAFETY: unshare(2) takes an integer; with CLONE_NEWNET it changes the network of this thread only.
    match unsafe { libc::unshare(libc::CLONE_NEWNET) } {
        0 => Ok(()),
        _ => Err(std::io::Error::last_os_error()),
    }
}

#[allow(unsafe_code, reason = "a namespace for a child is made between fork and exec")]
fn keep_a_namespace() -> Result<Child> {
    let mut keeper = Command::new("sleep");
    keeper.arg("1d").stdin(Stdio::null()).stdout(Stdio::null());
    let before_exec = || {
        // SAFETY: both take integers and are async-signal-safe; the keeper ends with the thread that made it.
        unsafe { libc::prctl(libc::PR_SET_PDEATHSIG, libc::SIGKILL) };
        leave_the_machines_network()
    };
    // SAFETY: the closure allocates nothing and takes no lock in the forked child.
    unsafe { keeper.pre_exec(before_exec) };
    let child = keeper.spawn().context("sleep does not start")?;
    // `spawn` returns after the exec, so the namespace is there.
    Ok(child)
}

#[cfg(test)]
mod tests {
    use anyhow::ensure;
    use std::process::Command;

    use super::{Machine, with_network};

    fn reaches(from: &Machine, to: &Machine) -> bool {
        let script = format!(
            "exec 3<>/dev/udp/{0}/9 && echo x >&3 && sleep 0.05 && ! (echo x >&3) 2>/dev/null",
            to.address
        );
        // A closed UDP port answers with ICMP, which the second write reports. So the script succeeds only if
        // the first write arrived.
        from.command("bash").args(["-c", &script]).status().is_ok_and(|status| status.success())
    }

    #[test]
    fn machines_reach_each_other_until_they_are_cut_off() -> anyhow::Result<()> {
        let outside = std::fs::read_link("/proc/thread-self/ns/net")?;
        with_network(|mut network| async move {
            let a = network.machine()?;
            let b = network.machine()?;
            ensure!(reaches(&a, &b) && reaches(&b, &a), "the machines do not reach each other");
            b.refuse_from(&a)?;
            ensure!(!reaches(&a, &b), "what was cut arrives");
            b.heal()?;
            ensure!(reaches(&a, &b), "healing does not heal");
            let here = Command::new("readlink").arg("/proc/self/ns/net").output()?;
            let here = String::from_utf8(here.stdout)?;
            ensure!(
                here.starts_with("net:[") && here.trim() != outside.to_string_lossy(),
                "this is the machine's own network: {here}"
            );
            Ok(())
        })
    }
}
