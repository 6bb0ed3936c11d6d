use std::sync::Arc;

use serde_json::{Value, from_value, json};
use shop::actor::Caller;
use shop::audit::UndoChange;
use shop::catalog::{self, FieldDefinition, FieldType, PutField, Slug};
use shop::email::{self, QueueReminders};
use shop::ids::{OrderId, PaymentId};
use shop::inventory::{Levels, SetStock, SetThresholds, Stock, TakenByRestore};
use shop::order::testing::{Desk, edit, fence, lines, sku};
use shop::order::{
    CancelOrder, Contact, CorrectContact, DeleteNote, FulfilOrder, Orders, PlaceOrder, downloads,
};
use shop::payment::ManualPayers::{Clients, Customers, Everyone};
use shop::payment::gift_card::{GiftCode, by_code};
use shop::payment::gift_card_history::GiftCardHistory;
use shop::payment::{
    Choice, IssueGiftCard, MarkPaid, Operation, PaymentDeadlines, PaymentStatus, Provider, RefundOrder,
    Source,
};
use shop::pricing::promotion::Promotion;
use shop::pricing::promotion::uses::{self, PromotionUses, Uses};
use shop::settings::{Hidden, Settings, UpdateSettings, settings};
use shop::storefront::{
    Access, PageContent, Pages, PutPage, StorefrontSettings, UpdateStorefront, storefront,
};
use shop::user::{self, CustomerTerms};
use shop::{Currency, Envelope, Money, Private, staff};
use shopnode_base::terms::STORE;
use storage::{Read, Span};

use super::Revocable;
use crate::access::Lineage;
use crate::bank_accounts::has_lost_account;
use crate::change;
use crate::later::Later;
use crate::narrow::narrow;
use crate::narrow::tests::{ADA, AT, State, member};

/// Restores the moment between `before` and `after` twice: with the later log, and across a gap.
/// `check` gets the restored shop and the report.
fn restore<T>(
    before: impl Fn(&mut Desk) -> T,
    after: impl Fn(&mut Desk, T),
    check: impl Fn(&mut Desk, T, &str),
) {
    for has_log in [true, false] {
        let mut restored = Desk::new();
        let mut old = Desk::new();
        let mut later = Later::default();
        restored.harness.active_version = shop::VERSIONS.most;
        old.harness.active_version = shop::VERSIONS.most;
        let made = before(&mut restored);
        let same = before(&mut old);
        after(&mut old, same);
        let store = Arc::clone(&restored.harness.store);
        {
            let then = restored.harness.view();
            let end = old.harness.view();
            if has_log {
                for (_, bytes) in &old.harness.log[restored.harness.log.len()..] {
                    later.keep(&Envelope::decode(bytes).unwrap().command, AT);
                }
                later.orders.extend(end.scan::<Orders>(Span::all()).map(|order| order.unwrap().0));
            }
            later.compare(&then, &end, Lineage::Same).unwrap();
            if !has_log {
                later.compare_across_gap(&then, &end, Lineage::Same).unwrap();
            }
        }
        later.settle_withdrawn(false);
        change(&store, |tx| later.carry_over(tx, AT)).unwrap();
        for (command, _) in later.repeat {
            let narrowed = narrow(command, 0, &restored.harness.view()).unwrap();
            if let Some(command) = narrowed {
                restored.harness.ok(command);
            }
        }
        check(&mut restored, made, &later.report.text(usize::MAX));
    }
}

fn slugs(names: &str) -> Vec<Slug> {
    names.split_whitespace().map(|name| name.parse().unwrap()).collect()
}

fn hide(desk: &mut Desk, hidden: Hidden, groups: &str) {
    desk.settings(|settings| {
        settings.hidden_from_public = hidden;
        settings.wholesale_groups = slugs(groups);
    });
}

#[test]
fn what_was_hidden_stays_hidden() {
    use Hidden::{Nothing, Prices, Products};
    for (first, last, expected) in [
        ((Nothing, ""), (Prices, "trade"), (Prices, "trade")),
        ((Products, "a b"), (Prices, "b c"), (Products, "b")),
        ((Prices, "a"), (Nothing, ""), (Prices, "a")),
        ((Prices, "a"), (Prices, "b"), (Prices, "")),
        ((Nothing, ""), (Nothing, ""), (Nothing, "")),
    ] {
        restore(
            |desk| hide(desk, first.0, first.1),
            |desk, ()| {
                hide(desk, Products, "reversed");
                hide(desk, last.0, last.1);
                let settings =
                    Settings { store_name: "Mistake".into(), ..settings(&desk.harness.view()).unwrap() };
                desk.harness.ok(UpdateSettings { if_revision: None, settings });
            },
            |desk, (), report| {
                let now = settings(&desk.harness.view()).unwrap();
                assert_eq!((now.hidden_from_public, now.wholesale_groups), (expected.0, slugs(expected.1)));
                assert_eq!(now.store_name, "Shop");
                assert_eq!(
                    report.contains("no customer can see prices"),
                    expected == (Prices, ""),
                    "{report}"
                );
                assert!(report.contains("store name") && !report.contains("revision"), "{report}");
                assert_eq!(report.contains("hidden from public"), last.0 != expected.0, "{report}");
            },
        );
    }
}

#[test]
fn only_the_newest_link_of_a_corrected_order_works() {
    for addresses in
        [&["b@example.com"][..], &["b@example.com", "c@example.com"], &["b@example.com", "ada@example.com"]]
    {
        restore(
            |desk| desk.place(lines(&[("TEA-1", 1)])),
            |desk, order| {
                for email in addresses.iter().map(ToString::to_string) {
                    let contact = Private(Contact {
                        email,
                        phone: None,
                        shipping_address: None,
                        billing_address: None,
                    });
                    let if_revision = desk.order(order).revision;
                    desk.harness.ok(CorrectContact { order, if_revision, contact, keep_amounts: false });
                }
            },
            |desk, id, _| {
                let order = desk.order(id);
                assert_eq!(order.link_generation as usize, addresses.len());
                assert_eq!(order.personal.unwrap().0.email, *addresses.last().unwrap());
            },
        );
    }
}

#[test]
fn a_private_field_and_a_storefront_that_an_undo_has_closed_stay_so() {
    let key = || slugs("cost").remove(0);
    let field = |replaces, is_public| PutField {
        replaces,
        definition: FieldDefinition {
            is_public,
            ..FieldDefinition::new(key(), "Cost".into(), FieldType::Text)
        },
    };
    let update = |access, email: &str| {
        let order_emails = vec!["stays@example.com".to_owned(), email.to_owned()];
        let settings = Box::new(StorefrontSettings { access, order_emails, ..Default::default() });
        UpdateStorefront { if_revision: None, settings, password: None }
    };
    restore(
        |desk| {
            desk.harness.ok(field(None, true));
            desk.harness.ok(update(Access::Open, "old@example.com"));
        },
        |desk, ()| {
            desk.harness.ok(field(Some(1), false));
            desk.harness.ok(UndoChange { commands: vec![update(Access::Off, "new@example.com").into()] });
        },
        |desk, (), _| {
            assert!(!catalog::field(&desk.harness.view(), &key()).unwrap().unwrap().is_public);
            let now = storefront(&desk.harness.view()).unwrap().settings;
            assert_eq!(now.access, Access::Off);
            assert_eq!(now.order_emails, ["stays@example.com"]);
        },
    );
}

#[test]
fn a_deleted_image_stays_so_unless_it_was_uploaded_again() {
    restore(
        |_| (),
        |desk, ()| {
            desk.harness.ok(catalog::DeleteImage { hashes: vec![[1; 32], [2; 32]] });
            desk.harness.ok(catalog::RecordImageUpload {
                hash: [2; 32],
                copy: None,
                is_new: false,
                is_media: false,
            });
        },
        |desk, (), _| {
            let removed = catalog::removed_images(&desk.harness.view()).unwrap();
            assert_eq!(Vec::from_iter(removed), [storage::BlobHash([1; 32])]);
        },
    );
}

#[test]
fn a_hidden_or_deleted_page_comes_back_hidden_unless_it_is_a_policy() {
    let put = |desk: &mut Desk, slug: &Slug, hidden| {
        let content = PageContent { hidden, ..PageContent::default() };
        desk.harness.ok(PutPage { slug: slug.clone(), if_revision: None, content });
    };
    let pages = slugs("hidden deleted refund-policy untouched");
    restore(
        |desk| {
            for slug in &pages {
                put(desk, slug, false);
            }
        },
        |desk, ()| {
            put(desk, &pages[0], true);
            for slug in &pages[1..3] {
                change(&desk.harness.store, |tx| tx.delete::<Pages>(slug).map(drop)).unwrap();
            }
        },
        |desk, (), report| {
            let view = desk.harness.view();
            let is_hidden = |slug: &Slug| view.get::<Pages>(slug).unwrap().unwrap().content.hidden;
            assert_eq!(Vec::from_iter(pages.iter().map(is_hidden)), [true, true, false, false]);
            assert!(report.contains("deleted: page") && report.contains("refund-policy: page"), "{report}");
        },
    );
}

#[test]
fn an_archived_product_is_sold_again_only_on_request() {
    let tea = |desk: &Desk| {
        catalog::sku(&desk.harness.view(), &shop::order::testing::sku("TEA-1")).unwrap().unwrap()
    };
    for republishes in [false, true] {
        let mut restored = Desk::new();
        let mut old = Desk::new();
        let id = tea(&old).product;
        let product = catalog::product(&old.harness.view(), id).unwrap().unwrap();
        let mut content = product.content();
        content.status = catalog::Status::Archived;
        old.harness.ok(catalog::UpdateProduct { id, if_revision: product.revision, content });
        let mut later = Later::default();
        later.compare_published(&restored.harness.view(), &old.harness.view(), Lineage::Same).unwrap();
        later.settle_withdrawn(republishes);
        assert!(later.report.text(9).contains("tea-1: product"));
        for (command, _) in later.repeat {
            restored.harness.ok(command);
        }
        assert_eq!(tea(&restored).sellable, republishes);
    }
}

#[test]
fn a_former_contact_address_gets_no_notices() {
    let set = |desk: &mut Desk, address: &str| {
        let mut settings =
            Box::new(StorefrontSettings { order_emails: vec![address.into()], ..Default::default() });
        settings.identity.email = Some(address.into());
        desk.harness.ok(UpdateStorefront { if_revision: None, settings, password: None });
    };
    restore(
        |desk| set(desk, "former@example.com"),
        |desk, ()| set(desk, "now@example.com"),
        |desk, (), report| {
            let now = storefront(&desk.harness.view()).unwrap().settings;
            assert!(shop::email::merchant_addresses(&now).is_empty());
            assert!(
                report.contains("contact email: nobody") && report.contains("order emails: nobody"),
                "{report}"
            );
        },
    );
}

#[test]
fn a_lost_correction_of_a_shipping_address_is_reported() {
    let ship_to = |desk: &mut Desk, id, street: &str| {
        let mut order = desk.order(id);
        let address = json!({"name": "Ada", "line1": street, "city": "Berlin", "country": "DE"});
        order.personal.as_mut().unwrap().0.shipping_address = from_value(address).unwrap();
        desk.write::<Orders>(&id, &order);
    };
    let mut then = Desk::new();
    let mut end = Desk::new();
    let mut later = Later::default();
    for (desk, street) in [(&mut then, "1 Wrong St"), (&mut end, "2 Right St")] {
        let id = desk.place(lines(&[("TEA-1", 1)]));
        ship_to(desk, id, street);
        later.orders.insert(id);
    }
    later.compare(&then.harness.view(), &end.harness.view(), Lineage::Same).unwrap();
    assert!(later.report.text(9).contains("its shipping address was corrected, and the old one is back"));
}

#[test]
fn a_used_invitation_and_a_used_code_do_not_work_again() {
    let invitation = Some(staff::Invitation { secret_sha256: [7; 32], expires_at: AT });
    let id = shop::ids::SignInCodeId([8; 16]);
    let code =
        user::SignInCode { address: [1; 32], device: [2; 16], is_known: false, tag: [3; 32], wrong_tries: 0 };
    let then = State::empty()
        .with::<staff::Members>(ADA, staff::Member { invitation, ..member("packer") })
        .with::<staff::Invitations>([7; 32], ADA)
        .with::<user::SignInCodes>(id, code);
    let end = State::empty().with::<staff::Members>(ADA, member("packer"));
    let view = || then.0.view().in_scope(STORE);
    let mut later = Later::default();
    later.compare(&view(), &end.0.view().in_scope(STORE), Lineage::Same).unwrap();
    change(&then.0, |tx| later.carry_over(tx, AT)).unwrap();
    assert!(!view().contains::<staff::Invitations>(&[7; 32]).unwrap());
    assert!(!view().contains::<user::SignInCodes>(&id).unwrap());
}

#[test]
fn nobody_regains_credit() {
    let allow = |payers, groups| Settings {
        manual_payments: true,
        manual_payments_for: Some(payers),
        manual_payment_groups: slugs(groups),
        ..Settings::default()
    };
    let off = Settings { manual_payments: false, ..allow(Everyone, "") };
    for (restored, later, expected) in [
        (allow(Everyone, ""), off.clone(), Some(off.clone())),
        (off, allow(Customers, ""), None),
        (allow(Everyone, ""), allow(Customers, "a"), Some(allow(Customers, "a"))),
        (allow(Customers, "a"), allow(Customers, ""), None),
        (allow(Customers, "a b"), allow(Customers, "b c"), Some(allow(Customers, "b"))),
        (allow(Customers, "a"), allow(Customers, "b"), Some(allow(Clients, ""))),
        (allow(Clients, ""), allow(Customers, "a"), None),
    ] {
        assert_eq!(restored.narrowed(&later), expected);
    }
}

#[test]
fn a_customer_regains_neither_a_group_nor_an_exemption() {
    let group = |name| CustomerTerms { group: slugs(name).pop(), tax_exemptions: Vec::new() };
    assert_eq!(group("trade").narrowed(&group("retail")), Some(group("")));
    assert_eq!(group("trade").narrowed(&group("trade")), None);
    assert_eq!(group("").narrowed(&group("trade")), None);
    let exempt = |until| {
        let exemption =
            shop::pricing::tax::Exemption { area: "DE".parse().unwrap(), certificate: None, until };
        CustomerTerms { group: None, tax_exemptions: vec![exemption] }
    };
    assert_eq!(exempt(None).narrowed(&exempt(Some(AT))), Some(exempt(Some(AT))));
    assert_eq!(exempt(Some(AT)).narrowed(&exempt(None)), None);
}

#[test]
fn a_promotion_for_fewer_people_is_paused() {
    let with = |field: &str, value: Value| -> Promotion {
        from_value(json!({"name": "sale", "kind": "order_percentage", "percent": "10", field: value}))
            .unwrap()
    };
    let open = with("paused", json!(false));
    let paused = with("paused", json!(true));
    for later in [
        with("groups", json!(["trade"])),
        with("guests", json!("refused")),
        with("single_use_codes", json!(true)),
    ] {
        assert_eq!(open.narrowed(&later).as_ref(), Some(&paused));
    }
    assert_eq!(with("groups", json!(["trade"])).narrowed(&open), None);
}

fn pay_with(provider: Provider, method: &str) -> PlaceOrder {
    let payment = Some(Choice { provider, method: method.into(), capture: None });
    PlaceOrder { payment, ..lines(&[("TEA-1", 1)]) }
}

fn ship(order: OrderId) -> FulfilOrder {
    FulfilOrder::new(order, Vec::new())
}

#[test]
fn shipped_units_are_not_sold_again_and_a_wrong_count_is_undone() {
    let sell = |desk: &mut Desk, name: &str, units: u32| {
        let order = desk.place(lines(&[(name, units)]));
        desk.pay(order);
        order
    };
    restore(
        |desk| sell(desk, "TEA-1", 2),
        |desk, known| {
            desk.harness.ok(ship(known));
            desk.rename("TEA-1", "TEA-2");
            let discarded = sell(desk, "TEA-2", 3);
            desk.harness.ok(ship(discarded));
            let sku = shop::order::testing::sku("POT-1");
            desk.harness.ok(SetStock { sku, location: None, on_hand: 0, if_on_hand: None });
        },
        |desk, _, report| {
            assert_eq!(desk.levels("TEA-1"), Levels::new(7, 0, 2));
            assert_eq!(desk.levels("POT-1"), Levels::new(10, 0, 0));
            assert!(report.contains("3 shipped, 7 left on hand"), "{report}");
            let command = format!("`shopctl stock adjust --location {} TEA-1 3`", desk.location);
            assert!(report.contains(&command), "{report}");
        },
    );
}

#[test]
fn units_that_discarded_orders_had_yet_to_ship_are_kept_back() {
    let sell = |desk: &mut Desk, wanted: &[(&str, u32)]| {
        let order = desk.place(lines(wanted));
        desk.pay(order);
        order
    };
    let set_safety = |desk: &mut Desk, units: i64| {
        desk.harness.ok(SetThresholds {
            sku: sku("TEA-1"),
            location: None,
            safety: Some(units),
            low_at: None,
        });
    };
    restore(
        |desk| {
            set_safety(desk, 1);
            paid_order(desk)
        },
        |desk, known| {
            desk.harness.ok(edit(known, &[("TEA-1", 1)], &[]));
            let partial = sell(desk, &[("TEA-1", 5), ("CUP-1", 2)]);
            desk.harness.ok(FulfilOrder::new(partial, vec![(0, 2)]));
            let canceled = sell(desk, &[("POT-1", 1)]);
            desk.harness.ok(CancelOrder { order: canceled, caller: Caller::Staff });
            let refunded = sell(desk, &[("POT-1", 2)]);
            desk.harness.ok(RefundOrder { order: refunded, amount: None, items: Default::default() });
            desk.place(lines(&[("POT-1", 3)]));
        },
        |desk, known, report| {
            let safety = |name: &str| {
                desk.harness.view().get::<Stock>(&(sku(name), desk.location)).unwrap().unwrap().safety
            };
            assert_eq!(["TEA-1", "CUP-1", "POT-1"].map(safety), [5, 2, 0]);
            assert_eq!(desk.levels("TEA-1"), Levels::new(8, 0, 1));
            let command = format!("`shopctl stock thresholds --location {} --safety 1 TEA-1`", desk.location);
            for part in [command, format!("({known}) has 1"), ") has 3".to_owned()] {
                assert!(report.contains(&part), "{part} is not in {report}");
            }
            // A count finds the unshipped units on the shelf.
            desk.harness.ok(SetStock { sku: sku("TEA-1"), location: None, on_hand: 8, if_on_hand: None });
            assert!(desk.try_place(lines(&[("TEA-1", 3)])).is_err());
            set_safety(desk, 1);
            desk.place(lines(&[("TEA-1", 6)]));
        },
    );
}

#[test]
fn a_repeated_edit_does_not_take_its_shipped_units_again() {
    for ends_hold_first in [false, true] {
        restore(
            paid_order,
            |desk, order| {
                desk.harness.ok(edit(order, &[("POT-1", 7)], &[]));
                desk.harness.ok(ship(order));
            },
            |desk, order, _| {
                assert_eq!(desk.levels("POT-1"), Levels::new(3, 0, 0));
                if ends_hold_first {
                    desk.harness.ok(DeleteNote { order, note: 1 });
                }
                desk.rename("POT-1", "POT-2");
                desk.harness.ok(edit(order, &[("POT-2", 5)], &[]));
                assert_eq!(desk.levels("POT-2"), Levels::new(8, 0, 5));
                // One unit more than was shipped.
                desk.harness.ok(edit(order, &[("POT-2", 3)], &[]));
                assert_eq!(desk.levels("POT-2"), Levels::new(10, 0, 8));
                assert!(!desk.harness.view().contains::<TakenByRestore>(&order).unwrap());
            },
        );
    }
}

#[test]
fn units_that_a_canceled_order_left_to_another_are_gone() {
    restore(
        |desk| desk.place(lines(&[("TEA-1", 4)])),
        |desk, canceled| {
            desk.harness.ok(CancelOrder { order: canceled, caller: Caller::Staff });
            for units in [4, 4] {
                let order = desk.place(lines(&[("TEA-1", units)]));
                desk.pay(order);
                desk.harness.ok(ship(order));
            }
        },
        |desk, _, _| assert_eq!(desk.levels("TEA-1").free(), -2),
    );
}

#[test]
fn an_order_that_a_late_payment_reopens_takes_its_own_units_and_does_not_ship_twice() {
    let pay_late = |desk: &mut Desk, order: OrderId| {
        desk.see_by(PaymentId::of(order, 1), PaymentStatus::Captured, Source::Webhook);
    };
    restore(
        |desk| {
            let order = desk.place(lines(&[("TEA-1", 4)]));
            desk.send(PaymentId::of(order, 1), Operation::Authorize, 1);
            desk.see(PaymentId::of(order, 1), PaymentStatus::Declined);
            desk.harness.pass_millis(31 * 60 * 1_000);
            desk.harness.ok(shop::order::ExpireOrder { fence: fence(), order });
            order
        },
        |desk, order| {
            pay_late(desk, order);
            desk.harness.ok(ship(order));
        },
        |desk, order, _| {
            pay_late(desk, order);
            assert_eq!(desk.levels("TEA-1"), Levels::new(10, 0, 4));
            let refused = desk.harness.refused(ship(order));
            assert!(refused.detail.to_string().contains("on hold"), "{refused:?}");
        },
    );
}

fn note_of(desk: &Desk, order: OrderId) -> String {
    let mut all = shop::order::notes::notes(&desk.harness.view(), order).unwrap();
    all.notes.pop().unwrap().text.0
}

fn paid_order(desk: &mut Desk) -> OrderId {
    let order = desk.place(lines(&[("TEA-1", 1)]));
    desk.pay(order);
    order
}

#[test]
fn orders_that_neither_the_log_nor_the_audit_trail_names_are_reported() {
    let mut old = Desk::new();
    let [changed, discarded] = [paid_order(&mut old), paid_order(&mut old)];
    let first = old.order(changed);
    old.harness.ok(ship(changed));
    let then = State::empty().with::<Orders>(changed, first);
    let end = State::empty()
        .with::<Orders>(changed, old.order(changed))
        .with::<Orders>(discarded, old.order(discarded));
    let then = then.0.view().in_scope(STORE);
    let end = end.0.view().in_scope(STORE);
    let mut later = Later::default();
    later.compare_orders(&then, &end, Lineage::Same).unwrap();
    let report = later.report.text(9);
    assert!(report.contains(&changed.to_string()) && report.contains(&discarded.to_string()), "{report}");
}

#[test]
fn an_order_that_was_canceled_or_shipped_later_is_held_until_its_note_is_deleted() {
    for lost in ["a cancellation", "a shipment"] {
        restore(
            |desk| [paid_order(desk), paid_order(desk)],
            |desk, [order, _]| {
                // This note has the id that the hold gets, and its deletion is repeated.
                desk.harness.ok(shop::order::AddNote { order, text: Private("Call first".into()) });
                desk.harness.ok(DeleteNote { order, note: 1 });
                if lost == "a shipment" {
                    desk.harness.ok(ship(order));
                } else {
                    desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
                }
            },
            |desk, [order, untouched], report| {
                assert!(report.contains("on hold") && report.contains(lost), "{report}");
                assert!(note_of(desk, order).contains("Record a lost shipment right after that"));
                let refused = desk.harness.refused(ship(order));
                assert!(refused.detail.to_string().contains("on hold"), "{refused:?}");
                let refused = desk.harness.refused(CancelOrder { order, caller: Caller::Shopper(None) });
                assert!(refused.detail.to_string().contains("on hold"), "{refused:?}");
                desk.harness.ok(ship(untouched));
                desk.harness.ok(DeleteNote { order, note: 1 });
                desk.harness.ok(ship(order));
            },
        );
    }
}

#[test]
fn a_held_prepayment_has_no_deadline_and_gets_no_reminder() {
    restore(
        |desk| {
            desk.settings(|settings| {
                let account = json!({"holder": "Tea", "iban": "DE02120300000000202051"});
                let methods = json!([{"id": "bank", "kind": "prepayment", "title": "Bank", "days": 10, "account": account}]);
                settings.manual_payments = true;
                settings.offline_methods = from_value(methods).unwrap();
            });
            desk.place(pay_with(Provider::Manual, "bank"))
        },
        |desk, order| _ = desk.harness.ok(MarkPaid { order }),
        |desk, order, _| {
            let deadlines = |desk: &Desk| desk.harness.view().scan::<PaymentDeadlines>(Span::all()).count();
            let emails =
                |desk: &Desk| email::queries::list(&desk.harness.view(), None, None, 10).unwrap().items;
            assert_eq!((desk.order(order).pay_by(), deadlines(desk)), (None, 0));
            let before = emails(desk);
            desk.harness.pass_millis(6 * 86_400_000);
            desk.harness.ok(QueueReminders { fence: fence(), sends_mail: true });
            assert_eq!(emails(desk), before);

            desk.harness.ok(DeleteNote { order, note: 1 });
            assert_eq!(deadlines(desk), 1);
            desk.harness.pass_millis(2 * 86_400_000);
            desk.harness.ok(QueueReminders { fence: fence(), sends_mail: true });
            assert_eq!(emails(desk).len(), before.len() + 1);
        },
    );
}

#[test]
fn a_refunded_download_stays_ended_and_other_closed_orders_are_listed() {
    restore(
        |desk| {
            let [download, goods] = [paid_order(desk), paid_order(desk)];
            desk.harness.ok(ship(download));
            desk.harness.ok(ship(goods));
            let mut order = desk.order(download);
            order.lines[0].downloads = slugs("guide");
            order.paid_lines = 1;
            desk.write::<Orders>(&download, &order);
            [download, goods]
        },
        |desk, orders| {
            for order in orders {
                desk.harness.ok(RefundOrder { order, amount: None, items: Default::default() });
            }
        },
        |desk, [download, goods], report| {
            assert_eq!(desk.order(download).download_access(0), downloads::Access::Refunded);
            assert!(report.contains(&format!("({download}): a refund, the end of a download")), "{report}");
            assert!(
                report.contains("Closed orders") && report.contains(&format!("({goods}): a refund")),
                "{report}"
            );
            assert_eq!(desk.order(goods).restore_hold, None);
            desk.harness.ok(DeleteNote { order: download, note: 1 });
            assert_eq!(desk.order(download).download_access(0), downloads::Access::Granted);
        },
    );
}

fn issue_card(desk: &mut Desk) {
    let code = GiftCode { hash: "card".into(), ending: "card".into() };
    desk.harness.ok(IssueGiftCard { code, amount: Money::new(5_000, Currency::EUR), expires_at: None });
}

#[test]
fn a_gift_card_keeps_its_lower_balance() {
    restore(
        issue_card,
        |desk, ()| _ = desk.place(pay_with(Provider::GiftCard, "card")),
        |desk, (), _| {
            let (id, card) = by_code(&desk.harness.view(), "card", "").unwrap();
            assert_eq!((card.balance.amount, card.is_disabled), (5_000 - 999, false));
            // From these, the books take the difference at the time of the restore.
            let until_then = desk.harness.view().get::<GiftCardHistory>(&(id, AT)).unwrap().unwrap();
            assert_eq!((until_then.revoked, card.taken_back()), (0, 999));
        },
    );
}

#[test]
fn a_gift_card_that_has_spent_a_discarded_refund_is_disabled() {
    restore(
        |desk| {
            issue_card(desk);
            desk.place(pay_with(Provider::GiftCard, "card"))
        },
        |desk, order| {
            desk.harness.ok(CancelOrder { order, caller: Caller::Staff });
            desk.place(pay_with(Provider::GiftCard, "card"));
        },
        |desk, _, _| assert!(by_code(&desk.harness.view(), "card", "").unwrap().1.is_disabled),
    );
}

#[test]
fn later_uses_of_a_promotion_still_count() {
    let name = || slugs("sale").remove(0);
    let count =
        |desk: &mut Desk, held, used| desk.write::<PromotionUses>(&(name(), None), &Uses { held, used });
    restore(
        |desk| count(desk, 1, 2),
        |desk, ()| count(desk, 0, 5),
        |desk, (), _| assert_eq!(uses::of(&desk.harness.view(), &name()).unwrap(), Uses { held: 1, used: 4 }),
    );
}

#[test]
fn a_replaced_bank_account_is_shown_nowhere() {
    let offer = |desk: &mut Desk, iban: &str, most: i64| {
        let methods = json!([
            {"id": "bank", "kind": "prepayment", "title": "Bank", "account": {"holder": "Tea", "iban": iban}},
            {"id": "bill", "kind": "invoice", "title": "Bill", "max_total": {"amount": most, "currency": "EUR"}},
        ]);
        desk.settings(|settings| {
            settings.manual_payments = true;
            settings.offline_methods = from_value(methods).unwrap();
            settings.payment_instructions = Some(format!("Pay to {iban}."));
        });
    };
    restore(
        |desk| {
            offer(desk, "DE02120300000000202051", 9_000);
            desk.place(pay_with(Provider::Manual, "bank"))
        },
        |desk, _| offer(desk, "DE02500105170137075030", 5_000),
        |desk, order, report| {
            let now = settings(&desk.harness.view()).unwrap();
            let limits = now.offline_methods.iter().map(|method| (method.id.as_str(), method.max_total));
            assert_eq!(Vec::from_iter(limits), [("bill", Some(Money::new(5_000, Currency::EUR)))]);
            assert_eq!(now.payment_instructions, None);
            assert_eq!(desk.order(order).attempts[0].offline.as_ref().unwrap().account, None);
            assert!(report.contains("payment method bank: its account was replaced"), "{report}");
        },
    );
}

#[test]
fn only_a_text_that_has_lost_an_account_counts_as_replaced() {
    let check = |text, later, expect| assert_eq!(has_lost_account(Some(text), later), expect, "{text}");
    check("IBAN DE02 1203 0000.", Some("IBAN DE02 5001 0517."), true);
    check("IBAN DE02 1203 0000.", Some("Our IBAN is DE0212030000"), false);
    check("PayPal: old@example.com", None, true);
    check("Pay within 14 days.", Some("Pay within 30 days."), false);
}
