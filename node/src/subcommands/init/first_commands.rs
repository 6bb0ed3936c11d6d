//! The first commands in a new cluster's log.

use anyhow::{Context, Result};
use futures::stream::{self, StreamExt, TryStreamExt};
use shop::broker::{CreateTopic, DEFAULT_PARTITIONS, STANDARD_TOPICS};
use shop::catalog::{Sku, UpsertProducts};
use shop::cluster::ChangeSharedConfig;
use shop::inventory::{CreateLocation, SetStock};
use shop::private::Private;
use shop::settings::{Settings, UpdateSettings};
use shop::staff::{InviteMember, OWNER, Personal};
use shop::storefront::{Access, ImageFit, StorefrontSettings, UpdateStorefront};
use shop::user::Scopes;
use shop::version::RETENTION_SINCE;
use shop::{Command, Currency};
use shopnode_api_types::storefront::storefront_password;
use shopnode_app::staff::invitation::Secret;
use shopnode_auth::storefront::StorefrontKeys;
use shopnode_base::clock::random;
use shopnode_base::secrets::SealKey;
use shopnode_cluster::replica::Replica;
use shopnode_cluster::replica::first_commands::{create_admin_key, run, signing_key};
use shopnode_cluster::replica::proposer::Proposer;

use super::Founding;
use crate::subcommands::dev::demo;

/// The number of the demo's commands in flight: one fsync serves many.
const MAX_IN_FLIGHT: usize = 64;

/// The name of the first location until staff rename it.
const FIRST_LOCATION: &str = "Main";
/// After this time, a new shop anonymizes an unpaid order. It outlasts late payments and the questions of declined buyers.
const UNPAID_ORDER_DAYS: u32 = 90;

/// Submits the first commands, and returns the admin's API key. Only the demo has a `past`.
pub(super) async fn submit(
    replica: &Replica,
    seal: &SealKey,
    founding: &Founding,
    past: Option<&demo::PastClock>,
) -> Result<String> {
    let proposer = &replica.proposer;
    // The cluster has only this node, so its program decides the active version.
    replica.raise_offline(founding.active_version).await?;
    run(proposer, UpdateSettings { if_revision: None, settings: settings(founding).0 }).await?;
    if !founding.shared.is_empty() {
        run(proposer, ChangeSharedConfig { if_revision: None, changes: founding.shared.clone() }).await?;
    }
    run(proposer, CreateLocation { name: FIRST_LOCATION.to_owned() }).await?;
    run_all(proposer, topics()).await?;
    run(proposer, signing_key(seal)?).await?;
    if let Some(clock) = past {
        seed(replica, clock).await.context("cannot load the demo data")?;
    }
    create_admin_key(proposer).await.context("cannot create the admin API key")
}

fn settings(founding: &Founding) -> (Settings, StorefrontSettings) {
    let mut settings = Settings {
        store_name: founding.store_name.clone(),
        currency: Currency::EUR,
        manual_payments: founding.manual_payments,
        manual_payments_for: founding.manual_payments.then_some(shop::payment::ManualPayers::Everyone),
        anonymize_unpaid_after_days: (founding.active_version >= RETENTION_SINCE)
            .then_some(UNPAID_ORDER_DAYS),
        ..Settings::of_new_shop()
    };
    let mut storefront = StorefrontSettings { image_fit: ImageFit::Fit, ..StorefrontSettings::default() };
    if let Some(country) = founding.country {
        country.apply(&mut settings, &mut storefront);
    }
    (settings, storefront)
}

fn topics() -> Vec<CreateTopic> {
    let topic = |name: &&str| CreateTopic {
        name: (*name).to_owned(),
        partitions: DEFAULT_PARTITIONS,
        retention_days: None,
    };
    STANDARD_TOPICS.iter().map(topic).collect()
}

/// Stores the storefront's settings. A protected one is switched on behind a new password, which is returned.
pub(super) async fn set_up_storefront(
    proposer: &Proposer,
    seal: &SealKey,
    founding: &Founding,
    is_protected: bool,
) -> Result<Option<String>> {
    let mut settings = Box::new(settings(founding).1);
    let mut password = None;
    let mut hash = None;
    if is_protected {
        let text = storefront_password(random()?);
        settings.access = Access::Password;
        hash = Some(StorefrontKeys::new(seal)?.hash(&text));
        password = Some(text);
    }
    // Emails and invoices take the country's language from these settings, also while the storefront is off.
    // The demo has stored its own.
    if !founding.demo {
        run(proposer, UpdateStorefront { if_revision: None, settings, password: hash }).await?;
    }
    Ok(password)
}

/// Invites the shop's owner. Returns the secret of the invitation.
pub(crate) async fn invite_owner(proposer: &Proposer, email: &str) -> Result<Secret> {
    let secret = Secret::from(random::<32>()?);
    let command = InviteMember {
        by: Scopes::EVERY,
        personal: Private(Personal { email: email.to_owned(), name: None }),
        role: OWNER.to_owned(),
        secret_sha256: secret.sha256(),
        mail: None,
    };
    run(proposer, command).await.context("cannot invite the owner")?;
    Ok(secret)
}

async fn seed(replica: &Replica, clock: &demo::PastClock) -> Result<()> {
    let proposer = &replica.proposer;
    let goods = demo::demo()?;
    // Stock belongs to SKUs, so the products come first.
    run_all(proposer, UpsertProducts::chunks(goods.products)).await?;
    run_all(proposer, goods.stock.iter().cloned().map(set_stock).collect()).await?;
    demo::play_history(replica, clock, &goods.stock).await
}

fn set_stock((sku, on_hand): (Sku, i64)) -> SetStock {
    SetStock { sku, location: None, on_hand, if_on_hand: None }
}

pub(crate) async fn run_all(proposer: &Proposer, commands: Vec<impl Into<Command>>) -> Result<()> {
    stream::iter(commands)
        .map(|command| run(proposer, command))
        .buffer_unordered(MAX_IN_FLIGHT)
        .try_for_each(|_| async { Ok(()) })
        .await
}
