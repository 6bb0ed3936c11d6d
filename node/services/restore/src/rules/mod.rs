//! What a restore keeps of a record's later version, field by field: only what it took away. What it granted may be the
//! very mistake that the restore undoes.

mod connections;
mod customers;
mod settings;

/// Binds the fields that can take something away, and lists those that return to the restored moment. It does not compile
/// while a field is in neither list.
macro_rules! decide {
    (let $record:ident { $($kept:ident $(: $binding:pat)?),* } = $later:expr; $(discard: $($discarded:ident),+)?) => {
        let $record { $($kept $(: $binding)?,)* .. } = $later;
        // For a pattern in a macro, the compiler would not name the missing field.
        let _ = |all: $record| $record { $($kept: all.$kept,)* $($($discarded: all.$discarded,)+)? };
    };
}

pub(crate) use decide;

pub trait Revocable: Clone + PartialEq {
    fn keep_revocations(&mut self, later: &Self);

    /// Returns this record without what `later` took away; `None` if that is nothing.
    fn narrowed(&self, later: &Self) -> Option<Self> {
        let mut kept = self.clone();
        kept.keep_revocations(later);
        (kept != *self).then_some(kept)
    }
}

#[cfg(test)]
mod tests;
