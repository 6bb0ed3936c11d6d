//! From active version 10, visitors subscribe, wait for stock, and write to the merchant.

use shop::cart::{self, CheckoutInput, CreateCart, SaveCheckout};
use shop::cluster::RaiseActiveVersion;
use shop::email::Delivery;
use shop::inventory::SetStock;
use shop::storefront::{StorefrontSettings, UpdateStorefront};
use shop::subscriber::{
    ConfirmSubscription, EmailKey, EraseSubscriber, Forms, ReleaseStockNotices, ReportNotices,
    RequestStockNotice, SendContactMessage, SignUp, Source, TrimNotices, Unsubscribe, queries,
};
use shop::{Currency, Outcome, Private, Timestamp};

use crate::Entry;
use crate::script::{DAY_MILLIS, Player, customer_with, fence, fill, line, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in [8, 9, 10] {
        player.ok(RaiseActiveVersion { to, program: "0.4.0".into() });
    }
    let forms = Forms {
        newsletter: true,
        back_in_stock: true,
        checkout_reminder: true,
        contact: true,
        ..Forms::default()
    };
    let settings = Box::new(StorefrontSettings { forms, ..StorefrontSettings::default() });
    player.ok(UpdateStorefront { if_revision: None, settings, password: None });
    let email = |name: &str| Private(format!("{name}@example.com"));
    let language = || "en".to_owned();
    let due = |player: &Player| {
        queries::due(&player.view(), Timestamp::from_millis(player.now_ms), 10).expect("a queue")
    };
    player.ok(customer_with("ada@example.com"));
    for name in ["ada", "bob", "eve", "ian"] {
        player.ok(SignUp {
            email: email(name),
            source: Source::Form,
            language: language(),
            wording: "Yes".into(),
            allows_reminders: true,
        });
    }
    let links = due(&player);
    for notice in &links[..3] {
        player.ok(ConfirmSubscription { notice: *notice });
    }
    player.ok(Unsubscribe { email: email("bob") });
    player.ok(EraseSubscriber { email: EmailKey::of("eve@example.com") });
    player.now_ms += 7 * DAY_MILLIS;
    player.refused(ConfirmSubscription { notice: links[3] }, "not_found");
    player.ok(TrimNotices { fence: fence() });
    player.refused(Unsubscribe { email: email("ian") }, "not_found");

    let created =
        player.ok(CreateCart { owner: None, currency: Currency::EUR, items: vec![line("sencha-1", 1)] });
    let Outcome::Cart(cart::Outcome::Cart(cart, _)) = created else { panic!("{created:?}") };
    let input = CheckoutInput { email: Some(email("ada").0), ..CheckoutInput::default() };
    player.ok(SaveCheckout { cart, input: Some(Private(input)), sealed_codes: None });
    let stock = |on_hand| SetStock { sku: line("assam-1", 1).sku, location: None, on_hand, if_on_hand: None };
    player.ok(stock(0));
    for name in ["ada", "bob", "ian"] {
        player.ok(RequestStockNotice { email: email(name), language: language(), sku: stock(0).sku });
    }
    player.ok(stock(1));
    let variant = queries::restocked(&player.view(), None, shop::Timestamp::from_millis(player.now_ms))
        .expect("a waiting list")
        .items[0];
    player.ok(ReleaseStockNotices { fence: fence(), variant });
    let name = Private("Ada".into());
    let message = Private("Hello".into());
    player.ok(SendContactMessage { email: email("ada"), language: language(), name, message });
    let failed = Delivery::Failed { reason: "550".into() };
    let retry = Delivery::Retry { at: Timestamp::default() };
    let results =
        due(&player).into_iter().zip([Some(Delivery::Sent), Some(failed), Some(retry), None]).collect();
    player.ok(ReportNotices { fence: fence(), results });
    player.into_entries()
}
