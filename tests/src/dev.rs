//! A `shopnode dev` for one test, with a free port and a temporary directory. Dropping it ends the processes
//! and removes the directory.

use std::collections::BTreeMap;
use std::future::ready;
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use serde::Deserialize;
use tokio::sync::OnceCell;

use crate::api::Api;
use crate::ports::free_ports;
use crate::{NO_KAFKA, turn, wait};

/// The file with the program's standard error and standard output.
const LOG: &str = "test-stderr.log";
const TOLD: &str = "test-stdout.log";

/// The content of `dev.json`.
#[derive(Debug, Clone, Deserialize)]
pub struct DevFile {
    pub admin_token: String,
    pub nodes: Vec<NodeEntry>,
    /// The sandbox card processor's base URL.
    pub sandbox: String,
    /// The mail catcher's base URL.
    pub mail: String,
    /// The base URL of the SMS catcher.
    pub sms: String,
    /// The base URL of the fake of Meta.
    #[serde(default)]
    pub meta: String,
    /// The link that signs a browser in to the console.
    #[serde(default)]
    pub console_url: String,
    /// The first node's address for Kafka consumers.
    #[serde(default)]
    pub kafka: String,
}

#[derive(Debug, Clone, Deserialize)]
pub struct NodeEntry {
    pub id: u64,
    pub http: String,
    #[serde(default)]
    pub kafka: String,
    pub pid: i32,
    pub data: PathBuf,
}

/// A shop's address with TLS.
pub struct Https {
    pub url: String,
    /// The path of its self-signed certificate and its key.
    pub pem_file: String,
}

/// A running shop.
pub struct Dev {
    parent: Child,
    /// Nodes that the test has restarted with `shopnode run`, by their position in `file.nodes`.
    restarted: BTreeMap<usize, Child>,
    /// Overrides of configuration keys, for every node that starts.
    environment: Vec<(String, String)>,
    http: Api,
    pub file: DevFile,
    pub dir: tempfile::TempDir,
    home: PathBuf,
}

/// The path of this package's own program (The Cargo Book, "Environment Variables"). `tests/run` sets it as Cargo does.
const OWN_PROGRAM: &str = "CARGO_BIN_EXE_shopnode-load";

/// Returns the directory of the built programs.
pub(crate) fn build_directory() -> Result<PathBuf> {
    let program = std::env::var_os(OWN_PROGRAM).with_context(|| {
        format!("{OWN_PROGRAM} is not set: run this test with `cargo test` or `tests/run`")
    })?;
    Ok(Path::new(&program).with_file_name(""))
}

/// Returns the path of a built binary. Those that ship come from `SHOPNODE_TEST_BIN`, if that is set.
pub fn binary(name: &str) -> Result<PathBuf> {
    let path = match std::env::var_os("SHOPNODE_TEST_BIN") {
        Some(packaged) if matches!(name, "shopnode" | "shopctl") => Path::new(&packaged).join(name),
        _ => build_directory()?.join(name),
    };
    anyhow::ensure!(path.exists(), "{} is not built: run `cargo build --workspace`", path.display());
    Ok(path)
}

fn temporary() -> Result<tempfile::TempDir> {
    Ok(tempfile::Builder::new().prefix("shopnode-test-").tempdir()?)
}

impl Dev {
    /// Starts a shop with the demo's catalogue and customers.
    pub async fn with_demo() -> Result<Self> {
        Self::start(1, &[], &[]).await
    }

    /// Starts a shop with the demo, and with overridden configuration keys.
    pub async fn demo_with(environment: &[(&str, &str)]) -> Result<Self> {
        Self::start(1, &[], environment).await
    }

    /// Starts a shop with the whole demo, from a copy that is seeded once for all tests of this program. The card
    /// processor does not know its payments, and the mail catcher has none of its emails.
    pub async fn copy_of_demo(environment: &[(&str, &str)]) -> Result<Self> {
        static SEEDED: OnceCell<PathBuf> = OnceCell::const_new();
        let seeded = SEEDED.get_or_try_init(|| async {
            // The configuration of each copy names the files of secrets in here, so the directory stays.
            let home = build_directory()?.join("test-demo");
            if home.exists() {
                std::fs::remove_dir_all(&home)?;
            }
            let dev = Self::launch_in(temporary()?, home.clone(), 1, &[], &[NO_KAFKA]).await?;
            dev.seeded().await?;
            drop(dev);
            // It is left only if `dev` was killed, and would make each copy look ready.
            let _ = std::fs::remove_file(home.join("dev.json"));
            anyhow::Ok(home)
        });
        let seeded = seeded.await?;
        let dir = temporary()?;
        let home = dir.path().join("dev");
        let copied = Command::new("cp").arg("--archive").args([seeded, &home]).status()?;
        anyhow::ensure!(copied.success(), "cannot copy the demo");
        let cluster = format!("127.0.0.1:{}", free_ports(1)?);
        let own = [NO_KAFKA, ("SHOPNODE_CLUSTER__LISTEN", &cluster)];
        Self::launch_in(dir, home, 1, &[], &[&own, environment].concat()).await
    }

    /// Starts an empty shop.
    pub async fn empty() -> Result<Self> {
        Self::start(1, &["--no-demo"], &[]).await
    }

    /// Starts an empty shop of several nodes.
    pub async fn cluster(nodes: u16, environment: &[(&str, &str)]) -> Result<Self> {
        Self::start(nodes, &["--no-demo"], environment).await
    }

    /// Starts an empty shop with overridden configuration keys: `("SHOPNODE_PAYMENTS__TIMEOUT_MS", "1000")`.
    pub async fn empty_with(environment: &[(&str, &str)]) -> Result<Self> {
        Self::start(1, &["--no-demo"], environment).await
    }

    /// Starts an empty shop without rate limits, whose console has a host name of its own.
    pub async fn with_console_host() -> Result<Self> {
        Self::start(1, &["--no-demo", "--console-host"], &[("SHOPNODE_RATE_LIMIT__ENABLED", "false")]).await
    }

    /// As [`Dev::cluster`], with the ports for Kafka consumers open.
    pub async fn with_kafka(nodes: u16, environment: &[(&str, &str)]) -> Result<Self> {
        Self::launch(nodes, &["--no-demo"], environment).await
    }

    async fn start(nodes: u16, arguments: &[&str], environment: &[(&str, &str)]) -> Result<Self> {
        Self::launch(nodes, arguments, &[&[NO_KAFKA], environment].concat()).await
    }

    async fn launch(nodes: u16, arguments: &[&str], environment: &[(&str, &str)]) -> Result<Self> {
        let dir = temporary()?;
        let home = dir.path().join("dev");
        Self::launch_in(dir, home, nodes, arguments, environment).await
    }

    async fn launch_in(
        dir: tempfile::TempDir,
        home: PathBuf,
        nodes: u16,
        arguments: &[&str],
        environment: &[(&str, &str)],
    ) -> Result<Self> {
        turn::ordinary()?;
        let log = std::fs::File::create(dir.path().join(LOG))?;
        let told = std::fs::File::create(dir.path().join(TOLD))?;
        let parent = Command::new(binary("shopnode")?)
            .arg("dev")
            .args(["--http", &format!("127.0.0.1:{}", free_ports(nodes)?)])
            .args(["--nodes", &nodes.to_string()])
            .arg("--data")
            .arg(&home)
            .args(arguments)
            .envs([crate::NO_OUTBOUND])
            .envs(environment.iter().copied())
            .stdin(Stdio::null())
            .stdout(told)
            .stderr(log)
            .spawn()
            .context("shopnode dev does not start")?;
        let mut dev = Self {
            parent,
            restarted: BTreeMap::new(),
            environment: environment
                .iter()
                .map(|(key, value)| (key.to_string(), value.to_string()))
                .collect(),
            http: Api::new("", None)?,
            file: DevFile {
                admin_token: String::new(),
                nodes: Vec::new(),
                sandbox: String::new(),
                mail: String::new(),
                sms: String::new(),
                meta: String::new(),
                console_url: String::new(),
                kafka: String::new(),
            },
            dir,
            home,
        };
        let path = dev.home.join("dev.json");
        // The nodes start one after the other, and each logs that it serves.
        let log = dev.dir.path().join(LOG);
        let serving = || {
            std::fs::read_to_string(&log).map_or(0, |log| log.matches("serving").count().min(nodes.into()))
        };
        let _ = wait::while_progressing("dev.json", Duration::from_secs(60), serving, || {
            ready((path.exists() || !matches!(dev.parent.try_wait(), Ok(None))).then_some(()))
        })
        .await;
        anyhow::ensure!(path.exists(), "shopnode dev did not become ready:\n{}", dev.output());
        dev.file = serde_json::from_slice(&std::fs::read(&path)?).context("dev.json")?;
        Ok(dev)
    }

    /// Waits until the demo has all of its images and orders.
    pub async fn seeded(&self) -> Result<()> {
        let state = wait::until("the rest of the demo", Duration::from_secs(180), || async {
            let file = std::fs::read(self.home().join("dev.json")).ok()?;
            let state = serde_json::from_slice::<serde_json::Value>(&file).ok()?["seeding"].take();
            (state != "running").then_some(state)
        })
        .await?;
        anyhow::ensure!(state == "done", "the demo is incomplete:\n{}", self.output());
        Ok(())
    }

    /// Returns the whole output of `dev` and its nodes.
    pub fn output(&self) -> String {
        self.told() + &self.log()
    }

    /// Returns the standard output, which a new user reads.
    pub fn told(&self) -> String {
        std::fs::read_to_string(self.dir.path().join(TOLD)).unwrap_or_default()
    }

    /// Returns the standard error: logs and errors.
    pub fn log(&self) -> String {
        std::fs::read_to_string(self.dir.path().join(LOG)).unwrap_or_default()
    }

    /// Returns the directory of the shop, with `dev.json`, `secrets/` and the nodes' directories.
    pub fn home(&self) -> PathBuf {
        self.home.clone()
    }

    /// Reads a secret that `dev` has made, such as `sandbox-key`.
    pub fn secret(&self, name: &str) -> Result<String> {
        let path = self.home().join("secrets").join(name);
        let text = std::fs::read_to_string(&path).with_context(|| path.display().to_string())?;
        Ok(text.trim().to_owned())
    }

    /// Returns the process ids of `dev` and its nodes.
    pub fn pids(&self) -> Vec<u32> {
        let pid = |place: usize| match self.restarted.get(&place) {
            Some(child) => Some(child.id()),
            None => u32::try_from(self.file.nodes[place].pid).ok(),
        };
        std::iter::once(self.parent.id()).chain((0..self.file.nodes.len()).filter_map(pid)).collect()
    }

    pub fn node(&self) -> &NodeEntry {
        &self.file.nodes[0]
    }

    /// Returns the position of the leader in `file.nodes`, as the first node knows it.
    pub async fn leader(&self) -> Result<usize> {
        wait::until("a leader", Duration::from_secs(30), || async {
            let cluster = self.admin().get("/admin/v1/cluster").await.ok()?.expect(200).ok()?;
            self.file.nodes.iter().position(|node| cluster["leader"] == node.id)
        })
        .await
    }

    /// Returns an admin's client for the first node.
    pub fn admin(&self) -> Api {
        self.admin_at(0)
    }

    /// Returns an admin's client for a node, by its position in `file.nodes`.
    pub fn admin_at(&self, place: usize) -> Api {
        self.http.to(&self.file.nodes[place].http, Some(&self.file.admin_token))
    }

    /// Returns a guest's client for the first node.
    pub fn guest(&self) -> Api {
        self.admin().with_token(None)
    }

    pub fn sandbox(&self) -> Api {
        self.http.to(&self.file.sandbox, None)
    }

    pub fn sms(&self) -> Api {
        self.http.to(&self.file.sms, None)
    }

    pub fn mail(&self) -> Api {
        self.http.to(&self.file.mail, None)
    }

    /// Overrides a configuration key of nodes that start from now on.
    pub fn set_environment(&mut self, key: &str, value: &str) {
        self.environment.retain(|(known, _)| known != key);
        self.environment.push((key.to_owned(), value.to_owned()));
    }

    /// Kills the first node, as a power cut would (SIGKILL), and waits until it has ended.
    pub async fn kill_node(&mut self) -> Result<()> {
        self.kill(0).await
    }

    /// Restarts the first node with `shopnode run`, as an admin would.
    pub async fn run_node(&mut self) -> Result<()> {
        self.run(0).await
    }

    /// Restarts the first node with TLS on a new port. Its old address then only redirects.
    pub async fn restart_with_https(&mut self) -> Result<Https> {
        let issued = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()])?;
        // Only its owner can read a temporary file, as the node demands of a key.
        let (_, path) = tempfile::NamedTempFile::new_in(&self.dir)?.keep()?;
        std::fs::write(&path, issued.cert.pem() + &issued.signing_key.serialize_pem())?;
        let plain = self.node().http.replace("http://", "");
        let address = format!("127.0.0.1:{}", free_ports(1)?);
        let https = Https { url: format!("https://{address}"), pem_file: path.display().to_string() };
        self.kill_node().await?;
        self.set_environment("SHOPNODE_HTTP__LISTEN", &address);
        self.set_environment("SHOPNODE_HTTP__PUBLIC_URL", &https.url);
        self.set_environment("SHOPNODE_HTTP__TLS__CERTIFICATE_FILE", &https.pem_file);
        self.set_environment("SHOPNODE_HTTP__TLS__KEY_FILE", &https.pem_file);
        self.set_environment("SHOPNODE_HTTP__TLS__REDIRECT_LISTEN", &plain);
        self.run_node().await?;
        Ok(https)
    }

    /// Kills a node, and waits until it has ended.
    pub async fn kill(&mut self, place: usize) -> Result<()> {
        if let Some(mut child) = self.restarted.remove(&place) {
            child.kill()?;
            child.wait()?;
            return Ok(());
        }
        let pid = self.file.nodes[place].pid;
        signal(pid, libc::SIGKILL)?;
        wait::until("the killed node to be gone", Duration::from_secs(10), || async move {
            // `dev` reaps its children. Signal 0 only checks whether the process exists.
            signal(pid, 0).is_err().then_some(())
        })
        .await
    }

    /// Restarts a node, and waits until it is ready.
    pub async fn run(&mut self, place: usize) -> Result<()> {
        let log = std::fs::OpenOptions::new().append(true).open(self.dir.path().join(LOG))?;
        let child = Command::new(binary("shopnode")?)
            .arg("run")
            .arg("--data")
            .arg(&self.file.nodes[place].data)
            .envs([crate::NO_OUTBOUND])
            .envs(self.environment.iter().map(|(key, value)| (key, value)))
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        self.restarted.insert(place, child);
        let api = self.admin_at(place).with_token(None);
        wait::until("the restarted node to be ready", Duration::from_secs(60), || async {
            api.get("/readyz").await.ok().filter(|answer| answer.status == 200)
        })
        .await
        .with_context(|| self.output())?;
        Ok(())
    }
}

impl Drop for Dev {
    fn drop(&mut self) {
        for child in self.restarted.values_mut() {
            let _ = child.kill();
            let _ = child.wait();
        }
        let pid = self.parent.id() as i32;
        let _ = signal(pid, libc::SIGINT);
        let deadline = Instant::now() + Duration::from_secs(15);
        while Instant::now() < deadline {
            if matches!(self.parent.try_wait(), Ok(Some(_))) {
                return;
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        let _ = self.parent.kill();
        let _ = self.parent.wait();
    }
}

#[allow(
    unsafe_code,
    reason = "kill(2) has no safe wrapper in std; the pid is a process that this test started"
)]
pub fn signal(pid: i32, signal: i32) -> std::io::Result<()> {
    // SAFETY: kill(2) takes two integers and touches no memory of ours.
    match unsafe { libc::kill(pid, signal) } {
        0 => Ok(()),
        _ => Err(std::io::Error::last_os_error()),
    }
}

/// Sends SIGTERM to a process, and waits for its end.
///
/// # Errors
/// When it cannot be asked.
pub fn terminate(child: &mut Child) -> Result<()> {
    signal(i32::try_from(child.id())?, libc::SIGTERM)?;
    child.wait()?;
    Ok(())
}
