use serde::{Deserialize, Serialize};
use storage::{Read, Span};

use crate::command::Execute;
use crate::email::pre_orders::{self, Awaited, PreOrderCheck, PreOrderChecks, PreOrders};
use crate::email::queue::queue;
use crate::lease::Fence;
use crate::order::{Orders, downloads};
use crate::{Ctx, Halt, Outcome};

const ORDERS_PER_STEP: usize = 50;

/// Takes one step of a check that is due, and queues an email for each order whose date has moved or whose files are released.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct CheckPreOrders {
    pub fence: Fence,
    /// False in a shop without a mail server: the emails are dropped.
    pub sends_mail: bool,
}

impl Execute for CheckPreOrders {
    fn execute(&self, ctx: &mut Ctx<'_, '_>) -> Result<Outcome, Halt> {
        self.fence.check(ctx.tx)?;
        let Some(key @ (_, product)) = pre_orders::due_check(&*ctx.tx, ctx.now)? else {
            return Ok(Outcome::Done);
        };
        let mut span = Span::<PreOrders>::prefix(&product);
        if let Some(after) = ctx.tx.get::<PreOrderChecks>(&key)?.and_then(|check| check.after) {
            span = span.resume_after(&(product, after));
        }
        let step = ctx.tx.scan(span).take(ORDERS_PER_STEP).collect::<Result<Vec<_>, _>>()?;
        for ((_, id), told) in &step {
            let Some(order) = ctx.tx.get::<Orders>(id)? else { continue };
            for position in &told.files {
                downloads::record_release(ctx, &order, *position)?;
            }
            let awaited = Awaited::of(ctx, &order, product)?;
            if self.sends_mail {
                for kind in awaited.news(ctx, &order, product, told)? {
                    queue(ctx, *id, kind)?;
                }
            }
            awaited.store(ctx, product, *id)?;
        }
        match step.get(ORDERS_PER_STEP - 1) {
            Some(((_, last), _)) => {
                ctx.tx.put::<PreOrderChecks>(&key, &PreOrderCheck { after: Some(*last) })?
            }
            None => _ = ctx.tx.delete::<PreOrderChecks>(&key)?,
        }
        Ok(Outcome::Done)
    }
}

#[cfg(test)]
mod tests {
    use super::{CheckPreOrders, ORDERS_PER_STEP};
    use crate::actor::Caller;
    use crate::catalog::commands::fixtures::upload_file;
    use crate::catalog::{self, Content, SaveProduct};
    use crate::email::{Event, ListPreOrders, pre_orders};
    use crate::ids::OrderId;
    use crate::order::testing::{Desk, fence, lines, sku};
    use crate::order::{CancelOrder, FulfilOrder, downloads, queries};

    const DAY_MILLIS: u64 = 86_400_000;

    fn change(desk: &mut Desk, change: impl FnOnce(&mut Content)) {
        let id = catalog::sku(&desk.harness.view(), &sku("CUP-1")).unwrap().unwrap().product;
        let product = catalog::product(&desk.harness.view(), id).unwrap().unwrap();
        let mut content = product.content();
        change(&mut content);
        let replaces = Some((id, product.revision));
        desk.harness.ok(SaveProduct {
            replaces,
            content,
            stock: Vec::new(),
            renamed: Vec::new(),
            unchanged: Vec::new(),
        });
    }

    fn move_to(desk: &mut Desk, date: &str) -> Vec<&'static str> {
        change(desk, |content| content.details.ships_from = date.parse().ok());
        emails_after(desk, 0)
    }

    fn emails_after(desk: &mut Desk, days: u64) -> Vec<&'static str> {
        let known = desk.harness.events().len();
        desk.harness.pass_millis(days * DAY_MILLIS);
        while pre_orders::due_check(&desk.harness.view(), desk.harness.now()).unwrap().is_some() {
            desk.harness.ok(CheckPreOrders { fence: fence(), sends_mail: true });
        }
        Vec::from_iter(desk.harness.events().drain(known..).map(|event| match event {
            crate::Event::Notification(Event::Queued { kind, .. }) => kind.as_str(),
            other => panic!("{other:?}"),
        }))
    }

    fn buy(desk: &mut Desk) -> OrderId {
        let order = desk.place(lines(&[("CUP-1", 1), ("CUP-1", 2)]));
        desk.pay(order);
        order
    }

    #[test]
    fn each_buyer_who_still_waits_hears_of_a_new_date_once() {
        let mut desk = Desk::new();
        desk.harness.active_version = 10;
        change(&mut desk, |content| content.variants[0].details.tracks_stock = false);
        move_to(&mut desk, "2026-01-10");
        buy(&mut desk);
        desk.harness.active_version = 11;
        desk.harness.ok(ListPreOrders { fence: fence(), orders: 150 });
        let orders = Vec::from_iter((0..ORDERS_PER_STEP + 2).map(|_| buy(&mut desk)));
        desk.harness.ok(CancelOrder { order: orders[0], caller: Caller::Staff });
        desk.harness.ok(FulfilOrder::new(orders[1], Vec::new()));
        let all = ["pre_order_moved"; ORDERS_PER_STEP + 1];
        assert_eq!(move_to(&mut desk, "2026-01-20"), all);
        assert!(emails_after(&mut desk, 25).is_empty());
        assert_eq!(move_to(&mut desk, "2026-02-20"), all);
    }

    #[test]
    fn a_pre_order_keeps_the_files_of_its_release() {
        let mut desk = Desk::new();
        desk.harness.active_version = 12;
        let offer = |desk: &mut Desk, key: &str| {
            for command in upload_file(key) {
                desk.harness.ok(crate::Command::Catalog(command));
            }
            change(desk, |content| {
                content.variants[0].details.needs_shipping = false;
                content.variants[0].details.tracks_stock = false;
                content.variants[0].details.downloads = vec![key.parse().unwrap()];
            });
        };
        offer(&mut desk, "draft");
        move_to(&mut desk, "2026-01-10");
        let id = buy(&mut desk);
        change(&mut desk, |content| content.variants[0].details.downloads.clear());
        assert!(emails_after(&mut desk, 13).is_empty());
        offer(&mut desk, "first");
        assert_eq!(emails_after(&mut desk, 0), ["download_released"]);

        offer(&mut desk, "second");
        let view = desk.harness.view();
        let order = queries::get(&view, id).unwrap().unwrap();
        let download = downloads::of_line(&view, &order, 0, desk.harness.now(), true).unwrap().unwrap();
        assert_eq!(Vec::from_iter(download.files.iter().map(|(key, _)| key.as_str())), ["first"]);
    }

    #[test]
    fn a_download_is_announced_once_its_day_has_come_and_it_has_a_file() {
        for is_late in [false, true] {
            let mut desk = Desk::new();
            desk.harness.active_version = 11;
            for command in upload_file("guide") {
                desk.harness.ok(crate::Command::Catalog(command));
            }
            let attach = |content: &mut Content| {
                content.variants[0].details.needs_shipping = false;
                content.variants[0].details.tracks_stock = false;
                content.variants[0].details.downloads = vec!["guide".parse().unwrap()];
            };
            change(&mut desk, attach);
            move_to(&mut desk, "2026-01-10");
            buy(&mut desk);
            assert!(move_to(&mut desk, "2026-03-01").is_empty(), "a paid file keeps its day");
            assert!(emails_after(&mut desk, 8).is_empty());
            if is_late {
                change(&mut desk, |content| content.variants[0].details.downloads.clear());
                assert!(emails_after(&mut desk, 5).is_empty());
                change(&mut desk, attach);
            }
            assert_eq!(emails_after(&mut desk, 1), ["download_released"]);
            assert!(move_to(&mut desk, "").is_empty());
        }
    }
}
