//! A reference to an object by id or by name.

use std::fmt;
use std::marker::PhantomData;
use std::str::FromStr;

use serde::de::{Error, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use shop::ids::{
    ApiKeyId, ClientId, CustomerId, FulfilmentId, InvoiceId, LocationId, OrderId, PaymentId, ProductId,
    RefundId, ReturnId, StaffId, is_id,
};

use crate::cluster::NodeId;

/// An id of type `T`, or a name for the same object: an order number, a slug, a SKU. The node looks names up.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reference<T> {
    Id(T),
    Name(String),
}

/// An id whose object also has a name.
pub trait HasName {
    const NOUN: &'static str;
    /// What is accepted besides the id.
    const NAME: &'static str;
}

macro_rules! names {
    ($($id:ty: $noun:literal, $name:literal;)*) => {$(
        impl HasName for $id {
            const NOUN: &'static str = $noun;
            const NAME: &'static str = $name;
        }
    )*};
}

names! {
    OrderId: "order", "number";
    PaymentId: "payment", "order number";
    RefundId: "refund", "order number";
    FulfilmentId: "fulfilment", "order number";
    ReturnId: "return", "number";
    ProductId: "product", "slug or SKU";
    LocationId: "location", "name";
    CustomerId: "customer", "email address";
    StaffId: "staff member", "email address";
    ClientId: "client", "name";
    ApiKeyId: "API key", "name";
    NodeId: "node", "name";
    InvoiceId: "invoice or credit note", "number";
}

/// The error for an id of another kind, such as an order's where a product is meant.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("the id belongs to a different type of object")]
pub struct OtherKind;

impl<T: FromStr> FromStr for Reference<T> {
    type Err = OtherKind;

    fn from_str(text: &str) -> Result<Self, OtherKind> {
        let text = text.trim();
        match text.parse() {
            Ok(id) => Ok(Self::Id(id)),
            Err(_) if is_id(text) => Err(OtherKind),
            Err(_) => Ok(Self::Name(text.to_owned())),
        }
    }
}

impl<T: fmt::Display> fmt::Display for Reference<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Id(id) => id.fmt(f),
            Self::Name(name) => f.write_str(name),
        }
    }
}

impl<T: Serialize> Serialize for Reference<T> {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        match self {
            Self::Id(id) => id.serialize(out),
            Self::Name(name) => out.serialize_str(name),
        }
    }
}

impl<'de, T: FromStr> Deserialize<'de> for Reference<T> {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        source.deserialize_any(TextOrNumber(PhantomData))
    }
}

struct TextOrNumber<T>(PhantomData<T>);

impl<T: FromStr> Visitor<'_> for TextOrNumber<T> {
    type Value = Reference<T>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an id or a name")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Self::Value, E> {
        text.parse().map_err(E::custom)
    }

    /// The ids of nodes are numbers.
    fn visit_u64<E: Error>(self, number: u64) -> Result<Self::Value, E> {
        let id =
            number.to_string().parse().map_err(|_| E::custom("expected an id or a name, as a string"))?;
        Ok(Reference::Id(id))
    }
}
