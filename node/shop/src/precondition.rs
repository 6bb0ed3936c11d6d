//! The revision that a request expects of a resource (`If-Match`). It travels in the envelope, so apply can compare it
//! for any command, in the step that makes the change.

use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use storage::{Fault, Read, ReadBytes, Table};

use crate::catalog::{PrivateFiles, Slug};
use crate::codes::Code;
use crate::ids::{ClientId, CustomerId, GiftCardId, OrderId, WebhookId};
use crate::payment::gift_card_details::GiftCardDetails;
use crate::pricing::promotion::Promotions;
use crate::pricing::shipping::Shipping;
use crate::pricing::tax::Tax;
use crate::rejection::{Halt, Rejection};
use crate::{
    audit, cluster, design, email, guard, meta, oauth, order, providers, staff, storefront, user, webhook,
};

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Precondition {
    pub resource: Resource,
    /// The resource must have one of these.
    pub revisions: Vec<u64>,
}

impl Precondition {
    /// Rejects with `precondition_failed` unless the resource has one of the revisions.
    pub fn check(&self, read: &dyn ReadBytes) -> Result<(), Halt> {
        if self.revisions.contains(&self.resource.revision(read)?) {
            return Ok(());
        }
        let detail = "If-Match does not match the resource's current ETag: read the resource again";
        Err(Rejection::new(Code::PreconditionFailed, detail).into())
    }
}

/// Stored by position. A variant that is appended after a release needs a new active version.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Resource {
    Order(OrderId),
    Customer(CustomerId),
    GiftCard(GiftCardId),
    Webhook(WebhookId),
    Connection(String),
    Promotion(Slug),
    Shipping,
    Tax,
    Guard,
    Design,
    Stripe,
    EmailSettings,
    Language(String),
    File(Slug),
    AuditRetention,
    ClusterSettings,
    StaffSettings,
    Meta,
    Client(ClientId),
    SharedConfig,
}

impl Resource {
    /// Returns the revision, or 0 while nothing is stored.
    pub fn revision(&self, read: &dyn ReadBytes) -> Result<u64, Fault> {
        let revision = match self {
            Self::Order(id) => read.get::<order::Orders>(id)?.map(|order| order.revision),
            Self::Customer(id) => read.get::<user::Customers>(id)?.map(|customer| customer.revision),
            Self::GiftCard(id) => read.get::<GiftCardDetails>(id)?.map(|details| details.revision),
            Self::Webhook(id) => read.get::<webhook::Endpoints>(id)?.map(|endpoint| endpoint.revision),
            Self::Connection(name) => {
                read.get::<providers::ConnectionTable>(name)?.map(|found| found.revision)
            }
            Self::Promotion(name) => {
                read.get::<Promotions>(name)?.map(|found| found.revision()).transpose()?
            }
            Self::Shipping => read.get::<Shipping>(&())?.and_then(|table| table.revision),
            Self::Tax => read.get::<Tax>(&())?.and_then(|table| table.revision),
            Self::Guard => Some(guard::guard(read)?.revision),
            Self::Design => Some(design::design_state(read)?.revision),
            Self::Stripe => read.get::<providers::StripeTable>(&())?.map(|stripe| stripe.revision),
            Self::EmailSettings => Some(email::email_settings(read)?.revision),
            Self::Language(tag) => of_record::<storefront::LanguageTexts>(read, tag)?,
            Self::File(key) => of_record::<PrivateFiles>(read, key)?,
            Self::AuditRetention => of_record::<audit::RetentionTable>(read, &())?,
            Self::ClusterSettings => of_record::<cluster::ClusterSettingsTable>(read, &())?,
            Self::SharedConfig => Some(cluster::shared_config(read)?.revision),
            Self::StaffSettings => of_record::<staff::SettingsTable>(read, &())?,
            Self::Client(id) => {
                let parts = (of_record::<user::Clients>(read, id)?, of_record::<oauth::Apps>(read, id)?);
                Some(content_revision(&storage::encode(&parts)?))
            }
            Self::Meta => read.get::<meta::MetaAccountTable>(&())?.map(|account| account.revision),
        };
        Ok(revision.unwrap_or(0))
    }
}

/// For a record that does not count its changes.
fn of_record<T: Table>(read: &dyn ReadBytes, key: &T::Key) -> Result<Option<u64>, Fault> {
    Ok(read.stored::<T>(key)?.map(|stored| content_revision(stored.bytes())))
}

/// Returns a number that changes with the content, and is never 0. It fits into a JSON number.
pub fn content_revision(content: &[u8]) -> u64 {
    Sha256::digest(content).iter().take(6).fold(1, |number, byte| (number << 8) | u64::from(*byte))
}

#[cfg(test)]
mod tests {
    use super::{Precondition, Resource};
    use crate::codes::Code;
    use crate::command::Dedupe;
    use crate::guard::SetWaitingRoom;
    use crate::testing::Harness;
    use crate::version::PRECONDITIONS_SINCE;

    #[test]
    fn of_two_writes_that_expect_one_revision_only_the_first_is_applied_and_can_be_repeated() {
        let mut harness = Harness::new();
        harness.active_version = PRECONDITIONS_SINCE;
        harness.precondition = Some(Precondition { resource: Resource::Guard, revisions: vec![7, 0] });
        let key = Dedupe::Key { scope: [1; 32], fingerprint: [2; 32] };
        assert!(harness.reply(SetWaitingRoom::default(), key.clone()).result.is_ok());
        assert_eq!(harness.refused(SetWaitingRoom::default()).code, Code::PreconditionFailed);
        assert!(harness.reply(SetWaitingRoom::default(), key).replayed);
    }
}
