use shop::Timestamp;
use shop::email::{EmailSender, EmailSettings, EmailSettingsRecord, EmailText};
use shop::providers::health::{Refusal, StripeHealth};
use shop::providers::{
    MailSecurity, MailServer, MailServerRecord, StripeAccount, StripeConnection, StripeRecord,
};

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
    ];
    check("providers", golden);
}
