//! Orders get invoices on payment and on shipment, and credit notes. The settings are refused below version 9.

use serde_json::{from_value, json};
use shop::actor::Caller;
use shop::calendar::UtcOffsets;
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::{ApiKeyId, InvoiceId};
use shop::invoice::testing::{address, settings};
use shop::invoice::{EraseBuyers, IssueInvoice, IssueOn, Outcome, SetUtcOffsets, UpdateInvoiceSettings};
use shop::order::{CancelOrder, EraseOrders, FulfilOrder, ResendInvoice};
use shop::payment::RefundOrder;
use shop::pricing::SetTax;
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::user::Address;

use crate::Entry;
use crate::script::{Player, fill, lines, order, pay, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.8.0".into() });
    let mut storefront = StorefrontSettings::default();
    storefront.identity.address =
        Some(Address { line1: "5 Market Square".into(), ..address("Tea Ltd", "DE", "20095") });
    storefront.identity.vat_id = Some("DE123456788".into());
    let seller = UpdateStorefront { if_revision: None, settings: Box::new(storefront), password: None };
    player.refused(settings(|_| ()), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.9.0".into() });
    player.sender = Some((shop::Actor::ApiKey(ApiKeyId([1; 16])), None));

    player.refused(settings(|_| ()), "conflict");
    player.ok(seller);
    player.ok(SetTax {
        table: from_value(json!({"home": "DE", "prices_include_tax": true})).expect("a table"),
    });
    player.ok(SetUtcOffsets { offsets: UtcOffsets(vec![(Default::default(), 3_600)]) });
    player.ok(UpdateInvoiceSettings { next_invoice_number: Some(120), ..settings(|_| ()) });
    let buy = |player: &mut Player| {
        let id = placed(player.play(order(lines(&[("sencha-1", 1), ("assam-1", 2)]), None), Dedupe::Request));
        pay(player, id);
        id
    };

    let canceled = buy(&mut player);
    let replaced = player.ok(IssueInvoice { order: canceled, replace: true });
    let shop::Outcome::Invoice(Outcome::Issued(ids)) = replaced else { panic!("{replaced:?}") };
    player.ok(ResendInvoice { invoice: ids[1] });
    // An id ends with its event's number. This is the invoice's id in the audit test, which skips the eight raises.
    let shifted = InvoiceId((u128::from_be_bytes(ids[1].0) - 8).to_be_bytes());
    player.refused(ResendInvoice { invoice: shifted }, "not_found");
    player.ok(CancelOrder { order: canceled, caller: Caller::Staff });

    player.ok(settings(|settings| settings.issue_on = IssueOn::Shipment));
    let order = buy(&mut player);
    player.ok(FulfilOrder::new(order, vec![(0, 1)]));
    player.ok(RefundOrder { order, amount: Some(100), items: Default::default() });
    player.ok(IssueInvoice { order, replace: false });
    player.refused(IssueInvoice { order, replace: false }, "conflict");
    player.ok(FulfilOrder::new(order, Vec::new()));
    player.ok(EraseOrders { orders: vec![order] });
    player.ok(EraseBuyers {});
    player.into_entries()
}
