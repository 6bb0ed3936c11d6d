//! The values of an order's line fields and checkout fields. They are part of its personal data.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::catalog::{
    Filled, FilledField, LineField, LineFieldCause, LineFieldType, LineFieldValues, LineFields, SkuRecord,
};
use crate::codes::Code;
use crate::detail;
use crate::money::Currency;
use crate::order::{Line, LineRequest, Order, Personal, Wanted};
use crate::private::Private;
use crate::rejection::Rejection;

/// The most bytes of keys, labels and texts in an order. Each of its invoices repeats them.
const MAX_BYTES: usize = 128 << 10;

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OrderFields {
    /// The values of checkout fields in a request or a draft. Placing the order moves them to `checkout`.
    pub entered: LineFieldValues,
    pub checkout: Vec<FilledField>,
    /// By the position of the line.
    pub lines: BTreeMap<u16, Vec<FilledField>>,
}

impl OrderFields {
    /// Returns what a request or a draft has in [`Personal::fields`].
    pub fn entered(entered: LineFieldValues) -> Option<Box<Self>> {
        Self { entered, ..Self::default() }.boxed()
    }

    pub(crate) fn boxed(self) -> Option<Box<Self>> {
        (self != Self::default()).then(|| Box::new(self))
    }
}

/// The checked values of new lines.
#[derive(Default)]
pub(super) struct FilledLines {
    fields: Vec<(u16, Vec<FilledField>)>,
    pub obstacles: Vec<Rejection>,
}

impl FilledLines {
    /// Checks the values of lines, and sets the surcharge in the record by which each is priced. `currency` returns `None` for
    /// a line with an agreed price, which includes its fields.
    pub fn read<'a>(
        read: &dyn ReadBytes,
        lines: &[LineRequest],
        records: impl Iterator<Item = Option<&'a mut SkuRecord>>,
        currency: impl Fn(usize) -> Option<Currency>,
    ) -> Result<Self, Fault> {
        let mut all = Self::default();
        let mut definitions = LineFields::default();
        for (at, (line, record)) in lines.iter().zip(records).enumerate() {
            let Some(record) = record else { continue };
            let filled = definitions.fill(read, record, &line.fields, currency(at))?;
            record.terms.surcharge = filled.surcharge;
            all.obstacles.extend(filled.check(format_args!("/lines/{at}/fields")).err());
            if !filled.fields.is_empty() {
                all.fields.push((at as u16, filled.fields));
            }
        }
        Ok(all)
    }

    /// Adds the values to an order whose new lines start at `first`, unless one is wrong.
    pub fn store(self, personal: &mut Personal, first: usize) -> Result<(), Rejection> {
        self.obstacles.into_iter().next().map_or(Ok(()), Err)?;
        let lines = self.fields.into_iter().map(|(at, fields)| (first as u16 + at, fields));
        personal.change_fields(|fields| fields.lines.extend(lines))
    }
}

impl Personal {
    pub fn line_fields(&self, line: u16) -> &[FilledField] {
        self.fields.as_ref().and_then(|fields| fields.lines.get(&line)).map_or(&[], Vec::as_slice)
    }

    pub fn checkout_fields(&self) -> &[FilledField] {
        self.fields.as_ref().map_or(&[], |fields| &fields.checkout)
    }

    pub(super) fn change_fields(&mut self, change: impl FnOnce(&mut OrderFields)) -> Result<(), Rejection> {
        let mut fields = self.fields.take().map(|fields| *fields).unwrap_or_default();
        change(&mut fields);
        fields.lines.retain(|_, line| !line.is_empty());
        let bytes = |field: &FilledField| {
            field.key.as_str().len() + field.label.len() + field.value.text().map_or(0, str::len)
        };
        if fields.lines.values().flatten().chain(&fields.checkout).map(bytes).sum::<usize>() > MAX_BYTES {
            let detail = detail!("the fields have too much text for one order: split it");
            return Err(Rejection::new(Code::LimitReached, detail));
        }
        self.fields = fields.boxed();
        Ok(())
    }

    /// Checks what was entered at checkout, and records it with today's labels.
    pub(super) fn fill_checkout(
        &mut self,
        definitions: &[LineField],
        wanted: &Wanted,
    ) -> Result<(), Rejection> {
        // An exchange has the values of its first order.
        if !self.checkout_fields().is_empty() {
            return Ok(());
        }
        let mut values =
            self.fields.as_mut().map(|fields| std::mem::take(&mut fields.entered)).unwrap_or_default();
        let is_by_staff = matches!(wanted, Wanted::Agreed(_));
        if let Some(field) = definitions.iter().find(|field| field.kind == LineFieldType::PurchaseOrder) {
            let typed = values.get(&field.key).and_then(|value| value.text());
            match (typed, self.details.purchase_order.as_deref()) {
                (Some(typed), Some(known)) if typed != known => {
                    let detail = "this differs from details.purchase_order: send only one of them";
                    return Err(Rejection::at(
                        Code::InvalidValue,
                        format!("/checkout_fields/{}", field.key),
                        detail,
                    ));
                }
                (Some(typed), _) => self.details.purchase_order = Some(typed.to_owned()),
                (None, Some(known)) if !is_by_staff => _ = values.0.insert(field.key.clone(), known.into()),
                (None, _) => {}
            }
        }
        let mut filled = Filled::of(definitions, &values, None);
        // Staff cannot answer for the buyer.
        filled.errors.retain(|error| !is_by_staff || error.cause != LineFieldCause::Missing);
        filled.check("/checkout_fields")?;
        self.change_fields(|fields| fields.checkout = filled.fields)
    }

    /// Gives the field for the purchase order number the value of `details.purchase_order`.
    pub(super) fn follow_purchase_order(&mut self) -> Result<(), Rejection> {
        let number = self.details.purchase_order.clone().unwrap_or_default();
        self.change_fields(|fields| {
            for field in fields.checkout.iter_mut().filter(|field| field.kind == LineFieldType::PurchaseOrder)
            {
                field.value = number.as_str().into();
            }
            fields.checkout.retain(|field| !field.value.is_empty());
        })
    }
}

impl Order {
    /// Returns what the buyer has entered for a line; nothing once the order is erased.
    pub fn line_fields(&self, line: u16) -> &[FilledField] {
        self.personal.as_ref().map_or(&[], |personal| personal.reveal().line_fields(line))
    }

    /// Returns the values with which a line is ordered again.
    pub fn line_values(&self, line: u16) -> LineFieldValues {
        LineFieldValues::of(self.line_fields(line))
    }

    pub fn checkout_fields(&self) -> &[FilledField] {
        self.personal.as_ref().map_or(&[], |personal| personal.reveal().checkout_fields())
    }

    /// Returns the request that orders a line again.
    pub(crate) fn line_request(
        &self,
        read: &dyn ReadBytes,
        position: u16,
        line: &Line,
    ) -> Result<LineRequest, Fault> {
        let recipient = self.recipient(position).cloned().map(Private);
        let fields = self.line_values(position);
        Ok(LineRequest { sku: line.current_sku(read)?, quantity: line.quantity, recipient, fields })
    }

    /// Returns the part of a line's unit price that is for its fields.
    pub(crate) fn line_surcharge(&self, line: usize) -> i64 {
        self.pricing.as_ref().and_then(|pricing| pricing.lines.get(line)).map_or(0, |line| line.surcharge)
    }
}
