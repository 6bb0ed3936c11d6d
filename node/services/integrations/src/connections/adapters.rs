//! Turns the record of a connection into its client.

use std::any::Any;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, PoisonError};

use anyhow::{Result, anyhow, ensure};
use serde::Serialize;
use serde::de::DeserializeOwned;
use shop::catalog::Slug;
use shop::providers::Connection;
use zeroize::Zeroizing;

use super::Connections;
use crate::carrier::Carrier;
use crate::extension::{self, Extension};
use crate::payment::HostedPayments;
use crate::paypal::{self, PayPal};
use crate::sendcloud::{self, Sendcloud};

/// More than a shop can have, so only removed connections fill it.
const MAX_CLIENTS: usize = 64;

type Client = Arc<dyn Any + Send + Sync>;

/// The latest client of each connection. A client holds sockets, tokens and limits, so all callers share it.
#[derive(Default)]
pub(super) struct Clients(Mutex<BTreeMap<Slug, (Connection, Client)>>);

impl Connections {
    /// Returns the payment provider of a connection, offered or not.
    ///
    /// # Errors
    /// When it takes no payments, and as [`Connections::client`].
    pub fn hosted(&self, stored: &Connection) -> Result<Arc<dyn HostedPayments>> {
        ensure!(stored.payments.is_some(), "{} takes no payments", stored.name);
        match stored.adapter.as_str() {
            paypal::NAME => Ok(self.paypal(stored)?),
            extension::ADAPTER => Ok(self.extension(stored)?),
            other => Err(anyhow!("this release has no payment adapter {other}")),
        }
    }

    /// # Errors
    /// As [`Connections::client`].
    pub fn paypal(&self, stored: &Connection) -> Result<Arc<PayPal>> {
        self.client(stored, || PayPal::new(&self.config.payments, &stored.account, self.credentials(stored)?))
    }

    /// Returns the carrier of a connection, offered or not.
    ///
    /// # Errors
    /// When it sells no labels, and as [`Connections::client`].
    pub fn carrier(&self, stored: &Connection) -> Result<Arc<dyn Carrier>> {
        ensure!(stored.shipping.is_some(), "{} sells no labels", stored.name);
        match stored.adapter.as_str() {
            extension::ADAPTER => Ok(self.extension(stored)?),
            sendcloud::NAME => {
                Ok(self.client(stored, || Sendcloud::new(&self.config, self.credentials(stored)?))?)
            }
            other => Err(anyhow!("this release has no carrier adapter {other}")),
        }
    }

    /// # Errors
    /// When the connection is no extension, and as [`Connections::client`].
    pub fn extension(&self, stored: &Connection) -> Result<Arc<Extension>> {
        ensure!(stored.adapter == extension::ADAPTER, "{} is no extension", stored.name);
        self.client(stored, || Extension::new(self, stored))
    }

    /// Returns the client for this revision of a connection. `make` runs only if there is none.
    ///
    /// # Errors
    /// Those of `make`, and always in a rehearsal.
    pub fn client<C: Any + Send + Sync>(
        &self,
        stored: &Connection,
        make: impl FnOnce() -> Result<C>,
    ) -> Result<Arc<C>> {
        ensure!(!self.config.backup.is_rehearsal, "a rehearsal calls no connected service");
        let mut clients = self.clients.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some((known, client)) = clients.get(&stored.name)
            // A connection that was removed and added again repeats its revisions.
            && (known.revision, &known.sealed) == (stored.revision, &stored.sealed)
            && let Ok(client) = client.clone().downcast()
        {
            return Ok(client);
        }
        let client = Arc::new(make()?);
        if clients.len() >= MAX_CLIENTS {
            clients.clear();
        }
        clients.insert(stored.name.clone(), (stored.clone(), client.clone()));
        Ok(client)
    }

    /// Seals credentials into a connection, as JSON.
    ///
    /// # Errors
    /// When the system has no random numbers.
    pub fn seal(&self, connection: &mut Connection, credentials: &impl Serialize) -> Result<()> {
        let plain = Zeroizing::new(serde_json::to_vec(credentials)?);
        connection.sealed = self.seal.seal(&connection.place(), &plain)?;
        Ok(())
    }

    /// Opens what [`Connections::seal`] has sealed.
    ///
    /// # Errors
    /// When they were sealed with another key, or for another connection.
    pub fn credentials<T: DeserializeOwned>(&self, stored: &Connection) -> Result<T> {
        // The parser's error could quote a secret.
        serde_json::from_slice(&self.seal.open(&stored.place(), &stored.sealed)?)
            .map_err(|_| anyhow!("the credentials of {} have an unknown format", stored.name))
    }
}
