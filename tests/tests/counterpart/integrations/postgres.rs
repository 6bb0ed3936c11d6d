//! The copy in Debian's PostgreSQL.

use std::io::Write;
use std::path::PathBuf;
use std::process::Command;

use anyhow::{Context, Result, ensure};
use serde_json::{Value, json};
use shopnode_tests::backups::{Destination, Restored, archived, mark};
use shopnode_tests::{Api, Dev, dev, orders, ports, turn, wait};
use tempfile::{NamedTempFile, TempDir};

use super::{PATIENCE, Program, UNLIMITED, buy, insist, lags};

pub struct Postgres {
    server: Option<Program>,
    pub url: String,
    url_file: NamedTempFile,
    port: u16,
    home: TempDir,
}

fn as_postgres(tool: &str) -> Result<Command> {
    let versions = std::fs::read_dir("/usr/lib/postgresql")?.flatten().map(|version| version.path());
    let newest: PathBuf = versions.max().context("PostgreSQL is not installed")?;
    let mut command = Command::new("setpriv");
    command
        .args(["--reuid=postgres", "--regid=postgres", "--init-groups", "--"])
        .arg(newest.join("bin").join(tool))
        .current_dir("/");
    Ok(command)
}

impl Postgres {
    pub async fn start() -> Result<Postgres> {
        let home = tempfile::tempdir()?;
        let port = ports::free_port()?;
        let mut url_file = NamedTempFile::new()?;
        ensure!(
            Command::new("chown").arg("postgres").arg(home.path()).status()?.success(),
            "cannot hand over a directory"
        );
        let created = as_postgres("initdb")?
            .args(["--auth=trust", "--no-sync", "-E", "UTF8", "--locale=C"])
            .arg(home.path())
            .output()?;
        ensure!(created.status.success(), "{created:?}");
        let url = format!("postgres://postgres@127.0.0.1:{port}/postgres");
        url_file.write_all(url.as_bytes())?;
        let mut database = Postgres { server: None, url, url_file, port, home };
        database.run().await.map(|()| database)
    }

    async fn run(&mut self) -> Result<()> {
        let mut command = as_postgres("postgres")?;
        command.args(["-h", "127.0.0.1", "-k", "", "-p", &self.port.to_string(), "-D"]).arg(self.home.path());
        self.server = Some(Program::start(&mut command)?);
        self.has("SELECT true")
            .await
            .with_context(|| self.server.iter().map(Program::errors).collect::<String>())
    }

    /// Ends all of its processes without a checkpoint. They have process groups of their own.
    fn crash(&mut self) -> Result<()> {
        let mut server = self.server.take().context("PostgreSQL is not running")?;
        dev::signal(server.child.id() as i32, libc::SIGQUIT)?;
        Ok(server.child.wait().map(drop)?)
    }

    /// Puts PgBouncer in front, with one connection for the transactions of all clients.
    async fn pool(&mut self) -> Result<Program> {
        let port = ports::free_port()?;
        let file = self.home.path().join("pgbouncer.ini");
        let settings = format!(
            "[databases]\npostgres = host=127.0.0.1 port={} user=postgres\n\
             [pgbouncer]\nlisten_addr = 127.0.0.1\nlisten_port = {port}\nunix_socket_dir =\n\
             auth_type = any\npool_mode = transaction\ndefault_pool_size = 1\n",
            self.port
        );
        std::fs::write(&file, settings)?;
        let pooler = Program::start(Command::new("pgbouncer").args(["-u", "postgres"]).arg(file))?;
        self.url = format!("postgres://postgres@127.0.0.1:{port}/postgres");
        std::fs::write(&self.url_file, &self.url)?;
        self.has("SELECT true").await.with_context(|| pooler.errors())?;
        Ok(pooler)
    }

    pub fn setting(&self) -> (&str, &str) {
        ("SHOPNODE_MIRROR__POSTGRES_FILE", self.url_file.path().to_str().unwrap_or_default())
    }

    pub fn sql(&self, query: &str) -> Result<String> {
        let done = Command::new("psql").args([&self.url, "-XAtc", query]).env("PGTZ", "UTC").output()?;
        ensure!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        Ok(String::from_utf8(done.stdout)?.trim().to_owned())
    }

    pub async fn has(&self, condition: &str) -> Result<()> {
        wait::until(condition, PATIENCE, || async { (self.sql(condition).ok()? == "t").then_some(()) }).await
    }
}

impl Drop for Postgres {
    fn drop(&mut self) {
        let _ = self.crash();
    }
}

/// Returns sorted rows, in which equal times and numbers have the same text.
fn comparable(rows: &Value) -> Vec<String> {
    // PostgreSQL writes 12:00:00.120Z as 12:00:00.12+00:00.
    let time =
        |text: &str| text.strip_suffix("+00:00").map(|time| format!("{time}{}Z", &".000"[time.len() - 19..]));
    let cell = |value: &Value| match value {
        Value::String(text) => time(text).unwrap_or(text.clone()),
        other => other.as_f64().map_or(other.to_string(), |number| number.to_string()),
    };
    let row = |row: &Value| Vec::from_iter(row.as_array().into_iter().flatten().map(cell)).join(" ");
    let mut rows = Vec::from_iter(rows.as_array().into_iter().flatten().map(row));
    rows.sort();
    rows
}

/// Compares every table with the node's own, and returns the number of rows.
async fn compare(admin: &Api, database: &Postgres) -> Result<usize> {
    let schema = admin.get("/admin/v1/sql/schema").await?.expect(200)?;
    let mut count = 0;
    for table in schema["tables"].as_array().context("tables")? {
        let name = table["name"].as_str().context("a name")?;
        let own = admin
            .post("/admin/v1/sql", &json!({"query": format!("SELECT * FROM {name}")}))
            .await?
            .expect(200)?;
        let rows = format!(
            "SELECT coalesce(json_agg((SELECT json_agg(value) FROM json_each(row_to_json(t)))), '[]') FROM shop.{name} t"
        );
        let own = comparable(&own["rows"]);
        let copied = comparable(&serde_json::from_str(&database.sql(&rows)?)?);
        ensure!(
            own == copied,
            "{name} differs: {:?}",
            own.iter().zip(&copied).find(|(own, copied)| own != copied)
        );
        count += own.len();
    }
    Ok(count)
}

async fn equals(admin: &Api, database: &Postgres) -> Result<usize> {
    match wait::until("an equal copy", PATIENCE, || async { compare(admin, database).await.ok() }).await {
        Ok(rows) => Ok(rows),
        Err(_) => compare(admin, database).await,
    }
}

#[tokio::test]
async fn the_copy_equals_the_shop_after_every_node_and_the_database_have_crashed() -> Result<()> {
    turn::busy()?;
    let mut database = Postgres::start().await?;
    let mut dev =
        Dev::cluster(3, &[UNLIMITED, database.setting(), ("SHOPNODE_MIRROR__PERSONAL", "true")]).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 1_000).await?;
    let customer = insist(
        &dev.admin(),
        "/admin/v1/customers",
        &json!({"email": "eve@example.com", "name": "O'Brien \\ \"é\""}),
    )
    .await?;
    // One of them is the writer.
    for place in 0..3 {
        let admin = dev.admin_at((place + 1) % 3);
        buy(&admin, 5).await?;
        dev.kill(place).await?;
        buy(&admin, 5).await?;
        dev.run(place).await?;
    }
    equals(&dev.admin(), &database).await?;
    buy(&dev.admin(), 5).await?;
    database.crash()?;
    buy(&dev.admin(), 5).await?;
    let erase = format!("/admin/v1/customers/{}/erase", customer["id"].as_str().context("an id")?);
    insist(&dev.admin(), &erase, &json!({})).await?;
    database.run().await?;
    ensure!(equals(&dev.admin(), &database).await? > 120, "the shop has too few rows");
    ensure!(
        database.sql("SELECT count(*), count(email) FROM shop.customers")? == "1|0",
        "the erasure has not reached the copy"
    );

    database.sql("DROP SCHEMA shop CASCADE")?;
    equals(&dev.admin(), &database).await.map(drop)
}

#[tokio::test]
async fn the_copy_shares_a_database_with_others() -> Result<()> {
    let mut database = Postgres::start().await?;
    database.sql("CREATE PUBLICATION everything FOR ALL TABLES")?;
    let _pooler = database.pool().await?;
    let session = "SELECT current_setting('search_path'), current_setting('synchronous_commit'),
        current_setting('statement_timeout'), count(*) FROM pg_prepared_statements";
    let before = database.sql(session)?;
    let destination = Destination::new()?;
    let dev =
        Dev::empty_with(&[&destination.environment()[..], &[UNLIMITED, database.setting()]].concat()).await?;
    orders::sell(&dev.admin(), "TEA-01-1", 10).await?;
    buy(&dev.admin(), 1).await?;
    database.has("SELECT count(*) = 1 FROM shop.orders").await?;
    let after = database.sql(session)?;
    ensure!(after == before, "another client gets {after} instead of {before}");

    // As release 0.3.0 has created it.
    database.sql("ALTER TABLE shop.shopnode_position DROP shop, DROP restored_at, DROP CONSTRAINT shopnode_position_pkey")?;
    buy(&dev.admin(), 1).await?;
    database.has("SELECT count(*) = 2 FROM shop.orders").await?;

    let other = Dev::empty_with(&[UNLIMITED, database.setting()]).await?;
    wait::until("the second shop to be refused", PATIENCE, || async {
        other.admin().get("/admin/v1/cluster").await.ok()?.text.contains("copy of another shop").then_some(())
    })
    .await?;
    ensure!(database.sql("SELECT count(*) FROM shop.orders")? == "2", "the second shop has changed the copy");
    lags(&other.admin(), "shopnode_mirror_lag_seconds").await?;

    // The old cluster keeps running.
    let old = dev.admin();
    archived(&old, mark(&old).await?).await?;
    let mut restored = Restored::from(&destination.arguments(), &[])?;
    let new = restored.start(&dev, &[UNLIMITED, database.setting()]).await?;
    wait::until("the old cluster to be refused", PATIENCE, || async {
        old.get("/admin/v1/cluster").await.ok()?.text.contains("a later restore").then_some(())
    })
    .await?;
    buy(&new, 1).await?;
    database.has("SELECT count(*) = 3 FROM shop.orders").await
}
