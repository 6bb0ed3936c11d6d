//! A Stripe account, a mail server and the settings of emails are set from active version 9 on.

use shop::cluster::RaiseActiveVersion;
use shop::email::{EmailSender, EmailSettings, EmailText, UpdateEmailSettings};
use shop::order::PlaceOrder;
use shop::payment::{Choice, Provider};
use shop::providers::{MailSecurity, MailServer, SetMailServer, SetStripe, StripeAccount, StripeConnection};

use crate::Entry;
use crate::script::{Player, content, fill, lines, order, set_up};

fn stripe(if_revision: u64, account: &str) -> SetStripe {
    let connection = StripeConnection {
        account: StripeAccount { id: account.into(), name: Some("Tea".into()), is_live: true },
        sealed_key: vec![if_revision as u8; 5],
        sealed_webhook_secret: Some(vec![2; 5]),
        publishable_key: Some("pk_live_1".into()),
    };
    SetStripe { if_revision, connection: Some(connection), is_overridden: false }
}

pub fn play() -> Vec<Entry> {
    let mut player = Player::new();
    set_up(&mut player);
    fill(&mut player);
    player.ok(RaiseActiveVersion { to: 8, program: "0.2.0".into() });
    player.refused(stripe(0, "acct_a"), "level_too_low");
    player.ok(RaiseActiveVersion { to: 9, program: "0.3.0".into() });
    player.ok(stripe(0, "acct_a"));
    player.ok(stripe(1, "acct_b"));

    player.ok(shop::catalog::CreateProduct { content: content("stripes", 999) });
    let sku = "stripes-1".parse().expect("a SKU");
    player.ok(shop::inventory::SetStock { sku, location: None, on_hand: 10, if_on_hand: None });
    let payment = Some(Choice { provider: Provider::Stripe, method: "pm_1".into(), capture: None });
    player.ok(PlaceOrder { payment, ..order(lines(&[("stripes-1", 1)]), None) });
    player.refused(stripe(2, "acct_a"), "payment_in_progress");
    player.ok(stripe(2, "acct_b"));
    player.ok(SetStripe { if_revision: 3, connection: None, is_overridden: true });

    for (if_revision, security) in (0..).zip([MailSecurity::Starttls, MailSecurity::Tls, MailSecurity::None])
    {
        let user = Some("shop".into());
        let sealed_password = Some(vec![3; 5]);
        let server = MailServer { host: "mail.example".into(), port: 587, security, user, sealed_password };
        player.ok(SetMailServer { if_revision, server: Some(server) });
    }
    player.refused(SetMailServer { if_revision: 2, server: None }, "precondition_failed");
    player.ok(SetMailServer { if_revision: 3, server: None });

    let text = EmailText { message: Some("Enjoy, {name}.".into()), ..EmailText::default() };
    let settings = EmailSettings {
        sender: EmailSender { name: Some("Tea".into()), ..EmailSender::default() },
        texts: [("confirmed".into(), [("en".into(), text)].into())].into(),
    };
    player.ok(UpdateEmailSettings { if_revision: 0, settings });
    player.into_entries()
}
