//! Finds the personal fields that have changed. The trail stores their names, and never their values.

use std::collections::{BTreeMap, BTreeSet};

use serde::Serialize;
use storage::{Fault, encode};

use crate::Private;
use crate::extended::is_default;
use crate::order::Order;
use crate::passkey::Passkey;
use crate::payment::gift_card_details::StoredDetails;
use crate::user::Customer;

/// The encoded personal fields of a record, by their names in the API. `None` is the same as no entry.
pub type Fields = BTreeMap<&'static str, Option<Vec<u8>>>;

pub(super) fn differing(before: &Fields, after: &Fields) -> Vec<String> {
    let mut names: BTreeSet<&str> = before.keys().chain(after.keys()).copied().collect();
    names.retain(|name| before.get(name).unwrap_or(&None) != after.get(name).unwrap_or(&None));
    names.into_iter().map(str::to_owned).collect()
}

pub(crate) fn of_order(order: Order) -> Result<Fields, Fault> {
    let Some(Private(personal)) = order.personal else { return Ok(Fields::new()) };
    Ok(Fields::from([
        ("email", Some(encode(&personal.email)?)),
        ("phone", unless_empty(&personal.phone)?),
        ("details", unless_empty(&personal.details)?),
        ("internal", unless_empty(&personal.internal)?),
        ("fields", unless_empty(&personal.fields)?),
        ("recipients", unless_empty(&personal.recipients)?),
        ("shipping_address", unless_empty(&personal.shipping_address)?),
        ("billing_address", unless_empty(&personal.billing_address)?),
    ]))
}

pub(crate) fn of_customer(customer: Customer) -> Result<Fields, Fault> {
    let Some(Private(personal)) = customer.personal else { return Ok(Fields::new()) };
    Ok(Fields::from([
        ("email", Some(encode(&personal.email)?)),
        ("name", unless_empty(&personal.name)?),
        ("phone", unless_empty(&personal.phone)?),
        ("details", unless_empty(&personal.details)?),
        ("internal", unless_empty(&personal.internal)?),
        ("terms", unless_empty(&personal.terms)?),
        ("addresses", unless_empty(&personal.addresses)?),
    ]))
}

pub(crate) fn of_gift_card(stored: StoredDetails) -> Result<Fields, Fault> {
    Ok(Fields::from([("note", unless_empty(&stored.details.note)?)]))
}

pub(crate) fn of_passkey(passkey: Passkey) -> Result<Fields, Fault> {
    Ok(Fields::from([("name", Some(encode(&passkey.name)?))]))
}

fn unless_empty<T: Serialize + Default + PartialEq>(field: &T) -> Result<Option<Vec<u8>>, Fault> {
    (!is_default(field)).then(|| encode(field)).transpose()
}
