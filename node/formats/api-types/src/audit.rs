//! The audit trail in the HTTP API.

use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use shop::actor::Actor;
use shop::audit::queries::Filter;
use shop::audit::{Change, Entry, Kept};
use shop::ids::RequestId;
use shop::inventory::StockLevel;
use shop::pricing::{promotion, shipping, tax};
use shop::rejection::Rejection;
use shop::time::Timestamp;
use shop::{
    broker, catalog, cluster, email, inventory, oauth, order, passkey, payment, sms, staff, storefront, user,
};
use storage::{Fault, ReadBytes, Table, TableId, Value as _, key_of};
use utoipa::{IntoParams, ToSchema};

use crate::{Cursor, Limit, item, member};

/// Fields that are not compared: those that every write changes, copies of other fields, and those that the
/// audit trail has cleared.
pub(crate) const LEFT_OUT: [&str; 10] = [
    "updated_at",
    "revision",
    "payment_attempt",
    "key_sha256",
    "certificate_der",
    "sealed_key",
    "public_key",
    "sealed_private_key",
    "user_agent",
    "image_srcsets",
];

/// The query of `GET /admin/v1/audit`.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, IntoParams, ToSchema)]
#[serde(deny_unknown_fields, default)]
#[into_params(parameter_in = Query)]
pub struct AuditQuery {
    #[serde(skip_serializing_if = "Option::is_none")]
    pub limit: Option<Limit>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub cursor: Option<Cursor>,
    /// Only changes by this staff member, client or API key, specified by id, email address or name.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub actor: Option<String>,
    /// Only changes to this object: an id, an order number, or a path under `/admin/v1` such as
    /// `products/green-tea`, `stock/TEA-1` or `settings`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub object: Option<String>,
    /// Only this command, such as `catalog.update_product`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub command: Option<String>,
    /// Only changes at this time or later.
    #[serde(rename = "created_at[gte]", skip_serializing_if = "Option::is_none")]
    pub since: Option<Timestamp>,
    /// Only changes before this time.
    #[serde(rename = "created_at[lt]", skip_serializing_if = "Option::is_none")]
    pub until: Option<Timestamp>,
}

impl AuditQuery {
    /// Returns the arguments of [`list`](shop::audit::queries::list): filter, `before`, limit.
    pub fn read(self) -> Result<(Filter, Option<u64>, usize), Rejection> {
        let Self { limit, cursor, actor, object, command, since, until } = self;
        let before = cursor.as_ref().map(Cursor::key).transpose()?;
        Ok((Filter { actor, object, command, since, until }, before, limit.unwrap_or_default().get()))
    }
}

/// The changes that one request made with one type of command.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditEntryView {
    /// The entry's id: the index of the change in the log, as in `Shopnode-Index`.
    pub index: u64,
    pub at: Timestamp,
    /// When the last command of the request was executed. Imports can take a while.
    pub until: Timestamp,
    /// The id of the staff member, client or API key.
    #[schema(example = "key_01kcy5b8m8e2r9r8rj6e4x1t2v")]
    pub actor: String,
    /// The current name of the client or API key.
    pub actor_name: Option<String>,
    /// The IP address that the request came from. Null after 90 days.
    pub address: Option<String>,
    pub request_id: RequestId,
    /// The trace id of the request, in hexadecimal.
    pub trace_id: Option<String>,
    #[schema(example = "catalog.update_product")]
    pub command: String,
    /// The number of commands.
    pub commands: u32,
    /// The number of changed records.
    pub records: u32,
    /// The objects of the first 10 changed records, as ids or as paths under `/admin/v1`.
    pub objects: Vec<String>,
}

impl AuditEntryView {
    /// Makes the view of an entry. It reads the name of the actor.
    pub fn of(read: &dyn ReadBytes, index: u64, entry: &Entry) -> Result<Self, Fault> {
        let hexadecimal = |id: [u8; 16]| id.iter().map(|byte| format!("{byte:02x}")).collect();
        Ok(Self {
            index,
            at: entry.at,
            until: entry.until,
            actor: entry.actor.to_string(),
            actor_name: name_of(read, entry.actor)?,
            address: entry.address.map(|address| address.to_string()),
            request_id: entry.request,
            trace_id: entry.trace.map(hexadecimal),
            command: entry.command.clone(),
            commands: entry.commands,
            records: entry.records,
            objects: entry.objects.clone(),
        })
    }
}

pub fn name_of(read: &dyn ReadBytes, actor: Actor) -> Result<Option<String>, Fault> {
    Ok(match actor {
        Actor::Client(id) => user::client(read, id)?.map(|client| client.name),
        Actor::ApiKey(id) => user::api_key(read, id)?.map(|key| key.name),
        Actor::Staff(id) => staff::member(read, id)?.and_then(|member| member.personal.into_inner().name),
        _ => None,
    })
}

/// An audit entry with its changes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditEntryDetail {
    #[serde(flatten)]
    pub entry: AuditEntryView,
    /// The first 10 changed records.
    pub changes: Vec<AuditChangeView>,
}

/// What happened to a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(rename_all = "snake_case")]
pub enum AuditAction {
    Created,
    Changed,
    Deleted,
}

/// A changed record.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditChangeView {
    /// An id, or a path under `/admin/v1`.
    #[schema(example = "prd_01kcy5b8m8e2r9r8rj6e4x1t2v")]
    pub object: String,
    pub action: AuditAction,
    /// Whether the record is too large for the audit trail. If so, `members` is empty.
    pub omitted: bool,
    pub members: Vec<AuditMemberView>,
}

/// A changed field.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct AuditMemberView {
    /// A JSON Pointer (RFC 6901) to the field in the object's API representation.
    #[schema(example = "/variants/0/prices/0/amount")]
    pub pointer: String,
    /// The old value. Null if the field was absent.
    pub before: Value,
    /// The new value. Null if the field was removed.
    pub after: Value,
    /// Whether the field is personal data. The audit trail does not store such values.
    pub private: bool,
}

impl AuditChangeView {
    /// Makes the view of a changed record.
    pub fn of(change: &Change) -> Result<Self, Fault> {
        let action = match (&change.before, &change.after) {
            (Kept::Absent, _) => AuditAction::Created,
            (_, Kept::Absent) => AuditAction::Deleted,
            _ => AuditAction::Changed,
        };
        let omitted = [&change.before, &change.after].contains(&&Kept::Omitted);
        let mut members = Vec::new();
        if !omitted {
            differences("", &shown(change, &change.before)?, &shown(change, &change.after)?, &mut members);
        }
        members.extend(change.private.iter().map(|name| AuditMemberView {
            pointer: member("", name),
            before: Value::Null,
            after: Value::Null,
            private: true,
        }));
        Ok(Self { object: shop::audit::kept::object(change.table, &change.key)?, action, omitted, members })
    }
}

/// Adds the fields in which two values differ.
fn differences(pointer: &str, before: &Value, after: &Value, found: &mut Vec<AuditMemberView>) {
    match (before, after) {
        (before, after) if before == after => {}
        (Value::Object(old), Value::Object(new)) => {
            let added = new.keys().filter(|name| !old.contains_key(*name));
            let names = old.keys().chain(added).filter(|name| !LEFT_OUT.contains(&name.as_str()));
            for name in names {
                let of =
                    |object: &serde_json::Map<String, Value>| object.get(name).cloned().unwrap_or_default();
                differences(&member(pointer, name), &of(old), &of(new), found);
            }
        }
        (Value::Array(old), Value::Array(new)) if old.len() == new.len() => {
            for (place, (old, new)) in old.iter().zip(new).enumerate() {
                differences(&item(pointer, place), old, new, found);
            }
        }
        (before, after) => found.push(AuditMemberView {
            pointer: pointer.to_owned(),
            before: before.clone(),
            after: after.clone(),
            private: false,
        }),
    }
}

/// Returns a record as the API shows it.
pub(crate) fn shown(change: &Change, kept: &Kept) -> Result<Value, Fault> {
    match (kept, VIEWS.iter().find(|(table, _)| table.has(change.table, &change.key))) {
        (Kept::Record(bytes), Some((_, view))) => view(&change.key, bytes),
        _ => Ok(json!({})),
    }
}

type View = fn(&[u8], &[u8]) -> Result<Value, Fault>;

macro_rules! view {
    ($table:ty, $view:expr) => {
        (TableId::of::<$table>(), |key, bytes| of::<$table, _>(key, bytes, $view))
    };
}

/// How the API shows the records that the trail stores.
const VIEWS: &[(TableId, View)] = &[
    view!(order::Orders, |id, order| crate::order::OrderView::of(id, &order)),
    view!(user::Customers, |id, customer| crate::user::CustomerView::of(id, &customer)),
    view!(catalog::Products, |id, product| crate::catalog::ProductView::of(id, &product)),
    view!(catalog::Categories, |slug, category| crate::catalog::CategoryView::of(slug, &category)),
    view!(catalog::Fields, |_, field| field.definition),
    view!(
        catalog::PrivateFiles,
        |key, file| json!({"key": key, "name": file.name, "bytes": file.bytes, "uploaded_at": file.updated_at})
    ),
    view!(
        shop::invoice::FontsTable,
        |(), fonts| json!({"fonts": Vec::from_iter(fonts.active().map(|font| &font.name))})
    ),
    // The client's keys are records of their own.
    view!(user::Clients, |id, client| crate::user::ClientView::of(id, &client, &[], None)),
    view!(user::ApiKeys, |id, key| crate::user::ApiKeyView::of(id, &key)),
    view!(user::SigningKeys, |_, key| key),
    view!(inventory::Locations, |(), book| book),
    view!(inventory::Stock, |(sku, location), row| {
        crate::inventory::StockView::from(&StockLevel { sku, location, row })
    }),
    view!(payment::UnmatchedObjects, |id, unmatched| crate::payment::UnmatchedView::of(id, &unmatched)),
    view!(shop::settings::SettingsTable, |(), settings| crate::settings::SettingsView::from(&settings)),
    view!(broker::Topics, |name, topic| crate::broker::TopicView::of(&name, &topic)),
    view!(broker::Offsets, |(_, topic, partition), offset| {
        crate::broker::PositionInput { topic, partition, seq: offset.seq }
    }),
    view!(shop::job::Jobs, crate::job::JobView::of),
    view!(email::Notifications, |seq, mail| crate::email::NotificationView::from((seq, &mail))),
    view!(sms::Messages, |seq, message| crate::sms::SmsView::from((seq, &message))),
    view!(cluster::Nodes, |_, node| node),
    view!(cluster::JoinTokens, |id, token| {
        crate::cluster::JoinTokenView::of(id, &token, token.created_at)
    }),
    view!(cluster::Authorities, |_, authority| authority),
    view!(cluster::SharedConfigTable, |(), config| {
        serde_json::Value::from_iter(config.settings.into_iter().map(|(key, setting)| match setting.value {
            cluster::SharedValue::Text(text) => (key, text),
            cluster::SharedValue::Sealed(_) => (key, format!("(secret of revision {})", setting.revision)),
        }))
    }),
    view!(cluster::ClusterSettingsTable, |(), settings| {
        let mut shown = json!(settings.autopilot);
        if !settings.preferred_zones.is_empty() {
            shown["preferred_zones"] = settings.preferred_zones.into();
        }
        shown
    }),
    view!(
        cluster::Raises,
        |active_version, raise| json!({ "active_version": active_version, "program": raise.program })
    ),
    view!(shop::audit::RetentionTable, |(), retention| AuditRetention { days: retention.days }),
    view!(user::Sessions, |_, session| session),
    view!(staff::Members, |_, member| {
        json!({
            "role": member.role, "invited_at": member.invited_at, "joined_at": member.joined_at,
            "disabled_at": member.disabled_at,
        })
    }),
    view!(staff::Roles, |_, role| json!({ "scopes": role.scopes })),
    view!(staff::SettingsTable, |(), settings| settings),
    view!(staff::Sessions, |_, session| session),
    view!(oauth::Apps, |_, app| app),
    view!(oauth::IdTokenKeys, |_, key| json!({ "created_at": key.created_at, "retired_at": key.retired_at })),
    view!(
        passkey::Passkeys,
        |_, passkey| json!({ "party": passkey.party, "is_backed_up": passkey.is_backed_up })
    ),
    view!(shop::guard::GuardTable, |(), guard| guard),
    view!(shop::providers::StripeTable, |(), record| crate::providers::StripeView::from(record)),
    view!(shop::providers::ConnectionTable, |_, connection| {
        crate::connections::ConnectionView::from(connection)
    }),
    view!(
        shop::meta::MetaAccountTable,
        |(), account| json!({ "has_token": account.sealed_token.is_some(), "revision": account.revision })
    ),
    view!(shop::providers::MailServerTable, |(), record| crate::providers::MailServerView::from(record)),
    view!(shop::returns::ReturnSettingsTable, |(), stored| stored.settings),
    view!(shop::invoice::InvoicingTable, |(), record| record.settings),
    view!(email::EmailSettingsTable, |(), record| crate::email_settings::EmailSettingsView::from(record)),
    view!(promotion::Promotions, |_, promotion| promotion),
    view!(promotion::codes::CodeCounts, |_, count| json!({ "codes": count.0 })),
    view!(shop::payment::gift_card::GiftCards, crate::payment::gift_card::GiftCardView::of),
    view!(
        shop::payment::gift_card_details::GiftCardDetails,
        |_, stored| json!({ "customer_id": stored.details.customer })
    ),
    view!(tax::Tax, |(), table| table),
    view!(shipping::Shipping, |(), table| table),
    view!(storefront::StorefrontTable, |(), storefront| {
        crate::storefront::StorefrontView::from(storefront)
    }),
    view!(storefront::Pages, |_, page| page.content),
    view!(storefront::Articles, |_, article| article.content),
    // All redirects are one object, as in a patch of them.
    view!(storefront::Redirects, |from, target| json!({ from: target.url })),
    view!(storefront::ServicesTable, |(), all| json!({ "services": all.list })),
    view!(shop::design::LiveDesign, |(), design| design),
    view!(storefront::LiveThemeTable, |(), live| json!({ "number": live.number })),
    // The texts are too long for the trail, so it has a fingerprint of each language's.
    view!(storefront::OwnLanguagesTable, |(), all| {
        let short =
            |hash: [u8; 32]| hash.iter().take(4).map(|byte| format!("{byte:02x}")).collect::<String>();
        serde_json::Map::from_iter(all.0.into_iter().map(|(tag, own)| (tag, short(own.hash).into())))
    }),
    view!(storefront::Themes, |_, theme| json!({ "files": theme.files.keys().collect::<Vec<_>>() })),
    view!(shop::withdrawal::Withdrawals, |id, withdrawal| shop::withdrawal::Changed::of(id, &withdrawal)),
    view!(shop::webhook::Endpoints, |_, endpoint| {
        json!({
            "url": endpoint.url, "events": endpoint.events, "description": endpoint.description,
            "enabled": endpoint.is_enabled, "previous_secret_expires_at": endpoint.previous_secret.map(|(_, at)| at),
            "header_name": endpoint.header.map(|header| header.name),
        })
    }),
];

fn of<T: Table, V: Serialize>(
    key: &[u8],
    bytes: &[u8],
    view: impl FnOnce(T::Key, T::Value) -> V,
) -> Result<Value, Fault> {
    let view = view(key_of::<T>(key)?, T::Value::decode(bytes)?);
    serde_json::to_value(view).map_err(|error| Fault::corrupt(T::NAME, error.to_string()))
}

/// The retention period of the audit trail.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub struct AuditRetention {
    #[schema(minimum = 90, maximum = 3650, default = 730)]
    pub days: u32,
}

#[cfg(test)]
mod tests {
    use shop::audit::Changes;
    use shop::audit::testing::replay_golden_logs;
    use storage::{Read, Span};

    use super::{AuditChangeView, VIEWS};

    #[test]
    fn every_table_with_audited_content_has_a_view() {
        for table in shop::tables::ALL {
            let has_view = VIEWS.iter().any(|(id, _)| *id == table.id);
            assert_eq!(has_view, table.has_audited_content, "`VIEWS` must follow the rule of {}", table.name);
        }
    }

    #[test]
    fn every_recorded_change_has_a_view() {
        let mut count = 0;
        replay_golden_logs(|harness, _| {
            for row in harness.view().scan::<Changes>(Span::all()) {
                AuditChangeView::of(&row.unwrap().1).unwrap();
                count += 1;
            }
        });
        assert!(count > 100, "{count}");
    }
}
