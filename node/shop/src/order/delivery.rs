//! How an order reaches its customer. Emails, SMS messages and pages choose their words by it.

use storage::{Fault, Read, ReadBytes};

use crate::catalog::Skus;
use crate::ids::FulfilmentId;
use crate::order::{Fulfilment, Line, Order};
use crate::{Code, Rejection};

/// The way of a line, a fulfilment or an order. Several lines together have the first way that one of them has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Delivery {
    Shipping,
    /// A fulfilment means that the goods are ready, and its delivery that they were picked up.
    Pickup,
    /// A download, a service, or goods for which the shop has no address.
    Nothing,
}

/// The way of each line of an order.
#[derive(Debug, Clone)]
pub struct Deliveries(pub Vec<Delivery>);

impl Deliveries {
    /// An order does not store which lines need shipping, so the catalog says it. A deleted variant counts as goods.
    pub fn of(read: &dyn ReadBytes, order: &Order) -> Result<Self, Fault> {
        let has_address =
            order.personal.as_ref().is_none_or(|personal| personal.reveal().shipping_address.is_some());
        let of_line = |(position, line): (u16, &Line)| {
            let is_goods = !line.is_gift_card()
                && !line.is_download()
                && read
                    .get::<Skus>(&line.current_sku(read)?)?
                    .is_none_or(|record| record.details.needs_shipping);
            let mut parcels = order.fulfilments.iter().filter(|fulfilment| fulfilment.tracking.is_some());
            Ok(match is_goods {
                true if order.pickup().is_some() => Delivery::Pickup,
                true if has_address || parcels.any(|parcel| parcel.units(position) > 0) => Delivery::Shipping,
                _ => Delivery::Nothing,
            })
        };
        (0..).zip(&order.lines).map(of_line).collect::<Result<_, Fault>>().map(Self)
    }

    pub fn of_order(&self) -> Delivery {
        self.0.iter().copied().min().unwrap_or(Delivery::Nothing)
    }

    pub fn of_line(&self, position: u16) -> Delivery {
        self.0.get(usize::from(position)).copied().unwrap_or(Delivery::Nothing)
    }

    pub fn of_fulfilment(&self, fulfilment: &Fulfilment) -> Delivery {
        fulfilment
            .lines
            .iter()
            .map(|(position, _)| self.of_line(*position))
            .min()
            .unwrap_or(Delivery::Nothing)
    }
}

impl Order {
    /// Returns the fulfilments that are not canceled, with their ordinals.
    pub fn shipments(&self) -> impl Iterator<Item = (u8, &Fulfilment)> {
        (1..=u8::MAX).zip(&self.fulfilments).filter(|(_, fulfilment)| !fulfilment.is_canceled())
    }

    pub(super) fn shipment_mut(&mut self, id: FulfilmentId) -> Result<&mut Fulfilment, Rejection> {
        let found = usize::from(id.ordinal()).checked_sub(1).and_then(|at| self.fulfilments.get_mut(at));
        let missing = || Rejection::new(Code::NotFound, format!("there is no fulfilment {id}"));
        found.filter(|fulfilment| !fulfilment.is_canceled()).ok_or_else(missing)
    }

    /// Returns the name of the place at which the customer picks the order up.
    pub fn pickup(&self) -> Option<String> {
        let charge = self.pricing.as_ref()?.shipping.as_ref().filter(|charge| charge.is_pickup)?;
        Some(charge.title.clone().unwrap_or_else(|| charge.method.to_string()))
    }

    pub fn pickup_address(&self) -> Option<&str> {
        self.pricing.as_ref()?.shipping.as_ref()?.pickup_address.as_deref()
    }
}

impl Fulfilment {
    /// Returns whether it was canceled with its label. It stays in the order, so that its id is not used again.
    pub fn is_canceled(&self) -> bool {
        self.lines.is_empty()
    }

    /// Returns its units of the line at this position.
    pub fn units(&self, position: u16) -> u32 {
        self.lines.iter().filter(|(line, _)| *line == position).map(|(_, units)| units).sum()
    }
}
