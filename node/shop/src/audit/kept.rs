//! What the trail stores of each table's records.
//!
//! The bytes are those that the table has, with all personal data, secrets and hashes emptied. Bytes that have to be
//! emptied are encoded again: if a record gets a new version, [`emptied`] must write the old one below the active version
//! of the new one, as the table does.

use std::collections::BTreeMap;

use storage::{Fault, Key, Table, Value};

use crate::audit::{Change, Kept};
use crate::extended::is_default;
use crate::inventory::Stock;
use crate::order::Orders;
use crate::payment::NextAction;
use crate::payment::gift_card_details::GiftCardDetails;
use crate::pricing::promotion::Promotions;
use crate::pricing::promotion::codes::CodeCounts;
use crate::private::Private;
use crate::user::{ApiKeys, Clients, Customers, Sessions, SigningKeys};
use crate::{broker, catalog, cluster, oauth, passkey, payment, staff, storefront, tables};

/// The longest record that is kept, in bytes.
const MAX_RECORD_BYTES: usize = 48 * 1024;

/// The tables whose records the trail keeps. An entry names first what stands first here.
pub const TABLES: &[u8] = &[
    tables::ORDERS,
    tables::CUSTOMERS,
    tables::PRODUCTS,
    tables::CATEGORIES,
    tables::PRODUCT_FIELDS,
    tables::PRIVATE_FILES,
    tables::CLIENTS,
    tables::API_KEYS,
    tables::SIGNING_KEYS,
    tables::LOCATIONS,
    tables::STOCK,
    tables::UNMATCHED,
    tables::SETTINGS,
    tables::TOPICS,
    tables::OFFSETS,
    tables::JOBS,
    tables::NOTIFICATIONS,
    tables::SMS,
    tables::NODES,
    tables::JOIN_TOKENS,
    tables::AUTHORITIES,
    tables::CLUSTER_SETTINGS,
    tables::RAISES,
    tables::AUDIT_RETENTION,
    tables::SESSIONS,
    tables::STAFF,
    tables::STAFF_ROLES,
    tables::STAFF_SETTINGS,
    tables::STAFF_SESSIONS,
    tables::APPS,
    tables::ID_TOKEN_KEYS,
    tables::PASSKEYS,
    tables::GUARD,
    tables::STRIPE,
    tables::MAIL_SERVER,
    tables::META_ACCOUNT,
    tables::CONNECTIONS,
    tables::EMAIL_SETTINGS,
    tables::INVOICE_SETTINGS,
    tables::PROMOTIONS,
    tables::SINGLE_USE_CODE_COUNTS,
    tables::TAX,
    tables::SHIPPING,
    tables::GIFT_CARDS,
    tables::GIFT_CARD_DETAILS,
    tables::STOREFRONT,
    tables::PAGES,
    tables::ARTICLES,
    tables::REDIRECTS,
    tables::SERVICES,
    tables::LIVE_THEME,
    tables::LIVE_DESIGN,
    tables::THEMES,
    tables::OWN_LANGUAGES,
    tables::VIEWS,
    tables::WITHDRAWALS,
    tables::SUBSCRIBERS,
    tables::ORDER_NOTES,
    tables::RETURN_SETTINGS,
    tables::WEBHOOKS,
];

/// Makes the trail's record of a change.
pub fn change(found: &storage::Change<'_>) -> Result<Change, Fault> {
    let keep = |bytes: Option<&storage::Raw>| match bytes {
        None => Ok(Kept::Absent),
        Some(bytes) if bytes.len() > MAX_RECORD_BYTES => Ok(Kept::Omitted),
        Some(bytes) => emptied(found.prefix, bytes),
    };
    Ok(Change {
        table: found.prefix,
        key: found.key.to_vec(),
        before: keep(found.before)?,
        after: keep(found.after)?,
        private: private(found)?,
    })
}

/// Returns the name of the object that a record describes: its id, or its path below `/admin/v1`.
pub fn object(table: u8, key: &[u8]) -> Result<String, Fault> {
    Ok(match table {
        tables::ORDERS | tables::ORDER_NOTES => key_of::<Orders>(key)?.to_string(),
        tables::CUSTOMERS => key_of::<Customers>(key)?.to_string(),
        tables::PRODUCTS => key_of::<catalog::Products>(key)?.to_string(),
        tables::CATEGORIES => format!("categories/{}", key_of::<catalog::Categories>(key)?),
        tables::PRODUCT_FIELDS => format!("product-fields/{}", key_of::<catalog::Fields>(key)?),
        tables::PRIVATE_FILES => format!("files/{}", key_of::<catalog::PrivateFiles>(key)?),
        tables::CLIENTS => key_of::<Clients>(key)?.to_string(),
        tables::API_KEYS => key_of::<ApiKeys>(key)?.to_string(),
        tables::SIGNING_KEYS => format!("signing-keys/{}", key_of::<SigningKeys>(key)?),
        tables::LOCATIONS => "locations".to_owned(),
        tables::STOCK => format!("stock/{}", key_of::<Stock>(key)?.0),
        tables::UNMATCHED => key_of::<payment::UnmatchedObjects>(key)?.to_string(),
        tables::SETTINGS => "settings".to_owned(),
        tables::TOPICS => format!("topics/{}", key_of::<broker::Topics>(key)?),
        tables::OFFSETS => format!("groups/{}", key_of::<broker::Offsets>(key)?.0),
        tables::JOBS => key_of::<crate::job::Jobs>(key)?.to_string(),
        tables::NOTIFICATIONS => format!("notifications/{}", u64_of(key)?),
        tables::SMS => format!("sms/{}", u64_of(key)?),
        tables::NODES => node(u64_of(key)?),
        tables::JOIN_TOKENS => key_of::<cluster::JoinTokens>(key)?.to_string(),
        tables::AUTHORITIES => {
            let fingerprint = key_of::<cluster::Authorities>(key)?;
            let digits = fingerprint.iter().map(|byte| format!("{byte:02x}"));
            format!("cluster/authorities/{}", digits.collect::<String>())
        }
        tables::CLUSTER_SETTINGS => "cluster/autopilot".to_owned(),
        tables::RAISES => "cluster/upgrade".to_owned(),
        tables::AUDIT_RETENTION => "audit/retention".to_owned(),
        tables::SESSIONS => key_of::<Sessions>(key)?.to_string(),
        tables::STAFF => key_of::<staff::Members>(key)?.to_string(),
        tables::STAFF_ROLES => format!("roles/{}", key_of::<staff::Roles>(key)?),
        tables::STAFF_SETTINGS => "staff/settings".to_owned(),
        tables::STAFF_SESSIONS => key_of::<staff::Sessions>(key)?.to_string(),
        tables::APPS => key_of::<oauth::Apps>(key)?.to_string(),
        tables::ID_TOKEN_KEYS => format!("signing-keys/{}", key_of::<oauth::IdTokenKeys>(key)?),
        tables::PASSKEYS => key_of::<passkey::Passkeys>(key)?.1.to_string(),
        tables::GUARD => "guard".to_owned(),
        tables::STRIPE => "providers/stripe".to_owned(),
        tables::MAIL_SERVER => "providers/smtp".to_owned(),
        tables::META_ACCOUNT => "providers/meta".to_owned(),
        tables::CONNECTIONS => format!("connections/{}", key_of::<crate::providers::ConnectionTable>(key)?),
        tables::EMAIL_SETTINGS => "email".to_owned(),
        tables::RETURN_SETTINGS => "return-settings".to_owned(),
        tables::INVOICE_SETTINGS => "invoice-settings".to_owned(),
        tables::PROMOTIONS => format!("promotions/{}", key_of::<Promotions>(key)?),
        tables::SINGLE_USE_CODE_COUNTS => format!("promotions/{}", key_of::<CodeCounts>(key)?),
        tables::GIFT_CARDS | tables::GIFT_CARD_DETAILS => {
            key_of::<payment::gift_card::GiftCards>(key)?.to_string()
        }
        tables::STOREFRONT => "storefront".to_owned(),
        tables::PAGES => format!("pages/{}", key_of::<storefront::Pages>(key)?),
        tables::ARTICLES => {
            let (blog, slug) = key_of::<storefront::Articles>(key)?;
            format!("articles/{blog}/{slug}")
        }
        tables::REDIRECTS => "redirects".to_owned(),
        tables::SERVICES => "services".to_owned(),
        tables::OWN_LANGUAGES => "languages".to_owned(),
        tables::LIVE_DESIGN => "design".to_owned(),
        tables::LIVE_THEME => "themes/live".to_owned(),
        tables::THEMES => format!("themes/{}", key_of::<storefront::Themes>(key)?),
        tables::VIEWS => format!("views/{}", key_of::<crate::views::Views>(key)?.0),
        tables::SUBSCRIBERS => key_of::<crate::subscriber::Subscribers>(key)?.to_string(),
        tables::WITHDRAWALS => key_of::<crate::withdrawal::Withdrawals>(key)?.to_string(),
        tables::WEBHOOKS => key_of::<crate::webhook::Endpoints>(key)?.to_string(),
        tables::TAX => "tax".to_owned(),
        tables::SHIPPING => "shipping".to_owned(),
        other => tables::called(other),
    })
}

/// Returns the name of a node.
pub fn node(id: u64) -> String {
    format!("cluster/nodes/{id}")
}

/// Decodes the key of a kept record.
pub fn key_of<T: Table>(mut key: &[u8]) -> Result<T::Key, Fault> {
    T::Key::decode(&mut key)
}

fn u64_of(mut key: &[u8]) -> Result<u64, Fault> {
    u64::decode(&mut key)
}

/// Returns a record without personal data, secrets and hashes. A table that is not listed keeps nothing.
fn emptied(table: u8, bytes: &[u8]) -> Result<Kept, Fault> {
    match table {
        tables::ORDERS => empty::<Orders>(bytes, |order| {
            order.personal = None;
            order.erase_labels();
            order.history.clear();
            order.promotion_uses.clear();
            for attempt in &mut order.attempts {
                attempt.next_action.take_if(|action| matches!(action, NextAction::Redirect { .. }));
            }
        }),
        tables::CUSTOMERS => empty::<Customers>(bytes, |customer| customer.personal = None),
        tables::PRIVATE_FILES => empty::<catalog::PrivateFiles>(bytes, |file| {
            file.pieces.clear();
            file.upload.0 = [0; 16];
        }),
        tables::CLIENTS => empty::<Clients>(bytes, |client| client.secret_hash.clear()),
        tables::API_KEYS => empty::<ApiKeys>(bytes, |key| key.secret_sha256 = [0; 32]),
        tables::SIGNING_KEYS => empty::<SigningKeys>(bytes, |key| {
            key.public_key = [0; 32];
            key.sealed_private_key.clear();
        }),
        tables::JOIN_TOKENS => empty::<cluster::JoinTokens>(bytes, |token| {
            token.secret_sha256 = [0; 32];
            if let Some(redeemed) = &mut token.redeemed {
                redeemed.key_sha256 = [0; 32];
            }
        }),
        tables::NODES => empty::<cluster::Nodes>(bytes, |node| node.key_sha256 = [0; 32]),
        tables::AUTHORITIES => empty::<cluster::Authorities>(bytes, |authority| {
            authority.certificate_der.clear();
            authority.sealed_key.clear();
        }),
        tables::SESSIONS => empty::<Sessions>(bytes, |session| session.user_agent = Private(String::new())),
        tables::STAFF => empty::<staff::Members>(bytes, |member| {
            member.personal = Private(staff::Personal { email: String::new(), name: None });
            (member.invitation, member.credentials) = (None, None);
        }),
        tables::STAFF_SESSIONS => {
            empty::<staff::Sessions>(bytes, |session| session.user_agent = Private(String::new()))
        }
        tables::ID_TOKEN_KEYS => empty::<oauth::IdTokenKeys>(bytes, |key| {
            key.modulus.clear();
            key.exponent.clear();
            key.sealed_private_key.clear();
        }),
        tables::PASSKEYS => empty::<passkey::Passkeys>(bytes, |passkey| {
            passkey.credential.clear();
            passkey.public_key.clear();
            passkey.name = Private(String::new());
        }),
        tables::WITHDRAWALS => empty::<crate::withdrawal::Withdrawals>(bytes, |withdrawal| {
            withdrawal.declaration = None;
            withdrawal.resolved.iter_mut().for_each(|resolved| resolved.note = None);
        }),
        tables::GIFT_CARDS => empty::<payment::gift_card::GiftCards>(bytes, |card| card.code.hash.clear()),
        tables::GIFT_CARD_DETAILS => empty::<GiftCardDetails>(bytes, |stored| stored.details.note = None),
        tables::STOREFRONT => empty::<storefront::StorefrontTable>(bytes, |storefront| {
            storefront.password = storefront.password.map(|_| [0; 32]);
        }),
        tables::STRIPE => empty::<crate::providers::StripeTable>(bytes, |record| {
            if let Some(connection) = &mut record.connection {
                connection.sealed_key.clear();
                connection.sealed_webhook_secret.iter_mut().for_each(Vec::clear);
            }
        }),
        tables::CONNECTIONS => empty::<crate::providers::ConnectionTable>(bytes, |connection| {
            connection.sealed.clear();
            connection.failures.clear();
        }),
        tables::META_ACCOUNT => empty::<crate::meta::MetaAccountTable>(bytes, |account| {
            account.sealed_token.iter_mut().for_each(Vec::clear);
        }),
        tables::MAIL_SERVER => empty::<crate::providers::MailServerTable>(bytes, |record| {
            record.server.iter_mut().flat_map(|server| &mut server.sealed_password).for_each(Vec::clear);
        }),
        tables::WEBHOOKS => empty::<crate::webhook::Endpoints>(bytes, |endpoint| {
            endpoint.url = endpoint.origin().to_owned();
            endpoint.sealed_secret.clear();
            endpoint.header.iter_mut().for_each(|header| header.sealed_value.clear());
            endpoint.previous_secret.iter_mut().for_each(|(sealed, _)| sealed.clear());
        }),
        tables::PRODUCTS
        | tables::PAGES
        | tables::ARTICLES
        | tables::REDIRECTS
        | tables::SERVICES
        | tables::LIVE_THEME
        | tables::LIVE_DESIGN
        | tables::THEMES
        | tables::OWN_LANGUAGES
        | tables::STAFF_ROLES
        | tables::STAFF_SETTINGS
        | tables::APPS
        | tables::CATEGORIES
        | tables::PRODUCT_FIELDS
        | tables::LOCATIONS
        | tables::STOCK
        | tables::UNMATCHED
        | tables::SETTINGS
        | tables::TOPICS
        | tables::OFFSETS
        | tables::JOBS
        | tables::NOTIFICATIONS
        | tables::SMS
        | tables::CLUSTER_SETTINGS
        | tables::RAISES
        | tables::AUDIT_RETENTION
        | tables::GUARD
        | tables::EMAIL_SETTINGS
        | tables::RETURN_SETTINGS
        | tables::INVOICE_SETTINGS
        | tables::PROMOTIONS
        | tables::SINGLE_USE_CODE_COUNTS
        | tables::TAX
        | tables::SHIPPING => Ok(Kept::Record(bytes.to_vec())),
        _ => Ok(Kept::Omitted),
    }
}

fn empty<T: Table>(bytes: &[u8], empty: impl FnOnce(&mut T::Value)) -> Result<Kept, Fault> {
    let mut record = T::Value::decode(bytes)?;
    empty(&mut record);
    Ok(Kept::Record(record.encode()?))
}

/// The personal members of a record, encoded, by their names in the API. Members without a value are left out.
type Members = BTreeMap<&'static str, Vec<u8>>;

/// Returns the names of the personal members that differ.
fn private(found: &storage::Change<'_>) -> Result<Vec<String>, Fault> {
    let members: fn(&[u8]) -> Result<Members, Fault> = match found.prefix {
        tables::ORDERS => of_order,
        tables::CUSTOMERS => of_customer,
        tables::PASSKEYS => of_passkey,
        tables::GIFT_CARD_DETAILS => of_gift_card,
        _ => return Ok(Vec::new()),
    };
    let of = |bytes: Option<&storage::Raw>| bytes.map_or(Ok(Members::new()), |bytes| members(bytes));
    let (before, after) = (of(found.before)?, of(found.after)?);
    let mut names: Vec<&str> = before.keys().chain(after.keys()).copied().collect();
    names.sort_unstable();
    names.dedup();
    names.retain(|name| before.get(name) != after.get(name));
    Ok(names.into_iter().map(str::to_owned).collect())
}

fn of_order(bytes: &[u8]) -> Result<Members, Fault> {
    let mut members = Members::new();
    if let Some(Private(personal)) = <Orders as Table>::Value::decode(bytes)?.personal {
        members.insert("email", storage::encode(&personal.email)?);
        if !is_default(&personal.phone) {
            members.insert("phone", storage::encode(&personal.phone)?);
        }
        if !is_default(&personal.details) {
            members.insert("details", storage::encode(&personal.details)?);
        }
        if !is_default(&personal.internal) {
            members.insert("internal", storage::encode(&personal.internal)?);
        }
        if let Some(fields) = &personal.fields {
            members.insert("fields", storage::encode(fields)?);
        }
        if !personal.recipients.is_empty() {
            members.insert("recipients", storage::encode(&personal.recipients)?);
        }
        if let Some(address) = &personal.shipping_address {
            members.insert("shipping_address", storage::encode(address)?);
        }
        if let Some(address) = &personal.billing_address {
            members.insert("billing_address", storage::encode(address)?);
        }
    }
    Ok(members)
}

fn of_customer(bytes: &[u8]) -> Result<Members, Fault> {
    let mut members = Members::new();
    if let Some(Private(personal)) = <Customers as Table>::Value::decode(bytes)?.personal {
        members.insert("email", storage::encode(&personal.email)?);
        if let Some(name) = &personal.name {
            members.insert("name", storage::encode(name)?);
        }
        if let Some(phone) = &personal.phone {
            members.insert("phone", storage::encode(phone)?);
        }
        if !is_default(&personal.details) {
            members.insert("details", storage::encode(&personal.details)?);
        }
        if !is_default(&personal.internal) {
            members.insert("internal", storage::encode(&personal.internal)?);
        }
        if !is_default(&personal.terms) {
            members.insert("terms", storage::encode(&personal.terms)?);
        }
        if !personal.addresses.is_empty() {
            members.insert("addresses", storage::encode(&personal.addresses)?);
        }
    }
    Ok(members)
}

fn of_gift_card(bytes: &[u8]) -> Result<Members, Fault> {
    let note = <GiftCardDetails as Table>::Value::decode(bytes)?.details.note;
    note.iter().map(|note| Ok(("note", storage::encode(note)?))).collect()
}

fn of_passkey(bytes: &[u8]) -> Result<Members, Fault> {
    let name = <passkey::Passkeys as Table>::Value::decode(bytes)?.name;
    Ok(Members::from([("name", storage::encode(&name)?)]))
}
