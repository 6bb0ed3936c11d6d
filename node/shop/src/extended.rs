//! The second form of nine types, as active version 8 released it. It is a format, and takes no further types or
//! fields: those use [`storage::Since`].
//!
//! One field that begins with the tag 0 or 1 carries the form: the tag 2 is followed by that field and the ones of
//! version 8. A record in which these are all empty keeps the bytes of its first form.

use serde::{Deserialize, Serialize};
use storage::Since;

use crate::catalog::Backorder;

/// The carrying field, as it is stored.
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

pub fn is_default<T: Default + PartialEq>(value: &T) -> bool {
    *value == T::default()
}

/// Stands for `#[serde(with = "Since::<VERSION>")]` in the macro, which implements serde by hand.
pub struct Added<const VERSION: u32, T>(pub T);

impl<const VERSION: u32, T: Serialize + Default + PartialEq> Serialize for Added<VERSION, &T> {
    fn serialize<S: serde::Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        Since::<VERSION>::serialize(self.0, out)
    }
}

impl<'de, const VERSION: u32, T: serde::de::DeserializeOwned + Default> Deserialize<'de>
    for Added<VERSION, T>
{
    fn deserialize<D: serde::Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        Since::<VERSION>::deserialize(source).map(Self)
    }
}

/// Implements the stored forms: `extended!(Type: fields before [carrier: fields of version 8] fields after)`. Later
/// fields follow as `; name since 9, other since 10`. A type that also stands in JSON derives that with
/// `#[serde(remote = "Self")]`, and has `=> json Self` before them.
macro_rules! extended {
    (
        $type:ident: $($before:ident)* [$carrier:ident: $($new:ident)+] $($after:ident)* $(=> json $json:ty)?
        $(; $($added:ident since $version:literal),+)?
    ) => {
        const _: () = {
            use serde::de::{Error, SeqAccess, Visitor};
            use serde::ser::SerializeTuple;
            use $crate::extended::{Carrier, Form, is_default};

            const FIELDS: usize = [$(stringify!($before),)* "", $(stringify!($after),)* $($(stringify!($added),)+)?].len();

            impl serde::Serialize for $type {
                fn serialize<S: serde::Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
                    $(if out.is_human_readable() {
                        return <$json>::serialize(self, out);
                    })?
                    let is_extended = $(!is_default(&self.$new))||+;
                    if is_extended {
                        storage::since::note_written($crate::version::EXTENDED_SINCE);
                    }
                    let mut fields = out.serialize_tuple(FIELDS)?;
                    $(fields.serialize_element(&self.$before)?;)*
                    fields.serialize_element(&match Carrier::as_option(&self.$carrier) {
                        old if is_extended => Form::Second(old, ($(&self.$new,)+)),
                        Some(old) => Form::Some(old),
                        None => Form::None,
                    })?;
                    $(fields.serialize_element(&self.$after)?;)*
                    $($(fields.serialize_element(&$crate::extended::Added::<$version, _>(&self.$added))?;)+)?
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
                    let short = || A::Error::custom("the record is truncated");
                    $(let $before = fields.next_element()?.ok_or_else(short)?;)*
                    let (old, ($($new,)+)) = match fields.next_element()?.ok_or_else(short)? {
                        Form::Second(old, new) => (old, new),
                        Form::Some(old) => (Some(old), Default::default()),
                        Form::None => (None, Default::default()),
                    };
                    $(let $after = fields.next_element()?.ok_or_else(short)?;)*
                    $($(let $crate::extended::Added::<$version, _>($added) = fields.next_element()?.ok_or_else(short)?;)+)?
                    Ok($type { $($before,)* $carrier: Carrier::from_option(old), $($new,)+ $($after,)* $($($added,)+)? })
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
