use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use storage::{ReadBytes, Since};

use crate::catalog::{Slug, release};
use crate::command::Execute;
use crate::ids::OrderId;
use crate::label::record::Record;
use crate::label::{
    Calls, Change, Label, MAX_LABELS, MAX_WEIGHT_GRAMS, Route, Rules, State, Street, parcel, service, units,
};
use crate::order::record::Draft;
use crate::order::{Order, Safeguards};
use crate::providers::{Connection, connection};
use crate::version::CASH_LABELS_SINCE;
use crate::{Code, Ctx, Detail, Halt, Outcome, Private, Rejection, Timestamp, detail};

/// Requests the label of one parcel, and claims its units. What is not given comes from the order and the catalog.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct RequestLabel {
    pub order: OrderId,
    pub connection: Option<Slug>,
    pub service: Option<String>,
    /// Empty: all goods that have not shipped.
    pub lines: Vec<(u16, u32)>,
    pub weight_grams: Option<u32>,
    pub street: Option<Private<Street>>,
    pub ignore_pickup_point: bool,
    pub allow_test_label: bool,
    pub batch: Option<String>,
    #[serde(default, with = "Since::<12>")]
    pub safeguards: Safeguards,
}

impl Execute for RequestLabel {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        let draft = Draft::load(ctx, self.order)?;
        let label = self.plan(&*ctx.tx, &draft.order, ctx.now, ctx.active_version)?;
        self.safeguards.for_label(label.is_test).check(&*ctx.tx, self.order, &draft.order)?;
        let mut record = Record::add(ctx, draft, label)?;
        record.change(ctx, Change::Requested);
        record.save(ctx)
    }
}

fn invalid(pointer: &str, detail: impl Into<Detail>) -> Halt {
    Rejection::at(Code::InvalidValue, pointer, detail).into()
}

/// No connection can pass an amount to its carrier, so the parcel would be handed over for nothing.
fn check_no_cash_due(order: &Order) -> Result<(), Rejection> {
    if order.has_cash_due() {
        let detail = detail!(
            "this order is cash on delivery, and a label from the shop cannot tell the carrier to collect the money: buy it at the carrier with the amount, then ship the order with its tracking number"
        );
        return Err(Rejection::new(Code::Conflict, detail));
    }
    Ok(())
}

impl RequestLabel {
    /// Returns the label that the command would request, or its rejection.
    pub fn plan(
        &self,
        read: &dyn ReadBytes,
        order: &Order,
        now: Timestamp,
        active_version: u32,
    ) -> Result<Label, Halt> {
        order.check_no_label_requested()?;
        if active_version >= CASH_LABELS_SINCE {
            check_no_cash_due(order)?;
        }
        if order.labels.len() >= MAX_LABELS {
            let detail = detail!("an order can have at most {most} labels", most = MAX_LABELS);
            return Err(Rejection::new(Code::LimitReached, detail).into());
        }
        let lines = self.units(read, order, now)?;
        let (connection, rules) = self.carrier(read, order)?;
        let to_pickup_point = order.pickup_point().is_some() && !self.ignore_pickup_point;
        let service = self.service(read, order, &connection, to_pickup_point, active_version)?;
        let route = Route::of(read, order, &lines, to_pickup_point)?;
        let street = match &self.street {
            None if rules.needs_house_number => {
                Some(Private(Street::of(route.to, active_version).ok_or_else(|| {
                    invalid(
                        "/house_number",
                        detail!(
                            "the address has no clear house number: enter the street and the house number"
                        ),
                    )
                })?))
            }
            given => given.clone(),
        };
        Ok(Label {
            state: State::Requested,
            connection: connection.name,
            connection_title: connection.title,
            account: connection.account.id,
            is_test: !connection.account.is_live,
            service,
            weight_grams: self.weight(read, order, &lines)?,
            lines,
            to_pickup_point,
            needs_customs: route.needs_customs,
            street,
            batch: self.batch.clone(),
            carrier_id: None,
            tracking: None,
            parcel: None,
            fulfilment: None,
            sources: Vec::new(),
            is_cancel_queued: false,
            reason: None,
            created_at: now,
            changed_at: now,
            calls: Calls::default(),
            problem: None,
            needs_attention: false,
        })
    }

    /// Returns the parcel's units, with each line once.
    fn units(&self, read: &dyn ReadBytes, order: &Order, now: Timestamp) -> Result<Vec<(u16, u32)>, Halt> {
        let goods = parcel::goods(read, order)?;
        let lines = if self.lines.is_empty() { &goods } else { &self.lines };
        units::check(read, self.order, order, lines)?;
        if lines.is_empty() || lines.iter().any(|(at, _)| goods.iter().all(|(good, _)| good != at)) {
            return Err(parcel::no_parcel().into());
        }
        let mut sums = BTreeMap::<u16, u32>::new();
        for &(at, units) in lines {
            let line = &order.lines[usize::from(at)];
            if self.lines.is_empty() && release::expected_on(read, line, now)?.is_some() {
                let detail = detail!(
                    "{sku} is a pre-order that is not due yet: choose the items of this parcel",
                    sku = line.sku
                );
                return Err(invalid("/lines", detail));
            }
            *sums.entry(at).or_default() += units;
        }
        Ok(sums.into_iter().collect())
    }

    fn carrier(&self, read: &dyn ReadBytes, order: &Order) -> Result<(Connection, Rules), Halt> {
        let name = self.connection.clone().or(parcel::default_connection(read, order)?);
        let found = name.map(|name| connection(read, name.as_str())).transpose()?.flatten();
        let Some((rules, found)) = found.filter(|it| it.is_offered).and_then(|it| Some((it.shipping?, it)))
        else {
            return Err(invalid(
                "/connection",
                detail!("choose a carrier that is connected and switched on"),
            ));
        };
        if !found.account.is_live && !order.is_test() && !self.allow_test_label {
            let detail = detail!(
                "{carrier} is in test mode, but this is a real order: confirm that you want a test label",
                carrier = found.title
            );
            return Err(invalid("/allow_test_label", detail));
        }
        Ok((found, rules))
    }

    fn service(
        &self,
        read: &dyn ReadBytes,
        order: &Order,
        connection: &Connection,
        to_pickup_point: bool,
        active_version: u32,
    ) -> Result<String, Halt> {
        let preferred = service::preferred(read, order, active_version)?;
        let of_method = preferred.as_ref().filter(|service| service.connection == connection.name);
        let of_method = of_method.filter(|service| service.needs_point == to_pickup_point).map(|it| &it.code);
        let Some(code) = self.service.as_ref().or(of_method) else {
            return Err(invalid(
                "/service",
                detail!("the order's shipping method has no service for this parcel: choose one"),
            ));
        };
        let to_point = service::to_point(read, order, active_version)?;
        if to_pickup_point && !to_point.iter().any(|it| it.connection == connection.name && it.code == *code)
        {
            let detail = detail!(
                "the buyer's pickup point belongs to another service: use that one, or confirm delivery to the shipping address"
            );
            return Err(invalid("/ignore_pickup_point", detail));
        }
        Ok(code.clone())
    }

    fn weight(&self, read: &dyn ReadBytes, order: &Order, lines: &[(u16, u32)]) -> Result<u32, Halt> {
        match self.weight_grams.map_or(parcel::weight(read, order, lines)?, Ok) {
            Ok(grams @ 1..=MAX_WEIGHT_GRAMS) => Ok(grams),
            Ok(_) => {
                Err(invalid("/weight_grams", detail!("enter the parcel's weight, from 1 g to 1,000 kg")))
            }
            Err(line) => Err(invalid(
                "/weight_grams",
                detail!("{sku} has no weight: enter the parcel's weight", sku = line.sku),
            )),
        }
    }
}
