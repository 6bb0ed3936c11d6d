//! Composes the mail of one notification. The same notification always gives the same bytes.

use shop::broker::settings;
use shop::notification::{Kind, Notification};
use shop::order::{Order, Orders};
use shop::payment::{self, Provider, RefundCause};
use storage::{Fault, Read, View};

use crate::integrations::mail::templates::{Address, Line, Occasion, OrderMail, Tracking, render};
use crate::integrations::mail::{Mail, message_id};

/// Returns the mail, or `None` if the order's personal data was erased.
pub fn mail(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    domain: &str,
) -> Result<Option<Mail>, Fault> {
    let Some(order) = view.get::<Orders>(&notification.order)? else { return Ok(None) };
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else { return Ok(None) };
    let Some(occasion) = occasion(&order, notification.kind) else { return Ok(None) };
    let is_pickup = order.pricing.iter().flat_map(|pricing| &pricing.shipping).any(|charge| charge.is_pickup);
    let address = personal.shipping_address.as_ref().filter(|_| !is_pickup).map(|address| Address {
        name: address.name.clone(),
        line1: address.line1.clone(),
        line2: address.line2.clone(),
        city: address.city.clone(),
        region: address.region.clone(),
        postal_code: address.postal_code.clone().unwrap_or_default(),
        country: address.country.clone(),
        company: address.company.clone(),
        district: address.district.clone(),
    });
    let content = render(&OrderMail {
        occasion,
        shop_name: settings(view)?.store_name,
        order_number: order.number.to_string(),
        currency: order.currency,
        lines: order.lines.iter().filter_map(|found| line(&order, found)).collect(),
        subtotal_minor: order.totals.subtotal,
        discount_minor: order.totals.discount,
        shipping_minor: order.totals.shipping,
        tax_minor: order.totals.tax,
        tax_in_prices_minor: order.totals.tax_in_prices(),
        total_minor: order.totals.total,
        address,
    });
    Ok(Some(Mail {
        to: personal.email.clone(),
        message_id: message_id(&format!("{}.{seq}", notification.order), domain),
        date_s: notification.created_at.millis() / 1_000,
        content,
    }))
}

/// Returns a line without its canceled units; `None` if none are left.
fn line(order: &Order, line: &shop::order::Line) -> Option<Line> {
    let quantity = Some(order.priced_units(line)).filter(|units| *units > 0).map(u64::from)?;
    let title = if line.options.is_empty() {
        line.title.clone()
    } else {
        format!("{} ({})", line.title, line.options)
    };
    Some(Line { title, sku: line.sku.to_string(), quantity, total_minor: line.subtotal })
}

fn occasion(order: &Order, kind: Kind) -> Option<Occasion> {
    let position = |ordinal: u8| usize::from(ordinal).checked_sub(1);
    Some(match kind {
        Kind::Confirmed => Occasion::Confirmed,
        Kind::Shipped(ordinal) => {
            let fulfilment = order.fulfilments.get(position(ordinal)?)?;
            let tracking = fulfilment.tracking.as_ref().map(|tracking| Tracking {
                carrier: tracking.carrier.clone(),
                number: tracking.number.clone(),
                url: tracking.url.clone(),
            });
            Occasion::Shipped { tracking }
        }
        Kind::Refunded(ordinal) => {
            let refund = order.refunds.get(position(ordinal)?)?;
            match payment::queries::attempt(order, refund.payment)?.provider {
                Provider::GiftCard => Occasion::Credited { amount_minor: refund.amount },
                _ => Occasion::Refunded { amount_minor: refund.amount },
            }
        }
        Kind::Canceled => Occasion::Canceled { is_paid: order.captured() > 0 },
        Kind::PartlyCanceled => Occasion::PartlyCanceled {
            is_paid: order.refunds.iter().any(|refund| refund.cause == RefundCause::UnitsCanceled),
        },
    })
}
