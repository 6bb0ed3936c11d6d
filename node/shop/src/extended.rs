//! Gives a record a second form with more fields, wherever it stands: in a table, a command or a stored answer.
//!
//! Inside a command a record has no version byte. So one of its fields that begins with the tag 0 or 1 carries the
//! form: the tag 2 is followed by that field and the new ones. A record whose new fields are all empty keeps the bytes
//! of its first form, so nothing is migrated. Older programs cannot read the second form: see [`is_extended`].

use serde::{Deserialize, Serialize};

use crate::catalog::{Backorder, Command as Catalog, Content};
use crate::{Command, order, payment, user};

/// The active version from which on records may have their second form.
pub const EXTENDED_SINCE: u32 = 8;

/// The carrying field, as it is stored. Append-only: a third form gets a further variant.
#[derive(Serialize, Deserialize)]
pub(crate) enum Form<T, New> {
    None,
    Some(T),
    Second(Option<T>, New),
}

/// A type whose bytes are those of an `Option`.
pub(crate) trait Carrier {
    type Inner;
    fn as_option(&self) -> Option<&Self::Inner>;
    fn from_option(option: Option<Self::Inner>) -> Self;
}

impl<T> Carrier for Option<T> {
    type Inner = T;
    fn as_option(&self) -> Option<&T> {
        self.as_ref()
    }
    fn from_option(option: Self) -> Self {
        option
    }
}

impl Carrier for Backorder {
    type Inner = ();
    fn as_option(&self) -> Option<&()> {
        match self {
            Self::Refuse => None,
            Self::Allow => Some(&()),
        }
    }
    fn from_option(option: Option<()>) -> Self {
        option.map_or(Self::Refuse, |()| Self::Allow)
    }
}

pub(crate) fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Implements the stored forms: `extended!(Type: fields before [carrier: new fields] fields after)`. A type that also
/// stands in JSON derives that with `#[serde(remote = "Self")]`, and ends the list with `; json Self`.
macro_rules! extended {
    ($type:ident: $($before:ident)* [$carrier:ident: $($new:ident)+] $($after:ident)* $(; json $json:ty)?) => {
        const _: () = {
            use serde::de::{Error, SeqAccess, Visitor};
            use serde::ser::SerializeTuple;
            use $crate::extended::{Carrier, Form, is_default};

            const FIELDS: usize = [$(stringify!($before),)* "", $(stringify!($after),)*].len();

            impl $type {
                /// Returns whether the record's own fields need its second form.
                pub fn is_extended(&self) -> bool {
                    $(!is_default(&self.$new))||+
                }
            }

            impl serde::Serialize for $type {
                fn serialize<S: serde::Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
                    $(if out.is_human_readable() {
                        return <$json>::serialize(self, out);
                    })?
                    let mut fields = out.serialize_tuple(FIELDS)?;
                    $(fields.serialize_element(&self.$before)?;)*
                    fields.serialize_element(&match Carrier::as_option(&self.$carrier) {
                        old if self.is_extended() => Form::Second(old, ($(&self.$new,)+)),
                        Some(old) => Form::Some(old),
                        None => Form::None,
                    })?;
                    $(fields.serialize_element(&self.$after)?;)*
                    fields.end()
                }
            }

            struct Fields;

            impl<'de> Visitor<'de> for Fields {
                type Value = $type;

                fn expecting(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
                    f.write_str(stringify!($type))
                }

                fn visit_seq<A: SeqAccess<'de>>(self, mut fields: A) -> Result<$type, A::Error> {
                    let short = || A::Error::custom("the record ends early");
                    $(let $before = fields.next_element()?.ok_or_else(short)?;)*
                    let (old, ($($new,)+)) = match fields.next_element()?.ok_or_else(short)? {
                        Form::Second(old, new) => (old, new),
                        Form::Some(old) => (Some(old), Default::default()),
                        Form::None => (None, Default::default()),
                    };
                    $(let $after = fields.next_element()?.ok_or_else(short)?;)*
                    Ok($type { $($before,)* $carrier: Carrier::from_option(old), $($new,)+ $($after,)* })
                }
            }

            impl<'de> serde::Deserialize<'de> for $type {
                fn deserialize<D: serde::Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
                    $(if source.is_human_readable() {
                        return <$json>::deserialize(source);
                    })?
                    source.deserialize_tuple(FIELDS, Fields)
                }
            }
        };
    };
}

pub(crate) use extended;

/// Returns whether a command that older programs know has a record in its second form.
pub(crate) fn is_extended(command: &Command) -> bool {
    let of_product = |content: &Content| {
        content.is_extended() || content.variants.iter().any(|variant| variant.is_extended())
    };
    let of_customer = |personal: &user::Personal| {
        personal.is_extended() || personal.addresses.iter().any(user::Address::is_extended)
    };
    match command {
        Command::Catalog(Catalog::CreateProduct(create)) => of_product(&create.content),
        Command::Catalog(Catalog::UpdateProduct(update)) => of_product(&update.content),
        Command::Catalog(Catalog::UpsertProducts(upsert)) => upsert.products.iter().any(of_product),
        Command::User(user::Command::CreateCustomer(create)) => of_customer(create.personal.reveal()),
        Command::User(user::Command::UpdateCustomer(update)) => of_customer(update.personal.reveal()),
        Command::Order(order::Command::PlaceOrder(place)) => {
            let personal = place.personal.reveal();
            let mut addresses = personal.shipping_address.iter().chain(&personal.billing_address);
            place.is_extended()
                || personal.is_extended()
                || addresses.any(user::Address::is_extended)
                || place.payment.as_ref().is_some_and(|choice| choice.provider == payment::Provider::GiftCard)
        }
        Command::Payment(payment::Command::OpenAttempt(open)) => {
            open.choice.provider == payment::Provider::GiftCard
        }
        _ => false,
    }
}
