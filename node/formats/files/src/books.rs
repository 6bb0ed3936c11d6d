//! The books as CSV files. Amounts are signed, so that a column's sum is net of credit notes and refunds.

use std::fmt::Display;
use std::io::{self, Write};

use jiff::tz::TimeZone;
use serde::Serialize;
use shop::ids::PaymentId;
use shop::invoice::{Invoice, Kind};
use shop::order::{Order, Orders};
use shop::payment::{DisputeLosses, Refund, RefundState, queries};
use shop::pricing::tax::TaxReason;
use shop::{Currency, Money};
use shopnode_api_types::books::{
    BooksReport, GiftCardBalance, GiftCardFigures, Movement, MovementKind, OneStopShopReport, RateType,
    Separator,
};
use storage::{Fault, Read, ReadBytes};

use crate::export::{Cell, Csv};

/// How the files are written.
#[derive(Debug, Clone)]
pub struct Sheets {
    pub separator: Separator,
    pub zone: TimeZone,
    /// Whether the reader may see personal data.
    pub has_vat_ids: bool,
}

impl Sheets {
    fn begin<W: Write>(&self, out: W, header: &str) -> io::Result<Csv<W>> {
        let mut csv = Csv::new(out)?;
        if self.separator == Separator::Semicolon {
            csv = csv.with_semicolons();
        }
        csv.row(header.split(' ').map(Cell::plain))?;
        Ok(csv)
    }

    fn decimal(&self, number: impl Display) -> Cell {
        match self.separator {
            Separator::Comma => Cell::plain(number),
            Separator::Semicolon => Cell::plain(number.to_string().replace('.', ",")),
        }
    }

    fn amount(&self, minor: i64, currency: Currency) -> Cell {
        self.decimal(Money::new(minor, currency).to_string().split(' ').next().unwrap_or_default())
    }

    pub fn summary(&self, out: impl Write, report: &BooksReport) -> io::Result<()> {
        let mut csv = self.begin(out, "from to currency group figure amount")?;
        let days = || [&report.period.from, &report.period.to].map(Cell::plain).into_iter();
        for totals in &report.data {
            for (group, lines) in totals.groups() {
                for (name, amount) in lines {
                    let names = [totals.currency.as_str(), group, name].map(Cell::plain);
                    csv.row(days().chain(names).chain([self.amount(amount, totals.currency)]))?;
                }
            }
        }
        csv.finish().map(drop)
    }

    pub fn begin_invoices<W: Write>(&self, out: W) -> io::Result<Csv<W>> {
        let header = "date kind number order_number supplied_on corrects country treatment tax_area tax_name percent \
                      currency taxable net tax total";
        let vat_id = if self.has_vat_ids { " buyer_vat_id" } else { "" };
        self.begin(out, &format!("{header}{vat_id} tax_date tax_currency exchange_rate local_tax"))
    }

    /// Returns a row for each tax rate. An amount that bears several taxes is `taxable` in each row, and `net` in the first.
    /// `tax_date` defaults to the document's date.
    pub fn invoice_rows(&self, invoice: &Invoice, tax_date: Option<&str>) -> Vec<Vec<Cell>> {
        let corrects = Vec::from_iter(invoice.corrects.iter().map(|other| other.number.as_str())).join(" ");
        let vat_id = invoice.buyer.as_ref().and_then(|buyer| buyer.reveal().vat_id.as_ref());
        let mut rows = Vec::new();
        for group in &invoice.groups {
            // The recapitulative statement lists these sales. An external provider does not say why it charges no tax.
            let needs_vat_id = match group.reason {
                Some(TaxReason::IntraCommunitySupply | TaxReason::ReverseCharge) => true,
                Some(TaxReason::OutsideProvider) => group.tax() == 0,
                _ => false,
            };
            let untaxed = group.taxes.is_empty().then_some(None);
            for (position, tax) in group.taxes.iter().map(Some).chain(untaxed).enumerate() {
                let mut row = vec![
                    Cell::plain(invoice.date),
                    Cell::plain(invoice.kind.as_str()),
                    Cell::text(&invoice.number),
                    Cell::plain(invoice.order_number),
                    invoice.supplied_on.map(Cell::plain).unwrap_or_default(),
                    Cell::text(&corrects),
                    text(invoice.destination.as_ref()),
                    Cell::plain(word(&group.reason).unwrap_or_else(|| "tax_not_set_up".to_owned())),
                    text(tax.map(|tax| tax.area.to_string())),
                    text(tax.map(|tax| &tax.name)),
                    self.decimal(tax.map(|tax| tax.percent).unwrap_or_default()),
                    Cell::plain(invoice.currency),
                ];
                let net = if position == 0 { group.net } else { 0 };
                let tax = tax.map_or(0, |tax| tax.amount);
                let amounts = [group.net, net, tax, net + tax];
                row.extend(amounts.map(|amount| self.amount(invoice.kind.sign() * amount, invoice.currency)));
                row.extend(self.has_vat_ids.then(|| text(vat_id.filter(|_| needs_vat_id))));
                row.push(tax_date.map_or_else(|| Cell::plain(invoice.date), Cell::plain));
                let rate = invoice.exchange_rate.as_ref();
                let local = rate.and_then(|rate| rate.convert(invoice.kind.sign() * tax));
                let converted = [
                    rate.map(|rate| Cell::plain(rate.tax_currency)),
                    rate.map(|rate| self.decimal(&rate.rate)),
                    local.map(|local| self.amount(local.amount, local.currency)),
                ];
                row.extend(converted.map(Option::unwrap_or_default));
                rows.push(row);
            }
        }
        rows
    }

    pub fn begin_payments<W: Write>(&self, out: W) -> io::Result<Csv<W>> {
        self.begin(out, "time kind provider method provider_id order_number documents currency amount id")
    }

    /// Returns `None` if the state lacks the payment or the refund.
    pub fn payment_row(&self, read: &dyn ReadBytes, movement: &Movement) -> Result<Option<Vec<Cell>>, Fault> {
        let order_id = movement.kind.order();
        let Some(order) = read.get::<Orders>(&order_id)? else { return Ok(None) };
        let Some((payment, refund)) = source(movement.kind, &order) else { return Ok(None) };
        let Some(attempt) = queries::attempt(&order, payment) else { return Ok(None) };
        let object = refund.and_then(|refund| provider_object(&order.refunds, refund));
        let (kind, id, object) = match movement.kind {
            MovementKind::Payment(id) => {
                ("payment", id.to_string(), attempt.payment_object().map(str::to_owned))
            }
            MovementKind::Refund(id) => ("refund", id.to_string(), object),
            MovementKind::FailedRefund(id) if refund.is_some_and(|it| it.state == RefundState::Canceled) => {
                ("canceled_refund", id.to_string(), object)
            }
            MovementKind::FailedRefund(id) => ("failed_refund", id.to_string(), object),
            MovementKind::Dispute(id) => {
                let losses = read.get::<DisputeLosses>(&order_id)?.unwrap_or_default().0;
                let loss = losses.into_iter().find(|loss| (loss.payment, loss.at) == (id, movement.at));
                let kind = if movement.amount < 0 { "lost_dispute" } else { "won_dispute" };
                (kind, id.to_string(), loss.map(|loss| loss.object))
            }
        };
        let (provider, method) =
            match (refund.and_then(Refund::to_gift_card), refund.and_then(Refund::to_order)) {
                (Some(card), _) => ("gift_card", card.to_string()),
                (_, Some(order)) => ("exchange", order.to_string()),
                _ if refund.is_some_and(Refund::is_by_transfer) => ("manual", String::new()),
                _ if refund.is_none() && attempt.of_return().is_some() => {
                    ("exchange", attempt.method.clone())
                }
                _ => (attempt.provider_name(), attempt.method.clone()),
            };
        // The summary counts both sides of an exchange under payments, where they cancel out.
        let kind = if provider == "exchange" { "payment" } else { kind };
        let wanted = if refund.is_some() { Kind::CreditNote } else { Kind::Invoice };
        let documents = shop::invoice::queries::of_order(read, order_id)?;
        let documents = documents.iter().filter(|(_, document)| document.kind == wanted);
        Ok(Some(vec![
            Cell::time(movement.at, &self.zone),
            Cell::plain(kind),
            Cell::plain(provider),
            Cell::text(method),
            text(object),
            Cell::plain(order.number),
            Cell::text(Vec::from_iter(documents.map(|(_, document)| document.number.as_str())).join(" ")),
            Cell::plain(order.currency),
            self.amount(movement.amount, order.currency),
            Cell::plain(id),
        ]))
    }

    pub fn gift_cards(&self, out: impl Write, cards: &[GiftCardBalance]) -> io::Result<()> {
        let names = Vec::from_iter(GiftCardFigures::default().lines().into_iter().map(|(name, _)| name));
        let mut csv = self.begin(out, &format!("id code_ending issued_at currency {}", names.join(" ")))?;
        for GiftCardBalance { id, code_ending, currency, figures } in cards {
            let issued_at = Cell::time(id.created_at(), &self.zone);
            let card = [Cell::plain(id), Cell::text(code_ending), issued_at, Cell::plain(currency)];
            let amounts = figures.lines().into_iter().map(|(_, amount)| self.amount(amount, *currency));
            csv.row(card.into_iter().chain(amounts))?;
        }
        csv.finish().map(drop)
    }

    pub fn one_stop_shop(&self, out: impl Write, report: &OneStopShopReport) -> io::Result<()> {
        let mut csv = self.begin(
            out,
            "kind quarter member_state rate_type percent currency taxable tax \
             goods_taxable goods_tax services_taxable services_tax",
        )?;
        for (kind, rows) in [("supply", &report.supplies), ("correction", &report.corrections)] {
            for row in rows {
                csv.row([
                    Cell::plain(kind),
                    Cell::plain(&row.quarter),
                    Cell::text(&row.member_state),
                    text(row.rate_type.map(RateType::as_str)),
                    self.decimal(row.percent),
                    Cell::plain(row.currency),
                    self.amount(row.taxable, row.currency),
                    self.amount(row.tax, row.currency),
                    self.amount(row.goods.taxable, row.currency),
                    self.amount(row.goods.tax, row.currency),
                    self.amount(row.services.taxable, row.currency),
                    self.amount(row.services.tax, row.currency),
                ])?;
            }
        }
        csv.finish().map(drop)
    }
}

/// Returns the payment that a movement belongs to, and its refund if it is one.
fn source(kind: MovementKind, order: &Order) -> Option<(PaymentId, Option<&Refund>)> {
    match kind {
        MovementKind::Payment(id) | MovementKind::Dispute(id) => Some((id, None)),
        MovementKind::Refund(id) | MovementKind::FailedRefund(id) => {
            let refund = queries::refund(order, id)?;
            Some((refund.payment, Some(refund)))
        }
    }
}

/// Returns the provider's id of a refund. Assigning a refund moves its id to the one that replaces it.
fn provider_object(all: &[Refund], refund: &Refund) -> Option<String> {
    // Look-ups of a pending refund change the rest of `sent`.
    let call = |it: &Refund| it.sent.map(|sent| (it.payment, sent.sequence, sent.first_at));
    refund.object.clone().or_else(|| {
        let first = call(refund).filter(|_| refund.is_replaced())?;
        all.iter().filter(|other| call(other) == Some(first)).find_map(|other| other.object.clone())
    })
}

fn text(text: Option<impl AsRef<str>>) -> Cell {
    text.map(Cell::text).unwrap_or_default()
}

/// Returns the name of an enum's value in the API.
fn word(value: &impl Serialize) -> Option<String> {
    serde_json::to_value(value).ok()?.as_str().map(str::to_owned)
}

#[cfg(test)]
mod tests {
    use jiff::tz::TimeZone;
    use shopnode_api_types::books::Separator;

    use super::Sheets;
    use crate::export::Cell;

    #[test]
    fn amounts_are_exact_with_either_separator() {
        for (separator, expected) in [
            (Separator::Comma, "a,b\r\n-9.90,990,0.990,\"1,5;x\"\r\n"),
            (Separator::Semicolon, "a;b\r\n-9,90;990;0,990;\"1,5;x\"\r\n"),
        ] {
            let sheets = Sheets { separator, zone: TimeZone::UTC, has_vat_ids: false };
            let mut csv = sheets.begin(Vec::new(), "a b").unwrap();
            let amounts = [(-990, "EUR"), (990, "JPY"), (990, "KWD")];
            let amounts = amounts.map(|(minor, code)| sheets.amount(minor, code.parse().unwrap()));
            csv.row(amounts.into_iter().chain([Cell::text("1,5;x")])).unwrap();
            assert_eq!(String::from_utf8(csv.finish().unwrap()).unwrap(), format!("\u{feff}{expected}"));
        }
    }
}
