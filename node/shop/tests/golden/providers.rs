use shop::email::{EmailSender, EmailSettings, EmailSettingsRecord, EmailText};
use shop::providers::health::{Refusal, StripeHealth};
use shop::providers::{
    Account, Connection, Failure, MailSecurity, MailServer, MailServerRecord, StripeAccount,
    StripeConnection, StripeRecord,
};
use shop::{Currency, Timestamp, advice, label, payment};

use crate::{check, value};

const AT: Timestamp = Timestamp::from_millis(1_795_359_600_500);

#[test]
fn providers() {
    let some = |text: &str| Some(text.to_owned());
    let connection = Some(StripeConnection {
        account: StripeAccount { id: "acct_1".into(), name: some("Tea"), is_live: true },
        sealed_key: vec![1; 5],
        sealed_webhook_secret: Some(vec![2; 5]),
        publishable_key: some("pk_live_1"),
    });
    let server = Some(MailServer {
        host: "mail.example".into(),
        port: 465,
        security: MailSecurity::Tls,
        user: some("shop"),
        sealed_password: Some(vec![3; 5]),
    });
    let text = EmailText { subject: some("Subject"), heading: some("Heading"), message: some("Message") };
    let settings = EmailSettings {
        sender: EmailSender {
            name: some("Tea"),
            address: some("a@example.com"),
            reply_to: some("b@example.com"),
        },
        texts: [("confirmed".into(), [("en".into(), text)].into())].into(),
    };
    let health = StripeHealth {
        refusals: [(
            "refund.create".into(),
            Refusal { message: "No".into(), since: AT, last_at: AT.plus_millis(1) },
        )]
        .into(),
        last_event_at: Some(AT),
        silent_since: Some(AT.plus_millis(2)),
        unfunded: vec![(shop::ids::OrderId([1; 16]), "re_1".into())],
    };
    let golden = vec![
        value("StripeRecord", &StripeRecord { connection, updated_at: AT, revision: 300 }),
        value("MailServerRecord", &MailServerRecord { server, updated_at: AT, revision: 300 }),
        value("EmailSettingsRecord", &EmailSettingsRecord { settings, updated_at: AT, revision: 300 }),
        value("StripeHealth", &health),
        value("Connection", &extension()),
    ];
    check("providers", golden);
}

fn extension() -> Connection {
    let account = Account { id: "org_1".into(), name: Some("Tea".into()), is_live: true };
    let failure =
        Failure { message: "No".into(), since: AT, last_at: AT.plus_millis(1), has_recovered: true };
    Connection {
        sees_personal_data: false,
        settings: [("url".into(), "https://pay.example/".into())].into(),
        sealed: vec![4; 5],
        payments: Some(payment::Rules {
            payment_key_seconds: 3_600,
            refund_key_seconds: 7_200,
            can_close: true,
            shop_captures: false,
            currencies: vec![payment::CurrencyRule { currency: Currency::EUR, minimum: 50, step: 1 }],
        }),
        shipping: Some(label::Rules {
            key_lifetime_seconds: 600,
            calls_per_minute: 100,
            needs_house_number: true,
            has_pickup_points: false,
        }),
        advice: Some(advice::AdviceSettings {
            shipping_rates: false,
            on_failure: advice::OnFailure::Reject,
            has_offered_rates: true,
            ..Default::default()
        }),
        failures: [("payment.create".into(), failure)].into(),
        revision: 300,
        updated_at: AT,
        ..Connection::new("pay".parse().expect("a slug"), "extension", "Pay", account)
    }
}
