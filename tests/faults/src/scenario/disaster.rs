//! A fault of the destination for backups, and then the loss of all machines.

use std::fs;
use std::path::Path;
use std::time::Duration;

use anyhow::{Context, Result};
use reqwest::Method;
use serde_json::{Value, json};
use shopnode_base::data_dir::write_private;
use shopnode_tests::backups::files_in;

use super::{Fault, Scenario};
use crate::disk::{Command, DESTINATION, Disks, Failing};
use crate::invariants::{Evidence, charges_accounted, claim_restorable, files_readable, one_label};
use crate::os;
use crate::platform::Platform;
use crate::trade::{self, STOCK, text};

/// The time in which a shop notices a fault of its destination (docs/backup.md).
const NOTICED_WITHIN: Duration = Duration::from_secs(60);
/// How old the figures of `doctor` may be.
const CLAIM_AGE: Duration = Duration::from_secs(2);
const WITHIN: Duration = Duration::from_secs(180);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum DestinationFault {
    /// Files land in an empty directory, until the real one is back.
    Away,
    Full,
    Emptied,
    Slow,
    /// An older copy takes its place.
    Swapped,
    PieceLost,
    PieceDamaged,
    /// It keeps up with the log, but not with images and files.
    Outrun,
    /// The restore gets only the new passphrase, and needs images and files from before the change.
    PassphraseChanged,
}

impl DestinationFault {
    pub const ALL: [Self; 9] = [
        Self::Away,
        Self::Full,
        Self::Emptied,
        Self::Slow,
        Self::Swapped,
        Self::PieceLost,
        Self::PieceDamaged,
        Self::Outrun,
        Self::PassphraseChanged,
    ];

    pub fn name(self) -> String {
        format!("Destination{self:?}")
    }
}

/// Returns the nodes' settings.
pub fn configure(disks: &Disks, passphrase: &Path) -> Result<String> {
    write_private(passphrase, b"correct horse battery staple")?;
    Ok(format!(
        "backup = {{ directory = {:?}, passphrase_file = {passphrase:?} }}\n",
        disks.data(DESTINATION)
    ))
}

impl<P: Platform> Scenario<P> {
    pub(super) async fn survive(&mut self, fault: DestinationFault, passphrase: &Path) -> Result<()> {
        if fault == DestinationFault::Outrun {
            return self.survive_uploads(passphrase).await;
        }
        self.trade.upload().await?;
        let mut orders = vec![self.buy("automatic").await?, self.buy("manual").await?];
        let reduced = self.buy("automatic").await?;
        let retried = self.place("card_declined", "automatic").await?;
        self.wait_for(&path_of(&retried), |order| order["payment_attempt"]["status"] == "declined").await?;
        let connected = self.buy_connected().await?;
        let label = self.trade.label(500);
        self.wait(CLAIM_AGE).await?;
        self.claim(|archive| archive["unsaved_since"].is_null()).await?;
        self.say(fault.name());
        self.disturb(fault, passphrase, &mut orders).await?;
        self.trade.count(&fault.name(), 1);
        // Another node may then have to find the damage.
        if self.random.chance(300) {
            self.strike(Fault::Crash).await?;
            self.recover().await?;
        }
        orders.push(self.buy("automatic").await?);
        self.platform.skip(NOTICED_WITHIN);
        self.wait(Duration::from_secs(1)).await?;
        let claim = self.claim(|_| true).await?;
        if !claim_restorable::covers(&claim, &orders[0])? {
            // All uploads came before that order, but it is unknown how long.
            self.trade.history.borrow_mut().uploads.clear();
        }

        self.say("the destination goes down, and money moves");
        self.disks.command(DESTINATION, Command::Fail(Failing::Writes))?;
        self.providers.control(json!({"webhooks": {"mode": "off"}})).await?;
        let cancel = format!("{}/cancel", path_of(&reduced));
        let one_unit = json!({"lines": [{"line": 0, "quantity": 1}]});
        self.write(&cancel, one_unit.clone()).await?;
        let card = json!({"provider": "sandbox", "method": "card_ok", "capture": "automatic"});
        self.write(&format!("/store/v1/orders/{}/payment-attempts", text(&retried, "id")), card).await?;
        let refunded = path_of(&orders[0]);
        let part = json!({"amount": {"amount": self.random.between(1, 700), "currency": "EUR"}});
        self.write(&format!("{refunded}/refunds"), part).await?;
        self.write(
            &format!("/admin/v1/payments/{}/capture", text(&orders[1]["payment_attempt"], "id")),
            json!({}),
        )
        .await?;
        self.reduce_and_label(connected.as_ref(), &label).await?;
        self.buy("automatic").await?;
        self.wait_between(0, 500).await?;
        self.restore(passphrase).await.with_context(|| format!("claim_restorable: the claim was {claim}"))?;

        self.write(&format!("{refunded}/cancel"), json!({})).await?;
        // Before or after the comparison with the processor.
        self.wait_between(0, 500).await?;
        self.write(&cancel, one_unit).await?;
        self.reduce_and_label(connected.as_ref(), &label).await?;
        let shop = self.trade.any_node()?;
        let mut accounted = Ok(());
        for _ in 0..10 {
            self.wait(Duration::from_secs(1)).await?;
            let evidence = Evidence::begin(&shop, &self.providers).await?;
            claim_restorable::check(&claim, &orders, &evidence)?;
            one_label::check(&evidence)?;
            for order in connected.iter().chain([&reduced]) {
                let refunds = evidence.entries(order, &["refund"]);
                anyhow::ensure!(refunds.len() <= 1, "one_charge: a lost refund is paid again: {refunds:?}");
            }
            accounted = charges_accounted::check(&evidence, &self.findings().await?);
            if accounted.is_ok() {
                break;
            }
            self.platform.skip(NOTICED_WITHIN);
        }
        files_readable::check(&self.trade).await?;
        accounted
    }

    /// Uploads faster than the destination stores, and loses all machines as soon as `doctor` says that nothing would be lost.
    async fn survive_uploads(&mut self, passphrase: &Path) -> Result<()> {
        self.claim(|archive| archive["unsaved_since"].is_null()).await?;
        self.say("uploads outrun the destination");
        os::with(|world| world.destination_sync_time = Some(Duration::from_millis(500)));
        for _ in 0..3 {
            self.trade.upload().await?;
        }
        let newest = self.trade.history.borrow().uploads.last().map(|upload| upload.index);
        self.until("the uploads to be archived", WITHIN, async |scenario| {
            scenario.wait(Duration::from_millis(400)).await?;
            let archive = scenario.findings().await?["archive"].take();
            let is_current = archive["archived_index"].as_u64() >= newest;
            Ok(is_current && claim_restorable::is_claim(&archive) && archive["unsaved_since"].is_null())
        })
        .await?;
        self.restore(passphrase).await?;
        self.trade.count(&DestinationFault::Outrun.name(), 1);
        files_readable::check(&self.trade).await
    }

    async fn disturb(
        &mut self,
        fault: DestinationFault,
        passphrase: &Path,
        orders: &mut Vec<Value>,
    ) -> Result<()> {
        let directory = self.disks.data(DESTINATION);
        let aside = self.disks.data(DESTINATION).with_file_name("aside");
        let before = files_in(&directory)?;
        match fault {
            DestinationFault::Away => {
                fs::rename(&directory, &aside).and_then(|()| fs::create_dir(&directory))?
            }
            DestinationFault::Full => {
                _ = self.disks.command(DESTINATION, Command::SetFree { bytes: self.random.below(2_000) })?
            }
            DestinationFault::Slow => {
                _ = os::with(|world| world.destination_sync_time = Some(2 * NOTICED_WITHIN))
            }
            DestinationFault::PassphraseChanged => write_private(passphrase, b"another long passphrase")?,
            _ => {}
        }
        orders.push(self.buy("automatic").await?);
        self.wait_between(1_500, 6_000).await?;
        let mut files = files_in(&directory)?;
        // Mostly a new one, because a later backup may have replaced the others.
        if fault == DestinationFault::Swapped || (files != before && self.random.chance(700)) {
            files.retain(|file| !before.contains(file));
        }
        let piece =
            files.get(self.random.below(files.len() as u64) as usize).context("the destination is empty");
        match fault {
            DestinationFault::Away => {
                fs::remove_dir_all(&directory).and_then(|()| fs::rename(&aside, &directory))?
            }
            DestinationFault::Emptied => fs::remove_dir_all(directory.join("archive"))?,
            DestinationFault::Swapped => files.iter().try_for_each(fs::remove_file)?,
            DestinationFault::PieceLost => fs::remove_file(piece?)?,
            DestinationFault::PieceDamaged => self.damage(piece?).await?,
            DestinationFault::Full
            | DestinationFault::Slow
            | DestinationFault::Outrun
            | DestinationFault::PassphraseChanged => {}
        }
        Ok(())
    }

    /// Flips a bit, which changes neither the file's size nor its time. So the manual promises only that a test restore finds it.
    async fn damage(&mut self, piece: &Path) -> Result<()> {
        let mut bytes = fs::read(piece)?;
        let at = self.random.below(bytes.len() as u64) as usize;
        bytes.get_mut(at).into_iter().for_each(|byte| *byte ^= 1);
        fs::write(piece, bytes)?;
        let job =
            format!("/admin/v1/jobs/{}", text(&self.write("/admin/v1/backups/test", json!({})).await?, "id"));
        self.wait_for(&job, |job| job["finished_at"].is_string()).await
    }

    /// Returns what `doctor` says of the archive. While it claims nothing, the destination is fixed and the shop must recover.
    async fn claim(&mut self, is_wanted: fn(&Value) -> bool) -> Result<Value> {
        let mut archive = Value::Null;
        let waited = self.until("the archive to recover", WITHIN, async |scenario| {
            archive = scenario.findings().await?["archive"].take();
            if claim_restorable::is_claim(&archive) && is_wanted(&archive) {
                return Ok(true);
            }
            scenario.fix_destination()?;
            scenario.wait(Duration::from_millis(500)).await.map(|()| false)
        });
        waited.await.with_context(|| archive.to_string())?;
        Ok(archive)
    }

    fn fix_destination(&self) -> Result<()> {
        os::with(|world| world.destination_sync_time = None);
        self.disks.command(DESTINATION, Command::Repair).map(drop)
    }

    async fn restore(&mut self, passphrase: &Path) -> Result<()> {
        self.say("all machines are lost");
        self.members().into_iter().try_for_each(|machine| self.kill(machine))?;
        (self.slots, self.suspect, self.is_old) = Default::default();
        self.trade.nodes.borrow_mut().clear();
        self.fix_destination()?;
        self.prepare(0)?;
        self.platform.restore(0, &self.disks.data(DESTINATION), passphrase).await?;
        self.trade.count("restore", 1);
        self.enlist(0)?;
        self.recover().await
    }

    /// Returns an order once it is paid at a connected provider, if the shop has one.
    async fn buy_connected(&mut self) -> Result<Option<Value>> {
        if !self.trade.is_connected.get() {
            return Ok(None);
        }
        let order = self.place_with(self.trade.connected_payment()).await?;
        let path = path_of(&order);
        self.wait_for(&path, |order| order["payment_attempt"]["status"] == "requires_action").await?;
        let waiting = self.insist(Method::GET, &path, Value::Null).await?.json();
        self.providers.services.pay(text(&waiting["payment_attempt"]["next_action"], "url"));
        self.wait_for(&path, |order| order["status"] == "open").await?;
        Ok(Some(order))
    }

    /// Refunds one of the order's units, and buys a label for the other.
    async fn reduce_and_label(&mut self, order: Option<&Value>, label: &Value) -> Result<()> {
        let Some(path) = order.map(path_of) else { return Ok(()) };
        self.write(&format!("{path}/cancel"), json!({"lines": [{"line": 0, "quantity": 1}]})).await?;
        self.write(&format!("{path}/labels"), label.clone()).await?;
        self.wait_for(&path, |order| order["fulfilments"][0].is_object()).await
    }

    /// Returns an order once its card is charged or authorized.
    pub(super) async fn buy(&mut self, capture: &str) -> Result<Value> {
        let order = self.place("card_ok", capture).await?;
        self.wait_for(&path_of(&order), |order| order["status"] == "open").await?;
        Ok(order)
    }

    async fn place(&mut self, method: &str, capture: &str) -> Result<Value> {
        self.place_with(json!({"provider": "sandbox", "method": method, "capture": capture})).await
    }

    async fn place_with(&mut self, payment: Value) -> Result<Value> {
        let order =
            trade::order(&self.trade.name("late"), json!([{"sku": STOCK[0].0, "quantity": 2}]), payment);
        self.write("/store/v1/orders", order).await
    }

    pub(super) async fn write(&mut self, path: &str, body: Value) -> Result<Value> {
        let response = self.insist(Method::POST, path, body).await?;
        anyhow::ensure!(response.status < 300, "{path}: {}", response.text);
        Ok(response.json())
    }

    async fn wait_for(&mut self, path: &str, is_done: fn(&Value) -> bool) -> Result<()> {
        self.until(path, WITHIN, async |scenario| {
            Ok(is_done(&scenario.insist(Method::GET, path, Value::Null).await?.json()))
        })
        .await
    }

    async fn findings(&mut self) -> Result<Value> {
        self.insist(Method::GET, "/admin/v1/cluster/findings", Value::Null).await?.expect(200)
    }
}

fn path_of(order: &Value) -> String {
    format!("/admin/v1/orders/{}", text(order, "id"))
}
