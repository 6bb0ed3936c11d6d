//! Orders buy e-books, which are delivered by the command that pays for them.

use shop::actor::Caller;
use shop::catalog::{CreateProduct, fixtures};
use shop::cluster::RaiseActiveVersion;
use shop::command::Dedupe;
use shop::ids::PaymentId;
use shop::order::{CancelOrder, FulfilOrder, testing};
use shop::payment::{CaptureMode, Observe, OpenAttempt, PaymentStatus, Provider, Report, Source};

use crate::Entry;
use crate::script::{Player, content, fill, lines, order, placed, set_up};

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    for to in 8..=10 {
        player.ok(RaiseActiveVersion { to, program: format!("0.{to}.0") });
    }
    for command in fixtures::upload_file("guide") {
        player.ok(command);
    }
    for (name, price, needs_shipping) in [("ebook", 600, false), ("sample", 0, false), ("book", 2_000, true)]
    {
        let mut content = content(name, price);
        let details = &mut content.variants[0].details;
        details.needs_shipping = needs_shipping;
        details.tracks_stock = false;
        details.downloads = vec!["guide".parse().expect("a key")];
        player.ok(CreateProduct { content });
    }
    for waives in [false, true] {
        player.ok(order(lines(&[("sample-1", 1)]), None));
        let mut place = order(lines(&[("ebook-1", 1), ("book-1", 1)]), None);
        place.checkout.waives_withdrawal = waives;
        let order = placed(player.play(place, Dedupe::Request));
        for country in [None, Some("FR".to_owned())] {
            let mut report = testing::report(PaymentId::of(order, 1), PaymentStatus::Captured, 2_600);
            if let Report::Payment(report) = &mut report {
                report.card_country = country;
            }
            player.ok(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
        }
        let stored = shop::order::queries::get(&player.view(), order).expect("a read").expect("an order");
        assert_eq!(stored.location_evidence.expect("evidence").card_country.as_deref(), Some("FR"));
        player.refused(CancelOrder { order, caller: Caller::Staff }, "conflict");
        player.ok(testing::edit(order, &[("ebook-1", 2)], &[]));
        player.refused(FulfilOrder::new(order, vec![(2, 1)]), "conflict");
        player.ok(FulfilOrder::new(order, Vec::new()));
        player.ok(OpenAttempt {
            order,
            caller: Caller::Staff,
            choice: testing::card(CaptureMode::Automatic),
        });
        let report = testing::report(PaymentId::of(order, 2), PaymentStatus::Captured, 1_200);
        player.ok(Observe { fence: None, provider: Provider::Sandbox, source: Source::Webhook, report });
        player.ok(testing::refund(order, &[(0, 1)], &[]));
    }
    player.into_entries()
}
