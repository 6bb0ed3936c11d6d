//! Composes the email of one notification.
//!
//! What happened comes from the events of the command that caused it. What is paid and due comes from the order as
//! it is now, so that a delayed email asks for no money that has arrived since.

mod money;

use shop::broker::queries;
use shop::email::{Kind, Notification};
use shop::event::Event;
use shop::ids::{OrderId, RefundId};
use shop::order::{Deliveries, Delivery, Order, Orders, Status};
use shop::settings::{Settings, settings};
use shop::{Money, inventory, payment};
use shopnode_integrations::email::templates::{Address, Line, OrderMail, Place, Totals, Tracking, render};
use shopnode_integrations::email::{Mail, message_id};
use storage::{Fault, Read, View};

/// What an email may tell.
struct Facts<'a> {
    view: &'a View<'a>,
    id: OrderId,
    order: &'a Order,
    deliveries: Deliveries,
    settings: Settings,
    /// The events of the command that caused the email; none once the feed has trimmed them.
    events: Vec<Event>,
    at: shop::Timestamp,
}

/// Returns the mail, or `None` if the order's personal data was erased.
pub fn mail(
    view: &View<'_>,
    seq: u64,
    notification: &Notification,
    domain: &str,
) -> Result<Option<Mail>, Fault> {
    let Some(order) = view.get::<Orders>(&notification.order)? else { return Ok(None) };
    let Some(personal) = order.personal.as_ref().map(|personal| personal.reveal()) else { return Ok(None) };
    let batch = queries::batches_after(view, seq.saturating_sub(1))?.next().transpose()?;
    let facts = Facts {
        view,
        id: notification.order,
        order: &order,
        deliveries: Deliveries::of(view, &order)?,
        settings: settings(view)?,
        events: batch.filter(|(first, _)| *first <= seq).map(|(_, batch)| batch.events).unwrap_or_default(),
        at: notification.created_at,
    };
    let content = match notification.kind {
        Kind::Confirmed => Some(facts.confirmed()?),
        Kind::Shipped(ordinal) => facts.fulfilled(ordinal),
        Kind::Refunded(ordinal) => facts.refunded(RefundId::of(facts.id, ordinal))?,
        Kind::Canceled => Some(facts.canceled()?),
        Kind::PartlyCanceled => Some(facts.partly_canceled()?),
    };
    Ok(content.map(|content| Mail {
        to: personal.email.clone(),
        message_id: message_id(&format!("{}.{seq}", notification.order), domain),
        date_s: notification.created_at.millis() / 1_000,
        content: render(&content),
    }))
}

impl Facts<'_> {
    fn confirmed(&self) -> Result<OrderMail, Fault> {
        let delivery = self.deliveries.of_order();
        let mut lead = "Thank you for your order. We have received it.".to_owned();
        if delivery == Delivery::Pickup {
            lead.push_str(" We will email you when it is ready for pickup.");
        }
        let mut mail = self.begin("confirmed", lead);
        mail.paragraphs.extend(self.paid()?);
        mail.paragraphs.extend(self.reserved());
        self.ask_for_payment(&mut mail);
        self.add_bill(&mut mail, "Items");
        mail.place = self.place(delivery);
        Ok(mail)
    }

    fn fulfilled(&self, ordinal: u8) -> Option<OrderMail> {
        let so_far = self.order.fulfilments.get(..usize::from(ordinal))?;
        let fulfilment = so_far.last()?;
        let delivery = self.deliveries.of_fulfilment(fulfilment);
        let to_come = self.lines(|position, line| {
            let fulfilled = so_far.iter().map(|earlier| earlier.units(position)).sum();
            self.order.priced_units(line).saturating_sub(fulfilled)
        });
        let (partly, what) = match (to_come.is_empty(), ordinal) {
            (false, _) => ("partly ", "Part of your order"),
            (true, 1) => ("", "Your order"),
            (true, _) => ("", "The rest of your order"),
        };
        let (event, lead, heading) = match delivery {
            Delivery::Shipping => ("shipped", format!("{what} is on its way."), "In this shipment"),
            Delivery::Pickup => {
                ("ready for pickup", format!("{what} is ready for pickup."), "Ready for pickup")
            }
            Delivery::Nothing => {
                ("fulfilled", format!("We have fulfilled {}.", what.to_lowercase()), "Fulfilled")
            }
        };
        let mut mail = self.begin(&format!("{partly}{event}"), lead);
        self.ask_for_payment(&mut mail);
        let [these, others] = [true, false].map(|is_wanted| {
            self.lines(|position, _| {
                let goes_so = self.deliveries.of_line(position) == delivery;
                if goes_so == is_wanted { fulfilment.units(position) } else { 0 }
            })
        });
        mail.lists =
            vec![(heading, these), ("Fulfilled without shipping", others), ("Still to come", to_come)];
        mail.tracking = fulfilment.tracking.as_ref().map(|tracking| Tracking {
            carrier: tracking.carrier.clone(),
            number: tracking.number.clone(),
            url: tracking.url.clone(),
        });
        mail.place = self.place(delivery);
        Some(mail)
    }

    fn refunded(&self, id: RefundId) -> Result<Option<OrderMail>, Fault> {
        let Some(refund) = payment::queries::refund(self.order, id) else { return Ok(None) };
        let (is_sent, sentence) = self.refund(id, refund)?;
        let mut mail = self.begin(if is_sent { "refunded" } else { "to be refunded" }, sentence);
        mail.subject = format!("{} of {}", self.money(refund.amount), mail.subject);
        mail.paragraphs.push(money::reason(refund, self.order.number));
        if let Some(purpose) = &refund.purpose {
            if purpose.shipping > 0 {
                mail.paragraphs
                    .push(format!("The refund includes {} for shipping.", self.money(purpose.shipping)));
            }
            let units = self.lines(|position, _| {
                purpose.lines.iter().filter(|line| line.line == position).map(|line| line.quantity).sum()
            });
            mail.lists = vec![("Items in this refund", units)];
        }
        Ok(Some(mail))
    }

    fn canceled(&self) -> Result<OrderMail, Fault> {
        let why = if self.is_overdue() { ", because your payment did not arrive in time" } else { "" };
        let mut mail = self.begin("canceled", format!("Your order is canceled{why}."));
        mail.paragraphs.extend(self.new_refunds()?);
        mail.paragraphs.extend(self.not_collected());
        mail.lists = vec![("Canceled", self.released())];
        Ok(mail)
    }

    fn partly_canceled(&self) -> Result<OrderMail, Fault> {
        let mut mail = self.begin("partly canceled", "Part of your order is canceled.".to_owned());
        mail.paragraphs.extend(self.new_refunds()?);
        mail.paragraphs.extend(self.reserved());
        self.ask_for_payment(&mut mail);
        mail.lists = vec![("Canceled", self.released())];
        if matches!(self.order.status, Status::Open | Status::Completed) {
            self.add_bill(&mut mail, "Your order now");
        }
        Ok(mail)
    }

    fn begin(&self, event: &str, lead: String) -> OrderMail {
        OrderMail {
            shop_name: self.settings.store_name.clone(),
            order_number: self.order.number.to_string(),
            subject: format!("order {} {event}", self.order.number),
            paragraphs: vec![lead],
            ..OrderMail::default()
        }
    }

    /// Adds the units that the order charges for, with their prices and the totals.
    fn add_bill(&self, mail: &mut OrderMail, heading: &'static str) {
        let priced = |line: &shop::order::Line| {
            Some(Line {
                total: Some(self.money(line.subtotal)),
                ..listed(line, self.order.priced_units(line))?
            })
        };
        mail.lists.push((heading, self.order.lines.iter().filter_map(priced).collect()));
        let delivery = match self.deliveries.of_order() {
            Delivery::Shipping => Some("Shipping"),
            Delivery::Pickup => Some("Pickup"),
            Delivery::Nothing => None,
        };
        mail.totals = Some(Totals { currency: self.order.currency, amounts: self.order.totals, delivery });
    }

    /// Lists the order's lines with so many units of each, without prices.
    fn lines(&self, mut units: impl FnMut(u8, &shop::order::Line) -> u32) -> Vec<Line> {
        (0..)
            .zip(&self.order.lines)
            .filter_map(|(position, line)| listed(line, units(position, line)))
            .collect()
    }

    /// Lists the units whose stock the command has released. The order itself has only the sum of all cancellations.
    fn released(&self) -> Vec<Line> {
        let mut movements = Vec::from_iter(self.events.iter().filter_map(|event| match event {
            Event::Inventory(inventory::Event::Moved(moved)) if moved.order_id == Some(self.id) => {
                Some(moved)
            }
            _ => None,
        }));
        // Two lines may have the same SKU: the first one gets the units of both.
        self.lines(|_, line| {
            let units: i64 = movements
                .extract_if(.., |moved| moved.sku == line.sku)
                .map(|moved| -moved.change.committed)
                .sum();
            u32::try_from(units).unwrap_or(0)
        })
    }

    fn place(&self, delivery: Delivery) -> Option<Place> {
        match delivery {
            Delivery::Nothing => None,
            Delivery::Pickup => self.order.pickup().map(Place::Pickup),
            Delivery::Shipping => {
                let address = self.order.personal.as_ref()?.reveal().shipping_address.clone()?;
                Some(Place::Address(Box::new(Address {
                    name: address.name,
                    line1: address.line1,
                    line2: address.line2,
                    city: address.city,
                    region: address.region,
                    postal_code: address.postal_code.unwrap_or_default(),
                    country: address.country,
                    company: address.company,
                    district: address.district,
                })))
            }
        }
    }

    fn money(&self, minor: i64) -> Money {
        Money::new(minor, self.order.currency)
    }
}

/// Returns units of a line as an email lists them; `None` for no units.
fn listed(line: &shop::order::Line, quantity: u32) -> Option<Line> {
    let title = if line.options.is_empty() {
        line.title.clone()
    } else {
        format!("{} ({})", line.title, line.options)
    };
    (quantity > 0).then(|| Line { title, sku: line.sku.to_string(), quantity, total: None })
}
