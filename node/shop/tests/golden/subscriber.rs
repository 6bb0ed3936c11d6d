use shop::ids::{CartId, ProductId, SubscriberId, VariantId};
use shop::subscriber::{Consent, Content, Event, FormCount, Forms, Notice, Source, State, Subscriber};
use shop::{Private, Timestamp};

use crate::{check, event, part, sixteen, value};

#[test]
fn subscriber() {
    let id = SubscriberId(sixteen(1));
    let at = Timestamp::from_millis(70_000);
    let email = || Private("ada@example.com".into());
    let consent = |source| Consent {
        requested_at: at,
        source,
        language: "de".into(),
        wording: "Ja".into(),
        allows_reminders: true,
    };
    let notice = |content, state| Notice { email: email(), language: "de".into(), content, state };
    let variant = Content::BackInStock { product: ProductId(sixteen(2)), variant: VariantId(sixteen(3)) };
    let reminder = Content::CheckoutReminder { cart: CartId(sixteen(4)), left_at: at };
    let message = Content::ContactMessage { name: Private("Ada".into()), message: Private("Hello".into()) };
    let record = Subscriber {
        email: email(),
        consent: consent(Source::Checkout),
        confirmed_at: Some(at),
        unsubscribed_at: None,
    };
    let mut golden = vec![
        value("Subscriber", &record),
        value("SubscriberId", &id),
        value("FormCount", &FormCount { since: at, count: 3 }),
        value(
            "Notice confirmation",
            &notice(Content::Confirmation(consent(Source::Api)), State::Sent { at }),
        ),
        value("Notice back in stock", &notice(variant, State::AwaitingStock)),
        value("Notice reminder", &notice(reminder, State::Pending { next_at: at, tries: 2 })),
        value("Notice message", &notice(message, State::Failed { at, reason: "550".into() })),
        part("forms", &Forms { newsletter: true, checkout_reminder: true, ..Forms::default() }),
    ];
    let events = [Event::Subscribed(id), Event::Unsubscribed(id), Event::Erased(id)];
    golden.extend(events.map(|found| event(shop::Event::Subscriber(found))));
    check("subscriber", golden);
}
