//! The text of an error, with what a translation needs: its key and its arguments.

use std::fmt;
use std::ops::Deref;

use serde::{Deserialize, Deserializer, Serialize, Serializer};
use storage::Since;

use crate::catalog::{Sku, Slug};
use crate::money::{Currency, Money};

/// Marks the text of an error for translation. The text is the key, and names its arguments as `format!` does.
///
/// With arguments, this is a [`Detail`]: `detail!("only {left} of {sku} are left", left, sku = line.sku)`. Without, it is
/// the literal itself.
#[macro_export]
macro_rules! detail {
    ($key:literal $(,)?) => {
        $key
    };
    ($key:literal, $($name:ident $(= $value:expr)?),+ $(,)?) => {{
        $($(let $name = &$value;)?)+
        // With `concat!`, the text cannot capture a variable that is not among the arguments.
        let text = format!(concat!($key, ""), $($name = $name),+);
        $crate::Detail::keyed(text, $key, &[$((stringify!($name), &$name as &dyn $crate::ToArgument)),+])
    }};
}

/// What failed, in English. A plain text is its own key.
///
/// In JSON this is a string, and details are equal if their texts are. Only active version 10 can store arguments.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(remote = "Self")]
pub struct Detail {
    text: Box<str>,
    #[serde(with = "Since::<10>")]
    form: Option<Box<Form>>,
}

/// Stored by position: append only.
#[derive(Clone, PartialEq, Serialize, Deserialize)]
enum Form {
    Keyed { key: String, arguments: Vec<(String, Argument)> },
    List(Vec<Detail>),
}

/// A value in the text of an error. Stored by position: append only.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub enum Argument {
    Text(String),
    Amount(Money),
    /// A text that is translated too.
    Detail(Detail),
}

impl Detail {
    /// Use [`detail!`](crate::detail!).
    #[doc(hidden)]
    pub fn keyed(text: String, key: &str, arguments: &[(&str, &dyn ToArgument)]) -> Self {
        let arguments = arguments.iter().map(|&(name, value)| (name.to_owned(), value.to_argument()));
        let form = Form::Keyed { key: key.to_owned(), arguments: arguments.collect() };
        Self { text: text.into(), form: Some(Box::new(form)) }
    }

    /// Joins details with semicolons; `None` if there is none.
    pub fn list(details: impl IntoIterator<Item = Self>) -> Option<Self> {
        let mut parts = Vec::from_iter(details.into_iter().flat_map(|detail| detail.parts().to_vec()));
        if parts.len() < 2 {
            return parts.pop();
        }
        let text = Vec::from_iter(parts.iter().map(Self::as_str)).join("; ");
        Some(Self { text: text.into(), form: Some(Box::new(Form::List(parts))) })
    }

    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns the text with placeholders instead of its arguments.
    pub fn key(&self) -> &str {
        match self.form.as_deref() {
            Some(Form::Keyed { key, .. }) => key,
            _ => &self.text,
        }
    }

    pub fn argument(&self, name: &str) -> Option<&Argument> {
        self.arguments().iter().find(|(own, _)| own == name).map(|(_, value)| value)
    }

    fn arguments(&self) -> &[(String, Argument)] {
        match self.form.as_deref() {
            Some(Form::Keyed { arguments, .. }) => arguments,
            _ => &[],
        }
    }

    /// Returns the parts of a [list](Self::list), or else this detail.
    pub fn parts(&self) -> &[Self] {
        match self.form.as_deref() {
            Some(Form::List(parts)) => parts,
            _ => std::slice::from_ref(self),
        }
    }

    /// Returns whether the details differ only in their values.
    pub fn is_like(&self, other: &Self) -> bool {
        self.key() == other.key()
            && self.arguments().iter().zip(other.arguments()).all(|pair| match pair {
                ((_, Argument::Detail(one)), (_, Argument::Detail(other))) => one.is_like(other),
                _ => true,
            })
    }

    /// Leaves the plain text, which every active version can read.
    pub fn drop_arguments(&mut self) {
        self.form = None;
    }

    /// Arguments repeat their part of the text, so a hundred long details would not fit into a command or a response.
    pub fn drop_arguments_if_long(&mut self) {
        if self.text.len() > 512 {
            self.drop_arguments();
        }
    }

    /// Returns the same key and arguments with another text.
    pub(crate) fn with_text(&self, text: &str) -> Self {
        Self { text: text.into(), form: self.form.clone() }
    }
}

/// A value that [`detail!`](crate::detail!) takes.
pub trait ToArgument {
    fn to_argument(&self) -> Argument;
}

impl ToArgument for Money {
    fn to_argument(&self) -> Argument {
        Argument::Amount(*self)
    }
}

impl ToArgument for Detail {
    fn to_argument(&self) -> Argument {
        Argument::Detail(self.clone())
    }
}

impl<T: ToArgument + ?Sized> ToArgument for &T {
    fn to_argument(&self) -> Argument {
        T::to_argument(self)
    }
}

macro_rules! as_text {
    ($($type:ty),+) => {$(
        impl ToArgument for $type {
            fn to_argument(&self) -> Argument {
                Argument::Text(self.to_string())
            }
        }
    )+};
}

as_text!(str, String, u8, u16, u32, u64, usize, i32, i64, Currency, Sku, Slug);

impl From<&str> for Detail {
    fn from(text: &str) -> Self {
        Self { text: text.into(), form: None }
    }
}

impl From<String> for Detail {
    fn from(text: String) -> Self {
        Self { text: text.into(), form: None }
    }
}

impl From<&String> for Detail {
    fn from(text: &String) -> Self {
        text.as_str().into()
    }
}

impl From<&Detail> for Detail {
    fn from(detail: &Detail) -> Self {
        detail.clone()
    }
}

impl From<Detail> for String {
    fn from(detail: Detail) -> Self {
        detail.text.into()
    }
}

impl Deref for Detail {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl AsRef<str> for Detail {
    fn as_ref(&self) -> &str {
        &self.text
    }
}

impl<T: AsRef<str> + ?Sized> PartialEq<T> for Detail {
    fn eq(&self, other: &T) -> bool {
        self.as_str() == other.as_ref()
    }
}

impl Eq for Detail {}

impl fmt::Display for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

impl fmt::Debug for Detail {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        fmt::Debug::fmt(&self.text, f)
    }
}

impl std::error::Error for Detail {}

impl Serialize for Detail {
    fn serialize<S: Serializer>(&self, out: S) -> Result<S::Ok, S::Error> {
        if out.is_human_readable() { out.serialize_str(&self.text) } else { Self::serialize(self, out) }
    }
}

impl<'de> Deserialize<'de> for Detail {
    fn deserialize<D: Deserializer<'de>>(source: D) -> Result<Self, D::Error> {
        if source.is_human_readable() {
            return String::deserialize(source).map(Self::from);
        }
        Self::deserialize(source)
    }
}

#[cfg(test)]
mod tests {
    use storage::{decode, encode};

    use super::{Argument, Detail};
    use crate::money::{Currency, Money};

    #[test]
    fn without_arguments_it_has_the_bytes_of_a_string() {
        let mut detail = detail!("a {n}", n = 1);
        assert_eq!(serde_json::to_string(&detail).unwrap(), "\"a 1\"");
        detail.drop_arguments();
        assert_eq!(encode(&detail).unwrap(), encode(&"a 1").unwrap());
        assert_eq!(decode::<Detail>(b"\x03a 1").unwrap().key(), "a 1");
    }

    /// These bytes are on disk: a change here is a change of format.
    #[test]
    fn golden_bytes() {
        let keyed = detail!("a {n}", n = 1);
        assert_eq!(encode(&keyed).unwrap(), b"\x03a 1\x01\x0a\x00\x0e\x01\x00\x05a {n}\x01\x01n\x00\x011");
        let list = Detail::list(["a", "b"].map(Detail::from)).unwrap();
        assert_eq!(encode(&list).unwrap(), b"\x04a; b\x01\x0a\x00\x07\x01\x01\x02\x01a\x01b");
        let arguments = [Argument::Amount(Money::new(1, Currency::EUR)), Argument::Detail("a".into())];
        assert_eq!(encode(&arguments).unwrap(), b"\x01\x02EUR\x02\x01a");
    }

    #[test]
    fn nested_arguments_survive_encoding() {
        let left = Money::new(1250, Currency::EUR);
        let inner = detail!("only {left}", left);
        let list = Detail::list(["first".into(), detail!("{name:?}: {inner}", name = "x", inner)]).unwrap();
        let read: Detail = decode(&encode(&list).unwrap()).unwrap();
        assert_eq!(read, "first; \"x\": only 12.50 EUR");
        let Some(Argument::Detail(inner)) = read.parts()[1].argument("inner") else { panic!("not nested") };
        assert_eq!((inner.key(), inner.argument("left")), ("only {left}", Some(&Argument::Amount(left))));
    }

    #[test]
    fn details_are_alike_by_all_their_keys() {
        let at = |row: u32, cause: &str| detail!("row {row}: {cause}", row, cause = Detail::from(cause));
        assert!(at(1, "too long").is_like(&at(2, "too long")));
        assert!(!at(1, "too long").is_like(&at(1, "not long")));
    }
}
