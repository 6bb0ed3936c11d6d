//! A destination for backups, shops that are restored from one, and the loss of every machine.

use std::io::Write;
use std::os::unix::fs::OpenOptionsExt;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use serde_json::Value;

use crate::dev::binary;
use crate::node::Peer;
use crate::ports::free_port;
use crate::shopctl::Ran;
use crate::{Api, Buyers, Dev, Shopping, orders, wait};

const WITHIN: Duration = Duration::from_secs(60);
/// The age from which an acknowledged order must be in the archive.
const MAX_LOSS: Duration = Duration::from_secs(2);

/// A directory for backups, and their passphrase.
pub struct Destination {
    pub directory: String,
    pub passphrase: String,
    home: tempfile::TempDir,
}

impl Destination {
    pub fn new() -> Result<Self> {
        let home = tempfile::Builder::new().prefix("shopnode-test-").tempdir()?;
        let path = |name| home.path().join(name).display().to_string();
        let directory = path("backups");
        let passphrase = path("passphrase");
        let mut file =
            std::fs::OpenOptions::new().write(true).create_new(true).mode(0o600).open(&passphrase)?;
        file.write_all(b"correct horse battery staple\n")?;
        Ok(Self { directory, passphrase, home })
    }

    /// Returns the configuration of a node that backs up to it.
    pub fn environment(&self) -> [(&str, &str); 2] {
        [
            ("SHOPNODE_BACKUP__DIRECTORY", &self.directory),
            ("SHOPNODE_BACKUP__PASSPHRASE_FILE", &self.passphrase),
        ]
    }

    /// Returns the arguments of `shopnode restore` that name it.
    pub fn arguments(&self) -> [&str; 4] {
        ["--from", &self.directory, "--passphrase-file", &self.passphrase]
    }

    /// Returns the only backup from `shopctl backup create`.
    pub fn only_backup(&self) -> Result<PathBuf> {
        let mut files = self.files()?;
        files.retain(|file| file.parent() == Some(Path::new(&self.directory)));
        ensure!(files.len() == 1, "{files:?}");
        Ok(files.remove(0))
    }

    /// Returns a copy of [`Destination::only_backup`] beside which a restore finds nothing of later changes.
    pub fn lone_backup(&self) -> Result<PathBuf> {
        let copy = self.home.path().join("lone.shopbackup");
        std::fs::copy(self.only_backup()?, &copy)?;
        Ok(copy)
    }

    /// Returns all files, sorted.
    pub fn files(&self) -> Result<Vec<PathBuf>> {
        files_in(self.directory.as_ref())
    }
}

/// Returns all files below a directory, sorted.
pub fn files_in(directory: &Path) -> Result<Vec<PathBuf>> {
    let mut files = Vec::new();
    let mut folders = vec![directory.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in std::fs::read_dir(folder)? {
            let path = entry?.path();
            if path.is_dir() { folders.push(path) } else { files.push(path) }
        }
    }
    files.sort();
    Ok(files)
}

/// The result of `shopnode restore`. Dropping it ends the node and removes its data.
pub struct Restored {
    pub ran: Ran,
    pub data: PathBuf,
    ports: [u16; 2],
    node: Option<Peer>,
    home: tempfile::TempDir,
}

impl Restored {
    /// Runs `shopnode restore`, which may fail. `from` and `more` are its arguments.
    pub fn try_from(from: &[&str], more: &[&str]) -> Result<Self> {
        let home = tempfile::Builder::new().prefix("shopnode-test-").tempdir()?;
        let data = home.path().join("data");
        let ports = [free_port()?, free_port()?];
        let [http, cluster] = ports.map(|port| format!("127.0.0.1:{port}"));
        let mut restore = Command::new(binary("shopnode")?);
        restore.arg("restore").args(from).args(more).args(["--http", &http, "--cluster", &cluster]);
        // Many tests keep the old shop running, to compare the two.
        restore.arg("--ignore-running-shop");
        let ran = Ran::of(restore.arg("--data").arg(&data).stdin(Stdio::null()).output()?)?;
        Ok(Self { ran, data, ports, node: None, home })
    }

    /// As [`Restored::try_from`], for a restore that must succeed.
    pub fn from(from: &[&str], more: &[&str]) -> Result<Self> {
        let restored = Self::try_from(from, more)?;
        ensure!(restored.ran.code == 0, "restore: {}", restored.ran.stderr);
        Ok(restored)
    }

    /// Returns the word that follows `words` in the output.
    pub fn word_after(&self, words: &str) -> Result<&str> {
        let rest = self.ran.stderr.split_once(words).map(|(_, rest)| rest.trim_start());
        let word = rest.and_then(|rest| rest.split(|c: char| !c.is_ascii_alphanumeric()).next());
        word.with_context(|| format!("{words:?} is not in: {}", self.ran.stderr))
    }

    /// Returns the restored index and its digest.
    pub fn point(&self) -> Result<(u64, String)> {
        Ok((self.word_after("restored index")?.parse()?, self.word_after("with digest")?.to_owned()))
    }

    /// Starts or restarts the node, with the configuration of `like` and so with its card processor and mail server.
    /// Returns a client with the admin key of `like`.
    pub async fn start(&mut self, like: &Dev, environment: &[(&str, &str)]) -> Result<Api> {
        self.node = None;
        let log = std::fs::OpenOptions::new().append(true).create(true).open(self.home.path().join("log"))?;
        let [http, cluster] = self.ports.map(|port| format!("127.0.0.1:{port}"));
        let child = Command::new(binary("shopnode")?)
            .args(["run", "--data"])
            .arg(&self.data)
            .arg("--config")
            .arg(like.node().data.join("config.toml"))
            .envs([
                crate::NO_OUTBOUND,
                crate::NO_KAFKA,
                ("SHOPNODE_HTTP__LISTEN", &http),
                ("SHOPNODE_CLUSTER__LISTEN", &cluster),
            ])
            .envs(environment.iter().copied())
            .stdin(Stdio::null())
            .stdout(log.try_clone()?)
            .stderr(log)
            .spawn()?;
        self.node = Some(Peer::on_port(child, self.ports[0]).await.with_context(|| self.log())?);
        let api = like.admin().to(&format!("http://{http}"), None);
        let ready = || async { api.get("/readyz").await.ok().filter(|response| response.status == 200) };
        wait::until("the restored node to be ready", WITHIN, ready).await.with_context(|| self.log())?;
        Ok(api.with_token(Some(&like.file.admin_token)))
    }

    pub fn log(&self) -> String {
        std::fs::read_to_string(self.home.path().join("log")).unwrap_or_default()
    }
}

/// Waits until the findings, with the state of the archive, satisfy `is_wanted`.
pub async fn findings(admin: &Api, what: &str, is_wanted: impl Fn(&Value) -> bool) -> Result<Value> {
    let read = async || anyhow::Ok(admin.get("/admin/v1/cluster/findings").await?.json());
    match wait::until(what, WITHIN, || async { read().await.ok().filter(&is_wanted) }).await {
        Err(error) => Err(error.context(format!("{:#}", read().await?))),
        found => found,
    }
}

/// Waits until the archive can restore `index`.
pub async fn archived(admin: &Api, index: u64) -> Result<()> {
    let has_it = |found: &Value| {
        found["archive"]["backup_at"].is_string()
            && found["archive"]["archived_index"].as_u64() >= Some(index)
    };
    findings(admin, &format!("index {index} to be archived"), has_it).await.map(drop)
}

/// Returns the log index of a command that this call adds. The archive waits for commands, not for checkpoints.
pub async fn mark(admin: &Api) -> Result<u64> {
    let slug = format!("mark-{}", crate::api::fresh_key().to_lowercase());
    let response =
        admin.post("/admin/v1/categories", &serde_json::json!({"slug": slug, "title": "Mark"})).await?;
    let index = response.header("Shopnode-Index").with_context(|| format!("{response:?}"))?.parse()?;
    Ok(index)
}

/// Lets three nodes sell while leaders die and `outage` runs, then kills all and deletes their disks. Checks the shop
/// that is restored with the arguments `from`.
pub async fn lose_every_machine(
    environment: &[(&str, &str)],
    from: &[&str],
    outage: impl AsyncFnOnce(&Api, &Buyers) -> Result<()>,
) -> Result<()> {
    const STOCK: u32 = 1_000_000;
    let quiet = [("SHOPNODE_RATE_LIMIT__ENABLED", "false"), ("SHOPNODE_MAIL__SMTP_URL", "")];
    let mut dev = Dev::cluster(3, &[environment, &quiet].concat()).await?;
    let admin = dev.admin();
    orders::enable_manual(&admin).await?;
    orders::sell(&admin, "TEA-1", STOCK).await?;
    archived(&admin, 1).await?;
    let shopping = Shopping { attempts: 40, ..Shopping::patient(&["TEA-1"]) };
    let buyers = Buyers::start((0..3).map(|place| dev.admin_at(place)).collect(), 8, shopping);
    // The leader first. The archive's lease need not be with it, so each other node follows.
    let leader = dev.leader().await?;
    for place in (0..3).map(|step| (leader + step) % 3) {
        buyers.more(60).await?;
        let rush = buyers.rush();
        dev.kill(place).await?;
        buyers.more(40).await?;
        drop(rush);
        dev.run(place).await?;
    }
    outage(&admin, &buyers).await?;
    // Nodes compare their digests every 1,024 entries.
    let compared = buyers.until("a digest that the nodes compare", || async {
        let digest = admin.get("/admin/v1/cluster").await.ok()?.json()["nodes"][0]["digest"].take();
        Some((
            digest["index"].as_u64().filter(|index| *index >= 1_024)?,
            digest["value"].as_str()?.to_owned(),
        ))
    });
    let compared = compared.await?;
    archived(&admin, compared.0).await?;

    let rush = buyers.rush();
    let safe = buyers.acknowledged_orders();
    let index = mark(&admin).await?;
    let began = Instant::now();
    match wait::bounds_are_wanted() {
        true => tokio::time::sleep(MAX_LOSS).await,
        false => archived(&admin, index).await?,
    }
    println!("the nodes are killed {:?} after the last order that must survive", began.elapsed());
    let config = std::fs::read(dev.node().data.join("config.toml"))?;
    for place in 0..3 {
        dev.kill(place).await?;
    }
    let acknowledged = buyers.acknowledged();
    drop((rush, buyers.stop().await?));
    dev.file.nodes.iter().try_for_each(|node| std::fs::remove_dir_all(&node.data))?;
    std::fs::create_dir(&dev.node().data)?;
    std::fs::write(dev.node().data.join("config.toml"), config)?;

    let earlier = Restored::from(from, &["--until-index", &compared.0.to_string()])?;
    ensure!(earlier.point()? == compared, "the cluster had {compared:?}: {}", earlier.ran.stderr);
    let mut restored = Restored::from(from, &[])?;
    let verified: u64 = restored.word_after("matched the cluster's at index")?.parse()?;
    ensure!(verified == restored.point()?.0 && verified >= index, "{}", restored.ran.stderr);
    let new = restored.start(&dev, &quiet).await?;
    for id in &safe {
        new.get(&format!("/admin/v1/orders/{id}")).await?.expect(200)?;
    }
    let taken =
        u64::from(STOCK) - orders::stock(&new, "TEA-1").await?["available"].as_u64().context("stock")?;
    println!("{taken} of {acknowledged} orders are restored");
    let next = new.post("/store/v1/orders", &orders::order("TEA-1", 1, "manual", "")).await?.expect(201)?;
    ensure!(next["number"].as_u64() > Some(10_000 + acknowledged as u64), "a number is reused: {next:#}");
    Ok(())
}
