use serde::{Deserialize, Serialize};
use storage::{Fault, ReadBytes};

use crate::catalog::{Filled, FilledField, LineField, LineFieldType, LineFieldValues, indexed_product};
use crate::codes::Code;
use crate::command::Execute;
use crate::ctx::Ctx;
use crate::detail;
use crate::event::Event;
use crate::ids::OrderId;
use crate::order::record::{Draft, erased};
use crate::order::{self, Corrected, Order};
use crate::outcome::Outcome;
use crate::private::Private;
use crate::rejection::{Halt, Rejection};
use crate::settings::settings;
use crate::version::REQUOTE_SINCE;

/// Corrects what the buyer has entered. The order's amounts stay, and so do the documents that are issued.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CorrectFields {
    pub order: OrderId,
    /// `None`: the checkout fields.
    pub line: Option<u16>,
    /// Only the values that change. An empty one is removed.
    pub values: LineFieldValues,
    pub if_revision: Option<u64>,
}

impl Execute for CorrectFields {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let mut draft = Draft::load(ctx, self.order)?;
        order::check_revision(&draft.order, self.if_revision)?;
        let Some(Private(mut personal)) = draft.order.personal.clone() else {
            return Err(erased(&draft.order).into());
        };
        if let Some(line) = self.line.filter(|line| usize::from(*line) >= draft.order.lines.len()) {
            return Err(
                Rejection::at(Code::InvalidValue, "/line", format!("the order has no line {line}")).into()
            );
        }
        let mut definitions = Self::definitions(&*ctx.tx, &draft.order, self.line)?;
        if ctx.active_version >= REQUOTE_SINCE {
            for field in
                definitions.iter_mut().filter(|field| field.surcharge_in(draft.order.currency) == Some(0))
            {
                field.surcharge.clear();
            }
            self.check_paid_fields(&draft.order, &definitions)?;
        }
        let before = recorded(&draft.order, self.line);
        let after = self.corrected(&definitions, before)?;
        if after == before {
            return Ok(Outcome::Done);
        }
        if purchase_order(&after) != purchase_order(before) {
            personal.details.purchase_order = purchase_order(&after).map(str::to_owned);
        }
        personal.change_fields(|fields| match self.line {
            Some(line) => _ = fields.lines.insert(line, after),
            None => fields.checkout = after,
        })?;
        draft.order.personal = Some(Private(personal));
        let fields = vec![if self.line.is_some() { "line_fields" } else { "checkout_fields" }.to_owned()];
        let corrected = Corrected { order_id: self.order, number: draft.order.number, fields };
        ctx.emit(Event::Order(order::Event::Corrected(corrected)));
        draft.save(ctx)?;
        Ok(Outcome::Done)
    }
}

impl CorrectFields {
    /// Returns the fields that a correction can name: those that were filled in, as they were ordered but with today's limits,
    /// and then the others that exist today.
    pub fn definitions(
        read: &dyn ReadBytes,
        order: &Order,
        line: Option<u16>,
    ) -> Result<Vec<LineField>, Fault> {
        let mut today = match line.and_then(|line| order.lines.get(usize::from(line))) {
            Some(line) => {
                let product = indexed_product(read, line.product)?;
                product.map(|it| it.details.line_fields.clone()).unwrap_or_default()
            }
            None => settings(read)?.checkout_fields,
        };
        let mut all = Vec::new();
        for FilledField { key, label, kind, value } in recorded(order, line).iter().cloned() {
            let known =
                today.extract_if(.., |field| field.key == key).last().filter(|field| field.kind == kind);
            all.push(match known {
                Some(known) => LineField { label, ..known },
                None => LineField {
                    key,
                    label,
                    kind,
                    required: false,
                    max_length: (kind != LineFieldType::PurchaseOrder).then_some(LineField::MAX_LENGTH),
                    choices: Vec::from_iter(
                        value.text().filter(|_| kind == LineFieldType::Choice).map(str::to_owned),
                    ),
                    surcharge: Vec::new(),
                },
            });
        }
        all.append(&mut today);
        Ok(all)
    }

    /// Rejects the removal of a field that may have been paid for. The order has only the sum of a line's surcharges, and today's
    /// definitions do not tell whose it is if they are all free.
    fn check_paid_fields(&self, order: &Order, definitions: &[LineField]) -> Result<(), Rejection> {
        let Some(line) = self.line.filter(|line| order.line_surcharge(usize::from(*line)) > 0) else {
            return Ok(());
        };
        let before = order.line_values(line);
        let is_free_today = Filled::of(definitions, &before, Some(order.currency)).surcharge == 0;
        match self.values.0.iter().find(|(key, value)| value.is_empty() && before.get(key).is_some()) {
            Some((key, _)) if is_free_today => {
                let detail =
                    detail!("the item's price includes a surcharge: to remove a field, replace the item");
                Err(Rejection::at(Code::Conflict, format!("/fields/{key}"), detail))
            }
            _ => Ok(()),
        }
    }

    fn corrected(
        &self,
        definitions: &[LineField],
        before: &[FilledField],
    ) -> Result<Vec<FilledField>, Rejection> {
        let before = LineFieldValues::of(before);
        let mut after = before.clone();
        after.0.extend(self.values.0.clone());
        for LineField { key, label, surcharge, .. } in definitions {
            if !surcharge.is_empty() && before.get(key).is_some() != after.get(key).is_some() {
                let detail =
                    detail!("\"{label}\" has a surcharge: to add or remove it, replace the item", label);
                return Err(Rejection::at(Code::Conflict, format!("/fields/{key}"), detail));
            }
        }
        let mut filled = Filled::of(definitions, &after, None);
        // A value that stays may be from before its definition changed.
        filled.errors.retain(|error| before.get(&error.key) != after.get(&error.key));
        filled.check("/fields")?;
        Ok(filled.fields)
    }
}

fn recorded(order: &Order, line: Option<u16>) -> &[FilledField] {
    line.map_or(order.checkout_fields(), |line| order.line_fields(line))
}

fn purchase_order(fields: &[FilledField]) -> Option<&str> {
    fields.iter().find(|field| field.kind == LineFieldType::PurchaseOrder)?.value.text()
}
